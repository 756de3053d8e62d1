#!/usr/bin/env bats
# ndb-import reads the files that MariaDB, PostgreSQL, pandas and LibreOffice Calc write. Calc stands in for Excel, which
# does not run here. Each program gets the same awkward rows; the servers have their own directory and Unix socket.

source "$BATS_TEST_DIRNAME/cluster.bash"
load mariadb

COLUMNS='id INT PRIMARY KEY, word VARCHAR(40), n INT, amount DECIMAL(12,2), ok BOOLEAN, born DATE, seen DATETIME'

setup_file() {
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  cat >"$DIR/rows.json" <<'JSON'
[{"id": 1, "word": "Zoë 😀, \"A\"; b", "n": 7, "amount": 1234.5, "ok": true, "born": "1985-12-31", "seen": "2026-01-02 22:30:05"},
 {"id": 2, "word": "two\nlines\tand a tab", "n": null, "amount": -0.25, "ok": false, "born": "2001-02-03", "seen": null},
 {"id": 3, "word": "C:\\temp\\new\\", "n": -3, "amount": null, "ok": true, "born": null, "seen": "2026-07-01 00:00:00"},
 {"id": 4, "word": null, "n": 0, "amount": 1000000, "ok": false, "born": "2026-03-14", "seen": "2026-03-14 09:00:00"},
 {"id": 5, "word": "\"quoted\"", "n": 1, "amount": 0, "ok": true, "born": null, "seen": null}]
JSON
  ndb-sql -e "CREATE TABLE expected ($COLUMNS)" -e "CREATE TABLE t ($COLUMNS)" \
    -e 'CREATE TABLE bytes (id INT PRIMARY KEY, v VARBINARY(300), bits BIT(12), word VARCHAR(9), at TIMESTAMP NULL)'
  ndb-import -t expected "$DIR/rows.json"
}
teardown_file() { stop_cluster; }
setup() { cd "$BATS_TEST_TMPDIR" || return 1; }
teardown() {
  stop_mariadb
  [ -z "${PG:-}" ] || { as_postgres pg_ctl -D "$PG/data" -m immediate stop; rm -rf "$PG"; }
}

install() { (unset RES_OPTIONS && cd "$BATS_TEST_DIRNAME/../.." && . scripts/lib.sh && install_missing "$*"); }

# inserts: the rows as standard SQL.
inserts() {
  python3 - "$DIR/rows.json" <<'PY'
import json, sys
for row in json.load(open(sys.argv[1], encoding='utf-8')):
    values = ['NULL' if v is None else f"'{v}'" if isinstance(v, str) else str(v) for v in row.values()]
    sys.stdout.buffer.write(f"INSERT INTO t VALUES ({', '.join(values)});\n".encode())
PY
}

# reads FILE [OPTION..]: the import gives the expected rows.
reads() {
  echo "== $*"
  cat -A "$1"
  ndb-sql -e 'DELETE FROM t'
  ndb-import -t t "$@"
  diff <(ndb-sql --format=tsv -e 'SELECT * FROM expected ORDER BY id') <(ndb-sql --format=tsv -e 'SELECT * FROM t ORDER BY id')
}

all_bytes() { printf '%02X' {0..255}; }
# reads_bytes FILE [OPTION..]: every byte value, a BIT, a text that looks like null, and an instant.
# MariaDB does not escape the bytes of a BIT, so this one holds no tab and no line feed.
reads_bytes() {
  ndb-sql -e 'DELETE FROM bytes'
  ndb-import -t bytes "$@"
  [ "$(ndb-sql --format=tsv -e 'SELECT hex(v), bits, hex(word), at FROM bytes' | tail -n +2 | tr '\t' ' ')" = \
    "$(all_bytes) 2817 5C4E 2026-07-01 10:00:00" ]
}

# bats test_tags=long
@test "MariaDB: SELECT INTO OUTFILE, mariadb --batch and mariadb-dump" {
  install mariadb-client
  start_mariadb "$PWD/mariadb" --default-time-zone=+02:00
  { echo "SET sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE TABLE t ($COLUMNS);" && inserts; } | maria
  maria -e "SELECT * FROM t INTO OUTFILE '$PWD/a.txt';
    SELECT * FROM t INTO OUTFILE '$PWD/b.csv' FIELDS TERMINATED BY ',' OPTIONALLY ENCLOSED BY '\"';
    SELECT * FROM t INTO OUTFILE '$PWD/c.csv' FIELDS TERMINATED BY ';' ENCLOSED BY '\"' LINES TERMINATED BY '\r\n';
    SELECT * FROM t INTO OUTFILE '$PWD/d.csv' FIELDS TERMINATED BY ','"
  maria --column-names -e 'SELECT * FROM t' >e.tsv
  for file in a.txt b.csv c.csv d.csv; do
    reads $file
    reads $file --dialect=mysql
  done
  reads b.csv --fields-terminated-by=, --fields-optionally-enclosed-by='"'
  reads e.tsv
  reads e.tsv --dialect=mysql-batch
  maria -e "CREATE TABLE bytes (id INT, v VARBINARY(300), bits BIT(12), word VARCHAR(9), at TIMESTAMP NULL);
    INSERT INTO bytes VALUES (1, x'$(all_bytes)', 2817, x'5c4e', '2026-07-01 12:00:00');
    SELECT * FROM bytes INTO OUTFILE '$PWD/f.txt'"
  maria --column-names --binary-as-hex -e 'SELECT * FROM bytes' >g.tsv
  reads_bytes f.txt --dialect=mysql --time-zone=+02:00
  reads_bytes g.tsv --dialect=mysql-batch --binary=hex --time-zone=Europe/Berlin
  for options in --opt --compact --skip-comments '--compact --no-create-info'; do
    # shellcheck disable=SC2086
    mariadb-dump --no-defaults --socket="$MARIADB_DIR/socket" $options test t >dump.sql
    run ndb-sql dump.sql
    [[ $status -eq 1 && $output == *'dump of MySQL'* ]]
  done
}

# PostgreSQL refuses to run as root.
as_postgres() {
  local as=() program=$1
  shift
  [ "$(id -u)" -ne 0 ] || as=(setpriv --reuid=nobody --regid=nogroup --clear-groups)
  (cd / && "${as[@]}" "/usr/lib/postgresql/15/bin/$program" "$@" 3>&-)
}
pg() { PGCLIENTENCODING=UTF8 PGTZ=Asia/Kathmandu as_postgres psql -X -q -v ON_ERROR_STOP=1 -h "$PG" -U test -d postgres "$@"; }

# bats test_tags=long
@test "PostgreSQL: COPY as text and as CSV" {
  install postgresql-15
  PG=$(mktemp -d /tmp/ndb-postgres.XXXXXX)
  [ "$(id -u)" -ne 0 ] || chown nobody "$PG"
  as_postgres initdb -D "$PG/data" -U test -A trust -E UTF8 --no-locale --no-sync
  as_postgres pg_ctl -D "$PG/data" -l "$PG/log" -o "-c listen_addresses= -k $PG" -w start
  { echo "CREATE TABLE t (${COLUMNS/DATETIME/TIMESTAMP});" && inserts; } | pg
  pg -c 'COPY t TO STDOUT' >a.txt
  pg -c 'COPY t TO STDOUT (HEADER)' >b.tsv
  pg -c 'COPY t TO STDOUT (FORMAT csv)' >c.csv
  pg -c "COPY t TO STDOUT (FORMAT csv, HEADER, DELIMITER ';', FORCE_QUOTE *)" >d.csv
  pg -c "COPY t TO STDOUT (FORMAT csv, NULL '\\N')" >e.csv
  for file in a.txt b.tsv c.csv d.csv e.csv; do reads $file; done
  reads a.txt --dialect=postgres
  reads d.csv --dialect=postgres-csv
  query="SELECT 1, '\\x$(all_bytes)'::bytea, 2817::bit(12), '\\N', '2026-07-01 10:00:00Z'::timestamptz"
  pg -c "COPY ($query) TO STDOUT" >f.txt
  pg -c "COPY ($query) TO STDOUT (FORMAT csv)" >g.csv
  reads_bytes f.txt --dialect=postgres
  reads_bytes g.csv --dialect=postgres-csv
}

# bats test_tags=long
@test "pandas: to_csv" {
  install python3-pandas
  /usr/bin/python3 - "$DIR/rows.json" <<'PY'
import csv, json, sys
import pandas
frame = pandas.DataFrame(json.load(open(sys.argv[1], encoding='utf-8')))
for name in 'born', 'seen':
    frame[name] = pandas.to_datetime(frame[name])
frame.to_csv('index.csv')
frame.to_csv('tabs.tsv', sep='\t', index=False)
frame.to_csv('german.csv', sep=';', decimal=',', date_format='%d.%m.%Y %H:%M:%S', encoding='utf-8-sig')
frame.to_csv('rows.csv', index=False, header=False)
frame.to_csv('quoted', quoting=csv.QUOTE_ALL)
frame.to_csv('null.csv', na_rep='NULL', index=False)
frame.to_csv('wide.csv.gz', encoding='utf-16')
PY
  for file in *.csv *.tsv *.gz; do
    reads "$file"
    reads "$file" --dialect=pandas
  done
  reads quoted --dialect=pandas
}

# bats test_tags=long
@test "LibreOffice Calc: CSV in three of Excel's forms" {
  install libreoffice-calc-nogui
  python3 - "$DIR/rows.json" >sheet.fods <<'PY'
import json, sys
from xml.sax.saxutils import escape

def cell(name, v):
    if v is None:
        return '<table:table-cell/>'
    if name in ('born', 'seen'):
        return f'<table:table-cell table:style-name="{name}" office:value-type="date" office:date-value="{v.replace(" ", "T")}"/>'
    if isinstance(v, str):
        lines = ''.join(f'<text:p>{line}</text:p>' for line in escape(v).replace('\t', '&#9;').split('\n'))
        value = escape(v, {'"': '&quot;', '\n': '&#10;', '\t': '&#9;'})
        return f'<table:table-cell office:value-type="string" office:string-value="{value}">{lines}</table:table-cell>'
    return f'<table:table-cell table:style-name="{name}" office:value-type="float" office:value="{float(v)}"/>'

def style(name, kind, parts):
    return (f'<number:{kind}-style style:name="N{name}" number:language="de" number:country="DE">{parts}</number:{kind}-style>'
            f'<style:style style:name="{name}" style:family="table-cell" style:data-style-name="N{name}"/>')

def joined(sign, *parts):
    return f'<number:text>{sign}</number:text>'.join(f'<number:{p} number:style="long"/>' for p in parts)

rows = json.load(open(sys.argv[1], encoding='utf-8'))
lines = [cell('', 'Members, "2026"'), cell('', None), ''.join(cell('', name) for name in rows[0])]
lines += [''.join(cell(*item) for item in row.items()) for row in rows]
lines.insert(5, cell('', None))
date = joined('.', 'day', 'month', 'year')
styles = (style('born', 'date', date) + style('ok', 'boolean', '<number:boolean/>') +
          style('seen', 'date', date + '<number:text> </number:text>' + joined(':', 'hours', 'minutes', 'seconds')) +
          style('amount', 'number', '<number:number number:decimal-places="2" number:min-integer-digits="1" number:grouping="true"/>'))
spaces = ' '.join(f'xmlns:{prefix}="urn:oasis:names:tc:opendocument:xmlns:{name}:1.0"' for prefix, name in
                  [('office', 'office'), ('table', 'table'), ('text', 'text'), ('style', 'style'), ('number', 'datastyle')])
body = ''.join(f'<table:table-row>{line}</table:table-row>' for line in lines)
sys.stdout.buffer.write(f'''<?xml version="1.0" encoding="UTF-8"?>
<office:document {spaces} office:version="1.2" office:mimetype="application/vnd.oasis.opendocument.spreadsheet">
<office:automatic-styles>{styles}</office:automatic-styles><office:body><office:spreadsheet>
<table:table table:name="t">{body}</table:table></office:spreadsheet></office:body></office:document>'''.encode())
PY
  # The filter's options are the separator, the quote and the encoding: 76 is UTF-8, 65535 is UTF-16.
  for form in csv:44,34,76 csv:59,34,76 txt:9,34,65535; do
    HOME=$PWD soffice --headless "-env:UserInstallation=file://$PWD/profile" \
      --convert-to "${form%:*}:Text - txt - csv (StarCalc):${form#*:},1,,0,false,true,true" sheet.fods 3>&-
    reads "sheet.${form%:*}"
    reads "sheet.${form%:*}" --dialect=excel
    rm "sheet.${form%:*}"
  done
}
