"""The figures of scripts/bench --only backup, index, tls, snapshots, replicas or others, as one line of JSON.

    features.py PROGRAMS ROWS WHICH

Clusters have two data nodes. Ratios compare the medians of alternating runs.
"""
import contextlib
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
from cluster import Cluster, Failed, Process, free_ports, run  # noqa: E402

PROGRAMS, ROWS = sys.argv[1], int(sys.argv[2])
TURNS = 3
HOT_ROWS = 10_000
SNAPSHOT_ROWS = 50_000  # all of them change under the snapshot, and their old versions have to fit its memory


@contextlib.contextmanager
def cluster(secure=False):
    with tempfile.TemporaryDirectory(prefix="ndb-measure.") as directory:
        c = Cluster(PROGRAMS, directory, {1: None, 2: None},
                    ["NoOfReplicas=2", f"DataMemory={ROWS * 400 // 2**20 + 256}M", "FragmentLogFileSize=64M"])
        try:
            if secure:
                c.issue_certificates()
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


def ratio(measure, disturbance, turns=TURNS):
    alone, disturbed = [], []
    for _ in range(turns):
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

    def update(operations, *options):  # the table stays, so that a feed finds it whenever it starts
        return bench(source, "--table=hot", f"--rows={HOT_ROWS}", "--existing", "--phases=update", f"--operations={operations}", *options)

    def full_speed():
        return update(1_000_000)["ops_per_second"]

    alone, followed, ages = [], [], []
    for _ in range(TURNS + 2):
        alone.append(full_speed())
        with epochs() as lines, repeating(lambda: age_ms(lines.readline())) as seen:
            followed.append(full_speed())
        ages += seen
    rate = statistics.median(followed)
    applier = [f"{PROGRAMS}/ndb-apply", "-c", target.connectstring, "--accept-losses"]  # the earlier rows do not matter
    with follower(source, *applier), repeating(applied_ms_ago) as lags:
        update(250_000, "--rate=50000")
    return {"feed_changes_per_second": rate, "feed_lag_ms": max(ages), "apply_lag_ms": statistics.median(lags),
            "feed_writer_ratio": rate / statistics.median(alone)}


def backup():
    with cluster() as first, cluster() as second:
        return {**backups(first, second), **feeds(first, second)}


def index():
    def sql(statement):
        return timed(lambda: c.tool("ndb-sql", "-e", statement))

    def inserts():
        sql("TRUNCATE TABLE ndb_bench")
        return bench(c, "--existing", f"--rows={ROWS}", "--phases=insert")["ops_per_second"]

    def memory():
        time.sleep(1.5)  # heartbeats report it
        return c.answer("ndb-mgm", "report", "memory")["nodes"][0]["memory_used"]

    @contextlib.contextmanager
    def indexed():
        yield sql("CREATE INDEX i ON ndb_bench (a, b)")
        sql("DROP INDEX i")

    def p99():
        return bench(c, "--existing", f"--rows={ROWS}", "--phases=update", "--operations=10000", "--rate=10000")["p99_ms"]

    def during(statement, undo):
        return repeating(lambda: sql(statement) + sql(undo))

    with cluster() as c:
        bench(c, f"--rows={ROWS}", "--phases=insert")
        before = memory()
        with indexed() as seconds:
            figures = {"index_build_rows_per_second": ROWS / seconds, "index_bytes_per_row": (memory() - before) / ROWS,
                       "range_rows_per_second":
                           bench(c, "--existing", f"--rows={ROWS}", "--phases=range", "--operations=50000")["rows_per_second"]}
        return {**figures, "insert_ratio_with_index": ratio(inserts, indexed),
                "join_seconds": sql("SELECT sum(y.c1) FROM ndb_bench x JOIN ndb_bench y USING (a, b) WHERE x.a < 200000"),
                "index_p99_ratio": ratio(p99, lambda: during("CREATE INDEX i ON ndb_bench (c1)", "DROP INDEX i")),
                "unique_p99_ratio": ratio(p99, lambda: during("CREATE UNIQUE INDEX i ON ndb_bench (b)", "DROP INDEX i"), 1),
                "add_column_ms": 1000 * sql("ALTER TABLE ndb_bench ADD z INT"),
                "rebuild_rows_per_second": ROWS / sql("ALTER TABLE ndb_bench MODIFY c1 BIGINT")}


def tls():
    def with_by_without(phase):
        rates = [[bench(c, f"--rows={ROWS}", f"--phases=insert,{phase}")["ops_per_second"] for c in (secure, plain)] for _ in range(TURNS)]
        return statistics.median(r[0] for r in rates) / statistics.median(r[1] for r in rates)

    with cluster() as plain, cluster(secure=True) as secure:
        return {"reads_ratio": with_by_without("read"), "writes_ratio": with_by_without("update"),
                "first_answer_ms": 1000 * statistics.median(timed(lambda: secure.tool("ndb-mgm", "show")) for _ in range(9))}


def snapshots():
    changing, keyed = min(ROWS, SNAPSHOT_ROWS), min(ROWS, 200_000)
    keys = {"collated": "VARCHAR(20) COLLATE utf8mb4_general_ci", "plain": "VARBINARY(20)"}

    def by(*measures):
        turns = [[measure()["ops_per_second"] for measure in measures] for _ in range(TURNS)]
        return statistics.median(t[0] for t in turns) / statistics.median(t[1] for t in turns)

    def writes(*options):
        return bench(c, "--table=hot", f"--rows={changing}", "--phases=insert,update", "--seconds=10", *options)

    def reads(table):
        return bench(c, "--existing", f"--table={table}", f"--rows={keyed}", "--phases=read", "--seconds=2")

    def on_hot(*options):
        return bench(c, "--existing", "--table=hot", f"--rows={changing}", *options)

    def open_ms():
        """Beside updates of single rows and of rows in two fragments, each from two clients at full speed."""
        with repeating(lambda: on_hot("--threads=2", "--phases=update", "--seconds=3")), \
                repeating(lambda: on_hot("--threads=2", "--inflight=8", "--phases=multi", f"--operations={4 * changing}")):
            time.sleep(1)
            return on_hot("--threads=1", "--phases=snapshot", "--operations=200")["p50_ms"]

    with cluster() as c:
        for table, key in keys.items():
            c.tool("ndb-sql", "-e", f"CREATE TABLE {table} (k {key} PRIMARY KEY, v INT NOT NULL)")
            bench(c, "--existing", f"--table={table}", f"--rows={keyed}", "--phases=insert")
        return {"writes_with_snapshot_ratio": by(lambda: writes("--hold-snapshot"), writes),
                "snapshot_open_ms": open_ms(),
                "collated_key_ratio": by(lambda: reads("collated"), lambda: reads("plain"))}


def replicas():
    """Node 2 fetches the same rows in both ways. Before it is added, it is a running node without files."""
    def restart():
        c.tool("ndb-mgm", "restart", "2", "--initial", "--wait")

    def change(verb):
        c.tool("ndb-nodegroup", verb, "0", "--node=2", "--wait")

    def await_voters():
        for _ in range(600):
            if sum(node["vote"] for node in c.answer("ndb-mgm", "show")["nodes"]) == 3:
                return
            time.sleep(0.05)
        raise Failed("the added node gets no vote")

    with cluster() as c:
        bench(c, f"--rows={ROWS}", "--phases=insert")
        turns = []
        for _ in range(TURNS):
            removing = timed(lambda: change("remove"))
            restart()
            adding = timed(lambda: change("add"))
            c.tool("ndb-reorg", "verify", "--all")
            await_voters()
            turns.append((removing, adding, timed(restart)))
        removing, adding, restarting = map(statistics.median, zip(*turns))
    return {"add_replica_seconds": adding, "remove_replica_seconds": removing, "add_replica_vs_initial_restart": adding / restarting}


@contextlib.contextmanager
def servers(commands):
    """Runs commands(directory), each a list of words, until the end of the block."""
    with tempfile.TemporaryDirectory(prefix="ndb-measure.") as directory:
        processes = [Process(words, os.path.join(directory, "log")) for words in commands(directory)]
        try:
            for p in processes:
                p.start()
            yield
        finally:
            for p in processes:
                if not p.down:
                    p.kill()


def until(text, *words):
    for _ in range(600):
        if text in run(*words, check=False).stdout:
            return
        time.sleep(0.1)
    raise Failed(f"{' '.join(words)} never says '{text}'")


def rates_of_ours():
    with cluster() as c:
        bench(c, f"--rows={ROWS}", "--phases=insert")
        return [bench(c, "--existing", f"--rows={ROWS}", f"--phases={phase}")["ops_per_second"] for phase in ("read", "update")]


def rates_of_valkey():
    """As many processes, clients and requests in flight as ours: a cluster of one primary and one replica, with logs."""
    primary, replica, bus, other_bus = map(str, free_ports(4))

    def cli(port, *words):
        return "valkey-cli", "-p", port, *words

    def rate(test, *more):
        lines = run("valkey-benchmark", "-p", primary, "-t", test, "-n", str(ROWS), "-r", str(ROWS), "-d", "32", "-c", "4", "-P", "64",
                    "--csv", *more).stdout
        return float(lines.splitlines()[-1].split(",")[1].strip('"'))

    with servers(lambda d: [["valkey-server", "--bind", "127.0.0.1", "--port", port, "--cluster-port", link, "--cluster-enabled", "yes",
                             "--dir", tempfile.mkdtemp(dir=d), "--appendonly", "yes", "--save", ""]
                            for port, link in ((primary, bus), (replica, other_bus))]):
        for port in primary, replica:
            until("PONG", *cli(port, "ping"))
        run(*cli(primary, "cluster", "addslotsrange", "0", "16383"))
        run(*cli(replica, "cluster", "meet", "127.0.0.1", primary, bus))
        until("OK", *cli(replica, "cluster", "replicate", run(*cli(primary, "cluster", "myid")).stdout.strip()))
        until("master_link_status:up", *cli(replica, "info", "replication"))
        until("cluster_state:ok", *cli(primary, "cluster", "info"))
        rate("set", "--sequential")
        return [rate("get"), rate("set")]


def rates_of_cockroach():
    """Three nodes, the fewest that replicate, with their stores in memory; its own generator of single reads and writes."""
    addresses = [f"127.0.0.1:{port}" for port in free_ports(3)]
    urls = [f"postgresql://root@{address}?sslmode=disable" for address in addresses]

    def rate(reads, *more):
        lines = run("cockroach", "workload", "run", "kv", f"--read-percent={reads}", "--min-block-bytes=32", "--max-block-bytes=32",
                    f"--cycle-length={HOT_ROWS}", "--concurrency=64", "--ramp=5s", "--duration=10s", *more, *urls).stdout
        return float(lines.splitlines()[-1].split()[3])

    with servers(lambda d: [["cockroach", "start", "--insecure", "--store=type=mem,size=2GiB", f"--listen-addr={address}",
                             "--http-addr=127.0.0.1:0", f"--join={addresses[0]}", f"--log-dir={d}"] for address in addresses]):
        until("initialized", "cockroach", "init", "--insecure", f"--host={addresses[0]}")
        until("1", "cockroach", "sql", "--insecure", "--format=csv", f"--host={addresses[0]}", "-e", "SELECT 1")
        writes = rate(0, "--init")
        return [rate(100, f"--write-seq=R{HOT_ROWS}"), writes]


def others():
    systems = {"ours": rates_of_ours, "valkey": rates_of_valkey}
    if shutil.which("cockroach"):
        systems["cockroach"] = rates_of_cockroach
    turns = [{name: rates() for name, rates in systems.items()} for _ in range(TURNS)]
    return {f"{name}_{kind}_per_second": statistics.median(turn[name][i] for turn in turns)
            for name in systems for i, kind in enumerate(("reads", "writes"))}


print(json.dumps({name: round(value, 2) for name, value in globals()[sys.argv[3]]().items()}))
