"""The figures of scripts/bench --only failover that concern transactions, as one line of JSON.

    failover.py PROGRAMS [KILLS [FREEZES]]

32 sessions on two SQL servers never retry. Half of them share no row; the others share three, which they lock in one order.
Data nodes are killed, and frozen past their timeout. The exit status is 1 if a session without a shared row has seen an error.
"""
import json
import os
import signal
import statistics
import sys
import tempfile
import threading
import time
from dataclasses import dataclass, field

import pymysql  # type: ignore

import harness

PROGRAMS = sys.argv[1]
KILLS = int(sys.argv[2]) if len(sys.argv) > 2 else 10
FREEZES = int(sys.argv[3]) if len(sys.argv) > 3 else 2
SESSIONS, HOT_ROWS, FROZEN_SECONDS, PAUSE_SECONDS = 32, (1, 2, 3), 11, 0.01


@dataclass
class Tally:
    commits: int = 0
    longest: float = 0  # statement, since the last failure began
    errors: list[str] = field(default_factory=list)


class Sessions:
    """Each transaction adds 1 to each of its rows."""

    def __init__(self, databases: list[harness.Database]) -> None:
        self.lone, self.hot = Tally(), Tally()
        self.over, self.lock = threading.Event(), threading.Lock()
        self.threads = [threading.Thread(target=self.work, args=(harness.Session(databases[n % 2]), n))
                        for n in range(SESSIONS)]
        for thread in self.threads:
            thread.start()

    def end(self) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()

    def work(self, session: harness.Session, number: int) -> None:
        is_hot = number >= SESSIONS // 2
        tally = self.hot if is_hot else self.lone
        rows = HOT_ROWS if is_hot else tuple(10 * (number + 1) + row for row in HOT_ROWS)
        while not self.over.wait(PAUSE_SECONDS):
            try:
                seconds = [session.seconds("BEGIN")]
                for row in rows:
                    seconds.append(session.seconds(f"UPDATE t SET n = n + 1 WHERE id = {row}"))
                    time.sleep(0 if is_hot else PAUSE_SECONDS)
                seconds.append(session.seconds("COMMIT"))
                with self.lock:
                    tally.commits += 1
                    tally.longest = max(tally.longest, *seconds)
            except pymysql.MySQLError as error:
                tally.errors.append(f"{error} {session.rows('SHOW WARNINGS')}")
                session.rows("ROLLBACK")


def fail_node(sessions: Sessions, box: str, node: int, freezes: bool) -> float:
    """Returns the longest statement until the node's return begins."""
    with open(f"{box}/ndb_{node}.pid", encoding="utf-8") as file:
        pid = int(file.readline())
    with sessions.lock:
        sessions.lone.longest = sessions.hot.longest = 0
    os.kill(pid, signal.SIGSTOP if freezes else signal.SIGKILL)
    if freezes:
        time.sleep(FROZEN_SECONDS)
        os.kill(pid, signal.SIGCONT)
    time.sleep(2)
    longest = max(sessions.lone.longest, sessions.hot.longest)
    harness.output("ndb-sandbox", "start", f"--dir={box}")
    harness.output("ndb-mgm", "wait", "--timeout=120")
    time.sleep(1)
    print(f"  {'freeze' if freezes else 'kill'} of node {node}: longest statement {longest * 1000:.0f} ms;",
          f"{len(sessions.lone.errors)} and {len(sessions.hot.errors)} errors so far", file=sys.stderr)
    return longest


def run(sockets: list[str], box: str) -> harness.Figures:
    databases = [harness.Database(socket, "ndbcluster") for socket in sockets]
    databases[0].create()
    auditor = harness.Session(databases[0])
    auditor.rows("CREATE TABLE t (id INT PRIMARY KEY, n INT) SELECT seq AS id, 0 AS n FROM seq_1_to_1000")
    sessions = Sessions(databases)
    try:
        time.sleep(1)
        after_kills = [fail_node(sessions, box, 1 + turn % 2, False) for turn in range(KILLS)]
        for turn in range(FREEZES):
            fail_node(sessions, box, 1 + turn % 2, True)
    finally:
        sessions.end()
    for error in sessions.lone.errors + sessions.hot.errors:
        print(" ", error, file=sys.stderr)
    added = len(HOT_ROWS) * (sessions.lone.commits + sessions.hot.commits)
    assert auditor.rows("SELECT sum(n) FROM t") == [(added,)], "a transaction has committed in part, or twice"
    return {"failed_transactions": len(sessions.lone.errors), "failed_hot_transactions": len(sessions.hot.errors),
            "longest_statement_after_kill_ms": round(1000 * statistics.median(after_kills))}


def main() -> int:
    os.environ["PATH"] = f"{PROGRAMS}:{os.environ['PATH']}"
    with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
          harness.sandbox(PROGRAMS, f"{scratch}/box", ["--sql-servers=2"], []) as variables):
        os.environ.update(variables, PATH=os.environ["PATH"])
        figures = run(variables["NDB_SQL_SOCKETS"].split(), f"{scratch}/box")
    print(json.dumps(figures))
    return 1 if figures["failed_transactions"] else 0


if __name__ == "__main__":
    sys.exit(main())
