"""Random joins and subqueries, for random_joins.py.

All sources have the same columns. `id` is positive and unique, and a value of `ref`, `code` or `name` has few rows. A join
starts with few rows and follows these columns, so its result stays small.
"""
import json

TABLES = ["buyer", "sale", "address", "ware"]
TEMPORARY_TABLES = ["draft", "scratch"]
COLUMNS = "id, ref, code, kind, n, price, name, note, mark"


class Queries:
    """Draws the parts of one statement. `names` are always the aliases that a part may refer to."""

    def __init__(self, r, without=None):
        self.r, self.aliases = r, 0
        self.tables = [name for name in TABLES * 4 + TEMPORARY_TABLES if name != without]

    def alias(self):
        self.aliases += 1
        return f"t{self.aliases}"

    def json_table(self, names):
        r = self.r
        document = "'" + json.dumps([[r.randint(1, 30), r.randint(0, 3)] for _ in range(r.randint(1, 6))]) + "'"
        if names and r.random() < 0.5:
            document = f"json_array(json_array({self.number(names)}, 1), json_array(4, 2))"
        return (f"JSON_TABLE({document}, '$[*]' COLUMNS (id FOR ORDINALITY, ref INT PATH '$[0]', code INT PATH '$[0]', "
                "kind INT PATH '$[1]', n INT PATH '$[0]', name CHAR(9) PATH '$[2]', note CHAR(9) PATH '$[1]'))")

    def source(self, names=()):
        r = self.r
        table, draw = r.choice(self.tables), r.random()
        if draw < 0.05:
            return self.json_table(names)
        if draw < 0.1:
            return ("(SELECT seq id, seq DIV 2 ref, seq code, seq % 4 kind, seq n, concat('n', seq) name, '' note "
                    f"FROM seq_1_to_{r.randint(2, 40)})")
        if draw < 0.13:
            return f"(SELECT {r.choice(['', 'DISTINCT '])}* FROM {table} WHERE id < 70 AND {self.filter([table])})"
        if draw < 0.16:
            return ("(SELECT min(id) id, ref, max(code) code, count(*) kind, max(n) n, concat('n', ref) name, '' note "
                    f"FROM {table} GROUP BY ref)")
        return table

    def number(self, names):
        return f"{self.r.choice(names)}.{self.r.choice(['id', 'id', 'ref', 'ref', 'code', 'n'])}"

    def key(self, names):
        form = self.r.choice(["{}"] * 7 + ["{} + 1", "{} + 1", "{} * 2", "{} DIV 2", "ifnull({}, 2)",
                                           "{} + {}", "least({}, {})"])
        return form.format(self.number(names), self.number(names))

    def indexed(self, name):
        return f"{name}.{self.r.choice(['id', 'id', 'ref', 'ref', 'ref', 'code'])}"

    def link(self, name, names):
        r = self.r
        if r.random() < 0.08:
            return f"{name}.name = " + r.choice([f"{r.choice(names)}.name", f"concat('N', {self.number(names)})"])
        return f"{self.indexed(name)} = {self.key(names)}"

    def filter(self, names):
        r = self.r
        a, b = r.choice(names), r.choice(names)
        return r.choice([f"{a}.n > {r.randint(0, 20)}", f"{a}.n > {b}.kind", f"({a}.kind IS NULL OR {a}.kind < 2)",
                         f"({a}.id IS NULL OR {b}.n < 30)", f"ifnull({a}.ref, 1) % 3 <> 0", f"NOT {a}.kind <=> 1",
                         f"{a}.kind IN (0, 1, 3)", f"{a}.code IS NOT NULL"])

    def order(self, names):
        """It is total."""
        first = self.r.choice(["", f"{names[0]}.n DESC, ", f"{self.number(names)}, "])
        return first + ", ".join(f"{name}.id{self.r.choice(['', '', ' DESC'])}" for name in names)

    def aggregate(self, name):
        return f"{self.r.choice(['avg', 'avg', 'sum', 'min', 'max', 'count'])}({name}.{self.r.choice(['n', 'kind', 'price'])})"

    def scalar(self, names):
        r, name = self.r, self.alias()
        rows = f"FROM {r.choice(self.tables)} {name}"
        mine = f"{rows} WHERE {self.link(name, names)}"
        return r.choice([f"(SELECT {self.aggregate(name)} {mine})", f"(SELECT {self.aggregate(name)} {rows})",
                         f"(SELECT {name}.n {mine} ORDER BY {self.order([name])} LIMIT 1)"])

    def subquery(self, names, depth=0):
        """Returns a condition."""
        r = self.r
        tables, inner = self.joined_tables(r.choice([1, 1, 1, 2, 2]), subqueries=False)
        rows = f"FROM {tables} WHERE {self.filter(inner)}"
        if depth == 0 and r.random() < 0.1:
            rows += f" AND {self.subquery(inner, 1)}"
        among = f"IN (SELECT {self.indexed(inner[0])} {rows})"
        exists = f"EXISTS (SELECT 1 {rows} AND {self.link(inner[0], names)} AND {self.filter(inner + names)})"
        key = self.key(names)
        return r.choice([
            *[f"{key} {among}"] * 5, *[exists] * 3, f"NOT {exists}", f"({exists} OR {self.filter(names)})",
            f"{key} NOT IN (SELECT {inner[0]}.id {rows})", f"{key} {r.choice('<>')} 1.5 * {self.scalar(names)}",
            f"({key}, {r.choice(names)}.kind) IN (SELECT {self.indexed(inner[0])}, {inner[-1]}.kind {rows})",
            f"{key} {r.choice(['> ANY', '>= ALL'])} (SELECT {inner[0]}.n {rows} AND {self.link(inner[0], names)})"])

    def joined_tables(self, count, first=None, subqueries=True):
        """Returns a FROM clause and its aliases. No outer join fills the first alias with NULL."""
        r, names = self.r, [self.alias()]
        text = f"{first or self.source()} {names[0]}"
        while len(names) < count:
            name, draw = self.alias(), r.random()
            on = self.link(name, names)
            if r.random() < 0.25:
                on += f" AND {self.filter([*names, name])}"
            if subqueries and r.random() < 0.05:
                on += f" AND {self.subquery([name], 1)}"
            kind = r.choice(["JOIN", "JOIN", "STRAIGHT_JOIN", *["LEFT JOIN"] * 4])
            if draw < 0.1:
                outer = f"({text})" if len(names) > 1 else text
                text = f"{self.source()} {name} RIGHT JOIN {outer} ON {on}"
            elif draw < 0.25 and len(names) + 2 <= count:
                nested = self.alias()
                pair = f"{self.source()} {name} {kind} {self.source()} {nested} ON {self.link(nested, [name])}"
                text += f" LEFT JOIN ({pair}) ON {on}"
                names.append(nested)
            else:
                text += f" {kind} {self.source(names)} {name} ON {on}"
            names.append(name)
        return text, names

    def join(self, count, first=None):
        """Returns a FROM clause, a condition and the aliases."""
        r = self.r
        text, names = self.joined_tables(count, first)
        few = r.choice([f"id < {r.randint(5, 40)}", f"id < {r.randint(5, 40)}", f"id IN {tuple(r.sample(range(30), 9))}",
                        f"ref < {r.randint(3, 9)}", f"id + 0 < {r.randint(5, 30)}"])
        parts = [f"{names[0]}.{few}"]
        if r.random() < 0.3:
            parts.append(self.filter(names))
        parts += [self.subquery(r.choice([names, names[:1]])) for _ in range(r.choice([0, 0, 1, 1, 1, 1, 2]))]
        return text, " AND ".join(parts), names

    def rows(self, count=None):
        """Returns what follows FROM, and its aliases."""
        text, condition, names = self.join(count or self.r.choice([1, 2, 2, 3, 3, 3, 4, 4]))
        return f"{text} WHERE {condition}", names

    def pairs(self):
        rows, names = self.rows()
        return f"SELECT {self.number(names)} x, {self.number(names)} y FROM {rows}"
