#!/usr/bin/env bats
# Transactions that would overfill DataMemory at their commit.
load ../cli/cluster
load live

setup() {
  MEMORY=16M DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, body VARCHAR(25000))'
  seq 800 | sed 's/$/,x/' | ndb-import --table=wide --quiet
}
teardown() { finish; }

refused_and_serving() {
  run ndb-sql -e "$1"
  echo "$output"
  [[ $status -ne 0 && $output == *DataMemory* ]]
  ndb-sql -e 'UPDATE wide SET body = hex(zeroblob(12000)) WHERE id <= 200'
  ndb-reorg verify --all
}

@test "rows that one of two workers holds fill all of DataMemory, and check warns" {
  finish
  MEMORY=16M DEFAULTS=$'MaxNoOfExecutionThreads=4\nHeartbeatIntervalDbDb=1500' start_cluster 1 2
  ndb-sql -e 'CREATE TABLE s (a INT, b INT, c CHAR(200), PRIMARY KEY (a, b)) PARTITION BY KEY (a)'
  ndb-import --table=s --quiet < <(seq 45000 | sed 's/.*/1,&,x/')
  run ndb-import --table=s --quiet < <(seq 45001 90000 | sed 's/.*/1,&,x/')
  [[ $status -ne 0 && $output == *DataMemory* ]]
  warned() { ndb-mgm check | grep -q 'uses 9[0-9] % of its DataMemory'; }
  until_true warned
}

@test "rows that grow" { refused_and_serving 'UPDATE wide SET body = hex(zeroblob(12000))'; }
@test "new rows, half of them at each primary" { refused_and_serving 'INSERT INTO wide SELECT -id, hex(zeroblob(12000)) FROM wide'; }

@test "new rows whose entries in ordered indexes are larger than they are" {
  ndb-sql -e 'CREATE TABLE i (id INT PRIMARY KEY, a INT, b INT, c INT, d INT, INDEX (a), INDEX (b), INDEX (c), INDEX (d), INDEX (a, b), INDEX (c, d))'
  refused_and_serving 'WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n LIMIT 145000) INSERT INTO i SELECT x, x, x, x, x FROM n'
}

@test "memory that deletes have freed is still free after a restart" {
  ndb-sql -e 'CREATE TABLE a (id INT PRIMARY KEY, body CHAR(250)); CREATE TABLE b (id INT PRIMARY KEY, body CHAR(100))'
  checkpoints() { find "$DIR/ndb_1_fs" -name 'checkpoint.*[0-9]'; }
  while [ -z "$(checkpoints)" ] && ((++round < 100)); do seq 44000 | sed "s/$/,$round/" | ndb-import --table=a --replace --quiet; done
  for n in $(seq 1000 1000 38000); do echo "DELETE FROM a WHERE id <= $n;"; done | ndb-sql
  seq 40000 | sed 's/$/,x/' | ndb-import --table=b --quiet
  small() { ndb-sql --durable -e 'DELETE FROM b WHERE id = 1' && [ -z "$(find "$DIR"/ndb_?_fs -name 'checkpoint.*' -size +7M)" ]; }
  until_true small
  ndb-mgm rolling-restart
  ndb-sql -e "INSERT INTO b VALUES (-1, 'x')"
}

@test "after scattered deletes, a full cluster takes new rows" {
  ndb-sql -e 'CREATE TABLE c (id INT PRIMARY KEY, body CHAR(200))'
  run ndb-import --table=c --quiet < <(seq 100000 | sed 's/$/,x/')
  [[ $status -ne 0 && $output == *DataMemory* ]]
  for n in 1 2 3; do ndb-sql -e "DELETE FROM c WHERE id % 5 = $n"; done
  for n in $(seq 200 225); do seq "${n}000" "${n}999" | sed 's/$/,x/' | ndb-import --table=c --quiet; done
  ndb-mgm rolling-restart
  ndb-reorg verify --all
}

@test "a node that has followed a rise of DataMemory needs a restart when that is taken back" {
  before=$(ndb-config -q DataMemory --nodeid=1)
  ndb-config set DataMemory=$((2 * before))
  followed() { ndb-mgm show --format=json | jq -e ".nodes[0].memory_total > $before"; }
  until_true followed
  ndb-config set DataMemory="$before" --accept-warnings
  ndb-mgm rolling-restart --pending --dry-run | grep DataMemory
  ndb-mgm rolling-restart --pending
  ndb-mgm rolling-restart --pending | grep 'nothing to do'
}

# bats test_tags=long
@test "updates of indexed columns do not take a node beyond its memory" {
  ndb-sql -e 'CREATE TABLE i (id INT PRIMARY KEY, a INT, b INT, INDEX (a), INDEX (a, id), INDEX (a, b), INDEX (a, b, id), INDEX (b, a))'
  run ndb-import --table=i --quiet < <(seq 300000 | sed 's/.*/&,&,0/')
  [[ $status -ne 0 && $output == *DataMemory* ]]
  for n in $(seq 0 39); do echo "UPDATE i SET a = abs(random() % 100000) WHERE id % 40 = $n;"; done >"$DIR/updates.sql"
  run ndb-sql --keep-going "$DIR/updates.sql"
  ndb-mgm show --format=json | jq -e '.nodes[0:2] | all(.memory_used < .memory_total)'
  ndb-mgm rolling-restart
}

@test "open transactions that update indexed columns are promised the splitting of each index once" {
  ndb-sql -e 'CREATE TABLE i (id INT PRIMARY KEY, a INT, INDEX (a), INDEX (a, id))'
  seq 40000 | sed 's/.*/&,&/' | ndb-import --table=i --quiet
  mkfifo "$DIR/end"
  exec 8<>"$DIR/end"
  local sessions=()
  for n in $(seq 0 11); do
    { echo "SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED;" # it locks no ranges
      echo "BEGIN; UPDATE i SET a = -a WHERE id > $n * 400 AND id <= $n * 400 + 400; SELECT 'open' FROM i WHERE id = 1 + $n * 400;"
      read -r -t 60 -u 8
      echo 'COMMIT;'; } | ndb-sql >"$DIR/session$n" 3>&- &
    sessions+=($!)
    until_true grep -q open "$DIR/session$n"
  done
  seq 12 >&8
  for session in "${sessions[@]}"; do wait "$session"; done
}
