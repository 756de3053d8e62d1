#!/usr/bin/env bats
# Native backups of MySQL NDB Cluster, with known content, come back in this cluster: two data nodes have written them, one
# reads them. tests/fixtures/ndb-backups.tar.xz holds one that was changed while it was written, the same content
# compressed, and an encrypted one.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  REPLICAS=1 MEMORY=64M start_mgmd 1
  ndb-node --ndb-nodeid=1 --nodaemon --initial >>"$DIR/node1.log" 2>&1 3>&- &
  echo $! >"$DIR/node1.started"
  ndb-mgm wait --timeout=60
  mkdir "$DIR/backups"
  tar -C "$DIR/backups" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backups.tar.xz"
}
teardown_file() { stop_cluster; }

# compare TABLE..: the rows in the cluster are those that are expected
compare() { python3 "$BATS_TEST_DIRNAME/restored.py" "$DIR/backups/changed/expected" "$@"; }

@test "--dry-run reads everything and changes nothing" {
  run ndb-restore --dry-run "$DIR/backups/changed"
  echo "$output"
  [ "$status" -eq 0 ]
  [[ $output == "backup 2 can be restored: "*" rows in 9 tables"* ]]
  [ "$(ndb-sql --format=csv -e 'SHOW TABLES' | wc -l)" -le 1 ]
}

@test "--exclude-missing-tables creates no table" {
  ndb-restore --exclude-missing-tables "$DIR/backups/changed"
  [ "$(ndb-sql --format=csv -e 'SHOW TABLES' | wc -l)" -le 1 ]
}

@test "all tables come back with the rows of one moment" {
  ndb-restore "$DIR/backups/changed"
  compare numbers strings times docs orders flex visits nothing notes
  ndb-sql -e 'SHOW CREATE TABLE orders' | grep -q 'UNIQUE ("code")'
  ndb-sql -e 'SHOW CREATE TABLE orders' | grep -q INDEX
  ndb-sql -e 'SHOW CREATE TABLE numbers' | grep -q '_unsigned" CHECK (.* >= 0)'
  [ "$(ndb-sql --format=tsv -e "INSERT INTO notes (txt, stars) VALUES ('new', 1); SELECT last_insert_rowid() > 60" | tail -n 1)" = 1 ]
}

@test "a second restore changes nothing; another name makes another table" {
  run ndb-restore --table=shop.visits --format=json "$DIR/backups/changed"
  [ "$status" -eq 0 ]
  [ "$(json '[j["changed"], j["written"], j["existing"]]' <<<"$output")" = '[False, 0, 20000]' ]
  run ndb-restore --table=times --rename=shop.times:old_times --zero-dates=1980-01-01 "$DIR/backups/changed"
  [[ $output == *"restored 150 rows of 1 table"* ]]
  [ "$(ndb-sql --format=csv -e "SELECT count(*) FROM old_times WHERE d = '1980-01-01'" | tail -n 1 | tr -d '\r')" = 1 ]
}

@test "a script for NDB's ndb_restore works: definitions once, then the rows of each node" {
  local common=(-b 2 --include-tables=shop.orders '--rewrite-database=shop,copy')
  ndb-restore -n 1 -m --disable-indexes --backup-path="$DIR/backups/changed/node1/BACKUP-2" "${common[@]}"
  for n in 1 2; do ndb-restore -n $n -r --backup-path="$DIR/backups/changed/node$n/BACKUP-2" "${common[@]}"; done
  ndb-restore -n 1 --rebuild-indexes --backup-path="$DIR/backups/changed/node1/BACKUP-2" "${common[@]}"
  compare orders=copy_orders
}

@test "a compressed backup" {
  ndb-restore --table=flex --table=strings --rename=flex:flex2 --rename=strings:strings2 "$DIR/backups/compressed"
  compare flex=flex2 strings=strings2
  ndb-restore --table=docs --rename=docs:docs2 "$DIR/backups/compressed"
  [ "$(ndb-sql --format=tsv -e 'SELECT * FROM docs2' | wc -L)" -gt 100000 ]
}

@test "an encrypted backup needs its passphrase" {
  run ndb-restore --dry-run "$DIR/backups/encrypted"
  [[ $status -ne 0 && $output == *encrypted* ]]
  run ndb-restore --dry-run --password-file=<(echo wrong) "$DIR/backups/encrypted"
  [[ $status -ne 0 && $output == *'password is wrong'* ]]
  ndb-restore --password-file=<(echo shop-Secret_42) --table=strings --rename=strings:strings3 "$DIR/backups/encrypted"
  compare strings=strings3
}

@test "a CHAR with the binary collation, which is how NDB stores ENUM and SET, keeps every byte" {
  cp -r "$DIR/backups/changed" "$DIR/enums"
  python3 - "$DIR"/enums/*/*/*.ctl <<'PYTHON'
import re, struct, sys
char = struct.pack(">III", 1013, 14, 1014)  # the type, and the key of the collation
for path in sys.argv[1:]:
    content = re.sub(re.escape(char) + b"..", char + struct.pack(">H", 63), open(path, "rb").read(), flags=re.S)
    open(path, "wb").write(content)
PYTHON
  ndb-restore --table=strings --rename=strings:enums --accept-losses "$DIR/enums"
  ndb-sql -e 'SHOW CREATE TABLE enums' >"$DIR/definition"
  [ "$(grep -c ' char(' "$DIR/definition")" = 0 ]
  column=$(grep -o '"[^"]*" binary(' "$DIR/definition" | head -n 1 | cut -d' ' -f1)
  [ "$(ndb-sql --format=tsv -e "SELECT count(*) FROM enums WHERE hex($column) LIKE '%2020'" | tail -n 1)" -gt 0 ]
}

@test "no flipped bit of a compressed backup goes unnoticed" {
  cp -r "$DIR/backups/compressed" "$DIR/flipped"
  local file=$DIR/flipped/node1/BACKUP-4/BACKUP-4-0.1.Data
  flip() { python3 -c 'import sys; p = sys.argv[1]; b = bytearray(open(p, "rb").read()); b[int(sys.argv[2])] ^= 4; open(p, "wb").write(b)' "$file" "$1"; }
  for at in $(seq 1000 9000 100000); do
    flip "$at"
    run ndb-restore --print-data "$DIR/flipped"
    [[ $status -eq 1 && ${#lines[@]} -eq 1 ]]
    flip "$at"
  done
}

@test "missing, damaged, foreign and mixed files: one sentence, and nothing is made" {
  refused() { # TEXT WORDS..
    run ndb-restore "${@:2}"
    echo "$output"
    # shellcheck disable=SC2053
    [[ $status -eq 1 && ${#lines[@]} -eq 1 && $output == $1 ]]
  }
  local bad=$DIR/bad
  refused "*holds no backup*" "$DIR/backups/changed/expected"
  refused "*holds the backups 2, 4, 5: choose one with --backupid*" "$DIR/backups"
  refused "*the files of a data node are missing*" "$DIR/backups/changed/node1"
  cp -r "$DIR/backups/changed" "$bad"
  truncate -s -1000 "$bad/node1/BACKUP-2/BACKUP-2-0.1.Data"
  refused "*is damaged at byte*" "$bad"
  cp "$DIR/config.ini" "$bad/node1/BACKUP-2/BACKUP-2-0.1.Data"
  refused "*is no file of a native backup*" "$bad"
  rm "$bad/node1/BACKUP-2/BACKUP-2.1.log"
  refused "*BACKUP-2.1.log' is missing*" "$bad"
  refused "*the backup has no table 'absent'*" --table=absent "$DIR/backups/changed"
  run ndb-restore
  [ "$status" -eq 2 ]
}

@test "a definition that exceeds the limits is restored into a table that fits" {
  python3 - "$DIR/long" <<'PY'
import os, struct, sys
def words(*numbers): return b"".join(struct.pack(">I", n) for n in numbers)
def head(kind): return b"NDBBCKUP" + words(0, 1, 10, kind, 1, 0, 0) + struct.pack("<I", 0x12345678) + words(0, 0)
def text(key, s): return words(1 << 16 | key, len(s) + 1) + s.encode() + bytes(4 - len(s) % 4)
def table(kind, name, number, columns, owner=""):
    b = words(kind) + text(1, name) + words(2, number, 128, 1) + (text(19, owner) if owner else b"")
    for name, type, key, length, charset, prefix, unit in columns:
        b += text(1000, name) + words(1003, unit, 1005, length + prefix, 1006, key, 1008, 0, 1013, type,
                                      1014, charset << 16, 1016, length, 1019, prefix, 1999, 0)
    return words(5, len(b) // 4 + 4) + b + words(999, 0)
columns = [("id", 7, 1, 1, 0, 0, 5), ("url", 23, 0, 4000, 8, 2, 3)]  # too long for a unique index
row = struct.pack("<III", 0xfff3 << 16 | 4, 3, 1) + b"\2\0ab"
files = {"1.1.ctl": head(1) + table(2, "db/def/pages", 10, columns) +
                    table(3, "sys/def/10/url$unique", 11, columns[1:], "db/def/pages") + words(6, 4, 1, 2),
         "1-0.1.Data": head(3) + words(2, 5, 10, 0, 0, len(row) // 4) + row + words(0, 3, 6, 10, 0, 1, 0),
         "1.1.log": head(2) + words(0)}
os.mkdir(sys.argv[1])
for name, content in files.items(): open(f"{sys.argv[1]}/BACKUP-{name}", "wb").write(content)
PY
  run ndb-restore "$DIR/long"
  [[ $status -eq 1 && $output == *'create a table that fits'* ]]
  ndb-sql -e 'CREATE TABLE pages (id INT PRIMARY KEY, url VARCHAR(400) NOT NULL UNIQUE)'
  ndb-restore "$DIR/long"
  [ "$(ndb-sql --format=tsv -e 'SELECT url FROM pages' | tail -n 1)" = ab ]
}
