#!/usr/bin/env bats
# Transactions that outlive their data node.
load ../cli/cluster
load engine
load engine_beside

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT, KEY (n)); INSERT INTO t SELECT seq, seq FROM seq_1_to_100"
  open_session 1
}
teardown() {
  close_session
  ndb-sandbox start --dir="$DIR/box" >/dev/null 3>&-
}

crash() {
  kill -9 "$(head -n 1 "$DIR/box/ndb_$1.pid")"
  until_true ended <(head -n 1 "$DIR/box/ndb_$1.pid")
}
crash_and_return() {
  crash "$1"
  until_true gives 2 'SELECT count(*) > 0 FROM t' 1 >/dev/null
  ndb-sandbox start --dir="$DIR/box" >/dev/null 3>&-
  ndb-mgm wait --timeout=120
}

@test "a transaction with keys, triggers, numbers and savepoints outlives both nodes, and nothing happens twice" {
  on 1 "CREATE TABLE parent (id INT PRIMARY KEY, name VARCHAR(20) UNIQUE, note TEXT);
    CREATE TABLE child (id INT AUTO_INCREMENT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE);
    CREATE TRIGGER counts AFTER INSERT ON child FOR EACH ROW SET @fired = @fired + 1"
  [ "$(say "SET @fired = 0; BEGIN; INSERT INTO parent SELECT seq, seq, repeat('x', 40000) FROM seq_1_to_6;
    INSERT INTO child (p) SELECT id FROM parent ORDER BY id; DELETE FROM parent WHERE id = 2; SAVEPOINT a;
    UPDATE t SET n = n + 1000 WHERE id < 9; ROLLBACK TO a; SAVEPOINT b; UPDATE parent SET name = 'new' WHERE id = 3")" = "" ]
  [[ $(say "INSERT INTO parent VALUES (9, '1', '')") == "ERROR 1062 "* ]]
  crash_and_return 1
  [ "$(say "UPDATE t SET n = n + 1 WHERE n BETWEEN 50 AND 59")" = "" ]
  crash_and_return 2
  [ "$(say "ROLLBACK TO b; INSERT INTO child (p) VALUES (1); COMMIT; SELECT @fired")" = 7 ]
  gives 2 'SELECT group_concat(name ORDER BY id), sum(length(note)) FROM parent' '1,3,4,5,6 200000'
  gives 2 'SELECT group_concat(p ORDER BY id) FROM child' '1,3,4,5,6,1'
  gives 2 'SELECT sum(n) FROM t' 5050
}

@test "an idle transaction keeps its rows, its gaps and its snapshot at each level" {
  local node=1
  for level in 'READ UNCOMMITTED' 'READ COMMITTED' 'REPEATABLE READ' SERIALIZABLE; do
    [ "$(say "SET TRANSACTION ISOLATION LEVEL $level; BEGIN; SELECT count(*) FROM t WHERE n BETWEEN 10 AND 29 FOR UPDATE;
      UPDATE t SET n = n WHERE id = 70")" = 20 ]
    crash_and_return $((node = 3 - node))
    [ "$(say "SELECT count(*) FROM t WHERE n BETWEEN 10 AND 29 FOR UPDATE SKIP LOCKED")" = 20 ]
    for id in 10 11 12 13 70; do fails 2 "SELECT n FROM t WHERE id = $id FOR UPDATE NOWAIT" 1205; done
    [[ $level == READ* ]] || fails 2 'SET innodb_lock_wait_timeout = 1; INSERT INTO t VALUES (0, 15)' 1205
    [ "$(say COMMIT)" = "" ]
  done
}

@test "a statement that waits for a lock goes on after the crash" {
  [ "$(say "BEGIN; UPDATE t SET n = 0 WHERE id = 1")" = "" ]
  begin 2 'BEGIN; UPDATE t SET n = 0 WHERE id = 2; UPDATE t SET n = n + 7 WHERE id = 1; COMMIT'
  until_true fails 1 'SELECT n FROM t WHERE id = 2 FOR UPDATE NOWAIT' 1205
  crash 1
  say COMMIT >"$DIR/commit"
  outcome
  # On an overloaded machine, the waiter may get the row first. Its holder must then fail.
  if [ "$(cat "$DIR/commit")" = "" ]; then gives 2 'SELECT n FROM t WHERE id = 1' 7; else grep 'ERROR 1213' "$DIR/commit"; fi
  [ "$OUTCOME" = "" ]
}

@test "a transaction that has nearly filled its log outlives a crash, and so does its server's lease" {
  on 1 'INSERT INTO t SELECT seq, 0 FROM seq_101_to_80000'
  [ "$(say "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; UPDATE t SET n = -1 WHERE md5(id) = md5(77)")" = "" ]
  # The server answers for row 77 itself. A further row makes it wait for the replay, which must end before the next change.
  for node in 1 2; do
    crash $node
    diff <(say "SELECT sum(n) FROM t WHERE id IN (77, ${node}0) FOR UPDATE; SHOW WARNINGS") - <<<$((node * 10 - 1))
    ndb-sandbox start --dir="$DIR/box" >/dev/null 3>&-
    ndb-mgm wait --timeout=120
    diff <(say "SELECT sum(n) FROM t WHERE id IN (77, ${node}1) FOR UPDATE; SHOW WARNINGS") - <<<$((node * 10))
  done
  diff <(say "COMMIT; SHOW WARNINGS; SELECT id FROM t WHERE n = -1") - <<<77
}

@test "a restart with --abort does not wait for a transaction that is never idle" {
  [ "$(say "BEGIN; UPDATE t SET n = 0")" = "" ]
  begin 2 'SET innodb_lock_wait_timeout = 200; BEGIN; UPDATE t SET n = n + 1; COMMIT'
  for node in 1 2; do ndb-mgm restart $node --abort --wait; done
  say COMMIT >/dev/null
  outcome
  run grep 'may not be durable' "$DIR"/box/ndb_[12]_out.log
  [ "$status" = 1 ]
}

@test "a transaction that cannot be replayed says why" {
  on 1 'CREATE TABLE bulk (id INT PRIMARY KEY, pad VARCHAR(1000))'
  [ "$(say "BEGIN; INSERT INTO bulk SELECT seq, repeat('x', 1000) FROM seq_1_to_5000")" = "" ]
  crash_and_return 2
  [[ $(say "COMMIT; SHOW WARNINGS") == "ERROR 1213 "*"too large to be replayed"* ]]

  [ "$(say "BEGIN; UPDATE t SET n = 0")" = "" ]
  crash 1 && crash 2
  ndb-sandbox start --dir="$DIR/box" >/dev/null 3>&-
  until_true gives 1 'SELECT count(*) FROM bulk' 0
  said=$(say "COMMIT; SHOW WARNINGS")
  [[ $said == "ERROR 1213 "* && $said != *"this program stood still"* ]]
  gives 2 'SELECT sum(n) FROM t' 5050
}
