"""The work that `on` asks for. One seed: a random pipeline, one round with random faults and cancels, and a repair.

A step runs if its parents have ended as it asks. A cleanup comes after all work above it, once for the round and once for the repair."""
import contextlib
import random
from dataclasses import dataclass

from support.world import Fleet, Node, listens

from support.harness import wait_for

SCRIPT = """
read -r code seconds <"plan-$job"
echo "start $job ${ID:-none}" >>journal
echo "id=of-$job" >>"${CHRONOS_OUTPUTS:-/dev/null}"
[ "$seconds" = 0 ] || sleep "$seconds"
echo "end $job $code" >>journal
exit "$code"
"""
RESULTS = {"0": "done", "1": "failed", "3": "empty"}
CONDITIONS = ["success"] * 4 + ["not_failed", "always"] * 2 + ["any", "failed"]
ACCEPTS = {"success": {"done"}, "failed": {"failed"}, "any": {"done", "failed"}, "not_failed": {"done", "empty", "unneeded"}}
FIRST = "j0"


@dataclass
class Line:
    word: str
    job: str
    value: str  # the output that it got, or its exit code


class Round(contextlib.ExitStack):
    def __init__(self, seed):
        super().__init__()
        self.numbers, self.parents, self.diary = random.Random(seed), {FIRST: {}}, []
        self.has_host = seed % 3 == 0
        for i in range(1, self.numbers.randint(4, 7)):
            near = list(self.parents)[-3:]
            self.parents[f"j{i}"] = {key: self.numbers.choice(CONDITIONS) for key in self.numbers.sample(near, min(i, self.numbers.randint(1, 2)))}
        self.parents["last"] = {list(self.parents)[-1]: "always"}
        self.refused = {key for key in self.parents if not self.is_cleanup(key) and self.numbers.random() < 0.08}

    def is_cleanup(self, key):
        return "always" in self.parents[key].values()

    def above(self, key):
        return {one for parent in self.parents[key] for one in (parent, *self.above(parent))}

    def api(self, method, path, body=None):
        answer = self.node.request(method, "/api/v1" + path, body)
        assert answer.status < 300, f"{method} {path}: {answer}"
        return answer.json

    def start(self):
        self.node = self.enter_context(Node(listens() if self.has_host else None))
        if self.has_host:
            self.enter_context(Fleet(self.node)).add("web-1")
        (self.node.work / "script").write_text(SCRIPT)
        for key, parents in self.parents.items():
            job = {"name": key, "command": f"cd {self.node.work}; job={key}; . ./script", "skip_exit_codes": [3], "approval": key in self.refused}
            if self.has_host and self.numbers.random() < 0.5:
                job["placement"] = {"hosts": ["web-1"]}
            start = {"depends_on": [{"job": parent, "on": on} for parent, on in parents.items()], "env": {"ID": f"${{output:{FIRST}.id:-none}}"}}
            self.api("POST", "/jobs", {**job, **(start if parents else {"schedule": "@manually", "outputs": ["id"]})})

    def plan(self):
        (self.node.work / "journal").write_text("")
        for key in self.parents:
            plan = f"{self.numbers.choice('0000113')} {self.numbers.choice((0, 0, 2, 4))}"
            (self.node.work / f"plan-{key}").write_text(plan + "\n")
            self.diary.append(f"{key} {self.parents[key]}: {plan}" + " refused" * (key in self.refused))

    def journal(self):
        return [Line(*line.split()) for line in (self.node.work / "journal").read_text().splitlines()]

    def has_ended(self):
        for run in self.api("GET", "/executions?status=pending")["executions"]:
            if run["reason"] == "approval":
                self.api("POST", f"/executions/{run['id']}/refuse")
        return self.api("GET", f"/rounds/{self.id}")["status"] not in ("pending", "running")

    def cancel(self):
        """Returns how many cancels have reached the round."""
        count = 0
        for _ in range(self.numbers.choice((0, 0, 1, 1, 2))):
            self.node.clock.step(self.numbers.choice((0.5, 2.7)))
            count += self.node.post(f"/api/v1/rounds/{self.id}/cancel").status == 200
        self.diary.append(f"{count} cancels")
        return count

    def repair(self, failed):
        way = self.numbers.choice(("resume", "trigger"))
        self.diary.append(f"{way} {failed}")
        self.api("POST", f"/rounds/{self.id}/resume" if way == "resume" else f"/jobs/{failed}/trigger")

    def describe(self):
        steps = self.api("GET", f"/rounds/{self.id}")["steps"]
        return "\n".join([*self.diary, *map(str, self.journal()), *(f"{step['job_name']}: {step['status']} {step.get('error')}" for step in steps)])


# --- the law ---

def results_of(journal):
    return {line.job: RESULTS[line.value] for line in journal if line.word == "end"}


def ends_without_run(story, key, ends):
    """What an unmet condition makes of the step; two answers if the order of its parents decides. Empty: all are met."""
    def of_parent(on, end):
        if on == "always" or end in ACCEPTS[on]:
            return "runs"
        return "unneeded" if on == "failed" or end in ("empty", "unneeded") else "blocked"
    each = [{of_parent(on, end) for end in ends[parent]} for parent, on in story.parents[key].items()]
    return {end for possible in each for end in possible if end != "runs" or all("runs" in one for one in each)}


def runs_as_asked(story, journal):
    """Without a cancel."""
    results, ends = results_of(journal), {}
    for key in story.parents:
        possible = ends_without_run(story, key, ends) or {"runs"}
        if "runs" in possible and key != FIRST and not story.above(key) & results.keys():
            possible = possible - {"runs"} | {"unneeded"}
        if key in story.refused and "runs" in possible:
            possible = possible - {"runs"} | {"blocked"}
        if key in results and "runs" not in possible:
            yield f"{key} ran, although its conditions were not met"
        if key not in results and possible == {"runs"}:
            yield f"{key} did not run"
        ends[key] = {results[key]} if key in results else possible - {"runs"}


def cleanups_come_last(story, journal, may_be_stopped, is_repair):
    for key in filter(story.is_cleanup, story.parents):
        own = [i for i, line in enumerate(journal) if (line.word, line.job) == ("start", key)]
        above = [i for i, line in enumerate(journal) if line.job in story.above(key)]
        if len(own) > 1:
            yield f"the cleanup {key} ran twice"
        if own and above and own[0] < above[-1]:
            yield f"the cleanup {key} began before the end of {journal[above[-1]].job}"
        if own and not above and not is_repair:
            yield f"the cleanup {key} ran, although nothing above it had started"
        if above and not own and set(story.parents[key].values()) == {"always"} and not may_be_stopped:
            yield f"the cleanup {key} did not run"
        if own and journal[own[0]].value != f"of-{FIRST}":
            yield f"the cleanup {key} lacks the output of {FIRST}"


def failures_show(story, journal):
    failed = {key for key, result in results_of(journal).items() if result == "failed"}
    if failed and story.api("GET", f"/rounds/{story.id}")["status"] != "failed":
        yield "a step has failed, and the round has not"
    if hidden := failed - {problem["job_name"] for problem in story.api("GET", "/problems")["problems"]}:
        yield f"no problem shows the failure of {sorted(hidden)}"


def check(story, cancels, is_repair):
    wait_for(story.has_ended, "the end of the round")
    journal = story.journal()
    found = [*cleanups_come_last(story, journal, cancels > 1, is_repair), *failures_show(story, journal)]
    if not cancels and not is_repair:
        found += runs_as_asked(story, journal)
    assert not found, "\n".join(found)
    return journal


def play(story):
    story.start()
    story.plan()
    story.id = story.api("POST", f"/jobs/{FIRST}/trigger")["id"]
    journal = check(story, story.cancel(), False)
    failed = [key for key, result in results_of(journal).items() if result == "failed"]
    if failed:
        story.plan()
        story.repair(story.numbers.choice(failed))
        check(story, 0, True)
