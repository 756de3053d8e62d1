"""fulltext_queries.py SOCKET SOCKET DATABASE SEED: compares random full-text searches with InnoDB's, between random writes.

The first server writes both tables. The second one searches the table of the cluster.
"""
import random
import re
import sys

from sql_session import Session

first, second = (Session(socket, sys.argv[3]) for socket in sys.argv[1:3])
draw = random.Random(int(sys.argv[4]))
WORDS = ("tea teapot Tea green GREEN greener black coffee café cafe Café Straße strasse the about of an ox a_b x1y 2024 "
         "l'eau eau don't über uber naïve wind window winter").split() + ["long" * 22]
SEPARATORS = [" ", " ", " ", ", ", ". ", "-", "\n", " (", "/"]


def quoted(text):
    return "NULL" if text is None else "'" + text.replace("'", "''") + "'"


def text():
    """It is never empty, because InnoDB then overlooks the phrases in the next column."""
    words = [draw.choice(WORDS) + draw.choice(SEPARATORS) for _ in range(draw.randrange(7))]
    return "".join(words) or None


def term(depth):
    kind = draw.random()
    if kind < 0.15:
        return draw.choice(WORDS)[:draw.randrange(2, 6)].rstrip("'") + "*"
    if kind < 0.3:
        return '"' + " ".join(draw.choices(WORDS, k=2)) + '"'
    return "(" + boolean_query(depth + 1) + ")" if kind < 0.4 and depth < 2 else draw.choice(WORDS)


def boolean_query(depth=0):
    return " ".join(draw.choice(["", "", "", "+", "+", "-", ">", "<"]) + term(depth) for _ in range(draw.randrange(1, 4)))


def write():
    key, other = draw.randrange(60), draw.randrange(60)
    statement = draw.choice([f"REPLACE INTO @ VALUES ({key}, {quoted(text())}, {quoted(text())}, 0)"] * 4 + [
        f"UPDATE @ SET body = {quoted(text())} WHERE id IN ({key}, {other})", f"UPDATE @ SET n = n + 1 WHERE id > {key}",
        f"UPDATE IGNORE @ SET id = {other} WHERE id = {key}", f"DELETE FROM @ WHERE id = {key}"])
    end = draw.choice(["COMMIT"] * 5 + ["ROLLBACK"])
    for table in ("ours", "theirs"):
        for step in ("BEGIN", statement.replace("@", table), end):
            first.run(step)


def with_overlooked_rows(query, rows):
    """Adds the rows that InnoDB finds for the same query when its table has one more row, without any text.

    Such a row cannot change which others match. But "<" subtracts 1 from a relevance that depends on the number of rows, and
    MariaDB takes a relevance of exactly 0 for no match.
    """
    first.run("BEGIN")
    first.run("INSERT INTO theirs (id) VALUES (-1)")
    overlooked = set(first.run(query)) - set(rows)
    first.run("ROLLBACK")
    print(f"InnoDB contradicts itself about {len(overlooked)} rows: {query}")
    return tuple(sorted([*rows, *overlooked], key=lambda row: int(row[0])))


def search(ignores_case):
    columns = draw.choice(["body", "title, body"])
    against = (quoted(boolean_query()) + " IN BOOLEAN MODE" if draw.random() < 0.7
               else quoted(" ".join(draw.choices(WORDS, k=draw.randrange(1, 4)))))
    if '"' in against and not ignores_case:
        against = re.sub('"[^"]*"', lambda phrase: phrase[0].lower(), against.replace("*", ""))
    query = f"SELECT id FROM @ WHERE MATCH ({columns}) AGAINST ({against}) ORDER BY id"
    ours, theirs = second.ask(query.replace("@", "ours")), first.ask(query.replace("@", "theirs"))
    if "<" in against and set(theirs.rows) < set(ours.rows):
        theirs.rows = with_overlooked_rows(query.replace("@", "theirs"), theirs.rows)
    if (ours.rows, ours.error) != (theirs.rows, theirs.error):
        print(query, ours, theirs, *first.run(f"SELECT id, {columns} FROM theirs WHERE id IN "
              f"({b','.join(row[0] for row in set(ours.rows) ^ set(theirs.rows)).decode() or 'NULL'}) LIMIT 3"), sep="\n  ")
        print("  NDB has", len(ours.rows), "rows, InnoDB", len(theirs.rows))
        return None
    return len(ours.rows)


results = []
for collation in ("utf8mb4_general_ci", "utf8mb4_unicode_ci", "utf8mb4_bin", "latin1_swedish_ci"):
    # InnoDB's number of rows must not change in the background.
    for name, engine in (("ours", "NDB"), ("theirs", "InnoDB STATS_AUTO_RECALC=0")):
        first.run(f"CREATE OR REPLACE TABLE {name} (id INT PRIMARY KEY, title VARCHAR(700), body TEXT, n INT, FULLTEXT (body), "
                  f"FULLTEXT (title, body)) ENGINE={engine} COLLATE={collation}")
    print(collation)
    for _ in range(3):
        for _ in range(40):
            write()
        # InnoDB contradicts itself. Behind a phrase, it finds a prefix only in an index that it has written out, as
        # it does with a new one. But a new index has only lower-case words, even if the collation is binary.
        # With that collation, it also misses a phrase with capitals in a text that has exactly this phrase.
        is_new = not collation.endswith("_bin")
        for change in ("DROP KEY body", "ADD FULLTEXT (body)", "DROP KEY title", "ADD FULLTEXT (title, body)") * is_new:
            first.run("ALTER TABLE theirs " + change)
        results += [search(is_new) for _ in range(60)]
assert None not in results, f"{results.count(None)} of {len(results)} searches differ"
assert sum(map(bool, results)) > len(results) / 3, "too few searches find rows"
