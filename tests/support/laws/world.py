"""What the user of the cluster knows: the jobs as written, what was done to them, and the runs seen after each step."""
import copy
import json
import math
import subprocess
from dataclasses import dataclass, field

from support.agents import LISTENS, Agent, token
from support.harness import ENDED, Node, instant, rfc3339, wait_for
from support.members import free_port

from support.laws import detached, hours
from support.laws.clock import HOUR_S, MINUTE_S, MONDAY, TUESDAY
from support.laws.commands import HOSTS, SHELL_OPTIONS
from support.laws.hosts import LABELS, Host
from support.laws.stage import MARKERS, Stage, await_feature_level

DUE_MINUTES = (0, 10, 30)  # all schedules keep to these minutes of each hour
SCHEDULES = {"0 * * * *": (0,), "10 * * * *": (10,), "0,30 * * * *": (0, 30)}
# A calendar excludes these days, so each due time of the story's Monday has moved there. The values are `on_excluded` and the original day.
MOVED = {"0 * * * SUN": ("next", -1), "0 * * * TUE": ("previous", 1)}
BUSINESS_DAY = "0 * 1B * *"  # the same Monday
MOVED[BUSINESS_DAY] = (None, 0)
NEIGHBOURS = "sundays-and-tuesdays"
ONCE = f"@at {rfc3339(MONDAY + HOUR_S)}"
LAST_NODE = {"node": "last"}  # the document has its name
AFTER_S = 9 * MINUTE_S  # so a job with this schedule catches up at each of these minutes
AFTER = f"@after {AFTER_S}s"
CALENDARS = {"always": range(60), "of-ops": range(60), "half-past": range(30, 35)}  # minutes of each hour
PING_REPETITION_S = 10
REBOOT_AFTER_S = 3  # time for a rollout to go on by mistake


class Violation(AssertionError):
    def __init__(self, law, text):
        super().__init__(f"law {law}: {text}")
        self.law = law


def minute_of(time):
    return int(time % HOUR_S // MINUTE_S)


def key_of(name):
    """A job with the key a has the names a, a-2, a-3."""
    return name.partition("-")[0]


@dataclass
class Job:
    key: str
    name: str
    fields: dict  # depends_on and env have keys
    id: str = None
    is_disabled: bool = False  # by a person
    is_paused: bool = False
    warnings: str = ""
    first_home: str = None  # the node on whose machine it was created
    changed_step: int = 0  # of the newest edit or enable
    earlier: list = field(default_factory=list)  # (version, name, fields) before each edit
    shown: dict = None  # the server's document when all was last quiet

    @property
    def parents(self):
        """Maps keys to the value of `on`."""
        return self.fields.get("depends_on") or {}

    @property
    def is_on_all(self):
        """Whether each node, or each host, runs it."""
        placement = self.fields.get("placement")
        return placement == "all" or (isinstance(placement, dict) and placement.get("all", False))

    @property
    def is_join(self):
        return len(self.parents) > 1 and self.fields.get("depends_match", "all") == "all"

    @property
    def is_active(self):
        return self.shown["enabled"] and not self.is_disabled and not self.is_paused

    @property
    def has_no_due_time(self):
        """Whether it has `only`, and its calendars leave out each minute of its schedule."""
        schedule = self.fields.get("schedule")
        minutes = (0,) if schedule in (ONCE, *MOVED) else SCHEDULES.get(schedule, ())
        times = [MONDAY + minute * MINUTE_S for minute in minutes]
        return "only" in self.fields and bool(times) and all(self.allowed_from(time) != time for time in times)

    def is_scheduled_at(self, time):
        schedule = self.fields.get("schedule")
        if schedule in MOVED:
            return MONDAY <= time < TUESDAY and time % HOUR_S == 0 and not self.left_out_by(time) & {"exclude", "only"}
        return time == instant(ONCE[4:]) if schedule == ONCE else time % MINUTE_S == 0 and minute_of(time) in SCHEDULES.get(schedule, ())

    def left_out_by(self, time):
        """The fields that forbid a run for this time."""
        def covers(name):
            return any(not MONDAY <= time < TUESDAY if calendar == NEIGHBOURS else minute_of(time) in CALENDARS[calendar] for calendar in self.fields.get(name, ()))
        forbids = {"exclude": covers, "only": lambda name: not covers(name),
                   "start_at": lambda name: time < instant(self.fields[name]), "end_at": lambda name: time >= instant(self.fields[name])}
        return {name for name, test in forbids.items() if name in self.fields and test(name)}

    def allowed_from(self, time):
        """The first moment from this one on at which its calendars allow a start. Only half-past has hours; whole days hold nothing."""
        def allows(moment):
            return "half-past" not in self.fields.get("exclude" if minute_of(moment) in CALENDARS["half-past"] else "only", ())
        minutes = ((time // MINUTE_S + count) * MINUTE_S for count in range(1, 61))
        return next(filter(allows, (time, *minutes)), math.inf)


@dataclass
class Tick:
    """A time at which jobs can be due."""
    time: float
    step: int
    jobs: dict  # as they were then
    was_outage: bool


class World(Stage):
    own_jobs = (*MARKERS, detached.NAME)
    can_reboot = False  # real agents have the boot id of this machine

    def __init__(self):
        super().__init__()
        self.jobs, self.before = {}, {}  # by key: now, and when this step began
        self.notifiers, self.down = {}, set()
        self.machines = {}  # host names, by the name of the node
        self.pauses = {}  # id by key
        self.runs = {}  # by id, of the jobs that exist; each has the further members key, time, step and host_runs
        self.replays = {}  # id of a replay: (the run that it repeats, its job then)
        self.replays_of_failed_hosts = set()
        self.hosts, self.hosts_before, self.agents = {name: Host(name) for name in HOSTS}, {}, {}
        self.given_up = set()  # ids of the runs that no longer wait for an absent host
        self.held = set()  # ids of the runs that have waited in excluded hours
        self.absent = set()  # hosts whose agents are stopped
        self.reboots = []  # (host, the `start` of the newest attempt of any job then)
        self.holds_rollouts = False  # the test has paused some
        self.ticks = []
        self.step = 0
        self.disturbed_steps = set()  # those that did something while a run was going
        self.drained_steps = set()  # those that drained the nodes for a moment
        self.calm_hour = None  # the ticks of the second undisturbed hour, if this step had one
        self.pipeline = None  # only in the sequences about one
        self.attempts_before = 0  # how many had started when this step began
        self.consent = None  # a ConsentList; real nodes have none, because it needs a root guardian
        self.agreements = {}  # by the id of a job: how many attempts had started at its newest allow-sandbox
        self.companion = None
        self.memory = {}  # for laws that compare with an earlier step
        self.inbox.refuses = lambda notice: notice.notifier in self.down
        self.spare = self.new_spare()  # an empty cluster for imports
        self.cleanup.callback(self.spare.close)
        for node in self.cluster.nodes:
            node.config += f'agents: {{address: "{node.host}:{free_port(node.host)}"}}\n'

    def new_spare(self):
        return Node(LISTENS + "executors:\n" + self.more_executors(), environment=dict(self.environment), clock=self.clock)

    def new_agent(self, name, node):
        return Agent(name, clock=node.clock)

    def more_executors(self):
        return detached.config(self.folder)

    def start(self):
        self.spare.environment["CHRONOS_CLUSTER_NODE_ID"] = self.cluster.nodes[-1].name  # otherwise it would report pinned jobs as held
        self.spare.start()
        self.name_machines()
        super().start()
        await_feature_level(self.spare)
        if self.machines:
            wait_for(lambda: {node["id"]: node["hostname"] for node in self.get("/cluster/nodes")["nodes"]} == self.machines, "the host names")
        for calendar in self.calendars():
            self.api("PUT", f"/calendars/{calendar.pop('name')}", calendar)
        wait_for(lambda: self.get("/host-key")["digest"] and len(self.get("/host-key")["addresses"]) == len(self.cluster.nodes), "the nodes to listen")
        for name in HOSTS:
            self.agents[name] = self.cleanup.enter_context(self.new_agent(name, self.node).join(token(self.node, **LABELS)))
        wait_for(lambda: self.get("/host-key", self.spare)["digest"], "the spare node to listen")
        self.cleanup.enter_context(self.new_agent(HOSTS[0], self.spare).join(token(self.spare, **LABELS)))  # without a host, it would report the jobs as held
        self.begin_companion()
        return self

    def name_machines(self):
        """Only root can give each node a host name of its own."""
        def on_machine(name, line):
            return ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', name, *line]
        if len(self.cluster.nodes) == 1 or subprocess.run(on_machine("box", ["true"]), capture_output=True).returncode != 0:
            return
        for node in self.cluster.nodes:
            self.machines[node.name] = name = f"box-of-{node.name}"
            node.command = lambda command=node.command, name=name: on_machine(name, command())

    def begin_companion(self):
        self.companion = detached.Companion(self)

    def finish_companion(self):
        if problems := self.companion.finish():
            raise Violation(10, "\n".join(problems))

    # --- documents ---

    @staticmethod
    def calendars():
        def period(hour, minutes):
            return {"from": f"{hour:02}:{minutes.start:02}", "to": f"{hour:02}:{minutes.stop:02}"}
        return [{"name": "always", "days": ["2034-01-01/2035-12-31"]}, {"name": "of-ops", "days": ["07-01/06-30"], "tags": {"team": "ops"}},
                {"name": "half-past", "weekly": [period(hour, CALENDARS["half-past"]) for hour in range(24)]},
                {"name": NEIGHBOURS, "weekly": [{"days": "SUN,TUE", "from": "00:00", "to": "24:00"}]}]

    def document(self, job):
        """The job as its user writes it. It drops the parents, outputs, notifiers, reboots and options that it can't have."""
        fields = {**job.fields, "depends_on": {key: on for key, on in job.parents.items() if key in self.jobs and key < job.key},
                  "notify": [name for name in job.fields.get("notify") or () if name in self.notifiers]}
        above = {key for parent in fields["depends_on"] for key in {parent} | self.above(self.jobs[parent])}
        fields["env"] = [key for key in fields.get("env", ()) if key in above and "outputs" in self.jobs[key].fields]
        fields["rollout"] = {name: value for name, value in (fields.get("rollout") or {}).items() if name != "reboots" or self.can_reboot}
        if "ping" in job.fields:
            fields |= dict.fromkeys(SHELL_OPTIONS)
        if any(map(fields.get, ("depends_on", "ping", "autonomous"))):
            fields["one_round_at_a_time"] = None
        fields["exclude"] = [name for name in fields.get("exclude") or () if name != NEIGHBOURS]
        # Each day of the other calendars is like the next one, so they may move no due time.
        has_moves = fields.get("schedule") in ("0 * * * *", ONCE) and any(map(fields.get, ("exclude", "only")))
        has_moves = has_moves and not fields.get("every_run_counts")  # the end of a calendar merges times, so the job would be refused
        fields["on_excluded"] = has_moves and (None, "next", "previous")[ord(job.key[0]) % 3]
        has_choice = fields["depends_on"] and fields.get("schedule", "@manually") != "@manually" and "ping" not in fields
        fields["start_when"] = has_choice and "either"  # work_law/both.py has "both"
        if fields.get("schedule") in MOVED:
            fields |= {"on_excluded": MOVED[fields["schedule"]][0], "exclude": [*fields["exclude"], NEIGHBOURS]}
        job.fields = fields = {name: value for name, value in fields.items() if value or (name, value) == ("strict", False)}
        document = {"name": job.name, **fields}
        if self.pipeline:  # Law 9 expects that a restart changes no result.
            document["on_node_loss"] = "retry"
        if fields.get("placement") == LAST_NODE:
            document["placement"] = {"node": self.cluster.nodes[-1].name}
        if job.parents:
            document["depends_on"] = [{"job": self.jobs[key].name, "on": on} for key, on in job.parents.items()]
            document.setdefault("every_run_counts", False)  # or it would depend on the order of the edits
        else:
            document.setdefault("schedule", "@manually")
        if "env" in fields:
            document["env"] = {"INPUTS": ",".join(f"${{output:{self.jobs[key].name}.made}}" for key in fields["env"])}
        if "env_file" in fields:
            document["env_file"] = str(self.commands.folder / "job.env")
        if "ping" not in fields:
            document["command"] = self.commands.command(job.key)
        if job.is_disabled:
            document["enabled"] = False
        return document

    def write_file(self):
        """The user's file for `job apply`, with dependent jobs before their parents."""
        path = self.folder / "jobs.json"
        path.write_text(json.dumps({"jobs": [self.document(self.jobs[key]) for key in sorted(self.jobs, reverse=True)], "calendars": self.calendars(),
                                    "notifiers": [{"name": name, **fields} for name, fields in self.notifiers.items()]}, indent=1))
        return path

    # --- steps ---

    def begin_step(self):
        self.step += 1
        self.before, self.calm_hour = copy.deepcopy(self.jobs), None
        self.hosts_before, self.attempts_before = copy.deepcopy(self.hosts), len(self.commands.attempts())
        if self.pipeline:
            self.pipeline.passes = []
        self.node = self.cluster.nodes[self.step % len(self.cluster.nodes)]
        self.await_clock(self.node)

    def next_due_time(self):
        hour = self.clock.now() // HOUR_S * HOUR_S
        return min(time for minute in DUE_MINUTES for base in (hour, hour + HOUR_S) if (time := base + minute * MINUTE_S) > self.clock.now())

    def note_tick(self, time, was_outage=False):
        self.ticks.append(Tick(time, self.step, copy.deepcopy(self.jobs), was_outage))

    def has_step_of_other_round(self, job, run):
        """Whether another round has an open run below this job, or awaits the approval to repeat this job."""
        steps = [step for other in self.jobs.values() if job.key in self.above(other) for step in self.runs_of(other.id)]
        steps += [step for step in self.runs_of(job.id) if (step["trigger"], step["reason"]) == ("replay", "approval")]
        return any(step["status"] not in ENDED and step["round"] != run["round"] for step in steps)

    def is_own_step(self, job, step):
        return job.key in self.above(step) and step.fields.get("tags", {}).get("team") in (None, job.fields.get("tags", {}).get("team"))

    def covers_rounds(self, job):
        """Whether the job's `concurrency` also keeps its rounds apart."""
        if job.parents or job.fields.get("concurrency") == "allow" or job.fields.keys() & {"ping", "autonomous", "approval"}:
            return False
        return not any("approval" in step.fields and self.is_own_step(job, step) for step in self.jobs.values())

    def may_wait(self, run):
        job = self.jobs.get(key_of(run["job_name"]))
        if run["reason"] == "approval":
            return True
        if run["reason"] == "ping":
            return self.send_ping(job, run)
        if run["reason"] == "excluded_hours" and not run.get("hosts", {}).get("running"):
            return hours.is_rightly_held(job, run, self.clock.now())
        if run["status"] == "pending" and run["reason"] in ("paused", "waiting") and job.is_paused:
            return True
        waits_for_rounds = "one_round_at_a_time" in job.fields or self.covers_rounds(job)
        if run["status"] == "pending" and waits_for_rounds and self.has_step_of_other_round(job, run):
            return True
        if run["status"] == "pending" and "hosts" in run and self.commands.waiting() and self.waits_on_each_host(run):
            return True
        if names := [name for name, result in (self.host_runs(run) if "hosts" in run else {}).items() if result["reason"] == "rebooting"]:
            return not any([self.reboot(name) for name in names])
        if (self.absent or self.holds_rollouts) and self.is_held_up(run):
            return True
        if "hosts" in run and any(result["reason"] == "spread" for result in self.host_runs(run).values() if result["status"] == "pending"):
            return False
        return run["reason"] not in ("paused", "no_node") and super().may_wait(run)

    def activity(self):
        busy, runs = super().activity()
        lagging = [copy for copy in self.get("/host-jobs?lagging=true")["copies"] if copy["host"] not in self.absent]
        # A host gives a job back only when its runs there have ended.
        lagging = [copy for copy in lagging if copy["stage"] != "dropping" or not self.get(f"/jobs/{copy['job_name']}/executions?status=running")["executions"]]
        return busy + [f"{copy['job_name']} lags on {copy['host']}" for copy in lagging] + self.due_calls(), runs

    def due_calls(self):
        called = {call.job for call in self.pipeline.calls} & {job.id for job in self.jobs.values()} if self.pipeline else ()
        return [f"{call['key']} is due" for job in called for call in self.get(f"/jobs/{job}/calls?limit=1000")["calls"] if instant(call["at"]) <= self.clock.now()]

    def waits_on_each_host(self, run):
        """For the job's earlier run there."""
        return {result["reason"] for result in self.host_runs(run).values() if result["status"] == "pending"} == {"waiting"}

    def is_held_up(self, run):
        """By an absent host or a paused rollout, or by a run that waits for one of these."""
        if "hosts" not in run or run["status"] == "pending":
            return run["reason"] in ("waiting", "lock", "host_absent", "not_reported")
        reasons = {result["reason"] for result in self.host_runs(run).values() if result["status"] == "pending"}
        if run["hosts"]["running"] or not reasons:
            return False
        if "host_absent" in reasons and self.jobs[key_of(run["job_name"])].fields.get("rollout", {}).get("wait_for_absent") == "0s":
            return False
        return run["hosts"]["paused"] or reasons <= {"host_absent", "waiting", "rollout", "not_reported"}

    def host_runs(self, run):
        """By the name of the host."""
        return {result["host"]: result for result in self.get(f"/runs/{run['id']}/hosts")["hosts"]}

    def stop_agent(self, name):
        self.absent.add(name)
        assert self.agents[name].stop() == 0, self.agents[name].log()

    def start_agent(self, name):
        self.agents[name].start()
        self.absent.remove(name)

    def reboot(self, name):
        """False: not yet. It would cut a command that waits at a gate, or start an agent that is to be absent."""
        attempts = self.commands.attempts()
        if name in self.absent or any(one.node == name and one.execution in self.commands.waiting() and not one.result for one in attempts):
            return False
        self.clock.step(REBOOT_AFTER_S)
        self.reboots.append((name, self.commands.attempts()[-1].start))
        assert self.agents[name].stop() == 0
        self.agents[name].boot()
        return True

    def send_ping(self, job, run):
        """Does the work of a job that runs elsewhere, once."""
        if all(attempt.execution != run["id"] for attempt in self.commands.attempts(job.key)):
            fails = self.commands.faults.get(job.key) == "always"
            self.commands.record(job.key, run, "failed" if fails else "success")
            self.clock.move_to(self.clock.now() + PING_REPETITION_S + 1)
            url = self.get(f"/jobs/{job.id}")["ping_url"]
            answer = self.node.post(url[url.index("/ping/"):] + ("/fail" if fails else ""), f"{job.key} says {'failed' if fails else 'success'}\n", headers={"Content-Type": "text/plain"})
            assert answer.status == 200, answer
        return False

    def settle(self):
        """Waits for quiet, and reads jobs and runs. Lets excluded hours pass that hold a run and end before the next due time."""
        try:
            self.quiet()
        except AssertionError as error:
            raise Violation(4, str(error)) from None
        shown, known, self.runs = {document["id"]: document for document in self.documents()}, self.runs, {}
        for job in self.jobs.values():
            job.shown = shown[job.id]
            for run in self.runs_of(job.id):
                step = known[run["id"]]["step"] if run["id"] in known else self.step
                self.runs[run["id"]] = {**run, "key": job.key, "time": instant(run["scheduled_time"]), "step": step,
                                        "host_runs": self.final_host_runs(run, known.get(run["id"], {}))}
        if hours.let_pass(self):
            self.settle()

    def final_host_runs(self, run, earlier):
        """Reads them once, because old runs lose their details."""
        return earlier.get("host_runs") or (list(self.host_runs(run).values()) if "hosts" in run and run["status"] in ENDED else [])

    # --- questions of laws ---

    @property
    def is_disturbed(self):
        return self.step in self.disturbed_steps

    def history(self, key):
        """The runs of a job that have ended, the oldest first."""
        return [run for run in self.runs.values() if run["key"] == key and run["status"] in ENDED]

    def fresh(self, key):
        """Those that began and ended in this step."""
        return [run for run in self.history(key) if run["step"] == self.step]

    def unedited(self):
        """The jobs whose fields this step has not changed."""
        return [job for key, job in self.jobs.items() if key in self.before and (self.before[key].id, self.before[key].fields) == (job.id, job.fields)]

    def parents_of(self, run):
        return [self.runs[parent] for parent in run.get("parents", ()) if parent in self.runs]

    def parent_round(self, run):
        """None: the run is of no item."""
        return self.get(f"/rounds/{run['round']}").get("item", {}).get("parent")

    def causes(self, run):
        """The run, and all runs above it."""
        return [run] + [cause for parent in self.parents_of(run) for cause in self.causes(parent)]

    def above(self, job):
        """The keys of all jobs above this one."""
        return {key for parent in job.parents for key in {parent} | self.above(self.jobs[parent])}

    def describe(self):
        """The state, for a person who reads of a failure."""
        lines = [f"{job.name}: {json.dumps(job.fields)} {json.dumps({name: (job.shown or {}).get(name) for name in ('health', 'disabled_reason')})}"
                 for job in self.jobs.values()]
        lines += map(str, self.hosts.values())
        lines += [f"step {run['step']} {run['id'][-6:]} {run['key']} {run['scheduled_time'][11:23]} {run['trigger']} {run['status']} {run['reason'] or ''} "
                  f"{run['node_id'] or ''} round {run.get('round', '')[-6:]} parents {[parent[-6:] for parent in run.get('parents', ())]}"
                  + "".join(f" {result['host']} {result['status']} ({result['reason']})" for result in run["host_runs"])
                  for run in sorted(self.runs.values(), key=lambda run: run["id"])[-40:]]
        return "\n".join(lines + [f"{name} got {self.inbox.events(name)}" for name in self.notifiers])
