#!/usr/bin/python3 -B
"""Compares NDB with InnoDB on small schemas in which several foreign and unique keys reach one row.

The schemas are numbered. The first ones are the SHAPES with every combination of actions, in two orders of their keys'
names; the others are drawn. Each gets deletes, updates, inserts, upserts and REPLACE of one and of many rows, and each
statement must give InnoDB's error number, count of affected rows and contents of all tables. The one exception is a cascade
that InnoDB refuses for its own limits, and of which NDB warns.
"""
import argparse
import itertools
import os
import random
import sys
from collections import Counter
from dataclasses import dataclass, field

from sql_session import Session

COLUMNS = "iab"  # a key is a string of these
ACTIONS = ("RESTRICT", "CASCADE", "SET NULL")
VALUES = 4
TRANSACTIONS, STATEMENTS_TOGETHER, AUTOCOMMITTED = 10, 3, 6
ROW_IS_REFERENCED = 1451

# Each has tables as "PRIMARY UNIQUE..", and foreign keys as (child, columns, parent, columns).
SHAPES = [
    (["i", "i"], [(1, "a", 0, "i"), (1, "b", 0, "i")]),  # two keys of one child
    (["i a", "i"], [(1, "a", 0, "a"), (1, "b", 0, "i")]),  # .. to two indexes
    (["i a", "i a"], [(1, "a", 0, "a"), (1, "a", 0, "i")]),  # .. on one unique column
    (["i", "i ab"], [(1, "a", 0, "i"), (1, "b", 0, "i")]),  # .. within one unique key
    (["i", "ia b"], [(1, "i", 0, "i"), (1, "b", 0, "i")]),  # .. before and behind a unique key
    (["i", "i", "i"], [(1, "a", 0, "i"), (2, "a", 0, "i"), (2, "b", 1, "i")]),  # a short and a long path
    (["i", "ai", "i"], [(1, "a", 0, "i"), (2, "a", 0, "i"), (2, "ab", 1, "ai")]),  # .. that share a column
    (["i", "i a", "i a", "i"], [(1, "a", 0, "i"), (2, "a", 0, "i"), (3, "a", 1, "a"), (3, "b", 2, "a")]),  # a diamond
    (["i"], [(0, "a", 0, "i"), (0, "b", 0, "i")]),  # two self references
    (["i", "i"], [(1, "a", 0, "i"), (1, "b", 1, "i")]),  # siblings that refer to each other
    (["i", "i"], [(1, "a", 0, "i"), (0, "a", 1, "i")]),  # a cycle
]


def listed(items):
    return ", ".join(items)


@dataclass
class Table:
    primary: str
    unique: list
    plain: list = field(default_factory=list)
    foreign: list = field(default_factory=list)
    primary_clause: str = "PRIMARY KEY"
    descending: str = ""

    def allows(self, action, columns):
        return action != "SET NULL" or not set(columns) & set(self.primary)

    def refer(self, name, columns, parent, parent_columns, on_delete, on_update):
        self.foreign.append(f"CONSTRAINT {name} FOREIGN KEY ({listed(columns)}) REFERENCES t{parent} "
                            f"({listed(parent_columns)}) ON DELETE {on_delete} ON UPDATE {on_update}")

    def definition(self, column_type):
        def key(kind, columns):
            return f"{kind} ({listed(c + ' DESC' * (c in self.descending) for c in columns)})"
        columns = [f"{c} {column_type}{' NOT NULL' * (c in self.primary)}" for c in COLUMNS]
        return listed([*columns, "n INT", key(self.primary_clause, self.primary), *(key("UNIQUE", u) for u in self.unique),
                       *(key("KEY", k) for k in self.plain), *self.foreign])


def enumerated_schemas():
    for keys, references in SHAPES:
        for actions, is_reversed in itertools.product(itertools.product(ACTIONS, repeat=len(references)), (False, True)):
            tables = [Table(k.split()[0], k.split()[1:]) for k in keys]
            if not all(tables[r[0]].allows(action, r[1]) for r, action in zip(references, actions)):
                continue
            for n, ((child, *reference), action) in enumerate(zip(references, actions)):
                tables[child].refer(f"k{9 - n}" if is_reversed else "", *reference, action, action)
            yield tables


def drawn_schema(draw):
    def key(size=0):
        return "".join(draw.sample(COLUMNS, size or draw.choice((1, 1, 2))))

    tables = [Table(draw.choice(("i", "i", "i", "ia", "ai")), [key() for _ in range(draw.choice((0, 0, 1, 2)))],
                    [key() for _ in range(draw.choice((0, 0, 1)))], [], draw.choice(["PRIMARY KEY"] * 6 + ["UNIQUE"]),
                    draw.choice(("", "", "", "i", "b"))) for _ in range(draw.choice((1, 2, 2, 3, 3, 3, 4)))]
    for name in draw.sample(["a", "B", "c", "t1_x", "z", "Z9", "_"] + [""] * 6, len(tables) + draw.randrange(2)):
        numbers = range(len(tables))
        may_close_cycle = len(tables) == 1 or draw.random() < 0.2
        parent, child = draw.choices(numbers, k=2) if may_close_cycle else sorted(draw.sample(numbers, 2))
        referenced = draw.choice([tables[parent].primary] * 2 + tables[parent].unique + tables[parent].plain)
        referenced = referenced[:draw.choice((1, 2, 2, 2))]
        columns = key(len(referenced))
        actions = [a for a in (*ACTIONS, "NO ACTION", "SET NULL", *["CASCADE"] * 3) if tables[child].allows(a, columns)]
        tables[child].refer(name and name + "_key", columns, parent, referenced, *draw.choices(actions, k=2))
    return tables


class Statements:
    """With texts, each value has two spellings. Statements of many rows say their order, which SQL leaves open."""

    def __init__(self, draw, tables, has_texts):
        self.draw, self.tables, self.has_texts = draw, tables, has_texts
        self.numbers = itertools.count(1)

    def value(self, most=VALUES, nulls=0.0):
        if self.draw.random() < nulls:
            return "NULL"
        number = self.draw.randint(1, most)
        return f"'{chr(self.draw.choice((64, 96, 96)) + number)}'" if self.has_texts else str(number)

    def rows(self, table, count, most, nulls):
        def row():
            common = self.value(most)  # so that the paths from a parent meet
            values = [common if self.draw.random() < 0.3 else self.value(most, nulls * (c not in table.primary))
                      for c in COLUMNS]
            return f"({listed(values)}, {next(self.numbers)})"
        return listed(row() for _ in range(count))

    def fillings(self):
        for nulls, (n, table) in itertools.product((0.05, 0.5), enumerate(self.tables)):
            yield f"INSERT IGNORE INTO t{n} VALUES {self.rows(table, 9, VALUES, nulls)}"
        for (n, table), c in itertools.product(enumerate(self.tables), "ab"):  # closes cycles
            yield f"UPDATE IGNORE t{n} SET {c} = {self.value()} WHERE {c} IS NULL ORDER BY {listed(table.primary)} LIMIT 2"
        if self.draw.random() < 0.25:  # leaves orphans
            yield f"SET STATEMENT foreign_key_checks = 0 FOR DELETE FROM t0 WHERE i = {self.value()}"

    def assignments(self, table, is_upsert):
        def source(c):
            step = self.draw.choice((1, 1, VALUES))
            shifted = f"char(ascii({c}) + {step} USING utf8mb4)" if self.has_texts else f"{c} + {step}"
            constant = self.value(VALUES + 2, 0.2 * (c not in table.primary))
            return self.draw.choice([shifted, constant] + [f"VALUES({c})"] * is_upsert)
        columns = self.draw.sample(COLUMNS, self.draw.choice((0, 1, 2) if is_upsert else (1, 1, 2, 3)))
        return listed([*(f"{c} = {source(c)}" for c in columns), "n = n + 1000"])

    def write(self):
        draw = self.draw
        kind = draw.choice(("DELETE", "DELETE", "UPDATE", "UPDATE", "UPDATE", "UPSERT", "UPSERT", "REPLACE", "INSERT"))
        n = min(draw.choices(range(len(self.tables)), k=1 if kind in ("UPSERT", "INSERT") else 2))
        table, ignore = self.tables[n], draw.choice(("", "", " IGNORE"))
        direction = draw.choice(("", " DESC"))
        condition = f"{draw.choice('iiiab')} {draw.choice(('=', '=', '<>', '>='))} {self.value()}"
        where = f"WHERE {condition} ORDER BY {listed(c + direction for c in table.primary)}"
        rows = f"INTO t{n} VALUES {self.rows(table, draw.choice((1, 1, 2, 4)), VALUES + 1, 0.15)}"
        return {"DELETE": f"DELETE{ignore} FROM t{n} {where}",
                "UPDATE": f"UPDATE{ignore} t{n} SET {self.assignments(table, False)} {where}",
                "UPSERT": f"INSERT{ignore} {rows} ON DUPLICATE KEY UPDATE {self.assignments(table, True)}",
                "REPLACE": f"REPLACE {rows}",
                "INSERT": f"INSERT{ignore} {rows}"}[kind]


class Difference(Exception):
    pass


class Comparison:
    def __init__(self, socket):
        self.sessions = {engine: Session(socket) for engine in ("InnoDB", "NDB")}
        self.outcomes = Counter()
        self.contents_query, self.contents, self.history = "", [], []

    def both(self, *statements):
        for statement, (engine, session) in itertools.product(statements, self.sessions.items()):
            session.run(statement.format(engine=engine, database=f"order_{engine}_{os.getpid()}"))

    def exceeds_limit_of_innodb(self, statement):
        innodb, ndb = (session.run("SHOW WARNINGS") for session in self.sessions.values())
        if not any(b"InnoDB may refuse" in text for _, _, text in ndb):
            return False
        skips_silently = statement.startswith("UPDATE IGNORE")
        return skips_silently or any(int(number) == ROW_IS_REFERENCED for _, number, _ in innodb)

    def compare(self, statement):
        """False: the engines may have different rows now."""
        self.history.append(statement)
        answers = [session.ask(statement) for session in self.sessions.values()]
        if self.exceeds_limit_of_innodb(statement):
            self.outcomes["warned"] += 1
            return False
        innodb, ndb = ((answer.error, answer.affected, sorted(row[0].decode() for row in session.run(self.contents_query)))
                       for answer, session in zip(answers, self.sessions.values()))
        if innodb != ndb or innodb[0] not in (0, 1062, ROW_IS_REFERENCED, 1452, 1761):
            raise Difference("\n".join([f"with {self.contents}", *self.history, f"InnoDB: {answers[0]} {innodb[1:]}",
                                        f"NDB:    {answers[1]} {ndb[1:]}"]))
        self.outcomes[innodb[0]] += 1
        return True

    def begin(self, statement):
        self.both(statement)
        self.contents = sorted(row[0].decode() for row in self.sessions["InnoDB"].run(self.contents_query))
        self.history = [statement]

    def run(self, definitions, statements):
        self.both("ROLLBACK", "SET foreign_key_checks = 0",
                  "CREATE OR REPLACE DATABASE {database} COLLATE utf8mb4_general_ci", "USE {database}",
                  "SET ndb_local_tables = ALLOW, default_storage_engine = {engine}, ndb_shortcuts = ON",
                  *(f"SET STATEMENT sql_mode = '' FOR {d}" for d in definitions), "SET foreign_key_checks = 1")
        shown = listed(f"ifnull({c}, '-')" for c in COLUMNS)
        self.contents_query = " UNION ALL ".join(f"SELECT concat_ws(' ', 't{n}', {shown}, n) FROM t{n}"
                                                 for n in range(len(definitions)))
        for filling in statements.fillings():
            self.begin("BEGIN")
            self.both("COMMIT" if self.compare(filling) else "ROLLBACK")
        for n in range(TRANSACTIONS):
            self.both(f"SET ndb_shortcuts = {n % 4 != 0}")
            self.begin("BEGIN")
            all(self.compare(statements.write()) for _ in range(STATEMENTS_TOGETHER))
            self.both("ROLLBACK")
        self.begin("SET ndb_shortcuts = ON")
        all(self.compare(statements.write()) for _ in range(AUTOCOMMITTED))


def main():
    enumerated = list(enumerated_schemas())
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("first", type=int)
    parser.add_argument("last", type=int, help=f"the drawn schemas begin at {len(enumerated)}")
    parser.add_argument("step", type=int, nargs="?", default=1)
    options = parser.parse_args()
    comparison, differing = Comparison(os.environ["NDB_SQL_SOCKETS"].split()[0]), []
    for number in range(options.first, options.last + 1, options.step):
        draw = random.Random(number)
        tables = enumerated[number] if number < len(enumerated) else drawn_schema(draw)
        has_texts = number >= len(enumerated) and draw.random() < 0.2
        column_type = "VARCHAR(3)" if has_texts else "INT"
        definitions = [f"CREATE TABLE t{n} ({t.definition(column_type)})" for n, t in enumerate(tables)]
        try:
            comparison.run(definitions, Statements(draw, tables, has_texts))
        except Difference as difference:
            print(f"schema {number}", *definitions, difference, "", sep="\n", flush=True)
            differing.append(number)
    comparison.both("ROLLBACK", "SET foreign_key_checks = 0", "DROP DATABASE {database}")
    print(f"statements by their error numbers: {dict(comparison.outcomes)}; differing schemas: {differing}")
    return 1 if differing else 0


if __name__ == "__main__":
    sys.exit(main())
