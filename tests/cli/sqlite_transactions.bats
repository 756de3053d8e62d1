#!/usr/bin/env bats
# ndb_sqlite.so in write transactions, and beside the program's own tables.
load sqlite

export DEFAULTS=TransactionDeadlockDetectionTimeout=200

@test "a write transaction locks the rows that it reads, in every way, until it ends" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE l (id INT PRIMARY KEY, u INT UNIQUE, k INT, n INT, INDEX (k)); CREATE TABLE log (id INT PRIMARY KEY)')")
rows("SELECT ndb_sql('INSERT INTO l VALUES (1, 1, 1, 1), (2, 2, 2, 2), (3, 3, 3, 3)')")
other = connect()
db.isolation_level = other.isolation_level = None
other.execute("SELECT ndb_isolation('READ UNCOMMITTED')")  # its waits are short
db.execute("CREATE TABLE main.own (x)")
def locked(row):
    other.execute("BEGIN")
    other.execute("INSERT INTO log VALUES (3)")  # a client repeats the first request of a transaction for 30 s
    try:
        return other.execute("UPDATE l SET n = n WHERE id = ?", (row,)).rowcount != 1
    except sqlite3.OperationalError as e:
        return "lock" in str(e)
    finally:
        other.rollback()
for begin, column, end, locks in [
        (["BEGIN IMMEDIATE"], "id", "COMMIT", True), (["BEGIN EXCLUSIVE"], "u", "ROLLBACK", True),
        (["BEGIN IMMEDIATE"], "k", "COMMIT", True), (["BEGIN", "INSERT INTO log VALUES (1)"], "n", "ROLLBACK", True),
        (["BEGIN"], "id", "COMMIT", False), (["BEGIN", "INSERT INTO own VALUES (1)"], "id", "COMMIT", False)]:
    for sql in begin: db.execute(sql)
    assert rows(f"SELECT n FROM l WHERE {column} = 1") == [(1,)]
    print(begin, column, end)
    soon(lambda: locked(1) == locks)
    if column in ("id", "u") or not locks: soon(lambda: not locked(2))
    db.execute(end)
    soon(lambda: not locked(1))
EOF
}

@test "BEGIN IMMEDIATE loses no increment, also of a row that is not there yet" {
  python <<'EOF'
from concurrent.futures import ThreadPoolExecutor
rows("SELECT ndb_sql('CREATE TABLE counter (id INT PRIMARY KEY, n INT)')")
def add(_):
    mine, done = connect(), 0
    for _ in range(50):
        try:
            mine.execute("BEGIN IMMEDIATE")
            [(n,)] = rows("SELECT n FROM counter WHERE id = 1", of=mine) or [(0,)]
            mine.execute("REPLACE INTO counter VALUES (1, ?)", (n + 1,))
            mine.commit()
            done += 1
        except sqlite3.OperationalError:
            mine.rollback()
    return done
with ThreadPoolExecutor(2) as pool: done = sum(pool.map(add, range(2)))
assert done > 0 and rows("SELECT n FROM counter") == [(done,)]
other = connect()
rows("SELECT ndb_isolation('READ UNCOMMITTED')")  # which cannot lock a row that is not there
for row, write in enumerate(["REPLACE INTO counter VALUES ({}, 1)", "UPDATE counter SET n = 1 WHERE id = {}"], 2):
    db.execute("BEGIN IMMEDIATE")
    assert rows("SELECT n FROM counter WHERE id = ?", row) == []
    with other: other.execute("INSERT INTO counter VALUES (?, 7)", (row,))
    refused(db, write.format(row), "changed")
    db.rollback()
    assert rows("SELECT n FROM counter WHERE id = ?", row) == [(7,)]
EOF
}

@test "failures and savepoints that concern only local tables leave the cluster's transaction open" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE q (id INT PRIMARY KEY)')")
db.isolation_level = None
db.execute("CREATE TABLE seen (id UNIQUE)")
def run(script):
    for sql in script.split(";"): db.execute(sql)
run("BEGIN; SAVEPOINT a; INSERT INTO p VALUES (1)")
refused(db, "INSERT INTO seen VALUES (1), (1)", "UNIQUE")
run("SAVEPOINT b; INSERT INTO seen VALUES (2); DELETE FROM q; ROLLBACK TO b; INSERT INTO q VALUES (1); RELEASE a")
run("SAVEPOINT c; INSERT INTO seen VALUES (3); ROLLBACK TO c; INSERT INTO seen VALUES (4); COMMIT")
everything = "SELECT * FROM p UNION ALL SELECT * FROM q UNION ALL SELECT * FROM seen"
assert rows(everything) == [(1,), (1,), (4,)]
for script in ["BEGIN; INSERT INTO p VALUES (2); SAVEPOINT a; INSERT INTO p VALUES (3); SAVEPOINT b; DELETE FROM q WHERE 0",
               "BEGIN; SAVEPOINT a; SAVEPOINT b; INSERT INTO p VALUES (2); RELEASE b; SAVEPOINT c",
               "SAVEPOINT a; INSERT INTO p VALUES (2); SAVEPOINT b"]:
    run(script + "; ROLLBACK TO a; COMMIT")
    assert rows("SELECT * FROM p ORDER BY id") == [(1,), (2,)][:1 + script.startswith("BEGIN; INSERT")], script
    run("DELETE FROM p WHERE id = 2")
db.execute("CREATE TEMP TRIGGER copy AFTER INSERT ON main.seen BEGIN INSERT INTO p VALUES (new.id); END")
db.execute("BEGIN")
refused(db, "INSERT INTO seen VALUES (5), (4)", "UNIQUE")
db.execute("COMMIT")
assert rows(everything) == [(1,), (1,), (4,)]
EOF
}

@test "integrity_check finds a database healthy beside tables with any key" {
  python <<'EOF'
rows("""SELECT ndb_sql('CREATE TABLE k1 (v INT, id BIGINT PRIMARY KEY); CREATE TABLE k2 (s VARCHAR(9) PRIMARY KEY);
  CREATE TABLE k3 (a INT, d DATE, PRIMARY KEY (d, a))')""")
db.executescript("CREATE TABLE own (id UNIQUE); CREATE TEMP TABLE mine (id UNIQUE); SELECT * FROM k1, k2, k3")
for check in "integrity_check", "quick_check":
    assert rows("PRAGMA " + check) == rows("SELECT ndb_sql(?)", "PRAGMA " + check) == [("ok",)]
assert rows("SELECT name FROM pragma_table_info('k1') WHERE pk") == [("id",)]
EOF
}

@test "no update is lost that SQLite would refuse" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE stock (id INT PRIMARY KEY, code INT UNIQUE, n INT)')")
other = connect()
db.isolation_level = other.isolation_level = None
def reset():
    other.execute("DELETE FROM stock")
    other.execute("INSERT INTO stock VALUES (1, 1, 10), (2, 2, 10), (3, 3, 10), (4, 4, 10)")
def is_refused(write):
    refused(db, write, "changed")
    if db.in_transaction: db.rollback()
writes = ["UPDATE stock SET n = 9 WHERE id = 3", "UPDATE stock SET n = 9 WHERE code = 3", "UPDATE stock SET n = 9",
          "REPLACE INTO stock VALUES (3, 3, 9)", "DELETE FROM stock WHERE id = 3"]
for write in writes + ["REPLACE INTO stock VALUES (5, 3, 9)"]:
    for read in ["SELECT n FROM stock WHERE id = 3", "SELECT sum(n) FROM stock"]:
        reset()
        db.execute("BEGIN")
        before = rows(read)
        other.execute("UPDATE stock SET n = 5 WHERE id = 3")
        assert rows(read) == before
        is_refused(write)
        assert rows("SELECT n FROM stock WHERE id = 3") == [(5,)]
# A cursor that is still open protects its rows, also after the program's own commits.
for write in writes:
    reset()
    cursor = db.execute("SELECT id, n FROM stock")
    for n in 7, 8: db.execute("UPDATE stock SET n = ? WHERE id = 1", (n,))
    assert rows("SELECT n FROM stock WHERE id = 1") == [(8,)]
    db.execute("UPDATE stock SET n = 6 WHERE id = 1")
    other.execute("UPDATE stock SET n = 5 WHERE id = 3")
    is_refused(write)
    cursor.close()
    db.execute(write)
# Rows that nobody else has changed take their writes, and the next transaction sees the present.
reset()
db.execute("BEGIN")
rows("SELECT * FROM stock")
other.execute("UPDATE stock SET n = 5 WHERE id = 3")
db.execute("UPDATE stock SET n = 1 WHERE id = 1")
db.commit()
db.execute("BEGIN")
assert rows("SELECT sum(n) FROM stock") == [(26,)]
db.commit()
db.execute("PRAGMA query_only = ON")
for n in 6, 7:
    db.execute("BEGIN")
    other.execute("UPDATE stock SET n = ? WHERE id = 3", (n,))
    assert rows("SELECT n FROM stock WHERE id = 3") == [(n,)]
    db.commit()
EOF
}

@test "a commit over the cluster and a local file is refused, and one that only reserves the file is whole" {
  cd "$BATS_TEST_TMPDIR"
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE sent (id INT PRIMARY KEY)')")
def count(): return rows("SELECT count(*) FROM sent")[0][0]
for mode in "DELETE", "WAL":
    db.executescript("DELETE FROM sent")
    mine = connect(mode + ".db")
    mine.isolation_level = None
    mine.executescript(f"PRAGMA journal_mode = {mode}; PRAGMA busy_timeout = 0; CREATE TABLE done (id); CREATE TEMP TABLE seen (id)")
    for begin in "BEGIN", "BEGIN IMMEDIATE":
        for writes in ["done", "sent"], ["sent", "done"]:
            mine.execute(begin)
            for table in writes: mine.execute(f"INSERT INTO {table} VALUES (1)")
            refused(mine, "COMMIT", "local file")
            assert not mine.in_transaction and count() == 0 and rows("SELECT * FROM done", of=mine) == []
    mine.executescript("BEGIN IMMEDIATE; INSERT INTO seen VALUES (1); INSERT INTO sent VALUES (1); COMMIT")
    mine.executescript("BEGIN; INSERT INTO done SELECT id FROM sent; COMMIT")
    reader = sqlite3.connect(mode + ".db", isolation_level=None)
    reader.executescript("BEGIN; SELECT * FROM done")
    mine.executescript("BEGIN IMMEDIATE; INSERT INTO sent VALUES (2)")
    if mode == "DELETE":
        refused(mine, "COMMIT", "locked")
        assert count() == 1
    reader.rollback()
    mine.execute("COMMIT")
    assert count() == 2
    reader.execute("INSERT INTO done VALUES (2)")
    for change in "UPDATE done SET id = 7", "PRAGMA user_version = 5", "CREATE VIEW seen_all AS SELECT 1":
        mine.executescript(f"BEGIN; {change}; INSERT INTO sent VALUES (3)")
        cursor = mine.execute("SELECT id FROM done" if "done" in change else "SELECT 1")
        refused(mine, "COMMIT", "local file")
        cursor.close()
        assert count() == 2
EOF
}

@test "a wide DECIMAL is a number in every expression, or the statement is refused" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE debt (id INT PRIMARY KEY, amount DECIMAL(20,2), big BIGINT UNSIGNED)')")
db.executescript("INSERT INTO debt VALUES (1, 9, 1), (2, 5000, 2), (3, NULL, 3); CREATE TEMP TABLE model (id INT, amount REAL, big INT)")
db.executescript("INSERT INTO model VALUES (1, 9, 1), (2, 5000, 2), (3, NULL, 3)")
queries = ["SELECT id FROM {0} GROUP BY id HAVING max(amount) > 1000", "SELECT id FROM {0} WHERE coalesce(amount, 0) > 10",
           "SELECT id FROM {0} WHERE +amount < 10", "SELECT id FROM {0} WHERE CASE WHEN id < 3 THEN amount ELSE 1 END > 10",
           "SELECT id FROM {0} GROUP BY id ORDER BY max(amount), id", "SELECT id FROM {0} ORDER BY ifnull(amount, 100) DESC LIMIT 2",
           "SELECT id FROM {0} WHERE max(1, 2, amount) = 9", "SELECT id FROM {0} WHERE nullif(amount, 9) IS NULL ORDER BY id",
           "SELECT id FROM {0} WHERE (SELECT min(amount) FROM {0}) < 10 AND id = 1", "SELECT sum(amount) + 1 FROM {0}",
           "SELECT id FROM (SELECT id, min(amount) m FROM {0} GROUP BY id) WHERE m BETWEEN 5 AND 10",
           "SELECT id FROM {0} GROUP BY id HAVING max(amount) IN (8, 9, 10, 11)", "SELECT max(coalesce(amount, 0)) > 100 FROM {0}",
           "SELECT id FROM (SELECT id, max(amount) OVER (ORDER BY id) m FROM {0}) WHERE m > 10 ORDER BY id",
           "SELECT id FROM {0} WHERE amount > 10 OR amount < id ORDER BY amount", "SELECT id FROM {0} GROUP BY id HAVING max(big) > 2",
           "SELECT id FROM {0} WHERE amount > big ORDER BY id", "SELECT a.id FROM {0} a, {0} b WHERE a.amount BETWEEN 0 AND b.big",
           "SELECT id FROM {0} WHERE amount IN (SELECT big + 8 FROM {0})", "SELECT id FROM {0} WHERE amount IN (1, 2, 3, 9)",
           "SELECT max(x) = 7000 FROM (SELECT amount x FROM {0} UNION ALL SELECT 7000)",
           "SELECT n FROM (SELECT amount x, id n FROM {0} UNION ALL SELECT id * 100, -id FROM {0}) ORDER BY x",
           "SELECT amount, id FROM {0} UNION ALL SELECT id * 100, -id FROM {0} ORDER BY 1",
           "SELECT amount FROM {0} INTERSECT SELECT id + 8 FROM {0}", "SELECT amount FROM {0} EXCEPT SELECT id + 8 FROM {0}"]
for query in queries: assert rows(query.format("debt")) == rows(query.format("model")), query
assert rows("SELECT amount FROM debt WHERE amount > 1 ORDER BY amount") == [("9.00",), ("5000.00",)]
assert rows("SELECT DISTINCT a.amount FROM debt a JOIN debt b USING (amount) WHERE a.amount IN (1, 2, 9)") == [("9.00",)]
assert rows("SELECT amount, count(*) FROM debt WHERE id < 3 GROUP BY amount") == [("9.00", 1), ("5000.00", 1)]
assert rows("SELECT max(amount), coalesce(min(amount), 0) FROM debt") == [("5000.00", "9.00")]
db.executescript("INSERT INTO debt VALUES (4, '123456789012345678.91', '18446744073709551615')")
for query in [queries[0].format("debt"), "UPDATE debt SET amount = amount + 1", "SELECT sum(amount) FROM debt", "SELECT big - 1 FROM debt"]:
    refused(db, "CREATE TEMP TABLE result AS " + query if query.startswith("SELECT") else query, "would round")
db.rollback()
assert rows("SELECT amount, big FROM debt ORDER BY amount DESC LIMIT 1") == [("123456789012345678.91", "18446744073709551615")]
assert rows("SELECT id FROM debt GROUP BY id HAVING max(CAST(amount AS REAL)) > 1e17") == [(4,)]
EOF
}

@test "a constant that SQLite rounds, and a copy that would compare as text, are refused" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE wide (k BIGINT UNSIGNED PRIMARY KEY, b BIGINT UNSIGNED, d DECIMAL(22,2), f DOUBLE)')")
db.isolation_level = None
db.execute("INSERT INTO wide VALUES ('9223372036854775809', '18446744073709551615', '123456789012345678.91', 0.5), (1, 9, 9.5, 0.5)")
db.execute("CREATE TEMP VIEW top AS SELECT k FROM wide WHERE b = 18446744073709551615")
for condition in ["b = 18446744073709551615", "k = 9223372036854775809", "d >= 123456789012345678.91", "10000000000000000001 < b",
                  "b IN (1, 2, 3, 18446744073709551615)", "k IN (1, 9223372036854775809)", "k IN (1, 2, 3, 9223372036854775809)",
                  "d BETWEEN -123456789012345678.91 AND 0"]:
    refused(db, "SELECT k FROM wide WHERE " + condition, "put it in quotes")
for statement in ["SELECT * FROM top", "DELETE FROM wide WHERE b = 18446744073709551615", "UPDATE wide SET d = 123456789012345678.91",
                  "INSERT INTO wide (k) VALUES (9223372036854775811)"]:
    refused(db, statement, "put it in quotes")
assert rows("SELECT k FROM wide WHERE b = '18446744073709551615'") == [("9223372036854775809",)]
assert rows("SELECT k FROM wide WHERE b = 9 AND d > 8.2 AND f > 0.12345678901234567 AND d < 1e17") == [(1,)]
db.execute("INSERT INTO wide (k, d) VALUES (2, 0.30000000000000004)")

for query in "SELECT * FROM wide", "SELECT b FROM wide ORDER BY f", "SELECT max(d) FROM wide":
    refused(db, "CREATE TEMP TABLE copy AS " + query, "as a text")
db.execute("CREATE TEMP TABLE copy AS SELECT f, CAST(d AS NUMERIC) d FROM wide WHERE b > 0")
db.execute("CREATE TEMP TABLE exact (d TEXT COLLATE ndb_exact)")
db.execute("INSERT INTO exact SELECT d FROM wide")
assert rows("SELECT count(*) FROM copy WHERE d > 10") == rows("SELECT count(*) FROM exact WHERE d > 10") == [(1,)]
refused(db, "INSERT INTO copy SELECT f, d FROM wide", "would round")
EOF
}

@test "the extension cuts the fractions of a second" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE late (at DATETIME PRIMARY KEY)')")
db.execute("INSERT INTO late VALUES (?)", ("2024-12-31 23:59:59.9",))
assert rows("SELECT at FROM late") == [("2024-12-31 23:59:59",)]
EOF
}
