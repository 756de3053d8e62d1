#!/usr/bin/env bats
# Which users of the computer a cluster without certificates admits, and who can read its files. The servers see a
# group file of their own, in which `daemon` is a member of the group ndb; `nobody` and `bin` are strangers.
load cluster

REFUSAL="without certificates, a server admits only its own user, root and the group 'ndb'"
NDB_GID=64123

setup() {
  [ "$(id -u)" -eq 0 ] && unshare -m true 2>/dev/null || skip "needs root, to act as other users"
  umask 022
  DIR=$(mktemp -d) PORT=$(free_port)
  export DIR PORT NDB_CONNECTSTRING=127.0.0.1:$PORT
  chmod 755 "$DIR"
  GROUPS_FILE=$DIR/group
  members daemon
}

teardown() {
  [ -n "${DIR:-}" ] || return 0
  [ ! -d "$DIR/box" ] || ndb-sandbox destroy --dir="$DIR/box"
  stop_cluster
}

members() { { grep -v '^ndb:' /etc/group && echo "ndb:x:$NDB_GID:$1"; } >"$GROUPS_FILE"; }
# shellcheck disable=SC2016
with_group() { exec unshare -m sh -c 'mount --bind "$0" /etc/group && exec "$@"' "$GROUPS_FILE" "$@"; }
# as USER COMMAND..: in the folder of the programs, whose parents may be closed to that user.
as() { (cd "$BIN" && exec timeout 60 setpriv --reuid="$1" --regid=nogroup --clear-groups env HOME=/nonexistent "${@:2}"); }

# serve NAME PROGRAM OPTION..: behind the words of $AROUND.
serve() {
  # shellcheck disable=SC2086
  (cd "$BIN" && with_group ${AROUND:-} "./$2" --nodaemon "${@:3}") >>"$DIR/$1.log" 2>&1 3>&- &
  echo $! >"$DIR/$1.started"
}
serve_mgmd() {
  REPLICAS=1 DEFAULTS=$'NoOfFragmentLogFiles=4\nFragmentLogFileSize=4M' write_config 1 >"$DIR/config.ini"
  serve mgmd ndb-mgmd -f "$DIR/config.ini" --configdir="$DIR" "$@"
  until_true has_generation
}
serve_node() {
  serve node1 ndb-node --ndb-nodeid=1 --port-file="$DIR/ndb_1.port" "$@"
  ndb-mgm wait 1 --timeout=60
}
serve_table() {
  serve_mgmd "$@"
  serve_node "$@"
  ndb-sql -e "CREATE TABLE t (id INT PRIMARY KEY, word VARCHAR(20)); INSERT INTO t VALUES (1, 'confidential')"
}

reads() { [[ $(as "$1" ./ndb-sql "${@:2}" -e 'SELECT word FROM t') == *confidential* ]]; }
# turned_away USER COMMAND..
turned_away() {
  run as "$@"
  echo "$*: $status: $output"
  [[ $status -ne 0 && $status -ne 124 && $output == *"access denied"*"$REFUSAL"* ]]
}
# hears USER PORT REQUEST: what the port answers.
# shellcheck disable=SC2016
hears() { as "$1" bash -c 'exec 5<>"/dev/tcp/127.0.0.1/$0" && printf "$1" >&5 && tr -d "\0" <&5' "$2" "$3"; }
open_files() { find "$@" -perm "/$MASK" -printf '%m %p\n' | tee /dev/stderr; }

@test "every tool tells a stranger which group it lacks, and changes nothing" {
  serve_table
  turned_away nobody ./ndb-sql -e 'DELETE FROM t'
  [[ $status -eq 1 && $output == *"for user 'nobody'"*"add the user to the group ndb" ]]
  turned_away 64999 ./ndb-sql -e 'DELETE FROM t'
  printf 'id,word\n2,b\n' >"$DIR/t.csv"
  turned_away nobody ./ndb-import --table=t "$DIR/t.csv"
  [ "$status" -eq 1 ]
  turned_away nobody ./ndb-changes --from=now
  turned_away nobody ./ndb-config set DataMemory=40M
  turned_away nobody ./ndb-nodegroup list
  turned_away nobody ./ndb-reorg wait
  turned_away nobody ./ndb-converge --dry-run "$DIR/config.ini"
  turned_away nobody ./ndb-node --ndb-nodeid=1 --connect-retries=-1
  for words in show shutdown check why 'wait 1' 'events --follow' 'backup start' rolling-restart; do
    # shellcheck disable=SC2086
    turned_away nobody ./ndb-mgm $words
  done
  turned_away nobody ndb-compat/ndb_mgm -e SHOW
  turned_away nobody ndb-compat/ndb_waiter
  turned_away nobody ndb-compat/ndb_select_all t
  [[ $(hears nobody "$PORT" 'stop all\n\n') == *"$REFUSAL"* ]]
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM t' | tail -n 1)" = 1 ]
  grep "access denied for user 'nobody'" "$DIR/mgmd.log"
}

@test "a data node turns a stranger away by itself" {
  serve_mgmd --insecure
  serve_node
  ndb-sql -e "CREATE TABLE t (id INT PRIMARY KEY, word VARCHAR(20)); INSERT INTO t VALUES (1, 'confidential')"
  [[ $(hears nobody "$(cat "$DIR/ndb_1.port")" '') == NDBF*"$REFUSAL"* ]]
  turned_away nobody ./ndb-sql -c "127.0.0.1:$(free_port),ndbd=127.0.0.1:$(cat "$DIR/ndb_1.port")" -e 'DELETE FROM t'
  turned_away nobody ./ndb-sql -e 'DELETE FROM t'
  reads daemon
}

@test "the servers' user, root and the members of the moment get in" {
  chown sys "$DIR"
  AROUND='setpriv --reuid=sys --regid=nogroup --clear-groups' serve_table
  reads root
  reads sys
  reads daemon
  [[ $(hears daemon "$PORT" 'get version\n\nbye\n\n') == version* ]]
  turned_away bin ./ndb-mgm show
  members bin
  reads bin
  turned_away daemon ./ndb-mgm show
  # The primary group counts, too.
  NDB_GID=$(id -g daemon) members ''
  reads daemon
}

@test "a request counts for nothing once its sender has closed the socket" {
  serve_table
  freeze "$(cat "$DIR/mgmd.started")"
  # shellcheck disable=SC2016
  as nobody bash -c 'printf "start backup\ncompleted: 0\n\n" >"/dev/tcp/127.0.0.1/$0"' "$PORT"
  kill -CONT "$(cat "$DIR/mgmd.started")"
  ndb-mgm backup start --wait
  [ "$(ls "$DIR/BACKUP")" = BACKUP-1 ]
}

@test "--insecure admits every user" {
  serve_table --insecure
  reads nobody
}

@test "--metrics-address serves every user, but a sandbox keeps its page to itself" {
  local web get='GET /metrics HTTP/1.0\r\n\r\n'
  web=$(free_port)
  serve_mgmd --metrics-address="127.0.0.1:$web"
  serve_node
  [[ $(hears nobody "$web" "$get") == 'HTTP/1.1 200 '* ]]
  web=$(with_group ndb-sandbox start --dir="$DIR/box" --nodes=1 --set=DataMemory=32M 3>&- | grep -oP 'http://127.0.0.1:\K\d+')
  [[ $(hears nobody "$web" "$get") == 'HTTP/1.1 403 Forbidden'*"$REFUSAL"* ]]
  [[ $(hears daemon "$web" "$get") == 'HTTP/1.1 200 '* ]]
  [ -z "$(MASK=077 open_files "$DIR/box" -mindepth 1)" ]
  run as nobody ./ndb-sandbox stop --dir="$DIR/box"
  [[ $status -eq 1 && $output == *'belongs to another user'* ]]
}

@test "a stranger reaches no account of a sandbox's SQL server" {
  [ -e "$BIN/mariadb/ha_ndb.so" ] || skip "the engine is not built"
  ndb-sandbox start --dir="$DIR/box" --nodes=1 --sql-servers=1 --set=DataMemory=32M 3>&-
  eval "$(ndb-sandbox env --dir="$DIR/box")"
  mariadb --no-defaults --socket="$MYSQL_UNIX_PORT" --user=root -e 'DO 1'
  run as nobody mariadb --no-defaults --socket="$MYSQL_UNIX_PORT" --user=root -e 'DO 1'
  [[ $output == *'ERROR 2002'*'(13)'* ]]
  run as nobody mariadb --no-defaults --host=127.0.0.1 --port="$NDB_SQL_PORTS" --user=root -e 'DO 1'
  [[ $output == *'is not allowed to connect'* ]]
}

@test "a user namespace admits nobody whom it hides, and a server leaves it when it restarts in a unit" {
  unshare -r true || skip "it cannot make a user namespace"
  members daemon,nobody
  AROUND='unshare -r env NDB_UNIT=ndb-test.service' serve_table
  turned_away bin ./ndb-sql -e 'DELETE FROM t'
  [[ $output == *PrivateUsers* ]]
  ndb-mgm restart 1 --force
  ended_with node1 1
  grep 'so that systemd starts ndb-test.service anew' "$DIR/node1.log"
  serve_node
  ndb-mgm restart 10
  ended_with mgmd 1
  grep 'so that systemd starts ndb-test.service anew' "$DIR/mgmd.log"
  serve_mgmd
  until_true reads daemon
  run grep '^PrivateUsers' "$BATS_TEST_DIRNAME"/../../debian/*.service
  [ "$status" -eq 1 ]
}

@test "no other user can read a server's files, also of those that it finds open" {
  serve_table
  ndb-mgm backup start --wait
  ndb-mgm backup archive start --to="$DIR" 3>&-
  ndb-mgm backup archive stop --to="$DIR"
  [ -z "$(MASK=007 open_files "$DIR"/ndb_* "$DIR/BACKUP")" ]
  [ -z "$(MASK=070 open_files "$DIR"/ndb_* "$DIR/BACKUP/BACKUP-1")" ]
  ndb-mgm shutdown
  ended_with node1 0
  ended_with mgmd 0
  mv "$DIR/ndb_1_fs/w0" "$DIR/other_disk"
  ln -s ../other_disk "$DIR/ndb_1_fs/w0"
  touch "$DIR/ndb_10_cluster.log.1" "$DIR/ndb_100_out.log"
  chmod -R go+rX "$DIR"
  chgrp adm "$DIR/ndb_10_cluster.log"
  serve mgmd ndb-mgmd -f "$DIR/config.ini" --configdir="$DIR"
  until_true say_to_server 'get version'
  serve_node
  reads root
  [ "$(MASK=077 open_files "$DIR"/{ndb_*,BACKUP,other_disk} ! -type l | LC_ALL=C sort)" = \
    "640 $DIR/ndb_10_cluster.log"$'\n'"644 $DIR/ndb_100_out.log" ]
}

@test "members can read the backups of a server that runs in the group" {
  AROUND="setpriv --regid=$NDB_GID --clear-groups" serve_table
  ndb-mgm backup start --wait
  setpriv --reuid=daemon --regid=nogroup --groups="$NDB_GID" cmp "$DIR"/BACKUP/BACKUP-1/part.1.0{,}
  [ -z "$(MASK=007 open_files "$DIR"/ndb_* "$DIR/BACKUP")" ]
}
