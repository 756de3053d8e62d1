#!/usr/bin/env bats
# A crash in or after a definition loses no rows, and a server's recovery spares what others have done since.
# shellcheck disable=SC2016 # backquotes are SQL's
load ../cli/cluster
load engine
load engine_beside
load engine_compare
load engine_traffic

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

innodb_table() { on 1 "CREATE TABLE $1 (id INT PRIMARY KEY) ENGINE=InnoDB SELECT seq id FROM seq_1_to_$2"; }
# until_running COUNT CONDITION: about the process list of server 1.
until_running() { until_true gives 1 "SELECT count(*) FROM information_schema.processlist WHERE $2" "$1" >/dev/null; }
in_background() { { on 1 "$1" || true; } >/dev/null 2>&1 3>&- & }
# Leaves an ALTER TABLE between its complete copy and the exchange of the tables.
hold_engine_change() {
  innodb_table t 100
  begin_until rename.before_commit 1 'ALTER TABLE t ENGINE=NDB'
}
# survives STATEMENTS TABLE ROWS: the data nodes die as soon as the statements return.
survives() {
  local nodes
  mapfile -t nodes < <(cat "$DIR"/box/ndb_[12].pid)
  on 1 "$1"
  kill -KILL "${nodes[@]}"
  for node in "${nodes[@]}"; do until_true gone "$node"; done
  start_again
  until_true on 2 "SELECT count(*) FROM $2"
  gives 2 "SELECT count(*) FROM $2" "$3"
}

@test "a table that has moved from InnoDB survives a crash of all data nodes" {
  innodb_table t 100
  survives 'ALTER TABLE t ENGINE=NDB' t 100
}

@test "a server that dies leaves no sequence without its row, no database of its own, and no half of a RENAME" {
  compare_sql /dev/stdin <<'SQL'
--session a on 1: CREATE SEQUENCE s
--kill a at change.committed
--session a on 1: CREATE DATABASE ${db}_2
--kill a at change.before_commit
--before CREATE TABLE x (id INT PRIMARY KEY); CREATE TABLE z LIKE x; CREATE TRIGGER g BEFORE UPDATE ON x FOR EACH ROW DO 1
--session a on 1: RENAME TABLE x TO y, z TO x
--kill a at change.committed
SQL
}

@test "rows that were copied survive a crash of all data nodes once their source has gone" {
  for verb in DROP TRUNCATE; do
    on 1 "CREATE OR REPLACE TABLE old SELECT seq FROM seq_1_to_100; CREATE OR REPLACE TABLE new LIKE old"
    survives "INSERT INTO new SELECT * FROM old; $verb TABLE old" new 100
  done
}

# bats test_tags=long
@test "a copy in parts survives such a crash, and so does one by CREATE TABLE .. SELECT" {
  innodb_table t 120000
  survives 'ALTER TABLE t ENGINE=NDB, RENAME TO u' u 120000
  innodb_table t 100
  survives 'CREATE TABLE v SELECT * FROM t; DROP TABLE t' v 100
}

@test "recovery completes a change of the engine, and drops nothing that others have created" {
  hold_engine_change
  # DROP DATABASE waits for this lock after it has written its entry to the DDL log.
  on 1 'CREATE DATABASE stage; CREATE TABLE stage.kept (id INT PRIMARY KEY)'
  in_background 'LOCK TABLES mysql.event WRITE; DO sleep(600)'
  until_running 1 "state = 'User sleep'"
  in_background 'DROP DATABASE stage'
  until_running 1 "state = 'Waiting for table metadata lock'"
  kill_server sql/1
  on 2 'CREATE DATABASE stage CHARSET cp1251; CREATE TABLE stage.kept (id INT PRIMARY KEY) SELECT 5 id'
  start_again
  for server in 1 2; do
    DB=stage gives "$server" 'SELECT id, @@character_set_database FROM kept' '5 cp1251'
    until_true gives "$server" 'SHOW TABLES; SELECT count(*) FROM t' 't;100'
  done
}

copies() { [ "$(ndb-sql --database="$DB" -e 'SHOW TABLES' | grep -c 'mysql50##sql-alter')" = "$1" ]; }

@test "the copy of a table that a dead server was moving into the cluster ends with its lease" {
  innodb_table t 100
  begin_until copy.filled 1 'ALTER TABLE t ENGINE=NDB'
  copies 1
  gives 2 'SHOW TABLES' ''
  kill_server sql/1
  until_true copies 0
  start_again
  gives 1 'SELECT count(*) FROM t' 100
}

@test "a table that a killed server was moving to InnoDB stays in the cluster, with what others have written since" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY) SELECT seq id FROM seq_1_to_100; CREATE TABLE u SELECT * FROM t'
  open_session 1
  say 'BEGIN; SELECT count(*) FROM t, u'
  in_background 'ALTER TABLE t ENGINE=InnoDB'
  in_background 'ALTER TABLE u ENGINE=InnoDB, RENAME TO v'
  until_running 2 "state = 'Waiting for table metadata lock'"
  kill_server sql/1
  on 2 'INSERT INTO t VALUES (101); INSERT INTO u VALUES (101)'
  start_again
  for server in 1 2; do
    gives "$server" 'SHOW TABLES; SELECT count(*) FROM t; SELECT count(*) FROM u' 't;u;101;101'
  done
  gives 1 "SELECT count(*) FROM information_schema.innodb_sys_tables WHERE name LIKE '$DB/%'" 0
  [ -z "$(find "$DIR/box/sql/1" -name 'ndb_departure*')" ]
}

# bats test_tags=long
@test "recovery drops an incomplete copy, and spares the tables of a CREATE and a RENAME" {
  innodb_table t 100
  on 1 'CREATE TABLE old (id INT PRIMARY KEY)'
  until_voters 3
  # A prepared transaction keeps its row lock without a lock on the table, so the copy stops at this row.
  on 1 "XA START 'x'; DELETE FROM t WHERE id = 50; XA END 'x'; XA PREPARE 'x'"
  in_background 'SET innodb_lock_wait_timeout = 600; ALTER TABLE t ENGINE=NDB'
  in_background 'CREATE TABLE `#sql-alter-mine` SELECT sleep(600) n'
  until_running 2 "state IN ('User sleep', 'copy to tmp table')"
  freeze "$(cat "$DIR/box/ndb_49.pid")"
  in_background 'RENAME TABLE old TO new'
  until_true grep -qaP '\x00new\x00' "$DIR/box/sql/1/ddl_recovery.log"
  kill_server sql/1
  end_ours CONT "$DIR/box/ndb_49.pid"
  on 2 'RENAME TABLE old TO new; CREATE OR REPLACE TABLE `#sql-alter-mine` (n INT)'
  start_again
  until_true copies 0
  gives 2 'SHOW TABLES' '#sql-alter-mine;new'
  gives 1 "XA ROLLBACK 'x'; SELECT count(*) FROM t" 100
}

# bats test_tags=long
@test "a server that recovers without the cluster completes the change of the engine later" {
  hold_engine_change
  mapfile -d '' server <"/proc/$(cat "$DIR/box/sql/1.pid")/cmdline"
  until_voters 3
  for name in sql/1 ndb_49; do kill_server "$name"; done
  "${server[@]}" --ndb-wait-connected=0 --pid-file="$DIR/first.started" 3>&- &
  PATIENCE=60 until_true on 1 SHUTDOWN
  wait $!
  start_again
  for i in 1 2; do until_true gives "$i" 'SHOW TABLES; SELECT count(*) FROM t' 't;100'; done
}

# bats test_tags=long
@test "a copy whose name another server has taken keeps its rows, and the log names it" {
  hold_engine_change
  kill_server sql/1
  on 2 'CREATE TABLE t SELECT 1'
  start_again
  copy=$(until_true grep -oP "keeps the name '\K[^']+" "$DIR/box/sql/1.log")
  gives 1 "RENAME TABLE \`$copy\` TO saved; SELECT count(*) FROM saved; SELECT count(*) FROM t" '100;1'
}
