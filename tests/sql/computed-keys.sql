# Look-ups whose keys the engine computes in advance, from the rows that the other tables will deliver.
# The tables are small, so that the cases lock: a read without locks would copy them.
--case keys that expressions compute
CREATE TABLE a (id INT PRIMARY KEY, n INT, word VARCHAR(20), day DATE, doc JSON, twice INT AS (2 * n) VIRTUAL);
CREATE TABLE b (id INT PRIMARY KEY, name VARCHAR(40) UNIQUE, day DATE, small TINYINT, v INT, KEY (day), KEY (small, v));
INSERT INTO a (id, n, word, day, doc) SELECT seq, nullif(seq * 7 % 61, 3), concat('Word ', seq % 50), '2020-01-01' + INTERVAL seq DAY,
  json_object('b', seq * 3) FROM seq_1_to_90;
INSERT INTO b SELECT seq, concat('word ', seq), '2020-01-01' + INTERVAL seq % 40 DAY, seq % 100, seq FROM seq_1_to_200;
SET @shift = 5;
--for on in b.id = a.n * 3 + @shift | b.id = a.twice | b.name = concat('word ', a.n) | b.name = upper(a.word)
  | b.id = json_value(a.doc, '$.b') + 0 | b.day = a.day - INTERVAL 1 MONTH | b.small = a.n * 4 | b.id = 100 DIV (a.n % 5)
  | b.small = a.id AND b.v = if(a.id % 2, a.id, a.id + 100) | b.id = a.word | b.id = crc32(a.word) % 200
SELECT a.id, b.id FROM a LEFT JOIN b ON ${on} ORDER BY a.id, b.id FOR UPDATE; SHOW COUNT(*) WARNINGS;
SELECT a.id, (SELECT sum(v) FROM b WHERE ${on}) FROM a WHERE a.id % 3 ORDER BY a.id LOCK IN SHARE MODE;
UPDATE IGNORE a SET doc = json_set(doc, '$.c', (SELECT max(v) FROM b WHERE ${on})) WHERE id > 4;
--end
SELECT a.id, b.id, c.id FROM a LEFT JOIN b ON b.id = a.n + 170 LEFT JOIN b c ON c.id = coalesce(b.v - a.id, a.id) ORDER BY a.id FOR UPDATE;

--case a key that cannot be computed for a later row fails the statement only at that row
CREATE TABLE a (id BIGINT PRIMARY KEY); CREATE TABLE b (id BIGINT PRIMARY KEY);
INSERT INTO a SELECT seq FROM seq_1_to_60; INSERT INTO a VALUES (9223372036854775807); INSERT INTO b SELECT seq FROM seq_1_to_99;
SELECT b.id FROM a STRAIGHT_JOIN b ON b.id = a.id + 1 ORDER BY a.id LIMIT 60 FOR UPDATE; SHOW COUNT(*) WARNINGS;
--error 1690
SELECT sum(b.id) FROM a STRAIGHT_JOIN b ON b.id = a.id + 1 FOR UPDATE;

--case a constant that only later rows need gives its error or warning
CREATE TABLE a (id INT PRIMARY KEY, n INT, w VARCHAR(30)); CREATE TABLE b (id INT PRIMARY KEY, v INT);
INSERT INTO a SELECT seq, 0, seq FROM seq_1_to_60; INSERT INTO b SELECT seq, seq FROM seq_1_to_3000;
SET @big = 9223372036854775807;
--error 1292
UPDATE a SET n = (SELECT v FROM b WHERE b.id = a.id + 1) WHERE id + 0 < 30 OR crc32(w) > concat('1', 'x');
--error 1292
UPDATE a SET n = (SELECT v FROM b WHERE b.id = a.id + 1) WHERE id + 0 < 30 OR DATE '2020-01-01' + INTERVAL id DAY > concat('2020-13', '-45');
--error 1690
SELECT count(*) FROM a STRAIGHT_JOIN b ON b.id = a.id + if(a.id > 30, @big + 1, 0) FOR UPDATE;
SELECT count(*) FROM a STRAIGHT_JOIN b ON b.id = a.id + if(a.id > 30, cast('1x' AS SIGNED), 0) FOR UPDATE; SHOW COUNT(*) WARNINGS;

--case a value that the statement holds during a subquery stays that of the present row
CREATE TABLE a (id INT PRIMARY KEY, w VARCHAR(30), n INT, r VARCHAR(60)); CREATE TABLE b (name VARCHAR(60) PRIMARY KEY, v INT);
INSERT INTO a SELECT seq, concat(' w', seq), nullif(seq % 4, 0), NULL FROM seq_1_to_400;
INSERT INTO b SELECT concat('w', seq), seq FROM seq_2001_to_6000;
--for value in trim(w) | substr(w, 2) | w | n + id
CREATE OR REPLACE VIEW d AS SELECT id, r, ${value} x FROM a;
UPDATE d SET r = concat_ws(':', x, (SELECT v FROM b WHERE b.name = concat(d.x))); SELECT id, r FROM a ORDER BY id;
SELECT id, ${value} x FROM a HAVING x <> coalesce((SELECT name FROM b WHERE b.name = concat(x) FOR UPDATE), concat('w', id)) ORDER BY id;
--end
SELECT a.id FROM a JOIN a c ON c.id = a.id AND c.w = a.w
  WHERE a.w <> 'x' AND a.w = coalesce((SELECT name FROM b WHERE b.name = concat(a.id) FOR UPDATE), concat(' w', a.id)) ORDER BY 1;

--case expressions with effects run as often as with InnoDB
CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b (id INT PRIMARY KEY); INSERT INTO a SELECT seq FROM seq_1_to_40; INSERT INTO b SELECT * FROM a;
CREATE FUNCTION counted(n INT) RETURNS INT DETERMINISTIC BEGIN SET @calls = @calls + 1; RETURN n; END;
SET @calls = 0; SELECT count(*) FROM a STRAIGHT_JOIN b ON b.id = counted(a.id) FOR UPDATE; SELECT @calls;
SELECT count(*), last_insert_id() FROM a STRAIGHT_JOIN b ON b.id = a.id + 1 WHERE a.id < 30 AND last_insert_id(a.id) FOR UPDATE;

--case keys from intermediate results
CREATE TABLE a (id INT PRIMARY KEY, n INT, note VARCHAR(30)); CREATE TABLE b (id INT PRIMARY KEY, v INT);
INSERT INTO a SELECT seq, nullif(seq * 11 % 70, 5), seq FROM seq_1_to_120; INSERT INTO b SELECT seq, 0 FROM seq_1_to_900;
ANALYZE TABLE a, b;
--for memory in 16777216 | 0
SET tmp_memory_table_size = ${memory};
UPDATE (SELECT n, note FROM a ORDER BY id DESC LIMIT 60) d STRAIGHT_JOIN b ON b.id = d.n * 2 SET v = v + 1;
SELECT d.n, rows_of_n, v FROM (SELECT n, count(*) rows_of_n FROM a GROUP BY n) d LEFT JOIN b ON b.id = d.n + 1 ORDER BY d.n FOR UPDATE;
SELECT id, v FROM b WHERE id IN (SELECT n FROM a WHERE note <> '7') ORDER BY id FOR UPDATE;
UPDATE b SET v = v + 10 WHERE id IN (SELECT * FROM (SELECT n + 100 FROM a ORDER BY id LIMIT 50) d);
SELECT d.id, e.id, v FROM (SELECT id FROM a ORDER BY id LIMIT 9) d JOIN (SELECT id FROM a ORDER BY id LIMIT 11) e
  LEFT JOIN b ON b.id = d.id * 20 + e.id ORDER BY 1, 2 FOR UPDATE;
--end
--for engine in InnoDB | MEMORY
CREATE OR REPLACE TEMPORARY TABLE staged (n INT, word CHAR(5)) ENGINE = ${engine}; INSERT INTO staged SELECT n, note FROM a;
SELECT sum(b.id), count(*), max(word) FROM staged LEFT JOIN b ON b.id = n * 3 + length(word) FOR UPDATE;
--end
DROP TEMPORARY TABLE staged;

--case a LIMIT ends a write with a subquery at the same row
CREATE TABLE a (id INT PRIMARY KEY, n INT); CREATE TABLE b (id INT PRIMARY KEY);
INSERT INTO a SELECT seq, seq * 13 % 300 FROM seq_1_to_400; INSERT INTO b SELECT seq FROM seq_1_to_300_step_3;
--for limit in 1 | 7 | 60
UPDATE a SET n = n + 1 WHERE id > 3 AND n IN (SELECT id FROM b) ORDER BY id LIMIT ${limit};
DELETE FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.id = a.n + 1) ORDER BY id LIMIT ${limit};
--end
