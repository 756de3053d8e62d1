#!/usr/bin/env bats
# ndb-converge beside a dead member, another run and an outdated drain. Each test continues with the cluster of the one before.
load cluster.bash

setup_file() {
  export DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M\nStartNoNodegroupTimeout=500'
  export START='ndb-node --ndb-nodeid={id} --nodaemon >>node{id}.log 2>&1 3>&- & echo $! >node{id}.started'
  start_mgmd 1 2
  start_node 1
  start_node 2
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  seq 3000 | ndb-import --table=t --quiet
}
teardown_file() { stop_cluster; }
setup() { cd "$DIR" || return 1; }

converge() { ndb-converge --timeout=100 --start="$START" "$@"; }
job_is() { ndb-reorg status --format=json | jq -e "first(.. | objects | select(has(\"drain\"))) | $1"; }

@test "another spelling is no change, and --check shows the values of a real one" {
  sed 's,^DataDir=.*,&//./,' config.ini >spelled.ini
  ndb-converge --check spelled.ini
  ndb-config apply spelled.ini | grep 'nothing to do'
  run ndb-converge --check <(MEMORY=48M write_config 1 2)
  [[ $output == *'DataMemory from 32M to 48M (nodes 1, 2)'* ]]
}

@test "it grows while a member is away, and waits for that one last" {
  end_ours KILL node2.started
  ndb-mgm wait 2 --state=down
  write_config 1 2 3 4 >four.ini
  run ndb-converge --timeout=100 --start="[ {id} != 2 ] || exit 1; $START" four.ini
  [ "$status" = 1 ]
  [ "$(ndb-converge --check four.ini)" = 'not serving yet: node 2 on 127.0.0.1' ]
}

@test "a second run waits for the first, also across a restart of a data node, but not for a killed one" {
  ndb-converge four.ini >first 2>&1 3>&- &
  echo $! >first.started
  until_true grep -q 'wait 2' first
  ndb-mgm restart 3 --wait
  sleep 12 # a node ends the locks of owners that it has not seen for 10 s
  run ndb-converge --timeout=3 --start='touch second_has_acted' four.ini
  [[ $status == 7 && $output == *'another ndb-converge is running'* && ! -e second_has_acted ]]
  end_ours KILL first.started
  converge four.ini
  ndb-converge --check four.ini
}

@test "it keeps a pace, and cancels the drain of a group that the next file keeps" {
  run ndb-converge --max-p99=soon four.ini
  [ "$status" = 2 ]
  run ndb-converge --allow-shrink --timeout=2 --rate=1 --max-p99=1s config.ini
  [ "$status" = 7 ]
  job_is '.state == "running" and .rate == 1 and .drain == [1]'
  run ndb-converge --check four.ini
  [[ $output == *'drains node group 1, which the file keeps'* ]]
  converge four.ini
  ndb-converge --check four.ini
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1)" = 3000 ]
}

@test "no wait outlives its node" {
  write_config 1 2 3 4 5:free 6:free | ndb-config apply --accept-warnings -
  local waits=() status=0
  for command in 'ndb-mgm wait' 'ndb-mgm wait 5' 'ndb-mgm wait 6' "$BIN/ndb-compat/ndb_waiter --wait-nodes=5"; do
    NDB_WAIT_NOTES=1 $command --timeout=100 >"waits.${#waits[@]}" 2>&1 3>&- &
    waits+=($!)
    until_true grep -q waiting "waits.$((${#waits[@]} - 1))"
  done
  sed 's/^NodeId=50/NodeId=6/' four.ini | converge --allow-shrink -
  wait "${waits[0]}"
  for i in 1 2 3; do
    wait "${waits[i]}" && status=0 || status=$?
    [ "$status" != 0 ]
  done
  grep 'node 5 has left the configuration' waits.1
  grep 'node 6 has left the configuration' waits.2
  grep 'no data node to wait for' waits.3
}
