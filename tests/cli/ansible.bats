#!/usr/bin/env bats
# The Ansible collection, without other hosts; scripts/hosts runs its playbooks on six.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  command -v ansible-playbook >/dev/null || skip "ansible-core is not installed"
  start_mgmd 1 2
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  export ANSIBLE_COLLECTIONS_PATH=$DIR/collections ANSIBLE_HOME=$DIR/ansible ANSIBLE_LOCALHOST_WARNING=false
  mkdir -p "$DIR/collections/ansible_collections/ndb"
  cp -r "$BATS_TEST_DIRNAME/../../ansible" "$DIR/collections/ansible_collections/ndb/cluster"
}
teardown_file() { [ -z "${DIR:-}" ] || stop_cluster; }

@test "playbooks have no errors, and everything is documented" {
  cd "$DIR/collections/ansible_collections/ndb/cluster" || return 1
  ansible-playbook -i examples/hosts.yml --syntax-check playbooks/*-*.yml playbooks/{backup,certificates,deploy,preflight,reboot,upgrade}.yml
  for module in plugins/modules/*.py; do modules+=("ndb.cluster.$(basename "$module" .py)"); done
  ansible-doc --json "${modules[@]}" | json '[1 / len(m["doc"]["options"]) for m in j.values()]'
}

@test "a running cluster is an inventory" {
  printf 'plugin: ndb.cluster.cluster\n' >"$DIR/ndb.yml"
  ansible-inventory -i "$DIR/ndb.yml" --list >"$DIR/inventory"
  [ "$(json 'j["_meta"]["hostvars"]' <"$DIR/inventory")" = "{'127.0.0.1': {'ndb_data_ids': [1, 2], 'ndb_mgmd_id': 10}}" ]
  [ "$(json 'j["ndb_group_0"]["hosts"]' <"$DIR/inventory")" = "['127.0.0.1']" ]
}

# bats test_tags=long
@test "modules change what they say, once" {
  DIR=$DIR ansible-playbook "$BATS_TEST_DIRNAME/ansible.yml"
}

@test "the units are opened for the directories that they would hide or make read-only" {
  ansible localhost -m template -a "src=$BATS_TEST_DIRNAME/../../ansible/roles/server/templates/directories.conf.j2 dest=$DIR/unit.conf" \
    -e '{"ndb_data_dir": "/home/db", "ndb_backup_dir": "/homes", "ndb_parameters": {"FileSystemPath": "/usr/local/db", "DataMemory": 5}}'
  [ "$(tail -n +2 "$DIR/unit.conf")" = $'[Service]\nBindPaths="-/home/db"\nReadWritePaths="-/usr/local/db"' ]
}

# bats test_tags=long
@test "an SQL server gets a certificate for its tables, once, and no operator's" {
  ndb-cert init --dir="$DIR/ca"
  issue() { ansible localhost -m ndb.cluster.certificates -a "dir=$DIR/ca client='{{ c }}'" -e "{c: {name: mariadb@h4, $1}}"; }
  [[ $(issue "tables: ['shop.*']") == *CHANGED*mariadb@h4/* ]]
  [[ $(issue "tables: ['shop.*']") == *SUCCESS* ]]
  run ndb-cert list --dir="$DIR/ca"
  [[ $output == *mariadb@h4*application*'shop.*'* && $output != *operator* ]]
  [[ $(issue 'role: operator') == *FAILED*'other rights; revoke it first'* ]]
}
