"""Reads what the modules need from certificates and revocation lists. The hosts may lack a library for that."""
import base64
import hashlib
import re
from collections.abc import Iterator

INTEGER, SEQUENCE, UTC_TIME = 0x02, 0x30, 0x17
SUCCESSOR_PREFIX, SUCCESSOR_BYTES, LINE_BYTES = b"NDB", 19, 8


def elements(der: bytes) -> Iterator[tuple[int, bytes]]:
    """The tags and contents of the values that follow each other in DER."""
    while der:
        start = 2 + (der[1] & 0x7F if der[1] & 0x80 else 0)
        end = start + (int.from_bytes(der[2:start], "big") if start > 2 else der[1])
        yield der[0], der[start:end]
        der = der[end:]


def signed_parts(text: str, label: str) -> Iterator[list[tuple[int, bytes]]]:
    for body in re.findall("BEGIN %s-+([^-]+)" % label, text):
        signed = next(elements(next(elements(base64.b64decode(body)))[1]))[1]
        yield list(elements(signed))


def revoked_by(text: str) -> set[bytes]:
    """The serial numbers in the revocation lists of a text."""
    serials = set()
    for fields in signed_parts(text, "X509 CRL"):
        for entries in [content for tag, content in fields if tag == SEQUENCE][2:]:  # after algorithm and issuer
            serials |= {next(elements(entry))[1] for _, entry in elements(entries)}
    return serials


def serial_of(certificate: str) -> bytes:
    """That of the first certificate in a text."""
    for fields in signed_parts(certificate, "CERTIFICATE"):
        return next(content for tag, content in fields if tag == INTEGER)
    return b""


def is_successor(serial: bytes) -> bool:
    return len(serial) == SUCCESSOR_BYTES and serial.startswith(SUCCESSOR_PREFIX)


def line_of(serial: bytes) -> bytes:
    """What a certificate has in common with its successors."""
    if is_successor(serial):
        return serial.removeprefix(SUCCESSOR_PREFIX)[:LINE_BYTES]
    return hashlib.sha256(serial.lstrip(b"\0")).digest()[:LINE_BYTES]


def is_revoked(serial: bytes, revoked: set[bytes]) -> bool:
    return serial in revoked or (is_successor(serial) and line_of(serial) in map(line_of, revoked))


def end_of(validity: bytes) -> bytes:
    tag, time = list(elements(validity))[1]
    return b"20" + time if tag == UTC_TIME else time


def succeeds(certificate: str, original: str) -> bool:
    """Whether renewal has made the certificate from the original, and it lasts at least as long."""
    try:
        _, (_, serial), _, issuer, (_, validity), *holder = next(signed_parts(certificate, "CERTIFICATE"))
        _, (_, first), _, first_issuer, (_, first_validity), *first_holder = next(signed_parts(original, "CERTIFICATE"))
        if end_of(validity) < end_of(first_validity):
            return False
    except (StopIteration, IndexError, ValueError):  # no certificate, or a damaged one
        return False
    return is_successor(serial) and (line_of(serial), issuer, holder) == (line_of(first), first_issuer, first_holder)
