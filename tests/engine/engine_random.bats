#!/usr/bin/env bats
# Random statements give the same results with ENGINE=NDB as with InnoDB in the same server, on the plain path and with
# shortcuts. The long tests add a server with a binary log.
load ../cli/cluster
load engine
load engine_compare

setup_file() {
  start_sql --sql-servers=1
  on 1 'SET GLOBAL innodb_flush_log_at_trx_commit = 0'
}
teardown_file() { stop_sql; }

with_binary_log() {
  eval "$(ndb-sandbox env)"
  [[ $NDB_SQL_SOCKETS == *' '* ]] || add_logging_server
}

# answers SERVER ENGINE [SETTING]: each statement with its rows, or the number of its error. A new primary key can be a
# duplicate and also leave a child behind or make it a duplicate, and an engine may report either.
answers() {
  on "$1" "DROP DATABASE IF EXISTS $2; CREATE DATABASE $2"
  mariadb --no-defaults --socket="$(socket_of "$1")" --default-character-set=utf8mb4 --batch --skip-column-names --verbose \
    --force --unbuffered --delimiter=// --init-command="SET default_storage_engine = $2${3:+, $3}" \
    "$2" <"$DIR/script.sql" 2>&1 |
    awk 'NR == FNR { if (!/^(EXECUTE|INSERT INTO probe|SELECT f\(\))/) key = /UPDATE (t0|item|owner) SET id /
                     changes_key[FNR ":"] = key; next }
         /^ERROR / { $0 = changes_key[$6] && $2 ~ /1062|1451|1761/ ? "ERROR 1062, 1451 or 1761" : $1 " " $2 }
         !/^-*$/' "$DIR/script.sql" -
}

# same_answers FIRST-SEED LAST-SEED STATEMENTS [GENERATOR]
same_answers() {
  local differing=()
  for seed in $(seq "$1" "$2"); do
    python3 "$BATS_TEST_DIRNAME/${4:-random_sql}.py" "$seed" "$3" >"$DIR/script.sql"
    answers 1 innodb >"$DIR/innodb"
    answers 1 ndbcluster >"$BATS_TEST_TMPDIR/ndb-shortcuts"
    answers 1 ndbcluster 'ndb_shortcuts = OFF' >"$BATS_TEST_TMPDIR/ndb-plain"
    if [[ $NDB_SQL_SOCKETS == *' '* ]]; then answers 2 ndbcluster >"$BATS_TEST_TMPDIR/ndb-logged"; fi
    [ "$(wc -l <"$DIR/innodb")" -gt "$3" ]
    [ "$(grep -acE '^ERROR (1064|1054|1052|1146)' "$DIR/innodb")" = 0 ] # the script itself is valid
    diff -a -U 4 --from-file="$DIR/innodb" "$BATS_TEST_TMPDIR"/ndb-* >"$DIR/difference" && continue
    echo "seed $seed" && head -n 3 "$DIR/script.sql" && head -n 25 "$DIR/difference"
    differing+=("$seed")
  done
  [ "${#differing[@]}" -eq 0 ]
}

# same_joins FIRST-SEED LAST-SEED DRAWS [OPTION..]
same_joins() {
  for seed in $(seq "$1" "$2"); do python3 -B "$BATS_TEST_DIRNAME/random_joins.py" "$seed" "$3" >"$BATS_TEST_TMPDIR/$seed.sql"; done
  compare_sql "${@:4}" "$BATS_TEST_TMPDIR"/*.sql
}

@test "400 draws of joins and subqueries" { same_joins 1 2 200 --quick; }

@test "3,000 draws" { same_answers 1 5 600; }

@test "600 draws on large tables" { same_answers 1 2 300 random_batches; }

# bats test_tags=long
@test "18,000 draws on large tables" {
  with_binary_log
  same_answers "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-160}" 300 random_batches
}

# bats test_tags=long
@test "200,000 draws" {
  with_binary_log
  same_answers "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-300}" 1000
}

# bats test_tags=long
@test "20,000 draws of joins and subqueries" {
  with_binary_log
  same_joins "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-140}" 500
}

@test "equal values of an index come in InnoDB's order" { same_answers 1 4 400 random_ties; }
