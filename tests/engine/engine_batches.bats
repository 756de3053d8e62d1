#!/usr/bin/env bats
# The round trips of a statement grow with its batches, and its locks stay those of reading row by row.
# tests/sql and engine_random.bats compare the answers with InnoDB's.
load ../cli/cluster
load engine
load engine_compare

setup_file() {
  start_sql
  on 1 "CREATE DATABASE shop; USE shop; $(<"$SQL_FILES/include/shop.sql")"
  export DB=shop
}
teardown_file() { stop_sql; }
teardown() { close_session; }

# within TRIPS STATEMENTS
within() {
  local taken
  taken=$(trips "$2")
  ((taken >= 1 && taken <= $1)) || { echo "$taken round trips instead of $1: ${2:0:200}" && false; }
}

# writes_within TRIPS STATEMENT
writes_within() {
  for level in 'READ COMMITTED' 'REPEATABLE READ'; do within "$1" "SET TRANSACTION ISOLATION LEVEL $level; BEGIN; $2; ROLLBACK"; done
}

rows_read() {
  on 1 "FLUSH STATUS; $1; SHOW SESSION STATUS LIKE 'Rows_read'" | tail -n 1 | cut -f 2
}

@test "a read by a unique key and an increment by key take one round trip" {
  within 1 "SELECT * FROM users WHERE email = 'U77'"
  within 1 "SELECT * FROM users WHERE email = 'nobody'"
  within 1 'UPDATE users SET n = n + 1 WHERE id = 2000'
  gives 2 "SELECT n FROM users WHERE email = 'u2000'" 3
  fails 1 'UPDATE users SET n = n * 2000000000 WHERE id = 2000' 1264
  within 2 'BEGIN; SELECT n FROM users WHERE id = 1999 FOR UPDATE; UPDATE users SET n = n + 1 WHERE id = 1999; COMMIT'
}

@test "a transaction updates an indexed column by key in one round trip" {
  on 1 'CREATE TABLE ranked (id INT PRIMARY KEY, k INT, KEY (k)); INSERT INTO ranked VALUES (1, 0)'
  within 2 'BEGIN; UPDATE ranked SET k = k + 1 WHERE id = 1; COMMIT'
  gives 2 'SELECT id FROM ranked WHERE k = 3' 1
}

@test "a page over a join reads only its own rows" {
  for order in 'o.id DESC' 'o.state'; do
    page="SELECT o.id, email FROM orders o LEFT JOIN users u ON u.id = o.user ORDER BY $order LIMIT 20"
    within 5 "$page"
    (($(rows_read "$page") <= 41))
  done
  page='SELECT o.id, note FROM users u JOIN orders o ON o.user = u.id ORDER BY o.state LIMIT 3'
  (($(rows_read "$page") <= 7))
  [ "$(on 1 "$page; SELECT @@optimizer_join_limit_pref_ratio" | tail -n 1)" = 0 ]
  within 6 'SELECT id, (SELECT count(*) FROM orders WHERE user = u.id) FROM users u ORDER BY id LIMIT 50'
  sorted='SELECT o.id, line FROM orders o LEFT JOIN items ON ord = o.id AND line = 1 ORDER BY total, o.id'
  cmp <(on 1 "SET sort_buffer_size = 4096; $sorted") <(on 1 "SET ndb_shortcuts = OFF; $sorted") # the sort is in a file
  within 15 'SELECT * FROM users u LEFT JOIN orders o ON o.id = u.id ORDER BY u.note LIMIT 100'
}

@test "subqueries and joins take a few round trips for thousands of keys" {
  within 40 'SELECT count(*) FROM users u WHERE NOT EXISTS (SELECT 1 FROM orders WHERE user = u.id AND total > u.n)'
  within 60 'SELECT sum((SELECT total FROM orders WHERE id = u.id * 2)) FROM users u'
  within 20 'SELECT sum((SELECT count(*) FROM items WHERE line = u.id)) FROM users u WHERE id < 200'
  within 40 'SELECT sum(line) FROM users u STRAIGHT_JOIN orders o ON o.user = u.id STRAIGHT_JOIN items ON ord = o.id'
  writes_within 30 'SELECT sum(total) FROM users u STRAIGHT_JOIN orders o ON o.user = u.id WHERE u.id < 300 FOR UPDATE'
}

@test "the data nodes evaluate expressions, and send few rows for DISTINCT and the top rows" {
  (($(rows_read 'SELECT DISTINCT state FROM orders') < 6))
  (($(rows_read "SELECT id FROM users WHERE note LIKE '%1_34%' OR id % 1000 = 1") < 20))
  (($(rows_read 'SELECT id FROM orders ORDER BY total DESC, id LIMIT 5') < 800))
  sums="SELECT month(made), sum(total * state) FROM orders WHERE made > '2020-02-01' GROUP BY 1"
  [ "$(on 1 "FLUSH STATUS; $sums; SHOW STATUS WHERE variable_name LIKE 'Handler_read%' AND value > 0" | grep -c Handler)" = 0 ]
  gives 1 "SELECT count(*) FROM orders WHERE made > '2020-02-01'" "$(rows_read "$sums")"
}

@test "writes to tables with constraints go in batches" {
  writes_within 20 'UPDATE orders SET total = total + 1 WHERE id <= 1000'
  writes_within 25 'UPDATE orders SET user = user + 1 WHERE id <= 1000'
  writes_within 5 'INSERT INTO users (id) SELECT seq FROM seq_3001_to_4000'
  writes_within 30 'UPDATE orders SET total = -1 WHERE total >= 0 ORDER BY id LIMIT 1000'
  writes_within 20 "UPDATE users SET email = concat('x', email) WHERE id <= 500"
  writes_within 40 'UPDATE users u JOIN orders o ON o.user = u.id SET total = -u.id WHERE u.id <= 300'
  writes_within 30 'DELETE FROM orders WHERE id <= 500'
}

@test "UPDATE and DELETE read a list of keys in batches" {
  keys=$(seq -s , 2001 3 2600)
  writes_within 6 "UPDATE orders SET total = 0 WHERE id IN ($keys)"
  writes_within 20 "DELETE FROM orders WHERE id IN ($keys)"
  writes_within 20 "UPDATE orders SET total = 0 WHERE user IN ($(seq -s , 200))"
  writes_within 10 "UPDATE users SET n = 1 WHERE email IN ($(seq -f "'u%g'" -s , 200))"
}

@test "a list of keys goes in batches also backwards, and with a LIMIT" {
  on 1 "CREATE TABLE listed (id INT PRIMARY KEY, u INT UNIQUE, g INT, n INT, KEY (g));
        INSERT INTO listed SELECT seq, seq, seq DIV 2, 0 FROM seq_1_to_5000; ANALYZE TABLE listed"
  keys=$(seq -s , 3 3 600)
  for column in id u g; do
    for order in DESC "LIMIT 200" "DESC LIMIT 200"; do
      within 8 "SELECT * FROM listed WHERE $column IN ($keys) ORDER BY $column $order"
      writes_within 20 "UPDATE listed SET n = 1 WHERE $column IN ($keys) ORDER BY $column $order"
      writes_within 20 "DELETE FROM listed WHERE $column IN ($keys) ORDER BY $column $order"
    done
  done
}

@test "a recursive query takes a few round trips for each level" {
  for type in INT 'BIGINT UNSIGNED'; do
    on 1 "CREATE OR REPLACE TABLE staff (id $type PRIMARY KEY, boss $type, KEY (boss));
          INSERT INTO staff SELECT seq, seq DIV 8 FROM seq_1_to_20000; ANALYZE TABLE staff"
    team="WITH RECURSIVE team AS (SELECT id FROM staff WHERE id = 9 UNION ALL SELECT s.id FROM staff s JOIN team ON s.boss = team.id)
          SELECT count(*), sum(id) FROM team"
    within 12 "$team"
    gives 1 "$team" "585 2529605"
  done
}

@test "upserts, REPLACE and IGNORE go in batches" {
  rows=$(seq 1901 2100 | sed "s/.*/(&, 'u&', 5, '')/" | paste -sd ,)
  writes_within 40 "INSERT INTO users VALUES $rows ON DUPLICATE KEY UPDATE n = n + VALUES(n)"
  writes_within 40 "INSERT IGNORE INTO users VALUES $rows"
  writes_within 10 "REPLACE INTO items VALUES $(seq -f '(%g, 1)' -s , 901 1100)"
  writes_within 25 'INSERT IGNORE INTO items SELECT id, 1 FROM orders WHERE id BETWEEN 901 AND 1100'
}

# bats test_tags=long
@test "upserts with computed keys, and of groups, go in batches" {
  script=$(statements_of long/upserts-of-queries)
  on 1 "$(grep -E '^CREATE TABLE (in_|sums)' <<<"$script")"
  mapfile -t upserts < <(grep 'ON DUPLICATE KEY' <<<"$script")
  mapfile -t staged < <(grep -w stage <<<"$script" | paste -d ' ' - -)
  [ "${#upserts[@]} ${#staged[@]}" = '15 4' ]
  for write in "${upserts[@]}" "${staged[@]}"; do
    # The engine sees the next rows of another engine's table only in an intermediate result.
    [[ ! $write =~ FROM\ (seq_|in_.*WHERE|stage) ]] || write=${write/sums SELECT/sums SELECT SQL_BUFFER_RESULT}
    writes_within 100 "${write%;}"
  done
}

@test "a table that refers to itself is written in batches" {
  mapfile -t tree < <(statements_of self-references)
  on 1 "${tree[0]}"
  writes_within 40 "${tree[1]} UPDATE tree SET up = 1"
  writes_within 80 "${tree[1]/INTO tree SELECT/IGNORE INTO tree SELECT SQL_BUFFER_RESULT} DELETE FROM tree ORDER BY id DESC"
}

@test "parents are replaced, and change their keys, in batches" {
  script=$(statements_of changed-parents --case 'with CASCADE')
  on 1 "${script%%BEGIN;*}"
  mapfile -t writes < <(sed -n '/^BEGIN;/ { n; s/SELECT seq/SELECT SQL_BUFFER_RESULT seq/; p }' <<<"$script")
  for n in 0 1 2 3; do writes_within 100 "${writes[n]%;}"; done
}

# loads_in_batches FILE CASE TRIPS
loads_in_batches() {
  rows=$BATS_TEST_TMPDIR/rows
  rm -f "$rows"
  mapfile -t steps < <(statements_of "$1" --case "$2")
  table=${steps[*]:1:2}
  on 1 "${steps[0]} $table"
  for way in IGNORE REPLACE; do writes_within "$3" "LOAD DATA INFILE '$rows' $way INTO TABLE loaded"; done
  run on 1 "$table LOAD DATA INFILE '$rows' REPLACE INTO TABLE loaded" -vv
  [ "$output" = "$(on 1 "$table LOAD DATA INFILE '$rows' REPLACE INTO TABLE loaded" -vv --init-command='SET ndb_shortcuts = OFF')" ]
}

@test "LOAD DATA skips and replaces rows in batches" {
  loads_in_batches loads 'CHAR(9) UNIQUE' 150
}

# bats test_tags=long
@test "LOAD DATA also batches wide rows, and rows without a primary key" {
  loads_in_batches long/loads 'note TEXT' 600 # a request locks few rows that may be wide
  loads_in_batches long/loads 'id INT UNIQUE' 150
}

@test "a batch fails at the row at which InnoDB would, although a later row makes room" {
  fails 1 "UPDATE users SET email = concat('u', id + 1) WHERE id > 1990 ORDER BY id" 1062 "'u1992'"
  fails 1 "INSERT INTO users (id, email) VALUES (3001, 'u3001'), (3002, 'u5'), (6, 'x')" 1062 "'u5'"
  fails 1 "INSERT INTO users (id, email) SELECT 2005 - seq, concat('u', 2005 - seq) FROM seq_1_to_9" 1062 "'2000'"
  printf '3001\tu3001\n7\tx\n' >"$BATS_TEST_TMPDIR/rows"
  fails 1 "LOAD DATA INFILE '$BATS_TEST_TMPDIR/rows' INTO TABLE users (id, email)" 1062 "'7'"
  fails 1 'DELETE FROM users WHERE id > 1890 ORDER BY id DESC' 1451
  gives 2 "SELECT count(*) FROM users WHERE email = concat('u', id)" 2000
}

@test "a transaction reads a parent once, unless it may have gone since" {
  within 5 'BEGIN; INSERT INTO items VALUES (7, 7); INSERT INTO items VALUES (7, 8); INSERT INTO items VALUES (7, 9); ROLLBACK'
  for end in 'ROLLBACK TO s' 'DELETE FROM orders WHERE id = 9001' 'ROLLBACK; BEGIN'; do
    fails 1 "BEGIN; INSERT INTO items VALUES (7, 7); SAVEPOINT s; INSERT INTO orders (id) VALUES (9001);
             INSERT INTO items VALUES (9001, 1); $end; SELECT n FROM users WHERE id = 1 FOR UPDATE;
             INSERT INTO items VALUES (9001, 2)" 1452
  done
}

@test "a statement does not wait for a row that it has only foreseen, and locks those that it uses" {
  open_session 2
  say 'BEGIN; SELECT id FROM orders WHERE user = 3 FOR UPDATE'
  update='UPDATE users u STRAIGHT_JOIN orders o FORCE INDEX (user) ON o.user = u.id SET total = 1 WHERE u.id < 9'
  for level in 'READ COMMITTED' 'REPEATABLE READ'; do
    on 1 "SET TRANSACTION ISOLATION LEVEL $level; BEGIN; $update AND reverse(email) <> '3u'"
    fails 1 "SET innodb_lock_wait_timeout = 1; SET TRANSACTION ISOLATION LEVEL $level; BEGIN; $update" 1205
  done
  say "$update"
  fails 1 'SET innodb_lock_wait_timeout = 1; INSERT INTO orders (id, user) VALUES (9000, 7)' 1205
}

@test "LIMIT locks only its own rows, and two statements can ignore the same duplicates" {
  open_session 2
  say 'SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; SELECT id FROM users ORDER BY id LIMIT 30 FOR UPDATE'
  gives 1 'SELECT id FROM users ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED' '31;32'
  ignore="INSERT IGNORE INTO users (id, email) VALUES (100, 'u100'), (101, 'new'), (5000, 'u102'), (103, 'u103')"
  say "$ignore"
  gives 1 "$ignore; SELECT row_count()" 0
}

@test "upserts of the same rows on two servers lose no update" {
  on 1 'CREATE TABLE tally (id INT PRIMARY KEY, name INT UNIQUE, n INT)'
  rows=$(seq 20 | sed 's/.*/(i * 5 + &, i * 5 + &, 1)/' | paste -sd ,)
  upsert="INSERT INTO tally VALUES $rows ON DUPLICATE KEY UPDATE n = n + 1"
  retried="FOR i IN 1..40 DO BEGIN DECLARE again BOOL; DECLARE CONTINUE HANDLER FOR 1213 SET again = 1;
           REPEAT SET again = 0; $upsert; UNTIL NOT again END REPEAT; END; END FOR"
  on 2 "$retried" --delimiter=// 3>&- &
  on 1 "$retried" --delimiter=//
  wait $!
  gives 1 'SELECT sum(n) FROM tally' 1600
}

@test "the optimiser knows a rare value from a common one, and other engines keep their plans" {
  estimate() { on 1 "EXPLAIN SELECT * FROM orders FORCE INDEX (state) WHERE state = $1" | cut -f 9; }
  (($(estimate 1) < 1000 && $(estimate 0) > 7000))
  on 1 'CREATE TABLE local (KEY (user)) ENGINE=InnoDB SELECT * FROM orders LIMIT 500'
  gives 1 "SELECT @@join_cache_level, @@optimizer_switch LIKE '%,mrr=off,%'" '2 1'
  [[ $(on 1 'EXPLAIN SELECT * FROM users u STRAIGHT_JOIN local l ON l.user = u.n') != *'join buffer'* ]]
}

@test "a TEXT column does not shrink the batches, and long values come together" {
  keys=$(seq -s , 1 3 1500)
  within 3 "SELECT max(note) FROM users WHERE id IN ($keys)"
  writes_within 8 "UPDATE users SET n = n + 1 WHERE id IN ($keys)"
  on 1 'CREATE TABLE scans (id INT PRIMARY KEY, n INT, t MEDIUMTEXT); INSERT INTO scans SELECT seq, 0, repeat(md5(seq), 1000) FROM seq_1_to_40'
  within 8 'SELECT sum(crc32(t)) FROM scans'
  writes_within 8 'UPDATE scans SET n = n + 1'
}

@test "long rows among short ones are locked and unlocked like them" {
  on 1 "CREATE TABLE mixed (id INT PRIMARY KEY, t TEXT); INSERT INTO mixed SELECT seq, repeat('x', seq % 2 * 29000) FROM seq_1_to_200"
  open_session 2
  say "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN;
       SELECT id FROM mixed FORCE INDEX (PRIMARY) WHERE id IN ($(seq -s , 200)) AND sqrt(id) < 4 FOR UPDATE"
  gives 1 'SELECT min(id + 0), count(*) FROM mixed FOR UPDATE SKIP LOCKED' '16 185'
}

@test "aggregates after a write, ranges in a list and deep pages read little" {
  write='BEGIN; UPDATE orders SET total = 1 WHERE id = 5'
  (($(rows_read "$write; SELECT count(*) FROM orders") < 5))
  [ "$(on 1 "$write; FLUSH STATUS; SELECT sum(total) FROM orders; SHOW STATUS LIKE 'Handler_read_rnd_next'" | tail -n 1 | cut -f 2)" = 0 ]
  within 4 "SELECT * FROM items WHERE ord IN ($(seq -s , 50)) AND line > 1"
  [ "$(rows_read 'SELECT * FROM orders ORDER BY id LIMIT 3000, 5')" = 3005 ]
}

@test "triggers, RETURNING, UUIDs, leaves and matches of a word go in batches" {
  on 1 "CREATE TABLE watched (id INT PRIMARY KEY, u CHAR(36) UNIQUE); CREATE TABLE tokens LIKE watched; CREATE TABLE trail (id INT);
        CREATE TRIGGER watch AFTER INSERT ON watched FOR EACH ROW INSERT INTO trail VALUES (NEW.id);
        CREATE TABLE twigs (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES twigs (id) ON DELETE CASCADE);
        INSERT INTO twigs SELECT seq, nullif(seq DIV 4, 0) FROM seq_1_to_400;
        CREATE TABLE posts (id INT PRIMARY KEY, n INT, t TEXT, FULLTEXT (t)); INSERT INTO posts SELECT seq, 0, 'word' FROM seq_1_to_200"
  writes_within 12 "INSERT INTO watched VALUES $(seq -f '(%g, NULL)' -s , 200)"
  writes_within 12 "INSERT INTO items VALUES $(seq -f '(%g, 9)' -s , 200) RETURNING ord"
  writes_within 12 "INSERT INTO tokens VALUES $(seq -f '(%g, uuid())' -s , 200) ON DUPLICATE KEY UPDATE u = NULL"
  writes_within 12 "REPLACE INTO watched VALUES $(seq -f '(%g, NULL)' -s , 200) RETURNING id"
  writes_within 20 'DELETE FROM twigs WHERE id > 200'
  writes_within 20 "UPDATE posts SET n = 1 WHERE MATCH (t) AGAINST ('word')"
}

@test "a trigger's write that waits in vain fails its statement, also past the trigger's handler, as in InnoDB" {
  on 1 'CREATE TABLE cause (id INT PRIMARY KEY, n INT); INSERT INTO cause VALUES (1, 0); CREATE TABLE effect (id SERIAL);
        CREATE TRIGGER follows AFTER UPDATE ON cause FOR EACH ROW INSERT INTO effect VALUES ()'
  open_session 2
  say 'BEGIN; SELECT * FROM effect FOR UPDATE'
  update='SET innodb_lock_wait_timeout = 1; UPDATE cause SET n = n + 1'
  fails 1 "$update" 1205
  on 1 'CREATE OR REPLACE TRIGGER follows AFTER UPDATE ON cause FOR EACH ROW
        BEGIN DECLARE EXIT HANDLER FOR 1205 SET @late = 1; INSERT INTO effect VALUES (); END' --delimiter=//
  fails 1 "$update" 1205
  gives 1 'SELECT n FROM cause' 0
}

@test "constant tables share a round trip, and a short range is locked as it is read" {
  on 1 "CREATE TABLE shelves (room INT, name VARCHAR(9), n INT, PRIMARY KEY (room, name));
        INSERT INTO shelves SELECT seq DIV 10, seq, seq FROM seq_1_to_99"
  joined="SELECT a.n + b.n FROM shelves a, shelves b WHERE a.room = 1 AND a.name = '12' AND b.room = a.room AND b.name = '13'"
  gives 1 "$joined" 25
  opening=$(trips "BEGIN; SELECT n FROM shelves WHERE room = 9 AND name = '91'; ROLLBACK")
  within $((opening + 1)) "BEGIN; SELECT n FROM shelves WHERE room = 9 AND name = '91'; $joined; ROLLBACK"
  gives 1 "BEGIN; UPDATE shelves SET n = 0 WHERE room = 1 AND name = '13'; $joined; ROLLBACK" 12
  one_key=$(trips "BEGIN; SELECT n FROM shelves WHERE room = 9 AND name = '91' FOR UPDATE; ROLLBACK")
  writes_within "$one_key" 'SELECT n FROM shelves WHERE room = 4 FOR UPDATE'
}

@test "keys from a temporary table of any engine go in batches" {
  for engine in InnoDB MyISAM Aria MEMORY; do
    fill="CREATE TEMPORARY TABLE staged (id BIGINT, email CHAR(20)) ENGINE = $engine;
          INSERT INTO staged SELECT nullif(seq, 7), concat('u', seq) FROM seq_1_to_900"
    within 20 "$fill; SELECT sum(n) FROM staged STRAIGHT_JOIN users USING (id)"
    within 20 "$fill; SELECT sum(n) FROM staged STRAIGHT_JOIN users USING (email)"
    gives 1 "$fill; SELECT count(*), sum(users.id) FROM staged STRAIGHT_JOIN users USING (id)" '899 405443'
  done
}

@test "later rows of a table without keys go with the commit, and others still wait for them" {
  on 1 'CREATE TABLE journal (n INT)'
  one=$(trips 'BEGIN; INSERT INTO journal VALUES (1); COMMIT')
  within "$one" "BEGIN; $(seq -f 'INSERT INTO journal VALUES (%g);' 20) COMMIT"
  open_session 2
  say 'BEGIN; INSERT INTO journal VALUES (1); INSERT INTO journal VALUES (2)'
  fails 1 'SELECT count(*) FROM journal FOR UPDATE NOWAIT' 1205
  say COMMIT
  gives 1 'SELECT count(*) FROM journal' $((3 + 3 * 20 + 2))
}

@test "computed keys, and keys from a subquery with a LIMIT, go in batches" {
  writes_within 40 "UPDATE orders SET total = (SELECT n FROM users WHERE email = concat('u', orders.id * 7 % 2000)) WHERE id <= 1000"
  writes_within 40 'SELECT sum(total) FROM users u STRAIGHT_JOIN orders o ON o.id = crc32(u.email) % 3000 WHERE u.id <= 1000 FOR UPDATE'
  writes_within 40 'UPDATE (SELECT user FROM orders ORDER BY id LIMIT 1000) d STRAIGHT_JOIN users u ON u.id = d.user + 1 SET n = 7'
  writes_within 40 'UPDATE orders SET total = 7 WHERE state + id IN (SELECT id FROM users) LIMIT 1000'
  writes_within 70 'UPDATE orders SET total = 7 WHERE (SELECT n FROM users WHERE users.id = orders.id) IS NULL LIMIT 1'
}

@test "a trigger takes its numbers in blocks, and leaves no gap" {
  on 1 'CREATE TABLE prices (id INT PRIMARY KEY, n INT); INSERT INTO prices SELECT seq, 0 FROM seq_1_to_1000;
        CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY, old INT);
        CREATE TRIGGER repriced AFTER UPDATE ON prices FOR EACH ROW INSERT INTO audit (old) VALUES (OLD.n)'
  within 50 'UPDATE prices SET n = n + 1'
  gives 2 'INSERT INTO audit VALUES (); SELECT last_insert_id(), count(*) FROM audit' '3001 3001'
}

@test "a statement in a loop takes no more round trips than alone, and NEXTVAL takes one" {
  on 1 'CREATE SEQUENCE tickets; CREATE TABLE looped (id INT PRIMARY KEY DEFAULT nextval(tickets), k INT, KEY (k));
        INSERT INTO looped (k) SELECT 0 FROM seq_1_to_20'
  counter="SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'Ndb_round_trips'"
  while IFS='|' read -r most statement; do
    loop="BEGIN NOT ATOMIC DECLARE b INT DEFAULT ($counter); FOR i IN 1..20 DO $statement; END FOR; SELECT ($counter) - b; END"
    taken=$(for _ in 1 2 3; do on 1 "$loop" --delimiter=//; done | sort -n | head -n 1)
    ((taken <= 20 * most)) || { echo "$taken round trips for 20 times: $statement" && false; }
  done <<'END'
1|SET @n = nextval(tickets)
2|INSERT INTO looped (k) VALUES (i)
1|UPDATE looped SET k = k + i WHERE id = i
END
  first=$(on 2 'SELECT nextval(tickets)')
  for turn in 1 2 3; do
    gives 1 'SELECT nextval(tickets)' $((first + 2 * turn - 1))
    gives 2 'SELECT nextval(tickets)' $((first + 2 * turn))
  done
  fewest=$(for _ in 1 2 3; do
    on 2 'DO nextval(tickets)'
    on 1 "SET @before = ($counter); DO nextval(tickets); SELECT ($counter) - @before"
  done | sort -n | head -n 1)
  [ "$fewest" = 1 ]
}

@test "a large join begins with the small table that a condition without an index narrows" {
  on 1 "CREATE TABLE lands (id INT PRIMARY KEY, name VARCHAR(20)); INSERT INTO lands SELECT seq, concat('land ', seq) FROM seq_1_to_25;
        CREATE TABLE firms (id INT PRIMARY KEY, land INT, KEY (land)); INSERT INTO firms SELECT seq, seq % 25 + 1 FROM seq_1_to_500;
        CREATE TABLE deals (id INT PRIMARY KEY, n INT); INSERT INTO deals SELECT seq, seq FROM seq_1_to_4000;
        CREATE TABLE parts (deal INT, line INT, firm INT, PRIMARY KEY (deal, line), KEY (firm));
        INSERT INTO parts SELECT seq DIV 3, seq % 3, seq % 500 + 1 FROM seq_3_to_12002; ANALYZE TABLE lands, firms, deals, parts"
  report="SELECT sum(n) FROM deals JOIN parts ON deal = deals.id JOIN firms ON firms.id = firm JOIN lands ON lands.id = land
          WHERE name = 'land 7'"
  (($(rows_read "$report") < 1500))
}
