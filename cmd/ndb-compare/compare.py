"""Says whether databases have the same definitions, objects and rows on two MariaDB servers, of any engines.

If one server replicates from the other, both are compared at one position; the replica pauses briefly for that.
Exit status: 0 equal, 1 different, 2 usage, 4 something could not be compared, 5 a server cannot be reached.
"""
import argparse
import os
import signal
import sys
import time

from alignment import Aligner, NotAligned, follows, open_snapshot
from comparison import SIDES, Comparison
from definitions import read_list
from mariadb_session import Disconnected, Refusal, Session, rights_on
from replica_keeper import NotResumed
from report import Report

VERSION = "@PROJECT_VERSION@"  # CMake fills it in
EQUAL, DIFFERENT, USAGE, UNKNOWN, UNREACHABLE, INTERRUPTED = 0, 1, 2, 4, 5, 130
IDENTITY = "CONCAT_WS(' ', @@hostname, @@port, @@socket, @@datadir, @@server_id)"
PACKET_BYTES_MIN = 1 << 20  # a longer text than max_allowed_packet becomes NULL


class Unfit(Exception):
    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class Servers:
    def __init__(self, files: list[str | None], timeout_s: int, report: Report) -> None:
        # With --defaults-extra-file, ~/.my.cnf could lead both sessions to one server.
        self._options = [[f"--defaults-file={os.path.abspath(file)}"] if file else [] for file in files]
        self._timeout_s, self._report = timeout_s, report
        source, target = (Session(options, f"the {side}: ") for options, side in zip(self._options, SIDES))
        self.sessions = source, target
        if source.value(IDENTITY) == target.value(IDENTITY):
            raise Unfit(USAGE, "the source and the target are one server")
        self.primary: int | None = next((side for side in (0, 1) if self._is_primary(side)), None)
        self._has_warned = False

    def check(self, databases: list[str]) -> None:
        """A server silently leaves out the objects that an account may not see."""
        for session in self.sessions:
            if int(session.value("@@max_allowed_packet")) < PACKET_BYTES_MIN:
                raise Unfit(UNKNOWN, f"{session.label}max_allowed_packet must be at least 1M")
            for database in databases:
                if lacking := sorted({"SELECT", "SHOW VIEW", "TRIGGER", "EVENT"} - rights_on(session, database)):
                    raise Unfit(UNKNOWN, f"{session.label}the account needs {', '.join(lacking)} on all of '{database}'")
        for database in databases:
            if not any(list(read_list(session, database, "database")) for session in self.sessions):
                raise Unfit(USAGE, f"neither server has the database '{database}'")

    def _is_primary(self, side: int) -> bool:
        try:
            return follows(self._options[1 - side], self.sessions[1 - side].label, self.sessions[side])
        except Refusal as refusal:
            if not refusal.is_about_rights():
                raise
            self._report.warn(f"the account needs SLAVE MONITOR to see whether the {SIDES[1 - side]} is a replica")
            return False

    def _align(self, primary: int) -> bool:
        began = time.monotonic()
        replica = 1 - primary
        position = Aligner(self.sessions[primary], self.sessions[replica], self._options[replica], self._timeout_s).align()
        if position:
            self._report.note(f"comparing at {position} of the {SIDES[primary]}; the replica goes on after "
                              f"{time.monotonic() - began:.1f} s")
        return position is not None

    def open_snapshots(self) -> bool:
        if self.primary is not None and self._align(self.primary):
            return True
        if not self._has_warned:
            reason = "neither server replicates from the other" if self.primary is None else "the replica is stopped"
            self._report.note(f"{reason}, so each server is read as it is now")
        self._has_warned = True
        for session in self.sessions:
            open_snapshot(session)
        return False


def count(text: str) -> int:
    if not text.isascii() or not text.isdigit() or len(text) > 9:
        raise argparse.ArgumentTypeError(f"'{text}' is no number from 0 to 999999999")
    return int(text)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("ndb-compare", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("databases", nargs="+", metavar="DATABASE")
    parser.add_argument("--source", metavar="FILE", help="the option file for one server (default: those of mariadb)")
    parser.add_argument("--target", metavar="FILE", help="the same for the other server")
    parser.add_argument("--keys", type=count, default=20, metavar="N", help="name so many differing rows of a table (20)")
    parser.add_argument("--timeout", type=count, default=60, metavar="SECONDS", help="for the replica to catch up (60)")
    parser.add_argument("--format", choices=("table", "json"), default="table", help="output format")
    parser.add_argument("-q", "--quiet", action="store_true", help="print no progress and no summary")
    parser.add_argument("--version", action="version", version=f"ndb-compare {VERSION}")
    options = parser.parse_args()
    if not options.source and not options.target:
        parser.error("give --source, --target or both")
    for file in [file for file in (options.source, options.target) if file]:
        if not os.path.isfile(file) or not os.access(file, os.R_OK):
            parser.error(f"'{file}' is no readable option file")
        if os.stat(file).st_mode & 0o002:
            parser.error(f"mariadb would ignore '{file}', because everybody may write to it")
    return options


def compare(options: argparse.Namespace, report: Report) -> int:
    databases = sorted(set(options.databases))
    servers = Servers([options.source, options.target], options.timeout, report)
    servers.check(databases)
    comparison = Comparison(servers.sessions, databases, options.keys, report)
    comparison.run(servers.primary or 0, servers.open_snapshots)
    verdict = f"{len(report.differing)} differ" if report.differing else "no difference"
    if report.undecided:
        verdict += f", and {len(report.undecided)} cannot be compared"
    report.note(f"{comparison.summary()}: {verdict}")
    if report.undecided:
        return UNKNOWN
    return DIFFERENT if report.differing else EQUAL


def main() -> int:
    options = parse_arguments()
    report = Report(options.format == "json", options.quiet)
    try:
        return compare(options, report)
    except KeyboardInterrupt:
        return INTERRUPTED
    except BrokenPipeError:
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        signal.raise_signal(signal.SIGPIPE)
    except Unfit as error:
        report.warn(str(error))
        return error.status
    except Disconnected as error:
        report.warn(str(error))
        return UNREACHABLE
    except (Refusal, NotAligned, NotResumed, OSError) as error:
        report.warn(str(error) or "the comparison has ended")
    except Exception:  # Python's own status would mean "different"
        sys.excepthook(*sys.exc_info())
    return UNKNOWN
