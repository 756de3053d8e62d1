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
