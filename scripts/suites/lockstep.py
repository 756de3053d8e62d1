"""Runs each statement on both servers, and keeps their tables equal, so that one difference causes no others.

NDB goes first. InnoDB does not get a statement that the engine refuses by name. If a table differs all the same, both
servers drop it.
"""
import hashlib
import re
from collections import Counter
from dataclasses import dataclass

from .descriptions import CATALOG
from .query import split, unquoted
from .script import Statement
from .servers import FOLDER, NOW, SEEDS, Answer, Session
from .verdicts import why_open, why_stored_open

NAME = r"(?:`[^`]+`|[\w$]+)"
TABLE = rf"({NAME}(?:\.{NAME})?)"
NEW_NAME = re.compile(rf"(?i)(?:create\s+(?:or\s+replace\s+)?(?:temporary\s+)?table\s+(?:if\s+not\s+exists\s+)?"
                      rf"|\brename\s+(?!table|column)(?:to\s+|as\s+)?|\sto\s+){TABLE}")
TARGET = re.compile(rf"(?is)\b(?:table|sequence|index\s.*?\son)\s+(?:if\s+(?:not\s+)?exists\s+)?{TABLE}")
PREAMBLE = re.compile(r"(?is)^(\s|/\*[^!].*?\*/|set\s+statement\s.*?\sfor\s)*")
DEFINES = re.compile(r"(?i)(create|alter|drop|rename)\b")
CHANGES_ROWS = re.compile(r"(?i)(insert|replace|update|delete|load)\b")
WRITES = re.compile(r"(?is)(insert|replace|update|delete|load|truncate|call|alter|rollback|for|declare|begin\s"
                    r"|create\s[^;]*table\s.*select)")
LINKS = re.compile(r"(?i)trigger|references|function|view")
UPDATE_ACTION = re.compile(r"(?i)\bon\s+update\s+(cascade|set\s+null)")
OWN_TABLE_KEY = re.compile(r"(`[^`]+`), CONSTRAINT `([^`]+)` .* REFERENCES \1 .*ON UPDATE (CASCADE|SET NULL)")
LOOKS_BACK = re.compile(r"(?i)^(insert|show\s+warnings|get\s)|row_count|found_rows")
# These would end the session or outlast it, or run until another one kills them.
LEFT_OUT = re.compile(r"(?i)\b(kill|shutdown|xa|max_statement_time|max_session_mem_used|idle_\w+_timeout|wait_timeout"
                      r"|completion_type)\b|^loop\s|^set\s+password|^(commit|rollback)\b.*\brelease")
REFUSAL = re.compile(r"(?i)\bndb(cluster)?\b")
UNSUPPORTED = {1005, 1031, 1178, 1214, 1235, 1464, 1845, 1846}
LIMITS_OF_INNODB = {1071, 1075, 1118, 1503, 1506, 1709, 1845, 1846}  # of keys, rows, partitions and online changes
# Its reserved names, its options, and the lengths of its file names.
REFUSAL_OF_INNODB = re.compile(r"InnoDB|(?i:name '(fts_doc_|db_(row|trx|roll)_|gen_clust_index))|errno: (140|36) |^The path")
OUT_OF_TIME = {1317, 1969}
KEY_OF_TWO_ALIASES = 1706


@dataclass(frozen=True)
class Difference:
    kind: str
    reason: str
    statement: Statement
    details: str = ""

    @property
    def digest(self) -> str:
        """Names the statement, also in another version of its file."""
        return hashlib.sha256(" ".join(self.statement.sql.split()).encode()).hexdigest()[:8]


def excerpt(answer: Answer, other: Answer) -> str:
    if answer.error:
        return f"error {answer.error}: {answer.message}"
    rows = list((Counter(answer.rows) - Counter(other.rows)).elements()) or answer.rows
    if answer.names[1:] == ["create table"] and answer.rows and other.rows:
        lines, others = ((a.rows[0][1] or b"").splitlines() for a in (answer, other))
        rows = [(line,) for line in lines if line not in others]
    shown = "; ".join(" ".join("NULL" if value is None else repr(value[:160])[2:-1] for value in row) for row in rows[:12])
    return f"{len(answer.rows)} rows: {shown[:500]}" if answer.names else f"{answer.affected} rows affected"


class Lockstep:
    def __init__(self, innodb: Session, ndb: Session) -> None:
        self.innodb, self.ndb = innodb, ndb
        self.differences: list[Difference] = []
        self.compared = 0  # statements that both have carried out
        self.last = Statement("", "")
        self.error = 0  # of the last statement, on either server
        self.tables: set[str] = set()
        self.has_links = False  # a write may change tables that it does not name
        self.key_warning = ""  # of the last foreign key that passes updates on to its own table
        self.prepared: dict[str, str] = {}
        self.unchecked: list[Statement] = []  # writes since the stored rows were compared

    def evaluate(self, statement: Statement) -> str:
        rows = self.run(statement).rows
        return (rows[0][0] or b"").decode("latin1").replace(str(self.innodb.folder), FOLDER) if rows else ""

    def run(self, statement: Statement) -> Answer:
        """Returns InnoDB's answer."""
        if LEFT_OUT.search(statement.sql):
            return Answer()
        if not LOOKS_BACK.search(statement.sql):
            self.compare_tables()
        self.last = statement = self.with_prepared_text(original := statement)
        sql = re.sub(r"(?i)\btimestamp\s*=\s*(default|0)\b", NOW, original.sql)
        sql = re.sub(r"(?i)\bsleep\s*\(\s*[\d.]+\s*\)", "sleep(0)", sql)
        if re.search(r"(?i)\brand\s*\(\s*\)", sql):  # earlier plans may have drawn more numbers on one server
            self.ask_both(f"SET {SEEDS}")
        ndb = self.ndb.ask(sql)
        if ndb.error in UNSUPPORTED and REFUSAL.search(ndb.message) and DEFINES.match(statement.sql):
            self.differences.append(Difference("refused", ndb.message, statement))
            if re.match(r"(?i)create\s+or\s+replace", statement.sql):
                self.drop(TARGET.findall(statement.sql)[:1])
            self.error = ndb.error
            return ndb
        innodb = self.innodb.ask(sql)
        self.compared += not innodb.error and not ndb.error
        if DEFINES.match(statement.sql):
            self.tables.update(name for name in NEW_NAME.findall(statement.sql) if not CATALOG.search(f" {name}"))
            self.has_links = self.has_links or LINKS.search(statement.sql) is not None
            if UPDATE_ACTION.search(statement.sql) and (warning := self.warning_of_portability("its own table")):
                self.key_warning = warning
        if WRITES.match(statement.sql):
            self.unchecked.append(statement)
        if innodb != ndb:
            self.judge(statement, self.innodb.neutral(innodb), self.ndb.neutral(ndb))
        self.error = innodb.error or ndb.error
        return innodb

    def ask_both(self, sql: str) -> Answer:
        """Returns InnoDB's answer. NDB runs the statement too, so that both have the same warnings and FOUND_ROWS()."""
        self.ndb.ask(sql)
        return self.innodb.ask(sql)

    def with_prepared_text(self, statement: Statement) -> Statement:
        sql = PREAMBLE.sub("", statement.sql)
        if found := re.match(r"(?is)prepare\s+(\w+)\s+from\s*(.*)", sql):
            text = found[2]
            rows = self.ask_both(f"SELECT CONVERT({text} USING binary)").rows
            self.prepared[found[1].lower()] = (rows[0][0] or b"").decode("latin1").strip() if rows else "EXECUTE"
        elif found := re.match(r"(?is)execute\s+(?:immediate\s*['\"](.*)['\"]|(\w+))(?:\s+using\b(.*))?", sql):
            sql = found[1] or self.prepared.get((found[2] or "").lower(), sql)
            for value in split(found[3] or ""):
                if (at := unquoted(sql).find("?")) >= 0:
                    sql = f"{sql[:at]} {value} {sql[at + 1:]}"
        return Statement(statement.place, sql)

    def note(self, kind: str, reason: str, statement: Statement, innodb: Answer, ndb: Answer) -> None:
        details = f"InnoDB: {excerpt(innodb, ndb)}\nNDB:    {excerpt(ndb, innodb)}"
        self.differences.append(Difference(kind, reason, statement, details))

    def warning_of_portability(self, subject: str = "") -> str:
        """The engine cannot refuse a definition that an earlier release has accepted, so it has to warn."""
        texts = [(row[2] or b"").decode("latin1") for row in self.ndb.ask("SHOW WARNINGS").rows]
        return next((text for text in texts if subject in text and text.endswith("InnoDB may refuse that")), "")

    def is_refusal_of_warned_key(self, sql: str, innodb: Answer) -> bool:
        key = OWN_TABLE_KEY.search(innodb.message)
        return key is not None and f"'{key[2]}'" in self.key_warning and sql.lower().startswith("update")

    def judge(self, statement: Statement, innodb: Answer, ndb: Answer) -> None:
        sql = statement.sql
        may_be_warned = DEFINES.match(sql) or innodb.error == KEY_OF_TWO_ALIASES
        if {innodb.error, ndb.error} & OUT_OF_TIME:
            kind, reason = "unfinished", "out of time"
        elif innodb.error and ndb.error:
            kind, reason = "harmless", "another error"
        elif ndb.error:
            kind, reason = "refused", ndb.message
        elif innodb.error and may_be_warned and (warning := self.warning_of_portability()):
            kind, reason = "warned", warning
        elif innodb.error == 1451 and self.is_refusal_of_warned_key(sql, innodb):
            kind, reason = "warned", self.key_warning
        elif innodb.error:
            own_limit = REFUSAL_OF_INNODB.search(innodb.message) or innodb.error in LIMITS_OF_INNODB
            kind, reason = ("harmless", "a limit of InnoDB") if own_limit else ("wrong", "only NDB accepts it")
        elif self.error and re.match(r"(?i)show\s+(warnings|errors)", sql):
            kind, reason = "harmless", "the text of an error that has been compared"
        elif innodb.rows != ndb.rows:
            excuse = why_open(sql, innodb, ndb, self.ask_both)
            kind, reason = ("harmless", excuse) if excuse else ("wrong", "other rows")
        elif CHANGES_ROWS.match(sql) and innodb.affected != ndb.affected:
            kind, reason = "wrong", "another count of affected rows"
        else:
            return
        self.note(kind, reason, statement, innodb, ndb)
        if bool(innodb.error) != bool(ndb.error):
            self.compare_tables(explained=True)
            self.drop(TARGET.findall(sql)[:1] if DEFINES.match(sql) else [])

    def compare_tables(self, explained: bool = False) -> None:
        writes, self.unchecked = self.unchecked, []
        if not writes or not self.tables:
            return
        names = sorted(self.tables)
        if not self.has_links and all(CHANGES_ROWS.match(w.sql) for w in writes):
            names = [name for name in names if any(name.rpartition(".")[2].strip("`") in w.sql for w in writes)]
        sums = [session.ask(f"CHECKSUM TABLE {', '.join(names)}").rows for session in (self.innodb, self.ndb)]
        equal = {name: a[1] for name, a, b in zip(names, *sums) if a == b}
        for name in names:
            if equal.get(name) is not None:
                continue
            innodb, ndb = (s.neutral(s.ask(f"SELECT * FROM {name} LIMIT 1000000")) for s in (self.innodb, self.ndb))
            if innodb.error == ndb.error and Counter(innodb.rows) == Counter(ndb.rows):
                self.tables -= {name} if innodb.error in (1064, 1103, 1146) else set()
                continue
            if not explained:
                own = [w for w in writes if name.strip("`") in w.sql]
                write = (own or writes)[-1]
                definition = b"".join(row[1] or b"" for row in self.innodb.ask(f"SHOW CREATE TABLE {name}").rows)
                excuse = why_stored_open([w.sql for w in own], definition.decode("latin1"), innodb, ndb)
                self.note("harmless" if excuse else "wrong", excuse or f"other rows in {name}", write, innodb, ndb)
            self.drop([name])

    def drop(self, names: list[str]) -> None:
        for name in names:
            for session in (self.innodb, self.ndb):
                session.ask("UNLOCK TABLES")
                session.ask(f"SET STATEMENT foreign_key_checks = 0 FOR DROP TABLE IF EXISTS {name}")
