-- Reads all that define_level_11.sql has made.
USE library;
SELECT id, accents, cases, exact, rare, MD5(address), MD5(packed) FROM names ORDER BY id;
SELECT id FROM names WHERE accents = 'ZOË';
SELECT id FROM names WHERE cases = 'zoë';
SELECT id FROM names WHERE exact = 'a ';
SELECT id FROM names WHERE rare = 'HRAD';
SELECT id FROM books FORCE INDEX (shelf) WHERE shelf = 1 AND id > 4;
SELECT count(*) FROM books WHERE MATCH (title) AGAINST ('the');
SELECT count(*) FROM books WHERE MATCH (title) AGAINST ('tea');
SELECT id FROM newest FORCE INDEX (shelf) WHERE shelf = 1 ORDER BY id DESC LIMIT 3;
SELECT id FROM newest FORCE INDEX (shelf) WHERE shelf = 1 AND id > 3 ORDER BY id LIMIT 3;
SELECT id FROM indexed WHERE c40 = 1;
SELECT index_comment FROM information_schema.statistics WHERE table_name = 'books' AND index_name = 'shelf';
SELECT constraint_name FROM information_schema.referential_constraints WHERE constraint_schema = 'library';
SELECT user, admin_option FROM mysql.roles_mapping WHERE role = 'lender';
