"""The figures of scripts/bench --only failover that concern a silent host, as one line of JSON.

    silent_host.py PROGRAMS [TURNS]

An application writes through HAProxy, configured as in docs/DEPLOY.md. Each request connects, commits a transaction and
disconnects, and is repeated after an error. A host falls silent: SIGSTOP reaches a data node and an SQL server, and in the
later turns the leading management server. A pause is the longest time that any client has needed for one request.
It needs the program haproxy. The exit status is 1 if a pause is longer than promised.
"""
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import pymysql  # type: ignore

import harness

CLIENTS, SILENT_SECONDS, THINK_SECONDS = 8, 8, 0.02
LIMITS = {"silent_host_pause_s": 4, "silent_leader_pause_s": 5}
MANUAL = Path(__file__).parent / "../docs/DEPLOY.md"


@contextlib.contextmanager
def proxy(directory: Path, servers: list[str]) -> Iterator[str]:
    """Yields its socket. Only the addresses differ from the manual's."""
    section = re.findall(r"^listen sql\n(.*?)^  server ", MANUAL.read_text(encoding="utf-8"), re.M | re.S)[0]
    section = re.sub(r"bind \S+", f"bind {directory}/proxy.sock", re.sub(r" port \d+", "", section))
    section += "".join(f"  server h{n} {socket}\n" for n, socket in enumerate(servers, 1))
    (directory / "haproxy.cfg").write_text(f"listen sql\n{section}", encoding="utf-8")
    with subprocess.Popen(["haproxy", "-db", "-n", "400", "-f", directory / "haproxy.cfg"]) as process:
        try:
            yield f"{directory}/proxy.sock"
        finally:
            process.terminate()


class Application:
    def __init__(self, socket: str) -> None:
        self.socket = socket
        self.seconds: list[float] = []  # of each request, with its repetitions
        self.over = threading.Event()
        self.threads = [threading.Thread(target=self.work, args=(n,)) for n in range(CLIENTS)]

    def work(self, number: int) -> None:
        begin = time.monotonic()
        while not self.over.wait(THINK_SECONDS):
            with contextlib.suppress(pymysql.MySQLError):
                self.request(number)
                self.seconds.append(time.monotonic() - begin)
                begin = time.monotonic()
        self.seconds.append(time.monotonic() - begin)

    def request(self, number: int) -> None:
        """All clients share row 1, so they wait for the locks of the silent server."""
        with pymysql.connect(unix_socket=self.socket, user="app", database="app", read_timeout=60) as connection:
            for row in (1, 2 + number):
                connection.cursor().execute(f"UPDATE t SET n = n + 1 WHERE id = {row}")
            connection.commit()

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


def silence(application: Application, pid_files: list[Path]) -> float:
    """Returns the pause. A request that is still waiting at the end counts, too."""
    pids = [int(file.read_text(encoding="ascii").split()[0]) for file in pid_files]
    application.seconds.clear()
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        time.sleep(SILENT_SECONDS)
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)
    time.sleep(3)
    harness.output("ndb-mgm", "wait", "--timeout=120")
    time.sleep(3)
    pause = max(application.seconds, default=SILENT_SECONDS)
    print(f"  {', '.join(file.stem for file in pid_files)} silent: a pause of {pause:.2f} s", file=sys.stderr)
    return round(pause, 2)


def measure(box: Path, servers: list[str], turns: int) -> harness.Figures:
    harness.sql(servers[0], """CREATE DATABASE app; SET ndb_share_accounts = ON;
        CREATE USER app@localhost, haproxy@localhost; GRANT ALL ON app.* TO app@localhost; USE app;
        CREATE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=NDB SELECT seq AS id, 0 AS n FROM seq_1_to_100""")
    figures: harness.Figures = dict.fromkeys(LIMITS, 0)
    with proxy(box.parent, servers) as socket, (application := Application(socket)).running():
        time.sleep(3)
        for turn in range(2 * turns):
            has_leader = turn >= turns
            host = [box / f"ndb_{1 + turn % 2}.pid", box / f"sql/{1 + turn % 2}.pid"]
            name = "silent_leader_pause_s" if has_leader else "silent_host_pause_s"
            figures[name] = max(figures[name], silence(application, host + [box / "ndb_49.pid"] * has_leader))
    return figures


def main() -> int:
    programs, turns = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 4
    path = f"{programs}:{os.environ['PATH']}:/usr/sbin"
    # With four data nodes, a majority of the voters remains without the leader's host.
    with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
          harness.sandbox(programs, f"{scratch}/box", ["--nodes=4", "--sql-servers=2"], []) as variables):
        os.environ.update(variables, PATH=path)
        figures = measure(Path(scratch) / "box", variables["NDB_SQL_SOCKETS"].split(), turns)
    print(json.dumps(figures))
    return int(any(figures[name] > limit for name, limit in LIMITS.items()))


if __name__ == "__main__":
    sys.exit(main())
