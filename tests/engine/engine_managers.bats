#!/usr/bin/env bats
# An SQL server outlives the management servers of its connect string, and `ndb-mgm why` tells the age of its locks.

setup() {
  load ../cli/cluster
  load ../cli/new_manager
  load ../cli/sql_server
  load ../process/live
  export XDG_STATE_HOME=$BATS_TEST_TMPDIR/state
  start_cluster 1 2
  start_sql_server "$DIR/sql"
}
teardown() { finish; }

check_says() { ndb-mgm check | grep "$1"; }
check_is_silent_on() { ! check_says "$1"; }

@test "an SQL server learns of a new management server, remembers it, and is named while it cannot" {
  local old=$NDB_CONNECTSTRING
  until_true test -f "$DIR/sql/ndb_server"
  block() { rm -f "$DIR/sql/ndb_server" && mkdir "$DIR/sql/ndb_server"; }
  until_true block
  replace_management_server
  until_true through_mariadb -e 'CREATE DATABASE IF NOT EXISTS d'
  until_true check_says 'SQL server 1 .*could not find the cluster after a restart'
  ndb-mgm metrics | grep '^ndb_server_stranded{server="SQL server 1'
  rmdir "$DIR/sql/ndb_server"
  until_true check_is_silent_on 'could not find'

  kill_all sql
  ndb-mgm rolling-restart # the data nodes get other ports
  NDB_CONNECTSTRING=$old start_sql_server "$DIR/sql"
  until_true through_mariadb -e 'CREATE TABLE IF NOT EXISTS d.t (id INT PRIMARY KEY)'
}

@test "the age of a table lock is counted from its grant" {
  through_mariadb -e 'CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY)'
  local began=$SECONDS age
  through_mariadb -e 'LOCK TABLES d.t WRITE; DO SLEEP(200)' >/dev/null 2>&1 3>&- &
  tells_age() {
    age=$(ndb-mgm why | sed -nE 's/.* has held .* for ([0-9]+) s.*/\1/p')
    [ -n "$age" ]
  }
  PATIENCE=100 until_true tells_age
  ((age >= 10 && age <= SECONDS - began + 1))
}
