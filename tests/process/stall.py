"""stall.py PORT SERVER-PORT SERVER-PROCESS NODES: passes connections on to a management server, and stops that
server once it has given its configuration to so many data nodes. Only then do they get it."""
import os
import signal
import socket
import sys
import threading

port, server_port, server_process, nodes = map(int, sys.argv[1:])
served = threading.Barrier(nodes, lambda: os.kill(server_process, signal.SIGSTOP), timeout=60)


def forward_requests(client, server, asked):
    while request := client.recv(65536):
        if b"ndb get config" in request:
            asked.set()
        server.sendall(request)


def serve(client):
    server = socket.create_connection(("127.0.0.1", server_port))
    asked = threading.Event()
    threading.Thread(target=forward_requests, args=(client, server, asked), daemon=True).start()
    while reply := server.recv(1 << 20):
        if asked.is_set():
            asked.clear()
            served.wait()
        client.sendall(reply)


listener = socket.create_server(("127.0.0.1", port))
listener.settimeout(120)
print("listening", flush=True)
while True:
    threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()
