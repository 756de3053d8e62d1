#!/usr/bin/env bats
# ALTER TABLE has one commit point, online or by MariaDB's copy, whoever fails meanwhile.
# shellcheck disable=SC2016 # backquotes are SQL's
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() {
  close_session
  resume 1 || true # a test that has failed may have left a stop point
}

has_copy() { ndb-sql --database="$DB" -e 'SHOW TABLES' | grep -q sql-copy; }
has_no_copy() { ! has_copy; }

# hold_copy CLAUSES: the copy of table t on server 1 is complete, and waits for a reader before it replaces the table.
hold_copy() {
  open_session 1
  say "BEGIN; SELECT count(*) FROM t"
  begin 1 "ALTER TABLE t $1"
  until_true has_copy
  until_waiting 1
}

@test "the copy makes what the cluster cannot, as InnoDB does" {
  like innodb <<'END'
CREATE TABLE t (n DECIMAL(5,2), at TIMESTAMP NULL, body TEXT, KEY (n));
INSERT INTO t VALUES (2.75, '2024-05-06 07:08:09', repeat('x', 40000)), (1.25, NULL, ''), (2.5, NULL, 'y');
ALTER TABLE t ORDER BY n DESC; SELECT n FROM t IGNORE INDEX (n);
ALTER TABLE t ADD id INT AUTO_INCREMENT PRIMARY KEY FIRST; SELECT id, n FROM t ORDER BY id;
SET time_zone = '+05:00';
ALTER TABLE t MODIFY at DATETIME, MODIFY n INT, ADD twice INT AS (n * 2) STORED, ADD token INT DEFAULT (id + 100);
SELECT id, n, at, length(body), twice, token FROM t ORDER BY id;
ALTER TABLE t ADD UNIQUE (n), ALGORITHM = COPY;
ALTER IGNORE TABLE t ADD UNIQUE (n); SELECT id FROM t ORDER BY id;
ALTER TABLE t MODIFY body VARCHAR(10);
ALTER TABLE t AUTO_INCREMENT = 500; ALTER TABLE t AUTO_INCREMENT = 20, RENAME TO u;
INSERT INTO u (n) VALUES (9); SELECT max(id) FROM u; SHOW TABLES;
CREATE INDEX by_token ON u (token) ALGORITHM = COPY; SELECT id FROM u WHERE token = 101;
END
  has_no_copy
}

@test "LOCK=NONE and ALGORITHM=INPLACE take the online copy, and give a warning for one that blocks" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1);
        CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, f FLOAT, d DECIMAL(4,1), s TEXT, e ENUM('a', 'b'), p INT);
        INSERT INTO t VALUES (1, NULL, 1.5, 2.5, '7', 'b', 1)"
  clauses=('LOCK = NONE' 'ALGORITHM = INPLACE' 'ALGORITHM = INPLACE, LOCK = NONE')
  turn=0
  for change in 'MODIFY at DATETIME' 'MODIFY f DOUBLE' 'ADD CHECK (id > 0)' 'MODIFY id BIGINT' 'MODIFY d DECIMAL(4,1) UNSIGNED' \
    'MODIFY s INT' "MODIFY e ENUM('b')" 'ADD n SERIAL' 'DROP at, MODIFY s BIGINT, ADD FOREIGN KEY (p) REFERENCES p (id)'; do
    gives 1 "ALTER TABLE t $change, ${clauses[turn++ % 3]}; SELECT @@warning_count" 0
  done
  on 1 "ALTER ONLINE TABLE p MODIFY id INT AUTO_INCREMENT"
  run on 1 "SET binlog_alter_two_phase = ON; ALTER TABLE t CHANGE p parent INT, MODIFY f FLOAT, LOCK = NONE" --show-warnings
  [[ $status == 0 && $output == *'1846'*'writers wait: only a copy'* ]]
  on 1 "ALTER TABLE p ADD f FLOAT"
  fails 1 "ALTER TABLE p RENAME COLUMN id TO k, MODIFY f DOUBLE, LOCK = NONE" 1846 'foreign key are renamed'
  on 1 "ALTER TABLE p RENAME COLUMN id TO k, LOCK = NONE; ALTER TABLE p MODIFY f DOUBLE, LOCK = NONE"
  gives 2 "SELECT id, f, d, s, e, parent, n FROM t" "1 1.5 2.5 7 b 1 1"
  fails 1 "ALTER TABLE t ADD CHECK (id > 1), LOCK = NONE" 4025
  gives 1 "ALTER TABLE t ADD twice INT AS (id * 2) STORED, LOCK = NONE; SELECT @@warning_count, twice FROM t" '0 2'
  fails 1 "ALTER TABLE t ADD CHECK (id < 9), ALGORITHM = NOCOPY" 1846 "new CHECK"
}

@test "a copy may rename or widen the columns of a foreign key, if they keep their values" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (300);
        CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id) ON DELETE CASCADE, boss INT REFERENCES c (id), s TEXT);
        INSERT INTO c VALUES (1, 300, NULL, '7'), (2, 1, 1, '8');
        ALTER TABLE c CHANGE p parent BIGINT, CHANGE id k INT, MODIFY s INT, LOCK = NONE;
        ALTER TABLE p MODIFY id BIGINT, ADD CHECK (id > 0), ALGORITHM = INPLACE"
  fails 1 "SET sql_mode = ''; ALTER TABLE c MODIFY parent TINYINT, ADD n SERIAL" 1832
  fails 1 "ALTER TABLE c MODIFY parent TINYINT, ADD n SERIAL" 1264
  fails 1 "ALTER TABLE p MODIFY id DECIMAL(30), ADD n SERIAL" 1833
  fails 2 "INSERT INTO c VALUES (3, 2, NULL, 0)" 1452
  fails 2 "INSERT INTO c VALUES (3, 1, 9, 0)" 1452
  gives 2 "DELETE FROM p WHERE id = 1; SELECT k, parent, s FROM c" '1 300 7'
}

@test "foreign keys to and from a table survive its copy" {
  like innodb <<'END'
CREATE TABLE p (id INT PRIMARY KEY, f FLOAT);
CREATE TABLE c (id INT PRIMARY KEY, p INT, boss INT, f FLOAT, CONSTRAINT up FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE,
  CONSTRAINT own FOREIGN KEY (boss) REFERENCES c (id) ON DELETE SET NULL);
INSERT INTO p VALUES (1, 0), (2, 0); INSERT INTO c VALUES (9, 1, NULL, 0), (5, 2, 9, 0);
SET foreign_key_checks = 0; INSERT INTO c VALUES (7, 77, NULL, 0); SET foreign_key_checks = 1;
ALTER TABLE p MODIFY f INT; ALTER TABLE c MODIFY f INT;
INSERT INTO c VALUES (1, 3, NULL, 0);
INSERT INTO c VALUES (1, 1, 3, 0);
DELETE FROM p WHERE id = 1; SELECT * FROM c ORDER BY id;
ALTER TABLE c ENGINE = MyISAM;
END
  gives 2 "ALTER TABLE p MODIFY f FLOAT, RENAME TO q; DELETE FROM q; SELECT id FROM c" 7
}

@test "a table moves to another engine and back" {
  on 1 "CREATE TABLE t (id SERIAL, body TEXT); INSERT INTO t (body) VALUES ('a'), (repeat('b', 50000))"
  fails 1 'ALTER TABLE t ENGINE = InnoDB, LOCK = NONE' 1846
  gives 1 "ALTER TABLE t ENGINE = InnoDB; SELECT engine, (SELECT sum(length(body)) FROM t) FROM information_schema.tables
    WHERE table_schema = '$DB'" "InnoDB 50001"
  fails 2 "SELECT * FROM t" 1146
  on 1 "ALTER TABLE t ENGINE = NDB; LOCK TABLES t WRITE; ALTER TABLE t ENGINE = Aria; ALTER TABLE t ENGINE = NDB"
  gives 2 "SELECT sum(length(body)) FROM t" 50001
}

@test "a table stays in the cluster, with its triggers, if that refuses to let it go" {
  on 1 "CREATE TABLE t (n INT); CREATE TRIGGER up BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 7;
        SET GLOBAL ndb_fail_at = 'change.before_commit'"
  answers=$(for name in t u; do on 1 "ALTER TABLE t ENGINE = InnoDB, RENAME TO $name" 2>&1 || true; done)
  on 1 'SET GLOBAL ndb_fail_at = DEFAULT'
  [[ $answers == *'ERROR 1296'*'ERROR 1296'* ]]
  gives 1 'INSERT INTO t VALUES (1); SHOW TABLES' t
  gives 2 'INSERT INTO t VALUES (2); SELECT n FROM t' '7;7'
}

@test "during a copy with LOCK=SHARED, readers go on, and writers wait and then use the new definition" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1); CREATE TABLE log (id INT PRIMARY KEY)"
  hold_copy "ADD twice INT AS (n * 2) STORED, LOCK = SHARED"
  gives 2 "SELECT * FROM t; SHOW TABLES" "1 1;log;t"
  on 2 "BEGIN; INSERT INTO log VALUES (1); INSERT INTO t (id, n) VALUES (2, 5); COMMIT" 3>&- &
  writer=$!
  until_waiting 2
  say COMMIT
  outcome
  wait "$writer"
  gives 2 "SELECT * FROM t; SELECT * FROM log" "1 1 2;2 5 10;1"
}

@test "KILL, the death of the server and a restart of the cluster leave the old table and no copy" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n FLOAT); INSERT INTO t VALUES (1, 1.25)"
  for fault in query server cluster; do
    hold_copy "MODIFY n INT"
    case $fault in
      query) on 1 "KILL QUERY $(on 1 "SELECT id FROM information_schema.processlist WHERE info LIKE 'ALTER%'")" ;;
      server) kill_server sql/1 ;;
      cluster) kill_server ndb_1 && kill_server ndb_2 && start_again && until_true has_no_copy && say COMMIT ;;
    esac
    outcome
    [[ $OUTCOME == ERROR* ]]
    close_session
    until_true has_no_copy
    start_again
    until_true on 2 "SET ndb_durable = ON; UPDATE t SET n = 1.25"
    gives 1 "SELECT * FROM t" "1 1.25"
  done
}

@test "the cluster undoes an online change whose server dies before the commit, and completes it afterwards" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT CHECK (b > 0), gone INT); INSERT INTO t VALUES (1, 10, 20, 30)"
  change='ALTER TABLE t CHANGE a b BIGINT, CHANGE b a INT CHECK (a > 0), DROP gone, ADD gone INT NOT NULL, ADD KEY (b), RENAME TO u'
  begin_until alter.locked 1 "$change"
  kill_server sql/1
  until_true eval 'ndb-reorg status --format=json | grep -q "its ALTER TABLE has ended"'
  gives 2 "UPDATE t SET a = 11; SELECT * FROM t" "1 11 20 30"
  start_again
  begin_until alter.committed 1 "$change"
  kill_server sql/1
  ndb-reorg wait
  until_true gives 2 "SELECT id, b, a, gone FROM u" "1 11 20 0"
  fails 2 "INSERT INTO u VALUES (2, 1, 0, 0)" 4025
  fails 2 "INSERT INTO u (id, a) VALUES (2, 1)" 1364
  start_again
  [ -z "$(find "$DIR/box/sql/1/$DB" -name '*.frm')" ]
  gives 1 "SHOW TABLES" u
}

@test "RENAME TABLE makes all of its pairs or none, beside local tables" {
  like innodb <<'END'
CREATE TABLE a (n INT) SELECT 1 n; CREATE TABLE b (n INT) SELECT 2 n; CREATE TABLE l (n INT) ENGINE=MyISAM SELECT 3 n;
RENAME TABLE a TO x, b TO a, x TO b; RENAME TABLE a TO x, l TO a; RENAME TABLE a TO l, x TO a; SELECT * FROM a; SELECT * FROM b; SELECT * FROM l;
RENAME TABLE a TO y, missing TO z, b TO a;
RENAME TABLE a TO y, b TO l;
RENAME TABLE l TO b, a TO l;
RENAME TABLE a TO y, b TO a, missing TO z;
RENAME TABLE IF EXISTS a TO y, y TO a, missing TO z; SHOW TABLES; SELECT * FROM a; SELECT * FROM l;
END
}

@test "ndb-sql refuses to alter what only MariaDB knows, unless it is told to give that up" {
  on 1 "CREATE TABLE plain (id INT PRIMARY KEY, a INT); CREATE TABLE t (id INT PRIMARY KEY, u UUID, v INT AS (id * 2) VIRTUAL);
        INSERT INTO plain VALUES (1, 2)"
  ndb-sql -e "ALTER TABLE $DB.plain CHANGE a b BIGINT, ADD a INT DEFAULT 7"
  until_true gives 2 "SELECT b, a FROM plain" "2 7"
  run ndb-sql -e "ALTER TABLE $DB.t ADD c INT"
  [[ $status -eq 1 && $output == *'only it knows the type of column "u"'* ]]
  ndb-sql -e "ALTER TABLE $DB.t DROP SERVER DEFINITION; ALTER TABLE $DB.t ADD c INT"
  until_true gives 2 "SELECT group_concat(column_name) FROM information_schema.columns WHERE table_schema = '$DB' AND table_name = 't'" id,u,c
}

@test "a second cluster and the archive follow both paths" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, a INT, b FLOAT, body TEXT); INSERT INTO t VALUES (1, 10, 2.5, repeat('x', 40000))"
  ndb-mgm backup archive start --to="$DIR/backups"
  ndb-mgm backup start --wait --to="$DIR/backups"
  on 1 "ALTER TABLE t CHANGE a b BIGINT, CHANGE b a FLOAT, ADD c INT NOT NULL; INSERT INTO t VALUES (2, 20, 3.5, '', 1);
        ALTER TABLE t MODIFY a CHAR(5), ADD d INT DEFAULT (id + 5); ALTER TABLE t MODIFY c DECIMAL(65, 38), LOCK=NONE;
        SET ndb_durable = ON; UPDATE t SET c = c + 1e0 / 3"
  rows() { ndb-sql --format=tsv "$@" -e "SELECT id, b, a, length(body), c, d FROM $DB.t ORDER BY id"; }
  ndb-sandbox start --dir="$DIR/second" --nodes=1 --replicas=1
  second=$(eval "$(ndb-sandbox env --dir="$DIR/second")" && echo "$NDB_CONNECTSTRING")
  ndb-changes --definitions --from=oldest --table="$DB.t" | ndb-apply -c "$second"
  diff <(rows) <(rows -c "$second")
  ndb-sql -c "$second" -e "DROP TABLE $DB.t"
  ndb-mgm backup archive stop --to="$DIR/backups"
  ndb-restore -c "$second" --to-epoch=latest --include-databases="$DB" "$DIR/backups"
  diff <(rows) <(rows -c "$second")
  ndb-sandbox destroy --dir="$DIR/second"
}

# bats test_tags=long
@test "a copy has any size, and one that exhausts the memory leaves the table as it was" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n FLOAT) SELECT seq id, seq % 7 n FROM seq_1_to_400000"
  gives 1 "ALTER TABLE t MODIFY n INT; SELECT count(*), sum(n) FROM t" "400000 1200003"
  fails 1 "ALTER TABLE t ADD wide VARCHAR(900) DEFAULT (repeat(id, 100))" 1114
  has_no_copy
  gives 2 "SELECT count(*), sum(n) FROM t" "400000 1200003"
}

# bats test_tags=long
@test "a copy that cannot fit is refused before it begins, unless it may become smaller" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, pad VARCHAR(1000))"
  is_filled() {
    on 1 "INSERT INTO t SELECT seq + (SELECT count(*) FROM t), repeat('x', 1000) FROM seq_1_to_5000"
    ndb-mgm show --format=json | jq -e 'any(.nodes[]; (.memory_used // 0) > 0.65 * (.memory_total // 1))'
  }
  PATIENCE=300 until_true is_filled
  run on 1 "ALTER TABLE t FORCE, ALGORITHM=COPY; SHOW WARNINGS"
  [[ $output == *"rows to copy"*"missing"* ]]
  has_no_copy
  on 1 "ALTER TABLE t DROP pad, ALGORITHM=COPY"
}

@test "a rebuild can give its table a name that differs only in case" {
  on 1 "CREATE TABLE T (id INT PRIMARY KEY, a INT); INSERT INTO T VALUES (1, 2); ALTER TABLE T MODIFY a BIGINT, RENAME t"
  gives 2 "SHOW TABLES; SELECT a FROM t" "t;2"
}
