# Stored programs that run one statement many times.
--case triggers and loops draw the numbers of single statements
CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq, 0 FROM seq_1_to_70;
CREATE TABLE audit (id SMALLINT AUTO_INCREMENT PRIMARY KEY, what INT UNIQUE);
CREATE TRIGGER noted AFTER UPDATE ON t FOR EACH ROW INSERT INTO audit VALUES (nullif(NEW.n, 0), NULL);
--for step in 1 | 3
SET auto_increment_increment = ${step};
UPDATE t SET n = 0; INSERT INTO audit VALUES (); SELECT last_insert_id();
BEGIN; UPDATE t SET n = 0 WHERE id < 30; ROLLBACK; INSERT INTO audit VALUES (); SELECT last_insert_id();
SELECT max(id) INTO @top FROM audit; UPDATE t SET n = CASE id WHEN 20 THEN @top + 70 WHEN 50 THEN @top + 900 ELSE 0 END;
INSERT INTO audit VALUES (); SELECT last_insert_id();
--end
SET auto_increment_increment = 1;
CREATE PROCEDURE fill(n INT) FOR i IN 1..n DO INSERT INTO audit (what) VALUES (NULL); IF i = 21 THEN INSERT INTO audit (what) VALUES (NULL), (NULL); END IF; END FOR;
BEGIN; CALL fill(40); SELECT last_insert_id(); INSERT INTO audit VALUES (); CALL fill(9); COMMIT; CALL fill(9);
CREATE PROCEDURE fail() BEGIN START TRANSACTION; FOR i IN 1..30 DO INSERT INTO audit (what) VALUES (i % 25); END FOR; END;
--error 1062
CALL fail();
COMMIT; INSERT INTO audit VALUES (); SELECT last_insert_id();

--case a loop uses up a small type as with InnoDB
CREATE TABLE t (id TINYINT AUTO_INCREMENT PRIMARY KEY);
--error 167
BEGIN NOT ATOMIC START TRANSACTION; FOR i IN 1..200 DO INSERT INTO t VALUES (); END FOR; END;
COMMIT;

--case autocommitted writes in a program meet its handlers
CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, n TINYINT NOT NULL DEFAULT 0, word VARCHAR(3));
CREATE TABLE seen (i INT PRIMARY KEY, failed INT, changed INT, number INT);
CREATE PROCEDURE merge_in() BEGIN DECLARE f INT; DECLARE CONTINUE HANDLER FOR 1062 SET f = 1; FOR i IN 1..9 DO SET f = 0; INSERT INTO t (u) VALUES (i DIV 2); INSERT INTO seen VALUES (i, f, row_count(), last_insert_id()); END FOR; END;
CALL merge_in();
--error 1062
BEGIN NOT ATOMIC INSERT INTO t (u) VALUES (20); INSERT INTO t (u) VALUES (20); INSERT INTO t (u) VALUES (21); END;
CREATE PROCEDURE set_row(k VARCHAR(9), v INT, w TEXT) UPDATE t SET n = v, word = w WHERE id = k;
CREATE PROCEDURE set_by_number(k DECIMAL(5,1), v DOUBLE) UPDATE t SET n = v WHERE id = k;
CALL set_row('1', 5, 'abc'); CALL set_row('1', 5, 'abc'); CALL set_row(NULL, 6, ''); CALL set_row('2.4', 7, NULL);
CALL set_by_number(1.4, 8); CALL set_by_number(2.0, 8.5);
--error 1264
CALL set_row('1', 500, '');
--error 1048
CALL set_row('1', NULL, '');
--error 1406
CALL set_row('1', 1, 'long');

--case sequences in loops, and twice in one expression
--for options in CACHE 1000 | NOCACHE | INCREMENT -3 CACHE 4 | INCREMENT 7 CACHE 2 MINVALUE 1 MAXVALUE 60 CYCLE | INCREMENT 0
CREATE OR REPLACE SEQUENCE s ${options}; CREATE OR REPLACE TABLE t (i INT PRIMARY KEY, v BIGINT DEFAULT nextval(s));
BEGIN NOT ATOMIC FOR i IN 1..12 DO INSERT INTO t (i) VALUES (i); SET @v = nextval(s); END FOR; END;
INSERT INTO t VALUES (20, 0); INSERT INTO t VALUES (21, nextval(s)), (22, nextval(s)), (23, DEFAULT);
SELECT @v, nextval(s), if(0, nextval(s), 0), nextval(s), lastval(s); SELECT next_not_cached_value, cycle_count FROM s;
SELECT setval(s, 55), nextval(s); SELECT nextval(s); SELECT next_not_cached_value, cycle_count FROM s;
SELECT nullif(nextval(s), 0); SELECT benchmark(5, nextval(s)); SELECT nextval(s); SELECT next_not_cached_value, cycle_count FROM s;
SELECT * FROM t ORDER BY i;
--end
DROP TABLE t; CREATE OR REPLACE SEQUENCE s MAXVALUE 5 CACHE 2; SELECT nextval(s), nextval(s); SELECT nextval(s); SELECT nextval(s); SELECT nextval(s);
--error 4084
SELECT nextval(s);
