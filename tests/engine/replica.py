#!/usr/bin/env python3
"""Compares a database in the cluster with that of a replica which follows the cluster's binary log.

With --steps, the two SQL servers first run the paragraphs of a file in turn, and each is followed by a comparison.
With --seeds, they make the random changes of random_alter.py instead. Exit status: 0 all is equal, 1 not.
"""
import argparse
import collections
import re
import sys
from typing import Any

from random_alter import Comparison, Difference, definition, require_same
from sql_session import Failed, Session

OBJECTS = [
    "SELECT table_name, table_type FROM information_schema.tables WHERE table_schema = database()",
    "SELECT * FROM information_schema.views WHERE table_schema = database()",
    "SELECT * FROM information_schema.schemata WHERE schema_name = database()",
    "SELECT name, type, sql_data_access, is_deterministic, security_type, param_list, returns, body, definer, sql_mode, "
    "comment, character_set_client, db_collation, aggregate FROM mysql.proc WHERE db = database()",
]


def catch_up(source: Session, replica: Session) -> None:
    source.run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
    source.run("COMMIT")
    position = source.run("SELECT @@gtid_binlog_pos")[0][0].decode()
    for _ in range(1500):
        if replica.run(f"SELECT master_gtid_wait('{position}', 0.2)")[0][0] == b"0":
            return
        status = replica.run("SHOW SLAVE STATUS")[0]
        sql_error, io_errno, io_error = status[19], status[34], status[35]
        if sql_error or io_errno == b"1236":
            raise Difference(f"the replica has stopped: {(sql_error or io_error).decode()}")
    raise Difference("the replica does not catch up")


def clauses(session: Session, table: str, is_source: bool = False) -> list[str]:
    """The order of indexes may differ. A replica must lack the cluster's PARTITION BY KEY."""
    text = re.sub(r" USING HASH| `STORAGE`=\w+", "", definition(session, table))
    if is_source:
        text = text.partition("\n PARTITION BY KEY")[0]
    return [line.rstrip(",") for line in text.splitlines()]


def compare(source: Session, replica: Session, database: str) -> None:
    catch_up(source, replica)
    for session in source, replica:
        session.run(f"USE {database}")
    for query in OBJECTS:
        require_same(replica.run(query), source.run(query), query)
    for name, kind in source.run(OBJECTS[0]):
        table = "`" + name.decode().replace("`", "``") + "`"
        if kind == b"BASE TABLE":
            require_same(clauses(replica, table), clauses(source, table, is_source=True), f"the definition of {table} differs")
        rows = [[tuple(value if len(value or b"") < 99 else hash(value) for value in row)
                 for row in session.run(f"SELECT * FROM {table}")] for session in (replica, source)]
        require_same(*rows, f"the rows of {table} differ")


def run_steps(path: str, sockets: list[str], database: str) -> None:
    first, second, source = (Session(socket, database) for socket in (*sockets[:2], sockets[0]))
    replica = Session(sockets[2])
    with open(path, encoding="utf-8") as file:
        for paragraph in file.read().split("\n\n"):
            print(paragraph.splitlines()[0])
            for statement in filter(None, re.split(r";$\s*", paragraph, flags=re.MULTILINE)):
                first.run(statement)
            compare(source, replica, database)
            first, second = second, first


class ReplicatedChanges(Comparison):
    def __init__(self, seed: int, sockets: list[str]) -> None:
        super().__init__(seed, sockets)
        self.source, self.replica = Session(sockets[0]), Session(sockets[2])

    def step(self, statement: Any) -> None:
        super().step(statement)
        print(statement.text)
        compare(self.source, self.replica, self.databases[1])


def run_seeds(seeds: range, sockets: list[str]) -> None:
    counts: collections.Counter[str] = collections.Counter()
    for seed in seeds:
        print("seed", seed)
        changes = ReplicatedChanges(seed, sockets)
        changes.run(20)
        changes.close()
        counts += changes.counts
    if not counts["succeeded"] or not counts["writes"]:
        raise Difference("nothing has changed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--database")
    parser.add_argument("--steps", metavar="FILE")
    parser.add_argument("--seeds", type=int, nargs=2, metavar=("FIRST", "LAST"))
    parser.add_argument("sockets", nargs=3, metavar="socket", help="of two SQL servers and the replica")
    options = parser.parse_args()
    try:
        if options.seeds:
            run_seeds(range(options.seeds[0], options.seeds[1] + 1), options.sockets)
        elif options.steps:
            run_steps(options.steps, options.sockets, options.database)
        else:
            compare(Session(options.sockets[0]), Session(options.sockets[2]), options.database)
    except (Difference, Failed) as difference:
        sys.exit(str(difference))


if __name__ == "__main__":
    main()
