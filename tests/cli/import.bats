#!/usr/bin/env bats
# ndb-import: the forms of files it reads, rejected rows, and what it says about the rest. One cluster for the file.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, n TINYINT NOT NULL DEFAULT 7, word VARCHAR(5))'
}
teardown_file() { stop_cluster; }
setup() { ndb-sql -e 'DELETE FROM t'; }

rows() { ndb-sql --format=csv -e 'SELECT * FROM t ORDER BY id' | tail -n +2 | tr -d '\r' | tr '\n' ' '; }
numbers() { json '[j[k] for k in ("changed", "read", "imported", "skipped", "rejected")]'; }

@test "quotes, delimiters, line ends and nulls of RFC 4180" {
  printf '1,1,"a""b"\r\n2,2,"x,y"\r\n3,3,"p\nq"\r\n4,4,\r\n5,5,""' | ndb-import --table=t --quiet
  [ "$(ndb-sql --format=json -e 'SELECT word FROM t ORDER BY id' | json '[r["word"] for r in j["rows"]]')" = \
    "['a\"b', 'x,y', 'p\\nq', None, '']" ]
}

@test "delimiters, comments, columns, a header, records to skip, a word for null" {
  printf '# two\n11;x\n12;y\n' | ndb-import --table=t --columns=id,word --delimiter=';' --comment='#' --quiet
  printf 'word\tid\nz\t13\n' | ndb-import --table=t --header --delimiter='\t' --quiet
  printf 'one\ntwo\n14,5,NIL\n' | ndb-import --table=t --skip=2 --null=NIL --quiet
  printf "15,6,'a,b'\n" | ndb-import --table=t --quote="'" --quiet
  [ "$(rows)" = '11,7,x 12,7,y 13,7,z 14,5, 15,6,"a,b" ' ]
}

@test "rejected rows go to a file with line and reason; more than --max-rejects stop it" {
  printf '1,1,a\n2,300,b\n3,,c\n4\nx,1,d\n6,1,toolong\n1,1,again\n8,1,h\n' >"$DIR/a.csv"
  ndb-import --table=t --rejects="$DIR/rejects.csv" --max-rejects=6 --format=json --quiet "$DIR/a.csv" >"$DIR/out.json" 2>"$DIR/err"
  cat "$DIR/err" "$DIR/rejects.csv"
  [ "$(numbers <"$DIR/out.json")" = '[True, 8, 2, 0, 6]' ]
  [ "$(rows)" = '1,1,a 8,1,h ' ]
  [ "$(sort -t, -k2n "$DIR/rejects.csv" | cut -d, -f2 | tr '\n' ' ')" = '2 3 4 5 6 7 ' ]
  grep -q "^$DIR/a.csv,2,\"column 'n': value out of the range of its column; it takes an integer from [-0-9]* to [0-9]*\",\"2,300,b\"" "$DIR/rejects.csv"
  grep -q 'a.csv,3,.*not nullable' "$DIR/rejects.csv"
  grep -q 'a.csv,4,.*1 field, 3 expected' "$DIR/rejects.csv"
  grep -q 'a.csv,7,.*exists already' "$DIR/rejects.csv"
  [ "$(grep -c '^ndb-import: ' "$DIR/err")" = 6 ]
  run ndb-import --table=t --max-rejects=1 --quiet "$DIR/a.csv"
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == *"stopped after 2 rejected rows"* ]]
  echo 9,1,i | ndb-import --table=t --rejects="$DIR/rejects.csv" --quiet
  [ ! -s "$DIR/rejects.csv" ]
}

@test "the file of rejected rows is CSV, and holds them as they stood, whatever they are" {
  printf '1,"x\ny",a\n2,1\0002,b\n3,",",c\n4,"a""b",d\n' >"$DIR/a,b.csv"
  ndb-import --table=t --rejects="$DIR/rejects.csv" --max-rejects=9 --quiet "$DIR/a,b.csv" 2>"$DIR/err"
  cat -A "$DIR/rejects.csv" "$DIR/err"
  [ "$(grep -c '^ndb-import: ' "$DIR/err")" = 4 ]
  [ "$(wc -l <"$DIR/err")" = 4 ]
  python3 - "$DIR/rejects.csv" "$DIR/a,b.csv" <<'PY'
import csv, sys
rows = list(csv.reader(open(sys.argv[1], newline='')))
assert all(len(r) == 4 and r[0] == sys.argv[2] for r in rows), rows
assert [r[3] for r in rows] == ['1,"x\ny",a', '2,1\x002,b', '3,",",c', '4,"a""b",d'], rows
assert [r[1] for r in rows] == ['1', '3', '4', '5'], rows
assert "'x\\x0ay'" in rows[0][2] and "'a\"b'" in rows[3][2], rows
PY
}

@test "a file that a spreadsheet wrote: a byte order mark, a header, CR LF" {
  printf '\xef\xbb\xbfid,word\r\n1,a\r\n' | ndb-import --table=t --header --quiet
  (printf '\xef'; sleep 0.1; printf '\xbb\xbf2,2,b\r\n') | ndb-import --table=t --quiet
  printf '\xef\xbb\xbf3\t3\tc\n' | ndb-import --table=t --input-format=tsv --quiet
  printf '\xef\xbb\xbf{"id": 4, "word": "d"}\n' | ndb-import --table=t --quiet
  [ "$(rows)" = '1,7,a 2,2,b 3,3,c 4,7,d ' ]
}

@test "JSON between ndb-sql and ndb-import: a failed query is no empty table, and no column hides another" {
  run ndb-import --table=t <<<"$(ndb-sql --format=json -e 'SELECT * FROM absent')"
  [[ $status -eq 1 && $output == *"a command that failed"* ]]
  ndb-sql --format=json -e 'SELECT 1 AS a, 2 AS a' | jq -e '.rows == [{"a": 1, "a:1": 2}]'
}

@test "a row that exists already is rejected, replaced or left as it is" {
  echo 1,1,a | ndb-import --table=t --quiet
  run ndb-import --table=t --quiet <<<1,2,b
  [ "$status" -eq 1 ]
  [ "$(rows)" = '1,1,a ' ]
  [ "$(echo 1,2,b | ndb-import --table=t --ignore-existing --quiet --format=json | numbers)" = '[False, 1, 0, 1, 0]' ]
  [ "$(rows)" = '1,1,a ' ]
  [ "$(echo 1,2,b | ndb-import --table=t --replace --quiet --format=json | numbers)" = '[True, 1, 1, 0, 0]' ]
  [ "$(rows)" = '1,2,b ' ]
}

@test "a row that is there already is skipped, and no reject, also with unique columns" {
  ndb-sql -e 'CREATE TABLE IF NOT EXISTS people (id INT PRIMARY KEY, email VARCHAR(20) UNIQUE)'
  printf '1,a\n2,b\n3,\n' | ndb-import --table=people --quiet
  [ "$(printf '1,a\n2,b\n3,\n4,d\n' | ndb-import --table=people --quiet --format=json | numbers)" = '[True, 4, 1, 3, 0]' ]
  run ndb-import --table=people --quiet --max-rejects=9 --format=json < <(printf '1,x\n5,b\n2,a\n6,c\n')
  echo "$output"
  [ "$status" -eq 0 ]
  [ "$(tail -n 1 <<<"$output" | json 'j["imported"], j["conflicts"], j["rejected"]')" = '(1, 2, 3)' ]
  [[ $output == *":2: constraint violation"* ]]
  [ "$(ndb-sql --format=csv -e 'SELECT * FROM people ORDER BY id' | tail -n +2 | tr '\r\n' ' ')" = '1,a  2,b  3,  4,d  6,c  ' ]
}

@test "a row that is older than a column is the same as its export" {
  ndb-sql -e "CREATE TABLE grown (id INT PRIMARY KEY); INSERT INTO grown VALUES (1), (2), (3);
    ALTER TABLE grown ADD COLUMN w VARCHAR(5); ALTER TABLE grown ADD COLUMN n INT NOT NULL DEFAULT 4"
  ndb-sql --format=csv -e 'SELECT * FROM grown' >"$DIR/grown.csv"
  [ "$(ndb-import --table=grown --quiet --format=json "$DIR/grown.csv" | numbers)" = '[False, 3, 0, 3, 0]' ]
  [ "$(printf '1,"",4\n2,,5\n' | ndb-import --table=grown --quiet --max-rejects=2 --format=json | json 'j["conflicts"]')" = 2 ]
}

@test "AUTO_INCREMENT numbers with gaps do not wait for the disk one by one, and leave room for more" {
  ndb-sql -e 'CREATE TABLE sparse (id INT PRIMARY KEY AUTO_INCREMENT, n INT)'
  seq -f '%.0f,1' 21000 21000 2100000000 | timeout 60 ndb-import --table=sparse --quiet
  ndb-sql -e 'INSERT INTO sparse (n) VALUES (2)'
  [ "$(ndb-sql --format=tsv -e 'SELECT id > 2100000000 FROM sparse WHERE n = 2' | tail -n 1)" = 1 ]
}

@test "a client that continues behind the numbers of others does not use up AUTO_INCREMENT" {
  ndb-sql -e 'CREATE TABLE turns (id INT PRIMARY KEY AUTO_INCREMENT, n INT)'
  count_is() { [ "$(ndb-sql --format=tsv -e 'SELECT count(*) FROM turns' | tail -n 1)" -eq "$1" ]; }
  for round in {1..80}; do
    ndb-sql --format=tsv -e "INSERT INTO turns (n) VALUES (1); SELECT (max(id) + 1) || ',2' FROM turns" | tail -n 1
    until_true count_is $((2 * round))
  done | ndb-import --table=turns --quiet
  [ "$(ndb-sql --format=tsv -e 'SELECT max(id) FROM turns' | tail -n 1)" -lt 1000 ]
}

@test "--replace with --inflight=1 takes the unique values that earlier rows give up" {
  ndb-sql -e 'CREATE TABLE ranks (id INT PRIMARY KEY, r INT UNIQUE)'
  paste -d, <(seq 200) <(seq 200) | ndb-import --table=ranks --quiet
  paste -d, <(seq 200) <(seq 0 199) | ndb-import --table=ranks --quiet --replace --inflight=1
}

@test "--dry-run reads and checks everything, and changes nothing" {
  [ "$(printf '1,1,a\n2,300,b\n' | ndb-import --table=t --dry-run --max-rejects=1 --quiet --format=json 2>/dev/null | json 'j["changed"], j["rejected"]')" = \
    '(False, 1)' ]
  [ "$(rows)" = '' ]
}

@test "what cannot be imported at all is one sentence" {
  while IFS='|' read -r code words options; do
    # shellcheck disable=SC2086
    run ndb-import $options <<<1
    echo "$options: $status $output"
    [ "$status" -eq "$code" ]
    [ "${#lines[@]}" -eq 1 ]
    [[ $output == "ndb-import: "*"$words"* ]]
  done <<'CASES'
1|nowhere|--table=nowhere
1|'zz'|--table=t --columns=id,zz
1|'id'|--table=t --columns=n
1|no.csv|--table=t no.csv
2|--table|--quiet
2|--delimiter|--table=t --delimiter=ab
5|127.0.0.1:1|--table=t --connectstring=127.0.0.1:1
CASES
}

@test "with --format=json a failure is in the one object that says what was imported, with the same status" {
  printf '1,1,a\n2,1,b\nx,1,c\n' >"$DIR/a.csv"
  local status=0
  ndb-import --table=t --quiet --format=json "$DIR/a.csv" >"$DIR/out" 2>"$DIR/err" || status=$?
  cat "$DIR/out" "$DIR/err"
  [ "$status" -eq 1 ]
  [ "$(json '[j["read"], j["rejected"], j["error"]]' <"$DIR/out")" = \
    "[3, 1, {'number': None, 'sentence': 'stopped after 1 rejected row (--max-rejects)', 'retry': False}]" ]
  run ndb-import --table=nowhere --quiet --format=json "$DIR/a.csv"
  [ "$status" -eq 1 ]
  [ "$(json 'j["error"]["number"]' <<<"$output")" = 723 ]
}

@test "several files, one after the other; thousands of rows at once" {
  seq 1 5000 | sed 's/.*/&,1,w/' >"$DIR/one.csv"
  seq 5001 10000 | sed 's/.*/&,1,w/' >"$DIR/two.csv"
  [ "$(ndb-import --table=t --quiet --format=json "$DIR/one.csv" "$DIR/two.csv" | numbers)" = '[True, 10000, 10000, 0, 0]' ]
  [ "$(ndb-sql --format=csv -e 'SELECT count(*), sum(id) FROM t' | tail -n 1 | tr -d '\r')" = 10000,50005000 ]
}

@test "each rejected row is reported with its own file" {
  printf '1,1,a\n2,1,b\n' >"$DIR/one.csv"
  printf '1,1,c\n3,1,d\n2,1,e\n' >"$DIR/two.csv"
  ndb-import --table=t --quiet <<<1,1,x
  run ndb-import --table=t --quiet --max-rejects=9 "$DIR/one.csv" "$DIR/two.csv"
  echo "$output"
  [ "$(grep -o '[a-z]*.csv:[0-9]' <<<"$output" | sort | tr '\n' ' ')" = 'one.csv:1 two.csv:1 two.csv:3 ' ]
}

@test "rows from a pipe are in the table while the pipe is still open" {
  mkfifo "$DIR/slow"
  ndb-import --table=t --quiet "$DIR/slow" >"$DIR/out" 2>&1 3>&- &
  local pid=$!
  exec 5>"$DIR/slow"
  printf '1,1,a\n2,2,b\n3,3' >&5
  are_rows() { [ "$(rows)" = "$1" ]; }
  until_true are_rows '1,1,a 2,2,b '
  printf ',c\n4,4,d' >&5
  exec 5>&-
  wait "$pid"
  [ "$(rows)" = '1,1,a 2,2,b 3,3,c 4,4,d ' ]
}

@test "an import outlasts a rebuild of its table" {
  ndb-sql -e 'CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY, a INT, b INT UNIQUE)'
  has_values() { [ "$(ndb-sql --format=tsv -e 'SELECT a FROM numbered ORDER BY a' | tail -n +2 | xargs)" = "$1" ]; }
  {
    echo 1,1
    until_true has_values 1 >&2
    ndb-sql -e 'ALTER TABLE numbered MODIFY a BIGINT' >&2
    printf '2,2\n3,3\n'
  } | ndb-import --table=numbered --columns=a,b --quiet
  has_values '1 2 3'
}

@test "Ctrl-C ends it with 130; rows that were imported stay" {
  mkfifo "$DIR/pipe"
  ndb-import --table=t --batch=1 "$DIR/pipe" >"$DIR/out" 2>&1 3>&- &
  local pid=$! status=0
  exec 5>"$DIR/pipe" # open until the end: the import waits for more
  seq 1 400000 | sed 's/.*/&,1,w/' >&5 2>/dev/null 3>&- &
  local writer=$!
  any_row() { [ "$(ndb-sql --format=csv -e 'SELECT count(*) > 0 FROM t' | tail -n 1 | tr -d '\r')" = 1 ]; }
  until_true any_row
  kill -INT "$pid"
  wait "$pid" || status=$?
  exec 5>&-
  wait "$writer" || true # it lost its reader
  cat "$DIR/out"
  [ "$status" -eq 130 ]
  any_row
}

@test "of rows that share a key or a unique value the first one wins, with --replace the last one" {
  ndb-sql -e 'CREATE TABLE first (id INT PRIMARY KEY, u INT UNIQUE, v INT UNIQUE, line INT)' -e 'CREATE TABLE plain (id INT PRIMARY KEY, line INT)'
  python3 "$BATS_TEST_DIRNAME/import_order.py" "$DIR" 1 6 5000
  python3 "$BATS_TEST_DIRNAME/import_order.py" "$DIR" 7 2 5000 --inflight=500 --batch=3
}
