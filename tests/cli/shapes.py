"""Runs statements of random shapes through ndb-sql, on columns of exact types, and through plain SQLite, on REAL, INTEGER and
TEXT. The values are multiples of 1/4, which both calculate exactly. Every table has the same names for columns of other
types, so a name that is resolved wrongly shows. ndb-sql may refuse a statement, but must not answer differently."""
import argparse
import json
import random
import re
import sqlite3
import subprocess

NUMBERS, DAYS = ["id", "a", "b", "c"], ["d", "e"]
NAMES = NUMBERS + DAYS
DECIMAL, UNSIGNED, TEXT = "DECIMAL(20,8)", "BIGINT UNSIGNED", "VARCHAR(10)"
TABLES = {  # the last one is changed, and only read by its own changes
    "sa": ["DECIMAL(6,2)", "INT", "DOUBLE", "DATE", TEXT],
    "sb": ["INT", UNSIGNED, "DECIMAL(30,3)", TEXT, "DATE"],
    "sc": ["DECIMAL(8,2)", "DECIMAL(4,0)", UNSIGNED, "DATE", "DATE"],
    "sd": ["DOUBLE", "INT", "INT", TEXT, TEXT],
    "so": [DECIMAL, "DOUBLE", DECIMAL, "DATE", TEXT],
}
REFUSALS = "write ON instead|changes its type here"  # all others count as wrong
pick, chance = random.choice, lambda p: random.random() < p


def constant(name, whole=False):
    if chance(0.12):
        return "NULL"
    if name in DAYS:
        return f"'2024-01-0{random.randrange(1, 5)}'"
    return str(pick([0, 1, 2, 3, 10]) if whole or chance(0.6) else random.randrange(-6, 12) / 4)


def family(name):
    return DAYS if name in DAYS else NUMBERS


class Shapes:
    """A scope is a list of (table or None, column). A query is its text and the names of its columns."""

    def __init__(self):
        self.tables = {t: NAMES for t in list(TABLES)[:-1]}
        self.count = 0

    def fresh(self):
        self.count += 1
        return f"x{self.count}"

    def column(self, scope, like):
        fitting = [c for c in scope if c[1] in family(like)]
        if not fitting or chance(0.15):
            return constant(like)
        table, name = pick(fitting)
        name = pick([name] * 5 + [name.upper(), f"[{name}]"])
        return name if table is None or chance(0.3) else f"{table}.{name}"

    def value(self, scope, like, depth):
        if depth <= 0 or chance(0.45):
            return self.column(scope, like)
        v, test = lambda: self.value(scope, like, depth - 1), lambda: self.test(scope, depth - 1)
        other = lambda name: self.value(scope, name, depth - 1)
        base = pick(NAMES)
        forms = [
            lambda: f"({v()})",
            lambda: f"{pick(['coalesce', 'ifnull', 'nullif', 'min', 'max'])}({v()}, {v()})",
            lambda: f"iif({test()}, {v()}, {v()})",
            lambda: f"CASE WHEN {test()} THEN {v()} {pick(['', 'ELSE ' + v()])} END",
            lambda: f"CASE {other(base)} WHEN {other(base)} THEN {v()} ELSE {v()} END",
            lambda: f"({self.query(scope, [like], depth - 1, one=True)[0]})",
            lambda: f"{pick(['likely(', '+ ('])}{v()})",
            lambda: f"({v()} COLLATE BINARY)",
        ]
        if like in DAYS:
            return pick(forms + [lambda: f"date({v()}, '+1 day')", lambda: f"CAST({v()} AS {pick(['TEXT', 'DATE'])})"])()
        return pick(forms + [lambda: f"{v()} {pick('+-*')} {v()}"] * 4 + [
            lambda: f"{pick(['abs', '- '])}({v()})",
            lambda: f"({test()})",
            lambda: f"CAST({v()} AS {pick(['REAL', 'INTEGER', DECIMAL])})",
            lambda: f"unicode(substr({other('d')}, 10))",
        ])()

    def test(self, scope, depth):
        like, second = pick(NAMES), pick(NAMES)
        v, w = lambda: self.value(scope, like, depth - 1), lambda: self.value(scope, second, depth - 1)
        no, sign = pick(["", "", "NOT"]), pick(["=", "=", "=", "<>", "<", ">=", "IS", "IS NOT", "IS DISTINCT FROM"])
        forms = [lambda: f"{v()} {sign} {v()}"] * 8 + [
            lambda: f"{v()} {pick(['IS NULL', 'NOT NULL', 'ISNULL'])}",
            lambda: f"{v()} {no} BETWEEN {v()} AND {v()}",
            lambda: f"{v()} {no} IN ({v()}, {v()})",
            lambda: f"({v()}, {w()}) {sign} ({v()}, {w()})",
            lambda: f"({v()}, {w()}) {no} IN (({v()}, {w()}), ({v()}, {w()}))",
            lambda: f"({v()}, {w()}) {no} BETWEEN ({v()}, {w()}) AND ({v()}, {w()})",
            lambda: f"{no} {self.value(scope, 'a', depth - 1)} {pick(['', 'IS TRUE', 'IS NOT FALSE', 'IS (TRUE)'])}",
        ]
        if depth > 0:
            forms += [lambda: f"{no} ({self.test(scope, depth - 1)} {pick(['AND', 'OR'])} {self.test(scope, depth - 1)})"] * 3
            forms += [lambda: f"{v()} {no} IN ({self.query(scope, [like], depth - 1)[0]})"] * 3 + [
                lambda: f"({v()}, {w()}) {no} IN ({self.query(scope, [like, second], depth - 1)[0]})",
                lambda: f"{no} EXISTS ({self.query(scope, [like], depth - 1)[0]})",
            ]
        return pick(forms)()

    def sources(self, outer, depth):
        text, scope = "", []
        for _ in range(pick([1, 1, 1, 2, 2, 3] if depth > 0 else [1, 1, 1, 2])):
            table, alias = pick(list(self.tables)), self.fresh()
            names = self.tables[table]
            if depth > 0 and chance(0.3):
                table, names = self.query(outer, random.sample(NAMES, random.randrange(1, 5)), depth - 1, named=True)
                table = f"({table})"
            shared = [n for n in names if any(n == c for _, c in scope)]
            own = [(alias, n) for n in names]
            join = pick(["", "", "LEFT", "LEFT", "RIGHT", "FULL"]) + " JOIN"
            if not scope:
                text = f"{table} {alias}"
            elif shared and chance(0.3):
                text += pick([f" {join} {table} {alias} USING ({pick(shared)})"] * 4 + [f" NATURAL {join} {table} {alias}"])
            else:
                text += f" {join} {table} {alias} ON {self.test(scope + own, min(depth, 1))}"
            scope += own
        return text, scope

    def aggregate(self, scope, like, depth):
        name = pick(["min", "max"] if like in DAYS else ["min", "max", "sum", "total", "count"])
        return f"{name}({self.value(scope, like, depth)}){pick(['', '', f' FILTER (WHERE {self.test(scope, 0)})'])}"

    def select(self, outer, likes, depth, named):
        if chance(0.07) and not named:
            return "VALUES " + ", ".join(f"({', '.join(self.value(outer, n, 1) for n in likes)})" for _ in range(2))
        source, own = self.sources(outer, depth) if chance(0.95) else ("", [])
        scope, kind = own * 2 + outer, pick(["rows"] * 6 + ["groups", "groups", "windows"])
        if own and likes == [n for _, n in own] and chance(0.7):
            return f"SELECT {pick(['*', own[0][0] + '.*'])} FROM {source} WHERE {self.test(scope, depth)}"
        key, by = pick(likes), self.value(own, "a", 0)
        keyed = self.value(own, key, 1)
        items = []
        for n in likes:
            if kind == "rows":
                item = self.value(scope, n, depth)
            elif kind == "groups":
                item = keyed if n == key and chance(0.7) else self.aggregate(own, n, 1)
            else:
                item = f"{self.aggregate(own, n, 1)} OVER ({pick(['PARTITION', 'ORDER'])} BY {by})"
            implicit = kind == "rows" and re.fullmatch(rf"(\w+\.)?{n}", item)
            items.append(item if implicit and chance(0.7) else f"{item} AS {n}" if named or chance(0.4) else item)
        aliases = [(None, n) for n, item in zip(likes, items) if kind == "rows" and item.endswith(f" AS {n}")]
        text = f"SELECT {pick(['', '', '', 'DISTINCT'])} {', '.join(items)} {source and 'FROM ' + source}"
        if chance(0.5):
            text += f" WHERE {self.test(scope + aliases, depth)}"
        if kind == "groups":
            text += " GROUP BY " + (keyed if re.search(r"(?i)\b([a-e]|id)\b", keyed) else "NULL")  # a number would be a position
            text += pick(["", f" HAVING {self.aggregate(own, key, 1)} {pick(['<', '>='])} {constant(key)}"])
        return text

    def common_table(self, depth):
        name, names = self.fresh(), random.sample(NAMES, random.randrange(1, 5))
        listed = chance(0.5)
        text = self.query([], names, depth - 1, named=not listed)[0]
        if chance(0.25):
            own = [(name, n) for n in names]
            step = ", ".join(pick([self.column(own, n), f"coalesce({self.column(own + [('sc', n)], n)}, sc.{n})"]) for n in names)
            text = f"SELECT * FROM ({text}) UNION SELECT {step} FROM {name}, sc"
        self.tables[name] = names
        return f"{name} {'(' + ', '.join(names) + ')' if listed else ''}", text

    def query(self, outer, likes, depth, named=False, one=False):
        before, text = dict(self.tables), ""
        if depth > 0 and chance(0.15):
            text = "WITH {} AS ({}) ".format(*self.common_table(depth))
        last = self.select(outer, likes, depth, named)
        text += last
        while chance(0.2):
            last = self.select(outer, likes, depth, False)
            text += f" {pick(['UNION', 'UNION ALL', 'UNION ALL', 'EXCEPT', 'INTERSECT'])} {last}"
        if one or chance(0.2):
            text += " UNION SELECT " + ", ".join(map(constant, likes)) if last.startswith("VALUES") else ""
            text += " ORDER BY " + ", ".join(f"{i + 1} {pick(['', 'DESC'])}" for i in range(len(likes)))
            text += " LIMIT 1" if one else " LIMIT 3"
        self.tables = before
        return text, likes

    def statements(self, depth):
        """The last one but a ROLLBACK or a DROP gives the rows."""
        own = [("so", n) for n in NAMES]
        names = random.sample(NAMES, random.randrange(1, 4)) if chance(0.8) else NAMES
        kind, written = pick(["query"] * 5 + ["view", "insert", "update", "delete"]), [n for n in names if n != "id"] or ["a"]
        if kind == "query":
            return [self.query([], names, depth)[0]]
        if kind == "view":
            head, text = self.common_table(depth)
            return [f"CREATE TEMP VIEW {head} AS WITH {head} AS ({text}) SELECT * FROM {head.split()[0]}",
                    self.query([], names, depth)[0], f"DROP VIEW {head.split()[0]}"]
        if kind == "insert":
            change = f"INSERT INTO so ({', '.join(written)}) {self.query([], written, depth)[0]}"
        elif kind == "delete":
            change = f"DELETE FROM so WHERE {self.test(own, depth)}"
        else:
            other = pick([None, *self.tables])
            scope = own + [(other, n) for n in NAMES if other]
            values = [self.value(scope, n, depth) for n in written]
            change = "UPDATE so SET " + pick([", ".join(map(" = ".join, zip(written, values))), f"({', '.join(written)}) = ({', '.join(values)})"])
            change += f" FROM {other} WHERE {other}.id = so.id" if other else f" WHERE {self.test(own, depth)}"
        return ["BEGIN", change, "SELECT a, b, c, d, e FROM so", "ROLLBACK"]


def for_sqlite(statement):
    return statement.replace("AS DATE", "AS TEXT").replace(f"AS {DECIMAL}", "AS REAL")


def comparable(rows):
    cell = lambda v: v if v is None or re.match(r"\d{4}-", str(v)) else float(v) + 0.0 if re.match(r"-?\d", str(v)) else v
    return sorted(([cell(v) for v in row] for row in rows), key=repr)


def create(local):
    script = []
    for table, types in TABLES.items():
        whole = [t in ("INT", UNSIGNED, "DECIMAL(4,0)") for t in types]
        rows = ", ".join(f"({i}, {', '.join(map(constant, NAMES[1:], whole))})" for i in random.sample(range(1, 6), 4))
        plain = ["INT" if t in ("INT", UNSIGNED) else "TEXT" if t in ("DATE", TEXT) else "REAL" for t in types]
        columns = lambda kinds: ", ".join(map(" ".join, zip(NAMES[1:], kinds)))
        local.executescript(f"CREATE TABLE {table} (id INT, {columns(plain)}); INSERT INTO {table} VALUES {rows}")
        script += [f"DROP TABLE IF EXISTS {table}", f"CREATE TABLE {table} (id INT PRIMARY KEY AUTO_INCREMENT, {columns(types)}, INDEX i (a), INDEX j (d))",
                   f"INSERT INTO {table} VALUES {rows}"]
    subprocess.run(["ndb-sql", "-e", "; ".join(script)], check=True, stdout=subprocess.DEVNULL)


def expected_rows(local, statements):
    """None if SQLite refuses them, or if they give what the columns cannot hold."""
    rows = None
    for statement in statements:
        try:
            cursor = local.execute(for_sqlite(statement))
            rows = cursor.fetchall() if cursor.description else rows
        except sqlite3.Error:
            local.rollback()
            if "VIEW" in statements[0]:
                local.execute(statements[-1].replace("VIEW", "VIEW IF EXISTS"))
            return None
    return comparable(rows) if len(rows) < 500 else None


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--statements", type=int, default=3000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    random.seed(options.seed)
    local, cases = sqlite3.connect(":memory:", isolation_level=None), []
    create(local)
    while len(cases) < options.statements:
        statements = Shapes().statements(pick([0, 1, 1, 2, 2]))
        rows = expected_rows(local, statements) if sum(map(len, statements)) < 1500 else None
        if rows is not None:
            cases.append((statements, rows))
    script = "".join("; ".join(statements) + "; SELECT 'next' AS next;\n" for statements, _ in cases)
    run = subprocess.run(["ndb-sql", "--format=json", "--keep-going"], input=script, capture_output=True, text=True, check=False)
    answers, refusals = [[]], {}
    for answer in map(json.loads, run.stdout.splitlines()):
        if "error" in answer:
            refusals.setdefault(len(answers) - 1, answer["error"]["sentence"].split(": ", 1)[1])
        elif answer.get("rows") == [{"next": "next"}]:
            answers.append([])
        else:
            answers[-1] += [row.values() for row in answer.get("rows", [])]
    assert len(answers) == len(cases) + 1, run.stderr[-2000:]
    wrong = [(s, rows, comparable(answers[n])) for n, (s, rows) in enumerate(cases) if n not in refusals and rows != comparable(answers[n])]
    wrong += [(cases[n][0], cases[n][1], why) for n, why in refusals.items() if not re.search(REFUSALS, why)]
    for statements, rows, given in sorted(wrong, key=lambda w: len(str(w[0])))[:8]:
        print(f"{'; '.join(statements)}\n  {str(given):.300}\n  instead of {str(rows):.300}")
    print(f"seed {options.seed}: {len(cases)} statements, {len(refusals)} refused, {len(wrong)} wrong")
    raise SystemExit(bool(wrong) or len(refusals) > len(cases) / 10)


main()
