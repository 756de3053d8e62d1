--case ranges, lists and batched joins change every row, compute virtual columns, and count their rows
CREATE TABLE t (id INT PRIMARY KEY, k INT, twice INT AS (2 * k), n INT, KEY (k));
INSERT INTO t (id, k) SELECT seq, seq DIV 3 FROM seq_1_to_300;
DELETE a FROM t a WHERE id < 20;
DELETE a FROM t a WHERE id IN (31, 33, 35);
UPDATE t LEFT JOIN seq_1_to_15 ON seq = k SET n = ifnull(seq, twice) WHERE id BETWEEN 40 AND 60;
UPDATE t SET n = twice WHERE id IN (70, 80);
SELECT sum(twice) FROM seq_1_to_30 STRAIGHT_JOIN t ON k = seq;
SELECT * FROM t WHERE id < 90 ORDER BY id;
SELECT sum(k) FROM t WHERE id BETWEEN 100 AND 150 AND n = 1 LIMIT ROWS EXAMINED 9;
FLUSH STATUS;
SELECT twice FROM t WHERE id IN (100, 110, 120) ORDER BY id;
UPDATE t SET n = 1 WHERE id = 100;
SHOW STATUS WHERE variable_name IN ('Rows_read', 'Handler_update');

--case the error of a row that was sent with others has its number
CREATE TABLE t (id INT PRIMARY KEY);
CREATE PROCEDURE p() BEGIN DECLARE EXIT HANDLER FOR 1062 GET DIAGNOSTICS CONDITION 1 @row = ROW_NUMBER;
  INSERT INTO t VALUES (1), (2), (1), (4); END;
CALL p();
SELECT @row;

--case an update that changes no value affects no row
CREATE TABLE t (id INT PRIMARY KEY, n INT, body MEDIUMTEXT);
INSERT INTO t VALUES (1, 1, repeat('x', 100000)), (2, 1, '');
ALTER TABLE t ADD late INT DEFAULT 3;
UPDATE t SET n = 1;
SELECT row_count();
UPDATE t SET body = repeat('x', 100000);
SELECT row_count();
UPDATE t SET body = '';
SELECT row_count(), sum(length(body)) FROM t;
