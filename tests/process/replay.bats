#!/usr/bin/env bats
# A cluster does not go back in time in silence: not by a changed rule, and not by old copies of its files.

setup() {
  load ../cli/cluster
  load live
  export DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3'
}
teardown() {
  end_ours CONT "$DIR/mgmd.started"
  finish
}

insert() { for id in "$@"; do ndb-sql --durable -e "INSERT INTO t VALUES ($id, 0, '')"; done; }
rows() { ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1; }
shut_down() {
  ndb-mgm shutdown
  for name in mgmd node1 node2; do until_true ended "$DIR/$name.started"; done
}
start_all() {
  mgmd_again
  start_node 1
  start_node 2
}

@test "servers stop before they touch a file when an entry does not do what it did" {
  start_cluster 1 2
  insert 1
  shut_down
  for file in "$DIR"/{ndb_1_fs,ndb_10_mgm}/ndb_meta.sqlite; do
    sqlite3 "$file" 'UPDATE digests SET effect = ~effect WHERE idx = (SELECT max(idx) FROM digests)'
  done
  before=$(tree_state "$DIR/ndb_10_mgm" && tree_state "$DIR/ndb_1_fs")
  run ndb-mgmd -f "$DIR/config.ini" --configdir="$DIR"
  [[ $status -eq 1 && $output == *"misreads the metadata log: entry "*"does not do what it did"* ]]
  run ndb-node --ndb-nodeid=1 --datadir="$DIR" --force-quorum
  [[ $status -ne 0 && $output == *"misreads the metadata log"* ]]
  [ "$(tree_state "$DIR/ndb_10_mgm" && tree_state "$DIR/ndb_1_fs")" = "$before" ]
  ndb-node --dump="$DIR/ndb_1_fs/ndb_meta.sqlite" | grep 'create table'
}

# put_back_old FILE..: the cluster has one row, then four; it is shut down, and these files are as they were at first.
put_back_old() {
  insert 1
  shut_down
  tar -C "$DIR" -cf "$DIR/old.tar" "$@"
  start_all
  await_sync 1 2
  insert 2 3 4
  shut_down
  (cd "$DIR" && rm -r "$@" && tar -xf old.tar)
}

@test "a node refuses an older epoch than its files prove durable, unless it is forced" {
  start_cluster 1 2
  put_back_old {ndb_1_fs,ndb_2_fs,ndb_10_mgm}/ndb_meta.sqlite
  start_all
  for id in 1 2; do logged 'durable commits that the metadata log does not know of' "$DIR/node$id.log"; done
  ended_with node1 1
  ended_with node2 1
  start_node 1 --force-older-epoch
  start_node 2 --force-older-epoch
  ndb-mgm wait --timeout=60
  [ "$(rows)" = 1 ]
}

@test "data nodes from old copies of their directories do not outvote a management server that stalls" {
  read -r -d '' relay first second < <(free_ports 3) || true
  eval "plain_$(declare -f write_config)"
  write_config() { plain_write_config "$@" | sed "/^NodeId=1\$/aServerPort=$first
                                                  /^NodeId=2\$/aServerPort=$second"; } # they find each other alone
  start_cluster 1 2
  put_back_old ndb_1_fs ndb_2_fs
  rm "$DIR"/{mgmd,node?}.log
  mgmd_again
  logged 'listens on port' "$DIR/mgmd.log"
  python3 "$BATS_TEST_DIRNAME/stall.py" "$relay" "$PORT" "$(cat "$DIR/mgmd.started")" 2 >"$DIR/relay.log" 2>&1 3>&- &
  echo $! >"$DIR/relay.started"
  logged listening "$DIR/relay.log"
  for id in 1 2; do start_node "$id" --connectstring="127.0.0.1:$relay"; done
  for id in 1 2; do until_true test -s "$DIR/node$id.log"; done
  sleep 3 # several elections
  run grep -E 'leading the metadata log|serving' "$DIR"/node?.log
  [ "$status" -eq 1 ]
  end_ours CONT "$DIR/mgmd.started"
  is_reported() { [[ $(ndb-mgm why) == *"in vain: none of nodes"* ]]; }
  until_true is_reported
}
