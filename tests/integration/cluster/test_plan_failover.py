# ctest: tier=ci once release
"""The leader is killed before each sync of its log during an apply. The same command then finishes it, and does nothing twice.
CHRONOS_TEST_SEED chooses the documents, and the node that gets each request."""
import http.client
import json
import os
import random
import subprocess
import unittest

from support.ctl import CTL
from support.harness import BUILD, DEADLINE_S, TestCase
from support.laws.stage import await_feature_level
from support.members import QuickCluster

SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
STEPS_MIN = 6  # a calendar, a variable, two levels of jobs, a deletion, and the source of what is unchanged


def job(name, **fields):
    return {"name": name, "command": "true", **({} if "depends_on" in fields else {"schedule": "@manually"}), **fields}


def draw(numbers, at):
    """Two revisions of a source, and the version of each job after both. The names begin with `at`."""
    kept, edited = ([f"{at}{kind}{i}" for i in range(numbers.randint(1, 3))] for kind in ("kept", "edited"))
    before = {"jobs": [job(name) for name in (*kept, *edited, f"{at}old", f"{at}gone")]}
    after = {"calendars": [{"name": f"{at}days", "days": ["12-25"]}], "variables": [{"name": f"{at}V", "value": "1"}],
             "jobs": [*map(job, kept), *(job(name, env={"V": f"${{var:{at}V}}"}) for name in edited), job(f"{at}new", previous_name=f"{at}old"),
                      job(f"{at}top", schedule="0 3 29 2 *", exclude=[f"{at}days"]), job(f"{at}step", depends_on=[f"{at}top", numbers.choice(edited)])]}
    numbers.shuffle(after["jobs"])
    return before, after, {**dict.fromkeys((*kept, f"{at}top", f"{at}step"), 1), **dict.fromkeys((*edited, f"{at}new"), 2)}


class Failover(TestCase):
    def ctl(self, *words):
        servers = ",".join(node.address() for node in self.cluster.running())
        done = subprocess.run([CTL, "--server", servers, "job", *words], capture_output=True, text=True, timeout=DEADLINE_S, env={})
        self.assertEqual(done.returncode, 0, (words, done.stdout, done.stderr))

    def apply_and_kill(self, step, node, body):
        """Returns the leader if it has died, and what the answer calls done."""
        leader = self.cluster.leader()
        armed = leader.work / "kill-at"
        armed.write_text(str(step))
        try:
            answer = node.post("/api/v1/plans:apply", body).json
        except (OSError, http.client.HTTPException):
            answer = {}
        try:
            armed.unlink()
            leader = None
        except FileNotFoundError:
            leader.wait_exit()
        return leader, {(one["kind"], one["name"]) for one in answer.get("plan", answer).get("changes", ()) if one["result"] == "done"}

    def try_step(self, step, numbers):
        """False: the apply has fewer steps."""
        source = f"s{step}_"
        before, after, versions = draw(numbers, source)
        self.assertEqual(self.cluster.settle().post("/api/v1/plans:apply", {**before, "source": source, "revision": "1"}).status, 200)
        body = {**after, "source": source, "revision": "2", "prune": True}
        killed, done = self.apply_and_kill(step, numbers.choice(self.cluster.nodes), body)
        leader = self.cluster.settle()
        rest = {(one["kind"], one["name"]) for one in leader.post("/api/v1/plans", body).json["changes"]}
        self.assertEqual(done & rest, set(), "the answer has called these done")

        path = leader.work / "jobs.json"
        path.write_text(json.dumps(after))
        words = ("-f", path, "--source", source, "--revision", "2", "--prune")
        self.ctl("apply", *words, "--yes")
        self.ctl("diff", *words)
        stored = [one["name"] for one in leader.get("/api/v1/jobs?limit=1000&consistent=true").json["jobs"] if one["name"].startswith(source)]
        stored = [leader.get(f"/api/v1/jobs/{name}").json for name in stored]
        self.assertEqual({one["name"]: one["version"] for one in stored}, versions)
        self.assertEqual({(one["managed_by"]["revision"], one["managed_by"]["edited_at"]) for one in stored}, {("2", None)})
        if killed:
            killed.start()
        return bool(killed)

    def test_each_step(self):
        numbers, step, cluster = random.Random(SEED), 1, QuickCluster().with_elections()
        for node in cluster.nodes:
            node.environment |= {"LD_PRELOAD": str(BUILD / "tests" / "kill_at_step.so"), "KILL_AT": str(node.work / "kill-at")}
        with cluster as self.cluster:
            await_feature_level(cluster.leader())
            while self.try_step(step, numbers):
                step += 1
        self.assertGreater(step, STEPS_MIN)


if __name__ == "__main__":
    unittest.main()
