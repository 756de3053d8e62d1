#!/usr/bin/env bats
# A restore that would change a value or lose a constraint refuses before it writes.
load cluster

setup_file() {
  REPLICAS=1 MEMORY=64M start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  mkdir "$DIR/native"
  tar -C "$DIR/native" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backup-replicated.tar.xz"
}
teardown_file() { stop_cluster; }
setup() { TO=$BATS_TEST_TMPDIR/backup; }

value() { ndb-sql --format=tsv -e "$1" | tail -n +2; }
back_up() { ndb-mgm backup start --wait --to="$TO" "$@"; }
# refuses TEXT WORD..: also in a dry run.
refuses() {
  local before
  before=$(ndb-sql -e .schema)
  for option in --dry-run --quiet; do
    run ndb-restore $option "${@:2}"
    echo "$output"
    [[ $status -eq 1 && $output == *"$1"*--accept-losses* ]] || return 1
  done
  [ "$(ndb-sql -e .schema)" = "$before" ]
}

@test "a column of another type takes exactly the values that stay the same" {
  local conversions=("DECIMAL(9,4)|DECIMAL(9,2)|1.25|0.0049" "DOUBLE|FLOAT|0.5|0.123456789012" "DOUBLE|INT|100000|1.5"
    "BIGINT|DOUBLE|1000000|9007199254740993" "DECIMAL(9,2)|INT|5|5.5" "DOUBLE|DECIMAL(9,1)|0.1|0.25"
    "DATETIME(6)|DATETIME|'2026-01-02 03:04:50'|'2026-01-02 03:04:05.6'" "TIME(3)|TIME(1)|'01:02:03.5'|'01:02:03.55'"
    "DATETIME|DATE|'2026-01-10 00:00:00'|'2026-01-02 03:04:05'" "VARCHAR(9)|DECIMAL(9,1)|'2.5'|'2.55'"
    "VARCHAR(9)|CHAR(9)|'a'|'a '" "VARBINARY(2)|BINARY(2)|x'0102'|x'01'" "INT|TINYINT|127|128"
    "VARCHAR(9)|VARCHAR(3)|'abc'|'abcd'" "VARBINARY(9)|VARBINARY(1)|x'01'|x'0102'" "ENUM('a', 'b')|ENUM('a')|'a'|'b'")
  for i in "${!conversions[@]}"; do
    IFS='|' read -r from to kept changed <<<"${conversions[i]}"
    echo "CREATE TABLE kept$i (id INT PRIMARY KEY, v $from); INSERT INTO kept$i VALUES (1, $kept), (2, NULL);
      CREATE TABLE changed$i (id INT PRIMARY KEY, v $from); INSERT INTO changed$i VALUES (1, $kept), (2, $changed);
      CREATE TABLE other$i (id INT PRIMARY KEY, v $to);"
  done | ndb-sql
  back_up
  for i in "${!conversions[@]}"; do
    refuses "column 'v' of table 'other$i' cannot keep" "$TO" --table="changed$i" --rename="changed$i:other$i"
    [ "$(value "SELECT count(*) FROM other$i")" = 0 ]
    ndb-restore "$TO" --table="kept$i" --rename="kept$i:other$i"
  done
  for option in --accept-losses --lossy-conversions -L; do
    ndb-restore "$TO" --table=changed0 --rename=changed0:other0 --replace $option 2>&1 | grep "warning: .*'0.0049'"
  done
  [ "$(value 'SELECT v = 0 FROM other0 WHERE id = 2')" = 1 ]
}

@test "a NULL, and a value in parts, are tested before anything is written" {
  long="printf('%.60000c', 'x')"
  ndb-sql -e "CREATE TABLE loose (id INT PRIMARY KEY, n INT, filled INT, body TEXT);
    INSERT INTO loose VALUES (1, 1, 1, 'short'), (2, NULL, 2, $long)"
  back_up --table=loose
  for target in "n INT NOT NULL, filled INT, body TEXT|value NULL" "n INT, filled INT, body TINYTEXT|value 'x" \
    "n INT, filled INT, body VARCHAR(100)|value 'x"; do
    ndb-sql -e "DROP TABLE IF EXISTS tight; CREATE TABLE tight (id INT PRIMARY KEY, ${target%|*})"
    refuses "cannot keep the backup's ${target#*|}" "$TO" --rename=loose:tight
    [ "$(value 'SELECT count(*) FROM tight')" = 0 ]
  done
  ndb-sql -e 'DROP TABLE tight; CREATE TABLE tight (id INT PRIMARY KEY, n INT, filled INT NOT NULL, body TEXT(65000) NOT NULL)'
  ndb-restore "$TO" --rename=loose:tight
  [ "$(value "SELECT id FROM tight WHERE body = $long")" = 2 ]
}

@test "the values of NDB's backup are not rounded either" {
  ndb-sql -e 'CREATE TABLE coarse (id INT PRIMARY KEY, price DECIMAL(10, 0))'
  refuses "column 'price' of table 'coarse'" "$DIR/native" --table=parcels --rename=parcels:coarse --exclude-missing-columns
  [ "$(value 'SELECT count(*) FROM coarse')" = 0 ]
}

@test "NDB's default collation still counts trailing blanks" {
  ndb-restore "$DIR/native" --table=customers
  ndb-sql -e 'SHOW CREATE TABLE customers' | grep nopad_ai_ci
  [ "$(value "SELECT count(*) FROM customers a JOIN customers b ON a.login = b.login || ' '")" = 0 ]
}

@test "a foreign key waits for a parent that is restored later, and is not lost in silence otherwise" {
  ndb-sql -e 'CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id));
    INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1)'
  back_up --table=p --table=c
  refuses "table 'beside' loses its foreign key" "$TO" --table=c --rename=c:beside
  ndb-sql -e 'DROP TABLE c; DROP TABLE p; CREATE TABLE p (id CHAR(3) PRIMARY KEY)'
  refuses "table 'c' loses its foreign key" "$TO" --table=c
  ndb-sql -e 'DROP TABLE p'
  for table in c p; do
    ndb-restore "$TO" --table=$table
    run ndb-sql -e 'INSERT INTO c VALUES (2, 55)'
    [ "$status" -eq 1 ]
  done
  ndb-sql -e 'INSERT INTO c VALUES (2, 1)'
}

@test "an existing table that lacks the backup's constraints takes only rows that are asked for" {
  ndb-sql -e 'CREATE TABLE ruled (id INT PRIMARY KEY, n INT, CONSTRAINT one UNIQUE (n), CONSTRAINT positive CHECK (n > 0));
    INSERT INTO ruled VALUES (1, 1)'
  back_up --table=ruled
  ndb-sql -e 'DROP TABLE ruled; CREATE TABLE ruled (id INT PRIMARY KEY, n INT)'
  refuses 'these 2 losses' "$TO"
  [[ $output == *"unique index 'one'"*"check 'positive'"* && $(value 'SELECT count(*) FROM ruled') = 0 ]]
  ndb-restore "$TO" --only=data
}
