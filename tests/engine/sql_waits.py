"""Asks the servers and the cluster which connections wait for a lock. The servers of a cluster give no id twice."""
import contextlib
import json
import os
import re
import socket
import time
from pathlib import Path

LOCK_STAGES = "^(Waiting for .* lock|User lock)$"
TURN_TICKS = 3


def runnable(threads):
    """Of these files in /proc, those whose thread is ready to run, with the ticks that it has used."""
    ticks = {}
    for thread in threads:
        with contextlib.suppress(OSError):  # it has ended
            fields = thread.read_text().rpartition(")")[2].split()
            if fields[0] == "R":
                ticks[thread] = int(fields[11]) + int(fields[12])
    return ticks


def have_threads_run(session):
    """Waits until each thread of the server has slept or had its turn. InnoDB's purge spins while a metadata lock is wanted.

    The thread pool does not tell which thread serves a connection.
    """
    process = int(Path(session.run("SELECT @@pid_file")[0][0].decode()).read_text())
    first = runnable(Path(f"/proc/{process}/task").glob("*/stat"))
    for _ in range(1000):
        first = {thread: first[thread] for thread, ticks in runnable(first).items() if ticks < first[thread] + TURN_TICKS}
        if not first:
            return True
        time.sleep(0.001)
    return False


def server_waiters(session):
    """Those that wait for a metadata, table or named lock. A thread that has got its lock shows the stage until it runs."""
    query = f"SELECT id, query_id FROM information_schema.processlist WHERE state RLIKE '{LOCK_STAGES}'"
    before = session.run(query)
    if not before or not have_threads_run(session):
        return set()
    return {int(row[0]) for row in session.run(query) if row in before}


class InnodbWaits:
    """Reads InnoDB's status, because information_schema.innodb_trx stands still while it is polled."""

    def __init__(self, session):
        self.session = session

    def waiters(self):
        status = self.session.run("SHOW ENGINE INNODB STATUS")[0][2].partition(b"LIST OF TRANSACTIONS")[2]
        if b"LOCK WAIT" not in status:
            return set()
        # A request is listed at once, but counted only after the search for a deadlock.
        counted = int(self.session.run("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'")[0][1])
        if counted < status.count(b"TO BE GRANTED:\nRECORD LOCKS"):
            return set()
        return set(map(int, re.findall(rb"\nLOCK WAIT .*\nMariaDB thread id (\d+)", status)))

    def close(self):
        pass


class ClusterWaits:
    """Asks a management server, because ndbinfo.cluster_locks has no ranges."""

    def __init__(self):
        host, _, port = os.environ["NDB_CONNECTSTRING"].split(",")[0].rpartition(":")
        with socket.create_connection((host, int(port)), timeout=300) as link:
            self.link = link.makefile("rwb")

    def activity(self):
        self.link.write(b"ndb activity\nbrief: 1\n\n")
        self.link.flush()
        header = b"\n".join(iter(lambda: self.link.readline().strip(), b""))
        length = re.search(rb"Content-Length: (\d+)", header)
        if not length:
            raise ConnectionError(f"the management server has answered: {header.decode()}")
        return json.loads(self.link.read(int(length[1]) + 1))

    def waiters(self):
        """Those behind an idle transaction. A wait in a cycle, or for a transaction that is ending, ends by itself."""
        activity = self.activity()
        idle = {t["id"] for t in activity["transactions"] if t["state"] == "idle"}
        blocked = set()
        for _ in activity["waits"]:
            blocked |= {wait["waiter"] for wait in activity["waits"] if wait["holder"] in idle | blocked}
        return {t["user"]["connection"] for t in activity["transactions"] if t["id"] in blocked}

    def close(self):
        self.link.close()
