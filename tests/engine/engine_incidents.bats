#!/usr/bin/env bats
# A binary log without ndb_log_bin gets an incident where it differs from the cluster, and nowhere else.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

# Only server 2 has a log.
setup_file() {
  start_sql --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=200
  printf '%s\n' log_bin=binlog binlog_format=ROW binlog_ignore_db=unlogged >>"$DIR/box/sql/servers.cnf"
  ndb-sandbox add --sql-servers=1 >&2 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/box")"
}
teardown_file() { stop_sql; }
setup() {
  DB='' on 2 "CREATE DATABASE d$BATS_TEST_NUMBER"
  DB=d$BATS_TEST_NUMBER
  on 2 'CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE marker (id INT); RESET MASTER'
}

incidents() { mariadb-binlog --no-defaults "$DIR/box/sql/2"/binlog.*[0-9] | grep -ac '^# Incident'; }
has_incidents() { [ "$(incidents)" -ge "$1" ]; }
reasons() { grep -aho 'NDB: the binary log[[:print:]]*' "$DIR/box/sql/2"/binlog.*[0-9]; }
has_reason() { reasons | grep "$1"; }
# The watch reads in order, so the incident of a last write shows that it has seen all earlier ones.
has_had_no_incident() {
  on 1 'SET ndb_durable = ON; INSERT INTO marker VALUES (1)'
  until_true has_incidents 1
  reasons
  [[ $(incidents) -eq 1 && $(reasons) == *"'$DB.marker'"* ]]
}
shut_down() {
  local pid
  pid=$(cat "$DIR/box/sql/2.pid")
  on 2 SHUTDOWN
  PATIENCE=60 until_true gone "$pid"
}

@test "the server's own statements, and writes to a database that it does not log, are no incident" {
  on 2 "SET ndb_local_tables = ALLOW; CREATE SEQUENCE s; CREATE TABLE u (id INT AUTO_INCREMENT PRIMARY KEY, n INT, body TEXT, FULLTEXT (body));
    INSERT INTO u (n, body) SELECT nextval(s), repeat('word ', 9000) FROM seq_1_to_3; CREATE INDEX n ON u (n);
    ALTER TABLE u ADD UNIQUE one (n); ALTER TABLE u MODIFY n VARCHAR(9), ALGORITHM = COPY; OPTIMIZE TABLE u;
    CREATE TABLE v SELECT * FROM u; RENAME TABLE v TO w; ALTER TABLE w ENGINE=InnoDB; ALTER TABLE w ENGINE=NDB;
    TRUNCATE u; DROP TABLE w; CREATE DATABASE gone; CREATE TABLE gone.t (n INT); ALTER DATABASE gone COMMENT 'x';
    CREATE VIEW gone.v AS SELECT 1; CREATE TRIGGER gone.g BEFORE INSERT ON gone.t FOR EACH ROW SET @n = 1;
    CREATE PROCEDURE p() DO 1; DROP PROCEDURE p; DROP DATABASE gone"
  fails 2 'CREATE TABLE twice (n INT PRIMARY KEY) SELECT 1 AS n FROM seq_1_to_2' 1062
  on 2 'INSERT INTO u (n) VALUES (1), (2)'
  fails 2 'ALTER TABLE u ADD c INT DEFAULT 1, ADD UNIQUE (c)' 1062
  fails 2 'INSERT INTO t VALUES (1), (1)' 1062
  on 1 'CREATE DATABASE unlogged; CREATE TABLE unlogged.t (n INT); INSERT INTO unlogged.t VALUES (1);
    CREATE VIEW unlogged.v AS SELECT 1'
  has_had_no_incident
}

@test "a missed write stops a replica, and one that begins behind it only at the next" {
  has_stopped() { on 1 'SHOW SLAVE STATUS' | grep 'LOST_EVENTS.*misses the writes'; }
  follow_from() {
    on 1 "STOP SLAVE; SET GLOBAL gtid_slave_pos = '$1'; CHANGE MASTER TO master_host = '127.0.0.1', master_user = 'replica',
      master_password = 'x', master_port = $(cat "$DIR/box/sql/2.port"), master_use_gtid = slave_pos; START SLAVE"
  }
  on 2 "SET sql_log_bin = 0; GRANT REPLICATION SLAVE ON *.* TO replica@'127.0.0.1' IDENTIFIED BY 'x'"
  follow_from ''
  on 1 'INSERT INTO t VALUES (1)'
  until_true has_stopped
  follow_from "$(on 2 'SELECT @@gtid_binlog_pos')"
  on 2 'CREATE DATABASE IF NOT EXISTS passed'
  gives 1 "SELECT master_gtid_wait('$(on 2 'SELECT @@gtid_binlog_pos')', 60)" 0
  ndb-sql -e "INSERT INTO $DB.t VALUES (2)"
  until_true has_stopped
  on 1 'STOP SLAVE; RESET SLAVE ALL'
}

@test "a definition of another server is missed while one's own is under way" {
  begin_until copy.filled 2 'ALTER TABLE marker MODIFY id BIGINT, ALGORITHM = COPY'
  ndb-sql -e "TRUNCATE TABLE $DB.t"
  resume 2
  outcome
  until_true has_reason "'$DB.t'"
}

@test "a definition of another server is missed, also just before one's own" {
  on 1 'TRUNCATE t'
  on 2 'CREATE TABLE own (n INT)'
  until_true has_reason "'$DB.t'"
}

@test "the databases, objects and accounts of another server are missed" {
  local count=0
  while IFS='|' read -r statement subject; do
    on 1 "$statement"
    until_true has_incidents $((count += 1))
    [[ $(reasons | tail -n 1) == *"$subject"* ]]
  done <<CASES
CREATE DATABASE other|database 'other'
DROP DATABASE other|database 'other'
CREATE VIEW v AS SELECT 1|view '$DB.v'
DROP VIEW v|view '$DB.v'
CREATE FUNCTION f() RETURNS INT RETURN 1|function '$DB.f'
CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET @n = 1|trigger '$DB.g'
DROP TRIGGER g|trigger '$DB.g'
CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1|event '$DB.e'
ALTER EVENT e DISABLE|event '$DB.e'
DROP EVENT e|event '$DB.e'
SET ndb_share_accounts = ON; CREATE USER ann|account 'ann'@'%'
GRANT SELECT ON t TO ann|account 'ann'@'%'
DROP USER ann|account 'ann'@'%'
CASES
}

@test "a run of an event on another server is no incident" {
  on 2 'CREATE DATABASE IF NOT EXISTS unlogged; CREATE TABLE unlogged.runs (n INT);
    CREATE EVENT e ON SCHEDULE EVERY 1 SECOND DO INSERT INTO unlogged.runs VALUES (1)'
  on 1 'SET GLOBAL event_scheduler = ON'
  until_true gives 1 'SELECT count(*) > 1 FROM unlogged.runs' 1
  on 1 'SET GLOBAL event_scheduler = OFF'
  on 2 'DROP EVENT e'
  has_had_no_incident
}

@test "a restart is an incident only if another has written meanwhile" {
  on 2 'INSERT INTO t VALUES (1); CREATE TABLE last (n INT)'
  shut_down
  start_again
  has_had_no_incident
  on 2 'RESET MASTER'
  shut_down
  on 1 'INSERT INTO t VALUES (2)'
  start_again
  until_true has_reason "'$DB.t'"
}

@test "a crash amid writes is an incident" {
  # shellcheck disable=SC2016 # the server's own syntax
  on 2 'FOR i IN 1 .. 1000000 DO INSERT INTO t VALUES (i); END FOR' --delimiter='$$' 3>&- &
  until_true gives 1 'SELECT count(*) > 5 FROM t' 1
  kill_server sql/2
  start_again
  until_true has_reason 'interrupted while it was writing'
}
