#!/usr/bin/env bats
# The commands that start a server return 0 when it serves, or waits for others; otherwise with the reason, which is no longer in
# its log alone.

setup() {
  load cluster
  DIR=$(mktemp -d)
  PORT=$(free_port)
  export DIR PORT NDB_CONNECTSTRING=127.0.0.1:$PORT
  write_config 1 2 >"$DIR/config.ini"
  cd "$DIR" || return 1
}
teardown() {
  if [ "${BATS_TEST_COMPLETED:-}" != 1 ]; then tail -n 15 "$DIR"/*.log || true; fi
  end_ours KILL "$DIR"/*.pid "$DIR"/*/*.pid
  rm -rf "$DIR"
}
# says TEXT COMMAND..: exit status 0 and these words; what it starts keeps no descriptor of this test
says() {
  run "${@:2}" 3>&-
  echo "$status $output"
  # shellcheck disable=SC2053
  [[ $status -eq 0 && "$output" == $1 ]]
}
# fails_with TEXT COMMAND..: exit status 1 and these words
fails_with() {
  run "${@:2}" 3>&-
  echo "$status $output"
  # shellcheck disable=SC2053
  [[ $status -eq 1 && "$output" == $1 ]]
}
both_serve() {
  says 'management server 10 serves' ndb-mgmd -f config.ini
  says 'node 1 is waiting for node 2 (first start)' ndb-node --ndb-nodeid=1
  says 'node 2 serves' ndb-node --ndb-nodeid=2
}

@test "each command says how far its server has come, in the first start and in the next" {
  both_serve
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  until_voters 3
  ndb-mgm shutdown
  for id in 1 2 10; do until_true gone_daemon $id; done
  says 'management server 10 is waiting for a leader of the metadata log: of 3 voters, 1 is reachable' ndb-mgmd -f config.ini
  # The node that left last may have ended one more epoch alone.
  says 'node 1 is waiting for @(node 2 \(StartPartialTimeout\)|one of nodes 1, 2 * files of epoch *)' ndb-node --ndb-nodeid=1
  says 'node 2 serves' ndb-node --ndb-nodeid=2
  ndb-mgm restart 2 --nostart --wait
  ndb-mgm stop 2 --wait
  says 'node 2 is waiting for the order to start' ndb-node --ndb-nodeid=2 --nostart
  ndb-mgm wait 2 --state=not_started
  ndb-mgm stop 2 --wait
  says 'node 2 is starting' ndb-node --ndb-nodeid=2 --no-wait
}
gone_daemon() { [ ! -e "$DIR/ndb_$1.pid" ]; }

@test "a management server whose file is not the cluster's fails with the difference" {
  EXTRA=$'[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1\nPortNumber='$(free_port) write_config 1 2 >two.ini
  mkdir eleven
  says 'management server 10 is waiting for the management servers 11' ndb-mgmd -f two.ini --ndb-nodeid=10
  says 'management server 11 serves' ndb-mgmd -f two.ini --ndb-nodeid=11 --configdir="$DIR/eleven"
  ndb-mgm stop 11
  until_true [ ! -e eleven/ndb_11.pid ]
  rm -r eleven/ndb_11_mgm
  sed 's/DataMemory=32M/DataMemory=33M/' two.ini >old.ini
  fails_with "ndb-mgmd: the configuration file 'old.ini' differs from generation 1 of the cluster:*DataMemory*" \
    ndb-mgmd -f old.ini --ndb-nodeid=11 --configdir="$DIR/eleven"
  rm -r eleven/ndb_11_mgm
  says 'management server 11 serves' ndb-mgmd -f old.ini --ndb-nodeid=11 --configdir="$DIR/eleven" --reload
  ndb-config history --format=tsv | grep -q '^2'
}

@test "a data node that cannot serve fails with the reason: too little memory, a second one elsewhere" {
  both_serve
  ndb-sql -e 'CREATE TABLE t (id BIGINT PRIMARY KEY, word VARCHAR(1000))'
  seq 6000 | sed "s/.*/&,$(printf 'x%.0s' $(seq 900))/" | ndb-import --table=t --quiet
  mkdir other
  fails_with 'ndb-node: node 2 is already running at 127.0.0.1 with another data directory; stop it first' \
    ndb-node --ndb-nodeid=2 --datadir="$DIR/other"
  ndb-mgm status
  ndb-mgm stop 2 --wait
  ndb-config set DataMemory=2M --nodes=2 --accept-warnings
  fails_with 'ndb-node: *DataMemory is too small for the rows of this node; raise it*' ndb-node --ndb-nodeid=2
  ndb-config set DataMemory=32M --nodes=2 --accept-warnings
  says 'node 2 serves' ndb-node --ndb-nodeid=2
}

@test "Ctrl-C ends the waiting, not the server" {
  ndb-mgmd -f config.ini 3>&-
  ndb-node --ndb-nodeid=1 3>&-
  kill -STOP "$(cat ndb_1.pid)"
  ndb-node --ndb-nodeid=2 >out 2>&1 3>&- &
  local pid=$! status=0
  until_true [ -s ndb_2.pid ]
  kill -INT "$pid"
  wait "$pid" || status=$?
  kill -CONT "$(cat ndb_1.pid)"
  cat out
  [ "$status" -eq 130 ]
  [ "$(cat out)" = "ndb-node: interrupted; node 2 is still starting; 'ndb-mgm wait 2' waits for it" ]
  ndb-mgm wait 1 2 --timeout=60
}

# bats test_tags=long
@test "without a leader, no tool takes the last catalog for the truth" {
  both_serve
  ndb-sql --durable -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'
  ndb-mgm backup start --wait
  until_voters 3
  pids=("$(head -n 1 ndb_1.pid)" "$(head -n 1 ndb_2.pid)")
  kill -STOP "${pids[@]}" && kill -9 "${pids[@]}"
  degraded() { ndb-mgm status | grep -q 'no contact' && ! ndb-mgm status; }
  until_true degraded
  ndb-mgm metrics | grep -x 'ndb_serving 0'

  ndb-mgm stop 10
  until_true gone_daemon 10
  ndb-mgmd -f config.ini 3>&-
  for words in 'ndb-mgm backup list' 'ndb-reorg wait'; do
    run $words
    echo "$status $output"
    [[ $status -eq 5 && $output == *'has not heard from a leader'* ]]
  done
  ndb-mgm why | grep 'start more of the voters'
  ndb-mgm check | grep 'no running member\|voters'
  for id in 1 2; do ndb-node --ndb-nodeid=$id 3>&-; done
  ndb-mgm wait 1 2
  ndb-mgm backup list | grep -w 'done'
}

@test "a second set --stored leaves running nodes alone; rollback heeds warnings; verify misses a member that is down" {
  both_serve
  live() { ndb-mgm show --format=json | jq -c '[.nodes[] | select(.type == "data") | .memory_total] | unique'; }
  ndb-config set --stored DataMemory=700M
  before=$(live)
  [ "$before" != '[null]' ]
  ndb-config set --stored DataMemory=800M
  run ndb-config set --stored DataMemory=900M FragmentLogFileSize=8M # has a warning
  [ "$status" -eq 1 ]
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  ndb-reorg verify --all
  [ "$(live)" = "$before" ]
  fails_with '*--accept-warnings*' ndb-config rollback 1

  ndb-mgm stop 2 --wait
  run ndb-reorg verify --all
  [[ $status -eq 3 && $output != *'all replicas are equal'* ]]
}

@test "a restart in place forgets --initial=1, and needs no TMPDIR" {
  ndb-mgmd -f config.ini --initial=1 3>&-
  ndb-node --ndb-nodeid=1 --initial=true 3>&-
  TMPDIR=/nowhere ndb-node --ndb-nodeid=2 3>&-
  ndb-mgm wait 1 2
  ndb-sql --durable -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (7)'
  ndb-mgm restart all --wait --force
  ndb-mgm restart 10 --wait
  [ "$(ndb-sql --format=tsv -e 'SELECT id FROM t' | tail -n 1)" = 7 ]
  [ -z "$(cat "/proc/$(head -n 1 ndb_10.pid)/cmdline" "/proc/$(head -n 1 ndb_1.pid)/cmdline" | grep -a initial)" ]
}
