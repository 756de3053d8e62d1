#!/usr/bin/env bats
# The views of a real cluster agree with each other and with its rows, also in the middle of a reorganisation.

setup_file() {
  load cluster
  load ../process/live
  WEB=$(free_port)
  export WEB MGMD_OPTIONS="--metrics-address=127.0.0.1:$WEB"
  DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2 3:free 4:free
  load_rows 3000
  ndb-nodegroup create --nodes=3,4
}
teardown_file() {
  load cluster
  stop_cluster
}
setup() {
  load cluster
  load ../process/live
}

# page_has PATTERN: in the text of the status page, in which a bar stands for each tag
page_has() {
  python3 -c 'import re, sys, urllib.request as u
print(re.sub("<[^>]*>", "|", u.urlopen(sys.argv[1], timeout=10).read().decode()))' "http://127.0.0.1:$WEB/" >"$DIR/page.txt"
  grep -qE -- "$1" "$DIR/page.txt"
}
job() { ndb-reorg status --format=json | jq ".$1"; }

@test "all views show the same share of a job with several tables, and count each row once" {
  ndb-reorg start --all --rate=60
  has_begun() { [ "$(job percent)" -ge 10 ]; }
  until_true has_begun
  ndb-reorg pause
  agree() {
    local percent
    percent=$(job percent)
    [[ $(script -qec 'ndb-reorg wait --timeout=1' /dev/null </dev/null) == *"2 tables: paused $percent%, "* &&
    $(ndb-mgm top --once) == *" $percent %  paused"* && $(ndb-mgm why) == *", $percent %"* &&
    $(ndb-mgm metrics) == *"ndb_job_rows_moved{job_id=\"1\"} $(job rows_moved)"$'\n'* ]] && page_has ", $percent %"
  }
  until_true agree
  [ "$(job tables_moved)" -eq 0 ]
  [ "$(ndb-mgm show --format=json | jq '[.nodes[].rows] | add')" -eq 3000 ]
  page_has '^\|3,000 rows, '
  until_true page_has '^\|\|t\|3,000\|[0-9.]+ KiB$'
  ndb-reorg set --rate=0
  ndb-reorg resume
  ndb-reorg wait
  until_true page_has '^\|3,000 rows, '
  until_true page_has '^\|\|t\|3,000\|'
}

@test "under light traffic, top has a latency of reads and fits 80 columns" {
  start_traffic
  has_latency() { ndb-mgm top --once | grep -qE '^ +1 +0 +[0-9,]+ +[0-9,]+ +[0-9.]+ (µs|ms|s) '; }
  until_true has_latency
  ndb-mgm top --once | python3 -c 'import sys; assert max(map(len, sys.stdin.buffer.read().decode().split("\n"))) <= 80'
  prove
}

@test "ndb-sql says that it waits for a lock, and goes on when it has it" {
  mkfifo "$DIR/holder"
  ndb-sql --format=csv <"$DIR/holder" >"$DIR/holder.out" 3>&- &
  exec {holder}>"$DIR/holder"
  echo "BEGIN; UPDATE t SET n = -1 WHERE id = 1; SELECT 'locked' FROM t WHERE id = 1 FOR UPDATE;" >&"$holder"
  echo ".timer off" >&"$holder" # a command flushes the output
  until_true grep -q locked "$DIR/holder.out"
  # The client repeats the first request of a statement; after a later one, the session repeats the statement.
  NDB_WAIT_NOTES=1 ndb-sql -e 'UPDATE t SET n = n - 1 WHERE id = 1' 2>"$DIR/first.err" 3>&- {holder}>&- &
  local first=$!
  NDB_WAIT_NOTES=1 ndb-sql -e 'SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED' \
    -e "UPDATE t SET n = n - 1 WHERE id = (SELECT n - 1 FROM t WHERE id = 2)" 2>"$DIR/second.err" 3>&- {holder}>&- &
  local second=$!
  until_true grep -q '^ndb-sql: waiting for a lock, or for the data nodes' "$DIR/first.err"
  until_true grep -qx 'ndb-sql: waiting for a lock that another transaction holds' "$DIR/second.err"
  echo 'COMMIT;' >&"$holder"
  exec {holder}>&-
  wait "$first"
  wait "$second"
  [[ $(ndb-sql --format=csv -e 'SELECT n FROM t WHERE id = 1') == *-3* ]]
}

@test "the page lists servers, backups and events, and keeps the size of a table when a node is down" {
  ndb-sql -e 'CREATE TABLE "<i>" (id INT PRIMARY KEY, u INT UNIQUE)' -e 'INSERT INTO "<i>" VALUES (1, 1), (2, 2)'
  ndb-mgm backup start --wait
  until_true page_has '^\|\|1\|[0-9]+ (s|min) ago\|done\|all\|'
  page_has '^\|\|10\|127.0.0.1\|runs'
  kill_all node4
  until_true page_has '^\|\|4\|127.0.0.1\|1\|down\|+$'
  page_has ' ago\|4\|'
  ndb-sql -e 'INSERT INTO "<i>" VALUES (3, 3)'
  until_true page_has '^\|\|&lt;i&gt;\|3\|'
}
