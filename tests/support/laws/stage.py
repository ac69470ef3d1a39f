"""A real cluster with a clock, commands and a receiver that the test controls, and the means to wait until it is quiet."""
import contextlib
import os
import re
import shutil
import subprocess
import tempfile
import uuid
from pathlib import Path

from support.harness import DEADLINE_S, ENDED, instant, wait_for
from support.members import Cluster

from support.laws.clock import HOUR_S, MINUTE_S, MONDAY, Clock
from support.laws.commands import Commands
from support.laws.inbox import Inbox

MISFIRE_S = 2 * MINUTE_S
# Continues the key "executors" of a member. A step of the clock must not look like clock skew.
EXECUTORS = "  http: {breaker: {failures: 0}}\n"
SCHEDULER = f"scheduler: {{misfire_threshold: {MISFIRE_S}s, clock_tolerance: 1h}}\n"
MARKERS = ("marker-first", "marker-second")


class Refused(AssertionError):
    def __init__(self, request, answer):
        super().__init__(f"{request}: {answer}")
        self.answer = answer


class Stage:
    own_jobs = MARKERS  # no test sees them

    def __init__(self, size=3, now=MONDAY + 35 * MINUTE_S, config=""):
        self.cleanup = contextlib.ExitStack()
        self.folder = Path(self.cleanup.enter_context(tempfile.TemporaryDirectory(prefix="chronos-laws-")))
        self.folder.chmod(0o755)
        self.commands = Commands(self.folder)
        self.cleanup.callback(self.commands.release)
        self.inbox = self.cleanup.enter_context(Inbox())
        self.cluster = self.make_cluster(size, EXECUTORS + self.more_executors() + SCHEDULER + config, now)
        self.node = self.cluster.nodes[0]  # takes the requests
        self.clock = self.node.clock
        self.environment = {"ROUTING_KEY": "key", "INBOX": self.inbox.url}
        for node in self.cluster.nodes:
            node.environment.update(self.environment)
            self.cleanup.callback(node.close)
        self.patience_s = None  # for wait_for

    def make_cluster(self, size, config, now):
        cluster = Cluster(size, config, self.cleanup.enter_context(Clock(now))).with_elections()
        if size == 1:  # without an address it founds its cluster at once
            cluster.nodes[0].config = cluster.nodes[0].config.replace(f"    address: {cluster.nodes[0].raft}\n", "")
        return cluster

    def more_executors(self):
        return ""

    def start(self):
        for node in self.cluster.nodes:
            node.start()
        self.cluster.settle()
        await_feature_level(self.node)
        self.api("POST", "/jobs", {"name": MARKERS[0], "schedule": "@manually", "command": "true"})
        self.api("POST", "/jobs", {"name": MARKERS[1], "depends_on": [MARKERS[0]], "command": "true"})
        return self

    def close(self):
        self.cleanup.close()

    # --- requests ---

    def api(self, method, path, body=None, node=None, machine=None):
        """The JSON of the answer. Repeats the request as the manual tells clients to; raises Refused for other errors."""
        if method == "GET":
            path += ("&" if "?" in path else "?") + "consistent=true"
        headers = {"Idempotency-Key": str(uuid.uuid4())} if method == "POST" else {}
        headers |= {"X-Chronos-Machine": machine} if machine else {}

        def decided():
            answer = (node or self.node).request(method, "/api/v1" + path, body, headers)
            return answer.status not in (503, 504) and answer
        answer = wait_for(decided, f"an answer to {method} {path}")
        if answer.status >= 400:
            raise Refused(f"{method} {path}", answer)
        return answer.json if answer.body else None

    def get(self, path, node=None):
        return self.api("GET", path, node=node)

    def ctl(self, *words, node=None):
        environment = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": (node or self.node).address(), **self.clock.environment}
        return subprocess.run([self.clock.programs / "bin" / "chronosctl", *words], env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=2 * DEADLINE_S)

    def documents(self):
        return [job for job in self.get("/jobs")["jobs"] if job["name"] not in self.own_jobs]

    def runs_of(self, job):
        """The oldest first."""
        return sorted(self.get(f"/jobs/{job}/executions?limit=1000")["executions"], key=lambda run: run["id"])

    # --- quiet ---

    def await_clock(self, node):
        """After a step of the clock, a node keeps to the time that it last heard from the others."""
        def next_second():
            return instant(self.api("POST", "/schedules/validate", {"schedule": "* * * * * *", "count": 1}, node)["next"][0])
        wait_for(lambda: next_second() > self.clock.moved_to, f"{node.name} to take the new time")

    def pass_marker(self):
        """Runs a chain of two jobs. The leader takes its work in order, so it has then seen the clock and all earlier ends."""
        first = self.api("POST", f"/jobs/{MARKERS[0]}/trigger")["id"]

        def has_passed():
            runs = self.get(f"/jobs/{MARKERS[1]}/executions?limit=1")["executions"]
            return runs and first in runs[0]["parents"] and runs[0]["status"] in ENDED
        wait_for(has_passed, "a job to run after its parent")

    def may_wait(self, run):
        """Whether this open run can't go on before the test does something."""
        if run["status"] == "running":
            return run["id"] in self.commands.waiting()
        if run["reason"] == "no_node":  # a new leader waits for the first beat of each node
            return run.get("node_id") not in {node.name for node in self.cluster.running()}
        return run["reason"] in ("paused", "ping") or (run["reason"] in ("waiting", "lock", "team_limit", "late_order") and bool(self.commands.waiting()))

    def activity(self):
        """What still goes on, and the state of all runs."""
        jobs = self.documents()
        runs = [run for job in jobs for run in self.runs_of(job["id"])]
        busy = [f"{run['job_name']} is {run['status']} ({run['reason']})" for run in runs if run["status"] not in ENDED and not self.may_wait(run)]
        busy += [f"{job['name']} is due" for job in jobs if job["next_run"] and instant(job["next_run"]) <= self.clock.now()]
        return busy, [(run["id"], run["status"], run["reason"]) for run in runs]

    def quiet(self):
        """Waits until nothing happens any more without the test. Messages are not waited for."""
        busy = []

        def is_quiet():
            busy[:], before = self.activity()
            if busy:
                return False
            self.pass_marker()
            return self.activity() == ([], before)
        for node in {self.node, self.cluster.leader()}:
            self.await_clock(node)
        self.pass_marker()
        try:
            wait_for(is_quiet, "quiet", self.patience_s)
        except AssertionError as error:
            raise AssertionError(f"{error}; {', '.join(busy)}") from None

    def is_sending(self, notifier):
        return any(run["status"] not in ENDED for run in self.get(f"/notifiers/{notifier}/executions")["executions"])

    def let_retries_come(self):
        """Moves the clock to the time at which messages that were given up are sent again."""
        self.clock.move_to(self.clock.now() + HOUR_S + 1)
        self.pass_marker()

    # --- faults ---

    def kill_all(self):
        for node in self.cluster.running():
            node.kill9()

    def start_all(self):
        """Starts the nodes that are down."""
        for node in self.cluster.nodes:
            if node not in self.cluster.running():
                node.begin()
        self.cluster.settle()

    def fail_over(self, is_crash):
        if is_crash:
            self.cluster.leader().kill9()
            self.cluster.settle()
        else:
            self.api("POST", "/cluster/transfer-leadership")
        self.start_all()

    def snapshot(self):
        return shutil.copy(self.api("POST", "/cluster/snapshots", node=self.cluster.leader())["file"], self.folder / f"{uuid.uuid4()}.snapshot")

    def restore(self, snapshot):
        self.kill_all()
        first, *others = self.cluster.nodes
        first.arguments = ["--restore-snapshot", str(snapshot)]
        first.start()
        first.arguments = []
        for node in others:  # each moves its data aside and then listens anew, on another port
            node.spawn()
            node.port = int(wait_for(lambda: re.findall(r"listening .*port=(\d+)", node.log())[1:], "the node to join the restored cluster")[0])
        self.cluster.settle()


def await_feature_level(node):
    def is_reached():
        status = node.get("/api/v1/cluster/status").json
        return all(member["feature_level"] == status["feature_level"] for member in status["nodes"])
    wait_for(is_reached, "the feature level to rise")
