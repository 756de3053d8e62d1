"""The figures of scripts/bench --only fulltext, as one line of JSON.

    fulltext.py PROGRAMS DOCUMENTS

A MariaDB server in front of two data nodes loads and searches a table of NDB and one of InnoDB, in turn. Ratios compare the
medians of the seconds, so less is better.
"""
import itertools
import json
import random
import sys
import tempfile

from harness import INNODB, Database, Session, compare_seconds, sandbox

PROGRAMS, DOCUMENTS = sys.argv[1], min(int(sys.argv[2]), 100_000)
WORDS, VOCABULARY, SEARCHES, LOAD_TURNS = 200, 50_000, 300, 3
ENGINES = ("ndbcluster", "innodb")
MEMORY = f"--set=DataMemory={DOCUMENTS // 40 + 256}M"
draw = random.Random(1)
vocabulary = ["".join(draw.choices("abcdefghijklmnopqrstuvwxyz", k=draw.randint(4, 10))) for _ in range(VOCABULARY)]


def write_documents(path: str) -> None:
    """The frequencies of the words follow Zipf's law."""
    weights = list(itertools.accumulate(1 / rank for rank in range(1, VOCABULARY + 1)))
    with open(path, "w", encoding="ascii") as file:
        for key in range(DOCUMENTS):
            print(key, " ".join(draw.choices(vocabulary, cum_weights=weights, k=WORDS)), sep="\t", file=file)


class Server(Session):
    def __init__(self, socket: str) -> None:
        database = Database(socket, "ndbcluster")
        database.create()
        super().__init__(database)

    def load(self, engine: str, path: str) -> float:
        self.seconds(f"CREATE OR REPLACE TABLE {engine} (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)) ENGINE={engine}")
        return self.seconds(f"LOAD DATA INFILE '{path}' INTO TABLE {engine}")

    def search(self) -> list[float]:
        words = " ".join(draw.sample(vocabulary[VOCABULARY // 2:], 2))
        seconds, rows = [], []
        for engine in ENGINES:
            seconds.append(self.seconds(f"SELECT id FROM {engine} WHERE MATCH (body) AGAINST ('{words}')"))
            rows.append(sorted(self.cursor.fetchall()))
        assert rows[0] == rows[1], f"the engines find different rows for {words}"
        return seconds

    def bytes_on_one_node(self) -> int:
        self.cursor.execute("SELECT max(used) FROM ndbinfo.memoryusage WHERE memory_type = 'Data memory'")
        return int(self.cursor.fetchone()[0])


def measure(path: str, server: Server) -> dict[str, float]:
    write_documents(path)
    empty = server.bytes_on_one_node()
    server.cursor.execute("CREATE TABLE plain (id INT PRIMARY KEY, body TEXT) ENGINE=ndbcluster")
    server.cursor.execute(f"LOAD DATA INFILE '{path}' INTO TABLE plain")
    rows = server.bytes_on_one_node() - empty
    loads = [[server.load(engine, path) for engine in ENGINES]]
    index = server.bytes_on_one_node() - empty - 2 * rows
    print(f"  the index takes {index / 2**20:.0f} MiB on each replica, the rows {rows / 2**20:.0f} MiB", file=sys.stderr)
    figures = compare_seconds("search", [server.search() for _ in range(SEARCHES)])
    loads += [[server.load(engine, path) for engine in ENGINES] for _ in range(LOAD_TURNS - 1)]
    return figures | compare_seconds("load", loads) | {"index_bytes": index, "indexed_rows_bytes": rows}


with (tempfile.TemporaryDirectory(prefix="ndb-measure.") as scratch,
      sandbox(PROGRAMS, f"{scratch}/cluster", ["--sql-servers=1", MEMORY], INNODB) as variables):
    print(json.dumps(measure(f"{scratch}/documents.tsv", Server(variables["NDB_SQL_SOCKETS"]))))
