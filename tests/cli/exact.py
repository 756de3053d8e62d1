#!/usr/bin/env python3
"""Random rows and statements on the types that SQLite lacks, calculated by ndb-sql and by Python's decimal.

exact.py [SEED] [STATEMENTS]: makes table `x`, runs everything in one ndb-sql, and prints each statement whose answer
differs. Exit status: 0 all agree, 1 some do not.
"""
import decimal
import functools
import json
import random
import subprocess
import sys
from decimal import Decimal as D

decimal.setcontext(decimal.Context(prec=500, rounding=decimal.ROUND_HALF_UP))
LIMIT = 81  # digits on either side of the point
COLUMNS = {  # name: (declaration, kind, digits)
    "u": ("BIGINT UNSIGNED", "whole", 0),
    "d": ("DECIMAL(30,5)", "decimal", 5),
    "e": ("DECIMAL(9,2)", "decimal", 2),
    "i": ("INT", "integer", 0),
    "h": ("TIME(2)", "time", 2),
    "w": ("DATETIME(3)", "datetime", 3),
}


class TooLong(Exception):
    pass


def digits(x):  # behind the point, without zeros at the end
    return max(0, -x.normalize().as_tuple().exponent)


def checked(x):
    if digits(x) > LIMIT or abs(x) >= D(10) ** LIMIT:
        raise TooLong
    return x


def rounded(x, n):
    return x.quantize(D(1).scaleb(-n)) if digits(x) > n else x


def truncated(x):
    return x.to_integral_value(rounding=decimal.ROUND_DOWN)


class Expression:
    """SQL, its kind and digits as documented, and what it gives for a row."""

    def __init__(self, sql, kind, digits_, value):
        self.sql, self.kind, self.digits, self.value = sql, kind, digits_, value


def strict(f):
    return lambda *values: None if any(v is None for v in values) else f(*values)


def operation(op, a, b):
    whole = a.kind in ("whole", "integer") and b.kind in ("whole", "integer")
    shown = {"+": max, "-": max, "%": max, "*": int.__add__, "/": lambda x, _: x + 4}[op](a.digits, b.digits)

    @strict
    def calculate(x, y):
        if op in "/%" and y == 0:
            return None
        if op == "/":
            q = (x / y).quantize(D(1).scaleb(-LIMIT), rounding=decimal.ROUND_DOWN)
            return truncated(checked(q)) if whole else rounded(checked(q), max(shown, digits(x) + 4))
        if op == "%":
            return x - y * truncated(checked(x / y if digits(x / y) < LIMIT else truncated(x / y)))
        return checked(x + y if op == "+" else x - y if op == "-" else x * y)

    return Expression(f"({a.sql} {op} {b.sql})", "whole" if whole else "decimal", 0 if whole else shown,
                      lambda r: calculate(a.value(r), b.value(r)))


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)

    def literal(self, depth=1):
        r = self.random
        if depth and r.random() < 0.2:
            a, b, op = self.literal(0), self.literal(0), r.choice("+-*")
            x, y = a.value({}), b.value({})
            v = x + y if op == "+" else x - y if op == "-" else x * y
            shown = a.digits + b.digits if op == "*" else max(a.digits, b.digits)
            return Expression(f"({a.sql} {op} {b.sql})", "decimal" if shown else "integer", shown, lambda _: v)
        text = r.choice([str(r.randint(0, 9)), str(r.randint(0, 10 ** 20)), f"{r.randint(0, 999)}.{r.randint(0, 99):02}",
                         f"{r.randint(0, 10 ** 18)}.{r.randint(0, 99999):05}"])
        return Expression(text, "decimal" if "." in text else "integer", len(text.partition(".")[2]), lambda _: D(text))

    def column(self, *kinds):
        name = self.random.choice([n for n, c in COLUMNS.items() if c[1] in kinds])
        return Expression(name, COLUMNS[name][1], COLUMNS[name][2], lambda r: r[name])

    def number(self, depth):
        """An exact one."""
        r = self.random
        if depth == 0 or r.random() < 0.25:
            return self.column("whole", "decimal")
        a = self.number(depth - 1)
        what = r.randrange(9)
        if what < 4:
            b = r.choice([self.literal, lambda: self.column("integer"), lambda: self.number(depth - 1)])()
            return operation(r.choice("+-*/%" if depth == 1 else "+-+-*/"), *r.sample([a, b], 2))
        if what == 4:
            return Expression(f"abs({a.sql})", a.kind, a.digits, lambda row: strict(abs)(a.value(row)))
        if what == 5:
            n = r.randint(0, 3)
            return Expression(f"round({a.sql}, {n})", "decimal", n, lambda row: strict(lambda x: rounded(x, n))(a.value(row)))
        if what == 6:
            return Expression(f"(- {a.sql})", a.kind, a.digits, lambda row: strict(lambda x: -x)(a.value(row)))
        b = r.choice([self.literal, lambda: self.number(depth - 1)])()
        kind = "whole" if a.kind == "whole" and b.kind in ("whole", "integer") else "decimal"
        if what == 7:
            first = lambda row: a.value(row) if a.value(row) is not None else b.value(row)
            return Expression(f"coalesce({a.sql}, {b.sql})", kind, max(a.digits, b.digits), first)
        p = self.predicate(0)
        return Expression(f"CASE WHEN {p.sql} THEN {a.sql} ELSE {b.sql} END", kind, max(a.digits, b.digits),
                          lambda row: a.value(row) if p.value(row) else b.value(row))

    def moment(self):
        """A TIME or a DATETIME, and a text that is one."""
        r = self.random
        a = self.column("time", "datetime")
        if a.kind == "time":
            seconds = D(r.randint(-3020399, 3020399))
            return a, Expression(f"'{clock(seconds)}'", a.kind, 0, lambda _: seconds)
        seconds = D(r.randint(0, 4 * 10 ** 9))
        return a, Expression(f"'{calendar(seconds)}'", a.kind, 0, lambda _: seconds)

    def predicate(self, depth):
        r = self.random
        if depth > 0 and r.random() < 0.4:
            a, b = self.predicate(depth - 1), self.predicate(depth - 1)
            if r.random() < 0.3:
                return Expression(f"NOT ({a.sql})", "", 0, lambda row: strict(lambda x: not x)(a.value(row)))
            if r.random() < 0.5:
                return Expression(f"({a.sql} AND {b.sql})", "", 0, lambda row: both(a.value(row), b.value(row)))
            return Expression(f"({a.sql} OR {b.sql})", "", 0, lambda row: either(a.value(row), b.value(row)))
        if r.random() < 0.25:
            a, b = self.moment()
        else:
            a = self.number(depth)
            b = r.choice([self.literal, lambda: self.column("integer", "whole", "decimal")])()
        what = r.randrange(8)
        if what == 0:
            return Expression(f"{a.sql} IS NOT NULL", "", 0, lambda row: a.value(row) is not None)
        if what == 1:
            low, high = strict(lambda x, y: x >= y), strict(lambda x, y: x <= y)
            return Expression(f"{a.sql} BETWEEN {b.sql} AND {b.sql}", "", 0,
                              lambda row: both(low(a.value(row), b.value(row)), high(a.value(row), b.value(row))))
        if what == 2:
            return Expression(f"{a.sql} IN ({b.sql}, {a.sql})", "", 0,
                              lambda row: either(*[strict(D.__eq__)(a.value(row), x.value(row)) for x in (a, b)]))
        op, f = r.choice([("=", D.__eq__), ("<>", D.__ne__), ("<", D.__lt__), ("<=", D.__le__), (">", D.__gt__), (">=", D.__ge__)])
        return Expression(f"{a.sql} {op} {b.sql}", "", 0, lambda row: strict(f)(a.value(row), b.value(row)))

    def row(self, n):
        r = self.random
        near = D(r.randint(-20, 20))

        def some(x):
            return None if r.random() < 0.1 else x
        return {"id": n, "u": some(r.choice([abs(near), D(r.randint(0, 2 ** 64 - 1)), D(2 ** 63) + abs(near)])),
                "d": some(r.choice([near, near / 10, D(r.randint(-10 ** 30, 10 ** 30)).scaleb(-5)])),
                "e": some(r.choice([near, D(r.randint(-10 ** 9 + 1, 10 ** 9 - 1)).scaleb(-2)])), "i": some(near),
                "h": some(D(r.randint(-302039999, 302039999)).scaleb(-2)),
                "w": some(D(r.randint(0, 4 * 10 ** 12)).scaleb(-3))}


def both(a, b):
    return False if a is False or b is False else None if a is None or b is None else True


def either(a, b):
    return True if a or b else None if a is None or b is None else False


def clock(seconds, digits_=0):
    x = abs(seconds)
    whole = int(x)
    text = f"{whole // 3600:02}:{whole // 60 % 60:02}:{whole % 60:02}"
    if digits_:
        text += f"{x % 1:.{digits_}f}"[1:]
    return ("-" if seconds < 0 else "") + text


def calendar(seconds, digits_=0):
    days, rest = divmod(seconds, 86400)
    import datetime
    return f"{datetime.date(1970, 1, 1) + datetime.timedelta(int(days))} {clock(rest, digits_)}"


def written(x, kind):
    if x is None:
        return "NULL"
    return str(x) if kind == "integer" else f"'{printed(x, kind, 0 if kind == 'whole' else 3)}'"


def printed(x, kind, digits_):
    """The text of a value, as ndb-sql has to give it."""
    if x is None:
        return None
    if kind == "time":
        return clock(x, digits_)
    if kind == "datetime":
        return calendar(x, digits_)
    x = x if x != 0 else abs(x)
    return f"{x:.{max(digits_, digits(x))}f}"


def order(x):
    return (x is not None, x if x is not None else 0)


def select(g, rows):
    e = [g.number(2), g.number(3), g.moment()[0]]
    p = g.predicate(2)
    found = [[x.value(r) for x in e] + [D(r["id"])] for r in rows if p.value(r)]
    found.sort(key=lambda v: (order(v[0]), order(v[2]), v[3]))
    return (f"SELECT {e[0].sql} AS a, {e[1].sql}, {e[2].sql} AS c, id FROM x WHERE {p.sql} ORDER BY a, c, id",
            [[printed(v, x.kind, x.digits) for v, x in zip(f, e)] + [str(f[3])] for f in found])


def group(g, rows):
    key, x, t, p = g.number(1), g.number(2), g.column("time"), g.predicate(1)
    if g.random.random() < 0.5:  # the data nodes aggregate only columns
        key, x = g.column("whole", "decimal"), g.column("whole", "decimal")
    groups = {}
    for r in rows:
        if p.value(r):
            groups.setdefault(key.value(r), []).append(r)
    answer = []
    for k in sorted(groups, key=order):
        values = [v for v in map(x.value, groups[k]) if v is not None]
        times = [v for v in map(t.value, groups[k]) if v is not None]
        total = checked(sum(values)) if values else None
        mean = rounded(total / len(values), max(x.digits + 4, digits(total) + 4)) if values else None
        decimal_ = lambda v: printed(v, "decimal", x.digits)
        answer.append([printed(k, key.kind, key.digits), decimal_(total), printed(mean, "decimal", x.digits + 4),
                       decimal_(min(values, default=None)), decimal_(max(values, default=None)), str(len(set(values))),
                       printed(max(times, default=None), "time", 2), printed(sum(times) if times else None, "time", 2)])
    return (f"SELECT {key.sql} AS k, sum({x.sql}), avg({x.sql}), min({x.sql}), max({x.sql}), count(DISTINCT {x.sql}), "
            f"max({t.sql}), sum({t.sql}) FROM x WHERE {p.sql} GROUP BY {key.sql} ORDER BY k", answer)


def distinct(g, rows):
    a, b = g.number(1), g.column("whole", "decimal")
    values = sorted({a.value(r) for r in rows} | {b.value(r) for r in rows}, key=order)
    shown = max(a.digits, b.digits)
    return (f"SELECT {a.sql} AS v FROM x UNION SELECT {b.sql} FROM x ORDER BY v", [[printed(v, "decimal", shown)] for v in values])


def join(g, rows):
    a, b = (g.random.choice("udei") for _ in range(2))
    p = g.predicate(1)
    pairs = sorted([D(r["id"]), D(s["id"])] for r in rows if p.value(r) for s in rows if r[a] is not None and r[a] == s[b])
    return (f"SELECT x.id AS a, y.id AS b FROM (SELECT * FROM x WHERE {p.sql}) AS x JOIN x AS y ON x.{a} = y.{b} ORDER BY a, b",
            [[str(v) for v in pair] for pair in pairs])


def update(g, rows):
    name = g.random.choice("ude")
    _, kind, shown = COLUMNS[name]
    e, p = g.number(2), g.predicate(1)
    most = {"u": D(2 ** 64 - 1), "d": D(10) ** 25 - D("0.00001"), "e": D(10) ** 7 - D("0.01")}[name]
    changes = [(r, e.value(r)) for r in rows if p.value(r)]
    for i, (r, v) in enumerate(changes):
        if v is not None and kind == "whole" and digits(v) > 0:
            raise TooLong  # refused: no whole number
        changes[i] = (r, rounded(v, shown) if v is not None else None)
        if v is not None and (abs(changes[i][1]) > most or (kind == "whole" and v < 0)):
            raise TooLong
    for r, v in changes:
        r[name] = v
    return f"UPDATE x SET {name} = {e.sql} WHERE {p.sql}", None


def main():
    seed = int(sys.argv[1]) if len(sys.argv) > 1 else 1
    wanted = int(sys.argv[2]) if len(sys.argv) > 2 else 600
    g = Generator(seed)
    rows = [g.row(n) for n in range(60)]
    declared = ", ".join(f"{n} {c[0]}" for n, c in COLUMNS.items())
    values = ", ".join("(" + ", ".join([str(r["id"])] + [written(r[n], c[1]) for n, c in COLUMNS.items()]) + ")" for r in rows)
    script = [("DROP TABLE IF EXISTS x", None), (f"CREATE TABLE x (id INT PRIMARY KEY, {declared})", None),
              (f"INSERT INTO x VALUES {values}", None)]
    while len(script) < wanted:
        try:
            kind = g.random.choice([select, select, group, group, distinct, join, update])
            statement = kind(g, rows)
            script.append(statement)
            if kind is group:
                script += [("SET ndb_aggregate_pushdown = 0", None), statement, ("SET ndb_aggregate_pushdown = 1", None)]
        except (TooLong, decimal.InvalidOperation):
            pass
    text = ";\n".join(sql for sql, _ in script) + ";\n"
    run = subprocess.run(["ndb-sql", "--format=json", "--keep-going"], input=text, capture_output=True, text=True, check=False)
    answers = [json.loads(line, parse_float=str, parse_int=str) for line in run.stdout.splitlines()]
    wrong = 0
    if run.stderr or len(answers) != len(script):
        print(f"{len(script)} statements, {len(answers)} answers\n{run.stderr[:3000]}")
        wrong += 1
    for (sql, expected), answer in zip(script, answers):
        if expected is None:
            continue
        given = [list(r.values()) for r in answer.get("rows", [])]
        if given != expected:
            wrong += 1
            if wrong > 5:
                break
            line = next((i for i, (a, b) in enumerate(zip(given, expected)) if a != b), min(len(given), len(expected)))
            print(f"{sql}\n  row {line} of {len(given)}: {given[line:line + 1]}\n  expected, of {len(expected)}: {expected[line:line + 1]}")
    print(f"seed {seed}: {len(script)} statements, {wrong} wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
