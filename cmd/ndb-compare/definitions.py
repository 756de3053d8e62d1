"""The objects of a database, each as lines that do not depend on the storage engine."""
import re
import time
from dataclasses import dataclass, field
from typing import Iterator, NamedTuple

from mariadb_session import Refusal, Session, exact_default, literal, quoted, unclear_defaults

QUOTED = r"`(?:[^`]|``)*`|'(?:[^'\\]|\\.|'')*'"
# What says only how or where an engine stores the rows. Whatever is not listed here counts.
STORAGE = re.compile("|".join([
    r" (?:ENGINE|AUTO_INCREMENT|ROW_FORMAT|KEY_BLOCK_SIZE|PAGE_CHECKSUM|TRANSACTIONAL|CHECKSUM|DELAY_KEY_WRITE|PACK_KEYS"
    r"|MIN_ROWS|MAX_ROWS|AVG_ROW_LENGTH|STATS_[A-Z_]+) ?= ?\w+",
    r" USING (?:BTREE|HASH)",
    r" (?:/\*!\d+ )?(?:TABLESPACE `(?:[^`]|``)*`|STORAGE (?:DISK|MEMORY))(?: STORAGE \w+)?(?: \*/)?",
    f"({QUOTED})"]), re.S)
OPTIONS_OF_ENGINES = re.compile(rf" (?:/\* )?`\w+`=(?:{QUOTED}|\w+)(?: \*/)?|({QUOTED})", re.S)
PLACEMENT = re.compile(r" PARTITION BY (LINEAR )?(KEY|HASH)")
ENGINES_WITH_SNAPSHOTS = ("innodb", "ndbcluster", "rocksdb")
HELD_BY_REPLICA = "status: SLAVESIDE_DISABLED"
YOUNG_S = 1.1  # a table's time has no fractions, so another table that takes its name so soon can look the same

# For each kind: its source, and the columns of its database, its name and its attributes. The texts of information_schema
# have lost characters and backslashes, so the bodies come from elsewhere.
OF_PROGRAMS = "definer sql_mode character_set_client collation_connection"
LISTS = {
    "database": ("information_schema.schemata", "schema_name", "''", "default_collation_name"),
    "view": ("information_schema.views", "table_schema", "table_name", "collation_connection"),
    "trigger": ("information_schema.triggers", "event_object_schema", "trigger_name",
                f"event_object_table action_timing event_manipulation action_order {OF_PROGRAMS}"),
    "event": ("mysql.event", "db", "name",
              "body execute_at interval_value interval_field starts ends on_completion time_zone comment status "
              + OF_PROGRAMS),
    "routine": ("mysql.proc", "db", "name",
                "param_list returns body aggregate is_deterministic sql_data_access security_type comment db_collation "
                + OF_PROGRAMS),
}
TRIGGER_HEAD = re.compile(rf"(?:{QUOTED}|.)*?\bFOR\s+EACH\s+ROW\b(?:\s*(?:FOLLOWS|PRECEDES)\s+(?:{QUOTED}|\S+))?", re.I | re.S)


class Name(NamedTuple):
    database: str
    kind: str
    own: str

    def __str__(self) -> str:
        return f"{self.kind} {self.plain()}"

    def plain(self) -> str:
        return f"{self.database}.{self.own}" if self.own else self.database

    def sql(self) -> str:
        return f"{quoted(self.database)}.{quoted(self.own)}"


@dataclass
class Definition:
    lines: list[str]
    engine: str = ""
    created: str = ""
    estimated_rows: int = field(default=0, compare=False)
    exact_defaults: dict[str, str] = field(default_factory=dict, compare=False)
    is_partitioned: bool = field(default=False, compare=False)
    is_young: bool = field(default=False, compare=False)

    def has_snapshots(self) -> bool:
        return self.engine.lower() in ENGINES_WITH_SNAPSHOTS

    def lines_beside(self, other: "Definition") -> list[str]:
        """Without those that the other cannot know. A replica forgets whether an event was enabled."""
        is_status_known = HELD_BY_REPLICA not in self.lines + other.lines
        lines = [line for line in self.lines if is_status_known or not line.startswith("status: ")]
        known = [(column, default) for column, default in self.exact_defaults.items() if column in other.exact_defaults]
        return lines + [f"exact default of {column}: {default}" for column, default in known]


def table_lines(statement: str) -> list[str]:
    """Columns keep their order. That of keys and constraints depends on the table's history."""
    lines: list[str] = []
    for line in re.findall(rf"(?:{QUOTED}|[^\n])+", statement, re.S):
        if PLACEMENT.match(line):
            break
        if line.startswith(")"):
            line = OPTIONS_OF_ENGINES.sub(lambda found: found[1] or "", line)
        lines.append(STORAGE.sub(lambda found: found[1] or "", line).removesuffix(","))
    keys = sorted(line for line in lines if re.match("  [A-Z]", line))
    return [line.strip() for line in [*(line for line in lines if line not in keys), *keys]]


def read_tables(session: Session, database: str, only: str | None) -> Iterator[tuple[Name, Definition]]:
    chosen = "" if only is None else f"AND table_name = {literal(only)}"
    for own, kind, engine, created, rows, is_young in session.rows(
            "SELECT table_name, table_type, engine, create_time, coalesce(table_rows, 0), "
            f"abs(unix_timestamp(now(6)) - unix_timestamp(create_time)) < {YOUNG_S} FROM information_schema.tables "
            f"WHERE table_schema = {literal(database)} AND table_type NOT IN ('VIEW', 'TEMPORARY') {chosen}"):
        name = Name(database, "sequence" if kind == "SEQUENCE" else "table", own)
        try:
            statement = session.rows(f"SHOW CREATE {name.kind} {name.sql()}")[0][1]
            defaults = {column: exact_default(session, name.sql(), column) for column in unclear_defaults(statement)}
        except Refusal as refusal:
            if refusal.number == 1146:  # it has been dropped meanwhile
                continue
            raise
        known = {column: default for column, default in defaults.items() if default is not None}
        yield name, Definition(table_lines(statement), engine, created, int(rows), known,
                               is_partitioned="\n PARTITION BY " in statement, is_young=is_young == "1")


def shown_body(session: Session, name: Name) -> list[str]:
    if name.kind not in ("view", "trigger"):
        return []
    try:
        shown = session.rows(f"SHOW CREATE {name.kind} {name.sql()}")[0]
    except Refusal as refusal:
        if refusal.number in (1146, 1360):  # it has been dropped meanwhile
            return []
        raise
    return [shown[1] if name.kind == "view" else "body: " + TRIGGER_HEAD.sub("", shown[2], 1).strip()]


def read_list(session: Session, database: str, kind: str, only: str | None = None) -> Iterator[tuple[Name, Definition]]:
    source, home, own_name, attributes = LISTS[kind]
    chosen = "" if only is None else f"AND {own_name} = {literal(only)}"
    exact_kind = "lower(type)" if kind == "routine" else f"'{kind}'"
    columns = attributes.split()
    for found_in, own_kind, own, *values in session.rows(
            f"SELECT {home}, {exact_kind}, {own_name}, {', '.join(map(quoted, columns))} FROM {source} "
            f"WHERE {home} = {literal(database)} {chosen}"):
        if found_in == database or session.value("@@lower_case_table_names") != "0":
            name = Name(database, own_kind, own)
            yield name, Definition([*shown_body(session, name), *(f"{c}: {value}" for c, value in zip(columns, values))])


@dataclass
class Listing:
    definitions: dict[Name, Definition] = field(default_factory=dict)
    lost: set[Name] = field(default_factory=set)  # the tables and views that went while it was made


def read_now(session: Session, databases: list[str]) -> Listing:
    listing = Listing()
    for database in databases:
        # The server opens no table for this, so it sees each under some name, even during a RENAME.
        present = session.rows(f"SELECT table_name FROM information_schema.tables WHERE table_schema = {literal(database)}")
        listing.definitions.update(read_tables(session, database, None))
        for kind in LISTS:
            listing.definitions.update(read_list(session, database, kind))
        listing.lost |= {Name(database, "table", own) for own, in present
                         if not any(Name(database, kind, own) in listing.definitions for kind in ("table", "sequence", "view"))}
    return listing


def read_all(session: Session, databases: list[str]) -> Listing:
    """Only a table that keeps changing is young in the result."""
    listing = read_now(session, databases)
    if not any(definition.is_young for definition in listing.definitions.values()):
        return listing
    time.sleep(YOUNG_S)
    return read_now(session, databases)


def read_one(session: Session, name: Name) -> Definition | None:
    if name.kind in ("table", "sequence"):
        return dict(read_tables(session, name.database, name.own)).get(name)
    return dict(read_list(session, name.database, name.kind if name.kind in LISTS else "routine", name.own)).get(name)
