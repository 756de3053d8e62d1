#!/usr/bin/env python3
"""Chains of ALTER TABLE must give InnoDB's rows and errors, by a route that is as gentle as InnoDB's.

The rows have values that a later sql_mode, time zone or CHECK would refuse or compute differently. InnoDB chooses its own
algorithm, so it tests and computes them again only where it has to copy the table.

A seed ends at its first difference. Exit status: 0 none, 1 some.
"""
import argparse
import collections
import itertools
import random
import re
import sys

from random_alter import ROW_ERRORS, Difference, definition, require, require_same
from sql_session import Answer, Failed, Session

MODES = ["STRICT_TRANS_TABLES", "TRADITIONAL", "TRADITIONAL", "", "NO_ZERO_DATE,NO_ZERO_IN_DATE"]
ZONES = ["+00:00", "+09:00", "-08:00"]
COLLATIONS = ["utf8mb3_general_ci", "utf8mb3_bin", "utf8mb4_general_ci", "utf8mb4_bin", "utf8mb4_polish_ci",
              "latin1_swedish_ci"]
# The first letter of a column's name is its kind. `g` is a stored generated column, and `v` a virtual one.
TYPES = {"i": ["INT", "INT", "BIGINT", "TINYINT"], "n": ["DECIMAL(6,2)", "DECIMAL(6,1)", "DOUBLE"],
         "s": ["VARCHAR(9)", "VARCHAR(20)", "CHAR(9)", "TEXT"], "d": ["DATE", "DATETIME"], "m": ["TIMESTAMP"], "j": ["JSON"]}
VALUES = {"i": ["0", "1", "7", "-3", "300"], "n": ["0", "1.25", "99.5"], "s": ["''", "'a'", "'A'", "'abc'", "'é'"],
          "d": ["'0000-00-00'", "'2024-02-29'", "'1999-12-31'"], "m": ["'2024-12-31 22:00:00'", "'2001-01-01 03:00:00'"],
          "j": ["'{}'", """'{"a": 5}'""", "'[1]'"]}
EXPRESSIONS = {"i": ["INT AS ({} + 1)", "TINYINT AS ({} * 100)"], "s": ["INT AS (length({}))", "TINYINT AS (length({}) * 100)"],
               "m": ["DATE AS (date({}))"], "d": ["INT AS (year({}))"], "j": ["INT AS (json_value({}, '$.a'))"]}
CHECKS = {"i": ["{} < 1000", "{} > 0"], "s": ["{} <> 'x'", "{} <> 'abc'"], "n": ["{} >= 0"]}
ROUTES_OF_INNODB = {"instant": ", ALGORITHM=INSTANT", "online": ", LOCK=NONE", "in place": ", ALGORITHM=INPLACE", "copy": ""}
REFUSALS = {1845, 1846}
DATA_ERRORS = ROW_ERRORS | {1452}
DUPLICATE_IN_COPIED_PARENT = 1834  # "Cannot delete rows", although the statement has no IGNORE
ROWS = 12


class Table:
    """The table t as InnoDB has it now."""

    def __init__(self, session: Session) -> None:
        self.text = definition(session, "t")
        self.lines = dict(re.findall(r"^  `(\w+)` (.*?),?$", self.text, re.MULTILINE))
        self.columns = [name for name in self.lines if name not in ("id", "parent")]
        self.keys = dict(re.findall(r"KEY `(k\d+)` \((.*)\)", self.text))
        self.checks = re.findall(r"CONSTRAINT `(c\d+)` CHECK", self.text)

    def has_indexed_prefix(self, column: str) -> bool:
        return f"`{column}`(" in self.text

    def is_indexed(self, column: str) -> bool:
        return any(f"`{column}`" in parts for parts in self.keys.values())


class Clauses:
    """Draws clauses. Each has other columns than the earlier ones of its statement."""

    def __init__(self, r: random.Random) -> None:
        self.r, self.numbers = r, itertools.count(1)
        self.free: list[str] = []

    def name(self, kind: str) -> str:
        return f"{kind}{next(self.numbers)}"

    def take(self, kinds: str) -> str:
        """Raises IndexError if there is no such column."""
        column = self.r.choice([name for name in self.free if name[0] in kinds])
        self.free.remove(column)
        return column

    def type_of(self, kind: str) -> str:
        text = self.r.choice(TYPES[kind]) + (f" COLLATE {self.r.choice(COLLATIONS)}" if kind == "s" else "")
        text += " NOT NULL" if self.r.random() < 0.25 else " NULL"
        if kind == "m" or self.r.random() < 0.5:
            text += f" DEFAULT {self.r.choice(VALUES[kind][kind == 'd':])}"
        return text

    def generated(self) -> str:
        base, kind = self.take("ismdj"), self.r.choice("gvv")
        expression = self.r.choice(EXPRESSIONS[base[0]]).format(base)
        return f"{self.name(kind)} {expression} {'STORED' if kind == 'g' else 'VIRTUAL'}"

    def check(self) -> str:
        column = self.take("isn")
        return f"CONSTRAINT {self.name('c')} CHECK ({self.r.choice(CHECKS[column[0]]).format(column)})"

    def create(self) -> str:
        self.free = [self.name(kind) for kind in "iissdmnj"]
        parts = [f"{column} {self.type_of(column[0])}" for column in self.free]
        parts += [self.check(), self.generated(), self.generated()]
        return f"CREATE TABLE t (id INT PRIMARY KEY, parent INT, {', '.join(parts)}, " \
               "CONSTRAINT up FOREIGN KEY (parent) REFERENCES p (id) ON DELETE CASCADE)"

    def add_column(self, _: Table) -> str:
        kind = self.r.choice("insdjj")
        return f"ADD {self.name(kind)} {self.type_of(kind)}{self.r.choice(['', '', ' AFTER id'])}"

    def add_generated(self, _: Table) -> str:
        return f"ADD {self.generated()}"

    def add_check(self, _: Table) -> str:
        return f"ADD {self.check()}"

    def add_key(self, table: Table) -> str:
        column = self.take("insdmgvv")
        part = f"{column}(3)" if table.lines[column].startswith("text") else column
        return self.r.choice(["ADD KEY {} ({})", "ADD KEY {} ({})", "ADD UNIQUE {} ({}, id)", "ADD UNIQUE {} ({})"]).format(
            self.name("k"), part)

    def drop_column(self, _: Table) -> str:
        return f"DROP {self.take('insdjgv')}"

    def drop_rule(self, table: Table) -> str:
        return self.r.choice([f"DROP KEY {key}" for key in table.keys] + [f"DROP CONSTRAINT {check}" for check in table.checks])

    def rename(self, _: Table) -> str:
        column = self.take("insdmjgv")
        return f"RENAME COLUMN {column} TO {self.name(column[0])}"

    def convert(self, _: Table) -> str:
        column = self.take("insd")
        return f"MODIFY {column} {self.type_of(column[0])}"

    def change_collation(self, table: Table) -> str:
        column = self.take("s")
        line = re.sub(r" CHARACTER SET \w+| COLLATE \w+", "", table.lines[column])
        twin = re.search(r"utf8mb3(_\w+)", table.lines[column])
        collation = f"utf8mb4{twin[1]}" if twin and self.r.random() < 0.7 else self.r.choice(COLLATIONS)
        type_, _, rest = line.partition(" ")
        return f"MODIFY {column} {type_} COLLATE {collation} {rest}"

    def forbid_null(self, table: Table) -> str:
        column = self.take("insd")
        return f"MODIFY {column} {re.sub(r' NOT NULL| DEFAULT .*', '', table.lines[column])} NOT NULL"

    def force_copy(self, _: Table) -> str:
        return "ALGORITHM=COPY"

    def statement(self, table: Table) -> list[str]:
        kinds = [self.add_column, self.add_key, self.rename, self.change_collation] * 3 + [self.add_generated, self.convert] * 2
        kinds += [self.add_check, self.drop_column, self.drop_rule, self.forbid_null, self.force_copy]
        self.free = list(table.columns)
        clauses: list[str] = []
        for kind in self.r.choices(kinds, k=self.r.choice([1, 1, 2, 3])):
            try:
                clauses.append(kind(table))
            except IndexError:
                clauses.append(self.add_column(table))
        return list(dict.fromkeys(clauses))


def may_need_rows(table: Table, clauses: list[str]) -> bool:
    """The changes that are instant in InnoDB, and that ndb-mariadb(7) lists as not instant here."""
    for clause in clauses:
        column = clause.split()[1]
        if not clause.startswith("MODIFY s"):
            continue
        has_rare_collation = "polish" in clause + table.lines[column]
        is_indexed_or_long = table.is_indexed(column) or "text" in table.lines[column]
        if table.has_indexed_prefix(column) or has_rare_collation and is_indexed_or_long:
            return True
        if any(name[0] == "v" and table.is_indexed(name) and f"`{column}`" in line for name, line in table.lines.items()):
            return True
    return False


class Chain:
    def __init__(self, seed: int, socket: str) -> None:
        self.r, self.script = random.Random(seed), [""]
        self.before = ""  # the definition before the last change
        self.clauses = Clauses(self.r)
        self.counts: collections.Counter[str] = collections.Counter()
        self.innodb, self.ndb = Session(socket), Session(socket)
        self.databases = {self.innodb: f"chain_innodb_{seed}", self.ndb: f"chain_ndb_{seed}"}
        self.innodb.run("SET default_storage_engine = InnoDB")
        self.ndb.run("SET default_storage_engine = NDBCLUSTER")

    def close(self) -> None:
        for session, database in self.databases.items():
            session.run(f"DROP DATABASE IF EXISTS {database}")
            session.close()

    def both(self, statement: str) -> None:
        self.script.append(statement)
        for session in self.databases:
            session.run(statement)

    def create_table(self) -> None:
        """A default may not fit its column, and an expression may not be allowed."""
        for _ in range(100):
            statement = self.clauses.create()
            if not self.innodb.ask(statement).error:
                break
        self.script.append(statement)
        self.ndb.run(statement)

    def begin(self) -> None:
        self.script.clear()
        for session, database in self.databases.items():
            session.run(f"DROP DATABASE IF EXISTS {database}")
            session.run(f"CREATE DATABASE {database} COLLATE utf8mb4_general_ci")
            session.run(f"USE {database}")
        self.both("SET sql_mode = '', time_zone = '+00:00', check_constraint_checks = 0")
        self.both("CREATE TABLE p (id INT PRIMARY KEY) SELECT seq id FROM seq_1_to_3")
        self.create_table()
        self.both("CREATE TABLE child (t INT PRIMARY KEY, CONSTRAINT down FOREIGN KEY (t) REFERENCES t (id) ON DELETE CASCADE)")
        columns = [column for column in Table(self.innodb).columns if column[0] in VALUES]
        rows = [", ".join(self.r.choice(VALUES[column[0]] + ["NULL"]) for column in columns) for _ in range(ROWS)]
        values = ", ".join(f"({n}, {n % 3 + 1}, {row})" for n, row in enumerate(rows, 1))
        self.both(f"INSERT INTO t (id, parent, {', '.join(columns)}) VALUES {values}")
        self.both("INSERT INTO child SELECT id FROM t")
        self.both("SET check_constraint_checks = 1")

    def in_innodb(self, statement: str) -> tuple[str, Answer]:
        """Its gentlest route."""
        for route, clause in ROUTES_OF_INNODB.items():
            if clause and "ALGORITHM" in statement:
                continue
            answer = self.innodb.ask(statement + clause)
            if answer.error not in REFUSALS:
                break
        return route, answer

    def step(self) -> bool:
        """False: the two tables are no longer the same."""
        self.both(f"SET sql_mode = '{self.r.choice(MODES)}', time_zone = '{self.r.choice(ZONES)}'")
        table = Table(self.innodb)
        self.before = table.text
        clauses = self.clauses.statement(table)
        statement = f"ALTER TABLE t {', '.join(clauses)}"
        self.script.append(statement)
        untouched = [name for name in table.columns if name[0] != "v" and not re.search(rf"\b{name}\b", statement)]
        old_values = f"SELECT {', '.join(['id', *untouched])} FROM t"
        before = self.ndb.run(old_values)
        route, expected = self.in_innodb(statement)
        if expected.error == DUPLICATE_IN_COPIED_PARENT:
            expected.error = 1062
        plan = self.ndb.ask(f"SET STATEMENT ndb_explain_alter = ON FOR {statement}").message
        answer = self.ndb.ask(f"SET STATEMENT ndb_allow_copying_alter_table = OFF FOR {statement}")  # it refuses to block
        self.counts.update(["failed" if answer.error else "copies" if "route: copy" in plan else "others"])
        spares_values = route == "copy" and "route: copy" not in plan
        try:
            self.compare(expected, answer, may_have_several_reasons=len(clauses) > 1 or spares_values)
        except Difference:
            if not spares_values or answer.error or expected.error not in DATA_ERRORS | {0}:
                raise
            require_same(before, self.ndb.run(old_values), "InnoDB has tested or computed old values, and ours have changed")
            self.counts["spared"] += 1
            return False
        if route == "instant" and not answer.error and "route: instant" not in plan and not may_need_rows(table, clauses):
            raise Difference(f"it is instant in InnoDB. {plan}")
        return True

    def compare(self, expected: Answer, answer: Answer, may_have_several_reasons: bool) -> None:
        has_several_reasons = may_have_several_reasons and {expected.error, answer.error} <= DATA_ERRORS
        if expected.error != answer.error and not has_several_reasons:
            require(str(expected), str(answer), "the error differs")
        definitions = ([line.rstrip(",") for line in definition(s, "t").splitlines()] for s in self.databases)
        require_same(*definitions, "the definitions differ")
        require_same(*(session.run("SELECT * FROM t") for session in self.databases), "the rows differ")

    def run(self, steps: int) -> None:
        self.begin()
        for _ in range(steps):
            if not self.step():
                self.begin()
        self.both("DELETE FROM p WHERE id = 1")
        require_same(*(session.run("SELECT * FROM child") for session in self.databases), "the cascades differ")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, nargs=2, default=(1, 1), metavar=("FIRST", "LAST"))
    parser.add_argument("--steps", type=int, default=12, metavar="N", help="changes for each seed")
    parser.add_argument("--verbose", action="store_true", help="print all statements that have led to a difference")
    parser.add_argument("socket", help="of an SQL server")
    options = parser.parse_args()
    counts: collections.Counter[str] = collections.Counter()
    for seed in range(options.seeds[0], options.seeds[1] + 1):
        chain = Chain(seed, options.socket)
        try:
            chain.run(options.steps)
        except (Difference, Failed) as difference:
            counts["differences"] += 1
            script = "".join(f"{statement};\n" for statement in chain.script[0 if options.verbose else -2:])
            print(f"seed {seed}: {difference}\n{script}before it: {' '.join(chain.before.split())}", flush=True)
        chain.close()
        counts += chain.counts
    print(f"{counts['copies']} copies and {counts['others']} other changes succeeded, and {counts['failed']} failed; "
          f"{counts['spared']} spared values that InnoDB's copy did not; {counts['differences']} differences", file=sys.stderr)
    return 1 if counts["differences"] or not counts["copies"] else 0


if __name__ == "__main__":
    sys.exit(main())
