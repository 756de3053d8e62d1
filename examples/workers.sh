#!/bin/bash
# Gives the data nodes of a filled cluster four workers instead of one, and then three, while clients read and write.
# Then it compares every row with what the clients were told.
#
#   examples/workers.sh [ROWS]     the size of the table (100000)
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
rows=${1:-100000}
[[ $rows =~ ^[1-9][0-9]*$ ]] || { echo "usage: workers.sh [ROWS]" >&2; exit 2; }
workers_with_rows="SELECT block_instance AS worker, sum(fixed_elem_count) AS row_count FROM ndbinfo.memory_per_fragment
  WHERE node_id = 1 AND fq_name LIKE '%/ips' GROUP BY 1"

# A node has half as many workers as threads.
change_workers() {
  run ndb-config set "MaxNoOfExecutionThreads=$((2 * $1))" --accept-warnings
  run ndb-mgm rolling-restart --pending
  run ndb-reorg plan --all
  run ndb-reorg start --all --wait
  run ndb-sql -e "$workers_with_rows"
  [ "$(ndb-sql --format=tsv -e "SELECT count(*) FROM ($workers_with_rows) WHERE row_count > 0" | tail -n 1)" = "$1" ]
}

step "1. Two data nodes with $rows rows, and traffic: reads, writes, and transfers between the accounts of a bank."
NDB_CONNECTSTRING=$(start_cluster cluster 2 2)
export NDB_CONNECTSTRING
run ndb-sql -e 'CREATE TABLE ips (id BIGINT PRIMARY KEY, first VARCHAR(39) NOT NULL, country CHAR(2) NOT NULL)' \
  -e 'CREATE TABLE bank (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)'
seq -f '%.0f,10.0.0.1,DE' "$rows" | ndb-import --table=ips --quiet
begin_traffic

step "2. Four workers. Each node fetches its rows from its peer, and the tables then spread over the new workers."
change_workers 4

step "3. Three workers. One would have twice the rows of the others, so the tables move again."
change_workers 3

step "4. Stop the traffic, and prove it."
prove_traffic
