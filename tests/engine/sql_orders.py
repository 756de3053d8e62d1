"""Runs the steps of several sessions in given orders, on InnoDB and on NDB, and compares the answers and the waits.

A step starts when each earlier one has ended or waits for a lock. InnoDB runs first. In a cluster, a wait can also mean that a
message is under way, so one that InnoDB did not have counts only if it lasts. A server's own threads also hold locks for a
moment, so the same goes for a wait that only InnoDB had. Only a run that shows a difference spends that time.
"""
import contextlib
import difflib
import socket
import tempfile
import time
from concurrent import futures
from dataclasses import dataclass, field

import pymysql

from sql_file import Statement
from sql_outcome import DATABASE, Outcome, Stopped, execute, new_database, shown, stored_rows, text_of
from sql_session import Failed, Session
from sql_waits import ClusterWaits, InnodbWaits, server_waiters

SETTINGS = {"InnoDB": "default_storage_engine = InnoDB", "NDB": "default_storage_engine = NDB"}
LAST_STEP = [Statement("", "ROLLBACK")]
POLL_MIN_S, POLL_MAX_S = 0.002, 0.05
# A server shows the stage of a metadata lock whenever it asks the others for one, even if nobody holds it.
CLUSTER_STAGE_S = 0.05


def add_options(parser):
    parser.add_argument("--timeout", type=int, default=280, metavar="SECONDS", help="for one statement")
    parser.add_argument("--patience", type=float, default=20, metavar="SECONDS",
                        help="how long a wait that InnoDB does not have must last; a small value speeds up a failing run")
    parser.add_argument("--trace", action="store_true", help="print what InnoDB does in each order of several sessions")


@dataclass
class Trace:
    """What one order has done. A step is (session, number)."""
    waiting: dict = field(default_factory=dict)  # after each step, the sessions that wait
    answers: dict = field(default_factory=dict)  # of each step, an outcome for each statement
    stored: Outcome = field(default_factory=Outcome)
    postponed: int | None = None  # the position of the first step whose session was still waiting at its turn

    def lines(self, race):
        lines = []
        for step, waiting in self.waiting.items():
            for statement, outcome in zip(statements_in(race, step), self.answers[step]):
                lines.append(f"{step[0]}: {statement.text[:200]} -> {'; '.join(outcome.lines())[:200]}")
            lines += [f"{name} waits" for name in sorted(waiting)]
        return lines + ["stored: " + "; ".join(self.stored.lines())[:1000]]


@dataclass
class Report:
    orders: int = 0
    waits: int = 0
    problems: list = field(default_factory=list)
    doubts: dict = field(default_factory=dict)  # for (place, order) where only InnoDB had some wait, the cluster's waits


def statements_in(race, step):
    return [*race.scripts[step[0]].steps, LAST_STEP][step[1]]


class Client:
    """A session with a thread that waits for its answers."""

    def __init__(self, session):
        self.session, self.id = session, session.link.thread_id()
        self.thread = futures.ThreadPoolExecutor(1)

    def start(self, statements, folder):
        return self.thread.submit(lambda: [execute(self.session, statement, folder) for statement in statements])

    def close(self):
        if self.session.link.open:
            self.session.link._sock.shutdown(socket.SHUT_RD)  # PyMySQL has no public way to interrupt a read
        self.thread.shutdown()
        self.session.close()


class Run:
    """One case with one engine, in a database of its own. Unless it is `spread`, all sessions are on the server `home`."""

    def __init__(self, engine, sockets, home, spread, options):
        self.engine, self.sockets, self.home, self.spread, self.options = engine, sockets, home, spread, options
        self.name = engine + (" on two servers" if spread else "")
        self.monitors = {server: Session(sockets[server - 1]) for server in ((1, 2) if spread else (home,))}
        self.monitors[home].run(new_database(engine == "NDB"))
        self.owner = self.connect(home, DATABASE)
        self.locks = ClusterWaits() if engine == "NDB" else InnodbWaits(self.monitors[home])
        self.folder = tempfile.TemporaryDirectory()
        self.clients = {}

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for client in self.clients.values():
            client.close()
        if not failure:
            self.owner.run(f"DROP DATABASE {DATABASE}")
        for link in self.owner, self.locks, *self.monitors.values():
            link.close()
        self.folder.cleanup()

    def connect(self, server, database):
        session = Session(self.sockets[server - 1], database)
        session.run(f"SET ndb_local_tables = ALLOW, innodb_lock_wait_timeout = 3600, {SETTINGS[self.engine]}")
        return session

    def client(self, race, name):
        script = race.scripts[name]
        server = script.server if self.spread or script.database else self.home
        if (name, server) not in self.clients:
            self.clients[name, server] = Client(self.connect(server, script.database or DATABASE))
        return self.clients[name, server]

    def prepare(self, statements):
        for statement in statements:
            self.owner.run(text_of(statement, self.folder.name))

    def sessions_among(self, race, connections):
        ids = {name: self.client(race, name).id for name in race.scripts}
        has_others = bool(connections - set(ids.values()))
        return {name for name, script in race.scripts.items() if ids[name] in connections or (script.delegates and has_others)}

    def proof_needed_s(self, race, names, expected, asks_servers):
        """For how long these sessions must be seen waiting. None: one of them is not known to wait."""
        others = names - self.sessions_among(race, self.locks.waiters())
        if others and not asks_servers:
            return None
        if others and others - self.sessions_among(race, set().union(*map(server_waiters, self.monitors.values()))):
            return None
        if expected is not None and not names <= expected and not race.differs:
            return self.options.patience
        if self.engine == "NDB" and others:
            return CLUSTER_STAGE_S
        return POLL_MIN_S if len(names) > 1 else 0  # one look at several sessions is not atomic

    def settle(self, race, running, expected):
        """Returns the sessions that wait, as soon as all others have their answers. `expected` is None if any may wait."""
        deadline, seen_since = time.monotonic() + self.options.timeout, {}
        poll_s = POLL_MAX_S if self.engine == "NDB" and not expected else POLL_MIN_S
        while time.monotonic() < deadline:
            unanswered = futures.wait(running.values(), poll_s).not_done
            names = frozenset(name for name, answer in running.items() if answer in unanswered)
            if not names:
                return names
            needed_s = self.proof_needed_s(race, names, expected, asks_servers=poll_s > 4 * POLL_MIN_S)
            if needed_s is not None and not any(answer.done() for answer in unanswered):
                now = time.monotonic()
                if now - seen_since.setdefault(names, now) >= needed_s:
                    return names
            poll_s = min(2 * poll_s, POLL_MAX_S)
        query = "SELECT state, info FROM information_schema.processlist WHERE info IS NOT NULL AND id <> connection_id()"
        stages = [shown(row) for monitor in self.monitors.values() for row in monitor.run(query)]
        raise Stopped("\n  ".join(["a step neither ends nor waits for a lock", *stages]))

    def play(self, race, order, expected_waits=None):
        """A step whose session still waits is postponed. Each session ends with a rollback."""
        self.prepare(race.before)
        turns = [*order, *race.scripts]
        steps = [(name, turns[:position].count(name)) for position, name in enumerate(turns)]
        trace, answers, running = Trace(), {}, {}
        for position in range(len(turns)):
            step = next((step for step in steps if step[0] not in running), None)
            if step is None:
                raise Stopped(f"no step is left to end the wait of {', '.join(running)}")
            if step != steps[0] and trace.postponed is None and position < len(order):
                trace.postponed = position
            steps.remove(step)
            answers[step] = running[step[0]] = self.client(race, step[0]).start(statements_in(race, step), self.folder.name)
            trace.waiting[step] = self.settle(race, running, expected_waits and expected_waits[step])
            running = {name: running[name] for name in trace.waiting[step]}
        trace.answers = {step: answer.result(self.options.timeout) for step, answer in answers.items()}
        if race.compares_tables:
            trace.stored = stored_rows(self.owner)
        return trace


def permutations(left, impossible, start=()):
    """All orders of so many steps of each session, except those with an impossible start. That set may grow meanwhile."""
    if not any(left.values()):
        yield start
    for name, count in left.items():
        if count and not any((*start, name)[:length + 1] in impossible for length in range(len(start) + 1)):
            yield from permutations(left | {name: count - 1}, impossible, (*start, name))


def reference_traces(run, race, doubts):
    if race.order:
        order = tuple(race.order)
        return {order: run.play(race, order, doubts.get((race.place, order)))}
    traces, impossible = {}, set()
    for order in permutations({name: len(script.steps) for name, script in race.scripts.items()}, impossible):
        trace = run.play(race, order, doubts.get((race.place, order)))
        if trace.postponed is None:
            traces[order] = trace
        else:
            impossible.add(order[:trace.postponed + 1])
    return traces


@contextlib.contextmanager
def prepared(run, race):
    try:
        run.prepare(race.setup)
        yield
    except (OSError, Failed, Stopped, pymysql.MySQLError) as error:
        raise Stopped(f"{race.place}\n  {run.name}: {error}") from error


def unexpected_errors(race, traces):
    if not traces:
        yield f"{race.place}: no order is possible"
    outcomes = [outcome for trace in traces.values() for step in trace.answers.values() for outcome in step]
    for error, message in {outcome.error: outcome.message for outcome in outcomes}.items():
        if error not in (0, *race.errors):
            yield f"{race.place}: InnoDB gives error {error} ({message}), which the file does not expect"


def first_difference(run, race, references, doubts):
    has_differed = False
    for order, reference in references.items():
        trace = run.play(race, order, reference.waiting)
        if trace == reference:
            continue
        has_differed = True
        kind = "waits" if (trace.answers, trace.stored) == (reference.answers, reference.stored) else "answers"
        if race.differs not in (kind, "answers"):
            if any(waiting - trace.waiting[step] for step, waiting in reference.waiting.items()):
                doubts[race.place, order] = trace.waiting
            lines = difflib.unified_diff(reference.lines(race), trace.lines(race), "InnoDB", run.name, n=50, lineterm="")
            return "\n  ".join([f"{race.place}: the {kind} differ", f"--order {' '.join(order)}", *lines])
    if race.differs and not has_differed:
        return f"{race.place}: {run.name} does not have the difference that the file names"
    return None


def compare_once(case, sockets, options, spreads, doubts):
    home = next(iter(case.races[0].scripts.values())).server
    report, references = Report(), []
    with Run("InnoDB", sockets, home, False, options) as run:
        for race in case.races:
            with prepared(run, race):
                references.append(reference_traces(run, race, doubts))
    for race, traces in zip(case.races, references):
        report.problems += unexpected_errors(race, traces)
        for order, trace in traces.items():
            report.orders += 1
            report.waits += any(trace.waiting.values())
            if options.trace:
                print(f"{race.place}: --order {' '.join(order)}", *trace.lines(race), sep="\n  ")
    for spread in spreads:
        with Run("NDB", sockets, home, spread, options) as run:
            for race, traces in zip(case.races, references):
                with prepared(run, race):
                    if difference := first_difference(run, race, traces, report.doubts):
                        report.problems.append(difference)
    return report


def compare(case, sockets, options, spreads=(False, True)):
    """The runs on one server use that of the case's first session."""
    if len(sockets) < 2:
        raise Stopped(f"{case.place}: a case with sessions needs two SQL servers")
    report = compare_once(case, sockets, options, spreads, {})
    if report.doubts:
        return compare_once(case, sockets, options, spreads, report.doubts)
    return report
