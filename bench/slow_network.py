"""A private network whose TCP packets take a chosen time. It needs root and /dev/net/tun, but no netem.

Routing rules send what any process writes to loopback into a TUN device. A helper process returns each packet when it is due.
Unix sockets stay as fast as they are.
"""
import fcntl
import multiprocessing
import os
import select
import struct
import subprocess
import sys
import time
from collections import deque
from pathlib import Path
from typing import Any

DEVICE = "wire"
INSIDE = "NDB_BENCH_HAS_OWN_NETWORK"


def restart_in_own_network() -> None:
    if INSIDE in os.environ:
        return
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        sys.exit("a slow network needs root and /dev/net/tun")
    os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})


def open_device() -> int:
    set_interface, plain_ip_packets = 0x400454CA, 0x1001
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, set_interface, struct.pack("16sH", DEVICE.encode(), plain_ip_packets).ljust(40, b"\0"))
    for interface in ("all", DEVICE):
        for setting, value in (("route_localnet", "1"), ("accept_local", "1"), ("rp_filter", "0")):
            Path("/proc/sys/net/ipv4/conf", interface, setting).write_text(value)
    if (ipv6 := Path("/proc/sys/net/ipv6/conf/lo/disable_ipv6")).exists():
        ipv6.write_text("1")
    for command in ("link set lo up", f"link set {DEVICE} up mtu 60000 txqueuelen 10000",
                    f"address add 192.0.2.1/32 dev {DEVICE}",  # AI_ADDRCONFIG resolves no IPv4 address without one
                    f"route add default dev {DEVICE} src 127.0.0.1 table 100", "rule add priority 2 table local",
                    "rule add priority 1 iif lo ipproto tcp table 100", "rule delete priority 0"):
        subprocess.run(["ip", *command.split()], check=True)
    return device


def carry(device: int, delay: Any) -> None:
    in_flight: deque[tuple[float, bytes]] = deque()
    parent = os.getppid()
    while in_flight or os.getppid() == parent:
        left = in_flight[0][0] - time.monotonic() if in_flight else 1
        if left <= 0:
            os.write(device, in_flight.popleft()[1])
        elif select.select([device], [], [], left)[0]:
            in_flight.append((time.monotonic() + delay.value, os.read(device, 1 << 16)))


class SlowNetwork:
    """Starts the program again in a network of its own, so create it first."""

    def __init__(self) -> None:
        restart_in_own_network()
        processes = multiprocessing.get_context("fork")
        self.delay: Any = processes.RawValue("d", 0)
        processes.Process(target=carry, args=(open_device(), self.delay), daemon=True).start()

    def set_delay(self, seconds: float) -> None:
        self.delay.value = seconds
