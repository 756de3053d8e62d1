#!/usr/bin/env python3
"""aggregates.py sqlite|mariadb rows|queries SEED COUNT: prints a table with COUNT random rows, or random aggregates of it.

Each query orders its result completely, so it must give the same output with and without ndb_aggregate_pushdown.
"""
import random
import sys

dialect, part, seed, count = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
random.seed(seed)
pick, between = random.choice, random.randint


def chance(p):
    return random.random() < p


COLUMNS = {  # name: (type, values)
    "k": ("INT NOT NULL", lambda: between(-3, 9)),
    "n": ("INT", lambda: pick([between(-5, 5), between(-2**31, 2**31 - 1)])),
    "y": ("TINYINT UNSIGNED", lambda: pick([0, 1, 128, 255])),
    "m": ("MEDIUMINT", lambda: pick([-2**23, -1, 7, 2**23 - 1])),
    "big": ("BIGINT", lambda: pick([-2**52, 3, 2**52 + 1])),
    "u": ("BIGINT UNSIGNED", lambda: pick([0, 5, 2**63, 2**64 - 1])),
    "d": ("DECIMAL(10,2)", lambda: pick([f"{between(-999, 999) / 100:.2f}", "99999999.99", "-99999999.99"])),
    "w": ("DECIMAL(40,10)", lambda: pick(["-0.0000000001", "1.5", "9" * 30 + ".9", "-" + "8" * 29])),
    "f": ("FLOAT", lambda: pick([-1.5, 0, 0.25, 1024])),
    "r": ("DOUBLE", lambda: between(-8, 8) / 4),
    "s": ("VARCHAR(9) COLLATE utf8mb4_general_ci", lambda: pick(["''", "'a'", "'B'", "'c'", "'Ärger'", "'az'"])),
    "ci": ("VARCHAR(9) COLLATE utf8mb4_general_ci", lambda: pick(["'Tea'", "'milk'", "'Zest'"])),
    "h": ("CHAR(3)", lambda: pick(["''", "'x'", "'xy'", "'!'"])),
    "b": ("VARBINARY(4)", lambda: pick(["x''", "x'61'", "x'6120'", "x'7a'"])),
    "e": ("ENUM('z','a','m')", lambda: pick(["'z'", "'a'", "'m'"])),
    "day": ("DATE", lambda: f"'{pick([1969, 2026])}-0{between(1, 2)}-0{between(1, 3)}'"),
    "t": ("TIME(2)", lambda: f"'{pick(['', '-'])}{between(0, 3)}0:00:01.{pick(['00', '25'])}'"),
    "at": ("DATETIME(3)", lambda: f"'{pick([1900, 2026])}-05-01 10:00:0{between(0, 2)}.125'"),
    "ts": ("TIMESTAMP NULL", lambda: f"'2026-05-01 10:00:0{between(0, 2)}'"),
    "late": ("SMALLINT DEFAULT 7", lambda: between(-2, 8)),
}
NUMBERS = ["k", "n", "y", "m", "big", "u", "d", "d", "w", "late", "r"]


def value(column):
    return "NULL" if column != "k" and chance(0.15) else str(COLUMNS[column][1]())


def rows():
    def insert(ids, columns):
        for at in range(0, len(ids), 200):
            values = (f"({i}, {', '.join(map(value, columns))})" for i in ids[at:at + 200])
            yield f"INSERT INTO a (id, {', '.join(columns)}) VALUES {', '.join(values)}"

    first = list(COLUMNS)[:-1]
    yield (f"CREATE TABLE a (id INT PRIMARY KEY, {', '.join(f'{c} {COLUMNS[c][0]}' for c in first)}, "
           "INDEX (k, d DESC), INDEX (s), INDEX (f), INDEX (day))")
    yield from insert(range(count // 2), first)
    yield f"ALTER TABLE a ADD late {COLUMNS['late'][0]}"
    yield from insert(range(count // 2, count), list(COLUMNS))


def condition(depth=0):
    if depth < 2 and chance(0.35):
        return f"{pick(['', '', '', 'NOT '])}({condition(depth + 1)} {pick(['AND', 'AND', 'OR'])} {condition(depth + 1)})"
    column = pick([*COLUMNS, "k", "k", "d", "s", "n"])
    a, b, op = COLUMNS[column][1](), COLUMNS[column][1](), pick(["=", "<>", "<", "<=", ">", ">="])
    return pick([f"{column} {op} {a}", f"{a} {op} x.{column}", f"{column} {pick(['', 'NOT '])}BETWEEN {a} AND {b}",
                 f"{column} {pick(['', 'NOT '])}IN ({a}, {b})", f"{column} IS {pick(['', 'NOT '])}NULL",
                 f"k {op} {pick(['2.5', '1 + 2', '-1', '99999999999', 'abs(-4)', repr('3')])}"])


def aggregate():
    column, number = pick(list(COLUMNS)), pick(NUMBERS)
    mean = "n" if number == "big" and dialect == "sqlite" else number  # SQLite would round it by the order of the rows
    return pick(["count(*)", f"count({column})", f"sum({number})", f"avg({mean})", f"min({column})", f"max(x.{column})"])


def calculation():
    number = pick(["k", "n", "d", "late"])
    return pick([f"avg({number}) * 1000", f"sum({number}) / count(*)", f"max({number}) - min({number})", "count(*) + 1",
                 f"coalesce(sum({number}), 0)", f"round(avg({number}), 1)", f"count(DISTINCT {pick(['y', 's'])})"])


def query():
    keys = random.sample(list(COLUMNS), pick([0, 0, 1, 1, 1, 2, 3]))
    if chance(0.1):
        keys = [pick(["k % 3", "length(s)", "abs(m)"])]
    shown = [k for k in keys if chance(0.8)] + ["k * 2"] * ("k" in keys)
    items = shown + [pick([aggregate, aggregate, calculation])() for _ in range(between(0 if shown else 1, 4))]
    text = f"SELECT {', '.join(f'{item} AS c{i}' for i, item in enumerate(items))} FROM a x"
    text += f" WHERE {condition()}" * chance(0.6) + f" GROUP BY {', '.join(keys)}" * bool(keys)
    if keys or len(items) > len(shown):
        text += f" HAVING {pick(['count(*)', 'sum(d)', 'avg(k)', 'max(y) + 1'])} > {between(-1, 4)}" * chance(0.3)
    if keys and (dialect == "sqlite" or chance(0.7)):
        first = [pick([f"c{random.randrange(len(items))}", "count(*)", "sum(d) + 1"])] * chance(0.5)
        text += " ORDER BY " + ", ".join(term + pick(["", " DESC"]) for term in first + keys)
    text += f" LIMIT {between(1, 5)} OFFSET {between(0, 2)}" * chance(0.3)
    return pick([text] * 6 + [f"SELECT count(*), count(c0), max(c0) FROM ({text}) q",
                              f"SELECT id, (SELECT {aggregate()} FROM a x WHERE {condition()}) AS v "
                              "FROM a WHERE id < 2 ORDER BY id",
                              f"SELECT c0 FROM ({text}) q WHERE c0 IS NULL UNION ALL SELECT max(n) FROM a WHERE k > 99"])


for statement in rows() if part == "rows" else (query() for _ in range(count)):
    print(statement + ";")
