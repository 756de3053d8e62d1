#!/usr/bin/python
"""Brings the node groups to a number of replicas."""
from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.goal import Goal, nodes_in  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.tools import OPTIONS, Tools  # type: ignore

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


def main() -> None:
    module = AnsibleModule(
        argument_spec={"count": {"type": "int"},
                       "data_nodes": {"type": "list", "elements": "dict", "required": True},
                       "leaving": {"type": "list", "elements": "int", "default": []},
                       "remove": {"type": "bool", "default": False}, **OPTIONS},
        supports_check_mode=True)
    goal = Goal(Tools(module), module.params["data_nodes"], module.params["count"])
    goal.remove(module.params["leaving"])
    if module.params["remove"]:
        steps, earlier = goal.shrink(["remove"], bool(module.params["leaving"]))
    else:
        steps, earlier = goal.converge(len(goal.sizes()), []), []
    module.exit_json(changed=bool(steps), replicas=goal.replicas, added=nodes_in(steps, "add"),
                     removed=nodes_in(steps, "remove") + earlier)


if __name__ == "__main__":
    main()
