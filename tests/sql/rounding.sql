# ALTER TABLE reports each value that it rounds.
--messages
CREATE TABLE t (id INT PRIMARY KEY, price DECIMAL(6, 3)); INSERT INTO t VALUES (1, 1.255), (2, 2), (3, -0.004), (4, NULL);
--for type in DECIMAL(9, 2) | DECIMAL(3)
ALTER TABLE t MODIFY price ${type};
SELECT * FROM t;
--end
