#!/usr/bin/env bats
# Backups of a cluster that serves: what comes back is the state of one moment, whatever happens meanwhile.

source "$BATS_TEST_DIRNAME/../cli/cluster.bash"
source "$BATS_TEST_DIRNAME/live.bash"

setup_file() {
  start_cluster 1 2
  load_rows 20000
  ndb-sql -e "CREATE TABLE things (id INT PRIMARY KEY, code VARCHAR(20) UNIQUE, price DECIMAL(20, 2), made DATETIME, data VARBINARY(50))" \
    -e "INSERT INTO things VALUES (1, 'secret-word', 12345678901234567.89, '2026-02-03 04:05:06', x'00ff41'), (2, NULL, NULL, NULL, NULL)"
}
teardown_file() { stop_cluster; }

value() { ndb-sql --format=csv -e "$1" | tail -n 1 | tr -d '\r'; }
rows() { ndb-sql --format=csv -e "SELECT * FROM $1" | sort; }
refused() { # TEXT WORDS..
  run "${@:2}"
  echo "$output"
  # shellcheck disable=SC2053
  [[ $status -eq 1 && ${#lines[@]} -eq 1 && $output == $1 ]]
}

@test "a backup during transfers between accounts holds every transfer whole" {
  start_traffic
  ndb-mgm backup start --wait
  traffic_goes_on
  run ndb-mgm backup start --wait --format=json
  echo "$output"
  [ "$(json '[j["changed"], j["backup"], j["state"]]' <<<"$output")" = "[True, 2, 'done']" ]
  local total n
  for n in 1 2; do
    ndb-restore --table=bank --rename="bank:bank$n" "$DIR/BACKUP/BACKUP-$n"
  done
  prove # ends the transfers: a scan beside them is no snapshot
  for n in 1 2; do
    total=$(value "SELECT sum(balance) FROM bank$n")
    echo "backup $n: $total"
    [ "$total" = "$(value 'SELECT sum(balance) FROM bank')" ]
  done
}

@test "every value of every type comes back, and so does a unique index" {
  ndb-mgm backup start 10 --wait --table=things --table=t
  ndb-restore --rename=things:things10 --rename=t:t10 "$DIR/BACKUP/BACKUP-10"
  diff <(rows things) <(rows things10)
  diff <(rows t) <(rows t10)
  run ndb-sql -e "INSERT INTO things10 (id, code) VALUES (3, 'secret-word')"
  [ "$status" -eq 1 ]
  run ndb-restore --format=json --rename=things:things10 --rename=t:t10 "$DIR/BACKUP/BACKUP-10"
  [ "$(json '[j["changed"], j["written"], j["rejected"]]' <<<"$output")" = '[False, 0, 0]' ]
}

@test "an encrypted backup gives nothing away, and comes back with its passphrase only" {
  echo 'open sesame' >"$DIR/right"
  echo 'open barley' >"$DIR/wrong"
  refused "*give --password-file, or set*" ndb-mgm backup start --encrypt || [ "$status" -eq 2 ]
  ndb-mgm backup start 20 --wait --table=things --encrypt --password-file="$DIR/right"
  grep -rqF secret-word "$DIR/BACKUP/BACKUP-10" || grep -rqF things "$DIR/BACKUP/BACKUP-10"
  run grep -rlF -e secret-word -e things "$DIR/BACKUP/BACKUP-20"
  [ "$status" -eq 1 ]
  refused "*is encrypted: give its passphrase*" ndb-restore "$DIR/BACKUP/BACKUP-20"
  refused "*the passphrase is wrong*" ndb-restore --password-file="$DIR/wrong" "$DIR/BACKUP/BACKUP-20"
  NDB_BACKUP_PASSPHRASE='open sesame' ndb-restore --rename=things:things20 "$DIR/BACKUP/BACKUP-20"
  diff <(rows things) <(rows things20)
}

@test "missing, damaged and mixed parts: one sentence, and nothing is made" {
  local copy=$DIR/copy part
  cp -r "$DIR/BACKUP/BACKUP-10" "$copy"
  part=$(find "$copy" -name 'part.1.0')
  refused "*backup 10 is not complete: part.1.0 is missing*" ndb-restore "$(dirname "$(mv "$part" "$DIR/kept" && find "$copy" -name 'part.2.0')")"
  head -c 3000 "$DIR/kept" >"$part"
  refused "*is not finished, or it was cut off*" ndb-restore "$copy"
  cp "$DIR/kept" "$part"
  flip "$part" 5000
  refused "*is damaged at offset*" ndb-restore --rename=t:never "$copy"
  cp "$DIR/BACKUP/BACKUP-2/part.1.0" "$part"
  refused "*there are the backups 2, 10: say which*" ndb-restore "$copy"
  refused "*there is no backup 3 here*" ndb-restore --backupid=3 "$DIR/BACKUP"
  refused "*no such table*" ndb-sql -e 'SELECT count(*) FROM never'
}

@test "list, abort, remove and prune; the second time there is nothing to do" {
  run ndb-mgm backup list --format=tsv
  [ "$(cut -f1 <<<"$output" | paste -sd ' ')" = 'id 20 10 2 1' ]
  refused "*there was a backup 10 already*" ndb-mgm backup start 10
  refused "*only grow in a shared directory: the next one is at least 21*" ndb-mgm backup start 5 --to="$DIR/shared"
  removed() { [ ! -e "$DIR/BACKUP/BACKUP-$1" ]; }
  [ "$(ndb-mgm backup prune --keep=1)" = 'removed backup 1' ] # 10 and 20 hold chosen tables
  until_true removed 1
  ndb-mgm backup remove 2
  run ndb-mgm backup remove 2
  [[ $status -eq 0 && $output == "nothing to do"* ]]
  until_true removed 2
  [ -e "$DIR/BACKUP/BACKUP-10/part.1.0" ]
  run ndb-mgm backup prune --keep=2
  [[ $status -eq 0 && $output == "nothing to do"* ]]
  run ndb-mgm backup abort
  [[ $status -eq 0 && $output == "nothing to do"* ]]
}

@test "a node that is killed while it writes: the backup begins again and is whole" {
  load_rows 60000  # those that exist already are skipped
  start_traffic
  ndb-mgm backup start
  kill_all node2
  until_ended() { [ "$(ndb-mgm backup status --format=json | json 'j["state"]')" = "done" ]; }
  until_true until_ended
  start_node 2
  await_sync
  ndb-restore --table=bank --rename=bank:bank_after --backupid=21 "$DIR/BACKUP"
  prove
  [ "$(value 'SELECT sum(balance) FROM bank_after')" = "$(value 'SELECT sum(balance) FROM bank')" ]
}

@test "NDB's own protocol: START BACKUP WAIT COMPLETED" {
  run python3 -c '
import socket, sys
s = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
s.sendall(b"start backup\ncompleted: 2\nbackuppoint: 0\n\n")
answer = b""
while not answer.endswith(b"\n\n"): answer += s.recv(4096)
print(answer.decode().strip())' "$PORT"
  echo "$output"
  [ "$output" = $'start backup reply\nresult: Ok\nid: 22' ]
  [ -e "$DIR/BACKUP/BACKUP-22/part.1.0" ]
}

@test "a directory that cannot be written: the backup fails with the reason, and the cluster serves" {
  refused "*cannot create*" ndb-mgm backup start --wait --to=/proc/nowhere
  [ "$(value 'SELECT count(*) FROM things')" = 2 ]
}

@test "prune keeps the last backups of tables that are gone; a verb refuses the options of others" {
  for table in gone1 gone2; do
    ndb-sql -e "CREATE TABLE $table (id INT PRIMARY KEY)"
    ndb-mgm backup start --wait --table=$table
    ndb-sql -e "DROP TABLE $table"
  done
  ndb-mgm backup prune --keep=1
  [ "$(ndb-mgm backup list --format=json | jq '[.backups[:2][] | select(.state == "done")] | length')" -eq 2 ]
  for words in 'fetch --to=/dev/null --encrypt' 'prune --keep=1 --table=t' 'prune 3 --keep=1' 'verify --to=/' 'prune --keep=64'; do
    # shellcheck disable=SC2086
    run ndb-mgm backup $words
    [ "$status" -eq 2 ]
  done
}

@test "words that would be ignored, or are empty, are refused" {
  refused '*backup start --encrypt*' ndb-mgm -e "START BACKUP ENCRYPT PASSWORD='x'"
  ndb-mgm backup start 100 --wait --table=things
  refused "*no database 'shop'" ndb-restore -b 100 --rewrite-database=shop,copy "$DIR/BACKUP"
  for option in --include-tables --to-time --backupid; do
    run ndb-restore --dry-run $option '' "$DIR/BACKUP"
    [[ $status -eq 2 && $output == *empty* ]]
  done
  run ndb-mgm backup prune --keep=1 --to= --dry-run
  [ "$status" -eq 2 ]
  run ndb-mgm -e 'SHUTDOWN 2'
  [ "$status" -ne 0 ]
  ndb-mgm wait 1 2 --timeout=5
}

@test "prune does not count a backup that has lost a part" {
  for id in 200 201; do ndb-mgm backup start $id --wait; done
  rm "$DIR/BACKUP/BACKUP-201/part.2.0"
  ndb-mgm backup prune --keep=1
  ndb-mgm backup verify 200
}

@test "a restore into another definition raises its counter" {
  ndb-sql -e "CREATE TABLE fine (id INT PRIMARY KEY, n INT, x TEXT, d DECIMAL(10,4), at DATETIME(6)); INSERT INTO fine (id, n) VALUES (1, 1), (2, 70)" \
    -e 'CREATE TABLE coarse (id INT PRIMARY KEY, n INT AUTO_INCREMENT UNIQUE, x TEXT, d DECIMAL(10,1), at DATETIME)'
  ndb-mgm backup start --wait --table=fine --to="$DIR/fine"
  ndb-restore "$DIR/fine" --rename=fine:coarse
  ndb-sql -e 'INSERT INTO coarse (id) VALUES (3)'
  [ "$(value 'SELECT n FROM coarse WHERE id = 3')" -gt 70 ]
}

@test "a damaged header stops only the restore of its own backup; names have no case" {
  for id in 901 902; do ndb-mgm backup start $id --wait --table=things --to="$DIR/two"; done
  flip "$DIR/two/BACKUP-901/part.1.0" 17
  refused '*is damaged*--backupid*' ndb-restore "$DIR/two"
  refused '*is damaged*' ndb-restore "$DIR/two" --backupid=901
  ndb-restore "$DIR/two" --backupid=902 --table=THINGS --rename=Things:cased
  [ "$(rows cased)" = "$(rows things)" ]
}

@test "a later column without a default gets the value that ADD COLUMN gave" {
  ndb-sql -e 'CREATE TABLE grown (id INT PRIMARY KEY); INSERT INTO grown VALUES (1)'
  ndb-mgm backup start --wait --to="$DIR/grown" --table=grown
  ndb-sql -e 'ALTER TABLE grown ADD n INT NOT NULL DEFAULT 7; ALTER TABLE grown ALTER n DROP DEFAULT; DELETE FROM grown'
  ndb-restore "$DIR"/grown/BACKUP-*
  [ "$(ndb-sql --format=tsv -e 'SELECT n FROM grown' | tail -n 1)" = 7 ]
}

@test "a later column with the current time as its default gets the time of the backup" {
  ndb-sql -e 'CREATE TABLE old (id INT PRIMARY KEY); INSERT INTO old VALUES (1);
    CREATE TABLE new (id INT PRIMARY KEY, at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP)'
  ndb-mgm backup start --wait --to="$DIR/timed" --table=old
  for _ in first again; do ndb-restore "$DIR"/timed/BACKUP-* --rename=old:new; done
  [ "$(ndb-sql --format=tsv -e "SELECT count(*) FROM new WHERE at > datetime('now', '-1 hour')" | tail -n 1)" = 1 ]
}

@test "RequireEncryptedBackup refuses a plain backup, in both command languages" {
  ndb-config set RequireEncryptedBackup=1
  ndb-mgm rolling-restart
  run ndb-mgm backup start --wait
  local own="$status $output"
  run ndb-mgm -e 'START BACKUP WAIT COMPLETED'
  NDB_BACKUP_PASSPHRASE=sesame ndb-mgm backup start --wait --encrypt
  ndb-config set RequireEncryptedBackup=0
  ndb-mgm rolling-restart
  [[ $own == '1 '*RequireEncryptedBackup* && $status -ne 0 && $output == *RequireEncryptedBackup* ]]
}
