#!/usr/bin/env bats
# What the engine leaves out or sends later to save round trips, and that no answer changes by it.
load ../cli/cluster
load engine

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

@test "a login finds the database that another program has just created" {
  for i in 1 2 3 4 5 6 7 8; do
    ndb-sql -e "CREATE DATABASE new$i"
    DB=new$i gives 2 'SELECT database()' "new$i"
  done
}

@test "the cluster knows a database when CREATE DATABASE returns" {
  # While the management server stands still, none of these can have returned.
  local server clients=()
  server=$(cat "$DIR"/box/ndb_49.pid)
  kill -STOP "$server"
  on 1 'CREATE DATABASE plain' 3>&- &
  clients+=($!)
  on 1 "PREPARE p FROM 'CREATE DATABASE prepared'; EXECUTE p" 3>&- &
  clients+=($!)
  on 1 'DO 1; CREATE SCHEMA later' --delimiter=// 3>&- &
  clients+=($!)
  has_folders() { [ -d "$DIR/box/sql/1/plain" ] && [ -d "$DIR/box/sql/1/prepared" ] && [ -d "$DIR/box/sql/1/later" ]; }
  until_true has_folders || true
  sleep 0.2 # a slow machine only makes the test miss an early answer
  running=$(for client in "${clients[@]}"; do kill -0 "$client" && echo || true; done | wc -l)
  kill -CONT "$server"
  wait "${clients[@]}"
  [ "$running" = 3 ]
  for name in plain prepared later; do DB=$name gives 2 'SELECT database()' "$name"; done
}

@test "the writes of a transaction travel with its next request, unless they change an index" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)'
  [ "$(trips 'BEGIN; UPDATE t SET n = n + 1 WHERE id = 1; UPDATE t SET n = n + 2 WHERE id = 2; DELETE FROM t WHERE id = 3;
              INSERT INTO t VALUES (3, 7); COMMIT')" = 4 ]
  gives 2 'SELECT n FROM t ORDER BY id' '3;6;7'
  on 1 'CREATE INDEX n ON t (n)'
  [ "$(trips 'BEGIN; UPDATE t SET n = n + 1 WHERE id = 1; COMMIT')" = 2 ]
  [ "$(trips 'BEGIN; SELECT n FROM t WHERE id = 1 FOR UPDATE; UPDATE t SET n = n + 1 WHERE id = 1; COMMIT')" = 3 ]
}

@test "an update by key with constants takes one round trip, and answers as InnoDB does" {
  columns="(a INT, b VARCHAR(5), n TINYINT NOT NULL, word VARCHAR(3), day DATE, cost DECIMAL(5,2), KEY (day), PRIMARY KEY (a, b))"
  on 1 "CREATE TABLE t $columns; CREATE TABLE i $columns ENGINE=InnoDB; INSERT INTO t (a, b, n) VALUES (1, 'x', 0), (2, '5', 0), (2, '05', 0);
        INSERT INTO i SELECT * FROM t"
  [ "$(trips "UPDATE t SET n = 0 WHERE a = 1 AND b = 'x'")" = 1 ]
  answer() { on 1 "$1; SELECT * FROM $2" -vv --show-warnings 2>&1 | grep -v '^UPDATE\|^SELECT\|^PREPARE' | sed "s/\`$2\`//"; }
  for change in "n = 1" "n = 1" "word = 'abc', word = 'ab'" "word = 'AB'" "word = NULL" "word = NULL" "word = 'abcd'" "word = 'abc  '" \
    "n = NULL" "n = 300" "n = DEFAULT" "cost = 1.005" "cost = 1.01" "day = '2001-02-30'" "day = '2001-02-03', n = '7'"; do
    for condition in "b = 'X ' AND a = 1" "a = 7 AND b = 'x'" "a = 2 AND b = 5" "a = 1.4 AND b = 'x'" "a = 1 AND b = BINARY 'X'"; do
      diff <(answer "UPDATE t SET $change WHERE $condition" t) <(answer "UPDATE i SET $change WHERE $condition" i)
    done
  done
  prepared="PREPARE p FROM 'UPDATE @ SET n = ?, word = ? WHERE a = ? AND b = ?'; EXECUTE p USING 3, NULL, 2, '5'; EXECUTE p USING 3, NULL, 2, '5';
            EXECUTE p USING 4, IGNORE, 1, 'x'; EXECUTE p USING 5, DEFAULT, NULL, 'x'"
  diff <(answer "${prepared/@/t}" t) <(answer "${prepared/@/i}" i)
}

@test "writes that wait survive a failed statement and a rollback to a later savepoint" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n TINYINT); INSERT INTO t VALUES (1, 0), (2, 0), (3, 100), (4, 0)'
  open_session 1
  say 'BEGIN; UPDATE t SET n = 1 WHERE id = 1'
  [[ $(say 'INSERT INTO t VALUES (9, 9), (2, 9)') == *'ERROR 1062'* ]]
  say 'DELETE FROM t WHERE id = 4'
  [[ $(say 'INSERT INTO t VALUES (4, 5), (4, 6)') == *'ERROR 1062'* ]]
  say 'UPDATE t SET n = 2 WHERE id = 2'
  [[ $(say 'UPDATE t SET n = n + 100') == *'ERROR 1264'* ]]
  say 'UPDATE t SET n = 3 WHERE id = 3; SAVEPOINT s; UPDATE t SET n = 50 WHERE id = 3; DELETE FROM t WHERE id = 1; ROLLBACK TO s'
  [ "$(say 'SELECT id, n FROM t; COMMIT')" = '1 1;2 2;3 3' ]
  gives 2 'SELECT id, n FROM t' '1 1;2 2;3 3'
}

@test "statements that read some columns get the right ones" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, day DATE, pad BINARY(30), k INT, word VARCHAR(9), body TEXT, twice INT AS (2 * k), KEY (k));
        INSERT INTO t (id, day, pad, k, word, body) SELECT seq, '2001-02-03' + INTERVAL seq DAY, seq, 50 - seq, concat('w', seq),
               repeat(seq, 3000) FROM seq_1_to_40; CREATE TABLE i ENGINE=InnoDB SELECT * FROM t"
  for query in 'SELECT word FROM @ ORDER BY day DESC LIMIT 3' 'SELECT twice, md5(body) FROM @ WHERE k < 14 ORDER BY word' \
    'SELECT k % 3, max(day), min(hex(pad)) FROM @ GROUP BY 1' 'SELECT a.word, b.day FROM @ a JOIN @ b ON a.k = b.id ORDER BY 1' \
    'SELECT DISTINCT left(word, 2), sum(k) OVER (ORDER BY day) FROM @ ORDER BY 2' 'SELECT 1 FROM @ LIMIT 2'; do
    [ "$(on 2 "${query//@/t}")" = "$(on 1 "${query//@/i}")" ]
  done
}

# write_rows FILE: more than the first part of a load.
write_rows() { seq 60000 | awk '{ print $1 "\t" $1 % 7 }' >"$1"; }

@test "a large load names its duplicate, and leaves no row" {
  write_rows "$BATS_TEST_TMPDIR/rows"
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (55001, -1)'
  fails 1 "LOAD DATA INFILE '$BATS_TEST_TMPDIR/rows' INTO TABLE t" 1062 "'55001'"
  gives 2 'SELECT * FROM t' '55001 -1'
}

@test "a cascade may be wide and deep" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY, up INT REFERENCES p (id) ON DELETE CASCADE);
        CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id) ON DELETE CASCADE);
        INSERT INTO p SELECT seq, nullif(seq - 1, 0) FROM seq_1_to_1500; INSERT INTO c SELECT seq, 2 FROM seq_1_to_66000"
  on 1 'DELETE FROM p WHERE id = 2'
  gives 2 'SELECT count(*) FROM p; SELECT count(*) FROM c' '1;0'
}

@test "LOAD DATA LOCAL sends batches, and counts the duplicates that it skips" {
  write_rows "$BATS_TEST_TMPDIR/rows"
  printf '59999\t-2\n' >>"$BATS_TEST_TMPDIR/rows"
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (7, -1), (55001, -1)'
  trips_so_far() { on 1 "SHOW GLOBAL STATUS LIKE 'Ndb_round_trips'" | cut -f 2; }
  before=$(trips_so_far)
  run on 1 "LOAD DATA LOCAL INFILE '$BATS_TEST_TMPDIR/rows' INTO TABLE t" --local-infile -vv --show-warnings
  [[ $output == *'59998 rows affected, 3 warnings'*'Records: 60001  Deleted: 0  Skipped: 3  Warnings: 3'* ]]
  [[ $output == *"Duplicate entry '7'"*"Duplicate entry '55001'"*"Duplicate entry '59999'"* ]]
  (($(trips_so_far) - before < 6000))
  gives 2 'SELECT count(*), sum(n < 0) FROM t' '60000 2'
}

@test "joins and lists look the values of unique and ordered indexes up in batches, and answer as InnoDB does" {
  columns='(id INT PRIMARY KEY, c INT, n INT, word VARCHAR(9), UNIQUE (word), KEY (c, n))'
  on 1 "CREATE TABLE t $columns; CREATE TABLE i $columns ENGINE=InnoDB;
        INSERT INTO t SELECT seq, IF(seq > 2000, 7, nullif(seq % 500, 3)), seq * 7 % 4001, concat('w', seq) FROM seq_1_to_4000;
        INSERT INTO i SELECT * FROM t"
  counter="SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'Ndb_scans'"
  for query in "SELECT c, n FROM @ FORCE INDEX (c) WHERE c IN ($(seq -s , 1 100)) OR c IS NULL" \
    "SELECT id FROM @ FORCE INDEX (word) WHERE word IN ($(seq -f "'W%g'" -s , 3950 4050)) ORDER BY id + 0" \
    'SELECT seq, n FROM seq_1_to_200 LEFT JOIN @ FORCE INDEX (c) ON c = seq AND n < 3000 ORDER BY 1, 2' \
    'SELECT seq, n FROM seq_1_to_200 STRAIGHT_JOIN @ FORCE INDEX (word) ON word = concat("w", 7 * seq) ORDER BY 1' \
    'SELECT a.id, b.n FROM @ a STRAIGHT_JOIN @ b FORCE INDEX (word) ON b.word = concat("w", a.n) WHERE a.id < 200 ORDER BY 1'; do
    buffers="SET join_cache_level = 6, optimizer_switch = 'join_cache_hashed=off'"
    # Between the cluster's own tables, the engine foresees the keys and needs no join buffer.
    [[ $query == *@*@* ]] || on 1 "$buffers; EXPLAIN ${query//@/t}" | grep 'Batched key reads'
    query="$buffers; $query"
    scans=$(on 1 "$counter") batches=$(on 1 "${counter/scans/batched_reads}")
    diff <(on 1 "${query//@/t}") <(on 1 "${query//@/i}")
    (($(on 1 "$counter") - scans < 5 && $(on 1 "${counter/scans/batched_reads}") > batches))
    change='BEGIN; UPDATE @ SET c = 9, n = -id WHERE id < 30'
    diff <(on 1 "${change/@/t}; ${query//@/t}") <(on 1 "${change/@/i}; ${query//@/i}")
  done
}

@test "the error of a foreign key names that key, also behind a cascade" {
  on 1 'CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1);
    CREATE TABLE c (id INT PRIMARY KEY, b INT, CONSTRAINT fk FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE,
                    CONSTRAINT fk_b FOREIGN KEY (b) REFERENCES p (id));
    CREATE TABLE g (c INT, CONSTRAINT deep FOREIGN KEY (c) REFERENCES c (id));
    INSERT INTO c VALUES (1, NULL); INSERT INTO g VALUES (1)'
  fails 1 'UPDATE c SET b = 9' 1452 "CONSTRAINT \`fk_b\`"
  fails 1 'DELETE FROM p' 1451 "CONSTRAINT \`deep\`"
}

@test "ROLLBACK waits for the release of its locks" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'
  [ "$(trips 'BEGIN; SELECT * FROM t WHERE id = 1 FOR UPDATE; ROLLBACK; DO 0')" = 2 ]
}
