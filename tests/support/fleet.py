"""Real agents whose commands write a journal, so that a test judges a run by what happened on the hosts."""
import contextlib
import fcntl
import tempfile
from pathlib import Path

from support.agents import Agent, token
from support.harness import wait_for

SCRIPT = """
say() { echo "$1 $job $CHRONOS_NODE_ID $CHRONOS_EXECUTION_ID" >>journal; }
say start
echo began
[ ! -e "gate-$job" ] || flock -s "gate-$job" true
say end
[ ! -e "fault-$job-$CHRONOS_NODE_ID" ] || { echo broken; exit 3; }
"""


class Fleet(contextlib.ExitStack):
    def __init__(self, node):
        super().__init__()
        self.node, self.agents, self.gates = node, {}, {}
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="chronos-fleet-")))
        (self.folder / "script").write_text(SCRIPT)
        (self.folder / "journal").touch()
        self.callback(lambda: [self.release(job) for job in list(self.gates)])

    def add(self, *names, **token_fields):
        wait_for(lambda: self.node.get("/api/v1/host-key").json["digest"], "the key of the cluster")
        word = token(self.node, **token_fields)
        for name in names:
            self.agents[name] = self.enter_context(self.new_agent(name).join(word))
            self.await_status(name, "up")

    def new_agent(self, name):
        return Agent(name, clock=self.node.clock)

    def await_status(self, name, status, deadline_s=None):
        wait_for(lambda: self.node.get(f"/api/v1/hosts/{name}").json.get("status") == status, f"{name} to be {status}", deadline_s)

    def job(self, name, hosts="web-*", all=True, **fields):
        """Creates a manual job without retries."""
        document = {"name": name, "schedule": "@manually", "command": f"cd {self.folder}; job={name}; . ./script",
                    "placement": {"hosts": [hosts], "all": all}, "retry_policy": {"max_attempts": 1}, **fields}
        return self.node.create(**{key: value for key, value in document.items() if value is not None})

    def run(self, job):
        return self.node.ended(self.node.trigger(job)["id"])

    def fail(self, job, *hosts):
        """From now on the job fails on exactly these hosts."""
        for path in self.folder.glob(f"fault-{job}-*"):
            path.unlink()
        for host in hosts:
            (self.folder / f"fault-{job}-{host}").touch()

    def hold(self, job):
        """Commands of the job wait after their start, until release()."""
        self.gates[job] = open(self.folder / f"gate-{job}", "w")
        fcntl.flock(self.gates[job], fcntl.LOCK_EX)

    def release(self, job):
        self.gates.pop(job).close()

    def lines(self, key):
        """(start or end, host), in order, for a job or the id of a run."""
        rows = [line.split() for line in (self.folder / "journal").read_text().split("\n")[:-1]]
        return [(word, host) for word, job, host, run in rows if key in (job, run)]

    def started(self, key):
        return [host for word, host in self.lines(key) if word == "start"]

    def await_starts(self, key, count):
        wait_for(lambda: len(self.started(key)) >= count, f"{count} starts of {key}")
        return self.started(key)

    def most_at_once(self, key):
        running = most = 0
        for word, _ in self.lines(key):
            running += 1 if word == "start" else -1
            most = max(most, running)
        return most

    def results(self, run):
        """Maps each host to (status, reason)."""
        return {row["host"]: (row["status"], row["reason"]) for row in self.node.get(f"/api/v1/runs/{run}/hosts").json["hosts"]}
