#!/usr/bin/env bats
# A full-text index in little memory.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=1 --set=DataMemory=12M; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { on 1 "DROP DATABASE $DB"; }

# Each row has 100 words that no other has.
texts() {
  echo "SELECT a.seq id, group_concat(left(md5(a.seq * 1000 + b.seq), 20) SEPARATOR ' ') FROM seq_$1_to_$2 a, seq_1_to_100 b GROUP BY 1"
}

@test "a statement is refused before its postings overdraw the memory, so a node can rejoin" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body))'
  fails 1 "INSERT INTO t $(texts 1 1400)" 1114
  ndb-mgm restart 2 --wait
  gives 1 'SELECT count(*) FROM t' 0
}

@test "a dry run of a restore counts the index" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body))'
  for first in {1..701..100}; do on 1 "INSERT INTO t $(texts "$first" $((first + 99)))"; done
  ndb-mgm backup start --wait --to="$DIR/backups"
  run ndb-restore --dry-run "$DIR/backups" --include-databases="$DB" --rename="$DB.t:again"
  [[ $status -eq 1 && $output == *DataMemory* ]]
}
