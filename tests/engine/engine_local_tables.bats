#!/usr/bin/env bats
# Tables of other engines beside the cluster's, with the default settings.
load ../cli/cluster
load engine
load engine_traffic

setup_file() { PLAIN=1 start_sql --nodes=1 --sql-servers=2; }
teardown_file() {
  end_ours KILL "$DIR/primary.started"
  stop_sql
}
setup() { new_database; }
teardown() {
  close_session
  local name=$DB
  DB='' on 1 "DROP DATABASE $name; DROP TABLE IF EXISTS mysql.own"
  DB='' on 2 "DROP DATABASE IF EXISTS $name"
}

ALLOW='SET ndb_local_tables = ALLOW'
refused() { fails 1 "$1" 1005 ndb_local_tables; }
engines() { gives 1 "SELECT table_name, engine FROM information_schema.tables WHERE table_schema = '$DB' ORDER BY 1" "$1"; }

@test "a table that names no engine goes to the cluster, whatever the default engine is" {
  on 1 "$ALLOW; CREATE TABLE mysql.own (n INT) ENGINE=InnoDB PARTITION BY HASH (n) PARTITIONS 2"
  for default in InnoDB MyISAM MEMORY; do
    on 1 "SET default_storage_engine = $default; CREATE OR REPLACE TABLE a (n INT); CREATE OR REPLACE TABLE b SELECT 1 n;
          CREATE OR REPLACE TABLE c (n INT) PARTITION BY RANGE (n) (PARTITION p VALUES LESS THAN (5));
          CREATE OR REPLACE TABLE d LIKE mysql.own; CREATE OR REPLACE SEQUENCE e;
          CREATE TEMPORARY TABLE model (n INT); CREATE OR REPLACE TABLE f LIKE model;
          PREPARE s FROM 'CREATE OR REPLACE TABLE g (n INT)'; EXECUTE s; EXECUTE s;
          CREATE OR REPLACE PROCEDURE p() CREATE OR REPLACE TABLE h (n INT); CALL p(); CALL p();
          LOCK TABLES a WRITE; CREATE OR REPLACE TABLE a (m INT)"
    gives 2 'SHOW TABLES; SELECT n FROM b; SELECT count(m) FROM a' 'a;b;c;d;e;f;g;h;1;0'
    on 2 'DROP TABLE a, b, c, d, e, f, g, h'
  done
  gives 1 "SET default_storage_engine = MyISAM, sql_mode = NO_ENGINE_SUBSTITUTION; CREATE TABLE t (n INT);
           CREATE OR REPLACE TABLE mysql.own (n INT); SELECT @@sql_mode, @@enforce_storage_engine;
           SELECT engine FROM information_schema.tables WHERE table_name = 'own'" 'NO_ENGINE_SUBSTITUTION NULL;MyISAM'
}

@test "a database that the cluster cannot take is refused" {
  run on 1 "CREATE DATABASE ${DB^^}"
  [[ $status -ne 0 && -z $(on 1 "SHOW DATABASES LIKE '${DB^^}'") ]]
}

@test "SYS is no system database" {
  on 1 'CREATE DATABASE SYS'
  refused 'CREATE TABLE SYS.u (n INT) ENGINE=InnoDB'
  on 1 'CREATE TABLE SYS.t (n INT); CREATE TABLE sys.own (n INT) ENGINE=InnoDB; DROP TABLE sys.own'
  ndb-sql -e 'SELECT * FROM SYS.t'
  on 1 'DROP DATABASE SYS'
}

@test "a partition of a local table does not become a new local table" {
  on 1 "$ALLOW; CREATE TABLE t (n INT) ENGINE=InnoDB PARTITION BY LIST (n) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2))"
  refused 'ALTER TABLE t CONVERT PARTITION a TO TABLE u'
  engines 't InnoDB'
}

@test "a table that names another engine is refused, and nothing changes" {
  on 1 "CREATE TABLE t SELECT 1 n; CREATE TABLE mysql.own (n INT) ENGINE=InnoDB;
        CREATE PROCEDURE p() CREATE TABLE u (n INT) ENGINE=Aria"
  for engine in InnoDB MyISAM MEMORY; do refused "CREATE TABLE u (n INT) ENGINE=$engine"; done
  for statement in 'CREATE TABLE IF NOT EXISTS u ENGINE=InnoDB SELECT 1' 'CREATE SEQUENCE u ENGINE=InnoDB' 'CALL p()' \
    'CREATE TABLE main.u (n INT) ENGINE=InnoDB' "PREPARE s FROM 'CREATE TABLE u (n INT) ENGINE=InnoDB'; EXECUTE s" \
    'CREATE TABLE u (n INT) PARTITION BY LIST (n) (PARTITION p VALUES IN (1) ENGINE=InnoDB)' \
    "SET enforce_storage_engine = InnoDB, sql_mode = ''; CREATE TABLE u (n INT)" \
    {,'LOCK TABLES t WRITE; '}{'CREATE OR REPLACE TABLE t (n INT) ENGINE=InnoDB','ALTER TABLE t ENGINE=InnoDB'} \
    'ALTER TABLE t ENGINE=InnoDB, RENAME TO u' 'ALTER TABLE mysql.own RENAME TO u' 'RENAME TABLE mysql.own TO u' \
    'RENAME TABLE t TO v, mysql.own TO mysql.next, mysql.next TO t'; do
    refused "$statement"
  done
  engines 't ndbcluster'
  gives 2 'SELECT n FROM t' 1
  on 1 'CREATE TEMPORARY TABLE w (n INT) ENGINE=InnoDB; ALTER TABLE w ENGINE=MyISAM; RENAME TABLE w TO x;
        CREATE TABLE IF NOT EXISTS t (n INT) ENGINE=InnoDB; RENAME TABLE mysql.own TO u, u TO mysql.own;
        ALTER TABLE mysql.own ENGINE=NDB, RENAME TO u; ALTER TABLE t ENGINE=InnoDB, RENAME TO mysql.own'
  engines 'u ndbcluster'
}

@test "the refusal tells a user without privileges nothing" {
  on 1 'CREATE USER stranger@localhost'
  run mariadb --no-defaults --socket="$(socket_of 1)" --user=stranger -e "CREATE TABLE $DB.t (n INT) ENGINE=InnoDB"
  [[ $output == *'ERROR 1142'* ]]
}

@test "an existing local table keeps working, and a check mentions that no backup has it" {
  mentions() { ndb-mgm check | grep "^no backup has the $1"; }
  on 1 "$ALLOW; CREATE TABLE t (n INT) ENGINE=InnoDB; CREATE TABLE u (n INT) ENGINE=MyISAM"
  gives 1 'INSERT INTO t VALUES (1); ALTER TABLE t ADD m INT; ALTER TABLE t ENGINE=InnoDB; SHOW WARNINGS; CREATE INDEX i ON t (n);
           CREATE TABLE IF NOT EXISTS t (n INT) ENGINE=InnoDB; RENAME TABLE t TO v; ALTER TABLE v ENGINE=Aria, RENAME TO t;
           TRUNCATE u; SELECT n FROM t' 1
  engines 't Aria;u MyISAM'
  until_true mentions "2 local tables that SQL server .*: $DB.t, $DB.u"
  ndb-mgm check
  kill_server sql/1
  start_again
  on 1 'ALTER TABLE t ENGINE=NDB'
  until_true mentions "1 local table that .*: $DB.u"
  on 1 'DROP TABLE u'
  is_silent() { ! mentions '[0-9]'; }
  until_true is_silent
}

@test "a local table that hides the cluster's can only be dropped or renamed" {
  on 1 "$ALLOW; CREATE TABLE t (n INT PRIMARY KEY) ENGINE=MyISAM SELECT 1 n; CREATE TABLE u LIKE t; CREATE TABLE w LIKE t;
        CREATE VIEW v AS SELECT * FROM t; CREATE FUNCTION f() RETURNS INT RETURN (SELECT n FROM t); CREATE TABLE sink (n INT);
        SET GLOBAL query_cache_type = ON"
  open_session 1
  [ "$(say 'SELECT n FROM t; HANDLER u OPEN')" = 1 ]
  on 2 'CREATE TABLE t SELECT 2 n; CREATE TABLE u (n INT); INSERT INTO u VALUES (3); CREATE TABLE w SELECT 4 n'
  [[ $(say 'SELECT n FROM t') == 'ERROR 1296'*hides* ]]
  [[ $(say 'HANDLER u READ FIRST') == 'ERROR 1296'*hides* ]]
  close_session
  on 1 'SET GLOBAL query_cache_type = OFF'
  for statement in 'SELECT * FROM '{t,v} 'SELECT f()' 'INSERT INTO t VALUES (5)' 'DELETE FROM t' 'TRUNCATE t' 'LOCK TABLES t READ' \
    'INSERT INTO sink SELECT * FROM t' 'ALTER TABLE t ADD m INT' 'CREATE TABLE x LIKE t' 'SHOW CREATE TABLE t' \
    'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1' 'CREATE OR REPLACE TABLE t (n INT) ENGINE=MyISAM'; do
    fails 1 "$ALLOW; $statement" 1296 "own table $DB.t hides the cluster's table"
  done
  engines 'sink ndbcluster;t MyISAM;u MyISAM;v NULL;w MyISAM'
  gives 1 'CREATE TEMPORARY TABLE t SELECT 6 n; ALTER TABLE t ADD m INT; SELECT n FROM t' 6
  gives 1 'RENAME TABLE t TO old; DROP TABLE u; ALTER TABLE w RENAME TO older; SELECT * FROM old, t, u, w' '1 2 3 4'
}

@test "so can a local view that hides a table, and a local table that hides a view" {
  on 1 "$ALLOW, ndb_share_objects = OFF; CREATE OR REPLACE DATABASE $DB; USE $DB; CREATE VIEW t AS SELECT 1 n;
        CREATE VIEW outside AS SELECT * FROM t; CREATE TABLE v ENGINE=InnoDB SELECT 2 n; CREATE TABLE w LIKE v"
  create_on 2
  on 2 'CREATE TABLE t SELECT 3 n; CREATE VIEW v AS SELECT 4 n; CREATE VIEW w AS SELECT 5 n'
  for name in t outside; do fails 1 "SELECT * FROM $name" 1296 "own view $DB.t hides the cluster's table"; done
  fails 1 'SELECT * FROM v' 1296 "own table $DB.v hides the cluster's view"
  kill_server sql/1
  start_again
  until_true fails 1 'INSERT INTO w VALUES (1)' 1296 "own table $DB.w hides the cluster's view"
  on 2 'DROP VIEW w'
  gives 1 'DROP VIEW t; DROP TABLE v; SELECT * FROM t, v; SELECT count(*) FROM w' '3 4;0'
}

@test "a local table is known by the name of its engine, whatever number its file has" {
  on 1 'CREATE TABLE mysql.own (n INT) ENGINE=MyISAM'
  file=$(on 1 'SELECT @@datadir')mysql/own.frm
  for number in {45..52}; do
    printf '%b' "\\x$(printf %x "$number")" | dd of="$file" bs=1 seek=3 conv=notrunc status=none
    refused 'FLUSH LOCAL TABLES mysql.own; RENAME TABLE mysql.own TO t'
  done
}

@test "NDB and NDBCLUSTER are one engine" {
  on 1 "SET default_storage_engine = NDB; CREATE TABLE a (id INT PRIMARY KEY); CREATE SEQUENCE s;
        CREATE TABLE b (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES a (id)) ENGINE=NDBCLUSTER;
        EXECUTE IMMEDIATE 'CREATE TABLE c (id INT PRIMARY KEY) ENGINE=NDB PARTITION BY RANGE (id)
          (PARTITION p VALUES LESS THAN (5) ENGINE=NDBCLUSTER, PARTITION q VALUES LESS THAN (9) ENGINE=NDB)'"
  engines 'a ndbcluster;b ndbcluster;c ndbcluster;s ndbcluster'
  on 2 "SET ndb_allow_copying_alter_table = OFF; ALTER TABLE a ENGINE=NDBCLUSTER, ADD m INT;
        EXECUTE IMMEDIATE 'ALTER TABLE a ENGINE=NDB, ADD n INT'; EXECUTE IMMEDIATE 'ALTER TABLE b ENGINE=NDB, ADD n INT'"
  mariadb-dump --no-defaults --socket="$(socket_of 2)" "$DB" >"$DIR/dump"
  [ "$(grep -oi 'ENGINE *= *ndb[a-z]*' "$DIR/dump" | tr -d ' ' | sort -u)" = ENGINE=ndbcluster ]
  gives 1 "SET default_storage_engine = NDB; SELECT count(*) FROM information_schema.engines WHERE support = 'DEFAULT';
           SHOW TABLES" '1;a;b;c;s'
  fails 1 'DROP TABLE a' 1451
}

ANALYSED="CREATE TABLE a (id INT PRIMARY KEY, n INT, KEY (n)); CREATE TABLE b LIKE a; CREATE TABLE c LIKE a;
  INSERT INTO a VALUES (1, 1); INSERT INTO b VALUES (1, 1), (2, 2); INSERT INTO c VALUES (1, 1), (2, 2), (3, 3)"
# has_statistics SERVER EXPECTED: each table with its number of rows, its highest value and its number of indexes.
has_statistics() {
  gives "$1" "SELECT table_name, max(cardinality), max(high), sum(is_index) FROM (
      SELECT db_name, table_name, cardinality, NULL high, 0 is_index FROM mysql.table_stats
      UNION ALL SELECT db_name, table_name, NULL, max_value, 0 FROM mysql.column_stats WHERE histogram IS NOT NULL
      UNION ALL SELECT db_name, table_name, NULL, NULL, 1 FROM mysql.index_stats WHERE prefix_arity = 1
    ) s WHERE db_name = '$DB' GROUP BY 1" "$2"
}

@test "persistent statistics follow their tables on every server" {
  all_have() { has_statistics 1 "$1" && has_statistics 2 "$1"; }
  on 1 "$ANALYSED"
  for server in 1 2; do on $server 'ANALYZE TABLE a, b, c PERSISTENT FOR ALL'; done
  all_have 'a 1 1 2;b 2 2 2;c 3 3 2'
  on 2 'RENAME TABLE a TO spare, b TO a, spare TO b'
  all_have 'a 2 2 2;b 1 1 2;c 3 3 2'
  gives 1 'EXPLAIN SELECT * FROM a IGNORE INDEX (n, PRIMARY)' '1 SIMPLE a ALL NULL NULL NULL NULL 2 '
  on 1 'ALTER TABLE a RENAME d, ADD m INT, ALGORITHM=COPY; TRUNCATE b; ALTER TABLE c RENAME e, ADD m INT'
  all_have 'b 1 1 2;d 2 2 2;e 3 3 2'
  on 2 'CREATE OR REPLACE TABLE b (id INT PRIMARY KEY); DROP TABLE d'
  all_have 'e 3 3 2'
  ndb-sql -e "DROP TABLE $DB.e"
  until_true all_have ''
}

@test "persistent statistics follow their tables on a server that was away" {
  on 1 "$ANALYSED; ANALYZE TABLE a, b, c PERSISTENT FOR ALL"
  kill_server sql/1
  on 2 'TRUNCATE a; RENAME TABLE a TO spare, b TO a, spare TO b; DROP TABLE c;
        CREATE TABLE c (id INT PRIMARY KEY) SELECT seq AS id FROM seq_1_to_9'
  start_again
  until_true gives 1 'SELECT count(*) FROM c' 9
  has_statistics 1 'a 2 2 2;b 1 1 2'
}

mix_tables() {
  on 1 "$ALLOW; CREATE TABLE own (id INT PRIMARY KEY) ENGINE=InnoDB; CREATE TABLE aria (n INT) ENGINE=Aria;
        CREATE TABLE t (id INT PRIMARY KEY, n INT, KEY (n)); INSERT INTO t VALUES (1, 1)"
}

@test "a commit over the cluster and InnoDB is refused before either has committed" {
  mix_tables
  on 1 'CREATE FUNCTION f() RETURNS INT BEGIN INSERT INTO own VALUES (7); RETURN 7; END' --delimiter=//
  mine='INSERT INTO own VALUES (1)' look='SELECT count(*) FROM aria'
  for write in 'INSERT INTO t VALUES (2, 2)' 'UPDATE t SET n = 2 WHERE id = 1' 'DELETE FROM t WHERE id = 1'; do
    for statements in "BEGIN; $write; $mine; COMMIT" "SET autocommit = 0; $mine; $write; DROP TABLE t" \
      "XA START 'x'; $mine; $write; XA END 'x'; XA COMMIT 'x' ONE PHASE" \
      "BEGIN; $write; $mine; $look; COMMIT" "BEGIN; $look; $write; $mine; COMMIT"; do
      fails 1 "$statements" 1235 ndb_allow_mixed_commits
    done
  done
  for statement in 'INSERT INTO t VALUES (f(), 1)' 'CREATE TABLE u SELECT f()' "INSERT INTO t VALUES (f(), ($look))"; do
    fails 1 "$statement" 1235 ndb_allow_mixed_commits
  done
  open_session 1
  for read in 'DO 1' "$look"; do
    [[ $(say "BEGIN; DELETE FROM t; $mine; $read; COMMIT; SELECT @@in_transaction") == *'ERROR 1235'*';0' ]]
  done
  gives 1 'SELECT * FROM t; SELECT * FROM own; SHOW TABLES' '1 1;aria;own;t'
  gives 1 "SET ndb_allow_mixed_commits = ON; BEGIN; DELETE FROM t; $mine; COMMIT; SELECT * FROM t; SELECT * FROM own" 1
}

@test "temporary tables, reads, sequences, engines without rollback and moves make no mixed commit" {
  mix_tables
  on 1 "$ALLOW; CREATE SEQUENCE s; CREATE SEQUENCE own_s ENGINE=InnoDB"
  on 1 'BEGIN; CREATE TEMPORARY TABLE w (n INT) ENGINE=InnoDB; INSERT INTO w VALUES (1); INSERT INTO t VALUES (2, 2);
        DELETE FROM w; DROP TEMPORARY TABLE w; INSERT INTO aria VALUES (1); COMMIT;
        BEGIN; INSERT INTO own SELECT id FROM t FOR UPDATE; INSERT INTO own VALUES (nextval(s) + 10); COMMIT;
        BEGIN; INSERT INTO t SELECT id + 20, nextval(own_s) FROM own FOR UPDATE; COMMIT'
  for mode in 'SET autocommit = 1' 'SET autocommit = 0' 'LOCK TABLES t WRITE, own WRITE'; do
    on 1 "$ALLOW; $mode; ALTER TABLE t ENGINE=InnoDB; ALTER TABLE t ENGINE=NDB; UNLOCK TABLES;
          CREATE OR REPLACE TABLE c ENGINE=InnoDB SELECT * FROM t; CREATE OR REPLACE TABLE c SELECT * FROM own"
  done
  gives 2 'SELECT count(*) FROM t; SELECT count(*) FROM c' '5;3'
}

@test "the engine cannot be uninstalled" {
  on 1 'CREATE TABLE t SELECT 1 n'
  for what in "SONAME 'ha_ndb'" "SONAME IF EXISTS 'ha_ndb.so'" 'PLUGIN '{NDB,ndbcluster,ndb_sync}; do
    fails 1 "UNINSTALL $what" 1296 'cannot be uninstalled'
  done
  fails 1 'UNINSTALL PLUGIN unknown' 1305
  gives 1 "FLUSH TABLES; SELECT n FROM t; SELECT count(*), min(plugin_status), max(plugin_status)
           FROM information_schema.plugins WHERE plugin_library = 'ha_ndb.so'" '1;6 ACTIVE ACTIVE'
}

# Server 2 leaves the sandbox, and becomes the primary, so this test comes last.
@test "a replica stops at a table of another engine, and at a mixed transaction" {
  mix_tables
  port=$(cat "$DIR/box/sql/2.port")
  kill_server sql/2
  mv "$DIR/box/sql/2" "$DIR/primary"
  "$BIN/mariadb/server/usr/sbin/mariadbd" --no-defaults --basedir="$BIN/mariadb/server/usr" --user="$(id -un)" \
    --datadir="$DIR/primary" --tmpdir=. --socket="$(socket_of 2)" --bind-address=127.0.0.1 --port="$port" --server-id=2 \
    --pid-file="$DIR/primary.started" --skip-name-resolve --innodb-log-file-size=16M --log-bin=log --binlog-format=ROW \
    >"$DIR/primary.log" 2>&1 3>&- &
  PATIENCE=60 until_true on 2 "SET sql_log_bin = 0; GRANT REPLICATION SLAVE ON *.* TO replica@'127.0.0.1' IDENTIFIED BY 'x';
                               CREATE TABLE own (id INT PRIMARY KEY); CREATE TABLE t (id INT PRIMARY KEY, n INT)"
  on 2 'INSERT INTO t VALUES (2, 2); INSERT INTO own VALUES (2); CREATE TABLE u (n INT) ENGINE=InnoDB;
        BEGIN; INSERT INTO t VALUES (3, 3); INSERT INTO own VALUES (3); COMMIT'
  stops_with() { on 1 'SHOW SLAVE STATUS' | grep -q "$1"; }
  counts='SELECT count(*) FROM t; SELECT count(*) FROM own'
  on 1 "CHANGE MASTER TO master_host = '127.0.0.1', master_port = $port, master_user = 'replica', master_password = 'x',
        master_ssl = 0, master_use_gtid = slave_pos; START SLAVE"
  until_true stops_with ndb_local_tables
  on 1 'STOP SLAVE; SET GLOBAL ndb_local_tables = NDB; START SLAVE'
  until_true stops_with ndb_allow_mixed_commits
  gives 1 "$counts" '2;1'
  on 1 'STOP SLAVE; SET GLOBAL ndb_allow_mixed_commits = ON; START SLAVE'
  until_true gives 1 "$counts" '3;2'
}
