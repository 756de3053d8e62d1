#!/usr/bin/python
"""Changes the configuration of a running cluster."""
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ndb.cluster.plugins.module_utils import ini
from ansible_collections.ndb.cluster.plugins.module_utils.tools import OPTIONS, Tools, listed

DOCUMENTATION = r"""
module: config
short_description: Change the configuration of a running cluster
description:
  - Makes one change, as a new generation of the configuration. If the cluster already has what is asked for, nothing changes.
  - The change is refused if another one was made since it was computed.
  - Data nodes may have to restart before a change has an effect; see M(ndb.cluster.rolling_restart).
options:
  parameters:
    description: Parameters and their values. An empty value removes a parameter, so that its default counts again.
    type: dict
  nodes:
    description: Set the parameters for these nodes only.
    type: list
    elements: int
  section:
    description: The section of a parameter that exists in several, such as C(ndb_mgmd).
    type: str
  text:
    description: The whole configuration, in the ini dialect or in TOML.
    type: str
  data_nodes:
    description:
      - Data nodes that the configuration is to have, each a dictionary of parameters with at least C(NodeId) and C(HostName).
      - New ones belong to no node group at first. Nodes that exist get these values and keep their others. A node can only
        move to another host while it is down.
      - A node that exists keeps its C(ServerPort). A member of a group ignores C(Spare), because it may have stepped in.
    type: list
    elements: dict
  remove_nodes:
    description: The ids of nodes that the configuration is no longer to have.
    type: list
    elements: int
  generation:
    description: Return to the text of this generation.
    type: int
  accept_warnings:
    description:
      - Make the change although the cluster warns, for example that data nodes have to restart with C(--initial). Then let
        M(ndb.cluster.rolling_restart) follow, which does that.
    type: bool
    default: false
  message:
    description: The reason for the change, for C(ndb-config history).
    type: str
    default: changed by Ansible
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- name: More memory for rows, at once
  ndb.cluster.config:
    parameters:
      DataMemory: 2G
    message: the import of March

- name: Two more data nodes
  ndb.cluster.config:
    data_nodes:
      - {NodeId: 3, HostName: db3.example.org}
      - {NodeId: 4, HostName: db4.example.org}
"""

RETURN = r"""
generation:
  description: The generation in force. In check mode, it is the one that would be changed.
  type: int
  returned: always
previous:
  description: The generation before this task; give it to I(generation) to undo the change.
  type: int
  returned: always
restart:
  description: What the change takes, such as C(online) or C(N), see ndb-config(1).
  type: str
  returned: always
changes:
  description: Every changed parameter of every node.
  type: list
  returned: always
"""


def with_nodes(tools, wanted, remove):
    sections = ini.printed_sections(tools.module)
    members = [n for group in tools.run("ndb-mgm", "show")["groups"] for n in group["members"]]
    for node in remove:
        sections.pop(node, None)
    for node in wanted:
        number = int(node["NodeId"])
        ignored = {"ServerPort": number in sections, "Spare": number in members}
        node = {name: value for name, value in node.items() if not ignored.get(name)}
        sections[number] = ini.with_values(sections.get(number, "[ndbd]\nNodeGroup=65536\n"), node)
    return "".join(sections.values())


def acceptance(tools, changes):
    """The option that accepts warnings. A node may move to another host only while it is down."""
    moved = {node for c in changes if c.get("parameter") == "HostName" for node in c["nodes"]}
    if moved:
        running = [n["id"] for n in tools.run("ndb-mgm", "show")["nodes"] if n["id"] in moved and n["connected"]]
        if running:
            tools.module.fail_json(msg="node %s is running and cannot move to another host" % listed(running))
    return ["--accept-warnings"] if moved or tools.module.params["accept_warnings"] else []


def command_for(tools, params):
    """(arguments of ndb-config, its standard input)"""
    if params["parameters"]:
        values = ["%s=%s" % (name, "" if value is None else value) for name, value in sorted(params["parameters"].items())]
        options = ["--nodes=" + listed(params["nodes"])] if params["nodes"] else []
        options += ["--section=" + params["section"]] if params["section"] else []
        return ["set", *values, *options], None
    if params["generation"]:
        return ["rollback", params["generation"]], None
    text = params["text"]
    if text is None:
        text = with_nodes(tools, params["data_nodes"] or [], params["remove_nodes"] or [])
    return ["apply", "-"], text


def lines_of(changes, key):
    """One side of the difference: what has a value there. A node that is added or removed has no parameters listed."""
    lines = []
    for c in changes:
        where = "[%s] node %s" % (c["section"], listed(c.get("nodes") or []))
        if c.get(key) not in (None, ""):
            lines.append("%s: %s=%s\n" % (where, c["parameter"], c[key]))
        elif c["change"] == {"old": "removed", "new": "added"}[key] and not c.get("parameter"):
            lines.append(where + "\n")
    return "".join(lines)


def main():
    kinds = ["parameters", "text", "data_nodes", "remove_nodes", "generation"]
    module = AnsibleModule(
        argument_spec={
            "parameters": {"type": "dict"}, "nodes": {"type": "list", "elements": "int"}, "section": {"type": "str"},
            "text": {"type": "str"}, "data_nodes": {"type": "list", "elements": "dict"},
            "remove_nodes": {"type": "list", "elements": "int"}, "generation": {"type": "int"},
            "accept_warnings": {"type": "bool", "default": False}, "message": {"type": "str", "default": "changed by Ansible"},
            **OPTIONS},
        required_one_of=[kinds], mutually_exclusive=[kinds], supports_check_mode=True)
    tools = Tools(module)
    command, text = command_for(tools, module.params)
    if module.check_mode and module.params["remove_nodes"]:  # they are still in use: what comes before was left out
        nodes = tools.run("ndb-mgm", "show")
        there = [n["id"] for n in nodes["nodes"] if n["id"] in module.params["remove_nodes"]]
        module.exit_json(changed=bool(there), generation=nodes["generation"], previous=nodes["generation"], changes=[],
                         restart="online", diff={"before": "".join("node %d\n" % n for n in there), "after": ""})
    wish = tools.run("ndb-config", *command, "--dry-run", stdin=text)
    changes = wish.get("difference", {}).get("changes", [])
    result = {"changed": wish["would_change"], "generation": wish["generation"], "previous": wish["generation"],
              "restart": wish.get("plan", {}).get("restart", "online"), "changes": changes,
              "diff": {"before": lines_of(changes, "old"), "after": lines_of(changes, "new"),
                       "before_header": "generation %d" % wish["generation"], "after_header": "the new generation"}}
    if wish["would_change"] and not module.check_mode:
        options = acceptance(tools, changes)
        done = tools.run("ndb-config", *command, *options, "--if-generation=%d" % wish["generation"],
                         "--message=" + module.params["message"], stdin=text)
        result.update(changed=done["changed"], generation=done["generation"])
    module.exit_json(**result)


if __name__ == "__main__":
    main()
