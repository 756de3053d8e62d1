#!/usr/bin/env python3
"""What growing from two data nodes to four costs, beside InnoDB, Valkey and NDB Cluster. Prints one JSON line."""
import argparse
import contextlib
import json
import os
import re
import shutil
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import growth_peers
import harness

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

TARGETS = {"grow_vs_insert": (0.55, 0.35), "indexed_grow_vs_insert": (1.45, 0.6), "indexed_return_vs_insert": (0.3, 0.15),
           "text_index_vs_innodb": (1.5, 0.7), "resident_after_growth": (0.7, 0.55),
           "narrow_vs_valkey": (4.0, 6.0), "wide_vs_valkey": (1.0, 2.0)}
TURNS = 3
SYSBENCH = "(id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL, KEY (k)) CHARSET latin1"
TICKETS = """(id BIGINT PRIMARY KEY, shop INT NOT NULL, status VARCHAR(12) NOT NULL, opened DATETIME, sender VARCHAR(80),
    attachment VARCHAR(200), KEY (shop, opened), KEY (status, opened), KEY (sender), KEY (attachment))"""
TICKET = """seq, seq MOD 40, IF(seq MOD 25 = 0, 'waiting', 'answered'), '2024-01-01' + INTERVAL seq MINUTE,
    CONCAT('customer', CRC32(seq), '@example.com'), CONCAT('/uploads/', LEFT(SHA1(seq), 32))"""


class Sandbox:
    """Two data nodes with rows, two without a group, and an SQL server with a database for each engine."""

    def __init__(self, programs: str, directory: str, variables: dict[str, str]) -> None:
        self.programs, self.directory, self.connectstring = programs, directory, variables["NDB_CONNECTSTRING"]
        self.sessions = {}
        for engine in "ndb", "innodb":
            database = harness.Database(f"{directory}/sql/1.sock", engine, "growth_")
            database.create()
            self.sessions[engine] = harness.Session(database)
        harness.output(f"{programs}/ndb-sandbox", "add", "--nodes=2", f"--dir={directory}")

    def tool(self, name: str, *words: str) -> None:
        cluster.run(f"{self.programs}/{name}", *words, f"--connectstring={self.connectstring}", cwd=self.directory)

    def pids(self) -> list[int]:
        return [int(file.read_text(encoding="ascii").split()[0]) for file in Path(self.directory).glob("**/*.pid")]

    def processor_seconds(self, work: Callable[[], object]) -> float:
        """Of all servers, with what they do afterwards until they rest, and without what they use at rest."""
        idle = growth_peers.await_rest(self.pids)
        before, begin = growth_peers.processor_seconds(self.pids()), time.monotonic()
        work()
        growth_peers.await_rest(self.pids)
        after = growth_peers.processor_seconds(self.pids())
        return sum(used - before.get(pid, 0) for pid, used in after.items()) - idle * (time.monotonic() - begin)

    def cost_of(self, engine: str, *statements: str) -> float:
        return self.processor_seconds(lambda: [self.sessions[engine].rows(statement) for statement in statements])

    def cost_of_growth(self) -> float:
        self.tool("ndb-nodegroup", "create", "--nodes=3,4")
        return self.processor_seconds(lambda: self.tool("ndb-reorg", "start", "--all", "--wait"))

    def cost_of_return(self) -> float:
        def come_back() -> None:
            self.tool("ndb-node", "--ndb-nodeid=2")
            self.tool("ndb-mgm", "wait", "2")

        os.kill(self.pid_of(2), 9)
        self.tool("ndb-mgm", "wait", "2", "--state=down")
        return self.processor_seconds(come_back)

    def pid_of(self, node: int) -> int:
        return int(Path(self.directory, f"ndb_{node}.pid").read_text(encoding="ascii").split()[0])

    def resident_kb(self) -> int:
        return int(re.findall(r"VmRSS:\s+(\d+)", Path(f"/proc/{self.pid_of(1)}/status").read_text(encoding="ascii"))[0])


@contextlib.contextmanager
def sandbox(programs: str, memory_mb: int) -> Iterator[Sandbox]:
    with tempfile.TemporaryDirectory() as parent:
        directory = f"{parent}/box"
        options = ["--sql-servers=1", f"--set=DataMemory={memory_mb}M"]
        with harness.sandbox(programs, directory, options, harness.INNODB) as variables:
            yield Sandbox(programs, directory, variables)


def plain_table(programs: str, path: str, rows: int) -> harness.Figures:
    with sandbox(programs, rows // 1000 + 64) as box:
        load = f"CREATE TABLE t {SYSBENCH}", f"LOAD DATA INFILE '{path}' INTO TABLE t"
        inserting = box.cost_of("innodb", *load)
        box.cost_of("ndb", *load)
        resident = box.resident_kb()
        growing = box.cost_of_growth()
        return {"grow_vs_insert": 2 * growing / inserting, "resident_after_growth": box.resident_kb() / resident}


def indexed_table(programs: str, rows: int) -> harness.Figures:
    with sandbox(programs, rows // 500 + 64) as box:
        load = [f"CREATE TABLE t {TICKETS}"]
        load += [f"INSERT INTO t SELECT {TICKET} FROM seq_{first + 1}_to_{first + 10_000}" for first in range(0, rows, 10_000)]
        inserting = box.cost_of("innodb", *load)
        box.cost_of("ndb", *load)
        own, other = (box.cost_of(engine, "CREATE INDEX i ON t (attachment, shop)") for engine in ("ndb", "innodb"))
        box.cost_of("ndb", "DROP INDEX i ON t")
        return {"text_index_vs_innodb": own / other, "indexed_return_vs_insert": box.cost_of_return() / inserting,
                "indexed_grow_vs_insert": 2 * box.cost_of_growth() / inserting}


def seconds_to_grow(programs: str, definition: str, path: str) -> float:
    nodes = {1: None, 2: None, 3: cluster.NO_GROUP, 4: cluster.NO_GROUP}
    with tempfile.TemporaryDirectory() as directory:
        memory_mb = 3 * os.path.getsize(path) // 2**20 + 64
        c = cluster.Cluster(programs, directory, nodes, ["NoOfReplicas=2", f"DataMemory={memory_mb}M"])
        try:
            c.start()
            c.tool("ndb-sql", "-e", f"CREATE TABLE t {definition}")
            c.tool("ndb-import", "--table=t", "--quiet", "--delimiter=\t", path)
            c.tool("ndb-nodegroup", "create", "--nodes=3,4")
            growth_peers.await_rest(lambda: list(c.processor_seconds()))
            begin = time.monotonic()
            c.tool("ndb-reorg", "start", "--all", "--wait")
            return time.monotonic() - begin
        finally:
            c.kill()


def compare(name: str, peer: str, own: Callable[[], float], other: Callable[[], float]) -> harness.Figures:
    turns = [(own(), other()) for _ in range(TURNS)]
    print(f"{name}, seconds in turn with {peer}:", *(f"{a:.2f} {b:.2f}," for a, b in turns), file=sys.stderr)
    ours, theirs = (statistics.median(seconds) for seconds in zip(*turns))
    return {f"{name}_vs_{peer}": theirs / ours, f"{name}_seconds": ours, f"{name}_{peer}_seconds": theirs}


def beside_valkey(programs: str, name: str, rows: int, size: int) -> harness.Figures:
    with tempfile.NamedTemporaryFile("w", suffix=".tsv") as file:
        file.writelines(f"{key}\t{os.urandom(size // 2).hex()}\n" for key in range(rows))
        file.flush()
        definition = f"(id INT, v VARCHAR({size}) CHARSET ascii, PRIMARY KEY (id) USING HASH)"
        return compare(name, "valkey", lambda: seconds_to_grow(programs, definition, file.name),
                       lambda: growth_peers.valkey_seconds(file.name))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=lambda path: os.path.abspath(str(path)))
    parser.add_argument("--rows", type=int, default=1_000_000)
    arguments = parser.parse_args()
    programs, rows = arguments.programs, arguments.rows
    with tempfile.NamedTemporaryFile(suffix=".tsv") as file:
        harness.write_rows(file.name, rows)
        figures = plain_table(programs, file.name, rows) | indexed_table(programs, rows // 2)
        stock, mysqld = os.environ.get("NDB_STOCK", ""), os.environ.get("NDB_STOCK_MYSQLD", "")
        if stock and mysqld:
            figures |= compare("sysbench", "ndb", lambda: seconds_to_grow(programs, SYSBENCH, file.name),
                               lambda: growth_peers.ndb_seconds(stock, mysqld, SYSBENCH, file.name))
    if shutil.which("valkey-server"):
        figures |= beside_valkey(programs, "narrow", rows, 186) | beside_valkey(programs, "wide", rows // 25, 16_000)
    figures = {name: round(value, 2) for name, value in figures.items()}
    print(json.dumps({**figures, "targets": harness.judge(figures, TARGETS)}))


if __name__ == "__main__":
    main()
