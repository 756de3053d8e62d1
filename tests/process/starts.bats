#!/usr/bin/env bats
# Starts of real nodes: who waits for whom, what is shown meanwhile, and what a node does with files that are damaged.

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

# doing ID: what the node says that it does.
doing() { ndb-mgm status "$1" --format=json 2>/dev/null | json 'j["nodes"][0]["doing"]' 2>/dev/null || true; }
# await_doing ID TEXT
await_doing() {
  does() { [[ "$(doing "$1")" == "$2" ]]; }
  until_true does "$1" "$2" || { doing "$1"; return 1; }
}
count() { ndb-sql --format=csv -e "SELECT count(*) FROM t" | sed -n 2p | tr -d '\r'; }

@test "a restart without its peer waits, says for whom and how long, and starts with --nowait-nodes" {
  start_cluster 1 2
  load_rows 1000
  ndb-sql --durable -e "INSERT INTO t VALUES (2000, 1, NULL)"
  kill_all mgmd node1 node2
  mgmd_again
  start_node 1
  # The metadata log needs two of its three members: the management server and this node.
  await_doing 1 "waiting for node 2 (StartPartialTimeout)"
  # It stays in phase 4 if its log has commits that the catalog did not know to be durable.
  run ndb-mgm status 1 --format=json
  [[ $(json 'j["nodes"][0]["seconds_left"] > 0 and j["nodes"][0]["phase"]' <<<"$output") == [45] ]]
  run ndb-mgm status
  [ "$status" -eq 3 ]
  [[ "$output" == *" s "*"waiting for node 2 (StartPartialTimeout)"* ]]
  kill_all node1
  start_node 1 --nowait-nodes=2
  ndb-mgm wait 1 --timeout=30
  [ "$(count)" = 1001 ]
  start_node 2
  ndb-mgm wait 2 --timeout=30
}

@test "processes whose caller closed descriptors 0 to 2 start, serve, and hold their locks" {
  start_mgmd 1 2
  kill_all mgmd
  rm "$DIR/mgmd.started"
  local id
  ndb-mgmd -f "$DIR/config.ini" --configdir="$DIR" <&- >&- 2>&- 3>&- 4>&-
  cp "$DIR/ndb_10.pid" "$DIR/mgmd.started"
  for id in 1 2; do
    ndb-node --ndb-nodeid=$id --initial <&- >&- 2>&- 3>&- 4>&-
    cp "$DIR/ndb_$id.pid" "$DIR/node$id.started"
  done
  ndb-mgm wait 1 2 --timeout=60
  for id in 1 2; do
    run ndb-node --ndb-nodeid=$id
    echo "$output"
    [ "$status" -eq 0 ]
    [[ $output == *"is already running"* ]]
  done
  ndb-sql --durable -e 'CREATE TABLE t (id INT PRIMARY KEY)' -e 'INSERT INTO t VALUES (1)' <&- 3>&-
  [ "$(count)" = 1 ]
}

@test "--nowait-nodes is checked before anything else" {
  start_mgmd 1 2
  run ndb-node --ndb-nodeid=1 --nowait-nodes=1,x
  [ "$status" -eq 2 ]
  [ "$output" = "ndb-node: --nowait-nodes: 'x' is neither a node id nor a range of node ids" ]
  run ndb-node --ndb-nodeid=1 --nowait-nodes=5-2
  [ "$status" -eq 2 ]
  [ ! -e "$DIR/ndb_1_fs" ]
}

@test "a first start waits for all, and says for whom; --nostart waits for the order" {
  start_mgmd 1 2
  start_node 1 --initial
  await_doing 1 "waiting for node 2 (first start)"
  start_node 2 --initial --nostart
  await_doing 2 "waiting for the order to start"
  run ndb-mgm status 2 --format=json
  [ "$(json 'j["nodes"][0]["state"], j["nodes"][0]["phase"]' <<<"$output")" = "('not_started', 0)" ]
  ndb-mgm start 2
  ndb-mgm wait 1 2 --timeout=30
}

@test "a node that has lost its metadata keeps its redo log and its workers, and the change stays pending" {
  start_cluster 1 2
  load_rows 100
  ndb-config set NoOfFragmentLogFiles=7 FragmentLogFileSize=9M MaxNoOfExecutionThreads=4 --accept-warnings
  kill_all node2
  rm "$DIR"/ndb_2_fs/ndb_meta.sqlite*
  start_node 2
  ndb-mgm wait 2 --timeout=30
  ndb-mgm rolling-restart --pending --dry-run --format=json | jq -e '.order | length == 2'
}

@test "a cluster that stops while a change of FileSystemPath is pending comes back with its rows" {
  start_cluster 1 2
  load_rows 100
  mkdir "$DIR/new"
  ndb-config set FileSystemPath="$DIR/new" NoOfFragmentLogFiles=7 --accept-warnings
  ndb-sql --durable -e 'DELETE FROM t WHERE id = 1'
  kill_all mgmd node1 node2
  mgmd_again
  start_node 1
  start_node 2
  ndb-mgm wait 1 2 --timeout=30
  ndb-mgm rolling-restart --pending
  [[ -e $DIR/new/ndb_1_fs && -e $DIR/new/ndb_2_fs ]]
  ndb-mgm rolling-restart
  ndb-mgm rolling-restart --pending | grep 'nothing to do'
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1)" = 99 ]
}

@test "a node restart reads its own files and fetches only what is missing; after --initial all of it" {
  start_cluster 1 2
  load_rows 20000
  ndb-sql --durable -e "UPDATE t SET n = 0 WHERE id = 1"
  kill_all node2
  ndb-sql --durable -e "INSERT INTO t VALUES (30000, 1, NULL)"
  start_node 2
  ndb-mgm wait 2 --timeout=30
  fetched() { sed -n 's/.*in sync, serving; \([0-9]*\) rows were fetched.*/\1/p' "$DIR/node2.log" | tail -1; }
  echo "fetched $(fetched)"
  [ "$(fetched)" -lt 1000 ]
  ndb-mgm restart 2 --initial
  ndb-mgm wait 2 --timeout=30
  echo "fetched $(fetched)"
  [ "$(fetched)" -eq 20001 ]
  kill_all node1
  [ "$(count)" = 20001 ]
}

@test "the nodes that a cluster began with leave its configuration, and the others start it again" {
  start_cluster 1 2 3:free 4:free
  seq 1000 | sed 's/.*/&,&,x/' | ndb-import --table=t --quiet --durable
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --drain=0 --wait --timeout=60
  ndb-nodegroup drop 0
  for id in 1 2; do ndb-mgm stop $id --wait; done
  ndb-config --print-config-ini | awk -v RS= -v ORS='\n\n' '!/NodeId=[12]\n/' | ndb-config apply -
  ndb-config set TransactionInactiveTimeout=50000
  ndb-sql --durable -e "INSERT INTO t VALUES (0, 0, 'x')"
  kill_all node3 node4 mgmd
  mgmd_again
  start_node 3
  start_node 4
  ndb-mgm wait --timeout=60
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1)" = 1001 ]
}

@test "a setting that would keep a stopped cluster down is refused, or can be corrected with --nostart" {
  start_cluster 1 2
  run ndb-config set RequireTls=1 --section=ndbd
  [[ $status -eq 1 && $output == *'need certificates'* ]]
  taken=$(free_port)
  ndb-config set ServerPort="$taken" --nodes=1 --accept-warnings
  kill_all mgmd node1 node2
  python3 -m http.server --bind 127.0.0.1 "$taken" >/dev/null 2>&1 3>&- &
  echo $! >"$DIR/other.started"
  until_true talks $!
  mgmd_again
  start_node 1 --nostart
  until_true ndb-config rollback 1 --accept-warnings
  grep 'chooses a port instead' "$DIR/node1.log"
}

@test "nodes that all restart with --nostart can be started at once" {
  start_cluster 1 2 3 4
  for _ in 1 2 3; do
    ndb-mgm restart all --nostart --wait --timeout=30
    ndb-mgm start all
    ndb-mgm wait --timeout=60
  done
}
