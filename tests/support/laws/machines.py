"""Law 12: each node has its own files. So a command runs where it was created, or where its last success or its parent has left them.

No operation keeps a node away for five minutes, and no schedule is that frequent. So only a run without a wait may move, and it must say so."""
from support.laws.commands import HOSTS


def nodes_of(attempts, run):
    """Where its commands have really run, in order."""
    return [one.node for one in attempts if one.execution == run["id"] and one.node not in (*HOSTS, "elsewhere")]


def check_step(world, attempts, run):
    parents = world.parents_of(run)
    unedited = {job.key: job for job in world.unedited()}
    if len(parents) != 1 or parents[0]["key"] not in unedited or unedited[parents[0]["key"]].is_on_all:
        return
    files, nodes = nodes_of(attempts, parents[0]), nodes_of(attempts, run)
    if files and nodes and nodes[-1] != files[-1]:
        yield f"{run['id']} ran on {nodes[-1]}, but the files of its parent are on {files[-1]}"


def check_job(world, attempts, job, run):
    """Runs of one step may all start before the first has succeeded, so each of their nodes counts."""
    earlier = [one for one in world.history(job.key) if job.changed_step < one["step"] < world.step and one["status"] == "success"]
    files = {node for one in earlier if "placement_note" not in one and "call" not in one for node in nodes_of(attempts, one)[-1:]}
    nodes = nodes_of(attempts, run)
    if files and nodes and nodes[-1] not in files:
        yield f"{run['id']} ran on {nodes[-1]}, but the files of {job.name} are on {sorted(files)}"


def check_first_home(attempts, job, run):
    """Failures, edits and restarts change nothing. But a job may have settled elsewhere while it had a parent or another placement."""
    versions = [job.fields, *(fields for _, _, fields in job.earlier)]
    if not job.first_home or any(fields.keys() & {"placement", "each", "ping", "depends_on"} for fields in versions):
        return
    nodes = nodes_of(attempts, run)
    if nodes and nodes[-1] != job.first_home:
        yield f"{run['id']} ran on {nodes[-1]}, but {job.name} was created on the machine of {job.first_home}"


def may_move(job, run):
    wait = job.fields.get("failover_after")
    return wait == "0s" or (wait is None and run["trigger"] == "manual")


def check_machines(world):
    attempts = world.commands.attempts()
    for job in world.unedited():
        if job.fields.keys() & {"placement", "each"}:
            continue
        for run in world.fresh(job.key):
            if "placement_note" in run and not may_move(job, run):
                yield f"{run['id']} did not wait for its node: it {run['placement_note']}"
            if "placement_note" in run or "call" in run:
                continue
            yield from check_first_home(attempts, job, run)
            yield from check_step(world, attempts, run) if job.parents else check_job(world, attempts, job, run)
