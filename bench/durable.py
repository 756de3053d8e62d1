"""The figures of scripts/bench --only durable, as one line of JSON.

Every server runs with innodb_flush_log_at_trx_commit = 1, which the engine follows. Ratios compare the medians of the turns.
"""
import argparse
import contextlib
import json
import tempfile
from functools import partial

import galera
import harness
import tpcc
from harness import Database, Figures
from slow_network import SlowNetwork

TARGETS = {"lone_durable_vs_innodb": (0.3, 0.5), "durable_vs_innodb": (0.5, 0.7), "durable_vs_galera": (1.4, 2),
           "durable_tpcc_vs_galera": (0.7, 1.2), "durable_with_two_groups_vs_release": (1, 1),
           "lone_durable_with_two_groups_vs_release": (1, 1), "durable_with_delay_vs_release": (1, 1),
           "lone_durable_with_delay_vs_release": (1, 1)}
TEST, SESSIONS, DELAY = "oltp_update_non_index", {"durable": 32, "lone_durable": 1}, 0.001


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder with ndb-sandbox")
    parser.add_argument("release", help="the same of the release to compare with")
    parser.add_argument("--only", nargs="+", choices=["updates", "tpcc", "groups", "delay"],
                        default=["updates", "tpcc", "groups"],
                        help="the parts to measure; 'delay' needs root, and slows the others down")
    parser.add_argument("--rows", type=int, default=100_000, help="of the table for updates; at most 100,000 are used")
    parser.add_argument("--turns", type=int, default=5, help="runs on each server (5)")
    return parser.parse_args()


class Benchmark:
    """Has a method for each part."""

    def __init__(self, options: argparse.Namespace, network: SlowNetwork | None, servers: contextlib.ExitStack) -> None:
        self.options, self.network, self.servers = options, network, servers
        self.table = f"--table-size={min(options.rows, 100_000)}"

    def directory(self) -> str:
        return self.servers.enter_context(tempfile.TemporaryDirectory(prefix="ndb-measure.")) + "/cluster"

    def start(self, programs: str, *options: str) -> str:
        words = ["--sql-servers=1", "--set=DataMemory=1G", *options]
        return self.servers.enter_context(harness.sandbox(programs, self.directory(), words, harness.INNODB))["MYSQL_UNIX_PORT"]

    def with_peers(self) -> tuple[dict[str, Database], list[str]]:
        """The databases, and the sockets of all servers."""
        own = self.start(self.options.programs)
        members = self.servers.enter_context(galera.pair(self.options.programs, self.directory()))
        databases = {"ours": Database(own, "ndbcluster"), "innodb": Database(own, "innodb"),
                     "galera": Database(members[0], "innodb")}
        return databases, [own, *members]

    def with_release(self, *options: str) -> tuple[dict[str, Database], list[str]]:
        sockets = [self.start(programs, *options) for programs in (self.options.programs, self.options.release)]
        return {"ours": Database(sockets[0], "ndbcluster"), "release": Database(sockets[1], "ndbcluster")}, sockets

    @staticmethod
    def make_durable(sockets: list[str]) -> None:
        for socket in sockets:
            harness.sql(socket, "SET GLOBAL innodb_flush_log_at_trx_commit = 1")

    def load(self, databases: dict[str, Database], sockets: list[str]) -> dict[str, Database]:
        for database in databases.values():
            database.create()
            database.sysbench(TEST, self.table, f"--mysql-storage-engine={database.engine}", "prepare")
        self.make_durable(sockets)
        return databases

    def rate(self, sessions: int, database: Database) -> float:
        return database.sysbench_rate(TEST, self.table, f"--threads={sessions}", "--time=3")

    def compare(self, suffix: str, databases: dict[str, Database]) -> Figures:
        figures: Figures = {}
        for name, sessions in SESSIONS.items():
            figures |= harness.compare_rates(name + suffix, partial(self.rate, sessions), self.options.turns, **databases)
        return figures

    def updates(self) -> Figures:
        return self.compare("", self.load(*self.with_peers()))

    def tpcc(self) -> Figures:
        databases, sockets = self.with_peers()
        for database in databases.values():
            database.create()
            tpcc.load(database)
        self.make_durable(sockets)
        figures = harness.compare_rates("durable_tpcc", lambda d: tpcc.rate(d, 5), self.options.turns, **databases)
        tpcc.check(databases["ours"])
        return figures

    def groups(self) -> Figures:
        return self.compare("_with_two_groups", self.load(*self.with_release("--nodes=4")))

    def delay(self) -> Figures:
        assert self.network is not None
        databases = self.load(*self.with_release("--set=HeartbeatIntervalDbDb=1500"))
        self.network.set_delay(DELAY)
        self.servers.callback(self.network.set_delay, 0)
        return self.compare("_with_delay", databases)


def main() -> None:
    options = parse_options()
    network = SlowNetwork() if "delay" in options.only else None
    figures: Figures = {}
    for part in options.only:
        with contextlib.ExitStack() as servers:
            figures |= getattr(Benchmark(options, network, servers), part)()
    print(json.dumps({**figures, "targets": harness.judge(figures, TARGETS)}))


if __name__ == "__main__":
    main()
