"""How long Valkey and NDB Cluster take to move half of their rows from one pair of nodes to a second one."""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import harness
import stock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

SLOTS = 16384


def await_condition(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 600
    while not holds():
        if time.monotonic() > deadline:
            raise cluster.Failed(f"ten minutes have passed without {what}")
        time.sleep(0.01)


def processor_seconds(pids: list[int]) -> dict[int, float]:
    """Of all threads of those that run."""
    used = {}
    for pid in pids:
        with contextlib.suppress(OSError):
            used[pid] = time.clock_gettime((~pid << 3) + 2)  # the id that clock_getcpuclockid(3) gives
    return used


def await_rest(pids: Callable[[], list[int]]) -> float:
    """Returns the share of a processor that they use then."""
    shares: list[float] = []

    def rests() -> bool:
        before = sum(processor_seconds(pids()).values())
        time.sleep(1.5)
        shares.append((sum(processor_seconds(pids()).values()) - before) / 1.5)
        return shares[-1] < 0.07

    await_condition("a rest", rests)
    return shares[-1]


def valkey(port: int, *words: object) -> str:
    return harness.output("valkey-cli", "-h", "127.0.0.1", "-p", str(port), *map(str, words)).strip()


def form_pairs(ports: list[int], bus_ports: list[int]) -> None:
    """The first pair gets all slots."""
    valkey(ports[0], "CLUSTER", "ADDSLOTSRANGE", 0, SLOTS - 1)
    for port, bus_port in zip(ports[1:], bus_ports[1:]):
        valkey(ports[0], "CLUSTER", "MEET", "127.0.0.1", port, bus_port)
    ids = [valkey(port, "CLUSTER", "MYID") for port in ports]
    await_condition("a cluster", lambda: all(known in valkey(port, "CLUSTER", "NODES") for port in ports for known in ids))
    for replica in 1, 3:
        valkey(ports[replica], "CLUSTER", "REPLICATE", ids[replica - 1])
    await_condition("replicas", lambda: all("master_link_status:up" in valkey(port, "INFO") for port in ports[1::2]))
    await_condition("all slots", lambda: all("cluster_state:ok" in valkey(port, "CLUSTER", "INFO") for port in ports))


def valkey_seconds(path: str) -> float:
    """The file has a key, a tab and a value on each line. The servers write append-only files."""
    free = cluster.free_ports(8)
    ports, bus_ports = free[:4], free[4:]
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as servers:
        for port, bus_port in zip(ports, bus_ports):
            os.mkdir(f"{directory}/{port}")
            settings = {"dir": f"{directory}/{port}", "bind": "127.0.0.1", "port": port, "cluster-port": bus_port,
                        "cluster-enabled": "yes", "cluster-allow-replica-migration": "no", "appendonly": "yes", "save": "",
                        "repl-diskless-sync-delay": 0, "client-output-buffer-limit": "replica 0 0 0"}
            words = [word for name, value in settings.items() for word in (f"--{name}", str(value))]
            servers.enter_context(stock.running(["valkey-server", *words], f"{directory}/log", ("127.0.0.1", port)))
        form_pairs(ports, bus_ports)
        commands = b"".join(b"SET " + line.replace(b"\t", b" ") + b"\r\n" for line in Path(path).read_bytes().splitlines())
        subprocess.run(["valkey-cli", "-h", "127.0.0.1", "-p", str(ports[0]), "--pipe"], input=commands, check=True,
                       stdout=subprocess.DEVNULL)
        await_condition("saved rows", lambda: all("aof_rewrite_in_progress:0" in valkey(port, "INFO") for port in ports))
        pids = [int(valkey(port, "INFO", "server").split("process_id:")[1].split()[0]) for port in ports]
        await_rest(lambda: pids)
        taker = valkey(ports[2], "CLUSTER", "MYID")
        begin = time.monotonic()
        valkey(ports[0], "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOTS // 2, SLOTS - 1, "NODE", taker)
        await_condition("the migration", lambda: "success" in valkey(ports[0], "CLUSTER", "GETSLOTMIGRATIONS"))
        seconds = time.monotonic() - begin
    return seconds


def ndb_seconds(programs: str, mysqld: str, definition: str, path: str) -> float:
    """Of REORGANIZE PARTITION, and of the OPTIMIZE TABLE that gives the old nodes' memory back."""
    with (stock.data_nodes(programs, stock.SQL_PARAMETERS, spares=(3, 4)) as (directory, address),
          stock.mysql(mysqld, directory, ["--ndbcluster", f"--ndb-connectstring={address}", "--secure-file-priv="]) as socket):
        harness.sql(socket, f"CREATE DATABASE d; CREATE TABLE d.t {definition} ENGINE=NDBCLUSTER; SET ndb_use_transactions = 0;"
                            f"LOAD DATA INFILE '{path}' INTO TABLE d.t")
        harness.output(f"{programs}/ndb_mgm", f"--ndb-connectstring={address}", "-e", "CREATE NODEGROUP 3,4")
        begin = time.monotonic()
        harness.sql(socket, "ALTER TABLE d.t ALGORITHM=INPLACE, REORGANIZE PARTITION; OPTIMIZE TABLE d.t")
        return time.monotonic() - begin
