"""The figures of scripts/bench --only backup, as one line of JSON: backup.py PROGRAMS ROWS

Two clusters of two data nodes each. Ratios compare the medians of alternating runs.
"""
import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
from cluster import Cluster  # noqa: E402

PROGRAMS, ROWS = sys.argv[1], int(sys.argv[2])
TURNS = 3
HOT_ROWS = 10_000


@contextlib.contextmanager
def cluster():
    with tempfile.TemporaryDirectory(prefix="ndb-measure.") as directory:
        c = Cluster(PROGRAMS, directory, {1: None, 2: None},
                    ["NoOfReplicas=2", f"DataMemory={ROWS * 100 // 2**20 + 256}M", "FragmentLogFileSize=64M"])
        try:
            c.start()
            yield c
        finally:
            c.kill()


def timed(action):
    begin = time.monotonic()
    action()
    return time.monotonic() - begin


def bench(c, *options):
    """The last phase of a run of ndb-bench."""
    return json.loads(c.tool("bench/ndb-bench", "--json", "--keep-table", *options).stdout.splitlines()[-1])["phases"][-1]


def updates(c, operations, *options):
    return bench(c, "--table=hot", f"--rows={HOT_ROWS}", "--phases=insert,update", f"--operations={operations}", *options)


@contextlib.contextmanager
def repeating(action):
    """Repeats the action in a thread; yields the list of its results."""
    done, results = threading.Event(), []

    def repeat():
        while not done.is_set():
            results.append(action())
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield results
    finally:
        done.set()
        thread.join()


@contextlib.contextmanager
def follower(c, *reader):
    """ndb-changes --follow | reader; yields the reader's output."""
    changes = subprocess.Popen([f"{PROGRAMS}/ndb-changes", "-c", c.connectstring, "--follow", "--from=now", "--table=hot"],
                               stdout=subprocess.PIPE)
    with changes, subprocess.Popen(reader, stdin=changes.stdout, stdout=subprocess.PIPE, text=True) as last:
        try:
            yield last.stdout
            assert changes.poll() is None and last.poll() is None, "the feed has ended"
        finally:
            last.kill()
            changes.kill()


def ratio(measure, disturbance):
    alone, disturbed = [], []
    for _ in range(TURNS):
        alone.append(measure())
        with disturbance():
            disturbed.append(measure())
    return statistics.median(disturbed) / statistics.median(alone)


def backups(source, target):
    def back_up():
        return source.answer("ndb-mgm", "backup", "start", "--wait", "--table=ndb_bench", timeout=600)

    def restore():
        seconds = timed(lambda: target.tool("ndb-restore", "--backupid=1", f"{source.directory}/BACKUP"))
        assert int(target.value("SELECT count(*) FROM ndb_bench")) == ROWS
        target.tool("ndb-sql", "-e", "DROP TABLE ndb_bench")
        return seconds

    bench(source, f"--rows={ROWS}", "--phases=insert")
    return {"backup_bytes_per_row": back_up()["bytes"] / ROWS,
            "backup_seconds": statistics.median(timed(back_up) for _ in range(TURNS)),
            "restore_seconds": statistics.median(restore() for _ in range(TURNS)),
            "p99_ratio": ratio(lambda: updates(source, 40_000, "--rate=20000")["p99_ms"], lambda: repeating(back_up))}


def feeds(source, target):
    def epochs():
        return follower(source, "grep", "--line-buffered", "-F", '"time_ms"')

    def age_ms(line):
        return time.time() * 1000 - json.loads(line)["time_ms"]

    def applied_ms_ago():
        time.sleep(0.2)
        return max((1000 * s["lag_seconds"] for s in target.answer("ndb-apply", "--status")["sources"]), default=0)

    with epochs() as lines, repeating(lambda: age_ms(lines.readline())) as ages:
        rate = updates(source, 1_000_000, "--rate=200000")["ops_per_second"]
    with follower(source, f"{PROGRAMS}/ndb-apply", "-c", target.connectstring), repeating(applied_ms_ago) as lags:
        updates(source, 250_000, "--rate=50000")
    return {"feed_changes_per_second": rate, "feed_lag_ms": max(ages), "apply_lag_ms": statistics.median(lags),
            "feed_writer_ratio": ratio(lambda: updates(source, 1_000_000)["ops_per_second"], epochs)}


with cluster() as first, cluster() as second:
    print(json.dumps({name: round(value, 2) for name, value in {**backups(first, second), **feeds(first, second)}.items()}))
