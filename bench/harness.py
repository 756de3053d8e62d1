"""What the benchmarks of MariaDB share: a sandbox with SQL servers, its clients, rows to load, and comparisons."""
import contextlib
import os
import re
import shlex
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

import pymysql  # type: ignore

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

# Like the cluster, InnoDB has all rows in memory. Neither engine waits for its disk at a commit.
INNODB = ["innodb_flush_log_at_trx_commit=0", "innodb_buffer_pool_size=1G", "innodb_log_file_size=512M"]

Figures = dict[str, float]
Subject = TypeVar("Subject")


def output(*words: str) -> str:
    return str(cluster.run(*words).stdout)


def sql(socket: str, statements: str) -> str:
    return output("mariadb", "--no-defaults", f"--socket={socket}", "--user=root", "--batch", "--skip-column-names",
                  "-e", statements).strip()


@dataclass
class Database:
    """A server's database for the tables of one engine."""
    socket: str
    engine: str
    prefix: str = ""

    @property
    def name(self) -> str:
        return self.prefix + self.engine

    def create(self) -> None:
        sql(self.socket, f"DROP DATABASE IF EXISTS {self.name}; CREATE DATABASE {self.name} COLLATE utf8mb4_general_ci")

    def session_settings(self) -> str:
        """The statement that begins a session. InnoDB gets MariaDB's default plans, whatever the option files say."""
        plans = " /*M! , join_cache_level = 2, optimizer_switch = 'mrr=off' */" if self.engine == "innodb" else ""
        return f"SET default_storage_engine = {self.engine}{plans}"

    def sysbench(self, test: str, *words: str) -> str:
        return output("sysbench", test, f"--mysql-socket={self.socket}", "--mysql-user=root", f"--mysql-db={self.name}", *words)

    def sysbench_rate(self, test: str, *options: str) -> float:
        """Transactions a second."""
        return float(re.findall(r"transactions: +\d+ +\(([\d.]+) per sec", self.sysbench(test, *options, "run"))[0])


class Session:
    def __init__(self, database: Database) -> None:
        self.cursor = pymysql.connect(unix_socket=database.socket, user="root", database=database.name, autocommit=True,
                                      init_command=database.session_settings()).cursor()

    def rows(self, statement: str) -> list[tuple[Any, ...]]:
        self.cursor.execute(statement)
        return list(self.cursor.fetchall())

    def seconds(self, statement: str) -> float:
        begin = time.perf_counter()
        self.cursor.execute(statement)
        return time.perf_counter() - begin


def compare_rates(name: str, rate: Callable[[Subject], float], turns: int, ours: Subject, **rivals: Subject) -> Figures:
    """Measures all in turn. The ratios compare medians, and more is better."""
    runs = [[rate(subject) for subject in (ours, *rivals.values())] for _ in range(turns)]
    print(f"{name}, in turn with {' and '.join(rivals)}:", *([round(r) for r in turn] for turn in runs), file=sys.stderr)
    own, *others = (statistics.median(rates) for rates in zip(*runs))
    figures: Figures = {f"{name}_per_second": round(own)}
    for rival, other in zip(rivals, others):
        figures |= {f"{name}_vs_{rival}": round(own / other, 2), f"{name}_{rival}_per_second": round(other)}
    return figures


def judge(figures: Figures, targets: dict[str, tuple[float, float]]) -> dict[str, dict[str, float]]:
    """`targets` has the limit and the aim of each figure. Less is better if the aim is below the limit."""
    return {key: {"must": limit, "aim": aim, "met": figures[key] <= limit if aim < limit else figures[key] >= limit}
            for key, (limit, aim) in targets.items() if key in figures}


def compare_seconds(name: str, turns: Sequence[Sequence[float]]) -> Figures:
    """Each turn has NDB's seconds and InnoDB's. The ratio compares medians, and less is better."""
    own, other = (statistics.median(seconds) for seconds in zip(*turns))
    print(f"  {name}_vs_innodb {own / other:.2f}: {own * 1000:.2f} ms against {other * 1000:.2f} ms", file=sys.stderr)
    return {f"{name}_vs_innodb": round(own / other, 2), f"{name}_seconds": round(own, 6),
            f"{name}_innodb_seconds": round(other, 6)}


@contextlib.contextmanager
def sandbox(programs: str, directory: str, options: Sequence[str], server_options: Sequence[str]) -> Iterator[dict[str, str]]:
    """Yields the variables of `ndb-sandbox env`. The options go to `ndb-sandbox start`, the server options to MariaDB."""
    def tool(*words: str) -> str:
        return output(f"{programs}/ndb-sandbox", *words, f"--dir={directory}")

    tool("start", "--set=FragmentLogFileSize=64M", *options)
    try:
        with open(f"{directory}/sql/servers.cnf", "a", encoding="utf-8") as file:
            print("ndb_local_tables = WARN", *server_options, sep="\n", file=file)
        tool("stop")
        tool("start")
        yield dict(word.split("=", 1) for word in shlex.split(tool("env")) if "=" in word)
    finally:
        tool("destroy")


@contextlib.contextmanager
def server(programs: str, socket: str | None, memory: str) -> Iterator[str]:
    """Yields the socket if one is given, or else that of a new sandbox with this option for its memory."""
    if socket:
        yield socket
        return
    with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
          sandbox(programs, f"{scratch}/cluster", ["--sql-servers=1", memory], INNODB) as variables):
        yield variables["MYSQL_UNIX_PORT"]


def read_sections(path: str) -> list[tuple[str, str]]:
    """The titles and texts of a file in which a line "-- TITLE" begins each section."""
    with open(path, encoding="utf-8") as file:
        _, *parts = re.split(r"^-- (.*)\n", file.read(), flags=re.MULTILINE)
    return [(title, text.strip()) for title, text in zip(parts[::2], parts[1::2])]


def memory_for(rows: int) -> str:
    """The option of a sandbox that holds so many of sysbench's rows."""
    return f"--set=DataMemory={rows * 600 // 2**20 + 256}M"


def write_rows(path: str, rows: int) -> None:
    """Rows like sysbench's, in the order of their keys."""
    with open(path, "w", encoding="ascii") as file:
        for key in range(1, rows + 1):
            digits = f"{key * 2654435761 % 10**11:011}"
            print(key, int(digits) % rows, "-".join([digits] * 10), "-".join([digits] * 5), sep="\t", file=file)
