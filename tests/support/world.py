"""Node, Agent, Fleet and the test cases of tests/integration, in one process on simulated time. README.md says how to use them."""
import hashlib
import http.server
import json
import os
import struct
import tempfile
import threading

from support import agents
from support import clock
from support import ctl
from support import fleet
from support import harness
from support import members
from support import scratch
from support import simulation
from support.harness import wait_for
from support.laws import stage, stage_case
from support.laws.clock import MINUTE_S, MONDAY
from support.simulation import NS, timeline

START = MONDAY + 35 * MINUTE_S
tempfile.tempdir = scratch.fastest()


class Clock:
    """The time of one node and its agents. It also runs while they are down, if the test says so."""
    programs = clock.Clock.programs

    def __init__(self, now):
        self.process, self.now_ns, self.wall_ns = None, 3600 * NS, round(now * NS)
        self.for_programs = clock.Clock()

    def now(self):
        return (self.process or self).wall_ns / NS

    def step(self, seconds):
        """Each timer on the way fires at its time. An hour takes about half a second; set() is for longer times."""
        if self.process:
            timeline.step(seconds)
        else:
            self.now_ns += round(seconds * NS)
            self.wall_ns += round(seconds * NS)

    def set(self, moment):
        """Only the wall clock changes, as with `date -s`."""
        self.wall_ns = round(moment * 1000) * 10**6
        if self.process:
            self.process.order("wall", self.wall_ns)

    def move_to(self, moment):
        """Never goes back."""
        if moment > self.now():
            self.set(moment)

    @property
    def environment(self):
        """For the stepped chronosctl, which is a process of its own. Its wall clock stands still, however slowly it starts."""
        self.for_programs.offsets.frozen_ms = (self.process or self).wall_ns // 10**6
        return self.for_programs.environment


class Program:
    """A main function in the world, with the methods of Popen that the harness uses."""

    def __init__(self, world, *words):
        self.world, self.returncode = world, None
        self.number = world.order("start", *words)

    def poll(self):
        if self.returncode is None:
            code = self.world.order("code", self.number) if self.world in timeline.processes else 137
            self.returncode = code if code >= 0 else None
        return self.returncode

    def terminate(self):
        self.world.order("stop", self.number)

    def wait(self, timeout=None):
        wait_for(lambda: self.poll() is not None, "the program to end")
        return self.returncode


class Node(harness.Node):
    """stop() leaves its agents running. kill9() ends the process, and so the agents and their supervisors too."""
    name, host = "node-1", f"{members.NETWORK}.1"

    def __init__(self, config=None, environment=None, now=START):
        super().__init__(config, environment=environment, program=simulation.PROGRAM, clock=Clock(now))
        self.world, self.worlds, self.relay = None, 0, None

    def require_token(self, token):
        """Before the start: the administrator root has this token, and the requests of the test send it."""
        path = self.work / "tokens"
        path.write_text(f"root:{hashlib.sha256(token.encode()).hexdigest()}\n")
        path.chmod(0o600)
        self.config = f"{self.config or ''}auth: {{tokens_file: {path}}}\n"
        self.headers = {"Authorization": f"Bearer {token}"}
        return self

    def run(self, *words):
        """Starts a program in the node's process."""
        if not self.world:
            self.worlds += 1
            self.world = simulation.Process(self.worlds, self.clock.now_ns, self.clock.wall_ns, self.full_environment(), self.log_path)
            self.clock.process = self.world
        return Program(self.world, *words)

    def spawn(self):
        self.log_from = self.log_path.stat().st_size if self.log_path.exists() else 0
        self.process = self.run("node", *self.command()[1:])
        return self

    def start(self):
        super().start()
        stage.await_feature_level(self)
        return self

    begin = start

    def status(self):
        return self.get("/api/v1/cluster/status").json

    def terminate(self):
        self.process.terminate()

    def kill9(self):
        self.clock.process, self.clock.now_ns, self.clock.wall_ns = None, self.world.now_ns, self.world.wall_ns
        self.world.kill()
        self.world = None

    def close(self):
        if self.world:
            self.kill9()
        if self.work.exists():
            self.clock.for_programs.close()
        if self.relay:
            self.relay.shutdown()
            self.relay.server_close()
        self.relay = None
        super().close()

    def connect(self, timeout):
        return simulation.Connection(self.world, self.port)

    def address(self):
        """A thread passes each request on, while the test waits for the program. Streams do not work."""
        node = self

        class Relay(http.server.BaseHTTPRequestHandler):
            def relay(self):
                body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                answer = node.request(self.command, self.path, body or None, dict(self.headers))
                node.clock.step(0.1)  # for a program that polls
                self.send_response_only(answer.status)
                for name, value in answer.headers.items():
                    if name != "Transfer-Encoding":
                        self.send_header(name, value)
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(answer.body)

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = relay

        if not self.relay:
            self.relay = http.server.HTTPServer(("127.0.0.1", 0), Relay)
            threading.Thread(target=self.relay.serve_forever, args=(0.01,), daemon=True).start()
        return f"127.0.0.1:{self.relay.server_port}"


def listens():
    """For the configuration of a node with agents. They find it again after a restart."""
    return f'agents: {{address: "{Node.host}:{members.free_port(Node.host)}"}}\n'


class Agent:
    """Its commands continue after stop(), as on a host."""

    def __init__(self, name, node):
        self.name, self.node, self.process = name, node, None
        self.data_dir = node.work / f"agent-{name}"
        self.data_dir.mkdir(mode=0o700)
        (self.data_dir / "agent.yaml").touch(0o600)
        (self.data_dir / "agent.yaml").write_text(f"users: [{agents.USER}]\ninventory: false\n")
        (self.data_dir / "skew").write_bytes(bytes(8))

    def skew(self, seconds):
        """From now on its wall clock is so far ahead of the node's."""
        with open(self.data_dir / "skew", "r+b") as file:
            file.write(struct.pack("q", round(seconds * 1000)))

    def cut(self):
        """Its network is dead until heal(). Neither side is told."""
        (self.data_dir / "cut").touch()

    def heal(self):
        (self.data_dir / "cut").unlink()

    def program(self, *words):
        return self.node.run("agent", *words, "--data-dir", self.data_dir)

    def call(self, *words):
        """`chronos agent WORDS` must succeed. It prints into the log of the node."""
        assert self.program(*words).wait() == 0, self.node.log()[-2000:]

    def join(self, token):
        self.call("join", token, "--name", self.name)
        return self

    def spawn(self):
        self.process = self.program("run")
        return self

    def status(self):
        """The answer of `chronos agent status --json`."""
        with simulation.Stream(self.node.world, self.data_dir / "agent.sock") as stream:
            stream.sendall(b"s")
            return json.loads(stream.readall())

    def start(self):
        return self.spawn().await_link()

    def await_link(self):
        wait_for(lambda: self.status()["state"] == "connected", f"{self.name} to connect")
        return self

    def stop(self):
        self.process.terminate()
        return self.process.wait()

    def boot(self):
        """Starts a stopped agent with a new boot id."""
        with open(self.data_dir / "boot", "a") as file:
            file.write("+")
        return self.start()

    kill9 = stop  # a thread cannot be killed; the keeper saves nothing when it stops

    def __enter__(self):
        return self.start()

    def __exit__(self, *ignored):
        """It ends with the process of its node."""


class Fleet(fleet.Fleet):
    def new_agent(self, name):
        return Agent(name, self.node)


class Swarm:
    """chronos-swarm (tests/agents): the hosts web-1, web-2 and so on, which run nothing. A node can have one."""

    def __init__(self, node, count):
        self.node, self.fifo = node, node.work / "orders"
        os.mkfifo(self.fifo)
        node.run("swarm", "--token", agents.token(node, uses=count), "--hosts", count, "--prefix", "web-", "--orders", self.fifo)
        wait_for(lambda: len(node.get("/api/v1/hosts?status=up&limit=1000").json["hosts"]) == count, "the hosts to be up")

    def order(self, line, on=None):
        """For all hosts, or for the one that `on` names."""
        with open(self.fifo, "w") as fifo:
            print(f"on {on} {line}" if on else line, file=fifo)
        self.node.clock.step(0.3)


class CtlCase(ctl.CtlCase):
    """Each test has a node of its own."""
    program = Clock.programs / "bin" / "chronosctl"

    @classmethod
    def setUpClass(cls):
        pass

    @classmethod
    def tearDownClass(cls):
        pass

    def setUp(self):
        self.node = self.enterContext(self.new_node())

    def new_node(self):
        return Node(environment=self.environment)

    def tearDown(self):
        pass

    def ctl(self, *words, environment=None, server=None, **more):
        return super().ctl(*words, server=server or self.node.address(), environment={**self.node.clock.environment, **(environment or {})}, **more)


class Stage(stage.Stage):
    def make_cluster(self, size, config, now):
        assert size == 1, "the world has one node"
        cluster = members.Cluster(0)
        cluster.nodes.append(Node("executors:\n" + config, now=now))
        return cluster

    def await_clock(self, node):
        """A single node has it at once."""

    def pass_marker(self):
        self.clock.step(1)


class StageCase(stage_case.StageCase):
    new_stage = Stage
