"""The work law for `start_when: both`. Each command writes its job and due time into a journal.

The waiting job never starts before each parent has done its latest due time or a later one, and does no due time twice. Whenever nothing is running,
each of its due times is done or covered, or a parent lacks work and the job has a problem with a message. The law reads no status or reason of a run."""
import collections
import contextlib
import random

from support.world import START, Node

from support.harness import instant
from support.laws.inbox import Inbox

BEAT_S, BEATS = 60, 7
SOURCES = {"load": (1, 0), "first": (2, 4)}  # due each so many minutes, at this second
OWN_SECONDS = (0, 2, 6)
COMMAND = """cd {folder}; test ! -e slow-$CHRONOS_JOB_NAME || sleep 9; result=done; test ! -e bad-$CHRONOS_JOB_NAME || result=failed
echo $CHRONOS_JOB_NAME $CHRONOS_SCHEDULED_TIME $result >>journal; test $result = done"""
Line = collections.namedtuple("Line", "job due result")


class BothStory(contextlib.ExitStack):
    def __init__(self, seed):
        super().__init__()
        self.numbers, self.diary = random.Random(seed), []
        self.parents = self.numbers.choice((["load"], ["step"], ["load", "step"], ["first", "load"]))
        self.times = (self.numbers.choice((1, 1, 2)), self.numbers.choice(OWN_SECONDS))
        self.counts = self.numbers.random() < 0.5
        self.pauses = {}

    def start(self):
        self.inbox = self.enter_context(Inbox())
        self.node = self.enter_context(Node(now=START + 30))
        self.folder = self.node.work
        (self.folder / "journal").touch()
        self.node.put("/api/v1/notifiers/chat", self.inbox.notifier("chat"))
        common = {"command": COMMAND.format(folder=self.folder), "retry_policy": {"max_attempts": 1}}
        for job, (minutes, second) in SOURCES.items():
            self.node.create(name=job, schedule=f"{second} */{minutes} * * * *", **common)
        self.node.create(name="step", depends_on=["first"], **common)
        self.node.create(name="bill", schedule="{1} */{0} * * * *".format(*self.times), depends_on=self.parents, start_when="both",
                         every_run_counts=self.counts, **common)

    def journal(self):
        rows = map(str.split, (self.folder / "journal").read_text().splitlines())
        return [Line(job, instant(due), result) for job, due, result in rows]

    def problems(self, job):
        return self.node.get(f"/api/v1/problems?job={job}").json["problems"]

    def describe(self):
        runs = [f"run of bill: {run['scheduled_time'][14:19]} {run['status']} {run['reason']} {run.get('waiting_for')}" for run in self.node.executions("bill")]
        return "\n".join([f"bill at {self.times} after {self.parents}, counts: {self.counts}", *self.diary,
                          *(f"{line.job} {line.due - START:.0f} {line.result}" for line in self.journal()), *reversed(runs)])

    # --- operations ---

    def toggle(self, name):
        file = self.folder / name
        file.unlink() if file.exists() else file.touch()
        return file.exists()

    def breaks(self, job):
        return self.toggle(f"bad-{job}")

    def slows(self, job):
        return self.toggle(f"slow-{job}")

    def retry(self, job):
        (self.folder / f"bad-{job}").unlink(missing_ok=True)
        return [self.node.post(f"/api/v1/problems/{one['id']}/retry", {"force": True}).status for one in self.problems(job)[:1]]

    def trigger(self, job):
        self.node.trigger("first" if job == "step" else job)

    def pause(self, job):
        if job in self.pauses:
            return self.node.delete(f"/api/v1/pauses/{self.pauses.pop(job)}").status
        self.pauses[job] = self.node.post("/api/v1/pauses", {"jobs": [job]}).json["id"]
        return "begins"

    def switch(self, job):
        return self.node.patch(f"/api/v1/jobs/{job}", {"enabled": not self.node.get(f"/api/v1/jobs/{job}").json["enabled"]}).json["enabled"]

    def restart(self, _):
        self.node.stop()
        self.node.start()

    # --- the law ---

    def due_times(self, minutes, second, until):
        return [at for at in range(int(START) + BEAT_S + second, int(until) + 1, BEAT_S) if (at - second) // BEAT_S % minutes == 0]

    def lacking(self, due, lines):
        """The parents that have not done their latest due time up to this one, nor a later one."""
        for parent in self.parents:
            latest = max(self.due_times(*SOURCES["first" if parent == "step" else parent], due), default=0)
            if not any(line.job == parent and line.result == "done" and line.due >= latest for line in lines):
                yield parent, latest

    def violations(self):
        lines = self.journal()
        done = [line.due for line in lines if line.job == "bill"]
        for index, line in enumerate(lines):
            if line.job == "bill" and any(self.lacking(line.due, lines[:index])):
                yield f"bill has run for {line.due - START} before its parents"
        if len(set(done)) < len(done):
            yield "bill has done a due time twice"

        owed = [due for due in self.due_times(*self.times, self.node.clock.now()) if due not in done and (self.counts or due > max(done, default=0))]
        lacks = [list(self.lacking(due, lines)) for due in owed]
        if not all(lacks):
            yield f"bill has not run, although its parents have: {[due - START for due in owed]}"

        has_problem = any(one["kind"] == "held" for one in self.problems("bill"))
        has_lost_time = any(latest != 0 for lack in lacks for _, latest in lack)
        if has_lost_time and not has_problem and not self.waits_in_pause():
            yield "bill waits for a due time that is over, and has no problem"
        if has_problem and not owed:
            yield "bill has a problem, but lacks nothing"
        if has_problem and not any(one.job == "bill" for one in self.inbox.accepted):
            yield "the problem of bill has no message"

    def waits_in_pause(self):
        """A run that a pause holds has not ended. It starts when the pause does."""
        return any(run["completed_at"] is None for job in self.pauses for run in self.node.executions(job))

    def play(self):
        self.start()
        operations = (self.breaks,) * 3 + (self.slows, self.retry, self.retry, self.trigger, self.pause, self.switch, self.restart)
        for _ in range(BEATS):
            for _ in range(self.numbers.randrange(3)):
                operation, job = self.numbers.choice(operations), self.numbers.choice(("load", "first", "step"))
                self.diary.append(f"{self.node.clock.now() - START:.1f} {operation.__name__} {job}")
                self.diary[-1] += f" {operation(job)}"
                self.node.clock.step(1)
            self.node.clock.step(BEAT_S - (self.node.clock.now() - 30) % BEAT_S)
            found = list(self.violations())
            assert not found, "\n".join(found)
