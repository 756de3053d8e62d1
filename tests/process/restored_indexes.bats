#!/usr/bin/env bats
# The ordered indexes of a large table follow its restored rows, and their readers get all rows at any time.
load ../cli/cluster
load live

setup_file() {
  DEFAULTS=HeartbeatIntervalDbDb=1500 MEMORY=64M start_cluster 1 2
  sql 'CREATE INDEX n ON t (n); CREATE INDEX word ON t (word)'
  load_rows 20000
  ndb-mgm backup start --wait --table=t --to="$DIR/backup"
}
teardown_file() { stop_cluster; }
setup() {
  export PATIENCE=600
  sql 'DROP TABLE t'
}

sql() { ndb-sql --format=tsv -e "$1" | tail -n +2 | paste -sd ' '; }
postponements() { grep -c "table 't' is being filled" "$DIR/node1.log" || true; }
has_postponed_since() { [ "$(postponements)" -gt "$1" ]; }

# The three counts are of one snapshot.
indexes_agree() {
  local counts
  counts=$(sql "SELECT (SELECT count(*) FROM t WHERE n + 0 >= 0), (SELECT count(*) FROM t WHERE n >= 0),
    (SELECT count(*) FROM t WHERE word >= 'w')")
  echo "rows, and entries of the indexes: $counts"
  [[ $counts =~ ^([0-9]+)$'\t' && $counts == "${BASH_REMATCH[1]}"$'\t'"${BASH_REMATCH[1]}"$'\t'"${BASH_REMATCH[1]}" ]]
}
is_restored() { indexes_agree && [ "$(sql 'SELECT count(*) FROM t WHERE n >= 0')" = 20000 ]; }

# Returns when the indexes are postponed. On a fast machine the restore may have ended by then.
begin_restore() {
  local before
  before=$(postponements)
  ndb-restore "$DIR/backup" --parallelism=8 >"$DIR/restore.log" 2>&1 3>&- &
  echo $! >"$DIR/restore.started"
  until_true has_postponed_since "$before"
}

@test "readers during a restore" {
  begin_restore
  indexes_agree
  ended_with restore 0
  is_restored
}

@test "a restore is killed, and repeated" {
  begin_restore
  end_ours KILL "$DIR/restore.started"
  indexes_agree
  ndb-restore "$DIR/backup"
  is_restored
}

@test "a data node fails during a restore, and the other one afterwards" {
  begin_restore
  kill_all node2
  ended_with restore 0
  is_restored
  start_node 2
  await_sync 1 2
  kill_all node1
  is_restored
}
