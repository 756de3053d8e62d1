#!/usr/bin/env bats
# The collations against those of a real MariaDB.

setup_file() {
  load mariadb
  start_mariadb "$BATS_FILE_TMPDIR/mariadb"
}
teardown_file() {
  load mariadb
  stop_mariadb
}
setup() { load mariadb; }

# bats test_tags=long
@test "the checked-in weights are the server's" {
  "$BATS_TEST_DIRNAME/../../scripts/weights" "$MARIADB_DIR/socket"
}

# bats test_tags=long
@test "hash, equality, order and LIKE agree with the server on random texts" {
  export MARIADB_ANSWERS=$BATS_TEST_TMPDIR/answers
  /usr/bin/python3 "$BATS_TEST_DIRNAME/collation_pairs.py" "${SEED:-1}" 5000 \
    latin1_{swedish_ci,bin,general_ci,general_cs} ascii_{general_ci,bin} \
    utf8mb{3,4}_{general_ci,bin,unicode_ci,unicode_520_ci,uca1400_ai_ci} utf8mb4_uca1400_nopad_ai_ci \
    utf8mb4_uca1400_{,nopad_}as_{ci,cs} utf8mb4_nopad_bin | maria >"$MARIADB_ANSWERS"
  [ "$(wc -l <"$MARIADB_ANSWERS")" -eq 110000 ]
  "$NDB_BIN/tests/unit_store" --abortx 10 '[mariadb]'
}
