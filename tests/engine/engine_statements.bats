#!/usr/bin/env bats
# ENGINE=NDB under the statements that use a handler in ways of their own, with and without the binary log.
load ../cli/cluster
load engine

setup_file() {
  start_sql --sql-servers=1
  printf 'log_bin = binlog\nbinlog_format = ROW\n' >>"$DIR/box/sql/servers.cnf"
  ndb-sandbox add --sql-servers=1 >&2
  eval "$(ndb-sandbox env)"
}
teardown_file() { stop_sql; }
setup() { new_database; }

# as_innodb: the script on standard input, whose queries end with //, has the same rows and errors with both engines.
as_innodb() {
  local server engine
  cat >"$DIR/script.sql"
  for run in "1 innodb" "1 ndbcluster" "2 ndbcluster"; do
    read -r server engine <<<"$run"
    on "$server" "CREATE DATABASE ${DB}_$server$engine"
    mariadb --no-defaults --socket="$(socket_of "$server")" --batch --force --unbuffered --skip-print-query-on-error \
      --delimiter=// --init-command="SET default_storage_engine = $engine" "${DB}_$server$engine" <"$DIR/script.sql" 2>&1 |
      sed -E 's/^(ERROR [^:]*):.*/\1/; /^Tables_in_/d' >"$DIR/$engine"
    diff "$DIR/innodb" "$DIR/$engine"
  done
  if grep 'ERROR 1064' "$DIR/innodb"; then return 1; fi
}

@test "prepared statements, triggers and stored programs" {
  as_innodb <<'END'
CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE TABLE log (what VARCHAR(9), n INT)//
CREATE TRIGGER a AFTER INSERT ON t FOR EACH ROW INSERT INTO log VALUES ('insert', NEW.n)//
CREATE TRIGGER b BEFORE UPDATE ON t FOR EACH ROW BEGIN
  IF NEW.n > 50 THEN SIGNAL SQLSTATE '45000'; END IF; INSERT INTO log SELECT 'update', count(*) FROM t; END//
PREPARE s FROM 'INSERT INTO t (id, n) VALUES (?, ?)'; EXECUTE s USING 1, 10; EXECUTE s USING 2, 20//
EXECUTE s USING 1, 10//
ALTER TABLE t ADD c INT; EXECUTE s USING 3, 30//
UPDATE t SET n = n * 2//
UPDATE t SET n = n + 1//
CREATE FUNCTION f(k INT) RETURNS INT DETERMINISTIC BEGIN
  DECLARE CONTINUE HANDLER FOR 1062 RETURN -1; INSERT INTO t (id, n) VALUES (k, 0); RETURN k; END//
SELECT f(seq) FROM seq_2_to_5//
CREATE PROCEDURE p() BEGIN
  DECLARE CONTINUE HANDLER FOR 1062 SELECT 'duplicate';
  FOR r IN (SELECT id FROM t) DO INSERT INTO t (id, n) VALUES (r.id * 2, r.id); END FOR;
  START TRANSACTION; DELETE FROM t; ROLLBACK;
  CREATE TABLE u LIKE t; INSERT INTO u SELECT * FROM t; ALTER TABLE u DROP c; SELECT * FROM u; DROP TABLE u; END//
CALL p()//
CALL p()//
SELECT * FROM t; SELECT * FROM log//
END
}

@test "LOCK TABLES and HANDLER" {
  as_innodb <<'END'
CREATE TABLE t (id INT PRIMARY KEY, n INT, KEY (n)); CREATE TABLE u (n INT)//
LOCK TABLES t WRITE, u READ; INSERT INTO t VALUES (1, 3), (2, 2); UPDATE t SET n = n + 1; SELECT * FROM t ORDER BY id//
INSERT INTO u VALUES (1)//
ALTER TABLE t ADD c INT; INSERT INTO t VALUES (3, 1, 1); SELECT count(*) FROM t//
TRUNCATE t; INSERT INTO t VALUES (4, 2, 1), (5, 1, 1); FLUSH TABLES t; SELECT * FROM t; UNLOCK TABLES//
HANDLER t OPEN; HANDLER t READ n FIRST; HANDLER t READ n NEXT; HANDLER t READ n PREV; HANDLER t READ FIRST//
HANDLER t READ NEXT; HANDLER t READ `PRIMARY` = (5); HANDLER t CLOSE//
SET autocommit = 0; LOCK TABLES t WRITE; DELETE FROM t; ROLLBACK; SELECT count(*) FROM t; DROP TABLE t; UNLOCK TABLES//
LOCK TABLES u WRITE; ALTER TABLE u ADD c INT; CREATE OR REPLACE TABLE u (z INT); DROP TABLE u; UNLOCK TABLES; SHOW TABLES//
END
  ndb-sql -D "$DB" -e "CREATE TABLE t (id INT PRIMARY KEY)"
  gives 1 "LOCK TABLES t WRITE; UNLOCK TABLES; LOCK TABLES t WRITE; DROP TABLE t; SHOW TABLES" ""
  [ -z "$(find "$DIR/box/sql" -path "*/$DB*" -not -path '*innodb*' -name '*.frm')" ]
}

@test "tables made from others" {
  as_innodb <<'END'
CREATE TABLE old (id INT AUTO_INCREMENT PRIMARY KEY, body TEXT, n INT, UNIQUE (n)) ENGINE=InnoDB//
INSERT INTO old VALUES (1, 'a', 1), (2, repeat('b', 20000), 2)//
CREATE TABLE a AS SELECT id, md5(body) FROM old; CREATE TABLE b LIKE a; INSERT INTO b SELECT * FROM a; SELECT * FROM b//
CREATE TABLE c (PRIMARY KEY (k)) SELECT 1 AS k FROM a//
CREATE OR REPLACE TABLE b SELECT id FROM a; SELECT * FROM b//
EXECUTE IMMEDIATE concat('ALTER TABLE old ENGINE=', @@default_storage_engine)//
INSERT INTO old (n) VALUES (3); SELECT id, length(body), n FROM old//
SELECT engine = @@default_storage_engine FROM information_schema.tables WHERE table_schema = database()//
ALTER TABLE a RENAME d, ADD x INT; RENAME TABLE b TO e, d TO b, e TO d; SELECT * FROM b; SHOW TABLES//
END
}

@test "partitions limit the rows, and change" {
  as_innodb <<'END'
CREATE TABLE t (id INT PRIMARY KEY, n INT) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10))//
INSERT INTO t VALUES (1, 1), (10, 1)//
INSERT IGNORE INTO t VALUES (1, 1), (10, 1), (2, 2)//
UPDATE t SET id = 11 WHERE id = 2//
ALTER TABLE t ADD PARTITION (PARTITION b VALUES LESS THAN (20)); UPDATE t SET id = 11 WHERE id = 2//
SELECT * FROM t WHERE id > 5//
LOCK TABLES t WRITE; ALTER TABLE t PARTITION BY KEY (id) PARTITIONS 3; INSERT INTO t VALUES (99, 3); UNLOCK TABLES//
ALTER TABLE t COALESCE PARTITION 1; SELECT count(DISTINCT partition_name) FROM information_schema.partitions
  WHERE table_schema = database()//
ALTER TABLE t REMOVE PARTITIONING; SELECT * FROM t; SHOW TABLES//
END
  DB=${DB}_1ndbcluster
  fails 2 "ALTER TABLE t PARTITION BY LIST (id) (PARTITION a VALUES IN (1))" 1526
}

@test "rows without a key keep their order, and an ENUM takes an invalid value with IGNORE" {
  as_innodb <<'END'
CREATE TABLE t (n INT, e ENUM('a', 'b')); INSERT IGNORE INTO t SELECT seq * 7 % 50, char(97 + seq % 3) FROM seq_1_to_50//
ALTER TABLE t ADD first INT FIRST; UPDATE t SET n = n + 1; SELECT n, e, e + 0 FROM t//
END
  [[ $(ndb-sql -D "${DB}_1ndbcluster" -e "SHOW CREATE TABLE t; ALTER TABLE t ADD PRIMARY KEY (n)") != *INDEX* ]]
}

@test "the binary log has the rows that were committed" {
  on 2 "CREATE TABLE t (id INT PRIMARY KEY, n INT, body TEXT); FLUSH LOGS; INSERT INTO t VALUES (1, 1, repeat('a', 9000));
        BEGIN; INSERT INTO t VALUES (2, 2, ''); ROLLBACK; UPDATE t SET n = 3"
  fails 2 "INSERT INTO t VALUES (1, 4, '')" 1062
  [ "$(on 2 "SHOW BINLOG EVENTS IN '$(on 2 'SHOW MASTER STATUS' | cut -f 1)'" | grep -oE '(Write|Update)_rows' | paste -sd ' ')" \
    = "Write_rows Update_rows" ]
}

@test "each kind of statement of the server has one row in the engine's table" {
  local root=$BATS_TEST_DIRNAME/../..
  sed -n '/^enum enum_sql_command/,/^}/p' "$root/build/mariadb/source/sql/sql_command.h" |
    grep -oP '\bSQLCOM_\K\w+(?=,)' | sort -u >"$DIR/kinds"
  grep -oP '^NDB_COMMAND\(\K\w+' "$root/mariadb/commands.def" | sort >"$DIR/rows"
  [ "$(wc -l <"$DIR/kinds")" -gt 150 ]
  diff /dev/null <(comm -23 "$DIR/kinds" "$DIR/rows" && uniq -d "$DIR/rows")
}

@test "an error at the very end of a statement ends its query" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY); CREATE VIEW v AS SELECT id FROM t"
  open_session 2
  say "BEGIN; SELECT * FROM v"
  run mariadb --no-defaults --socket="$(socket_of 1)" -NB --force --unbuffered --skip-print-query-on-error --skip-reconnect \
    --delimiter=// "$DB" <<'END'
SET lock_wait_timeout = 0; ALTER VIEW v AS SELECT 1; INSERT INTO t VALUES (1)//
SELECT 'rows', count(*) FROM t//
END
  close_session
  [[ ${lines[0]} == 'ERROR 1205 '* ]]
  [ "${lines[1]}" = $'rows\t0' ]
}

@test "a definition is shared however its statement is run, and not when it is only prepared" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY);
        PREPARE s FROM 'CREATE DATABASE ${DB}_never';
        PREPARE s FROM 'CREATE VIEW prepared_again AS SELECT id FROM t'; ALTER TABLE t ADD n INT; EXECUTE s;
        EXECUTE IMMEDIATE 'CREATE VIEW immediate AS SELECT id FROM t'"
  on 1 "BEGIN NOT ATOMIC
          CREATE VIEW nested AS SELECT id FROM t;
          PREPARE s FROM 'CREATE VIEW nested_again AS SELECT id FROM t'; ALTER TABLE t ADD m INT; EXECUTE s;
          EXECUTE IMMEDIATE 'CREATE VIEW nested_immediate AS SELECT id FROM t';
        END" --delimiter=//
  gives 2 "SELECT count(*) FROM prepared_again, immediate, nested, nested_again, nested_immediate" 0
  gives 2 "SHOW DATABASES LIKE '${DB}_never'" ''
}
