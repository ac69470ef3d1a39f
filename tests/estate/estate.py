"""Three nodes with 60 jobs, a pipeline, 20 hosts and a history, to try the page and chronosctl. It runs until you end it.

The history is real: the first node and the agents live through these days under a clock that steps from one start or end of a run to the next.
The jobs' programs are stand-ins that wait for their output and exit code from this script.
"""
import argparse
import contextlib
import heapq
import http.client
import itertools
import json
import os
import signal
import sys
import tempfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
os.environ.setdefault("CHRONOS_TEST_DEADLINE", "120")
from support.agents import LISTENS, Agent, token
from support.clock import Clock
from support.harness import DEADLINE_S, Receiver, wait_for
from jobs import DAY, HOSTS, HOUR, JOBS, PROGRAMS, SLOWER_SINCE_DAYS, Job, outcome
from support.members import Cluster

PROGRAM = """#!/bin/sh
script={folder}/$CHRONOS_JOB_NAME
[ ! -p "$script" ] || . "$script"
for part in 1 2 3 4 5; do printf '\\033[32mINFO\\033[0m  part %s of 5\\n' $part; sleep 1; done
"""


class Estate(contextlib.ExitStack):
    def start(self, days: int) -> None:
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="chronos-estate-")))
        self.folder.chmod(0o755)  # the network process of an agent has another user
        self.end = time.time()
        self.begin = int(self.end - days * DAY) // HOUR * HOUR
        self.events, self.numbers, self.succeeded = [], itertools.count(), set()
        self.write_programs()
        self.clock = self.enter_context(Clock(self.begin - HOUR / 2))
        self.start_node()
        self.start_hosts()
        self.declare()
        self.live()
        for node in self.cluster.nodes[1:]:  # only now: a step ends the leases of a cluster, and a single node has none
            node.start()
        self.cluster.settle()
        for job in JOBS:
            (self.folder / job.name).unlink()

    # --- the parts ---

    def write_programs(self) -> None:
        (self.folder / "bin").mkdir()
        for name in PROGRAMS:
            (self.folder / "bin" / name).write_text(PROGRAM.format(folder=self.folder))
            (self.folder / "bin" / name).chmod(0o755)
        for job in JOBS:
            os.mkfifo(self.folder / job.name)

    def start_node(self) -> None:
        cluster = Cluster(3, extra=LISTENS + "storage: {execution_retention: 30d}\nserver: {http: {idle_timeout: 1d}}\n", clock=self.clock).with_elections()
        for node in cluster.nodes:
            node.config = node.config.replace("1000ms", "5s")
        self.cluster = self.push(cluster)
        self.node = cluster.nodes[0].start()
        self.connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=DEADLINE_S)

    def start_hosts(self) -> None:
        word = token(self.node)
        for name in HOSTS:
            agent = Agent(name, clock=self.clock)
            self.callback(agent.close)
            agent.join(word).start()

    def declare(self) -> None:
        self.chat = self.enter_context(Receiver())
        self.ask("PUT", "/api/v1/notifiers/ops-chat", {"webhook": self.chat.url, "group_wait": "0s"})
        self.created = {job.name: self.ask("POST", "/api/v1/jobs", job.document(f"{self.folder}/bin:/usr/bin:/bin")) for job in JOBS}

    def ask(self, method: str, path: str, body: dict | None = None) -> dict:
        """Much faster than the harness, which checks each answer against the OpenAPI document."""
        self.connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        answer = self.connection.getresponse()
        text = answer.read()
        assert answer.status < 300, (path, body, text)
        return json.loads(text) if text.startswith(b"{") else {}

    # --- time ---

    def step_to(self, moment: float) -> None:
        wait_for(self.has_sent_messages, "the notifiers")  # a step would count as their duration
        self.clock.step(max(0, moment - self.clock.now() + 0.002))

    def has_sent_messages(self) -> bool:
        return not self.ask("GET", "/api/v1/executions?trigger=notification&status=pending,running&limit=1")["executions"]

    def has_all_hosts(self) -> bool:
        return self.ask("GET", "/api/v1/cluster/status")["hosts"]["up"] == len(HOSTS)

    def until(self, job: Job, condition):
        deadline = time.monotonic() + DEADLINE_S
        while not (found := condition(self.ask("GET", f"/api/v1/jobs/{job.name}?fields=running,last_run"))):
            assert time.monotonic() < deadline, f"{job.name} is stuck: {self.node.executions(job.name)[:2]}"
            time.sleep(0.002)
        return found

    def plan(self, at: float, action, *arguments) -> None:
        heapq.heappush(self.events, (at, next(self.numbers), action, arguments))

    def live(self) -> None:
        for at in range(self.begin, int(self.end), HOUR):
            for job in JOBS:
                if job.is_due(at) and job.more.get("enabled", True):
                    self.plan(at, self.start_run, job)
        if self.end - SLOWER_SINCE_DAYS * DAY > self.begin:
            self.plan(self.end - SLOWER_SINCE_DAYS * DAY, self.ask, "PATCH", "/api/v1/jobs/search-reindex", {"config": {"command": "search reindex --with-reviews"}})
        while self.events:
            at, _, action, arguments = heapq.heappop(self.events)
            self.step_to(min(at, self.end))
            action(*arguments)
        self.step_to(time.time())

    # --- runs ---

    def start_run(self, job: Job) -> None:
        now = self.clock.now()
        if not job.command:
            self.plan(now + 1500, self.ask, "POST", self.created[job.name]["ping_url"])
        elif not job.seconds:
            due = time.strftime("%Y-%m-%dT%H", time.gmtime(now))
            # The node forgives a stall of more than 2 s, so it gives up no host during these steps.
            self.clock.step_until(self.has_all_hosts, "the agents that a step has cut off to dial again", step_s=3)
            self.until(job, lambda found: (found["last_run"] or "").startswith(due) and not found["running"])
        else:
            script = self.until(job, lambda found: self.open_script(job))
            seconds, output, code = outcome(job, now, (self.end - now) / DAY)
            self.plan(now + seconds, self.end_run, job, script, output, code)

    def open_script(self, job: Job):
        """None until the job's program reads it."""
        with contextlib.suppress(OSError):
            fd = os.open(self.folder / job.name, os.O_WRONLY | os.O_NONBLOCK)
            os.set_blocking(fd, True)
            return open(fd, "w")

    def end_run(self, job: Job, script, output: str, code: int) -> None:
        with script:
            script.write(f"printf %s '{output}'; exit {code}\n")
        self.until(job, lambda found: not found["running"])
        if code == 0:
            self.succeeded.add(job.name)
            for child in JOBS:
                if job.name in child.parents and self.succeeded.issuperset(child.parents):
                    self.succeeded.difference_update(child.parents if len(child.parents) > 1 else ())
                    self.start_run(child)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--days", type=int, default=90, help="of history")
    days = parser.parse_args().days
    signal.signal(signal.SIGTERM, lambda *ignored: sys.exit())
    with Estate() as estate, contextlib.suppress(KeyboardInterrupt):
        estate.start(days)
        print(f"ready at http://127.0.0.1:{estate.node.port}; Ctrl-C or `kill {os.getpid()}` ends it", flush=True)
        signal.pause()


if __name__ == "__main__":
    main()
