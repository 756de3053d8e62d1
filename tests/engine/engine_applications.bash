# shellcheck shell=bash
# What the tests with applications from Debian's packages share. Load `engine` first.

unset RES_OPTIONS # scripts/test turns the name server off, and these tests fetch packages
needs() { (cd "$BATS_TEST_DIRNAME/../.." && . scripts/lib.sh && install_missing "$*"); }
# unpack PACKAGE..: into the current directory, because installing them would start their services.
unpack() {
  apt-get -qq -o "APT::Sandbox::User=$(id -un)" download "$@"
  for file in ./*.deb; do dpkg-deb -x "$file" .; done
}
# has_ndb_tables N: the second server sees them, and the first has no others.
has_ndb_tables() {
  for server in 1 2; do
    gives $server "SELECT count(*), sum(engine LIKE 'ndb%') FROM information_schema.tables WHERE table_schema = '$DB'" "$1 $1"
  done
}
