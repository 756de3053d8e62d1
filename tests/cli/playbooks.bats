#!/usr/bin/env bats
# The playbooks' tasks for certificates, starts and archivers, on hosts that are directories of this computer.
load cluster.bash

setup_file() {
  command -v ansible-playbook >/dev/null || skip "ansible-core is not installed"
  # Node 3 belongs on a host that is not this one. It is inactive, so nobody calls it.
  REPLICAS=1 EXTRA=$'[ndbd]\nNodeId=3\nNodeGroup=65536\nNodeActive=0\nHostName=192.0.2.3' start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  export ANSIBLE_COLLECTIONS_PATH=$DIR/collections ANSIBLE_HOME=$DIR/ansible ANSIBLE_LOCALHOST_WARNING=false
  export ANSIBLE_PIPELINING=true
  mkdir -p "$DIR/collections/ansible_collections/ndb"
  cp -r "$BATS_TEST_DIRNAME/../../ansible" "$DIR/collections/ansible_collections/ndb/cluster"
}
teardown_file() {
  [ -n "${DIR:-}" ] || return 0
  end_ours KILL "$DIR"/*/*/ARCHIVE/archiver.pid
  stop_cluster
}
setup() {
  HERE=$DIR/test$BATS_TEST_NUMBER
  mkdir "$HERE"
  cd "$HERE" || return 1
}

# inventory HOST=VARIABLES..
inventory() {
  local host
  printf 'all:\n  vars: {ansible_connection: local, ansible_become: false, ansible_python_interpreter: /usr/bin/python3,
    ndb_address: 127.0.0.1, ndb_connectstring: "%s", ndb_ca_dir: %s/ca, ndb_ca_host: h1, ndb_user: root}\n' "$NDB_CONNECTSTRING" "$HERE"
  printf 'ndb:\n  hosts:\n'
  for host; do
    printf '    %s: {%s, ndb_tls_dir: %s/tls, ndb_operator_tls_dir: %s/root, ndb_environment_file: %s/default,
      ndb_backup_tls_dir: %s/backup, ndb_mark_file: %s/mark}\n' \
      "${host%=*}" "${host#*=}" "$HERE/${host%=*}"{,,,,}
  done
}
certificates() { ansible-playbook -i hosts.yml ndb.cluster.certificates "$@"; }
with_authority() {
  [ "$(id -u)" -eq 0 ] || skip "the operator's files belong to root"
  ndb-cert init --dir=ca
  inventory 'h1=ndb_mgmd_id: 10' 'h2=ndb_data_ids: [1]' >hosts.yml
}
accepts_node_1() {
  openssl verify -crl_check -CAfile ca/NDB-Cluster-cert -CRLfile h1/tls/node-10/ndb-revoked h2/tls/node-1/ndb-node-cert
}
module() { ansible localhost -m "ndb.cluster.$1" -a "$2" "${@:3}"; }

# bats test_tags=long
@test "the host that uploads gets a certificate for its archiver, and settings that keep any passphrase" {
  with_authority
  certificates -e "ndb_backup_remote=store:bucket ndb_archiver_tls_dir=$HERE/archiver"
  [[ $(openssl x509 -noout -text -in archiver/ndb-*-cert) == *archiver@h1*mysql.ndb_accounts* ]]
  secret=$'a "b" \\ $c \'d'
  ansible localhost -m template -a "src=$BATS_TEST_DIRNAME/../../ansible/roles/server/templates/archiver.env.j2 dest=$HERE/env" \
    -e 'ndb_backup_remote=store:bucket ndb_archiver_tls_dir=/tls ndb_archive_dir=/spool' \
    -e "$(jq -n --arg secret "$secret" '{ndb_backup_passphrase: $secret}')"
  [ "$(bash -c '. ./env && echo "$NDB_ARCHIVER_OPTIONS $NDB_BACKUP_PASSPHRASE"')" = "--remote=store:bucket --encrypt $secret" ]
}

# bats test_tags=long
@test "the authority's key stays where it is, until ndb_renewing_hosts says otherwise" {
  local key=h1/tls/node-10/NDB-Cluster-private-key
  with_authority
  certificates
  [[ ! -e $key && ! -e h1/backup ]]
  certificates -e ndb_renewing_hosts=h10
  [ ! -e $key ]
  certificates -e '{"ndb_renewing_hosts": ["h1"]}'
  cmp ca/NDB-Cluster-private-key $key
  grep -x "NDB_CERT_DIRECTORIES=$HERE/h2/root:$HERE/h2/tls/node-1" h2/default
  [[ $(certificates) == *changed=0*changed=0* ]]
  rm $key
  certificates -e ndb_renewing_hosts=h1 -e ndb_ca_host=h2
  cmp ca/NDB-Cluster-private-key $key
  certificates -e '{"ndb_renewing_hosts": []}'
  [ ! -e $key ]
  touch h2/mark
  certificates --limit h1
  [[ ! -e $key && -e h1/backup/ndb-api-cert ]]
}

# bats test_tags=long
@test "without a remote, two hosts keep the newest backup" {
  mkdir h1 h2
  inventory "h1=ndb_mgmd_id: 10, ndb_data_dir: $HERE/h1" "h2=ndb_data_ids: [1], ndb_data_dir: $HERE/h2" >hosts.yml
  ansible-playbook -i hosts.yml ndb.cluster.backup --check
  ansible-playbook -i hosts.yml ndb.cluster.backup
  ndb-restore --dry-run h1/last-backup.tar
  cmp h[12]/last-backup.tar
  [[ $(ansible-playbook -i hosts.yml ndb.cluster.backup) == *changed=0*changed=0* ]]
}

# bats test_tags=long
@test "two runs of certificates at the same time both succeed" {
  with_authority
  flock ca/.lock sleep 12 3>&- & # so that they meet at the authority
  certificates -e '{"ndb_renew_within_days": 400}' >first.log 2>&1 3>&- &
  certificates -e '{"ndb_renew_within_days": 400}'
  wait $! || { cat first.log && false; }
  [ "$(openssl pkey -pubout -in h2/tls/node-1/ndb-node-private-key)" = "$(openssl x509 -noout -pubkey -in h2/tls/node-1/ndb-node-cert)" ]
}

# bats test_tags=long
@test "certificates with a limit locks out no host that it leaves out" {
  with_authority
  certificates
  run certificates --limit h1 -e '{"ndb_revoked": ["node-1"]}'
  [[ $status -ne 0 && $output == *'would lock out node-1 on h2'* && ! -e ca/ndb-revoked ]]
  ndb-cert revoke node-1 --dir=ca
  run certificates --limit h1
  [[ $status -ne 0 && $output == *'would lock out node-1 on h2'* && ! -e h1/tls/node-10/ndb-revoked ]]
  certificates --limit h2
  certificates --limit h1
  accepts_node_1
}

# bats test_tags=long
@test "no unit is started if the inventory puts a node on the wrong host" {
  mkdir bin
  printf '#!/bin/sh\necho "$*" >>%s/units\nexit 1\n' "$HERE" >bin/systemctl
  chmod +x bin/systemctl
  inventory 'h1=ndb_data_ids: [3]' 'h2=ndb_data_ids: [1]' >hosts.yml
  echo '[{hosts: ndb, gather_facts: false, tasks: [{import_role: {name: ndb.cluster.server, tasks_from: start}}]}]' >start.yml
  PATH=$HERE/bin:$PATH run ansible-playbook -i hosts.yml start.yml
  echo "$output"
  [[ $status -ne 0 && $output == *'expects node 3 on 192.0.2.3, not on 127.0.0.1'* && ! -e units ]]

  mkdir wants
  touch wants/ndb-node@{1,3}.service
  place() { module placement "address=localhost units=$HERE/wants ids=$1"; }
  [[ $(place 1 | tr -d ' \n') == *SUCCESS*'"moved":[3]'* ]]
  [[ $(place 7) == *FAILED*'no data node 7'* ]]
  [[ $(NDB_CONNECTSTRING=127.0.0.1:$(free_port) place 7) == *SUCCESS* ]]
}

@test "a node group that is gone needs no draining" {
  [[ $(module reorg drain=1) == *SUCCESS* ]]
}

@test "an archiver of a replaced program starts again as it was started" {
  local before
  cp "$BIN/ndb-mgm" .
  NDB_BACKUP_PASSPHRASE=secret ./ndb-mgm backup archive start --to="$HERE/a" --encrypt --lag=1 3>&-
  before=$(cat a/ARCHIVE/archiver.pid)
  cp --remove-destination "$BIN/ndb-mgm" .
  [[ $(module archiver "program=$HERE/ndb-mgm" 3>&-) == *CHANGED*"$HERE/a"* ]]
  [ "$(cat a/ARCHIVE/archiver.pid)" != "$before" ]
  [ "$(readlink "/proc/$(cat a/ARCHIVE/archiver.pid)/exe")" = "$HERE/ndb-mgm" ]
  [[ $(module archiver "program=$HERE/ndb-mgm") == *SUCCESS* ]]
  ndb-mgm backup archive stop --to="$HERE/a"
}

# bats test_tags=long
@test "an archiver that could not be started again keeps running" {
  local before
  cp "$BIN/ndb-mgm" .
  echo secret | ./ndb-mgm backup archive start --to="$HERE/a" --encrypt --password-file=- --lag=1 3>&-
  before=$(cat a/ARCHIVE/archiver.pid)
  cp --remove-destination "$BIN/ndb-mgm" .
  [[ $(module archiver "program=$HERE/ndb-mgm") == *FAILED*'yourself before you raise the feature level'* ]]
  [[ $(module archiver "program=$HERE/ndb-mgm required=false" 2>&1) == *WARNING*SUCCESS* ]]
  kill -0 "$before"
  ndb-mgm backup archive stop --to="$HERE/a"
}
