"""What one host offers to the others while the preflight runs: open ports, and a file in the backups' directory.

A background process holds both. It removes them when it is told to, or after LIFETIME_S if the playbook was interrupted.
"""
import contextlib
import hashlib
import os
import pwd
import select
import signal
import socket
import sys
from collections.abc import Iterator

from ansible_collections.ndb.cluster.plugins.module_utils.net import family_of  # type: ignore

LIFETIME_S = 600
CLOSING_S = 60
FILE_PREFIX = ".ndb-preflight-"
NO_GROUP = 65534


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def file_of(directory: str, run: str, host: str) -> str:
    return os.path.join(directory, "%s%s-%s" % (FILE_PREFIX, run, digest(host)))


def control_address(host: str) -> str:
    """An abstract socket, which ends with its process."""
    return "\0ndb-preflight-" + digest(host)


@contextlib.contextmanager
def as_user(uid: int) -> Iterator[None]:
    """With the user's groups, or with none if the user does not exist yet. Only root can change its identity."""
    if os.getuid() != 0 or uid == 0:
        yield
        return
    groups = os.getgroups()
    gid, others = groups_of(uid)
    os.setgroups(others)
    os.setegid(gid)
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(os.getgid())
        os.setgroups(groups)


def groups_of(uid: int) -> tuple[int, list[int]]:
    try:
        user = pwd.getpwuid(uid)
    except KeyError:
        return NO_GROUP, []
    return user.pw_gid, os.getgrouplist(user.pw_name, user.pw_gid)


class Probe:
    """REQUIRES: no other probe of this host is open."""

    def __init__(self, host: str) -> None:
        self.held = contextlib.ExitStack()
        self.control = socket.socket(socket.AF_UNIX)
        self.control.bind(control_address(host))
        self.control.listen()

    def listen(self, address: str, port: int) -> int:
        """The kernel completes the others' connections, so nothing accepts them. An empty address means all."""
        is_dual = not address and socket.has_dualstack_ipv6()
        family = socket.AF_INET6 if is_dual else family_of(address)
        server = socket.create_server((address, port), family=family, backlog=1024, dualstack_ipv6=is_dual)
        return int(self.held.enter_context(server).getsockname()[1])

    def write(self, path: str, uid: int, owner: int) -> None:
        """Like a part of a backup, the file is private to its owner."""
        def remove() -> None:
            with as_user(uid):
                os.unlink(path)

        with as_user(uid), open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
            self.held.callback(remove)
            if owner != uid:
                os.fchown(file.fileno(), owner, -1)
            file.write(b"The playbook ndb.cluster.preflight removes this file.\n")
            file.flush()
            os.fsync(file.fileno())

    def hold(self) -> None:
        """Hands everything to the background process, and returns at once."""
        if os.fork() != 0:
            self.held.pop_all()
            return
        try:
            os.setsid()
            nothing = os.open(os.devnull, os.O_RDWR)
            for stream in range(3):
                os.dup2(nothing, stream)
            signal.signal(signal.SIGTERM, lambda *_: sys.exit())
            with self.held:
                select.select([self.control], [], [], LIFETIME_S)
        finally:
            os._exit(0)


def close(host: str) -> None:
    """Returns when the host's probe, if it has one, has removed everything."""
    with socket.socket(socket.AF_UNIX) as link, contextlib.suppress(ConnectionError):
        link.settimeout(CLOSING_S)
        link.connect(control_address(host))
        link.recv(1)  # the end of the process resets the connection
