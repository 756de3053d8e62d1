#!/usr/bin/env bats
# Restores into tables that have rows, and restores in the steps of NDB's procedure.
load cluster
load ../process/live

setup_file() { DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2; }
teardown_file() { stop_cluster; }
setup() {
  PATH=$BIN/ndb-compat:$PATH TO=$BATS_TEST_TMPDIR/backup
  set -o pipefail
}
teardown() { if [ -n "${TARGET_DIR:-}" ]; then DIR=$TARGET_DIR finish; fi; }

sql() { ndb-sql --format=tsv -e "$1" | tail -n +2 | paste -sd ' '; }
long() { echo "printf('%.60000c', '$1')"; } # three parts
has_parts() { ndb-mgm backup start --wait --table=docs --format=json | jq -e ".rows == $1 + $2"; } # ROWS PARTS

@test "the long values of replaced and rejected rows are freed, and no others" {
  sql "CREATE TABLE docs (id INT PRIMARY KEY, n INT, body TEXT);
    INSERT INTO docs VALUES (1, 1, $(long a)), (2, 2, $(long b)), (3, 3, $(long c)), (4, 4, $(long d))"
  ndb-mgm backup start --wait --table=docs --to="$TO"
  sql "UPDATE docs SET body = $(long x) WHERE id = 1; UPDATE docs SET n = 0 WHERE id = 2;
    UPDATE docs SET body = 'short' WHERE id = 3; UPDATE docs SET id = 5 WHERE id = 4"
  bodies() { sql 'SELECT id || substr(body, -1) || length(body) FROM docs ORDER BY id'; }
  has_parts 4 9

  run ndb-restore "$TO"
  [[ $status -eq 1 && $output == *'4 could not be restored'* ]]
  [ "$(bodies)" = '1x60000 2b60000 3t5 5d60000' ]
  has_parts 4 9

  run ndb-restore "$TO" --replace
  [[ $status -eq 1 && $output == *'1 could not be restored'* ]]
  [ "$(bodies)" = '1a60000 2b60000 3c60000 5d60000' ]
  has_parts 4 12
}

@test "the epoch is recorded in a step of its own, if the rows are there" {
  load_rows 100
  made=$(ndb-mgm backup start --wait --table=t --to="$TO" --format=json)
  sql 'DELETE FROM t WHERE id = 100'
  id=$(jq .backup <<<"$made") source=$NDB_CONNECTSTRING
  for node in 1 2; do mkdir "$TO/$node" && cp "$TO/BACKUP-$id/part.$node.0" "$TO/$node"; done
  REPLICAS=1 start_mgmd 1
  TARGET_DIR=$DIR
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=60

  step() { ndb_restore -b "$id" -n "$1" --backup-path="$TO/$1" "${@:2}"; }
  whole() { ndb-restore -R --restore-epoch "$TO/BACKUP-$id"; }
  not_recorded() {
    run "$@"
    [[ $status -eq 1 && $output == *'the epoch is not recorded'* && $(ndb-apply --position) == oldest ]]
  }
  step 1 -m -D
  not_recorded step 1 -e
  not_recorded step 1 -R -e
  step 1 -r -D
  not_recorded whole
  [ "$(sql 'SELECT count(*) BETWEEN 1 AND 99 FROM t')" -eq 1 ]
  step 2 -r -D
  step 1 -R
  for last in whole 'step 2 -r -e' 'step 2 -R -e' 'step 1 --restore-epoch'; do
    sql 'DROP TABLE IF EXISTS ndb_apply_status'
    $last
    [ "$(ndb-apply --position)" = "$(jq .epoch <<<"$made")" ]
  done
  ndb-changes -c "$source" --table=t --from="$(ndb-apply --position)" | ndb-apply
  [ "$(sql 'SELECT count(*), sum(n) FROM t')" = $'99\t4950' ]
}
