#!/usr/bin/env bats
# ndb-sql: where statements come from, how results are printed, transactions, and what is refused. One cluster for the file.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, n TINYINT NOT NULL, word VARCHAR(5), u SMALLINT UNSIGNED)'
}
teardown_file() { stop_cluster; }

count() { ndb-sql --format=csv -e 'SELECT count(*) FROM t' | tail -n 1 | tr -d '\r'; }

@test "results as table, csv and json" {
  ndb-sql -e "INSERT INTO t VALUES (1, 10, 'one', 1), (2, 20, NULL, 2), (3, 30, 'a\"b', NULL)"
  [ "$(ndb-sql --format=csv -e 'SELECT * FROM t ORDER BY id')" = $'id,n,word,u\r\n1,10,one,1\r\n2,20,,2\r\n3,30,"a""b",\r' ]
  [ "$(ndb-sql --format=json -e 'SELECT word, n FROM t WHERE id = 2')" = \
    '{"format_version":1,"rows":[{"word":null,"n":20}],"changed":false}' ]
  run ndb-sql -e 'SELECT id, word FROM t ORDER BY id'
  [ "$status" -eq 0 ]
  [ "${lines[0]}" = 'id  word' ]
  [ "${lines[3]}" = ' 2  NULL' ]
}

@test "JSON is JSON, whatever bytes a text holds, and a line a statement, whatever failed" {
  printf "INSERT INTO t VALUES (5, 1, '\xe9\x7f\n', 0);\nSELECT word FROM t WHERE id = 5;\nDELETE FROM t WHERE id = 5;\n" |
    ndb-sql --encoding=binary --format=json >"$DIR/out"
  [ "$(sed -n 2p "$DIR/out" | json 'j["rows"][0]["word"]')" = "{'bytes': '0xe97f0a'}" ]
  # The second row cannot be computed.
  run ndb-sql --format=json --keep-going <<<"SELECT 1 UNION ALL SELECT abs(-9223372036854775808); SELECT 2 AS x;"
  [ "$status" -eq 1 ]
  [ "$(json 'j["rows"]' <<<"${lines[-1]}")" = "[{'x': 2}]" ]
}

@test "a script on standard input and in a file; it ends at the first failure, with --keep-going at its end" {
  printf "INSERT INTO t VALUES (10, 1, 'x', 0);\nINSERT INTO t VALUES (10, 1, 'x', 0);\nINSERT INTO t VALUES (11, 1, 'x', 0);\n" \
    >"$DIR/script.sql"
  run ndb-sql "$DIR/script.sql"
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == "ndb-sql: error 630: $DIR/script.sql:2: "* ]]
  [ "$(count)" = 4 ]
  run ndb-sql --keep-going <"$DIR/script.sql"
  [ "$status" -eq 1 ]
  [ "$(count)" = 5 ]
  for force in --force -f; do # as version 0.1 spelled it
    run ndb-sql "$force" -e 'SELEC' -e "SELECT 'went on'"
    [[ $status -eq 1 && $output == *'went on'* ]]
    run ndb-sql "$force" <<<"SELEC; SELECT 'went on';"
    [[ $status -eq 1 && $output == *'went on'* ]]
  done
  run ndb-sql "$DIR/no.sql"
  [ "$status" -eq 1 ]
  [[ $output == *"no.sql': No such file"* ]]
  [[ $(ndb-sql <<<'.schema T') == 'CREATE TABLE "t" '* ]]
  ndb-sql -e 'CREATE TABLE "a b" (id INT PRIMARY KEY)'
  [[ $(ndb-sql <<<'.schema "a b"') == 'CREATE TABLE "a b" '* ]]
  run ndb-sql <<<'.schema nosuch'
  [ "$status" -eq 1 ]
  [[ $output == "ndb-sql: error 723: <stdin>:1: no such table: 'nosuch'" ]]
  for command in 'ndb-sql .' 'ndb-sql <.'; do
    run bash -c "$command"
    echo "$command: $status $output"
    [ "$status" -eq 1 ]
    [ "${#lines[@]}" -eq 1 ]
  done
}

@test "CREATE TABLE IF NOT EXISTS .. AS SELECT leaves an existing table alone" {
  ndb-sql -e 'CREATE TABLE kept (id INT PRIMARY KEY)' -e 'INSERT INTO kept VALUES (1)'
  for id in 1 2; do ndb-sql -e "CREATE TABLE IF NOT EXISTS kept AS SELECT $id AS id"; done
  [ "$(ndb-sql --format=tsv -e 'SELECT sum(id) FROM kept' -e 'DROP TABLE kept' | tail -n 1)" = 1 ]
}

@test "a transaction is there whole, or not at all" {
  local before
  before=$(count)
  printf "BEGIN;\nINSERT INTO t VALUES (20, 1, 'x', 0);\nINSERT INTO t VALUES (21, 1, 'x', 0);\nROLLBACK;\n" | ndb-sql
  [ "$(count)" = "$before" ]
  run ndb-sql <<<$'BEGIN;\nINSERT INTO t VALUES (20, 1, \'x\', 0);\nINSERT INTO t VALUES (1, 1, \'x\', 0);\nCOMMIT;'
  [ "$status" -eq 1 ]
  [[ $output == *"error 630"*"rolled back"* ]]
  [ "$(count)" = "$before" ]
  # What ends without COMMIT is undone.
  printf "BEGIN;\nINSERT INTO t VALUES (20, 1, 'x', 0);\n" | ndb-sql
  [ "$(count)" = "$before" ]
  printf "BEGIN;\nINSERT INTO t VALUES (20, 1, 'x', 0);\nUPDATE t SET n = 2 WHERE id = 20;\nCOMMIT;\n" | ndb-sql --durable
  [ "$(count)" = $((before + 1)) ]
}

@test "a script that fails in a transaction leaves nothing of it, and says where it failed" {
  ndb-sql -e 'CREATE TABLE s (id INT PRIMARY KEY)'
  ids() { ndb-sql --format=csv -e 'SELECT id FROM s ORDER BY id' | tail -n +2 | tr -d '\r' | tr '\n' ' '; }
  local failing
  for failing in 'INSERT INTO s VALUES (1)' 'INSERT INTO nowhere VALUES (1)' 'SELEC' 'BEGIN'; do
    ndb-sql -e 'DELETE FROM s' -e 'INSERT INTO s VALUES (1)'
    printf '%s\n' 'BEGIN;' '' 'INSERT INTO s' '  VALUES (2); -- here' '/* and */' "$failing;" 'INSERT INTO s VALUES (3);' \
      'COMMIT;' 'INSERT INTO s VALUES (4);' >"$DIR/failing.sql"
    run ndb-sql -f "$DIR/failing.sql"
    echo "$failing: $status $output"
    [ "$status" -eq 1 ]
    [ "${#lines[@]}" -eq 1 ]
    [[ $output == "ndb-sql: error "*": $DIR/failing.sql:6: "*"rolled back" ]]
    [ "$(ids)" = '1 ' ]
    run ndb-sql --keep-going <"$DIR/failing.sql"
    [ "$status" -eq 1 ]
    [[ $output == "ndb-sql: error "*": <stdin>:6: "*"rolled back" ]]
    [ "$(ids)" = '1 4 ' ]
  done
  run ndb-sql --keep-going -e BEGIN -e 'INSERT INTO s VALUES (5)' -e 'INSERT INTO s VALUES (5)' -e 'COMMIT' -e 'INSERT INTO s VALUES (6)'
  [ "$status" -eq 1 ]
  [[ $output == "ndb-sql: error 630: -e 3: "* ]]
  [ "$(ids)" = '1 4 6 ' ]
  run ndb-sql -e BEGIN -e 'INSERT INTO s VALUES (7)'
  [ "$status" -eq 0 ]
  [[ $output == *"no COMMIT"* ]]
  [ "$(ids)" = '1 4 6 ' ]
}

@test "nothing runs inside a comment of several lines, or behind ROLLBACK TO in a failed transaction" {
  ndb-sql -e 'CREATE TABLE cm (id INT PRIMARY KEY, x FLOAT(53)); INSERT INTO cm VALUES (1, 16777217)'
  printf '%s\n' '/* old' 'DELETE FROM cm;' 'DELETE FROM cm;' .quit '*/' 'INSERT INTO cm VALUES (2, 0);' | ndb-sql
  run ndb-sql --keep-going -e 'BEGIN; SAVEPOINT s; SELEC; ROLLBACK TO s; DELETE FROM cm; COMMIT'
  [ "$status" -eq 1 ]
  [ "$(ndb-sql --format=csv -e 'SELECT count(*), max(x) = 16777217 FROM cm' | tail -n 1 | tr -d '\r')" = 2,1 ]
}

@test "an alias in a condition keeps its type when UNION or IN converts its column" {
  ndb-sql -e 'CREATE TABLE al (id INT PRIMARY KEY, u BIGINT UNSIGNED, d DECIMAL(10,2));
    INSERT INTO al VALUES (1, 1, 1.5), (2, 1, 1.5), (3, 2, 1.5)'
  number() { ndb-sql --format=csv -e "SELECT count(*) FROM ($1)" | tail -n 1 | tr -d '\r'; }
  [ "$(number 'SELECT count(*) AS n FROM al GROUP BY u HAVING n > 1 UNION ALL SELECT sum(d) FROM al')" = 2 ]
  [ "$(number 'SELECT id FROM al WHERE id NOT IN (SELECT u AS k FROM al WHERE k > 0)')" = 1 ]
}

@test "what does not fit is refused with a sentence, and nothing changes" {
  local before number sql
  before=$(count)
  while IFS='|' read -r number words sql; do
    run ndb-sql -e "$sql"
    echo "$sql: $status $output"
    [ "$status" -eq 1 ]
    [ "${#lines[@]}" -eq 1 ]
    [[ $output == "ndb-sql: error $number: "*"$words"* ]]
  done <<'CASES'
630|exists already|INSERT INTO t VALUES (1, 1, 'x', 0)
839|'n'|INSERT INTO t VALUES (50, NULL, 'x', 0)
899|'n'|INSERT INTO t VALUES (50, 128, 'x', 0)
899|'u'|INSERT INTO t VALUES (50, 1, 'x', -1)
899|'u'|UPDATE t SET u = 65536 WHERE id = 1
899|'id'|INSERT INTO t VALUES (3000000000, 1, 'x', 0)
899|'id'|INSERT INTO t VALUES ('abc', 1, 'x', 0)
899|'word'|INSERT INTO t VALUES (50, 1, 'longer', 0)
723|nowhere|SELECT * FROM nowhere
702|nocol|SELECT nocol FROM t
702|syntax|SELEC
723|"nosuch"|DROP TABLE "nosuch"
721|"t"|CREATE TABLE t (id INT PRIMARY KEY)
702|PRIMARY KEY|CREATE TABLE twice (id INT PRIMARY KEY, n INT PRIMARY KEY)
702|"a"|CREATE TABLE wide (id INT PRIMARY KEY, a VARBINARY(40000))
CASES
  [ "$(count)" = "$before" ]
  ndb-sql -e 'CREATE TABLE texts (id INT PRIMARY KEY, a VARCHAR(20000))'
  run ndb-sql -e 'INSERT INTO texts VALUES (1, hex(zeroblob(20000)))'
  [ "$status" -eq 1 ]
  [[ $output == *"'a'"* ]]
  run ndb-sql --format=yaml
  [ "$status" -eq 2 ]
}

@test "memory that is full: a clear error, nothing changed, and the cluster goes on" {
  ndb-sql -e 'CREATE TABLE fat (id INT PRIMARY KEY, a VARBINARY(20000))'
  run ndb-sql <<<"WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 4000)
    INSERT INTO fat SELECT i, zeroblob(20000) FROM c;"
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == "ndb-sql: error 827: "* ]]
  [ "$(ndb-sql --format=csv -e 'SELECT count(*) FROM fat' | tail -n 1 | tr -d '\r')" = 0 ]
  ndb-sql -e "INSERT INTO t VALUES (60, 1, 'x', 0)"
  ndb-sql -e "DELETE FROM t WHERE id = 60" -e 'DROP TABLE fat'
}

@test "the rows that a large update holds count as used memory, which warns and does not refuse it" {
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, n INT, a VARBINARY(4000))' -e 'WITH RECURSIVE c(i) AS
    (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 5000) INSERT INTO wide SELECT i, 0, zeroblob(3900) FROM c'
  warns() { [[ $(ndb-mgm check) == *[Mm]emory\ * ]]; }
  until_true ndb-mgm check
  exec {updater}> >(exec ndb-sql >"$DIR/updated" 2>&1 3>&-)
  echo "BEGIN; UPDATE wide SET n = n + 1;" >&"$updater"
  until_true warns
  echo "COMMIT; SELECT 'committed';" >&"$updater"
  exec {updater}>&-
  until_true grep -q committed "$DIR/updated"
  until_true ndb-mgm check
  [ "$(ndb-sql --format=csv -e 'SELECT sum(n) FROM wide' | tail -n 1 | tr -d '\r')" = 5000 ]
  ndb-sql -e 'DROP TABLE wide'
}

@test "Ctrl-C ends it with 130 and undoes what was open" {
  local before
  before=$(count)
  mkfifo "$DIR/in"
  ndb-sql <"$DIR/in" >"$DIR/out" 2>&1 3>&- &
  local pid=$!
  exec 5>"$DIR/in"
  printf "BEGIN;\nINSERT INTO t VALUES (70, 1, 'x', 0);\nSELECT 'inserted';\n" >&5
  until_true grep -q inserted "$DIR/out"
  kill -INT "$pid"
  local status=0
  wait "$pid" || status=$?
  exec 5>&-
  cat "$DIR/out"
  [ "$status" -eq 130 ]
  [ "$(count)" = "$before" ]
}

@test "at a terminal, Ctrl-C gives up what was typed or ends the statement, and the shell goes on" {
  local screen=$BATS_TEST_TMPDIR/screen keys=$BATS_TEST_TMPDIR/keys
  mkfifo "$keys"
  HOME=$BATS_TEST_TMPDIR timeout 60 script -qec 'exec ndb-sql' /dev/null <"$keys" >"$screen" 3>&- &
  local pid=$!
  exec 5>"$keys"
  # Again and again: a key that comes just before the shell reads, or runs the statement, is lost.
  ctrl_c_until_prompt() { tail -n 1 "$screen" | grep -q '^\(^C\)*ndb> ' || ! printf '\003' >&5; }
  until_true grep -q 'ndb> ' "$screen"
  echo "SELECT 'never ended" >&5
  until_true grep -q -e '-> ' "$screen"
  until_true ctrl_c_until_prompt
  echo "SELECT 6 * 7; WITH RECURSIVE c(x) AS (VALUES (1) UNION ALL SELECT x FROM c) SELECT count(*) FROM c;" >&5
  until_true grep -qw 42 "$screen"
  until_true ctrl_c_until_prompt
  grep 'interrupted; this statement changed nothing' "$screen"
  printf '%s\n' 'SELECT 6 * 9;' .quit >&5
  wait "$pid"
  grep -w 54 "$screen"
}

@test "after a failure, neither the rest of a typed line nor a transaction that never began is run" {
  ndb-sql -e 'CREATE TABLE kept (id INT PRIMARY KEY); INSERT INTO kept VALUES (1)'
  run ndb-sql --keep-going -e 'START TRANSACTION AT ONCE; DELETE FROM kept; ROLLBACK'
  [ "$status" -eq 1 ]
  printf '%s\n' 'INSERT INTO nowhere SELECT * FROM kept; DELETE FROM kept;' .quit |
    HOME=$BATS_TEST_TMPDIR timeout 30 script -qc ndb-sql /dev/null | grep 'rest of the line'
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM kept' | tail -n 1)" = 1 ]
}
