#!/usr/bin/env bats
# What ndb-apply and ndb-restore report as done is complete and durable.
load pipeline

@test "a feed that begins after the first rows of a table is refused, unless that is accepted" {
  load_rows 10
  from=$(ndb-changes --from=now | tail -n 1 | jq .epoch)
  ndb-sql -e "CREATE TABLE young (id INT PRIMARY KEY); INSERT INTO young VALUES (1); INSERT INTO t VALUES (-1, 1, 'late')"
  late() { ndb-changes --from="$from" "$@" | ndb-apply -c "$TARGET"; }
  for option in --definitions --format=json; do
    run late $option
    [[ $status -eq 1 && $output == *'the input lacks the rows'*--restore-epoch*--accept-losses* ]]
    [ "$(ndb-apply -c "$TARGET" --position)" = oldest ]
  done
  late --definitions --table=young
  equal young
  ndb-sql -c "$TARGET" -e 'DROP TABLE young; DROP TABLE ndb_apply_status'
  ndb-changes --from="$from" --definitions | ndb-apply -c "$TARGET" --accept-losses
  [ "$(rows "$TARGET" t | wc -l)" -eq 2 ]
}

@test "an input that ends within a line fails, and the next run continues after its whole epochs" {
  load_rows 10
  copy
  ndb-sql -e 'UPDATE t SET n = 1'
  ndb-changes --from="$(ndb-apply -c "$TARGET" --position)" >"$DIR/feed"
  head -c -5 "$DIR/feed" >"$DIR/cut"
  run ndb-apply -c "$TARGET" <"$DIR/cut"
  [[ $status -ne 0 && $output == *"line $(wc -l <"$DIR/feed"): the input ends in the middle of this line"* ]]
  copy
  equal t
}

@test "what they have reported survives a crash of the target" {
  crash_target() {
    DIR=$TARGET_DIR kill_all node1
    DIR=$TARGET_DIR NDB_CONNECTSTRING=$TARGET start_node 1
    until_true ndb-sql -c "$TARGET" -e 'SELECT count(*) FROM t'
  }
  ndb-config -c "$TARGET" set TimeBetweenGlobalCheckpoints=30000 --accept-warnings
  load_rows 10
  ndb-mgm backup start --wait
  ndb-mgm backup fetch --to=- | ndb-restore -c "$TARGET" -
  crash_target
  equal t
  copy
  ndb-sql -e 'UPDATE t SET n = 1'
  copy
  crash_target
  equal t
  ndb-sql -e 'UPDATE t SET n = 2'
  copy --no-durable
  ndb-apply -c "$TARGET" --position
  crash_target
  equal t
}
