-- InnoDB counts an ENUM or SET in a key as its number, however long its texts are.
--for members in ENUM | SET
--for key in KEY k (m, s) | KEY k (s, m) | UNIQUE k (m, s) | PRIMARY KEY (m, s)
--for length in 700 | 767
--case ${key} on a long ${members} and a VARCHAR(${length})
EXECUTE IMMEDIATE concat('CREATE TABLE t (n INT, m ${members}(''a'', ''b'', ''', repeat('x', 250), ''') NOT NULL,
  s VARCHAR(${length}) NOT NULL, ${key}) CHARSET utf8mb4');
INSERT INTO t VALUES (1, 'a', 'one'), (2, 'b', 'one'), (3, 3, 'two'), (4, 'a', 'Two');
--error 0 1062
INSERT INTO t VALUES (5, 'B', 'ONE');
INSERT INTO t VALUES (6, 'a', 'two') ON DUPLICATE KEY UPDATE m = 'b';
SELECT n FROM t WHERE m = 'b' AND s = 'One' ORDER BY n; SELECT n FROM t WHERE m = 'a' ORDER BY n;
SELECT n FROM t WHERE m = 'absent' AND s = 'one'; SELECT n FROM t WHERE m = 3 AND s LIKE 't%';
SELECT n FROM t WHERE m IN ('a', 'b') AND s > 'p' ORDER BY n; SELECT m + 0, lower(s) FROM t ORDER BY m, s;
SELECT min(s) FROM t WHERE m = 'a'; SELECT x.n, y.n FROM t x JOIN t y USING (m, s) ORDER BY 1, 2;
UPDATE t SET m = 2, s = 'three' WHERE m = 3 AND s = 'two'; DELETE FROM t WHERE m = 'a' AND s = 'one';
--for order in ''b'', ''a'' | ''a'', ''b''
EXECUTE IMMEDIATE concat('ALTER TABLE t MODIFY m ${members}(${order}, ''', repeat('y', 250), ''') NOT NULL');
SELECT n FROM t WHERE m = 'b' AND s = 'three';
--end
ALTER TABLE t MODIFY m ${members}('b', 'a') NOT NULL; SELECT n FROM t WHERE m = 'b' AND s = 'three';
EXECUTE IMMEDIATE concat('ALTER TABLE t MODIFY m ${members}(''b'', ''a'', ''', repeat('y', 250), ''') NOT NULL');
SELECT n FROM t WHERE m = 'b' AND s = 'three';
--end
--end
--end

--case a key on a SET whose text alone is too long
SET @members = (SELECT group_concat('''', seq, repeat('x', 60), '''') FROM seq_1_to_15);
EXECUTE IMMEDIATE concat('CREATE TABLE t (id INT PRIMARY KEY, m SET(', @members, '), UNIQUE (m)) CHARSET utf8mb4');
INSERT INTO t VALUES (1, 1), (2, 32767), (3, NULL), (4, NULL), (5, 0);
--error 1062
INSERT INTO t VALUES (6, 32767);
SELECT id FROM t WHERE m = 32767; SELECT id FROM t WHERE m IS NULL ORDER BY id; SELECT m + 0 FROM t ORDER BY m;
