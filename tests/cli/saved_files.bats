#!/usr/bin/env bats
# Files as people and programs save them: rows for ndb-import, scripts for ndb-sql, and ndb.toml. One cluster for the file.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(20), born DATE, sum DECIMAL(9,2))' \
    -e 'CREATE TABLE b (id INT PRIMARY KEY, v VARBINARY(20), at TIMESTAMP NULL, seen DATETIME)'
}
teardown_file() { stop_cluster; }
setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  ndb-sql -e 'DELETE FROM t' -e 'DELETE FROM b'
}

rows() { ndb-sql --format=tsv -e "SELECT ${2:-*} FROM ${1:-t} ORDER BY id" | tail -n +2 | tr '\t\n' '| '; }

@test "a spreadsheet's file needs no options, and one line says what was assumed" {
  printf 'sep=;\rMembers;;\r;;\r ID ;Born;Sum\r1;31.01.2026;1.234,50\r;;\r2,0;01.02.2026 00:00;1.000\r' |
    iconv -t UTF-16 | gzip >a.CSV.gz
  run ndb-import -t t a.CSV.gz
  echo "$output"
  [[ $status -eq 0 && ${#lines[@]} -eq 2 ]]
  for words in gzip UTF-16 'sep=;' 'CR as' '2 lines above' 'decimal commas' 'day before' 'empty rows' midnight; do
    [[ ${lines[0]} == "ndb-import: a.CSV.gz: assumed "*"$words"* ]]
  done
  [ "$(rows)" = '1|\N|2026-01-31|1234.50 2|\N|2026-02-01|1000.00 ' ]
}

@test "options name the encoding, the decimal sign, the order of dates, and the columns" {
  printf 'Nr;Notiz;Name;born;sum\n1;x;Jos\xe9 \x80;01/02/2026;1,234\n' >a.csv
  run ndb-import -t t --rename Nr=id a.csv
  [[ $status -eq 1 && $output == *"no column 'Notiz' (field 2); see --ignore-columns"* ]]
  options=(-t t --rename Nr=id --ignore-columns Notiz)
  for option in --encoding=latin1 --date-order=mdy --decimal=comma; do
    run ndb-import "${options[@]}" a.csv
    echo "$output"
    [[ $status -eq 1 && $output == *"a.csv:2: column "*"${option%=*}"* ]]
    options+=("$option")
  done
  ndb-import "${options[@]}" a.csv
  [ "$(rows)" = '1|José €|2026-01-02|1.23 ' ]
}

@test "--time-zone is the zone of times without an offset, and of DATETIME columns" {
  printf 'id,at,seen\n1,2026-07-01 12:00:00,2026-07-01T12:00:00Z\n2,2026-10-25 02:30:00,\n' >a.csv
  run ndb-import -t b --time-zone=Europe/Berlin --max-rejects=1 a.csv
  [[ $status -eq 0 && $output == *'a.csv:3: '*'skipped or repeated'* ]]
  [ "$(rows b 'at, seen')" = '2026-07-01 10:00:00|2026-07-01 14:00:00 ' ]
  run ndb-import -t b --time-zone=Europe/Berlim a.csv
  [ "$status" -eq 2 ]
}

@test "the options of LOAD DATA describe a file" {
  printf 'x<>1||"a\\"||b"||NULL||\\N<>2||two\\<>lines||\\N||5<>3||c||\\N||\\N<>' >a.txt
  ndb-import -t t --fields-terminated-by='||' --fields-optionally-enclosed-by='"' --lines-terminated-by='<>' \
    --ignore-lines=1 --max-rows=2 a.txt
  [ "$(rows)" = '1|a"||b|\N|\N 2|two<>lines|\N|5.00 ' ]
}

@test "no cell of the rejects is a formula, and their rows can be imported again" {
  printf '%s\n' '-1,a,01/02/2026,1' '2,"b,c",03/04/2026,2' '=1+1,c,,' "'@x,d,," >=a.csv
  ndb-import -t t --max-rejects=9 --rejects=bad.csv =a.csv
  python3 -c '
import csv
cells = [cell for row in csv.reader(open("bad.csv")) for cell in row]
assert len(cells) == 16 and not any(cell[0] in "=+-@" for cell in cells), cells'
  ndb-import -t t --max-rejects=2 --rejects=worse.csv --from-rejects --date-order=dmy bad.csv
  [ "$(rows)" = '-1|a|2026-02-01|1.00 2|b,c|2026-04-03|2.00 ' ]
  [ "$(grep -o '"[^"]*"$' worse.csv)" = "$(tail -n 2 bad.csv | grep -o '"[^"]*"$')" ]
}

@test "input beyond a limit is refused, and the message names the limit" {
  head -c 70000000 /dev/zero | tr '\0' x | gzip -1 >long.gz
  run ndb-import -t t long.gz
  [[ $status -eq 1 && $output == *'does not end within 64 MiB'* ]]
  run ndb-import -t t < <(head -c 100000 /dev/zero | tr '\0' ,)
  [[ $status -eq 1 && $output == *'limit of 16384 fields'* ]]
}

# refuses_within MIB WORDS COMMAND..: with so much memory, it ends with one line that has these words.
refuses_within() {
  local cap=(prlimit --data=$(($1 << 20)) --fsize=$((64 << 20)))
  if is_sanitized; then cap=(); fi
  run timeout 120 "${cap[@]}" "${@:3}"
  echo "${*:3}: $status $output"
  [[ $status == [12] && ${#lines[@]} -eq 1 && $output == *"$2"* ]]
}
is_sanitized() { grep -qE '__[at]san_init' "$BIN/ndb-sql"; } # it then reserves terabytes
endless_line() { tr '\0' x </dev/zero 3>&-; }

@test "a line without an end is refused under a cap on memory" {
  refuses_within 250 'limit of 128 MiB' ndb-sql < <(endless_line)
  refuses_within 250 'at most 65536 bytes' ndb-mgm < <(endless_line)
  refuses_within 100 'at most 4096 bytes' ndb-cert password . < <(endless_line)
  TMPDIR=. refuses_within 100 'neither a directory nor' ndb-restore - < <(endless_line)
  refuses_within 100 'not a file of a data node' ndb-node --dump /dev/stdin < <(endless_line)
  is_sanitized || refuses_within 100 'out of memory' ndb-sql < <(endless_line)
}

@test "an oversized file is refused under a cap on memory" {
  for head in 'text:not a file of a data node' NDBREDO1:damaged NDBCKPT1:damaged 'SQLite format 3:the limit is'; do
    printf %s "${head%:*}" >huge
    truncate -s 20G huge
    refuses_within 100 "${head#*:}" ndb-node --dump huge
  done
}

@test "scripts: UTF-16, CR, gzip and named encodings are read; text that is not UTF-8 draws a warning" {
  printf -- "-- one\rINSERT INTO t (id, name)\rVALUES (1, 'é');\r" | iconv -f UTF-8 -t UTF-16 | gzip | ndb-sql
  printf -- "-- \xe9\nINSERT INTO t (id, name) VALUES (2, 'a'); /* \xe9 */\nINSERT INTO t (id, name) VALUES (3, '\xe9');" >a.sql
  run ndb-sql --encoding=utf-8 a.sql
  [[ $status -eq 1 && $output == *' a.sql:3: '*--encoding* ]]
  tail -n 1 a.sql | ndb-sql --encoding=latin1
  [ "$(rows t 'id, name')" = '1|é 2|a 3|é ' ]
  run ndb-sql < <(printf "UPDATE t SET name = '\xe9';\nUPDATE t SET name = name || '\xff';")
  [[ $status -eq 0 && ${#lines[@]} -eq 1 && $output == *'warning: <stdin>:1: '*--encoding* ]]
  [ "$(rows t 'hex(name)')" = 'E9FF E9FF E9FF ' ]
}

@test "scripts: SET NAMES is refused if it would change the meaning of bytes" {
  for setting in 'NAMES latin1' "character_set_client = 'latin1'"; do
    run ndb-sql <<<"SET $setting; INSERT INTO t (id, name) VALUES (1, 'é');"
    [[ $status -eq 1 && $output == *--encoding=latin1* && -z $(rows) ]]
  done
  [ -z "$(ndb-sql -e 'SET NAMES utf8mb4; SET NAMES binary; SET CHARACTER SET DEFAULT' 2>&1)" ]
}

@test "scripts: a dump of MySQL ends where it would be misread, and a binary column refuses 0x10" {
  for start in $'-- MySQL dump 10.13\nDROP TABLE IF EXISTS t;' $'/*!40101 SET NAMES utf8 */;\nINSERT INTO t (id) VALUES (0x41);' \
    $'-- MariaDB dump 10.19\nINSERT INTO t (id, name) VALUES (1, \'a\\nb\');' "INSERT INTO \`t\` (id, name) VALUES (1,'a\\nb');"; do
    run ndb-sql --force <<<"$start"$'\nINSERT INTO t (id) VALUES (2);'
    [[ $status -eq 1 && $output == *'dump of MySQL'*'ndb-import --dialect=mysql'* ]]
  done
  [ -z "$(rows)" ]
  ndb-sql <<<$'-- MySQL dump 10.13\n/*!40101 SET NAMES utf8 */;\nINSERT INTO `t` (id) VALUES (5);'
  [ "$(rows t id)" = '5 ' ]
  [ -z "$(ndb-sql -e "INSERT INTO b (id, v) VALUES (1, x'4142'), (2, '7'), (3, CAST(8 AS TEXT))" 2>&1)" ]
  for statement in 'INSERT INTO b (id, v) VALUES (5, 12), (4, 0x10)' 'UPDATE b SET v = 0X41 WHERE id = 2'; do
    run ndb-sql -e "$statement"
    [[ $status -eq 1 && $output == *"x'4142'"* ]]
  done
  ndb-sql -e 'INSERT INTO b (id, v) VALUES (5, 12); UPDATE b SET v = 1.5 WHERE id = 2'
  [ "$(rows b 'CAST(v AS TEXT)')" = 'AB 1.5 8 12 ' ]
}

@test "ndb.toml is read as editors save it, and no mistake in it is ignored" {
  for encoding in UTF-8 UTF-16LE; do
    printf '\xef\xbb\xbfconnectstring = "%s"\r\n' "$NDB_CONNECTSTRING" | iconv -f UTF-8 -t $encoding >ndb.toml
    env -u NDB_CONNECTSTRING ndb-sql -e 'SELECT * FROM t'
  done
  printf '# caf\xe9\nconnectstring = %s\n' "$NDB_CONNECTSTRING" >ndb.toml
  env -u NDB_CONNECTSTRING ndb-sql -e 'SELECT * FROM t'
  # The right line comes first, so that no failure of this test sends a tool to the default port.
  for line in 'conectstring = "a"' 'list-with = 5' 'connectstring = "b"' 'list-with = "a'; do
    printf 'connectstring = "%s"\n%s\n' "$NDB_CONNECTSTRING" "$line" >ndb.toml
    run env -u NDB_CONNECTSTRING ndb-sql -e 'SELECT 1'
    [[ $status -eq 1 && $output == *"'ndb.toml': line 2"* ]]
  done
}
