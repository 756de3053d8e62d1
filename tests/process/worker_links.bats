#!/usr/bin/env bats
# Links between the workers of data nodes, with certificates. Node 1 has two workers, and node 2 has three.

node() { start_node "$1" --worker-threads="${2:-yes}" --ndb-tls-search-path="$CA"; }

setup_file() {
  load ../cli/cluster
  export CA=$BATS_FILE_TMPDIR/ca MGMD_OPTIONS
  export NDB_TLS_SEARCH_PATH=$CA/operator
  ndb-cert init --dir="$CA"
  ndb-cert node 1 2 10 --host=127.0.0.1 --dir="$CA"
  ndb-cert client operator --role=operator --dir="$CA"
  MGMD_OPTIONS=--ndb-tls-search-path=$CA
  DEFAULTS=$'RequireTls=1\nHeartbeatIntervalDbDb=15000\nThreadConfig=ldm={count=2}' \
    EXTRA=$'\n[ndbd]\nNodeId=2\nHostName=127.0.0.1\nThreadConfig=ldm={count=3}\nDataDir='$BATS_FILE_TMPDIR start_mgmd 1
  node 1
  node 2
  await_sync
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, n INT NOT NULL, word VARCHAR(20))' \
    -e 'CREATE TABLE bank (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)'
  load live
  load_rows 1000
}
teardown_file() {
  load ../cli/cluster
  stop_cluster
}
setup() {
  load ../cli/cluster
  load live
}

# total METRIC: the sum over the data nodes, in the metrics that were fetched last
total() { awk -v name="ndb_node_$1{" 'index($1, name) == 1 { n += $2 } END { printf "%d\n", n }' <<<"$METRICS"; }
fetch() { METRICS=$(ndb-mgm metrics); }
links_are() { fetch && [ "$(total worker_links)" -eq "$1" ]; }
records_reach() { fetch && [ "$(total replication_records_total)" -ge "$1" ]; }

# Commits 200 transactions, half of them on several fragments. $RELAYED: what the nodes' threads passed on meanwhile.
write_and_count() {
  fetch
  local records relayed
  records=$(total replication_records_total) relayed=$(total relayed_messages_total)
  for id in $(seq 100); do
    echo "UPDATE t SET n = n + 1 WHERE id = $id; UPDATE t SET n = n - 1 WHERE id IN ($id, $id + 100, $id + 200);"
  done | ndb-sql
  until_true records_reach $((records + 200))
  RELAYED=$(($(total relayed_messages_total) - relayed))
  echo "relayed: $RELAYED"
}
# A link that a busy machine has cost is replaced, so this is tried repeatedly.
writes_bypass_nodes() { links_are 12 && write_and_count && [ "$RELAYED" -eq 0 ]; }

@test "writes and commits pass through no node's thread" {
  until_true writes_bypass_nodes
}

@test "clients see no error while workers give up their links to a node that stands still, and the links return" {
  until_true links_are 12
  local pid
  pid=$(cat "$DIR/node2.started")
  start_traffic
  traffic_goes_on
  freeze "$pid"
  logged 'does not answer worker' "$DIR/node1.log" || local missed=1
  kill -CONT "$pid"
  [ -z "${missed:-}" ]
  traffic_goes_on
  prove
  until_true writes_bypass_nodes
}

@test "a node whose workers share a thread takes no such links" {
  ndb-mgm stop 2
  until_true ended "$DIR/node2.started"
  node 2 no
  await_sync
  until_true links_are 0
  write_and_count
  [ "$RELAYED" -ge 200 ]
}
