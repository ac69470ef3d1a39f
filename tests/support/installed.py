"""Guests with a node that runs as a service. Needs root.

$SYSTEM is a root of make_server() in packaging/tests/root.sh, and $PACKAGES has the Debian packages."""
import json
import os
import shlex
import shutil
from pathlib import Path

from support.harness import ROOT, wait_for
from support.hosts import FIRST_BOOT, install
from support.manual import Page
from support.networked_guests import NetworkCase, NetworkedGuest, line_of

INSTALL, CREATE_TOKEN, JOIN = Page("../README.md")["A service, and a cluster of three"]["node join"].splitlines()[:3]
NODE_PACKAGES = ("chronos", "chronos-common", "chronosctl", "chronos-agent")  # those of install-service.sh
CRASH = "kill -s KILL $(systemctl show -P MainPID chronos)"
# The guests have no network, so apt gets a source with one invented package.
LOCAL_SOURCE = """mkdir /srv/apt
printf 'Package: example\\nVersion: 1\\nArchitecture: all\\nFilename: example.deb\\nSize: 1\\n' >/srv/apt/Packages
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] copy:/srv/apt ./' >/etc/apt/sources.list"""


class Machine(NetworkedGuest):
    def __init__(self, name, work, services):
        super().__init__(name, work, services, system=os.environ.get("SYSTEM", "/"))

    def daemon(self):
        return int(self.shell("systemctl show -P MainPID chronos"))

    def ask(self, command):
        return json.loads(self.shell(f"chronosctl {command} -o json 2>/dev/null"))

    def holds(self, condition):
        return self.shell(f"if {{ {condition}; }} >/dev/null 2>&1; then echo yes; fi") == "yes\n"

    def wait_until(self, condition):
        wait_for(lambda: self.holds(condition), f"{self.name}: {condition}")

    def await_ready(self):
        self.wait_until("curl -fs http://127.0.0.1:8080/ready")

    def create(self, name, command, flags=""):
        return self.shell(f"chronosctl job create --name {name} --schedule @manually {flags} --command {shlex.quote(command)}")

    def runs(self, job):
        """The newest comes first."""
        return self.ask(f"job runs {job}")["executions"]

    def ended(self, job):
        """Waits for the end of its newest run, and returns that run."""
        wait_for(lambda: self.runs(job)[0]["status"] not in ("pending", "running", "retrying"), f"the end of {job}")
        return self.runs(job)[0]

    def output_of(self, name, command, flags=""):
        """Creates a job, and runs it. The run must succeed."""
        self.create(name, command, flags)
        self.shell(f"chronosctl job trigger {name} --wait")
        return self.shell(f"chronosctl job logs {name} 2>/dev/null")

    def drop_in(self, name, lines):
        self.shell(f"printf '[Service]\\n{lines}\\n' | install -D -m 0644 /dev/stdin /etc/systemd/system/chronos.service.d/{name}")
        self.shell("systemctl daemon-reload; systemctl restart chronos")


class InstalledCase(NetworkCase):
    guest_class = Machine

    def add_node(self, name, number):
        """A new machine with a node of its own, installed by the line of the README. The packages stay in /packages."""
        node = self.add_machine(name, number)
        node.path("/packages").mkdir()
        for package in NODE_PACKAGES:
            file, = Path(os.environ["PACKAGES"]).glob(f"{package}_*.deb")
            shutil.copy(file, node.path("/packages"))
        node.shell(f"{LOCAL_SOURCE}\ncd /packages\n{INSTALL}")
        return node

    def add_node_of_build(self, name):
        """The only machine of a test, with the programs of the build. It needs neither $SYSTEM nor $PACKAGES."""
        install(self.work / "layer/usr")
        node = self.add_guest(name, has_release=False)
        node.shell(FIRST_BOOT)
        shutil.copy(ROOT / "configs/chronos.yaml", node.path("/etc/chronos"))
        shutil.copy(ROOT / "packaging/pam/debian/chronos", node.path("/etc/pam.d"))
        node.shell("systemctl start chronos")
        node.await_ready()
        return node

    def join(self, first, others):
        token = line_of(first.shell(CREATE_TOKEN), "node join").split()[-1]
        for node in others:
            node.shell(JOIN.replace("TOKEN", token))
