#!/usr/bin/env bats
# ndb-changes --definitions: changes of definitions as events, in one direction and in both.
load pipeline

pipe() { ndb-changes -c "$1" --definitions --from="$(ndb-apply -c "$2" --position)" | ndb-apply -c "$2" "${@:3}"; }
events() { pipe "$SOURCE" "$TARGET" "$@"; }
there() { events --conflicts=last-epoch-wins; }
back() { pipe "$TARGET" "$SOURCE" --conflicts=last-epoch-wins; }
in_turn() { for direction; do $direction; done; }
in_target() { ndb-sql -c "$TARGET" --durable -e "$1"; }
# Databases, and each table with its identities and its rows.
contents() {
  ndb-changes -c "$1" --definitions --from=now | jq -c 'select(.change and (.storage | not)) |
    [.database, .collation, (.definition | del(.id, .revision, .columns[]?.old_rows, .indexes[]?.id, .indexes[]?.ready, .unique[]?.table))]' | sort
  ndb-changes -c "$1" --definitions --from=now | jq -r '.table // empty' | sort | while read -r table; do rows "$1" "$table" </dev/null; done
}
same() { diff <(contents "$SOURCE") <(contents "${1:-$TARGET}"); }

@test "each change is a line at its place among the rows, and only on request" {
  from=$(ndb-changes --from=now | tail -n 1 | jq .epoch)
  ndb-sql -e 'CREATE DATABASE d; CREATE TABLE d.m (id INT PRIMARY KEY, p INT); INSERT INTO d.m VALUES (1, 1);
    ALTER TABLE d.m RENAME COLUMN p TO q; INSERT INTO d.m VALUES (2, 2); ALTER TABLE d.m MODIFY q BIGINT;
    ALTER TABLE d.m RENAME TO d.n; TRUNCATE d.n; INSERT INTO d.n VALUES (3, 3); DROP DATABASE d'
  ndb-changes --definitions --from="$from" >"$DIR/lines"
  diff <(jq -r 'select(.row or (.change and .change != "exists")) | [.change // .operation, .table // .database, (.row // {} | keys[])] | join(" ")' "$DIR/lines") - <<'END'
create d
create d.m
insert d.m id p
alter d.m
insert d.m id q
rebuild d.m
rename d.n
truncate d.n
insert d.n id q
drop d.n
drop d
END
  jq -e -s 'map(select(.table // "" | startswith("d.")).definition // empty | [.identity, .columns[].identity]) | unique | length == 1' "$DIR/lines"
  ndb-changes --from="$from" | jq -e -s 'all(.operation != "definition" and .definitions == null and .definition.identity == null)'
  ndb-changes --definitions --from="$from" --format=tsv | cut -f 1,4- | grep -x $'definition\trename\ttable\td.n\tid\tq'
}

@test "a second cluster follows any changes, however late, and a recording twice changes nothing" {
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, a INT, b INT, KEY o (a)); INSERT INTO x VALUES (1, 5, 6), (2, 5, 7)'
  events
  ndb-sql -e "ALTER TABLE x RENAME a TO z; ALTER TABLE x RENAME b TO a; ALTER TABLE x RENAME z TO b; DROP INDEX o ON x;
    UPDATE x SET b = id; CREATE UNIQUE INDEX u ON x (b); ALTER TABLE x ADD CONSTRAINT c CHECK (a > 5);
    ALTER TABLE x MODIFY a BIGINT; ALTER TABLE x MODIFY a INT; ALTER TABLE x ADD n INT DEFAULT 1; ALTER TABLE x MODIFY n INT DEFAULT 2;
    ALTER TABLE x MODIFY a BIGINT; ALTER TABLE x MODIFY a INT; ALTER TABLE x DROP n; ALTER TABLE x ADD n TEXT;
    CREATE DATABASE d; CREATE TABLE d.c (id INT PRIMARY KEY, x INT REFERENCES main.x (id) ON DELETE CASCADE); INSERT INTO d.c VALUES (1, 1), (2, 2);
    ALTER TABLE x RENAME TO y; ALTER TABLE t RENAME TO x; DELETE FROM y WHERE id = 2; UPDATE y SET n = hex(randomblob(20000));
    INSERT INTO bank VALUES (1, 1); TRUNCATE bank; INSERT INTO bank VALUES (2, 2); DROP TABLE x"
  events
  same
  ndb-changes --definitions | ndb-apply -c "$TARGET" --format=json | jq -e '.changed == false'
  same
  ndb-sql -e 'DROP DATABASE d; DROP TABLE bank; CREATE TABLE bank (id INT PRIMARY KEY)'
  events --keep-dropped
  [[ $(rows "$TARGET" d.c | wc -l) -eq 2 && $(ndb-sql -c "$TARGET" -e 'SHOW TABLES' | grep -c bank) -eq 2 ]]
}

# bats test_tags=long
@test "kill -9 at any moment neither repeats nor skips a change, in a chain of three clusters with disk tables" {
  source_dir=$DIR
  REPLICAS=1 MEMORY=64M start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait 1 --timeout=60
  THIRD=$NDB_CONNECTSTRING THIRD_DIR=$DIR DIR=$source_dir NDB_CONNECTSTRING=$SOURCE
  teardown() { for DIR in "$DIR" "$TARGET_DIR" "$THIRD_DIR"; do finish; done; }
  ndb-sql -e "CREATE TABLESPACE s ADD DATAFILE 'one' INITIAL_SIZE 8M; ALTER TABLESPACE s ADD DATAFILE 'two' INITIAL_SIZE 8M;
    CREATE TABLE x (id INT PRIMARY KEY, a INT, b INT) TABLESPACE s STORAGE DISK; CREATE TABLE y (id INT PRIMARY KEY, a INT, b INT)"
  for n in 1 2 3 4; do
    ndb-sql -e "INSERT INTO x (id, a, b) VALUES ($n, 1, 2); ALTER TABLE x RENAME a TO z; ALTER TABLE x RENAME b TO a; ALTER TABLE x RENAME z TO b;
      ALTER TABLE x ADD c$n INT DEFAULT $n; ALTER TABLE x MODIFY a VARCHAR(1$n); TRUNCATE bank; INSERT INTO bank VALUES ($n, $n);
      ALTER TABLE x RENAME TO z; ALTER TABLE y RENAME TO x; ALTER TABLE z RENAME TO y"
  done
  ndb-sql -e 'ALTER TABLE y STORAGE DISK; CREATE INDEX i ON x (b)'
  ndb-changes --definitions >"$DIR/lines"
  for ((ms = 100; ; ms += 23)); do
    timeout -s KILL "${ms}e-3" ndb-apply -c "$TARGET" <"$DIR/lines" && break
    [ $? -eq 137 ]
  done
  [ "$ms" -gt 200 ]
  same
  pipe "$TARGET" "$THIRD"
  same "$THIRD"
  ndb-changes -c "$THIRD" --definitions --from=now | jq -e -s 'map(select(.storage == "s").file) == ["one", "two"]'
}

@test "a restore keeps the identities, and the pipeline goes on from it; a chosen table is followed under any name" {
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, a INT); INSERT INTO x VALUES (1, 5); ALTER TABLE x RENAME a TO b; ALTER TABLE x RENAME TO y'
  ndb-mgm backup start --wait
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" --restore-epoch -
  same
  ndb-sql -e 'ALTER TABLE y RENAME TO z; TRUNCATE z; INSERT INTO z VALUES (2, 6); ALTER TABLE z RENAME TO w'
  ndb-changes --definitions -t y --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET"
  ndb-sql -e 'ALTER TABLE w ADD c INT; INSERT INTO w VALUES (3, 7, 8)'
  ndb-changes --definitions -t w --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET"
  same
}

@test "a restore to an epoch has the definitions of that epoch, although the archiver was stopped" {
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY, a INT); INSERT INTO x VALUES (1, 5)'
  ndb-mgm backup archive start --to="$DIR/shared" 3>&-
  ndb-mgm backup start --wait --to="$DIR/shared"
  ndb-mgm backup archive stop --to="$DIR/shared"
  ndb-sql -e 'ALTER TABLE x RENAME a TO b; ALTER TABLE x ADD CHECK (b > 0); CREATE TABLE y (id INT PRIMARY KEY); INSERT INTO y VALUES (1); DROP TABLE t'
  contents "$SOURCE" >"$DIR/then"
  epoch=$(ndb-changes --from=now | tail -n 1 | jq .epoch)
  ndb-sql -e 'DROP TABLE y; ALTER TABLE x ADD c INT; ALTER TABLE x RENAME TO y; TRUNCATE y'
  ndb-mgm backup archive start --to="$DIR/shared" 3>&-
  ndb-mgm backup archive stop --to="$DIR/shared"
  ndb-restore -c "$TARGET" "$DIR/shared" --to-epoch="$epoch"
  diff "$DIR/then" <(contents "$TARGET")
}

@test "a pipeline without events says what it misses, and goes on with them" {
  ndb-sql -e 'CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p (id))'
  copy 2>&1 | grep "table 'c' now differs from the source.*--definitions"
  ndb-sql -e 'ALTER TABLE c ADD v INT; ALTER TABLE c ADD CHECK (v > 0); DROP TABLE t'
  events
  same
  ndb-sql -e 'ALTER TABLE c RENAME TO d; INSERT INTO d VALUES (1, NULL, 1)'
  copy
  same
}

@test "two clusters follow each other's changes, and none comes back" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT); INSERT INTO m VALUES (1, 10, 100)'
  in_turn there back
  in_target 'INSERT INTO m VALUES (2, 20, 200); INSERT INTO bank VALUES (1, 1); ALTER TABLE t RENAME TO u; CREATE INDEX i ON u (n)'
  ndb-sql -e 'ALTER TABLE m DROP p; ALTER TABLE m RENAME q TO p; ALTER TABLE m RENAME TO t2; TRUNCATE bank; INSERT INTO bank VALUES (2, 2)'
  in_turn back there back
  same
  [[ $(rows "$SOURCE" t2) == $'1\t100\n2\t200\nid\tp' && $(rows "$SOURCE" bank | wc -l) -eq 2 ]]
  last_event() { ndb-changes -c "$1" --definitions --from=now | jq -s 'map(.event) | max'; }
  before="$(last_event "$SOURCE") $(last_event "$TARGET")"
  in_turn there back
  [ "$(last_event "$SOURCE") $(last_event "$TARGET")" = "$before" ]
}

# Runs a direction that must stop, and then the statements that it has printed.
resolve() {
  run there
  echo "$output"
  [[ $status -eq 1 && $output == *'run the statements'* ]]
  sed -n 's/^ndb-apply: in this cluster: //p' <<<"$output" | ndb-sql -c "$TARGET"
  sed -n 's/^ndb-apply: in the source: //p' <<<"$output" | ndb-sql
}

@test "a late row loses to a narrower column, and stops at another primary key with the statement that lets it in" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT NOT NULL); INSERT INTO m VALUES (1, 1)'
  in_turn there back
  ndb-sql -e 'INSERT INTO m VALUES (2, 1000), (3, 3)'
  in_target 'ALTER TABLE m MODIFY p TINYINT NOT NULL'
  there 2>&1 | grep -F "conflict: table 'm', key {\"id\":2}: the source's write loses to a change here"
  run back
  [[ $status -eq 1 && $output == *'UPDATE or DELETE that row here'* ]]
  ndb-sql -e 'UPDATE m SET p = 100 WHERE id = 2'
  in_turn back there
  same
  ndb-sql -e 'DELETE FROM m WHERE id = 1; UPDATE m SET p = 4 WHERE id = 3'
  in_target 'ALTER TABLE m DROP PRIMARY KEY, ADD PRIMARY KEY (p, id)'
  resolve
  in_turn there back there
  same
  [ "$(rows "$TARGET" m)" = $'2\t100\n3\t4\nid\tp' ]
}

@test "tables that both clusters create under one name are one table if they are alike, and a conflict otherwise" {
  in_turn there back
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY); INSERT INTO m VALUES (1); CREATE TABLE o (id INT PRIMARY KEY); INSERT INTO o VALUES (1)'
  in_target "CREATE TABLE m (id INT PRIMARY KEY); INSERT INTO m VALUES (2); ALTER TABLE m RENAME TO n;
    CREATE TABLE o (id INT PRIMARY KEY, word VARCHAR(9)); INSERT INTO o VALUES (2, 'two')"
  resolve
  in_turn there back there back
  same
  [[ $(rows "$SOURCE" n) == $'1\n2\nid' && $(rows "$TARGET" o) == $'1\nid' ]]
}

@test "the rename that resolves a conflict avoids a name that the source uses later" {
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY)'
  in_turn there back
  in_target 'ALTER TABLE m RENAME TO n'
  ndb-sql --durable -e 'ALTER TABLE m ADD p INT; INSERT INTO m VALUES (1, 1)'
  ndb-sql -e 'CREATE TABLE n (id INT PRIMARY KEY)'
  resolve
  in_turn there back there back
  same
}

@test "a table that takes a chosen name enters the feed, and the pipeline goes on without it only if it may" {
  ndb-sql -e 'CREATE TABLE x (id INT PRIMARY KEY); INSERT INTO x VALUES (1); INSERT INTO bank VALUES (1, 1)'
  ndb-changes --definitions --follow -t t -t bank >"$DIR/lines" 3>&- &
  echo $! >"$DIR/reader.started"
  logged '"insert"' "$DIR/lines"
  ndb-sql -e 'ALTER TABLE t RENAME TO old; ALTER TABLE x RENAME TO t; INSERT INTO t VALUES (2); ALTER TABLE t ADD p INT'
  ndb-sql --durable -e 'INSERT INTO t VALUES (3, 3); INSERT INTO bank VALUES (77, 2)'
  has_all() { sed -n '/"id":77/,$p' "$DIR/lines" | grep -q '"operation":"epoch"'; }
  until_true has_all
  [ "$(jq -r 'select(.table == "t") | .change // .row.id' "$DIR/lines" | tail -n 4 | paste -sd ' ')" = 'exists 2 alter 3' ]
  run ndb-apply -c "$TARGET" <"$DIR/lines"
  [[ $status -eq 1 && $output == *"table 't' is left out"*--accept-losses* ]]
  ndb-apply -c "$TARGET" --accept-losses <"$DIR/lines" 2>&1 | grep "table 't' is left out, because the feed lacks its earlier rows"
  equal bank old
  ndb-sql -e 'TRUNCATE t; INSERT INTO t VALUES (4, 4)' # from here on, the feed has all of its rows
  ndb-changes --definitions -t t -t bank --from="$(ndb-apply -c "$TARGET" --position)" | ndb-apply -c "$TARGET"
  equal t
}

@test "a table of the target keeps its own columns and indexes" {
  in_target 'CREATE TABLE m (id INT PRIMARY KEY, site INT NOT NULL DEFAULT 9, p INT, KEY own (p))'
  ndb-sql -e 'CREATE TABLE m (id INT PRIMARY KEY, p INT); INSERT INTO m VALUES (1, 1); ALTER TABLE m RENAME p TO q;
    ALTER TABLE m ADD r INT DEFAULT 5; ALTER TABLE m MODIFY q BIGINT; INSERT INTO m VALUES (2, 2, 2)'
  events
  [ "$(ndb-sql -c "$TARGET" --format=tsv -e 'SELECT id, q, r FROM m WHERE site = 9' | sort)" = "$(rows "$SOURCE" m)" ]
  ndb-sql -c "$TARGET" -e 'DROP INDEX own ON m'
}

@test "a reader stops if the journal has forgotten events that it needs" {
  from=$(ndb-changes --from=now | tail -n 1 | jq .epoch)
  # Each rename keeps two definitions of 50 KB, so 90 of them exceed the journal's 8 MiB.
  comment=$(printf 'c%.0s' $(seq 1000))
  ndb-sql -e "CREATE TABLE w0 (id INT PRIMARY KEY $(for n in $(seq 50); do echo ", c$n INT COMMENT '$comment'"; done))"
  for n in $(seq 90); do echo "ALTER TABLE w$((n - 1)) RENAME TO w$n;"; done | ndb-sql
  ndb-sql -e 'INSERT INTO bank VALUES (1, 1)'
  run ndb-changes --definitions --from="$from"
  [[ $status -eq 1 && $output == *'has forgotten changes of definitions'* && $output != *'"operation"'* ]]
  ndb-changes --from="$from" -t bank | grep '"insert"' # the redo logs have the rows
  ndb-changes --definitions -t bank | jq -e -s --argjson from "$from" '.[0].epoch > $from'
}

# bats test_tags=long
@test "a conflict of definitions stops the pipeline before its rows, and the statements that it names resolve it" {
  while IFS='|' read -r first second; do
    ndb-sql -e 'DROP TABLE IF EXISTS m; CREATE TABLE m (id INT PRIMARY KEY, p INT, q INT); INSERT INTO m VALUES (1, 10, 100)' </dev/null
    in_turn there back
    ndb-sql --durable -e "$first" </dev/null
    in_target "$second" </dev/null
    before=$(contents "$TARGET")
    run there
    echo "$first | $second: $output"
    [[ $status -eq 1 && $output == *'run the statements'* && $(contents "$TARGET") == "$before" ]]
    sed -n 's/^ndb-apply: in this cluster: //p' <<<"$output" | ndb-sql -c "$TARGET"
    sed -n 's/^ndb-apply: in the source: //p' <<<"$output" | ndb-sql
    in_turn there back there back
    same
  done <<'END'
ALTER TABLE m ADD x INT; INSERT INTO m VALUES (2, 2, 2, 2)|ALTER TABLE m ADD y VARCHAR(9); INSERT INTO m VALUES (3, 3, 3, 'y')
ALTER TABLE m RENAME p TO r; CREATE INDEX i ON m (r)|ALTER TABLE m DROP q; ALTER TABLE m MODIFY p BIGINT; ALTER TABLE m ADD CHECK (id > 0)
ALTER TABLE m RENAME TO one; INSERT INTO one VALUES (2, 2, 2)|ALTER TABLE m RENAME TO other; ALTER TABLE other COMMENT 'new'
DROP TABLE m|ALTER TABLE m ADD y INT
ALTER TABLE m RENAME TO n|CREATE TABLE n (id INT PRIMARY KEY); INSERT INTO n VALUES (7)
END
}
