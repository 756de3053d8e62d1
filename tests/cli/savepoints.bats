#!/usr/bin/env bats
# Failed statements, savepoints and locking clauses in ndb-sql and in ndb_sqlite.so.
load sqlite

ids() { ndb-sql --format=csv -e "SELECT id FROM $1 ORDER BY id" | tail -n +2 | tr -d '\r' | tr '\n' ' '; }

@test "a script stops at its first error, unless it asks to keep its transaction" {
  ndb-sql -e 'CREATE TABLE s (id INT PRIMARY KEY)'
  local script='BEGIN; INSERT INTO s VALUES (1); INSERT INTO s VALUES (2), (1); INSERT INTO s VALUES (3); COMMIT'
  run ndb-sql -e "$script"
  [[ $status -eq 1 && $output == *"error 630"*"rolled back" ]]
  [ "$(ids s)" = '' ]
  run ndb-sql --keep-transaction -e "$script"
  [[ $status -eq 1 && $output == *"error 630"* && $output != *"rolled back"* ]]
  [ "$(ids s)" = '1 3 ' ]
  # RELEASE ends a transaction that SAVEPOINT has begun, also one that has failed.
  run ndb-sql --keep-going -e 'SAVEPOINT a; INSERT INTO s VALUES (4), (1); SAVEPOINT "A"; RELEASE a;
    INSERT INTO s VALUES (5); RELEASE SAVEPOINT a; INSERT INTO s VALUES (6)'
  [ "$(ids s)" = '1 3 6 ' ]
}

@test "random statements and savepoints in the extension agree with a table of SQLite" {
  python <<'EOF'
import random
table = "CREATE TABLE {} (id INT PRIMARY KEY, u INT UNIQUE, n INT NOT NULL CHECK (n < 90))"
model = sqlite3.connect(":memory:")
for name in "r1", "r2":
    rows("SELECT ndb_sql(?)", table.format(name) + f"; CREATE INDEX {name}_n ON {name} (n)")
    model.execute(table.format(name))
db.isolation_level = model.isolation_level = None
pick = random.Random(1)
def outcome(of, sql):
    try:
        return of.execute(sql).fetchall()
    except sqlite3.Error:
        return "failed"
failures = 0
for _ in range(400):
    t, k = pick.choice(["r1", "r2"]), pick.randrange(12)
    values = lambda most: ", ".join(f"({pick.randrange(12)}, {pick.randrange(30)}, {pick.randrange(most)})" for _ in range(3))
    sql = pick.choice([
        f"INSERT INTO {t} VALUES {values(100)}", f"INSERT OR FAIL INTO {t} VALUES {values(100)}",
        f"INSERT OR REPLACE INTO {t} VALUES {values(100)}", f"INSERT OR IGNORE INTO {t} VALUES {values(90)}",
        f"UPDATE {t} SET n = n + 9 WHERE id > {k}", f"UPDATE {t} SET id = {pick.randrange(12)} WHERE id = {k}",
        f"DELETE FROM {t} WHERE id % 3 = {k % 3}", f"SAVEPOINT s{k % 3}", f"SAVEPOINT s{k % 3}", f"ROLLBACK TO s{k % 3}",
        f"ROLLBACK TO s{k % 3}", f"RELEASE s{k % 3}", pick.choice(["BEGIN", "BEGIN", "COMMIT", "ROLLBACK"])])
    expected = outcome(model, sql)
    failures += expected == "failed"
    assert outcome(db, sql) == expected, sql
    query = pick.choice([f"SELECT * FROM {t} WHERE n >= 0 ORDER BY n, id", f"SELECT * FROM {t} WHERE u = {k}"])
    assert rows(query) == rows(query, of=model), (sql, query)
assert failures > 50
db.commit(), model.commit()
for query in "SELECT * FROM r1 ORDER BY id", "SELECT * FROM r2 ORDER BY id":
    assert rows(query, of=connect()) == rows(query, of=model)
EOF
}

@test "a comment is the extension's locking clause" {
  python <<'EOF'
rows("SELECT ndb_sql('CREATE TABLE jobs (id INT PRIMARY KEY, due DOUBLE, kind VARCHAR(9))')")
due = 0.1 + 0.2
with db: db.executemany("INSERT INTO jobs VALUES (?, ?, ?)", [(i, due, "ab"[i % 2]) for i in range(1, 7)])
other, third = connect(), connect()
take = "SELECT id FROM jobs WHERE due = ? AND upper(kind) = ? ORDER BY id LIMIT ? /*+ FOR UPDATE SKIP LOCKED */"
unlocked = lambda: [i for i, in rows("SELECT /*+ for update skip locked */ id FROM jobs ORDER BY id", of=third)]
db.execute("BEGIN"), other.execute("BEGIN")
assert rows(take, due, "A", 1) == [(2,)]
assert rows(take, due, "A", 1, of=other) == [(4,)]
assert rows("SELECT count(kind), '/*+ FOR UPDATE */' FROM jobs -- /*+ FOR UPDATE */")[0][0] == 6
assert unlocked() == [1, 3, 5, 6]
other.execute("DELETE FROM jobs WHERE id = 4")
refused(other, "SELECT * FROM jobs WHERE id = 2 /*+ FOR SHARE NOWAIT */", "NOWAIT")
refused(other, "SELECT * FROM jobs /*+ FOR UPDATE SKIP */", "locking clause")
other.commit(), db.rollback()
soon(lambda: unlocked() == [1, 2, 3, 5, 6])
EOF
}

@test "workers of a queue do each job once" {
  ndb-sql -e 'CREATE TABLE queue (id INT PRIMARY KEY, done INT NOT NULL DEFAULT 0);
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 60) INSERT INTO queue (id) SELECT i FROM n'
  python <<'EOF'
from concurrent.futures import ThreadPoolExecutor
def work(_):
    mine, taken = connect(), []
    for _ in range(61):
        mine.execute("BEGIN")
        for job, in rows("SELECT id FROM queue WHERE done = 0 ORDER BY id LIMIT 1 /*+ FOR UPDATE SKIP LOCKED */", of=mine):
            mine.execute("UPDATE queue SET done = done + 1 WHERE id = ?", (job,))
            taken.append(job)
        mine.commit()
    return taken
assert sorted(sum(ThreadPoolExecutor(4).map(work, range(4)), [])) == list(range(1, 61))
assert rows("SELECT min(done), max(done) FROM queue") == [(1, 1)]
EOF
}
