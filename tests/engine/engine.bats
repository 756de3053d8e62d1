#!/usr/bin/env bats
# ENGINE=NDB in two MariaDB servers: rows, transactions and definitions.
load ../cli/cluster
load engine

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

@test "values of every type come back as InnoDB returns them, on another server" {
  columns="id INT PRIMARY KEY, a TINYINT, b MEDIUMINT UNSIGNED, c BIGINT UNSIGNED, d DECIMAL(65,30), e FLOAT, f DOUBLE,
    g BIT(9), h YEAR, i DATE, j TIME(3), k DATETIME(6), l TIMESTAMP(2) NULL, m CHAR(5) CHARSET latin1, n VARCHAR(300),
    o BINARY(3), p VARBINARY(9), q TEXT, r LONGBLOB, s ENUM('z','ä'), t SET('y','x'), u JSON, v UUID, w POINT,
    x VARCHAR(5) CHARSET utf16, y INT AS (a + 1) VIRTUAL"
  rows="(1, -128, 16777215, 18446744073709551615, -1.5, 0.1, -1e300, 257, 2155, '0000-00-00', '-838:59:59.999',
    '1000-01-01 01:02:03.456789', '2038-01-19 03:14:07.5', 'é€ ', '😀 ', 'a', x'00ff', repeat('é', 30000),
    repeat('ab', 100000), 'ä', 'x,y', '{\"k\": [1]}', '123e4567-e89b-12d3-a456-426655440000', Point(1, 2), '😀', DEFAULT)"
  on 1 "CREATE TABLE t ($columns) ENGINE=NDB; INSERT INTO t VALUES $rows; INSERT INTO t (id) VALUES (2);
        CREATE TABLE local ($columns) ENGINE=InnoDB; INSERT INTO local VALUES $rows; INSERT INTO local (id) VALUES (2);
        UPDATE t SET a = 5; UPDATE local SET a = 5"
  [ "$(on 2 'SELECT * FROM t' | md5sum)" = "$(on 1 'SELECT * FROM local' | md5sum)" ]
}

@test "a duplicate names its value and its key, wherever it is found" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(9), UNIQUE KEY by_name (name)); INSERT INTO t VALUES (1, 'Abc')"
  fails 2 "INSERT INTO t VALUES (1, 'x')" 1062 "'1' for key 'PRIMARY'"
  fails 2 "INSERT INTO t VALUES (2, 'abc ')" 1062 "'abc ' for key 'by_name'"
  fails 2 "INSERT INTO t VALUES (2, 'b'), (3, 'c'), (4, 'B'), (5, 'e')" 1062 "'B' for key 'by_name'"
  fails 2 "BEGIN; INSERT INTO t VALUES (2, 'b'); UPDATE t SET id = 1 WHERE id = 2" 1062 "'1' for key 'PRIMARY'"
  gives 1 "SELECT * FROM t" "1 Abc"
  gives 2 "INSERT IGNORE INTO t VALUES (1, 'x'), (2, 'b'); SELECT row_count()" 1
  gives 2 "INSERT INTO t VALUES (9, 'B') ON DUPLICATE KEY UPDATE name = 'new'; SELECT * FROM t" "1 Abc;2 new"
  gives 2 "REPLACE INTO t VALUES (2, 'ABC'); SELECT row_count(); SELECT * FROM t" "3;2 ABC"
}

@test "a failed statement and a savepoint undo only their own writes" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY)"
  open_session 1
  say "BEGIN; INSERT INTO t VALUES (1)"
  [[ $(say "INSERT INTO t VALUES (2), (1)") == *1062* ]]
  [ "$(say "SAVEPOINT s; INSERT INTO t VALUES (3); SELECT * FROM t; ROLLBACK TO s; SELECT count(*) FROM t")" = "1;3;1" ]
  gives 2 "SELECT count(*) FROM t" 0
  say "INSERT INTO t VALUES (4); COMMIT"
  gives 2 "SELECT * FROM t" "1;4"
}

@test "locks hold against the other server, and end with their session" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)"
  open_session 1
  [ "$(say "BEGIN; SELECT id FROM t ORDER BY id LIMIT 1 FOR UPDATE; SELECT id FROM t WHERE id = 2 LOCK IN SHARE MODE")" = "1;2" ]
  gives 2 "SELECT id FROM t FOR UPDATE SKIP LOCKED" 3
  gives 2 "SELECT id FROM t LOCK IN SHARE MODE SKIP LOCKED" "2;3"
  fails 2 "SELECT id FROM t WHERE id = 1 FOR UPDATE NOWAIT" 1205
  fails 2 "SET ndb_lock_wait_timeout = 1; UPDATE t SET n = 1 WHERE id = 1" 1205
  fails 2 "SET ndb_lock_wait_timeout = 1; BEGIN; UPDATE t SET n = 1 WHERE id = 3; UPDATE t SET n = 1 WHERE id = 1" 1205
  fails 2 "SET ndb_isolation_levels = OFF; BEGIN; UPDATE t SET n = 1 WHERE id = 3; UPDATE t SET n = 1 WHERE id = 1" 1213
  close_session
  gives 2 "UPDATE t SET n = n + 1; SELECT sum(n) FROM t" 3
}

@test "without isolation levels, a consistent snapshot sees one moment, and takes no writes" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 5), (2, 5)"
  open_session 1
  say "SET ndb_isolation_levels = OFF; START TRANSACTION WITH CONSISTENT SNAPSHOT"
  on 2 "UPDATE t SET n = 0; INSERT INTO t VALUES (3, 1)"
  [ "$(say "SELECT sum(n) FROM t; SELECT count(*) FROM t; SELECT n FROM t WHERE id IN (1, 3)")" = "10;2;5" ]
  [[ $(say "DELETE FROM t") == *1792* ]]
  [ "$(say "COMMIT; SELECT sum(n) FROM t")" = 1 ]
}

@test "foreign keys act, show, and obey foreign_key_checks" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2);
        CREATE TABLE c (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);
        INSERT INTO c VALUES (1, 1), (2, 2)"
  fails 2 "INSERT INTO c VALUES (3, 7)" 1452 'CONSTRAINT `c_ibfk_1` FOREIGN KEY (`p`) REFERENCES `p` (`id`) ON DELETE CASCADE'
  fails 2 "UPDATE p SET id = 9 WHERE id = 1" 1451
  fails 2 "DROP TABLE p" 1451
  gives 2 "DELETE FROM p WHERE id = 1; SELECT * FROM c" "2 2"
  gives 2 "SET foreign_key_checks = 0; INSERT INTO c VALUES (3, 7); SELECT count(*) FROM c" 2
  gives 1 "SELECT referenced_table_name FROM information_schema.referential_constraints WHERE constraint_schema = '$DB'" p
  on 1 "ALTER TABLE c DROP FOREIGN KEY c_ibfk_1"
  fails 2 "ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p (id)" 1452
  on 2 "DROP TABLE p"
}

@test "each change of a definition is seen at once by a session of the other server" {
  open_session 2
  on 1 "CREATE TABLE t (id INT(4) ZEROFILL AUTO_INCREMENT PRIMARY KEY, a INT) AUTO_INCREMENT=7; INSERT INTO t (a) VALUES (1)"
  [ "$(say "SELECT * FROM t")" = "0007 1" ]
  on 1 "ALTER TABLE t ADD b CHAR(2) NOT NULL DEFAULT 'x', ADD c INT NOT NULL, ADD KEY (b)"
  [ "$(say "SELECT * FROM t WHERE b = 'X'")" = "0007 1 x 0" ]
  on 1 "ALTER TABLE t CHANGE a b DECIMAL(3,1) FIRST, CHANGE b a TEXT, DROP c, DROP KEY b"
  [ "$(say "SELECT b, a FROM t")" = "1.0 x" ]
  [ "$(on 1 "SHOW CREATE TABLE t" | sed 's/ AUTO_INCREMENT=[0-9]*//')" = "$(on 2 "SHOW CREATE TABLE t" | sed 's/ AUTO_INCREMENT=[0-9]*//')" ]
  on 1 "RENAME TABLE t TO u; TRUNCATE u"
  [ "$(say "SHOW TABLES; INSERT INTO u (b) VALUES (2); SELECT id FROM u")" = "u;0001" ]
  on 1 "DROP TABLE u"
  [ "$(say "CREATE TABLE u (z INT); SHOW TABLES")" = u ]
  on 1 "DROP DATABASE $DB"
  [ "$(say "SHOW DATABASES LIKE '$DB'")" = "" ]
}

@test "an alteration that the rows do not allow changes nothing" {
  on 1 "CREATE TABLE t (a INT, b VARCHAR(9)); INSERT INTO t VALUES (1, 'long text'), (1, NULL)"
  before=$(on 1 "SHOW CREATE TABLE t")
  fails 1 "ALTER TABLE t ADD c INT, ADD UNIQUE (a)" 1062
  fails 1 "ALTER TABLE t CHANGE b c VARCHAR(2)" 1265
  fails 1 "ALTER TABLE t ADD CHECK (a > 1)" 4025
  fails 1 "ALTER TABLE t MODIFY a FLOAT(2,2) UNSIGNED" 1264
  [ "$(on 2 "SHOW CREATE TABLE t")" = "$before" ]
}

@test "ndb-sql, ndb-import and MariaDB share tables" {
  ndb-sql -D "$DB" -e "CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(9) DEFAULT 'it''s', UNIQUE (name)); INSERT INTO t (id) VALUES (1)"
  gives 1 "INSERT INTO t VALUES (2, 'é'); SELECT * FROM t WHERE id > 0 ORDER BY id; SELECT id FROM t WHERE name = 'é'" "1 it's;2 é;2"
  on 1 "CREATE TABLE u (id INT PRIMARY KEY, size ENUM('s','l'), made DATE); CREATE TABLE checked (n INT CHECK (n > 0))"
  printf '1,l,2026-03-01\n' | ndb-import --table="$DB.u"
  ndb-sql -D "$DB" -e "ALTER TABLE u ADD COLUMN n INT DEFAULT 3"
  gives 2 "SELECT * FROM u" "1 l 2026-03-01 3"
  run ndb-sql -D "$DB" -e "INSERT INTO checked VALUES (-1)"
  [ "$status" -eq 1 ]
  [[ $output == *"only MariaDB"*CHECK* ]]
}

@test "what the engine cannot do is refused by name" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, body TEXT)"
  fails 1 "CREATE TABLE u (p POINT NOT NULL, SPATIAL KEY (p))" 1464 SPATIAL
  fails 1 "CREATE TABLE u (a INT) DATA DIRECTORY='$DIR'" 1235 "DATA DIRECTORY"
  fails 1 "CREATE TABLE u (a INT) ENCRYPTED=YES" 1912 ENCRYPTED
  fails 1 "CREATE TABLE u (a CHAR(3) PRIMARY KEY, b CHAR(3) REFERENCES u (a)) COLLATE latin2_czech_cs" 1235 latin2_czech_cs
  fails 1 "CREATE TABLE u (a INT) PARTITION BY HASH (a); SELECT * FROM u PARTITION (p0)" 1235 "selection of partitions"
  on 1 "DROP TABLE u"
  gives 2 "SHOW TABLES" t
}

@test "a read or an increment by key takes one round trip; many keys or a count share one with their snapshot" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq, 0 FROM seq_1_to_300"
  [ "$(trips "SELECT n FROM t WHERE id = 7")" = 1 ]
  [ "$(trips "UPDATE t SET n = n + 1 WHERE id = 7")" = 1 ]
  [ "$(trips "UPDATE t SET n = greatest(n, 0) + 1 WHERE id = 7")" = 2 ]
  [ "$(trips "SELECT n FROM t WHERE id IN (1, 50, 99, 300)")" = 1 ]
  [[ $(trips "SELECT count(*) FROM t") == [12] ]] # its wait and that for the snapshot overlap, but both may count
  for query in "SELECT n FROM t WHERE id IN (1, 50, 99, 300)" "SELECT count(*) FROM t"; do
    [ "$(trips "SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED; $query")" = 1 ]
  done
  [[ $(on 1 "EXPLAIN SELECT id FROM t WHERE n > 1") == *"pushed condition"* ]]
}

@test "a server that starts later with an empty directory has all databases and tables" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY KEY (id); INSERT INTO t VALUES (1); CREATE DATABASE \`é mpty\` COLLATE latin1_bin"
  ndb-sandbox add --sql-servers=1
  eval "$(ndb-sandbox env)"
  gives 3 "SELECT * FROM t; SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = 'é mpty'" "1;latin1_bin"
  [[ $(on 3 "SHOW CREATE TABLE t") == *"PARTITION BY KEY"* ]]
}
