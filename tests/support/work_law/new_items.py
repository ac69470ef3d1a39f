"""The work of a step with `only_new`. One seed: files arrive, grow, are corrected and leave, under edits, pauses, outages and retention.

No version of a file is started twice or before it has settled, each version that stays is started, and each failure is a problem until a
retry or a correction has succeeded."""
import contextlib
import os
import random
from dataclasses import dataclass

from support.world import Fleet, Node, listens

from support.harness import instant, wait_for
from support.work_law.repairs import RETENTION

# The size of a file is its version. A run fails while the file "bad-NAME" exists.
SCRIPT = """
name=${CHRONOS_PARAM_PATH##*/}
[ ! -e "slow-$name" ] || sleep 25
code=0
[ ! -e "bad-$name" ] || code=1
echo "$name $CHRONOS_PARAM_SIZE $code $CHRONOS_SCHEDULED_TIME" >>journal
exit "$code"
"""
NAMES = "abcde"
PERIOD_S, STEPS = 10, 30


@dataclass
class Line:
    name: str
    version: int
    has_failed: bool
    due: float


class Story(contextlib.ExitStack):
    def __init__(self, seed):
        super().__init__()
        self.numbers, self.diary = random.Random(seed), []
        self.has_host, self.has_retention, self.settle_s = seed % 3 == 0, seed % 2 == 0, 0 if seed % 5 == 0 else 15
        self.present = {}  # the version of each file
        self.lives = {}  # of each name and version: from when until when it was there
        self.pause = None

    def api(self, method, path, body=None, may_refuse=False):
        answer = self.node.request(method, "/api/v1" + path, body)
        assert answer.status < 300 or (may_refuse and answer.status in (404, 409)), f"{method} {path}: {answer}"
        return answer.json if answer.status in (200, 201, 202) else None

    def start(self):
        self.node = self.enter_context(Node(listens() + RETENTION * self.has_retention))
        if self.has_host:
            self.enter_context(Fleet(self.node)).add("web-1")
        self.folder = self.node.work / "in"
        self.folder.mkdir()
        (self.node.work / "script").write_text(SCRIPT)
        (self.node.work / "journal").write_text("")
        place = {"placement": {"hosts": ["web-1"]}} if self.has_host else {}
        self.api("POST", "/jobs", {"name": "inbox", "schedule": f"@every {PERIOD_S}s", "files": f"{self.folder}/*", **place})
        self.api("POST", "/jobs", {"name": "import", "depends_on": ["inbox"], "params": {"path": {}, "size": {"distinct": False}},
                                   "each": "${output:inbox.list}", "only_new": {"settle": f"{self.settle_s}s"}, "max_concurrent": 2,
                                   "retry_policy": {"max_attempts": 1}, "command": f"cd {self.node.work}; . ./script", **place})

    def journal(self):
        lines = (line.split() for line in (self.node.work / "journal").read_text().splitlines())
        return [Line(name, int(version), code != "0", instant(due)) for name, version, code, due in lines]

    def problems(self):
        return self.api("GET", "/problems?limit=1000")["problems"]

    def is_quiet(self):
        self.node.clock.step(1)
        return not any(self.api("GET", f"/executions?status={status}")["executions"] for status in ("pending", "running"))

    def describe(self):
        return "\n".join([f"settles for {self.settle_s} s", *self.diary, *map(str, self.journal())])

    # --- what senders and users do ---

    def end_life(self, name):
        if name in self.present:
            self.lives[name, self.present.pop(name)][1] = self.node.clock.now()

    def upload(self):
        name, version = self.numbers.choice(NAMES), len(self.lives) + 1
        self.end_life(name)
        (self.folder / name).write_text("x" * version)
        os.utime(self.folder / name, (1e9, 1e9))
        self.present[name], self.lives[name, version] = version, [self.node.clock.now(), float("inf")]
        for kind in ("bad", "slow"):
            (self.node.work / f"{kind}-{name}").unlink(missing_ok=True)
            if self.numbers.random() < 0.3:
                (self.node.work / f"{kind}-{name}").touch()
        return name, version

    def remove(self):
        name = self.numbers.choice(NAMES)
        self.end_life(name)
        (self.folder / name).unlink(missing_ok=True)
        return name

    def hide_directory(self):
        self.folder.rename(self.node.work / "away")
        self.node.clock.step(2 * PERIOD_S)
        (self.node.work / "away").rename(self.folder)

    def edit(self):
        self.api("PATCH", f"/jobs/{self.numbers.choice(('inbox', 'import'))}", {"description": str(len(self.diary))})

    def toggle_pause(self):
        if self.pause:
            self.api("DELETE", f"/pauses/{self.pause}")
        self.pause = None if self.pause else self.api("POST", "/pauses", {"jobs": ["import"], "duration": "1d"})["id"]
        return bool(self.pause)

    def trigger(self):
        self.api("POST", "/jobs/inbox/trigger", may_refuse=True)

    def restart(self):
        self.node.stop()
        self.node.clock.step(self.numbers.choice((0, 3 * PERIOD_S)))
        self.node.start()

    def restart_when_idle(self):
        if self.is_quiet():
            self.restart()

    def disturb(self):
        for _ in range(STEPS):
            self.node.clock.step(self.numbers.choice((0.3, 4, 11, 27)))
            act = self.numbers.choice((self.remove, self.hide_directory, self.edit, self.toggle_pause, self.trigger, self.restart_when_idle, *[self.upload] * 5))
            self.diary.append(f"{self.node.clock.now():.1f}, after {len(self.journal())} lines: {act.__name__} {act()}")

    def calm_down(self):
        if self.pause:
            self.toggle_pause()
        for _ in range(2):  # A corrected file may wait for the round of its earlier version.
            wait_for(self.is_quiet, "the end of all runs")
            self.node.clock.step(self.settle_s + 3 * PERIOD_S)
        wait_for(self.is_quiet, "the end of all runs")


# --- the law ---

def starts_are_right(story, journal):
    started = [(line.name, line.version) for line in journal]
    for line in journal:
        begin, end = story.lives[line.name, line.version]
        if started.count((line.name, line.version)) > 1:
            yield f"{line} was started twice"
        if end - begin < story.settle_s:
            yield f"{line} was there for only {end - begin} s"
    yield from (f"{file} was never started" for file in story.present.items() if file not in started)


def failing_names(journal):
    return {name for name, has_failed in {line.name: line.has_failed for line in journal}.items() if has_failed}


def problem_names(story):
    return sorted(problem["params"]["path"].rpartition("/")[2] for problem in story.problems())


def play(story):
    story.start()
    story.disturb()
    story.calm_down()
    journal = story.journal()
    found = list(starts_are_right(story, journal))
    assert not found, "\n".join(found)
    failing = sorted(failing_names(journal))
    assert problem_names(story) == failing, f"{failing} have failed, and the problems are {story.problems()}"

    for bad in story.node.work.glob("bad-*"):
        bad.unlink()
    for problem in story.problems():
        story.api("POST", f"/problems/{problem['id']}/retry", {})
    story.calm_down()
    repeated = sorted(line.name for line in story.journal()[len(journal):])
    assert (repeated, story.problems()) == (failing, []), f"the retries of {failing} have run {repeated}, and left {story.problems()}"
