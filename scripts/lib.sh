# shellcheck shell=bash
# What scripts/demo and scripts/test share. Sourced, from the root of the tree.

unset RES_OPTIONS # scripts/test turns the name server off for the tests, and some of them run a script that fetches packages

say() { printf '== %s\n' "$*" >&2; }

# shellcheck source=scripts/install.sh
. scripts/install.sh

# configure PRESET: prints nothing unless it fails.
configure() {
  local output
  if [[ $1 == release && -x cmake/cached ]]; then local -x CMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER-$PWD/cmake/cached}; fi
  output=$(cmake --preset "$1" 2>&1) || { echo "$output" >&2 && return 1; }
}

# compile PRESET [TARGET..]: build/PRESET/build.log gets the output, too.
compile() {
  local begin=$SECONDS
  say "building ($1)"
  (set -o pipefail && cmake --build --preset "$1" --parallel "$(nproc)" -- "${@:2}" 2>&1 | tee "build/$1/build.log" >&2) || return
  say "built in $((SECONDS - begin)) s"
}

# build PRESET [TARGET..]
build() { configure "$1" && compile "$@"; }

# build_revision REVISION TARGET..: builds an earlier commit under build/previous, once, and prints the folder of its programs.
# The releases up to 1.3 were written for Debian's compiler.
build_revision() {
  local tree
  tree=build/previous/$(git rev-parse --short=8 "$1") || return
  if [ ! -e "$tree/built-${*:2}" ]; then
    mkdir -p "$tree/build"
    [ ! -e build/mariadb ] || ln -sfn "$PWD/build/mariadb" "$tree/build/mariadb"
    git archive "$1" | tar -x -C "$tree" || return
    (cd "$tree" && { grep -qs 'The build needs GCC' cmake/compiler.cmake || export CXX=/usr/bin/g++; } && build release "${@:2}" && touch "built-${*:2}") || return
  fi
  echo "$PWD/$tree/build/release"
}

# wrap_programs FROM PATTERN TO COMMAND..: for each such program in one folder, writes a script into the other that runs it
# through the command.
wrap_programs() {
  local program
  mkdir -p "$3"
  find "$1" -maxdepth 1 -type f -executable -name "$2" | while read -r program; do
    printf '#!/bin/bash\nexec %s"$@"\n' "$(printf '%q ' "${@:4}" "$program")" >"$3/${program##*/}"
    chmod +x "$3/${program##*/}"
  done
}
