#!/bin/bash
# Grows a cluster from two data nodes to four with the statements of NDB Cluster's manual, through the mariadb client.
# It also restarts the nodes, and shrinks the cluster again. Meanwhile sysbench writes through two SQL servers, and never retries.
#
#   examples/add-node-sql.sh [--rows N] [--json]
#
#   --rows N   N generated rows instead of those of Debian's tor-geoipdb
#   --json     what is done goes to standard error; standard output is one JSON line
#
# It needs the storage engine, mariadb, sysbench and jq; 'scripts/demo --sql' gets them and runs it.
# Exit status: 0 nothing lost, nothing doubled, no client saw an error. 1 otherwise. 2 usage.
rows=0 json=false
while [ $# -gt 0 ]; do
  case "$1" in
    --rows) rows=${2:?--rows needs a number}; shift 2 ;;
    --rows=*) rows=${1#*=}; shift ;;
    --json) json=true; shift ;;
    -h | --help) sed -n '2,11s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) echo "add-node-sql.sh: '$1' is not known; see --help" >&2; exit 2 ;;
  esac
done
[[ $rows =~ ^[0-9]+$ ]] || { echo "add-node-sql.sh: --rows '$rows' is no number" >&2; exit 2; }

# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
exec 3>&1
if $json; then exec 1>&2; fi
trap 'touch stop; ndb-sandbox destroy --dir=cluster >/dev/null 2>&1 || true; wait; cd / && rm -rf "$dir"' EXIT

fail() { echo "add-node-sql.sh: $*" >&2; exit 1; }
client() { mariadb --no-defaults --socket="${sockets[0]}" --local-infile "$@"; }
value() { client --batch --skip-column-names -e "$1"; }
sql() { printf 'mariadb> %s;\n' "$1" && client --table ${database:+"$database"} -e "$1"; }
mgm() { printf 'ndb_mgm> %s\n' "$1" && ndb-mgm -e "$1"; }

# load TEST SOCKET ARGUMENT..: each test of sysbench has a database of its name.
bench_rows=$((rows > 0 && rows < 10000 ? rows : 10000))
load() { sysbench "$1" --mysql-socket="$2" --mysql-user=root --mysql-db="$1" --table-size="$bench_rows" "${@:3}"; }
# sysbench counts its transactions only when its time is up, so it runs in rounds. Any error ends a round.
# Each table has one session, so there are no real conflicts. The list of ignored errors cannot be empty; no server sends 1.
traffic() {
  until [ -e stop ]; do
    load "$1" "$2" --time=2 --rand-type=uniform --mysql-ignore-errors=1 run >>"$1.log" 2>&1 ||
      { echo "failed rounds: 1" >>"$1.log" && sleep 1; }
  done
}
# total LABEL LOG..: the sum of a figure over all rounds.
total() { awk -F '[:(]' -v label="$1" '$1 ~ label { n += $2 } END { print n + 0 }' "${@:2}"; }
fingerprint() { value "SELECT count(*), sum(crc32(concat_ws(',', id, country_code, ip_address, addresses))) FROM n.ips"; }
counted() { value "SELECT sum(k) FROM oltp_update_index.sbtest1"; }

step "1. Start a management server, two data nodes and two SQL servers."
run ndb-sandbox start --dir=cluster --sql-servers=2 --format=json
eval "$(ndb-sandbox env --dir=cluster)"
read -ra sockets <<<"$NDB_SQL_SOCKETS"
mgm SHOW

step "2. Create a table, and load address ranges into it."
if [ "$rows" -gt 0 ]; then
  awk -v n="$rows" 'BEGIN { for (i = 1; i <= n; i++) printf "%d,%d,%c%c\n", i * 256, i * 256 + 255, 65 + i % 26, 65 + i % 7 }'
else
  grep -v '^#' /usr/share/tor/geoip || fail "install tor-geoipdb, or give --rows N"
fi >ips.csv
rows=$(wc -l <ips.csv)
sql "CREATE DATABASE n"
database=n
sql "CREATE TABLE ips (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, country_code CHAR(2) NOT NULL,
           type CHAR(4) NOT NULL, ip_address VARCHAR(15) NOT NULL, addresses BIGINT UNSIGNED DEFAULT NULL,
           date BIGINT UNSIGNED DEFAULT NULL) ENGINE NDB"
sql "LOAD DATA LOCAL INFILE 'ips.csv' INTO TABLE ips FIELDS TERMINATED BY ',' (@first, @last, country_code)
           SET type = 'ipv4', ip_address = inet_ntoa(@first), addresses = @last - @first + 1"
sql "SELECT count(*) FROM ips"
loaded=$(fingerprint)
[ "${loaded%$'\t'*}" = "$rows" ] || fail "${loaded%$'\t'*} of $rows rows arrived"

step "3. Start sysbench: transactions through the first SQL server, and increments through the second."
for test in oltp_write_only oltp_update_index; do
  value "CREATE DATABASE $test"
  load "$test" "${sockets[0]}" --mysql-storage-engine=ndbcluster prepare >/dev/null
done
counted_before=$(counted)
traffic oltp_write_only "${sockets[0]}" &
clients=($!)
traffic oltp_update_index "${sockets[1]}" &
clients+=($!)

step "4. Add nodes 3 and 4 to the configuration, and restart the old data nodes one after the other."
ndb-config --print-config-ini >new.ini
printf '\n[ndbd]\nNodeId=%s\nHostName=localhost\nNodeGroup=65536\n' 3 4 >>new.ini
run ndb-config apply new.ini --message="two more data nodes"
for id in 1 2; do
  mgm "$id RESTART"
  ndb-mgm wait 1 2 --timeout=300 >/dev/null
done

step "5. Start the new nodes, and make a node group of them."
run ndb-sandbox start --format=json # it starts the nodes that do not run
mgm "CREATE NODEGROUP 3,4"
sql "SELECT node_id, status FROM ndbinfo.nodes"
sql "SELECT node_id, used FROM ndbinfo.memoryusage"

step "6. Spread each table over both groups, and reclaim the space on the old nodes."
sql "SELECT TABLE_SCHEMA, TABLE_NAME FROM INFORMATION_SCHEMA.TABLES WHERE ENGINE = 'NDBCLUSTER'"
sql "ALTER TABLE ips ALGORITHM=INPLACE, REORGANIZE PARTITION"
sql "ALTER TABLE oltp_write_only.sbtest1 ALGORITHM=INPLACE, REORGANIZE PARTITION"
sql "ALTER ONLINE TABLE oltp_update_index.sbtest1 REORGANIZE PARTITION"
sql "OPTIMIZE TABLE ips"
sql "SELECT node_id, used FROM ndbinfo.memoryusage"
mgm "ALL REPORT MEMORY"
spread=$(value "SELECT sum(fixed_elem_count) DIV 2 FROM ndbinfo.memory_per_fragment WHERE fq_name = 'n/def/ips' AND node_id > 2")

step "7. Move the rows back, and drop the new group."
run ndb-reorg start --all --drain=1 --wait
run ndb-nodegroup drop 1
for id in 3 4; do run ndb-mgm stop "$id" --wait; done

step "8. Stop sysbench, and compare the tables with what it was told."
touch stop
wait "${clients[@]}"
[ "$(fingerprint)" = "$loaded" ] || fail "the rows of ips have changed"
[ "$(value 'SELECT count(*) FROM oltp_write_only.sbtest1')" = "$bench_rows" ] || fail "sysbench's table has lost rows"
jq -nc --argjson rows "$rows" --argjson transactions "$(total transactions oltp_write_only.log)" \
  --argjson increments "$(total transactions oltp_update_index.log)" \
  --argjson increments_found "$(($(counted) - counted_before))" --argjson repeated "$(total 'ignored errors' oltp_*.log)" \
  --argjson errors "$(total 'failed rounds' oltp_*.log)" \
  --argjson longest_wait_ms "$(awk '$1 == "max:" && $2 > most { most = $2 } END { print most + 0 }' oltp_*.log)" \
  --argjson rows_on_new_nodes "$spread" '$ARGS.named' >result.json
if $json; then cat result.json >&3; else jq . result.json; fi
jq -e '.errors == 0' result.json >/dev/null || fail "sysbench has seen errors: $(grep -h FATAL oltp_*.log)"
jq -e '.increments == .increments_found' result.json >/dev/null || fail "increments were lost or doubled"
