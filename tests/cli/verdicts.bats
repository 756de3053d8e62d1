#!/usr/bin/env bats
# scripts/verdicts, on a small tree with one warning and one limit.

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  mkdir lib cmd mariadb extension docs man tests
  echo 'void f() { warn(thd, "the index is rebuilt later"); }  // warn(thd, "only a comment")' >mariadb/a.cc
  printf '# Limits\n\n* A [scan](SCANS.md) is\n  slow.\n' >docs/LIMITS.md
  : >man/ndb-differences.7
  row mariadb/a.cc 'the index is rebuilt later' harmless
  row docs/LIMITS.md 'A scan is slow.' innodb
}

row() { printf '%s\t%s\t%s\ta reason\n' "$@" >>tests/verdicts.tsv; }
verdicts() { "$BATS_TEST_DIRNAME/../../scripts/verdicts" --root .; }

@test "a new warning fails until it has a verdict, however it is spelled" {
  verdicts
  cp tests/verdicts.tsv judged
  for code in 'warn(thd, "rows are lost");' 'sink.warning(fmt::format("rows are lost", n));' \
    'tool.note("warning: rows are lost");' 'sql_print_warning("NDB: rows are lost");' \
    'push_warning(thd, level, code, "rows are lost");' $'log(env::Severity::warning,\n"rows are " "lost");' \
    'plan.warnings.push_back("rows are lost");' 'warn_in_a_new_way(thd, "rows are lost");' 'lose(t, "rows are lost");'; do
    cp judged tests/verdicts.tsv
    echo "$code" >lib/b.cc
    run verdicts
    [ "$status" -eq 1 ]
    [ "${lines[1]}" = $'lib/b.cc\trows are lost\tVERDICT\tREASON' ]
    row lib/b.cc 'rows are lost' harmless
    verdicts
  done
}

@test "a new limit, and a second warning with the same words, need rows of their own" {
  echo '* Rows are lost.' >>docs/LIMITS.md
  echo 'warn(thd, "the index is rebuilt later");' >>mariadb/a.cc
  run verdicts
  [ "$status" -eq 1 ]
  [[ $output == *$'mariadb/a.cc\tthe index is rebuilt later (2)\t'*$'docs/LIMITS.md\tRows are lost.\t'* ]]
}

@test "each item and paragraph of the man page needs a row, and its macros are no words" {
  printf '%s\n' '.Sh NAME' '.Nm ndb-differences' '.Sh DESCRIPTION' 'Rows are lost.' '.Bl -bullet' .It '.Ql LOAD DATA' 'is slow.' \
    .It 'So is a scan.' .El '.Sh SEE ALSO' '.Xr ndb 7' >man/ndb-differences.7
  run verdicts
  [ "$status" -eq 1 ]
  [ "$(tail -n +2 <<<"$output" | cut -f 2 | paste -sd '|')" = 'Rows are lost.|LOAD DATA is slow.|So is a scan.' ]
}

@test "a row that is pasted without a verdict fails" {
  echo '* Rows are lost.' >>docs/LIMITS.md
  row docs/LIMITS.md 'Rows are lost.' VERDICT
  run verdicts
  [ "$status" -eq 1 ]
  [[ $output == *"the verdict must be one of"* ]]
}

@test "only a fixed or refused row outlives its warning, and the warning must not come back" {
  mv mariadb/a.cc removed
  run verdicts
  [ "$status" -eq 1 ]
  [[ $output == *"mariadb/a.cc no longer has it"* ]]
  for verdict in fixed refused; do
    sed -i -E "1s/harmless|fixed/$verdict/" tests/verdicts.tsv
    verdicts
    cp removed mariadb/a.cc
    run verdicts
    [ "$status" -eq 1 ]
    [[ $output == *"it is $verdict, but mariadb/a.cc still has it"* ]]
    rm mariadb/a.cc
  done
}
