#!/usr/bin/env bats
# What a management server keeps in memory, and loses when it restarts.

setup() {
  load ../cli/cluster
  load live
  start_cluster 1 2
  set -o pipefail
}
teardown() { finish; }

changes() { ndb-config set --live "$1" --format=json | jq -e .changed; }

@test "a follower of events goes on with the new numbers" {
  for n in $(seq 20); do ndb-sql -e "CREATE TABLE t$n (id INT PRIMARY KEY)"; done
  ndb-mgm events --follow >"$DIR/events.log" 2>&1 3>&- &
  echo $! >"$DIR/events.started"
  logged "created table 't20'" "$DIR/events.log"
  ndb-mgm restart 10 --wait
  ndb-sql -e 'CREATE TABLE later (id INT PRIMARY KEY)'
  logged "created table 'later'" "$DIR/events.log"
}

@test "a live value for the whole cluster can be repeated and withdrawn" {
  changes TimeBetweenEpochs=20
  changes TimeBetweenGlobalCheckpoints=300
  ndb-mgm restart 10 --wait
  await_sync
  changes TimeBetweenEpochs=20
  changes TimeBetweenGlobalCheckpoints=
  [ "$(changes TimeBetweenEpochs=20)" = false ]
  [ "$(changes TimeBetweenGlobalCheckpoints=)" = false ]
}

@test "a live value that no started node was told ends at once" {
  ndb-mgm restart all --nostart --wait
  changes TimeBetweenEpochs=20
  ndb-mgm start all
  await_sync
  ndb-mgm restart all --wait
  [ "$(changes TimeBetweenEpochs=)" = false ]
}
