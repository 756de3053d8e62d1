"""One connection to a MariaDB server, through the program mariadb. That program knows all option files and logins."""
import os
import re
import secrets
import select
import subprocess
from contextlib import suppress

Row = list[str]

# They override what an option file may say about the output.
PLAIN_OUTPUT = ["--batch", "--skip-raw", "--unbuffered", "--force", "--binary-mode", "--skip-table",
                "--skip-vertical", "--skip-html", "--skip-xml", "--skip-show-warnings", "--skip-reconnect",
                "--line-numbers", "--loose-skip-print-query-on-error", "--default-character-set=utf8mb4"]
SETTINGS = ("SET sql_mode = '', sql_quote_show_create = ON, sql_select_limit = ~0, max_join_size = ~0, autocommit = ON, "
            "max_statement_time = 0, time_zone = '+00:00', wait_timeout = 2147483, net_write_timeout = 86400, "
            "idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0, query_cache_type = OFF")
ERROR_LINE = re.compile(rb"^ERROR(?: (\d+))?(?: \(\w+\))?(?: at line (\d+))?: (.*)\n", re.M)
ECHO = re.compile(rb"^-{14}\n.*?\n-{14}\n\n", re.M | re.S)  # of --verbose, which no option overrides
ESCAPES = {rb"\0": b"\0", rb"\n": b"\n", rb"\t": b"\t", rb"\\": b"\\"}


def quoted(name: str) -> str:
    return "`" + name.replace("`", "``") + "`"


def literal(text: str) -> str:
    return f"_utf8 x'{text.encode(errors='replace').hex()}'"


def printable(line: str) -> str:
    return "".join(c if c.isprintable() else ascii(c)[1:-1] for c in line)


def fields_of(line: bytes) -> Row:
    fields = (re.sub(rb"\\[0nt\\]", lambda found: ESCAPES[found[0]], field) for field in line.split(b"\t"))
    return [field.decode(errors="backslashreplace") for field in fields]


class Refusal(Exception):
    """A statement has failed, and the session goes on."""

    def __init__(self, number: int, message: str) -> None:
        super().__init__(message)
        self.number = number

    def is_about_rights(self) -> bool:
        return self.number in (1044, 1142, 1143, 1227)


class Disconnected(Exception):
    pass


class Session:
    """Each error begins with the label. NULL arrives as the text NULL. `has_names`: a row of names precedes any others."""

    def __init__(self, options: list[str], label: str = "", has_names: bool = False) -> None:
        self.label = label
        self._has_names = has_names
        self._end = f"end-{secrets.token_hex(8)}"
        self._lines_sent = 0
        self._echoes: bool | None = None
        names = "--column-names" if has_names else "--skip-column-names"
        try:
            self._client = subprocess.Popen(["mariadb", *options, *PLAIN_OUTPUT, names], bufsize=0,
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        except OSError as error:
            raise Disconnected(f"cannot run mariadb: {error.strerror}") from error
        if self.rows(SETTINGS):
            raise Disconnected(f"{label}an option of the mariadb client changes its output")

    def close(self) -> None:
        self._client.kill()
        self._client.communicate()

    def rows(self, statement: str) -> list[Row]:
        self.send(statement)
        return self.receive()

    def value(self, expression: str) -> str:
        return self.rows(f"SELECT {expression}")[0][0]

    def send(self, statement: str) -> None:
        """receive() must follow. In between, another session can work."""
        assert self._client.stdin
        text = f"{statement};\nSELECT '{self._end}' AS marker;\n".encode()
        self._lines_sent += text.count(b"\n")
        with suppress(BrokenPipeError):  # receive() finds the reason
            while text:
                text = text[os.write(self._client.stdin.fileno(), text):]

    def receive(self) -> list[Row]:
        assert self._client.stdout and self._client.stderr
        output, errors = bytearray(), bytearray()
        pipes = {self._client.stdout.fileno(): output, self._client.stderr.fileno(): errors}
        is_complete = False
        # The client prints a statement's error before it runs the next one.
        while ready := select.select(list(pipes), [], [], 0 if is_complete else None)[0]:
            for pipe in ready:
                piece = os.read(pipe, 1 << 16)
                pipes[pipe] += piece
                if not piece:
                    del pipes[pipe]
            is_complete = f"{self._end}\n".encode() in output[-200:]
            has_failed_at_end = any(int(line or 0) == self._lines_sent for _, line, _ in ERROR_LINE.findall(errors))
            if has_failed_at_end or not pipes:
                raise Disconnected(self.label + self._reason(errors))
        if error := ERROR_LINE.search(errors):
            raise Refusal(int(error[1] or 0), self.label + self._reason(errors))
        if self._echoes is None:
            self._echoes = bool(ECHO.match(output))
        text = ECHO.sub(b"", output) if self._echoes else bytes(output)
        return [fields_of(line) for line in text.split(b"\n")[:-2 - self._has_names]]

    @staticmethod
    def _reason(errors: bytearray) -> str:
        if error := ERROR_LINE.search(errors):
            return error[3].decode(errors="replace")
        return "; ".join(errors.decode(errors="replace").split("\n")[:-1]) or "the mariadb client has ended"


def exact_default(session: Session, table: str, column: str) -> str | None:
    """SHOW CREATE TABLE prints '?' for a character of four bytes. None: it is NOT NULL in an empty table, or out of reach."""
    default = f"HEX(CONVERT(DEFAULT(t.{quoted(column)}) USING utf8mb4))"
    try:
        found = session.value(f"{default} FROM (SELECT 1) one LEFT JOIN {table} t ON TRUE LIMIT 1")
    except Refusal:  # for example, a session that only reads may not open the sequences of the other defaults
        return None
    return None if found == "NULL" else bytes.fromhex(found).decode(errors="replace")


def unclear_defaults(definition: str) -> list[str]:
    """The columns for which exact_default() may know better than this SHOW CREATE TABLE."""
    columns = re.findall(r"(?m)^  `((?:[^`]|``)*)` .*? DEFAULT '((?:[^'\\]|\\.|'')*)'", definition)
    return [name.replace("``", "`") for name, default in columns if "?" in default]


def rights_on(session: Session, database: str) -> set[str]:
    """Those of SELECT, SHOW VIEW, TRIGGER and EVENT that hold for the whole database. They decide what a server lists."""
    wanted = {"SELECT", "SHOW VIEW", "TRIGGER", "EVENT"}
    rights: set[str] = set()
    try:
        grants = session.rows("SHOW GRANTS")
    except Refusal as refusal:
        if refusal.number != 1290:
            raise
        return wanted  # the server runs without grant tables
    for line, in grants:
        grant = re.match(r"GRANT ([A-Z_, ]+) ON (?:\*|`((?:[^`]|``)*)`)\.\* TO ", line)
        if not grant:
            continue
        pattern = "%" if grant[2] is None else grant[2].replace("``", "`")
        if session.value(f"{literal(database)} LIKE {literal(pattern)} COLLATE utf8_bin") == "1":
            rights |= wanted if grant[1] == "ALL PRIVILEGES" else set(grant[1].split(", "))
    return rights & wanted
