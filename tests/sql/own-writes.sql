--case reads merge many own writes with the committed rows
CREATE TABLE t (k INT PRIMARY KEY, n INT, KEY (n));
INSERT INTO t SELECT 2 * seq, 2 * seq FROM seq_1_to_100;
--for level in READ COMMITTED | REPEATABLE READ
SET TRANSACTION ISOLATION LEVEL ${level};
BEGIN; UPDATE t SET n = 101 WHERE k = 100; SAVEPOINT s;
--for change in DELETE FROM t WHERE k < 50 OR k > 150 | DELETE FROM t ORDER BY k LIMIT 3 | INSERT INTO t SELECT 2 * seq + 1, 1000 + seq FROM seq_1_to_300 | UPDATE t SET n = -n WHERE k < 99 | ROLLBACK TO s | UPDATE t SET k = k + 1000 WHERE k < 60
${change};
SELECT MIN(k), MAX(k), MIN(n), MAX(n) FROM t;
SELECT * FROM t ORDER BY k LIMIT 3 FOR UPDATE;
SELECT * FROM t ORDER BY n DESC LIMIT 3;
SELECT * FROM t WHERE k < 45 ORDER BY k DESC;
SELECT * FROM t WHERE k > 20 AND n > 70 ORDER BY k;
--end
ROLLBACK;
--end
