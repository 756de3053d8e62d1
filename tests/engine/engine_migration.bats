#!/usr/bin/env bats
# ndb-migrate, between plain servers and the cluster.
load ../cli/cluster
load ../cli/pages
load engine
load engine_applications
load engine_migration

setup_file() {
  start_cluster_for_moves --set=DataMemory=256M
  start_plain old 100 --event-scheduler=ON --gtid-strict-mode
  start_plain new 101 --event-scheduler=ON
}
teardown_file() {
  stop_plain
  stop_sql
}
setup() { cd "$BATS_TEST_TMPDIR" || return 1; }
teardown() {
  stop_writers || true
  end_ours KILL "$DIR"/galera*.started
  for server in old new sql1; do
    at $server --column-names -e 'SHOW ALL SLAVES STATUS\G' | grep 'Error: .' || true
    at $server -e 'STOP ALL SLAVES' || true
    for name in $(at $server -e 'SHOW ALL SLAVES STATUS' | cut -f 1); do at $server -e "RESET SLAVE '$name' ALL"; done
  done
}

# move FROM TO WORK: copies, verifies and switches under writers, and verifies the way back under writers, too.
move() {
  write_to "$1" "$DB" "$3" 200
  migrate start "$1" "$2"
  verify "$1" "$2"
  stop_writers
  at "$1" "$DB" -e 'INSERT INTO orders (customer) SELECT seq FROM seq_1_to_20' # InnoDB logs none of these numbers
  switch "$@"
}
switch() {
  migrate switch "$1" "$2"
  write_to "${2/sql1/sql2}" "$DB" "$3" 200
  verify "$2" "$1"
  stop_writers
}
# refuses TEXT COMMAND..
refuses() {
  run "${@:2}"
  [[ $status == 1 && $output == *"$1"* ]] || { echo "$status: $output" && false; }
}
has_database() { [ -n "$(at "$1" -e "SHOW DATABASES LIKE '$DB'")" ]; }
is_untouched() { ! has_database "$2" && phase_is none "$1" "$2"; }
small_database() {
  DB=Small$BATS_TEST_NUMBER
  at "$1" -e "CREATE DATABASE $DB; CREATE TABLE $DB.t (n INT AUTO_INCREMENT PRIMARY KEY) SELECT 1 n"
}
small_work() { echo 'INSERT INTO t VALUES ();'; }

shop_work() {
  echo "CALL sell($((RANDOM % 50 + 1))); INSERT INTO visits VALUES ($1 % 3); DELETE FROM visits WHERE n = 1 LIMIT 1;"
  (($1 % 9)) || echo "REPLACE INTO customers VALUES ($((RANDOM % 50 + 1)), uuid(), 0);"
}
blog_work() { echo "INSERT INTO posts VALUES ($1); CREATE OR REPLACE PROCEDURE p() DO $1; CREATE OR REPLACE TABLE scratch (n INT);"; }
event_is() { [ "$(at "$1" -e "SELECT status FROM information_schema.events WHERE event_schema = '$DB' AND event_name = 'tick'")" = "$2" ]; }
has_ticked() { [ "$(at "$1" -e 'SELECT max(n) FROM my_shop.ticks')" -gt "$2" ]; }

@test "one database among others moves in, back, in again and out, with its accounts, definers, sequence and event" {
  at old --comments <<'END'
CREATE DATABASE blog; CREATE TABLE blog.posts (n INT);
CREATE DATABASE my_shop; USE my_shop;
CREATE ROLE clerk; CREATE USER app@'%' IDENTIFIED BY 'it''s'; CREATE USER owner@localhost ACCOUNT LOCK;
CREATE SEQUENCE tickets CACHE 5;
CREATE TABLE customers (id INT PRIMARY KEY, name VARCHAR(40) UNIQUE, orders INT NOT NULL) SELECT seq id, seq name, 0 orders FROM seq_1_to_50;
CREATE TABLE orders (id INT PRIMARY KEY DEFAULT nextval(tickets), customer INT, note TEXT,
  FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
CREATE TABLE visits (n INT);
CREATE TABLE countries (code CHAR(2) PRIMARY KEY) ENGINE=MyISAM ROW_FORMAT=FIXED SELECT 'no' code;
CREATE TABLE ticks (n INT AUTO_INCREMENT PRIMARY KEY) PARTITION BY RANGE (n) (PARTITION a VALUES LESS THAN MAXVALUE) SELECT 1 n;
CREATE TABLE spread (n INT PRIMARY KEY) PARTITION BY KEY (n) PARTITIONS 3;
CREATE DEFINER = owner@localhost TRIGGER counts AFTER INSERT ON orders FOR EACH ROW
  UPDATE customers SET orders = orders + 1 WHERE id = NEW.customer;
CREATE DEFINER = owner@localhost PROCEDURE sell(c INT) INSERT INTO orders VALUES (nextval(tickets), c, uuid());
CREATE DEFINER = owner@localhost FUNCTION luck() RETURNS DOUBLE RETURN /* kept */ rand();
CREATE DEFINER = owner@localhost VIEW best AS SELECT name FROM customers WHERE orders > 1;
CREATE DEFINER = owner@localhost EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO ticks VALUES ();
GRANT ALL ON my_shop.* TO owner@localhost; GRANT SELECT ON my_shop.best TO clerk; GRANT EXECUTE ON PROCEDURE sell TO app@'%';
GRANT SELECT ON blog.* TO app@'%'; GRANT clerk TO app@'%'; SET DEFAULT ROLE clerk FOR app@'%';
END
  at old --binary-mode my_shop <<<$'CREATE PROCEDURE from_windows() SELECT \'a\r\nb\''
  DB=my_shop
  migrate start old sql1 --dry-run >report
  grep -x "moves: the role 'clerk'" report
  grep -x "moves: the account 'owner'@'localhost'" report
  is_untouched old sql1
  as_app() { at "$1" --user=app --password="it's" my_shop -e 'CALL sell(1); SELECT count(*) >= 0 FROM best'; }

  write_to old blog blog_work 80
  move old sql1 shop_work
  [ "$(at sql2 -e "SELECT DISTINCT engine FROM information_schema.tables WHERE table_schema IN ('my_shop', 'blog')
                   AND engine IS NOT NULL")" = ndbcluster ]
  [ "$(as_app sql2)" = 1 ]
  event_is old SLAVESIDE_DISABLED
  until_true has_ticked sql2 "$(at sql2 -e 'SELECT max(n) FROM my_shop.ticks')"

  switch sql1 old shop_work
  event_is sql2 SLAVESIDE_DISABLED
  event_is old ENABLED
  switch old sql1 shop_work
  migrate finish old sql1

  at sql2 -e 'CREATE DATABASE wiki; CREATE TABLE wiki.posts (n INT)'
  write_to sql2 wiki blog_work 80
  move sql1 new shop_work
  [ "$(at new -e "SELECT DISTINCT engine FROM information_schema.tables WHERE table_schema IN ('my_shop', 'wiki')
                  AND engine IS NOT NULL")" = InnoDB ]
  [ "$(as_app new)" = 1 ]
  until_true has_ticked new "$(at new -e 'SELECT max(n) FROM my_shop.ticks')"
  at new -e 'DROP EVENT my_shop.tick'
}

@test "each subcommand is killed after each of its steps, and goes on when it is repeated" {
  small_database old
  at old "$DB" -e "CREATE EVENT tick ON SCHEDULE EVERY 1 DAY DO DO 1; CREATE EVENT idle ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1"
  dies() { # AFTER-STEP PHASE SUBCOMMAND
    NDB_FAULT="after $1" run migrate "$3" old sql1
    [ "$status" = 137 ] || { echo "$1: $status: $output" && false; }
    phase_is "$2" old sql1
  }
  write_to old "$DB" small_work 1000
  for step in claim_target reserve_source release_source copy; do dies $step copying start; done
  refuses 'other direction' migrate start sql1 old
  refuses "run 'start' first" migrate switch old sql1
  dies drop_copy copying start
  dies follow following start
  migrate start old sql1
  stop_writers
  refuses 'add --abandon' migrate finish old sql1
  DB=${DB^^} refuses 'a replica already' migrate switch old sql1

  dies stop_events switching switch
  run migrate status old sql1
  [ "$status" = 3 ]
  migrate start old sql1 # the application returns to the source
  event_is old ENABLED
  at old "$DB" -e "$(small_work)"
  for step in reserve_source drain compare; do dies $step switching switch; done
  for step in hand_over start_events; do dies $step handed-over switch; done
  refuses "repeat 'switch'" migrate finish old sql1
  at sql2 "$DB" -e "$(small_work)"
  dies follow_back switched switch
  migrate switch old sql1
  migrate status old sql1
  refuses 'has been switched' migrate start old sql1
  verify sql1 old
  event_is old SLAVESIDE_DISABLED
  [ "$(at sql2 "$DB" -e 'SHOW EVENTS' | cut -f 2,11 | sort | xargs)" = 'idle DISABLED tick ENABLED' ]

  migrate finish old sql1 --dry-run
  phase_is switched old sql1
  dies release_source none finish
  migrate finish old sql1
}

@test "what would give a wrong copy is refused, and the target stays as it was" {
  small_database old
  is_refused() { # TEXT CAUSE REMEDY
    at old "$DB" -e "$2"
    refuses "$1" migrate start old sql1
    at old "$DB" -e "$3"
    is_untouched old sql1
  }
  is_refused 'needs binlog_format = ROW' 'SET GLOBAL binlog_format = MIXED' 'SET GLOBAL binlog_format = ROW'
  is_refused 'needs sql_select_limit' 'SET GLOBAL sql_select_limit = 1000' 'SET GLOBAL sql_select_limit = DEFAULT'
  is_refused 'a replica already' "CHANGE MASTER 'other' TO $(login_to new)" "RESET SLAVE 'other' ALL"
  is_refused 'has the engine MEMORY' 'CREATE TABLE x (n INT) ENGINE=MEMORY' 'DROP TABLE x'
  is_refused 'a dump rounds 1 values' 'CREATE TABLE x (f FLOAT) SELECT 1.2345678 f' 'DROP TABLE x'
  is_refused 'a dump rounds the default of f' 'CREATE TABLE x (f FLOAT DEFAULT 16777215, g FLOAT DEFAULT 1.5)' 'DROP TABLE x'
  is_refused 'a dump alters 1 values' "CREATE TABLE x (s TEXT CHARSET sjis) SELECT _sjis x'433a5c78' s" 'DROP TABLE x'
  is_refused 'depend on the time zone' "SET time_zone = '+05:00'; CREATE TABLE x (at TIMESTAMP, d DATE AS (date(at)) STORED);
    INSERT INTO x (at) VALUES ('2020-01-01 02:00')" 'DROP TABLE x'
  is_refused "a dump puts '?'" "CREATE TABLE x (s CHAR(1) DEFAULT '😀')" 'DROP TABLE x'
  is_refused 'WITH SYSTEM VERSIONING' 'CREATE TABLE x (n INT) WITH SYSTEM VERSIONING' 'DROP TABLE x'
  is_refused 'which stops a dump' 'CREATE TABLE x (n INT); CREATE VIEW v AS SELECT n FROM x; DROP TABLE x' 'DROP VIEW v'
  is_refused 'to which a foreign key' 'CREATE DATABASE far; CREATE TABLE far.p (n INT KEY); CREATE TABLE x (n INT REFERENCES far.p (n))' \
    'DROP TABLE x; DROP DATABASE far'
  is_refused 'ENABLE or DISABLE' 'CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE ON SLAVE DO DO 1' 'DROP EVENT e'
  refuses 'without the plugin' migrate start old new
  DB=absent refuses 'has no database' migrate start old sql1

  for mistake in 'master_password=wrong:Access denied' "master_port=$(cat "$DIR/new.port"):server_id 101" 'master_usr=x:not known'; do
    printf '%s\n' "!include $DIR/old.cnf" '[ndb-migrate]' "${mistake%:*}" >"$DIR/mistaken.cnf"
    refuses "${mistake#*:}" migrate start mistaken sql1
    is_untouched old sql1
  done

  at sql2 -e "CREATE DATABASE ${DB^^}; CREATE TABLE ${DB^^}.precious (n INT)"
  refuses 'drop it first' migrate start old sql1
  DB=${DB,,} refuses 'has no database' migrate start sql1 new
  at sql1 "${DB^^}" -e 'SELECT * FROM precious'
}

@test "the switch is undone if the replica has skipped a statement, or has another FLOAT default" {
  small_database old
  at old "$DB" -e "CREATE TABLE f (x FLOAT DEFAULT 16777200, at TIMESTAMP NOT NULL); GRANT SELECT ON $DB.* TO 'a, which b' IDENTIFIED BY 'x'"
  at sql1 -e 'SET GLOBAL explicit_defaults_for_timestamp = OFF'
  migrate start old sql1
  at sql1 -e "SET GLOBAL explicit_defaults_for_timestamp = ON; SHOW GRANTS FOR 'a, which b'"
  verify old sql1
  at old -e "TRUNCATE $DB.t"
  refuses 'the copy differs' migrate switch old sql1
  phase_is following old sql1
  at sql1 "$DB" -e 'TRUNCATE t'
  at old -e "ALTER TABLE $DB.f ALTER x SET DEFAULT 16777215"
  refuses 'exact default of x' migrate switch old sql1
  migrate switch old sql1 --no-compare
  at sql1 "$DB" -e 'CREATE TABLE g (x FLOAT DEFAULT 1.2345678); ALTER TABLE f ALTER x SET DEFAULT 16777213'
  verify sql1 old
}

@test "altered sequences move, and so do events in another character set, and those that fall due during the switch" {
  small_database old
  at old "$DB" -e 'CREATE SEQUENCE up; CREATE SEQUENCE down INCREMENT -1 MAXVALUE 9 NOCACHE; DO nextval(up), nextval(down), nextval(down)'
  at old "$DB" --default-character-set=latin1 <<<$'CREATE EVENT `l\xf6schen` ON SCHEDULE EVERY 1 DAY COMMENT \'\xe4 it\'\'s\' DO DO \'\xfc\''
  shown() { at "$1" -e "SELECT event_name, event_comment, event_definition FROM information_schema.events WHERE event_schema = '$DB'"; }
  migrate start old sql1
  at old "$DB" -e 'ALTER SEQUENCE up INCREMENT 7 MAXVALUE 99999 NOCACHE RESTART 5; ALTER SEQUENCE down RESTART 9 CYCLE;
    CREATE TABLE done (n INT)'
  for n in 1 2 3 4 5 6; do at old "$DB" -e "CREATE EVENT e$n ON SCHEDULE AT now() + INTERVAL $n SECOND DO INSERT INTO done VALUES ($n)"; done
  NDB_FAULT='after stop_events' run migrate switch old sql1
  sleep 7 # all are due
  migrate switch old sql1
  have_all_run() { [ "$(shown sql1)" = $'löschen\tä it\'s\tDO \'ü\'' ]; }
  until_true have_all_run
  [ "$(at sql2 "$DB" -e 'SELECT group_concat(n ORDER BY n) FROM done')" = 1,2,3,4,5,6 ]
  [ "$(at sql2 "$DB" -e 'SELECT nextval(up), nextval(up), nextval(down)' | xargs)" = '5 12 9' ]
  [[ $(shown old) == *$'löschen\tä it\'s\tDO \'ü\''* ]]
}

@test "a MyISAM table moves only if nobody writes to it, before or during the copy" {
  small_database old
  at old "$DB" -e 'ALTER TABLE t ENGINE=MyISAM'
  # A program in front of the real one writes at a known moment.
  writes_before() {
    mkdir "$1"
    printf '#!/bin/sh\nmariadb --defaults-file="%s" %s -e "%s"\nexec "%s" "$@"\n' "$DIR/old.cnf" "$DB" "$(small_work)" \
      "$(command -v "$1")" >"$1/$1"
    chmod +x "$1/$1"
    cp "$BIN/ndb-migrate" "$1"
  }
  writes_before ndb-size
  PATH=$PWD/ndb-size:$PATH refuses 'the table t is being written' migrate start old sql1 --dry-run
  writes_before mariadb-dump
  PATH=$PWD/mariadb-dump:$PATH refuses 'the table t is being written' migrate start old sql1
  [[ $output == *'undo: drop'* ]]
  is_untouched old sql1

  migrate start old sql1
  at old "$DB" -e "$(small_work)"
  verify old sql1
  migrate finish old sql1 --abandon
  phase_is none old sql1
  has_database sql1
}

# notices_late_write FROM TO WRITER: the switch waits for the replica, which waits for a lock until a third server has written.
notices_late_write() {
  local switcher ended=0
  locker_id() { at "$1" -e "SELECT id FROM information_schema.processlist WHERE info = 'DO sleep(600)'" | grep .; }
  waits() { at "$1" -e 'SHOW FULL PROCESSLIST' | grep 'master_gtid_wait('; }
  has_rows() { [ "$(at "$1" "$DB" -e 'SELECT count(*) FROM t')" -ge "$2" ]; }
  write() { until_true has_rows "$1" "$(at "$2" "$DB" -e "$(small_work) SELECT count(*) FROM t")"; }
  at "$2" "$DB" -e 'LOCK TABLES t WRITE; DO sleep(600)' 3>&- &
  until_true locker_id "$2"
  write "$1" "$3"
  migrate switch "$1" "$2" >said 2>&1 3>&- &
  switcher=$!
  until_true waits "$2"
  write "$1" "$3"
  at "$2" -e "KILL $(locker_id "$2")"
  wait "$switcher" || ended=$?
  grep 'the table t is still being written' said
  [ "$ended" = 1 ]
  phase_is following "$1" "$2"
  event_is "$1" ENABLED
}

@test "a switch is refused while the application runs, also on another SQL server, and its events go on" {
  small_database sql1
  at sql1 "$DB" -e "CREATE EVENT tick ON SCHEDULE EVERY 1 DAY DO DO 1"
  migrate start sql1 new
  has_session() { [ -n "$(at sql1 -e "SELECT id FROM information_schema.processlist WHERE db = '$DB' AND command <> 'Connect'")" ]; }
  write_to sql1 "$DB" small_work
  until_true has_session
  refuses 'still uses the database' migrate switch sql1 new
  stop_writers

  notices_late_write sql1 new sql2

  at new -e 'SET GLOBAL event_scheduler = OFF'
  refuses 'needs event_scheduler' migrate switch sql1 new --dry-run
  at new -e 'SET GLOBAL event_scheduler = ON'
  at sql2 "$DB" -e "ALTER EVENT tick DO DO 2; CREATE EVENT later ON SCHEDULE EVERY 1 DAY DO DO 'é'" # the log has neither
  switch sql1 new small_work
  event_is new ENABLED
}

# waits_for_writer FROM TO COMMAND..: the command commits a write while the switch waits for it.
waits_for_writer() {
  local status=0
  migrate switch "$1" "$2" --timeout=600 2>refusal 3>&- &
  is_locking() { at "$1" -e "SHOW PROCESSLIST" | grep -q 'LOCK TABLES'; }
  PATIENCE=600 until_true is_locking "$1"
  "${@:3}"
  wait $! || status=$?
  grep 'still being written' refusal
  [ "$status" = 1 ]
}

@test "a switch notices a prepared transaction, and an open one of a session in another database" {
  small_database old
  migrate start old sql1
  migrate switch old sql1

  mkfifo statements
  at sql2 --unbuffered <statements >answers 3>&- &
  exec {writer}>statements
  echo "BEGIN; INSERT INTO $DB.t VALUES (); SELECT 'open';" >&"$writer"
  until_true grep -q open answers
  commit() { echo 'COMMIT;' >&"$writer"; }
  waits_for_writer sql1 old commit
  exec {writer}>&-
  migrate switch sql1 old

  at old "$DB" -e "XA START 'x'; $(small_work) XA END 'x'; XA PREPARE 'x'"
  run migrate switch old sql1 --timeout=2
  at old -e "XA ROLLBACK 'x'"
  [ "$status" = 1 ]
  phase_is following old sql1
}

@test "status reports a replica that has stopped or lost its filters, start repairs it, and the printed lines outlast a restart" {
  DB=With_underscore
  at sql1 -e "CREATE DATABASE $DB; CREATE TABLE $DB.t (n INT AUTO_INCREMENT PRIMARY KEY)"
  reports() {
    run migrate status sql1 new
    [[ $status == 3 && $output == *"trouble: "*"$1"* ]]
  }
  restart() {
    shut_down new
    run_plain new 101 --event-scheduler=ON
  }
  migrate start sql1 new >said
  at new "$DB" -e 'INSERT INTO t VALUES (1)'
  at sql2 "$DB" -e 'INSERT INTO t VALUES (1)'
  until_true reports Duplicate
  run migrate switch sql1 new
  [[ $status != 0 && $output == *Duplicate* ]]
  at new "$DB" -e 'DELETE FROM t'
  migrate start sql1 new
  migrate status sql1 new

  restart
  until_true reports 'lost its filters'
  grep '^  ' said >>"$DIR/new.server"
  restart
  until_true migrate status sql1 new
  verify sql1 new
}

@test "texts that look like a dump's own lines, and accounts that the target has, stay as they are" {
  small_database old
  at old --comments "$DB" <<'END'
CREATE TABLE odd (s VARCHAR(99) DEFAULT ' ROW_FORMAT=FIXED;', b BLOB) COMMENT ' ENGINE=ndbcluster';
INSERT INTO odd VALUES ('a;\n-- b\r\nDELIMITER ;;', 0x00ff0a3b0a), ('😀', '');
CREATE PROCEDURE lines_of_a_dump() SELECT 'x;

-- y
CREATE TABLE z (
) ROW_FORMAT=FIXED;;
DELIMITER ;;
';
SET NAMES latin1, sql_mode = ANSI_QUOTES, time_zone = '+02:00';
CREATE EVENT tick ON SCHEDULE EVERY 1 DAY DO SELECT 'é ON COMPLETION PRESERVE ENABLE' FROM "t";
END
  at old -e "GRANT SELECT ON $DB.* TO known IDENTIFIED BY 'old'; GRANT RELOAD ON *.* TO known; GRANT ALL ON *.* TO boss IDENTIFIED BY 'x'"
  at sql1 -e "CREATE USER known IDENTIFIED BY 'new'"
  printf '%s\n' "!include $DIR/old.cnf" '[mariadb-dump]' no-data >"$DIR/meddling.cnf"
  migrate start meddling sql1
  switch old sql1 small_work
  [ "$(at sql2 --user=known --password=new "$DB" -e 'SELECT count(*) FROM odd')" = 2 ]
  [ "$(at sql2 -e "SELECT user, reload_priv FROM mysql.user WHERE user IN ('known', 'boss')" | xargs)" = 'known N' ]
}

# galera_moves NAME [OPTION..]: a database leaves a Galera cluster of two nodes, whose second node takes the writes, and returns.
galera_moves() {
  unpack galera-4
  local first=${1}1 second=${1}2 ports
  mapfile -t ports < <(free_ports 4)
  # The second node begins with the files of the first, so a state transfer only has to tell the position.
  cat >wsrep_sst_position <<'END'
#!/bin/bash
[[ $* =~ --datadir\ ([^ ]*) ]] && file=${BASH_REMATCH[1]}../position
if [[ $* =~ --gtid\ ([^ ]*)\ --gtid-domain-id\ ([0-9]*) ]]; then
  echo "${BASH_REMATCH[*]:1}" >"$file" && echo "done ${BASH_REMATCH[1]}"
else
  mkfifo "$file" && echo 'ready 127.0.0.1' && timeout 120 cat "$file" && rm "$file"
fi
END
  chmod +x wsrep_sst_position
  PATH=$PWD:$PATH
  node() { # FUNCTION NAME PORT IST-PORT PEER [OPTION..]
    "$1" "$2" 110 --wsrep-on --wsrep-provider="$PWD/usr/lib/libgalera_smm.so" --wsrep-sst-method=position --log-slave-updates \
      --wsrep-node-address="127.0.0.1:$3" --wsrep-cluster-address="gcomm://$5" --innodb-autoinc-lock-mode=2 --event-scheduler=ON \
      --wsrep-provider-options="gmcast.listen_addr=tcp://127.0.0.1:$3;ist.recv_addr=127.0.0.1:$4;gcache.size=8M" \
      --slave-parallel-threads=0 "${@:6}"
  }
  node start_plain "$first" "${ports[@]:0:2}" '' "${@:2}"
  shut_down "$first"
  cp -a "$DIR/$first" "$DIR/$second"
  cp "$DIR/$first.server" "$DIR/$second.server"
  free_port >"$DIR/$second.port"
  node run_plain "$first" "${ports[@]:0:2}" '' "${@:2}"
  node run_plain "$second" "${ports[@]:2:2}" "127.0.0.1:${ports[0]}" "${@:2}"
  [ "$(at "$first" -e "SHOW STATUS LIKE 'wsrep_cluster_size'" | cut -f 2)" = 2 ]
  small_database "$first"
  at "$first" "$DB" -e 'CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO t VALUES ()'

  write_to "$second" "$DB" small_work
  migrate start "$first" sql1
  verify "$first" sql1
  stop_writers
  notices_late_write "$first" sql1 "$second"
  switch "$first" sql1 small_work
  event_is sql2 ENABLED
  event_is "$second" SLAVESIDE_DISABLED

  migrate switch sql1 "$first"
  write_to "$second" "$DB" small_work
  verify "$first" sql1
  stop_writers
  at "$first" "$DB" -e 'ALTER EVENT tick DISABLE'
  until_true verify "$second" sql1
  migrate finish sql1 "$first"
  shut_down "$second"
  shut_down "$first"
  node run_plain "$first" "${ports[@]:0:2}" '' --skip-log-slave-updates
  refuses 'needs log_slave_updates = ON' migrate start "$first" sql1
  shut_down "$first"
}

# bats test_tags=long
@test "a database moves from a Galera cluster, and back" {
  galera_moves galera
}

# bats test_tags=long
@test "so it does with wsrep_gtid_mode" {
  galera_moves galera_gtid --wsrep-gtid-mode --wsrep-gtid-domain-id=7
}

# Changes one row of each table in turn: it deletes the row, and inserts it again with its children.
generic_work() {
  local table=${TABLES[$1 % ${#TABLES[@]}]}
  echo "SET foreign_key_checks = 0; BEGIN; DELETE FROM \`$table\` LIMIT 2; ${FILLS[$table]/ WHERE NOT EXISTS*/}; COMMIT;"
}
# finds TEXT CHANGE UNDO: a change that only the replica gets.
finds() {
  at "$REPLICA" "$DB" -e "SET sql_log_bin = 0; $2"
  run verify "$PRIMARY" "$REPLICA"
  [[ $status == 1 && $output == *"$1"* && $output == *": 1 differ" ]] || { echo "$output" && false; }
  at "$REPLICA" "$DB" -e "SET sql_log_bin = 0; $3"
}
finds_planted_differences() {
  PRIMARY=$1 REPLICA=$2
  local trigger='CREATE TRIGGER planted BEFORE INSERT ON planted FOR EACH ROW SET NEW.f = 0.5'
  finds 'row id=1: differs' "UPDATE planted SET s = 'ASH' WHERE id = 1" "UPDATE planted SET s = 'ash' WHERE id = 1"
  finds 'row id=1: differs' "UPDATE planted SET s = 'ash ' WHERE id = 1" "UPDATE planted SET s = 'ash' WHERE id = 1"
  finds 'row id=2: differs' "UPDATE planted SET s = '' WHERE id = 2" 'UPDATE planted SET s = NULL WHERE id = 2'
  finds 'row id=2: differs' 'UPDATE planted SET f = 1 + pow(2, -23) WHERE id = 2' 'UPDATE planted SET f = 1 WHERE id = 2'
  finds 'row n=7: 2 on the source, 1 on the target' 'DELETE FROM twins LIMIT 1' 'INSERT INTO twins VALUES (7)'
  finds "trigger $DB.planted: only on the source" 'DROP TRIGGER planted' "SET sql_mode = ''; $trigger"
}
# application DATABASE FILE..
application() {
  DB=$1
  at old -e "CREATE DATABASE IF NOT EXISTS $DB"
  zcat -f "${@:2}" | at old --init-command="SET sql_mode = ''" "$DB"
  at old "$DB" -e "SET @rows = 200; $(cat "$BATS_TEST_DIRNAME/fill_tables.sql")" >inserts
  at old --init-command='SET foreign_key_checks = 0' --force "$DB" <inserts
  ndb-size --format=json "$DB" -- --defaults-file="$DIR/old.cnf" >report
  jq -e '[.tables[].refused[]] == []' report
  jq -r '.stays_behind[] | capture("^(?<t>[^ ]*), whose engine").t | "ALTER TABLE \(.) ENGINE=InnoDB;"' report | at old
  jq -r '.tables[] | .name as $t | .changes[] | capture("values of (?<c>[^ ]*) to six").c | "ALTER TABLE \($t) MODIFY `\(.)` DOUBLE;"' \
    report | at old
  declare -gA FILLS=()
  while read -r line; do
    [[ $line =~ INTO\ \`([^\`]*) ]] && FILLS[${BASH_REMATCH[1]}]=${line/seq_1_to_200/seq_1_to_5}
  done <inserts
  mapfile -t TABLES < <(at old -e "SELECT table_name FROM information_schema.tables WHERE table_schema = '$DB' AND engine = 'InnoDB'")
  at old "$DB" -e "SET sql_mode = ''; CREATE TABLE planted (id INT PRIMARY KEY, s VARCHAR(9), f FLOAT);
    INSERT INTO planted VALUES (1, 'ash', 1), (2, NULL, 1); CREATE TABLE twins (n INT); INSERT INTO twins VALUES (7), (7);
    CREATE TRIGGER planted BEFORE INSERT ON planted FOR EACH ROW SET NEW.f = 0.5"

  write_to old "$DB" generic_work
  migrate start old sql1
  verify old sql1
  finds_planted_differences old sql1
  stop_writers
  switch old sql1 generic_work
  migrate finish old sql1

  write_to sql2 "$DB" generic_work
  migrate start sql1 new
  verify sql1 new
  finds_planted_differences sql1 new
  stop_writers
  switch sql1 new generic_work
}

# bats test_tags=long
@test "ZoneMinder moves in and out" {
  unpack zoneminder
  sed "s|^source /usr|source $PWD/usr|" usr/share/zoneminder/db/zm_create.sql >schema.sql
  application zm schema.sql
}

# bats test_tags=long
@test "Roundcube moves in and out" {
  unpack roundcube-core
  application roundcube usr/share/roundcube/SQL/mysql.initial.sql
}

# bats test_tags=long
@test "Cacti moves in and out" {
  unpack cacti
  application cacti usr/share/doc/cacti/cacti.sql
}
