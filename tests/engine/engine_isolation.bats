#!/usr/bin/env bats
# The four isolation levels across two SQL servers: moments, range locks, deadlocks, waits, long and large transactions.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql --sql-servers=2 --set=DataMemory=512M; }
teardown_file() { stop_sql; }
setup() {
  cd "$BATS_TEST_TMPDIR" || return
  new_database
  on 1 "CREATE TABLE t (k INT PRIMARY KEY, v INT, u INT, body LONGTEXT, KEY (v), UNIQUE (u));
        INSERT INTO t SELECT 10 * seq, 10 * seq, 10 * seq, 'old' FROM seq_1_to_100; ANALYZE TABLE t" >/dev/null
  on 1 "SET GLOBAL innodb_snapshot_isolation = OFF"
  on 2 "SET GLOBAL innodb_snapshot_isolation = OFF"
  open_session 1
}
teardown() { close_session; }

says() {
  local got
  got=$(say "$1")
  # shellcheck disable=SC2053 # a pattern
  [[ $got == $2 ]] || { printf 'statement: %s\nexpected:  %s\ngot:       %s\n' "$1" "$2" "$got" && false; }
}
# Of the second server. It must not depend on the machine's speed, so the wait that passes has no limit.
waits() { fails 2 "SET innodb_lock_wait_timeout = 0; $1" 1205; }
passes() { on 2 "BEGIN; $1; ROLLBACK" >/dev/null; }
row() { echo "INSERT INTO t (k, v, u) VALUES ($1, ${2:-NULL}, ${3:-NULL})"; }
count_waits() { ndb-sql --format=tsv -e "SELECT sum(val) FROM ndbinfo.counters WHERE counter_name = 'LOCK_WAITS'" | tail -n 1; }
has_waited() { [ "$(count_waits)" -gt "$1" ]; }
# begin_all SERVER STATEMENTS: as `begin`, but it goes on after an error.
begin_all() {
  mariadb --no-defaults --socket="$(socket_of "$1")" --batch --skip-column-names --skip-print-query-on-error --force \
    --unbuffered "$DB" <<<"$2" >"$DIR/beside" 2>&1 3>&- &
  # shellcheck disable=SC2034 # for `outcome`
  BESIDE=$!
}
# begin_waiting SERVER STATEMENTS: the same, and returns when one of them waits for a lock.
begin_waiting() {
  local before
  before=$(count_waits)
  begin_all "$@"
  until_true has_waited "$before"
}

@test "REPEATABLE READ sees one moment under its own writes, and writes to the newest rows" {
  on 1 "UPDATE t SET body = repeat('a', 50000) WHERE k IN (20, 30)"
  says "BEGIN; SELECT v FROM t WHERE k = 10" 10
  on 2 "UPDATE t SET v = v + 1; UPDATE t SET body = repeat('b', 60000), u = -k WHERE k IN (20, 30); DELETE FROM t WHERE k = 40; $(row 5)"
  says "SELECT count(*), sum(v) FROM t; SELECT k FROM t WHERE u = 20; SELECT k FROM t WHERE v BETWEEN 31 AND 49" "100 50500;20;40"
  says "UPDATE t SET v = v + 100 WHERE k = 20; SELECT v, length(body) FROM t WHERE k IN (20, 30)" "121 60000;30 50000"
  says "SELECT v, length(body) FROM t WHERE k = 30 FOR UPDATE; SELECT v FROM t WHERE k = 30" "31 60000;30"
  says "$(row 6 0 -30)" "ERROR 1062 *'-30' for key 'u'"
  says "COMMIT; SELECT count(*), sum(v) FROM t" "100 50659"
}

@test "READ COMMITTED gives each statement a moment, and WITH CONSISTENT SNAPSHOT may write" {
  says "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; SELECT sum(v) FROM t" 50500
  on 2 "UPDATE t SET v = v + 1"
  says "SELECT sum(v) FROM t; COMMIT; START TRANSACTION WITH CONSISTENT SNAPSHOT" 50600
  on 2 "UPDATE t SET v = v + 1"
  says "$(row 1 1); SELECT sum(v) FROM t; COMMIT; SELECT sum(v) FROM t" "50601;50701"
}

@test "locking reads keep rows out of their ranges and absent keys, and no others" {
  says "BEGIN; SELECT count(*) FROM t WHERE v BETWEEN 95 AND 125 FOR UPDATE; SELECT k FROM t WHERE k = 7 FOR UPDATE" 3
  says "SELECT k FROM t WHERE u = 8 LOCK IN SHARE MODE; SELECT k FROM t WHERE k > 500 ORDER BY k LIMIT 2 FOR UPDATE" "510;520"
  for statement in "$(row 1 96)" "$(row 7)" "$(row 1 1 8)" "$(row 515)" "UPDATE t SET v = 125 WHERE k = 900" \
    "DELETE FROM t WHERE k = 110" "SELECT * FROM t WHERE u = 120 LOCK IN SHARE MODE" "UPDATE t SET body = ''"; do
    waits "$statement"
  done
  fails 2 "SELECT * FROM t WHERE v BETWEEN 121 AND 122 FOR UPDATE NOWAIT" 1205
  passes "$(row 1 94); $(row 8 126 7); $(row 521); UPDATE t SET v = 0 WHERE k = 530; SELECT * FROM t WHERE u = 8 LOCK IN SHARE MODE"
  gives 2 "SELECT k FROM t WHERE k BETWEEN 500 AND 530 FOR UPDATE SKIP LOCKED; SELECT count(*) FROM t" "500;530;100"
  says "ROLLBACK; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; DELETE FROM t WHERE v BETWEEN 95 AND 125 OR k = 7" ""
  passes "$(row 7 96)"
}

@test "SERIALIZABLE and the source of INSERT .. SELECT lock what they read" {
  on 1 "CREATE TABLE c LIKE t"
  says "BEGIN; INSERT INTO c SELECT * FROM t WHERE k < 35" ""
  waits "$(row 15)"
  waits "DELETE FROM t WHERE k = 20"
  says "COMMIT; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT count(*) FROM t WHERE body = 'new'" 0
  waits "$(row 5000)"
  passes "SELECT count(*) FROM t LOCK IN SHARE MODE"
  says "$(row 5000); COMMIT" ""
}

@test "a range waits for an uncommitted row, and lets its writer go on in any fragment" {
  says "BEGIN; $(row 1 501)" ""
  begin_waiting 2 "BEGIN; DELETE FROM t WHERE k = 1000; SELECT count(*) FROM t WHERE v BETWEEN 495 AND 555 FOR UPDATE; COMMIT"
  for k in 2 3 4 5 6 7 8 9; do says "$(row $k 50$k); UPDATE t SET body = 'new' WHERE k = 5$((k % 6))0" ""; done
  says "COMMIT" ""
  outcome
  [ "$OUTCOME" = 15 ]
}

@test "a deadlock has one victim, the transaction with the fewest changes" {
  says "BEGIN; UPDATE t SET v = 0 WHERE k IN (10, 30, 50)" ""
  begin_waiting 2 "BEGIN; UPDATE t SET v = 1 WHERE k = 20; UPDATE t SET v = 1 WHERE k = 10; SELECT @@in_transaction, v FROM t WHERE k = 20"
  says "UPDATE t SET v = 2 WHERE k = 20" ""
  outcome
  [[ $OUTCOME == "ERROR 1213 "*" 20" ]]
  says "COMMIT; SELECT v FROM t WHERE k <= 30" "0;2;0"
}

@test "a deadlock spares the transaction that has written MyISAM rows" {
  on 1 "CREATE TABLE journal (n INT) ENGINE=MyISAM"
  says "BEGIN; SELECT v FROM t WHERE k = 10 FOR UPDATE; INSERT INTO journal VALUES (1)" 10
  begin_waiting 2 "BEGIN; UPDATE t SET v = 0 WHERE k > 10; UPDATE t SET v = 0 WHERE k = 10;"
  says "SELECT v FROM t WHERE k = 20 FOR UPDATE; COMMIT" 20
  outcome
  [[ $OUTCOME == 'ERROR 1213 '* ]]
}

@test "a deadlock spares a statement that has copied or locked many rows" {
  on 1 "CREATE TABLE large (k INT PRIMARY KEY) SELECT seq k FROM seq_1_to_2000"
  for statement in "CREATE "{,TEMPORARY}" TABLE copy SELECT k FROM large UNION ALL SELECT k FROM t" \
    "DO (SELECT sum(k) FROM large), (SELECT sum(v) FROM t)"; do
    says "BEGIN; UPDATE t SET v = 0 WHERE k = 10" ''
    begin_waiting 2 "$statement; SELECT @@warning_count;"
    [[ $(say "DELETE FROM large WHERE k = 10") == 'ERROR 1213 '* ]]
    outcome
    [ "$OUTCOME" = 0 ]
  done
}

@test "a deadlock of named locks is found behind another waiter, on either server" {
  has_waiters() { gives "$1" "SELECT count(*) FROM information_schema.processlist WHERE state = 'User lock'" "$2"; }
  for server in 1 2; do
    says "SELECT get_lock('x', 60)" 1
    on "$server" "DO get_lock('x', 60)" 3>&- &
    first=$!
    until_true has_waiters "$server" 1
    begin_all "$server" "DO get_lock('y', 60); SELECT get_lock('x', 60);"
    until_true has_waiters "$server" 2
    answer=$(say "SELECT get_lock('y', 60); DO release_all_locks()")
    outcome
    wait "$first"
    [[ "$answer;$OUTCOME" == @('ERROR 1213 '*';1'|'1;ERROR 1213 '*) ]]
  done
}

@test "lock_wait_timeout does not limit a wait for a row, but NOWAIT and WAIT do" {
  says "BEGIN; SELECT v FROM t WHERE k = 10 FOR UPDATE" 10
  for setting in innodb_lock_wait_timeout ndb_lock_wait_timeout; do
    fails 2 "SET $setting = 80000, max_statement_time = 60; SELECT v FROM t WHERE k = 10 FOR UPDATE NOWAIT" 1205
  done
  begin_waiting 2 "SET lock_wait_timeout = 0, innodb_lock_wait_timeout = 600; SELECT v FROM t WHERE k = 10 FOR UPDATE;"
  fails 2 "SET innodb_lock_wait_timeout = 600, max_statement_time = 60; SELECT v FROM t WHERE k = 10 FOR UPDATE WAIT 1" 1205
  says COMMIT ''
  outcome
  [ "$OUTCOME" = 10 ]
}

@test "innodb_trx has one row for each open transaction, and shows who waits" {
  listed() {
    sleep 0.2 # InnoDB renews its own rows only after a pause
    gives 1 "SELECT trx_state, trx_rows_modified, trx_isolation_level, trx_query FROM information_schema.innodb_trx
             WHERE trx_mysql_thread_id != 0 AND trx_started > now() - INTERVAL 1 HOUR ORDER BY 1" "$1"
  }
  on 1 "CREATE TABLE here (n INT) ENGINE=InnoDB"
  says "SET ndb_allow_mixed_commits = ON; BEGIN; SELECT v FROM t WHERE k = 10" 10
  until_true listed 'RUNNING 0 REPEATABLE READ NULL'
  says "UPDATE t SET v = 0 WHERE k <= 20; INSERT INTO here VALUES (1)" ''
  begin_waiting 1 "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED; $(row 15);"
  until_true listed "LOCK WAIT 0 READ COMMITTED $(row 15);RUNNING 3 REPEATABLE READ NULL"
  gives 1 'SELECT count(*) FROM information_schema.innodb_trx' \
    "$(on 1 'SELECT count(trx_mysql_thread_id) FROM information_schema.innodb_trx')"
  says COMMIT ''
  outcome
  until_true listed ''
}

@test "innodb_snapshot_isolation gives error 1020 where InnoDB does" {
  "$BATS_TEST_DIRNAME/snapshot_conflicts.py" "$(socket_of 1)" "$(socket_of 2)" "$DB"
}

# bats test_tags=long
@test "innodb_snapshot_isolation does so at each level, and without shortcuts" {
  "$BATS_TEST_DIRNAME/snapshot_conflicts.py" "$(socket_of 1)" "$(socket_of 2)" "$DB" --all
}

@test "innodb_snapshot_isolation judges a row after the wait, and takes no trip for a row that was read" {
  for end in 'ROLLBACK:10' 'COMMIT:10;ERROR 1020 *'; do
    says "BEGIN; UPDATE t SET v = 11 WHERE k = 10" ''
    begin_waiting 2 "SET innodb_snapshot_isolation = ON; BEGIN; SELECT v FROM t WHERE k = 10; UPDATE t SET v = 9 WHERE k = 10;"
    says "${end%:*}" ''
    outcome
    # shellcheck disable=SC2053 # a pattern
    [[ $OUTCOME == ${end#*:} ]]
  done
  work="BEGIN; SELECT v FROM t WHERE k = 20; UPDATE t SET body = uuid() WHERE k = 20; COMMIT; UPDATE t SET v = v + 1 WHERE k < 90"
  [ "$(trips "SET innodb_snapshot_isolation = ON; $work")" -le "$(trips "SET innodb_snapshot_isolation = OFF; $work")" ]
}

@test "a statement that runs again after a deadlock inherits what its first run did" {
  on 1 'CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, n INT, r DOUBLE)'
  note="SET rand_seed1 = 3, rand_seed2 = 4, insert_id = 700; UPDATE t SET v = v + 1 WHERE k > 970;
        INSERT INTO notes (n, r) SELECT row_count(), rand() FROM seq_1_to_2 WHERE (SELECT v FROM t WHERE k = seq * 10) >= 0;
        DELETE FROM notes ORDER BY id RETURNING *"
  undisturbed=$(on 2 "$note" | tr '\t' ' ' | paste -sd ';')
  says "BEGIN; UPDATE t SET u = -u WHERE k BETWEEN 20 AND 500" ""
  begin_waiting 2 "$note"
  says "UPDATE t SET v = 2 WHERE k = 10; COMMIT" ""
  outcome
  [[ $OUTCOME == "$undisturbed" && $OUTCOME == '700 3 '* ]]
}

@test "a cycle of nine transactions on two servers has one victim" {
  cat >cycle.py <<'END'
import sys, threading, pymysql
from concurrent.futures import ThreadPoolExecutor
barrier = threading.Barrier(9)
def member(i):
    cursor = pymysql.connect(unix_socket=sys.argv[2 + i % 2], user="root", database=sys.argv[1]).cursor()
    cursor.execute(f"UPDATE t SET v = 0 WHERE k = {10 + 10 * i}")
    barrier.wait()
    try:
        cursor.execute(f"UPDATE t SET v = 1 WHERE k = {10 + 10 * ((i + 1) % 9)}")
    except pymysql.MySQLError as error:
        return error.args[0]
    return cursor.execute("COMMIT")
print(*filter(None, ThreadPoolExecutor(9).map(member, range(9))))
END
  [ "$(python3 cycle.py "$DB" "$(socket_of 1)" "$(socket_of 2)")" = 1213 ]
}

@test "a wait outlasts the nodes' timeout; its own timeout and KILL QUERY undo only the statement" {
  local id
  says "BEGIN; UPDATE t SET v = 0 WHERE k = 500" ""
  for statement in "UPDATE t SET body = 'new' WHERE k >= 400" "SELECT v FROM t WHERE k = 500 FOR UPDATE" "$(row 2), (500, 0, 0)"; do
    begin_all 2 "SET innodb_lock_wait_timeout = 1; BEGIN; $(row 1); $statement; SELECT count(*), max(body) FROM t; ROLLBACK"
    outcome
    [[ $OUTCOME == "ERROR 1205 "*";101 old" ]]
  done
  for first in "BEGIN; $(row 1)" "DO 1"; do
    begin_waiting 2 "$first; UPDATE t SET body = 'new' WHERE k = 500; SELECT count(*) - @@in_transaction FROM t"
    id=$(on 2 "SELECT id FROM information_schema.processlist WHERE info LIKE 'UPDATE%'")
    on 2 "KILL QUERY $id"
    outcome
    [[ $OUTCOME == "ERROR 1317 "*";100" ]]
  done
  begin_waiting 2 "BEGIN; $(row 1); UPDATE t SET v = v + 1 WHERE k = 500; COMMIT; SELECT v FROM t WHERE k = 500"
  says "DO SLEEP(2); COMMIT" ""
  outcome
  [ "$OUTCOME" = 1 ]
}

@test "ndb_isolation_levels = OFF reads the newest rows and locks no gaps" {
  says "SET ndb_isolation_levels = OFF; BEGIN; SELECT v FROM t WHERE k = 10; SELECT k FROM t WHERE k < 15 FOR UPDATE" "10;10"
  on 2 "$(row 5); UPDATE t SET v = 1 WHERE k = 20"
  says "SELECT k, v FROM t WHERE k <= 20; COMMIT" "5 NULL;10 10;20 1"
  says "START TRANSACTION WITH CONSISTENT SNAPSHOT; $(row 6)" "ERROR 1792 *"
}

@test "a snapshot that cannot read a table says why, and its transaction goes on" {
  on 1 "CREATE TABLE c (k INT PRIMARY KEY)"
  says "BEGIN; SELECT count(*) FROM t; $(row 1)" 100
  on 2 "TRUNCATE c"
  says "SELECT * FROM c" "ERROR 1412 *"
  says "COMMIT; SELECT count(*) FROM t" 101
}

@test "ndb-sql and the SQLite extension ask for the same levels" {
  local other sum="SELECT sum(v) FROM $DB.t;" level
  other="$(command -v ndb-sql) -e 'UPDATE $DB.t SET v = v + 1' >/dev/null"
  # Prints by how much the second sum of a transaction exceeds the first, and a later one the second.
  steps() { grep -E '^[0-9]{5}$' | awk 'NR > 1 { print $1 - last } { last = $1 }' | xargs; }
  for level in "REPEATABLE READ:0 100" "READ COMMITTED:100 0" "DEFAULT:0 100"; do
    [ "$(printf '%s\n' ".load $BIN/ndb_sqlite" "SELECT ndb_connect();" "SELECT ndb_isolation('${level%:*}');" "BEGIN;" \
      "${sum/$DB.t/\"$DB.t\"}" ".system $other" "${sum/$DB.t/\"$DB.t\"}" "COMMIT;" "${sum/$DB.t/\"$DB.t\"}" | sqlite3 | steps)" = "${level#*:}" ]
    rm -f answers
    [ "$({
      echo "SET TRANSACTION ISOLATION LEVEL ${level%:*}; BEGIN; $sum"
      until_true grep -qs '^[0-9]' answers
      sh -c "$other"
      echo "$sum COMMIT; $sum"
    } | ndb-sql --format=tsv >answers && steps <answers)" = "${level#*:}" ]
  done
  rm answers
  {
    echo "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT count(*) FROM $DB.t;"
    until_true grep -qs '^[0-9]' answers
    waits "$(row 1)" >&2 && echo "SELECT 'it waited';"
  } | ndb-sql --format=tsv >answers
  grep -qx 'it waited' answers
}

@test "a transaction larger than the redo log's share commits; one that does not fit changes nothing" {
  on 1 "CREATE TABLE w (k INT PRIMARY KEY, n INT, body VARBINARY(20000));
        INSERT INTO w SELECT seq, 0, repeat(md5(seq), 600) FROM seq_1_to_4500; UPDATE w SET n = n + 1"
  gives 2 "SELECT count(*), sum(n) FROM w" "4500 4500"
  fails 1 "INSERT INTO w SELECT 10000 + seq, 0, repeat('x', 19000) FROM seq_1_to_40000" 1114 DataMemory
  gives 2 "SELECT count(*), sum(n) FROM w; DROP TABLE w" "4500 4500"
}

@test "an idle snapshot survives the loss of its keeper, that node's return, a reorganisation, and the loss of its peer" {
  says "BEGIN; SELECT sum(v) FROM t" 50500
  local check="SELECT sum(v) FROM t; SELECT count(*) FROM t WHERE v <= 500; SELECT v FROM t WHERE k IN (10, 20, 30, 40)"
  on 2 "UPDATE t SET v = v + 1"
  until_voters 3
  kill_server ndb_1
  on 2 "UPDATE t SET v = v + 1"
  sleep 11 # a hold that nobody renews has expired
  says "$check" "50500;50;10;20;30;40"
  start_again
  on 2 "UPDATE t SET v = v + 1"
  says "$check" "50500;50;10;20;30;40"
  ndb-sandbox add --nodes=2 >&2 3>&-
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --table="$DB.t" --wait
  on 2 "UPDATE t SET v = v + 1"
  says "$check" "50500;50;10;20;30;40"
  until_voters 5
  kill_server ndb_2
  says "$check" "50500;50;10;20;30;40" # node 1 has inherited the old rows
  says "COMMIT; SELECT sum(v) FROM t" 50900
}

# in_order LEVEL FIRST BATCH LATER: the batch waits for the first statement's row, and holds none of the later ones'.
in_order() {
  local level="SET TRANSACTION ISOLATION LEVEL $1; BEGIN"
  says "$level; $2" ""
  begin_waiting 2 "$level; UPDATE t SET body = '' WHERE k = 10; $3; ROLLBACK"
  says "$4; ROLLBACK" ""
  outcome
  [[ $OUTCOME != *ERROR* ]] || { echo "$1: $3: $OUTCOME" && false; }
}

@test "a batch waits for its locks in the order of the statement" {
  on 1 "CREATE TABLE child (k INT PRIMARY KEY, u INT UNIQUE, parent INT, FOREIGN KEY (parent) REFERENCES t (k));
        CREATE TABLE list (k INT PRIMARY KEY); INSERT INTO list SELECT 10 * seq FROM seq_25_to_32"
  old=$(seq -s, 250 10 320)
  new=$(seq -s, -f '(%g)' 251 258)
  for level in "READ COMMITTED" "REPEATABLE READ"; do
    for batch in "SELECT k FROM t WHERE k IN ($old) FOR UPDATE" "SELECT k FROM t FORCE INDEX (u) WHERE u IN ($old) FOR UPDATE" \
      "SELECT k FROM t FORCE INDEX (v) WHERE v IN ($old) FOR UPDATE" "DELETE FROM t WHERE k BETWEEN 250 AND 320" \
      "SELECT t.v FROM list STRAIGHT_JOIN t USING (k) FOR UPDATE" "INSERT INTO child SELECT k, k, k FROM list" \
      "INSERT INTO t (k) VALUES (${old//,/),(}) ON DUPLICATE KEY UPDATE v = 0"; do
      in_order "$level" "UPDATE t SET body = '' WHERE k = 250" "$batch" "$(seq -s';' -f 'DELETE FROM t WHERE k = %g' 260 10 320)"
    done
  done
  in_order "$level" "DELETE FROM t WHERE k = 320" "DELETE FROM t WHERE k IN ($old) ORDER BY k DESC" "DELETE FROM t WHERE k = 250"
  later=$(seq -s';' -f 'INSERT INTO t (k) VALUES (%g)' 252 258)
  in_order "$level" "$(row 251)" "INSERT INTO t (k) VALUES $new" "$later"
  in_order "$level" "$(row 251)" "INSERT IGNORE INTO t (k) VALUES $new, (260)" "$later; DELETE FROM t WHERE k = 260"
  in_order "$level" "INSERT INTO child VALUES (1, 250, NULL)" "INSERT INTO child SELECT k, k, NULL FROM list" \
    "INSERT INTO child SELECT seq, 10 * seq, NULL FROM seq_26_to_32"
}

locked_rows() { comm -23 <(seq 10 10 1000 | sort) <(on 2 "SELECT k FROM t FOR UPDATE SKIP LOCKED" | sort) | sort -n | xargs; }

@test "READ COMMITTED unlocks the rows that a statement has not used, and no others" {
  on 1 "CREATE TABLE child (parent INT, FOREIGN KEY (parent) REFERENCES t (k))"
  for shortcuts in DEFAULT OFF; do
    says "SET ndb_shortcuts = $shortcuts; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN" ""
    says "SELECT k FROM t WHERE k = 10 FOR UPDATE; INSERT INTO child VALUES (20); UPDATE t SET v = 0 WHERE k = 30" 10
    says "UPDATE t SET v = v WHERE concat(k) = '40'; DELETE FROM t WHERE concat(k) = '50'" ""
    says "SELECT k FROM t WHERE u IN (60, 500, 510) AND concat(k) = '60' LOCK IN SHARE MODE" 60
    says "SELECT k FROM t WHERE concat(k) IN ('70', '1000') ORDER BY -v FOR UPDATE" "1000;70"
    says "SELECT k FROM t WHERE concat(k) = '800' ORDER BY k LIMIT 1 FOR UPDATE" 800
    says "UPDATE t SET u = 10 WHERE concat(k) = '80'" "ERROR 1062 *"
    [ "$(locked_rows)" = "10 20 30 40 50 60 70 80 800 1000" ]
    on 2 "SET innodb_lock_wait_timeout = 10; UPDATE t SET body = '$shortcuts' WHERE u = 500"
    says "SELECT body FROM t WHERE k = 500 FOR UPDATE" "$shortcuts"
    waits "DELETE FROM t WHERE k = 500"
    says ROLLBACK ""
  done
}

@test "reading the first row does not fetch all that the transaction has changed" {
  on 1 "CREATE TABLE queue (k INT PRIMARY KEY, n INT); INSERT INTO queue SELECT seq, 0 FROM seq_1_to_3000"
  reads=$(printf 'SELECT MIN(k) FROM queue; %.0s' {1..50})
  usual=$(trips "BEGIN; $reads ROLLBACK")
  for change in "UPDATE queue SET n = 1" "DELETE FROM queue WHERE k < 2990"; do
    taken=$(($(trips "BEGIN; $change; $reads ROLLBACK") - $(trips "BEGIN; $change; ROLLBACK")))
    ((taken <= 2 * usual)) || { echo "$change: $taken round trips instead of $usual" && false; }
  done
}

@test "without range locks, a read skips the transaction's deletes, and finds a row that appears among them" {
  on 1 "CREATE TABLE queue (k INT PRIMARY KEY); INSERT INTO queue SELECT 2 * seq FROM seq_1_to_3000"
  for read in "READ COMMITTED:LIMIT 1" "READ COMMITTED:DESC LIMIT 1 FOR UPDATE" "REPEATABLE READ:LIMIT 1 FOR UPDATE SKIP LOCKED"; do
    start="SET TRANSACTION ISOLATION LEVEL ${read%:*}; BEGIN"
    first="SELECT k FROM queue ORDER BY k ${read#*:}"
    reads=$(for _ in {1..50}; do echo "$first;"; done)
    change="DELETE FROM queue WHERE k IN ($(seq -s, 2 2 2998), $(seq -s, 3002 2 6000))"
    usual=$(trips "$start; $reads ROLLBACK")
    taken=$(($(trips "$start; $change; $reads ROLLBACK") - $(trips "$start; $change; ROLLBACK")))
    ((taken <= 5 * usual / 2)) || { echo "$read: $taken round trips instead of $usual" && false; }
    [[ $read == READ* ]] || continue
    says "$start; $change; $first; $first" "3000;3000"
    on 2 "INSERT INTO queue VALUES (1001), (5001)"
    says "$first; $first; ROLLBACK" "[15]001;[15]001"
    on 2 "DELETE FROM queue WHERE k IN (1001, 5001)"
  done
}

# locks_after ENGINE STATEMENTS: the rows that others can still lock exclusively, and those that they can share.
locks_after() {
  on 1 "CREATE OR REPLACE TABLE few (k INT PRIMARY KEY, u INT, n INT, UNIQUE (u)) ENGINE = $1;
        INSERT INTO few SELECT seq, seq, seq FROM seq_1_to_6"
  say "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; $2"
  on 1 "SELECT 'free', n FROM few FOR UPDATE SKIP LOCKED; SELECT 'shared', n FROM few LOCK IN SHARE MODE SKIP LOCKED"
  say ROLLBACK
}

@test "READ COMMITTED leaves InnoDB's locks after an upgrade, a join buffer and INSERT IGNORE" {
  for statements in "SELECT n FROM few WHERE k IN (2, 3) LOCK IN SHARE MODE; DELETE FROM few WHERE concat(n) = '3'" \
    "SELECT n FROM seq_1_to_2 STRAIGHT_JOIN few ON concat(n) = concat(seq) FOR UPDATE" \
    "INSERT IGNORE INTO few VALUES (2, 20, 0)" "INSERT IGNORE INTO few VALUES (20, 2, 0)" \
    "INSERT IGNORE INTO few VALUES (2, 20, 0), (4, 40, 0), (5, 50, 0)"; do
    locks_after InnoDB "$statements" >theirs
    locks_after NDB "$statements" >ours
    diff theirs ours || { echo "$statements" && false; }
  done
}

@test "INSERT IGNORE keeps its duplicate from being deleted, but not from being ignored by others" {
  for values in "(10, NULL)" "(1, 10)"; do
    says "BEGIN; INSERT IGNORE INTO t (k, u) VALUES $values" ""
    waits "DELETE FROM t WHERE k = 10"
    passes "INSERT IGNORE INTO t (k, u) VALUES ${values/(1,/(2,}"
    says ROLLBACK ""
  done
}

@test "at READ COMMITTED, transactions that each lock and move the first row of an index do not deadlock" {
  on 1 'CREATE TABLE agents (id INT PRIMARY KEY, tickets INT, KEY (tickets)); INSERT INTO agents SELECT seq, 0 FROM seq_1_to_5'
  work=$(for _ in {1..12}; do
    echo 'BEGIN; SELECT id INTO @id FROM agents FORCE INDEX (tickets) ORDER BY tickets LIMIT 1 FOR UPDATE;
          UPDATE agents SET tickets = tickets + 1 WHERE id = @id; COMMIT;'
  done)
  workers=()
  for _ in {1..6}; do
    on 1 "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED; $work" 3>&- &
    workers+=($!)
  done
  for worker in "${workers[@]}"; do wait "$worker"; done
  gives 1 'SELECT sum(tickets) FROM agents' 72
}

@test "when ROLLBACK returns, its locks are gone" {
  on 1 'CREATE TABLE jobs (id INT PRIMARY KEY, queue INT, n INT, KEY (queue)); INSERT INTO jobs SELECT seq, seq % 10, 0 FROM seq_1_to_200'
  for _ in {1..500}; do
    echo 'BEGIN; UPDATE jobs SET n = n + 1 WHERE queue = 3; ROLLBACK; SELECT count(*) FROM jobs WHERE queue = 3 FOR UPDATE SKIP LOCKED;'
  done >"$BATS_TEST_TMPDIR/rounds.sql"
  [ "$(on 1 "source $BATS_TEST_TMPDIR/rounds.sql" | sort -u)" = 20 ]
}
