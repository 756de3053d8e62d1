"""The figures of scripts/bench --only disk, as one line of JSON.

    disk.py PROGRAMS ROWS SECONDS

One data node holds at most 400,000 rows of 1 KiB in a tablespace of twice their size, with a cache for a tenth of them.
InnoDB, in the node's MariaDB server, has the same rows and cache. Ratios compare the medians of alternating runs. All files
are in TMPDIR, which must be on the disk that is to be measured.
"""
import contextlib
import glob
import json
import os
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import harness
from harness import output

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

PROGRAMS, ROWS, SECONDS = sys.argv[1], max(min(int(sys.argv[2]), 400_000), 1000), min(int(sys.argv[3]), 5)
ROW_BYTES, KEY_BYTES = 1024, 8
DATA_MIB = ROWS * ROW_BYTES // 2**20 + 1
CACHE_MIB = max(DATA_MIB // 10, 6)  # InnoDB takes no less
CACHED_ROWS = max(ROWS // 20, 1000)
DEPTH = 32  # requests in flight
TURNS = 3

Figures = dict[str, float]


class Servers:
    """A sandbox that runs."""

    def __init__(self, directory: str, environment: dict[str, str]) -> None:
        self.directory = directory
        self.connectstring = f"--connectstring={environment['NDB_CONNECTSTRING']}"
        self.socket = environment["MYSQL_UNIX_PORT"]

    def sql(self, statements: str) -> None:
        output(f"{PROGRAMS}/ndb-sql", self.connectstring, "-e", statements)

    def mariadb(self, statements: str) -> None:
        harness.sql(self.socket, statements)

    def report(self, what: str) -> Any:
        """Waits for a heartbeat first."""
        time.sleep(0.5)
        return json.loads(output(f"{PROGRAMS}/ndb-mgm", self.connectstring, "report", what, "--format=json"))

    def bench(self, table: str, rows: int, *words: str) -> float:
        """Operations a second. A wrong row is a failure."""
        said = output(f"{PROGRAMS}/bench/ndb-bench", self.connectstring, f"--table={table}", f"--rows={rows}", "--existing",
                      "--keep-table", "--json", *words)
        return float(json.loads(said.splitlines()[-1])["phases"][-1]["ops_per_second"])

    def load(self, table: str, rows: int, options: str) -> float:
        self.sql(f"CREATE TABLE {table} (a INT, b INT, body VARBINARY({ROW_BYTES - KEY_BYTES}) NOT NULL, PRIMARY KEY (a, b)) "
                 + options)
        return self.bench(table, rows, "--phases=insert")

    def written_bytes(self) -> int:
        """All that the data node has sent to its disk: data files, redo and checkpoints."""
        with open(glob.glob(f"{self.directory}/**/ndb_1.pid", recursive=True)[0], encoding="ascii") as file:
            pid = int(file.readline())
        with open(f"/proc/{pid}/io", encoding="ascii") as file:
            return int(re.findall(r"^write_bytes: (\d+)", file.read(), re.M)[0])


@contextlib.contextmanager
def sandbox(directory: str) -> Iterator[Servers]:
    options = ["--nodes=1", "--replicas=1", "--sql-servers=1", "--set=DataMemory=256M",
               f"--set=DiskPageBufferMemory={CACHE_MIB}M"]
    innodb = ["innodb_flush_log_at_trx_commit=0", "innodb_flush_method=O_DIRECT", "innodb_log_file_size=256M",
              f"innodb_buffer_pool_size={CACHE_MIB}M"]
    with harness.sandbox(PROGRAMS, directory, options, innodb) as variables:
        yield Servers(directory, variables)


def compare(name: str, rival: str, ours: Callable[[], float], theirs: Callable[[], float], label: str = "") -> Figures:
    turns = [(ours(), theirs()) for _ in range(TURNS)]
    print(f"{name} and {rival} in turn:", *(f"{a:.0f} {b:.0f};" for a, b in turns), file=sys.stderr)
    own, other = (statistics.median(turn[i] for turn in turns) for i in range(2))
    return {f"{name}_vs_{rival}": round(own / other, 2), f"{label or name}_per_second": round(own),
            f"{rival}_reads_per_second": round(other)}


def fio_rate(path: str) -> float:
    """Random blocks of 4 KiB through io_uring or, where that is forbidden, through threads."""
    def run(*engine: str) -> float:
        said = output("fio", "--name=reads", f"--filename={path}", f"--size={DATA_MIB}M", "--direct=1", "--rw=randread",
                      "--bs=4k", "--time_based", f"--runtime={SECONDS}", "--group_reporting", "--output-format=json", *engine)
        return float(json.loads(said[said.index("{"):])["jobs"][0]["read"]["iops"])

    try:
        return run("--ioengine=io_uring", f"--iodepth={DEPTH}")
    except cluster.Failed:
        return run("--ioengine=psync", "--thread", f"--numjobs={DEPTH}")


def cold_rows(servers: Servers, scratch: str) -> Figures:
    def memory_used() -> int:
        return int(servers.report("memory")["nodes"][0]["memory_used"])

    servers.sql(f"CREATE TABLESPACE half ADD DATAFILE 'half.dat' INITIAL_SIZE {max(2 * DATA_MIB, 16)}M")
    before = memory_used()
    figures = {"loaded_rows_per_second": round(servers.load("cold", ROWS, "TABLESPACE half STORAGE DISK")),
               "memory_bytes_per_row": round((memory_used() - before) / ROWS, 1)}
    figures |= compare("cold_reads", "fio",
                       lambda: servers.bench("cold", ROWS, "--phases=read", "--threads=1", f"--inflight={DEPTH}",
                                             f"--seconds={SECONDS}"),
                       lambda: fio_rate(f"{scratch}/fio.dat"))
    figures |= overwrites(servers)
    servers.sql("DROP TABLE cold; DROP TABLESPACE half")
    return figures


def overwrites(servers: Servers) -> Figures:
    """Of random rows. The first ones use up the free half, and bring the cleaner to its steady state."""
    def overwrite(count: int) -> float:
        return servers.bench("cold", ROWS, "--phases=mix", "--mix=0/100", f"--operations={count // 2}")  # two phases

    overwrite(ROWS * 3 // 2)
    before = servers.written_bytes()
    rate = overwrite(ROWS)
    servers.sql("PRAGMA durable = on; DELETE FROM cold WHERE a = 0 AND b = 0")
    return {"write_amplification": round((servers.written_bytes() - before) / (ROWS * ROW_BYTES), 2),
            "overwrites_per_second": round(rate)}


def cached_rows(servers: Servers) -> Figures:
    def reads(table: str) -> float:
        return servers.bench(table, CACHED_ROWS, "--phases=read", f"--seconds={min(SECONDS, 3)}")

    servers.load("cached", CACHED_ROWS, "STORAGE DISK")
    servers.load("in_memory", CACHED_ROWS, "")
    reads("cached")
    return compare("cached_reads", "memory", lambda: reads("cached"), lambda: reads("in_memory"))


def through_mariadb(servers: Servers) -> Figures:
    def reads(engine: str) -> float:
        said = output("sysbench", "oltp_point_select", f"--mysql-socket={servers.socket}", "--mysql-user=root",
                      f"--mysql-db={engine}", f"--table-size={ROWS}", "--rand-type=uniform", f"--threads={DEPTH}",
                      f"--time={SECONDS}", "run")
        return float(re.findall(r"transactions: +\d+ +\(([\d.]+) per sec", said)[0])

    for engine in "ndbcluster", "innodb":
        inserts = (f"INSERT INTO sbtest1 SELECT seq, rpad(seq, {ROW_BYTES - 4}, md5(seq)) "
                   f"FROM seq_{first}_to_{min(first + 4999, ROWS)}" for first in range(1, ROWS + 1, 5000))
        servers.mariadb(f"CREATE DATABASE {engine}; USE {engine}; CREATE TABLE sbtest1 (id INT PRIMARY KEY, "
                        f"c VARBINARY({ROW_BYTES - 4}) NOT NULL) ENGINE={engine} STORAGE DISK; " + "; ".join(inserts))
    servers.mariadb("FLUSH TABLES innodb.sbtest1 FOR EXPORT")  # its dirty pages would be written during the reads
    return compare("cold_reads", "innodb", lambda: reads("ndbcluster"), lambda: reads("innodb"), "cold_selects")


with tempfile.TemporaryDirectory(prefix="ndb-measure.") as folder, sandbox(f"{folder}/cluster") as running:
    print(json.dumps(cold_rows(running, folder) | cached_rows(running) | through_mariadb(running)))
