# A cluster for the tests of ndb_sqlite.so, and Python with a connection to it.

setup_file() {
  load cluster
  load ../process/live
  local nodes
  read -ra nodes <<<"${SQLITE_NODES:-1 2}"
  DEFAULTS=$'HeartbeatIntervalDbDb=1500\n'${DEFAULTS:-} start_cluster "${nodes[@]}" # an expelled node would end transactions
}
teardown_file() {
  load cluster
  stop_cluster
}
setup() { load cluster; }

# python: the program on standard input, with `db` connected to the cluster
python() {
  { cat <<'EOF'
import os, sqlite3, sys, time
from decimal import Decimal
def connect(file=":memory:"):
    db = sqlite3.connect(file)
    db.enable_load_extension(True)
    db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
    db.execute("SELECT ndb_connect(?)", (os.environ["NDB_CONNECTSTRING"],))
    return db
def refused(db, sql, words):
    try:
        db.execute(sql)
    except sqlite3.Error as e:
        assert words in str(e), e
    else:
        raise AssertionError(sql + " was accepted")
def soon(condition):  # a rollback returns before its locks have ended
    end = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.02)
db = connect()
def rows(sql, *values, of=db):
    return of.execute(sql, values).fetchall()
def agree(model, sql, values, pick, length):  # a transaction has about `length` statements
    assert rows(sql, *values) == rows(sql, *values, of=model), (sql, values)
    if pick(range(length)) == 0:
        end = pick([sqlite3.Connection.commit, sqlite3.Connection.rollback])
        end(db), end(model)
EOF
    cat; } | /usr/bin/python3 -
}
