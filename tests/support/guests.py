"""Guests that boot systemd and run the agent with its real units. Needs root.

Each guest is an overlay of this system under systemd-nspawn, and has a new boot id at each boot. The node and the guests share a network
namespace that has only its loopback."""
import os
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from support.agents import token
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.hosts import install
from support.nspawn import System

REBOOTS = 133  # the exit code of systemd-nspawn
AGENT = "/usr/libexec/chronos/chronos-agent"


class Guest(System, threading.Thread):
    """start() boots it with these services. It boots again after each reboot, while `returns` is true. `downs` has the end of each boot."""

    def __init__(self, name, work, services, system="/"):
        threading.Thread.__init__(self, daemon=True)
        System.__init__(self, name, work / name / "root", f"{work.name}-{name}")
        self.folder, self.returns, self.downs = work / name, True, []
        self.has_power = threading.Event()  # clear it to keep the guest off after its next reboot
        self.has_power.set()
        for part in ("root", "upper", "work"):
            (self.folder / part).mkdir(parents=True)
        subprocess.run(["mount", "-t", "overlay", "-o", f"lowerdir={work}/layer:{system},upperdir={self.folder}/upper,workdir={self.folder}/work", name, self.root], check=True)
        self.path("/etc/machine-id").write_text(os.urandom(16).hex() + "\n")
        self.path("/etc/systemd/system/guest.target").write_text(f"[Unit]\nWants={' '.join(services)}\n")

    def run(self):
        while self.returns or not self.downs:
            self.process = self.nspawn("--boot", "--", "--unit=guest.target")
            code = self.process.wait()
            self.downs.append(time.time())
            if code != REBOOTS:
                return
            time.sleep(2)  # its firmware
            self.has_power.wait()

    def shell(self, script, code=0, timeout_s=3 * DEADLINE_S):
        return self.run_script(script, code, timeout_s)

    def close(self):
        self.returns = False
        self.has_power.set()
        while self.is_alive():
            self.process.terminate()
            self.join(1)
        self.remove_cgroups()
        subprocess.run(["umount", "--lazy", self.root], check=True)


class BareGuestCase(TestCase):
    """Each guest sees the files of `self.work / "layer"`."""

    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-guests-")))
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "guests", self.work], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.work], check=True)
        (self.work / "layer").mkdir()


class GuestCase(BareGuestCase):
    def setUp(self):
        super().setUp()
        install(self.work / "layer/usr")
        self.node = self.enterContext(Node('agents: {address: "127.0.0.1:22200"}\n'))
        wait_for(lambda: self.node.get("/api/v1/host-key").json["digest"], "the key of the cluster")

    def add_guest(self, name, *flags, services=()):
        """It has joined with these flags, and has not booted yet."""
        guest = Guest(name, self.work, ("chronos-agent.service", *services))
        self.addCleanup(guest.close)
        self.assertEqual(guest.nspawn(AGENT, "join", token(self.node), "--name", name, "--allow-user", "root", "--no-start", *flags).wait(), 0)
        return guest

    def boot(self, guests):
        for guest in guests:
            guest.start()
        wait_for(lambda: len(self.node.get("/api/v1/hosts?status=up").json["hosts"]) == len(guests), "the hosts")


def main():
    """Runs the tests of the calling program in namespaces of their own."""
    if sys.argv[1:2] != ["inside"]:
        os.execvp("unshare", ["unshare", "--net", "--mount", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", sys.argv[0], "inside", *sys.argv[1:]])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
