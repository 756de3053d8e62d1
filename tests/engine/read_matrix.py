#!/usr/bin/python3 -B
"""Compares with InnoDB what each kind of read sees, whether it waits, and which lock it leaves.

A cell is named KIND / FORM / PLACE / LOG / MODE / LEVEL / ROW. read_kinds.py has the first axes. The row has been `committed`
since the reader's snapshot, or is also still `held` by a writer on the other server.
$NDB_SQL_SOCKETS names a server without a binary log, and one with it. The exit status is that of compare_sql.py.
"""
import argparse
import contextlib
import itertools
import os
import re
import sys
import time
import zlib
from collections import defaultdict
from dataclasses import dataclass

import sql_orders
from read_kinds import FIRINGS, INSTRUCTIONS, PLACES, RETURN, SCHEMA, SET_NEW, STATEMENTS, TABLES, VALUES, WITHOUT_READS, Kind
from sql_file import Case, Race, Script, Statement, split
from sql_outcome import DATABASE, Stopped, new_database
from sql_session import Session

LEVELS = ("READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
LOGS = ("no log", "MIXED", "ROW")
SNAPSHOT = "SELECT v INTO @snapshot FROM other WHERE id = 1"
LOCK = "LOCK TABLES src {0}, src s {0}, sink WRITE, fired WRITE, other READ, seq_1_to_1 READ"
MODES = {  # what comes before the writer, and before the read
    "transaction": (f"BEGIN; {SNAPSHOT}", ""),
    "snapshot isolation": (f"BEGIN; {SNAPSHOT}", ""),
    "autocommit": ("", ""),
    "LOCK TABLES READ": (f"SET autocommit = 0; {SNAPSHOT}", LOCK.format("READ")),
    "LOCK TABLES WRITE": ("", LOCK.format("WRITE")),
}
TRANSACTIONS = ("transaction", "snapshot isolation")
RESET = ("BEGIN; UPDATE src SET v = 1, pad = 0 WHERE id = 1; DELETE FROM sink; "
         "INSERT INTO sink VALUES (1, 0), (2, 0), (3, 0); COMMIT")
# The triggers of `fired` read nothing while its rows are put back.
RESET_FIRED = "SET @resets = 1; DELETE FROM fired; INSERT INTO fired VALUES (1, 0); SET @resets = NULL"
# With innodb_snapshot_isolation: a conflict, a write or a log's entry after DO or RETURNING has swallowed one, and a
# CREATE .. SELECT that had one
CHANGED_SINCE_SNAPSHOT, ROLLED_BACK, ENGINE_FAILED, NO_SUCH_TABLE = 1020, 4060, 1030, 1146
# InnoDB lets these statements succeed, although a conflict has rolled their transaction back.
HIDDEN_CONFLICTS = {("DO", "trigger AFTER INSERT"), ("DO", "trigger AFTER UPDATE"), ("DO", "trigger AFTER DELETE"),
                    ("condition handler", "function in SHOW TABLES")}
# MariaDB reads the one row of the other forms while it plans the statement.
LATE_FORMS = ("derived table", "aggregate", "index", "IN", "UNION", "WITH")
MAIN_PLACES = ("statement", "procedure", "function in SELECT of a value", "trigger BEFORE INSERT")
PRIMARY = f"{DATABASE}_primary"
CELLS_IN_CASE, SAMPLED_ONE_IN = 3000, 1000


@dataclass
class Read:
    kind: Kind
    form: str
    place: str
    text: str  # the outermost statement
    caller: Kind  # and its kind
    definitions: tuple = ()
    thread: str = ""  # "event" or "replica", unless the client's own reads


@dataclass
class Cell:
    read: Read
    log: str
    mode: str
    level: str
    row: str

    def __str__(self):
        return " / ".join((self.read.kind.name, self.read.form, self.read.place, self.log, self.mode, self.level, self.row))


def forms_of(kind):
    """Returns (name, text), with the plain form first."""
    mark, forms = ("{value}", VALUES) if "{value}" in kind.text else ("{table}", TABLES)
    if kind.command.startswith("show_"):  # MariaDB 10.11.19 crashes on this form, also without the engine
        forms = {name: form for name, form in forms.items() if name != "WITH"}
    texts = [(name, kind.text.replace(mark, form)) for name, form in forms.items()]
    return texts[:1] if kind.has("plain") or mark not in kind.text else texts


def function(body):
    return f"CREATE OR REPLACE FUNCTION f() RETURNS INT BEGIN {body}; RETURN coalesce(@v, 1); END"


def procedure(body):
    return f"CREATE OR REPLACE PROCEDURE p() {body}"


def trigger(moment, body):
    return f"CREATE OR REPLACE TRIGGER t {moment} ON fired FOR EACH ROW IF @resets IS NULL THEN {body}; END IF"


def in_functions(kind, form, text):
    """An instruction is called by every statement that takes a value. A statement is called by one of each way to lock."""
    for caller in STATEMENTS:
        if "{value}" not in caller.text or ("sink" in caller.text and "sink" in text):
            continue
        calls_all = caller.name in ("SELECT of a value", "DO", "SET", "CALL")
        if calls_all or (not kind.command and form in ("table", "subquery") and (kind is RETURN or not caller.has("plain"))):
            call = caller.text.replace("{value}", "f()")
            yield Read(kind, form, f"function in {caller.name}", call, caller, (function(text),))


def in_triggers(kind, form, text):
    for moment, (name, (event, firing)) in itertools.product(("BEFORE", "AFTER"), FIRINGS.items()):
        if kind is SET_NEW and (moment == "AFTER" or event == "DELETE"):
            continue
        if name == "INSERT" or (form in ("table", "subquery") and (name == event or moment == "BEFORE")):
            yield Read(kind, form, f"trigger {moment} {name}", firing, kind, (trigger(f"{moment} {event}", text),))


def in_programs(kind, form, text):
    yield Read(kind, form, "procedure", "CALL p()", kind, (procedure(text),))
    yield Read(kind, form, "compound statement", f"BEGIN NOT ATOMIC {text}; END", kind)
    if kind.has("rows"):
        return
    yield from in_functions(kind, form, text)
    yield Read(kind, form, "procedure of a function", "SELECT f()", kind, (procedure(text), function("CALL p()")))
    yield Read(kind, form, "event", text, kind, thread="event")
    if kind.has("logged"):
        yield Read(kind, form, "replica", text, kind, thread="replica")
    if "fired" in text:
        return
    yield from in_triggers(kind, form, text)
    insert = FIRINGS["INSERT"][1]
    yield Read(kind, form, "procedure of a trigger", insert, kind, (procedure(text), trigger("BEFORE INSERT", "CALL p()")))
    if not kind.then:
        shows = trigger("BEFORE INSERT", f"SET @v = NULL; {text}; SET NEW.v = @v")
        yield Read(kind, form, "trigger of a replica", insert, kind, (shows,), "replica")


def reads():
    for kind in STATEMENTS:
        for form, text in forms_of(kind):
            yield Read(kind, form, "statement", text, kind)
            yield Read(kind, form, "prepared", f'PREPARE s FROM "{text}"; EXECUTE s', kind)
        form, text = forms_of(kind)[0]
        yield Read(kind, form, "EXECUTE IMMEDIATE", f'EXECUTE IMMEDIATE "{text}"', kind)
    programs = [(kind, in_programs) for kind in STATEMENTS + INSTRUCTIONS if not kind.has("top")]
    for kind, places in [*programs, (RETURN, in_functions), (SET_NEW, in_triggers)]:
        for form, text in forms_of(kind)[:2]:
            yield from places(kind, form, text)


def is_main(read):
    return read.place in MAIN_PLACES and read.form in ("table", "subquery")


def modes_of(read, log):
    if read.thread:
        return ["transaction"]
    takes_locked_tables = not read.kind.has("plain") and read.kind.command not in ("ha_read", "create_table")
    modes = ["transaction", "autocommit"]
    if is_main(read) and log == "no log":
        modes.append("snapshot isolation")
    if is_main(read) and takes_locked_tables and log != "ROW":
        modes.append("LOCK TABLES WRITE")
        if not re.search(r"\{table\}.* FOR UPDATE|(INTO|UPDATE) src", read.kind.text):
            modes.append("LOCK TABLES READ")
    return modes


def cells():
    for log, read in itertools.product(LOGS, reads()):
        if read.thread and log != "no log":
            continue
        if log == "ROW" and not is_main(read):  # MariaDB then asks for the same locks as without a log
            continue
        for mode, level, row in itertools.product(modes_of(read, log), LEVELS, ("committed", "held")):
            if mode in TRANSACTIONS or row == "held":  # the others have no older snapshot
                yield Cell(read, log, mode, level, row)


def is_fixed(cell):
    """Each statement at each level, each instruction in each kind of program, IF EXISTS in each setting, and a sample."""
    read = cell.read
    if is_main(read) and (cell.log, cell.mode, cell.row) == ("no log", "transaction", "held"):
        if read.place == "statement" and not read.kind.has("plain"):
            return True
        if cell.level == "REPEATABLE READ" and (read.place == "statement" or not read.kind.command):
            return True
    if (read.place, cell.mode, cell.row) == ("statement", "snapshot isolation", "held") and cell.level in LEVELS[2:]:
        return True
    if (read.kind.name, read.form, cell.level) == ("IF EXISTS", "table", "REPEATABLE READ") and (is_main(read) or read.thread):
        return True
    return zlib.crc32(str(cell).encode()) % SAMPLED_ONE_IN == 0


def step(*texts, **options):
    return [Statement("", part, **options) for text in texts for part in split(text)]


def writer(cell):
    """Its steps: change the row, and commit."""
    change = "UPDATE src SET v = 2 WHERE id = 1"
    if cell.row == "held":
        # NDB shows no uncommitted value, so at that level the row is only locked.
        is_dirty = cell.level == "READ UNCOMMITTED"
        change += "; BEGIN; " + ("SELECT v FROM src FOR UPDATE" if is_dirty else "UPDATE src SET v = 3 WHERE id = 1")
    return [step(change), step("COMMIT")]


def client_scripts(cell):
    """After the read, the writer finds out which lock the reader has kept."""
    read, server = cell.read, 1 if cell.log == "no log" else 2
    begin, lock = MODES[cell.mode]
    settings = f"SET @v = NULL, autocommit = 1, tx_isolation = '{cell.level.replace(' ', '-')}'"
    # If InnoDB ends the transaction of a CHECKSUM TABLE with error 1020, MariaDB sends neither a row nor the error.
    has_no_answer = read.kind.name == "CHECKSUM TABLE" and cell.level == "SERIALIZABLE"
    conflicts = "ON" if cell.mode == "snapshot isolation" else "DEFAULT"
    settings += f", innodb_snapshot_isolation = {'OFF' if has_no_answer else conflicts}"
    if server == 2:
        settings += f", binlog_format = {cell.log}"
    results = ["SELECT @v", *dict.fromkeys((read.kind.then, read.caller.then))]
    if uses(read, "sink"):
        results.append("SELECT * FROM sink ORDER BY id")
    reader = [step(settings, begin), step(lock, read.kind.first) + step(read.text, is_open=read.caller.has("open")),
              step("UNLOCK TABLES" if lock else "", *results)]
    probes = [step(f"SELECT id FROM src WHERE id = 1 {mode}") for mode in ("LOCK IN SHARE MODE", "FOR UPDATE")]
    return {"r": Script(server, reader), "w": Script(3 - server, writer(cell) + probes)}, "r w r w w w r"


def thread_scripts(cell):
    """Session g stops the thread between its snapshot and its read. Session r waits for the thread's last write."""
    read = cell.read
    gate, done = "UPDATE other SET v = v + 1 WHERE id = 2", "UPDATE other SET v = v + 1 WHERE id = 3"
    if read.thread == "event":
        body = (f"DECLARE CONTINUE HANDLER FOR SQLEXCEPTION GET DIAGNOSTICS CONDITION 1 @v = MYSQL_ERRNO; "
                f"SET SESSION TRANSACTION ISOLATION LEVEL {cell.level}; START TRANSACTION; {SNAPSHOT}; {gate}; {read.text}; "
                f"INSERT INTO sink VALUES (99, @v); {done}; COMMIT")
        name = f"e{zlib.crc32(str(cell).encode())}"
        start = Script(1, [step("SET timestamp = DEFAULT",
                                f"CREATE EVENT {name} ON SCHEDULE AT now() DO BEGIN {body}; END")])
    else:
        reset = f"SET binlog_format = STATEMENT, sql_log_bin = 0; {RESET}; {RESET_FIRED}; SET sql_log_bin = 1"
        logged = f"BEGIN; INSERT INTO sink VALUES (99, snapshot()); {gate}; {read.text}; {done}; COMMIT"
        start = Script(2, [step(reset, logged, is_open=True)], database=PRIMARY)
    change, commit = writer(cell)
    unlogged = step("SET sql_log_bin = 0") + change  # or the replica would repeat it
    results = step("SELECT * FROM sink ORDER BY id; SELECT * FROM fired ORDER BY id; SELECT * FROM src")
    return {"r": Script(1, [step("CALL await()", is_open=True), results], delegates=True),
            "s": start, "w": Script(2, [unlogged, commit]),
            "g": Script(1, [step("UPDATE other SET v = 0; BEGIN", gate), step("COMMIT")])}, "g s r w g w r"


THREAD_SCHEMA = [
    f"CREATE FUNCTION snapshot() RETURNS INT BEGIN {SNAPSHOT}; RETURN 0; END",
    "CREATE PROCEDURE await() polls: FOR i IN 1 .. 100000 DO SELECT v INTO @done FROM other WHERE id = 3; "
    "IF @done THEN LEAVE polls; END IF; DO sleep(0.003); END FOR",
]


def uses(read, table):
    return bool(read.thread) or any(table in text for text in (read.text, *read.definitions))


def reads_in_returning(read):
    """INSERT has written its row by then. With a binary log, it forgets the read's error."""
    return read.place == "function in INSERT RETURNING" or (read.kind.name == "INSERT RETURNING" and read.form in LATE_FORMS)


def errors_of(read):
    kinds = read.kind, read.caller
    errors = [CHANGED_SINCE_SNAPSHOT]
    if any(kind.command == "do" for kind in kinds):
        errors += [ROLLED_BACK, ENGINE_FAILED]
    if reads_in_returning(read):
        errors.append(ENGINE_FAILED)
    if any("made" in kind.then for kind in kinds):
        errors.append(NO_SUCH_TABLE)
    return tuple(errors)


def listed_difference(cell, version):
    """As the manual has them. From MariaDB 11 on, innodb_snapshot_isolation is on in every mode."""
    read = cell.read
    if read.kind.has("eager", f"eager{version}") and cell.row == "held":
        return "waits"
    has_snapshot = cell.level == "SERIALIZABLE" or (cell.level, cell.mode) == ("REPEATABLE READ", "transaction")
    if version < 11:
        return ""
    if has_snapshot and (read.kind.name, read.place) in HIDDEN_CONFLICTS:
        return "answers"
    if has_snapshot and cell.log == "MIXED" and reads_in_returning(read):
        return "answers"
    locks_apart = (read.kind.name, read.caller.name) == ("IF after a SELECT", "CREATE SELECT in another engine")
    return "answers" if locks_apart and (cell.log, cell.level, cell.row) == ("no log", "REPEATABLE READ", "held") else ""


def replica_settings(cell):
    """InnoDB's replica stops for good if DO swallows a conflict, so it would give no answer to compare."""
    conflicts = "OFF" if cell.read.kind.command == "do" else "DEFAULT"
    return f"tx_isolation = '{cell.level.replace(' ', '-')}', GLOBAL innodb_snapshot_isolation = {conflicts}"


def case_of(some_cells, version):
    """A program is defined once for all its cells."""
    case, definitions, replica_has = Case("the matrix"), (), None
    for cell in some_cells:
        read, setup = cell.read, []
        if not case.races:
            setup += [*SCHEMA, *THREAD_SCHEMA]
        if read.definitions != definitions:
            setup += ["DROP TRIGGER t" for text in definitions if " TRIGGER " in text] + list(read.definitions)
            definitions = read.definitions
        if read.thread == "replica" and replica_settings(cell) != replica_has:
            replica_has = replica_settings(cell)
            setup += ["STOP SLAVE SQL_THREAD", f"SET GLOBAL {replica_has}", "START SLAVE", "SET GLOBAL tx_isolation = DEFAULT"]
        scripts, order = thread_scripts(cell) if read.thread else client_scripts(cell)
        before = step(RESET if uses(read, "sink") else split(RESET)[1], RESET_FIRED if uses(read, "fired") else "")
        case.races.append(Race(str(cell), scripts, order.split(), [Statement("", text) for text in setup], before,
                               errors_of(read), listed_difference(cell, version), compares_tables=False))
    return case


@contextlib.contextmanager
def scheduler(sockets):
    server = Session(sockets[0])
    server.run("SET GLOBAL event_scheduler = ON")
    try:
        yield
    finally:
        server.run("SET GLOBAL event_scheduler = OFF")


@contextlib.contextmanager
def replication(sockets):
    """Server 1 applies to the compared tables what server 2 does to InnoDB tables of another database."""
    replica, primary = Session(sockets[0]), Session(sockets[1])
    for text in [f"SET sql_log_bin = 0, ndb_local_tables = ALLOW, {sql_orders.SETTINGS['InnoDB']}",
                 new_database(False, PRIMARY), f"USE {PRIMARY}",
                 "GRANT REPLICATION SLAVE ON *.* TO matrix@'127.0.0.1' IDENTIFIED BY 'x'",
                 *(text for text in SCHEMA if "OUTFILE" not in text), *THREAD_SCHEMA]:
        primary.run(text)
    file, position = (value.decode() for value in primary.run("SHOW MASTER STATUS")[0][:2])
    replica.run(f"CHANGE MASTER TO master_host = '127.0.0.1', master_port = {int(primary.run('SELECT @@port')[0][0])}, "
                f"master_user = 'matrix', master_password = 'x', master_log_file = '{file}', master_log_pos = {position}")
    replica.run(f"SET GLOBAL replicate_rewrite_db = '{PRIMARY}->{DATABASE}'")
    try:
        yield
    finally:
        for text in ("STOP SLAVE", "SET GLOBAL replicate_rewrite_db = '', GLOBAL innodb_snapshot_isolation = DEFAULT",
                     "RESET SLAVE ALL"):
            replica.run(text)
        primary.run(f"DROP DATABASE {PRIMARY}")


def unknown_commands(socket):
    known = {kind.command for kind in STATEMENTS} | set(PLACES.split()) | set(WITHOUT_READS.split())
    return {name.decode().removeprefix("Com_") for name, _ in Session(socket).run(r"SHOW STATUS LIKE 'Com\_%'")} - known


def compare(chosen, sockets, options):
    """Yields a report for each case. The cells of a case have their readers on one server."""
    version = int(Session(sockets[0]).run("SELECT version()")[0][0].partition(b".")[0])
    groups = defaultdict(list)
    for cell in chosen:
        groups[cell.read.thread, cell.log == "no log"].append(cell)
    for (thread, _), group in groups.items():
        with {"event": scheduler, "replica": replication, "": contextlib.nullcontext}[thread](sockets):
            for first in range(0, len(group), CELLS_IN_CASE):
                case = case_of(group[first:first + CELLS_IN_CASE], version)
                yield sql_orders.compare(case, sockets, options, spreads=(True,))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("patterns", nargs="*", metavar="REGEX", help="only the cells whose names match all of these")
    parser.add_argument("--all", action="store_true", help="choose from all cells, and not from the fixed part")
    parser.add_argument("--one-in", type=int, default=1, metavar="N", help="only a sample of the chosen cells")
    parser.add_argument("--list", action="store_true", help="print the names of the cells, and run none")
    parser.add_argument("--details", type=int, default=5, metavar="N", help="print the steps of so many differences")
    sql_orders.add_options(parser)
    options = parser.parse_args()
    chosen = [cell for cell in cells() if (options.all or is_fixed(cell))
              and all(re.search(pattern, str(cell)) for pattern in options.patterns)
              and zlib.crc32(str(cell).encode()) % options.one_in == 0]
    if not chosen:
        parser.error("there is no such cell")
    if options.list:
        print(*chosen, sep="\n")
        return 0
    sockets = os.environ.get("NDB_SQL_SOCKETS", "").split()
    if [Session(socket).run("SELECT @@log_bin")[0][0] for socket in sockets[:2]] != [b"0", b"1"]:
        parser.error("NDB_SQL_SOCKETS must name a server without a binary log, and then one with it")
    if unknown := unknown_commands(sockets[0]):
        print("FAILED read_kinds.py does not say whether these commands can read a table:", *sorted(unknown))
        return 1
    begin, waits, problems = time.monotonic(), 0, 0
    try:
        for report in compare(chosen, sockets, options):
            waits += report.waits
            for text in report.problems:
                problems += 1
                print("FAILED", text if problems <= options.details else text.partition("\n")[0], flush=True)
    except Stopped as error:
        print("FAILED", error)
        return 3
    print(f"{len(chosen)} cells, {waits} with a wait, {problems} failed, {time.monotonic() - begin:.1f} s")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
