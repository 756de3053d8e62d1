#!/usr/bin/python
"""Makes sure that a recent backup exists."""
import time

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ndb.cluster.plugins.module_utils.tools import DONE, OPTIONS, Tools

DOCUMENTATION = r"""
module: backup
short_description: Make sure that a running cluster has a recent backup
description:
  - Waits for a running backup. Makes a new one unless the newest backup of all tables is recent enough.
  - Uploads and verifies that backup with C(ndb-mgm backup run), and only then removes old ones.
options:
  max_age:
    description: A backup that began at most so many seconds ago is recent enough. With 0, every call makes a backup.
    type: int
    default: 3600
  keep:
    description: The number of complete backups that stay. By default, all of them.
    type: int
  to:
    description: A directory that all data nodes share, instead of their C(BackupDataDir).
    type: path
  remote:
    description: Also upload the backup to this remote of rclone, verify it there, and apply I(keep) there.
    type: str
  spool:
    description: The archiver's directory on this host, which is pruned with the backups. I(to) takes its place.
    type: path
  passphrase:
    description: Encrypt with this passphrase.
    type: str
extends_documentation_fragment: [ndb.cluster.tools]
"""

EXAMPLES = r"""
- name: Back up, and keep a week of backups
  ndb.cluster.backup:
    keep: 7
"""

RETURN = r"""
backup:
  description: The id of the recent backup; null if check mode would make one.
  type: int
  returned: always
"""

RUNNING = ("recording", "copying", "closing")


def complete_backups(tools):
    """The newest first."""
    while True:
        backups = tools.run("ndb-mgm", "backup", "list")["backups"]
        if not any(b["state"] in RUNNING for b in backups):
            return [b for b in backups if b["state"] == "done"]
        time.sleep(1)


def main():
    module = AnsibleModule(
        argument_spec={"max_age": {"type": "int", "default": 3600}, "keep": {"type": "int"}, "to": {"type": "path"},
                       "remote": {"type": "str"}, "spool": {"type": "path"},
                       "passphrase": {"type": "str", "no_log": True}, **OPTIONS}, supports_check_mode=True)
    max_age, keep, to, passphrase = (module.params[name] for name in ("max_age", "keep", "to", "passphrase"))
    tools = Tools(module)
    backups = complete_backups(tools)
    recent = next((b["id"] for b in backups if max_age and b["started_s"] >= time.time() - max_age and not b["tables"]
                   and b["directory"] == (to or "") and b["encrypted"] == bool(passphrase)), None)
    changed = recent is None
    where = ["--to=" + to] if to else []
    prune = ["ndb-mgm", "backup", "prune", "--keep=%s" % keep, *where]
    if module.params["spool"] and not to:
        prune.append("--to=" + module.params["spool"])
    if module.check_mode:
        module.exit_json(changed=changed or bool(keep and tools.run(*prune, "--dry-run")["backup"]), backup=recent)

    options = [*where, *(["--encrypt", "--password-file=-"] if passphrase else [])]
    if module.params["remote"]:
        options.append("--remote=" + module.params["remote"])
    if keep:
        options.append("--keep=%s" % keep)
    done = None
    if recent is not None:
        status, answer, _ = tools.call("ndb-mgm", "backup", "run", recent, *options, stdin=passphrase)
        done = answer if status in DONE else None
        if done is None or done["backup"] != recent:
            module.warn("backup %d is not intact; making another" % recent)
    if done is None:
        done = tools.run("ndb-mgm", "backup", "run", *options, stdin=passphrase)
    changed = done["changed"]
    if keep and module.params["spool"]:  # its archiver may be stopped
        changed = tools.run(*prune)["changed"] or changed
    module.exit_json(changed=changed, backup=done["backup"])


if __name__ == "__main__":
    main()
