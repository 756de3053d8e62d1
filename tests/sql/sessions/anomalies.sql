-- The classic anomalies, in all orders: each level allows and prevents the same ones as in InnoDB.
-- Error 1020 comes with innodb_snapshot_isolation.
--case lost updates, read skew, phantoms and write skew
CREATE TABLE t (id INT PRIMARY KEY, n INT, KEY (n));
--before DELETE FROM t; INSERT INTO t VALUES (1, 10), (2, 20)
--for level in READ COMMITTED | REPEATABLE READ | SERIALIZABLE
--for begin in SET TRANSACTION ISOLATION LEVEL ${level}; BEGIN
--session a on 1: ${begin}; SELECT n INTO @n FROM t WHERE id = 1 | UPDATE t SET n = @n + 1 WHERE id = 1 | COMMIT
--session b on 2: ${begin}; SELECT n INTO @n FROM t WHERE id = 1 | UPDATE t SET n = @n + 2 WHERE id = 1 | COMMIT
--error 1020 1213
--permute

--session a on 1: ${begin}; SELECT n FROM t WHERE id = 1 | SELECT n FROM t WHERE id = 2 | COMMIT
--session b on 2: BEGIN; UPDATE t SET n = 5 WHERE id = 1; UPDATE t SET n = 25 WHERE id = 2 | COMMIT
--error 1020
--permute

--session a on 1: ${begin}; SELECT count(*) FROM t WHERE n > 15 | SELECT count(*) FROM t WHERE n > 15 | COMMIT
--session b on 2: BEGIN; INSERT INTO t VALUES (3, 30) | COMMIT
--error 1020
--permute

--session a on 1: ${begin}; SELECT n INTO @n FROM t WHERE id = 2 | UPDATE t SET n = @n WHERE id = 1; COMMIT
--session b on 2: ${begin}; SELECT n INTO @n FROM t WHERE id = 1 | UPDATE t SET n = @n WHERE id = 2; COMMIT
--error 1020 1213
--permute
--end
--end

--case a snapshot begins with the first read, or when it is asked for
CREATE TABLE t (id INT PRIMARY KEY, n INT);
--before REPLACE INTO t VALUES (1, 10), (2, 20)
--for begin in BEGIN | START TRANSACTION WITH CONSISTENT SNAPSHOT
--session a on 1: ${begin} | SELECT sum(n) FROM t | UPDATE t SET n = n + 100 WHERE id = 1; SELECT * FROM t ORDER BY id | COMMIT
--session b on 2: UPDATE t SET n = n + 1
--error 1020
--permute
--end

--case a read of the transaction's own row opens its snapshot
CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE);
--before DELETE FROM t
--session b on 2: INSERT INTO t VALUES (5, 5)
--for rows in id = 1 | u = 1 | id IN (1, 2) | u IN (1, 2)
--session a on 1: BEGIN; INSERT INTO t VALUES (1, 1), (2, 2); SELECT * FROM t WHERE ${rows} | SELECT * FROM t WHERE id = 5
--order a b a
--end

--case snapshot isolation spares a shared read of index entries, and makes an UPDATE wait at READ COMMITTED
CREATE TABLE entries (id INT PRIMARY KEY, k INT, u INT UNIQUE, n INT, KEY (k));
--before DELETE FROM entries; INSERT INTO entries SELECT seq, seq, seq, 0 FROM seq_1_to_50
--session b on 2: BEGIN; INSERT INTO entries VALUES (60, 60, 60, 1) | COMMIT
--for columns in id | n
--for search in (k) WHERE k > 49 | (k) WHERE k = 60 | (u) WHERE u = 60
--session a on 1: SET innodb_snapshot_isolation = ON; START TRANSACTION WITH CONSISTENT SNAPSHOT | SELECT ${columns} FROM entries FORCE INDEX ${search} LOCK IN SHARE MODE | UPDATE entries SET n = 2 WHERE id = 60
--error 1020
--order a b b a a
--end
--end
--session a on 1: SET innodb_snapshot_isolation = ON; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; UPDATE entries SET n = 2 WHERE n = 1
--order b a b

--case under snapshot isolation, SKIP LOCKED skips a changed row that another transaction is changing again
CREATE TABLE jobs (id INT PRIMARY KEY, k INT, n INT, KEY (k));
--before DELETE FROM jobs; INSERT INTO jobs VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0)
--for search in (PRIMARY) WHERE id > 0 | (PRIMARY) WHERE id > 0 AND n = 0 | (k) WHERE k > 0 | (PRIMARY) WHERE id = 2 | (k) WHERE n < 9
--for change in DO 0 | UPDATE jobs SET n = 1 WHERE id = 3 | INSERT INTO jobs VALUES (4, 4, 1)
--session a on 1: SET innodb_snapshot_isolation = ON; START TRANSACTION WITH CONSISTENT SNAPSHOT | SELECT sum(id), sum(n) FROM jobs FORCE INDEX ${search} FOR UPDATE SKIP LOCKED
--session b on 2: UPDATE jobs SET n = 1 WHERE id = 2; ${change}; BEGIN; UPDATE jobs SET n = 2 WHERE id = 2
--error 1020
--order a b a
--end
--end
--session a on 1: SET innodb_snapshot_isolation = ON; START TRANSACTION WITH CONSISTENT SNAPSHOT | SELECT sum(id) FROM jobs WHERE n < 9 FOR UPDATE SKIP LOCKED
--session b on 2: DELETE FROM jobs WHERE id = 3; INSERT INTO jobs VALUES (4, 4, 1); BEGIN; UPDATE jobs SET n = 2 WHERE id = 4
--error 1020
--order a b a
