"""The work of a list. One seed: a pipeline that fans out and gathers, and some rounds with random lists, faults, cancels, skips and repairs.

Each item's work is done once, a gathering step gets the truth about its whole list, and each lack of work is a problem."""
import contextlib
import json
import random
from dataclasses import dataclass, field

from support.world import Fleet, Node, listens

from support.harness import wait_for
from support.work_law.repairs import RETENTION

SCRIPT = """
who=${CHRONOS_PARAM_WHO:--}
read -r code seconds <"plan-$job-$who"
if [ "$job" = list ]; then
    LIST=$(cat number)
    printf 'number=%s\\nitems=%s\\n' "$LIST" "$(cat items)" >>"$CHRONOS_OUTPUTS"
fi
[ "$job" != load ] || echo "made=$LIST$who" >>"$CHRONOS_OUTPUTS"
[ "$seconds" = 0 ] || sleep "$seconds"
echo "$job $LIST $who $code ${GOT:-null}" >>journal
exit "$code"
"""
NAMES, PER_ITEM = "abcd", ("extract", "load")
ONCE = "-"  # the item of a job that runs once
ROUNDS = 3


@dataclass
class Line:
    job: str
    number: str  # of the list; "none": the run is in no round with one
    who: str
    code: str
    got: str


@dataclass
class Round:
    id: str
    number: str
    items: list
    was_cancelled: bool = False
    skips: list = field(default_factory=list)  # (item, lines of the journal before its skip, and before it was taken back or None)


class Story(contextlib.ExitStack):
    def __init__(self, seed):
        super().__init__()
        self.numbers, self.diary, self.rounds = random.Random(seed), [], []
        self.has_host, self.has_retention, self.gathers_on = seed % 3 == 0, seed % 2 == 0, "any" if seed % 5 == 0 else "success"
        self.has_skips = seed % 4 == 1
        self.literal = self.draw_items(1) if seed % 7 == 0 else None

    def draw_items(self, least):
        return self.numbers.sample(NAMES, self.numbers.randint(least, len(NAMES)))

    def api(self, method, path, body=None, may_refuse=False):
        answer = self.node.request(method, "/api/v1" + path, body)
        assert answer.status < 300 or (may_refuse and answer.status in (404, 409)), f"{method} {path}: {answer}"
        return answer.json if answer.status in (200, 201, 202) else None

    def create(self, name, **fields):
        on_host = {"placement": {"hosts": ["web-1"]}} if self.has_host and name != "list" and self.numbers.random() < 0.5 else {}
        env = {} if name == "list" else {"env": {"LIST": "${output:list.number:-none}", **fields.pop("env", {})}}
        self.api("POST", "/jobs", {"name": name, "command": f"cd {self.node.work}; job={name}; . ./script", **on_host, **env, **fields})

    def start(self):
        self.node = self.enter_context(Node(listens() + RETENTION * self.has_retention))
        if self.has_host:
            self.enter_context(Fleet(self.node)).add("web-1")
        (self.node.work / "script").write_text(SCRIPT)
        (self.node.work / "journal").write_text("")
        self.create("list", schedule="@manually", outputs=["number", "items"])
        self.create("extract", depends_on=["list"], params=["who"], each=self.literal or "${output:list.items}", max_concurrent=self.numbers.randint(1, 4))
        self.create("load", depends_on=["extract"], outputs=["made"])
        self.create("report", depends_on=[{"job": "load", "on": self.gathers_on}], gather=True, env={"GOT": "${output:load.made}"})

    def plan(self, share_of_faults):
        for job, who in [("list", ONCE), ("report", ONCE), *((job, who) for job in PER_ITEM for who in NAMES)]:
            fails = job != "list" and self.numbers.random() < share_of_faults
            (self.node.work / f"plan-{job}-{who}").write_text(f"{int(fails)} {self.numbers.choice((0, 0, 1, 3))}\n")

    def journal(self):
        return [Line(*line.split(" ", 4)) for line in (self.node.work / "journal").read_text().splitlines()]

    def problems(self):
        return self.api("GET", "/problems?limit=1000")["problems"]

    def is_quiet(self):
        self.node.clock.step(1)
        return not any(self.api("GET", f"/executions?status={status}")["executions"] for status in ("pending", "running"))

    def describe(self, has_node=True):
        problems = [f"problem: {one['job_name']} {one.get('params')} {one.get('round')} {one.get('summary')}" for one in (self.problems() if has_node else ())]
        return "\n".join([f"gathers on {self.gathers_on}", *self.diary, *map(str, self.journal()), *problems])

    # --- what users do ---

    def begin_round(self):
        number, items = str(len(self.rounds) + 1), self.literal or self.draw_items(0)
        (self.node.work / "number").write_text(number)
        (self.node.work / "items").write_text(json.dumps(items))
        self.rounds.append(Round(self.api("POST", "/jobs/list/trigger")["id"], number, items))
        self.diary.append(str(self.rounds[-1]))
        wait_for(lambda: self.api("GET", f"/executions/{self.rounds[-1].id}")["status"] == "success", "the list")

    def draw_target(self):
        """The newest round, or one of its items."""
        newest = self.rounds[-1]
        rounds = sorted({run["round"] for run in self.node.executions("extract")})
        items = [one for one in rounds if (self.api("GET", f"/rounds/{one}", may_refuse=True) or {}).get("item", {}).get("parent") == newest.id]
        return self.numbers.choice([newest.id, *items])

    def cancel(self):
        target = self.draw_target()
        self.rounds[-1].was_cancelled |= self.api("POST", f"/rounds/{target}/cancel", may_refuse=True) is not None
        return target

    def retry(self):
        target, lines = self.draw_target(), len(self.journal())
        answer = self.api("POST", f"/rounds/{target}/resume", may_refuse=True)
        if answer and "item" in answer:
            self.take_back(answer["params"]["who"], lines)
        return target, answer is not None

    def skip(self):
        """Skips the first item of the newest round that has failed."""
        newest, lines = self.rounds[-1], len(self.journal())
        for item in self.api("GET", f"/rounds/{newest.id}/items?status=failed&limit=1")["items"]:
            if self.api("POST", f"/rounds/{item['id']}/skip", {"comment": "by hand"}, may_refuse=True):
                newest.skips.append((item["params"]["who"], lines, None))
        return newest.skips

    def take_back(self, who, lines):
        skips = self.rounds[-1].skips
        skips[:] = [(name, since, lines if name == who and until is None else until) for name, since, until in skips]

    def trigger_item(self):
        who = self.numbers.choice(NAMES)
        lines = len(self.journal())
        run = self.api("POST", "/jobs/extract/trigger", {"params": {"who": who}}, may_refuse=True)
        if run and "item" in (self.api("GET", f"/rounds/{run['id']}", may_refuse=True) or {}):
            self.take_back(who, lines)
        return who

    def edit(self):
        job = self.numbers.choice((*PER_ITEM, "report"))
        self.api("PATCH", f"/jobs/{job}", {"description": str(len(self.diary))})
        return job

    def restart(self):
        wait_for(self.is_quiet, "the end of all runs")
        self.node.stop()
        self.node.start()

    def disturb(self):
        for _ in range(self.numbers.randint(0, 6)):
            self.node.clock.step(self.numbers.choice((0.2, 1.1, 2.5, 9)))
            act = self.numbers.choice((self.cancel, self.trigger_item, self.edit, self.restart, *[self.retry] * 5))
            if self.has_skips and self.numbers.random() < 0.3:
                act = self.skip
            if act == self.retry:
                self.plan(0.1)
            self.diary.append(f"after {len(self.journal())} lines: {act.__name__} {act()}")


# --- the law ---

def done_in(journal, number):
    return [(line.job, line.who) for line in journal if (line.number, line.code) == (number, "0")]


def skipped_at(one, line_count):
    return {who for who, since, until in one.skips if since <= line_count and (until is None or line_count < until)}


def work_is_done_once(story, journal, one):
    done = done_in(journal, one.number)
    for at, line in enumerate(journal):
        if line.number == one.number and line.who in skipped_at(one, at):
            yield f"{line.job} ran for {line.who}, which is skipped"

    taken_back = sum(until is not None for _, _, until in one.skips)  # each is a repair, which the report follows
    for job, who in set(done):
        if who not in (*one.items, ONCE):
            yield f"{job} ran for {who}, which is not in the list"
        if done.count((job, who)) > 1 + (taken_back if job == "report" else 0) and (job, story.gathers_on) != ("report", "any"):  # that one follows each repair
            yield f"{job} was done twice for {who}"
        if job == "load" and ("extract", who) not in done[:done.index((job, who))]:
            yield f"load was done for {who} before extract"


def gathers_tell_the_truth(story, journal, one):
    for at, line in enumerate(journal):
        if (line.job, line.number) != ("report", one.number):
            continue
        done = done_in(journal[:at], one.number)
        got = [(item["params"]["who"], item["status"] == "success", item["value"]) for item in json.loads(line.got)]
        seen = [(who, is_done, value if is_done or story.gathers_on == "success" else None) for who, is_done, value in got]
        if seen != [(who, ("load", who) in done, one.number + who if ("load", who) in done else None) for who in one.items]:
            yield f"report got {line.got}"
        if any(value not in (None, one.number + who) for who, _, value in got):
            yield f"report got the value of another item: {line.got}"

        skipped = skipped_at(one, at)
        if any(item["status"] != "skipped" for item in json.loads(line.got) if item["params"]["who"] in skipped):
            yield f"report does not see {skipped} as skipped: {line.got}"
        if story.gathers_on == "success" and not all(is_done or who in skipped for who, is_done, _ in got):
            yield "report ran for a part of the list"


def lacking_work(journal, one):
    done = done_in(journal, one.number)
    wanted = [who for who in one.items if who not in skipped_at(one, len(journal))]
    return [work for work in [*((job, who) for job in PER_ITEM for who in wanted), ("report", ONCE)] if work not in done]


def is_covered(journal, one, job, who):
    """By a later success with the same values: in a newer round, or after a person's trigger."""
    since = max(at for at, line in enumerate(journal) if (line.job, line.number) == ("list", one.number))
    return any((line.job, line.who, line.code) == (job, who, "0") and line.number != one.number for line in journal[since:])


def lacks_show(story, journal, one, subjects):
    lacking = lacking_work(journal, one)
    shown = story.api("GET", f"/rounds/{one.id}", may_refuse=story.has_retention and one is not story.rounds[-1])
    if shown and not one.was_cancelled and (shown["status"] == "success") == bool(lacking):
        yield f"it has the status {shown['status']}, and lacks {lacking}"
    if shown and shown["status"] == "success" and lacking:
        yield f"it is green without {lacking}"

    for job, who in lacking if not one.was_cancelled else ():
        is_explained = who in subjects or (job == "report" and subjects)
        if not is_explained and not is_covered(journal, one, job, who):
            yield f"{job} lacks {who}, and no problem shows that"


def check(story):
    wait_for(story.is_quiet, "the end of all runs")
    journal, problems = story.journal(), story.problems()
    subjects = {(problem.get("params") or {}).get("who", ONCE) for problem in problems}
    found = [f"list {one.number}: {text}" for one in story.rounds
             for text in (*work_is_done_once(story, journal, one), *gathers_tell_the_truth(story, journal, one), *lacks_show(story, journal, one, subjects))]

    causes = {who for one in story.rounds for _, who in lacking_work(journal, one)} | {line.who for line in journal if line.code != "0"}
    found += [f"nothing explains the problem of {who}" for who in subjects - causes]
    assert not found, "\n".join(found)


def repair_all(story):
    """Without faults, one retry of the newest round does all that it lacks."""
    story.plan(0)
    newest = story.rounds[-1]
    story.diary.append(f"the last retry: {story.api('POST', f'/rounds/{newest.id}/resume', may_refuse=True) is not None}")
    check(story)
    lacking = lacking_work(story.journal(), newest)
    assert not lacking, f"after the last retry, the newest round lacks {lacking}"


def play(story):
    story.start()
    for _ in range(ROUNDS):
        story.plan(story.numbers.choice((0, 0.15, 0.3)))
        story.begin_round()
        story.disturb()
        check(story)
    repair_all(story)
