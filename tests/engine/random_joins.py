#!/usr/bin/env python3
"""random_joins.py SEED COUNT: prints a file for compare_sql.py, with COUNT random statements around joins and subqueries.

Each draw is one line, and leaves the tables as it found them. To reduce a failure, keep its line and those above "-- draws".
No answer depends on the plan.
"""
import random
import sys

from random_batches import LEVELS, digest
from random_contexts import quoted
from random_queries import COLUMNS, TABLES, TEMPORARY_TABLES, Queries

LOCKS = ["", "", "", " FOR UPDATE", " FOR UPDATE", " LOCK IN SHARE MODE"]
RESULTS = ["CREATE TABLE log (x INT, y INT, place INT)", "CREATE TABLE sums (k INT PRIMARY KEY, total INT)",
           "CREATE TEMPORARY TABLE draft_sums LIKE sums", "CREATE SEQUENCE places"]


def tables(r):
    sizes = [r.randint(25, 45), r.choice([300, 600, 1200]), r.randint(8, 30), r.choice([90, 200, 400])]
    for name, size in zip(TABLES, sizes):
        keys = [r.choice(["PRIMARY KEY (id)"] * 4 + ["PRIMARY KEY (id, kind)", "UNIQUE (id)"]), "KEY (name)",
                r.choice(["KEY (ref)", "KEY (ref)", "KEY (ref, n)", "KEY (ref DESC)", "KEY (ref) COMMENT 'NDB_INDEX=GLOBAL'"]),
                r.choice(["UNIQUE (code)", "KEY (code)"])]
        yield (f"CREATE TABLE {name} (id INT NOT NULL, ref {r.choice(['INT', 'INT', 'BIGINT'])}, code INT, kind INT NOT NULL, "
               f"n INT, price DECIMAL(8,2), name VARCHAR(9), note {r.choice(['VARCHAR(40)', 'VARCHAR(40)', 'TEXT'])}, "
               f"mark INT, {', '.join(keys)})")
        yield (f"INSERT INTO {name} SELECT seq, nullif(crc32(seq) % {max(size // r.randint(3, 6), 20)}, 3), "
               f"if(seq % 11, seq * 2, NULL), seq % 4, nullif(crc32(seq + {r.randrange(99)}) % 50, 5), crc32(seq) % 900 / 100, "
               f"concat(elt(seq % 7, 'n', 'N', 'n', 'ñ', 'n', 'n'), seq DIV 2), repeat('x', seq % 30), 0 FROM seq_1_to_{size}")
    copy, local = TEMPORARY_TABLES
    yield f"CREATE TEMPORARY TABLE {copy} LIKE {TABLES[0]}; INSERT INTO {copy} SELECT * FROM {TABLES[0]}"
    yield (f"CREATE TEMPORARY TABLE {local} (PRIMARY KEY (id), KEY (ref)) ENGINE={r.choice(['InnoDB', 'Aria', 'MEMORY'])} "
           f"SELECT {COLUMNS.replace('note', 'left(note, 40) note')} FROM {TABLES[3]} WHERE id < 30")
    yield from RESULTS
    if r.random() < 0.8:
        yield f"ANALYZE TABLE {', '.join(TABLES)}"


def in_context(r, statement):
    """The second execution of a prepared statement starts from what the optimiser has left."""
    if r.random() < 0.1:
        return [f"PREPARE s FROM {quoted(statement)}", "EXECUTE s", "EXECUTE s"]
    return [statement]


def read(r, q):
    rows, names = q.rows()
    values = ", ".join(f"{name}.{column}" for name in names for column in ("id", r.choice(["n", "name", "note"])))
    return in_context(r, r.choice([
        digest(rows, values), digest(rows, values), f"SELECT count(*) FROM {rows}",
        digest(rows, f"{names[0]}.id, {q.scalar(names)}"),
        f"SELECT {values} FROM {rows} ORDER BY {q.order(names)} LIMIT {r.choice(['3', '20', '5, 5'])}",
        f"SELECT DISTINCT {q.number(names)} FROM {rows} ORDER BY 1",
        f"SELECT {r.choice(names)}.kind, count(*), sum({q.number(names)}) FROM {rows} GROUP BY 1 ORDER BY 1",
        f"{q.pairs()} {r.choice(['UNION', 'EXCEPT', 'INTERSECT'])} {q.pairs()} ORDER BY 1, 2 LIMIT 20",
    ]) + r.choice(LOCKS))


def arithmetic(r, q):
    form = r.choice(["round(300000 * {})", "{} / 7", "1.5 * {}", "concat({})", "{} + 0e0", "cast({} AS DECIMAL(30,12))",
                     "ifnull({}, 0.5) * 3", "floor({} * 3)", "json_array({})"])
    table, function = r.choice(TABLES), q.aggregate("t")
    rows = f"FROM {table} t WHERE {q.filter(['t'])}"
    around = form.format(f"(SELECT {function} {rows})")
    return r.choice([
        in_context(r, f"SELECT {around}"), [f"SET @x = {around}", "SELECT @x"], [f"SELECT {form.format(function)} {rows}"],
        [f"SELECT {function} {rows} INTO @x", "SELECT @x"],
        [f"SELECT {form.format('v')} FROM (SELECT {function} v {rows}) d"],
        [digest(f"{table} WHERE price {r.choice(['<', '>='])} 1.5 * (SELECT {function} {rows})", "id")]])


def numbering(r, q):
    """SQL leaves open when a number is drawn. MariaDB draws it after the sort if it can sort the first table alone.

    So the order of the tables is fixed, and each further one has a key that gives at most one row.
    """
    number = r.choice(["@place := @place + 1", "NEXTVAL(places)"])
    rows, names = f"{r.choice(TABLES)} t", ["t"]
    for name in ["u", "v", "w"][:r.randint(0, 3)]:
        rows += (f" {r.choice(['JOIN', 'LEFT JOIN'])} {r.choice(TABLES)} {name} FORCE INDEX (code) "
                 f"ON {name}.code = {q.key(names)}")
        names.append(name)
    query = (f"SELECT STRAIGHT_JOIN t.id, {names[-1]}.n, {number} FROM {rows} WHERE t.id < {r.randint(9, 40)} "
             f"ORDER BY {q.order(['t'])}")
    return ["SET @place = 0", *r.choice([[query + r.choice(LOCKS)], into_log(f"INSERT INTO log {query}")])]


def into_log(*statements):
    return [*statements, digest("log", "x, y, place"), "DELETE FROM log"]


def insert(r, q):
    query = q.pairs()
    if r.random() < 0.2:
        return [f"CREATE TEMPORARY TABLE kept {query}", digest("kept", "x, y"), "DROP TEMPORARY TABLE kept"]
    return into_log(*in_context(r, f"INSERT INTO log (x, y) {query}"))


def upsert(r, q):
    """A sum of positive numbers does not depend on their order, and each of them changes its row."""
    rows, names = q.rows(r.choice([1, 1, 2, 3]))
    table, key = r.choice(["sums"] * 4 + ["draft_sums"]), r.choice([f"{names[0]}.id", f"ifnull({q.key(names)}, 0)"])
    query = f"INTO {table} SELECT {key}, {r.choice([f'{names[0]}.id', f'1 + abs(ifnull({q.number(names)}, 0))'])} FROM {rows}"
    add = f"INSERT {query} ON DUPLICATE KEY UPDATE total = total + VALUES(total)"
    statement = r.choice([add, add, f"REPLACE {query} ORDER BY 1, 2", f"INSERT IGNORE {query} ORDER BY 1, 2",
                          f"INSERT IGNORE INTO {table} SELECT {key}, 1 FROM {rows}"])
    return [f"INSERT INTO {table} SELECT seq * 3, 0 FROM seq_1_to_6", *in_context(r, statement), digest(table, "k, total"),
            f"DELETE FROM {table}"]


def change(r, q):
    """Nothing reads `mark`. A DELETE and a change of keys read their own table only through a stored derived table."""
    table = r.choice(TABLES + TEMPORARY_TABLES[:1])
    others = Queries(r, without=table)
    found = f"(SELECT x FROM (SELECT DISTINCT x FROM ({q.pairs()}) p WHERE x IS NOT NULL) d)"
    where = f"WHERE {table}.id < 45 AND " + r.choice([others.subquery([table]), f"id {r.choice(['IN', 'NOT IN'])} {found}"])
    joined, condition, names = others.join(r.randint(2, 4), first=table)
    statement = r.choice([
        f"DELETE FROM {table} {where}", f"DELETE {names[0]} FROM {joined} WHERE {condition}",
        f"UPDATE {table} SET mark = {others.scalar([table])} {where}",
        f"UPDATE {table} SET {r.choice(['id = id + 5000', 'ref = ref + 1', 'code = -code'])}, mark = mark + 1 {where}",
        f"UPDATE {table} SET id = id + 5000, mark = mark + 1 WHERE mark < 3 AND n < 9",
        f"UPDATE {joined} SET {names[0]}.mark = {names[0]}.id WHERE {condition}"])
    after = read(r, q) if r.random() < 0.3 else []
    return [f"SET TRANSACTION ISOLATION LEVEL {r.choice(LEVELS)}", "BEGIN", *in_context(r, statement), *after,
            digest(table, COLUMNS), "ROLLBACK"]


def script(seed, count):
    r = random.Random(seed)
    yield from [f"--case seed {seed}", "--large"]
    yield from (statement + ";" for statement in tables(r))
    yield "-- draws"
    for _ in range(count):
        draw = r.choice([read] * 8 + [change] * 3 + [insert, upsert] * 2 + [arithmetic, numbering])
        line = "; ".join(draw(r, Queries(r))) + ";"
        if "EXECUTE" in line and ("GROUP BY ref" in line or "DISTINCT *" in line):
            yield "--error 0 1054"  # with any engine, the second execution can lose a column of a stored derived table
        yield line


if __name__ == "__main__":
    print(*script(int(sys.argv[1]), int(sys.argv[2])), sep="\n")
