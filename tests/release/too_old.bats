#!/usr/bin/env bats
# The programs in NDB_OLD_BIN are from before release 1.4. scripts/try-upgrade runs it.
load ../cli/cluster
load replace

setup() {
  old start_mgmd 1 2
  for node in 1 2; do old start_node $node; done
  old await_sync
  old ndb-sql --durable -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (7)'
}
teardown() { stop_cluster; }
has_row() { [[ $($1 ndb-sql --format=csv -e 'SELECT * FROM t') == *7* ]]; }

@test "a new server does not join their running cluster, and says what to do" {
  old ndb-mgm stop 2 --wait
  until_true ended "$DIR/node2.started"
  start_node 2
  ended_with node2 1
  grep "release 1.4 with 'ndb-mgm upgrade'" "$DIR/node2.log"
  old start_node 2
  old await_sync
  end_and_wait "$DIR/mgmd.started"
  mgmd_again
  ended_with mgmd 1
  grep "release 1.4 with 'ndb-mgm upgrade'" "$DIR/mgmd.log"
  old mgmd_again
  old await_sync
  has_row old
}

@test "their stopped cluster starts on the new programs, and refuses their clients" {
  old ndb-mgm shutdown
  for server in node1 node2 mgmd; do until_true ended "$DIR/$server.started"; done
  mgmd_again
  for node in 1 2; do start_node $node; done
  await_sync
  has_row new
  run old ndb-sql -e 'SELECT * FROM t'
  [ "$status" -ne 0 ]
  grep 'this client is too old' "$DIR"/node?.log
}
