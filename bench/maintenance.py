"""The figures of scripts/bench --only maintenance, as one line of JSON.

    maintenance.py PROGRAMS ROWS [RUNS]

32 sessions on two SQL servers run transactions of about 50 ms while an operator takes one step after the other. They share
no row, begin with a write, and never retry. Each run has a new cluster. The exit status is 1 if a session has seen an error.
"""
import contextlib
import json
import os
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

import pymysql  # type: ignore

import harness

PROGRAMS, ROWS = sys.argv[1], min(int(sys.argv[2]), 1_000_000)
RUNS = int(sys.argv[3]) if len(sys.argv) > 3 else 3
SESSIONS, PAUSE_SECONDS, SHORTEST_STEP_SECONDS = 32, 0.024, 1.0
ALTER = "mariadb --no-defaults ndbcluster -e 'ALTER TABLE t {}, LOCK=NONE'"
GROW = "ndb-nodegroup create --nodes=3,4; ndb-reorg start --all --wait"
SHRINK = "ndb-reorg start --all --drain=1 --wait; ndb-nodegroup drop 1"
WORKERS = ("ndb-config set MaxNoOfExecutionThreads={} --accept-warnings; ndb-mgm rolling-restart --pending; "
           "ndb-reorg start --all --wait")
STEPS = {
    "rolling restart": "ndb-mgm rolling-restart",
    "backup": "ndb-mgm backup start --wait",
    "ADD INDEX": ALTER.format("ADD INDEX i (w)"),
    "MODIFY": ALTER.format("DROP INDEX i, MODIFY w BIGINT"),
    "new nodes": "ndb-sandbox add --nodes=2 --dir=$BOX",
    "pause and cancellation": "ndb-nodegroup create --nodes=3,4; ndb-reorg start --all --rate=100; sleep 1; ndb-reorg pause; "
                              "ndb-reorg cancel; ndb-reorg wait || [ $? -eq 1 ]",
    "grow": "ndb-reorg start --all --wait",
    "shrink": SHRINK,
    "one more replica": "ndb-nodegroup add 0 --node=3 --wait",
    "one less": "ndb-nodegroup remove 0 --node=3 --wait",
    "a replaced host, and back": "for n in '3 2' '2 3'; do ndb-nodegroup add 0 --node=${n% *} --wait; "
                                 "ndb-nodegroup remove 0 --node=${n#* } --wait; done",
    "more workers": WORKERS.format(4),
    "fewer workers": WORKERS.format(2),
    "SIGTERM": 'pid=$(head -n 1 $BOX/ndb_1.pid); kill $pid; timeout 300 tail -s 0.1 --pid=$pid -f /dev/null; '
               "ndb-sandbox start --dir=$BOX",
}
STEPS_BESIDE_IDLE = {"rolling restart": "ndb-mgm rolling-restart", "grow": GROW}


@dataclass
class Tally:
    commits: int = 0
    longest: float = 0
    errors: list[str] = field(default_factory=list)
    rate: float = 0


class Traffic:
    def __init__(self, databases: list[harness.Database]) -> None:
        self.tally, self.over, self.lock = Tally(), threading.Event(), threading.Lock()
        self.threads = [threading.Thread(target=self.work, args=(harness.Session(databases[n % 2]), n))
                        for n in range(SESSIONS)]

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        for thread in self.threads:
            thread.start()
        try:
            yield
        finally:
            self.over.set()
            for thread in self.threads:
                thread.join()

    def work(self, session: harness.Session, number: int) -> None:
        turn = 0
        while not self.over.is_set():
            try:
                seconds = [session.seconds("BEGIN")]
                for change in ("+ 1", "- 1"):
                    turn = (turn + 7919) % (ROWS // SESSIONS)
                    seconds.append(session.seconds(f"UPDATE t SET n = n {change} WHERE id = {1 + number + turn * SESSIONS}"))
                    time.sleep(PAUSE_SECONDS)
                seconds.append(session.seconds("COMMIT"))
                with self.lock:
                    self.tally.commits += 1
                    self.tally.longest = max(self.tally.longest, *seconds)
            except pymysql.MySQLError as error:
                self.tally.errors.append(str(error))
                session.rows("ROLLBACK")

    def during(self, name: str, commands: str) -> Tally:
        began = time.monotonic()
        harness.output("bash", "-ec", commands)
        time.sleep(max(SHORTEST_STEP_SECONDS - (time.monotonic() - began), 4 * PAUSE_SECONDS))
        with self.lock:
            tally, self.tally = self.tally, Tally()
        seconds = time.monotonic() - began
        tally.rate = tally.commits / seconds
        print(f"  {name:32}{seconds:6.1f} s{tally.rate:6.0f} a second, longest {tally.longest * 1000:5.0f} ms,",
              len(tally.errors), "errors", *tally.errors[:1], file=sys.stderr)
        return tally


def run(sockets: list[str]) -> harness.Figures:
    databases = [harness.Database(socket, "ndbcluster") for socket in sockets]
    databases[0].create()
    idle = harness.Session(databases[0])
    idle.rows(f"CREATE TABLE t (id INT PRIMARY KEY, n INT, w INT) SELECT seq AS id, 0 AS n, seq AS w FROM seq_0_to_{ROWS}")
    traffic, beside_idle = Traffic(databases), []
    with traffic.running():
        before = traffic.during("nothing", "sleep 3")
        steps = [traffic.during(name, commands) for name, commands in STEPS.items()]
        for name, commands in STEPS_BESIDE_IDLE.items():
            idle.rows("BEGIN")
            idle.rows("UPDATE t SET n = 1 WHERE id = 0")
            beside_idle.append(traffic.during(f"{name} beside an idle one", commands))
            idle.rows("ROLLBACK")
    assert idle.rows("SELECT count(*), sum(n) FROM t") == [(ROWS + 1, 0)], "a transaction has committed in part"
    return {"errors": sum(len(tally.errors) for tally in (before, *steps, *beside_idle, traffic.tally)),
            "longest_statement_ms": round(1000 * max(tally.longest for tally in steps)),
            "longest_statement_beside_idle_ms": round(1000 * max(tally.longest for tally in beside_idle)),
            "rate_during_vs_before": round(min(tally.rate for tally in steps) / before.rate, 2)}


def main() -> int:
    runs = []
    os.environ["PATH"] = f"{PROGRAMS}:{os.environ['PATH']}"
    for _ in range(RUNS):
        with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
              harness.sandbox(PROGRAMS, f"{scratch}/box", ["--sql-servers=2", harness.memory_for(ROWS)], []) as variables):
            os.environ.update(variables, BOX=f"{scratch}/box", PATH=os.environ["PATH"])
            runs.append(run(variables["NDB_SQL_SOCKETS"].split()))
    figures = {key: statistics.median(one[key] for one in runs) for key in runs[0]}
    figures["errors"] = sum(one["errors"] for one in runs)
    print(json.dumps(figures))
    return 1 if figures["errors"] else 0


if __name__ == "__main__":
    sys.exit(main())
