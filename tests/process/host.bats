#!/usr/bin/env bats
# Hosts that are not as usual: suspended, short of memory, with several addresses, or behind the sandbox of systemd.

setup() {
  load ../cli/cluster
  load live
  export REPLICAS=1 DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3'
}
teardown() { [ -z "${DIR:-}" ] || finish; }

@test "a lease runs out while the host is suspended" {
  DEFAULTS+=$'\nHeartbeatIntervalDbDb=15000' start_mgmd 1
  mkdir "$DIR/shim"
  LD_PRELOAD=$BIN/tests/ndb_shim.so NDB_SHIM=$DIR/shim start_node 1 --initial
  ndb-mgm wait 1 --timeout=60
  ndb-sql -e "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9)); INSERT INTO t VALUES (1, 'before'), (2, 'after')"
  mkfifo "$DIR/statements"
  ndb-sql --format=tsv <"$DIR/statements" >"$DIR/sql.log" 2>&1 3>&- &
  echo $! >"$DIR/sql.started"
  exec 5>"$DIR/statements"
  echo 'SELECT s FROM t WHERE id = 1;' >&5
  logged before "$DIR/sql.log"

  freeze "$(cat "$DIR/mgmd.started")" # nobody renews the lease
  touch "$DIR/shim/resumed"
  echo 'SELECT s FROM t WHERE id = 2;' >&5
  sleep 1 # a slow machine only makes a wrong answer less likely
  [ "$(grep -c after "$DIR/sql.log")" = 0 ]
  kill -CONT "$(cat "$DIR/mgmd.started")"
  logged after "$DIR/sql.log"
}

@test "a DataMemory above the host's memory is reported and bounded, at the start and when it is raised" {
  warns() { ndb-mgm why | grep -q 'node 1: DataMemory is 16384000 MiB, but its host or cgroup has only'; }
  is_bounded() { ndb-mgm metrics | awk '/^ndb_node_memory_limit_bytes/ { n = $2 } END { exit !(n > 32 * 2^20 && n < 16000 * 2^30) }'; }
  MEMORY=16000G start_mgmd 1
  start_node 1 --initial
  until_true warns
  until_true is_bounded
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'
  ndb-config set DataMemory=32M --accept-warnings
  until_true ndb-mgm check
  ndb-config set --live DataMemory=16000G
  until_true warns
  until_true is_bounded
  logged 'WARNING .*DataMemory is 16384000 MiB' "$DIR/node1.log"
}

@test "servers and clients call from the bind-address of their connect string" {
  start_mgmd 1
  start_node 1 --initial -c "bind-address=127.0.0.2,$NDB_CONNECTSTRING"
  ndb-mgm wait 1 --timeout=60
  calls() { ss -Htn state established "src $1 and dport = :$2" | grep -q .; }
  calls 127.0.0.2 "$PORT"
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  local port
  port=$(ss -Hltnp | sed -n "s/.*127.0.0.1:\([0-9]*\) .*pid=$(cat "$DIR/node1.started"),.*/\1/p")
  mkfifo "$DIR/statements" "$DIR/rows"
  ndb-sql -c "$NDB_CONNECTSTRING,bind-address=127.0.0.3" <"$DIR/statements" >"$DIR/sql.log" 2>&1 3>&- &
  echo $! >"$DIR/sql.started"
  ndb-import -c "bind-address=127.0.0.4,$NDB_CONNECTSTRING" --table=t <"$DIR/rows" >"$DIR/import.log" 2>&1 3>&- &
  echo $! >"$DIR/import.started"
  exec 5>"$DIR/statements" 6>"$DIR/rows"
  echo 'SELECT * FROM t;' >&5
  seq 20000 >&6
  until_true calls 127.0.0.3 "$port"
  until_true calls 127.0.0.4 "$port"
  run ndb-mgm show -c "bind-address=192.0.2.1,$NDB_CONNECTSTRING"
  [[ $status -ne 0 && $output == *"'192.0.2.1' is not an address of this computer"* ]]
}

# In a network namespace, where all calls to 10.9.0.1 leave from that address unless they are bound to another.
second_address() {
  set -e
  ip link set lo up
  for n in 1 12 13; do ip address add "10.9.0.$n/32" dev lo; done
  ndb-mgmd -f config.ini --nodaemon --ndb-tls-search-path=ndb-ca >mgmd.log 2>&1 &
  echo $! >mgmd.started
  ndb-node --ndb-nodeid=1 --nodaemon --ndb-tls-search-path=ndb-ca >node1.log 2>&1 &
  echo $! >node1.started
  export NDB_TLS_SEARCH_PATH=ndb-ca/person
  until_true has_generation
  ndb-mgm wait 1 --timeout=60
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'
}

@test "with TLS, a node and a client on second addresses of their host are accepted" {
  unshare -rn true || skip "it cannot make a network namespace"
  DIR=$(mktemp -d) PORT=1186
  cd "$DIR"
  write_config 1 | sed '0,/127.0.0.1/s//10.9.0.1/; s/127.0.0.1/10.9.0.12/' >config.ini
  ndb-cert init
  ndb-cert node 10 --host=10.9.0.1
  ndb-cert node 1 --host=10.9.0.12
  ndb-cert client person --role=operator --host=10.9.0.13
  export -f second_address until_true has_generation
  NDB_CONNECTSTRING=10.9.0.1 unshare -rn bash -c second_address 3>&-
}

# sandboxed DIRECTORY COMMAND..: with an empty, read-only file system there, as the units have it.
sandboxed() {
  # shellcheck disable=SC2016
  NDB_UNIT=ndb-test.service unshare -rm bash -c 'exec 7<"$(command -v "$2")"; mount -t tmpfs -o ro ndb "$1" && exec /proc/self/fd/7 "${@:3}"' - "$@"
}

@test "a server says when its systemd unit keeps it from its directory" {
  unshare -rm true || skip "it cannot make a mount namespace"
  for unit in "$BATS_TEST_DIRNAME"/../../debian/ndb-server.ndb-{mgmd,node@}.service; do
    [ "$(grep -cxE 'Environment=NDB_UNIT=%n|ProtectHome=tmpfs' "$unit")" = 2 ]
  done
  start_mgmd 1
  run sandboxed /usr/local ndb-node --ndb-nodeid=1 --datadir=/usr/local
  echo "$output"
  [[ $status -eq 1 && $output == *"'systemctl edit ndb-test.service' and add ReadWritePaths=/usr/local "* ]]
  ln -s /home/db "$DIR/link"
  run sandboxed /home ndb-node --ndb-nodeid=1 --datadir="$DIR/link"
  echo "$output"
  [[ $status -eq 1 && $output == *'unit hides it'*'BindPaths=/home/db '* ]]
  run sandboxed /home ndb-mgmd -f "$DIR/config.ini" --configdir=/home/db
  [[ $status -eq 1 && $output == *'BindPaths=/home/db '* ]]
  run sandboxed /home ndb-node --ndb-nodeid=1 --datadir="$DIR/none"
  [[ $status -eq 1 && $output == *'does not exist; create it'* ]]
}
