"""The figures of scripts/bench --only sql, as one line of JSON.

    sql.py PROGRAMS ROWS SECONDS RELEASE

sysbench runs against a MariaDB server in front of two data nodes, in turn with InnoDB in the same server or with a Galera
cluster of two, and with the programs in RELEASE. None waits for its disk at a commit. Ratios compare the medians of the runs.
"""
import contextlib
import json
import os
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import harness
from harness import INNODB, output, sql

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

PROGRAMS, SECONDS, RELEASE = sys.argv[1], int(sys.argv[3]), sys.argv[4]
TABLE_ROWS, LOADED_ROWS = min(int(sys.argv[2]), 200_000), min(int(sys.argv[2]), 1_000_000)
THREADS = 32
TURNS = 3
SERVER = f"{PROGRAMS}/mariadb/server/usr"
# Galera calls a script even if the joiner has the files already. This one only passes their position on; the stock scripts
# need an rsync daemon or mariadb-backup.
STATE_TRANSFER = """#!/bin/sh
while [ $# -gt 0 ]; do case $1 in --role) role=$2 ;; --gtid) gtid=$2 ;; esac; shift; done
if [ "$role" = donor ]; then echo "$gtid" >"$0.gtid" && echo continue && echo "done $gtid" && exit; fi
echo "ready 127.0.0.1"
for _ in $(seq 600); do [ -s "$0.gtid" ] && exec cat "$0.gtid"; sleep 0.1; done
exit 1
"""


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


def await_members(socket: str, members: int, log: str) -> None:
    question = ("SELECT group_concat(variable_value ORDER BY variable_name) FROM information_schema.global_status "
                "WHERE variable_name IN ('wsrep_cluster_size', 'wsrep_local_state_comment')")
    end = time.monotonic() + 120
    while time.monotonic() < end:
        with contextlib.suppress(cluster.Failed):
            if sql(socket, question) == f"{members},Synced":
                return
        time.sleep(0.2)
    sys.exit("Galera did not start:\n" + output("tail", "-n", "30", log))


@contextlib.contextmanager
def galera(directory: str) -> Iterator[list[str]]:
    """Yields the sockets of two servers. The second begins with a copy of the first one's files."""
    addresses = [f"127.0.0.1:{port}" for port in cluster.free_ports(4)]
    servers = contextlib.ExitStack()

    def start(n: int) -> None:
        options = [*INNODB, f"basedir={SERVER}", f"datadir={directory}/{n}", f"socket={directory}/{n}.sock",
                   f"user={os.geteuid()}", "skip_networking", "character_set_server=utf8mb4", "binlog_format=ROW",
                   "innodb_autoinc_lock_mode=2", "wsrep_on=ON", "wsrep_provider=/usr/lib/galera/libgalera_smm.so",
                   "wsrep_sst_method=copied", "wsrep_slave_threads=4", f"wsrep_node_address={addresses[n]}",
                   f"wsrep_cluster_address=gcomm://{addresses[0] if n else ''}", "wsrep_auto_increment_control=OFF",
                   f"wsrep_provider_options=gmcast.listen_addr=tcp://{addresses[n]};ist.recv_addr={addresses[2 + n]}"]
        server = cluster.Process(["env", f"PATH={directory}:{os.environ['PATH']}", f"{SERVER}/sbin/mariadbd", "--no-defaults",
                                  *(f"--{option}" for option in options)], f"{directory}/{n}.log")
        server.start()
        servers.callback(server.kill, signal.SIGTERM)
        await_members(f"{directory}/{n}.sock", n + 1, server.log)

    os.mkdir(directory)
    with open(os.open(f"{directory}/wsrep_sst_copied", os.O_WRONLY | os.O_CREAT, 0o700), "w", encoding="ascii") as script:
        script.write(STATE_TRANSFER)
    output(f"{SERVER}/bin/mariadb-install-db", "--no-defaults", f"--basedir={SERVER}", f"--datadir={directory}/0",
           "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve", "--force",
           "--innodb-log-file-size=16M")
    with servers:
        start(0)
    shutil.copytree(f"{directory}/0", f"{directory}/1", ignore=shutil.ignore_patterns("galera.cache"))
    with servers:
        start(0)
        start(1)
        yield [f"{directory}/{n}.sock" for n in range(2)]


def compare(name: str, rate: Callable[[Database], float], ours: Database, **rivals: Database) -> dict[str, float]:
    return harness.compare_rates(name, rate, TURNS, ours, **rivals)


def measure(directory: str, socket: str, release_socket: str) -> dict[str, float]:
    ndb, innodb = Database(socket, "ndbcluster").prepare(), Database(socket, "innodb").prepare()
    release = Database(release_socket, "ndbcluster").prepare()
    figures: dict[str, float] = {}
    for name, test in [("point_select", "oltp_point_select"), ("update", "oltp_update_non_index"),
                       ("read_write", "oltp_read_write")]:
        figures |= compare(name, lambda d: d.transaction_rate(test), ndb, release=release, innodb=innodb)
    with galera(f"{directory}/galera") as (first, second):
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
