#!/usr/bin/env bats
# ENGINE=NDB when its own code fails: allocations throw, and checks fail (tests/process/no_memory.cc).
load ../cli/cluster
load engine

setup_file() {
  start_sql --sql-servers=1
  LD_PRELOAD=$BIN/tests/ndb_no_memory.so NDB_NO_MEMORY=$DIR/fault ndb-sandbox add --sql-servers=1 >&2
  eval "$(ndb-sandbox env)"
}
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT, name VARCHAR(20000) CHARACTER SET latin1, body LONGTEXT, KEY (n));
        INSERT INTO t (id, n) SELECT seq, 10 FROM seq_1_to_10"
  SERVER=$(cat "$DIR/box/sql/2.pid")
}
teardown() {
  close_session
  rm -f "$DIR/fault"
}

serves() { timeout 120 mariadb --no-defaults --socket="$(socket_of 2)" "$DB" -e "SELECT count(*) FROM t" >/dev/null 2>&1; }

# If it has ended, its log says where.
server_lives() {
  if [ "$(on 2 "SELECT 1")" = 1 ] && kill -0 "$SERVER"; then return; fi
  until_true test ! -e "/proc/$SERVER/fd/0" || true
  tail -n 100 "$DIR/box/sql/2.log" && false
}

@test "an exception and a failed check each cost their session its transaction" {
  open_session 2
  for fault in "new 1 1000000:bad_alloc:body = repeat('x', 2000000)" "realloc 1 16000:check failed:name = repeat('x', 9000)"; do
    IFS=: read -r allocation message change <<<"$fault"
    [ "$(say "BEGIN; UPDATE t SET n = 0 WHERE id = 1")" = "" ]
    echo "$allocation" >"$DIR/fault"
    [[ $(say "UPDATE t SET $change, n = 0 WHERE id = 2") == "ERROR 1296 "*"$message"* ]]
    server_lives
    grep -q "NDB: internal error: .*$message" "$DIR/box/sql/2.log"
    [ "$(say "SELECT @@in_transaction")" = 0 ]
    gives 1 "SELECT sum(n) FROM t FOR UPDATE" 100
    until_true serves
    [ "$(say "UPDATE t SET name = 'short' WHERE id = 2; UPDATE t SET $change WHERE id = 2")" = "" ]
  done
}

# sweep STEP STATEMENTS: they run again and again, and one allocation after the other fails, until they need no more.
sweep() {
  local count=1
  for _ in {1..3000}; do
    echo "${KIND:-new} $count 0" >"$DIR/fault"
    timeout 120 mariadb --no-defaults --socket="$(socket_of 2)" "$DB" -e "$2" >"$DIR/answer" 2>&1 || [ $? != 124 ]
    if rm "$DIR/fault" 2>/dev/null; then break; fi
    server_lives
    until_true serves
    count=$((count + 1 + count / $1))
  done
  [ "$count" -gt 1 ]
}

sweep_all() {
  local transfer="BEGIN; UPDATE t SET n = n - 1 WHERE id = 1; SAVEPOINT s; UPDATE t SET n = n + 1 WHERE id > 9; COMMIT"
  sweep "$1" "$transfer"
  KIND=realloc sweep "$1" "$transfer"
  sweep "$1" "REPLACE INTO t VALUES (5, 10, 'a', repeat('x', 50000)); SELECT length(body) FROM t WHERE n = 10 OR id IN (1, 2)"
  gives 1 "SELECT count(*), sum(n) FROM t FOR UPDATE" "10 100"
  gives 2 "$transfer; SELECT count(*), sum(n) FROM t" "10 100"
}

# bats test_tags=long
@test "whichever allocation fails, the server goes on, and transactions stay whole" {
  sweep_all 40
  sweep 6 "CREATE OR REPLACE TABLE u (id SERIAL, n INT); INSERT INTO u (n) VALUES (1); ALTER TABLE u ADD CHECK (n > 0)"
  sweep 6 "START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT * FROM t; COMMIT; SHOW TABLE STATUS; SHOW STATUS LIKE 'Ndb%';
           SELECT * FROM ndbinfo.nodes; CREATE DATABASE IF NOT EXISTS other; DROP DATABASE other"
}

@test "the guard covers each call of the handler that has a body of its own" {
  # These only compute from what they are given, or free memory.
  harmless='table_flags|index_flags|index_type|store_lock|is_fatal_error|get_error_message|[a-z_]*_cost'
  harmless+='|restore_auto_increment|takes_batches|get_row_type'
  harmless+='|referenced_by_foreign_key' # noexcept
  calls() { tr '\n' ' ' <"$BATS_TEST_DIRNAME/../../mariadb/$1" | grep -oP "\\w+(?=\\([^;{}]*\\)[a-z ]* override$2)" | sort; }
  [ "$(calls ha_ndb.h ';' | wc -l)" -gt 40 ]
  [ "$(comm -23 <(calls ha_ndb.h ';') <(calls guarded_handler.h ' ') | grep -vxE "$harmless")" = "" ]
}
