#!/usr/bin/env bats
# Who may see keys and end transactions, in a cluster with certificates whose workers have links of their own.
load cluster

cert() { ndb-cert "$@" --dir="$CA" >/dev/null; }
as() { NDB_TLS_SEARCH_PATH=$CA/$1 "${@:2}"; }
listed() { ndb-mgm transactions --format=json | jq -er "$1"; }
page_has() {
  local key=("$CA/$1/"*private-key)
  printf 'GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n' |
    openssl s_client -quiet -connect "$WEB" -cert "${key[0]/private-key/cert}" -key "${key[0]}" 2>/dev/null | grep -F "$2"
}

setup_file() {
  WEB=127.0.0.1:$(free_port)
  export WEB CA=$BATS_FILE_TMPDIR/ca
  export NDB_TLS_SEARCH_PATH=$CA/operator MGMD_OPTIONS="--ndb-tls-search-path=$CA --metrics-address=$WEB"
  cert init
  cert node 1 10 --host=127.0.0.1
  for role in operator monitor; do cert client $role --role=$role; done
  cert client clerk --role=application --write=salaries
  cert client stranger --role=reader --read=prices
  REPLICAS=1 DEFAULTS=$'MaxNoOfExecutionThreads=4\nTransactionDeadlockDetectionTimeout=600000\nHeartbeatIntervalDbDb=1500' start_mgmd 1
  start_node 1 --ndb-tls-search-path="$CA" --worker-threads=yes
  ndb-mgm wait --timeout=60
  ndb-sql -e "CREATE TABLE salaries (name VARCHAR(20) PRIMARY KEY, n INT); INSERT INTO salaries VALUES ('ann', 0)"
}
teardown_file() { stop_cluster; }

@test "only readers of a table see its keys, and only an operator ends a waiter or a client" {
  mkfifo "$DIR/statements"
  NDB_TLS_SEARCH_PATH=$CA/clerk ndb-sql <"$DIR/statements" >"$DIR/holder.log" 2>&1 3>&- &
  echo $! >"$DIR/holder.started"
  exec 7>"$DIR/statements"
  echo "BEGIN; UPDATE salaries SET n = 1 WHERE name = 'ann';" >&7
  until_true listed '.transactions[0].locks == 1'
  ndb-sql -e "UPDATE salaries SET n = 2 WHERE name = 'ann'" >"$DIR/waiter.log" 2>&1 3>&- 7>&- &
  echo $! >"$DIR/waiter.started"
  until_true listed '.waits[0].waiter > 0'
  for who in operator clerk; do as $who listed '.waits[0].key == "name=ann"'; done
  for who in monitor stranger; do as $who listed '.waits[0] | .key == "" and .table == "salaries"'; done
  until_true page_has operator "'salaries' (name=ann): ndb-sql"
  until_true page_has monitor "'salaries': ndb-sql"

  waiter=$(listed '.waits[0].waiter')
  run as clerk ndb-mgm kill "$waiter"
  [[ $status -ne 0 && $output == *"lacks the right 'operate'"* ]]
  ndb-mgm kill "$waiter"
  ended_with waiter 1
  grep 'an operator has ended' "$DIR/waiter.log"

  client=$(ndb-mgm transactions --clients | awk -v p="ndb-sql[$(cat "$DIR/holder.started")]" '$2 == p { print $1 }')
  ndb-mgm kill "$client" | grep "^ended client $client, ndb-sql.*certificate 'clerk', with 1 transaction"
  ndb-sql -e "UPDATE salaries SET n = n + 10 WHERE name = 'ann'"
  echo 'COMMIT;' >&7
  exec 7>&-
  until_true ended "$DIR/holder.started"
  [ "$(ndb-sql --format=tsv -e 'SELECT n FROM salaries' | tail -n 1)" = 10 ]
  ndb-mgm audit | grep "operator .*ndb kill id=$client"
  ndb-mgm audit | grep 'clerk .*ndb kill'
}

@test "kill takes no node id, and does not call something gone while a node is silent" {
  run ndb-mgm kill 1
  [[ $status -eq 2 && $output == *"'1' is not an id of twelve digits"* ]]
  freeze "$(cat "$DIR/node1.started")"
  run ndb-mgm kill 123456789012
  kill -CONT "$(cat "$DIR/node1.started")"
  [[ $status -ne 0 && $output == *'no answer from node 1'* ]]
}
