-- Keys that are equal, but not in their bytes.

--for action in CASCADE | SET NULL | RESTRICT | NO ACTION
--case a parent's new spelling is an update: ${action}
--for key in PRIMARY KEY | UNIQUE | KEY
CREATE TABLE town (name VARCHAR(9), ${key} (name)) CHARSET utf8mb4;
CREATE TABLE shop (id INT PRIMARY KEY, town VARCHAR(9), FOREIGN KEY (town) REFERENCES town (name) ON UPDATE ${action}) CHARSET utf8mb4;
INSERT INTO town VALUES ('malmo'), ('lund'), ('ystad'); INSERT INTO shop VALUES (1, 'malmo'), (2, 'MALMO'), (3, 'Lund');
UPDATE town SET name = 'Ystad' WHERE name = 'ystad';
--for change in 'Malmö' WHERE name = 'malmo' | 'Lund' WHERE name = 'lund' | CONCAT(name, ' ')
BEGIN;
--error 0 1451
UPDATE town SET name = ${change};
SELECT * FROM shop ORDER BY id; ROLLBACK;
--end
UPDATE IGNORE town SET name = UPPER(name);
SELECT * FROM town ORDER BY name; SELECT * FROM shop ORDER BY id;
DROP TABLE shop, town;
--end
--end

--case a new spelling passes through the keys of children, and all indexes follow
CREATE TABLE town (name VARCHAR(9) PRIMARY KEY) CHARSET utf8mb4;
CREATE TABLE shop (town VARCHAR(9), n INT, code INT UNIQUE, kind INT, body MEDIUMTEXT, PRIMARY KEY (town, n),
  KEY (kind) COMMENT 'NDB_INDEX=GLOBAL', FOREIGN KEY (town) REFERENCES town (name) ON UPDATE CASCADE) CHARSET utf8mb4;
CREATE TABLE sale (town VARCHAR(9), n INT, UNIQUE (town, n), FOREIGN KEY (town, n) REFERENCES shop (town, n) ON UPDATE CASCADE)
  CHARSET utf8mb4;
INSERT INTO town VALUES ('malmo'); INSERT INTO shop VALUES ('malmo', 1, 7, 8, REPEAT('x', 40000)); INSERT INTO sale VALUES ('MALMO', 1);
INSERT INTO town VALUES ('Malmö') ON DUPLICATE KEY UPDATE name = VALUES(name);
--rows Malmö
SELECT town FROM shop WHERE code = 7; SELECT town FROM shop WHERE kind = 8; SELECT town FROM sale WHERE town = 'malmo' AND n = 1;

--case negative zero names the row of zero
CREATE TABLE t (x DOUBLE PRIMARY KEY, y FLOAT UNIQUE);
INSERT INTO t VALUES (0, 0);
--error 1062
INSERT INTO t VALUES (-0e0, 1); INSERT INTO t VALUES (1, -0e0);
--rows 1
SELECT COUNT(*) FROM t WHERE x = -0e0; SELECT COUNT(*) FROM t WHERE y IN (0, -0e0);
