#!/usr/bin/env bats
# I12: certificates, roles, and encryption at rest, on one cluster.
load cluster.bash

intruder() { python3 -B "$BATS_TEST_DIRNAME/intruder.py" "$@"; }
cert() { ndb-cert "$@" --dir="$CA"; }
as() { NDB_TLS_SEARCH_PATH=$CA/$1 "${@:2}"; }
node() { start_node "$@" --port-file="$DIR/node$1.port" --ndb-tls-search-path="$CA" --filesystem-password-file="$PASSWORD"; }
value() { ndb-sql --format=tsv -e "$1" | tail -n 1; }
# refused WORDS COMMAND..
refused() {
  run "${@:2}"
  echo "${*:2}: $status $output"
  [[ $status -ne 0 && $status -ne 124 && $output == *"$1"* ]]
}
every_port() {
  local place
  for place in "text $PORT" "frames $NODE_PORT" "web $WEB_PORT"; do
    # shellcheck disable=SC2086
    [ "$(intruder enter $place "$2")" = "$1" ] || { echo "$2 is not $1 at $place"; return 1; }
  done
}

setup_file() {
  export CA=$BATS_FILE_TMPDIR/ca PASSWORD=$BATS_FILE_TMPDIR/password WEB_PORT MGMD_OPTIONS
  export NDB_TLS_SEARCH_PATH=$CA/operator
  echo 'first password' >"$PASSWORD"
  cert init
  cert node 1 2 10 --host=127.0.0.1
  for role in operator reader monitor; do cert client $role --role=$role; done
  cert client application --role=application --write='shop_*' --schema='shop_*' --read=prices
  WEB_PORT=$(free_port)
  MGMD_OPTIONS="--ndb-tls-search-path=$CA --filesystem-password-file=$PASSWORD --metrics-address=127.0.0.1:$WEB_PORT"
  DEFAULTS=$'RequireTls=1\nHeartbeatIntervalDbDb=1500\nEncryptedFileSystem=1\nMaxNoOfExecutionThreads=2\nFragmentLogFileSize=4M\nNoOfFragmentLogFiles=4' start_mgmd 1 2
  node 1
  node 2
  await_sync
  ndb-sql -e "CREATE TABLE salaries (id INT PRIMARY KEY, v VARCHAR(200), INDEX i (v)); CREATE TABLE prices (id INT PRIMARY KEY);
    INSERT INTO salaries VALUES (0, 'confidential')"
}
teardown_file() { stop_cluster; }
setup() {
  NODE_PORT=$(cat "$DIR/node1.port") # only root can see the sockets of a process that forbids core files
}

@test "ndb-cert can be repeated, and keeps keys to their owner" {
  for words in init 'node 1 --host=127.0.0.1' 'client reader --role=reader' renew; do
    # shellcheck disable=SC2086
    [ "$(cert $words)" = 'nothing to do' ]
  done
  [ "$(find "$CA" -name '*-key' -printf '%m\n' | sort -u)" = 600 ]
  cert list | grep 'application  *valid.*write=shop_'
  refused 'a name has' cert client ../x --role=reader
  refused 'no meaning' cert client x --role=reader --write=t
}

@test "hashes of passwords need a right of their own, and a feed prints them only on request" {
  ndb-sql -e "CREATE DATABASE mysql; CREATE TABLE mysql.ndb_accounts (id INT PRIMARY KEY, state TEXT);
    INSERT INTO mysql.ndb_accounts VALUES (1, 'hashed'), (2, replace(hex(zeroblob(9000)), '00', 'hashed'))"
  cert client auditor --role=reader --read='*' --read=mysql.ndb_accounts
  refused "right 'read'" as reader ndb-sql -e 'SELECT id FROM mysql.ndb_accounts'
  as auditor ndb-sql -e 'SELECT id FROM mysql.ndb_accounts'
  for option in --definitions --table=mysql.ndb_accounts; do
    [[ $(as auditor ndb-changes $option) == *hashed* ]]
    run as reader ndb-changes $option
    [[ $status -eq 0 && $output == *'left out'* && $output != *hashed* ]]
  done
  run ndb-changes
  [[ $output == *confidential* && $output == *'left out'* && $output != *hashed* && $output != *686173686564* ]]
  ndb-sql -e 'DROP TABLE mysql.ndb_accounts; DROP DATABASE mysql'
  ndb-sql -e "CREATE TABLE large (id INT PRIMARY KEY, b LONGBLOB); INSERT INTO large VALUES (1, randomblob(3000000))"
  for holder in reader auditor; do as $holder ndb-changes --table=large | grep '"insert"' >"$DIR/$holder.json"; done
  cmp "$DIR"/{reader,auditor}.json
  [ "$(wc -c <"$DIR/reader.json")" -gt 3000000 ]
  ndb-sql -e 'DROP TABLE large'
}

@test "every port refuses no, expired, foreign, revoked and wrong-host certificates" {
  cert client thief --role=operator
  every_port served "$CA/thief"
  [ "$(intruder enter transporter "$PORT" "$CA/thief")" = refused ]
  cert revoke thief
  until_true every_port refused "$CA/thief"
  cert client old --role=operator --days=0
  cert client far --role=operator --host=192.0.2.1
  ndb-cert init --dir="$DIR/other"
  ndb-cert client foreign --role=operator --dir="$DIR/other"
  for holder in - none "$CA/old" "$CA/far" "$DIR/other/foreign"; do every_port refused "$holder"; done
  refused revoked as thief ndb-mgm show
  refused expired as old ndb-sql -e 'SELECT 1'
  refused certificate as none ndb-mgm show
  rm "$CA"/node-*/ndb-revoked
  mv "$CA/ndb-revoked" "$DIR/revoked"
  until_true grep -q 'ndb-revoked. is missing' "$DIR/node1.log"
  every_port refused "$CA/thief"
  cp "$DIR/revoked" "$CA/ndb-revoked"
  cert revoke old
  cp "$CA/ndb-revoked" "$DIR/revoked"
  ndb-cert revoke foreign --dir="$DIR/other"
  for folder in "$CA" "$CA"/node-*; do cp "$DIR/other/ndb-revoked" "$folder"; done
  until_true grep -q 'ndb-revoked. lacks certificates' "$DIR/node1.log"
  every_port refused "$CA/thief"
  cp "$DIR/revoked" "$CA/ndb-revoked"
  cert client late --role=operator
  cert revoke late
  for folder in "$CA"/node-*; do cat "$DIR/other/ndb-revoked" "$CA/ndb-revoked" >"$folder/ndb-revoked"; done
  until_true every_port refused "$CA/late"
  # One list in the search path serves all servers of a host.
  cert client last --role=operator
  cp -a "$CA" "$DIR/authority"
  ndb-cert revoke last --dir="$DIR/authority"
  cp "$DIR/authority/ndb-revoked" "$CA"
  until_true every_port refused "$CA/last"
}

@test "a certificate that openssl has made works with a role, and not without" {
  for unit in role=reader sales; do
    mkdir "$DIR/$unit"
    openssl req -x509 -newkey ed25519 -nodes -subj "/CN=report/OU=$unit/OU=read=prices" -days 90 -CA "$CA/NDB-Cluster-cert" \
      -CAkey "$CA/NDB-Cluster-private-key" -keyout "$DIR/$unit/ndb-api-private-key" -out "$DIR/$unit/ndb-api-cert"
    cp "$CA/NDB-Cluster-cert" "$DIR/$unit"
  done
  ndb-sql --ndb-tls-search-path="$DIR/role=reader" -e 'SELECT * FROM prices'
  every_port refused "$DIR/sales"
}

@test "rights by table hold for keys, scans, ranges, feeds and the schema" {
  as application ndb-sql -e "CREATE TABLE shop_a (id INT PRIMARY KEY AUTO_INCREMENT, u INT UNIQUE, t TEXT);
    INSERT INTO shop_a (u, t) VALUES (1, hex(zeroblob(50000))); ALTER TABLE shop_a MODIFY u BIGINT; SELECT * FROM prices"
  for query in 'SELECT * FROM salaries'{,' WHERE id = 0'," WHERE v > 'a' ORDER BY v LIMIT 1"} 'SELECT count(*) FROM salaries'; do
    as reader ndb-sql -e "$query"
    for who in application monitor; do refused "'read'" as $who ndb-sql -e "$query"; done
    as reader ndb-sql -e "START TRANSACTION READ ONLY; $query; COMMIT"
    for who in application monitor; do refused "'read'" as $who ndb-sql -e "START TRANSACTION READ ONLY; $query"; done
  done
  for who in application reader; do
    refused "'write'" as $who ndb-sql -e 'INSERT INTO prices VALUES (1)'
    for statement in 'DROP TABLE prices' 'TRUNCATE TABLE prices' 'ALTER TABLE shop_a RENAME TO b' \
      'CREATE TABLE shop_b (id INT PRIMARY KEY REFERENCES salaries (id))'; do
      refused "'schema'" as $who ndb-sql -e "$statement"
    done
    refused "'operate'" as $who ndb-mgm stop 1
  done
  as reader ndb-changes --from=now
  refused "'read'" as application timeout 20 ndb-changes --from=now
  as monitor ndb-mgm show
  as monitor ndb-mgm report memory
  ndb-mgm audit | grep 'application .*create table.*shop_a'
}

@test "no message of a client harms a server" {
  for who in monitor reader application; do
    intruder messages frames "$NODE_PORT" "$CA/$who"
    intruder operations "$NODE_PORT" "$CA/$who"
  done
  every_port served "$CA/operator"
  [ "$(grep -c 'turned away' "$DIR/node1.log")" = 0 ]
  [ "$(value 'SELECT v FROM salaries')" = confidential ]
}

@test "a client neither splits the epochs, nor hoards memory, nor fills the audit file" {
  ndb-sql -e 'CREATE TABLE turns (id INT PRIMARY KEY, n INT); INSERT INTO turns VALUES (0, 0)'
  intruder leap "$NODE_PORT" "$CA/monitor"
  seq 20 | sed 's/.*/BEGIN; INSERT INTO turns VALUES (&, 0); UPDATE turns SET n = & WHERE id = 0; COMMIT;/' | ndb-sql
  ndb-changes --table=turns | jq -e -s '[.[] | select(.key.id == 0).row.n] == [range(21)]'
  [ "$(intruder hoard "$NODE_PORT" "$CA/application" 8 63000000)" -eq 0 ]
  [ "$(intruder hoard "$NODE_PORT" "$CA/monitor" 400 1000000)" -le 300 ]
  cert client pest --role=monitor
  began=$SECONDS
  for _ in $(seq 130); do refused 'lacks the right' as pest ndb-nodegroup drop 0; done
  minutes=$(((SECONDS - began + 1) / 60 + 2)) # that the refusals may have touched; each admits 60 records
  records=$(grep -c '"who":"pest"' "$DIR/ndb_10_audit.log")
  ((records >= 60 && records <= 60 * minutes))
  refused printf ndb-sql -e "ALTER TABLE turns ADD CHECK (printf('%.*c', n, 'x') != '')"
}

@test "a client neither keeps a server busy with one send, nor forges the audit" {
  [ "$(intruder flood frames "$NODE_PORT" "$CA/monitor")" = closed ]
  [ "$(intruder flood text "$PORT" "$CA/monitor")" = closed ]
  python3 -c 'print([{}] * 250_000)' | intruder create "$PORT" "$CA/application" | grep result
  jq -n '{name: "shop_x\nforged\u001b[8m", columns: [{name: "a", type: "int"}], primary_key: ["a"]}' |
    intruder create "$PORT" "$CA/application"
  ndb-mgm audit | grep -F 'shop_x?forged?[8m'
  intruder ranges "$PORT" "$CA/operator" | grep 'invalid nodes' # a monitor may not send so much
  cert client sneak --role=application --schema='shop_*'
  ndb-sql -e 'CREATE TABLE shop_gone (id INT PRIMARY KEY)'
  intruder sneak "$PORT" "$CA/sneak" shop_gone
  until_true grep -q '"who":"sneak".*drop table' "$DIR/ndb_10_audit.log"
}

# tests/unit/mgmt/mgmt_turns_test.cc checks the order of the answers, in virtual time.
@test "a monitor's costly requests do not hold up an operator" {
  seq 60 | sed 's/.*/CREATE TABLE many& (id INT PRIMARY KEY);/' | ndb-sql
  python3 -B "$BATS_TEST_DIRNAME/intruder.py" nag "$PORT" "$CA/monitor" >"$DIR/nag.out" 3>&- &
  echo $! >"$DIR/nag.started"
  PATIENCE=120 until_true grep -q nagging "$DIR/nag.out"
  for _ in 1 2 3 4 5; do ndb-mgm show; done
  kill "$(cat "$DIR/nag.started")" # fails unless it has nagged all the time
}

@test "expiry is announced, and renewal needs no restart" {
  announced() { ndb-mgm show 2>&1 | grep -q "node-1.* expires"; }
  silent() { ! announced; }
  cert renew node-1 --within=400 --days=5
  until_true announced
  ndb-mgm metrics | grep 'ndb_certificate_left_seconds.*node-1.* 43[0-9]\{4\}'
  until_true grep -q 'node-1.* expires' "$DIR"/*.log
  cert renew
  until_true silent
}

@test "check names the certificate of every server, and forgets that of one that has left" {
  warns_of() { [[ $(ndb-mgm check) == *"$1"* ]]; }
  forgets() { [[ $(ndb-mgm check) != *"$1"* ]]; }
  has_joined() { ndb-mgm show --format=json | jq -e '.nodes[] | select(.id == 11) | .connected'; }
  ndb-config --print-config-ini >"$DIR/before.ini"
  mkdir "$DIR/second"
  printf '[ndb_mgmd]\nNodeId=11\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$(free_port)" "$DIR/second" |
    cat "$DIR/before.ini" - | ndb-config apply --accept-warnings -
  cert node 11 --host=127.0.0.1 --days=2
  ndb-mgmd --ndb-nodeid=11 --configdir="$DIR/second" --ndb-tls-search-path="$CA" --filesystem-password-file="$PASSWORD" \
    --nodaemon >>"$DIR/second.log" 2>&1 3>&- &
  echo $! >"$DIR/second.started"
  until_true warns_of node-11
  until_true has_joined # or the plan would not stop it
  ndb-converge --allow-shrink "$DIR/before.ini"
  until_true forgets node-11
  cert renew
}

@test "renew does not pass over the end of the authority" {
  cd "$BATS_TEST_TMPDIR"
  ndb-cert init --days=20
  ndb-cert client shop --role=reader
  run ndb-cert renew
  [[ $status -eq 3 && $output == *'authority itself ends'* && $output != *renewed* ]]
  run ndb-cert client shop --role=reader --host=10.0.0.1
  [[ $status -eq 1 && $output == *'other hosts'* ]]
}

@test "operators and applications are served during a siege, and memory stays bounded" {
  resident() { awk '/^VmRSS/ { kb += $2 } END { print kb }' "/proc/$(cat "$DIR/mgmd.started")/status" "/proc/$(cat "$DIR/node1.started")/status"; }
  before=$(resident)
  python3 -B "$BATS_TEST_DIRNAME/intruder.py" siege "$CA/monitor" "$PORT" "$NODE_PORT" >"$DIR/held" 3>&- &
  echo $! >"$DIR/siege.started"
  until_true test -s "$DIR/held"
  # A tool gives up its connection after a fixed time, which a busy machine can exceed. The siege has to outlast the answers.
  served() { ndb-mgm show >/dev/null && [ "$(value 'SELECT v FROM salaries')" = confidential ]; }
  for _ in 1 2 3 4 5; do PATIENCE=120 until_true served; done
  kill -0 "$(cat "$DIR/siege.started")"
  echo "$(cat "$DIR/held") connections, $(($(resident) - before)) kB"
  [ $(($(resident) - before)) -lt 200000 ] || [ -n "${TSAN_OPTIONS:-}" ] # sanitizers multiply it
  end_ours TERM "$DIR/siege.started"
}

@test "a running node refuses the certificate of another node, or of another authority" {
  ndb-cert init --dir="$DIR/alien"
  ndb-cert node 1 --host=127.0.0.1 --dir="$DIR/alien"
  cp -a "$CA/node-1" "$DIR/right"
  cp "$CA"/node-2/* "$CA/node-1"
  until_true grep -q 'is not one for node 1' "$DIR/node1.log"
  [ "$(value 'SELECT count(*) FROM salaries')" -gt 0 ]
  cp "$DIR"/alien/node-1/* "$CA/node-1"
  until_true grep -q "are not both this cluster's" "$DIR/node1.log"
  [ "$(value 'SELECT count(*) FROM salaries')" -gt 0 ]

  read_again() { [ "$(grep -c 'has read its certificates again' "$DIR/node1.log")" -gt "$1" ]; }
  cat "$DIR"/{right,alien}/NDB-Cluster-cert >"$DIR/both"
  for step in "$DIR/right" "$DIR/alien/node-1" "$DIR/right"; do  # with both authorities trusted, it takes either
    before=$(grep -c 'has read its certificates again' "$DIR/node1.log" || true)
    cp "$step"/ndb-node-* "$DIR/right/ndb-revoked" "$CA/node-1"
    cp "$DIR/both" "$CA/node-1/NDB-Cluster-cert"
    until_true read_again "$before"
  done
  cp "$DIR"/right/* "$CA/node-1"
  until_true value 'SELECT count(*) FROM salaries'
}

@test "a recorded session has no row in clear text" {
  record() { LSAN_OPTIONS=detect_leaks=0 strace -f -s 100000 -e trace=network,read,write,writev -o "$DIR/trace" "$@"; }
  record true || skip "strace cannot run here"
  record ndb-sql -e "INSERT INTO salaries VALUES (-1, 'confi' || 'dential'); SELECT v FROM salaries"
  grep -q 'send' "$DIR/trace"
  [ "$(grep confidential "$DIR/trace" | grep -vc 'write(1,')" = 0 ]
}

@test "files have no value in clear text, and open with a changed password only" {
  seq 100000 | sed "s/\$/,confidential$(printf %0150d 0)/" | ndb-import --table=salaries --quiet
  ndb-sql --durable -e 'DELETE FROM salaries WHERE id < 1'
  ndb-mgm backup start --wait
  end_ours KILL "$DIR"/{node1,node2,mgmd}.started
  end_and_wait "$DIR"/{node1,node2,mgmd}.started
  [ -z "$(grep -rlE 'confidential|salaries' "$DIR"/ndb_*_{fs,mgm})" ]
  refused passphrase ndb-restore --dry-run "$DIR/BACKUP/BACKUP-1"
  cp "$PASSWORD" "$DIR/old"
  echo 'second password' >"$PASSWORD"
  tree_state "$DIR/ndb_1_fs" | grep -v key >"$DIR/before"
  for d in "$DIR"/ndb_*_{fs,mgm}; do cat "$DIR/old" "$PASSWORD" | ndb-cert password "$d"; done
  mgmd_again
  refused password timeout 30 ndb-node --ndb-nodeid=1 --nodaemon --ndb-tls-search-path="$CA" --filesystem-password-file="$DIR/old"
  refused password timeout 30 ndb-node --ndb-nodeid=1 --nodaemon --ndb-tls-search-path="$CA"
  refused 'not one for node 1' ndb-node --ndb-nodeid=1 --nodaemon --ndb-tls-search-path="$CA/node-2"
  tree_state "$DIR/ndb_1_fs" | grep -v key | diff "$DIR/before" -
  mkdir "$DIR/aside"
  mv "$DIR"/ndb_1_fs/ndb_meta.sqlite* "$DIR/aside"
  refused "key' is missing" timeout 30 ndb-node --ndb-nodeid=1 --nodaemon --ndb-tls-search-path="$CA" --filesystem-password-file="$PASSWORD"
  mv "$DIR"/aside/* "$DIR/ndb_1_fs"
  node 1
  node 2
  await_sync
  ndb-mgm restart 2 --initial --wait --timeout=60
  ndb-mgm restart 1 --wait
  [ "$(value 'SELECT count(*) FROM salaries')" = 100000 ]
  ndb-sql -e 'DROP TABLE salaries'
  ndb-restore --table=salaries --password-file="$DIR/old" "$DIR/BACKUP/BACKUP-1"
  [ "$(value 'SELECT count(*) FROM salaries')" = 100000 ]
}

@test "a password changes while the servers run" {
  printf 'second password\nthird\n' >"$DIR/both"
  for d in ndb_1_fs ndb_10_mgm; do ndb-cert password "$DIR/$d" <"$DIR/both"; done
  ndb-mgm backup start --wait
  ndb-mgm backup verify --password-file="$DIR/both"
  refused --encrypt ndb-mgm backup archive start --to="$DIR/archive"
  for id in 1 10; do ndb-mgm restart $id --wait --timeout=30; done
}

@test "without a certificate a server listens on loopback only" {
  printf '[ndb_mgmd]\nHostName=localhost\nPortNumber=0\n[ndbd]\n[ndbd]\n[api]\n' >"$DIR/plain.ini"
  refused 'loopback only' timeout 20 ndb-mgmd -f "$DIR/plain.ini" --configdir="$BATS_TEST_TMPDIR" --nodaemon --bind-address=0.0.0.0
}

@test "each request needs the role and the right that tests/fixtures/rights.tsv records" {
  ndb-cert rights --format=tsv | sed 's/\t$/\t-/' | diff "$BATS_TEST_DIRNAME/../fixtures/rights.tsv" -
}

@test "examples/secure.sh" {
  "$BATS_TEST_DIRNAME/../../examples/secure.sh" 3>&-
}
