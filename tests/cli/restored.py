"""Compares tables of the cluster with the content that a backup is known to have: restored.py EXPECTED TABLE[=NAME].."""
import base64
import decimal
import json
import re
import struct
import subprocess
import sys


def rows_of(table, hidden_key):
    columns = '*, "$PK"' if hidden_key else "*"
    out = subprocess.run(["ndb-sql", "--format=json", "-e", f'SELECT {columns} FROM "{table}"'],
                         check=True, capture_output=True, text=True).stdout
    found = json.loads(out)
    return found if isinstance(found, list) else found["rows"]


def plain(column, value):
    """The same for both sides."""
    if column in ("f", "f_n") and isinstance(value, (int, float)):  # FLOAT has single precision
        value = struct.unpack("f", struct.pack("f", value))[0]
    if isinstance(value, dict):
        return "0x" + base64.b64decode(value["b64"]).hex()
    if isinstance(value, (int, float)) or (isinstance(value, str) and re.fullmatch(r"-?\d+(\.\d+)?", value)):
        number = decimal.Decimal(repr(value) if isinstance(value, float) else str(int(value) if isinstance(value, bool) else value))
        return str(number.normalize()) if number else "0"
    return value


def main():
    decimal.getcontext().prec = 80
    expected_dir, tables = sys.argv[1], sys.argv[2:]
    for word in tables:
        table, _, name = word.partition("=")
        with open(f"{expected_dir}/{table}.jsonl", encoding="utf-8") as f:
            expected = [json.loads(line) for line in f]
        wanted = sorted(json.dumps({k: plain(k, v) for k, v in r.items()}, sort_keys=True) for r in expected)
        rows = rows_of(name or table, any("$PK" in r for r in expected))
        found = sorted(json.dumps({k: plain(k, v) for k, v in r.items()}, sort_keys=True) for r in rows)
        if wanted != found:
            lost, extra = set(wanted) - set(found), set(found) - set(wanted)
            print(f"{table}: {len(wanted)} rows expected, {len(found)} found")
            for a, b in list(zip(sorted(lost), sorted(extra)))[:3]:  # the columns that differ
                a, b = json.loads(a), json.loads(b)
                print({k: (a[k], b.get(k)) for k in a if a[k] != b.get(k)})
            sys.exit(1)


main()
