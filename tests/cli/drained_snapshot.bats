#!/usr/bin/env bats
# A snapshot that is open while a node group is drained.
load sqlite
export SQLITE_NODES='1 2 3 4'

@test "a drained group frees its rows, and keeps only their versions for the snapshot" {
  ndb-sql -e 'CREATE TABLE moved (id INT PRIMARY KEY, n INT, v VARCHAR(1000), INDEX (n))'
  seq 6000 | awk '{ printf "%d,%d,%0900d\n", $1, $1, $1 }' | ndb-import --table=moved --quiet
  python <<'EOF'
import json, subprocess
def used():
    report = subprocess.check_output(["ndb-mgm", "report", "memory", "3", "4", "--format=json"])
    return max(n["memory_used"] for n in json.loads(report)["nodes"])
query = "SELECT count(*), sum(id) FROM moved WHERE n > 100"
rows("SELECT ndb_snapshot()")
before = rows(query)
soon(lambda: used() > 2_700_000)
subprocess.run(["ndb-reorg", "start", "--all", "--drain=1", "--wait"], check=True)
soon(lambda: used() < 1_500_000)
assert rows(query) == before
EOF
}
