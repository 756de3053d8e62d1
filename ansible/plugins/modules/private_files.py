#!/usr/bin/python
DOCUMENTATION = """
module: private_files
short_description: Replace files that belong together, such as a key and its certificate
description: >-
  Puts all new contents on the disk before it replaces the first file, so that an interruption hardly ever separates
  them. Only their owners may read the files. A certificate that has renewed itself is not replaced by its original.
options:
  files:
    description: Each has I(path), I(owner), and either I(content) in base64 or I(source), a file on the same host.
    type: list
    elements: dict
    required: true
"""
EXAMPLES = """
- ndb.cluster.private_files: {files: [{path: /etc/ndb/password, owner: ndb, content: c2VjcmV0}]}
  no_log: true
"""
RETURN = ""
import base64
import fcntl
import os
import pwd
import stat

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ndb.cluster.plugins.module_utils.x509 import succeeds


def content_of(file: dict[str, str]) -> bytes:
    if "source" not in file:
        return base64.b64decode(file["content"])
    with open(os.path.expanduser(file["source"]), "rb") as source:
        return source.read()


def newest(path, content):
    if not os.path.exists(path):
        return content
    with open(path, "rb") as file:
        present = file.read()
    return present if succeeds(present.decode("ascii", "replace"), content.decode("ascii", "replace")) else content


def is_current(path, owner, content):
    if not os.path.exists(path):
        return False
    with open(path, "rb") as file:
        status = os.fstat(file.fileno())
        return (file.read(), status.st_uid, stat.S_IMODE(status.st_mode)) == (content, pwd.getpwnam(owner).pw_uid, 0o600)


def stage(path, owner, content):
    if os.path.lexists(path):
        os.unlink(path)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        user = pwd.getpwnam(owner)
        os.fchown(file.fileno(), user.pw_uid, user.pw_gid)  # a renewal runs as the owner, who can keep no other group
        file.write(content)
        file.flush()
        os.fsync(file.fileno())


def main():
    module = AnsibleModule({"files": {"type": "list", "elements": "dict", "required": True}}, supports_check_mode=True)
    files = [(os.path.expanduser(f["path"]), f["owner"], content_of(f)) for f in module.params["files"]]
    directories = {path: os.open(path, os.O_RDONLY)
                   for path in sorted({os.path.realpath(os.path.dirname(f[0])) for f in files}) if os.path.isdir(path)}
    for descriptor in directories.values():  # another run would stage its files under the same names
        fcntl.flock(descriptor, fcntl.LOCK_EX)
    files = [(path, owner, newest(path, content)) for path, owner, content in files]
    stale = [f for f in files if not is_current(*f)]
    if not module.check_mode:
        for path, owner, content in stale:
            stage(path + ".new", owner, content)
        for path, _, _ in stale:
            os.replace(path + ".new", path)
        for descriptor in directories.values() if stale else []:
            os.fsync(descriptor)
    module.exit_json(changed=bool(stale))


if __name__ == "__main__":
    main()
