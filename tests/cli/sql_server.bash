# shellcheck shell=bash
# A MariaDB server with the engine, for a cluster that is no sandbox. It has no accounts, InnoDB or network port, so it starts
# at once. The server and the engine are those beside the ndb-sql on PATH.

# start_sql_server DIRECTORY [OPTION..]: for the cluster of $NDB_CONNECTSTRING. Its process id is in DIRECTORY.started.
start_sql_server() {
  local engine
  engine=$(dirname "$(command -v ndb-sql)")/mariadb
  export SQL_SOCKET=$1/socket
  mkdir -p "$1"
  "$engine/server/usr/sbin/mariadbd" --defaults-file="$engine/ndb.cnf" --basedir="$engine/server/usr" --plugin-dir="$engine" \
    --datadir="$1" --tmpdir="$1" --socket="$SQL_SOCKET" --user="$(id -un)" --skip-networking --skip-grant-tables \
    --skip-innodb --default-storage-engine=NDBCLUSTER --default-tmp-storage-engine=MyISAM --default-time-zone=+00:00 \
    --ndb-connectstring="$NDB_CONNECTSTRING" --ndb-wait-connected=60 --ndb-local-tables=WARN \
    "${@:2}" >"$1.log" 2>&1 3>&- &
  echo $! >"$1.started"
  for _ in $(seq 1200); do
    through_mariadb -e 'DO 1' 2>/dev/null && return 0
    kill -0 $! || break
    sleep 0.05
  done
  cat "$1.log"
  return 1
}

# install_system_tables DIRECTORY: for routines, events and accounts. Start that server with --skip-grant-tables=0.
install_system_tables() {
  local server
  server=$(dirname "$(command -v ndb-sql)")/mariadb/server/usr
  mkdir -p "$1"
  "$server/bin/mariadb-install-db" --no-defaults --basedir="$server" --datadir="$1" --tmpdir="$1" --force --skip-test-db \
    --auth-root-authentication-method=normal --skip-name-resolve --skip-innodb --default-storage-engine=Aria --debug-no-sync >/dev/null
}

# through_mariadb [OPTION..]: the client, with rows as lines of tab-separated fields.
through_mariadb() {
  mariadb --no-defaults --socket="$SQL_SOCKET" --user=root --default-character-set=utf8mb4 \
    --batch --skip-column-names --binary-as-hex "$@"
}
