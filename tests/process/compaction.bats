#!/usr/bin/env bats
# The memory of deleted rows serves rows of other sizes.
load ../cli/cluster
load live

setup() { MEMORY=8M DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2; }
teardown() { finish; }

uses_less_than() { ndb-mgm show --format=json | jq -e ".nodes[0:2] | all(.memory_used < $1)"; }

@test "after scattered deletes, longer rows fit, and are recovered" {
  ndb-sql -e 'CREATE TABLE c (id INT PRIMARY KEY, body VARCHAR(1000), INDEX (id))'
  for width in 200 400 600 800; do
    seq $((4000000 / width)) | awk -v w="$width" '{ printf "%d,%0*d\n", $1 + w * 1000, w, $1 }' | ndb-import --table=c --quiet
    ndb-sql -e "DELETE FROM c WHERE id > $width * 1000 AND id % 20 <> 0"
    until_true uses_less_than 2000000
  done
  ndb-sql --durable -e "INSERT INTO c VALUES (1, 'x')"
  kill_all node1 node2
  start_node 1
  start_node 2
  await_sync 1 2
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM c' | tail -n 1)" = 2084 ]
  until_true uses_less_than 2000000
  ndb-reorg verify --all
}
