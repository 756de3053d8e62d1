#!/usr/bin/env bats
# ENGINE=NDB when servers end, statements are killed, and the cluster changes under traffic.
load ../cli/cluster
load engine
load engine_beside
load engine_traffic

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() {
  close_session
  stop_traffic
}

@test "transfers go on while another server alters their table" {
  open_bank
  on 1 "ALTER TABLE account ADD note VARCHAR(9) DEFAULT 'new', ADD KEY (balance)"
  traffic_goes_on
  on 1 "ALTER TABLE account MODIFY balance BIGINT, DROP note"
  close_bank
}

@test "an ALTER TABLE does not lose a deadlock to the transactions of its own server" {
  open_bank
  for i in 3 4 5; do traffic "transfers$i" 1 transfers; done
  for i in {1..10}; do
    on 1 "ALTER TABLE account ADD note$i INT, ADD KEY k (balance); ALTER TABLE account DROP KEY k"
  done
  close_bank
}

@test "a dump beside writers is consistent, and loads again" {
  on 1 "CREATE TABLE p (id INT AUTO_INCREMENT PRIMARY KEY, body TEXT); INSERT INTO p (body) VALUES (repeat('é', 9000));
        CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id)); INSERT INTO c VALUES (1)"
  open_bank
  mariadb-dump --no-defaults --socket="$(socket_of 1)" --single-transaction "$DB" >"$DIR/dump.sql"
  close_bank
  on 2 "CREATE DATABASE copy"
  for _ in new again; do mariadb --no-defaults --socket="$(socket_of 2)" copy <"$DIR/dump.sql"; done
  DB=copy gives 1 "SELECT sum(balance) FROM account; SELECT char_length(body) FROM p JOIN c ON c.p = p.id" "20100;9000"
  DB=copy fails 1 "DELETE FROM p" 1451
}

@test "transfers go on when a data node is killed" {
  open_bank
  until_voters 3
  kill_server ndb_1
  traffic_goes_on
  start_again
  close_bank
}

# ---- KILL

# kill_query PATTERN: ends the statement of server 1 that is LIKE it, as soon as there is one.
kill_query() {
  local query="SELECT id FROM information_schema.processlist WHERE info LIKE '$1'"
  runs() { [ -n "$(on 1 "$query")" ]; }
  until_true runs
  on 1 "KILL QUERY $(on 1 "$query")"
}

@test "KILL QUERY ends a wait for a lock, and a scan" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq, 0 FROM seq_1_to_2000"
  open_session 2
  say "BEGIN; UPDATE t SET n = 1 WHERE id = 1"
  for statement in "UPDATE t SET n = 2 WHERE id = 1" "SELECT sum(a.n + b.n + c.n) FROM t a, t b, t c"; do
    fails 1 "SET ndb_lock_wait_timeout = 3600, join_cache_level = 0; $statement" 1317 3>&- &
    kill_query "$statement"
    wait $!
  done
  say "COMMIT"
  gives 1 "SELECT sum(n) FROM t FOR UPDATE" 1
}

@test "KILL QUERY cancels the job of an ALTER TABLE" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t SELECT seq, 0 FROM seq_1_to_2000"
  before=$(on 2 "SHOW CREATE TABLE t")
  hold_up_jobs
  fails 1 "ALTER TABLE t MODIFY n BIGINT" 1317 3>&- &
  has_job() { ndb-reorg status --format=json | grep -qF "$DB.t"; }
  until_true has_job
  kill_query "ALTER%"
  wait $!
  release_jobs
  [ "$(on 1 "SHOW CREATE TABLE t")" = "$before" ]
  gives 1 "ALTER TABLE t MODIFY n SMALLINT; SELECT count(n) FROM t" 2000
}

@test "a killed server leaves no locks and no writes" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0)"
  open_session 2
  say "BEGIN; UPDATE t SET n = 5; INSERT INTO t VALUES (3, 5)"
  kill_server sql/2
  gives 1 "UPDATE t SET n = n + 1; INSERT INTO t VALUES (3, 1); SELECT sum(n) FROM t" 3
  start_again
  gives 2 "SELECT sum(n) FROM t" 3
}

# ---- these take longer

# bats test_tags=long
@test "a load may have more rows than a transaction" {
  seq 300000 | sed 's/.*/&\tname &/' >"$DIR/rows.tsv"
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(20)); LOAD DATA LOCAL INFILE '$DIR/rows.tsv' INTO TABLE t" --local-infile
  gives 2 "SELECT count(*) FROM t; SELECT name FROM t WHERE id = 299999; DROP TABLE t" "300000;name 299999"
}

# bats test_tags=long
@test "a server that loses the cluster, or starts without it, says so and recovers" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY); SET ndb_durable = 1; INSERT INTO t VALUES (1)"
  mapfile -d '' second <"/proc/$(cat "$DIR/box/sql/2.pid")/cmdline"
  for server in sql/2 ndb_1 ndb_2 ndb_49; do kill_server "$server"; done
  "${second[@]}" --ndb-wait-connected=0 --pid-file="$DIR/second.started" 3>&- &
  DB='' PATIENCE=60 until_true on 2 "DO 1"
  for server in 1 2; do
    fails "$server" "SELECT * FROM t" 1296 NDB
    until_true grep -q "NDB: .*the server keeps trying" "$DIR/box/sql/$server.log"
  done
  mv "$DIR/box/sql" "$DIR/box/aside" # so that the sandbox starts only the cluster
  start_again
  mv "$DIR/box/aside" "$DIR/box/sql"
  for server in 1 2; do PATIENCE=60 until_true gives "$server" "SELECT * FROM t" 1; done
  on 2 "SHUTDOWN"
  wait $!
  start_again
}

# bats test_tags=long
@test "transfers go on during a rolling restart, and while the cluster grows" {
  open_bank
  ndb-mgm rolling-restart 3>&-
  traffic_goes_on
  ndb-sandbox add --dir="$DIR/box" --nodes=2 3>&-
  ndb-nodegroup create --nodes=3,4
  on 1 "ALTER TABLE account ALGORITHM=INPLACE, REORGANIZE PARTITION"
  close_bank
}
