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
db.execute("CREATE TABLE main.own (x)")
def locked(row):
    other.execute("BEGIN")
    other.execute("UPDATE l SET n = n WHERE id = 3")  # a client repeats the first request of a transaction for 30 s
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
    soon(lambda: (locked(1), locked(2)) == (locks, False))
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
