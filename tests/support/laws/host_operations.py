"""The operations on hosts and rollouts."""
import copy
import random

from support.harness import ENDED

from support.laws.commands import HOSTS
from support.laws.features import make_autonomous
from support.laws.hosts import CHANGING_HOST, LABELS, hosts_with, takers
from support.laws.operations import NothingToDo, a_job, change, one_of, operation, perform, unless_refused
from support.laws.world import Violation


def on_all_hosts(world, job):
    """This job if it has rollouts, or else another that has."""
    for one in (job, *world.jobs.values()):
        if one.is_on_all and one.fields["placement"] != "all" and "autonomous" not in one.fields:
            return one
    raise NothingToDo


def open_rollouts(world):
    return [run for run in world.runs.values() if run["status"] not in ENDED and run.get("hosts", {}).get("pending")]


def begin(world, job, start):
    perform(world, {"do": start, "job": job.key} if start == "trigger" else {"do": start})
    world.settle()


@operation(0.5, 0.5, on_hosts=True)
def drain(world):
    """Or ends the drain."""
    host = world.hosts[CHANGING_HOST]
    host.is_drained = not host.is_drained
    world.api("PATCH", f"/hosts/{host.name}", {"draining": host.is_drained})


@operation(0.5, 0.5, one_of(label=list(LABELS)), on_hosts=True)
def relabel(world, label):
    """Takes the tags or the scope from the host, or gives them back."""
    host = world.hosts[CHANGING_HOST]
    host.labels ^= {label}
    removal = dict.fromkeys(LABELS[label]) if label == "tags" else None
    world.api("PATCH", f"/hosts/{host.name}", {label: LABELS[label] if label in host.labels else removal})


@operation(0.2, 0.7, one_of(name=HOSTS, is_crash=(False, True)), on_hosts=True)
def restart_agent(world, name, is_crash):
    """Ends no command, and starts none twice."""
    agent = world.agents[name]
    agent.kill9() if is_crash else agent.stop()
    agent.start()


@operation(0.6, 0.4, a_job(seed=range(4)), on_hosts=True)
def hand_over(world, job, seed):
    """Gives the due times of a job to its hosts, or takes them back."""
    is_autonomous = "autonomous" in job.fields
    change(world, job, job.name, {**job.fields, "autonomous": None} if is_autonomous else make_autonomous(random.Random(seed), job.fields))
    world.api("PUT", f"/jobs/{job.id}", world.document(job))


@operation(0.4, draw=a_job(start=("trigger", "tick"), gives_up=(False, False, True)), on_hosts=True)
def absence(world, job, start, gives_up):
    """An agent is stopped when runs begin. It is back before its host is lost, which would take half a minute."""
    job = on_all_hosts(world, job)
    world.disturbed_steps.add(world.step)
    world.stop_agent(CHANGING_HOST)
    begin(world, job, start)
    waiting = [run["id"] for run in open_rollouts(world) if world.host_runs(run).get(CHANGING_HOST, {}).get("reason") == "host_absent"]
    for run in waiting if gives_up else ():
        world.api("POST", f"/runs/{run}/hosts/{CHANGING_HOST}/give-up")
        world.given_up.add(run)
    world.start_agent(CHANGING_HOST)
    world.settle()
    started = {attempt.execution for attempt in world.commands.attempts() if attempt.node == CHANGING_HOST}
    for run in (world.runs[one] for one in waiting):
        if (run["id"] in started) == gives_up and not run["hosts"]["stopped"] and not world.jobs[run["key"]].is_paused:
            raise Violation(8, f"{run['id']} of {run['key']} {'gave up' if gives_up else 'waited for'} {CHANGING_HOST}: {run['host_runs']}")


@operation(0.5, draw=a_job(start=("trigger", "trigger", "tick"), then=(None, None, {"do": "failover", "is_crash": False})), on_hosts=True)
def pause_run(world, job, start, then):
    """Pauses the rollouts of a job while their first hosts run, lets these end, does `then`, and resumes."""
    job = on_all_hosts(world, job)
    world.disturbed_steps.add(world.step)
    world.commands.hold(job.key)
    begin(world, job, start)
    paused = [run for run in open_rollouts(world) if run["key"] == job.key and run["status"] == "running"]
    for run in paused:
        world.api("POST", f"/runs/{run['id']}/pause")
    unstarted = {(run["id"], name) for run in paused for name, result in world.host_runs(run).items() if result["status"] == "pending"}
    world.holds_rollouts = True
    world.commands.release()
    if then:
        perform(world, then)
    world.settle()
    if started := unstarted & {(attempt.execution, attempt.node) for attempt in world.commands.attempts()}:
        raise Violation(8, f"a paused run of {job.name} has started hosts: {started}")
    world.holds_rollouts = False
    for run in paused:
        if world.runs[run["id"]]["status"] not in ENDED:  # a failure can stop it
            world.api("POST", f"/runs/{run['id']}/resume")


@operation(0.8, draw=a_job(mends=(True, True, False)), on_hosts=True)
def replay_failed_hosts(world, job, mends):
    """Of the newest run in which a host did not succeed."""
    job = on_all_hosts(world, job)
    runs = [run for run in world.history(job.key) if run["host_runs"] and hosts_with(run, "status", "failed", "skipped")]
    if not runs or "ping" in job.fields:
        raise NothingToDo
    original = max(runs, key=lambda run: run["time"])
    if mends:
        world.commands.set_fault(job.key, None)
    replay = unless_refused((409, 422), world, "POST", f"/runs/{original['id']}/replay", {"hosts": "failed"})["id"]
    world.replays[replay] = original, copy.deepcopy(job)
    world.replays_of_failed_hosts.add(replay)
    world.settle()
    used = {attempt.node for attempt in world.commands.attempts() if attempt.execution == replay}
    needed = hosts_with(original, "status", "failed") & takers(world.hosts, job.fields["placement"])
    is_complete = world.runs[replay]["status"] in ENDED and not world.runs[replay].get("hosts", {}).get("stopped")
    if used & hosts_with(original, "status", "success") or (is_complete and needed - used):
        raise Violation(8, f"the replay of the failed hosts of {original['id']} ran on {sorted(used)}, after {original['host_runs']}")
