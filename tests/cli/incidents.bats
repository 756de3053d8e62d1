#!/usr/bin/env bats
# An operator finds the cause of an incident and ends it (drills.py), with two SQL servers and two workers on each node.
# shellcheck disable=SC2016
load cluster
load ../engine/engine
load ../engine/engine_applications
load sql_server

setup_file() { start_sql --sql-servers=2 --set=DataMemory=32M --set=MaxNoOfExecutionThreads=4; }
teardown_file() {
  end_ours KILL "$DIR"/*.started
  stop_sql
}
drill() { python3 -B "$BATS_TEST_DIRNAME/drills.py" "$@"; }

@test "drill: an idle transaction blocks others" { drill idle_holder; }
@test "drill: one key takes most of the load" { drill hot_key; }
@test "drill: a forgotten snapshot holds memory" { drill forgotten_snapshot; }

# bats test_tags=long
@test "the three drills in a browser" {
  needs chromium chromium-driver python3-selenium
  drill --browser idle_holder hot_key forgotten_snapshot
}

@test "deadlocks are listed, and table locks and named locks can be ended" { drill locks_and_deadlocks; }
@test "the tables that monitors read have real values" { drill monitors; }

@test "a sandbox prints the address of its page, and show lists the SQL servers" {
  ndb-sandbox start | grep -E '^its status page is http://127\.0\.0\.1:[0-9]+/$'
  for port in $NDB_SQL_PORTS; do ndb-mgm show | grep -E "^mariadbd\[[0-9]+\] +$(uname -n) +127.0.0.1 +$port "; done
  [ "$(ndb-mgm -e SHOW | sed -n '/mysqld(API)/,$p' | grep -cE '^id=(0|50).@127.0.0.1')" = 2 ]
}

@test "plan names the indexes whose look-ups ask every fragment" {
  new_database
  on 1 'CREATE TABLE t (a INT, b INT, `c``d` INT, e INT, PRIMARY KEY (a, b), INDEX c (`c``d`), INDEX e (e));
        CREATE TABLE near (a INT, b INT, PRIMARY KEY (a, b)) PARTITION BY KEY (a);
        INSERT INTO t SELECT seq, 1, seq, seq FROM seq_1_to_500; INSERT INTO near SELECT a, b FROM t'
  for i in $(seq 110); do
    echo "SELECT * FROM t WHERE a = $i; SELECT * FROM t WHERE \`c\`\`d\` = $i; SELECT * FROM t WHERE e BETWEEN $i AND $i + 1;"
    for a in 1 2 3 4 5 6; do echo "SELECT * FROM near WHERE a = $a;"; done
  done >"$DIR/lookups.sql"
  on 1 "source $DIR/lookups.sql" >/dev/null
  diff - <(ndb-reorg plan --all --format=json | jq -r '.plans[].broadcasts[]?.cure' | sort) <<EOS
ALTER TABLE \`$DB\`.\`t\` DROP INDEX \`c\`, ADD INDEX \`c\` (\`c\`\`d\`) COMMENT 'NDB_INDEX=GLOBAL'
ALTER TABLE \`$DB\`.\`t\` PARTITION BY KEY (\`a\`)
EOS
  on 1 "$(ndb-reorg plan --table="$DB.t" 2>&1 | sed -n 's/.*have asked all 4 fragments; to ask one: \(.*PARTITION.*\)/\1/p')"
  [[ $(ndb-reorg plan --table="$DB.t" 2>&1) != *PARTITION* ]]
  on 1 "source $DIR/lookups.sql" >/dev/null
  on 1 "$(ndb-reorg plan --all --format=json | jq -er '.plans[].broadcasts[]?.cure')"
  [[ $(on 2 'SHOW CREATE TABLE t') == *NDB_INDEX=GLOBAL* ]]
  on 1 "source $DIR/lookups.sql" >/dev/null
  [[ $(ndb-reorg plan --table="$DB.t" 2>&1) != *'to ask one'* ]]
}

@test "an SQL server takes a node id, and its health check follows the data nodes" {
  id=$(ndb-mgm show --format=json | jq 'first(.nodes[] | select(.type == "api")).id')
  start_sql_server "$DIR/third" --ndb-nodeid="$id"
  figure_is() { [ "$(through_mariadb -e "SHOW GLOBAL STATUS LIKE 'Ndb_$1'" | cut -f2)" = "$2" ]; }
  is_listed() { ndb-mgm -e SHOW | grep "^id=$id.@127.0.0.1"; }
  figure_is cluster_node_id "$id"
  until_true is_listed
  until_true figure_is number_of_ready_data_nodes 2
  for node in 2 1; do
    end_ours KILL "$DIR/box/ndb_$node.pid"
    until_true figure_is number_of_ready_data_nodes $((node - 1))
  done
  figure_is number_of_data_nodes 2
}
