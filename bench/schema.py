"""The figures of scripts/bench --only schema, as one line of JSON.

    schema.py PROGRAMS ROWS

Two SQL servers are connected to two data nodes. The first one changes tables of NDB and of InnoDB in turn. Ratios compare
the medians of the seconds, so less is better.
"""
import json
import statistics
import sys
import tempfile
from collections.abc import Callable

import harness
from harness import INNODB, Figures, memory_for, sandbox, sql, write_rows

PROGRAMS, ROWS = sys.argv[1], min(int(sys.argv[2]), 1_000_000)
MIGRATION = ["CREATE TABLE {} (id INT PRIMARY KEY, v INT)", "ALTER TABLE {} ADD w INT", "ALTER TABLE {} ADD UNIQUE (v)",
             "ALTER TABLE {} MODIFY w BIGINT", "TRUNCATE {}"]
MIGRATION_TURNS, COPY_TURNS = 21, 3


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
    write_rows(f"{directory}/rows.tsv", ROWS)
    for database in databases:
        database.load(f"{directory}/rows.tsv")
    figures |= compare("copy", Database.copy, COPY_TURNS, [f"ALGORITHM=COPY of {ROWS} rows"], databases)
    checksum = "SELECT count(*), sum(crc32(concat_ws(' ', id, k, c, pad))) FROM {}.copied"
    assert sql(second, checksum.format("ndbcluster")) == sql(first, checksum.format("innodb")), "the copy has other rows"
    return figures


with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
      sandbox(PROGRAMS, f"{scratch}/cluster", ["--sql-servers=2", memory_for(2 * ROWS)], INNODB) as variables):
    print(json.dumps(measure(scratch, *variables["NDB_SQL_SOCKETS"].split())))
