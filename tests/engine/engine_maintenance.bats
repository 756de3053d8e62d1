#!/usr/bin/env bats
# Planned work beside transactions that never retry.
load ../cli/cluster
load engine
load engine_beside

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() {
  new_database
  ndb-config set DrainTimeout=600000 >/dev/null
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq, 0 FROM seq_1_to_100"
}
add_bulk() { on 1 'CREATE TABLE bulk (id INT PRIMARY KEY, pad VARCHAR(1000))'; }
teardown() { close_session; }

# It makes a transaction too large for a replay.
BULK='INSERT INTO bulk SELECT seq, repeat(seq MOD 10, 1000) FROM seq_1_to_5000; DELETE FROM bulk'

why_says() { ndb-mgm why | grep -E "$1"; }

# waits_for_session COMMAND..: it names the session's transaction and waits for it, while other sessions go on.
waits_for_session() {
  local connection
  connection=$(say "BEGIN; $BULK; UPDATE t SET n = n + 1 WHERE id < 20; SELECT connection_id()")
  "$@" >"$DIR/said" 2>&1 3>&- &
  until_true why_says "waits for transaction [0-9]+ of SQL connection $connection"
  until_true grep -q "of SQL connection $connection" "$DIR/said"
  on 2 "BEGIN; UPDATE t SET n = n + 1 WHERE id = 90; UPDATE t SET n = n - 1 WHERE id = 91; COMMIT"
  [ "$(say "UPDATE t SET n = n - 1 WHERE id BETWEEN 21 AND 39; COMMIT")" = "" ]
  wait $!
  gives 2 'SELECT count(*), sum(n) FROM t' '100 0'
}

@test "a restart waits for a transaction that is too large for a replay" {
  add_bulk
  open_session 1
  waits_for_session ndb-mgm restart 1 --wait
}

@test "a restart waits for a transaction with too many savepoints for a quick replay" {
  open_session 1
  BULK=$(for n in {1..1500}; do echo -n "SAVEPOINT s$n; UPDATE t SET n = $((n % 2)) WHERE id = 7; "; done; echo 'DO 1') \
    waits_for_session ndb-mgm restart 1 --wait
}

@test "a transaction that is too large is ended and named if it outlasts DrainTimeout" {
  add_bulk
  ndb-config set DrainTimeout=1000
  open_session 1
  connection=$(say "BEGIN; $BULK; UPDATE t SET n = 1; SELECT connection_id()")
  run ndb-mgm restart 2 --wait
  [[ $status -eq 0 && $output == *"the stop of node 2 has ended transaction "*" of SQL connection $connection,"* ]]
  ndb-mgm restart 1 --wait # so that its coordinator has forgotten it, whichever node that was
  [[ $(say "INSERT INTO t VALUES (0, 1); SHOW WARNINGS") == "ERROR 1213 "*DrainTimeout* ]]
  gives 2 'SELECT sum(n) FROM t' 0
}

@test "rolling restarts wait neither for an idle transaction nor for a snapshot, and both outlast them" {
  on 1 "CREATE TABLE cold (id INT PRIMARY KEY, body VARCHAR(900)) STORAGE DISK SELECT seq AS id, repeat('a', 900) AS body
    FROM seq_1_to_300; ALTER TABLE t ADD INDEX by_n (n)"
  open_session 1
  [ "$(say "BEGIN; SELECT sum(n) FROM t; UPDATE t SET n = 1000 WHERE id = 1")" = 0 ]
  for _ in 1 2; do
    on 2 "UPDATE t SET n = n + 1 WHERE id BETWEEN 50 AND 90; DELETE FROM t WHERE id > 95; INSERT INTO t VALUES (200, 7);
      UPDATE cold SET body = repeat('b', 800)"
    ndb-mgm rolling-restart
  done
  [ "$(say "SELECT count(*), sum(n) FROM t; SELECT count(*) FROM t FORCE INDEX (by_n) WHERE n < 9")" = '100 1000;99' ]
  [ "$(say "SELECT count(*) FROM cold WHERE body = repeat('a', 900); COMMIT")" = 300 ]
  gives 2 'SELECT count(*), sum(n) FROM t' '96 1089'
}

@test "ALTER TABLE does not wait for a transaction on another table, which then obeys the new rules" {
  open_session 2
  [ "$(say "CREATE TABLE other (n INT); UPDATE t SET n = id; BEGIN; INSERT INTO other VALUES (1)")" = "" ]
  on 1 'ALTER TABLE t ADD UNIQUE (n); ALTER TABLE t MODIFY n BIGINT'
  [[ $(say "INSERT INTO t VALUES (0, 1)") == "ERROR 1062 "* ]]
  [ "$(say "INSERT INTO t VALUES (0, 0); COMMIT; SELECT count(*) FROM t, other")" = 101 ]
}

@test "changes of indexes and of storage fail no transaction of its own server" {
  on 1 "INSERT INTO t SELECT seq, 0 FROM seq_101_to_5000"
  writers=()
  for k in 1 2 3 4; do
    on 1 "$(yes "BEGIN; UPDATE t SET n = n + 1 WHERE id = $k; DO SLEEP(0.0$k); UPDATE t SET n = n + 1 WHERE id = $k; COMMIT;" |
      head -n 100)" 3>&- &
    writers+=($!)
  done
  for change in 'ADD INDEX i1 (n)' 'ADD c INT, ADD INDEX i2 (n)' 'RENAME INDEX i2 TO i3' 'STORAGE DISK' 'STORAGE MEMORY' \
    'DROP INDEX i1, ADD INDEX i1 (n, c)' 'ADD UNIQUE (c), ADD INDEX (c, n)'; do
    on 1 "DO SLEEP(0.1); ALTER TABLE t $change, LOCK=NONE; DO (SELECT count(*) FROM t FORCE INDEX (i1) WHERE n = 1)"
  done
  for writer in "${writers[@]}"; do wait "$writer"; done
  gives 2 'SELECT count(*) FROM t FORCE INDEX (i3) WHERE n = 200' 4
}

@test "ndb_allow_copying_alter_table = OFF refuses only a blocking copy that was not asked for" {
  local off='SET ndb_allow_copying_alter_table = OFF'
  for change in 'TABLE t ADD c INT AS (n) STORED, LOCK=SHARED' 'IGNORE TABLE t ADD CHECK (n < 9)' 'TABLE t ENGINE=InnoDB'; do
    fails 1 "$off; ALTER $change" 1846 ALGORITHM=COPY
  done
  on 1 "$off; ALTER TABLE t MODIFY n BIGINT; ALTER TABLE t ADD c INT AS (id) STORED, ALGORITHM=COPY, LOCK=SHARED;
        ALTER TABLE t ADD CHECK (c > 0)"
  gives 2 'SELECT sum(c) FROM t' 5050
}

@test "a scan of an index at READ UNCOMMITTED outlasts a restart beside inserts" {
  on 1 "CREATE TABLE w (id INT PRIMARY KEY, pad CHAR(200)) SELECT seq AS id, repeat('x', 200) AS pad FROM seq_1_to_30000"
  open_session 1
  [ "$(say "SELECT get_lock('scan', 0)")" = 1 ]
  on 1 "SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED;
    SELECT pad, if(id = 2, get_lock('scan', 600), 0) FROM w FORCE INDEX (PRIMARY) WHERE id >= 0 ORDER BY id" >"$DIR/rows" 3>&- &
  until_true gives 1 "SELECT count(*) FROM information_schema.processlist WHERE state = 'User lock'" 1
  on 2 "INSERT INTO w VALUES (0, '')"
  ndb-mgm restart 1 --wait
  say "DO release_lock('scan')"
  wait $!
  [ "$(wc -l <"$DIR/rows")" -eq 30000 ]
}

@test "many LIKEs on long texts give InnoDB's rows" {
  local terms
  terms=$(printf "body LIKE '%%ü%s.%%' OR " {1..20})0
  like innodb <<SQL
CREATE TABLE a (id INT PRIMARY KEY, k INT, body TEXT, KEY (k)) COLLATE utf8mb4_unicode_ci;
INSERT INTO a SELECT seq, seq % 3, concat(repeat('ü', seq % 7 * 900), seq, '.') FROM seq_1_to_90;
SELECT id FROM a WHERE $terms ORDER BY id;
SELECT count(*), sum($terms) FROM a;
SELECT count(*) FROM a FORCE INDEX (k) WHERE k IN (1, 2) AND ($terms);
SQL
}

@test "growing and shrinking wait for a large transaction, and a sequence spreads like a table" {
  gives 1 'CREATE SEQUENCE s; SELECT nextval(s)' 1
  ndb-sandbox add --nodes=2 --dir="$DIR/box" 3>&-
  ndb-nodegroup create --nodes=3,4
  gives 1 'ALTER TABLE s ALGORITHM=INPLACE, REORGANIZE PARTITION; SELECT nextval(s)' 2
  gives 2 'SELECT nextval(s); DROP SEQUENCE s' 3
  gives 1 'SHOW TABLES' t
  add_bulk
  open_session 1
  waits_for_session ndb-reorg start --all --wait
  waits_for_session ndb-reorg start --all --drain=1 --wait

  ndb-reorg start --table="$DB.t" --rate=1
  until_true why_says copying
  connection=$(say "BEGIN; UPDATE t SET n = n + 1; SELECT connection_id()")
  ndb-mgm restart 49 --wait
  until_true ndb-reorg set --rate=0
  until_true why_says "job [0-9]+ waits for transaction [0-9]+ of SQL connection $connection"
  ndb-config set DrainTimeout=1000
  ndb-reorg wait
  [[ $(say COMMIT) == "ERROR 1213 "* ]]

  ndb-config set DrainTimeout=600000
  on 1 "ALTER TABLE t COMMENT 'NDB_TABLE=FULLY_REPLICATED=1'"
  say "BEGIN; $BULK; UPDATE t SET n = 1"
  ndb-reorg start --all --drain=1 --wait 3>&- &
  until_true why_says "of SQL connection $connection"
  [ "$(say COMMIT)" = "" ]
  wait $!
}
