"""random_ties.py SEED STATEMENTS: reads through a named index, whose order then also decides between equal values."""
import random
import sys

draw = random.Random(int(sys.argv[1]))
STATES = ["'new'", "'done'", "'late'"]
WORDS = ["'a'", "'A'", "'b'", "'ä'", "'c '"]
VALUES = {"a": [str(n) for n in (-300, -1, 0, 1, 2, 255, 256, 70000)], "b": [f"'{c}'" for c in "pqrstuvw"],
          "n": ["1", "2", "3"], "state": STATES, "word": WORDS}
KEY = draw.sample(["a", "b"], 2)
INDEXES = [["n"], ["state"], ["state", "n"], ["word"], ["n", "b"], ["word", "state"]]


def value(column: str) -> str:
    return "NULL" if column not in KEY and draw.random() < 0.1 else draw.choice(VALUES[column])


def write() -> str:
    row = f"a = {value('a')} AND b = {value('b')}"
    column = draw.choice(["n", "state", "word"])
    return draw.choice([insert(), f"UPDATE t SET {column} = {value(column)} WHERE {row}", f"DELETE FROM t WHERE {row}", "BEGIN",
                        "COMMIT"])


def insert() -> str:
    return f"INSERT IGNORE INTO t VALUES ({', '.join(map(value, VALUES))})"


def read() -> str:
    """An ENUM is always fixed to one value, since the cluster orders its members by their texts."""
    number = draw.randrange(len(INDEXES))
    columns = INDEXES[number] + [c for c in KEY if c not in INDEXES[number]]
    fixed = draw.randrange(columns.index("state") + 1 if "state" in columns else 1, len(columns))
    terms = [f"{c} <=> {value(c)}" if draw.random() < 0.2 else f"{c} = {draw.choice(VALUES[c])}" for c in columns[:fixed]]
    x, y = draw.sample(VALUES[columns[fixed]], 2)
    if draw.random() < 0.7:
        test = draw.choice([f"< {x}", f">= {x}", f"<> {x}", f"IN ({x}, {y})", f"BETWEEN {x} AND {y}"])
        terms.append(f"{columns[fixed]} {test}")
    order = draw.choice(["", " ORDER BY " + ", ".join(columns[fixed:]),
                         " ORDER BY " + " DESC, ".join(columns[fixed:]) + " DESC"])
    ending = draw.choice(["", " LIMIT 3"]) + draw.choice(["", "", " FOR UPDATE", " FOR UPDATE SKIP LOCKED"])
    return f"SELECT * FROM t FORCE INDEX (k{number}) WHERE {' AND '.join(terms)}{order}{ending}"


keys = ", ".join(f"KEY k{n} ({', '.join(index)})" + draw.choice(["", " COMMENT 'NDB_INDEX=GLOBAL'"])
                 for n, index in enumerate(INDEXES))
collation = draw.choice(["general_ci", "uca1400_as_cs", "swedish_ci"])
print(f"CREATE TABLE t (a {draw.choice(['INT', 'BIGINT'])}, b VARCHAR(9), n INT, state ENUM({', '.join(STATES)}), "
      f"word VARCHAR(9) COLLATE utf8mb4_{collation}, PRIMARY KEY ({', '.join(KEY)}), {keys})//")
for statement in [insert] * 100 + draw.choices([read, write], [3, 1], k=int(sys.argv[2])):
    print(statement() + "//")
