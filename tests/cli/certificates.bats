#!/usr/bin/env bats
# What ndb-cert writes can be used: certificates fit into a handshake, and revocation lists have a good signature.

setup() {
  load cluster
  cd "$BATS_TEST_TMPDIR" || return 1
  ndb-cert init
}
teardown() { [ -z "${DIR:-}" ] || stop_cluster; }

@test "a certificate that no server would accept is refused, and the largest one that is issued works" {
  local tables bytes most
  mapfile -t tables < <(seq -f '--read=table_number_%07g' 450)
  run ndb-cert client shop --role=reader "${tables[@]}"
  echo "$output"
  [[ $status -eq 1 && $output == *'name fewer tables'* && ! -e ndb-ca/shop ]]
  read -r bytes most < <(sed 's/.* takes \([0-9]*\) bytes.* at most \([0-9]*\);.*/\1 \2/' <<<"$output")
  # Each table takes 36 bytes, and signatures differ by a few.
  ndb-cert client shop --role=reader "${tables[@]:(bytes - most + 4) / 36 + 1}"
  ndb-cert node 10 --host=127.0.0.1
  export NDB_TLS_SEARCH_PATH=$PWD/ndb-ca/shop
  MGMD_OPTIONS=--ndb-tls-search-path=$PWD/ndb-ca start_mgmd 1 2
}

@test "a node's certificate holds at any address only if you ask for that" {
  ndb-cert init
  run ndb-cert node 10
  [[ $status -eq 2 && $output == *'either --host or --any-host'* ]]
  ndb-cert node 10 --any-host
  ndb-cert client admin --role=operator
  [[ $(ndb-cert list) != *host=* ]]
  export NDB_TLS_SEARCH_PATH=$PWD/ndb-ca/admin
  MGMD_OPTIONS=--ndb-tls-search-path=$PWD/ndb-ca start_mgmd 1 2
  ndb-mgm show
}

@test "init refuses an authority of another name, or one that cannot be read" {
  ndb-cert init --dir=shop --cluster=shop
  [ "$(ndb-cert init --dir=shop --cluster=shop)" = 'nothing to do' ]
  [ "$(ndb-cert init --dir=shop)" = 'nothing to do' ]
  run ndb-cert init --dir=shop --cluster=bank
  [[ $status -eq 1 && $output == *"holds 'shop authority', not 'bank authority'"* ]]
  echo damaged >shop/NDB-Cluster-cert
  run ndb-cert init --dir=shop
  [ "$status" -ne 0 ]
}

@test "a command waits for another one on the same authority" {
  exec 7>>ndb-ca/.lock
  flock 7
  NDB_WAIT_NOTES=1 ndb-cert client late --role=reader 2>notes 3>&- 7>&- &
  until_true test -s notes
  exec 7>&-
  wait $!
  grep 'waiting for another command' notes
}

@test "each holder's copy of the revocation list has a good signature" {
  ndb-cert client keeper --role=reader
  for name in a b c d e f; do
    ndb-cert client $name --role=reader
    ndb-cert revoke $name
    openssl crl -in ndb-ca/keeper/ndb-revoked -CAfile ndb-ca/NDB-Cluster-cert -noout 2>&1 | grep 'verify OK'
  done
}
