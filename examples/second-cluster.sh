#!/bin/bash
# Keeps a second cluster of another size up to date, loses the first one, and compares.
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
dump() { ndb-sql -c "$1" --format=csv -e 'SELECT * FROM orders ORDER BY id'; }

step "1. A cluster of four data nodes with some rows, and an empty one of one."
first=$(start_cluster first 4 2)
second=$(start_cluster second 1 1)
run ndb-sql -c "$first" -e 'CREATE TABLE orders (id BIGINT PRIMARY KEY, state VARCHAR(10))'
seq -f '%g,new' 50000 | ndb-import -c "$first" --table=orders --quiet

step "2. A backup gives the second cluster its start; the changes after the backup's epoch follow."
run ndb-mgm backup start -c "$first" --wait
epoch=$(ndb-mgm backup fetch -c "$first" --to=- | ndb-restore -c "$second" --restore-epoch --format=json - | jq .epoch)
echo "\$ ndb-changes -c $first --from=$epoch --follow --definitions | ndb-apply -c $second &"
ndb-apply -c "$second" < <(echo "$BASHPID" >first/changes.pid && exec ndb-changes -c "$first" --from="$epoch" --follow --definitions) &
apply=$!

step "3. Work goes on and the table changes, while a data node dies."
run ndb-sql -c "$first" -e "UPDATE orders SET state = 'paid' WHERE id % 10 = 0"
run ndb-sql -c "$first" -e "ALTER TABLE orders RENAME COLUMN state TO payment; ALTER TABLE orders ADD state INT DEFAULT 1"
kill_servers first/ndb_1.pid
run ndb-sql -c "$first" -e "DELETE FROM orders WHERE id % 7 = 0"
dump "$first" >expected.csv
last=$(ndb-changes -c "$first" --from=now | tail -n 1 | jq .epoch)
for _ in $(seq 300); do
  ndb-apply -c "$second" --status --format=json | jq -e ".sources[0].epoch >= $last" >/dev/null && break
  sleep 0.1
done
run ndb-apply -c "$second" --status

step "4. The first cluster is lost."
kill_servers first
wait "$apply"
dump "$second" | cmp - expected.csv
echo "the second cluster has every row"
