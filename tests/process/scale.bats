#!/usr/bin/env bats
# More rows than the first sizes of everything: the index's directory, the redo log, the pieces of a checkpoint, of a copy and of
# a reorganisation. scripts/scale measures the same with ten times as many.

ROWS=5000000

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

# bats test_tags=long
@test "five million rows survive kill -9 of a node, the way from four nodes to two, and back" {
  MEMORY=700M start_cluster 1 2 3 4
  seq "$ROWS" | sed 's/.*/&,7,/' | ndb-import --table=t --quiet
  start_traffic --totals --seconds=1  # its journal knows all rows by their checksum
  wait "$TRAFFIC"

  kill_node 2
  ndb-mgm wait 2 --state=down
  start_node 2
  ndb-mgm wait --timeout=60

  ndb-reorg start --all --drain=1 --wait --timeout=60
  ndb-nodegroup drop 1
  [ "$(ndb-traffic rows --by-node --table=t --format=json | json 'sorted(r["node"] for r in j["replicas"])')" = '[1, 2]' ]
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait --timeout=60

  ndb-traffic verify --table=t --bank=bank --journal="$DIR/journal" --timeout=20
  ndb-reorg verify --all
}

# bats test_tags=long
@test "scripts/scale measures each scenario, and ends with a line of JSON" {
  json=$("$BATS_TEST_DIRNAME/../../scripts/scale" --only rows=20000,tables=5,history=500,clients=200 --quick --json --bin "$NDB_BIN" | tail -n 1)
  echo "$json"
  [ "$(jq -c '[.good, .rows_lost, (.runs | map(.scenario))]' <<<"$json")" = '[true,0,["rows","tables","history","clients"]]' ]
  [ "$(jq '[.node_restart_seconds, .initial_restart_seconds, .cluster_restart_seconds, .reorg_seconds, .longest_step_ms] | all(. > 0)' <<<"$json")" = true ]
}

@test "scripts/scale refuses what it does not know with status 2" {
  run "$BATS_TEST_DIRNAME/../../scripts/scale" --only nonsense --bin "$NDB_BIN"
  [ "$status" -eq 2 ]
  run "$BATS_TEST_DIRNAME/../../scripts/scale" --rows 0 --bin "$NDB_BIN"
  [ "$status" -eq 2 ]
}
