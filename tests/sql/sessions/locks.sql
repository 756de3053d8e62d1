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
