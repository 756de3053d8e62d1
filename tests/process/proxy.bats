#!/usr/bin/env bats
# The proxy of docs/DEPLOY.md, with a tenth of its connections, and the playbook reboot. The hosts are names for this computer,
# and the SQL servers are plain ones. tests/release/rehearsal.bats has the real thing.
# bats file_tags=long
load ../cli/cluster
load ../cli/pages
load ../engine/engine_applications

setup_file() {
  needs liblua5.3-0 libopentracing-c-wrapper0 ansible-core
  start_mgmd 1 2
  cd "$DIR" || return 1
  mapfile -t ports < <(free_ports 3)
  export PROXY=${ports[2]} SERVER=$BIN/mariadb/server/usr
  [ -d "$SERVER" ] || SERVER=/usr
  on_loopback() {
    sed -E "s/(max_connections = |maxconn )(1.)0/\1\2/; s/3307/${ports[1]}/; s/h([12]):3306/127.0.0.\1:${ports[0]}/; s/:3306$/:$PROXY/"
  }
  for n in 1 2; do
    printf '%s\n' '[mariadbd]' "basedir=$SERVER" "datadir=$DIR/h$n" "socket=$DIR/h$n.sock" "bind_address=127.0.0.$n" \
      "port=${ports[0]}" "user=$(id -un)" skip_grant_tables skip_innodb default_storage_engine=MyISAM >h$n.cnf
    block_of DEPLOY sh 2 | sed -nE 's/^ *((max|extra)_.*):/\1 =/p' | on_loopback >>h$n.cnf
    mkdir h$n
  done
  unpack haproxy
  block_of DEPLOY sh 3 | sed -n '/^global/,/^END/p' | sed "/^END/d; /^  user/d; s,/run/haproxy,$DIR," | on_loopback >haproxy.cfg

  mkdir bin
  cat >bin/systemctl <<'END'
#!/bin/bash
cd "$DIR" || exit 1
case $2 in
  ndb-mgmd) name=mgmd command=(ndb-mgmd -f config.ini --configdir="$DIR" --nodaemon) ;;
  ndb-node@*) name=node${2#*@} command=(ndb-node --ndb-nodeid="${2#*@}" --nodaemon) ;;
  mariadb) name=$HOST command=("$SERVER/sbin/mariadbd" --defaults-file="$DIR/$HOST.cnf") ;;
esac
runs() { [ -s "$name.started" ] && grep -qsF "$DIR" "/proc/$(cat "$name.started")/environ"; }
case $1 in
  show) printf 'LoadState=loaded\nActiveState=%s\n' "$(runs && echo active || echo inactive)" ;;
  start) echo "$name" >>starts; "${command[@]}" </dev/null >>"$name.log" 2>&1 3>&- & echo $! >"$name.started" ;;
  stop) runs && kill "$(cat "$name.started")"; for _ in {1..600}; do runs || break; sleep 0.1; done ;;
esac
END
  printf '#!/bin/sh\necho "cluster: connected"\n' >bin/mariadb
  chmod +x bin/*
  for n in 1 2; do
    HOST=h$n bin/systemctl start mariadb
    until_true mariadb --no-defaults --socket="$DIR/h$n.sock" -e 'DO 1'
  done
  usr/sbin/haproxy -D -n 200 -f haproxy.cfg -p haproxy.started 3>&-
}
teardown_file() { stop_cluster; }
setup() { cd "$DIR" || return 1; }

sleeps() { mariadb --no-defaults --host=127.0.0.1 --port="$PROXY" -e "DO SLEEP($1)" 2>>errors 3>&-; }

@test "a spike of connections waits in the proxy, and cuts no session" {
  local clients=()
  for _ in {1..40}; do
    sleeps 10 &
    clients+=($!)
  done
  wait "${clients[@]}" || true
  diff /dev/null errors
}

@test "reboot starts what is down, restarts one host after the other, and fails no request" {
  export ANSIBLE_COLLECTIONS_PATH=$DIR/collections ANSIBLE_HOME=$DIR/ansible ANSIBLE_PIPELINING=true
  mkdir -p collections/ansible_collections/ndb
  cp -r "$BATS_TEST_DIRNAME/../../ansible" collections/ansible_collections/ndb/cluster
  cat >hosts.yml <<END
all:
  vars: {ansible_connection: local, ansible_become: false, ndb_connectstring: "$NDB_CONNECTSTRING", ndb_proxy_socket: $DIR/admin.sock,
         ansible_python_interpreter: "/usr/bin/env HOST={{ inventory_hostname }} /usr/bin/python3"}
ndb: {hosts: {h1: {ndb_data_ids: [1]}, h2: {ndb_data_ids: [2]}, h3: {ndb_mgmd_id: 10}}}
sql_servers: {hosts: {h1: , h2: }}
proxies: {hosts: {h3: }}
END
  start_node 1
  start_node 2
  await_sync
  ndb-mgm stop 2 --wait
  until_true ended node2.started
  rm -f errors starts
  while [ -e hosts.yml ]; do sleeps 1 || true; done 3>&- &
  PATH=$DIR/bin:$PATH ansible-playbook -i hosts.yml ndb.cluster.reboot --skip-tags=reboot 3>&-
  rm hosts.yml
  wait $!
  diff /dev/null errors
  [ "$(xargs <starts)" = 'node2 node1 h1 node2 h2 mgmd' ]
  ndb-mgm wait --timeout=30
}
