#!/usr/bin/env bats
# Changes of tables beside a reorganisation that does not get on.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=2 --nodes=4; }
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 'CREATE TABLE big (id INT PRIMARY KEY); INSERT INTO big SELECT seq FROM seq_1_to_20000'
}
teardown() {
  ndb-reorg cancel || true
  ndb-reorg wait || true
}

job_is() { ndb-reorg status --job="$JOB" --format=json | jq -e "$1"; }
small_table() { on 1 "CREATE TABLE $1 (id INT PRIMARY KEY, v INT, UNIQUE (v)); INSERT INTO $1 VALUES (1, 1), (2, 2)"; }
# By names, so that group 1 gets new tables again afterwards.
drain_slowly() {
  JOB=$(ndb-reorg start --drain=1 --rate=10 "${@/#/--table=}" --format=json | jq '.jobs[0].id')
  until_true job_is '.phase == "copying"'
}
# A statement that waited for the job would fail.
promptly() { on 1 "SET lock_wait_timeout = 20, max_statement_time = 60; $1"; }

end_job() {
  job_is '.state == "running" and .phase == "copying"'
  ndb-reorg set --rate=0
  ndb-reorg resume
  ndb-reorg wait
  gives 2 'SELECT count(*), sum(id) FROM big' '20000 200010000'
  ndb-reorg verify --all
}

@test "MariaDB changes the tables of a paused lot, and the large one arrives" {
  local changes=('TRUNCATE @' 'DROP TABLE @' 'RENAME TABLE @ TO renamed' 'CREATE INDEX i ON @ (v, id)' 'DROP INDEX v ON @'
    'ALTER TABLE @ ADD w INT' 'ALTER TABLE @ ADD UNIQUE (id, v)' 'ALTER TABLE @ MODIFY v VARCHAR(20)'
    'ALTER TABLE @ ADD w INT, ALGORITHM=COPY') tables=("$DB.big" other.t) n
  for n in "${!changes[@]}"; do small_table "t$n" && tables+=("$DB.t$n"); done
  on 1 'CREATE DATABASE other'
  small_table other.t
  drain_slowly "${tables[@]}"
  ndb-reorg pause
  for n in "${!changes[@]}"; do promptly "${changes[n]/@/t$n}"; done
  promptly 'DROP DATABASE other'
  gives 2 'SELECT count(*) FROM t0' 0
  end_job
  for n in renamed t3 t4 t5 t6 t7 t8; do gives 2 "SELECT id FROM $n WHERE v = 2" 2; done
}

@test "ndb-sql changes the tables of a throttled lot" {
  for n in 1 2 3; do small_table "t$n"; done
  drain_slowly "$DB".{big,t1,t2,t3}
  timeout 60 ndb-sql --database="$DB" -e 'TRUNCATE TABLE t1' -e 'DROP TABLE t2' -e 'ALTER TABLE t3 MODIFY v VARCHAR(20)'
  end_job
  gives 2 'SELECT count(*) FROM t1; SELECT count(*) FROM t3' '0;2'
}

@test "the large table itself is truncated, and its job ends" {
  drain_slowly "$DB.big"
  promptly 'TRUNCATE big; INSERT INTO big VALUES (1)'
  ndb-reorg wait --timeout=60
  gives 2 'SELECT * FROM big' 1
}

@test "FORCE does not wait for a drain, and does not undo it" {
  small_table t
  JOB=$(ndb-reorg start --all --drain=1 --rate=10 --format=json | jq '.jobs[0].id')
  until_true job_is '.phase == "copying"'
  promptly 'ALTER TABLE t FORCE'
  end_job
  promptly 'ALTER TABLE t FORCE'
  ndb-nodegroup drop 1 --dry-run
}
