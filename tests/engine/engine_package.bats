#!/usr/bin/env bats
# The scripts of the package mariadb-plugin-ndb, on a directory that stands for the root.
load ../cli/cluster

setup() {
  export DPKG_ROOT=$BATS_TEST_TMPDIR
  SOURCE=$BATS_TEST_DIRNAME/../..
  OPTIONS=$DPKG_ROOT/etc/mysql/mariadb.conf.d
  mkdir -p "$OPTIONS" "$DPKG_ROOT"/{data,plugins}
  echo "!includedir $OPTIONS" >"$OPTIONS/../my.cnf"
  sed 's/^#default/default/' "$SOURCE/mariadb/ndb.cnf" >"$OPTIONS/ndb.cnf"
  {
    grep -v '^{' "$SOURCE/ansible/roles/sql_server/templates/ndb_inventory.cnf.j2"
    printf '%s\n' 'max_connections = 77' 'enforce-storage-engine="ndb"' '  skip-ndb-rewriter' 'ndb_durable = ON'
  } >"$OPTIONS/ndb_inventory.cnf"
  cp -r "$OPTIONS" "$DPKG_ROOT/before"
}
teardown() { :; }

script() { sh "$SOURCE/debian/mariadb-plugin-ndb.$1" "$2"; }
start_without_engine() {
  "$BIN/mariadb/server/usr/sbin/mariadbd" --defaults-file="$OPTIONS/../my.cnf" --basedir="$BIN/mariadb/server/usr" \
    --user="$(id -un)" --datadir="$DPKG_ROOT/data" --tmpdir=. --plugin-dir="$DPKG_ROOT/plugins" --innodb-log-file-size=4M \
    --bootstrap <<<"SELECT @@default_storage_engine, @@max_connections INTO OUTFILE '$DPKG_ROOT/settings';"
}

@test "MariaDB starts with its other options after the engine is removed, and a new installation restores all" {
  run start_without_engine
  [[ $status != 0 && $output == *'unknown variable'* ]]
  for action in remove abort-install; do [ -z "$(script postrm "$action" 2>&1)" ]; done
  start_without_engine
  [ "$(cat "$DPKG_ROOT/settings")" = $'InnoDB\t77' ]
  script preinst install
  diff -r "$DPKG_ROOT/before" "$OPTIONS"
}

@test "an upgrade changes no option, and a removal only names those in the operator's own files" {
  script postrm upgrade
  diff -r "$DPKG_ROOT/before" "$OPTIONS"
  echo 'ndb_connections = 2' >"$OPTIONS/own.cnf"
  [[ $(script postrm remove 2>&1) == *'own.cnf:1:ndb_connections = 2' ]]
  grep -x 'ndb_connections = 2' "$OPTIONS/own.cnf"
}

@test "the build reads a private mirror with the options that apt has for it" {
  cd "$BATS_TEST_TMPDIR"
  cp -r "$SOURCE/scripts" .
  mkdir -p mirror/dists/own/main/{binary-all,source} lists/partial none
  touch status mirror/dists/own/main/source/Sources
  cp -r mirror/dists/own/main/binary-{all,"$(dpkg --print-architecture)"}
  for folder in mirror/dists/own/main/binary-*; do
    printf '%s\n' 'Package: mariadb-server-core' 'Version: 99' 'Architecture: all' 'Filename: x.deb' 'Size: 1' >"$folder/Packages"
  done
  echo "deb [lang=none trusted=yes] file:$PWD/mirror own main" >own.list
  printf '%s\n' '# a comment' '' 'Types: deb' "URIs: file:$PWD/mirror" 'Suites: own' 'Components: main' 'Trusted: yes' >own.sources
  export APT_CONFIG=$PWD/apt.conf NDB_CACHE=$PWD/cache
  for list in own.list own.sources; do
    printf "Dir::%s \"$PWD/%s\";\n" State::status status State::lists lists Cache . Etc::sourcelist $list Etc::sourceparts none \
      Etc::parts none >apt.conf
    apt-get -qq -o "APT::Sandbox::User=$(id -un)" update
    run scripts/mariadb 99
    echo "$output"
    [[ $output == *'fetching the headers'* ]]
  done
}
