"""The figures of scripts/bench --only isolation, as one line of JSON.

    isolation.py PROGRAMS ROWS SECONDS RELEASE

The servers and sysbench's runs are those of sql.py. Sessions have MariaDB's default level, REPEATABLE READ.
"""
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql  # type: ignore

import harness
from sql import LOADED_ROWS, TURNS, Database, compare, run

ONE_RANGE = ["--skip-trx", "--point-selects=0", "--sum-ranges=0", "--order-ranges=0", "--distinct-ranges=0", "--range-size=10"]
DEADLOCKS = 41


def writes_beside_dumps(socket: str, with_snapshot: bool) -> float:
    """The rate of updates of the table that is dumped again and again."""
    level = "REPEATABLE READ" if with_snapshot else "READ UNCOMMITTED"
    harness.sql(socket, f"SET GLOBAL TRANSACTION ISOLATION LEVEL {level}")
    dump = ["mariadb-dump", "--no-defaults", f"--socket={socket}", "--user=root", "ndb",
            "--single-transaction" if with_snapshot else "--skip-lock-tables"]
    with ThreadPoolExecutor(1) as pool:
        rate = pool.submit(Database(socket, "ndb").transaction_rate, "oltp_update_non_index", f"--table-size={LOADED_ROWS}")
        while not rate.done():
            subprocess.run(dump, stdout=subprocess.DEVNULL, check=True)
    return rate.result()


def beside_dump(directory: str, socket: str) -> dict[str, float]:
    harness.write_rows(f"{directory}/rows.tsv", LOADED_ROWS)
    harness.sql(socket, "CREATE DATABASE ndb; CREATE TABLE ndb.sbtest1 LIKE ndbcluster.sbtest1; "
                        f"LOAD DATA INFILE '{directory}/rows.tsv' INTO TABLE ndb.sbtest1")
    turns = [[writes_beside_dumps(socket, snapshot) for snapshot in (False, True)] for _ in range(TURNS)]
    print("updates beside dumps without and with a snapshot:", *([round(r) for r in turn] for turn in turns), file=sys.stderr)
    without, with_snapshot = (statistics.median(rates) for rates in zip(*turns))
    return {"writes_beside_dump": round(with_snapshot / without, 2)}


def deadlock_ms(socket: str) -> float:
    """From the statement that closes the cycle until one of the two sessions has error 1213."""
    cursors = [pymysql.connect(unix_socket=socket, user="root", database="ndbcluster").cursor() for _ in range(2)]

    def update(session: int, row: int) -> float | None:
        try:
            cursors[session].execute(f"UPDATE sbtest1 SET c = RAND() WHERE id = {row}")
        except pymysql.OperationalError as error:
            assert error.args[0] == 1213, error
            return time.perf_counter()
        return None

    times = []
    with ThreadPoolExecutor(1) as pool:
        for row in range(1, 2 * DEADLOCKS, 2):
            update(0, row)
            update(1, row + 1)
            waiting = pool.submit(update, 0, row + 1)
            time.sleep(0.02)
            closed = time.perf_counter()
            (told,) = filter(None, [update(1, row), waiting.result()])
            times.append((told - closed) * 1000)
            for cursor in cursors:
                cursor.execute("ROLLBACK")
    return round(statistics.median(times), 1)


def measure(directory: str, socket: str, release_socket: str) -> dict[str, float]:
    ndb, release = (Database(s, "ndbcluster").prepare() for s in (socket, release_socket))
    figures = {"deadlock_ms": deadlock_ms(socket)}
    for name, *words in [["point_select", "oltp_point_select"], ["read_write", "oltp_read_write"],
                         ["range_select", "oltp_read_only", *ONE_RANGE]]:
        figures |= compare(name, lambda d: d.transaction_rate(*words), ndb, release=release)
    return figures | beside_dump(directory, socket)


run(measure)
