# MATCH within the transaction that has changed the rows.
CREATE TABLE t (name VARCHAR(9) PRIMARY KEY, n INT, body MEDIUMTEXT, FULLTEXT (body));
INSERT INTO t VALUES ('a', 0, 'quince jelly'), ('b', 0, concat('quince ', repeat('padding ', 8000))), ('c', 0, 'plum jam');
--for change in name = concat(name, 'x') | name = upper(name) | name = char(ascii(name) + 1) | n = 1, body = body | body = 'pear'
BEGIN; UPDATE t SET ${change} ORDER BY name DESC; INSERT INTO t VALUES ('new', 0, 'quince tart');
SELECT name FROM t WHERE MATCH (body) AGAINST ('quince') ORDER BY name;
SELECT name, MATCH (body) AGAINST ('plum') > 0 FROM t ORDER BY name;
DELETE FROM t WHERE MATCH (body) AGAINST ('jelly'); ROLLBACK;
--end
