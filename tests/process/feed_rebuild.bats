#!/usr/bin/env bats
# A pipeline that has ended just before a rebuild.
load pipeline

# until_rebuild: applies the changes up to the epoch before the last definition.
until_rebuild() {
  ndb-changes --from="$(ndb-apply -c "$TARGET" --position)" | tac | sed '0,/"former_id"/d' | tac | ndb-apply -c "$TARGET"
}

setup_table() {
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY, x INT, y INT); INSERT INTO r VALUES (1, 1, 111), (2, 2, 222)'
  copy
}

@test "a column that the source drops and adds again loses its values, each time" {
  setup_table
  for _ in 1 2; do
    ndb-sql -e 'ALTER TABLE r DROP COLUMN y'
    until_rebuild
    ndb-sql -e 'ALTER TABLE r ADD COLUMN y INT'
    copy
    equal r
    ndb-sql -e 'UPDATE r SET y = 5'
    copy
  done
}

@test "a rebuild whose former version is forgotten is not taken for a truncation" {
  setup_table
  ndb-sql -e 'ALTER TABLE r MODIFY x BIGINT'
  until_rebuild
  for type in INT BIGINT INT BIGINT; do ndb-sql -e "ALTER TABLE r MODIFY x $type"; done
  run copy
  [[ $status -ne 0 && $output == *'rebuilt too often'* ]]
  equal r
}

@test "a primary key that the operator has changed in the target first does not stop the pipeline" {
  ndb-sql -e 'CREATE TABLE k (id INT PRIMARY KEY, x INT NOT NULL); INSERT INTO k VALUES (1, 1), (2, 2)'
  follow "$SOURCE" "$TARGET" pipe
  until_true equal k
  for cluster in "$TARGET" "$SOURCE"; do
    ndb-sql -c "$cluster" -e 'ALTER TABLE k DROP PRIMARY KEY, ADD PRIMARY KEY (id, x)'
  done
  ndb-sql -e 'INSERT INTO k VALUES (1, 2)'
  until_true equal k
}

@test "a rebuild that an interrupted run has made is not repeated after a rename" {
  setup_table
  ndb-sql -e 'ALTER TABLE r MODIFY y BIGINT'
  until_rebuild
  ndb-sql -c "$TARGET" --format=csv -e "SELECT * FROM ndb_apply_status" >"$DIR/status.csv"
  copy
  # As if that run had ended before it recorded the new table.
  ndb-sql -c "$TARGET" -e 'DELETE FROM ndb_apply_status'
  ndb-import -c "$TARGET" --table=ndb_apply_status --replace --quiet "$DIR/status.csv"
  ndb-sql -e 'ALTER TABLE r RENAME COLUMN y TO z'
  copy
  equal r
}

@test "dropped columns whose names are taken again keep apart" {
  ndb-sql -e "CREATE TABLE r (id INT PRIMARY KEY, p INT, q VARCHAR(9), s INT NOT NULL); INSERT INTO r VALUES (1, 1, 'a', 3)"
  copy
  for changes in 'DROP COLUMN q; DROP COLUMN s; ADD COLUMN q INT; ADD COLUMN s INT' 'DROP COLUMN p; ADD COLUMN p INT' \
    'DROP COLUMN q; ADD COLUMN q INT'; do
    ndb-sql -e "UPDATE r SET p = 7; ALTER TABLE r ${changes//;/; ALTER TABLE r}"
    copy
    equal r
  done
}

@test "a chosen table stays chosen under a new name, also when it gets long values or is truncated" {
  ndb-sql -e 'CREATE TABLE c (id INT PRIMARY KEY); INSERT INTO c VALUES (1)'
  { echo $BASHPID >"$DIR/reader.pid" && exec ndb-changes --follow --table=c; } 3>&- | ndb-apply -c "$TARGET" >"$DIR/chosen.log" 2>&1 3>&- &
  echo $! >"$DIR/chosen.started"
  until_true equal c
  ndb-sql -e 'ALTER TABLE c RENAME TO d'
  until_true equal d
  ndb-sql -e 'ALTER TABLE d ADD body TEXT; INSERT INTO d VALUES (2, hex(randomblob(20000)))'
  until_true equal d
  ndb-sql -e "TRUNCATE TABLE d; INSERT INTO d VALUES (3, 'three')"
  until_true equal d
  freeze "$(cat "$DIR/reader.pid")"
  ndb-sql -e "ALTER TABLE d RENAME TO e; ALTER TABLE e MODIFY id BIGINT; ALTER TABLE e DROP COLUMN body; INSERT INTO e VALUES (4)"
  kill -CONT "$(cat "$DIR/reader.pid")"
  until_true equal e
}

@test "the oldest change that is left follows the rebuilds that are forgotten" {
  setup_table
  for type in BIGINT INT BIGINT INT BIGINT; do
    ndb-sql -e "ALTER TABLE r MODIFY x $type"
    copy
  done
  ndb-sql -e 'INSERT INTO r VALUES (3, 3, 333)'
  [[ $(ndb-changes) == *'"y":333'* ]]
  # The other direction reads its own cluster's changes from there, too.
  copy --conflicts=last-epoch-wins
  ndb-sql -c "$TARGET" -e 'INSERT INTO r VALUES (4, 4, 444)'
  ndb-changes -c "$TARGET" | ndb-apply --conflicts=last-epoch-wins --accept-losses # it has the earlier rows
  equal r
}

@test "a column that only the target has is not taken for the source's next one" {
  for type in 'VARCHAR(9)' INT; do
    table=own_${type%(*}
    ndb-sql -e "CREATE TABLE $table (id INT PRIMARY KEY); INSERT INTO $table VALUES (1)"
    copy
    ndb-sql -e "ALTER TABLE $table ADD a INT; ALTER TABLE $table RENAME TO ${table}_2"
    table=${table}_2
    copy
    ndb-sql -c "$TARGET" -e "ALTER TABLE $table ADD site VARCHAR(9) DEFAULT 'dr'"
    ndb-sql -e "ALTER TABLE $table RENAME COLUMN a TO b; INSERT INTO $table VALUES (2, 2)"
    copy
    ndb-sql -e "ALTER TABLE $table ADD email $type; INSERT INTO $table VALUES (3, 3, 3)"
    copy
    [ "$(ndb-sql -c "$TARGET" --format=csv -e "SELECT min(site) FROM $table" | tail -n 1)" = $'dr\r' ]
    ndb-sql -c "$TARGET" -e "ALTER TABLE $table DROP COLUMN site"
    equal "$table"
  done
}

@test "checks that the source has dropped hold up neither a rename nor a late rebuild" {
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY, a INT, b INT, CONSTRAINT c CHECK (a > 0), CONSTRAINT d CHECK (b < 9))' \
    -e 'INSERT INTO r VALUES (1, 1, -1)'
  copy
  ndb-sql -e 'ALTER TABLE r DROP CHECK d; ALTER TABLE r RENAME COLUMN b TO e'
  copy
  equal r
  ndb-sql -e 'ALTER TABLE r MODIFY id BIGINT; UPDATE r SET e = 1' \
    -e 'ALTER TABLE r DROP CHECK c; ALTER TABLE r ADD CONSTRAINT c CHECK (e > 0)'
  copy
  equal r
}

@test "a rebuild does not drop a column that only the target has" {
  setup_table
  ndb-sql -c "$TARGET" -e "ALTER TABLE r ADD site VARCHAR(9) DEFAULT 'dr'"
  ndb-sql -e 'ALTER TABLE r MODIFY x BIGINT'
  copy
  ndb-sql -c "$TARGET" --format=tsv -e 'SHOW CREATE TABLE r' | grep -i 'bigint.*site'
  ndb-sql -c "$TARGET" -e 'ALTER TABLE r DROP COLUMN site'
  ndb-sql -e 'INSERT INTO r VALUES (3, 3, 3)'
  copy
  equal r
}

@test "a foreign key of the target keeps its name through a rebuild" {
  ndb-sql -e 'CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id), v INT)'
  copy
  ndb-sql -c "$TARGET" -e 'ALTER TABLE c ADD CONSTRAINT own FOREIGN KEY (p) REFERENCES p (id)'
  ndb-sql -e 'ALTER TABLE c MODIFY v BIGINT'
  run copy
  [[ $status -eq 0 && $output != *loses* ]]
  ndb-sql -c "$TARGET" -e 'ALTER TABLE c DROP CONSTRAINT own'
}

@test "an internal table cannot be chosen" {
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY, body TEXT)'
  copy
  # shellcheck disable=SC2016
  for table in 'r$side' ndb_apply_status; do
    run ndb-changes -c "$TARGET" --table="$table"
    [[ $status -eq 1 && $output == *'cannot be chosen'* ]]
  done
}
