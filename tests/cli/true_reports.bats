#!/usr/bin/env bats
# What ndb-mgm and ndb_waiter say while something is in the way: nodes that hang, missing votes, pending work.

setup() {
  load cluster
  load ../process/live
  PATH=$BIN/ndb-compat:$PATH
  # shellcheck disable=SC2034 # for write_config
  DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M'
}
teardown() { finish; }

freeze_node() { freeze "$(cat "$DIR/node$1.started")"; }
thaw() { end_ours CONT "$DIR"/node*.started; }
why_says() { ndb-mgm why | grep -F -- "$1"; }
# No node is declared dead for its silence from here on.
lengthen_leases() {
  ndb-config set --live HeartbeatIntervalDbDb=10000
  until_true has_long_leases
}

@test "frozen nodes do not count as started, and --timeout bounds a change without a majority" {
  start_cluster 1 2
  lengthen_leases
  freeze_node 1
  freeze_node 2
  local command pids=() pid
  for command in 'ndb-mgm backup start' 'ndb-reorg start --all' 'ndb-nodegroup remove 0 --node=2'; do
    # shellcheck disable=SC2086
    { timeout 35 $command --wait --timeout=1 || echo $? >>"$DIR/statuses"; } 3>&- &
    pids+=($!)
  done
  until_true why_says 'node group 0 has no running member: nodes 1, 2 are silent'
  why_says 'node 2 has not answered for'
  run ndb-mgm check
  [[ $status -eq 2 && $output == *'data_nodes=0;'* ]]
  run ndb-mgm wait --timeout=1
  [[ $status -eq 7 && $output == *'node 1 is silent, node 2 is silent' ]]
  run ndb_waiter --timeout=1
  [[ $status -eq 1 && $output == *'Node 1: NO_CONTACT'* ]]
  [ "$(ndb_mgm -e 'ALL STATUS' | grep -c ': not connected')" = 2 ]
  [ "$(say_to_server 'get status' | grep -c '^node.[12].status: NO_CONTACT')" = 2 ]
  for pid in "${pids[@]}"; do wait "$pid"; done
  cat "$DIR/statuses"
  [ "$(grep -cx '[145]' "$DIR/statuses")" = 3 ]
  thaw
  ndb_waiter --timeout=60
}

@test "the only member of a group falls silent while the metadata log has a leader" {
  REPLICAS=1 start_cluster 1 2
  freeze_node 2
  until_true why_says 'node group 1 has no running member: node 2 is silent'
  run ndb-mgm wait 2 --timeout=1
  [ "$status" -eq 7 ]
  ndb-mgm metrics | grep '^ndb_node_up{node="2".* 0$'
  thaw
  ndb-mgm wait --timeout=60
}

lone_server_ends_with() {
  start_cluster 1 2
  ndb-mgm shutdown
  until_true ended "$DIR/mgmd.started"
  mgmd_again
  until_true say_to_server 'check connection'
  ndb-mgm "$@"
  ended_with mgmd 0
}
@test "shutdown ends a management server that knows no nodes yet" { lone_server_ends_with shutdown; }
# bats test_tags=long
@test "stop ends a management server that knows no nodes yet" { lone_server_ends_with stop 10 --wait; }

@test "a dry run counts the votes" {
  REPLICAS=3 start_cluster 1 2 3
  local voters refusal
  voters=$(ndb-mgm show --format=json | jq -r '[.nodes[] | select(.type == "data" and .vote).id][:2] | join(",")')
  run ndb-mgm stop --abort "$voters" --dry-run
  [[ $status -eq 1 && $output == *'would have no majority'* ]]
  refusal=$output
  run ndb-mgm stop --abort "$voters"
  [ "$output" = "$refusal" ]
  [ "$(ndb-mgm stop --abort 1 --dry-run)" = 'would stop node 1' ]
  ndb-mgm show --format=json | jq -e 'all(.nodes[]; .stopping | not)'
}

@test "an initial restart that keeps the last copy is no success" {
  start_cluster 1 2
  load_rows 10
  lengthen_leases
  freeze_node 2
  ndb-mgm restart 2 --initial --abort --nostart --wait >"$DIR/out" 2>&1 3>&- &
  local pid=$! status=0
  is_told() { ndb-mgm events | grep 'node 2 was told to stop'; }
  until_true is_told
  kill_all node1
  thaw
  wait "$pid" || status=$?
  cat "$DIR/out"
  grep 'restarting with its files' "$DIR/node2.log"
  [ "$status" -eq 3 ]
  grep 'node 2 has restarted with its files' "$DIR/out"
}

@test "why names a waiting DROP, pending restarts and a program that is too old" {
  start_cluster 1 2
  lengthen_leases
  freeze_node 2
  say_to_server 'ndb drop table' 'name: bank' >"$DIR/dropped" 3>&- &
  local pid=$! waits="DROP of table 'bank' waits until earlier commits are durable"
  until_true why_says "$waits"
  ndb-mgm events | grep -F "$waits"
  thaw
  wait "$pid"
  [ "$(ndb-mgm why)" = 'nothing is held up' ]

  ndb-config set FragmentLogFileSize=5M --accept-warnings
  [ "$(ndb-mgm why 2)" = "node 2 needs an initial restart for FragmentLogFileSize; 'ndb-mgm rolling-restart --pending' does that" ]

  ndb-mgm stop 2 --wait
  python3 "$BATS_TEST_DIRNAME/hello.py" "$PORT" node=2 level=8 | grep 'too old'
  why_says 'node 2 is refused: its program is too old for feature level'
}

@test "a rolling restart ends with the reason when a node cannot start" {
  start_cluster 1 2
  ndb-config set FileSystemPath="$DIR/missing" --nodes=2 --accept-warnings
  run ndb-mgm rolling-restart --pending --timeout=40
  [[ $status -eq 3 && $output == *"it has ended: data directory '$DIR/missing' does not exist"* ]]
  why_says "it ended: data directory '$DIR/missing' does not exist"
  say_to_server 'ndb report failure' 'node: 1' 'text: a second process' | grep 'another process runs as node 1'
  say_to_server 'ndb report failure' 'node: 50' 'text: a client' | grep 'no data node 50'
}

@test "what orchestrators ask: a node id without a version, backups with falling ids, DEACTIVATE of a running node" {
  start_cluster 1 2
  say_to_server 'get nodeid' 'version: 0' 'nodetype: 1' 'nodeid: 51' 'user: u' 'password: p' 'public key: k' | grep -x 'result: Ok'

  ndb_mgm -e 'START BACKUP 745'
  load_rows 10
  ndb_mgm -e 'START BACKUP 710'
  [[ $(ndb-mgm backup verify) == 'backup 710 is intact: 10 rows'* ]]
  [ "$(ndb-mgm backup prune --keep=1)" = 'removed backup 745' ]
  mkdir "$DIR/BACKUP/BACKUP-600"
  echo earlier >"$DIR/BACKUP/BACKUP-600/part.1.0"
  run ndb-mgm backup start 600
  [[ $status -eq 1 && $output == *'has files of an earlier backup 600'* ]]
  say_to_server 'start backup' 'backupid: 600' | grep 'has files of an earlier backup 600'
  grep -x earlier "$DIR/BACKUP/BACKUP-600/part.1.0"

  run ndb-mgm disable 2
  [[ $status -eq 1 && $output == *'stop it first'* ]]
  ndb_mgm -e '2 DEACTIVATE'
  ended_with node2 0
  run ndb_mgm -e '1 DEACTIVATE'
  [[ $status -ne 0 && $output == *'would lose its last member'* ]]
  ndb-mgm wait --timeout=60
}

@test "a suggested command can be pasted, whatever the names in it" {
  REPLICAS=1 start_mgmd 1 2:free
  start_node 1
  start_node 2
  ndb-mgm wait --timeout=60
  cd "$DIR"
  name="it's, \$(touch ran) *;é"
  ndb-sql -e "CREATE TABLE \"$name\" (a INT PRIMARY KEY, b INT, KEY \"by b\" (b)) COMMENT='NDB_TABLE=FULLY_REPLICATED=1';
    CREATE TABLE other (a INT PRIMARY KEY, b INT, KEY \"by b\" (b))"
  ndb-sql -e "$(ndb-sql -e 'DROP INDEX "by b"' 2>&1 | grep -o 'DROP INDEX .* ON') other"
  ndb-nodegroup create --nodes=2
  bash -c "$(ndb-mgm why | sed -nE "s/.*'(ndb-reorg start .*)' makes one/\1/p") --wait"
  [[ $(ndb-mgm why) != *'no copy'* && ! -e ran ]]
  [[ $(ndb-mgm -e '1 HOSTNAME a&b' 2>&1) == *'HostName=a\&b '* ]]
}
