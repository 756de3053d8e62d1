#!/usr/bin/env bats
# The leases of programs, with certificates, and with workers that have links of their own. A lease lasts 2 s here.
load ../cli/cluster

setup() {
  local ca=$BATS_TEST_TMPDIR/ca
  export NDB_TLS_SEARCH_PATH=$ca/operator
  ndb-cert init --dir="$ca"
  ndb-cert node 1 10 --host=127.0.0.1 --dir="$ca"
  ndb-cert client operator --role=operator --dir="$ca"
  DEFAULTS=$'RequireTls=1\nHeartbeatIntervalDbDb=15000\nHeartbeatIntervalDbApi=500\nThreadConfig=ldm={count=2}' \
    MGMD_OPTIONS=--ndb-tls-search-path=$ca REPLICAS=1 start_mgmd 1
  start_node 1 --worker-threads=yes --ndb-tls-search-path="$ca"
  ndb-mgm wait --timeout=60
}
teardown() { stop_cluster; }

# The frozen child is the clock: its lease began after the parent's last call.
@test "an idle program keeps its transaction for longer than its frozen child" {
  ndb-sql -e "CREATE TABLE held (k INT PRIMARY KEY, n INT); INSERT INTO held VALUES (1, 0), (2, 0)"
  /usr/bin/python3 - <<'EOF'
import os, signal, sqlite3, subprocess, sys

def hold(k: int) -> sqlite3.Connection:
    db = sqlite3.connect(":memory:")
    db.enable_load_extension(True)
    db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
    db.execute("SELECT ndb_connect()")
    for _ in range(500):  # meanwhile the link to the row's worker comes up
        db.execute("SELECT n FROM held WHERE k = ?", (k,)).fetchall()
    db.execute("UPDATE held SET n = n + 100 WHERE k = ?", (k,))
    return db

idle = hold(1)
child = os.fork()
if child == 0:
    frozen = hold(2)
    os.kill(os.getpid(), signal.SIGSTOP)
    try:
        frozen.commit()
        sys.exit("it has committed without a lease")
    except sqlite3.Error as e:
        assert "HeartbeatIntervalDbApi" in str(e), e
    frozen.rollback()
    with frozen:
        frozen.execute("UPDATE held SET n = n + 10 WHERE k = 2")
    sys.exit(0)
os.waitpid(child, os.WUNTRACED)
freed = any(subprocess.call(["ndb-sql", "-e", "UPDATE held SET n = n + 1 WHERE k = 2"]) == 0 for _ in range(2))
os.kill(child, signal.SIGCONT)
assert os.wait()[1] == 0 and freed
idle.commit()
assert idle.execute("SELECT n FROM held ORDER BY k").fetchall() == [(100,), (11,)]
EOF
  until_true grep -rq --include='*.log' 'the lease of a client of worker . has expired' "$DIR"
}
