#!/usr/bin/python
"""The last step of the preflight: the remote takes, returns and deletes an object."""
import glob
import os
import re
import secrets
from collections.abc import Iterator
from pathlib import Path, PurePosixPath

from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible_collections.ndb.cluster.plugins.module_utils import probe  # type: ignore

DOCUMENTATION = r"""
module: remote_probe
short_description: Try the object storage of the backups
description:
  - Part of the playbook C(preflight). A host without rclone unpacks Debian's package into a temporary directory.
options:
  remote: {description: As rclone names it., type: str, required: true}
  config: {description: The text of rclone's configuration; by default that of C(/etc/ndb/rclone.conf)., type: str}
  writes: {description: "Write an object, and delete it. Otherwise, only list the remote.", type: bool, default: true}
"""
EXAMPLES = r"""
- ndb.cluster.remote_probe: {remote: "store:bucket/ndb"}
"""
RETURN = r"""
problem: {description: What the host cannot do; empty if the remote works., type: str, returned: always}
"""

DIRECTORY_NOT_FOUND = 3  # an exit status of rclone
PATIENCE = ["--contimeout=15s", "--timeout=30s", "--retries=1", "--low-level-retries=2"]


class Problem(Exception):
    pass


def last_line(text: str) -> str:
    """Without rclone's time stamp."""
    return re.sub(r"^[\d/]+ [\d:]+ ", "", text.strip().rsplit("\n", 1)[-1]).rstrip(".")


def unpack_rclone(module: AnsibleModule) -> str:
    """A new host may have no lists of packages. The private ones leave apt's own as they are."""
    folder = module.tmpdir
    os.makedirs(folder + "/lists/partial")
    Path(folder, "apt.conf").write_text("#clear APT::Update;\n")  # its hooks
    apt = ["apt-get", "-qq", "-c", folder + "/apt.conf", "-o", "Dir::State::lists=%s/lists" % folder,
           "-o", "Dir::Cache=" + folder, "-o", "APT::Sandbox::User=root"]
    module.run_command([*apt, "update"])
    status, _, err = module.run_command([*apt, "download", "rclone"], cwd=folder)
    if status != 0:
        raise Problem("cannot get the package rclone: " + last_line(err))
    module.run_command(["dpkg-deb", "--extract", *glob.glob(folder + "/*.deb"), folder + "/rclone"], check_rc=True)
    return str(folder + "/rclone/usr/bin/rclone")


class Remote:
    def __init__(self, module: AnsibleModule) -> None:
        self.module = module
        self.name = module.params["remote"]
        config = "/etc/ndb/rclone.conf"
        if module.params["config"] is not None:
            config = module.tmpdir + "/rclone.conf"
            Path(config).write_text(module.params["config"])
        self.command = [module.get_bin_path("rclone") or unpack_rclone(module), "--config=" + config, *PATIENCE]

    def run(self, deed: str, *words: str, data: str | None = None) -> str:
        status, out, err = self.module.run_command([*self.command, *words], data=data, binary_data=True)
        if status != 0:
            raise Problem("cannot %s %s: %s" % (deed, self.name, last_line(err)))
        return str(out)

    def missing_directories(self) -> Iterator[str]:
        """The innermost first."""
        store, colon, path = self.name.rpartition(":")
        directory = PurePosixPath(path)
        for part in [directory, *directory.parents]:
            name = store + colon + (str(part) if part.parts else "")
            status, _, err = self.module.run_command([*self.command, "lsf", name])
            if status == 0:
                return
            if status != DIRECTORY_NOT_FOUND:
                raise Problem("cannot list %s: %s" % (self.name, last_line(err)))
            yield name

    def try_object(self) -> None:
        word = secrets.token_hex(8)
        separator = "" if self.name.endswith((":", "/")) else "/"
        name = self.name + separator + probe.FILE_PREFIX + word
        self.run("write to", "rcat", name, data=word)
        try:
            if self.run("read from", "cat", name) != word:
                raise Problem("does not get back what it writes to " + self.name)
        finally:
            self.run("delete its probe %s%s from" % (probe.FILE_PREFIX, word), "deletefile", name)

    def try_all(self) -> None:
        missing = list(self.missing_directories())
        if not self.module.params["writes"]:
            return
        try:
            self.try_object()
        finally:
            for directory in missing:
                self.module.run_command([*self.command, "rmdir", directory])


def main() -> None:
    module = AnsibleModule({"remote": {"type": "str", "required": True}, "config": {"type": "str", "no_log": True},
                            "writes": {"type": "bool", "default": True}}, supports_check_mode=True)
    try:
        Remote(module).try_all()
    except Problem as problem:
        module.exit_json(changed=False, problem=str(problem))
    module.exit_json(changed=False, problem="")


if __name__ == "__main__":
    main()
