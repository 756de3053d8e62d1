#!/usr/bin/env bats
# Clients while management servers or data nodes are missing: they find the others, or say at once what is missing.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  start_mgmd 1 2
  start_nodes
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY)' -e 'INSERT INTO t VALUES (1), (2), (3)' --durable
}
teardown_file() { stop_cluster; }

start_nodes() {
  local id
  for id in 1 2; do
    ndb-node --ndb-nodeid=$id --nodaemon --port-file="$DIR/port$id" >>"$DIR/node$id.log" 2>&1 3>&- &
    echo $! >"$DIR/node$id.started"
  done
  await_sync
}
end_all() { # SIGNAL NAME..
  local name pid
  for name in "${@:2}"; do
    pid=$(cat "$DIR/$name.started")
    kill "-$1" "$pid"
    until_true gone "$pid"
  done
}
rows() { ndb-sql "$@" --format=csv -e 'SELECT count(*) FROM t' | tail -n 1 | tr -d '\r'; }

@test "a client finds the cluster through any data node while no management server runs" {
  mkdir "$DIR/work"
  cd "$DIR/work"
  echo "connectstring = \"$NDB_CONNECTSTRING\"" >ndb.toml
  [ "$(rows)" = 3 ]
  [ "$(wc -l <ndb.nodes)" = 2 ]
  end_all KILL mgmd
  [ "$(rows)" = 3 ]  # by ndb.nodes
  cd "$DIR"
  run ndb-sql -e 'SELECT 1 FROM t'
  [ "$status" -eq 5 ]
  [ "$(rows --connectstring="$NDB_CONNECTSTRING,ndbd=127.0.0.1:$(cat port2)")" = 3 ]
  ndb-mgmd -f "$DIR/config.ini" --configdir="$DIR" --nodaemon >>"$DIR/mgmd.log" 2>&1 3>&- &
  echo $! >"$DIR/mgmd.started"
  until_true ndb-mgm status >/dev/null
}

@test "without a running member of a node group a statement fails within seconds and names the nodes; --wait waits" {
  end_all KILL node1 node2
  SECONDS=0
  run ndb-sql -e 'SELECT count(*) FROM t'
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == *"node group 0 has no running member: nodes 1, 2 are down; start them, or use --wait"* ]]
  run ndb-sql -e 'SELECT * FROM t WHERE id = 1'
  [[ $output == *"node group 0 has no running member"* ]]
  [ "$SECONDS" -lt 30 ] # neither has waited for its deadline
  rows --wait >"$DIR/waited" 3>&- &
  local pid=$!
  start_nodes
  wait "$pid"
  [ "$(cat "$DIR/waited")" = 3 ]
}
