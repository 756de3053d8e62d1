# Values that the data nodes compute or test are those that MariaDB would have.
--case an average keeps its digits
CREATE TABLE t (id INT PRIMARY KEY, g INT, n INT, d DECIMAL(6,1)); CREATE TABLE wide (x DECIMAL(30,12), y DOUBLE);
INSERT INTO t SELECT seq, seq % 2, seq = 3, seq DIV 5 FROM seq_1_to_7;
--for c in n | d
SELECT 7000000 * (SELECT avg(${c}) FROM t), 7000000 * (SELECT avg(${c}) + 0 FROM t), (SELECT avg(${c}) FROM t) = 1 / 7;
SELECT 3000000 * (SELECT avg(${c}) FROM t GROUP BY g ORDER BY g LIMIT 1);
SELECT 7000000 * a FROM (SELECT avg(${c}) a FROM t) x; SELECT SQL_BUFFER_RESULT 7000000 * avg(${c}) FROM t;
SELECT avg(${c}) INTO @a FROM t; SET @b = (SELECT avg(${c}) FROM t); SELECT @a, @b;
INSERT INTO wide SELECT avg(${c}), avg(${c}) FROM t; INSERT INTO wide SELECT avg(${c}), avg(${c}) FROM t GROUP BY g;
--end

--case an indexed virtual column follows the session's time zone
CREATE TABLE t (id INT PRIMARY KEY, seen TIMESTAMP NULL, k INT, n INT, h INT AS (hour(seen)) VIRTUAL, KEY (k, h));
SET time_zone = '+00:00'; INSERT INTO t (id, seen, n) VALUES (1, '2021-06-01 22:00', 1), (2, '2021-06-01 01:00', 2);
SET time_zone = '+03:00';
SELECT n, h FROM t WHERE h = 1; SELECT sum(n), sum(h) FROM t; SELECT h, sum(n) FROM t GROUP BY h;
SET time_zone = '+00:00';

--case a stored column follows the default that it uses
CREATE TABLE t (a INT DEFAULT 2, v INT AS (a * DEFAULT(a)) VIRTUAL, s INT AS (a * DEFAULT(a)) STORED, KEY (v));
INSERT INTO t (a) VALUES (10); ALTER TABLE t MODIFY a INT DEFAULT 3; SELECT * FROM t WHERE v = 30;

--case an average that is read as a double
CREATE TABLE thirds (id INT PRIMARY KEY, g INT, n INT);
INSERT INTO thirds VALUES (1,1,1), (2,1,0), (3,1,0), (4,2,2), (5,2,0), (6,2,0);
SELECT CAST(AVG(n) AS DOUBLE) FROM thirds GROUP BY g + 0 ORDER BY 1;
SELECT g, FLOOR(AVG(n) * 3e0) FROM thirds GROUP BY g ORDER BY 2;
SELECT g FROM thirds GROUP BY g HAVING AVG(n) * 3e0 >= 1;

--case padded values under a collation that counts blanks
CREATE TABLE padded (id INT PRIMARY KEY, c CHAR(5) COLLATE utf8mb4_nopad_bin);
INSERT INTO padded VALUES (1, 'a'), (2, 'b');
SET sql_mode = PAD_CHAR_TO_FULL_LENGTH;
SELECT id FROM padded WHERE c = 'a    ';
SELECT count(*) FROM padded WHERE c > 'a';
DELETE FROM padded WHERE c IN ('b    ', 'c');
SET sql_mode = DEFAULT;
