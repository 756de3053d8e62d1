#!/usr/bin/env bats
# ndbinfo, REORGANIZE PARTITION and OPTIMIZE TABLE in ndb-sql and ndb_sqlite.so. The tests share a cluster with
# certificates, which grows from one node group to two.
load cluster.bash

cert() { ndb-cert "$@" --dir="$CA" >/dev/null; }
as() { NDB_TLS_SEARCH_PATH=$CA/$1 "${@:2}"; }
# gives SQL EXPECTED: fields are separated by |, and rows by blanks.
gives() {
  local got
  got=$(rows "$1")
  [ "$got" = "$2" ] || { printf 'statement: %s\nexpected:  %s\ngot:       %s\n' "$1" "$2" "$got" && false; }
}
rows() { ndb-sql --format=tsv -e "$1" | tail -n +2 | tr '\t' '|' | paste -sd' '; }
# refused WORDS SQL
refused() {
  run ndb-sql -e "$2"
  echo "$2: $status $output"
  [[ $status -ne 0 && $output == *"$1"* ]]
}
# with_extension: runs the Python of its input, which has connect() and rows().
with_extension() {
  {
    cat <<'PYTHON'
import os, sqlite3, subprocess, threading, time
def connect(attached=True):
    db = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
    db.enable_load_extension(True)
    db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
    if attached: db.execute("ATTACH ':memory:' AS ndbinfo")
    db.execute("SELECT ndb_connect()")
    return db
db = connect()
rows = lambda sql: db.execute(sql).fetchall()
PYTHON
    cat
  } | python3 -
}

setup_file() {
  export CA=$BATS_FILE_TMPDIR/ca
  export NDB_TLS_SEARCH_PATH=$CA/operator MGMD_OPTIONS=--ndb-tls-search-path=$CA
  cert init
  cert node 1 2 10 --host=127.0.0.1
  cert client operator --role=operator
  cert client monitor --role=monitor
  cert client clerk --role=application --write=rates
  REPLICAS=1 MEMORY=64M DEFAULTS=$'MaxNoOfExecutionThreads=4\nTransactionDeadlockDetectionTimeout=60000' start_mgmd 1 2:free
  for node in 1 2; do start_node $node --initial --ndb-tls-search-path="$CA"; done
  ndb-mgm wait --timeout=60
  ndb-sql <<'SQL'
CREATE DATABASE shop;
CREATE TABLE shop.orders (id INT PRIMARY KEY, code INT UNIQUE, price DECIMAL(30,2), INDEX by_price (price));
CREATE TABLE rates (id INT PRIMARY KEY, v INT) COMMENT='NDB_TABLE=FULLY_REPLICATED=1';
CREATE TABLE wide (id INT PRIMARY KEY, filler VARCHAR(900));
INSERT INTO rates VALUES (1, 1), (2, 2);
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100)
  INSERT INTO shop.orders SELECT i, i, '0.10' FROM n;
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20000)
  INSERT INTO wide SELECT i, printf('%900d', i) FROM n;
SQL
}
teardown_file() { stop_cluster; }

@test "ndbinfo is a database whose tables can be listed, described and read, and the manual has them all" {
  gives 'SHOW DATABASES' 'main ndbinfo shop'
  tables=$(rows 'SHOW TABLES FROM ndbinfo')
  [ "$tables" = "$(sed -n 's/^\.It Ic //p' "$BATS_TEST_DIRNAME/../../man/ndbinfo.7" | paste -sd' ')" ]
  for table in $tables; do ndb-sql -e "BEGIN; SELECT * FROM ndbinfo.$table; COMMIT" >/dev/null; done
  [[ $(rows 'USE ndbinfo; DESCRIBE nodes') == 'node_id|bigint|YES|'*' status|varchar(512)|YES|'* ]]
  gives "USE NDBINFO; SELECT Nodes.node_id, status, start_phase, uptime < 3600 FROM Nodes WHERE status = 'started'" \
    '1|STARTED|0|1 2|STARTED|0|1'
  gives 'SELECT price * 3, ndbinfo.nodes.status FROM shop.orders JOIN ndbinfo.nodes ON id = node_id' \
    '0.30|STARTED 0.30|STARTED'
  refused 'no such table' 'SELECT * FROM ndbinfo.absent'
  refused 'no such table' 'SELECT * FROM nodes'
}

@test "nothing changes ndbinfo" {
  for statement in 'DELETE FROM ndbinfo.nodes' 'USE ndbinfo; INSERT INTO jobs (job_id) VALUES (1)' 'DROP TABLE ndbinfo.nodes' \
    'UPDATE ndbinfo.nodes SET uptime = 0' 'CREATE TABLE ndbinfo.t (a INT)' 'TRUNCATE ndbinfo.jobs' \
    'OPTIMIZE TABLE ndbinfo.jobs' 'RENAME TABLE wide TO ndbinfo.wide'; do
    refused 'can only be queried' "$statement"
  done
  refused 'may not be modified' 'DELETE FROM "ndbinfo.nodes"'
  refused ndbinfo 'DROP DATABASE ndbinfo'
}

@test "the figures of nodes are real" {
  gives "SELECT process_id, node_version FROM ndbinfo.processes WHERE node_id = 2 AND node_type = 'NDB'" \
    "$(cat "$DIR/node2.started")|$(ndb-node --version | cut -d' ' -f2)"
  gives 'SELECT node_id, coalesce(group_id, -1), president IN (1, 2, 10) FROM ndbinfo.membership' '1|0|1 2|-1|1'
  gives 'SELECT node_id, total / 1048576, used > 18000000 FROM ndbinfo.memoryusage' '1|64|1 2|64|0'
  gives 'SELECT count(*) > 1, min(used > 0 AND used < total) FROM ndbinfo.logspaces WHERE node_id = 1' '1|1'
  writes="SELECT sum(val) FROM ndbinfo.counters WHERE block_name = 'DBTC' AND counter_name = 'WRITES'"
  before=$(rows "$writes")
  ndb-sql -e "UPDATE wide SET filler = upper(filler) || '' WHERE id IN (1, 2, 3); INSERT INTO wide VALUES (-1, ''), (-2, '')"
  gives "SELECT ($writes) - $before BETWEEN 2 AND 5" 1
  gives "SELECT type, sum(fixed_elem_count), min(fixed_elem_alloc_bytes) > 0 FROM ndbinfo.memory_per_fragment
         WHERE fq_name = 'shop/def/orders' OR fq_name LIKE 'sys/def/%/by_price' OR fq_name LIKE '%\$unique' GROUP BY 1" \
    'Ordered index|100|1 Unique hash index|100|1 User table|100|1'
}

@test "config_values has what a node runs with" {
  gives 'SELECT count(*) - count(DISTINCT param_number) FROM ndbinfo.config_params' 0
  value() {
    gives "SELECT config_value FROM ndbinfo.config_values JOIN ndbinfo.config_params ON config_param = param_number
           WHERE node_id = $1 AND param_name = '$2'" "$3"
  }
  value 1 NoOfReplicas 1
  ndb-config set TransactionInactiveTimeout=700000 MaxNoOfExecutionThreads=2
  value 1 TransactionInactiveTimeout 700000
  value 1 MaxNoOfExecutionThreads 4
  ndb-config set --live --nodes=2 TransactionInactiveTimeout=800000
  value 2 TransactionInactiveTimeout 800000
}

@test "cluster_locks shows who waits for whom, to those who may read the table" {
  with_extension <<'PYTHON'
holder, waiter = connect(), connect(attached=False)
assert waiter.execute("PRAGMA table_info(jobs)").fetchall() == []
assert waiter.execute('SELECT count(*) FROM "ndbinfo.nodes"').fetchone()[0] > 0
assert rows("SELECT * FROM ndbinfo.cluster_locks") == []
holder.execute("SELECT ndb_isolation('READ COMMITTED')")  # it locks rows, and no ranges
holder.executescript("BEGIN; DELETE FROM wide WHERE id = 7; INSERT INTO rates VALUES (3, 3); SELECT * FROM rates")
holder.execute("UPDATE wide SET filler = 'x' WHERE id BETWEEN 100 AND 10000")
thread = threading.Thread(target=lambda: waiter.execute("UPDATE wide SET filler = '' WHERE id = 7"))
thread.start()
waits = """SELECT w.mode, h.mode, h.state, h.detail, h.op, w.transid <> h.transid, w.rowid = h.rowid, fq_name,
                  h.duration_millis >= w.duration_millis
           FROM ndbinfo.cluster_locks w JOIN ndbinfo.dict_obj_info ON id = w.tableid JOIN ndbinfo.cluster_locks h
             ON (h.node_id, h.block_instance, h.lock_num) = (w.node_id, w.block_instance, w.waiting_for)
           WHERE w.state = 'W'"""
end = time.time() + 50
while not rows(waits) and time.time() < end:
    time.sleep(0.05)
assert rows(waits) == [("X", "X", "H", "*", "DELETE", 1, 1, "main/def/wide", 1)], rows(waits)

def seen_by(name):
    query = "SELECT DISTINCT fq_name FROM ndbinfo.cluster_locks JOIN ndbinfo.dict_obj_info ON id = tableid ORDER BY 1"
    done = subprocess.run(["ndb-sql", "--format=tsv", "-e", query], capture_output=True, text=True, check=True,
                          env=dict(os.environ, NDB_TLS_SEARCH_PATH=os.environ["CA"] + "/" + name))
    return done.stdout.split()[1:], "more locks than" in done.stderr
assert rows("SELECT count(*) > 9900 FROM ndbinfo.cluster_locks") == [(1,)]
assert not seen_by("operator")[1] and "main/def/wide" in seen_by("operator")[0]
assert "main/def/rates" in seen_by("clerk")[0] and "main/def/wide" not in seen_by("clerk")[0]
assert seen_by("monitor") == ([], False)
holder.execute("ROLLBACK")
thread.join()
PYTHON
}

@test "the extension reads ndbinfo and runs NDB's statements" {
  with_extension <<'PYTHON'
assert rows("SELECT node_id FROM ndbinfo.nodes") == rows('SELECT node_id FROM "ndbinfo.nodes"') == [(1,), (2,)]
assert rows("SELECT ndb_sql('SELECT count(*) FROM ndbinfo.memoryusage')") == [(2,)]
assert rows("SELECT ndb_sql('ALTER ONLINE TABLE rates REORGANIZE PARTITION; OPTIMIZE TABLE rates')") == [("rates",)]
rows("DROP TABLE IF EXISTS nodes")
rows("SELECT ndb_connect('%s')" % os.environ["NDB_CONNECTSTRING"])
rows("SELECT ndb_sql('USE ndbinfo')")
assert rows("SELECT count(*) FROM nodes") == [(2,)]
try:
    rows("DELETE FROM ndbinfo.nodes")
    assert False
except sqlite3.OperationalError as e:
    assert "may not be modified" in str(e)
PYTHON
}

@test "OPTIMIZE TABLE frees the pages that a node would not free by itself" {
  used='SELECT used FROM ndbinfo.memoryusage WHERE node_id = 1'
  ndb-sql -e 'OPTIMIZE TABLE wide; DELETE FROM wide WHERE id % 25 = 0'
  before=$(rows "$used")
  gives 'OPTIMIZE TABLE wide, shop.orders' 'wide|optimize|status|OK shop.orders|optimize|status|OK'
  gives "SELECT $before - ($used) > 500000" 1
  gives 'SELECT count(*), sum(trim(filler) = CAST(id AS TEXT)) FROM wide WHERE id > 7' '19193|19193'
  as clerk gives 'OPTIMIZE LOCAL TABLE rates' 'rates|optimize|status|OK'
  as clerk refused "lacks the right 'write'" 'OPTIMIZE TABLE rates, wide'
  gives 'OPTIMIZE rates, shop.orders' 'rates|optimize|status|OK shop.orders|optimize|status|OK'
  refused 'write OPTIMIZE TABLE' 'OPTIMIZE'
  refused 'no such table: absent' 'OPTIMIZE TABLE wide, absent'
  refused 'write OPTIMIZE TABLE' 'OPTIMIZE TABLE wide,'
}

@test "REORGANIZE PARTITION returns when the table is on the new node group" {
  refused 'statement of its own' 'ALTER TABLE wide ADD c INT, REORGANIZE PARTITION'
  refused 'takes no list' 'ALTER TABLE wide REORGANIZE PARTITION p0 INTO (PARTITION p1)'
  refused 'moves rows' 'ALTER TABLE wide ALGORITHM=INSTANT, REORGANIZE PARTITION'
  refused 'between BEGIN and COMMIT' 'BEGIN; ALTER TABLE wide REORGANIZE PARTITION'
  ndb-nodegroup create --nodes=2
  as clerk refused "lacks the right 'operate'" 'ALTER TABLE rates REORGANIZE PARTITION'
  gives "USE shop; ALTER TABLE orders ALGORITHM=INPLACE, REORGANIZE PARTITION;
         SELECT current_primary FROM ndbinfo.table_fragments JOIN ndbinfo.dict_obj_info ON id = table_id
         WHERE fq_name = 'shop/def/orders' GROUP BY 1" '1 2'
  gives 'ALTER ONLINE TABLE shop.orders REORGANIZE PARTITION;
         SELECT kind, state, table_name, rows_moved > 0 FROM ndbinfo.jobs' 'reorganise|done|shop.orders|1'
  gives 'SELECT count(*), sum(code) FROM shop.orders' '100|5050'
  gives "ALTER ONLINE TABLE rates REORGANIZE PARTITION;
         SELECT sum(fixed_elem_count) FROM ndbinfo.memory_per_fragment WHERE node_id = 2 AND parent_fq_name = 'main/def/rates'" 2
  gives "SELECT count(*) FROM ndbinfo.jobs WHERE state <> 'done'" 0
}
