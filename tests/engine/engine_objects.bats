#!/usr/bin/env bats
# Views, triggers, routines, events and accounts that hold on every SQL server.
load ../cli/cluster
load engine
load engine_beside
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
# keeps_locally SERVER STATEMENTS: they make $DB anew, as a local database of that server.
keeps_locally() { on "$1" "SET ndb_share_objects = OFF; CREATE OR REPLACE DATABASE $DB; USE $DB; $2"; }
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

@test "a change that nobody has announced does not undo a later statement" {
  object() { echo "CREATE OR REPLACE ${1/\#/$2}"; }
  for kind in 'FUNCTION f() RETURNS INT DETERMINISTIC RETURN #:SELECT f()' 'VIEW v AS SELECT # AS n:SELECT * FROM v'; do
    row="kind = '${kind%% *}' AND place = '$DB'"
    on 1 "$(object "${kind%:*}" 1)"
    read -r stamp state < <(ndb-sql --format=tsv -e "SELECT stamp, hex(state) FROM mysql.ndb_objects WHERE $row" | tail -n 1)
    on 1 "$(object "${kind%:*}" 2)"
    ndb-sql -e "UPDATE mysql.ndb_objects SET stamp = $stamp, state = X'$state' WHERE $row"
    begin_until objects.before_commit 1 "$(object "${kind%:*}" 3)"
    until_true gives 2 "${kind#*:}" 1
    sleep 1.5 # each server looks once a second
    resume 1
    outcome
    [ -z "$OUTCOME" ]
    for server in 1 2; do gives $server "${kind#*:}" 3; done
  done
}

@test "shared objects add no round trip to a statement" {
  on 1 "$OBJECTS; INSERT INTO t (id) VALUES (1); CREATE VIEW w AS SELECT * FROM t"
  open_session 2
  trips() { say "SHOW SESSION STATUS LIKE 'Ndb_round_trips'" | cut -d ' ' -f 2; }
  say 'SELECT f(n) FROM w WHERE id = 1'
  taken=()
  for _ in 1 2 3; do # the server's own threads count, too
    before=$(trips)
    [ "$(say 'SELECT n FROM w WHERE id = 1')" = 2 ]
    taken+=($(($(trips) - before)))
  done
  [ "$(printf '%s\n' "${taken[@]}" | sort -n | head -n 1)" -eq 1 ]
}

@test "triggers join the cluster with their table, and follow a copy or a rebuild that takes another name" {
  on 1 'CREATE TABLE t (n INT) ENGINE=InnoDB; CREATE TRIGGER raising BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 1;
        ALTER TABLE t ENGINE=NDB'
  gives 2 'INSERT INTO t VALUES (10); SELECT max(n) FROM t' 11
  on 2 'ALTER TABLE t ENGINE=InnoDB; ALTER TABLE t ENGINE=NDB'
  gives 1 'INSERT INTO t VALUES (20); SELECT max(n) FROM t' 21
  on 1 'ALTER TABLE t ADD CHECK (n > 0), RENAME u'
  gives 1 'INSERT INTO u VALUES (30); SELECT max(n) FROM u' 31
  gives 2 'INSERT INTO u VALUES (40); SELECT max(n) FROM u' 41
  on 1 'ALTER TABLE u ADD m INT; ALTER TABLE u MODIFY m BIGINT, RENAME t'
  gives 1 'INSERT INTO t (n) VALUES (50); SELECT max(n) FROM t' 51
  gives 2 'INSERT INTO t (n) VALUES (60); SELECT max(n) FROM t' 61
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

# DROP TRIGGER looks there before it has any lock.
@test "the file of a trigger's name is always there while the trigger follows a rename" {
  on 1 'CREATE TABLE t (n INT); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1'
  file=$(on 2 'SELECT @@datadir')$DB/g.TRN
  begin 1 "$(printf 'RENAME TABLE t TO u; RENAME TABLE u TO t; %.0s' {1..10}) SELECT 'done'"
  # shellcheck disable=SC2016 # a shell of its own is faster than that of bats
  bash -c 'while [[ ! -s $2 && $SECONDS -lt 100 ]]; do [ -e "$1" ] || exit 1; done' - "$file" "$DIR/beside"
  outcome
  [ "$OUTCOME" = 'done' ]
}

@test "a DROP TABLE that is killed too late frees the names of its triggers" {
  trigger='CREATE TABLE t (n INT); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1'
  on 1 "$trigger"
  begin_until change.committed 1 'DROP TABLE t'
  on 1 "KILL QUERY $(on 1 "SELECT id FROM information_schema.processlist WHERE state LIKE 'Paused%'")"
  resume 1
  outcome
  on 1 "$trigger"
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

@test "a database stays local until it is shared or gets a table of the cluster" {
  for step in "SET GLOBAL ndb_share_existing = '$DB'" 'CREATE TABLE first (n INT) ENGINE=NDB'; do
    keeps_locally 1 "SET ndb_share_objects = ON; ${OBJECTS//INT);/INT) ENGINE=InnoDB;}"
    on 1 "ALTER DATABASE $DB COMMENT 'own'; CREATE DATABASE IF NOT EXISTS $DB"
    [ ! -e "$DIR/box/sql/2/$DB" ]
    on 1 "$step"
    gives 2 "SELECT f(2); SHOW TRIGGERS; SELECT object_name, is_shared FROM information_schema.ndb_objects
             WHERE object_schema = '$DB' ORDER BY 1" '4;e YES;f YES;p YES;v YES'
    on 1 'ALTER TABLE t ENGINE=NDB; ALTER TABLE log ENGINE=NDB'
    has_objects 2 1 1
  done
  fails 1 'SET ndb_share_objects = OFF; CREATE VIEW own AS SELECT 1' 1296 'local database'
  fails 1 'SET ndb_share_objects = OFF; LOCK TABLES t WRITE; CREATE TRIGGER own BEFORE DELETE ON t FOR EACH ROW DO 1' 1296
  fails 1 'SHOW CREATE TRIGGER own' 1360
  fails 1 "SET GLOBAL ndb_share_existing = 'mysql'" 1235
}

@test "a statement that cannot share the objects of a database fails, and leaves the database local" {
  for step in "SET GLOBAL ndb_share_existing = '$DB'" 'CREATE TABLE first (n INT) ENGINE=NDB'; do
    keeps_locally 1 'CREATE VIEW v AS SELECT 7'
    on 1 "SET GLOBAL ndb_fail_at = 'objects.before_commit'"
    run on 1 "$step"
    on 1 'SET GLOBAL ndb_fail_at = DEFAULT'
    [ "$status" -ne 0 ]
    [ ! -e "$DIR/box/sql/2/$DB" ]
    on 1 "$step"
    gives 2 'SELECT * FROM v' 7
  done
}

@test "a local object in a shared database works until the cluster has its name, and can be dropped or shared" {
  keeps_locally 1 'CREATE VIEW v AS SELECT 1; CREATE FUNCTION f() RETURNS INT RETURN 1; CREATE PROCEDURE p() SELECT f()'
  create_on 2
  mentions() { ndb-mgm check | grep "keeps 3 local objects.*function '$DB.f'"; }
  until_true mentions
  gives 1 'SELECT * FROM v; CALL p()' '1;1'
  for change in 'ALTER VIEW v AS SELECT 2' 'RENAME TABLE v TO w' "ALTER FUNCTION F COMMENT 'new'"; do
    fails 1 "$change" 1296 'is local in a shared database'
  done
  on 2 'CREATE VIEW v AS SELECT 2; CREATE FUNCTION F() RETURNS INT RETURN 2'
  for use in 'SELECT * FROM v' 'SELECT f()' 'CALL p()'; do fails 1 "$use" 1296 'the cluster has another one'; done
  fails 1 "SET GLOBAL ndb_share_existing = '$DB'" 1296 'another object'
  on 2 'DROP VIEW v'
  gives 1 'SELECT * FROM v; DROP FUNCTION f; CALL p()' '1;2'
  on 1 "SET GLOBAL ndb_share_existing = '*'"
  gives 2 'SELECT * FROM v; CALL p()' '1;2'
}

@test "a table of InnoDB leaves a database local, and a table that the cluster has had for a moment shares its objects, too" {
  keeps_locally 1 'SET ndb_local_tables = NDB; CREATE TABLE own (n INT) ENGINE=InnoDB; CREATE VIEW v AS SELECT 1'
  [ ! -e "$DIR/box/sql/2/$DB" ]
  fails 1 'CREATE TABLE twice (id INT PRIMARY KEY) ENGINE=NDB SELECT 1 id UNION ALL SELECT 1' 1062
  gives 2 'SELECT * FROM v' 1
}

@test "a local object becomes shared when the cluster gets the same definition" {
  keeps_locally 1 'CREATE VIEW v AS SELECT 1; CREATE FUNCTION f() RETURNS INT RETURN 2'
  create_on 2
  on 2 'DO sleep(1); CREATE VIEW v AS SELECT 1; CREATE FUNCTION f() RETURNS INT RETURN 2'
  gives 1 "SELECT *, f() FROM v; SELECT is_shared FROM information_schema.ndb_objects WHERE object_schema = '$DB'" '1 2;YES;YES'
}

@test "the triggers of a local table and of the cluster's table of that name stay apart" {
  keeps_locally 1 'CREATE TABLE t (n INT) ENGINE=InnoDB; CREATE TRIGGER own BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 1'
  create_on 2
  on 2 'CREATE TABLE t (n INT); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 10; RENAME TABLE t TO u'
  gives 1 'INSERT INTO t VALUES (0) RETURNING n; INSERT INTO u VALUES (0) RETURNING n' '1;10'
  on 2 'RENAME TABLE u TO t'
  gives 1 'RENAME TABLE t TO old; INSERT INTO old VALUES (0) RETURNING n; INSERT INTO t VALUES (0) RETURNING n' '1;10'
}

@test "a file keeps a local trigger whose table another server has dropped" {
  local folder=$DIR/box/sql/1/$DB
  on 1 'CREATE TABLE t (n INT); CREATE TRIGGER own BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 4711'
  cp "$folder/t.TRG" "$folder/own.TRN" "$DIR"
  on 1 'DROP TRIGGER own'
  kill_server sql/1
  cp "$DIR/t.TRG" "$DIR/own.TRN" "$folder" # as release 1.4 leaves a local one
  start_again
  until_true gives 1 "SELECT is_shared FROM information_schema.ndb_objects WHERE object_schema = '$DB'" NO
  gives 1 'INSERT INTO t VALUES (0) RETURNING n' 4711
  on 2 'DROP TABLE t; CREATE TABLE t (n INT)'
  gives 1 'INSERT INTO t VALUES (0) RETURNING n' 0
  grep -aA9 "^## TRIGGER $DB.own" "$DIR/box/sql/1/ndb_replaced_objects" | grep -aq 'SET NEW.n = 4711'
}

@test "a RENAME of things with several owners is refused, apart from the swap that moves a table into the cluster" {
  on 1 'CREATE TABLE t SELECT 1 n; CREATE VIEW v AS SELECT 2 n; CREATE TABLE own ENGINE=InnoDB SELECT 3 n'
  for pairs in 't TO x, v TO t' 'v TO x, own TO v' 't TO x, own TO y' 't TO x, temp TO y' 'temp TO x, v TO y'; do
    fails 1 "CREATE TEMPORARY TABLE temp (n INT); RENAME TABLE $pairs" 1296 'separate statements'
  done
  on 1 'RENAME TABLE own TO old, t TO own'
  gives 2 'SELECT * FROM own, v' '1 2'
}

@test "a script may create the same object on every server" {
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

has_runs() { [ "$(on "$1" "SELECT count(*) FROM runs WHERE $2")" -ge "$3" ]; }
start_schedulers() { for server in 1 2; do on $server 'SET GLOBAL event_scheduler = ON'; done; }

@test "an event runs once for each due time, and on another server when its own is read-only or killed" {
  on 1 'CREATE TABLE runs (server INT)'
  start_schedulers
  on 2 'CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO runs VALUES (@@server_id)'
  until_true has_runs 1 TRUE 4
  for server in 1 2; do
    until_true gives $server "SELECT last_executed IS NOT NULL FROM information_schema.events WHERE event_name = 'tick'" 1
  done
  gives 1 "SELECT (SELECT count(*) FROM runs) <= 1 + timestampdiff(SECOND, starts, sysdate()) FROM information_schema.events
           WHERE event_name = 'tick'" 1
  on 2 'SET GLOBAL read_only = ON; DELETE FROM runs'
  until_true has_runs 1 'server = 1' 1
  kill_server sql/2
  on 1 'DELETE FROM runs'
  PATIENCE=90 until_true has_runs 1 'server = 1' 1
  start_again
  on 1 'DROP EVENT tick'
}

@test "an event for one moment runs once, and then goes from all servers" {
  on 1 'CREATE TABLE runs (n INT)'
  start_schedulers
  for n in {1..6}; do
    on $((n % 2 + 1)) "CREATE EVENT once$n ON SCHEDULE AT now() + INTERVAL $((n / 5)) SECOND DO INSERT INTO runs VALUES ($n)"
  done
  for server in 1 2; do until_true gives $server 'SHOW EVENTS' ''; done
  gives 1 'SELECT n FROM runs ORDER BY n' '1;2;3;4;5;6'
}

@test "a run that MariaDB's scheduler has started ends if the event is meanwhile shared and dropped" {
  keeps_locally 1 "CREATE TABLE runs (n INT) ENGINE=InnoDB; SET GLOBAL ndb_pause_at = 'event.started';
    SET GLOBAL event_scheduler = ON; CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO INSERT INTO runs VALUES (1)"
  workers="SELECT count(*) FROM information_schema.processlist WHERE db = '$DB' AND command = 'Connect'"
  until_true gives 1 "$workers AND state LIKE 'Paused%'" 1
  on 1 "SET GLOBAL ndb_share_existing = '$DB'"
  on 2 'DROP EVENT e'
  resume 1
  until_true gives 1 "$workers" 0
  gives 1 'SELECT count(*) FROM runs' 0
}

@test "objects are shared although a local table stands in for their view, and rows of mysql.proc draw a warning" {
  on 1 "CREATE TABLE t (id INT); INSERT INTO t VALUES (1); CREATE TABLE v (id INT) ENGINE=MyISAM;
        CREATE PROCEDURE p() SELECT * FROM v; CREATE VIEW w AS SELECT * FROM v; DROP TABLE v; CREATE VIEW v AS SELECT * FROM t"
  gives 2 'CALL p(); SELECT * FROM w' '1;1'
  on 1 'DELETE FROM mysql.proc WHERE db = "none"; SHOW WARNINGS' | grep 'on this server only'
}

@test "an event of a local database runs on each server that has it" {
  start_schedulers
  for server in 1 2; do
    DB='' on $server "SET ndb_share_objects = OFF; CREATE DATABASE own; CREATE TABLE own.runs (n INT) ENGINE=InnoDB;
      CREATE EVENT own.e ON SCHEDULE AT now() DO INSERT INTO runs VALUES ($server)"
  done
  for server in 1 2; do until_true gives $server 'SELECT * FROM own.runs' $server; done
  for server in 1 2; do on $server 'DROP DATABASE own'; done
}

@test "a change of a view waits for another server's transaction that has used it" {
  on 1 'CREATE TABLE t SELECT 1 AS n; CREATE VIEW V AS SELECT n FROM t'
  open_session 1
  [ "$(say 'BEGIN; SELECT * FROM V')" = 1 ]
  for change in 'ALTER VIEW V AS SELECT 2' 'DROP VIEW V'; do fails 2 "SET lock_wait_timeout = 0; $change" 1205; done
  gives 2 'SELECT * FROM V' 1
  [ "$(say 'SELECT * FROM V; COMMIT')" = 1 ]
  on 2 'ALTER VIEW V AS SELECT 2'
  gives 1 'SELECT * FROM V' 2
}

@test "an event for one moment runs again when it gets a new one" {
  start_schedulers
  on 1 'CREATE TABLE runs (n INT);
        CREATE EVENT e ON SCHEDULE AT now() ON COMPLETION PRESERVE DO INSERT INTO runs VALUES (1)'
  for server in 1 2; do until_true gives $server "SELECT status FROM mysql.event WHERE db = '$DB'" DISABLED; done
  on 1 'ALTER EVENT e ON SCHEDULE AT now() + INTERVAL 2 SECOND ENABLE'
  until_true gives 1 'SELECT count(*) FROM runs' 2
}

@test "changes of one account on two servers all hold, and one of two new views of a name fails" {
  on 1 'CREATE USER busy; GRANT NDB_STORED_USER ON *.* TO busy'
  for server in 1 2; do
    {
      on $server "$(seq -f "GRANT SELECT ON d${server}x%g.* TO busy;" 15)"
      for n in {1..10}; do on $server "CREATE VIEW v$n AS SELECT $server; SELECT $n, $server" || true; done >"$DIR/won$server"
    } 3>&- &
    jobs_started+=($!)
  done
  wait "${jobs_started[@]}"
  for server in 1 2; do
    gives $server "SELECT count(*) FROM mysql.db WHERE user = 'busy'" 30
    diff <(grep -h '^[0-9]' "$DIR"/won? | sort -n) <(on $server "$(for n in {1..10}; do echo "SELECT $n, v$n.* FROM v$n;"; done)")
  done
}

@test "a blocked account stays blocked when another one changes" {
  on 1 "SET GLOBAL max_password_errors = 2; CREATE USER guessed IDENTIFIED BY 'other', bystander;
        GRANT NDB_STORED_USER ON *.* TO bystander"
  for word in a b; do
    is_denied guessed 1 'DO 1'
    on 2 "ALTER USER bystander IDENTIFIED BY '$word'"
  done
  [[ $(as guessed 1 'DO 1' 2>&1) == *4150* ]]
  on 1 "ALTER USER guessed IDENTIFIED BY 'sesame'"
  as guessed 1 'DO 1'
  on 1 'SET GLOBAL max_password_errors = DEFAULT'
}

@test "grants go with their routine, a role keeps its administrator, and an account stays shared through renames" {
  on 1 'CREATE PROCEDURE p() DO 1'
  on 2 "CREATE USER caller IDENTIFIED BY 'sesame'; GRANT EXECUTE ON PROCEDURE p TO caller"
  on 1 'DROP PROCEDURE p; CREATE PROCEDURE p() DO 2'
  is_denied caller 2 "CALL $DB.p()"
  on 1 'CREATE ROLE clerk; CREATE USER x1, x2; GRANT clerk TO x1; GRANT NDB_STORED_USER ON *.* TO x1'
  fails 1 'RENAME USER x1 TO x3, x2 TO x1, x3 TO x2' 1296 'separate statements'
  on 1 'RENAME USER x1 TO x3; RENAME USER x2 TO x1; RENAME USER x3 TO x2'
  gives 2 "REVOKE clerk FROM x2; SELECT user FROM mysql.user WHERE user LIKE 'x_'" x2
  gives 1 "SELECT user FROM mysql.user WHERE user LIKE 'x_' ORDER BY 1" 'x1;x2'
}

@test "a session's procedure meets another server's new trigger, and a repetition needs its result" {
  on 1 "$OBJECTS; CREATE TABLE audit (id INT); CREATE VIEW w AS SELECT 1; ALTER VIEW w AS SELECT 2"
  open_session 2
  say 'CALL p(1)'
  on 1 'CREATE TRIGGER auditing AFTER INSERT ON t FOR EACH ROW INSERT INTO audit VALUES (NEW.id)'
  [ "$(say 'CALL p(2); SELECT id FROM audit')" = 2 ]
  fails 2 'CREATE VIEW w AS SELECT 1' 1050
}

@test "procedures, EXECUTE and queries of several statements share their changes, also beside the query cache" {
  on 1 "CREATE TABLE own ENGINE=MyISAM SELECT 1 AS n; SET GLOBAL query_cache_type = ON;
        CREATE PROCEDURE p() CREATE USER made1; SET ndb_share_accounts = ON; CALL p(); EXECUTE IMMEDIATE 'CREATE USER made2'"
  gives 1 "DELIMITER //
    CREATE VIEW a AS SELECT 1; EXECUTE IMMEDIATE 'CREATE VIEW b AS SELECT 2'; CREATE FUNCTION f() RETURNS INT RETURN 3; DO 1//
    $(for _ in 1 2 3; do echo "SELECT n FROM own WHERE ';' != ''// DO 1; SELECT n FROM own//"; done)" '1;1;1;1;1;1'
  on 1 'SET GLOBAL query_cache_type = OFF'
  gives 2 "SELECT *, f() FROM a, b; SELECT count(*) FROM mysql.user WHERE user LIKE 'made_'" '1 2 3;2'
}

@test "a new event waits for its commit, also if it begins with an expression, and then runs once" {
  on 1 'CREATE TABLE runs (n INT) ENGINE=MyISAM; SET GLOBAL event_scheduler = ON;
        CREATE FUNCTION f() RETURNS INT BEGIN INSERT INTO runs VALUES (1); RETURN 1; END' --delimiter=//
  on 1 "SET GLOBAL ndb_pause_at = 'objects.before_commit'"
  begin 1 'CREATE EVENT e ON SCHEDULE AT now() DO IF f() THEN INSERT INTO runs VALUES (2); END IF' --delimiter=//
  until_true gives 1 "SELECT status FROM mysql.event WHERE db = '$DB'" DISABLED # by MariaDB's scheduler
  gives 1 'DO sleep(0.5); SELECT * FROM runs' ''
  resume 1
  outcome
  for server in 1 2; do until_true gives $server 'SHOW EVENTS' ''; done
  gives 1 'SELECT * FROM runs' '1;2'
}

@test "a recurring event has its first run at once, also with a single scheduler" {
  on 2 'SET GLOBAL event_scheduler = OFF'
  on 1 'SET GLOBAL event_scheduler = ON; CREATE TABLE runs (n INT);
        CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO INSERT INTO runs VALUES (1)'
  until_true gives 2 'SELECT * FROM runs' 1
}

@test "FLUSH PRIVILEGES shares what was written into the rows of a shared account" {
  on 1 "CREATE USER edited; GRANT NDB_STORED_USER, SELECT ON *.* TO edited; GRANT SELECT ON $DB.* TO edited;
        UPDATE mysql.db SET insert_priv = 'Y' WHERE user = 'edited'; FLUSH PRIVILEGES"
  gives 2 "SELECT insert_priv FROM mysql.db WHERE user = 'edited'; DROP USER edited" Y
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
  ndb-mgm backup start --wait
  on 1 'DROP USER cy@localhost; REVOKE SELECT (n) ON t FROM ada@localhost'
  is_denied cy 2 'SELECT 1'
  said=$(ndb-mgm backup fetch --to=- | ndb-restore --dry-run --replace - 2>&1)
  [[ $said == *"'ada@localhost' would get"*"'cy@localhost' would come back"* && $said != *"'reader'"* ]]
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
        DO nextval(s), nextval(s); CREATE TABLE texts (body TEXT); INSERT INTO texts VALUES ('tea'); ALTER TABLE texts ADD FULLTEXT (body);
        CREATE TABLE docs (id INT PRIMARY KEY, s TEXT); INSERT INTO docs VALUES (1, ''); ALTER TABLE docs ADD j JSON NOT NULL, ADD FULLTEXT (s);
        SET check_constraint_checks = 0; INSERT INTO docs VALUES (2, '', '{')"
  eval "$(ndb-sandbox env --dir="$DIR/other")"
  until_true gives 1 'SELECT n FROM v; SHOW TRIGGERS LIKE "none"' 1
  gives 1 "SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = '$DB'" 2
  ndb-changes -c "$first" --from="$epoch" --definitions | ndb-apply -c "$other"
  until_true gives 1 'SELECT * FROM later' 5
  has_objects 1 2 1
  gives 1 "SELECT e + 0, hex(s), nextval(s) FROM odd WHERE MATCH (body) AGAINST ('word');
           SELECT * FROM texts WHERE MATCH (body) AGAINST ('tea')" '0 EDA080 3;tea'
  gives 1 'SELECT id, quote(j) FROM docs ORDER BY id' "1 '';2 '{'"
  # A new start from a backup brings back the objects that this cluster remembers as dropped.
  on 1 "DROP DATABASE $DB"
  ndb-mgm -c "$first" backup start --wait
  ndb-mgm -c "$first" backup fetch --to=- | ndb-restore --restore-epoch -
  until_true gives 1 'SELECT * FROM later' 5
  until_true gives 1 'SELECT f(2)' 4
}

@test "DROP DATABASE succeeds while the server forgets the database's objects" {
  on 1 "$(for _ in {1..60}; do echo "CREATE VIEW $DB.v AS SELECT 1; DROP DATABASE $DB; CREATE DATABASE $DB;"; done)"
  gives 2 'SHOW TABLES' ''
}

# bats test_tags=long
@test "a server that dies while it changes an account or brings a table's triggers has done so everywhere or nowhere" {
  state="SELECT user, select_priv FROM mysql.db WHERE db = '$DB'; SELECT user FROM mysql.user WHERE user LIKE 'mortal%';
         SELECT trigger_name FROM information_schema.triggers JOIN information_schema.tables
           ON table_schema = trigger_schema AND table_name = event_object_table WHERE table_schema = '$DB' AND engine LIKE 'ndb%'"
  dies_in() {
    on 1 "DROP USER IF EXISTS mortal, mortal2; SET ndb_share_accounts = ON; CREATE USER mortal; DROP TABLE IF EXISTS t;
          CREATE TABLE t (n INT) ENGINE=InnoDB; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1"
    begin_until "$1" 1 "SET ndb_share_accounts = ON; $2"
    kill_server sql/1
    outcome
    start_again
    for server in 1 2; do PATIENCE=90 until_true gives $server "$state" "$3"; done
  }
  for change in 'CREATE USER mortal2:mortal;mortal2' "GRANT SELECT ON $DB.* TO mortal:mortal Y;mortal" \
    'RENAME USER mortal TO mortal2:mortal2' 'DROP USER mortal:'; do
    for point in statement.executed objects.before_commit; do dies_in $point "${change%:*}" mortal; done
    dies_in statement.shared "${change%:*}" "${change#*:}"
  done
  dies_in names.claimed 'ALTER TABLE t ENGINE=NDB' mortal
  # MariaDB's recovery completes an ALTER TABLE whose copy is full.
  for point in rename.before_commit statement.executed statement.shared; do
    dies_in $point 'ALTER TABLE t ENGINE=NDB' 'mortal;g'
  done
}

@test "a statement about one routine or event shares no other difference of its server" {
  on 1 "$OBJECTS; DELETE FROM mysql.proc WHERE db = '$DB' AND name = 'p'; DELETE FROM mysql.event WHERE db = '$DB';
        CREATE PROCEDURE other() DO 1; CREATE EVENT another ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DO 1"
  gives 2 "SELECT name FROM mysql.proc WHERE db = '$DB' UNION SELECT name FROM mysql.event WHERE db = '$DB' ORDER BY 1" \
    'another;e;f;other;p'
}

@test "another server's CREATE passes for a repetition only if its result is there" {
  trigger='CREATE TRIGGER audit AFTER INSERT ON t FOR EACH ROW DO 1'
  on 1 "CREATE TABLE t (id INT PRIMARY KEY); $trigger; RENAME TABLE t TO old; CREATE TABLE t LIKE old;
        CREATE FUNCTION f() RETURNS TEXT RETURN 'a  b'"
  fails 2 "$trigger" 1359
  fails 2 "CREATE FUNCTION f() RETURNS TEXT RETURN 'a b'" 1304
}

@test "an account is shared behind any comment, and PUBLIC in any spelling" {
  mariadb --no-defaults --comments --socket="$(socket_of 1)" -e "CREATE USER commented;
    /* the shop's */ GRANT NDB_STORED_USER ON *.* TO commented; SET ndb_share_accounts = ON; GRANT SELECT ON $DB.* TO public"
  gives 2 "SELECT user FROM mysql.global_priv WHERE user = 'commented' UNION ALL SELECT user FROM mysql.db WHERE db = '$DB'" \
    'commented;PUBLIC'
  on 1 "DROP USER commented; REVOKE SELECT ON $DB.* FROM PUBLIC"
}

@test "rows of mysql.global_priv share no account, and draw a warning once the cluster has shared ones" {
  on 1 'CREATE USER marked; GRANT NDB_STORED_USER ON *.* TO marked'
  on 1 "INSERT INTO mysql.global_priv VALUES ('%', 'loaded', '{}'); SHOW WARNINGS; FLUSH PRIVILEGES" | grep 'shares no new account'
  gives 2 "SELECT user FROM mysql.global_priv WHERE user IN ('marked', 'loaded')" marked
  on 1 'DROP USER marked, loaded'
}
