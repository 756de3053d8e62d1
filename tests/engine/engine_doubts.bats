#!/usr/bin/env bats
# A server refuses the shared objects and accounts that may be outdated, and serves all else.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() {
  export CA=$BATS_FILE_TMPDIR/ca
  ndb-cert init --dir="$CA"
  ndb-cert node 1 49 --host=localhost --dir="$CA"
  ndb-cert client admin --role=operator --dir="$CA"
  ndb-cert client shop --role=application --write='shop.*' --schema='shop.*' --dir="$CA"
  export NDB_TLS_SEARCH_PATH=$CA:$CA/admin
  start_sql --nodes=1 --sql-servers=2
  cp "$DIR/box/sql/servers.cnf" "$DIR/plain.cnf"
}
teardown_file() { stop_sql; }
setup() { until_ready && new_database; }
teardown() {
  signal_cluster CONT
  resume 2 2>/dev/null || true
  close_session
  end_ours KILL "$DIR/box/booted.pid"
}

signal_cluster() { for id in 1 49; do kill "-$1" "$(head -n 1 "$DIR/box/ndb_$id.pid")"; done; }
# After an outage, a server can have its lease a moment before it makes changes again.
until_ready() {
  for server in 1 2; do
    DB='' PATIENCE=90 until_true gives $server "SHOW STATUS LIKE 'ndb_number_of_ready_data_nodes'" \
      'Ndb_number_of_ready_data_nodes 1' >/dev/null || return
  done
}
# as USER STATEMENTS: on server 2
as() { mariadb --no-defaults --socket="$(socket_of 2)" --batch --skip-column-names --user="$1" -e "$2" 2>&1; }
# restart_with OPTION: server 2
restart_with() {
  { cat "$DIR/plain.cnf" && echo "$1"; } >"$DIR/box/sql/servers.cnf"
  kill_server sql/2
  start_again
}

@test "a server that cannot write its system tables refuses what has changed, and nothing else" {
  on 1 'SET ndb_share_accounts = ON; CREATE USER leaver, stayer;
        CREATE FUNCTION f() RETURNS INT RETURN 1; CREATE FUNCTION g() RETURNS INT RETURN 1; CREATE PROCEDURE p() SET @x = 1'
  open_session 2
  say 'LOCK TABLES mysql.proc READ, mysql.global_priv READ'
  on 1 'DROP USER leaver; CREATE OR REPLACE FUNCTION f() RETURNS INT RETURN 2; DROP PROCEDURE p'
  [[ $(as leaver 'SELECT 1') == *"account 'leaver'@'%' may have changed"* ]]
  for use in 'SELECT f()' 'SET @x = f()' "EXECUTE IMMEDIATE 'SELECT f()'" 'CALL p()'; do fails 2 "$use" 1296; done
  [ "$(as stayer 'SELECT 1')" = 1 ]
  gives 2 'SELECT g()' 1
  say 'UNLOCK TABLES'
  until_true gives 2 'SELECT f()' 2
  [[ $(as leaver 'SELECT 1') == *denied* ]]
}

@test "a doubt extends to the callers of a routine, the holders of a role, and the query cache" {
  on 1 "CREATE TABLE t (n INT); CREATE PROCEDURE p() INSERT INTO t VALUES (1); CREATE PROCEDURE q() CALL p();
        CREATE FUNCTION f() RETURNS INT RETURN 1; CREATE FUNCTION g() RETURNS INT RETURN f();
        SET ndb_share_accounts = ON; CREATE ROLE low, high; GRANT SELECT ON $DB.* TO low; GRANT low TO high;
        CREATE USER holder, anybody; GRANT high TO holder; SET DEFAULT ROLE high FOR holder; GRANT INSERT ON $DB.* TO PUBLIC"
  on 2 'CREATE TABLE own ENGINE=MyISAM SELECT 1; SET GLOBAL query_cache_type = ON'
  on 2 'SELECT * FROM own'
  open_session 2
  say 'LOCK TABLES mysql.proc READ, mysql.global_priv READ'
  on 1 "DROP PROCEDURE p; DROP FUNCTION f; REVOKE SELECT ON $DB.* FROM low"
  for use in 'CALL q()' 'DO f()' 'DO (SELECT f() FROM own)' $'DELIMITER //\nIF g() THEN INSERT INTO t VALUES (2); END IF'; do
    fails 2 "$use" 1296
  done
  gives 1 'SELECT * FROM t' ''
  gives 2 "SELECT * FROM own; SHOW GLOBAL STATUS LIKE 'Qcache_hits'; SET GLOBAL query_cache_type = OFF" '1;Qcache_hits 0'
  [[ $(as holder 'SELECT 1') == *"'low'@'' may have changed"* ]]
  [ "$(as anybody 'SELECT 1')" = 1 ]
  on 1 "REVOKE INSERT ON $DB.* FROM PUBLIC"
  [[ $(as anybody 'SELECT 1') == *"'PUBLIC'@'' may have changed"* ]]
  say 'UNLOCK TABLES'
  until_true as anybody 'SELECT 1'
}

@test "without the cluster, shared things are neither used nor changed, and local ones are" {
  on 1 'CREATE USER clerk; GRANT NDB_STORED_USER ON *.* TO clerk; CREATE VIEW v AS SELECT 1'
  on 2 'SET ndb_share_objects = OFF; CREATE DATABASE own; CREATE TABLE own.t ENGINE=InnoDB SELECT 5'
  signal_cluster STOP
  PATIENCE=90 until_true fails 2 'SELECT * FROM v' 1296
  fails 2 'DROP USER clerk' 1296
  for change in 'DROP VIEW v' 'CREATE VIEW w AS SELECT 1' 'CREATE PROCEDURE p() DO 1'; do fails 2 "$change" 1296; done
  [[ $(as clerk 'SELECT 1') == *'may have changed'* ]]
  gives 2 'CREATE USER guest; CREATE VIEW own.w AS SELECT * FROM own.t; SELECT * FROM own.w' 5
  [ "$(as guest 'SELECT 1')" = 1 ]
  signal_cluster CONT
  for server in 1 2; do PATIENCE=90 until_true gives $server 'SELECT * FROM v' 1; done
  until_true as clerk 'SELECT 1'
  for server in 1 2; do gives $server "SHOW TABLES; SHOW PROCEDURE STATUS WHERE db = '$DB'" v; done
}

@test "without the cluster, no session uses a new routine or account whose statement has not ended" {
  on 1 'CREATE VIEW v AS SELECT 1'
  for kind in 'CREATE FUNCTION f() RETURNS INT RETURN 1:root' "GRANT NDB_STORED_USER, EXECUTE ON *.* TO newcomer IDENTIFIED BY '':newcomer"; do
    begin_until objects.before_commit 2 "${kind%:*}"
    signal_cluster STOP
    PATIENCE=90 until_true fails 2 'SELECT * FROM v' 1296
    [[ $(as "${kind#*:}" "SELECT $DB.f()") =~ (function .$DB.f|account .newcomer).*may\ have\ changed ]]
    signal_cluster CONT
    resume 2
    outcome
    until_ready
    PATIENCE=90 until_true gives 2 'SELECT * FROM v' 1
  done
}

@test "without the cluster, a new event does not run before its statement has ended" {
  on 2 'CREATE VIEW v AS SELECT 1; CREATE TABLE runs (n INT) ENGINE=MyISAM; SET GLOBAL event_scheduler = ON;
        SET ndb_share_objects = OFF; CREATE DATABASE clock'
  on 2 "CREATE EVENT clock.own ON SCHEDULE EVERY 1 SECOND DO INSERT INTO $DB.runs VALUES (1)"
  local effects="SELECT @@global.max_error_count; SHOW GLOBAL STATUS LIKE 'Com_flush'"
  for body in 'SET GLOBAL max_error_count = 77' 'FLUSH QUERY CACHE'; do
    begin_until objects.before_commit 2 "CREATE EVENT e ON SCHEDULE EVERY 1 SECOND DO $body"
    signal_cluster STOP
    PATIENCE=90 until_true fails 2 'SELECT * FROM v' 1296
    until_true gives 2 "SELECT count(*) FROM information_schema.processlist WHERE db = '$DB' AND command = 'Connect'" 0
    on 2 'SET GLOBAL max_error_count = 64; DELETE FROM runs'
    before=$(on 2 "$effects")
    PATIENCE=90 until_true gives 2 'SELECT count(*) > 1 FROM runs' 1
    [ "$(on 2 "$effects")" = "$before" ]
    signal_cluster CONT
    resume 2
    outcome
    until_ready
    PATIENCE=90 until_true gives 2 'SELECT * FROM v' 1
    on 2 'DROP EVENT IF EXISTS e'
  done
  on 2 'SET GLOBAL event_scheduler = OFF, GLOBAL max_error_count = DEFAULT; DROP DATABASE clock'
}

@test "a RENAME that fails gives the cluster none of its pairs, however they look like MariaDB's way back" {
  on 2 'CREATE TABLE t SELECT 1 n; CREATE TABLE s SELECT 2 n; CREATE TABLE u SELECT 3 n; CREATE VIEW v AS SELECT 4 n'
  on 2 "SET GLOBAL ndb_pause_at = 'change.committed'" # a commit would never return
  for pairs in 't TO x, x TO t, s TO x, t TO w, u TO y, missing TO z' 't TO x, s TO w, u TO y, missing TO z, y TO u' \
    't TO x, u TO y, s TO u, t TO z'; do
    run timeout 60 mariadb --no-defaults --socket="$(socket_of 2)" "$DB" -e "RENAME TABLE $pairs"
    [[ $output == *'ERROR 1146'* ]]
  done
  resume 2
  for server in 1 2; do gives $server 'SELECT * FROM t, s, u, v' '1 2 3 4'; done
}

@test "an object in a database that was created in an outage is refused until the cluster has that" {
  on 2 'CREATE VIEW witness AS SELECT 1'
  signal_cluster STOP
  PATIENCE=90 until_true fails 2 'SELECT * FROM witness' 1296
  on 2 'CREATE DATABASE Late'
  fails 2 'CREATE VIEW Late.v AS SELECT 1' 1296
  signal_cluster CONT
  PATIENCE=90 until_true on 2 'CREATE VIEW Late.v AS SELECT 1'
  gives 1 'SELECT * FROM Late.v' 1
}

@test "init_file changes shared accounts, views and triggers on all servers, and undoes no change that its server has missed" {
  local fires='BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n +'
  on 1 "CREATE USER booted; GRANT NDB_STORED_USER ON *.* TO booted; CREATE TABLE t (n INT)"
  for name in replaced dropped missed; do on 1 "CREATE VIEW $name AS SELECT 1 AS n; CREATE TRIGGER $name $fires 1"; done
  printf '%s;\n' "USE $DB" 'ALTER VIEW replaced AS SELECT 2 AS n' 'DROP TRIGGER dropped' 'GRANT SELECT ON early.* TO booted' \
    'DROP VIEW dropped' "CREATE OR REPLACE DEFINER = root@localhost TRIGGER replaced $fires 20" >"$DIR/init.sql"
  local words
  mapfile -d '' words <"/proc/$(head -n 1 "$DIR/box/sql/2.pid")/cmdline"
  kill_server sql/2
  on 1 "ALTER VIEW missed AS SELECT 3 AS n; CREATE OR REPLACE TRIGGER missed $fires 300"
  "${words[@]}" --init-file="$DIR/init.sql" >/dev/null 2>&1 3>&- &
  echo $! >"$DIR/box/booted.pid"
  for server in 1 2; do PATIENCE=90 until_true gives $server "SELECT db FROM mysql.db WHERE user = 'booted'" early; done
  for server in 1 2; do
    until_true gives $server 'SELECT * FROM replaced, missed' '2 3'
    until_true fails $server 'SELECT * FROM dropped' 1146
    until_true gives $server 'INSERT INTO t VALUES (0) RETURNING n' 320
  done
  kill_server booted
  start_again
}

@test "a damaged trigger file of a local table keeps no other trigger from being shared" {
  on 1 'CREATE TABLE t (n INT); CREATE TABLE own (n INT) ENGINE=InnoDB'
  echo damaged >"$DIR/box/sql/1/$DB/own.TRG"
  on 1 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 7'
  gives 2 'INSERT INTO t VALUES (0) RETURNING n' 7
}

@test "a server with other lower_case_table_names refuses the writes whose triggers it cannot have" {
  restart_with 'lower_case_table_names = 1'
  on 1 'CREATE TABLE Orders (n INT); CREATE TRIGGER g BEFORE INSERT ON Orders FOR EACH ROW SET NEW.n = 7'
  fails 2 'INSERT INTO Orders VALUES (1)' 1296
  on 1 'DROP TRIGGER g'
  gives 2 'INSERT INTO Orders VALUES (2); SELECT * FROM Orders' 2
}

@test "a confined server refuses writes to tables with triggers, and its formerly shared accounts" {
  on 1 'CREATE DATABASE shop; CREATE TABLE shop.t (n INT); CREATE TABLE shop.plain (n INT);
        CREATE USER former; GRANT NDB_STORED_USER ON *.* TO former'
  restart_with "ndb_tls_search_path = $CA/shop"
  on 1 'CREATE TRIGGER shop.g BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.n = 7'
  fails 2 'INSERT INTO shop.t VALUES (1)' 1296
  gives 2 'INSERT INTO shop.plain VALUES (1); SELECT count(*) FROM shop.t' 0
  [[ $(as former 'SELECT 1') == *certificate* ]]
  on 1 'RENAME TABLE shop.t TO shop.u'
  fails 2 'INSERT INTO shop.u VALUES (1)' 1296
  on 1 'DROP TRIGGER shop.g'
  on 2 'INSERT INTO shop.u VALUES (1)'
}
