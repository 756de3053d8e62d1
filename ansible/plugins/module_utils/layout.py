"""Plans node groups whose members are in different zones, or at least on different hosts."""
from dataclasses import dataclass, field
from typing import Any

Groups = dict[int, list[int]]
Places = dict[int, tuple[str, str]]  # node -> zone, host


def places_of(data_nodes: list[dict[str, Any]], cluster: dict[str, Any]) -> Places:
    """What the cluster says counts more than the inventory. A host without a zone is a zone."""
    named = {int(n["NodeId"]): (n.get("LocationDomainId"), n["HostName"]) for n in data_nodes}
    named |= {n["id"]: (n.get("zone"), n["host"]) for n in cluster["nodes"]}
    return {node: (str(zone or host), host) for node, (zone, host) in named.items()}


def spread(members: list[int], places: Places) -> tuple[int, int]:
    """How many zones and hosts they use."""
    return len({places[n][0] for n in members}), len({places[n][1] for n in members})


@dataclass
class Plan:
    exchanges: list[tuple[int, int, int]] = field(default_factory=list)  # a group, its new member, the one that leaves
    groups: list[list[int]] = field(default_factory=list)


def plan_groups(existing: Groups, free: list[int], replicas: int, places: Places) -> Plan:
    """A new group that would lie within one zone or host trades a member with an existing group that loses nothing."""
    count = len(free) // replicas
    in_order = sorted(free, key=lambda n: (places[n], n))
    plan = Plan(groups=[[in_order[len(free) * seat // replicas + i] for seat in range(replicas)] for i in range(count)])
    existing = {group: list(members) for group, members in existing.items()}
    for new in plan.groups:
        if 1 not in spread(new, places):
            continue
        offers = [(group, node) for group, members in existing.items() for node in members
                  if spread([new[0] if n == node else n for n in members], places) >= spread(members, places)
                  and spread([node, *new[1:]], places) > spread(new, places)]
        if offers:
            group, node = max(offers, key=lambda offer: (spread([offer[1], *new[1:]], places), offer))
            plan.exchanges.append((group, new[0], node))
            existing[group] = [new[0] if n == node else n for n in existing[group]]
            new[0] = node
    return plan


def unfinished_exchanges(existing: Groups, free: list[int], replicas: int, places: Places) -> list[tuple[int, int]]:
    """(group, node): a surplus member without which the free nodes are one short of a group."""
    if (len(free) + 1) % replicas != 0 or not free:
        return []
    offers = [(spread([n for n in members if n != node], places), spread([node, *free], places), group, node)
              for group, members in existing.items() if len(members) == replicas + 1 for node in members]
    return [max(offers)[2:]] if offers else []
