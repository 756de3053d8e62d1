#!/usr/bin/env bats
# An SQL server that hangs. Its lease lasts 2 s here.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=1 --set=HeartbeatIntervalDbApi=500; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE stock (k INT PRIMARY KEY, n INT); INSERT INTO stock VALUES (1, 0), (2, 0)"
}
teardown() {
  kill -CONT "$(sql_server)"
  close_session
}

sql_server() { head -n 1 "$DIR/box/sql/1.pid"; }

# shellcheck disable=SC2016 # SQL's quotes
@test "HANDLER .. READ fails in a transaction that has lost its lease" {
  on 1 'CREATE TABLE other (k INT PRIMARY KEY)'
  open_session 1
  say 'BEGIN; UPDATE stock SET n = n + 100; HANDLER stock OPEN; HANDLER stock READ `PRIMARY` FIRST' >/dev/null
  freeze "$(sql_server)"
  until_true ndb-sql -e "ALTER TABLE $DB.other ADD m INT" # it outlasts the server's lease
  kill -CONT "$(sql_server)"
  until_true gives 1 'SELECT sum(n) FROM stock' 0
  run say 'HANDLER stock READ `PRIMARY` NEXT'
  echo "$output"
  [[ $output == 'ERROR 1297 '* ]]
  [ "$(say 'SELECT @@in_transaction')" = 0 ]
}

@test "a frozen SQL server loses its locks, cannot commit, and works again" {
  open_session 1
  [ "$(say "BEGIN; UPDATE stock SET n = n + 100; SELECT sum(n) FROM stock FOR UPDATE")" = 200 ]
  freeze "$(sql_server)"
  until_true ndb-sql -e "UPDATE $DB.stock SET n = n + 1"
  kill -CONT "$(sql_server)"
  run say "COMMIT; SHOW WARNINGS"
  echo "$output"
  [[ $output == *"ERROR 1213"*HeartbeatIntervalDbApi* ]]
  [ "$(say "UPDATE stock SET n = n + 10; SELECT n FROM stock")" = "11;11" ]
  until_true grep -rq --include='*.log' 'the lease of the client at .* has expired' "$DIR/box"
}
