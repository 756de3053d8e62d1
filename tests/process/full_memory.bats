#!/usr/bin/env bats
# Transactions that would overfill DataMemory at their commit.
load ../cli/cluster
load live

setup() {
  MEMORY=16M DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, body VARCHAR(25000))'
  seq 800 | sed 's/$/,x/' | ndb-import --table=wide --quiet
}
teardown() { finish; }

refused_and_serving() {
  run ndb-sql -e "$1"
  echo "$output"
  [[ $status -ne 0 && $output == *DataMemory* ]]
  ndb-sql -e 'UPDATE wide SET body = hex(zeroblob(12000)) WHERE id <= 200'
  ndb-reorg verify --all
}

@test "rows that grow" { refused_and_serving 'UPDATE wide SET body = hex(zeroblob(12000))'; }
@test "new rows, half of them at each primary" { refused_and_serving 'INSERT INTO wide SELECT -id, hex(zeroblob(12000)) FROM wide'; }
