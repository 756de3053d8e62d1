#!/usr/bin/python
DOCUMENTATION = """
module: certificates
short_description: Issue, renew and revoke the certificates of one host
description: Runs ndb-cert on the host of the certificate authority, which it creates for a new cluster.
extends_documentation_fragment: [ndb.cluster.tools]
options:
  dir: {description: The directory of the authority., type: path, required: true}
  nodes: {description: The ids of the host's servers., type: list, elements: int, default: []}
  host: {description: Its name or address; needed with I(nodes)., type: str}
  operator: {description: The name of the certificate for its tools., type: str}
  client:
    description: The certificate of a program on it, such as an SQL server.
    type: dict
    suboptions:
      name: {description: Its name., type: str, required: true}
      role: {description: Its role., type: str, choices: [reader, application, operator], default: application}
      tables: {description: "What an application may read, write and define, or a reader read.", type: list, elements: str, default: ["*"]}
  clients: {description: Several such certificates., type: list, elements: dict, default: []}
  renew_within: {description: Renew those that expire within so many days., type: int, default: 30}
  trusted: {description: "The hosts' NDB-Cluster-cert files; each must know the authority.", type: list, elements: str, default: []}
  lists: {description: "The hosts' ndb-revoked files; the authority must know their revocations.", type: list, elements: str, default: []}
  revoked: {description: Names of certificates to revoke., type: list, elements: str, default: []}
  left_out:
    description: >-
      The certificates in use on the hosts that this run leaves out, each with I(host), I(name), and I(content) in base64.
      The module fails rather than spread the revocation of one of them.
    type: list
    elements: dict
    default: []
"""
EXAMPLES = """
- ndb.cluster.certificates: {dir: /etc/ndb/ca, nodes: [1], host: db1, operator: root@db1}
"""
RETURN = """
files: {description: "What the host needs, relative to I(dir).", type: list, returned: always}
"""
import base64
import os
import re
import shutil
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ndb.cluster.plugins.module_utils.tools import DONE, OPTIONS, Tools
from ansible_collections.ndb.cluster.plugins.module_utils.x509 import is_revoked, revoked_by, serial_of

CLIENT = {"name": {"type": "str", "required": True},
          "role": {"type": "str", "choices": ["reader", "application", "operator"], "default": "application"},
          "tables": {"type": "list", "elements": "str", "default": ["*"]}}


def certificates_in(text):
    return {"".join(body.split()) for body in re.findall("BEGIN CERTIFICATE-+([^-]+)", text)}


def locked_out(p: dict[str, Any]) -> list[str]:
    """The holders on other hosts whose certificates the servers would begin to refuse."""
    known, revoked = revoked_by("".join(p["lists"])), revoked_by(own_list(p["dir"]))
    serials = [(c, serial_of(base64.b64decode(c["content"]).decode("ascii", "replace"))) for c in p["left_out"]]
    return ["%s on %s" % (c["name"], c["host"]) for c, serial in serials
            if not is_revoked(serial, known) and (is_revoked(serial, revoked) or c["name"] in p["revoked"])]


def own_list(directory):
    path = os.path.join(directory, "ndb-revoked")
    if not os.path.exists(path):
        return ""
    with open(path, encoding="ascii") as file:
        return file.read()


def clients(p):
    """The options of ndb-cert for each client."""
    found = {p["operator"]: ["--role=operator"]} if p["operator"] else {}
    for client in filter(None, [p["client"], *p["clients"]]):
        rights = {"reader": ["read"], "application": ["write", "schema"], "operator": []}[client["role"]]
        found[client["name"]] = ["--role=" + client["role"],
                                 *("--%s=%s" % (right, table) for right in rights for table in client["tables"])]
    return found


def main():
    module = AnsibleModule({**OPTIONS, "dir": {"type": "path", "required": True},
                            "nodes": {"type": "list", "elements": "int", "default": []},
                            "host": {"type": "str"}, "operator": {"type": "str"}, "client": {"type": "dict", "options": CLIENT},
                            "clients": {"type": "list", "elements": "dict", "options": CLIENT, "default": []},
                            "renew_within": {"type": "int", "default": 30},
                            "trusted": {"type": "list", "elements": "str", "default": []},
                            "lists": {"type": "list", "elements": "str", "default": []},
                            "left_out": {"type": "list", "elements": "dict", "default": []},
                            "revoked": {"type": "list", "elements": "str", "default": []}}, supports_check_mode=True)
    p, tools = module.params, Tools(module)
    if p["nodes"] and not p["host"]:
        module.fail_json(msg="the certificates of nodes need their host")
    own = os.path.join(p["dir"], "NDB-Cluster-cert")
    if os.path.exists(own):
        with open(own, encoding="ascii") as file:
            authorities = certificates_in(file.read())
        if any(not authorities & certificates_in(text) for text in p["trusted"]):
            module.fail_json(msg="a host trusts another authority than that in %s: restore the cluster's authority there, or "
                                 "remove ~/ndb-tls from a host that comes from another cluster" % p["dir"])
        if revoked_by("".join(p["lists"])) - revoked_by(own_list(p["dir"])):
            module.fail_json(msg="the authority in %s is older than the hosts' revocations, and would undo them: copy "
                                 "~/ndb-tls/ndb-revoked of an up-to-date host into it and into each holder's directory "
                                 "there; after a change of the authority, remove that file from the hosts" % p["dir"])
        if locked_out(p):
            module.fail_json(msg="this run would lock out %s, and bring no new certificate there: leave no such host out"
                                 % ", ".join(locked_out(p)))
    elif p["trusted"] or tools.call("ndb-mgm", "show")[0] in DONE:
        module.fail_json(msg="the cluster exists, and %s has no authority: restore it, name its host in ndb_ca_host, "
                             "or set ndb_insecure for a cluster "
                             "without certificates" % p["dir"])
    directory = os.path.join(module.tmpdir, "ca") if module.check_mode else p["dir"]
    if module.check_mode and os.path.isdir(p["dir"]):
        shutil.copytree(p["dir"], directory)
    holders = list(clients(p)) + ["node-%d" % n for n in p["nodes"]]
    commands = [["init"], *(["client", name, *options] for name, options in clients(p).items()),
                *(["node", n, "--host", p["host"]] for n in p["nodes"]),
                ["renew", *holders, "--within", p["renew_within"]], *(["revoke", name] for name in p["revoked"])]
    changes = [tools.run("ndb-cert", *words, "--dir", directory)["changed"] for words in commands]
    files = [h + "/" + name for h in holders if os.path.isdir(os.path.join(p["dir"], h))
             for name in sorted(os.listdir(os.path.join(p["dir"], h)), reverse=True)  # keys before their certificates
             if ".new." not in name]  # another run is writing it
    module.exit_json(changed=any(changes), files=files)


if __name__ == "__main__":
    main()
