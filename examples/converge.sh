#!/bin/bash
# Edits one file four times, and lets ndb-converge do the rest: two data nodes become six, two replicas become three, a spare
# replaces a lost node, and the cluster shrinks to two nodes again. Meanwhile two SQL sessions write, and never retry.
#
#   examples/converge.sh [ROWS]     the size of the table (100000)
#
# It needs the storage engine and the client mariadb. Exit status: 0 no row was lost, and no planned step caused an error.
rows=${1:-100000}
[[ $rows =~ ^[1-9][0-9]*$ ]] || { echo "usage: converge.sh [ROWS]" >&2; exit 2; }
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
trap 'touch stop; ndb-sandbox destroy --dir=cluster >/dev/null 2>&1 || true; wait; cd / && rm -rf "$dir"' EXIT

fail() { echo "converge.sh: $*" >&2; exit 1; }
client() { mariadb --no-defaults --socket="$NDB_SQL_SOCKETS" --batch --skip-column-names "$@"; }
fingerprint() { client shop -e 'SELECT count(*), sum(crc32(concat(id, name))) FROM items'; }
add_nodes() { printf '\n[ndbd]\nNodeId=%s\nHostName=localhost\n' "$@" >>cluster.ini; }
converge() {
  run ndb-converge cluster.ini --start='cd cluster && ndb-node --ndb-nodeid={id}' "$@"
  run ndb-converge --check cluster.ini
  ndb-nodegroup list
}

# session NUMBER: one connection. It notes the id of each order whose commit was acknowledged, and each error.
session() {
  local id=$1 line
  coproc client shop --force --unbuffered --skip-reconnect 2>>errors
  until [ -e stop ]; do
    echo "CALL place_order($((id += 2)), $1); SELECT 'next';" >&"${COPROC[1]}"
    while read -r line <&"${COPROC[0]}" && [ "$line" != next ]; do echo "$line" >>acknowledged; done
    sleep 0.02
  done
}
has_orders() { [ "$(wc -l <acknowledged)" -ge "$1" ]; }
orders_go_on() { patiently has_orders $(($(wc -l <acknowledged) + 20)); }
no_errors() {
  orders_go_on
  [ ! -s errors ] || fail "a planned step has caused errors: $(cat errors)"
}

step "Start two data nodes and an SQL server, load a table, and begin to write."
run ndb-sandbox start --dir=cluster --sql-servers=1 --format=json
eval "$(ndb-sandbox env --dir=cluster)"
client <<END
CREATE DATABASE shop;
USE shop;
CREATE TABLE items (id INT PRIMARY KEY, name VARCHAR(40)) ENGINE=NDB;
CREATE TABLE orders (id INT PRIMARY KEY) ENGINE=NDB;
CREATE TABLE tills (id INT PRIMARY KEY, sold INT) ENGINE=NDB;
INSERT INTO items SELECT seq, md5(seq) FROM seq_1_to_$rows;
INSERT INTO tills VALUES (1, 0), (2, 0);
DELIMITER //
CREATE PROCEDURE place_order(number INT, till INT) BEGIN
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK; RESIGNAL; END;
  START TRANSACTION;
  INSERT INTO orders VALUES (number);
  UPDATE tills SET sold = sold + 1 WHERE id = till;
  COMMIT;
  SELECT number;
END//
END
loaded=$(fingerprint)
touch acknowledged errors
sessions=()
for number in 1 2; do
  session $number &
  sessions+=($!)
done
ndb-config --print-config-ini >cluster.ini

step "1. Two data nodes become six."
add_nodes 3 4 5 6
converge
no_errors

step "2. Two replicas become three: three groups of two nodes turn into two groups of three."
sed -i 's/^NoOfReplicas=2/NoOfReplicas=3/' cluster.ini
converge
no_errors

step "3. Add a spare. Node 3 is lost, and the spare takes its place."
add_nodes 7
echo Spare=true >>cluster.ini
converge
no_errors
run kill -9 "$(head -n 1 cluster/ndb_3.pid)"
run ndb-mgm wait 3 --state=down
sleep 2
orders_go_on
echo "The crash, which was no planned step, has failed $(grep -c ^ERROR errors || true) transactions."
: >errors
run ndb-converge --repair=1s
run ndb-converge --check cluster.ini
run ndb-mgm why || true
no_errors

step "4. The cluster shrinks to two nodes again."
sed -i 's/^NoOfReplicas=3/NoOfReplicas=2/' cluster.ini
awk -v RS= -v ORS='\n\n' '!/NodeId=[3-7]\n/' cluster.ini >edited && mv edited cluster.ini
converge --allow-shrink
no_errors

step "Compare the tables with what the sessions were told."
touch stop
for process in "${sessions[@]}"; do wait "$process"; done
[ "$(fingerprint)" = "$loaded" ] || fail "the items have changed"
[ -z "$(client shop -e 'SELECT id FROM orders' | sort | comm -13 - <(sort acknowledged))" ] || fail "an order is lost"
[ "$(client shop -e 'SELECT sum(sold) = (SELECT count(*) FROM orders) FROM tills')" = 1 ] || fail "a transaction is incomplete"
echo "All $rows items and $(wc -l <acknowledged) acknowledged orders are there."
