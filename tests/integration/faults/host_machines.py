"""Real agents, each on a machine with its own network namespace, disk, wall clock, boot clock and boot id."""
import json
import subprocess
import time

from support.harness import wait_for
from support.network import run
from nodes import PATIENCE_S, Machine, read_process, send

FIRST_NUMBER = 201
PROGRAM = "lib/chronos/chronos-agent"


class Host(Machine):
    def __init__(self, cluster, number, name):
        super().__init__(cluster, number, name)
        self.last_offset_s = 0
        self.network.connect(number)
        (self.data / "agent.yaml").touch(0o600)
        (self.data / "agent.yaml").write_text("users: [root]\n")
        self.disk.sync()

    def boot(self):
        """The boot clock starts again, so it differs from that of all other machines."""
        super().boot()
        self.clock_offsets = (f"--boottime={5 - int(time.clock_gettime(time.CLOCK_BOOTTIME))}", f"--monotonic={5 - int(time.monotonic())}")

    def line(self, *arguments):
        """The agent is the only child of this command."""
        return [*self.inside("unshare", "--time", *self.clock_offsets, "--kill-child"),
                str(self.build / PROGRAM), *arguments, "--data-dir", str(self.data)]

    def join(self, token):
        run(*self.line("join", token, "--name", self.name))

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.line("run"), cwd=self.folder, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def log(self):
        return self.log_path.read_text(errors="replace")

    def status(self):
        assert self.process.poll() is None, f"the agent of {self.name} ended with {self.process.poll()}:\n{self.log()[-3000:]}"
        return json.loads(run(self.build / PROGRAM, "status", "--json", "--data-dir", self.data, check=False))

    def is_idle(self):
        return not self.pids("trace", "chronos-run") and all(attempt["reported"] for attempt in self.status()["runs"])

    def await_link(self):
        try:
            wait_for(lambda: self.status()["state"] == "connected", f"{self.name} to be connected", PATIENCE_S)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()[-2000:]}") from None

    # --- processes ---

    def keeper(self):
        """Waits for the end of the start."""
        wait_for(lambda: self.status()["state"] != "stopped", f"{self.name} to start", PATIENCE_S)
        return int(read_process(self.process.pid, f"task/{self.process.pid}/children"))

    def end_keeper(self, number):
        """Returns its exit code."""
        send([self.keeper()], number)
        return self.process.wait(PATIENCE_S)
