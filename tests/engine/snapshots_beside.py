#!/usr/bin/env python3
"""Snapshots that begin during a change of a table show all of its rows afterwards, or fail with error 1412.

usage: snapshots_beside.py DATABASE SOCKET SOCKET. Each wrong answer is a line. Exit status: 0 none, 1 some.
"""
import sys
from concurrent.futures import ThreadPoolExecutor, wait

from sql_session import Session

ROWS, READERS, PAUSE_S, TABLE_CHANGED = 2000, 40, 0.002, 1412
COLUMNS = "(id INT PRIMARY KEY, n INT, word VARCHAR(9))"
SOURCE = f"SELECT seq id, seq n, 'apple' word FROM seq_1_to_{ROWS}"
PARTITIONS = "PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (0), PARTITION high VALUES LESS THAN MAXVALUE)"
# A change, and a read that finds every row. Each change starts from the result of the one before.
STEPS = [
    (f"CREATE TABLE t {COLUMNS} ENGINE = InnoDB {SOURCE}", None),
    ("ALTER TABLE t ENGINE = NDB", "t"),
    ("ALTER TABLE t MODIFY n BIGINT", "t"),
    ("ALTER TABLE t ADD KEY k (n)", "t FORCE INDEX (k) WHERE n > 0"),
    ("ALTER TABLE t DROP KEY k, ADD UNIQUE u (n) USING HASH", f"seq_1_to_{ROWS} STRAIGHT_JOIN t ON n = seq"),
    ("ALTER TABLE t MODIFY n INT, ALGORITHM = COPY", f"seq_1_to_{ROWS} STRAIGHT_JOIN t ON n = seq"),
    ("ALTER TABLE t DROP KEY u, ADD KEY g (n) COMMENT 'NDB_INDEX=GLOBAL'", f"t, seq_1_to_{ROWS} WHERE n = 7"),
    ("ALTER TABLE t DROP KEY g, ADD FULLTEXT f (word)", "t WHERE MATCH (word) AGAINST ('apple' IN BOOLEAN MODE)"),
    ("ALTER TABLE t DROP KEY f, RENAME TO u, ALGORITHM = COPY", "u"),
    (f"CREATE TABLE p {COLUMNS} {PARTITIONS}", None),
    ("ALTER TABLE p EXCHANGE PARTITION high WITH TABLE u", "p"),
    ("ALTER TABLE p CONVERT PARTITION high TO TABLE t", "t"),
    ("ALTER TABLE p CONVERT TABLE t TO PARTITION high VALUES LESS THAN MAXVALUE", "p"),
    ("CREATE TABLE t SELECT * FROM p", "t"),
]


def begin_snapshots(readers, change):
    """Returns the readers that have begun one. The last of them does so after the change."""
    begun = []
    for reader in readers[:-1]:
        reader.run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        begun.append(reader)
        if wait([change], PAUSE_S).done:
            break
    change.result()
    readers[-1].run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
    return [*begun, readers[-1]]


def wrong_answers(readers, source):
    for reader in readers:
        answer = reader.ask(f"SELECT count(*) FROM {source}")
        reader.run("COMMIT")
        if answer.error == TABLE_CHANGED and reader is not readers[-1]:
            continue
        if answer.error or int(answer.rows[0][0]) != ROWS:
            yield f"{answer}, {answer.rows}"


def main():
    database, *sockets = sys.argv[1:]
    changer = Session(sockets[0], database)
    readers = [Session(sockets[n % 2], database) for n in range(READERS)]
    status = 0
    with ThreadPoolExecutor(1) as pool:
        for statement, source in STEPS:
            if source is None:
                changer.run(statement)
                continue
            begun = begin_snapshots(readers, pool.submit(changer.run, statement))
            for answer in set(wrong_answers(begun, source)):
                print(f"{statement}: {answer}")
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
