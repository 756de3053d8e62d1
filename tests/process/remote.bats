#!/usr/bin/env bats
# Backups and the archive in a remote, which is a directory here, and what `ndb-mgm check` says about them.
load ../cli/cluster
load live
load remote

setup() { start_with_remote; }
teardown() { finish_with_remote; }

@test "an empty cluster returns to a chosen second from the remote alone, although the spool was lost before" {
  export NDB_BACKUP_PASSPHRASE='open sesame'
  archive start --lag=1 --encrypt --compress=none
  backup start --wait --encrypt --compress=none
  backup fetch --format=json | jq -e '.changed | not'
  ndb-sql -e "ALTER TABLE t ADD secret_column INT" -e "UPDATE t SET word = 'secret-word' WHERE id % 3 = 0"
  uploaded_second
  kill_archiver
  rm -r "$SPOOL"
  find "$REMOTE" -type f -exec md5sum {} + >"$DIR/sums"
  ndb-sql -e 'DELETE FROM t WHERE id % 7 = 0' -e 'DROP TABLE bank'
  ends_with 1 'it is encrypted' archive start
  archive start --lag=1 --encrypt
  rows t >"$DIR/then"
  second=$(uploaded_second)
  ndb-sql -e 'DELETE FROM t WHERE id > 10'
  backup start --wait --encrypt
  ndb-sql -e 'DELETE FROM t WHERE id > 5'
  archive stop
  md5sum --check --quiet "$DIR/sums"
  ends_with 1 '' grep -rl 'secret.[wc]' "$REMOTE"
  lose_the_site

  backup verify 1 -c "127.0.0.1:$PORT" | grep 'the archive continues it'
  restore --print-config | diff - "$DIR/config.ini"
  NDB_BACKUP_PASSPHRASE='' ends_with 1 encrypted restore --print-config
  old=$(ls "$REMOTE")
  backup start --wait
  ends_with 1 'choose one with --cluster' restore --to-epoch=latest
  ends_with 1 'precedes the backup' restore --to-time=@1000
  restore --to-time="@$second" --format=json | jq -e '.backup == 1 and [.tables[].table] == ["t"]'
  rows t | cmp - "$DIR/then"
  restore --cluster="$old" --to-epoch=latest --rename=t:last --format=json | jq -e '.backup == 2 and .rows == 5'
  [ -z "$(find "$DIR" -name 'ndb-download.*')" ]
}

@test "wrong places, and truncated or foreign backups, are refused before anything is written" {
  cd "$DIR"
  ends_with 2 'no URL' ndb-mgm backup archive start --to=store://bucket/x
  for wrong in store://bucket bucket/x; do REMOTE=$wrong ends_with 2 NAME:PATH backup list; done
  REMOTE=:local,key=x:b ends_with 2 rclone.conf restore
  ends_with 2 --wait backup start
  REMOTE=unknown:bucket ends_with 1 'config file' archive start
  ends_with 1 'the package rclone' env PATH="$BIN" ndb-mgm backup list --remote="$REMOTE"
  ends_with 1 'no such backup' restore
  REMOTE=$DIR/config.ini/x ends_with 1 'backup fetch 1' backup start --wait
  backup fetch 1
  backup start --wait
  ndb-sql -e 'DROP TABLE t'
  tar=$(echo "$REMOTE"/*/backups/*-2.tar)
  size=$(stat -c %s "$tar")
  truncate -s $((size / 2)) "$tar"
  ends_with 1 'bytes instead of' restore
  ends_with 1 'bytes instead of' backup verify
  ends_with 1 '' ndb-restore "$tar"
  backup prune --keep=1 --format=json | jq -e '.changed | not'
  cp "$REMOTE"/*/backups/*-1.tar "$tar"
  truncate -s "$size" "$tar"
  ends_with 1 'does not match its manifest' restore
  ends_with 1 'no such table' rows t
  restore --backupid=1 --format=json | jq -e '.rows == 1000'
}

@test "while the store fails, the spool keeps all and check warns; pruning keeps what the backups need" {
  archive start --lag=1
  backup start --wait
  folder=$(echo "$REMOTE"/*/archive)
  mv "$folder" "$DIR/away" && touch "$folder"
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  until_true check_says "the archive in '$REMOTE' is"
  ndb-mgm metrics | grep '^ndb_archive_late{.*} 1'
  ends_with 3 'far behind' archive status
  ends_with 3 'lacks the last changes' archive stop
  ndb-mgm backup archive start --to="$SPOOL" --lag=1 3>&-
  ndb-sql -e 'DELETE FROM t WHERE id > 800'
  backup start --wait
  ndb-mgm backup prune --keep=1 --to="$SPOOL"
  kill_archiver
  rm "$folder" && mv -T "$DIR/away" "$folder"
  archive start --lag=1
  backup start --wait --table=bank
  ndb-sql -e 'DELETE FROM t WHERE id > 700'
  archive stop
  restore --backupid=1 --to-epoch=latest --dry-run --format=json | jq -e '.rows == 700'

  segments=("$folder"/0*)
  # How many segments precede the backup depends on timing. A name is the epoch that its segment follows.
  epoch=$(backup list --format=json | jq -e '.backups[] | select(.id == 1).epoch')
  for segment in "${segments[@]}"; do
    name=${segment##*/}
    if ((10#${name%%[!0-9]*} <= epoch)); then needed=$segment; fi
  done
  truncate -s 10 "$needed"
  ends_with 1 'has a gap' restore --backupid=1 --to-epoch=latest
  ends_with 3 'has a gap' backup verify 1
  ends_with 0 'would remove backup 1 and' backup prune --keep=1 --dry-run
  ends_with 0 'removed backup 1 and' backup prune --keep=1
  backup list --format=json | jq -e '[.backups[].id] == [3, 2]'
  [[ ! -e ${segments[0]} && $(find "$REMOTE"/*/backups -type f | wc -l) -eq 6 ]]
  rm -r "$SPOOL"
  archive start
  archive stop
  restore --to-epoch=latest --dry-run --format=json | jq -e '.backup == 2 and .rows == 700'
}

@test "a restore follows one chain through the segments of two archivers" {
  archive start --lag=1
  SPOOL=$DIR/second archive start --lag=2
  backup start --wait
  start_traffic
  traffic_goes_on
  uploaded_second
  kill_archiver
  traffic_goes_on
  prove
  SPOOL=$DIR/second archive stop
  restore --to-epoch=latest --table=t --rename=t:copy
  cmp <(rows t) <(rows copy)
}

@test "a dead archiver and a backup without a part are reported, also after a restart of the management server" {
  ndb-mgm check
  archive start --lag=1
  ndb-mgm backup start --wait
  kill_archiver
  kill_all mgmd
  rm "$DIR"/BACKUP/BACKUP-1/part.2.*
  page=$(free_port)
  mgmd_again --metrics-address="127.0.0.1:$page"
  page_says() { [[ $(printf 'GET / HTTP/1.0\r\n\r\n' | nc 127.0.0.1 "$page") == *"$1"* ]]; }
  for sentence in 'has not reported for' 'backup 1 lacks parts; check the files of node 2'; do
    until_true check_says "$sentence"
    [[ $(ndb-mgm why) == *"$sentence"* ]]
    until_true page_says "$sentence" # the server keeps a page for a moment
  done
  [[ $(ndb-mgm metrics) == *'ndb_backup_last_missing_nodes 1'*"ndb_archiver_up{directory=\"$SPOOL\"} 0"* ]]
  ndb-mgm backup archive stop --to="$SPOOL/"
  ndb-mgm backup start --wait
  until_true ndb-mgm check
  truncate -s -1 "$DIR"/BACKUP/BACKUP-2/part.1.0
  until_true check_says 'backup 2 lacks parts'
}

@test "an archiver also reports to the management servers that its connect string leaves out" {
  port=$(free_port)
  printf '[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$port" "$DIR" >>"$DIR/config.ini"
  ndb-config apply "$DIR/config.ini" --accept-warnings
  ndb-mgmd -f "$DIR/config.ini" --configdir="$DIR" --ndb-nodeid=11 --nodaemon >"$DIR/mgmd11.log" 2>&1 3>&- &
  echo $! >"$DIR/mgmd11.started"
  archive start --lag=1
  knows() { ndb-mgm show --format=json -c "127.0.0.1:$port" | jq -e ".recovery.archivers | length == $1"; }
  until_true knows 1
  archive stop
  until_true knows 0
}

@test "a quiet second can be restored; a remote without a backup and a truncated last segment are reported" {
  archive start --lag=1
  ndb-mgm backup start --wait
  until_true check_says 'has no full backup'
  backup fetch
  until_true ndb-mgm check
  second=$(uploaded_second)
  uploaded_second
  uploaded_second
  kill_archiver
  restore --to-time="@$second" --dry-run
  segments=("$REMOTE"/*/archive/0*)
  truncate -s 10 "${segments[-1]}"
  ends_with 3 'has a gap' backup verify
  ends_with 0 'is truncated' restore --to-epoch=latest --dry-run
}
