#!/usr/bin/env bats
# Triggers and the global read lock bind the programs that write without MariaDB.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql --sql-servers=2 --set=TimeBetweenGlobalCheckpoints=200; }
teardown_file() {
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
  stop_sql
}
setup() {
  new_database
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0)'
}
teardown() {
  close_session
  end_ours KILL "$DIR/shell.started"
}

sql() { ndb-sql --database="$DB" -e "$@"; }
import() { ndb-import --table="$DB.t" --quiet "${@:2}" <<<"$1"; }
extension() { printf '%s\n' ".load $BIN/ndb_sqlite" 'SELECT ndb_connect();' "$1;" | sqlite3 -bail; }
trigger_on() { on 1 "CREATE TRIGGER on_$1 BEFORE $1 ON t FOR EACH ROW DO 0"; }
# refuses COMMAND..
refuses() {
  local said
  if said=$("$@" 2>&1); then echo "did not fail: $*" && return 1; fi
  [[ $said == *'has a trigger on'* ]] || { echo "$said" && false; }
}

# An ndb-sql that stays connected. `tell STATEMENTS` returns at once, and `hear` prints their errors when they have run.
open_shell() {
  rm -f "$DIR/shell.in"
  mkfifo "$DIR/shell.in"
  ndb-sql --database="$DB" --force --format=tsv <"$DIR/shell.in" >"$DIR/shell.out" 2>&1 3>&- &
  echo $! >"$DIR/shell.started"
  disown $!
  exec {TO_SHELL}>"$DIR/shell.in"
  TOLD=0
}
tell() {
  TOLD=$((TOLD + 1))
  HEARD=$(wc -l <"$DIR/shell.out")
  echo "$1; SELECT 'end $TOLD';" >&"$TO_SHELL"
}
has_answered() { grep -qx "end $TOLD" "$DIR/shell.out"; }
hear() {
  until_true has_answered
  SAID=$(tail -n +$((HEARD + 1)) "$DIR/shell.out" | grep -v "end $TOLD" || true)
}
global_lock() { ndb-mgm transactions --format=json | jq -er '.locks[] | select(.name == "*") | .id'; }

@test "every program refuses the writes that would fire a trigger, and makes the others" {
  trigger_on INSERT
  refuses sql 'INSERT INTO t VALUES (3, 0)'
  refuses sql 'REPLACE INTO t VALUES (1, 5)'
  refuses import 3,0
  refuses import 3,0 --dry-run
  refuses extension "INSERT INTO \"$DB.t\" VALUES (3, 0)"
  sql 'UPDATE t SET id = 4, n = 1 WHERE id = 1; DELETE FROM t WHERE id = 2'
  gives 2 'SELECT * FROM t' '4 1'
  on 2 'DROP TRIGGER on_INSERT'
  trigger_on UPDATE
  trigger_on DELETE
  import 3,0
  refuses import 3,1 --replace
  refuses sql 'UPDATE t SET n = 2'
  refuses sql 'UPDATE t SET id = 5 WHERE id = 3'
  refuses extension "DELETE FROM \"$DB.t\""
  gives 2 'SELECT * FROM t ORDER BY id' '3 0;4 1'
}

@test "a running program obeys a new trigger, and writes again as soon as that is dropped" {
  open_shell
  for round in 3 4 5; do
    tell "INSERT INTO t VALUES ($round, 0)" && hear
    [ "$SAID" = "" ]
    trigger_on INSERT
    tell "INSERT INTO t VALUES (-$round, 0)" && hear
    [[ $SAID == *'has a trigger on INSERT'* ]]
    on 2 'DROP TRIGGER on_INSERT'
  done
  gives 1 'SELECT sum(id) FROM t' 15
}

@test "CREATE TRIGGER waits for the open transaction of another program, but not for a writer of the table's children" {
  open_shell
  tell 'BEGIN; INSERT INTO t VALUES (3, 0)' && hear
  fails 1 'SET lock_wait_timeout = 1; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 0' 1205
  gives 2 'SHOW TRIGGERS' ''
  on 1 'CREATE TABLE child (id INT PRIMARY KEY REFERENCES t (id))'
  open_session 2
  [ "$(say 'BEGIN; INSERT INTO child VALUES (1)')" = "" ]
  begin 1 'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 0; SELECT count(*) FROM t'
  until_waiting 1
  tell COMMIT && hear
  outcome
  [ "$SAID|$OUTCOME" = '|3' ]
  [ "$(say COMMIT)" = "" ]
}

@test "a table's triggers bind other programs through every change of its name and its rows' place" {
  trigger_on INSERT
  for change in 'TRUNCATE t' 'ALTER TABLE t MODIFY n BIGINT' 'ALTER TABLE t MODIFY n INT, ALGORITHM = COPY' \
    'SET SESSION ndb_local_tables = ALLOW; ALTER TABLE t ENGINE = InnoDB; ALTER TABLE t ENGINE = NDB'; do
    on 1 "$change"
    refuses sql 'INSERT INTO t VALUES (3, 0)'
  done
  on 2 'CREATE TABLE u LIKE t; RENAME TABLE t TO aside, u TO t, aside TO u'
  sql 'INSERT INTO t VALUES (3, 0)'
  refuses sql 'INSERT INTO u VALUES (3, 0)'
  refuses sql 'ALTER TABLE u RENAME TO v; INSERT INTO v VALUES (3, 0)'
  on 1 'DROP TABLE v; CREATE TABLE v LIKE t'
  sql 'INSERT INTO v VALUES (3, 0)'
}

@test "ndb-sql drops a column with long values from a table with triggers" {
  on 1 "ALTER TABLE t ADD body LONGBLOB; UPDATE t SET body = repeat('b', 100000)"
  trigger_on UPDATE
  [[ $(sql 'ALTER TABLE t DROP body' 2>&1) != *trigger* ]]
  gives 2 'SELECT * FROM t ORDER BY id' '1 0;2 0'
}

@test "a restore and ndb-apply fire no trigger, and the triggers that they bring bind a cluster without SQL servers" {
  on 1 'CREATE TABLE u LIKE t; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 1'
  ndb-mgm backup start --wait --to="$DIR/saved" >/dev/null
  sql 'DELETE FROM t'
  ndb-restore --table="$DB.t" "$DIR/saved"
  gives 1 'SELECT * FROM t ORDER BY id' '1 0;2 0'

  ndb-sandbox start --dir="$DIR/other" --nodes=1 --set=TimeBetweenGlobalCheckpoints=200 >&2 3>&-
  second=$(eval "$(ndb-sandbox env --dir="$DIR/other")" && echo "$NDB_CONNECTSTRING")
  ndb-restore -c "$second" --restore-epoch "$DIR/saved"
  refuses sql 'INSERT INTO t VALUES (3, 0)' -c "$second"
  pass() { ndb-changes --definitions --from="$(ndb-apply -c "$second" --position)" | ndb-apply -c "$second"; }
  on 1 'INSERT INTO t VALUES (3, 0); DROP TRIGGER g; CREATE TRIGGER h BEFORE INSERT ON u FOR EACH ROW DO 0'
  pass
  [ "$(sql 'INSERT INTO t VALUES (4, 0); SELECT sum(n) FROM t' -c "$second" --format=tsv | tail -n 1)" = 1 ]
  refuses sql 'INSERT INTO u VALUES (1, 0)' -c "$second"
}

@test "the global read lock holds back the commits of other programs, also of an open transaction, and loses none" {
  on 1 'CREATE SEQUENCE s NOCACHE'
  open_shell
  open_session 1
  for pair in 'FLUSH TABLES WITH READ LOCK:UNLOCK TABLES' 'BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT:BACKUP STAGE END'; do
    on 1 'DELETE FROM t'
    tell 'BEGIN; INSERT INTO t VALUES (1, 0)' && hear
    [ "$(say "${pair%:*}")" = "" ]
    tell COMMIT
    import 2,0 3>&- &
    writers=($!)
    extension "INSERT INTO \"$DB.t\" VALUES (3, 0)" >/dev/null 3>&- &
    writers+=($!)
    run timeout 2 ndb-sql -e "INSERT INTO $DB.t VALUES (4, 0)"
    [ "$status" -eq 124 ]
    fails 2 'SET lock_wait_timeout = 0; DO nextval(s); SELECT nextval(s)' 1205
    [ "$(say "SELECT count(*) FROM t; ${pair#*:}")" = 0 ]
    hear
    [ "$SAID" = "" ]
    for writer in "${writers[@]}"; do wait "$writer"; done
    gives 2 'SELECT id FROM t ORDER BY id' '1;2;3'
  done
  [ "$(say 'SET ndb_share_read_lock = OFF; FLUSH TABLES WITH READ LOCK')" = "" ]
  sql 'DELETE FROM t'
}

@test "a session whose global read lock an operator has ended can no longer read the cluster's tables" {
  open_session 1
  [ "$(say 'FLUSH TABLES WITH READ LOCK')" = "" ]
  ndb-mgm kill "$(global_lock)"
  sql 'DELETE FROM t'
  is_fenced() { [[ $(say 'SELECT count(*) FROM t') == *'global read lock'* ]]; }
  until_true is_fenced
  [ "$(say 'UNLOCK TABLES; SELECT count(*) FROM t')" = 0 ]
}

@test "the global read lock ends with its server" {
  open_session 2
  [ "$(say 'FLUSH TABLES WITH READ LOCK')" = "" ]
  global_lock
  kill_server sql/2
  sql 'DELETE FROM t'
  start_again
}
