#!/usr/bin/env bats
# Host names: a name server that does not answer, and an address that does not.

setup() {
  load ../cli/cluster
  load live
  start_mgmd 1 2
  mkdir "$DIR/shim"
}
teardown() { finish; }

with_shim() { LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$DIR/shim "$@"; }

# bats test_tags=long
@test "while the first name server is down, tools connect and a data node joins" {
  touch "$DIR/shim/names"
  with_shim ndb-config history --connectstring="localhost:$PORT"
  start_node 1 --initial
  with_shim start_node 2 --initial --connectstring="localhost:$PORT"
  ndb-mgm wait 1 2 --timeout=60
  with_shim ndb-sql --connectstring="localhost:$PORT" -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'
}

@test "a name's second address is tried when its first is silent" {
  # A listener whose queue is full drops further attempts.
  python3 -c '
import signal, socket, sys
listener = socket.create_server(("127.0.0.2", int(sys.argv[1])), backlog=0)
waiting = socket.create_connection(listener.getsockname())
open(sys.argv[2], "w").close()
signal.pause()' "$PORT" "$DIR/silent" 3>&- &
  echo $! >"$DIR/silent.started"
  until_true [ -e "$DIR/silent" ]
  touch "$DIR/shim/twice"
  with_shim ndb-config history --connectstring="twice.example:$PORT"
}
