# UPDATE and DELETE read a list of keys in batches, and still see their own writes and cascades.
--for level in READ COMMITTED | REPEATABLE READ
--case lists of keys at ${level}
SET SESSION TRANSACTION ISOLATION LEVEL ${level};
CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, k INT, up INT, n INT, KEY (k), FOREIGN KEY (up) REFERENCES t (id) ON DELETE CASCADE);
INSERT INTO t SELECT seq, seq, seq DIV 2, if(seq % 10 = 4, seq - 1, NULL), 0 FROM seq_1_to_300;
--for c in id | u | k
BEGIN; DELETE FROM t WHERE id = 6; INSERT INTO t VALUES (500, 500, 500, NULL, 0);
UPDATE t SET n = n + 1 WHERE ${c} IN (1, 2, 3, 6, 7, 400, 500);
UPDATE t SET n = n + 5 WHERE ${c} IN (1, 2, 6, 7, 500) ORDER BY ${c}, id LIMIT 3;
UPDATE t SET ${c} = ${c} + 1000 WHERE ${c} IN (8, 9, 1008, 1009);
DELETE FROM t WHERE ${c} IN (11, 12, 13, 14, 23, 24, 25);
DELETE FROM t WHERE ${c} IN (41, 45, 46, 47) ORDER BY ${c} DESC LIMIT 2;
INSERT INTO t (id) SELECT id + 2000 FROM t WHERE ${c} IN (1, 11, 50, 500);
SELECT count(*), sum(id), sum(u), sum(k), sum(n * id) FROM t; ROLLBACK;
--end
--end

--case a list of keys is read backwards
CREATE TABLE back (k INT PRIMARY KEY, u INT UNIQUE, a INT, b INT, d INT, s VARCHAR(9), n INT, KEY (a, b), KEY (d DESC), KEY (s));
INSERT INTO back SELECT seq, NULLIF(seq, 7), NULLIF(seq DIV 3, 2), seq, seq, seq, 0 FROM seq_1_to_400;
--for list in k IN (0, 3, 4, 9, 400, 500) ORDER BY k DESC | u IN (0, 3, 7, 9, 500) OR u IS NULL ORDER BY u DESC | a IN (1, 2, 3, 9, 500) OR a IS NULL ORDER BY a DESC, b DESC | k IN (3, 5, 30, 32) OR k BETWEEN 10 AND 13 OR k > 398 ORDER BY k DESC | d IN (0, 3, 4, 9, 500) ORDER BY d | s IN ('10', '3 ', '4', 'x') ORDER BY s DESC, k DESC
BEGIN;
SELECT * FROM back WHERE ${list};
DELETE FROM back WHERE k = 4;
INSERT INTO back VALUES (500, 500, 500, 500, 500, 'X', 0);
SELECT * FROM back WHERE ${list} LIMIT 3 FOR UPDATE;
UPDATE back SET n = 1 WHERE ${list} LIMIT 4;
DELETE FROM back WHERE ${list} LIMIT 2;
SELECT * FROM back WHERE ${list};
ROLLBACK;
--end

--case a recursive query looks up the keys of its last step
CREATE TABLE staff (id INT PRIMARY KEY, boss INT, name VARCHAR(9), KEY (boss));
INSERT INTO staff SELECT seq, NULLIF(seq DIV 4, 0), seq FROM seq_1_to_1500;
--for step in s.id, s.boss, n + 1 FROM team STRAIGHT_JOIN staff s ON s.boss = team.id | s.id, s.boss, n + 1 FROM team LEFT JOIN staff s ON s.id = team.boss WHERE n < 5 | s.id, b.boss, n + 1 FROM team JOIN staff s ON s.boss = team.id JOIN staff b ON b.id = team.boss WHERE team.id % 3 > 0
--for how in ALL | DISTINCT
WITH RECURSIVE team (id, boss, n) AS (SELECT id, boss, 0 FROM staff WHERE id BETWEEN 20 AND 40 UNION ${how} SELECT ${step}) SELECT n, count(*), sum(id), sum(boss) FROM team GROUP BY n;
--end
--end
