#!/usr/bin/env bats
# scripts/lint, in a copy of the history: it finds faults in new files, and leaves those of release 1.0.1 alone.

setup() {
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
