# shellcheck shell=bash
# Data nodes with a directory each, as on hosts of their own. Load ../cli/cluster, live and remote first.

# Every process finds this path in its own working directory. A link there stands for the mount.
MOUNT=/proc/self/cwd/backups

# start_on_hosts ID..: their directories are $HOSTS/ID; table `t` has 1000 rows.
start_on_hosts() {
  local id sections=
  unset "${!RCLONE_@}" "${!AWS_@}"
  HOSTS=$BATS_TEST_TMPDIR/hosts
  for id in "$@"; do sections+=$'\n[ndbd]\n'"NodeId=$id"$'\nHostName=127.0.0.1\n'"DataDir=$HOSTS/$id"$'\n'; done
  DEFAULTS=$'TimeBetweenGlobalCheckpoints=200\n'${DEFAULTS:-} EXTRA=$sections start_mgmd
  for id in "$@"; do start_on_host "$id" --initial; done
  await_sync
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, n INT NOT NULL, word VARCHAR(20))'
  load_rows 1000
  export RCLONE_CONFIG=$DIR/rclone.conf TMPDIR=$DIR
  touch "$RCLONE_CONFIG"
  set -o pipefail
}
start_on_host() {
  mkdir -p "$HOSTS/$1"
  cd "$HOSTS/$1" || return
  start_node "$@"
  cd "$DIR" || return
}
mount_on() {
  local id
  mkdir -p "$DIR/backups"
  for id in "$@"; do ln -sT "$DIR/backups" "$HOSTS/$id/backups"; done
}
lose_host() {
  kill_all "node$1"
  rm -r "${HOSTS:?}/$1"
}
holders_of() { (cd "$HOSTS" && echo */BACKUP/"$1" | sed 's,/[^ ]*,,g'); } # such as BACKUP-1/part.1.0

# A real restore of what the hosts have, beside the original table, gives 1000 rows.
hosts_restore() {
  ndb-restore --quiet "${1:-$HOSTS}" "${@:2}" --table=t --rename=t:back --format=json | jq -e '.written == 1000' || return
  ndb-sql -e 'DROP TABLE back'
}
