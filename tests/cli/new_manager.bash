# shellcheck shell=bash
# Sourced after cluster.bash.

# replace_management_server: one with the next id and another port takes the place of the only one, by the steps of the manual.
# $NDB_CONNECTSTRING then names just the new one.
replace_management_server() {
  local old id port
  old=$(ndb-config --type=ndb_mgmd --query=NodeId)
  id=$((old + 1))
  port=$(free_port)
  ndb-config --print-config-ini >"$DIR/next.ini"
  printf '\n[ndb_mgmd]\nNodeId=%s\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$id" "$port" "$DIR" >>"$DIR/next.ini"
  ndb-config apply --accept-warnings "$DIR/next.ini"
  ndb-mgmd -f "$DIR/next.ini" --configdir="$DIR" --ndb-nodeid="$id" --join --nodaemon >>"$DIR/mgmd$id.log" 2>&1 3>&- &
  echo $! >"$DIR/mgmd$id.started"
  export NDB_CONNECTSTRING=127.0.0.1:$port
  until_true ndb-mgm wait "$id"
  until_true ndb-mgm stop "$old" --wait
  awk -v RS= -v ORS='\n\n' "!/\nNodeId=$old\n/" "$DIR/next.ini" >"$DIR/last.ini"
  until_true ndb-config apply --accept-warnings "$DIR/last.ini"
}
