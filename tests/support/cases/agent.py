"""The part of integration/hosts/test_agent.py that other tests use too."""
import itertools
import os

from support.agents import Agent, Proxy, token
from support.harness import TestCase, wait_for

job_numbers = itertools.count(1)


class Gate:
    """A command that counts its starts, prints, and waits until the test lets it end."""

    def __init__(self, agent, name="gate"):
        self.starts, fifo = agent.work / f"{name}.starts", agent.work / name
        os.mkfifo(fifo)
        self.fd = os.open(fifo, os.O_RDWR)
        self.command = f"echo before; echo $$ >> {self.starts}; read line < {fifo}; echo after"

    def pids(self):
        return self.starts.read_text().split() if self.starts.exists() else []

    def wait_start(self):
        return int(wait_for(self.pids, "the command to start")[0])

    def open(self):
        os.write(self.fd, b"\n")


def end(agent):
    """LeakSanitizer looks only at a keeper that exits by itself."""
    try:
        assert not agent.process or agent.process.poll() is not None or agent.stop() == 0, agent.log()
    finally:
        agent.close()


class AgentCase(TestCase):
    node = None

    def agent(self, name, *flags, **more):
        """Has joined, and is not started."""
        agent = Agent(name, **more)
        self.addCleanup(end, agent)
        return agent.join(token(self.node), *flags)

    def proxy(self):
        proxy = Proxy()
        self.addCleanup(proxy.close)
        return proxy

    def gate(self, agent):
        gate = Gate(agent)
        self.addCleanup(os.close, gate.fd)
        return gate

    def begin(self, hosts, command, config=None, **fields):
        name = f"job-{next(job_numbers)}"
        self.node.create(name=name, schedule="@manually", executor="shell", config={"command": command, **(config or {})},
                         placement={"hosts": [hosts]}, **fields)
        return self.node.trigger(name)["id"]

    def finish(self, run, status):
        run = self.node.ended(run)
        self.assertEqual(run["status"], status, run)
        return run

    def output(self, run):
        answer = self.node.get(f"/api/v1/executions/{run}/output")
        return answer.body.decode() if answer.status == 200 else answer

    def host(self, name):
        return self.node.get(f"/api/v1/hosts/{name}").json

    def ends(self, done, code, words):
        self.assertEqual(done.returncode, code, done)
        self.assertIn(words, done.stdout + done.stderr)
