#!/usr/bin/env bats
# A data node leads the metadata log, and stays the leader for the sake of its reorganisation.

setup() {
  load ../cli/cluster
  load live
  start_cluster 1 2 3:free 4:free
  set -o pipefail
}
teardown() { finish; }

a_data_node_leads() { ndb-mgm show --format=json | jq -e '.leader > 0 and .leader != 10'; }

@test "a table can be altered meanwhile" {
  load_rows 5000
  ndb-sql -e 'INSERT INTO bank VALUES (1, 1), (2, 2)'
  ndb-mgm wait 3 4 --timeout=60
  ndb-nodegroup create --nodes=3,4
  for _ in 1 2 3; do
    ndb-mgm restart 10 --wait
    ndb-reorg start --table=t --rate=10
    if a_data_node_leads; then break; fi
    ndb-reorg cancel --wait
  done
  timeout 40 ndb-sql -e 'CREATE UNIQUE INDEX u ON bank (balance)'
  a_data_node_leads
}
