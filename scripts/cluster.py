"""What scripts/chaos and scripts/scale share: clusters of real processes on this machine.

Start programs only through Process, so that whoever starts a cluster can end every process of it by its own number.
"""
import json
import os
import signal
import socket
import subprocess

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
NO_GROUP = 65536  # NodeGroup of a data node that belongs to no node group yet


class Failed(Exception):
    """Ends a run, with one sentence that says why."""


def run(*words, check=True, **more):
    """Runs a program to its end; standard output and standard error come back together."""
    result = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, stdin=subprocess.DEVNULL, **more)
    if check and result.returncode != 0:
        raise Failed(f"{' '.join(words)}: status {result.returncode}: {result.stdout.strip()}")
    return result


def build_programs(*targets):
    """Builds the tools, and these targets, with the release preset; installs what is missing for that. Returns their folder."""
    subprocess.run(["bash", "-c", 'set -e; . scripts/lib.sh; install_packages; build release tools "$@"', "bash", *targets], cwd=ROOT,
                   check=True, stdout=2, stdin=subprocess.DEVNULL)
    return os.path.join(ROOT, "build/release")


def free_ports(count):
    """So many different ports of 127.0.0.1 on which nobody listens now."""
    sockets = [socket.socket() for _ in range(count)]
    for s in sockets:
        s.bind(("127.0.0.1", 0))
    ports = [s.getsockname()[1] for s in sockets]
    for s in sockets:
        s.close()
    return ports


def configuration(directory, servers, nodes, defaults, clients=4):
    """The text of config.ini. servers: {id: (host, port)}; nodes: {id: (host, node group or None)}; defaults: NAME=VALUE lines of
    all data nodes. Every process keeps its files in the directory."""
    lines = ["[ndbd default]", f"DataDir={directory}", *defaults]
    for node, (host, port) in servers.items():
        lines += ["[ndb_mgmd]", f"NodeId={node}", f"HostName={host}", f"PortNumber={port}", f"DataDir={directory}"]
    for node, (host, group) in nodes.items():
        lines += ["[ndbd]", f"NodeId={node}", f"HostName={host}", *([] if group is None else [f"NodeGroup={group}"])]
    return "\n".join(lines + ["[mysqld]"] * clients) + "\n"


class Process:
    """A program that is started, ended, stopped and continued by us. `down`: it does not run, and that is our doing."""

    def __init__(self, words, log):
        self.words, self.log = words, log
        self.child = None
        self.pids = set()  # that it has had
        self.down = True
        self.stopped = False

    def start(self, *more):
        with open(self.log, "a", encoding="utf-8") as log:
            self.child = subprocess.Popen(self.words + list(more), stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                          start_new_session=True)
        self.pids.add(self.child.pid)
        self.down = False

    def send(self, which):
        if self.child is not None and self.child.poll() is None:
            self.child.send_signal(which)

    def kill(self, which=signal.SIGKILL):
        """Returns when the process has ended: its files and ports are free."""
        self.down = True
        self.send(which)
        if self.stopped:
            self.resume()
        try:
            self.child.wait(10)
        except subprocess.TimeoutExpired:
            self.send(signal.SIGKILL)
            self.child.wait()

    def stop(self):
        self.stopped = True
        self.send(signal.SIGSTOP)

    def resume(self):
        self.stopped = False
        self.send(signal.SIGCONT)

    def ended_by_itself(self):
        return not self.down and self.child is not None and self.child.poll() is not None

    def processor_seconds(self):
        """Used since its start."""
        with open(f"/proc/{self.child.pid}/stat", encoding="utf-8") as f:
            return sum(map(int, f.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")


class Cluster:
    """Management servers and data nodes on 127.0.0.1, with their files in one directory; every process is a child of this one.

    nodes: {id: node group or None}. start() returns when all data nodes are in sync."""

    def __init__(self, programs, directory, nodes, defaults, servers=(201,), clients=4):
        self.programs, self.directory = programs, directory
        self.environment = None  # of tools
        ports = free_ports(len(servers))
        self.connectstring = ",".join(f"127.0.0.1:{p}" for p in ports)
        config = os.path.join(directory, "config.ini")
        with open(config, "w", encoding="utf-8") as f:
            f.write(configuration(directory, {s: ("127.0.0.1", p) for s, p in zip(servers, ports)},
                                  {n: ("127.0.0.1", group) for n, group in nodes.items()}, defaults, clients))
        self.servers, self.nodes = {}, {}
        for s in servers:
            self.servers[s] = self._process(s, "ndb-mgmd", f"--config-file={config}", f"--configdir={directory}")
        for n in nodes:
            self.nodes[n] = self._process(n, "ndb-node", f"--connectstring={self.connectstring}")

    def _process(self, member, program, *words):
        return Process([os.path.join(self.programs, program), *words, f"--ndb-nodeid={member}", "--nodaemon"],
                       os.path.join(self.directory, f"{member}.log"))

    def processes(self):
        return {**self.servers, **self.nodes}

    def issue_certificates(self):
        authority = os.path.join(self.directory, "ca")
        for words in ["init"], ["node", *map(str, self.processes()), "--host=127.0.0.1"], ["client", "admin", "--role=operator"]:
            self.tool("ndb-cert", *words, f"--dir={authority}")
        for p in self.processes().values():
            p.words.append(f"--ndb-tls-search-path={authority}")
        self.environment = {**os.environ, "NDB_TLS_SEARCH_PATH": os.path.join(authority, "admin")}

    def start(self, timeout=60):
        for p in self.processes().values():
            p.start()
        self.wait(timeout=timeout)

    def processor_seconds(self):
        """{process id: seconds used} of all that run."""
        return {p.child.pid: p.processor_seconds() for p in self.processes().values() if not p.down and not p.ended_by_itself()}

    def tool(self, *words, check=True, timeout=600, **more):
        """One of the programs, named by its first word."""
        return run(os.path.join(self.programs, words[0]), *words[1:], f"--connectstring={self.connectstring}", check=check,
                   timeout=timeout, env=self.environment, **more)

    def answer(self, *words, timeout=60):
        """What it prints with --format=json."""
        result = self.tool(*words, "--format=json", timeout=timeout)
        try:
            return json.loads(result.stdout.splitlines()[-1])
        except (IndexError, ValueError):
            raise Failed(f"{' '.join(words)} printed no JSON: {result.stdout.strip()}") from None

    def wait(self, *nodes, state="in_sync", timeout=60):
        self.tool("ndb-mgm", "wait", *map(str, nodes), f"--state={state}", f"--timeout={timeout}", timeout=timeout + 30)

    def value(self, query, timeout=600):
        """The only value of a query's only row."""
        return self.tool("ndb-sql", "--format=csv", "-e", query, timeout=timeout).stdout.splitlines()[-1].strip()

    def kill(self):
        """Everything at once: nobody is to miss another first."""
        running = [p for p in self.processes().values() if not p.down]
        for p in running:
            p.down = True
            p.send(signal.SIGKILL)
        for p in running:
            p.child.wait()
