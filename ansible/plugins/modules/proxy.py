#!/usr/bin/python
"""Takes an SQL server out of HAProxy without cutting a session, and puts it back."""
import csv
import re
import socket
import time
from collections.abc import Callable

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = r"""
module: proxy
short_description: Drain an SQL server in HAProxy, or put it back
description:
  - Runs on the proxy's host, and uses its administrative socket.
options:
  server:
    description: The names of the backend and of the server, such as C(sql/h1).
    type: str
    required: true
  state:
    description:
      - C(drained) sends it no new connections, and waits until its sessions have ended. It fails unless another server is up.
      - C(ready) waits until the server is up.
    choices: [drained, ready]
    type: str
    required: true
  socket:
    description: HAProxy's C(stats socket), with C(level admin).
    type: path
    default: /run/haproxy/admin.sock
  timeout:
    description: How many seconds to wait. A server whose sessions last longer is put back, and the task fails.
    type: int
    default: 1800
"""

EXAMPLES = r"""
- ndb.cluster.proxy: {server: sql/h1, state: drained}
"""


class Server:
    def __init__(self, module: AnsibleModule) -> None:
        self.module = module
        self.name = module.params["server"]
        if not re.fullmatch(r"[\w.:-]+/[\w.:-]+", self.name) or self.name not in self.backend():
            module.fail_json(msg="the proxy has no server '%s'" % self.name)

    def ask(self, command: str) -> str:
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(10)
            link.connect(self.module.params["socket"])
            link.sendall(command.encode() + b"\n")
            return link.makefile().read().strip()

    def backend(self) -> dict[str, dict[str, str]]:
        """The statistics of its servers, by their full names."""
        rows = csv.DictReader(self.ask("show stat -1 4 -1").splitlines())
        return {"%(# pxname)s/%(svname)s" % row: row for row in rows if self.name.startswith(row["# pxname"] + "/")}

    def set_state(self, state: str) -> None:
        if refusal := self.ask("set server %s state %s" % (self.name, state)):
            self.module.fail_json(msg=refusal)

    def reaches(self, condition: Callable[[dict[str, str]], bool]) -> bool:
        deadline = time.monotonic() + self.module.params["timeout"]
        while not condition(self.backend()[self.name]):
            if time.monotonic() > deadline:
                return False
            time.sleep(0.2)
        return True

    def drain(self) -> bool:
        if not any(is_up(row) for name, row in self.backend().items() if name != self.name):
            self.module.fail_json(msg="no server beside %s is up" % self.name)
        before = self.backend()[self.name]
        changed = before["status"] != "MAINT" or before["scur"] != "0"
        if changed and not self.module.check_mode:
            self.set_state("drain")
            if not self.reaches(lambda row: row["scur"] == "0"):
                self.set_state("ready")
                self.module.fail_json(msg="%s still has sessions; limit their lifetime in the application's pool" % self.name)
            self.set_state("maint")
        return changed

    def put_back(self) -> bool:
        changed = not is_up(self.backend()[self.name])
        if changed and not self.module.check_mode:
            self.set_state("ready")
            if not self.reaches(is_up):
                self.module.fail_json(msg="%s does not pass its health check" % self.name)
        return changed


def is_up(row: dict[str, str]) -> bool:
    return row["status"] in ("UP", "no check")


def main() -> None:
    module = AnsibleModule(
        argument_spec={"server": {"type": "str", "required": True},
                       "state": {"choices": ["drained", "ready"], "required": True},
                       "socket": {"type": "path", "default": "/run/haproxy/admin.sock"},
                       "timeout": {"type": "int", "default": 1800}},
        supports_check_mode=True)
    try:
        server = Server(module)
        module.exit_json(changed=server.drain() if module.params["state"] == "drained" else server.put_back())
    except OSError as error:
        module.fail_json(msg="cannot use '%s': %s" % (module.params["socket"], error))


if __name__ == "__main__":
    main()
