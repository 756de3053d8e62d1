#!/usr/bin/env bats
# Promises of the manual pages, at their edges: nodes in reserve, stale versions, single user mode, a cluster at rest.
source "$BATS_TEST_DIRNAME/cluster.bash"

setup() {
  start_mgmd 1 2 3:free 4:free
  for node in 1 2 3 4; do start_node $node --initial; done
  ndb-mgm wait --timeout=60
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)'
}
teardown() {
  end_ours KILL "$DIR"/*.pid
  stop_cluster
}

@test "in single user mode, only that user changes the schema" {
  ndb-mgm single-user enter 50
  for statement in 'TRUNCATE TABLE t' 'DROP TABLE t' 'ALTER TABLE t ADD n INT' 'CREATE INDEX i ON t (id)' \
    'CREATE TABLE u (id INT PRIMARY KEY)' 'CREATE TABLE u AS SELECT 1 AS id'; do
    for client in '' 'nodeid=51,'; do
      run ndb-sql -c "$client$NDB_CONNECTSTRING" -e "$statement"
      [[ $status -ne 0 && $output == *'error 299'* ]]
    done
  done
  run ndb-sql -c "nodeid=50,$NDB_CONNECTSTRING" --format=csv -e 'SELECT * FROM t' -e 'CREATE TABLE u (id INT PRIMARY KEY)' -e 'DROP TABLE t'
  [[ $status -eq 0 && $output == $'id\r\n1\r' ]]
}

@test "a node in reserve is down" {
  ndb-mgm stop 3 --wait
  ndb-mgm disable 3
  ndb-mgm stop 3 --wait --timeout=5
  ndb-mgm wait 3 --state=down --timeout=5
}

@test "the critical threshold of memory counts below the warning threshold, too" {
  critical() { run ndb-mgm check --memory-critical=0; [[ $status -eq 2 && $output == 'CRITICAL: node 1 uses'* ]]; }
  until_true critical
}

@test "every verb of backup checks the version first" {
  for verb in "archive start --to=$DIR" "archive stop --to=$DIR" abort 'prune --keep=5' 'remove 1' start; do
    # shellcheck disable=SC2086
    run ndb-mgm backup $verb --if-version=1
    [ "$status" -eq 6 ]
  done
}

@test "dry runs and plans refuse what the change would refuse" {
  run ndb-mgm restart --force --initial 1 2 --dry-run
  [[ $status -eq 1 && $output == *'error 5031'* ]]
  run ndb-reorg start --all --max-p99=soon --dry-run
  [ "$status" -eq 2 ]
  run ndb-mgm map --drain=0
  [[ $status -eq 1 && $output == *'no node group would be left'* ]]
}

# bats test_tags=long
@test "a server that is alone after a shutdown does not pass for one of a new cluster" {
  ndb-mgm shutdown
  cd "$DIR"
  ndb-mgmd -f config.ini --port-file=new-port 3>&-
  ndb-mgmd -f config.ini --port-file=new-port 3>&-
  run ndb-mgm show
  [[ $output == *'the cluster is not known until enough of its servers and data nodes run'* && $output != *'not started'* ]]
  [ "$(ndb-mgm metrics | sed -n 's/^ndb_durable_age_seconds \([0-9]*\).*/\1/p')" -lt 60 ]
  run ndb-mgm start 1
  [[ $status -ne 0 && $output == *'no leader'* && $output != *'no node 1'* ]]
  has_generation
  [[ $(ndb-mgm metrics) != *$'\nndb_tables 0'* ]]
}

# Leaves job 1 paused in the middle of its copying.
half_a_job() {
  seq 2 4000 | ndb-import --table=t --quiet
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --rate=500 --resume-on-failure
  has_moved_some() { [ "$(ndb-reorg status --job=1 --format=json | json 'j["rows_moved"] > 100')" = True ]; }
  until_true has_moved_some
  ndb-reorg pause --job=1
}

@test "the job that copies a fully replicated table does not hide its reorganisation" {
  ndb-sql -e 'CREATE TABLE f (id INT PRIMARY KEY) FULLY_REPLICATED=1'
  half_a_job
  ndb-reorg wait --job=2
  [ "$(ndb-reorg status --format=json | json 'j["id"], j["percent"] == 100 * j["rows_moved"] // j["rows_to_move"]')" = '(1, True)' ]
  ndb-reorg report
  ndb-reorg cancel
  run ndb-reorg wait
  [[ $status -eq 1 && $output == *'job 1'*'rolled back'* ]]
}

@test "a backup of moving rows prints and counts each of them once" {
  half_a_job
  ndb-mgm backup start --wait --to="$DIR/backups"
  [ "$(ndb-restore --print-data "$DIR/backups" | cut -f2 | sort -n)" = "$(seq 4000)" ]
  [[ $(ndb-restore --dry-run --rename=t:u "$DIR/backups") == *' 4,000 rows'* ]]
  run ndb-restore --zero-dates=null --rename=t:u "$DIR/backups"
  [[ $status -ne 0 && $output == *'--zero-dates is for native backups'* ]]
}

@test "a restarted server reports no course of a job that began before it did" {
  half_a_job
  ndb-reorg report
  began=$(ndb-reorg status --format=json | json 'j["started_s"]')
  is_later() { [ "$(date +%s)" -gt "$began" ]; }
  until_true is_later
  ndb-mgm restart 10 --wait
  run ndb-reorg report
  [[ $status -eq 1 && $output == *'has not seen the course of job 1'* ]]
}

@test "a value that the nodes keep is not reported as applied" {
  ndb-config set DataMemory=40M --stored
  for dry_run in --dry-run ''; do
    run ndb-config set DataMemory=48M --stored $dry_run
    [[ $status -eq 0 && $output == *'keep their values'* && $output != *'applied to running'* ]]
  done
  ndb-config --print-config-ini | sed 's/=48M/=56M/' >"$DIR/next.ini"
  [ "$(ndb-config apply "$DIR/next.ini" --format=json | json 'j["changed"], j["plan"]["online"]')" = '(True, [])' ]
  [[ $(ndb-config set DataMemory=64M) == *'applied to running nodes: DataMemory'* ]]
}

@test "CREATE TABLE .. AS fills columns by their names, or else by their places" {
  defined='(id INT PRIMARY KEY, hi INT, lo INT) AS SELECT id'
  ndb-sql -e "CREATE TABLE a $defined, 1 lo, 100 hi FROM t" -e "CREATE TABLE b $defined, 100, 1 FROM t" \
    -e "CREATE TABLE c $defined, 1 lo FROM t"
  run ndb-sql --format=csv -e 'SELECT a.hi, b.hi, c.hi, c.lo FROM a, b, c'
  [ "${lines[1]}" = $'100,100,,1\r' ]
  run ndb-sql -e "CREATE TABLE d $defined, 1 lo, 100 FROM t"
  [[ $status -eq 1 && $output == *"'lo' has another place"* ]]
}

@test "prune reports the files of the archive that it removes" {
  mkdir "$DIR/backups"
  for id in 2 3 4; do
    ndb-mgm backup archive start --to="$DIR/backups" --lag=1 3>&-
    ndb-sql --durable -e "INSERT INTO t VALUES ($id)"
    ndb-mgm backup archive stop --to="$DIR/backups"
  done
  ndb-mgm backup start --wait --to="$DIR/backups"
  prune() { ndb-mgm backup prune --keep=1 --to="$DIR/backups" "$@"; }
  [[ $(prune --dry-run) == 'would remove '*' of the archive' ]]
  [ "$(prune --format=json | json 'j["changed"]')" = True ]
  [[ $(prune) == 'nothing to do'* ]]
}

# bats test_tags=long
@test "an import names the data nodes that are down" {
  ndb-mgm stop 1 2 --abort --force --wait
  run ndb-import --table=t --timeout=2 <<<5
  [[ $status -ne 0 && $output != *'start ndb-mgmd'* ]]
}

@test "the backup of a cluster without tables can be restored" {
  ndb-sql -e 'DROP TABLE t'
  ndb-mgm backup start --wait --to="$DIR/backups"
  [[ $(ndb-restore "$DIR/backups") == 'restored 0 rows of 0 tables'* ]]
}

@test "the rows of many small tables are counted, not estimated" {
  seq 2 40000 | ndb-import --table=t --quiet
  for i in $(seq 120); do echo "CREATE TABLE m$i (id INT PRIMARY KEY); INSERT INTO m$i VALUES (1), (2), (3), (4);"; done | ndb-sql
  ndb-nodegroup create --nodes=3,4
  # shellcheck disable=SC2046
  ndb-reorg start $(seq -f --table=m%g 120) --drain=0 --wait
  [ "$(ndb-reorg status --format=json | json '440 <= j["rows_to_move"] <= 480')" = True ]
}

@test "a plan knows of the copies of a fully replicated table, and of their memory" {
  ndb-sql -e 'CREATE TABLE f (id INT PRIMARY KEY, v VARCHAR(2000)) FULLY_REPLICATED=1'
  seq 18000 | sed "s/$/,$(printf %01000d 0)/" | ndb-import --table=f --quiet
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --table=f --drain=0 --dry-run
  # Two copies of the rows fit into no group. So a table of the new group's own leaves no room for one.
  ndb-sql -e 'CREATE TABLE own (id INT PRIMARY KEY, v VARCHAR(2000))'
  ndb-reorg start --table=own --drain=0 --wait
  seq 18000 | sed "s/$/,$(printf %01000d 0)/" | ndb-import --table=own --quiet
  refused() { run ndb-reorg "$1" --table=f; [[ $status -eq 1 && $output == *'error 9032'* ]]; }
  until_true refused plan
  refused start
}

@test "ndb_connect() follows to a cluster that has replaced the old one" {
  mkfifo "$DIR/replaced"
  python3 - >"$DIR/python.log" 2>&1 3>&- <<'END' &
import os, sqlite3
db = sqlite3.connect(":memory:")
db.enable_load_extension(True)
db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
print(db.execute("SELECT ndb_connect()").fetchone(), flush=True)
open(os.environ["DIR"] + "/replaced").read()
db.execute("SELECT ndb_connect()")
assert db.execute("SELECT id FROM t").fetchall() == [(2,)]
END
  echo $! >"$DIR/python.pid"
  until_true grep -q '1 tables' "$DIR/python.log"
  end_and_wait "$DIR"/node*.started
  end_and_wait "$DIR/mgmd.started"
  rm -r "$DIR"/ndb_*_{fs,mgm}
  mgmd_again
  for node in 1 2 3 4; do start_node $node; done
  ndb-mgm wait --timeout=60
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (2)'
  timeout 10 tee "$DIR/replaced" </dev/null
  wait "$(cat "$DIR/python.pid")"
}

# bats test_tags=long
@test "a transaction that found its first row by a unique index does not depend on that index" {
  ndb-sql -e 'CREATE TABLE r (id INT PRIMARY KEY, u INT, v INT); INSERT INTO r VALUES (1, 7, 0)'
  for _ in $(seq 25); do ndb-sql -e 'CREATE UNIQUE INDEX ru ON r (u)' -e 'DROP INDEX ru'; done 3>&- &
  changer=$!
  while kill -0 $changer 2>/dev/null; do
    yes 'UPDATE r SET v = v + 1 WHERE u = 7;' | head -n 500 | timeout 20 ndb-sql >/dev/null
  done
  wait $changer
  ndb-sql -e "CREATE TABLE k (a VARCHAR(9), b CHAR(2), c DECIMAL(30,2), d DATE, e VARBINARY(4), g BIT(9), u INT UNIQUE, v INT,
    PRIMARY KEY (a, b, c, d, e, g)); INSERT INTO k VALUES ('a', 'b', 1, '2026-01-01', x'00', 1, 7, 0)"
  for u in $(seq 300); do echo "UPDATE k SET v = v + 1 WHERE u = $u;"; done | ndb-sql
  [ "$(ndb-sql --format=csv -e 'SELECT v FROM k')" = $'v\r\n1\r' ]
}

@test "ndb-sql waits for a failover that a long lease delays" {
  ndb-config set HeartbeatIntervalDbDb=1000 --accept-warnings
  ndb-sql -e 'INSERT INTO t SELECT column1 + 1 FROM (VALUES (1), (2), (3), (4), (5), (6), (7), (8), (9))'
  ndb-mgm wait --timeout=60
  freeze "$(cat "$DIR/node2.started")"
  ndb-sql -e 'DELETE FROM t'
  [ "$(ndb-sql --format=csv -e 'SELECT count(*) AS n FROM t')" = $'n\r\n0\r' ]
}

@test "Ctrl-C leaves no empty table of CREATE TABLE .. AS, and ends the script" {
  python3 - <<'PYTHON'
import signal, subprocess, time
endless = "WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n) SELECT x FROM n WHERE x < 0"
tables = lambda: subprocess.check_output(["ndb-sql", "--format=tsv", "-e", "SHOW TABLES"], text=True).split()
sql = subprocess.Popen(["ndb-sql", "--keep-going", "-e", f"CREATE TABLE copy (x INT PRIMARY KEY) AS {endless}; DROP TABLE t"])
try:
    deadline = time.monotonic() + 30
    while "copy" not in tables():
        assert time.monotonic() < deadline
    for _ in range(2):  # as timeout(1) does
        sql.send_signal(signal.SIGINT)
        time.sleep(0.005)
    assert sql.wait(30) == 130
finally:
    sql.kill()
assert "copy" not in tables() and "t" in tables(), tables()
PYTHON
}

@test "orders to nodes notice a change of the configuration since their version" {
  version=$(ndb-mgm show --format=json | json 'j["version"]')
  ndb-config set NoOfFragmentLogFiles=5 --accept-warnings
  for order in 'rolling-restart --pending' 'restart 2' 'stop 2' 'start 2' shutdown 'single-user enter 50'; do
    # shellcheck disable=SC2086
    run ndb-mgm $order --if-version="$version"
    [ "$status" -eq 6 ]
  done
  ndb-mgm restart 2 --dry-run --if-version="$(ndb-mgm show --format=json | json 'j["version"]')"
}

# bats test_tags=long
@test "nobody is told to start a management server that answers" {
  freeze "$(cat "$DIR/node1.started")"
  freeze "$(cat "$DIR/node2.started")"
  run ndb-import --table=t --timeout=2 <<<2
  [[ $status -eq 1 && $output == *'error 4009'* && $output != *'start ndb-mgmd'* ]]
}
