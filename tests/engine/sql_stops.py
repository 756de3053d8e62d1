"""Stops a statement at the engine's named points (mariadb/stop_points.cc), and checks that it happens whole or not at all.

InnoDB runs the sessions one after the other, and so gives the outcomes that are allowed. See tests/sql/README.md.
"""
import difflib
import itertools
import os
import re
import shutil
import signal
import subprocess
import time
from concurrent import futures
from pathlib import Path

from sql_orders import CLUSTER_STAGE_S, Report, Run, prepared
from sql_outcome import DATABASE, Stopped, new_database, shown
from sql_session import Session
from sql_waits import LOCK_STAGES

PAUSED = "Paused by ndb_pause_at"
POLL_S = 0.01


def databases(session):
    return [name.decode() for name, in session.run(f"SHOW DATABASES WHERE `Database` RLIKE '^{DATABASE}(_|$)'")]


def definitions_and_rows(session):
    """What one server shows of the case's databases."""
    def ask(query):
        answer = session.ask(query)
        rows = (re.sub(r" (ENGINE|AUTO_INCREMENT) ?= ?\w+|\n", "", shown(row)) for row in answer.rows)
        return [f"{query}: error {answer.error}"] if answer.error else sorted(rows)

    lines = []
    for database in databases(session):
        lines += ask(f"SHOW CREATE DATABASE {database}")
        for name, in sorted(session.ask(f"SHOW TABLES FROM {database}").rows):
            table = f"{database}.`{name.decode()}`"
            lines += ask(f"SHOW CREATE TABLE {table}") + ask(f"SELECT * FROM {table}")
        lines += ask("SELECT trigger_name, event_object_table, action_order, action_statement FROM information_schema.triggers "
                     f"WHERE event_object_schema = '{database}'")
        lines += ask(f"SELECT name, body FROM mysql.proc WHERE db = '{database}'")
        lines += ask(f"SELECT name, body, status FROM mysql.event WHERE db = '{database}'")
    return lines


def answer_lines(answers):
    return [f"{name}: " + (f"error {outcome.error}" if outcome.error else "; ".join(outcome.lines()))
            for name in sorted(answers) for outcome in answers[name]]


def difference(found, allowed):
    """From the nearest of the allowed outcomes."""
    return min((list(difflib.unified_diff(lines, found, "InnoDB", "NDB", n=4, lineterm="")) for lines in allowed), key=len)


def is_alive(process):
    try:
        return Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


class StoppedRun(Run):
    """pause(), fail() and kill() return the differences from InnoDB, or None if the statement has not met the point."""

    unstopped = ()  # the errors of the last statement that has ended without its pause

    def __exit__(self, failure, *details):
        if not failure:
            self.empty()
        super().__exit__(failure, *details)

    def empty(self):
        monitor = self.monitors[self.home]
        for database in reversed(databases(monitor)):
            monitor.run(f"DROP DATABASE {database}")
        monitor.run(new_database(self.engine == "NDB"))

    def reset(self, race):
        self.empty()
        for client in self.clients.values():
            client.session.run(f"USE {DATABASE}")
        self.prepare(race.before)

    def start(self, race, name):
        return self.client(race, name).start(race.scripts[name].steps[0], self.folder.name)

    def answer(self, race, name):
        return self.start(race, name).result(self.options.timeout)

    def in_turn(self, race, names):
        self.reset(race)
        return answer_lines({name: self.answer(race, name) for name in names}), definitions_and_rows(self.monitors[self.home])

    def monitor(self, race, name):
        return self.monitors[race.scripts[name].server]

    def reaches(self, race, name, answer, stages, lasting_s=0):
        """False: the session has its answer instead."""
        connection = self.client(race, name).id
        query = f"SELECT 1 FROM information_schema.processlist WHERE id = {connection} AND state RLIKE '{stages}'"
        began = last_elsewhere = time.monotonic()
        while futures.wait([answer], POLL_S).not_done:
            if not self.monitor(race, name).run(query):
                last_elsewhere = time.monotonic()
            elif time.monotonic() - last_elsewhere >= lasting_s:
                return True
            if time.monotonic() - began > self.options.timeout:
                raise Stopped(f"session {name} neither ends nor reaches the stage '{stages}'")
        return False

    def until(self, condition):
        deadline = time.monotonic() + self.options.timeout
        while not condition() and time.monotonic() < deadline:
            time.sleep(10 * POLL_S)

    def leftovers(self):
        program = Path(shutil.which("ndb-sandbox")).parent / "ndb-compat/ndb_show_tables"
        tables = subprocess.run([program], check=True, capture_output=True, text=True).stdout
        return [f"left over: {line}" for line in tables.split("\n") if DATABASE in line and "#sql" in line]

    def check(self, answers, allowed):
        first, second = map(definitions_and_rows, self.monitors.values())
        if first != second:
            return list(difflib.unified_diff(first, second, "server 1", "server 2", lineterm=""))
        return difference(answers + first, allowed)

    def pause(self, race, point, serial):
        first = race.stop.session
        self.monitor(race, first).run(f"SET GLOBAL ndb_pause_at = '{point}'")
        try:
            running = {first: self.start(race, first)}
            if not self.reaches(race, first, running[first], PAUSED):
                self.unstopped = [outcome.message for outcome in running[first].result() if outcome.error]
                return None
            for name in sorted(set(race.scripts) - {first}):
                running[name] = self.start(race, name)
                self.reaches(race, name, running[name], f"{LOCK_STAGES}|{PAUSED}", CLUSTER_STAGE_S)
        finally:
            self.monitor(race, first).run("SET GLOBAL ndb_pause_at = DEFAULT")
        answers = {name: answer.result(self.options.timeout) for name, answer in running.items()}
        found = self.check(answer_lines(answers), [lines + state for lines, state in serial])
        return found and found + [outcome.message for step in answers.values() for outcome in step if outcome.error]

    def fail(self, race, point, serial):
        name, ((_, before), (answers, after)) = race.stop.session, serial
        self.monitor(race, name).run(f"SET GLOBAL ndb_fail_at = '{point}'")
        try:
            outcomes = self.answer(race, name)
        finally:
            self.monitor(race, name).run("SET GLOBAL ndb_fail_at = DEFAULT")
        if answer_lines({name: outcomes}) == answers:
            return self.check([], [after]) or None
        self.until(lambda: not self.leftovers())
        return (self.leftovers() or self.check([], [before])
                or self.check(answer_lines({name: self.answer(race, name)}), [answers + after]))

    def kill(self, race, point, serial):
        name = race.stop.session
        server, monitor = race.scripts[name].server, self.monitor(race, name)
        monitor.run(f"SET GLOBAL ndb_pause_at = '{point}'")
        if not self.reaches(race, name, self.start(race, name), PAUSED):
            monitor.run("SET GLOBAL ndb_pause_at = DEFAULT")
            return None
        process = int(Path(monitor.run("SELECT @@pid_file")[0][0].decode()).read_text())
        os.kill(process, signal.SIGKILL)
        self.until(lambda: not is_alive(process))
        try:
            survivor = self.monitors[3 - server]
            survivor.run("FLUSH TABLES WITH READ LOCK")  # it waits for the end of the lease
            survivor.run("UNLOCK TABLES")
            # SHOW does not wait for the locks under which the survivors clear up.
            self.until(lambda: not self.leftovers() and definitions_and_rows(survivor) in [whole for _, whole in serial])
            state = definitions_and_rows(survivor)
            found = self.leftovers() or difference(state, [whole for _, whole in serial])
        finally:
            self.restart(server)
        return found or self.check([], [state])

    def restart(self, server):
        subprocess.run(["ndb-sandbox", "start"], check=True, stdout=subprocess.DEVNULL)
        for key in [key for key in self.clients if key[1] == server]:
            self.clients.pop(key).thread.shutdown()
        self.monitors[server] = Session(self.sockets[server - 1])


def serial_outcomes(run, race):
    orders = itertools.permutations(race.scripts) if race.stop.action == "pause" else [(), (race.stop.session,)]
    return [run.in_turn(race, order) for order in orders]


def problems_at_points(run, race, serial, report):
    stop, stops_before = race.stop, report.orders
    scripts = [f"{name}: {statement.text}" for name, script in race.scripts.items() for statement in script.steps[0]]
    for point in stop.points:
        run.reset(race)
        found = getattr(run, stop.action)(race, point, serial)
        report.orders += found is not None
        if found:
            yield "\n  ".join([f"{race.place}: --{stop.action} {stop.session} at {point}", *scripts, *found])
    if report.orders == stops_before:
        yield "\n  ".join([f"{race.place}: session {stop.session} stops at none of these points", *scripts,
                           *run.unstopped])


def compare(case, sockets, options):
    """The case is prepared on the server whose statement is not stopped."""
    if len(sockets) < 2:
        raise Stopped(f"{case.place}: a case with sessions needs two SQL servers")
    home = 3 - case.races[0].scripts[case.races[0].stop.session].server
    report, references = Report(), []
    with StoppedRun("InnoDB", sockets, home, False, options) as run:
        for race in case.races:
            with prepared(run, race):
                references.append(serial_outcomes(run, race))
    with StoppedRun("NDB", sockets, home, True, options) as run:
        for race, serial in zip(case.races, references):
            with prepared(run, race):
                report.problems += problems_at_points(run, race, serial, report)
    return report
