#!/usr/bin/env bats
# LOCK TABLES holds on every server and for every other client, and ends with its owner. A client's lease lasts 4 s here.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql --sql-servers=2 --set=HeartbeatIntervalDbApi=1000; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq, 0 FROM seq_1_to_8; CREATE TABLE other LIKE t"
}
teardown() {
  kill -CONT "$(sql_server)" || true
  close_session
}

sql_server() { head -n 1 "$DIR/box/sql/1.pid"; }
waits() { fails 2 "SET lock_wait_timeout = 0; $1" 1205; }

@test "a read lock keeps writers and definitions waiting, and a write lock also readers" {
  open_session 1
  [ "$(say "LOCK TABLES t READ")" = "" ]
  gives 2 "LOCK TABLES t READ; SELECT count(*) FROM t LOCK IN SHARE MODE; UNLOCK TABLES; INSERT INTO other VALUES (1, 1)" 8
  gives 2 "BEGIN; INSERT INTO other SELECT id + 100, n FROM t; SELECT row_count(); ROLLBACK" 8
  for statement in "UPDATE t SET n = 1" "LOCK TABLES t WRITE" "ALTER TABLE t ADD c INT" "TRUNCATE t" "DROP TABLE t" \
    "RENAME TABLE t TO u"; do waits "$statement"; done
  [ "$(say "LOCK TABLES t WRITE; UPDATE t SET n = 1; SELECT sum(n) FROM t")" = 8 ]
  waits "SELECT * FROM t WHERE id = 1"
  waits "LOCK TABLES t READ"
  begin 2 "BEGIN; UPDATE other SET n = 2; UPDATE t SET n = n * 10; COMMIT; SELECT sum(n) FROM t"
  until_waiting 2
  [ "$(say "UPDATE t SET n = n + 1; UNLOCK TABLES")" = "" ]
  outcome
  [ "$OUTCOME" = 160 ]
}

@test "the data nodes hold back other programs" {
  open_session 1
  [ "$(say "LOCK TABLES t WRITE")" = "" ]
  for statement in "INSERT INTO $DB.t VALUES (9, 9)" "SELECT count(*) FROM $DB.t" "DROP TABLE $DB.t"; do
    run timeout --signal=KILL 1 ndb-sql -e "$statement"
    [ "$status" -eq 137 ]
  done
  [ "$(say "SELECT count(*) FROM t; UNLOCK TABLES")" = 8 ]
  ndb-sql -e "INSERT INTO $DB.t VALUES (9, 9)"
}

@test "a lock waits for the transactions that use its table, which can go on, and for no others" {
  open_session 2
  [ "$(say "BEGIN; INSERT INTO other VALUES (1, 1)")" = "" ]
  on 1 "LOCK TABLES t WRITE"
  [ "$(say "UPDATE t SET n = 1 WHERE id = 1")" = "" ]
  begin 1 "LOCK TABLES t READ; SELECT sum(n) FROM t"
  until_waiting 1
  [ "$(say "UPDATE t SET n = 2; COMMIT")" = "" ]
  outcome
  [ "$OUTCOME" = 16 ]
}

@test "a transaction for which a write lock waits can still read the table" {
  open_session 2
  [ "$(say "BEGIN; UPDATE t SET n = 1 WHERE id = 1")" = "" ]
  begin 1 "LOCK TABLES t WRITE; SELECT sum(n) FROM t"
  until_true waits "SELECT * FROM t"
  [ "$(say "SELECT sum(n) FROM t; SELECT n FROM t WHERE id IN (2, 3); UPDATE t SET n = 2; COMMIT")" = "1;0;0" ]
  outcome
  [ "$OUTCOME" = 16 ]
}

@test "KILL ends both kinds of waits" {
  open_session 1
  [ "$(say "LOCK TABLES t WRITE")" = "" ]
  for statement in "LOCK TABLES t READ" "DELETE FROM t"; do
    begin 2 "$statement"
    until_waiting 2
    on 2 "KILL QUERY $(on 2 "SELECT id FROM information_schema.processlist WHERE info = '$statement'")"
    outcome
    [[ $OUTCOME == "ERROR 1317 "* ]]
  done
}

@test "the owner can alter, copy, truncate and drop its tables" {
  open_session 1
  [ "$(say "LOCK TABLES t WRITE, other WRITE; ALTER TABLE t ADD c INT DEFAULT 3; ALTER TABLE t MODIFY n BIGINT;
    ALTER TABLE t ADD d INT AS (c + 1) STORED; SELECT sum(d) FROM t; TRUNCATE other")" = 32 ]
  [[ $(say "ALTER TABLE t ADD UNIQUE (c)") == "ERROR 1062 "* ]]
  waits "SELECT * FROM t"
  waits "SELECT * FROM other"
  [ "$(say "DROP TABLE t, other")" = "" ]
  on 2 "SET lock_wait_timeout = 30; CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)"
}

@test "a lock ends with its session, and with the lease of a server that hangs" {
  open_session 1
  [ "$(say "LOCK TABLES t WRITE")" = "" ]
  freeze "$(sql_server)"
  on 2 "UPDATE t SET n = 1"
  kill -CONT "$(sql_server)"
  lock_is_lost() { [[ $(say "UPDATE t SET n = n") == *"lost its lock"* ]]; }
  until_true lock_is_lost
  [ "$(say "UNLOCK TABLES; LOCK TABLES t WRITE; SELECT sum(n) FROM t")" = 8 ]
  close_session
  on 2 "UPDATE t SET n = 2"
}

@test "a lock outlasts a restart of each data node, and needs no management server" {
  open_session 1
  until_voters 3
  [ "$(say "LOCK TABLES t WRITE")" = "" ]
  for node in 1 2; do ndb-mgm restart "$node" --wait; done
  waits "UPDATE t SET n = 1"
  until_voters 3
  kill_server ndb_49
  [ "$(say "UPDATE t SET n = 1; UNLOCK TABLES; LOCK TABLES other WRITE")" = "" ]
  gives 2 "SELECT sum(n) FROM t" 8
  waits "SELECT * FROM other"
  start_again
}
