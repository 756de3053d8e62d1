#!/usr/bin/env bats
# Pipelines and an archive that the programs in NDB_OLD_BIN have begun go on after the upgrade. scripts/try-upgrade runs it.

source "$BATS_TEST_DIRNAME/../cli/cluster.bash"
source "$BATS_TEST_DIRNAME/../process/live.bash"

old() { PATH=${NDB_OLD_BIN:?}:$PATH "$@"; }
first() { DIR=$FIRST_DIR NDB_CONNECTSTRING=$FIRST "$@"; }
second() { DIR=$SECOND_DIR NDB_CONNECTSTRING=$SECOND "$@"; }
setup() {
  for cluster in FIRST SECOND; do
    REPLICAS=1 MEMORY=64M old start_mgmd 1
    old start_node 1 --initial
    ndb-mgm wait 1 --timeout=60
    declare -g "$cluster=$NDB_CONNECTSTRING" "${cluster}_DIR=$DIR"
  done
  set -o pipefail
  first old ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT); INSERT INTO m VALUES (1, 10, 100)'
}
teardown() {
  first finish
  second finish
}

upgrade() {
  ndb-mgm stop 1 --wait --force
  until_true ended "$DIR/node1.started"
  end_and_wait "$DIR/mgmd.started"
  mgmd_again
  start_node 1
  ndb-mgm wait 1 --timeout=60
  until_true ndb-mgm upgrade
}
pipe() { $1 ndb-changes ${EVENTS:+"$EVENTS"} --from="$($2 ndb-apply --position)" | $2 ndb-apply "${@:3}"; }
both_ways() { for _ in 1 2; do pipe first second --conflicts=last-epoch-wins && pipe second first --conflicts=last-epoch-wins || return; done; }
table() { ndb-sql --format=csv -e "SELECT * FROM $1 ORDER BY id" | tr -d '\r' | paste -s -d ' '; }
identities() { ndb-changes --definitions --from=now | jq -c '.definition // empty | [.name, .identity, .columns[].identity]' | sort; }

@test "a pipeline and an archive go on after the upgrade" {
  first old ndb-mgm backup archive start --to="$FIRST_DIR/shared" 3>&-
  first old ndb-mgm backup start --wait --to="$FIRST_DIR/shared"
  old pipe first second
  first old ndb-sql -e 'ALTER TABLE m MODIFY q BIGINT; ALTER TABLE m RENAME TO n; INSERT INTO n VALUES (2, 20, 200)'
  old pipe first second
  first old ndb-mgm backup archive stop --to="$FIRST_DIR/shared"
  first old ndb-sql --durable -e 'ALTER TABLE n DROP p; INSERT INTO n VALUES (3, 300)'
  first upgrade
  first ndb-sql -e 'ALTER TABLE n RENAME q TO r; ALTER TABLE n ADD q INT DEFAULT 7; ALTER TABLE n RENAME TO o; INSERT INTO o VALUES (4, 400, 4)'
  EVENTS=--definitions pipe first second
  [ "$(second table o)" = 'id,r,q 1,100,7 2,200,7 3,300,7 4,400,4' ]
  second upgrade
  EVENTS=--definitions pipe first second
  diff <(first identities) <(second identities)
  first ndb-mgm backup archive start --to="$FIRST_DIR/shared" 3>&-
  first ndb-mgm backup archive stop --to="$FIRST_DIR/shared"
  second ndb-restore "$FIRST_DIR/shared" --to-epoch=latest --rename=o:restored
  [ "$(second table restored)" = "$(first table o)" ]
}

@test "two clusters that write to each other are upgraded at different times" {
  old both_ways
  first upgrade
  first ndb-sql -e 'ALTER TABLE m RENAME p TO r; ALTER TABLE m ADD s INT'
  second ndb-sql -e 'INSERT INTO m VALUES (2, 20, 200)'
  EVENTS=--definitions both_ways
  second ndb-sql --durable -e 'ALTER TABLE m DROP q'
  second upgrade
  first ndb-sql -e 'INSERT INTO m VALUES (3, 30, 300, 3)'
  EVENTS=--definitions both_ways
  second ndb-sql -e 'ALTER TABLE m RENAME TO n'
  EVENTS=--definitions both_ways
  [[ $(first table n) == 'id,r,s 1,10, 2,20, 3,30,3' && $(second table n) == "$(first table n)" ]]
  diff <(first identities) <(second identities)
}
