#!/usr/bin/env bats
# Backups in forms that other programs give them: repacked by tar, or written by NDB with a fully replicated table.
load cluster

setup_file() {
  REPLICAS=1 start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  LONG=$(printf 'folder%.0s' {1..20}) && export LONG
  mkdir -p "$DIR/native" "$DIR/$LONG"
  tar -C "$DIR/native" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backup-replicated.tar.xz"
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (7)'
  ndb-mgm backup start --wait
  ndb-mgm backup fetch --to=- | tar -C "$DIR/$LONG" -x
}
teardown_file() { stop_cluster; }

@test "a native backup holds a fully replicated table once, whatever its number of node groups" {
  ndb-restore --quiet "$DIR/native"
  python3 "$BATS_TEST_DIRNAME/restored.py" "$DIR/native/expected" countries parcels customers remarks
  run ndb-restore --dry-run --table=countries "$DIR/native/node2"
  [[ $status -eq 1 && $output == *"0 of the 1 fragments of table 'depot.countries'"* ]]
}

@test "every format of tar is read, with short and long names, folders and links" {
  ln -s "$LONG" "$DIR/$LONG/part.link"
  for format in v7 ustar oldgnu gnu pax; do
    [ "$(tar -C "$DIR/$LONG" --format=$format -c BACKUP-1 | ndb-restore --print-data -)" = $'t\t7' ]
  done
  for format in oldgnu gnu pax; do
    [ "$(tar -C "$DIR" --format=$format -c "$LONG" | ndb-restore --print-data -)" = $'t\t7' ]
  done
  [ "$(tar -C "$DIR" --format=ustar -c "$LONG/BACKUP-1" | ndb-restore --print-data -)" = $'t\t7' ]
  [ "$(tar -C "$DIR" --format=pax --pax-option=comment=global -c "$LONG" | ndb-restore --print-data -)" = $'t\t7' ]
}

@test "a damaged pax header, or a file that is cut off, gets one sentence" {
  tar -C "$DIR" --format=pax -cf "$DIR/pax.tar" "$LONG"/BACKUP-1/part.1.0
  head -c 1600 "$DIR/pax.tar" >"$DIR/cut.tar"
  run ndb-restore --print-data "$DIR/cut.tar"
  [[ $status -eq 1 && $output == *"is cut off within '$LONG/BACKUP-1/part.1.0'" ]]
  printf 999 | dd of="$DIR/pax.tar" bs=1 seek=512 conv=notrunc status=none
  run ndb-restore --print-data "$DIR/pax.tar"
  [[ $status -eq 1 && $output == *'an extended header cannot be read' ]]
}
