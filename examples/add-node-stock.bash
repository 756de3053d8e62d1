# shellcheck shell=bash disable=SC2154
# The steps of add-node.sh --stock. NDB's programs start the processes, load rows and count them; these tools do the rest.
for program in ndb_mgmd ndbd ndb_restore ndb_import ndb_desc ndb_select_count ndb_reorganize; do
  [ -x "${NDB_STOCK:-}/$program" ] || fail "NDB_STOCK has to name a folder with $program; see docs/internals/TESTING.md"
done
PATH=$PATH:$NDB_STOCK
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
export NDB_CONNECTSTRING=127.0.0.1:$port XDG_STATE_HOME=$PWD
data_nodes() { for id; do printf '[ndbd]\nNodeId=%s\nHostName=127.0.0.1\nDataDir=%s\n' "$id" "$PWD/node$id"; done; }
start_nodes() { for id; do run ndbd --ndb-nodeid="$id" --initial 3>&-; done; run ndb-mgm wait "$@" --timeout=180; }
rows_by_fragment() { ndb_desc -d shop visits -p | awk '/^Partition[ \t]+Row count/ { on = 1 } on && /^[0-9]/ { print $2 }' | jq -sc .; }

step "1. Start NDB's management server and two data nodes."
mkdir -p mgmd node{1,2,3,4} load
{
  printf '[ndbd default]\nDataMemory=200M\nNoOfFragmentLogFiles=4\nSharedGlobalMemory=40M\n'
  printf '[ndb_mgmd]\nNodeId=49\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$port" "$PWD/mgmd"
  data_nodes 1 2
  printf '[mysqld]\nNodeId=%s\n' 50 51 52 53 54 55
} >config.ini
run ndb_mgmd -f "$PWD/config.ini" --configdir="$PWD/mgmd" 3>&-
start_nodes 1 2

step "2. Create a table, with the definition in a backup, and load rows."
[ "$rows" -gt 0 ] || rows=100000
tar -xJf "$here/../tests/fixtures/ndb-backups.tar.xz" changed/node1
ndb_restore -n 1 -b 2 --restore-meta --include-tables=shop.visits --backup-path=changed/node1/BACKUP-2 >restore.err
seq "$rows" | sed 's/$/\t7/' >visits.tsv
ndb_import shop visits.tsv --state-dir=load >import.err
before=$(rows_by_fragment)
echo "rows by fragment: $before"

step "3. Add nodes 3 and 4 to the configuration, and restart what has to know them."
{ cat config.ini; data_nodes 3 4; } >new.ini
run ndb-config diff new.ini
run ndb-config apply new.ini --message="two more data nodes"
run ndb-mgm rolling-restart --pending

step "4. Start them and make a node group of them. NDB drops one only while it is empty."
start_nodes 3 4
run ndb-nodegroup create --nodes=3,4
run ndb-nodegroup drop 1
run ndb-nodegroup create --nodes=3,4

step "5. Spread the table."
echo "reorganize-with = 'ndb_reorganize $NDB_CONNECTSTRING shop {table}'" >ndb.toml
run ndb-reorg plan --table=visits
run ndb-reorg start --table=visits
run ndb-reorg wait
if run ndb-nodegroup drop 1; then fail "a node group that holds rows was dropped"; fi

step "6. Count the rows, in the cluster and in a backup of it."
run ndb-mgm backup start --wait
mkdir backup && cp -r node?/BACKUP/BACKUP-1 backup
jq -nc --argjson rows "$rows" --argjson before "$before" --argjson after "$(rows_by_fragment)" \
  --argjson counted "$(ndb_select_count -d shop visits | awk '/records in table/ { print $1 }')" \
  --argjson saved "$(ndb-restore --print-data --table=visits backup | wc -l)" --argjson seconds "$(since "$began")" \
  '{rows: $rows, rows_after: $counted, rows_in_backup: $saved, fragments_before: $before, fragments_after: $after,
    total_seconds: $seconds}' | tee result.json >&3
jq -e '.rows == .rows_after and .rows == .rows_in_backup and (.fragments_after | length == 4 and min > 0)' result.json >/dev/null
