#!/usr/bin/env bats
# Functions, collations and settings that mean for the cluster what they mean for one server with InnoDB.
load ../cli/cluster
load engine
load engine_traffic

setup_file() { start_sql --nodes=1 --sql-servers=2; }
teardown_file() {
  end_ours KILL "$DIR/restarted.pid"
  stop_sql
}
setup() { new_database; }

@test "utf8mb4_0900_ai_ci counts trailing blanks" {
  definition='(name VARCHAR(9) PRIMARY KEY) CHARACTER SET utf8mb4 COLLATE utf8mb4_0900_ai_ci'
  changes="VALUES ('ann'), ('ann '); DELETE FROM @ WHERE name = 'Änn'"
  on 1 "CREATE TABLE a $definition; INSERT INTO a ${changes/@/a}"
  ndb-sql -e "USE $DB; CREATE TABLE b $definition; INSERT INTO b ${changes/@/b}"
  gives 2 'SELECT length(name) FROM a UNION ALL SELECT length(name) FROM b' '4;4'
}

# MariaDB's own function differs only by server_id and by the second of the start, which are the upper 40 bits.
@test "UUID_SHORT() ascends on each server, and its lower bits alone keep the servers apart" {
  on 1 'CREATE TABLE t (id BIGINT UNSIGNED PRIMARY KEY DEFAULT UUID_SHORT(), server INT, n INT)'
  for server in 1 2; do
    on $server "INSERT INTO t (server, n) SELECT $server, seq FROM seq_1_to_3"
    gives $server 'SELECT count(*), sum(id <= previous) FROM (SELECT id, lag(id) OVER (ORDER BY seq) previous
                   FROM (SELECT seq, uuid_short() id FROM seq_1_to_70000 LIMIT 70000) drawn) pairs' '70000 0'
    on $server "SET sql_mode = ORACLE; INSERT INTO t VALUES (uuid_short(), $server, 4)"
  done
  gives 1 'SELECT count(DISTINCT id & 0xffffff) FROM t; SELECT DISTINCT id >> 56 = server FROM t' '8;1'
}

@test "a server with innodb_read_only changes nothing in the cluster" {
  on 1 'CREATE TABLE t SELECT 1 n'
  on 1 'SET GLOBAL innodb_fast_shutdown = 0; SHUTDOWN'
  until_true gone "$(cat "$DIR/box/sql/1.pid")"
  echo innodb_read_only >>"$DIR/box/sql/servers.cnf"
  start_again
  for statement in 'INSERT INTO t VALUES (2)' 'UPDATE t SET n = 2' 'TRUNCATE t' 'ALTER TABLE t ADD m INT' 'DROP TABLE t' \
    'RENAME TABLE t TO u' 'CREATE TABLE u (n INT)' "DROP DATABASE $DB"; do
    fails 1 "$statement" 1296 innodb_read_only
  done
  gives 1 'SHOW TABLES; SELECT * FROM t' 't;1'
  kill_server sql/1
  sed -i '/innodb_read_only/d' "$DIR/box/sql/servers.cnf"
  start_again
}

# bats test_tags=long
@test "with innodb_encrypt_tables, a new table needs data nodes that encrypt" {
  root=$BATS_TEST_DIRNAME/../..
  [ -n "${KEY_PLUGIN:-}" ] || "$root/scripts/mariadb" unpack mariadb-server
  mkdir "$DIR/plugins"
  ln -s "$BIN/mariadb/ha_ndb.so" "${KEY_PLUGIN:-$root/build/mariadb/packages/usr/lib/mysql/plugin/file_key_management.so}" "$DIR/plugins"
  printf '1;%032d\n' 0 >"$DIR/keys"
  encrypting=(--plugin-dir="$DIR/plugins" --plugin-load-add=file_key_management --file-key-management-filename="$DIR/keys"
    --innodb-encrypt-tables=ON)
  restart_by_hand 2 "${encrypting[@]}"
  PATIENCE=60 until_true on 2 'CREATE TABLE plain (n INT) ENCRYPTED=NO'
  on 2 'CREATE TABLE own (n INT) ENGINE=InnoDB'
  for statement in 'CREATE TABLE t (n INT)' 'CREATE TABLE t SELECT 1' 'ALTER TABLE own ENGINE=NDB' \
    "SET GLOBAL innodb_encrypt_tables = 'FORCE'; CREATE TABLE t (n INT) ENCRYPTED=NO"; do
    fails 2 "$statement" 1005 EncryptedFileSystem
  done
  ndb-config set EncryptedFileSystem=1 --accept-warnings # the nodes have yet to restart
  fails 2 'CREATE TABLE t (n INT)' 1005 EncryptedFileSystem
  gives 1 'SHOW TABLES' plain

  end_ours KILL "$DIR/restarted.pid"
  ndb-sandbox destroy --dir="$DIR/box"
  echo 'a password' >"$DIR/password"
  ndb-sandbox start --dir="$DIR/box" --nodes=1 --sql-servers=1 --set=EncryptedFileSystem=1 \
    --filesystem-password-file="$DIR/password" 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/box")"
  restart_by_hand 1 "${encrypting[@]}"
  DB=main PATIENCE=60 until_true gives 1 'CREATE TABLE t SELECT @@innodb_encrypt_tables; SELECT * FROM t' ON
}
