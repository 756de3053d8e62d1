# Several keys reach one row. tests/engine/constraint_order.py generates many more such schemas.
--for first in a | z
--case keys act in the order of their names: ${first}
CREATE TABLE author (id INT PRIMARY KEY);
CREATE TABLE post (id INT PRIMARY KEY, editor INT, writer INT, CONSTRAINT ${first} FOREIGN KEY (editor) REFERENCES author (id),
  CONSTRAINT m FOREIGN KEY (writer) REFERENCES author (id) ON DELETE CASCADE);
INSERT INTO author VALUES (1); INSERT INTO post VALUES (1, 1, 1);
--error 0 1451
DELETE FROM author;
--end

--case a child refuses a new key before it is a duplicate, also behind a buffered update
CREATE TABLE p (id INT PRIMARY KEY, n INT); CREATE TABLE c (p INT REFERENCES p (id));
INSERT INTO p VALUES (1, 0), (2, 0); INSERT INTO c VALUES (1);
BEGIN; UPDATE p SET n = 1 WHERE id = 1; UPDATE p SET n = 1 WHERE id = 2;
--error 1451
UPDATE p SET id = 2 WHERE id = 1;
COMMIT;

--case children go in the order of their index, which has an ENUM by number
CREATE TABLE p (id INT PRIMARY KEY);
CREATE TABLE c (id INT PRIMARY KEY, p INT, e ENUM('z', 'a'), up INT REFERENCES c (id), KEY (p, e),
  FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);
INSERT INTO p VALUES (1), (2); INSERT INTO c VALUES (1, 1, 'a', NULL), (2, 1, 'z', 1), (3, 2, 'z', NULL), (4, 2, 'a', 3);
DELETE FROM p WHERE id = 1;
--error 1451
DELETE FROM p WHERE id = 2;

--case an upsert meets its keys index by index
CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2);
CREATE TABLE c (early INT REFERENCES p (id), id INT, u INT UNIQUE, late INT REFERENCES p (id), n INT, PRIMARY KEY (early, id));
INSERT INTO c VALUES (1, 1, 1, 1, 0);
--error 1452
INSERT INTO c VALUES (9, 1, 1, 1, 0) ON DUPLICATE KEY UPDATE n = n + 1;
INSERT IGNORE INTO c VALUES (1, 2, 1, 9, 0), (9, 2, 1, 1, 0), (2, 2, 1, 9, 0) ON DUPLICATE KEY UPDATE n = n + 1;
CREATE TABLE h (id INT PRIMARY KEY, u INT, t TEXT UNIQUE, n INT, UNIQUE (u) USING HASH);
INSERT INTO h VALUES (1, 1, 'a', 0), (2, 2, 'b', 0), (3, 3, 'c', 0);
--for level in REPEATABLE READ | READ COMMITTED
SET SESSION TRANSACTION ISOLATION LEVEL ${level};
INSERT INTO h VALUES (1, 2, 'x', 1), (1, 9, 'c', 10) ON DUPLICATE KEY UPDATE n = n + VALUES(n);
SELECT * FROM h ORDER BY id;
--end

--case a cascade is refused if the child cannot hold its value, and names the key of a duplicate
CREATE TABLE p (id INT PRIMARY KEY, s VARCHAR(9), KEY (s));
SET STATEMENT sql_mode = '' FOR
  CREATE TABLE c (s VARCHAR(2) NOT NULL REFERENCES p (s) ON UPDATE CASCADE, x INT, y INT, UNIQUE one (s, x), UNIQUE two (s, y));
INSERT INTO p VALUES (1, 'a'), (2, 'b'), (3, 'c'); INSERT INTO c VALUES ('a', 1, 1), ('b', 2, 1);
--error 1451
UPDATE p SET s = 'long' WHERE id = 1; UPDATE p SET s = NULL WHERE id = 1;
UPDATE IGNORE p SET s = 'long';
--messages
--error 1761
UPDATE p SET s = 'b' WHERE id = 1;

--case a cascade does not pad a BINARY value, which would leave an orphan
CREATE TABLE p (id INT PRIMARY KEY, s VARBINARY(3) NOT NULL UNIQUE);
CREATE TABLE c (s BINARY(2) NOT NULL, FOREIGN KEY (s) REFERENCES p (s) ON UPDATE CASCADE);
INSERT INTO p VALUES (1, 0x4100), (2, 0x41); INSERT INTO c VALUES (0x41);
--error 1451
UPDATE p SET s = 0x12 WHERE id = 1; UPDATE p SET s = '' WHERE id = 1; UPDATE p SET s = 0x120000 WHERE id = 1;
UPDATE p SET s = 0x12 WHERE id = 2;
UPDATE p SET s = 0x1200 WHERE id = 1;
SELECT hex(s) FROM c;

--case a child's value is not padded to meet a BINARY parent
--for key in PRIMARY KEY | UNIQUE | KEY
--for type in BINARY(2) | VARBINARY(4) | VARBINARY(5)
CREATE TABLE p (s BINARY(4) NOT NULL, ${key} (s));
CREATE TABLE c (s ${type}, FOREIGN KEY (s) REFERENCES p (s));
INSERT INTO p VALUES ('aa');
--error 1452
INSERT INTO c VALUES ('aa');
INSERT IGNORE INTO c VALUES ('aa'), ('aa\0\0'), ('aa\0\0\0');
SELECT hex(s) FROM c;
DROP TABLE c, p;
--end
--end

--case a cascade of 15 levels draws no warning
CREATE TABLE t (id INT PRIMARY KEY, up INT REFERENCES t (id) ON DELETE CASCADE);
INSERT INTO t SELECT seq, nullif(seq - 1, 0) FROM seq_1_to_15;
DELETE FROM t WHERE id = 1;

--case an update keeps what the cascades of its triggers and functions have done to its row
CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2), (3);
CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id) ON DELETE SET NULL ON UPDATE CASCADE, n INT, u INT UNIQUE, t TEXT);
INSERT INTO c SELECT seq, 1 + seq DIV 3, 0, seq, repeat('x', 9000) FROM seq_1_to_4;
CREATE FUNCTION shift(k INT) RETURNS INT BEGIN UPDATE p SET id = id + 20 WHERE id = k; RETURN 5; END;
BEGIN; UPDATE c SET n = shift(p) ORDER BY id; SELECT id, p, n FROM c ORDER BY id; ROLLBACK;
--for cause in UPDATE p SET id = id + 10 | DELETE FROM p
CREATE OR REPLACE TRIGGER early BEFORE UPDATE ON c FOR EACH ROW ${cause} WHERE id = OLD.p;
--for write in UPDATE c SET n = 1 WHERE id = 1 | UPDATE c SET t = 'y' ORDER BY id | UPDATE c SET u = -u, id = id + 9 ORDER BY id
  | UPDATE c SET p = 3 WHERE id = 1 | INSERT INTO c (id) VALUES (1), (2), (3) ON DUPLICATE KEY UPDATE n = 2
  | UPDATE c JOIN seq_2_to_3 ON id = seq SET n = 3
BEGIN; ${write}; SELECT id, p, n, u, length(t) FROM c ORDER BY id; ROLLBACK;
--end
--end
UPDATE c SET t = 'z' WHERE id = 1;

--case an orphan is refused whenever a write passes the index of its key
CREATE TABLE p (id INT PRIMARY KEY, u INT UNIQUE); INSERT INTO p VALUES (1, 1);
CREATE TABLE c (id INT PRIMARY KEY REFERENCES p (u), p INT REFERENCES p (id), k INT, n INT, KEY (p, k));
SET STATEMENT foreign_key_checks = 0 FOR INSERT INTO c VALUES (1, 1, 0, 0), (2, 2, 0, 0);
UPDATE c SET n = 1; INSERT IGNORE INTO c (id) VALUES (1), (2), (1) ON DUPLICATE KEY UPDATE n = n + 1;
--error 1452
UPDATE c SET k = 1 WHERE id = 2; UPDATE c SET k = 1; INSERT INTO c (id) VALUES (2) ON DUPLICATE KEY UPDATE n = 9;
