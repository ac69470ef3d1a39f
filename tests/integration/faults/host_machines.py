"""Real agents, each on a machine with its own network namespace, disk, wall clock, boot clock and boot id."""
import json
import os
import signal
import subprocess
import time
import uuid
from pathlib import Path

from agents import PROGRAM
from harness import wait_for
from network import ALONG, run
from nodes import PATIENCE_S, Machine

FIRST_NUMBER = 201


def read_process(pid, name):
    """Empty if the process is gone."""
    try:
        return Path(f"/proc/{pid}/{name}").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return ""


def send(pids, number):
    for pid in pids:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            pass


class Host(Machine):
    def __init__(self, cluster, number, name):
        super().__init__(cluster, number, name)
        self.network, self.process, self.last_offset_s = cluster.network, None, 0
        self.network.connect(number)
        (self.data / "agent.yaml").touch(0o600)
        (self.data / "agent.yaml").write_text("users: [root]\n")
        self.boot()

    def boot(self):
        """The boot clock starts again, so it differs from that of all other machines."""
        (self.folder / "boot_id").write_text(f"{uuid.uuid4()}\n")
        self.clock_offsets = (f"--boottime={5 - int(time.clock_gettime(time.CLOCK_BOOTTIME))}", f"--monotonic={5 - int(time.monotonic())}")

    def line(self, *arguments):
        """The agent is the only child of this command."""
        return [*ALONG, "ip", "netns", "exec", self.network.of(self.number),
                "sh", "-c", 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', str(self.folder / "boot_id"),
                "unshare", "--time", *self.clock_offsets, "--kill-child",
                "env", "-i", *(f"{k}={v}" for k, v in self.environment.items()), str(PROGRAM), *arguments, "--data-dir", str(self.data)]

    def join(self, token):
        run(*self.line("join", token, "--name", self.name))

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.line("run"), cwd=self.folder, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def log(self):
        return self.log_path.read_text(errors="replace")

    def status(self):
        assert self.process.poll() is None, f"the agent of {self.name} ended with {self.process.poll()}:\n{self.log()[-3000:]}"
        return json.loads(run(PROGRAM, "status", "--json", "--data-dir", self.data, check=False))

    def is_idle(self):
        return not self.pids("trace", "chronos-run") and all(attempt["reported"] for attempt in self.status()["runs"])

    def await_link(self):
        try:
            wait_for(lambda: self.status()["state"] == "connected", f"{self.name} to be connected", PATIENCE_S)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()[-2000:]}") from None

    # --- processes ---

    def pids(self, *names):
        """The processes of this machine, or those with one of these names."""
        pids = map(int, run("ip", "netns", "pids", self.network.of(self.number)).split())
        return {pid for pid in pids if not names or read_process(pid, "comm").strip() in names}

    def keeper(self):
        """Waits for the end of the start."""
        wait_for(lambda: self.status()["state"] != "stopped", f"{self.name} to start", PATIENCE_S)
        return int(read_process(self.process.pid, f"task/{self.process.pid}/children"))

    def end_keeper(self, number):
        """Returns its exit code."""
        send([self.keeper()], number)
        return self.process.wait(PATIENCE_S)

    def freeze(self):
        """Stops all processes, also those that were being forked."""
        frozen = set()
        while new := self.pids() - frozen:
            send(new, signal.SIGSTOP)
            frozen |= new
        return frozen

    def power_off(self):
        """No process can react, and no peer gets a reset."""
        self.unplug()
        send(self.freeze(), signal.SIGKILL)
        self.process.wait()
        wait_for(lambda: not self.pids(), f"the processes of {self.name} to end", PATIENCE_S)

    def power_on(self):
        self.plug()
        self.boot()
        self.start()

    # --- its cable ---

    def unplug(self):
        run("ip", "-n", self.network.switch, "link", "set", f"p{self.number}", "nomaster")

    def plug(self):
        run("ip", "-n", self.network.switch, "link", "set", f"p{self.number}", "master", "br0")
