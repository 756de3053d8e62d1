#!/usr/bin/env python3
"""random_batches.py SEED COUNT: as random_sql.py, but with tables and statements that are large enough for the shortcuts.

It draws look-ups ahead, copies of indexes, skips, top rows, expressions in the data nodes, and batches of writes.
"""
import random
import sys

import random_contexts as contexts

COLLATIONS = ["utf8mb4_general_ci", "latin1_swedish_ci", "utf8mb4_bin", "utf8mb4_unicode_ci", "binary"]
LEVELS = ["READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "REPEATABLE READ", "SERIALIZABLE"]
PIECES = ["a", "B", "ä", "ss", "ß", " ", "1", "%", "%", "%", "_", "\\\\%", "\\\\_"]
COLUMNS = {"owner": "id, code, boss, name", "item": "id, owner, kind, n, u, big, price, day, made, word",
           "part": "item, line, n", "tag": "id, name, n", "trail": "n"}
FILL = [
    "INSERT IGNORE INTO owner SELECT seq, nullif(seq * 2, 14), nullif(seq DIV 4, 0), concat('n', seq % 90) FROM seq_1_to_300",
    "INSERT IGNORE INTO item SELECT seq, nullif(seq * 7 % 250, 0), seq % 9 = 0, nullif(crc32(seq) % 400, 5) - 20.0, seq % 13, "
    "pow(-3, seq % 20), nullif(crc32(seq) % 9000, 77) / 100 - 9, '1969-11-20' + INTERVAL nullif(seq % 99, 4) DAY, "
    "'2020-12-01' + INTERVAL seq * 3607 SECOND, concat(elt(1 + seq % 8, 'a', 'Ab', 'ß', 'ä%', 'b_', 'ss ', ''), "
    "elt(1 + seq % 5, 'B', '', '1a', 'aab', 'Ä')) FROM seq_1_to_2600",
    "INSERT IGNORE INTO part SELECT id, seq, n FROM item, seq_1_to_3 WHERE id < 400 AND id % 4 >= seq"]


def tables(r):
    text = f"COLLATE `{r.choice(COLLATIONS)}`"
    yield f"CREATE TABLE owner (id INT PRIMARY KEY, code INT UNIQUE, boss INT, name VARCHAR(9) {text}, KEY (boss), KEY (name))"
    yield ("CREATE TABLE item (id INT PRIMARY KEY, owner INT, kind TINYINT, n SMALLINT, u TINYINT UNSIGNED NOT NULL DEFAULT 0, "
           f"big BIGINT, price DECIMAL({r.choice([6, 30])},2), day DATE, made DATETIME, "
           f"word {r.choice(['VARCHAR(12)', 'CHAR(12)', 'TEXT'])} {text}, KEY (owner, made{r.choice(['', ' DESC'])}), "
           "KEY (kind, u), KEY (made), FOREIGN KEY (owner) REFERENCES owner (id) "
           f"ON DELETE {r.choice(['CASCADE', 'CASCADE', 'SET NULL', 'RESTRICT'])} "
           f"ON UPDATE {r.choice(['CASCADE', 'CASCADE', 'SET NULL', 'RESTRICT'])})")
    yield ("CREATE TABLE part (item INT, line INT, n INT, PRIMARY KEY (item, line), FOREIGN KEY (item) REFERENCES item (id) "
           f"ON DELETE {r.choice(['CASCADE', 'CASCADE', 'RESTRICT'])} ON UPDATE CASCADE)")
    yield f"CREATE TABLE tag (id INT PRIMARY KEY, name VARCHAR(9) {text} UNIQUE, n INT)"
    yield from contexts.TABLES + FILL
    yield "CREATE TABLE trail (id INT PRIMARY KEY AUTO_INCREMENT, n INT)"
    if r.random() < 0.5:
        for table, event in r.sample([(t, e) for t in ("tag", "part", "item") for e in ("INSERT", "UPDATE", "DELETE")], 4):
            yield (f"CREATE TRIGGER {table}_{event} AFTER {event} ON {table} FOR EACH ROW "
                   f"INSERT INTO trail (n) VALUES ({'OLD' if event == 'DELETE' else 'NEW'}.n)")
    if r.random() < 0.3:  # the data nodes leave these to MariaDB
        yield "UPDATE item SET day = elt(1 + id % 2, '0000-00-00', '1970-01-00') WHERE id IN (70, 71)"


def digest(query, columns):
    return f"SELECT count(*), sum(crc32(concat_ws(',', {columns}))) FROM {query}"


def number(r, depth=0):
    if depth > 2 or r.random() < 0.3 * depth + 0.1:
        return r.choice(["i.n", "i.n", "i.price", "i.id", "i.kind", "year(i.day)", "month(i.made)", "day(i.day)",
                         "hour(i.made)", *(["3", "(-2)", "0.25", "100"] if depth else ["i.big", "i.u"])])
    a, b = number(r, depth + 1), number(r, depth + 1)
    return r.choice([
        lambda: f"({a} {r.choice('+-*')} {b})", lambda: f"({a} {r.choice('+-*')} {b})",
        lambda: f"(i.n {r.choice(['DIV', '%'])} {r.choice([7, -3, 50])})",
        lambda: f"{r.choice(['abs', '-'])}({a})", lambda: f"{r.choice(['ifnull', 'coalesce'])}({a}, {b})",
        lambda: f"if({condition(r, depth + 1)}, {a}, {b})", lambda: f"({condition(r, depth + 1)})",
        lambda: f"CASE WHEN {condition(r, 2)} THEN {a} WHEN {condition(r, 2)} THEN {b} {r.choice(['', 'ELSE 1.5'])} END"])()


def comparison(a, op, b):
    """With any engine, MariaDB's look-up in an index of integers takes 0.25 for 0, so the answer would depend on the plan."""
    return f"{a} + 0 {op} {b} + 0" if op in ("=", "<>") and {a, b} == {"0.25", "i.kind"} else f"{a} {op} {b}"


def condition(r, depth=0):
    if depth < 2 and r.random() < 0.25:
        return f"{r.choice(['', 'NOT '])}({condition(r, depth + 1)} {r.choice(['AND', 'OR'])} {condition(r, depth + 1)})"
    op, no = r.choice(["=", "<>", "<", "<=", ">", ">="]), r.choice(["", "", "NOT "])
    return r.choice([
        lambda: comparison(number(r, depth + 1), op, number(r, depth + 1)),
        lambda: f"{number(r, depth + 1)} {no}{r.choice(['BETWEEN 2 AND 30.5', 'IN (1, 12, -3)', 'IN (2, NULL)'])}",
        lambda: f"{number(r, depth + 1)} IS {no}NULL",
        lambda: f"i.word {no}LIKE '{''.join(r.choices(PIECES, k=r.randint(1, 4)))}'",
        lambda: f"i.word {op} '{r.choice(['ab', 'ss', 'A '])}'",
        lambda: f"i.day {op} '{r.choice(['1969-12-31', '1970-01-01 12:00:00'])}'",
        lambda: f"{r.choice(['i.made', 'date(i.made)'])} {op} DATE '2021-01-01' + INTERVAL {r.randint(-9, 9)} DAY",
        lambda: f"i.made {no}BETWEEN '2020-12-31' AND '2021-01-0{r.randint(1, 9)} 12:00'"])()


def span(r, column, top=300):
    first = r.randint(1, top)
    return r.choice([f"{column} BETWEEN {first} AND {first + r.randint(3, 60)}",
                     f"{column} IN {tuple(r.sample(range(top), 25))}"])


def computed(r):
    where, down = r.choice(["", f" WHERE {condition(r)}"]), r.choice(["", " DESC"])
    key = r.choice(["year(made), month(made)", "date(made), kind", "n DIV 50, kind", "price > 30, month(day)", "kind, u"])
    sums = ", ".join(f"{r.choice(['sum', 'avg', 'min', 'max', 'count'])}({number(r)})" for _ in range(2))
    top = r.choice([f"{number(r)} + i.n", "n", "price", "big", "day", "word"])
    return r.choice([
        digest(f"item i WHERE {condition(r)}", "id"), f"SELECT count(*), {sums} FROM item i{where}",
        f"SELECT {key}, {sums} FROM item i{where} GROUP BY 1, 2{r.choice(['', ' HAVING count(*) > 20'])} ORDER BY 1{down}, 2",
        f"SELECT id, word FROM item i{where} ORDER BY {top}{down}, id LIMIT {r.randint(0, 3)}, {r.randint(1, 9)}",
        f"SELECT sum({r.choice(['big * big * id', 'u - 1', 'id DIV kind', 'big * big * price', 'u DIV -20'])}) FROM item",
        r.choice([f"SELECT DISTINCT {r.choice(['kind', 'u'])} FROM item i{where} ORDER BY 1{down}",
                  "SELECT count(DISTINCT kind) FROM item",
                  f"SELECT kind, min(u), max(u) FROM item WHERE u {r.choice('<=>')} 5 GROUP BY kind"])])


def joined(r):
    join, lock = r.choice(["JOIN", "LEFT JOIN", "STRAIGHT_JOIN"]), r.choice(["", "", "", " FOR UPDATE", " LOCK IN SHARE MODE"])
    on = r.choice(["o.id = i.owner", "o.code = i.n", "o.boss = i.n", "o.id = i.n + 1", "o.name = concat('N', i.n)"])
    some = r.choice([span(r, "o.id"), "o.id % 3 = 0"])
    return r.choice([
        digest(f"item i {join} owner o ON {on} WHERE {condition(r)} AND i.id < 900", "i.id, o.id, o.name") + lock,
        digest(f"owner o {join} item i ON i.owner = o.id {join} part p ON p.item = i.id WHERE {some}", "o.id, i.n, p.n") + lock,
        f"SELECT i.id, word, o.name FROM item i {join} owner o ON o.id = i.owner "
        f"ORDER BY {r.choice(['', 'i.price, '])}i.id{r.choice(['', ' DESC'])} LIMIT {r.choice([3, 40])}{lock}",
        digest(f"owner o WHERE {r.choice(['', 'NOT '])}EXISTS (SELECT 1 FROM item i WHERE i.owner = o.id AND i.n > o.code)",
               "id"),
        digest(f"owner o WHERE {some}", "id, (SELECT made FROM item WHERE owner = o.id ORDER BY made DESC LIMIT 1)"),
        digest(f"owner o WHERE {span(r, 'id')}", "id, (SELECT sum(item) FROM part WHERE n = o.id)"),
        digest(f"owner o WHERE {span(r, 'id')}", "id, (SELECT count(*) FROM owner b WHERE b.name = o.name)"),
        digest(f"item i WHERE id < 500 AND n {r.choice(['', 'NOT '])}IN (SELECT code FROM owner WHERE boss > i.u)", "id"),
        digest(f"item WHERE {span(r, 'owner')} AND made {r.choice('<>')} '2021-01-20'", "id, word") + lock,
        digest(f"owner WHERE boss = {r.randint(1, 70)} OR code = {r.randint(1, 99)}", "id, name") + lock,
        f"SELECT * FROM owner WHERE code = {r.randint(1, 99)}",
        "WITH RECURSIVE t AS (SELECT id FROM owner WHERE id = 2 UNION SELECT o.id FROM owner o JOIN t ON o.boss = t.id) "
        + digest("t", "id")])


def upsert(r):
    table, row, update = r.choice([
        ("tag", lambda: f"{r.randint(1, 60)}, '{r.choice('tT')}{r.randint(1, 60)}', {r.randint(1, 9)}",
         r.choice(["tag.n = tag.n + VALUES(n)", "tag.name = VALUES(name)", "tag.id = tag.id + 1"])),
        ("owner", lambda: f"{r.randint(230, 330)}, {r.choice(['NULL', r.randint(500, 700)])}, 3, 'new'", "boss = boss + 1"),
        ("part", lambda: f"{r.randint(0, 40)}, 1 + {r.randint(0, 3)}, {r.randint(1, 9)}", "n = VALUES(n)")])
    rows = "VALUES " + ", ".join(f"({row()})" for _ in range(r.choice([1, 3, 30])))
    if table == "tag" and r.random() < 0.4:
        rows = r.choice([f"SELECT id, name, code FROM owner WHERE {span(r, 'id', 99)} ORDER BY id",
                         f"SELECT seq * {r.randint(1, 9)} % 70, concat('t', seq), 1 FROM seq_1_to_50 WHERE seq % 4 > 0",
                         "SELECT boss, name, 1 FROM owner WHERE boss > 0 UNION SELECT 7, 't7', 2 ORDER BY 1, 2 LIMIT 3, 30",
                         f"SELECT u, NULL, count(*) FROM item i WHERE {span(r, 'i.id')} GROUP BY u ORDER BY u"])
    return r.choice([f"{r.choice(['INSERT', 'REPLACE', 'REPLACE'])} INTO {table} {rows}", f"INSERT IGNORE INTO {table} {rows}",
                     f"INSERT {r.choice(['', '', 'IGNORE '])}INTO {table} {rows} ON DUPLICATE KEY UPDATE {update}"])


def change(r):
    order = f"ORDER BY id{r.choice(['', ' DESC'])}{r.choice(['', ' LIMIT 20'])}"
    direct = r.choice(["n = n + 1", "n = n * 300", "u = u - 5", "price = price * 2 - n, word = 'x'", "price = price * 1.015",
                       "n = 4, big = n", "big = big * big * big * big DIV 7 % 999", "u = nullif(n, n)", "n = n + 0, u = u"])
    return r.choice([
        f"UPDATE item SET {direct} WHERE id = {r.randint(1, 99)}", f"UPDATE item SET {direct} WHERE id = {r.randint(1, 99)}",
        f"UPDATE item SET {r.choice(['price = price + 1', 'owner = owner + 55', 'kind = 1 - kind'])} "
        f"WHERE {span(r, 'id')} {order}",
        f"UPDATE owner SET code = code {r.choice('+-^')} {r.choice([1, 2, 2])} WHERE {span(r, 'id')} {order}",
        f"UPDATE owner SET id = -id WHERE {span(r, 'abs(id)')} AND id % 2 {order}",
        f"UPDATE item SET id = {r.choice(['-id', 'id + 1', 'id - 1'])} WHERE {span(r, 'abs(id)')} {order}",
        f"UPDATE tag SET id = id {r.choice('+-')} 1 {order}",
        f"UPDATE owner o JOIN item i ON i.owner = o.id SET i.n = o.code WHERE {span(r, r.choice(['o.id', 'i.id']))}",
        f"UPDATE item i JOIN owner o ON o.code = i.n SET i.owner = o.id + 20 WHERE {span(r, 'i.id')}",
        f"UPDATE owner o SET boss = (SELECT count(*) FROM item WHERE owner = o.id) WHERE {span(r, 'id')}",
        f"DELETE FROM {r.choice(['item', 'item', 'owner'])} WHERE {span(r, 'id')} AND id % 4 = {r.randint(0, 3)} {order}",
        f"DELETE FROM item WHERE {span(r, 'id')} AND NOT EXISTS (SELECT 1 FROM part WHERE part.item = item.id - 1) ORDER BY id",
        f"DELETE p FROM item i JOIN part p ON p.item = i.id WHERE {span(r, 'i.owner')}"])


def script(seed, count):
    r = random.Random(seed)
    yield from tables(r)
    for _ in range(count):
        draw = r.random()
        if draw < 0.1:
            yield r.choice(["BEGIN", "BEGIN", "COMMIT", "COMMIT", "ROLLBACK", "SAVEPOINT a", "ROLLBACK TO a",
                            f"SET SESSION TRANSACTION ISOLATION LEVEL {r.choice(LEVELS)}"])
        elif draw < 0.5:
            yield from contexts.write_context(r, r.choice([change, change, upsert])(r))
            yield "SELECT row_count()"
            if r.random() < 0.5:
                yield from (digest(*table) for table in COLUMNS.items())
        else:
            yield from contexts.statement_context(r, r.choice([computed, joined])(r))
    yield "COMMIT"
    yield from (digest(*table) for table in COLUMNS.items())


if __name__ == "__main__":
    for statement in script(int(sys.argv[1]), int(sys.argv[2])):
        print(statement + "//")
