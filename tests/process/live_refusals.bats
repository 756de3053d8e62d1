#!/usr/bin/env bats
# Orders for running nodes that cannot be carried out change nothing, and say so.

setup() {
  load ../cli/cluster
  load live
  start_cluster 1 2
}
teardown() { finish; }

@test "a dry run refuses what the server would refuse" {
  run ndb-config set --live --dry-run --nodes=1 TimeBetweenEpochs=20
  [[ $status -eq 1 && $output == *'one value for the whole cluster'* ]]
  ndb-config set --live --dry-run TimeBetweenEpochs=20
  ndb-config set --live TimeBetweenEpochs=20 --format=json | jq -e .changed
}

@test "of several live values, none is set if one is refused" {
  run ndb-config set --live TimeBetweenEpochs=20 NoOfFragmentLogFiles=9
  [[ $status -eq 1 && $output == *'cannot be changed in running nodes'* ]]
  ndb-config set --live TimeBetweenEpochs=20 --format=json | jq -e .changed
}

@test "a rolling restart of a node in reserve is refused" {
  write_config 1 2 3:free 4:free >"$DIR/more.ini"
  ndb-config apply "$DIR/more.ini"
  ndb-mgm disable 3
  run ndb-mgm rolling-restart --nodes=3
  [[ $status -eq 1 && $output == *'node 3 is in reserve'* ]]
}
