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

# start_cluster NAME DATA-NODES REPLICAS: starts one in the directory NAME, and prints its connect string.
start_cluster() {
  ndb-sandbox start --dir="$1" --nodes="$2" --replicas="$3" --format=json | jq -er .connectstring
}
