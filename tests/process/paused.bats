#!/usr/bin/env bats
# A data node that is stopped for half a minute and goes on: it finds that it was declared dead, restarts itself, and shows nobody
# an old row.

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

# bats test_tags=long
@test "a node stopped for 30 s restarts itself when it goes on, as a node restart, and never shows old rows" {
  start_cluster 1 2
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY, n INT NOT NULL)' -e 'CREATE TABLE r (id BIGINT PRIMARY KEY, n BIGINT NOT NULL)'
  seq 2000 | sed 's/.*/&,1/' | ndb-import --table=u --quiet --durable
  # asked all the time, by clients that have links to both nodes: every answer must fit one order of all operations
  ndb-traffic registers --table=r --rows=3 --threads=2 --rate=60 --seconds=200 --stop-file="$DIR/stop.registers" \
    --summary="$DIR/registers.json" >"$DIR/registers.log" 2>&1 3>&- &
  echo $! >"$DIR/registers.started"
  until_true talks "$(cat "$DIR/registers.started")"
  local pid before
  pid=$(cat "$DIR/node1.started")
  before=$SECONDS
  kill -STOP "$pid"
  logged "declaring node 1 dead" "$DIR"/mgmd.log "$DIR"/node2.log
  ndb-sql -e "UPDATE u SET n = -1 WHERE id <= 10"
  while [ $((SECONDS - before)) -le 30 ]; do sleep 1; done
  kill -CONT "$pid"
  for _ in $(seq 20); do
    run ndb-sql --format=csv -e "SELECT count(*), sum(n) FROM u"
    [ "$status" -eq 0 ]
    [[ "${lines[1]}" == 2000,1980* ]]
  done
  logged "declared dead by the cluster, restarting" "$DIR/node1.log"
  ndb-mgm wait 1 --timeout=60
  [ "$(tr -d '\n' <"$DIR/ndb_1.pid")" = "$pid" ]
  # by its own files, so it fetched what had changed alone
  local fetched
  fetched=$(sed -n 's/.*in sync, serving; \([0-9]*\) rows were fetched.*/\1/p' "$DIR/node1.log" | tail -1)
  echo "fetched $fetched"
  [ "$fetched" -ge 10 ]
  [ "$fetched" -lt 500 ]
  touch "$DIR/stop.registers"
  wait "$(cat "$DIR/registers.started")"
  cat "$DIR/registers.json"
  # nobody stood still with the node: 32 s of which one operation may have waited for the takeover
  [ "$(json 'j["operations"] > 100 and j["longest_ms"] < 25000' <"$DIR/registers.json")" = True ]
  # what it has fetched is right, too
  kill -9 "$(cat "$DIR/node2.started")"
  run ndb-sql --format=csv -e "SELECT count(*), sum(n) FROM u"
  [[ "${lines[1]}" == 2000,1980* ]]
}

@test "members of a group that are starved together both live on" {
  start_cluster 1 2
  load_rows 10
  sleep 1.5 # a new leader is patient anyway
  kill -STOP "$(cat "$DIR/node1.started")" "$(cat "$DIR/node2.started")"
  sleep 0.45
  kill -CONT "$(cat "$DIR/node1.started")" "$(cat "$DIR/node2.started")"
  ndb-sql --durable -e 'UPDATE t SET n = 1'
  run grep 'declaring node' "$DIR"/*.log
  [ "$status" -eq 1 ]
}

@test "a node whose log nobody reads goes on serving" {
  start_cluster 1 2
  kill_all node1
  mkfifo "$DIR/pipe"
  exec 7<>"$DIR/pipe"
  dd if=/dev/zero of="$DIR/pipe" oflag=nonblock bs=1 count=1M 2>/dev/null || true
  head -c 4096 <&7 >/dev/null # room for the lines of its start
  ndb-node --ndb-nodeid=1 --nodaemon >"$DIR/pipe" 2>&1 3>&- 7>&- &
  echo $! >"$DIR/node1.started"
  await_sync
  dd if=/dev/zero of="$DIR/pipe" oflag=nonblock bs=1 count=1M 2>/dev/null || true
  port=$(ss -Hltnp | sed -n "s/.*127.0.0.1:\([0-9]*\) .*pid=$(cat "$DIR/node1.started"),.*/\1/p")
  printf '%064d' 0 | send_to "$port" # garbage, which it logs
  kill_all node2
  timeout 20 ndb-sql -e "INSERT INTO t VALUES (1, 1, 'one')"
  exec 7>&-
}

# bats test_tags=long
@test "a scan of a cluster that has frozen fails" {
  start_cluster 1 2
  mkfifo "$DIR/input"
  timeout 200 ndb-sql --format=tsv <"$DIR/input" >"$DIR/answers" 2>&1 3>&- &
  local session=$! status=0
  exec 7>"$DIR/input"
  echo 'SELECT total(n) AS first FROM t;' >&7
  logged first "$DIR/answers"
  for name in mgmd node1 node2; do freeze "$(cat "$DIR/$name.started")"; done
  echo 'SELECT total(n) FROM t;' >&7
  exec 7>&-
  wait $session || status=$?
  for name in mgmd node1 node2; do kill -CONT "$(cat "$DIR/$name.started")"; done
  [ "$status" -eq 5 ]
}

# Leaves a transaction open that has locked all rows of `u`.
open_transaction() {
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY, n INT NOT NULL)'
  seq 40 | sed 's/.*/&,0/' | ndb-import --table=u --quiet --durable
  mkfifo "$DIR/input"
  ndb-sql --format=tsv <"$DIR/input" >"$DIR/answers" 2>&1 3>&- &
  echo $! >"$DIR/session.started"
  exec 7>"$DIR/input"
  echo 'BEGIN; UPDATE u SET n = 1 WHERE id = 1; UPDATE u SET n = 1; SELECT 1 AS locked;' >&7
  logged locked "$DIR/answers"
}

@test "a coordinator that hangs with its links open loses its locks when it is declared dead" {
  for id in 1 2; do # one of them coordinates
    start_cluster 1 2 3 4
    open_transaction
    freeze "$(cat "$DIR/node$id.started")"
    logged "declaring node $id dead" "$DIR"/*.log
    kill_all session
    timeout 20 ndb-sql -e 'UPDATE u SET n = n + 2'
    [ "$(ndb-sql --format=tsv -e 'SELECT sum(n) FROM u' | tail -n 1)" = 80 ]
    kill_all "node$id"
    stop_cluster
  done
}

@test "an idle transaction does not keep the nodes from stopping together" {
  start_cluster 1 2
  open_transaction
  ndb-mgm shutdown
  run grep 'may not be durable' "$DIR"/*.log
  [ "$status" -eq 1 ]
}

# bats test_tags=long
@test "a reorganisation goes on when a node that gets rows hangs, and the node is shown as down" {
  start_cluster 1 2 3:free 4:free
  load_rows 20000
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --table=t --rate=2000
  copying() { ndb-reorg status | grep -q copying; }
  until_true copying
  freeze "$(cat "$DIR/node3.started")"
  timeout 60 ndb-reorg wait
  timeout 20 ndb-sql -e 'UPDATE t SET n = n + 1'
  [[ $(ndb-mgm why) == *'node 3 is down'* ]]
  kill_all node3
}
