"""The law of `max_silence`. A job is silent if it has done no work for that long outside of pauses, and since that work a due time has passed
without work: its run has ended, it was missed, or the run has itself lasted that long. Only work ends a silence.

The law knows the due times from the job's definition, and the work from a file that the commands write."""
import contextlib
import math
import random
from dataclasses import dataclass

from support.world import START, Fleet, Node, listens

from support.harness import instant, rfc3339
from support.work_law.journal import Span

MINUTE_S, LOOK_S, MINUTES = 60, 10, 30
MAX_SILENCE_S = 3 * MINUTE_S
MARGIN_S = 25  # the test reads the file only at each look, and the leader needs a moment
REPORTS_ARRIVE_S = 11 * MINUTE_S  # the time that the agents of an autonomous job get after an outage
ALL_HOSTS = {"hosts": ["web-*"], "all": True}
SETS = {"params": {"who": "a"}, "each": [{"who": "idle"}, {"who": "a"}], "max_concurrent": 10}
SHAPES = {  # the fields of the job, and whether it is a step
    "a node": ({}, False),
    "all nodes": ({"placement": "all"}, False),
    "one host": ({"placement": {"hosts": ["web-1"]}}, False),
    "all hosts": ({"placement": ALL_HOSTS}, False),
    "autonomous": ({"placement": ALL_HOSTS, "autonomous": True}, False),
    "sets": (SETS, False),
    "overlapping runs": ({"concurrency": "allow"}, False),
    "a step": ({}, True),
    "items": (SETS, True),
}
PLANS = {"works": (0, 0), "has nothing to do": (0, 3), "fails": (0, 1), "works slowly": (100, 0), "hangs": (280, 3)}  # seconds, exit code
SCRIPT = """
read -r seconds code <"plan-$job"
[ "${CHRONOS_PARAM_WHO:-}" != idle ] || { seconds=0; code=3; }
say() { echo "$1 $job $CHRONOS_SCHEDULED_TIME $CHRONOS_EXECUTION_ID/$CHRONOS_NODE_ID" >>journal; }
say start
[ "$seconds" = 0 ] || sleep "$seconds"
say "$code"
exit "$code"
"""


@dataclass
class Running:
    due: float
    since: float


class Story(contextlib.ExitStack):
    """The job is due each minute, apart from breaks. The schedule or a calendar makes them."""

    def __init__(self, seed):
        super().__init__()
        self.numbers, self.shape = random.Random(seed), list(SHAPES)[seed % len(SHAPES)]
        self.fields, self.is_step = SHAPES[self.shape]
        self.names = ["first", "job"] if self.is_step else ["job"]
        self.breaks = {START + minute * MINUTE_S for begin in self.numbers.sample(range(2, MINUTES - 6), 3) for minute in range(begin, begin + 5)}
        self.running, self.pauses, self.diary = {}, [], []
        self.pause, self.may_be_silent, self.lenient_until, self.silences = None, False, 0, set()

    @property
    def now(self):
        return self.node.clock.now()

    def api(self, method, path, body=None):
        answer = self.node.request(method, "/api/v1" + path, body)
        assert answer.status < 300, f"{method} {path}: {answer}"
        return answer.json if answer.body else {}

    def note(self, text):
        self.diary.append(f"{rfc3339(self.now)[11:19]} {text}")

    def draw_breaks(self):
        """Returns the fields of the first job and of the silent one."""
        way = self.numbers.choice(["the schedule", "a calendar"] + ["a calendar of the step"] * self.is_step)
        self.note(f"{way} leaves out {[rfc3339(time)[11:16] for time in sorted(self.breaks)]}")
        if way == "the schedule":
            minutes = set(range(60)) - {int(time // MINUTE_S % 60) for time in self.breaks}
            return {"schedule": ",".join(map(str, sorted(minutes))) + " * * * *"}, {}
        self.api("PUT", "/calendars/breaks", {"periods": [{"from": rfc3339(time), "to": rfc3339(time + 1)} for time in sorted(self.breaks)]})
        each_minute, exclude = {"schedule": "* * * * *"}, {"exclude": ["breaks"]}
        return (each_minute | exclude, {}) if way == "a calendar" else (each_minute, exclude)

    def start(self):
        self.node = self.enter_context(Node(listens(), now=START + 1))
        if isinstance(self.fields.get("placement"), dict):
            self.enter_context(Fleet(self.node)).add("web-1", "web-2")
        (self.node.work / "script").write_text(SCRIPT)
        self.journal = self.enter_context(open(self.node.work / "journal", "a+"))
        first, own = self.draw_breaks()
        if self.is_step:
            self.create("first", first)
        self.create("job", {**({"depends_on": ["first"]} if self.is_step else first), **own, **self.fields, "max_silence": f"{MAX_SILENCE_S}s"})
        self.worked_at = self.now
        self.node.clock.step(START + LOOK_S / 2 - self.now)

    def create(self, name, fields):
        self.plan(name, "works")
        self.node.create(name=name, command=f"cd {self.node.work}; job={name}; . ./script", skip_exit_codes=[3], **fields)

    # --- what happens ---

    def plan(self, name, what):
        (self.node.work / f"plan-{name}").write_text("{} {}\n".format(*PLANS[what]))
        self.note(f"{name} {what}")

    def toggle_pause(self):
        if self.pause:
            self.api("DELETE", f"/pauses/{self.pause}")
            self.pause, self.pauses[-1].end = None, self.now
        else:
            self.pause = self.api("POST", "/pauses", {"jobs": self.names})["id"]
            self.pauses.append(Span(self.now))
        self.note("paused" if self.pause else "resumed")

    def outage(self):
        self.note("the node stops")
        self.node.stop()
        end = self.now + self.numbers.choice((1, 4)) * MINUTE_S
        while self.now < end - 1:
            self.node.clock.step(LOOK_S)
            self.read_journal()
        self.node.start()
        self.lenient_until = self.now + (REPORTS_ARRIVE_S if self.shape == "autonomous" else MINUTE_S)
        self.node.clock.step(end + 2 * LOOK_S - self.now)

    def disturb(self):
        chance = self.numbers.random()
        if chance < (0.4 if self.pause else 0.06) and not self.running:
            self.toggle_pause()
        elif chance > 0.96 and not self.running and not self.pause:
            self.outage()
        elif 0.9 < chance <= 0.96:
            self.api("PATCH", f"/jobs/{self.numbers.choice(self.names)}", {"description": str(chance)})
            self.note("an edit")
        elif 0.86 < chance <= 0.9 and not self.pause:
            self.api("POST", f"/jobs/{self.names[0]}/trigger")
            self.note("a trigger")
        if self.numbers.random() < 0.4:
            self.plan(self.numbers.choice(self.names), self.numbers.choices(list(PLANS), (4, 4, 1, 2, 1))[0])

    def read_journal(self):
        for word, job, due, run in map(str.split, self.journal.readlines()):
            if word == "start":
                self.running[run] = Running(instant(due), self.now)
                continue
            del self.running[run]
            if (job, word) == ("job", "0"):
                self.note(f"work for {due[11:19]}")
                self.worked_at, self.may_be_silent = self.now, False

    # --- the law ---

    def is_silent(self, margin):
        """With a positive margin, whether it must be; with a negative one, whether it may be."""
        paused_s = sum(max(0, min(span.end, self.now) - max(span.begin, self.worked_at)) for span in self.pauses)
        if self.now - self.worked_at - paused_s < MAX_SILENCE_S + margin or (self.pause and margin > 0):
            return False
        first = math.ceil((self.worked_at + max(margin, -LOOK_S)) / MINUTE_S) * MINUTE_S
        times = range(first, math.floor(self.now - max(margin, 0)) + 1, MINUTE_S)
        due = [time for time in times if time not in self.breaks and not any(span.has(time) for span in self.pauses)]
        oldest = min(self.running.values(), key=lambda run: run.due, default=Running(math.inf, self.now))
        has_lasted = self.now - (oldest.since if margin > 0 else oldest.due) >= MAX_SILENCE_S + margin
        return any(time < oldest.due for time in due) or (has_lasted and (bool(due) or margin < 0))

    def read_problem(self):
        return next((one for one in self.api("GET", "/problems?job=job")["problems"] if one["kind"] == "silent"), None)

    def check(self):
        self.read_journal()
        self.may_be_silent |= self.is_silent(-MARGIN_S)
        problem = self.read_problem()
        if problem:
            self.silences.add(problem["id"])
            assert self.may_be_silent or self.now < self.worked_at + LOOK_S, "a silence is reported too early, or outlasts work"
        else:
            assert self.now < self.lenient_until or not self.is_silent(MARGIN_S), "a silence is not reported"

    def play(self):
        self.start()
        while self.now < START + MINUTES * MINUTE_S:
            self.node.clock.step(LOOK_S)
            self.check()
            if round(self.now % MINUTE_S) == 25:
                self.disturb()

    def describe(self):
        runs = [f"run of {name} for {run['scheduled_time'][11:19]}: {run['trigger']} {run['status']} {run['reason'] or ''}"
                for name in self.names for run in reversed(self.node.executions(name))]
        return "\n".join([*self.diary, f"{rfc3339(self.now)[11:19]} now", *runs])
