-- What release 1.4 stores for the first time, for scripts/keep-files.
CREATE DATABASE depot CHARACTER SET utf8mb4;
USE depot;

-- Rows from before, between and after instant changes of columns.
CREATE TABLE crates (id INT PRIMARY KEY, label VARCHAR(5), gone TEXT, size ENUM('s', 'm'), weight INT, KEY (label));
INSERT INTO crates VALUES (1, 'one', REPEAT('gone ', 9000), 's', 10), (2, NULL, NULL, 'm', 20);
ALTER TABLE crates DROP gone, ALGORITHM = INSTANT;
ALTER TABLE crates ADD origin VARCHAR(9) DEFAULT 'home' AFTER id, ALGORITHM = INSTANT;
INSERT INTO crates VALUES (3, 'away', 'three', 's', 30);
ALTER TABLE crates MODIFY label VARCHAR(40), MODIFY size ENUM('s', 'm', 'l'), ALGORITHM = INSTANT;
ALTER TABLE crates MODIFY weight INT FIRST, ALGORITHM = INSTANT;
INSERT INTO crates VALUES (40, 4, 'afar', 'a label of some length', 'l');

-- A foreign key that joins the numbers of different members.
CREATE TABLE grades (grade ENUM('good', 'bad') PRIMARY KEY);
CREATE TABLE marks (id INT PRIMARY KEY, grade ENUM('yes', 'no', 'maybe'), FOREIGN KEY (grade) REFERENCES grades (grade) ON DELETE CASCADE);
INSERT INTO grades VALUES ('good'), ('bad');
INSERT INTO marks VALUES (1, 'yes'), (2, 'no');

-- More than 30 decimal places, and the collation that this release takes for MySQL's default.
CREATE TABLE doses (id INT PRIMARY KEY, dose DECIMAL(60, 38), name VARCHAR(9) COLLATE utf8mb4_0900_ai_ci, KEY (dose));
INSERT INTO doses VALUES (1, 0.00000000000000000000000000000000000001, 'ann'), (2, -1234567890.5, 'Bo');
