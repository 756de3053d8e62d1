"""The one-way hops of the operations in hops.tsv: their times on a slow network, divided by its delay."""
import csv
import itertools
import statistics
import sys
import time
from pathlib import Path

from harness import Database, Session

DELAY = 0.02
KEYS, TRIES = range(1, 5), 3
TABLES = [
    "CREATE TABLE tally (id INT PRIMARY KEY, total INT) SELECT seq id, 0 total FROM seq_1_to_400",
    "CREATE TABLE chore (id INT PRIMARY KEY, done INT, KEY (done, id)) SELECT seq id, 0 done FROM seq_1_to_400",
    """CREATE TABLE member (id INT AUTO_INCREMENT PRIMARY KEY, login VARCHAR(60) UNIQUE, club INT, visits INT DEFAULT 0,
       seen TIMESTAMP(6) DEFAULT now(6) ON UPDATE now(6), KEY (club))""",
    "CREATE TABLE letter (id INT AUTO_INCREMENT PRIMARY KEY, sender INT REFERENCES member (id), content MEDIUMTEXT)",
    "INSERT INTO member (login, club) SELECT concat('m', seq), seq % 80 FROM seq_1_to_400",
    "INSERT INTO letter (sender, content) SELECT seq, 'hello' FROM seq_1_to_400",
    "CREATE SEQUENCE receipt",
]


class HopCounter:
    def __init__(self, database: Database) -> None:
        database.create()
        self.database, self.session = database, Session(database)
        self.unused_keys = itertools.count(10000)
        for statement in TABLES:
            self.session.rows(statement)

    def seconds(self, statements: str) -> float:
        begin = time.perf_counter()
        for statement in filter(None, statements.split("; ")):
            if statement == "RECONNECT":
                self.session = Session(self.database)
            else:
                self.session.rows(statement)
        return time.perf_counter() - begin

    def hops(self, operation: dict[str, str], key: int) -> float:
        new = next(self.unused_keys)
        return [self.seconds(operation[part].format(key=key, new=new)) for part in ("before", "measured", "after")][1] / DELAY

    def total(self) -> int:
        """Of the operations' means over several keys. The fastest try of a key counts."""
        total = 0.0
        lines = Path(__file__).with_suffix(".tsv").read_text().splitlines()
        for operation in csv.DictReader(lines, delimiter="\t", restval=""):
            mean = statistics.mean(min(self.hops(operation, key) for _ in range(TRIES)) for key in KEYS)
            print(f"  {mean:5.1f} {operation['operation']}", file=sys.stderr)
            total += mean
        return round(total)
