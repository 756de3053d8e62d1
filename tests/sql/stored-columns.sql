-- ALTER TABLE computes a stored column again exactly when InnoDB does.
--case partitions go by the stored values, whatever the session's time zone
CREATE TABLE v (a TIMESTAMP, h DATE AS (DATE(a)) STORED) PARTITION BY RANGE COLUMNS (h)
  (PARTITION a VALUES LESS THAN ('2020-01-02'), PARTITION b VALUES LESS THAN (MAXVALUE));
SET time_zone = '+00:00';
INSERT INTO v (a) VALUES ('2020-01-01 10:00'), ('2020-01-02 02:00');
SET time_zone = '-05:00';
ALTER TABLE v DROP PARTITION a;
SELECT h FROM v;

--case a virtual column behind a stored one changes its type
CREATE TABLE y (a DECIMAL(5,2), v DECIMAL(5,2) AS (a) VIRTUAL, s DECIMAL(6,2) AS (v * 2) STORED);
INSERT INTO y (a) VALUES (1.25);
ALTER TABLE y MODIFY v INT AS (a) VIRTUAL;
SELECT * FROM y;

--case a narrower virtual column must fit the rows
CREATE TABLE t (a INT, v INT AS (a) VIRTUAL);
INSERT INTO t (a) VALUES (100000);
--error 1264
ALTER TABLE t MODIFY v SMALLINT AS (a) VIRTUAL;
SELECT * FROM t;

--case stored values stay unless InnoDB copies the table
--large
--for copy in ADD KEY (shop) | AUTO_INCREMENT = 1 | ADD FULLTEXT (word)
--for beside in COMMENT '' | ADD m INT FIRST | DROP n | MODIFY word VARCHAR(20) | MODIFY word VARCHAR(300) | MODIFY n BIGINT | MODIFY n INT NOT NULL | ADD v INT AS (k) | ADD r DOUBLE DEFAULT (k) | RENAME COLUMN at TO moment | FORCE
SET time_zone = '+00:00';
CREATE OR REPLACE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (DATE(at)) STORED, n INT,
  word VARCHAR(10), k INT, shop INT AS (k + 1));
INSERT INTO t (id, at, n) VALUES (5, '2024-12-31 22:00:00', 1);
SET time_zone = '+05:00';
ALTER TABLE t ${beside}, ${copy};
SELECT day FROM t;
--end
--end

--case DROP PARTITION neither computes nor tests the rows that stay
CREATE TABLE t (id INT PRIMARY KEY, n INT, g INT AS (10 / n) STORED, d DATE, CHECK (n > 0))
  PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (2), PARTITION b VALUES LESS THAN (9));
SET sql_mode = '', check_constraint_checks = 0;
INSERT INTO t (id, n, d) VALUES (1, 1, '2024-01-01'), (2, 0, '0000-00-00');
SET sql_mode = TRADITIONAL, check_constraint_checks = 1;
ALTER TABLE t DROP PARTITION a;
SELECT * FROM t ORDER BY id;

--case a copy that InnoDB would not need tests only the virtual columns whose indexes InnoDB builds
CREATE TABLE t (id INT PRIMARY KEY, due DATE, town VARCHAR(9) COLLATE utf8mb4_polish_ci, s VARCHAR(9), n INT CHECK (n > 0));
SET check_constraint_checks = 0; INSERT INTO t VALUES (1, '0000-00-00', 'a', 'abc', 0); SET check_constraint_checks = 1;
ALTER TABLE t ADD v TINYINT AS (length(s) * 100) VIRTUAL, ADD w INT AS (length(s)) VIRTUAL, ALGORITHM = INSTANT;
SET sql_mode = TRADITIONAL;
ALTER TABLE t ADD KEY (town); ALTER TABLE t ADD KEY (w);
--error 1264
ALTER TABLE t ADD KEY (v);
SET sql_mode = ''; ALTER TABLE t ADD KEY (v); SET sql_mode = TRADITIONAL;
ALTER TABLE t ADD KEY (town, id);
SET STATEMENT sql_mode = '' FOR INSERT INTO t (id, town, s) VALUES (2, 'b', 'abc');
--error 1062
ALTER TABLE t ADD UNIQUE (s);
SELECT id, due FROM t FORCE INDEX (w) WHERE w = 3 ORDER BY id;
