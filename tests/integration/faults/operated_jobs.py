"""Jobs that an operator edits, moves, disables and drains during the faults of hosts, and the law of docs/reference/problems.md for them.

The law reads what the commands wrote and the list of problems, and no status or reason of a run."""
import math
import time

from check_hosts import REPORT_S, ROLLS_BACK, clock
from harness import instant, wait_for
from host_jobs import HostJobs
from nodes import JOBS, PATIENCE_S, certain

OWN_HOST = "spare-01"  # only these jobs use it, so a drain or a replacement leaves the other checks alone
ON_IT = {"placement": {"hosts": [OWN_HOST]}}
KINDS = {
    "operated": (3, 0.2, 0, {**ON_IT, "every_run_counts": True}),  # so no later success covers a lost due time
    "operated-own": (3, 0.2, 0, {**ON_IT, "autonomous": True, "catchup_window": "3m"}),
}


class OperatedJobs(HostJobs):
    kinds, limits_wait = KINDS, False

    def __init__(self, cluster, rng, host):
        super().__init__(cluster)
        self.rng, self.host, self.turn = rng, host, 0
        self.excused, self.undo = [], None  # spans in which the operator wanted no run

    def ask(self, method, path, body=None):
        answer = certain(lambda: self.node.request(method, path, body))
        assert answer.status < 300, answer
        return answer.json

    def patch(self, fields):
        for name in self.jobs:
            self.ask("PATCH", f"{JOBS}/{name}", fields)

    def operate(self, faulty_hosts):
        """The next operation. mend() ends it, after the fault of a node."""
        operations = (self.move, self.replace, self.edit, self.drain, self.move, self.disable)
        operation = operations[self.turn % len(operations)]
        self.turn += 1
        self.undo = operation(faulty_hosts)
        return operation.__name__

    def mend(self):
        self.undo()

    def move(self, faulty_hosts):
        self.patch({"placement": {"hosts": [self.rng.choice(faulty_hosts).name]}})
        return lambda: self.patch(ON_IT)

    def edit(self, faulty_hosts):
        undo = self.move(faulty_hosts)
        self.patch({"timeout": f"{60 + self.turn}m"})
        return undo

    def excuse(self, path, begin, end):
        span = [time.time() - REPORT_S, math.inf]
        self.excused.append(span)
        for one in path:
            self.ask("PATCH", one, begin)

        def undo():
            for one in path:
                self.ask("PATCH", one, end)
            span[1] = time.time() + 1
        return undo

    def drain(self, _):
        return self.excuse([f"/api/v1/hosts/{OWN_HOST}"], {"draining": True}, {"draining": False})

    def disable(self, _):
        return self.excuse([f"{JOBS}/{name}" for name in self.jobs], {"enabled": False}, {"enabled": True})

    def replace(self, _):
        token = self.ask("POST", f"/api/v1/hosts/{OWN_HOST}/replace", {})["token"]
        return lambda: self.host.join(token)

    # --- the law ---

    def unexplained(self, name, until):
        job, job_id = self.jobs[name], self.ask("GET", f"{JOBS}/{name}")["id"]
        done = {instant(t["slot"]) for t in self.traces() if t["job"] == name and t["exit_code"] == 0}
        shown = [(instant(one["since"]), instant(one["scheduled_time"])) for one in self.node.read_list("/api/v1/problems", "problems")
                 if one["job_id"] == job_id and one["kind"] in ("work", "times")]
        covered_until = -math.inf if job.get("every_run_counts") else max((due for due in done if due <= time.time()), default=-math.inf)
        return [due for due in range(math.floor(instant(job["created_at"])) + 1, math.floor(until))
                if due % job["period_s"] == 0 and due not in done and due > covered_until
                and not any(begin <= due <= end for begin, end in shown + self.excused)]

    def judge(self, faults):
        """Each due time until now is done once, covered, not wanted, or in a problem."""
        until = time.time()
        try:
            wait_for(lambda: not any(self.unexplained(name, until) for name in self.jobs), "the open work to end", PATIENCE_S)
        except AssertionError:
            yield from (f"{name}: {clock(due)} is neither done nor a problem" for name in self.jobs for due in self.unexplained(name, until))
        may_repeat = {fault["host"] for fault in faults if ROLLS_BACK in fault["effects"] or fault["name"] == "wrong_host_clock"}
        successes = [(t["job"], t["slot"]) for t in self.traces() if t["job"] in self.jobs and t["exit_code"] == 0 and t["host"] not in may_repeat]
        yield from (f"{name}: {slot} was done twice" for name, slot in set(successes) if successes.count((name, slot)) > 1)
