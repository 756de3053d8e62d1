# A private MariaDB for tests with the tag "long". It has its own directory and Unix socket, and no network port.

# start_mariadb DIRECTORY [OPTION..]: installs Debian's server if it is missing, and starts it with the database "test".
start_mariadb() {
  export MARIADB_DIR=$1
  shift
  # These packages hold the programs only, and no system service.
  (cd "$BATS_TEST_DIRNAME/../.." && . scripts/lib.sh && install_missing "mariadb-server-core mariadb-client-core")
  mkdir -p "$MARIADB_DIR/data/test"
  /usr/sbin/mariadbd --no-defaults --skip-networking --skip-grant-tables --user="$(id -un)" \
    --datadir="$MARIADB_DIR/data" --tmpdir="$MARIADB_DIR" --socket="$MARIADB_DIR/socket" \
    --innodb-log-file-size=4M --innodb-buffer-pool-size=16M --character-set-server=utf8mb4 "$@" \
    >"$MARIADB_DIR/log" 2>&1 3>&- &
  echo $! >"$MARIADB_DIR/pid"
  for _ in $(seq 600); do
    maria -e 'DO 1' 2>/dev/null && return 0
    sleep 0.1
  done
  cat "$MARIADB_DIR/log"
  return 1
}

# maria [OPTION..]: the client, with rows as lines of tab-separated fields.
maria() {
  mariadb --no-defaults --socket="$MARIADB_DIR/socket" --default-character-set=utf8mb4 --batch --skip-column-names \
    "$@" test
}

stop_mariadb() {
  [ -f "${MARIADB_DIR:-}/pid" ] || return 0
  kill -KILL "$(cat "$MARIADB_DIR/pid")"
  rm "$MARIADB_DIR/pid"
}
