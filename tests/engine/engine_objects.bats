#!/usr/bin/env bats
# Views, triggers, routines, events and accounts that hold on every SQL server.
load ../cli/cluster
load engine
load engine_traffic

setup_file() { start_sql; }
teardown_file() {
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
  stop_sql
}
setup() {
  eval "$(ndb-sandbox env --dir="$DIR/box")"
  new_database
}
teardown() { close_session; }

OBJECTS="CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE TABLE log (id INT);
  CREATE VIEW v AS SELECT count(*) AS n FROM log; CREATE FUNCTION f(x INT) RETURNS INT DETERMINISTIC RETURN x * 2;
  CREATE TRIGGER doubling BEFORE INSERT ON t FOR EACH ROW SET NEW.n = f(NEW.id);
  CREATE TRIGGER logging AFTER INSERT ON t FOR EACH ROW INSERT INTO log VALUES (NEW.id);
  CREATE PROCEDURE p(x INT) INSERT INTO t (id) VALUES (x);
  CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM log"
# has_objects SERVER ID ROWS-THEN
has_objects() {
  gives "$1" "CALL p($2); SELECT n FROM t WHERE id = $2; SELECT n FROM v;
              SELECT event_name FROM information_schema.events WHERE event_schema = '$DB'" "$(($2 * 2));$3;e"
}
# as USER SERVER STATEMENTS
as() { mariadb --no-defaults --socket="$(socket_of "$2")" --batch --skip-column-names --user="$1" --password=sesame -e "$3"; }
is_denied() { [[ $(as "$@" 2>&1) == *denied* ]]; }
shown() {
  on "$1" 'SHOW CREATE VIEW v; SHOW CREATE TRIGGER logging; SHOW CREATE PROCEDURE p; SHOW CREATE FUNCTION f; SHOW CREATE EVENT e'
}

@test "what one server creates, changes or drops holds for the next statement on the other" {
  on 1 "$OBJECTS"
  has_objects 2 1 1
  diff <(shown 1) <(shown 2)
  open_session 1
  for round in {2..9}; do
    on 2 "CREATE OR REPLACE FUNCTION f(x INT) RETURNS INT DETERMINISTIC RETURN x * $round; ALTER VIEW v AS SELECT $round AS n"
    [ "$(say "CALL p($round); SELECT t.n, v.n FROM t, v WHERE id = $round")" = "$((round * round)) $round" ]
  done
  on 2 'DROP TRIGGER doubling; DROP VIEW v; DROP EVENT e'
  [ "$(say 'CALL p(20); SELECT n FROM t WHERE id = 20')" = NULL ]
  fails 1 'SELECT * FROM v' 1146
  fails 1 'SHOW CREATE EVENT e' 1539
  on 1 'DROP PROCEDURE p'
  fails 2 'CALL p(21)' 1305
}

@test "shared objects add no round trip to a statement" {
  on 1 "$OBJECTS; INSERT INTO t (id) VALUES (1); CREATE VIEW w AS SELECT * FROM t"
  open_session 2
  trips() { say "SHOW SESSION STATUS LIKE 'Ndb_round_trips'" | cut -d ' ' -f 2; }
  say 'SELECT f(n) FROM w WHERE id = 1'
  before=$(trips)
  [ "$(say 'SELECT n FROM w WHERE id = 1')" = 2 ]
  [ "$(($(trips) - before))" -eq 1 ]
}

@test "triggers join the cluster with their table, and follow a copy that takes another name" {
  on 1 'CREATE TABLE t (n INT) ENGINE=InnoDB; CREATE TRIGGER raising BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 1;
        ALTER TABLE t ENGINE=NDB'
  gives 2 'INSERT INTO t VALUES (10); SELECT max(n) FROM t' 11
  on 2 'ALTER TABLE t ENGINE=InnoDB; ALTER TABLE t ENGINE=NDB'
  gives 1 'INSERT INTO t VALUES (20); SELECT max(n) FROM t' 21
  on 1 'ALTER TABLE t ADD CHECK (n > 0), RENAME u'
  gives 1 'INSERT INTO u VALUES (30); SELECT max(n) FROM u' 31
  gives 2 'INSERT INTO u VALUES (40); SELECT max(n) FROM u' 41
}

@test "triggers follow their table, and objects go with their database" {
  on 1 "$OBJECTS"
  on 2 'RENAME TABLE t TO u'
  gives 1 'INSERT INTO u (id) VALUES (1); SELECT n FROM u' 2
  on 1 'ALTER TABLE u MODIFY n DOUBLE, ALGORITHM=COPY; TRUNCATE u'
  gives 2 'INSERT INTO u (id) VALUES (2); SELECT n FROM u' 4
  on 2 'DROP TABLE u'
  on 1 'CREATE TABLE u (id INT PRIMARY KEY, n INT)'
  gives 2 'INSERT INTO u (id) VALUES (3); SELECT n FROM u; SHOW TRIGGERS' NULL
  on 2 "DROP DATABASE $DB; CREATE DATABASE $DB"
  gives 1 "SELECT count(*) FROM information_schema.ndb_objects WHERE object_schema = '$DB'; SHOW TABLES" 0
}

@test "a server that was down, and one that starts empty, get the objects" {
  on 1 "$OBJECTS; CREATE VIEW old AS SELECT 1"
  gives 2 'SELECT * FROM old' 1
  kill_server sql/2
  on 1 'DROP VIEW old; CREATE VIEW new AS SELECT 2'
  start_again
  gives 2 'SELECT * FROM new' 2
  fails 2 'SELECT * FROM old' 1146
  ndb-sandbox add --sql-servers=1
  eval "$(ndb-sandbox env)"
  has_objects 3 1 1
}

@test "local objects stay local until they are shared, and a script may create the same object on every server" {
  on 1 'SET ndb_share_objects = OFF; CREATE VIEW own AS SELECT 1'
  on 1 'CREATE VIEW other AS SELECT 2'
  fails 2 'SELECT * FROM own' 1146
  gives 1 "SELECT object_name, is_shared FROM information_schema.ndb_objects WHERE object_schema = '$DB' ORDER BY 1" 'other YES;own NO'
  on 1 "SET GLOBAL ndb_share_existing = '$DB'"
  gives 2 'SELECT * FROM own' 1
  on 1 'CREATE TABLE t (n INT)'
  for script in 'CREATE VIEW v AS SELECT 3; CREATE PROCEDURE p() SELECT 4; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 5' \
    'DROP VIEW v; DROP PROCEDURE p; DROP TRIGGER g'; do
    on 1 "$script"
    on 2 "$script"
  done
  on 1 'CREATE VIEW v AS SELECT 3'
  fails 1 'CREATE VIEW v AS SELECT 3' 1050
  fails 2 'CREATE VIEW v AS SELECT 4' 1050
}

@test "sessions that create objects at the same time each keep their own setting" {
  on 1 "SET ndb_share_objects = OFF; $(seq -f 'CREATE VIEW own%g AS SELECT 1;' 300)" 3>&- &
  on 1 "$(seq -f 'CREATE VIEW shared%g AS SELECT 1;' 20)"
  wait $!
  gives 1 "SELECT left(object_name, 3), is_shared, count(*) FROM information_schema.ndb_objects WHERE object_schema = '$DB'
           GROUP BY 1, 2" 'own NO 300;sha YES 20'
}

@test "an event runs on one server at a time, and on another when that one is killed" {
  on 1 "CREATE TABLE runs (server INT, at DATETIME(6))"
  for server in 1 2; do on $server 'SET GLOBAL event_scheduler = ON'; done
  on 2 'CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO runs VALUES (@@server_id, sysdate(6))'
  has_runs() { [ "$(on "$1" "SELECT count(*) FROM runs WHERE $2")" -ge "$3" ]; }
  until_true has_runs 1 TRUE 2
  on 1 'DELETE FROM runs'
  until_true has_runs 1 TRUE 3
  gives 1 'SELECT count(DISTINCT server) FROM runs' 1
  leader=$(on 1 'SELECT max(server) FROM runs')
  kill_server "sql/$leader"
  PATIENCE=90 until_true has_runs $((3 - leader)) "server != $leader" 1
  start_again
  on 1 'DROP EVENT tick'
}

# The INSERT stands for a CREATE EVENT that has written its row, but has not ended yet.
@test "a new event is shared, although the server has looked for expired ones during its statement" {
  on 1 "$OBJECTS; SET GLOBAL event_scheduler = ON; SET sql_mode = '';
        INSERT INTO mysql.event SET db = '$DB', name = 'late', body = 'DO 1', body_utf8 = 'DO 1', definer = current_user(),
          status = 'DISABLED', interval_value = 1, interval_field = 'DAY', starts = now(), originator = 1;
        DO sleep(1); CREATE EVENT IF NOT EXISTS late ON SCHEDULE EVERY 1 DAY DO DO 1"
  gives 2 "SELECT name FROM mysql.event WHERE db = '$DB' ORDER BY name" 'e;late'
  on 1 'DROP EVENT late'
}

@test "marked accounts are shared with their grants, a revocation holds at once, and no log has a password" {
  on 1 "CREATE TABLE t (n INT, m INT); INSERT INTO t VALUES (7, 8);
        CREATE USER ada@localhost IDENTIFIED BY 'sesame', bob@localhost IDENTIFIED BY 'sesame';
        GRANT SELECT (n) ON t TO ada@localhost, bob@localhost; GRANT NDB_STORED_USER ON *.* TO ada@localhost"
  [ "$(as ada 2 "SELECT n FROM $DB.t")" = 7 ]
  is_denied ada 2 "SELECT m FROM $DB.t"
  is_denied bob 2 'SELECT 1'
  for _ in {1..5}; do
    on 2 'REVOKE SELECT (n) ON t FROM ada@localhost'
    is_denied ada 1 "SELECT n FROM $DB.t"
    on 1 'GRANT SELECT (n) ON t TO ada@localhost'
    [ "$(as ada 2 "SELECT n FROM $DB.t")" = 7 ]
  done
  on 2 "SET ndb_share_accounts = ON; CREATE ROLE reader; GRANT SELECT ON $DB.* TO reader;
        CREATE USER cy@localhost IDENTIFIED BY 'sesame'; GRANT reader TO cy@localhost; SET DEFAULT ROLE reader FOR cy@localhost"
  [ "$(as cy 1 "SELECT m FROM $DB.t")" = 8 ]
  on 1 'DROP USER cy@localhost'
  is_denied cy 2 'SELECT 1'
  # The servers remove files meanwhile. A match or any other error fails the test.
  found=$(LC_ALL=C grep -rl sesame "$DIR/box" 2>&1 | sed '/: No such file or directory$/d')
  [ -z "$found" ] || { echo "$found" && false; }
  grep -rqs ada "$DIR/box"
}

@test "a backup and the changes after it bring objects, sequences and full-text indexes to another cluster" {
  on 1 "$OBJECTS; CALL p(1); CREATE TABLE odd (e ENUM('', 'a'), s VARCHAR(9), body TEXT, FULLTEXT (body)) CHARSET utf8mb4;
        CREATE SEQUENCE s"
  other=$(ndb-sandbox start --dir="$DIR/other" --nodes=1 --sql-servers=1 --format=json 3>&- | jq -er .connectstring)
  first=$NDB_CONNECTSTRING
  ndb-mgm backup start --wait
  epoch=$(ndb-mgm backup fetch --to=- | ndb-restore -c "$other" --restore-epoch --format=json - | jq .epoch)
  on 2 "CREATE VIEW later AS SELECT 5; DROP TRIGGER logging; SET sql_mode = ''; INSERT INTO odd VALUES ('x', X'EDA080', 'word');
        DO nextval(s), nextval(s); CREATE TABLE texts (body TEXT); INSERT INTO texts VALUES ('tea'); ALTER TABLE texts ADD FULLTEXT (body)"
  eval "$(ndb-sandbox env --dir="$DIR/other")"
  until_true gives 1 'SELECT n FROM v; SHOW TRIGGERS LIKE "none"' 1
  gives 1 "SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = '$DB'" 2
  ndb-changes -c "$first" --from="$epoch" --definitions | ndb-apply -c "$other"
  until_true gives 1 'SELECT * FROM later' 5
  has_objects 1 2 1
  gives 1 "SELECT e + 0, hex(s), nextval(s) FROM odd WHERE MATCH (body) AGAINST ('word');
           SELECT * FROM texts WHERE MATCH (body) AGAINST ('tea')" '0 EDA080 3;tea'
}

@test "DROP DATABASE succeeds while the server forgets the database's objects" {
  on 1 "$(for _ in {1..60}; do echo "CREATE VIEW $DB.v AS SELECT 1; DROP DATABASE $DB; CREATE DATABASE $DB;"; done)"
  gives 2 'SHOW TABLES' ''
}
