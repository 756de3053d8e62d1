"""The figures of scripts/bench --only schema, as one line of JSON.

    schema.py PROGRAMS ROWS

Two SQL servers are connected to two data nodes. The first one changes tables of NDB and of InnoDB in turn. Ratios compare
the medians of the seconds, so less is better.
"""
import json
import random
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import harness
from harness import INNODB, Figures, memory_for, sandbox, sql, write_rows

PROGRAMS, ROWS = sys.argv[1], min(int(sys.argv[2]), 1_000_000)
MIGRATION = ["CREATE TABLE {} (id INT PRIMARY KEY, v INT)", "ALTER TABLE {} ADD w INT", "ALTER TABLE {} ADD UNIQUE (v)",
             "ALTER TABLE {} MODIFY w BIGINT", "TRUNCATE {}"]
INSTANT = ["MODIFY name VARCHAR({width})", "MODIFY kind ENUM({members})", "MODIFY tags SET({members})", "DROP spare{turn}",
           "ADD new{turn} INT NOT NULL DEFAULT 7 AFTER id", "MODIFY k INT AFTER new{turn}"]
MIGRATION_TURNS, COPY_TURNS, INSTANT_TURNS = 21, 3, 7
FEW_ROWS = 1000
WRITERS, WRITES_PER_SECOND = 8, 1000


class Database(harness.Session):
    def __init__(self, socket: str, engine: str) -> None:
        database = harness.Database(socket, engine)
        database.create()
        super().__init__(database)

    def migrate(self, turn: int) -> list[float]:
        return [self.seconds(statement.format(f"m{turn}")) for statement in MIGRATION]

    def load(self, path: str) -> None:
        self.cursor.execute("CREATE TABLE copied (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, "
                            "pad CHAR(60) NOT NULL, KEY (k))")
        self.cursor.execute(f"LOAD DATA INFILE '{path}' INTO TABLE copied")

    def copy(self, turn: int) -> list[float]:
        seconds = self.seconds(f"ALTER TABLE copied MODIFY k {'INT' if turn % 2 else 'BIGINT'} NOT NULL, ALGORITHM=COPY")
        assert self.cursor.rowcount == ROWS, f"MariaDB has copied {self.cursor.rowcount} of {ROWS} rows"
        return [seconds]

    def fill(self, table: str, rows: int) -> None:
        spares = "".join(f"spare{turn} INT NOT NULL DEFAULT 1, " for turn in range(INSTANT_TURNS))
        self.cursor.execute(f"CREATE TABLE {table} (id INT PRIMARY KEY, name VARCHAR(20), kind ENUM('m0'), tags SET('m0'), "
                            f"{spares}k INT, KEY (k))")
        for first in range(0, rows, 50_000):
            self.cursor.execute(f"INSERT INTO {table} (id, name, kind, tags, k) SELECT seq, seq, 'm0', 'm0', seq "
                                f"FROM seq_{first}_to_{min(first + 50_000, rows) - 1}")

    def change_instantly(self, table: str, turn: int) -> float:
        members = ", ".join(f"'m{n}'" for n in range(turn + 2))
        changes = [change.format(turn=turn, width=21 + turn, members=members) for change in INSTANT]
        return sum(self.seconds(f"ALTER TABLE {table} {change}") for change in changes)


def instant_growth(database: Database) -> Figures:
    tables = {"many": ROWS, "few": FEW_ROWS}
    for table, rows in tables.items():
        database.fill(table, rows)
    turns = [[database.change_instantly(table, turn) for table in tables] for turn in range(INSTANT_TURNS)]
    many, few = (statistics.median(seconds) for seconds in zip(*turns))
    print(f"{len(INSTANT)} instant changes: {many * 1000:.1f} ms with {ROWS} rows, {few * 1000:.1f} ms with {FEW_ROWS}",
          file=sys.stderr)
    database.cursor.execute("DROP TABLE many, few")
    return {"instant_growth": round(many / few, 3), "instant_seconds": round(many, 4)}


def write_until(done: threading.Event, session: harness.Session, first_id: int) -> list[float]:
    """Updates rows of its own at a steady rate. Returns the seconds of each write."""
    seconds: list[float] = []
    due = time.perf_counter()
    while not done.wait(max(0.0, due - time.perf_counter())):
        row = random.randrange(first_id, ROWS + 1, WRITERS)
        seconds.append(session.seconds(f"UPDATE copied SET k = k + 1 WHERE id = {row}"))
        due += WRITERS / WRITES_PER_SECOND
    return seconds


def online_copy(database: Database, second: str) -> Figures:
    sessions = [harness.Session(harness.Database(second, "ndbcluster")) for _ in range(WRITERS)]
    total = "SELECT sum(k) FROM copied"
    online, blocking, longest = [], [], []
    for _ in range(COPY_TURNS):
        blocking.append(database.seconds("ALTER TABLE copied MODIFY k INT NOT NULL, ALGORITHM=COPY, LOCK=SHARED"))
        before, done = database.rows(total)[0][0], threading.Event()
        with ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(write_until, done, session, n + 1) for n, session in enumerate(sessions)]
            try:
                online.append(database.seconds("ALTER TABLE copied MODIFY k BIGINT NOT NULL, ALGORITHM=COPY"))
            finally:
                done.set()
        writes = [seconds for writer in writers for seconds in writer.result()]
        assert database.rows(total)[0][0] == before + len(writes), "the copy has lost writes"
        longest.append(max(writes))
        print(f"a copy takes {blocking[-1]:.2f} s with LOCK=SHARED, and {online[-1]:.2f} s beside "
              f"{len(writes) / online[-1]:.0f} writes a second, of which the longest takes {longest[-1] * 1000:.0f} ms",
              file=sys.stderr)
    return {"online_copy_longest_write_ms": round(max(longest) * 1000),
            "online_copy_vs_blocking": round(statistics.median(online) / statistics.median(blocking), 2)}


def compare(name: str, measure: Callable[[Database, int], list[float]], turns: int, statements: list[str],
            databases: list[Database]) -> Figures:
    """`measure` gives the seconds of each of the statements."""
    ndb, innodb = zip(*([measure(database, turn) for database in databases] for turn in range(turns)))
    print(f"{f'{name}, medians of {turns} turns':48}{'NDB ms':>10}{'InnoDB ms':>12}", file=sys.stderr)
    for i, statement in enumerate(statements):
        ours, theirs = (statistics.median(run[i] for run in runs) * 1000 for runs in (ndb, innodb))
        print(f"  {statement:46}{ours:10.1f}{theirs:12.1f}", file=sys.stderr)
    return harness.compare_seconds(name, [(sum(own), sum(other)) for own, other in zip(ndb, innodb)])


def measure(directory: str, first: str, second: str) -> Figures:
    databases = [Database(first, engine) for engine in ("ndbcluster", "innodb")]
    sql(second, "USE ndbcluster")  # it knows the database, so it is connected
    figures = compare("migration", Database.migrate, MIGRATION_TURNS, [s.format("m") for s in MIGRATION], databases)
    figures |= instant_growth(databases[0])
    write_rows(f"{directory}/rows.tsv", ROWS)
    for database in databases:
        database.load(f"{directory}/rows.tsv")
    figures |= compare("copy", Database.copy, COPY_TURNS, [f"ALGORITHM=COPY of {ROWS} rows"], databases)
    checksum = "SELECT count(*), sum(crc32(concat_ws(' ', id, k, c, pad))) FROM {}.copied"
    assert sql(second, checksum.format("ndbcluster")) == sql(first, checksum.format("innodb")), "the copy has other rows"
    return figures | online_copy(databases[0], second)


with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
      sandbox(PROGRAMS, f"{scratch}/cluster", ["--sql-servers=2", memory_for(2 * ROWS)], INNODB) as variables):
    print(json.dumps(measure(scratch, *variables["NDB_SQL_SOCKETS"].split())))
