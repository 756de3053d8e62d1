"""The figures of scripts/bench --only speed, as one line of JSON.

    speed.py PROGRAMS ROWS [--release PROGRAMS] [--stock PROGRAMS] [--turns N] [PART..]

The parts are keys, loads, queries and latency. Clusters have two data nodes and two replicas. Ratios compare the medians of
alternating runs. A statement's time is that of a whole run of ndb-sql; SQLite has the same rows in memory, in this process.
"""
import argparse
import concurrent.futures
import contextlib
import csv
import functools
import json
import math
import os
import sqlite3
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402
import stock  # noqa: E402

Figures = dict[str, float]
WRITES = ("insert", "update", "delete")
CUSTOMERS = "CREATE TABLE c (id INT PRIMARY KEY, region INT NOT NULL, name VARCHAR(20) NOT NULL)"
ORDERS = ("CREATE TABLE o (id INT PRIMARY KEY, c INT NOT NULL, number INT NOT NULL, day INT NOT NULL, "
          "amount DECIMAL(10, 2) NOT NULL)")
BY_CUSTOMER, BY_NUMBER = "CREATE INDEX by_customer ON o (c)", "CREATE UNIQUE INDEX by_number ON o (number)"
QUERIES = {"join": "SELECT count(*), sum(o.amount) FROM c JOIN o ON o.c = c.id WHERE region = 7",
           "sum": "SELECT sum(amount) FROM o",
           "group": "SELECT day, count(*), sum(amount) FROM o GROUP BY day ORDER BY day"}


def timed(action: Callable[..., object], *arguments: str) -> float:
    begin = time.monotonic()
    action(*arguments)
    return time.monotonic() - begin


def medians(*measures: Callable[[], Figures], turns: int = 0) -> list[Figures]:
    """Runs the measures in turn, and returns the median of each figure of each."""
    results = [[measure() for measure in measures] for _ in range(turns or OPTIONS.turns)]
    for turn in results:
        print(*(" ".join(f"{name} {value:.3f}" for name, value in run.items()) for run in turn), sep=" | ", file=sys.stderr)
    return [{name: statistics.median(run[name] for run in runs) for name in runs[0]} for runs in zip(*results)]


@contextlib.contextmanager
def running(programs: str, *parameters: str) -> Iterator[Any]:
    with tempfile.TemporaryDirectory(prefix="ndb-measure.") as directory:
        servers = cluster.Cluster(programs, directory, {1: None, 2: None}, ["NoOfReplicas=2", *parameters])
        try:
            servers.start()
            yield servers
        finally:
            servers.kill()


def settle() -> None:
    """Waits, for ten seconds at most, until the checkpoint that the last run has left behind no longer takes a processor."""
    def busy_ticks() -> int:
        with open("/proc/stat", encoding="ascii") as file:
            user, nice, system = file.readline().split()[1:4]
        return int(user) + int(nice) + int(system)

    for _ in range(50):
        before = busy_ticks()
        time.sleep(0.2)
        if busy_ticks() - before < 0.05 * os.sysconf("SC_CLK_TCK"):
            return


def key_rate(servers: Any, phase: str) -> Figures:
    """Inserts make the table anew, and the other phases use it."""
    settle()
    report = servers.tool("bench/ndb-bench", "--json", "--keep-table", f"--rows={OPTIONS.rows}", f"--phases={phase}",
                          *([] if phase == "insert" else ["--existing"])).stdout
    return {phase: json.loads(report.splitlines()[-1])["phases"][0]["ops_per_second"]}


def redis_rates() -> Figures:
    """As many clients and requests in flight as ndb-bench has. Redis neither logs nor replicates."""
    settle()
    port, count = str(cluster.free_ports(1)[0]), str(OPTIONS.rows)
    server = cluster.Process(["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--appendonly", "no"],
                             os.devnull)
    server.start()
    try:
        for _ in range(200):
            if "PONG" in cluster.run("redis-cli", "-p", port, "ping", check=False).stdout:
                break
            time.sleep(0.05)
        report = cluster.run("redis-benchmark", "-p", port, "-d", "36", "-P", "64", "-c", "4", "-n", count, "-r", count,
                             "-t", "set", "--csv", timeout=600).stdout
        return {"set": float(report.splitlines()[-1].split(",")[1].strip('"'))}
    finally:
        server.kill()


def keys() -> Figures:
    """A machine's speed changes within seconds, so the releases take turns in each phase."""
    releases = {"ours": OPTIONS.programs} | ({"release": OPTIONS.release} if OPTIONS.release else {})
    with contextlib.ExitStack() as stack:
        clusters = {name: stack.enter_context(running(programs, f"DataMemory={OPTIONS.rows * 300 // 2**20 + 256}M"))
                    for name, programs in releases.items()}
        measures: list[tuple[str, Callable[[], Figures]]] = [
            (name, functools.partial(key_rate, servers, phase))
            for phase in ("insert", "read", "update", "delete") for name, servers in clusters.items()]
        measures.insert(3 * len(clusters), ("redis", redis_rates))
        if OPTIONS.stock:
            measures.append(("ndb", functools.partial(stock.key_rates, OPTIONS.stock)))
        rates: dict[str, Figures] = {}
        for (name, _), median in zip(measures, medians(*(measure for _, measure in measures), turns=OPTIONS.turns + 2)):
            rates.setdefault(name, {}).update(median)
    ours, redis = rates.pop("ours"), rates.pop("redis")
    figures = {f"{kind}s_per_second": rate for kind, rate in ours.items()}
    figures["writes_vs_redis"] = min(ours[kind] for kind in WRITES) / redis["set"]
    for name, theirs in rates.items():
        figures[f"reads_vs_{name}"] = ours["read"] / theirs["read"]
        figures[f"writes_vs_{name}"] = min(ours[kind] / theirs[kind] for kind in WRITES)
    return figures


class Shop:
    """Customers in 50 regions, with 20 orders each on 1,000 days: as files, in a cluster and in SQLite."""

    def __init__(self, servers: Any) -> None:
        self.servers = servers
        self.orders = max(OPTIONS.rows * 2_000_000 // 1_024_000, 1000)
        customers = self.orders // 20
        rows: dict[str, list[tuple[int | str, ...]]] = {
            "c": [(i, i % 50, f"Customer {i}") for i in range(customers)],
            "o": [(i, i * 7919 % customers, i * 48271 % (2**31 - 1), i * 37 % 1000, f"{i * 13 % 100000 / 100:.2f}")
                  for i in range(self.orders)]}
        self.sqlite = sqlite3.connect(":memory:", isolation_level=None)
        self.sqlite.executescript(f"{CUSTOMERS}; {ORDERS}; BEGIN")
        for table, values in rows.items():
            with open(f"{servers.directory}/{table}.csv", "w", encoding="ascii", newline="") as file:
                csv.writer(file).writerows(values)
            self.sqlite.executemany(f"INSERT INTO {table} VALUES ({', '.join('?' * len(values[0]))})", values)
        self.sqlite.commit()
        self.sqlite.executescript(f"{BY_CUSTOMER}; ANALYZE")
        self.sql(CUSTOMERS)
        self.load("c")

    def sql(self, statements: str) -> list[list[str]]:
        return list(csv.reader(self.servers.tool("ndb-sql", "--format=csv", "-e", statements).stdout.splitlines()))[1:]

    def local(self, statement: str) -> list[tuple[float, ...]]:
        return self.sqlite.execute(statement).fetchall()

    def load(self, table: str) -> None:
        self.servers.tool("ndb-import", f"--table={table}", f"{self.servers.directory}/{table}.csv")

    def import_orders(self, *indexes: str) -> float:
        self.sql("; ".join(["DROP TABLE IF EXISTS o", ORDERS, BY_CUSTOMER, *indexes]))
        return timed(self.load, "o")

    def compare(self, query: str) -> None:
        ours, theirs = self.sql(query), self.local(query)
        same = len(ours) == len(theirs) and all(math.isclose(float(a), b) for x, y in zip(ours, theirs) for a, b in zip(x, y))
        assert same, f"SQLite has another answer to: {query}"


def loads(shop: Shop) -> Figures:
    def ours() -> Figures:
        seconds = {"unique_import": shop.import_orders(BY_NUMBER), "import": shop.import_orders(),
                   "rebuild": timed(shop.sql, "ALTER TABLE o MODIFY day BIGINT NOT NULL"),
                   "unique_build": timed(shop.sql, BY_NUMBER)}
        shop.compare(QUERIES["group"])
        return seconds

    def theirs() -> Figures:
        seconds = timed(shop.local, BY_NUMBER)
        shop.local("DROP INDEX by_number")
        return {"unique_build": seconds}

    own, other = medians(ours, theirs)
    return {"rebuild_vs_import": own["import"] / own["rebuild"], "unique_import_vs_plain": own["import"] / own["unique_import"],
            "unique_build_vs_sqlite": own["unique_build"] / other["unique_build"],
            "orders_imported_per_second": shop.orders / own["import"]}


def queries(shop: Shop) -> Figures:
    statements = {**QUERIES, "bulk_update": f"UPDATE o SET amount = amount + 1 WHERE id < {shop.orders // 10}"}
    shop.import_orders()
    own, other = medians(lambda: {name: timed(shop.sql, statement) for name, statement in statements.items()},
                         lambda: {name: timed(shop.local, statement) for name, statement in statements.items()})
    for query in QUERIES.values():
        shop.compare(query)
    return {f"{name}_vs_sqlite": own[name] / other[name] for name in statements}


def latency(shop: Shop) -> Figures:
    """The p99 of 10,000 updates a second, in the table that is being altered. Runs that outlast the job do not count."""
    def bench(*options: str) -> Figures:
        report = shop.servers.tool("bench/ndb-bench", "--json", "--keep-table", f"--rows={OPTIONS.rows}", *options, check=False)
        last = report.stdout.splitlines()[-1]
        return dict(json.loads(last)["phases"][-1]) if last.startswith("{") else {}  # it refuses a rebuilt table

    def updates() -> Figures:
        return bench("--existing", "--phases=update", "--operations=3000", "--rate=10000")

    def p99(runs: list[Figures]) -> float:
        assert runs and not any(run["errors"] for run in runs), "updates have failed, or the job was too short for one run"
        return statistics.median(run["p99_ms"] for run in runs)

    def during(statement: str) -> float:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            job, runs = pool.submit(shop.sql, statement), [updates()]
            while not job.done():
                runs.append(updates())
            job.result()
        runs = [run for run in runs if run]
        return p99(runs[:-1] or [run for run in runs if not run["errors"]])

    def turn() -> Figures:
        bench("--phases=insert")
        return {"alone": p99([updates() for _ in range(5)]), "unique_build": during("CREATE UNIQUE INDEX i ON ndb_bench (b)"),
                "index_build": during("DROP INDEX i; CREATE INDEX i ON ndb_bench (c1)"),
                "rebuild": during("DROP INDEX i; ALTER TABLE ndb_bench MODIFY c1 BIGINT NOT NULL")}

    ms, = medians(turn)
    return {f"{job}_p99_ratio": ms[job] / ms["alone"] for job in ms if job != "alone"}


def measure(parts: list[str]) -> Figures:
    figures = keys() if "keys" in parts else {}
    if on_orders := [part for part in (loads, queries, latency) if part.__name__ in parts]:
        memory = f"DataMemory={OPTIONS.rows * 1000 // 2**20 + 256}M"
        with running(OPTIONS.programs, memory, "FragmentLogFileSize=64M") as servers:
            shop = Shop(servers)
            for part in on_orders:
                figures |= part(shop)
    return figures


PARSER = argparse.ArgumentParser(description=__doc__)
PARSER.add_argument("programs")
PARSER.add_argument("rows", type=int)
PARSER.add_argument("parts", nargs="*", default=["keys", "loads", "queries", "latency"])
PARSER.add_argument("--release")
PARSER.add_argument("--stock")
PARSER.add_argument("--turns", type=int, default=3)
OPTIONS = PARSER.parse_intermixed_args()
print(json.dumps({name: round(value, 2) for name, value in measure(OPTIONS.parts).items()}))
