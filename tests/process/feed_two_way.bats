#!/usr/bin/env bats
# ALTER TABLE while two clusters write to each other. "There" leads from the source to the target.
load pipeline

there() { copy --conflicts=last-epoch-wins; }
back() { ndb-changes -c "$TARGET" --from="$(ndb-apply --position)" | ndb-apply --conflicts=last-epoch-wins; }
in_target() { ndb-sql -c "$TARGET" --durable -e "$1"; }
m() { ndb-sql -c "${1:-$SOURCE}" --format=csv -e 'SELECT * FROM m ORDER BY id' | tr -d '\r' | paste -s -d ' '; }
# Makes a change in one cluster and waits until the other one has it; everything earlier has arrived by then.
marked() { [ "$(rows "$1" "bank WHERE id = $2" | wc -l)" -eq 2 ]; }
round_trip() {
  ndb-sql -e "INSERT INTO bank VALUES ($1, 0)"
  until_true marked "$TARGET" "$1"
  in_target "INSERT INTO bank VALUES (-$1, 0)"
  until_true marked "$SOURCE" "-$1"
}
both_follow() {
  follow "$SOURCE" "$TARGET" there --conflicts=last-epoch-wins
  follow "$TARGET" "$SOURCE" back --conflicts=last-epoch-wins
  round_trip 1
}

# bats test_tags=long
@test "rows that the other cluster wrote before it heard of a change take that change, too" {
  while IFS='|' read -r change expected; do
    for c in "$SOURCE" "$TARGET"; do ndb-sql -c "$c" -e 'DROP TABLE IF EXISTS m' </dev/null; done
    ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT); INSERT INTO m VALUES (1, 10, 100), (3, 30, 300)' </dev/null
    there
    back
    in_target 'INSERT INTO m VALUES (2, 20, 200); DELETE FROM m WHERE id = 3' </dev/null
    ndb-sql -e "ALTER TABLE m ${change//;/; ALTER TABLE m}" </dev/null
    for step in back there back there; do
      $step
      echo "$change, $step: $(m)"
      [ "$(m)" = "$expected" ]
    done
    [ "$(m "$TARGET")" = "$expected" ]
  done <<'END'
DROP COLUMN q|id,p 1,10 2,20
DROP COLUMN p; RENAME COLUMN q TO p|id,p 1,100 2,200
DROP COLUMN p; RENAME COLUMN q TO p; ADD COLUMN z INT|id,p,z 1,100, 2,200,
DROP COLUMN q; ADD COLUMN q INT DEFAULT 7|id,p,q 1,10,7 2,20,7
RENAME COLUMN q TO old; ADD COLUMN q INT DEFAULT 7|id,p,old,q 1,10,100,7 2,20,200,7
MODIFY id BIGINT; MODIFY p DECIMAL(5,1); DROP COLUMN q|id,p 1,10.0 2,20.0
END
}

@test "changes in quick succession do not come back" {
  both_follow
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT); INSERT INTO m VALUES (1, 10)'
  for change in 'ADD COLUMN c INT' 'RENAME COLUMN p TO q' 'DROP COLUMN c' 'RENAME COLUMN q TO r' 'ADD COLUMN d INT DEFAULT 5'; do
    ndb-sql -e "ALTER TABLE m $change"
    ndb-sql --durable -e 'UPDATE bank SET balance = balance + 1 WHERE id = 1'
  done
  round_trip 2
  round_trip 3
  [[ $(m) == 'id,r,d 1,10,5' && $(m "$TARGET") == 'id,r,d 1,10,5' ]]
  run grep 'gets column' "$DIR/back.log"
  [ "$status" -eq 1 ]
}

@test "both directions outlast rebuilds of a table that the other cluster keeps writing to" {
  both_follow
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT)'
  round_trip 2
  for ((n = 1; n < 3000; n++)); do
    [ ! -e "$DIR/altered" ] || break
    in_target "INSERT INTO m (id, p) VALUES ($n, $n)" && echo $n >>"$DIR/written"
  done 3>&- &
  until_true test -s "$DIR/written"
  ndb-sql -e 'ALTER TABLE m MODIFY p BIGINT; ALTER TABLE m DROP COLUMN q; ALTER TABLE m MODIFY id BIGINT'
  touch "$DIR/altered"
  wait $!
  round_trip 3
  round_trip 4
  equal m
  [ "$(rows "$SOURCE" 'm WHERE p = id' | wc -l)" -eq $(($(wc -l <"$DIR/written") + 1)) ]
}

@test "either cluster can bring back a column that the other has dropped" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT); INSERT INTO m VALUES (1, 10)'
  there
  back
  ndb-sql -e 'ALTER TABLE m DROP COLUMN p'
  there
  in_target 'ALTER TABLE m ADD COLUMN p INT; INSERT INTO m VALUES (2, 20)'
  back
  [ "$(m)" = 'id,p 1, 2,20' ]
}

@test "a row that no longer fits stops its direction until the column is wide again" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT)'
  there
  back
  in_target 'INSERT INTO m VALUES (1, 1000)'
  ndb-sql -e 'ALTER TABLE m MODIFY p TINYINT'
  run back
  [[ $status -eq 1 && $output == *"table 'm' was altered here while the source wrote to it"* ]]
  ndb-sql -e 'ALTER TABLE m MODIFY p INT'
  back
  [ "$(m)" = 'id,p 1,1000' ]
}

@test "a late direction follows columns that exchange their names around a rebuild" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT); INSERT INTO m VALUES (1, 10, 100)'
  there
  back
  in_target 'INSERT INTO m VALUES (2, 20, 200)'
  swap='ALTER TABLE m RENAME COLUMN p TO x; ALTER TABLE m RENAME COLUMN q TO p; ALTER TABLE m RENAME COLUMN x TO q'
  ndb-sql -e "$swap; ALTER TABLE m MODIFY id BIGINT; ALTER TABLE m RENAME COLUMN q TO s; ALTER TABLE m RENAME COLUMN p TO q"
  back
  there
  in_target 'ALTER TABLE m RENAME COLUMN s TO x'
  back
  there
  [[ $(m) == 'id,x,q 1,10,100 2,20,200' && $(m "$TARGET") == "$(m)" ]]
}

@test "a table that one cluster has renamed keeps its rows together until the other has, too" {
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY); INSERT INTO r VALUES (1)'
  there
  back
  ndb-sql --durable -e 'ALTER TABLE r RENAME TO m; INSERT INTO m VALUES (2)'
  in_target 'INSERT INTO r VALUES (3)'
  run there
  [[ $output == *"source's table 'm' go into 'r'"* ]]
  run back
  [[ $output == *"source's table 'r' go into 'm'"* ]]
  in_target 'ALTER TABLE r RENAME TO m'
  there
  back
  [[ $(m) == 'id 1 2 3' && $(m "$TARGET") == "$(m)" ]]
  run ndb-sql -e 'SELECT * FROM r'
  [[ $output == *'no such table'* ]]
}

@test "a table that takes the name of another in one cluster brings no rows into that other one" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); CREATE TABLE fresh (id INT PRIMARY KEY)' \
    -e 'INSERT INTO m VALUES (1); INSERT INTO fresh VALUES (2)'
  there
  back
  ndb-sql -e 'TRUNCATE TABLE fresh'
  there
  in_target 'TRUNCATE TABLE fresh'
  back
  ndb-sql --durable -e 'INSERT INTO fresh VALUES (2)'
  there
  swap='DROP TABLE m; ALTER TABLE fresh RENAME TO m'
  ndb-sql --durable -e "$swap; INSERT INTO m VALUES (3)"
  run there
  [[ $output == *"source's table 'm' go into 'fresh'"* && $(m "$TARGET") == 'id 1' ]]
  in_target "$swap"
  there
  back
  [[ $(m) == 'id 2 3' && $(m "$TARGET") == "$(m)" ]]
}

@test "two tables may exchange their names again and again, first in one cluster" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); CREATE TABLE o (id INT PRIMARY KEY); INSERT INTO m VALUES (0)'
  there
  back
  exchange='ALTER TABLE m RENAME TO x; ALTER TABLE o RENAME TO m; ALTER TABLE x RENAME TO o'
  for id in 1 2 3 4; do
    ndb-sql --durable -e "$exchange; INSERT INTO m VALUES ($id)"
    run there
    [[ $output == *"source's table 'm' go into 'o'"* ]]
    in_target "$exchange"
    there
    back
  done
  [[ $(m) == 'id 0 2 4' && $(m "$TARGET") == "$(m)" ]]
}

@test "a table that both clusters have renamed is still followed, as is a new AUTO_INCREMENT" {
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY, a INT, b INT); INSERT INTO r VALUES (1, 10, 20)'
  there
  back
  for c in "$SOURCE" "$TARGET"; do ndb-sql -c "$c" -e 'ALTER TABLE r RENAME TO m'; done
  there
  back
  ndb-sql -e 'ALTER TABLE m RENAME COLUMN a TO x; ALTER TABLE m RENAME COLUMN b TO a'
  there
  back
  [[ $(m) == 'id,x,a 1,10,20' && $(m "$TARGET") == "$(m)" ]]
  ndb-sql -e 'ALTER TABLE m MODIFY id INT NOT NULL AUTO_INCREMENT'
  there
  in_target 'INSERT INTO m (x) VALUES (5)'
}

@test "a late row loses a dropped column although the clusters gave the table different types" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p BIGINT, q INT)'
  in_target 'CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT)'
  there
  back
  in_target 'INSERT INTO m VALUES (2, 20, 200)'
  ndb-sql -e 'ALTER TABLE m DROP COLUMN q'
  back
  there
  back
  [[ $(m) == 'id,p 2,20' && $(m "$TARGET") == "$(m)" ]]
}

@test "columns that were given different orders by hand match by their names" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT); INSERT INTO m VALUES (1, 10, 100)'
  in_target 'CREATE TABLE m (id INT PRIMARY KEY, q INT, p INT); INSERT INTO m VALUES (2, 200, 20)'
  there 2>&1 | grep "warning: the columns of table 'm' have another order"
  back
  [[ $(m) == 'id,p,q 1,10,100 2,20,200' && $(m "$TARGET") == 'id,q,p 1,100,10 2,200,20' ]]
}

@test "columns that both clusters add at the same time stop the pipeline" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY)'
  there
  back
  ndb-sql --durable -e 'ALTER TABLE m ADD x INT'
  in_target 'ALTER TABLE m ADD y INT'
  run there
  [[ $status -eq 1 && $output == *"the source's column 'x' of table 'm' goes into 'y'"*--accept-losses* ]]
}

@test "keys that differ only in the place of a quote do not conflict" {
  ndb-sql -e 'CREATE TABLE k (a VARCHAR(9), b VARCHAR(9), PRIMARY KEY (a, b))'
  there
  back
  ndb-sql --durable -e "INSERT INTO k VALUES ('x'', ''y', 'z')"
  in_target "INSERT INTO k VALUES ('x', 'y'', ''z')"
  there
  back
  equal k
}

@test "a direction that is resumed without its rule stops before it brings rows back" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT); INSERT INTO m VALUES (1, 0)'
  copy
  in_target 'UPDATE m SET p = 1'
  back
  in_target 'UPDATE m SET p = 2'
  run copy
  [[ $status -eq 1 && $output == *--conflicts=last-epoch-wins* ]]
  [ "$(m "$TARGET")" = 'id,p 1,2' ]
}

@test "a direction that is resumed without its rule replaces no table" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); INSERT INTO m VALUES (1)'
  there
  in_target 'INSERT INTO m VALUES (2)'
  back
  there
  ndb-sql --durable -e 'TRUNCATE TABLE m'
  in_target 'TRUNCATE TABLE m; INSERT INTO m VALUES (7)'
  run copy
  [[ $status -eq 1 && $(m "$TARGET") == 'id 7' ]]
}

@test "two clusters change their roles with a backup" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); INSERT INTO m VALUES (1)'
  copy
  ndb-mgm -c "$TARGET" backup start --wait
  for table in m t bank; do ndb-sql -e "DROP TABLE $table"; done
  ndb-mgm -c "$TARGET" backup fetch --to=- | ndb-restore --restore-epoch -
  in_target 'INSERT INTO m VALUES (2)'
  ndb-changes -c "$TARGET" --from="$(ndb-apply --position)" | ndb-apply
  [ "$(m)" = 'id 1 2' ]
  ndb-mgm backup start --wait
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch --replace -
  ndb-sql -e 'INSERT INTO m VALUES (3)'
  copy
  stale() { ndb-changes -c "$TARGET" --from="$(ndb-apply --position)" | ndb-apply; }
  run stale
  [[ $status -ne 0 && $output == *'the source follows this cluster'* ]]
}

# bats test_tags=long
@test "a new cluster follows the second one from its backup, not the first one, too" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); INSERT INTO m VALUES (1)'
  copy
  ndb-mgm -c "$TARGET" backup start --wait
  stop_cluster
  start_cluster 1 2
  for _ in first again; do ndb-mgm -c "$TARGET" backup fetch --to=- | ndb-restore --restore-epoch -; done
  in_target 'INSERT INTO m VALUES (2)'
  ndb-changes -c "$TARGET" --from="$(ndb-apply --position)" | ndb-apply
  [ "$(m "$NDB_CONNECTSTRING")" = 'id 1 2' ]
  ndb-mgm backup start --wait # and back again
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch -
  ndb-sql -e 'INSERT INTO m VALUES (3)'
  copy
  [ "$(m "$TARGET")" = 'id 1 2 3' ]
}

@test "a second cluster keeps its position when it restores its own backup" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); INSERT INTO m VALUES (1)'
  copy
  ndb-mgm -c "$TARGET" backup start --wait
  ndb-mgm -c "$TARGET" backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch --replace -
  ndb-sql -e 'INSERT INTO m VALUES (2)'
  copy
  equal m
}

@test "a restored counter does not turn that of the first cluster back" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY AUTO_INCREMENT); INSERT INTO m VALUES (NULL)'
  ndb-mgm backup start --wait
  for _ in 2 3; do ndb-sql -e 'INSERT INTO m VALUES (NULL)'; done
  ndb-sql --durable -e 'DELETE FROM m WHERE id > 1'
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch -
  ndb-config set AutoIncrementIncrement=2 AutoIncrementOffset=2
  ndb-config -c "$TARGET" set AutoIncrementIncrement=2 AutoIncrementOffset=1
  there
  back
  ndb-sql -e 'INSERT INTO m VALUES (NULL)'
  [ "$(m)" = 'id 1 4' ]
}

# bats test_tags=long
@test "a restore that fails leaves the position as it was" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); INSERT INTO m VALUES (1), (2)'
  ndb-changes >"$BATS_TEST_TMPDIR/earlier"
  ndb-sql -e 'DELETE FROM m WHERE id = 2'
  copy
  ndb-mgm -c "$TARGET" backup start --wait
  stop_cluster
  start_cluster 1 2
  ndb-apply <"$BATS_TEST_TMPDIR/earlier"
  before=$(ndb-apply --position)
  restore() { ndb-mgm -c "$TARGET" backup fetch --to=- | ndb-restore --restore-epoch -; }
  run restore
  [[ $status -eq 1 && $output == *'the epoch is not recorded'* && $(ndb-apply --position) == "$before" ]]
}

@test "the delete of a row that is absent here, from a clock that is ahead, also beats an insert during its transaction" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT); INSERT INTO m VALUES (100, 0)'
  there
  ndb-sql -e 'INSERT INTO m VALUES (1, 1); DELETE FROM m WHERE id = 1; UPDATE m SET p = 1'
  ndb-changes --from="$(ndb-apply -c "$TARGET" --position)" | grep -v '"operation":"table"' >"$DIR/lines"
  ahead=$(($(date +%s%3N) + 3000))
  ndb-config -c "$TARGET" set TransactionDeadlockDetectionTimeout=20000 --accept-warnings
  # A lock holds the transaction up between its reads and its commit, until that time has passed.
  mkfifo "$DIR/holder"
  ndb-sql -c "$TARGET" <"$DIR/holder" >"$DIR/holder.log" 3>&- &
  exec 5>"$DIR/holder"
  echo "BEGIN; UPDATE m SET p = 2 WHERE id = 100; SELECT 'locked';" >&5
  logged locked "$DIR/holder.log"
  { ndb-changes | grep '"operation":"start"\|"operation":"table"' && tail -n +2 "$DIR/lines"; } |
    sed -E "s/\"time_ms\":[0-9]+/\"time_ms\":$ahead/" >"$DIR/ahead"
  ndb-apply -c "$TARGET" --conflicts=last-epoch-wins <"$DIR/ahead" 3>&- 5>&- &
  applier=$!
  later_than() { [ "$(date +%s%3N)" -gt "$1" ]; }
  until_true later_than $((ahead - 1500))
  in_target 'INSERT INTO m VALUES (1, 2)'
  in_time=$(later_than "$ahead" || echo yes)
  until_true later_than "$ahead"
  exec 5>&-
  wait "$applier"
  [ -n "$in_time" ] || skip 'the insert took more than 1.5 s'
  [ "$(m "$TARGET")" = 'id,p 100,1' ]
}

@test "restored rows are no writes, also after a run in one direction" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT); INSERT INTO m VALUES (1, 1), (2, 2)'
  ndb-mgm backup start --wait
  ndb-sql --durable -e 'UPDATE m SET p = 10 WHERE id = 1'
  ndb-changes >"$DIR/backlog"
  ndb-sql --durable -e 'UPDATE m SET p = 20 WHERE id = 2'
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch -
  ndb-apply -c "$TARGET" <"$DIR/backlog"
  there
  back
  [[ $(m) == 'id,p 1,10 2,20' && $(m "$TARGET") == "$(m)" ]]
}
