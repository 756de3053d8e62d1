#!/usr/bin/env bats
# A server answers reads of a quiet table from its own memory, and still shows every change that has returned.
load ../cli/cluster
load engine

setup_file() { start_sql; }
teardown_file() { stop_sql; }
teardown() { close_session; }

setup() {
  new_database
  on 1 'CREATE TABLE prices (id INT PRIMARY KEY, n INT); INSERT INTO prices VALUES (1, 10), (2, 20)'
}

cached_reads() { on 1 "SHOW GLOBAL STATUS LIKE 'Ndb_cached_reads'" | cut -f 2; }

# many_reads ID
many_reads() { yes "SELECT n FROM prices WHERE id = $1;" | head -n 200; }

# reads_from_cache ID [FIRST_STATEMENT]
reads_from_cache() {
  local before
  before=$(cached_reads)
  on 1 "${2:-DO 0}; $(many_reads "$1")" >/dev/null
  (($(cached_reads) > before))
}

@test "a change on another server, or by another client, shows at once" {
  until_true reads_from_cache 1
  on 2 'UPDATE prices SET n = 11 WHERE id = 1'
  [ "$(on 1 "$(many_reads 1)" | sort -u)" = 11 ]
  until_true reads_from_cache 3
  ndb-sql --database="$DB" -e 'INSERT INTO prices VALUES (3, 30)'
  [ "$(on 1 "$(many_reads 3)" | sort -u)" = 30 ]
}

@test "a session sees its own writes, before and after their commit" {
  until_true reads_from_cache 1
  read='SELECT n FROM prices WHERE id = 1'
  [ "$(on 1 "$(many_reads 1) UPDATE prices SET n = 11 WHERE id = 1; $read" | uniq | paste -sd ' ')" = '10 11' ]
  until_true reads_from_cache 1
  [ "$(on 1 "$(many_reads 1) BEGIN; DELETE FROM prices WHERE id = 1; $read; SELECT 'gone'; ROLLBACK; $read" | uniq | paste -sd ' ')" = '11 gone 11' ]
}

@test "a snapshot uses the cache, but not for rows that are newer than itself" {
  until_true reads_from_cache 1 'START TRANSACTION WITH CONSISTENT SNAPSHOT'
  open_session 1
  say 'START TRANSACTION WITH CONSISTENT SNAPSHOT'
  on 2 'UPDATE prices SET n = 11 WHERE id = 1'
  until_true reads_from_cache 1
  [ "$(say "$(many_reads 1) COMMIT" | tr ';' '\n' | sort -u)" = 10 ]
}

@test "changes of the definition empty the cache" {
  until_true reads_from_cache 1
  on 2 'ALTER TABLE prices DROP n, ADD n INT DEFAULT 7'
  [ "$(on 1 "$(many_reads 1)" | sort -u)" = 7 ]
  until_true reads_from_cache 1
  on 2 'TRUNCATE prices'
  [ -z "$(on 1 "$(many_reads 1)")" ]
}

@test "ndb_row_cache_size = 0 turns the cache off" {
  until_true reads_from_cache 1
  on 1 'SET GLOBAL ndb_row_cache_size = 0'
  run reads_from_cache 1
  on 1 'SET GLOBAL ndb_row_cache_size = DEFAULT'
  [ "$status" -eq 1 ]
}
