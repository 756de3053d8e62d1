--case a constant that is finer than its indexed column counts the same rows
CREATE TABLE t (id INT PRIMARY KEY, k INT, d DECIMAL(5,1), day DATE, at DATETIME, KEY (k), KEY (d), KEY (day), KEY (at));
INSERT INTO t SELECT seq, seq, seq, '2020-01-01' + INTERVAL seq DAY, '2020-01-01' + INTERVAL seq DAY FROM seq_1_to_300;
SELECT count(d) FROM t WHERE k = 2.5;
SELECT count(d) FROM t WHERE 2.5 = id;
SELECT count(k) FROM t WHERE d = 2.99;
SELECT count(k) FROM t WHERE day = '2020-01-03 10:00:00';
SELECT count(k) FROM t WHERE at = '2020-01-03 00:00:00.25';
SELECT id, (SELECT count(d) FROM t WHERE k = 2.5 AND at IS NOT NULL) FROM t WHERE id = 1;

--case conditions compare whole rows, also those in variables
CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, day DATE, s VARCHAR(9), KEY (a, b));
INSERT INTO t SELECT seq, seq DIV 3, seq % 3, '2020-01-01' + INTERVAL seq DAY, seq FROM seq_1_to_12;
SELECT id FROM t WHERE (a, b) > (2, 1) AND (3, 2) <> (a, b) ORDER BY id;
SELECT sum((b, s) IN ((1, '1'), (2, '5'))), max((day, b) < ('2020-01-03', 1)) FROM t WHERE NOT (a, b) <=> (1, NULL);
SELECT id FROM t WHERE (a, b) >= (SELECT 3, 1) OR (b, (a, id)) = (1, (0, 1)) ORDER BY id;
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (1, 2); SELECT id FROM t WHERE r = (a, b) OR (a, b) < r ORDER BY id; END;
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (1, 2); SELECT sum((a, b) IN (r, (2, 2))) FROM t WHERE b = r.b; END;
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (1, 2); UPDATE t SET b = b + (r = (a, b)) WHERE id = 5; END;
BEGIN NOT ATOMIC DECLARE r ROW(a INT, b INT) DEFAULT (2, 2); DELETE FROM t WHERE (a, b) > r; END;
SELECT * FROM t ORDER BY id;
