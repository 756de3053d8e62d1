#!/usr/bin/env bats
# Tables whose columns MariaDB has changed instantly, as open transactions and the other programs see them.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=200 --set=FeedBeforeImages=1; }
teardown_file() {
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
  stop_sql
}
setup() {
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, gone VARCHAR(9) NOT NULL, name VARCHAR(3), kind ENUM('a'), n INT, KEY (n));
        INSERT INTO t VALUES (1, 'secret$DB', 'one', 'a', 10), (2, 'secret$DB', 'two', 'a', 20)"
}
teardown() { close_session; }

alter() {
  on 1 "ALTER TABLE t DROP gone, MODIFY name VARCHAR(9), MODIFY kind ENUM('a', 'bb'), MODIFY n INT FIRST,
          ADD gone INT DEFAULT 7 AFTER id, ALGORITHM = INSTANT"
}
OLD_ROWS='10 1 7 one a;20 2 7 two a'
# sql STATEMENTS [OPTION..]: through ndb-sql, in the form of `gives`.
sql() { ndb-sql --format=tsv "${@:2}" -e "USE $DB; $1" | tail -n +2 | tr '\t' ' ' | paste -sd ';'; }
dropped_columns() { ndb-changes --from=now --definitions -t "$DB.t" | jq -s '[.[].definition.columns[]? | select(.dropped)] | length'; }

@test "an open snapshot reads the changed table" {
  open_session 1
  say 'START TRANSACTION WITH CONSISTENT SNAPSHOT'
  alter
  on 1 "UPDATE t SET name = 'ninechars', kind = 'bb', gone = 8"
  [ "$(say 'SELECT * FROM t FORCE INDEX (n) WHERE n > 0')" = "$OLD_ROWS" ]
  fails 1 "CREATE TABLE u (\`\$dropped column 1\` INT)" 1005 reserved
}

# after_a_change CHANGE STATEMENTS: a transaction of ndb-sql runs them with the definition from before the change.
after_a_change() {
  rm -f "$DIR/out"
  # shellcheck disable=SC2094
  {
    echo "USE $DB; BEGIN; SELECT 'begun' FROM t WHERE id = 0 UNION SELECT 'begun';"
    until_true grep -qs begun "$DIR/out"
    on 1 "ALTER TABLE t $1"
    echo "$2"
  } | ndb-sql --format=tsv >"$DIR/out" 2>&1
}

@test "an old definition reads blanks in a dropped column, and fails once another column has the name" {
  after_a_change 'DROP gone' 'SELECT * FROM t WHERE id = 1; SELECT * FROM t; SELECT * FROM t WHERE n > 15 FOR UPDATE;'
  [ "$(grep -cP '^\d\t\t(one|two)' "$DIR/out")" = 4 ]
  run after_a_change 'DROP name, ADD name INT' "UPDATE t SET n = 1; UPDATE t SET name = '5' WHERE id = 1; COMMIT;"
  grep 'altered or dropped meanwhile' "$DIR/out"
}

@test "a foreign key gets wider, and a partition becomes a table" {
  on 1 "CREATE TABLE p (k VARCHAR(3) PRIMARY KEY); CREATE TABLE c (k VARCHAR(3) REFERENCES p (k) ON UPDATE CASCADE);
        INSERT INTO p VALUES ('a'); INSERT INTO c VALUES ('a');
        ALTER TABLE p MODIFY k VARCHAR(300), ALGORITHM = INSTANT; ALTER TABLE c MODIFY k VARCHAR(300), ALGORITHM = INSTANT"
  gives 1 "UPDATE p SET k = repeat('k', 300); SELECT length(k) FROM c" 300
  on 1 'ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (2), PARTITION b VALUES LESS THAN (3))'
  alter
  gives 1 'ALTER TABLE t CONVERT PARTITION a TO TABLE u; SELECT * FROM u; SELECT * FROM t' "$OLD_ROWS"
}

@test "ndb-sql and ndb-import use the declared columns" {
  alter
  sql "INSERT INTO t VALUES (30, 3, 0, 'ninechars', 'bb'); UPDATE t SET gone = n WHERE name = 'NINECHARS'"
  echo '40,4,4,four,a' | ndb-import -t "$DB.t" --input-format=csv
  rows="$OLD_ROWS;30 3 30 ninechars bb;40 4 4 four a"
  [ "$(sql 'SELECT * FROM t ORDER BY n')" = "$rows" ]
  [ "$(sql 'SELECT name FROM t WHERE n BETWEEN 15 AND 25')" = two ]
  [ "$(sql 'SELECT sum(gone) FROM t')" = 48 ]
  [[ $(sql 'SHOW CREATE TABLE t; DESCRIBE t') != *dropped* ]]
  sql 'CREATE INDEX i ON t (name); ALTER TABLE t RENAME n TO m; ALTER TABLE t MODIFY name VARCHAR(20), ALGORITHM=INSTANT'
  gives 1 'SELECT * FROM t ORDER BY m' "$rows"
  [ "$(dropped_columns)" = 1 ]
  sql 'OPTIMIZE TABLE t'
  [ "$(dropped_columns)" = 0 ]
  gives 1 'SELECT * FROM t ORDER BY m' "$rows"
}

@test "OPTIMIZE TABLE removes dropped columns, also beside a full-text index" {
  on 1 'ALTER TABLE t ADD FULLTEXT (name)'
  alter
  on 1 'OPTIMIZE TABLE t'
  [ "$(dropped_columns)" = 0 ]
  gives 1 "SELECT * FROM t WHERE MATCH (name) AGAINST ('one two') ORDER BY id" "$OLD_ROWS"
}

@test "a new backup has no dropped value, and restores the table" {
  on 1 "CREATE SEQUENCE s; ALTER TABLE t ADD body LONGTEXT, ALTER id SET DEFAULT nextval(s); UPDATE t SET body = repeat(gone, id * 3000)"
  on 1 'CREATE TABLE u SELECT * FROM t; ALTER TABLE t DROP body, ALGORITHM = INSTANT'
  on 1 'LOCK TABLES u WRITE; ALTER TABLE u DROP gone, DROP body, ALGORITHM = INSTANT; INSERT INTO u (id) VALUES (3)'
  alter
  ndb-mgm backup start --wait --compress=none --to="$DIR/$DB"
  grep -rq two "$DIR/$DB"
  if grep -r "secret$DB" "$DIR/$DB"; then false; fi
  ndb-restore "$DIR/$DB" --include-databases="$DB" --rewrite-database="$DB,copy"
  gives 1 'SELECT * FROM copy.t' "$OLD_ROWS"
  on 1 'OPTIMIZE TABLE t; DELETE FROM t'
  ndb-restore "$DIR/$DB" --table="$DB.t"
  gives 1 'SELECT * FROM t' "$OLD_ROWS"
}

# is_followed [OPTION]: of ndb-changes.
is_followed() {
  options=(-t "$DB.t" "$@")
  ndb-sandbox start --dir="$DIR/other" --nodes=1 3>&-
  target=$(eval "$(ndb-sandbox env --dir="$DIR/other")" && echo "$NDB_CONNECTSTRING")
  follow() { ndb-changes "${options[@]}" | ndb-apply -c "$target"; }
  follow
  position=$(ndb-apply -c "$target" --position)
  alter
  on 1 "UPDATE t SET n = 11 WHERE id = 1; DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (30, 3, 0, 'ninechars', 'bb')"
  ndb-changes "${options[@]}" --from="$position" --before >"$DIR/lines"
  grep -F '"row":{"n":11,"id":1,"gone":7,"name":"one","kind":"a"}' "$DIR/lines"
  if grep secret "$DIR/lines"; then false; fi
  follow
  [ "$(sql 'SELECT * FROM t ORDER BY id' -c "$target")" = '11 1 7 one a;30 3 0 ninechars bb' ]
  on 1 'OPTIMIZE TABLE t; UPDATE t SET gone = 5'
  follow
  [ "$(sql 'SELECT * FROM t ORDER BY id' -c "$target")" = '11 1 5 one a;30 3 5 ninechars bb' ]
  ndb-sandbox destroy --dir="$DIR/other"
}

@test "a second cluster follows the events, and gets no dropped value" { is_followed --definitions; }
@test "a second cluster follows without events, and gets no dropped value" { is_followed; }

@test "a column of a long unique key gets another name, and the key goes on refusing its values" {
  on 1 "CREATE TABLE u (url TEXT, UNIQUE (url)); INSERT INTO u VALUES ('a');
        ALTER TABLE u RENAME COLUMN url TO address, ALGORITHM = INSTANT"
  gives 1 "INSERT IGNORE INTO u VALUES ('a'), ('b'); SELECT address FROM u ORDER BY 1" 'a;b'
}
