#!/usr/bin/env bats
# An encrypted archive keeps the definitions of tables secret, too.
load ../cli/cluster
load live

setup() { export NDB_BACKUP_PASSPHRASE=kept; }
teardown() {
  end_ours KILL "$TO/ARCHIVE/archiver.pid"
  finish
}
archive_once() { ndb-mgm backup archive start --to="$TO" --encrypt --compress=none 3>&- && ndb-mgm backup archive stop --to="$TO"; }
tables_at_the_end() { ndb-restore --print-data --to-epoch=latest "$TO" | cut -f1 | sort -u | xargs; }

@test "no file names a table, and yet the archiver learns of one that was dropped while it was stopped" {
  REPLICAS=1 start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  TO=$DIR/shared
  for table in secret_one secret_two; do ndb-sql -e "CREATE TABLE $table (secret_id INT PRIMARY KEY); INSERT INTO $table VALUES (1)"; done
  archive_once
  ndb-mgm backup start --wait --encrypt --to="$TO"
  archive_once
  run grep -rl secret_ "$TO"
  [ "$status" -eq 1 ]
  NDB_BACKUP_PASSPHRASE='' ndb-mgm backup archive status --to="$TO" --format=json | jq -e '.epoch > 0'
  ndb-sql -e 'DROP TABLE secret_two'
  archive_once
  [ "$(tables_at_the_end)" = secret_one ]
  truncate -s -1 "$TO/ARCHIVE/position.sealed"
  run archive_once
  [[ $status -eq 1 && $output == *"position.sealed' is damaged"* ]]
}

@test "an archive of 1.0.1 continues, and its definitions become encrypted" {
  DIR=$(mktemp -d) && TO=$DIR/backups
  cd "$DIR" && tar -xf "$BATS_TEST_DIRNAME/../fixtures/releases/1.0.1.tar.xz"
  mgmd_again --port-file=port
  until_true test -s port
  NDB_CONNECTSTRING=127.0.0.1:$(cat port) && export NDB_CONNECTSTRING
  for files in ndb_?_fs; do start_node "${files//[^0-9]/}"; done
  ndb-mgm wait --timeout=60
  grep -q parent "$TO/ARCHIVE/position"
  archive_once
  ndb-sql -e 'DROP TABLE child'
  archive_once
  run grep -q parent "$TO/ARCHIVE/position"
  [ "$status" -eq 1 ]
  [[ $(tables_at_the_end) == *parent* && $(tables_at_the_end) != *child* ]]
}
