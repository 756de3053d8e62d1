#!/usr/bin/env bats
# SQL servers as members of the cluster: metadata locks, the global read lock, fences and identities.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0); CREATE TABLE other LIKE t"
}
teardown() {
  close_session
  stop_traffic
}

process_of() { head -n 1 "$DIR/box/$1.pid"; }
why_says() { ndb-mgm why | grep -E "$1"; }
# waits SERVER STATEMENT
waits() { fails "$1" "SET lock_wait_timeout = 0; $2" 1205; }
has_state() { gives "$1" "SELECT count(*) FROM information_schema.processlist WHERE state = '$2'" 1 >/dev/null; }

@test "a change waits for a reader on another server exactly as for one on its own, and then has changed nothing" {
  open_session 1
  [ "$(say "BEGIN; SELECT count(*) FROM t")" = 2 ]
  before=$(on 2 'SHOW CREATE TABLE t; SHOW TABLES; SHOW TRIGGERS')
  for server in 1 2; do
    for statement in 'DROP TABLE other, t' 'TRUNCATE t' 'RENAME TABLE other TO o, t TO u' 'ALTER TABLE t RENAME u' \
      'ALTER TABLE t ADD c INT' 'ALTER TABLE t MODIFY n BIGINT' 'CREATE INDEX i ON t (n)' 'ALTER TABLE t ADD CHECK (n < 9)' \
      'ALTER TABLE t ENGINE=InnoDB' 'CREATE OR REPLACE TABLE t (c INT)' 'LOCK TABLES t WRITE' "DROP DATABASE $DB" \
      'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 1'; do waits $server "$statement"; done
    fails $server 'ALTER TABLE t NOWAIT ADD c INT' 1205
    on $server 'LOCK TABLES t READ; UNLOCK TABLES; TRUNCATE other'
    [ "$(on $server 'SHOW CREATE TABLE t; SHOW TABLES; SHOW TRIGGERS')" = "$before" ]
  done
  [ "$(say "UPDATE t SET n = 1; COMMIT; SELECT sum(n) FROM t")" = 2 ]
}

@test "a change of a sequence waits for the transactions that have drawn from it" {
  open_session 1
  [ "$(say "CREATE SEQUENCE s; BEGIN; SELECT nextval(s)")" = 1 ]
  for server in 1 2; do
    for statement in 'ALTER SEQUENCE s RESTART 9' 'RENAME TABLE s TO r' 'DROP SEQUENCE s'; do waits $server "$statement"; done
  done
  [ "$(say "SELECT nextval(s); COMMIT")" = 2 ]
  gives 2 'ALTER SEQUENCE s RESTART 9; SELECT nextval(s)' 9
}

@test "'why' names the connection in the way, KILL ends the wait, and the transaction goes on" {
  open_session 1
  connection=$(say "BEGIN; INSERT INTO t VALUES (3, 0); SELECT connection_id()")
  begin 2 'DROP TABLE t'
  until_true why_says "lock on table '$DB.t', and waits for connection $connection of SQL server"
  on 2 "KILL QUERY $(on 2 "SELECT id FROM information_schema.processlist WHERE info = 'DROP TABLE t'")"
  outcome
  [[ $OUTCOME == "ERROR 1317 "* ]]
  begin 2 'RENAME TABLE t TO u; SELECT count(*) FROM u'
  until_waiting 2
  [ "$(say "INSERT INTO t VALUES (4, 0); COMMIT")" = "" ]
  outcome
  [ "$OUTCOME" = 4 ]
}

@test "a change by another program waits, too, and holds on every server when it returns" {
  open_session 1
  connection=$(say "BEGIN; DO (SELECT sum(n) FROM t); SELECT connection_id()")
  ndb-sql -e "ALTER TABLE $DB.t ADD c INT DEFAULT 7" 3>&- &
  until_true why_says "another client wants .* waits for connection $connection"
  [ "$(say "SELECT * FROM t WHERE id = 1; COMMIT")" = "1 0" ]
  wait $!
  [ "$(say "SELECT * FROM t WHERE id = 1")" = "1 0 7" ]
}

@test "an online change by another program waits again before it commits" {
  open_session 1
  connection=$(say "SELECT connection_id()")
  hold_up_jobs
  ndb-sql -e "ALTER TABLE $DB.t MODIFY n BIGINT" 3>&- &
  altering=$!
  until_true job_waits
  ndb-reorg pause
  release_jobs
  [ "$(say "BEGIN; SELECT count(*) FROM t")" = 2 ]
  ndb-reorg resume
  until_true why_says "job [0-9]+ wants .* waits for connection $connection"
  [ "$(say "SELECT count(*) FROM t; COMMIT")" = 2 ]
  wait "$altering"
  until_true eval "on 2 'SHOW CREATE TABLE t' | grep -q bigint"
}

@test "changes of one table from both servers at once all succeed" {
  changes() {
    for i in {1..6}; do
      echo "LOCK TABLES t WRITE; SELECT n INTO @n FROM t WHERE id = 1; UPDATE t SET n = @n + 1; UNLOCK TABLES;
            ALTER TABLE t ADD c$1$i INT; TRUNCATE other; CREATE TRIGGER g$1$i BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 1;"
    done
  }
  begin 2 "$(changes 2)"
  on 1 "$(changes 1)"
  outcome
  [ "$OUTCOME" = "" ]
  for server in 1 2; do on $server "INSERT INTO t (id, n, c16, c26) VALUES (1$server, 0, 0, 0)"; done
  gives 1 'SELECT DISTINCT n FROM t' 12
}

@test "the end of an index's build does not hold a row's owner back behind those that wait for it" {
  turns() { echo 'BEGIN; UPDATE t SET n = 1 WHERE id = 1; DO sleep(0.03); UPDATE t SET n = 1 WHERE id = 2; COMMIT; SELECT 1//'; }
  on 1 'INSERT INTO t SELECT seq, seq FROM seq_3_to_50000'
  for name in a b c d; do traffic $name 1 turns; done
  for round in 1 2 3; do
    traffic_goes_on
    on $((round % 2 + 1)) "ALTER TABLE t ADD c$round INT, ADD KEY i$round (n)"
  done
  until_true gives 1 'BEGIN; SELECT id FROM t FORCE INDEX (i3) WHERE n = 3' 3
  traffic_goes_on
  stop_traffic
  wait "${TRAFFIC[@]}"
  if grep . "$DIR/$DB".?.err; then return 1; fi
}

@test "a change that waits outlasts the changes of its table's children" {
  on 1 'CREATE TABLE child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id))'
  open_session 2
  for change in 'ALTER TABLE child ADD a INT' 'CREATE TABLE second (id INT, FOREIGN KEY (id) REFERENCES t (id))' 'DROP TABLE child'; do
    [ "$(say 'BEGIN; SELECT id FROM t WHERE id < 0')" = "" ]
    begin 1 "ALTER TABLE t ADD at_${change%% *} INT DEFAULT 7 AFTER id, FORCE"
    until_waiting 1
    on 1 "SET lock_wait_timeout = 60; $change"
    [ "$(say COMMIT)" = "" ]
    outcome
    echo "$change: $OUTCOME"
    [ "$OUTCOME" = "" ]
  done
  gives 2 'SELECT DISTINCT at_alter, at_create, at_drop FROM t' '7 7 7'
}

@test "the global read lock stops the commits and changes of all servers, but not those of their local tables" {
  on 2 'CREATE TABLE own (n INT) ENGINE=InnoDB'
  open_session 1
  for pair in 'FLUSH TABLES WITH READ LOCK:UNLOCK TABLES' 'BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT:BACKUP STAGE END'; do
    [ "$(say "UPDATE t SET n = 0; ${pair%:*}")" = "" ]
    for statement in 'UPDATE t SET n = 1 WHERE id = 1' 'BEGIN; DELETE FROM t; COMMIT' 'CREATE TABLE u (n INT)' 'TRUNCATE t'; do
      waits 2 "$statement"
    done
    gives 2 'INSERT INTO own VALUES (1); FLUSH TABLES WITH READ LOCK; SELECT count(*) FROM t' 2
    begin 2 'UPDATE t SET n = 5; SELECT sum(n) FROM t'
    until_true has_state 2 'Waiting for backup lock'
    [ "$(say "SELECT sum(n) FROM t; ${pair#*:}")" = 0 ]
    outcome
    [ "$OUTCOME" = 10 ]
  done
  [ "$(say "SET ndb_share_read_lock = OFF; FLUSH TABLES WITH READ LOCK")" = "" ]
  on 2 'UPDATE t SET n = 6'
}

@test "'why' names a forgotten read lock, which lets a transaction commit that has only locked rows" {
  begin 2 "BEGIN; SELECT n FROM t WHERE id = 1 FOR UPDATE; DO get_lock('$DB', 0);
    BEGIN NOT ATOMIC WHILE is_free_lock('go$DB') DO DO sleep(0.05); END WHILE; END// COMMIT; SELECT 'done'" --delimiter=//
  until_true gives 1 "SELECT is_free_lock('$DB')" 0
  open_session 1
  [ "$(say "FLUSH TABLES WITH READ LOCK; DO get_lock('go$DB', 0)")" = "" ]
  outcome
  [ "$OUTCOME" = '0;done' ]
  until_true why_says 'connection [0-9]+ of .* has held the global read lock'
}

@test "a RENAME that waits for LOCK TABLES goes before the writes that wait on another server" {
  open_session 1
  [ "$(say 'LOCK TABLES t WRITE')" = "" ]
  on 2 'INSERT INTO t VALUES (3, 0)' 3>&- &
  local writer=$!
  until_waiting 2
  begin 1 'RENAME TABLE t TO old, other TO t'
  until_waiting 1
  [ "$(say 'UNLOCK TABLES')" = "" ]
  outcome
  wait "$writer"
  gives 2 'SELECT id FROM t' 3
}

@test "a change of a view that waits holds up no other view" {
  on 1 'CREATE VIEW v AS SELECT * FROM t'
  open_session 1
  say 'BEGIN; SELECT * FROM v' >/dev/null
  begin 2 'CREATE OR REPLACE VIEW v AS SELECT id FROM t'
  until_waiting 2
  on 1 'SET lock_wait_timeout = 20; CREATE VIEW w AS SELECT * FROM other'
  say COMMIT
  outcome
  [ "$OUTCOME" = "" ]
}

@test "a backup's lock lets the commit through for which another server's change waits, and its own server's changes too" {
  open_session 1
  for lock in 'FLUSH TABLES WITH READ LOCK' 'BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT'; do
    [ "$(say "BEGIN; REPLACE INTO t VALUES (3, 0)")" = "" ]
    on 2 'TRUNCATE t' 3>&- &
    changes=($!)
    until_true why_says "lock on table '$DB.t'"
    begin 1 "$lock; SELECT count(*) FROM t"
    until_true why_says 'wants the global read lock'
    on 1 'TRUNCATE other' 3>&- &
    changes+=($!)
    [ "$(say "DO sleep(1); COMMIT")" = "" ]
    outcome
    [ "$OUTCOME" = 0 ]
    for change in "${changes[@]}"; do wait "$change"; done
  done
  [ "$(say "BACKUP STAGE START; BACKUP STAGE BLOCK_DDL")" = "" ]
  waits 2 'TRUNCATE t'
  on 2 'INSERT INTO t VALUES (1, 1)'
}

@test "a deadlock of named locks across servers is an error for one of the sessions" {
  open_session 1
  [ "$(say "SELECT get_lock('a', 0)")" = 1 ]
  begin 2 "SELECT get_lock('b', 0); SELECT get_lock('a', 600)"
  until_true gives 1 "SELECT is_free_lock('b')" 0
  first=$(say "SELECT get_lock('b', 600); DO release_all_locks()")
  outcome
  [[ $first == 'ERROR 1213 '* && $OUTCOME == '1;1' || $first == 1 && $OUTCOME == *'ERROR 1213 '* ]]
}

@test "a session that has lost a named lock writes nothing until it releases it" {
  open_session 1
  [ "$(say "SELECT get_lock('till', 0)")" = 1 ]
  [ "$(without_server 1 "SELECT get_lock('till', 600); ALTER TABLE t ADD c INT")" = 1 ]
  for statement in 'UPDATE t SET n = 9' 'UPDATE t SET n = 9' 'ALTER TABLE t DROP c' 'DROP TABLE t' 'CREATE VIEW v AS SELECT 1'; do
    [[ $(say "$statement") == "ERROR 1296 "*"lost the named lock 'till'"* ]]
  done
  [ "$(say "DO release_lock('till'); UPDATE t SET c = 1; SELECT sum(n), sum(c) FROM t")" = '0 2' ]
}

@test "a session that has lost its table lock cannot drop the table" {
  open_session 1
  [ "$(say "LOCK TABLES t WRITE")" = "" ]
  without_server 1 'INSERT INTO t VALUES (3, 0)'
  for statement in 'DROP TABLE t' 'ALTER TABLE t ADD c INT' 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 1' \
    'DELETE FROM t' 'DROP TABLE t'; do
    [[ $(say "$statement") == "ERROR 1296 "* ]]
  done
  [ "$(say "UNLOCK TABLES; INSERT INTO t VALUES (4, 0); SELECT count(*) FROM t")" = 4 ]
}

# errors_of_sessions STATEMENTS..: each runs 15 times in a session of its own on each server, all at once.
errors_of_sessions() {
  for server in 1 2; do
    for statements; do
      yes "${statements//SERVER/$server};" | head -n 15 | mariadb --no-defaults --socket="$(socket_of $server)" --force \
        --skip-print-query-on-error --init-command='SET lock_wait_timeout = 100' "$DB" 2>&1 3>&- &
    done
  done | cut -d ' ' -f 1,2 | sort -u
}

# MariaDB takes a READ lock in two steps. Beside WRITE locks, that gives deadlocks with InnoDB on one server, too.
@test "LOCK TABLES from many sessions never hangs, and fails only where it does with InnoDB" {
  run errors_of_sessions 'LOCK TABLES '{'t WRITE, other WRITE','other WRITE','other WRITE, t WRITE'}'; UNLOCK TABLES'
  [ "$output" = "" ]
  run errors_of_sessions 'LOCK TABLES '{'t WRITE, other READ','other WRITE','other READ, t READ'}'; UNLOCK TABLES'
  [[ $output == "" || $output == "ERROR 1213" ]]
}

@test "transactions wait for the changes of their table's triggers from both servers, and none fails" {
  run errors_of_sessions 'CREATE TRIGGER gSERVER BEFORE UPDATE ON t FOR EACH ROW DO 0; DROP TRIGGER gSERVER' \
    "$(printf 'BEGIN; UPDATE t SET n = n + 1 WHERE id = SERVER; COMMIT; %.0s' {1..10}) DO 0"
  [ "$output" = "" ]
  gives 1 'SELECT n FROM t' '150;150'
}

@test "a server that misses a table's way out of the cluster and back keeps its triggers" {
  on 2 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 7'
  without_server 1 'ALTER TABLE t ENGINE=InnoDB; ALTER TABLE t ENGINE=NDB'
  for server in 1 2; do gives $server "INSERT INTO t VALUES (1$server, 0) RETURNING n" 7; done
}

@test "a server that dies while it shares a new object does not keep it as its own" {
  is_storing() { [ -s "$DIR/beside" ] || why_says "on table 'mysql.ndb_objects'"; }
  on 2 'CREATE VIEW first AS SELECT 1'
  exec {BRAKE}> >(exec ndb-sql >"$DIR/brake" 2>&1 3>&-)
  echo "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT stamp FROM mysql.ndb_objects; SELECT 'holding';" >&"$BRAKE"
  until_true grep -qs holding "$DIR/brake"
  rm -f "$DIR/beside"
  begin 1 'CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DELETE FROM t'
  until_true is_storing
  kill_server sql/1
  release_jobs
  start_again
  on 2 'DROP EVENT IF EXISTS e; DROP VIEW first'
  until_true gives 1 "SELECT count(*) FROM mysql.event WHERE db = '$DB'" 0
}

@test "locks outlast the death of each data node" {
  open_session 1
  [ "$(say "SELECT get_lock('kept', 0); FLUSH TABLES WITH READ LOCK")" = 1 ]
  for node in 1 2; do
    until_voters 3
    kill_server "ndb_$node"
    gives 2 "SELECT get_lock('free', 600), get_lock('kept', 0)" '1 0'
    waits 2 'DELETE FROM t'
    start_again
  done
  [ "$(say "UNLOCK TABLES; DELETE FROM t; SELECT release_lock('kept')")" = 1 ]
}

@test "a server has a slot and its own connection ids, and keeps them when it restarts without a management server" {
  has_slot() { ndb-mgm -e SHOW | sed -n '/mysqld(API)/,$p' | grep -E '^id=[0-9]+\s+@'; }
  range_of() { on "$1" 'SELECT connection_id() >> 22'; }
  until_true has_slot
  range=$(range_of 2)
  [[ $range -gt 0 && $range -ne $(range_of 1) ]]
  gives 2 "SELECT variable_value < 1 << 22 FROM information_schema.global_status WHERE variable_name = 'Connections'" 1
  until_voters 3
  kill_server ndb_49
  restart_by_hand 2
  PATIENCE=120 until_true gives 2 'INSERT IGNORE INTO t VALUES (3, 0); SELECT count(*) FROM t' 3
  [ "$(range_of 2)" -eq "$range" ]
  end_ours KILL "$DIR/restarted.pid"
}
