"""The fields that jobs get at random, and law 8: each field takes effect in each combination, or the job is refused or warned of.

To add a field, add a function with @feature here. It yields a text for each sign that the field had no effect in this step."""
import collections
import itertools
from dataclasses import dataclass
from typing import Callable

from support.harness import instant, rfc3339

from support.laws.clock import DAY_S, HOUR_S, MONDAY
from support.laws.commands import HOSTS, SHELL_OPTIONS
from support.laws.hosts import LABELS, hosts_with, takers
from support.laws.results import FAILED, counts_for_health, has_attempts, result_of, rounds_of
from support.laws.world import AFTER, AFTER_S, LAST_NODE, MOVED, ONCE, SCHEDULES

REST_S = 2
AUTOMATIC = ("schedule", "catchup", "dependency")
ALL_HOSTS = {"hosts": ["host-*"], "all": True}
ALL_MATCHING_HOSTS = (ALL_HOSTS, *({**ALL_HOSTS, label: value} for label, value in LABELS.items()))
OPTIONS = {"one_round_at_a_time": 0.5, "strict": 0.2, "env_file": 0.2, "ignore_advice": 0.1}
NEED_THE_CLUSTER = ("depends_on", "depends_match", "locks", "max_runs", "disable_on_failure", "ping", "rollout", "every_run_counts")


@dataclass
class Feature:
    chance: float  # 0: search.py or pipeline_operations.py gives it to jobs
    draw: Callable  # (random numbers, the keys of the jobs that may be parents) -> value
    check: Callable


FEATURES = {}


def feature(name, chance, *values, draw=None):
    def register(check):
        FEATURES[name] = Feature(chance, draw or (lambda random, _: random.choice(values)), check)
        return check
    return register


def draw_fields(random, keys):
    fields = {name: one.draw(random, keys) for name, one in FEATURES.items() if one.chance and random.random() < one.chance}
    if fields.get("depends_on") and random.random() < 0.9:
        fields.pop("schedule", None)
    if "rollout" in fields and random.random() < 0.9:
        fields["placement"] = random.choice(ALL_MATCHING_HOSTS)
    if "autonomous" in fields and random.random() < 0.9:
        fields = make_autonomous(random, fields)
    return {name: value for name, value in fields.items() if value}


def draw_options(random):
    """Fields that fit nearly any job."""
    options = {name: FEATURES[name].draw(random, []) for name, chance in OPTIONS.items() if random.random() < chance}
    return options | ({"preflight": False, "accepted_warnings": ["traceback"]} if "ignore_advice" in options else {})


def draw_node(random, fields):
    """A placement on one node, for some of the jobs that have the default."""
    placement = random.choice(("spread", LAST_NODE, None, None, None, None))
    return {"placement": placement} if placement and "ping" not in fields else {}


def draw_wait(random, fields):
    has_home = not fields.keys() & {"placement", "ping", "each"}
    return {"failover_after": FEATURES["failover_after"].draw(random, [])} if has_home and random.random() < 0.5 else {}


def make_autonomous(random, fields):
    kept = {name: value for name, value in fields.items() if name not in NEED_THE_CLUSTER}
    return {"schedule": "0 * * * *", **kept, "autonomous": True, "placement": random.choice((*ALL_MATCHING_HOSTS, {"hosts": [HOSTS[0]]}))}


def draw_on_all_hosts(random):
    return {"placement": random.choice(ALL_MATCHING_HOSTS), "rollout": FEATURES["rollout"].draw(random, [])}


def check_fields(world):
    for job in world.jobs.values():
        yield from check_tagged(job)
        yield from check_chain(world, job) if job.fields.get("schedule") == AFTER else ()
    for job in world.unedited():
        for name, value in job.fields.items():
            if name not in job.warnings:
                yield from (f"{name} of {job.name} has no effect: {text}" for text in FEATURES[name].check(world, job, value))


def fresh_attempts(world, job, triggers=None):
    runs = {run["id"] for run in world.fresh(job.key) if triggers is None or run["trigger"] in triggers}
    return [attempt for attempt in world.commands.attempts(job.key) if attempt.execution in runs]


def overlaps(attempts):
    ended = [attempt for attempt in attempts if attempt.result]
    return [(a, b) for a, b in itertools.combinations(ended, 2) if a.start < b.end and b.start < a.end]


def draw_parents(random, keys):
    chosen = random.sample(keys, min(len(keys), random.choice((1, 1, 2, 2, 3))))
    return {key: random.choice(["success"] * 6 + ["failed", "any"]) for key in sorted(chosen)}


@feature("depends_on", 0.7, draw=draw_parents)
@feature("depends_match", 0.2, "any", "any", "all")
@feature("start_when", 0)
@feature("notify", 0.5, ["pager"])
@feature("tags", 0.8, {"team": "ops"})
@feature("ping", 0.08, {"grace": "9m"})
@feature("every_run_counts", 0.1, True)
@feature("outputs", 0)
@feature("env", 0)
@feature("skip_exit_codes", 0)
@feature("guarded", 0.15, True)
@feature("observe_guards", 0, True)
@feature("only_new", 0)
@feature("approval", 0)
@feature("hook", 0)
@feature("failover_after", 0, "0s", "2h", "2h", "never", "never")
@feature("preflight", 0, False)
@feature("accepted_warnings", 0, ["traceback"])
@feature("ignore_advice", 0, ["shell_hides_failure"])
def judged_by_other_laws(world, job, value):
    return ()


@feature("each", 0)
def each_item_runs_once(world, job, items):
    """For each success of its parent that nothing has disturbed."""
    for parent in (run for key in job.parents for run in world.fresh(key) if run["status"] == "success" and not run["reason"]):
        own = [run for run in world.fresh(job.key) if parent["id"] in run.get("parents", ())]
        ran = sorted(run["params"]["region"] for run in own if has_attempts(run))
        if ran != sorted(items) and job.is_active and world.before[job.key].is_active and not world.is_disturbed:
            yield f"after {parent['id']}, it ran for {ran}"


@feature("gather", 0)
def it_follows_all_items(world, job, _):
    (parent,) = job.parents
    (items,) = (world.jobs[key].fields["each"] for key in world.above(job) if "each" in world.jobs[key].fields)
    done = collections.defaultdict(dict)  # by the round of all items: when each item was first done
    for attempt in reversed(world.commands.attempts(parent)):
        if attempt.result == "success" and attempt.execution in world.runs:
            done[world.parent_round(world.runs[attempt.execution])][attempt.region] = attempt.end

    own = fresh_attempts(world, job, ("dependency",))
    for attempt in own:
        ends = done[world.runs[attempt.execution]["round"]]
        if any(ends.get(item, attempt.end) > attempt.start for item in items):
            yield f"{attempt.execution} started after only {sorted(ends)}"
    is_calm = job.is_active and world.before[job.key].is_active and not world.is_disturbed
    for whole in {world.parent_round(run) for run in world.fresh(parent) if run["status"] == "success" and not run["reason"]} - {None} if is_calm else ():
        if done[whole].keys() == set(items) and not any(world.runs[attempt.execution]["round"] == whole for attempt in own):
            yield f"it did not run after all items of {whole}"


@feature("strict", 0, False)
@feature("env_file", 0, True)
def commands_get_their_options(world, job, _):
    for attempt in fresh_attempts(world, job):
        is_current = attempt.result and world.runs[attempt.execution]["job_version"] == job.shown["version"]
        if is_current and set(attempt.options) != job.fields.keys() & SHELL_OPTIONS:
            yield f"{attempt.execution} ran with {attempt.options}"


@feature("one_round_at_a_time", 0, True)
def rounds_keep_apart(world, job, is_strict):
    """A person's trigger or replay of a later step does not wait, so only the first pass through a round counts.

    Without the field, only rounds with the same parameters keep apart, and only the steps that the job's team starts itself count."""
    firsts = fresh_attempts(world, job, AUTOMATIC + ("backfill",))
    for first, other in itertools.permutations(firsts, 2):
        own = world.runs[first.execution]["round"]
        runs = {run["id"]: run for run in world.runs.values() if run["round"] == own}
        if other.execution in runs or any(run["trigger"] in ("manual", "replay") for run in runs.values()):
            continue
        if not is_strict and first.region != other.region:
            continue
        for step in world.commands.attempts():
            if step.execution in runs and step.key != job.key and step.result and first.start < other.start < step.end:
                if not is_strict and not all(world.is_own_step(job, world.jobs[key]) for key in world.jobs.keys() & {step.key, *world.above(world.jobs[step.key])} - {job.key}):
                    continue
                yield f"{other.execution} started before the end of {step.execution}"


@feature("expect", 0.15, {"output_contains": ["says success"], "output_lacks": ["says failed"]})
def no_good_attempt_breaks_an_expectation(world, job, _):
    """The commands print these texts in agreement with their exit code."""
    for run in world.fresh(job.key):
        if any(attempt.get("cause") == "expectation" for attempt in run["attempts"]):
            yield f"{run['id']} broke an expectation that its output meets"


@feature("deadline", 0.15, "06:00", "20m")
def a_deadline_is_met_only_by_a_success(world, job, _):
    for run in world.fresh(job.key):
        deadline = world.get(f"/executions/{run['id']}").get("deadline")
        if deadline and deadline["state"] == "met" and not any(other["status"] == "success" for other in world.history(job.key)):
            yield f"{run['id']} met it without a success"
        if deadline and run["trigger"] == "backfill":
            yield f"the backfill {run['id']} has one"
        if not deadline and run["trigger"] == "schedule" and run["status"] == "success" and job.fields["deadline"] == "20m" and job.is_active:
            yield f"{run['id']} has none"


@feature("params", 0)
def commands_get_the_parameter(world, job, params):
    for attempt in fresh_attempts(world, job):
        run = world.runs[attempt.execution]
        is_default = run["trigger"] in ("schedule", "catchup", "backfill") and not world.is_disturbed
        if attempt.region != (params["region"]["default"] if is_default else run["params"]["region"]):
            yield f"{attempt.execution} got {attempt.region}"


@feature("schedule", 0.92, *SCHEDULES, "0 * * * *", "0 * * * *", ONCE)
@feature("missed_run_policy", 0.15, "ignore", "execute_all")
@feature("catchup_window", 0.2, "1m")
def each_due_time_has_a_run(world, job, _):
    """check_chain judges `@after`."""
    for tick in (tick for tick in world.ticks if tick.step == world.step and job.fields.get("schedule") != AFTER):
        then = tick.jobs[job.key]
        is_dropped = tick.was_outage and (job.fields.get("missed_run_policy") == "ignore" or "catchup_window" in job.fields)
        is_due = then.is_active and then.is_scheduled_at(tick.time) and not then.left_out_by(tick.time) and not is_dropped
        runs = [run for run in world.runs.values() if run["key"] == job.key and run["time"] == tick.time and run["trigger"] in ("schedule", "catchup")]
        if is_dropped and "autonomous" in job.fields:  # the agent reports a dropped time as a skipped run
            runs = [run for run in runs if run["status"] != "skipped" or run["reason"] not in ("catchup_window", "ignore_missed")]
        if is_due != bool(runs):
            yield f"it has {'a' if runs else 'no'} run for {rfc3339(tick.time)}"


@feature("on_excluded", 0)
def runs_say_where_they_came_from(world, job, _):
    """each_due_time_has_a_run sees that the times have moved."""
    _, days = MOVED.get(job.fields.get("schedule"), (None, 0))
    for run in world.fresh(job.key):
        is_own_time = run["trigger"] in ("schedule", "catchup", "backfill") and run["job_version"] == job.shown["version"]
        if is_own_time and run.get("moved_from") != (rfc3339(run["time"] + days * DAY_S) if days else None):
            yield f"{run['id']} for {run['scheduled_time']} has moved from {run.get('moved_from')}"


def check_chain(world, job):
    """With `@after`, a job has an open run or a next run, and is never due sooner after the end of a run."""
    runs = [run for run in world.runs.values() if run["key"] == job.key]
    is_open, next_run = len(runs) > len(world.history(job.key)), job.shown["next_run"]
    is_free = job.is_active and not job.fields.keys() & {"exclude", "only", "start_at", "end_at"}
    if next_run if is_open else is_free and not (next_run and instant(next_run) <= world.clock.now() + AFTER_S + 1):
        yield f"{job.name} has {'an' if is_open else 'no'} open run, and the next run {next_run}"
    for due, other in itertools.product(runs, world.history(job.key)):
        is_own = due["step"] == world.step > job.changed_step and due["trigger"] in ("schedule", "catchup") and "start_at" not in job.fields
        has_waited = other.get("hosts", {}).get("skipped")  # for an absent host, which does not count
        if is_own and has_attempts(other) and not has_waited and other["time"] != due["time"] and 0 < due["time"] - instant(other["completed_at"]) < AFTER_S - 1:
            yield f"{due['id']} was due too soon after the end of {other['id']}"


@feature("placement", 0.35, *["all"] * 4, *ALL_MATCHING_HOSTS, {"hosts": ["host-*"]}, {"hosts": ["host-*"], **LABELS}, {"hosts": [HOSTS[0]]})
def it_runs_where_it_is_placed(world, job, placement):
    if placement in ("all", "spread"):
        places = {node.name for node in world.cluster.nodes}
    elif "node" in placement:
        places = {world.cluster.nodes[-1].name}
    else:
        places = takers(world.hosts, placement) | takers(world.hosts_before, placement)
    is_calm = not world.is_disturbed and not any(t.was_outage and t.step == world.step for t in world.ticks)
    for time, group in itertools.groupby(sorted(fresh_attempts(world, job, AUTOMATIC + ("manual",)), key=lambda a: a.time), lambda a: a.time):
        attempts = list(group)
        used = {attempt.node for attempt in attempts}
        is_stopped = any(world.runs[attempt.execution].get("hosts", {}).get("stopped") for attempt in attempts)
        replaced = set()  # a newer run has taken the turn of these hosts
        if job.fields.get("concurrency") == "replace":
            replaced = {host for attempt in attempts for host in hosts_with(world.runs[attempt.execution], "reason", "superseded")}
        runs = [world.runs[attempt.execution] for attempt in attempts]
        left_out = {node["node_id"] for run in runs for node in run.get("absent_nodes", ())} if placement == "all" else set()
        if used & left_out:
            yield f"{sorted(used)} ran it for {rfc3339(time)}, but its runs say that they left out {sorted(left_out)}"
        # A manual run waits for no drained node, so it must name those that it leaves out. A step waits for each node.
        excused = left_out if world.step in world.drained_steps and runs[0]["trigger"] == "manual" else set()
        if used - places or (job.is_on_all and is_calm and not is_stopped and used | replaced | excused != places):
            yield f"{sorted(used)} ran it for {rfc3339(time)}"


@feature("rollout", 0.12, {"at_once": 1}, {"at_once": "50%", "stop_after": 1}, {"first": 1}, {"at_once": 1, "spread": "1s"},
         {"wait_for_absent": "0s"}, {"at_once": 1, "wait_for_absent": "0s"}, {"at_once": 1, "wait_between": f"{REST_S}s"},
         {"at_once": 1, "reboots": True}, {"first": 1, "reboots": True, "wait_between": f"{REST_S}s"})
def hosts_take_turns(world, job, rollout):
    """Law 4 sees that the waits end as `spread` and `wait_for_absent` say. The fault tests judge the offsets of `spread`."""
    for run in world.fresh(job.key):
        if hosts_with(run, "reason", "host_absent") and "wait_for_absent" not in rollout and run["id"] not in world.given_up:
            yield f"{run['id']} did not wait for an absent host"
    attempts = fresh_attempts(world, job)
    for a, b in overlaps(attempts):
        if rollout.keys() & {"at_once", "reboots"} or ("first" in rollout and a.execution == b.execution):
            yield f"{a.node} and {b.node} ran it at the same time"
    for a, b in itertools.permutations(attempts, 2):
        is_last = not any(later.start > a.start and (later.execution, later.node) == (a.execution, a.node) for later in attempts)
        if rollout.keys() & {"stop_after", "first"} and a.execution == b.execution and a.result == "failed" and is_last and a.end < b.start:
            yield f"{b.node} started {b.execution} after it had failed on {a.node}"
    for run in world.fresh(job.key):
        if run["job_version"] == job.shown["version"]:
            yield from hosts_reboot(world, run) if "reboots" in rollout else ()
            yield from hosts_rest(run) if "wait_between" in rollout else ()


def hosts_reboot(world, run):
    """Each rollout with `reboots` has one host at a time, because there are two hosts."""
    attempts = [attempt for attempt in world.commands.attempts() if attempt.execution == run["id"]]
    for attempt in (one for one in attempts if one.result == "success" and not one.was_guarded and one.node in hosts_with(run, "status", "success")):
        rebooted = next((start for host, start in world.reboots if host == attempt.node and start >= attempt.start), None)
        if rebooted is None:
            yield f"{attempt.node} has succeeded in {run['id']} without a reboot"
        elif any(attempt.start < other.start <= rebooted for other in attempts):
            yield f"{run['id']} went on before {attempt.node} was back"


def hosts_rest(run):
    for a, b in itertools.permutations((result for result in run["host_runs"] if result["started_at"] and result["completed_at"]), 2):
        if a["started_at"] < b["started_at"] and 0 <= instant(b["started_at"]) - instant(a["completed_at"]) < REST_S - 0.001:
            yield f"{b['host']} started {run['id']} at {b['started_at']}, after the end of {a['host']} at {a['completed_at']}"


@feature("autonomous", 0.05, True)
def its_hosts_have_copies_and_start_each_time_once(world, job, _):
    hosts = {copy["host"] for copy in world.get(f"/jobs/{job.id}/hosts")["copies"]}
    if hosts != {host.name for host in world.hosts.values() if host.matches(job.fields["placement"])}:
        yield f"{sorted(hosts)} have copies"
    starts = collections.Counter((attempt.node, attempt.time) for attempt in fresh_attempts(world, job, AUTOMATIC))
    for (host, time), count in starts.items():
        if count > job.shown["retry_policy"]["max_attempts"]:
            yield f"{host} started it {count} times for {rfc3339(time)}"


@feature("concurrency", 0.5, "forbid", "allow", "replace", "queue", "queue_all")
def runs_keep_apart(world, job, policy):
    for a, b in overlaps(fresh_attempts(world, job)):
        if policy != "allow" and (a.node == b.node or not job.is_on_all):
            yield f"{a.execution} and {b.execution} ran at the same time"
    for run in world.fresh(job.key):
        if run["reason"] == "overlap" and policy in ("allow", "replace", "queue_all"):
            yield f"{run['id']} was skipped as overlap"
    if world.covers_rounds(job) and not world.is_disturbed:
        yield from rounds_keep_apart(world, job, False)


@feature("retry_policy", 0.25, {"max_attempts": 2, "initial_interval": "100ms"})
def failures_are_retried(world, job, policy):
    attempts = fresh_attempts(world, job)
    for run in world.fresh(job.key):
        failed = [attempt.node if "hosts" in run else None for attempt in attempts if attempt.execution == run["id"] and attempt.result == "failed"]
        count = max(map(failed.count, failed), default=0)
        if not count and "env" in job.fields:
            continue  # it lacks an output, which law 9 judges
        if run["status"] == "failed" and run["trigger"] != "replay" and count != policy["max_attempts"] and not world.is_disturbed:
            yield f"{run['id']} failed after {count} attempts"


@feature("locks", 0.3, ["database"])
def holders_keep_apart(world, job, locks):
    sharing = [other for other in world.unedited() if set(locks) & set(other.fields.get("locks", ()))]
    for a, b in overlaps([attempt for other in sharing for attempt in fresh_attempts(world, other, AUTOMATIC + ("manual", "backfill"))]):
        if a.execution != b.execution:  # the hosts of one run hold the lock together
            yield f"{a.execution} of {a.key} and {b.execution} of {b.key} ran at the same time"
    for attempt in fresh_attempts(world, job, AUTOMATIC + ("manual", "backfill")):
        earlier = [other.fencing_number for other in world.commands.attempts() if other.end < attempt.start and (other.execution != attempt.execution or other.node not in HOSTS)]
        if attempt.fencing_number <= max(earlier, default=0):
            yield f"{attempt.execution} has the fencing number {attempt.fencing_number}, after {max(earlier, default=0)}"


@feature("exclude", 0.12, ["always"], ["half-past"], ["half-past"])
@feature("only", 0.06, ["of-ops"], ["half-past"])
@feature("start_at", 0.05, rfc3339(MONDAY + 2 * HOUR_S))
@feature("end_at", 0.05, rfc3339(MONDAY + 2 * HOUR_S))
def times_are_left_out(world, job, _):
    for attempt in fresh_attempts(world, job, AUTOMATIC):
        if fields := [name for name in job.left_out_by(attempt.time) if name not in job.warnings]:
            yield f"it ran for {rfc3339(attempt.time)} in spite of {fields}"


def check_tagged(job):
    """The calendar of-ops has the tag team=ops."""
    if "of-ops" in job.shown.get("only", ()) and job.shown["tags"] != {"team": "ops"}:
        yield f"{job.name} names the calendar of-ops without its tags"


@feature("max_runs", 0.08, 1, 2)
def runs_are_limited(world, job, limit):
    runs = [run for run in world.history(job.key) if run["step"] > job.changed_step and has_attempts(run)]
    times = {run["time"] for run in runs if run["trigger"] in ("schedule", "catchup") or (run["trigger"] == "dependency" and "schedule" not in job.fields)}
    if len(times) > limit:
        yield f"it ran for {len(times)} times"


@feature("disable_on_failure", 0.15, 1, 2)
def failures_disable(world, job, limit):
    history = world.history(job.key)
    if job.shown.get("disabled_reason") == "failures" and world.before[job.key].shown["enabled"]:
        if len({(run["time"], run["step"]) for run in history if run["status"] in FAILED}) < limit:
            yield "it was disabled after fewer failed rounds"
    since = [run for run in history if run["step"] > job.changed_step]
    results = [result_of(runs) for runs in rounds_of(since)][-limit:]
    if results == ["failed"] * limit and job.shown["enabled"] and all(counts_for_health(world, run) and run["trigger"] != "replay" for run in since):
        yield f"it is enabled after {limit} failed rounds"
