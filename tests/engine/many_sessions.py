#!/usr/bin/env python3
"""many_sessions.py SOCKET DATABASE SESSIONS TABLES: so many sessions are each in a transaction and in a join at once.

Each join stops at its first row, with a scan of every table open, until all have come so far. The sessions share no
row. It prints how many of them had each outcome.
"""
import collections
import resource
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pymysql

PATIENCE_S = 300
JOINED_TABLES_MAX = 61
LEVELS = ("REPEATABLE READ", "READ COMMITTED", "READ UNCOMMITTED")

socket, database = sys.argv[1:3]
sessions, tables = map(int, sys.argv[3:])


def connect():
    settings = "SET ndb_share_locks = OFF, join_cache_level = 0"
    return pymysql.connect(unix_socket=socket, user="root", database=database, init_command=settings).cursor()


def query(number, first):
    """Joins the tables from `first` on. Those that do not fit into one join go into a dependent subquery."""
    end = min(tables, first + JOINED_TABLES_MAX)
    joins = " ".join(f"STRAIGHT_JOIN item t{i} ON t{i}.price + t{i - 1}.price > 0" for i in range(first + 1, end))
    value = f"GET_LOCK('gate{number}', {PATIENCE_S} + t0.id + t{end - 1}.id)" if end == tables else query(number, end)
    return f"(SELECT {value} FROM item t{first} {joins} LIMIT 1)"


def work(number, cursor):
    try:
        cursor.execute(f"SET TRANSACTION ISOLATION LEVEL {LEVELS[number % len(LEVELS)]}")
        cursor.execute(f"INSERT INTO visit VALUES ({number})")
        cursor.execute(query(number, 0))
        cursor.execute("COMMIT")
        return "committed"
    except pymysql.Error as error:
        return f"error {error.args[0]} ({error.args[1]})"
    finally:
        cursor.connection.close()


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
gates = connect()
gates.execute(f"SET GLOBAL max_connections = {sessions + 151}")
gates.execute("CREATE OR REPLACE TABLE visit (id INT PRIMARY KEY)")
gates.execute("CREATE OR REPLACE TABLE item (id INT PRIMARY KEY) SELECT seq id, seq price FROM seq_1_to_300")
gates.execute(f"SELECT GET_LOCK(concat('gate', seq), 0) FROM seq_0_to_{sessions}")
with ThreadPoolExecutor(sessions) as pool:
    outcomes = [pool.submit(work, number, connect()) for number in range(sessions)]
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        waiting = gates.execute("SELECT id FROM information_schema.processlist WHERE state = 'User lock'")
        if waiting + sum(outcome.done() for outcome in outcomes) >= sessions:
            break
        time.sleep(0.1)
    else:
        print("some sessions have not reached their gate")
    gates.execute("DO RELEASE_ALL_LOCKS()")
for outcome, count in sorted(collections.Counter(outcome.result() for outcome in outcomes).items()):
    print(count, outcome)
