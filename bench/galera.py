"""A Galera cluster of two members, from the MariaDB server that the build has fetched."""
import contextlib
import os
import shutil
import signal
import sys
import time
from collections.abc import Iterator

from harness import INNODB, output, sql

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../scripts"))
import cluster  # noqa: E402

# Galera calls a script even if the joiner has the files already. This one only passes their position on; the stock scripts
# need an rsync daemon or mariadb-backup.
STATE_TRANSFER = """#!/bin/sh
while [ $# -gt 0 ]; do case $1 in --role) role=$2 ;; --gtid) gtid=$2 ;; esac; shift; done
if [ "$role" = donor ]; then echo "$gtid" >"$0.gtid" && echo continue && echo "done $gtid" && exit; fi
echo "ready 127.0.0.1"
for _ in $(seq 600); do [ -s "$0.gtid" ] && exec cat "$0.gtid"; sleep 0.1; done
exit 1
"""


def await_members(socket: str, members: int, log: str) -> None:
    question = ("SELECT group_concat(variable_value ORDER BY variable_name) FROM information_schema.global_status "
                "WHERE variable_name IN ('wsrep_cluster_size', 'wsrep_local_state_comment')")
    end = time.monotonic() + 120
    while time.monotonic() < end:
        with contextlib.suppress(cluster.Failed):
            if sql(socket, question) == f"{members},Synced":
                return
        time.sleep(0.2)
    sys.exit("Galera did not start:\n" + output("tail", "-n", "30", log))


@contextlib.contextmanager
def pair(programs: str, directory: str) -> Iterator[list[str]]:
    """Yields the sockets of two servers. The second begins with a copy of the first one's files."""
    usr = f"{programs}/mariadb/server/usr"
    addresses = [f"127.0.0.1:{port}" for port in cluster.free_ports(4)]
    servers = contextlib.ExitStack()

    def start(n: int) -> None:
        options = [*INNODB, f"basedir={usr}", f"datadir={directory}/{n}", f"socket={directory}/{n}.sock",
                   f"user={os.geteuid()}", "skip_networking", "character_set_server=utf8mb4", "binlog_format=ROW",
                   "innodb_autoinc_lock_mode=2", "wsrep_on=ON", "wsrep_provider=/usr/lib/galera/libgalera_smm.so",
                   "wsrep_sst_method=copied", "wsrep_slave_threads=4", f"wsrep_node_address={addresses[n]}",
                   f"wsrep_cluster_address=gcomm://{addresses[0] if n else ''}", "wsrep_auto_increment_control=OFF",
                   f"wsrep_provider_options=gmcast.listen_addr=tcp://{addresses[n]};ist.recv_addr={addresses[2 + n]}"]
        server = cluster.Process(["env", f"PATH={directory}:{os.environ['PATH']}", f"{usr}/sbin/mariadbd", "--no-defaults",
                                  *(f"--{option}" for option in options)], f"{directory}/{n}.log")
        server.start()
        servers.callback(server.kill, signal.SIGTERM)
        await_members(f"{directory}/{n}.sock", n + 1, server.log)

    os.mkdir(directory)
    with open(os.open(f"{directory}/wsrep_sst_copied", os.O_WRONLY | os.O_CREAT, 0o700), "w", encoding="ascii") as script:
        script.write(STATE_TRANSFER)
    output(f"{usr}/bin/mariadb-install-db", "--no-defaults", f"--basedir={usr}", f"--datadir={directory}/0",
           "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve", "--force",
           "--innodb-log-file-size=16M")
    with servers:
        start(0)
    shutil.copytree(f"{directory}/0", f"{directory}/1", ignore=shutil.ignore_patterns("galera.cache"))
    with servers:
        start(0)
        start(1)
        yield [f"{directory}/{n}.sock" for n in range(2)]
