#!/usr/bin/env python3
"""Writers with cascades on two servers must lose no acknowledged write to ALTER TABLE, on any of its routes.

The first server makes the changes. An online copy pauses after its scan until the writers of both servers have gone on.
Exit status: 0 all writes are there, 1 not.
"""
import argparse
import itertools
import random
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from random_alter import RETRYABLE, Difference, require, require_same
from sql_session import Failed, Session

SCHEMA = ["CREATE TABLE p (id INT PRIMARY KEY)",
          """CREATE TABLE t (id INT PRIMARY KEY, p INT REFERENCES p (id) ON DELETE CASCADE ON UPDATE CASCADE, u INT UNIQUE,
             n INT, f FLOAT DEFAULT 1, word VARCHAR(9) COLLATE utf8mb3_bin DEFAULT 'word', body MEDIUMTEXT,
             town VARCHAR(9) COLLATE utf8mb4_polish_ci DEFAULT 'town')""",
          "CREATE TABLE c (id INT PRIMARY KEY, t INT REFERENCES t (id) ON DELETE CASCADE, n INT)"]
ONLINE_COPY, BRIEF = "route: copy; waiting: all, briefly", "waiting: all, briefly"
CHANGES = [("t ADD j JSON DEFAULT '{}', MODIFY word VARCHAR(9) COLLATE utf8mb4_bin DEFAULT 'word'", f"route: instant; {BRIEF}"),
           ("t ADD KEY (n)", f"route: online; {BRIEF}"),
           ("t MODIFY n BIGINT", f"route: rebuild; {BRIEF}"),
           ("t MODIFY f INT DEFAULT 1, ADD KEY (town)", ONLINE_COPY),
           ("t RENAME COLUMN town TO city", f"route: instant; {BRIEF}"),
           ("t ADD twice BIGINT AS (n * 2) STORED, ADD FULLTEXT (word)", ONLINE_COPY),
           ("t ADD CHECK (n >= 0), LOCK=SHARED", "route: copy; waiting: writers"),
           ("p ADD CHECK (id > 0), LOCK=NONE", ONLINE_COPY),
           ("c ADD CHECK (id > 0)", ONLINE_COPY),
           ("c ADD CONSTRAINT again FOREIGN KEY (t) REFERENCES t (id) ON DELETE CASCADE, ALGORITHM=COPY", ONLINE_COPY),
           ("c DROP PRIMARY KEY, ADD KEY (id), ADD number INT AUTO_INCREMENT PRIMARY KEY", ONLINE_COPY),
           ("c DROP number", ONLINE_COPY),
           ("c MODIFY n DOUBLE, ALGORITHM=COPY", ONLINE_COPY),
           ("c ADD PRIMARY KEY (id), ALGORITHM=COPY, LOCK=NONE", ONLINE_COPY)]
IDS_OF_WRITER, FIRST_ROWS, WRITES_IN_PAUSE = 1_000_000, 300, 20
LONG_BODY = 40_000


class Writer:
    """Owns a range of ids in each table, and knows what their rows must be."""

    def __init__(self, session: Session, number: int) -> None:
        self.session, self.r = session, random.Random(number)
        self.ids = itertools.count((number + 1) * IDS_OF_WRITER)
        self.t: dict[int, dict[str, int]] = {}
        self.c: dict[int, dict[str, int]] = {}
        self.acknowledged = 0
        while len(self.t) < FIRST_ROWS:
            self.insert(FIRST_ROWS // 30)

    def commit(self, *statements: str) -> bool:
        for statement in ("BEGIN", *statements, "COMMIT"):
            answer = self.session.ask(statement)
            if answer.error in RETRYABLE:
                self.session.run("ROLLBACK")
                return False
            if answer.error:
                raise Difference(f"a writer has got {answer} in: {statement[:200]}")
        self.acknowledged += 1
        return True

    def insert(self, count: int = 2) -> None:
        parent, *ids = itertools.islice(self.ids, count + 1)
        rows = ", ".join(f"({id_}, {parent}, {id_}, 0, '')" for id_ in ids)
        if self.commit(f"INSERT INTO p (id) VALUES ({parent})", f"INSERT INTO t (id, p, u, n, body) VALUES {rows}",
                       f"INSERT INTO c (id, t, n) VALUES {', '.join(f'({id_}, {id_}, 0)' for id_ in ids)}"):
            self.t |= {id_: {"p": parent, "u": id_, "n": 0, "body": 0} for id_ in ids}
            self.c |= {id_: {"t": id_, "n": 0} for id_ in ids}

    def update(self) -> None:
        id_, body = self.r.choice(list(self.t)), self.r.choice([1, 2, 3, LONG_BODY])
        if self.commit(f"UPDATE c SET n = n + 1 WHERE id = {id_}",
                       f"UPDATE t SET n = n + 1, body = repeat('x', {body}) WHERE id = {id_}"):
            self.c[id_]["n"] += 1
            self.t[id_] |= {"n": self.t[id_]["n"] + 1, "body": body}

    def swap_unique_values(self) -> None:
        a, b = self.r.sample(list(self.t), 2)
        first, second = self.t[a]["u"], self.t[b]["u"]
        if self.commit(*(f"UPDATE t SET u = {u} WHERE id = {id_}" for id_, u in ((a, "NULL"), (b, first), (a, second)))):
            self.t[a]["u"], self.t[b]["u"] = second, first

    def move_parent(self) -> None:
        old, new = self.r.choice(list(self.t.values()))["p"], next(self.ids)
        if self.commit(f"UPDATE p SET id = {new} WHERE id = {old}"):
            for row in self.t.values():
                row["p"] = new if row["p"] == old else row["p"]

    def delete_parent(self) -> None:
        parent = self.r.choice(list(self.t.values()))["p"]
        if len(self.t) > FIRST_ROWS // 2 and self.commit(f"DELETE FROM p WHERE id = {parent}"):
            self.t = {id_: row for id_, row in self.t.items() if row["p"] != parent}
            self.c = {id_: row for id_, row in self.c.items() if id_ in self.t}

    def write_until(self, done: threading.Event) -> None:
        writes: list[Callable[[], None]] = [self.insert, self.update, self.swap_unique_values, self.move_parent,
                                            self.delete_parent]
        while not done.is_set():
            self.r.choice(writes)()
            time.sleep(0.002)


def wait_until(is_true: Callable[[], bool], what: str) -> None:
    for _ in range(12_000):
        if is_true():
            return
        time.sleep(0.01)
    raise Difference(f"{what} has not happened in two minutes")


def alter_beside(writers: list[Writer], admin: Session, watcher: Session, statement: str, pauses: bool) -> None:
    done = threading.Event()
    with ThreadPoolExecutor(len(writers) + 1) as pool:
        try:
            watcher.run(f"SET GLOBAL ndb_pause_at = {'copy.scanned' if pauses else 'none'!r}")
            running = [pool.submit(writer.write_until, done) for writer in writers]
            change = pool.submit(admin.run, statement)
            if pauses:
                paused = "SELECT id FROM information_schema.processlist WHERE state LIKE 'Paused%'"
                wait_until(lambda: change.done() or bool(watcher.run(paused)), "the scan")
                wanted = [writer.acknowledged + WRITES_IN_PAUSE for writer in writers]
                wait_until(lambda: any(future.done() for future in running) or
                           all(writer.acknowledged >= count for writer, count in zip(writers, wanted)),
                           "a write beside the copy")
                watcher.run("SET GLOBAL ndb_pause_at = DEFAULT")
            change.result()
        finally:
            watcher.run("SET GLOBAL ndb_pause_at = DEFAULT")
            done.set()
    for future in running:
        future.result()


def compare(writers: list[Writer], session: Session) -> None:
    def rows(query: str) -> list[tuple[int, ...]]:
        return [tuple(map(int, row)) for row in session.run(query)]

    t = [(id_, *row.values()) for writer in writers for id_, row in writer.t.items()]
    c = [(id_, *row.values()) for writer in writers for id_, row in writer.c.items()]
    require_same(t, rows("SELECT id, p, u, n, length(body) FROM t"), "the rows of t differ from the writes")
    require_same(c, rows("SELECT id, t, n FROM c"), "the rows of c differ from the writes")
    require_same([row[2:3] for row in t], rows("SELECT t.u FROM t x STRAIGHT_JOIN t ON t.u = x.u"), "the unique index differs")
    require_same(list({row[1:2] for row in t}), rows("SELECT id FROM p"), "the rows of p differ from the writes")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("database", help="an empty one")
    parser.add_argument("sockets", nargs=2, metavar="socket", help="of two SQL servers")
    options = parser.parse_args()
    first, second = options.sockets
    admin, watcher = Session(first, options.database), Session(first, options.database)
    for statement in SCHEMA:
        admin.run(statement)
    writers = [Writer(Session(socket, options.database), n) for n, socket in enumerate((first, second, second))]
    for change, plan in CHANGES:
        try:
            planned = admin.ask(f"SET STATEMENT ndb_explain_alter = ON FOR ALTER TABLE {change}").message
            require(plan, plan if plan in planned else planned, "the plan differs")
            alter_beside(writers, admin, watcher, f"ALTER TABLE {change}", plan == ONLINE_COPY)
            compare(writers, writers[-1].session)
        except (Difference, Failed) as difference:
            print(f"ALTER TABLE {change}: {difference}")
            return 1
    print(f"{len(CHANGES)} changes beside {sum(writer.acknowledged for writer in writers)} transactions", file=sys.stderr)
    return 0


if __name__ == "__main__":
    sys.exit(main())
