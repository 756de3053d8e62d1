#!/usr/bin/env bats
# The cases of tests/sql that take too long for 'scripts/test --quick'.
load ../cli/cluster
load engine
load engine_compare

setup_file() { start_comparison; }
teardown_file() { stop_sql; }

@test "the large cases of tests/sql give InnoDB's answers" { compare_sql --only=large --quick "$SQL_FILES"/*.sql; }

@test "several sessions get InnoDB's answers and waits in every order" { compare_sql "$SQL_FILES"/sessions/*.sql; }

name_pairs() { python3 -B "$BATS_TEST_DIRNAME/name_pairs.py" "$@" | compare_sql /dev/stdin; }

@test "a fixed part of the pairs of definitions ends on two servers as on one" { name_pairs --every=113; }

# bats test_tags=long
@test "so do all these pairs" { name_pairs; }

@test "the runner reports an outcome that no order has, and a stop that is never reached" {
  run compare_sql /dev/stdin <<'SQL'
--session a on 1: CREATE TABLE t (engine TEXT) SELECT @@default_storage_engine engine
--pause a at names.claimed
--session a on 1: DO 1
--fail a at names.claimed
SQL
  [[ $status == 1 && $output == *$'-InnoDB\n'*'stops at none'* ]]
}

@test "an account without privileges sets no stop point, and waits for no name" {
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY); CREATE USER reader@localhost; GRANT SELECT ON $DB.* TO reader@localhost"
  open_session 2
  say 'LOCK TABLES t WRITE'
  for statement in "SET GLOBAL ndb_fail_at = 'names.claimed'" 'DROP TABLE t' 'RENAME TABLE t TO u' "DROP DATABASE $DB"; do
    run on 1 "SET lock_wait_timeout = 0; $statement" --user=reader
    [[ $output == *denied* ]]
  done
  close_session
}

@test "the runner reports a further wait, a missing one, other rows, and a difference that is none" {
  run compare_sql --patience=0 /dev/stdin <<'SQL'
--for engine in InnoDB | NDB
--case only ${engine} waits
CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (0), (1);
--session a on 1: SET @id = @@default_storage_engine = '${engine}'; BEGIN; SELECT 1 FROM t WHERE id = @id FOR UPDATE | COMMIT
--session b on 2: SELECT id FROM t WHERE id = 1 FOR UPDATE
--permute
--end
--case rows
CREATE TABLE t (engine TEXT);
--session a on 1: INSERT INTO t VALUES (@@default_storage_engine)
--differs waits: READ UNCOMMITTED
--permute
--case nothing
--session a on 1: SELEKT 1
--differs answers: READ UNCOMMITTED
--permute
SQL
  [[ $status == 1 && $output == *'3 orders, 1 with'*'-b waits'*'two servers'*'3 orders, 0 with'*'+b waits'* ]]
  [[ $output == *'-stored: [t]; InnoDB'*'error 1064'*'does not have the difference'* ]]
  for end in '' '--order a a' $'--differs waits: no such entry\n--permute' $'--permute\nDO 1;'; do
    run compare_sql /dev/stdin <<<$'--session a on 1: DO 1\n'"$end"
    [ "$status" = 2 ]
  done
}

@test "the fixed part of the matrix of reads sees and locks what InnoDB does" { read_matrix; }

# bats test_tags=long
@test "the long files give InnoDB's answers, and so do the large cases without shortcuts" {
  compare_sql "$SQL_FILES"/{,long/}*.sql
}

# With a binary log, MariaDB forgets such an error.
@test "an INSERT fails if its RETURNING ends the transaction" {
  new_database
  on 2 'CREATE TABLE src (id INT PRIMARY KEY, v INT); CREATE TABLE sink (id INT PRIMARY KEY); INSERT INTO src VALUES (1, 1)'
  on 2 'CREATE FUNCTION f() RETURNS INT READS SQL DATA RETURN (SELECT max(v) FROM src)'
  open_session 2
  on 2 'CREATE TABLE own (id INT PRIMARY KEY) ENGINE=InnoDB'
  for statement in {INSERT,REPLACE}' INTO '{sink,own}' '{'VALUES (9)','SELECT 9'}' RETURNING '{'(SELECT max(v) FROM src)','f()'}; do
    say 'SET binlog_format = MIXED, innodb_snapshot_isolation = ON; BEGIN; INSERT INTO sink VALUES (1); SELECT * FROM sink'
    on 1 'UPDATE src SET v = v + 1'
    [[ $(say "$statement") =~ ^ERROR\ (1020|4060)\  ]]
    [ "$(say 'SELECT @@in_transaction, count(*), (SELECT count(*) FROM own) FROM sink')" = '0 0 0' ]
  done
  close_session
}
