"""The part of world/test_plans.py that other tests use too."""

from support.world import CtlCase, Node


ROOT_TOKEN = f"chr_{1:064x}"


def job(name, **fields):
    return {"name": name, **({} if "webhook" in fields else {"command": "true"}), **({} if "depends_on" in fields else {"schedule": "0 3 * * *"}), **fields}


def actions(plan):
    return {one["name"]: one["action"] for one in plan["refused"] + plan["changes"]}


def entry(plan, name):
    return next(one for one in plan["refused"] + plan["changes"] + plan["unchanged"] if one["name"] == name)


class PlanCase(CtlCase):
    def new_node(self):
        return Node().require_token(ROOT_TOKEN)

    def ctl(self, *words, token=ROOT_TOKEN, **more):
        return super().ctl(*words, environment={"CHRONOS_TOKEN": token}, **more)

    def call(self, method, path, body=None, token=ROOT_TOKEN, status=(200, 201, 204)):
        answer = self.node.request(method, f"/api/v1/{path}", body, {"Authorization": f"Bearer {token}"})
        self.assertIn(answer.status, status, answer)
        return answer.json if answer.body else None

    def token(self, name, role, **scope):
        return self.call("POST", "tokens", {"name": name, "role": role, **scope})["token"]

    def plan(self, token=ROOT_TOKEN, status=200, **body):
        return self.call("POST", "plans", body, token, [status])

    def apply(self, token=ROOT_TOKEN, status=200, **body):
        answer = self.call("POST", "plans:apply", body, token, [status])
        return answer.get("plan", answer)

    def audit(self):
        return [one["action"] for one in self.call("GET", "audit?limit=1000")["entries"]]

    def names(self, kind="jobs"):
        return sorted(one["name"] for one in self.call("GET", kind)[kind])

    def drift(self, token=ROOT_TOKEN):
        return [(one["kind"], one["name"], one["edited_by"]) for one in self.call("GET", "drift", token=token)["drift"]]
