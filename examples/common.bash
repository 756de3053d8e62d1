# shellcheck shell=bash
# What the small examples share. They work in a temporary directory, with all servers on 127.0.0.1, and end these
# servers when they exit. The programs are looked for in $NDB_BIN, else in build/release, else in $PATH.
set -euo pipefail
PATH=${NDB_BIN:-$(cd "$(dirname "$0")/.." && pwd)/build/release}:$PATH
dir=$(mktemp -d)
cd "$dir" || exit 1
trap 'kill_servers .; cd / && rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM

step() { printf '\n%s\n' "$*"; }
run() { printf '$ %s\n' "$*"; "$@"; }
kill_servers() { find "$1" -name '*.pid' -exec awk 'FNR == 1' {} + | xargs -r kill -9 2>/dev/null || true; }
patiently() {
  for _ in $(seq 1200); do "$@" >/dev/null 2>&1 && return 0 || sleep 0.1; done
  "$@"
}

# start_mariadb NAME OPTION..: a server without the plugin, in the directory NAME and at the socket NAME.sock.
start_mariadb() {
  local server options
  server=$(dirname "$(command -v ndb-sandbox)")/mariadb/server/usr
  [ -d "$server" ] || server=/usr
  options=(--no-defaults --basedir="$server" --datadir="$dir/$1" --tmpdir="$dir" --skip-name-resolve --innodb-log-file-size=16M)
  "$server/bin/mariadb-install-db" "${options[@]}" --skip-test-db --force --auth-root-authentication-method=normal >"$1.log" 2>&1
  "$server/sbin/mariadbd" "${options[@]}" --user="$(id -un)" --socket="$dir/$1.sock" --pid-file="$dir/$1.pid" "${@:2}" >>"$1.log" 2>&1 &
  disown
  patiently mariadb --no-defaults --socket="$dir/$1.sock" --user=root -e 'DO 1'
}

# start_cluster NAME DATA-NODES REPLICAS: starts one in the directory NAME, and prints its connect string.
start_cluster() {
  ndb-sandbox start --dir="$1" --nodes="$2" --replicas="$3" --format=json | jq -er .connectstring
}

# Reads and writes of the table ips, and transfers between the accounts of the table bank.
begin_traffic() {
  ndb-traffic run --table=ips --bank=bank --accounts=200 --threads=2 --rate=500 --journal=journal --stop-file=stop \
    --summary=traffic.json &
  traffic=$!
  echo "$traffic" >traffic.pid
  until [ -e journal ]; do kill -0 "$traffic" && sleep 0.05 || exit 1; done
}

# Stops them, and compares every row with what the clients were told.
prove_traffic() {
  touch stop
  wait "$traffic"
  rm traffic.pid
  run ndb-traffic verify --table=ips --bank=bank --journal=journal
  jq -ce '{dml_ok, dml_errors, wrong_reads, max_stall_ms} | select(.dml_ok > 0 and .dml_errors + .wrong_reads == 0)' traffic.json
}
