#!/usr/bin/env bats
# Random statements give the same results with ENGINE=NDB as with InnoDB in the same server, whether or not the data
# nodes compute aggregates.
load cluster
load engine

setup_file() { start_sql --sql-servers=1; }
teardown_file() { stop_sql; }

# answers ENGINE [PUSHDOWN]: each statement of the script with its rows, or the number of its error. A new primary key can be a
# duplicate and also leave a child behind, and an engine may report either.
answers() {
  on 1 "DROP DATABASE IF EXISTS $1; CREATE DATABASE $1"
  mariadb --no-defaults --socket="$(socket_of 1)" --default-character-set=utf8mb4 --batch --skip-column-names --verbose \
    --force --unbuffered --init-command="SET default_storage_engine = $1, ndb_aggregate_pushdown = ${2:-ON}" \
    "$1" <"$DIR/script.sql" 2>&1 |
    awk 'NR == FNR { changes_key[FNR ":"] = /^UPDATE t0 SET id /; next }
         /^ERROR / { $0 = changes_key[$6] && ($2 == 1062 || $2 == 1451) ? "ERROR 1062 or 1451" : $1 " " $2 }
         !/^-*$/' "$DIR/script.sql" -
}

# same_answers FIRST-SEED LAST-SEED STATEMENTS
same_answers() {
  local differing=()
  for seed in $(seq "$1" "$2"); do
    python3 "$BATS_TEST_DIRNAME/random_sql.py" "$seed" "$3" >"$DIR/script.sql"
    answers innodb >"$DIR/innodb"
    answers ndbcluster >"$DIR/ndbcluster"
    answers ndbcluster OFF >"$DIR/unpushed"
    [ "$(wc -l <"$DIR/innodb")" -gt "$3" ]
    diff -a -U 4 --from-file="$DIR/innodb" "$DIR/ndbcluster" "$DIR/unpushed" >"$DIR/difference" && continue
    echo "seed $seed" && head -n 3 "$DIR/script.sql" && head -n 25 "$DIR/difference"
    differing+=("$seed")
  done
  [ "${#differing[@]}" -eq 0 ]
}

@test "4,000 statements" { same_answers 1 5 800; }

# bats test_tags=long
@test "200,000 statements" { same_answers "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-300}" 1000; }
