#!/usr/bin/env bats
# Nobody sees a table while it is half filled or half emptied: copies, CREATE .. SELECT, DROP and TRUNCATE PARTITION.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql --sql-servers=2 --set=DataMemory=16M; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() {
  close_session
  on 2 "DROP DATABASE $DB"
}

# until_state SERVER STATE
until_state() { until_true gives "$1" "SELECT count(*) FROM information_schema.processlist WHERE state = '$2'" 1; }

IN_PLACE='SET ndb_allow_copying_alter_table = OFF;'
listed_table() {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id % 2) (PARTITION even VALUES IN (0), PARTITION odd VALUES IN (1));
        INSERT INTO t VALUES (1), (2), (3), (4)"
}

@test "a snapshot from during any change shows all rows, or fails" {
  python3 "$BATS_TEST_DIRNAME/snapshots_beside.py" "$DB" "$(socket_of 1)" "$(socket_of 2)"
}

@test "a dump on another server fails, rather than miss the rows of a CREATE .. SELECT" {
  open_session 1
  say "DO GET_LOCK('pause', 600)"
  begin 1 "CREATE TABLE t (id INT PRIMARY KEY) SELECT seq id FROM seq_1_to_9 WHERE seq < 9 OR GET_LOCK('pause', 600)"
  until_state 1 'User lock'
  fails 2 "SET lock_wait_timeout = 0; SELECT * FROM t" 1205
  mariadb-dump --no-defaults --socket="$(socket_of 2)" --single-transaction "$DB" >"$DIR/dump" 2>&1 3>&- &
  dump=$!
  until_waiting 2
  say "DO RELEASE_LOCK('pause')"
  outcome
  if wait "$dump"; then false; fi
  grep -q 1412 "$DIR/dump"
  gives 2 "SELECT count(*) FROM t" 9
}

@test "CREATE .. SELECT keeps the locks on its source while it commits its rows in parts" {
  on 1 "CREATE TABLE source (id INT PRIMARY KEY, n INT); INSERT INTO source VALUES (1, 5)"
  open_session 1
  say "DO GET_LOCK('pause', 600)"
  begin 1 "CREATE TABLE t (PRIMARY KEY (seq)) SELECT seq, n FROM source, seq_1_to_70000
           WHERE id = 1 AND (seq < 70000 OR GET_LOCK('pause', 600))"
  until_state 1 'User lock'
  fails 2 "SELECT * FROM source WHERE id = 1 FOR UPDATE NOWAIT" 1205
  say "DO RELEASE_LOCK('pause')"
  outcome
  gives 2 "SELECT count(*) FROM t; SELECT n FROM source WHERE id = 1 FOR UPDATE" '70000;5'
}

@test "no other client finds the table of a CREATE .. SELECT empty" {
  begin 1 "$(seq -f 'CREATE OR REPLACE TABLE t SELECT %g n;' 20)"
  counts=$(on 2 "DELIMITER //
    BEGIN NOT ATOMIC
      DECLARE CONTINUE HANDLER FOR SQLEXCEPTION DO 0;
      SET @n = 1, @end = sysdate() + INTERVAL 10 MINUTE;
      WHILE @n BETWEEN 1 AND 19 AND sysdate() < @end DO SELECT coalesce(max(n), 0) INTO @n FROM t; END WHILE;
      SELECT @n;
    END")
  outcome
  [ "$counts" = 20 ]
}

@test "the client library reads a copy in no snapshot until it has its final name" {
  ndb-sql --database="$DB" -e 'CREATE TABLE "t#sql-copy" (id INT PRIMARY KEY, n INT UNIQUE)'
  for rows in true 'id = 1' 'n = 1'; do
    run ndb-sql --database="$DB" -e "START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT * FROM \"t#sql-copy\" WHERE $rows"
    [[ $status -ne 0 && $output == *'after the snapshot began'* ]]
  done
  ndb-sql --database="$DB" -e 'ALTER TABLE "t#sql-copy" RENAME TO t; START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT * FROM t'
}

@test "in a table that fills most of the memory, a partition can be truncated, and dropped once it is empty" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, raw VARBINARY(1000)) PARTITION BY RANGE (id)
        (PARTITION a VALUES LESS THAN (501), PARTITION b VALUES LESS THAN (1101), PARTITION c VALUES LESS THAN MAXVALUE)"
  for i in {0..9}; do on 1 "INSERT INTO t SELECT seq + $i * 1000, repeat('r', 1000) FROM seq_1_to_1000"; done
  gives 1 "ALTER TABLE t TRUNCATE PARTITION b; SELECT count(*) FROM t" 9400
  fails 2 "ALTER TABLE t DROP PARTITION a" 1235 'run TRUNCATE PARTITION first'
  gives 1 "SELECT count(*) FROM t" 9400
  gives 2 "ALTER TABLE t TRUNCATE PARTITION a; ALTER TABLE t DROP PARTITION a; SELECT count(*) FROM t" 8900
  gives 1 "ALTER TABLE t TRUNCATE PARTITION c; ALTER TABLE t DROP PARTITION c; SELECT count(*) FROM t" 0
}

@test "a partition takes no row from the DEFAULT one, unless the statement names that" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION one VALUES IN (1), PARTITION rest DEFAULT);
        CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)"
  for change in 'ADD PARTITION (PARTITION two VALUES IN (2))' 'REORGANIZE PARTITION one INTO (PARTITION one VALUES IN (1, 2))' \
    'CONVERT TABLE u TO PARTITION two VALUES IN (2)'; do
    fails 1 "ALTER TABLE t $change" 1235 'name it in REORGANIZE PARTITION'
  done
  gives 2 "ALTER TABLE t ADD PARTITION (PARTITION four VALUES IN (4)); ALTER TABLE t DROP PARTITION four; SELECT count(*) FROM t" 3
  open_session 2
  say "BEGIN; INSERT INTO t VALUES (5)"
  begin 1 "ALTER TABLE t ADD PARTITION (PARTITION five VALUES IN (5))"
  until_waiting 1
  say COMMIT
  outcome
  [[ $OUTCOME == 'ERROR 1235'* ]]
  gives 2 "ALTER TABLE t REORGANIZE PARTITION rest INTO (PARTITION two VALUES IN (2), PARTITION rest DEFAULT);
           ALTER TABLE t DROP PARTITION two; SELECT id FROM t ORDER BY id" '1;3;5'
}

@test "DROP and TRUNCATE PARTITION wait for another server's transaction, and find its rows too" {
  listed_table
  open_session 2
  for change in TRUNCATE DROP; do
    say "BEGIN; REPLACE INTO t VALUES (5), (6)"
    begin 1 "$IN_PLACE ALTER TABLE t $change PARTITION odd"
    until_waiting 1
    say COMMIT
    outcome
    if [ $change = TRUNCATE ]; then gives 2 "SELECT id FROM t ORDER BY id" "2;4;6"; fi
  done
  [[ $OUTCOME == 'ERROR 1235'* ]]
  gives 2 "ALTER TABLE t DROP PARTITION odd; SELECT id FROM t ORDER BY id" "2;4;6"
}

@test "a statement that outlasts DROP PARTITION on another server writes no row into that partition" {
  listed_table
  on 1 "ALTER TABLE t TRUNCATE PARTITION odd"
  open_session 2
  odd="6 + GET_LOCK('pause', 600)"
  for write in "INSERT INTO t VALUES ($odd)" "BEGIN; INSERT INTO t VALUES ($odd), (8); COMMIT"; do
    say "DO GET_LOCK('pause', 600)"
    begin 2 "SET ndb_share_locks = OFF; $write"
    until_state 2 'User lock'
    fails 1 "ALTER TABLE t NOWAIT DROP PARTITION odd" 1205
    without_server 2 "$IN_PLACE ALTER TABLE t DROP PARTITION odd"
    say "DO RELEASE_LOCK('pause')"
    outcome
    [[ $OUTCOME == 'ERROR 1213'* ]]
    gives 1 "SELECT id FROM t ORDER BY id; ALTER TABLE t ADD PARTITION (PARTITION odd VALUES IN (1))" "2;4"
  done
  say "DO GET_LOCK('pause', 600)"
  begin 2 "INSERT INTO t VALUES ($odd)"
  until_state 2 'User lock'
  on 1 "ALTER TABLE t ADD PARTITION (PARTITION negative VALUES IN (-1))" 3>&- &
  adding=$!
  until_waiting 1
  say "DO RELEASE_LOCK('pause')"
  wait $adding
  outcome
  gives 1 "SELECT id FROM t ORDER BY id" "2;4;7"
}

@test "a write that has waited for a failed CREATE .. SELECT finds no table" {
  begin_until create.filled 1 'CREATE TABLE t SELECT seq FROM seq_1_to_9'
  local writers=()
  for server in 1 2; do
    on $server "INSERT INTO t VALUES (100); SELECT 'written'" >"$DIR/insert$server" 2>&1 3>&- &
    writers+=($!)
    until_waiting $server
  done
  kill_server ndb_49
  resume 1
  outcome
  wait "${writers[@]}" || true
  ndb-sandbox start --dir="$DIR/box" >/dev/null 3>&-
  [[ $OUTCOME == ERROR* ]]
  for server in 1 2; do grep ERROR "$DIR/insert$server"; done
  until_true fails 1 'SELECT * FROM t' 1146
}

@test "the table of a failed CREATE .. SELECT takes no write while a job delays its drop" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1)'
  begin 1 'CREATE TABLE child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id)) SELECT sleep(600) + 1 AS id FROM seq_1_to_1'
  until_state 1 'User sleep'
  hold_up_jobs
  ndb-sql --database="$DB" -e 'CREATE UNIQUE INDEX u ON t (v)' 3>&- &
  alteration=$!
  until_true job_waits
  on 1 "KILL QUERY $(on 1 "SELECT id FROM information_schema.processlist WHERE state = 'User sleep'")"
  outcome
  ndb-sql --database="$DB" -e 'INSERT INTO child VALUES (1)' 3>&- &
  writer=$!
  sleep 2
  release_jobs
  wait "$alteration"
  if wait "$writer"; then false; fi
  until_true fails 1 'SELECT * FROM child' 1146
}

@test "KILL and the death of the server leave the rows of a partition, and no lock" {
  listed_table
  for fault in query server; do
    open_session 1
    say "BEGIN; SELECT count(*) FROM t"
    begin 1 "ALTER TABLE t DROP PARTITION odd"
    until_waiting 1
    gives 2 "SELECT count(*) FROM t" 4
    case $fault in
      query) on 1 "KILL QUERY $(on 1 "SELECT id FROM information_schema.processlist WHERE info LIKE 'ALTER%'")" ;;
      server) kill_server sql/1 ;;
    esac
    outcome
    [[ $OUTCOME == ERROR* ]]
    close_session
    gives 2 "REPLACE INTO t VALUES (1); SELECT count(*) FROM t" 4
  done
}
