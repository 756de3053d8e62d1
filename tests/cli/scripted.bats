#!/usr/bin/env bats
# The tools against a server that plays a script: one that loses connections, and one that is NDB's own.
source "$BATS_TEST_DIRNAME/cluster.bash"

setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  export XDG_STATE_HOME=$PWD
  mode=deaf
  [[ $BATS_TEST_DESCRIPTION == stock* ]] && mode=stock
  recorded=$BATS_TEST_DIRNAME/../fixtures/dialogues
  [[ $BATS_TEST_DESCRIPTION == recorded* ]] && mode=recorded:$recorded
  start_server "$mode"
}
teardown() { stop_server; }

start_server() { # MODE
  rm -f port
  python3 "$BATS_TEST_DIRNAME/fake_mgmd.py" "$1" log port 3>&- &
  SERVER=$!
  until_true [ -e port ]
  NDB_CONNECTSTRING=127.0.0.1:$(cat port)
  export NDB_CONNECTSTRING
}
stop_server() {
  if [ -n "${SERVER:-}" ]; then kill "$SERVER"; fi
  SERVER=
}

@test "a change whose answer is lost is repeated with the same request id" {
  run ndb-nodegroup create --nodes=3,4
  echo "$output"
  [ "$status" -eq 0 ]
  [[ ${lines[0]} == "created node group 1 at version 9" ]]
  [ "$(grep -c '^ndb create nodegroup' log)" = 3 ]
  [ "$(grep -o 'request: [0-9a-f]\{32\}' log | sort -u | wc -l)" = 1 ]
}

@test "upgrade is refused when the server that it asks knows no higher level than its own" {
  run ndb-mgm upgrade
  [[ $status -eq 1 && $output == *'restart the management servers with the new program first'* ]]
}

@test "stock server: a question goes to the next server when the first closes the connection, or says nothing" {
  local first
  for first in closing silent; do
    rm -f first.port
    python3 "$BATS_TEST_DIRNAME/fake_mgmd.py" "$first" first.log first.port 3>&- &
    FIRST=$!
    until_true [ -e first.port ]
    run timeout 60 ndb-mgm status --connectstring="127.0.0.1:$(cat first.port),$NDB_CONNECTSTRING"
    kill "$FIRST"
    echo "$first: $output"
    [ "$status" -eq 0 ]
    grep -q 'status' first.log
  done
}

# bats test_tags=long
@test "replicas are compared while others write: equal in one look is good, the same difference again and again is not" {
  run ndb-reorg verify --table=late --format=json
  echo "$output"
  [ "$status" -eq 0 ]
  [ "$(json 'j["replicas_equal"]' <<<"$output")" = True ]
  run ndb-reorg verify --table=short
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == *"replicas differ: table 'short' fragment 1;"* ]]
  run ndb-reorg verify --table=fast --format=json
  echo "$output"
  [ "$status" -eq 3 ]
  [[ $output == *"rows change too fast to compare the replicas of table 'fast' fragment 0,1"* ]]
}

@test "events are the newest of all that are remembered, however many answers they take" {
  [ "$(ndb-mgm events --format=json --limit=2 | json '[e["number"] for e in j["events"]]')" = '[2499, 2500]' ]
  [ "$(ndb-mgm events --format=json --limit=5000 | json 'len(j["events"])')" = 2000 ]
  [ "$(ndb-mgm events --format=json --after=2498 | json '[e["number"] for e in j["events"]]')" = '[2499, 2500]' ]
}

@test "another run draws another request id" {
  ndb-nodegroup create --nodes=3,4
  ndb-nodegroup create --nodes=3,4
  [ "$(grep -o 'request: [0-9a-f]\{32\}' log | sort -u | wc -l)" = 2 ]
}

@test "stock server: show, status and list" {
  ndb-mgm show --format=tsv >out
  cat out
  grep -qP '^1\tdata\t10.0.0.1\tin_sync\t0\t' out
  grep -qP '^3\tdata\t\tdown\tnone\t' out
  [ "$(ndb-nodegroup list --format=tsv | sed -n 2p)" = "$(printf '0\t1,2\t2\tcomplete')" ]
  ndb-mgm status 1 2
  run ndb-mgm wait 3 --timeout=1
  [ "$status" -eq 7 ]
}

@test "stock server: node groups, with its errors in words" {
  run ndb-nodegroup create --nodes=3,4
  [[ ${lines[0]} == "created node group 1" ]]
  run ndb-nodegroup create --nodes=3
  [ "$status" -eq 1 ]
  [[ $output == *"error 320"* ]]
  ndb-nodegroup drop 1
  run ndb-nodegroup drop 0
  [ "$status" -eq 1 ]
  [[ $output == *"error 9011"*"fragments of tables"* ]]
  run ndb-nodegroup drop 9
  [[ $status -eq 0 && $output == "nothing to do: there is no node group 9" ]]
}

@test "stock server: stop and restart speak its language" {
  run ndb-mgm restart 1
  [ "$status" -eq 1 ]
  [[ $output == *"error 5028"* ]]
  grep -q '^restart node v2 | node: 1 | abort: 0 | initialstart: 0 | nostart: 0 | force: 0$' log
  run ndb-mgm stop 2 --force
  grep -q '^stop v2 | node: 2 | abort: 0 | force: 1$' log
  [ "$(ndb-mgm stop 3)" = 'nothing to do: node 3 is down' ]
}

@test "stock server: all data nodes are ordered with its own words for all" {
  ndb-mgm stop all
  grep -q '^stop all | abort: 0 | stop: db$' log
  ndb-mgm -e 'ALL STOP -a'
  grep -q '^stop all | abort: 1 | stop: db$' log
  ndb-mgm restart all --nostart
  grep -q '^restart all | abort: 0 | initialstart: 0 | nostart: 1$' log
  ndb-mgm -e '2 STOP -a'
  grep -q '^stop v2 | node: 2 | abort: 1 | force: 0$' log
}

@test "stock server: a rolling restart goes node by node, and stops where it is refused" {
  ndb-mgm rolling-restart --nodes=2 --timeout=5
  grep -q '^restart node v2 | node: 2 ' log
  [ "$(ndb-mgm rolling-restart --dry-run --format=json | python3 -c 'import json, sys; print([s["node"] for s in json.load(sys.stdin)["order"]])')" = '[1, 2]' ]
  run ndb-mgm rolling-restart --timeout=5
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == *"error 5028"*"continue with 'ndb-mgm rolling-restart --nodes=1,2'"* ]]
  [ "$(grep -c '^restart node v2' log)" = 2 ]
}

# docs/MIGRATION.md lists those that are refused. A verb, also a nested one, that is not in the list fails the test.
VERBS='ndb-mgm show
ndb-mgm status 1 2
ndb-mgm wait 1 2 --timeout=5
ndb-mgm restart 2
ndb-mgm stop 2
ndb-mgm restart 2 --nostart
ndb-mgm start 2
ndb-mgm rolling-restart --nodes=2 --timeout=5
ndb-mgm single-user enter 51
ndb-mgm single-user exit
ndb-mgm shutdown
ndb-config show
ndb-config --print-config-ini
ndb-config -q nodeid,host --type=ndbd
ndb-config params DataMemory
ndb-config check out.ini
ndb-config diff out.ini
ndb-nodegroup list
ndb-nodegroup create --nodes=3,4
ndb-nodegroup drop 1
ndb-mgm rolling-restart --pending
ndb-mgm rolling-restart --on-failure=rollback
ndb-mgm enable 10
ndb-mgm disable 10
ndb-mgm events
ndb-mgm report memory
ndb-mgm report disk
ndb-mgm report cache
ndb-mgm report steps
ndb-mgm backup start
ndb-mgm backup status
ndb-mgm backup abort
ndb-mgm backup list
ndb-mgm backup run
ndb-mgm backup expect --max-age=26h
ndb-mgm backup verify
ndb-mgm backup rehearse
ndb-mgm backup fetch --to=backup.tar
ndb-mgm backup remove 1
ndb-mgm backup prune --keep=1
ndb-mgm backup archive start --to=archive
ndb-mgm upgrade
ndb-mgm convert-indexes
ndb-mgm check
ndb-mgm why
ndb-mgm audit
ndb-mgm transactions
ndb-mgm kill 123456789012
ndb-mgm top
ndb-mgm map
ndb-mgm metrics
ndb-config show --effective
ndb-config apply other.ini
ndb-config set DataMemory=7G
ndb-config set --live DataMemory=7G
ndb-config set --stored DataMemory=7G
ndb-config history
ndb-config rollback 4 --accept-warnings
ndb-nodegroup create --nodes=3,4 --dry-run
ndb-nodegroup create --nodes=3,4 --if-version=1
ndb-nodegroup drop 1 --dry-run
ndb-nodegroup add 0 --node=3
ndb-nodegroup remove 0 --node=2
ndb-reorg plan --table=t
ndb-reorg start --table=t
ndb-reorg status
ndb-reorg wait
ndb-reorg cancel
ndb-reorg verify --table=t
ndb-reorg set --rate=5
ndb-reorg pause
ndb-reorg resume
ndb-reorg report'

@test "stock server: every verb of every tool works, or says that it does not before anything is sent" {
  local tool verb line page=$BATS_TEST_DIRNAME/../../docs/MIGRATION.md
  for tool in ndb-mgm ndb-config ndb-nodegroup ndb-reorg; do
    for verb in $("$tool" --help | sed -n '/^Subcommands:/,$s/^  \([a-z][a-z-]*\) .*/\1/p'); do
      grep -q "^$tool $verb" <<<"$VERBS" || { echo "'$tool $verb' is not in the list"; return 1; }
    done
  done
  for verb in backup single-user report; do # their help lists nested verbs as "a, b or c", or as "a; b: what it is"
    ndb-mgm $verb --help | sed -nE 's/^  (verb|what) +//p' | sed -E 's/: [^;]*//g; s/[,;] | or /\n/g' >nested
    [ -s nested ]
    while read -r line; do
      grep -q "^ndb-mgm $verb $line" <<<"$VERBS" || { echo "'ndb-mgm $verb $line' is not in the list"; return 1; }
    done <nested
  done
  ndb-config --print-config-ini >out.ini
  sed 's/^DataMemory=.*/DataMemory=7G/' out.ini >other.ini
  echo "reorganize-with = 'true {table}'" >ndb.toml
  for mode in stock rondb; do
    stop_server
    rm -rf ndb
    start_server $mode
    while read -r line; do
      : >log
      # shellcheck disable=SC2086
      run $line
      echo "$line: $status $output"
      [ "$status" -eq 0 ] && echo yes >>$mode && continue
      [[ $status -eq 1 && $output == *"NDB's own"* ]]
      if grep -E '^(create|drop|stop|start|restart|enter|exit|set con|set par|reload)' log; then return 1; fi
      echo refused >>$mode
    done <<<"$VERBS"
  done
  # shellcheck disable=SC2016
  sed -E 's/ ([0-9]+|DataMemory=7G|--(nodes?|table|rate|keep|to|max-age)=[^ ]+)//g; s/=1$//' <<<"$VERBS" | # without arguments
    paste - stock rondb | LC_ALL=C sort | awk -F'\t' '$2 $3 != "yesyes" {
      tool = $1; sub(/ .*/, "", tool)
      row = "| `" tool "` | " ($2 == $3 ? "both" : $2 == "yes" ? "RonDB" : "NDB Cluster") " |"
      refused[row] = refused[row] " `" substr($1, length(tool) + 2) "`,"
    } END { for (row in refused) print row refused[row] }' | sed 's/,$/ |/' | LC_ALL=C sort >table
  [ -z "${NDB_WRITE:-}" ] || sed -i -e '/^| .ndb-/d' -e '/^| tool | with /{n; r table' -e '}' "$page"
  grep '^| .ndb-' "$page" | diff - table
}

@test "stock server: changes of the configuration have a history and a way back" {
  memory() { ndb-config -q DataMemory --type=ndbd --nodeid=1; }
  before=$(memory)
  first=$(ndb-config show --format=json | json 'j["generation"]')
  ndb-config set DataMemory=8G --dry-run
  [ ! -e ndb ]
  ndb-config set DataMemory=8G --message=more
  [ "$(memory)" = 8589934592 ]
  ndb-config set DataMemory=8G | grep 'nothing to do'
  ndb-config history | grep more
  ndb-config diff | grep '^+DataMemory'
  [ "$(ndb-mgm rolling-restart --pending --dry-run | grep -c DataMemory)" = 2 ]
  run ndb-config set EncryptedFileSystem=1
  [[ $status -eq 1 && $output == *"cannot be set in NDB 8.0.22"* ]]
  run ndb-config rollback "$first" --if-generation="$first"
  [ "$status" -eq 6 ]
  ndb-config rollback "$first" --accept-warnings
  [ "$(memory)" = "$before" ]
}

@test "RonDB: a node is deactivated, and stays so when something else changes" {
  stop_server
  start_server rondb
  ndb-mgm disable 10 | grep 'is in reserve'
  grep '^deactivate | node: 10' log
  ndb-config set DataMemory=8G
  ndb-mgm disable 10 | grep 'nothing to do'
  ndb-mgm enable 10 | grep enabled
  run ndb-mgm disable 1
  [ "$status" -eq 1 ]
}

@test "stock server: a reorganisation checks memory, and continues after a failure and a kill" {
  cat >ndb.toml <<'TOML'
reorganize-with = 'sh {table}.sh && echo "ALTER TABLE {table} ALGORITHM=INPLACE, REORGANIZE PARTITION" >>sql'
list-with = 'printf "a\nb\nc\n"'
TOML
  touch a.sh small
  run ndb-reorg start --all
  [[ $status -eq 1 && $output == *"node 1 would hold"* && ! -e sql ]]
  rm small
  run ndb-reorg start --table='a;b'
  [[ $status -eq 1 && $output == *"not safe"* ]]
  echo 'echo server has gone; false' >b.sh
  run ndb-reorg start --all --wait
  [[ $status -eq 1 && $output == *"reorganising b: server has gone"* ]]
  : >b.sh
  echo 'head -n 1 ndb/*.pid | xargs kill -9; false' >c.sh
  run ndb-reorg start --all --wait
  [[ $status -eq 1 && $output == *"stopped while reorganising c"* ]]
  : >c.sh
  ndb-reorg start --all --wait
  printf 'ALTER TABLE %s ALGORITHM=INPLACE, REORGANIZE PARTITION\nOPTIMIZE TABLE %s\n' a a b b c c | diff - sql
  ndb-reorg start --all | grep 'nothing to do'
  [ "$(ndb-reorg status --all --format=json | json '[x["state"] for x in j["jobs"]]')" = "['done', 'stopped', 'stopped']" ]
}

@test "stock server: a backup is started, watched and aborted" {
  ndb-mgm backup start
  ndb-mgm backup status | grep 'backup 7 is running: 12 rows'
  ndb-mgm backup abort
  grep '^abort backup | id: 7' log
  ndb-mgm backup status | grep 'no backup'
}

@test "stock server: its configuration is shown and compared" {
  ndb-config --print-config-ini >out.ini
  grep -q '^\[ndbd' out.ini
  ndb-config check out.ini
  ndb-config diff out.ini | grep -q '^no difference'
  [ -n "$(ndb-config -q nodeid --type=ndbd)" ]
}

@test "stock server: gets no keys of commands that it does not know, for it would take them for commands" {
  ndb-config --print-config-ini >out.ini
  ndb-config diff out.ini
  run ndb-config apply out.ini
  run ndb-config rollback 1
  run ndb-nodegroup drop 9
  run ndb-mgm wait 3 --timeout=1
  cat log
  [ "$(grep -c '^ndb ' log)" -gt 0 ]
  run grep '^ndb .*|' log
  [ "$status" -ne 0 ]
}

@test "stock server: the use of memory, from the events that follow its answer" {
  ndb-mgm report memory --format=tsv >out
  cat out
  [ "$(cut -f1-4 out | sed -n 2,3p)" = "$(printf '1\t12.5 MiB\t119.9 MiB\t10\n2\t25.0 MiB\t119.9 MiB\t20')" ]
  [ "$(ndb-mgm -e '2 REPORT MEMORYUSAGE' | head -1)" = 'Node 1: Data usage is 10%(400 32K pages of total 3836)' ]
}

@test "stock server: what it cannot do is refused before anything is done" {
  refused_by_stock 'ndb-reorg start --table=t' 'ndb-reorg cancel' \
    'ndb-mgm events' 'ndb-mgm enable 3' 'ndb-nodegroup create --nodes=3,4 --dry-run'
  run grep -E '^(create|drop|stop|restart|set con|set par)' log
  [ "$status" -ne 0 ]
}

@test "recorded server: nodes, groups and states, in our layout and in its own" {
  ndb-mgm show --format=tsv >out
  cat out
  [ "$(cut -f1,2,4,5 out | sed -n 2,6p)" = "$(printf '1\tdata\tin_sync\t0\n2\tdata\tin_sync\t0\n3\tdata\tin_sync\tnone\n4\tdata\tin_sync\tnone\n10\tmgm\tconnected\t')" ]
  ndb-mgm -e SHOW >out
  cat out
  grep -q "$(printf '^\\[ndbd(NDB)\\]\t4 node(s)$')" out
  grep -q "$(printf '^id=1\t@127.0.0.1  (mysql-8.4.8 ndb-8.4.8, Nodegroup: 0, \\*)$')" out
  grep -q '^id=21 (not connected, accepting connect from 127.0.0.1)$' out
  ndb-mgm -e 'ALL STATUS' | grep -q '^Node 4: started (mysql-8.4.8 ndb-8.4.8)$'
  ndb-mgm status 1 2
  ndb-mgm wait 1 2 --timeout=1
  [ "$(ndb-nodegroup list --format=tsv | sed -n '2,3p' | cut -f1,2,4)" = "$(printf '0\t1,2\tcomplete\n-\t3,4\tno group')" ]
}

@test "recorded server: node groups" {
  run ndb-nodegroup create --nodes=3,4
  [ "$status" -eq 0 ]
  [[ ${lines[0]} == "created node group 1" ]]
  run ndb-nodegroup create --nodes=3,3
  [ "$status" -eq 1 ]
  [[ $output == *"error 326"* ]]
  run ndb-nodegroup create --nodes=3
  [[ $output == *"error 320"* ]]
  run ndb-nodegroup drop 1
  [ "$status" -eq 0 ]
  run ndb-nodegroup drop 0
  [[ $output == *"error 9011"* ]]
  run ndb-nodegroup drop 5
  [[ $status -eq 0 && $output == "nothing to do: there is no node group 5" ]]
}

@test "recorded server: stop, restart, a rolling restart" {
  ndb-mgm stop 4 # in no group: it has nobody to hand over to, and NDB's would wait for ever
  grep -q '^stop v2 | node: 4 | abort: 1 | force: 0$' log
  ndb-mgm restart 2
  ndb-mgm restart 2 --wait --timeout=5
  ndb-mgm rolling-restart --dry-run --format=json | python3 -c 'import json, sys; assert [s["node"] for s in json.load(sys.stdin)["order"]] == [1, 2, 3, 4]'
  ndb-mgm rolling-restart --timeout=5
  [ "$(grep -c '^restart node v2' log)" = 6 ]
}

@test "recorded server: its configuration is decoded, queried, compared, printed" {
  [ "$(ndb-config -q nodeid,type,host,datamemory,noofreplicas --type=ndbd -r '\n')" = \
    "$(printf '%s,ndbd,127.0.0.1,125829120,2\n' 1 2 3 4)" ]
  ndb-config --print-config-ini >out.ini
  ndb-config check out.ini
  ndb-config diff out.ini | grep -q '^no difference'
  ndb-config show --print-config-toml | grep -q 'DataMemory'
  [ "$(ndb-config --connections -q nodeid1,nodeid2 -r '\n' | grep -c '^1,\|^2,')" -gt 3 ]
}

@test "recorded server: what it cannot do is refused before anything is sent" {
  ndb-config --print-config-ini >out.ini
  refused_by_stock 'ndb-mgm events' 'ndb-mgm enable 3' \
    'ndb-mgm rolling-restart --on-failure=rollback' 'ndb-config set --live DataMemory=7G' 'ndb-nodegroup drop 1 --dry-run'
  run grep -E '^(create|drop|stop|restart|set con|reload)' log
  [ "$status" -ne 0 ]
}

@test "recorded server: ndb-converge plans growth with a rolling restart, and refuses other members" {
  ndb-config --print-config-ini >same.ini
  ndb-converge --check same.ini
  { cat same.ini && printf '[ndbd]\nNodeId=%s\nHostName=127.0.0.1\n' 5 6; } >grown.ini
  sed 's/^NodeId=2$/NodeId=5/' same.ini >replaced.ini
  refused_by_stock 'ndb-converge grown.ini' 'ndb-converge --allow-shrink replaced.ini' 'ndb-converge --repair=1m'
  printf '%s\n' "list-with = 'echo t'" "reorganize-with = 'true {table}'" >ndb.toml
  [ "$(ndb-converge --dry-run --format=json grown.ini | jq -r '[.steps[].action] | join(" ")')" = \
    'configure restart start create spread' ]
  ! grep -E '^(create|drop|stop|restart|set con|reload)' log
}

# Each dialogue by itself: our tool is asked what the stock client was, and says what that printed.
@test "recorded server: every dialogue, one after the other" {
  local name command words said compared=0
  stop_server
  for name in "$recorded"/*.cmd; do
    name=$(basename "$name" .cmd)
    start_server "recorded:$recorded:$name"
    said=$(grep -v -e '^Connected to' -e '^exit ' "$recorded/$name.out")
    command=$(sed -n 's/^command: //p' "$recorded/$name.cmd")
    case $command in
      'ndb_mgm -e '*) run ndb-mgm -e "${command#ndb_mgm -e }" ;;
      'ndb_waiter -t '*) run ndb-mgm wait --timeout="${command##* }" ;;
      'ndb_config '*)
        read -ra words <<<"${command#ndb_config }"
        run ndb-config "${words[@]}"
        ;;
      *) false ;;
    esac
    echo "$name: $command: $status"
    echo "$output"
    case $name in
      show* | *status* | clusterlog-info)
        [ "$status" -eq 0 ]
        while read -r line; do [[ $output == *"${line% }"* ]] || { echo "missing: $line"; return 1; }; done < <(grep -E '^(id=|Node|Sev|\[)' <<<"$said")
        ;;
      config-*) [ "$output" = "$said" ] ;;
      *-ok | *-again | stop-* | restart-* | single-user-* | start-backup | waiter) [ "$status" -eq 0 ] ;;
      create-nodegroup-*)
        [ "$status" -eq 1 ]
        [[ $output == *"error $(sed -n 's/^\* *\([0-9]*\): Error$/\1/p' <<<"$said"): "* ]]
        ;;
      drop-nodegroup-missing) [[ $status -eq 0 && $output == "nothing to do: there is no node group "* ]] ;;
      drop-nodegroup-used) [[ $status -eq 1 && $output == *"error 9011"* ]] ;;
      bad-command) [ "$status" -eq 2 ] ;;
      report-memory) [ "$output" = "$(sed '/^$/d' <<<"$said")" ] ;;
      *) echo "nobody compares $name"; return 1 ;;
    esac
    compared=$((compared + 1))
    stop_server
  done
  [ "$compared" -gt 20 ]
}
