# Sequences and temporary tables, and the triggers of tables that stay.
--case a refused DROP leaves the table and its triggers
CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE c (id INT, FOREIGN KEY (id) REFERENCES t (id)); CREATE SEQUENCE s;
CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.id = NEW.id + 50;
--error 1361
CREATE TRIGGER none BEFORE UPDATE ON s FOR EACH ROW SET @a = 1;
--error 4090
DROP SEQUENCE t;
INSERT INTO t VALUES (1); DROP SEQUENCE IF EXISTS t, s; INSERT INTO t VALUES (2);
--error 1451
DROP TABLE t; DROP TABLE IF EXISTS t; CREATE OR REPLACE TABLE t (n INT);
INSERT INTO t VALUES (3); DROP TRIGGER g; INSERT INTO t VALUES (4);

--case sequences under LOCK TABLES
CREATE SEQUENCE s; CREATE SEQUENCE gone; FLUSH TABLES s; SHOW FULL TABLES;
LOCK TABLES s WRITE, gone WRITE; SELECT nextval(s);
CREATE OR REPLACE SEQUENCE s START WITH 70; SELECT nextval(s); SELECT nextval(s);
ALTER SEQUENCE s RESTART 200; SELECT nextval(s); SELECT setval(s, 300); SELECT nextval(s);
ALTER SEQUENCE s INCREMENT 10; SELECT nextval(s); SELECT nextval(s);
DROP SEQUENCE gone; UNLOCK TABLES; SELECT nextval(s); SHOW FULL TABLES;

--for change in ENGINE = InnoDB | ENGINE = Aria, RENAME TO moved
--case triggers follow ALTER TABLE ${change}
CREATE TABLE t (id INT PRIMARY KEY); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.id = NEW.id + 50;
ALTER TABLE t ${change}; CREATE TABLE other (n INT); RENAME TABLE IF EXISTS moved TO t;
INSERT INTO t VALUES (1); ALTER TABLE t ENGINE = NDB; INSERT INTO t VALUES (2); DROP TRIGGER g; INSERT INTO t VALUES (3);
--end

--case a temporary table behaves as its local engine does
CREATE TABLE model (id SMALLINT AUTO_INCREMENT PRIMARY KEY, k INT, n INT, v INT AS (n * 2) VIRTUAL, KEY (k), KEY (v));
CREATE TEMPORARY TABLE t LIKE model; INSERT INTO t (k, n) SELECT seq % 3, seq FROM seq_1_to_9;
UPDATE t SET id = id + 500; UPDATE t FORCE INDEX (k) SET id = id + 20, n = n + 1 WHERE k = 1;
SELECT v FROM t FORCE INDEX (v) WHERE v > 4 ORDER BY v;
INSERT INTO t (id, n) VALUES (502, 0), (NULL, 7) ON DUPLICATE KEY UPDATE n = 99;
ALTER TABLE t ADD m INT, RENAME TO u; SELECT * FROM u ORDER BY id; TRUNCATE u; INSERT INTO u () VALUES (); SELECT id FROM u;

--case ndb_local_tables obeys enforce_storage_engine
SET enforce_storage_engine = InnoDB, ndb_local_tables = NDB; CREATE TABLE t (n INT) ENGINE = InnoDB;
--rows InnoDB
SELECT engine FROM information_schema.tables WHERE table_schema = database();

--for change in ALTER TABLE t ENGINE = NDB | DROP INDEX n ON t
--case enforce_storage_engine moves a table in ${change}
CREATE TABLE t (n INT, KEY (n)) ENGINE = NDB; INSERT INTO t VALUES (1); SET enforce_storage_engine = InnoDB, sql_mode = '';
${change};
--rows 1 InnoDB
SELECT n, engine FROM t, information_schema.tables WHERE table_schema = database();
DROP TABLE t;
--rows 0
SELECT count(*) FROM information_schema.tables WHERE table_schema = database();
--end
