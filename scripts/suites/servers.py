"""The two servers of a comparison, and a session on one of them.

The statements run under an account that can change neither the server nor its accounts, and reaches only the files in
the server's own folder.
"""
import getpass
import re
import shutil
import subprocess
import time
from dataclasses import dataclass, field, replace
from pathlib import Path

import pymysql  # type: ignore

from .places import BIN, TESTS
from .sandbox import Sandbox

Row = tuple[bytes | None, ...]
FOLDER = "@folder@"  # stands for the folder of each server in a statement
STATEMENT_SECONDS = 30
SEEDS = "rand_seed1 = 5, rand_seed2 = 7"
NOW = "timestamp = 1700000000"
KEPT_DATABASES = {b"information_schema", b"mysql", b"performance_schema", b"sys", b"main", b"ndbinfo"}
ENGINE = re.compile(r"""(?i)(engine\s*=?\s*)(["'`]?)(?:myisam|aria|maria|innodb|heap|memory)\b\2""")
# InnoDB's variables accept only an InnoDB table as a list of stop words, so it is one on both servers.
STOP_WORD_TABLE = re.compile(r"(?i)create\s+table\s+\w*stopword\w*\s*\(")
OPTIONS = """[mariadbd]
default_storage_engine = {engine}
secure_file_priv = {folder}
character_set_server = latin1
default_time_zone = +03:00
log_bin_trust_function_creators
debug_no_sync
sysdate_is_now
skip_name_resolve
innodb_doublewrite = 0
innodb_log_file_size = 16M
innodb_flush_log_at_trx_commit = 0
innodb_stats_persistent = 0
innodb_strict_mode = 0
innodb_use_native_aio = 0
"""
ACCOUNT = ["SET timestamp = 1700000000",  # mysql.global_priv shows it
           "CREATE USER suite@localhost", "GRANT FILE, SET USER ON *.* TO suite@localhost",
           "GRANT ALL ON `%`.* TO suite@localhost", "SET GLOBAL automatic_sp_privileges = 0",
           *(f"GRANT SELECT ON {name}.* TO suite@localhost" for name in ("mysql", "sys", "main", "ndbinfo"))]


class Lost(Exception):
    """A server has ended or does not answer."""

    def __init__(self, engine: str, reason: str) -> None:
        super().__init__(reason)
        self.engine = engine


@dataclass
class Answer:
    rows: list[Row] = field(default_factory=list)
    names: list[str] = field(default_factory=list, compare=False)
    tables: list[str] = field(default_factory=list, compare=False)  # of each column
    types: list[int] = field(default_factory=list, compare=False)
    sizes: list[int] = field(default_factory=list, compare=False)  # the number of rows in each result
    affected: int = 0
    error: int = 0
    message: str = field(default="", compare=False)


class Session:
    def __init__(self, socket: str, user: str, engine: str, folder: Path) -> None:
        self.engine, self.folder = engine, folder
        self.link = pymysql.connect(unix_socket=socket, user=user, charset="latin1", use_unicode=False, conv={},
                                    autocommit=None, read_timeout=2 * STATEMENT_SECONDS,
                                    client_flag=pymysql.constants.CLIENT.MULTI_STATEMENTS)
        self.link.encoding = "latin1"  # of the names of columns

    def ask(self, sql: str) -> Answer:
        engine = "InnoDB" if STOP_WORD_TABLE.match(sql) else self.engine
        sql = ENGINE.sub(rf"\1{engine}", sql).replace(FOLDER, str(self.folder))
        answer, cursor, more = Answer(), self.link.cursor(), True
        try:
            cursor.execute(sql.encode("latin1"))
            while more:
                for column in cursor._result.fields if cursor.description else ():  # the description lacks the table
                    answer.names.append(column.name.lower())
                    answer.tables.append(column.table_name)
                    answer.types.append(column.type_code)
                answer.rows += (rows := cursor.fetchall())
                answer.sizes.append(len(rows))
                answer.affected = 0 if answer.names else cursor.rowcount
                more = cursor.nextset()
        except pymysql.Error as error:
            if not self.link.open:
                raise Lost(self.engine, str(error)) from error
            return Answer(error=error.args[0], message=str(error.args[-1]))
        return answer

    def neutral(self, answer: Answer) -> Answer:
        """With the same names for the engine and the folder on both servers."""
        def renamed(value: bytes) -> bytes:
            return value.replace(b"ndbcluster", b"InnoDB").replace(folder, FOLDER.encode())

        folder = bytes(self.folder)
        return replace(answer, rows=[tuple(value and renamed(value) for value in row) for row in answer.rows])

    def close(self) -> None:
        if self.link.open:
            self.link.close()


class Servers:
    """One with NDB, and one with InnoDB that knows nothing of a cluster."""

    def __init__(self, folder: Path, nodes: int) -> None:
        self.cluster, self.plain = Sandbox(folder / "cluster", nodes), folder / "plain"
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        self.stop()
        options = OPTIONS.format(engine="ndbcluster", folder=self.cluster.box)
        self.cluster.create(options + "plugin_load_add = ha_ndb\nndb_wait_connected = 60\n"
                            "ndb_local_tables = ALLOW\n",
                            "HeartbeatIntervalDbDb=5000")
        self.start_plain()
        for session in self.sessions("root"):
            shutil.copytree(TESTS / "std_data", session.folder / "std_data")
            for sql in ACCOUNT:
                session.ask(sql)
            session.close()

    def start_plain(self) -> None:
        for name in ("sql", "tmp"):
            (self.plain / name).mkdir(parents=True)
        (self.plain / "my.cnf").write_text(OPTIONS.format(engine="InnoDB", folder=self.plain))
        usr = BIN / "mariadb/server/usr"
        options = [f"--defaults-file={self.plain}/my.cnf", f"--basedir={usr}", f"--datadir={self.plain}/sql/1", "--tmpdir=."]
        subprocess.run([usr / "bin/mariadb-install-db", *options, "--auth-root-authentication-method=normal",
                        "--skip-test-db", "--skip-name-resolve", "--force"], check=True, capture_output=True)
        self.process = subprocess.Popen([usr / "sbin/mariadbd", *options, f"--user={getpass.getuser()}", "--skip-networking",
                                         f"--socket={self.plain}/socket", "--log-error=log",
                                         f"--init-file={self.cluster.box}/sql/accounts.sql"], stderr=subprocess.DEVNULL)
        deadline = time.monotonic() + 120
        while not (self.plain / "socket").exists() and time.monotonic() < deadline:
            time.sleep(0.2)
        time.sleep(0.2)  # it listens just after it has made the socket

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.plain, ignore_errors=True)
        self.cluster.destroy()

    def log(self) -> str:
        return (self.cluster.box / "sql/1.log").read_text("latin1").rpartition("got signal")[2][:6000]

    def sessions(self, user: str) -> tuple[Session, Session]:
        return (Session(f"{self.plain}/socket", user, "InnoDB", self.plain),
                Session(self.cluster.socket, user, "ndbcluster", self.cluster.box))

    def fresh_sessions(self) -> tuple[Session, Session]:
        """InnoDB's and NDB's, in the empty database `test`."""
        for session in self.sessions("root"):
            session.ask("SET NAMES utf8mb4, foreign_key_checks = 0, lock_wait_timeout = 30")
            for (name,) in session.ask("SHOW DATABASES").rows:
                if name and name not in KEPT_DATABASES:
                    session.ask(f"DROP DATABASE `{name.decode('latin1').replace('`', '``')}`")
            if (created := session.ask("CREATE DATABASE test")).error:
                raise Lost(session.engine, created.message)
            session.close()
        sessions = self.sessions("suite")
        for session in sessions:
            session.ask(f"USE test; SET {NOW}, {SEEDS}, lock_wait_timeout = 10, "
                        f"max_statement_time = {STATEMENT_SECONDS}")
        return sessions
