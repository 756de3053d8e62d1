"""Speaks to the ports of a secured cluster with Python's own TLS. DIR has a certificate.
KIND is text, web, frames, or transporter: frames on a management port.

intruder.py enter KIND PORT DIR    prints 'served' or 'refused'; DIR '-': without TLS
intruder.py messages KIND PORT DIR sends messages of every type with random contents
intruder.py operations PORT DIR    well-formed operations of every kind, also on tables that cannot exist
intruder.py siege DIR PORT..       half-open connections, endless handshakes and garbage, until it is ended
intruder.py hoard PORT DIR N BYTES unfinished frames of this size on N links; prints how many links are left
intruder.py leap PORT DIR          drives the epoch of a data node three million ahead
intruder.py flood KIND PORT DIR    thousands of requests at once; prints 'closed' or 'open'
intruder.py nag PORT DIR           repeats costly and cheap requests on 300 connections, until it is ended
intruder.py create PORT DIR        sends standard input as the definition of a table; prints the answer
intruder.py sneak PORT DIR TABLE   uses up the refusals that are audited, drops the table and leaves before the answer
intruder.py ranges PORT DIR        asks for the events of 29 million nodes; prints the answer
"""
import contextlib
import functools
import glob
import itertools
import random
import re
import resource
import select
import socket
import ssl
import struct
import sys
import time

from hello import frame, greeting, message


@functools.cache
def context(directory):
    c = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    c.check_hostname, c.verify_mode = False, ssl.CERT_NONE
    for key in glob.glob(directory + "/ndb-*-private-key"):
        c.load_cert_chain(key.replace("private-key", "cert"), key)
    return c


def connect(port, directory, kind=None):
    s = socket.create_connection(("127.0.0.1", int(port)), timeout=20)
    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    s = s if directory == "-" else context(directory).wrap_socket(s)
    if kind == "transporter":
        s.sendall(b"transporter connect\n\n")
    return s


def enter(kind, port, directory):
    request, sign = {"text": (b"get status\n\n", b"node.1.type"), "web": (b"GET /metrics HTTP/1.0\r\n\r\n", b"ndb_")}.get(
        kind, (greeting({}), b"NDBF.{24}\x01\x00"))
    got = b""
    with contextlib.suppress(ssl.SSLError, ConnectionError), connect(port, directory, kind) as s:
        s.sendall(request)
        while not re.search(sign, got, re.S) and not got.endswith(b"\n\n") and (more := s.recv(65536)):
            got += more
    print("served" if re.search(sign, got, re.S) else "refused")


def messages(kind, port, directory):
    for number in [*range(2, 60), *range(70, 78), *range(90, 96)]:
        with contextlib.suppress(OSError), connect(port, directory, kind) as s:
            s.sendall(greeting({}))
            s.recv(65536)
            for size in (0, 4, 12, 30, 64, 200):
                for worker in (0, 255):
                    s.sendall(frame(message(number, worker, bytes(random.choices([0, 0, 0, 1, 2, 255], k=size)))))


def operations(port, directory):
    with connect(port, directory) as s:
        s.sendall(greeting({}))
        s.recv(65536)
        for number, (kind, table, flags) in enumerate(itertools.product(range(12), (0, 1, 2, 999), (1, 3)), 1):
            body = struct.pack("<IBBHQ", number, flags, 0, 1, number) + struct.pack("<BBHIIQ", kind, 0, 4, 0, table, 0)
            s.sendall(frame(message(30, 0, body + bytes(4))))
            assert s.recv(65536)


def hoard(port, directory, count, size):
    links = []
    for _ in range(int(count)):
        links.append(s := connect(port, directory))
        with contextlib.suppress(OSError):
            s.sendall(greeting({}))
            s.recv(65536)
            s.sendall(b"NDBF" + struct.pack("<I", int(size)) + bytes(16) + bytes(int(size) - 1))
    print(len(links) - len(select.select(links, [], [], 1)[0]))


def leap(port, directory):
    with connect(port, directory) as s:
        s.sendall(greeting({}))
        epoch = struct.unpack_from("<Q", s.recv(65536), 16)[0]
        s.sendall(b"".join(frame(b"", epoch + n * 1_000_000) for n in (1, 2, 3)))


def flood(kind, port, directory):
    try:
        with connect(port, directory) as s:
            if kind == "frames":
                s.sendall(greeting({}) + frame(message(38, 0, bytes(20)) * 12_000))
            else:
                s.sendall(b"ndb metrics\n\n" * 1000)
            while s.recv(1 << 20):
                pass
    except TimeoutError:
        return print("open")
    except OSError:
        pass
    print("closed")


def nag(port, directory):
    links = [connect(port, directory) for _ in range(300)]
    print("nagging", flush=True)
    ready, end = links, time.monotonic() + 600
    while time.monotonic() < end:
        for s in ready:
            s.sendall(b"get version\n\n" if s.fileno() % 2 else b"ndb map\nplan: 1\n\n")
        ready = [s for s in select.select(links, [], [], 1)[0] if whole_answer(s)]


def whole_answer(s):
    s.setblocking(False)
    last = b""
    with contextlib.suppress(ssl.SSLWantReadError):
        while more := s.recv(1 << 16):
            last = more
    s.settimeout(20)
    return last.endswith((b"}\n", b"\n\n"))


def create(port, directory):
    with connect(port, directory) as s:
        definition = sys.stdin.buffer.read()
        s.sendall(b"ndb create table\nContent-Length: %d\n\n" % len(definition) + definition + b"\n")
        print(s.recv(65536).decode())


def sneak(port, directory, table):
    with connect(port, directory) as s:
        for _ in range(61):
            s.sendall(b"start all\n\n")
            s.recv(65536)
        s.sendall(b"ndb drop table\nname: %s\n\n" % table.encode())


def ranges(port, directory):
    with connect(port, directory) as s:
        line = b"nodes: " + b"50-255," * 70 + b"\n"
        s.sendall(b"dump events\ntype: 81\n" + line + (b"+" + line) * 2000 + b"\n")
        print(s.recv(65536).decode())


def siege(directory, *ports):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    held = []
    for i in range(min(10_000, most - 100)):
        with contextlib.suppress(OSError):
            held.append(connect(ports[i % len(ports)], "-"))
            held[-1].sendall([b"", b"\x16\x03\x01\x3f\xff\x01", b"get ver"][i % 3])
    print(len(held), flush=True)
    for _ in range(100_000):
        with contextlib.suppress(OSError), connect(random.choice(ports), random.choice([directory, "none"])) as s:
            s.sendall(random.choice([random.randbytes(3000), b"NDBF" + struct.pack("<I", 2**32 - 1) + bytes(16)]))


globals()[sys.argv[1]](*sys.argv[2:])
