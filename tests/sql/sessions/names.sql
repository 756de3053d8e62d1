-- tests/engine/name_pairs.py generates all pairs of such statements.

--case a name has one owner, however its statement runs
--session a on 1: CREATE TABLE IF NOT EXISTS x (id INT PRIMARY KEY)
--for second in CREATE TABLE IF NOT EXISTS x (n INT PRIMARY KEY) | EXECUTE IMMEDIATE 'CREATE VIEW x AS SELECT 1'
  | CREATE OR REPLACE VIEW x AS SELECT 1
--session b on 2: ${second}
--pause a at change.before_commit
--end
--before CREATE PROCEDURE p() CREATE SEQUENCE IF NOT EXISTS x
--session b on 2: CALL p()
--pause a at change.before_commit
--before CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b LIKE a
--session a on 1: CREATE TRIGGER g BEFORE INSERT ON a FOR EACH ROW DO 1
--session b on 2: CREATE TRIGGER g BEFORE INSERT ON b FOR EACH ROW DO 2
--pause a at statement.executed

--case a database has one creator, and takes its tables with it
--session a on 1: CREATE DATABASE ${db}_2 COMMENT 'a'
--session b on 2: CREATE DATABASE ${db}_2 COMMENT 'b'
--pause a at statement.executed
--session a on 1: DROP DATABASE ${db}
--session b on 2: CREATE TABLE x (id INT PRIMARY KEY)
--pause a at change.before_commit

--case a database that replaces another keeps its options while the catalog changes
--session a on 1: ALTER DATABASE ${db} COMMENT 'both sessions connect here'
--session b on 2: CREATE OR REPLACE DATABASE ${db}_2 COMMENT 'other'
--pause a at statement.executed
--before CREATE TABLE x (id INT PRIMARY KEY, n INT); CREATE TRIGGER g BEFORE INSERT ON x FOR EACH ROW SET NEW.n = 9
--session a on 1: CREATE OR REPLACE DATABASE ${db} CHARACTER SET latin2 COMMENT 'new'
--session b on 2: CREATE OR REPLACE DATABASE ${db}_2 COMMENT 'other'
--pause a at statement.executed

--case nothing half made is seen
--session a on 1: CREATE SEQUENCE x
--session b on 2: SELECT nextval(x)
--pause a at change.committed
--before CREATE TABLE x (id INT PRIMARY KEY)
--session a on 1: CREATE OR REPLACE TABLE x (id INT PRIMARY KEY) SELECT 1 id
--session b on 2: SELECT * FROM x
--pause a at change.committed

--case a trigger follows its table
--before CREATE TABLE x (id INT PRIMARY KEY, n INT); CREATE TRIGGER g BEFORE UPDATE ON x FOR EACH ROW DO 1
--session a on 1: CREATE TRIGGER h BEFORE INSERT ON x FOR EACH ROW SET NEW.n = 1
--session b on 2: RENAME TABLE x TO y; INSERT INTO y VALUES (1, 0)
--pause a at statement.executed
--session a on 1: RENAME TABLE x TO y
--session b on 2: DROP TRIGGER g
--pause a at names.claimed

--case a trigger whose file has nearly the longest name reaches the other server
CREATE TABLE x (id INT PRIMARY KEY);
--for name in 日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日日
--session a on 1: CREATE TRIGGER ${name} BEFORE INSERT ON x FOR EACH ROW DO 1
--session b on 2: DROP TRIGGER ${name}
--order a b
--end

--case a statement that fails has changed nothing
--before CREATE TABLE x (id INT PRIMARY KEY) SELECT 1 id; CREATE TRIGGER g BEFORE UPDATE ON x FOR EACH ROW DO 1;
  CREATE VIEW v AS SELECT 1; CREATE SEQUENCE s
--for statement in DROP TABLE x | RENAME TABLE x TO y, s TO x | DROP DATABASE ${db}
--session a on 1: ${statement}
--fail a at change.before_commit
--end
--session a on 1: DROP TRIGGER g
--fail a at objects.before_commit
--before DO 0
--session a on 1: CREATE DATABASE ${db}_2
--fail a at names.claimed change.before_commit
--session a on 1: ALTER DATABASE ${db} CHARSET latin1
--fail a at change.before_commit

--case a CREATE TABLE that finds its table waits neither for its users nor for a backup
CREATE TABLE x (id INT PRIMARY KEY);
--session b on 2: CREATE TABLE IF NOT EXISTS x (id INT PRIMARY KEY)
--session a on 1: BEGIN; INSERT INTO x VALUES (1) | COMMIT
--order a b a
--session a on 1: LOCK TABLES x READ | UNLOCK TABLES
--order a b a
--session a on 1: FLUSH TABLES WITH READ LOCK | UNLOCK TABLES
--order a b a

--case a handler gets the error of a claim
CREATE TABLE x (id INT PRIMARY KEY); CREATE VIEW v AS SELECT * FROM x;
CREATE PROCEDURE p() BEGIN DECLARE CONTINUE HANDLER FOR 1205 SELECT 'busy'; DROP VIEW v; SELECT * FROM v; END;
--session a on 1: BEGIN; SELECT * FROM v | COMMIT
--session b on 2: SET lock_wait_timeout = 0; CALL p()
--order a b a
