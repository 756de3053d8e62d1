"""A process of its own runs the statements that pause a replica. It resumes the replica however its parent ends."""
import os
import signal
import sys
import time
from contextlib import suppress
from multiprocessing.connection import Connection, Pipe

from mariadb_session import Disconnected, Refusal, Row, Session

PARENT_SILENT_MAX_S = 30
RESUME_TRIED_S = 30
ANSWER_GRACE_S, END_POLL_S = 10, 0.005
POLL_MAX_S = 2_000_000  # poll(2) counts milliseconds in 31 bits


def resume(session: Session, options: list[str], statements: list[str]) -> bool:
    deadline = time.monotonic() + RESUME_TRIED_S
    working: Session | None = session
    while True:
        try:
            working = working or Session(options)
            for statement in statements:
                working.rows(statement)
            return True
        except (Disconnected, Refusal) as error:
            if time.monotonic() > deadline:
                print(f"ndb-compare: the replica is not resumed ({error}); run: {'; '.join(statements)}", file=sys.stderr)
                return False
        working = None
        time.sleep(1)


def serve(parent: Connection, options: list[str], label: str) -> bool:
    """A request is a statement, and those that undo it."""
    session: Session | None = None
    undo: list[str] = []
    with suppress(EOFError, OSError):
        while parent.poll(PARENT_SILENT_MAX_S):
            statement, its_undo = parent.recv()
            undone_before, undo = undo, its_undo or undo
            try:
                session = session or Session(options, label, has_names=True)
                parent.send(session.rows(statement))
            except Refusal as refusal:
                undo = undone_before if refusal.is_about_rights() else undo
                parent.send((refusal.number, str(refusal)))
            except Disconnected as error:
                parent.send((0, str(error)))
    parent.close()
    return session is None or resume(session, options, undo)


def release_output() -> None:
    """A pipeline must not wait for a process that its parent has left behind."""
    for stream in (sys.stdout, sys.stderr):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream.fileno())


class NotResumed(Exception):
    pass


class ReplicaKeeper:
    def __init__(self, options: list[str], label: str, timeout_s: float) -> None:
        self._patience_s = min(timeout_s + ANSWER_GRACE_S, POLL_MAX_S)
        self._keeper, parent = Pipe()
        sys.stdout.flush()
        self._process = os.fork()
        if self._process != 0:
            parent.close()
            return
        is_resumed = False
        try:
            os.setsid()
            for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGPIPE):
                signal.signal(number, signal.SIG_IGN)
            self._keeper.close()
            signal.signal(signal.SIGUSR1, lambda *_: release_output())
            is_resumed = serve(parent, options, label)
        finally:
            os._exit(0 if is_resumed else 1)

    def rows(self, statement: str, undo: list[str] | None = None) -> list[Row]:
        """The first one has the names of the columns."""
        try:
            self._keeper.send((statement, undo))
            self._await_answer(statement)
            answer: list[Row] | tuple[int, str] = self._keeper.recv()
        except (EOFError, OSError) as error:
            raise Refusal(0, f"the replica was paused for {PARENT_SILENT_MAX_S} s in vain, and goes on") from error
        if isinstance(answer, list):
            return answer
        raise Refusal(*answer) if answer[0] else Disconnected(answer[1])

    def _await_answer(self, statement: str) -> None:
        """Nothing interrupts a STOP SLAVE that waits for a blocked replica."""
        if not self._keeper.poll(self._patience_s):
            raise Refusal(0, f"after {self._patience_s:g} s, the replica has not finished {statement}")

    def value(self, expression: str) -> str:
        return self.rows(f"SELECT {expression} AS value")[1][0]

    def __enter__(self) -> None:
        pass

    def __exit__(self, error: type[BaseException] | None, *_: object) -> None:
        self._keeper.close()
        status = self._await_end(ANSWER_GRACE_S if error else RESUME_TRIED_S + ANSWER_GRACE_S)
        if status is None:
            os.kill(self._process, signal.SIGUSR1)
            print(f"ndb-compare: the replica is still busy; process {self._process} will resume it", file=sys.stderr)
        if status or (status is None and not error):
            raise NotResumed()

    def _await_end(self, seconds: float) -> int | None:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            ended, status = os.waitpid(self._process, os.WNOHANG)
            if ended:
                return status
            time.sleep(END_POLL_S)
        return None
