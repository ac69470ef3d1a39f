"""The part of world/test_inputs.py that other tests use too."""
import os
import pwd

from support.world import CtlCase, Node, listens

from support.harness import wait_for

ROOT_TOKEN = f"chr_{1:064x}"
JOB_USER = "nobody" if os.geteuid() == 0 else pwd.getpwuid(os.geteuid()).pw_name  # only root can start jobs as another user
PEOPLE = {"ann": {"role": "operator"}, "bob": {"role": "operator"}, "cy": {"role": "operator"}, "eve": {"role": "editor"},
          "a": {"role": "editor", "tags": {"team": "a"}}}
OTHERS_ONLY = {"others_only": True}
PRINTS = 'echo "[${CHRONOS_PARAM_CUSTOMER:-}]"'


class Case(CtlCase):
    def new_node(self):
        return Node(listens() + f"executors: {{shell: {{allowed_users: [{JOB_USER}]}}}}\n").require_token(ROOT_TOKEN)

    def setUp(self):
        super().setUp()
        self.tokens = {name: self.node.post("/api/v1/tokens", {"name": name, **more}).json["token"] for name, more in PEOPLE.items()}
        self.tokens["root"] = ROOT_TOKEN

    def ask(self, who, method, path, body=None):
        return self.node.request(method, f"/api/v1/{path}", body, headers={"Authorization": f"Bearer {self.tokens[who]}"})

    def must(self, who, method, path, body=None):
        answer = self.ask(who, method, path, body)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.status != 204 else None

    def post(self, who, path, body=None):
        return self.must(who, "POST", path, body)

    def make(self, name, *parents, team=None, **fields):
        when = {"depends_on": list(parents)} if parents else {"schedule": "@manually"}
        return self.post("root", "jobs", {"name": name, "command": "true", **when, **({"tags": {"team": team}} if team else {}), **fields})

    def last(self, job, count=1):
        runs = wait_for(lambda: len(found := self.node.executions(job)) == count and found, f"{count} runs of {job}")
        return self.node.ended(runs[0]["id"])

    def ended_round(self, identifier):
        return wait_for(lambda: (one := self.must("root", "GET", f"rounds/{identifier}"))["completed_at"] and one, "the end of the round")
