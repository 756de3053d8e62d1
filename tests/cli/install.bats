#!/usr/bin/env bats
# scripts/install.sh chooses packages by what apt offers, and names what is missing where it cannot install.

setup() {
  # shellcheck source=scripts/install.sh
  . "$BATS_TEST_DIRNAME/../../scripts/install.sh"
  cd "$BATS_TEST_TMPDIR" || return 1
  mkdir scripts bin
  printf '%s\n' 'libold-dev|libnew-dev <no/such.h>' 'libc6-dev <nothing.h>|<stdio.h>' 'bash bash' 'tool no-such-tool' >scripts/packages
  for program in awk c++ bash; do ln -s "$(command -v $program)" bin; done
}

@test "of several packages, the first that is installed or offered counts" {
  has_apt || skip 'this system has no apt'
  [ -z "$(missing_packages 'bash no-such-package|bash no-such-package|none')" ]
  is_installed() { false; }
  [ "$(missing_packages 'no-such-package|bash|dash bash|none no-such-package|bas' | xargs)" = 'bash bash no-such-package' ]
}

@test "without apt, it lists what is missing, and goes on if nothing is" {
  without_apt() { PATH=$PWD/bin "$@"; }
  run without_apt install_packages
  [[ $status -eq 1 && ${#lines[@]} -eq 3 && ${lines[1]} == *'<no/such.h>'*libnew-dev* && ${lines[2]} == *no-such-tool* ]]
  without_apt install_missing 'libc6-dev bash'
}
