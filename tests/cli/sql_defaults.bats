#!/usr/bin/env bats
# ndb-sql without any setting: its transactions are repeatable, and it honours or refuses what a statement says.
load cluster

setup_file() {
  DEFAULTS=HeartbeatIntervalDbDb=1500 start_mgmd 1 2
  start_node 1
  start_node 2
  await_sync
}
teardown_file() { stop_cluster; }

values() { ndb-sql --format=tsv -e "$1" | tail -n +2 | xargs; }
refuses() { # STATEMENTS WORDS
  run ndb-sql -e "$1"
  echo "$output"
  [[ $status -eq 1 && $output == *"$2"* ]]
}
open_session() {
  coproc SESSION { exec ndb-sql --format=tsv --keep-transaction 2>&1 3>&-; }
}
# says STATEMENTS PATTERN: what the session prints for them, on one line.
says() {
  local line said=''
  echo "$1; SELECT 'end' AS 'end';" >&"${SESSION[1]}"
  while read -r -t 60 line <&"${SESSION[0]}" && [ "$line" != end ]; do said+="$line "; done
  read -r -t 60 line <&"${SESSION[0]}"
  echo "$1: $said"
  # shellcheck disable=SC2053
  [[ ${said% } == $2 ]]
}

@test "a transaction reads one moment, also after its own writes, and overwrites no later change" {
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY, n INT); INSERT INTO r VALUES (1, 1), (2, 1)'
  open_session
  says 'BEGIN; SELECT n FROM r WHERE id = 1' 'n 1'
  ndb-sql -e 'UPDATE r SET n = 5 WHERE id = 2; INSERT INTO r VALUES (3, 5)'
  says 'SELECT sum(n) AS n FROM r' 'n 2'
  says 'UPDATE r SET n = 2 WHERE id = 1; SELECT sum(n) AS n FROM r' '*n 3'
  says 'UPDATE r SET n = 2 WHERE id = 2; COMMIT' '*9007*rolled back*'
  says 'SELECT sum(n) AS n FROM r' 'n 11'
  says 'SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; BEGIN; SELECT n FROM r WHERE id = 2' '*n 5'
  ndb-sql -e 'UPDATE r SET n = 6 WHERE id = 2'
  says 'UPDATE r SET n = n + 1 WHERE id = 2; COMMIT; SELECT n FROM r WHERE id = 2' '*n 7'
}

@test "a transaction that writes first locks what it reads, also an absent key" {
  ndb-sql -e 'CREATE TABLE w (id INT PRIMARY KEY, n INT); INSERT INTO w VALUES (1, 1), (3, 1)'
  open_session
  says 'BEGIN IMMEDIATE; SELECT n FROM w WHERE id = 1; SELECT n FROM w WHERE id = 2' 'n 1 n'
  for id in 1 2; do refuses "SELECT * FROM w WHERE id = $id FOR SHARE NOWAIT" 9160; done
  [ "$(values 'SELECT n FROM w WHERE id = 3 FOR UPDATE NOWAIT')" = 1 ]
  [ "$(values 'SELECT sum(n) FROM w')" = 2 ]
}

@test "a locking query finds the newest rows, also after a snapshot" {
  ndb-sql -e 'CREATE TABLE j (id INT PRIMARY KEY, n INT); INSERT INTO j VALUES (1, 0)'
  open_session
  n=0
  for clause in 'FOR UPDATE' 'FOR UPDATE SKIP LOCKED'; do
    says 'SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; BEGIN; SELECT n FROM j' "n $n"
    ndb-sql -e "UPDATE j SET n = $((n += 1))"
    says "SELECT n FROM j $clause; COMMIT" "n $n"
  done
}

@test "the only time zone is UTC" {
  for zone in "'+09:00'" "'Europe/Berlin'" @unknown; do refuses "SET time_zone = $zone" UTC; done
  refuses "/*!40103 SET TIME_ZONE='-05:00' */" UTC
  refuses "SET @zone = @@time_zone; SET @zone = '+01:00'; SET time_zone = @zone" UTC
  run ndb-sql -e "/*!40103 SET @OLD=@@TIME_ZONE */; /*!40103 SET TIME_ZONE='+00:00' */; SET time_zone = 'UTC'; SET time_zone = @OLD"
  [[ $status -eq 0 && $output != *warning* ]]
}

@test "UNSIGNED keeps negative numbers out of every type, until the column loses it" {
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY, d DECIMAL(30,2) UNSIGNED, f FLOAT UNSIGNED, z DOUBLE ZEROFILL)' \
    -e 'INSERT INTO u VALUES (1, 0, 1.5, NULL)' -e 'ALTER TABLE u ADD e DECIMAL(5,2) UNSIGNED'
  for column in d f z e; do refuses "UPDATE u SET $column = -0.01" "${column}_unsigned"; done
  ndb-sql -e 'ALTER TABLE u MODIFY d DECIMAL(30,2); ALTER TABLE u DROP f; ALTER TABLE u MODIFY z DOUBLE UNSIGNED; UPDATE u SET d = -1'
  refuses 'UPDATE u SET z = -1' z_unsigned
  refuses 'ALTER TABLE u MODIFY d DECIMAL(30,2) UNSIGNED' d_unsigned
  refuses 'CREATE TABLE v (s VARCHAR(9) UNSIGNED)' 'only a number'
}

@test "encryption and expiry of a table are refused, not ignored" {
  refuses "CREATE TABLE e (id INT) ENCRYPTION = 'Y'" EncryptedFileSystem
  refuses 'CREATE TABLE e (id INT) ENCRYPTED = YES' EncryptedFileSystem
  refuses "CREATE DATABASE e ENCRYPTION = 'Y'" EncryptedFileSystem
  refuses "CREATE TABLE e (id INT, at DATETIME) COMMENT 'NDB_TABLE=TTL=60@at'" expire
  ndb-sql -e "CREATE TABLE e (id INT) ENCRYPTION = 'N'"
}

@test "a hexadecimal number is no string of bytes" {
  ndb-sql -e 'CREATE TABLE raw (id INT PRIMARY KEY, b VARBINARY(9))'
  refuses 'INSERT INTO raw VALUES (1, 0x4142)' binary
  [ "$(values "INSERT INTO raw VALUES (1, x'4142'); SELECT hex(b) FROM raw")" = 4142 ]
}
