#!/usr/bin/env bats
# TLS between NDB's programs and ours, in both directions.
source "$BATS_TEST_DIRNAME/../cli/cluster.bash"

setup() {
  [ -x "${NDB_STOCK:-}/ndb_sign_keys" ] || skip "set NDB_STOCK to the folder of NDB's programs"
  cd "$BATS_TEST_TMPDIR" || return 1
}
teardown() { [ -z "${DIR:-}" ] || stop_cluster; }

@test "NDB's clients use our certificates and servers" {
  ndb-cert init
  ndb-cert node 1 10 --host=127.0.0.1
  ndb-cert client admin --role=operator
  export NDB_TLS_SEARCH_PATH=$PWD/ndb-ca/admin
  REPLICAS=1 MGMD_OPTIONS=--ndb-tls-search-path=ndb-ca start_mgmd 1
  start_node 1 --ndb-tls-search-path=ndb-ca
  stock() { timeout 40 "$NDB_STOCK/$1" --ndb-tls-search-path="$NDB_TLS_SEARCH_PATH" --ndb-mgm-tls=strict "${@:2}"; }
  stock ndb_waiter
  stock ndb_mgm -e 'TLS INFO' | grep admin
  [ "$(stock ndb_config -q nodeid --type=ndbd)" = 1 ]
  run timeout 40 "$NDB_STOCK/ndb_mgm" --connect-retries=1 -e SHOW
  [[ $output != *id=1* ]]
}

@test "our tools use NDB's certificates and server" {
  DIR=$(mktemp -d) PORT=$(free_port)
  export NDB_CONNECTSTRING=127.0.0.1:$PORT
  write_config 1 2 | sed 's/^NodeId=10$/&\nRequireTls=1/' >config.ini
  sign() { "$NDB_STOCK/ndb_sign_keys" --passphrase=secret --CA-search-path="$DIR" --ndb-tls-search-path="$DIR" --to-dir="$DIR" "$@"; }
  sign --create-CA
  for type in mgmd api; do sign --create-key --no-config -t $type --bound-hostname=localhost; done
  "$NDB_STOCK/ndb_mgmd" -f config.ini --configdir="$DIR" --nodaemon --ndb-tls-search-path="$DIR" >log 2>&1 3>&- &
  echo $! >"$DIR/mgmd.started"
  until_true ndb-mgm show -c "localhost:$PORT" --ndb-tls-search-path="$DIR"
  run ndb-mgm show
  [ "$status" -ne 0 ]
}
