"""A rolling reboot of four guests: `sh tests/run.sh long reboots`, as root.

Each guest is an overlay of this system under systemd-nspawn, with the agent's real units and a new boot id at each boot. The node and the guests share a
network namespace that has only its loopback."""
import os
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from agents import token
from harness import ROOT, Node, TestCase, instant, wait_for
from hosts import install, own_cgroups

NAMES = ["web-1", "web-2", "web-3", "web-4"]
REBOOTS = 133  # the exit code of systemd-nspawn
AGENT = "/usr/lib/chronos/chronos-agent"


def install_agent(usr):
    install(usr)
    for source in (ROOT / "packaging/systemd").glob("chronos-agent*.service.in"):
        text = source.read_text().replace("@CMAKE_INSTALL_PREFIX@", "/usr")
        (usr / "lib/systemd/system" / source.stem).write_text(text)


class Guest(threading.Thread):
    """It boots again after each reboot, while `returns` is true. `downs` has the end of each boot."""

    def __init__(self, name, work):
        super().__init__(name=name, daemon=True)
        self.folder, self.returns, self.downs, self.process = work / name, True, [], None
        self.root = self.folder / "root"
        self.cgroups = [parent / f"{work.name}-{name}" for parent in own_cgroups()]
        for part in ("root", "upper", "work"):
            (self.folder / part).mkdir(parents=True)
        subprocess.run(["mount", "-t", "overlay", "-o", f"lowerdir={work}/layer:/,upperdir={self.folder}/upper,workdir={self.folder}/work", name, self.root], check=True)
        (self.root / "etc/machine-id").write_text(os.urandom(16).hex() + "\n")
        for cgroup in self.cgroups:
            cgroup.mkdir()

    def nspawn(self, *words):
        enter = "".join(f"echo 0 >{cgroup}/cgroup.procs; " for cgroup in self.cgroups)
        return subprocess.Popen(["sh", "-c", enter + 'exec "$@"', "sh", "systemd-nspawn", "--quiet", "--directory", self.root, "--machine", self.name, "--register=no",
                                 "--keep-unit", "--link-journal=no", "--console=pipe", *words], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def run(self):
        while self.returns or not self.downs:
            self.process = self.nspawn("--boot", "--", "--unit=chronos-agent.service")
            code = self.process.wait()
            self.downs.append(time.time())
            if code != REBOOTS:
                return
            time.sleep(2)  # its firmware

    def close(self):
        self.returns = False
        while self.is_alive():
            self.process.terminate()
            self.join(1)
        for cgroup in self.cgroups:
            subprocess.run(["find", cgroup, "-depth", "-type", "d", "-delete"], check=False)
        subprocess.run(["umount", "--lazy", self.root], check=True)


class RollingReboot(TestCase):
    def setUp(self):
        work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-reboots-")))
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "reboots", work], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", work], check=True)
        install_agent(work / "layer/usr")
        self.node = self.enterContext(Node('agents: {address: "127.0.0.1:22200"}\n'))
        wait_for(lambda: self.node.get("/api/v1/host-key").json["digest"], "the key of the cluster")
        self.guests = [Guest(name, work) for name in NAMES]
        for guest in self.guests:
            self.addCleanup(guest.close)
            self.assertEqual(guest.nspawn(AGENT, "join", token(self.node), "--name", guest.name, "--allow-user", "root", "--no-start").wait(), 0)
            guest.start()
        wait_for(lambda: len(self.node.get("/api/v1/hosts?status=up").json["hosts"]) == 4, "four hosts")

    def create(self, name, command, **fields):
        self.node.create(name=name, command=command, user="root", placement={"hosts": ["web-*"], "all": True}, **{"schedule": "@manually", **fields})

    def moments(self, guest, name):
        path = guest.root / "root" / name
        return [float(line) for line in path.read_text().split()] if path.exists() else []

    def test_one_is_down_at_a_time_until_one_stays_down(self):
        self.create("at-boot", "date +%s.%N >>/root/booted", schedule="@reboot", autonomous=True)
        # The shutdown cuts the command on two hosts. On the others it ends first.
        self.create("reboot", "date +%s.%N >>/root/asked; systemctl reboot; case $CHRONOS_NODE_ID in *[13]) sleep 600; esac",
                    timeout="40s", retry_policy={"max_attempts": 3}, rollout={"at_once": 1, "reboots": True, "wait_between": "1s"})
        wait_for(lambda: [copy["stage"] for copy in self.node.get("/api/v1/jobs/at-boot/hosts").json["copies"]] == ["active"] * 4, "the copies")
        run = self.node.ended(self.node.trigger("reboot")["id"])
        self.assertEqual((run["status"], run["error"]), ("success", None))
        wait_for(lambda: all(self.moments(guest, "booted") for guest in self.guests), "the @reboot job on each host")
        self.assertEqual([(len(self.moments(guest, "asked")), len(guest.downs), len(self.moments(guest, "booted"))) for guest in self.guests], [(1, 1, 1)] * 4)
        back = {row["host"]: row["completed_at"] for row in self.node.get(f"/api/v1/runs/{run['id']}/hosts").json["hosts"]}
        order = [moment for guest in self.guests for moment in (*self.moments(guest, "asked"), guest.downs[0] + 2, instant(back[guest.name]))]
        self.assertEqual(order, sorted(order))

        self.guests[1].returns = False
        run = self.node.ended(self.node.trigger("reboot")["id"])
        self.assertEqual((run["status"], run["reason"]), ("failed", "rollout_stopped"))
        self.assertIn("web-2: the host did not come back", run["error"])
        self.assertEqual([len(self.moments(guest, "asked")) for guest in self.guests], [2, 2, 1, 1])


if __name__ == "__main__":
    if sys.argv[1:] != ["inside"]:
        os.execvp("unshare", ["unshare", "--net", "--mount", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", __file__, "inside"])
    unittest.main(argv=sys.argv[:1])
