# Keys on long text, and under collations with several levels or the rules of a language.

--case a new long unique key tests the rows
CREATE TABLE t (id INT PRIMARY KEY, url TEXT); INSERT INTO t VALUES (1, 'a'), (2, 'A'), (3, 'b');
--error 1062
ALTER TABLE t ADD UNIQUE (url);
ALTER IGNORE TABLE t ADD UNIQUE (url);

--for column in TEXT | VARCHAR(768) | VARBINARY(4000)
--case a long unique key on ${column}, as a dump defines it
CREATE TABLE t (n INT NOT NULL, url ${column} NOT NULL, UNIQUE KEY u (n, url) USING HASH) DEFAULT CHARSET=utf8mb4;
SHOW CREATE TABLE t;
ALTER TABLE t DROP KEY u; CREATE UNIQUE INDEX v USING HASH ON t (url, n);
SHOW KEYS FROM t;
INSERT IGNORE INTO t VALUES (1, 'a'), (1, 'b'), (1, 'a');
--end

--messages

--for type in MEDIUMTEXT | VARCHAR(1000) CHARSET utf8mb4 | BLOB
--case a unique key on ${type}
CREATE TABLE t (id INT PRIMARY KEY, site INT, url ${type}, n INT DEFAULT 0, UNIQUE u (site, url));
INSERT INTO t (id, site, url) VALUES (1, 1, 'a'), (2, 2, 'a'), (3, 1, NULL), (4, 1, NULL), (5, 1, ''),
  (6, 1, concat(repeat('x', 990), 1)), (7, 1, concat(repeat('x', 990), 2));
--error 1062
INSERT INTO t VALUES (8, 1, 'b', 0), (9, 1, 'a', 0); UPDATE t SET site = 1 WHERE id = 2; UPDATE t SET url = '' WHERE id = 1;
INSERT IGNORE INTO t VALUES (10, 1, 'A ', 0), (11, 1, 'c', 0), (12, 1, 'c', 0);
INSERT INTO t VALUES (13, 1, 'c', 0), (14, 1, 'd', 0), (15, 1, 'd', 0) ON DUPLICATE KEY UPDATE n = n + 1;
INSERT INTO t VALUES (1, 1, 'c', 0) ON DUPLICATE KEY UPDATE n = n + 7; REPLACE INTO t VALUES (4, 1, 'c', n);
REPLACE INTO t VALUES (16, 2, 'a', 5), (3, 1, 'd', 6);
SELECT id FROM t WHERE site = 1 AND url = 'c'; SELECT count(*) FROM t FORCE INDEX (u);
ALTER TABLE t ADD more INT, ADD KEY (url(5)), ALGORITHM=COPY;
ALTER TABLE t RENAME COLUMN url TO address, ALGORITHM=COPY;
SELECT id FROM t WHERE address = 'c';
--error 1062
INSERT INTO t (id, site, address) VALUES (20, 1, 'c');
SHOW CREATE TABLE t;
ALTER TABLE t DROP KEY u; INSERT INTO t (id, site, address) VALUES (20, 1, 'c');
--end

--case a value in parts stays unique when another column changes
CREATE TABLE t (n INT, body MEDIUMTEXT UNIQUE, head BLOB, UNIQUE (head(4000)));
INSERT INTO t VALUES (1, repeat('a', 90000), repeat('b', 4001)), (2, repeat('a', 90001), repeat('b', 3999));
UPDATE t SET n = n + 1;
--error 1062
INSERT INTO t (body) VALUES (repeat('A', 90000)); INSERT INTO t (head) VALUES (concat(repeat('b', 4000), 'c'));

--for collation in uca1400_as_cs | uca1400_nopad_as_ci | nopad_bin | german2_ci
--case keys under ${collation}
CREATE TABLE t (name VARCHAR(20) PRIMARY KEY, tag VARCHAR(20), n INT, KEY k (tag, n), KEY p (tag(1), n)) COLLATE utf8mb4_${collation};
INSERT IGNORE INTO t VALUES ('ae', 'a', 1), ('Ae', 'A', 2), ('ä', 'ä', 3), ('z', 'ab', 4), ('z ', 'a', 5), ('b', NULL, 6), ('c', 'ae', 7);
SELECT * FROM t ORDER BY name; SELECT min(name), max(name) FROM t; SELECT n FROM t WHERE name = 'ä';
--for index in k | p
--for test in tag IN ('a', 'A', 'ä') | tag > 'a' | tag LIKE 'a%' | tag IS NULL | tag = 'a' AND n < 6
SELECT * FROM t FORCE INDEX (${index}) WHERE ${test} ORDER BY n DESC;
--end
--end
SELECT a.n, b.n FROM t a STRAIGHT_JOIN t b ON b.name = a.tag ORDER BY 1, 2;
INSERT INTO t VALUES ('ä', '', 8), ('B', '', 9) ON DUPLICATE KEY UPDATE n = n + 10;
UPDATE t SET name = 'ö' WHERE name = 'c'; DELETE FROM t WHERE name = 'oe';
--end

--for collation in uca1400_as_cs | nopad_bin
--case a foreign key and a full-text index under ${collation}
CREATE TABLE p (name VARCHAR(9) PRIMARY KEY, body TEXT, FULLTEXT (body)) COLLATE utf8mb4_${collation};
CREATE TABLE c (id INT PRIMARY KEY, name VARCHAR(9) REFERENCES p (name) ON DELETE CASCADE) COLLATE utf8mb4_${collation};
INSERT INTO p VALUES ('a', 'green tea'), ('A', 'black teapot'); INSERT INTO c VALUES (1, 'a'), (2, 'A');
SELECT name FROM p WHERE MATCH (body) AGAINST ('teap*' IN BOOLEAN MODE);
DELETE FROM p WHERE name = 'A';
--end

--for collation in nopad_bin | uca1400_nopad_as_cs | uca1400_nopad_ai_ci | uca1400_as_ci
--case LIKE finds the bare beginning in a CHAR under ${collation}
CREATE TABLE t (id INT PRIMARY KEY, k CHAR(4), KEY up (k), KEY down (k DESC)) COLLATE utf8mb4_${collation};
INSERT INTO t VALUES (1, 'a'), (2, 'ab'), (3, 'abcd'), (4, 'b'), (5, NULL);
SELECT id FROM t FORCE INDEX (up) WHERE k LIKE 'ab%';
SELECT id FROM t FORCE INDEX (down) WHERE k LIKE 'ab%';
INSERT INTO t VALUES (6, 'a\t');
SELECT id FROM t FORCE INDEX (up) WHERE k <= 'a ' ORDER BY id;
SELECT id FROM t FORCE INDEX (down) WHERE k > 'ab' AND k <= 'abcd' ORDER BY id;
SELECT max(k) FROM t WHERE k < 'b';

--case a global index has a prefix under ${collation}
CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(9), n INT, KEY (a(2), n) COMMENT 'NDB_INDEX=GLOBAL') COLLATE utf8mb4_${collation};
INSERT INTO t VALUES (1, 'abc', 1), (2, 'äbc', 1), (3, 'Жx', 1), (4, '', 1);
SELECT id FROM t FORCE INDEX (a) WHERE a IN ('abc', 'Жx', '') AND n = 1 ORDER BY id;
--end

--case times and decimals count towards a long key that says USING HASH
CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(766), d DATETIME, e DECIMAL(10,2), UNIQUE (v, d, e) USING HASH) CHARSET utf8mb4;
INSERT IGNORE INTO t VALUES (1, 'a', '2001-01-01', 1), (2, 'A', '2001-01-01', 1), (3, 'a', '2001-01-01', 2);
