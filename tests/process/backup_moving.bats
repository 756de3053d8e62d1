#!/usr/bin/env bats
# A backup during a reorganisation.
load ../cli/cluster
load live
teardown() { finish; }

@test "a row that is in two fragments counts once, in the backup and in its restore" {
  REPLICAS=1 start_cluster 1 2:free
  load_rows 20000
  ndb-nodegroup create --nodes=2
  ndb-reorg start --table=t --rate=200
  moves() { ndb-reorg status --format=json | jq -e '.rows_moved > 0'; }
  until_true moves
  ndb-reorg pause
  ndb-mgm backup start --wait --to="$DIR/shared" --format=json | jq -e '.rows == 20000'
  ndb-restore --quiet --table=t --rename=t:back --format=json "$DIR/shared" |
    jq -e '[.rows, .written, .existing] == [20000, 20000, 0]'
}
