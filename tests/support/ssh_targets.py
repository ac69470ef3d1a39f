"""Machines for the executor `ssh`: a real SSH server with a network, mounts and processes of its own. Needs root.

`sshd` is Debian's, with dash and bash. `dropbear` has BusyBox as its shell, and no bash."""
import contextlib
import os
import shutil
import socket
import subprocess
from pathlib import Path

from support import network
from support.harness import TestCase, wait_for

SERVERS = ("sshd", "dropbear")
USER, UID = "remote", 61234
# $1 is the folder of the machine. The shell stays, as the process that adopts orphans.
BOOT = """mount -t tmpfs tmpfs /run; mkdir /run/sshd; mount --bind "$1/passwd" /etc/passwd; {start} & wait"""
START = {"sshd": '/usr/sbin/sshd -D -e -f "$1/sshd_config"',
         "dropbear": 'mount --bind /bin/busybox /bin/sh; mount --bind /dev/null /bin/bash; /usr/sbin/dropbear -F -E -s -P /run/pid -r "$1/dropbear_key"'}
# It runs until the file `open` exists. A second copy would find the lock taken.
WORK = """#!/bin/sh
exec 9>>lock
flock -n 9 || echo overlap >>journal
echo start >>journal
until [ -e open ]; do sleep 1; done
echo done
"""


def make_key(path, *more):
    """Returns the public key, without a comment."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", path, *more], check=True)
    return Path(f"{path}.pub").read_text().strip()


class Target:
    key_reference = "${var:KEY}"

    def __init__(self, net, number, server, authorized):
        self.net, self.number, self.server = net, number, server
        self.address, self.folder = net.address(number), net.folder / server
        self.home = self.folder / "home"
        (self.home / ".ssh").mkdir(parents=True)
        (self.home / ".ssh/authorized_keys").write_text(f"restrict {authorized}\n")
        (self.home / "journal").touch()
        (self.home / "work").write_text(WORK)
        (self.home / "work").chmod(0o755)
        for path in self.home, *self.home.rglob("*"):
            os.chown(path, UID, UID)

        shell = "/bin/bash" if server == "sshd" else "/bin/sh"
        (self.folder / "passwd").write_text(f"{Path('/etc/passwd').read_text()}{USER}:*:{UID}:{UID}::{self.home}:{shell}\n")
        (self.folder / "sshd_config").write_text(f"HostKey {self.folder}/host_key\nStrictModes no\nPidFile none\nPasswordAuthentication no\n")
        self.host_key = make_key(self.folder / "host_key")
        if server == "dropbear":
            network.run("dropbearconvert", "openssh", "dropbear", self.folder / "host_key", self.folder / "dropbear_key")

        net.add(number)
        with open(self.folder / "log", "w") as log:
            self.process = subprocess.Popen(
                [*network.ALONG, "ip", "netns", "exec", net.of(number), "unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-ec",
                 BOOT.format(start=START[server]), "boot", self.folder], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for(self.listens, server)

    def close(self):
        self.process.kill()
        self.process.wait()

    def listens(self):
        with socket.socket() as client:
            return client.connect_ex((self.address, 22)) == 0

    def job(self, **options):
        return {"host": self.address, "user": USER, "key": self.key_reference, "host_key": self.host_key, "command": "./work", **options}

    def processes(self):
        """The command lines of the user's processes, without those of the server."""
        found = []
        for pid in network.run("ip", "netns", "pids", self.net.of(self.number)).split():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended
                line = Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ").strip()
                if line and f"\nUid:\t{UID}\t" in Path(f"/proc/{pid}/status").read_text() and not line.startswith("sshd"):
                    found.append(line)
        return found

    def is_working(self):
        return "/bin/sh ./work" in self.processes()

    def journal(self):
        return (self.home / "journal").read_text().split()

    def let_work_end(self):
        (self.home / "open").touch()

    def cut(self, only_open_connections=False):
        """Drops the packets in both directions, and tells neither side."""
        sent, received = f"ip saddr {self.net.address(network.CLIENTS)}", f"ip saddr {self.address}"
        if only_open_connections:
            lines = network.run("ss", "-Htn", "state", "established", "dst", self.address).splitlines()
            ports = ", ".join(line.split()[2].rsplit(":", 1)[1] for line in lines)
            sent, received = f"{sent} tcp sport {{ {ports} }}", f"{received} tcp dport {{ {ports} }}"
        self.net.nft(self.number, f"add rule inet faults in {sent} drop")
        network.run("nft", f"add chain inet faults in {{ type filter hook input priority 0; }}; add rule inet faults in {received} drop")


class TargetCase(TestCase):
    """The test, and each node that it starts, is in a network that has only `targets`."""

    def setUp(self):
        if os.geteuid() != 0 or not all(shutil.which(name, path="/usr/sbin:/usr/bin") for name in (*SERVERS, "ssh", "busybox", "nft")):
            self.skipTest("needs root, OpenSSH, Dropbear, BusyBox and nft")
        self.enter_network()
        self.authorized = make_key(self.folder / "key")
        self.key = (self.folder / "key").read_text()
        self.targets = []
        for number, server in enumerate(SERVERS, 1):
            self.targets.append(Target(self.net, number, server, self.authorized))
            self.addCleanup(self.targets[-1].close)

    def enter_network(self):
        network.sweep()
        self.folder, lock = network.make_work_folder()
        self.addCleanup(lock.close)
        self.addCleanup(network.remove_work_folder, self.folder)
        self.net = network.Network(self.folder)
        self.addCleanup(self.net.close)

        outside = self.enterContext(open("/proc/self/ns/net"))
        self.addCleanup(network.libc.setns, outside.fileno(), network.CLONE_NEWNET)
        network.enter(self.net.switch)

    def use(self, node):
        self.node = node
        self.set_key("KEY", self.key)

    def set_key(self, name, text, secret=True):
        answer = self.node.put(f"/api/v1/variables/{name}", {"value": text, "secret": secret})
        self.assertIn(answer.status, (200, 201), answer)

    def heal(self):
        self.net.heal()
        network.run("nft", "flush chain inet faults in")

    def start_work(self, **fields):
        """Starts `work` on each target, in a job with the name of its server. Returns the ids of the runs."""
        runs = []
        for target in self.targets:
            own = {key: [f"{lock}-{target.server}" for lock in value] if key == "locks" else value for key, value in fields.items()}
            self.node.create(name=target.server, schedule="@manually", ssh=target.job(), **own)
            runs.append(self.node.trigger(target.server)["id"])
        for target in self.targets:
            wait_for(target.journal, f"the command behind {target.server}")
        return runs

    def await_no_processes(self):
        for target in self.targets:
            wait_for(lambda target=target: not target.processes(), f"the end of all processes behind {target.server}")
