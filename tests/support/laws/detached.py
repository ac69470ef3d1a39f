"""Law 10: an attempt that can outlive its node is started once, and keeps going whatever happens to nodes and other jobs.

One such attempt accompanies each sequence. Its work is a folder: see tests/abi/executor_detached.c."""
import shutil
import tempfile
from pathlib import Path

from support.harness import BUILD, ENDED, wait_for

NAME = "outlives"
PLUGIN = BUILD / "tests" / "abi" / "plugins" / "executor_detached.so"


def config(folder):
    """Copies the plugin into the folder. The text continues the section `executors`."""
    plugin = shutil.copyfile(PLUGIN, folder / PLUGIN.name)
    plugin.chmod(0o644)
    return f"  detached: {{}}\nplugins: {{load: [{{path: {plugin}, isolation: in_process}}]}}\n"


class Companion:
    def __init__(self, stage):
        self.stage, self.folder = stage, Path(tempfile.mkdtemp(dir=stage.folder))
        stage.api("POST", "/jobs", {"name": NAME, "schedule": "@manually", "executor": "detached", "config": {"folder": str(self.folder)},
                                    "timeout": "365d", "on_node_loss": "fail"})
        self.id = stage.api("POST", f"/jobs/{NAME}/trigger")["id"]
        wait_for(lambda: self.calls("committed"), "the handle to be committed")
        self.started_at, self.starts = self.run()["started_at"], self.calls("start")

    def run(self):
        return self.stage.get(f"/executions/{self.id}")

    def calls(self, function):
        path = self.folder / "calls"
        return [line.split()[1:2] for line in path.read_text().splitlines()].count([function]) if path.exists() else 0

    def problems(self, status):
        run = self.run()
        seen = run["status"], run.get("detached"), run["started_at"], len(run["attempts"]), self.calls("start"), self.calls("cancel")
        if seen != (status, None, self.started_at, 1, self.starts, 0):
            yield f"after {self.calls('start')} starts and {self.calls('cancel')} cancels, the run of {NAME} is {run}"
        if status not in ENDED and self.calls("release"):
            yield f"the work of {NAME} was released before its end"

    def finish(self):
        """Lets the work succeed, and deletes the job. Returns the problems."""
        (self.folder / "output").write_text("ended\n")
        (self.folder / "result").write_text("0")
        wait_for(lambda: self.run()["status"] in ENDED and self.calls("release"), f"the end of {NAME}, and the release of its work")
        problems = list(self.problems("success"))
        if (output := self.run()["output"]) != "begun\nended\n":
            problems.append(f"the output of {NAME} is {output!r}")
        self.stage.api("DELETE", f"/jobs/{NAME}")
        return problems


def check_detached(world):
    return world.companion.problems("running")
