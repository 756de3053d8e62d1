#!/usr/bin/env bats
# What MariaDB has acknowledged survives the crash of all data nodes. Here no epoch becomes durable unasked.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=32000; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 'SET GLOBAL innodb_flush_log_at_trx_commit = 1, GLOBAL ndb_durable = DEFAULT'
}

crash() {
  end_ours KILL "$DIR"/box/ndb_[12].pid
  until_true ndb-sandbox start --dir="$DIR/box" 3>&-
  until_true on 1 'SELECT count(*) FROM t'
}

restart_with() {
  printf '%s\n' "$@" >>"$DIR/box/sql/servers.cnf"
  ndb-sandbox stop --dir="$DIR/box"
  ndb-sandbox start --dir="$DIR/box" 3>&-
}

@test "ndb_durable follows InnoDB's variable until it is set" {
  for flush in 0 1 2 3; do
    gives 1 "SET GLOBAL innodb_flush_log_at_trx_commit = $flush; SELECT @@ndb_durable, @@global.ndb_durable" \
      "$((flush % 2)) $((flush % 2))"
  done
  gives 1 'SET ndb_durable = OFF; SELECT @@ndb_durable; SET ndb_durable = DEFAULT; SELECT @@ndb_durable' '0;1'
  gives 1 'SET STATEMENT ndb_durable = OFF FOR SELECT @@ndb_durable; SELECT @@ndb_durable' '0;1'
  gives 1 'SET ndb_durable = ON, GLOBAL innodb_flush_log_at_trx_commit = 0; SELECT @@ndb_durable' 1
  gives 1 'SET GLOBAL ndb_durable = ON; SELECT @@ndb_durable; SET ndb_durable = DEFAULT; SELECT @@ndb_durable' '0;1'
  gives 1 'SELECT @@ndb_durable; SET GLOBAL ndb_durable = DEFAULT; SELECT @@global.ndb_durable' '1;0'
  fails 1 'SET ndb_durable = 2' 1231
}

@test "each kind of commit survives" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT DEFAULT 1); CREATE SEQUENCE s'
  echo 4 >"$DIR/rows"
  sum=0
  for statements in 'INSERT INTO t VALUES (1, 1)' 'BEGIN; INSERT INTO t VALUES (2, 0), (3, 1); COMMIT' \
    'UPDATE t SET n = n + 1 WHERE id = 1' "LOAD DATA LOCAL INFILE '$DIR/rows' INTO TABLE t (id)" \
    'SET ndb_durable = OFF; INSERT INTO t VALUES (5, 1); FLUSH ENGINE LOGS'; do
    on 1 "$statements" --local-infile
    crash
    gives 1 'SELECT sum(n) FROM t' $((++sum))
  done
  gives 1 'SELECT nextval(s); SELECT nextval(s)' '1;2'
  crash
  [ "$(on 1 'SELECT nextval(s)')" -gt 2 ]

  on 1 'CREATE TABLE runs (n INT) ENGINE=InnoDB; SET GLOBAL event_scheduler = ON'
  on 1 'CREATE EVENT e ON SCHEDULE AT now() + INTERVAL 1 SECOND ON COMPLETION PRESERVE DO
    BEGIN DO sleep(0.5); DELETE FROM t; INSERT INTO runs VALUES (1); END' --delimiter=//
  until_true gives 1 'SELECT count(*) FROM runs' 1
  crash
  gives 1 'SELECT count(*) FROM t' 0
}

@test "a write that finds its values in place makes them durable" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT)'
  n=0
  for statements in 'UPDATE t SET n = @n' 'BEGIN; UPDATE t SET n = @n WHERE id = 1; COMMIT' 'UPDATE t SET n = @n WHERE id = 1' \
    'UPDATE t a JOIN t b USING (id) SET a.n = @n' 'INSERT IGNORE INTO t VALUES (1, @n)' 'REPLACE INTO t VALUES (1, @n)' \
    'INSERT INTO t VALUES (1, @n) ON DUPLICATE KEY UPDATE n = @n' 'DO f(@n)' \
    'BEGIN; INSERT INTO t VALUES (2, 0); UPDATE t SET n = @n WHERE id = 1 OR id = 0; DELETE FROM t WHERE id = 2; COMMIT'; do
    on 1 'CREATE OR REPLACE FUNCTION f(v INT) RETURNS INT BEGIN UPDATE t SET n = v; RETURN 0; END' --delimiter=//
    on 1 "SET ndb_durable = OFF; REPLACE INTO t VALUES (1, $((++n)))"
    on 1 "${statements//@n/$n}"
    crash
    gives 1 'SELECT n FROM t' $n
  done
  on 1 'SET ndb_durable = OFF; UPDATE t SET n = 0'
  ndb-sql --durable --database="$DB" -e 'INSERT OR IGNORE INTO t VALUES (1, 0)'
  crash
  gives 1 'SELECT n FROM t' 0
}

@test "KILL does not fail a COMMIT that only releases locks, since InnoDB's part stands" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE own (id INT) ENGINE=InnoDB'
  open_session 1
  id=$(say 'SELECT connection_id()')
  say 'BEGIN; INSERT INTO own VALUES (1); SELECT * FROM t FOR UPDATE'
  end_ours STOP "$DIR"/box/ndb_[12].pid
  say COMMIT >"$DIR/commit" 3>&- &
  committer=$!
  until_true gives 1 "SELECT info FROM information_schema.processlist WHERE id = $id" COMMIT
  on 1 "KILL QUERY $id; DO sleep(1.5)"
  end_ours CONT "$DIR"/box/ndb_[12].pid
  wait "$committer"
  close_session
  [[ $(cat "$DIR/commit") != *1317* ]]
  gives 1 'SELECT count(*) FROM own' 1
}

@test "a transaction that has changed nothing ends no epoch" {
  version() { ndb-mgm status --format=json | json 'j["version"]'; }
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)'
  before=$(version)
  on 1 "$(yes 'BEGIN; SELECT * FROM t FOR UPDATE; COMMIT; UPDATE t SET n = 0 WHERE id = 9; SELECT * FROM t;' | head -n 100)"
  [ $(($(version) - before)) -lt 100 ]
}

@test "an option file that only loads the engine is durable, and one can opt out" {
  restart_with 'ndb_durable = OFF'
  gives 1 'SELECT @@ndb_durable' 0
  printf '%s\n' '[mariadbd]' 'plugin_load_add = ha_ndb' 'ndbcluster = FORCE' >"$DIR/own.cnf"
  sed -i -e '/ndb_durable/d' -e "s|^!include .*|!include $DIR/own.cnf|" "$DIR/box/sql/servers.cnf"
  restart_with 'innodb_rollback_on_timeout = ON' # for the last test
  gives 1 'SELECT @@ndb_durable, @@ndb_snapshot_isolation_like_innodb' '1 1'
  on 1 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'
  crash
  gives 1 'SELECT id FROM t' 1
  restart_with 'ndb_durable_like_innodb = OFF' 'ndb_snapshot_isolation_like_innodb = OFF'
  gives 1 'SELECT @@ndb_durable, @@innodb_flush_log_at_trx_commit' '0 1'
}

@test "an option file that opts out follows innodb_snapshot_isolation only where it is set" {
  overwrites() {
    say "BEGIN; SELECT n FROM t" >/dev/null
    on 1 'UPDATE t SET n = n + 1'
    say "$1 UPDATE t SET n = n + 1; ROLLBACK" | cut -c 1-10
  }
  gives 1 'SELECT @@ndb_snapshot_isolation_like_innodb' 0
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)'
  open_session 1
  [ "$(overwrites 'SET STATEMENT innodb_snapshot_isolation = ON FOR')" = 'ERROR 1020' ]
  [ "$(overwrites '')" = '' ]
  [ "$(overwrites 'SET innodb_snapshot_isolation = ON;')" = 'ERROR 1020' ]
  close_session
}

@test "with innodb_rollback_on_timeout, a timeout for a row ends the transaction" {
  open_session 1
  for engine in InnoDB NDB; do
    on 1 "CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=$engine; INSERT INTO t VALUES (1, 1), (5, 5)"
    say 'BEGIN; SELECT * FROM t WHERE id >= 5 FOR UPDATE'
    for blocked in 'UPDATE t SET n = 0 WHERE id = 5' 'INSERT INTO t VALUES (7, 7)' 'SELECT sum(n) FROM t FOR UPDATE NOWAIT'; do
      run mariadb --no-defaults --socket="$(socket_of 1)" --skip-column-names --skip-print-query-on-error --force "$DB" \
        <<<"SET innodb_lock_wait_timeout = 0; BEGIN; UPDATE t SET n = 2 WHERE id = 1; $blocked;
            SELECT @@in_transaction, n FROM t WHERE id = 1"
      [[ $output == 'ERROR 1205 '*$'\n0\t1' ]]
    done
    say ROLLBACK
  done
  close_session
}
