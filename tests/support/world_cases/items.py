"""A pipeline with `each` and `gather` whose commands note their work, for the tests of items."""
import json
import subprocess

from support.harness import BUILD, wait_for
from support.world_cases.problems import Case

# A run notes "JOB" or "JOB-ITEM". Files of that name make it wait (slow-), have nothing to do (idle-) or fail (bad-).
WORK = """cd {folder}; word="{name}${{CHRONOS_PARAM_WHO:+-$CHRONOS_PARAM_WHO}}"; echo "$word" >>did; printf %s "${{GOT:-}}" >"got-$word"
if [ -e "slow-$word" ] || [ -e slow-{name} ]; then sleep 60; fi
if [ -e "idle-$word" ]; then exit 3; fi
if [ -e "bad-$word" ]; then exit 1; fi
"""
LISTS = '{ echo "list<<END"; cat list; echo; echo END; } >>"$CHRONOS_OUTPUTS"; echo token=t1 >>"$CHRONOS_OUTPUTS"'
COUNTS = 'echo "count=n$CHRONOS_PARAM_WHO" >>"$CHRONOS_OUTPUTS"'
ALL = ["extract-a", "extract-b", "extract-c", "list", "load-a", "load-b", "load-c", "report"]


def on(condition, job):
    return [{"job": job, "on": condition}]


class ItemsCase(Case):
    def step(self, name, then="", **fields):
        start = {} if "depends_on" in fields else {"schedule": "@manually"}
        command = WORK.format(folder=self.folder, name=name) + then
        return self.node.create(name=name, command=command, **{"skip_exit_codes": [3], **start, **fields})

    def pipeline(self, items="a\nb\nc", source=None, extract=None, load=None, report=None):
        self.lists(items)
        self.step("list", LISTS, outputs=["list", "token"], **source or {})
        self.step("extract", **{"depends_on": ["list"], "params": ["who"], "each": "${output:list.list}", **(extract or {})})
        self.step("load", COUNTS, **{"depends_on": ["extract"], "outputs": ["count"], "env": {"GOT": "${output:list.token}"}, **(load or {})})
        self.step("report", **{"depends_on": ["load"], "gather": True, "env": {"GOT": "${output:load.count}"}, **(report or {})})

    def lists(self, items):
        (self.folder / "list").write_text(items)

    def files(self, *names):
        for kind in ("bad", "slow", "idle"):
            for old in self.folder.glob(f"{kind}-*"):
                old.unlink()
        for name in names:
            (self.folder / name).touch()

    def did(self):
        """The words since the last call."""
        notes = self.folder / "did"
        words = notes.read_text().splitlines() if notes.exists() else []
        notes.write_text("")
        return sorted(words)

    def gathered(self, job="report"):
        return [(one["params"]["who"], one["status"], one["value"]) for one in json.loads((self.folder / f"got-{job}").read_text())]

    def start(self, job="list", **params):
        self.round = self.trigger(job, **params)

    def end(self):
        """Waits for the end of the round, and returns its status and those of its steps."""
        def has_ended():
            found = self.api("GET", f"/rounds/{self.round}")
            return found["completed_at"] and found
        found = wait_for(has_ended, "the end of the round")
        self.node.clock.step(1)
        return found["status"], {step["job_name"]: step["status"] for step in found["steps"]}

    def play(self, *files):
        self.files(*files)
        self.start()
        return self.end()

    def item(self, who, job="extract"):
        return next(run["round"] for run in self.node.executions(job) if run.get("params", {}).get("who") == who)

    def resume(self, round_id=None, status=None, **body):
        answer = self.api("POST", f"/rounds/{round_id or self.round}/resume", body, status)
        self.node.clock.step(1)
        return answer

    def subjects(self):
        return sorted((one["job_name"], (one.get("params") or {}).get("who", "")) for one in self.problems())

    def alerts(self):
        return [(event["event"], event["job"]) for event in self.events()]

    def ctl_says(self, *words, code=0):
        done = subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"http://{self.node.address()}", *words], check=False, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def edit(self, job, **fields):
        self.api("PATCH", f"/jobs/{job}", fields)
