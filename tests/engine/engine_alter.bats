#!/usr/bin/env bats
# ENGINE=NDB under the alterations that have to look at the rows, and the statements of other servers beside them.
load ../cli/cluster
load engine
load engine_beside

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

@test "a new CHECK constraint tests the rows, and then holds on every server" {
  like myisam <<'END'
CREATE TABLE t (id INT PRIMARY KEY, n INT, body TEXT, twice INT AS (2 * n));
INSERT INTO t (id, n, body) SELECT seq, seq - 1, repeat('x', seq * 200) FROM seq_1_to_200;
ALTER TABLE t ADD CONSTRAINT positive CHECK (n > 0);
ALTER TABLE t ADD CHECK (length(body) < 40000);
ALTER TABLE t ADD CHECK (twice < 398);
ALTER TABLE t ADD size INT NOT NULL DEFAULT 0 CHECK (size > 0);
ALTER TABLE t ADD size INT NOT NULL DEFAULT 198 CHECK (size >= n);
ALTER TABLE t ADD size INT NOT NULL DEFAULT 1 CHECK (size > 0);
ALTER TABLE t MODIFY size INT NOT NULL DEFAULT 1 CHECK (size > 1);
ALTER TABLE t CHANGE size width INT NOT NULL DEFAULT 1 CHECK (width > 0);
ALTER TABLE t ADD CONSTRAINT whole CHECK (n >= 0), MODIFY n BIGINT, ADD INDEX (n);
ALTER TABLE t RENAME COLUMN n TO m;
SET STATEMENT check_constraint_checks = OFF FOR ALTER TABLE t ADD CONSTRAINT later CHECK (id > 1);
SELECT constraint_name FROM information_schema.check_constraints WHERE constraint_schema = database() ORDER BY 1;
SELECT count(*), sum(m), sum(length(body)) FROM t;
END
  fails 2 "INSERT INTO t (id, m) VALUES (300, -1)" 4025 whole
  fails 1 "ALTER TABLE t ADD CHECK (id > 0), DROP body" 4025 later # a copy tests every constraint
  on 1 "ALTER TABLE t ADD CHECK (id > 0), DROP body, DROP CONSTRAINT later"
}

@test "a row of an open transaction on another server that breaks the new rule fails the alteration" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n DECIMAL(5,2)); INSERT INTO t VALUES (1, 1)"
  before=$(on 1 "SHOW CREATE TABLE t")
  open_session 2
  for change in "4025 ADD CHECK (n > 0), ADD other INT" "1264 MODIFY n DECIMAL(5,2) UNSIGNED" \
    "1526 PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (2))"; do
    [ "$(say "BEGIN; INSERT INTO t VALUES (2, -2)")" = "" ]
    begin 1 "ALTER TABLE t ${change#* }"
    until_waiting 1
    [ "$(say COMMIT)" = "" ]
    outcome
    [[ $OUTCOME == "ERROR ${change%% *} "* ]]
    [ "$(on 2 "SHOW CREATE TABLE t")" = "$before" ]
    gives 1 "SELECT * FROM t; DELETE FROM t WHERE id = 2" "1 1.00;2 -2.00"
  done
}

@test "cascades and new columns widen rows that had just fitted" {
  like InnoDB <<END
    CREATE TABLE p (k VARCHAR(50) KEY);
    CREATE TABLE c (id INT KEY, k VARCHAR(50) REFERENCES p (k) ON UPDATE CASCADE ON DELETE CASCADE, b TEXT, KEY (b(9)));
    CREATE TABLE moved (id INT, k VARCHAR(50) REFERENCES p (k) ON UPDATE CASCADE ON DELETE CASCADE, b TEXT, PRIMARY KEY (k, id));
    INSERT p VALUES ('ann');
    INSERT c SELECT seq, 'ann', repeat('x', seq) FROM seq_29950_to_30005;
    INSERT moved SELECT * FROM c;
    UPDATE p SET k = 'annabella';
    UPDATE p SET k = repeat(k, 3);
    SELECT id, k, md5(c.b), md5(moved.b) FROM c JOIN moved USING (id, k) WHERE c.b LIKE 'xx%' ORDER BY id;
    DELETE FROM p;
    SELECT count(*) FROM moved;
    CREATE TABLE t (id INT KEY, a VARCHAR(7400)) SELECT 1 id, repeat(_utf8mb4 X'F09F9880', 7400) a;
    CREATE TABLE u SELECT * FROM t;
    ALTER TABLE t ADD b CHAR(200) NOT NULL;
    ALTER TABLE u ADD b VARCHAR(500) DEFAULT '$(printf 'q%.0s' {1..500})';
    SELECT md5(t.a), md5(u.a), t.b, u.b FROM t, u;
END
}

@test "fractions become unsigned or narrower" {
  like myisam <<'END'
CREATE TABLE t (id INT PRIMARY KEY, d DECIMAL(6,2), f FLOAT, e DOUBLE, UNIQUE (e));
INSERT INTO t VALUES (1, 1.25, 1.256, 0.14), (2, -1, 1000, 0.11), (3, NULL, -3.333, NULL);
ALTER TABLE t MODIFY d DECIMAL(6,2) UNSIGNED;
ALTER TABLE t MODIFY f FLOAT(4,2);
ALTER TABLE t MODIFY e DOUBLE(4,1);
SELECT * FROM t;
SET sql_mode = '';
ALTER TABLE t MODIFY d DECIMAL(8,1) UNSIGNED, CHANGE f g FLOAT(4,2); SHOW WARNINGS;
SELECT id, d, g, g + 0e0, e FROM t;
CREATE TABLE k (e DOUBLE PRIMARY KEY); INSERT INTO k SELECT seq + 0.26 FROM seq_1_to_300;
ALTER TABLE k MODIFY e DOUBLE(6,1);
SELECT count(*), sum(e) FROM k WHERE e IN (1.3e0, 150.3e0, 300.3e0);
END
}

@test "a new unique key names the value that two rows have" {
  like myisam <<'END'
CREATE TABLE t (id INT, a INT, name VARCHAR(20), body TEXT, UNIQUE (id));
INSERT INTO t VALUES (1, NULL, 'x', 'first'), (2, NULL, 'x', 'second'), (3, 7, 'y', 'secret'), (4, 7, 'z', 'last');
ALTER TABLE t ADD UNIQUE (a);
CREATE UNIQUE INDEX by_name ON t (name);
ALTER TABLE t ADD UNIQUE pair (a, name), ADD UNIQUE head (body(3));
ALTER TABLE t ADD c INT NOT NULL DEFAULT 5, ADD UNIQUE (c, a);
ALTER TABLE t ADD PRIMARY KEY (name);
ALTER TABLE t ADD UNIQUE pair (a, name);
END
  on 1 "UPDATE t SET name = 'X ' WHERE id = 1"
  fails 2 "ALTER TABLE t ADD UNIQUE by_name (name)" 1062 "' for key 'by_name'"
}

@test "a new column comes with its foreign key, or not at all" {
  like innodb <<'END'
CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1);
CREATE TABLE c (id INT PRIMARY KEY); INSERT INTO c VALUES (1), (2);
ALTER TABLE c ADD p_id INT DEFAULT 2, ADD CONSTRAINT k FOREIGN KEY (p_id) REFERENCES p (id);
SELECT * FROM c;
ALTER TABLE c ADD p_id INT NOT NULL DEFAULT 1, ADD CONSTRAINT k FOREIGN KEY (p_id) REFERENCES p (id) ON DELETE CASCADE;
ALTER TABLE c ADD boss INT FIRST, ADD CONSTRAINT own FOREIGN KEY (boss) REFERENCES c (id);
INSERT INTO c VALUES (NULL, 3, 2);
INSERT INTO c VALUES (9, 3, 1);
SELECT * FROM c ORDER BY id; DELETE FROM p; SELECT count(*) FROM c;
END
}

@test "partitions of a table with rows are dropped, emptied, rebuilt and given new bounds" {
  like innodb <<'END'
CREATE TABLE t (id INT PRIMARY KEY, body TEXT); INSERT INTO t SELECT seq, repeat('x', seq * 30) FROM seq_1_to_400;
ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (400));
ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (150), PARTITION b VALUES LESS THAN (200),
  PARTITION c VALUES LESS THAN (300), PARTITION d VALUES LESS THAN MAXVALUE);
ALTER TABLE t DROP PARTITION a; INSERT INTO t VALUES (1, ''); SELECT count(*), sum(id) FROM t;
ALTER TABLE t DROP PARTITION d; INSERT INTO t VALUES (300, '');
ALTER TABLE t TRUNCATE PARTITION B; SELECT count(*), sum(id), sum(length(body)) FROM t;
ALTER TABLE t TRUNCATE PARTITION nothing, c;
ALTER TABLE t TRUNCATE PARTITION c, c;
ALTER TABLE t REBUILD PARTITION c; ALTER TABLE t REBUILD PARTITION nothing;
ALTER TABLE t REPAIR PARTITION c; ALTER TABLE t ANALYZE PARTITION ALL;
LOCK TABLES t WRITE; ALTER TABLE t REBUILD PARTITION ALL; ALTER TABLE t TRUNCATE PARTITION c; SELECT count(*) FROM t;
INSERT INTO t VALUES (5, ''); ALTER TABLE t TRUNCATE PARTITION ALL; SELECT count(*) FROM t; DROP TABLE t; UNLOCK TABLES;
CREATE TABLE l (k INT, n INT) PARTITION BY LIST (k) SUBPARTITION BY HASH (n) SUBPARTITIONS 2
  (PARTITION a VALUES IN (1, 2), PARTITION b VALUES IN (3), PARTITION c VALUES IN (4));
INSERT INTO l SELECT seq % 4 + 1, seq DIV 4 FROM seq_0_to_15;
ALTER TABLE l TRUNCATE PARTITION c; ALTER TABLE l DROP PARTITION b; INSERT INTO l VALUES (3, 0);
INSERT INTO l VALUES (4, 0);
ALTER TABLE l REORGANIZE PARTITION a, c INTO (PARTITION x VALUES IN (1), PARTITION y VALUES IN (2, 4, 5));
SELECT * FROM l ORDER BY k, n;
ALTER TABLE l REORGANIZE PARTITION y INTO (PARTITION y VALUES IN (2)); SELECT count(*) FROM l;
ALTER TABLE l ADD c INT DEFAULT 7, ADD KEY (n); ALTER TABLE l MODIFY c BIGINT; SELECT sum(c) FROM l;
END
}

@test "ORDER BY is ignored with a warning if the primary key orders the rows" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 2), (2, 1)"
  [[ $(on 1 "ALTER TABLE t ORDER BY n" --show-warnings) == *"ORDER BY ignored"* ]]
  gives 2 "SELECT * FROM t" "1 2;2 1"
}

@test "each example in the manual's table of changes has the plan that it says, and planning changes nothing" {
  on 1 "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, n INT, price DECIMAL(8,2) NOT NULL DEFAULT 0, name VARCHAR(9),
          v INT AS (1 + 1))
        AUTO_INCREMENT = 50 PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (99));
        INSERT INTO t (id) VALUES (1); CREATE TABLE u (id INT PRIMARY KEY)"
  before=$(on 1 'SHOW CREATE TABLE t; SELECT * FROM t')
  examples=0
  while IFS='|' read -r _ route waiting _ example _; do
    [ "$route" = ' ' ] || plan="route:${route% }; waiting:${waiting% };"
    fails 1 "SET STATEMENT ndb_explain_alter = ON FOR ALTER TABLE t ${example//\`/}" 1105 "$plan"
    examples=$((examples + 1))
  done < <(sed -n '/^| route | who waits /,/^$/p' "$BATS_TEST_DIRNAME/../../docs/TABLES.md" | grep '` |$')
  [ "$examples" -ge 15 ]
  [ "$(on 1 'SHOW CREATE TABLE t; SELECT * FROM t')" = "$before" ]
}

@test "an online change that fails at its last lock has changed nothing" {
  on 1 'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)'
  before=$(on 1 'SHOW CREATE TABLE t')
  for server in 1 2; do
    open_session "$server"
    begin_until alter.prepared 1 'ALTER TABLE t NOWAIT MODIFY n BIGINT UNIQUE, AUTO_INCREMENT = 900'
    [ "$(say 'BEGIN; SELECT n FROM t')" = 1 ]
    resume 1
    outcome
    [[ $OUTCOME == 'ERROR 1205 '* ]]
    close_session
    [ "$(on 2 'SHOW CREATE TABLE t')" = "$before" ]
  done
  until_true on 2 'INSERT INTO t VALUES (2, 1)'
}

@test "a rebuild or a copy of a parent waits for a transaction that writes a child first" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT, a INT, b INT); INSERT INTO t (id, n) VALUES (1, 0);
        CREATE TABLE c (id INT PRIMARY KEY, t INT REFERENCES t (id))'
  for turn in 1:a 2:b; do
    open_session "${turn%:*}"
    begin_until alter.job_started 1 "ALTER TABLE t MODIFY ${turn#*:} BIGINT"
    until_true eval 'ndb-reorg status --format=json | grep -q verified'
    [ "$(say "BEGIN; INSERT INTO c VALUES (${turn%:*}, 1)")" = '' ]
    resume 1
    until_true eval 'ndb-mgm why | grep -q "wants the children of"'
    [ "$(say 'UPDATE t SET n = n + 1; COMMIT')" = '' ]
    outcome
    [ -z "$OUTCOME" ]
    close_session
  done
  open_session 2
  for change in 'MODIFY a FLOAT' 'ALGORITHM = COPY, FORCE'; do
    [ "$(say 'BEGIN; REPLACE INTO c VALUES (3, 1)')" = '' ]
    fails 1 'ALTER TABLE t NOWAIT ADD UNIQUE (n)' 1205
    begin 1 "ALTER TABLE t $change"
    until_true eval 'ndb-mgm why | grep -q "wants the children of"'
    [ "$(say 'UPDATE t SET n = n + 1; DELETE FROM c; COMMIT')" = '' ]
    outcome
    [ -z "$OUTCOME" ]
  done
  gives 2 'SELECT n FROM t' 4
}

@test "REORGANIZE PARTITION takes no lock that a transaction could meet, and reports its failure" {
  on 1 'CREATE TABLE t (id SERIAL PRIMARY KEY, n INT CHECK (n >= 0), v INT AS (n + 1) STORED, j JSON, s TEXT,
          up BIGINT UNSIGNED REFERENCES t (id), KEY (n DESC, s(4)), UNIQUE (s), FULLTEXT (s)); INSERT INTO t (n) VALUES (0)'
  open_session 1
  [ "$(say 'BEGIN; SELECT n FROM t')" = 0 ]
  on 1 'SET lock_wait_timeout = 0; ALTER TABLE t ALGORITHM=INPLACE, REORGANIZE PARTITION'
  begin 1 'CREATE PROCEDURE spread() ALTER TABLE t FORCE; CALL spread'
  until_waiting 1
  [ "$(say 'UPDATE t SET n = 1; COMMIT')" = '' ]
  outcome
  [ -z "$OUTCOME" ]
  [ "$(say 'DROP INDEX s ON t; BEGIN; SELECT n FROM t')" = 1 ]
  on 1 'SET lock_wait_timeout = 0; CALL spread'
  on 1 "SET GLOBAL ndb_fail_at = 'change.before_commit'"
  run on 1 'ALTER TABLE t FORCE'
  on 1 'SET GLOBAL ndb_fail_at = DEFAULT'
  [[ $output == *'ERROR 1296'*ndb_fail_at* ]]
}

# ---- statements that are held up in the middle

# across_a_rebuild STATEMENTS [OPTION..]: they have opened table t on server 2 when server 1 rebuilds it, and read it
# only afterwards. A row of table gate, which is InnoDB's, holds them up until then. The rebuild would wait for them,
# unless their server lost its lease.
across_a_rebuild() {
  begin_at_gate "$@"
  WIDTH=$((WIDTH - 1))
  without_server 2 "ALTER TABLE t MODIFY name VARCHAR($WIDTH)"
  [ "$(say COMMIT)" = "" ]
  outcome
}
begin_at_gate() {
  [ "$(say "BEGIN; SELECT id FROM gate FOR UPDATE")" = 1 ]
  begin 2 "$@"
  until_true gives 2 "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'" "Innodb_row_lock_current_waits 1"
}
GATE="(SELECT id FROM gate WHERE id = 1 LOCK IN SHARE MODE)"
open_gate() {
  on 2 "CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, n INT, name VARCHAR(40)); INSERT INTO t VALUES (1, 0, 'one');
        CREATE TABLE gate (id INT PRIMARY KEY) ENGINE=InnoDB; INSERT INTO gate VALUES (1)"
  WIDTH=40
  open_session 2
}

@test "an autocommitted statement runs again when another server has rebuilt its table" {
  open_gate
  across_a_rebuild "UPDATE t SET n = n + 1 WHERE n < $GATE; SELECT row_count(), n FROM t; SHOW WARNINGS"
  [ "$OUTCOME" = "1 1" ]
  across_a_rebuild "SELECT 'before'; SELECT name FROM t WHERE n = $GATE; SELECT 'after'//" --delimiter=//
  [ "$OUTCOME" = "before;one;after" ]
  across_a_rebuild "PREPARE s FROM 'SELECT name FROM t WHERE n = $GATE + ?'; EXECUTE s USING 0; EXECUTE s USING 0"
  [ "$OUTCOME" = "one;one" ]
  across_a_rebuild "INSERT INTO t (n) VALUES ($GATE + 6); SELECT n FROM t WHERE id = last_insert_id(); SELECT count(*) FROM t"
  [ "$OUTCOME" = "7;2" ]
}

@test "a statement does not run again if that could repeat an effect" {
  open_gate
  across_a_rebuild "UPDATE t SET n = n + (@count := 1) WHERE n < $GATE"
  [[ $OUTCOME == "ERROR 1213 "* ]]
  across_a_rebuild "BEGIN; UPDATE t SET n = n + 1 WHERE n < $GATE"
  [[ $OUTCOME == "ERROR 1213 "* ]]
  across_a_rebuild "SELECT seq FROM seq_1_to_20000 UNION ALL SELECT $GATE UNION ALL SELECT n FROM t"
  [[ $OUTCOME == *"ERROR 1213 "* ]]
  gives 1 "SELECT n FROM t" 0
}

@test "a server that was killed in CREATE TABLE does not drop another server's table of that name when it starts" {
  open_gate
  begin_at_gate "CREATE TABLE u SELECT seq FROM seq_1_to_2 WHERE seq = (SELECT id FROM gate WHERE id = seq LOCK IN SHARE MODE)"
  pid=$(cat "$DIR/box/sql/2.pid")
  end_ours KILL "$DIR/box/sql/2.pid"
  until_true gone "$pid"
  on 1 "CREATE TABLE u (n INT); INSERT INTO u VALUES (7)" # it waits until the unfinished table has gone
  ndb-sandbox start --dir="$DIR/box" 3>&-
  gives 2 "SELECT * FROM u" 7
}

@test "keys under the collations of Unicode 14 find and order what InnoDB's do" {
  for collation in utf8mb4_uca1400_ai_ci utf8mb4_uca1400_nopad_ai_ci utf8mb3_uca1400_ai_ci; do
    like innodb <<END
CREATE OR REPLACE TABLE t (k VARCHAR(9) PRIMARY KEY, body TEXT, KEY (body(2))) COLLATE $collation;
INSERT IGNORE INTO t (k) VALUES ('col·legi'), ('COLLEGI'), ('a'), ('A '), ('a\t'), ('เก'), ('ข'), ('й'), ('и'), ('ß'), ('ss'), ('');
UPDATE t SET body = k;
SELECT hex(k) FROM t ORDER BY k;
SELECT hex(k) FROM t WHERE k IN ('Collegi', 'a ', 'Й') ORDER BY k DESC;
SELECT hex(k) FROM t FORCE INDEX (body) WHERE body = 'collegi' OR body LIKE 'A%' OR body = 'เก' ORDER BY k;
SELECT count(*) FROM t WHERE k LIKE 'co%' OR k > 'и';
END
  done
}
