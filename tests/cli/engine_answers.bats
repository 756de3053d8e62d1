#!/usr/bin/env bats
# Statements give InnoDB's answers, on the plain path and with shortcuts.
load cluster
load engine

setup_file() { start_sql; }
teardown_file() { stop_sql; }

# like_innodb <SCRIPT: each line is a statement, and none may fail. NDB's tables stay in $DB.
like_innodb() {
  local script way
  script=$(sed 's|$|//|')
  for way in InnoDB_ON NDBCLUSTER_OFF NDBCLUSTER_ON; do
    DB=d${BATS_TEST_NUMBER}_${way,,}
    local name=$DB
    DB='' on 1 "CREATE DATABASE $name"
    on 1 "SET default_storage_engine = ${way%_*}, ndb_shortcuts = ${way#*_}// $script" --delimiter=// -v >"$DIR/$way"
    diff -a -U 5 -I '^SET default_storage' "$DIR/InnoDB_ON" "$DIR/$way"
  done
}

@test "ranges, lists and batched joins change every row, compute virtual columns, and count their rows" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, k INT, twice INT AS (2 * k), n INT, KEY (k))
INSERT INTO t (id, k) SELECT seq, seq DIV 3 FROM seq_1_to_300
DELETE a FROM t a WHERE id < 20
DELETE a FROM t a WHERE id IN (31, 33, 35)
UPDATE t LEFT JOIN seq_1_to_15 ON seq = k SET n = ifnull(seq, twice) WHERE id BETWEEN 40 AND 60
UPDATE t SET n = twice WHERE id IN (70, 80)
SELECT sum(twice) FROM seq_1_to_30 STRAIGHT_JOIN t ON k = seq
SELECT * FROM t WHERE id < 90 ORDER BY id
SELECT sum(k) FROM t WHERE id BETWEEN 100 AND 150 AND n = 1 LIMIT ROWS EXAMINED 9
FLUSH STATUS
SELECT twice FROM t WHERE id IN (100, 110, 120) ORDER BY id
UPDATE t SET n = 1 WHERE id = 100
SHOW STATUS WHERE variable_name IN ('Rows_read', 'Handler_update')
SQL
}

@test "aggregates and conditions are right in cursors, unions and subqueries, and against bytes" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, k INT NOT NULL, word VARCHAR(4) CHARSET latin1)
INSERT INTO t VALUES (1, 1, x'FC'), (2, 2, x'C3BC'), (3, 2, 'x'), (4, 5, NULL)
FOR r IN (SELECT k, sum(id) s FROM t GROUP BY k) DO SELECT r.k, r.s; END FOR
SELECT 1 k UNION SELECT k FROM t GROUP BY k ORDER BY k
SELECT id FROM t WHERE k < ALL (SELECT k FROM t WHERE word = 'none') ORDER BY id
SELECT id FROM t WHERE word = x'FC'
SELECT sum(id) FROM t WHERE word IN (x'C3BC', 'x')
SQL
  taken() { on 1 "SHOW STATUS WHERE variable_name RLIKE '^Ndb_(pushed|batched)'"; }
  for query in 'SELECT sum(k) FROM t' 'SELECT id FROM t WHERE k = 2' 'SELECT * FROM (SELECT sum(k) FROM t) d' \
    'SELECT 1 + (SELECT max(k) FROM t)' 'SELECT k FROM seq_1_to_3 LEFT JOIN t FORCE INDEX (PRIMARY) ON id = seq'; do
    before=$(taken)
    on 1 "SET ndb_shortcuts = OFF; $query"
    [ "$(taken)" = "$before" ]
    on 1 "$query"
    [ "$(taken)" != "$before" ]
  done
}

@test "every character keeps its bytes, also on a second server" {
  new_database
  for set in sjis cp932 ujis eucjpms big5 gbk euckr armscii8 tis620 cp1250 swe7 latin1; do
    on 1 "SET sql_mode = ''; CREATE TABLE $set (id INT PRIMARY KEY, s TEXT CHARSET $set, bytes BLOB);
          INSERT INTO $set SELECT n, s, s FROM (
            SELECT seq DIV 4096 n, group_concat(char(IF(seq > 65535, seq % 32768 + 0x8F8000, seq) USING $set) SEPARATOR '') s
            FROM seq_1_to_98303 GROUP BY n) d"
    gives 2 "SELECT sum(length(s)) > 60000, min(hex(s) = hex(bytes)) FROM $set" '1 1'
  done
  fails 1 'ALTER TABLE sjis CONVERT TO CHARSET utf8mb4, LOCK = NONE' 1846 "column 's'"
  gives 1 "UPDATE sjis SET s = 'あ'; ALTER TABLE sjis CONVERT TO CHARSET utf8mb4; SELECT DISTINCT s FROM sjis" 'あ'
}

@test "defaults and members that are no text keep their bytes" {
  like_innodb <<'SQL'
CREATE TABLE t (n INT, a VARBINARY(4) DEFAULT x'FFFE', p POINT DEFAULT point(1, 1), next INT DEFAULT (n + 1))
INSERT INTO t (n) VALUES (1)
ALTER TABLE t ADD b BINARY(2) DEFAULT x'80'
INSERT INTO t (n) VALUES (2)
SELECT hex(a), hex(b), astext(p), next FROM t ORDER BY n
CREATE TABLE u (e ENUM(x'FF', x'FE') CHARSET binary)
INSERT INTO u VALUES (2), (1)
SELECT hex(e) FROM u ORDER BY e
SQL
  ndb-sql -e "INSERT INTO $DB.t (n) VALUES (3)"
  gives 2 'SELECT hex(a) FROM t WHERE n = 3' FFFE
}

@test "the error of a row that was sent with others has its number" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY)
CREATE PROCEDURE p() BEGIN DECLARE EXIT HANDLER FOR 1062 GET DIAGNOSTICS CONDITION 1 @row = ROW_NUMBER; INSERT INTO t VALUES (1), (2), (1), (4); END
CALL p()
SELECT @row
SQL
  run on 1 'INSERT INTO t VALUES (1); INSERT INTO t VALUES (1)' --show-warnings
  [[ $output == *'ERROR 1062'* && $output != *COMMIT* ]]
}

@test "an update that changes no value affects no row" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, n INT, body MEDIUMTEXT)
INSERT INTO t VALUES (1, 1, repeat('x', 100000)), (2, 1, '')
ALTER TABLE t ADD late INT DEFAULT 3
UPDATE t SET n = 1
SELECT row_count()
UPDATE t SET body = repeat('x', 100000)
SELECT row_count()
UPDATE t SET body = ''
SELECT row_count(), sum(length(body)) FROM t
SQL
}

@test "extremes of years, FOUND_ROWS() behind an offset, the row of an error, and joins of unlike types" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, y YEAR, z INT(5) ZEROFILL, bits BIT(64), day DATE)
INSERT INTO t VALUES (1, 1901, 7, '20230101', '2023-01-02'), (3, 0, 12, '20230102', '2023-01-01')
SELECT count(*), min(y), max(y), min(z), max(z) FROM t
SELECT count(*) FROM t LIMIT 2, 3; SELECT found_rows()
SELECT count(*) FROM t a STRAIGHT_JOIN t b ON a.bits = b.day
CREATE PROCEDURE p() BEGIN DECLARE EXIT HANDLER FOR 1062 RESIGNAL; INSERT INTO t (id) VALUES (2), (1), (4); END
BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1062 BEGIN GET DIAGNOSTICS CONDITION 1 @row = ROW_NUMBER; END; CALL p(); END
SELECT @row
SQL
  gives 1 'SELECT count(*) FROM t a STRAIGHT_JOIN t b ON a.bits = b.day' 2
}

@test "no table gets into a database that does not exist" {
  new_database
  on 1 'CREATE TABLE t (id INT PRIMARY KEY)'
  for statement in 'CREATE TABLE nowhere.t (id INT)' 'CREATE TABLE nowhere.t LIKE t' 'RENAME TABLE t TO nowhere.t' \
    'ALTER TABLE t RENAME TO nowhere.t'; do
    fails 1 "$statement" 1049
  done
  gives 2 "SHOW DATABASES LIKE 'nowhere'; SHOW TABLES" t
}

@test "a constant that is finer than its indexed column counts the same rows" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, k INT, d DECIMAL(5,1), day DATE, at DATETIME, KEY (k), KEY (d), KEY (day), KEY (at))
INSERT INTO t SELECT seq, seq, seq, '2020-01-01' + INTERVAL seq DAY, '2020-01-01' + INTERVAL seq DAY FROM seq_1_to_300
SELECT count(d) FROM t WHERE k = 2.5
SELECT count(d) FROM t WHERE 2.5 = id
SELECT count(k) FROM t WHERE d = 2.99
SELECT count(k) FROM t WHERE day = '2020-01-03 10:00:00'
SELECT count(k) FROM t WHERE at = '2020-01-03 00:00:00.25'
SELECT id, (SELECT count(d) FROM t WHERE k = 2.5 AND at IS NOT NULL) FROM t WHERE id = 1
SQL
}

@test "an expression around an aggregate sees the types of its parts" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, a INT, z INT(5) ZEROFILL, y YEAR, f FLOAT, p DOUBLE(6,2), at TIME(2), KEY (a), KEY (z))
INSERT INTO t VALUES (1, 1, 1, 0, 0.1, 1.5, '1:00'), (2, 2, 2, 2020, 1.1, 2, '2:00')
SELECT json_array(max(a = 2), min(id > 5), max(IF(a = 1, TRUE, FALSE))) FROM t
SELECT json_array(a = 1, count(*)) FROM t GROUP BY a
SELECT count(a) FROM t HAVING json_array(max(a = 1)) = '[true]'
SELECT max(z), concat(max(z)), count(a) FROM t
SELECT concat(z, count(*)) FROM t GROUP BY z
SELECT min(y), concat(min(y)) FROM t
SELECT concat(max(f)), json_array(min(f), max(p), max(at)), hex(max(f)), max(at) + 0, concat(max(p)) FROM t
SQL
}

@test "conditions compare whole rows, also those in variables" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, day DATE, s VARCHAR(9), KEY (a, b))
INSERT INTO t SELECT seq, seq DIV 3, seq % 3, '2020-01-01' + INTERVAL seq DAY, seq FROM seq_1_to_12
SELECT id FROM t WHERE (a, b) > (2, 1) AND (3, 2) <> (a, b) ORDER BY id
SELECT sum((b, s) IN ((1, '1'), (2, '5'))), max((day, b) < ('2020-01-03', 1)) FROM t WHERE NOT (a, b) <=> (1, NULL)
SELECT id FROM t WHERE (a, b) >= (SELECT 3, 1) OR (b, (a, id)) = (1, (0, 1)) ORDER BY id
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (1, 2); SELECT id FROM t WHERE r = (a, b) OR (a, b) < r ORDER BY id; END
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (1, 2); SELECT sum((a, b) IN (r, (2, 2))) FROM t WHERE b = r.b; END
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (1, 2); UPDATE t SET b = b + (r = (a, b)) WHERE id = 5; END
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (2, 2); DELETE FROM t WHERE (a, b) > r; END
SELECT * FROM t ORDER BY id
SQL
}

@test "a VARCHAR that is longer than a row has indexes on its prefix" {
  like_innodb <<'SQL'
CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(65000)) CHARSET latin1
INSERT INTO t VALUES (1, repeat('ab', 30000)), (2, 'abc'), (3, NULL)
CREATE INDEX short ON t (v(2))
ALTER TABLE t ADD UNIQUE (v(10))
INSERT IGNORE INTO t VALUES (4, repeat('ab', 5)), (5, repeat('b', 65000))
SELECT id, length(v) FROM t FORCE INDEX (short) WHERE v LIKE 'ab%' OR v > 'b' ORDER BY id
SELECT id FROM t FORCE INDEX (v) WHERE v = repeat('ab', 30000)
SQL
  fails 1 'CREATE TABLE computed (n INT AS (1))' 1235 'only virtual columns'
}
