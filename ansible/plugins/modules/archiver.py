#!/usr/bin/python
"""Restarts the archivers of this host that run an old program."""
import os
import re
import signal
import subprocess
import time
from dataclasses import dataclass

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = r"""
module: archiver
short_description: Restart the archivers of a host that run an old program
description:
  - Finds the processes of C(ndb-mgm backup archive start) whose program has been replaced since they started.
  - Restarts each through its systemd unit, or else with its user, command line, environment and working directory.
    The archive continues without a gap. Needs root, to look at processes of another user.
options:
  program:
    description: The installed C(ndb-mgm). Archivers that were started from another path are left alone.
    type: path
    default: /usr/bin/ndb-mgm
  required:
    description: Whether to fail, instead of warning, if an old archiver stays because it could not be started again.
    type: bool
    default: true
  timeout:
    description: How many seconds an archiver may take to stop, and to start.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Restart old archivers before the feature level is raised
  ndb.cluster.archiver:
"""

RETURN = r"""
restarted:
  description: The directories of the archives whose archivers were restarted.
  type: list
  returned: success
"""

PID_FILE = "/ARCHIVE/archiver.pid"


def read(pid: int, name: str) -> bytes:
    with open("/proc/%d/%s" % (pid, name), "rb") as file:
        return file.read()


@dataclass
class Archiver:
    pid: int
    directory: str
    words: list[bytes]
    environment: dict[bytes, bytes]
    cwd: str
    status: dict[str, list[str]]  # the lines of /proc/PID/status

    def become(self) -> None:
        """Makes the calling process like this one. It enters the directory with the archiver's own rights."""
        if os.geteuid() == 0:
            os.setgroups([int(group) for group in self.status["Groups"]])
            os.setgid(int(self.status["Gid"][0]))
            os.setuid(int(self.status["Uid"][0]))
        os.umask(int(self.status["Umask"][0], 8))
        os.chdir(self.cwd)

    def run(self, program: str, timeout: int, *options: bytes) -> str:
        """Repeats its command. Returns why that has failed, or nothing."""
        try:
            done = subprocess.run([*self.words, *options], executable=program, env=self.environment, preexec_fn=self.become,
                                  stdin=subprocess.DEVNULL, capture_output=True, timeout=timeout, check=False)
        except (OSError, subprocess.SubprocessError) as error:
            return str(error)
        return "" if done.returncode == 0 else done.stderr.decode(errors="replace").strip() or "status %d" % done.returncode

    def stop(self, timeout: int) -> bool:
        """It writes out the last changes first."""
        os.kill(self.pid, signal.SIGTERM)
        deadline = time.monotonic() + timeout
        while archive_of(self.pid) and time.monotonic() < deadline:
            time.sleep(0.1)
        return not archive_of(self.pid)


def archive_of(pid: int) -> str:
    """The directory whose archive this process writes, or nothing."""
    try:
        descriptors = os.listdir("/proc/%d/fd" % pid)
    except OSError:
        return ""
    for descriptor in descriptors:
        try:
            path = os.readlink("/proc/%d/fd/%s" % (pid, descriptor))
        except OSError:
            continue
        if path.endswith(PID_FILE) and b"\nlock:" in read(pid, "fdinfo/" + descriptor):
            return path.removesuffix(PID_FILE)
    return ""


def outdated(program: str) -> list[Archiver]:
    replaced = re.compile(re.escape(os.path.realpath(program)) + r"(\.dpkg-\w+)? \(deleted\)")
    found = []
    for pid in sorted(int(name) for name in os.listdir("/proc") if name.isdigit()):
        try:
            in_container = os.readlink("/proc/%d/ns/pid" % pid) != os.readlink("/proc/self/ns/pid")
            if in_container or not replaced.fullmatch(os.readlink("/proc/%d/exe" % pid)) or not archive_of(pid):
                continue
            lines = [line.partition(":") for line in read(pid, "status").decode(errors="replace").splitlines()]
            variables = [word.partition(b"=") for word in read(pid, "environ").split(b"\0") if word]
            found.append(Archiver(pid, archive_of(pid), read(pid, "cmdline").split(b"\0")[:-1],
                                  {name: value for name, _, value in variables}, os.readlink("/proc/%d/cwd" % pid),
                                  {name: value.split() for name, _, value in lines}))
        except OSError:
            continue  # it has ended
    return found


def unit_of(module: AnsibleModule, archiver: Archiver) -> str:
    """The service whose main process it is, or nothing."""
    unit = re.search(r"(?m)/system\.slice/(?:.*/)?([^/]+\.service)$", read(archiver.pid, "cgroup").decode())
    systemctl = module.get_bin_path("systemctl")
    if not unit or not systemctl:
        return ""
    main_pid = module.run_command([systemctl, "show", "--value", "--property=MainPID", unit[1]])[1]
    return unit[1] if main_pid.strip() == str(archiver.pid) else ""


def obstacle(archiver: Archiver, program: str, timeout: int) -> str:
    """Why its command could not start it again, or nothing."""
    if b"--nodaemon" in archiver.words:
        return "it runs in the foreground"
    return archiver.run(program, timeout, b"--dry-run")


def main() -> None:
    module = AnsibleModule(
        argument_spec={"program": {"type": "path", "default": "/usr/bin/ndb-mgm"},
                       "required": {"type": "bool", "default": True}, "timeout": {"type": "int", "default": 300}},
        supports_check_mode=True)
    program, timeout = module.params["program"], module.params["timeout"]
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # a lost connection must not leave an archiver stopped
    restarted: list[str] = []
    for archiver in outdated(program):
        who = "the archiver of %s (process %d)" % (archiver.directory, archiver.pid)
        unit = unit_of(module, archiver)
        why = "" if unit else obstacle(archiver, program, timeout)
        if why:
            message = "restart %s yourself before you raise the feature level: %s" % (who, why)
            if module.params["required"]:
                module.fail_json(msg=message, changed=bool(restarted))
            module.warn(message)
            continue
        restarted.append(archiver.directory)
        if module.check_mode:
            continue
        if unit:
            module.run_command([module.get_bin_path("systemctl"), "restart", unit], check_rc=True)
            continue
        why = archiver.run(program, timeout) if archiver.stop(timeout) else "it is still stopping"
        if why:
            module.fail_json(msg="%s was told to stop and has not started again: %s" % (who, why), changed=True)
    module.exit_json(changed=bool(restarted), restarted=restarted)


if __name__ == "__main__":
    main()
