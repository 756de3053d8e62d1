#!/usr/bin/env bats
# DECIMAL, BIGINT UNSIGNED, TIME and DATETIME in SQL give what Python's decimal gives, on random rows and statements.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
}
teardown_file() { stop_cluster; }

# bats test_tags=long
@test "random expressions, groups, joins, orders and updates of exact types agree with Python's decimal" {
  for seed in 1 2 3 4 5; do
    python3 "$BATS_TEST_DIRNAME/exact.py" "$seed" 1500
  done
}

@test "statements of random shapes give what SQLite gives, or are refused" {
  python3 "$BATS_TEST_DIRNAME/shapes.py" --statements 5000
}

value() { ndb-sql --format=tsv -e "$1" | tail -n +2 | paste -sd ' '; }
refused() { # WORDS STATEMENT
  run ndb-sql -e "$2"
  [[ $status -eq 1 && $output == *"$1"* ]]
}

@test "names mean what they mean in SQLite, wherever they stand" {
  ndb-sql -e "CREATE TABLE n (id INT PRIMARY KEY, p DECIMAL(10,2), q INT); CREATE TABLE w (id INT PRIMARY KEY, p DECIMAL(10,2));
    INSERT INTO n VALUES (1, 100.50, 2), (2, 9, 1), (3, 2, 0); INSERT INTO w VALUES (1, 9), (2, 2), (3, 0.5)"
  [ "$(value 'SELECT id FROM n WHERE p IN (SELECT p FROM (SELECT DISTINCT(p) FROM w)) ORDER BY id')" = '2 3' ]
  [ "$(value 'SELECT q FROM (SELECT q COLLATE BINARY FROM n WHERE p > 50)')" = 2 ]
  [ "$(value 'SELECT n.p * 2 AS twice FROM n JOIN w ON w.id = n.id AND twice > 50')" = 201.00 ]
  [ "$(value 'SELECT n.id FROM n JOIN n b ON b.id = n.id AND w.p > 6 JOIN w ON w.id = n.id WHERE w.p IS NOT NULL')" = 1 ]
  [ "$(value 'SELECT id FROM n WHERE q IN (SELECT p FROM w ORDER BY p LIMIT 1)')" = '' ]
  refused "define 'b' before" 'WITH a AS (SELECT sum(x) FROM b), b AS (SELECT p x FROM n) SELECT * FROM a'
  refused RANGE 'SELECT sum(q) OVER (v RANGE 10 PRECEDING) FROM n WINDOW v AS (ORDER BY p)'
}

@test "a choice between values keeps their type and their digits" {
  ndb-sql -e "CREATE TABLE c (id INT PRIMARY KEY, p DECIMAL(38,18), q INT, s VARCHAR(9), dt DATETIME(3));
    INSERT INTO c VALUES (1, 100, 1, '2', '2026-01-01 10:00:00')"
  [ "$(value "SELECT id FROM c WHERE coalesce(dt, CURRENT_TIMESTAMP, date('now')) <= '2026-01-01 10:00:00'")" = 1 ]
  [ "$(value "SELECT coalesce(p, nullif(q, '')) > 500, max(p, s) = 100 FROM c")" = $'0\t1' ]
  ndb-sql -e 'UPDATE c SET p = CASE id WHEN 1 THEN 1.123456789012345678 ELSE 0 END'
  [ "$(value 'SELECT p FROM c')" = 1.123456789012345678 ]
  ndb-sql -e 'ALTER TABLE c ADD u BIGINT UNSIGNED; UPDATE c SET u = iif(id = 1, coalesce(NULL, 12345678901234567891), q)'
  [ "$(value 'SELECT u FROM c')" = 12345678901234567891 ]
  [ "$(value "SELECT id FROM c WHERE typeof(s) IN (SELECT 'TEXT' COLLATE NOCASE FROM c ORDER BY p)")" = 1 ]
}

@test "a missing comma loses no clause" {
  ndb-sql -e 'CREATE TABLE k (a INT, b INT, PRIMARY KEY (a) CHECK (b > 0))'
  refused k_chk_1 'INSERT INTO k VALUES (1, 0)'
  refused '' 'CREATE TABLE k2 (a INT, b INT, PRIMARY KEY (a) UNIQUE (b) CHECK (b > 0))'
  refused '' 'ALTER TABLE k ALGORITHM=COPY DROP COLUMN b'
}

@test "a star whose columns are converted keeps those of the same name apart, and the key of a FULL JOIN" {
  ndb-sql -e "CREATE TABLE s1 (id INT PRIMARY KEY, p DECIMAL(10,2)); CREATE TABLE s2 (id INT PRIMARY KEY, p DECIMAL(10,2));
    CREATE TABLE s3 (id INT PRIMARY KEY, a DOUBLE, b DOUBLE); INSERT INTO s1 VALUES (1, 1.5); INSERT INTO s2 VALUES (1, 2.5), (2, 3.5)"
  for rows in 's1 FULL JOIN s2 USING (id)' '(SELECT s2.id, s1.p, s2.p FROM s2 LEFT JOIN s1 USING (id))' v c; do
    ndb-sql -e "DELETE FROM s3; CREATE TEMP VIEW v AS SELECT * FROM s1 RIGHT JOIN s2 USING (id);
      WITH c AS (SELECT * FROM s1 FULL JOIN s2 USING (id)) INSERT INTO s3 SELECT * FROM $rows"
    [ "$(value 'SELECT id, ifnull(a, 0), b FROM s3 ORDER BY id')" = $'1\t1.5\t2.5 2\t0\t3.5' ]
  done
}

@test "a temporary view hides a table of the cluster; a default keeps its digits" {
  ndb-sql -e "CREATE TABLE h (id INT PRIMARY KEY, p DECIMAL(30,2) DEFAULT +1234567890123456789.12); INSERT INTO h (id) VALUES (1)"
  view='CREATE TEMP VIEW h AS SELECT p + 1 AS p FROM main.h;'
  [ "$(value "$view SELECT * FROM h")" = 1234567890123456790.12 ]
  refused 'DROP VIEW' "$view DROP TABLE h"
  refused 'only tables of the cluster' "$view TRUNCATE TABLE h"
}

@test "views, sums, VALUES and common tables keep the rules of exact types" {
  ndb-sql -e "CREATE TABLE e (id INT PRIMARY KEY, n INT, u BIGINT UNSIGNED, day DATE, b VARBINARY(4), p DECIMAL(5,2));
    INSERT INTO e VALUES (1, 2, 7, '2024-01-01', x'41', 9.99); CREATE TABLE ex (id INT PRIMARY KEY, s VARCHAR(20))"
  views='CREATE TEMP VIEW v AS SELECT CAST(id AS DECIMAL(10,2)) / 2 FROM e; CREATE TEMP VIEW W AS SELECT * FROM v;'
  [ "$(value "$views SELECT * FROM w; DROP VIEW w")" = 0.500000 ]
  [ "$(value 'SELECT u / abs(n), sum(u) / sum(n) FROM e')" = $'3\t3' ]
  [ "$(value 'SELECT n AS k FROM e GROUP BY k UNION ALL SELECT p FROM e UNION VALUES (1) UNION VALUES (3)')" = '1.00 2.00 3.00 9.99' ]
  [ "$(value "SELECT time_to_sec(date('2026-01-01') - day) / 86400 FROM e")" = 731 ]
  ndb-sql -e "INSERT INTO ex SELECT id, day FROM e EXCEPT VALUES (1, '2024-01-01')" \
    -e 'WITH ex AS (SELECT 2, p FROM e) INSERT INTO ex SELECT * FROM ex'
  [ "$(value 'SELECT * FROM ex')" = $'2\t9.99' ]
  ndb-sql -e "CREATE TABLE y AS SELECT id, day + '00:00:00.5' AS at, coalesce(b, x'00') AS b FROM e"
  [ "$(value "SELECT at FROM y WHERE b = x'41'")" = '2024-01-01 00:00:00.5' ]
}

@test "values keep their digits and their kind on the way into a table; aliases hide columns only as whole terms" {
  ndb-sql -e "CREATE TABLE g (id INT PRIMARY KEY, d DECIMAL(30,2), s VARCHAR(30), day DATE, f FLOAT, r DOUBLE);
    INSERT INTO g (id, d) SELECT 1, 12345678901234567.89 UNION SELECT 2, 1; UPDATE g SET (s) = (d), f = 0.5, r = 0.1234567890123"
  [ "$(value 'SELECT s FROM g ORDER BY id')" = '12345678901234567.89 1.00' ]
  ndb-sql -e "CREATE TEMP VIEW v AS SELECT id, id AS n, f, id AS big FROM g UNION ALL SELECT id + 2, '007', r, 1 << 40 FROM g;
    CREATE TABLE g2 AS SELECT * FROM v"
  [ "$(value 'SELECT * FROM g2 WHERE id = 3')" = $'3\t007\t0.1234567890123\t1099511627776' ]
  ndb-sql -e "UPDATE g SET day = iif(id = 1, '2024-02-01', '2024-01-31'), s = iif(id = 1, 'B', 'a')"
  [ "$(value "SELECT strftime('%d', day) AS day FROM g ORDER BY CAST(day AS DATETIME)")" = '31 01' ]
  [ "$(value 'SELECT s AS d FROM g WHERE day IS NOT NULL ORDER BY d COLLATE NOCASE')" = 'a B' ]
}

@test "zero is a TIME, zeros at the end ask for digits, and a UNION widens exact columns" {
  ndb-sql -e "CREATE TABLE z (id INT PRIMARY KEY, h TIME, d DECIMAL(4,2), f DOUBLE); INSERT INTO z VALUES (1, '01:30:00', 3, 1.2345), (2, NULL, 3, 1000)"
  [ "$(value 'SELECT sum(coalesce(h, 0)), sum(ALL d) FROM z')" = $'01:30:00\t6.00' ]
  [ "$(value 'SELECT 1.0000 / d, (0.50 + 0.5) / d FROM z WHERE id = 1')" = $'0.33333333\t0.333333' ]
  ndb-sql -e 'CREATE TABLE z2 AS SELECT id, d FROM z UNION ALL SELECT id + 2, f FROM z'
  [ "$(value 'SELECT d FROM z2 WHERE id > 2 ORDER BY id')" = '1.2345 1000.0000' ]
  ndb-sql -e 'CREATE TABLE z3 AS SELECT id FROM z UNION SELECT 3000000000'
  [ "$(value 'SELECT max(id) FROM z3')" = 3000000000 ]
}

@test "a cast to a time has the digits that it names; an order costs no digits" {
  [ "$(value "SELECT CAST('2024-1-5' AS DATE), CAST('2024-01-01 23:59:59.9996' AS DATE), CAST('2024-01-01 23:59:59.9996' AS DATETIME(0)),
    CAST('10:00:00.66' AS TIME(1))")" = $'2024-01-05\t2024-01-01\t2024-01-01 23:59:59\t10:00:00.6' ]
  ndb-sql -e 'CREATE TABLE o (id INT PRIMARY KEY, d DECIMAL(30,2)); INSERT INTO o VALUES (1, 0)' \
    -e 'INSERT INTO o SELECT 2, iif(id = 1, 12345678901234567.89, 0) FROM o ORDER BY id'
  ndb-sql -e 'INSERT INTO o SELECT 3, 999999999999999 + 0.01 UNION SELECT 4, iif(1, 123456789.01 * 123456789.01, 0)'
  [ "$(value 'SELECT d FROM o WHERE id > 1 ORDER BY id')" = '12345678901234567.89 999999999999999.01 15241578752659656.78' ]
  [ "$(value "SELECT CAST('1960-01-01 10:00:00.5' AS DATETIME(0))")" = '1960-01-01 10:00:00' ]
}

@test "a column cuts the fractions of a second that it has no digits for, as in MariaDB" {
  ndb-sql -e "CREATE TABLE cut (id INT PRIMARY KEY, at DATETIME DEFAULT '2024-12-31 23:59:59.9', fine DATETIME(6), t TIME(1));
    INSERT INTO cut VALUES (1, '2024-12-31 23:59:59.9', '2024-12-31 23:59:59.9999999', '-01:02:03.99');
    INSERT INTO cut (id, fine, t) SELECT 2, fine, t - '00:00:00.09' FROM cut;
    INSERT INTO cut SELECT 3, fine, fine, t FROM cut WHERE id = 1"
  [ "$(value 'SELECT DISTINCT at, fine, t FROM cut')" = $'2024-12-31 23:59:59\t2024-12-31 23:59:59.999999\t-01:02:03.9' ]
  ndb-sql -e 'CREATE INDEX at ON cut (at)'
  [ "$(value "SELECT count(*) FROM cut WHERE at < '2024-12-31 23:59:59.1'")" = 3 ]
  [ "$(value "SELECT count(*) FROM cut WHERE at >= '2024-12-31 23:59:59.1'")" = 0 ]
}

@test "a column of nothing but NULL fits any type" {
  ndb-sql -e "CREATE TABLE nu (id INT PRIMARY KEY, at DATETIME); INSERT INTO nu VALUES (1, '2024-02-01')"
  [ "$(value "WITH a AS (SELECT NULL AS e), b AS (SELECT * FROM a UNION ALL SELECT at FROM nu) SELECT count(*) FROM b WHERE e <= '2024-02-01'")" = 1 ]
  [ "$(value 'WITH p AS (SELECT NULL AS since) SELECT id FROM nu, p WHERE since IS NULL OR at > since')" = 1 ]
}

@test "a half second is cut before 1970, too; the key of a FULL JOIN has the types of both sides" {
  ndb-sql -e "CREATE TABLE old (id INT PRIMARY KEY, at DATETIME, u BIGINT UNSIGNED); INSERT INTO old VALUES (1, CAST('1960-01-01 10:00:00.5' AS DATETIME), 7)"
  [ "$(value 'SELECT at FROM old')" = '1960-01-01 10:00:00' ]
  [ "$(value 'SELECT u / x FROM (SELECT id AS x FROM old) RIGHT JOIN (SELECT 2.5 AS x) USING (x), old')" = 2.8000 ]
  [ "$(value 'SELECT u / old.id FROM old RIGHT JOIN (SELECT 1.0 AS id) USING (id)')" = 7 ]
}

@test "a cast compares as SQLite's does; a temporary table rounds no integer; a subquery sees the outer column" {
  ndb-sql -e 'CREATE TABLE ca (id INT PRIMARY KEY, d DECIMAL(10,2), u BIGINT UNSIGNED); INSERT INTO ca VALUES (10, 10, 10000000000000000001)'
  [ "$(value "SELECT id FROM ca WHERE CAST(d AS REAL) > '5' AND CAST(d AS INTEGER) IN ('10')")" = 10 ]
  refused 'before an outer column' 'SELECT id FROM ca WHERE id IN (SELECT d FROM (SELECT 1) WHERE d > 5)'
  [ "$(value 'SELECT id FROM ca WHERE id IN (SELECT d FROM (SELECT 1) WHERE ca.d > 5)')" = 10 ]
  [ "$(value 'SELECT (SELECT count(*) FROM (SELECT id UNION ALL SELECT d) WHERE id = 10) FROM ca')" = 2 ]
  [ "$(value 'SELECT CAST(u AS BINARY) = CAST(u + 1 AS BINARY) FROM ca')" = 0 ]
  refused 'is no type' 'SELECT CAST(d AS) FROM ca'
  refused '' 'CREATE TEMP TABLE i (v BIGINT); INSERT INTO i SELECT u FROM ca'
}

@test "a DECIMAL reaches a BIGINT with all digits; a recursive query begins with the types of its first part" {
  ndb-sql -e "CREATE TABLE re (id INT PRIMARY KEY, d DECIMAL(30,2), b BIGINT, day DATE, h TIME);
    INSERT INTO re VALUES (1, 9007199254740993, 0, '2024-01-01', '01:00:00'); UPDATE re SET b = d"
  [ "$(value 'SELECT b FROM re')" = 9007199254740993 ]
  refused 'out of the range' 'UPDATE re SET b = d / 2'
  [ "$(value 'WITH RECURSIVE r(x) AS (SELECT day FROM re UNION ALL SELECT x + h FROM r, re LIMIT 3) SELECT max(x) FROM r')" = '2024-01-01 02:00:00' ]
  refused RANGE "SELECT sum(b) OVER (ORDER BY d RANGE '100' PRECEDING) FROM re"
  refused RANGE 'SELECT sum(b) OVER (ORDER BY d RANGE BETWEEN (1) PRECEDING AND CURRENT ROW) FROM re'
}
