"""A session on a MariaDB server whose answers can be compared: values are the bytes that the server has sent."""
from dataclasses import dataclass

import pymysql

# Conversions from TIME and from NULL read the clock. At this moment, the date depends on the time zone.
NOW = 1700000000


@dataclass
class Answer:
    rows: tuple = ()
    affected: int = 0
    error: int = 0
    message: str = ""

    def __str__(self):
        return f"error {self.error} ({self.message[:120]})" if self.error else "no error"


class Failed(Exception):
    """A statement that has to succeed did not."""


class Session:
    def __init__(self, socket, database=None):
        self.link = pymysql.connect(unix_socket=socket, user="root", database=database, charset="utf8mb4", use_unicode=False,
                                    conv={}, autocommit=True, read_timeout=300)
        self.run(f"SET character_set_results = NULL, timestamp = {NOW}, max_error_count = 1000")

    def ask(self, statement):
        with self.link.cursor() as cursor:
            try:
                cursor.execute(statement)
            except pymysql.MySQLError as error:
                if not self.link.open:
                    raise ConnectionError(f"the server was lost in: {statement[:2000]}") from error
                return Answer(error=error.args[0], message=str(error.args[-1]))
            return Answer(tuple(cursor.fetchall()), cursor.rowcount)

    def run(self, statement):
        """Returns the rows."""
        answer = self.ask(statement)
        if answer.error:
            raise Failed(f"{answer} in: {statement[:200]}")
        return answer.rows

    def close(self):
        self.link.close()
