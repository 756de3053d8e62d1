# An ALTER TABLE whose server dies happens whole or not at all, on each route.

--case one entry
--before CREATE TABLE t (id INT PRIMARY KEY, n INT, f FLOAT); INSERT INTO t VALUES (1, 1, 1.5), (2, 2, 2.5);
  CREATE TRIGGER up BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 1
--for change in ADD c INT, RENAME TO v | ADD KEY (n)
--session a on 1: ALTER TABLE t ${change}
--kill a at alter.locked change.committed
--end

--case a job
--before CREATE TABLE t (id INT PRIMARY KEY, n INT, f FLOAT); INSERT INTO t VALUES (1, 1, 1.5), (2, 2, 2.5);
  CREATE TRIGGER up BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 1
--for change in ADD UNIQUE (n) | MODIFY n BIGINT, RENAME TO v
--session a on 1: ALTER TABLE t ${change}
--kill a at alter.job_started alter.locked alter.committed
--end

--case a copy
--before CREATE TABLE t (id INT PRIMARY KEY, n INT, f FLOAT); INSERT INTO t VALUES (1, 1, 1.5), (2, 2, 2.5);
  CREATE TRIGGER up BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 1
--for change in MODIFY f INT, RENAME TO v
--session a on 1: ALTER TABLE t ${change}
--kill a at copy.begun copy.filled alter.committed
--end

--case a moved partition
--before CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION a VALUES IN (1, 3), PARTITION b VALUES IN (2));
  CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2); INSERT INTO u VALUES (3)
--for change in EXCHANGE PARTITION a WITH TABLE u | CONVERT PARTITION a TO TABLE v
--session a on 1: ALTER TABLE t ${change}
--kill a at copy.filled alter.committed
--end

--case a dropped partition
--before CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION a VALUES IN (1, 3), PARTITION b VALUES IN (2));
  CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2); INSERT INTO u VALUES (3)
--for change in DROP PARTITION a
--session a on 1: ALTER TABLE t ${change}
--kill a at change.before_commit copy.filled alter.committed
--end
