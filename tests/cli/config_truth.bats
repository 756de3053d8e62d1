#!/usr/bin/env bats
# What ndb-config and the clients say about a configuration is so in the running cluster.
load cluster.bash

setup_file() {
  # A size of 0 leaves DataMemory unset.
  export MEMORY=0 REPLICAS=1 DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M\nTotalMemoryConfig=328M'
  EXTRA=$'[ndbd]\nNodeId=3\nHostName=127.0.0.1\nDisabled=1' start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  ndb-sql -e 'CREATE TABLE pots (id INT PRIMARY KEY)'
}
teardown_file() { stop_cluster; }

mebibytes() { ndb-sql --format=tsv -e "SELECT total / 1048576 FROM ndbinfo.memoryusage WHERE memory_type = 'Data memory'" | tail -n 1; }
has_mebibytes() { [ "$(mebibytes)" -eq "$1" ]; }

@test "TotalMemoryConfig sizes the node, and more of it counts at once" {
  until_true has_mebibytes 150
  [ "$(ndb-config -q DataMemory --nodeid=1)" -eq $((150 << 20)) ]
  [[ $(ndb-config set TotalMemoryConfig=368M) == *'no node needs to restart'* ]]
  until_true has_mebibytes 180
}

@test "without limits in the configuration, tables, columns and indexes exceed NDB's defaults" {
  for i in $(seq 173); do
    echo "CREATE TABLE t$i (id INT PRIMARY KEY, a INT UNIQUE, b INT, c INT, d INT, e INT, KEY (b));"
  done | ndb-sql
  ndb-sql -e 'INSERT INTO t173 VALUES (1, 2, 3, 4, 5, 6)'
}

@test "apply and rollback do not call a value applied that a live one overrides" {
  local before
  before=$(ndb-mgm show --format=json | json 'j["generation"]')
  ndb-config set --live TransactionInactiveTimeout=7000
  ndb-config --print-config-ini | sed 's/^NoOfReplicas.*/&\nTransactionInactiveTimeout=9000/' >"$DIR/next.ini"
  [ "$(ndb-config apply "$DIR/next.ini" --dry-run --format=json | json 'j["plan"]["online"], j["overridden"]')" = \
    "([], [{'parameter': 'TransactionInactiveTimeout', 'nodes': [1]}])" ]
  for change in "apply $DIR/next.ini" "rollback $before"; do
    # shellcheck disable=SC2086
    run ndb-config $change
    [[ $status -eq 0 && $output == *'overrides TransactionInactiveTimeout on node 1;'* && $output != *'applied to'* ]]
  done
  sed -i 's/=9000/=7000/' "$DIR/next.ini"
  [[ $(ndb-config apply "$DIR/next.ini") == *'applied to running nodes: TransactionInactiveTimeout'* ]]
  run ndb-config set TransactionInactiveTimeout=8000
  [[ $output == *'applied to running nodes: TransactionInactiveTimeout'* && $output != *overrides* ]]
}

@test "a live DataMemory cannot be lowered, however soon after its rise" {
  for size in 200 220 240; do
    ndb-config set --live DataMemory=${size}M
    for dry_run in --dry-run ''; do
      run ndb-config set --live DataMemory=$((size - 10))M $dry_run
      [[ $status -eq 1 && $output == *'can only grow'* ]]
    done
  done
  until_true has_mebibytes 240
}

@test "warnings follow enable and disable" {
  warnings() { ndb-config set --nodes=3 ServerPort=4711 --dry-run >/dev/null; } 2>&1
  ndb-config --print-config-ini >"$DIR/same.ini"
  [[ $(warnings) == *'node 3 is in reserve'* && $(warnings) != *'keeps its port'* ]]
  ndb-mgm enable 3
  [[ $(warnings) != *'in reserve'* && $(warnings) == *'keeps its port'* ]]
  [[ $(ndb-config apply "$DIR/same.ini" 2>&1) != *'in reserve'* ]]
  ndb-mgm disable 3
  [[ $(warnings) == *'node 3 is in reserve'* && $(warnings) != *'keeps its port'* ]]
}

@test "a client learns that its node id is why the data nodes refuse it" {
  local pids=()
  try() { ndb-sql -c "nodeid=$1,$NDB_CONNECTSTRING" -e "$3" >"$DIR/$2" 2>&1 3>&- & pids+=($!); }
  try 177 scan 'SELECT * FROM pots'
  try 177 count 'SELECT count(*) FROM pots'
  try 177 key 'SELECT * FROM pots WHERE id = 1'
  try 10 write 'INSERT INTO pots VALUES (1)'
  for pid in "${pids[@]}"; do wait "$pid" && return 1; done
  tail "$DIR"/{scan,count,key,write}
  for name in scan count key; do grep 'node id 177 is not in the configuration' "$DIR/$name"; done
  grep 'node id 10 belongs to a server' "$DIR/write"
}

@test "AutomaticMemoryConfig alone sizes the node from its host" {
  ndb-config set TotalMemoryConfig= AutomaticMemoryConfig=true --accept-warnings
  ndb-config set --live DataMemory=
  has_more() { [ "$(mebibytes)" -gt 240 ]; }
  until_true has_more
  [ "$(mebibytes)" -lt "$(awk '/^(Mem|Swap)Total/ { kib += $2 } END { print int(kib / 2048) }' /proc/meminfo)" ]
}
