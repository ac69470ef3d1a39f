"""What people and machines do in a story. An operation returns a text for the diary, or None if it had nothing to do."""
import collections
import itertools
from dataclasses import replace

from support.harness import instant, rfc3339

from support.work_law import after, calls, moves, quiet, trials
from support.work_law.journal import Span
from support.work_law.law import ABOUT_WORK, MOMENT_S, is_about, shows
from support.work_law.ledger import MAYBE, NO, YES, Work
from support.work_law.story import BEAT_S, EACH_HOST, HOSTS, OPERATE_AT_S

BEATS, ENDS_WITHIN_BEATS = 7, 60
LONG_OUTAGES_FROM_SEED = 3_000_000  # they drop several due times as one range
NODE_DRAIN_SEEDS = range(250_000, 260_000)
SHARED_PAUSE_SEEDS = range(200_000, 300_000)  # a job shares each pause with another job, and leaves it alone
WEIGHTS = {}
performed = collections.Counter()


def operation(weight):
    def register(function):
        WEIGHTS[function] = weight
        return function
    return register


def a_job(story):
    return story.numbers.choice(list(story.jobs.values()))


def some_values(story, may_have_version=True):
    declared = story.first.fields.get("params", {})
    values = {"region": story.numbers.choice(("eu", "us", "us"))} if declared else {}
    if "version" in declared and may_have_version:
        values["version"] = str(story.numbers.randint(1, 3))
    return values


def some_sets(story, values):
    """Without a region, a job with `each` runs all sets."""
    runs_all = "each" in story.first.fields and story.numbers.random() < 0.5
    return {name: value for name, value in values.items() if name != "region" or not runs_all}


def toggle(story, what, whom):
    """Returns whether it holds from now on."""
    begins = not story.is_now(what, whom)
    (story.ledger.begin if begins else story.ledger.end)(what, whom, story.now)
    return begins


# --- commands ---

@operation(7)
def plan(story):
    job = a_job(story)
    faults = ["none", "none", "always", "always", "attempt-1"] + ["us", "us", "eu"] * ("params" in story.first.fields) + list(story.agents)
    fault, is_slow = story.numbers.choice(faults), story.numbers.random() < (0.6 if job.concurrency == "replace" else 0.25)
    story.journal.plan(job.key, fault, is_slow)
    return f"{job.key} fails: {fault}" + ", and is slow" * is_slow


# --- requests for work ---

@operation(5)
def trigger(story, values=None):
    values = values or some_sets(story, some_values(story))
    only = story.host_numbers.choice((None, *story.machines(story.first, story.now))) if story.kind == "all hosts" else None
    body = {**({"params": values} if values else {}), **({"hosts": [only]} if only else {})}
    run = story.api("POST", f"/jobs/{story.first.id}/trigger", body or None)
    for region in story.regions(values):
        story.ask(story.first, "trigger", instant(run["scheduled_time"]), region, only=only)
    return str(values) + f" on {only}" * bool(only)


@operation(2)
def backfill(story):
    """Of two due times: recent ones, or those of the day before."""
    values = some_sets(story, some_values(story, may_have_version=False))
    last = (story.now // BEAT_S - story.numbers.choice((0, 1, 2, 4320))) * BEAT_S
    body = {"from": rfc3339(last - BEAT_S), "to": rfc3339(last), **({"params": values} if values else {})}
    path = f"/jobs/{story.first.id}/backfill"

    def preview(region):
        asked = {**body, "params": {"region": region}} if "each" in story.first.fields else body
        return (story.api("POST", path + "?dry_run=true", asked, may_refuse=(409,)) or {}).get("slots", ())
    times = [(time, region) for region in story.regions(values) if "schedule" in story.first.fields for time in preview(region)]
    if not times or not (answer := story.api("POST", path, body, may_refuse=(409,))):
        return None
    known, is_as_previewed = len(story.ledger.work), answer["total"] == len(times)  # a run of these times may have ended in between
    for time, region in times if is_as_previewed else itertools.product((body["from"], body["to"]), story.regions(values)):
        story.ask(story.first, "backfill", instant(time), region)
    for work in story.ledger.work[known:]:
        work.withdrawn = NO if is_as_previewed else MAYBE
        work.may_be_left_out = not is_as_previewed and any((other.line, other.time) == (work.line, work.time) for other in story.ledger.work[:known])
    return f"{times} {values}"


@operation(14)
def call(story):
    if story.kind != "a call":
        return None
    key, values, time = story.numbers.choice("abc"), some_values(story), story.now // 1 + 0.125
    time += time < story.now  # a time in the past would mean now
    if calls.with_key(story, key) and story.call_numbers.random() < 0.25:
        return calls.delete(story, key)
    calls.note_newer(story, key)
    if story.api("POST", f"/jobs/{story.first.id}/calls", {"key": key, "at": rfc3339(time), "params": values}).get("replaced"):
        [work for work in story.ledger.work if work.key == key][-1].withdrawn = YES
    story.ask(story.first, "call", time, values.get("region", "eu"), key)
    return f"{key} {values}"


# --- people ---

@operation(1.5)
def cancel(story):
    story.find_work_in_progress()
    if not story.runs:
        return None
    run = story.numbers.choice(story.runs)
    if not story.api("POST", f"/executions/{run['id']}/cancel", may_refuse=(409,)):  # it has ended since the list
        return None
    for work in story.ledger.work:
        if (work.job.id, work.time, work.region) == (run["job_id"], instant(run["scheduled_time"]), run.get("params", {}).get("region", "eu")):
            attempts = story.ledger.attempts(work)
            is_plain = len(attempts) == 1 and attempts[0].execution == run["id"] and run["trigger"] != "replay" and not story.agents
            work.withdrawn = max(work.withdrawn, (YES if is_plain and not attempts[0].result else MAYBE) if work in story.in_progress else NO)
    return f"{run['job_name']} for {run['scheduled_time']}"


def a_problem(story):
    story.violations()
    problems = [problem for problem in story.problems if problem["kind"] in ABOUT_WORK]
    return story.numbers.choice(problems) if problems else None


@operation(2)
def dismiss(story):
    if not (problem := a_problem(story)):
        return None
    if story.api("POST", f"/problems/{problem['id']}/dismiss", {"comment": "not needed"}, may_refuse=(404,)) is None:  # it has ended since the list
        assert problem["id"] not in (other["id"] for other in story.read_problems()), "a listed problem cannot be dismissed"
        return None
    for work in (work for work in story.ledger.work if shows(story.ledger, problem, work)):
        is_in_others = work in story.in_progress or [other for other in story.problems if is_about(other, work)] != [problem]
        is_held_back = story.ledger.holds("drained", work.machine, story.now) and not story.ledger.attempts(work)
        may_fail_anew = is_held_back and work.job.fields.get("autonomous")  # its agent catches up after the drain
        work.dismissed = max(work.dismissed, MAYBE if is_in_others or may_fail_anew else YES)
    since = instant(problem["since"])
    for work in (work for work in story.in_progress if problem["kind"] == "work" and work.time < since and story.ledger.failures(work)):
        if is_about(problem, replace(work, time=since)):  # it would be in the problem if its run had ended on the other hosts
            work.dismissed = max(work.dismissed, MAYBE)
    story.look()
    for work in (work for work in story.in_progress if work.job.id == problem["job_id"]):  # the problem may have grown since the list
        if any(one.result == "failed" and one.ended.end > story.now - MOMENT_S for one in story.ledger.attempts(work)):
            work.dismissed = max(work.dismissed, MAYBE)
    return problem["subject"]


def widen_trigger(story, problem):
    """A retry has the newest time of the problem on each of its hosts, also if that was a trigger for others. It may leave some of them out."""
    time, region = instant(problem["scheduled_time"]), problem["params"].get("region", "eu")
    asked = {work.machine for work in story.ledger.work if (work.job.id, work.origin, work.time, work.region) == (problem["job_id"], "trigger", time, region)}
    for host in sorted(set(problem["hosts"]) - asked) if asked and story.kind == "all hosts" else ():
        story.ledger.work.append(Work(story.first, "trigger", time, region, host, Span(story.now), withdrawn=MAYBE))


@operation(3)
def retry(story, includes_lost=None):
    """It asks for no new work on a host that has done it, so it may not repeat a success."""
    if not (problem := a_problem(story)):
        return None
    failed = story.api("GET", f"/jobs/{story.first.id}/calls?status=failed")["calls"] if problem["kind"] == "calls" else ()
    calls.note_repeat(story, failed)
    body = {"force": True, "include_lost": includes_lost or story.numbers.random() < 0.5}
    answer = story.api("POST", f"/problems/{problem['id']}/retry", body, may_refuse=(409,))
    if not answer:
        return None
    story.ledger.retries.append(story.now)
    widen_trigger(story, problem)
    return f"{problem['subject']}: {answer['plan']} {answer['warnings']}"


@operation(1.5)
def edit(story):
    job = a_job(story)
    job.name = job.key if story.keeps_names else f"{job.key}-{len(story.diary)}"
    story.api("PATCH", f"/jobs/{job.id}", {"name": job.name, "command": f"{story.journal.command(job.key)} # {job.name}"})
    return job.name


def share_pause(story, job):
    """The pause itself never ends."""
    if toggle(story, "paused", job.key):
        story.api("POST", "/jobs", {"name": "bystander", "schedule": "@manually", "command": "true"}, may_refuse=(409,))
        story.pauses[job.key] = story.api("POST", "/pauses", {"jobs": [job.name, "bystander"]})["id"]
        return f"{job.key} and another job"
    path = f"/pauses/{story.pauses.pop(job.key)}"
    story.api("DELETE", f"{path}/jobs/{job.name}")
    rest = story.api("GET", path)
    assert (rest["state"], rest["jobs"]) == ("active", ["bystander"]), f"the other job must stay paused: {rest}"
    performed["leave_pause"] += 1
    return f"goes on without {job.key}"


@operation(1)
def pause(story, job=None):
    job = job or a_job(story)
    if story.seed in SHARED_PAUSE_SEEDS:
        return share_pause(story, job)
    if toggle(story, "paused", job.key):
        story.pauses[job.key] = story.api("POST", "/pauses", {"jobs": [job.name]})["id"]
        return job.key
    story.api("DELETE", f"/pauses/{story.pauses.pop(job.key)}")
    return f"of {job.key} ends"


@operation(1)
def disable(story, job=None):
    job = job or a_job(story)
    word = "disable" if toggle(story, "disabled", job.key) else "enable"
    story.api("POST", f"/jobs/{job.id}/{word}")
    return f"{word} {job.key}"


# --- machines ---

def await_agents(story):
    for name, agent in story.agents.items():
        if not story.is_now("absent", name):
            agent.await_link()


@operation(2)
def outage(story):
    """A crash ends the agents and all commands, too."""
    is_crash = story.numbers.random() < 0.3
    running = [name for name in story.agents if not story.is_now("absent", name)]
    story.note("the node crashes" if is_crash else "the node stops")
    toggle(story, "outage", None)
    story.node.kill9() if is_crash else story.node.stop()
    for name in running * is_crash:
        toggle(story, "absent", name)
    story.wait(story.numbers.choice((1, 30, 50) if story.seed < LONG_OUTAGES_FROM_SEED else (1, 30, 50, 90)))
    story.node.start()
    for name in running * is_crash:
        story.agents[name].spawn().await_link()
        toggle(story, "absent", name)
    await_agents(story)
    toggle(story, "outage", None)
    return "ends"


def drain_node(story):
    """It explains nothing: the work of that time must be done, covered or reported."""
    story.note("the node is drained")
    story.api("PATCH", "/cluster/nodes/node-1", {"drained": True})
    story.wait(story.numbers.choice((1, 30, 50, 90)))
    story.api("PATCH", "/cluster/nodes/node-1", {"drained": False})
    return "ends"


@operation(4)
def absence(story, name=None):
    if not story.agents:
        return None
    name = name or story.numbers.choice((*HOSTS, HOSTS[1]))
    if name not in story.agents:
        return None
    if toggle(story, "absent", name):
        story.agents[name].stop()
        return f"of {name}"
    story.agents[name].start()
    return f"of {name} ends"


@operation(1.5)
def drain(story):
    if HOSTS[1] not in story.agents:
        return None
    is_drained = toggle(story, "drained", HOSTS[1])
    story.api("PATCH", f"/hosts/{HOSTS[1]}", {"draining": is_drained})
    return "begins" if is_drained else "ends"


@operation(1)
def leave(story):
    """A host is removed, or loses the tag that the jobs on all hosts ask for."""
    placements = [job.fields["placement"] for job in story.jobs.values() if isinstance(job.fields.get("placement"), dict)]
    if not placements or any(placement != EACH_HOST for placement in placements) or story.is_now("gone", HOSTS[1]):
        return None
    toggle(story, "gone", HOSTS[1])
    if story.numbers.random() < 0.5:
        story.api("PATCH", f"/hosts/{HOSTS[1]}", {"tags": {"role": None}})
        return "loses its tag"
    story.api("DELETE", f"/hosts/{HOSTS[1]}")
    del story.agents[HOSTS[1]]
    return "is removed"


# --- the story ---

def perform(story, function, *arguments):
    """Never near a due time, so that the order is known."""
    if not OPERATE_AT_S - 0.01 <= story.now % BEAT_S <= BEAT_S / 2:
        story.wait_until(OPERATE_AT_S)
    if (text := function(story, *arguments)) is None:
        return False
    story.note(f"{function.__name__} {text}")
    performed[function.__name__] += 1
    if after.applies(story):
        after.follow(story)
    story.wait(1)
    return True


def mend(story):
    """Ends each disturbance."""
    for job in story.jobs.values():
        story.journal.plan(job.key, "none", False)
        for what, function in (("paused", pause), ("disabled", disable)):
            if story.is_now(what, job.key):
                perform(story, function, job)
    for name in HOSTS:
        if story.is_now("absent", name):
            perform(story, absence, name)
    if story.is_now("drained", HOSTS[1]):
        perform(story, drain)
    story.note("all is mended")


def settle(story):
    for _ in range(ENDS_WITHIN_BEATS):
        story.wait(1)
        story.check()
        if not story.in_progress:
            return
    raise AssertionError("runs stay open")


def disturb(story):
    story.start()
    perform(story, plan)
    for _ in range(BEATS):
        count = story.numbers.choice((0, 1, 1, 2, 2))
        while count:
            count -= perform(story, *story.numbers.choices(list(WEIGHTS), WEIGHTS.values()))
        for function in moves.draw(story) + trials.draw(story):
            perform(story, function)
        if story.seed in NODE_DRAIN_SEEDS and story.numbers.random() < 0.3:
            perform(story, drain_node)
        if text := quiet.mute(story):
            story.note(text)
        story.check()
        story.wait_until(OPERATE_AT_S)


def play(story):
    disturb(story)
    mend(story)
    settle(story)
    if story.problems and perform(story, retry, True):
        settle(story)
    while perform(story, dismiss):
        pass
    story.check()
    assert not story.problems, "all work is done, covered or dismissed, but the list is not empty"
