"""Edits the text that 'ndb-config --print-config-ini' prints."""
import re
from typing import Any


def printed_sections(module: Any) -> dict[int, str]:
    """The sections of the cluster's configuration in their order: those of nodes by id, the others under keys below 1."""
    status, text, err = module.run_command([module.get_bin_path("ndb-config", required=True), "--print-config-ini"])
    if status != 0:
        module.fail_json(msg=err.strip(), status=status)
    return {node_of(section) or -i: section for i, section in enumerate(re.split(r"(?m)^(?=\[)", text))}


def node_of(section: str) -> int:
    found = re.search(r"(?m)^NodeId=(\d+)", section)
    return int(found[1]) if found else 0


def without(section: str, name: str) -> str:
    return re.sub(r"(?mi)^%s=.*\n" % re.escape(name), "", section)


def with_values(section: str, values: dict[str, Any]) -> str:
    for name, value in values.items():
        section = "%s\n%s=%s\n\n" % (without(section, name).rstrip("\n"), name, value)
    return section
