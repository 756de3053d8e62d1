#!/usr/bin/env python3
"""random_sql.py SEED COUNT: prints a script of random statements for the MariaDB client, each ended by //.

The script names no engine, and its output does not depend on the order in which a plan finds rows. So it must give
the same output with NDB and with InnoDB as the default engine.
"""
import random
import sys

import random_contexts as contexts

WORDS = ["", "a", "A", "a ", "ab", "aB", "äb", "abc", "b", "é", "E", "z\\t", "zz", "ß", "ss"]
MEMBERS = ["red", "green", "blue"]
# Bytes that mean something else in UTF-8, or would not come back from it.
CODES = {"latin1": ["E9", "C3A9", "61"], "sjis": ["82A05C", "815F", "5C"], "cp932": ["ED40", "FA5C"],
         "ujis": ["A1C0", "8FA2B7", "5C"], "big5": ["A15A", "A1C4"]}
ZONES = ["+00:00", "-08:00", "+05:30"]


class Column:
    def __init__(self, name, kind, type_):
        self.name, self.kind, self.type = name, kind, type_

    def value(self, r, null=0.1):
        if r.random() < null:
            return "NULL"
        codes = CODES.get(self.type.split()[-1])
        if codes and (self.kind == "coded" or r.random() < 0.4):
            return f"x'{r.choice(codes)}'"
        return {
            "int": lambda: str(r.randint(-3, 25)),
            "unsigned": lambda: str(r.choice([0, 1, 2, 7, 200, 255])),
            "decimal": lambda: f"{r.randint(-300, 300) / 100:.2f}",
            "double": lambda: str(r.randint(-8, 8) / 4),
            "text": lambda: f"'{r.choice(WORDS)}'",
            "date": lambda: f"'20{r.randint(10, 12)}-0{r.randint(1, 2)}-0{r.randint(1, 3)}'",
            "datetime": lambda: f"'{r.choice([1969, 2011])}-01-0{r.randint(1, 2)} 0{r.randint(0, 2)}:00:00.{r.randint(0, 1)}'",
            "timestamp": lambda: f"'2011-01-0{r.randint(1, 2)} {r.choice(['00', '08', '16'])}:00:00'",
            "time": lambda: f"'{r.choice(['', '-'])}{r.randint(1, 30)}:00:00'",
            "enum": lambda: f"'{r.choice(MEMBERS)}'",
        }[self.kind]()

    def key_part(self, r):
        prefix = "(2)" if "TEXT" in self.type or (self.kind == "text" and r.random() < 0.2) else ""
        return self.name + prefix + (" DESC" if r.random() < 0.2 else "")


TYPES = [("int", "INT"), ("int", "BIGINT"), ("int", "MEDIUMINT"), ("unsigned", "TINYINT UNSIGNED"),
         ("decimal", "DECIMAL(5,2)"), ("double", "DOUBLE"), ("text", "VARCHAR(6)"), ("text", "CHAR(4) CHARSET latin1"),
         ("text", "VARCHAR(6) COLLATE utf8mb4_bin"), ("text", "VARCHAR(6) COLLATE utf8mb4_unicode_520_ci"),
         ("text", "VARBINARY(8)"), ("text", "TEXT"), ("date", "DATE"), ("datetime", "DATETIME(1)"), ("time", "TIME"),
         ("enum", "ENUM('red','green','blue')"), ("timestamp", "TIMESTAMP NULL"), ("text", "VARCHAR(6) CHARSET latin1")]
UNINDEXED_TYPES = [("text", "VARCHAR(6) CHARSET utf16"), *(("coded", f"VARCHAR(6) CHARSET {name}") for name in CODES)]
PARTITIONS = ["KEY (id) PARTITIONS 3", "HASH (id) PARTITIONS 2",
              "RANGE (id) (PARTITION low VALUES LESS THAN (9), PARTITION high VALUES LESS THAN MAXVALUE)"]


class Table:
    """`id` is unique, so ORDER BY id is a total order. It is the primary key, or a part of it."""

    def __init__(self, r, name, parent, partitions=None):
        self.name, self.parent, self.indexes = name, parent, 0
        self.id = Column("id", "int", "INT NOT NULL")
        self.others = [Column(f"c{n}", *r.choice(TYPES)) for n in range(r.randint(2, 4))]
        self.others.append(Column("words", *r.choice(UNINDEXED_TYPES)))
        self.generated = []
        for storage in r.sample(["VIRTUAL", "VIRTUAL", "STORED"], r.randint(0, 2)):
            self.generated.append(Column(f"g{len(self.generated)}", "int", f"INT AS ({self.number(r)} DIV 2) {storage}"))
        self.partitions = f" PARTITION BY {partitions}" if partitions else ""
        self.keys = ["PRIMARY KEY (id)"]
        self.has_unique = r.random() < 0.5 and not partitions
        if self.has_unique:
            self.keys.append(f"UNIQUE KEY u ({self.parts(r)})")
        self.keys += [self.index(r) for _ in range(r.randint(0, 2))]
        if parent:
            self.others.append(Column("p", "int", "INT"))
            action = r.choice(["CASCADE", "SET NULL", "RESTRICT"])
            self.keys.append(f"FOREIGN KEY (p) REFERENCES {parent.name} (id) ON DELETE {action} ON UPDATE {action}")

    @property
    def columns(self):
        return [self.id] + self.others

    @property
    def readable(self):
        return self.columns + self.generated

    def number(self, r):
        return r.choice([c.name for c in self.readable if c.kind == "int"])

    def parts(self, r):
        return ", ".join(c.key_part(r) for c in r.sample([c for c in self.others if c.name != "words"], r.randint(1, 2)))

    def index(self, r):
        self.indexes += 1
        return f"KEY k{self.indexes} ({self.parts(r)})" + " COMMENT 'NDB_INDEX=GLOBAL'" * (self.indexes % 2)

    def create(self):
        parts = [f"{c.name} {c.type}" for c in self.readable] + ["mark INT"] + self.keys
        return f"CREATE TABLE {self.name} ({', '.join(parts)}){self.partitions}"

    def stored_rows(self):
        return f"SELECT *, hex(words) FROM {self.name} ORDER BY id"

    def keys_condition(self, r):
        ids = sorted(r.sample(range(-3, 30), 6))
        return f"{self.name}.id " + r.choice([f"IN {tuple(ids)}", f"BETWEEN {ids[1]} AND {ids[3]}", f"> {ids[-1]}"])

    def row(self, r):
        return "(" + ", ".join(c.value(r, 0 if c is self.id else 0.3 if c.name == "p" else 0.1) for c in self.columns) + ")"

    def condition(self, r, depth=0):
        if depth < 2 and r.random() < 0.35:
            return f"({self.condition(r, depth + 1)} {r.choice(['AND', 'AND', 'OR'])} {self.condition(r, depth + 1)})"
        c = r.choice(self.readable)
        name = f"{self.name}.{c.name}"
        return r.choice([
            lambda: f"{name} {r.choice(['=', '=', '<', '<=', '>', '>=', '<>', '<=>'])} {c.value(r, 0.03)}",
            lambda: f"{name} BETWEEN {c.value(r, 0)} AND {c.value(r, 0)}",
            lambda: f"{name} {r.choice(['', '', 'NOT '])}IN ({', '.join(c.value(r, 0) for _ in range(r.randint(1, 4)))})",
            lambda: f"{name} IS {r.choice(['', 'NOT '])}NULL",
            lambda: f"{name} LIKE 'a%'" if c.kind == "text" and "520" not in c.type else f"{name} = {c.value(r, 0)}",
        ])()


def query(r, t, other):
    c, where, down = r.choice(t.readable), t.condition(r), r.choice(["", " DESC"])
    number = r.choice([c for c in t.readable if c.kind not in ("text", "coded")])
    # MariaDB takes an ENUM's extremes by number if it reads them from an index, and otherwise by text.
    extreme = number.name + (" + 0" if number.kind == "enum" else "")
    lock = r.choice(["", "", "", " FOR UPDATE", " LOCK IN SHARE MODE"])
    joined = r.choice([c for c in other.columns if c.kind == "int"])
    return r.choice([
        f"SELECT * FROM {t.name} WHERE {where} ORDER BY id{down}{lock}",
        f"SELECT * FROM {t.name} WHERE {where} ORDER BY {c.name}{down}, id LIMIT {r.randint(1, 5)}{lock}",
        f"SELECT {number.name} FROM {t.name} ORDER BY {number.name}{down} LIMIT 3",
        f"SELECT count(*), min({extreme}), max({extreme}) FROM {t.name}" + r.choice(["", f" WHERE {where}"]),
        f"SELECT count(*) FROM {t.name}",
        f"SELECT min(id), count(*) FROM {t.name} GROUP BY {c.name} ORDER BY 1",
        f"SELECT {number.name}, count({c.name}), sum(id), avg(id) FROM {t.name} WHERE {where} "
        f"GROUP BY 1 ORDER BY 3{down}, min(id)",
        f"SELECT {t.name}.id, o.id FROM {t.name} {r.choice(['', 'LEFT '])}JOIN {other.name} o ON o.{joined.name} = {t.name}.id"
        f" WHERE {where} ORDER BY 1, 2",
        f"SELECT id FROM {t.name} WHERE id IN (SELECT {joined.name} FROM {other.name} o) OR {where} ORDER BY id",
    ])


def change(r, t):
    c, where = r.choice(t.others), t.condition(r)
    values = ", ".join(t.row(r) for _ in range(r.choice([1, 1, 2, 5])))
    rows = f"({', '.join(c.name for c in t.columns)}) VALUES {values}"
    order = f"ORDER BY id{r.choice(['', ' DESC'])}{r.choice(['', '', ' LIMIT 2'])}"
    return r.choice([
        f"INSERT INTO {t.name} {rows}",
        f"INSERT IGNORE INTO {t.name} {rows}",
        f"INSERT IGNORE INTO {t.name} {rows}",
        f"REPLACE INTO {t.name} {rows}",
        f"INSERT INTO {t.name} {rows} ON DUPLICATE KEY UPDATE {c.name} = {c.value(r)}",
        f"UPDATE {r.choice(['', 'IGNORE '])}{t.name} SET {c.name} = {c.value(r)} WHERE {where} {order}",
        f"UPDATE {t.name} SET id = id {r.choice('+-')} {r.randint(1, 3)} WHERE {where} {order}",
        f"DELETE FROM {t.name} WHERE {where} AND id % 3 = {r.randint(0, 2)} {order}",
        f"UPDATE {t.name} SET {c.name} = {c.value(r)} WHERE id = {t.id.value(r, 0)}",
    ])


def alteration(r, t):
    if r.random() < 0.5:
        return f"ALTER TABLE {t.name} ADD {t.index(r)}"
    c = Column(f"c{len(t.others) + 10}", *r.choice(TYPES))
    t.others.append(c)
    return f"ALTER TABLE {t.name} ADD {c.name} {c.type} DEFAULT {c.value(r)}"


def script(seed, count):
    r = random.Random(seed)
    first = Table(r, "t0", None)
    tables = [first, Table(r, "t1", first), Table(r, "t2", None, r.choice([None, r.choice(PARTITIONS)]))]
    yield from (t.create() for t in tables)
    yield from contexts.TABLES
    for _ in range(count):
        t, other, draw = r.choice(tables), r.choice(tables), r.random()
        if draw < 0.003 and not t.partitions:
            yield alteration(r, t)
        elif draw < 0.015:
            yield f"SET time_zone = '{r.choice(ZONES)}'"
        elif draw < 0.1:
            yield r.choice(["BEGIN", "BEGIN", "COMMIT", "ROLLBACK",
                            "SAVEPOINT a", "SAVEPOINT b", "ROLLBACK TO a", "ROLLBACK TO b"])
        elif draw < 0.5:
            if t.partitions:  # if the last SELECT has pruned all partitions, an ordered write to InnoDB finds no row
                yield f"SELECT id FROM {t.name} WHERE id = 0"
            yield from contexts.write_context(r, change(r, t) if draw < 0.4 else contexts.joined_change(r, t, other))
            yield "SELECT row_count()"
            if r.random() < 0.7:  # else the next write meets this one before anything has read it
                yield from (changed.stored_rows() for changed in tables if changed in (t, other) or changed.parent is t)
        elif draw < 0.75:
            yield from contexts.statement_context(r, query(r, t, other))
        else:
            yield from contexts.query_context(r, t, other)
    yield "COMMIT"
    yield from (t.stored_rows() for t in tables)


if __name__ == "__main__":
    for statement in script(int(sys.argv[1]), int(sys.argv[2])):
        print(statement + "//")
