"""The peer: MySQL NDB Cluster's own programs, with two data nodes and two replicas."""
import contextlib
import os
import re
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

# As in ndb-bench: four threads with 64 transactions in flight each, and rows of ten 4-byte columns.
WORKLOAD = "-t 4 -p 64 -o 1000 -l 2 -a 10 -s 1 -c 1 -con 1"
SQL_PARAMETERS = ["DataMemory=1536M", "MaxNoOfConcurrentOperations=200000", "MaxNoOfAttributes=5000", "MaxNoOfTables=512",
                  "MaxNoOfOrderedIndexes=512", "MaxNoOfUniqueHashIndexes=256"]


@contextlib.contextmanager
def running(words: list[str], log: str, address: str | tuple[str, int]) -> Iterator[None]:
    """Starts a program, and waits until the address accepts connections."""
    server = cluster.Process(words, log)
    server.start()
    try:
        end = time.monotonic() + 300
        while True:
            with socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET) as probe:
                if probe.connect_ex(address) == 0:
                    break
            if server.ended_by_itself() or time.monotonic() > end:
                raise cluster.Failed(f"{words[0]} did not start:\n" + cluster.run("tail", log).stdout)
            time.sleep(0.1)
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(server.child.pid, signal.SIGKILL)  # each ndbd has a child that does the work
        server.kill()


@contextlib.contextmanager
def data_nodes(programs: str, parameters: Sequence[str], spares: Sequence[int] = ()) -> Iterator[tuple[str, str]]:
    """Yields their directory and the connect string. The spares run without a node group."""
    nodes = dict.fromkeys((1, 2), ("127.0.0.1", 0)) | dict.fromkeys(spares, ("127.0.0.1", cluster.NO_GROUP))
    with tempfile.TemporaryDirectory(prefix="ndb-measure.") as directory, contextlib.ExitStack() as servers:
        port = cluster.free_ports(1)[0]
        address = f"127.0.0.1:{port}"
        with open(f"{directory}/config.ini", "w", encoding="utf-8") as file:
            file.write(cluster.configuration(directory, {49: ("127.0.0.1", port)}, nodes,
                                             ["NoOfReplicas=2", "FragmentLogFileSize=64M", *parameters]))
        commands = [["ndb_mgmd", "-f", f"{directory}/config.ini", f"--configdir={directory}"],
                    *(["ndbd", f"--ndb-nodeid={node}", f"--ndb-connectstring={address}"] for node in nodes)]
        for name, *words in commands:
            command = [f"{programs}/{name}", *words, "--nodaemon"]
            servers.enter_context(running(command, f"{directory}/log", ("127.0.0.1", port)))
        yield directory, address


@contextlib.contextmanager
def mysql(program: str, directory: str, options: Sequence[str]) -> Iterator[str]:
    """Yields the socket of a new MySQL server."""
    words = [program, "--no-defaults", f"--datadir={directory}/mysql", f"--user={os.geteuid()}"]
    path = f"{directory}/mysql.sock"
    cluster.run(*words, "--initialize-insecure")
    with running([*words, f"--socket={path}", "--skip-networking", "--loose-mysqlx=OFF", "--skip-log-bin",
                  "--performance-schema=OFF", *options], f"{directory}/mysql.log", path):
        yield path


@contextlib.contextmanager
def sql_cluster(programs: str, mysqld: str) -> Iterator[str]:
    """Yields the socket of a MySQL server in front of the data nodes."""
    with (data_nodes(programs, SQL_PARAMETERS) as (directory, address),
          mysql(mysqld, directory, ["--ndbcluster", f"--ndb-connectstring={address}"]) as path):
        yield path


def key_rates(programs: str) -> dict[str, float]:
    """Inserts, reads, updates and deletes a second, measured by flexAsynch."""
    with data_nodes(programs, ["DataMemory=512M"]) as (directory, address):
        report = cluster.run(f"{programs}/flexAsynch", *WORKLOAD.split(), timeout=900, cwd=directory,
                             env={**os.environ, "NDB_CONNECTSTRING": address}).stdout
    return {kind: float(rate) for kind, rate in re.findall(r"^(insert|read|update|delete) +average: (\d+)/s", report, re.M)}
