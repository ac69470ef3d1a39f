"""The law of work_law/items.py while everything changes: the seeds from 1,000 on.

Rounds overlap, and get new lists. Users retry and cancel any round or item that they have ever seen, in each way that the API has. Edits
change the list and the shape of the pipeline, retention runs, and the node stops or crashes while runs are open."""
import json
from dataclasses import dataclass

from support.harness import instant, wait_for
from support.work_law import items
from support.work_law.items import NAMES, ONCE, PER_ITEM

FIRST_SEED = 1000
# Each run of the list takes the next number, and notes its round and its items. `check` and `archive` come and go with edits.
SCRIPT = """
who=${CHRONOS_PARAM_WHO:--}
read -r code seconds <"plan-$job-$who"
[ "$seconds" = 0 ] || sleep "$seconds"
if [ "$job" = list ]; then
    LIST=$(($(cat number) + 1))
    echo "$LIST" >number
    GOT="[\\"$CHRONOS_SCHEDULED_TIME\\",$(cat items)]"
    printf 'number=%s\\nitems=%s\\n' "$LIST" "$(cat items)" >>"$CHRONOS_OUTPUTS"
fi
[ "$job" != load ] || echo "made=$LIST$who" >>"$CHRONOS_OUTPUTS"
[ "$job" != archive ] || [ "$who" = - ] || GOT=null
echo "$job $LIST $who $code ${GOT:-null}" >>journal
exit "$code"
"""
EXTRA = ("check", "archive")
WITH_LOST = {"include_lost": True}
EVERYTHING = {"force": True, **WITH_LOST}


@dataclass
class List(items.Round):
    is_replaced: bool = False


class Story(items.Story):
    def __init__(self, seed):
        super().__init__(seed)
        self.has_retention = seed % 4 != 1
        self.started = {}  # the ids of the parent rounds, by their second
        self.parents = {}  # the parent of each round that a user has seen, also of itself
        self.cancelled, self.extras, self.deleted = set(), set(), set()
        self.has_changed_shape = self.archive_gathers = False

    def start(self):
        super().start()
        (self.node.work / "script").write_text(SCRIPT)
        (self.node.work / "number").write_text("0")
        self.api("PATCH", "/jobs/list", {"concurrency": "allow"})
        self.change_source()

    def plan(self, share_of_faults):
        for job, who in [(job, who) for job in ("list", *PER_ITEM, *EXTRA, "report") for who in (*NAMES, ONCE)]:
            fails = self.numbers.random() < share_of_faults / (3 if job == "list" else 1)
            (self.node.work / f"plan-{job}-{who}").write_text(f"{int(fails)} {self.numbers.choice((0, 0, 1, 3))}\n")

    def lists(self):
        """Each list that a round has had, the oldest first."""
        found = []
        for line in (line for line in self.journal() if line.job == "list"):
            time, names = json.loads(line.got)
            round_id = self.started[int(instant(time))]
            for earlier in found:
                earlier.is_replaced |= earlier.id == round_id
            found += [List(round_id, line.number, names, round_id in self.cancelled)] * (line.code == "0")
        return found

    # --- what users do ---

    def begin_round(self):
        self.node.clock.step(1)
        self.change_source()
        run = self.api("POST", "/jobs/list/trigger")
        round_id = run["round"]  # a trigger continues the newest round if its `list` has failed or was cancelled
        self.started[int(instant(run["scheduled_time"]))] = self.parents[round_id] = round_id
        return round_id

    def draw_round(self):
        return self.numbers.choice(list(self.started.values())[-2:])

    def draw_target(self):
        """One of the two newest rounds, or an item that it has or has had."""
        for run in self.node.executions("extract"):
            if run["round"] not in self.parents and (found := self.api("GET", f"/rounds/{run['round']}", may_refuse=True)):
                self.parents[run["round"]] = found["item"]["parent"]
        parent = self.draw_round()
        return self.numbers.choice([parent, *(one for one, above in self.parents.items() if above == parent)])

    def asks(self, path, body=None):
        return path, self.api("POST", path, body, may_refuse=True) is not None

    def cancel(self):
        target = self.draw_target()
        answer = self.asks(f"/rounds/{target}/cancel")
        self.cancelled |= {self.parents[target]} if answer[1] else set()
        return answer

    def resume(self):
        return self.asks(f"/rounds/{self.draw_target()}/resume", WITH_LOST)

    def retry(self):
        return self.asks(f"/rounds/{self.draw_target()}/retry", EVERYTHING)

    def retry_problem(self):
        problems = [problem for problem in self.problems() if problem["job_id"]]
        return problems and self.asks(f"/problems/{self.numbers.choice(problems)['id']}/retry", EVERYTHING)

    def retry_job(self):
        return self.asks(f"/jobs/{self.numbers.choice(('list', *PER_ITEM, 'report'))}/retry", {**EVERYTHING, "all": True})

    def list_again(self):
        self.change_source()
        return self.asks(f"/rounds/{self.draw_round()}/resume", {"from": ["list"]})

    # --- edits ---

    def change_source(self):
        (self.node.work / "items").write_text(json.dumps(self.literal or self.draw_items(0)))

    def edit_list(self):
        self.literal = self.draw_items(1) if self.numbers.random() < 0.5 else None
        self.api("PATCH", "/jobs/extract", {"each": self.literal or "${output:list.items}"})
        self.change_source()
        return self.literal

    def edit(self):
        job = self.numbers.choice((*PER_ITEM, "report"))
        places = [None, {"hosts": ["web-1"]}] if self.has_host else [None, "spread"]
        fields = self.numbers.choice(({"max_concurrent": self.numbers.randint(1, 4)}, {"placement": self.numbers.choice(places)},
                                      {"retry_policy": {"max_attempts": self.numbers.randint(1, 2), "initial_interval": "1s"}}))
        self.api("PATCH", f"/jobs/{job}", fields)
        return job, fields

    def delete(self, job):
        self.api("DELETE", f"/jobs/{job}?cancel=true")
        self.extras.remove(job)
        self.deleted.add(job)
        self.cancelled |= set(self.started.values()) if job == "check" else set()  # it may have been running

    def insert_step(self):
        """Puts `check` between extract and load, or takes it out."""
        self.has_changed_shape = True
        if "check" in self.extras:
            self.api("PATCH", "/jobs/load", {"depends_on": ["extract"]})
            self.delete("check")
        else:
            self.create("check", depends_on=["extract"])
            self.extras.add("check")
            self.api("PATCH", "/jobs/load", {"depends_on": ["check"]})
        return sorted(self.extras)

    def move_step(self):
        """Creates `archive` below load, moves it into or out of the items, or deletes it."""
        self.has_changed_shape, self.archive_gathers = True, not self.archive_gathers
        if "archive" not in self.extras:
            self.create("archive", depends_on=["load"], gather=self.archive_gathers, env={"GOT": "${output:load.made}"})
            self.extras.add("archive")
        elif self.numbers.random() < 0.75:
            self.api("PATCH", "/jobs/archive", {"gather": self.archive_gathers})
        else:
            self.delete("archive")
        return sorted(self.extras), self.archive_gathers

    # --- a new leader ---

    def restart(self):
        self.node.stop()
        self.node.start()
        self.node.clock.step(0.1)

    def crash(self):
        """The commands end with the process, and so would the agent."""
        if self.has_host:
            return self.restart()
        self.node.kill9()
        self.node.start()
        return self.node.clock.step(0.1)

    def disturb(self):
        repairs = (self.resume, self.resume, self.retry, self.retry, self.retry_problem, self.retry_problem, self.retry_job, self.list_again, self.list_again)
        others = (self.cancel, self.begin_round, self.edit_list, self.edit, self.insert_step, self.move_step, self.restart, self.crash)
        for _ in range(self.numbers.randint(3, 9)):
            self.node.clock.step(self.numbers.choice((0.2, 1.1, 2.5, 9)))
            act = self.numbers.choice((*repairs, *others))
            if act in repairs:
                self.plan(0.15)
            self.diary.append(f"after {len(self.journal())} lines: {act.__name__} {act()}")


# --- the law ---

def is_done_later(story, journal, one, work):
    """By a later round, even before this list. That leaves no problem, and a retry takes it for its own extract, which has no outputs."""
    return any(work in items.done_in(journal, other.number) for other in story.lists() if other.id > one.id)


def work_is_done_once(story, journal, one):
    done = items.done_in(journal, one.number)
    for job, who in set(done):
        follows_each_repair = (job, story.gathers_on) == ("report", "any")
        if who not in (one.items if job in (*PER_ITEM, "check") else (*one.items, ONCE)):
            yield f"{job} ran for {who}, which is not in the list"
        if done.count((job, who)) > 1 and not follows_each_repair and job not in story.deleted:  # a deleted job comes back as a new one
            yield f"{job} was done twice for {who}"
        if job == "load" and ("extract", who) not in done[:done.index((job, who))] and not is_done_later(story, journal, one, ("extract", who)):
            yield f"load was done for {who} before extract"


def archive_gets_the_whole(journal, one):
    for at, line in enumerate(journal):
        if (line.job, line.number, line.who) == ("archive", one.number, ONCE):
            whole = [(who, one.number + who) for who in one.items if ("load", who) in items.done_in(journal[:at], one.number)]
            if len(whole) < len(one.items) or [(item["params"]["who"], item["value"]) for item in json.loads(line.got)] != whole:
                yield f"archive got {line.got}"


def lacks_show(story, journal, one, subjects):
    """A step that an edit has kept from its items has one problem for all of them."""
    lacking = [(job, who) for job, who in items.lacking_work(journal, one) if job != "extract" or not is_done_later(story, journal, one, ("extract", who))]
    shown = story.api("GET", f"/rounds/{one.id}", may_refuse=story.has_retention) or {}
    status = shown.get("status")
    if any((step["job_name"], step["status"]) == ("list", "lost") for step in shown.get("steps", ())):  # a repeated list, which has left no line
        yield from [f"it has the status {status}, although its new list was lost"] * (status != "failed")
        return
    if status == "success" and lacking:
        yield f"it is green without {lacking}"
    if status not in (None, "success") and not (lacking or one.was_cancelled or story.has_changed_shape or story.gathers_on == "any"):
        yield f"it has the status {status}, and lacks nothing"

    for job, who in lacking if not one.was_cancelled else ():
        is_explained = who in subjects or (job == "report" and subjects) or (story.has_changed_shape and ONCE in subjects)
        if not is_explained and not items.is_covered(journal, one, job, who) and not is_done_later(story, journal, one, (job, who)):
            yield f"{job} lacks {who}, and no problem shows that"


def check(story):
    wait_for(story.is_quiet, "the end of all runs")
    journal = story.journal()
    subjects = {(problem.get("params") or {}).get("who", ONCE) for problem in story.problems() if problem["job_id"]}
    found = [f"list {one.number}: {text}" for one in story.lists()
             for text in (*work_is_done_once(story, journal, one), *items.gathers_tell_the_truth(story, journal, one), *archive_gets_the_whole(journal, one),
                          *(() if one.is_replaced else lacks_show(story, journal, one, subjects)))]
    assert not found, "\n".join(found)


def repair_all(story):
    """Without faults, one resume of the newest round does all that it lacks."""
    story.plan(0)
    newest = list(story.started.values())[-1]
    story.diary.append(f"the last resume: {story.asks(f'/rounds/{newest}/resume', WITH_LOST)}")
    check(story)
    if story.has_retention and newest in story.cancelled and not story.api("GET", f"/executions/{newest}", may_refuse=True):
        return  # a cancelled round has no problem that would keep its runs from retention

    steps = story.api("GET", f"/rounds/{newest}")["steps"]
    left = [(step["job_name"], step["status"], step.get("error")) for step in steps
            if step["status"] not in ("success", "not_planned") and (step["job_id"] or step["status"] == "skipped")]  # the failure of a deleted job stays
    assert not left, f"after the last resume, the newest round has {left}"


def play(story):
    story.start()
    for _ in range(items.ROUNDS):
        story.plan(story.numbers.choice((0, 0.15, 0.3)))
        story.diary.append(f"after {len(story.journal())} lines: round {story.begin_round()}")
        story.disturb()
        check(story)
    repair_all(story)
