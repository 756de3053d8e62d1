--for level in READ COMMITTED | REPEATABLE READ
--case short rows, long rows and long values mix in batches at ${level}
SET SESSION TRANSACTION ISOLATION LEVEL ${level};
CREATE TABLE w (id INT PRIMARY KEY, u INT UNIQUE, n INT, a MEDIUMTEXT, b MEDIUMBLOB);
CREATE TABLE c (id INT PRIMARY KEY, w INT, FOREIGN KEY (w) REFERENCES w (id) ON DELETE CASCADE);
INSERT INTO w SELECT seq, seq, 0, repeat(md5(seq), elt(1 + seq % 5, 1, 127, 128, 900, 1100)),
  if(seq % 7, NULL, repeat(sha(seq), 2000)) FROM seq_1_to_60;
INSERT INTO c SELECT seq, 61 - seq FROM seq_1_to_60;
BEGIN; SELECT id, crc32(a), crc32(b) FROM w ORDER BY id;
UPDATE w SET a = concat(a, 'x') WHERE id % 9 = 0; UPDATE w SET n = n + 1; UPDATE w SET u = -u;
SELECT id, n, crc32(a), crc32(b) FROM w ORDER BY id DESC; COMMIT;
SELECT c.id, crc32(a) FROM c STRAIGHT_JOIN w ON w.id = c.w ORDER BY c.id FOR UPDATE;
INSERT INTO w (id, u) SELECT 100 + seq, -seq FROM seq_1_to_70 ON DUPLICATE KEY UPDATE n = crc32(a) % 999;
SELECT id, u, n, crc32(a), crc32(b) FROM w ORDER BY id; DELETE FROM w WHERE id > 3;

--case rows that a word finds change in batches at ${level}
SET SESSION TRANSACTION ISOLATION LEVEL ${level};
CREATE TABLE d (id INT PRIMARY KEY, n INT, t TEXT, FULLTEXT (t));
INSERT INTO d SELECT seq, 0, concat('kind', seq % 3, ' sort', seq % 2) FROM seq_1_to_240;
BEGIN; UPDATE d SET t = 'other' WHERE id = 4; DELETE FROM d WHERE id = 100;
UPDATE d SET n = n + id WHERE MATCH (t) AGAINST ('kind1'); SELECT count(*), sum(n) FROM d WHERE MATCH (t) AGAINST ('sort0');
SELECT count(*), sum(n) FROM d WHERE MATCH (t) AGAINST ('sort0') FOR UPDATE;
DELETE FROM d WHERE MATCH (t) AGAINST ('sort1') AND id > 30; COMMIT;
UPDATE d SET t = 'kind2 again' WHERE MATCH (t) AGAINST ('kind2');
--end

--case an update of a wide row keeps its other columns
CREATE TABLE v (id INT PRIMARY KEY, n INT, s CHAR(5), pad VARCHAR(900), KEY (n));
INSERT INTO v SELECT seq, seq, 's', repeat(md5(seq), 20) FROM seq_1_to_9; ALTER TABLE v ADD late INT DEFAULT 7;
UPDATE v SET n = nullif(n + 1, 5), s = 't '; UPDATE v SET late = id WHERE id > 4; SELECT id, s, late FROM v WHERE n > 3 ORDER BY n;

--case aggregates count the transaction's own rows
--for key in id | name | g, name
CREATE OR REPLACE TABLE t (id INT, name VARCHAR(9), g INT, n BIGINT, PRIMARY KEY (${key}), KEY (n));
INSERT INTO t SELECT seq, concat('n', seq), seq % 3, seq FROM seq_1_to_2500; ANALYZE TABLE t; BEGIN;
--for write in UPDATE t SET n = -5 WHERE n = 2500 | INSERT INTO t VALUES (0, 'new', 7, NULL), (-1, 'big', 1, 9999)
  | UPDATE t SET name = upper(name) WHERE n = 500 | SAVEPOINT s; DELETE FROM t WHERE n IN (1, 9999, 2499)
  | ROLLBACK TO s | UPDATE t SET n = n + 3 WHERE n BETWEEN 1 AND 150 | UPDATE t SET id = -id, g = 5 WHERE n = 900
${write}; SELECT count(*) FROM t; SELECT g, count(*), sum(n * 2), min(n), max(n) FROM t GROUP BY g;
SELECT count(*), sum(n) FROM t WHERE n > 140 AND id % 2 = 0;
--end
ROLLBACK;
--end

--case ranges within small groups, reads backwards, extremes and deep pages
--for way in ASC | DESC
CREATE OR REPLACE TABLE r (id INT PRIMARY KEY, e ENUM('z', 'a'), g VARCHAR(9), n INT, KEY (e), KEY k (g, n ${way}), KEY (n));
INSERT INTO r SELECT seq, 1 + seq % 2, if(seq > 600, 'many', nullif(concat('g', seq % 60), 'g0')), nullif(seq % 17, 3) FROM seq_1_to_1300;
ANALYZE TABLE r; BEGIN;
--for write in DO 0 | UPDATE r SET n = 16 - n WHERE id % 7 = 0; DELETE FROM r WHERE id = 61
${write};
--for range in > 5 | <= 5 | BETWEEN 2 AND 9 | <> 4 | IS NOT NULL
SELECT id FROM r FORCE INDEX (k) WHERE (g IN ('g1', 'G2 ', 'g33', 'none') OR g IS NULL) AND n ${range};
SELECT count(*), bit_xor(id) FROM r FORCE INDEX (k) WHERE g IN ('g1', 'many') AND n ${range};
--end
SELECT id, (SELECT id FROM r WHERE id <= o.id * 40 AND n = 2 ORDER BY id DESC LIMIT 1) FROM r o WHERE id < 30 ORDER BY id;
SELECT min(id), max(id) FROM r WHERE n = 4; SELECT max(id) FROM r WHERE e = 'z'; SELECT max(n) FROM r WHERE g = 'g7';
SELECT * FROM r ORDER BY id ${way} LIMIT 900, 3;
--end
ROLLBACK;
--end
