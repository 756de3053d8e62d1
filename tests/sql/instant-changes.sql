# Changes that keep the table and its rows. Both engines must take ALGORITHM = INSTANT for them.

--case columns are widened, dropped, added and moved
--for key in PRIMARY KEY | NOT NULL
CREATE OR REPLACE TABLE t (id VARCHAR(3) ${key}, name VARCHAR(5) UNIQUE CHECK (name <> 'x'), e ENUM('b', 'a'), s SET('y', 'x'),
  spare INT NOT NULL, n INT, KEY (e), KEY (n));
INSERT INTO t VALUES ('1', 'one', 'a', 'x', 11, 1), ('2', 'two', 'b', 'y,x', 22, 2);
ALTER TABLE t MODIFY id VARCHAR(9) NOT NULL, MODIFY name VARCHAR(9) CHECK (name <> 'x'), ALGORITHM = INSTANT;
ALTER TABLE t MODIFY e ENUM('b', 'a', 'longer'), MODIFY s SET('y', 'x', 'w'), ALGORITHM = INSTANT;
INSERT INTO t VALUES ('333333333', 'ninechars', 'longer', 'w,y', 33, 3);
--error 1062
INSERT INTO t VALUES ('4', 'NINECHARS', 'a', '', 44, 4);
ALTER TABLE t DROP spare, ADD head INT NOT NULL DEFAULT 5 FIRST, ALGORITHM = INSTANT;
REPLACE INTO t VALUES (5, '2', 'two', 'b', 'y,x', 2);
INSERT INTO t VALUES (5, '1', 'one', 'a', 'x', 1) ON DUPLICATE KEY UPDATE n = 1;
ALTER TABLE t ADD spare INT AFTER id, MODIFY n INT FIRST, ALGORITHM = INSTANT;
INSERT INTO t VALUES (4, 6, '4', 44, 'four', 'a', '');
UPDATE t SET n = n + 10, spare = head WHERE id = '1';
SELECT * FROM t WHERE name = 'ninechars'; SELECT * FROM t WHERE e = 'longer'; SELECT head, sum(n) FROM t WHERE n > 2 GROUP BY head;
ALTER TABLE t DROP spare, ADD spare CHAR(3) DEFAULT 'new' AFTER n, ALGORITHM = INSTANT;
ALTER TABLE t ADD UNIQUE (head, n), DROP e;
SHOW CREATE TABLE t; SELECT * FROM t ORDER BY id;
CREATE OR REPLACE TABLE u LIKE t; INSERT INTO u SELECT * FROM t;
OPTIMIZE TABLE t;
SHOW CREATE TABLE t; SELECT * FROM t ORDER BY id;
--end

--case dropped columns of all kinds stay out of new rows
CREATE TABLE t (id INT PRIMARY KEY, a DECIMAL(9,2) NOT NULL, b JSON NOT NULL, c ENUM('x') NOT NULL, d LONGTEXT NOT NULL,
  e TIMESTAMP NOT NULL DEFAULT now() ON UPDATE now(), f BINARY(3) NOT NULL, g POINT NOT NULL, body LONGTEXT);
INSERT INTO t SELECT seq, 1, '[]', 'x', repeat('d', seq * 20000), now(), 'f', point(1, 2), repeat('b', 40000) FROM seq_1_to_3;
ALTER TABLE t DROP a, DROP b, DROP c, DROP d, DROP e, DROP f, DROP g, ALGORITHM = INSTANT;
INSERT INTO t VALUES (4, 'four'); UPDATE t SET id = 9 WHERE id = 2; DELETE FROM t WHERE id = 3;
SELECT id, md5(body) FROM t;
TRUNCATE t; INSERT INTO t VALUES (5, 'five');
ALTER TABLE t MODIFY body LONGTEXT NOT NULL;

--case a table whose VARCHAR columns exceed a row of the cluster
--for change in DROP a | DROP b | MODIFY b VARCHAR(4000) FIRST | ADD c VARCHAR(3900) FIRST | MODIFY e ENUM('', 'Y', 'N')
CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, a VARCHAR(4000), b VARCHAR(4000), e ENUM('', 'Y')) CHARSET utf8mb4;
INSERT INTO t VALUES (1, 'a', 'b', '');
ALTER TABLE t ${change}, ALGORITHM = INSTANT; SELECT * FROM t;
--end

--case foreign keys follow their columns
CREATE TABLE p (spare INT, k VARCHAR(3) PRIMARY KEY);
CREATE TABLE c (spare INT, id INT PRIMARY KEY, k VARCHAR(3) REFERENCES p (k) ON UPDATE CASCADE);
INSERT INTO p VALUES (0, 'a'); INSERT INTO c VALUES (0, 1, 'a');
ALTER TABLE p DROP spare, ALGORITHM = INSTANT; ALTER TABLE c DROP spare, MODIFY k VARCHAR(3) FIRST, ALGORITHM = INSTANT;
UPDATE p SET k = 'new';
--error 1452
INSERT INTO c VALUES ('a', 2);
OPTIMIZE TABLE p, c;
SHOW CREATE TABLE c;

--case partitions move between tables with dropped columns
CREATE TABLE t (id INT PRIMARY KEY, spare INT, n INT) PARTITION BY RANGE (id)
  (PARTITION a VALUES LESS THAN (2), PARTITION b VALUES LESS THAN (3), PARTITION c VALUES LESS THAN (4));
INSERT INTO t SELECT seq, 0, -seq FROM seq_1_to_3;
ALTER TABLE t DROP spare, MODIFY n INT FIRST, ALGORITHM = INSTANT;
CREATE TABLE u (n INT, id INT PRIMARY KEY);
ALTER TABLE t EXCHANGE PARTITION a WITH TABLE u;
ALTER TABLE t ADD PARTITION (PARTITION d VALUES LESS THAN (5));
ALTER TABLE t DROP PARTITION b;

--case a new JSON column with a constant default tests no old value
CREATE TABLE t (id INT PRIMARY KEY, born DATE);
INSERT INTO t VALUES (1, '0000-00-00');
SET sql_mode = TRADITIONAL;
ALTER TABLE t ADD a JSON NOT NULL, ALGORITHM = INSTANT;
ALTER TABLE t ADD b JSON NOT NULL DEFAULT '{}', ADD c JSON DEFAULT (JSON_ARRAY(1, 2)), ALGORITHM = INSTANT;
ALTER TABLE t ADD d TEXT DEFAULT 'yes' CHECK (d <> ''), ALGORITHM = INSTANT;
INSERT INTO t (id, a) VALUES (2, '1');

--case utf8mb3 becomes utf8mb4, and a column without an index gets another collation
--for rules in general_ci | bin | unicode_520_ci
CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, a VARCHAR(9) CHECK (a <> ''), b CHAR(3), c TEXT, n INT AS (length(a)) STORED,
  KEY (a), KEY (b DESC, a)) COLLATE utf8mb3_${rules};
INSERT INTO t (id, a, b, c) VALUES (1, 'é', 'x', 'ä'), (2, 'z', 'ｘ', repeat('€', 20000)), (3, 'A', NULL, NULL);
ALTER TABLE t MODIFY a VARCHAR(9) COLLATE utf8mb4_${rules} CHECK (a <> ''), MODIFY b CHAR(3) COLLATE utf8mb4_${rules},
  MODIFY c TEXT COLLATE utf8mb4_${rules}, ALGORITHM = INSTANT;
INSERT INTO t (id, a, b, c) VALUES (4, '😀', '😀😀😀', '😀'), (5, '𝐀', '𝐁', ''), (6, '😁', 'y', '');
SELECT id FROM t FORCE INDEX (a) WHERE a = '😀' ORDER BY id; SELECT id FROM t FORCE INDEX (a) WHERE a = 'a' ORDER BY id;
SELECT id FROM t FORCE INDEX (a) WHERE a > 'b' ORDER BY a, id; SELECT id FROM t FORCE INDEX (b) WHERE b <= '𝐁' ORDER BY id;
CREATE OR REPLACE TABLE k (a VARCHAR(9) PRIMARY KEY, b CHAR(3) UNIQUE, n INT, KEY (n)) COLLATE utf8mb3_${rules};
INSERT INTO k VALUES ('é', 'x', 1), ('A', '€', 1), (_utf8mb3 X'EFBFBD', NULL, 1);
ALTER TABLE k CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_${rules}, ALGORITHM = INSTANT;
INSERT IGNORE INTO k VALUES ('😀', '😀', 1), ('𝐀', 'y', 1), ('z', '😁', 1), ('😁😁😁😁😁😁😁😁😁', '€', 1);
SELECT * FROM k WHERE a = '😀'; SELECT * FROM k WHERE a = 'É'; SELECT * FROM k WHERE b = '😁'; SELECT a FROM k WHERE n = 1 ORDER BY a;
--end
CREATE TABLE u (id INT PRIMARY KEY, a VARCHAR(9) COLLATE utf8mb4_bin, b VARCHAR(9) COLLATE utf8mb3_polish_ci,
  CHECK (a <> 'A' OR id = 2));
INSERT INTO u VALUES (1, 'a', 'ł'), (2, 'A', 'l');
ALTER TABLE u MODIFY a VARCHAR(9) COLLATE utf8mb4_general_ci, MODIFY b VARCHAR(9) COLLATE utf8mb4_polish_ci, ALGORITHM = INSTANT;
SELECT id FROM u WHERE a = 'a' ORDER BY id; SELECT count(*) FROM u GROUP BY a;
ALTER TABLE u MODIFY a VARCHAR(9) COLLATE utf8mb4_bin, ALGORITHM = INSTANT;
SELECT id FROM u WHERE a = 'a' ORDER BY id;

--case columns whose keys hold digests are renamed
CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(9), b VARCHAR(9), KEY ka (a), UNIQUE kb (b)) COLLATE utf8mb4_polish_ci;
INSERT INTO t VALUES (1, 'ł', 'x'), (2, 'l', 'y');
ALTER TABLE t RENAME COLUMN a TO b, RENAME COLUMN b TO a, ALGORITHM = INSTANT;
ALTER TABLE t RENAME COLUMN b TO c, ALGORITHM = INSTANT;
SELECT id FROM t FORCE INDEX (ka) WHERE c = 'Ł'; SELECT id FROM t WHERE a = 'Y';
--error 1062
INSERT INTO t VALUES (3, '', 'X');
