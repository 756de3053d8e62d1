#!/usr/bin/env bats
# ndbinfo, NDB's statements and the plugin ndb_rewriter in two MariaDB servers.
load ../cli/cluster
load engine

setup_file() { start_sql --sql-servers=2 --nodes=1 --replicas=1; }
teardown_file() { stop_sql; }
setup() { new_database; }

# as_one_query SERVER TEXT [OPTION..]: the client neither splits it nor removes its comments.
as_one_query() { on "$1" "$2" --delimiter='$$' --comments "${@:3}"; }

@test "every server has the tables that ndb-sql has, and refuses writes" {
  tables=$(ndb-sql --format=tsv -e 'SHOW TABLES FROM ndbinfo' | tail -n +2)
  [ "$(on 2 'SHOW TABLES FROM ndbinfo')" = "$tables" ]
  for table in $tables; do on 1 "SELECT * FROM ndbinfo.$table ORDER BY 2; DESCRIBE ndbinfo.$table" >/dev/null; done
  query='SELECT node_id, param_name, config_value FROM ndbinfo.config_values JOIN ndbinfo.config_params
         ON config_param = param_number ORDER BY param_number'
  [ "$(on 2 "$query")" = "$(ndb-sql --format=tsv -e "$query" | tail -n +2)" ]
  gives 1 "USE ndbinfo; SELECT status, total >> 20, angel_process_id FROM nodes NATURAL JOIN memoryusage NATURAL JOIN processes" \
    'STARTED 128 NULL'
  fails 1 'DELETE FROM ndbinfo.nodes' 1288
  fails 1 'INSERT INTO ndbinfo.nodes (node_id) VALUES (9)' 1471
  fails 1 "DELETE FROM ndbinfo.ndb\$nodes" 1036
  fails 1 "DROP TABLE ndbinfo.ndb\$nodes" 1036
  fails 1 'CREATE TABLE t (a INT) ENGINE=ndbinfo' 1005
}

@test "a session sees its locks, and a dump of ndbinfo loads again" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2)'
  locks='SELECT mode, state FROM ndbinfo.cluster_locks ORDER BY 1'
  gives 1 "BEGIN; $locks; SELECT id FROM t WHERE id = 1 FOR UPDATE; SELECT id FROM t WHERE id = 2 LOCK IN SHARE MODE; $locks" \
    '1;2;S H;X H'
  mariadb-dump --no-defaults --socket="$(socket_of 1)" --databases ndbinfo >"$BATS_TEST_TMPDIR/dump"
  mariadb --no-defaults --socket="$(socket_of 2)" <"$BATS_TEST_TMPDIR/dump"
  gives 2 'SELECT status FROM ndbinfo.nodes' STARTED
}

@test "the rewriter leaves literals alone" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, text VARCHAR(99) DEFAULT 'ENGINE=NDB') ENGINE NDB"
  text='; ALTER TABLE t REORGANIZE PARTITION;'
  as_one_query 1 "INSERT INTO t VALUES (1, 'it\\'s$text'); ALTER TABLE t REORGANIZE PARTITION; /* ' */
                  CREATE TABLE u (id INT PRIMARY KEY) ENGINE=NDB; INSERT INTO t (id) VALUES (2)"
  gives 2 'SELECT text FROM t ORDER BY id; SELECT count(*) FROM u' "it's$text;ENGINE=NDB;0"
}

@test "NDB's add-node procedure runs word for word, and in its plain spelling" {
  for table in a b c; do
    on 1 "CREATE TABLE $table (id INT PRIMARY KEY, v INT UNIQUE) ENGINE NDB; INSERT INTO $table SELECT seq, seq FROM seq_1_to_200"
  done
  ndb-sandbox add --dir="$DIR/box"
  ndb-nodegroup create --nodes="$(on 1 'SELECT node_id FROM ndbinfo.membership WHERE group_id IS NULL')"
  on 1 'ALTER TABLE a ALGORITHM=INPLACE, REORGANIZE PARTITION; ALTER ONLINE TABLE b REORGANIZE PARTITION'
  on 2 'ALTER TABLE c FORCE; ALTER TABLE c FORCE'
  gives 1 "SELECT fq_name, count(DISTINCT node_id), sum(fixed_elem_count) FROM ndbinfo.memory_per_fragment
           WHERE fq_name LIKE '$DB/def/_' GROUP BY 1" "$DB/def/a 2 200;$DB/def/b 2 200;$DB/def/c 2 200"
  gives 1 "SELECT count(*) FROM ndbinfo.jobs WHERE kind = 'reorganise' AND state = 'done'" 3
  gives 2 'OPTIMIZE TABLE a, b; SELECT sum(v) FROM a' "$DB.a optimize status OK;$DB.b optimize status OK;20100"
}

@test "the rewriter can be left out" {
  on 2 'CREATE TABLE t (id INT PRIMARY KEY)'
  on 2 'UNINSTALL PLUGIN ndb_rewriter'
  gone_from_server() { gives 2 "SELECT count(*) FROM information_schema.plugins WHERE plugin_name = 'ndb_rewriter'" 0; }
  until_true gone_from_server
  fails 2 'ALTER TABLE t ALGORITHM=INPLACE, REORGANIZE PARTITION' 1064
  on 2 'ALTER TABLE t ALGORITHM=INPLACE, FORCE'
}
