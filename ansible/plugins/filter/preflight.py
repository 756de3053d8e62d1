"""The control machine's part of the preflight: it plans the probes, and turns their results into sentences.

Each filter takes `hosts`, which maps the name of every host that has answered to what is known about it so far:
`wish` (from the inventory), `survey` (host_survey), `clock` (host_clock), `opened` and `visited` (host_probe), and
`remote` (remote_probe).
"""
import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from typing import Any

Host = dict[str, Any]
Hosts = dict[str, Host]

MIB = 1 << 20
PROGRAM_BYTES = 64 * MIB  # as in lib/config/memory.cc
SYSTEM_UIDS = range(999, 99, -1)  # adduser accepts no other for the packages' user
MGMD_PORT = 1186


def listed(names: Iterable[Any]) -> str:
    *first, last = map(str, names)
    return "%s and %s" % (", ".join(first), last) if first else last


def grouped(pairs: Iterable[tuple[Any, str]]) -> Iterator[tuple[Any, str]]:
    """Each finding once, with the hosts that have it."""
    hosts: dict[Any, list[str]] = {}
    for finding, host in pairs:
        hosts.setdefault(finding, []).append(host)
    return ((finding, listed(names)) for finding, names in hosts.items())


def parameter(parameters: dict[str, Any], name: str) -> str:
    return next((str(value) for key, value in parameters.items() if key.lower() == name.lower() and value), "")


def mgmd_port(connectstring: str, address: str) -> int:
    found = re.search(r"(?:^|[,;=])\[?%s\]?:(\d+)" % re.escape(address), connectstring)
    return int(found[1]) if found else MGMD_PORT


def servers_of(hosts: Hosts, name: str, is_new: bool) -> list[dict[str, Any]]:
    """A node without a stated port is tried on any. In an existing cluster, it may have one that the inventory lacks."""
    wish = hosts[name]["wish"]
    servers = [{"program": "ndb-mgmd", "id": number, "port": mgmd_port(wish["connectstring"], wish["address"])}
               for number in wish["mgmd_ids"]]
    for node in wish["data_nodes"]:
        port = int(node.get("ServerPort") or parameter(wish["parameters"], "ServerPort") or 0)
        if port or is_new:
            servers.append({"program": "ndb-node", "id": node["NodeId"], "port": port})
    return servers + [{"program": "mariadbd", "port": int(port)} for port in wish["sql_ports"]]


def known_as(hosts: Hosts, name: str) -> list[str]:
    address = hosts[name]["wish"]["address"]
    return sorted({found for host in hosts.values() for found in host["survey"]["addresses"].get(address, [])})


def right_addresses(caller: Host, target: Host) -> list[str]:
    found = caller["survey"]["addresses"].get(target["wish"]["address"], [])
    return [address for address in found if address in target["opened"]["addresses"]]


def calls_of(hosts: Hosts, name: str) -> list[dict[str, Any]]:
    """Only to addresses that their host has confirmed as its own."""
    return [{"host": other, "address": address, **port} for other, target in hosts.items() if other != name
            for address in right_addresses(hosts[name], target)[:1] for port in target["opened"]["ports"]]


def destination(wish: dict[str, Any]) -> str:
    """Where the host writes backups; empty if it writes none."""
    if wish["shared_dir"] or not wish["data_nodes"]:
        return str(wish["shared_dir"])
    stated = (parameter(wish["parameters"], name) for name in ("BackupDataDir", "FileSystemPath", "DataDir"))
    return next(filter(None, stated), str(wish["data_dir"]))


def writers(hosts: Hosts) -> list[str]:
    """Those that have a file in the shared directory."""
    return [name for name, host in hosts.items()
            if host["wish"]["shared_dir"] and host["survey"]["backup_dir"] and not host["opened"]["write_error"]]


def backup_user(hosts: Hosts, name: str) -> dict[str, Any]:
    """The servers read each other's files, so a host without their user is to give it the uid that the others have."""
    own, is_shared = hosts[name]["survey"], bool(hosts[name]["wish"]["shared_dir"])
    surveys = [host["survey"] for host in hosts.values()] if is_shared else [own]
    owners = [survey["backup_dir"]["owner"] for survey in surveys if survey["backup_dir"]]
    taken = {uid for survey in surveys for uid in survey["uids"]}
    wanted = [*(survey["uid"] for survey in surveys), *owners, *(uid for uid in SYSTEM_UIDS if uid not in taken)]
    uid = own["uid"]
    if uid is None:
        uid = next(uid for uid in wanted if uid in SYSTEM_UIDS and uid not in own["uids"])
    # A host's own empty directory may be a disk that is not mounted, and no other host can tell.
    directory = own["backup_dir"] if is_shared else None
    return {"uid": uid, "adopts": bool(directory and directory["owner"] == 0 and directory["is_empty"])}


def inventory_findings(hosts: Hosts, cluster: dict[str, Any]) -> Iterator[str]:
    data_ids = [node["NodeId"] for node in cluster["data_nodes"]]
    for number, count in Counter(data_ids + [server["NodeId"] for server in cluster["servers"]]).items():
        if count > 1:
            yield "The inventory gives the node id %s to %d servers." % (number, count)
    if not cluster["servers"]:
        yield "No host has an ndb_mgmd_id."
    for number in (number for host in hosts.values() for number in host["wish"]["spares"]):
        if number not in data_ids:
            yield "The spare %s is in no host's ndb_data_ids." % number
    for name in cluster["renewing_without_server"]:
        yield "ndb_renewing_hosts names %s, which has no management server." % name
    if not cluster["is_new"]:
        return
    members = len({node["NodeId"] for node in cluster["data_nodes"] if "Spare" not in node})
    replicas = int(cluster["replicas"])
    if members == 0 or replicas < 1 or members % replicas != 0:
        yield "%d data nodes make no whole node groups of %d: add one, or name one in ndb_spares." % (members, replicas)
    if cluster["absent"]:
        yield "A new cluster needs all its hosts, and %s could not be checked." % listed(cluster["absent"])


def name_findings(hosts: Hosts) -> Iterator[str]:
    unresolved = [(address, name) for name, host in hosts.items()
                  for address, found in host["survey"]["addresses"].items() if not found]
    for address, names in grouped(unresolved):
        yield "The name %s does not resolve on %s." % (address, names)
    for owner, target in hosts.items():
        address = target["wish"]["address"]
        if not target["survey"]["addresses"].get(address):
            continue  # it runs no server, or cannot say where
        callers = hosts if target["opened"]["addresses"] else {owner: target}
        wrong = [(caller["survey"]["addresses"][address][0], name) for name, caller in callers.items()
                 if caller["survey"]["addresses"].get(address) and not right_addresses(caller, target)]
        for found, names in grouped(wrong):
            yield wrong_name(owner, target, found, names)


def wrong_name(owner: str, target: Host, found: str, names: str) -> str:
    address, own = target["wish"]["address"], target["opened"]["addresses"]
    if not own:
        return "On %s, %s means %s, which is not an address of that host." % (owner, address, found)
    return "On %s, %s means %s, but the servers of %s will listen at %s." % (names, address, found, owner, listed(own))


def port_findings(hosts: Hosts) -> Iterator[str]:
    for name, host in hosts.items():
        for taken in host["opened"]["taken"]:
            yield "Port %d of %s %s." % (taken["port"], name, taken["reason"])
    failed = [((call["host"], 0 if call["is_chosen"] else call["port"], call["reason"]), name)
              for name, host in hosts.items() for call in host["visited"]["failed_calls"]]
    for (target, port, reason), names in grouped(dict.fromkeys(failed)):
        if port:
            yield "%s cannot reach port %d of %s (%s): open it in the firewall." % (names, port, target, reason)
        else:
            yield ("%s cannot reach the ports that the system chooses on %s (%s): set ndb_port_base, and open those in the "
                   "firewall." % (names, target, reason))


def clock_findings(hosts: Hosts, tolerance_s: float) -> Iterator[str]:
    """The median clock counts as right. Of two, it is the one that is closer to the control machine's."""
    clocks: dict[str, list[float]] = {name: host["clock"]["lead"] for name, host in hosts.items()}
    ordered = sorted(clocks, key=lambda name: sum(clocks[name]))
    middle = [ordered[(len(ordered) - 1) // 2], ordered[len(ordered) // 2]]
    right = min(middle, key=lambda name: abs(sum(clocks[name])))
    for name, (least, most) in clocks.items():
        for gap_s, side in (least - clocks[right][1], "ahead of"), (clocks[right][0] - most, "behind"):
            if gap_s > tolerance_s:
                yield "The clock of %s is %.0f s %s that of %s: let both follow NTP." % (name, gap_s, side, right)


def bytes_of(parameters: dict[str, Any], name: str, default: int = 0) -> int:
    text = parameter(parameters, name)
    if not text:
        return default
    found = re.fullmatch(r"(\d+)\s*([KMGT]?)", text.strip().upper())
    if not found:
        raise ValueError("%s is '%s', which is not a size such as 512M or 8G." % (name, text))
    return int(found[1]) << 10 * " KMGT".index(found[2] or " ")


def node_bytes(parameters: dict[str, Any]) -> int:
    """A node that follows its host's memory takes at least the default of DataMemory."""
    rows = bytes_of(parameters, "DataMemory", 98 * MIB) + bytes_of(parameters, "IndexMemory")
    needed = rows + bytes_of(parameters, "DiskPageBufferMemory", 64 * MIB) + PROGRAM_BYTES
    return needed if parameter(parameters, "DataMemory") else max(needed, bytes_of(parameters, "TotalMemoryConfig"))


def memory_findings(hosts: Hosts) -> Iterator[str]:
    for name, host in hosts.items():
        wish, memory = host["wish"], host["survey"]["memory"]
        try:
            needed = sum(node_bytes(wish["parameters"]) for _ in wish["data_nodes"]) + len(wish["mgmd_ids"]) * PROGRAM_BYTES
        except ValueError as error:
            yield str(error)
            continue
        if needed > memory:
            yield "%s has %d MiB of memory, and its servers need %d MiB: lower DataMemory." % (
                name, memory // MIB, needed // MIB)


def sharing_findings(hosts: Hosts, directory: str) -> Iterator[str]:
    """A mounted directory counts as the right one, and otherwise the one that most hosts share."""
    errors = {name: hosts[name]["visited"]["read_errors"] for name in writers(hosts)}
    if not errors:
        return
    partners = {name: [other for other in errors if "missing" not in (errors[name][other], errors[other][name])]
                for name in errors}
    mounted = [name for name in errors if hosts[name]["survey"]["backup_dir"]["is_mounted"]]
    right = max((partners[name] for name in mounted or errors), key=len)
    if len(mounted) != 1 and len(right) == 1 < len(errors):
        yield "%s each have a %s of their own: mount the same directory on all." % (listed(errors), directory)
        return
    for name in errors:
        if name not in right:
            yield "%s does not share %s with %s: mount it there." % (name, directory, listed(right))
        elif closed := [other for other in right if errors[name][other]]:
            yield "%s cannot read what %s wrote to %s (%s): give the user %s the same uid on all hosts." % (
                name, listed(closed), directory, errors[name][closed[0]], hosts[name]["wish"]["user"])


def directory_findings(name: str, host: Host, is_whole: bool) -> Iterator[str]:
    found, shared, error = host["survey"]["backup_dir"], host["wish"]["shared_dir"], host["opened"]["write_error"]
    if error:
        advice = ": mount a directory that it owns, or an empty one of root's" if shared else ": let it own that"
        yield "The user %s cannot write to %s on %s (%s)%s." % (
            host["wish"]["user"], destination(host["wish"]), name, error, advice if "denied" in error else "")
    if not shared:
        return
    if not found:
        yield "%s has no directory %s: mount it there." % (name, shared)
    elif found["is_empty"] and not found["is_mounted"] and not is_whole:  # the others cannot confirm it
        yield "%s is empty and no mount on %s: mount it there, or check all hosts together." % (shared, name)


def destination_findings(hosts: Hosts, directory: str, is_whole: bool) -> Iterator[str]:
    for name, host in hosts.items():
        yield from directory_findings(name, host, is_whole)
        if host["remote"].get("problem"):
            yield "%s %s." % (name, host["remote"]["problem"])
    yield from sharing_findings(hosts, directory)


def findings(hosts: Hosts, cluster: dict[str, Any]) -> list[str]:
    return list(dict.fromkeys([*inventory_findings(hosts, cluster), *name_findings(hosts), *port_findings(hosts),
                               *clock_findings(hosts, float(cluster["clock_tolerance"])), *memory_findings(hosts),
                               *destination_findings(hosts, cluster["backup_dir"], cluster["is_whole"])]))


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        offered: list[Callable[..., Any]] = [mgmd_port, servers_of, known_as, calls_of, destination, writers,
                                             backup_user, findings]
        return {f.__name__: f for f in offered}
