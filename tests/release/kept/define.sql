-- What MariaDB defines, fills and alters for scripts/keep-files.
CREATE DATABASE shop COLLATE utf8mb4_unicode_ci;
CREATE DATABASE legacy COLLATE latin1_general_cs;
CREATE DATABASE japan CHARACTER SET sjis;
USE shop;

CREATE TABLE types (
  id INT PRIMARY KEY, tiny TINYINT, small SMALLINT(4) ZEROFILL, medium MEDIUMINT, big BIGINT UNSIGNED, single FLOAT,
  wide DOUBLE, exact DECIMAL(40,10), bits BIT(17), y YEAR, d DATE, t TIME(3), dt DATETIME(6), ts TIMESTAMP(2) NULL,
  c CHAR(5), v VARCHAR(300), b BINARY(3), vb VARBINARY(9), body MEDIUMTEXT, data LONGBLOB, size ENUM('s', 'é', 'l'),
  tags SET('x', 'y', 'z'), doc JSON, uid UUID, address INET6, place POINT, KEY (ts), KEY (v(10), d DESC));
INSERT INTO types VALUES
  (1, -128, 7, -8388608, 18446744073709551615, 1.5, 1e-300, -123456789012345678901234567890.0123456789, 70000, 2155,
   '9999-12-31', '-838:59:58.999', '1000-01-01 00:00:00.000001', '2038-01-19 03:14:07.99', 'één', '😀 and ß', x'00ff',
   x'5c00', REPEAT('längé ', 9000), REPEAT(x'00fe', 20000), 'é', 'x,z', '{"a": [1, null]}',
   '123e4567-e89b-12d3-a456-426655440000', '2001:db8::1', POINT(1, 2)),
  (2, 0, 0, 0, 0, 0, 0, 0, 0, 0, '0000-00-00', 0, '2020-00-00', 0, '', '', '', '', '', '', 's', '', '0', NULL, '::', NULL);
INSERT INTO types (id) VALUES (3);

CREATE TABLE customers (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) UNIQUE, town VARCHAR(9), unused INT)
  AUTO_INCREMENT = 100;
CREATE TABLE orders (
  id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, customer INT, count INT CHECK (count > 0), price DECIMAL(8,2),
  total DECIMAL(12,2) AS (count * price) STORED, half DOUBLE AS (count / 2) VIRTUAL, KEY (total),
  CONSTRAINT buyer FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
INSERT INTO customers (name, town) SELECT CONCAT('Größe ', seq), seq % 3 FROM seq_1_to_20;
INSERT INTO orders (customer, count, price) SELECT id, seq, id / 4 FROM customers, seq_1_to_2 ORDER BY id, seq;
ALTER TABLE customers DROP unused, MODIFY name VARCHAR(40), CHANGE town city VARCHAR(30);
ALTER TABLE customers ADD level INT NOT NULL DEFAULT 3, ADD KEY by_city (city);
ALTER TABLE orders ADD note VARCHAR(9) DEFAULT 'none';
INSERT INTO customers VALUES (5000, 'given', 'x', 9);

CREATE TABLE draft (word VARCHAR(9), n INT, UNIQUE (n) USING HASH);
INSERT INTO draft VALUES ('c', 1), ('a', NULL), ('a', NULL);
RENAME TABLE draft TO legacy.keyless;
ALTER TABLE legacy.keyless ADD later INT DEFAULT 1;
CREATE TABLE parts (a INT, b INT, PRIMARY KEY (a, b)) PARTITION BY RANGE (a) (PARTITION low VALUES LESS THAN (10));
INSERT INTO parts VALUES (1, 2), (9, 1);

CREATE TABLE legacy.words (word VARCHAR(20) PRIMARY KEY, body TEXT, swedish CHAR(9) COLLATE latin1_swedish_ci UNIQUE);
INSERT INTO legacy.words VALUES ('Ärger', '€ 5 „œ“', 'Åsa'), ('ärger', 'C:\\año', 'a\\b');
CREATE TABLE japan.texts (
  id INT PRIMARY KEY, sjis VARCHAR(20), cp932 VARCHAR(20) CHARSET cp932, ujis TEXT CHARSET ujis, big5 CHAR(20) CHARSET big5,
  kind ENUM('表', '裏') DEFAULT '裏', mark VARCHAR(4) DEFAULT '印');
INSERT INTO japan.texts (id, sjis, cp932, ujis, big5) VALUES
  (1, 'plain', 'plain', 'plain', 'plain'), (2, '日本語の表ｿ', '①髙ソ', '日本語ｱ', '中文許功蓋'),
  (3, x'433a5c82a0', 'C:\\あ', 'C:\\あ', 'C:\\中'), (4, x'615c62', 'a\\b', 'a\\b', 'a\\b');

CREATE LOGFILE GROUP undo_logs ADD UNDOFILE 'undo.dat' INITIAL_SIZE 1M ENGINE = NDB;
CREATE TABLESPACE cold ADD DATAFILE 'cold.dat' USE LOGFILE GROUP undo_logs INITIAL_SIZE 16M ENGINE = NDB;
CREATE TABLE letters (id INT PRIMARY KEY, author INT, line VARCHAR(16000) CHARSET ascii, body MEDIUMTEXT, KEY (author))
  TABLESPACE cold STORAGE DISK;
-- Only full segments reach the data files, so each worker needs some hundred KiB.
INSERT INTO letters SELECT seq, seq % 7, REPEAT(CONCAT('on disk ', seq), 1400), REPEAT('x', IF(seq % 50, 9, 40000))
  FROM seq_1_to_200;
UPDATE letters SET line = UPPER(line) WHERE author = 1;
DELETE FROM letters WHERE author = 3;
