#!/usr/bin/env bats
# Job queues, keys across servers and front ends, and what information_schema says. tests/sql compares the rest with InnoDB.
load ../cli/cluster
load engine

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

make_queue() {
  on 1 "CREATE TABLE job (id INT PRIMARY KEY, state ENUM('new', 'done'), runs INT DEFAULT 0, KEY (state));
        INSERT INTO job (id, state) SELECT seq, if(seq > 3600, 'new', 'done') FROM seq_1_to_4000; ANALYZE TABLE job"
}
NEXT="SELECT id FROM job WHERE state = 'new' ORDER BY id"

@test "SKIP LOCKED locks only the rows that it returns, and passes over those of others in the data nodes" {
  make_queue
  open_session 2
  [[ $(say "BEGIN; $NEXT LIMIT 200 FOR UPDATE SKIP LOCKED") == '3601;'*';3800' ]]
  gives 1 "$NEXT LIMIT 1 FOR UPDATE SKIP LOCKED" 3801
  gives 1 "$NEXT LIMIT 1 LOCK IN SHARE MODE SKIP LOCKED" 3801
  [ "$(trips "$NEXT LIMIT 1 FOR UPDATE SKIP LOCKED")" -le 6 ]
  [ "$(say "$NEXT LIMIT 1 FOR UPDATE SKIP LOCKED")" = 3601 ]

  [ "$(say "COMMIT; BEGIN; $NEXT LIMIT 1 LOCK IN SHARE MODE SKIP LOCKED")" = 3601 ]
  gives 1 "$NEXT LIMIT 1 LOCK IN SHARE MODE SKIP LOCKED; $NEXT LIMIT 1 FOR UPDATE SKIP LOCKED" '3601;3602'
  [ "$(ndb-sql -D "$DB" --format=csv -e "$NEXT LIMIT 1 FOR UPDATE SKIP LOCKED" | tr -dc 0-9)" = 3602 ]
  [ "$(say "$NEXT LIMIT 1 FOR UPDATE SKIP LOCKED")" = 3601 ]
}

@test "workers on two servers do each job once" {
  make_queue
  take="BEGIN; SET @id = 0; $NEXT LIMIT 1 FOR UPDATE SKIP LOCKED INTO @id;
        UPDATE job SET state = 'done', runs = runs + 1 WHERE id = @id; COMMIT;"
  for worker in 1 2 3 4 5 6 7 8; do
    on $((worker % 2 + 1)) "$(for _ in $(seq 45); do echo "$take"; done)" 3>&- &
    workers+=($!)
  done
  for pid in "${workers[@]}"; do wait "$pid"; done
  gives 1 'SELECT sum(runs), max(runs) FROM job' '360 1'
}

@test "a table takes 64 indexes" {
  on 1 "CREATE TABLE t ($(seq -f 'c%g INT DEFAULT 1 UNIQUE' -s , 40), $(for n in $(seq 41 64); do echo "c$n INT, KEY (c$n),"; done) n INT);
        INSERT INTO t (c64) VALUES (5); UPDATE t SET c64 = 6, c40 = 2, n = 9"
  gives 2 'SELECT n FROM t FORCE INDEX (c64) WHERE c64 = 6; SELECT n FROM t FORCE INDEX (c40) WHERE c40 > 1' '9;9'
  fails 2 'INSERT INTO t () VALUES ()' 1062
  fails 2 'ALTER TABLE t ADD KEY (n)' 1069
}

@test "a long unique key holds across servers, and only MariaDB writes to its table" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, url TEXT UNIQUE)'
  open_session 1
  [ -z "$(say "BEGIN; INSERT INTO t VALUES (1, 'a')")" ]
  fails 2 "SET ndb_lock_wait_timeout = 1; INSERT INTO t VALUES (2, 'A')" 1205
  say COMMIT
  on 1 'ALTER TABLE t ADD n INT, ADD KEY (url(5)), LOCK=NONE'
  fails 2 "INSERT INTO t VALUES (2, 'A', 0)" 1062
  run ndb-sql -D "$DB" -e "UPDATE t SET url = 'b'"
  [[ $status -eq 1 && $output == *'only MariaDB'* ]]
}

@test "no cascade changes a column whose long key has its digest" {
  members="ENUM('a', '$(printf '%0250d' 0)')"
  on 1 "CREATE TABLE p (e $members PRIMARY KEY) CHARSET utf8mb4"
  child() { echo "CREATE TABLE c (e $members REFERENCES p (e) $1, s VARCHAR(700), KEY (e), KEY (s, e)) CHARSET utf8mb4"; }
  fails 1 "$(child 'ON UPDATE CASCADE')" 1235
  on 1 "$(child 'ON DELETE CASCADE'); INSERT INTO p VALUES ('a'); INSERT INTO c VALUES ('a', 's'); DELETE FROM p"
  gives 2 "SELECT count(*) FROM c WHERE s = 's'" 0
}

# Stored rows depend on both.
@test "the names and values of digests are frozen" {
  on 1 "CREATE TABLE t (name VARCHAR(9) COLLATE utf8mb4_uca1400_german2_as_cs UNIQUE); INSERT INTO t VALUES ('Bär ')"
  diff <(ndb-sql -D "$DB" --format=csv -e 'SELECT * FROM t' | tr -d '\r' | cut -d , -f 2) - <<'END'
$digest e0c1b78eba195b72
0x00047e18d28fe368dafb73821825f576
END
}

@test "both front ends agree on keys that tell accents and cases apart" {
  for collation in uca1400_as_cs 0900_as_cs 0900_bin nopad_bin; do
    ndb-sql -D "$DB" -e "CREATE TABLE p (name VARCHAR(9) COLLATE utf8mb4_$collation PRIMARY KEY); INSERT INTO p VALUES ('a'), ('A')"
    on 1 "CREATE TABLE c (name VARCHAR(9) COLLATE utf8mb4_$collation REFERENCES p (name)); INSERT INTO c VALUES ('A')"
    fails 2 "INSERT INTO c VALUES ('á')" 1452
    [ "$(ndb-sql -D "$DB" --format=csv -e 'SELECT name FROM p ORDER BY name' | tr -d '\r' | tail -n 2)" = \
      "$(on 2 "SELECT name FROM p ORDER BY concat(name, ''); DROP TABLE c, p")" ]
  done
}

@test "a sample of the server's collations works in indexes" {
  /usr/bin/python3 -B "$BATS_TEST_DIRNAME/all_collations.py" "$(socket_of 1)" "$DB" 43
}

# bats test_tags=long
@test "all of the server's collations work in indexes" {
  /usr/bin/python3 -B "$BATS_TEST_DIRNAME/all_collations.py" "$(socket_of 1)" "$DB" 1
}

@test "XA PREPARE rolls back a transaction that has written, and a prepared reader keeps no lock" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)'
  for write in 'INSERT INTO t VALUES (2, 2)' 'UPDATE t SET n = n + 1 WHERE id = 1' 'DELETE FROM t'; do
    fails 1 "XA START 'x'; $write; XA END 'x'; XA PREPARE 'x'" 1235 'ONE PHASE'
  done
  gives 1 "XA START 'x'; SELECT * FROM t FOR UPDATE; XA END 'x'; XA PREPARE 'x'" '1 1'
  gives 2 'SELECT * FROM t FOR UPDATE NOWAIT' '1 1'
}

@test "information_schema has the sizes of all tables in a few round trips" {
  on 2 "CREATE TABLE essay (id INT PRIMARY KEY, mark INT UNIQUE, body MEDIUMTEXT);
        INSERT INTO essay SELECT seq, seq, repeat('a', if(seq % 2, 6000, 60000)) FROM seq_1_to_100;
        $(for n in $(seq 20); do echo "CREATE TABLE t$n (id SERIAL); INSERT INTO t$n VALUES ($n);"; done)"
  tables="information_schema.tables WHERE table_schema = '$DB'"
  [ "$(trips "FLUSH LOCAL TABLES; SELECT * FROM $tables")" -le 10 ]
  gives 1 "SELECT table_rows, data_length BETWEEN 3.3e6 AND 5e6, index_length BETWEEN 4e3 AND 2e5,
           abs(timestampdiff(MINUTE, update_time, now())) < 30 FROM $tables AND table_name = 'essay'" '100 1 1 1'
  gives 1 "SELECT sum(auto_increment) FROM $tables" 230
  gives 1 "SELECT DISTINCT engine FROM $tables; SET ndb_reported_engine = InnoDB; SELECT DISTINCT engine FROM $tables" 'ndbcluster;InnoDB'
}

@test "information_schema lists the files of Disk Data, and a dump leaves them out" {
  on 1 "CREATE LOGFILE GROUP g ADD UNDOFILE 'g.log' INITIAL_SIZE = 4M ENGINE ndbcluster;
        CREATE TABLESPACE s ADD DATAFILE 's.dat' USE LOGFILE GROUP g INITIAL_SIZE = 2M ENGINE ndbcluster"
  gives 2 'SELECT file_name, file_type, tablespace_name, logfile_group_name, initial_size FROM information_schema.files ORDER BY 1' \
    'g.log UNDO LOG NULL g 4194304;s.dat DATAFILE s g 2097152'
  run mariadb-dump --no-defaults --socket="$(socket_of 2)" --all-tablespaces "$DB"
  [[ $status -eq 0 && $output != *LOGFILE* ]]
}

@test "a date with a zero month gets into no ordered index, and the index of a JSON column goes at once" {
  on 1 "CREATE TABLE dates (id INT PRIMARY KEY, d DATE, UNIQUE (d) USING HASH); INSERT INTO dates VALUES (1, '2020-05-00')"
  run on 1 'ALTER TABLE dates ADD KEY (d)'
  [[ $status != 0 && $output == *'zero month or day'* ]]
  on 1 "CREATE TABLE documents (id INT PRIMARY KEY, j JSON, KEY k (j(10)));
        INSERT INTO documents VALUES (1, json_quote(repeat('a', 60000))); ALTER TABLE documents DROP KEY k, ALGORITHM=NOCOPY"
}
