#!/usr/bin/env bats
# Snapshots in ndb-sql and in the SQLite extension, beside other clients. The last tests change the cluster.
load sqlite

SNAPSHOT='START TRANSACTION WITH CONSISTENT SNAPSHOT'
values() { ndb-sql --format=tsv -e "$1" | grep -v '^x$'; }

@test "a sum over accounts is constant while money moves" {
  ndb-sql -e 'CREATE TABLE account (id INT PRIMARY KEY, iban INT UNIQUE, balance INT NOT NULL, INDEX (balance))'
  seq 200 | sed 's/.*/&,&000,100/' | ndb-import --table=account --quiet
  for teller in 1 2; do
    awk -v first=$((teller * 100 - 99)) 'BEGIN { for (i = 0; i < 100000; i++) { a = first + int(rand() * 100); b = first + int(rand() * 100)
      printf "UPDATE account SET balance = balance + (id = %d) * 7 - (id = %d) * 7 WHERE id IN (%d, %d);\n", a, b, a, b } }' >"$DIR/$teller.sql"
    ndb-sql --keep-going "$DIR/$teller.sql" >"$DIR/teller$teller.log" 2>&1 3>&- &
    echo $! >"$DIR/teller$teller.started"
  done
  sums="$SNAPSHOT; SELECT sum(balance) AS x FROM account;
    SELECT sum(balance) AS x FROM account WHERE balance >= -1000000;
    SELECT (SELECT sum(balance) FROM account WHERE id IN ($(seq -s, 1 2 40))) + (SELECT sum(balance) FROM account WHERE iban IN ($(seq -s, 2000 2000 40000)))
      + (SELECT sum(balance) FROM account WHERE id > 40) AS x;
    SELECT sum(id * balance) AS x FROM account; SELECT sum(id * balance) AS x FROM account; COMMIT"
  states=()
  has_seen_enough() {
    mapfile -t found < <(values "$sums")
    [[ ${found[*]::3} == '20000 20000 20000' && ${found[3]} == "${found[4]}" ]] || echo "${found[*]}" >>"$DIR/wrong"
    states[found[3]]=1
    [ "${#states[@]}" -ge 10 ]
  }
  PATIENCE=120 until_true has_seen_enough
  end_and_wait "$DIR"/teller?.started
  [ ! -e "$DIR/wrong" ] || { cat "$DIR/wrong"; false; }
}

@test "a snapshot refuses writes with one sentence" {
  for statement in 'INSERT INTO t VALUES (1, 1, NULL)' 'UPDATE t SET n = 1' 'DELETE FROM t' 'SELECT * FROM t FOR UPDATE' \
    'SELECT * FROM t WHERE id = 1 FOR SHARE'; do
    run ndb-sql -e "$SNAPSHOT; $statement"
    [[ $status -eq 1 && ${#lines[@]} -eq 1 && $output == *'a snapshot is read-only'* ]]
  done
  ndb-sql -e "start transaction read only, with consistent snapshot; CREATE TEMP TABLE kept AS SELECT * FROM t; ROLLBACK;
    START TRANSACTION; INSERT INTO t VALUES (3, 3, NULL); COMMIT"
  [ "$(values 'SELECT group_concat(id) AS x FROM t; DELETE FROM t')" = 3 ]
  for statement in "$SNAPSHOT, READ WRITE" 'START TRANSACTION WITH SNAPSHOT' "$SNAPSHOT; $SNAPSHOT" "$SNAPSHOT; DROP TABLE t"; do
    run ndb-sql -e "$statement"
    [[ $status -eq 1 && ${#lines[@]} -eq 1 ]]
  done
}

@test "a program's snapshot keeps rows, indexes and long values, and ends with its transaction" {
  ndb-sql -e 'CREATE TABLE doc (id INT PRIMARY KEY, u VARCHAR(9) COLLATE utf8mb4_general_ci UNIQUE, n INT, body BLOB, INDEX (n))' \
    -e 'CREATE TABLE rate (k VARCHAR(9) COLLATE utf8mb4_general_ci PRIMARY KEY, v INT) FULLY_REPLICATED=1'
  python <<'EOF'
other = connect()
with other:
    other.executemany("INSERT INTO doc VALUES (?, ?, ?, ?)", [(i, f"u{i}", -i, os.urandom(100_000 * (i < 2))) for i in range(100)])
    other.execute("INSERT INTO rate VALUES ('Eur', 1)")
queries = ["SELECT * FROM doc ORDER BY +id", "SELECT * FROM doc WHERE id = 1", "SELECT id FROM doc WHERE id = 500",
           "SELECT id, n FROM doc WHERE u = 'U7'", "SELECT id FROM doc WHERE n > -20 ORDER BY n DESC", "SELECT count(*) FROM doc",
           "SELECT count(*) FROM doc a JOIN doc b ON b.id = -a.n", "SELECT * FROM rate WHERE k = 'eur'", "SELECT * FROM rate"]
before = [rows(q) for q in queries]
rows("SELECT ndb_snapshot()")
with other:
    other.execute("UPDATE doc SET body = ?, n = 5 WHERE id = 1", (os.urandom(90_000),))
    other.execute("DELETE FROM doc WHERE id = 0 OR id BETWEEN 7 AND 12")
    other.execute("INSERT INTO doc VALUES (500, 'u7', -3, NULL)")
    other.execute("UPDATE rate SET k = 'EUR', v = 2")
assert [rows(q) for q in queries] == before
for table in "account", "bank", "doc", "rate":
    refused(db, f"DELETE FROM {table}" if table != "bank" else "INSERT INTO bank VALUES (1, 1)", "read-only")
db.execute("CREATE TABLE mine AS SELECT id FROM account")
db.execute("INSERT INTO mine SELECT id FROM account")
assert [rows(q) for q in queries] == before
pending = db.execute("SELECT id, body FROM doc ORDER BY n")
first = next(pending)
db.commit()
assert all(rows(q) != old for q, old in zip(queries, before))
assert [first] + list(pending) == [(r[0], r[3]) for r in reversed(before[0])]
with db:
    db.execute("UPDATE rate SET v = 3")
    refused(db, "SELECT ndb_snapshot()", "changed or locked")
db.execute("BEGIN")
rows("SELECT ndb_snapshot()")
db.rollback()
with db:
    db.execute("UPDATE rate SET v = 4")
EOF
}

@test "a snapshot fails for a table that is truncated, rebuilt or dropped, and goes on for others" {
  ndb-sql -e 'CREATE TABLE a (id INT PRIMARY KEY, v INT); CREATE TABLE b (id INT PRIMARY KEY, v INT); CREATE TABLE c (id INT PRIMARY KEY, v INT)' \
    -e 'INSERT INTO a VALUES (1, 1); INSERT INTO b VALUES (1, 1); INSERT INTO c VALUES (1, 1)'
  python <<'EOF'
other = connect()
rows("SELECT ndb_snapshot()")
rows("SELECT ndb_sql('TRUNCATE a; ALTER TABLE b MODIFY v BIGINT; DROP TABLE c; UPDATE rate SET v = 9; ALTER TABLE rate ADD z INT')", of=other)
for table in "abc":
    for query in "SELECT * FROM {} WHERE id = 1", "SELECT * FROM {}", "SELECT count(*) FROM {}":
        refused(db, query.format(table), "after the snapshot began")
assert rows("SELECT k, v FROM rate") == [("EUR", 4)]
EOF
}

@test "a snapshot fails when it outlives the free memory, but not with one data node" {
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, data VARBINARY(25000))'
  python <<'EOF'
import signal
other = connect()
def write_all(count=500):
    for first in range(0, count, 50):
        with other:
            other.executemany("INSERT OR REPLACE INTO wide VALUES (?, ?)", [(i, os.urandom(25000)) for i in range(first, first + 50)])
write_all()
rows("SELECT ndb_snapshot()")
write_all()
assert rows("SELECT count(*) FROM wide") == [(500,)]
db.rollback()
write_all(900)
rows("SELECT ndb_snapshot()")
write_all(900)
refused(db, "SELECT count(*) FROM wide", "too many rows changed")
db.rollback()
with other:
    other.execute("DELETE FROM wide WHERE id >= 500")
rows("SELECT ndb_snapshot()")
first = rows("SELECT data FROM wide WHERE id < 50 ORDER BY id")
write_all(50)
os.kill(int(open(os.environ["DIR"] + "/node2.started").read()), signal.SIGKILL)
assert rows("SELECT data FROM wide WHERE id < 50 ORDER BY id") == first
db.rollback()
rows("SELECT ndb_snapshot()")
assert rows("SELECT count(*) FROM wide") == [(500,)]
EOF
}
