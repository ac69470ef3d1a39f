"""The work law for a join across rounds, and for corrections. Two sources write what they did, and the join writes which of these it got.

The join never mixes regions, and takes no pair twice. A source's result that the other source has answered is joined, or a later one is, or a
problem shows its region. A correction never adds a problem to its job. The law reads no status or reason of a run."""
import collections
import contextlib
import random

from support.world import START, Node

from support.harness import instant

BEAT_S, BEATS = 20, 5
SCHEDULES = {"a": f"*/{BEAT_S} * * * * *", "b": f"2-59/{BEAT_S} * * * * *"}
SHAPES = {"none": {}, "default": {"params": {"region": {"default": "eu"}}}}
REGULAR = {"none": {"-"}, "default": {"eu"}}  # the regions of a due time
SOURCE = """r=${{CHRONOS_PARAM_REGION:--}}; cd {folder}; echo "id=$CHRONOS_EXECUTION_ID" >>$CHRONOS_OUTPUTS
test -e bad-{job}-$r && {{ echo {job} $r $CHRONOS_EXECUTION_ID failed >>journal; exit 1; }}; echo {job} $r $CHRONOS_EXECUTION_ID done >>journal"""
Line = collections.namedtuple("Line", "job region id result")  # the join has the ids of its inputs in the last two


class JoinStory(contextlib.ExitStack):
    def __init__(self, seed):
        super().__init__()
        self.numbers, self.diary = random.Random(seed), []
        self.given_up = set()  # ids of results
        self.shapes = {"a": self.numbers.choice(list(SHAPES)[1:]), "b": self.numbers.choice(list(SHAPES))}
        if self.numbers.random() < 0.5:
            self.shapes = dict(zip("ba", self.shapes.values()))
        self.is_scheduled = self.numbers.random() < 0.7

    def start(self):
        self.node = self.enter_context(Node(now=START + 5))
        self.folder = self.node.work
        (self.folder / "journal").touch()
        for job in "ab":
            self.node.create(name=job, schedule=SCHEDULES[job] if self.is_scheduled else "@manually", outputs=["id"], **SHAPES[self.shapes[job]],
                             command=SOURCE.format(folder=self.folder, job=job))
        self.node.create(name="join", depends_on=["a", "b"], env={"A": "${output:a.id}", "B": "${output:b.id}"},
                         command=f'echo join "$CHRONOS_PARAM_REGION" $A $B >>{self.folder}/journal')

    def journal(self):
        return [Line(*line.split()) for line in (self.folder / "journal").read_text().splitlines()]

    def problems(self, job=None):
        return self.node.get("/api/v1/problems" + (f"?job={job}" if job else "")).json["problems"]

    def describe(self):
        runs = [f"run of join: {run.get('params')} {run['scheduled_time'][14:23]} {run['status']} {run['error']}" for run in reversed(self.node.executions("join"))]
        return "\n".join([f"{self.shapes}, scheduled: {self.is_scheduled}", *self.diary, *(" ".join(word[-6:] for word in line) for line in self.journal()), *runs,
                          *(f"problem {one['subject']}: {one['cause']}" for one in self.problems())])

    # --- operations ---

    def trigger(self, job):
        region = self.numbers.choice((None, "us", "asia")) if self.shapes[job] != "none" else None
        self.node.trigger(job, **({"params": {"region": region}} if region else {}))
        return region

    def plan(self, job):
        for old in self.folder.glob(f"bad-{job}-*"):
            old.unlink()
        region = self.numbers.choice((None, "eu", "us", "asia", "-"))
        (self.folder / f"bad-{job}-{region}").touch()
        return f"fails for {region}"

    def retry(self, job, **body):
        before = self.problems(job)
        if not before:
            return None
        problem = self.numbers.choice(before)
        if self.numbers.random() < 0.7:
            (self.folder / f"bad-{job}-{problem['params'].get('region', min(REGULAR[self.shapes[job]]))}").unlink(missing_ok=True)
        answer = self.node.post(f"/api/v1/problems/{problem['id']}/retry", {"force": True, **body})
        assert answer.status in (200, 409), answer
        if answer.status == 200 and "params" in body and "join" in problem["blocks"]:
            self.give_up(problem)
        self.node.clock.step(0.5)
        assert {one["id"] for one in self.problems(job)} <= {one["id"] for one in before}, f"a retry has added a problem to {job}"
        return f"{problem['subject']}: {answer.status} {body}"

    def give_up(self, problem):
        """A correction calls the values of this problem a mistake. So nobody wants the join that the problem has shown as blocked."""
        region = problem["params"].get("region", "eu")
        self.given_up |= {line.id for line in self.journal() if line.job not in ("join", problem["job_name"]) and line.region == region}

    def correct(self, job):
        return self.shapes[job] != "none" and self.retry(job, params={"region": self.numbers.choice(("eu", "us"))}, comment="a typo")

    # --- the law ---

    def violations(self):
        lines = self.journal()
        sources = {line.id: line for line in lines if line.job != "join"}
        joins = [line for line in lines if line.job == "join"]
        for join in joins:
            inputs = sources[join.id], sources[join.result]
            if {one.region for one in inputs} - {"-", join.region} or any(one.result != "done" for one in inputs):
                yield f"the join has run on wrong inputs: {join}"
        if len(set(joins)) < len(joins):
            yield "the join has taken a pair twice"
        used = {one for join in joins for one in (join.id, join.result)}
        shown = {one["params"].get("region", "eu") for one in self.problems()}
        for index, line in enumerate(lines):
            if line.job != "join" and line.result == "done" and line.region not in ("-", *shown) and self.is_owed(line, lines[index + 1:], used):
                yield f"no problem shows that the join lacks {line}"

    def is_owed(self, line, later, used):
        other = "b" if line.job == "a" else "a"
        if line.id in used | self.given_up or any((one.job, one.region) == (line.job, line.region) for one in later):
            return False
        answers = [one for one in later if one.job == other]
        if any(one.result == "failed" and one.region in ("-", line.region) for one in answers):
            return False  # the problem of that source has shown it, and a correction may have closed that
        return any(one.region in ("-", line.region) or line.region not in REGULAR[self.shapes[other]] for one in answers)

    def play(self):
        self.start()
        operations = (self.trigger,) * 4 + (self.plan,) * 3 + (self.retry, self.retry, self.correct)
        for _ in range(BEATS):
            for _ in range(self.numbers.randrange(5)):
                operation, job = self.numbers.choice(operations), self.numbers.choice("ab")
                self.diary.append(f"{self.node.clock.now() - START:.1f} {operation.__name__} {job}")
                self.diary[-1] += f" {operation(job)}"
                self.node.clock.step(1)
            self.node.clock.step(BEAT_S - (self.node.clock.now() - 5) % BEAT_S)
            found = list(self.violations())
            assert not found, "\n".join(found)


def displaced_runs(seed):
    """Two equal pipelines have parents that are due each minute, and a person triggers the parents of one. Its join runs whenever that of the
    undisturbed twin does, unless a trigger has started it since the twin's previous run."""
    numbers = random.Random(seed)
    first = numbers.randrange(0, 60, 4)
    seconds = [(first + gap) % 60 for gap in numbers.sample(range(0, 30, 4), numbers.choice((2, 3)))]  # so the partners are clear
    shape = SHAPES[numbers.choice(list(SHAPES))]
    with Node(now=START + 1) as node:
        for side in "own", "twin":
            for second in seconds:
                node.create(name=f"{side}-{second}", schedule=f"{second} * * * * *", command="true", **shape)
            node.create(name=side, depends_on=[f"{side}-{second}" for second in seconds], command="true")
        node.clock.step(120)
        triggers = []
        for _ in range(4):
            node.clock.step(numbers.randrange(8, 90, 4))  # never at a due time
            triggers.append(node.trigger(f"own-{numbers.choice(seconds)}")["id"])
        node.clock.step(90)
        own = [(instant(run["started_at"]), run["round"] in triggers) for run in node.executions("own")]
        twin = sorted(instant(run["started_at"]) for run in node.executions("twin"))
    for previous, start in zip(twin, twin[1:]):
        if not any(abs(at - start) < 0.5 or (is_triggered and previous < at < start) for at, is_triggered in own):
            yield f"parents at the seconds {seconds}: the join lacks its run at {start - START:.0f} s; it has {[(round(at - START), by_hand) for at, by_hand in own]}"
