# ctest: tier=ci
"""The table of all job fields and placements. In each cell the field has its effect, or saving the job or adding its call refuses or warns.

All jobs of one plot share a world. With CHRONOS_TEST_SCALE=full, each effect is also looked for without its field, where it must be absent."""
import json
import os
import re
import unittest
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from support.world import START, Fleet, Node, listens

from support.harness import ROOT, Receiver, TestCase, instant, rfc3339

PLACES = {
    "node": {},
    "all_nodes": {"placement": "all"},
    "one_host": {"placement": {"hosts": ["one"]}},
    "any_host": {"placement": {"hosts": ["any*"]}},
    "all_hosts": {"placement": {"hosts": ["all"], "all": True}},
    "autonomous": {"placement": {"hosts": ["alone"]}, "autonomous": True},
    "call": {"schedule": "@manually"},
    "step": {"schedule": "@manually"},
}
ONE, ANY, EACH = {"hosts": ["gone"]}, {"hosts": ["gone*"]}, {"hosts": ["gone"], "all": True}  # the plot stops this agent
THREE = {"placement": {"hosts": ["a*"], "all": True}}  # any, all and alone


# --- the kinds of cells ---

@dataclass(frozen=True)
class Effect:
    """With `value` in the field, `look(job)` gives `sees`. Work is due at the seconds `due` of the plot."""
    value: object
    look: Callable
    sees: object
    beside: dict = field(default_factory=dict)  # other fields of the job
    command: str = "true"
    due: tuple = (60,)
    plot: str = "calm"
    by: str | None = None  # "calls", a "trigger" or two triggers with "values" ask for the work, whatever the placement
    has_control: bool = True  # False: no job can lack the field

    def but(self, **changes):
        return replace(self, **{**changes, "beside": {**self.beside, **changes.get("beside", {})}})


@dataclass(frozen=True)
class Told:
    """`how`: "refused", "warned", "call refused" or "call warned". The answer names `field`, by default that of the row."""
    how: str
    value: object
    beside: dict = field(default_factory=dict)
    field: str | None = None


@dataclass(frozen=True)
class Elsewhere:
    """The world cannot show it, and this test does."""
    file: str
    test: str


def row(effect, **others):
    """A word in `others` is the `how` of a Told with the same job. `rest` stands for the placements that are not named."""
    cells = {place: others.get(place, others.get("rest", effect)) for place in PLACES}
    return {place: Told(cell, effect.value, effect.beside) if isinstance(cell, str) else cell for place, cell in cells.items()}


def starts(job):
    return [int(second) for second in job.starts]


def results(job):
    return [run["status"] for run in job.runs()]


def events(job):
    return sorted({event["event"] for event in job.stage.events() if event["job"] == job.name})


def state_of_deadline(job):
    return [run.get("deadline", {}).get("state") for run in job.runs()]


def problems(job):
    return len(job.starts), job.stage.node.get(f"/api/v1/problems?job={job.name}").json["total"]


def may_approve(token):
    return lambda job: [run["can_approve"] for run in job.stage.node.get(f"/api/v1/approvals?job={job.name}", headers=job.stage.tokens[token]).json["approvals"]]


def removes_a_used_parameter(job):
    job.stage.node.create(name=f"{job.name}-child", depends_on=[job.name], command="true", env={"P": "${param:p}"})
    changing = {"changing": [f"{job.name}-child"]} if job.has_field else {}
    return job.stage.node.patch(f"/api/v1/jobs/{job.name}?dry_run=true", {"params": None, **changing}).status


def call_runs_a_step(job):
    node = job.stage.node
    node.create(name=f"{job.name}-child", depends_on=[job.name], command="true")
    node.post(f"/api/v1/jobs/{job.name}/calls", {})
    node.clock.step(0.2)
    return len(node.executions(f"{job.name}-child"))


def deliver(job):
    """An unsigned event: the status, and the key and parameters of its call."""
    answer = job.stage.node.post(job.get().json["hook_url"], {"p": "sent"})
    job.stage.node.clock.step(0.2)
    return answer.status, [(run["call"]["key"] == "fixed", run["params"]["p"]) for run in job.runs() if answer.status == 202 and run.get("call", {}).get("key") in answer.json["keys"]]


def group_of_event(job):
    keys = job.stage.node.post(job.get().json["hook_url"], {}).json["keys"]
    job.stage.node.clock.step(0.2)
    return tuple(run["call"].get("group") for run in job.runs() if run.get("call", {}).get("key") in keys)


# --- the table ---

def of_schedule(effect):
    """Calls and steps have no schedule."""
    unused = Told("warned", effect.value)
    return row(effect, call=unused, step=unused)


def retry(value, sees, look=starts, **policy):
    return row(Effect(value, look, sees, {"retry_policy": {"max_attempts": 3, "initial_interval": "10s", "multiplier": 1, "jitter": 0, **policy}}, "false"))


def of_rollout(effect, **others):
    """A step on all hosts has a rollout, too. A job on all hosts takes no calls."""
    effect = effect.but(beside=THREE)
    on_nodes = Told("refused", effect.value, field="rollout")
    cells = {"node": on_nodes, "all_nodes": on_nodes, "all_hosts": effect, "step": effect, "autonomous": "refused",
             "call": Told("call refused", effect.value, effect.beside, "placement.all"), "rest": Told("refused", effect.value)}
    return row(effect, **{**cells, **others})


def of_approval(effect):
    return row(effect, autonomous=Told("refused", effect.value, field="approval"), call=Told("call refused", effect.value, field="approval"))


def of_calls(effect):
    refused = Told("refused", effect.value, field="calls")
    return row(effect.but(by="calls", due=(60, 60)), all_nodes=refused, all_hosts=refused, autonomous=refused)


def of_hook(value, *sees, look=deliver):
    effect = Effect(value, look, sees, {"hook": {}, "params": {"p": "default"}})
    refused = Told("refused", value, effect.beside, "hook")
    return row(effect, all_nodes=refused, all_hosts=refused, autonomous=refused)


def of_ping(value):
    """A job with `ping` has no command, and so no placement."""
    return dict.fromkeys(PLACES, Told("refused", value, field="ping"))


TWICE = (60, 120)
ENTRY = "cron_01vpb83xs07atdr2d01h5ahj79"  # only `cron adopt` makes the placement that it needs
TIMEOUT = Effect("10s", results, ["timeout"], command="sleep 30")
ZONE = Effect("Asia/Kolkata", starts, [120], {"schedule": "7 6 * * *"})
ZONE_OF_DEADLINE = Effect("Asia/Kolkata", state_of_deadline, ["missed"], {"deadline": "06:07"}, "sleep 90")
SCHEDULE = Effect("37 * * * *", lambda job: 120 in starts(job), True)
AFTER = Effect("@after 30s", lambda job: [round(b - a, -1) for a, b in zip(job.starts, job.starts[1:])][-1:], [50], command="sleep 20")
PLACED = Effect(None, lambda job: sorted(set(job.places)), None)
MISSED = Effect("execute_all", lambda job: len(job.starts), 3, due=(120, 180, 240), plot="outage")
WINDOW = MISSED.but(value="3m", sees=1, beside={"missed_run_policy": "execute_all"})
LOST = Effect("fail", lambda job: len(job.starts), 1, {"retry_policy": {"max_attempts": 2}}, command="sleep 200", plot="outage")
LEASE = Told("warned", "continue")
RUNNER_HEEDS_LEASE = Elsewhere("unit/runner/test_lease.c", "on_lease_loss: continue. A running attempt continues")
ABSENT = Effect("20s", results, ["skipped"], plot="absent")
ALONE = Effect(True, starts, [120], due=(120,), plot="outage")
PARENT = Effect(["at-120"], lambda job: 120 in starts(job), True)
EITHER = Effect("any", lambda job: 120 in starts(job), True, {"depends_on": ["at-120", "never"]})
BOTH = Effect("both", starts, [120], {"depends_on": ["at-120"]}, has_control=False)
SPREAD = Effect("100s", lambda job: (len(job.starts), len(set(job.starts)) > 1), (3, True))

TABLE = {
    "name": row(Effect(None, starts, [60], has_control=False)),  # the command writes $CHRONOS_JOB_NAME
    "description": row(Effect("for people", lambda job: job.get().json["description"], "for people")),
    "schedule": row(SCHEDULE),
    "schedule.after": row(AFTER, autonomous=Told("refused", AFTER.value, field="schedule"), call=Told("call warned", AFTER.value, field="schedule")),
    "timezone": row(ZONE, call=ZONE_OF_DEADLINE, step=ZONE_OF_DEADLINE),
    "own_timezone": dict.fromkeys(PLACES, Elsewhere("world/test_zones.py", "def test_a_given_default_zone_is_its_own")),
    "dst_gap": of_schedule(Effect("skip", starts, [], {"schedule": "30 2 * * *", "timezone": "Europe/Berlin"}, plot="spring")),
    "dst_overlap": of_schedule(Effect("second", starts, [60], {"schedule": "0 2 * * *", "timezone": "Europe/Berlin"}, plot="autumn")),
    "day_match": of_schedule(Effect("all", starts, [], {"schedule": "36 0 1 * TUE"})),
    "enabled": row(Effect(False, starts, [])),
    "executor": row(Effect("http", lambda job: sum(path == f"/{job.name}" for _, path, _, _ in job.stage.receiver.received), 1)),
    "config": row(Effect({"success_exit_codes": [3]}, results, ["success"], command="exit 3")),
    "timeout": row(TIMEOUT, all_hosts=TIMEOUT.but(sees=["failed"])),
    "concurrency": row(Effect("replace", results, ["cancelled", "success"], command="sleep 70", due=TWICE), call="call warned"),
    "max_concurrent": row(Effect(1, lambda job: 120 in starts(job), False, {"concurrency": "allow"}, "sleep 70", TWICE)),
    "missed_run_policy": of_schedule(MISSED),
    "catchup_window": row(WINDOW, call=Told("call warned", "3m"), step=Effect("20s", results, ["skipped"], {"placement": {"tags": {"no": "node"}}})),
    "catchup_limit": of_schedule(WINDOW.but(value=2, sees=2)),
    "on_node_loss": row(LOST, any_host=LOST.but(beside={"placement": ANY}), **dict.fromkeys(("one_host", "all_hosts", "autonomous"), Told("warned", "retry"))),
    "on_lease_loss": row(LEASE, node=Elsewhere("integration/cluster/test_leases.py", "def test_a_run_that_goes_on_without_a_lease"),
                         all_nodes=RUNNER_HEEDS_LEASE, call=RUNNER_HEEDS_LEASE, step=RUNNER_HEEDS_LEASE),
    "failover_after": row(Told("warned", "1m"), call=Told("call warned", "1m"),
                          **dict.fromkeys(("node", "all_nodes", "step"), Elsewhere("integration/cluster/test_failover_wait.py", "def test_a_reboot_moves_nothing"))),
    "tags": row(Effect({"is": "paused"}, starts, [])),
    "placement": row(PLACED, rest=PLACED.but(value={"hosts": ["one"]}, sees=["one"]),
                     node=PLACED.but(value={"tags": {"no": "node"}}, sees=[]), all_nodes=PLACED.but(value={"tags": {"no": "node"}, "all": True}, sees=[]),
                     one_host=PLACED.but(value={"hosts": ["all"]}, sees=["all"]), any_host=PLACED.but(value={"hosts": ["on*"]}, sees=["one"]),
                     all_hosts=PLACED.but(value=THREE["placement"], sees=["all", "alone", "any"])),
    "deadline": row(Effect("10s", state_of_deadline, ["missed"], command="sleep 30")),
    "autonomous": row(ALONE, rest="refused", one_host=ALONE, all_hosts=ALONE, autonomous=ALONE.but(beside={**PLACES["one_host"], "autonomous": False}),
                      call=Told("call refused", True, PLACES["one_host"]), step=Told("refused", True, PLACES["one_host"], "depends_on")),
    "cron_entry": {**dict.fromkeys(PLACES, Told("refused", ENTRY, field="autonomous")),
                   "autonomous": Told("refused", ENTRY, field="placement")},
    "previous_name": dict.fromkeys(PLACES, Elsewhere("world/test_plans.py", "def test_a_rename_keeps_the_history")),
    "preflight": row(Effect(False, lambda job: job.get().json.get("preflight"), False)),  # test_preflight.py has the checks
    "accepted_warnings": row(Effect(["traceback"], lambda job: job.get().json.get("accepted_warnings"), ["traceback"])),  # test_warnings.py has the effect
    "ignore_advice": row(Effect(["every_minute"], lambda job: job.get().json.get("ignore_advice"), ["every_minute"])),
    "one_round_at_a_time": row(Elsewhere("world/test_blocking.py", "def test_rounds_never_overlap"), autonomous=Told("refused", True),
                               step=Told("refused", True)),
    "concurrency_covers": dict.fromkeys(PLACES, Elsewhere("world/test_blocking.py", "class ConcurrencyCoversTheRound")),
    "watched": dict.fromkeys(PLACES, Told("refused", True)),
    "every_run_counts": row(Effect(True, problems, (2, 1), command="echo $CHRONOS_SCHEDULED_TIME | grep T00:37", due=TWICE),
                            autonomous="refused", call="call warned"),
    "start_at": row(Effect(rfc3339(START + 90), starts, [120], due=TWICE), call="call warned"),
    "end_at": row(Effect(rfc3339(START + 90), starts, [60], due=TWICE), call="call warned"),
    "max_runs": row(Effect(1, starts, [60], due=TWICE), autonomous="refused", call="call warned", step="warned"),
    "disable_on_failure": row(Effect(1, starts, [60], command="false", due=TWICE), call="call warned"),
    "after_last": row(Effect("delete", lambda job: job.get().status, 404, {"end_at": rfc3339(START + 90)}), autonomous="refused", call="warned", step="warned"),
    "jitter": row(Effect("100s", lambda job: [second > 60 for second in job.starts], [True]), call="call warned", step="warned"),
    "exclude": row(Effect(["today"], starts, []), call="call warned"),
    "only": row(Effect(["tomorrow"], starts, []), call="call warned"),
    "on_excluded": row(Elsewhere("world/test_business_days.py", "def test_each_view_has_the_moved_time"), call=Told("warned", "next"), step=Told("warned", "next")),
    "locks": row(Effect(["held"], lambda job: [second >= 90 for second in job.starts], [True]), autonomous="refused"),
    "notify": row(Effect(["named"], events, ["failed"], command="false")),
    "warn_after": row(Effect("10s", lambda job: "running_too_long" in events(job), True, {"notify": ["named"]}, "sleep 30")),
    "notify_after": row(Effect("1h", events, [], {"notify": ["named"]}, "false")),
    "notify_after_failures": row(Effect(3, events, [], {"notify": ["named"]}, "false"),
                                 call=Elsewhere("world/test_on_call.py", "def test_what_no_later_run_covers_is_sent_at_once")),
    "max_silence": row(Effect("90s", lambda job: "silent" in events(job), True, {"notify": ["named"]}, "false")),
    "depends_on": row(PARENT, autonomous="refused", call="call warned"),
    "start_when": row(BOTH, autonomous=Told("refused", "both", BOTH.beside, "depends_on"), call=Told("warned", "both"), step=Told("refused", "both")),
    "retention": row(Elsewhere("world/test_own_retention.py", "def test_runs_and_output_of_the_whole_pipeline_stay")),
    "depends_match": row(EITHER, autonomous=Told("warned", "any"), call="call warned"),
    "params": row(Effect({"p": "given"}, results, ["success"], command='test "$CHRONOS_PARAM_P" = given')),
    # `distinct` of a parameter: a success with another value covers a failure.
    "params/p": row(Effect({"default": "", "distinct": False}, problems, (2, 0), {"params": {"p": ""}, "concurrency": "queue_all"},
                           "test $CHRONOS_PARAM_P = new", by="values"),
                    call=Told("call warned", {"default": "", "distinct": False}, field="params")),
    "each": row(Effect([{"p": "bad"}, {"p": "good"}], problems, (2, 1), {"params": {"p": "bad"}}, "test $CHRONOS_PARAM_P = good"),
                autonomous="refused", call="call warned", step=Elsewhere("world/test_items.py", "def test_a_literal_list")),
    "gather": {**dict.fromkeys(PLACES, Told("refused", True)), "step": Elsewhere("world/test_items.py", "def test_each_item_runs")},
    "only_new/settle": {**dict.fromkeys(PLACES, Told("refused", "1m", field="only_new")),
                        "step": Elsewhere("world/test_new_items.py", "def test_an_item_waits_until_it_has_settled")},
    "outputs": row(Effect(["o"], lambda job: [run.get("outputs") for run in job.runs()], [{"o": "1"}], command='echo o=1 >"${CHRONOS_OUTPUTS:-/dev/null}"'),
                   all_nodes="refused", all_hosts="refused", autonomous="refused"),
    "skip_exit_codes": row(Effect([3], results, ["success"], command="exit 3")),
    "observe_guards": row(Effect(True, results, ["success"], command="test -e /absent && date")),
    "guarded": row(Effect(True, results, ["success"], command="exit 1")),
    "approval": of_approval(Effect(True, lambda job: (job.starts, [run["reason"] for run in job.runs()]), ([], ["approval"]))),
    "changing": row(Effect([], removes_a_used_parameter, 200, {"params": {"p": "x"}})),

    "retry_policy/max_attempts": retry(2, [60, 70]),
    "retry_policy/initial_interval": retry("20s", [60, 80, 100]),
    "retry_policy/max_interval": retry("15s", [60, 70, 85], multiplier=3),
    "retry_policy/multiplier": retry(3, [60, 70, 100]),
    "retry_policy/jitter": retry(1, (3, False), lambda job: (len(job.starts), job.starts == [60, 70, 80])),

    "rollout/at_once": of_rollout(Effect(1, starts, [60, 70, 80], command="sleep 10")),
    "rollout/first": of_rollout(Effect(1, starts, [60, 70, 70], command="sleep 10")),
    "rollout/stop_after": of_rollout(Effect(1, starts, [60], {"rollout": {"at_once": 1}}, "false")),
    "rollout/wait_between": of_rollout(Effect("10s", starts, [60, 70, 80], {"rollout": {"at_once": 1}})),
    "rollout/reboots": of_rollout(Effect(True, results, ["failed"], {"timeout": "10s"})),
    "rollout/spread": of_rollout(SPREAD, autonomous=SPREAD.but(beside=THREE)),
    "rollout/wait_for_absent": of_rollout(ABSENT, one_host=ABSENT.but(beside={"placement": ONE}), any_host=ABSENT.but(beside={"placement": ANY}),
                                          all_hosts=ABSENT.but(beside={"placement": EACH}), step=ABSENT.but(beside={"placement": ONE}),
                                          call=Told("call warned", "20s", PLACES["one_host"])),

    "ping/every": of_ping("1h"),
    "ping/grace": of_ping("1m"),

    "approval/role": of_approval(Effect("editor", may_approve("operator"), [False], {"approval": {}})),
    "approval/timeout": of_approval(Effect("20s", results, ["cancelled"], {"approval": {}})),
    "approval/others_only": of_approval(Effect(True, may_approve("root"), [False], {"approval": {}}, by="trigger")),

    "calls/group_rate": of_calls(Effect("1/30s", lambda job: [round(second, -1) for second in job.starts], [60, 90])),
    "calls/dependents": of_calls(Effect(True, call_runs_a_step, 1)),
    "calls/group_max_concurrent": of_calls(Effect(1, starts, [60, 70], command="sleep 10")),

    "hook/secret": of_hook("${var:HOOK}", 401, []),
    "hook/filter": of_hook({"/p": "other"}, 200, []),
    "hook/params": of_hook({"p": "/p"}, 202, [(False, "sent")]),
    "hook/in_order": of_hook(True, "@hook", look=group_of_event),
    "hook/key": of_hook("fixed", 202, [(True, "default")]),

    "expect/min_duration": row(Effect("10s", results, ["failed"])),
    "expect/output_contains": row(Effect(["saved"], results, ["failed"], command="echo nothing")),
    "expect/output_lacks": row(Effect(["ERROR"], results, ["failed"], command="echo ERROR")),
}


def cells(kind):
    return [(name, place, cell) for name, one in TABLE.items() for place, cell in one.items() if isinstance(cell, kind)]


# --- a world with the jobs of many cells ---

def merged(base, more):
    """A placement is replaced as a whole."""
    return {**base, **{key: {**base[key], **value} if key != "placement" and isinstance(base.get(key), dict) and isinstance(value, dict) else value
                       for key, value in more.items()}}


def as_fields(name, value):
    """A dot begins the name of a kind of value."""
    parent, _, member = name.partition(".")[0].partition("/")
    return {} if value is None else {parent: {member: value} if member else value}


class Job:
    def __init__(self, stage, name, has_field):
        self.stage, self.name, self.has_field = stage, name, has_field
        self.starts, self.places = [], []  # of each command: the second, and its node or host

    def get(self):
        return self.stage.node.get(f"/api/v1/jobs/{self.name}")

    def runs(self):
        return sorted(self.stage.node.executions(self.name), key=lambda run: run["scheduled_time"])


class Stage:
    def __init__(self, test, begin):
        self.begin, self.jobs, self.parents, self.lines = begin, {}, set(), 0
        node = self.node = test.enterContext(Node(listens(), now=begin).require_token("r" * 40))
        self.receiver, self.fleet = test.enterContext(Receiver()), test.enterContext(Fleet(node))
        self.fleet.new_agent = self.new_agent
        self.fleet.add("one", "any", "all", "alone", "gone")
        self.journal = self.fleet.folder / "journal"
        operator = node.post("/api/v1/tokens", {"name": "operator", "role": "operator"}).json["token"]
        self.tokens = {"root": {}, "operator": {"Authorization": f"Bearer {operator}"}}
        for path, document in (("calendars/today", {"days": ["2035-01-01"]}), ("calendars/tomorrow", {"days": ["2035-01-02"]}), ("variables/HOOK", {"value": "x"}),
                               ("notifiers/named", {"webhook": f"{self.receiver.url}/events", "group_wait": "5s", "tags": {"of": "nobody"},
                                                    "on": ["failed", "running_too_long", "silent"]})):
            test.assertLess(node.put(f"/api/v1/{path}", document).status, 300)
        test.assertEqual(node.post("/api/v1/pauses", {"tags": {"is": "paused"}}).status, 201)
        node.create(name="never", schedule="@manually", command="true")
        node.create(name="holder", schedule=self.schedule((30,)), command="sleep 60", locks=["held"])
        self.parent((120,))

    def new_agent(self, name):
        agent = Fleet.new_agent(self.fleet, name)
        with open(agent.data_dir / "agent.yaml", "a") as config:
            config.write("executors: [shell, http]\n")
        return agent

    def schedule(self, due):
        return [f"{int(self.begin + second) % 60} {int(self.begin + second) // 60 % 60} * * * *" for second in due]

    def parent(self, due):
        name = "at-" + "-".join(map(str, due))
        if name not in self.parents:
            self.parents.add(self.node.create(name=name, schedule=self.schedule(due), command="true", concurrency="allow")["name"])
        return name

    def document(self, name, place, beside, fields, command="true", due=(60,), by=None):
        document = {"name": name, "schedule": self.schedule(due), **PLACES[place]}
        if by:
            document["schedule"] = "@manually"
        if place == "step":
            document["depends_on"] = ["never" if by == "calls" else f"{name}-parent" if by else self.parent(due)]
        document = merged(merged(document, beside), fields)
        if document.get("depends_on") and document["schedule"] != "@manually":
            document.setdefault("start_when", "either")
        if document.get("depends_on") == [f"{name}-parent"]:
            self.node.create(name=f"{name}-parent", schedule="@manually", command="true", concurrency="allow", params=document.get("params"))
        if document.get("executor") == "http":
            return {**document, "config": {"url": f"{self.receiver.url}/{name}"}}
        return {**document, "command": f"echo $CHRONOS_JOB_NAME $CHRONOS_NODE_ID >>{self.journal}; {command}"}

    def add(self, name, place, effect, has_field):
        """Returns the job, and the warnings of saving it and of asking for its work."""
        job = Job(self, f"{name.replace('/', '.')}-{place}{'' if has_field else '-control'}", has_field)
        self.jobs[job.name] = job
        fields = as_fields(name, effect.value) if has_field else {}
        answers = [self.node.create(**self.document(job.name, place, effect.beside, fields, effect.command, effect.due, effect.by))]
        if effect.by in ("trigger", "values"):
            for body in [{}] if effect.by == "trigger" else [{"params": {"p": "old"}}, {"params": {"p": "new"}}]:
                answers.append(self.node.trigger(f"{job.name}-parent" if place == "step" else job.name, **body))
                self.node.clock.step(0.2)
        elif effect.by == "calls" or place == "call":
            answer = self.node.post(f"/api/v1/jobs/{job.name}/calls", {"calls": [{"at": rfc3339(self.begin + second), "group": "g"} for second in effect.due]})
            assert answer.status == 202, answer
            answers.append(answer.json)
        return job, [warning for answer in answers for warning in answer.get("warnings", ())]

    def events(self):
        return [event for _, path, _, body in self.receiver.received if path == "/events" for event in json.loads(body)["events"]]

    def run_until(self, end):
        """A start counts for its second if it is punctual, and for half a second more otherwise."""
        for second in range(int(self.node.clock.now() - self.begin) + 1, end):
            for look, counts_for in ((-0.03, second - 0.5), (0.03, second)):
                self.node.clock.step(max(0, self.begin + second + look - self.node.clock.now()))
                lines = self.journal.read_text().splitlines()
                for name, place in map(str.split, lines[self.lines:]):
                    self.jobs[name].starts.append(counts_for)
                    self.jobs[name].places.append(place)
                self.lines = len(lines)


# --- the plots ---

def calm(stage):
    stage.run_until(200)


def brief(stage):
    stage.run_until(70)


def absent(stage):
    stage.fleet.agents["gone"].stop()
    stage.run_until(90)


def outage(stage):
    """The node and the agent of the autonomous jobs are down until the second 390, and `gone` until it is lost."""
    stage.run_until(70)
    for host in ("alone", "gone"):
        stage.fleet.agents[host].stop()
    stage.node.stop()
    stage.run_until(390)
    stage.node.start()
    stage.fleet.agents["alone"].start()
    stage.run_until(490)
    stage.fleet.agents["gone"].start()
    stage.run_until(510)


PLOTS = {"calm": (calm, START), "absent": (absent, START), "outage": (outage, START),
         "spring": (brief, instant("2035-03-25T00:59:00Z")), "autumn": (brief, instant("2035-10-28T00:59:00Z"))}


class Fields(TestCase):
    def test_each_field_has_a_full_row(self):
        source = (ROOT / "core/model/fields.c").read_text()
        rows = re.findall(r'\{(?:\.parent = "/(\w+)", )?\.name = "(\w+)", (\w+)', source)
        self.assertEqual(len(rows), source.count('.name = "'))
        written = {f"{parent}/{name}".lstrip("/") for parent, name, kind in rows if kind != "ANSWER"}
        maps = {parent for parent, _, _ in rows} - {"approval"}  # their members have the rows; `approval: true` has none
        self.assertEqual(set(TABLE) - {"params/p", "schedule.after"}, written - maps)
        self.assertEqual(len(cells((Effect, Told, Elsewhere))), len(TABLE) * len(PLACES))

    def test_other_tests_exist(self):
        for _, _, cell in cells(Elsewhere):
            self.assertIn(cell.test, (ROOT / "tests" / cell.file).read_text())

    def test_refusals_and_warnings(self):
        stage = Stage(self, START)
        for name, place, told in cells(Told):
            with self.subTest(field=name, place=place):
                job, named = f"{name.replace('/', '.')}-{place}", told.field or name
                answer = stage.node.post("/api/v1/jobs", stage.document(job, place, told.beside, as_fields(name, told.value)))
                if told.how.startswith("call"):
                    self.assertEqual(answer.status, 201, answer)
                    answer = stage.node.post(f"/api/v1/jobs/{job}/calls", {"delay": "1h"})
                if told.how.endswith("refused"):
                    self.assertIn(answer.status, (409, 422), answer)
                    self.assertIn(named, json.dumps(answer.json.get("errors") or answer.json["detail"]))
                else:
                    self.assertIn(named, [warning.split(": ")[0] for warning in answer.json.get("warnings", ())], answer)

    def play(self, plot):
        act, begin = PLOTS[plot]
        stage, played = Stage(self, begin), []
        for name, place, effect in cells(Effect):
            has_control = effect.has_control and os.environ.get("CHRONOS_TEST_SCALE") == "full"
            for has_field in (True, False)[:1 + has_control] if effect.plot == plot else ():
                played.append((name, place, effect, *stage.add(name, place, effect, has_field)))
        self.assertLess(stage.node.clock.now(), begin + 25)
        act(stage)
        for name, place, effect, job, warnings in played:
            with self.subTest(field=name, place=place, has_field=job.has_field):
                (self.assertEqual if job.has_field else self.assertNotEqual)(effect.look(job), effect.sees)
                self.assertEqual([warning for warning in warnings if re.match(f"{name}: (has no effect|does not apply)", warning)], [])

    def test_effects(self):
        self.assertEqual({effect.plot for _, _, effect in cells(Effect)}, set(PLOTS))
        for plot in PLOTS:
            with self.subTest(plot):
                self.play(plot)
                self.doCleanups()


if __name__ == "__main__":
    unittest.main()
