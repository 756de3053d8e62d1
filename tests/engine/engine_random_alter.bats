#!/usr/bin/env bats
# Random schema changes give InnoDB's errors, definitions and rows, and keep every write of another server.
load ../cli/cluster
load engine

setup_file() { start_sql; }
teardown_file() { stop_sql; }

# same_tables FIRST-SEED LAST-SEED CHANGES
same_tables() {
  python3 "$BATS_TEST_DIRNAME/random_alter.py" --seeds "$1" "$2" --steps="$3" "$(socket_of 1)" "$(socket_of 2)"
}

@test "90 changes" { same_tables 1 3 30; }

# bats test_tags=long
@test "4,000 changes" { same_tables "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-200}" 40; }
