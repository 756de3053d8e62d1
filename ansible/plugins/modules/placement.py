#!/usr/bin/python
"""Compares the data nodes of a host with the cluster's configuration."""
import os
import re

from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils import net  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.tools import DONE, OPTIONS, Tools  # type: ignore

DOCUMENTATION = r"""
module: placement
short_description: Check that the cluster expects a host's data nodes there
description:
  - Fails if one of the host's data nodes cannot start there. Changes nothing. If no management server answers, all is accepted.
options:
  ids:
    description: The data nodes that this host is to run.
    type: list
    elements: int
    required: true
  address:
    description: The host's address in the inventory. The cluster may spell it differently.
    type: str
    required: true
  units:
    description: The directory of systemd's enabled units.
    type: path
    default: /etc/systemd/system/multi-user.target.wants
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- ndb.cluster.placement: {ids: [1], address: db1}
"""

RETURN = r"""
moved:
  description: The data nodes that have an enabled unit here, although the cluster expects them on another host.
  type: list
  returned: success
"""


def is_here(host: str, address: str) -> bool:
    """Whether a server on this computer can listen at the host."""
    return host in ("", address) or any(map(net.is_own, net.addresses_of(host)))


def configured_hosts(module: AnsibleModule) -> dict[int, str]:
    """The host of each data node. A management server knows them even while the metadata log has no leader."""
    status, out, _ = module.run_command([module.get_bin_path("ndb-config", required=True), "--type=ndbd",
                                         "--query=NodeId,HostName", "--fields=,", "--rows= "])
    return {int(number): host for number, host in re.findall(r"(\d+),(\S*)", out)} if status == 0 else {}


def in_reserve(tools: Tools) -> set[int]:
    """Without a leader, a server may show an outdated state."""
    status, cluster, _ = tools.call("ndb-mgm", "show")
    return {n["id"] for n in cluster["nodes"] if n["disabled"]} if status in DONE and cluster["leader"] else set()


def obstacle(number: int, hosts: dict[int, str], reserve: set[int], address: str) -> str:
    """Why this node cannot start here, or nothing."""
    if number not in hosts:
        return "the cluster has no data node %d: to add it, run the playbook add_nodes" % number
    if not is_here(hosts[number], address):
        return "the cluster expects node %d on %s, not on %s: to move it, run the playbook add_nodes" % (
            number, hosts[number], address)
    if number in reserve:
        return "node %d is in reserve: run 'ndb-mgm enable %d', or take it out of the inventory" % (number, number)
    return ""


def enabled_nodes(directory: str) -> list[int]:
    names = os.listdir(directory) if os.path.isdir(directory) else []
    return sorted(int(found[1]) for found in map(re.compile(r"ndb-node@(\d+)\.service").fullmatch, names) if found)


def main() -> None:
    module = AnsibleModule(
        argument_spec={"ids": {"type": "list", "elements": "int", "required": True},
                       "address": {"type": "str", "required": True},
                       "units": {"type": "path", "default": "/etc/systemd/system/multi-user.target.wants"}, **OPTIONS},
        supports_check_mode=True)
    ids, address = module.params["ids"], module.params["address"]
    tools = Tools(module)
    hosts = configured_hosts(module)
    if not hosts:
        module.exit_json(changed=False, moved=[])
    reserve = in_reserve(tools)
    obstacles = [why for why in (obstacle(n, hosts, reserve, address) for n in ids) if why]
    if obstacles:
        module.fail_json(msg="; ".join(obstacles))
    module.exit_json(changed=False, moved=[n for n in enabled_nodes(module.params["units"])
                                           if n in hosts and not is_here(hosts[n], address)])


if __name__ == "__main__":
    main()
