"""The contexts in which random_sql.py runs its queries and writes. Each function returns a list of statements.

They use three more tables: `log` and `sums` take results, and a row in `probe` fires a trigger.
"""
TABLES = ["CREATE TABLE log (x DECIMAL(30,4), y DECIMAL(30,4))", "CREATE TABLE probe (n INT)",
          "CREATE TABLE sums (x DECIMAL(30,4) PRIMARY KEY, y DECIMAL(30,4))"]
SHOW_LOG = ["SELECT * FROM log ORDER BY x, y", "DELETE FROM log"]


def quoted(text):
    return "'" + text.replace("\\", "\\\\").replace("'", "''") + "'"


def source(r, t):
    return f"FROM {t.name}" + r.choice(["", f" WHERE {t.condition(r)}", f" WHERE {t.keys_condition(r)}"])


def aggregate(r, t):
    return r.choice(["count(*)", f"count({r.choice(t.readable).name})",
                     *(f"{function}({t.number(r)})" for function in ("sum", "min", "max"))])


def totals(r, t):
    return f"SELECT {aggregate(r, t)} x, {aggregate(r, t)} y {source(r, t)}"


def pairs(r, t, other):
    """A SELECT of the numbers x and y, in any order."""
    key = t.number(r)
    groups = f"SELECT {key} x, {aggregate(r, t)} y {source(r, t)} GROUP BY {key}"
    return r.choice([
        groups, groups + " HAVING count(*) > 1", totals(r, t), f"SELECT id x, {key} y {source(r, t)}",
        f"SELECT {t.name}.id x, o.{other.number(r)} y FROM {join(r, t, other)} WHERE {t.keys_condition(r)}"])


def join(r, t, other):
    kind = r.choice(["JOIN", "LEFT JOIN", "STRAIGHT_JOIN"])
    return f"{t.name} {kind} {other.name} o ON o.{r.choice(['id', other.number(r)])} = {t.name}.{t.number(r)}"


def subquery(r, t, other):
    key, mine, rest = t.number(r), f"o.{other.number(r)}", source(r, t)
    one = f"(SELECT {aggregate(r, t)} {rest})"
    many = r.choice([f"(SELECT {key} {rest})", f"(SELECT id {rest})", f"(SELECT {aggregate(r, t)} {rest} GROUP BY {key})", one])
    test = r.choice([f"{mine} {r.choice(['>', '<=', '<', '<>'])} {r.choice(['ALL', 'ALL', 'ANY'])} {many}",
                     f"{mine} {r.choice(['', 'NOT '])}IN {many}", f"EXISTS {many}", f"{mine} < {one}",
                     f"({mine}, 1) > ({totals(r, t)})", f"2 > (SELECT {aggregate(r, t)} FROM {t.name} WHERE {key} = {mine})"])
    return r.choice([f"SELECT id FROM {other.name} o WHERE {test} ORDER BY id",
                     f"SELECT id, {test} FROM {other.name} o ORDER BY id"])


def in_trigger(body):
    return [f"CREATE OR REPLACE TRIGGER fired AFTER INSERT ON probe FOR EACH ROW {body}", "INSERT INTO probe VALUES (1), (2)"]


def statement_context(r, statement):
    return r.choice([
        *[[statement]] * 8,
        [f"PREPARE s FROM {quoted(statement)}", "EXECUTE s", "EXECUTE s"],
        [f"FOR i IN 1..2 DO {statement}; END FOR"],
    ])


def write_context(r, statement):
    return r.choice([
        *[statement_context(r, statement)] * 40,
        in_trigger(statement),
        [f"CREATE OR REPLACE FUNCTION f() RETURNS INT BEGIN {statement}; RETURN row_count(); END", "SELECT f()"],
    ])


def query_context(r, t, other):
    q, second, one = pairs(r, t, other), pairs(r, other, t), f"(SELECT {aggregate(r, t)} {source(r, t)})"
    operator = r.choice(["UNION", "UNION", "UNION ALL", "EXCEPT", "INTERSECT"])
    if r.random() < 0.5:
        return statement_context(r, r.choice([
            f"{second} {operator} {q} ORDER BY x, y",
            f"({q} ORDER BY x, y LIMIT 2) {operator} ({q}) ORDER BY x, y",
            f"SELECT * FROM ({q}) d{r.choice(['', ' WHERE x > 3', ' WHERE y < 9'])} ORDER BY x, y",
            f"SELECT o.id, y FROM {other.name} o LEFT JOIN ({q}) d ON x = o.id ORDER BY 1, 2",
            f"WITH w AS ({q}) SELECT a.y, b.y FROM w a JOIN w b USING (x) ORDER BY 1, 2",
            *[subquery(r, t, other)] * 4]))
    if r.random() < 0.15:  # these end the transaction
        return r.choice([
            *[[f"CREATE OR REPLACE VIEW v AS {q}", "SELECT * FROM v WHERE x < 20 ORDER BY x, y"]] * 3,
            *[in_trigger(f"INSERT INTO log {q}") + SHOW_LOG] * 3,
            *[[f"CREATE OR REPLACE FUNCTION f() RETURNS DECIMAL(30,4) RETURN {one}", "SELECT f() FROM seq_1_to_2"]] * 3,
            [f"CREATE OR REPLACE TABLE copy {q}", "SELECT * FROM copy ORDER BY x, y"]])
    column = r.choice(t.readable)
    return r.choice([
        [f"FOR found IN ({q} ORDER BY x, y) DO SELECT found.x, found.y; END FOR"],
        [f"FOR found IN (SELECT x, {one} z FROM ({q}) d ORDER BY x) DO SELECT found.x, found.z; END FOR"],
        [f"IF {one} > 3 THEN SELECT 'more'; END IF"],
        [f"SET @x = {one}", "SELECT @x"],
        [f"{totals(r, t)} INTO @x, @y", "SELECT @x, @y"],
        # If MariaDB finds no MIN or MAX in an index, it leaves the count of the query before.
        ["SELECT 1"] * q.startswith(("SELECT min(", "SELECT max(")) +
        [f"{q.replace('SELECT', r.choice(['SELECT', 'SELECT SQL_CALC_FOUND_ROWS']))} ORDER BY x, y LIMIT 2",
         "SELECT found_rows()"],
        [f"PREPARE s FROM 'SELECT count(*), sum(id) FROM {t.name} WHERE {column.name} {r.choice('<=>')} ?'",
         f"EXECUTE s USING {column.value(r)}", f"EXECUTE s USING {column.value(r)}"],
        statement_context(r, f"{r.choice(['INSERT', 'REPLACE'])} INTO log {q}") + SHOW_LOG,
        [f"INSERT INTO log VALUES (1, {one}), (2, {one})"] + SHOW_LOG,
        [f"INSERT IGNORE INTO sums {q} ORDER BY x, y", "SELECT * FROM sums ORDER BY x", "DELETE FROM sums WHERE x % 2"],
    ])


def joined_change(r, t, other):
    """No row's fate depends on the order of the others: `mark` is in no key, and cascades reach no joined table."""
    where = r.choice([t.keys_condition(r), t.condition(r)])
    rows = f"{t.name} {r.choice(['', 'LEFT '])}JOIN {other.name} o ON o.id = {t.name}.{t.number(r)}"
    some = f"{where} AND {t.name}.id % 2 = {r.randint(0, 1)}"
    names = ", ".join(c.name for c in t.others)
    changes = [
        f"UPDATE {rows} SET {t.name}.mark = o.{other.number(r)} WHERE {where}",
        f"UPDATE {t.name} SET mark = {t.number(r)} WHERE {where}",
        f"UPDATE {t.name} SET mark = (SELECT count(*) FROM {other.name} o WHERE o.id > 3) WHERE {where}",
        f"DELETE {t.name} FROM {t.name} WHERE {some}",
        f"INSERT IGNORE INTO {t.name} (id, {names}) SELECT 22 - id, {names} FROM {t.name} WHERE {where} ORDER BY id"]
    if other is not t and other.parent is not t and t.parent is not other:
        changes += [f"UPDATE {rows} SET {t.name}.mark = {r.randint(1, 9)}, o.mark = o.id WHERE {where}",
                    f"DELETE {t.name}{r.choice(['', ', o'])} FROM {rows} WHERE {some}"]
    return r.choice(changes)
