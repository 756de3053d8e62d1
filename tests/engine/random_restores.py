#!/usr/bin/env python3
"""A restore passes random chains of schema changes, and gives the source's definitions and rows of that point.

Each seed makes backups before and among its changes, which MariaDB and ndb-sql run, often beside a writer. It restores
the end and some earlier points into a second cluster. A point within a statement must give the state before or after
it. At last, ndb-apply repeats the whole chain there.

Both sandboxes need an SQL server. Exit status: 0 no difference, 1 some.
"""
import argparse
import collections
import json
import random
import re
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import restored_alterations as alterations
from sql_session import Failed, Session

TABLES = ("t", "spare")
PATIENCE_SECONDS = 300


class Difference(Exception):
    pass


class Sandbox:
    def __init__(self, directory):
        exports = subprocess.check_output(["ndb-sandbox", "env", f"--dir={directory}"], text=True)
        variables = dict(re.findall(r"export (\w+)=(.*)", exports))
        self.socket, self.connectstring = variables["MYSQL_UNIX_PORT"], variables["NDB_CONNECTSTRING"]

    def ask(self, *command, text=None):
        return subprocess.run([*command, "-c", self.connectstring], input=text, capture_output=True, text=True,
                              errors="surrogateescape", timeout=PATIENCE_SECONDS, check=False)

    def run(self, *command, text=None):
        done = self.ask(*command, text=text)
        if done.returncode != 0:
            raise Difference(f"{' '.join(command)} fails: {done.stderr[-1000:].strip()}")
        return done.stdout

    def session(self, database=None):
        session = Session(self.socket, database)
        session.run("SET timestamp = DEFAULT, sql_mode = 'STRICT_TRANS_TABLES,NO_ZERO_IN_DATE'")
        return session

    def epoch(self):
        """It has all commits so far, and no later ones."""
        return json.loads(self.run("ndb-changes", "--from=now").splitlines()[0])["epoch"]

    def state(self, database):
        """Maps the name of each aspect of each table to a list."""
        session = self.session(database)
        state = {"the database": list(session.run(f"SHOW CREATE DATABASE {database}"))}
        for (name,) in session.run("SHOW TABLES"):
            state.update(state_of_table(session, name.decode()))
            stored = self.run("ndb-sql", "-D", database, "--format=tsv", "-e", f"SHOW CREATE TABLE {name.decode()}")
            state[f"the stored definition of {name.decode()}"] = without_counter(stored).split("\\n")
        session.close()
        return state


def without_counter(definition):
    return re.sub(r" AUTO_INCREMENT=\d+", "", definition)


def read_table(session, name):
    return alterations.Table(without_counter(session.run(f"SHOW CREATE TABLE {name}")[0][1].decode(errors="replace")))


def state_of_table(session, name):
    table = read_table(session, name)
    values = ", ".join(f"if(length({c}) > 40, md5({c}), hex(concat({c})))" for c in table.columns)
    state = {f"the definition of {name}": table.text.splitlines(),
             f"the rows of {name}": sorted(session.run(f"SELECT id, {values} FROM {name}"), key=repr)}
    for column in [column for column, line in table.columns.items() if "AUTO_INCREMENT" in line]:
        counter = re.search(rb"AUTO_INCREMENT=(\d+)|$", session.run(f"SHOW CREATE TABLE {name}")[0][1])[1] or b"1"
        state[f"the rows above the counter of {name}"] = list(
            session.run(f"SELECT {column} FROM {name} WHERE {column} >= {int(counter)}"))
    for key, (first, *_) in table.keys.items():
        found = session.run(f"SELECT id FROM {name} FORCE INDEX (`{key}`) WHERE {first} >= '1' OR {first} IS NULL")
        state[f"the index {key} of {name}"] = sorted(found)
    for key, columns in table.fulltext.items():
        found = session.run(f"SELECT id FROM {name} WHERE MATCH ({columns}) AGAINST ('word1' IN BOOLEAN MODE)")
        state[f"the full-text index {key} of {name}"] = sorted(found)
    return state


def difference(expected, found):
    for aspect in sorted(expected.keys() | found.keys()):
        ours, theirs = expected.get(aspect), found.get(aspect)
        if ours is None or theirs is None:
            return f"{aspect}: {'missing' if theirs is None else 'not in the source'}"
        if ours != theirs:
            return (f"{aspect}\n    source: {[line for line in ours if line not in theirs][:2] or ours}"
                    f"\n    target: {[line for line in theirs if line not in ours][:2] or theirs}")
    return None


@dataclass
class Point:
    epoch: int
    states: list  # one of them is right
    backup: int
    statements: int  # that precede it


class Chain:
    """The changes of one seed, in a database of its own."""

    def __init__(self, seed, options):
        self.r, self.database, self.backups = random.Random(seed), f"chain{seed}", options.backups
        self.source, self.target = Sandbox(options.source), Sandbox(options.target)
        self.script, self.points, self.backup_ids, self.counts = [], [], [], collections.Counter()
        self.first_epoch = self.source.epoch()
        self.session = self.source.session()
        self.ndb_sql_share = self.r.choice([0, 0, 0.3, 1])

    def execute(self, statement, in_ndb_sql=False):
        """Returns whether it has succeeded."""
        if in_ndb_sql:
            succeeded = self.source.ask("ndb-sql", "-D", self.database, "-e", statement).returncode == 0
        else:
            succeeded = not self.session.ask(statement).error
        self.script.append(f"{'-- fails: ' * (not succeeded)}{statement};{' -- in ndb-sql' * in_ndb_sql}")
        return succeeded

    def write(self, name, count):
        table = read_table(self.session, name)
        for _ in range(count):
            self.counts["writes"] += self.execute(alterations.write(self.r, name, table))

    def create(self):
        self.session.run(f"CREATE OR REPLACE DATABASE {self.database} CHARACTER SET utf8mb4")
        self.session.run(f"USE {self.database}")
        self.session.run("CREATE TABLE parent (id INT PRIMARY KEY)")
        self.session.run("INSERT INTO parent SELECT CAST(seq AS SIGNED) - 5 FROM seq_0_to_40")
        for name in TABLES:
            while not self.execute(alterations.create(self.r, name), self.r.random() < self.ndb_sql_share):
                pass  # a default may not fit
            self.write(name, 20)

    def back_up(self):
        reply = self.source.run("ndb-mgm", "backup", "start", "--wait", f"--to={self.backups}", "--format=json")
        self.backup_ids.append(json.loads(reply)["backup"])
        self.script.append(f"-- backup {self.backup_ids[-1]}")

    def note_point(self, epoch, *states):
        self.points.append(Point(epoch, list(states), self.r.choice(self.backup_ids), len(self.script)))

    def change(self, number):
        in_ndb_sql = self.r.random() < self.ndb_sql_share
        draw = alterations.change_for_ndb_sql if in_ndb_sql else alterations.change
        statement = draw(self.r, read_table(self.session, "t"), number)
        self.counts["changes"] += all(self.execute(step, in_ndb_sql) for step in statement.split("; "))
        return statement

    def change_between_points(self, number):
        first, before = self.source.epoch(), self.source.state(self.database)
        statement = self.change(number)
        last, after = self.source.epoch(), self.source.state(self.database)
        inside = self.r.randint(first, last)
        if not re.search("; |OR REPLACE|(TRUNCATE|DROP) PARTITION", statement):  # these take several steps
            self.note_point(inside, before, after)
        self.note_point(last, after)

    def change_beside_writer(self, number):
        table, done = read_table(self.session, "t"), threading.Event()
        statements = [alterations.write(self.r, "t", table) for _ in range(20)]

        def write():
            session = self.source.session(self.database)
            while statements and not done.wait(0.01):
                session.ask(statements.pop())  # the change may refuse it
            session.close()

        writer = threading.Thread(target=write)
        writer.start()
        self.change(number)
        done.set()
        writer.join()

    def change_beside_backup(self, number):
        with ThreadPoolExecutor(1) as pool:
            backup = pool.submit(self.back_up)
            self.change(number)
        backup.result()

    def archive(self, verb):
        self.source.run("ndb-mgm", "backup", "archive", verb, f"--to={self.backups}", *["--lag=1"] * (verb == "start"))
        self.script.append(f"-- archive {verb}")

    def draw(self, steps):
        ways = {self.change: 6, self.change_beside_writer: 3, self.change_between_points: 1,
                self.change_beside_backup: 0.5}
        pause = self.r.randrange(3 * steps)  # the archiver may miss the changes from this one on, and catch up
        self.archive("start")
        self.create()
        self.back_up()
        for number in range(steps):
            if number == pause:
                self.archive("stop")
            self.r.choices(list(ways), list(ways.values()))[0](number)
            self.write(self.r.choice(["t", "t", "t", "spare"]), self.r.choice([0, 0, 2, 6]))
        self.points.append(Point(self.source.epoch(), [self.source.state(self.database)], self.backup_ids[0],
                                 len(self.script)))

    def compare(self, point, what):
        found = self.target.state(self.database)
        differences = [difference(state, found) for state in point.states]
        if all(differences):
            raise Difference(f"{what}: " + "\n  and: ".join(differences))

    def restore(self, point):
        command = ("ndb-restore", self.backups, "--quiet", f"--include-databases={self.database}",
                   f"--backupid={point.backup}", f"--to-epoch={point.epoch}")
        self.script.insert(point.statements, f"-- epoch {point.epoch}")
        self.target.run(*command)
        if self.r.random() < 0.3 and json.loads(self.target.run(*command, "--format=json"))["changed"]:
            raise Difference(f"{' '.join(command)} changes something when it is repeated")
        self.compare(point, " ".join(command))
        self.counts["restores"] += 1

    def follow(self):
        changes = self.source.run("ndb-changes", "--definitions", f"--from={self.first_epoch}")
        self.target.run("ndb-apply", text=changes)
        self.compare(self.points[-1], "ndb-apply")

    def drop(self, sandbox):
        sandbox.run("ndb-sql", "-e", "DROP TABLE IF EXISTS ndb_apply_status")
        session = sandbox.session()
        session.run(f"DROP DATABASE IF EXISTS {self.database}")
        session.close()

    def run(self, steps):
        self.draw(steps)
        self.archive("start")
        self.archive("stop")  # when it has all commits
        for point in reversed(self.points):
            self.restore(point)
            self.drop(self.target)
        self.follow()


def run_seed(seed, options):
    chain = Chain(seed, options)
    try:
        chain.run(options.steps)
    except (Difference, Failed) as failure:
        chain.counts["differences"] += 1
        shown = [line for line in chain.script if options.verbose or re.match("[ACORT]|-- [abe]", line)]
        print(*shown, f"seed {seed}: {failure}\n", sep="\n", flush=True)
    chain.session.close()
    chain.drop(chain.source)
    chain.drop(chain.target)
    return chain.counts


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, nargs=2, default=(1, 1), metavar=("FIRST", "LAST"))
    parser.add_argument("--steps", type=int, default=20, metavar="N", help="changes for each seed")
    parser.add_argument("--verbose", action="store_true", help="also print the writes and the refused statements")
    parser.add_argument("source", help="the directory of a sandbox")
    parser.add_argument("target", help="that of another one")
    parser.add_argument("backups", help="a directory for the source's backups and archive")
    options = parser.parse_args()
    counts = sum((run_seed(seed, options) for seed in range(options.seeds[0], options.seeds[1] + 1)),
                 collections.Counter())
    print(f"{counts['restores']} restores passed {counts['changes']} changes and {counts['writes']} writes; "
          f"{counts['differences']} differences", file=sys.stderr)
    return 1 if counts["differences"] or not counts["changes"] or not counts["writes"] else 0


if __name__ == "__main__":
    sys.exit(main())
