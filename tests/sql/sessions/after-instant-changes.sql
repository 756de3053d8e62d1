--case listed differences, on tables with dropped columns
--before DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY, spare INT); INSERT INTO t VALUES (1, 0); ALTER TABLE t DROP spare
--session a on 1: ALTER TABLE t MODIFY id BIGINT
--differs answers: An online change reports no affected rows
--order a

--before DROP TABLE IF EXISTS t, v; CREATE TABLE t (id INT PRIMARY KEY, spare INT) PARTITION BY RANGE (id)
  (PARTITION a VALUES LESS THAN (2), PARTITION b VALUES LESS THAN (3)); INSERT INTO t VALUES (1, 0), (2, 0); ALTER TABLE t DROP spare
--session a on 1: ALTER TABLE t CONVERT PARTITION b TO TABLE v
--differs answers: CONVERT PARTITION reports the rows that it copies
--order a

--before DROP TABLE IF EXISTS c, p; CREATE TABLE p (spare INT, k VARCHAR(3) PRIMARY KEY); CREATE TABLE c (k VARCHAR(3) REFERENCES p (k));
  ALTER TABLE p DROP spare
--session a on 1: ALTER TABLE p MODIFY k VARCHAR(9), ALGORITHM = INSTANT | ALTER TABLE c MODIFY k VARCHAR(9), ALGORITHM = INSTANT
--error 1832 1833
--differs answers: change their types, and you may drop its index
--order a a

--case dropping a long value is no conflict for a snapshot
--before CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, n INT, body TEXT); INSERT INTO t SELECT seq, 0, repeat('b', 40000) FROM seq_1_to_2
--session a on 1: SET innodb_snapshot_isolation = ON; START TRANSACTION WITH CONSISTENT SNAPSHOT
  | UPDATE t SET n = 1 WHERE id = 1; UPDATE t SET n = n + 1; COMMIT
--session b on 2: ALTER TABLE t DROP body
--order a b a
