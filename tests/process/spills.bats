#!/usr/bin/env bats
# Rows that are many times larger than the redo log (lib/txn/redo/spills.h).

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

spills() { find "$DIR/ndb_1_fs" -name 'spill.*[0-9]' | wc -l; }

overwritten() { [ "$(spills)" -gt 4 ]; } # the ring no longer has all that they hold

# outgrow CONDITION [OPTION]: of the nodes.
outgrow() {
  local id condition=$1
  shift
  rows=0
  DEFAULTS+=$'\nFragmentLogFileSize=4M\nNoOfFragmentLogFiles=3'
  MEMORY=500M start_mgmd 1 2
  for id in 1 2; do start_node $id --initial "$@"; done
  await_sync
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, v VARCHAR(1000))'
  until "$condition"; do
    [ $rows -lt 400000 ]
    seq $((rows + 1)) $((rows + 4000)) | sed "s/\$/,confidential$(printf %0900d 0)/" | ndb-import --table=wide --quiet
    rows=$((rows + 4000))
  done
}

outgrow_and_restart() {
  local id
  outgrow overwritten "$@"
  ndb-sql --durable -e "INSERT INTO wide VALUES (0, '')"
  kill_all node1 node2
  ndb-node --check-files --ndb-nodeid=1 --datadir="$DIR" "$@"
  for id in 1 2; do start_node $id "$@"; done
  await_sync
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) + sum(id) FROM wide' | tail -n 1)" = $((rows + 1 + rows * (rows + 1) / 2)) ]
  ndb-reorg verify --all
}

@test "a cluster starts again from its spills" {
  outgrow_and_restart
  ndb-mgm restart 1 --initial --wait --timeout=60
}

# bats test_tags=long
@test "spills are encrypted like the redo log" {
  echo secret >"$BATS_TEST_TMPDIR/password"
  DEFAULTS=EncryptedFileSystem=1
  MGMD_OPTIONS=--filesystem-password-file=$BATS_TEST_TMPDIR/password
  outgrow_and_restart "$MGMD_OPTIONS"
  [ -z "$(grep -rl confidential "$DIR/ndb_1_fs")" ]
}
@test "a feed reads what the ring has overwritten from the spills" {
  # The ring holds fewer than 14,000 rows. A checkpoint may free the spills at any time.
  reaches_back() { overwritten && [ "$(ndb-changes --format=tsv | grep -c '^insert')" -gt 15000 ]; }
  outgrow reaches_back
}
