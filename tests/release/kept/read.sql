-- Reads every row of define.sql, by scans and through indexes.
USE shop;
SELECT schema_name, default_collation_name FROM information_schema.schemata WHERE schema_name IN ('shop', 'legacy') ORDER BY 1;
SELECT table_name, column_name, column_type, collation_name, column_default, extra FROM information_schema.columns
  WHERE table_schema IN ('shop', 'legacy', 'japan') ORDER BY table_name, ordinal_position;
SELECT * FROM types ORDER BY id;
SELECT id FROM types FORCE INDEX (ts) WHERE ts = 0;
SELECT id FROM types FORCE INDEX (v) WHERE v = '😀 AND SS';
SELECT * FROM customers ORDER BY name;
SELECT id FROM customers WHERE name = 'grosse 7';
SELECT id FROM customers FORCE INDEX (by_city) WHERE city = '1' ORDER BY id;
SELECT * FROM orders IGNORE INDEX (PRIMARY) ORDER BY id;
SELECT id FROM orders FORCE INDEX (total) WHERE total > 55 ORDER BY total;
SELECT * FROM legacy.keyless;
SELECT * FROM parts ORDER BY a;
SELECT *, HEX(body) FROM legacy.words ORDER BY word;
SELECT word FROM legacy.words WHERE swedish = 'åSA';
SELECT *, HEX(cp932), HEX(ujis), HEX(big5) FROM japan.texts ORDER BY id;
SELECT HEX(sjis) FROM japan.texts WHERE sjis = '日本語の表ｿ';
SELECT id, author, MD5(line), MD5(body) FROM letters ORDER BY id;
