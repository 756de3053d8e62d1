#!/usr/bin/env bats
# Without any option, every way to write survives a crash of all data nodes, and every way to read sees whole commits.
load ../cli/cluster
load ../cli/sql_server

setup_file() {
  # No periodic sync hides a commit that has not waited.
  DEFAULTS=$'HeartbeatIntervalDbDb=1500\nTimeBetweenGlobalCheckpoints=30000\nTimeBetweenGlobalCheckpointsTimeout=120000
NoOfFragmentLogFiles=3\nFragmentLogFileSize=8M' MEMORY=64M EXTRA=$'[mysqld]\n[mysqld]' start_mgmd 1 2
  start_node 1
  start_node 2
  await_sync
  install_system_tables "$DIR/sql"
  start_sql_server "$DIR/sql" --innodb=ON --innodb-flush-log-at-trx-commit=1
}
teardown_file() { stop_cluster; }
setup() {
  PATH=$BIN/ndb-compat:$PATH
  cd "$DIR" || return 1
}

api() { "$BIN/tests/ndb-api-client" "$@"; }
shell() { ndb-sql --format=tsv "$@" | grep -E '^-?[0-9]+$'; }
extension() { sqlite3 -bail -cmd ".load $BIN/ndb_sqlite" -cmd '.output /dev/null' -cmd 'SELECT ndb_connect()' -cmd .output :memory: "$@"; }
server() { through_mariadb main "$@"; }

crash() {
  end_ours KILL node1.started node2.started
  until_true ended node1.started
  until_true ended node2.started
  start_node 1
  start_node 2
  await_sync
}
restores() { # ID
  ndb-sql -e "INSERT INTO t VALUES ($1, 0)"
  ndb-mgm backup start --wait --to="$DIR/backups"
  ndb-sql -e 'DELETE FROM t'
  ndb-restore "$DIR/backups"
}
applies() { # ID
  echo "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES ($1, 0)" >source.sql
  env -u NDB_CONNECTSTRING ndb-sandbox run --set=DataMemory=30M -- sh -c 'ndb-sql source.sql && ndb-changes >changes.json'
  ndb-apply <changes.json
}

@test "every way to write survives a crash of all data nodes" {
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, n INT)'
  id=0
  # shellcheck disable=SC2016 # eval fills in $id
  for way in \
    'ndb-sql -e "INSERT INTO t VALUES ($id, 0)"' \
    'ndb-sql -e "BEGIN; INSERT INTO t VALUES ($id, 0); COMMIT"' \
    'echo "$id,0" | ndb-import --table=t' \
    'echo "$id,0" >t.csv && ndb_import main t.csv --fields-terminated-by=,' \
    'extension "INSERT INTO t VALUES ($id, 0)"' \
    'extension "BEGIN; INSERT INTO t VALUES ($id, 0); COMMIT"' \
    'extension "SELECT ndb_sql(\"INSERT INTO t VALUES ($id, 0)\")"' \
    'api run t "$id"' \
    'api commit t "$id"' \
    'api batch t "$id"' \
    'server -e "INSERT INTO t VALUES ($id, 0)"' \
    'server -e "BEGIN; INSERT INTO t VALUES ($id, 0); COMMIT"' \
    'printf "%s\t0\n" "$id" >t.txt && server --local-infile -e "LOAD DATA LOCAL INFILE \"t.txt\" INTO TABLE t"' \
    'restores "$id"' \
    'applies "$id"'; do
    echo "$((id += 1)): $way"
    until_true server -e 'SELECT count(*) FROM t' >/dev/null 2>&1
    eval "$way" </dev/null
    crash
    [ "$(shell -e 'SELECT count(*) FROM t')" = "$id" ]
  done
}

@test "a user can ask for commits that do not wait" {
  ndb-sql -e 'CREATE TABLE quick (id INT PRIMARY KEY)'
  ndb-sql --no-durable -e 'INSERT INTO quick VALUES (1)'
  [ "$(shell --no-durable -e 'PRAGMA durable')" = 0 ]
  [ "$(shell -e 'PRAGMA durable')" = 1 ]
  [ "$(shell -e 'SELECT count(*) FROM quick')" = 1 ]
}

@test "every way to read sees each transfer whole" {
  ndb-sql -e 'CREATE TABLE bank (id INT PRIMARY KEY, n INT, INDEX (n))'
  seq -f '%g,100' 8 | ndb-import --table=bank
  "$BIN/tests/ndb-api-client" move bank 8 1500 >mover.log 2>&1 3>&- &
  echo $! >mover.started
  has_moved() { [ "$(shell -e 'SELECT count(*) FROM bank WHERE n <> 100')" != 0 ]; }
  until_true has_moved
  keys=$(seq -s, -8 8)
  queries() {
    for _ in $(seq 100); do
      echo "SELECT sum(n) FROM bank; SELECT sum(n + 0 * id * id) FROM bank; SELECT 100 * count(*) FROM bank;
        SELECT sum(n) FROM bank WHERE id IN ($keys); SELECT sum(n) FROM bank WHERE n > 0;
        SELECT sum(b.n) FROM bank a JOIN bank b ON b.id = a.id;
        SELECT 600 + (SELECT sum(n) FROM bank WHERE id = 1 OR id = -1) + (SELECT sum(n) FROM bank WHERE id = 2 OR id = -2);"
    done
  }
  queries >queries.sql
  selects_all() { for _ in $(seq 50); do ndb_select_all -d main bank --header=0 | awk -F'\t' 'NF == 2 { n += $2 } END { print n }'; done; }
  selects_count() { for _ in $(seq 50); do ndb_select_count -d main bank | awk '/records/ { print 100 * $1 }'; done; }
  until_true server -e 'SELECT count(*) FROM bank' >/dev/null 2>&1
  for way in 'shell queries.sql' 'extension <queries.sql' 'server <queries.sql' selects_all selects_count \
    'api scan bank 500' 'api count bank 500' 'api aggregate bank 500' 'api own-scan bank 500'; do
    echo "$way"
    eval "$way" >totals
    sort totals | uniq -c
    [ "$(sort -u totals)" = 800 ]
  done
  # A transaction of several statements sees one moment.
  for _ in $(seq 100); do echo 'BEGIN; SELECT sum(n * id) FROM bank; SELECT sum(n * id) FROM bank; COMMIT;'; done >twice.sql
  for way in 'shell twice.sql' 'extension <twice.sql' 'server <twice.sql'; do
    eval "$way" | paste - - | awk '$1 != $2 { different++ } END { exit different || NR != 100 }'
  done
  cat mover.log
  run ended mover.started
  [ "$status" -ne 0 ]
  end_ours KILL mover.started
}
