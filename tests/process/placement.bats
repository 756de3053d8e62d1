#!/usr/bin/env bats
# Rows of unequal sizes, and operations for which the nodes have too little room.

setup() {
  load ../cli/cluster
  load live
  MEMORY=8M start_cluster 1 2 3:free 4:free
  ndb-sql -e 'CREATE TABLE mail (owner INT, id INT, body VARCHAR(4000), PRIMARY KEY (owner, id)) PARTITION BY KEY (owner)'
}
teardown() { finish; }

# give OWNER ROWS BYTES [TABLE]
give() { seq "$2" | awk -v o="$1" -v n="$3" '{ printf "%d,%d,%0" n "d\n", o, $1, $1 }' | ndb-import --table="${4:-mail}" --quiet --timeout=10; }
percents() { ndb-mgm show --format=json | jq -c '[.nodes[] | select(.group != null) | 100 * .memory_used / .memory_total]'; }
is_even() { percents | jq -e 'max - min <= 5'; }

@test "owners of long and of short rows are placed by their bytes, as the plan says" {
  give 1 750 3800
  for owner in 2 3 4; do give $owner 2200 400; done
  ndb-nodegroup create --nodes=3,4
  planned=$(ndb-reorg plan --all --format=json | jq '[.plans[].rows_moved] | add')
  ndb-reorg plan --all | grep -E '^3 +1 +8.0 MiB .*\(3[4-9] %\)$'
  ndb-reorg plan --all --format=html | grep -q 'node 3 in group 1'
  ndb-mgm why | grep "'ndb-reorg start --all' takes it from"
  [ "$(ndb-reorg start --all --wait --format=json | jq '.jobs[0].rows_moved')" = "$planned" ]
  until_true is_even
  ndb-reorg start --all | grep 'nothing to do'
  ndb-reorg report --format=html | grep -q 'node 3 in group 1'
  ndb-mgm map --table=mail | grep -E '(10 % +90|90 % +10) %'
  ndb-mgm metrics | grep -E "^ndb_table_rows\{table=\".*mail\",group=\"1\"\} $planned$"
  ndb-sql -e 'ALTER TABLE mail MODIFY id BIGINT'
  until_true is_even
  ndb-reorg verify --all
}

@test "the statement that is advised for one huge owner works on a full node, and evens out the groups" {
  give 7 7000 900
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait 2>&1 | grep 'with owner=7 take'
  cure=$(ndb-mgm why | sed -n 's/.*owner=7.*this spreads its rows: //p')
  ndb-sql -e "$cure"
  until_true is_even
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM mail' | tail -n 1)" = 7000 ]
}

@test "a drain that rows outgrow meanwhile stops while inserts still succeed" {
  ndb-nodegroup create --nodes=3,4
  ndb-sql -e 'CREATE TABLE heap (owner INT, id INT, body VARCHAR(4000), PRIMARY KEY (owner, id))'
  give 1 6000 900 heap
  ndb-reorg start --table=heap --drain=1 --rate=10
  ndb-reorg plan --table=heap --drain=0 2>&1 | grep "their figures are that job's"
  give 1 3500 900
  ndb-traffic run --table=t --rate=200 --threads=1 --journal="$DIR/journal" --stop-file="$DIR/stop" --summary="$DIR/summary" --seconds=60 3>&- &
  until_true test -e "$DIR/journal"
  ndb-reorg set --rate=2000
  run ndb-reorg wait --timeout=50
  touch "$DIR/stop"
  wait $!
  [[ $status -eq 1 && $output == *'out of DataMemory'* ]]
  jq -e '.dml_errors == 0' "$DIR/summary"
}

@test "a restore parts the owners that a job had parted, and the copy of an ALTER TABLE leaves room for inserts" {
  ndb-nodegroup create --nodes=3,4
  for owner in 1 2 3 4; do give $owner 1200 900; done
  ndb-reorg start --all --wait
  like_mail() { ndb-sql -e "CREATE TABLE \`$1\` (owner INT, id INT, body VARCHAR(4000), PRIMARY KEY (owner, id)) PARTITION BY KEY (owner)"; }
  like_mail more
  for owner in 1 2 3 4; do give $owner 1200 900 more; done
  ndb-mgm backup start --wait --to="$DIR/kept"
  ndb-sql -e 'DROP TABLE mail' -e 'DROP TABLE more'
  is_empty() { percents | jq -e 'max < 2'; }
  until_true is_empty
  run ndb-restore "$DIR/kept/BACKUP-1"
  [[ $status -eq 0 && $output == *'evening out'*'restored 9,600 rows'* ]]
  like_mail 'mail#sql-copy'
  load_rows 100
  copy_rows() { seq 1500 | awk '{ printf "INSERT INTO `mail#sql-copy` VALUES (1, %d, \047%03900d\047);\n", $1, $1 }' | ndb-sql; }
  run copy_rows
  [[ $output == *'out of DataMemory'* ]]
  seq 2001 2030 | awk '{ printf "1,%d,%01500d\n", $1, $1 }' | ndb-import --table=mail --quiet
}

@test "neither a restore nor a restart takes the memory that the rows need" {
  give 1 5500 900
  ndb-mgm backup start --wait --to="$DIR/kept"
  restore() { ndb-restore "$DIR/kept/BACKUP-1" --table=mail --rename=mail:again; }
  run restore
  [[ $status -ne 0 && $output == *'the rows need'*'are missing'* ]]
  ndb-sql -e 'CREATE TABLE again (owner INT, id INT, body VARCHAR(4000), PRIMARY KEY (owner, id))'
  run restore
  [[ $status -ne 0 && $output == *'the remaining rows need'* ]]
  give 2 100 900
  ndb-config set DataMemory=4M --accept-warnings
  for command in 'rolling-restart --pending' 'restart 1'; do
    # shellcheck disable=SC2086
    run ndb-mgm $command
    [[ $status -ne 0 && $output == *'the rows of node group 0 need'* ]]
  done
}
