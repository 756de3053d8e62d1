# An ALTER TABLE that returns an error has changed nothing, on each route.

--case one entry
--before CREATE TABLE t (id INT PRIMARY KEY, n INT, f FLOAT); INSERT INTO t VALUES (1, 1, 1.5), (2, 2, 2.5)
--for change in ADD c INT, RENAME TO v | ADD KEY (n)
--session a on 1: ALTER TABLE t ${change}
--fail a at alter.locked change.before_commit
--end

--case a job
--before CREATE TABLE t (id INT PRIMARY KEY, n INT, f FLOAT); INSERT INTO t VALUES (1, 1, 1.5), (2, 2, 2.5)
--for change in ADD UNIQUE (n) | MODIFY n INT NOT NULL
--session a on 1: ALTER TABLE t ${change}
--fail a at alter.job_started alter.prepared alter.locked
--end

--case a copy
--before CREATE TABLE t (id INT PRIMARY KEY, n INT, f FLOAT); INSERT INTO t VALUES (1, 1, 1.5), (2, 2, 2.5)
--for change in MODIFY f INT
--session a on 1: ALTER TABLE t ${change}
--fail a at copy.begun copy.scanned copy.caught_up copy.filled
--end

--case a moved partition
--before CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION a VALUES IN (1, 3), PARTITION b VALUES IN (2));
  CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2); INSERT INTO u VALUES (3)
--for change in EXCHANGE PARTITION a WITH TABLE u
--session a on 1: ALTER TABLE t ${change}
--fail a at copy.filled
--end

--case a deletion
--before CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION a VALUES IN (1, 3), PARTITION b VALUES IN (2));
  CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2); INSERT INTO u VALUES (3)
--for change in DROP PARTITION a | TRUNCATE PARTITION a
--session a on 1: ALTER TABLE t ${change}
--fail a at deletion.before_commit change.before_commit copy.filled
--end
