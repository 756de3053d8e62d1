#!/usr/bin/env bats
# The whole matrix of reads (tests/sql/README.md). engine_sql_large.bats runs its fixed part.
load ../cli/cluster
load engine
load engine_compare

setup_file() { start_comparison; }
teardown_file() { stop_sql; }

# bats test_tags=long
@test "every kind of read sees and locks what it does in InnoDB, in every place" { read_matrix --all; }
