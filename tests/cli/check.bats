#!/usr/bin/env bats
# `ndb-mgm check`, with the exit statuses of monitoring plugins, and `ndb-mgm why`.

setup() {
  load cluster
  load ../process/live
}
teardown() { finish; }

@test "a healthy cluster is quiet; a lost node is a warning, a lost node group critical, and each says what to do" {
  start_cluster 1 2
  run ndb-mgm check --quiet
  [[ "$status" -eq 0 && -z "$output" ]]
  run ndb-mgm check
  [[ "$status" -eq 0 && "$output" == "OK: 2 of 2 data nodes serve | data_nodes=2;;;0;2 memory_1="*B*" memory_2="* ]]
  [ "$(ndb-mgm why)" = "nothing is held up" ]
  kill_all node2
  warns() { run ndb-mgm check --quiet; [ "$status" -eq 1 ]; }
  until_true warns
  [[ "${lines[0]}" == "WARNING: node 2 is down, node group 0 has 1 of 2 copies of its rows | data_nodes=1;;;0;2 "* ]]
  [[ "${lines[1]}" == *"; 'systemctl start ndb-node@2' or 'ndb-node --ndb-nodeid=2' on 127.0.0.1 starts it" ]]
  [ "$(ndb-mgm check --format=json | json 'j["status"], j["findings"][0]["node"]')" = "('warning', 2)" ]
  [ "$(ndb-mgm why 1 --format=json | json 'j["findings"]')" = "[]" ]
  run ndb-mgm check --memory-critical=0 --memory-warning=0
  [[ "$status" -eq 2 && "${lines[0]}" == "CRITICAL: node 1 uses 0 % of its DataMemory"* ]]
  kill_all node1 mgmd
  run ndb-mgm check --quiet
  [[ "$status" -eq 2 && "$output" == "CRITICAL: "*"no management server answers"* ]]
}

@test "a cluster without a node group is not healthy" {
  start_cluster 1 2
  ndb-sql -e 'DROP TABLE t; DROP TABLE bank'
  ndb-nodegroup drop 0
  run ndb-mgm check
  [[ $status -ne 0 && $output == *'the cluster has no node group'* ]]
}
