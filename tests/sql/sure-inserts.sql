# Triggers and RETURNING see each row, so a statement must end at the very row that is refused. @seen shows where it has ended.
--messages
--for begin in DO 0 | SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN
--case inserts with triggers or RETURNING end at the refused row, after ${begin}
CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2), (3);
CREATE TABLE r (id INT PRIMARY KEY, u VARCHAR(9) COLLATE utf8mb4_czech_ci UNIQUE, p INT, FOREIGN KEY (p) REFERENCES p (id));
CREATE TABLE t (id INT PRIMARY KEY, u VARCHAR(9) UNIQUE, p INT, FOREIGN KEY (p) REFERENCES p (id));
CREATE TABLE log (id INT PRIMARY KEY AUTO_INCREMENT, t INT, n INT, FOREIGN KEY (t) REFERENCES t (id) ON DELETE CASCADE);
CREATE TRIGGER a BEFORE INSERT ON t FOR EACH ROW SET NEW.u = replace(NEW.u, '-', ''), @seen = NEW.id;
CREATE TRIGGER b AFTER INSERT ON t FOR EACH ROW INSERT INTO log (t, n) VALUES (NEW.id, last_insert_id());
CREATE TRIGGER c AFTER UPDATE ON t FOR EACH ROW INSERT INTO log (t, n) VALUES (@seen := NEW.id + (NEW.id = 3) * @off, OLD.p);
${begin};
--for table in r | t
INSERT INTO ${table} SELECT seq, concat('u', seq), 1 + seq % 2 FROM seq_1_to_9 RETURNING *;
--for row in 2, 'x', 1 | 21, 'x', 1 | 30, 'U2', 1 | 30, 'B', 1 | 30, 'x', 9 | NULL, 'x', 1 | 30, 'u-3', 1
--error 0 1062 1452 1048
INSERT INTO ${table} VALUES (20, 'a', 1), (21, 'b', 3), (22, NULL, NULL), (${row}), (23, 'c', 2) RETURNING @seen := id;
SELECT @seen, count(*) FROM ${table};
--end
--end
SET @off = 0; UPDATE t SET u = u, p = 3 WHERE id < 6; SET @off = 99;
--error 1452
UPDATE t SET p = NULL;
SELECT @seen; DELETE FROM t WHERE id = 2; SELECT * FROM log ORDER BY id; COMMIT;
--end

--case a trigger sees, changes and undoes the writes of its earlier runs
CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq, 0 FROM seq_1_to_12;
CREATE TABLE log (id INT PRIMARY KEY AUTO_INCREMENT, n INT, u INT UNIQUE); CREATE TABLE total (id INT PRIMARY KEY, n INT);
INSERT INTO total VALUES (1, 0);
--for step in DO 0 | SET @n = (SELECT sum(n) FROM log) | UPDATE total SET n = n + NEW.id | DELETE FROM log WHERE id = last_insert_id() - 2
  | INSERT INTO log (id) VALUES (last_insert_id() + (NEW.id <> 5)) | INSERT INTO log (u) VALUES (NEW.id % 7)
  | INSERT IGNORE INTO log (u) VALUES (NEW.id % 7) | SAVEPOINT s; INSERT INTO log (n) VALUES (0); ROLLBACK TO s
  | REPLACE INTO total VALUES (NEW.id % 3, NEW.n) | DELETE FROM total WHERE id = 1; INSERT INTO total VALUES (1, NEW.id)
  | IF NEW.id = 7 THEN SIGNAL SQLSTATE '45000'; END IF
  | BEGIN DECLARE CONTINUE HANDLER FOR 1062 SET @n = @n + 1; INSERT INTO log (u) VALUES (NEW.id); END
CREATE OR REPLACE TRIGGER a AFTER UPDATE ON t FOR EACH ROW BEGIN INSERT INTO log (n) VALUES (@seen := NEW.id); ${step}; END;
--error 0 1062 1644
UPDATE t SET n = n + 1;
SELECT @seen, @n, count(*), sum(id * n), (SELECT sum(n) FROM total) FROM log;
--end

--case conflicts with triggers and RETURNING
CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, u INT UNIQUE, n INT DEFAULT 0); CREATE TABLE log (id SERIAL, u INT);
--for event in INSERT | UPDATE
--for rows in (u) VALUES (1), (2), (3), (2), (4), (3) | (id, u) VALUES (70, 7), (71, 8), (72, 9), (71, 4), (73, 9), (1, 10)
INSERT INTO t ${rows} ON DUPLICATE KEY UPDATE n = n + 1 RETURNING *; REPLACE INTO t ${rows} RETURNING *;
DELETE FROM t WHERE u % 2; INSERT IGNORE INTO t ${rows} RETURNING *; SELECT last_insert_id();
--error 0 1062
INSERT INTO t ${rows} ON DUPLICATE KEY UPDATE u = u * 4 % 7 RETURNING @seen := u;
SELECT @seen;
CREATE OR REPLACE TRIGGER on_${event} AFTER ${event} ON t FOR EACH ROW INSERT INTO log (u) VALUES (NEW.u);
--end
--end

--case upserts whose rows get new UUIDs
--for type in CHAR(36) | UUID
CREATE OR REPLACE TABLE t (id ${type} PRIMARY KEY DEFAULT uuid(), u INT UNIQUE, n INT DEFAULT 0);
INSERT INTO t (u) VALUES (1), (2), (3), (2), (4) ON DUPLICATE KEY UPDATE n = n + 1;
INSERT INTO t (id, u) VALUES (uuid(), 9), (uuid(), 2), (uuid(), 8), (uuid(), 8), (uuid(), 4) ON DUPLICATE KEY UPDATE n = n + 1;
REPLACE INTO t (u) VALUES (1), (7), (4), (7); INSERT IGNORE INTO t (u) SELECT seq FROM seq_1_to_12;
SET @id = (SELECT id FROM t WHERE u = 3);
INSERT INTO t (id, u) VALUES (uuid(), 20), (uuid(), 21), (@id, 22), (uuid(), 23) ON DUPLICATE KEY UPDATE n = 50;
INSERT INTO t (u) VALUES (30), (31), (32) RETURNING u; SELECT u, n FROM t ORDER BY u;
--end
DROP TABLE t;
