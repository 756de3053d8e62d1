#!/usr/bin/env bats
# What a start reads and leaves behind: another server's file, option files, temporary directories.
load cluster.bash

setup() {
  DIR=$(mktemp -d)
  read -r PORT OTHER < <(free_ports 2 | xargs)
  export DIR PORT NDB_CONNECTSTRING=127.0.0.1:$PORT TMPDIR=$DIR/tmp
  mkdir "$TMPDIR"
  cd "$DIR" || return 1
}
teardown() {
  [ "${BATS_TEST_COMPLETED:-}" = 1 ] || tail -n 12 "$DIR"/*.log
  end_ours KILL "$DIR"/*.pid
  rm -rf "$DIR"
}

server() { timeout 60 ndb-mgmd --configdir="$DIR" "$@" 3>&-; }
kill_server() {
  cp "ndb_$1.pid" killed
  end_ours KILL killed
  until_true ended killed
}
temporaries() { find "$TMPDIR" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | xargs; }

# OWNER ITS_PORT BORROWER
start_with_one_file() {
  EXTRA=$'[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1\n'"PortNumber=$OTHER"$'\n'"DataDir=$DIR" write_config 1 2 >config.ini
  [[ $(server --ndb-nodeid="$1" -f config.ini) == *waiting* ]]
  server --ndb-nodeid="$3" -c "127.0.0.1:$2" --initial
  for port in "$PORT" "$OTHER"; do
    NDB_CONNECTSTRING=127.0.0.1:$port until_true has_generation
    ndb-config -c "127.0.0.1:$port" --print-config-ini >"shown.$port"
  done
  cmp "shown.$PORT" "shown.$OTHER"
  grep -x "PortNumber=$OTHER" "shown.$PORT"
}

@test "only the server with the lower id has the file" { start_with_one_file 10 "$PORT" 11; }

@test "only the server with the higher id has the file" { start_with_one_file 11 "$OTHER" 10; }

@test "option files of the greatest length take little processor time" {
  for line in connect-retries=1 loose-nothing; do
    { echo '[ndb_mgm]'; yes "$line" | head -n 55000; } >long.cnf
    (ulimit -c 0 -t 5 && "$BIN/ndb-compat/ndb_mgm" --defaults-file=long.cnf --connect-retries=1 -e SHOW >out 2>&1) || true
    grep 'Unable to connect' out
  done
}

@test "a start removes the temporary directories of killed servers, and no others" {
  write_config 1 2 >config.ini
  server -f config.ini --skip-config-cache
  local first
  first=$(temporaries)
  kill_server 10
  server -f config.ini --skip-config-cache
  [[ $(temporaries) == ndb-mgmd.?????? && $(temporaries) != "$first" ]]
  kill_server 10
  rm -r "${TMPDIR:?}"/*

  server -f config.ini
  kill_server 10
  mkdir "$TMPDIR"/ndb_read_{killed,in_use,recent,before,of_a_user}
  touch "$TMPDIR"/ndb_read_{killed,in_use}/{.scratch,copy.sqlite}
  touch -d yesterday "$TMPDIR"/ndb_read_{in_use,before,of_a_user}
  exec 7<"$TMPDIR/ndb_read_in_use"
  flock 7
  server -f config.ini 7<&-
  [ "$(temporaries)" = 'ndb_read_in_use ndb_read_of_a_user ndb_read_recent' ]
}
