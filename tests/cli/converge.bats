#!/usr/bin/env bats
# ndb-converge, and the file against the real cluster. Each test continues with the cluster of the one before.
load cluster.bash

setup_file() {
  export DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M\nStartNoNodegroupTimeout=500'
  export START='ndb-node --ndb-nodeid={id} --nodaemon >>node{id}.log 2>&1 3>&- & echo $! >node{id}.started'
  start_mgmd 1 2
  start_node 1
  start_node 2
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, tag VARCHAR(1000))'
  seq 3000 | awk '{ printf "%d,%0900d\n", $1, $1 }' | ndb-import --table=t --quiet
}
teardown_file() { stop_cluster; }
setup() { cd "$DIR" || return 1; }

converge() { ndb-converge --timeout=100 --start="$START" "$@"; }
groups_are() { diff <(echo "$1") <(ndb-mgm show --format=json | jq -c '[.groups[] | [.id, .members]]'); }
matches() {
  run ndb-converge --check "$1"
  echo "$output"
  [[ $status == 0 && -z $output && $(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1) == 3000 ]]
}
# ends STATUS TEXT COMMAND..
ends() {
  run "${@:3}"
  echo "$status: $output"
  [[ $status == "$1" && $output == *"$2"* ]]
}
reload() {
  until_true ended mgmd.started
  mgmd_again --reload
}

@test "a file that cannot be reached changes nothing" {
  matches config.ini
  ends 1 'add 1 more' converge <(write_config 1 2 3)
  ends 1 'are missing' converge <(MEMORY=1M write_config 1 2)
  ends 1 'are missing' converge --only=configure <(MEMORY=1M write_config 1 2)
  ends 1 --allow-shrink converge <(write_config 1 3)
  ends 1 --allow-shrink converge <(head -n -3 config.ini)
  ends 1 'not safe in a shell' ndb-converge --start='echo {host}' <(write_config 1 2 3 4 | sed '/NodeId=4/{n;s/0.0.1/`a`/}')
  ends 1 'not serving yet: node 11' ndb-converge --check <(EXTRA=$'[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1' write_config 1 2)
  ends 2 duration ndb-converge --repair=soon
  [ "$(ndb-config --system -q ConfigGenerationNumber)" = 1 ]
}

@test "it names the nodes that it waits for, and stops at another's configuration" {
  write_config 1 2 3 4 >four.ini
  ends 1 'node group 1, of nodes 3, 4, is missing' ndb-converge --check four.ini
  ndb-converge --dry-run four.ini >outdated.sh
  ends 7 'node 3 on 127.0.0.1' ndb-converge --timeout=1 four.ini
  ends 7 'time is up' ndb-converge --timeout=1 --start='exec sleep 600' four.ini
  ends 6 'plan again' sh outdated.sh
  ends 6 'somebody else' ndb-converge --start="ndb-config set TransactionInactiveTimeout=60000; $START" four.ini
  groups_are '[[0,[1,2]]]'
  ends 0 'TransactionInactiveTimeout returns from 60000' ndb-config apply four.ini
}

@test "the script of a dry run reaches the file, and the printed configuration has the real groups" {
  write_config 1 2 3 4 5 | sed 's/^NodeId=[34]$/&\nNodeGroup=2/; s/^NodeId=5$/&\nSpare=true/' >goal.ini
  converge --dry-run goal.ini | sh
  groups_are '[[0,[1,2]],[2,[3,4]]]'
  matches goal.ini
  ndb-config --print-config-toml >printed.toml
  matches printed.toml
  [ "$(ndb-config --config-file=printed.toml --type=ndbd -q NodeGroup)" = '0 0 2 2 65536' ]
  ends 0 'nothing to do' ndb-config apply printed.toml
  ends 1 'cannot change' ndb-config apply <(sed s/NodeGroup=2/NodeGroup=3/ goal.ini)
}

@test "live values give way to the file, while tables come and go" {
  ndb-config set --live --nodes=5 DataMemory=40M TransactionInactiveTimeout=77000
  ends 1 'live value TransactionInactiveTimeout=77000' ndb-converge --check goal.ini
  for _ in {1..2000}; do [ -e stop ] || ndb-sql -e 'CREATE TABLE x (i INT PRIMARY KEY); DROP TABLE x' || break; done 3>&- &
  converge goal.ini
  touch stop
  wait $!
  ndb-mgm show --format=json | jq -e '.nodes[4] | .memory_total == 33554432 and .live == null'
  matches goal.ini
}

@test "rows move away from nodes that get too little memory for them" {
  seq 3001 12000 | awk '{ printf "%d,%0900d\n", $1, $1 }' | ndb-import --table=t --quiet
  converge <(sed 's/^NodeId=[12]$/&\nDataMemory=4M/' goal.ini)
  ndb-mgm show --format=json | jq -e '.nodes[0].memory_total == 4194304'
  ndb-sql -e 'DELETE FROM t WHERE id > 3000'
  converge goal.ini
  matches goal.ini
}

@test "a spare replaces a killed member, not a stopped one, and the old file does not undo that" {
  end_ours TERM node4.started
  until_true ended node4.started
  [ -z "$(ndb-converge --repair=0s)" ]
  ndb-mgm disable 4
  ends 1 'node 4 is in reserve' ndb-converge --check goal.ini
  ends 3 'ndb-mgm enable 4' converge goal.ini
  ndb-mgm enable 4
  converge goal.ini
  end_ours KILL node4.started
  ndb-mgm wait 4 --state=down
  [ -z "$(ndb-converge --repair=1h)" ]
  ndb-converge --timeout=100 goal.ini >waiting 3>&- & # it must not wait for the replaced node
  local waiter=$!
  until_true grep -q 'wait 4' waiting
  ndb-converge --repair=0s 3>&- &
  ndb-converge --repair=0s
  wait $!
  wait "$waiter"
  groups_are '[[0,[1,2]],[2,[3,5]]]'
  ends 1 'no spare is left' ndb-mgm check
  [[ $output == *'spare 5 has stepped in for node 4'* ]]
  matches goal.ini
  ends 0 'count as exchanged' converge goal.ini
  end_ours KILL node2.started
  ndb-mgm wait 2 --state=down
  ends 3 'no spare is left' ndb-converge --repair=0s --timeout=100 goal.ini
  start_node 2
  start_node 4
  ndb-mgm wait 2 4
  ndb-mgm check
  matches goal.ini
}

@test "it shrinks and restarts, and [mysqld] sections take the ids that become free" {
  MEMORY=24M write_config 1 2 | sed 's/^NodeId=50/NodeId=3/' >config.ini
  converge --allow-shrink --stop='echo {id} {host} >>stopped' config.ini
  groups_are '[[0,[1,2]]]'
  [ "$(sort -u stopped | xargs)" = '3 127.0.0.1 4 127.0.0.1 5 127.0.0.1' ]
  matches config.ini
  diff -B config.ini <(ndb-config show)
  MEMORY=24M write_config 1 2 3:free | ndb-config apply --dry-run -
}

@test "it finds each management server that has yet to restart for the configuration" {
  local port
  port=$(free_port)
  mkdir second
  printf '[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$port" "$DIR/second" |
    cat config.ini - >two.ini
  ndb-config apply --accept-warnings two.ini
  ndb-mgmd --ndb-nodeid=11 --configdir="$DIR/second" --nodaemon >>second.log 2>&1 3>&- &
  echo $! >second.started
  converge two.ini
  sed 's/^NodeId=1[01]$/&\nLogDestination=FILE:filename=other.log/' two.ini >logs.ini
  ndb-config apply --accept-warnings logs.ini
  ends 1 'nodes 10, 11 must restart for LogDestination' ndb-converge --check logs.ini
  converge logs.ini
  matches logs.ini
  [ -e second/other.log ]
  sed "s/^PortNumber=$port/PortNumber=$(free_port)/" logs.ini >moved.ini
  ndb-config apply --accept-warnings moved.ini
  ends 1 'node 11 runs with another PortNumber' ndb-converge --check moved.ini
  ndb-config apply --accept-warnings logs.ini
  converge --allow-shrink config.ini
  matches config.ini
}

@test "a new management server joins although its file lacks the leader" {
  mkdir third
  printf '[ndb_mgmd]\nNodeId=12\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$(free_port)" "$DIR/third" |
    cat config.ini - >both.ini
  ndb-config apply --accept-warnings both.ini
  awk -v RS= -v ORS='\n\n' '!/NodeId=10\n/' both.ini >successor.ini
  ndb-mgmd -f successor.ini --join --ndb-nodeid=12 --configdir="$DIR/third" --nodaemon >>third.log 2>&1 3>&- &
  echo $! >third.started
  converge both.ini
  converge --allow-shrink config.ini
  matches config.ini
}

@test "one command gives a zone to nodes of different kinds" {
  ndb-config set LocationDomainId=1 --nodes=1,10 --accept-warnings
  [ "$(ndb-config --print-config-ini | grep -c '^LocationDomainId=1$')" -eq 2 ]
  converge config.ini
}

@test "a rolling restart leaves a node without a password running, although its files should be encrypted" {
  ndb-config set EncryptedFileSystem=1 --accept-warnings
  ends 3 'still has its old configuration' ndb-mgm rolling-restart --pending
  await_sync
  grep -q 'encryption needs a start with --initial' node*.log
  converge config.ini
  matches config.ini
}

@test "a reload keeps the memory that the rows need, and applies the rest" {
  sed -i 's/^DataMemory=.*/DataMemory=1M\nTransactionInactiveTimeout=70000/' config.ini
  ndb-mgm stop 10 --wait
  reload
  has_reloaded() { [ "$(ndb-config --nodeid=1 -q TransactionInactiveTimeout,DataMemory)" = 70000,25165824 ]; }
  until_true has_reloaded
  until_true grep -q 'node 1 keeps its DataMemory' mgmd.log
  await_sync
}

@test "a stopped cluster lists its nodes, and starts on the hosts and in the directories of its edited file" {
  ndb-mgm shutdown
  for id in 1 2; do until_true ended node$id.started; done
  mkdir moved
  mv ndb_[12]_fs moved
  sed -i 's/^DataMemory=.*/DataMemory=24M/; /^NodeId=[12]$/{n;s/127.0.0.1/127.0.0.2/;n;s,$,/moved,}' config.ini
  cp config.ini edited.ini
  printf '[system]\nName=another\n' >>config.ini
  reload
  start_node 1
  until_true grep -q 'node 1 starts without it, because it is not an allowed change: the name' mgmd.log
  end_ours KILL node1.started
  until_true ended node1.started
  end_ours KILL mgmd.started
  mv edited.ini config.ini
  reload
  lists_nodes() { [ "$(ndb-mgm -e SHOW | grep -c '^id=[12] (not connected.* 127.0.0.2')" = 2 ]; }
  until_true lists_nodes
  start_node 1
  start_node 2
  await_sync
  matches config.ini
}
