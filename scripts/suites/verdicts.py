"""Decides whether SQL leaves the difference between two results open.

A rule excuses only the columns or positions that are open; the rest of the result must still be equal. What no rule can
show to be open counts as wrong. tests/mariadb/planted_answers.py has wrong and harmless answers for each rule.
"""
import re
from collections import Counter
from collections.abc import Callable
from itertools import islice

from .choices import Ask, Choices
from .descriptions import CATALOG, PHYSICAL, comparable_rows, is_table_status, reads_only_server, why_internal
from .query import Query, outermost, plain, split, unquoted
from .servers import Answer, Row

VOLATILE = re.compile(r"(?i)\b(uuid\w*|sys_guid|sysdate|connection_id|rand|random_bytes|encrypt)\s*\("
                      r"|@@(\w+\.)?(port|socket|server_id|pseudo_thread_id|\w*dir|pid_file|log_error)\b")
SUMS = re.compile(r"(?i)\b(sum|avg|std\w*|var_\w+|variance)\s*\(")
DOUBLE = 5  # in the client protocol
Blur = Callable[[bytes], bytes]  # maps the values that a column may have to the same one


def is_volatile(expression: str) -> bool:
    return VOLATILE.search(unquoted(expression)) is not None or reads_only_server(expression)


def unordered_members(expression: str) -> Blur | None:
    call = re.fullmatch(r"(?i)(group_concat|json_arrayagg|json_objectagg)\s*\((~*)\)", outermost(expression))
    if not call:
        return None
    arguments = expression[call.start(2):call.end(2)]
    if Query(arguments).has("order by", "limit"):
        return None
    if call[1].lower() != "group_concat":
        return lambda value: value[:1] + repr(sorted(split(value[1:-1].decode("latin1")))).encode() + value[-1:]
    given = re.search(r"""(?is)\bseparator\s*(['"])(.+)\1\s*$""", arguments)
    separator = given[2].encode("latin1") if given else b","
    return lambda value: separator.join(sorted(value.split(separator)))


def open_columns(query: Query, answer: Answer) -> dict[int, tuple[str, Blur | None]]:
    """The reason and the extent, by position. None: the column may have any value."""
    columns: dict[int, tuple[str, Blur | None]] = {}
    for place, expression in enumerate(query.expressions(answer.names, answer.tables)):
        if is_volatile(expression):
            columns[place] = "a value that differs from server to server", None
        elif CATALOG.search(query.sql) and PHYSICAL.search(expression):
            columns[place] = "an estimate, a format or a time in the catalog", None
        elif blur := unordered_members(expression):
            columns[place] = "the order in a concatenation", blur
        elif answer.types[place] == DOUBLE and SUMS.search(expression):
            columns[place] = "the order of floating-point additions", lambda value: b"%.12g" % float(value)
    return columns


def why_program_open(sql: str, innodb: Answer, ndb: Answer, ask: Ask) -> str | None:
    """For CALL and other statements with several queries. None of the queries may ask for an order."""
    def results(answer: Answer) -> list[Counter[Row]]:
        rows = iter(answer.rows)
        return [Counter(islice(rows, size)) for size in answer.sizes]

    if results(innodb) != results(ndb):
        return None
    routines = ask("SELECT LOWER(name), body FROM mysql.proc WHERE type = 'PROCEDURE' AND db <> 'sys'").rows
    bodies = {(name or b"").decode("latin1"): (body or b"").decode("latin1") for name, body in routines}
    while called := bodies.keys() & set(re.findall(r"\w+", sql.lower())):
        sql += "".join(f";{bodies.pop(name)}" for name in called)
    return None if re.search(r"(?i)\b(order|group)\s+by\b", sql) else "the order of rows"


def why_open(sql: str, innodb: Answer, ndb: Answer, ask: Ask) -> str | None:
    """None: NDB's rows are wrong. `ask` gives InnoDB's answer to another query on the same rows."""
    query = Query(sql)
    if reason := why_internal(query.sql, innodb, ndb):
        return reason
    if len(innodb.names) != len(ndb.names) or re.match(r"(?i)execute\b|handler\b", query.sql):
        return None
    if is_table_status(innodb) and is_table_status(ndb):
        query = Query("SHOW TABLE STATUS")
    elif len(innodb.sizes) > 1:
        return why_program_open(query.sql, innodb, ndb, ask)
    columns = open_columns(query, innodb)

    def canonical(row: Row) -> Row:
        values = list(row)
        for place, (_, blur) in columns.items():
            value = row[place]
            values[place] = None if blur is None or value is None else blur(value)
        return tuple(values)

    expected, rows = ([canonical(row) for row in comparable_rows(query.sql, answer)] for answer in (innodb, ndb))
    if len(expected) != len(rows):
        return None
    if expected == rows:
        return "; ".join(sorted({reason for reason, _ in columns.values()})) or "the engine's own entries"
    choices = Choices(query, innodb, canonical, ask)
    if Counter(expected) == Counter(rows) and choices.show_same_keys(expected, rows):
        return "the order of rows"
    if not query.only_reads():
        return None
    if choices.are_peers(rows):
        return "a choice among rows with equal sort keys"
    if choices.are_from_their_groups(rows):
        return "a choice among the rows of a group"
    if choices.are_other_spellings(expected, rows):
        return "another spelling of an equal value"
    return None


def why_stored_open(writes: list[str], definition: str, innodb: Answer, ndb: Answer) -> str | None:
    """The same for the rows of a table, with its CREATE TABLE, after these writes to it."""
    def equal_without(names: set[str]) -> bool:
        a, b = (Counter(tuple(value for name, value in zip(answer.names, row) if name not in names) for row in answer.rows)
                for answer in (innodb, ndb))
        return a == b

    if innodb.names != ndb.names or innodb.error or ndb.error:
        return None
    queries = [Query(sql) for sql in writes]
    if queries and all(query.has("select") and reads_only_server(query.sql) for query in queries):
        return "it stores the server's counters or InnoDB's internals"
    declared = re.findall(r"(?m)^ *`([^`]+)`(.*)", definition.lower())
    assigned = [pair for query in queries for pair in query.assignments(innodb.names)]
    volatile = {name for name, text in declared + assigned if is_volatile(text)}
    if equal_without(volatile):
        return "it stores values that differ from server to server"
    numbered = next((name for name, text in declared if " auto_increment" in unquoted(text) and name in ndb.names), None)
    if numbered is None or not any(numbers_in_any_order(query, numbered, ndb.names) for query in queries):
        return None
    distinct = [len({row[ndb.names.index(numbered)] for row in answer.rows}) for answer in (innodb, ndb)]
    if distinct[0] == distinct[1] and equal_without(volatile | {numbered}):
        return "the numbers that the rows of a SELECT get"
    return None


def numbers_in_any_order(write: Query, numbered: str, columns: list[str]) -> bool:
    given = [plain(text) for name, text in write.assignments(columns) if name == numbered]
    return write.has("select") and not write.sort_terms() and set(given) <= {"null", "0"}
