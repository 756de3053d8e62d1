"""What a statement has answered and what the tables hold, in a form that can be compared between engines."""
import os
import re
from dataclasses import dataclass, field

import pymysql

DATABASE = f"compared{os.getpid()}"


def new_database(is_shared: bool, name: str = DATABASE) -> str:
    """The engine leaves the objects of a local database alone, so the reference runs in one."""
    return f"SET STATEMENT ndb_share_objects = {is_shared} FOR CREATE OR REPLACE DATABASE {name}"


class Stopped(Exception):
    """A server has crashed or hangs, so no further case can run."""


@dataclass
class Outcome:
    results: list = field(default_factory=list)  # (heading, rows); a stored program can give several
    error: int = 0
    notes: list = field(default_factory=list)  # compared texts of errors and warnings
    message: str = field(default="", compare=False)

    def lines(self):
        lines = [line for heading, rows in self.results for line in [f"[{heading}]", *map(shown, rows)]]
        if self.error:
            lines.append(f"error {self.error}: {self.message}")
        return lines + self.notes


def shown(row):
    return " ".join("NULL" if value is None else value.decode(errors="backslashreplace") for value in row)


def result_of(cursor, statement):
    if statement.is_open:
        return "any result", []
    if not cursor.description:
        return f"{cursor.rowcount} affected", []
    names, rows = [column[0] for column in cursor.description], list(cursor.fetchall())
    if names == ["Table", "Create Table"]:
        rows = [(name, re.sub(rb" ENGINE=\w+", b"", definition)) for name, definition in rows]
    if statement.unordered:
        rows.sort(key=repr)
    return ", ".join(names), rows


def text_of(statement, folder):
    return statement.text.replace("${dir}", folder).replace("${db}", DATABASE)


def execute(session, statement, folder):
    outcome, cursor = Outcome(), session.link.cursor()
    try:
        cursor.execute(text_of(statement, folder))
        outcome.results.append(result_of(cursor, statement))
        while cursor.nextset():
            outcome.results.append(result_of(cursor, statement))
    except pymysql.MySQLError as error:
        if not session.link.open:
            raise ConnectionError("the server was lost") from error
        outcome.error, outcome.message = error.args[0], str(error.args[-1])
    # SHOW WARNINGS resets ROW_COUNT(), so it runs only if there are any. PyMySQL 1.0 has no public name for their count.
    if statement.messages and (outcome.error or cursor._result.warning_count):
        notes = [outcome.message, *map(shown, session.run("SHOW WARNINGS"))]
        outcome.notes = [re.sub(r" fails \(.*", "", note) for note in notes]  # engines describe a foreign key differently
    return outcome


def stored_rows(session):
    outcome = Outcome()
    for name, kind in sorted(session.run(f"SHOW FULL TABLES FROM {DATABASE}")):
        rows = []
        if kind not in (b"VIEW", b"SEQUENCE"):
            rows = session.run(f"SELECT * FROM {DATABASE}.`{name.decode().replace('`', '``')}`")
        outcome.results.append((name.decode(), sorted(rows, key=repr)))
    return outcome
