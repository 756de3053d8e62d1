"""Opens a snapshot on a primary and one on its replica, at the same position of the primary's binary log.

    primary                         replica
       |                               | stops applying
       | snapshot, and its position -->| applies up to there, and stops
       |                               | snapshot
       |                               | goes on
"""
import time
from contextlib import closing, suppress
from dataclasses import dataclass
from typing import NamedTuple

from mariadb_session import Refusal, Row, Session, literal
from replica_keeper import ReplicaKeeper

CHANNELS = "SHOW ALL SLAVES STATUS"
POLL_S, STALLED_S = 0.01, 1


class NotAligned(Exception):
    pass


class Position(NamedTuple):
    number: int
    offset: int
    file: str

    def __str__(self) -> str:
        return f"{self.file}:{self.offset}"


def position_in(file: str, offset: str) -> Position:
    number = file.rpartition(".")[2]
    return Position(int(number) if number.isdigit() else 0, int(offset), file)


@dataclass
class Channel:
    """One of a replica's connections to a primary."""
    name: str
    is_running: bool
    has_own_end: bool
    uses_gtids: bool
    applied: Position
    error: str  # of a thread that has stopped


def channel_to(primary_id: str, status: list[Row]) -> Channel | None:
    for row in status[1:]:
        of = dict(zip(status[0], row))
        if of["Master_Server_Id"] == primary_id:
            return Channel(name=of["Connection_name"],
                           is_running=of["Slave_IO_Running"] != "No" and of["Slave_SQL_Running"] == "Yes",
                           has_own_end=of["Until_Condition"] != "None", uses_gtids=of["Using_Gtid"] != "No",
                           applied=position_in(of["Relay_Master_Log_File"], of["Exec_Master_Log_Pos"]),
                           error=(of["Last_SQL_Error"] if of["Slave_SQL_Running"] == "No" else "")
                           or (of["Last_IO_Error"] if of["Slave_IO_Running"] == "No" else ""))
    return None


def follows(replica_options: list[str], label: str, primary: Session) -> bool:
    with closing(Session(replica_options, label, has_names=True)) as replica:
        return channel_to(primary.value("@@server_id"), replica.rows(CHANNELS)) is not None


def open_snapshot(session: Session) -> None:
    with suppress(Refusal):  # only the engine NDB has it
        session.rows("SET ndb_isolation_levels = ON")
    session.rows("ROLLBACK AND NO CHAIN NO RELEASE")
    with suppress(Refusal):  # it takes a privilege; a session that logs cannot release its tables
        session.rows("SET sql_log_bin = OFF")
    session.rows("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
    session.rows("START TRANSACTION READ ONLY, WITH CONSISTENT SNAPSHOT")
    session.rows("SAVEPOINT opened")


def release_tables(session: Session) -> None:
    """The application's ALTER TABLE then need not wait for the end of the comparison. It fails if the snapshot is lost."""
    session.rows("ROLLBACK TO opened")


class Aligner:
    def __init__(self, primary: Session, replica: Session, replica_options: list[str], timeout_s: float) -> None:
        self._primary, self._replica = primary, replica
        self._primary_id = primary.value("@@server_id")
        self._timeout_s = timeout_s
        self._deadline = time.monotonic() + timeout_s
        self._has_run = False
        self._keeper = ReplicaKeeper(replica_options, replica.label, timeout_s)

    def align(self) -> Position | None:
        """None: somebody has stopped the replica, and it stays so."""
        with self._keeper:
            if self._keeper.value(f"GET_LOCK('ndb-compare', {self._timeout_s})") != "1":
                raise NotAligned("another ndb-compare is pausing the replica")
            channel = self._channel()
            if not channel.is_running:
                return None
            if channel.has_own_end:
                raise NotAligned("the replica runs with an UNTIL condition, which a pause would cancel")
            self._has_run = True
            attempt = self._try_by_gtids if self._has_parallel_domains(channel) else self._try_by_offset
            while not (position := attempt(f"SLAVE {text_of(channel.name)}")):
                self._pause_briefly("stays ahead of the primary's snapshots")
            return position

    def _has_parallel_domains(self, channel: Channel) -> bool:
        """Such a replica reports the offset of its fastest domain, and can stop too early for UNTIL with an offset."""
        if not channel.uses_gtids or self._keeper.value("@@slave_parallel_threads") == "0":
            return False
        return "," in self._keeper.value("@@gtid_slave_pos") + self._primary.value("@@gtid_binlog_pos")

    def _channel(self) -> Channel:
        channel = channel_to(self._primary_id, self._keeper.rows(CHANNELS))
        if channel is None:
            raise NotAligned("the replica has changed its primary")
        if self._has_run and channel.error:
            raise NotAligned(f"the replica has stopped: {channel.error}")
        return channel

    def _pause_briefly(self, trouble: str) -> None:
        if time.monotonic() > self._deadline:
            raise NotAligned(f"after {self._timeout_s:g} s, the replica {trouble}; see --timeout")
        time.sleep(POLL_S)

    def _stop_and_open_snapshot(self, threads: str) -> Position:
        self._keeper.rows(f"STOP {threads}", undo=[f"STOP {threads}", f"START {threads}"])
        open_snapshot(self._primary)
        status = {name.lower(): value for name, value in self._primary.rows("SHOW STATUS LIKE 'binlog_snapshot_%'")}
        return position_in(status["binlog_snapshot_file"], status["binlog_snapshot_position"])

    def _finish_applying(self, replica: str) -> Position:
        """The positions of a parallel replica can pass a transaction that is still committing. A stop waits for that."""
        self._keeper.rows(f"STOP {replica} SQL_THREAD")
        return self._channel().applied

    # Each attempt returns None if the replica has applied a transaction that the primary had yet to commit.

    def _try_by_offset(self, replica: str) -> Position | None:
        """The replica keeps receiving, so a semi-synchronous primary does not wait."""
        wanted = self._stop_and_open_snapshot(f"{replica} SQL_THREAD")
        self._keeper.rows(f"START {replica} SQL_THREAD UNTIL master_log_file = {text_of(wanted.file)}, "
                          f"master_log_pos = {wanted.offset}")
        self._await_offset(wanted)
        reached = self._finish_applying(replica)
        if not self._are_equivalent(reached, wanted):
            return None
        open_snapshot(self._replica)
        return wanted if self._channel().applied == reached else None

    def _try_by_gtids(self, replica: str) -> Position | None:
        """The stop discards the relay log, so the replica catches up first."""
        self._await_gtids(self._primary.value("@@gtid_binlog_pos"))
        wanted = self._stop_and_open_snapshot(replica)
        gtids = self._gtids_at(wanted)
        self._keeper.rows(f"START {replica} UNTIL master_gtid_pos = {text_of(','.join(gtids))}")
        self._await_gtids(",".join(gtids))
        self._finish_applying(replica)
        open_snapshot(self._replica)
        return wanted if gtids - {""} <= set(self._keeper.value("@@gtid_slave_pos").split(",")) else None

    def _gtids_at(self, position: Position) -> set[str]:
        return set(self._primary.value(f"BINLOG_GTID_POS({literal(position.file)}, {position.offset})").split(","))

    def _are_equivalent(self, first: Position, second: Position) -> bool:
        """No transaction lies between them. The primary may read a whole file for that."""
        return first == second or {"NULL"} != self._gtids_at(first) == self._gtids_at(second)

    def _await_offset(self, wanted: Position) -> None:
        last, moved_at = None, 0.0
        while (channel := self._channel()).applied < wanted:
            if channel.applied != last:
                last, moved_at = channel.applied, time.monotonic()
            if time.monotonic() > moved_at + STALLED_S:
                if self._are_equivalent(channel.applied, wanted):
                    break
                moved_at = float("inf")
            self._pause_briefly(f"is at {channel.applied}, and not yet at {wanted}")

    def _await_gtids(self, gtids: str) -> None:
        while self._keeper.value(f"MASTER_GTID_WAIT({text_of(gtids)}, {STALLED_S})") != "0":
            self._pause_briefly(f"is at {self._channel().applied}, and not yet at {gtids}")


def text_of(value: str) -> str:
    """For statements that take no hexadecimal literal."""
    return "'" + value.replace("\\", "\\\\").replace("'", "''") + "'"
