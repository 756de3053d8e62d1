#!/usr/bin/python3 -B
"""Prints cases for compare_sql.py: two statements about the same names, on two servers, must end as they would on one.

The first statement is one that changes something, and pauses at a stop point. The second is any statement at all.
"""
import argparse
import itertools

OTHER_TABLE = "CREATE TABLE other (id INT PRIMARY KEY, n INT)"
# What the name x stands for at first. The names y, h and ${db}_2 are free.
STATES = {
    "nothing": "DO 0",
    "table": "CREATE TABLE x (id INT PRIMARY KEY, n INT); INSERT INTO x VALUES (0, 0); "
             "CREATE TRIGGER g BEFORE INSERT ON x FOR EACH ROW SET NEW.n = 9",
    "view": "CREATE VIEW x AS SELECT 0 id",
    "sequence": "CREATE SEQUENCE x",
}
POINTS = ["names.claimed", "statement.executed", "statement.shared"]
READERS = ["SELECT * FROM x", "INSERT INTO x (id) VALUES (5)", "INSERT INTO y (id) VALUES (5)", "SELECT nextval(x)"]


def creations(kind, rest, free, taken):
    return {f"CREATE {kind} {rest}": free, f"CREATE {kind} IF NOT EXISTS {rest}": free,
            f"CREATE OR REPLACE {kind} {rest}": f"{free} {taken}"}


def changes(verb, rest, states):
    return {f"{verb} {rest}": states, f"{verb} IF EXISTS {rest}": states}


# Each with the states in which it goes first. # stands for the number of its server.
CHANGES = {
    **creations("TABLE", "x (id INT PRIMARY KEY, n INT DEFAULT #)", "nothing", "table sequence"),
    **creations("TABLE", "x (id INT PRIMARY KEY) SELECT # id, 0 n", "nothing", "table"),
    **creations("VIEW", "x AS SELECT # id", "nothing", "view"),
    **creations("SEQUENCE", "x START #0", "nothing", "table sequence"),
    **creations("TRIGGER", "h BEFORE INSERT ON x FOR EACH ROW SET NEW.n = #", "table", ""),
    **creations("TRIGGER", "h BEFORE INSERT ON other FOR EACH ROW SET NEW.n = #", "table", ""),
    **creations("DATABASE", "${db}_2 COMMENT '#'", "nothing", ""),
    "CREATE OR REPLACE TRIGGER g BEFORE INSERT ON x FOR EACH ROW SET NEW.n = #": "table",
    "CREATE OR REPLACE DATABASE ${db} COMMENT '#'": "table view",
    "CREATE TABLE y LIKE x": "table",
    "CREATE VIEW y AS SELECT * FROM x": "table view",
    "CREATE TABLE ${db}_2.x (id INT PRIMARY KEY)": "",
    **changes("ALTER TABLE", "x ADD added INT", "table"),
    **changes("ALTER TABLE", "x RENAME TO y", "table"),
    **changes("ALTER SEQUENCE", "x INCREMENT #0", "sequence"),
    "ALTER VIEW x AS SELECT #0 id": "view",
    "ALTER DATABASE ${db} COMMENT '#'": "nothing",
    **changes("RENAME TABLE", "x TO y", "table view sequence"),
    **changes("RENAME TABLE", "other TO x", "nothing"),
    "RENAME TABLE x TO y, other TO x": "table",
    "TRUNCATE x": "table",
    **changes("DROP TABLE", "x", "table sequence"),
    **changes("DROP VIEW", "x", "view"),
    **changes("DROP SEQUENCE", "x", "sequence"),
    **changes("DROP TRIGGER", "g", "table"),
    **changes("DROP DATABASE", "${db}", "table view"),
}


def is_refused(state, first, second):
    """The manual lists ALTER TABLE of a sequence among the refusals, and a RENAME of a view and a table."""
    both = first + second
    if "y, other TO" in both and (state == "view" or "VIEW" in both):
        return True
    return "ALTER TABLE" in both and (state == "sequence" or "CREATE" in both and "SEQUENCE" in both)


def pairs():
    for state, first, second in itertools.product(STATES, CHANGES, [*CHANGES, *READERS]):
        if state in CHANGES[first].split() and not is_refused(state, first, second):
            yield state, first, second


def on_server(statement, server):
    """The comment keeps the engine from taking the two for one script that runs on each server."""
    return f"{statement} /* # */".replace("#", str(server))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--every", type=int, default=1, metavar="N", help="only every Nth pair")
    parser.add_argument("--first", type=int, default=0, metavar="N", help="the pair to begin with")
    parser.add_argument("--all-points", action="store_true", help="pause at each point, and not at one in turn")
    options = parser.parse_args()
    chosen = list(enumerate(pairs()))[options.first::options.every]
    for state, group in itertools.groupby(chosen, lambda pair: pair[1][0]):
        print(f"--case pairs in which x is at first: {state}")
        for number, (_, first, second) in group:
            reached = POINTS[:-1] if first.startswith("ALTER SEQUENCE") else POINTS  # that only changes a row
            points = reached if options.all_points else [reached[number % len(reached)]]
            print(f"--before {STATES[state]}; {OTHER_TABLE if 'other' in first + second else ''}",
                  f"--session a on 1: {on_server(first, 1)}", f"--session b on 2: {on_server(second, 2)}",
                  f"--pause a at {' '.join(points)}", sep="\n")


if __name__ == "__main__":
    main()
