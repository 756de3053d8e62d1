#!/usr/bin/python
"""Forms node groups of the data nodes that have none."""
from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.goal import Goal  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.tools import OPTIONS, Tools  # type: ignore

DOCUMENTATION = r"""
module: new_groups
short_description: Form node groups of free data nodes, across zones and hosts
description:
  - If a new group would lie within one zone or host, one of its nodes first takes over a replica of an existing group.
    The member that this frees then joins the new group. No group has fewer replicas at any moment.
options:
  data_nodes:
    description: The data nodes of the cluster, each a dictionary with C(NodeId), C(HostName) and perhaps C(LocationDomainId).
    type: list
    elements: dict
    required: true
  replicas:
    description: How many members a group has. The default is the cluster's C(NoOfReplicas).
    type: int
  reserved:
    description: The ids of nodes that must neither join nor leave a group here.
    type: list
    elements: int
    default: []
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- name: Take a third host into use
  ndb.cluster.new_groups:
    data_nodes: [{NodeId: 5, HostName: db3}, {NodeId: 6, HostName: db3}]
"""

RETURN = r"""
groups:
  description: The members of each new group.
  type: list
  returned: always
"""


def main() -> None:
    module = AnsibleModule(
        argument_spec={"data_nodes": {"type": "list", "elements": "dict", "required": True}, "replicas": {"type": "int"},
                       "reserved": {"type": "list", "elements": "int", "default": []}, **OPTIONS},
        supports_check_mode=True)
    goal = Goal(Tools(module), module.params["data_nodes"], module.params["replicas"] or None)
    goal.keep(module.params["reserved"])
    groups = goal.groups_after_growth()
    steps = goal.converge(groups, ["create"]) if groups > len(goal.sizes()) else []
    module.exit_json(changed=bool(steps), groups=[step["nodes"] for step in steps if step["action"] == "create"])


if __name__ == "__main__":
    main()
