# shellcheck shell=bash
# For the tests of backups in a remote, $REMOTE. Load ../cli/cluster and live first.

# Whatever store or keys the caller has, rclone sees none of them.
start_with_remote() {
  unset "${!RCLONE_@}" "${!AWS_@}"
  DEFAULTS=TimeBetweenGlobalCheckpoints=200 start_cluster 1 2
  load_rows 1000
  REMOTE=$DIR/bucket SPOOL=$DIR/spool
  export RCLONE_CONFIG=$DIR/rclone.conf TMPDIR=$DIR
  touch "$RCLONE_CONFIG"
  set -o pipefail
}
finish_with_remote() {
  end_ours KILL "$DIR"/*/ARCHIVE/archiver.pid
  [ ! -d "$DIR/new" ] || ndb-sandbox destroy --dir="$DIR/new"
  finish
}

backup() { ndb-mgm backup "$@" --remote="$REMOTE"; }
archive() { ndb-mgm backup archive "$@" --to="$SPOOL" --remote="$REMOTE" 3>&-; }
restore() { ndb-restore --quiet --remote="$REMOTE" "$@"; }
rows() { ndb-sql --format=csv -e "SELECT * FROM $1" | sort; }
check_says() { [[ $(ndb-mgm check) == *"$1"* ]]; }
kept_are() { [ "$(ndb-mgm backup list --format=json | jq -r '[.backups[] | select(.state == "done").id] | sort | join(" ")')" = "$1" ]; }
kill_archiver() {
  end_ours KILL "$SPOOL/ARCHIVE/archiver.pid"
  until_true flock -n "$SPOOL/ARCHIVE/archiver.pid" true
}
# Prints a second that follows all commits so far, once the remote has passed it.
uploaded_second() {
  local second
  reaches() { [ "$(archive status --format=json | jq .time_s)" -ge "$1" ]; }
  PATIENCE=120 until_true reaches $(($(date +%s) + 1)) || return 1
  second=$(($(date +%s) + 1))
  PATIENCE=120 until_true reaches "$second" && echo "$second"
}
lose_the_site() {
  kill_all node1 node2 mgmd
  rm -rf "$SPOOL" "$DIR"/ndb_* "$DIR/BACKUP"
  NDB_CONNECTSTRING=$(ndb-sandbox start --dir="$DIR/new" --nodes=1 --format=json 3>&- | jq -er .connectstring)
  export NDB_CONNECTSTRING
}
ends_with() { # STATUS TEXT WORDS..
  local said code=0
  said=$("${@:3}" 2>&1) || code=$?
  echo "$code: $said"
  [[ $code -eq $1 && $said == *"$2"* ]]
}
