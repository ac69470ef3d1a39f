"""Guests with systemd whose cron, stand-in and agent follow a clock that the test steps. Needs root; see guests.py."""
import email
import json
import os
import shutil
import socket
import subprocess
from pathlib import Path

from support.guests import AGENT, Guest
from support.harness import BUILD, DEADLINE_S, wait_for

DATA = "/var/lib/chronos-agent"
SPOOL = "/var/spool/cron/crontabs"
# `/srv/probe NAME $$` records what its shell got, under the minute that the test has announced.
PROBE = r"""#!/bin/sh
PATH=/usr/bin:/bin
read -r minute </srv/minute
{ id; pwd; umask; ulimit -Sn; cat - /proc/$2/cmdline; echo; sort -z /proc/$2/environ; } >"/srv/out/$minute.$1.$$"
echo "output of $1"
"""
# Only a complete mail counts: for "-n", cronie starts sendmail and kills it if the command succeeds.
SENDMAIL = """#!/bin/sh
read -r minute </srv/minute
{ echo "$(id -un) $*"; cat; } >"/srv/drafts/$minute.$$"
mv "/srv/drafts/$minute.$$" /srv/mail
"""
CRONS = ("cron", "crond", "ld-linux-x86-64", "ld-linux-aarch6")  # the names of their processes


def write(path, text, mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    path.chmod(mode)


def install_cronie(layer, fetched):
    """From fetch_cron. It needs a newer C library than this machine has."""
    shutil.copytree(fetched, layer / "opt/cronie", symlinks=True)
    loader = Path("/opt/cronie") / next(fetched.glob("usr/lib/*/ld-linux*")).relative_to(fetched)
    write(layer / "usr/bin/crond", (fetched / "usr/sbin/crond").read_bytes(), 0o755)
    write(layer / "usr/sbin/crond", f'#!/bin/sh\nexec {loader} --library-path {loader.parent} /usr/bin/crond "$@"\n', 0o755)
    write(layer / "usr/sbin/cron", "", 0o755)
    write(layer / "usr/lib/systemd/system/cronie.service", (fetched / "usr/lib/systemd/system/cronie.service").read_text())
    shutil.copytree(fetched / "etc/pam.d", layer / "etc/pam.d", dirs_exist_ok=True)


def install_clock(layer, clock, unit):
    """`clock` has its file in the folder srv of the layer."""
    os.link(clock.path, layer / "srv/clock")
    shutil.copy(clock.programs / "lib/chronos/chronos-agent", layer / AGENT.lstrip("/"))
    shutil.copy(BUILD / "tests/stepped_cron.so", layer / "srv")
    write(layer / "etc/systemd/system/chronos-agent.service.d/clock.conf", "[Service]\nEnvironment=STEPPED_CLOCK=/srv/clock\n")
    write(layer / f"etc/systemd/system/{unit}.d/clock.conf", "[Service]\nEnvironment=STEPPED_CLOCK=/srv/clock LD_PRELOAD=/srv/stepped_cron.so\n")


class CronGuest(Guest):
    def __init__(self, name, work, services, zone="Europe/Berlin", system="/"):
        super().__init__(name, work, services, system)
        self.lingering = 0  # commands that the test holds
        for path in (*self.path("/etc/cron.d").iterdir(), *self.path(SPOOL).iterdir(), self.path("/etc/localtime"), self.path("/usr/sbin/sendmail")):
            path.unlink(missing_ok=True)
        self.path("/etc/localtime").symlink_to(f"/usr/share/zoneinfo/{zone}")
        for path, text, mode in (("/etc/crontab", "", 0o644), ("/etc/hostname", "same\n", 0o644), ("/srv/minute", "0\n", 0o644), ("/srv/probe", PROBE, 0o755),
                                 ("/usr/sbin/sendmail", SENDMAIL, 0o755)):
            write(self.path(path), text, mode)
        for folder in ("/srv/out", "/srv/drafts", "/srv/mail"):
            self.path(folder).mkdir()
            self.path(folder).chmod(0o1777)
        self.path(DATA).mkdir(exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=700,size=128M", "data", self.path(DATA)], check=True)

    def inside(self, path):
        """Also what the guest has mounted."""
        init, = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        return Path(f"/proc/{init}/root{path}")

    def processes(self):
        """For the id of each living process, its name. The stand-in, which has the name of cron, is "cron-stand-in" here."""
        found = {}
        for folder in self.inside("/proc").glob("[0-9]*"):
            try:
                name, rest = (folder / "stat").read_text().split("(", 1)[1].rsplit(") ", 1)
                if name in CRONS and b"(stand-in" in (folder / "cmdline").read_bytes():
                    name = "cron-stand-in"
            except (OSError, IndexError):
                continue
            if not rest.startswith("Z"):
                found[int(folder.name)] = name
        return found

    def has_stand_in(self):
        return "cron-stand-in" in self.processes().values()

    def status(self):
        """The member "cron" of `status --json`; empty while the agent is down."""
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(DEADLINE_S)
            try:
                control.connect(str(self.path(f"{DATA}/agent.sock")))
                control.sendall(b"s")
                return json.loads(control.makefile().read() or "{}").get("cron", {})
            except (ConnectionError, FileNotFoundError):
                return {}

    def cron_wakes(self):
        """When the real cron ends its sleep; 0: it does not run."""
        path = self.inside("/run/cron-sleeps")
        pid, time = map(int, path.exists() and path.read_text().split() or (0, 0))
        return time if self.processes().get(pid) in CRONS else 0

    def is_idle(self):
        names = list(self.processes().values())
        return names.count("chronos-line") + max(sum(map(names.count, CRONS)) - bool(self.cron_wakes()), 0) <= self.lingering

    def await_boot(self):
        wait_for(lambda: self.has_booted() and self.cron_wakes() and self.is_idle(), f"the cron of {self.name}")

    def take_starts(self):
        """The minute, name and surroundings of each start since the last call."""
        return sorted((*path.name.split(".")[:2], take(path)) for path in self.path("/srv/out").iterdir())

    def take_mails(self):
        def essence(path):
            call, message = take(path).split(b"\n", 1)
            parsed = email.message_from_bytes(message)
            return path.name.split(".")[0], call, parsed["From"], parsed["To"], " ".join(str(parsed["Subject"]).split())[:200], parsed.get_payload(decode=True)
        return sorted(map(essence, self.path("/srv/mail").iterdir()))


def take(path):
    content = path.read_bytes()
    path.unlink()
    return content
