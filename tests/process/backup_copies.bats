#!/usr/bin/env bats
# Backups on hosts without shared storage: their copies, a mount that is missing, the job after a boot, and rehearsals.
load ../cli/cluster
load live
load remote
load hosts

teardown() { finish_with_remote; }

@test "the nightly job keeps each part on two of three replicas, and either copy serves" {
  REPLICAS=3 DEFAULTS=MaxNoOfExecutionThreads=4 start_on_hosts 1 2 3
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, bytes VARBINARY(4000))' \
    -e 'INSERT INTO wide SELECT id, randomblob(4000) FROM t' # parts of several pieces
  ndb-mgm backup start --wait
  [ "$(holders_of BACKUP-1/part.1.0)" = 1 ]
  [ -z "$(ndb-mgm backup run --keep=1 2>&1)" ]
  [ "$(holders_of BACKUP-2/part.1.1), $(holders_of BACKUP-2/part.2.0), $(holders_of BACKUP-2/part.3.0)" = '1 2, 2 3, 1 3' ]

  flip "$HOSTS/1/BACKUP/BACKUP-2/part.1.0" 700
  truncate -s -1 "$HOSTS/2/BACKUP/BACKUP-2/part.2.0"
  hosts_restore
  ends_with 0 'is damaged on node 1, but its copy on node 2 is not' ndb-mgm backup verify
  ndb-mgm backup fetch --to="$DIR/2.tar"
  hosts_restore "$DIR/2.tar"
  ndb-mgm backup run 2
  cmp "$HOSTS"/{1,2}/BACKUP/BACKUP-2/part.1.0
  cmp "$HOSTS"/{2,3}/BACKUP/BACKUP-2/part.2.0

  ndb-mgm backup remove 2
  no_parts() { [ -z "$(find "$HOSTS" -name 'part.*')" ]; }
  until_true no_parts
}

@test "a member leaves only when the others have taken its part, and a failed copy keeps the backup before" {
  start_on_hosts 1 2
  NDB_BACKUP_PASSPHRASE=secret ndb-mgm backup start --wait --encrypt
  NDB_BACKUP_PASSPHRASE=secret ndb-mgm backup start --wait --encrypt
  mkdir "$HOSTS/1/BACKUP/BACKUP-2/part.2.0.new"
  touch "$HOSTS/1/BACKUP/BACKUP-2/part.2.0.new/obstacle"
  ends_with 3 'would not survive the loss of a node' ndb-mgm backup run 2 --keep=1
  kept_are '1 2'
  ends_with 1 'backup 2 would be lost' ndb-nodegroup remove 0 --node=2
  rm -r "$HOSTS"/1/BACKUP/BACKUP-*/part.2.0.new
  ends_with 0 'cannot be read without it' ndb-nodegroup remove 0 --node=2 --wait # backup 1
  lose_host 2
  NDB_BACKUP_PASSPHRASE=secret hosts_restore "$HOSTS" --backupid=2
}

@test "a backup counts if the data nodes share its directory, although this host does not see it" {
  start_on_hosts 1 2
  mount_on 1 2
  cd "$HOSTS"
  [ -z "$(ndb-mgm backup run --to="$MOUNT" 2>&1)" ]
  ends_with 0 'backup 1 can be restored: 1,000 rows' ndb-mgm backup rehearse

  rm 2/backups
  ends_with 0 'has every host mounted' ndb-mgm backup start --wait --to="$MOUNT"
  ndb-mgm backup fetch --to="$DIR/2.tar"
  hosts_restore "$DIR/2.tar"
}

@test "the job with a remote needs no shared directory" {
  start_on_hosts 1 2
  mount_on
  REMOTE=$DIR/bucket
  for _ in 1 2; do [ -z "$(backup run --to="$MOUNT" --keep=1 2>&1)" ]; done
  kept_are 2
  ndb-mgm check
  ends_with 0 'backup 2 can be restored: 1,000 rows' backup rehearse
}

@test "a backup does not count if every data node has lost the mount" {
  start_on_hosts 1 2
  mount_on 1 2
  ndb-mgm backup run --to="$MOUNT"
  mkdir "$DIR/bare"
  for id in 1 2; do ln -sfT "$DIR/bare" "$HOSTS/$id/backups"; done
  ends_with 1 'backup 2 is not in the directory that has backup 1' ndb-mgm backup run --to="$MOUNT" --keep=1
  kept_are '1 2'
}

@test "a group is dropped with its parts of the newest backup, although a member of another group is down" {
  start_on_hosts 1 2 3 4
  ndb-mgm backup start --wait
  ndb-reorg start --all --drain=1 --wait
  ndb-mgm stop 2 --wait
  ndb-nodegroup drop 1
  [ "$(holders_of BACKUP-1/part.4.0)" = '1 4' ]
  for id in 3 4; do ndb-mgm stop $id --wait && rm -r "${HOSTS:?}/$id"; done
  hosts_restore
  ends_with 0 'one copy of backup 2' ndb-mgm backup run
}

@test "a backup that is made while a member is away spares the one before, and check asks for its copy" {
  start_on_hosts 1 2
  ndb-mgm backup expect --keep=1
  ndb-mgm backup run
  ndb-mgm stop 2 --wait
  ends_with 0 'one copy of backup 2' ndb-mgm backup run
  kept_are '1 2'
  start_on_host 2
  await_sync
  until_true ends_with 1 'backup 2 has parts only on node 1' ndb-mgm check
  ndb-mgm backup run 2
  kept_are 2
  until_true ndb-mgm check
  lose_host 1
  until_true hosts_restore
}

@test "a spare that replaces a lost member gets the copies that this one has held, too" {
  start_on_hosts 1 2
  ndb-mgm backup run
  ndb-config --print-config-ini >next.ini
  printf '\n[ndbd]\nNodeId=3\nHostName=127.0.0.1\nDataDir=%s\nSpare=1\n' "$HOSTS/3" >>next.ini
  ndb-config apply next.ini
  start_on_host 3 --initial
  ndb-mgm wait 3 --timeout=60
  lose_host 2
  ndb-mgm wait 2 --state=down --timeout=60
  ndb-converge --replace=2
  [ "$(holders_of BACKUP-1/part.1.0), $(holders_of BACKUP-1/part.2.0)" = '1 3, 1 3' ]
}

@test "the job of the timer waits for a cluster that is starting after a power cut" {
  start_on_hosts 1 2
  kill_all node1 node2 mgmd
  read -ra job < <(sed -n 's,^ExecStart=/usr/bin/\(.*\) \$.*,\1,p' "$BATS_TEST_DIRNAME/../../debian/ndb-server.ndb-backup.service")
  ends_with 5 'no management server answers' "${job[@]}" --timeout=1
  "${job[@]}" >"$DIR/job.log" 2>&1 3>&- &
  echo $! >"$DIR/job.started"
  mgmd_again
  for id in 1 2; do start_on_host $id; done
  PATIENCE=120 ended_with job 0
  ndb-mgm backup verify
}

sandboxes() { find "$DIR" -maxdepth 1 -name 'ndb-rehearsal.*'; }

@test "a rehearsal restores an encrypted backup and its archive, and leaves the cluster and this host as they were" {
  start_on_hosts 1 2
  ends_with 1 'no such backup' ndb-mgm backup rehearse
  printf 'connectstring = "%s"\n' "$NDB_CONNECTSTRING" >ndb.toml
  echo secret >passphrase
  ndb-mgm backup archive start --to=spool --encrypt --password-file=passphrase 3>&-
  ndb-mgm backup run --encrypt --password-file=passphrase
  ndb-sql -e 'DELETE FROM t WHERE id > 900' -e 'CREATE TABLE later (id INT PRIMARY KEY)' -e 'INSERT INTO later VALUES (1)'
  ndb-mgm backup archive stop --to=spool
  ndb-sql -e 'DROP TABLE later'
  ends_with 2 'is encrypted' ndb-mgm backup rehearse
  ends_with 0 'would restore backup 1 and its archive' ndb-mgm backup rehearse --password-file=passphrase --dry-run
  ndb-mgm check

  NDB_BACKUP_PASSPHRASE=secert ends_with 1 'the rehearsal has failed' ndb-mgm backup rehearse
  ends_with 1 'the rehearsal of backup 1' ndb-mgm check
  ndb-mgm metrics | grep -x 'ndb_backup_rehearsal_failed 1'
  ndb-mgm backup rehearse --password-file=- --format=json <passphrase | jq -e '.archive and .rows == 901'
  ndb-mgm check
  ends_with 1 later ndb-sql -e 'SELECT * FROM later'
  [ -z "$(sandboxes)" ]
}

@test "a rehearsal that is interrupted removes its sandbox, and counts as no failure" {
  start_with_remote
  backup run
  mkdir "$DIR/bin"
  cat >"$DIR/bin/rclone" <<END
#!/bin/bash
if [ -n "\$NDB_SANDBOX" ]; then
  echo \$\$ >"$DIR/rclone.started"
  exec sleep 120
fi
exec $(command -v rclone) "\$@"
END
  chmod +x "$DIR/bin/rclone"
  PATH=$DIR/bin:$PATH ndb-mgm backup rehearse --remote="$REMOTE" >"$DIR/rehearsal.log" 2>&1 3>&- &
  echo $! >"$DIR/rehearsal.started"
  PATIENCE=120 until_true test -s "$DIR/rclone.started"
  mapfile -t servers < <(head -qn 1 "$(sandboxes)"/ndb-sandbox.*/*.pid)
  [ "${#servers[@]}" -eq 2 ]
  kill "$(cat "$DIR/rehearsal.started")"
  ended_with rehearsal 130
  [ -z "$(sandboxes)" ]
  has_ended() { ! ours "$1"; }
  for pid in "${servers[@]}"; do until_true has_ended "$pid"; done
  ndb-mgm check
}

# bats test_tags=long
@test "a rehearsal has room for the Disk Data rows of all node groups" {
  start_on_hosts 1 2 3 4
  ndb-sql -e "CREATE TABLESPACE small ADD DATAFILE 'small.dat' INITIAL_SIZE 32M" \
    -e 'CREATE TABLE wide (id INT PRIMARY KEY, bytes VARBINARY(8000)) TABLESPACE small STORAGE DISK'
  for round in 0 1 2 3; do ndb-sql -e "INSERT INTO wide SELECT id + 1000 * $round, randomblob(8000) FROM t"; done
  ndb-mgm backup run
  ends_with 0 'backup 1 can be restored: 5,000 rows' ndb-mgm backup rehearse
}

@test "a rehearsal is refused on a small disk" {
  unshare -rm true || skip "needs namespaces"
  start_with_remote
  ndb-mgm backup run
  mkdir "$DIR/small"
  # shellcheck disable=SC2016
  TMPDIR=$DIR/small ends_with 1 'no room to rehearse backup 1' \
    unshare -rm sh -c 'mount -t tmpfs -o size=64m none "$TMPDIR" && ndb-mgm backup rehearse'
  ndb-mgm check
}
