# What follows from InnoDB's storing the rows in the order of their primary key.

--case a DELETE that collects its rows first deletes them in the order of the key
CREATE TABLE source (i INT, u BIGINT UNSIGNED, s VARCHAR(9), d DECIMAL(9, 2), f DOUBLE, day DATE, b BIT(12), e ENUM('z', 'a'));
INSERT INTO source SELECT (cast(seq AS SIGNED) - 4) * 129, seq << 61, elt(seq, 'b', 'A', 'aa', 'C', 'é', 'ab', ''), 4.5 - seq,
  3.3 - seq, '2020-01-01' + INTERVAL seq * 99 DAY, seq * 129, 1 + seq % 2 FROM seq_1_to_7;
--for key in i | u | s | d | f | day | b | e, i DESC
CREATE OR REPLACE TABLE t (PRIMARY KEY (${key})) SELECT * FROM source;
DELETE FROM t WHERE i < (SELECT max(i) FROM t) RETURNING i;
--end
DELETE FROM source WHERE i < (SELECT max(i) FROM source) RETURNING i;

--case a merge of indexes and a DELETE with a join keep that order
CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, KEY (a), KEY (b)); INSERT INTO t SELECT seq, seq, -seq FROM seq_1_to_999;
SELECT * FROM t FORCE INDEX (a, b) WHERE a BETWEEN 254 AND 257 OR b BETWEEN -513 AND -511;
CREATE TRIGGER note AFTER DELETE ON t FOR EACH ROW SET @seen = concat_ws(' ', @seen, OLD.id);
DELETE t FROM seq_253_to_259 STRAIGHT_JOIN t ON id = seq;
SELECT @seen;

--for key in PRIMARY KEY | NOT NULL UNIQUE
--case ORDER BY a long key that is ${key} needs no sort
CREATE TABLE t (path VARCHAR(700) ${key}, n INT);
INSERT INTO t SELECT concat(repeat('語', 400), elt(seq, 'c', 'B', 'a', 'D')), seq FROM seq_1_to_4;
CREATE VIEW v AS SELECT * FROM t;
--for rest in t ORDER BY path | v ORDER BY path DESC | t WHERE n > 1 ORDER BY path LIMIT 99 | t ORDER BY path FOR UPDATE
SELECT n FROM ${rest};
--end
SELECT a.n FROM t a LEFT JOIN t b ON b.path = a.path AND b.n = 1 ORDER BY a.path;
--end

--case ties in ORDER BY a part of the key follow its other parts
CREATE TABLE t (a INT, b INT, n INT, PRIMARY KEY (a, b)); INSERT INTO t SELECT seq % 2, seq, seq FROM seq_1_to_40;
SELECT * FROM t ORDER BY a;
SELECT * FROM t ORDER BY a DESC;

--case a sort of the transaction's own rows uses its buffer
CREATE TABLE t (id INT PRIMARY KEY, n INT);
BEGIN; INSERT INTO t SELECT seq, -seq FROM seq_1_to_3000; SELECT id FROM t ORDER BY n;
--rows 1
SELECT variable_value < 5 FROM information_schema.session_status WHERE variable_name = 'SORT_MERGE_PASSES';

--for change in DROP code | DROP PRIMARY KEY
--case the rows keep their order after ${change}
CREATE TABLE t (code INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq * 7 % 20, seq FROM seq_1_to_20;
ALTER TABLE t ${change};
SELECT n FROM t;
--end

--for change in DROP KEY code | MODIFY code INT NULL
--case the rows keep the order of a unique key after ${change}
CREATE TABLE t (code INT NOT NULL UNIQUE, n INT); INSERT INTO t SELECT seq * 7 % 20, seq FROM seq_1_to_20;
ALTER TABLE t ${change};
SELECT n FROM t;
--end
