"""Draws the statements of random_alter.py, each for the table as it is then.

Clauses leave the values of `id` and `n` alone, and no expression reads `n`. So the writers' updates of `n` commute with
every change, and their new rows, whose ids are above all bounds here, differ only in `id`.
"""
import re
from dataclasses import dataclass

from random_sql import PARTITIONS, TYPES, Column

LAST_ID = 24  # of the rows that are not the writers'
COUNTED_IDS = (20, 21)  # the rows that the writers update; they are never in the partition `low`
KINDS = {"tinyint": "unsigned", "decimal": "decimal", "double": "double", "date": "date", "datetime": "datetime",
         "time": "time", "timestamp": "timestamp", "enum": "enum", "int": "int", "bigint": "int", "mediumint": "int"}
MORE_TYPES = [("int", "SMALLINT"), ("decimal", "DECIMAL(4,1)"), ("decimal", "DECIMAL(12,4)"), ("text", "VARCHAR(2)"),
              ("text", "VARCHAR(300)"), ("datetime", "DATETIME"), ("enum", "ENUM('red','green','blue','grey')"),
              ("enum", "ENUM('blue','green','red')")]
RENAMES = ["t TO aside, spare TO t, aside TO spare"] * 3 + [
    "t TO aside, aside TO t", "t TO aside, missing TO t", "t TO aside, spare TO aside"]


@dataclass
class Statement:
    text: str
    copying: str  # the same for InnoDB, which tests all rows only if it copies them
    one_reason: bool = True  # else the error depends on which row an engine reads first

    def renames(self):
        return self.text.startswith("RENAME")


class Definition:
    """A table, parsed from SHOW CREATE TABLE."""

    def __init__(self, text):
        self.text = text
        self.columns = dict(re.findall(r"^  `(\w+)` (.*?),?$", text, re.M))
        keys = re.findall(r"^  (PRIMARY |UNIQUE |)KEY (?:`(\w+)` )?\((.*)\)", text, re.M)
        self.keys = {name or "PRIMARY": re.findall(r"`(\w+)`", parts) for _, name, parts in keys}
        self.unique = [self.keys[name or "PRIMARY"] for kind, name, _ in keys if kind]
        self.checks = re.findall(r"^  CONSTRAINT `(\w+)` CHECK", text, re.M)
        self.partitioning = "".join(re.findall(r"PARTITION BY (\w+)", text))
        self.numbered = [name for name, line in self.columns.items() if "AUTO_INCREMENT" in line and name != "id"]
        self.generated = [name for name, line in self.columns.items() if "GENERATED" in line]
        self.plain = [name for name in self.columns if name not in ("id", "n", *self.numbered, *self.generated)]

    def column(self, name):
        type_ = re.match(r"\w+", self.columns[name])[0]
        return Column(name, KINDS.get(type_, "text"), type_.upper())

    def keys_with_duplicates(self):
        """The unique keys in which two rows can collide."""
        return [key for key in self.unique if not {"id", *self.numbered} & set(key)]


def new_column(r, name, kind=None):
    return Column(name, *r.choice([type_ for type_ in TYPES + MORE_TYPES if kind in (None, type_[0])]))


def column_definition(r, column):
    null = r.choice(["", "", "", " NOT NULL"])
    default = f" DEFAULT {column.value(r, 0)}" if r.random() < (0.9 if null else 0.5) else ""
    return column.type.removesuffix(" NULL") + null + default


def create(r, name):
    columns = "".join(f", c{i} {column_definition(r, new_column(r, ''))}" for i in range(r.randint(2, 4)))
    return (f"CREATE TABLE {name} (id INT NOT NULL, n INT NOT NULL DEFAULT 0, computed VARCHAR(9) DEFAULT (concat('a', 1))"
            f"{columns}{r.choice([', PRIMARY KEY (id)'] * 4 + [''])})")


def new_rows(r, name, table, ids):
    columns = [table.column(name) for name in table.plain]
    rows = ", ".join(f"({', '.join([str(id_), *(column.value(r) for column in columns)])})" for id_ in ids)
    return [f"DELETE FROM {name} WHERE id IN ({', '.join(map(str, ids))})",
            f"INSERT IGNORE INTO {name} ({', '.join(['id', *table.plain])}) VALUES {rows}"]


class Clauses:
    """The clauses of one statement. Each takes its columns and keys out of the draw, and gives None if none is left."""

    def __init__(self, r, table, number):
        self.r, self.table, self.number = r, table, number
        self.used, self.names, self.one_reason = set(), 0, True

    def take(self, names):
        free = [name for name in names if name not in self.used]
        name = self.r.choice(free) if free else None
        self.used.add(name)
        return name

    def name(self, letter):
        self.names += 1
        return f"{letter}{self.number}_{self.names}"

    def place(self):
        return self.r.choice(["", "", " FIRST", " AFTER id", " AFTER n"])

    def key_part(self):
        name = self.take(self.table.plain)
        return name and self.table.column(name).key_part(self.r)

    def add_column(self):
        return f"ADD {self.name('c')} {column_definition(self.r, new_column(self.r, ''))}{self.place()}"

    def add_computed_column(self):
        source = self.take(self.table.plain)
        form = self.r.choice(["AS (crc32({})) VIRTUAL", "AS (crc32({})) STORED", "DEFAULT (crc32({}))"])
        return source and f"ADD {self.name('g')} BIGINT {form.format(source)}{self.place()}"

    def add_numbered_column(self):
        if self.table.numbered or not self.take(["a counter"]):
            return None
        if self.r.random() < 0.3 or not self.take(["PRIMARY"]):
            return f"ADD {self.name('a')} BIGINT NOT NULL AUTO_INCREMENT UNIQUE{self.place()}"
        return "DROP PRIMARY KEY, " * ("PRIMARY" in self.table.keys) + f"ADD {self.name('a')} INT AUTO_INCREMENT PRIMARY KEY"

    def drop_column(self):
        name = self.take(self.table.plain * (len(self.table.plain) > 2) + self.table.generated + self.table.numbered)
        return name and f"DROP {name}"

    def rename_column(self):
        name = self.take(self.table.plain + self.table.generated + self.table.numbered)
        return name and f"RENAME COLUMN {name} TO {self.name('c')}"

    def swap_names(self):
        a, b = self.take(self.table.plain), self.take(self.table.plain)
        return b and f"RENAME COLUMN {a} TO {b}, RENAME COLUMN {b} TO {a}"

    def move_column(self):
        name = self.take(self.table.columns)
        return name and f"MODIFY {name} {self.table.columns[name]} {self.r.choice(['FIRST', 'AFTER id', 'AFTER n'])}"

    def modify_column(self):
        name = self.take(self.table.plain)
        if not name:
            return None
        column = new_column(self.r, name, self.r.choice([None, self.table.column(name).kind]))
        if column.type == "TEXT" and any(name in key for key in self.table.unique):
            return None  # the key would be longer than the cluster allows
        self.one_reason = False
        verb = self.r.choice([f"MODIFY {name}", f"MODIFY {name}", f"CHANGE {name} {self.name('c')}"])
        return f"{verb} {column_definition(self.r, column)}{self.place()}"

    def modify_id(self):
        return self.take(["id"]) and f"MODIFY id {self.r.choice(['INT', 'BIGINT', 'INT UNSIGNED'])} NOT NULL" + (
            self.r.choice(["", " AUTO_INCREMENT"]))

    def change_default(self):
        name = self.take(self.table.plain)
        return name and f"ALTER {name} " + self.r.choice(
            ["DROP DEFAULT", *[f"SET DEFAULT {self.table.column(name).value(self.r)}"] * 3])

    def add_key(self):
        parts = [self.key_part() for _ in range(self.r.randint(1, 2))] + self.r.choice([[], [], ["id"]])
        key = parts[0] and f"ADD {self.r.choice(['KEY', 'UNIQUE'])} {self.name('k')} ({', '.join(filter(None, parts))})"
        return key and key + " COMMENT 'NDB_INDEX=GLOBAL'" * (len(key) % 2)

    def change_key(self):
        name = self.take([name for name in self.table.keys if name != "PRIMARY"])
        return name and self.r.choice([f"DROP KEY {name}", f"DROP KEY {name}", f"RENAME KEY {name} TO {self.name('k')}"])

    def change_primary_key(self):
        if not self.take(["PRIMARY"]):
            return None
        part = self.key_part() or "id"
        parts = self.r.choice([[], ["id"], ["id"], ["id", part], [part, "id"], [part]])
        self.one_reason = False
        return ", ".join(["DROP PRIMARY KEY"] * ("PRIMARY" in self.table.keys)
                         + [f"ADD PRIMARY KEY ({', '.join(dict.fromkeys(parts))})"] * bool(parts))

    def add_check(self):
        name = self.take(self.table.plain)
        test = self.r.choice([f"{name} IS NOT NULL", f"crc32({name}) % 40 <> {self.r.randrange(40)}", "id > 0", "id <> 5"])
        return name and f"ADD CONSTRAINT {self.name('r')} CHECK ({test})"

    def drop_check(self):
        name = self.take(self.table.checks)
        return name and f"DROP CONSTRAINT {name}"

    def change_table(self):
        return self.take(["the table"]) and self.r.choice(["FORCE", f"COMMENT '{self.number}'"])

    def draw(self):
        weights = {self.add_column: 4, self.add_computed_column: 2, self.add_numbered_column: 1, self.drop_column: 4,
                   self.rename_column: 1, self.swap_names: 1, self.move_column: 2, self.modify_column: 6, self.modify_id: 1,
                   self.change_default: 2, self.add_key: 4, self.change_key: 2, self.change_primary_key: 2, self.add_check: 2,
                   self.drop_check: 2, self.change_table: 1}
        return self.r.choices(list(weights), list(weights.values()))[0]()


def partition_change(r, table):
    bounded = "RANGE (id) (PARTITION low VALUES LESS THAN (9))"  # which some rows do not fit
    changes = [f"PARTITION BY {r.choice([*PARTITIONS, *PARTITIONS, bounded])}"]
    if table.partitioning:
        changes.append("REMOVE PARTITIONING")
    if table.partitioning in ("KEY", "HASH"):
        changes += ["ADD PARTITION PARTITIONS 1", "COALESCE PARTITION 1"]
    if "PARTITION `low`" in table.text and "PARTITION `high`" in table.text:
        changes += ["DROP PARTITION low", "TRUNCATE PARTITION low",
                    "REORGANIZE PARTITION low, high INTO (PARTITION low VALUES LESS THAN (15), "
                    "PARTITION high VALUES LESS THAN MAXVALUE)"]
    return r.choice(changes)


def statement(r, table, number):
    draw = r.random()
    if draw < 0.15:
        text = f"RENAME TABLE {r.choice(RENAMES)}" if draw < 0.06 else f"ALTER TABLE t {partition_change(r, table)}"
        return Statement(text, text)
    clauses = Clauses(r, table, number)
    drawn = [clause for _ in range(r.choice([1, 1, 1, 2, 3, 4])) if (clause := clauses.draw())] or [clauses.add_column()]
    head, tail = f"ALTER {'IGNORE ' * (r.random() < 0.12)}TABLE t", ", ".join(drawn)
    if r.random() < 0.03:
        tail += f" PARTITION BY {r.choice(PARTITIONS)}"
    copying = f"{head} ALGORITHM=COPY, {tail}"
    text = copying if r.random() < 0.15 else f"{head} {tail}"
    # In a new primary key, a NULL becomes zero only in a copy, and otherwise the column's default.
    return Statement(text, text if "ADD PRIMARY KEY" in tail else copying, clauses.one_reason and len(drawn) == 1)
