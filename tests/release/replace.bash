# shellcheck shell=bash
# Runs the programs of NDB_OLD_BIN and those of NDB_BIN in one cluster.

old() { PATH=${NDB_OLD_BIN:?}:$PATH "$@"; }
new() { "$@"; }
healthy() { ndb-mgm check --quiet >/dev/null; }

# replace old|new SERVER..: one after the other; a data node's id, or mgmd
replace() {
  local server
  for server in "${@:2}"; do
    if [ "$server" = mgmd ]; then
      end_and_wait "$DIR/mgmd.started"
      $1 mgmd_again
    else
      ndb-mgm stop "$server" --wait
      until_true ended "$DIR/node$server.started"
      $1 start_node "$server"
    fi
    await_sync
    until_true healthy
    traffic_goes_on
  done
}
