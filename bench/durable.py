"""The figures of scripts/bench --only durable, as one line of JSON.

    durable.py PROGRAMS ROWS [TURNS]

sysbench's oltp_update_non_index runs on both engines of one server in turn, with innodb_flush_log_at_trx_commit = 1.
"""
import json
import sys
import tempfile

import harness

PROGRAMS, ROWS = sys.argv[1], min(int(sys.argv[2]), 100_000)
TURNS = int(sys.argv[3]) if len(sys.argv) > 3 else 5
TEST, TABLE, SECONDS = "oltp_update_non_index", f"--table-size={ROWS}", 3
SESSIONS = {"durable": 32, "lone_durable": 1}


def measure(socket: str) -> harness.Figures:
    ours, innodb = (harness.Database(socket, engine) for engine in ("ndbcluster", "innodb"))
    for database in (ours, innodb):
        database.create()
        database.sysbench(TEST, TABLE, f"--mysql-storage-engine={database.engine}", "prepare")
    harness.sql(socket, "SET GLOBAL innodb_flush_log_at_trx_commit = 1")
    figures: harness.Figures = {}
    for name, sessions in SESSIONS.items():
        options = (TABLE, f"--threads={sessions}", f"--time={SECONDS}")
        figures |= harness.compare_rates(name, lambda d: d.sysbench_rate(TEST, *options), TURNS, ours, innodb=innodb)
    return figures


def main() -> None:
    options = ["--sql-servers=1", harness.memory_for(ROWS)]
    with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
          harness.sandbox(PROGRAMS, f"{scratch}/box", options, harness.INNODB) as variables):
        print(json.dumps(measure(variables["NDB_SQL_SOCKETS"])))


if __name__ == "__main__":
    main()
