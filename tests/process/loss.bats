#!/usr/bin/env bats
# One management server and two data nodes live on without any one of the three.

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

# lose NAME: kill -9 under traffic; nobody sees an error, nothing is lost; says how long writes stood still.
lose() {
  start_cluster 1 2
  load_rows 1000
  start_traffic --marks="$DIR/marks"
  sleep 0.3
  echo lost >>"$DIR/marks"
  kill_all "$1"
  traffic_goes_on
  if [ "$1" = mgmd ]; then
    mgmd_again
    ndb-mgm wait 1 2 --timeout=30
  else
    # a change of the metadata log needs a majority of what is left
    ndb-sql -e 'CREATE TABLE u (id BIGINT PRIMARY KEY)' -e 'INSERT INTO u VALUES (1)'
  fi
  prove
  # shellcheck disable=SC2016
  echo "# $1 lost: writes stood still for $(json 'j["intervals"][-1]["max_stall_ms"]' <"$DIR/traffic.json") ms" >&3
  [ "$(json 'j["intervals"][-1]["name"] == "lost" and j["intervals"][-1]["operations"] > 500' <"$DIR/traffic.json")" = True ]
}

@test "the management server is lost" { lose mgmd; }
@test "the first data node is lost" { lose node1; }
@test "the second data node is lost" { lose node2; }

rows_of_t() { ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1; }

@test "two of the three are lost with their files: --force-quorum continues from the third" {
  start_cluster 1 2
  seq 1000 | sed 's/.*/&,&,w/' | ndb-import --table=t --durable --quiet
  kill_all node2
  run ndb-node --ndb-nodeid=2 --datadir="$DIR" --force-quorum
  [[ $status == 1 && $output == *"has a leader"* ]]
  kill_all mgmd node1
  rm -r "$DIR/ndb_2_fs"
  NDB_CONNECTSTRING=127.0.0.1:1 start_node 1 --datadir="$DIR" --force-quorum --nowait-nodes=2
  logged 'leading the metadata log' "$DIR/node1.log"
  mgmd_again --initial
  until_true has_generation
  start_node 2
  await_sync 1 2
  kill_all node1
  [ "$(rows_of_t)" = 1000 ]
}

@test "a node whose metadata file is lost continues with that of the management server" {
  start_cluster 1 2
  seq 1000 | sed 's/.*/&,&,w/' | ndb-import --table=t --durable --quiet
  ndb-mgm stop all --wait
  end_and_wait "$DIR"/{node1,node2,mgmd}.started
  rm -r "$DIR/ndb_2_fs" "$DIR"/ndb_1_fs/ndb_meta.sqlite*
  cp "$DIR"/ndb_10_mgm/ndb_meta.sqlite "$DIR/ndb_1_fs"
  cp "$DIR"/ndb_10_mgm/ndb_meta.sqlite-wal "$DIR/ndb_1_fs" || true
  start_node 1 --datadir="$DIR" --force-quorum --nowait-nodes=2
  mgmd_again --initial
  until_true has_generation
  start_node 2
  await_sync 1 2
  [ "$(rows_of_t)" = 1000 ]
}

@test "--initial keeps what may be the last copy, unless it is forced" {
  start_cluster 1 2
  load_rows 1000
  ndb-mgm stop all --wait
  until_true ended "$DIR/node1.started"
  until_true ended "$DIR/node2.started"
  run ndb-node --ndb-nodeid=1 --initial
  [[ $status == 1 && $output == *"last copy"* ]]
  mkdir "$DIR/aside"
  mv "$DIR"/ndb_1_fs/ndb_meta.sqlite* "$DIR/aside"
  : >"$DIR/ndb_1_fs/ndb_meta.sqlite"
  run ndb-node --ndb-nodeid=1 --initial
  [[ $status == 1 && $output == *"last copy"* ]]
  cp "$DIR"/aside/* "$DIR/ndb_1_fs"
  start_node 2 --initial --force
  start_node 1
  await_sync 1 2
  [ "$(rows_of_t)" = 1000 ]
}

@test "a data node goes on when its peer and the management server are stopped together" {
  start_cluster 1 2
  start_traffic
  ndb-mgm stop 1 10
  for process in node1 mgmd; do until_true ended "$DIR/$process.started"; done
  traffic_goes_on
}

@test "running data nodes link to a management server that is added or has a new port, and it can take over" {
  start_cluster 1 2
  second=$(free_port)
  mkdir "$DIR/second"
  printf '[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$second" "$DIR/second" >>"$DIR/config.ini"
  ndb-config apply "$DIR/config.ini" --accept-warnings
  ndb-mgmd -f "$DIR/config.ini" --configdir="$DIR/second" --ndb-nodeid=11 --nodaemon >"$DIR/second.log" 2>&1 3>&- &
  echo $! >"$DIR/second.started"
  linked() { [ "$(grep -c 'node [12] connected' "$1")" -ge 2 ]; }
  until_true linked "$DIR/second/ndb_11_cluster.log"
  has_joined() { [ "$(ndb-mgm -c "127.0.0.1:$second" show --format=json | jq .generation)" = 2 ]; }
  until_true has_joined # else its file is outdated before it has compared it
  moved=$(free_port)
  sed -i "s/=$PORT\$/=$moved/" "$DIR/config.ini"
  ndb-config apply "$DIR/config.ini" --accept-warnings
  ndb-mgm stop 10
  until_true ended "$DIR/mgmd.started"
  rm "$DIR/ndb_10_cluster.log"
  mgmd_again
  export NDB_CONNECTSTRING=127.0.0.1:$moved
  until_true linked "$DIR/ndb_10_cluster.log"
  until_voters 3
  kill_all second
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (1)'
}

@test "a transaction that commits while all nodes stop survives" {
  start_cluster 1 2
  load_rows 10
  {
    echo "BEGIN; DELETE FROM t WHERE id > 1; SELECT 'open';"
    logged open "$DIR/sql.log"
    ndb-mgm stop all >&2
    logged stopping "$DIR/node1.log"
    sleep 0.3 # the epoch of the order is durable by now
    echo 'COMMIT;'
  } | ndb-sql | tee "$DIR/sql.log"
  until_true ended "$DIR/node1.started"
  until_true ended "$DIR/node2.started"
  start_node 1
  start_node 2
  await_sync 1 2
  [ "$(rows_of_t)" = 1 ]
}

@test "all nodes stop at one epoch, also if one of them is busy for longer" {
  DEFAULTS=TimeBetweenGlobalCheckpoints=20 start_cluster 1 2
  load_rows 10
  for id in 1 2 3 4; do
    {
      echo "BEGIN; SELECT n FROM t WHERE id = $id; UPDATE t SET n = 0 WHERE id = $id AND n < 0; SELECT 'open $id';"
      logged "open $id" "$DIR/sql.log"
      ndb-mgm stop all >&2
      sleep 0.5 # many epochs
      echo 'ROLLBACK;'
    } | ndb-sql | tee "$DIR/sql.log"
    for node in 1 2; do until_true ended "$DIR/node$node.started"; done
    start_node 1
    start_node 2
    await_sync 1 2
    [ "$(for node in 1 2; do grep -o 'recovered epoch [0-9]*' "$DIR/node$node.log" | tail -n 1; done | uniq | wc -l)" = 1 ]
  done
}

@test "a management server without files gives up the cluster that it has begun when its data nodes call" {
  DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2
  load_rows 1000
  ndb-sql --durable -e 'UPDATE t SET n = 0 WHERE id = 1'
  for nodes in silent stopped; do
    kill_all mgmd
    rm -r "$DIR/ndb_10_mgm"
    if [ $nodes = silent ]; then for id in 1 2; do freeze "$(cat "$DIR/node$id.started")"; done; else kill_all node1 node2; fi
    mgmd_again
    until_true has_generation
    if [ $nodes = silent ]; then end_ours CONT "$DIR"/node?.started; else start_node 1 && start_node 2; fi
    has_rows() { [ "$(rows_of_t 2>/dev/null)" = 1000 ]; }
    until_true has_rows
    await_sync 1 2
  done
  [ "$(grep -c 'giving up the empty one' "$DIR/mgmd.log")" -eq 2 ]
}

@test "the only management server moves to another address" {
  start_cluster 1 2
  load_rows 1000
  kill_all mgmd
  rm -r "$DIR/ndb_10_mgm"
  PORT=$(free_port)
  export NDB_CONNECTSTRING=127.0.0.1:$PORT
  write_config 1 2 >"$DIR/config.ini"
  mgmd_again --join
  for id in 1 2; do
    kill_all node$id
    start_node $id
    is_back() { [ "$(grep -c 'in sync, serving' "$DIR/node$id.log")" -ge 2 ]; }
    until_true is_back
  done
  until_true has_generation
  await_sync
  ndb-config apply "$DIR/config.ini" --accept-warnings
  [ "$(rows_of_t)" = 1000 ]
}

@test "a cluster that stops while a change of its files is pending starts with them as they are" {
  start_cluster 1 2
  load_rows 1000
  ndb-config set NoOfFragmentLogFiles=6 FragmentLogFileSize=4M MaxNoOfExecutionThreads=4 EncryptedFileSystem=1 --accept-warnings
  ndb-mgm shutdown
  for p in mgmd node1 node2; do until_true ended "$DIR/$p.started"; done
  mgmd_again
  start_node 1
  start_node 2
  until_true has_generation
  await_sync 1 2
  [ "$(rows_of_t)" = 1000 ]
  ndb-mgm rolling-restart --pending --dry-run --format=json | jq -e '[.order[].initial] == [true, true]'
  ndb-config set EncryptedFileSystem=0 # the nodes have no password
  ndb-mgm rolling-restart --pending
  [[ -e $DIR/ndb_1_fs/w1/redo.0005 && $(rows_of_t) = 1000 ]]
}

@test "without disks, a lost group returns once its tables are dropped" {
  REPLICAS=1 DEFAULTS=Diskless=1 start_mgmd 1 2
  for id in 1 2; do start_node $id; done
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  kill_all node2
  timeout 60 ndb-sql -e 'DROP TABLE t'
  start_node 2
  ndb-mgm wait --timeout=60
}
