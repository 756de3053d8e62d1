#!/usr/bin/env bats
# bats file_tags=long
# Debian's pt-online-schema-change and mydumper on one server, beside short and long transactions on the other.
load ../cli/cluster
load engine
load engine_applications
load engine_traffic

setup_file() {
  needs percona-toolkit mydumper
  start_sql
}
teardown_file() { stop_sql; }
setup() {
  new_database
  on 1 "CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY, n INT); INSERT INTO orders SELECT seq, 0 FROM seq_1_to_6000;
        CREATE TABLE bills LIKE orders; CREATE TABLE parcels LIKE orders"
  TRAFFIC=()
  traffic short 2 orders 0
  traffic long 2 orders 1.5
  traffic_goes_on
}
teardown() { stop_traffic; }

# orders SECONDS: a transaction that adds a row to each table.
orders() {
  echo "BEGIN; INSERT INTO orders (n) VALUES (1); DO sleep($1); INSERT INTO bills (n) VALUES (1);" \
    "INSERT INTO parcels (n) VALUES (1); COMMIT; SELECT 'done'//"
}

@test "pt-online-schema-change keeps every committed row" {
  for column in a b c; do
    pt-online-schema-change --alter "ADD $column INT" --execute --no-version-check --recursion-method=none --chunk-size=500 \
      "S=$(socket_of 1),u=root,D=$DB,t=orders"
  done
  traffic_goes_on
  stop_traffic
  wait "${TRAFFIC[@]}"
  committed=$(cat "$DIR/$DB".{short,long}.out | wc -l)
  gives 2 'SELECT count(*), count(c) FROM orders' "$((6000 + committed)) 0"
  run grep -hv '^ERROR 1213 ' "$DIR/$DB".{short,long}.err # the tool's copy can deadlock with its triggers, as on InnoDB
  [ "$output" = "" ]
}

@test "mydumper's threads all dump the same moment" {
  for round in {1..5}; do
    mydumper --socket="$(socket_of 1)" --user=root --database="$DB" --threads=3 --outputdir="$DIR/dump$round"
    myloader --socket="$(socket_of 1)" --user=root --database="copy$round" --directory="$DIR/dump$round"
    DB=copy$round gives 1 'SELECT count(*), count(DISTINCT n), min(n) > 0 FROM (SELECT sum(n) AS n FROM orders
      UNION ALL SELECT sum(n) FROM bills UNION ALL SELECT sum(n) FROM parcels) AS sums' '3 1 1'
  done
  [ "$(cat "$DIR/$DB".{short,long}.err)" = "" ]
}
