#!/usr/bin/env bats
# The engine as on a plain Debian: in a server with Debian's libstdc++, and beside the note that apt leaves for it.
load ../cli/cluster
load engine

setup_file() {
  export NDB_SANDBOX_MARIADB=$BATS_FILE_TMPDIR/plugins LIBSTDCXX
  mkdir "$NDB_SANDBOX_MARIADB"
  ln -s "$BIN"/mariadb/{ha_ndb.so,ndb.cnf,server} "$NDB_SANDBOX_MARIADB"
  LIBSTDCXX=$(realpath "$(dpkg --listfiles "libstdc++6:$(dpkg --print-architecture)" | grep '/libstdc++\.so\.6$')")
  # This computer may prefer the compiler's.
  LD_LIBRARY_PATH=$(dirname "$LIBSTDCXX") start_sql --nodes=1 --sql-servers=1
}
teardown_file() { stop_sql; }
teardown() { :; }

@test "the engine works in a server that has loaded only Debian's libstdc++" {
  maps=/proc/$(head -n 1 "$DIR/box/sql/1.pid")/maps
  grep -q /ha_ndb.so "$maps"
  [ "$(grep -o '/.*/libstdc++.*' "$maps" | sort -u)" = "$LIBSTDCXX" ]
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, x DOUBLE, at TIMESTAMP NULL, note TEXT, FULLTEXT (note)) ENGINE=NDB;
        INSERT INTO t SELECT seq, seq / 4, '2030-01-01' + INTERVAL seq DAY, concat('word', seq % 7) FROM seq_1_to_100;
        ALTER TABLE t ADD KEY (x), LOCK=NONE"
  gives 1 "SELECT sum(x), max(at) FROM t WHERE x <= 1" '2.5 2030-01-05 00:00:00'
  gives 1 "SELECT count(*) FROM t WHERE MATCH (note) AGAINST ('word2')" 15
  fails 1 'INSERT INTO t (id) VALUES (7)' 1062
}

@test "a check warns for as long as the server's update is held back" {
  # shellcheck disable=SC2053 # a pattern
  says() { [[ $(ndb-mgm check) == $1 ]]; }
  until_true says 'OK: *'
  echo 1:99.1-0+deb12u1 >"$NDB_SANDBOX_MARIADB/ha_ndb.held-update"
  until_true says 'WARNING: SQL server 1 * holds back the update to MariaDB 1:99.1-0+deb12u1; run ndb-mariadb-build *'
  run ndb-mgm check
  [ "$status" = 1 ]
  new_database
  gives 1 'CREATE TABLE t ENGINE=NDB SELECT 1 n; SELECT n FROM t' 1
  rm "$NDB_SANDBOX_MARIADB/ha_ndb.held-update"
  until_true says 'OK: *'
}
