#!/usr/bin/env python3
"""What the safe defaults cost, in turn with commits that are not durable and with release 1.4.0. Prints one JSON line."""
import argparse
import contextlib
import json
import os
import random
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import harness

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

TARGETS = {"durable_writes_vs_replicated": (0.5, 0.8), "import_vs_release": (0.8, 1.0), "shell_select_vs_release": (0.9, 1.0)}
TURNS = 5
SELECTS = 30_000


@contextlib.contextmanager
def running(programs: str, rows: int) -> Iterator[cluster.Cluster]:
    with tempfile.TemporaryDirectory() as directory:
        c = cluster.Cluster(programs, directory, {1: None, 2: None}, ["NoOfReplicas=2", f"DataMemory={rows // 3000 + 64}M"])
        try:
            c.start()
            yield c
        finally:
            c.kill()


def tool(c: cluster.Cluster, name: str, *words: str) -> str:
    return harness.output(f"{c.programs}/{name}", f"--connectstring={c.connectstring}", *words)


def seconds_of(c: cluster.Cluster, name: str, *words: str) -> float:
    begin = time.perf_counter()
    tool(c, name, *words)
    return time.perf_counter() - begin


def compare_writes(c: cluster.Cluster, rows: int) -> harness.Figures:
    def rate(options: list[str]) -> float:
        report = tool(c, "bench/ndb-bench", f"--rows={rows}", "--threads=1", "--inflight=256", "--phases=insert,update,delete",
                      "--json", *options)
        phases = json.loads(report.splitlines()[-1])["phases"]
        return float(len(phases) * rows / sum(phase["seconds"] for phase in phases))

    no_options: list[str] = []
    return harness.compare_rates("durable_writes", rate, TURNS, ["--durable"], replicated=no_options)


def compare_imports(ours: cluster.Cluster, release: cluster.Cluster, file: Path, rows: int) -> harness.Figures:
    harness.write_rows(str(file), rows)

    def rate(c: cluster.Cluster) -> float:
        tool(c, "ndb-sql", "-e", "DROP TABLE IF EXISTS t",
             "-e", "CREATE TABLE t (id INT PRIMARY KEY, k INT, c CHAR(120), pad CHAR(60))")
        return rows / seconds_of(c, "ndb-import", "--table=t", "--quiet", str(file))

    return harness.compare_rates("import", rate, TURNS, ours, release=release)


def compare_selects(ours: cluster.Cluster, release: cluster.Cluster, script: Path, rows: int) -> harness.Figures:
    keys = random.Random(1).choices(range(1, rows + 1), k=SELECTS)
    script.write_text("".join(f"SELECT c FROM t WHERE id = {key};\n" for key in keys), encoding="ascii")

    def rate(c: cluster.Cluster) -> float:
        return SELECTS / seconds_of(c, "ndb-sql", "--format=csv", str(script))

    return harness.compare_rates("shell_select", rate, TURNS, ours, release=release)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs")
    parser.add_argument("release", help="the folder with the programs of release 1.4.0")
    parser.add_argument("--rows", type=int, default=1_024_000)
    arguments = parser.parse_args()
    rows = arguments.rows
    with running(arguments.programs, rows) as ours, running(arguments.release, rows) as release:
        figures = compare_writes(ours, rows)
        figures |= compare_imports(ours, release, Path(ours.directory, "rows.tsv"), rows)
        figures |= compare_selects(ours, release, Path(ours.directory, "selects.sql"), rows)
    print(json.dumps({**figures, "targets": harness.judge(figures, TARGETS)}))


if __name__ == "__main__":
    main()
