#!/usr/bin/env python3
"""predicates.py DATABASE FILES SOCKET..: the simulator's workload `isolation` on the table `items`, through SQL servers.

It runs while FILES.running exists, and then prints its history for `ndb-history --predicates`. It fails if a client has met
an error that is neither retryable nor the loss of its server.
"""
import collections
import itertools
import os
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql

CLIENTS_PER_SERVER = 2
KEYS_IN_USE, VALUES = 12, 100
GRAVE = 1_000_000  # a deleted row leaves its writers at its key plus this
RETRYABLE = {1020, 1205, 1213, 1412}
SERVER_LOST = {2003, 2006, 2013}

database, files, *sockets = sys.argv[1:]
history, doomed, mutex = [], set(), threading.Lock()


def connect(socket):
    return pymysql.connect(unix_socket=socket, user="root", database=database, autocommit=True, read_timeout=300)


def some_key():
    return next(key for key in itertools.count() if key not in doomed) + random.randrange(KEYS_IN_USE)


class Part:
    """What has one place in the serial order: a snapshot, or all that a transaction does under locks."""

    def __init__(self, cursor):
        self.cursor, self.outcome, self.lines, self.began, self.ended = cursor, "aborted", [], time.monotonic_ns(), 0
        with mutex:
            self.number = len(history)
            history.append(self)

    def end(self):
        self.outcome, self.ended = "committed", time.monotonic_ns()

    def select(self, predicate, condition, clause):
        self.cursor.execute(f"SELECT id, value, writers FROM items WHERE {condition} {clause}")
        rows = self.cursor.fetchall()
        self.lines += [predicate, *(f"row {key}{writers}" for key, _, writers in rows)]
        return rows

    def read(self, clause=""):
        key, low = some_key(), random.randrange(VALUES)
        high = low + random.randrange(VALUES // 2)
        if random.random() < 0.4:
            self.select(f"key {key}", f"id = {key}", clause)
        else:
            column = random.choice(["value", "value", "value + 0"])  # by the index, or not
            self.select(f"range {low} {high}", f"{column} BETWEEN {low} AND {high}", clause)

    def write(self, key, locks_absence):
        rows = self.select(f"key {key}", f"id = {key}", "FOR UPDATE")
        if not rows and not locks_absence:
            self.lines.pop()
        if not rows and (key in doomed or not locks_absence):
            return
        _, value, writers = rows[0] if rows else (key, 0, "")
        value, writers = value + random.randrange(VALUES // 3), f"{writers} {self.number}"
        self.lines.append(f"write {key} {value if value <= VALUES else ''}")
        if value > VALUES:
            doomed.add(key)
            self.cursor.execute(f"DELETE FROM items WHERE id = {key}")
            self.cursor.execute(f"INSERT INTO items VALUES ({key + GRAVE}, {GRAVE}, '{writers}')")
        elif rows:
            self.cursor.execute(f"UPDATE items SET value = {value}, writers = '{writers}' WHERE id = {key}")
        else:
            self.cursor.execute(f"INSERT INTO items VALUES ({key}, {value}, '{writers}')")


def transaction(cursor):
    level = random.choice(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE", None])
    if level is None:
        alone = Part(cursor)
        alone.read()
        return alone.end()
    cursor.execute(f"SET TRANSACTION ISOLATION LEVEL {level}")
    cursor.execute("BEGIN")
    locking, snapshot = Part(cursor), None
    for _ in range(random.randrange(4)):
        if level == "SERIALIZABLE" or (level == "REPEATABLE READ" and random.random() < 0.3):
            locking.read("" if level == "SERIALIZABLE" else random.choice(["FOR UPDATE", "LOCK IN SHARE MODE"]))
            continue
        is_new = snapshot is None or level == "READ COMMITTED"
        snapshot = Part(cursor) if is_new else snapshot
        snapshot.read()
        if is_new:
            snapshot.end()
    for key in {some_key() for _ in range(random.randrange(3))}:
        locking.write(key, level != "READ COMMITTED")
    locking.outcome = "unknown"
    cursor.execute("COMMIT")
    return locking.end()


def client(socket):
    errors, connection = collections.Counter(), None
    while os.path.exists(files + ".running"):
        time.sleep(random.uniform(0, 0.02))
        try:
            connection = connection or connect(socket)
            transaction(connection.cursor())
        except pymysql.MySQLError as error:
            errors[error.args[0]] += 1
            if error.args[0] not in RETRYABLE | SERVER_LOST:
                print(repr(error), file=sys.stderr, flush=True)
                raise
            if connection and connection.open:
                connection.close()  # which rolls back
            connection = None
    return errors


def main():
    with ThreadPoolExecutor(len(sockets) * CLIENTS_PER_SERVER) as pool:
        errors = sum(pool.map(client, sockets * CLIENTS_PER_SERVER), collections.Counter())
    for part in history:
        print(f"{part.outcome} {part.began} {part.ended}", *part.lines, sep="\n")
    with connect(sockets[0]).cursor() as cursor:
        cursor.execute("SELECT id, writers FROM items FOR UPDATE")  # it waits for commits whose outcome is unknown
        for key, writers in cursor:
            print(f"final {key % GRAVE}{writers}")
    print(dict(collections.Counter(part.outcome for part in history)), "errors:", dict(errors), file=sys.stderr)
    assert doomed, "no row has reached its end"


main()
