"""Writes an inventory's wishes as a file for ndb-converge, which chooses the members and the steps."""
from collections.abc import Iterable
from typing import Any

from ansible_collections.ndb.cluster.plugins.module_utils import ini  # type: ignore

Steps = list[dict[str, Any]]


def nodes_in(steps: Steps, action: str) -> list[int]:
    return [node for step in steps if step["action"] == action for node in step["nodes"]]


class Goal:
    """The cluster's configuration, in which the members and the given data nodes are to hold rows."""

    def __init__(self, tools: Any, data_nodes: list[dict[str, Any]], replicas: int | None) -> None:
        self.tools = tools
        self.cluster = tools.run("ndb-mgm", "show")
        self.replicas = self.cluster["replicas"] if replicas is None else replicas
        if not 1 <= self.replicas <= 4:
            tools.module.fail_json(msg="the number of replicas is %d; it takes 1 to 4" % self.replicas)
        self.sections = ini.printed_sections(tools.module)
        self.listed = {int(n["NodeId"]): n for n in data_nodes}
        self.free: set[int] = set()
        self.leaving: set[int] = set()
        for node in self.cluster["nodes"]:
            if node["type"] == "data" and not node["disabled"]:
                self._give_role(node)
        if tools.module.check_mode:  # the tasks that configure and start new nodes were left out
            for number in sorted(self.listed.keys() - self.sections.keys()):
                self.sections[number] = ini.with_values("[ndbd]\n", self.listed[number])
                if "Spare" not in self.listed[number]:
                    self.free.add(number)

    def _give_role(self, node: dict[str, Any]) -> None:
        number = node["id"]
        self.sections[number] = ini.without(self.sections[number], "NodeGroup")
        if node["group"] is not None or node.get("spare"):
            return
        if number in self.listed and (node["connected"] or self.tools.module.check_mode):
            self.free.add(number)
        else:
            self.keep([number])

    def keep(self, nodes: Iterable[int]) -> None:
        """They neither enter nor leave a group."""
        for number in self.sections.keys() & nodes:
            self.sections[number] = ini.with_values(self.sections[number], {"NodeGroup": 65536})
            self.free.discard(number)

    def remove(self, nodes: Iterable[int]) -> None:
        for number in self.sections.keys() & nodes:
            del self.sections[number]
            self.free.discard(number)
            self.leaving.add(number)

    def sizes(self) -> list[int]:
        """Of the present groups, without the nodes that leave."""
        return [len(set(group["members"]) - self.leaving) for group in self.cluster["groups"]]

    def groups_after_growth(self) -> int:
        """Surplus members stay, apart from one that an interrupted run was about to move."""
        nodes = len(self.free) - sum(max(self.replicas - size, 0) for size in self.sizes())
        if self.free and any(size > self.replicas for size in self.sizes()):
            nodes += 1
        return len(self.sizes()) + int(max(nodes, 0) // self.replicas)

    def shrink(self, only: list[str], are_named: bool) -> tuple[Steps, list[int]]:
        """The steps and, unless the nodes that leave are named, those that an interrupted run has removed."""
        for group in [] if are_named else self.cluster["groups"]:
            surplus = max(len(group["members"]) - self.replicas, 0)
            self.remove([n for n in reversed(group["members"]) if n not in self.listed][:surplus])
        steps = self.converge(sum(size > 0 for size in self.sizes()), only)
        earlier = [n["id"] for n in self.cluster["nodes"]
                   if n.get("removed") and not n.get("spare") and n["id"] not in nodes_in(steps, "add")]
        return steps, [] if are_named else earlier

    def text(self) -> str:
        sections = [ini.without(section, "NoOfReplicas") for section in self.sections.values()]
        defaults = next((section for section in sections if section.startswith("[ndbd default]")), "[ndbd default]\n")
        return "".join([ini.with_values(defaults, {"NoOfReplicas": self.replicas}), *(s for s in sections if s != defaults)])

    def converge(self, groups: int, only: list[str]) -> Steps:
        """The steps that were taken, or would be."""
        if sum(min(size, self.replicas) for size in self.sizes()) + len(self.free) < groups * self.replicas:
            self.tools.module.warn("a node group has fewer than %d replicas, and no further data node is free" % self.replicas)
        trial = self.tools.module.check_mode
        kinds = ["configure", "add", "release", *only, *(["start"] if trial else [])]
        answer = self.tools.run("ndb-converge", "-", "--allow-shrink", "--groups=%d" % groups, "--only=" + ",".join(kinds),
                                "--if-generation=%d" % self.cluster["generation"], *(["--dry-run"] if trial else []),
                                stdin=self.text())
        return [step for step in answer["steps"] if step["action"] != "start"]
