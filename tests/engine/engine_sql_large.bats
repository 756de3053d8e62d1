#!/usr/bin/env bats
# The cases of tests/sql that take too long for 'scripts/test --quick'.
load ../cli/cluster
load engine
load engine_compare

setup_file() { start_comparison; }
teardown_file() { stop_sql; }

@test "the large cases of tests/sql give InnoDB's answers" { compare_sql --only=large --quick "$SQL_FILES"/*.sql; }

# bats test_tags=long
@test "so do the long files, and the large cases without shortcuts" { compare_sql "$SQL_FILES"/{,long/}*.sql; }
