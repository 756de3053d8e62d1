--case aggregates and conditions are right in cursors, unions and subqueries, and against bytes
CREATE TABLE t (id INT PRIMARY KEY, k INT NOT NULL, word VARCHAR(4) CHARSET latin1);
INSERT INTO t VALUES (1, 1, x'FC'), (2, 2, x'C3BC'), (3, 2, 'x'), (4, 5, NULL);
FOR r IN (SELECT k, sum(id) s FROM t GROUP BY k) DO SELECT r.k, r.s; END FOR;
SELECT 1 k UNION SELECT k FROM t GROUP BY k ORDER BY k;
SELECT id FROM t WHERE k < ALL (SELECT k FROM t WHERE word = 'none') ORDER BY id;
SELECT id FROM t WHERE word = x'FC';
SELECT sum(id) FROM t WHERE word IN (x'C3BC', 'x');

--case extremes of years, FOUND_ROWS() behind an offset, the row of an error, and joins of unlike types
CREATE TABLE t (id INT PRIMARY KEY, y YEAR, z INT(5) ZEROFILL, bits BIT(64), day DATE);
INSERT INTO t VALUES (1, 1901, 7, '20230101', '2023-01-02'), (3, 0, 12, '20230102', '2023-01-01');
SELECT count(*), min(y), max(y), min(z), max(z) FROM t;
SELECT count(*) FROM t LIMIT 2, 3; SELECT found_rows();
--rows 2
SELECT count(*) FROM t a STRAIGHT_JOIN t b ON a.bits = b.day;
CREATE PROCEDURE p() BEGIN DECLARE EXIT HANDLER FOR 1062 RESIGNAL; INSERT INTO t (id) VALUES (2), (1), (4); END;
BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1062 BEGIN GET DIAGNOSTICS CONDITION 1 @row = ROW_NUMBER; END; CALL p(); END;
SELECT @row;

--case an expression around an aggregate sees the types of its parts
CREATE TABLE t (id INT PRIMARY KEY, a INT, z INT(5) ZEROFILL, y YEAR, f FLOAT, p DOUBLE(6,2), at TIME(2), KEY (a), KEY (z));
INSERT INTO t VALUES (1, 1, 1, 0, 0.1, 1.5, '1:00'), (2, 2, 2, 2020, 1.1, 2, '2:00');
SELECT json_array(max(a = 2), min(id > 5), max(IF(a = 1, TRUE, FALSE))) FROM t;
SELECT json_array(a = 1, count(*)) FROM t GROUP BY a;
SELECT count(a) FROM t HAVING json_array(max(a = 1)) = '[true]';
SELECT max(z), concat(max(z)), count(a) FROM t;
SELECT concat(z, count(*)) FROM t GROUP BY z;
SELECT min(y), concat(min(y)) FROM t;
SELECT concat(max(f)), json_array(min(f), max(p), max(at)), hex(max(f)), max(at) + 0, concat(max(p)) FROM t;
