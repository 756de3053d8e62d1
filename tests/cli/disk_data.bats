#!/usr/bin/env bats
# Disk Data with real processes and encrypted files, on one cluster. Each test continues with the rows of the one before.
load cluster

setup_file() {
  DEFAULTS=$'HeartbeatIntervalDbDb=1500\nTimeBetweenGlobalCheckpoints=200\nStartNoNodegroupTimeout=100\nEncryptedFileSystem=1'
  DEFAULTS+=$'\nDiskPageBufferMemory=4M\nInitialLogFileGroup=name=lg;undo.log:8M\nInitialTablespace=name=ts;first.dat:24M'
  FILES=$(mktemp -d) && export FILES
  DEFAULTS+=$'\n'"FileSystemPathDataFiles=$FILES"
  WEB=127.0.0.1:$(free_port) && export WEB
  MGMD_OPTIONS=--metrics-address=$WEB start_mgmd 1 2 3:free 4:free
  echo 'a long passphrase' >"$DIR/passphrase"
  for node in 1 2; do start_encrypted $node --initial; done
  await_sync 1 2
}
teardown_file() { stop_cluster && rm -rf "$FILES"; }

start_encrypted() { start_node "$@" --filesystem-password-file="$DIR/passphrase"; }
values() { ndb-sql --format=tsv -e "$1" | tail -n +2 | tr '\t' ' ' | paste -sd ';'; }
gives() { [ "$(values "$1")" = "$2" ] || { echo "$1: $(values "$1")" && false; }; }
refused() {
  run ndb-sql -e "$1"
  [[ $status -eq 1 && ${#lines[@]} -eq 1 && $output == *"$2"* ]] || { echo "$1: $output" && false; }
}
rows() { awk -v first="$1" -v last="$2" 'BEGIN { for (i = first; i <= last; i++) printf "%d,%d,secret%0994d\n", i, i, i }'; }
intact() { gives "SELECT count(*) FROM ${1:-notes} WHERE body = printf('secret%0994d', id) AND seen = id" 8000; }
disk() { ndb-mgm report disk --format=json | json "$1"; }
live_mib() { disk 'sum(s["live_bytes"] for s in j["disk"]["nodes"][0]["tablespaces"]) >> 20'; }
holds_mib() { [ "$(live_mib)" -eq "$1" ]; }

@test "the configuration's tablespace takes a table's rows, in encrypted files" {
  gives 'SELECT type, name, parent_name, initial_size >> 20 FROM ndbinfo.files' 'Data file first.dat ts 24;Undo file undo.log lg 8'
  ndb-sql -e 'CREATE TABLE notes (id INT PRIMARY KEY, seen INT STORAGE MEMORY, body VARCHAR(1000)) TABLESPACE ts STORAGE DISK'
  values 'SHOW CREATE TABLE notes' | grep -F '"seen" int STORAGE MEMORY' | grep -F 'TABLESPACE "ts" STORAGE DISK'
  rows 1 8000 | ndb-import --table=notes --quiet
  intact
  until_true holds_mib 7
  gives 'SELECT max(used) < 4000000 FROM ndbinfo.memoryusage' 1
  ndb-mgm metrics | grep -x 'ndb_tablespace_size_bytes{tablespace="ts"} 25165824'
  python3 -c 'import sys, urllib.request as u; print(u.build_opener(u.ProxyHandler({})).open(sys.argv[1]).read())' "http://$WEB/" |
    grep -q 'Disk Data.*24.0 MiB.*Hits'
  has_missed() { [ "$(values 'SELECT sum(page_requests_wait_io) > 0 FROM ndbinfo.diskpagebuffer')" = 1 ]; }
  until_true has_missed
  ndb-mgm report cache --format=tsv | grep -q $'^node\tcache\thits\tmisses'
  [ -s "$FILES/ndb_1_fs/w0/data.2" ]
  run grep -rl secret0000 "$FILES"
  [ "$status" -eq 1 ]
}

@test "wrong names and sizes are refused with one sentence" {
  add() { echo "ALTER TABLESPACE ts ADD DATAFILE '$1' INITIAL_SIZE ${2:-4M}"; }
  echo mine >"$FILES/ndb_2_fs/mine.dat"
  refused "$(add ../up.dat)" "leaves the node's directories"
  refused "$(add "$FILES/absolute.dat")" "leaves the node's directories"
  refused "$(add first.dat)" 'exists already'
  refused "$(add mine.dat)" 'exists already on node 2'
  refused "$(add huge.dat 16T)" 'the disk of node 1 has'
  refused "ALTER TABLESPACE ts DROP DATAFILE 'first.dat'" 'the last data file'
  refused 'DROP TABLESPACE ts' 'table "notes" uses'
  refused 'CREATE TABLE t (a INT) TABLESPACE other STORAGE DISK' 'no such tablespace'
  [ "$(cat "$FILES/ndb_2_fs/mine.dat")" = mine ]
}

@test "a full tablespace names the statement that makes room, and reads and deletes go on" {
  ndb-sql -e "CREATE TABLESPACE small ADD DATAFILE 'small.dat' INITIAL_SIZE 4M;
    CREATE TABLE filler (id INT PRIMARY KEY, seen INT, body VARCHAR(1000)) TABLESPACE small STORAGE DISK"
  refused 'ALTER TABLE notes TABLESPACE small' 'of rows in tablespace "small", which takes 3.2 MiB'
  run ndb-import --table=filler --quiet < <(rows 1 8000)
  [[ $status -ne 0 && $output == *'is full'* ]]
  is_critical() { ndb-mgm check | grep -q "^CRITICAL: tablespace 'small' is .* refuses new rows"; }
  until_true is_critical
  refused 'INSERT INTO filler SELECT id + 10000, seen, body FROM notes WHERE id <= 1000' 'ALTER TABLESPACE small ADD DATAFILE'
  remedy=${output##*add a file: }
  gives 'SELECT count(*) > 2000 FROM filler WHERE length(body) = 1000; DELETE FROM filler WHERE id % 100 = 0' 1
  ndb-sql -e "${remedy/128M/16M}"
  ndb-sql -e 'INSERT INTO filler SELECT id + 10000, seen, body FROM notes WHERE id <= 1000'
  ndb-sql -e 'DROP TABLE filler; DROP TABLESPACE small'
  is_deleted() { [ "$(find "$FILES/ndb_1_fs" -name 'data.*' | wc -l)" -eq 1 ]; }
  until_true is_deleted
}

@test "a data file with rows is dropped if the others have room" {
  ndb-sql -e "ALTER TABLESPACE ts ADD DATAFILE 'tiny.dat' INITIAL_SIZE 2M"
  refused "ALTER TABLESPACE ts DROP DATAFILE 'first.dat'" 'add a file first'
  ndb-sql -e "ALTER TABLESPACE ts ADD DATAFILE 'second.dat' INITIAL_SIZE 24M ENGINE=NDB;
    ALTER TABLESPACE ts DROP DATAFILE 'tiny.dat'; ALTER TABLESPACE ts DROP DATAFILE 'first.dat'"
  gives "SELECT name FROM ndbinfo.files WHERE parent_name = 'ts'" second.dat
  intact
}

@test "columns move to memory, into an index, and back" {
  values 'EXPLAIN ALTER TABLE notes STORAGE MEMORY' | grep '^move 8000 '
  ndb-sql -e 'ALTER TABLE notes STORAGE MEMORY'
  until_true holds_mib 0
  intact
  ndb-sql -e 'ALTER TABLE notes TABLESPACE ts STORAGE DISK'
  until_true holds_mib 7
  ndb-sql -e 'CREATE INDEX by_body ON notes (body)'
  gives "SELECT id FROM notes WHERE body = printf('secret%0994d', 77)" 77
  ndb-sql -e 'DROP INDEX by_body'
  until_true holds_mib 7
  intact
}

@test "long values go to the default tablespace, which grows up to its limit" {
  ndb-sql -e 'ALTER TABLESPACE ndb_default AUTOEXTEND_SIZE 4M MAX_SIZE 40M; CREATE TABLE docs (id INT PRIMARY KEY, doc BLOB STORAGE DISK)'
  for id in 1 2 3 4 5 6; do ndb-sql -e "INSERT INTO docs VALUES ($id, zeroblob(1000000))"; done
  gives 'SELECT sum(doc = zeroblob(1000000)) FROM docs' 6
  gives "SELECT sum(initial_size) >> 20 BETWEEN 8 AND 40 FROM ndbinfo.files WHERE parent_name = 'ndb_default'" 1
  ndb-sql -e 'DROP TABLE docs; DROP TABLESPACE ndb_default'
}

@test "rows survive kill -9 of all nodes, and a damaged block is repaired" {
  ndb-sql --durable -e 'UPDATE notes SET seen = id WHERE id = 1'
  end_ours KILL "$DIR"/node{1,2}.started
  for node in 1 2; do until_true ended "$DIR/node$node.started" && start_encrypted $node; done
  await_sync 1 2
  intact
  file=$FILES/ndb_1_fs/w0/data.$(values "SELECT id FROM ndbinfo.files WHERE name = 'second.dat'")
  for block in $(seq 3 16 6000); do dd if=/dev/urandom of="$file" bs=4096 seek="$block" count=1 conv=notrunc status=none; done
  sync "$file"
  repaired() { intact && [ "$(disk 'j["disk"]["nodes"][0]["repaired_rows"]')" -gt 0 ]; }
  until_true repaired
  ndb-mgm why | grep 'node 1 has found .* damaged rows'
}

@test "new nodes create the files, and take their share of the rows" {
  for node in 3 4; do start_encrypted $node --initial; done
  await_sync
  ndb-nodegroup create --nodes=3,4
  [ "$(ndb-reorg plan --table=notes --format=json | json 'j["disk_bytes_moved"] >> 20')" -eq 3 ]
  ndb-reorg start --table=notes --wait
  ndb-reorg verify --table=notes
  until_true holds_mib 3
  intact
}

@test "a backup restores the tablespace with its table, or uses the default one" {
  ndb-mgm backup start --wait
  restore() { ndb-restore --password-file="$DIR/passphrase" "$@" "$DIR/BACKUP/BACKUP-1"; }
  ndb-sql -e 'DROP TABLE notes; DROP TABLESPACE ts; DROP LOGFILE GROUP lg'
  run restore --no-restore-disk-objects --rename=notes:plain
  [[ $status -eq 0 && $output == *"uses the default tablespace instead of 'ts'"* ]]
  restore --quiet
  gives 'SELECT DISTINCT parent_name FROM ndbinfo.files' 'ndb_default;ts;lg'
  intact && intact plain
  ndb-sql -e .schema | grep -x "CREATE TABLESPACE ts ADD DATAFILE 'second.dat' USE LOGFILE GROUP lg INITIAL_SIZE 24M ENGINE=NDB;"
}

@test "a backup of NDB restores its tablespace and its disk columns" {
  mkdir "$DIR/native"
  tar -C "$DIR/native" -xJf "$BATS_TEST_DIRNAME/../fixtures/ndb-backup-replicated.tar.xz"
  ndb-restore --quiet --table=parcels "$DIR/native"
  python3 "$BATS_TEST_DIRNAME/restored.py" "$DIR/native/expected" parcels
  values 'SHOW CREATE TABLE parcels' | grep '"price" [^"]* STORAGE DISK.* TABLESPACE "ts1"'
  gives "SELECT name, initial_size >> 20 FROM ndbinfo.files WHERE parent_name LIKE '%1'" 'data1.dat 4;data2.dat 4;undo1.dat 8'
}
