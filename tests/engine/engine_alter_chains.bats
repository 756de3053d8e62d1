#!/usr/bin/env bats
# Chains of ALTER TABLE give InnoDB's rows and errors, and block no writers.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=1; }
teardown_file() { stop_sql; }

# same_chains FIRST-SEED LAST-SEED
same_chains() { python3 -B "$BATS_TEST_DIRNAME/alter_chains.py" --seeds "$1" "$2" "$(socket_of 1)"; }

@test "96 changes" { same_chains 1 8; }

# bats test_tags=long
@test "3,600 changes" { same_chains "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-400}"; }
