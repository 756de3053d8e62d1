#!/usr/bin/env bats
# An SQL server whose packets are lost in one direction. The test runs itself again in a network namespace.
# bats file_tags=long
load ../cli/cluster
load engine
load engine_traffic

teardown() {
  [ -n "${OWN_NETWORK:-}" ] || return 0
  rm -f "$DIR/writing"
  stop_traffic
  end_ours KILL "$DIR/restarted.pid"
  stop_sql
}

# lose_packets to|from: of server 2, for longer than its lease.
lose_packets() {
  ip rule add pref 1 "$1" 127.0.0.9 ipproto tcp blackhole
  fails 2 'INSERT INTO t VALUES (1)' 1296
  on 1 'CREATE OR REPLACE TABLE passed (n INT)'
  gives 2 "SHOW STATUS LIKE 'Ndb_connected'" 'Ndb_connected 0'
  ip rule del pref 1
}

keep_writing() {
  while [ -e "$DIR/writing" ]; do
    on 2 "BEGIN; REPLACE INTO t VALUES ($1); COMMIT" 2>>"$DIR/errors" || true
    sleep 0.1
  done
}

@test "a server that is cut off ends its statements, and works under no old object, account or lock" {
  if [ -z "${OWN_NETWORK:-}" ]; then
    unshare -rn true || skip "it needs network namespaces"
    OWN_NETWORK=1 unshare -rn bats "$BATS_TEST_FILENAME" 3>&-
    return
  fi
  ip link set lo up
  ip rule add pref 9 lookup local
  ip rule del pref 0
  start_sql
  new_database
  on 1 'CREATE TABLE t (id INT PRIMARY KEY)'
  restart_by_hand 2 --ndb-connectstring="bind-address=127.0.0.9,$NDB_CONNECTSTRING"
  PATIENCE=120 until_true gives 2 'SELECT count(*) FROM t' 0
  touch "$DIR/writing"
  keep_writing 2 3>&- &
  local writer=$!
  rules_hold 'lose_packets to' 'lose_packets from'
  rm "$DIR/writing"
  wait "$writer"
  grep -q 'ERROR 1296' "$DIR/errors"
  ! grep 'ERROR 1317' "$DIR/errors" # nobody has killed a statement
}
