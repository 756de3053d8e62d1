#!/bin/bash
# A plain MariaDB follows the binary log of a cluster whose two SQL servers write and alter. The cluster grows, and the
# replica's source is killed. It needs the storage engine, mariadb and mariadb-dump; 'scripts/demo --sql' gets them.
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
trap 'touch stop; kill_servers .; wait; cd / && rm -rf "$dir"' EXIT
sql() { mariadb --no-defaults --socket="${sockets[$1 - 1]}" --user=root --batch --skip-column-names "${@:2}"; }
replica() { mariadb --no-defaults --socket="$dir/replica.sock" --user=root --batch --skip-column-names "$@"; }
follow() { run replica -e "STOP SLAVE; CHANGE MASTER TO master_port = $(cat "cluster/sql/$1.port"); START SLAVE"; }
catch_up() {
  local position
  position=$(sql "$1" -e 'START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT @@gtid_binlog_pos')
  [ "$(replica -e "SELECT master_gtid_wait('$position', 120)")" = 0 ] || { tail replica.log && exit 1; }
  echo "the replica has reached $position"
}

step "1. A cluster with before images, and two SQL servers with ndb_log_bin."
ndb-sandbox start --dir=cluster --sql-servers=2 --set=FeedBeforeImages=1 >/dev/null
printf '%s\n' 'log_bin = binlog' 'ndb_log_bin = ON' | tee -a cluster/sql/servers.cnf
ndb-sandbox stop --dir=cluster >/dev/null
ndb-sandbox start --dir=cluster >/dev/null
eval "$(ndb-sandbox env --dir=cluster)"
read -ra sockets <<<"$NDB_SQL_SOCKETS"
sql 1 <<'END'
SET ndb_share_accounts = ON;
GRANT REPLICATION SLAVE ON *.* TO replica@'127.0.0.1' IDENTIFIED BY 'example';
CREATE DATABASE shop;
USE shop;
CREATE TABLE customers (id INT PRIMARY KEY, name VARCHAR(40) UNIQUE, orders INT NOT NULL DEFAULT 0);
CREATE TABLE orders (id BIGINT AUTO_INCREMENT PRIMARY KEY, customer INT NOT NULL, note TEXT,
  FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
INSERT INTO customers (id, name) SELECT seq, concat('customer ', seq) FROM seq_1_to_1000;
INSERT INTO orders (customer, note) SELECT seq % 1000 + 1, md5(seq) FROM seq_1_to_5000;
END

step "2. Both servers write, and now and then add a column."
for server in 1 2; do
  for ((round = 0; round < 100000; round++)); do
    [ ! -e stop ] || break
    change="BEGIN; SET @c = $((RANDOM % 1000 + 1)); INSERT INTO orders (customer, note) VALUES (@c, uuid());
            UPDATE customers SET orders = orders + 1 WHERE id = @c;
            REPLACE INTO customers (id, name) VALUES ($((RANDOM % 1000 + 1)), uuid()); COMMIT"
    ((round % 50 > 0 || round > 1000)) || change="ALTER TABLE orders ADD c${server}_$round INT DEFAULT $round"
    sql "$server" shop -e "$change" 2>>application.log || true
    sleep 0.02
  done &
done

step "3. A dump gives the replica its rows and its position. One that meets an ALTER TABLE fails, and is repeated."
start_mariadb replica --skip-networking --server-id=100 --gtid-strict-mode
replica -e "CHANGE MASTER TO master_host = '127.0.0.1', master_user = 'replica', master_password = 'example'"
echo '$ mariadb-dump --single-transaction --master-data --gtid --databases shop'
patiently mariadb-dump --no-defaults --socket="${sockets[0]}" --user=root --single-transaction --master-data --gtid \
  --databases shop --result-file=shop.sql
replica <shop.sql
follow 1
catch_up 1

step "4. The cluster grows."
run ndb-sandbox add --nodes=2
run ndb-nodegroup create --nodes=3,4
run ndb-reorg start --all --wait

step "5. The replica's source is killed. The other server has the same GTIDs."
kill -9 "$(cat cluster/sql/1.pid)"
follow 2
run sql 2 shop -e 'ALTER TABLE customers ADD city VARCHAR(20) DEFAULT "Oslo" AFTER id'

step "6. The writers stop, and the replica has what the cluster has."
touch stop
wait
catch_up 2
rows='SELECT * FROM shop.customers ORDER BY id; SELECT * FROM shop.orders ORDER BY id'
[ "$(replica -e 'SELECT sum(orders) FROM shop.customers')" -gt 0 ]
sql 2 -e "$rows" | sha256sum | tee expected
replica -e "$rows" | sha256sum | cmp - expected
echo "the checksums are equal"
