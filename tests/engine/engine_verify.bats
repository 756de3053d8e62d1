#!/usr/bin/env bats
# ndb-compare between two plain servers, of which the second replicates. engine_migration.bats tries it with the cluster.
load ../cli/cluster
load ../cli/pages
load engine
load engine_migration

setup_file() {
  export DIR=$BATS_FILE_TMPDIR
  start_plain one 1
  start_plain two 2 --skip-log-bin
  at two -e "CHANGE MASTER TO $(login_to one), master_use_gtid = slave_pos"
  at two -e "SET GLOBAL gtid_slave_pos = '$(at one -e 'SELECT @@gtid_binlog_pos')'; START SLAVE"
  until_true is_replicating two
}
teardown_file() { stop_plain; }
setup() {
  DB=d$BATS_TEST_NUMBER
  at one -e "CREATE DATABASE $DB"
  cd "$BATS_TEST_TMPDIR" || return 1
}
teardown() { stop_writers; }

compare() { ndb-compare --source="$DIR/one.cnf" --target="$DIR/two.cnf" "$@"; }
both() {
  at one "$DB" -e "$1"
  at two -e "DO master_gtid_wait('$(at one -e 'SELECT @@gtid_binlog_pos')', 60)"
}
second() { at two "$DB" -e "$1"; }
# says STATUS [OPTION..]: it prints exactly the lines of standard input, without the database's name.
says() {
  local status=0
  compare "${@:2}" "$DB" >said 2>notes </dev/null || status=$?
  diff - <(sed "s/ $DB\././; s/\`$DB\`\.//" said) && [ "$status" = "$1" ] || { echo "status $status" && cat notes && false; }
}

@test "it finds each planted difference of a value, and names the key" {
  both "CREATE TABLE t (id INT, k VARCHAR(5), a VARCHAR(9), b VARCHAR(9), f FLOAT, d DOUBLE(9, 2), big LONGBLOB, ts TIMESTAMP(6) NULL,
          u UUID, bits BIT(9), e ENUM('x', 'y'), g POINT, hidden INT INVISIBLE, r DOUBLE AS (rand()), PRIMARY KEY (id, k));
        INSERT INTO t (id, k, a, b, f, d, big, ts, u, bits, e, g)
          SELECT seq, 'é''', 'ash', NULL, 1, 1, repeat('x', if(seq = 7, 3000000, 9)), '2020-01-01', uuid(), 1, 'x', point(1, 1) FROM seq_1_to_20"
  says 0 </dev/null
  local id=0
  for change in "a = 'ASH'" "a = 'ash '" "b = ''" 'f = 1 + pow(2, -23)' "a = NULL, b = 'ash'" 'd = 1.01' \
    "big = insert(big, 2999999, 1, 'y')" 'ts = ts + INTERVAL 1 MICROSECOND' 'u = uuid()' 'bits = 257' "e = 'y'" 'g = point(1, 2)' 'hidden = 0'; do
    second "UPDATE t SET $change WHERE id = $((++id))"
  done
  second "DELETE FROM t WHERE id = 19; UPDATE t SET k = 'É''' WHERE id = 20"
  says 1 <<END
table.t: the rows differ; the source has 20, and the target 19
$(printf "table.t: row id=%s, k='é\\\\'': differs\n" {1..13})
table.t: row id=19, k='é\'': only on the source
table.t: row id=20, k='É\'': only on the target
table.t: row id=20, k='é\'': only on the source
END
  [ "$(compare -q --format=json --keys=1 "$DB" | jq -r .finding | paste -s)" = $'rows\trow\tmore' ]
}

@test "it finds single rows in large tables, with or without a key" {
  both "CREATE TABLE ranged (id BIGINT PRIMARY KEY, n INT) SELECT CAST(seq AS SIGNED) - 9 id, 1 n FROM seq_1_to_300000;
        CREATE TABLE twins (n INT, s TEXT) SELECT least(seq, 15000) n, NULL s FROM seq_1_to_30000; ANALYZE TABLE ranged" >/dev/null
  second 'UPDATE ranged SET n = 2 WHERE id = 150000; INSERT INTO ranged VALUES (-99, 1), (1e15, 1);
          DELETE FROM twins WHERE n = 15000 LIMIT 1'
  says 1 <<END
table.ranged: the rows differ; the source has 300000, and the target 300002
table.ranged: row id=-99: only on the target
table.ranged: row id=150000: differs
table.ranged: row id=1000000000000000: only on the target
table.twins: the rows differ; the source has 30000, and the target 29999
table.twins: row n=15000, s=NULL: 15001 on the source, 15000 on the target
END
}

@test "it compares definitions and objects, but not how an engine stores the rows" {
  # shellcheck disable=SC2016 # SQL's quotes
  odd='`a``b\ ENGINE=x'$'\n''; é`'
  both "CREATE TABLE $odd (id INT AUTO_INCREMENT PRIMARY KEY, n INT, m INT, KEY a (n), KEY b (m)) PAGE_COMPRESSED=1;
        CREATE TABLE t (n INT) COLLATE utf8mb4_general_ci COMMENT ' ENGINE=a';
        CREATE VIEW v AS SELECT 1 n; CREATE SEQUENCE s; CREATE PROCEDURE p() DO 'a';
        CREATE FUNCTION p() RETURNS INT RETURN 1; CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1;
        CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1"
  second "ALTER TABLE $odd DROP KEY a, PAGE_COMPRESSED=DEFAULT; ALTER TABLE $odd ADD KEY a (n) USING BTREE, ENGINE=Aria, AUTO_INCREMENT=9"
  says 0 </dev/null
  grep 'has no snapshots on the target (Aria)' notes
  second "DROP TRIGGER g; ALTER TABLE t COMMENT ' ENGINE=b'; CREATE OR REPLACE VIEW v AS SELECT 2 n; DO nextval(s); DROP EVENT e;
          CREATE OR REPLACE PROCEDURE p() DO 'A'; CREATE TABLE extra (n INT)"
  says 1 <<'END'
sequence.s: continues at 1 on the source, and at 1001 on the target
event.e: only on the source
procedure.p: the definitions differ
< body: DO 'a'
> body: DO 'A'
table.extra: only on the target
table.t: the definitions differ
< ) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci COMMENT=' ENGINE=a'
> ) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci COMMENT=' ENGINE=b'
trigger.g: only on the source
view.v: the definitions differ
< CREATE ALGORITHM=UNDEFINED DEFINER=`root`@`localhost` SQL SECURITY DEFINER VIEW `v` AS select 1 AS `n`
> CREATE ALGORITHM=UNDEFINED DEFINER=`root`@`localhost` SQL SECURITY DEFINER VIEW `v` AS select 2 AS `n`
END
}

@test "it finds what the server's lists of definitions lose" {
  objects() { # TEXT COLLATION ENUM
    echo "CREATE OR REPLACE TABLE t (a VARCHAR(9) DEFAULT '$1'); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO '$1';
      CREATE OR REPLACE VIEW v AS SELECT '$1' a; CREATE OR REPLACE PROCEDURE p() DO '$1';
      CREATE OR REPLACE EVENT e ON SCHEDULE AT '2037-01-01' DO DO '$1';
      CREATE OR REPLACE TABLE members (e ENUM('', 'x')); INSERT IGNORE INTO members VALUES ($3);
      SET NAMES utf8mb4 COLLATE $2; CREATE OR REPLACE FUNCTION f() RETURNS INT RETURN 'a' = 'A'"
  }
  both "$(objects 😀 utf8mb4_bin 1)"
  says 0 </dev/null
  second "$(objects 😁 utf8mb4_general_ci 0)"
  [ "$(compare -q --format=json "$DB" | jq -r .name | uniq | paste -sd ' ')" = 'members e f p t g v' ]
}

@test "it tells members and defaults apart that SHOW CREATE TABLE prints alike, and the empty member of a SET from none" {
  alike() {
    echo "CREATE SEQUENCE IF NOT EXISTS q; CREATE OR REPLACE TABLE e (a ENUM('?', '$1', 'z'), n INT DEFAULT nextval(q));
      CREATE OR REPLACE TABLE s (a SET('a', '$1') NOT NULL); CREATE OR REPLACE TABLE f (a FLOAT DEFAULT $2);
      CREATE OR REPLACE TABLE v (a SET('', 'a')); INSERT INTO v VALUES ($3)"
  }
  both "$(alike 😀 16777215 0)"
  says 0 </dev/null
  second "$(alike 😁 16777200 1)"
  compare -q --format=json "$DB" | tee found || true
  [ "$(jq -r .name found | uniq | sort | paste -sd ' ')" = 'e f s v' ]
}

id_in() { at "$1" -e "SELECT id FROM information_schema.processlist WHERE state = '$2'" | grep -m 1 .; }
is_paused() { [ "$(at two --column-names -e 'SHOW SLAVE STATUS\G' | grep -c 'Until_Condition: Master')" = 1 ]; }

@test "the replica goes on after a timeout, a signal and a kill, and a stopped one stays so" {
  both 'CREATE TABLE t (n INT)'
  at two -e 'STOP SLAVE; CHANGE MASTER TO master_delay = 1000; START SLAVE'
  at one "$DB" -e 'INSERT INTO t VALUES (1)'
  until_true is_replicating two
  says 4 --timeout=1 </dev/null
  grep 'after 1 s, the replica is at' notes
  is_replicating two
  for signal in TERM KILL; do
    ndb-compare --source="$DIR/one.cnf" --target="$DIR/two.cnf" "$DB" 3>&- &
    until_true is_paused
    kill "-$signal" $!
    until_true is_replicating two
  done
  at two -e 'STOP SLAVE; CHANGE MASTER TO master_delay = 0'
  says 1 <<END
table.t: the rows differ; the source has 1, and the target 0
table.t: row n=1: only on the source
END
  grep 'the replica is stopped' notes
  run is_replicating two
  at two -e 'START SLAVE'
  [ "$status" = 1 ]
}

@test "a replica that waits for a lock holds up neither the run nor its pipeline, and goes on afterwards" {
  both 'CREATE TABLE t (n INT)'
  for delay in 0 3; do # it meets the lock before its first stop, or while it catches up
    second 'LOCK TABLES t READ; DO sleep(600)' 2>/dev/null 3>&- &
    until_true id_in two 'User sleep'
    at two -e "STOP SLAVE; CHANGE MASTER TO master_delay = $delay; START SLAVE"
    until_true is_replicating two
    at one "$DB" -e 'INSERT INTO t VALUES (1)'
    ((delay > 0)) || until_true id_in two 'Waiting for table metadata lock'
    local status=0
    timeout 120 bash -o pipefail -c '"$@" 2>&1 | cat' - ndb-compare --source="$DIR/one.cnf" --target="$DIR/two.cnf" \
      --timeout=$((1 + 2 * delay)) "$DB" >notes 3>&- || status=$?
    at two -e "KILL $(id_in two 'User sleep')"
    [ "$status" = 4 ]
    ((delay > 0)) || grep 'the replica is still busy' notes
    says 0 </dev/null
    grep 'comparing at' notes
    is_replicating two
  done
  at two -e 'STOP SLAVE; CHANGE MASTER TO master_delay = 0; START SLAVE'
}

@test "writers in one domain or two cause no difference, whichever server is named first" {
  both 'CREATE TABLE a (n INT PRIMARY KEY); CREATE TABLE b (n INT PRIMARY KEY); CREATE SEQUENCE s NOCACHE'
  first() { echo 'INSERT INTO a VALUES (nextval(s));'; }
  other() { echo "SET gtid_domain_id = 5; INSERT INTO b SELECT $1 * 50 + seq FROM seq_1_to_50;"; }
  for writer in first '' other ''; do
    [ -z "$writer" ] || write_to one "$DB" "$writer"
    says 0 </dev/null
    grep 'comparing at' notes
    ndb-compare --source="$DIR/two.cnf" --target="$DIR/one.cnf" "$DB"
    at one -e 'FLUSH BINARY LOGS'
  done
  is_replicating two
}

@test "a damaged table is found under the name that it gets during the run" {
  both 'CREATE TABLE a (n INT) SELECT 1 n; CREATE TABLE slow (n INT); CREATE TABLE z (n INT) SELECT 2 n'
  second 'UPDATE z SET n = 3'
  for step in 'z TO y:y' 'a TO x, y TO a, x TO y:a'; do
    at one "$DB" -e 'LOCK TABLES slow WRITE; DO sleep(600)' 2>/dev/null 3>&- &
    until_true id_in one 'User sleep'
    compare -q --format=json "$DB" >said 3>&- &
    until_true id_in one 'Waiting for table metadata lock'
    both "SET lock_wait_timeout = 60; RENAME TABLE ${step%:*}"
    at one -e "KILL $(id_in one 'User sleep')"
    wait $! || true
    [ "$(jq -r .name said | uniq)" = "${step#*:}" ]
  done
}

@test "an object that only one server has, or that differs, is found under the name that it gets during the run" {
  both 'CREATE TABLE slow (n INT); CREATE TABLE x (n INT); CREATE VIEW z AS SELECT 1 n'
  second 'DROP TABLE x; CREATE TABLE y (n INT); ALTER VIEW z AS SELECT 2 n'
  at one "$DB" -e 'LOCK TABLES slow WRITE; DO sleep(600)' 2>/dev/null 3>&- &
  until_true id_in one 'User sleep'
  compare -q --format=json "$DB" >said 3>&- &
  until_true id_in one 'Waiting for table metadata lock'
  both 'RENAME TABLE z TO c; SET sql_log_bin = OFF; RENAME TABLE x TO a'
  second 'RENAME TABLE y TO b'
  at one -e "KILL $(id_in one 'User sleep')"
  wait $! || true
  [ "$(jq -r .name said | paste -sd ' ')" = 'a b c' ]
}

# alternate EVEN ODD: runs the statements in turn, until stop_writers.
alternate() {
  TURNS=("$@")
  turn() {
    echo "${TURNS[$1 % 2]};"
    if (($1 % 20 == 19)); then both 'DO 1'; fi # the replica must not fall far behind
  }
  write_to one "$DB" turn
}

@test "objects that change many times a second cause no difference" {
  both 'CREATE TABLE a (n INT) SELECT 1 n; CREATE TABLE b (n INT) SELECT 2 n; CREATE TABLE p (n INT) PARTITION BY KEY (n);
        CREATE SEQUENCE s NOCACHE'
  finds_nothing_beside() {
    alternate "$1" "${2:-$1}"
    for _ in 1 2; do
      run compare -q --format=json "$DB"
      echo "$1: $output"
      [[ $status == [04] ]]
      [ "$(jq -r 'select(.finding != "undecided")' <<<"$output")" = '' ]
    done
    stop_writers
    says 0 </dev/null
  }
  finds_nothing_beside 'ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE a'
  finds_nothing_beside 'RENAME TABLE a TO x, b TO a, x TO b'
  finds_nothing_beside 'CREATE TABLE c (n INT)' 'DROP TABLE c'
  finds_nothing_beside 'CREATE VIEW v AS SELECT 1; DO nextval(s)' 'DROP VIEW v; ALTER SEQUENCE s RESTART'
}

@test "an application that keeps altering temporary tables does not prevent a verdict" {
  both 'CREATE TABLE t (n INT PRIMARY KEY) SELECT 1 n'
  alternate 'CREATE OR REPLACE TEMPORARY TABLE work (n INT)' 'ALTER TABLE work ADD m INT'
  says 0 </dev/null
  second 'DELETE FROM t'
  run compare -q "$DB"
  [ "$status" = 1 ]
}

@test "a damaged table that is renamed back and forth is never equal" {
  both 'CREATE TABLE b (n INT) SELECT 2 n'
  second 'UPDATE b SET n = 3'
  alternate 'RENAME TABLE b TO c' 'RENAME TABLE c TO b'
  for _ in 1 2 3; do
    run compare -q "$DB"
    [[ $status == [14] ]]
  done
}

@test "a parallel replica whose position has passed a slow commit causes no difference" {
  start_plain slow 3 --log-slave-updates --replicate-do-db="$DB"
  at slow -e "CREATE DATABASE $DB; SET GLOBAL gtid_slave_pos = '$(at one -e 'SELECT @@gtid_binlog_pos')';
              CHANGE MASTER TO $(login_to one), master_use_gtid = slave_pos; START SLAVE"
  both "CREATE TABLE t (n INT); CREATE DATABASE ${DB}_other"
  has_passed() { [ "$(at slow -e "SELECT master_gtid_wait('$(at one -e 'SELECT @@gtid_binlog_pos')', 60)")" = 0 ]; }
  has_passed
  at slow -e 'SET GLOBAL binlog_commit_wait_count = 100, GLOBAL binlog_commit_wait_usec = 3000000'
  for domain in 0 5; do
    # The replica works on the INSERT only while it is paused. It skips the statement behind that without waiting.
    at slow -e 'STOP SLAVE; CHANGE MASTER TO master_delay = 3; START SLAVE'
    at one "$DB" -e "SET gtid_domain_id = $domain; INSERT INTO t VALUES (1); USE ${DB}_other; CREATE OR REPLACE PROCEDURE p() DO 1"
    until_true is_replicating slow
    ndb-compare --source="$DIR/one.cnf" --target="$DIR/slow.cnf" "$DB"
  done
}

@test "it logs in as mariadb would, by port or socket, with includes, groups and TLS" {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 \
    -keyout key.pem -out cert.pem 2>/dev/null
  start_plain tls 4 --ssl-cert="$PWD/cert.pem" --ssl-key="$PWD/key.pem" --ssl-ca="$PWD/cert.pem"
  at tls -e "CREATE DATABASE $DB; GRANT ALL ON *.* TO far@'127.0.0.1' IDENTIFIED BY 'a b' REQUIRE SSL;
             GRANT ALL ON *.* TO known@'127.0.0.1' IDENTIFIED BY 'a b' REQUIRE X509"
  port=$(cat "$DIR/tls.port")
  printf '%s\n' '[client]' host=127.0.0.1 "port=$port" user=far 'password="a b"' '[mysqldump]' user=nobody >base.cnf
  logs_in() { # STATUS [LINE..]
    printf '%s\n' "!include $PWD/base.cnf" '[mariadb-client]' "${@:2}" >far.cnf
    run ndb-compare --source="$DIR/one.cnf" --target=far.cnf "$DB"
    [ "$status" = "$1" ] || { echo "${*:2}: $status: $output" && false; }
  }
  logs_in 0 compress connect_timeout=60 no-auto-rehash database=mysql default-character-set=latin1 loose-novelty
  logs_in 0 ssl-verify-server-cert "ssl-ca=$PWD/cert.pem"
  logs_in 0 user=known "ssl-cert=$PWD/cert.pem" "ssl-key=$PWD/key.pem"
  logs_in 5 user=known
  logs_in 5 skip-ssl
  logs_in 5 pass=wrong
  logs_in 5 ssl-verify-server-cert
  logs_in 5 ssl-verfy-server-cert
  [[ $output == *"the target: the client option '--ssl-verfy-server-cert' is not known" ]]
  ndb-size "$DB" -- --no-defaults -h 127.0.0.1 "-P$port" --user far '-pa b'
  MYSQL_PWD='a b' ndb-size "$DB" -- --defaults-file="$DIR/one.cnf" --host=127.0.0.1 --port="$port" -Cufar
  ndb-size "$DB" -- --defaults-file=base.cnf --host=localhost -S "$DIR/tls.sock" -u root --skip-password
}

@test "it refuses what could give a false verdict" {
  refuses() {
    run ndb-compare "${@:3}"
    [[ $status == "$1" && ${lines[-1]} == *"$2"* ]] || { echo "$status: $output" && false; }
  }
  both "CREATE TABLE t (n INT); CREATE USER reader@localhost IDENTIFIED BY 'a#b'; GRANT SELECT ON $DB.* TO reader@localhost"
  printf '[client]\r\nsocket=%s\r\nuser=reader\r\npassword="a#b"\r\n[mysql]\r\ntable\r\nverbose\r\n' "$DIR/one.sock" >reader.cnf
  printf '[client]\nsocket=%s\n' "$PWD/none" >nowhere.cnf
  refuses 2 'are one server' --source="$DIR/one.cnf" --target=reader.cnf "$DB"
  refuses 2 "neither server has the database 'typo'" --source="$DIR/one.cnf" --target="$DIR/two.cnf" typo
  refuses 2 'no readable option file' --source=absent.cnf "$DB"
  refuses 5 "the target: Can't connect" --source="$DIR/one.cnf" --target=nowhere.cnf "$DB"
  refuses 4 'the account needs EVENT, SHOW VIEW, TRIGGER' --source=reader.cnf --target="$DIR/two.cnf" "$DB"
  both "GRANT EVENT, SHOW VIEW, TRIGGER ON \`d%\`.* TO reader@localhost"
  refuses 4 '`mysql`.' --source=reader.cnf --target="$DIR/two.cnf" "$DB"
  both 'GRANT SELECT, EVENT, SHOW VIEW, TRIGGER ON *.* TO reader@localhost'
  refuses 0 'no difference' --source=reader.cnf --target="$DIR/two.cnf" "$DB"
}
