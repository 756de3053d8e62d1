"""Everyday statements of a web shop, timed on several databases in turn.

A file has a name, a tab and statements on each line. {n} is the number of the run, and {rows:TEMPLATE} is TEMPLATE 200 times,
with another number for # each time.
"""
import re
import statistics
import sys
import time
from collections.abc import Callable

from harness import Database, Figures, Session

SCHEMA = """
CREATE TABLE users (id INT PRIMARY KEY AUTO_INCREMENT, email VARCHAR(80) NOT NULL UNIQUE, name VARCHAR(40), country CHAR(2),
                    boss INT, KEY (country), KEY (boss));
CREATE TABLE products (id INT PRIMARY KEY, title VARCHAR(80), price DECIMAL(10,2), weight DOUBLE, body TEXT);
CREATE TABLE orders (id INT PRIMARY KEY AUTO_INCREMENT, user INT NOT NULL, state VARCHAR(10), made DATETIME,
                     total DECIMAL(12,2), KEY (user, made), KEY (made), KEY (state, id),
                     FOREIGN KEY (user) REFERENCES users (id));
CREATE TABLE items (ord INT, line INT, product INT NOT NULL, quantity INT, price DECIMAL(10,2), PRIMARY KEY (ord, line),
                    KEY (product), FOREIGN KEY (ord) REFERENCES orders (id) ON DELETE CASCADE);
CREATE TABLE counters (id INT PRIMARY KEY, n BIGINT);
CREATE TABLE visits (id VARCHAR(40) PRIMARY KEY, data BLOB, seen INT, KEY (seen))
"""
ROWS: dict[str, tuple[int, Callable[[int], tuple[object, ...]]]] = {
    "users": (20000, lambda i: (i, f"u{i}@example.org", f"name {i * 7919 % 20011}", chr(65 + i % 25) * 2, i // 8)),
    "products": (5000, lambda i: (i, f"thing {i * 31 % 5003}", i % 900, i % 64 / 4, f"text {i} " * 400)),
    "orders": (100000, lambda i: (i, i * 7919 % 19001 + 1, "new" if i % 20 == 0 else "sent",
                                  time.strftime("%F %T", time.gmtime(1.7e9 + i * 300)), i * 37 % 100003)),
    "items": (300000, lambda i: ((i + 2) // 3, i % 3, i * 131 % 5000 + 1, i % 5 + 1, i % 900)),
    "counters": (20000, lambda i: (i, 0)),
    "visits": (5000, lambda i: (f"v{i}", "x" * 3000, i)),
}
MOST_RUNS, ENOUGH_SECONDS = 21, 0.5


def load(database: Database) -> None:
    session = Session(database)
    for statement in SCHEMA.split(";"):
        session.rows(statement)
    for table, (count, row) in ROWS.items():
        for first in range(1, count + 1, 1000):
            session.rows(f"INSERT INTO {table} VALUES {', '.join(repr(row(i)) for i in range(first, first + 1000))}")
        session.rows(f"ANALYZE TABLE {table}")


def read_statements(path: str, pattern: str) -> dict[str, str]:
    """Those whose names match the pattern."""
    with open(path, encoding="utf-8") as file:
        return {name: text for name, _, text in (line.strip().partition("\t") for line in file)
                if text and re.search(pattern, name)}


def expand(text: str, n: int) -> str:
    return re.sub(r"\{rows:(.*?)\}", lambda m: ", ".join(m[1].replace("#", str(n * 200 + i)) for i in range(200)),
                  text).replace("{n}", str(n))


def run(session: Session, text: str, clock: Callable[[], float]) -> tuple[float, list[list[str]]]:
    """The seconds and the results."""
    begin = clock()
    results = [session.rows(statement) for statement in text.split(";")]
    return clock() - begin, [sorted(map(repr, rows)) for rows in results]


def round_trips(session: Session) -> int:
    return int(session.rows("SHOW GLOBAL STATUS LIKE 'Ndb_round_trips'")[0][1])


def measure(statements: dict[str, str], turns: int, clock: Callable[[], float], ours: Database,
            **rivals: Database) -> Figures:
    """Quick statements get more turns. The first rival's results count as right."""
    sessions = [Session(database) for database in (ours, *rivals.values())]
    ratios, wrong = [], 0
    print(f"{'':28}{'ms':>10}{'trips':>8}", *(f"{rival + ' ms':>11}{'ratio':>8}" for rival in rivals), file=sys.stderr)
    for name, text in statements.items():
        runs: list[tuple[float, ...]] = []
        before, equal = round_trips(sessions[0]), True
        while len(runs) < turns or (len(runs) < MOST_RUNS and sum(sum(r) for r in runs) < ENOUGH_SECONDS):
            seconds, results = zip(*(run(session, expand(text, len(runs) + 1), clock) for session in sessions))
            runs.append(seconds)
            equal &= results[0] == results[1]
        own, *others = (statistics.median(column) for column in zip(*runs))
        ratios.append([own / other for other in others])
        wrong += not equal
        print(f"{name:28}{own * 1e3:10.2f}{(round_trips(sessions[0]) - before) / len(runs):8.0f}",
              *(f"{other * 1e3:11.2f}{own / other:8.1f}" for other in others), "" if equal else "WRONG ROWS", file=sys.stderr)
    figures: Figures = {"wrong": wrong}
    for rival, column in zip(rivals, zip(*ratios)):
        figures |= {f"statements_vs_{rival}": round(statistics.geometric_mean(column), 2),
                    f"worst_statement_vs_{rival}": round(max(column), 1)}
    return figures
