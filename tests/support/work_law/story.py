"""One seed: a job or two with random features, and random operations between their due times. The law is checked before each due time."""
import contextlib
import math
import random

from support.world import START, Agent, Node, listens

from support.agents import token
from support.harness import instant, rfc3339, wait_for
from support.laws.inbox import Inbox
from support.work_law import after, calls, law, quiet, trials
from support.work_law.journal import Journal, Span
from support.work_law.ledger import Job, Ledger, Work

BEAT_S = 20  # between two due times
OPERATE_AT_S, CHECK_AT_S, PATIENCE_S = 4, 16, 3  # after a due time
HOSTS = ("web-1", "web-2")  # only the second one is drained or leaves
EACH_HOST = {"hosts": ["web-*"], "tags": {"role": "web"}, "all": True}
PLACEMENTS = {"a node": None, "all nodes": "all", "one host": {"hosts": [HOSTS[1]]}, "any host": {"hosts": ["web-*"]}, "all hosts": EACH_HOST}
KINDS = (*PLACEMENTS, "autonomous", "a call", "a step")
REGION = {"region": {"default": "eu"}}
FEATURES = {  # name: (chance, values)
    "params": (0.6, [REGION, {**REGION, "version": {"default": "1", "distinct": False}}]),
    "every_run_counts": (0.25, [True]),
    "concurrency": (0.6, ["forbid", "allow", "replace", "replace", "queue", "queue_all"]),
    "retry_policy": (0.25, [{"max_attempts": 2, "initial_interval": "1s"}]),
    "missed_run_policy": (0.5, ["ignore", "execute_all"]),
    "catchup_window": (0.1, ["10s"]),
    "timeout": (0.1, ["10s"]),
    "on_node_loss": (0.2, ["fail", "retry"]),
}
ROLLOUTS = ({"at_once": 1}, {"first": 1}, {"at_once": 1, "stop_after": 1}, {"wait_for_absent": "0s"})
SETS = ("eu", "us")
SETS_FROM_SEED = 800000  # every other story from here on has `each`, so that the kept seeds below keep their stories
EVENTS = ["failed", "missed", "held", "recovered"]


def draw_fields(numbers, kind):
    fields = {name: numbers.choice(values) for name, (chance, values) in FEATURES.items() if numbers.random() < chance}
    if kind == "autonomous":
        fields.pop("every_run_counts", None)  # it needs the cluster
        return {**fields, "autonomous": True, "placement": EACH_HOST}
    if kind == "a call":
        kind = numbers.choice(("a node", "one host", "any host"))
    if kind != "all hosts" and kind.endswith("host"):
        fields["rollout"] = {"wait_for_absent": "30s"}
    if kind == "all hosts":
        fields["rollout"] = {"wait_for_absent": "30s", **(numbers.choice(ROLLOUTS) if numbers.random() < 0.4 else {})}
    return {**fields, "placement": PLACEMENTS[kind]} if PLACEMENTS[kind] else fields


def draw_jobs(numbers, kind):
    first = Job("first", draw_fields(numbers, numbers.choice(("a node", "a node", *KINDS[:6])) if kind == "a step" else kind))
    if kind == "autonomous" or "autonomous" in first.fields or numbers.random() < (0.3 if kind == "a call" else 0.85):
        first.fields["schedule"] = f"*/{BEAT_S} * * * * *"
    if kind != "a step":
        return [first]
    step = Job("step", draw_fields(numbers, numbers.choice(("a node", *PLACEMENTS))), parent=first)
    step.fields = {name: value for name, value in step.fields.items() if name not in ("params", "missed_run_policy")}
    return [first, step]


def add_sets(numbers, job):
    job.fields.setdefault("params", REGION)
    job.fields.update(each=[{"region": region} for region in SETS], max_concurrent=numbers.choice((1, 10, 10)))


class Story(contextlib.ExitStack):
    def __init__(self, seed):
        super().__init__()
        self.numbers, self.kind = random.Random(seed), KINDS[seed % len(KINDS)]
        self.jobs = {job.key: job for job in draw_jobs(self.numbers, self.kind)}
        self.first = self.jobs["first"]
        self.seed, self.move_numbers = seed, random.Random(f"moves {seed}")
        self.host_numbers = random.Random(f"hosts {seed}")
        self.call_numbers = random.Random(f"calls {seed}")
        self.jobs.update({job.key: job for job in calls.draw_step(self.call_numbers, self.first)} if self.kind == "a call" else {})
        if seed >= SETS_FROM_SEED and seed // len(KINDS) % 2 == 0 and "autonomous" not in self.first.fields:
            add_sets(self.numbers, self.first)
        after.draw(self)
        self.keeps_names = False  # a step refers to its parent by name
        self.settings = ""  # of the node
        self.repeated_calls = {}  # their first times, by idempotency key
        self.seen_ends = {}  # by the id of a run of `@after`: when the story first saw that it had ended
        self.announced = None  # the next run of `@after`
        self.agents, self.pauses, self.problems, self.runs, self.in_progress, self.diary = {}, {}, [], [], set(), []

    def start(self):
        has_hosts = any(isinstance(job.fields.get("placement"), dict) for job in self.jobs.values())
        self.inbox = self.enter_context(Inbox())
        self.node = self.enter_context(Node((listens() if has_hosts else "") + self.settings or None, now=START + 1))
        self.journal = Journal(self.node.work, self.now)
        self.callback(self.journal.file.close)
        self.ledger = Ledger(self.journal)
        trials.prepare(self)
        if has_hosts:
            wait_for(lambda: self.api("GET", "/host-key")["digest"], "the key of the cluster")
            word = token(self.node, tags=EACH_HOST["tags"])
            self.agents = {name: Agent(name, self.node).join(word).start() for name in HOSTS}
        self.reported = EVENTS + ["blocked"] * self.numbers.randrange(2)
        self.api("PUT", "/notifiers/chat", self.inbox.notifier("chat", on=self.reported, **quiet.draw_threshold(self)))
        for job in self.jobs.values():
            self.journal.plan(job.key, "none", False)
            start = {"depends_on": [job.parent.key], "every_run_counts": False} if job.parent else {"schedule": "@manually"}
            job.name, job.id = job.key, self.api("POST", "/jobs", {"name": job.key, "command": self.journal.command(job.key), **start, **job.fields})["id"]
        self.asked_until = self.now

    # --- requests ---

    def api(self, method, path, body=None, may_refuse=()):
        """The JSON of the answer; None for a status in `may_refuse`."""
        answer = self.node.request(method, "/api/v1" + path, body)
        if answer.status in may_refuse:
            return None
        assert answer.status < 300, f"{method} {path}: {answer}"
        return answer.json if answer.body else {}

    def job_with_id(self, identifier):
        return next(job for job in self.jobs.values() if job.id == identifier)

    def events(self, job):
        """Those of its alert. The note about an interrupted run opens none."""
        return [notice.details for notice in self.inbox.accepted if notice.job.partition("-")[0] == job.key and notice.event != "unusual"]

    def note(self, text):
        self.diary.append((self.now, text))

    # --- time and work ---

    @property
    def now(self):
        return self.node.clock.now()

    def is_now(self, what, whom):
        return any(span.end == math.inf for span in self.ledger.spans.get((what, whom), ()))

    def machines(self, job, time):
        placement = job.fields.get("placement")
        if placement == EACH_HOST:
            return [host for host in HOSTS if not self.ledger.holds("gone", host, time)]
        return [self.node.name if placement == "all" else None]

    def regions(self, values):
        """Of a due time, trigger or backfill with these values."""
        return [values["region"]] if "region" in values else SETS if "each" in self.first.fields else ["eu"]

    def ask(self, job, origin, time, region, key=None, parents=(), only=None):
        begin = time if origin == "schedule" else self.now
        asked = [Work(job, origin, time, region, machine, Span(begin), key, list(parents)) for machine in self.machines(job, begin) if only in (None, machine)]
        for work in asked if job.parent and origin == "trigger" else ():
            earlier = [other for other in self.ledger.work if other.line == work.line and other.origin in ("schedule", "trigger")]
            with_round = [other for other in earlier if other.origin == "trigger" or not self.ledger.holds("disabled", job.parent.key, other.time)]
            work.repairs = tuple({at for other in (*earlier[-1:], *with_round[-1:]) for at in (other.time, *other.repairs)})
        self.ledger.work += asked
        for step in self.jobs.values():
            if step.parent is job and (origin != "call" or "calls" in job.fields):
                self.ask(step, origin, time, region, parents=asked)

    def ask_due(self, time):
        for region in self.regions({}):
            self.ask(self.first, "schedule", time, region)
        self.asked_until = time

    def look(self):
        """Notes the due times that have passed, and what the commands did."""
        self.journal.read(self.now)
        self.trial_journal.read(self.now)
        if after.applies(self):
            return after.follow(self)
        while "schedule" in self.first.fields and (time := (self.asked_until // BEAT_S + 1) * BEAT_S) <= self.now:
            self.ask_due(time)

    def wait(self, seconds):
        end = self.now + seconds
        while self.now < end - 0.001:
            due = (self.now // BEAT_S + 1) * BEAT_S
            self.node.clock.step(min(time for time in (end, due - BEAT_S + 0.5, due - 0.1, due + 0.5) if time > self.now + 0.001) - self.now)
            self.look()

    def wait_until(self, seconds_after_due_time):
        self.wait((seconds_after_due_time - self.now) % BEAT_S)

    # --- the check ---

    def read_problems(self):
        return self.api("GET", "/problems?limit=1000")["problems"]

    def find_work_in_progress(self):
        """The law judges work when no run, call or backfill is open for it. The end of the story shows that none stays open."""
        self.runs = [run for run in self.api("GET", "/executions?status=pending,running&limit=1000")["executions"] if run["trigger"] != "notification"]
        times = [(run["job_id"], instant(run["scheduled_time"])) for run in self.runs]
        origins = {work.origin for work in self.ledger.work}
        queued = {"call": "call" in origins and self.api("GET", f"/jobs/{self.first.id}").get("call_counts", {}).get("waiting"),
                  "backfill": "backfill" in origins and self.api("GET", f"/jobs/{self.first.id}/backfills")["backfills"]}
        self.in_progress = set()
        for work in self.ledger.work:
            ids = {work.job.id, self.first.id}
            awaits_turn = work.open.end == math.inf and not self.ledger.attempts(work)
            if queued.get(work.origin) or any(job in ids and (time == work.time or (awaits_turn and time > work.time)) for job, time in times):
                self.in_progress.add(work)
                work.open.end = math.inf
            else:
                work.open.end = min(work.open.end, self.now)

    def violations(self):
        self.look()
        self.find_work_in_progress()
        self.problems = self.read_problems()
        return list(law.violations(self, self.problems))

    def check(self):
        """The list and the messages may follow a moment after the end of a run."""
        self.wait_until(CHECK_AT_S)
        if self.violations():
            self.wait(PATIENCE_S)
            found = self.violations()
            assert not found, "\n".join(found)

    def describe(self):
        """For a person who reads of a failure."""
        lines = list(self.diary)
        for one in self.journal.attempts:
            lines.append((one.started.end, f"  {one.job} for {rfc3339(one.time)[14:23]} with {one.region} on {one.machine}: {one.result}"))
        for notice in self.inbox.accepted:
            lines.append((instant(notice.details["at"]), f"  message: {notice.job} {notice.event} {(notice.details.get('problem') or '')[-6:]}"))
        runs = [f"run of {job.key} for {run['scheduled_time'][14:23]} with {run.get('params', {}).get('region', 'eu')}: "
                f"{run['trigger']} {run['status']} {run['reason'] or ''} {run['error'] or ''}"
                for job in self.jobs.values() for run in reversed(self.node.executions(job.id))]
        problems = [f"problem {one['id'][-6:]} {one['kind']}: {one['subject']}: {one['cause']}; count {one['count']} since {one['since']}, blocks {one['blocks']}"
                    for one in self.problems]
        return "\n".join([*(f"{job.key}: {job.fields}" for job in self.jobs.values()),
                          *(f"{rfc3339(time)[14:21]} {text}" for time, text in sorted(lines, key=lambda line: line[0])), *runs, *problems])
