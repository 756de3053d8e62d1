"""Names, addresses and ports, as one host sees them."""
import glob
import os
import socket
from collections.abc import Iterator

LISTEN = "0A"  # a state in /proc/net/tcp


def addresses_of(name: str) -> list[str]:
    """In the order in which a program tries them; none if the name does not resolve."""
    try:
        found = socket.getaddrinfo(name, 0, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        return []
    return list(dict.fromkeys(str(entry[4][0]) for entry in found))


def family_of(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def is_own(address: str) -> bool:
    """Whether a server on this computer can listen there."""
    try:
        with socket.socket(family_of(address)) as probe:
            probe.bind((address, 0))
    except OSError:
        return False
    return True


def listening_sockets(port: int) -> Iterator[str]:
    """As the links in /proc/PID/fd name them."""
    for table in glob.glob("/proc/net/tcp*"):
        with open(table, encoding="ascii") as file:
            rows = [line.split() for line in file]
        yield from ("socket:[%s]" % row[9] for row in rows if row[1].endswith(":%04X" % port) and row[3] == LISTEN)


def listeners(port: int) -> set[int]:
    """The processes that listen on this port, at any address."""
    sockets = set(listening_sockets(port))
    found = set()
    for path in glob.glob("/proc/[0-9]*/fd/*"):
        try:
            if os.readlink(path) in sockets:
                found.add(int(path.split("/")[2]))
        except OSError:
            continue  # closed meanwhile
    return found
