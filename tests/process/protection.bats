#!/usr/bin/env bats
# "OK" means that a restore would work: `ndb-mgm check` against real restores and writes.
load ../cli/cluster
load live
load remote
load hosts

teardown() { finish_with_remote; }

# The management server after nothing, a restart, or the loss of its files.
disturb() {
  [ "$1" != nothing ] || return 0
  kill_all mgmd
  if [ "$1" = replacement ]; then
    MGM_DIR=$(mktemp -d -p "$DIR") mgmd_again --join
  else
    mgmd_again
  fi
  until_true has_generation
}
check_ends_with() { ends_with "$1" "$2" ndb-mgm check >"$DIR/said"; }
reached() { restore --to-epoch=latest --dry-run --format=json | jq -r '.time_s // "nothing"'; }
named() { ndb-mgm check --format=json | jq -r '[.restore_points[] | select(.is_remote).time_s][0] // "nothing"'; }
restore_agrees() { [ "$(named)" = "$(reached 2>/dev/null)" ]; }
write_fails() { ! timeout 5 ndb-sql --durable -e 'UPDATE t SET n = n + 1'; }

protect() {
  start_with_remote
  archive start --lag=4
  backup expect --archive="$REMOTE" --max-age=1h
  [ -z "$(ndb-mgm backup run 2>&1)" ]
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  PATIENCE=120 until_true check_ends_with 0 "and the archive in '$REMOTE'" || { cat "$DIR/said" && false; }
}

lose_archiver() {
  protect
  kill_archiver
  backup verify || true # an upload may have been under way
  rm -r "$SPOOL"
}
lose_remote() {
  protect
  archive stop
  rm -r "$REMOTE"
  ends_with 1 'no such backup' backup verify
}
lose_backup() {
  protect
  ndb-mgm backup run
  archive stop
  printf spoilt | dd of="$(echo "$REMOTE"/*/backups/*-2.tar)" bs=1 seek=700 conv=notrunc
  ends_with 1 'backup 1 is intact' backup verify
}
lose_disk() {
  SHIM=$BATS_TEST_TMPDIR/shim
  mkdir "$SHIM"
  DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3' start_mgmd 1 2
  for id in 1 2; do LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$SHIM start_node $id --initial; done
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, n INT, word VARCHAR(1000))'
  seq -f '%g,0,x' 1000 | ndb-import --table=t --quiet
  echo /checkpoint. >"$SHIM/next" && mv "$SHIM/next" "$SHIM/full"
  is_full() { ! timeout 5 ndb-sql -e 'UPDATE t SET word = hex(randomblob(450))' && check_says 'cannot take writes'; }
  PATIENCE=120 until_true is_full
}
# A reader of the feed stays connected while its certificate is replaced by one that has expired.
lose_certificate() {
  CA=$BATS_TEST_TMPDIR/ca
  ndb-cert init --dir="$CA"
  ndb-cert node 1 2 10 --host=127.0.0.1 --dir="$CA"
  for name in admin client; do ndb-cert client $name --role=operator --dir="$CA"; done
  export NDB_TLS_SEARCH_PATH=$CA/admin MGMD_OPTIONS=--ndb-tls-search-path=$CA
  start_mgmd 1 2
  for id in 1 2; do start_node $id --initial --ndb-tls-search-path="$CA"; done
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, n INT)'
  NDB_TLS_SEARCH_PATH=$CA/client ndb-changes --follow >"$DIR/changes" 2>&1 3>&- &
  echo $! >"$DIR/changes.started"
  is_followed() { ndb-sql -e "INSERT INTO t VALUES ($RANDOM$RANDOM % 2000000000, 0)" && grep -q insert "$DIR/changes"; }
  until_true is_followed
  ndb-mgm check
  ndb-cert renew client --within=4000 --days=0 --dir="$CA"
}
client_cannot_write() { NDB_TLS_SEARCH_PATH=$CA/client write_fails; }

lose_mount() {
  start_on_hosts 1 2
  mount_on 1 2
  ndb-mgm backup expect --to="$MOUNT" --keep=1
  ndb-mgm backup run
  rm "$HOSTS/2/backups"
  ends_with 1 'has every host mounted' ndb-mgm backup run
  ends_with 0 'backup 2 does not count' ndb-mgm backup prune --keep=1 --to="$MOUNT"
  kept_are '1 2'
}
only_the_first_restores() {
  ends_with 1 'is not complete' ndb-restore "$MOUNT" --backupid=2 --dry-run
  hosts_restore "$MOUNT" --backupid=1
}
lose_node_disk() {
  start_on_hosts 1 2
  ndb-mgm backup expect --max-age=1h
  ndb-mgm backup run
  lose_host 2
  until_true check_says 'node 2 is down'
  until_true check_says 'a restore could reach'
  ndb-mgm backup verify
  start_on_host 2 --initial
  await_sync
}
# The backup has one copy of each part, and is not made again: it keeps the rows that are deleted after it.
lose_node_group() {
  start_on_hosts 1 2 3 4
  ndb-mgm backup expect --max-age=1h
  ndb-mgm backup start --wait
  ndb-mgm backup verify
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  ndb-config --print-config-ini | awk -v RS= -v ORS='\n\n' '!/NodeId=[34]\n/' >"$DIR/config.ini.new"
  mv "$DIR/config.ini.new" "$DIR/config.ini"
  ndb-converge "$DIR/config.ini" --allow-shrink
  for id in 3 4; do lose_host $id; done
  [ "$(holders_of BACKUP-1/part.3.0)" = '1 2' ]
  await_sync
}
lose_rehearsal() {
  protect
  archive stop
  ndb-mgm backup rehearse --format=json | jq -e '.archive and .rows == 900'
  flip "$(echo "$REMOTE"/*/backups/*-1.tar)" 700
  ends_with 1 'the rehearsal has failed' ndb-mgm backup rehearse
}
restore_fails() { ! restore --to-epoch=latest --dry-run; }

# A row: what is lost, the status and the words of the check, and what a real restore or write shows.
LOSSES='
archiver    | 1 | has not reported for                | restore_agrees
remote      | 1 | no backup of all tables could be    | restore_agrees
backup      | 1 | backup 2 is damaged                 | restore_agrees
disk        | 2 | cannot take writes                  | write_fails
certificate | 1 | has expired                         | client_cannot_write
mount       | 1 | backup 2 lacks parts                | only_the_first_restores
node_disk   | 0 | a restore could reach               | hosts_restore
node_group  | 0 | a restore could reach               | hosts_restore
rehearsal   | 1 | the rehearsal of backup 1           | restore_fails'

cross() {
  local status words proof
  IFS='|' read -r _ status words proof < <(grep "^$1 " <<<"$LOSSES" | sed 's/ *| */|/g')
  "lose_$1"
  for event in nothing restart replacement; do
    disturb $event
    until_true check_ends_with "$status" "$words" || { cat "$DIR/said" && false; }
    $proof
  done
}

@test "every management server knows of a lost archiver" { cross archiver; }
@test "every management server knows of a lost remote" { cross remote; }
@test "every management server knows of a damaged backup" { cross backup; }
@test "every management server knows of full disks" { cross disk; }
@test "every management server knows of a connected client whose certificate has expired" { cross certificate; }
@test "every management server knows of a host without the mount, and the last good backup stays" { cross mount; }
@test "every management server knows that the nightly backup has survived a node's disk" { cross node_disk; }
@test "every management server knows that the newest backup has survived a shrink" { cross node_group; }
@test "every management server knows of a failed rehearsal" { cross rehearsal; }

steps() { python3 -B "$BATS_TEST_DIRNAME/protection_steps.py" "$1" "$2" "$REMOTE" "$SPOOL" 3>&-; }

@test "after random steps, a restore reaches the time that the check names" {
  start_with_remote
  steps 1 10
}

# bats test_tags=long
@test "so it does after many more" {
  start_with_remote
  steps "${SEED:-2}" "${STEPS:-200}"
}

@test "a failed upload, a partial backup and an old one are no good backups" {
  start_with_remote
  last() { ndb-mgm metrics | awk '$1 == "ndb_backup_last_success_timestamp_seconds" { print $2 }'; }
  REMOTE=$DIR/config.ini/x ends_with 1 'cannot' backup run
  ndb-mgm backup start --wait --table=t
  [ "$(last)" = 0 ]
  check_ends_with 0 'backup 1 is not in'
  backup expect --max-age=1h --keep=1 --format=json | jq -e .changed
  ends_with 0 'nothing to do' backup expect --max-age=1h --keep=1
  ends_with 2 duration backup expect --max-age=soon
  check_ends_with 1 'could be restored from'
  backup start --wait
  check_ends_with 1 'has been verified'
  ends_with 0 'and then keep 1' ndb-mgm backup run --dry-run
  ndb-mgm backup run
  check_ends_with 0 'a restore could reach'
  [ "$(last)" -gt 0 ]
  backup list --format=json | jq -e '[.backups[].id] == [4]'
  backup expect --max-age=1
  until_true check_ends_with 1 'the newest verified backup'
  ndb-mgm metrics | grep -x 'ndb_backup_overdue 1'
  ndb-mgm backup expect none
  ndb-mgm check
}

@test "the check names no archive that pruning has shortened" {
  start_with_remote
  mkdir "$SPOOL"
  continued() { ndb-mgm check --format=json | jq -e "[.restore_points[] | select(.place == \"\").archive != \"\"] == [$1]"; }
  ndb-mgm backup archive start --lag=1 --to="$SPOOL" 3>&-
  ndb-mgm backup start --wait
  for _ in 1 2; do # each start begins a segment
    ndb-mgm backup archive stop --to="$SPOOL"
    ndb-sql --durable -e 'UPDATE t SET n = n + 1 WHERE id = 1'
    ndb-mgm backup archive start --lag=1 --to="$SPOOL" 3>&-
  done
  continued true
  ndb-mgm backup run --keep=1 --to="$SPOOL"
  continued false
}

@test "pruning keeps the last intact backup, also without its passphrase, and remove warns of it" {
  start_with_remote
  for _ in 1 2; do NDB_BACKUP_PASSPHRASE=secret ndb-mgm backup start --wait --encrypt; done
  printf spoilt | dd of="$DIR/BACKUP/BACKUP-2/part.1.0" bs=1 seek=700 conv=notrunc
  ends_with 0 'backup 2 does not count' ndb-mgm backup prune --keep=1
  ends_with 0 'is the last backup that can be restored' ndb-mgm backup remove 1 --dry-run
  cp "$DIR"/BACKUP/BACKUP-2/part.{2,1}.0
  ends_with 0 'backup 2 does not count' ndb-mgm backup prune --keep=1
  for _ in 3 4; do NDB_BACKUP_PASSPHRASE=secret ndb-mgm backup start --wait --encrypt; done
  printf spoilt | dd of="$DIR/BACKUP/BACKUP-4/part.1.0" bs=1 seek=700 conv=notrunc
  for id in 1 4; do backup fetch $id; done
  ends_with 0 'backup 4 does not count' backup prune --keep=1
  NDB_BACKUP_PASSPHRASE=secret ndb-mgm backup verify 1
  NDB_BACKUP_PASSPHRASE=secret restore --backupid=1 --dry-run
}

@test "lost segments and damaged copies are uploaded again, and a restore says what it leaves out" {
  start_with_remote
  cd "$DIR"
  ndb-mgm backup archive start --lag=1 --to="$SPOOL" --remote=./bucket 3>&-
  cd /
  backup run
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  archive stop
  [ -z "$(find "$REMOTE" -perm /o+rwx)" ]
  ends_with 0 'the archive has later commits' restore --dry-run
  rm "$REMOTE"/*/archive/0*
  printf spoilt | dd of="$(echo "$REMOTE"/*/backups/*-1.tar)" bs=1 seek=700 conv=notrunc
  ndb-mgm backup archive start --to="$SPOOL" 3>&-
  archive stop
  ends_with 0 'uploaded again' backup fetch 1
  restore --to-epoch=latest --dry-run --format=json | jq -e '.rows == 900'
  restore_agrees
}

@test "one refused request fails nothing, and one unreadable backup hides no other" {
  start_with_remote
  mkdir "$DIR/bin"
  cat >"$DIR/bin/rclone" <<END
#!/bin/bash
if [ "\$1" = rcat ] && mkdir "$DIR/refused" 2>/dev/null; then exit 1; fi
if [ "\$1" != copy ]; then exec $(command -v rclone) "\$@"; fi
paths=\$(cat)
grep -v -- '-1\.json' <<<"\$paths" | $(command -v rclone) "\$@" && [[ \$paths != *-1.json* ]]
END
  chmod +x "$DIR/bin/rclone"
  PATH=$DIR/bin:$PATH
  backup start --wait
  backup start --wait
  [ -d "$DIR/refused" ]
  ends_with 0 'backup 2 can be restored' restore --dry-run
}

@test "a restore gets past a damaged backup in a directory, whose files keep their owner" {
  start_with_remote
  TO=$DIR/shared
  mkdir "$TO"
  if [ "$(id -u)" -eq 0 ]; then chmod 755 "$DIR" && chown nobody "$TO"; fi
  ndb-mgm backup archive start --lag=1 --to="$TO" 3>&-
  for _ in 1 2; do ndb-mgm backup run --to="$TO"; done
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  [ -z "$(find "$TO/ARCHIVE" ! -user "$(stat -c %U "$TO")")" ]
  ndb-mgm backup archive stop --to="$TO"
  mv "$TO/BACKUP-2/part.1.0" "$DIR"
  ends_with 1 'backup 1 is intact' ndb-mgm backup verify
  mv "$DIR/part.1.0" "$TO/BACKUP-2"
  printf spoilt | dd of="$TO/BACKUP-2/part.1.0" bs=1 seek=700 conv=notrunc
  ends_with 1 'backup 1 is intact' ndb-mgm backup verify
  time_s=$(ndb-mgm check --format=json | jq -e '.restore_points[0] | select(.backup == 1).time_s')
  ndb-restore "$TO" --to-epoch=latest --dry-run --format=json | jq -e ".backup == 1 and .rows == 900 and .time_s == $time_s"
  rm -r "$TO/ARCHIVE"
  ndb-mgm backup archive stop --to="$TO"
  ndb-mgm check --format=json | jq -e '.restore_points[0].archive == ""'
}

@test "the nightly job reads the archive since the backup before, and mends it" {
  start_with_remote
  archive start --lag=1
  backup run
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  uploaded_second
  segments=("$REMOTE"/*/archive/0*)
  printf spoilt | dd of="${segments[-2]}" bs=1 seek=100 conv=notrunc
  ends_with 0 'uploaded again' backup run
  archive stop
  restore --backupid=1 --to-epoch=latest --dry-run --format=json | jq -e '.rows == 900'
  truncate -s 50 "$REMOTE"/*/backups/*-2.config
  ends_with 0 '[ndb_mgmd]' restore --print-config
  rm "$REMOTE"/*/archive/definitions.*
  SPOOL=$DIR/second archive start
  SPOOL=$DIR/second archive stop
}

@test "a host without the store's keys loses nothing, and a restore mentions an archive that it cannot read" {
  start_with_remote
  printf '[store]\ntype = alias\nremote = %s\n' "$REMOTE" >"$RCLONE_CONFIG"
  REMOTE=store:ndb
  NDB_BACKUP_PASSPHRASE=secret archive start --lag=1 --encrypt
  ndb-mgm backup start --wait
  uploaded_second # only then is there a segment to verify behind that backup
  ends_with 1 'cannot verify the archive' backup run 1
  NDB_BACKUP_PASSPHRASE=secret backup run
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  archive stop
  RCLONE_CONFIG=/dev/null ends_with 1 'config file' backup verify
  check_ends_with 0 "and the archive in '$REMOTE'"
  ends_with 0 'may have later commits' restore --dry-run
}

@test "an archiver keeps up with a store that takes longer for a request than its lag" {
  start_with_remote
  mkdir "$DIR/bin"
  cat >"$DIR/bin/rclone" <<END
#!/bin/bash
for _ in {1..600}; do [ -e "$DIR/hangs" ] && sleep 0.1; done
exec $(command -v rclone) "\$@"
END
  chmod +x "$DIR/bin/rclone"
  PATH=$DIR/bin:$PATH archive start --lag=1
  touch "$DIR/hangs"
  before=("$SPOOL"/ARCHIVE/after.*)
  for id in {1..8}; do ndb-sql --durable -e "DELETE FROM t WHERE id = $id" && sleep 0.6; done
  after=("$SPOOL"/ARCHIVE/after.*)
  rm "$DIR/hangs"
  ((${#after[@]} - ${#before[@]} <= 3))
}

@test "a stray part, a ruined copy and a removed backup mislead nobody" {
  start_with_remote
  TO=$DIR/shared
  for _ in 1 2; do ndb-mgm backup start --wait --to="$TO"; done
  backup fetch 1
  cp "$TO/BACKUP-1/part.1.0" "$TO/BACKUP-2"
  ndb-restore "$TO" --to-epoch=latest --archive="$TO" --dry-run --format=json | jq -e '.backup == 1 and .rows == 1000'
  truncate -s -1 "$REMOTE"/*/backups/*-1.tar
  backup run --keep=1
  [ -z "$(find "$REMOTE" -name '*-1.*')" ]
  mv "$REMOTE" "$DIR/away" && touch "$REMOTE"
  backup expect
  run backup run
  check_says 'fetch 4'
  ndb-mgm backup remove 4
  [[ $(ndb-mgm check) != *fetch* ]]
}

@test "a start by root locks out neither the owner of a named directory nor a group" {
  [ "$(id -u)" -eq 0 ] || skip "needs root"
  NDB_INSECURE=1 start_with_remote # it admits nobody, the user
  mkdir "$DIR/bin" "$SPOOL" "$REMOTE"
  cp "$BIN/ndb-mgm" "$DIR/bin"
  printf '[store]\ntype = alias\nremote = %s\n' "$REMOTE" >"$RCLONE_CONFIG"
  chmod 755 "$DIR"
  as_nobody() {
    setpriv --reuid=nobody --regid=nogroup --clear-groups env HOME=/nonexistent TMPDIR=/tmp "$DIR/bin/ndb-mgm" \
      backup archive "$@" --to="$SPOOL" --remote=store:ndb 3>&-
  }
  for owner in nobody root; do
    rm -rf "${SPOOL:?}"/* "${REMOTE:?}"/*
    chown "$owner:nogroup" "$SPOOL" "$REMOTE"
    chmod 775 "$SPOOL" "$REMOTE"
    REMOTE=store:ndb archive start --lag=1
    kill_archiver
    as_nobody start --lag=1
    ndb-sql --durable -e 'UPDATE t SET n = n + 1'
    as_nobody stop
  done
}

@test "the nightly job prunes nothing if the archive has another passphrase" {
  start_with_remote
  export NDB_BACKUP_PASSPHRASE=secret
  archive start --encrypt --lag=1
  ends_with 0 "see 'backup expect'" ndb-mgm backup run --encrypt
  backup expect --archive="$REMOTE" --keep=1
  ndb-mgm backup run --encrypt
  uploaded_second
  archive stop # so the archive does not reach the next backups
  for _ in tonight tomorrow; do
    NDB_BACKUP_PASSPHRASE=secert ends_with 1 'has another passphrase' ndb-mgm backup run --encrypt
  done
  restore --backupid=2 --dry-run
  printf '%s\n' new secret secert >"$DIR/changed"
  ndb-mgm backup run --encrypt --password-file="$DIR/changed"
  NDB_BACKUP_PASSPHRASE=new ndb-mgm backup run --encrypt # backups may have a passphrase of their own
  [ "$(backup list --format=json | jq -c '[.backups[].id]')" = '[6]' ]
}

nightly() { NDB_BACKUP_PASSPHRASE=$1 ndb-mgm backup run --encrypt --keep=1 "${@:2}"; }

@test "without an archive, the nightly job prunes nothing unless its passphrase opens every backup" {
  start_with_remote
  mkdir "$DIR/elsewhere"
  nightly secret
  ndb-mgm backup start --wait
  for _ in tonight tomorrow; do ends_with 1 'backup 1 has another passphrase' nightly secert; done
  ends_with 1 'backup 3 has another passphrase' nightly secret
  kept_are '1 2 3 4 5'
  for id in 3 4; do ndb-mgm backup remove $id; done
  nightly secret
  ends_with 1 'backup 6 has another passphrase' nightly secert --to="$DIR/elsewhere"
  ndb-mgm -e '2 stop'
  rm "$DIR"/BACKUP/BACKUP-6/part.2.* # else node 1 would serve it
  ends_with 0 'nothing was pruned, because backup 6 cannot be opened' nightly secert
  kept_are '6 7 8'
}

@test "a remote backup without its configuration still tells a mistyped passphrase" {
  start_with_remote
  nightly secret --remote="$REMOTE"
  ndb-mgm backup remove 1
  find "$DIR" -name '*.config' -path '*backups*' -print -delete | grep .
  ends_with 1 'backup 1 has another passphrase' nightly secert --remote="$REMOTE"
}

@test "a passphrase that does not open the archive prunes no clear backup" {
  start_with_remote
  NDB_BACKUP_PASSPHRASE=secret ndb-mgm backup archive start --to="$SPOOL" --encrypt --lag=1 3>&-
  ndb-mgm backup run --keep=1
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  until_true compgen -G "$SPOOL/ARCHIVE/after.*"
  ends_with 0 'nothing was pruned' nightly secert
  kept_are '1 2'
}

@test "the nightly job prunes nothing if an archive on this host has another passphrase" {
  start_with_remote
  export NDB_BACKUP_PASSPHRASE=secret
  ndb-mgm backup archive start --to="$SPOOL" --encrypt --lag=1 3>&-
  ndb-mgm backup run --encrypt --keep=1
  ndb-sql -e 'DELETE FROM t WHERE id > 900'
  until_true compgen -G "$SPOOL/ARCHIVE/after.*"
  NDB_BACKUP_PASSPHRASE=secert ends_with 1 'has another passphrase' ndb-mgm backup run --encrypt --keep=1
  ndb-mgm backup verify 1
}
