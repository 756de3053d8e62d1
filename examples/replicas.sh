#!/bin/bash
# Takes a cluster from one data node to 1 x 2, 2 x 2 and 2 x 3 (node groups x replicas) and back to one node, while
# clients read and write. Then it compares every row with what the clients were told.
#
#   examples/replicas.sh [ROWS]     the size of the table (100000)
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
rows=${1:-100000}
[[ $rows =~ ^[1-9][0-9]*$ ]] || { echo "usage: replicas.sh [ROWS]" >&2; exit 2; }
retire() { run ndb-nodegroup remove "$1" --node="$2" --wait && run ndb-mgm stop "$2" --wait; }

step "1. One data node with $rows rows, and traffic: reads, writes, and transfers between the accounts of a bank."
NDB_CONNECTSTRING=$(start_cluster cluster 1 1)
export NDB_CONNECTSTRING
run ndb-sql -e 'CREATE TABLE ips (id BIGINT PRIMARY KEY, first VARCHAR(39) NOT NULL, country CHAR(2) NOT NULL)' \
  -e 'CREATE TABLE bank (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)'
seq -f '%.0f,10.0.0.1,DE' "$rows" | ndb-import --table=ips --quiet
begin_traffic

step "2. 1 x 2: a second node gets a replica."
run ndb-sandbox add --dir=cluster --nodes=1 --format=json
run ndb-config set NoOfReplicas=2
run ndb-nodegroup add 0 --node=2 --wait
run ndb-traffic rows --by-node --table=ips --table=bank

step "3. 2 x 2: a second node group takes half of the rows."
run ndb-sandbox add --dir=cluster --nodes=2 --format=json
run ndb-nodegroup create --nodes=3,4
run ndb-reorg start --all --wait

step "4. 2 x 3: each group gets a third replica."
run ndb-sandbox add --dir=cluster --nodes=2 --format=json
run ndb-config set NoOfReplicas=3
run ndb-nodegroup add 0 --node=5 --wait
run ndb-nodegroup add 1 --node=6 --wait
run ndb-nodegroup list
run ndb-traffic rows --by-node --table=ips --table=bank
run ndb-reorg verify --all

step "5. Back to one node. The one that is left is not the one with which the cluster began."
run ndb-config set NoOfReplicas=1
retire 1 6
retire 1 4
run ndb-reorg start --all --drain=1 --wait
run ndb-nodegroup drop 1
run ndb-mgm stop 3 --wait
retire 0 1
retire 0 2
run ndb-mgm show

step "6. Stop the traffic, and prove it."
prove_traffic
