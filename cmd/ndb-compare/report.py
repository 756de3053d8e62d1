"""Findings go to standard output; notes and progress go to standard error."""
import difflib
import json
import sys
import time
from typing import Any

from definitions import Name
from mariadb_session import printable
from table_rows import RowDifference

PROGRESS_ON_TERMINAL_S, PROGRESS_IN_LOG_S = 0.2, 10


class Report:
    def __init__(self, is_json: bool, is_quiet: bool) -> None:
        self._is_json, self._is_quiet = is_json, is_quiet
        self._is_terminal = sys.stderr.isatty()
        self._progress_at = time.monotonic()
        self.differing: set[Name] = set()
        self.undecided: set[Name] = set()

    def _clear_progress(self) -> None:
        if self._is_terminal and not self._is_quiet:
            print("\r\033[K", end="", file=sys.stderr, flush=True)

    def warn(self, text: str) -> None:
        self._clear_progress()
        print(printable(f"ndb-compare: {text}"), file=sys.stderr, flush=True)

    def note(self, text: str) -> None:
        if not self._is_quiet:
            self.warn(text)

    def progress(self, text: str) -> None:
        if time.monotonic() < self._progress_at + (PROGRESS_ON_TERMINAL_S if self._is_terminal else PROGRESS_IN_LOG_S):
            return
        self._progress_at = time.monotonic()
        if not self._is_terminal:
            self.note(text)
        elif not self._is_quiet:
            print(f"\r\033[K{printable(text)[:79]}", end="", file=sys.stderr, flush=True)

    def _print(self, name: Name, finding: str, lines: list[str], **members: Any) -> None:
        self._clear_progress()
        (self.undecided if finding == "undecided" else self.differing).add(name)
        if self._is_json:
            print(json.dumps({"finding": finding, "kind": name.kind, "database": name.database, "name": name.own, **members}))
        else:
            print("\n".join(map(printable, [f"{name}: {lines[0]}", *lines[1:]])))
        sys.stdout.flush()

    def only_on(self, name: Name, side: str) -> None:
        self._print(name, "missing", [f"only on the {side}"], only_on=side)

    def definitions(self, name: Name, source: list[str], target: list[str]) -> None:
        old, new = ("\n".join(lines).split("\n") for lines in (source, target))
        changed = [line for line in difflib.unified_diff(old, new, n=0, lineterm="") if line[0] != "@"][2:]
        marked = [("< " if line[0] == "-" else "> ") + line[1:] for line in changed]
        self._print(name, "definition", ["the definitions differ", *marked], source=source, target=target)

    def values(self, name: Name, source: int, target: int) -> None:
        self._print(name, "value", [f"continues at {source} on the source, and at {target} on the target"],
                    source=source, target=target)

    def rows(self, name: Name, source: int, target: int) -> None:
        self._print(name, "rows", [f"the rows differ; the source has {source}, and the target {target}"],
                    source=source, target=target)

    def row(self, name: Name, row: RowDifference) -> None:
        verdicts = {(1, 0): "only on the source", (0, 1): "only on the target", (1, 1): "differs"}
        verdict = verdicts.get((row.on_source, row.on_target), f"{row.on_source} on the source, {row.on_target} on the target")
        key = ", ".join(f"{column}={value}" for column, value in row.key.items())
        self._print(name, "row", [f"row {key}: {verdict}"], key=row.key, source=row.on_source, target=row.on_target)

    def more_rows(self, name: Name) -> None:
        self._print(name, "more", ["further rows differ; see --keys"])

    def cannot_tell(self, name: Name, reason: str) -> None:
        self._print(name, "undecided", [f"cannot be compared: {reason}"], reason=reason)
