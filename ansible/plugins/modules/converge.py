#!/usr/bin/python
"""Brings a running cluster to a configuration, or to the data nodes of an inventory."""
from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.goal import Goal, nodes_in  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils.tools import OPTIONS, Tools  # type: ignore

DOCUMENTATION = r"""
module: converge
short_description: Grow or shrink a running cluster with ndb-converge
description:
  - With I(text), it takes all steps that make the cluster match that configuration. It waits for nodes that do not run.
  - With I(data_nodes), it only changes members and node groups, and moves rows. It starts, stops and restarts no node.
options:
  text:
    description: The whole configuration, in the ini dialect or in TOML.
    type: str
  data_nodes:
    description: The running data nodes that may hold rows, each a dictionary with C(NodeId) and C(HostName).
    type: list
    elements: dict
  replicas:
    description: With I(data_nodes), how many members a group is to have. The default is the cluster's C(NoOfReplicas).
    type: int
  leaving:
    description: With I(data_nodes), the ids of nodes that are to go. Free nodes take their places.
    type: list
    elements: int
    default: []
  shrink:
    description:
      - With I(text), the configuration may remove nodes or replicas.
      - With I(data_nodes), take out the I(leaving) and the surplus members instead of forming new groups.
    type: bool
    default: false
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- name: Make the cluster match its file
  ndb.cluster.converge:
    text: "{{ lookup('template', 'cluster.ini.j2') }}"
"""

RETURN = r"""
steps:
  description: The steps that were taken, as C(ndb-converge --format=json) prints them.
  type: list
  returned: always
removed:
  description: The ids of the nodes that have left node groups which stay, with those of an interrupted run.
  type: list
  returned: always
"""


def main() -> None:
    module = AnsibleModule(
        argument_spec={"text": {"type": "str"}, "data_nodes": {"type": "list", "elements": "dict"}, "replicas": {"type": "int"},
                       "leaving": {"type": "list", "elements": "int", "default": []},
                       "shrink": {"type": "bool", "default": False}, **OPTIONS},
        required_one_of=[["text", "data_nodes"]], mutually_exclusive=[["text", "data_nodes"]], supports_check_mode=True)
    tools, params = Tools(module), module.params
    earlier = []
    if params["text"] is not None:
        options = [name for name, given in (("--allow-shrink", params["shrink"]), ("--dry-run", module.check_mode)) if given]
        steps = tools.run("ndb-converge", "-", *options, stdin=params["text"])["steps"]
    else:
        goal = Goal(tools, params["data_nodes"], params["replicas"])
        goal.remove(params["leaving"])
        if not params["shrink"]:
            steps = goal.converge(goal.groups_after_growth(), ["cancel", "create", "spread"])
        else:
            steps, earlier = goal.shrink(["remove", "drain"], bool(params["leaving"]))
    module.exit_json(changed=bool(steps), steps=steps, removed=nodes_in(steps, "remove") + earlier,
                     diff={"prepared": "".join(step["reason"] + "\n" for step in steps)})


if __name__ == "__main__":
    main()
