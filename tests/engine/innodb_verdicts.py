#!/usr/bin/env python3
"""Holds innodb-verdicts.tsv to InnoDB's source, to a running server and to the engine. Prints each fault.

Exit status: 0 none, 1 some.
"""
import argparse
import getpass
import itertools
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from innodb_lists import lists_in
from sql_session import Session

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
VERDICTS = ("done", "irrelevant", "warned", "refused", "documented")


@dataclass(frozen=True)
class Entry:
    kind: str
    name: str
    verdict: str
    reason: str
    proof: str = ""

    def __str__(self):
        return f"{self.kind} {self.name}"

    def is_proved_by_option(self):
        return self.proof.startswith("--")


def read_entries(path):
    entries = {}
    for line in path.read_text().splitlines():
        if line and not line.startswith("#"):
            entry = Entry(*line.split("\t"))
            needs_proof = entry.verdict not in ("done", "irrelevant")
            if entry.verdict not in VERDICTS or not entry.reason or (needs_proof and not entry.proof) or str(entry) in entries:
                sys.exit(f"this line is incomplete, or repeats a name: {line}")
            entries[str(entry)] = entry
    return list(entries.values())


def missing(entries, kind, names):
    judged = {entry.name for entry in entries if entry.kind == kind}
    if len(names) < len(judged) * 0.8:
        yield f"only {len(names)} names of the kind '{kind}' were found, so the search no longer fits this server"
    for name in sorted(names - judged):
        yield f"{kind} {name} has no verdict"


def check_source(entries, options):
    for kind, names in lists_in(options.folder).items():
        yield from missing(entries, kind, names)
    engine = "\n".join(path.read_text() for path in (ROOT / "mariadb").rglob("*") if path.suffix in (".h", ".cc"))
    words = set(re.findall(r"\w+", re.sub("//.*", "", engine)))
    manual = " ".join((ROOT / "man/ndb-differences.7").read_text().split())
    for entry in entries:
        if entry.verdict == "done" and (entry.proof or entry.name) not in words:
            yield f"{entry} is done, but the engine's source lacks '{entry.proof or entry.name}'"
        if entry.verdict == "documented" and entry.proof not in manual:
            yield f"{entry} is documented, but ndb-differences(7) lacks '{entry.proof}'"


def fresh_session(options):
    session = Session(options.socket)
    session.run("CREATE OR REPLACE DATABASE verdicts")
    session.run("USE verdicts")
    return session


def outcome_of(session, statement):
    if session.ask(statement).error:
        return "refused"
    warnings = session.run("SHOW WARNINGS")
    return "warned" if any(level == b"Warning" and text.startswith(b"NDB: ") for level, _, text in warnings) else "silent"


def try_proof(proof, engine, options):
    """Returns the outcome of its last statement."""
    session = fresh_session(options)
    *preparation, last = proof.split("; ")
    for statement in f"SET default_storage_engine = {engine}", *preparation:
        session.run(statement)
    outcome = outcome_of(session, last)
    session.ask("XA ROLLBACK 'x'")
    for variable in re.findall(r"SET GLOBAL (\w+)", proof):
        session.run(f"SET GLOBAL {variable} = DEFAULT")
    session.close()
    return outcome


def check_server(entries, options):
    variables = Session(options.socket).run("SHOW VARIABLES LIKE 'innodb%'")
    yield from missing(entries, "variable", {name.decode() for name, _ in variables})
    claims = {(entry.verdict, entry.proof) for entry in entries
              if entry.verdict in ("warned", "refused") and not entry.is_proved_by_option()}
    for verdict, proof in sorted(claims):
        if (outcome := try_proof(proof, "NDB", options)) != verdict:
            yield f"{outcome} instead of {verdict}: {proof}"
        if verdict == "refused" and try_proof(proof, "InnoDB", options) == "refused":
            yield f"InnoDB refuses this, too: {proof}"
        by_default = re.sub(r"(innodb_\w+) = \w+", r"\1 = DEFAULT", proof)
        if by_default != proof and try_proof(by_default, "NDB", options) != "silent":
            yield f"a default is not silent: {by_default}"


def check_options(entries, options):
    proved = [entry for entry in entries if entry.is_proved_by_option() and (options.key_plugin or "encrypt" not in entry.name)]
    with tempfile.TemporaryDirectory() as folder:
        plugins = [path.resolve() for path in (options.folder / "ha_ndb.so", options.key_plugin) if path]
        for plugin in plugins:
            Path(folder, plugin.name).symlink_to(plugin)
        Path(folder, "keys").write_text(f"1;{'0' * 32}\n")
        prefix = options.folder / "server/usr"
        server = [prefix / "sbin/mariadbd", "--no-defaults", "--bootstrap", f"--user={getpass.getuser()}",
                  f"--basedir={prefix}", f"--datadir={folder}", "--tmpdir=.", "--innodb-log-file-size=4M",
                  f"--plugin-dir={folder}", f"--loose-file-key-management-filename={folder}/keys",
                  f"--ndb-connectstring={os.environ['NDB_CONNECTSTRING']}",
                  *(f"--plugin-load-add={plugin.name}" for plugin in plugins)]
        # InnoDB has to create its files before it can recover them.
        creating = [entry for entry in proved if entry.name != "innodb_force_recovery"]
        for chosen in creating, proved:
            log = subprocess.run(server + [entry.proof for entry in chosen], input="", capture_output=True, text=True,
                                 timeout=300, check=False).stderr
            if set(re.findall(r"NDB: (\w+) = \w+ has no effect", log)) != {entry.name for entry in chosen}:
                yield f"the log does not warn of exactly {[entry.name for entry in chosen]}:\n{log}"


def check_table_options(_, options):
    formats = [f"ROW_FORMAT={name}" for name in ("DEFAULT", "DYNAMIC", "COMPACT", "REDUNDANT", "COMPRESSED", "FIXED", "PAGE")]
    cases = [f"{row} {other}" for row, other in itertools.product(formats, ("", "KEY_BLOCK_SIZE=8", "PAGE_COMPRESSED=1"))]
    cases += ["KEY_BLOCK_SIZE=3", "KEY_BLOCK_SIZE=32", "PAGE_COMPRESSION_LEVEL=1", "PAGE_COMPRESSED=1 KEY_BLOCK_SIZE=8"]
    session = fresh_session(options)
    session.run("SET ndb_local_tables = ALLOW")
    for strict, case in itertools.product(("ON", "OFF"), cases):
        session.run(f"SET innodb_strict_mode = {strict}")
        outcomes = [outcome_of(session, f"CREATE OR REPLACE TABLE t (n INT) ENGINE={name} {case}")
                    for name in ("InnoDB", "NDB")]
        if outcomes not in (["refused", "warned"], ["silent", "silent"]):
            yield f"{case} with innodb_strict_mode = {strict}: InnoDB and NDB are {outcomes}"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    checks = {"source": check_source, "server": check_server, "options": check_options, "table-options": check_table_options}
    parser.add_argument("check", choices=checks)
    parser.add_argument("folder", type=Path, nargs="?", help="source: MariaDB's source; options: the folder of ha_ndb.so")
    parser.add_argument("--socket", help="of a server with the engine")
    parser.add_argument("--file", type=Path, default=HERE / "innodb-verdicts.tsv")
    parser.add_argument("--key-plugin", type=Path, help="file_key_management.so; without it, encryption is left out")
    options = parser.parse_args()
    faults = list(checks[options.check](read_entries(options.file), options))
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
