--case two sessions insert one key
CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, n INT);
--before DELETE FROM t
--for end in COMMIT | ROLLBACK
--session a on 1: BEGIN; INSERT INTO t VALUES (1, 1, 1) | ${end}
--for row in t VALUES (1, 2, 2) | t VALUES (2, 1, 2)
--for write in INSERT ${row} | INSERT IGNORE ${row} | REPLACE ${row} | INSERT ${row} ON DUPLICATE KEY UPDATE n = n + 10
--session b on 2: ${write}
--error 1062
--permute
--end
--end
--end

--case INSERT IGNORE keeps its duplicate from being deleted, but not from being ignored by others
CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE);
--before REPLACE INTO t VALUES (10, 10)
--for row in 10, NULL | @id, 10
--session a on 1: SET @id = 1; BEGIN; INSERT IGNORE INTO t VALUES (${row}) | ROLLBACK
--session b on 2: SET @id = 2; INSERT IGNORE INTO t VALUES (${row}) | DELETE FROM t WHERE id = 10
--order a b b a
--end

--for action in RESTRICT | CASCADE | SET NULL
--case a child arrives while its parent changes, with ${action}
CREATE TABLE parent (id INT PRIMARY KEY);
CREATE TABLE child (id INT PRIMARY KEY, parent INT REFERENCES parent (id) ON DELETE ${action} ON UPDATE ${action});
--before DELETE FROM child; DELETE FROM parent; INSERT INTO parent VALUES (1)
--session a on 1: BEGIN; INSERT INTO child VALUES (1, 1) | COMMIT
--for change in DELETE FROM parent | UPDATE parent SET id = 2
--session b on 2: BEGIN; ${change} WHERE id = 1 | COMMIT
--error 1451 1452
--permute
--end
--end

--case a trigger keeps a room from being booked twice
CREATE TABLE booking (id INT PRIMARY KEY, room INT, KEY (room));
CREATE TRIGGER vacant BEFORE INSERT ON booking FOR EACH ROW
  IF EXISTS (SELECT 1 FROM booking WHERE room = NEW.room) THEN SIGNAL SQLSTATE '45000'; END IF;
--before DELETE FROM booking
--session a on 1: BEGIN; SELECT count(*) FROM booking | INSERT INTO booking VALUES (1, 7) | COMMIT
--session b on 2: BEGIN; INSERT INTO booking VALUES (2, 7) | COMMIT
--error 1020 1644
--permute

--case a refused write locks its duplicate or its absent parent
CREATE TABLE p (id INT PRIMARY KEY, u INT UNIQUE, k INT, KEY (k));
CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id), u INT REFERENCES p (u), k INT REFERENCES p (k));
--before DELETE FROM c; DELETE FROM p; INSERT INTO p VALUES (1, 1, 1); INSERT INTO c (id) VALUES (1)
--session b on 2: INSERT INTO p VALUES (5, 5, 5)
--for column in p | u | k
--for write in INSERT IGNORE INTO c SET id = 2, | UPDATE c SET
--session a on 1: BEGIN; ${write} ${column} = 5 | COMMIT
--error 1452
--order a b a
--end
--end
--session b on 2: DELETE FROM p WHERE id = 1
--for rows in (1, 2, 2) | (2, 1, 2) | (3, 3, 3), (1, 2, 2)
--session a on 1: BEGIN; INSERT INTO p VALUES ${rows} | COMMIT
--error 1062
--order a b a
--end

--case snapshot isolation finds the parent of a key that joins members by number
CREATE TABLE p (e ENUM('x', 'y') PRIMARY KEY);
CREATE TABLE c (id INT PRIMARY KEY, e ENUM('y', 'x') REFERENCES p (e));
--before DELETE FROM p
--session a on 1: SET innodb_snapshot_isolation = ON; BEGIN; SELECT * FROM p | INSERT INTO c VALUES (1, 1)
--session b on 2: INSERT INTO p VALUES (1)
--error 1020
--order a b a
