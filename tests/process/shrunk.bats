#!/usr/bin/env bats
# The change feed and the backups of a cluster that has grown by a node group and given it up again. The tests share the
# cluster, and run in their order.
load ../cli/cluster
load live

setup_file() {
  DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2 3:free 4:free
  load_rows 200
  ndb-mgm wait 3 4 --timeout=60
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  ndb-mgm backup start --wait --to="$DIR/shared"
  ndb-mgm backup start --wait
  BEFORE=$(ndb-changes --from=now | tail -n 1 | jq .epoch)
  export BEFORE
  ndb-sql -e 'UPDATE t SET n = 0'
  ndb-reorg start --all --drain=1 --wait
  ndb-nodegroup drop 1
  for node in 3 4; do ndb-mgm stop $node --wait; done
  ndb-sql -e 'DELETE FROM t WHERE id = 8'
}
teardown_file() { finish; }
setup() { set -o pipefail; }

deletes() { ndb-changes --table=t --timeout=20 "$@" | grep -c '"delete"'; }

@test "the oldest change that is left comes after those of stopped nodes; a reader that needs theirs names them" {
  [ "$(deletes)" -eq 1 ]
  ndb-changes --from="$BEFORE" --follow >/dev/null 2>"$DIR/reader.log" 3>&- &
  echo $! >"$DIR/reader.started"
  logged 'has left node group 1 .*; start the node, or disable it' "$DIR/reader.log"
  for node in 3 4; do ndb-mgm disable $node; done
  ended_with reader 1
  grep 'start again from a backup' "$DIR/reader.log"
  [ "$(deletes)" -eq 1 ]
  [ "$(deletes --definitions)" -eq 1 ]
}

@test "the remaining nodes read and remove the parts that others have left in a shared directory" {
  ndb-mgm backup verify 1
  ndb-mgm backup fetch 1 --to=- | ndb-restore --table=t --rename=t:back -
  [ "$(ndb-sql --format=tsv -e 'SELECT sum(n) FROM back' | tail -n 1)" -eq 20100 ]
  ndb-mgm backup verify 2
  rm "$DIR/BACKUP/BACKUP-2/part.3.0"
  run ndb-mgm backup verify 2
  [[ $status -eq 1 && $output == *'node 3 wrote a part of backup 2 and has left the cluster'* ]]
  run ndb-mgm backup prune --keep=1 --to="$DIR/shared" --dry-run
  [[ $status -eq 0 && $output != *'backup 1 does not count'* ]]

  flip "$DIR/shared/BACKUP-1/part.4.0" 300
  run ndb-mgm backup verify 1
  [[ $status -eq 1 && $output == *"part.4.0' is damaged"* ]]
  ndb-mgm backup remove 1
  until_true test ! -e "$DIR/shared/BACKUP-1"
}
