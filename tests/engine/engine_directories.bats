#!/usr/bin/env bats
# The directories that a reorganisation gives to ordered indexes, and the locks that use them. The tables have twelve fragments.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql --sql-servers=1 --nodes=6 --set='ThreadConfig=ldm={count=2}'; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() {
  stop_traffic
  close_session
  [ ! -d "$DIR/second" ] || ndb-sandbox destroy --dir="$DIR/second"
}

# Each of the values 10, 20 .. 2000 has two rows.
COLUMNS_OF_T="id INT PRIMARY KEY, v INT, n INT DEFAULT 0, KEY v (v)"
FILL="INSERT INTO t (id, v) SELECT seq, (seq + 1) DIV 2 * 10 FROM seq_1_to_400"

sql() { ndb-sql --database="$DB" --format=tsv -e "$1"; }
# look_up TABLE COLUMN [CLIENT..]: often enough for a directory.
look_up() {
  local client=("${@:3}")
  [ $# -gt 2 ] || client=(on 1)
  "${client[@]}" "$(seq -f "SELECT id FROM $1 WHERE $2 = %g;" 1100)" >/dev/null
}
spread() { ndb-reorg start --table="$DB.t" --wait; }
with_directory() {
  on 1 "CREATE TABLE t ($COLUMNS_OF_T); $FILL"
  look_up t v
  spread
}
planned() { ndb-reorg plan --table="$DB.t" --format=json "$@" | jq -r '[.directories[] | "\(.change) \(.index)"] | join(",")'; }
requests() { sql "SELECT sum(tot_key_reads + tot_frag_scans) FROM ndbinfo.operations_per_fragment" | tail -n 1; }
# asks few|all STATEMENTS [CLIENT..]: the reads and locks that fragments get, for each of the values 10 to 500 of %g.
asks() {
  local before asked client=("${@:3}")
  [ $# -gt 2 ] || client=(on 1)
  before=$(requests)
  "${client[@]}" "$(seq -f "$2;" 10 10 500)" >/dev/null
  asked=$((($(requests) - before) / 50))
  [[ $1 == few && $asked -lt 12 || $1 == all && $asked -ge 12 ]] || { echo "$2 takes $asked requests" && false; }
}
finds_all() {
  diff <(on 1 "SELECT v, id FROM t IGNORE INDEX (v) ORDER BY v, id") \
    <(on 1 "$(seq -f 'SELECT v, id FROM t WHERE v = %g ORDER BY id;' 10 10 2000)")
  asks few "SELECT * FROM t WHERE v = %g"
}
waits_for_lock() {
  until_true gives 1 "SELECT sum(ex_req - ex_imm_ok - ex_wait_ok - ex_wait_fail) FROM ndbinfo.locks_per_fragment" 1 >/dev/null
}

@test "growth gives an index a directory, and a shrink takes it away; a restore does without" {
  ndb-sandbox start --dir="$DIR/second" --nodes=2 --set='ThreadConfig=ldm={count=2}' 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/second")"
  ndb-sql -e "CREATE DATABASE $DB"
  sql "CREATE TABLE t (id INT PRIMARY KEY, v INT, w INT, INDEX v (v), INDEX w (w));
       WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 400) INSERT INTO t SELECT i, 10 * i, i FROM s"
  before=$(sql "SHOW CREATE TABLE t; SELECT * FROM t ORDER BY id")
  look_up t v sql
  [ "$(planned)" = "" ]
  ndb-sandbox add --dir="$DIR/second" --nodes=4 3>&-
  ndb-nodegroup create --nodes=3,4
  ndb-nodegroup create --nodes=5,6
  run ndb-reorg plan --all
  [[ $output =~ $DB.t\ +v\ +add\ +1,1..\ +0\ + && $output != *NDB_INDEX* ]]
  run ndb-reorg start --all --wait
  [[ $status -eq 0 && $output == *"index 'v' of table '$DB.t' gets a directory"* ]]
  [[ $(ndb-reorg start --all) == "nothing to do"* ]]
  asks few "SELECT * FROM t WHERE v = %g" sql
  asks few "UPDATE t SET w = w WHERE v = %g" sql
  asks all "SELECT * FROM t WHERE w = %g" sql
  [ "$(sql "SHOW CREATE TABLE t; SELECT * FROM t ORDER BY id")" = "$before" ]
  [ "$(ndb-changes --definitions --from=oldest --table="$DB.t" | grep -ci global)" = 0 ]
  ndb-mgm backup start --wait --to="$DIR/backups"

  [ "$(planned --drain=2)" = "remove v" ]
  ndb-reorg start --all --drain=2 --wait
  [ "$(ndb-reorg plan --all --format=tsv | grep -c '\$')" = 0 ]
  sql "DROP TABLE t"
  ndb-restore "$DIR/backups" --include-databases="$DB"
  [ "$(sql "SHOW CREATE TABLE t; SELECT * FROM t ORDER BY id")" = "$before" ]
  run ndb-reorg plan --all
  [[ $output == *"the nodes have counted no look-ups"* ]]
}

@test "an index gets no directory that would not pay, or that its comment forbids" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, good INT, few INT, skewed INT, busy INT, barred INT, unused INT, KEY (good), KEY (few),
          KEY (skewed), KEY (busy), KEY (barred) COMMENT 'NDB_INDEX=LOCAL', KEY (unused));
        INSERT INTO t SELECT seq, seq, seq % 60, if(seq % 2, seq, -1), seq, seq, seq FROM seq_1_to_3000"
  for column in good skewed busy barred; do look_up t "$column"; done
  on 1 "$(seq -f 'SELECT id FROM t FORCE INDEX (few) WHERE few = %g %% 60;' 1100); UPDATE t SET busy = -busy" >/dev/null
  [ "$(planned)" = "add good" ]
  spread
  on 1 "UPDATE t SET good = -good WHERE id = 1"
  has_lost_its_worth() { on 1 "UPDATE t SET good = -good" && [[ $(planned) == *"remove good"* ]]; }
  until_true has_lost_its_worth
  spread
  asks all "SELECT * FROM t WHERE good = %g"
}

@test "locking reads, UPDATE, DELETE and foreign keys ask few fragments" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY) SELECT seq * 10 id FROM seq_1_to_200;
        CREATE TABLE t ($COLUMNS_OF_T, FOREIGN KEY (v) REFERENCES p (id) ON DELETE CASCADE); $FILL"
  asks all "SELECT * FROM t WHERE v = %g FOR UPDATE"
  on 1 "$(seq -f "UPDATE t SET n = 1 WHERE v = %g;" 1100)"
  spread
  for level in 'READ COMMITTED' 'REPEATABLE READ' SERIALIZABLE; do
    for statement in "SELECT * FROM t WHERE v = %g FOR UPDATE" "SELECT * FROM t WHERE v = -%g LOCK IN SHARE MODE" \
      "UPDATE t SET n = n + 1 WHERE v = %g" "DELETE FROM t WHERE v = %g" "SELECT * FROM t WHERE v IN (%g, 1) FOR UPDATE" \
      "DELETE FROM p WHERE id = %g"; do
      asks few "SET innodb_snapshot_isolation = OFF; SET TRANSACTION ISOLATION LEVEL $level; BEGIN; $statement; ROLLBACK"
    done
  done
  asks all "SELECT * FROM t WHERE v BETWEEN %g AND 600 FOR UPDATE"
  on 1 "DELETE FROM p WHERE id <= 1000"
  gives 1 "SELECT count(*), min(v) FROM t" "200 1010"
}

# The tables p and t, and the same in InnoDB as ip and it.
twins() {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY) SELECT seq * 5 id FROM seq_1_to_400;
        CREATE TABLE t ($COLUMNS_OF_T, FOREIGN KEY (v) REFERENCES p (id) ON DELETE CASCADE ON UPDATE SET NULL); $FILL;
        CREATE TABLE ip (id INT PRIMARY KEY) ENGINE = InnoDB SELECT seq * 5 id FROM seq_1_to_400;
        CREATE TABLE it ($COLUMNS_OF_T, FOREIGN KEY (v) REFERENCES ip (id) ON DELETE CASCADE ON UPDATE SET NULL) ENGINE = InnoDB;
        ${FILL/INTO t/INTO it}"
  look_up t v
  spread
}

@test "locks through a directory give InnoDB's answers" {
  twins
  reads="SELECT * FROM @t WHERE v = 50 ORDER BY id FOR UPDATE; SELECT id FROM @t WHERE v = 50 ORDER BY id DESC LIMIT 1 FOR UPDATE;
    SELECT * FROM @t WHERE v IN (50, 55, 60, 70) AND n < 2 ORDER BY id LOCK IN SHARE MODE; SELECT count(*) FROM @t WHERE v <=> NULL FOR UPDATE;
    SELECT p.id, t.id FROM @p p LEFT JOIN @t t FORCE INDEX (v) ON t.v = p.id WHERE p.id < 100 ORDER BY 1, 2 FOR UPDATE"
  for level in 'READ UNCOMMITTED' 'READ COMMITTED' 'REPEATABLE READ' SERIALIZABLE; do
    script="SET TRANSACTION ISOLATION LEVEL $level; BEGIN; $reads; UPDATE @t SET n = n + 1 WHERE v = 50; SELECT row_count(); $reads;
      UPDATE @t SET v = 50 WHERE v = 60 AND id % 2; INSERT INTO @t VALUES (1000, 50, 0), (1001, 55, 0); $reads; SAVEPOINT s;
      DELETE FROM @t WHERE v = 50; SELECT row_count(); $reads; ROLLBACK TO s; UPDATE @t SET id = id + 2000, n = n + 1 WHERE v = 50;
      $reads; DELETE FROM @p WHERE id IN (55, 60, 70); UPDATE @p SET id = 51 WHERE id = 50; $reads; ROLLBACK"
    diff <(on 1 "${script//@/i}") <(on 1 "${script//@/}")
  done
}

# InnoDB also locks the gaps beside a value, so the other statements keep away from those.
@test "the same statements wait as in InnoDB" {
  twins
  open_session 1
  others="SELECT id FROM @t WHERE v = 50 ORDER BY id FOR UPDATE; SELECT id FROM @t WHERE v = 50 ORDER BY id LOCK IN SHARE MODE;
    SELECT id FROM @t WHERE v IN (50, 900) ORDER BY id FOR UPDATE; SELECT id FROM @t WHERE v = 900 ORDER BY id FOR UPDATE;
    UPDATE @t SET n = 1 WHERE id = 9; UPDATE @t SET v = 50 WHERE id = 300; INSERT INTO @t VALUES (2000, 50, 0);
    INSERT INTO @t VALUES (2000, 900, 0); DELETE FROM @t WHERE v = 50; DELETE FROM @p WHERE id = 50; DELETE FROM @p WHERE id = 900;"
  outcomes() {
    say "SET TRANSACTION ISOLATION LEVEL $level; BEGIN; ${holder//@/$1}"
    on 1 "SET innodb_lock_wait_timeout = 0; SET SESSION TRANSACTION ISOLATION LEVEL $level; SET autocommit = 0;
          $(sed "s/@/$1/g; s/;/; SELECT '-'; ROLLBACK;/g" <<<"$others")" --force --unbuffered --skip-print-query-on-error 2>&1 |
      sed -E 's/^(ERROR [0-9]+) .*/\1/'
    say ROLLBACK
  }
  for level in 'READ COMMITTED' 'REPEATABLE READ'; do
    for holder in "SELECT id FROM @t WHERE v = 50 ORDER BY id FOR UPDATE" "SELECT n FROM @t WHERE v = 50 LOCK IN SHARE MODE" \
      "UPDATE @t SET n = 5 WHERE v IN (50, 200)" "DELETE FROM @t WHERE v = 50" "UPDATE @t SET n = 5 WHERE id = 9" \
      "UPDATE @t SET v = 300 WHERE id = 10" "INSERT INTO @t VALUES (1000, 50, 0)"; do
      outcomes i >"$DIR/innodb"
      outcomes '' >"$DIR/ndb"
      grep -q 'ERROR 1205' "$DIR/ndb"
      diff "$DIR/innodb" "$DIR/ndb" || { echo "$level: $holder" && false; }
    done
  done
}

@test "a directory brings no deadlock to a writer that comes from the primary key, or to a lock before an insert" {
  with_directory
  open_session 1
  on 1 "DELETE FROM t WHERE id = 12"
  for row in 10 11; do
    [ "$(say "BEGIN; UPDATE t SET n = 1 WHERE id = $row")" = "" ]
    begin 1 "SELECT count(*) FROM t WHERE v = $(((row + 1) / 2 * 10)) FOR UPDATE"
    waits_for_lock
    [ "$(say "UPDATE t SET v = 70 WHERE id = $row; COMMIT")" = "" ]
    outcome
    [ "$OUTCOME" = $((11 - row)) ]
  done

  [ "$(say "BEGIN; SELECT id FROM t WHERE v = 55 FOR UPDATE")" = "" ]
  begin 1 "BEGIN; SELECT id FROM t WHERE v = 55 FOR UPDATE; INSERT INTO t VALUES (1001, 55, 0); COMMIT"
  waits_for_lock
  [ "$(say "INSERT INTO t VALUES (1000, 55, 0); COMMIT")" = "" ]
  outcome
  [ "$OUTCOME" = 1000 ]

  [ "$(say "BEGIN; UPDATE t SET n = 2 WHERE v = 100")" = "" ]
  begin 1 "INSERT INTO t VALUES (1002, 100, 0)"
  waits_for_lock
  [ "$(say "UPDATE t SET n = 4 WHERE v = 100 AND id > 3; SELECT max(id) FROM t WHERE v = 100 FOR UPDATE")" = 20 ]
  [ "$(say "UPDATE t SET n = 3 WHERE v = 100; DELETE FROM t WHERE v = 100; SELECT row_count(); COMMIT")" = 2 ]
  outcome
  [ "$OUTCOME" = "" ]
}

@test "transactions that lock one value take turns, whether it has rows or not" {
  with_directory
  toggle="BEGIN; SET @id = (SELECT id FROM t WHERE v = 55 FOR UPDATE); DELETE FROM t WHERE id = @id;
          INSERT INTO t SELECT %g, 55, 0 FROM dual WHERE @id IS NULL; COMMIT;"
  sessions=()
  for first in 1000 2000 3000 4000; do
    on 1 "$(seq -f "$toggle" "$first" $((first + 39)))" 3>&- &
    sessions+=($!)
  done
  for session in "${sessions[@]}"; do wait "$session"; done
  gives 1 "SELECT count(*) FROM t WHERE v = 55" 0
}

@test "a table lock waits for a transaction that has locked only a value without rows" {
  with_directory
  on 1 "CREATE TABLE other (id INT PRIMARY KEY)"
  exec {HOLDER}> >(exec ndb-sql --database="$DB" >"$DIR/holder" 2>&1 3>&-)
  echo "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT id FROM other WHERE id = 1;
        SELECT id FROM t WHERE v = 55; SELECT 'holding';" >&"$HOLDER"
  until_true grep -qs holding "$DIR/holder"
  run on 1 "SET lock_wait_timeout = 1, innodb_lock_wait_timeout = 1; LOCK TABLES t WRITE"
  echo "ROLLBACK;" >&"$HOLDER"
  exec {HOLDER}>&-
  [[ $output == *'ERROR 1205'* ]]
}

@test "the job waits for older writers and lockers, aborts none, and leaves older snapshots alone" {
  on 1 "CREATE TABLE t ($COLUMNS_OF_T); $FILL"
  ndb-config set --live DrainTimeout=100
  look_up t v
  open_session 1
  [ "$(say "BEGIN; SELECT count(*) FROM t WHERE v = 50; INSERT INTO t VALUES (1000, 50, 0)")" = 2 ]
  ndb-reorg start --table="$DB.t"
  run ndb-reorg wait --timeout=2
  [ "$status" -eq 7 ]
  on 1 "SET lock_wait_timeout = 0; INSERT INTO t VALUES (1001, 50, 0)"
  [ "$(say "COMMIT; BEGIN; SELECT count(*) FROM t WHERE v = 50")" = 4 ]
  ndb-reorg wait
  on 1 "DELETE FROM t WHERE id = 1001"
  [ "$(say "SELECT count(*) FROM t WHERE v = 50; COMMIT")" = 4 ]
  finds_all

  [ "$(say "BEGIN; SELECT id FROM t WHERE v = 55 FOR UPDATE")" = "" ]
  has_lost_its_worth() { on 1 "UPDATE t SET v = -v WHERE id <= 400; UPDATE t SET v = -v WHERE id <= 400" && [ "$(planned)" = "remove v" ]; }
  until_true has_lost_its_worth
  ndb-reorg start --table="$DB.t"
  run ndb-reorg wait --timeout=2
  [ "$status" -eq 7 ]
  fails 1 "SET innodb_lock_wait_timeout = 0; INSERT INTO t VALUES (1002, 55, 0)" 1205
  [ "$(say "INSERT INTO t VALUES (1003, 55, 0); COMMIT")" = "" ]
  ndb-reorg wait
  asks all "SELECT * FROM t WHERE v = %g"
  ndb-config set --live DrainTimeout=600000
}

@test "a directory comes and goes beside transactions, and none fails" {
  on 1 "CREATE TABLE t ($COLUMNS_OF_T); $FILL"
  TRAFFIC=()
  # changes FIRST: within the values from there on, so that no two clients meet.
  changes() {
    for _ in {1..20}; do
      v=$(($1 + RANDOM % 50 * 10))
      echo "BEGIN; UPDATE t SET n = n + 1 WHERE v = $v; UPDATE t SET v = v + 1 WHERE v = $v; UPDATE t SET v = v - 1 WHERE v = $v + 1;" \
        "COMMIT; SELECT 1//"
    done
  }
  for _ in 1 2 3; do look_up t v; done
  traffic first 1 changes 10
  traffic second 1 changes 1010
  spread
  traffic_goes_on
  [ "$(planned --drain=2)" = "remove v" ]
  ndb-reorg start --table="$DB.t" --drain=2 --wait
  traffic_goes_on
  stop_traffic
  wait "${TRAFFIC[@]}"
  cat "$DIR/$DB".{first,second}.err | diff /dev/null -
  gives 1 "SELECT sum(n), sum(v % 10) FROM t" "$((2 * $(cat "$DIR/$DB".{first,second}.out | wc -l))) 0"
}

@test "a directory is no part of the definition, and follows its table" {
  on 1 "CREATE TABLE t ($COLUMNS_OF_T, c INT(3) CHECK (c > 0)); $FILL"
  before=$(on 1 "SHOW CREATE TABLE t")
  look_up t v
  spread
  [ "$(on 1 "FLUSH TABLES; SHOW CREATE TABLE t")" = "$before" ]
  for change in "ALTER TABLE t ADD w INT, ALGORITHM = INSTANT" "ALTER TABLE t RENAME COLUMN id TO k; ALTER TABLE t CHANGE k id INT" \
    "RENAME TABLE t TO u, u TO t" "TRUNCATE t; $FILL" "ALTER TABLE t MODIFY id BIGINT" "ALTER TABLE t ADD KEY (n)" \
    "ALTER TABLE t DROP KEY v, ADD KEY v (v) COMMENT 'NDB_INDEX=GLOBAL'"; do
    on 1 "$change; UPDATE t SET v = 2010 - v WHERE id > 100"
    finds_all || { echo "after $change" && false; }
  done
  on 1 "DROP TABLE t"
  with_directory
  on 1 "ALTER TABLE t DROP KEY v, ADD KEY v (v) COMMENT 'NDB_INDEX=LOCAL'"
  asks all "SELECT * FROM t WHERE v = %g"
}
