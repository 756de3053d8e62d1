"""The figures of scripts/bench --only queue, as one line of JSON.

    job_queue.py PROGRAMS SECONDS

A MariaDB server in front of two data nodes serves a job queue from NDB and from InnoDB, in turn. Then it reads the newest
children of a small parent and of a large one.
"""
import json
import os
import statistics
import sys
import tempfile

from harness import INNODB, Database, Figures, Session, compare_rates, sandbox

PROGRAMS, SECONDS = sys.argv[1], sys.argv[2]
WORKERS, JOBS, TURNS, PAGES = 32, 100_000, 3, 500
FEW_CHILDREN, MANY_CHILDREN = 1000, 100_000


def jobs_a_second(database: Database) -> float:
    session = Session(database)
    session.rows("CREATE OR REPLACE TABLE job (id BIGINT AUTO_INCREMENT PRIMARY KEY, queue VARCHAR(20), "
                 "body TEXT, KEY (queue))")
    session.rows(f"INSERT INTO job SELECT seq, 'mail', seq FROM seq_1_to_{JOBS}")
    session.rows("ANALYZE TABLE job")
    script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "queue.lua")
    return database.sysbench_rate(script, f"--threads={WORKERS}", f"--time={SECONDS}")


def page_growth(session: Session) -> Figures:
    """The newest rows belong to other rooms, so a walk along the primary key would be slow."""
    session.rows("CREATE TABLE message (id BIGINT AUTO_INCREMENT PRIMARY KEY, room INT, body TEXT, KEY (room))")
    for room, rows in (("1", FEW_CHILDREN), ("2", MANY_CHILDREN), ("3 + seq % 100", MANY_CHILDREN)):
        session.rows(f"INSERT INTO message (room, body) SELECT {room}, seq FROM seq_1_to_{rows}")
    session.rows("ANALYZE TABLE message")
    turns = [[session.seconds(f"SELECT * FROM message WHERE room = {room} ORDER BY id DESC LIMIT 10") for room in (1, 2)]
             for _ in range(PAGES)]
    few, many = (statistics.median(seconds) for seconds in zip(*turns))
    return {"page_growth": round(many / few, 2), "page_seconds": round(many, 6)}


with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
      sandbox(PROGRAMS, f"{scratch}/cluster", ["--sql-servers=1", "--set=DataMemory=256M"], INNODB) as variables):
    ndb, innodb = (Database(variables["NDB_SQL_SOCKETS"], engine) for engine in ("ndbcluster", "innodb"))
    ndb.create()
    innodb.create()
    print(json.dumps(compare_rates("queue", jobs_a_second, TURNS, ndb, innodb=innodb) | page_growth(Session(ndb))))
