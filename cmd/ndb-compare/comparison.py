"""Compares the objects at one position. Those whose difference may be only a matter of timing get a further round."""
import time
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import chain, islice
from typing import Callable

from activity import ALTER, RENAME, Activity, counters_of
from alignment import release_tables
from definitions import HELD_BY_REPLICA, Definition, Name, read_all, read_one
from mariadb_session import Refusal, Session
from report import Report
from table_rows import Chunk, Pair, TableRows

ROUNDS = 3
SEQUENCE_READINGS, SEQUENCE_PAUSE_S = 20, 0.1
SIDES = ("source", "target")


class Undecided(Exception):
    """This round cannot tell."""


@dataclass(order=True)
class SequenceState:
    cycles: int
    progress: int
    next_value: int = field(compare=False)


def state_of(session: Session, name: Name) -> SequenceState:
    cycles, value, step = map(int, session.rows(f"SELECT cycle_count, next_not_cached_value, increment FROM {name.sql()}")[0])
    return SequenceState(cycles, -value if step < 0 else value, value)


class Comparison:
    def __init__(self, sessions: Pair, databases: list[str], keys_max: int, report: Report) -> None:
        self._sessions, self._databases, self._keys_max, self._report = sessions, databases, keys_max, report
        self._last_seen: dict[Name, object] = {}
        self._rows: dict[Name, int] = {}
        self._compared: dict[Name, tuple[Definition | None, Definition | None]] = {}  # as they were then
        self._objects: set[Name] = set()

    def summary(self) -> str:
        return f"{len(self._rows)} tables with {sum(self._rows.values())} rows, and {len(self._objects)} other objects"

    def run(self, leader: int, open_snapshots: Callable[[], bool]) -> None:
        """`leader`: the side that the other may follow. `open_snapshots` says whether they are of one position."""
        undecided: dict[Name, str] | None = None
        for _ in range(ROUNDS):
            undecided = self._round(undecided, leader, open_snapshots)
            if not undecided:
                return
        for name, reason in (undecided or {}).items():
            self._report.cannot_tell(name, reason)

    def _round(self, only: dict[Name, str] | None, leader: int, open_snapshots: Callable[[], bool]) -> dict[Name, str]:
        # Definitions and sequences are in no snapshot. The follower has at least what the leader had before it.
        self._leader = leader
        for session in self._sessions:
            session.rows("ROLLBACK AND NO CHAIN NO RELEASE")
        self._activities: list[Activity] = []
        self._moved: set[Name] = set()
        self._before = self._list(leader)
        self._sequences: dict[Name, SequenceState] = {}
        for name in self._before:
            with suppress(Refusal):
                if name.kind == "sequence":
                    self._sequences[name] = state_of(self._sessions[leader], name)
        self._is_aligned = open_snapshots()
        followed = self._list(1 - leader)
        source, target = (self._before, followed) if leader == 0 else (followed, self._before)
        self._young = {name for side in (source, target) for name, definition in side.items() if definition.is_young}
        self._has_partitions = any(definition.is_partitioned for definition in [*source.values(), *target.values()])
        names = sorted(source | target if only is None else only.keys() | self._unseen(source, target))
        undecided = dict.fromkeys(self._moved, "it keeps being renamed")
        for number, name in enumerate(names, 1):
            self._place = f"{number} of {len(names)}: {name}"
            self._report.progress(self._place)
            try:
                if only is None:
                    self._warn_of(name, source.get(name), target.get(name))
                self._compare(name, source.get(name), target.get(name))
                self._compared[name] = source.get(name), target.get(name)
            except (Refusal, Undecided) as error:
                undecided[name] = str(error)
            try:
                for session in self._sessions if name.kind in ("table", "sequence") else ():
                    release_tables(session)
            except Refusal:
                return dict.fromkeys(names[number - 1:], "a snapshot has ended") | undecided
        return undecided

    def _list(self, side: int) -> dict[Name, Definition]:
        activity = Activity(self._sessions[side])
        self._activities.append(activity)
        listing = read_all(self._sessions[side], self._databases)
        if listing.lost and activity.has_counted([RENAME, ALTER]):
            self._moved |= listing.lost
        return listing.definitions

    def _unseen(self, source: dict[Name, Definition], target: dict[Name, Definition]) -> set[Name]:
        """What an earlier round has missed may have got any of these names."""
        return {name for name in (source | target).keys() - self._report.differing
                if self._compared.get(name) != (source.get(name), target.get(name))}

    def _warn_of(self, name: Name, *definitions: Definition | None) -> None:
        for side, definition in zip(SIDES, definitions):
            if definition and name.kind == "table" and not definition.has_snapshots():
                self._report.warn(f"{name} has no snapshots on the {side} ({definition.engine}), and is read as it is")
            if definition and HELD_BY_REPLICA in definition.lines:
                self._report.note(f"{name} is disabled on the {side}, as on a replica")

    def _confirm(self, name: Name, is_of_one_moment: bool, seen: object) -> None:
        """Returns if a difference is real. Without a common moment, it must appear twice in the same form."""
        if name in self._young or read_one(self._sessions[self._leader], name) != self._before.get(name):
            raise Undecided("its definition keeps changing")
        if any(activity.has_counted(counters_of(name.kind, self._has_partitions)) for activity in self._activities):
            raise Undecided("it differs, but the servers keep changing definitions")
        if is_of_one_moment or (name in self._last_seen and self._last_seen[name] == seen):
            return
        self._last_seen[name] = seen
        raise Undecided("it differs, but keeps changing, and has no snapshots of one position")

    def _compare(self, name: Name, source: Definition | None, target: Definition | None) -> None:
        if source is None and target is None:  # if it has only been renamed, _unseen() has found it
            return
        if source is None or target is None:
            self._confirm(name, False, (source, target))
            return self._report.only_on(name, SIDES[source is None])
        lines = source.lines_beside(target), target.lines_beside(source)
        if name.kind == "table":
            return self._compare_table(name, source, target, lines)
        if lines[0] != lines[1]:
            self._confirm(name, False, lines)
            self._report.definitions(name, *lines)
        elif name.kind == "sequence":
            self._compare_sequence(name)
        if name.kind != "database":
            self._objects.add(name)

    def _compare_sequence(self, name: Name) -> None:
        for _ in range(SEQUENCE_READINGS):  # the engine NDB reserves values ahead while it applies a change
            followed = state_of(self._sessions[1 - self._leader], name)
            now = state_of(self._sessions[self._leader], name)
            if followed <= now:
                break
            time.sleep(SEQUENCE_PAUSE_S)
        if self._sequences.get(name, now) <= followed <= now:
            return
        self._confirm(name, self._is_aligned and self._sequences.get(name, now) <= now, (followed, now))
        source, target = (now, followed) if self._leader == 0 else (followed, now)
        self._report.values(name, source.next_value, target.next_value)

    def _compare_table(self, name: Name, source: Definition, target: Definition, lines: tuple[list[str], list[str]]) -> None:
        table = TableRows(self._sessions, name)
        differing: list[Chunk] = []
        rows, checksums = [0, 0], [0, 0]
        for chunk in table.chunks(max(source.estimated_rows, target.estimated_rows)):
            for side, tally in enumerate((chunk.source, chunk.target)):
                rows[side] += tally.rows
                checksums[side] += tally.checksum
            if chunk.source != chunk.target:
                differing.append(chunk)
            self._report.progress(f"{self._place}, {rows[0]} rows of about {source.estimated_rows}")
        if tuple(read_one(session, name) for session in self._sessions) != (source, target):
            raise Undecided("its definition keeps changing")
        if differing or lines[0] != lines[1]:
            has_snapshots = source.has_snapshots() and target.has_snapshots()
            self._confirm(name, self._is_aligned and has_snapshots and lines[0] == lines[1],
                          (lines, checksums if differing else None))
        self._rows[name] = rows[0]
        if lines[0] != lines[1]:
            self._report.definitions(name, *lines)
        if not differing:
            return
        self._report.rows(name, *rows)
        found = chain.from_iterable(map(table.differences, differing))
        for row in islice(found, self._keys_max):
            self._report.row(name, row)
        if self._keys_max > 0 and next(found, None) is not None:
            self._report.more_rows(name)
