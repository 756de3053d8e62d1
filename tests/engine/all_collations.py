"""all_collations.py SOCKET DATABASE STEP: under every STEP-th collation of the server, an index finds the rows that a scan
finds, and a unique key accepts one row for each different value."""
import sys

from sql_session import Session

TEXTS = ["", " ", "a", "A", "a ", "a\t", " a", "a\u00a0", "á", "a\u0301", "ä", "ae", "aa", "å", "ß", "ss", "s",
         "ch", "Ch", "c", "č", "ll", "i", "I", "ı", "İ", "v", "w", "y", "ü", "е", "ё", "Е", "か", "カ", "が", "中",
         "เก", "ก่", "😀", "😁", "a-b", "a b", "a  b", "ab"]
TOGETHER = 30  # columns of one table


def wrong_among(session: Session, collations: list[str]) -> list[str]:
    columns = ", ".join(f"`{c}` VARCHAR(9) COLLATE `{c}`, KEY (`{c}`), u_{c} VARCHAR(9) COLLATE `{c}` UNIQUE"
                        for c in collations)
    session.run(f"CREATE OR REPLACE TABLE t (id INT PRIMARY KEY, {columns}) ENGINE=NDB")
    rows = (f"({n}" + f", '{text}', NULL" * len(collations) + ")" for n, text in enumerate(TEXTS))
    session.run(f"INSERT IGNORE INTO t VALUES {', '.join(rows)}")
    wrong = []
    for c in collations:
        pairs = f"SELECT a.id, b.id FROM t a STRAIGHT_JOIN t b {{}} INDEX (`{c}`) ON {{}} ORDER BY 1, 2"
        equal = session.run(pairs.format("IGNORE", f"strcmp(a.`{c}`, b.`{c}`) = 0"))
        found = session.run(pairs.format("FORCE", f"a.`{c}` = b.`{c}`"))
        session.run(f"UPDATE IGNORE t SET u_{c} = `{c}` ORDER BY id")
        refused = {row[0] for row in session.run(f"SELECT id FROM t WHERE u_{c} IS NULL")}
        if found != equal or refused != {b for a, b in equal if int(a) < int(b)}:
            wrong.append(f"{c}: {[(TEXTS[int(a)], TEXTS[int(b)]) for a, b in set(equal) ^ set(found)][:6]}")
    return wrong


def main(socket: str, database: str, step: str) -> None:
    session = Session(socket, database)
    listed = session.run("SELECT full_collation_name FROM information_schema.collation_character_set_applicability ORDER BY 1")
    names = [row[0].decode() for row in listed][::int(step)]
    wrong = [line for at in range(0, len(names), TOGETHER) for line in wrong_among(session, names[at:at + TOGETHER])]
    print(len(names), "collations")
    sys.exit("\n".join(wrong) or None)


if __name__ == "__main__":
    main(*sys.argv[1:])
