#!/usr/bin/env bats
# ndb-changes --format=sql keeps a plain MariaDB equal to the cluster.
load ../cli/cluster
load engine
load engine_traffic
load ../cli/mariadb

setup_file() {
  start_sql --sql-servers=2 --set=FeedBeforeImages=1
  start_mariadb "$DIR/plain" --sql-mode=ANSI_QUOTES,NO_BACKSLASH_ESCAPES,EMPTY_STRING_IS_NULL,TRADITIONAL --default-time-zone=+05:00
}
teardown_file() {
  stop_mariadb
  stop_sql
}
setup() {
  maria -e 'DROP DATABASE IF EXISTS ndb_changes'
  ndb-changes --format=sql --from=now | target
  new_database
}
teardown() { stop_traffic; }

target() { mariadb --no-defaults --socket="$MARIADB_DIR/socket" --default-character-set=latin1; }
position() { maria -e 'SELECT epoch FROM ndb_changes.position'; }
catch_up() {
  ndb-changes --format=sql --from="$(position)" "$@" >"$DIR/script.sql"
  target <"$DIR/script.sql"
}
dump() {
  mariadb-dump --no-defaults --socket="$1" --compact --hex-blob --skip-extended-insert --skip-triggers "${@:2}" "$DB" |
    sed -E 's/ENGINE=[A-Za-z]*( AUTO_INCREMENT=[0-9]*)?//; s/,$//' | LC_ALL=C sort
}
is_equal() { diff -a <(dump "$(socket_of 1)" "$@") <(dump "$MARIADB_DIR/socket" "$@") | cut -c 1-300 | { ! grep -a .; }; }

@test "names and values of all types arrive as they are, whichever server writes" {
  # shellcheck disable=SC2016 # SQL's quotes
  table='`a"b``c\ '\''; é`'
  on 1 "CREATE TABLE $table (id INT AUTO_INCREMENT PRIMARY KEY, \`x;y\` VARCHAR(40), l VARCHAR(9) CHARSET latin1, b VARBINARY(9),
          f FLOAT, d DOUBLE, n DECIMAL(30, 10), u BIGINT UNSIGNED, bits BIT(64), y YEAR, t TIME(6), dt DATETIME(3), day DATE,
          ts TIMESTAMP(2) NULL, e ENUM('1', 'x'), s SET('a', 'b'), j JSON, big LONGBLOB, story MEDIUMTEXT);
        CREATE TABLE keyless (n FLOAT, s VARCHAR(9))"
  on 2 "SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; INSERT INTO $table VALUES
          (0, 'it''s \\\\''; DROP TABLE t; -- \\n\\0😀', 'é', X'00275CFF', 1.1, 1e-300, -12345678901234567890.0123456789,
           18446744073709551615, X'FFFFFFFFFFFFFFFF', 2155, '-838:59:59.5', '2020-02-00 01:02:03.456', '0000-00-00',
           '2021-03-28 01:30:00.25', 'bad', 'a,b', '{\"a\": \"é\"}', repeat(X'00FF27', 400000), repeat('é''x', 30000)),
          (2, '', '', '', 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, '1', '', NULL, '', '');
        INSERT INTO keyless VALUES (1.1, 'a'), (1.1, 'A'), (1.1, 'a'), (NULL, NULL)"
  catch_up
  is_equal
  on 1 "UPDATE $table SET d = 2 WHERE id = 0; UPDATE $table SET id = 3 WHERE id = 2;
        DELETE FROM keyless WHERE s = BINARY 'A' OR s IS NULL; UPDATE keyless SET n = 2 LIMIT 1"
  catch_up
  is_equal
}

@test "unique values that change places, cascades and sequences arrive" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY, u INT UNIQUE); CREATE SEQUENCE s;
        CREATE TABLE c (id INT PRIMARY KEY, p INT, KEY (p), FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);
        INSERT INTO p VALUES (1, 1), (2, 2), (3, 3); INSERT INTO c SELECT nextval(s), id FROM p"
  catch_up
  on 2 'BEGIN; UPDATE p SET u = 9 WHERE id = 1; UPDATE p SET u = 1 WHERE id = 2; UPDATE p SET u = 2 WHERE id = 1; COMMIT;
        DELETE FROM p WHERE id = 3'
  catch_up
  is_equal --ignore-table="$DB.s"
  [ "$(maria -e "SELECT nextval($DB.s) > 3")" = 1 ]
}

@test "one database among others arrives, and a table that comes from another stops the script" {
  on 1 "CREATE DATABASE stays; CREATE TABLE stays.t (id INT PRIMARY KEY, b LONGTEXT); CREATE TABLE t LIKE stays.t;
        CREATE TABLE leaves (id INT PRIMARY KEY); RENAME TABLE leaves TO stays.left_; INSERT INTO stays.left_ VALUES (1);
        INSERT INTO stays.t VALUES (1, repeat('s', 70000)); INSERT INTO t VALUES (1, repeat('x', 70000))"
  [ "$(ndb-changes --database="$DB" --from="$(position)" | jq -r '.table // empty' | sort -u | xargs)" = "$DB.leaves $DB.t $DB.t\$side" ]
  catch_up --database="${DB^^}"
  is_equal
  [ -z "$(maria -e "SHOW DATABASES LIKE 'stays'")" ]
  on 1 'RENAME TABLE stays.t TO comes; DROP DATABASE stays'
  run ndb-changes --format=sql --from="$(position)" --database="$DB"
  [[ $status == 1 && $output == *"'$DB.comes' cannot be expressed because of its earlier rows"* ]]
  run ndb-changes --database=typo
  [[ $status == 1 && $output == *"no such database: 'typo'"* ]]
}

@test "new, renamed and redefined indexes arrive, and so does a table from another engine" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, KEY old (a), UNIQUE u (a)); INSERT INTO t VALUES (1, 1, 1);
        ALTER TABLE t ADD KEY (b); ALTER TABLE t RENAME KEY old TO new; ALTER TABLE t DROP KEY u, ADD UNIQUE u (a, b);
        CREATE TABLE moves (id INT PRIMARY KEY) ENGINE=InnoDB; INSERT INTO moves VALUES (1); ALTER TABLE moves ENGINE=NDB'
  catch_up
  is_equal
}

@test "all spellings of a key are one row" {
  on 1 "CREATE TABLE t (name VARCHAR(9) PRIMARY KEY, n INT) CHARSET utf8mb4;
        INSERT INTO t VALUES ('ash', 1), ('fir', 1), ('élm', 1), ('oak ', 1);
        UPDATE t SET name = UPPER(TRIM(name)), n = 2; DELETE FROM t WHERE name = 'fir'; REPLACE INTO t VALUES ('elm', 3)"
  catch_up
  is_equal
}

@test "changes of definitions arrive, even if each statement of the script runs twice" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE t (id INT PRIMARY KEY, a INT, b VARCHAR(5), c INT, KEY ac (a, c));
        INSERT INTO p VALUES (1), (2); INSERT INTO t VALUES (1, 1, 'x', 1), (2, 2, 'y', 2);
        ALTER TABLE t ADD d INT NOT NULL DEFAULT 7; ALTER TABLE t RENAME COLUMN a TO c, RENAME COLUMN c TO a;
        ALTER TABLE t MODIFY b VARCHAR(9) NOT NULL DEFAULT 'it''s', ADD UNIQUE (b); ALTER TABLE t DROP KEY ac, DROP c;
        ALTER TABLE t ADD KEY (a), ADD CONSTRAINT fk FOREIGN KEY (a) REFERENCES p (id); INSERT INTO t (id) VALUES (3);
        ALTER TABLE t MODIFY d VARCHAR(3), ALGORITHM=COPY; ALTER TABLE t ADD FULLTEXT (b);
        CREATE TABLE q (id INT PRIMARY KEY, n BIGINT); INSERT INTO q VALUES (1, 1), (2, 1), (3, NULL), (4, 1e12);
        SET ndb_durable = ON; UPDATE q SET id = 5 WHERE id = 4; SET ndb_durable = OFF;
        DELETE FROM q WHERE id > 1; ALTER TABLE q ADD UNIQUE (n), MODIFY n INT NOT NULL;
        CREATE TABLE x (n INT PRIMARY KEY); CREATE TABLE y (m INT PRIMARY KEY); INSERT INTO x VALUES (1); INSERT INTO y VALUES (2);
        RENAME TABLE x TO z, y TO x, z TO y; TRUNCATE x; INSERT INTO x VALUES (3); CREATE TABLE gone (n INT); DROP TABLE gone"
  ndb-changes --format=sql --from="$(position)" | sed '/^EXECUTE IMMEDIATE IF((@ndb_event/p' | target
  is_equal
  on 1 "DROP DATABASE $DB"
  catch_up
  [ -z "$(maria -e "SHOW DATABASES LIKE '$DB'")" ]
}

@test "it stops at a definition that it cannot express, and goes on when the user has made it" {
  definition='(id UUID PRIMARY KEY, n INT, twice INT AS (n * 2) STORED, ip INET6)'
  on 1 "CREATE TABLE t $definition; INSERT INTO t (id, n, ip) SELECT uuid(), seq, '::1' FROM seq_1_to_3"
  status=0
  ndb-changes --format=sql --from="$(position)" >"$DIR/script.sql" 2>"$DIR/error" || status=$?
  [[ $status -eq 1 && $(cat "$DIR/error") == *"'$DB.t' cannot be expressed"* ]]
  target <"$DIR/script.sql"
  maria -e "CREATE DATABASE IF NOT EXISTS $DB; CREATE TABLE $DB.t $definition"
  catch_up "$(grep -o -- '--skip-event=[0-9]*' "$DIR/error")"
  on 2 'DELETE FROM t WHERE n = 2'
  catch_up
  is_equal --no-create-info
}

@test "a pipeline that is cut off anywhere resumes exactly once, and refuses another position" {
  on 1 'CREATE TABLE log (n INT)'
  entries() { echo 'INSERT INTO log SELECT seq FROM seq_1_to_3; SELECT 1//'; }
  end_traffic() { [ ! -e "$DIR/$DB.running" ] || close_bank; }
  open_bank
  traffic entries 1 entries
  start=$(position)
  RANDOM=1
  for _ in {1..8}; do
    ndb-changes --format=sql --from="$(position)" >"$DIR/script.sql"
    bytes=$(wc -c <"$DIR/script.sql")
    [ "$bytes" -lt $((4 << 20)) ] || end_traffic # or a slow target would fall ever further behind
    head -c $(((RANDOM << 15 | RANDOM) % bytes)) "$DIR/script.sql" | target 2>/dev/null || true
    [[ $(maria -e "SELECT ifnull(sum(balance), 20100) FROM $DB.account" 2>&1) =~ ^20100$|exist ]]
  done
  end_traffic
  catch_up
  is_equal
  run target < <(ndb-changes --format=sql --from="$start")
  [[ $status -eq 1 && $output == *"--from=$(position)"* ]]
  is_equal
}

@test "bytes above 127 in a column of ascii arrive as they are" {
  on 1 "CREATE TABLE t (k VARCHAR(2) PRIMARY KEY, body TEXT) CHARSET ascii;
        INSERT INTO t VALUES (X'C3A9', repeat(X'E9', 60000)), (X'FF', X'80'), ('??', '')"
  catch_up
  on 2 "DELETE FROM t WHERE k = X'FF'"
  catch_up
  [ "$(maria -e "SELECT group_concat(hex(k), ':', body = repeat(X'E9', 60000) ORDER BY k) FROM $DB.t")" = 3F3F:0,C3A9:1 ]
}

@test "wider types, a default of the current time and a respelled index arrive" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, c CHAR(3), m DECIMAL(5, 2), s DATETIME DEFAULT CURRENT_TIMESTAMP, v VARCHAR(9), UNIQUE u (c));
        INSERT INTO t (id, c, m, v) VALUES (1, 'a', 1.25, 'b'); ALTER TABLE t RENAME INDEX u TO U;
        ALTER TABLE t MODIFY c CHAR(10); ALTER TABLE t MODIFY m DECIMAL(9, 4); ALTER TABLE t MODIFY s DATETIME(6)"
  catch_up
  is_equal
}

@test "a row without a key is found although a dump has rounded its FLOAT" {
  on 1 'CREATE TABLE t (n INT, f FLOAT); INSERT INTO t VALUES (1, 52.520008)'
  catch_up
  maria -e "UPDATE $DB.t SET f = 52.52"
  on 1 'UPDATE t SET n = 2'
  catch_up
  is_equal
}

@test "--database warns of the objects that it leaves out" {
  on 1 'CREATE VIEW v AS SELECT 1'
  ndb-changes --database="$DB" --from="$(position)" 2>&1 >/dev/null | grep 'leaves those out'
}
