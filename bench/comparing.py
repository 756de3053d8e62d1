"""The figures of scripts/bench --only compare, as one line of JSON.

    comparing.py PROGRAMS ROWS

One server has a table like sysbench's in InnoDB, and another has it in the cluster. ndb-compare and a dump of each take turns.
"""
import json
import statistics
import subprocess
import sys
import tempfile
import time

import harness

PROGRAMS, ROWS = sys.argv[1], int(sys.argv[2])
TURNS = 5


def seconds(*command: str) -> float:
    began = time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def load(socket: str, engine: str, option_file: str) -> None:
    with open(option_file, "w", encoding="utf-8") as file:
        print("[client]", f"socket = {socket}", "user = root", sep="\n", file=file)
    harness.sql(socket, f"""CREATE DATABASE d; USE d;
        CREATE TABLE t (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL) ENGINE={engine}
        SELECT seq id, seq % 1000 k, left(sha2(seq, 512), 119) c, left(sha2(seq, 256), 59) pad FROM seq_1_to_{ROWS};
        ANALYZE TABLE t""")


def main() -> None:
    options = ["--sql-servers=1", harness.memory_for(ROWS)]
    with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
          harness.sandbox(PROGRAMS, f"{scratch}/old", ["--sql-servers=1"], ["innodb_buffer_pool_size = 1G"]) as old,
          harness.sandbox(PROGRAMS, f"{scratch}/new", options, []) as new):
        innodb, ndb = f"{scratch}/innodb.cnf", f"{scratch}/ndb.cnf"
        load(old["NDB_SQL_SOCKETS"], "InnoDB", innodb)
        load(new["NDB_SQL_SOCKETS"], "NDB", ndb)
        turns = [[seconds(f"{PROGRAMS}/ndb-compare", "--quiet", f"--source={innodb}", f"--target={ndb}", "d"),
                  *(seconds("mariadb-dump", f"--defaults-file={file}", "--single-transaction", "d") for file in (innodb, ndb))]
                 for _ in range(TURNS)]
    compare, innodb_dump, ndb_dump = (statistics.median(turn[n] for turn in turns) for n in range(3))
    print(json.dumps({"compare_seconds": round(compare, 2), "compare_vs_innodb_dump": round(compare / innodb_dump, 2),
                      "compare_vs_ndb_dump": round(compare / ndb_dump, 2)}))


if __name__ == "__main__":
    main()
