#!/usr/bin/env bats
# Whichever program has defined a table, MariaDB and ndb-sql read, write and alter it, and ndb-import fills it.
# The last test grows the cluster.
load ../cli/cluster
load engine
load engine_beside

setup_file() {
  start_sql
  mkdir "$DIR/replicated"
  tar -C "$DIR" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backups.tar.xz"
  tar -C "$DIR/replicated" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backup-replicated.tar.xz"
  mv "$DIR/changed/expected" "$DIR"
  mv "$DIR"/replicated/expected/* "$DIR/expected"
  ndb-restore "$DIR/changed"
  ndb-restore "$DIR/replicated"
}
teardown_file() {
  if [ -d "$DIR/source" ]; then ndb-sandbox destroy --dir="$DIR/source"; fi
  stop_sql
}
setup() { new_database; }

# Both print rows as `gives` expects them.
by_mariadb() { on 1 "$1" >"$DIR/rows" && tr '\t' ' ' <"$DIR/rows" | paste -sd ';'; }
by_ndb_sql() { ndb-sql --database="$DB" --format=tsv -e "$1" >"$DIR/rows" && tail -n +2 "$DIR/rows" | tr '\t' ' ' | paste -sd ';'; }
both_give() { until_true gives 2 "$1" "$2" && diff <(by_ndb_sql "$1") - <<<"$2"; }
definition() { by_ndb_sql "SHOW CREATE TABLE $1" | sed 's/, /\n/g; s/))/)\n)/' | sort; }
keys() { by_mariadb "SELECT index_name, index_type, GROUP_CONCAT(column_name ORDER BY seq_in_index) FROM information_schema.statistics
  WHERE table_schema = '$DB' AND table_name = '$1' GROUP BY 1, 2 ORDER BY 1"; }
native_tables() { python3 "$BATS_TEST_DIRNAME/native_tables.py" "$DIR/expected" "$@" 3>&-; }

# like_orders NAME: the statement for a table with the keys of the native table "orders".
like_orders() {
  echo "CREATE TABLE $1 (item VARCHAR(40), customer INT, qty INT, price DECIMAL(10,2), order_no INT, code CHAR(7) NOT NULL,
    placed DATETIME, line INT, PRIMARY KEY (customer, order_no, line) USING BTREE, UNIQUE code (code) USING BTREE, KEY (item))"
}

# serves TABLE FRONT-END..: each writes to the table and alters it, and both see the result.
serves() {
  local t=$1 by columns=customer,order_no,line,code,qty,item,price,placed rest="'tea', 1, '2020-01-01 00:00:00'"
  for by in "${@:2}"; do
    $by "INSERT INTO $t ($columns) VALUES (900, 1, 1, 'Z1', 1, $rest), (900, 2, 1, 'Z2', 2, $rest)"
    ndb-import --table="$DB.$t" --columns=$columns <<<'900,3,1,Z3,3,tea,1,2020-01-01 00:00:00'
    $by "ALTER TABLE $t ADD $by INT DEFAULT 7, ALGORITHM = INSTANT"
    $by "UPDATE $t SET qty = qty + $by WHERE code = 'Z2'"
    both_give "SELECT code, qty, $by FROM $t WHERE customer = 900 AND order_no > 1 ORDER BY order_no" 'Z2 9 7;Z3 3 7'
    if [ -n "${REBUILDS:-}" ]; then $by "ALTER TABLE $t MODIFY $by BIGINT, ADD INDEX $by ($by)"; fi
    fails 2 "UPDATE $t SET code = 'Z1' WHERE code = 'Z3'" 1062 "'code'"
    both_give "SELECT order_no FROM $t WHERE code BETWEEN 'Z1' AND 'Z2' ORDER BY code DESC" '2;1'
    $by "DELETE FROM $t WHERE customer = 900"
  done
}

@test "tables of MariaDB, ndb-sql and NDB Cluster" {
  by_mariadb "$(like_orders m)"
  by_ndb_sql "$(like_orders s)"
  ndb-restore --table=shop.orders --rename="shop.orders:$DB.n" "$DIR/compressed"
  [ "$(keys s)" = "$(keys m)" ]
  for t in m s n; do serves $t by_mariadb by_ndb_sql; done
}

# bats test_tags=long
@test "the same tables, and their copies by ndb-apply and from a backup, also after rebuilds" {
  local t source
  source=$(ndb-sandbox start --dir="$DIR/source" --nodes=1 --sql-servers=1 --format=json | jq -er .connectstring)
  (
    eval "$(ndb-sandbox env --dir="$DIR/source")"
    new_database
    by_mariadb "$(like_orders m)"
    by_ndb_sql "$(like_orders s)"
    ndb-restore --password-file=<(echo shop-Secret_42) --table=shop.orders --rename="shop.orders:$DB.n" "$DIR/encrypted"
    ndb-mgm backup start --wait --to="$DIR/own"
  )
  ndb-changes -c "$source" --definitions | ndb-apply
  for t in m s n; do
    ndb-restore --table="$DB.$t" --rename="$DB.$t:$DB.restored_$t" "$DIR/own"
    [ "$(by_mariadb "SELECT * FROM $t ORDER BY code")" = "$(by_mariadb "SELECT * FROM restored_$t ORDER BY code")" ]
    REBUILDS=1 serves $t by_mariadb by_ndb_sql
    REBUILDS=1 serves restored_$t by_ndb_sql by_mariadb
  done
}

@test "an ALTER TABLE through MariaDB leaves the rest of another program's definition as it is" {
  local t before long
  long=$(printf 'i%.0s' {1..70})
  by_ndb_sql "CREATE TABLE bytes (k VARCHAR(1000) PRIMARY KEY, n INT AUTO_INCREMENT, c CHAR(3), v VARCHAR(9), body TEXT, j JSON,
      l TEXT CHARSET latin1, e ENUM('é', '😀'), d DATE DEFAULT CURRENT_DATE, UNIQUE $long (v) USING BTREE, KEY \"😀\" (c),
      KEY \"primary\" (body(5))) CHARSET NONE;
    CREATE TABLE keyless (a INT COMMENT 'é');
    CREATE TABLE wide (id INT PRIMARY KEY $(printf ', c%s VARCHAR(255)' {1..115})) CHARSET NONE"
  for t in bytes keyless wide shop.{strings,docs,notes,orders,times}; do
    before=$(definition $t)
    by_mariadb "ALTER TABLE $t COMMENT '', ALGORITHM = INSTANT"
    diff <(definition $t) - <<<"$before"
  done
  by_mariadb "INSERT INTO bytes (k, n, v, e) VALUES ('a', 1, 'é', '😀'); INSERT INTO wide (id, c115) VALUES (1, 'é')"
  both_give "SELECT k, e, c115 FROM bytes, wide WHERE v = 'é'" 'a 😀 é'
}

@test "the comments of indexes outlast the changes of either front end" {
  comments() { by_mariadb "SELECT index_name, index_comment FROM information_schema.statistics
    WHERE table_schema = '$DB' AND table_name = '$1' ORDER BY 1"; }
  for by in by_ndb_sql by_mariadb; do
    $by "CREATE TABLE $by (a INT, b INT, c INT, PRIMARY KEY (a) COMMENT 'first', UNIQUE (b) COMMENT 'Zoë''s',
           KEY (c) COMMENT 'far NDB_INDEX=GLOBAL', KEY d (c) COMMENT 'gone')"
    by_ndb_sql "ALTER TABLE $by ADD e INT; DROP INDEX d ON $by; CREATE INDEX d ON $by (e); CREATE INDEX e ON $by (e) COMMENT 'new'"
    diff <(comments $by) - <<<"b Zoë's;c far NDB_INDEX=GLOBAL;d ;e new;PRIMARY first"
    by_mariadb "ALTER TABLE $by RENAME INDEX e TO f"
    by_ndb_sql "CREATE TABLE like_$by LIKE $by"
    diff <(comments like_$by) - <<<"b Zoë's;c far NDB_INDEX=GLOBAL;d ;f new;PRIMARY first"
  done
  ndb-sql --database="$DB" -e "CREATE TABLE odd (a INT, KEY x (a) COMMENT '😀', KEY y (a) COMMENT '$(printf %01025d 0)')" 2>&1 |
    grep "index 'y' is too long"
  both_give "SELECT count(*) FROM odd" 0
}

@test "a rebuild widens rows that had just fitted, beside a writer of such rows" {
  rows() { by_mariadb "SELECT count(*), sum(n), sum(crc32(body)), sum(crc32(more)) FROM $1 WHERE body LIKE 'x%'"; }
  parts() { ndb-reorg plan --table="$DB.t\$side" --format=json | jq '[.. | .rows? // empty][0]'; }
  each() { by_mariadb "${1//@/t}; ${1//@/model}"; }
  by_mariadb "CREATE TABLE t (id INT PRIMARY KEY, n TINYINT, m TINYINT, u INT UNIQUE, body TEXT, more BLOB, KEY (body(9)));
              CREATE TABLE model ENGINE = InnoDB SELECT * FROM t; ALTER TABLE model ADD PRIMARY KEY (id)"
  fill="SELECT seq, 1, 1, seq, repeat('x', seq), repeat('y', seq % 2 * 99) FROM seq_29850_to_30005"
  each "INSERT INTO @ $fill"
  by_mariadb "ALTER TABLE t MODIFY n BIGINT, ALGORITHM = INPLACE, LOCK = NONE"
  [ "$(rows t)" = "$(rows model)" ]

  hold_up_jobs
  by_ndb_sql "ALTER TABLE t NOWAIT MODIFY m DECIMAL(60)"
  until_true job_waits
  ndb-reorg pause
  release_jobs
  each "REPLACE INTO @ $fill; REPLACE INTO @ $fill; BEGIN; DELETE FROM @ WHERE id % 3 = 0; INSERT IGNORE INTO @ $fill;
        UPDATE @ SET n = n + 1; UPDATE @ SET body = concat(body, 'z') WHERE id % 5 = 0; COMMIT"
  ndb-reorg resume
  ndb-reorg wait
  [ "$(rows t)" = "$(rows model)" ]
  [ "$(parts)" -gt 0 ]
  by_mariadb "DELETE FROM t WHERE n > 0"
  [ "$(parts)" = 0 ]
}

@test "an index belongs to a key only while it has the key's columns" {
  by_mariadb 'CREATE TABLE t (a INT PRIMARY KEY, b INT NOT NULL, c INT, UNIQUE u (c)); INSERT INTO t VALUES (1, 2, 3), (2, 1, 4)'
  by_ndb_sql 'ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (b), DROP INDEX u, DROP c;
    CREATE TABLE turned (a INT, b INT, PRIMARY KEY (a, b), INDEX "PRIMARY" (b, a)); INSERT INTO turned VALUES (1, 2)'
  both_give 'SELECT * FROM t WHERE a = 1' '1 2'
  both_give 'SELECT * FROM turned WHERE a = 1 AND b = 2' '1 2'
  [[ $(keys turned) == 'PRIMARY HASH a,b;PRIMARY_'*' BTREE b,a' ]]
}

@test "every default from ndb-sql keeps its value in MariaDB" {
  local n=0 columns='' column
  while read -r column; do columns+=", c$((n += 1)) $column"; done <<'COLUMNS'
YEAR DEFAULT 0
YEAR DEFAULT '1901'
BIT(64) DEFAULT '18446744073709551615'
BIT(8) DEFAULT ' +1'
BIGINT DEFAULT '-9223372036854775808'
BOOL DEFAULT TRUE
FLOAT DEFAULT '3.4028235e38'
FLOAT DEFAULT 0.1
DOUBLE DEFAULT 5e-324
DOUBLE DEFAULT '-1.7976931348623157e308'
DECIMAL(65,30) DEFAULT '1.5e-29'
DECIMAL(4,2) DEFAULT 1.005
DATE DEFAULT '2020-00-1'
DATE DEFAULT '0001-1-1'
TIME DEFAULT '-1:2:3.6'
DATETIME(1) DEFAULT '2020-12-31T23:59:59.96'
DATETIME DEFAULT 0
TIMESTAMP DEFAULT '2020-06-01T12:00:00Z'
TIMESTAMP NOT NULL DEFAULT '1970-01-01'
CHAR(9) DEFAULT '😀 '
VARCHAR(19) DEFAULT 'a\''"%\_😀 '
VARCHAR(9) CHARSET latin1 DEFAULT '€é\n'
VARCHAR(9) CHARSET NONE DEFAULT x'610062' COMMENT '😀'
TEXT DEFAULT 'é😀\'
TEXT CHARSET latin1 DEFAULT 'é\'''
BINARY(4) DEFAULT 'é'
BLOB DEFAULT x'005c'
BLOB DEFAULT 'a value of more than eight bytes'
VARBINARY(2) DEFAULT ''
ENUM('2', '1', '0') DEFAULT '1'
ENUM('😀', '😁') COLLATE utf8mb4_bin DEFAULT '😁'
SET('a', '\', 'é') CHARSET latin1 DEFAULT 'é,\'
JSON DEFAULT '{"a": "\"😀"}'
COLUMNS
  by_ndb_sql "CREATE TABLE t (id INT PRIMARY KEY $columns); INSERT INTO t (id) VALUES (1)"
  by_mariadb "SET NAMES latin1, time_zone = '+05:00'; INSERT INTO t (id) VALUES (2); ALTER TABLE t COMMENT 'altered'"
  on 2 'INSERT INTO t (id) VALUES (3)'
  by_ndb_sql 'INSERT INTO t (id) VALUES (4)'
  ndb-sql --format=json -e "SELECT * FROM $DB.t" | jq -c '.rows[] | del(.id)' | uniq -c | tee "$DIR/rows"
  grep -q '^ *4 ' "$DIR/rows"
}

@test "a default that MariaDB cannot hold fails only the inserts that need it" {
  by_ndb_sql "CREATE TABLE t (ts TIMESTAMP DEFAULT '2200-01-01', d DATE DEFAULT CURRENT_DATE, t TIME DEFAULT CURRENT_TIME)"
  gives 1 'SET timestamp = 90000, time_zone = "+00:00"; INSERT INTO t (ts) VALUES (NULL); SELECT * FROM t' 'NULL 1970-01-02 01:00:00'
  fails 1 'INSERT INTO t () VALUES ()' 1292
}

@test "a TIMESTAMP without a default does not take the present time" {
  by_ndb_sql "CREATE TABLE t (n INT, ts TIMESTAMP NOT NULL); INSERT INTO t VALUES (1, '2020-01-01')"
  gives 1 'UPDATE t SET n = 2; SELECT UNIX_TIMESTAMP(ts) FROM t' 1577836800
  fails 1 'INSERT INTO t (n) VALUES (3)' 1292 'no default'
}

@test "MariaDB finds the zero TIMESTAMP of every program" {
  by_ndb_sql "CREATE TABLE t (id INT, ts TIMESTAMP DEFAULT 0, n INT, PRIMARY KEY (id, ts), KEY up (ts), KEY down (ts DESC));
    INSERT INTO t (id) VALUES (1); INSERT INTO t (id, ts) VALUES (3, '2020-01-01')"
  by_mariadb 'INSERT INTO t (id) VALUES (2); UPDATE t SET n = 5'
  for index in PRIMARY up down; do
    gives 1 "SELECT id FROM t FORCE INDEX ($index) WHERE ts = 0 AND id IN (1, 2) ORDER BY id;
      SELECT id FROM t FORCE INDEX ($index) WHERE ts > 0; SELECT count(n) FROM t FORCE INDEX ($index) WHERE ts >= 0" '1;2;3;3'
  done
  gives 1 'SELECT count(n) FROM t IGNORE INDEX (up, down) GROUP BY ts' '2;1'
  both_give 'SELECT ts, n FROM t WHERE id = 1' '0000-00-00 00:00:00 5'
}

# bats test_tags=long
@test "MEDIUMBLOB, and MEDIUMTEXT without a character set, take more than 16 MiB if ndb-sql has defined them" {
  by_ndb_sql 'CREATE TABLE t (id INT PRIMARY KEY, b MEDIUMBLOB, t MEDIUMTEXT CHARSET NONE);
    INSERT INTO t (id, b) VALUES (1, zeroblob(16777216)); INSERT INTO t (id, t) VALUES (2, hex(zeroblob(8388608)))'
  both_give 'SELECT coalesce(length(b), length(t)) FROM t' '16777216;16777216'
  by_ndb_sql 'DROP TABLE t'
}

@test "two servers read and write all tables of NDB Cluster's backups while the cluster grows from two nodes to four" {
  [ "$(bash -c "$(grep '^ *mariadb ' "$BATS_TEST_DIRNAME/../../docs/MIGRATION.md")" | tail -n 1)" -eq 418 ]
  on 1 "$(printf 'DROP DATABASE IF EXISTS d%s;' $(seq "$BATS_TEST_NUMBER"))"
  # The job crawls until the last command, so the writes beside the second one meet it on any machine.
  [ "$(native_tables 'ndb-sandbox add --nodes=2; ndb-nodegroup create --nodes=3,4
    mariadb -e "ALTER TABLE shop.orders ALGORITHM=INPLACE, REORGANIZE PARTITION"; ndb-reorg start --all --rate=1' \
    'ndb-reorg status' 'ndb-reorg set --rate=0; ndb-reorg wait')" = '13 tables' ]
  ndb-reorg verify --all
  # A node counts the rows whose primary it is: a quarter of about 22,400.
  is_even() { ndb-mgm show --format=json | jq -e '[.nodes[] | select(.rows > 5000)] | length == 4'; }
  until_true is_even
}
