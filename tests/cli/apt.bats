#!/usr/bin/env bats
# The scripts around the packages, with an apt whose sources, lists and installed packages are the test's own.
load cluster

setup() {
  command -v apt-get >/dev/null || skip "this system has no apt"
  SOURCE=$(realpath "$BATS_TEST_DIRNAME/../..")
  cd "$BATS_TEST_TMPDIR" || return 1
  export APT_CONFIG=$PWD/apt.conf GNUPGHOME=$PWD/keys
  mkdir -p lists/partial none debs
  touch status
  printf "Dir::%s \"$PWD/%s\";\n" State::status status State::lists lists Cache . Etc::sourcelist own.list Etc::sourceparts none \
    Etc::parts none >apt.conf
  echo "APT::Sandbox::User \"$(id -un)\";" >>apt.conf
}
teardown() { [ ! -d keys ] || gpgconf --kill gpg-agent; }

# package NAME VERSION [DEPENDS]
package() {
  install -d -m 755 tree/DEBIAN
  printf '%s\n' "Package: $1" "Version: $2" 'Architecture: all' 'Maintainer: none' 'Description: none' ${3:+"Depends: $3"} \
    >tree/DEBIAN/control
  dpkg-deb --build tree debs >/dev/null
}
new_key() { install -d -m 700 keys && gpg --batch --quiet --passphrase '' --quick-generate-key "$1" ed25519 3>&-; }

@test "apt accepts the repository only with its key, and only unchanged" {
  package ndb-quickstart 1
  new_key other
  new_key release
  (umask 077 && "$SOURCE/scripts/repository" release out debs/*.deb)
  [ -z "$(find out ! -perm -004)" ]
  gpg --export other >other.gpg
  echo "deb [signed-by=$PWD/other.gpg] file:$PWD/out ./" >own.list
  run apt-get update
  [[ $status != 0 && $output == *'not signed'* ]]

  echo "deb [signed-by=$PWD/out/ndb.gpg] file:$PWD/out ./" >own.list
  apt-get update --error-on=any
  apt-get download ndb-quickstart
  cmp ndb-quickstart_1_all.deb debs/ndb-quickstart_1_all.deb

  sed -i 's/^Version: 1/Version: 2/' out/Packages
  rm lists/*_*
  run apt-get update
  [[ $status != 0 && $output == *'Hash Sum mismatch'* ]]
}

@test "an unknown key or an existing directory is refused, and nothing is left" {
  package ndb-quickstart 1
  new_key release
  run "$SOURCE/scripts/repository" nobody out debs/*.deb
  [[ $status == 1 && $output == *"cannot sign with 'nobody'" ]]
  [ -z "$(compgen -G 'out*')" ]
  run "$SOURCE/scripts/repository" release debs debs/*.deb
  [[ $status == 1 && $output == *'exists already' ]]
}

@test "apt notes an update of MariaDB for as long as it has no engine for it" {
  sed "s,/usr/libexec/ndb,$SOURCE/mariadb/package,; s,/var/lib/mariadb-plugin-ndb,$PWD," \
    "$SOURCE/mariadb/package/50mariadb-plugin-ndb" >>apt.conf
  echo "deb [trusted=yes] file:$PWD/debs ./" >own.list
  offer() { package "$@" && (cd debs && apt-ftparchive packages . >Packages) && rm -f lists/*_* && apt-get -qq update; }
  offer mariadb-server-core 1:10.9-1
  [ ! -e held-update ] # none is installed
  printf '%s\n' 'Package: mariadb-server-core' 'Status: install ok installed' 'Version: 1:10.9-1' 'Architecture: all' >status
  offer mariadb-plugin-ndb 2+mariadb10.9.1 'mariadb-server-core (= 1:10.9-1)'
  [ ! -e held-update ]
  offer mariadb-server-core 1:10.10-1
  [ "$(cat held-update)" = 1:10.10-1 ]
  offer mariadb-plugin-ndb 2+mariadb10.10.1 'libc6, mariadb-server-core (= 1:10.10-1)'
  [ ! -e held-update ]
}

@test "one sentence names the compiler or the CMake that is missing or too old" {
  # check GCC CMAKE: with programs that claim these versions
  check() {
    printf '#!/bin/sh\necho %s\n' "$1" | install /dev/stdin none/c++
    printf '#!/bin/sh\necho cmake version %s\n' "$2" | install /dev/stdin none/cmake
    PATH=$PWD/none:$PATH run "$SOURCE/scripts/toolchain" --check
  }
  unset CXX
  check 16.1.0 4.10.0
  [[ $status == 0 && -z $output ]]
  check 9.5.0 4.4.0
  [[ $status == 1 && ${#lines[@]} == 1 && $output == 'the build lacks GCC 16; '* ]]
  CXX=./missing check 16.1.0 3.25.1
  [[ $status == 1 && ${#lines[@]} == 1 && $output == 'the build lacks GCC 16 and CMake 4.4; '* ]]
}
