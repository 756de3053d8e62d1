# Definitions and statements that applications written for InnoDB use.

--case COMPRESSED columns
CREATE TABLE t (id INT PRIMARY KEY, a MEDIUMTEXT COMPRESSED, b VARCHAR(255) COMPRESSED CHARSET latin1 DEFAULT 'é',
  c TINYBLOB COMPRESSED, d VARBINARY(200) COMPRESSED);
INSERT INTO t VALUES (1, repeat('äb', 40000), repeat('é', 255), repeat('c', 255), repeat(x'00', 200)), (2, '', '', '', ''),
  (3, NULL, DEFAULT, 'x', 'y');
SELECT id, md5(a), b, c, hex(d) FROM t;
UPDATE t SET a = repeat('äb', 40000), b = repeat('é', 255) WHERE id = 1;
UPDATE t SET b = 'other' WHERE id = 2;
SELECT b, count(*), max(d) FROM t WHERE b LIKE 'é%' GROUP BY b;
ALTER TABLE t MODIFY b VARCHAR(300), ADD e VARCHAR(9) COMPRESSED DEFAULT 'new';
ALTER TABLE t MODIFY b TEXT COMPRESSED, ADD f INT;
ALTER TABLE t ADD g VARCHAR(9) COMPRESSED DEFAULT 'newer';
SHOW CREATE TABLE t;

--case InnoDB's table options
CREATE TABLE t (id INT PRIMARY KEY) PAGE_COMPRESSED=1 PAGE_COMPRESSION_LEVEL=3 ENCRYPTED=NO STATS_PERSISTENT=1;
ALTER TABLE t PAGE_COMPRESSION_LEVEL=9;
SHOW CREATE TABLE t;

--case generated names of foreign keys follow their table
CREATE TABLE p (id INT PRIMARY KEY);
CREATE TABLE a (x INT, y INT, FOREIGN KEY (x) REFERENCES p (id), CONSTRAINT own FOREIGN KEY (y) REFERENCES p (id));
--for change in RENAME TABLE a TO b | ALTER TABLE b RENAME c, ADD z INT | ALTER TABLE c FORCE, ALGORITHM=COPY
${change};
SELECT constraint_name FROM information_schema.referential_constraints WHERE constraint_schema = database() ORDER BY 1;
--end
ALTER TABLE c DROP FOREIGN KEY c_ibfk_1; INSERT INTO c (x) VALUES (7);

--case XA transactions that commit in one phase, or only read
CREATE TABLE t (id INT PRIMARY KEY, n INT);
XA START 'a'; INSERT INTO t VALUES (1, 1); XA END 'a'; XA COMMIT 'a' ONE PHASE;
XA START 'b'; UPDATE t SET n = 2 WHERE id = 1; XA END 'b'; XA ROLLBACK 'b';
XA START 'c'; SELECT * FROM t FOR UPDATE; XA END 'c'; XA PREPARE 'c'; XA COMMIT 'c';
INSERT DELAYED INTO t VALUES (2, 2);

--case what information_schema says of partitions, formats, times and counters
CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)
  PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (99));
CREATE TABLE u (id INT AUTO_INCREMENT PRIMARY KEY) ROW_FORMAT=COMPACT AUTO_INCREMENT=7;
INSERT INTO t VALUES (20), (30), (40);
SELECT table_name, partition_name, table_rows FROM information_schema.partitions WHERE table_schema = database() ORDER BY 1, 2;
SELECT table_name, row_format, auto_increment, create_time BETWEEN sysdate() - INTERVAL 1 HOUR AND sysdate() + INTERVAL 1 MINUTE
  FROM information_schema.tables WHERE table_schema = database() ORDER BY 1;

--case ALTER TABLE refuses a function that depends on the time zone or on a conversion
CREATE TABLE zoned (at TIMESTAMP NOT NULL, n INT NOT NULL, PRIMARY KEY (at, n));
--error 1486
ALTER TABLE zoned PARTITION BY RANGE (to_days(at)) (PARTITION a VALUES LESS THAN (9), PARTITION b VALUES LESS THAN MAXVALUE);
--error 1486
ALTER TABLE zoned PARTITION BY HASH (month(n)) PARTITIONS 2;
--error 1486
ALTER TABLE zoned PARTITION BY RANGE (n) SUBPARTITION BY HASH (to_days(at)) (PARTITION a VALUES LESS THAN MAXVALUE);
SHOW CREATE TABLE zoned;

--case a column of the primary key takes the time of each update
CREATE TABLE log (id INT, at TIMESTAMP NOT NULL DEFAULT now() ON UPDATE now(), n INT, u INT UNIQUE, PRIMARY KEY (id, at));
CREATE TABLE later (id INT NOT NULL, at TIMESTAMP NOT NULL DEFAULT now() ON UPDATE now(), n INT, u INT UNIQUE);
ALTER TABLE later ADD PRIMARY KEY (id, at);
--for table in log | later
INSERT INTO ${table} SELECT seq, '2020-01-01', 0, seq FROM seq_1_to_6;
UPDATE ${table} SET n = n + 1 WHERE id = 1 AND at = '2020-01-01'; UPDATE ${table} SET n = 2 WHERE u = 2;
UPDATE ${table} SET n = n WHERE id = 3; UPDATE ${table} SET n = n + 1 WHERE id > 4;
INSERT INTO ${table} VALUES (4, '2020-01-01', 0, 4) ON DUPLICATE KEY UPDATE n = 4;
SELECT * FROM ${table} ORDER BY id; SHOW CREATE TABLE ${table};
--end
ALTER TABLE later DROP PRIMARY KEY, ADD PRIMARY KEY (id); UPDATE later SET n = 7 WHERE id = 3;
