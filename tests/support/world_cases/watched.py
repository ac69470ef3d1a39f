"""The part of world/test_watched.py that other tests use too."""

from support.world import Node, Swarm, listens

from support.harness import Receiver
from support.world_cases.problems import MINUTE_S, Case

EACH_MINUTE = "* * * * *"


class Lines(Case):
    hosts, config = 3, ""

    def setUp(self):
        self.node = self.enterContext(Node(listens() + self.config).require_token("root-" + "x" * 32))
        self.hook = self.enterContext(Receiver(lambda path, nth: (200, {}, b"")))
        self.notifier("chat")
        self.swarm = Swarm(self.node, self.hosts)

    def line(self, command, schedule=EACH_MINUTE, kind="new", on=None, user="root"):
        """Returns the name of its job."""
        self.swarm.order(f"line {kind};{user};{schedule};{command}", on)
        job, = (job for job in self.jobs() if (job["config"]["command"], job["schedule"], job["config"]["user"]) == (command, schedule, user))
        return job["name"]

    def jobs(self):
        return self.api("GET", "/jobs?watched=true&limit=1000")["jobs"]

    def get(self, job):
        return self.api("GET", f"/jobs/{job}")

    def minutes(self, count=1):
        """Until 5 s after the last one."""
        self.node.clock.step(count * MINUTE_S - self.node.clock.now() % MINUTE_S + 5)

    def last(self, job):
        return self.api("GET", f"/jobs/{job}/executions?limit=1")["executions"][0]

    def groups(self, query=""):
        return [(entry["command"], group["hosts"], group.get("last_result", {}).get("status"))
                for entry in self.api("GET", "/cron/entries" + query)["entries"] for group in entry["groups"]]

    def caller(self, role, **scope):
        token = self.api("POST", "/tokens", {"name": f"{role}-{len(scope)}-{'-'.join(scope)}x", "role": role, **scope})["token"]
        return lambda path, method="GET", body=None: self.node.request(method, "/api/v1" + path, body, {"Authorization": f"Bearer {token}"})

    def check_store(self):
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0, self.node.log()[-2000:])
