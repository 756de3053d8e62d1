-- Reads all that define_shared.sql has made.
USE press;
SELECT id, author, issue, title, MD5(body) FROM articles ORDER BY id;
SELECT id FROM articles FORCE INDEX (by_author) WHERE author = 'ZOE 3' ORDER BY id;
SELECT id FROM articles FORCE INDEX (by_issue) WHERE issue = 2 ORDER BY id;
SELECT id, ROUND(MATCH (title, body) AGAINST ('CAFE needle'), 3) FROM articles ORDER BY id;
SELECT id FROM articles WHERE MATCH (title, body) AGAINST ('"green tea"' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM articles WHERE MATCH (title) AGAINST ('report1*' IN BOOLEAN MODE) ORDER BY id;
SELECT * FROM headlines ORDER BY id;
SELECT start_value, increment, cycle_option FROM numbers;
SELECT table_name, table_type FROM information_schema.tables WHERE table_schema = 'press' ORDER BY 1;
SELECT event_name, event_definition, interval_field, starts, status FROM information_schema.events;
