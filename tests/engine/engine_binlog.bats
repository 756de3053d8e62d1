#!/usr/bin/env bats
# The binary log of the whole cluster, and a replica with InnoDB that follows it. The tests build on each other.
load ../cli/cluster
load engine
load engine_traffic
load engine_binlog

setup_file() { start_logging; }
teardown_file() { stop_logging; }
setup() { new_database; }

@test "the replica gets every kind of table, change and object, also from a restore" {
  replica --database="$DB" --steps="$BATS_TEST_DIRNAME/replica_steps.sql"
  on 2 "CREATE TABLE big (b LONGBLOB); INSERT INTO big VALUES (repeat('b', 99000))"
  ndb-mgm backup start --wait --to="$DIR/backups"
  on 2 "DROP DATABASE $DB"
  ndb-restore "$DIR/backups" --include-databases="$DB"
  until_true gives 1 'SELECT count(*) FROM v' 9
  replica_is_equal
}

@test "a replica gets a default that SHOW cannot print" {
  on 1 "CREATE TABLE moods (id INT PRIMARY KEY, mood VARCHAR(3) CHARSET utf8mb4 DEFAULT _utf8mb4 x'F09F9880' COMMENT 'why?')"
  replica_is_equal
  [ "$(on 3 'BEGIN; INSERT INTO moods (id) VALUES (1); SELECT hex(mood) FROM moods; ROLLBACK')" = F09F9880 ]
}

@test "a change of a definition follows the objects and deletes before it" {
  for n in 1 2 3; do
    on 1 "CREATE TABLE t$n (a INT); CREATE VIEW v$n AS SELECT a FROM t$n; DROP VIEW v$n; CREATE TABLE v$n (a INT);
          CREATE VIEW w$n AS SELECT a FROM t$n; ALTER TABLE t$n RENAME COLUMN a TO b; DROP VIEW w$n;
          CREATE PROCEDURE getuser$n() DO 1; CREATE OR REPLACE PROCEDURE getUser$n() DO 2"
  done
  on 1 'CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2));
        SET ndb_allow_copying_alter_table = OFF; INSERT INTO parts VALUES (1), (2);
        ALTER TABLE parts TRUNCATE PARTITION b; ALTER TABLE parts DROP PARTITION b'
  replica_is_equal
  on 3 'CALL getUser1()'
}

@test "a replica passes objects that need the cluster's own databases, and keeps stored columns" {
  for server in 1 2 3; do DB='' on $server "SET GLOBAL time_zone = '+05:00'"; done
  follow 1
  on 1 "CREATE PROCEDURE main.p() DO 1; CREATE VIEW v AS SELECT * FROM ndbinfo.memoryusage; DROP VIEW v;
        CREATE TABLE t (n INT PRIMARY KEY, at TIMESTAMP, day DATE AS (date(at)) STORED); INSERT INTO t (n, at) VALUES (1, '2020-01-01');
        CREATE TABLE u (at TIMESTAMP DEFAULT '2020-01-01', day DATE AS (date(at))); INSERT INTO u () VALUES (), ()"
  replica_is_equal
  on 1 'ALTER TABLE t MODIFY n BIGINT; ALTER TABLE u ADD since TIMESTAMP DEFAULT now(); DELETE FROM u LIMIT 1'
  replica_is_equal
}

@test "it gets the changes of other programs, and none of local tables" {
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(20))'
  printf '1\tone\n2\ttwo\n' >"$DIR/t.tsv"
  ndb-import --table=t "$DIR/t.tsv"
  ndb-sql -e 'ALTER TABLE t ADD n INT DEFAULT 7' -e 'CREATE INDEX i ON t (n)' -e 'UPDATE t SET n = 8 WHERE id = 1'
  on 1 'SET sql_log_bin = 1; CREATE TABLE own (n INT) ENGINE=InnoDB; INSERT INTO own VALUES (1); FLUSH PRIVILEGES'
  DB='' gives 3 "SELECT master_gtid_wait('$(catch_up 1)', 60)" 0
  gives 3 'SELECT * FROM main.t; SHOW TABLES' '1 one 8;2 two 7'
  logs_are_equal
}

@test "a filter, another name of the database and the replica's own trigger survive every route" {
  replica_is_equal
  on 3 "STOP SLAVE; SET GLOBAL replicate_rewrite_db = '$DB->mirror', GLOBAL replicate_do_table = 'mirror.t,mirror.v,mirror.w';
        CREATE DATABASE mirror; CREATE TABLE t SELECT 77 AS own; START SLAVE"
  mirrors() { on 2 "$1" && gives 3 "SELECT master_gtid_wait('$(catch_up 1)', 60)" 0 && is_mirrored; }
  is_mirrored() { diff <(on 1 'SELECT * FROM t ORDER BY id') <(on 3 'SELECT * FROM mirror.t ORDER BY id'); }
  mirrors "CREATE TABLE t (n INT); CREATE OR REPLACE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, n VARCHAR(9), fax INT, b TEXT);
           INSERT INTO t (id, n) VALUES (1, '1'), (11, '2'), (21, '3'); CREATE VIEW v AS SELECT fax FROM t"
  on 3 'CREATE TRIGGER mirror.own BEFORE INSERT ON mirror.t FOR EACH ROW DO 1'
  rows=$(changes_in 1 | grep -ac '^###')
  mirrors 'ALTER TABLE t DROP fax; RENAME TABLE v TO w; ALTER TABLE t MODIFY n INT, LOCK=SHARED; ALTER TABLE t MODIFY n BIGINT'
  [ "$(changes_in 1 | grep -ac '^###')" = "$rows" ]
  mirrors 'ALTER TABLE t ADD u CHAR(36) DEFAULT uuid(), ALGORITHM=COPY; CREATE TABLE x LIKE t; INSERT INTO x (id) VALUES (2)'
  mirrors 'ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20),
           PARTITION c VALUES LESS THAN (30))'
  for change in 'EXCHANGE PARTITION a WITH TABLE x' 'CONVERT PARTITION c TO TABLE y' 'DROP PARTITION b' \
    'CONVERT TABLE y TO PARTITION d VALUES LESS THAN (9999)' 'TRUNCATE PARTITION a' 'REMOVE PARTITIONING'; do
    mirrors "ALTER TABLE t $change"
  done
  on 3 "STOP SLAVE; SET GLOBAL replicate_do_table = '', GLOBAL replicate_wild_ignore_table = 'mirror.\\_%'; START SLAVE"
  mirrors 'CREATE TABLE new LIKE t; INSERT INTO new (id) VALUES (3); RENAME TABLE t TO old, new TO t'
  mirrors 'RENAME TABLE t TO new, old TO t; DROP TABLE new'
  on 3 "STOP SLAVE; SET GLOBAL replicate_wild_ignore_table = '', GLOBAL replicate_do_table = 'mirror.t,mirror.w'; START SLAVE"
  mirrors 'TRUNCATE t; ALTER TABLE t AUTO_INCREMENT = 5000; DROP VIEW w; DROP TABLE x'
  gives 3 "SELECT * FROM t; SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = 'mirror';
           SELECT auto_increment FROM information_schema.tables WHERE table_schema = 'mirror'" '77;own;5000'
  on 3 "STOP SLAVE; SET GLOBAL replicate_rewrite_db = '', GLOBAL replicate_do_table = ''; START SLAVE"
  logs_are_equal
}

@test "a position includes the session's own commits, and settings without effect draw a warning" {
  on 1 'CREATE TABLE t (n INT)'
  for reading in 'SELECT @@gtid_binlog_pos' 'SELECT @@last_gtid' "SHOW VARIABLES LIKE 'gtid_binlog_p%'" 'EXECUTE position'; do
    for delimiter in ';' //; do
      seen=$(on 1 "PREPARE position FROM 'SELECT @@gtid_binlog_pos'; INSERT INTO t VALUES (1); $reading" --delimiter="$delimiter")
      [[ $seen == *"$(catch_up 2)" ]]
    done
  done
  file=$(on 1 'FLUSH BINARY LOGS; SHOW MASTER STATUS; DELETE FROM t; FLUSH BINARY LOGS' | cut -f 1)
  on 1 "SHOW BINLOG EVENTS IN '$file'" | grep Delete_rows
  for setting in 'sql_log_bin = 0' 'binlog_format = STATEMENT' 'binlog_row_image = MINIMAL' 'server_id = 7' \
    'STATEMENT sql_log_bin = 0 FOR DO 1'; do
    on 1 "SET $setting" --show-warnings | grep 'has no effect with ndb_log_bin'
  done
  [ -z "$(on 1 'SET sql_log_bin = 1, binlog_format = ROW' --show-warnings)" ]
}

@test "a server that restarts cleanly during a copy logs all its rows, and a dump need not wait for it" {
  on 1 "CREATE TABLE t (n INT, b LONGBLOB); INSERT INTO t VALUES (1, repeat('a', 70000)), (2, 'b')"
  open_session 2
  say 'BEGIN; SELECT count(*) FROM t'
  on 2 'ALTER TABLE t ADD u CHAR(36) DEFAULT uuid(), ALGORITHM=COPY' 3>&- &
  alteration=$!
  until_true gives 2 "SELECT count(*) FROM information_schema.processlist WHERE state LIKE '%metadata lock'" 1
  seed 1 --single-transaction
  on 1 SHUTDOWN
  until_true ended "$DIR/box/sql/1.pid"
  [ "$(grep -c ref_count "$DIR/box/sql/1.log")" = 0 ]
  start_again
  say COMMIT
  wait "$alteration"
  close_session
  follow 1
  replica_is_equal
  logs_are_equal
}

@test "a dump has the position of its rows, with a snapshot or with the read lock" {
  on 1 'CREATE TABLE t (n INT)'
  for option in --single-transaction --lock-all-tables; do
    begin_inserts 2
    seed 1 "$option"
    end_inserts
    replica_is_equal
  done
  open_session 1
  say 'START TRANSACTION WITH CONSISTENT SNAPSHOT'
  on 2 'ALTER TABLE t ADD later INT'
  [ "$(say 'SELECT count(later) FROM t')" = 0 ]
  say "SHOW STATUS LIKE 'binlog_snapshot_%'"
  [[ $(say 'SELECT * FROM t') == *'ERROR 1412'* ]]
  close_session
}

@test "a dump with a sequence and PARTITION BY KEY loads as the manual says" {
  on 1 'CREATE SEQUENCE s; CREATE TABLE p (a INT PRIMARY KEY, b INT UNIQUE) PARTITION BY KEY (a);
        CREATE TABLE c (a INT PRIMARY KEY REFERENCES p (a)) PARTITION BY KEY (a) PARTITIONS 2'
  seed 1 --single-transaction
  on 2 'INSERT INTO p VALUES (nextval(s), 1); ALTER TABLE p REMOVE PARTITIONING; ALTER TABLE c REMOVE PARTITIONING'
  replica_is_equal
}

@test "a log that stands still holds up no writer, and shows its lag" {
  lag_is_shown() { ndb-mgm metrics | grep -E '^ndb_node_binlog_lag_seconds.* (0\.[3-9]|[1-9])'; }
  on 1 'CREATE TABLE t (id INT PRIMARY KEY)'
  open_session 1
  position=$(say 'FLUSH TABLES WITH READ LOCK; SELECT @@gtid_binlog_pos')
  ndb-mgm kill "$(ndb-mgm transactions --format=json | jq -r '.locks[0].id')" # the session still keeps the log frozen
  ndb-sql -e "INSERT INTO $DB.t VALUES (1)"
  until_true lag_is_shown
  gives 1 "SELECT variable_value >= 300, @@gtid_binlog_pos FROM information_schema.global_status
           WHERE variable_name = 'Ndb_binlog_lag_ms'" "1 $position"
  [ "$(say 'START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT @@gtid_binlog_pos')" = "$(catch_up 2)" ]
  close_session
}

@test "a killed server continues its log, with long values that are gone by then" {
  on 1 "CREATE TABLE t (n INT, b LONGBLOB); INSERT INTO t VALUES (1, repeat('a', 70000)), (1, repeat('b', 70000))"
  catch_up 1
  kill_server sql/1
  follow 2
  for change in 'n = 2' "b = repeat('c', 70000) WHERE b LIKE 'b%'"; do on 2 "UPDATE t SET $change" && catch_up 2; done
  start_again
  follow 1
  on 1 'UPDATE t SET n = 3'
  replica_is_equal
  logs_are_equal
}

@test "a server that can write only part of an epoch exits, and writes it once when it returns" {
  on 1 "CREATE TABLE t (n INT, b VARCHAR(9000)); INSERT INTO t SELECT seq, repeat('a', 9000) FROM seq_1_to_9"
  kill_server sql/1
  (trap '' XFSZ && start_again)
  on 3 'STOP SLAVE' --database=mysql
  on 2 "INSERT INTO t SELECT seq, repeat('a', 9000) FROM seq_1_to_99"
  catch_up 1
  prlimit --pid="$(cat "$DIR/box/sql/1.pid")" --fsize=$(($(on 1 'SHOW MASTER STATUS' | cut -f 2) + 30000))
  on 2 'DELETE FROM t WHERE n < 9'
  until_true ended "$DIR/box/sql/1.pid"
  echo binlog_do_db=d >>"$DIR/box/sql/servers.cnf"
  run start_again
  [[ $output == *"remove the lines 'binlog_do_db'"* ]]
  sed -i '$d' "$DIR/box/sql/servers.cnf"
  start_again
  grep 'cut an unfinished group of 30000 bytes' "$DIR/box/sql/1.log"
  follow 1
  replica_is_equal
  logs_are_equal
}

@test "a late log has all GTIDs, and no rows that clash, if the long values in keys are gone" {
  gtids_in() { changes_in "$1" | grep -a ^GTID; }
  for key in 'UNIQUE (n)' 'PRIMARY KEY (b(9))' 'PRIMARY KEY (n), UNIQUE (b(9))'; do
    tables+=("t${#key}")
    on 1 "CREATE TABLE t${#key} (n INT, b TEXT NOT NULL, $key) SELECT seq n, repeat(seq, 50000) b FROM seq_1_to_2"
  done
  on 1 "CREATE TABLE copied SELECT * FROM ${tables[0]}"
  catch_up 1
  kill_server sql/1
  on 2 'UPDATE copied SET n = 9; ALTER TABLE copied FORCE, ADD c INT, ALGORITHM=COPY'
  for t in "${tables[@]}"; do
    for change in "UPDATE $t SET n = n + 2" "INSERT INTO $t VALUES (1, '')" "TRUNCATE $t"; do on 2 "$change" && catch_up 2; done
  done
  start_again
  follow 1
  replica_is_equal
  diff <(gtids_in 1) <(gtids_in 2)
}

@test "after RESET MASTER, the log keeps its position, and refuses a replica that is behind" {
  is_refused() { DB='' on 3 'SHOW SLAVE STATUS' | grep 'error 1236.*too old'; }
  DB='' on 3 'STOP SLAVE'
  on 2 'CREATE TABLE t (n INT)'
  position=$(catch_up 1)
  gives 1 'RESET MASTER; SELECT @@gtid_binlog_pos' "$position"
  on 2 'INSERT INTO t VALUES (1)'
  follow 1
  until_true is_refused
  follow 2
  replica_is_equal
  follow 1
}

@test "a change without its before image stops the replica, and such settings keep a server from starting" {
  update_is_lost() { on 1 'UPDATE t SET n = n + 1' && has_met_incident 'no before image'; }
  on 1 'CREATE TABLE t (n INT); INSERT INTO t VALUES (1)'
  ndb-config set FeedBeforeImages=0
  until_true update_is_lost
  mapfile -d '' command <"/proc/$(cat "$DIR/box/sql/2.pid")/cmdline"
  kill_server sql/2
  for refusal in "--log-bin:run 'ndb-config set FeedBeforeImages=1'" "--skip-log-bin:add the line 'log_bin" \
    "--binlog-do-db=d:remove the lines 'binlog_do_db'"; do
    run timeout 60 "${command[@]}" "${refusal%%:*}"
    [ "$status" -eq 1 ]
    grep "ERROR.*ndb_log_bin needs.*${refusal#*:}" "$DIR/box/sql/2.log"
  done
}

@test "without the setting, snapshots have the right position, and missed writes are reported" {
  is_told() { ndb-mgm why | grep "misses the writes of other clients, such as to table '$DB.other'; set ndb_log_bin"; }
  echo ndb_log_bin=OFF >>"$DIR/box/sql/servers.cnf"
  start_again
  on 2 'CREATE TABLE t (n INT); CREATE TABLE other (n INT); RESET MASTER'
  writers=()
  for _ in 1 2 3 4; do
    on 2 "$(seq -f 'INSERT INTO t VALUES (%g);' 500)" 3>&- &
    writers+=($!)
  done
  on 2 "$(seq -f "START TRANSACTION WITH CONSISTENT SNAPSHOT; SHOW STATUS LIKE 'binlog_snapshot_position';
                  SELECT count(*), %g FROM t;" 400)" | paste - - >"$DIR/seen"
  wait "${writers[@]}"
  on 2 'SHOW BINLOG EVENTS' | awk 'NR == FNR { if ($3 ~ /^Write_rows/) at[++all] = $2; next }
    { while (n < all && at[n + 1] < $2) n++; wrong += n != $3 } END { exit wrong || all != 2000 || FNR != 400 }' - "$DIR/seen"
  on 1 'SET ndb_durable = ON; INSERT INTO other VALUES (1)'
  until_true is_told
  grep 'misses the writes' "$DIR/box/sql/2.log"
  kill_server sql/2
  start_again
  on 1 'TRUNCATE t'
  until_true grep -a "misses the writes.*'$DB.t'" "$DIR/box/sql/2"/binlog.*[0-9]
}

@test "without the setting, a refused XA PREPARE and a prepared reader leave nothing in the log" {
  on 2 'CREATE TABLE t (n INT); RESET MASTER'
  fails 2 "XA START 'a'; SELECT * FROM t; INSERT INTO t VALUES (1); XA END 'a'; XA PREPARE 'a'" 1235
  on 2 "XA START 'b'; SELECT * FROM t; XA END 'b'; XA PREPARE 'b'; XA COMMIT 'b'"
  [ -z "$(on 2 'SHOW BINLOG EVENTS' | awk '/XA / || $3 ~ /Xid|XA|rows/')" ] # the new database may still cause an incident
  on 2 "XA START 'c'; SELECT * FROM t; SAVEPOINT s; INSERT INTO t VALUES (2); ROLLBACK TO s; INSERT INTO t VALUES (3);
        XA END 'c'; XA COMMIT 'c' ONE PHASE"
  [ "$(read_log 2 | grep -aoE '@1=[0-9]')" = @1=3 ]
}
