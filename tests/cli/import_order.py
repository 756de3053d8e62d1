"""Imports files full of rows that share primary keys and unique values, and compares the table with what one row after the
other would have given: the first row wins, with --replace the last one.

  import_order.py FOLDER FIRST-SEED SEEDS ROWS [OPTION..]   options of ndb-import

REQUIRES: the tables first (id INT PRIMARY KEY, u INT UNIQUE, v INT UNIQUE, line INT) and plain (id INT PRIMARY KEY, line INT).
"""
import json, random, subprocess, sys

folder, first, seeds, rows = sys.argv[1], *map(int, sys.argv[2:5])


def sql(statement):
    """Two crashes in quick succession may end a snapshot, so it repeats the statement if the error allows that."""
    for _ in range(20):
        done = subprocess.run(["ndb-sql", "--format=json", "-e", statement], capture_output=True)
        if done.returncode == 0 or b'"retry":true' not in done.stdout[-20:]:
            break
    assert done.returncode == 0, (statement, done.stdout[-400:], done.stderr)
    return done.stdout


def contents(table):
    return {tuple(r.values()) for r in json.loads(sql(f"SELECT * FROM {table}"))["rows"]}


def load(table, lines, *options):
    path = f"{folder}/{table}.csv"
    with open(path, "w") as f:
        f.writelines(",".join("" if v is None else str(v) for v in line) + "\n" for line in lines)
    subprocess.run(["ndb-import", "--table=" + table, "--quiet", "--max-rejects=1000000000", *options, *sys.argv[5:], path],
                   check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


for seed in range(first, first + seeds):
    r = random.Random(seed)
    values = r.choice([rows // 100 + 1, rows // 2, rows * 4])

    def near(i):  # mostly a value that a neighbour has, too
        return r.choice([i, i - 1, i - r.randrange(40), r.randrange(values)])
    lines = [(near(i), None if r.random() < 0.1 else near(i), near(i) if r.random() < 0.5 else None, i) for i in range(rows)]
    ids, us, vs, expected = set(), set(), set(), set()
    for id, u, v, line in lines:
        if id in ids or (u is not None and u in us) or (v is not None and v in vs):
            continue
        ids.add(id), us.add(u), vs.add(v), expected.add((id, u, v, line))
    load("first", lines)
    there = contents("first")
    assert there == expected, (seed, "unique", sorted(there ^ expected, key=repr)[:6])
    pairs = [(id, line) for id, _, _, line in lines]
    load("plain", pairs)
    there = contents("plain")
    assert there == set({id: (id, line) for id, line in reversed(pairs)}.values()), (seed, "first")
    load("plain", pairs, "--replace")
    there = contents("plain")
    assert there == set(dict((id, (id, line)) for id, line in pairs).values()), (seed, "last")
    for table in "first", "plain":
        sql("DELETE FROM " + table)
