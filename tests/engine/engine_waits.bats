#!/usr/bin/env bats
# Each wait ends with the error of its cause, and load is never reported as a deadlock.
load ../cli/cluster
load engine
load engine_beside

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0)"
  open_session 1
}
teardown() { close_session; }

times_out() { fails 2 "SET innodb_lock_wait_timeout = 3600, max_statement_time = 0.1; $1" 1969; }
# many_sessions SERVER SESSIONS TABLES
many_sessions() { python3 "$BATS_TEST_DIRNAME/many_sessions.py" "$(socket_of "$1")" "$DB" "${@:2}" | tee -a /dev/stderr; }
pool_size() { on "$1" "SHOW GLOBAL STATUS LIKE 'Ndb_connections'" | cut -f 2; }

@test "a read that finds a row busy leaves no error in the server's log" {
  [ "$(say "BEGIN; UPDATE t SET n = 1")" = "" ]
  fails 2 "SELECT * FROM t WHERE id = 1 FOR UPDATE NOWAIT" 1205
  fails 2 "SELECT * FROM t WHERE id < 5 FOR UPDATE NOWAIT" 1205
  [ "$(grep -c "when reading table './$DB/" "$DIR/box/sql/2.log")" = 0 ]
}

@test "max_statement_time ends a wait for a row, a range, a retry, a table lock or a job with its own error" {
  [ "$(say "BEGIN; UPDATE t SET n = 1")" = "" ]
  times_out "UPDATE t SET n = 2 WHERE id = 1"
  times_out "INSERT INTO t VALUES (3, 0)"
  times_out "SET ndb_isolation_levels = OFF; INSERT INTO t VALUES (1, 0)"
  times_out "BEGIN; INSERT INTO t VALUES (3, 0)"
  times_out "SELECT * FROM t WHERE id > 0 FOR UPDATE"
  times_out "SET ndb_isolation_levels = OFF; UPDATE t SET n = 2 WHERE id = 1"
  times_out "LOCK TABLES t WRITE"
  times_out "ALTER TABLE t MODIFY n BIGINT"
  [ "$(say "ROLLBACK; LOCK TABLES t WRITE")" = "" ]
  times_out "SELECT * FROM t"
  times_out "DROP TABLE t"
}

@test "max_statement_time ends a wait for another server's named lock as it ends one for a local lock" {
  [ "$(say "SELECT GET_LOCK('name', 0)")" = 1 ]
  statement="SET max_statement_time = 0.1; SELECT GET_LOCK('name', 3600)"
  diff <(on 1 "$statement" 2>&1) <(on 2 "$statement" 2>&1)
}

@test "a wait for the row of a sequence obeys both timeouts" {
  on 1 "CREATE SEQUENCE s"
  cd "$BATS_TEST_TMPDIR"
  exec {holder}> >(ndb-sql --format=tsv >held 2>&1 3>&-)
  echo "BEGIN; SELECT 'locked' FROM $DB.s FOR UPDATE;" >&"$holder"
  until_true grep -qx locked held
  times_out "SELECT NEXTVAL(s)"
  fails 2 "SET innodb_lock_wait_timeout = 0; SELECT NEXTVAL(s)" 1205
  exec {holder}>&-
  gives 2 "SELECT NEXTVAL(s)" 1
}

# id_of STATEMENT: the session of server 2 that runs it.
id_of() { on 2 "SELECT id FROM information_schema.processlist WHERE info LIKE '$1'" | grep .; }
count_waits() { ndb-sql --format=tsv -e "SELECT sum(val) FROM ndbinfo.counters WHERE counter_name = 'LOCK_WAITS'" | tail -n 1; }
has_waited() { [ "$(count_waits)" -gt "$1" ]; }

@test "a statement behind one that waits for a sequence obeys KILL and both timeouts" {
  on 1 "CREATE SEQUENCE s"
  cd "$BATS_TEST_TMPDIR"
  exec {holder}> >(ndb-sql --format=tsv >held 2>&1 3>&-)
  echo "BEGIN; SELECT 'locked' FROM $DB.s FOR UPDATE;" >&"$holder"
  until_true grep -qx locked held
  before=$(count_waits)
  on 2 "SET innodb_lock_wait_timeout = 600; SELECT NEXTVAL(s)" >first 3>&- &
  first=$!
  until_true has_waited "$before"
  times_out "SELECT NEXTVAL(s)"
  times_out "SELECT * FROM s"
  fails 2 "SET innodb_lock_wait_timeout = 0; SELECT NEXTVAL(s)" 1205
  begin 2 "DO NEXTVAL(s)"
  until_true id_of 'DO NEXTVAL%'
  on 2 "KILL QUERY $(id_of 'DO NEXTVAL%')"
  outcome
  [[ $OUTCOME == "ERROR 1317 "* ]]
  echo "ROLLBACK;" >&"$holder"
  exec {holder}>&-
  wait "$first"
  [ "$(<first)" = 1 ]
}

is_paused() { gives 2 "SELECT count(*) FROM information_schema.processlist WHERE state = 'User lock'" 1; }

# overtaken SETTINGS QUERY: server 1 locks t after the query has opened it, and before it reads it. For that, the query's
# server has to lose its lease.
overtaken() {
  local pid answer
  pid=$(head -n 1 "$DIR/box/sql/2.pid")
  say "UNLOCK TABLES; DO GET_LOCK('pause', 3600)"
  begin 2 "SET $1; SELECT if(coalesce(GET_LOCK('pause', 3600), 1), ($2), 0) FROM seq_1_to_2"
  until_true is_paused >/dev/null
  freeze "$pid"
  answer=$(say "LOCK TABLES t WRITE; DO RELEASE_LOCK('pause')")
  kill -CONT "$pid"
  [ "$answer" = "" ]
}

@test "a read that a table lock overtakes waits for it, and ends with the error of its cause" {
  for level in READ-UNCOMMITTED REPEATABLE-READ; do
    for query in "SELECT n FROM t WHERE id = seq" "SELECT sum(n + seq) FROM t"; do
      overtaken "tx_isolation = '$level', innodb_lock_wait_timeout = 1, autocommit = 0" "$query"
      outcome
      [[ $OUTCOME == "ERROR 1205 "* ]] || { echo "$level: $query: $OUTCOME" && false; }
    done
  done
  overtaken "innodb_lock_wait_timeout = 3600" "$query"
  on 2 "KILL QUERY $(id_of 'SELECT if%')"
  outcome
  [[ $OUTCOME == "ERROR 1317 "* ]]
  overtaken "innodb_lock_wait_timeout = 3600" "$query"
  say "UNLOCK TABLES"
  outcome
  [ "$OUTCOME" = "2;4" ]
}

@test "a statement that copies from a table does not retry because of a READ lock on it" {
  on 1 "CREATE TABLE kept LIKE t"
  [ "$(say "LOCK TABLES t READ")" = "" ]
  [ "$(trips "REPLACE INTO kept SELECT * FROM t")" -lt 20 ]
  [ "$(trips "LOCK TABLES t READ, kept WRITE; REPLACE INTO kept SELECT * FROM t; UNLOCK TABLES")" -lt 20 ]
  gives 2 "SELECT count(*) FROM kept" 2
}

@test "connections grow with the sessions, and sessions that end make room" {
  [ "$(many_sessions 1 130 5)" = "130 committed" ]
  size=$(pool_size 1)
  [ "$size" -ge 2 ]
  until_true gives 1 "SELECT count(*) FROM information_schema.processlist WHERE db = '$DB'" 2
  [ "$(many_sessions 1 130 2)" = "130 committed" ]
  [ "$(pool_size 1)" = "$size" ]
}

# bats test_tags=long
@test "1,000 sessions are each in a transaction and in a join of five tables, and 100 in one of 61" {
  [ "$(many_sessions 1 1000 5)" = "1000 committed" ]
  [ "$(many_sessions 1 100 61)" = "100 committed" ]
}

# bats test_tags=long
@test "a statement that finds all scans of its connection in use says so" {
  [ "$(pool_size 2)" = 1 ] || skip "the server has started with several connections"
  outcomes=$(many_sessions 2 70 120)
  [[ $outcomes == *" committed"*" error 1297 "*"too many open scans"* ]]
  [[ $outcomes != *"error 1213"* ]]
}

@test "a write into a locked range times out in its own statement, and its transaction goes on" {
  on 1 'CREATE INDEX n ON t (n); CREATE TABLE log (id INT PRIMARY KEY)'
  say 'BEGIN; SELECT * FROM t FORCE INDEX (n) WHERE n > 800 FOR UPDATE'
  for write in 'UPDATE t SET n = 900 WHERE id = 2' 'DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (2, 900)'; do
    run mariadb --no-defaults --socket="$(socket_of 2)" --force "$DB" <<SQL
SET innodb_lock_wait_timeout = 1; DELETE FROM log; BEGIN; INSERT INTO log VALUES (1);
$write;
SELECT id FROM t WHERE id = 1 FOR UPDATE; INSERT INTO log VALUES (2); COMMIT;
SQL
    [[ $output == *'ERROR 1205 (HY000) at line 2'* ]]
    gives 2 'SELECT id FROM log ORDER BY id' '1;2'
  done
}

@test "an insert locks no row ahead of the trigger that it waits in" {
  on 1 "INSERT INTO t VALUES (3, 0); CREATE TABLE copy (PRIMARY KEY (id)) SELECT * FROM t;
        CREATE TABLE line (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES copy (id));
        CREATE TRIGGER a AFTER INSERT ON line FOR EACH ROW UPDATE t SET n = n + 1 WHERE id = NEW.id;
        CREATE TRIGGER b AFTER UPDATE ON copy FOR EACH ROW UPDATE t SET n = n + 1 WHERE id = NEW.id"
  for insert in "line VALUES (1), (2), (3)" "copy (id) VALUES (1), (2), (3) ON DUPLICATE KEY UPDATE n = n + 1"; do
    [ "$(say "BEGIN; SELECT id FROM t WHERE id = 2 FOR UPDATE")" = 2 ]
    waits=$(count_waits)
    begin 2 "INSERT INTO $insert"
    until_true has_waited "$waits"
    [ "$(say "SELECT id FROM copy WHERE id = 3 FOR UPDATE NOWAIT; COMMIT")" = 3 ]
    outcome
    [ "$OUTCOME" = "" ]
  done
}

@test "an insert keeps no lock on the keys and parents of rows that its SELECT rejects" {
  on 1 "INSERT INTO t SELECT seq, 0 FROM seq_3_to_30; CREATE TABLE u (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id))"
  say "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; INSERT INTO u SELECT id FROM t WHERE sqrt(id) < 3 ORDER BY id RETURNING id"
  on 2 "SET innodb_lock_wait_timeout = 0; INSERT INTO u VALUES (15); DELETE FROM t WHERE id = 16"
  fails 2 "SET innodb_lock_wait_timeout = 0; DELETE FROM t WHERE id = 5" 1205
}

@test "a trigger draws again if a running import has given its number to a row" {
  on 1 "CREATE TABLE log (id INT AUTO_INCREMENT PRIMARY KEY, n INT);
        CREATE TRIGGER a AFTER INSERT ON t FOR EACH ROW INSERT INTO log (n) VALUES (NEW.id)"
  [ "$(say "SELECT get_lock('import', 0)")" = 1 ]
  on 1 "INSERT INTO log SELECT seq, if(seq = 5000, get_lock('import', 600), 0) FROM seq_1_to_5000" 3>&- &
  import=$!
  until_true gives 1 "SELECT count(*) FROM information_schema.processlist WHERE state = 'User lock'" 1
  waits=$(count_waits)
  begin 2 "INSERT INTO t VALUES (3, 0)"
  until_true has_waited "$waits"
  say "DO release_lock('import')"
  wait $import
  outcome
  [ "$OUTCOME" = "" ]
  gives 2 "SELECT count(*) FROM log" 5001
}
