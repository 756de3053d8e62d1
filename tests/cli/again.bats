#!/usr/bin/env bats
# Status 0 means that the requested state holds, and a command may be repeated: the table of commands.bash, row by row.
source "$BATS_TEST_DIRNAME/cluster.bash"
source "$BATS_TEST_DIRNAME/commands.bash"

setup() {
  DIR=$(mktemp -d)
  PORT=$(free_port)
  export DIR PORT NDB_CONNECTSTRING=127.0.0.1:$PORT
  cd "$DIR" || return 1
}
teardown() {
  end_ours KILL "$DIR"/*.pid "$DIR"/*/*.pid "$DIR"/shared/ARCHIVE/*.pid
  rm -rf "$DIR"
}

complain() {
  echo "$*"
  return 1
}
holds() { eval "$1" >state.out 2>&1; }
# call COMMAND STATUS CHANGED
call() {
  local status=0 changed
  eval "$1 --format=json" >call.out 3>&- || status=$?
  changed=$(tail -n 1 call.out | jq .changed)
  [ "$status $changed" = "$2 $3" ] || complain "status $status, changed $changed; wanted $2, $3: $(cat call.out)"
}
is_open() { ! holds "$1" || complain "the state holds $2"; }
is_reached() { holds "$1" || complain "the state does not hold $2: $(cat state.out)"; }

# row COMMAND STATE STATUS CHANGED: the last two are those of the second call.
row() {
  local status=0
  echo "== $1"
  is_open "$2" 'before the command'
  eval "$1 --dry-run" >call.out 2>&1 3>&- || status=$?
  if [ "$status" -ne 2 ]; then # it has that option
    [ "$status" -eq 0 ] || complain "the dry run fails: $(cat call.out)"
    is_open "$2" 'after the dry run'
  fi
  call "$1" 0 true
  is_reached "$2" 'after status 0'
  call "$1" "$3" "$4"
  is_reached "$2" 'after the second call'
}
changes() { row "$1" "$2" 0 false; }
repeats() { row "$1" "$2" 0 true; }
ends() { row "$1" "$2" 5 null; }
runs() {
  echo "== $1"
  is_open "$2" 'before the command'
  eval "$1" 3>&-
  is_reached "$2" 'after status 0'
}
reads() {
  echo "== $1"
  call "$1" 0 false
}
prints() { eval "$1" | grep -q .; }
given() { eval "$1" 3>&-; }

@test "commands that operate a cluster" {
  # shellcheck disable=SC2034 # for write_config
  DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M'
  write_config 1 2 >config.ini
  write_config 1 2 3:free 4:free >new.ini
  seq 1000 | sed 's/.*/&,&/' >rows.csv
  mkdir shared
  cluster_rows
}

@test "commands for sandboxes, traffic and second clusters" {
  unset NDB_CONNECTSTRING
  sandbox_rows
}

@test "commands for certificates" {
  certificate_rows
}

# The program's subcommands with their verbs, or the program alone.
commands_of() {
  local subcommand verbs verb
  "$1" --help | sed -n '/^Subcommands:/,$s/^  \([a-z][a-z-]*\) .*/\1/p' >subcommands
  [ -s subcommands ] || echo "$1"
  while read -r subcommand; do
    verbs=$("$1" "$subcommand" --help | sed -n 's/^  verb  *//p' | sed 's/,\| or / /g')
    for verb in ${verbs:-""}; do echo "$1 $subcommand${verb:+ $verb}"; done
  done <subcommands
}

@test "the table has every command" {
  local kind folder command
  for kind in changes repeats ends runs reads prints; do eval "$kind() { echo \"\$1\"; }"; done
  given() { :; }
  { cluster_rows && sandbox_rows && certificate_rows; } >listed
  for folder in "$BATS_TEST_DIRNAME"/../../cmd/*; do commands_of "${folder##*/}"; done >wanted
  grep -x 'ndb-mgm backup prune' wanted
  while read -r command; do
    [ "$command" = ndb-compat ] && continue # it has only NDB's names, for commands that are here
    [[ $command =~ ^ndb-(size|compare|migrate) ]] && continue # they talk to MariaDB, and to no cluster
    grep -Eq "(^| )$command( |\$)" listed || complain "'$command' is missing in commands.bash"
  done <wanted
}
