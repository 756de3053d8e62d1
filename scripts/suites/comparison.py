"""Compares the suites that were written for other engines with InnoDB, in several processes, and reports the differences."""
import multiprocessing
import multiprocessing.util
import os
import re
import tempfile
import time
from collections import Counter, defaultdict
from dataclasses import replace
from functools import cache, partial
from pathlib import Path

from .lockstep import Difference, Lockstep
from .places import REPORTS, ROOT, TESTS
from .script import Interpreter, Script
from .servers import FOLDER, STATEMENT_SECONDS, Lost, Servers

OPEN_ANSWERS = ROOT / "tests/mariadb/open-answers.tsv"
KINDS = ("wrong", "refused", "warned", "harmless", "unfinished")
SUITES = ("innodb", "innodb_fts", "gcol", "json", "parts", "sql_sequence", "main", "vcol")
VARIABLES = {"MYSQLTEST_VARDIR": FOLDER, "MYSQL_TEST_DIR": FOLDER, "MYSQL_TMP_DIR": f"{FOLDER}/tmp"}


def repeats_innodb_file(script: Script) -> bool:
    """The suites gcol and parts have each test once for every engine, and the comparison replaces the engine."""
    subject, _, engine = script.path.stem.rpartition("_")
    if script.suite not in ("gcol", "parts") or engine not in ("myisam", "maria", "memory", "archive", "blackhole"):
        return False
    return any(script.path.with_stem(subject + ending).exists() for ending in ("_innodb", "_1_innodb"))


def all_scripts() -> list[Script]:
    scripts = []
    for suite in SUITES:
        folder = TESTS / suite if suite == "main" else TESTS / "suite" / suite
        listed = folder / "disabled.def"
        disabled = re.findall(r"(?m)^([\w-]+)\s*:", listed.read_text()) if listed.exists() else []
        scripts += [Script(suite, path) for path in sorted(folder.rglob("*.test")) if path.stem not in disabled]
    return [script for script in scripts if not script.needs_special_server() and not repeats_innodb_file(script)]


@cache
def servers_of_process(folder: str, nodes: int) -> Servers:
    servers = Servers(Path(folder, str(os.getpid())), nodes)
    multiprocessing.util.Finalize(servers, servers.stop, exitpriority=0)
    servers.start()
    return servers


def compare(folder: str, nodes: int, seconds: int, script: Script) -> tuple[Script, int, list[Difference], float]:
    servers = servers_of_process(folder, nodes)
    try:
        sessions = servers.fresh_sessions()
    except Lost:  # an earlier file has left something behind that cannot be dropped
        servers.start()
        sessions = servers.fresh_sessions()
    both, begin = Lockstep(*sessions), time.monotonic()
    interpreter = Interpreter(script, VARIABLES, both.evaluate)
    try:
        for statement in interpreter.statements():
            if time.monotonic() - begin > seconds:
                both.differences.append(Difference("unfinished", "the file is out of time", statement))
                break
            started = time.monotonic()
            both.run(statement)
            if time.monotonic() - started >= STATEMENT_SECONDS and not both.error:
                both.differences.append(Difference("unfinished", "a function that is out of time may give NULL", statement))
                break
            interpreter.variables["mysql_errno"] = str(both.error)
        both.compare_tables()
    except Lost as lost:
        kind = "unfinished" if lost.engine == "InnoDB" else "wrong"
        both.differences.append(Difference(kind, f"{lost.engine}: {lost}", both.last, servers.log()))
        servers.start()
    for session in sessions:
        session.close()
    return script, both.compared, both.differences, time.monotonic() - begin


def open_answers() -> dict[str, str]:
    """The reasons, by the file of a statement and its digest."""
    lines = [line.split("\t") for line in OPEN_ANSWERS.read_text().splitlines() if line and not line.startswith("#")]
    return {f"{file} {digest}": reason for file, digests, reason in lines for digest in digests.split()}


def report(script: Script, differences: list[Difference]) -> None:
    path = REPORTS / f"{script.name}.txt"
    path.unlink(missing_ok=True)
    if differences:
        path.write_text("".join(f"== {d.kind}\t{d.statement.place}\t{d.digest}\t{d.reason}\n{d.statement.sql[:3000]}\n"
                                f"{d.details}\n" for d in differences))


def run(scripts: list[Script], jobs: int, nodes: int, seconds: int) -> bool:
    """False: an answer is wrong."""
    reasons, totals = open_answers(), defaultdict[str, Counter[str]](Counter)

    def excused(d: Difference) -> Difference:
        reason = reasons.get(f"{d.statement.place.partition(':')[0]} {d.digest}")
        return replace(d, kind="harmless", reason=reason) if reason and d.kind == "wrong" else d

    with tempfile.TemporaryDirectory() as folder, multiprocessing.Pool(min(jobs, len(scripts))) as pool:
        for script, compared, found, took in pool.imap_unordered(partial(compare, folder, nodes, seconds), scripts):
            report(script, differences := list(map(excused, found)))
            counts = Counter(difference.kind for difference in differences)
            totals[script.suite].update(counts, compared=compared, files=1)
            kinds = "".join(f", {counts[kind]} {kind}" for kind in KINDS if counts[kind])
            print(f"{script.name}\t{compared} statements{kinds}\t{took:.1f} s", flush=True)
        pool.close()
        pool.join()
    for suite, total in totals.items():
        print(f"{suite}: {total['files']} files, {total['compared']} statements that both engines carried out: "
              + ", ".join(f"{total[kind]} {kind}" for kind in KINDS))
    return not any(total["wrong"] for total in totals.values())
