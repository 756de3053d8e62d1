"""Decides whether SQL leaves the difference between two results open."""
import re
from collections import Counter
from collections.abc import Callable

from .servers import Answer, Row

ABOUT_SERVER = re.compile(r"(?is)^(show|explain|desc|analyze|optimize|check|repair|cache|load\s+index)|information_schema"
                          r"|performance_schema|\b(mysql|sys)\.|@@|@trace\b|\bexplain\s|rows\s+examined")
VOLATILE = re.compile(r"(?i)\b(uuid\w*|sys_guid|sysdate|connection_id|rand|random_bytes|encrypt)\s*\(")
DESCRIPTIONS = {"select_type", "msg_text", "create table", "explain", "engine", "variable_name"}  # their columns
LIMIT = re.compile(r"(?i)\s+limit\s+\d+(\s*(,|offset)\s*\d+)?\s*$")
ONLY_FULL_GROUP_BY = "SET STATEMENT sql_mode = 'ONLY_FULL_GROUP_BY' FOR "
OUTSIDE_GROUP_BY = {1055, 1140}


def folded(rows: list[Row]) -> list[Row]:
    """As the default collation compares them."""
    return [tuple(value and value.lower().rstrip(b" ") for value in row) for row in rows]


def outermost(sql: str) -> str:
    """Without what stands in quotes or parentheses."""
    sql, changes = re.sub(r"'(?:\\.|[^\\'])*'", "?", sql), 1
    while changes:
        sql, changes = re.subn(r"\([^()]*\)", "?", sql)
    return sql


def sort_keys(sql: str, answer: Answer) -> list[Row]:
    """The values of the first terms of ORDER BY, as far as the result shows them."""
    clause = re.search(r"(?is)\border\s+by\s+(.*?)(\s(limit|for|lock|fetch|offset)\s.*)?$", outermost(sql))
    places = []
    for term in clause[1].lower().replace("`", "").split(",") if clause else ():
        name = re.sub(r"\s+(asc|desc)$", "", term.strip())
        if "." in name and re.search(rf"(?i)(select|distinct|,)\s*{re.escape(name)}\s*(,|from)", sql):
            name = name.rpartition(".")[2]
        if name.isdecimal() and int(name) <= len(answer.names):
            places.append(int(name) - 1)
        elif answer.names.count(name) == 1:
            places.append(answer.names.index(name))
        else:
            break
    return folded([tuple(row[place] for place in places if place < len(row)) for row in answer.rows])


def shuffled(rows: list[Row]) -> Counter[Row]:
    return Counter(tuple(value and bytes(sorted(value)) for value in row) for row in rows)


def rounded(rows: list[Row]) -> list[Row]:
    fraction = re.compile(rb"-?\d+\.\d{8,}(e-?\d+)?")
    return [tuple(b"%.11g" % float(value) if value and fraction.fullmatch(value) else value for value in row)
            for row in rows]


def why_stored_open(writes: list[str], definition: str, innodb: Answer, ndb: Answer) -> str | None:
    """The same for the rows of a table, with its CREATE TABLE, after these statements."""
    if any(VOLATILE.search(sql) or ABOUT_SERVER.search(sql) for sql in [*writes, definition]):
        return "it stores values that differ from server to server"
    numbered = re.search(r"(?m)^ *`([^`]+)`.* AUTO_INCREMENT\b", definition)
    if numbered and numbered[1].lower() in innodb.names and any("select" in sql.lower() for sql in writes):
        at = innodb.names.index(numbered[1].lower())
        rests = [Counter(row[:at] + row[at + 1:] for row in answer.rows) for answer in (innodb, ndb)]
        if rests[0] == rests[1]:
            return "the numbers that the rows of a SELECT get"
    return None


def why_open(sql: str, innodb: Answer, ndb: Answer, ask_innodb: Callable[[str], Answer]) -> str | None:
    """None: NDB's rows are wrong. `ask_innodb` runs another query on the same rows."""
    def mentions(pattern: str) -> bool:
        return re.search(pattern, sql, re.I | re.S) is not None

    if ABOUT_SERVER.search(sql) or DESCRIPTIONS & set(innodb.names):
        return "it describes the server or a plan"
    if VOLATILE.search(sql):
        return "a function gives another value each time"
    if len(innodb.rows) != len(ndb.rows):
        return None
    in_order = sort_keys(sql, innodb) == sort_keys(sql, ndb)
    if in_order and Counter(innodb.rows) == Counter(ndb.rows):
        return "the order of rows"
    if in_order and mentions(r"group\s+by|distinct|union|\b(min|max)\s*\("):
        if Counter(folded(innodb.rows)) == Counter(folded(ndb.rows)):
            return "another spelling of an equal value"
    if mentions(r"(group_concat|json_\w+agg)\s*\((?![^()]*order\s+by)") and shuffled(innodb.rows) == shuffled(ndb.rows):
        return "the order in a concatenation"
    if mentions(r"\b(sum|avg|std\w*|var\w+)\s*\(") and Counter(rounded(innodb.rows)) == Counter(rounded(ndb.rows)):
        if rounded(sort_keys(sql, innodb)) == rounded(sort_keys(sql, ndb)):
            return "the order of floating-point additions"
    if not mentions(r"^[(\s]*(select|with)\b") or mentions(r":=|\binto\b"):
        return None
    if in_order and LIMIT.search(sql) and Counter(ndb.rows) <= Counter(ask_innodb(LIMIT.sub("", sql)).rows):
        return "LIMIT chooses among equals"
    if ask_innodb(ONLY_FULL_GROUP_BY + sql).error in OUTSIDE_GROUP_BY:
        return "a column outside GROUP BY"
    return None
