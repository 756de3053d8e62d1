#!/usr/bin/env bats
# The playbook deploy with the example inventory, on hosts in namespaces. Each test continues the one before.
# Needs root, and the packages of scripts/package, or those in the directory NDB_PACKAGES.
load ../cli/cluster
load ../engine/engine_applications

ROOT=$BATS_TEST_DIRNAME/../..
hosts() { "$ROOT/examples/hosts.sh" "$@" </dev/null 3>&-; }
at() { hosts run "$1" env -i HOME=/root PATH=/usr/sbin:/usr/bin timeout 600 bash -ec "$2"; }
# play NAME [OPTION..]
play() {
  run hosts run control ansible-playbook -i "$ROOT/ansible/examples/hosts.yml" -e "@$BATS_FILE_TMPDIR/vars.yml" "ndb.cluster.$1" "${@:2}"
  grep -v '^\(ok\|skipping\|$\)' <<<"$output" | tail -n 40
}
changes_nothing() { [[ $status -eq 0 && $output != *changed=[1-9]* ]]; }
findings() { sed -n 's/^fatal: .* => //p' <<<"$output" | jq -r '.msg[]' | sed -E 's/[0-9]+ (s|MiB)/N \1/g; s/process [0-9]+/process N/'; }
# Every file that the hosts have written, apart from logs and Ansible's own; and what listens.
traces() {
  hosts run control find "$NDB_HOSTS"/disks/h{1,2,3}/upper "$SHARED" \( -name log -o -name .ansible \) -prune -o \
    -not -type d -printf '%p %s %T@\n' -o -printf '%p %U\n' | sort
  for host in h1 h2 h3; do at $host 'ss -Hltn'; done
}

setup_file() {
  export NDB_HOSTS=$BATS_FILE_TMPDIR/hosts PYTHONDONTWRITEBYTECODE=1
  needs ansible-core dpkg-dev iproute2 nftables openssh-server systemd
  SHARED=$(mktemp -d /dev/shm/ndb-backups.XXXXXX) # all hosts see /dev
  export SHARED
  cat >"$BATS_FILE_TMPDIR/vars.yml" <<END
ndb_package_files: "{{ query('fileglob', '${NDB_PACKAGES:-$ROOT/build/packages}/ndb-[st][eo]*.deb') }}"
ndb_backup_dir: /mnt/backups
END
  hosts up 3
  for host in h1 h2 h3; do at $host "mount --mkdir --bind $SHARED /mnt/backups"; done
  at h2 'adduser --system --quiet --no-create-home other' # the package would now give ndb another uid than on h1
}
teardown_file() {
  hosts down
  rm -r "$SHARED"
}
teardown() { [ -n "${BATS_TEST_COMPLETED:-}" ] || at h1 'ndb-mgm why || true; journalctl -n 30 -u "ndb-*"'; }

@test "wrong hosts are named, and nothing changes on any host" {
  for host in h1 h2 h3; do at $host 'cp /etc/hosts /srv/hosts'; done
  at h1 'sed -i "s/ h3$/ none/; s/^10.77.0.2 h2/10.77.0.9 h2/" /etc/hosts'
  at h1 'nft "table inet wall { chain in { type filter hook input priority 0; tcp dport 1186 drop; }; }"'
  at h2 'systemd-run --unit=squatter python3 -m http.server 2202 --directory=/var/empty'
  until_true at h2 ': </dev/tcp/h2/2202'
  at h3 'umount /mnt/backups
         sed -i "s/^10.77.0.3 h3/10.77.0.8 h3/" /etc/hosts
         printf "#!/bin/sh\nexec /bin/date -d \"1 hour ago\" \"\$@\"\n" | install /dev/stdin /usr/local/bin/date'
  before=$(traces)
  play deploy -e '{"ndb_parameters": {"DataMemory": "16T"}}'
  [ "$status" -ne 0 ]
  diff - <(findings | sed 's/that of h[12]/that of hN/') <<'END'
The name h3 does not resolve on h1.
On h1, h2 means 10.77.0.9, but the servers of h2 will listen at 10.77.0.2.
On h3, h3 means 10.77.0.8, which is not an address of that host.
Port 2202 of h2 is in use by python3 (process N).
h2 and h3 cannot reach port 1186 of h1 (no answer): open it in the firewall.
The clock of h3 is N s behind that of hN: let both follow NTP.
h1 has N MiB of memory, and its servers need N MiB: lower DataMemory.
h2 has N MiB of memory, and its servers need N MiB: lower DataMemory.
h3 has N MiB of memory, and its servers need N MiB: lower DataMemory.
h3 does not share /mnt/backups with h1 and h2: mount it there.
END
  diff <(echo "$before") <(traces)

  for host in h1 h2 h3; do at $host 'cp /srv/hosts /etc/hosts'; done
  at h1 'nft delete table inet wall'
  at h2 'systemctl stop squatter'
  at h3 "rm /usr/local/bin/date; mount --bind $SHARED /mnt/backups"
}

@test "a destination that the servers could not write to is refused, also by a host without rclone" {
  hosts offer h1 rclone
  at h1 'dpkg --purge rclone; rm -r /var/lib/apt/lists/*'
  touch "$SHARED/other"
  before=$(traces)
  play deploy -e '{"ndb_backup_remote": "store:ndb", "ndb_rclone_config": "[store]\ntype = alias\nremote = /proc/none"}'
  findings | grep '^h1 cannot write to store:ndb: '
  [ "$(findings | grep -c '^The user ndb cannot write to /mnt/backups on h[123] (Permission denied)')" -eq 3 ]
  diff <(echo "$before") <(traces)
  rm "$SHARED/other"
}

@test "bare hosts become a cluster with TLS, renewal, a backup and its timer; a second run changes nothing" {
  for host in h1 h2 h3; do at $host 'sed -i "s/^10.* $(hostname)$/127.0.1.1 $(hostname)/" /etc/hosts'; done # as Debian installs it
  before=$(traces)
  play deploy --check
  [ "$status" -eq 0 ]
  diff <(echo "$before") <(traces)
  play deploy
  [ "$status" -eq 0 ]

  at h2 'ndb-mgm check -c h2'
  run at h2 'HOME=/nonexistent ndb-mgm show -c h1 --ndb-tls-search-path=/nonexistent'
  [[ $status -ne 0 && $output == *[cC]ertificate* ]]
  at h1 'systemctl is-active ndb-backup.timer; ndb-mgm backup expect' | grep "in '/mnt/backups'.*26 h.*keeps 7"
  at h1 'ndb-sql -e "CREATE TABLE t (id INT PRIMARY KEY)" -e "INSERT INTO t VALUES (1), (2)"
         systemctl start ndb-backup; ndb-restore --dry-run /mnt/backups/BACKUP-2'

  for host in h1 h2 h3; do
    at $host 'systemctl is-active ndb-cert-refresh.timer ndb-repair.timer; systemctl start ndb-cert-refresh
              ndb-cert refresh --now -c h1,h2,h3 /etc/ndb/tls/node-* /etc/ndb/backup-tls'
  done
  at h1 '! cmp /etc/ndb/{ca,tls}/node-1/ndb-node-cert'
  for host in h2 h3; do [ -z "$(at $host 'find /etc/ndb ~/ndb-tls -name NDB-Cluster-private-key')" ]; done
  play deploy
  changes_nothing
}

@test "a revocation reaches the successors, so a run that would lock one out is refused" {
  play certificates --limit h1 -e '{"ndb_revoked": ["node-2"]}'
  [[ $status -ne 0 && $output == *'would lock out node-2 on h2'* ]]
}

has_group() { [ "$(at h1 'ndb-nodegroup list --format=json' | jq -c '[.groups[].members]')" = "$1" ]; }

@test "the spare steps in by itself, and the playbooks leave it there" {
  for host in h1 h3; do at $host 'echo NDB_REPAIR_AFTER=1s >>/etc/default/ndb-server'; done
  hosts crash h2
  PATIENCE=600 until_true has_group '[[1,3]]'
  [ "$(at h3 'ndb-sql --format=tsv -e "SELECT count(*) FROM t"' | tail -n 1)" = 2 ]
  hosts boot h2
  play deploy
  [ "$(findings)" = 'h2 does not share /mnt/backups with h1 and h3: mount it there.' ]
  at h2 "mount --bind $SHARED /mnt/backups"
  play add_nodes
  changes_nothing
  has_group '[[1,3]]'
}
