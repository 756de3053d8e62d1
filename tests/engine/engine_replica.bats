#!/usr/bin/env bats
# SQL servers that apply the binary log of a MariaDB with InnoDB to NDB tables. The tests build on each other.
load ../cli/cluster
load engine
load engine_traffic

# Server 3 leaves the sandbox, and becomes the primary.
setup_file() {
  export MALLOC_PERTURB_=90 # a replica's threads leave much of their state uninitialised
  start_sql --nodes=1 --sql-servers=3
  local sql=$DIR/box/sql
  PRIMARY_PORT=$(cat "$sql/3.port")
  export PRIMARY_PORT NDB_SQL_SOCKETS="${NDB_SQL_SOCKETS% *} $DIR/primary.sock"
  kill_server sql/3
  mv "$sql/3" "$DIR/primary"
  "$BIN/mariadb/server/usr/sbin/mariadbd" --no-defaults --basedir="$BIN/mariadb/server/usr" --user="$(id -un)" \
    --datadir="$DIR/primary" --tmpdir=. --socket="$(socket_of 3)" --bind-address=127.0.0.1 --port="$PRIMARY_PORT" \
    --pid-file="$DIR/primary.started" --skip-name-resolve --innodb-log-file-size=16M --server-id=3 --log-bin=log \
    --binlog-format=ROW >"$DIR/primary.log" 2>&1 3>&- &
  PATIENCE=60 until_true on 3 "SET sql_log_bin = 0; GRANT REPLICATION SLAVE ON *.* TO replica@'127.0.0.1' IDENTIFIED BY 'x'"
  follow 1 'master_use_gtid = slave_pos'
  on 3 'CREATE DATABASE shop CHARSET cp1251'
  catches_up 1
  DB=shop gives 2 'SELECT @@character_set_database' cp1251
  on 3 'CREATE TABLE shop.t (n INT); SET sql_log_bin = 0; CREATE TABLE shop.short (n INT)'
  on 1 'CREATE TABLE shop.short (n INT) ENGINE=NDB'
}
teardown_file() {
  end_ours KILL "$DIR/primary.started" "$DIR/first.started"
  stop_sql
}

# follow SERVER OPTIONS
follow() {
  on "$1" "CHANGE MASTER TO master_host = '127.0.0.1', master_port = $PRIMARY_PORT, master_user = 'replica',
           master_password = 'x', $2; START SLAVE"
}
catches_up() {
  gives "$1" "SELECT master_gtid_wait('$(on 3 'SELECT @@gtid_binlog_pos')', 90)" 0 || { tail "$DIR/box/sql/$1.log" && false; }
}
# The tables have no key, so a transaction that is applied twice leaves a second row.
insert() { on 3 "$(seq -f "INSERT INTO shop.$1 VALUES (%g);" "$2")"; }
is_like_primary() {
  local query='SELECT count(*), sum(n) FROM shop.t UNION ALL SELECT count(*), sum(n) FROM shop.short'
  catches_up 1
  diff <(on 3 "$query") <(on 2 "$query")
}

@test "an ALTER TABLE in two phases counts only if the primary commits it" {
  on 1 'STOP SLAVE; SET GLOBAL slave_parallel_threads = 4; START SLAVE'
  on 3 'CREATE TABLE shop.phases (id INT PRIMARY KEY, n INT, kept INT); INSERT INTO shop.phases VALUES (1, 1, 7);
        SET sql_log_bin = 0; INSERT INTO shop.phases VALUES (2, 1, 1000)'
  alter='SET binlog_alter_two_phase = ON; ALTER TABLE shop.phases'
  fails 3 "$alter ADD UNIQUE (n), DROP kept" 1062
  fails 3 "$alter MODIFY kept TINYINT, DROP n, ALGORITHM = COPY" 1264
  on 3 'SET sql_log_bin = 0; ALTER TABLE shop.phases ADD CONSTRAINT own CHECK (id > 0);
        SET check_constraint_checks = 0; UPDATE shop.phases SET id = -2 WHERE id = 2'
  fails 3 "$alter MODIFY n BIGINT, DROP kept" 4025
  catches_up 1
  gives 2 'SELECT * FROM shop.phases' '1 1 7'
  on 3 "SET STATEMENT sql_log_bin = 0 FOR DELETE FROM shop.phases WHERE id < 0;
        $alter MODIFY n BIGINT, DROP kept; $alter ADD UNIQUE (n)"
  catches_up 1
  fails 2 'INSERT INTO shop.phases VALUES (3, 1)' 1062
  on 1 'STOP SLAVE; SET GLOBAL slave_parallel_threads = 0; START SLAVE'
}

# bats test_tags=long
@test "a killed replica applies no transaction twice, not even its first" {
  for table in t short; do
    catches_up 1
    on 1 'SET GLOBAL innodb_flush_log_at_trx_commit = 0, GLOBAL innodb_flush_log_at_timeout = 600'
    insert "$table" 1
    catches_up 1
    gives 1 "SHOW STATUS LIKE 'Transactions_gtid_foreign_engine'" 'Transactions_gtid_foreign_engine 0'
    kill_server sql/1
    start_again
    is_like_primary
  done
}

@test "a replica removes its old positions, in a thread that has no statement" {
  insert t 200
  is_like_primary
  until_true gives 2 "SELECT count(*) < 100 FROM mysql.$(cat "$DIR/box/sql/1/ndb_replica")" 1
}

# applies_in_parallel MODE FORMAT ROUNDS: short transactions run ahead of a long one whose rows, keys and ranges they need.
# A worker that did not give way would wait for a day.
applies_in_parallel() {
  # shellcheck disable=SC2034 # for `on`
  local DB=shop k query='SELECT * FROM accounts ORDER BY id; SELECT count(*), sum(id) FROM history'
  on 3 'CREATE OR REPLACE TABLE accounts (id INT PRIMARY KEY, n INT, u INT, KEY (n), UNIQUE (u));
        CREATE OR REPLACE TABLE history (id INT PRIMARY KEY); INSERT INTO accounts VALUES (0, 0, 0)'
  catches_up 1
  on 1 "STOP SLAVE; SET GLOBAL slave_parallel_threads = 6, GLOBAL slave_parallel_mode = $1, GLOBAL innodb_lock_wait_timeout = 86400"
  on 3 "SET binlog_format = $2; $(for k in $(seq "$3"); do
    echo "BEGIN; INSERT INTO history SELECT $k * 10000 + seq FROM seq_1_to_1500; INSERT INTO accounts VALUES ($k, -1, $k);
          UPDATE accounts SET n = n + 1 WHERE id = 0; COMMIT;
          UPDATE accounts SET n = n - 1 WHERE id = $k; UPDATE accounts SET n = n * 3 % 1009 WHERE id = 0;
          UPDATE accounts SET n = 100 - n WHERE n < 0; UPDATE accounts SET n = 2 * n WHERE u = $k;
          DELETE FROM history WHERE id > $k * 10000 + 1480; INSERT INTO accounts SELECT -$k, count(*), NULL FROM history;
          BEGIN; UPDATE accounts SET n = n + 1 WHERE id = 1; UPDATE accounts SET n = n + 5 WHERE id = 0; COMMIT;
          BEGIN; UPDATE accounts SET n = n * 2 WHERE id = 0; UPDATE accounts SET n = n * 7 % 1009 WHERE id = 1; COMMIT;"
  done)"
  on 1 'START SLAVE'
  catches_up 1
  diff <(on 3 "$query") <(on 2 "$query")
  on 1 'STOP SLAVE; SET GLOBAL slave_parallel_threads = 0, GLOBAL slave_parallel_mode = optimistic; START SLAVE'
}

@test "the workers of a parallel replica lock ranges, and give way to earlier ones" {
  applies_in_parallel optimistic STATEMENT 4
  applies_in_parallel optimistic ROW 4
}

# bats test_tags=long
@test "a parallel replica has the primary's rows in each mode and format" {
  for mode in none minimal conservative optimistic aggressive; do
    for format in STATEMENT MIXED ROW; do applies_in_parallel "$mode" "$format" 10; done
  done
}

# bats test_tags=long
@test "a replica that is killed at work applies nothing twice, with one thread or several" {
  has_moved() { [ "$(on 1 'SELECT @@gtid_slave_pos')" != "$1" ]; }
  for threads in 0 3; do
    for table in t short; do
      position=$(on 1 "STOP SLAVE; SET GLOBAL slave_parallel_threads = $threads; SELECT @@gtid_slave_pos")
      insert "$table" 1000
      on 1 'START SLAVE'
      until_true has_moved "$position"
      kill_server sql/1
      start_again
      is_like_primary
    done
  done
}

# bats test_tags=long
@test "a replica that starts without the cluster does not go on from an old position" {
  mapfile -d '' server <"/proc/$(cat "$DIR/box/sql/1.pid")/cmdline"
  ndb-sandbox stop --dir="$DIR/box"
  "${server[@]}" --ndb-wait-connected=0 3>&- &
  first=$!
  echo "$first" >"$DIR/first.started"
  PATIENCE=60 until_true fails 1 'START SLAVE' 1296 'position is in the cluster'
  mv "$DIR/box/sql" "$DIR/box/aside" # so that the sandbox starts only the cluster
  start_again
  mv "$DIR/box/aside" "$DIR/box/sql"
  until_true on 1 'START SLAVE'
  insert t 1
  catches_up 1
  on 1 SHUTDOWN
  wait "$first"
  start_again
  is_like_primary
}

# bats test_tags=long
@test "another replica has a position of its own, and is warned if it uses no GTIDs" {
  position=$(on 1 'STOP SLAVE; SELECT @@gtid_slave_pos')
  gives 2 'SELECT @@gtid_slave_pos' ''
  read -r file offset _ < <(on 3 'SHOW MASTER STATUS')
  follow 2 "master_use_gtid = no, master_log_file = '$file', master_log_pos = $offset"
  insert t 3
  catches_up 2
  grep 'twice after a crash: it does not use GTIDs' "$DIR/box/sql/2.log"
  echo skip_slave_start >>"$DIR/box/sql/servers.cnf"
  for i in 1 2; do kill_server "sql/$i"; done
  start_again
  gives 1 'SELECT @@gtid_slave_pos' "$position"
  catches_up 2
  run grep 'twice after a crash' "$DIR/box/sql/1.log"
  [ "$status" = 1 ]
}

# bats test_tags=long
@test "a replica whose position was dropped refuses to start" {
  kill_server sql/1
  on 2 "DROP TABLE mysql.$(cat "$DIR/box/sql/1/ndb_replica")"
  start_again
  fails 1 'START SLAVE' 1296 'remove the file ndb_replica'
  rm "$DIR/box/sql/1/ndb_replica"
  on 1 "SET GLOBAL gtid_slave_pos = '$(on 2 'SELECT @@gtid_slave_pos')'; START SLAVE"
  insert t 2
  is_like_primary
}

# restart_replica LINE..: with these further options.
restart_replica() {
  printf '%s\n' "$@" >>"$DIR/box/sql/servers.cnf"
  kill_server sql/1
  start_again
  on 1 'START SLAVE'
  catches_up 1
}

# A gap in the numbers is a transaction that a crash would make the replica skip.
@test "the workers of a replica with a binary log commit to the cluster in the primary's order" {
  local whole='SELECT count(*) = coalesce(max(n), 0) FROM shop.ordered'
  for updates in OFF ON; do
    restart_replica log_bin=binlog binlog_format=ROW slave_parallel_threads=8 "log_slave_updates=$updates"
    on 3 'CREATE OR REPLACE TABLE shop.ordered (n INT PRIMARY KEY)'
    catches_up 1
    on 1 'STOP SLAVE; SET sql_log_bin = 0; DROP TABLE shop.ordered; CREATE TABLE shop.ordered (n INT PRIMARY KEY) ENGINE=NDB'
    insert ordered 400
    on 1 'START SLAVE'
    [ "$(on 2 "$(yes "START TRANSACTION WITH CONSISTENT SNAPSHOT; $whole;" | head -n 600)" | sort -u)" = 1 ]
    catches_up 1
    gives 2 'SELECT count(*) FROM shop.ordered' 400
  done
}

@test "a replica keeps its position in the cluster without gtid_pos_auto_engines" {
  on 1 'STOP SLAVE'
  position=$(on 1 'SELECT @@gtid_slave_pos')
  on 1 "SET GLOBAL gtid_slave_pos = '$position'; SET sql_log_bin = 0; DROP TABLE mysql.$(cat "$DIR/box/sql/1/ndb_replica")"
  rm "$DIR/box/sql/1/ndb_replica"
  restart_replica gtid_pos_auto_engines=
  insert t 1
  is_like_primary
  gives 2 "SELECT max(seq_no) FROM mysql.$(cat "$DIR/box/sql/1/ndb_replica")" "$(on 3 'SELECT @@gtid_binlog_pos' | cut -d - -f 3)"
}
