#!/usr/bin/env bats
# The change feed and a second cluster.
load pipeline

@test "one line for each change, with the old row on request; --from continues" {
  ndb-sql -e "INSERT INTO t VALUES (1, 1, 'one')" -e 'UPDATE t SET word = NULL' -e 'INSERT INTO bank VALUES (1, 1)'
  ndb-changes --table=t >"$DIR/first"
  [ "$(jq -c 'select(.key) | [.operation, .table, .key.id, .row.word]' "$DIR/first" | paste -sd ' ')" = '["insert","t",1,"one"] ["update","t",1,null]' ]
  run ndb-changes --before
  [[ $status -eq 1 && $output == *"lacks the old row"* ]]
  ndb-config set FeedBeforeImages=1
  ndb-changes --from=now | jq -e -s 'all(.key | not)'
  ndb-sql -e 'UPDATE t SET n = 2' -e 'DELETE FROM t'
  ndb-changes --before --format=tsv --from="$(tail -n 1 "$DIR/first" | jq .epoch)" | grep -E '^(insert|update|delete)' | cut -f 1,3,5- >"$DIR/rest"
  diff "$DIR/rest" <(printf '%s\n' 'update t 1 1 2 \N 1 1 \N' 'delete t 1 \N \N \N 1 2 \N' | tr ' ' '\t')
  run ndb-changes --from=99999999
  [[ $status -eq 1 && $output == *"has not reached epoch 99999999"* ]]
}

@test "a pipe gets the same lines as a file, even if its reader keeps some of them by reference" {
  load_rows 40000
  ndb-changes --table=t >"$DIR/file"
  ndb-changes --table=t | python3 -c '
import fcntl, os, sys
kept, keeper = os.pipe()
fcntl.fcntl(keeper, fcntl.F_SETPIPE_SZ, 256 << 10)
left = 128 << 10
while left > 0 and (taken := os.splice(0, keeper, left)) > 0:
    left -= taken
os.close(keeper)
rest = sys.stdin.buffer.read()
sys.stdout.buffer.write(os.fdopen(kept, "rb").read() + rest)' >"$DIR/piped"
  [[ $(grep -c '"insert"' "$DIR/file") -eq 40000 && $(stat -c %s "$DIR/file") -gt $((4 << 20)) ]]
  cmp <(grep '"insert"' "$DIR/file" | sort) <(grep '"insert"' "$DIR/piped" | sort)
}

@test "the second cluster stays exact through kill -9 of a node and of ndb-apply, a reorganisation and a restart of everything" {
  load_rows 20000
  start_traffic
  follow "$SOURCE" "$TARGET" apply
  traffic_goes_on
  kill_all node1
  traffic_goes_on
  start_node 1
  await_sync
  has_accounts() { [ "$(rows "$TARGET" bank 2>/dev/null | wc -l)" -eq 101 ]; }
  until_true has_accounts
  kill_all apply
  [ "$(ndb-sql -c "$TARGET" --format=tsv -e 'SELECT sum(balance) % 100 FROM bank' | tail -n 1)" = 0 ] # whole transfers
  follow "$SOURCE" "$TARGET" apply
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  traffic_goes_on
  ndb-reorg start --all --drain=0 --wait
  prove
  ndb-sql --durable -e "INSERT INTO t VALUES (-1, 1, 'durable')"
  kill_all node1 node2 node3 node4
  for id in 1 2 3 4; do start_node $id; done
  await_sync
  ndb-sql -e "INSERT INTO t VALUES (-2, 2, 'later')"
  until_true equal t bank
  ndb-apply -c "$TARGET" --status --format=json | jq -e '.sources[0].lag_seconds < 30'
}

@test "all types, unique values that change hands, and changes of the schema arrive" {
  ndb-sql -e "CREATE TABLE u (k VARCHAR(9), d DATE, code INT UNIQUE, x DECIMAL(30,4), b VARBINARY(9), f DOUBLE, big BIGINT UNSIGNED, PRIMARY KEY (d, k))" \
    -e "INSERT INTO u VALUES ('a\"b', '2026-01-02', 1, '12345678901234567890.1234', x'00ff', 0.1, '18446744073709551615'), ('', '1999-12-31', 2, NULL, x'', 1e300, 0)"
  load_rows 10
  copy
  ndb-sql -e 'UPDATE u SET code = code + 10' -e 'UPDATE u SET code = 13 - code' -e 'TRUNCATE TABLE t' -e "INSERT INTO t VALUES (77, 7, 'new')" \
    -e 'INSERT INTO bank VALUES (1, 1)'
  copy
  equal t u bank
  ndb-sql -e 'ALTER TABLE bank ADD COLUMN owner INT NOT NULL DEFAULT 5' -e 'ALTER TABLE bank RENAME TO accounts' -e "DELETE FROM u WHERE k = ''" \
    -e 'CREATE TABLE bank (id INT PRIMARY KEY)' -e 'INSERT INTO bank VALUES (9)' -e 'ALTER TABLE t RENAME COLUMN word TO name'
  copy
  equal t u bank accounts
  ndb-changes | ndb-apply -c "$TARGET" --format=json | jq -e '.changed == false'
  equal t u bank accounts
}

@test "two clusters that write to each other agree, and the later write wins" {
  load_rows 20
  copy --conflicts=last-epoch-wins
  ndb-sql --durable -e "UPDATE t SET word = 'early' WHERE id = 1"
  ndb-sql -c "$TARGET" --durable -e "UPDATE t SET word = 'middle' WHERE id <= 2"
  ndb-sql --durable -e "DELETE FROM t WHERE id = 2"
  follow "$SOURCE" "$TARGET" there --conflicts=last-epoch-wins
  follow "$TARGET" "$SOURCE" back --conflicts=last-epoch-wins
  write() { for n in $(seq 200); do echo "UPDATE t SET n = $2$n WHERE id = $((3 + RANDOM % 18));"; done | ndb-sql -c "$1" --durable >/dev/null; }
  write "$SOURCE" 1 3>&- &
  write "$TARGET" 2
  wait $!
  until_true equal t
  [ "$(rows "$SOURCE" 't WHERE id <= 2' | head -n -1)" = $'1\t1\tmiddle' ]
  grep -F "conflict: table 't', key {\"id\":1}" "$DIR/there.log"
}

# bats test_tags=long
@test "a gap, damaged input and the wrong cluster each get one sentence and apply nothing" {
  load_rows 10
  copy
  ndb-sql -e 'DELETE FROM t'
  refuses() { # TEXT; the input on standard input
    run ndb-apply -c "${2:-$TARGET}"
    echo "$output"
    [[ $status -eq 1 && ${#lines[@]} -eq 1 && $output == *"$1"* ]]
  }
  ndb-changes >"$DIR/all"
  refuses 'run ndb-changes with --from=' <<<"$(ndb-changes --from=now)"
  refuses 'not a JSON line of ndb-changes' < <(sed '/"delete"/s/"key"/key/' "$DIR/all")
  refuses 'the input is empty' </dev/null
  refuses 'come from the cluster' "$SOURCE" <"$DIR/all"
  sed '/"delete"/q' "$DIR/all" | ndb-apply -c "$TARGET" # it ends within an epoch
  [ "$(rows "$TARGET" t | wc -l)" -eq 11 ]
  for n in 1 2 3 4 5 6 7 8; do seq 100000 | sed "s/.*/&,$n,some longer words/" | ndb-import --table=t --replace --quiet; done
  run ndb-changes --from="$(ndb-apply -c "$TARGET" --position)"
  [[ $status -eq 1 && $output == *"the redo logs lack the changes of epochs"* ]]
  ndb-changes | tail -n 1 | jq -e '.operation == "epoch"'
  run ndb-changes --format=sql
  [[ $status -eq 1 && $output == *"the redo logs lack the rows that table"* ]]
}

@test "a pipeline in the wrong direction does not undo the changes of the first cluster" {
  ndb-sql -e 'INSERT INTO bank VALUES (1, 1)'
  copy
  ndb-sql -e 'UPDATE bank SET balance = 2'
  reversed() { ndb-changes -c "$TARGET" --from=oldest | ndb-apply -c "$SOURCE"; }
  run reversed
  [[ $status -ne 0 && $output == *'the source follows this cluster'* ]]
  rows "$SOURCE" bank | grep -x $'1\t2'
}

@test "when both clusters write, long values need consent, and a refused unique value its table" {
  ndb-sql -e 'CREATE TABLE numbered (id INT PRIMARY KEY, u INT UNIQUE); CREATE TABLE texts (id INT PRIMARY KEY, body TEXT)'
  run copy --conflicts=last-epoch-wins
  [[ $status -eq 1 && $output == *"table 'texts' has long values"*--accept-losses* ]]
  copy --conflicts=last-epoch-wins --accept-losses
  ndb-sql -c "$TARGET" -e 'INSERT INTO numbered VALUES (2, 7)'
  ndb-sql -e 'INSERT INTO numbered VALUES (3, 7)'
  run copy --conflicts=last-epoch-wins --accept-losses
  [[ $status -eq 1 && $output == *'look in numbered for a value'* ]]
}

@test "the second cluster follows rebuilds, long values and cascades, whether it is late or not" {
  ndb-sql -e "CREATE TABLE d (id INT PRIMARY KEY AUTO_INCREMENT, t BIGINT REFERENCES t ON DELETE CASCADE, a INT, b BLOB);
    INSERT INTO t VALUES (1, 1, 'x'), (2, 2, 'y'); INSERT INTO d (t, a, b) VALUES (1, 1, randomblob(70000)), (2, 2, randomblob(70000))"
  copy
  ndb-sql -e "UPDATE d SET a = 5; ALTER TABLE d MODIFY a VARCHAR(9); UPDATE d SET a = 'six' WHERE id = 1;
    ALTER TABLE d DROP PRIMARY KEY, ADD PRIMARY KEY (t, id); ALTER TABLE d RENAME a TO c; DELETE FROM t WHERE id = 2"
  copy
  equal t d
  follow "$SOURCE" "$TARGET" follower
  ndb-sql -e "INSERT INTO d (t, b) VALUES (1, randomblob(40000))"
  until_true equal d
  ndb-sql -e "UPDATE d SET b = randomblob(50000); ALTER TABLE d DROP c; ALTER TABLE d ADD c INT; INSERT INTO d (t) VALUES (1)"
  until_true equal d
}

@test "names of tables and columns are used again while the second cluster is late, or is being restored" {
  load_rows 10
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, v INT); INSERT INTO x VALUES (1, 5); INSERT INTO bank VALUES (-1, 1)'
  ndb-mgm backup start --wait
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch -
  ndb-sql -e 'TRUNCATE TABLE bank; ALTER TABLE x RENAME TO y'
  copy
  equal t bank y
  ndb-sql -e 'ALTER TABLE t MODIFY n DECIMAL(20); ALTER TABLE t RENAME TO u; CREATE TABLE t (id INT PRIMARY KEY);
    ALTER TABLE y RENAME COLUMN v TO old; ALTER TABLE y ADD COLUMN v INT'
  copy
  equal t u y
}

@test "a late second cluster follows a column that takes the name of a dropped one" {
  for conflicts in source-wins last-epoch-wins; do
    ndb-sql -e "DROP TABLE IF EXISTS m; CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT); INSERT INTO m VALUES (1, 10, 1000)"
    copy --conflicts=$conflicts
    ndb-sql -e 'UPDATE m SET q = q + 1; ALTER TABLE m DROP COLUMN p; ALTER TABLE m RENAME COLUMN q TO p'
    copy --conflicts=$conflicts
    equal m
  done
}

@test "a column that both clusters have dropped, and the source has added again, shifts no values" {
  ndb-sql -e "CREATE TABLE m (id INT PRIMARY KEY, x INT, b INT, c INT); INSERT INTO m VALUES (1, 10, 20, 30)"
  copy
  for cluster in "$SOURCE" "$TARGET"; do ndb-sql -c "$cluster" -e 'ALTER TABLE m DROP COLUMN x'; done
  ndb-sql -e 'ALTER TABLE m ADD COLUMN x INT'
  copy || true # it may stop
  [ "$(ndb-sql -c "$TARGET" --format=tsv -e 'SELECT b + c * 100 FROM m' | tail -n 1)" = 3020 ]
}

@test "a second cluster that was down follows swaps of rebuilt tables and of columns" {
  load_rows 10
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, v INT, w INT); INSERT INTO x VALUES (1, 5, 6)'
  copy
  ndb-sql -e 'CREATE TABLE fresh (id INT PRIMARY KEY, v INT); INSERT INTO fresh VALUES (1, 1); ALTER TABLE fresh MODIFY v BIGINT;
    ALTER TABLE t RENAME TO old; ALTER TABLE fresh RENAME TO t'
  copy
  equal t old
  ndb-sql -e 'ALTER TABLE t RENAME TO u'
  ndb-changes | ndb-apply -c "$TARGET"
  equal u old
  ndb-sql -e 'ALTER TABLE x RENAME v TO z; ALTER TABLE x RENAME w TO v; ALTER TABLE x RENAME z TO w'
  copy
  equal x
}

@test "a reader that was blocked during several alterations loses no column" {
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, v INT); INSERT INTO x VALUES (1, 5);
    CREATE TABLE y (id INT PRIMARY KEY, v INT); INSERT INTO y VALUES (1, 5)'
  mkfifo "$DIR/pipe"
  ndb-changes --follow >"$DIR/pipe" 3>&- &
  echo $! >"$DIR/reader.started"
  ndb-apply -c "$TARGET" <"$DIR/pipe" >"$DIR/apply.log" 2>&1 3>&- &
  until_true equal x y
  freeze "$(cat "$DIR/reader.started")"
  ndb-sql -e 'ALTER TABLE x ADD c INT; UPDATE x SET c = v; ALTER TABLE x DROP v; ALTER TABLE y DROP v; ALTER TABLE y ADD v INT'
  kill -CONT "$(cat "$DIR/reader.started")"
  until_true equal x y
}

@test "after a feed of chosen tables, a feed of further ones is refused" {
  ndb-sql -e "INSERT INTO t VALUES (1, 1, 'one')" -e 'INSERT INTO bank VALUES (1, 1)'
  chosen() { ndb-changes "$@" --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET"; }
  chosen -t t
  for tables in '-t bank' '-t t -t bank' ''; do
    # shellcheck disable=SC2086
    run chosen $tables
    [[ $status -ne 0 && $output == *"only table t;"* ]]
  done
  ndb-sql -e 'UPDATE t SET n = 2'
  chosen -t T
  equal t
}

@test "the second cluster follows AUTO_INCREMENT and names in another case, and a chain of renames" {
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, a INT, b INT); INSERT INTO x VALUES (1, 5, 6)' \
    -e 'CREATE TABLE y (format_version INT PRIMARY KEY); INSERT INTO y VALUES (1)'
  copy
  ndb-sql -e 'ALTER TABLE x MODIFY id INT AUTO_INCREMENT; INSERT INTO x (a) VALUES (7)' \
    -e 'DROP TABLE y; CREATE TABLE Y (format_version INT PRIMARY KEY); INSERT INTO Y VALUES (2)'
  copy
  equal x Y
  ndb-sql -e 'ALTER TABLE x RENAME b TO c; ALTER TABLE x RENAME a TO b'
  copy
  equal x
}

@test "a feed of chosen tables ends when a table that it has left out takes a chosen name" {
  ndb-sql -e 'INSERT INTO bank VALUES (1, 1)'
  ndb-changes --follow -t t >"$DIR/lines" 2>"$DIR/reader.log" 3>&- &
  echo $! >"$DIR/reader.started"
  logged '"table"' "$DIR/lines"
  ndb-sql -e 'DROP TABLE t; ALTER TABLE bank RENAME TO t'
  logged "has taken the name 't'" "$DIR/reader.log"
}

@test "a definition that is repeated after the target has dropped a column does not rename its neighbour" {
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, c INT, d INT); INSERT INTO x VALUES (1, 5, 6)'
  copy
  ndb-sql -e 'ALTER TABLE x DROP c'
  ndb-sql -c "$TARGET" -e 'ALTER TABLE x DROP c' # as an ndb-apply that is interrupted leaves it
  ndb-changes | ndb-apply -c "$TARGET"
  equal x
}

@test "a chosen table is followed under its new name; two clusters that write to each other keep their unique indexes" {
  load_rows 10
  chosen() { ndb-changes -t "$1" --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET" "${@:2}"; }
  chosen t
  ndb-sql -e 'ALTER TABLE t RENAME TO u'
  ndb-changes -t u | sed '1s/"u"/"t"/' | ndb-apply -c "$TARGET" # the lines of a reader that began before
  ndb-sql -c "$TARGET" -e 'CREATE UNIQUE INDEX one ON u (id, n)'
  chosen u --conflicts=last-epoch-wins
  equal u
  ndb-sql -c "$TARGET" -e 'SHOW CREATE TABLE u' | grep UNIQUE
}

@test "a restore over other rows than the backup's records no position" {
  load_rows 10
  copy
  position=$(ndb-apply -c "$TARGET" --position)
  ndb-sql -e 'DELETE FROM t WHERE id = 1'
  ndb-mgm backup start --wait
  restore() { ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch --replace -; }
  run restore
  [[ $status -eq 1 && $output == *"not recorded"* ]]
  [ "$(ndb-apply -c "$TARGET" --position)" = "$position" ]
  ndb-sql -c "$TARGET" -e 'DROP TABLE t'
  restore
  copy
  equal t
}

@test "--position names the way past a lost source, and that way works" {
  load_rows 10
  copy
  position=$(ndb-apply -c "$TARGET" --position)
  ndb-sql -c "$TARGET" -e "INSERT INTO ndb_apply_status VALUES ('lost', '', 7, 0, 0, 0)"
  run ndb-apply -c "$TARGET" --position
  [[ $status -eq 1 && $output == *"several sources"*"rows from ndb_apply_status"* ]]
  ndb-sql -c "$TARGET" -e "DELETE FROM ndb_apply_status WHERE source = 'lost'"
  [ "$(ndb-apply -c "$TARGET" --position)" = "$position" ]
  ndb-sql -e 'DELETE FROM t WHERE id = 1'
  copy
  equal t
}

@test "ndb-apply stops when its position is changed behind its back" {
  load_rows 10
  follow "$SOURCE" "$TARGET" apply
  until_true equal t
  ndb-sql -c "$TARGET" -e 'UPDATE ndb_apply_status SET number = number + 1000000' # 1 may be the true position
  ndb-sql -e 'DELETE FROM t'
  logged 'the position changed' "$DIR/apply.log"
}

# From now on the target makes durable only what it is asked to, so a crash undoes the rest.
lazy_target() { ndb-config -c "$TARGET" set TimeBetweenGlobalCheckpoints=30000 --accept-warnings; }
crash_target() {
  DIR=$TARGET_DIR kill_all node1
  DIR=$TARGET_DIR NDB_CONNECTSTRING=$TARGET start_node 1
  until_true ndb-sql -c "$TARGET" -e 'SELECT count(*) FROM t'
}

@test "the first part of an epoch that needs two transactions is durable before the position advances" {
  load_rows 17000 # a transaction of ndb-apply has 16384
  ndb-changes -t t >"$DIR/all"
  lazy_target
  { grep -v '"operation":"epoch"' "$DIR/all" && tail -n 1 "$DIR/all"; } | # as one epoch
    ndb-apply -c "$TARGET" --no-durable --format=json | jq -e '.split_epochs == 1'
  crash_target
  [ "$(rows "$TARGET" t | wc -l)" -gt 16384 ]
  ndb-apply -c "$TARGET" <"$DIR/all"
  equal t
}

@test "a swap of names is not repeated after the target has lost power" {
  ndb-sql -e "INSERT INTO t VALUES (1, 1, 'one'); INSERT INTO bank VALUES (2, 2)"
  copy
  lazy_target
  ndb-sql -c "$TARGET" --durable -e 'UPDATE t SET n = n' # and with it all before
  ndb-sql -e 'ALTER TABLE t RENAME TO x; ALTER TABLE bank RENAME TO t; ALTER TABLE x RENAME TO bank'
  copy --no-durable
  crash_target
  copy
  equal t bank
}

@test "a late second cluster rebuilds a table without the constraints that came later; an index may change its kind" {
  ndb-sql -e "CREATE TABLE k (id INT PRIMARY KEY, a INT, b INT, UNIQUE KEY i (b)); INSERT INTO k VALUES (1, 0, 1), (2, 0, 2)"
  copy
  ndb-sql -e 'ALTER TABLE k MODIFY b BIGINT; UPDATE k SET a = id; ALTER TABLE k ADD CHECK (a > 0); CREATE UNIQUE INDEX u ON k (a)'
  copy
  equal k
  ndb-sql -e 'ALTER TABLE k DROP INDEX i; CREATE INDEX i ON k (b); UPDATE k SET b = 0'
  copy
  equal k
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY, a INT, b INT, UNIQUE KEY u (a), KEY o (a)); INSERT INTO r VALUES (1, 1, 1)'
  copy
  ndb-sql -e 'ALTER TABLE r DROP INDEX u; CREATE UNIQUE INDEX u ON r (b, a); ALTER TABLE r DROP INDEX o; CREATE INDEX o ON r (b)' \
    -e 'INSERT INTO r VALUES (2, 1, 2)'
  copy
  equal r
  ndb-sql -c "$TARGET" -e 'SHOW CREATE TABLE r' | grep -E 'o"? \("?b'
}

@test "the later write wins although its table was rebuilt since; restored rows are no writes" {
  ndb-sql -e "CREATE TABLE m (id INT PRIMARY KEY, w VARCHAR(9)); INSERT INTO m VALUES (1, 'old'), (2, 'old')"
  ndb-mgm backup start --wait
  ndb-sql --durable -e "UPDATE m SET w = 'new' WHERE id = 2"
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch -
  copy --conflicts=last-epoch-wins
  ndb-changes -c "$TARGET" | ndb-apply --conflicts=last-epoch-wins
  equal m
  rows "$SOURCE" m | grep new
  ndb-sql --durable -e "ALTER TABLE m MODIFY id BIGINT; UPDATE m SET w = 'early' WHERE id = 1"
  ndb-sql -c "$TARGET" --durable -e "UPDATE m SET w = 'late' WHERE id = 1"
  copy --conflicts=last-epoch-wins
  rows "$TARGET" m | grep late
  ndb-mgm -c "$TARGET" backup start --wait
  ndb-sql -c "$TARGET" --durable -e "UPDATE m SET w = 'mistake'"
  ndb-mgm -c "$TARGET" backup fetch --to=- | ndb-restore -c "$TARGET" --replace -
  ndb-changes -c "$TARGET" | ndb-apply --conflicts=last-epoch-wins
  rows "$SOURCE" m | grep late
  equal m
}

@test "a second cluster keeps its foreign keys when it follows a rebuild" {
  ndb-sql -e "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id), v INT)"
  ndb-mgm backup start --wait
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch -
  ndb-sql -e 'INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1, 1); ALTER TABLE c MODIFY v BIGINT; UPDATE c SET v = 1 << 40'
  copy
  equal c
  run ndb-sql -c "$TARGET" -e 'INSERT INTO c VALUES (2, 2, 2)'
  [[ $status -ne 0 && $output == *'foreign key'* ]]
}

@test "an update of more rows than fit a transaction deletes none of them in the target, unless they exchange values" {
  ndb-sql -e 'CREATE TABLE u (id INT PRIMARY KEY, name INT UNIQUE, v INT)'
  seq 20000 | sed 's/.*/&,&,0/' | ndb-import --table=u --quiet
  copy
  ndb-sql -e 'UPDATE u SET v = 1, name = -name' -e 'UPDATE u SET name = 0 WHERE id = 1' \
    -e 'UPDATE u SET name = -1 WHERE id = 2' -e 'UPDATE u SET name = -2 WHERE id = 1'
  copy
  equal u
  [ "$(ndb-changes -c "$TARGET" -t u | jq -c 'select(.operation == "delete").key.id' | grep -cvx '[12]')" = 0 ]
}

@test "the position of one source is not taken for that of another" {
  load_rows 10
  copy
  position=$(ndb-apply -c "$TARGET" --position)
  run ndb-apply -c "$TARGET" < <(ndb-changes --from="$position" | jq -c 'if .cluster then .cluster = "0123456789abcdef" else . end')
  [[ $status -eq 1 && $output == *'position of another source'* ]]
}

@test "a followed table that is dropped in the target does not come back with a part of its rows" {
  load_rows 10
  copy
  ndb-sql -c "$TARGET" -e 'DROP TABLE t'
  copy
  for change in 't DROP COLUMN word' 't MODIFY n BIGINT' 't RENAME TO u'; do
    ndb-sql -e "ALTER TABLE $change"
    copy
  done
  ndb-sql -e 'UPDATE u SET n = 5 WHERE id = 1'
  run copy
  [[ $status -eq 1 && $output == *"table 'u' was dropped here"* ]]
  ndb-changes -t bank --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET"
}

@test "changes from a cluster whose clock is ahead wait, so that a write which follows them is the later one" {
  ndb-sql -e "INSERT INTO t VALUES (1, 1, 'one')"
  ahead=$(($(date +%s%3N) + 3000))
  ndb-changes | sed -E "s/\"time_ms\":[0-9]+/\"time_ms\":$ahead/" | ndb-apply -c "$TARGET" --conflicts=last-epoch-wins
  [ "$(date +%s%3N)" -gt "$ahead" ]
  equal t
}

@test "after an interruption between the transactions of a commit, its epochs are applied together again" {
  ndb-sql -e 'CREATE TABLE w (id INT PRIMARY KEY, u INT UNIQUE); INSERT INTO w VALUES (0, 0)'
  copy
  ndb-sql -e 'INSERT INTO w VALUES (1, 7)'
  ndb-changes --from="$(ndb-apply -c "$TARGET" --position)" >"$DIR/small"
  ndb-sql -e 'WITH RECURSIVE n(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM n WHERE i < 12000) INSERT INTO w SELECT i, i FROM n' \
    -e 'UPDATE w SET u = 8 WHERE id = 1; INSERT INTO w VALUES (2, 7)'
  ndb-changes --from="$(tail -n 1 "$DIR/small" | jq .epoch)" >"$DIR/all"
  { jq -c 'select(.key.id > 2)' "$DIR/all" && jq -c 'select(.key and .key.id <= 2)' "$DIR/all" && tail -n 1 "$DIR/all"; } >"$DIR/large" # one epoch
  first=$(head -n 1 "$DIR/large" | jq .key.id)
  ndb-sql -c "$TARGET" -e "INSERT INTO w VALUES (3, $first)" # stops the last transaction
  cat "$DIR/small" "$DIR/large" >"$DIR/both"
  run ndb-apply -c "$TARGET" <"$DIR/both"
  [[ $status -eq 1 && $(rows "$TARGET" 'w WHERE id = 2') == 2* ]]
  ndb-sql -c "$TARGET" -e 'DELETE FROM w WHERE id = 3'
  { cat "$DIR/small" && sleep 1 && cat "$DIR/large"; } | ndb-apply -c "$TARGET" # the input pauses
  equal w
}

@test "a pipeline that begins at the oldest change again follows names that have passed to older tables" {
  ndb-sql -e 'CREATE TABLE cur (id INT PRIMARY KEY); CREATE TABLE prev (id INT PRIMARY KEY)' \
    -e 'INSERT INTO cur VALUES (1), (2); INSERT INTO prev VALUES (99); INSERT INTO t VALUES (1, 1, NULL)'
  ndb-changes >"$DIR/old"
  ndb-apply -c "$TARGET" <"$DIR/old"
  ndb-sql -e 'DROP TABLE prev; ALTER TABLE cur RENAME TO prev; CREATE TABLE cur (id INT PRIMARY KEY); INSERT INTO cur VALUES (5)'
  ndb-changes | ndb-apply -c "$TARGET"
  equal cur prev
  ndb-sql -e 'ALTER TABLE cur RENAME TO x; ALTER TABLE prev RENAME TO cur; ALTER TABLE x RENAME TO prev; INSERT INTO cur VALUES (6)'
  ndb-changes | ndb-apply -c "$TARGET"
  equal cur prev
  ndb-sql -e 'DROP TABLE prev; ALTER TABLE cur RENAME TO prev; INSERT INTO prev VALUES (7); ALTER TABLE prev MODIFY id BIGINT'
  for _ in 1 2; do
    ndb-changes | ndb-apply -c "$TARGET"
    equal prev
  done
}

@test "a table that release 1.0.1 has set aside in the source stays until it is dropped" {
  ndb-sql -e 'CREATE TABLE o (id INT PRIMARY KEY); INSERT INTO o VALUES (1)'
  copy
  ndb-sql -e 'INSERT INTO o VALUES (2); ALTER TABLE o RENAME TO ndb_replaced_1'
  copy
  ndb-sql -e 'ALTER TABLE ndb_replaced_1 RENAME TO kept'
  follow "$SOURCE" "$TARGET" there
  until_true equal kept
  tables() { [ "$(ndb-sql -c "$TARGET" -e 'SHOW TABLES' | grep -c -E "$2")" = "$1" ]; }
  ndb-sql -e 'ALTER TABLE kept RENAME TO ndb_replaced_2'
  until_true tables 1 ndb_replaced_2
  ndb-sql -e 'DROP TABLE ndb_replaced_2'
  until_true tables 0 'ndb_re|kept'
  end_ours KILL "$DIR/there.started"
  ndb-sql -e 'CREATE TABLE ndb_replaced_3 (id INT PRIMARY KEY); INSERT INTO ndb_replaced_3 VALUES (1)'
  copy --conflicts=last-epoch-wins # the other direction would bring it back
  tables 0 ndb_re
}

@test "the epoch line before a rebuild has the time of its rows; a row may look like a tool's result" {
  ndb-sql -e 'CREATE TABLE j (format_version INT PRIMARY KEY, error INT); INSERT INTO j VALUES (1, 2); ALTER TABLE j MODIFY error BIGINT'
  ndb-changes | jq -e -s 'map(select(.operation == "epoch")) | all(.time_ms > 0) and (map(.durable) | . == sort)'
  copy
  equal j
}
