"""Jobs that an operator edits, moves, disables and drains during the faults of hosts, and the law of docs/guides/failures.md for them.

The law reads what the commands wrote, the list of problems and the messages, and no status or reason of a run."""
import math
import time
from collections import Counter

from check_autonomous import OLD_DISK_S
from check_hosts import MISLEADS, REPORT_S, ROLLS_BACK, clock
from support.harness import instant, wait_for
from host_jobs import HostJobs
from nodes import JOBS, PATIENCE_S, certain

OWN_HOST = "spare-01"  # only these jobs use it, so a drain or a replacement leaves the other checks alone
ON_IT = {"placement": {"hosts": [OWN_HOST]}}
KINDS = {
    "operated": (3, 0.2, 0, {**ON_IT, "tags": {"law": "operated"}, "every_run_counts": True}),  # so no later success covers a lost due time
    "operated-own": (3, 0.2, 0, {**ON_IT, "tags": {"law": "operated-own"}, "autonomous": True, "catchup_window": "3m"}),
}
OPERATIONS = ("move", "replace", "edit", "drain", "move", "disable")


def began_in(trace, faults, effect, before_s=0, after_s=0):
    return any(f["host"] == trace["host"] and effect in f["effects"] and f["begin"] - before_s <= trace["begin"] <= f["end"] + after_s for f in faults)


class OperatedJobs(HostJobs):
    kinds, limits_wait = KINDS, False

    def __init__(self, cluster, rng, host, faults):
        super().__init__(cluster)
        self.rng, self.host, self.faults, self.edits = rng, host, faults, 0
        self.excused, self.undo = [], None  # spans in which the operator wanted no run

    def ask(self, method, path, body=None):
        answer = certain(lambda: self.node.request(method, path, body))
        assert answer.status < 300, answer
        return answer.json

    def patch(self, fields):
        for name in self.jobs:
            self.ask("PATCH", f"{JOBS}/{name}", fields)

    def create(self, kinds=None):
        for name in self.kinds:
            self.ask("PUT", f"/api/v1/notifiers/{name}", {"tags": {"law": name}, "on": ["failed", "missed", "recovered"], "group_wait": "0s",
                                                          "command": f"echo $CHRONOS_EVENT >>{self.folder}/messages-{name}"})
        super().create(kinds)

    def operate(self, operation, faulty_hosts):
        """One of OPERATIONS. mend() ends it."""
        self.undo = getattr(self, operation)(faulty_hosts)
        return operation

    def mend(self):
        self.undo()

    def move(self, faulty_hosts):
        self.patch({"placement": {"hosts": [self.rng.choice(faulty_hosts).name]}})
        return lambda: self.patch(ON_IT)

    def edit(self, faulty_hosts):
        undo = self.move(faulty_hosts)
        self.edits += 1
        self.patch({"timeout": f"{60 + self.edits}m"})
        return undo

    def excuse(self, path, begin, end, since=math.inf):
        span = [min(since, time.time() - REPORT_S), math.inf]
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
        """It also ends the work that waits, which is the work since the last success."""
        last_done = max((instant(t["slot"]) for t in self.successes("operated")), default=0)
        return self.excuse([f"{JOBS}/{name}" for name in self.jobs], {"enabled": False}, {"enabled": True}, last_done)

    def replace(self, _):
        token = self.ask("POST", f"/api/v1/hosts/{OWN_HOST}/replace", {})["token"]
        return lambda: self.host.join(token)

    def drop_forgotten(self):
        """What the manual asks for after a restore. The list of problems must name the job."""
        for copy in self.node.read_list("/api/v1/host-jobs", "copies"):
            if copy["job_name"] in self.jobs and copy["stage"] in ("newer", "unknown") and any(one["kind"] == "held" for one in self.problems(copy["job_name"])):
                answer = certain(lambda c=copy: self.node.request("POST", "/api/v1/host-jobs/drop", {"job": c["job_id"], "host": c["host"]}))
                assert answer.status in (200, 409), answer  # 409: the operator's edit has replaced the copy meanwhile

    # --- the law ---

    def problems(self, name):
        return [one for one in self.node.read_list("/api/v1/problems", "problems") if one["job_name"] == name]

    def successes(self, name):
        """Without those that an agent has decided by a wrong clock: they do not stand for their due times."""
        return [t for t in self.traces() if t["job"] == name and t["exit_code"] == 0
                and not (self.jobs[name].get("autonomous") and began_in(t, self.faults, MISLEADS, after_s=REPORT_S))]

    def missing(self, name, until):
        """The due times that are not done, not covered, and wanted."""
        job, done = self.jobs[name], {instant(t["slot"]) for t in self.successes(name)}
        covered_until = -math.inf if job.get("every_run_counts") else max(done, default=-math.inf)
        return [due for due in range(math.floor(instant(job["created_at"])) + 1, math.floor(until))
                if due % job["period_s"] == 0 and due not in done and due > covered_until and not any(begin <= due <= end for begin, end in self.excused)]

    def has_open_alert(self, name):
        path = self.folder / f"messages-{name}"
        return path.exists() and path.read_text().split()[-1:] != ["recovered"]

    def violations(self, name, until, is_told):
        problems = [one for one in self.problems(name) if one["kind"] in ("work", "times")]
        missing = self.missing(name, until)
        shown = [due for due in missing if any(instant(one["since"]) <= due <= instant(one["scheduled_time"]) for one in problems)]
        yield from (f"{name}: {clock(due)} is neither done nor a problem" for due in missing if due not in shown)
        if len(shown) > sum(one["count"] for one in problems):
            yield f"{name}: the problems count too few of {list(map(clock, shown))}: {problems}"
        if is_told and problems and not self.has_open_alert(name):
            yield f"{name}: no message tells of {problems}"
        if not self.jobs[name].get("every_run_counts") and (problems or not any(instant(t["slot"]) > until for t in self.successes(name))):
            yield f"{name}: it has not recovered from the faults: {self.problems(name)}"

    def done_twice(self, name):
        """An agent forgets the starts that its old disk lacks."""
        slots = Counter(t["slot"] for t in self.successes(name) if not (self.jobs[name].get("autonomous") and began_in(t, self.faults, ROLLS_BACK, OLD_DISK_S)))
        return [f"{name}: {slot} was done twice" for slot, count in slots.items() if count > 1]

    def judge(self, is_after_restore=False):
        """Each due time until now is done once, covered, not wanted, or in a problem with a message. A restore sends no message."""
        until, found = time.time(), []

        def holds():
            if is_after_restore:
                self.drop_forgotten()
            found[:] = [text for name in self.jobs for text in self.violations(name, until, not is_after_restore)]
            time.sleep(0.5 if found else 0)  # the file of the commands is long
            return not found
        try:
            wait_for(holds, "the open work to end", 3 * PATIENCE_S)  # after a restore, the cluster may wait two minutes for hosts
        except AssertionError as error:
            found = found or [str(error)]
        return found + [text for name in self.jobs for text in self.done_twice(name)]

    def summary(self):
        return "; ".join(f"{name}: {len(self.successes(name))} done, {len(self.missing(name, time.time() - REPORT_S))} missing" for name in self.jobs)
