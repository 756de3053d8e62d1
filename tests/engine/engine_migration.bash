# shellcheck shell=bash
# Plain MariaDB servers beside a sandbox, with the settings of docs/MIGRATION.md. Load `cluster`, `pages` and `engine` first.
# Each server has an option file $DIR/NAME.cnf and a port in $DIR/NAME.port. The sandbox's are sql1 and sql2.

USR=$BIN/mariadb/server/usr

at() { mariadb --defaults-file="$DIR/$1.cnf" --default-character-set=utf8mb4 --batch --skip-column-names "${@:2}"; }
answers() { at "$1" -e 'DO 1' 2>/dev/null; }
note_login() {
  printf '%s\n' '[ndb-migrate]' master_host=127.0.0.1 "master_port=$(cat "$DIR/$1.port")" master_user=mover master_password=x \
    '[client]' "socket=$2" user=root >"$DIR/$1.cnf"
}
login_to() { echo "master_host = '127.0.0.1', master_port = $(cat "$DIR/$1.port"), master_user = 'mover', master_password = 'x'"; }
add_mover() { at "$1" -e "GRANT REPLICATION SLAVE ON *.* TO mover@'127.0.0.1' IDENTIFIED BY 'x'"; }

# start_plain NAME SERVER-ID [OPTION..]
start_plain() {
  "$USR/bin/mariadb-install-db" --no-defaults --basedir="$USR" --datadir="$DIR/$1" --tmpdir="$DIR/$1" --skip-name-resolve \
    --innodb-log-file-size=16M --skip-test-db --force --debug-no-sync --auth-root-authentication-method=normal >"$DIR/$1.log" 2>&1
  free_port >"$DIR/$1.port"
  block_of MIGRATION ini >"$DIR/$1.server"
  run_plain "$@"
  add_mover "$1"
}
run_plain() {
  "$USR/sbin/mariadbd" --defaults-file="$DIR/$1.server" --basedir="$USR" --datadir="$DIR/$1" --tmpdir="$DIR/$1" --skip-name-resolve \
    --innodb-log-file-size=16M --user="$(id -un)" --socket="$DIR/$1.sock" \
    --bind-address=127.0.0.1 --port="$(cat "$DIR/$1.port")" --server-id="$2" --innodb-flush-log-at-trx-commit=0 \
    --character-set-server=utf8mb4 --slave-parallel-threads=4 "${@:3}" >>"$DIR/$1.log" 2>&1 3>&- &
  echo $! >"$DIR/$1.started"
  note_login "$1" "$DIR/$1.sock"
  PATIENCE=120 until_true answers "$1" || { tail -n 30 "$DIR/$1.log" && false; }
}
shut_down() { at "$1" -e SHUTDOWN && PATIENCE=120 until_true gone "$(cat "$DIR/$1.started")"; }
stop_plain() { end_ours KILL "$DIR"/*.started; }

# The sandbox's servers get the lines of the manual.
start_cluster_for_moves() {
  start_sql --sql-servers=2 --set=FeedBeforeImages=1 "$@"
  { block_of MIGRATION ini 2 && echo 'slave_parallel_threads = 4'; } >>"$DIR/box/sql/servers.cnf"
  ndb-sandbox stop --dir="$DIR/box" >&2
  ndb-sandbox start --dir="$DIR/box" >&2 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/box")"
  for server in 1 2; do
    cp "$DIR/box/sql/$server.port" "$DIR/sql$server.port"
    note_login sql$server "$(socket_of $server)"
  done
  add_mover sql1
  at sql1 -e 'SET GLOBAL event_scheduler = ON'
}

# migrate SUBCOMMAND FROM TO [OPTION..] and verify FROM TO: for the database $DB.
migrate() { ndb-migrate "$1" --source="$DIR/$2.cnf" --target="$DIR/$3.cnf" "${@:4}" "$DB"; }
verify() { ndb-compare --source="$DIR/$1.cnf" --target="$DIR/$2.cnf" --timeout=600 "$DB"; }
phase_is() { [ "$(migrate status "$2" "$3" --format=json | jq -r .phase)" = "$1" ]; }

# write_to SERVER DATABASE FUNCTION [ROUNDS]: the function gets a number, and prints statements. They must not fail. Limit the
# rounds where a replica has to catch up, because on a slow machine it would fall ever further behind.
write_to() {
  rm -f "$DIR/stop-writing"
  {
    for ((n = 0; n < ${4:-200000}; n++)); do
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
