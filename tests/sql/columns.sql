--case defaults and members that are no text keep their bytes
CREATE TABLE t (n INT, a VARBINARY(4) DEFAULT x'FFFE', p POINT DEFAULT point(1, 1), next INT DEFAULT (n + 1));
INSERT INTO t (n) VALUES (1);
ALTER TABLE t ADD b BINARY(2) DEFAULT x'80';
INSERT INTO t (n) VALUES (2);
SELECT hex(a), hex(b), astext(p), next FROM t ORDER BY n;
CREATE TABLE u (e ENUM(x'FF', x'FE') CHARSET binary);
INSERT INTO u VALUES (2), (1);
SELECT hex(e) FROM u ORDER BY e;

--case a VARCHAR that is longer than a row has indexes on its prefix
CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(65000)) CHARSET latin1;
INSERT INTO t VALUES (1, repeat('ab', 30000)), (2, 'abc'), (3, NULL);
CREATE INDEX short ON t (v(2));
ALTER TABLE t ADD UNIQUE (v(10));
INSERT IGNORE INTO t VALUES (4, repeat('ab', 5)), (5, repeat('b', 65000));
SELECT id, length(v) FROM t FORCE INDEX (short) WHERE v LIKE 'ab%' OR v > 'b' ORDER BY id;
SELECT id FROM t FORCE INDEX (v) WHERE v = repeat('ab', 30000);
