"""Uses the restored tables of NDB Cluster's backups through the MariaDB servers in $NDB_SQL_SOCKETS.

    native_tables.py EXPECTED [COMMAND..]

EXPECTED holds a file TABLE.jsonl with the known rows of each table. While each shell command runs, the servers take turns
to change rows of all tables, and each change is read back through another server. Before the first command and after
each one, every row is compared with a model.
"""
import base64
import collections
import decimal
import json
import os
import random
import struct
import subprocess
import sys
import time
from pathlib import Path

import pymysql

RETRIED = (1205, 1213)
INTEGERS = ("tinyint", "smallint", "mediumint", "int", "bigint", "year", "bit")


def run(server, statement, values=None):
    for tries_left in reversed(range(50)):
        try:
            server.execute(statement, values)
            return server.fetchall()
        except pymysql.MySQLError as error:
            if error.args[0] not in RETRIED or not tries_left:
                sys.exit(f"{statement[:300]}: {error}")


def typed(kind, value):
    """The same for a value of the JSON files and for one from MariaDB."""
    if value is None or isinstance(value, dict):
        return value and base64.b64decode(value["b64"])
    if kind == "float":
        return struct.unpack("f", struct.pack("f", float(value)))[0]
    return int(value) if kind in INTEGERS else {"double": float, "decimal": decimal.Decimal}.get(kind, lambda v: v)(value)


class Table:
    def __init__(self, server, path):
        [(database,)] = run(server, "SELECT table_schema FROM information_schema.tables WHERE table_name = %s", [path.stem])
        self.name = f"`{database}`.`{path.stem}`"
        run(server, f"SELECT 1 FROM {self.name} LIMIT 0")
        this = "WHERE table_schema = %s AND table_name = %s"
        self.kinds = dict(run(server, f"SELECT column_name, data_type FROM information_schema.columns {this} "
                              "ORDER BY ordinal_position", [database, path.stem]))
        parts = run(server, f"SELECT index_name, column_name, non_unique FROM information_schema.statistics {this}",
                    [database, path.stem])
        self.indexes = {index: column for index, column, _ in reversed(parts)}
        self.key = [column for index, column, _ in parts if index == "PRIMARY"]
        self.unique = {column for _, column, repeats in parts if not int(repeats)}
        known = [json.loads(line) for line in path.read_bytes().splitlines()]
        assert all(row.keys() - {"$PK"} == self.kinds.keys() for row in known), self.name
        self.rows = [self.row(row[column] for column in self.kinds) for row in known]
        self.absent = [] if known else [self.row(str(n) for _ in self.kinds) for n in range(1, 9)]

    def row(self, values):
        return {column: typed(kind, value) for (column, kind), value in zip(self.kinds.items(), values)}

    def expect(self, server, rows, clauses="", values=None):
        exact = {"float": "CAST(`{}` AS DOUBLE)", "bit": "`{}` + 0"}
        columns = ", ".join(exact.get(kind, "`{}`").format(column) for column, kind in self.kinds.items())
        read = map(self.row, run(server, f"SELECT {columns} FROM {self.name} {clauses}", values))
        found, wanted = (collections.Counter(tuple(row.values()) for row in side) for side in (read, rows))
        if found != wanted:
            sys.exit(f"{self.name} {clauses}:\nlacks {str(wanted - found)[:900]}\nhas   {str(found - wanted)[:900]}")

    def compare(self, servers):
        self.expect(servers[0], self.rows)
        for index, column in self.indexes.items():
            self.expect(servers[1], self.rows, f"FORCE INDEX (`{index}`) ORDER BY `{column}`")

    def change_a_row(self, writer, reader, draw):
        action = draw.choice(["insert"] * bool(self.absent) + ["update", "delete"] * bool(self.rows))
        source = self.absent if action == "insert" else self.rows
        row = source.pop(draw.randrange(len(source)))
        key = self.key or list(self.kinds)
        where = "WHERE " + " AND ".join(f"`{c}` = %s" if self.key else f"BINARY `{c}` <=> %s" for c in key)
        old_key = [row[c] for c in key]
        assignments = ", ".join(f"`{c}` = %s" for c in row)
        if action == "delete":
            run(writer, f"DELETE FROM {self.name} {where} LIMIT 1", old_key)
        elif action == "insert":
            run(writer, f"INSERT INTO {self.name} SET {assignments}", [*row.values()])
        else:
            row = {c: row[c] if c in self.unique else draw.choice(self.rows or self.absent)[c] for c in row}
            run(writer, f"UPDATE {self.name} SET {assignments} {where} LIMIT 1", [*row.values(), *old_key])
        (self.absent if action == "delete" else self.rows).append(row)
        same_key = [row] * (action != "delete") if self.key else [other for other in self.rows if other == row]
        self.expect(reader, same_key, where, [row[c] for c in key])


def main():
    servers = [pymysql.connect(unix_socket=socket, user="root", autocommit=True, conv=pymysql.converters.encoders,
                               init_command="SET time_zone = '+00:00'", read_timeout=300).cursor()
               for socket in os.environ["NDB_SQL_SOCKETS"].split()]
    tables = [Table(servers[0], path) for path in sorted(Path(sys.argv[1]).glob("*.jsonl"))]
    draw = random.Random(1)
    for table in tables:
        table.compare(servers)
    for command in sys.argv[2:]:
        rounds = 0
        with subprocess.Popen(["timeout", "600", "bash", "-ec", command], stdout=sys.stderr) as process:
            while rounds < 6 or process.poll() is None:
                rounds += 1
                servers.reverse()
                for table in tables:
                    table.change_a_row(*servers, draw)
                time.sleep(0.01)
        assert process.returncode == 0, command
        print(f"{rounds} changes of each table beside: {command}", file=sys.stderr)
        for table in tables:
            table.compare(servers)
    print(len(tables), "tables")


main()
