"""What the databases use outside themselves. A dump of them leaves it behind."""
import re
from typing import Iterator, NamedTuple

from mariadb_session import Refusal, Session, literal, quoted, rights_on

SYSTEM_DATABASES = {"information_schema", "performance_schema", "sys"}
ACCOUNT_NAME = "IF(host = '', QUOTE(user), CONCAT(QUOTE(user), '@', QUOTE(host)))"
RIGHTS = ("select insert update delete execute create drop alter index references create_view show_view create_routine "
          "alter_routine event trigger lock_tables create_tmp_table").split()
# The kind, where it is listed, and the columns of its database, its name and its text.
OBJECTS = [("'view'", "information_schema.views", "table_schema", "table_name", "view_definition"),
           ("'trigger'", "information_schema.triggers", "event_object_schema", "trigger_name", "action_statement"),
           ("'event'", "information_schema.events", "event_schema", "event_name", "event_definition"),
           ("lower(routine_type)", "information_schema.routines", "routine_schema", "routine_name", "routine_definition")]


class StoredObject(NamedTuple):
    kind: str
    database: str
    name: str
    text: str
    definer: str

    def __str__(self) -> str:
        return f"the {self.kind} {self.database}.{self.name}"

    def names(self, database: str) -> bool:
        return re.search(rf"(?<![\w$.])(?:{re.escape(quoted(database))}|{re.escape(database)})\s*\.", self.text) is not None


class Surroundings:
    def __init__(self, session: Session, databases: list[str]) -> None:
        self._session, self._databases = session, databases
        self._listed = ", ".join(map(literal, databases))
        self._objects = [StoredObject(*row) for kind, source, home, name, text in OBJECTS for row in session.rows(
            f"SELECT {kind}, {home}, {name}, {text}, definer FROM {source} WHERE {home} NOT IN ('sys', 'mysql')")]
        self._objects += [StoredObject("column", home, name, default, "") for home, name, default in session.rows(
            "SELECT table_schema, CONCAT(table_name, '.', column_name), column_default FROM information_schema.columns "
            "WHERE column_default LIKE '%val(%'")]  # NEXTVAL and LASTVAL
        self._moving = [o for o in self._objects if o.database in databases]
        self.unchecked: list[str] = []
        for database in databases:
            if lacking := sorted({"SELECT", "SHOW VIEW", "TRIGGER", "EVENT"} - rights_on(session, database)):
                self.unchecked.append(f"what the account cannot see in {database} without {', '.join(lacking)}")

    def stays_behind(self) -> list[str]:
        found = [*self._invalid_views(), *self._foreign_keys(), *self._references()]
        try:
            found += [*self._accounts(), *self._loaded_functions(), *self._time_zones()]
        except Refusal as refusal:
            if not refusal.is_about_rights():
                raise
            self.unchecked.append("accounts and routines, because the account lacks SELECT on mysql.*")
        return found

    def _invalid_views(self) -> Iterator[str]:
        for view in self._moving:
            try:
                if view.kind == "view":
                    self._session.rows(f"SHOW COLUMNS FROM {quoted(view.database)}.{quoted(view.name)}")
            except Refusal as refusal:
                if not refusal.is_about_rights():
                    yield f"{view}, which stops a dump: {refusal}"

    def _foreign_keys(self) -> Iterator[str]:
        for child_home, child, parent_home, parent in self._session.rows(
                "SELECT DISTINCT constraint_schema, table_name, unique_constraint_schema, referenced_table_name "
                "FROM information_schema.referential_constraints WHERE constraint_schema <> unique_constraint_schema"):
            if child_home in self._databases and parent_home not in self._databases:
                yield f"{parent_home}.{parent}, to which a foreign key of {child_home}.{child} refers"
            if child_home not in self._databases and parent_home in self._databases:
                yield f"{child_home}.{child}, whose foreign key refers to {parent_home}.{parent}"

    def _references(self) -> Iterator[str]:
        others = {name for name, in self._session.rows("SHOW DATABASES")} - {*self._databases, *SYSTEM_DATABASES}
        for stored in self._objects:
            if stored.database in self._databases:
                yield from (f"the database {other}, which {stored} names" for other in sorted(others) if stored.names(other))
            else:
                yield from (f"{stored}, which names {moving}" for moving in self._databases if stored.names(moving))

    def _loaded_functions(self) -> Iterator[str]:
        for name, library in self._session.rows("SELECT name, dl FROM mysql.func"):
            for stored in self._moving:
                if re.search(rf"(?i)(?<![\w$])`?{re.escape(name)}`?\s*\(", stored.text):
                    yield f"the function {name} of {library}, which {stored} calls"

    def _time_zones(self) -> Iterator[str]:
        if self._session.rows("SELECT 1 FROM mysql.time_zone_name LIMIT 1"):
            yield "the names of time zones; load them on each new server first, with mariadb-tzinfo-to-sql"

    def _accounts(self) -> Iterator[str]:
        """Roles come first, since they must exist before they are granted."""
        name = ACCOUNT_NAME
        matches = " OR ".join(f"{literal(database)} LIKE db" for database in self._databases)
        accounts = {plain: sql for plain, sql in self._session.rows(f"SELECT CONCAT(user, '@', host), {name} FROM mysql.user")}
        reasons = {account: "has privileges on all databases" for account, in self._session.rows(
            f"SELECT {name} FROM mysql.user WHERE 'Y' IN ({', '.join(f'{right}_priv' for right in RIGHTS)})")}
        reasons |= {account: "has privileges on what moves" for account, in self._session.rows(
            f"SELECT {name} FROM mysql.db WHERE {matches} UNION SELECT {name} FROM mysql.tables_priv "
            f"WHERE db IN ({self._listed}) UNION SELECT {name} FROM mysql.procs_priv WHERE db IN ({self._listed})")}
        memberships = self._session.rows(f"SELECT {name}, QUOTE(role) FROM mysql.roles_mapping")
        for _ in memberships:  # roles can have roles
            members = {member: f"has the role {role}" for member, role in memberships if role in reasons}
            if members.keys() <= reasons.keys():
                break
            reasons = members | reasons
        for stored in self._moving:
            if account := accounts.get(stored.definer if "@" in stored.definer else stored.definer + "@"):
                reasons[account] = f"is the definer of {stored}"
        for account in sorted(reasons, key=lambda account: ("'@'" in account, account)):
            kind = "account" if "'@'" in account else "role"
            shown = "PUBLIC" if account == "'PUBLIC'" else account
            yield f"the {kind} {shown}, which {reasons[account]}"
