#!/usr/bin/env bats
# A cluster moves from the programs in NDB_OLD_BIN to those in NDB_BIN under SQL traffic. SQL server 1 is new, and 2 stays old.
# scripts/try-upgrade runs it.
load ../cli/cluster
load ../engine/engine
load ../engine/engine_beside
load ../engine/engine_traffic
load ../cli/sql_server
load replace

setup() {
  DEFAULTS=HeartbeatIntervalDbDb=1500 old start_mgmd 1 2
  for node in 1 2; do old start_node $node; done
  await_sync
  new install_system_tables "$DIR/sql1"
  old install_system_tables "$DIR/sql2"
  new start_sql_server "$DIR/sql1" --skip-grant-tables=0
  old start_sql_server "$DIR/sql2" --skip-grant-tables=0
  export NDB_SQL_SOCKETS="$DIR/sql1/socket $DIR/sql2/socket"
  new_database
}
teardown() {
  stop_traffic
  close_session
  stop_cluster
}

@test "the servers are replaced one by one, and put back, and no transfer is lost" {
  open_bank
  replace new mgmd 1 2
  replace old 1 mgmd 2
  replace new 2 1 mgmd
  ndb-mgm upgrade
  traffic_goes_on
  on 1 'ALTER TABLE account ADD note INT'
  close_bank
}

@test "each SQL server reads, writes and alters the tables of the other" {
  for maker in 1 2; do
    other=$((3 - maker))
    on $maker "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(9) UNIQUE, kind ENUM('a', 'b'), body TEXT,
                 made TIMESTAMP(3) NULL, n INT CHECK (n > 0), twice INT AS (2 * n) STORED) CHARSET utf8mb4;
               INSERT INTO t (name, kind, made, n) VALUES ('Zoë', 'b', '2020-02-02', 1)"
    fails $other "INSERT INTO t (name) VALUES ('ZOE')" 1062
    fails $other 'UPDATE t SET n = 0' 4025
    on $other "UPDATE t SET n = 2 WHERE name = 'zoe'; ALTER TABLE t ADD more INT DEFAULT 7"
    gives $maker 'SELECT name, kind, date(made), twice, more FROM t; DROP TABLE t' 'Zoë b 2020-02-02 4 7'
  done
}

@test "both SQL servers obey each other's objects and locks, before and after the feature level is raised" {
  open_bank
  replace new mgmd 1 2
  close_bank
  for round in 1 2 3 4; do
    maker=$((round % 2 + 1)) other=$((3 - maker))
    if [ $round -eq 3 ]; then ndb-mgm upgrade; fi
    open_session $maker
    [ "$(say "SELECT get_lock('a', 60); CREATE TABLE t (n INT); CREATE OR REPLACE VIEW v AS SELECT $round AS n;
              CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = $round")" = 1 ]
    gives $other "INSERT INTO t VALUES (0); SELECT get_lock('a', 0), t.n, v.n FROM t, v" "0 $round $round"
    gives $other "SELECT is_free_lock('a'), is_used_lock('a')" "0 $(say 'SELECT connection_id()')"
    [ "$(say "ALTER TABLE t MODIFY n BIGINT; ALTER TABLE t ADD CHECK (n > 0); LOCK TABLES t READ")" = "" ]
    fails $other 'SET lock_wait_timeout = 0; DELETE FROM t' 1205
    [ "$(say "UNLOCK TABLES; DROP TABLE t; SELECT release_lock('a')")" = 1 ]
    gives $other "SELECT is_free_lock('a')" 1
    close_session
  done
}

@test "a trigger of the old release binds other programs once the level is raised, and old programs go on under locks" {
  on 2 'CREATE TABLE t (n INT); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 7; CREATE TABLE u (n INT)'
  open_bank
  replace new mgmd 1 2
  close_bank
  ndb-mgm upgrade
  run ndb-sql -e "INSERT INTO $DB.t VALUES (1)"
  [[ $status -eq 1 && $output == *'has a trigger on INSERT'* ]]
  gives 2 'INSERT INTO t VALUES (1); SELECT * FROM t' 7
  open_session 1
  [ "$(say 'FLUSH TABLES WITH READ LOCK')" = "" ]
  old ndb-sql -e "BEGIN; INSERT INTO $DB.u VALUES (1); COMMIT" 3>&- &
  [ "$(say 'DO sleep(2); SELECT count(*) FROM u; UNLOCK TABLES')" = 0 ]
  wait $!
  gives 2 'SELECT * FROM u' 1
}

@test "the local objects of the old release keep working with the new plugin, and check lists them" {
  on 2 'CREATE TABLE t (n INT); CREATE VIEW shared AS SELECT 1; CREATE TABLE own ENGINE=MyISAM SELECT 2 n;
        CREATE VIEW tied AS SELECT * FROM own; SET ndb_share_objects = OFF; CREATE FUNCTION f() RETURNS INT RETURN 3;
        CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 4'
  open_bank
  replace new mgmd 1 2
  close_bank
  PATIENCE=90 until_true on 2 'CREATE VIEW swapped AS SELECT 5'
  on 2 'SET ndb_share_objects = OFF; CREATE VIEW mine AS SELECT 6'
  begin_until statement.executed 2 'RENAME TABLE swapped TO x, mine TO swapped, x TO mine'
  end_ours KILL "$DIR/sql2.started"
  outcome
  new start_sql_server "$DIR/sql2" --skip-grant-tables=0
  PATIENCE=90 until_true gives 2 'SELECT *, f() FROM shared, tied, swapped, mine' '1 2 5 6 3'
  on 1 'RENAME TABLE t TO u'
  gives 2 'INSERT INTO u VALUES (0) RETURNING n' 4
  mentions() { ndb-mgm check | grep 'keeps 4 local objects'; }
  until_true mentions
  on 2 "SET GLOBAL ndb_share_existing = '$DB'"
  gives 1 'INSERT INTO u VALUES (0) RETURNING n, f()' '4 3'
}

@test "MariaDB 10.11 says which definitions and values need 11.8" {
  [[ $(on 1 'SELECT version()') == 11.* && $(on 2 'SELECT version()') == 10.* ]] || skip 'both have the same MariaDB'
  for column in 'VECTOR(2)' 'VARCHAR(9) COLLATE utf8mb4_0900_ai_ci UNIQUE'; do
    on 1 "CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, c $column)"
    fails 2 'SELECT * FROM t' 1235 'needs MariaDB 11.8'
  done
  on 1 'CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, c TEXT DEFAULT (format_bytes(id)))'
  fails 2 'SELECT * FROM t' 1305 format_bytes
  on 1 "CREATE TABLE late (at TIMESTAMP); INSERT INTO late VALUES ('2100-01-01')"
  gives 1 'SELECT year(at) FROM late' 2100
  fails 2 'SELECT * FROM late' 1264 "'at'"
  fails 1 'CREATE TABLE near (id INT PRIMARY KEY, v VECTOR(2) NOT NULL, VECTOR INDEX (v))' 1235 'vector indexes'
}
