# Statements that fill or empty a table in place, and copies that read their own rows.

--case emptied partitions free their unique values and long values
CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, n INT, body TEXT, UNIQUE (n, id)) PARTITION BY RANGE (id)
  (PARTITION a VALUES LESS THAN (700), PARTITION b VALUES LESS THAN (800), PARTITION c VALUES LESS THAN (2000));
INSERT INTO t SELECT seq, seq, IF(seq % 250 = 0, repeat('x', 40000), '') FROM seq_1_to_900;
CREATE TRIGGER never BEFORE DELETE ON t FOR EACH ROW SIGNAL SQLSTATE '45000';
PREPARE s FROM 'ALTER TABLE t TRUNCATE PARTITION b'; EXECUTE s; INSERT INTO t VALUES (750, 750, ''); EXECUTE s;
LOCK TABLES t WRITE; ALTER TABLE t DROP PARTITION a; SELECT count(*) FROM t; UNLOCK TABLES;
INSERT INTO t VALUES (250, 250, ''); INSERT INTO t (n) VALUES (0); SELECT max(id) FROM t;
ALTER TABLE t DROP PARTITION c;
--error 1526
UPDATE t SET id = 800;

--case CREATE .. SELECT ends its lock however it ends
--error 1062
CREATE TABLE t (id INT PRIMARY KEY) SELECT seq % 3 id FROM seq_1_to_9;
CREATE TABLE t (id INT PRIMARY KEY, body TEXT) REPLACE SELECT seq % 3 id, repeat(seq, 40000) body FROM seq_1_to_9;
SELECT id, md5(body) FROM t ORDER BY id;
LOCK TABLES t WRITE; CREATE OR REPLACE TABLE t (id INT PRIMARY KEY) SELECT 1 id; SELECT * FROM t; UNLOCK TABLES;
CREATE PROCEDURE p() BEGIN CREATE OR REPLACE TABLE u (n SERIAL) SELECT id FROM t; SELECT count(*) INTO @n FROM u; END;
CALL p(); CALL p(); SELECT @n;
CREATE TABLE child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id)) SELECT 1 id;

--case a table that is being filled finds its own duplicates
CREATE TABLE t (id INT PRIMARY KEY, body TEXT) SELECT seq id, repeat(seq % 3, 40000) body FROM seq_1_to_6;
CREATE TABLE u (UNIQUE (body(9))) IGNORE SELECT * FROM t ORDER BY id;
--error 1062
ALTER TABLE t ADD UNIQUE (body(9)), ALGORITHM = COPY;
ALTER IGNORE TABLE t ADD UNIQUE (body(9));
