#!/usr/bin/env bats
# The rules by which scripts/mariadb-suites excuses a difference from InnoDB.

load mariadb

teardown() { stop_mariadb; }

@test "the rules excuse what SQL leaves open, and no planted wrong answer" {
  start_mariadb "$BATS_TEST_TMPDIR"
  cd "$BATS_TEST_DIRNAME/../.."
  PYTHONPATH=scripts /usr/bin/python3 -B tests/mariadb/planted_answers.py "$MARIADB_DIR/socket"
}
