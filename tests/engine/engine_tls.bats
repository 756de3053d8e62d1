#!/usr/bin/env bats
# An SQL server in front of a cluster that demands certificates.
load ../cli/cluster
load engine

setup_file() {
  export CA=$BATS_FILE_TMPDIR/ca
  ndb-cert init --dir="$CA"
  ndb-cert node 1 49 --host=localhost --dir="$CA"
  ndb-cert client admin --role=operator --dir="$CA"
  ndb-cert client sql --role=application --read=staff.rooms --write='shop.*' --schema='shop.*' --dir="$CA"
  export NDB_TLS_SEARCH_PATH=$CA:$CA/admin
  start_sql --nodes=1 --set=RequireTls=1 --sql-servers=1
  echo "ndb_tls_search_path = $CA/sql" >>"$DIR/box/sql/servers.cnf"
  ndb-sql -e 'CREATE DATABASE staff; CREATE TABLE staff.pay (id INT PRIMARY KEY); INSERT INTO staff.pay VALUES (1)'
  ndb-sandbox stop
  ndb-sandbox start
}
teardown_file() { stop_sql; }

@test "an application's certificate lets the server define and write the tables that it names, and no others" {
  on 1 "CREATE DATABASE shop; CREATE TABLE shop.t (id INT AUTO_INCREMENT PRIMARY KEY, note TEXT, UNIQUE (note(9)));
        INSERT INTO shop.t (note) VALUES (repeat('x', 50000)); ALTER TABLE shop.t ADD n INT DEFAULT 5, ADD KEY (n)"
  gives 1 'SELECT id, length(note) FROM shop.t WHERE n = 5' '1 50000'
  gives 1 'SELECT node_id FROM ndbinfo.nodes' 1
  fails 1 'SELECT * FROM staff.pay' 1296
  fails 1 'INSERT INTO staff.pay VALUES (2)' 1296
  fails 1 'CREATE TABLE staff.other (id INT PRIMARY KEY)' 1296
  fails 1 'ALTER TABLE shop.t ALGORITHM=INPLACE, REORGANIZE PARTITION' 1296
}

@test "a server copies from a table that it may read but not lock" {
  ndb-sql -e 'CREATE TABLE staff.rooms (id INT PRIMARY KEY); INSERT INTO staff.rooms VALUES (1), (2)'
  on 1 'CREATE DATABASE IF NOT EXISTS shop; CREATE TABLE shop.rooms (id INT PRIMARY KEY)'
  gives 1 'BEGIN; INSERT INTO shop.rooms SELECT * FROM staff.rooms; SELECT row_count(); COMMIT' 2
  [[ $(on 1 'REPLACE INTO shop.rooms SELECT * FROM staff.rooms; SHOW WARNINGS') == *'reads a snapshot'* ]]
  fails 1 'LOCK TABLES staff.rooms READ' 1296
}

@test "a running server takes the successor of its certificate" {
  warns() { [[ $(ndb-mgm check) == *"'sql' expires"* ]]; }
  is_quiet() { ! warns; }
  mkdir "$DIR/shim"
  touch -d '355 days ago' "$DIR/shim/date"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$DIR/shim ndb-cert renew sql --within=800 --dir="$CA"
  cp -p "$CA/NDB-Cluster-private-key" "$CA/node-49"
  until_true warns
  [ "$(ndb-cert refresh "$CA/sql")" = 'renewed sql' ]
  until_true is_quiet
  gives 1 'SELECT node_id FROM ndbinfo.nodes' 1
}

@test "a server that may write nothing pretends no named lock" {
  ndb-cert client viewer --role=reader --read='*' --dir="$CA"
  use_certificate() { ndb-sandbox stop && echo "ndb_tls_search_path = $CA/$1" >>"$DIR/box/sql/servers.cnf" && ndb-sandbox start; }
  use_certificate viewer
  answers=$(on 1 "SELECT get_lock('job', 0); SET ndb_share_locks = OFF; SELECT get_lock('job', 0)")
  use_certificate sql
  [ "$answers" = $'NULL\n1' ]
}

@test "a certificate that is confined to one database shares no object, and reads no shared account" {
  ndb-sql -e 'CREATE DATABASE IF NOT EXISTS mysql; CREATE TABLE mysql.ndb_accounts (id INT PRIMARY KEY)'
  fails 1 'CREATE DEFINER = root@localhost VIEW shop.v AS SELECT 1' 1296
  fails 1 'SELECT * FROM shop.v' 1146
  on 1 'CREATE TABLE shop.triggered (n INT)'
  trigger='CREATE TRIGGER shop.g BEFORE INSERT ON shop.triggered FOR EACH ROW SET NEW.n = 7'
  fails 1 "$trigger" 1296
  gives 1 'SHOW TRIGGERS FROM shop' ''
  fails 1 'FLUSH TABLES WITH READ LOCK; SELECT * FROM shop.triggered' 1296 ndb_share_read_lock
  fails 1 'CREATE USER eve; GRANT NDB_STORED_USER ON *.* TO eve' 1296
  run ndb-sql --ndb-tls-search-path="$CA/sql" -e 'SELECT * FROM mysql.ndb_accounts'
  [[ $status -eq 1 && $output == *"right 'read'"* ]]
  run ndb-sql --ndb-tls-search-path="$CA/sql" -e 'CREATE TABLE IF NOT EXISTS mysql.ndb_objects (id INT PRIMARY KEY)'
  [ "$status" -eq 1 ]
}

# bats test_tags=long
@test "a restored trigger is marked, so a server that cannot read it refuses to write its table" {
  (
    ndb-sandbox start --dir="$DIR/source" --nodes=1 --set=RequireTls=1 --sql-servers=1 3>&-
    trap 'ndb-sandbox destroy --dir="$DIR/source"' EXIT
    eval "$(ndb-sandbox env --dir="$DIR/source")"
    on 1 'CREATE DATABASE shop; CREATE TABLE shop.tills (id INT PRIMARY KEY);
          CREATE TRIGGER shop.numbering BEFORE INSERT ON shop.tills FOR EACH ROW SET NEW.id = 7'
    ndb-mgm backup start --wait --to="$DIR/saved"
  )
  [[ $(ndb-restore --ndb-tls-search-path="$CA/sql" --accept-losses --table=shop.tills "$DIR/saved" 2>&1) == *"is not restored"*'restored 0 rows'* ]]
  ndb-restore --table=shop.tills "$DIR/saved"
  until_true fails 1 'REPLACE INTO shop.tills VALUES (1)' 1296 certificate
}
