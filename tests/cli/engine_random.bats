#!/usr/bin/env bats
# Random statements give the same results with ENGINE=NDB as with InnoDB in the same server, on the plain path and with
# shortcuts.
load cluster
load engine

setup_file() { start_sql --sql-servers=1; }
teardown_file() { stop_sql; }

# answers ENGINE [SETTING]: each statement of the script with its rows, or the number of its error. A new primary key can be a
# duplicate and also leave a child behind or make it a duplicate, and an engine may report either.
answers() {
  on 1 "DROP DATABASE IF EXISTS $1; CREATE DATABASE $1"
  mariadb --no-defaults --socket="$(socket_of 1)" --default-character-set=utf8mb4 --batch --skip-column-names --verbose \
    --force --unbuffered --delimiter=// --init-command="SET default_storage_engine = $1${2:+, $2}" \
    "$1" <"$DIR/script.sql" 2>&1 |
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
    answers innodb >"$DIR/innodb"
    answers ndbcluster >"$DIR/ndbcluster"
    answers ndbcluster 'ndb_shortcuts = OFF' >"$DIR/plain"
    [ "$(wc -l <"$DIR/innodb")" -gt "$3" ]
    [ "$(grep -acE '^ERROR (1064|1054|1052|1146)' "$DIR/innodb")" = 0 ] # the script itself is valid
    diff -a -U 4 --from-file="$DIR/innodb" "$DIR/ndbcluster" "$DIR/plain" >"$DIR/difference" && continue
    echo "seed $seed" && head -n 3 "$DIR/script.sql" && head -n 25 "$DIR/difference"
    differing+=("$seed")
  done
  [ "${#differing[@]}" -eq 0 ]
}

@test "3,000 draws" { same_answers 1 5 600; }

@test "600 draws on large tables" { same_answers 1 2 300 random_batches; }

# bats test_tags=long
@test "18,000 draws on large tables" { same_answers "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-160}" 300 random_batches; }

# bats test_tags=long
@test "200,000 draws" { same_answers "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-300}" 1000; }
