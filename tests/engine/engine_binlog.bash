# shellcheck shell=bash
# Servers 1 and 2 have ndb_log_bin. Server 3 leaves the sandbox, and becomes a replica without the plugin.

# start_logging [OPTION..]: for setup_file. The options go to 'ndb-sandbox start'.
start_logging() {
  start_sql --sql-servers=3 --set=FeedBeforeImages=1 "$@"
  local sql=$DIR/box/sql
  for server in 1 2; do on $server "GRANT REPLICATION SLAVE, BINLOG MONITOR, SELECT ON *.* TO replica@'127.0.0.1' IDENTIFIED BY 'x'"; done
  for server in 1 2 3; do kill_server "sql/$server"; done
  export NDB_SQL_SOCKETS="${NDB_SQL_SOCKETS% *} $DIR/replica.sock"
  mv "$sql/3" "$DIR/replica"
  "$BIN/mariadb/server/usr/sbin/mariadbd" --no-defaults --basedir="$BIN/mariadb/server/usr" --user="$(id -un)" \
    --datadir="$DIR/replica" --tmpdir=. --socket="$(socket_of 3)" --skip-networking --pid-file="$DIR/replica.started" \
    --innodb-log-file-size=16M --innodb-flush-log-at-trx-commit=0 --debug-no-sync --server-id=3 --gtid-strict-mode \
    --slave-ddl-exec-mode=STRICT >"$DIR/replica.log" 2>&1 3>&- &
  printf '%s\n' log_bin=binlog ndb_log_bin=ON binlog_row_metadata=FULL log_bin_trust_function_creators >>"$sql/servers.cnf"
  start_again
  PATIENCE=60 until_true on 3 "CHANGE MASTER TO master_host = '127.0.0.1', master_user = 'replica', master_password = 'x',
                               master_ssl = 0, master_use_gtid = slave_pos"
  follow 1
}
stop_logging() {
  end_ours KILL "$DIR/replica.started"
  stop_sql
}

follow() { DB='' on 3 "STOP SLAVE; CHANGE MASTER TO master_port = $(cat "$DIR/box/sql/$1.port"); START SLAVE"; }
replica() { python3 -B "$BATS_TEST_DIRNAME/replica.py" "$@" "$(socket_of 1)" "$(socket_of 2)" "$(socket_of 3)"; }
replica_is_equal() { replica --database="$DB"; }
has_met_incident() { DB='' on 3 'SHOW SLAVE STATUS' | grep -q "LOST_EVENTS.*$1"; }

# catch_up SERVER: prints the position of its log.
catch_up() { DB='' on "$1" 'START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT @@gtid_binlog_pos'; }
read_log() { mariadb-binlog --no-defaults --verbose --base64-output=decode-rows "$DIR/box/sql/$1"/binlog.*[0-9]; }
# changes_in SERVER: the GTIDs and rows of its log.
changes_in() { catch_up "$1" && read_log "$1" | grep -aoE 'GTID [0-9-]+|^###.*'; }
logs_are_equal() { cmp <(changes_in 1) <(changes_in 2); }

# seed SERVER OPTION..: the replica begins again with a dump of $DB.
seed() {
  on 3 "STOP SLAVE; DROP DATABASE IF EXISTS $DB" --database=mysql
  mariadb-dump --no-defaults --socket="$(socket_of "$1")" --master-data --gtid "${@:2}" --databases "$DB" >"$DIR/dump.sql" || return
  eval "$(sed -n '/^without_engine() {/,/^}/p' "$BATS_TEST_DIRNAME/../../docs/MIGRATION.md")"
  without_engine <"$DIR/dump.sql" >"$DIR/plain.sql"
  mv "$DIR/plain.sql" "$DIR/dump.sql"
  DB='' on 3 "source $DIR/dump.sql"
  follow "$1"
}

# begin_inserts SERVER: into the table t, until end_inserts.
begin_inserts() {
  on "$1" 'CREATE OR REPLACE TABLE done (n INT)'
  on "$1" 'WHILE NOT EXISTS (SELECT * FROM done) DO INSERT INTO t (n) VALUES (1); DO sleep(0.002); END WHILE' --delimiter=// 3>&- &
  INSERTS=$!
  until_true gives "$1" 'SELECT count(*) > 0 FROM t' 1
}
end_inserts() { on 1 'INSERT INTO done VALUES (1)' && wait "$INSERTS"; }
