#!/usr/bin/env bats
# Starts as scripts for NDB Cluster and RonDB make them: the management server with --initial, data nodes without ids.
# The tests share one cluster, and each leaves it serving.
load cluster.bash

setup_file() {
  DIR=$(mktemp -d)
  PORT=$(free_port)
  export DIR PORT NDB_CONNECTSTRING=127.0.0.1:$PORT
  export DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M\nTotalMemoryConfig=3G'
  # a third replica and a second server in reserve, saved by Notepad
  REPLICAS=3 EXTRA=$'[ndbd]\nNodeId=3\nNodeActive=0\nHostName=later.invalid\n[ndb_mgmd]\nNodeId=11\nNodeActive=0\nHostName=later.invalid' \
    write_config 1 2 | sed 's/$/\r/' | iconv -t UTF-16 >"$DIR/config.ini"
  server --initial
}
teardown() { [ "${BATS_TEST_COMPLETED:-}" = 1 ] || tail -n 12 "$DIR"/*.log; }
teardown_file() {
  end_ours KILL "$DIR"/*.pid
  rm -rf "$DIR"
}

server() { ndb-mgmd -f "$DIR/config.ini" "$@" 3>&-; }
node() { ndb-node "$@" 3>&-; }
edit() { iconv -f UTF-16 "$DIR/config.ini" | sed "$1" | iconv -t UTF-16 >"$DIR/next.ini" && mv "$DIR/next.ini" "$DIR/config.ini"; }
kill_ids() {
  local id
  for id; do cp "$DIR/ndb_$id.pid" "$DIR/$id.killed"; done
  for id; do end_ours KILL "$DIR/$id.killed"; done
  for id; do until_true ended "$DIR/$id.killed"; done
}
has_row() { [ "$(ndb-sql --format=tsv -e 'SELECT id FROM t' 2>/dev/null | tail -n 1)" = 7 ]; }
serves_row() { ndb-mgm wait --timeout=60 && until_true has_row && until_voters 3; }
memory_is() { ndb-config show 2>/dev/null | grep -q "^DataMemory=$1"; }

@test "a tool says what it waits for, on standard error alone" {
  status=0
  NDB_WAIT_NOTES=1 ndb-mgm wait --timeout=3 --format=json >"$DIR/out" 2>"$DIR/err" || status=$?
  [ "$status" -eq 7 ]
  grep -q '^ndb-mgm: waiting for ' "$DIR/err"
  json 'j["error"]["retry"]' <"$DIR/out"
}

@test "two nodes that start at once get two ids, and the first start waits for no inactive node" {
  node --no-wait --initial &
  first=$!
  node --no-wait --initial
  wait "$first"
  ndb-mgm wait --timeout=60
  ndb-sql --durable -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (7)'
  ndb-nodegroup list --format=tsv | grep -q $'^0\t1,2,3\t2\t'
  ndb-mgm restart 2 --wait --timeout=60
  serves_row
}

@test "--initial beside running nodes applies the file, or says why not" {
  kill_ids 10
  edit 's/NoOfReplicas=3/&\nNoOfFragmentLogParts=8/; s/32M/40M/'
  server --initial
  until_true memory_is 40M
  serves_row
  ndb-mgm stop 10
  until_true test ! -e "$DIR/ndb_10.pid"
  edit 's/LogParts=8/LogParts=4/'
  # a slow machine may let the server return before the nodes call; then its log has the sentence
  server --initial 2>"$DIR/err" || server
  until_true grep -q 'not an allowed change of generation 2: NoOfFragmentLogParts' "$DIR/err" "$DIR/ndb_10_out.log"
  edit 's/LogParts=4/LogParts=8/'
  serves_row
}

@test "a stopped cluster returns without a configuration cache, and a node finds the id of its files" {
  kill_ids 1 2 10
  mkdir "$DIR/moved"
  mv "$DIR/ndb_2_fs" "$DIR/moved"
  edit 's/40M/48M/'
  TMPDIR=$DIR server --config-cache=0
  node --datadir="$DIR/moved" | grep '^node 2 '
  ln -s moved/ndb_2.pid "$DIR/moved.pid"
  node | grep '^node 1 '
  until_true memory_is 48M
  serves_row
  ndb-mgm stop 2 --wait
  mv "$DIR/moved/ndb_2_fs" "$DIR"
  node
  kill_ids 10
  server --initial
  serves_row
}

@test "after --initial, one node with its files is enough to keep the rows" {
  # node 2 has just joined, and its files count from the next durable epoch on
  ndb-sql --durable -e 'INSERT INTO t VALUES (1); DELETE FROM t WHERE id = 1'
  kill_ids 1 2 10
  server --initial
  node --initial --ndb-nodeid=1
  node --ndb-nodeid=2
  serves_row
  [ -d "$DIR/ndb_1_fs/set-aside/w0" ]
}

@test "nodes with --initial found a new cluster" {
  kill_ids 1 2 10
  server --initial --reload
  node --initial
  node --initial
  ndb-mgm wait --timeout=60
  run ndb-sql -e 'SELECT id FROM t'
  [[ $status -ne 0 && $output == *"no such table"* ]]
}
