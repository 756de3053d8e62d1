"""The figures of scripts/bench --only binlog, as one line of JSON.

    binlog.py PROGRAMS ROWS [TURNS]

sysbench's oltp_write_only runs on two clusters in turn. One has ndb_log_bin and before images, and the other has neither.
The lag is Ndb_binlog_lag_ms, the age of the oldest commit that the log may lack.
"""
import json
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

import harness

PROGRAMS, ROWS = sys.argv[1], min(int(sys.argv[2]), 100_000)
TURNS = int(sys.argv[3]) if len(sys.argv) > 3 else 3
TEST, TABLE = "oltp_write_only", f"--table-size={ROWS}"
SAMPLE_SECONDS = 0.073  # out of step with the log's interval


def measure(logging: harness.Database, plain: harness.Database) -> harness.Figures:
    lags: list[int] = []

    def rate(database: harness.Database) -> float:
        session = harness.Session(database)
        with ThreadPoolExecutor(1) as pool:
            run = pool.submit(database.sysbench_rate, TEST, TABLE, "--threads=32", "--time=5")
            while not run.done():
                lag = int(session.rows("SHOW STATUS LIKE 'Ndb_binlog_lag_ms'")[0][1])
                if database is logging:
                    lags.append(lag)
                time.sleep(SAMPLE_SECONDS)
        return run.result()

    for database in (logging, plain):
        database.create()
        database.sysbench(TEST, TABLE, "--mysql-storage-engine=ndbcluster", "prepare")
    figures = harness.compare_rates("writes_with_log", rate, TURNS, logging, without=plain)
    return figures | {"lag_ms": statistics.median(lags)}


def main() -> None:
    options = ["--sql-servers=1", harness.memory_for(ROWS)]
    with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
          harness.sandbox(PROGRAMS, f"{scratch}/plain", options, []) as plain,
          harness.sandbox(PROGRAMS, f"{scratch}/logging", [*options, "--set=FeedBeforeImages=1"],
                          ["log_bin=binlog", "ndb_log_bin=ON"]) as logging):
        print(json.dumps(measure(*(harness.Database(box["NDB_SQL_SOCKETS"], "ndbcluster") for box in (logging, plain)))))


if __name__ == "__main__":
    main()
