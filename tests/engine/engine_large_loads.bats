#!/usr/bin/env bats
# Loads and removals that exceed one transaction leave all their rows or none.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

# The rows take 36 MB, which a transaction would need three times.
setup_file() {
  start_sql --sql-servers=2 --set=DataMemory=64M
  seq 9000 | sed "s/$/\t$(printf 'x%.0s' {1..3990})/" >"$DIR/rows"
  cat "$DIR/rows" - <<<$'5\tagain' >"$DIR/duplicate"
}
teardown_file() {
  [ ! -d "$DIR/second" ] || ndb-sandbox destroy --dir="$DIR/second"
  stop_sql
}
setup() {
  new_database
  on 1 'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, body VARBINARY(4000))'
}
teardown() {
  close_session
  resume 1
  on 2 "DROP DATABASE $DB"
}

load_of() { echo "LOAD DATA INFILE '$DIR/$1' INTO TABLE t"; }
has_rows() {
  gives 2 'SELECT count(*) FROM t' "$1" && gives 1 'SELECT count(*) FROM t' "$1" &&
    [[ $(ndb-sql --database="$DB" -e 'SHOW TABLES') != *sql-copy* ]]
}
kill_data_nodes() {
  local nodes
  mapfile -t nodes < <(cat "$DIR"/box/ndb_[12].pid)
  kill -KILL "${nodes[@]}"
  for node in "${nodes[@]}"; do until_true gone "$node"; done
}

@test "a load into an empty table is whole, and survives a crash of all data nodes" {
  gives 1 "SET GLOBAL innodb_flush_log_at_trx_commit = 0; $(load_of rows); SHOW WARNINGS" ''
  kill_data_nodes
  on 1 'SET GLOBAL innodb_flush_log_at_trx_commit = 1'
  start_again
  until_true has_rows 9000
}

@test "a load that fails after some parts leaves no row, and does not lower the counter" {
  on 1 'INSERT INTO t VALUES (50000, NULL); DELETE FROM t'
  fails 1 "$(load_of duplicate)" 1062 "'5'"
  has_rows 0
  gives 2 'INSERT INTO t () VALUES (); SELECT id > 50000 FROM t' 1
}

@test "a load under LOCK TABLES can be repeated after its failure" {
  open_session 1
  [[ $(say "LOCK TABLES t WRITE; $(load_of duplicate)") == *'ERROR 1062'* ]]
  [ "$(say "$(load_of rows); SELECT count(*) FROM t; UNLOCK TABLES")" = 9000 ]
  has_rows 9000
}

@test "nobody sees the parts of a load, or refers to them" {
  on 1 'CREATE TABLE child (id INT PRIMARY KEY REFERENCES t (id))'
  begin_until load.part_committed 1 "$(load_of duplicate)"
  for server in 1 2; do
    for statement in 'SELECT count(*) FROM t' 'INSERT INTO t () VALUES ()' 'INSERT INTO child VALUES (1)'; do
      fails $server "SET lock_wait_timeout = 0; $statement" 1205
    done
  done
  resume 1
  outcome
  has_rows 0
  fails 2 'INSERT INTO child VALUES (1)' 1452
  on 2 "$(load_of rows); INSERT INTO child VALUES (1)"
}

@test "a restore gives all rows of a load or none, wherever the backup or the archive has caught it" {
  restores() { # NAME ROWS FOLDER OPTION..
    ndb-restore --quiet "$DIR/$3" --table="$DB.t" --rename="$DB.t:$DB.$1" "${@:4}"
    gives 2 "SELECT count(*) FROM $1" "$2"
  }
  now() { ndb-changes --from=now | tail -n 1 | jq .epoch; }
  on 1 'INSERT INTO t VALUES (50000, NULL)'
  ndb-mgm backup archive start --to="$DIR/early"
  ndb-mgm backup start --wait --to="$DIR/early"
  before=$(now)
  on 1 'DELETE FROM t'
  begin_until load.part_committed 1 "$(load_of rows)"
  ndb-mgm backup start --wait --table="$DB.t" --to="$DIR/chosen"
  ndb-mgm backup start --wait --to="$DIR/amid"
  ndb-mgm backup verify
  amid=$(now)
  resume 1
  outcome
  ndb-mgm backup archive stop --to="$DIR/early"
  on 1 'TRUNCATE t' # for the memory

  restores chosen 0 chosen
  restores amid 0 amid
  gives 2 'INSERT INTO amid () VALUES (); SELECT count(*) FROM amid WHERE id > 50000' 1
  restores earlier 1 early --to-epoch="$before"
  restores replayed 0 early --to-epoch="$amid"
  restores ended 9000 amid --archive="$DIR/early" --to-epoch=latest
}

@test "a restore of a cluster that follows a load does not pass its part off as the table" {
  follow() { ndb-changes --definitions --from="$begin" --table="$DB.followed" | ndb-apply -c "$second"; }
  restore() { ndb-restore -c "$second" "$DIR/$1" --table="$DB.followed" --rename="$DB.followed:$DB.$1" "${@:2}"; }
  begin=$(ndb-changes --from=now | tail -n 1 | jq .epoch)
  second=$(ndb-sandbox start --dir="$DIR/second" --nodes=1 --replicas=1 --format=json 3>&- | jq -er .connectstring)
  on 1 'CREATE TABLE followed LIKE t'
  begin_until load.part_committed 1 "LOAD DATA INFILE '$DIR/rows' INTO TABLE followed"
  follow
  ndb-mgm -c "$second" backup start --wait --to="$DIR/part"
  run restore part
  [[ $status -ne 0 && $output == *'only a part of its rows'* ]]
  restore part --accept-losses
  resume 1
  outcome
  follow
  ndb-mgm -c "$second" backup start --wait --to="$DIR/whole"
  [[ $(restore whole 2>&1) == 'restored 9,000 rows'* ]]
}

@test "KILL, the death of the server and a crash of the cluster leave no row of a load" {
  for fault in query:part_committed {server,cluster}:{part_committed,filled}; do
    begin_until "load.${fault#*:}" 1 "$(load_of rows)"
    case $fault in
      query*) on 1 "KILL QUERY $(on 1 "SELECT id FROM information_schema.processlist WHERE state LIKE 'Paused%'")" ;;
      server*) kill_server sql/1 ;;
      cluster*) kill_data_nodes ;;
    esac
    start_again
    resume 1
    outcome
    [[ $OUTCOME == ERROR* ]]
    until_true has_rows 0
  done
}

@test "a large load is refused if emptying the table would not undo it" {
  on 1 'INSERT INTO t VALUES (50000, NULL)'
  fails 1 "$(load_of rows)" 1235 'a table that has rows; split the file'
  has_rows 1
  on 1 'DELETE FROM t; CREATE TABLE log (id INT)'
  fails 1 "$(load_of rows) (@id, body) SET id = @id + (SELECT count(*) FROM log)" 1235 'other tables'
  on 1 'CREATE TRIGGER logs AFTER INSERT ON t FOR EACH ROW INSERT INTO log VALUES (NEW.id)'
  fails 1 "$(load_of duplicate)" 1062
  has_rows 0
  gives 2 'SELECT count(*) FROM log' 0
}

@test "a load spares a row that another transaction commits before it has its lock" {
  for server in 1 2; do
    open_session $server
    say 'BEGIN; INSERT INTO t VALUES (50000, NULL)'
    begin 1 "$(load_of rows)"
    until_waiting 1
    say COMMIT
    outcome
    [[ $OUTCOME == 'ERROR 1235'* ]]
    close_session
    gives 2 'SELECT id FROM t; DELETE FROM t' 50000
  done
}

@test "a large CREATE .. SELECT leaves nothing when it fails, and is refused if a part would end its locks" {
  rows="repeat('x', 3990) body FROM seq_1_to_9000"
  fails 1 "CREATE TABLE u (id INT PRIMARY KEY, body VARBINARY(4000)) SELECT seq % 8999 id, $rows" 1062
  on 1 'INSERT INTO t VALUES (1, NULL)'
  fails 1 "CREATE TABLE u (id INT PRIMARY KEY, body VARBINARY(4000)) SELECT seq id, $rows, t FOR UPDATE" 1235 'FOR UPDATE'
  fails 2 'SELECT * FROM u' 1146
}

# bats test_tags=long
@test "TRUNCATE PARTITION is refused if its rows exceed one transaction" {
  on 1 "CREATE TABLE u (id INT PRIMARY KEY) PARTITION BY RANGE (id)
        (PARTITION a VALUES LESS THAN (1200000), PARTITION b VALUES LESS THAN MAXVALUE)"
  seq 1200000 >"$DIR/keys"
  on 1 "LOAD DATA INFILE '$DIR/keys' INTO TABLE u"
  fails 1 'ALTER TABLE u TRUNCATE PARTITION a' 1235 'DELETE them in steps'
  gives 2 'SELECT count(*) FROM u' 1200000
}
