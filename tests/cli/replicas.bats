#!/usr/bin/env bats
# The number of replicas changes: ndb-nodegroup add and remove, NoOfReplicas as a goal, and reserved places. The tests
# share one cluster, and each begins where the one before has ended.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  export REPLICAS=1 DEFAULTS=$'HeartbeatIntervalDbDb=1500\nFragmentLogFileSize=4M\nNoOfFragmentLogFiles=4'
  start_mgmd 1 2:free 3:free
  ndb-config set --nodes=3 DataMemory=2M --accept-warnings
  for id in 1 3; do start_node "$id" --initial; done
  mkdir "$DIR/shim"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$DIR/shim start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, v VARCHAR(1000))' -e 'CREATE TABLE u (id BIGINT PRIMARY KEY)'
  seq -f "%g,$(printf '%0900d' 0)" 4000 | ndb-import --table=t --quiet
}
teardown_file() { stop_cluster; }

members() { ndb-nodegroup list --format=json | json 'j["groups"][0]["members"]'; }
rows() { ndb-sql --format=csv -e 'SELECT count(*) FROM t' | tail -n 1 | tr -d '\r'; }

@test "a new goal comes with its steps, and the views name the group that differs" {
  run ndb-config set NoOfReplicas=2
  [[ $status -eq 0 && $output == *"no node needs to restart"*"ndb-nodegroup add 0 --node=2 --wait"* ]]
  for verb in show check why; do
    run ndb-mgm "$verb"
    [[ $output == *"node group 0 has 1 member, NoOfReplicas is 2"* && $output != *rolling-restart* ]]
  done
  ndb-config show >"$DIR/shown.ini"
  [[ $(ndb-config apply "$DIR/shown.ini") == "nothing to do"* ]]
  run ndb-config set NoOfReplicas=5
  [ "$status" -eq 1 ]
}

@test "what cannot work is refused beforehand" {
  run ndb-nodegroup add 0 --node=3 --dry-run
  [[ $status -eq 1 && $output == *"need "*" MiB, but node 3 has 2"*"MiB of DataMemory"* ]]
  touch "$DIR/shim/scarce"
  run ndb-nodegroup add 0 --node=2
  rm "$DIR/shim/scarce"
  [[ $status -eq 1 && $output == *"MiB for two checkpoints, but the disk of node 2 has 1"*"MiB free"* ]]
  run ndb-nodegroup remove 0 --node=1
  [[ $status -eq 1 && $output == *"only member of node group 0"* ]]
  run ndb-nodegroup add 7 --node=2
  [[ $status -eq 1 && $output == *"no such node group"* ]]
  [ "$(ndb-nodegroup add 0 --node=2 --dry-run)" = "would add node 2 to node group 0" ]
  [ "$(members)" = "[1]" ]
}

@test "a node is added once" {
  ndb-mgm backup start --wait
  [ "$(ndb-nodegroup add 0 --node=2 --wait)" = "node 2 is in sync in node group 0" ]
  [ "$(ndb-nodegroup add 0 --node=2 --wait --format=json | json '[j["changed"], j["complete"], j["members"]]')" = "[False, True, [1, 2]]" ]
  ndb-reorg verify --all
  until_true ndb-mgm check # node 2 may still report its scarce disk
}

@test "a removal waits for a feed that is behind, and keeps the newest backup" {
  mkfifo "$DIR/changes"
  ndb-changes --follow --from=now >"$DIR/changes" 3>&- &
  echo $! >"$DIR/feed.started"
  exec 5<"$DIR/changes"
  read -r <&5
  ndb-sql -e 'INSERT INTO u VALUES (1)'
  grep -qm1 '"u"' <&5
  lags() { ndb-mgm metrics | grep -q '^ndb_node_feed_lag.* [0-9.]*[1-9]'; }
  until_true lags
  freeze "$(cat "$DIR/feed.started")"
  run ndb-nodegroup remove 0 --node=1 --wait --timeout=2
  why=$(ndb-mgm why) || true
  kill -CONT "$(cat "$DIR/feed.started")"
  [[ $status -eq 7 && $why == *"node 1 is leaving node group 0"* ]]
  cat <&5 >/dev/null 3>&- &
  run ndb-nodegroup remove 0 --node=1 --wait
  kill "$(cat "$DIR/feed.started")"
  [[ $status -eq 0 && $output == *"its machine can be switched off"* ]]
  ndb-mgm backup fetch 1 --to="$DIR/1.tar"
}

@test "the removed node leaves the configuration, and the rest restarts from its files" {
  ndb-mgm stop 1 --wait
  ndb-mgm backup verify 1
  ndb-config --print-config-ini | python3 -c 'import re, sys
print("".join(s for s in re.split(r"(?m)^(?=\[)", sys.stdin.read()) if not re.search(r"(?m)^NodeId=1$", s)))' >"$DIR/without.ini"
  ndb-config apply "$DIR/without.ini"
  end_ours KILL "$DIR"/{node2,mgmd}.started
  until_true ended "$DIR/node2.started"
  until_true ended "$DIR/mgmd.started"
  mgmd_again
  start_node 2
  until_true has_generation
  serves() { [ "$(rows 2>/dev/null)" = 4000 ]; }
  until_true serves
}

@test "enable and disable add and remove the replica of a reserved node" {
  { ndb-config show && printf '\n[ndbd]\nNodeId=4\nHostName=127.0.0.1\nDataDir=%s\nNodeGroup=0\nNodeActive=0\n' "$DIR"; } >"$DIR/reserved.ini"
  ndb-config apply "$DIR/reserved.ini"
  for _ in 1 2; do
    ndb-mgm enable 4
    start_node 4
    ndb-mgm wait 4 --timeout=60
    [ "$(members)" = "[2, 4]" ]
    ndb-reorg verify --all
    run ndb-mgm disable 4
    [[ $status -eq 0 && $output == *"node 4 is in reserve" ]]
    until_true ended "$DIR/node4.started"
    ndb-sql -e 'DELETE FROM t WHERE id = (SELECT max(id) FROM t)'
  done
  [ "$(rows)" = 3998 ]
}
