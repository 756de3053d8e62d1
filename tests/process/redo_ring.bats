#!/usr/bin/env bats
# The smallest redo ring allowed, and more than it holds: writers wait for checkpoints, nobody ends.

setup() {
  load ../cli/cluster
  load live
  export DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3'
  ROWS=36000 # of 440 bytes: a third more than the ring
}
teardown() { finish; }

# Killed and gone: until then its directory is taken.
end_node() {
  local pid
  pid=$(cat "$DIR/node$1.started")
  kill -9 "$pid"
  wait "$pid" || true
}

rows_of_text() { awk -v n="$ROWS" 'BEGIN { t = sprintf("%440s", ""); gsub(/ /, "x", t); for (i = 1; i <= n; i++) print i "," t }'; }

# check_rows [LETTER]
check_rows() {
  run ndb-sql --format=csv -e "SELECT count(*), sum(length(word)) FROM big WHERE word GLOB '${1:-}*'"
  echo "$output"
  [ "$status" -eq 0 ]
  [[ "${lines[1]%$'\r'}" == "$ROWS,$((ROWS * 440))" ]]
}

@test "an import larger than the redo ring is held back, and a node that begins anew is filled with more than its ring" {
  start_cluster 1 2
  ndb-sql -e 'CREATE TABLE big (id BIGINT PRIMARY KEY, word VARCHAR(500))'
  rows_of_text | ndb-import --table=big --quiet
  check_rows x
  # One transaction may be larger than the ring, too.
  ndb-sql -e "UPDATE big SET word = upper(word)"
  end_node 2
  start_node 2 --initial
  ndb-mgm wait 1 2 --timeout=60
  # What is there now was fetched or kept: the other one goes, too, and this one has it all.
  end_node 1
  check_rows X
  start_node 1
  ndb-mgm wait 1 2 --timeout=60
  check_rows X
  # And all of it comes back from the disks.
  ndb-sql --durable -e 'INSERT INTO t VALUES (1, 1, NULL)'
  end_node 1
  end_node 2
  start_node 1
  start_node 2
  ndb-mgm wait 1 2 --timeout=60
  check_rows X
  run grep -c 'could not log a required record' "$DIR/node1.log" "$DIR/node2.log"
  [[ "$output" != *:[1-9]* ]]
}

@test "transactions of every size commit, however many primaries share the smallest ring" {
  REPLICAS=4 start_cluster 1 2 3 4
  ndb-sql -e 'CREATE TABLE big (id BIGINT PRIMARY KEY, word VARCHAR(500))'
  rows_of_text | ndb-import --table=big --quiet
  for rows in 2000 4000 8000 16000 "$ROWS"; do ndb-sql -e "UPDATE big SET word = 'r$rows' || substr(word, ${#rows} + 2) WHERE id <= $rows"; done
  ndb-sql --durable -e 'INSERT INTO t VALUES (1, 1, NULL)'
  for node in 1 2 3 4; do end_node $node; done
  for node in 1 2 3 4; do start_node $node; done
  ndb-mgm wait 1 2 3 4 --timeout=60
  check_rows "r$ROWS"
}

# How far a node's redo log has been written since its first start; its process has ended.
log_end() { ndb-node --check-files --datadir="$DIR" --ndb-nodeid="$1" | sed -n 's/.*redo log: good.* to \([0-9]*\), complete.*/\1/p'; }

# bats test_tags=long
@test "three laps of the smallest ring beside other clients, then kill -9 of everything: all that was answered as durable is there" {
  start_cluster 1 2
  ndb-sql -e 'CREATE TABLE big (id BIGINT PRIMARY KEY, word VARCHAR(500))'
  start_traffic --durable
  for _ in 1 2 3; do rows_of_text | ndb-import --table=big --quiet --durable --replace; done
  touch "$DIR/stop"
  wait "$TRAFFIC" # nobody saw an error, only waits
  kill_all node1 node2 mgmd
  local id
  for id in 1 2; do [ "$(log_end $id)" -gt $((3 * 12 * 1024 * 1024)) ]; done
  mgmd_again
  start_node 1
  start_node 2
  ndb-mgm wait 1 2 --timeout=60
  ndb-traffic verify --table=t --bank=bank --journal="$DIR/journal" --timeout=20
  check_rows
  # And it takes another lap.
  rows_of_text | tr x y | ndb-import --table=big --quiet --replace
  check_rows
}
