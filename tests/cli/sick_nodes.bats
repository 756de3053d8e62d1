#!/usr/bin/env bats
# What `ndb-mgm check` and the metrics say about a cluster that serves, but is not well; and the ways to mend it.

setup() {
  load cluster
  load new_manager
  load ../process/live
  export XDG_STATE_HOME=$BATS_TEST_TMPDIR/state
  export DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M\nStartPartialTimeout=500\nStartPartitionedTimeout=500'
}
teardown() { finish; }

# ends STATUS TEXT COMMAND..
ends() {
  run "${@:3}"
  echo "$status: $output"
  [[ $status == "$1" && $output == *"$2"* ]]
}
warns_of() { until_true ends 1 "$1" ndb-mgm check; }
# Also after a restart of the management server, and after the loss of its files.
always_warns_of() {
  warns_of "$1"
  kill_all mgmd
  mgmd_again
  warns_of "$1"
  until_voters 3
  kill_all mgmd
  MGM_DIR=$(mktemp -d -p "$DIR") mgmd_again --join
  warns_of "$1"
}
is_silent_on() { run ndb-mgm check && [[ $status != 2 && $output != *"$1"* ]]; }
has_metric() { ndb-mgm metrics | grep -Fx "$1"; }
members_are() { [ "$(ndb-mgm show --format=json | jq -c '.groups[0].members')" = "$1" ]; }
crash() {
  kill_all "node$1"
  ndb-mgm wait "$1" --state=down
  start_node "$1"
  await_sync "$1"
}
# start_with_spare [LINE]: nodes 1 and 2, and the spare 3, which has this line in its section.
start_with_spare() {
  EXTRA=$'[ndbd]\nNodeId=3\nHostName=127.0.0.1\nSpare=true\n'${1:-} start_mgmd 1 2
  start_node 1
  start_node 2
  start_node 3 --datadir="$DIR"
  await_sync 1 2 3
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, tag VARCHAR(1000))'
}
fill() { seq "$1" | awk '{ printf "%d,%0900d\n", $1, $1 }' | ndb-import --table=t --quiet; }

@test "a node that keeps crashing is named, and a spare replaces it at once" {
  start_with_spare
  fill 100
  for _ in 1 2 3; do crash 2; done
  always_warns_of 'node 2 keeps failing: it has crashed 3 times'
  has_metric 'ndb_node_unstable{node="2"} 1'
  has_metric 'ndb_node_unstable{node="1"} 0'

  await_sync 1 2 3
  ends 2 excludes ndb-converge --replace=2 --repair=1s
  ends 1 'in no node group' ndb-converge --replace=3
  ends 1 'node 2 is not down' ndb-nodegroup add 0 --node=3 --replacing=2
  ends 0 'ndb-nodegroup remove 0 --node=2' ndb-converge --replace=2 --dry-run
  members_are '[1,2]'
  ends 0 'spare 3 has replaced node 2' ndb-converge --replace=2
  members_are '[1,3]'
  ends 0 'nothing to do' ndb-converge --replace=2
  ndb-reorg verify --all
}

@test "shutdowns and planned restarts are no crashes" {
  start_cluster 1 2
  ndb-mgm rolling-restart
  end_ours TERM "$DIR"/*.started # the log loses its majority before it has all stops
  for name in node1 node2 mgmd; do until_true ended "$DIR/$name.started"; done
  mgmd_again
  start_node 1
  start_node 2
  until_true ndb-mgm wait 1 2
  has_metric 'ndb_node_outages{node="1"} 0'
  has_metric 'ndb_node_outages{node="2"} 0'
}

@test "a spare that is too small is named for as long as a repair would refuse it" {
  start_with_spare DataMemory=4M
  has_metric 'ndb_spare_usable{node="3"} 1'
  fill 8000
  always_warns_of 'spare 3 could not step in for any member: the rows of node group 0 need'
  has_metric 'ndb_spare_usable{node="3"} 0'
  has_metric 'ndb_group_has_spare{group="0"} 0'
  ends 1 'the rows of node group 0 need' ndb-converge --replace=2
  ndb-sql -e 'DROP TABLE t'
  until_true is_silent_on 'step in'
}

@test "a member that misses the start after a power cut is replaced, and a short group is never passed over in silence" {
  start_with_spare
  fill 100
  ndb-mgm stop 2 --wait
  ends 0 'node group 0 stays with 1 of 2 copies: node 2 is down' ndb-converge --repair=0s
  start_node 2
  await_sync 2
  kill_all node1 node2 node3 mgmd
  mgmd_again
  start_node 1
  start_node 3 --datadir="$DIR"
  until_true ndb-mgm wait 1 3
  ends 0 'node group 0 stays with 1 of 2 copies: node 2 failed' ndb-converge --repair=1h
  ndb-converge --repair=0s
  members_are '[1,3]'
}

@test "a table behind a paused job is named until that job goes on" {
  start_cluster 1 2 3:free 4:free
  load_rows 2000
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --table=t --rate=1
  ndb-reorg pause
  ends 0 "keeps table 't' waiting" ndb-mgm check
  ndb-reorg start --table=bank
  always_warns_of "table 'bank' waits behind job 1, which is paused"
  has_metric 'ndb_table_blocked{table="bank",job_id="1"} 1'
  ndb-reorg resume --job=1
  is_silent_on paused
}

@test "nodes remember a new management server; one that cannot, or that has missed it, is named" {
  start_mgmd 1 2 3:free
  start_node 1
  touch "$DIR/obstacle"
  XDG_STATE_HOME=$DIR/obstacle start_node 2
  start_node 3
  await_sync 1 2 3
  local old=$NDB_CONNECTSTRING
  replace_management_server

  warns_of 'node 2 could not find the cluster after a restart: cannot'
  has_metric 'ndb_server_stranded{server="node 2"} 1'
  kill_all mgmd11
  ndb-mgmd -c "$old" --configdir="$DIR" --ndb-nodeid=11 --nodaemon >>"$DIR/mgmd11.log" 2>&1 3>&- &
  echo $! >"$DIR/mgmd11.started"
  warns_of 'node 2 could not find the cluster after a restart'
  rm "$DIR/obstacle"
  until_true is_silent_on 'could not find'
  ndb-mgm restart 2 --wait
  until_voters 3
  kill_all node1
  ndb-mgm wait 1 --state=down
  NDB_CONNECTSTRING=$old start_node 1
  await_sync 1 2 3

  ndb-mgm stop 1 --wait
  replace_management_server
  warns_of 'node 1 could not find the cluster after a restart: it has been down'
  start_node 1
  await_sync 1
  is_silent_on 'could not find'
}
