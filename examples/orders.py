#!/usr/bin/python3
"""Order entry in the manner of TPC-C, through ndb_sqlite.so: terminals place, pay and deliver orders at the same time.
At the end the books must balance. It needs a running cluster (NDB_CONNECTSTRING), and replaces its tables tpc_*."""
import argparse
import multiprocessing
import random
import sqlite3
import time

SCHEMA = {
    "district": "id INT PRIMARY KEY, paid BIGINT NOT NULL, next_order INT NOT NULL",
    "customer": "id INT PRIMARY KEY, owes BIGINT NOT NULL",
    "item": "id INT PRIMARY KEY, price INT NOT NULL, stock INT NOT NULL CHECK (stock >= 0)",
    "order": "district INT REFERENCES tpc_district, id INT, customer INT REFERENCES tpc_customer, delivered BOOL DEFAULT 0,"
             "total INT, PRIMARY KEY (district, id), INDEX waiting (district, delivered, id)",
    "line": "district INT, id INT, item INT REFERENCES tpc_item, amount INT, PRIMARY KEY (district, id, item),"
            "FOREIGN KEY (district, id) REFERENCES tpc_order ON DELETE CASCADE",
    "payment": "id BIGINT PRIMARY KEY AUTO_INCREMENT, customer INT REFERENCES tpc_customer, amount INT",
}
DISTRICTS, CUSTOMERS, ITEMS, STOCK = 10, 300, 1000, 50
INVARIANTS = [
    "(SELECT total(paid) FROM tpc_district) = (SELECT total(amount) FROM tpc_payment)",
    "(SELECT total(next_order) FROM tpc_district) = (SELECT count(*) FROM tpc_order)",
    f"(SELECT total({STOCK} - stock) FROM tpc_item) = (SELECT count(*) FROM tpc_line)",
    "(SELECT total(owes) FROM tpc_customer) + (SELECT total(amount) FROM tpc_payment)"
    " = (SELECT total(amount) FROM tpc_line JOIN tpc_order USING (district, id) WHERE delivered)",
]


def connect(options):
    db = sqlite3.connect(":memory:")
    db.enable_load_extension(True)
    db.load_extension(options.extension)
    db.execute("SELECT ndb_connect()")
    return db


def new_order(db, district, customer):
    db.execute("UPDATE tpc_district SET next_order = next_order + 1 WHERE id = ?", (district,))
    (order,) = db.execute("SELECT next_order FROM tpc_district WHERE id = ?", (district,)).fetchone()
    db.execute("INSERT INTO tpc_order (district, id, customer) VALUES (?, ?, ?)", (district, order, customer))
    for item in sorted(random.sample(range(ITEMS + 1), random.randint(5, 15))):  # the last one does not exist
        db.execute("UPDATE tpc_item SET stock = stock - 1 WHERE id = ?", (item,))
        db.execute("INSERT INTO tpc_line VALUES (?1, ?2, ?3, (SELECT price FROM tpc_item WHERE id = ?3))", (district, order, item))
    db.execute("UPDATE tpc_order SET total = (SELECT sum(amount) FROM tpc_line WHERE district = ?1 AND id = ?2)"
               " WHERE district = ?1 AND id = ?2", (district, order))


def payment(db, district, customer):
    amount = random.randint(1, 5000)
    db.execute("UPDATE tpc_district SET paid = paid + ? WHERE id = ?", (amount, district))
    db.execute("UPDATE tpc_customer SET owes = owes - ? WHERE id = ?", (amount, customer))
    db.execute("INSERT INTO tpc_payment (customer, amount) VALUES (?, ?)", (customer, amount))


def delivery(db, district, _):
    oldest = "SELECT id, customer, total FROM tpc_order WHERE district = ? AND delivered = 0 ORDER BY id LIMIT 1"
    for order, customer, total in db.execute(oldest, (district,)).fetchall():
        if db.execute("UPDATE tpc_order SET delivered = 1 WHERE district = ? AND id = ? AND NOT delivered", (district, order)).rowcount:
            db.execute("UPDATE tpc_customer SET owes = owes + ? WHERE id = ?", (total, customer))


def terminal(options):
    db, end, committed = connect(options), time.monotonic() + options.seconds, 0
    while time.monotonic() < end:
        try:
            with db:
                random.choice([new_order, payment, delivery])(db, random.randrange(DISTRICTS), random.randrange(CUSTOMERS))
            committed += 1
        except sqlite3.Error:  # rolled back: an unknown item, an empty shelf, a deadlock, or the failure of a node
            pass
    return committed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--terminals", type=int, default=4)
    parser.add_argument("--extension", default="ndb_sqlite")
    options = parser.parse_args()
    db = connect(options)
    drops = [f"DROP TABLE IF EXISTS tpc_{name}" for name in reversed(SCHEMA)]
    db.execute("SELECT ndb_sql(?)", (";".join(drops + [f"CREATE TABLE tpc_{name} ({SCHEMA[name]})" for name in SCHEMA]),))
    with db:
        db.executemany("INSERT INTO tpc_district VALUES (?, 0, 0)", zip(range(DISTRICTS)))
        db.executemany("INSERT INTO tpc_customer VALUES (?, 0)", zip(range(CUSTOMERS)))
        db.executemany(f"INSERT INTO tpc_item VALUES (?1, 100 + ?1, {STOCK})", zip(range(ITEMS)))
    with multiprocessing.get_context("spawn").Pool(options.terminals) as pool:
        committed = sum(pool.map(terminal, [options] * options.terminals))
    for invariant in INVARIANTS + [f"EXISTS (SELECT * FROM tpc_{name})" for name in SCHEMA]:
        if db.execute("SELECT " + invariant).fetchone() != (1,):
            raise SystemExit("violated: " + invariant)
    print(f"{committed} transactions in {options.seconds:g} s; the books balance")


if __name__ == "__main__":
    main()
