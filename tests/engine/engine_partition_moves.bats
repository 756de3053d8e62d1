#!/usr/bin/env bats
# EXCHANGE PARTITION, CONVERT PARTITION and CONVERT TABLE.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() {
  close_session
  [ ! -d "$DIR/second" ] || ndb-sandbox destroy --dir="$DIR/second"
}

RANGES="PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20))"
TABLES="CREATE TABLE t (id INT PRIMARY KEY) $RANGES; INSERT INTO t VALUES (1), (11);
        CREATE TABLE u (id INT PRIMARY KEY) SELECT 2 id; CREATE TABLE w (id INT PRIMARY KEY) SELECT 21 id"
MOVES=("EXCHANGE PARTITION a WITH TABLE u" "CONVERT PARTITION b TO TABLE v" "CONVERT TABLE w TO PARTITION c VALUES LESS THAN (30)")

@test "rows, definitions and counters are InnoDB's" {
  columns="id INT AUTO_INCREMENT PRIMARY KEY, n INT DEFAULT (1 + 1) CHECK (n > 0), twice INT AS (n * 2), body TEXT,
           KEY (n) COMMENT 'NDB_INDEX=GLOBAL'"
  show="SELECT id, twice, length(body) FROM t WHERE n = 2 ORDER BY id; SELECT id, twice, length(body) FROM u ORDER BY id;
        SELECT table_name, partition_name FROM information_schema.partitions WHERE table_schema = database() ORDER BY 1, 2"
  like innodb <<END
CREATE TABLE t ($columns) $RANGES; CREATE TABLE u ($columns);
CREATE TRIGGER fill BEFORE INSERT ON t FOR EACH ROW SET NEW.body = repeat('x', NEW.id * 3000 + 1);
INSERT INTO t (id) VALUES (1), (2), (15); INSERT INTO u (id, body) VALUES (11, repeat('y', 50000));
ALTER TABLE t EXCHANGE PARTITION b WITH TABLE u; INSERT INTO t () VALUES (); INSERT INTO u () VALUES (); $show;
DROP TABLE u; ALTER TABLE t CONVERT PARTITION b TO TABLE u; INSERT INTO t () VALUES (); INSERT INTO u () VALUES (); $show;
INSERT INTO u (n) VALUES (0);
INSERT INTO u (id) VALUES (40); ALTER TABLE t CONVERT TABLE u TO PARTITION c VALUES LESS THAN (50); INSERT INTO t () VALUES ();
$show;
CREATE TABLE s (id INT, n INT) PARTITION BY LIST (id) SUBPARTITION BY HASH (n) SUBPARTITIONS 2 (PARTITION a VALUES IN (1, NULL));
CREATE TABLE e (id INT, n INT); INSERT INTO s VALUES (1, 1), (1, 1), (NULL, 1), (1, 2);
ALTER TABLE s EXCHANGE PARTITION a WITH TABLE e;
ALTER TABLE s EXCHANGE PARTITION asp1 WITH TABLE e; SELECT * FROM s; SELECT * FROM e ORDER BY id;
END
  [ "$(grep -c ERROR "$DIR/innodb")" -eq 3 ]
}

@test "so are the errors" {
  like innodb <<END
$TABLES; CREATE TABLE wide (id BIGINT PRIMARY KEY); CREATE TABLE keyless (id INT NOT NULL); CREATE TABLE parted LIKE t;
CREATE TABLE other (id INT PRIMARY KEY) ENGINE = MyISAM; CREATE TABLE latin (id INT PRIMARY KEY) CHARSET latin2;
CREATE TABLE child (id INT PRIMARY KEY REFERENCES u (id)); CREATE VIEW seen AS SELECT * FROM u; CREATE SEQUENCE numbers;
$(printf 'ALTER TABLE t EXCHANGE PARTITION b WITH TABLE %s;\n' u child wide keyless parted other latin seen numbers missing)
DROP TABLE child;
$(printf 'ALTER TABLE t CONVERT TABLE %s TO PARTITION c VALUES LESS THAN (21);\n' u wide keyless parted latin missing)
$(printf 'ALTER TABLE t EXCHANGE PARTITION %s WITH TABLE u;\n' b z)
$(printf 'ALTER TABLE t CONVERT PARTITION %s;\n' 'a TO TABLE u' 'a TO TABLE other' 'z TO TABLE v')
ALTER TABLE t EXCHANGE PARTITION b WITH TABLE u;
SHOW WARNINGS; CREATE TABLE zero (id INT PRIMARY KEY) SELECT 0 id; -- InnoDB's next two errors name 0 for any value
ALTER TABLE parted PARTITION BY LIST (id) (PARTITION a VALUES IN (1)); ALTER TABLE parted EXCHANGE PARTITION a WITH TABLE zero;
ALTER TABLE parted CONVERT TABLE zero TO PARTITION b VALUES IN (2);
ALTER TABLE w EXCHANGE PARTITION a WITH TABLE u;
SHOW TABLES; SELECT * FROM t; SELECT * FROM u; SELECT * FROM w;
END
  fails 1 "ALTER TABLE t CONVERT TABLE other TO PARTITION c VALUES LESS THAN (30)" 1736
  fails 1 "ALTER TABLE t CONVERT TABLE seen TO PARTITION c VALUES LESS THAN (30)" 1347
  fails 1 "CREATE TABLE child (id INT REFERENCES t (id)); ALTER TABLE t ${MOVES[0]}" 1235 "foreign keys"
}

@test "they work in prepared statements, in procedures and under LOCK TABLES" {
  like innodb <<END
$TABLES; CREATE PROCEDURE swap() ALTER TABLE t ${MOVES[0]};
PREPARE away FROM 'ALTER TABLE t ${MOVES[1]}'; PREPARE back FROM 'ALTER TABLE t CONVERT TABLE v TO PARTITION b VALUES LESS THAN (20)';
CALL swap(); EXECUTE away; SELECT * FROM t; EXECUTE back; CALL swap(); EXECUTE away; EXECUTE back; SELECT * FROM t;
END
  [ "$(grep -c ERROR "$DIR/innodb")" -eq 0 ]
  # InnoDB ends the second exchange with a lock wait timeout, although no other session is active.
  like aria <<END
$TABLES; LOCK TABLES t WRITE, u WRITE, w WRITE;
ALTER TABLE t EXCHANGE PARTITION b WITH TABLE u;
$(printf 'ALTER TABLE t %s; SELECT * FROM t; SELECT * FROM u;\n' "${MOVES[@]}")
UNLOCK TABLES; SHOW TABLES; SELECT * FROM v;
END
  [ "$(grep -c ERROR "$DIR/aria")" -eq 1 ]
}

@test "the other table may be in another database, and its triggers end with it" {
  on 1 "$TABLES; CREATE DATABASE old$DB; CREATE TRIGGER gone BEFORE INSERT ON w FOR EACH ROW SET NEW.id = 0;
        ALTER TABLE t CONVERT PARTITION a TO TABLE old$DB.t; ALTER TABLE t ${MOVES[2]}; ALTER TABLE t CONVERT PARTITION b TO TABLE main.b"
  gives 2 "SELECT * FROM old$DB.t; SELECT * FROM main.b; SELECT * FROM t" '1;11;21'
  gives 1 "CREATE TABLE w (id INT); INSERT INTO w VALUES (5); SELECT * FROM w" 5
  fails 1 "ALTER TABLE t ADD PARTITION (PARTITION d VALUES LESS THAN (40)); ALTER TABLE t CONVERT PARTITION c TO TABLE missing.t" 1049
}

@test "a server that dies before the commit changes neither table, and leaves no copy" {
  on 1 "$TABLES"
  has_tables() { [ "$(ndb-sql --database="$DB" --format=tsv -e 'SHOW TABLES' | tail -n +2 | cut -f 1 | xargs)" = "$1" ]; }
  for move in "${MOVES[@]}"; do
    open_session 1
    say "BEGIN; SELECT count(*) FROM t"
    begin 1 "ALTER TABLE t $move"
    until_true eval '! has_tables "t u w"'
    until_waiting 1
    kill_server sql/1
    outcome
    close_session
    until_true has_tables "t u w"
    start_again
    gives 1 "SHOW TABLES; SELECT * FROM t; SELECT * FROM u; SELECT * FROM w" "t;u;w;1;11;2;21"
  done
}

@test "another server's writers wait, and a second cluster and the archive follow" {
  on 1 "$TABLES; DROP TABLE u; CREATE TABLE u (id INT PRIMARY KEY) ENGINE = NDB SELECT 2 id"
  ndb-mgm backup archive start --to="$DIR/backups"
  ndb-mgm backup start --wait --to="$DIR/backups"
  open_session 1
  say "BEGIN; SELECT count(*) FROM t"
  begin 1 "$(printf 'ALTER TABLE t %s;' "${MOVES[@]}")"
  until_true eval "ndb-sql --database=$DB -e 'SHOW TABLES' | grep -q 'u#sql-copy'"
  on 2 "INSERT INTO u VALUES (99)" 3>&- &
  writer=$!
  until_waiting 2
  say COMMIT
  outcome
  wait "$writer"
  gives 2 "SET ndb_durable = ON; INSERT INTO v VALUES (77); SHOW TABLES; SELECT * FROM t; SELECT * FROM u; SELECT * FROM v" \
    "t;u;v;2;21;1;99;11;77"
  rows() { ndb-sql --database="$DB" --format=tsv "$@" -e "SHOW TABLES; $(printf 'SELECT * FROM %s ORDER BY id;' t u v)" | cut -f 1; }
  ndb-sandbox start --dir="$DIR/second" --nodes=1 --replicas=1 3>&-
  second=$(eval "$(ndb-sandbox env --dir="$DIR/second")" && echo "$NDB_CONNECTSTRING")
  ndb-changes --definitions --from=oldest --table="$DB".{t,u,v,w} | ndb-apply -c "$second"
  diff <(rows) <(rows -c "$second")
  ndb-sql -c "$second" -e "DROP DATABASE $DB"
  ndb-mgm backup archive stop --to="$DIR/backups"
  ndb-restore -c "$second" --to-epoch=latest --include-databases="$DB" "$DIR/backups"
  diff <(rows) <(rows -c "$second")
}

@test "a table must have the partition's ROW_FORMAT" {
  like innodb <<END
$TABLES; ALTER TABLE u ROW_FORMAT=COMPACT; ALTER TABLE w ROW_FORMAT=REDUNDANT;
ALTER TABLE t ${MOVES[0]};
ALTER TABLE t ${MOVES[2]};
ALTER TABLE u ROW_FORMAT=DEFAULT; ALTER TABLE t ${MOVES[0]}; SELECT * FROM u;
END
  [ "$(grep -c ERROR "$DIR/innodb")" -eq 2 ]
}

@test "rows keep their stored columns when they move in another time zone" {
  like innodb <<'SQL'
CREATE TABLE w (a TIMESTAMP, h DATE AS (DATE(a)) STORED, s TEXT AS (concat(a)) STORED, v INT AS (day(h)), KEY (v))
  PARTITION BY LIST COLUMNS (h) (PARTITION a VALUES IN ('2020-01-01'), PARTITION b VALUES IN ('2020-01-02', '2020-01-03', NULL));
SET time_zone = '+00:00';
INSERT INTO w (a) VALUES ('2020-01-01 02:00'), ('2020-01-02 02:00'), ('2020-01-03 02:00');
SET time_zone = '-05:00';
ALTER TABLE w CONVERT PARTITION a TO TABLE y;
SELECT * FROM w ORDER BY a; SELECT * FROM y;
ALTER TABLE w REORGANIZE PARTITION b INTO (PARTITION c VALUES IN ('2020-01-02'), PARTITION d VALUES IN ('2020-01-03'));
ALTER TABLE w CONVERT TABLE y TO PARTITION a VALUES IN ('2020-01-01');
SELECT * FROM w ORDER BY a; SELECT v FROM w WHERE v = 2;
SQL
  gives 2 'SELECT v FROM w ORDER BY a' '1;2;3'
}
