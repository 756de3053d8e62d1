#!/usr/bin/env bats
# Who copies and verifies the rows of an alteration, in how many transactions, and what a failover does to that.
load ../cli/cluster
load live

teardown() { finish; }
sql() { ndb-sql --format=csv -e "$1" | tr -d '\r' | tail -n +2 | paste -sd ' '; return "${PIPESTATUS[0]}"; }
counter() { sql "SELECT sum(val) FROM ndbinfo.counters WHERE counter_name = '$1'"; }
job() { ndb-reorg status --format=json | jq -e "$1"; }
# slowly STATEMENT RATE: starts the job with this rate. An open transaction holds it up until the rate is set.
slowly() {
  exec 7> >(ndb-sql >"$DIR/holder" 2>&1 3>&-)
  echo "BEGIN; DELETE FROM t WHERE id = 1; SELECT 'open';" >&7
  until_true grep -q open "$DIR/holder"
  ndb-sql -e "$1"
  ndb-reorg set --rate="$2"
  exec 7>&-
}

@test "data nodes make the passes in batches, and so does an import with a unique index" {
  DEFAULTS=$'HeartbeatIntervalDbDb=1500\nTransactionDeadlockDetectionTimeout=100000' start_cluster 1 2
  load_rows 20000
  commits=$(counter COMMITS) scanned=$(counter ROWS_SCANNED)
  sql 'CREATE UNIQUE INDEX by_n ON t (n); ALTER TABLE t MODIFY n BIGINT NOT NULL'
  [ $(($(counter COMMITS) - commits)) -lt 4000 ] # for four passes
  [ "$(counter ROWS_SCANNED)" -eq "$scanned" ]
  [ "$(sql 'SELECT word FROM t WHERE n = 19999')" = word19999 ]

  commits=$(counter COMMITS)
  seq 20001 40000 | sed 's/.*/&,&,x/; 777s/,.*/,5,x/; 9000s/,.*/,28999,x/' >"$DIR/more.csv"
  ndb-import --table=t --max-rejects=2 --rejects="$DIR/rejects.csv" "$DIR/more.csv" || true
  [ "$(cut -d, -f2 "$DIR/rejects.csv" | sort -n | xargs)" = '777 9000' ]
  [ $(($(counter COMMITS) - commits)) -lt 4000 ]
  [ "$(sql 'SELECT count(*) FROM t; SELECT id FROM t WHERE n = 28999')" = '39998 id 28999' ]

  # Batches with the same values do not wait for each other's locks.
  sql 'UPDATE t SET word = id % 5000'
  run timeout 60 ndb-sql -e 'CREATE UNIQUE INDEX by_word ON t (word)'
  [[ $status -eq 1 && $(grep -o 'has the same value' <<<"$output" | wc -l) -eq 10 ]]
}

@test "a pass pauses, and goes on when a data node and the management server die in its middle" {
  DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2
  load_rows 20000
  slowly 'ALTER TABLE t NOWAIT MODIFY n BIGINT NOT NULL, ADD UNIQUE (word)' 200
  until_true job '.phase == "copying" and .rows_moved > 0'
  ndb-reorg pause
  sql "UPDATE t SET word = 'new' || id WHERE id % 100 = 0; DELETE FROM t WHERE id % 100 = 1"
  kill_all node2
  until_true sql 'UPDATE t SET n = 2 WHERE id = 2'
  start_node 2
  await_sync 1 2
  kill_all mgmd
  mgmd_again
  until_true job '.phase == "copying" and .paused'
  ndb-reorg set --rate=0
  ndb-reorg resume
  ndb-reorg wait --timeout=120
  [ "$(sql "SELECT count(*), sum(n) FROM t; SELECT id FROM t WHERE word = 'new700'")" = '19800,198019800 id 700' ]
  ndb-reorg verify --all
}
