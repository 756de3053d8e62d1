# shellcheck shell=bash
# Statements that run beside a test. Load `engine` first.

# begin SERVER STATEMENTS [OPTION..]: `outcome` waits for them, and puts their rows and errors into $OUTCOME.
begin() {
  on "$1" "$2" --skip-print-query-on-error --force "${@:3}" >"$DIR/beside" 2>&1 3>&- &
  BESIDE=$!
}
outcome() {
  wait "$BESIDE" || true
  # shellcheck disable=SC2034 # for the tests
  OUTCOME=$(tr '\t' ' ' <"$DIR/beside" | paste -sd ';')
}

# until_waiting SERVER: one of its statements waits for a table.
until_waiting() {
  until_true gives "$1" "SELECT count(*) FROM information_schema.processlist WHERE state = 'Waiting for table metadata lock'" 1 >/dev/null
}

# begin_until POINT SERVER STATEMENTS: they wait at this stop point until `resume SERVER`.
begin_until() {
  on "$2" "SET GLOBAL ndb_pause_at = '$1'"
  begin "$2" "$3"
  until_true gives "$2" "SELECT count(*) FROM information_schema.processlist WHERE state LIKE 'Paused%'" 1 >/dev/null
}
resume() { on "$1" 'SET GLOBAL ndb_pause_at = DEFAULT'; }

# Until `release_jobs`, the job of an ALTER TABLE t waits for a transaction that has no metadata lock.
hold_up_jobs() {
  ndb-config set --live DrainTimeout=600000 >/dev/null
  rm -f "$DIR/brake"
  exec {BRAKE}> >(exec ndb-sql >"$DIR/brake" 2>&1 3>&-)
  echo "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN; SELECT id FROM $DB.t WHERE id < 0; SELECT 'holding';" >&"$BRAKE"
  until_true grep -qs holding "$DIR/brake"
}
release_jobs() {
  echo "ROLLBACK; SELECT 'released';" >&"$BRAKE"
  exec {BRAKE}>&-
  until_true grep -q released "$DIR/brake"
}
job_waits() { ndb-reorg status --format=json | grep -q '"state":"running"'; }

# like ENGINE: the script on standard input has the same rows, warnings and errors with this engine as with NDB. MyISAM
# stands for MariaDB's own copy: InnoDB leaves out some tests of the rows, or names a wrong value.
like() {
  local engine options edit
  cat >"$DIR/script.sql"
  for engine in "$1" ndbcluster; do
    options="default_storage_engine = $engine"
    edit=
    if [ "$engine" = myisam ]; then edit='s/ALTER TABLE [a-z]* /&ALGORITHM = COPY, /g'; fi
    on 1 "DROP DATABASE $DB; CREATE DATABASE $DB"
    mariadb --no-defaults --socket="$(socket_of 1)" --batch --force --unbuffered --skip-print-query-on-error \
      --init-command="SET $options" "$DB" < <(sed "$edit" "$DIR/script.sql") 2>&1 |
      sed -E 's/^(ERROR (4025|1452) [^:]*):.*/\1/; s/`[^` ]*`\.`[^` ]*`\.//' >"$DIR/$engine"
  done
  diff "$DIR/$1" "$DIR/ndbcluster"
  if grep 'ERROR 1064' "$DIR/$1"; then return 1; fi
}
