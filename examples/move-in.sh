#!/bin/bash
# Moves a live InnoDB database with foreign keys into the cluster, by a dump and MariaDB's replication. The SQL server is
# killed once on the way. It needs the storage engine, mariadb and mariadb-dump; 'scripts/demo --sql' gets them.
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
trap 'touch stop; wait "${application:-}" 2>/dev/null || true; kill_servers .; cd / && rm -rf "$dir"' EXIT
old() { mariadb --no-defaults --socket="$dir/old.sock" --user=root --batch --skip-column-names "$@"; }
new() { mariadb --no-defaults --socket="${sockets[$1]}" --user=root --batch --skip-column-names "${@:2}"; }
catch_up() { [ "$(new 0 -e "SELECT master_gtid_wait('$(old -e 'SELECT @@gtid_binlog_pos')', 120)")" = 0 ]; }

step "1. The old server has a shop in InnoDB, and an application that keeps writing."
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
start_mariadb old --bind-address=127.0.0.1 --port="$port" --server-id=100 --log-bin=log --binlog-format=ROW
old <<'END'
GRANT REPLICATION SLAVE ON *.* TO mover@'127.0.0.1' IDENTIFIED BY 'example';
CREATE DATABASE shop;
USE shop;
CREATE TABLE customers (id INT PRIMARY KEY, name VARCHAR(40) UNIQUE, orders INT NOT NULL DEFAULT 0) ENGINE=InnoDB;
CREATE TABLE orders (id SERIAL, customer INT NOT NULL, note TEXT,
  FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE) ENGINE=InnoDB;
INSERT INTO customers (id, name) SELECT seq, concat('customer ', seq) FROM seq_1_to_1000;
INSERT INTO orders (customer, note) SELECT seq % 1000 + 1, md5(seq) FROM seq_1_to_10000;
END
until [ -e stop ]; do
  echo "BEGIN; SET @c = $((RANDOM % 1000 + 1)), @d = $((RANDOM % 1000 + 1)); INSERT INTO orders (customer) VALUES (@c);
        UPDATE customers SET orders = orders + 1 WHERE id = @c;
        DELETE FROM customers WHERE id = @d; INSERT INTO customers (id, name) VALUES (@d, uuid()); COMMIT;"
  sleep 0.02
done | old shop &
application=$!

step "2. A cluster with two SQL servers. For them, ENGINE=InnoDB means NDB."
ndb-sandbox start --dir=cluster --sql-servers=2 >/dev/null
echo 'ndb_local_tables = NDB' >>cluster/sql/servers.cnf
ndb-sandbox stop --dir=cluster >/dev/null
ndb-sandbox start --dir=cluster >/dev/null
eval "$(ndb-sandbox env --dir=cluster)"
read -ra sockets <<<"$NDB_SQL_SOCKETS"

step "3. A dump gives the first one its start, and its position in the old server's log."
echo '$ mariadb-dump --single-transaction --master-data --gtid --databases shop | mariadb'
new 0 -e "CHANGE MASTER TO master_host = '127.0.0.1', master_port = $port, master_user = 'mover', master_password = 'example'"
mariadb-dump --no-defaults --socket="$dir/old.sock" --user=root --single-transaction --master-data --gtid --databases shop | new 0
new 0 -e 'START SLAVE'
catch_up

step "4. That server is killed, and goes on where its last transaction has ended."
pid=$(cat cluster/sql/1.pid)
kill -9 "$pid"
patiently test ! -e "/proc/$pid/fd/0"
ndb-sandbox start --dir=cluster >/dev/null
catch_up

step "5. The application stops for a moment. The other SQL server then has what the old one has."
touch stop
wait "$application"
catch_up
checksums="SELECT 'customers', count(*), sum(crc32(concat_ws(',', id, name, orders))) FROM shop.customers
           UNION ALL SELECT 'orders', count(*), sum(crc32(concat_ws(',', id, customer, note))) FROM shop.orders"
old -e "$checksums" | tee expected
new 1 -e "$checksums" | cmp - expected
new 0 -e 'STOP SLAVE; RESET SLAVE ALL'
echo "the checksums are equal: the application can connect to the cluster"
