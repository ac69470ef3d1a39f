"""Chronos, Debian's cron and systemd timers for peers.py. Each runs in a guest of its own. Call them as root, in namespaces for network and mounts."""
import json
import os
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from support.cron_guests import CronGuest, write
from support.descriptors import pidfd_kill
from support.harness import wait_for
from support.hosts import install
from peers_trial import Start
from processes import family

STARTS = "/srv/starts"
UNITS = "/etc/systemd/system"


def command(job: int, percent: str = "%") -> str:
    return f"date +{job},{percent}s.{percent}N >>{STARTS}"


class Guest(CronGuest):
    def run(self) -> None:
        """Boots once. The trial decides when it boots again."""
        self.process = self.nspawn("--boot", "--", "--unit=guest.target")

    def boot(self) -> None:
        self.run()
        wait_for(self.has_booted, "the guest")
        self.shell("systemctl start guest.target")


class InGuest:
    """All processes of the guest count as the scheduler's."""

    def __init__(self, stack: ExitStack) -> None:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="chronos-peers-")))
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "guests", work], check=True)
        stack.callback(subprocess.run, ["umount", "--lazy", work], check=True)
        install(work / "layer/usr")

        self.guest = Guest(f"bench-{os.getpid()}", work, ["basic.target"], zone="UTC")
        stack.callback(self.guest.close)
        write(self.guest.path(STARTS), "", 0o666)
        self.prepare(stack)
        stack.callback(self.guest.kill)
        self.guest.boot()

    def prepare(self, stack: ExitStack) -> None:
        """Called before the first boot."""

    def start_count(self) -> int:
        return self.guest.path(STARTS).read_bytes().count(b"\n")

    def starts(self) -> list[Start]:
        """Cron does not tell a command its due time, so a run belongs to the minute in which it starts."""
        lines = (line.split(",") for line in self.guest.path(STARTS).read_text().split())
        return [Start(int(job), int(float(at)) // 60 * 60, float(at)) for job, at in lines]

    def cpu_s(self) -> float:
        unified, = (cgroup for cgroup in self.guest.cgroups if (cgroup / "cgroup.controllers").exists())
        counters = dict(line.split() for line in (unified / "cpu.stat").read_text().splitlines())
        return int(counters["usage_usec"]) / 1e6

    def pids(self) -> list[int]:
        return family(self.guest.init())


class Service(InGuest):
    """A daemon under the unit of its package."""
    unit: str

    def prepare(self, stack: ExitStack) -> None:
        write(self.guest.path(f"{UNITS}/{self.unit}.d/trial.conf"), "[Service]\nRestart=no\n")

    def restart(self) -> None:
        self.guest.shell(f"systemctl restart {self.unit}")
        # `systemctl kill` would take longer than many starts.
        pid = int(self.guest.shell(f"systemctl show --property MainPID --value {self.unit}"))
        self.pidfd = os.open(self.guest.inside(f"/proc/{pid}"), os.O_DIRECTORY)

    def kill(self) -> None:
        pidfd_kill(self.pidfd)
        os.close(self.pidfd)


class Chronos(Service):
    unit = "chronos.service"
    on_node_loss = "retry_policy"

    def prepare(self, stack: ExitStack) -> None:
        super().prepare(stack)
        write(self.guest.path(f"{UNITS}/{self.unit}.d/starts.conf"), f"[Service]\nReadWritePaths={STARTS}\n")
        write(self.guest.path("/etc/chronos/chronos.yaml"),
              'cluster: {node_id: bench, data_dir: /var/lib/chronos/data}\nserver: {http: {address: "127.0.0.1:8080"}}\n')

        # The guest's own files are in memory, where a sync costs nothing.
        disk = stack.enter_context(tempfile.TemporaryDirectory(prefix="chronos-bench-"))
        home = self.guest.path("/var/lib/chronos")
        home.mkdir(exist_ok=True)
        subprocess.run(["mount", "--bind", disk, home], check=True)

    def schedule(self, count: int, minutes: str) -> None:
        jobs = [{"name": f"job-{job}", "schedule": f"{minutes} * * * *", "command": command(job), "on_node_loss": self.on_node_loss} for job in range(count)]
        write(self.guest.path("/srv/jobs.ndjson"), "".join(json.dumps(job) + "\n" for job in jobs))
        self.guest.shell("systemd-sysusers chronos.conf")
        self.restart()
        self.guest.shell("chronosctl --server 127.0.0.1:8080 job import -f /srv/jobs.ndjson")


class ChronosAtMostOnce(Chronos):
    on_node_loss = "fail"


class Cron(Service):
    unit = "cron.service"

    def schedule(self, count: int, minutes: str) -> None:
        lines = [f"{minutes} * * * * root " + command(job, r"\%") for job in range(count)]
        write(self.guest.path("/etc/cron.d/jobs"), "\n".join(['MAILTO=""', *lines, ""]))
        write(self.guest.path("/etc/default/cron"), 'EXTRA_OPTS="-L 0"\n')
        self.restart()


class Timers(InGuest):
    def schedule(self, count: int, minutes: str) -> None:
        head = "[Unit]\nDefaultDependencies=no\n"
        for job in range(count):
            write(self.guest.path(f"{UNITS}/job-{job}.timer"), f"{head}[Timer]\nOnCalendar=*:{minutes}:00\nAccuracySec=1us\nPersistent=true\n")
            write(self.guest.path(f"{UNITS}/job-{job}.service"),
                  f"{head}[Service]\nExecStart=/bin/sh -c '{command(job, '%%')}'\nStandardOutput=null\nLogLevelMax=warning\n")
        write(self.guest.path(f"{UNITS}/guest.target.d/jobs.conf"), "[Unit]\n" + "".join(f"Wants=job-{job}.timer\nAfter=job-{job}.timer\n" for job in range(count)))
        self.guest.shell("systemctl daemon-reload; systemctl restart guest.target")

    def kill(self) -> None:
        self.guest.kill()

    def restart(self) -> None:
        self.guest.boot()
