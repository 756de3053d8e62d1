-- Types
CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, a DECIMAL(20,5), b FLOAT, c BIT(11), d ENUM('x','é'), e SET('p','😀'),
  f TIMESTAMP(3) NULL, g TIME(2), h UUID, i INET6, j POINT, k JSON, l CHAR(3) CHARSET cp1251, m VARCHAR(900) COMPRESSED,
  n TEXT COMPRESSED, `odd', ``name` YEAR COMMENT 'it''s \\',
  o VARBINARY(3) DEFAULT X'7f00', p VARCHAR(3) DEFAULT '😀', KEY (a, d DESC)) COMMENT 'é';
INSERT INTO t VALUES (1, -1.5, 0.1, 1025, 'é', 'p,😀', now(3), '-1:2:3.4', uuid(), '::1', point(1, 2), '[1]', 'ж', repeat('m', 900),
  repeat('n', 50000), 2001, DEFAULT, DEFAULT);
INSERT INTO t () VALUES ();

-- New columns give the old rows their values
UPDATE t SET b = 2;
ALTER TABLE t ADD q DATETIME(6) DEFAULT now(6), ADD r FLOAT DEFAULT 1.2345678, ADD s INT NOT NULL, ADD x TEXT DEFAULT 'é';
ALTER TABLE t ADD y VARCHAR(3) DEFAULT '😀', ADD z CHAR(9) DEFAULT (nullif(@@time_zone, 'SYSTEM'));
ALTER TABLE t ADD u TIMESTAMP DEFAULT now() FIRST, CHANGE a b DECIMAL(22,5), CHANGE b a FLOAT, DROP c;
UPDATE t SET s = 3;

-- An index is ignored
ALTER TABLE t ALTER INDEX a IGNORED;

-- It is used again
ALTER TABLE t ALTER INDEX a NOT IGNORED;

-- A copy invents values
ALTER TABLE t ADD v CHAR(36) DEFAULT uuid(), ALGORITHM=COPY;
DELETE FROM t WHERE id = 2;

-- A copy that a replica repeats swaps two names
UPDATE t SET n = NULL;
ALTER TABLE t CHANGE a b VARCHAR(20), CHANGE b a INT, DROP r, ADD r FLOAT DEFAULT 7.6543219, ADD w CHAR(1) DEFAULT '😀', ALGORITHM=COPY;

-- Others need the session's time zone, or leave rows out
SET STATEMENT time_zone = '+03:00' FOR ALTER TABLE t MODIFY u DATETIME, ALGORITHM=COPY;
INSERT INTO t (s) VALUES (3), (3);
ALTER IGNORE TABLE t ADD UNIQUE (s), RENAME TO renamed;
RENAME TABLE renamed TO t;

-- A mode changes an untouched column, and an expression needs the time zone
CREATE OR REPLACE TABLE t (d DATE, at DATETIME);
INSERT INTO t VALUES ('2020-00-01', '2020-01-01');
SET STATEMENT sql_mode = NO_ZERO_IN_DATE FOR ALTER TABLE t ADD n INT, ALGORITHM=COPY;
CREATE TABLE zoned SELECT at FROM t;
/* From MariaDB 11 on, a replica computes the column anew, in its own zone (ndb-binlog(7)). */
SET @zone = if(version() LIKE '10.%', '+03:00', @@time_zone);
SET STATEMENT time_zone = @zone FOR ALTER TABLE zoned ADD u BIGINT AS (unix_timestamp(at)) STORED;

-- Unique keys, and those of digests
DROP TABLE t, zoned;
CREATE TABLE t (k VARCHAR(9) COLLATE utf8mb4_czech_ci PRIMARY KEY, u VARCHAR(9) UNIQUE, w TEXT, UNIQUE (w));
INSERT INTO t VALUES ('a', 'a', 'a'), ('b', 'b', 'b'), ('c', 'c', 'c'), ('d', 'd', repeat('d', 40000));

-- Rows swap their values
BEGIN;
UPDATE t SET u = NULL, k = 'z' WHERE k = 'a';
UPDATE t SET u = 'A', k = 'A' WHERE k = 'b';
UPDATE t SET u = 'B', k = 'B' WHERE k = 'z';
UPDATE t SET w = NULL WHERE k = 'c';
UPDATE t SET w = 'C' WHERE k = 'd';
UPDATE t SET w = repeat('d', 40000) WHERE k = 'c';
COMMIT;

-- No primary key, long values and virtual columns
CREATE OR REPLACE TABLE t (n INT, b LONGBLOB, v LONGBLOB AS (concat(n, b)), w INT AS (n + 1), s INT AS (n * 2) STORED, KEY (w));
INSERT INTO t (n, b) VALUES (1, 'x'), (1, 'x'), (2, repeat('y', 99000)), (2, repeat('z', 99000)), (3, repeat('q', 99000));

-- They change
DELETE FROM t WHERE n = 1 LIMIT 1;
UPDATE t SET b = repeat('w', 70000) WHERE b LIKE 'z%';
UPDATE t SET n = 4 WHERE n = 3;
CREATE TABLE selected AS SELECT n, b FROM t;

-- TRUNCATE, and a swap of names
TRUNCATE t;
INSERT INTO t (n) VALUES (9);
RENAME TABLE t TO x, selected TO t, x TO selected;

-- Foreign keys
DROP TABLE t, selected;
CREATE TABLE parent (id INT PRIMARY KEY, u INT UNIQUE);
CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO parent VALUES (1, 1), (2, 2), (3, 3);
INSERT INTO child VALUES (1, 1), (2, 2), (3, 3);

-- Cascades, and changes of both tables
DELETE FROM parent WHERE id = 1;
UPDATE parent SET id = 7 WHERE id = 2;
ALTER TABLE parent RENAME COLUMN id TO k;
ALTER TABLE parent ADD c INT, ALGORITHM=COPY;
RENAME TABLE child TO kid, parent TO elder;
ALTER TABLE kid ADD CHECK (id > 0);

-- A parent gets partitions
ALTER TABLE elder DROP u;
ALTER TABLE elder PARTITION BY RANGE (k) (PARTITION a VALUES LESS THAN (5), PARTITION b VALUES LESS THAN MAXVALUE);

-- It loses them
ALTER TABLE elder DROP PARTITION a;
ALTER TABLE elder REMOVE PARTITIONING;

-- Partitions
DROP TABLE kid, elder;
CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY RANGE (id)
  (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20), PARTITION c VALUES LESS THAN (30));
ALTER TABLE t ADD PARTITION (PARTITION d VALUES LESS THAN (40), PARTITION e VALUES LESS THAN (50));
INSERT INTO t SELECT seq FROM seq_1_to_49;
ALTER TABLE t DROP PARTITION a;
ALTER TABLE t TRUNCATE PARTITION b;
ALTER TABLE t REORGANIZE PARTITION c, d INTO (PARTITION d VALUES LESS THAN (40));

-- Partitions move
CREATE TABLE x (id INT PRIMARY KEY);
ALTER TABLE t EXCHANGE PARTITION e WITH TABLE x;
ALTER TABLE t REMOVE PARTITIONING;

-- The columns of foreign keys grow
CREATE TABLE above (n INT PRIMARY KEY, s VARCHAR(9) UNIQUE);
CREATE TABLE below (n INT REFERENCES above (n), s VARCHAR(9) REFERENCES above (s));
ALTER TABLE above MODIFY n BIGINT, MODIFY s VARCHAR(99);
ALTER TABLE below MODIFY n BIGINT, MODIFY s VARCHAR(99);
CREATE VIEW seen AS SELECT * FROM above;

-- A table takes the name of a view
RENAME TABLE seen TO unseen;
RENAME TABLE below TO seen;

-- ... even of one that selects from it
CREATE TABLE young (n INT);
CREATE VIEW stand_in AS SELECT n FROM young;
RENAME TABLE stand_in TO invalid;
RENAME TABLE young TO stand_in;
RENAME TABLE invalid TO retired;
DROP VIEW retired;

-- Other engines
ALTER TABLE x ENGINE=InnoDB;
INSERT INTO x VALUES (99);
ALTER TABLE x ENGINE=NDB;

-- Sequences
CREATE SEQUENCE s START 5 INCREMENT 2 NOCACHE;
CREATE OR REPLACE TABLE x (id INT DEFAULT nextval(s));

-- One advances
INSERT INTO x VALUES (), ();

-- One goes back
ALTER SEQUENCE s RESTART 1 MAXVALUE 99;

-- Views and routines
CREATE FUNCTION f(a INT) RETURNS CHAR(9) DETERMINISTIC COMMENT 'it''s' RETURN concat('é', a);
CREATE PROCEDURE p(OUT a INT) READS SQL DATA SQL SECURITY INVOKER BEGIN SELECT count(*) INTO a FROM t; END;
CREATE ALGORITHM=MERGE VIEW w AS SELECT id, f(id) AS `é`, 'a\nb\\' AS c FROM t WHERE id > 30 WITH LOCAL CHECK OPTION;
CREATE SQL SECURITY INVOKER VIEW old AS SELECT id FROM w;

-- They change
ALTER FUNCTION f COMMENT 'new';
RENAME TABLE old TO v;
DROP PROCEDURE p;
CREATE PROCEDURE keeps_charset(x VARCHAR(10)) SELECT charset(x);
ALTER DATABASE CHARACTER SET cp1251;
ALTER PROCEDURE keeps_charset COMMENT 'altered';
ALTER DATABASE COLLATE latin1_bin COMMENT 'new';
SET sql_mode = ORACLE;
CREATE PACKAGE k AS FUNCTION g RETURN INT; END;
CREATE PACKAGE BODY k AS FUNCTION g RETURN INT AS BEGIN RETURN 1; END; END;
