# shellcheck shell=bash
# Plain MariaDB servers beside a sandbox, and the procedure of docs/MIGRATION.md. Load `cluster`, `pages` and `engine` first.
# Each server has an option file $DIR/NAME.cnf and a port in $DIR/NAME.port. The sandbox's are sql1 and sql2.

at() { mariadb --defaults-file="$DIR/$1.cnf" --default-character-set=utf8mb4 --batch --skip-column-names "${@:2}"; }
answers() { at "$1" -e 'DO 1' 2>/dev/null; }
note_login() { printf '[client]\nsocket = %s\nuser = root\n' "$2" >"$DIR/$1.cnf"; }
login_to() { echo "master_host = '127.0.0.1', master_port = $(cat "$DIR/$1.port"), master_user = 'mover', master_password = 'x'"; }
add_mover() { at "$1" -e "GRANT REPLICATION SLAVE ON *.* TO mover@'127.0.0.1' IDENTIFIED BY 'x'"; }

# start_plain NAME SERVER-ID [OPTION..]
start_plain() {
  local usr=$BIN/mariadb/server/usr
  local common=(--basedir="$usr" --datadir="$DIR/$1" --tmpdir="$DIR/$1" --skip-name-resolve --innodb-log-file-size=16M)
  "$usr/bin/mariadb-install-db" --no-defaults "${common[@]}" --skip-test-db --force --debug-no-sync \
    --auth-root-authentication-method=normal >"$DIR/$1.log" 2>&1
  free_port >"$DIR/$1.port"
  block_of MIGRATION ini 2 >"$DIR/$1.server"
  "$usr/sbin/mariadbd" --defaults-file="$DIR/$1.server" "${common[@]}" --user="$(id -un)" --socket="$DIR/$1.sock" \
    --bind-address=127.0.0.1 --port="$(cat "$DIR/$1.port")" --server-id="$2" --innodb-flush-log-at-trx-commit=0 \
    --character-set-server=utf8mb4 --slave-parallel-threads=4 "${@:3}" >>"$DIR/$1.log" 2>&1 3>&- &
  echo $! >"$DIR/$1.started"
  note_login "$1" "$DIR/$1.sock"
  PATIENCE=120 until_true answers "$1"
  add_mover "$1"
}
stop_plain() { end_ours KILL "$DIR"/*.started; }

# The sandbox's servers get the lines of the manual.
start_cluster_for_moves() {
  start_sql --sql-servers=2 --set=FeedBeforeImages=1 "$@"
  { block_of MIGRATION ini && echo 'slave_parallel_threads = 4'; } >>"$DIR/box/sql/servers.cnf"
  ndb-sandbox stop --dir="$DIR/box" >&2
  ndb-sandbox start --dir="$DIR/box" >&2 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/box")"
  for server in 1 2; do
    note_login sql$server "$(socket_of $server)"
    cp "$DIR/box/sql/$server.port" "$DIR/sql$server.port"
  done
  add_mover sql1
  at sql1 -e 'SET GLOBAL event_scheduler = ON'
}

# manual FROM TO STEP: runs a step of the procedure in the current directory, with the names in $MOVES.
manual() {
  local -A blocks=([copy]=2 [verify]=3 [switch]=4)
  cp "$DIR/$1.cnf" from.cnf
  cp "$DIR/$2.cnf" to.cnf
  {
    printf '%s\nfrom_login="%s" to_login="%s"\n' "$MOVES" "$(login_to "$1")" "$(login_to "$2")"
    [ "$3" = copy ] || block_of MIGRATION sh 2 | sed '/^$/q'
    block_of MIGRATION sh "${blocks[$3]}"
  } >step.sh
  bash -e step.sh
}

# write_to SERVER DATABASE FUNCTION: the function gets a number, and prints statements. They must not fail.
write_to() {
  rm -f "$DIR/stop-writing"
  {
    for ((n = 0; n < 200000; n++)); do
      [ ! -e "$DIR/stop-writing" ] || break
      "$3" "$n"
      sleep 0.01
    done
  } 3>&- | at "$1" "$2" >/dev/null 3>&- &
  WRITERS+=($!)
}
stop_writers() {
  local writer status=0
  touch "$DIR/stop-writing"
  for writer in "${WRITERS[@]}"; do wait "$writer" || status=$?; done
  WRITERS=()
  return "$status"
}
is_replicating() { [ "$(at "$1" --column-names -e 'SHOW SLAVE STATUS\G' | grep -cE '(IO|SQL)_Running: Yes|Until_Condition: None')" = 3 ]; }
