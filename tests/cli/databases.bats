#!/usr/bin/env bats
# Databases in all tools, on one cluster with certificates and a second one that follows it.
load cluster.bash

cert() { ndb-cert "$@" --dir="$CA" >/dev/null; }
as() { NDB_TLS_SEARCH_PATH=$CA/$1 "${@:2}"; }
# rows [OPTION..] SQL: on one line
rows() { ndb-sql --format=tsv "${@:1:$#-1}" -e "${*: -1}" | tail -n +2 | tr '\t' '|' | paste -sd' '; }
# refused WORDS COMMAND..
refused() {
  run "${@:2}"
  echo "${*:2}: $status $output"
  [[ $status -ne 0 && $output == *"$1"* ]]
}
small_cluster() {
  REPLICAS=1 MEMORY=64M start_mgmd 1
  start_node 1 --initial --ndb-tls-search-path="$CA"
  ndb-mgm wait --timeout=60
}

setup_file() {
  export CA=$BATS_FILE_TMPDIR/ca TARGET TARGET_DIR
  export NDB_TLS_SEARCH_PATH=$CA/operator MGMD_OPTIONS=--ndb-tls-search-path=$CA
  cert init
  cert node 1 10 --host=127.0.0.1
  cert client operator --role=operator
  small_cluster
  TARGET=$NDB_CONNECTSTRING TARGET_DIR=$DIR
  small_cluster
  ndb-sql <<'SQL'
CREATE DATABASE /*!32312 IF NOT EXISTS*/ `shop` /*!40100 DEFAULT CHARACTER SET utf8mb4 */ /*!80016 DEFAULT ENCRYPTION='N' */;
CREATE SCHEMA crm;
CREATE DATABASE empty COLLATE latin1_bin;
CREATE TABLE orders (id INT PRIMARY KEY);
CREATE TABLE crm.people (id INT PRIMARY KEY);
USE shop;
CREATE TABLE orders (id INT PRIMARY KEY AUTO_INCREMENT, code VARCHAR(9) UNIQUE, person INT REFERENCES crm.people);
INSERT INTO main.orders VALUES (7);
INSERT INTO crm.people VALUES (1);
INSERT INTO orders (code, person) VALUES ('Abc', 1);
SQL
}
teardown_file() {
  stop_cluster
  DIR=$TARGET_DIR stop_cluster
}

@test "tables inherit the collation of their database, and foreign keys cross databases" {
  [ "$(rows -D shop "SELECT code, DATABASE() FROM orders WHERE code = 'aBC'")" = 'Abc|shop' ]
  refused 'no such database: absent' ndb-sql --database=absent -e 'SELECT 1'
  refused "'crm.people' has no such row" ndb-sql -e "INSERT INTO shop.orders VALUES (5, 'x', 5)"
  refused 'has a foreign key' ndb-sql -e 'DROP DATABASE crm'
  refused 'does not belong' ndb-sql -e 'CREATE DATABASE odd CHARSET latin1 COLLATE utf8mb4_bin'
  ndb-sql -e 'ALTER DATABASE crm CHARACTER SET ascii'
  [[ $(rows 'SHOW CREATE DATABASE crm') == *'"crm" DEFAULT CHARACTER SET ascii COLLATE ascii_general_ci' ]]
  echo .schema | ndb-sql | grep -F 'CREATE TABLE "shop"."orders"' | grep -F 'REFERENCES "crm"."people"'
}

@test "DROP DATABASE takes tables that refer to each other" {
  ndb-sql -e 'CREATE DATABASE gone; USE gone; CREATE TABLE a (id INT PRIMARY KEY, b INT, note TEXT);
    CREATE TABLE b (id INT PRIMARY KEY REFERENCES a); ALTER TABLE a ADD FOREIGN KEY (b) REFERENCES b (id)'
  refused 'no such database: gone' ndb-sql -D gone -e 'DROP DATABASE gone; DROP DATABASE IF EXISTS gone; DROP TABLE orders'
  [ "$(rows 'SHOW DATABASES')" = 'crm empty main ndbinfo shop' ]
  [ "$(echo .tables | ndb-sql | sort | paste -sd' ')" = 'crm.people orders shop.orders' ]
}

@test "a certificate names a database, or stays out of it" {
  cert client plain --role=application --write=orders --write='sh*' --schema='sh*'
  cert client owner --role=application --write='own.*' --schema='own.*' --read=shop.orders
  as plain ndb-sql -e 'SELECT * FROM orders'
  refused 'right' as plain ndb-sql -e 'SELECT * FROM shop.orders'
  refused "on database 'shop'" as plain ndb-sql -e 'DROP DATABASE shop'
  as owner ndb-sql -e 'CREATE DATABASE own; CREATE TABLE own.t (id INT PRIMARY KEY); INSERT INTO own.t SELECT id FROM shop.orders'
  refused 'right' as owner ndb-sql -e 'SELECT * FROM orders'
  refused "on table 'crm.t'" as owner ndb-sql -e 'RENAME TABLE own.t TO crm.t'
  as owner ndb-sql -e 'DROP DATABASE own'
}

@test "a program with the extension reads and writes database.table, and follows USE" {
  /usr/bin/python3 - <<'PYTHON'
import os, sqlite3
db = sqlite3.connect(":memory:", isolation_level=None)
db.enable_load_extension(True)
db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
rows = lambda sql: db.execute(sql).fetchall()
rows("SELECT ndb_connect()")
assert rows("SELECT shop.orders.code FROM shop.orders JOIN crm.people ON person = people.id") == [("Abc",)]
assert rows("SELECT id, database() FROM orders") == [(7, "main")]
rows("SELECT ndb_sql('CREATE DATABASE ext; USE ext; CREATE TABLE orders (id INT PRIMARY KEY, n INT DEFAULT 5)')")
rows("INSERT INTO orders (id) VALUES (1)")
rows("INSERT INTO ext.orders (id) VALUES (2)")
assert rows('SELECT id, n, database() FROM "ext.orders" ORDER BY id') == [(1, 5, "ext"), (2, 5, "ext")]
assert rows('SELECT id FROM "main.orders"') == [(7,)]
rows("SELECT ndb_connect('%s')" % os.environ["NDB_CONNECTSTRING"])
assert rows("SELECT ndb_sql('SELECT count(*) FROM orders')") == rows("SELECT count(*) FROM orders") == [(2,)]
rows("SELECT ndb_sql('DROP DATABASE ext; USE main')")
assert rows("SELECT id FROM orders") == [(7,)]
assert "ext" not in [row[1] for row in rows("PRAGMA database_list")]
PYTHON
}

@test "ndb-apply creates databases and follows tables between them, also with the longest names" {
  local long
  long=$(printf '€%.0s' $(seq 64))
  copy() { ndb-changes --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET"; }
  ndb-sql -e "CREATE DATABASE $long; CREATE TABLE $long.$long ($long INT PRIMARY KEY, v INT, note TEXT, UNIQUE $long (v))"
  printf '1,2,three\n' | ndb-import --table="$long.$long" --input-format=csv -
  copy
  [ "$(rows -c "$TARGET" -D "$long" "SELECT * FROM $long")" = '1|2|three' ]
  [ "$(rows -c "$TARGET" 'SHOW CREATE DATABASE empty')" = "$(rows 'SHOW CREATE DATABASE empty')" ]
  ndb-sql -e "RENAME TABLE $long.$long TO crm.moved; INSERT INTO crm.moved VALUES (2, 3, NULL); DROP DATABASE $long"
  copy
  [ "$(rows -c "$TARGET" -D crm 'SELECT v FROM moved ORDER BY v')" = '2 3' ]
  ndb-sql -e 'DROP TABLE crm.moved'
  [ "$(ndb-changes --table=orders | grep -c database)" = 0 ]
  ndb-changes --table=shop.orders | jq -es '[.[] | .database // .table // empty] - ["shop.orders$side"] | unique == ["shop", "shop.orders"]'
}

@test "a backup and its archive bring databases back, also empty ones and under other names" {
  mkdir "$DIR/to"
  ndb-mgm backup archive start --to="$DIR/to" --lag=1 3>&-
  ndb-mgm backup start --wait --to="$DIR/to"
  ndb-sql -e 'CREATE DATABASE later CHARSET ascii; DROP DATABASE empty'
  ndb-mgm backup archive stop --to="$DIR/to"
  ndb-sql -e 'DROP DATABASE later'
  ndb-restore "$DIR/to" --to-epoch=latest --exclude-databases=shop,crm,main
  [ "$(rows 'SHOW DATABASES')" = 'crm later main ndbinfo shop' ]
  ndb-restore "$DIR/to" --include-databases=empty,shop,crm --rewrite-database=shop,shop2 --rewrite-database=crm,crm2
  [[ $(rows 'SHOW CREATE DATABASE empty') == *latin1_bin ]]
  [[ $(rows -D shop2 'SHOW CREATE TABLE orders') == *'REFERENCES "crm2"."people"'* ]]
  ndb-restore "$DIR/to" --table=orders --rename=orders:again --table=crm.people --rename=crm.people:again
  [ "$(rows 'SELECT * FROM again, crm.again, shop2.orders')" = '7|1|1|Abc|1' ]
}

@test "a table of a native backup is in its database, and keeps its short name" {
  tar -C "$DIR" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backups.tar.xz" --wildcards '*changed/*'
  ndb-restore --table=notes "$DIR/changed"
  ndb-restore --table=notes --rewrite-database=shop,copy "$DIR/changed"
  local count
  count=$(rows 'SELECT count(*) FROM notes')
  [ "$count" -gt 0 ]
  for table in shop.notes copy.notes copy_notes; do [ "$(rows "SELECT count(*) FROM $table")" = "$count" ]; done
  [ "$(ndb-changes --table=copy.notes | grep -c '"insert".*"table":"copy_notes",')" = "$count" ]
  ndb-sql -e 'DROP DATABASE copy'
  refused 'no such table' ndb-sql -e 'SELECT * FROM copy_notes'
}
