#!/usr/bin/env bats
# ndb-traffic on rows that it knows only by their number and their checksum.
source "$BATS_TEST_DIRNAME/cluster.bash"

setup() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, n INT NOT NULL)'
  seq 1000 | sed 's/.*/&,&/' | ndb-import --table=t --quiet
}
teardown() { stop_cluster; }

@test "with --totals a row that is lost, changed or new is found" {
  ndb-traffic run --table=t --totals --seconds=1 --rate=200 --journal="$DIR/journal"
  [ "$(stat -c %s "$DIR/journal")" -lt 16000 ]  # not 24 bytes for each of the thousand rows
  found() { ndb-traffic verify --table=t --journal="$DIR/journal" --format=json | json '[j[k] for k in ("lost", "wrong", "duplicated", "good")]'; }
  [ "$(found)" = '[0, 0, 0, True]' ]
  ndb-sql -e 'DELETE FROM t WHERE id = 7'
  [ "$(found)" = '[1, 0, 0, False]' ]
  ndb-sql -e 'INSERT INTO t VALUES (7, 8)'
  [ "$(found)" = '[0, 1, 0, False]' ]
  ndb-sql -e 'UPDATE t SET n = 7 WHERE id = 7' -e 'INSERT INTO t VALUES (0, 0)'
  [ "$(found)" = '[0, 0, 1, False]' ]
  ndb-sql -e 'DELETE FROM t WHERE id = 0'
  [ "$(found)" = '[0, 0, 0, True]' ]
}

@test "rows fails while no data node answers" {
  end_ours KILL "$DIR"/node?.started
  run ndb-traffic rows --table=t
  [[ $status -ne 0 && $output == *'no data node answers'* ]]
}
