#!/usr/bin/env bats
# Named locks, sequences, local tables, and the definitions that applications bring.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

@test "GET_LOCK() holds on all servers, and counts repeated calls" {
  open_session 1
  [ "$(say "SELECT get_lock('a', 0), get_lock('a', 0), get_lock('b', 0)")" = '1 1 1' ]
  gives 2 "SELECT get_lock('a', 0), get_lock('a', 0.1), is_free_lock('a'), is_used_lock('a') IS NOT NULL, release_lock('a'),
           is_free_lock('c'), release_lock('c')" '0 0 0 1 0 1 NULL'
  gives 2 "SELECT is_free_lock(convert('a' USING ucs2)), get_lock('', 0)" '1 NULL'
  [ "$(say "SELECT release_lock('a')")" = 1 ]
  gives 2 "SELECT get_lock('a', 0)" 0
  begin 2 "SELECT get_lock('a', 600), get_lock('b', 600)"
  [ "$(say 'SELECT release_all_locks()')" = 2 ]
  outcome
  [ "$OUTCOME" = '1 1' ]
}

@test "a named lock ends with its session, a reset of the connection, and its server" {
  on 1 "DO get_lock('session', 0)"
  gives 2 "SELECT get_lock('session', 60)" 1
  python3 - "$(socket_of 1)" "$(socket_of 2)" <<'END'
import sys, pymysql
first, second = (pymysql.connect(unix_socket=s, user="root") for s in sys.argv[1:])
def ask(link, statement):
    cursor = link.cursor()
    cursor.execute(statement)
    return cursor.fetchone()[0]
assert ask(first, "SELECT get_lock('reset', 0)") == 1 and ask(second, "SELECT get_lock('reset', 0)") == 0
first._execute_command(0x1f, b"")  # COM_RESET_CONNECTION
first._read_ok_packet()
assert ask(second, "SELECT get_lock('reset', 60)") == 1
END
  open_session 1
  [ "$(say "SELECT get_lock('server', 0)")" = 1 ]
  kill_server sql/1
  gives 2 "SELECT get_lock('server', 120)" 1
  start_again
}

@test "a named lock keeps the sessions of two servers apart" {
  on 1 'CREATE TABLE t (n INT); INSERT INTO t VALUES (0)'
  count() { on "$1" "$(printf "DO get_lock('n', 600); SELECT n INTO @n FROM t; UPDATE t SET n = @n + 1; DO release_lock('n');%.0s" {1..15})"; }
  for server in 1 2 1 2; do
    count $server 3>&- &
    counters+=($!)
  done
  wait "${counters[@]}"
  gives 1 'SELECT n FROM t' 60
}

@test "a sequence behaves as with InnoDB" {
  like innodb <<'END'
CREATE SEQUENCE s START WITH 5 INCREMENT BY 3 MAXVALUE 20;
SELECT nextval(s), nextval(s), lastval(s);
SELECT nextval(s) FROM seq_1_to_3;
BEGIN; SELECT nextval(s); ROLLBACK;
SELECT nextval(s);
ALTER SEQUENCE s RESTART WITH 2 CYCLE NOCACHE;
SELECT nextval(s) FROM seq_1_to_9;
CREATE SEQUENCE down INCREMENT BY -1 NOCACHE;
SELECT nextval(down), setval(down, -100), nextval(down), setval(down, -5), nextval(down);
CREATE TABLE t (id INT PRIMARY KEY DEFAULT nextval(down), n INT);
INSERT INTO t (n) VALUES (1), (2);
SELECT * FROM t ORDER BY n;
RENAME TABLE s TO r;
SELECT nextval(r), increment, maximum_value FROM r;
DROP SEQUENCE r;
END
}

@test "all servers draw from a sequence in one order, and none gets a value twice" {
  on 1 'CREATE SEQUENCE s; CREATE TABLE t (id INT PRIMARY KEY)'
  for value in 1 2 3 4; do gives $((value % 2 + 1)) 'SELECT nextval(s)' $value; done
  draw() { on "$1" "$(printf 'INSERT INTO t SELECT nextval(s) FROM seq_1_to_20;%.0s' {1..10})"; }
  draw 1 3>&- &
  draw 2
  wait $!
  kill_server sql/1
  start_again
  gives 1 'SELECT count(*), nextval(s) > max(id) FROM t' '400 1'
}

@test "with ndb_local_tables = WARN, a local table draws a warning" {
  [[ $(on 1 'CREATE TABLE t (n INT) ENGINE=InnoDB; SHOW WARNINGS') == *"$DB.t exists only on this server"* ]]
  gives 1 'CREATE TEMPORARY TABLE u (n INT) ENGINE=InnoDB; SHOW WARNINGS;
           SET ndb_local_tables = ALLOW; CREATE TABLE v (n INT) ENGINE=Aria; SHOW WARNINGS' ''
}

@test "the log names a local view that hides a table, and a local table that hides a view" {
  on 1 "SET ndb_share_objects = OFF; CREATE OR REPLACE DATABASE $DB; USE $DB; CREATE TABLE old (n INT) ENGINE=InnoDB;
        CREATE VIEW t AS SELECT * FROM old; CREATE TABLE v (n INT) ENGINE=InnoDB"
  create_on 2
  on 2 'CREATE TABLE t (n INT); CREATE VIEW v AS SELECT 1 AS n'
  fails 1 'INSERT INTO t VALUES (1)' 1296 hides
  until_true grep -q "own view $DB.t hides the cluster's table" "$DIR/box/sql/1.log"
  until_true grep -q "own table $DB.v hides the cluster's view" "$DIR/box/sql/1.log"
}

@test "ndb_local_tables = NDB replaces the three local engines in any sql_mode, but not in the system databases" {
  for mode in '' NO_ENGINE_SUBSTITUTION; do
    on 1 "SET ndb_local_tables = NDB, sql_mode = '$mode'; CREATE OR REPLACE TABLE a (n INT) ENGINE=InnoDB;
          CREATE OR REPLACE TABLE b ENGINE=MyISAM SELECT 1 AS n; CREATE OR REPLACE TABLE c (n INT) ENGINE=Aria;
          ALTER TABLE b ENGINE=InnoDB; CREATE OR REPLACE TABLE m (n INT) ENGINE=MEMORY;
          CREATE OR REPLACE TABLE mysql.own (n INT) ENGINE=InnoDB"
    gives 2 'SHOW TABLES; SELECT * FROM b' 'a;b;c;1'
    gives 1 "SELECT engine FROM information_schema.tables WHERE table_name = 'own'" InnoDB
  done
}

@test "indexes on virtual columns, and the foreign keys of applications, work as with InnoDB" {
  like innodb <<'END'
CREATE TABLE v (id INT PRIMARY KEY, a INT, b INT AS (a * 2) VIRTUAL, c VARCHAR(9) AS (concat('x', a)) VIRTUAL, UNIQUE (b));
INSERT INTO v (id, a) VALUES (1, 1), (2, 2), (3, NULL);
INSERT INTO v (id, a) VALUES (4, 2);
UPDATE v SET a = a + 10 WHERE b = 2;
ALTER TABLE v ADD KEY (c);
SELECT * FROM v FORCE INDEX (c) WHERE c > 'x' ORDER BY c;
ALTER TABLE v DROP KEY b;
INSERT INTO v (id, a) VALUES (4, 2);
SELECT id, b FROM v WHERE c = 'x2' ORDER BY id;
CREATE TABLE p (id INT PRIMARY KEY, code VARCHAR(9), n INT, KEY (code, n));
CREATE TABLE c (id INT PRIMARY KEY, code CHAR(4), FOREIGN KEY (code) REFERENCES p (code) ON UPDATE CASCADE);
INSERT INTO p VALUES (1, 'a', 1), (2, 'a', 2), (3, 'b', 1);
INSERT INTO c VALUES (1, 'a'), (2, 'B'), (3, NULL);
INSERT INTO c VALUES (4, 'z');
UPDATE p SET code = 'c' WHERE id = 3;
SELECT * FROM c ORDER BY id;
DELETE FROM c WHERE id = 1;
DELETE FROM p WHERE code = 'a';
INSERT INTO c VALUES (1, 'a');
CREATE TABLE later (p INT, KEY (p));
ALTER TABLE later ADD FOREIGN KEY (p) REFERENCES p (id) ON UPDATE CASCADE;
END
  on 1 'CREATE TABLE k (p INT, n INT, PRIMARY KEY (p, n), FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE) PARTITION BY KEY (p)'
  fails 2 'INSERT INTO k VALUES (9, 1)' 1452
  gives 2 'INSERT INTO p (id) VALUES (9); INSERT INTO k VALUES (9, 1); DELETE FROM p WHERE id = 9; SELECT count(*) FROM k' 0
}

@test "a dump of MySQL loads, and NDB's session variables are accepted" {
  on 1 "SET @MYSQLDUMP_TEMP_LOG_BIN = @@SESSION.SQL_LOG_BIN; SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '';
        /*!50503 SET NAMES utf8mb4 */; /*!50003 SET collation_connection = utf8mb4_0900_ai_ci */;
        CREATE DATABASE /*!32312 IF NOT EXISTS*/ dumped /*!40100 DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_0900_ai_ci */
          /*!80016 DEFAULT ENCRYPTION='N' */;
        CREATE TABLE dumped.t (name varchar(9) CHARACTER SET utf8mb4 COLLATE utf8mb4_0900_ai_ci NOT NULL,
          n int /*!50606 STORAGE MEMORY */ /*!50606 COLUMN_FORMAT DYNAMIC */ DEFAULT NULL, PRIMARY KEY (name))
          ENGINE=ndbcluster DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci COMMENT='NDB_TABLE=READ_BACKUP=1'
          /*!50100 PARTITION BY KEY (name) */;
        LOCK TABLES dumped.t WRITE; /*!40000 ALTER TABLE dumped.t DISABLE KEYS */; INSERT INTO dumped.t VALUES ('Émile', 1);
        UNLOCK TABLES" --comments
  gives 2 "SELECT n FROM dumped.t WHERE name = 'emile'" 1
  [[ $(on 1 'SET ndb_force_send = OFF; SHOW WARNINGS') == *'has no effect'* ]]
}
