"""The base of the tests that use tests/integration/plugins/faulty_executor.c."""
import fcntl
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

from support.agents import LISTENS, USER, Agent, token
from support.harness import ROOT, Node, TestCase, wait_for

SOURCES = ROOT / "tests/integration/plugins"
NOT_ENDED = "the executor did not end the run in time"


class Entry(NamedTuple):
    event: str
    job: str
    pid: int
    node: str


class FaultyCase(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.programs = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        cls.plugin = cls.compile("faulty.so")

    @classmethod
    def compile(cls, name, *flags, source="faulty_executor.c"):
        subprocess.run(["cc", "-shared", "-fPIC", "-pthread", f"-I{ROOT}/sdk/include", *flags, "-o", cls.programs / name, SOURCES / source], check=True)
        return cls.programs / name

    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        (self.directory / "ledger").touch()

    def settings(self, entry="", options=""):
        """The end of `executors:`, and the sections after it."""
        return (f"  faulty: {{directory: {self.directory}{options}}}\nplugins: {{load: [{{path: {self.plugin}{entry}}}]}}\n"
                "scheduler: {grace: 0s}\n" + LISTENS)

    def new_node(self, **more):
        node = Node("executors:\n  shell: {}\n" + self.settings(**more))
        self.addCleanup(node.close)
        return node

    def start(self, node, level=9):
        node.start()
        wait_for(lambda: node.get("/api/v1/executors/faulty").json["health"] == "ok", "the executor")
        wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= level, f"feature level {level}")
        return node

    def agent(self, node, name="web-1", entry="", wrapper=(), user=USER):
        agent = Agent(name, wrapper=wrapper)
        agent.data_dir.mkdir(mode=0o700)
        (agent.data_dir / "agent.yaml").touch(0o600)
        (agent.data_dir / "agent.yaml").write_text(f"users: [{user}]\nexecutors: [faulty]\nplugins: {{faulty: {{path: {self.plugin}{entry}}}}}\n"
                                                   f"options: {{faulty: {{directory: {self.directory}}}}}\n")
        wait_for(lambda: node.get("/api/v1/host-key").json["digest"], "the key of the cluster")
        self.enterContext(agent.join(token(node)))
        wait_for(lambda: node.get(f"/api/v1/hosts/{name}").json.get("status") == "up", "the host")
        return agent

    def create(self, node, name, config, **fields):
        node.create(**{"name": name, "schedule": "@manually", "executor": "faulty", "config": config, "retry_policy": {"max_attempts": 1}, **fields})

    def ledger(self, event, job=None):
        lines = (line.split() for line in (self.directory / "ledger").read_text().split("\n")[:-1])
        return [Entry(what, name, int(pid), node) for what, name, pid, node in lines if what == event and job in (None, name)]

    def begin(self, node, job):
        """Triggers a run, and returns its id once it works."""
        before = len(self.ledger("begin", job))
        run = node.trigger(job)["id"]
        wait_for(lambda: len(self.ledger("begin", job)) > before, f"{job} to begin")
        return run

    def pids(self, job):
        return [entry.pid for entry in self.ledger("begin", job)]

    def is_held(self, name):
        with open(self.directory / name, "ab") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False
