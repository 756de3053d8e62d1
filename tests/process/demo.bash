# shellcheck shell=bash
# demo [OPTION..]: scripts/demo, in a tree that has only the programs that it asks to be built. They are copies, because a program
# looks for the others beside its own file.
demo() {
  local root=$BATS_TEST_DIRNAME/../.. tree=$BATS_TEST_TMPDIR/tree
  mkdir -p "$tree/scripts" "$tree/build/release"
  cp -r "$root/examples" "$tree"
  cp "$root/scripts/demo" "$tree/scripts"
  ln -s /bin/true "$tree/scripts/mariadb"
  cat >"$tree/scripts/lib.sh" <<'END'
install_demo_packages() { :; }
install_missing() { :; }
build() { for target in "${@:2}"; do cp -a "$NDB_BIN/${target/ha_ndb/mariadb}" build/release; done; }
END
  "$tree/scripts/demo" "$@"
}
