#!/usr/bin/env bats
# A real disk whose syncs are slow. tests/scenario/slow_disk_test.cc has the other situations.
# bats file_tags=long

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

# Node 1 gets a slow disk, and leaves its group.
lose_node_1() {
  DEFAULTS=$'SlowDiskTimeout=6000\nStartNoNodegroupTimeout=100' start_mgmd 1 2
  mkdir "$DIR/shim"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$DIR/shim start_node 1 --initial
  start_node 2 --initial
  ndb-mgm wait 1 2 --timeout=60
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, n INT)' -e 'INSERT INTO t VALUES (1, 0)'
  touch "$DIR/shim/slow"
  writes=0
  is_out() {
    ndb-sql -e 'BEGIN; UPDATE t SET n = n + 1; COMMIT' || exit 1
    writes=$((writes + 1))
    ndb-mgm check | grep 'node 1 is down because its disk is too slow'
  }
  PATIENCE=120 until_true is_out
}
has_all_writes() { [ "$(ndb-sql --format=tsv -e 'SELECT n FROM t' | tail -n 1)" = "$writes" ]; }

@test "a node with a slow disk leaves without failing a commit, and returns in the same process" {
  lose_node_1
  run ndb-mgm why
  [[ $output == *'node 1 is down because its disk is too slow'* ]]
  ndb-mgm metrics | grep -Fx 'ndb_node_disk_slow{node="1"} 1'
  run ndb-mgm stop 2
  [ "$status" -ne 0 ]
  rm "$DIR/shim/slow"
  ndb-mgm wait 1 --timeout=180
  kill -0 "$(cat "$DIR/node1.started")"
  ndb-mgm stop 2
  has_all_writes
  run grep 'declaring node' "$DIR"/*.log
  [ "$status" -eq 1 ]
}

@test "a node that is out for its slow disk ends with the cluster" {
  lose_node_1
  ndb-mgm shutdown
  until_true ended "$DIR/node1.started"
}

@test "a repair replaces a node that is out for its slow disk, which is no spare until its disk is well" {
  cd "$BATS_TEST_TMPDIR" # for the files of the spare
  EXTRA=$'[ndbd]\nNodeId=3\nHostName=127.0.0.1\nSpare=1' lose_node_1
  start_node 3 --initial
  ndb-mgm wait 3 --timeout=60
  is_replaced() { ndb-converge --repair=1s && ndb-mgm stop 2; }
  PATIENCE=120 until_true is_replaced
  has_all_writes
  run ndb-mgm wait 1 --timeout=25
  [ "$status" -ne 0 ]
  ndb-mgm check | grep 'node 1 .*its disk is too slow'
  rm "$DIR/shim/slow"
  ndb-mgm wait 1 --timeout=180
}
