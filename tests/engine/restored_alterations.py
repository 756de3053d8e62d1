"""Draws the statements of random_restores.py: those of random_alterations.py, and the kinds that matter for a restore.

These are long values and their indexes, instant changes, foreign keys, the places of rows, and whole tables.
"""
import re

import random_alterations as alterations
from random_alterations import Clauses, Definition
from random_sql import PARTITIONS

LAST_ID = alterations.LAST_ID
LONG_TYPES = ["MEDIUMTEXT", "MEDIUMTEXT CHARSET latin1", "LONGTEXT COLLATE utf8mb4_bin", "MEDIUMBLOB", "JSON",
              "VARCHAR(7000)"]
# Around the sizes at which a value leaves its row, alone or with others.
LENGTHS = [0, 0, 200, 6000, 14920, 29880, 29880, 29920, 70000]
PLACES = ["FULLY_REPLICATED=1", "FULLY_REPLICATED=0", "PARTITION_BALANCE=FOR_RA_BY_NODE",
          "PARTITION_BALANCE=FOR_RP_BY_LDM"]
RARE_TYPES = ["SET('red','green','blue')", "BIT(9)", "FLOAT", "YEAR", "BINARY(4)", "UUID", "INET6",
              "VARCHAR(6) COLLATE utf8mb4_german2_ci", "VARCHAR(6) CHARSET utf16"]
RARE_VALUES = {"set": ["'red'", "'green,blue'", "''"], "bit": ["0", "5", "511"], "year": ["1999", "2030"],
               "uuid": ["uuid()"], "inet6": ["'::1'", "'2001:db8::7'"]}
ACTIONS = ["CASCADE", "SET NULL", "RESTRICT"]


class Table(Definition):
    def __init__(self, text):
        super().__init__(text)
        self.long = [name for name in self.plain if re.match(r"(medium|long)(text|blob)|varchar\(7\d{3}\)",
                                                             self.columns[name])]
        self.fulltext = dict(re.findall(r"^  FULLTEXT KEY `(\w+)` \((.*)\)", text, re.M))
        self.foreign = re.findall(r"^  CONSTRAINT `(\w+)` FOREIGN KEY", text, re.M)

    def value(self, r, name):
        if rare := RARE_VALUES.get(self.column(name).type.lower()):
            return r.choice(rare)
        if name not in self.long:
            has_blanks = self.column(name).kind == "text" and r.random() < 0.2  # a narrower column drops them
            return "'a     '" if has_blanks else self.column(name).value(r)
        if r.random() < 0.1:
            return "NULL"
        length = r.choice(LENGTHS) + r.randrange(60)
        return f"""concat('"{r.randrange(1000)} word{r.randrange(3)} é', repeat('y', {length}), '"')"""


def create(r, name):
    long_columns = "".join(f", l{i} {r.choice(LONG_TYPES)}" for i in range(r.choice([0, 1, 2])))
    head, tail = alterations.create(r, name).split(", computed VARCHAR(9) DEFAULT (concat('a', 1))")
    return head + long_columns + tail


def write(r, name, table):
    id_, draw = r.randint(1, LAST_ID), r.random()
    if draw < 0.15 or not table.plain:
        return f"DELETE FROM {name} WHERE id = {id_}"
    if draw < 0.5:
        column = r.choice(table.plain + table.long)
        return f"UPDATE IGNORE {name} SET n = n + 1, {column} = {table.value(r, column)} WHERE id = {id_}"
    values = ", ".join(table.value(r, column) for column in table.plain)
    return f"INSERT IGNORE INTO {name} (id, {', '.join(table.plain)}) VALUES ({id_}, {values})"


class MoreClauses(Clauses):
    def key_part(self):
        name = self.take(self.table.plain + self.table.long)
        if name in self.table.long:
            return f"{name}({self.r.choice([2, 8, 40, 300])})"
        return name and self.table.column(name).key_part(self.r)

    def add_long_column(self):
        return f"ADD {self.name('l')} {self.r.choice(LONG_TYPES)}{self.place()}"

    def add_rare_column(self):
        name = self.name("c")
        key = self.r.choice(["", f", ADD KEY {self.name('k')} ({name})"])
        return f"ADD {name} {self.r.choice(RARE_TYPES)}{self.place()}{key}"

    def add_time_column(self):
        on_update = self.r.choice(["", " ON UPDATE CURRENT_TIMESTAMP"])
        return f"ADD {self.name('c')} {self.r.choice(['DATETIME', 'TIMESTAMP'])} DEFAULT CURRENT_TIMESTAMP{on_update}"

    def modify_long_column(self):
        name = self.take(self.table.long * 3 + self.table.plain)
        return name and f"MODIFY {name} {self.r.choice(LONG_TYPES)}"

    def widen_column(self):
        name = self.take([name for name in self.table.plain if re.match("var|enum|set", self.table.columns[name])])
        if not name:
            return None
        line = re.sub(r"^(var\w+)\((\d+)", lambda m: f"{m[1]}({int(m[2]) + 9}", self.table.columns[name])
        return f"MODIFY {name} " + re.sub(r"^((enum|set)\([^)]*)", rf"\1,'{self.name('m')}'", line)

    def change_fulltext(self):
        if key := self.take(self.table.fulltext):
            return f"DROP KEY {key}"
        name = self.take(self.table.long)
        return name and f"ADD FULLTEXT {self.name('w')} ({name})"

    def change_foreign_key(self):
        if key := self.take(self.table.foreign):
            return f"DROP FOREIGN KEY {key}"
        name = self.take(["id", *(name for name in self.table.plain if self.table.columns[name].startswith("int"))])
        return name and (f"ADD CONSTRAINT {self.name('f')} FOREIGN KEY ({name}) REFERENCES parent (id) "
                         f"ON DELETE {self.r.choice(ACTIONS)}")

    def change_options(self):
        return self.take(["the table"]) and self.r.choice([
            f"COMMENT 'NDB_TABLE={self.r.choice(PLACES)}'", f"STORAGE {self.r.choice(['DISK', 'MEMORY'])}",
            f"CONVERT TO CHARACTER SET {self.r.choice(['utf8mb4', 'latin1', 'utf8mb4 COLLATE utf8mb4_bin'])}",
            f"CHARACTER SET {self.r.choice(['utf8mb4', 'latin1'])}", f"AUTO_INCREMENT = {self.r.choice([1, 5000])}"])

    def draw(self):
        if self.r.random() < 0.55:
            return super().draw()
        weights = {self.add_long_column: 2, self.add_time_column: 1, self.modify_long_column: 2, self.widen_column: 2,
                   self.change_fulltext: 1, self.change_foreign_key: 1, self.change_options: 3, self.add_key: 2,
                   self.add_rare_column: 2}
        return self.r.choices(list(weights), list(weights.values()))[0]()


def whole_table_change(r, table):
    """Statements that belong together are separated by "; "."""
    return r.choice([
        "TRUNCATE TABLE t", "OPTIMIZE TABLE t", "OPTIMIZE TABLE t", f"RENAME TABLE {r.choice(alterations.RENAMES)}",
        "ALTER TABLE parent FORCE, COMMENT 'rebuilt'", "ALTER TABLE parent ADD note TEXT, ALGORITHM=COPY",
        f"ALTER DATABASE CHARACTER SET {r.choice(['latin1', 'utf8mb4'])}", "ALTER TABLE t FORCE",
        "CREATE OR REPLACE TABLE spare SELECT * FROM t", "CREATE OR REPLACE TABLE spare LIKE t",
        "ALTER TABLE t EXCHANGE PARTITION low WITH TABLE spare", f"ALTER TABLE t PARTITION BY {r.choice(PARTITIONS)}",
        "ALTER TABLE t REORGANIZE PARTITION", "ALTER TABLE t REBUILD PARTITION ALL", "ALTER TABLE t ORDER BY n",
        "ALTER TABLE t RENAME TO aside; ALTER TABLE aside RENAME TO t",
        "ALTER TABLE t ENGINE = InnoDB; ALTER TABLE t ENGINE = NDB",
        "ALTER TABLE t CONVERT PARTITION low TO TABLE aside; "
        "RENAME TABLE spare TO gone, aside TO spare; DROP TABLE gone",
        *(f"ALTER TABLE t {alterations.partition_change(r, table)}" for _ in range(3))])


def change(r, table, number):
    """For MariaDB. ndb-sql takes many of them, too."""
    if r.random() < 0.2:
        return whole_table_change(r, table)
    clauses = MoreClauses(r, table, number)
    drawn = [clause for _ in range(r.choice([1, 1, 1, 2, 3])) if (clause := clauses.draw())] or [clauses.add_column()]
    head = r.choices(["ALTER TABLE t", "ALTER TABLE t ALGORITHM=COPY,", "ALTER IGNORE TABLE t"], [18, 1, 1])[0]
    return f"{head} {', '.join(drawn)}"


def change_for_ndb_sql(r, table, number):
    if r.random() < 0.15:
        return r.choice([f"ALTER TABLE t {r.choice(PLACES)}", "ALTER TABLE t PARTITION BY KEY (id)", "TRUNCATE TABLE t",
                         "ALTER TABLE t DROP SERVER DEFINITION", "OPTIMIZE TABLE t"])
    statement = change(r, table, number)
    if "; " in statement:  # it might refuse a later step
        return "OPTIMIZE TABLE t"
    return re.sub(r" FIRST| AFTER \w+", "", statement)
