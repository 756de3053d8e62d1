#!/usr/bin/env bats
# The round trips of a statement grow with its batches, and its locks stay those of reading row by row.
# engine_random.bats compares the answers with InnoDB's.
load cluster
load engine

setup_file() {
  start_sql
  on 1 "CREATE DATABASE shop; USE shop;
    CREATE TABLE users (id INT PRIMARY KEY, email VARCHAR(30) UNIQUE, n INT, note TEXT);
    CREATE TABLE orders (id INT PRIMARY KEY, user INT, state INT, total DECIMAL(9,2), made DATE, KEY (state),
                         FOREIGN KEY (user) REFERENCES users (id));
    CREATE TABLE items (ord INT, line INT, PRIMARY KEY (ord, line), FOREIGN KEY (ord) REFERENCES orders (id) ON DELETE CASCADE);
    INSERT INTO users SELECT seq, concat('u', seq), 0, seq * 7 FROM seq_1_to_2000;
    INSERT INTO orders SELECT seq, 1 + seq % 1900, seq % 20 = 0, seq * 37 % 1009, '2020-01-01' + INTERVAL seq HOUR FROM seq_1_to_8000;
    INSERT INTO items SELECT id, seq FROM orders, seq_1_to_2 WHERE id <= 1000; ANALYZE TABLE users, orders, items"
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
  writes_within 80 'UPDATE orders SET user = user + 1 WHERE id <= 1000' # a request reads few parents that may be wide
  writes_within 5 'INSERT INTO users (id) SELECT seq FROM seq_3001_to_4000'
  writes_within 30 'UPDATE orders SET total = -1 WHERE total >= 0 ORDER BY id LIMIT 1000'
  writes_within 80 "UPDATE users SET email = concat('x', email) WHERE id <= 500"
  writes_within 40 'UPDATE users u JOIN orders o ON o.user = u.id SET total = -u.id WHERE u.id <= 300'
  writes_within 30 'DELETE FROM orders WHERE id <= 500'
}

@test "upserts, REPLACE and IGNORE go in batches" {
  rows=$(seq 1901 2100 | sed "s/.*/(&, 'u&', 5, '')/" | paste -sd ,)
  writes_within 40 "INSERT INTO users VALUES $rows ON DUPLICATE KEY UPDATE n = n + VALUES(n)"
  writes_within 40 "INSERT IGNORE INTO users VALUES $rows"
  writes_within 10 "REPLACE INTO items VALUES $(seq -f '(%g, 1)' -s , 901 1100)"
  writes_within 25 'INSERT IGNORE INTO items SELECT id, 1 FROM orders WHERE id BETWEEN 901 AND 1100'
}

# as_in_innodb STATEMENTS: with and without shortcuts, they give the rows, counts, warnings and errors of InnoDB.
as_in_innodb() {
  local way
  for way in InnoDB,ON NDB,ON NDB,OFF; do
    mariadb --no-defaults --socket="$(socket_of 1)" --batch --force --unbuffered --show-warnings --skip-print-query-on-error \
      <<<"DROP DATABASE IF EXISTS way; CREATE DATABASE way; USE way;
          SET default_storage_engine = ${way%,*}, ndb_shortcuts = ${way#*,}, ndb_local_tables = ALLOW; $1" 2>&1 |
      sed '/Code 1008/d; s/ fails (.*//' >"$BATS_TEST_TMPDIR/$way"
    diff "$BATS_TEST_TMPDIR/InnoDB,ON" "$BATS_TEST_TMPDIR/$way"
  done
}

# bats test_tags=long
@test "upserts with computed keys, and of groups, go in batches" {
  sources=('id + 1500, 1 FROM shop.orders WHERE id <= 1000' 'id % 2500, count(*) FROM shop.orders GROUP BY 1'
    'id % 2500 + 1, sum(total) FROM shop.orders GROUP BY id % 2500 ORDER BY NULL' 'DISTINCT total * 3, 1 FROM shop.orders'
    'SQL_BUFFER_RESULT id, user FROM shop.orders WHERE id < 2500' 'id * 2, user FROM shop.orders WHERE id < 900 ORDER BY total, id'
    'k + 1, c FROM (SELECT total k, count(*) c FROM shop.orders GROUP BY 1) d')
  sources+=('seq * 3, 1 FROM seq_1_to_3000' 'id, 1 FROM shop.orders ORDER BY id LIMIT 1500, 1000'
    'id, 1 FROM shop.users UNION ALL SELECT ord * 3, line FROM shop.items' 'a, b FROM shop.in_InnoDB ORDER BY b, a')
  for engine in InnoDB Aria MyISAM MEMORY; do
    on 1 "CREATE TABLE in_$engine (a CHAR(9), b INT) ENGINE=$engine SELECT id a, nullif(user, 7) b FROM orders WHERE id < 3000"
    sources+=("a, b FROM shop.in_$engine WHERE b > 5 AND b % 3 <> 0")
  done
  script='CREATE TABLE sums (k INT PRIMARY KEY, n INT); INSERT INTO sums SELECT seq, 1 FROM seq_1_to_2000;'
  on 1 "$script"
  for source in "${sources[@]}"; do
    upsert="INSERT INTO sums SELECT $source ON DUPLICATE KEY UPDATE sums.n = sums.n + VALUES(n)"
    writes_within 100 "$upsert"
    for write in "$upsert" "SET STATEMENT tmp_memory_table_size = 0, sort_buffer_size = 4096 FOR REPLACE INTO sums SELECT $source"; do
      script+="$write; SELECT row_count(), count(*), sum(k * n) FROM sums;"
    done
  done
  for engine in NDB InnoDB Aria MyISAM; do
    staged="CREATE OR REPLACE TEMPORARY TABLE stage (t TEXT) ENGINE=$engine SELECT seq + 1500 a, md5(seq) t FROM seq_1_to_1500;
            REPLACE INTO sums SELECT a, ascii(t) FROM stage"
    writes_within 100 "$staged"
    script+="$staged; SELECT row_count(), count(*), sum(k * n) FROM sums;"
  done
  as_in_innodb "$script INSERT IGNORE INTO sums SELECT 9000 DIV (id - 9), 1 FROM shop.orders WHERE id < 20 ORDER BY id"
}

@test "a table that refers to itself is written in batches, but a parent must precede its child" {
  tree='CREATE TABLE tree (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES tree (id));'
  fill='INSERT INTO tree SELECT seq, nullif(seq DIV 2, 0) FROM seq_1_to_1000;'
  on 1 "$tree"
  writes_within 40 "$fill UPDATE tree SET up = 1"
  writes_within 80 "${fill/INSERT/INSERT IGNORE} DELETE FROM tree ORDER BY id DESC"
  printf '3001\t3002\n3002\t1\n3003\t3001\n3004\t3002\n' >"$BATS_TEST_TMPDIR/rows"
  as_in_innodb "$tree $fill INSERT INTO tree VALUES (2001, 2002), (2002, 1); INSERT INTO tree VALUES (2003, 2003), (2004, 2003);
    INSERT INTO tree VALUES (4, 1), (5, 2005), (2005, 1) ON DUPLICATE KEY UPDATE up = VALUES(up);
    INSERT INTO tree VALUES (4, 1), (2006, 1), (5, 2006) ON DUPLICATE KEY UPDATE up = VALUES(up);
    REPLACE INTO tree VALUES (999, 1), (2007, 998), (998, 1); UPDATE tree SET up = id + 1 WHERE id BETWEEN 990 AND 1000;
    LOAD DATA INFILE '$BATS_TEST_TMPDIR/rows' IGNORE INTO TABLE tree; SELECT row_count();
    INSERT IGNORE INTO tree VALUES (1, 1), (2010, 2011), (2011, 1), (2012, 2011), (2013, 2013), (2010, 2012), (2014, 2015);
    REPLACE INTO tree VALUES (997, 1), (2012, 1), (2010, 1); REPLACE INTO tree VALUES (997, 1), (2010, 1), (2012, 1);
    DELETE FROM tree WHERE id IN (400, 800, 801) ORDER BY id; DELETE FROM tree WHERE id IN (401, 802, 803) ORDER BY id DESC;
    DELETE FROM tree WHERE id > 2000 ORDER BY id; SELECT * FROM tree ORDER BY id"
}

# family ON-DELETE ON-UPDATE
family() {
  local actions="ON DELETE $1 ON UPDATE $2"
  echo "CREATE TABLE p (id INT AUTO_INCREMENT PRIMARY KEY, code INT UNIQUE);
    CREATE TABLE c (p INT, line INT, UNIQUE (p, line), FOREIGN KEY (p) REFERENCES p (id) $actions);
    CREATE TABLE g (p INT, line INT, n INT, FOREIGN KEY (p, line) REFERENCES c (p, line) $actions);
    CREATE TABLE pair (a INT, b INT, PRIMARY KEY (a, b), FOREIGN KEY (a) REFERENCES p (code) ${actions//SET NULL/CASCADE},
                       FOREIGN KEY (b) REFERENCES p (code) ${actions//SET NULL/CASCADE});
    INSERT INTO p SELECT seq, seq FROM seq_1_to_400; INSERT INTO c SELECT id, seq FROM p, seq_1_to_2 WHERE id > 20;
    INSERT INTO g SELECT *, p FROM c; INSERT INTO pair SELECT p, p - line * 2 FROM c;"
}

@test "parents are replaced, and change their keys, in batches" {
  on 1 "$(family CASCADE CASCADE)"
  writes=('UPDATE p SET code = -code ORDER BY id' 'UPDATE p SET id = id + 1000 ORDER BY id'
    'REPLACE INTO p SELECT seq, seq + 300 FROM seq_1_to_300'
    'INSERT INTO p SELECT seq, 0 FROM seq_1_to_400 ON DUPLICATE KEY UPDATE code = code + 500')
  for write in "${writes[@]}"; do writes_within 100 "$write"; done
  for write in "${writes[@]}" 'UPDATE p SET '{'id = id','code = code'}' + 1 ORDER BY id'{,' DESC'} \
    'REPLACE INTO p VALUES (1, 1), (30, 31), (31, 30), (30, 30), (5000, 5000)' 'UPDATE p SET id = least(id, 9) * 1000 ORDER BY id'; do
    script+="BEGIN; $write; SELECT row_count(), sum(id * code) FROM p; SELECT sum(p), count(*) FROM c;
             SELECT sum(p * n), count(*) FROM g; SELECT sum(a * b + a) FROM pair;
             INSERT INTO p VALUES () RETURNING id; ROLLBACK;"
  done
  for action in CASCADE 'SET NULL' RESTRICT; do as_in_innodb "$(family "$action" "$action") $script"; done
}

@test "a cascade that makes a duplicate in a child names that child, and IGNORE does not skip it" {
  for write in 'UPDATE'{,' IGNORE'}' p SET a = 1 WHERE a >= 2 ORDER BY a' 'UPDATE p SET a = a + 6 ORDER BY a' \
    'INSERT INTO p VALUES (2, 2) ON DUPLICATE KEY UPDATE a = 1' 'UPDATE p SET a = 4, b = 4 WHERE a = 1'; do
    script+="BEGIN; $write; SELECT * FROM p ORDER BY b; SELECT * FROM c ORDER BY b; ROLLBACK;"
  done
  for key in 'PRIMARY KEY (a)' 'UNIQUE one (a)' 'PRIMARY KEY (a, b)'; do
    as_in_innodb "CREATE TABLE p (a INT, b INT, PRIMARY KEY (a, b)); INSERT INTO p VALUES (1, 1), (2, 2), (3, 3), (4, 4);
      CREATE TABLE c (a INT, b INT, $key, FOREIGN KEY (a, b) REFERENCES p (a, b) ON UPDATE CASCADE);
      SET STATEMENT foreign_key_checks = 0 FOR INSERT INTO c VALUES (1, 1), (2, 2), (8, 2);
      $script UPDATE p SET a = a + 6 ORDER BY a; UPDATE p SET a = 8 WHERE a = 2 AND b = 2; UPDATE p SET a = 7, b = 7 WHERE a > 2"
    grep -q 'ERROR 1761' "$BATS_TEST_TMPDIR/NDB,ON"
  done
}

# loads_in_batches SHAPE..
loads_in_batches() {
  rows=$BATS_TEST_TMPDIR/rows
  seq 3000 | awk '{ print $1 % 2900 "\t" ($1 % 500 ? $1 % 2900 : $1 + 7) "\t" $1 % 3 }' >"$rows"
  for shape; do
    table="CREATE OR REPLACE TABLE loaded ($shape); INSERT INTO loaded SELECT seq, seq, 1 FROM seq_1_to_2000;"
    on 1 "$table"
    for way in IGNORE REPLACE; do
      load="LOAD DATA INFILE '$rows' $way INTO TABLE loaded"
      writes_within "$([[ $shape == *TEXT ]] && echo 600 || echo 150)" "$load" # a request locks few rows that may be wide
      load+="; SELECT row_count(), count(*), sum(id * code + note) FROM loaded;"
      script+="$table $load $table CREATE TABLE kid (id INT REFERENCES loaded (id) ON DELETE CASCADE);
        INSERT INTO kid VALUES (5), (1507); $load SELECT * FROM kid ORDER BY id;
        CREATE OR REPLACE TABLE kid (id INT REFERENCES loaded (id)); INSERT INTO kid VALUES (1200); $load DROP TABLE kid;"
    done
  done
  as_in_innodb "$script"
  run on 1 "$table LOAD DATA INFILE '$rows' REPLACE INTO TABLE loaded" -vv
  [ "$output" = "$(on 1 "$table LOAD DATA INFILE '$rows' REPLACE INTO TABLE loaded" -vv --init-command='SET ndb_shortcuts = OFF')" ]
}

@test "LOAD DATA skips and replaces rows in batches" {
  loads_in_batches 'id INT PRIMARY KEY, code CHAR(9) UNIQUE, note INT'
}

# bats test_tags=long
@test "LOAD DATA also batches wide rows, and rows without a primary key" {
  loads_in_batches 'id INT PRIMARY KEY, code INT, note TEXT' 'id INT UNIQUE, code INT UNIQUE, note INT'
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
