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
