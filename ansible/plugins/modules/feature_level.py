#!/usr/bin/python
"""Raises the feature level after a rolling upgrade."""
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ndb.cluster.plugins.module_utils.tools import OPTIONS, Tools

DOCUMENTATION = r"""
module: feature_level
short_description: Turn on the features of the release that all servers run
description:
  - Runs C(ndb-mgm upgrade). Afterwards, servers of earlier releases can no longer join.
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- name: Complete the upgrade
  ndb.cluster.feature_level:
"""


def main():
    module = AnsibleModule(argument_spec=OPTIONS, supports_check_mode=True)
    answer = Tools(module).run("ndb-mgm", "upgrade", *(["--dry-run"] if module.check_mode else []))
    module.exit_json(changed=answer["would_change" if module.check_mode else "changed"])


if __name__ == "__main__":
    main()
