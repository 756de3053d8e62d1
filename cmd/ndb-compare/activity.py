"""Notices statements that change objects without leaving a trace in their definitions, such as a swap and its reversal.

A server counts its statements only by kind, so those of other databases raise a doubt, too.
"""
from mariadb_session import Session

RENAME, ALTER = "com_rename_table", "com_alter_table"


def counters_of(kind: str, has_partitions: bool) -> list[str]:
    if kind == "table":  # a table that is created or altered has a new time, but an exchange of a partition gives it none
        return [RENAME, ALTER] if has_partitions else [RENAME]
    word = "db" if kind == "database" else kind.replace(" ", "_")
    return [RENAME, f"com_create_{word}", f"com_alter_{word}"]


class Activity:
    """Of one server, from now on."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._counts = self._read()

    def _read(self) -> dict[str, str]:
        return {name.lower(): count for name, count in self._session.rows("SHOW GLOBAL STATUS LIKE 'Com%'")}

    def has_counted(self, counters: list[str]) -> bool:
        now = self._read()
        return any(now.get(counter) != self._counts.get(counter) for counter in counters)
