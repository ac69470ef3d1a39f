"""Three nodes and two agents with one clock, TLS and tokens."""
import contextlib
import hashlib
import http.client
import json
import ssl
from pathlib import Path
from typing import Any

from support.agents import Agent, token
from certificates import Authority
from support.clock import Clock
from due_times import MINUTE
from support.harness import DEADLINE_S, Answer, wait_for
from jobs import HOSTS
from support.members import Cluster, Member, free_port

ADMINISTRATOR = "the-administrator-of-the-test-of-a-year"
NO_CHECK_TIME = 0x200000  # X509_V_FLAG_NO_CHECK_TIME: Python has the machine's time
# With a lease of an hour and a misfire threshold of 10 minutes, short steps and a slow machine change no result.
# The limits of retention are low, so that each has set in before growth.py compares.
CONFIG = """
cluster:
  node_id: {node.name}
  raft:
    address: {node.raft}
    peers: {peers}
    election_timeout: 2s
    tls: {{cert_file: {folder}/{node.name}.crt, key_file: {folder}/{node.name}.key, ca_file: {folder}/ca.crt}}
server:
  http:
    idle_timeout: 1d
    tls: {{cert_file: {folder}/{node.name}.crt, key_file: {folder}/{node.name}.key}}
auth: {{tokens_file: {folder}/tokens, audit_retention: 30d}}
agents: {{address: "{node.host}:{agents_port}"}}
scheduler: {{misfire_threshold: 10m}}
storage: {{executions_kept: 2, trends_max_bytes: 1MiB}}
executors:
  lease_timeout: 1h
  shell: {{}}
  http: {{breaker: {{failures: 0}}}}
"""


class Installation(contextlib.ExitStack):
    def __init__(self, folder: Path, clock: Clock, authority: Authority) -> None:
        super().__init__()
        self.clock, self.token = clock, ADMINISTRATOR
        (folder / "tokens").write_text(f"admin:{hashlib.sha256(ADMINISTRATOR.encode()).hexdigest()}\n")
        (folder / "tokens").chmod(0o600)
        self.tls = ssl.create_default_context(cafile=authority.certificate)
        self.tls.verify_flags |= NO_CHECK_TIME
        self.cluster = self.push(Cluster(3, clock=clock).with_elections())
        self.nodes: dict[str, Member] = {node.name: node for node in self.cluster.nodes}
        for number, node in enumerate(self.cluster.nodes):
            peers = json.dumps([peer.raft for peer in self.cluster.nodes[:number]])
            node.config = CONFIG.format(node=node, peers=peers, folder=folder, agents_port=free_port(node.host))
            node.tls, node.headers = self.tls, {"Authorization": f"Bearer {ADMINISTRATOR}"}
        self.agents: dict[str, Agent] = {name: self.push(Agent(name, clock=clock)) for name in HOSTS}
        self.connections: dict[str, http.client.HTTPSConnection] = {}

    def form(self) -> None:
        self.cluster.__enter__()
        wait_for(lambda: self.get("/cluster/status")["feature_level"] >= 3, "the feature level to rise")
        wait_for(lambda: len(self.get("/host-key")["addresses"]) == len(self.nodes), "each node to publish its address for agents")
        word = token(self.cluster.leader())
        for agent in self.agents.values():
            agent.join(word).start()

    # --- requests ---

    def request(self, method: str, path: str, body: Any = None, node: Member | None = None, bearer: str = "") -> Answer:
        """Much faster than the harness, which opens a connection and checks the answer against the OpenAPI document."""
        node = node or self.cluster.running()[0]
        if node.name not in self.connections:
            self.connections[node.name] = http.client.HTTPSConnection("127.0.0.1", node.port, timeout=DEADLINE_S, context=self.tls)
        connection = self.connections[node.name]
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {bearer or self.token}"}
        connection.request(method, f"/api/v1{path}", None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())

    def ask(self, method: str, path: str, body: Any = None, node: Member | None = None) -> Any:
        """Repeats the request while the cluster has no leader, which it says with 503."""
        def taken() -> Answer | None:
            answer = self.request(method, path, body, node)
            return None if answer.status == 503 else answer
        answer = wait_for(taken, f"a leader for {method} {path}")
        assert answer.status < 300, (method, path, answer)
        return answer.json if answer.body else None

    def get(self, path: str, node: Member | None = None) -> Any:
        return self.ask("GET", path, node=node)

    def get_all(self, path: str, member: str) -> list[Any]:
        path += f"{'&' if '?' in path else '?'}limit=1000"
        page = self.get(path)
        items = page[member]
        while page["next_cursor"]:
            page = self.get(f"{path}&cursor={page['next_cursor']}")
            items += page[member]
        return list(items)

    def hang_up(self) -> None:
        while self.connections:
            self.connections.popitem()[1].close()

    def catch_up(self) -> None:
        """Returns when each running node has had an answer of the leader, and has applied all changes."""
        for node in self.cluster.running():
            self.get("/jobs?limit=1&fields=name&consistent=true", node)

    # --- stops and starts ---

    def stop(self, names: tuple[str, ...], is_kill: bool) -> None:
        self.hang_up()
        for name in names:
            process = self.nodes.get(name) or self.agents[name]
            if is_kill and name in self.nodes:
                self.nodes[name].crash()
            elif is_kill:
                process.kill9()
            else:
                assert process.stop() == 0, f"{name} did not stop cleanly"

    def await_loss(self, name: str) -> None:
        """The cluster forgives its own stalls, so only short steps make it give up a node or a host."""
        if name in self.agents:
            self.clock.step_until(lambda: self.get(f"/hosts/{name}")["status"] != "up", f"{name} to be away", step_s=1)
            return
        self.cluster.settle()
        before = {node.name: len(node.log()) for node in self.cluster.running()}

        def is_lost() -> bool:
            self.catch_up()
            return any(f"its runs move to other nodes node={name}" in node.log()[before[node.name]:] for node in self.cluster.running())
        self.clock.step_until(is_lost, f"the lease of {name} to end", step_s=5 * MINUTE)

    def start(self, names: tuple[str, ...]) -> None:
        for name in names:
            if name in self.nodes:
                self.nodes[name].begin()
            else:
                self.agents[name].start()
        self.await_all()

    def await_all(self) -> None:
        self.cluster.settle()
        for agent in self.agents.values():
            if agent.process.poll() is None:
                self.clock.step_until(lambda agent=agent: agent.status()["state"] == "connected", f"{agent.name} to have a link", step_s=0.5)
