#!/usr/bin/env bats
# While one server copies a table, all writers go on, and the copy gets all their writes.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic
load engine_binlog

setup_file() { start_logging; }
teardown_file() { stop_logging; }
setup() { new_database; }
teardown() {
  close_session
  resume 1 || true # a test that has failed may have left a stop point
}

has_no_copy() { ! ndb-sql --database="$DB" -e 'SHOW TABLES' | grep -q sql-copy; }
succeeds() {
  resume 1
  outcome
  [ "$OUTCOME" = "${1:-}" ] || { echo "$OUTCOME" && false; }
}
ends_with() {
  resume 1
  outcome
  [[ $OUTCOME == *"$1"* ]] || { echo "$OUTCOME" && false; }
  until_true has_no_copy
}

@test "writers with cascades lose nothing on any route, and neither do a replica and a restore" {
  ndb-mgm backup archive start --to="$DIR/backups"
  ndb-mgm backup start --wait --to="$DIR/backups"
  python3 -B "$BATS_TEST_DIRNAME/alter_writers.py" "$DB" "$(socket_of 1)" "$(socket_of 2)"
  replica_is_equal
  ndb-mgm backup archive stop --to="$DIR/backups"
  ndb-restore --to-epoch=latest --include-databases="$DB" --rewrite-database="$DB,restored" "$DIR/backups"
  for table in p t c; do
    cmp <(on 2 "SELECT * FROM $table ORDER BY id") <(on 2 "SELECT * FROM restored.$table ORDER BY id")
  done
}

@test "unique values may change places, rows count once, and the counter follows the writers" {
  for key in 'PRIMARY KEY' 'PRIMARY KEY USING HASH' KEY; do
    on 1 "CREATE OR REPLACE TABLE t (id INT AUTO_INCREMENT, u INT UNIQUE, f FLOAT, $key (id));
          INSERT INTO t VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3)"
    begin_until copy.caught_up 1 'ALTER TABLE t MODIFY f INT; SELECT row_count()'
    on 2 'UPDATE t SET u = 9 WHERE id = 1; UPDATE t SET u = 1 WHERE id = 2; UPDATE t SET u = 2 WHERE id = 1;
          INSERT INTO t VALUES (4, 4, 4.4), (5, 5, 5), (9000, 6, 6); DELETE FROM t WHERE id IN (3, 9000)'
    ndb-sql -e "UPDATE $DB.t SET f = 7.7 WHERE id = 5"
    succeeds 4
    gives 2 'SELECT * FROM t ORDER BY id; INSERT INTO t (u) VALUES (3); SELECT last_insert_id() > 9000' '1 2 1;2 1 2;4 4 4;5 5 8;1'
  done
  replica_is_equal
}

@test "a row's new key may be the old key of another" {
  on 1 'CREATE TABLE t (a INT PRIMARY KEY, b INT NOT NULL); INSERT INTO t VALUES (1, 2), (3, 3), (4, 5)'
  begin_until copy.caught_up 1 'ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (b), ALGORITHM = COPY'
  on 2 'INSERT INTO t VALUES (2, 7); UPDATE t SET b = 8 WHERE a = 3; UPDATE t SET b = 3 WHERE a = 4'
  succeeds
  gives 2 'SELECT * FROM t ORDER BY a' '1 2;2 7;3 8;4 3'
}

@test "a key may change its spelling, and the scan may find rows that have changed since" {
  on 1 "CREATE TABLE t (k VARCHAR(9) PRIMARY KEY, n INT); INSERT INTO t VALUES ('a', 1), ('b', -2), ('c', 3)"
  begin_until copy.scanned 1 'ALTER TABLE t ADD CHECK (n > 0)'
  on 2 "UPDATE t SET k = 'A' WHERE k = 'a'; UPDATE t SET n = 2 WHERE k = 'B'; DELETE FROM t WHERE k = 'c'"
  succeeds
  gives 2 'SELECT * FROM t ORDER BY k' 'A 1;b 2'
}

@test "a write that does not fit fails the change, and not its writer" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)'
  for turn in '2:CHECK (n > 0):4025' '3:UNIQUE (n), ALGORITHM = COPY:1062'; do
    IFS=: read -r id rule error <<<"$turn"
    begin_until copy.caught_up 1 "ALTER TABLE t ADD $rule"
    on 2 "INSERT INTO t VALUES ($id, 0)"
    ends_with "ERROR $error "
  done
  gives 2 'SELECT * FROM t ORDER BY id' '1 1;2 0;3 0'
}

@test "the last pass waits for open transactions, and for many keys it lets go again" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, f FLOAT); INSERT INTO t VALUES (0, 0)'
  open_session 2
  begin_until copy.caught_up 1 'ALTER TABLE t MODIFY f INT'
  on 2 'INSERT INTO t SELECT seq, 1 FROM seq_1_to_9000'
  [ "$(say 'BEGIN; UPDATE t SET f = 5 WHERE id = 0')" = '' ]
  resume 1
  until_waiting 1
  [ "$(say 'UPDATE t SET f = f + 1; COMMIT')" = '' ]
  succeeds
  gives 2 'SELECT count(*), sum(f) FROM t' '9001 18006'
}

@test "the server of the change goes on writing the table, its children and its new parents" {
  on 1 'CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE t (id INT PRIMARY KEY, f FLOAT, p INT, boss INT);
        CREATE TABLE c (t INT PRIMARY KEY REFERENCES t (id) ON DELETE CASCADE); INSERT INTO t (id) VALUES (1), (2), (3)'
  begin_until copy.caught_up 1 'ALTER TABLE t MODIFY f INT, ADD FOREIGN KEY (p) REFERENCES p (id), ADD FOREIGN KEY (boss) REFERENCES t (id)'
  on 1 'SET lock_wait_timeout = 0; BEGIN; INSERT INTO p VALUES (7); INSERT INTO c VALUES (1); UPDATE t SET f = 1, p = 7 WHERE id = 1; COMMIT'
  on 2 'BEGIN; INSERT INTO c VALUES (2), (3); DELETE FROM t WHERE id = 3; COMMIT'
  open_session 1
  [ "$(say 'BEGIN; INSERT INTO p VALUES (8)')" = '' ]
  resume 1
  until_waiting 1
  [ "$(say 'UPDATE t SET f = 2, p = 8, boss = 1 WHERE id = 2; COMMIT')" = '' ]
  succeeds
  gives 2 'SELECT * FROM t ORDER BY id; SELECT * FROM c ORDER BY t' '1 1 7 NULL;2 2 8 1;1;2'
  fails 2 'INSERT INTO c VALUES (3)' 1452
}

@test "other changes of the table wait, and its parent may get another name" {
  on 1 'CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE t (id INT PRIMARY KEY, p INT REFERENCES p (id), f FLOAT)'
  begin_until copy.scanned 1 'ALTER TABLE t MODIFY f INT'
  for change in 'ALTER TABLE t NOWAIT ADD n INT' 'TRUNCATE t NOWAIT' 'DROP TABLE t NOWAIT'; do fails 2 "$change" 1205; done
  on 2 'RENAME TABLE p TO q; INSERT INTO q VALUES (1); INSERT INTO t VALUES (1, 1, 1)'
  on 1 'SET lock_wait_timeout = 20; INSERT INTO t VALUES (2, 1, 1)'
  succeeds
  fails 2 'DELETE FROM q' 1451
}

@test "a new foreign key is tested against what the writers of both tables have left" {
  on 1 'CREATE TABLE p (id INT PRIMARY KEY, u INT UNIQUE, k INT, KEY (k)); CREATE TABLE t (id INT PRIMARY KEY, p INT, f FLOAT)'
  for column in id u k; do
    on 1 'DELETE FROM t; DELETE FROM p; INSERT INTO p VALUES (1, 1, 1), (2, 2, 2); INSERT INTO t VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0)'
    change="ALTER TABLE t ADD CONSTRAINT up FOREIGN KEY (p) REFERENCES p ($column), ALGORITHM = COPY"
    begin_until copy.caught_up 1 "$change"
    on 2 'INSERT INTO p VALUES (3, 3, 3); DELETE FROM p WHERE id = 2'
    ends_with 'ERROR 1452 '
    begin_until copy.caught_up 1 "$change"
    on 2 'DELETE FROM t WHERE id = 1; DELETE FROM p WHERE id = 1; UPDATE t SET p = NULL WHERE id = 2'
    succeeds
    fails 2 'DELETE FROM p' 1451
    on 2 'ALTER TABLE t DROP FOREIGN KEY up'
  done
}

@test "a new child does not escape the tests of its parent's change" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE, f FLOAT); INSERT INTO t VALUES (1, 1, 0)'
  change='ALTER TABLE t MODIFY f INT, DROP u, ADD u INT UNIQUE'
  begin_until copy.begun 1 "$change, LOCK = SHARED"
  fails 2 'SET lock_wait_timeout = 0; CREATE TABLE c (u INT REFERENCES t (u))' 1205
  on 1 "KILL QUERY $(on 1 "SELECT id FROM information_schema.processlist WHERE info LIKE 'ALTER%'")"
  ends_with 'ERROR 1317 '
  begin_until copy.caught_up 1 "$change"
  on 2 'CREATE TABLE c (u INT REFERENCES t (u)); INSERT INTO c VALUES (1)'
  ends_with 'a new foreign key refers to'
  begin_until copy.caught_up 1 'ALTER TABLE t MODIFY f INT'
  on 2 'CREATE TABLE d (u INT REFERENCES t (u))'
  succeeds
  gives 2 'SELECT count(*) FROM c JOIN t USING (u)' 1
}

@test "LOCK=SHARED, IGNORE and ORDER BY block all writers" {
  on 1 'CREATE TABLE t (id INT, f FLOAT)'
  for change in 'TABLE t ADD CHECK (id > 0), LOCK = SHARED' 'IGNORE TABLE t ADD CHECK (id > 0)' 'TABLE t ORDER BY f'; do
    begin_until copy.begun 1 "ALTER $change"
    fails 2 'SET lock_wait_timeout = 0; INSERT INTO t VALUES (NULL, 1)' 1205
    succeeds
  done
  fails 1 'ALTER IGNORE TABLE t ADD CHECK (id > 0), LOCK = NONE' 1846
  fails 1 'ALTER TABLE t LOCK = NONE, ORDER BY f' 1846
}

@test "a copy of several passes survives the loss of a data node, and KILL ends one" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, f FLOAT, pad VARCHAR(7000)) CHARSET latin1;
        INSERT INTO t SELECT seq, 1, repeat('x', 7000) FROM seq_1_to_2600"
  begin_until copy.scanned 1 'ALTER TABLE t MODIFY f INT'
  on 1 "KILL QUERY $(on 1 "SELECT id FROM information_schema.processlist WHERE info LIKE 'ALTER%'")"
  ends_with 'ERROR 1317 '
  begin_until copy.scanned 1 'ALTER TABLE t MODIFY f INT'
  on 2 'UPDATE t SET f = 2 WHERE id IN (1, 2600)'
  kill_server ndb_1
  until_true on 2 'UPDATE t SET f = 3 WHERE id IN (2, 2599)'
  succeeds
  gives 2 'SELECT count(*), sum(f) FROM t; DROP TABLE t' '2600 2606'
  ndb-sandbox start --dir="$DIR/box" >/dev/null 3>&-
}

@test "a copy that has failed is out of the way of the next one" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, url TEXT); INSERT INTO t VALUES (1, 'a'), (2, 'a')"
  for _ in {1..10}; do
    echo 'ALTER TABLE t ADD UNIQUE (url); ALTER TABLE t ALGORITHM = COPY, LOCK = SHARED, FORCE;'
  done | mariadb --no-defaults --skip-ssl --socket="$(socket_of 1)" --force "$DB" 2>"$DIR/errors" || true
  [ "$(grep ^ERROR "$DIR/errors" | cut -d ' ' -f 2 | uniq -c | xargs)" = '10 1062' ]
}

@test "the cluster drops the copy of a server that dies, and another server can begin at once" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, f FLOAT); INSERT INTO t VALUES (1, 1.25)'
  begin_until copy.caught_up 1 'ALTER TABLE t MODIFY f INT'
  kill_server sql/1
  gives 2 'ALTER TABLE t MODIFY f DECIMAL(3, 1); SELECT * FROM t' '1 1.3'
  has_no_copy
  start_again
}
