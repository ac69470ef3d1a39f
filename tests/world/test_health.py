# ctest: tier=main
"""Health and the users of locks as the API, metrics and chronosctl show them, also to a token for some jobs. test_rounds.py has the
cases that decide a job's health."""
import json
import unittest

from support.world import CtlCase, Node

from support.ctl import USAGE
from support.findings import in_need, of_kind
from support.harness import Receiver, TestCase, wait_for

HOLDS_PER_ENTRY = 64  # HOLDS_PER_ENTRY_MAX
GPU = {"tags": {"gpu": "yes"}}


def health(node, job):
    return node.get(f"/api/v1/jobs/{job}").json["health"]


def becomes(node, job, state):
    wait_for(lambda: health(node, job)["state"] == state, f"{job} to be {state}")
    return health(node, job)


def names(node, query, **more):
    answer = node.get(f"/api/v1/jobs?{query}", **more)
    assert answer.status == 200, answer
    return [job["name"] for job in answer.json["jobs"]]


def events(receiver):
    return [(event["job"], event["event"]) for *_, body in receiver.received for event in json.loads(body)["events"]]


def start(node, job):
    run = node.trigger(job)["id"]
    wait_for(lambda: node.execution(run)["status"] == "running", f"the start of {job}")
    return run


class OneNode(CtlCase):
    def create(self, name, command="true", **fields):
        return self.node.create(name=name, schedule="@manually", command=command, **fields)

    def test_held_without_a_node(self):
        with Receiver() as hook:
            self.node.put("/api/v1/notifiers/ops", {"webhook": hook.url, "group_wait": "0s"})
            self.create("train", placement=GPU)
            self.assertEqual(becomes(self.node, "train", "held")["reason"], 'no node has the executor "shell" and the tag gpu=yes')
            self.assertEqual(self.node.metric('chronos_jobs_by_health{health="held"}'), 1)
            self.assertRegex(self.node.get("/metrics").body.decode(), r'(?m)^chronos_job_health\{job="train",.*health="held"\} 1$')
            self.assertRegex(self.out("status"), r"(?m)^train needs attention: no node has .* gpu=yes$")
            wait_for(lambda: hook.received, "the message")
            self.assertIn("gpu=yes", json.loads(hook.received[0][3])["text"])
            self.node.patch("/api/v1/jobs/train", {"placement": None})
            becomes(self.node, "train", "ok")
            self.assertEqual(self.node.metric('chronos_jobs_by_health{health="held"}'), 0)
            wait_for(lambda: len(hook.received) == 2, "the end of the alert")
            self.assertEqual(events(hook), [("train", "held"), ("train", "recovered")])

    def test_slow_before_any_success(self):
        self.create("first", "exec sleep 600", warn_after="1s")
        run = self.node.trigger("first")["id"]
        self.assertEqual(becomes(self.node, "first", "slow")["execution"], run)
        [item] = in_need(self.node)
        self.assertEqual((item["kind"], item["typical_ms"], item["execution"]["id"]), ("slow", None, run))
        self.assertRegex(self.out("status"), r"(?m)^first: .* warn_after$")

    def test_filter(self):
        for name, command in (("bad", "false"), ("bad-too", "false"), ("good", "true")):
            self.create(name, command, tags={"name": name})
        self.create("after", depends_on=["bad"])
        self.create("off", enabled=False)
        for name in ("bad", "bad-too", "good"):
            self.node.ended(self.node.trigger(name)["id"])
        becomes(self.node, "after", "blocked")
        self.assertEqual(names(self.node, "health=failing,blocked"), ["after", "bad", "bad-too"])
        self.assertEqual(names(self.node, "health=disabled"), ["off"])
        self.assertEqual(names(self.node, "health=failing&tag.name=bad-too"), ["bad-too"])
        cursor = self.node.get("/api/v1/jobs?health=ok,blocked&limit=1").json["next_cursor"]
        self.assertEqual(names(self.node, f"health=ok,blocked&limit=1&cursor={cursor}"), ["good"])
        self.problem(self.node.get("/api/v1/jobs?health=broken"), 400, "MALFORMED", "blocked")
        self.assertRegex(self.out("job", "list", "--health", "blocked"), r"\ANAME .* HEALTH\nafter +after bad .* blocked\n\Z")
        self.assertIn("blocked", self.err("job", "list", "--health", "broken", code=USAGE))

    def test_enabling_does_not_end_a_pause(self):
        self.create("covered", enabled=False)
        self.create("free", enabled=False)
        self.assertEqual(self.node.post("/api/v1/pauses", {"jobs": ["covered"]}).status, 201)
        self.assertIn("(2 jobs, 2 disabled,", self.out("status"))
        self.assertRegex(self.ctl("job", "enable", "covered", "free")[1], r'\A.*job "covered" stays paused: see `chronosctl pause list`\n\Z')
        self.assertIn("(2 jobs, 1 paused,", self.out("status"))

    def test_a_lock_without_a_capacity(self):
        for name in ("backup", "report", "vacuum"):
            self.create(name, "exec sleep 600", locks=["db"])
        self.assertEqual(self.node.get("/api/v1/locks").json["locks"], [])
        holder = start(self.node, "backup")
        waiters = [self.node.trigger(name)["id"] for name in ("report", "vacuum")]
        [lock] = self.node.get("/api/v1/locks").json["locks"]
        self.assertEqual((lock["name"], lock["capacity"], lock["holders"], lock["waiters"]), ("db", 1, [holder], waiters))
        self.assertEqual(self.node.get("/api/v1/locks/db").json, lock)
        wait = {"lock": "db", "holders": [{"job": "backup", "execution": holder}]}
        self.assertEqual(self.node.execution(waiters[0])["waits_for"], wait)
        self.assertEqual([run.get("waits_for") for run in self.node.executions()[:3]], [wait, wait, None])
        self.assertRegex(self.out("lock", "list"), rf"(?m)^db +1 +{holder} +{waiters[0]}")
        self.assertIn("waits for lock db, held by backup", self.out("execution", "list", "--job", "report"))
        self.assertIn("lock db, held by backup", self.out("execution", "get", waiters[0]))

        self.node.post(f"/api/v1/executions/{holder}/cancel")
        wait_for(lambda: self.node.execution(waiters[0])["status"] == "running", "the next run to get the lock")
        self.assertEqual(self.node.execution(waiters[1])["waits_for"]["holders"], [{"job": "report", "execution": waiters[0]}])
        for run in reversed(waiters):
            self.node.post(f"/api/v1/executions/{run}/cancel")
            self.assertNotIn("waits_for", self.node.ended(run))
        self.assertEqual(self.node.get("/api/v1/locks").json["locks"], [])


class Scope(CtlCase):
    def new_node(self):
        return Node().require_token("test-token-" + 30 * "x")

    def setUp(self):
        super().setUp()
        made = self.node.post("/api/v1/tokens", {"name": "team", "role": "viewer", "name_prefix": "our-"})
        self.assertEqual(made.status, 201, made)
        self.team = {"Authorization": f"Bearer {made.json['token']}"}

    def seen(self, path):
        answer = self.node.get(f"/api/v1{path}", headers=self.team)
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def test_health_of_other_jobs_is_hidden(self):
        for name in ("our-job", "their-job"):
            self.node.create(name=name, schedule="@manually", command="false")
        self.node.create(name="their-step", depends_on=["their-job"], command="true")
        self.node.create(name="our-step", depends_on=["their-step"], command="true")
        for name in ("our-job", "their-job"):
            self.node.ended(self.node.trigger(name)["id"])
        self.assertEqual(becomes(self.node, "our-step", "blocked")["parent"], "their-job")
        self.assertEqual(names(self.node, "health=failing,blocked", headers=self.team), ["our-job", "our-step"])
        attention = self.seen("/attention")
        self.assertEqual([(one["job_name"], one["details"]["blocks"]) for one in of_kind(attention, "problem")], [("our-job", []), ("our-step", [])])
        for counts in (attention["counts"], self.seen("/jobs?overview=true")["counts"]):
            self.assertEqual({state: count for state, count in counts["health"].items() if count}, {"failing": 1, "blocked": 1})
        self.assertNotIn("their-job", json.dumps([attention, self.seen("/jobs/our-step")]))
        in_round = self.seen(f"/executions?round={self.node.executions('their-job')[0]['id']}")["executions"]
        self.assertEqual([run["job_name"] for run in in_round], ["our-step"])

    def test_an_export_of_the_own_jobs_imports(self):
        self.node.put("/api/v1/notifiers/ops", {"command": "true"})
        self.node.put("/api/v1/locks/db", {"capacity": 2})
        self.node.create(name="our-job", schedule="@daily", command="true")
        token = self.node.post("/api/v1/tokens", {"name": "editor", "role": "editor", "name_prefix": "our-"}).json["token"]
        for verb in ("export", "import"):
            printed = self.ctl("job", verb, "-f", self.node.work / "jobs.yaml", environment={"CHRONOS_TOKEN": token})
        self.assertIn("3 unchanged", "".join(printed))

    def test_runs_of_other_jobs_at_a_lock_are_hidden(self):
        for name, locks in (("their-holder", ["db", "theirs"]), ("their-waiter", ["db"]), ("our-waiter", ["db"])):
            self.node.create(name=name, schedule="@manually", command="exec sleep 600", locks=locks)
        start(self.node, "their-holder")
        self.node.trigger("their-waiter")
        ours = self.node.trigger("our-waiter")["id"]
        self.assertEqual([(lock["name"], lock["holders"], lock["waiters"]) for lock in self.seen("/locks")["locks"]], [("db", [], [ours])])
        self.assertEqual(self.seen(f"/executions/{ours}")["waits_for"], {"lock": "db", "holders": []})


class Nodes(TestCase):
    def test_held_without_its_executor(self):
        with Node() as node:
            for name in ["script"] + [f"script-{number}" for number in range(HOLDS_PER_ENTRY)]:
                node.create(name=name, schedule="@daily", command="true")
            node.create(name="pinned", schedule="@daily", command="true", placement={"node": "node-1"})
            self.assertEqual(node.stop(), 0)
            node.config = "executors: {shell: false}\n"
            node.start()
            self.assertEqual(becomes(node, "script", "held")["reason"], 'no node has the executor "shell"')
            self.assertIn('its node node-1 lacks the executor "shell"', becomes(node, "pinned", "held")["reason"])
            wait_for(lambda: len(names(node, "health=held")) == HOLDS_PER_ENTRY + 2, "all jobs to be held")
            self.assertEqual(node.stop(), 0)
            node.config = None
            node.start()
            becomes(node, "script", "ok")


if __name__ == "__main__":
    unittest.main()
