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

# answers SERVER ENGINE [SETTING]: each statement with its rows, or the number of its error.
answers() {
  on "$1" "DROP DATABASE IF EXISTS $2; CREATE DATABASE $2"
  mariadb --no-defaults --socket="$(socket_of "$1")" --default-character-set=utf8mb4 --batch --skip-column-names --verbose \
    --force --unbuffered --delimiter=// --init-command="SET default_storage_engine = $2${3:+, $3}" \
    "$2" <"$DIR/script.sql" 2>&1 |
    awk '/^ERROR / { $0 = $1 " " $2 } !/^-*$/'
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

same_constraints() { python3 -B "$BATS_TEST_DIRNAME/constraint_order.py" "$@"; }

@test "keys that reach one row act in InnoDB's order" { same_constraints 3 800 29; }

# bats test_tags=long
@test "keys act in InnoDB's order in all listed schemas and in drawn ones" { same_constraints 0 2000; }

@test "a cascade that InnoDB refuses for its own limits draws a warning" {
  new_database
  warns() { [[ $(on 1 "BEGIN; $1; ROLLBACK" --show-warnings) == *"$2"* ]]; }
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, up INT REFERENCES t (id) ON DELETE CASCADE ON UPDATE CASCADE);
        INSERT INTO t SELECT seq, nullif(seq - 1, 0) FROM seq_1_to_16;
        CREATE TABLE cause (id INT); CREATE TRIGGER effect AFTER INSERT ON cause FOR EACH ROW DELETE FROM t WHERE id = NEW.id'
  for write in 'DELETE FROM t WHERE id = 1' 'REPLACE INTO t VALUES (1, NULL)' 'INSERT INTO cause VALUES (1)'; do
    warns "$write" 'more than 15 levels'
  done
  warns 'UPDATE t SET id = 0 WHERE id = 1' 'its own table'
  gives 1 'UPDATE t SET id = 0 WHERE id = 1; DELETE FROM t WHERE id = 0; SELECT count(*) FROM t' 0
  warns 'ALTER TABLE t DROP INDEX up' 'index of foreign key'
}

@test "no statement makes a key join different members by their texts" {
  new_database
  on 1 "CREATE TABLE p (e ENUM('a', 'b') PRIMARY KEY); CREATE TABLE c (e ENUM('a', 'b') REFERENCES p (e) ON DELETE CASCADE);
        INSERT INTO p VALUES ('a'), ('b'); INSERT INTO c SELECT * FROM p"
  fails 1 "ALTER TABLE c MODIFY e ENUM('b', 'a')" 1235 'by their texts'
  gives 1 "ALTER TABLE c MODIFY e ENUM('a', 'b', 'c'); DELETE FROM p WHERE e = 'a'; SELECT e FROM c" b
  fails 1 "SET foreign_key_checks = 0; CREATE TABLE early (e ENUM('b', 'a') REFERENCES late (e)); CREATE TABLE late LIKE p" \
    1235 'by their texts'
  on 1 "ALTER TABLE early DROP FOREIGN KEY early_ibfk_1; CREATE TABLE late LIKE p;
        ALTER TABLE early ADD FOREIGN KEY (e) REFERENCES late (e)"
}

@test "a new unique key warns if InnoDB would test it after an older key" {
  new_database
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, a INT UNIQUE, b INT, c INT NOT NULL)'
  [ -z "$(on 1 'ALTER TABLE t ADD UNIQUE (b)' --show-warnings)" ]
  [[ $(on 1 'ALTER TABLE t ADD UNIQUE (c)' --show-warnings) == *'may test it last'* ]]
}
