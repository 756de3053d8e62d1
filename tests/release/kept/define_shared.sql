-- Shared objects and accounts, sequences, and full-text and global indexes, for scripts/keep-files.
CREATE DATABASE press COLLATE utf8mb4_uca1400_ai_ci;
USE press;

CREATE SEQUENCE numbers START WITH 1000 INCREMENT BY 10;
CREATE SEQUENCE countdown START WITH 3 INCREMENT BY -1 MINVALUE 1 MAXVALUE 3 NOCACHE CYCLE;
DO NEXTVAL(countdown), NEXTVAL(countdown);

CREATE TABLE articles (
  id INT PRIMARY KEY DEFAULT NEXTVAL(numbers), author VARCHAR(20), issue INT, title VARCHAR(40), body MEDIUMTEXT,
  KEY by_author (author, issue) COMMENT 'NDB_INDEX=GLOBAL', FULLTEXT words (title, body));
INSERT INTO articles (author, issue, title, body)
  SELECT CONCAT('Zoë ', seq % 7), seq % 5, CONCAT('report', seq), REPEAT(ELT(1 + seq % 3, 'café ', 'green tea ', 'tea green '), seq)
  FROM seq_1_to_40;
ALTER TABLE articles ADD FULLTEXT titles (title);
ALTER TABLE articles ADD KEY by_issue (issue) COMMENT 'NDB_INDEX=GLOBAL';
UPDATE articles SET author = NULL, body = CONCAT(REPEAT('filler ', 9000), 'needle') WHERE title = 'report7';
DELETE FROM articles WHERE issue = 4;

CREATE TABLE notes (note VARCHAR(40) PRIMARY KEY);
CREATE TRIGGER noted AFTER INSERT ON articles FOR EACH ROW INSERT INTO notes VALUES (NEW.title);
CREATE FUNCTION shout(word VARCHAR(40)) RETURNS VARCHAR(41) DETERMINISTIC RETURN CONCAT(UPPER(word), '¡');
CREATE PROCEDURE publish(headline VARCHAR(40)) INSERT INTO articles (author, issue, title) VALUES ('new', 9, headline);
CREATE VIEW headlines AS SELECT id, shout(title) AS headline FROM articles;
CREATE EVENT tidy ON SCHEDULE EVERY 1 DAY STARTS '2020-01-01 00:00:00' DO DELETE FROM notes;
CREATE VIEW dropped AS SELECT 1;
DROP VIEW dropped;

CREATE ROLE reader;
GRANT SELECT ON headlines TO reader;
CREATE USER editor@localhost IDENTIFIED BY 'kept';
GRANT reader TO editor@localhost;
SET DEFAULT ROLE reader FOR editor@localhost;
GRANT EXECUTE ON PROCEDURE publish TO editor@localhost;
GRANT SELECT (title), DELETE ON articles TO editor@localhost;
GRANT NDB_STORED_USER ON *.* TO editor@localhost;
REVOKE DELETE ON articles FROM editor@localhost;
