#!/usr/bin/python
"""The second step of the preflight: the hosts try what the servers will do."""
import errno
import ipaddress
import os
import re
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils import net, probe  # type: ignore

DOCUMENTATION = r"""
module: host_probe
short_description: Try the servers' ports and the backups' directory between hosts
description:
  - Part of the playbook C(preflight). Needs none of the packages.
  - C(open) listens on the free ports, and writes a file into I(directory). C(visit) calls the other hosts, and reads
    their files. C(close) undoes C(open), which also happens by itself after ten minutes.
options:
  step: {description: What to do., type: str, choices: [open, visit, close], required: true}
  host: {description: The host's name in the inventory., type: str, required: true}
  run: {description: A word that all hosts share during one run., type: str}
  address: {description: "C(open): the host's name in the cluster.", type: str}
  known_as: {description: "C(open): the addresses that the hosts find for that name.", type: list, elements: str, default: []}
  servers: {description: "C(open): I(program), I(id), and I(port) or 0 for any.", type: list, elements: dict, default: []}
  data_dir: {description: "C(open): the directory of the servers.", type: path}
  calls: {description: "C(visit): each has I(host), I(address) and I(port).", type: list, elements: dict, default: []}
  writers: {description: "C(visit): the hosts that have written a file.", type: list, elements: str, default: []}
  directory: {description: The directory of the backups., type: path}
  uid: {description: The user who writes and reads there., type: int}
  adopts: {description: "C(open): root writes instead, and gives the file to that user.", type: bool, default: false}
"""
EXAMPLES = r"""
- ndb.cluster.host_probe: {step: close, host: db1}
"""
RETURN = r"""
addresses: {description: Where the host's servers will listen., type: list, returned: open}
ports: {description: Those that the others can call., type: list, returned: open}
taken: {description: "The others, each with I(port) and I(reason).", type: list, returned: open}
write_error: {description: Empty if the file was written., type: str, returned: open}
failed_calls: {description: The calls with their I(reason)., type: list, returned: visit}
read_errors: {description: "For each writer: empty, C(missing), or another error.", type: dict, returned: visit}
"""

ALIAS = "127.0.1.1"  # Debian gives it to a host's own name; the servers then listen at every address
CALL_S = 10
FILE_S = 5  # a file server's client may remember that a name was missing


def text_of(path: str) -> str:
    try:
        return Path(path).read_text(errors="replace").strip()
    except OSError:
        return ""


def is_server(pid: int, server: dict[str, Any], data_dir: str) -> bool:
    """Whether the process is the very server that the inventory wants on this port."""
    if server["program"] == "mariadbd":
        return text_of("/proc/%d/comm" % pid) in ("mariadbd", "mysqld")
    unit = "ndb-mgmd" if server["program"] == "ndb-mgmd" else "ndb-node@%s" % server["id"]
    if re.search("(?m)/%s[.]service$" % unit, text_of("/proc/%d/cgroup" % pid)):
        return True
    return text_of("%s/ndb_%s.pid" % (data_dir, server["id"])) == str(pid)


def obstacle(error: OSError, server: dict[str, Any], data_dir: str) -> str:
    """Why the server cannot have its port; empty if it has it already."""
    if error.errno != errno.EADDRINUSE:
        return "cannot be opened: " + os.strerror(error.errno or 0)
    holders = net.listeners(server["port"])
    if any(is_server(pid, server, data_dir) for pid in holders):
        return ""
    if os.getpid() in holders:
        return "is given to two of its servers"
    if not holders:
        return "is in use"
    return "is in use by %s (process %d)" % (text_of("/proc/%d/comm" % min(holders)), min(holders))


def listening_address(server: dict[str, Any], addresses: list[str]) -> str:
    """Empty means all. A host that has no address beyond loopback opens nothing to the network."""
    first = addresses[0] if addresses else "127.0.0.1"
    if server["program"] == "ndb-node" or ipaddress.ip_address(first).is_loopback:
        return first
    return ""


def open_ports(own: Any, params: dict[str, Any]) -> dict[str, Any]:
    found = net.addresses_of(params["address"])
    is_alias = ALIAS in found and params["address"] != ALIAS
    addresses = [address for address in (params["known_as"] if is_alias else found) if net.is_own(address)]
    ports, taken = [], []
    for server in params["servers"]:
        try:
            port = own.listen("" if is_alias else listening_address(server, addresses), server["port"])
        except OSError as error:
            port = server["port"]
            if reason := obstacle(error, server, params["data_dir"]):
                taken.append({"port": port, "reason": reason})
                continue
        if server["program"] != "mariadbd":
            ports.append({"port": port, "is_chosen": server["port"] == 0})
    return {"addresses": addresses, "ports": ports, "taken": taken}


def write_file(own: Any, params: dict[str, Any]) -> str:
    try:
        own.write(probe.file_of(params["directory"], params["run"], params["host"]),
                  0 if params["adopts"] else params["uid"], params["uid"])
    except OSError as error:
        return str(error.strerror)
    return ""


def open_step(params: dict[str, Any]) -> dict[str, Any]:
    probe.close(params["host"])  # that of an interrupted run
    own = probe.Probe(params["host"])
    with own.held:
        result = open_ports(own, params)
        result["write_error"] = write_file(own, params) if params["directory"] else ""
        own.hold()
    return result


def call_error(call: dict[str, Any]) -> str:
    try:
        socket.create_connection((call["address"], call["port"]), timeout=CALL_S).close()
    except OSError as error:
        return error.strerror or "no answer"
    return ""


def read_error(path: str, deadline: float) -> str:
    while True:
        try:
            Path(path).read_bytes()
            return ""
        except FileNotFoundError:
            if time.monotonic() > deadline:
                return "missing"
        except OSError as error:
            return str(error.strerror)
        time.sleep(0.5)


def read_files(params: dict[str, Any]) -> dict[str, str]:
    deadline = time.monotonic() + FILE_S
    with probe.as_user(0 if params["adopts"] else params["uid"]):
        return {writer: read_error(probe.file_of(params["directory"], params["run"], writer), deadline)
                for writer in params["writers"]}


def visit_step(params: dict[str, Any]) -> dict[str, Any]:
    with ThreadPoolExecutor(64) as callers:
        reasons = list(callers.map(call_error, params["calls"]))
    return {"failed_calls": [{**call, "reason": reason} for call, reason in zip(params["calls"], reasons) if reason],
            "read_errors": read_files(params) if params["directory"] else {}}


def close_step(params: dict[str, Any]) -> dict[str, Any]:
    probe.close(params["host"])
    return {}


def main() -> None:
    steps = {"open": open_step, "visit": visit_step, "close": close_step}
    words, records = ({"type": "list", "elements": kind, "default": []} for kind in ("str", "dict"))
    module = AnsibleModule({"step": {"choices": list(steps), "required": True}, "host": {"type": "str", "required": True},
                            "run": {"type": "str"}, "address": {"type": "str"}, "known_as": words, "servers": records,
                            "data_dir": {"type": "path"}, "calls": records, "writers": words,
                            "directory": {"type": "path"}, "uid": {"type": "int"},
                            "adopts": {"type": "bool", "default": False}}, supports_check_mode=True)
    module.exit_json(changed=False, **steps[module.params["step"]](module.params))


if __name__ == "__main__":
    main()
