#!/usr/bin/env bats
# Aggregates in the data nodes, from ndb-sql and from MariaDB: when they are used, and that no result shows it.
load cluster
load ../engine/engine

setup_file() { start_sql --sql-servers=1; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

in_sqlite() { ndb-sql --format=tsv --keep-going -e "USE $DB; $1" 2>&1; }
value() { in_sqlite "$1" | tail -n +2 | tr '\t' ' ' | paste -sd ';'; }
planned() { in_sqlite "EXPLAIN QUERY PLAN $1" | grep -q "aggregated by the data nodes${2:-}"; }
not_planned() { ! planned "$1"; }
pushed() { on 1 "SHOW STATUS LIKE 'Ndb_pushed_aggregates'" | cut -f 2; }
# pushes COUNT STATEMENTS EXPECTED
pushes() {
  local before
  before=$(pushed)
  gives 1 "$2" "$3"
  [ $(($(pushed) - before)) -eq "$1" ]
}
random() { python3 "$BATS_TEST_DIRNAME/aggregates.py" "$@"; }

same_in_sqlite() {
  { echo "USE $DB;" && random sqlite rows "$1" 400; } | ndb-sql
  random sqlite queries "$1" "$2" >"$DIR/queries"
  for on in 0 1; do
    { echo "USE $DB; SET ndb_aggregate_pushdown = $on;" && cat "$DIR/queries"; } |
      ndb-sql --format=json --keep-going >"$DIR/answers$on" 2>"$DIR/errors$on" || true
  done
  diff "$DIR/answers0" "$DIR/answers1" | cut -c 1-600 | head -n 8
  cmp "$DIR/answers0" "$DIR/answers1"
  cmp "$DIR/errors0" "$DIR/errors1"
  [ "$(wc -l <"$DIR/answers1")" -gt $(($2 * 9 / 10)) ]
  [ "$({ echo "USE $DB;" && sed 's/^/EXPLAIN QUERY PLAN /' "$DIR/queries"; } | ndb-sql --keep-going |
    grep -c 'aggregated by')" -gt $(($2 / 2)) ]
}

same_in_mariadb() {
  local before
  before=$(pushed)
  random mariadb rows "$1" 400 | mariadb --no-defaults --socket="$(socket_of 1)" --default-character-set=utf8mb4 "$DB"
  for on in 0 1; do
    random mariadb queries "$1" "$2" | mariadb --no-defaults --socket="$(socket_of 1)" --default-character-set=utf8mb4 \
      --batch --verbose --force --unbuffered --init-command="SET ndb_aggregate_pushdown = $on" "$DB" >"$DIR/answers$on" 2>&1
  done
  diff -a -U 4 "$DIR/answers0" "$DIR/answers1" | head -n 60
  cmp "$DIR/answers0" "$DIR/answers1"
  [ "$(grep -ac ^ERROR "$DIR/answers1")" -lt $(($2 / 10)) ]
  [ $(($(pushed) - before)) -gt $(($2 / 4)) ]
}

@test "random aggregates give the same in ndb-sql with and without the data nodes" { same_in_sqlite "${NDB_SEED:-1}" 600; }
@test "random aggregates give the same in MariaDB with and without the data nodes" { same_in_mariadb "${NDB_SEED:-1}" 600; }
# bats test_tags=long
@test "20,000 random aggregates in ndb-sql" { same_in_sqlite 2 20000; }
# bats test_tags=long
@test "20,000 random aggregates in MariaDB" { same_in_mariadb 2 20000; }

@test "ndb-sql shows the data nodes in its plan, unless they are off or the order of rows could matter" {
  in_sqlite "CREATE TABLE t (id INT PRIMARY KEY, g INT, n INT, d DECIMAL(9,2), r DOUBLE, INDEX by_g (g));
             INSERT INTO t VALUES (1, 1, 5, 0.10, 0.1), (2, 1, 6, 0.25, 0.2), (3, NULL, NULL, NULL, NULL)"
  planned "SELECT g, count(*), avg(d) FROM t GROUP BY g HAVING sum(n) > 1 ORDER BY 2 DESC LIMIT 3"
  planned "SELECT sum(n) FROM t WHERE g > 0 AND d <> 0.1" ", using by_g"
  planned "WITH s AS (SELECT n % 2 AS odd, max(r) m FROM t GROUP BY odd) SELECT * FROM s"
  for query in "sum(r) FROM t" "n, count(*) FROM t GROUP BY g" "n, max(d) FROM t" "group_concat(n), count(*) FROM t" \
    "sum(n) FROM t WHERE n % 2" "sum(n) FROM t WHERE id = 1" "max(g) FROM t" "sum(n) OVER () FROM t"; do
    not_planned "SELECT $query"
  done
  not_planned "WITH t AS (SELECT 1 AS n) SELECT sum(n) FROM t"
  [[ $(in_sqlite "SET ndb_aggregate_pushdown = off; EXPLAIN QUERY PLAN SELECT sum(n) FROM t") != *aggregated* ]]
  [ "$(in_sqlite "SELECT * FROM (SELECT sum(n), avg(d) FROM t)" | tr '\t' ' ' | paste -sd ';')" = "sum(n) avg(d);11 0.175000" ]
  [ "$(value "SELECT count(*), sum(n) IS NULL, total(n), avg(d) IS NULL FROM t WHERE n > 9")" = "0 1 0.0 1" ]
  [ "$(value "SELECT 5, count(*) FROM t WHERE n > 9 GROUP BY 1")" = "" ]
  [ "$(value "CREATE TABLE s AS SELECT g, sum(d) AS d FROM t WHERE g = 1 GROUP BY g; SELECT g, d FROM s")" = "1 0.35" ]
}

@test "ndb-sql keeps overflows, own writes, locks and snapshots" {
  in_sqlite "CREATE TABLE t (id INT PRIMARY KEY, n BIGINT, m INT); CREATE TABLE big (id INT PRIMARY KEY, n BIGINT);
             INSERT INTO t VALUES (1, 1, 1), (2, 2, 2); INSERT INTO big VALUES (1, 9223372036854775807), (2, 1)"
  [ "$(value "SELECT avg(n) = 4611686018427387904.0 FROM big")" = 1 ]
  [[ $(in_sqlite "SELECT sum(n) FROM big") == *"integer overflow"* ]]
  [ "$(value "BEGIN; INSERT INTO t VALUES (3, 4, 4); DELETE FROM t WHERE id = 1; SELECT sum(n) FROM t; ROLLBACK")" = 6 ]
  [[ $(in_sqlite "BEGIN IMMEDIATE; EXPLAIN QUERY PLAN SELECT sum(n) FROM t") != *aggregated* ]]
  coproc SQL { exec ndb-sql --format=tsv 3>&-; }
  local header sum to=${SQL[1]} from=${SQL[0]} pid=$SQL_PID
  echo "USE $DB; START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT 1;" >&"$to"
  read -r -t 120 -u "$from" header && read -r -t 120 -u "$from" sum
  on 1 "UPDATE t SET m = m + 10"
  echo "SELECT sum(m) FROM t;" >&"$to"
  read -r -t 120 -u "$from" header && read -r -t 120 -u "$from" sum
  exec {to}>&-
  wait "$pid"
  [ "$header $sum" = "sum(m) 3" ]
  [ "$(value "SELECT sum(m) FROM t")" = 23 ]
}

@test "MariaDB shows the engine in EXPLAIN, and reads the rows where their order, locks or own writes matter" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(5), n INT, r DOUBLE, day DATE); SET sql_mode = '';
        INSERT INTO t VALUES (1, 'b', 1, 0.5, '2026-00-00'), (2, 'B', 2, 1, '2020-01-01'), (3, 'a', 4, 1, NULL)"
  [[ $(on 1 "EXPLAIN SELECT n, count(*) FROM t GROUP BY n") == *"Storage engine handles GROUP BY"* ]]
  [[ $(on 1 "SET ndb_aggregate_pushdown = OFF; EXPLAIN SELECT sum(n) FROM t") != *"Storage engine"* ]]
  pushes 0 "SELECT s, sum(n), avg(n) * 3 FROM t WHERE id > 1 GROUP BY s DESC" "B 2 6.0000;a 4 12.0000"
  pushes 1 "SELECT s, sum(n), avg(n) FROM t WHERE id > 1 GROUP BY s DESC" "B 2 2.0000;a 4 4.0000"
  pushes 2 "PREPARE q FROM 'SELECT sum(n) FROM t WHERE n > ?'; EXECUTE q USING 1; EXECUTE q USING 9" "6;NULL"
  pushes 0 "SELECT s, sum(n) FROM t GROUP BY s" "a 4;b 3"
  pushes 1 "SELECT n, count(*) FROM t GROUP BY n LIMIT 1, 1; SELECT found_rows()" "2 1;2"
  pushes 1 "SELECT * FROM (SELECT count(*), max(id), sum(n) FROM t) q" "3 3 7"
  pushes 0 "SELECT max(s) FROM t" b
  pushes 0 "SELECT max(day) FROM t" 2026-00-00
  pushes 0 "SELECT sum(r) FROM t" 2.5
  pushes 0 "SELECT n, sum(n) FROM t GROUP BY n WITH ROLLUP" "1 1;2 2;4 4;NULL 7"
  pushes 0 "SELECT sum(n) FROM t FOR UPDATE" 7
  pushes 1 "BEGIN; DELETE FROM t WHERE id = 3; SELECT sum(n) FROM t; ROLLBACK; SELECT sum(n) FROM t" "3;7"
  pushes 0 "CREATE TABLE u SELECT n, max(r) AS r FROM t GROUP BY n HAVING r = 1; SELECT * FROM u" "2 1;4 1"
}

@test "an expression sees as many digits of an average as MariaDB's own plan gives it" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, k INT, n INT, KEY (k)); INSERT INTO t SELECT seq, seq % 7, seq % 11 FROM seq_1_to_200"
  for hint in FORCE IGNORE; do
    query="SELECT k, avg(n) * 1000 FROM t $hint INDEX (k) WHERE k > 2 GROUP BY k ORDER BY count(*), k"
    diff <(on 1 "$query") <(on 1 "SET ndb_aggregate_pushdown = OFF; $query")
  done
}

@test "columns on disk are filtered, grouped and added up" {
  in_sqlite "CREATE TABLE t (id INT PRIMARY KEY, k INT, g VARBINARY(200), d DECIMAL(9,2), INDEX (k)) STORAGE DISK"
  on 1 "INSERT INTO t SELECT seq, seq % 10, repeat(seq % 3, 200), seq / 100 FROM seq_1_to_3000"
  for where in "d > 1" "k BETWEEN 2 AND 4"; do
    query="SELECT hex(substr(g, 1, 1)), count(*), sum(d), max(k) FROM t WHERE $where GROUP BY g"
    expected=$(on 1 "SET ndb_aggregate_pushdown = OFF; $query" | tr '\t' ' ' | paste -sd ';')
    pushes 1 "$query" "$expected"
    [ "$(value "$query")" = "$expected" ]
  done
}

@test "many groups arrive in several answers, and too many take the old path" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, g VARCHAR(40), n INT);
        INSERT INTO t SELECT seq, md5(seq % 15000), seq FROM seq_1_to_30000"
  query="SELECT count(*), sum(c), max(c), sum(s) FROM (SELECT g, count(*) AS c, sum(n) AS s FROM t GROUP BY g) q"
  pushes 1 "$query" "15000 30000 2 450015000"
  pushes 0 "SET tmp_memory_table_size = 100000; $query" "15000 30000 2 450015000"
  planned "$query"
  [ "$(value "$query")" = "15000 30000 2 450015000" ]
}
