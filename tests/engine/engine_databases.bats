#!/usr/bin/env bats
# All SQL servers have the same databases, and a name means exactly the object whose rights MariaDB has checked.
# shellcheck disable=SC2016 # backquotes are SQL's
load ../cli/cluster
load engine
load engine_traffic

setup_file() {
  start_sql
  on 1 'CREATE DATABASE pay; CREATE TABLE pay.card (id INT PRIMARY KEY); INSERT INTO pay.card VALUES (1);
        CREATE DATABASE desk; CREATE TABLE desk.own (id INT PRIMARY KEY); CREATE USER clerk@localhost'
  for name in desk main PAY MAIN LATER; do on 1 "GRANT ALL ON $name.* TO clerk@localhost"; done
}
teardown_file() { stop_sql; }
teardown() {
  close_session
  [ ! -d "$DIR/target" ] || ndb-sandbox destroy --dir="$DIR/target"
}

by_default() { on 1 'SELECT @@collation_server'; }
# has_options DATABASE EXPECTED: its collation and comment, on both servers.
has_options() {
  local query="SELECT default_collation_name, schema_comment FROM information_schema.schemata WHERE schema_name = '$1'"
  gives 1 "$query" "$2" && gives 2 "$query" "$2"
}
clerk() { DB=desk on 1 "$1" --user=clerk --show-warnings; }
clerk_fails() {
  run clerk "$1"
  [[ $output == *"ERROR $2 "* ]] || { echo "$1: $output" && false; }
}

@test "any collation and comment of a database reach the other server" {
  on 1 "CREATE DATABASE a COLLATE utf8mb4_uca1400_as_cs COMMENT '\"café\" = it''s'"
  has_options a "utf8mb4_uca1400_as_cs \"café\" = it's"
  on 2 "ALTER DATABASE a COMMENT 'two\nlines'"
  for collation in latin1_bin cp1251_bin binary utf8mb3_czech_ci; do
    on 2 "ALTER DATABASE a COLLATE '$collation'"
    has_options a "$collation two lines"
  done
  ndb-sql -e 'ALTER DATABASE a COLLATE utf8mb4_bin'
  has_options a 'utf8mb4_bin two lines'
  on 1 "BEGIN NOT ATOMIC ALTER DATABASE a COMMENT ''; END" --delimiter=//
  has_options a 'utf8mb4_bin '
  long=$(printf 'a b %.0s' {1..255})last
  on 2 "CREATE OR REPLACE DATABASE a CHARSET koi8r COMMENT '$long'"
  has_options a "koi8r_general_ci $long"
}

@test "a database that another server has dropped cannot be used" {
  on 2 'CREATE DATABASE gone; USE gone'
  on 1 'DROP DATABASE gone'
  fails 2 'USE gone' 1049
}

@test "a foreign key reaches no parent by another spelling" {
  for parent in 'main.`pay.card`' PAY.card; do
    for checks in 0 1; do
      key="FOREIGN KEY (id) REFERENCES $parent (id)"
      clerk_fails "SET foreign_key_checks = $checks; CREATE TABLE child (id INT PRIMARY KEY, $key)" 1005
      clerk_fails "SET foreign_key_checks = $checks; ALTER TABLE own ADD $key" 1005
    done
  done
}

@test "a foreign key that waits gets only the parent that it names" {
  waits() { echo "SET foreign_key_checks = 0; CREATE TABLE $1 (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES $2 (id))"; }
  for parent in 'main.`pay.soon`' PAY.soon 'main.`later.t`'; do clerk_fails "$(waits child "$parent")" 1005; done
  clerk "$(waits child LATER.t)"
  fails 2 'CREATE DATABASE later; CREATE TABLE later.t (id INT PRIMARY KEY)' 1235 '`desk`.`child` waits for `LATER`.`t`'
  on 1 "$(waits later.child later.parent); $(waits main.child 'main.`a.b`')"
  clerk_fails 'CREATE TABLE main.`later.parent` (id INT PRIMARY KEY)' 1235
  clerk_fails 'RENAME TABLE own TO main.`later.parent`' 1235
  for parent in later.parent 'main.`a.b`'; do
    on 2 "CREATE TABLE $parent (id INT PRIMARY KEY) SELECT 1 id; INSERT INTO ${parent%%.*}.child VALUES (1)"
    fails 2 "DELETE FROM $parent" 1451
  done
}

@test "no statement reaches a table or a database by another spelling" {
  for name in PAY MAIN; do
    [[ $(clerk "CREATE DATABASE $name") == *'other servers do not get'* ]]
    clerk "CREATE TABLE $name.local (id INT PRIMARY KEY) ENGINE=InnoDB"
    clerk_fails "CREATE TABLE $name.extra (id INT PRIMARY KEY)" 1235
    clerk_fails "ALTER TABLE $name.local ENGINE=NDB" 1235
    clerk_fails "RENAME TABLE own TO $name.own" 1235
    [ "$(clerk "SHOW TABLES FROM $name")" = local ]
  done
  for table in PAY.card 'main.`pay.card`'; do
    for statement in 'SELECT * FROM' TRUNCATE 'CREATE TABLE copy LIKE'; do clerk_fails "$statement $table" 1146; done
    clerk_fails "RENAME TABLE $table TO taken" 1146
    clerk_fails "DROP TABLE $table" 1051
  done
  clerk_fails 'CREATE OR REPLACE TABLE main.`pay.card` (id INT PRIMARY KEY)' 1050
  clerk "ALTER DATABASE PAY CHARSET ascii COMMENT 'mine'; DROP DATABASE PAY; DROP DATABASE MAIN"
  has_options pay "$(by_default) "
  gives 2 'SHOW TABLES FROM pay; SELECT * FROM pay.card' 'card;1'
}

@test "a statement about a tablespace is a definition" {
  new_database
  create="CREATE TABLESPACE one ADD DATAFILE 'one.dat' INITIAL_SIZE 4M ENGINE=NDB"
  fails 1 "SET SESSION TRANSACTION READ ONLY; $create" 1792
  fails 1 "XA START 'x'; $create" 1399
  on 1 "CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE i (id INT) ENGINE=InnoDB;
        CREATE TRIGGER drops AFTER DELETE ON t FOR EACH ROW SET ndb_disk_data = 'DROP TABLESPACE one'"
  open_session 1
  [ "$(say "SET ndb_allow_mixed_commits = ON; BEGIN; INSERT INTO t VALUES (1); INSERT INTO i VALUES (2); $create")" = '' ]
  gives 1 'SELECT * FROM t, i; DROP TABLE i NOWAIT' '1 2'
  fails 1 'DELETE FROM t' 1422
  fails 1 "BEGIN; SET ndb_disk_data = (SELECT 'DROP TABLESPACE one' FROM t)" 1179
  on 1 "START TRANSACTION READ ONLY; ALTER TABLESPACE one DROP DATAFILE 'one.dat'"
}

# bats test_tags=long
@test "a backup keeps the collation and the comment of a database" {
  on 1 "CREATE DATABASE saved CHARSET cp1251 COMMENT 'note'; CREATE TABLE saved.t (id INT PRIMARY KEY)"
  ndb-mgm backup start --wait --to="$DIR/backup"
  on 1 'DROP DATABASE saved'
  ndb-restore "$DIR/backup" --include-databases=saved
  has_options saved 'cp1251_general_ci note'
}

# bats test_tags=long
@test "so does a second cluster that follows the feed" {
  ndb-sandbox start --dir="$DIR/target" --nodes=1 --sql-servers=1 3>&-
  in_target() { (eval "$(ndb-sandbox env --dir="$DIR/target")" && "$@"); }
  arrives() {
    ndb-changes --definitions --from="$(in_target ndb-apply --position)" | in_target ndb-apply
    in_target gives 1 "SELECT default_collation_name, schema_comment FROM information_schema.schemata WHERE schema_name = 'fed'" "$1"
  }
  on 1 "CREATE DATABASE fed CHARSET cp1251 COMMENT 'a \"b\"'"
  arrives 'cp1251_general_ci a "b"'
  on 1 "ALTER DATABASE fed CHARSET koi8r COMMENT 'c \"d\"'"
  arrives 'koi8r_general_ci c "d"'
}

# bats test_tags=long
@test "a DROP DATABASE that the cluster refuses fails, and leaves the database" {
  on 1 'CREATE DATABASE stays CHARSET cp1251'
  ndb-mgm single-user enter 50
  run on 1 'DROP DATABASE stays'
  ndb-mgm single-user exit
  [[ $output == *'ERROR 1296'* ]]
  has_options stays 'cp1251_general_ci '
}

@test "without a management server, DROP DATABASE fails, and CREATE and ALTER take effect later" {
  on 1 'CREATE DATABASE earlier; CREATE TABLE earlier.local ENGINE=InnoDB SELECT 7'
  until_voters 3
  kill_server ndb_49
  fails 1 'DROP DATABASE earlier' 1296
  fails 1 'CREATE OR REPLACE DATABASE earlier' 1296
  gives 1 'SELECT * FROM earlier.local' 7
  [[ $(on 1 'CREATE DATABASE fresh CHARSET cp1251' --show-warnings) == *'when the cluster is back'* ]]
  on 1 "CREATE DATABASE brief; DROP DATABASE brief; CREATE DATABASE twice COMMENT '1'; ALTER DATABASE earlier COMMENT 'new'"
  on 2 "CREATE DATABASE twice COMMENT '2'"
  kill_server sql/1
  start_again
  until_true has_options fresh 'cp1251_general_ci '
  until_true has_options earlier "$(by_default) new"
  agree() { has_options twice "$(by_default) 1" || has_options twice "$(by_default) 2"; }
  until_true agree
  has_options brief ''
}
