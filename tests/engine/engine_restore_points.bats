#!/usr/bin/env bats
# A restore to each epoch of a history gives the tables, rows and triggers from before or after a statement.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql --nodes=1 --sql-servers=1; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE IF NOT EXISTS main.clock (n INT PRIMARY KEY);
    CREATE TABLE a (id INT PRIMARY KEY, n INT); INSERT INTO a VALUES (1, 1), (2, 2);
    CREATE TABLE b LIKE a; INSERT INTO b VALUES (3, 3);
    CREATE TRIGGER of_a BEFORE INSERT ON a FOR EACH ROW SET NEW.n = 10;
    CREATE TRIGGER of_b BEFORE INSERT ON b FOR EACH ROW SET NEW.n = 20"
  archive start
  FIRST=$(back_up | last_epoch)
  state_of "$DB" >"$DIR/states"
}
teardown() {
  resume 1
  archive stop || true
  on 1 "DROP DATABASE $DB"
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
}

archive() { ndb-mgm backup archive "$1" --to="$DIR/$DB"; }
last_epoch() { grep -o 'epoch [0-9]*' | tail -n 1 | tr -dc 0-9 | grep .; } # that a message names
end_epoch() { ndb-sql -e 'REPLACE INTO clock VALUES (1)' >/dev/null; }
back_up() { ndb-mgm backup start --wait --to="$DIR/$DB"; }

# state_of DATABASE: in one line.
state_of() {
  local table queries="SELECT trigger_name, event_object_table FROM information_schema.triggers
                       WHERE trigger_schema = '$1' ORDER BY 1;"
  for table in $(DB=$1 on 1 'SHOW TABLES'); do queries+="SELECT '$table:'; SELECT * FROM \`$table\` ORDER BY 1;"; done
  DB=$1 on 1 "$queries" | tr '\t' ' ' | paste -sd ';'
}

# step STATEMENT [POINT..]: an epoch ends at each of these stop points, or $AT_POINTS runs.
step() {
  local point paused="SELECT count(*) FROM information_schema.processlist WHERE state LIKE 'Paused%'"
  begin_until "${2:-change.committed}" 1 "$1"
  "${AT_POINTS:-end_epoch}"
  for point in "${@:3}"; do
    on 1 "SET GLOBAL ndb_pause_at = '$point'"
    until_true gives 1 "$paused" 1 >/dev/null
    "${AT_POINTS:-end_epoch}"
  done
  resume 1
  outcome
  [ -z "$OUTCOME" ] || { echo "$1: $OUTCOME" && return 1; }
  end_epoch
  state_of "$DB" >>"$DIR/states"
}

# As with InnoDB, CREATE OR REPLACE first drops the table. may_lack TABLE ROWS TRIGGER: that state may come next.
may_lack() { tail -n 1 "$DIR/states" | sed "s/;$1:;$2//; s/$3 $1;//" | tee -a "$DIR/states" >/dev/null; }

# The states come in their order, and the last one comes. Only a table that is still being filled draws a warning.
restores_every_epoch() {
  local epoch last state place reached=1 copy=${DB}_copy
  last=$(archive stop | last_epoch)
  for ((epoch = FIRST; epoch <= last; epoch++)); do
    echo "epoch $epoch"
    ndb-restore --quiet "$DIR/$DB" --to-epoch=$epoch --include-databases="$DB" --rewrite-database="$DB,$copy" \
      >/dev/null 2>"$DIR/said" || { cat "$DIR/said" && return 1; }
    sed -i '/the archive has later commits/d' "$DIR/said"
    state=$(state_of "$copy")
    place=$(tail -n +$reached "$DIR/states" | grep -nxFm 1 "$state") || { echo "$state" && cat "$DIR/states" && return 1; }
    reached=$((reached + ${place%%:*} - 1))
    if grep -v "table '$DB.${FILLED:-}' is left out" "$DIR/said"; then return 1; fi
    [[ ! -s $DIR/said || $state != *"$FILLED:"* ]]
    on 1 "DROP DATABASE $copy"
  done
  [ "$state" = "$(tail -n 1 "$DIR/states")" ]
}

@test "triggers stay with their tables at every epoch of a swap" {
  step 'RENAME TABLE a TO spare, b TO a, spare TO b'
  restores_every_epoch
}

@test "a backup within a swap has the triggers on their tables without the archive, also after a copy" {
  on 1 'ALTER TABLE a ADD CHECK (id > 0), ALGORITHM=COPY'
  begin_until change.committed 1 'RENAME TABLE a TO spare, b TO a, spare TO b'
  ndb-mgm backup start --wait --to="$DIR/amid"
  resume 1
  outcome
  ndb-restore "$DIR/amid" --include-databases="$DB" --rewrite-database="$DB,${DB}_copy"
  [ "$(state_of "${DB}_copy")" = "$(state_of "$DB")" ]
  on 1 "DROP DATABASE ${DB}_copy"
}

@test "a restore passes over the triggers of a table that is still moving into the cluster" {
  on 1 'SET ndb_local_tables = ALLOW; CREATE TABLE own (n INT) ENGINE=InnoDB; CREATE TRIGGER of_own BEFORE INSERT ON own FOR EACH ROW DO 1'
  begin_until rename.before_commit 1 'ALTER TABLE own ENGINE=NDB'
  ndb-mgm backup start --wait --to="$DIR/moving"
  resume 1
  outcome
  ndb-restore "$DIR/moving" --include-databases="$DB" --rewrite-database="$DB,${DB}_copy"
  [ "$(state_of "${DB}_copy")" = "$(head -n 1 "$DIR/states")" ]
  on 1 "DROP DATABASE ${DB}_copy"
}

@test "a new table does not get the triggers of a namesake whose drop no server has seen" {
  kill_server sql/1
  ndb-sql --database="$DB" -e 'DROP TABLE a; CREATE TABLE a (id INT PRIMARY KEY, n INT)'
  start_again
  until_true gives 1 'REPLACE INTO a VALUES (7, 0); REPLACE INTO b VALUES (7, 0); SELECT a.n, b.n FROM a JOIN b USING (id)' '0 20'
}

@test "triggers follow a swap that no server has seen" {
  kill_server sql/1
  ndb-sql --database="$DB" -e 'RENAME TABLE a TO spare; RENAME TABLE b TO a; RENAME TABLE spare TO b'
  start_again
  until_true gives 1 'REPLACE INTO a VALUES (7, 0); REPLACE INTO b VALUES (7, 0); SELECT a.n, b.n FROM a JOIN b USING (id)' '20 10'
}

# unseen DATABASE STATEMENTS: they run while no server does, and so does a backup.
unseen() {
  kill_server sql/1
  ndb-sql --database="$1" -e "$2"
  ndb-mgm backup start --wait --to="$DIR/$DB.unseen"
  start_again
  until_true on 1 'SELECT * FROM main.clock'
}
# restores_unseen DATABASE STATE
restores_unseen() {
  local state
  ndb-restore "$DIR/$DB.unseen" --include-databases="$1" --rewrite-database="$1,${DB}_unseen"
  state=$(state_of "${DB}_unseen")
  on 1 "DROP DATABASE ${DB}_unseen"
  [ "$state" = "$2" ] || { echo "restored: $state" && return 1; }
  [ "$(state_of "$1")" = "$2" ]
}
ANEW='DROP TABLE a; CREATE TABLE a (id INT PRIMARY KEY, n INT)'
# Statements after which the journal has forgotten all earlier ones.
overflow_journal() {
  echo "CREATE TABLE wide ($(printf 'a_column_with_a_name_so_long_that_it_soon_fills_the_journal_%d INT, ' {1..400}) id INT PRIMARY KEY);"
  printf 'RENAME TABLE wide TO other; RENAME TABLE other TO wide; %.0s' {1..70}
  echo DROP TABLE wide
}
# As release 1.4 writes them.
store_times() {
  ndb-sql -e "UPDATE mysql.ndb_objects SET written_s = 1700000000, stamp = stamp + 1 WHERE place = '$DB'"
}

@test "a backup after a drop that no server has seen gives the trigger to no table, and reports no loss" {
  unseen "$DB" "$ANEW; DROP TABLE b"
  restores_unseen "$DB" 'a:'
}

@test "a backup follows a trigger through a copy and renames that no server has seen" {
  begin_until alter.committed 1 'ALTER TABLE a ADD CHECK (id > 0), ALGORITHM=COPY'
  kill_server sql/1
  outcome
  until_true ndb-sql --database="$DB" -e 'RENAME TABLE a TO c'
  ndb-sql --database="$DB" -e 'RENAME TABLE b TO a'
  ndb-mgm backup start --wait --to="$DIR/$DB.unseen"
  start_again
  until_true on 1 'SELECT * FROM main.clock'
  restores_unseen "$DB" 'of_a c;of_b a;a:;3 3;c:;1 1;2 2'
}

@test "a table with triggers cannot leave its database after a rename that no server has seen" {
  kill_server sql/1
  run ndb-sql --database="$DB" -e 'RENAME TABLE a TO c; RENAME TABLE c TO main.c'
  start_again
  until_true on 1 'SELECT * FROM main.clock'
  [[ $output == *'cannot leave its database'* ]]
}

@test "a restore leaves a table its guard after a rename that no server has seen, although another has its name" {
  kill_server sql/1
  ndb-sql --database="$DB" -e 'RENAME TABLE a TO c; CREATE TABLE a (id INT PRIMARY KEY, n INT)'
  ndb-restore "$DIR/$DB" --include-databases="$DB" --rewrite-database="$DB,${DB}_copy"
  run ndb-sql --database="$DB" -e 'INSERT INTO c VALUES (9, 0)'
  start_again
  until_true on 1 "DROP DATABASE ${DB}_copy"
  [[ $output == *'has a trigger on INSERT'* ]]
}

@test "so it does if none has its name" {
  kill_server sql/1
  ndb-sql --database="$DB" -e 'RENAME TABLE a TO c'
  ndb-restore "$DIR/$DB" --include-databases="$DB" --rewrite-database="$DB,${DB}_copy"
  run ndb-sql --database="$DB" -e 'INSERT INTO c VALUES (9, 0)'
  start_again
  until_true on 1 "DROP DATABASE ${DB}_copy"
  [[ $output == *'has a trigger on INSERT'* ]]
}

@test "a restored trigger does not pass to a namesake of its table either" {
  ndb-restore "$DIR/$DB" --include-databases="$DB" --rewrite-database="$DB,${DB}_copy"
  unseen "${DB}_copy" "$ANEW"
  restores_unseen "${DB}_copy" 'of_b b;a:;b:;3 3'
  on 1 "DROP DATABASE ${DB}_copy"
}

@test "the triggers of release 1.4 follow a drop and a rename that no server has seen" {
  store_times
  unseen "$DB" 'DROP TABLE a; RENAME TABLE b TO c'
  restores_unseen "$DB" 'of_b c;c:;3 3'
}

@test "nor do they pass to a namesake of their table" {
  store_times
  unseen "$DB" "$ANEW; RENAME TABLE b TO c; CREATE TABLE b (id INT PRIMARY KEY, n INT)"
  restores_unseen "$DB" 'of_b c;a:;b:;c:;3 3'
}

@test "a server that starts gives the triggers of release 1.4 the identities of their tables" {
  has_no_times() {
    [ "$(ndb-sql --format=csv -e "SELECT 'rows', count(*) FROM mysql.ndb_objects WHERE place = '$DB' AND written_s = 1700000000" |
      tail -n 1 | tr -dc 0-9)" = 0 ]
  }
  kill_server sql/1
  store_times
  start_again
  until_true has_no_times
  unseen "$DB" "$ANEW"
  restores_unseen "$DB" 'of_b b;a:;b:;3 3'
}

@test "a new database gets no object of a namesake whose drop no server has seen" {
  on 1 "CREATE VIEW v AS SELECT 1; CREATE PROCEDURE p() DO 1; CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1"
  unseen "$DB" "DROP DATABASE $DB; CREATE DATABASE $DB; CREATE TABLE $DB.a (id INT PRIMARY KEY)"
  until_true gives 1 "SELECT count(*) FROM information_schema.ndb_objects WHERE object_schema = '$DB'" 0
  restores_unseen "$DB" 'a:'
}

@test "a cluster that is restored to follow another gets no trigger of a table whose drop no server has seen" {
  unseen "$DB" "$ANEW"
  ndb-sandbox start --dir="$DIR/other" --nodes=1 --sql-servers=1 3>&-
  (
    eval "$(ndb-sandbox env --dir="$DIR/other")"
    ndb-restore "$DIR/$DB.unseen" --restore-epoch
    [ "$(state_of "$DB")" = 'of_b b;a:;b:;3 3' ]
  )
}

# bats test_tags=long
@test "every epoch of copies, renames, replacements and TRUNCATE" {
  step 'ALTER TABLE a MODIFY n VARCHAR(9), ADD CHECK (id > 0), ALGORITHM=COPY' copy.begun copy.filled alter.committed
  step 'ALTER TABLE a RENAME c, ADD m INT DEFAULT 5, ALGORITHM=COPY' copy.begun copy.filled alter.committed
  step 'ALTER TABLE c RENAME a, MODIFY m BIGINT' alter.committed
  step 'RENAME TABLE a TO spare, b TO a, spare TO b'
  step 'TRUNCATE a'
  step 'RENAME TABLE a TO c'
  step 'CREATE TRIGGER later AFTER DELETE ON c FOR EACH ROW SET @n = 1' objects.before_commit
  FILLED=a
  step 'CREATE TABLE a (PRIMARY KEY (id)) SELECT id, m AS n FROM b' change.committed create.filled
  step 'CREATE TRIGGER of_new BEFORE UPDATE ON a FOR EACH ROW SET NEW.n = 30' objects.before_commit
  may_lack a '1 5;2 5' of_new
  step 'CREATE OR REPLACE TABLE a (PRIMARY KEY (id)) SELECT id + 5 AS id FROM b' change.committed create.filled
  may_lack b '1 1 5;2 2 5' of_a
  step 'CREATE OR REPLACE TABLE b (id INT PRIMARY KEY)'
  step 'RENAME TABLE c TO old, b TO c'
  step 'DROP TABLE old'
  restores_every_epoch
}

# bats test_tags=long
@test "every epoch after backups that were made within statements" {
  AT_POINTS=back_up FILLED=c
  step 'RENAME TABLE a TO spare, b TO a, spare TO b'
  step 'ALTER TABLE a RENAME d, ADD m INT DEFAULT 5, ALGORITHM=COPY' copy.filled alter.committed
  step 'CREATE TABLE c (PRIMARY KEY (id)) SELECT id FROM b' create.filled
  step 'DROP TABLE b'
  restores_every_epoch
}

# bats test_tags=long
@test "a whole restore into an empty cluster has the triggers of a swap that is under way" {
  begin_until change.committed 1 'RENAME TABLE a TO spare, b TO a, spare TO b'
  end_epoch
  archive stop
  resume 1
  outcome
  state=$(state_of "$DB")
  ndb-sandbox start --dir="$DIR/other" --nodes=1 --sql-servers=1 3>&-
  (
    eval "$(ndb-sandbox env --dir="$DIR/other")"
    ndb-restore "$DIR/$DB" --to-epoch=latest
    [ "$(state_of "$DB")" = "$state" ]
    gives 1 'INSERT INTO b VALUES (7, 0); SELECT n FROM b WHERE id = 7' 10
  )
}

# bats test_tags=long
@test "if the journal has forgotten the drop of a trigger's table, a server drops the trigger and a restore reports a loss" {
  archive stop
  unseen "$DB" "$ANEW; $(overflow_journal)"
  [ "$(state_of "$DB")" = 'of_b b;a:;b:;3 3' ]
  run ndb-restore "$DIR/$DB.unseen" --include-databases="$DB" --rewrite-database="$DB,${DB}_copy"
  [ "$status" -ne 0 ]
  [[ $output == *"trigger '$DB.of_a' is not restored: its table was dropped or copied"* ]]
  ndb-restore "$DIR/$DB.unseen" --include-databases="$DB" --rewrite-database="$DB,${DB}_copy" --accept-losses
  [ "$(state_of "${DB}_copy")" = 'of_b b;a:;b:;3 3' ]
  on 1 "DROP DATABASE ${DB}_copy"
}
