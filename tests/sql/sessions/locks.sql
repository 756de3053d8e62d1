--case workers of a queue skip each other's rows, or refuse to wait
CREATE TABLE queue (id INT PRIMARY KEY);
--before REPLACE INTO queue VALUES (1), (2), (3)
--session a on 1: BEGIN; SELECT id INTO @id FROM queue ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
  | DELETE FROM queue WHERE id = @id; COMMIT
--for lock in FOR UPDATE SKIP LOCKED | FOR UPDATE NOWAIT | LOCK IN SHARE MODE
--session b on 2: BEGIN; SELECT id FROM queue ORDER BY id LIMIT 1 ${lock}
--error 1205
--order a b a
--order b a a
--end

--case a reader queues behind a waiting writer
CREATE TABLE t (id INT PRIMARY KEY, n INT);
--before REPLACE INTO t VALUES (1, 0)
--session a on 1: BEGIN; SELECT n FROM t WHERE id = 1 LOCK IN SHARE MODE | COMMIT
--session b on 2: BEGIN; UPDATE t SET n = n + 1 WHERE id = 1 | COMMIT
--session c on 1: SELECT n FROM t WHERE id = 1 LOCK IN SHARE MODE
--permute

--case the victim of a deadlock has the fewest changes
CREATE TABLE t (id INT PRIMARY KEY, n INT);
--before REPLACE INTO t SELECT seq, 0 FROM seq_1_to_9
--session a on 1: BEGIN; UPDATE t SET n = 1 WHERE id IN (1, 3, 5) | UPDATE t SET n = 1 WHERE id = 2; COMMIT
--session b on 2: BEGIN; UPDATE t SET n = 2 WHERE id = 2 | UPDATE t SET n = 2 WHERE id = 1; SELECT @@in_transaction; COMMIT
--error 1213
--permute

--case table locks, metadata locks and named locks
CREATE TABLE t (id INT PRIMARY KEY, n INT);
--before REPLACE INTO t VALUES (1, 0)
--session a on 1: BEGIN; UPDATE t SET n = 1 | COMMIT
--for mode in READ | WRITE
--session b on 2: LOCK TABLES t ${mode}; SELECT n FROM t | UNLOCK TABLES
--permute
--end
--session b on 2: TRUNCATE t
--permute
--session a on 1: SELECT get_lock('name', 3600) | SELECT release_lock('name')
--session b on 2: SELECT get_lock('name', 3600) | SELECT release_lock('name')
--permute

--case NOWAIT locks an absent value of a unique key
CREATE TABLE emails (id INT PRIMARY KEY, email INT UNIQUE);
--before DELETE FROM emails; INSERT INTO emails VALUES (1, 10), (3, 30)
--session a on 1: BEGIN; SELECT id FROM emails WHERE email = 20 FOR UPDATE NOWAIT | COMMIT
--session b on 2: BEGIN; INSERT INTO emails VALUES (2, 20) | COMMIT
--error 1205
--permute

--case a trigger's handler cannot swallow a lock wait timeout
CREATE TABLE counts (id INT PRIMARY KEY, n INT); CREATE TABLE counted (id INT PRIMARY KEY); INSERT INTO counts VALUES (1, 0);
CREATE TRIGGER counting AFTER INSERT ON counted FOR EACH ROW BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION DO 0; UPDATE counts SET n = n + 1; END;
--session a on 1: BEGIN; UPDATE counts SET n = 5 | ROLLBACK
--session b on 2: SET innodb_lock_wait_timeout = 0; INSERT INTO counted VALUES (1)
--error 1205
--order a b a

--case a limited locking read finds the row that has replaced the one it waited for
CREATE TABLE t (id INT PRIMARY KEY, a INT, n INT, KEY (a));
--before DELETE FROM t; INSERT INTO t SELECT seq, if(seq = 1, 77, 1), 0 FROM seq_1_to_50
--session a on 1: BEGIN; UPDATE t SET a = 1 WHERE id = 1; INSERT INTO t VALUES (200, 77, 0) | COMMIT
--for read in SELECT id FROM t WHERE a = 77 ORDER BY id LIMIT 1 FOR UPDATE | UPDATE t SET n = 1 WHERE a = 77 LIMIT 1
--session b on 2: SET TRANSACTION ISOLATION LEVEL READ COMMITTED; ${read}
--order a b a
--end

--case a subquery counts after its statement has waited for the lock
CREATE TABLE shows (id INT PRIMARY KEY, seats INT); CREATE TABLE bookings (id INT PRIMARY KEY, n INT);
--before REPLACE INTO shows VALUES (1, 2); DELETE FROM bookings
--session a on 1: BEGIN; UPDATE shows SET seats = 3 WHERE id = 1; INSERT INTO bookings VALUES (1, 1) | COMMIT
--for sum in count(*) FROM bookings | sum(n) FROM bookings WHERE n = 1
--session b on 2: BEGIN; SELECT seats - (SELECT ${sum}) FROM shows WHERE id = 1 FOR UPDATE; COMMIT
--order a b a
--end

--case a descending or limited range locks nothing far from its rows
CREATE TABLE entries (id INT PRIMARY KEY, account INT, day INT, n INT, KEY (account, day));
INSERT INTO entries SELECT seq, seq DIV 20, seq % 20, 0 FROM seq_1_to_12000; ANALYZE TABLE entries;
--for read in SELECT id FROM entries WHERE account = 70 AND day > 17 ORDER BY day DESC FOR UPDATE | SELECT id FROM entries WHERE account = 70 AND day > 99 ORDER BY day DESC LIMIT 1 FOR UPDATE | UPDATE entries SET n = 1 WHERE id BETWEEN 900 AND 910 ORDER BY id DESC
--session a on 1: BEGIN; ${read} | ROLLBACK
--session b on 2: BEGIN; UPDATE entries SET n = 2 WHERE id = 65; ROLLBACK
--order a b a
--end
--session a on 1: BEGIN; DELETE FROM entries ORDER BY id LIMIT 5000 | ROLLBACK
--session b on 2: BEGIN; INSERT INTO entries VALUES (20000, 1000, 0, 0); ROLLBACK
--order a b a

--case a worker whose condition MariaDB evaluates skips no free job
CREATE TABLE jobs (id INT PRIMARY KEY, data JSON); INSERT INTO jobs SELECT seq, seq >= 50 FROM seq_1_to_55;
--session a on 1: BEGIN; SELECT id FROM jobs WHERE json_value(data, '$') = 1 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED | COMMIT
--session b on 2: SELECT id FROM jobs WHERE json_value(data, '$') = 1 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
--order a b a

--case a limited read goes on behind a row that has moved while it waited
CREATE TABLE tasks (id INT PRIMARY KEY, due INT, data JSON, KEY (due));
--before DELETE FROM tasks; INSERT INTO tasks SELECT seq, seq, seq % 2 FROM seq_1_to_1000; ANALYZE TABLE tasks
--session a on 1: BEGIN; UPDATE tasks SET due = due + 5 WHERE id = 4 | COMMIT
--session b on 2: SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; SELECT id FROM tasks WHERE due < 30 AND json_value(data, '$') = 0 ORDER BY due LIMIT 4 FOR UPDATE; COMMIT
--order a b a

--case a locked parent leaves the children that only restrict it to others
CREATE TABLE parents (id INT PRIMARY KEY); INSERT INTO parents VALUES (1);
CREATE TABLE children (id INT PRIMARY KEY, p INT, n INT, FOREIGN KEY (p) REFERENCES parents (id)); INSERT INTO children VALUES (1, 1, 0);
--session a on 1: LOCK TABLES parents WRITE; DELETE IGNORE FROM parents | UNLOCK TABLES
--session b on 2: UPDATE children SET n = 1 WHERE id = 1
--order a b a

--case READ COMMITTED waits for the uncommitted rows in its way, and for no others
CREATE TABLE lines_of (id INT PRIMARY KEY, k INT, paid INT, KEY (k)); CREATE TABLE picks (k INT PRIMARY KEY);
INSERT INTO picks VALUES (7), (2000);
--before DELETE FROM lines_of; INSERT INTO lines_of SELECT 2 * seq, seq, 0 FROM seq_1_to_1000; ANALYZE TABLE lines_of
--for write in INSERT INTO lines_of VALUES (15, 2000, 1) | UPDATE lines_of SET k = 2000, paid = 1 WHERE id = 16
--for read in SELECT max(k) FROM lines_of FOR UPDATE | SELECT id FROM lines_of ORDER BY k DESC LIMIT 2 FOR UPDATE | SELECT id FROM lines_of ORDER BY k LIMIT 2 FOR UPDATE | SELECT id FROM lines_of WHERE id BETWEEN 10 AND 20 AND paid = 1 FOR UPDATE | DELETE FROM lines_of WHERE paid = 1 | UPDATE lines_of SET paid = 2 WHERE paid = 1 | UPDATE lines_of SET paid = 2 WHERE k = 2000 | SELECT id FROM picks STRAIGHT_JOIN lines_of USING (k) ORDER BY id FOR UPDATE | SELECT id FROM lines_of WHERE k > 1500 FOR UPDATE SKIP LOCKED
--session a on 1: BEGIN; ${write} | COMMIT
--session b on 2: SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; ${read}; COMMIT
--order a b a
--end
--end

--case a LIMIT waits for no row behind its last one
CREATE TABLE chores (id INT PRIMARY KEY, data JSON, n INT); INSERT INTO chores SELECT seq, seq >= 50, 0 FROM seq_1_to_55;
--session a on 1: BEGIN; UPDATE chores SET n = 1 WHERE id = 52 | ROLLBACK
--for level in READ COMMITTED | REPEATABLE READ
--for patience in NOWAIT | WAIT 20
--session b on 2: SET TRANSACTION ISOLATION LEVEL ${level}; SELECT id FROM chores WHERE json_value(data, '$') = 1 ORDER BY id LIMIT 1 FOR UPDATE ${patience}
--order a b a
--end
--end

--case a range that ends on a day that does not exist locks nothing far from it
CREATE TABLE sales (id INT PRIMARY KEY, day DATE, n INT, KEY (day));
INSERT INTO sales SELECT seq, '2020-01-01' + INTERVAL seq DAY, 0 FROM seq_1_to_2000; ANALYZE TABLE sales;
--for days in '2020-04-01' AND '2020-04-31' | '2020-04-00' AND '2020-05-00' | '2021-02-30' AND '2021-03-02' | '2021-00-00' AND '2021-01-03'
--session a on 1: BEGIN; SELECT id, n FROM sales WHERE day BETWEEN ${days} ORDER BY day FOR UPDATE | ROLLBACK
--session b on 2: BEGIN; INSERT INTO sales VALUES (5000, '2026-01-01', 0), (5001, '2019-01-01', 0); ROLLBACK
--order a b a
--end

--case a statement fails if DO in its trigger or function has swallowed the end of the transaction
CREATE TABLE wanted (id INT PRIMARY KEY, n INT);
CREATE TABLE fired (id INT PRIMARY KEY);
INSERT INTO fired VALUES (1), (2);
CREATE TRIGGER swallows BEFORE INSERT ON fired FOR EACH ROW DO (SELECT n FROM wanted WHERE id = 2 FOR UPDATE);
CREATE FUNCTION swallows() RETURNS INT BEGIN DO (SELECT n FROM wanted WHERE id = 2 FOR UPDATE); RETURN 1; END;
--before DELETE FROM wanted; INSERT INTO wanted SELECT seq, 0 FROM seq_1_to_9
--for statement in INSERT INTO fired VALUES (3) | SELECT id, swallows() FROM fired
--session a on 1: SET innodb_snapshot_isolation = ON; START TRANSACTION WITH CONSISTENT SNAPSHOT | ${statement} | SELECT @@in_transaction
--session b on 2: UPDATE wanted SET n = 1 WHERE id = 2
--error 1020 4060
--order a b a a
--session a on 1: SET innodb_snapshot_isolation = OFF; BEGIN; UPDATE wanted SET n = 1 WHERE id = 1 | ${statement} | SELECT @@in_transaction
--session b on 2: BEGIN; UPDATE wanted SET n = 1 WHERE id > 1 | UPDATE wanted SET n = 2 WHERE id = 1
--error 1213 4060
--order a b b a a
--end

--case deletes and updates of absent keys hold up only inserts
CREATE TABLE cache (name VARCHAR(20) PRIMARY KEY, token INT UNIQUE, n INT);
--before DELETE FROM cache; INSERT INTO cache VALUES ('zone', 90, 0)
--for write in DELETE FROM cache | UPDATE cache SET n = n + 1
--for keys in name = 'a' | token = 1 | name IN ('a', 'b') | token IN (1, 2)
--session a on 1: BEGIN; ${write} WHERE ${keys} | COMMIT
--session b on 2: BEGIN; ${write} WHERE ${keys} | COMMIT
--session c on 2: INSERT INTO cache VALUES ('a', 1, 0)
--order a b c a b
--end
--end

--case a join with computed keys locks nothing for the rows that it rejects
CREATE TABLE a (id INT PRIMARY KEY, word VARCHAR(9)); CREATE TABLE b (id INT PRIMARY KEY, n INT);
INSERT INTO a SELECT seq, if(seq = 20, 'no', 'yes') FROM seq_1_to_40; INSERT INTO b SELECT seq, 0 FROM seq_1_to_900; ANALYZE TABLE a, b;
--before UPDATE b SET n = 0
--session b on 2: BEGIN; UPDATE b SET n = 1 WHERE id = 60 | COMMIT
--for write in UPDATE a STRAIGHT_JOIN b ON b.id = a.id * 3 SET n = 2 WHERE reverse(word) = 'sey'
  | DELETE FROM a WHERE reverse(word) = 'sey' AND (SELECT n FROM b WHERE b.id = a.id * 3) = 7
--session a on 1: BEGIN; ${write} | COMMIT
--order a b a b
--order b a b a
--end
