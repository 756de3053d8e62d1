"""The answers, or parts of answers, that describe a server or the inside of its engine, and not the user's data."""
import re

from .query import Query, unquoted
from .servers import Answer, Row

PLAN = ["id", "select_type", "table", "type", "possible_keys", "key", "key_len", "ref", "rows", "extra"]
PLAN_COLUMNS = {"select_type", "explain", "analyze"}
SHOWS_SERVER = re.compile(r"(?i)show\s+((global|session|local|full|storage|/\*.*?\*/)\s+)?(status|engines?|plugins|processlist"
                          r"|profiles?|open\s+tables|\w+_statistics)\b")
SERVER_TABLE = re.compile(r"(?i)information_schema\.(innodb_\w+|\w+_status|\w+_statistics|optimizer_trace|processlist|profiling"
                          r"|(all_)?plugins|engines|key_caches|files)|performance_schema\.\w+|mysql\.\w+_stats")
CATALOG = re.compile(r"(?i)^show\b|\binformation_schema`?\s*\.|\bmysql\.")
# Estimates, sizes, formats and times in the catalog.
PHYSICAL = re.compile(r"(?i)\b(cardinality|(table_)?rows|avg_row_length|(max_)?(data|index)_length|data_free|row_format"
                      r"|(create|update|check)_time|created|modified|last_altered|index_type|nodegroup)\b")
OWN_DATABASES = {b"ndbinfo", b"main"}
COUNTER = re.compile(rb" AUTO_INCREMENT=\d+")
DIRECTORY = re.compile(rb" (DATA|INDEX) DIRECTORY ?= ?'[^']*'")
TABLE_STATUS = ["name", "engine", "version", "row_format", "rows", "avg_row_length"]  # its first columns


def tables_read(sql: str) -> list[str]:
    """The first word of each member of each FROM clause."""
    text = unquoted(sql.replace("`", ""))
    tables = re.findall(r"(?i)join[\s(]+([\w.$]+)", text)
    for found in re.finditer(r"(?i)\bfrom\b", text):
        clause = Query(text[found.start():]).clauses[:1]
        members = re.sub(r"\([^()]*\)", "", clause[0][1]).partition(")")[0] if clause else ""
        tables += re.findall(r"(?:^|,)[\s(]*([\w.$]+)", members)
    return tables


def reads_only_server(sql: str) -> bool:
    tables = tables_read(sql)
    return bool(tables) and all(SERVER_TABLE.fullmatch(table) for table in tables)


def failed_tables(answer: Answer) -> set[bytes | None]:
    """Of CHECK TABLE and its kind."""
    return {row[0] for row in answer.rows if (row[-2] or b"").lower() == b"error"}


def why_internal(sql: str, innodb: Answer, ndb: Answer) -> str | None:
    """Why the whole answer is the engine's own affair."""
    only_plans = innodb.names == ndb.names == PLAN * innodb.names.count("select_type")  # also those of a procedure
    if only_plans or (re.match(r"(?i)explain|desc|analyze", sql) and PLAN_COLUMNS & set(innodb.names)):
        return "it shows a plan"
    if SHOWS_SERVER.match(sql) or reads_only_server(sql):
        return "it shows the server's counters or InnoDB's internals"
    if innodb.names == ndb.names == ["table", "op", "msg_type", "msg_text"] and failed_tables(ndb) <= failed_tables(innodb):
        return "the notes of a table's maintenance"
    return None


def is_table_status(answer: Answer) -> bool:
    """A procedure has shown that, and nothing else."""
    return answer.names[:len(TABLE_STATUS)] == TABLE_STATUS and answer.sizes[1:] == [0]


def comparable_rows(sql: str, answer: Answer) -> list[Row]:
    """Without the engine's own databases, notes and folders, reserved AUTO_INCREMENT numbers, and the positions in a scan."""
    if not CATALOG.search(sql):
        return answer.rows
    if answer.names == ["level", "code", "message"]:
        return [(level, code, re.sub(rb"(?i)\brow \d+", b"row", message or b"")) for level, code, message in answer.rows
                if code != b"1003" and not re.search(rb"InnoDB|\bNDB", message or b"")]  # 1003 is a plan
    if answer.names == ["table", "create table"]:
        return [(name, DIRECTORY.sub(b"", COUNTER.sub(b"", text or b""))) for name, text in answer.rows]
    return [row for row in answer.rows
            if not any(value in OWN_DATABASES and re.search("schema|database", name) for name, value in zip(answer.names, row))]
