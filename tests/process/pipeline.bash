# Two clusters, and a pipeline between them. The source has two node groups' worth of nodes with two workers each; the
# target has one node.

setup() {
  load ../cli/cluster
  load live
  REPLICAS=1 MEMORY=64M start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=60
  TARGET=$NDB_CONNECTSTRING TARGET_DIR=$DIR
  MEMORY=64M DEFAULTS=$'ThreadConfig=ldm={count=2}\nFragmentLogFileSize=4M\nNoOfFragmentLogFiles=4\nHeartbeatIntervalDbDb=500' start_cluster 1 2 3:free 4:free
  SOURCE=$NDB_CONNECTSTRING
  set -o pipefail
}
teardown() {
  finish
  DIR=$TARGET_DIR finish
}

rows() { ndb-sql -c "$1" --format=tsv -e "SELECT * FROM $2" | sort; }
equal() { for table; do diff <(rows "$SOURCE" "$table") <(rows "$TARGET" "$table") >"$DIR/difference.log" || return 1; done; }
copy() { ndb-changes --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET" "$@"; }
follow() { # FROM TO NAME [OPTION..]
  ndb-changes -c "$1" --follow 2>>"$DIR/$3.log" 3>&- | ndb-apply -c "$2" "${@:4}" >>"$DIR/$3.log" 2>&1 3>&- &
  echo $! >"$DIR/$3.started"
}
