#!/usr/bin/env bats
# The closing line of scripts/test.

@test "the summary counts each case, the skips, and failures outside the cases" {
  cd "$BATS_TEST_TMPDIR"
  printf '@%s\n' 'test "a" { true; }' 'test "b" { skip "no tool"; }' 'test "c" { false; }' >cases.bats
  mkdir scripts
  cp "$BATS_TEST_DIRNAME/../../scripts/lint" scripts
  cat >CTestTestfile.cmake <<CMAKE
add_test(cases $BATS_ROOT/bin/bats --timing cases.bats)
add_test(plain true)
add_test(unbuilt ./missing)
add_test(cut_short sh -c "echo ok 1 a && false")
add_test(no_history env GIT_DIR=none scripts/lint)
set_tests_properties(no_history PROPERTIES SKIP_REGULAR_EXPRESSION "lint: skipped")
CMAKE
  run ctest --output-junit report.xml
  run "$BATS_TEST_DIRNAME/../../scripts/test-summary" report.xml passed:other
  [ "$status" -eq 1 ]
  [ "${lines[-1]}" = '4 passed, 3 failed, 2 skipped' ]
  [[ $output == *'skipped: cases: b'*'no tool'* ]]
}
