#!/usr/bin/python
"""The first step of the preflight: what a host has."""
import glob
import os
import pwd
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils import net, probe  # type: ignore

DOCUMENTATION = r"""
module: host_survey
short_description: Read a host's names, memory and users
description: Part of the playbook C(preflight). Changes nothing, and needs none of the packages.
options:
  names: {description: The names to resolve., type: list, elements: str, required: true}
  data_dir: {description: The directory of the servers., type: path, required: true}
  backup_dir: {description: The directory of the backups., type: path}
  is_shared: {description: "Otherwise it is the host's own, and a data node may create it.", type: bool, default: false}
  user: {description: The user of the servers., type: str, required: true}
"""
EXAMPLES = r"""
- ndb.cluster.host_survey: {names: [db1, db2], data_dir: /var/lib/ndb, user: ndb}
"""
RETURN = r"""
addresses: {description: Those of each name., type: dict, returned: always}
memory: {description: In bytes., type: int, returned: always}
is_bare: {description: No server has ever run here., type: bool, returned: always}
uid: {description: That of I(user); null if there is none., type: int, returned: always}
uids: {description: Those of all users., type: list, returned: always}
backup_dir: {description: "Its I(path), I(owner), I(is_empty) and I(is_mounted), or null.", type: dict, returned: always}
"""

PACKAGE_DIR = "/var/lib/ndb"


def memory_bytes() -> int:
    """A container may use less than its computer has."""
    installed = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    path = Path("/sys/fs/cgroup/memory.max")
    limit = path.read_text().strip() if path.exists() else "max"
    return installed if limit == "max" else min(installed, int(limit))


def is_bare(data_dir: str) -> bool:
    units = "/etc/systemd/system/multi-user.target.wants/"
    traces = [glob.escape(data_dir) + "/ndb_[0-9]*", units + "ndb-mgmd.service", units + "ndb-node@*"]
    return not any(glob.glob(trace) for trace in traces)


def uid_of(user: str) -> int | None:
    try:
        return pwd.getpwnam(user).pw_uid
    except KeyError:
        return None


def is_empty(directory: str) -> bool:
    try:
        return all(name == "lost+found" or name.startswith(probe.FILE_PREFIX) for name in os.listdir(directory))
    except OSError:  # a file server may not trust root
        return False


def directory_to_try(params: dict[str, Any]) -> str | None:
    """A node creates its own directory in the nearest one that exists. The package creates its own for the user."""
    if not params["backup_dir"]:
        return None
    path = Path(params["data_dir"], params["backup_dir"])
    if params["is_shared"]:
        return str(path) if os.path.isdir(path) else None
    if path.is_relative_to(PACKAGE_DIR) and not os.path.isdir(PACKAGE_DIR):
        return None
    return str(next(filter(os.path.exists, [path, *path.parents])))


def description_of(directory: str | None) -> dict[str, Any] | None:
    if not directory:
        return None
    status = os.stat(directory)
    return {"path": directory, "owner": status.st_uid, "is_empty": is_empty(directory),
            "is_mounted": status.st_dev != os.stat("/").st_dev}


def main() -> None:
    module = AnsibleModule({"names": {"type": "list", "elements": "str", "required": True},
                            "data_dir": {"type": "path", "required": True}, "backup_dir": {"type": "path"},
                            "is_shared": {"type": "bool", "default": False},
                            "user": {"type": "str", "required": True}}, supports_check_mode=True)
    params = module.params
    module.exit_json(changed=False, addresses={name: net.addresses_of(name) for name in params["names"]},
                     memory=memory_bytes(), is_bare=is_bare(params["data_dir"]), uid=uid_of(params["user"]),
                     uids=[user.pw_uid for user in pwd.getpwall()], backup_dir=description_of(directory_to_try(params)))


if __name__ == "__main__":
    main()
