#!/usr/bin/env bats
# Outside a strict sql_mode, a column that becomes NOT NULL gets InnoDB's values, whatever algorithm the statement names.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=1; }
teardown_file() { stop_sql; }
setup() { new_database; }

@test "ALGORITHM=INPLACE fills the NULLs" {
  change='ALTER TABLE t MODIFY c INT NOT NULL, ALGORITHM=INPLACE'
  for engine in InnoDB NDB; do
    on 1 "SET ndb_local_tables = ALLOW; CREATE TABLE t (id INT PRIMARY KEY, c INT DEFAULT 5) ENGINE=$engine;
      INSERT INTO t VALUES (1, NULL), (2, 7)"
    fails 1 "$change" 1265
    gives 1 "SET sql_mode = ''; $change; SELECT c FROM t ORDER BY id; DROP TABLE t" '5;7'
  done
}
