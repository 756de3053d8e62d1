#!/usr/bin/env bats
# Ways to grow that need more than free memory and two new hosts.
load ../cli/cluster
load live

teardown() { finish; }

@test "a full cluster with a fully replicated table grows" {
  MEMORY=8M start_cluster 1 2 3:free 4:free
  ndb-sql -e 'CREATE TABLE units (id INT PRIMARY KEY) FULLY_REPLICATED=1; INSERT INTO units VALUES (1), (2);
    CREATE TABLE notes (id INT PRIMARY KEY, body CHAR(250))'
  run ndb-import --table=notes --quiet < <(seq -f '%g,x' 50000)
  run ndb-sql < <(seq -f "INSERT INTO notes VALUES (-%g, 'x');" 30000)
  [[ $status -ne 0 && $output == *DataMemory* ]]
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  [[ $(ndb-reorg start --all) == *'nothing to do'* ]]
  ndb-sql -e "INSERT INTO notes VALUES (0, 'x'); INSERT INTO units VALUES (3)"
  ndb-reorg verify --all
}

@test "a cluster grows although a fully replicated table does not fit twice" {
  MEMORY=8M start_cluster 1 2 3:free 4:free
  ndb-sql -e 'CREATE TABLE units (id INT PRIMARY KEY, body BINARY(250)) FULLY_REPLICATED=1; CREATE TABLE notes (id INT PRIMARY KEY)'
  seq -f '%g,0x00' 16000 | ndb-import --table=units --quiet
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  [[ $(ndb-reorg start --all) == *'nothing to do'* && $(ndb-mgm why) != *'no copy'* ]]
  ndb-sql -e 'ALTER TABLE units ADD CHECK (id > 0); DELETE FROM units WHERE id = 1'
  ndb-reorg verify --all
}

@test "a node that has left one group forms a third one, as when two hosts grow to three" {
  start_cluster 1 2 3 4 5:free 6:free
  ndb-sql -e 'CREATE TABLE notes (id INT PRIMARY KEY)'
  seq 3000 | ndb-import --table=notes --quiet
  ndb-nodegroup add 1 --node=5 --wait
  ndb-nodegroup remove 1 --node=4 --wait
  ndb-nodegroup create --nodes=4,6
  ndb-reorg start --all --wait
  ndb-reorg verify --all
  for node in 2 4; do ndb-mgm stop $node --wait; done
  ndb-sql -e 'SELECT sum(id) FROM notes' | grep 4501500
}

@test "the playbooks take a third zone into use without giving it a whole group" {
  command -v ansible >/dev/null || skip "ansible-core is not installed"
  start_cluster 1 2 3:free 4:free
  for zone in 1:1 2:2 3:3,4; do ndb-config set LocationDomainId="${zone%:*}" --nodes="${zone#*:}"; done
  ndb-sql -e 'CREATE TABLE notes (id INT PRIMARY KEY); INSERT INTO notes VALUES (1), (2)'
  ndb-nodegroup create --nodes=3,4 --dry-run 2>&1 | grep 'the loss of zone 3 would stop the cluster'
  ndb-nodegroup create --nodes=3,4
  ndb-sql -e 'CREATE TABLE exposed (id INT PRIMARY KEY)'
  [[ $(ndb-mgm check) == 'WARNING: the loss of zone 3 would stop the cluster: it holds all replicas of node group 1'* ]]
  ndb-mgm metrics | grep -F 'ndb_single_point_of_failure{place="zone 3",avoidable="true"} 1'
  ndb-sql -e 'DROP TABLE exposed'
  ndb-nodegroup drop 1

  export ANSIBLE_COLLECTIONS_PATH=$DIR/collections ANSIBLE_HOME=$DIR/ansible
  mkdir -p "$DIR/collections/ansible_collections/ndb"
  cp -r "$BATS_TEST_DIRNAME/../../ansible" "$DIR/collections/ansible_collections/ndb/cluster"
  form() { ansible localhost -m ndb.cluster.new_groups -a "$(jq -nc '{data_nodes: [{NodeId: range(1; 5), HostName: "x"}]}')"; }
  groups() { ndb-mgm show --format=json | jq -c '[.groups[].members | sort]'; }
  [[ $(form) == *CHANGED* && $(groups) == '[[1,3],[2,4]]' ]]
  [[ $(form) == *SUCCESS* ]]

  # An interrupted exchange goes on.
  ndb-nodegroup drop 1
  ndb-nodegroup add 0 --node=2 --wait
  [[ $(form) == *CHANGED* && $(groups) == '[[1,3],[2,4]]' ]]
  ndb-reorg start --all --wait
  ndb-mgm check
}
