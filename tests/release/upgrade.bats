#!/usr/bin/env bats
# A rolling upgrade from the programs in NDB_OLD_BIN, and back. scripts/try-upgrade runs it.

source "$BATS_TEST_DIRNAME/../cli/cluster.bash"
source "$BATS_TEST_DIRNAME/../process/live.bash"
source "$BATS_TEST_DIRNAME/replace.bash"
teardown() { finish; }

@test "two releases work together until the feature level is raised" {
  if cmp -s "$NDB_OLD_BIN/ndb-node" "$BIN/ndb-node"; then echo 'both releases are the same' && return 1; fi
  USUAL_LEASES=1 old start_cluster 1 2 3 4
  newest=$(grep -oP 'kNewestLevel = \K\d+' "$BATS_TEST_DIRNAME/../../lib/meta/features.h")
  raises=$(ndb-mgm show --format=json | jq ".feature_level < $newest") # not every release adds a level
  old load_rows 50000
  old start_traffic

  replace new mgmd 1 3
  run ndb-mgm upgrade
  if $raises; then [[ $status -eq 1 && $output == *2* ]]; else [ "$status" -eq 0 ]; fi
  ndb-reorg start --all --drain=1 --wait
  ndb-reorg start --all --wait
  ndb-mgm backup start --wait
  replace new 2 4
  replace old 4 3 2 1 mgmd
  replace new mgmd 1 2 3 4

  [ "$(ndb-mgm upgrade --format=json | jq .changed)" = $raises ]
  traffic_goes_on
  [ "$(ndb-changes --table=bank | grep -c '"update"')" -gt 0 ]
  prove
}
