"""The result of a job in a round, worked out from its runs."""
import itertools

FAILED = ("failed", "timeout", "lost")
WEIGHTS = ("failed", "cancelled", "success", "skipped")  # the heaviest first


def has_attempts(run):
    """A run on all hosts lists none."""
    return bool(run["attempts"] or ("hosts" in run and run["started_at"]))


def result_of(runs):
    return min(("failed" if run["status"] in FAILED else run["status"] for run in runs), key=WEIGHTS.index)


def rounds_of(runs):
    """The runs of one job in groups, by scheduled time. A repetition in a later step is a group of its own."""
    def place(run):
        return run["time"], run["step"]
    return [list(group) for _, group in itertools.groupby(sorted(runs, key=place), place)]


def meets(on, result):
    return result in {"success": ("success",), "failed": ("failed",), "any": ("success", "failed")}[on]


def counts_for_health(world, run):
    """True, False, or None where the rules allow both."""
    if run["trigger"] == "backfill":
        return False
    if run["trigger"] == "replay":
        return replay_counts(world, run)
    same_time = [parent for parent in world.parents_of(run) if parent["time"] == run["time"]]
    if not same_time:
        return None if run["trigger"] == "dependency" and run.get("parents") and not world.parents_of(run) else True
    cause = max(same_time, key=lambda parent: parent["step"])
    counts = counts_for_health(world, cause)
    return None if cause["trigger"] == "replay" and not counts else counts


def replay_counts(world, run):
    original, job = world.replays[run["id"]]
    then = next((fields for version, _, fields in job.earlier if version >= original["job_version"]), job.fields)
    if {**then, "depends_on": None} != {**job.fields, "depends_on": None}:  # versions do not hold the parents
        return False
    is_newest = all(other["time"] <= run["time"] for other in world.history(job.key) if other["step"] < run["step"])
    return True if is_newest and counts_for_health(world, original) else None
