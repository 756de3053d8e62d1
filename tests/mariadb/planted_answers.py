"""planted_answers.py SOCKET: the rules of scripts/suites must excuse each harmless answer below, and no wrong one.

A server with InnoDB gives the true answers. In a planted answer, semicolons separate the rows and blanks the values.
"""
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from suites.servers import Answer, Row, Session
from suites.verdicts import why_open, why_stored_open

TABLES = """USE test;
CREATE TABLE t (id INT PRIMARY KEY, k INT, s CHAR(3), b CHAR(3) BINARY, d DOUBLE, KEY (d)) CHARSET latin1;
INSERT INTO t VALUES (1, 10, 'ash', 'ash', 0.1), (2, 10, 'Ash', 'Ash', 0.2),
  (3, 20, 'elm', 'elm', 0.3), (4, 30, 'oak', 'oak', 1);
CREATE TABLE n (id INT AUTO_INCREMENT PRIMARY KEY, k INT) AUTO_INCREMENT = 7"""

# A query, its harmless answers, and wrong ones.
QUERIES = [
    # Order and LIMIT.
    ("SELECT id FROM t", ["4;3;2;1"], ["1;2;3", "1;2;3;3", "1;2;3;5"]),
    ("SELECT id FROM t ORDER BY k", ["2;1;3;4"], ["1;2;4;3"]),
    ("(SELECT id FROM t ORDER BY k + 1 DESC)", ["4;3;2;1"], ["1;2;3;4"]),
    ("SELECT k, s FROM t WHERE k = 10 ORDER BY k, id", [], ["10 Ash;10 ash"]),
    ("SELECT id AS k FROM t ORDER BY k LIMIT 2", [], ["2;1"]),
    ("SELECT s FROM t WHERE k = 10 ORDER BY s", ["Ash;ash"], ["ash;ash"]),
    ("SELECT b FROM t WHERE k = 10 ORDER BY b", [], ["ash;Ash"]),
    ("SELECT id FROM t ORDER BY k LIMIT 1", ["1", "2"], ["3"]),
    ("SELECT id FROM t ORDER BY k LIMIT 1, 2", ["1;3", "2;3"], ["1;2", "2;4"]),
    ("SELECT id FROM t ORDER BY k FETCH FIRST 1 ROW ONLY", ["2"], ["4"]),
    ("SELECT id FROM t WHERE k < 30 LIMIT 2", ["3;1"], ["1;1", "1;4", "1"]),
    ("SELECT id, k FROM t UNION SELECT 5, 10 ORDER BY 2 LIMIT 1", ["5 10"], ["3 20"]),
    ("SELECT k FROM t GROUP BY k", [], ["30;20;10"]),
    ("SELECT k FROM t GROUP BY k ORDER BY NULL", ["30;20;10"], ["10;10;20"]),
    ("BEGIN NOT ATOMIC SELECT id FROM t; SELECT 5; END", ["4;3;2;1;5"], ["5;1;2;3;4"]),
    ("BEGIN NOT ATOMIC SELECT id FROM t ORDER BY id; END", [], ["4;3;2;1"]),
    # Members of groups.
    ("SELECT id, COUNT(*) FROM t GROUP BY k", ["2 2;3 1;4 1"], ["1 3;3 1;4 1", "3 2;3 1;4 1", "1 2;4 1;3 1"]),
    ("SELECT id, SUM(k) FROM t WHERE id < 4", ["3 40"], ["4 40", "1 41"]),
    ("SELECT s FROM t GROUP BY s", ["Ash;elm;oak"], ["ASH;elm;oak"]),
    ("SELECT DISTINCT s FROM t", ["oak;elm;Ash"], ["ash;Elm;oak", "ash;Ash;elm"]),
    ("SELECT DISTINCT b FROM t", [], ["ash;ash;elm;oak"]),
    ("SELECT MIN(b) FROM t", [], ["ash"]),
    # Concatenations and sums.
    ("SELECT GROUP_CONCAT(k), SUM(k) FROM t", ["30,10,20,10 70"], ["11,00,20,30 70", "10,10,20,30 07"]),
    ("SELECT GROUP_CONCAT(ABS(id) ORDER BY id) FROM t", [], ["2,1,3,4"]),
    ("SELECT JSON_ARRAYAGG(id) AS a FROM t", ["[4,3,2,1]"], ["[1,2,3,3]"]),
    ("SELECT SUM(d) FROM t WHERE id < 4", ["0.6", "0.6000000000000001"], ["0.600000001"]),
    ("SELECT AVG(id * 1.0000000000) FROM t", [], ["2.50000000000001"]),
    # Values of one server.
    ("SELECT id, UUID() FROM t WHERE id < 3", ["1 x;2 y"], ["1 x", "1 x;3 y"]),
    ("SELECT id FROM t WHERE RAND() < 2", [], ["1;2;3"]),
    ("SELECT id FROM t ORDER BY RAND() LIMIT 1", ["1", "4"], ["5"]),
    ("SELECT id FROM t WHERE id > @@auto_increment_offset", [], ["2;3"]),
    ("SELECT @@port, @@autocommit, 'uuid()'", ["7 1 uuid()"], ["7 0 uuid()", "7 1 x"]),
    # Descriptions.
    ("EXPLAIN SELECT id FROM t", [""], []),
    ("DESCRIBE t", [], [""]),
    ("SELECT id AS engine, k AS select_type FROM t", [], ["1 10"]),
    ("SHOW STATUS LIKE 'Handler_write'", ["Handler_write 0"], []),
    ("SHOW TABLES", [], ["t"]),
    ("SHOW DATABASES LIKE '%n%'", ["information_schema;main;ndbinfo"], ["main;ndbinfo"]),
    ("SELECT COUNT(*) FROM information_schema.innodb_sys_tables", ["0"], []),
    ("SELECT COUNT(*) FROM information_schema.engines, t", [], ["0"]),
    ("SELECT id FROM t WHERE EXISTS (SELECT 1 FROM information_schema.engines)", [], ["1"]),
    ("SELECT table_name, table_rows FROM information_schema.tables WHERE table_name = 't'", ["t 9"], ["", "u 4"]),
    ("CHECK TABLE t", ["test.t check note none"], ["test.t check error Corrupt"]),
    ("CHECKSUM TABLE t", [], ["test.t 1"]),
]

# A statement after which a description is shown, that description, and a harmless and a wrong replacement in it.
DESCRIPTIONS = [
    ("DO 0", "SHOW CREATE TABLE n", (b"=7", b"=33"), (b"NOT NULL", b"NULL")),
    ("DO 0", "SHOW CREATE TABLE n", (b"=7", b"=7 DATA DIRECTORY='/a'"), (b"=7", b"=7 COMMENT='/a'")),
    ("DO 0", "BEGIN NOT ATOMIC SHOW TABLE STATUS; END", (b"Dynamic", b"Fixed"), (b"latin1", b"latin2")),
    ("INSERT IGNORE INTO n VALUES (1, 1e20)", "SHOW WARNINGS", (b"row 1", b"row 2"), (b"'k'", b"'id'")),
]

# A write to the empty table n, harmless rows, and wrong ones.
WRITES = [
    ("INSERT INTO n (k) SELECT k FROM t WHERE id > 2", ["1 30;2 20"], ["1 20;2 20", "1 20;1 30", "1 20"]),
    ("INSERT INTO n (k) SELECT k FROM t WHERE id > 2 ORDER BY k", [], ["1 30;2 20"]),
    ("INSERT INTO n SELECT id, k FROM t WHERE id > 2", [], ["3 30;4 20"]),
    ("INSERT INTO n VALUES (1, CONNECTION_ID())", ["1 0"], ["2 0", ""]),
    ("INSERT INTO n SET id = 1, k = @@autocommit", [], ["1 0", ""]),
    ("INSERT INTO n SELECT 1, COUNT(*) FROM information_schema.engines", ["1 0"], []),
]
Verdict = tuple[str, list[Row], bool, str | None]  # the statement, the planted rows, whether they are harmless, the excuse


def planted(true: Answer, harmless: list[str], wrong: list[str]) -> Iterator[tuple[Answer, bool]]:
    assert not true.error, true.message
    for text in harmless + wrong:
        yield replace(true, rows=[tuple(row.encode().split()) for row in text.split(";") if row]), text in harmless


def verdicts(session: Session) -> Iterator[Verdict]:
    for sql, harmless, wrong in QUERIES:
        true = session.ask(sql)
        for answer, is_harmless in planted(true, harmless, wrong):
            yield sql, answer.rows, is_harmless, why_open(sql, true, answer, session.ask)
    for before, sql, *replacements in DESCRIPTIONS:
        session.ask(before)
        true = session.ask(sql)
        for (old, new), is_harmless in zip(replacements, (True, False)):
            rows = [tuple(value and value.replace(old, new) for value in row) for row in true.rows]
            assert rows != true.rows
            yield sql, rows, is_harmless, why_open(sql, true, replace(true, rows=rows), session.ask)
    definition = (session.ask("SHOW CREATE TABLE n").rows[0][1] or b"").decode()
    for sql, harmless, wrong in WRITES:
        true = session.ask(f"TRUNCATE n; {sql}; SELECT * FROM n")
        for answer, is_harmless in planted(true, harmless, wrong):
            yield sql, answer.rows, is_harmless, why_stored_open([sql], definition, true, answer)


def main() -> int:
    session = Session(sys.argv[1], "root", "InnoDB", Path(sys.argv[1]).parent)
    session.ask(TABLES)
    judged = list(verdicts(session))
    mistakes = [f"{sql}: {rows}: {excuse}" for sql, rows, harmless, excuse in judged if harmless != bool(excuse)]
    print(*mistakes, f"{len(judged)} answers, {len(mistakes)} misjudged", sep="\n")
    return 1 if mistakes else 0


if __name__ == "__main__":
    sys.exit(main())
