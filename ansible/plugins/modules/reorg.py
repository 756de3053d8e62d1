#!/usr/bin/python
"""Spreads tables over the node groups."""
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ndb.cluster.plugins.module_utils.tools import OPTIONS, Tools, listed

DOCUMENTATION = r"""
module: reorg
short_description: Spread the rows of tables over the node groups
description:
  - Moves rows onto new node groups, or away from groups that are to be dropped, while applications read and write them.
  - If the rows are already spread as asked for, nothing changes. If such a job is running, the module waits for it.
options:
  tables:
    description: The tables. Without it, all.
    type: list
    elements: str
  drain:
    description: The numbers of node groups that are to hold no rows of these tables afterwards. A group that does not exist holds none.
    type: list
    elements: int
    default: []
  wait:
    description: Whether to wait until the rows have been moved.
    type: bool
    default: true
  timeout:
    description: How many seconds to wait; 0 means without a limit. The job continues after that, and so does a second call.
    type: int
    default: 0
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- name: Use the new machines for all tables
  ndb.cluster.reorg:

- name: Empty node group 1
  ndb.cluster.reorg:
    drain: [1]
"""

RETURN = r"""
answer:
  description: What C(ndb-reorg start) printed; empty if none of the groups to drain exists.
  type: dict
  returned: always
"""


def main():
    module = AnsibleModule(
        argument_spec={"tables": {"type": "list", "elements": "str"},
                       "drain": {"type": "list", "elements": "int", "default": []},
                       "wait": {"type": "bool", "default": True}, "timeout": {"type": "int", "default": 0}, **OPTIONS},
        supports_check_mode=True)
    params, tools = module.params, Tools(module)
    command = ["start"] + (["--table=" + t for t in params["tables"]] if params["tables"] else ["--all"])
    if params["drain"]:
        groups = [g["id"] for g in tools.run("ndb-nodegroup", "list")["groups"] if g["id"] in params["drain"]]
        if not groups:
            module.exit_json(changed=False, answer={})
        command.append("--drain=" + listed(groups))
    if module.check_mode:
        command.append("--dry-run")
    elif params["wait"]:
        command += ["--wait", "--timeout=%d" % params["timeout"]]
    answer = tools.run("ndb-reorg", *command)
    module.exit_json(changed=answer["would_change" if module.check_mode else "changed"], answer=answer)


if __name__ == "__main__":
    main()
