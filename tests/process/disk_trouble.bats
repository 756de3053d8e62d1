#!/usr/bin/env bats
# Real files that fail: a disk that is full, an fsync that fails, damaged and torn files. Nothing acknowledged is lost, and
# what cannot be used is named with file and offset.

setup() {
  load ../cli/cluster
  load live
}
teardown() {
  if [ -n "${MOUNTED:-}" ]; then stop_processes; umount "$MOUNTED"; fi
  finish
}

# Two nodes; node 1 runs with a disk that can be made to fail.
start_with_shim() {
  start_mgmd 1 2
  mkdir "$DIR/shim"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$DIR/shim start_node 1 --initial
  finish_pair
}
# The same without; the words before it are the environment of the management server.
start_pair() {
  start_mgmd 1 2
  start_node 1 --initial
  finish_pair
}
finish_pair() {
  start_node 2 --initial
  ndb-mgm wait 1 2 --timeout=30
  until_voters 3
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, n INT NOT NULL, word VARCHAR(20))'
}
# The same with a management server whose disk and clock can be made to fail: a file in $SHIM does it.
start_server_with_shim() {
  SHIM=$BATS_TEST_TMPDIR/shim
  mkdir "$SHIM"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$SHIM start_mgmd 1 2
  start_node 1 --initial
  finish_pair
}
# The management server ends by itself, or as it was told; its exit status is $STATUS.
server_ends() {
  mv "$DIR/mgmd.started" "$DIR/node10.started"
  ends 10
}
stop_processes() {
  local f
  end_ours KILL "$DIR"/*.started
  for f in "$DIR"/*.started; do until_true ended "$f"; done
}
# ends NODE: its process has ended; the answer is its exit status.
ends() {
  until_true gone "$(cat "$DIR/node$1.started")"
  STATUS=0
  wait "$(cat "$DIR/node$1.started")" || STATUS=$?
}
count() { ndb-sql --format=csv -e "SELECT count(*) FROM t" | sed -n 2p | tr -d '\r'; }
# log_end NODE: position of the end of its redo log.
log_end() { ndb-node --check-files --datadir="$DIR" --ndb-nodeid="$1" | sed -n 's/.*redo log: good.* to \([0-9]*\), complete.*/\1/p'; }
# damage "KILLED.." ID..: two nodes with 1002 rows, of which these processes were killed, and the redo logs of these nodes are
# damaged in the middle.
damage() {
  start_pair
  load_rows 1000
  ndb-sql --durable -e "INSERT INTO t VALUES (2000, 1, NULL)"
  ndb-sql --durable -e "INSERT INTO t VALUES (2001, 1, NULL)"
  "${BEFORE_KILL:-true}"
  # shellcheck disable=SC2086  # names
  kill_all $1
  local id
  for id in "${@:2}"; do flip "$DIR/ndb_${id}_fs/w0/redo.0000" $((4096 + $(log_end "$id") / 2)); done
}

@test "an fsync of the redo log that fails stops the node, is not tried again, and costs nothing" {
  start_with_shim
  load_rows 1000
  echo "/ndb_1_fs/w0/" >"$DIR/shim/next" && mv "$DIR/shim/next" "$DIR/shim/fsync"
  ndb-sql --durable -e "INSERT INTO t VALUES (2000, 1, NULL)"
  ends 1
  [ "$STATUS" -eq 1 ]
  grep "CRITICAL.*cannot sync '$DIR/ndb_1_fs/w0/redo.0000': Input/output error" "$DIR/node1.log"
  grep "its files cannot be used: .*; stopping" "$DIR/node1.log"
  cat "$DIR/shim/fsync.calls"
  [ "$(wc -l <"$DIR/shim/fsync.calls")" -eq 1 ]
  [ "$(count)" = 1001 ]
  rm "$DIR"/shim/fsync
  start_node 1
  ndb-mgm wait 1 --timeout=30
  kill_all node2
  [ "$(count)" = 1001 ]
}

# Beside traffic, with redo rings of 12 MB: rows that no ring holds, imported in the background.
import_beyond_rings() {
  awk 'BEGIN { t = sprintf("%440s", ""); gsub(/ /, "x", t); for (i = 1; i <= 60000; i++) print i "," t }' >"$DIR/big.csv"
  ndb-sql -e 'CREATE TABLE big (id BIGINT PRIMARY KEY, word VARCHAR(500))'
  until_true ndb-import --table=big --quiet --ignore-existing "$DIR/big.csv" >"$DIR/import.log" 2>&1 3>&- 4>&- &
  IMPORT=$!
}
fill_rings() {
  import_beyond_rings
  logged 'the redo log is nearly full: writes wait' "$DIR"/node?.log
}
# There is room again: the import and the traffic end without an error, and all that was acknowledged is there.
rings_are_emptied() {
  wait "$IMPORT" || { cat "$DIR/import.log"; return 1; }
  prove
  [ "$(ndb-sql --format=csv -e 'SELECT count(*) FROM big' | sed -n 2p | tr -d '\r')" = 60000 ]
}
same_processes() { # NAME..: none has ended since its start
  local p
  for p in "$@"; do kill -0 "$(cat "$DIR/$p.started")" || return 1; done
  ! grep -E "CRITICAL|declared dead" "$DIR"/*.log
}
small_rings=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3'

@test "a node whose checkpoints find no room leaves its group, and returns when there is room" {
  DEFAULTS=$small_rings start_with_shim
  ndb-sql -e 'CREATE TABLE bank (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)'
  start_traffic
  echo "/ndb_1_fs/w0/checkpoint." >"$DIR/shim/next" && mv "$DIR/shim/next" "$DIR/shim/full"
  import_beyond_rings
  until_true grep -E "WARNING.*cannot write '$DIR/ndb_1_fs/w0/checkpoint.[0-9]+.new': No space left on device; this checkpoint is given up" "$DIR/node1.log"
  wait "$IMPORT"
  names_full_disk() { [[ $(ndb-mgm check) == 'WARNING: node 1 is down because its disk is full'* ]]; }
  until_true names_full_disk # once its new process has reported
  rm "$DIR/shim/full"
  ndb-mgm wait 1 --timeout=120
  prove
  ndb-reorg verify --all
}

@test "a disk that others fill stops neither of two members, nor the management server, and costs nothing" {
  [ "$(id -u)" -eq 0 ] && unshare -m true 2>/dev/null || skip "needs root, for a small file system"
  MOUNTED=$BATS_TEST_TMPDIR/small
  mkdir "$MOUNTED"
  mount -t tmpfs -o size=240m none "$MOUNTED"
  DEFAULTS=$small_rings MGM_DIR=$MOUNTED start_mgmd 1 2
  start_node 1 --initial --datadir="$MOUNTED"
  start_node 2 --initial --datadir="$MOUNTED"
  await_sync
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, n INT NOT NULL, word VARCHAR(20))' \
    -e 'CREATE TABLE bank (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)'
  start_traffic --durable
  fallocate -l $(($(df --output=avail "$MOUNTED" | tail -n 1) - 20000))K "$MOUNTED/filler"
  warns() { ndb-mgm check | grep 'WARNING: the disk of node . has only'; }
  until_true warns
  ndb-mgm metrics | grep '^ndb_node_disk_free_bytes{node="1"}'
  cat /dev/zero >>"$MOUNTED/filler" || true
  run df --output=avail "$MOUNTED"
  [ "${lines[1]// /}" = 0 ]
  fill_rings
  # The metadata log goes on, and the cluster log has told it.
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY)' -e 'SELECT count(*) FROM t'
  logged 'WARNING.*node 1: its disk is full: checkpoints wait for room' "$DIR/ndb_10_cluster.log"
  logged 'WARNING.*node 10: its disk is full' "$DIR/ndb_10_cluster.log"
  rm "$MOUNTED/filler"
  rings_are_emptied
  logged 'INFO.*node 1: there is room on its disk again' "$DIR/ndb_10_cluster.log"
  same_processes node1 node2 mgmd
  kill_all node1 node2 mgmd
  MGM_DIR=$MOUNTED mgmd_again
  start_node 1 --datadir="$MOUNTED"
  start_node 2 --datadir="$MOUNTED"
  ndb-mgm wait 1 2 --timeout=40
  ndb-traffic verify --table=t --bank=bank --journal="$DIR/journal" --timeout=20
}

@test "a disk that is too small for the redo log is refused at the start, and nothing is made" {
  [ "$(id -u)" -eq 0 ] && unshare -m true 2>/dev/null || skip "needs root, for a small file system"
  MOUNTED=$BATS_TEST_TMPDIR/small
  mkdir "$MOUNTED"
  mount -t tmpfs -o size=3m none "$MOUNTED"
  start_mgmd 1 2
  run ndb-node --ndb-nodeid=1 --nodaemon --datadir="$MOUNTED"
  [ "$status" -eq 1 ]
  [ "$output" = "ndb-node: the disk of '$MOUNTED/ndb_1_fs' is too small: the redo log needs 256 MB (NoOfFragmentLogFiles=16 times FragmentLogFileSize=16777216), 3 MB are free" ]
  [ ! -e "$MOUNTED/ndb_1_fs/w0" ]
}

@test "an fsync of a node's metadata file that fails stops the node with a sentence, the others go on" {
  start_with_shim
  load_rows 1000
  echo "/ndb_meta.sqlite" >"$DIR/shim/next" && mv "$DIR/shim/next" "$DIR/shim/fsync"
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY)' # an entry of the log, which a majority takes without node 1
  ends 1
  [ "$STATUS" -eq 1 ]
  grep -E "CRITICAL.*metadata log.*ndb_meta.sqlite" "$DIR/node1.log"
  ndb-sql --durable -e 'INSERT INTO u VALUES (1)'
  rm "$DIR"/shim/fsync
  start_node 1
  ndb-mgm wait 1 --timeout=30
  kill_all node2
  [ "$(count)" = 1000 ]
}

# bats test_tags=long
@test "an fsync of the management server's metadata file that fails stops the server with a sentence, data nodes go on" {
  start_server_with_shim
  load_rows 1000
  echo "/ndb_meta.sqlite" >"$SHIM/next" && mv "$SHIM/next" "$SHIM/fsync"
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY)' || true # whoever leads then may know of it, or not
  server_ends
  [ "$STATUS" -eq 1 ]
  grep -E "CRITICAL.*metadata log.*ndb_meta.sqlite" "$DIR/mgmd.log"
  rm "$SHIM/fsync"
  mgmd_again
  ndb-mgm wait 1 2 --timeout=30
  [ "$(count)" = 1000 ]
}

# deleted ID WHAT..: files of a server that runs. It notices at once, says so in an event, and ends with status 1.
deleted() {
  local log=$DIR/node$1.log
  if [ "$1" = 10 ]; then log=$DIR/mgmd.log; fi
  rm -r "${@:2}"
  if [ "$1" = 10 ]; then server_ends; else ends "$1"; fi
  [ "$STATUS" -eq 1 ]
  grep -E "CRITICAL.*'${2%/}[^']*' was deleted while it was in use" "$log"
}

# bats test_tags=long
@test "files of a running node that are deleted stop it before it promises anything more" {
  start_pair
  load_rows 1000
  local fs=$DIR/ndb_1_fs what
  for what in "$fs" "$fs/w0" "$fs/w0/redo.0003" "$fs/ndb_meta.sqlite" "$fs/ndb_meta.sqlite-wal"; do
    deleted 1 "$what"
    told() { ndb-mgm events --severity=alert --format=tsv | grep -q "node 1 ends: .*'${what}[^']*' was deleted while it was in use"; }
    until_true told
    ndb-sql --durable -e 'INSERT INTO t SELECT count(*) + 1, 1, NULL FROM t'
    start_node 1 --initial
    ndb-mgm wait 1 --timeout=30
  done
  kill_all node2
  [ "$(count)" = 1005 ]
}

# bats test_tags=long
@test "what is to be durable is not acknowledged once the files are deleted" {
  REPLICAS=1 start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=30
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, n INT NOT NULL, word VARCHAR(20))'
  ndb-sql --durable -e 'INSERT INTO t VALUES (1, 1, NULL)'
  rm -r "$DIR/ndb_1_fs"
  run timeout 10 ndb-sql --durable -e 'INSERT INTO t VALUES (2, 1, NULL)'
  echo "$output"
  [ "$status" -ne 0 ]
  ends 1
  [ "$STATUS" -eq 1 ]
}

@test "a management server whose directory is deleted ends, and the data nodes go on" {
  start_pair
  load_rows 1000
  deleted 10 "$DIR/ndb_10_mgm"
  mgmd_again
  ndb-mgm wait 1 2 --timeout=30
  [ "$(count)" = 1000 ]
}

@test "a torn tail is cut, and said so" {
  start_pair
  load_rows 1000
  ndb-sql --durable -e "INSERT INTO t VALUES (2000, 1, NULL)"
  kill_all node1
  local end
  end=$(log_end 1)
  flip "$DIR/ndb_1_fs/w0/redo.0000" $((4096 + end - 10))
  start_node 1
  ndb-mgm wait 1 --timeout=30
  grep -E "WARNING.*'$DIR/ndb_1_fs/w0/redo.0000' at offset [0-9]+: cut [0-9]+ bytes that were never made durable" "$DIR/node1.log"
  kill_all node2
  [ "$(count)" = 1001 ]
}

@test "a redo log damaged in its middle: the node group's rows are taken" {
  damage node1 1
  start_node 1
  ndb-mgm wait 1 --timeout=30
  grep -E "ERROR.*'$DIR/ndb_1_fs/w0/redo.0000' at offset [0-9]+: " "$DIR/node1.log"
  grep "its files are damaged, its node group has its rows: starting again with --initial" "$DIR/node1.log"
  kill_all node2
  [ "$(count)" = 1002 ]
}

@test "damaged files while the cluster is down: the peer brings it back" {
  damage "node1 node2" 1
  start_node 1
  start_node 2
  ndb-mgm wait 1 2 --timeout=40
  [ "$(count)" = 1002 ]
}

freeze_both() { kill -STOP "$(cat "$DIR/node1.started")" "$(cat "$DIR/node2.started")"; }

@test "damaged files stay while the only peer is silent, although the catalog calls it in sync" {
  BEFORE_KILL='freeze_both' damage node1 1
  start_node 1
  until_true grep -q 'the redo log is damaged' "$DIR/node1.log"
  sleep 5 # longer than it takes to believe a peer
  run grep 'starting again with --initial' "$DIR/node1.log"
  [ "$status" -eq 1 ]
}

@test "both copies are damaged: refused with file and offset, and nothing is changed" {
  damage "node1 node2" 1 2
  local id
  tree_state "$DIR/ndb_1_fs/w0" >"$DIR/before"
  start_node 1
  start_node 2
  for id in 1 2; do
    ends $id
    [ "$STATUS" -eq 1 ]
    grep -E "ERROR.*'$DIR/ndb_${id}_fs/w0/redo.0000' at offset [0-9]+: the redo log is damaged" "$DIR/node$id.log"
    grep "its files are damaged and no other node has its rows; stopping, nothing was changed" "$DIR/node$id.log"
  done
  tree_state "$DIR/ndb_1_fs/w0" | diff - "$DIR/before"
}

@test "a start without the newest redo file changes nothing, so the file can be put back" {
  REPLICAS=1 DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=16' start_mgmd 1
  start_node 1
  ndb-mgm wait 1 --timeout=60
  ndb-sql -e 'CREATE TABLE w (id INT PRIMARY KEY, body CHAR(200))'
  seq 25000 | sed 's/$/,x/' | ndb-import --table=w --durable --quiet
  ndb-mgm shutdown --data-nodes-only
  ends 1
  mv "$DIR/ndb_1_fs/w0/redo.0001" "$DIR/away"
  for _ in 1 2; do
    start_node 1
    ends 1
  done
  grep "may have gone on; .*redo.0001' is missing" "$DIR/node1.log"
  mv "$DIR/away" "$DIR/ndb_1_fs/w0/redo.0001"
  mv "$DIR/ndb_1_fs/w0/redo.0005" "$DIR/away" # never used
  start_node 1
  ndb-mgm wait 1 --timeout=60
  ndb-sql --format=csv -e 'SELECT count(*) FROM w' | grep 25000
  ls "$DIR/ndb_1_fs/w0/redo.0005"
}

@test "a damaged checkpoint is passed over" {
  DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3' start_pair
  local i checkpoint
  for i in $(seq 8); do
    seq $((i * 20000 - 19999)) $((i * 20000)) | sed 's/.*/&,&,word&/' | ndb-import --table=t --quiet --durable
    checkpoint=$(ls "$DIR"/ndb_1_fs/w0/checkpoint.???? 2>/dev/null | tail -1)
    [ -z "$checkpoint" ] || break
  done
  ndb-sql --durable -e "UPDATE t SET n = n + 1 WHERE id <= 100" # the epochs of the checkpoint are now durable, too
  kill_all node1
  flip "$checkpoint" $(($(stat -c %s "$checkpoint") / 2))
  start_node 1
  ndb-mgm wait 1 --timeout=30
  grep -E "not used, checkpoint [0-9]+: '$checkpoint' at offset [0-9]+: " "$DIR/node1.log"
  kill_all node2
  [ "$(count)" = $((i * 20000)) ]
}

@test "a time of day that jumps back changes nothing" {
  start_with_shim
  ndb-sql -e 'CREATE TABLE bank (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)'
  start_traffic
  touch "$DIR/shim/clock"
  ndb-mgm restart 1
  ndb-mgm wait 1 --timeout=30
  prove
}

@test "a management server whose time of day lies ten days back, while it runs and over a restart, goes on" {
  start_server_with_shim
  touch "$SHIM/clock"
  ndb-config set TransactionInactiveTimeout=50000 --accept-warnings
  kill "$(cat "$DIR/mgmd.started")"
  server_ends
  [ "$STATUS" -eq 0 ]
  mv "$DIR/mgmd.log" "$DIR/mgmd.first.log"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$SHIM mgmd_again
  ndb-mgm wait 1 2 --timeout=30
  ndb-config set TransactionInactiveTimeout=60000 --accept-warnings
  run ndb-config history --format=tsv
  [ "$(echo "$output" | grep -c '^[123]	')" -eq 3 ]
  # It really was another time: the lines of its log say so.
  [[ "$(head -1 "$DIR/mgmd.log")" < "$(date -u -d '9 days ago' +%Y-%m-%d)" ]]
}

@test "a node whose disk hangs leaves its group, and returns; the last member refuses writes instead" {
  DEFAULTS=TimeBetweenGlobalCheckpointsTimeout=3000 start_with_shim
  named() { ndb-mgm why | grep "$1"; }
  echo /ndb_1_fs/ >"$DIR/shim/hold"
  ndb-sql --durable -e 'INSERT INTO t VALUES (1, 1, NULL)'
  until_true named 'node 1 is down because its disk does not answer'
  logged 'node 1 is down: its disk does not answer' "$DIR/ndb_10_cluster.log"
  rm "$DIR/shim/hold"
  ndb-mgm wait 1 --timeout=30
  await_sync

  ndb-mgm stop 2
  until_true ended "$DIR/node2.started"
  echo redo >"$DIR/shim/hold"
  until_true named 'node 1: its disk does not answer in time'
  ndb-mgm shutdown --dry-run 2>&1 | grep 'disk of node 1 does not answer, so the last commits'
  refused() { ! timeout 1 ndb-sql -e 'UPDATE t SET n = n + 1'; } # a client repeats it for 30 s
  until_true refused
  [ "$(count)" = 1 ]
  rm "$DIR/shim/hold"
  ndb-sql --durable -e 'INSERT INTO t VALUES (2, 1, NULL)'
}

@test "entries of the audit that find no room are written later, and leave no half line" {
  [ "$(id -u)" -eq 0 ] && unshare -m true 2>/dev/null || skip "needs root, for a small file system"
  start_pair
  MOUNTED=$BATS_TEST_TMPDIR/small
  mkdir "$MOUNTED"
  mount -t tmpfs -o size=64k none "$MOUNTED"
  printf '%65525s\n' '' >"$MOUNTED/audit" # ten bytes are left
  ln -sf "$MOUNTED/audit" "$DIR/ndb_10_audit.log"
  ndb-sql -e 'CREATE TABLE a (id INT PRIMARY KEY)' -e 'CREATE TABLE b (id INT PRIMARY KEY)'
  [ "$(stat -c %s "$MOUNTED/audit")" -eq 65526 ]
  mount -o remount,size=128k "$MOUNTED"
  ndb-sql -e 'CREATE TABLE c (id INT PRIMARY KEY)'
  [ "$(jq -r .what "$MOUNTED/audit" | sed 's/.*table=//' | paste -sd ' ')" = 'a b c' ]
}
