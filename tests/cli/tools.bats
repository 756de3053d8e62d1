#!/usr/bin/env bats
# What all operators' tools have in common, without a cluster.

BIN=${NDB_BIN:?}
PATH=$BIN:$PATH
TOOLS='ndb-mgm ndb-config ndb-nodegroup ndb-reorg'

verbs() { "$1" --help | sed -n '/^Subcommands:/,$s/^  \([a-z][a-z-]*\) .*/\1/p'; }

@test "help of every tool and subcommand ends well and names the common options" {
  for tool in $TOOLS; do
    [ -n "$(verbs "$tool")" ]
    for verb in '' $(verbs "$tool"); do
      # shellcheck disable=SC2086  # no verb is no word
      run "$tool" $verb --help
      [ "$status" -eq 0 ]
      [[ $output == *--connectstring*--format*--help* ]]
    done
  done
}

@test "every help has an example with options that exist, names its man page, and has no notation of the parser" {
  local folder tool verb help option
  for folder in "$BATS_TEST_DIRNAME"/../../cmd/*; do
    tool=${folder##*/}
    for verb in '' $(PATH=$BIN/ndb-compat:$PATH verbs "$tool"); do
      # shellcheck disable=SC2086  # no verb is no word
      help=$(PATH=$BIN/ndb-compat:$PATH "$tool" $verb --help)
      echo "$help"
      [[ $help == *$'\nExample'*"  \$ "*"$tool${verb:+ $verb}"*$'\nSee '"$tool("[18]').' ]]
      [[ ! $help =~ (UINT|:INT|REQUIRED|Needs:|Excludes:|Env:|\{(true|false)\}|FILE\ FILE|:\{) ]]
      [[ -n $verb || $help != *Subcommands:* ]] || continue
      for option in $(sed -n "s/^  \$ .*$tool //p" <<<"$help" | sed 's/ -- .*//' | grep -oE -- '--[a-z0-9-]+'); do
        grep -qE -- "^  (-[^ ]*,)?${option}([ ,]|$)" <<<"$help"
      done
    done
  done
  [[ $(ndb-sandbox start --help) != *--connectstring* ]]
}

@test "the words that users try first are answered with the right ones" {
  [[ $(ndb-mgm show --json 2>&1) == *'use --format=json' ]]
  [[ $(ndb-sql --json 2>&1) == *'use --format=json' ]]
  [[ $(ndb-config reload 2>&1) == *"use 'ndb-config apply FILE'" ]]
  [[ $(ndb-reorg --table=t 2>&1) == *'it follows a subcommand (plan, start'* ]]
}

@test "a wrong command line is one sentence on stderr and status 2" {
  for line in 'ndb-mgm frobnicate' 'ndb-mgm' 'ndb-mgm restart' 'ndb-mgm show --frob' 'ndb-mgm wait --state=asleep' \
    'ndb-mgm single-user leave' 'ndb-mgm wait --timeout=soon' 'ndb-mgm -e FROB' 'ndb-config' 'ndb-config set' \
    'ndb-config diff 1 2 3' 'ndb-config diff a.ini b.ini' 'ndb-config -q nodeid --nodes --system' \
    'ndb-config params --section=nowhere' 'ndb-nodegroup create' 'ndb-nodegroup drop x' 'ndb-reorg plan' \
    'ndb-reorg start --all --table=t' 'ndb-reorg show --format=yaml' 'ndb-node --frob' 'ndb-node stray' 'ndb-node --ndb-nodeid=x' \
    'ndb-import --frob' 'ndb-sql --frob' 'ndb-mgmd --frob' 'ndb-mgmd --ndb-nodeid=x'; do
    # shellcheck disable=SC2086  # words of a line
    out=$($line 2>"$BATS_TEST_TMPDIR/err" </dev/null) && status=0 || status=$?
    echo "$line: $status $(cat "$BATS_TEST_TMPDIR/err")"
    [ "$status" -eq 2 ]
    [ -z "$out" ]
    [ "$(wc -l <"$BATS_TEST_TMPDIR/err")" -eq 1 ]
    [[ $(cat "$BATS_TEST_TMPDIR/err") == "${line%% *}: "[a-z\'-]* ]]
  done
}

@test "a cluster that cannot be reached is status 5, with nothing on stdout" {
  for line in 'ndb-mgm show' 'ndb-mgm status' 'ndb-mgm events' 'ndb-mgm stop 1' 'ndb-mgm rolling-restart' \
    'ndb-config show' 'ndb-config --print-config-ini' 'ndb-config set DataMemory=1G' 'ndb-config history' \
    'ndb-nodegroup list' 'ndb-nodegroup create --nodes=3,4' 'ndb-nodegroup drop 1' 'ndb-reorg start --table=t' \
    'ndb-reorg status' 'ndb-reorg cancel'; do
    # shellcheck disable=SC2086
    out=$($line --connectstring=127.0.0.1:1 2>"$BATS_TEST_TMPDIR/err") && status=0 || status=$?
    echo "$line: $status $(cat "$BATS_TEST_TMPDIR/err")"
    [ "$status" -eq 5 ]
    [ -z "$out" ]
    grep -q "127.0.0.1:1'; start ndb-mgmd" "$BATS_TEST_TMPDIR/err"
  done
}

# bats test_tags=long
@test "with --format=json a failure is an object on standard output, with the same exit status, in every program" {
  local line plain
  printf 'frob\n' >"$BATS_TEST_TMPDIR/bad.ini"
  while read -r line; do
    # shellcheck disable=SC2086
    $line >/dev/null 2>"$BATS_TEST_TMPDIR/sentence" && plain=0 || plain=$?
    # shellcheck disable=SC2086
    $line --format=json >"$BATS_TEST_TMPDIR/out" 2>"$BATS_TEST_TMPDIR/err" && status=0 || status=$?
    echo "$line: $plain $status $(cat "$BATS_TEST_TMPDIR/out" "$BATS_TEST_TMPDIR/err")"
    [ "$status" -gt 0 ]
    [ "$status" -eq "$plain" ]
    python3 - "$BATS_TEST_TMPDIR" "$status" <<'PYTHON'
import json, sys
directory, status = sys.argv[1], int(sys.argv[2])
[last] = open(directory + "/out").read().splitlines()
answer = json.loads(last)
error = answer.pop("error")
assert answer == {"format_version": 1}, answer
assert sorted(error) == ["number", "retry", "sentence"], error
assert error["retry"] is (status in (4, 5, 7)), error
number = "" if error["number"] is None else "error %d: " % error["number"]
said = open(directory + "/sentence").read().splitlines()[-1].partition(": ")[2].removeprefix(number)
assert error["sentence"] == said, (error, said)
assert error["sentence"] not in open(directory + "/err").read()
PYTHON
  done <<LINES
ndb-mgm frobnicate
ndb-mgm restart
ndb-mgm -e FROB
ndb-mgm show -c 127.0.0.1:1
ndb-mgm stop 1 -c 127.0.0.1:1
ndb-config set
ndb-config params NoSuchParameter
ndb-config check $BATS_TEST_TMPDIR/bad.ini
ndb-config apply $BATS_TEST_TMPDIR/none.ini
ndb-config show -c 127.0.0.1:1
ndb-nodegroup create --nodes=x
ndb-nodegroup create --nodes=3,4 -c 127.0.0.1:1
ndb-reorg status -c 127.0.0.1:1
ndb-sql --frob
ndb-sql -c 127.0.0.1:1 -e SELECT
ndb-import --frob
ndb-import --table=t -c 127.0.0.1:1 /dev/null
ndb-traffic frobnicate
ndb-node --frob
ndb-node -c 127.0.0.1:1
ndb-node -c 127.0.0.1:1 --ndb-nodeid=1 --connect-retries=0
ndb-mgmd --frob
ndb-mgmd stray
ndb-mgmd -f $BATS_TEST_TMPDIR/none.ini
LINES
}

@test "where the management servers are: option, environment, ndb.toml" {
  cd "$BATS_TEST_TMPDIR" || return 1
  for value in '"127.0.0.1:3"' "'127.0.0.1:3'" "'127.0.0.1:3' # a comment"; do
    echo "connectstring = $value" >ndb.toml
    run env -u NDB_CONNECTSTRING ndb-mgm show
    [[ $output == *"127.0.0.1:3"* && $output != *'is neither'* ]]
  done
  NDB_CONNECTSTRING=127.0.0.1:2 run ndb-mgm show
  [[ $output == *"127.0.0.1:2"* ]]
  NDB_CONNECTSTRING=127.0.0.1:2 run ndb-mgm show -c 127.0.0.1:1
  [[ $output == *"127.0.0.1:1"* ]]
}

@test "what cannot be printed is one sentence and status 1: a full disk, a closed descriptor" {
  printf '[ndbd default]\nNoOfReplicas=1\nDataDir=%s\n[ndb_mgmd]\nNodeId=10\nHostName=127.0.0.1\n[ndbd]\nNodeId=1\nHostName=127.0.0.1\n[mysqld]\n' \
    "$BATS_TEST_TMPDIR" >"$BATS_TEST_TMPDIR/c.ini"
  for line in 'ndb-mgm --version' 'ndb-mgm -e HELP' 'ndb-config params' 'ndb-config params --format=json' 'ndb-sql --help' \
    'ndb-sql --version' 'ndb-import --help' 'ndb-node --version' 'ndb-mgmd --help' 'ndb-traffic --version' \
    "ndb-mgmd -P -f $BATS_TEST_TMPDIR/c.ini"; do
    # shellcheck disable=SC2086
    $line >/dev/full 2>"$BATS_TEST_TMPDIR/full" && full=0 || full=$?
    # shellcheck disable=SC2086
    $line >&- 2>"$BATS_TEST_TMPDIR/closed" && closed=0 || closed=$?
    echo "$line: $full $closed $(cat "$BATS_TEST_TMPDIR/full" "$BATS_TEST_TMPDIR/closed")"
    [ "$full $closed" = '1 1' ]
    for file in full closed; do
      [ "$(cat "$BATS_TEST_TMPDIR/$file")" = "${line%% *}: cannot write to standard output" ]
    done
  done
}

@test "every tool starts within 50 ms" {
  for tool in $TOOLS; do
    "$tool" --version >/dev/null # into the cache of files
    best=1000000
    for _ in $(seq 100); do # processor time, since others may have the processors
      took=$( (TIMEFORMAT='%3U %3S' && time "$tool" --version >/dev/null) 2>&1 | awk '{ printf "%d", ($1 + $2) * 1000000 }')
      [ "$took" -lt "$best" ] && best=$took
      [ "$best" -lt 50000 ] && break
    done
    echo "$tool: $best us"
    [ "$best" -lt 50000 ]
  done
}

@test "the table of errors in ndb(7) is that of the programs" {
  sed -n 's/^NDB_ERROR([a-z_]*, \([1-9][0-9]*\), \([0-9]*\), \([a-z]*\), "\(.*\)")$/\1 \2 \3 \4/p' \
    "$BATS_TEST_DIRNAME/../../lib/base/errors.def" | sed -E 's/^(\S+ \S+) true/\1 yes/; s/^(\S+ \S+) false/\1 no/' |
    sort -n >"$BATS_TEST_TMPDIR/table"
  [ "$(wc -l <"$BATS_TEST_TMPDIR/table")" -gt 60 ]
  sed -nE '/^\.It Li "[0-9]/{ N; s/^\.It Li "(\S+) +(\S+) +(\S+)"\n/\1 \2 \3 /p }' "$BATS_TEST_DIRNAME/../../man/ndb.7" |
    diff "$BATS_TEST_TMPDIR/table" -
}

@test "completion offers subcommands, options and words" {
  # shellcheck disable=SC1091
  source "$BATS_TEST_DIRNAME/../../completions/bash/ndb-mgm"
  complete_line() {
    COMP_WORDS=("$@")
    COMP_CWORD=$(($# - 1))
    _ndb_tool
    echo "${COMPREPLY[*]}"
  }
  [ "$(complete_line ndb-mgm roll)" = rolling-restart ]
  [ "$(complete_line ndb-mgm rolling-restart --on)" = --on-failure ]
  [ "$(complete_line ndb-mgm rolling-restart --on-failure r)" = rollback ]
  [ "$(complete_line ndb-mgm wait --state = no)" = not_started ]
  [ "$(complete_line ndb-nodegroup '')" = 'list create drop add remove' ]
}

@test "a file is checked without a cluster: all mistakes at once" {
  cd "$BATS_TEST_TMPDIR" || return 1
  printf '[ndbd default]\nNoOfReplicas=2\nNoOfReplicas=9x\nFrob=1\n[ndbd]\nNodeId=1\n' >bad.ini
  run ndb-config check bad.ini
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == *"line 3"*"line 4"* ]]
  run ndb-config check missing.ini
  [ "$status" -eq 1 ]
  [[ $output == *"'missing.ini'"* ]]
}

@test "parameters are explained; a wrong name gets the right one" {
  run ndb-config params datamemory
  [ "$status" -eq 0 ]
  [[ $output == *DataMemory* ]]
  run ndb-config params DataMemry
  [ "$status" -eq 1 ]
  [[ $output == *"did you mean 'DataMemory'"* ]]
  ndb-config params --format=json | python3 -c 'import json, sys; j = json.load(sys.stdin); assert len(j["parameters"]) > 200 and j["changed"] is False'
  [ "$(ndb-config params --format=tsv | head -1)" = "$(printf 'section\tparameter\ttype\tdefault\trestart\tnote')" ]
}
