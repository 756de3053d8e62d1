--case a transaction updates an indexed column by key
CREATE TABLE t (id VARCHAR(5) PRIMARY KEY, k INT NOT NULL, s VARCHAR(5), n INT, u INT UNIQUE, KEY (k), KEY (s));
INSERT INTO t VALUES ('a', 1, 'x', NULL, 1), ('b', 2147483647, 'y', 2, 2), ('c', 3, NULL, 3, 3);
--for earlier in DO 0 | UPDATE t SET n = 9 WHERE id = 'c' | SAVEPOINT early
--for change in k = k + 1 | k = 1 | k = 1, n = 5 | k = n + 1 | s = 'X' | s = NULL | k = 7, u = 2
BEGIN;
${earlier};
--error 0 1048 1062
UPDATE t SET ${change} WHERE id = 'A';
UPDATE t SET ${change} WHERE id = 'none';
SAVEPOINT s;
--error 0 1264
UPDATE t SET ${change} WHERE id = 'b';
SELECT * FROM t FORCE INDEX (k) WHERE k > 0 ORDER BY k, id;
ROLLBACK TO s;
COMMIT;
SELECT * FROM t ORDER BY id;
REPLACE INTO t VALUES ('a', 1, 'x', NULL, 1), ('c', 3, NULL, 3, 3);
--end
--end
