"""Estimates the DataMemory for databases of a MariaDB server, and lists what a move would refuse, change or leave behind.

It only reads, but it scans every table once. Options after -- go to the mariadb client.
Exit status: 0 the report is complete, 1 the server or a table could not be read, 2 usage.
"""
import argparse
import json
import math
import re
import signal
import sys
from collections import Counter
from dataclasses import dataclass, field
from typing import Any, Iterator

from mariadb_session import Disconnected, Refusal, Session, exact_default, literal, printable, quoted, unclear_defaults
from surroundings import Surroundings

# CMake fills these in.
VERSION = "@PROJECT_VERSION@"
COLLATIONS = "@collations@".split(";")
COLUMNS_MAX, FOREIGN_KEYS_MAX, ROW_MAX = map(int, ("@kColumnsMax@", "@kConstraintsMax@", "@kRowBytesMax@"))
FULLTEXT_MAX, KEY_MAX, WORD_MAX = map(int, ("@kFullTextIndexesMax@", "@kIndexBytesMax@", "@kWordKeyBytesMax@"))
STOP_WORDS = set("@stop_words@".split(";"))

# Bytes; docs/SIZING.md explains them.
MIB = 1 << 20
ROW_HEADER, HASH_ENTRY, TREE_ENTRY, HIDDEN_KEY, DIGEST, DISK_LOCATOR = 16, 15, 13, 16, 16, 15
HASH_SEGMENT, LONG_VALUE = 4096, 4
FIXED = {"tinyint": 1, "smallint": 2, "mediumint": 3, "int": 4, "bigint": 8, "float": 4, "double": 8, "year": 2, "date": 4,
         "time": 8, "datetime": 8, "timestamp": 8, "inet4": 4, "inet6": 16, "uuid": 16}
HEADROOM = 1.25
SAMPLED_TEXTS, SAMPLED_CHARACTERS = 500, 200_000
SUBSTITUTED_ENGINES = ("InnoDB", "MyISAM", "Aria", "ndbcluster")  # by ndb_local_tables = NDB
NAME = r"`(?:[^`]|``)*`"


class Server:
    def __init__(self, options: list[str]) -> None:
        self.session = Session(options)
        self.session.rows("SET SESSION TRANSACTION READ ONLY")
        self.unread: list[str] = []  # tables that the account may not read

    def select(self, columns: str, source: str) -> list[Any]:
        return [json.loads(row[0]) for row in self.session.rows(f"SELECT json_array({columns}) FROM {source}")]


@dataclass
class Column:
    name: str
    type: str
    nullable: bool
    collation: str | None
    precision: int
    length: int
    virtual: bool
    expression: str
    full_type: str
    auto_increment: bool
    mean_bytes: float = 0  # over all rows
    values: int = 0  # that are not NULL
    bad_dates: int = 0
    rounded: int = 0  # values that a dump would change

    def fixed_bytes(self) -> int | None:
        if self.type == "decimal":
            return (int(self.precision * math.log2(10)) + 9) // 8
        if self.type == "bit":
            return (self.precision + 7) // 8
        return self.length if self.type == "binary" else FIXED.get(self.type)

    def declared_bytes(self) -> int:
        return self.fixed_bytes() or 2 + (self.length or 0)

    def is_long(self) -> bool:
        return self.type.endswith(("text", "blob")) or self.declared_bytes() > ROW_MAX

    def may_refer_to(self, parent: "Column") -> bool:
        return self.type.endswith(("int", "char", "binary", "enum", "set")) or self.full_type == parent.full_type

    def bytes_sql(self) -> str:
        value = f"convert({quoted(self.name)} USING utf8mb4)" if self.collation else quoted(self.name)
        return str(self.fixed_bytes() or f"2 + coalesce(length({value}), 0)")

    def bad_date_sql(self, indexed: bool) -> str:
        name = quoted(self.name)
        if self.type not in ("date", "datetime"):
            return "0"
        impossible = f"day({name}) > day(last_day(concat(left({name}, 8), '01')))"
        incomplete = f"year({name}) + month({name}) + day({name}) > 0 AND month({name}) * day({name}) = 0"
        return f"{impossible} OR ({incomplete})" if indexed else impossible

    def rounded_sql(self) -> str:
        name = quoted(self.name)
        return f"CAST(CONCAT({name}) AS FLOAT) <> {name}" if self.type == "float" and not self.expression else "0"

    def has_foreign_collation(self) -> bool:
        return self.collation not in (None, *COLLATIONS) and self.type not in ("enum", "set")


@dataclass
class Index:
    name: str
    unique: bool
    kind: str
    prefixes: dict[str, int | None] = field(default_factory=dict)  # by column


@dataclass
class Table:
    database: str
    name: str
    engine: str
    definition: str
    columns: dict[str, Column]
    indexes: dict[str, Index]
    rows: int = 0

    def sql(self) -> str:
        return f"{quoted(self.database)}.{quoted(self.name)}"

    def is_indexed(self, column: Column) -> bool:
        return any(column.name in index.prefixes for index in self.indexes.values())

    def stays_in_memory(self, column: Column) -> bool:
        return any(column.name in index.prefixes and index.kind != "FULLTEXT" for index in self.indexes.values())

    def feeds_virtual_index(self, column: Column) -> bool:
        users = (c for c in self.columns.values() if c.virtual and c is not column and quoted(column.name) in c.expression)
        return any(self.is_indexed(c) or self.feeds_virtual_index(c) for c in users)

    def declared_key_bytes(self, index: Index) -> int:
        return sum(cut or self.columns[name].declared_bytes() for name, cut in index.prefixes.items())

    def has_member_digest(self, index: Index, column: Column) -> bool:
        """The cluster counts the texts of an ENUM or SET, so its key can be too long."""
        strings = sum(not self.columns[name].fixed_bytes() and not cut for name, cut in index.prefixes.items())
        is_wide = column.type in ("enum", "set") and column.length > DIGEST
        return is_wide and self.declared_key_bytes(index) > KEY_MAX + 2 * strings

    def least_row_bytes(self) -> int:
        """The engine stores a VARCHAR like TEXT if the row has no room for it, unless it is in a key."""
        movable = [c for c in self.stored() if c.is_long() or (c.type.startswith("var") and not self.is_indexed(c))]
        return sum(LONG_VALUE if c in movable else c.declared_bytes() for c in self.stored()) + (len(self.stored()) + 7) // 8

    def stored(self) -> list[Column]:
        return [c for c in self.columns.values() if not c.virtual or self.is_indexed(c)]

    def hash_indexes(self) -> int:
        return self.has_hidden_key() + sum(index.unique or index.kind == "FULLTEXT" for index in self.indexes.values())

    def has_hidden_key(self) -> bool:
        key = self.indexes.get("PRIMARY")
        return key is None or any(cut or is_digest(self, key, self.columns[name]) for name, cut in key.prefixes.items())


def read_tables(server: Server, database: str) -> Iterator[Table]:
    server.session.rows(f"SHOW CREATE DATABASE {quoted(database)}")  # fails if there is none
    here = f"WHERE table_schema = {literal(database)}"
    tables = {name: Table(database, name, engine, "", {}, {}) for name, engine in server.select(
        "table_name, engine", f"information_schema.tables {here} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')")}
    for name, *column in server.select(
            "table_name, column_name, data_type, is_nullable = 'YES', collation_name, numeric_precision, "
            "character_octet_length, extra LIKE 'VIRTUAL%', coalesce(generation_expression, ''), column_type, "
            "extra LIKE '%auto_increment%'",
            f"information_schema.columns {here}"):
        if name in tables:
            tables[name].columns[column[0]] = Column(*column)
    for name, part, prefix, *index in server.select(
            "table_name, column_name, sub_part, index_name, non_unique = 0, index_type",
            f"information_schema.statistics {here} ORDER BY seq_in_index"):
        if name in tables and part in tables[name].columns:
            tables[name].indexes.setdefault(index[0], Index(*index)).prefixes[part] = prefix
    for table in tables.values():
        try:
            table.definition = server.session.rows(f"SHOW CREATE TABLE {table.sql()}")[0][1]
            scan(server, table)
            yield table
        except Refusal as refusal:
            if not refusal.is_about_rights():
                raise
            server.unread.append(f"{table.database}.{table.name}")
            print(f"ndb-size: the report lacks {table.sql()!r}, which the account may not read", file=sys.stderr)


def scan(server: Server, table: Table) -> None:
    sums = [f"json_array(avg({c.bytes_sql()}), count({quoted(c.name)}), sum({c.bad_date_sql(table.is_indexed(c))}), "
            f"sum({c.rounded_sql()}))" for c in table.stored()]
    table.rows, *results = server.select(", ".join(["count(*)", *sums]), table.sql())[0]
    for column, result in zip(table.stored(), results):
        column.mean_bytes, column.values, column.bad_dates, column.rounded = (number or 0 for number in result)


def row_bytes(image: float) -> float:
    """With the header, the mean loss to size classes, and the entry in the hash index."""
    return ROW_HEADER + image + (4 if image < 1024 else image / 16) + HASH_ENTRY


def key_bytes(table: Table, index: Index) -> float:
    total = 0.0
    for name, prefix in index.prefixes.items():
        column = table.columns[name]
        mean = column.fixed_bytes() or 2 + (column.mean_bytes - 2) * table.rows / max(column.values, 1)
        total += DIGEST if is_digest(table, index, column) else min(mean, 2 + (prefix or mean))
    return total


def is_digest(table: Table, index: Index, column: Column) -> bool:
    is_long_unique = index.kind == "HASH" and table.declared_key_bytes(index) > KEY_MAX + 2 * len(index.prefixes)
    is_long_unique |= index.unique and any(table.columns[name].is_long() and not cut for name, cut in index.prefixes.items())
    is_text = not column.fixed_bytes() and column.type not in ("enum", "set")
    return column.has_foreign_collation() or (is_long_unique and is_text) or table.has_member_digest(index, column)


def fulltext_bytes(server: Server, table: Table, index: Index, primary_key: float) -> float:
    text = f"left(convert(concat_ws(' ', {', '.join(map(quoted, index.prefixes))}) USING utf8mb4), {SAMPLED_CHARACTERS})"
    sample = server.select(text, f"{table.sql()} WHERE rand(1) * {table.rows} < {SAMPLED_TEXTS}")
    words = (word for text, in sample for word in set(re.findall(r"\b\w{3,84}\b", text.lower())) - STOP_WORDS)
    total = sum(row_bytes(2 * len(word) + primary_key + 8) + TREE_ENTRY for word in words)
    return total * table.rows / max(len(sample), 1)


def table_bytes(server: Server, table: Table) -> tuple[int, int]:
    """The memory of one replica: with all columns there, and with STORAGE DISK."""
    hidden = table.has_hidden_key()
    primary_key = HIDDEN_KEY if hidden else key_bytes(table, table.indexes["PRIMARY"])
    staying = (sum(c.nullable for c in table.stored()) + 7) // 8 + hidden * HIDDEN_KEY
    indexes = float(hidden * TREE_ENTRY * table.rows)
    for index in table.indexes.values():
        if index.kind == "FULLTEXT":
            indexes += fulltext_bytes(server, table, index, primary_key)
            continue
        columns = [table.columns[name] for name in index.prefixes]
        staying += DIGEST * sum(is_digest(table, index, c) for c in columns)
        indexes += TREE_ENTRY * table.rows
        if index.unique and (hidden or index.name != "PRIMARY"):
            indexes += min(c.values for c in columns) * row_bytes(key_bytes(table, index) + primary_key)
    whole = staying + sum(c.mean_bytes for c in table.stored())
    remnant = staying + sum(c.mean_bytes for c in table.stored() if table.stays_in_memory(c)) + DISK_LOCATOR
    return round(indexes + table.rows * row_bytes(whole)), round(indexes + table.rows * row_bytes(min(whole, remnant)))


def columns_in(table: Table, names: str) -> list[Column]:
    return [c for name in re.findall(NAME, names) for c in table.columns.values() if quoted(c.name).lower() == name.lower()]


def parent_refusals(own: list[Column], parent: Table, referenced: list[Column]) -> Iterator[str]:
    for column, other in zip(own, referenced):
        if not column.may_refer_to(other):
            yield f"a foreign key from {column.name} {column.full_type} to {other.full_type}"
    names = [column.name for column in referenced]
    indexes = [index for index in parent.indexes.values() if list(index.prefixes)[:len(names)] == names]
    if not indexes:
        yield f"a foreign key to columns of {parent.name} that no index names"
    elif all(any(parent.has_member_digest(index, column) for column in referenced) for index in indexes):
        yield f"a foreign key to an ENUM or SET in a key of {parent.name} whose texts exceed {KEY_MAX} bytes"


def foreign_key_refusals(table: Table, by_name: dict[str, Table]) -> Iterator[str]:
    listed = rf"\(((?:{NAME}|, )+)\)"
    keys = re.findall(rf"(?m)^  CONSTRAINT {NAME} FOREIGN KEY {listed} REFERENCES (?:({NAME})\.)?({NAME}) {listed}(.*)",
                      table.definition)
    if len(keys) > FOREIGN_KEYS_MAX:
        yield f"more than {FOREIGN_KEYS_MAX} foreign keys"
    for names, database, parent_name, parent_names, actions in keys:
        if parent := by_name.get(f"{database or quoted(table.database)}.{parent_name}"):
            yield from parent_refusals(columns_in(table, names), parent, columns_in(parent, parent_names))
        changes = re.search("SET NULL|ON UPDATE CASCADE", actions)
        for column in columns_in(table, names):
            if column.virtual:
                yield f"a foreign key on the virtual column {column.name}"
            if column.has_foreign_collation():
                yield f"the collation {column.collation} in the foreign key on {column.name}"
            digested = any(column.name in i.prefixes and is_digest(table, i, column) for i in table.indexes.values())
            if changes and (digested or table.feeds_virtual_index(column)):
                yield f"a foreign key that changes {column.name}, from which an index is computed"


def refusals(table: Table, by_name: dict[str, Table]) -> Iterator[str]:
    definition = re.sub(r"(?i)`ENCRYPTED`='?YES'?", "ENCRYPTED=YES", table.definition)
    keywords = re.sub(r"`[^`]*`|'(?:\\.|[^'\\])*'", "", definition).partition("\n PARTITION BY")[0]
    for clause in ("WITH SYSTEM VERSIONING", "WITHOUT OVERLAPS", "DATA DIRECTORY", "INDEX DIRECTORY", "ENCRYPTED=YES"):
        if clause in keywords:
            yield clause
    if table.name.endswith("#sql-copy"):
        yield "a name that ends in #sql-copy"
    if not table.stored():
        yield "only virtual columns"
    if table.engine == "MRG_MyISAM":
        yield "the engine MERGE, which needs MyISAM tables"
    if any(c.auto_increment and not c.type.endswith("int") for c in table.stored()):
        yield "AUTO_INCREMENT on a floating-point column"
    digests = {part for i in table.indexes.values() for part in i.prefixes.items()
               if is_digest(table, i, table.columns[part[0]])}
    if len(table.stored()) + len(digests) + table.has_hidden_key() > COLUMNS_MAX:
        yield f"more than {COLUMNS_MAX} columns"
    if table.least_row_bytes() > ROW_MAX:
        yield f"more than {ROW_MAX} bytes in indexed columns and those of a fixed size"
    primary_key = HIDDEN_KEY if table.has_hidden_key() else table.declared_key_bytes(table.indexes["PRIMARY"])
    if sum(index.kind == "FULLTEXT" for index in table.indexes.values()) > FULLTEXT_MAX:
        yield f"more than {FULLTEXT_MAX} full-text indexes"
    for index in table.indexes.values():
        if index.kind in ("SPATIAL", "VECTOR"):
            yield f"the {index.kind.lower()} index {index.name}"
        if index.kind == "FULLTEXT" and any(table.columns[name].has_foreign_collation() for name in index.prefixes):
            yield f"the collation of the full-text index {index.name}"
        if index.kind == "FULLTEXT" and primary_key > KEY_MAX - WORD_MAX:
            yield f"the full-text index {index.name} beside a primary key of more than {KEY_MAX - WORD_MAX} bytes"
    yield from foreign_key_refusals(table, by_name)
    yield from (f"impossible or incomplete dates in {c.name} ({c.bad_dates})" for c in table.stored() if c.bad_dates)


def lost_characters(session: Session, table: Table) -> Iterator[str]:
    wide = {c.name: c for c in table.columns.values() if re.match("utf8mb4|utf16|utf32", c.collation or "")}
    for name in filter(wide.__contains__, unclear_defaults(table.definition)):
        default = exact_default(session, table.sql(), name)
        if default is None or max(default, default="") > "\uffff":
            yield f"a dump puts '?' for each character of four bytes in the default of {name}; set it again afterwards"
    for column in wide.values():
        if column.type in ("enum", "set") and "?" in column.full_type:
            yield f"a dump puts '?' for each character of four bytes in the members of {column.name}"


def changes_of_meaning(session: Session, table: Table) -> Iterator[str]:
    yield from lost_characters(session, table)
    has_had_transactions = table.engine not in ("MyISAM", "Aria")
    if not has_had_transactions:
        yield f"unlike in {table.engine}, a rollback or a failed statement undoes its writes"
    if table.engine in ("MyISAM", "Aria", "MEMORY", "CSV", "ARCHIVE"):
        yield "a dump has no snapshot of it; change it to InnoDB first if it is written meanwhile"
    leading = {next(iter(index.prefixes)) for index in table.indexes.values()}
    for column in table.columns.values():
        if column.rounded:
            yield f"a dump rounds {column.rounded} values of {column.name} to six digits; make it a DOUBLE first"
        if column.auto_increment and column.name not in leading:
            yield f"{column.name} gets one AUTO_INCREMENT counter for the table, not one for each group"
    for index in table.indexes.values():
        columns = [table.columns[name] for name in index.prefixes]
        if index.kind == "FULLTEXT" and not has_had_transactions:
            yield f"the full-text index {index.name} gets InnoDB's stop words, word lengths and ranks"
        if any(column.type in ("enum", "set") for column in columns):
            yield f"the index {index.name} orders ENUM and SET by their texts, which shows only without ORDER BY"
        if index.kind != "FULLTEXT" and any(column.has_foreign_collation() for column in columns):
            yield f"the index {index.name} finds only equal values, because the cluster lacks its collation"
    if re.search(rf"REFERENCES {re.escape(quoted(table.name))} .*ON UPDATE (CASCADE|SET NULL)", table.definition):
        yield "a foreign key passes updates on to its own table, which InnoDB refuses"


def make_report(server: Server, options: argparse.Namespace) -> dict[str, Any]:
    databases = sorted(set(options.databases))
    tables = [table for database in databases for table in read_tables(server, database)]
    spellings = Counter([*(name.lower() for name in databases), *(table.sql().lower() for table in tables)])
    by_name = {table.sql(): table for table in tables}
    lines: list[dict[str, Any]] = []
    for table in tables:
        memory, rest = table_bytes(server, table)
        refused, changes = list(refusals(table, by_name)), list(changes_of_meaning(server.session, table))
        if max(spellings[table.sql().lower()], spellings[table.database.lower()]) > 1:
            refused.append("a name that differs from another only in case")
        lines.append({"name": f"{table.database}.{table.name}", "rows": table.rows, "bytes": memory, "bytes_with_disk": rest,
                      "disk": memory - rest > max(rest, options.disk_saving * MIB), "refused": refused,
                      "changes": changes if table.engine in SUBSTITUTED_ENGINES else []})
    surroundings = Surroundings(server.session, databases)
    behind = [f"{table.database}.{table.name}, whose engine {table.engine} keeps it on one SQL server and out of backups"
              for table in tables if table.engine not in SUBSTITUTED_ENGINES] + surroundings.stays_behind()
    share: float = options.replicas / options.nodes
    # A node has about as many fragments of a table as there are replicas, and each begins with one segment.
    base: int = sum(HASH_SEGMENT * options.replicas * table.hash_indexes() for table in tables if table.rows)

    def data_memory(sizes: list[int]) -> int:
        needed = HEADROOM * (base + share * (sum(sizes) + max(sizes, default=0)))
        return (math.ceil(needed / (32 * MIB)) + 1) * 32 * MIB  # one more unit for pages that are partly used

    sizes = [line["bytes"] for line in lines]
    return {"nodes": options.nodes, "replicas": options.replicas, "used_bytes": round(base + share * sum(sizes)),
            "data_memory": data_memory(sizes),
            "data_memory_with_disk": data_memory([line["bytes_with_disk" if line["disk"] else "bytes"] for line in lines]),
            "tables": sorted(lines, key=lambda line: (-line["bytes"], line["name"])),
            "stays_behind": behind, "unchecked": surroundings.unchecked, "unread": server.unread}


def report_lines(report: dict[str, Any]) -> Iterator[str]:
    yield f"{'rows':>12} {'MiB':>10}  table"
    for table in report["tables"]:
        advice = f" (STORAGE DISK leaves {table['bytes_with_disk'] / MIB:.1f} MiB)" if table["disk"] else ""
        yield f"{table['rows']:>12} {table['bytes'] / MIB:>10.1f}  {table['name']}{advice}"
    yield f"With {report['nodes']} data nodes and {report['replicas']} replicas, each has {report['used_bytes'] / MIB:.1f} MiB."
    yield f"DataMemory={report['data_memory'] // MIB}M"
    if any(table["disk"] for table in report["tables"]):
        yield f"With the marked tables on disk: DataMemory={report['data_memory_with_disk'] // MIB}M"
    for kind in ("refused", "changes"):
        yield from (f"{kind}: {table['name']}: {reason}" for table in report["tables"] for reason in table[kind])
    yield from (f"stays behind: {what}" for what in report["stays_behind"])
    yield from (f"not checked: {what}" for what in report["unchecked"])


def main() -> int:
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    parser = argparse.ArgumentParser("ndb-size", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("databases", nargs="+", metavar="DATABASE")
    parser.add_argument("--nodes", type=int, default=2, metavar="N", help="data nodes (2)")
    parser.add_argument("--replicas", type=int, default=2, choices=(1, 2, 3, 4), help="replicas of each row (2)")
    parser.add_argument("--disk-saving", type=int, default=256, metavar="MIB", help="what STORAGE DISK must save (256)")
    parser.add_argument("--format", choices=("table", "json"), default="table", help="output format")
    parser.add_argument("--version", action="version", version=f"ndb-size {VERSION}")
    own = [*sys.argv, "--"].index("--")
    options = parser.parse_args(sys.argv[1:own])
    if options.nodes < 1 or options.nodes % options.replicas != 0:
        parser.error("--nodes must be a positive multiple of --replicas")
    try:
        report = make_report(Server(sys.argv[own + 1:]), options)
    except (Disconnected, Refusal) as error:
        sys.exit(printable(f"ndb-size: {error}"))
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    for line in [json.dumps(report)] if options.format == "json" else report_lines(report):
        print(printable(line))
    return 1 if report["unread"] else 0
