#!/usr/bin/env bats
# A running server gets the engine by INSTALL SONAME, and keeps it.
load ../cli/cluster
load engine
load engine_traffic

setup_file() { start_sql --nodes=1 --sql-servers=2; }
teardown_file() {
  end_and_wait "$DIR/plain.started"
  stop_sql
}

# In place of server 2, and without an option that loads the engine.
run_plain() {
  "$BIN/mariadb/server/usr/sbin/mariadbd" --no-defaults --basedir="$BIN/mariadb/server/usr" --user="$(id -un)" \
    --datadir="$DIR/plain" --tmpdir=. --socket="$(socket_of 2)" --skip-networking --pid-file="$DIR/plain.started" \
    --innodb-log-file-size=16M --plugin-dir="$BIN/mariadb" --loose-ndb-connectstring="$NDB_CONNECTSTRING" "$@" \
    >>"$DIR/plain.log" 2>&1 3>&-
}
start_plain() {
  run_plain "$@" 3>&- &
  DB='' PATIENCE=60 until_true on 2 'DO 1'
}

@test "INSTALL SONAME joins the cluster, also after a restart, and one plugin alone is refused" {
  kill_server sql/2
  new_database
  mv "$DIR/box/sql/2" "$DIR/plain"
  on 1 'CREATE TABLE t (n INT) SELECT 1 n'
  echo "SHUTDOWN;" >"$DIR/end.sql" # in case that it starts
  run run_plain --plugin-load-add=ndbcluster=ha_ndb --init-file="$DIR/end.sql"
  grep -a 'needs the plugin ndb' "$DIR/plain.log"
  start_plain --plugin-load-add=ha_ndb --ndbcluster=OFF
  DB='' on 2 'SHOW STATUS; SHOW VARIABLES; SHOW ENGINES; SHOW DATABASES' >/dev/null
  end_and_wait "$DIR/plain.started"
  start_plain
  for plugin in ndb ndbcluster; do DB='' fails 2 "INSTALL PLUGIN $plugin SONAME 'ha_ndb'" 1123 'INSTALL SONAME'; done
  DB='' on 2 "INSTALL SONAME 'ha_ndb'"
  until_true gives 2 'SELECT n FROM t' 1
  on 2 'INSERT INTO t VALUES (2); CREATE VIEW v AS SELECT sum(n) FROM t; CREATE TABLE u (n INT) ENGINE=NDB'
  gives 1 'SELECT * FROM v' 3
  end_and_wait "$DIR/plain.started"
  start_plain
  until_true gives 2 'SELECT * FROM v' 3
  ! grep -a 'got signal' "$DIR/plain.log"
}
