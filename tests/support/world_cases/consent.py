"""The part of world/test_consent.py that other tests use too."""
from pathlib import Path

from support.world import CtlCase, Node

from support.consent_list import ConsentList
from support.world_cases.plans import ROOT_TOKEN

AS_DB = {"user": "db"}  # only a consent allows this user; the sandbox always has USER


def document(name, **fields):
    return {"name": name, "command": "true", "retry_policy": {"max_attempts": 1}} | ({} if "depends_on" in fields else {"schedule": "@manually"}) | fields


class Case(CtlCase):
    def new_node(self):
        node = Node(environment={"CHRONOS_CLUSTER_NODE_ID": Node.name, **(self.environment or {})}).require_token(ROOT_TOKEN)
        self.list = ConsentList(node, "jobs")
        return node

    def api(self, method, path, body=None, who=None, status=None):
        answer = self.node.request(method, "/api/v1" + path, body, who)
        self.assertTrue(answer.status == status if status else answer.status < 300, (method, path, body, answer))
        return answer.json if answer.body else None

    def token(self, role, **scope):
        return {"Authorization": "Bearer " + self.api("POST", "/tokens", {"name": f"{role}-{len(scope)}", "role": role, **scope})["token"]}

    def create(self, name, **fields):
        return self.api("POST", "/jobs", document(name, **fields))

    def refusal(self, **fields):
        return str(self.api("POST", "/jobs", document("refused", **fields), status=422))

    def outside(self):
        """The starts outside the sandbox since the last call; see shell_supervisor.c."""
        journal = Path(f"{self.list.socket}.starts")
        lines = journal.read_text().splitlines() if journal.exists() else []
        journal.unlink(missing_ok=True)
        return lines

    def run_job(self, name, **body):
        """Where it ran, or its error."""
        self.outside()
        run = self.node.ended(self.node.trigger(name, **body)["id"])
        return (self.outside() or ["sandbox"])[0] if run["status"] == "success" else run["error"]
