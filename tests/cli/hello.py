"""Says a hello of its own making on the frame port of a data node and prints the sentence of the refusal.

hello.py PORT protocol=N | cluster=HEX:NAME | node=N | knows=LEVEL    that of an API client otherwise
hello.py PORT node=N level=N                                          that of a data node, on the port of a management server
"""
import socket
import struct
import sys


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def frame(payload, epoch=0):
    head = struct.pack("<4sIIIQ", b"NDBF", len(payload), 0, 0, epoch)
    return head[:8] + struct.pack("<I", crc32c(head + payload)) + head[12:] + payload


def message(kind, worker, body):
    return struct.pack("<IHBB", len(body), kind, worker, 0) + body


def greeting(words):
    cluster, name = words.get("cluster", "0:").split(":")
    name = name.encode()
    body = struct.pack("<IQI", int(words.get("protocol", 4)), int(cluster, 16), len(name)) + name
    is_client = "level" not in words
    knows = int(words.get("knows", 13)) if is_client else 0
    body += struct.pack("<BHQIQHBQ", is_client, int(words.get("node", 0)), 0, knows, int(words.get("level", 77)), 0, 0, 0)
    return (b"" if is_client else b"transporter connect\n\n") + frame(message(1, 255, body))


def main():
    with socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=10) as s:
        s.sendall(greeting(dict(w.split("=", 1) for w in sys.argv[2:])))
        got = b""
        while chunk := s.recv(65536):
            got += chunk
            if len(got) >= 32 and struct.unpack_from("<H", got, 28)[0] == 1:
                print("accepted")
                return
    length = struct.unpack_from("<I", got, 34)[0]
    print(got[38:38 + length].decode())


if __name__ == "__main__":
    main()
