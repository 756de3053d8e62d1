#!/usr/bin/env bats
# Imports that are interrupted: the importer is killed, or a data node under it. What counts is the table in the end.

setup() {
  load ../cli/cluster
  load live
}
teardown() { finish; }

# import_and_kill ROWS.csv TABLE ID: kills the importer as soon as this row has arrived. It cannot have finished: its input
# stays open.
import_and_kill() {
  local input
  rm -f "$DIR/input"
  mkfifo "$DIR/input"
  ndb-import --table="$2" --quiet <"$DIR/input" >"$DIR/import.log" 2>&1 3>&- &
  echo $! >"$DIR/import.started"
  exec {input}>"$DIR/input"
  head -n $(($3 + 20000)) "$1" >&"$input" 3>&- &
  has_row() { [ "$(ndb-sql --format=tsv -e "SELECT count(*) FROM $1 WHERE id = $2" | tail -n 1)" = 1 ]; }
  PATIENCE=120 until_true has_row "$2" "$3"
  end_ours KILL "$DIR/import.started"
  exec {input}>&-
  ended_with import 137
}

same_rows() { cmp <(ndb-sql --format=csv -e "SELECT * FROM $2 ORDER BY id" | tail -n +2 | tr -d '\r') "$1"; }
counts() { ndb-import --quiet --format=json "$@" | json '[j[k] for k in ("changed", "imported", "skipped", "conflicts", "rejected")]'; }

@test "kill -9 of the importer, again and again: the same command goes on, and the table is the file" {
  start_cluster 1 2
  ndb-sql -e 'CREATE TABLE plain (id INT PRIMARY KEY, n INT, word VARCHAR(20))' \
    -e 'CREATE TABLE one (id INT PRIMARY KEY, n INT UNIQUE, word VARCHAR(20) UNIQUE)'
  local table id
  for table in plain one; do
    seq 60000 | sed 's/.*/&,&,word&/' >"$DIR/$table.csv"
    for id in 1 15000 30000; do import_and_kill "$DIR/$table.csv" $table $id; done
    [ "$(counts --table=$table "$DIR/$table.csv" | cut -d, -f1,4-)" = '[True, 0, 0]' ]
    same_rows "$DIR/$table.csv" $table
    [ "$(counts --table=$table "$DIR/$table.csv")" = '[False, 0, 60000, 0, 0]' ]
  done
  # A row that was changed since is no row that was imported.
  ndb-sql -e "UPDATE one SET word = 'mine' WHERE id = 7"
  run ndb-import --table=one --quiet "$DIR/one.csv"
  echo "$output"
  [ "$status" -eq 1 ]
  [[ ${lines[0]} == "ndb-import: $DIR/one.csv:7: a row with this primary key exists already, with other values" ]]
  [ "$(counts --table=one --ignore-existing "$DIR/one.csv" 2>/dev/null)" = '[False, 0, 60000, 1, 0]' ]
}

@test "kill -9 of data nodes under an import: no row is lost or doubled, and the first of several rows wins" {
  start_cluster 1 2
  ndb-sql -e 'CREATE TABLE first (id INT PRIMARY KEY, u INT UNIQUE, v INT UNIQUE, line INT)' -e 'CREATE TABLE plain (id INT PRIMARY KEY, line INT)'
  local pid node=1 killed=0 seed
  for seed in 1 13 25; do # each round sees at least one kill
    python3 "$BATS_TEST_DIRNAME/../cli/import_order.py" "$DIR" $seed 12 20000 >"$DIR/order.log" 2>&1 3>&- &
    pid=$!
    echo "$pid" >"$DIR/order.started"
    while ! gone "$pid"; do
      kill_all "node$node"
      killed=$((killed + 1))
      start_node $node
      ndb-mgm wait 1 2 --timeout=60
      node=$((3 - node))
    done
    cat "$DIR/order.log"
    wait "$pid"
    [ "$killed" -lt 3 ] || break
  done
  echo "killed $killed nodes"
  [ "$killed" -ge 3 ]
}

# The long interval keeps a periodic sync from doing the work.
@test "the rows that an import reports survive a crash of all nodes, also if it has failed" {
  DEFAULTS=$'TimeBetweenGlobalCheckpoints=30000\nTimeBetweenGlobalCheckpointsTimeout=120000' start_mgmd 1 2
  for id in 1 2; do start_node $id --initial; done
  await_sync
  ndb-sql -e 'CREATE TABLE n (id INT PRIMARY KEY)'
  survive() {
    kill_all node1 node2
    for id in 1 2; do start_node $id; done
    ndb-mgm wait 1 2 --timeout=60
    [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM n' | tail -n 1)" = "$1" ]
  }
  seq 1000 | ndb-import --table=n --quiet
  survive 1000
  seq 2000 | ndb-import --table=n --quiet --no-durable
  seq 2000 | ndb-import --table=n --quiet # it only finds them
  survive 2000
  run ndb-import --table=n --quiet --format=json < <(seq 2001 3000 && echo x)
  [ "$status" -eq 1 ]
  imported=$(tail -n 1 <<<"$output" | json 'j["imported"]')
  [ "$imported" -gt 0 ]
  survive $((2000 + imported))
}

# bats test_tags=long
@test "a full redo log: the import waits as long as it takes, and says why" {
  DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3\nTimeBetweenGlobalCheckpointsTimeout=600000' start_mgmd 1 2
  mkdir "$DIR/shim"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$DIR/shim start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE big (id BIGINT PRIMARY KEY, word VARCHAR(500))'
  awk 'BEGIN { t = sprintf("%440s", ""); gsub(/ /, "x", t); for (i = 1; i <= 36000; i++) print i "," t }' >"$DIR/big.csv"
  echo /ndb_1_fs/w0/ >"$DIR/shim/hold" # nothing is written any more, so no checkpoint makes room
  ndb-import --table=big "$DIR/big.csv" >"$DIR/import.log" 2>&1 3>&- &
  local pid=$!
  echo "$pid" >"$DIR/import.started"
  # A line every ten seconds. After 30 s the client gives a transaction up, the import does not.
  waits() { [ "$(grep -c 'waiting, because the redo log is full' "$DIR/import.log")" -ge "$1" ]; }
  PATIENCE=120 until_true waits 1
  run ndb-import --table=big --quiet --timeout=2 < <(echo 50000,x)
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == *"error 410: the redo log is full; no progress for 2 s (--timeout)"* ]]
  PATIENCE=120 until_true waits 4
  rm "$DIR/shim/hold"
  local status=0
  wait "$pid" || status=$?
  cat "$DIR/import.log"
  [ "$status" -eq 0 ]
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM big WHERE id <= 36000' | tail -1)" = 36000 ]
}

# One node holds all rows as their primary. While its backup is frozen, it keeps twice their size for them.
@test "rows that fit are imported, although their open transactions leave no room for a moment" {
  MEMORY=8M start_cluster 1 2
  rows() { seq "$@" | awk '{ printf "7,%d,%0900d\n", $1, $1 }' >"$DIR/mail.csv"; }
  for node in 1 2; do
    ndb-sql -e 'DROP TABLE IF EXISTS mail;
      CREATE TABLE mail (owner INT, id INT, body VARCHAR(4000), PRIMARY KEY (owner, id)) PARTITION BY KEY (owner)'
    rows 5500 && ndb-import --table=mail --quiet "$DIR/mail.csv"
    rows 5501 7300
    freeze "$(cat "$DIR/node$node.started")"
    ndb-import --table=mail --quiet "$DIR/mail.csv" 3>&- &
    sleep 1
    kill -CONT "$(cat "$DIR/node$node.started")"
    wait $!
    [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM mail' | tail -n 1)" = 7300 ]
  done
  rows 7301 10000
  run ndb-import --table=mail --quiet "$DIR/mail.csv"
  [[ $status == 1 && $output == *'error 827'* ]]
}
