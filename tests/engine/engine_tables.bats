#!/usr/bin/env bats
# Kinds of tables, columns and plans that MariaDB's own suites exercise.
load ../cli/cluster
load engine

setup_file() {
  TMPDIR=$(mktemp -d)
  export TMPDIR
  touch "$TMPDIR/#sql-temptable-1-1-0.MAI"
  start_sql
}
teardown_file() {
  stop_sql
  rm -rf "$TMPDIR"
}
setup() { new_database; }
teardown() { close_session; }

# plan_of SELECT: the key, and the column Extra.
plan_of() { on 1 "EXPLAIN $1" | cut -f 6,10 | tr '\t' ' '; }

@test "an index that has all columns of a query gives its order, at the cost of one scan" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, c INT, KEY ab (a, b));
        INSERT INTO t SELECT seq, seq % 40, -seq, 0 FROM seq_1_to_2000; ANALYZE TABLE t"
  [ "$(plan_of 'SELECT b FROM t ORDER BY a, b')" = "ab Using index" ]
  gives 1 "SELECT a, b FROM t WHERE b > -83 AND a < 2 ORDER BY a DESC, b DESC" "1 -1;1 -41;1 -81;0 -40;0 -80"
  local scans="(SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'Ndb_scans')"
  for query in "SELECT DISTINCT a FROM t" "SELECT a, MAX(b) FROM t GROUP BY a" "SELECT a FROM t GROUP BY a"; do
    gives 1 "SET @before = $scans; SELECT COUNT(*) FROM ($query) q; SELECT $scans - @before" "40;1"
  done
  gives 1 "SELECT COUNT(*) FROM t; SELECT COUNT(DISTINCT a) FROM t" "2000;40"
  [ "$(plan_of 'SELECT a FROM t FOR UPDATE')" = "NULL " ]
}

@test "groups of an indexed ENUM are complete, also with the statistics of an empty table" {
  on 1 "CREATE TABLE t (e ENUM('z','m','a'), n INT, KEY (e, n)); ANALYZE TABLE t PERSISTENT FOR ALL;
        INSERT INTO t SELECT 1 + seq % 3, seq FROM seq_1_to_90"
  gives 1 "SELECT e, MIN(n), MAX(n) FROM t GROUP BY e" "z 3 90;m 1 88;a 2 89"
  gives 1 "SELECT DISTINCT e FROM t ORDER BY e; SELECT COUNT(DISTINCT e) FROM t" "z;m;a;3"
}

@test "a temporary table belongs to its session, and takes part in its transactions" {
  on 1 "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, u VARCHAR(9) UNIQUE, n INT, body TEXT, KEY (n))"
  open_session 1
  [ "$(say "CREATE TEMPORARY TABLE w LIKE t; INSERT INTO w (u, n) VALUES ('a', 3), ('b', 1), ('c', 2);
            SELECT LAST_INSERT_ID(); SELECT id FROM w ORDER BY n DESC")" = "1;1;3;2" ]
  [[ $(say "SHOW CREATE TABLE w") == *"CREATE TEMPORARY TABLE"*"ENGINE=InnoDB AUTO_INCREMENT=4"* ]]
  [[ $(say "INSERT INTO w (u) VALUES ('a')") == *"Duplicate entry 'a' for key 'u'" ]]
  fails 1 "SELECT * FROM w" 1146
  gives 2 "SHOW TABLES" t

  [ "$(say "BEGIN; DELETE FROM w WHERE n < 3; INSERT INTO t SELECT * FROM w; ROLLBACK;
            SELECT COUNT(*) FROM w; SELECT COUNT(*) FROM t")" = "3;0" ]
  [ "$(say "BEGIN; INSERT INTO w (u) VALUES ('b') ON DUPLICATE KEY UPDATE n = 7; REPLACE INTO w VALUES (9, 'c', 8, 'x');
            INSERT INTO t SELECT * FROM w; COMMIT")" = "" ]
  gives 2 "SELECT id, u, n FROM t ORDER BY id" "1 a 3;2 b 7;9 c 8"
  [ "$(say "UPDATE w JOIN t USING (id) SET w.n = t.n + 1; ALTER TABLE w ADD m INT DEFAULT 5, RENAME v;
            SELECT n, m FROM v ORDER BY body, u; TRUNCATE v; INSERT INTO v () VALUES (); SELECT id FROM v;
            DROP TEMPORARY TABLE v")" = "4 5;8 5;9 5;1" ]
  gives 1 "CREATE TEMPORARY TABLE t ENGINE=NDB SELECT 42 AS id; SELECT * FROM t; DROP TABLE t; SELECT MAX(id) FROM t" "42;9"
  fails 1 "CREATE TEMPORARY TABLE x (a INT, b INT AUTO_INCREMENT, PRIMARY KEY (a, b)) ENGINE=NDB" 1235 AUTO_INCREMENT
}

@test "a sandbox's servers leave the temporary tables of other servers alone" {
  [ -e "$TMPDIR/#sql-temptable-1-1-0.MAI" ]
}

@test "a primary key may have a prefix" {
  on 1 "CREATE TABLE t (url TEXT, n INT, PRIMARY KEY (url(4))); INSERT INTO t VALUES ('beta one', 1), ('alpha', 2)"
  fails 2 "INSERT INTO t VALUES ('BETA two', 3)" 1062 "'BETA' for key 'PRIMARY'"
  on 2 "INSERT INTO t VALUES ('alphabet', 0) ON DUPLICATE KEY UPDATE n = 5; REPLACE INTO t VALUES ('beta two', 6)"
  gives 1 "SELECT * FROM t; SELECT n FROM t WHERE url IN ('alpha', 'beta', 'gamma')" "alpha 5;beta two 6;5"
  on 1 "UPDATE t SET url = 'gamma' WHERE url = 'alpha'; ALTER TABLE t ADD m INT"
  ndb-sql -D "$DB" -e "ALTER TABLE t ADD COLUMN k INT"
  [[ $(on 2 "SHOW CREATE TABLE t") == *'`k` int'*'PRIMARY KEY (`url`(4))'* ]]
  gives 2 "SELECT n FROM t WHERE url = 'gamma'" 5
  on 2 "ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (n); ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (url(1))"
  fails 1 "INSERT INTO t (url, n) VALUES ('g', 7)" 1062
}

@test "an AUTO_INCREMENT column that is declared NULL stores NULL, as with InnoDB" {
  for engine in InnoDB NDB; do
    on 1 "CREATE TABLE $engine (a INT AUTO_INCREMENT NULL UNIQUE, b INT) ENGINE=$engine"
    gives 1 "INSERT INTO $engine VALUES (NULL, 1), (0, 2), (NULL, 3), (7, 4); SELECT a FROM $engine ORDER BY b" \
      "NULL;2;NULL;7"
  done
}

@test "a SET may have an empty member" {
  on 1 "CREATE TABLE t (n INT PRIMARY KEY, s SET('a','','ü'), KEY (s)); INSERT INTO t SELECT seq, seq FROM seq_0_to_7"
  gives 2 "SELECT GROUP_CONCAT(s + 0 ORDER BY n) FROM t; SELECT n FROM t WHERE s = 'a,ü'" "0,1,2,3,4,5,6,7;5"
  on 1 "ALTER TABLE t MODIFY s SET('a','','ü','b'); INSERT INTO t VALUES (8, 'b')"
  gives 2 "SELECT SUM(s + 0 = n) FROM t" 9
  fails 1 "ALTER TABLE t MODIFY s SET('a','')" 1265 "column 's'"
}

@test "an ENUM or SET may have members that are longer than a row" {
  local a b
  a=$(printf 'a%.0s' {1..20000})
  b=${a//a/b}
  on 1 "CREATE TABLE e (v ENUM('x','$a','$b') DEFAULT 'x'); CREATE TABLE s (v SET('x','$a','$b'))"
  on 1 "INSERT INTO e VALUES (3), (DEFAULT); INSERT INTO s VALUES (7), (0)"
  gives 2 "SELECT v + 0, LENGTH(v) FROM e; SELECT v + 0, LENGTH(v) FROM s" "3 20000;1 1;7 40003;0 0"
}
