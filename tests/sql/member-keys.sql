--for type in ENUM | SET
--case a foreign key joins the members by number: ${type}
CREATE TABLE p (e ${type}('a', 'b', 'c', 'd') PRIMARY KEY); INSERT INTO p VALUES (1), (2);
CREATE TABLE c (id INT PRIMARY KEY, e ${type}('b', 'a', 'x', 'y', 'z') REFERENCES p (e) ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO c VALUES (1, 'b'), (2, 'a'), (3, NULL);
--error 1452
INSERT INTO c VALUES (4, 'x'); INSERT INTO c VALUES (4, 'z');
UPDATE p SET e = 3 WHERE e = 'a';
INSERT IGNORE INTO c VALUES (5, 1), (6, 2), (7, 3), (8, 1);
SELECT * FROM c ORDER BY id;
ALTER TABLE c ADD n INT FIRST; RENAME TABLE c TO d; ALTER TABLE d FORCE, ALGORITHM = COPY; SHOW CREATE TABLE d;
--error 1833
ALTER TABLE p MODIFY e ${type}('d', 'c', 'b', 'a');
DELETE FROM p WHERE e = 'b';
--end

--case so does a key that is added later, or refers to its own table
CREATE TABLE p (e ENUM('a', 'b') PRIMARY KEY, up ENUM('b', 'a') REFERENCES p (e));
CREATE TABLE late (id INT PRIMARY KEY, e ENUM('b', 'a'));
INSERT INTO p VALUES ('a', NULL); INSERT INTO late VALUES (1, 'a');
--error 1452
ALTER TABLE late ADD FOREIGN KEY (e) REFERENCES p (e);
UPDATE late SET e = 'b'; ALTER TABLE late ADD FOREIGN KEY (e) REFERENCES p (e) ON DELETE CASCADE;
INSERT INTO p VALUES ('b', 'b');
--error 1451
DELETE FROM p WHERE e = 'a';
DELETE FROM p ORDER BY e DESC;
