"""The figures of scripts/bench --only sql, as one line of JSON.

    sql.py PROGRAMS ROWS SECONDS RELEASE

sysbench runs against a MariaDB server in front of two data nodes, in turn with InnoDB in the same server or with a Galera
cluster of two, and with the programs in RELEASE. None waits for its disk at a commit. Ratios compare the medians of the runs.
"""
import contextlib
import json
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import galera
import harness
from harness import INNODB, sql

PROGRAMS, SECONDS, RELEASE = sys.argv[1], int(sys.argv[3]), sys.argv[4]
TABLE_ROWS, LOADED_ROWS = min(int(sys.argv[2]), 200_000), min(int(sys.argv[2]), 1_000_000)
THREADS = 32
TURNS = 3


class Database(harness.Database):
    def sysbench(self, test: str, *words: str) -> str:
        return super().sysbench(test, f"--mysql-storage-engine={self.engine}", f"--table-size={TABLE_ROWS}", *words)

    def prepare(self) -> "Database":
        sql(self.socket, f"CREATE DATABASE {self.engine}")
        self.sysbench("oltp_common", "prepare")
        assert int(sql(self.socket, f"SELECT max(id) FROM {self.engine}.sbtest1")) == TABLE_ROWS, "the keys have gaps"
        return self

    def transaction_rate(self, test: str, *options: str) -> float:
        return self.sysbench_rate(test, *options, f"--threads={THREADS}", f"--time={SECONDS}")

    def load_rate(self, path: str) -> float:
        table = f"{self.engine}.loaded"
        sql(self.socket, f"CREATE TABLE {table} LIKE {self.engine}.sbtest1")
        begin = time.monotonic()
        sql(self.socket, f"LOAD DATA INFILE '{path}' INTO TABLE {table}")
        seconds = time.monotonic() - begin
        assert int(sql(self.socket, f"SELECT count(*) FROM {table}; DROP TABLE {table}")) == LOADED_ROWS
        return LOADED_ROWS / seconds


@contextlib.contextmanager
def sandbox(programs: str, directory: str) -> Iterator[str]:
    """Yields the socket of its SQL server."""
    options = ["--sql-servers=1", harness.memory_for(TABLE_ROWS + LOADED_ROWS)]
    with harness.sandbox(programs, directory, options, INNODB) as variables:
        yield variables["MYSQL_UNIX_PORT"]


def compare(name: str, rate: Callable[[Database], float], ours: Database, **rivals: Database) -> dict[str, float]:
    return harness.compare_rates(name, rate, TURNS, ours, **rivals)


def measure(directory: str, socket: str, release_socket: str) -> dict[str, float]:
    ndb, innodb = Database(socket, "ndbcluster").prepare(), Database(socket, "innodb").prepare()
    release = Database(release_socket, "ndbcluster").prepare()
    figures: dict[str, float] = {}
    for name, test in [("point_select", "oltp_point_select"), ("update", "oltp_update_non_index"),
                       ("read_write", "oltp_read_write")]:
        figures |= compare(name, lambda d: d.transaction_rate(test), ndb, release=release, innodb=innodb)
    with galera.pair(PROGRAMS, f"{directory}/galera") as (first, second):
        figures |= compare("write_only", lambda d: d.transaction_rate("oltp_write_only"), ndb, release=release,
                           galera=Database(first, "innodb").prepare())
        checksum = "SET wsrep_sync_wait = 1; SELECT count(*), sum(k) FROM innodb.sbtest1"
        assert sql(first, checksum) == sql(second, checksum), "Galera's second server has not followed"
    harness.write_rows(f"{directory}/rows.tsv", LOADED_ROWS)
    figures |= compare("bulk_load", lambda d: d.load_rate(f"{directory}/rows.tsv"), ndb, release=release, innodb=innodb)
    return figures | compare("insert", lambda d: d.transaction_rate("oltp_insert"), ndb, release=release, innodb=innodb)


def run(figures: Callable[[str, str, str], dict[str, float]]) -> None:
    """`figures` gets a directory, the socket of this tree's server, and that of the release's."""
    with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch, sandbox(PROGRAMS, f"{scratch}/cluster") as own_server,
          sandbox(RELEASE, f"{scratch}/release") as release_server):
        print(json.dumps(figures(scratch, own_server, release_server)))


if __name__ == "__main__":
    run(measure)
