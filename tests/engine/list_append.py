#!/usr/bin/env python3
"""list_append.py DATABASE FILES SOCKET..: the workload list-append on the table `lists`, through SQL servers.

It runs while FILES.running exists, and adds a line to FILES.listsN.out for each commit on server N. Then it prints its
history for ndb-history. It fails if a client has met an error that is neither retryable nor the loss of its server.
"""
import collections
import itertools
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql

CLIENTS_PER_SERVER = 3
KEYS_IN_USE, TRANSACTIONS_PER_KEY = 6, 8  # the keys in use move on, so lists stay short and clients still collide
RETRYABLE = {1020, 1205, 1213, 1412}  # the first and the last: a row or a table has changed since the snapshot
SERVER_LOST = {2003, 2006, 2013}
CLUSTER_ERROR = 1296

database, files, *sockets = sys.argv[1:]
numbers, elements = itertools.count(), itertools.count(1)


def connect(socket):
    return pymysql.connect(unix_socket=socket, user="root", database=database, autocommit=True, read_timeout=300)


class Transaction:
    def __init__(self, connection, rows):
        self.number = next(numbers)
        self.cursor = connection.cursor()
        self.outcome, self.lines = "aborted", []
        first = self.number // TRANSACTIONS_PER_KEY
        self.keys = [(first + k) % rows for k in random.sample(range(KEYS_IN_USE), random.randint(1, 4))]
        if random.random() < 0.98:  # else there may be a deadlock
            self.keys.sort()

    def select(self, key, clause=""):
        assert self.cursor.execute(f"SELECT elements FROM lists WHERE id = {key} {clause}") == 1, key
        return self.cursor.fetchone()[0]

    def read(self, key, clause=""):
        seen = self.select(key, clause)
        self.lines.append(f"{'locked' if clause else 'read'} {key}{seen}")
        return seen

    def new_elements(self, key):
        new = "".join(f" {next(elements)}" for _ in range(random.randint(1, 2)))
        self.lines.append(f"append {key}{new}")
        return new

    def append(self, key):
        new = self.new_elements(key)
        self.cursor.execute(f"UPDATE lists SET elements = concat(elements, '{new}') WHERE id = {key}")
        return new

    def commit(self, statement="COMMIT"):
        self.outcome = "unknown"
        self.cursor.execute(statement)
        self.outcome = "committed"

    # ---- what a transaction does with one key

    def read_shared(self, key):
        self.read(key, "LOCK IN SHARE MODE")

    def append_and_see(self, key):
        new = self.append(key)
        assert self.select(key).endswith(new), (key, new)

    def read_and_write(self, key):
        longer = self.read(key, "FOR UPDATE") + self.new_elements(key)
        self.cursor.execute(f"UPDATE lists SET elements = '{longer}' WHERE id = {key}")

    def upsert(self, key):
        self.cursor.execute(f"INSERT INTO lists (id, elements) VALUES ({key}, '') "
                            f"ON DUPLICATE KEY UPDATE elements = concat(elements, '{self.new_elements(key)}')")

    def append_and_undo(self, key):
        self.cursor.execute("SAVEPOINT s")
        self.cursor.execute(f"UPDATE lists SET elements = concat(elements, ' 0') WHERE id = {key}")
        self.cursor.execute("ROLLBACK TO s")

    # ---- kinds of transactions

    def interactive(self):
        self.cursor.execute("BEGIN")
        for key in self.keys:
            random.choice([self.read, self.read_shared, self.append, self.append_and_see, self.read_and_write,
                           self.upsert, self.append_and_undo])(key)
        if random.random() < 0.05:
            self.cursor.execute("ROLLBACK")
        else:
            self.commit()

    def autocommitted(self):
        cases = " ".join(f"WHEN {key} THEN '{self.new_elements(key)}'" for key in self.keys)
        self.commit(f"UPDATE lists SET elements = concat(elements, CASE id {cases} END) "
                    f"WHERE id IN ({', '.join(map(str, self.keys))})")

    def snapshot(self):
        self.cursor.execute("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        for key in self.keys:
            self.lines.append(f"locked {key}{self.select(key)}")
        self.commit()


def client(server, rows):
    history, errors, connection = [], collections.Counter(), None
    while os.path.exists(files + ".running"):
        time.sleep(random.uniform(0, 0.02))
        transaction = None
        kind = random.choices([Transaction.interactive, Transaction.autocommitted, Transaction.snapshot], [6, 3, 1])[0]
        try:
            connection = connection or connect(sockets[server - 1])
            transaction = Transaction(connection, rows)
            history.append(transaction)
            kind(transaction)
            if transaction.outcome == "committed":
                with open(f"{files}.lists{server}.out", "a") as progress:
                    print(transaction.number, file=progress)
        except pymysql.MySQLError as error:
            code = error.args[0]
            errors[code] += 1
            if code not in RETRYABLE | SERVER_LOST and (code, kind) != (CLUSTER_ERROR, Transaction.snapshot):
                raise
            if code in RETRYABLE and transaction:
                transaction.outcome = "aborted"
            if connection and connection.open:
                connection.close()  # which rolls back
            connection = None
    return history, errors


def client_that_reports(server, rows):
    try:
        return client(server, rows)
    except Exception as error:
        print(f"server {server}: {error!r}", file=sys.stderr, flush=True)
        raise


def main():
    with connect(sockets[0]).cursor() as cursor:
        rows = cursor.execute("SELECT id FROM lists")
    servers = list(range(1, len(sockets) + 1)) * CLIENTS_PER_SERVER
    with ThreadPoolExecutor(len(servers)) as pool:
        histories, errors = zip(*pool.map(client_that_reports, servers, itertools.repeat(rows)))
    for transaction in itertools.chain(*histories):
        print(f"{transaction.outcome} {transaction.number}", *transaction.lines, sep="\n")
    with connect(sockets[0]).cursor() as cursor:
        cursor.execute("SELECT id, elements FROM lists FOR UPDATE")  # it waits for commits whose outcome is unknown
        for key, final in cursor:
            print(f"final {key}{final}")
    outcomes = collections.Counter(transaction.outcome for transaction in itertools.chain(*histories))
    print(dict(outcomes), "errors:", dict(sum(errors, collections.Counter())), file=sys.stderr)


main()
