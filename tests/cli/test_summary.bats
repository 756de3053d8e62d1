#!/usr/bin/env bats
# The parts of scripts/test, its times, and its closing line.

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
  run "$BATS_TEST_DIRNAME/../../scripts/test-summary" --times times.tsv report.xml passed:other
  [ "$status" -eq 1 ]
  [ "${lines[-1]}" = '4 passed, 3 failed, 2 skipped' ]
  [[ $output == *'skipped: cases: b'*'no tool'* ]]
}

@test "the processor time of a test includes its daemons, and its status is kept" {
  cd "$BATS_TEST_TMPDIR"
  printf '%s\n' 'import time' 'while time.process_time() < 0.5: pass' >busy.py
  # shellcheck disable=SC2016
  run "$BATS_TEST_DIRNAME/../timed" times.tsv daemon timeout 600 \
    bash -c 'pid=$(python3 busy.py >/dev/null & echo $!); while [ -e "/proc/$pid" ]; do sleep 0.05; done; exit 3'
  [ "$status" -eq 3 ]
  awk -F '\t' '$1 == "daemon" && $2 >= 0.5 { found = 1 } END { exit !found }' times.tsv
}

@test "a wrong part is refused, and the manual names each part" {
  cd "$BATS_TEST_DIRNAME/../.."
  run scripts/test --part nothing
  [[ $status -eq 2 && $output == *"no part is named 'nothing'"* ]]
  for part in $(scripts/test --parts); do grep -qF "\`$part\`" docs/internals/TESTING.md; done
  [ "$part" = stock ]
}
