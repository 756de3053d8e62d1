"""The figures of scripts/bench --only survey, as one line of JSON.

Times the cases of survey.txt through each interface, on a small and a large input, in turn with a peer:

    mariadb    NDB beside InnoDB, in the same server
    shell      ndb-sql beside sqlite3
    extension  the SQLite extension beside plain SQLite, both in this process
    api        the C++ API, as ndb-bench uses it, beside InnoDB; the start of ndb-bench counts
    tools      ours, or MariaDB's on NDB, beside MariaDB's on InnoDB

Ratios compare the medians of processor time: that of all servers, and of each client except this script's MySQL driver.
SQLite has neither a server nor a replica, so compare its ratios only with each other. The exit status is 1 if a case fails,
or if its rows differ from the peer's.

Other parts of scripts/bench time the remaining features. Operations by key in C++: redis, speed. Durable commits: durable.
Growth and online changes under load: growth, reorg, schema. Tables larger than the cache: disk. Queues: queue. ndb-compare:
compare. Without a peer: failover, restart, tls, and ndb-apply in backup.
"""
import argparse
import contextlib
import json
import os
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass

import harness
from harness import Figures
from survey_clients import INTERFACES, Client, Failed, Place

SIDES = ("ours", "peer")
SQL_INTERFACES = "mariadb shell extension"
ENOUGH_SECONDS = 0.4  # a case that has taken so long gets no further round
MOST_REPETITIONS = 100  # of a single statement


@dataclass
class Size:
    """The rows of a table, and how many of them a case touches."""
    name: str
    all: int
    some: int

    def expand(self, line: str, turn: int) -> list[str]:
        def repeated(template: str, count: int) -> list[str]:
            return [template.replace("#", str(number)) for number in range(1, count + 1)]

        times = min(self.some, MOST_REPETITIONS)
        for name, value in ("all", self.all), ("some", self.some), ("times", times), ("n", turn):
            line = line.replace(f"{{{name}}}", str(value))
        if line.startswith("each: "):
            return [statement for text in repeated(line.removeprefix("each: "), times) for statement in text.split("; ")]
        return [re.sub(r"\{rows:(.*?)\}", lambda match: ", ".join(repeated(str(match[1]), self.some)), line)]


@dataclass
class Case:
    name: str
    interfaces: list[str]
    lines: list[str]

    def statements(self, phase: str, side: str, size: Size, turn: int) -> list[str]:
        """The phase is "before", "after", or empty for the statements that are timed."""
        found = []
        for line in self.lines:
            _, its_phase, its_side, text = re.split(r"^(?:(before|after): )?(?:(ours|peer): )?", line, maxsplit=1)
            if (its_phase or "") == phase and its_side in (None, side):
                found += size.expand(text, turn)
        return found


@dataclass
class Run:
    seconds: float
    elapsed: float
    round_trips: int
    rows: list[str]


@dataclass
class Result:
    interface: str
    name: str
    ours: Run
    peer: Run

    @property
    def ratio(self) -> float:
        return self.ours.seconds / self.peer.seconds


def read_cases() -> list[Case]:
    cases = []
    for title, text in harness.read_sections(os.path.join(os.path.dirname(__file__), "survey.txt")):
        name, _, interfaces = title.partition(": ")
        cases.append(Case(name, (interfaces or SQL_INTERFACES).split(), text.splitlines()))
    return cases


def run(case: Case, client: Client, side: str, size: Size, turn: int) -> Run:
    before, timed, after = (case.statements(phase, side, size, turn) for phase in ("before", "", "after"))
    client.run(before)
    round_trips, seconds, begin = client.round_trips(), client.clock(), time.perf_counter()
    rows = client.run(timed)
    elapsed, seconds = time.perf_counter() - begin, client.clock() - seconds
    return Run(seconds, elapsed, client.round_trips() - round_trips, sorted(map(repr, [*rows, *client.run(after)])))


def median(runs: Sequence[Run]) -> Run:
    return sorted(runs, key=lambda done: done.seconds)[(len(runs) - 1) // 2]


def measure(case: Case, clients: tuple[Client, Client], size: Size, rounds: int) -> list[Run]:
    """The median run of each side."""
    turns: list[list[Run]] = []
    while len(turns) < rounds and sum(done.elapsed for turn in turns for done in turn) < ENOUGH_SECONDS:
        ours, peer = (run(case, client, side, size, len(turns) + 1) for client, side in zip(clients, SIDES))
        if ours.rows != peer.rows:
            raise Failed(f"the rows differ: {ours.rows[:3]} against {peer.rows[:3]}")
        turns.append([ours, peer])
    return [median(runs) for runs in zip(*turns)]


class Survey:
    def __init__(self, options: argparse.Namespace, socket: str) -> None:
        self.options, self.socket = options, socket
        self.results: list[Result] = []
        self.failures = 0

    def measure_interface(self, interface: str, size: Size) -> None:
        offered = [case for case in read_cases() if interface in case.interfaces]
        chosen = [case for case in offered if case.name != "setup" and re.search(self.options.match, case.name)]
        if not chosen:
            return
        print(f"{interface}, {size.name}: {len(chosen)} cases", file=sys.stderr)
        with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
              INTERFACES[interface](Place(self.options.programs, self.socket, scratch)) as clients):
            for case in offered:
                if case.name == "setup":
                    measure(case, clients, size, 1)
            for case in chosen:
                self.measure_case(interface, case, clients, size)

    def measure_case(self, interface: str, case: Case, clients: tuple[Client, Client], size: Size) -> None:
        name = f"{case.name}, {size.name}"
        try:
            self.results.append(Result(interface, name, *measure(case, clients, size, self.options.rounds)))
        except Failed as failure:
            print(f"FAILED: {interface}, {name}: {failure}", file=sys.stderr)
            self.failures += 1
            for client in clients:
                with contextlib.suppress(Failed):  # SQLite refuses it outside a transaction
                    client.run(["ROLLBACK"])

    def print_results(self) -> None:
        print(f"{'ratio':>7}{'':56}{'ms':>9}{'peer ms':>9}{'trips':>7}{'elapsed':>9}{'peer':>9}", file=sys.stderr)
        for result in sorted(self.results, key=lambda result: -result.ratio):
            ours, peer = result.ours, result.peer
            print(f"{result.ratio:7.1f}  {result.interface:10}{result.name:44}"
                  f"{ours.seconds * 1e3:9.2f}{peer.seconds * 1e3:9.2f}{ours.round_trips or '':7}"
                  f"{ours.elapsed * 1e3:9.2f}{peer.elapsed * 1e3:9.2f}", file=sys.stderr)

    def figures(self) -> Figures:
        groups = {"survey": [result.ratio for result in self.results]}
        for interface in INTERFACES:
            groups[f"{interface}_survey"] = [result.ratio for result in self.results if result.interface == interface]
        figures: Figures = {"survey_failures": self.failures}
        for name, ratios in groups.items():
            if ratios:
                figures[f"{name}_vs_peer"] = round(statistics.geometric_mean(ratios), 2)
                figures[f"worst_{name}_vs_peer"] = round(max(ratios), 1)
        return figures


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=lambda path: os.path.abspath(str(path)), help="the folder with ndb-sandbox")
    parser.add_argument("--rows", type=int, default=1_024_000, help="scales the large input (1024000: 20,000 rows)")
    parser.add_argument("--rounds", type=int, default=3, help="runs of each quick case (3)")
    parser.add_argument("--only", nargs="+", choices=list(INTERFACES), default=list(INTERFACES), help="the interfaces")
    parser.add_argument("--size", choices=["small", "large"], help="only this input")
    parser.add_argument("--match", default="", metavar="REGEX", help="only the cases with such names")
    parser.add_argument("--socket", help="use this server of a running sandbox; its databases survey_* are dropped")
    options = parser.parse_args()
    if min(options.rows, options.rounds) < 1:
        parser.error("--rows and --rounds must be at least 1")
    return options


def main() -> int:
    options = parse_options()
    some = max(options.rows // 1024, 50)
    sizes = [size for size in (Size("small", 1000, 10), Size("large", 20 * some, some)) if options.size in (None, size.name)]
    with harness.server(options.programs, options.socket, harness.memory_for(options.rows)) as socket:
        survey = Survey(options, socket)
        for interface in options.only:
            for size in sizes:
                survey.measure_interface(interface, size)
    if not survey.results and not survey.failures:
        sys.exit(f"no case has a name that matches '{options.match}'")
    survey.print_results()
    print(json.dumps(survey.figures()))
    return 1 if survey.failures else 0


if __name__ == "__main__":
    sys.exit(main())
