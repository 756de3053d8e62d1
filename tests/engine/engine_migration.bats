#!/usr/bin/env bats
# The procedure of docs/MIGRATION.md, from the manual's own blocks.
load ../cli/cluster
load ../cli/pages
load engine
load engine_applications
load engine_migration

setup_file() {
  start_cluster_for_moves --set=DataMemory=256M
  start_plain old 100 --event-scheduler=ON --gtid-strict-mode
  start_plain new 101 --event-scheduler=ON
}
teardown_file() {
  stop_plain
  stop_sql
}
setup() { cd "$BATS_TEST_TMPDIR" || return 1; }
teardown() {
  stop_writers || true
  for server in old new sql1; do
    at $server --column-names -e 'SHOW SLAVE STATUS\G' | grep 'Error: .' || true
    at $server -e 'STOP SLAVE; RESET SLAVE ALL'
  done
}

# move FROM TO DATABASE WORK: copies, verifies and switches under writers, and verifies the way back under writers, too.
move() {
  write_to "$1" "$3" "$4"
  manual "$1" "$2" copy
  manual "$1" "$2" verify
  stop_writers
  at "$1" "$3" -e 'INSERT INTO orders (customer) SELECT seq FROM seq_1_to_20' # InnoDB logs none of these numbers
  switch "$@"
}
switch() {
  at "$1" -e "CHANGE MASTER TO $(login_to "$2"), master_user = 'nobody'; START SLAVE IO_THREAD" # so that it fails once
  run manual "$1" "$2" switch
  [[ $status != 0 && $output == *'running slave'* ]] || { echo "$output" && false; }
  stay "$1"
  manual "$1" "$2" switch
  write_to "${2/sql1/sql2}" "$3" "$4"
  until_true is_replicating "$1"
  manual "$2" "$1" verify
  stop_writers
}
stay() { at "$1" -e 'STOP SLAVE; RESET SLAVE ALL'; }

shop_work() {
  echo "CALL sell($((RANDOM % 50 + 1))); INSERT INTO visits VALUES ($1 % 3); DELETE FROM visits WHERE n = 1 LIMIT 1;"
  (($1 % 9)) || echo "REPLACE INTO customers VALUES ($((RANDOM % 50 + 1)), uuid(), 0);"
}
blog_work() { echo "INSERT INTO posts VALUES ($1); CREATE OR REPLACE PROCEDURE p() DO $1; CREATE OR REPLACE TABLE scratch (n INT);"; }
event_is() { [ "$(at "$1" -e "SELECT status FROM information_schema.events WHERE event_schema = 'my_shop'")" = "$2" ]; }
has_ticked() { [ "$(at "$1" -e 'SELECT max(n) FROM my_shop.ticks')" -gt "$2" ]; }

@test "one database among others moves in, back, in again and out, with its accounts, definers, sequence and event" {
  at old --comments <<'END'
CREATE DATABASE blog; CREATE TABLE blog.posts (n INT);
CREATE DATABASE my_shop; USE my_shop;
CREATE ROLE clerk; CREATE USER app@'%' IDENTIFIED BY 'it''s'; CREATE USER owner@localhost ACCOUNT LOCK;
CREATE SEQUENCE tickets CACHE 5;
CREATE TABLE customers (id INT PRIMARY KEY, name VARCHAR(40) UNIQUE, orders INT NOT NULL) SELECT seq id, seq name, 0 orders FROM seq_1_to_50;
CREATE TABLE orders (id INT PRIMARY KEY DEFAULT nextval(tickets), customer INT, note TEXT,
  FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
CREATE TABLE visits (n INT);
CREATE TABLE countries (code CHAR(2) PRIMARY KEY) ENGINE=MyISAM ROW_FORMAT=FIXED SELECT 'no' code;
CREATE TABLE ticks (n INT AUTO_INCREMENT PRIMARY KEY) PARTITION BY RANGE (n) (PARTITION a VALUES LESS THAN MAXVALUE) SELECT 1 n;
CREATE TABLE spread (n INT PRIMARY KEY) PARTITION BY KEY (n) PARTITIONS 3;
CREATE DEFINER = owner@localhost TRIGGER counts AFTER INSERT ON orders FOR EACH ROW
  UPDATE customers SET orders = orders + 1 WHERE id = NEW.customer;
CREATE DEFINER = owner@localhost PROCEDURE sell(c INT) INSERT INTO orders VALUES (nextval(tickets), c, uuid());
CREATE DEFINER = owner@localhost FUNCTION luck() RETURNS DOUBLE RETURN /* kept */ rand();
CREATE DEFINER = owner@localhost VIEW best AS SELECT name FROM customers WHERE orders > 1;
CREATE DEFINER = owner@localhost EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES ();
GRANT ALL ON my_shop.* TO owner@localhost; GRANT SELECT ON my_shop.best TO clerk; GRANT EXECUTE ON PROCEDURE sell TO app@'%';
GRANT SELECT ON blog.* TO app@'%'; GRANT clerk TO app@'%'; SET DEFAULT ROLE clerk FOR app@'%';
END
  at old --binary-mode my_shop <<<$'CREATE PROCEDURE from_windows() SELECT \'a\r\nb\''
  MOVES=$(block_of MIGRATION sh | head -n 1 | sed s/shop/my_shop/)
  ndb-size my_shop -- --defaults-file="$DIR/old.cnf" >report
  grep "^stays behind: the role 'clerk'" report
  grep "^stays behind: the account 'owner'@'localhost', which is the definer" report
  as_app() { at "$1" --user=app --password="it's" my_shop -e 'CALL sell(1); SELECT count(*) >= 0 FROM best'; }

  write_to old blog blog_work
  move old sql1 my_shop shop_work
  [ "$(at sql2 -e "SELECT DISTINCT engine FROM information_schema.tables WHERE table_schema IN ('my_shop', 'blog')
                   AND engine IS NOT NULL")" = ndbcluster ]
  [ "$(as_app sql2)" = 1 ]
  event_is old SLAVESIDE_DISABLED
  until_true has_ticked sql2 "$(at sql2 -e 'SELECT max(n) FROM my_shop.ticks')"

  switch sql1 old my_shop shop_work
  event_is sql2 SLAVESIDE_DISABLED
  event_is old ENABLED
  switch old sql1 my_shop shop_work
  stay old

  at sql2 -e 'CREATE DATABASE wiki; CREATE TABLE wiki.posts (n INT)'
  write_to sql2 wiki blog_work
  move sql1 new my_shop shop_work
  [ "$(at new -e "SELECT DISTINCT engine FROM information_schema.tables WHERE table_schema IN ('my_shop', 'wiki')
                  AND engine IS NOT NULL")" = InnoDB ]
  [ "$(as_app new)" = 1 ]
  until_true has_ticked new "$(at new -e 'SELECT max(n) FROM my_shop.ticks')"
  at new -e 'DROP EVENT my_shop.tick'
}

# Changes one row of each table in turn: it deletes the row, and inserts it again with its children.
generic_work() {
  local table=${TABLES[$1 % ${#TABLES[@]}]}
  echo "SET foreign_key_checks = 0; BEGIN; DELETE FROM \`$table\` LIMIT 2; ${FILLS[$table]/ WHERE NOT EXISTS*/}; COMMIT;"
}
# finds TEXT CHANGE UNDO: a change that only the replica gets.
finds() {
  at "$REPLICA" "$DB" -e "SET sql_log_bin = 0; $2"
  run manual "$PRIMARY" "$REPLICA" verify
  [[ $status == 1 && $output == *"$1"* && $output == *": 1 differ" ]] || { echo "$output" && false; }
  at "$REPLICA" "$DB" -e "SET sql_log_bin = 0; $3"
}
finds_planted_differences() {
  PRIMARY=$1 REPLICA=$2
  local trigger='CREATE TRIGGER planted BEFORE INSERT ON planted FOR EACH ROW SET NEW.f = 0.5'
  finds 'row id=1: differs' "UPDATE planted SET s = 'ASH' WHERE id = 1" "UPDATE planted SET s = 'ash' WHERE id = 1"
  finds 'row id=1: differs' "UPDATE planted SET s = 'ash ' WHERE id = 1" "UPDATE planted SET s = 'ash' WHERE id = 1"
  finds 'row id=2: differs' "UPDATE planted SET s = '' WHERE id = 2" 'UPDATE planted SET s = NULL WHERE id = 2'
  finds 'row id=2: differs' 'UPDATE planted SET f = 1 + pow(2, -23) WHERE id = 2' 'UPDATE planted SET f = 1 WHERE id = 2'
  finds 'row n=7: 2 on the source, 1 on the target' 'DELETE FROM twins LIMIT 1' 'INSERT INTO twins VALUES (7)'
  finds "trigger $DB.planted: only on the source" 'DROP TRIGGER planted' "SET sql_mode = ''; $trigger"
}
# application DATABASE FILE..
application() {
  export DB=$1 MOVES="db=$1 roles=() users=()"
  at old -e "CREATE DATABASE IF NOT EXISTS $DB"
  zcat -f "${@:2}" | at old --init-command="SET sql_mode = ''" "$DB"
  at old "$DB" -e "SET @rows = 200; $(cat "$BATS_TEST_DIRNAME/fill_tables.sql")" >inserts
  at old --init-command='SET foreign_key_checks = 0' --force "$DB" <inserts
  ndb-size --format=json "$DB" -- --defaults-file="$DIR/old.cnf" >report
  jq -e '[.tables[].refused[]] == []' report
  jq -r '.stays_behind[] | capture("^(?<t>[^ ]*), whose engine").t | "ALTER TABLE \(.) ENGINE=InnoDB;"' report | at old
  jq -r '.tables[] | .name as $t | .changes[] | capture("values of (?<c>[^ ]*) to six").c | "ALTER TABLE \($t) MODIFY `\(.)` DOUBLE;"' \
    report | at old
  declare -gA FILLS=()
  while read -r line; do
    [[ $line =~ INTO\ \`([^\`]*) ]] && FILLS[${BASH_REMATCH[1]}]=${line/seq_1_to_200/seq_1_to_5}
  done <inserts
  mapfile -t TABLES < <(at old -e "SELECT table_name FROM information_schema.tables WHERE table_schema = '$DB' AND engine = 'InnoDB'")
  at old "$DB" -e "SET sql_mode = ''; CREATE TABLE planted (id INT PRIMARY KEY, s VARCHAR(9), f FLOAT);
    INSERT INTO planted VALUES (1, 'ash', 1), (2, NULL, 1); CREATE TABLE twins (n INT); INSERT INTO twins VALUES (7), (7);
    CREATE TRIGGER planted BEFORE INSERT ON planted FOR EACH ROW SET NEW.f = 0.5"

  write_to old "$DB" generic_work
  manual old sql1 copy
  manual old sql1 verify
  finds_planted_differences old sql1
  stop_writers
  switch old sql1 "$DB" generic_work
  stay old

  write_to sql2 "$DB" generic_work
  manual sql1 new copy
  manual sql1 new verify
  finds_planted_differences sql1 new
  stop_writers
  switch sql1 new "$DB" generic_work
}

# bats test_tags=long
@test "ZoneMinder moves in and out" {
  unpack zoneminder
  sed "s|^source /usr|source $PWD/usr|" usr/share/zoneminder/db/zm_create.sql >schema.sql
  application zm schema.sql
}

# bats test_tags=long
@test "Roundcube moves in and out" {
  unpack roundcube-core
  application roundcube usr/share/roundcube/SQL/mysql.initial.sql
}

# bats test_tags=long
@test "Cacti moves in and out" {
  unpack cacti
  application cacti usr/share/doc/cacti/cacti.sql
}
