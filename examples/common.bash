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
start_cluster() (
  mkdir "$1" && cd "$1" || exit 1
  {
    printf '[ndbd default]\nNoOfReplicas=%s\nDataMemory=%s\n' "$3" "${MEMORY:-64M}"
    printf '[ndb_mgmd]\nNodeId=49\nHostName=localhost\nPortNumber=0\nDataDir=.\n[mysqld]\n'
    seq -f $'[ndbd]\nNodeId=%g\nHostName=localhost' "$2"
  } >config.ini
  ndb-mgmd --config-file=config.ini --bind-address=127.0.0.1 --port-file=port >&2
  address=127.0.0.1:$(cat port)
  for id in $(seq "$2"); do ndb-node -c "$address" --ndb-nodeid="$id" --initial --no-wait >/dev/null; done
  ndb-mgm wait -c "$address" --timeout=60 >&2
  echo "$address"
)
