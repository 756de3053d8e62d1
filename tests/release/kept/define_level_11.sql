-- What release 1.3 stores for the first time, for scripts/keep-files.
CREATE DATABASE library CHARACTER SET utf8mb4;
USE library;

-- The collations of feature level 11, and keys that hold digests.
CREATE TABLE names (
  id INT PRIMARY KEY, accents VARCHAR(9) COLLATE utf8mb4_uca1400_as_ci UNIQUE, cases VARCHAR(9) COLLATE utf8mb4_uca1400_as_cs UNIQUE,
  exact VARCHAR(9) COLLATE utf8mb4_nopad_bin UNIQUE, rare VARCHAR(9) COLLATE utf8mb4_czech_ci UNIQUE, address TEXT UNIQUE,
  packed TEXT COMPRESSED) PAGE_COMPRESSED = 1;
INSERT INTO names VALUES (1, 'Zoë', 'Zoë', 'a ', 'chata', REPEAT('x', 9000), REPEAT('packed ', 900)), (2, 'Zoe', 'zoë', 'a', 'hrad', 'x', '');

-- Indexes that end with the primary key, and a list of stop words.
CREATE TABLE stop (value VARCHAR(30)) ENGINE = InnoDB;
INSERT INTO stop VALUES ('tea');
SET innodb_ft_user_stopword_table = 'library/stop';
CREATE TABLE books (id INT PRIMARY KEY, shelf INT, title VARCHAR(40), KEY (shelf) COMMENT 'by the door', FULLTEXT (title));
SET innodb_ft_user_stopword_table = NULL;
DROP TABLE stop;
INSERT INTO books SELECT seq, seq % 3, IF(seq % 2, 'the green tea', 'coffee') FROM seq_1_to_30;
CREATE TABLE newest (id INT, shelf INT, PRIMARY KEY (id DESC), KEY (shelf));
INSERT INTO newest SELECT seq, seq % 2 FROM seq_1_to_12;

-- A foreign key whose name has followed its table.
CREATE TABLE lent (id INT PRIMARY KEY, book INT, FOREIGN KEY (book) REFERENCES books (id) ON DELETE CASCADE);
INSERT INTO lent VALUES (1, 1), (2, 20);
RENAME TABLE lent TO loans;

-- More indexes than the earlier formats hold.
SELECT CONCAT('CREATE TABLE indexed (id INT PRIMARY KEY, ', GROUP_CONCAT('c', seq, ' INT UNIQUE'), ')') INTO @indexed FROM seq_1_to_40;
EXECUTE IMMEDIATE @indexed;
INSERT INTO indexed (id, c1, c40) VALUES (1, 1, 2), (2, 2, 1);

-- A role with an administrator.
CREATE USER keeper@localhost IDENTIFIED BY 'kept';
CREATE ROLE lender WITH ADMIN keeper@localhost;
GRANT NDB_STORED_USER ON *.* TO keeper@localhost;
