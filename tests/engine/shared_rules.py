#!/usr/bin/env python3
"""shared_rules.py DATABASE FILES SOCKET..: changes and uses objects, accounts, events and locks through all SQL servers.

It runs while FILES.running exists, and adds a line to FILES.KIND.out for each use that succeeds. Any statement may fail.
It then checks that none has worked under a rule which a returned change had replaced, that a lock had one holder who
could commit, and that an event has run at most once.
"""
import itertools
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql

database, files, *sockets = sys.argv[1:]
violations = []


def run(*statements, user="root", password=""):
    """On any server. Returns the first value of the last statement."""
    with pymysql.connect(unix_socket=random.choice(sockets), user=user, password=password, database=database,
                         autocommit=True, read_timeout=300) as link, link.cursor() as cursor:
        for statement in statements:
            cursor.execute(statement)
        return (cursor.fetchone() or [None])[0]


class Rule:
    """Each change gives it a higher number, and each use shows the number that was in force."""

    def __init__(self, change, *use):
        self.statement, self.statements = change, use
        self.numbers, self.returned = itertools.count(1), 0

    def change(self):
        number = next(self.numbers)
        run(self.statement.format(number))
        self.returned = number

    def observe(self):
        return run(*self.statements)

    def use(self):
        floor = self.returned
        seen = self.observe()
        if seen < floor:
            violations.append(f"{seen} is in force after: {self.statement.format(floor)}")


class Password(Rule):
    def observe(self):
        number = self.returned - random.randint(0, 1)
        run("SELECT count(*) FROM stamped", user=f"clerk_{database}", password=str(number))
        return number


class Counter:
    """Sessions add to it under a lock, without a transaction."""

    def __init__(self, table, lock):
        self.table, self.lock, self.sums = table, lock, set()
        run(f"CREATE TABLE {table} (id INT PRIMARY KEY, n INT)", f"INSERT INTO {table} VALUES (1, 0)")

    def add(self):
        total = run("SET @got = 1", self.lock, f"SELECT n + 1 INTO @n FROM {self.table}",
                    f"UPDATE {self.table} SET n = @n + sleep(0.1) WHERE id = 1 AND @got", "SELECT if(@got, @n, NULL)")
        if total in self.sums:
            violations.append(f"two sessions have committed {total} under: {self.lock}")
        if total is not None:
            self.sums.add(total)


def schedule(numbers=itertools.count()):
    number = next(numbers)
    run("SET GLOBAL event_scheduler = ON",
        f"CREATE EVENT e{number} ON SCHEDULE AT now() + INTERVAL 2 SECOND DO INSERT INTO runs VALUES ({number})")


def repeat(work, pause, kind):
    while os.path.exists(files + ".running"):
        time.sleep(random.uniform(0, pause))
        try:
            work()
        except pymysql.MySQLError as error:
            if "timed out" in str(error):
                violations.append(f"a wait of '{kind}' does not end")
            continue
        with open(f"{files}.{kind}.out", "a") as progress:
            print("done", file=progress)


def main():
    run("CREATE TABLE stamped (id SERIAL, n INT DEFAULT 0)", "CREATE TABLE shaped LIKE stamped", "CREATE TABLE runs (n INT)",
        "SET ndb_share_accounts = ON", f"GRANT SELECT ON {database}.* TO clerk_{database}@localhost IDENTIFIED BY '0'")
    rules = {
        "view": Rule("CREATE OR REPLACE VIEW v AS SELECT {}", "SELECT * FROM v"),
        "function": Rule("CREATE OR REPLACE FUNCTION f() RETURNS INT DETERMINISTIC RETURN {}", "SELECT f()"),
        "trigger": Rule("CREATE OR REPLACE TRIGGER g BEFORE INSERT ON stamped FOR EACH ROW SET NEW.n = {}",
                        "INSERT INTO stamped () VALUES () RETURNING n"),
        "default": Rule("ALTER TABLE shaped ALTER n SET DEFAULT {}", "INSERT INTO shaped () VALUES () RETURNING n"),
        "account": Password(f"ALTER USER clerk_{database}@localhost IDENTIFIED BY '{{}}'"),
    }
    counters = [Counter("till", "SET @got = get_lock('till', 60)"), Counter("ledger", "LOCK TABLES ledger WRITE")]
    clients = [(schedule, 1, "event")] + [(counter.add, 0.2, counter.table) for counter in counters * 3]
    for kind, rule in rules.items():
        clients += [(rule.change, 1, f"new_{kind}")] + [(rule.use, 0.3, kind)] * 2
    for _, _, kind in clients:
        open(f"{files}.{kind}.out", "w").close()
    with ThreadPoolExecutor(len(clients)) as pool:
        list(pool.map(repeat, *zip(*clients)))
    if not run("SELECT count(*) FROM runs"):
        violations.append("no event has run")
    if repeated := run("SELECT concat('e', n) FROM runs GROUP BY n HAVING count(*) > 1"):
        violations.append(f"event {repeated} has run twice")
    sys.exit("\n".join(violations) or 0)


main()
