"""Runs random statements on tables of the cluster, through the extension, and on local SQLite tables. Both must give the
same rows, and refuse the same statements. Meanwhile the cluster's tables are altered in ways that change no answer.

With --mixed, conditions of every kind compare values of all types under all collations. The local tables then have no
index, so that SQLite tests each row."""
import argparse
import json
import os
import random
import sqlite3

TABLES = {
    "dp": "id INT PRIMARY KEY, a INT, b VARCHAR(9), c INT UNIQUE, d TEXT, CHECK (a <> 13)",
    "dc": "id INT PRIMARY KEY, a INT REFERENCES dp ON DELETE CASCADE ON UPDATE CASCADE, b VARCHAR(9), "
          "c INT REFERENCES dp (c) ON DELETE SET NULL ON UPDATE SET NULL, d TEXT",
    "dg": "id INT PRIMARY KEY, a INT REFERENCES dc, b VARCHAR(9) NOT NULL, c INT REFERENCES dg ON DELETE SET NULL, d TEXT",
}
pick, chance = random.choice, lambda p: random.random() < p


def value(column):
    if column != "id" and chance(0.25):
        return "NULL"
    if column == "d" and chance(0.1):
        return f"printf('%.*c', {pick([29900, 29990, 70000])}, '{pick('ab')}')"
    return repr("".join(random.choices("ab", k=random.randrange(3)))) if column in "bd" else str(random.randrange(-3, 40))


def condition(depth=0):
    column = pick(["id", *"abcd"])
    if depth < 2 and chance(0.35):
        return f"{pick(['', '', 'NOT'])} ({condition(depth + 1)} {pick(['AND', 'AND', 'OR'])} {condition(depth + 1)})"
    test = pick(["= {}", "= {}", "< {}", "<= {}", "> {}", ">= {}", "<> {}", "IS {}", "IS NOT {}", "BETWEEN {} AND {}", "IN ({}, {})"])
    return f"x.{column} " + test.format(value(column), value(column))


def write():
    table, column = pick(list(TABLES)), pick(["id", *"abcd"])
    other = pick(list(TABLES))
    total = f"(SELECT {pick(['count(*)', 'sum(id) % 40', 'max(a)'])} FROM {other} x WHERE {pick(['1', condition()])})"
    if chance(0.6):
        row = [total if c == "a" and chance(0.3) else value(c) for c in ["id", *"abcd"]]
        return f"INSERT {pick(['', '', '', 'OR REPLACE' * (table == 'dp')])} INTO {table} VALUES ({', '.join(row)})"
    one = f"{pick(['id', 'c'] if table == 'dp' else ['id'])} = {value('id')}"
    if other != table and chance(0.2):
        return f"UPDATE {table} SET d = {total} WHERE id {pick(['IN', 'NOT IN'])} (SELECT a FROM {other} x WHERE {condition()})"
    if chance(0.25):
        return f"DELETE FROM {table} AS x WHERE {condition() if table != 'dg' and chance(0.1) else one}"
    return f"UPDATE {table} AS x SET {column} = {value(column)} WHERE {condition() if column in 'bd' else one}"


def query():
    table, column, order = pick(list(TABLES)), pick(["id", *"abc"]), pick(["", "DESC"])
    rows = f"FROM {table} x WHERE {condition()}"
    return pick([
        f"SELECT * {rows} ORDER BY id",
        f"SELECT {column} {rows} ORDER BY {column} {order} LIMIT {random.randrange(6)} OFFSET {random.randrange(3)}",
        f"SELECT {pick(['min', 'max', 'count'])}({column}) {rows}",
        f"SELECT {column}, count(*), sum(length(d)) {rows} GROUP BY 1 ORDER BY 1",
        f"SELECT x.id, y.id FROM {table} x {pick(['', 'LEFT'])} JOIN dp y ON x.a = y.{pick(['id', 'a', 'c'])} WHERE {condition()} ORDER BY 1, 2",
        f"SELECT x.id, y.id FROM {table} x {pick(['LEFT', 'RIGHT', 'FULL'])} JOIN dp y ON x.a = y.id AND {condition()} ORDER BY 1, 2",
    ])


def run(db, statement):
    try:
        cursor = db.execute(statement)
        return cursor.fetchall(), cursor.rowcount
    except sqlite3.IntegrityError:
        db.rollback()
        return "refused"


# The same columns, reached by primary keys, by unique indexes, by ordered ones, and by none.
COLUMNS = "id INT, s VARCHAR(8), h CHAR(8), t TEXT, n INT, r DOUBLE, b VARBINARY(8), w DATETIME"
PATHS = {
    "m0": "PRIMARY KEY (id)",
    "m1": "PRIMARY KEY (s), UNIQUE (id), UNIQUE (h), UNIQUE (n), UNIQUE (b), UNIQUE (w)",
    "m2": "PRIMARY KEY (id), INDEX (s, n), INDEX (h DESC, s), INDEX (n, s), INDEX (r), INDEX (b), INDEX (w)",
    "m3": "PRIMARY KEY (s, h), UNIQUE (n, s)",
}
TEXTS = ["'1'", "'01'", "'1.0'", "' 1'", "'2'", "'10'", "'1.5'", "'-1'", "''", "'!'", "'1x'", "'a'", "'A'", "'ab'", "'Ab'", "'b'"]
PADDED = ["'a '", "'1 '", "' '"]
TIMES = ["'2026-01-15 10:15:00'", "'2026-01-15 00:00:00'", "'2025-12-31 23:59:59'"]
WHOLE, REAL, BLOBS = ["-1", "0", "1", "2", "10"], ["0.0", "1.0", "1.5", "-1.0", "1e18"], ["x''", "x'31'", "x'61'", "x'6100'"]
ANY = TEXTS * 2 + PADDED + TIMES + WHOLE * 2 + REAL + BLOBS + ["NULL", "'2026-01-15'", "'2026-01-15T10:15:00'", "'far too long'", "-0.0"]
OTHER = "CREATE TEMP TABLE o (k INTEGER PRIMARY KEY, i INT, x TEXT, c TEXT COLLATE NOCASE, p TEXT COLLATE RTRIM, a, d STRING)"
VIEW = "CREATE TEMP VIEW v AS SELECT k, i + 0 AS i, x COLLATE NOCASE AS x, c, p, CAST(a AS TEXT) AS a, d FROM o"


def collated(operand):
    return f"{operand} COLLATE {pick(['NOCASE', 'NOCASE', 'RTRIM', 'BINARY', 'by_length'])}" if chance(0.15) else operand


def other_table():
    """A table for a join or a subquery, and its columns."""
    if chance(0.3):
        return pick(list(PATHS)), ["id", *"sshtnrbw"]
    return pick("oov"), list("kixxcpad")


def mixed_condition(joined, depth=0):
    def column():
        return "x." + pick(["id", *"sssshhtnrbw"])

    def operand():
        if joined and chance(0.6):
            return collated("y." + pick(joined))
        return collated(pick(["{}", "{}", "{}", "(SELECT {})", "CAST({} AS TEXT)", "CAST({} AS INT)", ":p"]).format(pick(ANY)))

    def compared(left, op):
        return f"{left} {op} {operand()}" if chance(0.7) else f"{operand()} {op} {left}"

    def subquery(columns):
        table, names = other_table()
        where = pick(["", "", "", f" WHERE z.{names[0]} % 2", f" WHERE z.{names[0]} > y.{joined[0]}" if joined else ""])
        return f"(SELECT {', '.join(collated('z.' + pick(names)) for _ in range(columns))} FROM {table} z{where})"

    if depth < 2 and chance(0.3):
        return f"({mixed_condition(joined, depth + 1)} {pick(['AND', 'AND', 'OR'])} {mixed_condition(joined, depth + 1)})"
    x, pair, order = collated(column()), f"({collated(column())}, {column()})", pick(["<", "<=", ">", ">="])
    return pick([
        lambda: compared(x, "="),
        lambda: compared(x, order),
        lambda: compared(x, pick(["IS", "IS NOT", "<>"])),
        lambda: f"{x} BETWEEN {operand()} AND {operand()}",
        lambda: f"{x} IN ({', '.join(operand() for _ in range(random.randrange(1, 6)))})",
        lambda: f"{x} {pick(['IN', 'IN', 'IN', 'NOT IN'])} {subquery(1)}",
        lambda: f"x.s IN ({operand()}, {operand()}, {operand()}) AND x.{pick('hn')} IN {subquery(1)}",
        lambda: "(" + " OR ".join(compared(x, "=") for _ in range(random.randrange(2, 5))) + ")",
        lambda: f"{pair} {pick(['=', 'IS', order])} ({pick(['', 'SELECT '])}{operand()}, {operand()})",
        lambda: f"{pair} IN {subquery(2)}",
        lambda: f"{pair} IN (VALUES ({operand()}, {operand()}), ({operand()}, {operand()}))",
        lambda: f"{x} {pick(['LIKE', 'GLOB'])} '{pick(['a', 'A', '1', '0', '2026-'])}{pick(['%', '*', '_', ''])}'",
    ])()


def mixed_statement():
    table, (other, names) = pick(list(PATHS)), other_table()
    join = pick(["JOIN", "CROSS JOIN", "CROSS JOIN", "LEFT JOIN", "RIGHT JOIN"])
    order = ", ".join(f"x.{c} {pick(['', '', 'DESC'])}" for c in pick(["s", "sn", "hs", "n", "ns"]))
    return pick([
        lambda: f"SELECT x.id AS e FROM {table} x WHERE {mixed_condition([])}",
        lambda: f"SELECT x.id AS e FROM {table} x WHERE {mixed_condition([])}",
        lambda: f"SELECT quote(x.id) || ' ' || quote(y.{names[0]}) AS e FROM {other} y {join} {table} x ON {mixed_condition(names)}",
        lambda: f"SELECT quote(x.id) || ' ' || quote(y.{names[0]}) AS e FROM {other} y {join} {table} x ON {mixed_condition(names)}",
        lambda: f"SELECT y.{names[0]} || quote((SELECT {order.split()[0]} FROM m2 x WHERE {mixed_condition(names)} "
                f"ORDER BY {order} LIMIT 1)) AS e FROM {other} y",
        lambda: f"SELECT count(*) || ' ' || quote(sum(x.n)) || ' ' || quote(max(x.{pick('shnrb')})) AS e "
                f"FROM {table} x WHERE {mixed_condition([])} {pick(['', 'GROUP BY x.' + pick('shnrb')])}",
        lambda: f"{pick(['DELETE FROM {} AS x', 'UPDATE {} AS x SET t = h']).format(table)} WHERE {mixed_condition([])}",
    ])()


def fill_mixed(local, cluster):
    def values(choices, unique, nulls=True):
        rest = ["NULL"] * 20 if unique else choices * 20 + ["NULL"] * 20 * nulls
        return random.sample(choices + random.sample(rest, 19 - len(choices)), 19)

    for name, paths in PATHS.items():
        unique = name == "m1"
        texts = random.sample(TEXTS + PADDED, 19) if name in ("m1", "m3") else random.choices(TEXTS[:4] + TEXTS[-5:] + PADDED, k=19)
        rows = zip(map(str, range(-1, 18)), texts, values(TEXTS, unique, name != "m3"), values(TEXTS, False),
                   *(values(choices, unique) for choices in (WHOLE, REAL, BLOBS, TIMES)))
        insert = f"INSERT INTO {name} VALUES " + ", ".join(f"({', '.join(row)})" for row in rows)
        local.executescript(f"CREATE TABLE {name} ({COLUMNS.replace('DATETIME', 'TEXT COLLATE ndb_exact')}); {insert}")
        cluster.execute("SELECT ndb_sql(?)", (f"CREATE TABLE {name} ({COLUMNS}, {paths}); {insert}",))
    rows = ", ".join(f"({k}, {', '.join(pick(ANY) for _ in range(6))})" for k in range(8))
    script = f"PRAGMA automatic_index = off; {OTHER}; {VIEW}; INSERT INTO o VALUES {rows}"
    cluster.execute("SELECT ndb_sql(?)", (script,))
    for db in local, cluster:
        db.executescript(script)
        db.create_collation("by_length", lambda a, b: len(a) - len(b))


def compare_mixed(local, cluster, statements):
    def answer(db):
        # On its own tables, SQLite does not sort by a column that equals a value, although '1' and '01' both equal 1.
        cursor = db.execute(statement.replace("ORDER BY ", "ORDER BY +") if db is local else statement, parameters)
        return sorted(cursor.fetchall()), cursor.rowcount

    fill_mixed(local, cluster)
    refused = 0
    for n in range(statements):
        statement, parameters = mixed_statement(), {"p": pick([1, 1.5, "1", "01", "a", "A", "a ", b"a", None])}
        reads = statement.startswith("SELECT")
        for db in (local, cluster) if not reads and not local.in_transaction else ():
            db.execute("BEGIN")
        ends = local.in_transaction and chance(0.6)
        try:
            expected = answer(local)
            # ndb_sql() lacks the program's parameters and collations, and has its own rules for times.
            if not local.in_transaction and not any(word in statement for word in (":p", "by_length", ".w")):
                for pushdown in (0, 1) if "count(*)" in statement else (1,):
                    script = f"SET ndb_aggregate_pushdown = {pushdown}; SELECT json_group_array(e) FROM ({statement})"
                    found = cluster.execute("SELECT ndb_sql(?)", (script,)).fetchone()[0]
                    assert sorted((e,) for e in json.loads(found)) == expected[0], f"ndb_sql(): {found:.500} instead of {str(expected):.500}"
            found = answer(cluster)
            assert found == expected, f"{str(found):.500} instead of {str(expected):.500}"
        except (AssertionError, sqlite3.Error) as e:
            if "a row value before IN" not in str(e) or ") IN (" not in statement:
                raise SystemExit(f"statement {n}: {statement} with {parameters}: {e}") from None
            refused, ends = refused + 1, True
        for db in (local, cluster) if ends else ():
            db.rollback()
    return refused


def compare_changes(local, cluster, statements):
    local.execute("PRAGMA foreign_keys = on")
    for name, columns in TABLES.items():
        local.execute(f"CREATE TABLE {name} ({columns})")
        cluster.execute("SELECT ndb_sql(?)", (f"CREATE TABLE {name} ({columns}, INDEX i (b))",))
    refused = 0
    for n in range(statements):
        if not local.in_transaction and chance(0.003):
            index = ", ".join(c + pick(["", " DESC"]) for c in random.sample(["id", *"abc"], 2))
            change = pick([f"DROP INDEX i, ADD INDEX i ({index})", f"MODIFY a {pick(['INT', 'BIGINT'])}", f"FULLY_REPLICATED={pick('01')}"])
            cluster.execute("SELECT ndb_sql(?)", (f"ALTER TABLE {pick(list(TABLES))} {change}",))
        statement = pick([write] if n // 100 % 2 else [write, query])() if chance(0.95) else pick(["COMMIT", "ROLLBACK"]) if local.in_transaction else "BEGIN"
        try:
            expected, found = run(local, statement), run(cluster, statement)
            assert found == expected, f"{str(found):.500} instead of {str(expected):.500}"
        except (AssertionError, sqlite3.Error) as e:
            raise SystemExit(f"statement {n}: {statement}: {e}") from None
        refused += found == "refused"
    return refused


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--statements", type=int, default=100000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--mixed", action="store_true")
    options = parser.parse_args()
    random.seed(options.seed)
    local, cluster = (sqlite3.connect(":memory:", isolation_level=None) for _ in range(2))
    for db in local, cluster:
        db.enable_load_extension(True)
        db.load_extension(os.environ["NDB_BIN"] + "/ndb_sqlite")
    cluster.execute("SELECT ndb_connect()")
    refused = (compare_mixed if options.mixed else compare_changes)(local, cluster, options.statements)
    print(f"{options.statements} statements agree; {refused} were refused")


main()
