"""Prints random statements that move an AUTO_INCREMENT counter, each followed by all that shows where it stands.

    numbered_statements.py SEED STATEMENTS

All numbers fit their columns, because a statement with a duplicate and a value out of range may report either.
"""
import random
import sys

TABLES = ["(id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, n INT)",
          "(u INT PRIMARY KEY, id BIGINT AUTO_INCREMENT UNIQUE, n INT) AUTO_INCREMENT = 7",
          "(id MEDIUMINT AUTO_INCREMENT PRIMARY KEY, u INT, n INT)",
          "(u INT PRIMARY KEY, id SMALLINT AUTO_INCREMENT, n INT, KEY (id))"]
draw = random.Random(int(sys.argv[1]))


def number() -> str:
    return draw.choice(["NULL"] * 6 + ["0", "-3", "@top", "@top + 1", "@top + 2", "@top + 9"])


def insert() -> str:
    rows = [f"{number()}, {draw.randrange(60)}" for _ in range(draw.choice([1, 1, 2, 3, 6]))]
    source = draw.choice(["VALUES (" + "), (".join(rows) + ")"] * 2 + ["SELECT " + " UNION ALL SELECT ".join(rows)])
    form = draw.choice(["INSERT {}", "INSERT {}", "INSERT IGNORE {}", "REPLACE {}", "INSERT {} ON DUPLICATE KEY UPDATE n = 1",
                        "INSERT {} ON DUPLICATE KEY UPDATE id = @top + 20", "BEGIN; INSERT {}; ROLLBACK"])
    return form.format(f"INTO t (id, u) {source}")


def other() -> str:
    increment = draw.choice([1, 1, 2, 5])
    return draw.choice([f"SET auto_increment_increment = {increment}, auto_increment_offset = {draw.randint(1, increment)}",
                        "UPDATE t SET id = @top + 7 ORDER BY id, u LIMIT 1", "DELETE FROM t WHERE u % 2 = 0",
                        f"SET insert_id = @top + 4; INSERT INTO t (u) VALUES ({draw.randrange(60)})"])


for table in TABLES:
    print(f"CREATE OR REPLACE TABLE t {table}; SET @top = 0;")
    for _ in range(int(sys.argv[2])):
        statement = insert() if draw.random() < 0.8 else other()
        print(f"{statement}; SELECT '{statement}', LAST_INSERT_ID(), group_concat(id, ':', u ORDER BY id, u) FROM t;",
              "SELECT @top := CAST(auto_increment AS SIGNED) - 1 FROM information_schema.tables",
              "WHERE table_schema = database() AND table_name = 't';")
