#!/usr/bin/env bats
# ndb_sqlite.so in programs that know nothing of the cluster: Debian's Python and SQLite's own shell.
load pages
load sqlite

@test "a Python program creates a table, writes in transactions and reads; ndb-sql sees the same rows" {
  python <<'EOF'
assert rows("SELECT ndb_sql('CREATE TABLE city (id INT PRIMARY KEY, name VARCHAR(50) NOT NULL, n INT DEFAULT 7)')") == [(0,)]
with db:
    db.executemany("INSERT INTO city (id, name) VALUES (?, ?)", [(i, "city %d" % i) for i in range(1000)])
assert rows("SELECT count(*), sum(n) FROM city") == [(1000, 7000)]
with db:
    db.execute("UPDATE city SET n = id WHERE id >= 990")
    db.execute("DELETE FROM city WHERE id < 10")
try:
    with db:
        db.execute("INSERT INTO city VALUES (5, 'five', 5)")
        db.execute("INSERT INTO city VALUES (999, 'again', 0)")
    raise AssertionError("a second row with the same key")
except sqlite3.IntegrityError:
    pass
assert rows("SELECT name FROM city WHERE id = 5") == []
assert rows("SELECT name, n FROM city WHERE id = 999") == [("city 999", 999)]
refused(db, "SELECT ndb_sql('CREATE TABLE city (id INT PRIMARY KEY)')", "city")
refused(db, "SELECT ndb_sql('BEGIN')", "rolled back")
EOF
  run ndb-sql --format=tsv -e 'SELECT count(*), sum(n) FROM city'
  [ "${lines[1]}" = $'990\t16805' ]
}

@test "values of types that SQLite lacks keep every digit, compare and sort as what they mean" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE v (id BIGINT UNSIGNED PRIMARY KEY, d DECIMAL(30,10), t TIME)')")
big = 2**64 - 1
with db:
    db.execute("INSERT INTO v VALUES (1, '9.5', '120:00:00'), (2, 10, '-01:00:00'), (3, '12345678901234567890.0000000001', '09:00:00'), (4, NULL, NULL)")
    db.execute("INSERT INTO v VALUES (?, -7, '00:00:01')", (str(big),))
assert [r[0] for r in rows("SELECT id FROM v ORDER BY d")] == [4, str(big), 1, 2, 3]
assert [r[0] for r in rows("SELECT id FROM v WHERE t IS NOT NULL ORDER BY t")] == [2, str(big), 3, 1]
assert [r[0] for r in rows("SELECT id FROM v ORDER BY id DESC")] == [str(big), 4, 3, 2, 1]
assert Decimal(rows("SELECT max(d) FROM v")[0][0]) == Decimal("12345678901234567890.0000000001")
assert rows("SELECT id FROM v WHERE d = 9.5") == [(1,)] and rows("SELECT id FROM v WHERE d > 9.75 AND d < 11") == [(2,)]
assert rows("SELECT t FROM v WHERE id = ?", str(big)) == [("00:00:01",)]
EOF
}

@test "joins, two statements at once, and tables that others create" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE a (id INT PRIMARY KEY, b INT)')"); rows("SELECT ndb_sql('CREATE TABLE b (id INT PRIMARY KEY, v INT)')")
with db:
    db.executemany("INSERT INTO a VALUES (?, ?)", [(i, i % 100) for i in range(5000)])
    db.executemany("INSERT INTO b VALUES (?, 1)", [(i,) for i in range(100)])
join = "SELECT sum(b.v) FROM a JOIN b ON b.id = a.b"
assert rows(join) == [(5000,)]
slow = db.execute("SELECT a.id, b.v FROM a JOIN b ON b.id = a.b")
for _ in range(1000): next(slow)
with db: db.execute("UPDATE b SET v = 2")
assert rows(join) == [(10000,)]  # nothing of what the first statement has read
slow.close()
other = connect()
rows("SELECT ndb_sql('CREATE TABLE c (id INT PRIMARY KEY)')", of=other)
refused(db, "SELECT * FROM c", "no such table")
rows("SELECT ndb_connect()")
assert rows("SELECT * FROM c") == []
EOF
}

# bats test_tags=long
@test "SQLite's shell; a cluster that is not there; a statement without one" {
  run sqlite3 :memory: ".load $NDB_BIN/ndb_sqlite" "SELECT ndb_connect('$NDB_CONNECTSTRING')" 'SELECT count(*) FROM t'
  [[ "$status" -eq 0 && "${lines[0]}" == *tables && "${lines[1]}" = 0 ]]
  run sqlite3 :memory: ".load $NDB_BIN/ndb_sqlite" "SELECT ndb_connect('127.0.0.1:$(free_port)')"
  [[ "$status" -eq 1 && "$output" == *"no management server answers"* ]]
  run sqlite3 :memory: ".load $NDB_BIN/ndb_sqlite" "SELECT ndb_sql('SELECT 1')"
  [[ "$status" -eq 1 && "$output" == *"SELECT ndb_connect("* ]]
}

@test "the Python program in docs/CLIENTS.md" {
  ndb-sql -e 'CREATE TABLE words (id INT PRIMARY KEY, name VARCHAR(50))'
  block_of CLIENTS python | sed 's/ t / words /' >"$DIR/example.py"
  [ "$(LD_LIBRARY_PATH=$NDB_BIN /usr/bin/python3 "$DIR/example.py")" = '8 eight' ]
}

@test "nothing commits that ROLLBACK TO or a failed statement has undone; ignored rows do not count" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE part (id INT PRIMARY KEY, v INT NOT NULL); INSERT INTO part VALUES (1, 1)')")
for sql in "BEGIN", "SAVEPOINT s", "DELETE FROM part", "ROLLBACK TO s": db.execute(sql)
refused(db, "SELECT ndb_sql('DELETE FROM part')", "between BEGIN and COMMIT")
db.execute("COMMIT")
refused(db, "INSERT INTO part VALUES (4, 4), (5, NULL)", "'v'")
db.execute("COMMIT")
assert rows("SELECT * FROM part") == [(1, 1)]
assert db.execute("INSERT OR IGNORE INTO part VALUES (1, 9), (2, 2)").rowcount == 1
db.commit()
EOF
}

@test "a date compares with a year or a month as its text does" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE days (d DATE PRIMARY KEY)')")
db.execute("INSERT INTO days VALUES ('2025-12-31'), ('2026-02-01'), ('2027-01-01')")
assert rows("SELECT d FROM days WHERE d >= '2026-01' AND d < '2027'") == [("2026-02-01",)]
EOF
}

@test "an open cursor gives each row once, whatever its loop changes, commits or rolls back" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE acc (id INT PRIMARY KEY, n INT, INDEX (n))')")
with db: db.executemany("INSERT INTO acc VALUES (?, 0)", [(i,) for i in range(300)])
for query in "SELECT id FROM acc", "SELECT id FROM acc WHERE n >= 0 ORDER BY n":
    for end in None, db.commit, db.rollback:
        db.execute("UPDATE acc SET n = n + 1 WHERE id < 100")
        seen = []
        for (i,) in db.execute(query):
            seen.append(i)
            db.execute("UPDATE acc SET n = n WHERE id = ?", (i,))
            if end and len(seen) == 150: end()
        db.commit()
        assert sorted(seen) == list(range(300)), (query, end, len(seen))
cursor = db.execute("SELECT id FROM acc")
db.execute("DELETE FROM acc")
assert len(cursor.fetchall()) <= 1  # Python has read one ahead
EOF
}

@test "short DECIMALs are numbers in every expression; keys find what equals them; rowid names one row for good" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE p (id INTEGER PRIMARY KEY, price DECIMAL(15,2) UNIQUE, u BIGINT UNSIGNED, day DATE UNIQUE)')")
rows("SELECT ndb_sql('CREATE TABLE q (name VARCHAR(9) PRIMARY KEY)')")
with db:
    db.execute("INSERT INTO p VALUES (1, '9.95', 100, '2020-03-01'), (2, 199, 5, NULL), (3, '9999999999999.99', 1, NULL)")
    db.execute("INSERT INTO q VALUES ('a'), ('b'), ('c')")
    db.execute("UPDATE p SET u = u")
assert rows("SELECT id FROM p GROUP BY id HAVING max(price) > 20 ORDER BY max(price) DESC") == [(3,), (2,)]
assert rows("SELECT id FROM p WHERE price < u") == [(1,)]
assert rows("SELECT ndb_sql('SELECT price FROM p WHERE id = 3')") == [("9999999999999.99",)]
for condition in "price = 9.95", "price = '9.950'", "id = '1.0'", "id = '1e0'", "day = '2020-03-01 00:00:00'", "rowid = 1":
    assert rows("SELECT id FROM p WHERE " + condition) == [(1,)], condition
[(number,)] = rows("SELECT rowid FROM q WHERE name = 'b'")
with db: db.execute("DELETE FROM q WHERE rowid = ?", (number,))
assert rows("SELECT name FROM q ORDER BY 1") == [("a",), ("c",)]
refused(db, "DROP TABLE p", "denied")
refused(db, "INSERT OR IGNORE INTO q VALUES ('a') RETURNING name", "OR IGNORE")
EOF
}

@test "the first numbered rows of a table may come from several clients at once" {
  python <<'EOF'
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier
rows("SELECT ndb_sql('CREATE TABLE first (id INT PRIMARY KEY AUTO_INCREMENT, v INT)')")
def insert(together):
    mine = connect()
    together.wait(30)
    with mine: mine.execute("INSERT INTO first (v) VALUES (1)")
for _ in range(10):
    with ThreadPoolExecutor(3) as pool: list(pool.map(insert, [Barrier(3)] * 3))
    assert rows("SELECT ndb_sql('SELECT count(*) FROM first')") == [(3,)]
    rows("SELECT ndb_sql('TRUNCATE TABLE first')")
EOF
}

@test "a busy session sees the names and defaults that another one has just changed" {
  python <<'EOF'
other = connect()
def sql(text, of=db): return rows("SELECT ndb_sql(?)", text, of=of)[0][0]
sql("CREATE TABLE s (id INT PRIMARY KEY, a INT DEFAULT 1)")
sql("INSERT INTO s (id) VALUES (1)")
sql("ALTER TABLE s ALTER COLUMN a SET DEFAULT 9", other)
sql("INSERT INTO s (id) VALUES (2)")
sql("ALTER TABLE s ALTER COLUMN a SET DEFAULT 20", other)
with db: db.execute("INSERT INTO s (id) VALUES (3)")
sql("ALTER TABLE s RENAME COLUMN a TO b", other)
assert sql("SELECT sum(b) FROM s") == 30
sql("ALTER TABLE s RENAME TO old; CREATE TABLE s (id INT PRIMARY KEY, b INT)", other)
sql("INSERT INTO s VALUES (4, 4)")
assert sql("SELECT count(*) FROM old", other) == 3
EOF
}

@test "definitions that would not mean what they say are refused" {
  python <<'EOF'
for column, words in [("t INT AS (id * 2)", "GENERATED"), ("t DATETIME DEFAULT CURRENT_DATE", "CURRENT_TIMESTAMP"),
                      ("t TIME CHECK ((t) - 1 > 0)", "unixepoch"), ("t TEXT UNIQUE", "t(100)")]:
    refused(db, f"SELECT ndb_sql('CREATE TABLE no (id INT PRIMARY KEY, {column})')", words)
rows("SELECT ndb_sql('CREATE TABLE yes (id INT PRIMARY KEY, t DATE CHECK (unixepoch(t) - id > 0), UNIQUE u (t)); ALTER TABLE yes DROP UNIQUE u')")
EOF
}

@test "a child of fork() connects again, and leaves its parent's connection alone" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE forked (id INT PRIMARY KEY, INDEX i (id)); INSERT INTO forked VALUES (1)')")
assert rows("SELECT * FROM forked WHERE id = 1") == [(1,)]
if os.fork() == 0:
    for sql in "SELECT * FROM forked", "DELETE FROM forked", "SELECT ndb_sql('SELECT 1')":
        refused(db, sql, "before fork")
        db.rollback()
    rows("SELECT ndb_connect()")
    with db: db.execute("INSERT INTO forked VALUES (2)")
    rows("SELECT ndb_sql('CREATE TABLE of_child (id INT PRIMARY KEY)')")
    db.close()
    sys.exit(0)
assert os.wait()[1] == 0
rows("SELECT ndb_sql('DROP TABLE of_child')")
assert rows("SELECT sum(id) FROM forked") == [(3,)]
EOF
}

@test "a trigger's INSERT does not take its defaults from the statement that fired it" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE fired (id INT PRIMARY KEY, a INT DEFAULT 5)')")
db.executescript("CREATE TEMP TABLE own (id, a); CREATE TEMP TRIGGER f AFTER INSERT ON own BEGIN INSERT INTO fired VALUES (new.id, new.a); END")
refused(db, "INSERT INTO own (id) VALUES (1)", "must give column 'a' a value")
db.rollback()
with db: db.execute("INSERT INTO own VALUES (2, 3)")
assert rows("SELECT * FROM fired") == [(2, 3)]
EOF
}

@test "CREATE TABLE .. AS keeps every digit that its query gives" {
  ndb-sql -e "CREATE TABLE narrow (id INT PRIMARY KEY, d DECIMAL(5,2), t DATETIME, f FLOAT);
    CREATE TABLE wide6 (id INT PRIMARY KEY, d DECIMAL(10,6), t DATETIME(6), f DOUBLE);
    INSERT INTO wide6 VALUES (2, 0.123456, '2020-01-01 23:59:59.999999', 0.123456789012)"
  n=0
  for query in 'SELECT * FROM narrow UNION ALL SELECT * FROM wide6' 'SELECT * FROM wide6 UNION SELECT * FROM narrow' \
    'SELECT id, round(d, id) r, d * f x FROM wide6'; do
    ndb-sql -e "CREATE TABLE made$((++n)) AS $query"
    diff <(ndb-sql --format=csv -e "$query") <(ndb-sql --format=csv -e "SELECT * FROM made$n")
  done
}

@test "a row with a new number neither replaces nor yields to one that another client has given that number" {
  python <<'EOF'
other = connect()
for n, (verb, key) in enumerate((v, k) for v in ("INSERT", "REPLACE", "INSERT OR IGNORE") for k in ("id", "w")):
    if (verb, key) == ("INSERT", "w"): continue  # an ordinary violation of a unique index
    rows("SELECT ndb_sql(?)", f"CREATE TABLE n{n} (id INT AUTO_INCREMENT UNIQUE, w INT, PRIMARY KEY ({key}))".replace(" UNIQUE", " UNIQUE" * (key == "w")))
    rows("SELECT ndb_connect()", of=other)
    for w in range(100):  # then its blocks have several numbers
        with db: last = db.execute(f"INSERT INTO n{n} (w) VALUES (?)", (w,)).lastrowid
    with other: other.executemany(f"INSERT INTO n{n} VALUES (?, ?)", [(last + i, -i) for i in range(1, 4)])
    for attempt in range(5):
        try:
            with db: db.execute(f"{verb} INTO n{n} (w) VALUES (100)")
            break
        except sqlite3.OperationalError as e:
            assert e.sqlite_errorname == "SQLITE_LOCKED", e
    assert rows(f"SELECT count(*) FROM n{n}") == [(104,)], (verb, key)
EOF
}

@test "a connection does not go on with the old names of columns; a default time is not in the future" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE y (id INT PRIMARY KEY, a INT, at DATETIME DEFAULT CURRENT_TIMESTAMP)')")
import time
for i in range(12):  # in every part of a second
    with db: db.execute("INSERT INTO y (id) VALUES (?)", (i,))
    assert rows("SELECT count(*) FROM y WHERE +at > datetime('now')") == [(0,)]
    time.sleep(0.09)
rows("SELECT ndb_sql('ALTER TABLE y RENAME a TO old; ALTER TABLE y ADD a INT')", of=connect())
refused(db, "INSERT INTO y (id, a) VALUES (99, 99)", "ndb_connect")
EOF
}

@test "a write by a key finds its row also when the cursor has to scan" {
  python <<'EOF'
for n, (kind, values) in enumerate([("INT", range(9)), ("VARBINARY(4)", [bytes([i]) for i in range(9)]),
                                    ("DATE", [f"2026-03-0{i + 1}" for i in range(9)])]):
    rows("SELECT ndb_sql(?)", f"CREATE TABLE k{n} (id INT PRIMARY KEY, u {kind} UNIQUE, v INT)")
    with db:
        db.executemany(f"INSERT INTO k{n} VALUES (?, ?, 0)", enumerate(values))
        for statement in f"UPDATE k{n} SET v = 1 WHERE u = ?", f"DELETE FROM k{n} WHERE u = ?":
            assert [db.execute(statement, (u,)).rowcount for u in reversed(values)] == [1] * 9, statement
EOF
}

@test "a name reaches the management server as it is" {
  ndb-sql -e "CREATE TABLE \"k'\" (id INT PRIMARY KEY); CREATE TABLE [k\"] (id INT PRIMARY KEY); CREATE TABLE [\"k'\"] (id INT PRIMARY KEY)"
  ndb-sql -e "DROP TABLE [k\"]; DROP TABLE [\"k'\"]; DROP TABLE IF EXISTS [k' ]; DROP TABLE IF EXISTS [ k']"
  ndb-sql -e "SELECT * FROM [k']"
}

@test "loading and connecting again keep what the program has; other statements do not disturb an INSERT" {
  python <<'EOF'
def sql(text): return rows("SELECT ndb_sql(?)", text)[0][0]
sql("PRAGMA durable = off")
db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
rows("SELECT ndb_connect(?)", os.environ["NDB_CONNECTSTRING"])
assert sql("PRAGMA durable") == 0
db.executescript("CREATE TEMP TABLE mine (a); INSERT INTO mine VALUES (1)")
sql("CREATE TABLE mine (a INT PRIMARY KEY)")
sql("DROP TABLE mine")
assert rows("SELECT * FROM mine") == [(1,)]
sql("CREATE TABLE held (id INT PRIMARY KEY, a INT DEFAULT 7)")
with db:
    db.execute("INSERT INTO held (id) VALUES (?)", (1,))
    paused = db.execute("INSERT INTO held VALUES (2, 7) RETURNING id")
    db.execute("INSERT INTO held (id) VALUES (?)", (3,))
    paused.fetchall()
cursor = db.execute("SELECT * FROM held")
sql("ALTER TABLE held ADD b INT DEFAULT 8")
cursor.close()
rows("SELECT ndb_connect()")
assert rows("SELECT DISTINCT a, b FROM held") == [(7, 8)]
bare = sqlite3.connect(":memory:")
bare.enable_load_extension(True)
bare.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
refused(bare, "CREATE VIRTUAL TABLE v USING ndb", "no cluster yet")
EOF
}

@test "after ndb_connect() to another cluster, statements of the schema go there" {
  first=$NDB_CONNECTSTRING
  REPLICAS=1 MEMORY=32M start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=60
  export SECOND=$NDB_CONNECTSTRING
  NDB_CONNECTSTRING=$first python <<'EOF' && ndb-sql -e 'SELECT * FROM twice' || failed=1
for cluster in os.environ["NDB_CONNECTSTRING"], os.environ["SECOND"]:
    rows("SELECT ndb_connect(?)", cluster)
    rows("SELECT ndb_sql('CREATE TABLE twice (id INT PRIMARY KEY)')")
EOF
  stop_cluster
  [ -z "${failed:-}" ]
}

@test "within a transaction, unique keys find what a table of SQLite's own finds, and in constant time" {
  python <<'EOF'
import random, time
columns = "(id INT PRIMARY KEY, u INT UNIQUE, w VARCHAR(4), x INT, UNIQUE (w, x))"
rows("SELECT ndb_sql(?)", "CREATE TABLE uq " + columns)
model = sqlite3.connect(":memory:")
model.execute("CREATE TABLE uq " + columns)
pick = random.Random(1).choice
for _ in range(3000):
    i, u, w, x = pick(range(12)), pick([None, *range(12)]), pick([None, "a", "b", ""]), pick(range(3))
    sql, *values = pick([("INSERT OR REPLACE INTO uq VALUES (?, ?, ?, ?)", i, u, w, x),
                         ("INSERT OR IGNORE INTO uq VALUES (?, ?, ?, ?)", i, u, w, x),
                         ("UPDATE OR IGNORE uq SET u = ? WHERE w = ? AND x = ?", u, w, x),
                         ("DELETE FROM uq WHERE u = ?", u), ("SELECT * FROM uq WHERE u = ?", u),
                         ("SELECT * FROM uq WHERE w = ? AND x = ?", w, x), ("SELECT * FROM uq ORDER BY id",)])
    agree(model, sql, values, pick, 20)
def seconds(first):
    began = time.process_time()
    for i in range(first, first + 1000):
        rows("INSERT OR REPLACE INTO uq VALUES (?, ?, NULL, NULL)", i, i)
        assert rows("SELECT id FROM uq WHERE u = ?", i) == [(i,)]
    return time.process_time() - began
took = [seconds(1000 * n) for n in range(1, 9)]
assert min(took[-2:]) < 3 * took[0], took
EOF
}

@test "within a transaction, ranges find what a table of SQLite's own finds, and in constant time" {
  python <<'EOF'
import random, time
columns = "(id INT PRIMARY KEY, a INT, w VARCHAR(4), x INT)"
model = sqlite3.connect(":memory:")
for sql in ["CREATE TABLE rg " + columns, "CREATE INDEX rg_a ON rg (a)", "CREATE INDEX rg_w ON rg (w DESC, a)"]:
    rows("SELECT ndb_sql(?)", sql), model.execute(sql)
pick = random.Random(1).choice
for _ in range(3000):
    i, a, w, x = pick(range(20)), pick([None, *range(8)]), pick([None, "a", "ab", "b", ""]), pick(range(3))
    op, way = pick(["=", "<", "<=", ">", ">=", "IS"]), pick(["", "DESC"])
    where, *values = pick([(f"a {op} ?", a), (f"w {op} ?", w), (f"w = ? AND a {op} ?", w, a), (f"x {op} ?", x),
                           ("a > ? AND a <= ?", x, a)])
    sql, *values = pick([("INSERT OR REPLACE INTO rg VALUES (?, ?, ?, ?)", i, a, w, x)] * 4 +
                        [(f"UPDATE rg SET a = (a + 3) % 8 WHERE {where}", *values),
                         (f"DELETE FROM rg WHERE {where} AND id % 3 = 0", *values),
                         (f"SELECT * FROM rg WHERE {where} ORDER BY id", *values),
                         (f"SELECT a FROM rg WHERE {where} ORDER BY a {way} LIMIT 5", *values)])
    agree(model, sql, values, pick, 30)
def seconds(first):
    began = time.process_time()
    for i in range(first, first + 500):
        rows("INSERT INTO rg VALUES (?, ?, NULL, 0)", i, i)
        assert db.execute("UPDATE rg SET x = 1 WHERE a = ?", (i,)).rowcount == 1
    return time.process_time() - began
took = [seconds(500 * n) for n in range(1, 9)]
assert min(took[-2:]) < 3 * took[0], took
EOF
}

@test "unnamed checks get names in a table with a long name" {
  name=$(printf 'ä%.0s' {1..62})
  ndb-sql -e "CREATE TABLE \"x$name\" (id INT PRIMARY KEY, CHECK (id > 0))"
}

@test "an order is kept when several texts equal one number; a query may ask for rowid alone" {
  python <<'EOF'
rows("SELECT ndb_sql(?)", "CREATE TABLE lo (id INT PRIMARY KEY, s VARCHAR(4), n INT, INDEX (s, n))")
db.executemany("INSERT INTO lo VALUES (?, ?, ?)", [(i, ["1", "01", "1.0", "x"][i % 4], 7 * i % 40) for i in range(1, 41)])
db.commit()
matching = sorted(7 * i % 40 for i in range(1, 41) if i % 4 != 3)
for way, expected in ("ASC", matching[0]), ("DESC", matching[-1]):
    assert rows(f"SELECT (SELECT n FROM lo WHERE s = o.id ORDER BY n {way} LIMIT 1) FROM lo o WHERE id = 1") == [(expected,)]
assert sorted(rows("SELECT rowid FROM lo")) == [(i,) for i in range(1, 41)]
assert len(rows("SELECT rowid FROM lo LIMIT 100 OFFSET 30")) == 10
EOF
}

@test "cascades follow a row that has moved: one that refers to itself, or twice to its parent; none leaves an orphan" {
  python <<'EOF'
import random
pick = random.Random(2).choice
model = sqlite3.connect(":memory:", isolation_level=None)
model.execute("PRAGMA foreign_keys = on")
db.isolation_level = None
for n, (own, kids) in enumerate((a, b) for a in ("CASCADE", "SET NULL") for b in ("CASCADE", "SET NULL", "RESTRICT")):
    tables = {f"p{n}": f"id INT PRIMARY KEY, u INT UNIQUE REFERENCES p{n} ON UPDATE {own} ON DELETE {own}",
              f"c{n}": f"id INT PRIMARY KEY, u INT REFERENCES p{n} (u) ON UPDATE {kids} ON DELETE CASCADE",
              f"d{n}": f"id INT REFERENCES p{n} ON UPDATE CASCADE ON DELETE CASCADE, "
                       f"u INT REFERENCES p{n} ON UPDATE CASCADE ON DELETE CASCADE, PRIMARY KEY (id, u)"}
    for name, columns in tables.items():
        rows("SELECT ndb_sql(?)", f"CREATE TABLE {name} ({columns})")
        model.execute(f"CREATE TABLE {name} ({columns})")
    for _ in range(400):
        a, b, t = pick(range(4)), pick(range(4)), pick(list(tables))
        sql = pick([f"INSERT INTO {t} VALUES ({a}, {b})", f"INSERT INTO {t} VALUES ({a}, {a})",
                    f"UPDATE p{n} SET id = {b} WHERE id = {a}", f"DELETE FROM {t} WHERE id = {a} AND u = {b}"])
        for engine in db, model:
            try:
                engine.execute(sql)
            except sqlite3.IntegrityError:
                pass
        for name in tables:
            everything = f"SELECT * FROM {name} ORDER BY 1, 2"
            assert rows(everything) == rows(everything, of=model), (sql, name, rows(everything), rows(everything, of=model))
EOF
}

@test "a condition under another collation than its column's finds the same rows with and without an index" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE ev (id INT PRIMARY KEY, at DATETIME, INDEX (at))')")
rows("SELECT ndb_sql('CREATE TABLE st (id INT PRIMARY KEY, s VARCHAR(30))')")
with db:
    db.execute("INSERT INTO ev VALUES (1, '2026-01-15 10:15:00')")
    db.execute("INSERT INTO st VALUES (1, '2026-01-15T10:15:00')")
assert rows("SELECT id FROM ev WHERE at GLOB '2026-01-1*'") == [(1,)]
assert rows("SELECT st.id FROM ev CROSS JOIN st ON ev.at = st.s") == [(1,)]
EOF
}
