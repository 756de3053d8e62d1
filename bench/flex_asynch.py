"""Operations by key on a cluster of MySQL NDB Cluster's own programs, measured by its flexAsynch."""
import os
import re
import signal
import socket
import tempfile
import time

import cluster

# As in ndb-bench: four threads with 64 transactions in flight each, and rows of ten 4-byte columns.
WORKLOAD = "-t 4 -p 64 -o 1000 -l 2 -a 10 -s 1 -c 1 -con 1"


def await_port(port: int) -> None:
    for _ in range(600):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.1)
    raise cluster.Failed("ndb_mgmd does not start")


def rates(programs: str) -> dict[str, float]:
    """Inserts, reads, updates and deletes a second, with two data nodes and two replicas."""
    with tempfile.TemporaryDirectory(prefix="ndb-measure.") as directory:
        port = cluster.free_ports(1)[0]
        address = f"127.0.0.1:{port}"
        with open(f"{directory}/config.ini", "w", encoding="utf-8") as file:
            file.write(cluster.configuration(directory, {49: ("127.0.0.1", port)}, dict.fromkeys((1, 2), ("127.0.0.1", None)),
                                             ["NoOfReplicas=2", "DataMemory=512M", "FragmentLogFileSize=64M"]))
        commands = [["ndb_mgmd", "-f", f"{directory}/config.ini", f"--configdir={directory}"],
                    *(["ndbd", f"--ndb-nodeid={node}", f"--ndb-connectstring={address}"] for node in (1, 2))]
        servers = [cluster.Process([f"{programs}/{name}", *words, "--nodaemon"], f"{directory}/log")
                   for name, *words in commands]
        try:
            for server in servers:
                server.start()
                await_port(port)
            report = cluster.run(f"{programs}/flexAsynch", *WORKLOAD.split(), timeout=900, cwd=directory,
                                 env={**os.environ, "NDB_CONNECTSTRING": address}).stdout
        finally:
            for server in servers:
                if not server.down:
                    os.killpg(server.child.pid, signal.SIGKILL)  # each ndbd has a child that does the work
                    server.kill()
    return {kind: float(rate) for kind, rate in re.findall(r"^(insert|read|update|delete) +average: (\d+)/s", report, re.M)}
