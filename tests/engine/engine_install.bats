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
start_plain() {
  "$BIN/mariadb/server/usr/sbin/mariadbd" --no-defaults --basedir="$BIN/mariadb/server/usr" --user="$(id -un)" \
    --datadir="$DIR/plain" --tmpdir=. --socket="$(socket_of 2)" --skip-networking --pid-file="$DIR/plain.started" \
    --innodb-log-file-size=16M --plugin-dir="$BIN/mariadb" --loose-ndb-connectstring="$NDB_CONNECTSTRING" \
    >>"$DIR/plain.log" 2>&1 3>&- &
  DB='' PATIENCE=60 until_true on 2 'DO 1'
}

@test "INSTALL SONAME joins the cluster, also after a restart, and one plugin alone is refused" {
  new_database
  kill_server sql/2
  mv "$DIR/box/sql/2" "$DIR/plain"
  on 1 'CREATE TABLE t (n INT) SELECT 1 n'
  start_plain
  for plugin in ndb ndbcluster; do fails 2 "INSTALL PLUGIN $plugin SONAME 'ha_ndb'" 1123 'INSTALL SONAME'; done
  on 2 "INSTALL SONAME 'ha_ndb'"
  until_true gives 2 'SELECT n FROM t' 1
  on 2 'INSERT INTO t VALUES (2); CREATE VIEW v AS SELECT sum(n) FROM t; CREATE TABLE u (n INT) ENGINE=NDB'
  gives 1 'SELECT * FROM v' 3
  end_and_wait "$DIR/plain.started"
  start_plain
  until_true gives 2 'SELECT * FROM v' 3
  ! grep -a 'got signal' "$DIR/plain.log"
}
