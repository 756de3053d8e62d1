#!/usr/bin/env bats
# AUTO_INCREMENT through MariaDB: InnoDB's numbers on one server, and one counter for all servers and clients.
load ../cli/cluster
load engine
load engine_compare
load engine_traffic

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }

random_numbers() {
  python3 "$BATS_TEST_DIRNAME/numbered_statements.py" "$@" >"$DIR/script.sql"
  compare_sql --allow-error=1062 "$DIR/script.sql"
}

@test "random statements give InnoDB's numbers" {
  random_numbers 1 40
}

# bats test_tags=long
@test "many random statements give InnoDB's numbers" {
  for seed in {2..6}; do random_numbers "$seed" 60; done
}

@test "servers and other clients continue each other's numbers, also with the counter on disk" {
  ndb-sql -e "CREATE TABLESPACE ts ADD DATAFILE 'ts.dat' INITIAL_SIZE 8M"
  on 1 'CREATE TABLE t (id INT AUTO_INCREMENT KEY, body TEXT) TABLESPACE ts STORAGE DISK; INSERT INTO t VALUES (), ()'
  on 2 'INSERT INTO t VALUES (); INSERT INTO t (id) VALUES (5)'
  on 1 'INSERT INTO t VALUES ()'
  ndb-sql -e "INSERT INTO $DB.t (id) VALUES (8), (NULL)"
  on 1 'INSERT INTO t VALUES ()'
  printf '12,a\n' >"$DIR/t.csv"
  ndb-import --table="$DB.t" "$DIR/t.csv"
  gives 2 'INSERT INTO t VALUES (); SELECT id FROM t ORDER BY id' '1;2;3;5;6;8;9;10;12;13'
  "$BIN/ndb-compat/ndb_desc" -d "$DB" --autoinc t | grep -x 'AutoIncrement: 14'
}

@test "concurrent statements get consecutive numbers, and none gets those of another" {
  on 1 'CREATE TABLE t (id INT AUTO_INCREMENT, batch INT, u INT UNIQUE, KEY (id))'
  for w in 1 2 3 4; do
    on $((w % 2 + 1)) "SET ndb_autoincrement_prefetch_sz = $((w == 4 ? 7 : 1)); $(for b in "$w"{10..24}; do
      echo "INSERT INTO t (batch) VALUES ($b), ($b), ($b); INSERT IGNORE INTO t (u) SELECT ${b}0 + seq DIV 2 FROM seq_0_to_9;"
    done)" 3>&- &
    writers+=($!)
  done
  for writer in "${writers[@]}"; do wait "$writer"; done
  gives 1 'SELECT count(DISTINCT id) FROM t; SELECT DISTINCT max(id) - min(id) FROM t WHERE batch GROUP BY batch' '480;2'
}

@test "a number of a block that is taken changes no other row, and loses none" {
  blocks='SET ndb_autoincrement_prefetch_sz = 50'
  take_next() { on 2 "INSERT INTO t VALUES ($(on 1 "$blocks; INSERT INTO t VALUES (); SELECT LAST_INSERT_ID() + $1"), 0)"; }
  for key in 'PRIMARY KEY' UNIQUE; do
    on 1 "CREATE OR REPLACE TABLE t (id INT NOT NULL AUTO_INCREMENT $key, v INT)"
    for statement in 'INSERT t SET v = 1' 'REPLACE t SET v = 1' 'INSERT IGNORE t SET v = 1' 'INSERT t (v) SELECT 1' \
      'INSERT t SET v = 1 ON DUPLICATE KEY UPDATE v = 1' 'BEGIN; INSERT t SET v = 1; COMMIT'; do
      take_next 1
      gives 1 "$blocks; $statement; SELECT v FROM t WHERE id = LAST_INSERT_ID()" 1
    done
    take_next 2
    gives 1 "$blocks; INSERT t (v) VALUES (2), (2), (2); SELECT id - LAST_INSERT_ID() FROM t WHERE v = 2 ORDER BY id" '0;1;2'
    take_next 2
    fails 1 "$blocks; BEGIN; INSERT t (v) VALUES (3), (3)" 1213
    gives 2 'SELECT v, count(*) FROM t WHERE v >= 0 GROUP BY v' '0 8;1 6;2 3'
  done
}

@test "a column in a later part of its key gets consecutive numbers, too" {
  gives 1 'CREATE TABLE t (k INT, id INT AUTO_INCREMENT, PRIMARY KEY (k, id));
    CREATE TRIGGER a AFTER INSERT ON t FOR EACH ROW SET @rows = (SELECT count(*) FROM seq_1_to_2);
    INSERT INTO t VALUES (1, NULL), (2, NULL), (3, 3), (4, NULL); INSERT INTO t (k) SELECT seq FROM seq_5_to_7;
    SELECT id FROM t ORDER BY k' '1;2;3;4;5;6;7'
}

@test "the numbers obey both the session and the cluster" {
  ndb-config set AutoIncrementIncrement=2 AutoIncrementOffset=2
  gives 1 'CREATE TABLE t (id SERIAL); INSERT INTO t VALUES (), (), (); SET auto_increment_increment = 3;
    INSERT INTO t VALUES (), (); SELECT id FROM t ORDER BY id' '2;4;6;10;16'
  fails 1 'SET auto_increment_increment = 2; INSERT INTO t VALUES ()' 1296 AutoIncrementOffset
  ndb-config set AutoIncrementIncrement=1 AutoIncrementOffset=1
}

@test "no number comes twice after a restart of the cluster, or a restore" {
  ndb-sql -e "CREATE TABLESPACE cold ADD DATAFILE 'cold.dat' INITIAL_SIZE 8M"
  on 1 'CREATE TABLE t (id INT AUTO_INCREMENT, body TEXT, KEY (id)) TABLESPACE cold STORAGE DISK; INSERT INTO t VALUES (), (), ()'
  kill_server ndb_1
  kill_server ndb_2
  start_again
  last=$(on 2 'INSERT INTO t VALUES (); SELECT LAST_INSERT_ID()')
  [ "$last" -gt 3 ]
  ndb-mgm backup start --wait --to="$DIR/backup"
  on 2 'DROP TABLE t'
  ndb-restore --include-databases="$DB" "$DIR/backup"
  until_true on 1 'SELECT 1 FROM t'
  gives 1 "INSERT INTO t VALUES (); SELECT LAST_INSERT_ID() > $last" 1
}
