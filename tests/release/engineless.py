"""Runs containers without an engine: the files of an image under bubblewrap, each in a network namespace on one bridge.

    engineless.py start NAME [-e NAME=VALUE] [-v FROM:TO] [-- COMMAND..]     as `docker run --detach`, with a new address
    engineless.py up SERVICE [-- COMMAND..]                                 the same for a service of $STATE/compose.yaml
    engineless.py exec NAME -- COMMAND..     health NAME     signal NAME NUMBER     wait NAME

$STATE has the folder `root` with the files, `image.json` from buildah, and gets the volumes and logs. The caller owns the
present network namespace, which has the bridge `br0`.
"""
import argparse
import json
import os
import subprocess
import sys
import time
from pathlib import Path

import yaml

STATE = Path(os.environ["STATE"])
IMAGE = json.loads((STATE / "image.json").read_text())["Docker"]["config"]
PATIENCE_S = 300


def ip(*words):
    subprocess.run(["ip", *words], check=True)


def until(is_done):
    deadline = time.monotonic() + PATIENCE_S
    while not is_done():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def as_user(user, variables):
    return ["env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/var/lib/ndb", *IMAGE["Env"], *variables,
            "setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]


def mount(volume):
    source, target, *options = volume.split(":")
    if not source.startswith("/"):
        source = STATE / "volumes" / source
        if not source.exists():  # a new volume gets what the image has there
            source.parent.mkdir(exist_ok=True)
            model = STATE / "root" / target.lstrip("/")
            subprocess.run(["cp", "-a", model, source], check=True) if model.exists() else source.mkdir()
    return ["--ro-bind" if options and "ro" in options[0] else "--bind", str(source), target]


def new_address(name):
    with open(STATE / "addresses", "a") as used, open(STATE / "hosts", "a") as hosts:
        number = used.tell() + 2
        used.write(".")
        hosts.write(("" if hosts.tell() else "127.0.0.1 localhost\n") + f"10.77.0.{number} {name}\n")
    return number


def first_process(name):
    return (STATE / f"{name}.pid").read_text().strip()


def start(name, variables, volumes, command, user):
    number = new_address(name)
    space = f"{STATE.name}-{number}"
    ip("netns", "add", space)
    ip("link", "add", f"v{number}", "master", "br0", "up", "type", "veth", "peer", "name", "eth0", "netns", space)
    ip("-n", space, "address", "add", f"10.77.0.{number}/24", "dev", "eth0")
    for device in ("lo", "eth0"):
        ip("-n", space, "link", "set", device, "up")
    status, info = STATE / f"{name}.status", STATE / f"{name}.info"
    for file in (status, info):
        file.unlink(missing_ok=True)
    (STATE / f"{name}.user").write_text(json.dumps(as_user(user, variables)))
    box = ["ip", "netns", "exec", space, "bwrap", "--ro-bind", str(STATE / "root"), "/", "--dev", "/dev", "--proc", "/proc",
           *(word for folder in ("/tmp", "/run/mysqld", "/etc/ndb", "/to") for word in ("--perms", "1777", "--tmpfs", folder)),
           "--ro-bind", str(STATE / "hosts"), "/etc/hosts", *(word for volume in volumes for word in mount(volume)),
           "--unshare-pid", "--unshare-uts", "--hostname", f"box{number}", "--as-pid-1", "--cap-add", "ALL", "--info-fd", "9",
           "--chdir", IMAGE["WorkingDir"], *as_user(user, variables), *IMAGE["Entrypoint"], *(command or IMAGE["Cmd"])]
    with open(STATE / f"{name}.log", "w") as log:
        subprocess.Popen(["bash", "-c", f'"$@" 9>{info}; s=$?; ip netns delete {space}; echo $s >{status}', "-", *box],
                         stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    until(lambda: info.exists() and "}" in info.read_text())
    (STATE / f"{name}.pid").write_text(f"{json.loads(info.read_text())['child-pid']}\n")


def up(name, command):
    service = yaml.safe_load((STATE / "compose.yaml").read_text())["services"][name]
    start(name, [f"{key}={value}" for key, value in service["environment"].items()], service["volumes"],
          command or [word.replace("$$", "$") for word in service["command"]], service.get("user", IMAGE["User"]))


def execute(name, command):
    return subprocess.call(["nsenter", f"--target={first_process(name)}", "--mount", "--net", "--pid", "--uts", "--root",
                            "--wd", *json.loads((STATE / f"{name}.user").read_text()), *command])


def wait(name):
    status = STATE / f"{name}.status"
    until(lambda: status.exists() and status.read_text())
    hosts = (STATE / "hosts").read_text().splitlines(keepends=True)
    (STATE / "hosts").write_text("".join(line for line in hosts if line.split()[1] != name))
    return int(status.read_text())


def main():
    own = [*sys.argv, "--"].index("--")
    command = sys.argv[own + 1:]
    parser = argparse.ArgumentParser()
    parser.add_argument("verb")
    parser.add_argument("name")
    parser.add_argument("number", nargs="?", type=int)
    parser.add_argument("-e", action="append", default=[])
    parser.add_argument("-v", action="append", default=[])
    o = parser.parse_args(sys.argv[1:own])
    return {"start": lambda: start(o.name, o.e, o.v, command, IMAGE["User"]), "up": lambda: up(o.name, command),
            "exec": lambda: execute(o.name, command), "health": lambda: execute(o.name, IMAGE["Healthcheck"]["Test"][1:]),
            "signal": lambda: os.kill(int(first_process(o.name)), o.number), "wait": lambda: wait(o.name)}[o.verb]()


sys.exit(main())
