-- Reads all that define_level_12.sql has made.
USE depot;
SELECT * FROM crates ORDER BY id;
SELECT id FROM crates FORCE INDEX (label) WHERE label >= 'a' ORDER BY label;
SELECT * FROM marks ORDER BY id;
SELECT * FROM doses FORCE INDEX (dose) WHERE dose < 1 ORDER BY dose;
SELECT id FROM doses WHERE name = 'bo';
