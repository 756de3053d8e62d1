-- Each of these fails once NDB behaves as InnoDB does. Then take its entry out of the manual.
--case the listed differences in isolation
CREATE TABLE t (id INT PRIMARY KEY, k INT, n INT, KEY (k));
--before DELETE FROM t; INSERT INTO t VALUES (10, 10, 0), (20, 20, 0)

--session a on 1: BEGIN; UPDATE t SET n = 1 WHERE id = 10 | COMMIT
--session b on 2: SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED; SELECT n FROM t WHERE id = 10
--differs answers: READ UNCOMMITTED shows no uncommitted row
--order a b a

--session a on 1: BEGIN; SELECT n FROM t WHERE id = 12 FOR UPDATE | COMMIT
--session b on 2: INSERT INTO t VALUES (15, 15, 0)
--differs waits: not the gap up to the next row
--order a b a

--session b on 2: BEGIN; SELECT n FROM t WHERE id = 12 FOR UPDATE
--differs waits: Two FOR UPDATE reads of the same absent key
--order a b a

--session a on 1: BEGIN; SELECT k FROM t WHERE k = 10 LOCK IN SHARE MODE | COMMIT
--session b on 2: UPDATE t SET n = 1 WHERE id = 10
--differs waits: A shared lock covers the whole row
--order a b a

--session a on 1: BEGIN; DELETE FROM t WHERE id = 20; SAVEPOINT s; INSERT INTO t VALUES (5, 5, 0); ROLLBACK TO s | COMMIT
--session b on 2: INSERT INTO t VALUES (5, 5, 1)
--differs waits: A rollback to a savepoint releases no lock
--order a b a
