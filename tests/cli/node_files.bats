#!/usr/bin/env bats
# The files of a data node, looked at while it does not run: --check-files and --dump, on good and on damaged ones.

setup() { load cluster; }
teardown() { stop_cluster; }

# One node with a redo log of 12 MB, filled until it has a checkpoint, then killed.
make_files() {
  REPLICAS=1 DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3' start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=30
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, n INT NOT NULL, word VARCHAR(200))'
  FS=$DIR/ndb_1_fs
  local i
  for i in 1 2 3 4 5 6 7 8; do
    seq $((i * 20000 - 19999)) $((i * 20000)) | sed 's/.*/&,&,word&/' | ndb-import --table=t --quiet --durable
    ls "$FS"/w0/checkpoint.???? 2>/dev/null && break
  done
  CHECKPOINT=$(ls "$FS"/w0/checkpoint.???? | head -1)
  kill -9 "$(cat "$DIR/node1.started")"
  until_true ended "$DIR/node1.started"
}

# check ARG..: --check-files, and proof that it left everything as it was.
check() {
  local before
  before=$(tree_state "$DIR/ndb_1_fs")
  run ndb-node --check-files --datadir="$DIR" "$@"
  echo "$output"
  [ "$before" = "$(tree_state "$DIR/ndb_1_fs")" ]
}

@test "good files: what there is, and what a start would find; every file can be dumped" {
  make_files
  check
  [ "$status" -eq 0 ]
  [[ "$output" == *"ndb_meta.sqlite: good, "*"node 1 durable epoch "* ]]
  [[ "$output" == *"w0: redo log: good, "*" blocks from position "* ]]
  [[ "$output" == *"w0: '"*"/checkpoint."*": good, "*" rows of "* ]]
  [[ "$output" == *"w0: a start comes to epoch "* ]]
  [[ "${lines[-1]}" == *"ndb_1_fs: good" ]]
  check --ndb-nodeid=1
  [ "$status" -eq 0 ]
  local before f
  before=$(tree_state "$DIR/ndb_1_fs")
  for f in "$FS"/ndb_meta.sqlite "$FS"/lock "$FS"/ndb_meta.sqlite.lock "$FS"/w0/*; do
    run ndb-node --dump "$f"
    [ "$status" -eq 0 ]
    [ -n "$output" ]
  done
  [ "$before" = "$(tree_state "$DIR/ndb_1_fs")" ]
  run ndb-node --dump "$CHECKPOINT"
  [[ "${lines[0]}" == "checkpoint "*" cluster "*" node 1 worker 0 of 1" ]]
  run ndb-node --dump "$FS/ndb_meta.sqlite"
  [[ "${lines[0]}" == "metadata file, raft id "* ]]
  [[ "$output" == *"create table"* ]]
  run ndb-node --dump "$FS/w0/redo.0000"
  [[ "${lines[0]}" == "redo file 0 of 3, 4194304 bytes, cluster "*" node 1 worker 0 of 1, first position "* ]]
  [[ "$output" == *"  record table "* ]]
}

@test "damage is named with file and offset, and nothing is changed" {
  make_files
  # the middle of a checkpoint
  local half=$(($(stat -c %s "$CHECKPOINT") / 2))
  flip "$CHECKPOINT" $half
  check
  [ "$status" -eq 1 ]
  [[ "$output" == *"w0: damaged: '$CHECKPOINT' at offset "* ]]
  [[ "${lines[-1]}" == *"ndb_1_fs: damaged" ]]
  run ndb-node --dump "$CHECKPOINT"
  [ "$status" -eq 1 ]
  [[ "$output" == *"damaged: offset "* ]]
  flip "$CHECKPOINT" $half
  check
  [ "$status" -eq 0 ]
  # a redo file's header, then a file that is gone
  local newest
  newest=$(ls -t "$FS"/w0/redo.* | head -1)
  flip "$newest" 20
  check
  [ "$status" -eq 1 ]
  [[ "$output" == *"'$newest' at offset 0: the checksum of the file's header is wrong"* ]]
  run ndb-node --dump "$newest"
  [ "$status" -eq 1 ]
  flip "$newest" 20
  mv "$newest" "$DIR/away"
  check
  [ "$status" -eq 1 ]
  [[ "$output" == *"'$newest' is missing"* ]]
  mv "$DIR/away" "$newest"
}

@test "a metadata file that is garbage, cut off or of another program is told apart" {
  make_files
  cp -a "$FS" "$DIR/keep"
  head -c 20000 /dev/urandom >"$FS/ndb_meta.sqlite"
  rm -f "$FS"/ndb_meta.sqlite-*
  check
  [ "$status" -eq 1 ]
  [[ "$output" == *"ndb_meta.sqlite: damaged: metadata file '$FS/ndb_meta.sqlite': it is damaged: file is not a database"* ]]
  [[ "$output" == *"w0: a start comes to epoch "[1-9]* ]]
  run ndb-node --dump "$FS/ndb_meta.sqlite"
  [ "$status" -eq 1 ]
  cp "$DIR"/keep/ndb_meta.sqlite* "$FS/"
  check
  [ "$status" -eq 0 ]
  sqlite3 "$FS/ndb_meta.sqlite" 'PRAGMA wal_checkpoint(TRUNCATE)' >/dev/null
  truncate -s $(($(stat -c %s "$FS/ndb_meta.sqlite") / 2)) "$FS/ndb_meta.sqlite"
  check
  [ "$status" -eq 1 ]
  [[ "$output" == *"ndb_meta.sqlite: damaged: "* ]]
  rm "$FS"/ndb_meta.sqlite*
  sqlite3 "$FS/ndb_meta.sqlite" 'CREATE TABLE theirs(x)'
  check
  [ "$status" -eq 1 ]
  [[ "$output" == *"it belongs to another program"* ]]
}

@test "a running node, a directory without files, and a file of somebody else are refused" {
  REPLICAS=1 start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=30
  run ndb-node --check-files --datadir="$DIR"
  [ "$status" -eq 1 ]
  [[ "$output" == *"is held by process $(cat "$DIR/node1.started")"*"stop the node first" ]]
  run ndb-node --dump "$DIR/ndb_1_fs/lock"
  [ "$status" -eq 0 ]
  [[ "$output" == *"is held by process $(cat "$DIR/node1.started")"* ]]
  mkdir "$DIR/empty"
  run ndb-node --check-files --datadir="$DIR/empty"
  [ "$status" -eq 1 ]
  [[ "$output" == "ndb-node: '$DIR/empty' has no files of a data node (ndb_<id>_fs); say where they are with --datadir" ]]
  run ndb-node --check-files --datadir="$DIR/none"
  [ "$status" -eq 1 ]
  run ndb-node --dump "$DIR/config.ini"
  [ "$status" -eq 1 ]
  [[ "$output" == "ndb-node: '$DIR/config.ini' is not a file of a data node: neither redo, checkpoint, metadata nor lock" ]]
  run ndb-node --dump "$DIR/empty"
  [ "$status" -eq 1 ]
}

@test "a start does not take a log whose only used file is damaged or missing for an empty one" {
  REPLICAS=1 start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=30
  ndb-sql --durable -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (7)'
  end_ours KILL "$DIR/node1.started"
  until_true ended "$DIR/node1.started"
  local first=$DIR/ndb_1_fs/w0/redo.0000 before
  cp "$first" "$DIR/good"
  for damage in "flip $first 20" "rm $first"; do
    $damage
    before=$(tree_state "$DIR/ndb_1_fs/w0")
    run timeout 30 ndb-node --ndb-nodeid=1 --nodaemon
    echo "$output"
    [[ $status -eq 1 && $output == *redo.0000* ]]
    [ "$before" = "$(tree_state "$DIR/ndb_1_fs/w0")" ]
  done
  cp "$DIR/good" "$first"
  start_node 1
  ndb-mgm wait 1 --timeout=30
  ndb-sql -e 'SELECT id FROM t' | grep 7
}

# last_block_is_damaged NODE..: only node 1 has the last durable epoch.
last_block_is_damaged() {
  local node file at before
  REPLICAS=$# DEFAULTS='TimeBetweenGlobalCheckpoints=30000' start_mgmd "$@"
  for node; do start_node "$node" --initial; done
  ndb-mgm wait --timeout=30
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, n INT)'
  for node in "${@:2}"; do ndb-mgm stop "$node" --wait; done
  ndb-sql --durable -e "${EARLIER:-}INSERT INTO t VALUES (3, 4242)"
  kill -9 "$(cat "$DIR/node1.started")"
  until_true ended "$DIR/node1.started"
  FS=$DIR/ndb_1_fs file=$DIR/ndb_1_fs/w0/redo.0000
  at=$(python3 -c 'import sys; print(len(open(sys.argv[1], "rb").read().rstrip(b"\0")) - 10)' "$file")
  flip "$file" "$at"
  check --ndb-nodeid=1
  [[ $status -eq 1 && $output == *'a start is refused'*'was durable'* ]]
  before=$(tree_state "$FS/w0")
  for node in "${@:2}"; do start_node "$node"; done
  run timeout 60 ndb-node --ndb-nodeid=1 --nodaemon
  [[ $status -eq 1 && $output == *'nothing was changed'* ]]
  if [ $# -eq 1 ]; then
    run timeout 60 ndb-node --ndb-nodeid=1 3>&-
    [[ $status -eq 1 && $output == *'nothing was changed'* ]]
  fi
  [ "$before" = "$(tree_state "$FS/w0")" ]
  flip "$file" "$at"
  start_node 1
  ndb-mgm wait --timeout=60
  [ "$(ndb-sql --format=csv -e 'SELECT n FROM t WHERE id = 3' | tail -n 1)" = $'4242\r' ]
}

@test "the only copy of a log whose last block is damaged stays as it is, and serves once it is repaired" {
  last_block_is_damaged 1
}

@test "so does the only current copy" { last_block_is_damaged 1 2; }

@test "so does one whose last commit the metadata log has yet to record" {
  EARLIER='INSERT INTO t VALUES (1, 0); INSERT INTO t VALUES (2, 0); ' last_block_is_damaged 1
}

@test "a first start says why it cannot do without a node" {
  start_mgmd 1 2
  start_node 1 --nowait-nodes=2
  says_why() { ndb-mgm status | grep -q 'node group 0 has 1 of 2 nodes'; }
  until_true says_why
  start_node 2
  ndb-mgm wait --timeout=60
}

@test "a node without a group adds nothing to the metadata log while it awaits the first start" {
  start_mgmd 1 2 3:free
  start_node 3
  is_waiting() { ndb-mgm status | grep -q 'waiting for node'; }
  until_true is_waiting
  run ndb-mgm wait 3 --timeout=1
  [ "$status" -ne 0 ]
  [ "$(ndb-mgm show --format=json | json 'j["version"]')" -lt 15 ]
}
