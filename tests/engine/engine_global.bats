#!/usr/bin/env bats
# Look-ups that ask few fragments: global indexes, and PARTITION BY KEY. The tables have eight fragments.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql --sql-servers=2 --set='ThreadConfig=ldm={count=4}'; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() {
  stop_traffic
  close_session
  [ ! -d "$DIR/second" ] || ndb-sandbox destroy --dir="$DIR/second"
}

GLOBAL="COMMENT 'NDB_INDEX=GLOBAL'"
FILL="INSERT INTO t (id, v) SELECT seq, seq FROM seq_1_to_300"

scans() { ndb-sql --format=csv -e "SELECT sum(val) FROM ndbinfo.counters WHERE counter_name = 'FRAGMENT_SCANS'" | tail -n 1 | tr -d '\r'; }
sql() { ndb-sql --database="$DB" --format=tsv -e "$1"; }
# asks FRAGMENTS QUERY CLIENT..: for each of a hundred values of %g. The rounding hides the scans for statistics.
asks() {
  local before asked
  before=$(scans)
  "${@:3}" "$(seq -f "$2;" 100)" >/dev/null
  asked=$((($(scans) - before) / 100))
  [ "$asked" -eq "$1" ] || { echo "$2 asks $asked fragments, not $1" && false; }
}
# finds_all: a look-up of each value finds the rows that a scan finds.
finds_all() {
  diff <(sql "SELECT v, id FROM t ORDER BY +v, id" | grep -v id) \
    <(sql "$(seq -f 'SELECT v, id FROM t WHERE v = %g ORDER BY id;' 300)" | grep -v id)
  asks 1 "SELECT * FROM t WHERE v = -%g" sql
}

@test "a global index gives InnoDB's answers" {
  for level in 'READ UNCOMMITTED' 'READ COMMITTED' 'REPEATABLE READ' SERIALIZABLE; do
    queries="SELECT id FROM t WHERE n = 7 ORDER BY id; SELECT id FROM t WHERE n <=> NULL ORDER BY id;
      SELECT id FROM t WHERE n IN (3, 7, 500) ORDER BY id; SELECT n FROM t WHERE n > 45 ORDER BY n DESC LIMIT 5;
      SELECT count(*), max(n) FROM t WHERE word = 'E3 '; SELECT id FROM t WHERE word = 'e2' AND n IS NULL ORDER BY id;
      SELECT n FROM t WHERE word = 'e3' AND n > 10 ORDER BY n LIMIT 3; SELECT id FROM t WHERE body = repeat('9', 40000) ORDER BY id;
      SELECT p.id, t.id FROM p LEFT JOIN t FORCE INDEX (n) ON t.n = p.id WHERE p.id < 9 ORDER BY 1, 2;"
    echo "SET SESSION TRANSACTION ISOLATION LEVEL $level; BEGIN; $queries
      UPDATE t SET n = 7, word = 'e3' WHERE n = 3; UPDATE t SET id = id + 1000 WHERE id = 57; SAVEPOINT s;
      DELETE FROM t WHERE n = 7; ROLLBACK TO s; DELETE FROM p WHERE id = ${#level} % 7 + 1;
      REPLACE INTO t VALUES (${#level}, 7, 'É3', repeat('9', 40000));
      INSERT INTO t VALUES (7, 7, '', '');
      $queries COMMIT; $queries"
  done >"$DIR/levels"
  like innodb <<END
SET NAMES utf8mb4; CREATE TABLE p (id INT PRIMARY KEY) SELECT seq id FROM seq_0_to_49;
CREATE TABLE t (id INT PRIMARY KEY, n INT, word VARCHAR(9) COLLATE utf8mb4_unicode_ci, body TEXT, KEY (n) $GLOBAL,
  KEY (word DESC, n) $GLOBAL, KEY (body(5)) $GLOBAL, FOREIGN KEY (n) REFERENCES p (id) ON DELETE SET NULL);
INSERT INTO t SELECT seq, nullif(seq % 50, 2), concat('é', seq % 20), repeat(seq, if(seq = 9, 40000, 3)) FROM seq_1_to_150;
$(cat "$DIR/levels")
END
  [ "$(grep ERROR "$DIR/innodb" | grep -vc 1062)" -eq 0 ]
}

@test "a column of any type can lead a global index, follow in one, and be the table's key" {
  for type in TINYINT 'MEDIUMINT UNSIGNED' FLOAT DOUBLE 'DECIMAL(20,3)' 'BIT(9)' 'TIME(3)' DATE 'DATETIME(6)' "ENUM('7','101')" \
    'BINARY(5)' 'VARBINARY(5)' 'CHAR(5) CHARSET latin1' 'VARCHAR(5) COLLATE utf8mb4_'{bin,unicode_520_ci}; do
    prefix='' value=101
    [[ $type != *BINARY* && $type != *CHAR* ]] || prefix='(2)'
    [[ $type != ENUM* ]] || value=2
    gives 1 "CREATE OR REPLACE TABLE t (k $type PRIMARY KEY, a $type, b $type, KEY g (a DESC, b$prefix) $GLOBAL, KEY h (b$prefix DESC) $GLOBAL);
      INSERT INTO t VALUES ($value, $value, $value);
      SELECT count(*) FROM t x STRAIGHT_JOIN t y FORCE INDEX (g) ON y.a = x.k AND y.b = x.k STRAIGHT_JOIN t z FORCE INDEX (h) ON z.b = x.k" 1
  done
}

@test "an index becomes global and local again beside writers" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, v INT, KEY v (v)); $FILL"
  asks 8 "SELECT * FROM t WHERE v = %g" on 2
  changes() { for _ in {1..20}; do echo "REPLACE INTO t VALUES ($((RANDOM % 200 + 101)), $((RANDOM % 200 + 101))); SELECT 1//"; done; }
  TRAFFIC=()
  traffic first 1 changes
  traffic_goes_on
  on 1 "ALTER TABLE t DROP KEY v, ADD KEY v (v) $GLOBAL, LOCK = NONE"
  traffic_goes_on
  stop_traffic
  wait "${TRAFFIC[@]}"
  diff /dev/null "$DIR/$DB.first.err"
  finds_all
  asks 2 "SELECT * FROM t WHERE v = %g" on 2
  asks 2 "SELECT b.* FROM t a JOIN t b ON b.v = a.v WHERE a.id IN (%g, 0)" on 2
  asks 8 "SET ndb_shortcuts = OFF; SELECT * FROM t WHERE v = %g" on 2
  open_session 2
  [ "$(say "SET innodb_snapshot_isolation = OFF; BEGIN; SELECT id FROM t WHERE v = 5")" = 5 ]
  on 1 "UPDATE t SET v = 6 WHERE v = 5"
  [ "$(say "SELECT id FROM t WHERE v = 5; SELECT id FROM t WHERE v = 6 ORDER BY id FOR UPDATE; COMMIT")" = '5;5;6' ]
  on 2 "ALTER TABLE t DROP KEY v, ADD KEY v (v), ALGORITHM = INSTANT"
  asks 8 "SELECT * FROM t WHERE v = %g" on 1
}

@test "ndb-sql and MariaDB read each other's global indexes, also those of keys" {
  sql "CREATE TABLE t (id INT, v INT); CREATE INDEX v ON t (v) $GLOBAL"
  until_true on 1 "$FILL"
  [[ $(on 1 "SHOW CREATE TABLE t") == *"$GLOBAL"* ]]
  finds_all
  sql "DROP INDEX v"
  on 1 "CREATE TABLE u (v INT, id INT, PRIMARY KEY (v, id) COMMENT 'by order, ndb_index=global') SELECT v, id FROM t"
  [[ $(sql "SHOW CREATE TABLE u") == *"$GLOBAL"* ]]
  asks 2 "SELECT * FROM u WHERE v = %g" sql
  fails 1 "CREATE INDEX w ON u (id) COMMENT 'NDB_INDEX=GLOBE'" 1005 "GLOBAL or LOCAL"
  run sql "CREATE INDEX w ON u (id) COMMENT 'NDB_INDEX='"
  [[ $status -eq 1 && $output == *"GLOBAL or LOCAL"* ]]
}

@test "PARTITION BY KEY changes beside the writers of the same server" {
  on 1 "CREATE TABLE t (id INT, v INT, PRIMARY KEY (id, v), KEY (v)); $FILL"
  hold_up_jobs
  begin 1 "ALTER TABLE t LOCK = NONE PARTITION BY KEY (v)"
  until_true job_waits
  on 1 "SET lock_wait_timeout = 0; INSERT INTO t VALUES (1001, 1)"
  on 2 "INSERT INTO t VALUES (1000, 1)"
  release_jobs
  outcome
  [ "$OUTCOME" = '' ]
  asks 1 "SELECT * FROM t WHERE v = %g" on 2
  on 2 "ALTER ONLINE TABLE t REMOVE PARTITIONING"
  [[ $(on 1 "SHOW CREATE TABLE t") != *PARTITION* ]]
  asks 8 "SELECT * FROM t WHERE v = %g" on 1
  sql "ALTER TABLE t PARTITION BY KEY (id)"
  asks 1 "SELECT * FROM t WHERE id = %g" sql
  until_true gives 1 "SELECT id FROM t WHERE v = 1 ORDER BY id" '1;1000;1001'
  asks 1 "SELECT * FROM t WHERE id = %g" on 1
}

@test "a global index follows rebuilds, copies, a reorganisation, a second cluster and a restore" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, v INT); $FILL"
  for change in "ALTER TABLE t ADD w INT, ADD KEY (v, w) $GLOBAL" "TRUNCATE t; $FILL" "ALTER TABLE t MODIFY v BIGINT, DROP PRIMARY KEY" \
    "ALTER TABLE t ADD PRIMARY KEY (id), ALGORITHM = COPY" "ALTER TABLE t RENAME COLUMN id TO n; ALTER TABLE t CHANGE n id INT"; do
    on 1 "$change; SET ndb_durable = ON; UPDATE t SET v = v DIV 2 + 1 WHERE id > 100"
    finds_all
  done
  rows=$(sql "SELECT * FROM t ORDER BY id")
  ndb-sandbox start --dir="$DIR/second" --nodes=2 3>&-
  second=$(eval "$(ndb-sandbox env --dir="$DIR/second")" && echo "$NDB_CONNECTSTRING")
  ndb-changes --definitions --from=oldest --table="$DB.t" | ndb-apply -c "$second"
  ndb-mgm backup start --wait --to="$DIR/backups"
  export NDB_CONNECTSTRING=$second
  finds_all
  [ "$(sql "SELECT * FROM t ORDER BY id")" = "$rows" ]
  sql "DROP TABLE t"
  ndb-restore "$DIR/backups" --include-databases="$DB"
  ndb-sandbox add --dir="$DIR/second" --nodes=2 3>&-
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --table="$DB.t" --wait
  finds_all
  [ "$(sql "SELECT * FROM t ORDER BY id")" = "$rows" ]
}
