#!/bin/bash
# Backs up a cluster of four nodes, loses it, and restores it into a cluster of two as it was at a chosen second.
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
dump() { ndb-sql --format=csv -e 'SELECT * FROM orders ORDER BY id'; }

step "1. Four data nodes, an archive of all changes, and a backup."
NDB_CONNECTSTRING=$(start_cluster old 4 2)
export NDB_CONNECTSTRING
run ndb-sql -e 'CREATE TABLE orders (id BIGINT PRIMARY KEY, state VARCHAR(10))'
seq -f '%g,new' 50000 | ndb-import --table=orders --quiet
run ndb-mgm backup archive start --to="$dir/backups"
run ndb-mgm backup start --wait --to="$dir/backups"

step "2. Work goes on. Then somebody makes a mistake."
run ndb-sql --durable -e "UPDATE orders SET state = 'paid' WHERE id % 10 = 0"
dump >expected.csv
sleep 1 # times have whole seconds
good=$(date -u '+%F %T')
run ndb-sql -e "DELETE FROM orders WHERE state = 'paid'"
run ndb-mgm backup archive stop --to="$dir/backups"

step "3. The whole cluster is lost, with its disks."
run ndb-sandbox destroy --dir=old

step "4. Two new data nodes get the rows of $good UTC."
NDB_CONNECTSTRING=$(start_cluster new 2 2)
run ndb-restore backups --to-time="$good"
dump | cmp - expected.csv
echo "every row is as it was"
