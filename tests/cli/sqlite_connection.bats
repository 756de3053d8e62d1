#!/usr/bin/env bats
# ndb_sqlite.so beside what else a program does with its connection: pragmas, local files, open cursors.
load sqlite

@test "ndb_connect() brings back the tables that a pragma has discarded, and says when it cannot replace them" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE kept (id INT PRIMARY KEY); INSERT INTO kept VALUES (1)')")
rows("CREATE TABLE main.kept (id INT)")
rows("PRAGMA temp_store = MEMORY")
rows("SELECT ndb_connect()")
assert rows("SELECT * FROM kept") == [(1,)]
rows("PRAGMA query_only = 1")
refused(db, f"SELECT ndb_connect('{os.environ['NDB_CONNECTSTRING']}')", "cannot connect again")
assert rows("SELECT * FROM kept") == [(1,)]
EOF
}

@test "a transaction keeps locking what it updates after a local file has refused its COMMIT" {
  cd "$BATS_TEST_TMPDIR" || return 1
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE n (id INT PRIMARY KEY, v INT); INSERT INTO n VALUES (1, 0)')")
other, reader = connect(), sqlite3.connect("local.db")
db.isolation_level = other.isolation_level = None
db.create_function("meanwhile", 0, lambda: refused(other, "UPDATE n SET v = v + 100", "lock") or 1)
db.executescript("ATTACH 'local.db' AS l; CREATE TABLE l.l (x); PRAGMA busy_timeout = 0")
reader.executescript("BEGIN; SELECT * FROM l")
db.executescript("BEGIN; INSERT INTO l VALUES (1); UPDATE n SET v = v + 1")
refused(db, "COMMIT", "locked")
reader.rollback()
rows("UPDATE n SET v = v + meanwhile() WHERE id = 1")
rows("COMMIT")
assert rows("SELECT v FROM n") == [(2,)]
EOF
}

@test "open cursors neither hold up foreign keys nor lock rows once a write has ended" {
  ndb-sql -e 'CREATE TABLE big (id INT PRIMARY KEY, k INT, INDEX (k)); CREATE TABLE pp (id INT PRIMARY KEY);
    CREATE TABLE cc (id INT PRIMARY KEY, p INT REFERENCES pp); INSERT INTO pp VALUES (1);
    WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 3000) INSERT INTO big SELECT i, i FROM s'
  python <<'EOF'
import signal
signal.alarm(30)
query = "SELECT id FROM big ORDER BY k"
cursors = [db.execute(query) for _ in range(255)]
refused(db, query, "too many open scans")
with db:
    db.execute("DELETE FROM pp WHERE id = 1")
del cursors[1:]
db.execute("UPDATE big SET k = k WHERE id = 1")
assert len(cursors[0].fetchall()) == 3000
with connect() as other:
    other.execute("UPDATE big SET k = k WHERE id = 2900")
EOF
}
