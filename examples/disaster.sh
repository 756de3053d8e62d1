#!/bin/bash
# Loses a whole site under traffic, with every file of every server, and restores it from object storage alone.
#
#   examples/disaster.sh [REMOTE]     an empty place as rclone names it; by default, a directory stands in for a bucket
# shellcheck source=examples/common.bash
. "$(dirname "$0")/common.bash"
remote=${1:-$dir/bucket}
export NDB_BACKUP_PASSPHRASE='kept somewhere else'

sql() { mariadb --batch --skip-column-names "$@"; }
start_site() {
  ndb-sandbox start --dir="$1/cluster" --sql-servers=1 >/dev/null
  eval "$(ndb-sandbox env --dir="$1/cluster")"
}
definitions() {
  sql shop -e "SHOW CREATE TABLE orders; SHOW CREATE VIEW revenue; SHOW CREATE TRIGGER spending; SHOW CREATE PROCEDURE buy;
    SHOW CREATE EVENT tidy; SHOW CREATE USER app@localhost; SHOW GRANTS FOR app@localhost"
}

step "1. A shop with a view, a trigger, a procedure, an event and an account."
mkdir old new
start_site old
sql <<'SQL'
CREATE DATABASE shop; USE shop;
CREATE TABLE customers (id INT PRIMARY KEY, spent BIGINT NOT NULL);
CREATE TABLE orders (id INT PRIMARY KEY, customer INT, amount INT, at_ms BIGINT, FOREIGN KEY (customer) REFERENCES customers (id));
INSERT INTO customers SELECT seq, 0 FROM seq_0_to_99;
CREATE VIEW revenue AS SELECT sum(amount) AS total FROM orders;
CREATE TRIGGER spending AFTER INSERT ON orders FOR EACH ROW UPDATE customers SET spent = spent + NEW.amount WHERE id = NEW.customer;
CREATE PROCEDURE buy(n INT) INSERT INTO orders VALUES (n, n % 100, 1 + rand() * 50, unix_timestamp(now(3)) * 1000);
CREATE EVENT tidy ON SCHEDULE EVERY 1 DAY DO DELETE FROM orders WHERE amount = 0;
CREATE USER app@localhost IDENTIFIED BY 'secret';
GRANT SELECT, EXECUTE ON shop.* TO app@localhost;
GRANT NDB_STORED_USER ON *.* TO app@localhost;
SQL
definitions >definitions.txt

step "2. Customers order, while the archive and a backup go to $remote."
seq 1000000 | sed 's/.*/CALL buy(&); SELECT * FROM orders WHERE id = &; DO sleep(0.005);/' |
  sql --user=app --password=secret --unbuffered --skip-reconnect shop >acknowledged.tsv 2>/dev/null &
run ndb-mgm backup archive start --to=old/spool --remote="$remote" --encrypt
run ndb-mgm backup start --wait --remote="$remote" --encrypt
sleep "${TRAFFIC_SECONDS:-20}"
run ndb-mgm check || true

step "3. Every process is killed, and every file is deleted."
kill_servers old
wait
rm -rf old

step "4. A new, empty cluster gets all that the remote has."
start_site new
run ndb-restore --remote="$remote" --to-epoch=latest --quiet
definitions | diff - definitions.txt
echo "the objects and the account are as they were"

sql --user=app --password=secret shop -e 'SELECT * FROM orders ORDER BY id' >restored.tsv
restored=$(wc -l <restored.tsv) acknowledged=$(wc -l <acknowledged.tsv)
cmp <(head -n "$restored" acknowledged.tsv) <(head -n "$acknowledged" restored.tsv)
[ "$(sql shop -e 'SELECT sum(spent) = (SELECT total FROM revenue) FROM customers')" = 1 ]
echo "the first $restored of $acknowledged orders are as they were, and each transaction is whole"

lost_ms=$(($(tail -n 1 acknowledged.tsv | cut -f 4) - $(tail -n 1 restored.tsv | cut -f 4)))
echo "seconds of commits lost: $(((lost_ms + 999) / 1000))"
[ "$lost_ms" -le 15000 ]
