#!/usr/bin/env bats
# A restore tests foreign keys and CHECK constraints when its rows have arrived.
load cluster

setup_file() {
  REPLICAS=1 MEMORY=64M start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  mkdir "$DIR/native" "$DIR/own"
  tar -C "$DIR/native" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backup-replicated.tar.xz"
  ndb-sql -e "CREATE TABLE p (id INT PRIMARY KEY, code VARCHAR(9) UNIQUE);
    CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p ON DELETE CASCADE, n INT);
    CREATE TABLE tree (id INT PRIMARY KEY, up INT REFERENCES tree);
    INSERT INTO p VALUES (1, 'one'), (2, 'two'); INSERT INTO tree VALUES (3, NULL), (2, 3), (1, 2);
    INSERT INTO c VALUES (-1, NULL, 1), (0, 2, -5)"
  seq 2500 | sed 's/.*/&,1,1/' | ndb-import --table=c --quiet
  ndb-mgm backup start --wait --to="$DIR/own"
}
teardown_file() { stop_cluster; }

value() { ndb-sql --format=tsv -e "$1" | tail -n 1; }
restore() {
  run ndb-restore --quiet "$@"
  echo "$output"
}

@test "a backup that obeys its constraints restores without a word" {
  restore --rename=p:p2 --rename=c:c2 --rename=tree:tree2 --format=json "$DIR/own"
  [[ $status -eq 0 && $(json 'j["violations"], j["written"]' <<<"$output") == '(0, 2507)' ]]
}

@test "children without parents fail each attempt, until they are accepted or their parents are back" {
  ndb-sql -e 'DELETE FROM p WHERE id = 1'
  for _ in first again; do
    restore --table=c "$DIR/own"
    [[ $status -eq 1 && ${lines[-1]} == *'2,500 violations'*--accept-violations* ]]
    [ "$(grep -c "table 'c', row .*: foreign key .*: table 'p' has no such row" <<<"$output")" -eq 10 ]
  done
  restore --table=c --accept-violations "$DIR/own"
  [[ $status -eq 0 && $output == *'warning: the tables have 2,500 violations'* ]]
  restore --table=p "$DIR/own"
  [[ $status -eq 0 && $output != *violation* ]]
}

@test "a row that fails a later check is named" {
  ndb-sql -e 'CREATE TABLE checked (id INT PRIMARY KEY, p INT, n INT, CONSTRAINT positive CHECK (n > 0))'
  restore --table=c --rename=c:checked "$DIR/own"
  [[ $status -eq 1 && ${lines[0]} == *"table 'checked', row "*0*"check 'positive'"* && ${lines[1]} == *'1 violation '* ]]
}

@test "a replaced parent may leave the rows of another table behind" {
  ndb-sql -e "UPDATE p SET code = 'new' WHERE id = 2;
    CREATE TABLE coded (id INT PRIMARY KEY, code VARCHAR(9) REFERENCES p (code)); INSERT INTO coded VALUES (7, 'new')"
  restore --table=p --replace "$DIR/own"
  [[ $status -eq 1 && ${lines[0]} == *"table 'coded', row "*7*"foreign key"* ]]
}

@test "a native backup fills tables in any order, and its violations are named, too" {
  ndb-sql -e 'CREATE TABLE countries (id INT PRIMARY KEY, name VARCHAR(200), people BIGINT UNSIGNED);
    CREATE TABLE parcels (id INT PRIMARY KEY REFERENCES countries, shelf INT, label VARCHAR(400), price DECIMAL(10, 2), CHECK (id <> 5))'
  restore --table=parcels "$DIR/native"
  [[ $status -eq 1 && ${lines[-1]} == *'201 violations'* ]]
  restore --table=parcels -r --disable-indexes "$DIR/native"
  [[ $status -eq 0 && $(value 'SELECT count(*) FROM parcels') -eq 200 ]]
  restore --table=countries "$DIR/native"
  [ "$status" -eq 0 ]
  restore --table=parcels --rebuild-indexes "$DIR/native"
  [[ $status -eq 1 && ${lines[0]} == *"table 'parcels', row "*5*check* && ${lines[1]} == *'1 violation '* ]]
}

@test "the rows of a native backup take their long values, so that no sweep removes them" {
  tar -C "$DIR" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backups.tar.xz" changed
  # The wide column pushes the backup's values out of their rows.
  ndb-sql -e "CREATE TABLE docs (folder VARCHAR(60), no INT UNSIGNED, body TEXT, big BLOB,
    wide VARCHAR(27000) DEFAULT '$(printf %027000d 0)', PRIMARY KEY (folder, no))"
  ndb-restore --quiet --table=docs --exclude-missing-columns "$DIR/changed"
  ndb-changes --table=docs | jq -r 'select(.key.part == 0) | .operation' >"$DIR/claims"
  claims=$(grep -c insert "$DIR/claims")
  [ "$(grep -c delete "$DIR/claims")" -eq "$claims" ]
}
