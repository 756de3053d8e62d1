#!/usr/bin/env bats
# ndb-sandbox, with the real servers.
bats_require_minimum_version 1.5.0
load cluster

setup() {
  DIR=$(mktemp -d)
  cd "$DIR" || return 1
  export TMPDIR=$DIR
  unset NDB_SANDBOX NDB_CONNECTSTRING
}
teardown() {
  end_ours KILL "$DIR"/*/*.pid "$DIR"/*.started
  rm -rf "$DIR"
}

# The servers whose directory is, or was, under that of the test.
servers() { find /proc/[0-9]*/cwd -maxdepth 0 -lname "$DIR/*" 2>/dev/null || true; }
nothing_left() { [ -z "$(servers)" ] && [ -z "$(find "$DIR" -mindepth 1 -type d)" ]; }
count() { ndb-sql --format=csv -e 'SELECT count(*) FROM t' | tail -n 1 | tr -d '\r'; }

@test "a sandbox starts, grows, stops, keeps its rows, and is destroyed" {
  run ndb-sandbox start --set=datamemory=40M
  [ "$status" -eq 0 ]
  [[ $output == *"2 data nodes"*"try next"*"ndb-sandbox env"* ]]
  eval "$(ndb-sandbox env)"
  cd /
  [ "$(ndb-config --query=DataMemory --nodeid=1)" = $((40 << 20)) ]
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)'
  [ "$(ndb-sandbox start --set=DataMemory=40960K --format=json | jq .changed)" = false ]
  run ndb-sandbox start --nodes=4
  [ "$status" -eq 1 ]
  [[ $output == *"was not made with --nodes=4"* ]]

  run ndb-sandbox add --nodes=2
  [[ $output == *"ndb-nodegroup create --nodes=3,4"* ]]
  [ "$(ndb-nodegroup list --format=json | jq -c '[.groups[].members]')" = '[[1,2]]' ]
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  ndb-sandbox add --nodes=2
  ndb-mgm stop 6 --wait
  ndb-mgm disable 6
  ndb-sql -e 'INSERT INTO t VALUES (4)'
  ndb-sandbox stop
  [ -z "$(servers)" ]
  [ "$(ndb-sandbox stop --format=json | jq .changed)" = false ]
  run ndb-sandbox env
  [ "$status" -eq 5 ]

  [ "$(ndb-sandbox start --format=json | jq -c .nodes)" = '[1,2,3,4,5]' ]
  eval "$(ndb-sandbox env)"
  [ "$(count)" = 4 ]
  ndb-sandbox destroy
  nothing_left
  [ "$(ndb-sandbox destroy --format=json | jq .changed)" = false ]
}

@test "start replaces the servers that have died, and stop needs no living management server" {
  ndb-sandbox start --dir=box --set=HeartbeatIntervalDbDb=1500
  eval "$(ndb-sandbox env --dir=box)"
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  first=$(cat box/ndb_1.pid)
  until_voters 3
  kill -9 "$(cat box/ndb_2.pid)"
  ndb-mgm wait 2 --state=down
  ndb-sandbox start
  [ "$(cat box/ndb_1.pid)" = "$first" ]
  [ "$(ndb-mgm show --format=json | jq '[.nodes[] | select(.state == "in_sync")] | length')" = 2 ]
  ndb-sql -e 'INSERT INTO t VALUES (1)'
  until_voters 3
  kill -9 "$(cat box/ndb_49.pid)"
  until_true flock -n box/ndb_49.pid true
  ndb-sandbox stop
  [ -z "$(servers)" ]
  ndb-sandbox start
  eval "$(ndb-sandbox env)"
  [ "$(count)" = 1 ]
}

@test "destroy ends a server that does not hold its pid file, as during a restart" {
  ndb-sandbox start --dir=box --nodes=1
  cp box/ndb_1.pid unlocked
  mv unlocked box/ndb_1.pid
  ndb-sandbox destroy --dir=box
  nothing_left
}

@test "the name of the directory stays text, and other files are never removed" {
  name="it's a #box \$(touch hit)"
  ndb-sandbox start --dir="$name" --nodes=1
  eval "$(ndb-sandbox env --dir="$name")"
  [ "$NDB_SANDBOX" = "$DIR/$name" ]
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  echo mine >"$name/notes"
  run ndb-sandbox run --dir="$name" -- true
  [ "$status" -eq 1 ]
  [ "$(count)" = 0 ]
  ndb-sandbox destroy
  [ "$(ls -A "$name")" = notes ]
  run ndb-sandbox start
  [ "$status" -eq 1 ]
  [[ $output == *"holds other files, such as 'notes'"* ]]
  ndb-sandbox destroy
  [ "$(cat "$name/notes")" = mine ]
  [ ! -e hit ]
}

@test "a copy does not start on the files of the original" {
  ndb-sandbox start --dir=box --nodes=1
  ndb-sandbox stop --dir=box
  mv box moved
  run ndb-sandbox start --dir=moved
  [ "$status" -eq 1 ]
  [[ $output == *"was made in '$DIR/box'"* ]]
  [ ! -e box ]
}

@test "a wrong option gets one sentence, and leaves nothing" {
  while IFS='|' read -r option expected sentence; do
    run ndb-sandbox start "$option"
    echo "$option: $status $output"
    [ "$status" -eq "$expected" ] && [ "${#lines[@]}" -eq 1 ] && [[ $output == *"$sentence"* ]] || false
    nothing_left
  done <<'END'
--nodes=3|2|do not divide
--nodes=0|2|--nodes takes
--replicas=9|2|--replicas takes
--set=DataMemroy=1G|2|did you mean DataMemory
--set=DataMemory=lots|2|DataMemory
--set=DataMemory|2|NAME=VALUE
--set=DataDir=/|2|chooses DataDir itself
--set=RequireTls=1|1|TLS
END
}

@test "run passes arguments, input and output, exits like its command, and leaves nothing" {
  run --separate-stderr ndb-sandbox run --nodes=1 -- sh -c 'ndb-sandbox add >/dev/null && ndb-sql "$@"; exit 42' sh --format=csv <<<'SELECT 6 * 7 AS answer'
  [ "$status" -eq 42 ]
  [ "$(tr -d '\r' <<<"$output")" = $'answer\n42' ]
  nothing_left
  status=0
  ndb-sandbox run --nodes=1 -- ./no-such-program || status=$?
  [ "$status" -eq 127 ]
  nothing_left
}

@test "run leaves nothing after a signal, even after SIGKILL" {
  for signal in INT:130 TERM:143 KILL:137; do
    rm -f command.started
    ndb-sandbox run -- sh -c 'echo $$ >command.new; mv command.new command.started; exec sleep 600' 3>&- &
    echo $! >sandbox.started
    until_true test -e command.started
    [ -n "$(servers)" ]
    kill "-${signal%:*}" $!
    ended_with sandbox "${signal#*:}"
    if [ "${signal%:*}" = KILL ]; then until_true nothing_left; else nothing_left; fi
  done
}

@test "Ctrl-C during a start leaves no process" {
  # Beside this copy of the program, data node 2 never comes up.
  cp "$BIN/ndb-sandbox" .
  cat >ndb-node <<END
#!/bin/sh
case "\$*" in *nodeid=2*) exec flock -F ndb_2.pid sh -c 'echo \$\$ >ndb_2.pid; exec sleep 600' ;; esac
exec "$BIN/ndb-node" "\$@"
END
  chmod +x ndb-node
  ./ndb-sandbox start --dir=box 2>said 3>&- &
  echo $! >sandbox.started
  until_true grep -q 'waiting for nodes 1, 2' said
  until_true test -s box/ndb_1.pid
  kill -INT $!
  ended_with sandbox 130
  nothing_left
}
