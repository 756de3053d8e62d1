-- Each change of definitions other than ALTER TABLE, at each stop point. As in MariaDB, CREATE OR REPLACE of a table or a
-- database is a DROP and then a CREATE.

--for action in fail | kill
--case ${action}: tables and sequences
--before CREATE TABLE x (id INT PRIMARY KEY) SELECT 1 id; CREATE TRIGGER g BEFORE UPDATE ON x FOR EACH ROW DO 1;
  CREATE VIEW v AS SELECT 1; CREATE SEQUENCE s; CREATE PROCEDURE p() DO 1
--for statement in CREATE TABLE y LIKE x | CREATE TABLE y SELECT * FROM x | CREATE SEQUENCE y | ALTER SEQUENCE s INCREMENT 2
  | RENAME TABLE x TO y, s TO x | RENAME TABLE x TO y, s TO x, y TO s
  | TRUNCATE x | DROP TABLE x | DROP SEQUENCE s | DROP DATABASE ${db}
--session a on 1: ${statement}
--${action} a at names.claimed change.before_commit change.committed create.filled statement.executed statement.shared
--end

--case ${action}: views, triggers, routines and events
--before CREATE TABLE x (id INT PRIMARY KEY); CREATE TRIGGER g BEFORE UPDATE ON x FOR EACH ROW DO 1;
  CREATE VIEW v AS SELECT 1; CREATE VIEW u AS SELECT 3; CREATE PROCEDURE p() DO 1;
  CREATE EVENT e ON SCHEDULE AT '2037-01-01' DO DO 1
--for statement in CREATE VIEW w AS SELECT 2 | CREATE OR REPLACE VIEW v AS SELECT 2 | RENAME TABLE v TO w, u TO v, w TO u
  | DROP VIEW v, u | CREATE TRIGGER h BEFORE UPDATE ON x FOR EACH ROW PRECEDES g DO 2 | DROP TRIGGER g
  | CREATE PROCEDURE q() DO 2 | CREATE OR REPLACE PROCEDURE P() DO 2 | DROP PROCEDURE p
  | CREATE EVENT f ON SCHEDULE AT '2037-01-01' DO DO 2 | ALTER EVENT e RENAME TO f DISABLE | DROP EVENT e
--session a on 1: ${statement}
--${action} a at names.claimed statement.executed objects.before_commit statement.shared
--end
--end

--case databases
--for statement in CREATE DATABASE ${db}_2 | ALTER DATABASE ${db} COMMENT 'new'
--session a on 1: ${statement}
--fail a at names.claimed change.before_commit
--kill a at names.claimed statement.executed change.before_commit change.committed statement.shared
--end
