#!/usr/bin/python
"""Brings the node groups to a number of replicas."""
from collections.abc import Iterator
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils import layout  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.tools import OPTIONS, Tools, listed  # type: ignore

DOCUMENTATION = r"""
module: replicas
short_description: Change the number of replicas of a running cluster, or move replicas to other nodes
description:
  - Sets C(NoOfReplicas), and adds members to the node groups that have fewer, or removes members from those that have more.
  - It waits until each new member is in sync, and until the machine of each removed one can be switched off.
options:
  count:
    description: How many members each node group is to have. The default is the cluster's C(NoOfReplicas).
    type: int
  data_nodes:
    description:
      - The data nodes that the cluster is to have, each a dictionary with C(NodeId) and C(HostName).
      - Those in no node group can become members. Members that are not listed are the first to be removed.
    type: list
    elements: dict
    required: true
  leaving:
    description: The ids of nodes that are to go. They do not count as members, so other nodes take their places.
    type: list
    elements: int
    default: []
  remove:
    description:
      - Also remove members, after the additions. These are the I(leaving) ones or, if none is named, the surplus ones.
      - A group whose members are all leaving is left alone, because its rows have to move; see M(ndb.cluster.reorg).
    type: bool
    default: false
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- name: Node 3 takes over the replica of node 2
  ndb.cluster.replicas:
    count: 2
    data_nodes: [{NodeId: 1, HostName: db1}, {NodeId: 3, HostName: db3}]
    leaving: [2]
    remove: true
"""

RETURN = r"""
replicas:
  description: The number of replicas.
  type: int
  returned: always
added:
  description: The ids of the nodes that have become members.
  type: list
  returned: always
removed:
  description: The ids of the nodes that are no members any more, with those of an interrupted run.
  type: list
  returned: always
"""


def additions(groups: layout.Groups, places: layout.Places, free: list[int], leaving: list[int],
              count: int) -> Iterator[tuple[int, int]]:
    """(group, node). A group gets a node in a zone or on a host that it does not use yet, if there is one."""
    for group, members in groups.items():
        staying = [n for n in members if n not in leaving]
        while len(staying) < count and free:
            spreads = [layout.spread([*staying, n], places) for n in free]
            node = free[spreads.index(max(spreads))]
            free.remove(node)
            staying.append(node)
            yield group, node


def surplus(members: list[int], nodes: dict[int, Any], wanted: list[int], count: int) -> list[int]:
    """Members that are not wanted go first, then those that do not serve, then the highest ids."""
    return sorted(members, key=lambda n: (n not in wanted, nodes[n]["state"] != "in_sync", n))[count:]


def main() -> None:
    module = AnsibleModule(
        argument_spec={"count": {"type": "int"},
                       "data_nodes": {"type": "list", "elements": "dict", "required": True},
                       "leaving": {"type": "list", "elements": "int", "default": []},
                       "remove": {"type": "bool", "default": False}, **OPTIONS},
        supports_check_mode=True)
    tools = Tools(module)
    leaving, removes = module.params["leaving"], module.params["remove"]
    cluster = tools.run("ndb-mgm", "show")
    count = cluster["replicas"] if module.params["count"] is None else module.params["count"]
    if not 1 <= count <= 4:
        module.fail_json(msg="the number of replicas is %d; it takes 1 to 4" % count)
    nodes = {n["id"]: n for n in cluster["nodes"]}
    wanted = [int(n["NodeId"]) for n in module.params["data_nodes"]]
    places = layout.places_of(module.params["data_nodes"], cluster)
    groups = {g["id"]: g["members"] for g in cluster["groups"] if not (removes and set(g["members"]) <= set(leaving))}

    def is_free(node: int) -> bool:
        if node not in nodes:
            return bool(module.check_mode)  # the steps that configure and start it were left out
        return nodes[node]["group"] is None and not nodes[node]["disabled"] and (nodes[node]["connected"] or module.check_mode)

    added = list(additions(groups, places, [n for n in wanted if n not in leaving and is_free(n)], leaving, count))
    removed: list[tuple[int, int]] = []
    for group, members in groups.items():
        going = [n for n in members if n in leaving] if leaving else surplus(members, nodes, wanted, count)
        left = len(members) - len(going) + sum(g == group for g, _ in added)
        if removes and going and left < count:
            module.fail_json(msg="without node %s, node group %d would have %d of %d replicas; add a node, or lower the count"
                             % (listed(going), group, left, count))
        if left < count:
            module.warn("node group %d has %d of %d replicas, and no further data node is free" % (group, left, count))
        removed += [(group, n) for n in going if removes]
    if not module.check_mode:
        if cluster["replicas"] != count:
            tools.run("ndb-config", "set", "NoOfReplicas=%d" % count, "--message=replicas of the inventory")
        entering = [(g["id"], n) for g in cluster["groups"] for n in g.get("entering", []) if n not in leaving]
        for verb, changes in ("add", entering + added), ("remove", removed):
            for group, node in changes:
                tools.run("ndb-nodegroup", verb, group, "--node=%d" % node, "--wait")
    earlier = [i for i, n in nodes.items() if removes and not leaving and n.get("removed") and i not in [a for _, a in added]]
    module.exit_json(changed=bool(added or removed) or cluster["replicas"] != count, replicas=count,
                     added=[n for _, n in added],
                     removed=[n for _, n in removed] + earlier)


if __name__ == "__main__":
    main()
