#!/usr/bin/env bats
# Scans through an ordered index beside a writer that moves the indexed values.
load ../cli/cluster
load live

setup() {
  DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2
  ndb-sql -e 'CREATE TABLE i (id INT PRIMARY KEY, v INT NOT NULL, n INT NOT NULL, INDEX by_v (v))'
  seq 20000 | awk '{ print $1 "," ($1 * 7919) % 100000 ",0" }' | ndb-import --table=i --quiet
  awk 'BEGIN { for (i = 0; i < 300000; i++) printf "UPDATE i SET v = %d WHERE id = %d;\n", rand() * 100000, 1 + rand() * 20000 }' >"$DIR/updates.sql"
  ndb-sql --keep-going "$DIR/updates.sql" >"$DIR/writer.log" 2>&1 3>&- &
  echo $! >"$DIR/writer.started"
  has_begun() { [ "$(value 'SELECT count(*) FROM i WHERE +v <> id * 7919 % 100000')" -gt 0 ]; }
  until_true has_begun
}
teardown() {
  kill_all writer
  finish
}

value() { ndb-sql --format=tsv -e "$1" | tail -n 1; }

@test "queries and changes through an index meet every row once" {
  for order in ASC DESC ASC DESC; do
    [ "$(value "SELECT count(*) || ',' || count(DISTINCT id) FROM (SELECT id FROM i WHERE v >= 0 ORDER BY v $order LIMIT 1000000)")" = 20000,20000 ]
    [ "$(value 'SELECT count(*) FROM i WHERE v >= 0')" = 20000 ]
  done
  ndb-sql -e 'UPDATE i SET n = n + 1, v = v + 1000 WHERE v >= 0'
  [ "$(value 'SELECT count(*) FROM i WHERE n = 1')" = 20000 ]
  ndb-sql -e 'DELETE FROM i WHERE v >= 0'
  [ "$(value 'SELECT count(*) FROM i')" = 0 ]
}
