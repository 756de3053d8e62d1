#!/usr/bin/env bats
# Everything is killed at once, or shut down; what was answered as durable is there when the cluster comes back.

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

start_again() {
  mgmd_again
  local id
  for id in "$@"; do start_node "$id"; done
  ndb-mgm wait "$@" --timeout=60
}

@test "kill -9 of the whole cluster: every row that was answered as durable is there" {
  start_cluster 1 2
  seq 20000 | sed 's/.*/&,&,word&/' | ndb-import --table=t --quiet --durable
  ndb-sql --durable -e "UPDATE t SET n = 0 WHERE id <= 10" -e "DELETE FROM t WHERE id = 20000"
  kill_all node1 node2 mgmd
  start_again 1 2
  run ndb-sql --format=csv -e "SELECT count(*), sum(n) FROM t"
  echo "$output"
  [ "$status" -eq 0 ]
  [[ "${lines[1]}" =~ ^19999,199989945 ]]
  # and it goes on from there
  ndb-sql --durable -e "INSERT INTO t VALUES (20000, 1, NULL)"
  kill_all node1 node2
  start_node 1
  start_node 2
  ndb-mgm wait 1 2 --timeout=60
  run ndb-sql --format=csv -e "SELECT count(*) FROM t"
  [[ "${lines[1]}" =~ ^20000 ]]
}

@test "a copy is durable before its original is destroyed" {
  DEFAULTS=TimeBetweenGlobalCheckpoints=30000 start_cluster 1 2
  load_rows 1000
  for statement in 'TRUNCATE t' 'DROP TABLE copy1'; do
    n=$((${n:-0} + 1))
    ndb-sql --no-durable -e "CREATE TABLE copy$n AS SELECT * FROM $([ $n = 1 ] && echo t || echo copy1)"
    ndb-sql -e "$statement"
    kill_all node1 node2
    for id in 1 2; do start_node $id; done
    await_sync 1 2
    [ "$(ndb-sql --format=tsv -e "SELECT count(*) FROM copy$n" | tail -n 1)" = 1000 ]
  done
}

@test "a program with the SQLite extension does not drop the original of a copy that a restart has undone" {
  DEFAULTS=TimeBetweenGlobalCheckpoints=30000 start_cluster 1 2
  ndb-sql --durable -e 'CREATE TABLE copy (id INT PRIMARY KEY)' -e "INSERT INTO t VALUES (1, 1, 'one')"
  mkfifo "$DIR/statements"
  sqlite3 -cmd ".load $BIN/ndb_sqlite" <"$DIR/statements" >"$DIR/said" 2>&1 3>&- &
  program=$!
  exec 7>"$DIR/statements"
  echo "SELECT ndb_connect(); SELECT ndb_sql('PRAGMA durable = off'); INSERT INTO copy SELECT id FROM t; SELECT 'copied';" >&7
  until_true grep -q copied "$DIR/said"
  kill_all node1 node2
  for id in 1 2; do start_node $id 7>&-; done
  await_sync 1 2
  echo "SELECT ndb_sql('DROP TABLE t');" >&7
  exec 7>&-
  wait "$program" || true
  grep 'may have undone commits' "$DIR/said"
  ndb-sql -e 'SELECT word FROM t' | grep one
}

@test "an import that outlasts the loss of all nodes says that rows may be missing, and a second one completes it" {
  start_cluster 1 2
  seq 20000 | sed 's/.*/&,&,word&/' >"$DIR/t.csv"
  mkfifo "$DIR/pipe.csv"
  ndb-import --table=t --quiet "$DIR/pipe.csv" 2>"$DIR/said" 3>&- &
  import=$!
  exec 7>"$DIR/pipe.csv"
  head -n 10000 "$DIR/t.csv" >&7
  half() { [ "$(ndb-sql --format=tsv -e 'SELECT count(*) > 5000 FROM t' | tail -n 1)" = 1 ]; }
  until_true half
  kill_all node1 node2
  for id in 1 2; do start_node $id 7>&-; done
  ndb-mgm wait 1 2 --timeout=60
  tail -n 10000 "$DIR/t.csv" >&7
  exec 7>&-
  status=0
  wait "$import" || status=$?
  [[ $status -eq 4 && $(cat "$DIR/said") == *'has restarted meanwhile'* ]]
  ndb-import --table=t --quiet "$DIR/t.csv"
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1)" = 20000 ]
}

@test "a restore that outlasts the loss of all nodes says that rows may be missing, and a second one completes it" {
  start_cluster 1 2
  load_rows 1000
  ndb-sql -e 'INSERT INTO bank VALUES (1, 1)'
  ndb-mgm backup start --wait
  ndb-sql -e 'TRUNCATE t; TRUNCATE bank' # in tables that were there before, missing rows are only a warning
  # A lock holds the restore up between the two tables, where the loader of neither sees the restart.
  mkfifo "$DIR/in"
  ndb-sql <"$DIR/in" >"$DIR/holder.log" 2>&1 3>&- &
  echo $! >"$DIR/holder.started"
  exec 7>"$DIR/in"
  echo "BEGIN; INSERT INTO bank VALUES (1, 1); SELECT 'locked' FROM bank;" >&7
  logged locked "$DIR/holder.log"
  ndb-restore "$DIR/BACKUP/BACKUP-1" >"$DIR/restore.log" 2>&1 3>&- &
  echo $! >"$DIR/restore.started"
  whole() { [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1)" = 1000 ]; }
  until_true whole
  kill_all node1 node2
  kill_all holder
  for id in 1 2; do start_node $id; done
  ended_with restore 4
  grep 'has restarted meanwhile' "$DIR/restore.log"
  ndb-restore "$DIR/BACKUP/BACKUP-1"
  whole
}

@test "a shutdown in good order loses nothing, durable or not" {
  start_cluster 1 2
  load_rows 5000
  ndb-mgm shutdown
  local pid
  for pid in $(cat "$DIR"/*.started); do until_true gone "$pid"; done
  start_again 1 2
  run ndb-sql --format=csv -e "SELECT count(*) FROM t"
  echo "$output"
  [[ "${lines[1]}" =~ ^5000 ]]
}

# bats test_tags=long
@test "a shutdown waits until a silent node is declared dead, and loses nothing" {
  DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2
  ndb-sql --durable -e 'INSERT INTO t VALUES (1, 1, NULL)'
  ndb-sql --no-durable -e 'INSERT INTO t VALUES (2, 2, NULL)'
  freeze "$(cat "$DIR/node2.started")"
  ndb-mgm shutdown
  kill_all node2
  until_true gone "$(cat "$DIR/node1.started")"
  start_again 1 2
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1)" = 2 ]
}

@test "a node that was enabled starts again with the cluster, although the log needs its vote to say so" {
  EXTRA=$(printf '[ndbd]\nNodeId=%s\nHostName=127.0.0.1\nNodeGroup=65536\nDisabled=1\n' 3 4) start_cluster 1 2
  for id in 3 4; do
    ndb-mgm enable "$id"
    start_node "$id" --initial --datadir="$DIR"
  done
  until_voters 5
  kill_all mgmd node1 node2 node3 node4
  mgmd_again
  for id in 3 4; do start_node "$id" --datadir="$DIR"; done
  has_leader() { ndb-mgm show --format=json | jq -e '.leader > 0'; }
  until_true has_leader
  kill_all mgmd node3 node4
  rm -r "$DIR/ndb_10_mgm" # nor can a server that has lost its files say so
  mgmd_again
  # The leader may have taken the votes of nodes 1 and 2, or of one of them. Either way the two are no majority.
  for id in 3 4 1 2; do start_node "$id" --datadir="$DIR"; done
  voters_are_back() { ndb-mgm show --format=json | jq -e '.leader > 0 and ([.nodes[] | select(.connected)] | length) >= 5'; }
  until_true voters_are_back
}
