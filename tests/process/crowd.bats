#!/usr/bin/env bats
# Thousands of connections, most of which say nothing: operators, clients and nodes get in all the same.

setup() {
  load ../cli/cluster
  load live
}
teardown() {
  touch "$DIR"/crowd{1,2}.stop
  finish
}

# A management server that may open $FILES files, when that is set.
ndb-mgmd() { # in the background: the shell that begins it becomes it
  [ -z "${FILES:-}" ] || ulimit -n "$FILES"
  exec "$BIN/ndb-mgmd" "$@"
}

# crowd N PORT IDLE ACTIVE: in the background; returns when all are connected. N: 1 or 2.
crowd() {
  python3 "$BATS_TEST_DIRNAME/crowd.py" "$2" "$3" "$4" "$DIR/crowd$1" >"$DIR/crowd$1.log" 2>&1 3>&- &
  CROWD=$!
  echo "$CROWD" >"$DIR/crowd$1.started"
  told_or_gone() { [ -e "$DIR/crowd$1" ] || gone "$CROWD"; }
  until_true told_or_gone "$1"
  [ -e "$DIR/crowd$1" ] && return 0
  cat "$DIR/crowd$1.log"
  local status=0
  wait "$CROWD" || status=$?
  [ "$status" -ne 2 ] || skip "this process may not open so many files"
  return 1
}
crowd_says() { json "j['$2']" <"$DIR/crowd$1"; }
memory_of() { awk '/^VmRSS/ { print $2 }' "/proc/$(cat "$DIR/$1.started")/status"; } # KiB

@test "10,000 idle and 2,000 active connections to a management server, 10,000 to a data node: all are served" {
  start_cluster 1 2
  start_traffic
  local before after
  before=$(memory_of mgmd)
  crowd 1 "$PORT" 10000 2000
  after=$(memory_of mgmd)
  echo "a connection takes $(((after - before) * 1024 / 12000)) bytes of the server's memory"
  [ $(((after - before) * 1024 / 12000)) -lt 2500 ]
  timeout 60 ndb-mgm show
  timeout 60 ndb-sql -e "CREATE TABLE u (id INT PRIMARY KEY)" -e "INSERT INTO u VALUES (1)"
  # A data node closes those that do not say who they are after two seconds.
  crowd 2 "$(ndb-mgm show --format=json | json '[n["port"] for n in j["nodes"] if n["id"] == 1][0]')" 10000 0
  timeout 60 ndb-sql -e "SELECT * FROM u"
  answers_all() { [ "$(crowd_says 1 answers)" -ge 6000 ]; }
  until_true answers_all
  all_closed() { [ "$(crowd_says 2 idle_closed)" -eq 10000 ]; }
  until_true all_closed
  cat "$DIR"/crowd?
  [ "$(crowd_says 1 open)" -eq 12000 ]
  ndb-mgm report steps
  prove
  ! grep -E "declared dead|turned a connection" "$DIR"/*.log
}

@test "when a server has no place left, the connections that have said nothing for longest go, and newcomers get in" {
  FILES=1000 start_mgmd 1 2
  grep -E 'WARNING.* [0-9]+ connections can be open at the same time, not 16384: this process may open 1000 files' "$DIR/mgmd.log"
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-mgm events --follow >"$DIR/events.log" 2>&1 3>&- &
  echo $! >"$DIR/events.started"
  until_true talks "$(cat "$DIR/events.started")"
  crowd 1 "$PORT" 0 100
  crowd 2 "$PORT" 2000 0
  for _ in 1 2 3 4 5; do timeout 60 ndb-mgm show; done
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY)'
  logged "created table 'u'" "$DIR/events.log" # who listens stays
  cat "$DIR"/crowd?
  [ "$(crowd_says 2 idle_closed)" -gt 1000 ]
  [ "$(crowd_says 1 active_closed)" -eq 0 ]
  grep 'WARNING.*closed [0-9]* idle connections for others' "$DIR/mgmd.log"
  ! grep -E 'disconnected|turned a connection' "$DIR"/*.log
}
