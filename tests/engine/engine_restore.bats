#!/usr/bin/env bats
# Restores of some tables or databases, with their triggers, foreign keys, views, routines and events.
load ../cli/cluster
load engine
load engine_beside

setup_file() { start_sql --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=200; }
teardown_file() {
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
  stop_sql
}
setup() {
  new_database
  on 1 "CREATE TABLE ships (id INT PRIMARY KEY); CREATE TABLE log (id INT); INSERT INTO ships VALUES (1);
    CREATE TABLE crew (id INT PRIMARY KEY, ship INT, CONSTRAINT aboard FOREIGN KEY (ship) REFERENCES ships (id));
    CREATE TRIGGER $DB.logging AFTER INSERT ON $DB.crew FOR EACH ROW INSERT INTO $DB.log VALUES (NEW.id);
    CREATE VIEW logged AS SELECT count($DB.id) AS n, '$DB.log\\'s' AS note FROM log AS $DB;
    CREATE FUNCTION hands() RETURNS INT RETURN (SELECT count(*) FROM $DB.crew WHERE id <> length('$(printf '%040000d' 0)'));
    CREATE EVENT tidy ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM $DB.log; INSERT INTO crew VALUES (1, 1)"
}

back_up() { ndb-mgm backup start --wait --to="$DIR/$DB" "$@"; }
restore() { ndb-restore --quiet "$DIR/$DB" "$@" 2>&1; }
# loses TEXT OPTION..: the restore refuses, and then goes through once that is accepted.
loses() {
  run restore "${@:2}"
  echo "$output"
  [[ $status -eq 1 && $output == *"$1"*--accept-losses* ]] || return 1
  run restore "${@:2}" --accept-losses
  echo "$output"
  [[ $status -eq 0 && $output == *"warning: "*"$1"* ]]
}
triggered() { gives 1 "SELECT event_object_table FROM information_schema.triggers WHERE trigger_schema = '$1'" "$2"; }
event_is() { gives 1 "SELECT status FROM information_schema.events WHERE event_schema = '$1'" "$2"; }

@test "a restore leaves out the table of an unfinished CREATE .. SELECT, unless it is named" {
  on 1 'CREATE TABLE earlier (PRIMARY KEY (seq)) SELECT seq FROM seq_1_to_3'
  open_session 1
  say "DO GET_LOCK('pause', 600)"
  begin 1 "CREATE TABLE t (PRIMARY KEY (seq)) SELECT seq FROM seq_1_to_9 WHERE seq < 9 OR GET_LOCK('pause', 600)"
  until_true gives 1 "SELECT count(*) FROM information_schema.processlist WHERE state = 'User lock'" 1
  back_up
  close_session
  outcome
  restore --include-databases="$DB" --rewrite-database="$DB,${DB}_copy" | grep "table '.*t' is left out"
  gives 1 "SELECT count(*) FROM ${DB}_copy.earlier" 3
  fails 1 "SELECT * FROM ${DB}_copy.t" 1146
  on 1 'DROP TABLE t'
  loses 'may have only a part of its rows' --table="$DB.t"
  gives 1 'SELECT count(*) < 9 FROM t' 1
}

@test "a restore to a point in time has the table of a CREATE .. SELECT only after its end" {
  archive() { ndb-mgm backup archive "$1" --to="$DIR/$DB"; }
  restore_as() { restore --to-epoch=latest --include-databases="$DB" --rewrite-database="$DB,${DB}_$1" "${@:2}" >"$DIR/said"; }
  archive start
  back_up
  on 1 'CREATE TABLE earlier SELECT seq FROM seq_1_to_3; CREATE TABLE empty SELECT 1 AS n LIMIT 0; CREATE SEQUENCE s'
  open_session 1
  say "DO GET_LOCK('pause', 600)"
  begin 1 "CREATE TABLE t SELECT seq FROM seq_1_to_9 WHERE seq < 9 OR GET_LOCK('pause', 600)"
  until_true gives 1 "SELECT count(*) FROM information_schema.processlist WHERE state = 'User lock'" 1
  archive stop
  restore_as during
  grep "table '.*t' is left out" "$DIR/said"
  fails 1 "SELECT * FROM ${DB}_during.t" 1146
  gives 1 "SELECT count(*) + (SELECT count(*) FROM ${DB}_during.empty) + nextval(${DB}_during.s) FROM ${DB}_during.earlier" 4

  archive start
  back_up
  on 1 'SET ndb_durable = ON; INSERT INTO log VALUES (2)'
  archive stop
  restore_as spanned --accept-losses
  grep "table '.*t' may have only a part" "$DIR/said"

  archive start
  close_session
  outcome
  archive stop
  restore_as after
  [ "$(grep -c 'had not ended' "$DIR/said")" -eq 0 ]
  gives 1 "SELECT count(*) FROM ${DB}_after.t" 9
  [ "$(ndb-changes --definitions --from=oldest --table="$DB.t" | grep -c implied)" -eq 0 ]
}

@test "a restore leaves out a new table that its statement has not released" {
  begin_until create.filled 1 'CREATE SEQUENCE s'
  back_up
  resume 1
  outcome
  restore --include-databases="$DB" --rewrite-database="$DB,${DB}_copy" | grep "table '.*s' is left out"
}

@test "a restore leaves out the copy of a table that was about to join the cluster" {
  on 1 'CREATE TABLE t (seq INT PRIMARY KEY) ENGINE=InnoDB SELECT seq FROM seq_1_to_9'
  ndb-mgm backup archive start --to="$DIR/$DB"
  back_up
  begin_until rename.before_commit 1 'ALTER TABLE t ENGINE=NDB'
  ndb-mgm backup archive stop --to="$DIR/$DB"
  resume 1
  outcome
  restore --to-epoch=latest --include-databases="$DB" --rewrite-database="$DB,${DB}_copy" | grep "table '.*#sql-alter-.*' is left out"
}

@test "a table that was losing a partition is restored with all its rows" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id % 2) (PARTITION a VALUES IN (0), PARTITION b VALUES IN (1));
    INSERT INTO t VALUES (1), (2)"
  begin_until deletion.before_commit 1 'ALTER TABLE t TRUNCATE PARTITION a'
  back_up
  resume 1
  outcome
  ndb-mgm backup verify
  restore --include-databases="$DB" --rewrite-database="$DB,${DB}_copy"
  gives 1 "SELECT count(*) FROM ${DB}_copy.t" 2
}

@test "a restore into an existing table names each rule or value that the table would not keep" {
  local changes=("INT CHECK (v > 0)|INT|1|the CHECK of column" "JSON|LONGTEXT|'[]'|check for JSON"
    "INET6|VARCHAR(60)|'::1'|cannot keep" "DECIMAL(5,2)|DECIMAL(5,2) UNSIGNED|-1|cannot keep" "DOUBLE|DOUBLE(5,2)|1.234|cannot keep"
    "TEXT|TINYTEXT|repeat('x', 256)|cannot keep" "BLOB|TINYBLOB|repeat('x', 256)|cannot keep"
    "MEDIUMBLOB|BLOB|repeat('x', 65536)|cannot keep" "MEDIUMTEXT CHARSET latin1|TEXT CHARSET latin1|repeat('x', 65536)|cannot keep"
    "LONGTEXT CHARSET utf8mb4|LONGTEXT CHARSET latin1|concat(repeat('x', 70000), _utf8mb4 x'E4B8AD')|cannot keep"
    "INT, w INT, UNIQUE u (v)|INT, w INT, UNIQUE u (v, w)|1|unique index" "INT REFERENCES p (id)|INT REFERENCES q (id)|NULL|foreign key")
  on 1 'CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE q LIKE p'
  for i in "${!changes[@]}"; do
    IFS='|' read -r from to value loss <<<"${changes[i]}"
    on 1 "CREATE TABLE t$i (id INT PRIMARY KEY, v $from); INSERT INTO t$i (id, v) VALUES (1, $value)"
  done
  back_up
  for i in "${!changes[@]}"; do
    IFS='|' read -r from to value loss <<<"${changes[i]}"
    on 1 "CREATE OR REPLACE TABLE t$i (id INT PRIMARY KEY, v $to)"
    run restore --table="$DB.t$i"
    echo "$output"
    [[ $status -eq 1 && $output == *"$loss"*--accept-losses* ]]
  done
  gives 1 'SELECT count(*) FROM t0' 0
}

@test "the defaults of a renamed database draw from its own sequence" {
  on 1 "CREATE SEQUENCE s NOCACHE; CREATE TABLE t (id INT PRIMARY KEY DEFAULT nextval(s), n INT AS (id + 1), CHECK (id > 0))"
  back_up
  restore --include-databases="$DB" --rewrite-database="$DB,${DB}_longer"
  gives 1 "INSERT INTO ${DB}_longer.t () VALUES (); SELECT *, nextval(s), nextval(${DB}_longer.s) FROM ${DB}_longer.t" '1 2 1 2'
}

@test "--replace takes a sequence back only if it is named" {
  on 1 'CREATE SEQUENCE up NOCACHE; CREATE SEQUENCE down INCREMENT BY -1; CREATE SEQUENCE anew; DO nextval(anew)'
  back_up
  on 1 'DO nextval(up), nextval(down); ALTER SEQUENCE anew RESTART'
  restore --include-databases="$DB" --replace
  gives 1 'SELECT nextval(up), nextval(down), nextval(anew)' '2 -2 2'
  restore --table="$DB.up" --replace
  gives 1 'SELECT nextval(up)' 1
}

@test "beside a copy, the views of other databases go on reading the original" {
  on 1 "CREATE DATABASE ${DB}_user; CREATE VIEW ${DB}_user.v AS SELECT count(*) FROM $DB.ships"
  back_up
  on 1 'INSERT INTO ships VALUES (2)'
  restore --include-databases="$DB,${DB}_user" --rewrite-database="$DB,${DB}_copy" --replace
  gives 1 "SELECT * FROM ${DB}_user.v" 2
}

@test "a restore names a foreign key that stays dropped, and a view that hides its table" {
  back_up
  on 1 'ALTER TABLE crew DROP FOREIGN KEY aboard; DROP TABLE log; CREATE VIEW log AS SELECT 7 AS id'
  loses "lacks the backup's foreign key 'aboard'" --table="$DB.crew" --replace
  loses 'a view of the same name hides' --table="$DB.log"
  gives 1 'DROP VIEW log; SELECT * FROM log' 1
}

@test "a restore into a table that has gained a column does not claim that it differs" {
  on 1 'INSERT INTO ships VALUES (2)'
  back_up
  on 1 'ALTER TABLE ships ADD tons INT DEFAULT 7; DELETE FROM ships WHERE id = 2'
  [[ $(restore --table="$DB.ships") != *differs* ]]
  gives 1 'SELECT * FROM ships ORDER BY id' '1 7;2 7'
}

@test "rows need the digests of their table's keys, and may have more" {
  on 1 "CREATE TABLE u (id INT PRIMARY KEY, a TEXT UNIQUE, b TEXT); INSERT INTO u VALUES (1, 'a', 'b')"
  back_up
  on 1 'TRUNCATE u; ALTER TABLE u ADD UNIQUE (b)'
  [[ $(restore --table="$DB.u" --exclude-missing-columns) == *'only MariaDB can compute'* ]]
  gives 1 'ALTER TABLE u DROP KEY a, DROP KEY b; SELECT count(*) FROM u' 0
  restore --table="$DB.u" --only=data
  gives 1 'SELECT * FROM u' '1 a b'
}

@test "a dropped database returns with its objects, and those of others stay, even with --replace" {
  on 1 'CREATE VIEW main.edition AS SELECT 1; CREATE TABLE main.t (id INT)'
  back_up
  on 1 "CREATE OR REPLACE VIEW main.edition AS SELECT 2; DROP DATABASE $DB"
  [[ $(restore --include-databases="$DB" --dry-run) == *'3 tables and 4 other objects'* ]]
  restore --include-databases="$DB" --replace --format=json | jq -e '[.objects[].restored] == [true, true, true, true]'
  triggered "$DB" crew
  event_is "$DB" ENABLED
  restore --include-databases="$DB" --format=json | jq -e '.changed | not'
  restore --exclude-databases=main --replace
  gives 1 'INSERT INTO crew VALUES (2, 1); SELECT n, hands() FROM logged; SELECT * FROM main.edition' '2 2;2'
  run restore
  [[ $status -eq 1 && $output == *"view 'main.edition' is not restored"*--replace* ]]
  restore --replace
  gives 1 'SELECT * FROM main.edition' 1
}

@test "a dropped table returns with its trigger and its foreign key, also under another name" {
  back_up
  on 1 'DROP TABLE crew; DROP VIEW logged'
  for name in crew sailors; do
    restore --table="$DB.crew" --rename="$DB.crew:$name"
    triggered "$DB" $name
    fails 1 "INSERT INTO $name VALUES (2, 77)" 1452
    on 1 "INSERT INTO $name VALUES (2, 1); DROP TABLE $name"
  done
  gives 1 'SELECT count(*) FROM log; SHOW TABLES' '3;log;ships'
  on 1 'DROP TABLE ships; CREATE TABLE ships (name CHAR(9) PRIMARY KEY)'
  loses "loses its foreign key 'aboard'" --table="$DB.crew"
  [[ $output == *'restored 1 rows'* ]]
}

@test "a copy beside its table takes nothing from the original, and what it lacks is named" {
  back_up
  loses "table 'crew' has a trigger of that name" --table="$DB.crew" --rename="$DB.crew:earlier" --replace
  [[ $output == *"loses its foreign key 'aboard'"* ]]
  on 1 'DELETE FROM crew; DELETE FROM ships'
  triggered "$DB" crew
  [[ $(restore --table="$DB.crew" --only=schema) == *"trigger '$DB.logging' is not restored: it comes with the rows"* ]]
  rm -r "${DIR:?}/$DB"
  back_up --table="$DB.crew"
  [[ $(restore) == *'has no triggers'* ]]
}

@test "the objects of a database under another name use the copy's tables" {
  on 1 "CREATE PROCEDURE wipe() EXECUTE IMMEDIATE 'DELETE FROM $DB.log'"
  back_up
  loses "procedure 'the copy.wipe' is not restored" --include-databases="$DB" --rewrite-database="$DB,the copy"
  [[ $output == *"tidy' is disabled"* ]]
  triggered 'the copy' crew
  event_is 'the copy' DISABLED
  event_is "$DB" ENABLED
  expected="2 $DB.log's 2"
  DB='the copy' gives 1 'INSERT INTO crew VALUES (2, 1); SELECT *, hands() FROM logged' "$expected"
  DB='the copy' gives 1 'CHECK VIEW logged; CHECK TABLE logged' 'the copy.logged check status OK;the copy.logged check status OK'
  DB='the copy' on 1 'RENAME TABLE logged TO counted; RENAME TABLE crew TO sailors; SELECT * FROM counted; DROP TRIGGER logging'
  gives 1 'SELECT n, hands() FROM logged' '1 1'
}

@test "a database moves to an empty cluster, which is told of the definer that it lacks" {
  on 1 'CREATE USER cook; GRANT NDB_STORED_USER ON *.* TO cook; CREATE DEFINER = cook VIEW menu AS SELECT 1'
  back_up
  ndb-sandbox start --dir="$DIR/other" --nodes=1 --sql-servers=1 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/other")"
  [[ $(restore --include-databases="$DB") == *"account 'cook@%', the definer of view '$DB.menu', is not restored"* ]]
  gives 1 'SELECT n, hands() FROM logged' '1 1'
  on 1 'CREATE VIEW later AS SELECT 1'
  gives 1 'SELECT DISTINCT object_schema, is_shared FROM information_schema.ndb_objects WHERE object_schema IS NOT NULL' "$DB YES"
}

@test "no event runs before all rows are back" {
  on 1 "CREATE TABLE notes (id INT PRIMARY KEY); CREATE TABLE orders (id INT PRIMARY KEY);
    INSERT INTO orders SELECT seq FROM seq_1_to_100000; INSERT INTO notes SELECT seq * 1000 FROM seq_1_to_100;
    CREATE EVENT sweep ON SCHEDULE EVERY 1 SECOND DO DELETE FROM notes WHERE id NOT IN (SELECT id FROM orders)"
  back_up
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
  ndb-sandbox start --dir="$DIR/other" --nodes=1 --sql-servers=1 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/other")"
  DB='' on 1 'SET GLOBAL event_scheduler = ON'
  restore --parallelism=1
  gives 1 'SELECT count(*) FROM notes' 100
}

# The seconds that are lost depend on the machine, so only the example itself judges them.
@test "a site that has lost every file returns from the remote" {
  TRAFFIC_SECONDS=7 run "$BATS_TEST_DIRNAME/../../examples/disaster.sh" 3>&-
  echo "$output"
  [[ ${lines[-1]} == 'seconds of commits lost: '* ]]
  [[ $status -eq 0 || ${lines[-1]##* } -gt 15 ]]
}
