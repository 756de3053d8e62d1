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
