#!/usr/bin/env python3
"""What a cluster serves after it has grown from two data nodes, with the default settings. Prints one line of JSON.

All processes share one machine, so these are costs, and not peak rates. capacity_LOAD is the processor time of the busiest
node for a statement, before the growth in proportion to afterwards, with eight sessions for each node. lone_LOAD is the time
of all servers for a statement of one session, afterwards in proportion to before.

With --rival, it compares rates and 99th percentiles with those of other programs instead, in turn, at both sizes.
"""
import argparse
import contextlib
import json
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import growth_peers
import harness
import tpcc
from harness import Figures

TARGETS = {"capacity_by_key": (6.5, 8), "capacity_in_transaction": (5, 7.5), "capacity_by_index": (3, 4.5),
           "capacity_placed_children": (5, 7.5), "capacity_update": (2.5, 5), "capacity_update_by_index": (2, 4),
           "lone_in_transaction": (1.3, 1), "lone_by_index": (2, 1.3), "lone_update": (7, 3)}
ROWS, SESSIONS_FOR_NODE = 100_000, 8
LOADS = {  # @ stands for a random number
    "by_key": "SELECT c FROM sbtest1 WHERE id = @",
    "update": "UPDATE sbtest1 SET pad = 'u@' WHERE id = @",
    "in_transaction": "BEGIN; SELECT c FROM sbtest1 WHERE id = @; COMMIT",
    "by_index": "SELECT c FROM sbtest1 WHERE k = @",
    "children": "SELECT amount FROM line WHERE invoice = @ DIV 4",
    "placed_children": "SELECT amount FROM placed_line WHERE invoice = @ DIV 4",
    "update_by_index": "UPDATE sbtest1 SET pad = 'k@' WHERE k = @",
    "range": "SELECT c FROM sbtest1 WHERE id BETWEEN @ AND @ + 99",
}
BESIDE_WRITERS = ["by_key", "in_transaction", "by_index"]
LINES = "(invoice INT, position INT, amount INT, PRIMARY KEY (invoice, position))"
TABLES = ["CREATE TABLE sbtest1 (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL, KEY (k))"
          " CHARSET latin1",
          f"INSERT INTO sbtest1 SELECT seq, 1 + seq * 104729 MOD {ROWS}, REPEAT(SHA1(seq), 3), MD5(seq) FROM seq_1_to_{ROWS}",
          f"CREATE TABLE line {LINES}", f"CREATE TABLE placed_line {LINES} PARTITION BY KEY (invoice)",
          f"INSERT INTO line SELECT seq DIV 4, seq MOD 4, seq FROM seq_1_to_{ROWS}",
          "INSERT INTO placed_line SELECT * FROM line", "ANALYZE TABLE sbtest1, line, placed_line"]
SETTINGS = ["ndb_row_cache_size = 0", "max_connections = 1000", "max_prepared_stmt_count = 100000"]
SCRIPT = """
function thread_init() session = sysbench.sql.driver():connect() end
function event()
  local number = sysbench.rand.uniform(1, {most})
  for statement in ("{statements}"):gsub("@", number):gmatch("[^;]+") do session:query(statement) end
end
"""


@dataclass
class Run:
    events: int
    p99_ms: float


class GrowingCluster:
    def __init__(self, programs: str, directory: str, connectstring: str) -> None:
        self.programs, self.directory, self.connectstring = programs, directory, connectstring
        self.nodes = 2
        self.database = harness.Database(f"{directory}/sql/1.sock", "ndbcluster")
        self.database.create()
        session = harness.Session(self.database)
        for statement in TABLES:
            session.rows(statement)
        for load, statements in LOADS.items():
            Path(self.script(load)).write_text(SCRIPT.format(most=ROWS - 100, statements=statements), encoding="ascii")

    def script(self, load: str) -> str:
        return {"read_write": "oltp_read_write", "tpcc": tpcc.SCRIPT}.get(load, f"{self.directory}/{load}.lua")

    def grow(self, nodes: int) -> None:
        harness.output(f"{self.programs}/ndb-sandbox", "add", f"--nodes={nodes - self.nodes}", f"--dir={self.directory}")
        cluster = f"--connectstring={self.connectstring}"
        for node in range(self.nodes + 1, nodes, 2):
            harness.output(f"{self.programs}/ndb-nodegroup", "create", f"--nodes={node},{node + 1}", cluster)
        harness.output(f"{self.programs}/ndb-reorg", "start", "--all", "--wait", cluster)
        self.nodes = nodes

    def words(self, load: str, sessions: int, seconds: int) -> list[str]:
        options = {"read_write": [f"--table-size={ROWS}", "--rand-type=uniform"],
                   "tpcc": [f"--settings={self.database.session_settings()}"]}.get(load, [])
        return ["sysbench", self.script(load), f"--mysql-socket={self.database.socket}", "--mysql-user=root",
                f"--mysql-db={self.database.name}", f"--threads={sessions}", f"--time={seconds}", "--percentile=99",
                *options, "run"]

    def run(self, load: str, sessions: int, seconds: int) -> Run:
        """A load that ends in _beside_writers shares the sessions with updates by key."""
        reads = load.removesuffix("_beside_writers")
        with contextlib.ExitStack() as writers:
            if reads != load:
                sessions //= 2
                writers.enter_context(subprocess.Popen(self.words("update", sessions, seconds), stdout=subprocess.DEVNULL))
            report = harness.output(*self.words(reads, sessions, seconds))
        events, p99_ms = (re.findall(rf"{label}: +([\d.]+)", report)[0] for label in ("number of events", "99th percentile"))
        return Run(int(events), float(p99_ms))

    def pids(self) -> dict[str, int]:
        return {file.stem: int(file.read_text(encoding="ascii").split()[0]) for file in Path(self.directory).glob("**/*.pid")}

    def costs(self, load: str, sessions: int, seconds: int, idle: dict[str, float]) -> tuple[float, float]:
        """The processor seconds for one statement: of the busiest data node, and of all servers."""
        before, begin = self.seconds(), time.monotonic()
        events = self.run(load, sessions, seconds).events
        elapsed = time.monotonic() - begin
        used = {name: (total - before[name] - idle[name] * elapsed) / events for name, total in self.seconds().items()}
        return max(used[f"ndb_{node}"] for node in range(1, self.nodes + 1)), sum(used.values())

    def seconds(self) -> dict[str, float]:
        pids = self.pids()
        seconds = growth_peers.processor_seconds(list(pids.values()))
        return {name: seconds.get(pid, 0) for name, pid in pids.items()}

    def at_rest(self) -> dict[str, float]:
        """The share of a processor that each server uses."""
        time.sleep(2)
        before = self.seconds()
        time.sleep(2)
        return {name: (total - before[name]) / 2 for name, total in self.seconds().items()}


@contextlib.contextmanager
def growing_cluster(programs: str) -> Iterator[GrowingCluster]:
    with tempfile.TemporaryDirectory(prefix="ndb-measure.") as parent:
        directory = f"{parent}/box"
        with harness.sandbox(programs, directory, ["--sql-servers=1", "--set=DataMemory=512M"], SETTINGS) as variables:
            yield GrowingCluster(programs, directory, variables["NDB_CONNECTSTRING"])


def measure_costs(cluster: GrowingCluster) -> Figures:
    idle = cluster.at_rest()
    costs = {f"lone_{load}": cluster.costs(load, 1, 2, idle)[1] for load in LOADS}
    for load in [*LOADS, *(f"{load}_beside_writers" for load in BESIDE_WRITERS)]:
        costs[f"capacity_{load}"] = cluster.costs(load, SESSIONS_FOR_NODE * cluster.nodes, 3, idle)[0]
    print(f"{cluster.nodes} nodes, µs:", *(f"{key}={cost * 1e6:.1f}" for key, cost in costs.items()), file=sys.stderr)
    return costs


def measure_growth(programs: str, nodes: int) -> Figures:
    with growing_cluster(programs) as cluster:
        small = measure_costs(cluster)
        cluster.grow(nodes)
        large = measure_costs(cluster)
    return {key: small[key] / large[key] if key.startswith("capacity") else large[key] / small[key] for key in small}


def compare_loads(clusters: list[GrowingCluster], options: argparse.Namespace) -> Figures:
    nodes = clusters[0].nodes
    figures: Figures = {}
    for load in [*LOADS, *(f"{load}_beside_writers" for load in BESIDE_WRITERS), "read_write", "tpcc"]:
        if not re.search(options.loads, load):
            continue
        sessions = tpcc.THREADS if load == "tpcc" else min(32, SESSIONS_FOR_NODE * nodes)
        turns = [[cluster.run(load, sessions, 2) for cluster in clusters] for _ in range(options.turns)]
        pairs = (f"{a.events}/{b.events} ({a.p99_ms}/{b.p99_ms} ms)" for a, b in turns)
        print(f"{nodes} nodes, {load}:", *pairs, file=sys.stderr)
        figures[f"{load}_on_{nodes}_vs_rival"] = statistics.median(a.events / b.events for a, b in turns)
        figures[f"{load}_p99_on_{nodes}_vs_rival"] = statistics.median(a.p99_ms / b.p99_ms for a, b in turns)
    return figures


def compare_with_rival(options: argparse.Namespace) -> Figures:
    with growing_cluster(options.programs) as ours, growing_cluster(options.rival) as rival:
        for cluster in ours, rival:
            tpcc.load(cluster.database)
        figures = compare_loads([ours, rival], options)
        for cluster in ours, rival:
            cluster.grow(options.nodes)
        return figures | compare_loads([ours, rival], options)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", help="the folder with ndb-sandbox")
    parser.add_argument("--rival", help="the same of other programs")
    parser.add_argument("--loads", default="", help="a pattern that chooses the loads of that comparison")
    parser.add_argument("--nodes", type=int, default=16, help="after the growth (16)")
    parser.add_argument("--turns", type=int, default=3, help="the figures are medians of so many (3)")
    options = parser.parse_args()
    if options.rival:
        figures = compare_with_rival(options)
    else:
        turns = [measure_growth(options.programs, options.nodes) for _ in range(options.turns)]
        figures = {key: statistics.median(turn[key] for turn in turns) for key in turns[0]}
    figures = {key: round(figure, 2) for key, figure in figures.items()}
    print(json.dumps({**figures, "targets": harness.judge(figures, TARGETS)}))


if __name__ == "__main__":
    main()
