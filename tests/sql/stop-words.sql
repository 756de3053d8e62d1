--case a table of stop words replaces the built-in ones
CREATE TABLE stop (value VARCHAR(30)) ENGINE = InnoDB;
SET innodb_ft_user_stopword_table = concat(database(), '/stop');
CREATE TABLE none (id INT PRIMARY KEY, body TEXT, FULLTEXT (body));
INSERT INTO stop VALUES ('Tea'), ('über'), (NULL);
CREATE TABLE t (id INT PRIMARY KEY, body TEXT);
INSERT INTO t VALUES (1, 'the green tea'), (2, 'über coffee'), (3, 'water');
LOCK TABLES t WRITE; ALTER TABLE t ADD FULLTEXT words (body), ALGORITHM = COPY; UNLOCK TABLES;
SET innodb_ft_user_stopword_table = NULL;
INSERT INTO t VALUES (4, 'tea with milk'); INSERT INTO none SELECT * FROM t;
--for word in the | tea | über | with | coffee
SELECT id FROM t WHERE MATCH (body) AGAINST ('${word}') ORDER BY id;
SELECT id FROM none WHERE MATCH (body) AGAINST ('${word}') ORDER BY id;
--end
