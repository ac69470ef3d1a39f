"""Nodes that form a cluster with a token, as three processes of an ordinary user do."""
import hashlib
import http.client
import os
import subprocess

from support.harness import BUILD, DEADLINE_S, Node, TestCase, wait_for
from support.members import free_port

CTL = BUILD / "bin" / "chronosctl"


class Machine(Node):
    """As after an installation: each has the same name, and its own token `admin`. Its ports stay the same when it restarts."""

    def __init__(self, config="", auth="", has_token=True, clock=None):
        super().__init__(clock=clock)
        self.port, self.link = free_port("127.0.0.1"), f"127.0.0.1:{free_port('127.0.0.1')}"
        self.environment = {"CHRONOS_SERVER_HTTP_ADDRESS": self.address()}
        self.use_token(f"chr_{self.port:064x}")
        self.write_tokens(admin=self.token)
        self.config = config + (f"auth:\n  tokens_file: {self.work}/tokens\n{auth}" if has_token else "")

    def use_token(self, token):
        self.token, self.headers = token, {"Authorization": f"Bearer {token}"}

    def write_tokens(self, **tokens):
        path = self.work / "tokens"
        path.touch(0o600)
        path.write_text("".join(f"{name}:{hashlib.sha256(token.encode()).hexdigest()}\n" for name, token in tokens.items()))

    def begin_ctl(self, *words):
        environment = {"HOME": str(self.work), "CHRONOS_TOKEN": self.token, **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}}
        return subprocess.Popen([CTL, "-s", self.address(), *words], env=environment, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def ctl(self, *words, code=0, stdin=""):
        with self.begin_ctl(*words) as process:
            try:
                said = process.communicate(stdin, timeout=3 * DEADLINE_S)[0]
            finally:
                process.kill()
        assert process.returncode == code, f"{words[:3]}: exit code {process.returncode}:\n{said}\n{self.log()[-3000:]}"
        return said

    def invite(self, *flags):
        return self.ctl("node", "token", "create", "--address", self.link, "-o", "name", *flags).split()[-1]

    def join(self, token, *flags, code=0):
        return self.ctl("node", "join", token, "--address", self.link, *flags, code=code)

    def peek(self, path):
        """Empty while the node is down."""
        try:
            answer = self.get(f"/api/v1/{path}")
        except (OSError, http.client.HTTPException):
            return {}
        return answer.json if answer.status == 200 else {}

    def voters(self):
        return [peer["id"] for peer in self.peek("cluster/status?consistent=true").get("peers", []) if peer["voter"] and peer["reachable"]]

    def pins(self):
        return {pin["node_id"]: pin["public_key"] for pin in self.peek("cluster/keys").get("nodes", [])}

    def accepts(self, token):
        return self.get("/api/v1/jobs", headers={"Authorization": f"Bearer {token}"}).status == 200


class JoinCase(TestCase):
    def machine(self, *arguments, **more):
        machine = Machine("cluster: {raft: {election_timeout: 2s}}\n" + "".join(arguments), **more)
        self.addCleanup(machine.close)
        return machine

    def settle(self, *machines):
        for machine in machines:
            wait_for(lambda machine=machine: len(machine.voters()) == len(machines), "the nodes to be one cluster")

    def grow(self, first, count=2, **more):
        token = first.invite()
        others = [self.machine(**more).start() for _ in range(count)]
        for other in others:
            other.join(token)
        self.settle(first, *others)
        return others
