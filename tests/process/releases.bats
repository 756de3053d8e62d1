#!/usr/bin/env bats
# Formats are stable: this release reads the files that each release wrote (scripts/keep-files).
load ../cli/cluster

teardown() { stop_cluster; }
has() { ndb-sql --format=csv -e 'SELECT * FROM parent p JOIN child c ON c.parent = p.id ORDER BY p.id' | cmp - "$DIR/$1.csv"; }
# Every row is there, in both replicas, and still after the upgrade is completed and all rows have moved.
has_its_history() {
  ndb-sql --format=csv history.sql | cmp - history.csv
  ndb-mgm upgrade
  ndb-reorg start --all --wait
  ndb-reorg verify --all
  ndb-sql --format=csv history.sql | cmp - history.csv
}
releases=("$BATS_TEST_DIRNAME"/../fixtures/releases/*.tar.xz)

@test "a cluster starts from their files" {
  for release in "${releases[@]}"; do
    DIR=$(mktemp -d)
    cd "$DIR" && tar -xf "$release"
    mgmd_again --port-file=port
    until_true test -s port
    NDB_CONNECTSTRING=127.0.0.1:$(cat port) && export NDB_CONNECTSTRING
    for files in ndb_?_fs; do start_node "${files//[^0-9]/}"; done
    ndb-mgm wait --timeout=60
    grep -E 'recovered epoch [0-9]+: [1-9][0-9]* rows of checkpoint [0-9]+, [1-9]' node?.log
    if [ -e history.sql ]; then has_its_history; fi
    if [ -e late.csv ]; then
      has late
      run ndb-sql -e "INSERT INTO parent (name) VALUES ('één')"
      [[ $status -eq 1 && $output == *unique* ]]
    fi
    cd / && stop_cluster
  done
}

@test "their backups, archives and feeds fill a new cluster" {
  for release in "${releases[@]}"; do
    if [[ $release == */0.1.* ]]; then continue; fi # it has none
    REPLICAS=1 start_mgmd 1
    start_node 1
    ndb-mgm wait --timeout=60
    tar -C "$DIR" -xf "$release" ./{backups,changes.json,early.csv,late.csv}
    ndb-apply <"$DIR/changes.json"
    has early
    ndb-sql -e 'DROP TABLE child; DROP TABLE parent'
    NDB_BACKUP_PASSPHRASE=kept ndb-restore "$DIR/backups" --to-epoch=latest
    has late
    stop_cluster
  done
}
