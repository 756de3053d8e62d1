#!/usr/bin/env bats
# The examples that use MariaDB: NDB's add-node procedure through its client, moving a database in, and a replica.
load demo

EXAMPLE=$BATS_TEST_DIRNAME/../../examples/add-node-sql.sh

# bats test_tags=long
@test "NDB's statements spread the tables under sysbench, and every increment counts once" {
  (cd "$BATS_TEST_DIRNAME/../.." && . scripts/lib.sh && install_missing sysbench)
  json=$(demo --sql --rows 2000 --json 3>&-)
  echo "$json"
  jq -e '.rows == 2000 and .transactions > 0 and .increments > 0 and .increments_found == .increments' <<<"$json"
  jq -e '.rows_on_new_nodes > 800 and .rows_on_new_nodes < 1200' <<<"$json"
}

@test "the demo builds every program that its example names" {
  run demo --sql --nonsense
  [ "$status" -eq 2 ]
  for program in $(grep -oE '\bndb-[a-z]+' "$EXAMPLE" | sort -u) ndb-mgmd ndb-node mariadb/ha_ndb.so; do
    ls "$BATS_TEST_TMPDIR/tree/build/release/$program"
  done
}

@test "a live InnoDB database moves into the cluster" { "$BATS_TEST_DIRNAME/../../examples/move-in.sh" 3>&-; }

# bats test_tags=long
@test "a plain replica follows the cluster, and changes its source" { "$BATS_TEST_DIRNAME/../../examples/replica.sh" 3>&-; }

# bats test_tags=long
@test "one file grows, repairs and shrinks the cluster" { "$BATS_TEST_DIRNAME/../../examples/converge.sh" 2000 3>&-; }

@test "a wrong option is a usage error" {
  run "$EXAMPLE" --rows many
  [ "$status" -eq 2 ]
  run "$EXAMPLE" --nonsense
  [ "$status" -eq 2 ]
}
