#!/usr/bin/env bats
# Certificates of a minute renew themselves. The time of day stands still for all programs until a test moves it, so the speed of
# the machine does not matter. The tests follow each other. Server 11 gets the authority's key, and no connect string names it.
load cluster

# Only our programs see the date. On a busy machine a handshake may take longer than a tool waits; then it runs again.
dated() {
  local output status end=$((SECONDS + 300))
  while true; do
    status=0
    output=$(LD_PRELOAD=$BIN/tests/ndb_shim.so command "$@" 2>&1) || status=$?
    ((status != 0 && SECONDS < end)) && grep -qE 'error (1011|9023)|no management server answers|closed the connection|in time' <<<"$output" || break
    if grep -qE 'no TLS|revoked' <<<"$output"; then break; fi
    sleep 0.1
  done
  echo "$output"
  return "$status"
}
ndb-cert() { dated ndb-cert "$@"; }
ndb-mgm() { dated ndb-mgm "$@"; }
ndb-sql() { dated ndb-sql --wait "$@"; }
node() { LD_PRELOAD=$BIN/tests/ndb_shim.so start_node "$1" --ndb-tls-search-path="$HOSTS/servers"; }
manager() {
  LD_PRELOAD=$BIN/tests/ndb_shim.so ndb-mgmd -f "$DIR/config.ini" --ndb-nodeid="$1" --configdir="$DIR" --nodaemon \
    --ndb-tls-search-path="$HOSTS/servers" >>"$DIR/mgmd$1.log" 2>&1 3>&- &
  echo $! >"$DIR/mgmd$1.started"
}

now() { stat -c %Y "$NDB_SHIM/date"; }
pass() { touch -d "@$(($(now) + $1))" "$NDB_SHIM/date"; }
cert() { ndb-cert "$@" --dir="$CA"; }
issue() { cert client "$@" --lifetime=1m && cp -a "$CA/$1" "$HOSTS"; }
as() { NDB_TLS_SEARCH_PATH=$HOSTS/$1 "${@:2}"; }
field() { openssl x509 -in "$1" -noout "${@:2}"; }
expiry() { date -d "$(field "$1" -enddate | cut -d= -f2)" +%s; }
findings() { ndb-mgm check "$@" 2>&1 | grep -iE 'certificate|authority' | grep -v 'no TLS with' || true; }
warns() { findings "${@:2}" | grep -E "$1"; }
is_quiet() { [ -z "$(findings "$@")" ]; }
refused() {
  run "${@:2}"
  echo "${*:2}: $status $output"
  [[ $status -ne 0 && $output == *"$1"* ]]
}
# Each running server says that its certificate has so many seconds left.
servers_have() {
  ndb-mgm show --format=json |
    jq -e --argjson seconds "$1" '[.certificates[] | select(.name | startswith("node-")) | .seconds_left >= $seconds] == [true, true, true, true]'
}
servers_are_renewed() { servers_have 59; }
renew_all() { until_true ndb-cert refresh --now "$HOSTS"/{servers,shop,ann} && until_true servers_are_renewed; }

setup_file() {
  export DIR PORT OTHER NDB_CONNECTSTRING PATIENCE=120
  DIR=$(mktemp -d) PORT=$(free_port) OTHER=$(free_port)
  NDB_CONNECTSTRING=127.0.0.1:$PORT
  export CA=$DIR/ca HOSTS=$DIR/hosts NDB_SHIM=$DIR/shim NDB_TLS_SEARCH_PATH=$DIR/hosts/admin
  export KEY=$HOSTS/servers/node-11/NDB-Cluster-private-key
  mkdir -p "$NDB_SHIM" "$HOSTS/servers"
  touch -d "@$(date +%s)" "$NDB_SHIM/date"
  cert init --days=100
  cert node 1 2 10 11 --host=127.0.0.1 --lifetime=1m
  cert client admin --role=operator
  cp -a "$CA"/node-* "$HOSTS/servers"
  cp -a "$CA/admin" "$HOSTS"
  issue shop --role=application --write='shop_*' --read=prices --host=127.0.0.1
  issue ann --role=operator
  EXTRA=$(printf '[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$OTHER" "$DIR") \
    DEFAULTS=$'RequireTls=1\nHeartbeatIntervalDbDb=5000\nFragmentLogFileSize=4M\nNoOfFragmentLogFiles=4' write_config 1 2 >"$DIR/config.ini"
  manager 10
  manager 11
  until_true ndb-mgm show
  node 1
  node 2
  await_sync
  ndb-sql -e 'CREATE TABLE IF NOT EXISTS shop_a (id INT PRIMARY KEY); CREATE TABLE IF NOT EXISTS salaries (id INT PRIMARY KEY)'
}
teardown_file() { stop_cluster; }

@test "while no server has the authority's key, nothing is renewed, and check says what is due" {
  [ "$(ndb-cert refresh "$HOSTS"/*)" = 'nothing to do' ]
  refused 'found no certificate' ndb-cert refresh "$DIR/nowhere"
  pass 31
  before=$(tree_state "$HOSTS")
  refused "can use the authority's key" ndb-cert refresh "$HOSTS"/*
  [ "$(tree_state "$HOSTS")" = "$before" ]
  for name in node-{1,2,10,11} shop; do until_true warns "'$name' expires within 1 minute"; done
  ndb-mgm check | grep "no running management server can use the authority's key"
}

@test "check names a key that is of no use, unless it has a passphrase as NDB's keys have" {
  (umask 077 && openssl pkey -in "$CA/NDB-Cluster-private-key" -aes128 -passout pass:secret -out "$KEY")
  refused 'no management server that answers' ndb-cert refresh "$HOSTS/shop"
  [[ $(findings -c "127.0.0.1:$OTHER") != *'cannot renew'* ]]
  cp "$HOSTS/shop/ndb-api-private-key" "$KEY"
  until_true warns "server 11 cannot renew.*not the key of this server's authority"
  refused 'not the key of' ndb-cert refresh "$HOSTS/shop"
  install -m 644 "$CA/NDB-Cluster-private-key" "$KEY"
  until_true warns 'server 11 cannot renew.*every user can read'
}

@test "with the key, all holders outlive their first certificates, with the same rights and without a restart" {
  chmod 600 "$KEY"
  keys=$(cksum "$HOSTS"/{*,servers/*}/ndb-*-key 2>/dev/null || true)
  for round in 1 2 3; do
    ndb-cert refresh "$HOSTS"/*
    [ "$(expiry "$HOSTS/shop/ndb-api-cert")" -eq $(($(now) + 60)) ]
    [ "$(ndb-cert refresh "$HOSTS"/*)" = 'nothing to do' ]
    until_true servers_are_renewed
    pass 40
    until_true is_quiet
    until_true is_quiet -c "127.0.0.1:$OTHER"
    as shop ndb-sql -e "REPLACE INTO shop_a VALUES ($round)"
    as ann ndb-sql -e "REPLACE INTO salaries VALUES ($round)"
  done
  refused "'read'" as shop ndb-sql -e 'SELECT * FROM salaries'
  refused expired ndb-mgm show --ndb-tls-search-path="$CA/shop"
  for file in shop/ndb-api-cert:shop/ndb-api-cert node-1/ndb-node-cert:servers/node-1/ndb-node-cert; do
    same=(-text -certopt 'no_serial,no_validity,no_sigdump')
    diff <(field "$CA/${file%:*}" "${same[@]}") <(field "$HOSTS/${file#*:}" "${same[@]}")
    openssl verify -x509_strict -attime "$(now)" -CAfile "$CA/NDB-Cluster-cert" "$HOSTS/${file#*:}"
  done
  [ "$(cksum "$HOSTS"/{*,servers/*}/ndb-*-key 2>/dev/null || true)" = "$keys" ]
  ndb-mgm audit -c "127.0.0.1:$OTHER" | grep 'shop .*renew certificate'
}

@test "a server that was down starts with its successor" {
  end_and_wait "$DIR/node2.started"
  ndb-cert refresh "$HOSTS"/*
  until_true servers_are_renewed
  pass 31
  node 2
  await_sync
}

@test "check names a holder that does not renew, and an expired one gets no successor" {
  renew_all
  issue idle --role=monitor
  as idle ndb-mgm show
  pass 46
  renew_all
  until_true warns "'idle' expires"
  ndb-mgm check | grep "run 'ndb-cert refresh' on its host"
  pass 14
  refused 'it has expired' ndb-cert refresh "$HOSTS"/{idle,shop} --now
  [ "$(expiry "$HOSTS/shop/ndb-api-cert")" -eq $(($(now) + 60)) ]
  renew_all
}

@test "a certificate from another tool gets successors, and that tool's list of revocations reaches them" {
  mkdir "$HOSTS/report" && cd "$HOSTS/report"
  cp "$CA/NDB-Cluster-cert" .
  openssl() { dated openssl "$@"; }
  openssl req -x509 -newkey ed25519 -nodes -subj /CN=report/OU=role=reader/OU=read=shop_a -days 1 -CA NDB-Cluster-cert \
    -CAkey "$CA/NDB-Cluster-private-key" -keyout ndb-api-private-key -out first
  cp first ndb-api-cert
  for round in 1 2; do ndb-cert refresh --now .; done
  as report ndb-sql -e 'SELECT * FROM shop_a'
  refused "'read'" as report ndb-sql -e 'SELECT * FROM salaries'
  printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=1\n' >own.cnf
  touch index
  own=(ca -config own.cnf -cert NDB-Cluster-cert -keyfile "$CA/NDB-Cluster-private-key")
  openssl "${own[@]}" -revoke first
  openssl "${own[@]}" -gencrl -out "$HOSTS/servers/node-10/ndb-revoked"
  until_true refused revoked as report ndb-mgm show
}

@test "a refresh that is killed at any write leaves files that work" {
  trace() { strace -f -o /dev/null -E LD_PRELOAD="$BIN/tests/ndb_shim.so" "$@"; }
  trace true || skip "strace cannot run here"
  issue frail --role=reader
  for call in write:when=1 fsync:when=1 /^rename fsync:when=2 /chown /chmod; do
    run trace -e "inject=$call:signal=KILL" ndb-cert refresh --now "$HOSTS/frail"
    [ "$status" -ne 0 ]
    as frail ndb-sql -e 'SELECT * FROM shop_a'
  done
  ndb-cert refresh --now "$HOSTS/frail"
}

@test "root renews as the owner of a directory, and keeps the owner and the mode of the file" {
  [ "$UID" -eq 0 ] && chown 65534 "$BATS_TEST_TMPDIR" || skip "this needs root and a second user"
  chmod o+x "$DIR"
  for name in own lent linked; do issue $name --role=monitor; done
  chown -R 65534:65534 "$HOSTS"/{own,lent/*,linked}
  chmod 640 "$HOSTS"/{own,lent}/ndb-api-cert
  pass 1
  ndb-cert refresh --now "$HOSTS"/{own,lent}
  for name in own lent; do
    [ "$(stat -c '%u %a' "$HOSTS/$name/ndb-api-cert") $(expiry "$HOSTS/$name/ndb-api-cert")" = "65534 640 $(($(now) + 60))" ]
  done
  ln -sf "$HOSTS"/admin/ndb-api-* "$HOSTS/linked"
  refused 'Permission denied' ndb-cert refresh --now "$HOSTS/linked"
  chmod 777 "$HOSTS/lent"
  refused 'others may write' ndb-cert refresh --now "$HOSTS/lent"
}

@test "the script of the package's timer finds the directories that it is told, also by MariaDB" {
  cd "$BATS_TEST_TMPDIR"
  printf '#!/bin/sh\necho --loose-ndb-connectstring=db1; echo --ndb_tls_search_path=%s\n' "$HOSTS/shop" >my_print_defaults
  # shellcheck disable=SC2016
  printf '#!/bin/sh\necho "$NDB_CONNECTSTRING $*"\n' >ndb-cert
  chmod +x my_print_defaults ndb-cert
  unset NDB_TLS_SEARCH_PATH
  PATH=$PWD:$PATH NDB_CERT_DIRECTORIES=$HOSTS/servers:$PWD "$BATS_TEST_DIRNAME/../../debian/refresh-certificates" >calls
  grep "^$NDB_CONNECTSTRING refresh --.* $HOSTS/servers\$" calls
  grep -x "db1 refresh -- $HOSTS/shop" calls
}

@test "a container renews its certificate for as long as its program runs" {
  issue boxed --role=monitor
  pass 31
  renew_all
  # shellcheck disable=SC2016
  LD_PRELOAD=$BIN/tests/ndb_shim.so as boxed bash -euc 'echo $$ >"$DIR/box.started"; . "$0"; keep_certificates; exec sleep 600' \
    "$BATS_TEST_DIRNAME/../../container/certificates.bash" >"$DIR/box.log" 2>&1 3>&- &
  is_renewed() { [ "$(expiry "$HOSTS/boxed/ndb-api-cert")" -eq $(($(now) + 60)) ]; }
  until_true is_renewed
  pass 31
  until_true is_renewed
  grep 'renewed boxed' "$DIR/box.log"
  renew_all
  end_ours TERM "$DIR/box.started"
  has_ended() { ! grep -qsa "NDB_TLS_SEARCH_PATH=$HOSTS/boxed" /proc/[0-9]*/environ; }
  until_true has_ended
}

@test "revoking an expired certificate revokes its successors, also one that was made after the revocation" {
  cert revoke shop
  [ "$(openssl crl -in "$CA/ndb-revoked" -noout -text | grep -c 'Serial Number')" -eq 1 ]
  ndb-cert refresh --now "$HOSTS/shop"
  cp "$CA/ndb-revoked" "$HOSTS/servers"
  until_true refused revoked as shop ndb-mgm show
  until_true refused revoked as shop ndb-mgm show -c "127.0.0.1:$OTHER"
  refused revoked ndb-cert refresh --now "$HOSTS/shop"
  rm -r "$CA/shop"
  issue shop --role=reader
  renew_all
  as shop ndb-sql -e 'SELECT * FROM salaries'
}

@test "check forgets the certificates that were revoked, and no others" {
  warns "'frail' has expired"
  for name in idle frail own lent linked boxed; do cert revoke $name; done
  cp "$CA/ndb-revoked" "$HOSTS/servers"
  until_true is_quiet || { findings && false; }
}

@test "while the server with the key is down, check says what is due" {
  end_and_wait "$DIR/mgmd11.started"
  until_true warns "'node-1' expires"
  until_true refused "can use the authority's key" ndb-cert refresh --now "$HOSTS/shop"
  manager 11
  renew_all
}

@test "check warns of the end of the authority, which no successor outlasts" {
  cert renew node-{1,2,10,11} --days=100
  for id in 1 2 10 11; do mv "$CA/node-$id/ndb-node-cert" "$HOSTS/servers/node-$id"; done
  until_true servers_have $((90 * 86400))
  until_true is_quiet
  pass $((41 * 86400))
  until_true warns "authority 'ndb authority' expires within 59 days"
  refused 'as long as its authority' ndb-cert refresh --now
  ndb-mgm metrics | grep '^ndb_certificate_left_seconds{name="ndb authority"}'
}
