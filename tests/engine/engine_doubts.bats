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
  on 2 'CREATE TABLE own ENGINE=InnoDB SELECT 5'
  signal_cluster STOP
  PATIENCE=90 until_true fails 2 'SELECT * FROM v' 1296
  fails 2 'DROP USER clerk' 1296
  fails 2 'DROP VIEW v' 1296
  [[ $(as clerk 'SELECT 1') == *'may have changed'* ]]
  gives 2 'CREATE USER guest; CREATE VIEW w AS SELECT * FROM own; SELECT * FROM w' 5
  [ "$(as guest 'SELECT 1')" = 1 ]
  signal_cluster CONT
  for server in 1 2; do PATIENCE=90 until_true gives $server 'SELECT * FROM v' 1; done
  until_true as clerk 'SELECT 1'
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

@test "a statement beside a CREATE does not make the new object local" {
  begin_until objects.before_commit 2 'CREATE FUNCTION f() RETURNS INT RETURN 1'
  fails 2 'SET ndb_share_objects = OFF; CREATE FUNCTION f() RETURNS INT RETURN 2' 1304
  resume 2
  outcome
  gives 1 'SELECT f()' 1
  begin_until objects.before_commit 2 'SET ndb_share_accounts = ON; CREATE USER granted'
  on 2 'GRANT SELECT ON beside.* TO granted'
  resume 2
  outcome
  gives 1 "SELECT db FROM mysql.db WHERE user = 'granted'" beside
}

@test "without the cluster, a new event does not run before its statement has ended" {
  on 2 'CREATE VIEW v AS SELECT 1; CREATE TABLE runs (n INT) ENGINE=MyISAM; SET GLOBAL event_scheduler = ON;
        SET ndb_share_objects = OFF; CREATE EVENT own ON SCHEDULE EVERY 1 SECOND DO INSERT INTO runs VALUES (1)'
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
  on 2 'SET GLOBAL event_scheduler = OFF, GLOBAL max_error_count = DEFAULT; DROP EVENT own'
}

@test "a server that dies while it renames shared and local views has them all under their old names" {
  # Each number is one case: new names, a swap, a local view behind a shared one and the reverse, and two local views.
  for n in 1 2 3 4 5; do on 2 "CREATE VIEW v$n AS SELECT 1 n; SET ndb_share_objects = OFF; CREATE VIEW own$n AS SELECT 2 n"; done
  on 2 'SET ndb_share_objects = OFF; CREATE VIEW other AS SELECT 3 n; CREATE VIEW ousted AS SELECT 4 n;
        CREATE TABLE t ENGINE=MyISAM SELECT 5 n; CREATE VIEW lower AS SELECT 6'
  begin_until statement.executed 2 'RENAME TABLE v1 TO x1, own1 TO y1, v2 TO x2, own2 TO v2, x2 TO own2, v3 TO x3, own3 TO v3,
    own4 TO x4, v4 TO own4, own5 TO x5, other TO own5, x5 TO other, ousted TO x6, t TO ousted, lower TO LOWER'
  kill_server sql/2
  outcome
  start_again
  for n in 1 2 3 4; do PATIENCE=90 until_true gives 2 "SELECT * FROM v$n, own$n" '1 2'; done
  gives 2 'SELECT * FROM own5, other, ousted' '2 3 5'
  gives 2 "SHOW TABLES WHERE Tables_in_$DB RLIKE '^[xyl]|LOWER'" lower
  gives 1 'SHOW TABLES' 'v1;v2;v3;v4;v5'
  grep -A2 "^## VIEW $DB.ousted" "$DIR/box/sql/2/ndb_replaced_objects" | grep 'select 4'
  on 2 'SET ndb_share_objects = OFF; DROP VIEW own1; RENAME TABLE v2 TO x2, own2 TO v2, x2 TO own2'
  kill_server sql/2
  start_again
  PATIENCE=90 until_true gives 2 'SELECT * FROM v2, own2' '2 1'
  fails 2 'SELECT * FROM own1' 1146
}

@test "after a crash in a RENAME, no view hides the cluster's table that has taken its name" {
  on 2 'CREATE VIEW v AS SELECT 1; CREATE TABLE t SELECT 3 n; SET ndb_share_objects = OFF; CREATE VIEW own AS SELECT 2'
  begin_until statement.executed 2 'RENAME TABLE v TO w, own TO old, t TO own'
  kill_server sql/2
  outcome
  start_again
  PATIENCE=90 until_true gives 2 'SELECT * FROM w, own' '1 3'
  grep -A2 "^## VIEW $DB.own" "$DIR/box/sql/2/ndb_replaced_objects" | grep 'select 2'
}

@test "a RENAME that fails after it has swapped a shared and a local view changes neither" {
  on 2 'CREATE VIEW v AS SELECT 1; SET ndb_share_objects = OFF; CREATE VIEW own AS SELECT 2'
  fails 2 'RENAME TABLE v TO x, own TO v, x TO own, missing TO y' 1146
  gives 1 'SHOW TABLES; SELECT * FROM v' 'v;1'
  gives 2 'SELECT * FROM v, own' '1 2'
}

@test "a RENAME that fails gives the cluster none of its pairs, however they look like MariaDB's way back" {
  on 2 'CREATE TABLE t SELECT 1 n; CREATE TABLE s SELECT 2 n; CREATE TABLE u SELECT 3 n; CREATE VIEW v AS SELECT 4 n'
  on 2 "SET GLOBAL ndb_pause_at = 'change.committed'" # a commit would never return
  for pairs in 't TO x, x TO t, v TO x, t TO w, u TO y, missing TO z' 't TO x, s TO w, u TO y, missing TO z, y TO u' \
    't TO x, u TO y, v TO u, t TO z'; do
    run timeout 60 mariadb --no-defaults --socket="$(socket_of 2)" "$DB" -e "RENAME TABLE $pairs"
    [[ $output == *'ERROR 1146'* ]]
  done
  on 2 "CREATE TABLE plain (n INT) ENGINE=MyISAM; CREATE TABLE fired LIKE plain; SET ndb_share_objects = OFF;
        CREATE VIEW own AS SELECT 1; CREATE TRIGGER g BEFORE INSERT ON fired FOR EACH ROW DO 1"
  for pair in 'a TO b' 'plain TO missing.plain' 'own TO main.own' 'fired TO main.fired'; do
    run timeout 60 mariadb --no-defaults --socket="$(socket_of 2)" "$DB" \
      -e "CREATE TEMPORARY TABLE a (n INT) ENGINE=MyISAM; CREATE TEMPORARY TABLE b LIKE a; RENAME TABLE t TO x, $pair"
    [[ $output == *'RENAME TABLE'*ERROR* ]]
  done
  resume 2
  fails 2 'CREATE TEMPORARY TABLE t (n INT); RENAME TABLE t TO S, t TO S' 1050
  for server in 1 2; do gives $server 'SELECT * FROM t, s, u, v' '1 2 3 4'; done
}

@test "views stay shared or local in a RENAME that also moves their temporary namesakes" {
  for n in 1 2 3 4; do on 2 "CREATE VIEW v$n AS SELECT 1 n; SET ndb_share_objects = OFF; CREATE VIEW own$n AS SELECT 2 n"; done
  on 2 'CREATE TEMPORARY TABLE own1 (n INT); RENAME TABLE own1 TO a, v1 TO a'
  on 2 'CREATE TEMPORARY TABLE v2 (n INT); RENAME TABLE v2 TO x, v2 TO b'
  on 2 'CREATE TEMPORARY TABLE v3 (n INT); RENAME TABLE v3 TO c, own3 TO c'
  on 2 'CREATE TEMPORARY TABLE t (n INT); RENAME TABLE t TO v4, v4 TO d, own4 TO d'
  gives 1 'SHOW TABLES' 'a;b;v3;v4'
  gives 2 'SELECT * FROM a, b, c, d, own1, own2, v3, v4' '1 1 2 2 2 2 1 1'
}

@test "an object in a database that was created in an outage is shared, or draws a warning" {
  on 2 'CREATE VIEW witness AS SELECT 1'
  signal_cluster STOP
  PATIENCE=90 until_true fails 2 'SELECT * FROM witness' 1296
  on 2 'CREATE DATABASE Late'
  for object in 'VIEW Late.away AS SELECT 1' 'PROCEDURE Late.away() DO 1'; do
    on 2 "CREATE $object" --show-warnings | grep 'may stay local'
  done
  signal_cluster CONT
  run on 2 'CREATE VIEW Late.v AS SELECT 1; CREATE FUNCTION Late.f() RETURNS INT RETURN 1' --show-warnings
  [ -n "$output" ] || gives 1 'SELECT *, Late.f() FROM Late.v' '1 1'
  PATIENCE=90 until_true on 2 "SET GLOBAL ndb_share_existing = 'Late'"
  gives 1 'CALL Late.away(); SELECT * FROM Late.away' 1
}

@test "a local view that takes a shared one's name stays local if the cluster learns of the RENAME only after a restart" {
  on 2 'CREATE VIEW v AS SELECT 1 n; CREATE VIEW witness AS SELECT 1; SET ndb_share_objects = OFF; CREATE VIEW own AS SELECT 2 n'
  begin_until statement.executed 2 'RENAME TABLE v TO w, own TO v; SHOW WARNINGS'
  signal_cluster STOP
  PATIENCE=90 until_true fails 2 'SELECT * FROM witness' 1296
  resume 2
  outcome
  PATIENCE=90 until_true grep -aq "$DB" "$DIR/box/sql/2/ndb_unsent_objects"
  kill_server sql/2
  signal_cluster CONT
  start_again
  PATIENCE=90 until_true gives 1 'SELECT * FROM w' 1
  fails 1 'SELECT * FROM v' 1146
  PATIENCE=90 until_true gives 2 'SELECT * FROM v, w' '2 1'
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
