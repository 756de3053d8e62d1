#!/bin/bash
# Six computers on one, to try the packages and playbooks on: each host has its own address, processes, systemd, sshd and
# disk. A control machine on the same network has Ansible. Nothing outside is changed: the network and the disks live in
# namespaces and end with them.
#
#   examples/hosts.sh up [N]              start N hosts (6), named h1, h2, ..
#   examples/hosts.sh run HOST COMMAND..  run a command on a host, or on the machine named control
#   examples/hosts.sh offer HOST PACKAGE..  let apt on a host find these packages of Debian, and remove its MariaDB
#   examples/hosts.sh crash HOST          a power failure: all processes end, the disk stays
#   examples/hosts.sh boot HOST           start it again, or another host
#   examples/hosts.sh loss PERCENT        from now on, every host loses that part of the packets it receives
#   examples/hosts.sh delay MS            from now on, a packet takes that long from host to host; 0 ends it
#   examples/hosts.sh down                end everything
#
# A cluster on three of them, with the packages that scripts/package has built:
#
#   sudo examples/hosts.sh up
#   sudo examples/hosts.sh run control ansible-playbook -i ansible/examples/hosts.yml ndb.cluster.deploy
#   sudo examples/hosts.sh run h1 ndb-mgm show
#
# The disks are in memory, on top of this computer's files. Needs root, and Debian's packages ansible-core, iproute2,
# nftables, openssh-server and systemd; for delays also vde-switch and vde-wirefilter. Several environments can exist at
# the same time, each with a directory NDB_HOSTS of its own (default: /tmp/ndb-hosts).
set -euo pipefail
dir=${NDB_HOSTS:-/tmp/ndb-hosts}
network=10.77.0
here=$(cd "$(dirname "$0")" && pwd)
fail() { echo "hosts.sh: $*" >&2; exit 1; }

# The first process of a host; it becomes systemd.
init() {
  local host=$1 disk=$dir/disks/$1
  mount --make-rprivate /
  mkdir -p "$disk"/{upper,work,root}
  mount -t overlay -o "lowerdir=/,upperdir=$disk/upper,workdir=$disk/work" overlay "$disk/root"
  cd "$disk/root"
  if [ ! -e etc/systemd/system/timers.target ]; then # the first boot
    install -D -m 0600 "$dir/key.pub" root/.ssh/authorized_keys
    cat "$dir/hosts" >etc/hosts
    echo "$host" >etc/hostname
    tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
    rm -f usr/sbin/policy-rc.d etc/resolv.conf var/lib/man-db/auto-update
    printf 'UsePAM no\nUseDNS no\n' >etc/ssh/sshd_config.d/hosts.conf # a login starts no session of its own
    ln -s /dev/null etc/systemd/system/timers.target
    ln -s /dev/null etc/systemd/system/getty.target
    rm -f etc/systemd/system/multi-user.target.wants/* # the services of this computer
    ln -s /lib/systemd/system/ssh.service etc/systemd/system/multi-user.target.wants/
  fi
  mkdir -p old
  mount --rbind /dev dev
  mount -t proc proc proc
  mount -t sysfs sysfs sys
  mount -t cgroup2 none sys/fs/cgroup
  mount -t tmpfs tmpfs run
  mount -t tmpfs tmpfs tmp
  pivot_root . old
  umount -l old
  hostname "$host"
  exec env -i container=unshare PATH=/usr/sbin:/usr/bin:/sbin:/bin \
    /lib/systemd/systemd --system --unit=multi-user.target --log-target=console --show-status=no
}

# The control machine: the network, the disks, and the first process, with which all hosts end.
control() {
  mount --make-rprivate /
  mount -t tmpfs tmpfs "$dir/disks"
  mount --bind "$dir/hosts" /etc/hosts
  mkdir "$dir/disks/cgroup"
  mount -t cgroup2 none "$dir/disks/cgroup"
  ip link set lo up
  ip link add lan type bridge
  ip address add "$network.254/24" dev lan
  ip link set lan up
  touch "$dir/ready"
  trap 'exit 0' TERM
  while true; do sleep 3600 & wait $! || true; done
}

pid_of() { # HOST: of its systemd, as the control machine numbers it
  [ -s "$dir/$1.pid" ] || fail "host $1 is not running"
  pgrep -P "$(cat "$dir/$1.pid")"
}

boot() {
  local host=$1 number=${1#h} cgroup=$dir/disks/cgroup/ndb-hosts${dir//\//-}-$1 pid end=$((SECONDS + 60))
  [[ $number =~ ^[1-9][0-9]?$ ]] || fail "'$host' is no name of a host: h1 to h99"
  [ ! -e "$dir/$host.pid" ] || fail "host $host is running"
  mkdir -p "$cgroup"
  bash -c 'echo $$ >"$0/cgroup.procs"; exec "$@"' "$cgroup" unshare --fork --kill-child --pid --mount --uts --ipc --net \
    --cgroup "$0" init "$host" </dev/null >"$dir/$host.log" 2>&1 &
  echo $! >"$dir/$host.pid"
  until pid=$(pgrep -P "$(cat "$dir/$host.pid")" -x systemd); do
    [ "$SECONDS" -lt "$end" ] || fail "host $host does not start: $(tail -n 5 "$dir/$host.log")"
    sleep 0.1
  done
  ip link delete "$host" 2>/dev/null || true # the kernel removes that of a crashed host only after a while
  ip link add "$host" type veth peer name eth0 netns "$pid"
  ip link set "$host" master lan up
  nsenter --target "$pid" --net sh -c "ip link set lo up; ip address add $network.$number/24 dev eth0; ip link set eth0 up"
}

crash() {
  local host=$1 outer cgroup=$dir/disks/cgroup/ndb-hosts${dir//\//-}-$1 end=$((SECONDS + 30))
  outer=$(cat "$dir/$host.pid")
  pid_of "$host" | xargs -r kill -KILL || true # a host that has failed to start has no process
  while [ -e "/proc/$outer" ] || ! find "$cgroup" -depth -type d -exec rmdir {} + 2>/dev/null; do
    [ "$SECONDS" -lt "$end" ] || fail "host $host does not end"
    sleep 0.1
  done
  rm "$dir/$host.pid"
}

await_ssh() {
  local host end=$((SECONDS + 90))
  for host; do
    until ssh -F "$dir/ssh_config" "$host" true 2>/dev/null; do
      [ "$SECONDS" -lt "$end" ] || fail "host $host does not answer: $(tail -n 5 "$dir/$host.log")"
      sleep 0.2
    done
  done
}

up() {
  local n=${1:-6} i outer names=() need
  for need in ansible-playbook:ansible-core ip:iproute2 nft:nftables sshd:openssh-server systemctl:systemd; do
    PATH=$PATH:/usr/sbin command -v "${need%:*}" >/dev/null || fail "install the package ${need#*:} first"
  done
  [ ! -e "$dir/control.pid" ] || fail "the hosts of $dir are running; end them with: $0 down"
  mkdir -p "$dir/disks" "$dir/collections/ansible_collections/ndb"
  ln -sfn "$here/../ansible" "$dir/collections/ansible_collections/ndb/cluster"
  [ -e "$dir/key" ] || ssh-keygen -q -t ed25519 -N '' -f "$dir/key"
  { echo "127.0.0.1 localhost"; for i in {1..99}; do echo "$network.$i h$i"; done; } >"$dir/hosts"
  printf '%s\n' "User root" "IdentityFile $dir/key" "StrictHostKeyChecking no" "UserKnownHostsFile /dev/null" \
    "LogLevel ERROR" "ConnectTimeout 10" >"$dir/ssh_config"
  rm -f "$dir/ready"
  setsid unshare --fork --kill-child --pid --mount-proc --net --uts "$0" control </dev/null >"$dir/control.log" 2>&1 &
  outer=$!
  until [ -e "$dir/ready" ]; do
    kill -0 "$outer" 2>/dev/null || fail "$(cat "$dir/control.log")"
    sleep 0.05
  done
  pgrep -P "$outer" >"$dir/control.pid"
  for ((i = 1; i <= n; i++)); do names+=("h$i"); done
  "$0" boot "${names[@]}"
}

delay() { # every host's link goes through a wire that holds each packet for half of the time
  local ms=$1 host link
  for link in "$dir"/h*.pid; do
    host=$(basename "$link" .pid)
    if [ -e "$dir/$host.wire" ]; then kill -- "-$(cat "$dir/$host.wire")" || true; rm "$dir/$host.wire"; fi
    ip link delete "$host-bridge" 2>/dev/null || true
    ip link set "$host" master lan
    [ "$ms" -gt 0 ] || continue
    ip link add "$host-bridge" type bridge
    ip tuntap add "$host-a" mode tap 2>/dev/null || true
    ip tuntap add "$host-b" mode tap 2>/dev/null || true
    ip link set "$host-a" master "$host-bridge" up
    ip link set "$host-b" master lan up
    ip link set "$host-bridge" up
    rm -rf "$dir/$host.vde"
    # shellcheck disable=SC2016
    setsid bash -c 'sleep infinity | vde_switch --hub --tap "$0-a" --sock "$1" & until [ -e "$1/ctl" ]; do sleep 0.05; done
      sleep infinity | wirefilter -v "$1:tap://$0-b" -d "$2"' "$host" "$dir/$host.vde" "$((ms / 2))" \
      </dev/null >"$dir/$host.wire.log" 2>&1 &
    echo $! >"$dir/$host.wire"
    ip link set "$host" master "$host-bridge"
  done
}

# The hosts cannot reach Debian, so this computer downloads for them.
offer() {
  local host=$1 packages
  "$0" run "$host" apt-get purge --yes -qq 'mariadb-server*' 'mariadb-client*' >/dev/null
  packages=$("$0" run "$host" apt-get install --simulate --reinstall --no-install-recommends "${@:2}" |
    sed -nE 's/^Inst ([^ ]*) [^(]*\(([^ ]*).*/\1=\2/p')
  mkdir -p "$dir/debian"
  # shellcheck disable=SC2086
  (cd "$dir/debian" && apt-get -qq -o APT::Sandbox::User=root download $packages && dpkg-scanpackages . >Packages)
  tar -C "$dir" -c debian | "$0" run "$host" tar -C /var/tmp -x
  "$0" run "$host" sh -c 'rm -f /etc/apt/sources.list.d/*
    echo "deb [trusted=yes] file:/var/tmp/debian ./" >/etc/apt/sources.list; apt-get -qq update'
}

command=${1:-help}
[ $# -eq 0 ] || shift
case $command in
  help | -h | --help) sed -n '2,25s/^# \{0,1\}//p' "$0"; exit 0 ;;
  init | control) "$command" "$@"; exit 0 ;;
  up | run | offer | crash | boot | loss | delay | down) ;;
  *) echo "hosts.sh: '$command' is not known; see --help" >&2; exit 2 ;;
esac
[ "$(id -u)" -eq 0 ] || fail "this needs root"
if [ "$command" = up ]; then up "$@"; exit 0; fi
[ -s "$dir/control.pid" ] || fail "no hosts are running in $dir; start them with: $0 up"
if [ "$command" = offer ]; then offer "$@"; exit 0; fi
if [ "$command" = down ]; then
  for host in "$dir"/h*.pid; do [ ! -e "$host" ] || "$0" crash "$(basename "$host" .pid)"; done
  kill -KILL "$(cat "$dir/control.pid")"
  rm -rf --one-file-system "$dir"
  exit 0
fi
if [ "${NDB_HOSTS_CONTROL:-}" != "$dir" ]; then # continue on the control machine, where the hosts are processes
  export NDB_HOSTS_CONTROL=$dir ANSIBLE_COLLECTIONS_PATH=$dir/collections ANSIBLE_PIPELINING=1 ANSIBLE_REMOTE_USER=root
  export ANSIBLE_SSH_ARGS="-F $dir/ssh_config -o ControlMaster=auto -o ControlPersist=30m"
  export ANSIBLE_SSH_CONTROL_PATH_DIR=$dir/ssh # other sets of hosts have the same names
  exec nsenter --target "$(cat "$dir/control.pid")" --net --mount --pid --uts --wd="$PWD" "$0" "$command" "$@"
fi
case $command in
  run)
    host=${1:?a host, or control}
    shift
    [ "$host" != control ] || exec "$@"
    exec nsenter --target "$(pid_of "$host")" --all "$@"
    ;;
  boot)
    for host; do boot "$host"; done
    await_ssh "$@"
    ;;
  crash)
    for host; do crash "$host"; done
    ;;
  loss)
    for link in "$dir"/h*.pid; do
      nsenter --target "$(pid_of "$(basename "$link" .pid)")" --net nft -f - <<RULES
table inet loss { }
delete table inet loss
table inet loss { chain input { type filter hook input priority 0; iif eth0 numgen random mod 1000 < ${1%%.*}0 drop; }; }
RULES
    done
    ;;
  delay) delay "${1:?milliseconds}" ;;
esac
