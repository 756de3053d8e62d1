#!/usr/bin/env bats
# ndb-import and damaged files: no row is imported that nobody wrote. One cluster for the file.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(60), b VARCHAR(60))'
}
teardown_file() { stop_cluster; }
setup() { ndb-sql -e 'DELETE FROM t'; }

rows() { ndb-sql --format=tsv -e 'SELECT * FROM t ORDER BY id' | tail -n +2; }

@test "a misplaced quote in a file: nothing is imported, and the whole row goes to the rejects" {
  printf '1,a,b\n2,"he said "yes"\n3,c",d\n4,e,f\n' >"$DIR/a.csv"
  run ndb-import --table=t --quiet --max-rejects=100 --rejects="$DIR/rejects" "$DIR/a.csv"
  echo "$output"
  [ "$status" -eq 1 ]
  [ "${#lines[@]}" -eq 1 ]
  [[ $output == *"a.csv', line 2: text follows a closing quote"*"--one-line"* ]]
  [ -z "$(rows)" ]
  [ "$(cat "$DIR/rejects")" = "$DIR/a.csv,2,\"text follows a closing quote\",\"2,\"\"he said \"\"yes\"\"\"" ]
}

@test "a misplaced quote in a pipe: the rows behind it are not imported" {
  there() { [ -n "$(rows)" ]; }
  run ndb-import --table=t --quiet --max-rejects=100 < <(
    printf '1,a,b\n'
    until_true there
    printf '2,"he said "yes"\n3,c",d\n4,e,f\n'
  )
  echo "$output"
  [ "$status" -eq 1 ]
  [ "$(rows)" = $'1\ta\tb' ]
}

@test "--one-line loses the damaged line only" {
  printf '1,a,b\n2,"he said "yes"\n3,c,d\n4,"e,f\n5,"g""h",i\n' |
    ndb-import --table=t --quiet --one-line --max-rejects=2 --rejects="$DIR/rejects"
  [ "$(rows | tr '\t\n' '| ')" = '1|a|b 3|c|d 5|g"h|i ' ]
  [ "$(cut -d, -f2 "$DIR/rejects" | tr '\n' ' ')" = '2 4 ' ]
}

@test "a damaged header ends the import, since it says where the values go" {
  run ndb-import --table=t --quiet --one-line --header --max-rejects=9 < <(printf 'id,"b"x,a\n1,b,a\n')
  [[ $status -eq 1 && $output == *'the header of'* ]]
  ndb-sql -e 'CREATE TABLE words (k VARCHAR(9) PRIMARY KEY, a VARCHAR(9), b VARCHAR(9))'
  run ndb-import --table=words --quiet < <(printf 'key,b,a\nx,b,a\n')
  [[ $status -eq 1 && $output == *'the header of'* ]]
  for header in 'id:"b"x:a' 'id:b:a:b' 'id:b:a:' 'di:b:a' 'id:b:a 2'; do
    run ndb-import --table=t --quiet --one-line --delimiter=: --max-rejects=9 < <(printf '%s\n1:b:a\n' "$header")
    [[ $status -eq 1 && $output == *'the header of'* ]]
  done
  [ -z "$(rows)" ]
}

@test "JSON that is cut short ends the import with an error" {
  ndb-sql --format=json -e "SELECT 1 AS id, 'a' AS a UNION SELECT 2, 'b'" | head -c -10 >"$DIR/cut"
  run ndb-import --table=t --quiet "$DIR/cut"
  echo "$output"
  [ "$status" -eq 1 ]
  [[ $output == *"line 1: the input ends too early"* ]]
}

@test "a last line without its end is imported, and mentioned" {
  printf '1,a,b\n2,c,d' >"$DIR/a.csv"
  run ndb-import --table=t --quiet "$DIR/a.csv"
  [ "$status" -eq 0 ]
  [[ ${lines[0]} == "ndb-import: $DIR/a.csv: no line end follows the last row; is the file complete?" ]]
  [ "$(rows | wc -l)" = 2 ]
}

@test "random damage: each row in the table is one of the file before it was damaged, or the import fails" {
  python3 - "$DIR" <<'PY'
import json, random, subprocess, sys
folder = sys.argv[1]
pieces = ['"', ',', 'a', '1,b', '","', '\n', '\n7,"', '\r\n', '""', '\n8,x,y\n']

def sql(statement):
    out = subprocess.run(['ndb-sql', '--format=json', '-e', statement], check=True, capture_output=True).stdout
    return json.loads(out)
failed = whole = 0
for seed in range(60):
    r = random.Random(seed)
    one_line = seed % 3 == 2
    value = lambda: ''.join(r.choice(pieces[:5] if one_line else pieces) for _ in range(r.randrange(5)))
    rows = {(id, value(), value()) for id in range(10, 60)}
    text, ends = '', []  # and the places of delimiters and line ends that are no part of a value
    for row in sorted(rows):
        for field, end in zip(row, ',,\n'):
            text += str(field) if end == ',' and field is row[0] else '"' + field.replace('"', '""') + '"'
            ends.append(len(text))
            text += end
    at = r.choice([i for i, c in enumerate(text) if c == '"'])
    kind = r.randrange(4)
    if kind == 0: text = text[:at] + text[at + 1:]
    elif kind == 1: text = text[:at] + '"' + text[at:]
    elif kind == 2: text = text[:at] + 'x' + text[at + 1:]
    else: text = text[:(at := r.choice(ends))] + text[at + 1:]
    open(folder + '/r.csv', 'w', newline='').write(text)
    command = ['ndb-import', '--table=t', '--quiet', '--max-rejects=1000'] + (['--one-line'] if one_line else [])
    if seed % 3 == 0: p = subprocess.run(command, input=text.encode(), capture_output=True)
    else: p = subprocess.run(command + [folder + '/r.csv'], capture_output=True)
    there = {(x['id'], x['a'], x['b']) for x in sql('SELECT * FROM t')['rows']}
    failed += p.returncode != 0
    whole += p.returncode == 0
    assert p.returncode in (0, 1), p
    assert p.returncode == 1 or there <= rows, (seed, there - rows)
    assert p.returncode == 0 or seed % 3 != 1 or not there, (seed, there)
    assert not one_line or (p.returncode == 0 and len(there) >= len(rows) - 2), (seed, p)
    sql('DELETE FROM t')
assert failed > 10 and whole > 10, (failed, whole)
PY
}
