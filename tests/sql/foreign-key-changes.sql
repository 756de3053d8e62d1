--case a refused change of a foreign key has InnoDB's number
CREATE TABLE p (id INT PRIMARY KEY, code INT UNIQUE, a INT, b INT, n INT, KEY ab (a, b));
CREATE TABLE c (id INT PRIMARY KEY, code INT, a INT, b INT, s CHAR(9), p INT REFERENCES p (id),
  CONSTRAINT f FOREIGN KEY (code) REFERENCES p (code) ON DELETE SET NULL, FOREIGN KEY (a, b) REFERENCES p (a, b));
--error 1553
ALTER TABLE p DROP INDEX code; DROP INDEX ab ON p;
--for checks in 0 | 1
SET foreign_key_checks = ${checks};
--for change in c DROP code | c DROP b | c DROP code, ALGORITHM = COPY | p DROP code | p DROP b | p DROP id
  | p DROP code, ALGORITHM = COPY | c MODIFY code INT NOT NULL | c MODIFY code CHAR(9) | p MODIFY code CHAR(9)
--error 1553 1828 1829 1830 1832 1833
ALTER TABLE ${change};
--end
--for key in (s) REFERENCES p (id) | (id) REFERENCES p (n) | (id) REFERENCES p (absent) | (id) REFERENCES p (id) ON DELETE SET NULL
--error 1005 1822 1825
ALTER TABLE c ADD FOREIGN KEY ${key}; CREATE TABLE d (id INT PRIMARY KEY, s CHAR(9), FOREIGN KEY ${key});
--end
--error 1005 1826
ALTER TABLE c ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES p (id);
--end
--for key in (s) REFERENCES p (id) | (id) REFERENCES absent (id)
BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1005 BEGIN GET DIAGNOSTICS CONDITION 1 @one = MESSAGE_TEXT;
  GET DIAGNOSTICS CONDITION 2 @two = MESSAGE_TEXT; END; SET @one = '', @two = ''; ALTER TABLE c ADD FOREIGN KEY ${key}; END;
--rows 1
SELECT concat(@one, @two) LIKE '%errno: 150%';
--end
-- A generated name does not reuse the number of a dropped key.
ALTER TABLE c DROP FOREIGN KEY c_ibfk_1; ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p (id); SHOW CREATE TABLE c;

--case neither a copy nor a rename gives a child a parent that does not fit it
CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id));
INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1);
--error 1025
ALTER TABLE p DROP PRIMARY KEY;
--error 1451
DELETE FROM p;
SET STATEMENT foreign_key_checks = 0 FOR DROP TABLE p;
--error 1005
CREATE TABLE p (id CHAR(3) PRIMARY KEY);
CREATE TABLE other (id CHAR(3) PRIMARY KEY);
--error 1025
RENAME TABLE other TO p;
