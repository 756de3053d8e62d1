#!/usr/bin/env bats
# scripts/lint, in a copy of the history: it finds faults in new files, and leaves those of release 1.0.1 alone.

setup() {
  command -v clang-tidy-22 || skip 'this system has no clang-tidy 22'
  export NDB_CACHE=$BATS_TEST_TMPDIR/cache
  local root=$BATS_TEST_DIRNAME/../..
  git clone --quiet --shared --no-checkout "$root" "$BATS_TEST_TMPDIR/tree"
  cd "$BATS_TEST_TMPDIR/tree" || return 1
  git checkout --quiet 74913fe6
  cp "$root/.clang-tidy" .
  cp "$root/scripts/lint" scripts
  echo scripts/lint >>.git/info/exclude
}

@test "new files are linted, and only new source needs types; a moved file stays exempt" {
  git mv scripts/chaos scripts/moved
  scripts/lint
  echo 'double half(int n) { return 1.0 * (n / 2); }' >lib/base/fresh.cc
  printf 'def untyped(x):\n    return x\n' | tee scripts/fresh.py >tests/cli/untyped.py
  echo 'import os' >tests/cli/unused.py
  run scripts/lint
  [ "$status" -eq 1 ]
  [ "$(cut -d : -f 1 <<<"$output" | paste -s -d ' ')" = "lib/base/fresh.cc tests/cli/unused.py scripts/fresh.py" ]
}

@test "the static analyser finds planted bugs in each of the joined files" {
  cat >lib/base/first.cc <<'CPP'
int freed() { int* p = new int(1); delete p; return *p; }
int null(int* p) { return p == nullptr ? *p : 0; }
int leaked() { int* p = new int(1); return *p; }
CPP
  cat >lib/base/second.cc <<'CPP'
int unset(bool b) { int n; if (b) n = 1; return n; }
int by_zero(int n) { return n == 0 ? 1 / n : 0; }
int sound(int n) { return n == 0 ? 0 : 1 / n; }
CPP
  run scripts/lint --analyse lib/base/{first,second}.cc
  [ "$status" -eq 1 ]
  [ "$(cut -d : -f 1,2 <<<"$output" | xargs)" = "$(echo lib/base/{first.cc:{1,2,3},second.cc:{1,2}})" ]
}

@test "a Failure or a Result is dropped only with a cast, and no name is a reserved one" {
  cat >lib/base/fresh.cc <<'CPP'
#include "base/errors.h"
void failure(ndb::Failure (*f)()) { f(); }
void result(ndb::Result<int> (*f)()) { f(); }
void meant(ndb::Failure (*f)()) { (void)f(); }
int _Reserved;
CPP
  run scripts/lint lib/base/fresh.cc
  [ "$status" -eq 1 ]
  [ "$(cut -d : -f 2 <<<"$output" | xargs)" = '2 3 5' ]
}

@test "a verdict holds in another folder, until a header, a comment or the rules change" {
  mkdir ../bin
  printf '#!/bin/sh\necho >>"%s"\nexec %s "$@"\n' "$BATS_TEST_TMPDIR/runs" "$(command -v clang-tidy-22)" >../bin/clang-tidy-22
  chmod +x ../bin/clang-tidy-22
  lints() { # STATUS RUNS
    PATH=$BATS_TEST_TMPDIR/bin:$PATH run scripts/lint lib/base/fresh.cc
    [ "$status $(wc -l <../runs)" = "$*" ]
  }
  echo 'using Number = double;' >lib/base/number.h
  printf '#include "base/number.h"\ndouble half(Number n) { return 1.0 * (n / 2); }\n' >lib/base/fresh.cc
  lints 0 1
  mv ../tree ../moved && cd ../moved
  lints 0 1
  echo '# another rule' >>.clang-tidy
  lints 0 2
  echo 'using Number = int;' >lib/base/number.h
  lints 1 3
  sed -i '2s|$|  // NOLINT|' lib/base/fresh.cc
  lints 0 4
  sed -i 's/NOLINT/halves/' lib/base/fresh.cc
  lints 1 5
}
