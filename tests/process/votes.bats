#!/usr/bin/env bats
# Who votes in the metadata log, and orders that would cost its majority.
load ../cli/cluster

teardown() { stop_cluster; }

@test "with more nodes than votes, the first members of all groups may fail at once" {
  MEMORY=8M start_mgmd {1..8}
  for id in 1 3 5 7 2 4 6 8; do start_node $id; done
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  even() { [ "$(ndb-mgm show --format=json | json 'sorted(n["id"] % 2 for n in j["nodes"] if n["vote"])')" = '[0, 0, 0, 0, 1, 1, 1]' ]; }
  until_true even # with fewer than seven voters, three may be the majority
  ndb-mgm stop 2 4 6 --abort --wait # the others get their votes
  for id in 2 4 6; do until_true ended "$DIR/node$id.started" && start_node $id; done
  until_true even
  await_sync
  end_ours KILL "$DIR"/node[1357].started
  ndb-sql -e 'INSERT INTO t VALUES (1), (2), (3), (4), (5), (6), (7), (8)'
}

@test "orders that would leave no majority are refused, and a forced one names all nodes that it stops" {
  REPLICAS=3 start_mgmd 1 2 3
  for id in 1 2 3; do start_node $id; done
  await_sync
  until_voters 4
  run ndb-mgm stop 1 2 --abort
  [[ $status -eq 1 && $output == *'would have no majority'* ]]
  stop_cluster

  start_mgmd 1 2 3 4
  for id in 1 2 3 4; do start_node $id; done
  await_sync
  ndb-mgm stop 3 --wait
  [ "$(ndb-mgm stop 2 --force --dry-run)" = 'would stop node 2' ]
  [ "$(ndb-mgm stop 4 --force --dry-run)" = 'would stop nodes 4, 1, 2' ]
  [ "$(ndb-mgm stop 4 --force --wait)" = 'stopped nodes 4, 1, 2' ]
}

three_servers() {
  mapfile -t ports < <(free_ports 2)
  export EXTRA
  EXTRA=$(for i in 0 1; do printf '[ndb_mgmd]\nNodeId=1%s\nHostName=127.0.0.1\nPortNumber=%s\n' $((i + 1)) "${ports[i]}"; done)
  DIR=$(mktemp -d) PORT=$(free_port)
  export DIR PORT NDB_CONNECTSTRING=127.0.0.1:$PORT
  write_config 1 2 | sed "/^DataDir/d; s|^NodeId=[12][012]\?\$|&\nDataDir=$DIR|" >"$DIR/config.ini"
  for id in 10 11 12; do
    mgmd_again --ndb-nodeid=$id
    mv "$DIR/mgmd.started" "$DIR/mgmd$id.started"
  done
  for id in 1 2; do start_node $id; done
  await_sync
  until_voters 5
}

@test "a data node that stops just after two of three servers leaves a majority behind" {
  three_servers
  run ndb-mgm stop 1 11 12
  [[ $status -eq 1 && $output == *'would have no majority'* ]]
  for id in 11 12 1; do ndb-mgm stop $id --wait; done
  timeout 30 ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
}

@test "the leader follows a stored value once all data nodes have restarted" {
  DEFAULTS=TimeBetweenGlobalCheckpoints=5000 start_mgmd 1 2
  for id in 1 2; do start_node $id; done
  await_sync
  ndb-config set --stored TimeBetweenGlobalCheckpoints=50 --accept-warnings | grep 'keep their values'
  ndb-mgm rolling-restart --pending
  version() { ndb-mgm show --format=json | json 'j["version"]'; }
  goal=$(($(version) + 30)) # each durable epoch is an entry
  has_grown() { [ "$(version)" -ge $goal ]; }
  until_true has_grown
}

# bats test_tags=long
@test "a management server that hangs is reported, and returns when it goes on" {
  three_servers
  freeze "$(cat "$DIR/mgmd12.started")"
  reported() { [[ $(ndb-mgm why) == *'management server 12 is down'* ]]; }
  until_true reported
  kill -CONT "$(cat "$DIR/mgmd12.started")"
  until_true ndb-mgm check
}

@test "a data node finds the leader, whichever server its connect string names" {
  three_servers
  for port in "$PORT" "${ports[@]}"; do
    ndb-mgm stop 1 --wait
    until_true ended "$DIR/node1.started"
    start_node 1 -c "127.0.0.1:$port"
    ndb-mgm wait 1 --timeout=20
  done
}
