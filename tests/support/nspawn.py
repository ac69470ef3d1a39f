"""Boots systemd in a directory, under systemd-nspawn. Needs root.

Shell scripts run `nspawn.py NAME ROOT [OPTION OF SYSTEMD-NSPAWN]...`. It prints the process id of the guest's init, and powers off at SIGTERM."""
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

BOOT_DEADLINE_S = 60

# A machine has these calls, but the filter of systemd-nspawn 252 does not know them.
LANDLOCK = "--system-call-filter=landlock_create_ruleset landlock_add_rule landlock_restrict_self"


def own_cgroups():
    """The folders of this process in the hierarchies that systemd manages. Two systemds in one cgroup would end each other's services."""
    paths = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    for _, place, kind, options, *_ in map(str.split, Path("/proc/self/mounts").read_text().splitlines()):
        if place.startswith("/sys/fs/cgroup") and (kind == "cgroup2" or "name=systemd" in options):
            yield Path(place + paths["" if kind == "cgroup2" else "name=systemd"])


class System:
    """A subclass fills `root`, and sets `process` to the result of nspawn("--boot", ...)."""
    namespaces = ("--mount", "--uts", "--ipc")
    search_path = "/usr/local/bin:/usr/sbin:/usr/bin"
    file_of_boot = "/run/systemd/private"  # exists once it has booted
    launcher = ()

    def __init__(self, name, root, cgroup):
        self.name, self.root, self.process = name, root, None
        self.cgroups = [parent / cgroup for parent in own_cgroups()]

    def path(self, of_guest):
        return self.root / of_guest.lstrip("/")

    def remove_cgroups(self):
        for cgroup in filter(Path.exists, self.cgroups):
            subprocess.run(["find", cgroup, "-depth", "-type", "d", "-delete"], check=False)

    def nspawn(self, *words, stdout=subprocess.DEVNULL, stderr=None):
        self.remove_cgroups()  # with cgroup v2 alone, one that has given its controllers to children takes no process
        enter = "".join(f"mkdir -p {cgroup}; echo 0 >{cgroup}/cgroup.procs; " for cgroup in self.cgroups)
        return subprocess.Popen([*self.launcher, "sh", "-c", enter + 'exec "$@"', "sh", "systemd-nspawn", "--quiet", "--directory", self.root, "--machine", self.name,
                                 "--register=no", "--keep-unit", "--link-journal=no", "--timezone=off", "--console=pipe", LANDLOCK, *words],
                                stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr)

    def children(self):
        return Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split() if self.process else []

    def init(self):
        """The process id of its systemd."""
        init, = self.children()
        return int(init)

    def has_booted(self):
        children = self.children()
        return len(children) == 1 and os.path.exists(f"/proc/{children[0]}/root{self.file_of_boot}") and os.path.samefile(f"/proc/{children[0]}/root", self.root)

    def run_script(self, script, code, timeout_s):
        """Runs it as root in the booted guest, without the rights to change the clock or the kernel of this machine. Returns its output.

        `code` is the expected exit code, or None for any."""
        done = subprocess.run(["setpriv", "--bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio", "nsenter", "--target", str(self.init()), *self.namespaces,
                               "--pid", "--root", "env", "-i", "-C", "/root", f"PATH={self.search_path}", "LC_ALL=C.UTF-8", "HOME=/root", "sh", "-ec", script],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=timeout_s)
        assert code in (None, done.returncode), f"{self.name}: exit code {done.returncode} instead of {code}:\n{script}\n{done.stdout}"
        return done.stdout

    def kill(self):
        """Ends it as a power cut does."""
        if self.process and self.process.poll() is None:
            for pid in self.children() or [self.process.pid]:
                os.kill(int(pid), signal.SIGKILL)
            self.process.wait()


def main(name, root, *options):
    system = System(name, Path(root), name)
    system.process = system.nspawn(*options, "--boot", "--", "--unit=basic.target", stdout=sys.stderr)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())

    try:
        deadline_s = time.monotonic() + BOOT_DEADLINE_S
        while system.process.poll() is None and not system.has_booted():
            assert time.monotonic() < deadline_s, f"systemd does not start in {root}"
            time.sleep(0.05)

        assert system.process.poll() is None, f"systemd-nspawn has ended with {system.process.returncode}"
        print(system.init(), flush=True)
        system.process.wait()
    finally:
        system.process.terminate()  # systemd-nspawn asks the guest to power off
        try:
            system.process.wait(10)
        except subprocess.TimeoutExpired:
            system.kill()
        system.remove_cgroups()


if __name__ == "__main__":
    main(*sys.argv[1:])
