#!/usr/bin/env bats
# NDB's statements about Disk Data in two MariaDB servers.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=2 --nodes=1 --replicas=1; }
teardown_file() { stop_sql; }
setup() { new_database; }

shows() { on "$1" "SHOW CREATE TABLE $2" | tr -d "'" | grep -F -- "$3"; } # 11.8 quotes the value of an option
cluster_shows() { ndb-sql --format=tsv -e "SHOW CREATE TABLE $DB.$1" | grep -F -- "$2"; }

@test "tablespaces and log file groups take NDB's statements, and the plain spelling" {
  on 1 "CREATE LOGFILE GROUP lg ADD UNDOFILE 'u.log' INITIAL_SIZE 16M UNDO_BUFFER_SIZE=2M ENGINE NDBCLUSTER;
    ALTER LOGFILE GROUP lg ADD UNDOFILE 'v.log' ENGINE=NDB;
    CREATE TABLESPACE ts ADD DATAFILE 'it''s.dat' USE LOGFILE GROUP lg INITIAL_SIZE=8M ENGINE=NDB"
  on 2 "PREPARE s FROM 'SET ndb_disk_data = ?'; EXECUTE s USING 'ALTER TABLESPACE ts ADD DATAFILE \"b.dat\" INITIAL_SIZE 8M'"
  gives 1 'SELECT name FROM ndbinfo.files' "it's.dat;b.dat;u.log;v.log"
  on 1 "ALTER TABLESPACE ts DROP DATAFILE 'it''s.dat' ENGINE=NDB"
  fails 1 "ALTER TABLESPACE ts ADD DATAFILE '../c.dat'" 1296 "leaves the node's directories"
  fails 1 "ALTER TABLESPACE ts ADD FILE 'c.dat'" 1064 'has no meaning here'
  on 1 "CREATE USER guest@localhost; GRANT ALL ON $DB.* TO guest@localhost"
  run on 1 'DROP TABLESPACE ts' --user=guest
  [[ $status -eq 1 && $output == *'ERROR 1227'* ]]
}

@test "a table keeps its storage in other servers, in copies, in dumps and through ALTER TABLE" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, seen INT /*!50606 STORAGE MEMORY */, body TEXT) TABLESPACE ts STORAGE DISK ENGINE=NDB;
    INSERT INTO t VALUES (1, 2, repeat('x', 20000)); CREATE TABLE u LIKE t; ALTER TABLE u ADD n INT"
  mariadb-dump --no-defaults --socket="$(socket_of 1)" "$DB" t | mariadb --no-defaults --socket="$(socket_of 2)" "$DB"
  for table in t u; do
    shows 2 $table '`STORAGE`=MEMORY' | grep -F '/*!50100 TABLESPACE `ts` STORAGE DISK */'
    cluster_shows $table 'STORAGE MEMORY' | grep -F 'TABLESPACE "ts" STORAGE DISK'
  done
  fails 1 'ALTER TABLE t STORAGE MEMORY, ALGORITHM=INSTANT' 1845
  on 1 'ALTER TABLE t STORAGE MEMORY; DROP TABLE u; DROP TABLESPACE ts ENGINE=NDB'
  on 1 'ALTER TABLE t MODIFY body TEXT STORAGE DISK, MODIFY seen INT STORAGE DISK; CREATE INDEX by_seen ON t (seen)'
  gives 2 'SELECT length(body) FROM t WHERE seen > 1; SELECT DISTINCT parent_name FROM ndbinfo.files' '20000;ndb_default;lg'
  fails 1 'CREATE TABLE v (a INT) TABLESPACE ts STORAGE DISK ENGINE=NDB' 1296 'no such tablespace'
  on 1 'CREATE TABLE v (a INT) TABLESPACE ts STORAGE DISK ENGINE=InnoDB'
}

@test "a table of ndb-sql shows its storage, and a full tablespace is error 1114" {
  ndb-sql -e "CREATE TABLESPACE small ADD DATAFILE 'small.dat' INITIAL_SIZE 2M;
    CREATE TABLE $DB.t (id INT PRIMARY KEY, body VARBINARY(1000) STORAGE DISK) TABLESPACE small"
  shows 1 t '`STORAGE`=DISK' | grep -F 'TABLESPACE `small`'
  inserts=$(for i in $(seq 0 39); do echo "INSERT INTO t SELECT seq + ${i}00, repeat('x', 1000) FROM seq_1_to_100;"; done)
  fails 1 "$inserts" 1114 'ALTER TABLESPACE small ADD DATAFILE'
  on 1 'DELETE FROM t'
}
