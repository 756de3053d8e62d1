#!/usr/bin/env python3
"""Spreads rows from two nodes to four, alone and beside clients, in turn with an earlier release. Prints one JSON line."""
import argparse
import collections
import contextlib
import json
import os
import random
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

CLIENT_RATE = 500  # operations a second
CUSTOMERS = 2000
COLUMNS = ", ".join(f"c{i} INT NOT NULL" for i in range(8))


@contextlib.contextmanager
def running(programs: str, grouped: int, rows: int) -> Iterator[cluster.Cluster]:
    """So many nodes in groups, and two that wait for one."""
    nodes = {n: None if n <= grouped else cluster.NO_GROUP for n in range(1, grouped + 3)}
    with tempfile.TemporaryDirectory() as directory:
        c = cluster.Cluster(programs, directory, nodes,
                            ["NoOfReplicas=2", f"DataMemory={rows // 5000 + 32}M", "FragmentLogFileSize=32M"])
        try:
            c.start()
            yield c
        finally:
            c.kill()


@contextlib.contextmanager
def clients(c: cluster.Cluster, p99_ms: list[float]) -> Iterator[None]:
    """Appends the 99th percentile of their latencies during the block."""
    files = {name: Path(c.directory, name) for name in ("journal", "marks", "stop-file", "summary")}
    files["marks"].touch()
    traffic = cluster.Process([f"{c.programs}/ndb-traffic", "run", "--table=t", "--totals", f"--rate={CLIENT_RATE}",
                               f"--connectstring={c.connectstring}", *(f"--{name}={path}" for name, path in files.items())],
                              f"{c.directory}/traffic.log")
    traffic.start()
    try:
        deadline = time.monotonic() + 120
        while not files["journal"].exists():
            if traffic.ended_by_itself() or time.monotonic() > deadline:
                raise cluster.Failed("the traffic did not start")
            time.sleep(0.05)
        time.sleep(0.3)
        files["marks"].write_text("during\n", encoding="ascii")
        yield
        files["stop-file"].touch()
        if traffic.child.wait(120) != 0:
            raise cluster.Failed("the clients saw errors")
    finally:
        traffic.kill()
    intervals = json.loads(files["summary"].read_text(encoding="utf-8"))["intervals"]
    p99_ms.extend(i["p99_ms"] for i in intervals if i["name"] == "during")


def spread_seconds(programs: str, path: str, rows: int, p99_ms: list[float] | None) -> float:
    with running(programs, 2, rows) as c:
        c.tool("ndb-sql", "-e", f"CREATE TABLE t (id INT PRIMARY KEY, customer INT NOT NULL, {COLUMNS})")
        c.tool("ndb-import", "--table=t", path)
        c.tool("ndb-nodegroup", "create", "--nodes=3,4")
        c.tool("ndb-sql", "--durable", "-e", "UPDATE t SET c0 = 1 WHERE id = 1")  # the disks have caught up
        time.sleep(0.3)
        with contextlib.nullcontext() if p99_ms is None else clients(c, p99_ms):
            begin = time.perf_counter()
            c.tool("ndb-reorg", "start", "--all", "--wait")
            return time.perf_counter() - begin


def skew_figures(programs: str, path: str, rows: int) -> dict[str, float]:
    """From four nodes to six, where rows could also go between old groups. They are equally long, so they stand for bytes."""
    with running(programs, 4, rows) as c:
        def held() -> list[int]:
            query = "SELECT coalesce(sum(fixed_elem_count), 0) FROM ndbinfo.memory_per_fragment WHERE node_id = "
            return [int(c.value(f"{query}{node}")) for node in (1, 3, 5)]

        c.tool("ndb-sql", "-e",
               f"CREATE TABLE t (id INT, customer INT, {COLUMNS}, PRIMARY KEY (customer, id)) PARTITION BY KEY (customer)")
        c.tool("ndb-import", "--table=t", path)
        c.tool("ndb-nodegroup", "create", "--nodes=5,6")
        before = held()
        c.tool("ndb-reorg", "start", "--all", "--wait")
        after = held()
        moved = sum(job["rows_moved"] for job in c.answer("ndb-reorg", "status", "--all")["jobs"])
    least = sum(max(new - old, 0) for old, new in zip(before, after))
    print(f"with skew, rows of the groups: {before} -> {after}, {moved} moved", file=sys.stderr)
    return {"moved_vs_least": moved / least, "fullest_vs_mean": max(after) / statistics.mean(after)}


def write_rows(path: str, rows: int) -> None:
    """The sizes of the customers follow Zipf's law."""
    customers = random.Random(1).choices(range(CUSTOMERS), [1 / rank for rank in range(1, CUSTOMERS + 1)], k=rows)
    with open(path, "w", encoding="ascii") as file:
        file.writelines(f"{key},{customer},0,1,2,3,4,5,6,7\n" for key, customer in enumerate(customers, 1))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=lambda path: os.path.abspath(str(path)), help="the folder of the programs to measure")
    parser.add_argument("release", type=lambda path: os.path.abspath(str(path)), help="that of release 1.3.0")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--turns", type=int, default=5)
    options = parser.parse_args()
    runs: dict[str, list[float]] = collections.defaultdict(list)
    with tempfile.NamedTemporaryFile(suffix=".csv") as file:
        write_rows(file.name, options.rows)
        for _ in range(options.turns):
            for prefix, programs in ("", options.programs), ("release_", options.release):
                for name, p99_ms in ("idle", None), ("busy", runs[f"{prefix}busy_p99_ms"]):
                    runs[f"{prefix}{name}_seconds"].append(spread_seconds(programs, file.name, options.rows, p99_ms))
            print(*(f"{name} {values[-1]:.2f}" for name, values in runs.items()), sep=", ", file=sys.stderr)
        figures = skew_figures(options.programs, file.name, options.rows)
    figures |= {name: statistics.median(values) for name, values in runs.items()}
    figures["busy_vs_idle"] = figures["busy_seconds"] / figures["idle_seconds"]
    figures["busy_p99_vs_release"] = figures["busy_p99_ms"] / figures["release_busy_p99_ms"]
    figures["idle_vs_release"] = figures["idle_seconds"] / figures["release_idle_seconds"]
    print(json.dumps({name: round(value, 2) for name, value in figures.items()}))


if __name__ == "__main__":
    main()
