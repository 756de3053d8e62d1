# A secondary index ends with the primary key.

--for key in INT | BIGINT | VARCHAR(24) | DECIMAL(20, 1)
--for comment in none | NDB_INDEX=GLOBAL
--case equal values come in the order of a key of ${key} (${comment})
CREATE TABLE t (id ${key} PRIMARY KEY, topic INT, body INT, KEY k (topic) COMMENT '${comment}');
INSERT INTO t SELECT pow(cast(seq AS SIGNED) - 40, 5), nullif(seq % 4, 0), seq FROM seq_1_to_90;
SELECT * FROM t FORCE INDEX (k) WHERE topic = 1;
SELECT * FROM t FORCE INDEX (k) WHERE topic IS NULL;
SELECT * FROM t FORCE INDEX (k) WHERE topic IN (1, 3);
SELECT * FROM t FORCE INDEX (k) WHERE topic > 1 ORDER BY topic DESC;
SELECT * FROM t FORCE INDEX (k) WHERE topic = 2 AND id < '32' ORDER BY id DESC LIMIT 3;
SELECT * FROM t FORCE INDEX (k) WHERE topic = 2 AND id >= '-32' ORDER BY id LIMIT 3;
SELECT * FROM t FORCE INDEX (k) WHERE topic = 2 AND id IN ('32', '-32', '1');
SELECT * FROM t FORCE INDEX (k) WHERE topic = 2 AND id = '32';
SELECT id, topic FROM t FORCE INDEX (k) WHERE topic > 1 ORDER BY -topic, concat(id);
SELECT min(id), max(id) FROM t WHERE topic = 3;
SELECT topic, max(id) FROM t GROUP BY topic;
SELECT b.* FROM t a STRAIGHT_JOIN t b FORCE INDEX (k) ON b.topic = a.topic AND b.id = a.id ORDER BY a.body;
BEGIN; INSERT INTO t VALUES (7, 1, 0); UPDATE t FORCE INDEX (k) SET id = id + 2 WHERE topic = 1;
DELETE FROM t WHERE topic = 1 ORDER BY id DESC LIMIT 2;
SELECT * FROM t FORCE INDEX (k) WHERE topic = 1 FOR UPDATE; COMMIT;
--end
--end

--case the extremes of BIGINT
CREATE TABLE t (a BIGINT, b BIGINT UNSIGNED, n INT DEFAULT 0, PRIMARY KEY (a, b), KEY k (n));
INSERT INTO t (a, b) VALUES (-9223372036854775808, 0), (-257, 0), (-256, 0), (-1, 0), (0, 0), (0, 255), (0, 256),
  (0, 9223372036854775808), (0, 18446744073709551615), (9223372036854775807, 0);
SELECT * FROM t FORCE INDEX (k) WHERE n = 0;
SELECT * FROM t FORCE INDEX (k) WHERE n = 0 AND a = 0 AND b > 255;

--case a page reads only its rows
CREATE TABLE t (id INT PRIMARY KEY, room INT, state ENUM('new', 'done'), body INT, KEY (room), KEY (state));
INSERT INTO t SELECT seq, seq DIV 200, 1 + (seq > 200), seq FROM seq_1_to_4000;
FLUSH STATUS;
SELECT body FROM t WHERE room = 3 ORDER BY id DESC LIMIT 3;
SELECT body FROM t FORCE INDEX (state) WHERE state = 'new' AND id < 150 ORDER BY id DESC LIMIT 3;
SELECT max(id) FROM t WHERE room = 3;
--rows 1
SELECT sum(variable_value) < 30 FROM information_schema.session_status WHERE variable_name LIKE 'HANDLER_READ%';

--for key in PRIMARY KEY (a DESC, b) | PRIMARY KEY (a, b DESC) | PRIMARY KEY (e, a, b) | UNIQUE (a, b) | PRIMARY KEY (a, s(2), b)
--case an index that cannot follow all of ${key}
CREATE TABLE t (a INT NOT NULL, b INT NOT NULL, e ENUM('z', 'a'), s VARCHAR(9), n INT, ${key}, KEY k (n));
INSERT INTO t SELECT seq * 7 % 5, seq * 3 % 8, 1 + seq % 2, seq, seq % 3 FROM seq_1_to_40;
--for order in a, b | a DESC, b | a, b DESC | e, a, b
SELECT a, b FROM t FORCE INDEX (k) WHERE n = 1 ORDER BY ${order} LIMIT 9;
--end
SELECT a, b FROM t FORCE INDEX (k) WHERE n = 1 AND a = 2 AND b > 1 ORDER BY b;
SELECT min(a), max(a) FROM t WHERE n = 1;
--end

--case the order of insertion stands in for a missing key, and the key orders the NULLs of a unique index
CREATE TABLE t (n INT, body INT, KEY k (n)); INSERT INTO t SELECT seq % 2, seq * 7 % 20 FROM seq_1_to_20;
SELECT * FROM t FORCE INDEX (k) WHERE n = 1;
CREATE TABLE u (id INT PRIMARY KEY, n INT UNIQUE); INSERT INTO u SELECT body, NULL FROM t;
SELECT * FROM u FORCE INDEX (n) WHERE n IS NULL;

--for key in a DESC, b | a, b DESC | a DESC, b DESC | s DESC
--for comment in none | NDB_INDEX=GLOBAL
--case equal values follow PRIMARY KEY (${key}) (${comment})
CREATE TABLE t (a BIGINT, b INT, s VARCHAR(9), n INT, body INT, PRIMARY KEY (${key}), KEY k (n) COMMENT '${comment}');
INSERT INTO t SELECT seq * 7 % 5, seq * 3 % 8, seq, nullif(seq % 3, 0), seq FROM seq_1_to_40;
SELECT * FROM t FORCE INDEX (k) WHERE n = 1;
SELECT * FROM t FORCE INDEX (k) WHERE n IS NULL;
SELECT * FROM t FORCE INDEX (k) WHERE n > 0 ORDER BY n DESC;
SELECT * FROM t FORCE INDEX (k) WHERE n = 1 AND a > 1 AND s < '35';
SELECT min(s), max(s) FROM t WHERE n = 2;
BEGIN; INSERT INTO t VALUES (4, 9, '9x', 1, 0); UPDATE t FORCE INDEX (k) SET body = -1 WHERE n = 1 LIMIT 3; COMMIT;
--end
--end

--case equal values follow a descending key through changes of the table
CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (0), (1);
CREATE TABLE t (id INT PRIMARY KEY, n INT, body INT, KEY k (n), FOREIGN KEY (n) REFERENCES p (id) ON DELETE CASCADE);
INSERT INTO t SELECT seq, seq % 2, seq DIV 5 FROM seq_1_to_9;
ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (id DESC);
SELECT * FROM t FORCE INDEX (k) WHERE n = 1;
ALTER TABLE t ADD KEY j (body); ALTER TABLE t ADD more INT, ALGORITHM = INSTANT;
SELECT * FROM t FORCE INDEX (j) WHERE body = 1;
SELECT * FROM t FORCE INDEX (k) WHERE n = 1;
SHOW CREATE TABLE t;
DELETE FROM p WHERE id = 0;
ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (id);
SELECT * FROM t FORCE INDEX (k) WHERE n = 1;
