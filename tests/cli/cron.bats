#!/usr/bin/env bats
# The jobs of examples/ndb.cron: silent as long as all is well, because cron mails what they print.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE items (id INTEGER PRIMARY KEY, n INTEGER)'
  seq 100 | sed 's/.*/&,&/' >"$DIR/items.csv"
}
teardown_file() { stop_cluster; }

job() { # the one whose line has this word, as cron runs it: with sh, in the test's directory
  local line
  line=$(grep -E "^[*0-9].* ndb .*$1" "$BATS_TEST_DIRNAME/../../examples/ndb.cron")
  REMOTE='' sh -c "$(sed -E "s/^([^ ]+ ){6}//; s|/var/lib/ndb|$DIR|g; s/\\\\%/%/g" <<<"$line")" 2>&1
}

@test "jobs print nothing when all is well" {
  [ -z "$(job 'mgm check')" ]
  [ -z "$(job ndb-import)" ]
  [ -z "$(job ndb-import)" ]
  [ -z "$(job ndb-reorg)" ]
  mkdir "$DIR/saved"
  touch -d '40 days ago' "$DIR/saved/2026-01-01.ini"
  [ -z "$(job ndb-config)" ]
  [ "$(ls "$DIR/saved")" = "$(date +%F).ini" ]
  ndb-config diff "$DIR/saved/$(date +%F).ini"
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM items' | tail -n 1)" = 100 ]
}

@test "seven backups stay, and their copies need no data node" {
  for _ in $(seq 8); do [ -z "$(job backup)" ]; done
  [ "$(ndb-mgm backup list --format=json | json '[b["id"] for b in j["backups"] if b["state"] == "done"]')" = "[8, 7, 6, 5, 4, 3, 2]" ]
  ndb-mgm backup list --remote="$DIR/copies" --format=json | jq -e '[.backups[].id] == [8, 7, 6, 5, 4, 3, 2]'
  [ "$(ndb-restore --remote="$DIR/copies" --print-data | wc -l)" = 100 ]
}

@test "with a passphrase, the backup is encrypted" {
  [ -z "$(NDB_BACKUP_PASSPHRASE='open sesame' job backup)" ]
  ndb-mgm backup list --remote="$DIR/copies" --format=json | jq -e '.backups[0].encrypted'
}

@test "an import does not begin while another one runs" {
  ndb-sql -e 'DELETE FROM items'
  (
    flock -n 9
    job ndb-import
  ) 9>"$DIR/import.lock"
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM items' | tail -n 1)" = 0 ]
}

@test "a job that fails prints why" {
  mv "$DIR/items.csv" "$DIR/away.csv"
  [[ $(job ndb-import) == *items.csv* ]]
  echo kept >"$DIR/saved/$(date +%F).ini"
  [[ $(NDB_CONNECTSTRING=127.0.0.1:$(free_port) job ndb-config) == *"no management server answers"* ]]
  [ "$(cat "$DIR"/saved/*.ini)" = kept ]
  ndb-mgm stop 2 --wait
  [[ $(job 'mgm check') == *2*down* ]]
}
