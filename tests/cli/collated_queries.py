"""collated_queries.py SEED: queries on tables of the cluster give what they give on a local copy without indexes."""
import os
import random
import sqlite3
import sys

PIECES = ["a", "A", "ä", "s", "S", "ß", " ", "\t", "\u0301", "b"]
QUERIES = [
    "SELECT id FROM {t} WHERE {c} = ?1",
    "SELECT id FROM {t} WHERE {c} = ?1 COLLATE BINARY",
    "SELECT id FROM {t} WHERE {c} COLLATE utf8mb4_unicode_ci = ?1",
    "SELECT id FROM {t} WHERE {c} > ?1 AND {c} <= ?2",
    "SELECT id FROM {t} WHERE {c} IN (?1, ?2, upper(?1) || 'a')",
    "SELECT id FROM {t} WHERE {c} COLLATE NOCASE IN (?1, ?2)",
    "SELECT id FROM {t} WHERE {c} LIKE 'a%' AND {c} >= ?1",
]
WHOLE = [
    "SELECT group_concat(id) FROM (SELECT id FROM {t} ORDER BY {c} DESC, id)",
    "SELECT count(*), min(id) FROM {t} GROUP BY {c}",
    "SELECT count(DISTINCT {c}) FROM {t}",
    "SELECT id FROM {t} WHERE {c} IN (SELECT max({c}) FROM {t} UNION SELECT min({c}) FROM {t})",
    "SELECT a.id, b.id FROM {t} a JOIN {t} b ON b.{c} = a.plain",
]


def text():
    return "".join(random.choices(PIECES, k=random.randrange(5)))


def agree(db, table, query, column, values=()):
    ours, local = (sorted(db.execute(query.format(t=t, c=column), values)) for t in (table, "copy"))
    assert ours == local, (table, query, column, values, ours, local)


def try_collation(db, collation):
    table, kind = f"q_{collation}", f"VARCHAR(4) COLLATE {collation}"
    db.execute("SELECT ndb_sql(?)", (f"""CREATE TABLE {table} (id INT, k {kind} PRIMARY KEY, plain {kind}, whole {kind},
        part {kind}, start {kind}, INDEX w (whole, id), INDEX p (part(2) DESC), UNIQUE s (start(3)))""",))
    columns = ["k", "plain", "whole", "part", "start"]
    rows = [[i] + [text() for _ in columns] for i in range(60)]
    db.executemany(f"INSERT OR IGNORE INTO {table} VALUES (?, ?, ?, ?, ?, ?)", rows)
    db.commit()
    db.execute(f"CREATE TABLE copy (id, {', '.join(f'{c} {kind}' for c in columns)})")
    db.execute(f"INSERT INTO copy SELECT * FROM {table}")
    db.commit()
    rows, keys = db.execute("SELECT count(*), count(DISTINCT k) FROM copy").fetchone()
    assert 10 < rows == keys < 60
    for column in columns:
        for query in WHOLE:
            agree(db, table, query, column)
        for query in QUERIES * 3:
            agree(db, table, query, column, [text(), text()][:2 if "?2" in query else 1])
    db.execute("DROP TABLE copy")


def main(seed):
    random.seed(int(seed))
    db = sqlite3.connect(":memory:")
    db.enable_load_extension(True)
    db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
    db.execute("SELECT ndb_connect(?)", (os.environ["NDB_CONNECTSTRING"],))
    for collation in ("utf8mb4_general_ci", "utf8mb4_bin", "utf8mb4_unicode_520_ci"):
        try_collation(db, collation)
    # SQLite builds an index of its own for this join.
    db.executescript("""CREATE TABLE a (x TEXT COLLATE utf8mb4_general_ci); CREATE TABLE b AS SELECT 'É ' AS x;
        INSERT INTO a VALUES ('e'), ('f')""")
    assert db.execute("SELECT count(*) FROM b CROSS JOIN a ON a.x = b.x").fetchone() == (1,)


main(*sys.argv[1:])
