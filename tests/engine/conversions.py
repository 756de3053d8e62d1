#!/usr/bin/env python3
"""ALTER TABLE .. MODIFY between all pairs of column types must give InnoDB's values or InnoDB's error.

InnoDB first says which values of a pair convert, and a refused ALGORITHM=INSTANT which path the engine takes. Then the
pairs of one path share the tables of NDB, a column each, because its statements are slow. A value that fails needs a
statement of its own: a whole run tries each of an online pair, and one of a copied pair.

Each difference is a line with the statements that reproduce it. Exit status: 0 none, 1 some.
"""
import argparse
import collections
import itertools
import random
import re
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace

from conversion_types import TYPES, Type
from sql_session import Failed, Session

STRICT, LAX = "STRICT_TRANS_TABLES", ""
CONTEXTS = [f"sql_mode = '{STRICT}', time_zone = '+05:30'", f"sql_mode = '{LAX}', time_zone = '-08:00'"]
# Only dates and times depend on these.
TIME_CONTEXTS = ["sql_mode = 'TRADITIONAL', time_zone = '-08:00'", "sql_mode = 'TIME_ROUND_FRACTIONAL', time_zone = '+05:30'"]
INSTANT, ONLINE, COPY = "instant", "online", "copy"
REFUSALS = (1845, 1846)
TABLE_COLUMNS, TABLE_ROW_BYTES = 40, 14000
PAIRS_PER_SAMPLED_FAILURE = 8


@dataclass(frozen=True)
class Column:
    """What a session sees of a column."""
    definition: tuple
    cells: tuple


@dataclass(frozen=True)
class Case:
    source: Type
    target: Type
    context: str
    values: tuple
    path: str = COPY
    error: int = 0  # InnoDB's
    result: Column = None  # InnoDB's, if it has no error

    def statements(self):
        rows = ", ".join(f"({value})" for value in self.values)
        return (f"SET {self.context}; CREATE OR REPLACE TABLE t (c {self.source}) ENGINE=NDB; "
                f"SET STATEMENT sql_mode = '' FOR INSERT INTO t VALUES {rows}; ALTER TABLE t MODIFY c {self.target}")


class Table:
    """Has a column for each case, whose values repeat until the longest list ends."""

    def __init__(self, session, name, engine, kind=""):
        self.session, self.name, self.engine, self.kind = session, name, engine, kind
        self.types = self.values = self.context = None

    def load(self, cases):
        """Keeps what it can of the last table."""
        types, values = [case.source for case in cases], [case.values for case in cases]
        if self.context != cases[0].context:
            self.context = cases[0].context
            self.session.run(f"SET {self.context}")
        elif (types, values) == (self.types, self.values):
            return
        kept, self.types = types == self.types, None
        columns = ", ".join(f"c{i} {type_}" for i, type_ in enumerate(types))
        create = f"CREATE OR REPLACE {self.kind} TABLE {self.name} (id INT PRIMARY KEY, {columns}) ENGINE={self.engine}"
        self.session.run(f"DELETE FROM {self.name}" if kept else create)
        rows = (f"({row}, {', '.join(own[row % len(own)] for own in values)})" for row in range(max(map(len, values))))
        self.session.run(f"SET STATEMENT sql_mode = '' FOR INSERT INTO {self.name} VALUES {', '.join(rows)}")
        self.types, self.values = types, values

    def alter(self, cases, clause="", ignore=""):
        changes = ", ".join(f"MODIFY c{i} {case.target}" for i, case in enumerate(cases))
        answer = self.session.ask(f"ALTER {ignore} TABLE {self.name} {changes}{clause}")
        if not answer.error:
            self.types = None
        return answer

    def read(self, types, session=None):
        session = session or self.session
        definitions = [row[1:4] for row in session.run(f"SHOW FULL COLUMNS FROM {self.name}")[1:]]
        fields = ", ".join(f"c{i}, {type_.exact.format(f'c{i}')}" for i, type_ in enumerate(types))
        rows = sorted(session.run(f"SELECT id, {fields} FROM {self.name}"), key=lambda row: int(row[0]))
        return [Column(definitions[i], tuple(row[2 * i + 1:2 * i + 3] for row in rows)) for i in range(len(types))]


class Oracle:
    """InnoDB. It always copies a temporary table, and does so quickly."""

    def __init__(self, session, name):
        self.copied = Table(session, f"{name}_copied", "InnoDB", "TEMPORARY")
        self.stored = Table(session, f"{name}_stored", "InnoDB")
        self.session = session

    def values_of(self, type_):
        self.session.run(f"CREATE OR REPLACE TEMPORARY TABLE fits (c {type_}) ENGINE=InnoDB")
        insert = f"SET STATEMENT sql_mode = '{STRICT}' FOR INSERT INTO fits VALUES ({{}})"
        fitting = [value for value in (*type_.candidates, "NULL") if not self.session.ask(insert.format(value)).error]
        return tuple(dict.fromkeys((*type_.edges, *fitting)))

    def answered(self, case, values, table=None):
        """The case with these values, and with InnoDB's outcome."""
        case, table = replace(case, values=tuple(values)), table or self.copied
        table.load([case])
        error = table.alter([case]).error
        return replace(case, error=error, result=None if error else table.read([case.target])[0])

    def answered_by_default(self, case):
        """With the algorithm that InnoDB chooses. Where that is no copy, it has some errors of its own."""
        self.stored.context = None
        try:
            return self.answered(case, case.values, self.stored)
        finally:
            self.copied.context = None

    def divide(self, case):
        """Returns the case of all values that convert, or None, and the other values."""
        whole = self.answered(case, case.values)
        if not whole.error:
            return whole, []
        self.copied.alter([case], ignore="IGNORE")
        rows = {int(row) for level, _, message in self.session.run("SHOW WARNINGS") if level != b"Note"
                for row in re.findall(rb"at row (\d+)$", message)}
        fitting = [value for row, value in enumerate(case.values, 1) if row not in rows]
        rest = self.answered(case, fitting) if fitting else None
        if rest and rest.error:  # some warnings name no row
            fitting = [value for value in fitting if not self.answered(case, [value]).error]
            rest = self.answered(case, fitting) if fitting else None
        return rest, [value for value in case.values if value not in fitting]


def shown(cell):
    value, exact = cell
    if value is None:
        return "NULL"
    rest = f".. ({len(value)} bytes)" if len(value) > 40 else ""
    return repr(value[:40])[1:] + rest + (f" = {exact.decode()}" if exact else "")


def difference(case, expected, found, rows):
    """Returns None, or a case with as few values as will do and what is wrong with it."""
    if found.definition != expected.definition:
        return replace(case, values=case.values[:1]), f"the column is {found.definition}, not {expected.definition}"
    if len(found.cells) != rows:
        return case, f"{len(found.cells)} of {rows} rows are left"
    for value, wanted, cell in zip(itertools.cycle(case.values), itertools.cycle(expected.cells), found.cells):
        if cell != wanted:
            return case if case.error else replace(case, values=(value,)), f"{shown(cell)}, not {shown(wanted)}"
    return None


class Worker:
    """One thread's sessions and tables."""

    def __init__(self, options, report):
        first, second = options.sockets
        name = f"t{threading.get_native_id()}"
        self.table = Table(Session(first, options.database), name, "NDBCLUSTER")
        self.oracle = Oracle(Session(first, options.database), name)
        self.second = Session(second, options.database)
        self.options, self.report = options, report

    def path_of(self, case):
        """The table has a row, since the engine might treat an empty one differently."""
        probe = [replace(case, values=case.values[:1])]
        self.table.load(probe)
        answer = self.table.alter(probe, ", ALGORITHM=INSTANT")
        if not answer.error:
            return INSTANT
        if answer.error in REFUSALS and re.search("Try ALGORITHM=(INPLACE|NOCOPY)", answer.message):
            return ONLINE
        if answer.error not in REFUSALS:
            self.report(replace(probe[0], target=f"{case.target}, ALGORITHM=INSTANT"), f"{answer}, not a refusal")
        return COPY

    def plan(self, source, targets):
        """Returns the cases that convert, and pairs of a case and a list of values that should fail."""
        values, converting, failing = self.oracle.values_of(source), [], []
        for context, target in itertools.product(CONTEXTS + TIME_CONTEXTS, targets):
            if context in TIME_CONTEXTS and "time" not in (source.family, target.family):
                continue
            case = Case(source, target, context, values)
            case = replace(case, path=self.path_of(case))
            if case.path == COPY and self.options.online:
                continue
            fitting, others = self.oracle.divide(case)
            converting += [fitting] if fitting else []
            failing += [(replace(case, values=fitting.values[:2] if fitting else ()), others)] if others else []
        return converting, failing

    def attempt(self, cases):
        """Alters one table. Returns NDB's answer, and the differences unless its error is the wrong one."""
        error, rows = cases[0].error, max(len(case.values) for case in cases)
        types = [case.source if error else case.target for case in cases]
        self.table.load(cases)
        expected = self.table.read(types) if error else [case.result for case in cases]
        answer = self.table.alter(cases)
        if answer.error != error:
            return answer, None
        self.second.run(f"SET {cases[0].context}")
        differences = {}
        for place, session in ("", self.table.session), (" on the second server", self.second):
            for case, wanted, found in zip(cases, expected, self.table.read(types, session)):
                if case not in differences and (wrong := difference(case, wanted, found, rows)):
                    differences[case] = wrong[0], wrong[1] + (" after the error" if error else "") + place
        return answer, differences

    def problems(self, cases):
        """Returns pairs of a case and a sentence. Only a statement that fails as a whole is divided."""
        try:
            answer, differences = self.attempt(cases)
            if differences is None:
                whole = f"{answer}, not " + (f"error {cases[0].error}" if cases[0].error else "InnoDB's values")
            elif cases[0].path != COPY and answer.affected > 0:
                whole = "a copy, though ALGORITHM=INSTANT has named an online algorithm"
            else:
                return [found for case, found in differences.items() if not self.is_as_innodb_by_default(case)]
        except Failed as failure:
            self.table.types, whole = None, str(failure)
        case = cases[0]
        if len(cases) > 1:
            found = self.problems(cases[:len(cases) // 2]) + self.problems(cases[len(cases) // 2:])
            is_explained = whole.startswith("a copy")
            together = ", ".join(f"{other.source} to {other.target}" for other in cases[1:])
            return found or ([] if is_explained else [(case, f"{whole}, but only beside {together}")])
        if self.is_as_innodb_by_default(case):
            return []
        if len(case.values) > 1 and not case.error:
            for half in case.values[:len(case.values) // 2], case.values[len(case.values) // 2:]:
                if found := self.problems([self.oracle.answered(case, half)]):
                    return found
        return [(case, whole)]

    def is_as_innodb_by_default(self, case):
        other = self.oracle.answered_by_default(case)
        try:
            return other != case and self.attempt([other])[1] == {}
        except Failed:
            self.table.types = None
            return False

    def check(self, cases):
        for found in self.problems(cases):
            self.report(*found)

    def check_failures(self, cases):
        """The cases have one source, so they share a table for as long as they fail."""
        for case in cases:
            if not self.report.is_full():
                self.check([self.oracle.answered(case, case.values)])


class Report:
    """Prints one difference for each pair of types."""

    def __init__(self, limit):
        self.limit, self.pairs, self.lock = limit, set(), threading.Lock()

    def __call__(self, case, sentence):
        with self.lock:
            if (case.source, case.target) not in self.pairs:
                self.pairs.add((case.source, case.target))
                print(f"{case.statements()}; -- {case.path}: {sentence}", flush=True)

    def is_full(self):
        return len(self.pairs) >= self.limit


def grouped(items, key):
    groups = collections.defaultdict(list)
    for item in items:
        groups[key(item)].append(item)
    return groups


def chosen_pairs(options, draw):
    """Half of a sample stays within a family of types, where most online conversions are."""
    pairs = [(source, target) for source, target in itertools.permutations(TYPES, 2)
             if re.search(options.source, str(source)) and re.search(options.target, str(target))]
    if not options.sample:
        return pairs
    draw.shuffle(pairs)
    related = [pair for pair in pairs if pair[0].family == pair[1].family][:options.sample // 2]
    return list(dict.fromkeys(related + pairs))[:options.sample]


def tables(cases):
    """One copied column makes the whole statement a copy, so a table has the cases of one path."""
    for group in grouped(cases, lambda case: (case.path, case.context)).values():
        table, row_bytes = [], 0
        for case in group:
            more = max(case.source.row_bytes, case.target.row_bytes)
            if len(table) == TABLE_COLUMNS or row_bytes + more > TABLE_ROW_BYTES:
                yield table
                table, row_bytes = [], 0
            table.append(case)
            row_bytes += more
        yield table


def chosen_failures(failing, options, draw):
    """Each has rows that convert, and then one that does not."""
    cases, copied = [], set()
    for case, values in draw.sample(failing, len(failing)):
        if case.path == COPY:
            values = [] if (case.source, case.target) in copied else [draw.choice(values)]
            copied.add((case.source, case.target))
        cases += [replace(case, values=(*case.values, value)) for value in values]
    return draw.sample(cases, min(len(cases), options.sample // PAIRS_PER_SAMPLED_FAILURE)) if options.sample else cases


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--online", action="store_true", help="only the pairs that the engine converts without a copy")
    parser.add_argument("--sample", type=int, metavar="N", help="only so many pairs, and a few of their failing values")
    parser.add_argument("--seed", type=int, default=1, help="of the sample, and of the failing values of copied pairs")
    parser.add_argument("--source", default="", metavar="REGEX", help="only these old types")
    parser.add_argument("--target", default="", metavar="REGEX", help="only these new types")
    parser.add_argument("--sessions", type=int, default=6, metavar="N", help="that work at a time")
    parser.add_argument("--limit", type=int, default=100, metavar="N", help="stop after about so many differences")
    parser.add_argument("database", help="which exists")
    parser.add_argument("sockets", nargs=2, metavar="socket", help="of two SQL servers")
    return parser.parse_args()


def main():
    options = parse_options()
    draw, report, local = random.Random(options.seed), Report(options.limit), threading.local()

    def work(method, *arguments):
        if not hasattr(local, "worker"):
            local.worker = Worker(options, report)
        return ([], []) if report.is_full() else method(local.worker, *arguments)

    pairs = chosen_pairs(options, draw)
    with ThreadPoolExecutor(options.sessions) as pool:
        plans = list(pool.map(lambda item: work(Worker.plan, item[0], [target for _, target in item[1]]),
                              grouped(pairs, lambda pair: pair[0]).items()))
        converting = [case for cases, _ in plans for case in cases]
        failures = chosen_failures([item for _, items in plans for item in items], options, draw)
        list(pool.map(lambda cases: work(Worker.check, cases), tables(converting)))
        list(pool.map(lambda cases: work(Worker.check_failures, cases), grouped(failures, lambda case: case.source).values()))
    paths = collections.Counter(case.path for case in converting)
    print(f"{len(pairs)} pairs: {paths[INSTANT]} instant, {paths[ONLINE]} online and {paths[COPY]} copied columns, "
          f"{len(failures)} failing values, {len(report.pairs)} differences" + " before the limit" * report.is_full(),
          file=sys.stderr)
    return 1 if report.pairs or not converting else 0


if __name__ == "__main__":
    sys.exit(main())
