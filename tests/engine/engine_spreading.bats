#!/usr/bin/env bats
# Growth ends, with one skewed table, 300 small ones and unequal node groups.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=1 --set=DataMemory=60M; }
teardown_file() { stop_sql; }

@test "ndb-converge spreads tables in one job, and a second run moves nothing" {
  new_database
  on 1 "CREATE TABLE items (id INT PRIMARY KEY, name VARCHAR(40), UNIQUE (name));
    INSERT INTO items SELECT seq, md5(seq) FROM seq_1_to_40000;
    CREATE TABLE events (cust INT, id INT, body VARCHAR(400), PRIMARY KEY (cust, id)) PARTITION BY KEY (cust);
    INSERT INTO events SELECT if(seq % 10 < 5, 1, seq % 7), seq, repeat(md5(seq), 10) FROM seq_1_to_30000;
    $(for n in {1..300}; do echo "CREATE TABLE t$n (id INT PRIMARY KEY); INSERT INTO t$n VALUES (1), (2), (3);"; done)"
  ndb-config --print-config-ini >"$DIR/grown.ini"
  printf '\n[ndbd]\nNodeId=%s\nHostName=localhost\nDataMemory=%s\n' 3 150M 4 40M 5 40M 6 150M >>"$DIR/grown.ini"
  ndb-converge "$DIR/grown.ini" --start="cd $DIR/box && ndb-node --ndb-nodeid={id}" 3>&-
  ndb-reorg status --all --format=json | jq -e '.jobs | length == 1'
  ndb-reorg start --all | grep 'nothing to do'
}
