#!/usr/bin/env bats
# The playbook preflight, on hosts that are loopback addresses of this computer. tests/release/deploy.bats has real ones.
load cluster.bash

setup_file() {
  command -v ansible-playbook >/dev/null || skip "ansible-core is not installed"
  export ANSIBLE_COLLECTIONS_PATH=$BATS_FILE_TMPDIR/collections ANSIBLE_HOME=$BATS_FILE_TMPDIR/ansible ANSIBLE_PIPELINING=true
  export ANSIBLE_REMOTE_TMP=$BATS_FILE_TMPDIR/remote RES_OPTIONS=attempts:0
  mkdir -p "$ANSIBLE_COLLECTIONS_PATH/ansible_collections/ndb"
  cp -r "$BATS_TEST_DIRNAME/../../ansible" "$ANSIBLE_COLLECTIONS_PATH/ansible_collections/ndb/cluster"
}
setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  mkdir shared own data
  MGMD_PORT=$(free_port)
}
teardown() { [ -z "${DIR:-}" ] || stop_cluster; }

# inventory H1 H2 H3: further variables of each host.
inventory() {
  cat >hosts.yml <<END
all:
  vars: {ansible_connection: local, ansible_become: false, ansible_python_interpreter: /usr/bin/python3, ndb_user: $(id -un),
         ndb_connectstring: "127.0.0.1:$MGMD_PORT", ndb_data_dir: $PWD/data, ndb_backup_dir: $PWD/shared, ndb_mark_file: $PWD/mark}
ndb:
  hosts:
    h1: {ndb_address: 127.0.0.1, ndb_mgmd_id: 10, ${1:-}}
    h2: {ndb_data_ids: [1], ${2:-ndb_address: 127.0.0.2}}
    h3: {ndb_data_ids: [2], ${3:-ndb_address: 127.0.0.3}}
END
}
preflight() {
  run ansible-playbook -i hosts.yml ndb.cluster.preflight "$@" 3>&-
  echo "$output"
  [ -z "$(find shared own data -mindepth 1)" ]
}
# says PATTERN..: it has failed with exactly these sentences.
says() {
  local sentences pattern n=0
  [ "$status" -ne 0 ]
  mapfile -t sentences < <(sed -n 's/^fatal: .* => //p' <<<"$output" | jq -r '.msg[]')
  [ "${#sentences[@]}" -eq $# ]
  # shellcheck disable=SC2053
  for pattern; do [[ ${sentences[n++]} == $pattern ]]; done
}
is_free() { ! (: <"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
# A shell whose date is an hour ahead.
early_shell() {
  mkdir early
  printf '#!/bin/sh\nexec /bin/date -d "1 hour" "$@"\n' >early/date
  printf '#!/bin/sh\nPATH=%s/early:$PATH exec /bin/sh "$@"\n' "$PWD" >early/sh
  chmod +x early/*
  echo "ansible_shell_executable: $PWD/early/sh"
}

@test "one run names a wrong name, port, clock, memory and destination, and leaves nothing" {
  start_mgmd 1 2
  inventory '' "ndb_address: 127.0.0.1, ndb_parameters: {ServerPort: $PORT, datamemory: 16T}" \
    "ndb_address: h3.invalid, ndb_backup_dir: $PWD/own, $(early_shell)"
  preflight
  says 'The name h3.invalid does not resolve on h1, h2 and h3.' \
    "Port $PORT of h2 is in use by ndb-mgmd (process *)." \
    'The clock of h3 is * s ahead of that of h[12]: let both follow NTP.' \
    'h2 has * MiB of memory, and its servers need 16777344 MiB: lower DataMemory.' \
    "h3 does not share $PWD/shared with h1 and h2: mount it there."
  is_free "$MGMD_PORT"
}

# bats test_tags=long
@test "a running server may have its port, and another program may not" {
  start_mgmd 1 2
  MGMD_PORT=$PORT
  inventory
  preflight
  says "Port $PORT of h1 is in use by ndb-mgmd (process *)."
  inventory "ndb_data_dir: $DIR"
  preflight
  [[ $status -eq 0 && $output == *changed=0*changed=0*changed=0* ]]
}

# bats test_tags=long
@test "mistakes in the inventory" {
  inventory 'ndb_data_ids: [10], ndb_spares: [7], ndb_renewing_hosts: [h2], ndb_parameters: {DataMemory: lots}' '' \
    "ndb_address: 127.0.0.3, ndb_backup_dir: $PWD/missing"
  preflight --check
  says 'The inventory gives the node id 10 to 2 servers.' "The spare 7 is in no host's ndb_data_ids." \
    'ndb_renewing_hosts names h2, which has no management server.' '3 data nodes make no whole node groups of 2: *' \
    "DataMemory is 'lots', which is not a size such as 512M or 8G." 'h3 has no directory *: mount it there.'
  preflight --skip-tags=preflight
  [ "$status" -eq 0 ]
}

# bats test_tags=long
@test "no management server, one port for two nodes, and a directory that nobody shares" {
  inventory '' "ndb_address: 127.0.0.2, ndb_parameters: {ServerPort: $MGMD_PORT}, ndb_backup_dir: $PWD/own"
  sed -i 's/ndb_mgmd_id: 10,//; s/ids: \[1\]/ids: [1, 3, 4]/' hosts.yml
  preflight
  says 'No host has an ndb_mgmd_id.' "Port $MGMD_PORT of h2 is given to two of its servers." \
    'h2 and h3 each have a * of their own: mount the same directory on all.'
}

# bats test_tags=long
@test "without a shared directory, each data node must be able to create its own" {
  inventory '' "ndb_address: 127.0.0.2, ndb_parameters: {BackupDataDir: $PWD/own/new/backups}" \
    "ndb_address: 127.0.0.3, ndb_parameters: {BackupDataDir: $PWD/closed/backups}"
  sed -i "s|ndb_backup_dir: $PWD/shared,||" hosts.yml
  touch closed
  preflight
  says "The user * cannot write to $PWD/closed/backups on h3 (Not a directory)."
}

# bats test_tags=long
@test "a host that is checked alone must show a mount or backups" {
  [ "$(stat -c %d .)" = "$(stat -c %d /)" ] || skip "the test's directory is a mount"
  inventory
  preflight --limit h3
  says "$PWD/shared is empty and no mount on h3: *"
}

# bats test_tags=long
@test "the remote is tried, and keeps nothing" {
  command -v rclone >/dev/null || skip "rclone is not installed"
  inventory "ndb_rclone_config: \"[store]\\ntype = alias\\nremote = $PWD/own\""
  preflight -e ndb_backup_remote=store:bucket/ndb
  [ "$status" -eq 0 ]
  preflight -e ndb_backup_remote=stoer:bucket/ndb
  says 'h1 cannot list stoer:bucket/ndb: *config file.'
}

# bats test_tags=long
@test "a run cleans up after an interrupted one" {
  inventory
  ansible -i hosts.yml h1 -m ndb.cluster.host_probe -a "step=open host=h1 run=0 address=127.0.0.1 directory=$PWD/shared \
    uid=$(id -u) servers='{{ s }}'" -e "{s: [{program: ndb-mgmd, id: 10, port: $MGMD_PORT}]}" 3>&-
  [ -n "$(ls -A shared)" ]
  preflight
  [ "$status" -eq 0 ]
  is_free "$MGMD_PORT"
}
