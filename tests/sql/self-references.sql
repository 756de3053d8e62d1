--case in a table that refers to itself, a parent must precede its child
--messages
CREATE TABLE tree (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES tree (id));
INSERT INTO tree SELECT seq, nullif(seq DIV 2, 0) FROM seq_1_to_1000;
--error 1452
INSERT INTO tree VALUES (2001, 2002), (2002, 1);
INSERT INTO tree VALUES (2003, 2003), (2004, 2003);
--error 1452
INSERT INTO tree VALUES (4, 1), (5, 2005), (2005, 1) ON DUPLICATE KEY UPDATE up = VALUES(up);
INSERT INTO tree VALUES (4, 1), (2006, 1), (5, 2006) ON DUPLICATE KEY UPDATE up = VALUES(up);
--error 1451
REPLACE INTO tree VALUES (999, 1), (2007, 998), (998, 1);
--error 1452
UPDATE tree SET up = id + 1 WHERE id BETWEEN 990 AND 1000;
SELECT '3001\t3002\n3002\t1\n3003\t3001\n3004\t3002\n' INTO DUMPFILE '${dir}/rows';
LOAD DATA INFILE '${dir}/rows' IGNORE INTO TABLE tree;
SELECT row_count();
INSERT IGNORE INTO tree VALUES (1, 1), (2010, 2011), (2011, 1), (2012, 2011), (2013, 2013), (2010, 2012), (2014, 2015);
--error 1451
REPLACE INTO tree VALUES (997, 1), (2012, 1), (2010, 1);
REPLACE INTO tree VALUES (997, 1), (2010, 1), (2012, 1);
--error 1451
DELETE FROM tree WHERE id IN (400, 800, 801) ORDER BY id;
DELETE FROM tree WHERE id IN (401, 802, 803) ORDER BY id DESC;
--error 1451
DELETE FROM tree WHERE id > 2000 ORDER BY id;
SELECT * FROM tree ORDER BY id;

--for action in CASCADE | SET NULL
--case a DELETE does not meet the rows that its cascades have changed: ${action}
CREATE TABLE tree (id INT PRIMARY KEY, up INT, twin INT, FOREIGN KEY (up) REFERENCES tree (id) ON DELETE ${action},
  FOREIGN KEY (twin) REFERENCES tree (id) ON DELETE ${action});
CREATE TABLE pin (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES tree (id));
INSERT INTO tree SELECT seq, nullif(seq DIV 3, 0), if(seq % 20, NULL, seq - 2) FROM seq_1_to_120; INSERT INTO pin VALUES (120);
--for level in READ COMMITTED | REPEATABLE READ
--for rows in id BETWEEN 41 AND 110 | id BETWEEN 14 AND 38 OR id BETWEEN 50 AND 99 | id IN (5, 44, 45, 46, 50, 51, 70) | id > 99
--for order in id | id DESC
SET TRANSACTION ISOLATION LEVEL ${level}; BEGIN; UPDATE tree SET up = 44 WHERE id = 70;
--error 0 1451
DELETE FROM tree WHERE (${rows}) AND up + 0 > 0 ORDER BY ${order};
SELECT count(*), sum(id), sum(up), sum(twin) FROM tree; ROLLBACK;
--end
--end
--end
--end
