#!/usr/bin/env bats
# Collations, long keys and indexes on prefixes, in SQL and in the tools.

setup_file() {
  load cluster
  load ../process/live
  MEMORY=64M DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2
}
teardown_file() {
  load cluster
  stop_cluster
}
setup() { load cluster; }

sql() { ndb-sql --format=tsv -e "$1" | tail -n +2 | tr '\t' , | paste -sd '|'; return "${PIPESTATUS[0]}"; }
gives() { diff <(sql "$1") <(echo "$2"); }
refused() { # STATEMENT WORDS
  run ndb-sql -e "$1"
  echo "$output"
  [[ $status -eq 1 && ${#lines[@]} -eq 1 && $output == *"$2"* ]]
}
times() { echo "replace(hex(zeroblob($2)), '00', '$1')"; } # TEXT N: an expression

@test "all spellings of a key name one row, which keeps its own" {
  sql "CREATE TABLE users (name VARCHAR(20) COLLATE utf8mb4_general_ci PRIMARY KEY,
      mail CHAR(255) CHARACTER SET utf8mb4 UNIQUE, CHECK (name <> 'root'));
    CREATE TABLE posts (id INT PRIMARY KEY, author VARCHAR(3) COLLATE utf8mb4_general_ci REFERENCES users ON DELETE CASCADE);
    INSERT INTO users VALUES ('Abc  ', 'a@x'), ('Émile', 'e@x'); INSERT INTO posts VALUES (1, 'ABC')"
  refused "INSERT INTO users VALUES ('abc', 'b@x')" 'error 630'
  refused "INSERT INTO users VALUES ('new', 'A@X ')" 'error 893'
  refused "INSERT INTO users VALUES ('RÖÖT', NULL)" 'check'
  sql "UPDATE users SET name = 'EMILE', mail = 'E@x' WHERE name = 'emile'"
  gives "SELECT * FROM users WHERE mail = 'é@X'" 'EMILE,E@x'
  gives "BEGIN; INSERT OR REPLACE INTO users VALUES ('emile ', NULL); SELECT name FROM users WHERE name > 'B'; ROLLBACK" 'emile '
  sql "DELETE FROM users WHERE name = 'ábc'"
  gives 'SELECT (SELECT count(*) FROM users), count(*) FROM posts' '1,0'
}

@test "a parent's new spelling is an update for all actions but NO ACTION" {
  name='VARCHAR(9) CHARSET utf8mb4'
  sql "CREATE TABLE town (name $name PRIMARY KEY, twin $name REFERENCES town ON UPDATE CASCADE);
    CREATE TABLE trip (a $name PRIMARY KEY REFERENCES town ON UPDATE CASCADE, b $name REFERENCES town ON UPDATE SET NULL,
      c $name REFERENCES town, d $name REFERENCES town ON UPDATE RESTRICT);
    INSERT INTO town VALUES ('malmo', 'lund'), ('lund', 'malmo'); INSERT INTO trip VALUES ('malmo', 'malmo', 'malmo', 'lund')"
  gives "BEGIN; UPDATE town SET name = 'Malmö ' WHERE name = 'malmo'; SELECT a, b IS NULL, c FROM trip; COMMIT" 'Malmö ,1,malmo'
  refused "UPDATE town SET name = 'Lund' WHERE name = 'lund'" 'refers to the row'
  gives 'DELETE FROM trip; UPDATE town SET name = upper(trim(name)); SELECT * FROM town ORDER BY 1' 'LUND,MALMö|MALMö,LUND'
}

@test "queries follow the collation, with an index or without" {
  /usr/bin/python3 "$BATS_TEST_DIRNAME/collated_queries.py" 1
}

@test "lengths count characters, and text must be valid" {
  sql 'CREATE TABLE texts (id INT PRIMARY KEY, l VARCHAR(3) CHARSET latin1, t TEXT CHARSET utf8mb3)'
  sql "INSERT INTO texts VALUES (1, '€äÿ', $(times é 20000))"
  gives 'SELECT l, length(t) FROM texts' '€äÿ,20000'
  refused "INSERT INTO texts VALUES (2, 'abcd', NULL)" 'at most 3 characters'
  refused "UPDATE texts SET l = 'ж'" "column 'l': the text is not valid in character set latin1"
  refused "UPDATE texts SET t = t || '😀'" "column 't': the text is not valid in character set utf8mb3"
  run ndb-import --table=texts --max-rejects=1 --rejects="$BATS_TEST_TMPDIR/rejects" <<<$'2,ж,x\n3,ü,x'
  grep -q 'not valid in character set latin1' "$BATS_TEST_TMPDIR/rejects"
  gives 'SELECT id FROM texts ORDER BY id' '1|3'
}

@test "keys have 3072 bytes, and unique ones may hold floating-point numbers" {
  refused 'CREATE TABLE wide (k VARCHAR(769) CHARSET utf8mb4 PRIMARY KEY)' '3076 bytes, more than 3072'
  sql "CREATE TABLE wide (k VARCHAR(768) CHARSET utf8mb4 PRIMARY KEY, l VARCHAR(3072) CHARSET latin1 UNIQUE,
      d DOUBLE UNIQUE, INDEX by_key (k));
    INSERT INTO wide VALUES ($(times 😀 768), $(times € 3072), 0.0), ('a', 'a', 0.5)"
  gives "SELECT d FROM wide WHERE l = $(times € 3072)" '0.0'
  refused "INSERT INTO wide VALUES ('b', 'b', -0.0)" 'error 893'
  sql 'ALTER TABLE wide MODIFY k VARCHAR(768) COLLATE utf8mb4_unicode_520_ci'
  gives "SELECT d FROM wide WHERE k = $(times 😀 768)" '0.0'
}

@test "indexes on prefixes reach into values that are stored in parts" {
  sql "CREATE TABLE pages (id INT PRIMARY KEY, body TEXT CHARSET utf8mb4, raw BLOB);
    INSERT INTO pages VALUES (1, 'Öne' || $(times x 40000), CAST('a' || $(times y 40000) AS BLOB)), (2, 'two', x'62'),
      (3, 'ONEX', NULL)"
  refused 'CREATE UNIQUE INDEX start ON pages (body(4))' 'same value'
  sql 'CREATE UNIQUE INDEX start ON pages (body(5)); CREATE INDEX by_raw ON pages (raw(2))'
  refused "INSERT INTO pages VALUES (4, 'onexx' || $(times z 40000), NULL)" 'error 893'
  gives "SELECT id FROM pages WHERE body = 'one' || $(times X 40000)" 1
  gives "SELECT id FROM pages WHERE body = 'onexx'" ''
  sql "WITH RECURSIVE n(i) AS (SELECT 10 UNION ALL SELECT i + 1 FROM n WHERE i < 200)
    INSERT INTO pages SELECT i, NULL, CAST(i AS BLOB) FROM n"
  query="SELECT id FROM pages WHERE raw > x'617979' AND raw < x'63'"
  [[ $(sql "EXPLAIN QUERY PLAN $query") == *by_raw* ]]
  gives "$query ORDER BY raw" '1|2'
  sql "UPDATE pages SET id = 5 WHERE id = 1; INSERT OR REPLACE INTO pages VALUES (6, 'ONEXX', NULL)"
  gives 'SELECT id FROM pages WHERE id < 10 ORDER BY id' '2|3|6'
}

@test "a change of collation that merges keys or loses characters changes nothing" {
  sql "CREATE TABLE words (w VARCHAR(9) PRIMARY KEY, t TEXT);
    INSERT INTO words VALUES ('abc', NULL), ('ABC', NULL), ('long', $(times é 40000) || 'ж')"
  before=$(ndb-sql -e 'SHOW CREATE TABLE words')
  refused 'ALTER TABLE words MODIFY w VARCHAR(9) CHARSET utf8mb4' 'has the same value'
  refused 'ALTER TABLE words MODIFY t TEXT CHARSET latin1' "row ('long'): column 't': the text is not valid"
  [ "$(ndb-sql -e 'SHOW CREATE TABLE words')" = "$before" ]
  sql "DELETE FROM words WHERE w = 'abc'; ALTER TABLE words CONVERT TO CHARACTER SET utf8mb4"
  gives "SELECT w, length(t) FROM words WHERE w IN ('abc', 'LONG') ORDER BY w" 'ABC,\N|long,40001'
}
