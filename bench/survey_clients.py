"""The interfaces that survey.py times. Each comes as a pair of clients with empty databases: ours, and its peer."""
import contextlib
import csv
import os
import re
import resource
import sqlite3
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import pymysql  # type: ignore

import harness
import library
import shop
from harness import Database, Session

Rows = Sequence[Sequence[Any]]
# Like InnoDB, SQLite has all rows in memory, and writes a log without waiting for the disk.
SQLITE = ["PRAGMA journal_mode = WAL", "PRAGMA synchronous = OFF", "PRAGMA cache_size = -1000000", "PRAGMA foreign_keys = ON"]
LAST_ROW = "end of the results"


class Failed(Exception):
    """A statement or a command has failed."""


@dataclass
class Client:
    run: Callable[[list[str]], Rows]  # returns the rows of all statements, or raises Failed
    clock: Callable[[], float]  # processor seconds
    round_trips: Callable[[], int] = lambda: 0  # only MariaDB counts them


@dataclass
class Place:
    """A running sandbox, and a directory for files."""
    programs: str
    socket: str
    directory: str

    @property
    def database(self) -> Database:
        return Database(self.socket, "ndbcluster", "survey_")

    @property
    def connectstring(self) -> str:
        return harness.sql(self.socket, "SELECT @@ndb_connectstring")

    @contextlib.contextmanager
    def empty(self, database: Database, settings: str = "DO 0") -> Iterator[None]:
        """The database exists meanwhile. The settings apply to its creation."""
        harness.sql(self.socket, f"DROP DATABASE IF EXISTS {database.name}; {settings}; CREATE DATABASE {database.name}")
        try:
            yield
        finally:
            harness.sql(self.socket, f"DROP DATABASE {database.name}")


def seconds_of_commands() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


@contextlib.contextmanager
def mariadb_client(place: Place, database: Database) -> Iterator[Client]:
    """A statement that begins with "$ " is a shell command, whose output does not count as rows."""
    servers = library.processor_clock(database)
    session = Session(database)
    session.rows("SET sql_mode = concat(@@sql_mode, ',PIPES_AS_CONCAT')")
    variables = os.environ | {"PATH": f"{place.programs}:{place.programs}/bench:{os.environ['PATH']}", "DB": database.name,
                              "NDB_CONNECTSTRING": place.connectstring,
                              "LOGIN": f"--no-defaults --socket={place.socket} --user=root"}

    def rows_of(statement: str) -> Rows:
        if not statement.startswith("$ "):
            return session.rows(statement)
        done = subprocess.run(statement[2:], shell=True, env=variables, cwd=place.directory, text=True, timeout=600,
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        if done.returncode != 0:
            raise Failed(f"{statement}: {done.stderr.strip()}")
        return []

    def run(statements: list[str]) -> Rows:
        try:
            return [row for statement in statements for row in rows_of(statement)]
        except pymysql.MySQLError as error:
            raise Failed(error) from error

    with session.cursor.connection:
        yield Client(run, lambda: servers() + seconds_of_commands(), lambda: shop.round_trips(session))


@contextlib.contextmanager
def shell_client(*command: str) -> Iterator[Client]:
    """One process runs all statements, so its start does not count. It prints CSV, with a header."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          pipesize=2**20) as shell:  # the pipe holds a whole script, so writing it never waits for a reader
        def run(statements: list[str]) -> Rows:
            assert shell.stdin and shell.stdout
            print(*statements, f"SELECT '{LAST_ROW}' AS last;", sep=";\n", file=shell.stdin, flush=True)
            lines: list[str] = []
            for line in shell.stdout:
                if LAST_ROW in line:
                    break
                lines.append(line)
            else:
                raise Failed(f"{command[0]} has ended: {''.join(lines[-3:])}")
            for line in lines:
                if re.match(r"(ndb-sql:|Parse|Runtime) error", line):
                    raise Failed(line.strip())
            return list(csv.reader(line for line in lines if not line.startswith("ndb-sql: ")))

        yield Client(run, library.clock_of([shell.pid]))


@contextlib.contextmanager
def sqlite_client(path: str, extension: str = "") -> Iterator[Client]:
    """With the extension, statements that define permanent tables go through ndb_sql()."""
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        if extension:
            connection.enable_load_extension(True)
            connection.load_extension(extension)

        def rows_of(statement: str) -> Rows:
            if extension and re.match(r"(CREATE|ALTER|DROP|TRUNCATE|USE) (?!.*\b(TEMP|temp)\b)", statement):
                connection.execute("SELECT ndb_sql(?)", [statement]).fetchall()
                return []
            return connection.execute(statement).fetchall()

        def run(statements: list[str]) -> Rows:
            try:
                return [row for statement in statements for row in rows_of(statement)]
            except sqlite3.Error as error:
                raise Failed(error) from error

        yield Client(run, time.process_time if extension else time.thread_time)  # the extension has threads of its own


@contextlib.contextmanager
def beside_innodb(place: Place) -> Iterator[tuple[Client, Client]]:
    """InnoDB's database is local, or the cluster would store its views, triggers and routines."""
    innodb = Database(place.socket, "innodb", "survey_")
    with (place.empty(place.database), place.empty(innodb, "SET ndb_share_objects = OFF"),
          mariadb_client(place, place.database) as ours, mariadb_client(place, innodb) as peer):
        yield ours, peer


@contextlib.contextmanager
def beside_sqlite(place: Place, ours: Client, peer: Client) -> Iterator[tuple[Client, Client]]:
    """Our time includes that of the servers. Without a character set, the cluster compares text as SQLite does."""
    name = place.database.name
    ours.run([f"DROP DATABASE IF EXISTS {name}", f"CREATE DATABASE {name}", f"USE {name}"])
    peer.run(SQLITE)
    servers = library.processor_clock(place.database)
    try:
        yield Client(ours.run, lambda: servers() + ours.clock()), peer
    finally:
        ours.run([f"DROP DATABASE {name}"])


@contextlib.contextmanager
def shells(place: Place) -> Iterator[tuple[Client, Client]]:
    with (shell_client(f"{place.programs}/ndb-sql", "-c", place.connectstring, "--format=csv", "--keep-transaction") as ours,
          shell_client("sqlite3", "-init", os.devnull, "-csv", "-header", f"{place.directory}/peer.db") as peer,
          beside_sqlite(place, ours, peer) as pair):
        yield pair


@contextlib.contextmanager
def extension(place: Place) -> Iterator[tuple[Client, Client]]:
    with sqlite_client(":memory:", f"{place.programs}/ndb_sqlite") as ours, sqlite_client(f"{place.directory}/peer.db") as peer:
        ours.run([f"SELECT ndb_connect('{place.connectstring}')"])
        with beside_sqlite(place, ours, peer) as pair:
            yield pair


INTERFACES = {"mariadb": beside_innodb, "shell": shells, "extension": extension, "api": beside_innodb, "tools": beside_innodb}
