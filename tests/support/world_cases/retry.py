"""The part of world/test_retry.py that other tests use too."""
import pathlib
import tempfile

from support.world import CtlCase, Node, listens

from support.harness import wait_for

HOUR = 3600
ALL_HOSTS = {"hosts": ["web-*"], "all": True}
REGION = {"region": {"default": "eu"}}


class RetryCase(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, word="$CHRONOS_NODE_ID"):
        """It notes the word, and fails while `fail` has named that."""
        return f'echo "{word}" >>{self.folder}/did; test ! -e "{self.folder}/bad-{word}"'

    def fail_for(self, *words):
        for old in self.folder.glob("bad-*"):
            old.unlink()
        for word in words:
            (self.folder / f"bad-{word}").touch()

    def did(self):
        """The words since the last call."""
        notes = self.folder / "did"
        words = notes.read_text().split() if notes.exists() else []
        notes.write_text("")
        return sorted(words)

    def problems(self):
        return [one for one in self.node.get("/api/v1/problems").json["problems"] if one["job_id"]]

    def say(self, *words, code=0):
        return "".join(self.ctl(*words, code=code))

    def trigger(self, job, **body):
        run = self.node.trigger(job, **body)["id"]
        wait_for(lambda: self.node.get(f"/api/v1/rounds/{run}").json["completed_at"], "the end of the round")
        self.node.clock.step(1)
        return run

    def retry(self, job, *flags):
        """For work that takes time, which does not pass while chronosctl waits. Returns what it has said."""
        said = self.say("retry", job, *flags)
        self.node.clock.step(10)
        return said

    def needs(self, path, **body):
        answer = self.node.post(f"/api/v1/{path}/retry", body)
        self.assertEqual(answer.status, 409, answer)
        return answer.json.get("needs")
