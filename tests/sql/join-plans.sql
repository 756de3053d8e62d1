# Joins whose plans must stay as MariaDB has made them.
--case IN and EXISTS beside an outer join
CREATE TABLE team (id INT PRIMARY KEY, league INT); CREATE TABLE goal (id INT PRIMARY KEY, team INT, pitch INT, minute INT, KEY (team));
CREATE TABLE coach (id INT PRIMARY KEY, team INT, KEY (team)); CREATE TABLE pitch (id INT PRIMARY KEY, turf INT); CREATE TABLE picked (id INT);
INSERT INTO team SELECT seq, seq % 5 FROM seq_1_to_45; INSERT INTO goal SELECT seq, seq % 180, seq % 60, seq % 91 FROM seq_1_to_1800;
INSERT INTO coach SELECT seq, seq FROM seq_1_to_33; INSERT INTO pitch SELECT seq, seq % 4 FROM seq_0_to_400;
ANALYZE TABLE team, goal, coach, pitch;
--for level in 2 | 6
SET join_cache_level = ${level}, optimizer_switch = 'join_cache_hashed=off';
SELECT count(*) FROM team t LEFT JOIN coach c ON c.team = t.id WHERE t.id < 8 AND t.id + 2 IN (SELECT team FROM goal WHERE minute > 3);
SELECT count(*) FROM team t LEFT JOIN coach c ON c.team = t.id
  WHERE EXISTS (SELECT 1 FROM goal WHERE goal.team = t.id AND minute > league) FOR UPDATE;
INSERT INTO picked SELECT id FROM team
  WHERE id IN (SELECT team FROM goal LEFT JOIN pitch ON pitch.id = goal.pitch WHERE minute > 3 AND (turf IS NULL OR turf < 3));
--end

--case numbers are drawn in the order of a sorted join
CREATE TABLE runner (id INT PRIMARY KEY, club INT); CREATE TABLE lap (id INT PRIMARY KEY, runner INT, seconds INT);
CREATE TABLE result (place INT, club INT, seconds INT); SET @place = 0;
INSERT INTO runner SELECT seq, seq % 7 FROM seq_1_to_250; INSERT INTO lap SELECT seq, seq * 5, seq * 29 % 83 FROM seq_1_to_24;
INSERT INTO result SELECT @place := @place + 1, club, seconds FROM lap STRAIGHT_JOIN runner ON runner.id = lap.runner ORDER BY seconds;

--case upserts from a table function
CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (2, 0);
--for rows in id, n | id * 2, n | SQL_BUFFER_RESULT id + 5, n
INSERT INTO t SELECT ${rows} FROM JSON_TABLE('[1, 2, 3, 2, 9]', '$[*]' COLUMNS (id INT PATH '$', n FOR ORDINALITY)) j
  ON DUPLICATE KEY UPDATE t.n = t.n + VALUES(n);
REPLACE INTO t SELECT ${rows} FROM JSON_TABLE('[21, 22, 23, 22]', '$[*]' COLUMNS (id INT PATH '$', n FOR ORDINALITY)) j;
--end

--case a grouped derived table behind a nested outer join without a match
CREATE TABLE a (id INT PRIMARY KEY, k INT); INSERT INTO a SELECT seq, seq FROM seq_1_to_6;
CREATE TABLE b (id INT PRIMARY KEY, k INT); INSERT INTO b VALUES (1, 1), (4, 4);
CREATE TABLE c (id INT PRIMARY KEY, k INT, KEY (k)); INSERT INTO c SELECT seq, seq % 300 FROM seq_1_to_900;
DO (SELECT sum(table_rows) FROM information_schema.tables WHERE table_schema = database());
-- InnoDB would lose the rows, too.
SET optimizer_switch = if(@@default_storage_engine = 'InnoDB', 'split_materialized=off', 'default');
SELECT STRAIGHT_JOIN DISTINCT a.id, b.k, g.n FROM a LEFT JOIN (b JOIN c ON c.k = b.k) ON b.id = a.k
  JOIN (SELECT k, count(*) n FROM c GROUP BY k) g ON g.k = a.k ORDER BY 1;

--case a grouped derived table beside a semi-join that removes duplicates
CREATE TABLE a (id INT PRIMARY KEY, k INT); INSERT INTO a SELECT seq, seq DIV 2 FROM seq_1_to_9;
CREATE TABLE c (id INT PRIMARY KEY, k INT, KEY (k)); INSERT INTO c SELECT seq, seq % 300 FROM seq_1_to_900;
DO (SELECT sum(table_rows) FROM information_schema.tables WHERE table_schema = database());
-- InnoDB would lose the rows, too.
SET optimizer_switch = if(@@default_storage_engine = 'InnoDB', 'split_materialized=off', 'default');
SET optimizer_switch = 'materialization=off,firstmatch=off,loosescan=off';
SELECT g.k, g.n FROM (SELECT k, count(*) n FROM c GROUP BY k) g WHERE g.k IN (SELECT k FROM a) ORDER BY 1;
