# ALTER TABLE leaves no row that breaks a rule of the new table, and refuses only what InnoDB refuses.

--case generated columns follow the column that takes a name
CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, s INT AS (a - b) STORED, v INT AS (a * 2) VIRTUAL, KEY (v));
INSERT INTO t (id, a, b) VALUES (1, 1, 2);
ALTER TABLE t DROP a, ADD a INT DEFAULT 50;
SELECT s, v FROM t FORCE INDEX (v) WHERE v = 100;
CREATE TABLE u (id INT PRIMARY KEY, a INT, b INT, s INT AS (a - b) STORED);
INSERT INTO u (id, a, b) VALUES (1, 1, 2);
ALTER TABLE u CHANGE a b INT, CHANGE b a INT, MODIFY s INT AS (a - b) STORED;

--case a foreign key that is added again tests the rows
CREATE TABLE p (id INT PRIMARY KEY);
CREATE TABLE c (id INT PRIMARY KEY, p INT, CONSTRAINT f FOREIGN KEY (p) REFERENCES p (id));
SET foreign_key_checks = 0; INSERT INTO c VALUES (1, 9); SET foreign_key_checks = 1;
--for change in DROP FOREIGN KEY f, ADD | ADD
--error 1452
ALTER TABLE c ${change} CONSTRAINT g FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE;
--end

--case a parent keeps its trailing blanks
CREATE TABLE p (id VARCHAR(10) COLLATE utf8mb4_nopad_bin PRIMARY KEY);
CREATE TABLE c (id INT PRIMARY KEY, p VARCHAR(10) COLLATE utf8mb4_nopad_bin, FOREIGN KEY (p) REFERENCES p (id));
INSERT INTO p VALUES ('a '); INSERT INTO c VALUES (1, 'a ');
--error 1833
ALTER TABLE p MODIFY id CHAR(10) COLLATE utf8mb4_nopad_bin;

--case a very wide column becomes narrower
CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(16000) CHARSET utf8mb4);
INSERT INTO t VALUES (1, repeat('x', 12000));
--error 1265 1406
ALTER TABLE t MODIFY v VARCHAR(9000) CHARSET utf8mb4;

--case a row may grow into the room of a dropped column
CREATE TABLE t (id INT PRIMARY KEY, note TEXT, name VARCHAR(255), KEY (name));
INSERT INTO t VALUES (1, repeat('x', 29900), '');
ALTER TABLE t DROP note;
UPDATE t SET name = repeat('y', 255);

--case JSON is what MariaDB takes for it
CREATE TABLE t (id INT PRIMARY KEY);
INSERT INTO t VALUES (1);
ALTER TABLE t ADD j JSON NOT NULL;
INSERT INTO t VALUES (2, '{"path": "C:\\Windows", "price": 1.}');
--error 4025
INSERT INTO t VALUES (3, '{');
SET check_constraint_checks = 0; INSERT INTO t VALUES (4, '{');

--case a counter beyond 2^63 survives a copy
CREATE TABLE t (id BIGINT UNSIGNED PRIMARY KEY AUTO_INCREMENT, a INT);
INSERT INTO t VALUES (9223372036854775900, 1);
ALTER TABLE t ADD CHECK (a > 0);
INSERT INTO t (a) VALUES (2);
DELETE FROM t; ALTER TABLE t ALGORITHM = COPY, FORCE; INSERT INTO t (a) VALUES (3);
CREATE TABLE u (id BIGINT UNSIGNED PRIMARY KEY AUTO_INCREMENT) AUTO_INCREMENT = 9223372036854776000;
INSERT INTO u () VALUES ();
CREATE TABLE v (id BIGINT UNSIGNED PRIMARY KEY AUTO_INCREMENT) AUTO_INCREMENT = 9223372036854776000 SELECT 1 a;

--case foreign keys are shown with the session's quotes
CREATE TABLE parents (id INT PRIMARY KEY);
CREATE TABLE c (id INT PRIMARY KEY, `a b` INT, `a``b` INT, CONSTRAINT f FOREIGN KEY (`a b`) REFERENCES parents (id));
-- Before 10.11.19, InnoDB does not double the quote in this name, and shows invalid SQL. engine_sql.bats covers every version.
ALTER TABLE c COMMENT '' /*M!101119 , ADD CONSTRAINT g FOREIGN KEY (`a``b`) REFERENCES parents (id) */;
SET sql_mode = ANSI_QUOTES; SHOW CREATE TABLE c;
SET sql_mode = DEFAULT, sql_quote_show_create = 0; SHOW CREATE TABLE c;
SET sql_quote_show_create = DEFAULT;

--case NOT NULL turns NULL into the former default, unless InnoDB copies too
SET sql_mode = '';
--for change in MODIFY s VARCHAR(10) NOT NULL DEFAULT 'new', MODIFY n INT NOT NULL DEFAULT 8 | MODIFY b BIT(3) NOT NULL, MODIFY x TEXT NOT NULL, MODIFY z INT NOT NULL | DROP PRIMARY KEY, ADD PRIMARY KEY (n) | MODIFY n INT NOT NULL DEFAULT 7, ALGORITHM=COPY | MODIFY n BIGINT NOT NULL DEFAULT 7
CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, s VARCHAR(10) DEFAULT 'new', n INT DEFAULT 7, b BIT(3) DEFAULT 5, x TEXT, z INT);
INSERT INTO t VALUES (1, NULL, NULL, NULL, NULL, NULL), (2, 'old', 2, 2, 'two', 2);
ALTER TABLE t ${change};
SELECT id, s, n, b + 0, x, z FROM t ORDER BY id;
--end

--case NOT NULL beside another clause gives InnoDB's value
--large
SET sql_mode = '';
--for alter in ALTER | ALTER IGNORE
--for beside in FIRST | , ADD mail INT | , DROP fax | , RENAME COLUMN fax TO phone | , MODIFY word VARCHAR(20) | , MODIFY word VARCHAR(9) COLLATE utf8mb4_bin | , MODIFY fax BIGINT | , ADD UNIQUE (fax) | , ADD v INT AS (fax) | , ADD n SERIAL | , ADD at DATETIME DEFAULT now() | , ADD n INT DEFAULT (fax) | , ADD CHECK (id > 0) | , FORCE
CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, state VARCHAR(9) DEFAULT 'open', fax INT, word VARCHAR(9)) CHARSET utf8mb4;
INSERT INTO t VALUES (1, NULL, 5, 'a');
${alter} TABLE t MODIFY state VARCHAR(9) NOT NULL DEFAULT 'new' ${beside};
SELECT state FROM t;
--end
--end

--case a new index judges no old value
--for change in ADD KEY (twice) | ADD FULLTEXT (body)
CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, body TEXT, day DATETIME NOT NULL, n INT CHECK (n > 0), twice INT AS (2 * n));
SET sql_mode = '', check_constraint_checks = 0; INSERT INTO t (id, body, day, n) VALUES (1, 'draft', '0000-00-00', -1);
SET sql_mode = 'TRADITIONAL', check_constraint_checks = 1;
ALTER TABLE t ${change};
SELECT @@sql_mode, t.* FROM t;
--error 4025
INSERT INTO t (id, day, n) VALUES (2, '2020-01-01', -1);
--end
