#!/usr/bin/env python3
"""Random ALTER TABLE and RENAME TABLE must give InnoDB's errors, definitions and rows, and lose no concurrent write.

While the first server changes a table of NDB, writers on the second insert, update and delete. InnoDB has no such
writers. It gets the same kind of row before its change and after it, and each new row of NDB must equal one of the two.

A seed ends at its first difference. Exit status: 0 none, 1 some.
"""
import argparse
import collections
import itertools
import random
import re
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import random_alterations as alterations
from random_alterations import COUNTED_IDS, LAST_ID, Definition
from random_sql import ZONES
from sql_session import Failed, Session

TABLES = ("t", "spare")
# The cluster cannot index a date with a zero month or day.
MODES = ["STRICT_TRANS_TABLES,NO_ZERO_IN_DATE"] * 3 + ["NO_ZERO_IN_DATE"]
# Each kind has two rows, so that a unique key refuses them if it would refuse the writers' rows.
EARLY_IDS, LATE_IDS, FIRST_WRITTEN_ID = (1000, 1001), (1002, 1003), 2000
ROW_ERRORS = {1048, 1062, 1138, 1263, 1264, 1265, 1292, 1366, 1406, 1526, 4025}
RETRYABLE = {1205, 1213}
# NDB also takes an AUTO_INCREMENT column in a later part of a key, and unique keys without the partitioning column.
LIMITS_OF_INNODB = {1075, 1503}
BEFORE, DURING, AFTER = "before", "during", "after"
PAUSE_SECONDS = 0.01


class Difference(Exception):
    pass


def require(innodb, ndb, what):
    if innodb != ndb:
        raise Difference(f"{what}\n    InnoDB: {innodb}\n    NDB:    {ndb}")


def require_same(innodb, ndb, what):
    """Of two lists in any order."""
    ours, theirs = collections.Counter(ndb), collections.Counter(innodb)
    require(list((theirs - ours).elements())[:3], list((ours - theirs).elements())[:3], what)


def definition(session, table):
    text = session.run(f"SHOW CREATE TABLE {table}")[0][1].decode()
    return re.sub(r" ENGINE ?= ?\w+| AUTO_INCREMENT=\d+", "", text)


def stored_rows(session, tables):
    """Tuples of id, table and values. AUTO_INCREMENT follows the order of a scan, so its numbers only have to differ."""
    found = []
    for name, table in tables.items():
        columns = [column for column in table.columns if column not in ("id", *table.numbered)]
        rows = session.run(f"SELECT id, {''.join(table.numbered) or 0}, {', '.join(columns)} FROM {name}")
        if table.numbered and len({row[1] for row in rows} - {b"0"}) != len(rows):
            raise Difference(f"the numbers of {name} are {[row[1] for row in rows]}")
        found += [(int(row[0]), name, *row[2:]) for row in rows]
    return found


class Writer:
    """Writes in a session of the second server, and notes what was acknowledged."""

    def __init__(self, session, ids, counted_id):
        self.session, self.ids, self.counted_id = session, ids, counted_id
        self.inserted = {}  # id: when, relative to the change
        self.updates, self.acknowledged, self.errors = 0, 0, {}
        self.phase = BEFORE

    def write(self, statement):
        answer = self.session.ask(statement)
        if answer.error:
            self.errors[answer.error] = f"{answer} in: {statement}"
        self.acknowledged += not answer.error
        return not answer.error

    def insert(self):
        id_, phase = next(self.ids), self.phase
        if self.write(f"INSERT INTO t (id) VALUES ({id_})"):
            self.inserted[id_] = phase if phase == self.phase else DURING

    def write_once(self):
        self.insert()
        if self.counted_id:
            self.updates += self.write(f"UPDATE t SET n = n + 1 WHERE id = {self.counted_id}")
            if len(self.inserted) % 4 == 3 and self.write(f"DELETE FROM t WHERE id = {list(self.inserted)[1]}"):
                del self.inserted[list(self.inserted)[1]]
                self.insert()

    def write_until(self, done):
        while not done.is_set():
            self.write_once()
            time.sleep(PAUSE_SECONDS)


class Comparison:
    """The tables of one seed, in a database for each engine."""

    def __init__(self, seed, sockets):
        self.r, self.script, self.counts = random.Random(seed), [], collections.Counter()
        self.databases = [f"alter_{engine}_{seed}" for engine in ("innodb", "ndb")]
        self.innodb, self.ndb = Session(sockets[0]), Session(sockets[0])
        for session, database, engine in zip((self.innodb, self.ndb), self.databases, ("InnoDB", "NDBCLUSTER")):
            for statement in (f"CREATE OR REPLACE DATABASE {database}", f"USE {database}",
                              f"SET default_storage_engine = {engine}"):
                session.run(statement)
        self.second = [Session(sockets[1], self.databases[1]) for _ in COUNTED_IDS]
        self.tables, self.settings, self.zone = {}, "", ""

    def close(self):
        for session, database in zip((self.innodb, self.ndb), self.databases):
            session.run(f"DROP DATABASE {database}")
        for session in self.innodb, self.ndb, *self.second:
            session.close()

    def both(self, statement, session=None):
        """Returns the error."""
        self.script.append(statement)
        expected, answer = self.innodb.ask(statement), (session or self.ndb).ask(statement)
        if expected.error != answer.error:
            require(str(expected), str(answer), "the error differs")
        return expected.error

    def read_definitions(self):
        self.tables = {name: Definition(definition(self.innodb, name)) for name in TABLES}

    def renew_rows(self, name, ids):
        for statement in alterations.new_rows(self.r, name, self.tables[name], ids):
            self.both(statement, self.r.choice([self.ndb, self.second[0]]))

    def choose_settings(self):
        mode, zone = self.r.choice(MODES), self.r.choice(ZONES)
        # InnoDB has to copy, which would compute a stored column anew from a TIMESTAMP in another zone.
        if not any("STORED" in table.text and "timestamp" in table.text for table in self.tables.values()):
            self.zone = zone
        self.settings = f"SET sql_mode = '{mode}', time_zone = '{self.zone}'"
        self.script.append(self.settings)
        for session in self.innodb, self.ndb, *self.second:
            session.run(self.settings)

    def run(self, steps):
        self.choose_settings()
        for name in TABLES:
            while self.both(alterations.create(self.r, name)):  # a default may not fit
                pass
        self.read_definitions()
        for name in TABLES:
            self.renew_rows(name, range(1, LAST_ID + 1, self.r.choice([1, 1, 4])))
        for number in range(steps):
            self.choose_settings()
            self.renew_rows("t", self.r.sample(range(1, LAST_ID + 1), 3))
            self.step(alterations.statement(self.r, self.tables["t"], number))
            for name in TABLES:
                self.both(f"DELETE FROM {name} WHERE id > {LAST_ID}")

    def step(self, statement):
        # Without the early rows, more changes succeed; but then a writer's row could decide the outcome.
        with_writers = self.r.random() < 0.75
        tolerated = {self.both(f"INSERT INTO t (id) VALUES ({id_})") for id_ in EARLY_IDS if with_writers}
        old_rows = stored_rows(self.innodb, self.tables)
        survivors = self.survivors_in_aria(statement) if "IGNORE" in statement.text else None
        fills_nulls = "NOT NULL" in statement.text and ("STRICT" not in self.settings or "IGNORE" in statement.text)
        expected = self.innodb.ask(statement.text if fills_nulls else statement.copying)  # a copy fills in other values
        if expected.error in LIMITS_OF_INNODB:
            return
        self.script.append(statement.text)
        if expected.error == 1064:
            raise Difference(f"the statement is not valid: {expected}")
        self.read_definitions()
        skips_rows = "IGNORE" in statement.text and len(stored_rows(self.innodb, self.tables)) < len(old_rows)
        ids = itertools.count(FIRST_WRITTEN_ID)
        writers = [Writer(session, ids, None if statement.renames() else id_)
                   for session, id_ in zip(self.second, COUNTED_IDS) if with_writers and not skips_rows]
        answer = self.beside(writers, statement.text)
        if answer.error != expected.error and (statement.one_reason or not {answer.error, expected.error} <= ROW_ERRORS):
            require(str(expected), str(answer), "the error differs")
        self.counts.update(["failed" if answer.error else "succeeded"])
        self.compare_definitions()
        if skips_rows and self.tables["t"].keys_with_duplicates():
            return self.compare_survivors(survivors)
        if writers:
            # Until an online change has failed, writers obey its rules, too.
            self.replay(writers, tolerated | RETRYABLE | (ROW_ERRORS if answer.error in ROW_ERRORS else set()))
        self.compare_rows({id_: phase for writer in writers for id_, phase in writer.inserted.items()})

    def beside(self, writers, statement):
        done = threading.Event()
        for writer in writers:
            writer.write_once()
            writer.phase = DURING
        with ThreadPoolExecutor(len(COUNTED_IDS)) as pool:
            running = [pool.submit(writer.write_until, done) for writer in writers]
            try:
                answer = self.ndb.ask(statement)
                for writer in writers:
                    writer.phase = AFTER
            finally:
                done.set()
        for writer, future in zip(writers, running):
            future.result()
            writer.write_once()
            self.counts["writes"] += writer.acknowledged
        return answer

    def replay(self, writers, tolerated):
        """Gives InnoDB the updates and the late rows. A writer may only have met errors that InnoDB's rows have met."""
        tolerated |= {self.innodb.ask(f"INSERT INTO t (id) VALUES ({id_})").error for id_ in LATE_IDS}
        for writer in writers:
            if writer.updates:
                self.innodb.run(f"UPDATE t SET n = n + {writer.updates} WHERE id = {writer.counted_id}")
            for error in writer.errors.keys() - tolerated:
                raise Difference(f"a writer has got {writer.errors[error]}")

    def compare_definitions(self):
        for (name, table), (server, session) in itertools.product(self.tables.items(), self.servers()):
            lines = itertools.zip_longest(table.text.splitlines(), definition(session, name).splitlines())
            for expected, found in lines:
                require(expected, found, f"the definition of {name} differs on the {server} server")

    def compare_rows(self, inserted):
        expected = stored_rows(self.innodb, self.tables)
        early, late = ([row[1:] for row in expected if row[0] in ids][:1] for ids in (EARLY_IDS, LATE_IDS))
        allowed = {BEFORE: early, DURING: early + late, AFTER: late}
        for server, session in self.servers():
            rows = stored_rows(session, self.tables)
            written = [row for row in rows if row[0] >= FIRST_WRITTEN_ID]
            others = [row for row in rows if row[0] < FIRST_WRITTEN_ID]
            require_same([row for row in expected if row[0] not in LATE_IDS], others, f"the rows differ on the {server} server")
            require_same(list(inserted), [row[0] for row in written], f"the writers' ids differ on the {server} server")
            for id_, *values in written:
                if tuple(values) not in allowed[inserted[id_]]:
                    require(allowed[inserted[id_]], tuple(values), f"a row that was written {inserted[id_]} the change differs")
        self.compare_keys()

    def compare_keys(self):
        """Each index has every row."""
        ids = sorted(self.ndb.run("SELECT id FROM t"))
        for key, (first, *_) in self.tables["t"].keys.items():
            found = self.second[0].run(f"SELECT id FROM t FORCE INDEX (`{key}`) ORDER BY {first}")
            require_same(ids, found, f"the index {key} differs from its table")

    def survivors_in_aria(self, statement):
        """With a new primary key, InnoDB's ALTER IGNORE also loses the row before each duplicate."""
        steps = ("CREATE OR REPLACE TABLE witness LIKE t", "ALTER TABLE witness ENGINE=Aria",
                 "INSERT IGNORE INTO witness SELECT * FROM t", statement.copying.replace("TABLE t", "TABLE witness", 1))
        return None if any(self.innodb.ask(step).error for step in steps) else self.innodb.run("SELECT count(*) FROM witness")

    def compare_survivors(self, in_aria):
        """Of rows with one key, ALTER IGNORE keeps the one that it reads first. So the tables need the same rows again."""
        if len(self.tables["t"].keys_with_duplicates()) == 1:
            count = "SELECT count(*) FROM t"
            require(in_aria or self.innodb.run(count), self.second[0].run(count), "the count differs")
        self.compare_keys()
        self.renew_rows("t", range(1, LAST_ID + 1))

    def servers(self):
        return ("first", self.ndb), ("second", self.second[0])


def compare(seed, options):
    comparison = Comparison(seed, options.sockets)
    try:
        comparison.run(options.steps)
    except (Difference, Failed) as difference:
        comparison.counts["differences"] += 1
        table = " ".join(comparison.tables["t"].text.split()) if comparison.tables else ""
        script = "".join(f"{statement};\n" for statement in comparison.script) * options.verbose
        print(f"{script}seed {seed}: {difference}\n    after: {comparison.settings}; {comparison.script[-1][:400]}\n"
              f"    InnoDB has: {table}", flush=True)
    comparison.close()
    return comparison.counts


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, nargs=2, default=(1, 1), metavar=("FIRST", "LAST"))
    parser.add_argument("--steps", type=int, default=20, metavar="N", help="changes for each seed")
    parser.add_argument("--sessions", type=int, default=3, metavar="N", help="seeds that run at a time")
    parser.add_argument("--verbose", action="store_true", help="print all statements that have led to a difference")
    parser.add_argument("sockets", nargs=2, metavar="socket", help="of two SQL servers")
    options = parser.parse_args()
    with ThreadPoolExecutor(options.sessions) as pool:
        counts = sum(pool.map(lambda seed: compare(seed, options), range(options.seeds[0], options.seeds[1] + 1)),
                     collections.Counter())
    print(f"{counts['succeeded']} changes succeeded and {counts['failed']} failed, beside {counts['writes']} writes; "
          f"{counts['differences']} differences", file=sys.stderr)
    return 1 if counts["differences"] or not counts["succeeded"] or not counts["writes"] else 0


if __name__ == "__main__":
    sys.exit(main())
