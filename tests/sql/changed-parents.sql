--messages
--for action in CASCADE | SET NULL
--for key_action in CASCADE
--case parents are replaced, and change their keys, with ${action}
--include include/family.sql
--end
--end

--for action in RESTRICT
--for key_action in RESTRICT
--case parents are replaced, and change their keys, with ${action}
--include include/family.sql
--end
--end

--for key in PRIMARY KEY (a) | UNIQUE one (a) | PRIMARY KEY (a, b)
--case a cascade that makes a duplicate in a child names that child, and IGNORE does not skip it: ${key}
CREATE TABLE p (a INT, b INT, PRIMARY KEY (a, b));
INSERT INTO p VALUES (1, 1), (2, 2), (3, 3), (4, 4);
CREATE TABLE c (a INT, b INT, ${key}, FOREIGN KEY (a, b) REFERENCES p (a, b) ON UPDATE CASCADE);
SET STATEMENT foreign_key_checks = 0 FOR INSERT INTO c VALUES (1, 1), (2, 2), (8, 2);
--for write in UPDATE p SET a = 1 WHERE a >= 2 ORDER BY a
  | UPDATE IGNORE p SET a = 1 WHERE a >= 2 ORDER BY a
  | UPDATE p SET a = a + 6 ORDER BY a
  | INSERT INTO p VALUES (2, 2) ON DUPLICATE KEY UPDATE a = 1
  | UPDATE p SET a = 4, b = 4 WHERE a = 1
BEGIN;
--error 0 1062 1761
${write};
SELECT * FROM p ORDER BY b;
SELECT * FROM c ORDER BY b, a;
ROLLBACK;
--end
--error 1761
UPDATE p SET a = a + 6 ORDER BY a; UPDATE p SET a = 8 WHERE a = 2 AND b = 2;
--error 1062
UPDATE p SET a = 7, b = 7 WHERE a > 2;
--end
