#!/usr/bin/python3 -B
"""Runs files of SQL on InnoDB and on NDB, and compares the answers and the stored rows. See tests/sql/README.md.

NDB runs with and without shortcuts. If $NDB_SQL_SOCKETS names servers with and without a binary log, it runs on one of each.
A case with several sessions runs in each of its orders, on one server and across two.
Exit status: 0 all agree, 1 a difference, 2 a malformed file or wrong usage, 3 a server crashed or hung.
"""
import argparse
import difflib
import os
import signal
import sys
import tempfile
import time
from collections import defaultdict
from dataclasses import dataclass

import pymysql

import sql_orders
import sql_stops
from sql_file import Malformed, read_cases
from sql_outcome import DATABASE, Stopped, execute, new_database, shown, stored_rows
from sql_session import Session

DIFFERENCES_SHOWN, LINES_SHOWN, COLUMNS_SHOWN = 5, 14, 200


@dataclass
class Way:
    name: str
    socket: str
    settings: str
    shortcuts: bool = True


def ways_on(sockets):
    """The first way is the reference."""
    servers = {}
    for socket in sockets:
        session = Session(socket)
        servers.setdefault(session.run("SELECT if(@@log_bin, ', binary log', '')")[0][0].decode(), socket)
        session.close()
    ways = [Way("InnoDB", sockets[0], "default_storage_engine = InnoDB")]
    for log, socket in servers.items():
        ways.append(Way(f"NDB (shortcuts ON{log})", socket, "default_storage_engine = NDB"))
        ways.append(Way(f"NDB (shortcuts OFF{log})", socket, "default_storage_engine = NDB", shortcuts=False))
    return ways


def steps_of(case):
    return [f"{statement.place}: {statement.text}" for statement in case.statements] + [f"{case.place}: the stored rows"]


def run(case, way, timeout_s):
    """Returns an outcome for each of the case's steps."""
    outcomes = []
    try:
        signal.alarm(timeout_s)
        owner = Session(way.socket)
        owner.run(new_database(way.name != "InnoDB"))
        session = Session(way.socket, DATABASE)
        session.run(f"SET ndb_local_tables = ALLOW, ndb_shortcuts = {way.shortcuts}, {way.settings}")
        with tempfile.TemporaryDirectory() as folder:
            for statement in case.statements:
                signal.alarm(timeout_s)
                outcomes.append(execute(session, statement, folder))
        session.close()
        signal.alarm(timeout_s)
        stored = stored_rows(owner)
        owner.run(f"DROP DATABASE {DATABASE}")
        owner.close()
    except (ConnectionError, Stopped, pymysql.OperationalError) as error:
        raise Stopped(f"{steps_of(case)[len(outcomes)]}\n  {way.name}: {error}") from error
    finally:
        signal.alarm(0)
    return outcomes + [stored]


def unmet_expectations(case, outcomes, allowed_errors):
    for step, statement, outcome in zip(steps_of(case), case.statements, outcomes):
        if outcome.error not in (statement.errors or (0, *allowed_errors)):
            found = f"error {outcome.error} ({outcome.message})" if outcome.error else "no error"
            yield f"{step}\n  InnoDB gives {found}, which the file does not expect"
        if statement.rows is not None:
            found = ";".join(shown(row) for _, rows in outcome.results for row in rows)
            if found != statement.rows:
                yield f"{step}\n  InnoDB gives '{found}' instead of '{statement.rows}'"


def differences(case, reference, others):
    """`others` has the outcomes by the name of their way. Ways that differ alike are reported together."""
    for number, (step, expected) in enumerate(zip(steps_of(case), reference)):
        names = defaultdict(list)
        for name, outcomes in others.items():
            if outcomes[number] != expected:
                names[tuple(outcomes[number].lines())].append(name)
        for found, alike in names.items():
            lines = list(difflib.unified_diff(expected.lines(), found, "InnoDB", ", ".join(alike), n=1, lineterm=""))
            yield "\n  ".join([step, *(line[:COLUMNS_SHOWN] for line in lines[:LINES_SHOWN])])


def compare_statements(case, ways, options):
    """Returns the problems, and a summary of what has run."""
    if case.large and options.quick:
        ways = [way for way in ways if way.shortcuts]
    reference = run(case, ways[0], options.timeout)
    others = {way.name: run(case, way, options.timeout) for way in ways[1:]}
    problems = [*unmet_expectations(case, reference, options.allow_error), *differences(case, reference, others)]
    return problems, f"{len(case.statements)} statements, {len(ways)} ways"


def compare_orders(case, sockets, options):
    if case.races[0].stop:
        report = sql_stops.compare(case, sockets, options)
        return report.problems, f"{report.orders} stops"
    report = sql_orders.compare(case, sockets, options)
    return report.problems, f"{report.orders} orders, {report.waits} with a wait"


def passes(case, sockets, ways, options):
    begin = time.monotonic()
    problems, summary = compare_orders(case, sockets, options) if case.races else compare_statements(case, ways, options)
    verdict = f"FAILED ({len(problems)})" if problems else "passed"
    print(f"{verdict} {case.place} {case.title} [{summary}, {time.monotonic() - begin:.1f} s]",
          *problems[:DIFFERENCES_SHOWN], sep="\n", flush=True)
    return not problems


def on_alarm(*_):
    raise Stopped("no answer within the timeout")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="+", metavar="FILE")
    parser.add_argument("--case", default="", metavar="TEXT", help="only the cases with this text in their titles")
    parser.add_argument("--quick", action="store_true", help="run the cases that are marked as large only with shortcuts")
    parser.add_argument("--only", choices=("large", "small"), help="only the cases with that mark, or only those without")
    sql_orders.add_options(parser)
    parser.add_argument("--allow-error", type=int, action="append", default=[], metavar="NUMBER",
                        help="any statement may give this error, if it does so in all ways; for generated files")
    parser.add_argument("--print", action="store_true", help="print the statements, one a line, and run none")
    options = parser.parse_args()
    try:
        cases = [case for name in options.files for case in read_cases(name) if options.case in case.title]
    except (Malformed, OSError) as error:
        parser.exit(2, f"{error}\n")
    if options.only:
        cases = [case for case in cases if case.large == (options.only == "large")]
    if not cases:
        parser.error("there is no such case")
    if options.print:
        print(*(statement.text + ";" for case in cases for statement in case.statements), sep="\n")
        return 0
    sockets = os.environ.get("NDB_SQL_SOCKETS", "").split()
    if not sockets:
        parser.error('NDB_SQL_SOCKETS is not set; run: eval "$(ndb-sandbox env)"')
    ways = ways_on(sockets)
    signal.signal(signal.SIGALRM, on_alarm)
    try:
        verdicts = [passes(case, sockets, ways, options) for case in cases]
    except Stopped as error:
        print("FAILED", error)
        return 3
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
