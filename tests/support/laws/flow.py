"""What a pipeline should do, worked out from its jobs. A pipeline has one first job, and each other job runs after all of its parents."""
from dataclasses import dataclass, field

FIRST = "a"
CALLED = "f"  # a job beside the pipeline
NOTHING_TO_DO = 3  # an exit code


@dataclass
class Round:
    first_job: str  # its id
    region: str  # the value of the parameter
    id: str = None
    results: dict = field(default_factory=dict)  # by key: success, skips_rest, failed, cancelled, or None without a run
    outputs: dict = field(default_factory=dict)  # by key, as commands wrote them or marks gave them

    def broken(self):
        return {key for key, result in self.results.items() if result in ("failed", "cancelled")}


@dataclass
class Pass:
    """One way through a round: its beginning, or a resume."""
    round: Round
    forced: set
    marks: dict = field(default_factory=dict)  # the output by key; None: the mark gives none
    refused: str = None  # the key whose approval is refused
    cancelled_at: str = None  # the key that is open when the round is cancelled


@dataclass
class Call:
    job: str  # its id
    key: str  # of the job
    name: str
    region: str  # no other call or round has this value
    time: float
    is_deleted: bool = False
    repeats: int = 0


@dataclass
class Pipeline:
    rounds: list = field(default_factory=list)
    passes: list = field(default_factory=list)  # of this step
    calls: list = field(default_factory=list)
    shared_since: int = None  # how many attempts had started when CALLED got a share of one open run
    shown_inputs: dict = field(default_factory=dict)  # by the id of the run: `approval.inputs` when it was approved
    approvals: dict = field(default_factory=dict)  # by the id of the run: how many attempts of any job had started before


def steps_of(world):
    """The keys, parents first."""
    return sorted(key for key, job in world.jobs.items() if key == FIRST or FIRST in world.above(job))


def is_met(on, result):
    return result in {"success": ("success",), "failed": ("failed",), "any": ("success", "failed")}[on]


def lacks_output(one, job):
    return any(key not in one.round.outputs for key in job.fields.get("env", ()))


def begins_without_output(world, one):
    """Whether a step that would start at once needs an output that the round lacks. The node refuses such a resume."""
    begins = one.forced | one.marks.keys()
    jobs = [world.jobs[key] for key in one.forced]
    return any(lacks_output(one, job) for job in jobs if not begins & world.above(job))


def outcome(world, one, job):
    """Returns the result of a step that is to run, and whether its command starts."""
    if "approval" in job.fields and job.key in (one.refused, one.cancelled_at):
        return "cancelled", False
    if lacks_output(one, job):
        return "failed", False
    if job.key == one.cancelled_at:
        return "cancelled", True
    return {None: "success", "always": "failed", "nothing": "skips_rest", "guard": "skips_rest"}[world.commands.faults.get(job.key)], True


def follow(world, one, made):
    """Brings the round up to date, and yields the keys whose commands start. `made` has the outputs that commands wrote in this pass."""
    results, outputs, begins = one.round.results, one.round.outputs, one.forced | one.marks.keys()
    for key in steps_of(world):
        job, starts = world.jobs[key], False
        if not begins & (world.above(job) | {key}):
            continue
        outputs.pop(key, None)
        if key in one.marks:
            results[key] = "success"
            outputs.update({key: one.marks[key]} if one.marks[key] else {})
        elif one.cancelled_at in world.above(job):
            results[key] = None
        elif not begins & world.above(job) or all(is_met(on, results.get(parent)) for parent, on in job.parents.items()):
            results[key], starts = outcome(world, one, job)
            outputs.update({key: made.get(key)} if starts and results[key] != "cancelled" and "outputs" in job.fields else {})
        else:
            results[key] = None
        if starts:
            yield key
