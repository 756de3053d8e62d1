#!/usr/bin/env bats
# Workers link up with those of other nodes only when the feature level allows it.
load ../cli/cluster

teardown() { stop_cluster; }
# above METRIC N: at every data node
above() { ndb-mgm metrics | awk -v name="ndb_node_$1{" -v n="$2" 'index($1, name) == 1 { seen = 1; if ($2 <= n) low = 1 } END { exit low || !seen }'; }

@test "a cluster of 1.0.1 gets its workers' links with ndb-mgm upgrade, without a restart" {
  DIR=$(mktemp -d)
  cd "$DIR" && tar -xf "$BATS_TEST_DIRNAME/../fixtures/releases/1.0.1.tar.xz"
  mgmd_again --port-file=port
  until_true test -s port
  NDB_CONNECTSTRING=127.0.0.1:$(cat port) && export NDB_CONNECTSTRING
  for files in ndb_?_fs; do start_node "${files//[^0-9]/}" --worker-threads=yes; done
  ndb-mgm wait --timeout=60
  until_true above relayed_messages_total 0
  [ "$(ndb-mgm metrics | grep -c '^ndb_node_worker_links{.* [1-9]')" -eq 0 ]
  ndb-sql --format=csv history.sql | cmp - history.csv
  ndb-mgm upgrade
  until_true above worker_links 11 # two workers on each of four nodes
  ndb-sql --format=csv history.sql | cmp - history.csv
}
