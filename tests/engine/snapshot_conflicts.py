#!/usr/bin/env python3
"""snapshot_conflicts.py SOCKET SOCKET DATABASE [--all]: compares innodb_snapshot_isolation on InnoDB and on NDB.

Transactions take their snapshots, another session commits a change, and then each transaction runs one statement. The
errors, the rows, and whether the transaction stays open must agree. For NDB, the change comes from the second server.

No change touches the row behind a range, or a row that only a covering index reads: InnoDB's locks differ there.
"""
import sys

from sql_session import Session

TABLES = {
    "other": ("k INT PRIMARY KEY", "VALUES (10), (20), (30), (35)"),
    "t": ("k INT PRIMARY KEY, v INT, u INT, n INT, body LONGTEXT, KEY (v), UNIQUE (u)",
          "SELECT 10 * seq, 10 * seq, 10 * seq, seq, '' FROM seq_1_to_9"),
    "child": ("k INT PRIMARY KEY, p INT, n INT, FOREIGN KEY (p) REFERENCES t (k) ON DELETE CASCADE ON UPDATE CASCADE",
              "VALUES (1, 70, 0), (2, 80, 0)"),
    "pairs": ("a INT, b INT, n INT, PRIMARY KEY (a, b)", "VALUES (10, 1, 0), (20, 1, 0), (30, 1, 0), (30, 2, 0), (40, 1, 0)"),
    "heap": ("n INT", "VALUES (1), (2), (3)"),
}
CHANGES = [
    ["DO 0"],
    ["UPDATE t SET n = 0 WHERE k = 30", "UPDATE pairs SET n = 1 WHERE b = 2", "UPDATE heap SET n = 0 WHERE n = 2"],
    ["DELETE FROM t WHERE k = 30", "DELETE FROM pairs WHERE b = 2", "DELETE FROM heap WHERE n = 2"],
    ["INSERT INTO t VALUES (35, 35, 35, 0, '')", "INSERT INTO pairs VALUES (30, 3, 0)", "INSERT INTO heap VALUES (4)"],
    ["UPDATE t SET v = 300, u = 300 WHERE k = 30"],
    ["UPDATE t SET k = 35 WHERE k = 30"],
    ["UPDATE t SET body = repeat('x', 50000) WHERE k = 30"],
    ["UPDATE t SET n = n WHERE k = 30", "UPDATE child SET n = 1 WHERE k = 1"],
    ["INSERT INTO child VALUES (3, 70, 0)"],
    ["UPDATE t SET n = 0 WHERE k = 70"],
]
SEARCHES = [("PRIMARY", where) for where in (
    "k = 20", "k = 30", "k = 35", "k = 70", "k IN (10, 20, 30)", "k IN (10, 35, 40)", "k BETWEEN 20 AND 40",
    "k BETWEEN 20 AND 40 AND n = 2", "k > 75", "n = 1", "k > 0 ORDER BY k LIMIT 2", "k > 0 ORDER BY k LIMIT 4",
    "k > 0 ORDER BY k DESC LIMIT 2", "k > 0 AND n % 10 = 2 ORDER BY k LIMIT 1")]
SEARCHES += [("u", "u = 30"), ("u", "u = 35"), ("u", "u IN (10, 20, 30)"), ("v", "v = 30"), ("v", "v IN (10, 30, 35)"),
             ("v", "v BETWEEN 20 AND 40"), ("v", "v BETWEEN 20 AND 40 AND n = 2")]
STATEMENTS = [form.format(f"t FORCE INDEX ({index})", where) for index, where in SEARCHES for form in (
    "SELECT k, n FROM {} WHERE {} FOR UPDATE", "UPDATE {} SET n = n + 100 WHERE {}")]
STATEMENTS += [form.format(f"t (k, u) VALUES {rows}") for rows in (
    "(30, 1)", "(35, 1)", "(1, 30)", "(1, 35)", "(30, 10)", "(1, 1), (2, 2), (30, 3), (4, 4)", "(1, 1), (2, 2), (35, 3), (4, 4)"
) for form in ("INSERT INTO {}", "INSERT IGNORE INTO {}", "REPLACE INTO {}", "INSERT INTO {} ON DUPLICATE KEY UPDATE n = 99")]
STATEMENTS += [form.format(key) for key in (30, 35, 70) for form in (
    "DELETE FROM t WHERE k = {}", "UPDATE t SET v = 1 WHERE k = {}", "UPDATE t SET k = {} WHERE k = 10",
    "UPDATE t SET k = 1 WHERE k = {}", "SELECT n FROM t WHERE k = {} LOCK IN SHARE MODE", "SELECT n FROM t WHERE k = {}",
    "INSERT INTO child VALUES (9, {}, 0)", "INSERT IGNORE INTO child VALUES (7, 10, 0), (8, 20, 0), (9, {}, 0)",
    "UPDATE child SET p = {} WHERE k = 2")]
STATEMENTS += [
    "UPDATE child SET n = 5 WHERE k = 1", "DELETE FROM t WHERE k BETWEEN 20 AND 40", "UPDATE IGNORE t SET n = 50",
    "UPDATE heap SET n = 9 WHERE n = 1", "INSERT INTO heap VALUES (2)", "INSERT INTO heap SELECT n FROM t",
    "SELECT k, n FROM t ORDER BY k LIMIT 2 FOR UPDATE SKIP LOCKED", "SELECT sum(n) FROM t FOR UPDATE SKIP LOCKED",
    "SELECT sum(n) FROM other STRAIGHT_JOIN t FORCE INDEX (PRIMARY) USING (k) FOR UPDATE",
    "SELECT k, n FROM other STRAIGHT_JOIN t FORCE INDEX (PRIMARY) USING (k) LIMIT 2 FOR UPDATE",
    "SELECT count(*) FROM other STRAIGHT_JOIN pairs FORCE INDEX (PRIMARY) ON a = k WHERE n = 7 FOR UPDATE",
    "UPDATE other STRAIGHT_JOIN t FORCE INDEX (v) ON t.v = other.k SET n = 50",
    "DELETE FROM t WHERE k = 20; INSERT INTO t (k) VALUES (20); UPDATE t SET n = 1 WHERE k BETWEEN 15 AND 40",
    "SELECT n FROM t WHERE k = 30; UPDATE t SET n = 50 WHERE k = 30",
    "SET @n = (SELECT n FROM t WHERE k = 30)", "CREATE OR REPLACE TEMPORARY TABLE work ENGINE=MEMORY SELECT n FROM t",
]
# The isolation level, further settings, and the transaction's first statement.
MODES = [
    ("REPEATABLE READ", "ndb_shortcuts = ON", "SELECT * FROM other"),
    ("REPEATABLE READ", "ndb_shortcuts = OFF", "SELECT * FROM other"),
    ("REPEATABLE READ", "ndb_shortcuts = ON", "START TRANSACTION WITH CONSISTENT SNAPSHOT"),
    ("REPEATABLE READ", "ndb_shortcuts = ON", "SELECT * FROM anchor LOCK IN SHARE MODE"),
    ("REPEATABLE READ", "innodb_snapshot_isolation = OFF", "SELECT * FROM other"),
    ("SERIALIZABLE", "ndb_shortcuts = ON", "SELECT * FROM anchor"),
    ("READ COMMITTED", "ndb_shortcuts = ON", "SELECT * FROM other"),
]
SESSIONS = 55


def outcome_of(session, statements):
    for statement in statements.split("; "):
        answer = session.ask(statement)
        if answer.error:
            break
    is_open = session.run("SELECT @@in_transaction")
    session.run("ROLLBACK")
    return answer.error, answer.message if answer.error == 1020 else "", sorted(answer.rows), answer.affected, is_open


def outcomes(engine, sessions, writer, modes):
    writer.run(f"DROP TABLE IF EXISTS anchor, {', '.join(reversed(TABLES))}")
    writer.run(f"CREATE TABLE anchor (k INT PRIMARY KEY) ENGINE={engine}")
    for name, (columns, _) in TABLES.items():
        writer.run(f"CREATE TABLE {name} ({columns}) ENGINE={engine}")
    found = {}
    for mode in modes:
        level, settings, opening = mode
        for session in sessions:
            session.run(f"SET SESSION TRANSACTION ISOLATION LEVEL {level}")
            session.run(f"SET innodb_snapshot_isolation = ON, {settings}")
        for change, first in ((c, first) for c in CHANGES for first in range(0, len(STATEMENTS), SESSIONS)):
            for name, (_, rows) in TABLES.items():
                writer.run(f"DELETE FROM {name}")
                writer.run(f"INSERT INTO {name} {rows}")
            for session in sessions:
                session.run("BEGIN")
                session.run(opening)
            for statement in change:
                writer.run(statement)
            for session, statement in zip(sessions, STATEMENTS[first:]):
                found[mode, change[0], statement] = outcome_of(session, statement)
            for session in sessions:
                session.run("ROLLBACK")
    writer.run(f"DROP TABLE anchor, {', '.join(reversed(TABLES))}")
    return found


def main(first, second, database, *options):
    modes = MODES if "--all" in options else MODES[:1]
    sessions = [Session(first, database) for _ in range(SESSIONS)]
    expected = outcomes("InnoDB", sessions, Session(first, database), modes)
    got = outcomes("NDBCLUSTER", sessions, Session(second, database), modes)
    different = [case for case in expected if expected[case] != got[case]]
    for case in different:
        print(f"{case}\n  InnoDB: {expected[case]}\n  NDB:    {got[case]}")
    conflicts = sum(outcome[0] == 1020 for outcome in expected.values())
    print(f"{len(expected)} cases, {conflicts} conflicts, {len(different)} differences")
    return 1 if different or not conflicts else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
