"""What the benchmarks of MariaDB share: a sandbox with SQL servers, its client, and rows to load."""
import contextlib
import os
import shlex
import sys
from collections.abc import Iterator, Sequence

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

# Like the cluster, InnoDB has all rows in memory, and does not wait for its disk at a commit.
INNODB = ["innodb_flush_log_at_trx_commit=0", "innodb_buffer_pool_size=1G", "innodb_log_file_size=512M"]


def output(*words: str) -> str:
    return str(cluster.run(*words).stdout)


def sql(socket: str, statements: str) -> str:
    return output("mariadb", "--no-defaults", f"--socket={socket}", "--user=root", "--batch", "--skip-column-names",
                  "-e", statements).strip()


@contextlib.contextmanager
def sandbox(programs: str, directory: str, options: Sequence[str], server_options: Sequence[str]) -> Iterator[dict[str, str]]:
    """Yields the variables of `ndb-sandbox env`. The options go to `ndb-sandbox start`, the server options to MariaDB."""
    def tool(*words: str) -> str:
        return output(f"{programs}/ndb-sandbox", *words, f"--dir={directory}")

    tool("start", "--set=FragmentLogFileSize=64M", *options)
    try:
        with open(f"{directory}/sql/servers.cnf", "a", encoding="utf-8") as file:
            print(*server_options, sep="\n", file=file)
        tool("stop")
        tool("start")
        yield dict(word.split("=", 1) for word in shlex.split(tool("env")) if "=" in word)
    finally:
        tool("destroy")


def memory_for(rows: int) -> str:
    """The option of a sandbox that holds so many of sysbench's rows."""
    return f"--set=DataMemory={rows * 600 // 2**20 + 256}M"


def write_rows(path: str, rows: int) -> None:
    """Rows like sysbench's, in the order of their keys."""
    with open(path, "w", encoding="ascii") as file:
        for key in range(1, rows + 1):
            digits = f"{key * 2654435761 % 10**11:011}"
            print(key, int(digits) % rows, "-".join([digits] * 10), "-".join([digits] * 5), sep="\t", file=file)
