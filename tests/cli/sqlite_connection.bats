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

# bats test_tags=long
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
signal.alarm(300)
query = "SELECT id FROM big ORDER BY k"
cursors = [db.execute(query) for _ in range(260)]
with db:
    db.execute("DELETE FROM pp WHERE id = 1")
del cursors[1:]
db.execute("UPDATE big SET k = k WHERE id = 1")
assert len(cursors[0].fetchall()) == 3000
with connect() as other:
    other.execute("UPDATE big SET k = k WHERE id = 2900")
EOF
}

@test "a write beside a paused RETURNING reports its own failure" {
  python <<'EOF'
db.isolation_level = None
rows("SELECT ndb_sql('CREATE TABLE o (id INT PRIMARY KEY); INSERT INTO o VALUES (1)')")
refused(db, "INSERT INTO o VALUES (1), (2) RETURNING id", "exists")
paused = db.execute("INSERT INTO o VALUES (20), (21), (22) RETURNING id")
paused.fetchone()
refused(db, "INSERT INTO o VALUES (1)", "exists")
EOF
}

@test "REPLACE cascades into a table that is newer than the connection" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE nn (id INT PRIMARY KEY); INSERT INTO nn VALUES (1)')")
other = connect()
rows("SELECT ndb_sql('CREATE TABLE ch (id INT PRIMARY KEY REFERENCES nn ON DELETE CASCADE); INSERT INTO ch VALUES (1)')", of=other)
with db:
    db.execute("REPLACE INTO nn VALUES (1)")
assert rows("SELECT * FROM ch", of=other) == []
EOF
}

@test "an INSERT into a local table says nothing about the cluster's table of that name; UTF-16 is refused" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE mi (id INT PRIMARY KEY, st INT DEFAULT 5)')")
db.executescript("""CREATE TABLE main.mi (id, st);
  CREATE TEMP TRIGGER mirror AFTER INSERT ON main.mi BEGIN INSERT INTO mi (id) VALUES (new.id); END""")
refused(db, "INSERT INTO main.mi VALUES (1, 1)", "in a trigger")
wide = sqlite3.connect(":memory:")
wide.execute("PRAGMA encoding = 'utf-16le'")
wide.enable_load_extension(True)
wide.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
refused(wide, "SELECT ndb_connect()", "UTF-8")
EOF
}

@test "NULL stays NULL when another session has renamed its column during the transaction" {
  ndb-sql -e 'CREATE TABLE rn (id INT PRIMARY KEY, a INT DEFAULT 7)'
  mkfifo "$DIR/input"
  ndb-sql --format=tsv <"$DIR/input" >"$DIR/answers" 3>&- &
  exec 7>"$DIR/input"
  echo 'BEGIN; SELECT 1 AS begun;' >&7
  until_true grep -q begun "$DIR/answers"
  ndb-sql -e 'ALTER TABLE rn RENAME COLUMN a TO b'
  echo 'SELECT count(*) FROM rn; INSERT INTO rn (id, a) VALUES (1, NULL); COMMIT;' >&7
  exec 7>&-
  wait $!
  [ "$(ndb-sql --format=tsv -e 'SELECT b IS NULL FROM rn' | tail -n 1)" = 1 ]
}

@test "each statement of a trigger sees the effects of the one before, also outside BEGIN" {
  setup='CREATE TABLE queue (id INT PRIMARY KEY); CREATE TABLE done (n INT PRIMARY KEY AUTO_INCREMENT, id INT);
    CREATE TABLE kid (id INT PRIMARY KEY REFERENCES queue ON DELETE CASCADE);
    WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 1000) INSERT INTO queue SELECT i FROM s;
    INSERT INTO kid VALUES (2), (3)'
  export WORK='CREATE TEMP TABLE go (x); CREATE TEMP TRIGGER work AFTER INSERT ON go BEGIN
      DELETE FROM queue WHERE id = 2; INSERT INTO queue VALUES (2); DELETE FROM queue WHERE id = 3;
      INSERT INTO done SELECT NULL, id FROM kid; INSERT INTO done SELECT NULL, id FROM queue; END;
    INSERT INTO go VALUES (1)'
  in_shell() { ndb-sql -e "$WORK"; }
  in_python() { python <<<'db.executescript(os.environ["WORK"])'; }
  for program in in_shell in_python; do
    ndb-sql -e "$setup"
    $program
    [ "$(ndb-sql --format=tsv -e 'SELECT count(*), (SELECT count(*) FROM kid) FROM done' | tail -n 1)" = $'999\t0' ]
    ndb-sql -e 'DROP TABLE kid; DROP TABLE queue; DROP TABLE done'
  done
}

@test "a rowid cannot be set" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE ro (id INTEGER PRIMARY KEY); INSERT INTO ro VALUES (1)')")
for sql in "UPDATE ro SET rowid = 8", "INSERT INTO ro (rowid, id) VALUES (8, 9)":
    refused(db, sql, "rowid")
    db.rollback()
EOF
}

@test "a table that was created beside an open cursor is followed like the others" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE up (id INT PRIMARY KEY); INSERT INTO up VALUES (1), (2), (3)')")
cursor = db.execute("SELECT id FROM up")
rows("SELECT ndb_sql('CREATE TABLE down (id INT PRIMARY KEY REFERENCES up)')")
cursor.close()
rows("SELECT ndb_sql('ALTER TABLE down ADD z INT DEFAULT 5')")
db.executescript("SELECT 1;;\nINSERT INTO down (id) VALUES (1)")
rows("WITH n AS (SELECT :update) INSERT INTO down (id) SELECT * FROM n", 2)
assert sorted(rows("SELECT * FROM down")) == [(1, 5), (2, 5)]
db.create_function("inner_write", 0, lambda: refused(db, "INSERT INTO down VALUES (2, NULL)", "NULL and its default") or 3)
rows("INSERT INTO down (id) VALUES (inner_write())")
assert sorted(rows("SELECT * FROM down")) == [(1, 5), (2, 5), (3, 5)]
EOF
}

@test "a program connects again after it has changed its own schema: in a child, and when a table is gone" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE fa (id INT PRIMARY KEY); CREATE TABLE fb (id INT PRIMARY KEY)')")
db.executescript("CREATE TABLE l (x); ALTER TABLE l RENAME TO m")
if os.fork() == 0:
    rows("SELECT ndb_connect()")
    os._exit(len(rows("SELECT * FROM fa")))
assert os.wait()[1] == 0
rows("SELECT ndb_sql('DROP TABLE fb')", of=connect())
rows("SELECT ndb_connect()")
rows("SELECT ndb_connect(?)", os.environ["NDB_CONNECTSTRING"])
assert rows("SELECT * FROM fa") == []
EOF
}

@test "tables that change in any way beside an open cursor are right once it is closed" {
  python <<'EOF'
import random
pick, other = random.Random(1).choice, connect()
db.isolation_level = other.isolation_level = None
def change(sql):
    try:
        rows("SELECT ndb_sql(?)", sql, of=other)
    except sqlite3.OperationalError:
        pass
def seen(connection, name):
    try:
        return sorted(rows(f"SELECT * FROM {name}", of=connection), key=repr)
    except sqlite3.OperationalError as e:
        return str(e)
names = ["wa", "wb", "wc"]
for n in range(40):
    a, b = pick(names), pick(names)
    change(f"CREATE TABLE {a} (id INT PRIMARY KEY); INSERT INTO {a} VALUES ({n}), (-1), (-2)")
    rows("SELECT ndb_connect()")
    cursor = db.execute(f"SELECT id FROM {a}")
    for _ in range(2):
        change(pick([f"ALTER TABLE {a} RENAME TO {b}", f"DROP TABLE {b}", f"ALTER TABLE {b} ADD c{n} INT DEFAULT {n}",
                     f"TRUNCATE TABLE {b}", f"CREATE TABLE {a} (id INT PRIMARY KEY, x INT)"]))
        rows("SELECT ndb_connect()")
    cursor.close()
    rows("SELECT ndb_connect()")
    fresh = connect()
    assert [seen(db, t) for t in names] == [seen(fresh, t) for t in names], n
    fresh.close()
EOF
}
