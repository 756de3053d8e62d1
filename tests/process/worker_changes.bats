#!/usr/bin/env bats
# Filled clusters get more or fewer workers.
load ../cli/cluster
load live

setup() {
  export DEFAULTS=$'HeartbeatIntervalDbDb=1500\nNoOfFragmentLogFiles=4\nFragmentLogFileSize=4M'
  MEMORY=32M start_cluster 1 2 3:free 4:free
  ndb-sql -e 'CREATE TABLE crates (id INT PRIMARY KEY, note VARCHAR(1000))'
}
teardown() { finish; }

fill() { seq "$2" | awk '{ printf "%d,%0900d\n", $1, $1 }' | ndb-import --table="$1" --quiet; }
query() { ndb-sql --format=tsv -e "$1" | tail -n 1; }
uses() { ndb-mgm show --format=json | jq -e ".nodes[] | select(.id == 1) | .memory_used >= $1 * 1048576"; }
set_threads() { ndb-config set "MaxNoOfExecutionThreads=$1" --accept-warnings; }
# Workers of nodes with rows of the table.
holders() {
  query "SELECT count(*) FROM (SELECT DISTINCT node_id, block_instance FROM ndbinfo.memory_per_fragment
         WHERE fq_name LIKE '%/$1' AND fixed_elem_count > 0)"
}
incarnations() { ndb-mgm show --format=json | jq -c '[.nodes[].incarnation]'; }

@test "a table that is too large to be there twice stays on its worker, until a new group has taken half of it" {
  fill crates 24000
  set_threads 8
  ndb-mgm rolling-restart --pending
  until_true uses 21
  run ndb-reorg start --all --wait
  [[ $status -ne 0 && $output == *'the rows to move need'*'DataMemory free'* ]]
  [ "$(holders crates)" = 2 ]
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  [ "$(holders crates)" = 16 ]
  [ "$(query 'SELECT count(*) FROM crates')" = 24000 ]
  ndb-reorg verify --all
}

@test "no node gives up its files if the rows would not fit again" {
  fill crates 20000
  until_true uses 18
  ndb-config set DataMemory=16M MaxNoOfExecutionThreads=4 --accept-warnings
  before=$(incarnations)
  for command in 'rolling-restart --pending' 'restart 1 --initial'; do
    # shellcheck disable=SC2086
    run ndb-mgm $command
    echo "$output"
    [[ $status -ne 0 && $output == *'the rows of node group 0 need '*' has 16'*' MiB of DataMemory'* ]]
  done
  [ "$(incarnations)" = "$before" ]
  ndb-mgm stop 1 --wait
  files=$(ls "$DIR"/ndb_1_fs/w*)
  run ndb-node --ndb-nodeid=1 --nodaemon --initial
  [[ $status -ne 0 && $output == *'do not fit again'* ]]
  [ "$(ls "$DIR"/ndb_1_fs/w*)" = "$files" ]
}

@test "one worker takes more rows on disk than its share of the tablespace" {
  ndb-sql -e "CREATE TABLESPACE ts ADD DATAFILE 'a.dat' INITIAL_SIZE 32M" \
    -e 'CREATE TABLE boxes (id INT PRIMARY KEY, note VARCHAR(1000)) TABLESPACE ts STORAGE DISK'
  fill boxes 10000
  set_threads 8
  ndb-mgm rolling-restart --pending
  ndb-sql -e 'ALTER TABLE boxes REORGANIZE PARTITION'
  [ "$(holders boxes)" = 8 ]
  [ "$(query 'SELECT count(*) FROM boxes WHERE note + 0 = id')" = 10000 ]
}

@test "fully replicated tables with a foreign key follow groups and workers, also behind an alteration" {
  all="COMMENT='NDB_TABLE=FULLY_REPLICATED=1'"
  ndb-sql -e "CREATE TABLE lands (id INT PRIMARY KEY, note VARCHAR(1000)) $all" \
    -e "CREATE TABLE towns (id INT PRIMARY KEY, land INT REFERENCES lands (id)) $all"
  fill lands 3000
  ndb-sql -e 'INSERT INTO towns SELECT id, id FROM lands'
  ndb-nodegroup create --nodes=3,4
  is_done() { ndb-reorg start --all --format=json | jq -e '.changed == false and .jobs == []'; }
  ndb-reorg start --all
  ndb-reorg wait
  is_done
  set_threads 4
  ndb-mgm rolling-restart --pending
  ndb-reorg start --all --wait
  is_done
  ndb-reorg verify --all
  [ "$(query 'SELECT count(*) FROM towns JOIN lands ON lands.id = land')" = 3000 ]

  fill crates 500
  ndb-reorg start --table=crates --drain=1 --wait
  ndb-reorg start --table=crates --rate=1
  ndb-reorg pause
  ndb-reorg start --table=t --drain=1
  ndb-reorg status --format=json | jq -e '.table == "crates"'
  ndb-reorg set --rate=0
  ndb-reorg resume
  ndb-reorg wait

  ndb-sql -e 'DROP TABLE towns; ALTER TABLE lands NOWAIT MODIFY id BIGINT'
  ndb-reorg start --all --drain=1 --wait
  ndb-nodegroup drop 1
}
