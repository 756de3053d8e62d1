#!/usr/bin/env bats
# Point-in-time recovery, and backups as single files.

setup() {
  load ../cli/cluster
  load live
  start_cluster 1 2
  load_rows 1000
  TO=$DIR/shared
  set -o pipefail
}
teardown() {
  end_ours KILL "$TO/ARCHIVE/archiver.pid"
  finish
}

rows() { ndb-sql --format=csv -e "SELECT * FROM $1" | sort; }
epoch_now() { ndb-changes --from=now | tail -n 1 | jq .epoch; }
refused() { # TEXT WORDS..
  run "${@:2}"
  echo "$output"
  [[ $status -eq 1 && ${#lines[@]} -eq 1 && $output == *"$1"* ]]
}

@test "any epoch comes back, also across a killed archiver and changes of the schema" {
  export NDB_BACKUP_PASSPHRASE='open sesame'
  ndb-mgm backup archive start --to="$TO" --encrypt --compress=none --lag=1 3>&-
  ndb-mgm backup archive start --to="$TO" --format=json | jq -e '.running and (.changed | not)'
  ndb-mgm backup start --wait --encrypt --to="$TO"
  ndb-sql -e "UPDATE t SET word = 'secret-word' WHERE id % 3 = 0" -e 'DELETE FROM t WHERE id % 7 = 0'
  rows t >"$DIR/t1"
  first=$(epoch_now)
  end_ours KILL "$TO/ARCHIVE/archiver.pid"
  stopped() { ! ndb-mgm backup archive status --to="$TO"; }
  until_true stopped
  ndb-sql -e 'UPDATE t SET n = -n WHERE id < 50'
  rows t >"$DIR/t2"
  second=$(epoch_now)
  ndb-sql -e 'TRUNCATE TABLE t' -e "INSERT INTO t VALUES (1, 1, 'new')"
  refused 'give --encrypt' ndb-mgm backup archive start --to="$TO" 3>&-
  NDB_BACKUP_PASSPHRASE='open sesami' refused 'another passphrase' ndb-mgm backup archive start --to="$TO" --encrypt 3>&-
  ndb-mgm backup archive start --to="$TO" --encrypt 3>&-
  ndb-sql -e 'ALTER TABLE t ADD COLUMN more INT' -e "INSERT INTO t VALUES (2, 2, 'newer', 2)" -e 'DROP TABLE bank'
  ndb-mgm backup archive stop --to="$TO"
  run grep -rl secret-word "$TO"
  [ "$status" -eq 1 ]
  ndb-restore "$TO" --to-epoch="$first" --table=t --rename=t:t1
  ndb-restore "$TO/BACKUP-1" --to-epoch="$second" --table=t --rename=t:t2
  ndb-restore "$TO" --to-epoch=latest --rename=t:t3 --format=json | jq -e '[.tables[] | [.table, .verified]] == [["t3", true]]'
  diff "$DIR/t1" <(rows t1)
  diff "$DIR/t2" <(rows t2)
  diff <(rows t) <(rows t3)
  refused 'the archive ends after epoch' ndb-restore "$TO" --to-epoch=999999
  [[ $(ndb-restore "$TO" --to-time='2030-02-30 00:00' 2>&1) == *'is neither'* ]]
  refused 'that point precedes the backup' ndb-restore "$TO" --to-time='2001-01-01 00:00'
  segments=("$TO"/ARCHIVE/after.*)
  flip "${segments[-1]}" 300
  refused 'is damaged' ndb-restore "$TO" --to-epoch=latest
}

@test "a missing segment is named; prune keeps what the oldest backup needs" {
  for n in 1 2 3; do
    ndb-mgm backup archive start --to="$TO" 3>&-
    ndb-mgm backup start --wait --to="$TO"
    ndb-sql -e "UPDATE t SET n = $n"
    ndb-mgm backup archive stop --to="$TO"
  done
  segments=("$TO"/ARCHIVE/after.*)
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive status --to="$TO"
  rm "${segments[1]}"
  run ndb-mgm backup archive status --to="$TO"
  [[ $status -eq 3 && $output == *"${segments[1]}' is missing"* ]]
  refused 'the archive has a gap after epoch' ndb-restore "$TO" -b 1 --to-epoch=latest
  ndb-mgm backup start --wait # elsewhere: it does not replace the archive's base
  for _ in 1 2; do ndb-mgm backup start --wait --to="$DIR/monthly"; done
  [ "$(ndb-mgm backup prune --keep=1 --to="$TO" | sed 's/[0-9]* files\? of/some of/')" = 'removed backups 2, 1 and some of the archive' ]
  [ ! -e "${segments[0]}" ]
  ndb-mgm backup archive status --to="$TO"
  ndb-mgm backup archive stop --to="$TO"
  ln -s real.tar "$DIR/link.tar"
  ndb-mgm backup fetch --to="$DIR/link.tar"
  [[ -L $DIR/link.tar && -s $DIR/real.tar ]]
  ndb-restore "$TO/BACKUP-3" --to-epoch=latest --table=t --rename=t:last
  diff <(rows t) <(rows last)
}

@test "prune keeps the archive for a backup that the cluster does not list; stop says what is missing" {
  for _ in 1 2; do
    ndb-mgm backup archive start --to="$TO" --lag=600 3>&-
    ndb-mgm backup start --wait --to="$TO"
    ndb-mgm backup archive stop --to="$TO"
  done
  segments=("$TO"/ARCHIVE/after.*)
  cp -r "$TO/BACKUP-1" "$TO/BACKUP-77"
  ndb-mgm backup start --wait --to="$TO"
  (cd "$DIR" && ndb-mgm backup prune --keep=1 --to=shared 2>&1 || echo "status $?") | tee "$DIR/said"
  grep -x 'status 3' "$DIR/said"
  grep 'does not list backup 77' "$DIR/said"
  grep 'removed backups 2, 1' "$DIR/said"
  [ -e "${segments[0]}" ]

  ndb-mgm backup archive start --to="$TO" 3>&-
  kill_all node1 node2
  run ndb-mgm backup archive stop --to="$TO"
  [[ $status -eq 3 && $output == *'lacks the last changes'* ]]
}

@test "prune keeps the archive for a full backup elsewhere, although one of a table lies beside the archive" {
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$DIR/full"
  for _ in 1 2; do
    ndb-mgm backup archive stop --to="$TO"
    ndb-mgm backup archive start --to="$TO" 3>&-
  done
  ndb-mgm backup start --wait --table=t --to="$TO"
  ndb-mgm backup archive stop --to="$TO"
  ndb-mgm backup prune --keep=7 --to="$TO"
  ndb-restore "$DIR/full" --archive="$TO/ARCHIVE" --to-epoch=latest --dry-run --rename=t:again
  [[ $(ndb-restore "$DIR/full" --archive="$TO" --to-epoch=latest --dry-run --rename=t:again 2>&1) == 'backup 1 can be'* ]]
  ndb-mgm backup start --wait --to="$TO" # nor does a full one that lacks a part count
  rm "$TO/BACKUP-3/part.2.0"
  ndb-mgm backup prune --keep=7 --to="$TO"
  ndb-restore "$DIR/full" --archive="$TO" --to-epoch=latest --dry-run --rename=t:again
}

# bats test_tags=long
@test "a restore forgets rows that came and went after the backup, but not those that it had" {
  ndb-sql -e 'CREATE TABLE queue (id INT PRIMARY KEY); INSERT INTO queue VALUES (-1), (-2), (-3)'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'DELETE FROM queue WHERE id = -1; INSERT INTO queue VALUES (-4)'
  for ((from = 0; from < 600000; from += 20000)); do
    seq $from $((from + 19999)) | ndb-import --table=queue --quiet
    ndb-sql -e 'DELETE FROM queue WHERE id >= 0'
  done
  ndb-sql -e 'DELETE FROM queue WHERE id = -2; INSERT INTO queue VALUES (7)'
  ndb-mgm backup archive stop --to="$TO"
  python3 - "$TO" <<'END'
import resource, subprocess, sys
rows = subprocess.check_output(["ndb-restore", sys.argv[1], "--to-epoch=latest", "--table=queue", "--print-data"], text=True)
assert sorted(rows.splitlines()[-3:]) == ["queue\t-3", "queue\t-4", "queue\t7"] and rows.count("queue\t") == 3, rows
assert resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss < 80_000, "KiB"
END
}

@test "prune leaves the archive of another cluster alone" {
  TO=$BATS_TEST_TMPDIR/shared
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-mgm backup archive stop --to="$TO"
  finish
  start_cluster 1 2
  ndb-mgm backup start --wait --to="$DIR/own"
  refused 'the archive of another cluster' ndb-mgm backup prune --keep=7 --to="$TO"
  run ndb-mgm backup archive status --to="$TO"
  [[ $status -eq 3 && $output == *'the archive of another cluster'*'up to epoch'* ]]

  ndb-mgm backup start 9 --wait --to="$TO" # the archive does not know that its cluster was replaced
  refused 'backup 9 is newer' ndb-restore "$TO" --to-epoch=latest --print-data
  ndb-restore "$TO" --to-epoch=latest --backupid=1 --print-data
}

@test "a backup of one table does not stand in for a damaged backup of all" {
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-mgm backup start --wait --to="$TO" --table=t
  ndb-mgm backup archive stop --to="$TO"
  parts=("$TO"/BACKUP-1/*.*)
  truncate -s -5 "${parts[@]}"
  run ndb-restore "$TO" --to-epoch=latest --print-data
  [[ $status -eq 1 && $output == *BACKUP-1* ]]
  ndb-restore "$TO" --to-epoch=latest --print-data --table=t
}

@test "a restore leaves out long columns, and reads a directory of many backups" {
  ndb-sql -e 'CREATE TABLE d (id INT PRIMARY KEY, a BLOB, b BLOB); INSERT INTO d VALUES (1, randomblob(70000), randomblob(70000));
    CREATE TABLE bare (id INT PRIMARY KEY); CREATE TABLE half (id INT PRIMARY KEY, b BLOB)'
  for _ in {1..16}; do ndb-mgm backup start --wait --to="$TO" --table=d; done
  for table in bare half; do (ulimit -Sn 32 && ndb-restore "$TO" -b 16 --rename="d:$table" --exclude-missing-columns); done
  cmp <(rows bare) <(rows '(SELECT id FROM d)')
  cmp <(rows half) <(rows '(SELECT id, b FROM d)')
  ndb-mgm backup start --wait --table=half | grep ': 4 rows' # its row, and the three parts of one value
}

@test "verify and fetch read a backup through the data nodes; a stream restores" {
  ndb-mgm backup start --wait
  ndb-mgm backup verify
  ndb-mgm backup fetch 1 --to=- | ndb-restore - --table=t --rename=t:piped
  diff <(rows t) <(rows piped)
  ndb-mgm backup fetch --to="$DIR/one.tar"
  [ "$(tar -tf "$DIR/one.tar" | paste -sd ' ')" = 'BACKUP-1/part.1.0 BACKUP-1/part.2.0' ]
  [ "$(ndb-restore "$DIR/one.tar" --print-data | grep -c word)" -eq 1000 ]
  ndb-sql -e 'CREATE TABLE narrow (id BIGINT PRIMARY KEY, n BIGINT)'
  refused "lacks the backup's column 'word'" ndb-restore "$DIR/one.tar" --rename=t:narrow --dry-run
  ndb-restore "$DIR/one.tar" --rename=t:narrow --exclude-missing-columns
  truncate -s 3000 "$DIR/one.tar"
  refused 'is cut off' ndb-restore "$DIR/one.tar"
  refused 'neither a directory nor' ndb-restore "$DIR/config.ini"
  refused 'No space left' sh -c 'ndb-mgm backup fetch --to=- >/dev/full'
  flip "$DIR/BACKUP/BACKUP-1/part.2.0" 500
  refused "'BACKUP-1/part.2.0' is damaged" ndb-mgm backup verify 1
  kill_all node1
  rm "$DIR/BACKUP/BACKUP-1/part.1.0" # else node 2 would serve it, because both have this directory
  ndb-mgm wait 1 --state=down --timeout=60
  refused 'node 1 is down' ndb-mgm backup verify 1
}

@test "long values, counters and foreign keys come back, also from behind a rebuild" {
  ndb-sql -e 'CREATE TABLE d (id INT PRIMARY KEY AUTO_INCREMENT, t BIGINT REFERENCES t, a INT, b BLOB);
    INSERT INTO d (t, a, b) VALUES (1, 1, randomblob(70000)), (2, 2, randomblob(70000)); ALTER TABLE t MODIFY word TEXT'
  ndb-mgm backup archive start --to="$TO" --lag=1 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'UPDATE d SET a = 7 WHERE id = 1; ALTER TABLE d MODIFY a DECIMAL(5,1); UPDATE d SET b = randomblob(99999) WHERE id = 2;
    INSERT INTO d (t) VALUES (3); DELETE FROM d WHERE id = 3'
  epoch=$(epoch_now)
  ndb-mgm backup archive stop --to="$TO"
  ndb-restore "$TO" --to-epoch="$epoch" --table=t --table=d --rename=t:t2 --rename=d:d2
  for table in d d2; do ndb-sql -e "INSERT INTO $table (t) VALUES (4)"; done
  cmp <(rows d) <(rows d2)
  refused "of table 'd2'" ndb-sql -e 'DELETE FROM t2'
}

@test "neither a backup of chosen tables nor a restart of the archiver after rebuilds hides a table" {
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-mgm backup start --wait --to="$TO" --table=t
  for statements in 'ALTER TABLE t MODIFY n DECIMAL(20); ALTER TABLE t MODIFY n VARCHAR(30)' "TRUNCATE TABLE t; INSERT INTO t VALUES (1, 'x', 'y')" 'SELECT 1'; do
    ndb-mgm backup archive start --to="$TO" 3>&-
    ndb-sql -e "$statements"
    ndb-mgm backup archive stop --to="$TO"
  done
  ndb-mgm backup prune --keep=1 --to="$TO"
  ndb-restore "$TO" --to-epoch=latest --table=t --rename=t:last --table=bank --rename=bank:other
  diff <(rows t) <(rows last)
}

@test "--replace rejects a row whose unique value another row has taken" {
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY, n INT UNIQUE); INSERT INTO u VALUES (1, 10)'
  ndb-mgm backup start --wait --to="$TO" --table=u
  ndb-sql -e 'UPDATE u SET n = 11; INSERT INTO u VALUES (2, 10)'
  run timeout 30 ndb-restore --replace "$TO"
  [[ $status -ne 0 && $status -ne 124 && $output == *unique* ]]
}

@test "backups of an earlier cluster stay; a stuck archiver and a missing last segment are noticed" {
  mkdir -p "$TO/BACKUP-1" && echo earlier >"$TO/BACKUP-1/part.1.0"
  ndb-mgm backup archive start --to="$TO" 3>&-
  refused 'choose a higher id' ndb-mgm backup start 1 --to="$TO"
  ndb-mgm backup start --wait --to="$TO"
  grep -x earlier "$TO/BACKUP-1/part.1.0"
  ndb-mgm backup archive stop --to="$TO"
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive status --to="$TO"
  freeze "$(cat "$TO/ARCHIVE/archiver.pid")"
  stuck() { [[ $(ndb-mgm backup archive status --to="$TO" --lag=1) == *'far behind'* ]]; }
  until_true stuck
  kill -CONT "$(cat "$TO/ARCHIVE/archiver.pid")"
  ndb-mgm backup archive stop --to="$TO"
  segments=("$TO"/ARCHIVE/after.*)
  rm "${segments[-1]}"
  refused 'has a gap' ndb-restore "$TO/BACKUP-2" --to-epoch=latest
}

@test "a late archiver neither backdates a truncation nor hides a new column behind a backup" {
  ndb-sql -e 'INSERT INTO bank VALUES (1, 1); CREATE TABLE x (id INT PRIMARY KEY, v INT); INSERT INTO x VALUES (1, 1)'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive stop --to="$TO"
  ndb-sql -e 'UPDATE t SET n = 0'
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'ALTER TABLE t ADD c INT; UPDATE t SET c = id; ALTER TABLE x MODIFY v BIGINT'
  rows bank >"$DIR/bank"
  before=$(epoch_now)
  ndb-sql -e 'TRUNCATE TABLE bank'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive stop --to="$TO"
  ndb-restore "$TO" --to-epoch="$before" --table=bank --rename=bank:earlier
  diff "$DIR/bank" <(rows earlier)
  ndb-restore "$TO" --to-epoch=latest --table=t --rename=t:last --table=bank --rename=bank:emptied
  diff <(rows t) <(rows last)
  diff <(rows bank) <(rows emptied)
}

@test "a late archiver keeps tables that were created or truncated after a backup, and then rebuilt" {
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive stop --to="$TO"
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, x VARCHAR(20000))' -e 'INSERT INTO wide SELECT id, NULL FROM t LIMIT 100'
  for n in $(seq 15); do ndb-sql --durable -e "UPDATE wide SET x = hex(zeroblob(9000 + $n))"; done # it takes a while to catch up
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'CREATE TABLE a (id INT PRIMARY KEY, v INT, x TEXT); CREATE TABLE b (id INT PRIMARY KEY, v INT); TRUNCATE TABLE t' \
    -e "INSERT INTO a VALUES (1, 1, hex(zeroblob(30000))); INSERT INTO t VALUES (1, 1, 'new')" \
    -e 'ALTER TABLE a MODIFY v BIGINT; ALTER TABLE b MODIFY v BIGINT; ALTER TABLE t MODIFY n BIGINT NOT NULL' \
    -e 'INSERT INTO a VALUES (2, 2, NULL); ALTER TABLE a MODIFY v DOUBLE; INSERT INTO b VALUES (2, 2)'
  ndb-mgm backup archive start --to="$TO" 3>&-
  end_ours KILL "$TO/ARCHIVE/archiver.pid"
  stopped() { ! ndb-mgm backup archive status --to="$TO"; }
  until_true stopped
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive stop --to="$TO"
  for table in a b t; do
    ndb-restore "$TO" --to-epoch=latest --table=$table --rename=$table:${table}2
    diff <(rows $table) <(rows ${table}2)
  done
}

# bats test_tags=long
@test "initial restarts wait for the archive; after a gap, its status asks for a backup" {
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  is_followed() { ndb-mgm metrics | grep -q '^ndb_node_feed_lag_seconds.* .*[1-9]'; }
  until_true is_followed
  start_traffic
  ndb-mgm rolling-restart --initial
  prove
  ndb-mgm backup archive status --to="$TO"
  ndb-mgm backup archive stop --to="$TO"
  ndb-restore "$TO" --to-epoch=latest --dry-run --rename=t:t2 --table=t
  ndb-mgm rolling-restart --initial
  ndb-mgm backup archive start --to="$TO" 3>&-
  run ndb-mgm backup archive status --to="$TO"
  [[ $status -ne 0 && $output == *"make a new backup"* ]]
  ndb-mgm backup start --wait --to="$TO"
  ndb-mgm backup archive status --to="$TO"
  until_true test ! -e "$TO/ARCHIVE/gap"
}

@test "after a gap, only a backup of all tables ends the warning, wherever it is" {
  ndb-mgm backup start --wait --to="$TO"
  ndb-mgm backup archive start --to="$TO" 3>&-
  printf 1 >"$TO/ARCHIVE/gap" # as the archiver notes it
  ndb-mgm backup start --wait --to="$TO" --table=bank
  run ndb-mgm backup archive status --to="$TO"
  [[ $status -eq 3 && $output == *"make a new backup"* ]]
  ndb-mgm backup start --wait --to="$DIR/elsewhere"
  ndb-mgm backup archive status --to="$TO"
}

@test "a table comes back as fully replicated as it was at the point in time" {
  ndb-sql -e 'CREATE TABLE rebuilt (id INT PRIMARY KEY, v INT) FULLY_REPLICATED=1' \
    -e 'CREATE TABLE gains (id INT PRIMARY KEY); CREATE TABLE loses (id INT PRIMARY KEY) FULLY_REPLICATED=1'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'ALTER TABLE rebuilt MODIFY v BIGINT' -e 'ALTER TABLE gains FULLY_REPLICATED=1' \
    -e 'ALTER TABLE loses FULLY_REPLICATED=0'
  ndb-mgm backup archive stop --to="$TO"
  ndb-restore "$TO" --to-epoch=latest --rewrite-database=main,back
  for table in rebuilt gains; do [[ $(ndb-sql -e "SHOW CREATE TABLE back.$table") == *FULLY_REPLICATED=1* ]]; done
  [[ $(ndb-sql -e 'SHOW CREATE TABLE back.loses') == *'("id"))' ]]
}

@test "an archive that was stopped knows when a table was truncated" {
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-mgm backup archive stop --to="$TO"
  ndb-sql -e "TRUNCATE TABLE t; INSERT INTO t VALUES (1, 1, 'between')"
  between=$(epoch_now)
  ndb-sql -e 'TRUNCATE TABLE t'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive stop --to="$TO"
  [[ $(ndb-restore "$TO" --to-epoch="$between" --table=t --rename=t:earlier 2>&1) != *warning* ]]
  [[ $(rows earlier | wc -l) -eq 2 && $(rows earlier) == *between* ]]
  [[ $(ndb-restore "$TO" --to-epoch=latest --table=t --rename=t:sure 2>&1) != *warning* ]]
}

# bats test_tags=long
@test "an archiver ends when another cluster has taken the place of its own; restores tell their backups apart" {
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start 7 --wait --to="$DIR/earlier"
  end_ours KILL "$DIR"/*.started
  end_and_wait "$DIR"/*.started
  rm -r "$DIR"/ndb_*_{fs,mgm}
  mgmd_again
  start_node 1
  start_node 2
  await_sync
  refused 'another cluster' ndb-mgm backup archive start --to="$TO" 3>&-
  until_true ended "$TO/ARCHIVE/archiver.pid"
  rm -r "$TO/ARCHIVE"
  ndb-sql -e 'CREATE TABLE new (id INT PRIMARY KEY)'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'INSERT INTO new VALUES (42)'
  ndb-mgm backup archive stop --to="$TO"
  mv "$DIR/earlier/BACKUP-7" "$TO"
  [ "$(ndb-restore "$TO" --to-epoch=latest --print-data | tail -n 1)" = $'new\t42' ]
  ndb-mgm backup start --wait --to="$TO"
  ndb-restore "$TO" --to-epoch=latest --dry-run 2>&1 | grep 'nothing that follows the backup'
}

@test "rows whose long values had just fitted come back after columns were added" {
  ndb-sql -e "CREATE TABLE w (id INT PRIMARY KEY, b TEXT);
    WITH RECURSIVE n(x) AS (SELECT 29900 UNION ALL SELECT x + 1 FROM n LIMIT 150) INSERT INTO w SELECT x, printf('%.*c', x, 'w') FROM n;
    ALTER TABLE w ADD made DATETIME; ALTER TABLE w ADD state VARCHAR(20) NOT NULL DEFAULT 'published'"
  ndb-mgm backup start --wait --to="$TO"
  for _ in 1 2; do ndb-restore "$TO" --table=w --rename=w:w1 --format=json | jq -e '.tables[0].verified'; done
  cmp <(rows w) <(rows w1)
  ndb-sql -e 'UPDATE w1 SET id = -id WHERE id = 29985'
  run ndb-restore "$TO" --table=w --rename=w:w1
  [[ $output == *'cannot share a long value'* ]]
}

@test "a restore gives old rows the default of their rebuild, and takes a table that has lost its AUTO_INCREMENT" {
  ndb-sql -e 'CREATE TABLE c (id INT PRIMARY KEY AUTO_INCREMENT, v INT); INSERT INTO c (v) VALUES (1); ALTER TABLE c MODIFY id INT'
  ndb-mgm backup archive start --to="$TO" --lag=1 3>&-
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'ALTER TABLE t ADD a INT NOT NULL DEFAULT 1, ADD b INT'
  archived() { ndb-mgm backup archive status --to="$TO" --format=json | jq -e ".epoch >= $1"; }
  until_true archived "$(epoch_now)"
  ndb-sql -e 'ALTER TABLE t ALTER a SET DEFAULT 2'
  ndb-mgm backup archive stop --to="$TO"
  ndb-restore "$TO" --to-epoch=latest --table=t --table=c --rename=t:t1 --rename=c:c1
  diff <(rows t; rows c) <(rows t1; rows c1)
}

@test "an archive that knew no tables when it stopped learns of those that came and went since" {
  ndb-sql -e 'DROP TABLE t; DROP TABLE bank'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-mgm backup archive stop --to="$TO"
  for table in t gone; do ndb-sql -e "CREATE TABLE $table (id INT PRIMARY KEY); INSERT INTO $table VALUES (1)"; done
  ndb-mgm backup start --wait --to="$TO"
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (7); TRUNCATE TABLE t; INSERT INTO t VALUES (3);
    DROP TABLE gone'
  ndb-mgm backup archive start --to="$TO" 3>&-
  ndb-sql -e 'INSERT INTO u VALUES (8)'
  ndb-mgm backup archive stop --to="$TO"
  before=$(rows t && rows u)
  ndb-sql -e 'DROP TABLE t; DROP TABLE u'
  ndb-restore --to-epoch=latest "$TO"
  [ "$(rows t && rows u)" = "$before" ]
  refused 'no such table' ndb-sql -e 'SELECT * FROM gone'
}

@test "a node group is not dropped while an archiver that the nodes have forgotten lacks its changes" {
  finish
  start_cluster 1 2 3 4
  TO=$DIR/shared
  ndb-sql -e 'CREATE TABLE late (id INT PRIMARY KEY)'
  ndb-mgm backup archive start --to="$TO" --lag=1 3>&-
  ndb-mgm backup start --wait --to="$TO"
  archiver=$(head -n 1 "$TO/ARCHIVE/archiver.pid")
  freeze "$archiver"
  seq 100 | ndb-import --table=late --quiet
  ndb-reorg start --all --drain=1 --wait
  has_no_reader() { ndb-mgm show --format=json | jq -e '[.nodes[].feed_position | numbers] == []' >/dev/null; }
  until_true has_no_reader
  run ndb-nodegroup drop 1 --wait --timeout=1
  [ "$status" -eq 7 ]
  kill -CONT "$archiver"
  ndb-nodegroup drop 1 --wait
  for node in 3 4; do ndb-mgm stop "$node" --wait; done
  ndb-mgm backup archive stop --to="$TO"
  ndb-restore "$TO" --to-epoch=latest --table=late --rename=late:back
  diff <(rows late) <(rows back)
}
