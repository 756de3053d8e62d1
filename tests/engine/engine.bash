# shellcheck shell=bash
# A sandbox with MariaDB servers, for the tests of the storage engine. Load `cluster` first.

# A busy machine must not cost a lease, so a new sandbox has long heartbeat intervals, unless its own options set others.
ndb-sandbox() {
  if [[ $1 == start && ${2:-} == --dir=* && ! -e ${2#--dir=}/config.ini ]]; then
    set -- start --set=HeartbeatIntervalDb{Db,Api}=1500 "${@:2}"
  fi
  command ndb-sandbox "$@"
}

# start_sql [OPTION..]: for setup_file. The options go to 'ndb-sandbox start'; without any, it has two SQL servers.
# Many tests compare with InnoDB, so the servers allow local tables, unless PLAIN is set.
start_sql() {
  DIR=$(mktemp -d)
  export DIR
  if [ -n "${NDB_THREAD_POOL:-}" ]; then use_thread_pool; fi
  ndb-sandbox start --dir="$DIR/box" --set=DataMemory=128M "${@:---sql-servers=2}" >&2
  eval "$(ndb-sandbox env --dir="$DIR/box")"
  if [ -z "${PLAIN:-}" ]; then allow_local_tables; fi
}
allow_local_tables() {
  local socket
  echo 'ndb_local_tables = WARN' >>"$DIR/box/sql/servers.cnf"
  for socket in $NDB_SQL_SOCKETS; do
    mariadb --no-defaults --socket="$socket" --skip-ssl -e 'SET GLOBAL ndb_local_tables = WARN'
  done
}
use_thread_pool() {
  local engine=${NDB_SANDBOX_MARIADB:-$BIN/mariadb}
  export NDB_SANDBOX_MARIADB=$DIR/pooled
  mkdir "$DIR/pooled"
  ln -s "$engine"/{ha_ndb.so,server} "$DIR/pooled"
  cat "$engine/ndb.cnf" - <<<thread_handling=pool-of-threads >"$DIR/pooled/ndb.cnf"
}
stop_sql() {
  ndb-sandbox destroy --dir="$DIR/box"
  rm -rf "$DIR"
}

# socket_of SERVER
socket_of() { cut -d ' ' -f "$1" <<<"$NDB_SQL_SOCKETS"; }

# on SERVER STATEMENTS [OPTION..]: in the database $DB, with rows as lines of tab-separated fields.
on() {
  mariadb --no-defaults --socket="$(socket_of "$1")" --default-character-set=utf8mb4 --batch --skip-column-names --skip-ssl \
    ${DB:+--database="$DB"} "${@:3}" -e "$2"
}

# new_database: one for this test alone, in $DB.
new_database() {
  DB=d$BATS_TEST_NUMBER
  create_on 1
}
# create_on SERVER: the database $DB
create_on() {
  local statement="CREATE DATABASE $DB"
  DB='' on "$1" "$statement"
}

# gives SERVER STATEMENTS EXPECTED: fields are separated by blanks, and rows by semicolons.
gives() {
  local got
  got=$(on "$1" "$2" | tr '\t' ' ' | paste -sd ';')
  [ "$got" = "$3" ] || { printf 'statement: %s\nexpected:  %s\ngot:       %s\n' "$2" "$3" "$got" && false; }
}

# fails SERVER STATEMENTS NUMBER [TEXT]
fails() {
  local got
  if got=$(on "$1" "$2" 2>&1); then echo "did not fail: $2" && return 1; fi
  [[ $got == *"ERROR $3 "*"${4:-}"* ]] || { printf 'expected: %s %s\ngot:      %s\n' "$3" "${4:-}" "$got" && false; }
}

# trips STATEMENTS: the least of three tries, since a refresh of the statistics may fall into one.
trips() {
  local counter="SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'Ndb_round_trips'"
  local counted=${1%; ROLLBACK} # a last ROLLBACK only tidies up
  for _ in 1 2 3; do
    on 1 "SET @before = ($counter); $counted; SELECT ($counter) - @before${1#"$counted"}" | tail -n 1
  done | sort -n | head -n 1
}

# without_server SERVER STATEMENTS: the other one of two servers runs them while this one stands still. A change outlasts its lease.
without_server() {
  local pid status=0
  pid=$(head -n 1 "$DIR/box/sql/$1.pid")
  freeze "$pid"
  on $((3 - $1)) "$2" || status=$?
  kill -CONT "$pid"
  return "$status"
}

# open_session SERVER: a client that stays connected. `say STATEMENTS` prints its answer as `gives` expects it.
open_session() {
  coproc SESSION {
    exec mariadb --no-defaults --socket="$(socket_of "$1")" --batch --skip-column-names --skip-print-query-on-error \
      --unbuffered --force --skip-reconnect "$DB" 2>&1 3>&-
  }
  exec {TO_SESSION}>&"${SESSION[1]}" {FROM_SESSION}<&"${SESSION[0]}"
  echo "$SESSION_PID" >"$DIR/session.started"
  disown "$SESSION_PID"
}
say() {
  local line answer=()
  printf '%s;\nSELECT "end of answer";\n' "$1" >&"$TO_SESSION"
  while IFS= read -r -t 120 -u "$FROM_SESSION" line && [ "$line" != "end of answer" ]; do answer+=("${line//$'\t'/ }"); done
  (IFS=';' && echo "${answer[*]}")
}
close_session() { end_ours KILL "$DIR/session.started"; }
