"""Hosts with the service installed as the packages do it, for tests that type an administrator's commands.

Each host is a container with its own systemd, journal, users and disk. It sees /usr of this machine read-only, and a private copy of /etc;
nothing else. Host N is 10.0.0.N in the network of the fault tests, which has no way out. Needs root.
"""
import http.client
import json
import os
import re
import shutil
from pathlib import Path

from support.harness import BACKEND, BUILD, DEADLINE_S, ROOT, Answer, wait_for
from support.machines import SUBNET, net
from support.nspawn import System, own_cgroups

DISK = "192M"  # in memory
TOKEN = "chr_" + 64 * "a"
PLACES = {"@CMAKE_INSTALL_PREFIX@": "/usr", "@CMAKE_INSTALL_FULL_BINDIR@": "/usr/bin", "@CMAKE_INSTALL_FULL_SYSCONFDIR@": "/etc",
          "@CMAKE_INSTALL_FULL_DATADIR@": "/usr/share"}
# Targets without the services of this machine.
TARGETS = {"sysinit.target": "Wants=systemd-journald.service\nAfter=systemd-journald.service",
           "basic.target": "Requires=sysinit.target\nAfter=sysinit.target", "network-online.target": ""}
FIRST_BOOT = f"""
systemd-sysusers chronos.conf
mkdir /etc/chronos
echo {TOKEN} | install -m 0640 -g chronos-admin /dev/stdin /etc/chronos/admin.token
chronos-setup first
"""


def install(usr):
    """What `cmake --install` does; that writes into the build folder, which other tests install from at the same time."""
    shutil.copytree(BUILD / "lib" / "chronos", usr / "lib" / "chronos")
    for folder in ("bin", "libexec/chronos", "lib/systemd/system", "lib/sysusers.d", "share/chronos/systemd"):
        (usr / folder).mkdir(parents=True)
    for link in (usr / "lib/chronos/chronos-agent", usr / "lib/chronos/plugins/chronos-shell-guardian"):
        link.symlink_to(os.path.relpath(link.rename(usr / "libexec/chronos" / link.name), link.parent))
    for name in ("chronos", "chronosctl"):
        shutil.copy(BUILD / "bin" / name, usr / "bin")
    for source, target in (("systemd/chronos.service.in", "lib/systemd/system/chronos.service"), ("setup.in", "bin/chronos-setup"),
                           ("systemd/sysusers.conf", "lib/sysusers.d/chronos.conf"), ("systemd/run-as.conf.in", "share/chronos/systemd/run-as.conf")):
        (usr / target).write_text(re.sub(r"@CMAKE_\w+@", lambda found: PLACES[found[0]], (ROOT / "packaging" / source).read_text()))
    (usr / "bin/chronos-setup").chmod(0o755)
    for name in ("systemd/before-start", "systemd/after-stop", "consent-setup"):
        shutil.copy(ROOT / "packaging" / name, usr / "libexec/chronos")
    for source in (*(ROOT / "packaging/systemd").glob("*.service"), *(ROOT / "packaging/systemd").glob("*.timer")):
        shutil.copy(source, usr / "lib/systemd/system")
    for source in (ROOT / "packaging/systemd").glob("chronos-*.in"):
        (usr / "lib/systemd/system" / source.stem).write_text(re.sub(r"@CMAKE_\w+@", lambda found: PLACES[found[0]], source.read_text()))
    for name, lines in TARGETS.items():
        (usr / "lib/systemd/system" / name).write_text(f"[Unit]\nDefaultDependencies=no\n{lines}\n")
        for hidden in (f"{name}.wants", f"{name}.requires"):  # a file hides the folder of the lower layer
            (usr / "lib/systemd/system" / hidden).touch()


def remove_cgroups():
    """Those of hosts whose work folder is gone, also of a killed test."""
    for cgroup in (c for parent in own_cgroups() for c in parent.glob(net.PREFIX + "*")):
        if not net.namespaces(cgroup.name):
            for folder, _, _ in os.walk(cgroup, topdown=False):
                try:
                    os.rmdir(folder)
                except OSError:
                    break  # its last processes still end, or another test removes it


class Host(System):
    namespaces = (*System.namespaces, "--net")
    search_path = "/usr/sbin:/usr/bin"
    file_of_boot = "/run/systemd/journal/stdout"
    launcher = (*net.ALONG, "env", "SYSTEMD_NSPAWN_LOCK=0")

    def __init__(self, network, number):
        self.network, self.number = network, number
        self.address = network.address(number)
        self.folder = network.folder / f"host-{number}"
        super().__init__(f"chronos-{number}", self.folder / "root", network.of(number))
        network.add(number)

    def make_root(self):
        self.folder.mkdir()
        net.run("mount", "-t", "tmpfs", "-o", "mode=755", "chronos-host", self.folder)
        for name in ("root", "upper", "work"):
            (self.folder / name).mkdir()
        net.run("mount", "-t", "tmpfs", "-o", f"mode=755,size={DISK}", "chronos-host", self.root)
        for name in ("etc", "usr", "root", "srv", "var/lib", "var/log", "var/tmp"):
            self.path(name).mkdir(parents=True)
        for link in (p for p in Path("/").iterdir() if p.is_symlink() and os.readlink(p).startswith("usr/")):
            self.path(link.name).symlink_to(os.readlink(link))
        net.run("mount", "-t", "overlay", "-o", f"ro,lowerdir={self.network.folder}/usr:/usr", "chronos-host", self.path("usr"))
        net.run("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={self.folder}/upper,workdir={self.folder}/work", "chronos-host",
                self.path("etc"))
        for name in ("etc/systemd/system", "etc/chronos"):
            shutil.rmtree(self.path(name), ignore_errors=True)
        self.path("etc/systemd/system").mkdir()
        for name in ("etc/fstab", "etc/hostname"):
            self.path(name).unlink(missing_ok=True)

    def boot(self):
        """Does not wait."""
        self.make_root()
        with open(self.folder / "console", "wb") as console:
            self.process = self.nspawn("--machine", f"chronos-{os.getpid()}-{self.number}", "--hostname", self.name, "--resolv-conf=off",
                                       f"--network-namespace-path=/run/netns/{self.network.of(self.number)}", "--boot", "--", "--unit=basic.target",
                                       stdout=console, stderr=console)

    def has_booted(self):
        assert self.process.poll() is None, f"{self.name} does not boot:\n{(self.folder / 'console').read_text(errors='replace')}"
        return super().has_booted()

    def move(self, number):
        """Gives the host another address."""
        ip = ("ip", "-n", self.network.of(self.number), "addr")
        net.run(*ip, "del", f"{self.address}/24", "dev", "eth0")
        self.address = self.network.address(number)
        net.run(*ip, "add", f"{self.address}/24", "dev", "eth0")

    # --- commands ---

    def shell(self, script, code=0):
        return self.run_script(script, code, 3 * DEADLINE_S)

    def log(self):
        return self.shell("journalctl -u chronos -o cat")

    def configure(self, peers=(), more="", **raft):
        """`more`: further sections, as YAML."""
        if peers:
            raft = {"address": f"{self.address}:7000", "peers": [f"{p.address}:7000" for p in peers], **raft}
        sections = {"cluster": {"node_id": self.name, "data_dir": "/var/lib/chronos", "raft": raft},
                    "server": {"http": {"address": "0.0.0.0:8080"}}, "storage": {"backend": BACKEND, "min_free": "16MiB"},
                    "executors": {"lease_timeout": "6s"}}
        if peers:  # the links have no TLS
            sections["security"] = {"trusted_network": True}
        self.path("/etc/chronos/chronos.yaml").write_text("".join(f"{k}: {json.dumps(v)}\n" for k, v in sections.items()) + more)

    # --- requests ---

    def request(self, method, path, body=None):
        """From the test's machine. The status is 0 without an answer."""
        connection = http.client.HTTPConnection(self.address, 8080, timeout=DEADLINE_S)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"})
            answer = connection.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
        except (OSError, http.client.HTTPException) as reason:
            return Answer(0, {}, str(reason).encode())
        finally:
            connection.close()

    def get(self, path):
        answer = self.request("GET", f"/api/v1/{path}")
        assert answer.status == 200, answer
        return answer.json

    def is_ready(self):
        return self.request("GET", "/ready").status == 200


class Hosts:
    """The calling thread is in their network until close()."""

    def __init__(self):
        net.sweep()
        self.folder, self.lock = net.make_work_folder()
        self.network = net.Network(self.folder, SUBNET)
        self.all = []
        install(self.folder / "usr")
        self.home_fd = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        net.enter(self.network.switch)

    def add(self, count):
        for _ in range(count):
            self.all.append(Host(self.network, len(self.all) + 1))
            self.all[-1].boot()
        for host in self.all[-count:]:
            wait_for(host.has_booted, f"{host.name} to boot")
            host.shell(FIRST_BOOT)
        return self.all[-count:]

    def close(self):
        for host in self.all:
            host.kill()
        net.libc.setns(self.home_fd, net.CLONE_NEWNET)  # before the namespaces are removed
        os.close(self.home_fd)
        self.network.close()
        net.remove_work_folder(self.folder)
        self.lock.close()
        remove_cgroups()
