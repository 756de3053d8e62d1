"""Reads the files of tests/sql. The README there describes their format."""
import re
from dataclasses import dataclass, field
from pathlib import Path

STATEMENT = re.compile(r"""(?:'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|`[^`]*`|[^;])+""")
COMPOUND = re.compile(r";\s*(END|UNTIL)\b", re.I)
DIFFERENCES = Path(__file__).resolve().parents[2] / "man/ndb-differences.7"


class Malformed(Exception):
    """A file breaks the format."""


@dataclass
class Statement:
    place: str
    text: str
    errors: tuple = ()  # the outcomes that the file expects; 0 is success
    rows: str | None = None
    unordered: bool = False
    messages: bool = False
    is_open: bool = False  # SQL leaves its result open, so only its error counts


@dataclass
class Script:
    """What one session does in a race."""
    server: int
    steps: list  # each is a list of statements
    delegates: bool = False  # another thread of its server works for it, and the waits of that thread count as its own
    database: str | None = None  # with one of its own, it stays on its server in all runs


@dataclass
class Stop:
    action: str  # "pause", "fail" or "kill"
    session: str
    points: list


@dataclass
class Race:
    place: str
    scripts: dict  # by the name of the session
    order: list | None  # a session's name for each step; None stands for all orders
    setup: list = field(default_factory=list)  # runs once
    before: list = field(default_factory=list)  # runs before each order
    errors: tuple = ()  # that a step may give
    differs: str = ""  # "waits" or "answers", if the manual lists that difference
    compares_tables: bool = True
    stop: Stop | None = None  # instead of an order


@dataclass
class Case:
    place: str
    title: str = ""
    large: bool = False
    statements: list = field(default_factory=list)
    races: list = field(default_factory=list)


def logical_lines(path):
    """Returns (place, text) for each line, joined with the indented lines that continue it."""
    lines = []
    for number, line in enumerate(path.read_text(encoding="utf-8").split("\n"), 1):
        text = line.strip()
        if not text or text.startswith("#") or text == "--" or text.startswith("-- "):
            continue
        if line[0].isspace() and lines:
            lines[-1] = (lines[-1][0], f"{lines[-1][1]} {text}")
        elif text.startswith("--include "):
            lines += logical_lines(path.parent / text.split()[1])
        else:
            lines.append((f"{path}:{number}", text))
    return lines


def loop_body(lines, start):
    body, depth = [], 1
    for place, text in lines:
        depth += text.startswith("--for ") - (text == "--end")
        if depth == 0:
            return body
        body.append((place, text))
    raise Malformed(f"{start}: --for lacks its --end")


def unrolled(lines):
    lines = iter(lines)
    for place, text in lines:
        loop = re.fullmatch(r"--for (\w+) in (.+)", text)
        if not loop:
            yield place, text
            continue
        body = loop_body(lines, place)
        for value in loop[2].split(" | "):
            yield from unrolled((at, line.replace("${" + loop[1] + "}", value)) for at, line in body)


def split(text):
    if COMPOUND.search(text):
        return [text.removesuffix(";")]
    return [part.strip() for part in STATEMENT.findall(text) if part.strip()]


def expectation(place, text):
    word, _, rest = text.partition(" ")
    if word == "--error" and re.fullmatch(r"\d+( \d+)*", rest):
        return {"errors": tuple(map(int, rest.split()))}
    if word == "--rows":
        return {"rows": rest}
    if text == "--unordered":
        return {"unordered": True}
    raise Malformed(f"{place}: '{text}' is no valid directive")


def statements_of(place, text):
    return [Statement(place, part) for part in split(text)]


class RaceReader:
    """Reads the directives of one case that concern several sessions."""
    DECLARATIONS, RUNS = ("--session", "--before", "--differs"), ("--order", "--permute")
    STOPS = ("--pause", "--fail", "--kill")

    def __init__(self):
        self.scripts, self.before, self.differs = {}, [], ""
        self.unused = None  # the place of a declaration that no race has followed yet

    def declare(self, place, text):
        self.unused = place
        if session := re.fullmatch(r"--session (\w+) on ([12]): (.+)", text):
            self.scripts[session[1]] = Script(int(session[2]), [statements_of(place, step) for step in session[3].split(" | ")])
        elif difference := re.fullmatch(r"--differs (waits|answers): (.+)", text):
            if difference[2] not in " ".join(DIFFERENCES.read_text(encoding="utf-8").split()):
                raise Malformed(f"{place}: {DIFFERENCES.name} does not say '{difference[2]}'")
            self.differs = difference[1]
        elif text.startswith("--before "):
            self.before = statements_of(place, text.removeprefix("--before "))
        else:
            raise Malformed(f"{place}: '{text}' is no valid directive")

    def race(self, place, text, setup, expected):
        order = None if text == "--permute" else text.split()[1:]
        steps = [name for name, script in self.scripts.items() for _ in script.steps]
        if not steps or (order is not None and sorted(order) != sorted(steps)):
            raise Malformed(f"{place}: an order needs sessions, and names each of them once for each of its steps")
        if set(expected) - {"errors"} or any(statement.errors or statement.rows is not None for statement in setup):
            raise Malformed(f"{place}: the only expectation of a case with sessions is --error, before an order")
        race = Race(place, dict(self.scripts), order, setup, self.before, expected.get("errors", ()), self.differs)
        self.differs, self.unused = "", None
        return race

    def stop(self, place, text, setup):
        stop = re.fullmatch(r"--(\w+) (\w+) at ([\w. ]+)", text)
        if not stop or stop[2] not in self.scripts or any(len(script.steps) != 1 for script in self.scripts.values()):
            raise Malformed(f"{place}: a stop names a session and its points, and each session has one step")
        self.unused = None
        return Race(place, dict(self.scripts), None, setup, self.before, stop=Stop(stop[1], stop[2], stop[3].split()))

    def finish(self, case):
        if len({race.stop and race.scripts[race.stop.session].server for race in case.races}) > 1:
            raise Malformed(f"{case.place}: a case has either orders or stops, and all its stops are on one server")
        if self.unused or (case.races and case.statements):
            raise Malformed(f"{self.unused or case.statements[0].place}: --order or --permute must follow")


def read_cases(name):
    cases, expected, messages, races = [Case(name)], {}, False, RaceReader()
    for place, text in unrolled(logical_lines(Path(name))):
        if text.startswith("--case "):
            races.finish(cases[-1])
            races = RaceReader()
            cases.append(Case(place, text.removeprefix("--case ")))
        elif text.split()[0] in races.DECLARATIONS:
            races.declare(place, text)
        elif text.split()[0] in races.RUNS:
            cases[-1].races.append(races.race(place, text, cases[-1].statements, expected))
            cases[-1].statements, expected = [], {}
        elif text.split()[0] in races.STOPS:
            cases[-1].races.append(races.stop(place, text, cases[-1].statements))
            cases[-1].statements = []
        elif text == "--large":
            cases[-1].large = True
        elif text == "--messages":
            messages = True
        elif text.startswith("--"):
            expected |= expectation(place, text)
        elif not text.endswith(";"):
            raise Malformed(f"{place}: end the statement with a semicolon, or indent its next line")
        else:
            cases[-1].statements += [Statement(place, part, messages=messages, **expected) for part in split(text)]
            expected = {}
    races.finish(cases[-1])
    cases = [case for case in cases if case.statements or case.races]
    if expected or not cases:
        raise Malformed(f"{name}: a statement is missing at the end")
    return cases
