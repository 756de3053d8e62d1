#!/usr/bin/env bats
# What `cmake --install` leaves under a prefix, and the programs that are built against it.
load cluster
load pages

setup_file() {
  export ROOT=$BATS_TEST_DIRNAME/../.. PREFIX=$BATS_FILE_TMPDIR/prefix
  export PKG_CONFIG_PATH=$PREFIX/lib/pkgconfig
  cmake --install "$BIN" --prefix "$PREFIX" >/dev/null
}
teardown() { [ -z "${DIR:-}" ] || stop_cluster; }

# compile SOURCE OPTION..
compile() {
  # shellcheck disable=SC2046
  g++ $(pkg-config --cflags ndb) "$@" $(pkg-config --libs ndb)
}

@test "a prefix gets the programs, the man pages, the headers and the library" {
  for tool in "$ROOT"/cmd/*; do
    PATH=$PREFIX/bin:$PREFIX/bin/ndb-compat "${tool##*/}" --version
    ls "$PREFIX/share/man/man"[18]/"${tool##*/}".[18]
  done
  for name in "$BIN"/ndb-compat/*; do "$PREFIX/bin/ndb-compat/${name##*/}" --version; done
  ls "$PREFIX"/include/ndb/ndb.h "$PREFIX"/lib/{libndb.a,ndb_sqlite.so,cmake/ndb/ndb-config.cmake}
  [[ $(pkg-config --libs ndb) != *raft* ]]
}

@test "at most 40 headers are installed, and each one that the manual names compiles alone" {
  [ "$(find "$PREFIX/include" -type f | wc -l)" -le 40 ]
  mapfile -t headers < <(grep -oE '[a-z_/]+/[a-z_]+\.h\b' "$ROOT/docs/CLIENTS.md" | sort -u)
  [ "${#headers[@]}" -ge 14 ]
  for header in "${headers[@]}"; do
    compile -fsyntax-only -x c++ - <<<"#include <$header>"
  done
}

@test "every installed header is strict C++20" {
  cd "$PREFIX/include/ndb" || return 1
  find . -name '*.h' -printf '#include <%P>\n' >"$BATS_TEST_TMPDIR/all.cc"
  for compiler in g++ "$(sed -n 's/^CMAKE_CXX_COMPILER:[A-Z]*=//p' "$BIN/CMakeCache.txt")"; do # the system's, and the build's
    "$compiler" -std=c++20 -pedantic-errors -fsyntax-only -I. "$BATS_TEST_TMPDIR/all.cc"
  done
}

@test "the examples and the names of the manual compile and link" {
  cd "$BATS_TEST_TMPDIR" || return 1
  awk -f "$ROOT/tests/fixtures/api/examples.awk" "$ROOT/docs/CLIENTS.md" >examples.cc
  [ "$(grep -c '^ndb::Failure example' examples.cc)" -ge 7 ]
  compile examples.cc "$ROOT/tests/fixtures/api/names.cpp" -o examples
}

@test "the programs of release 1.0.1's README and of the manual insert their row" {
  REPLICAS=1 start_mgmd 1
  start_node 1
  ndb-mgm wait --timeout=60
  cd "$DIR" || return 1
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(50))'
  block_of CLIENTS cpp >manual.cpp
  for source in "$ROOT/tests/fixtures/api/readme-1.0.1.cpp" manual.cpp; do
    sed "s/\"localhost\"/\"$NDB_CONNECTSTRING\"/" "$source" >example.cc
    compile example.cc -o example
    run ./example
    [ "$output" = inserted ]
    [ "$(ndb-sql --format=csv -e 'SELECT * FROM t; DELETE FROM t' | tail -n 1 | tr -d '\r')" = 7,seven ]
  done
}

# takes_fast_copies PROGRAM LIBRARY..: the size of a function tells which of its copies the linker has kept.
takes_fast_copies() {
  local name
  sizes() { nm --defined-only --print-size "${@:2}" | awk -v tag="$1" 'NF == 4 && (tag == "kept" || $3 == "W") { print tag, $4, $2 }'; }
  {
    for name in "${@:2}"; do sizes needed "$BIN/libndb_$name.a"; done
    for name in admin cli compat config info log objects schema servers view; do sizes slow "$BIN/libndb_$name.a"; done
    sizes kept "$BIN/$1"
  } | awk '$1 != "kept" { has[$1, $2] = has[$1, $2, $3] = 1; next }
           has["needed", $2] && has["slow", $2] { shared++; if (has["slow", $2, $3] && !has["needed", $2, $3]) slow[++n] = $2 }
           END { for (i in slow) print slow[i]; exit n > 0 || shared < 10 }'
}

@test "code that is not fully optimised lends no function to the path of rows" {
  takes_fast_copies ndb-node txn engine store node
  takes_fast_copies ndb-sql sql handler client
  takes_fast_copies ndb-import load client
  [ ! -e "$BIN/mariadb/ha_ndb.so" ] || takes_fast_copies mariadb/ha_ndb.so handler client
}
