"""The figures of scripts/bench --only statements, as one line of JSON.

A MariaDB server in front of two data nodes runs each workload on NDB and on InnoDB in turn, and a peer does so too if one is
given. Ratios compare medians. The exit status is 1 if a result is wrong.
"""
import argparse
import contextlib
import json
import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import harness
import library
import shop
import stock
import tpcc
from harness import Database, Figures

TARGETS = {"statements_vs_innodb": (1.5, 1), "worst_statement_vs_innodb": (10, 4), "tpcc_vs_innodb": (0.55, 0.8),
           "tpcc_waits": (21, 12), "read_write_vs_innodb": (0.65, 0.75), "global_lookup_growth": (1.3, 1),
           "wide_vs_innodb": (3.5, 1.5)}
PARTS = ["statements", "wide", "tpcc", "read_write", "growth"]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder with ndb-sandbox")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="the parts to measure")
    parser.add_argument("--seconds", type=int, default=10, help="of each run of tpcc and read_write (10)")
    parser.add_argument("--rounds", type=int, default=5, help="runs on each engine (5)")
    parser.add_argument("--file", default=os.path.join(os.path.dirname(__file__), "statements.tsv"), help="the statements")
    parser.add_argument("--match", default="", metavar="REGEX", help="only the statements with such names")
    parser.add_argument("--socket", help="use this running server instead of a new sandbox; "
                                         "its databases shop_*, library_*, tpcc_* and sysbench_* are replaced")
    parser.add_argument("--no-load", action="store_true",
                        help="with --socket: use the rows of an earlier run; statements that insert cannot be repeated")
    parser.add_argument("--peer", metavar="SOCKET", help="also compare with this running MySQL server with NDB")
    parser.add_argument("--stock", metavar="FOLDER", help="start the peer from this folder's ndb_mgmd and ndbd, and --mysqld")
    parser.add_argument("--mysqld", metavar="PROGRAM", help="MySQL's server")
    options = parser.parse_args()
    if min(options.seconds, options.rounds) < 1:
        parser.error("--seconds and --rounds must be at least 1")
    if bool(options.stock) != bool(options.mysqld):
        parser.error("--stock and --mysqld need each other")
    if options.no_load and not options.socket:
        parser.error("--no-load needs --socket")
    return options


class Benchmark:
    """Has a method for each part. The servers start when a part first needs them."""

    def __init__(self, options: argparse.Namespace, servers: contextlib.ExitStack) -> None:
        self.options, self.servers = options, servers
        self.socket, self.peer = options.socket, options.peer

    def start_servers(self) -> None:
        enter = self.servers.enter_context
        self.socket = enter(harness.server(self.options.programs, self.socket, "--set=DataMemory=1536M"))
        if self.options.stock and not self.peer:
            self.peer = enter(stock.sql_cluster(self.options.stock, self.options.mysqld))

    def databases(self, prefix: str, load: Callable[[Database], object], with_peer: bool = True) -> dict[str, Database]:
        self.start_servers()
        found = {"ours": Database(self.socket, "ndbcluster", prefix), "innodb": Database(self.socket, "innodb", prefix)}
        if self.peer and with_peer:
            found["ndb"] = Database(self.peer, "ndbcluster", prefix)
        if not self.options.no_load:
            for database in found.values():
                database.create()
            with ThreadPoolExecutor() as pool:
                list(pool.map(load, found.values()))
        return found

    def statements(self) -> Figures:
        statements = shop.read_statements(self.options.file, self.options.match)
        if not statements:
            sys.exit(f"{self.options.file} has no statement whose name matches '{self.options.match}'")
        return shop.measure(statements, self.options.rounds, time.perf_counter, **self.databases("shop_", shop.load))

    def wide(self) -> Figures:
        statements = shop.read_statements(os.path.join(os.path.dirname(__file__), "wide.tsv"), self.options.match)
        if not statements:
            return {}
        databases = self.databases("library_", library.load, with_peer=False)  # its SQL is MariaDB's
        figures = shop.measure(statements, self.options.rounds, library.processor_clock(databases["ours"]), **databases)
        return {"wide_vs_innodb": figures["statements_vs_innodb"], "worst_wide_vs_innodb": figures["worst_statement_vs_innodb"],
                "wide_wrong": figures["wrong"]}

    def tpcc(self) -> Figures:
        databases = self.databases("tpcc_", tpcc.load)
        figures = harness.compare_rates("tpcc", lambda d: tpcc.rate(d, self.options.seconds), self.options.rounds, **databases)
        figures["tpcc_waits"] = tpcc.waits(databases["ours"])
        tpcc.check(databases["ours"])
        return figures

    def read_write(self) -> Figures:
        test = ["oltp_read_write", "--table-size=200000"]
        databases = self.databases("sysbench_", lambda d: d.sysbench(*test, f"--mysql-storage-engine={d.engine}", "prepare"))
        run = [*test, "--threads=32", f"--time={self.options.seconds}"]
        return harness.compare_rates("read_write", lambda d: d.sysbench_rate(*run), self.options.rounds, **databases)

    def growth(self) -> Figures:
        return dict(json.loads(harness.output(f"{self.options.programs}/tests/ndb-growth")))


def main() -> int:
    options = parse_options()
    figures: Figures = {}
    with contextlib.ExitStack() as servers:
        benchmark = Benchmark(options, servers)
        for part in options.only:
            figures |= getattr(benchmark, part)()
    print(json.dumps({**figures, "targets": harness.judge(figures, TARGETS)}))
    return 1 if figures.get("wrong") or figures.get("wide_wrong") else 0


if __name__ == "__main__":
    sys.exit(main())
