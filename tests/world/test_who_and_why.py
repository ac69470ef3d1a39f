# ctest: tier=ci
"""What failed, for whom, and why: the cause of a problem, runs by their parameters, and the names of hooks."""
import csv
import io
import json
import unittest

from support.world import CtlCase, Node

from support.harness import Receiver, wait_for

ROOT_TOKEN = f"chr_{1:064x}"
PEOPLE = {"CHRONOSCTL_LAYOUT": "people"}


class Case(CtlCase):
    def new_node(self):
        return Node().require_token(ROOT_TOKEN)

    def say(self, *words, token=ROOT_TOKEN, **environment):
        return self.out(*words, environment={"CHRONOS_TOKEN": token, **environment})

    def scoped(self, **tags):
        return self.node.post("/api/v1/tokens", {"name": "tom", "role": "operator", "tags": tags}).json["token"]

    def run_with(self, job, **params):
        return self.node.ended(self.node.trigger(job, params=params)["id"])["id"]


class Causes(Case):
    def test_only_a_failure_has_a_last_error(self):
        self.node.create(name="fails", schedule="@manually", command="echo one; echo 'disk full'; echo; exit 1")
        self.node.create(name="mute", schedule="@manually", command="exit 1")
        self.node.create(name="hangs", schedule="@manually", command="echo 'page 3'; sleep 600", timeout="1m")
        self.node.create(name="expects", schedule="@manually", command="echo fine", expect={"output_contains": ["DONE"]})
        with Receiver(lambda path, nth: (502, {}, b"</html>")) as shop:
            self.node.create(name="asks", schedule="@manually", webhook=shop.url)
            for name in "fails", "mute", "hangs", "expects", "asks":
                self.run_with(name)

        errors = {one["job_name"]: one["last_error"] for one in self.node.get("/api/v1/problems").json["problems"]}
        self.assertIn("DONE", errors.pop("expects"))
        self.assertEqual(errors, {"fails": "disk full", "mute": None, "hangs": None, "asks": None})


class Parameters(Case):
    def found(self, query, token=ROOT_TOKEN):
        answer = self.node.get(f"/api/v1/executions?{query}", headers={"Authorization": f"Bearer {token}"})
        self.assertEqual(answer.status, 200, answer)
        return [run["id"] for run in answer.json["executions"]]

    def test_the_filter(self):
        self.node.create(name="a", schedule="@manually", params={"customer": "none", "rows": {"type": "number", "default": 1}}, command="true")
        self.node.create(name="asks", schedule="@manually", params=["customer"], command="true", approval=True)
        self.node.create(name="plain", schedule="@manually", command="true")
        acme, odd = self.run_with("a", customer="acme", rows=9007199254740993), self.run_with("a", customer="x=y, z")
        self.run_with("plain")
        waiting = self.node.trigger("asks", params={"customer": "acme"})["id"]

        for query, runs in (("param=customer=acme", [waiting, acme]), ("param=CUSTOMER%3Dacme&job=a", [acme]), ("param=acme", [waiting, acme]),
                            ("param=customer=acm", []), ("param=rows=acme", []), ("param=customer=x%3Dy,+z", [odd]), ("param=rows=1", [odd]),
                            ("param=acme&param=rows=9007199254740993", [acme]), ("param=rows=9007199254740992", []), ("param=acme&limit=1", [waiting])):
            self.assertEqual(self.found(query), runs, query)
        self.problem(self.node.get("/api/v1/executions?" + "&".join(["param=a"] * 9)), 400, "MALFORMED", "at most 8")
        self.assertEqual(self.say("run", "list", "-p", "customer=acme", "--job", "a", "-o", "name"), f"{acme}\n")

    def test_the_column_of_csv(self):
        self.node.create(name="a", schedule="@manually", params={"customer": "none", "rows": {"type": "number", "default": 1}}, command="true")
        self.run_with("a", customer='a "b"\n=1+1')
        [usual] = csv.DictReader(io.StringIO(self.say("run", "list", "-o", "csv")))
        [wide] = csv.DictReader(io.StringIO(self.say("run", "list", "-o", "csv", "--wide")))
        self.assertEqual(list(usual)[-1], "error")
        self.assertEqual(list(wide.items()), [*usual.items(), ("params", "customer=a \"b\" '=1+1, rows=1")])

    def test_a_filter_reveals_no_private_parameter(self):
        self.node.create(name="theirs", schedule="@manually", params=["customer", "margin"], command="true", tags={"team": "b"})
        self.node.create(name="ours", depends_on=["theirs"], params=["customer"], command="echo billed", tags={"team": "a"})
        self.run_with("theirs", customer="acme", margin="73")
        [run] = wait_for(lambda: self.node.executions("ours", status="success"), "the step")
        token = self.scoped(team="a")

        self.assertEqual([self.found(f"param={text}", token) for text in ("customer=acme", "margin=73", "73")], [[run["id"]], [], []])
        for text, code in (("customer=acme", 0), ("customer=other", 5), ("margin=73", 5)):
            self.assertEqual(run["id"] in self.out("search", "billed", "-p", text, environment={"CHRONOS_TOKEN": token}, code=code), code == 0)
        self.assertTrue(self.say("run", "list", "-o", "csv", "--wide", token=token).endswith(',"customer=acme"\r\n'))


class Hooks(Case):
    def test_people_get_the_name_of_the_job(self):
        job = self.node.create(name="build", hook={"params": {"ref": "/ref"}}, params=["ref"], command="true", calls={"dependents": True})
        self.node.create(name="deploy", depends_on=["build"], params=["ref"], command="true", approval=True, tags={"team": "a"})
        with Receiver() as everybody, Receiver() as team:
            self.node.put("/api/v1/notifiers/all", {"webhook": everybody.url, "group_wait": "0s"})
            self.node.put("/api/v1/notifiers/team", {"webhook": team.url, "group_wait": "0s", "tags": {"team": "a"}})
            self.node.patch("/api/v1/jobs/deploy", {"notify": ["team"]})
            self.assertEqual(self.node.post(job["hook_url"], {"ref": "v1"}).status, 202)
            [run] = self.node.await_approvals("deploy")
            for receiver, giver in (everybody, "the hook of build"), (team, "a hook"):
                message = json.loads(wait_for(lambda receiver=receiver: receiver.received, "the message")[0][-1])["text"]
                self.assertIn(f"ref=v1 (given by {giver})", message)

        self.assertEqual(run["approval"]["triggered_by"], f"hook:{job['id']}")
        self.assertIn(f"hook:{job['id']}", self.say("run", "approvals"))
        for words in ("run", "approvals"), ("run", "get", run["id"]), ("round", "get", run["round"]):
            text = self.say(*words, **PEOPLE)
            self.assertEqual(("the hook of build" in text, "hook:job_" in text), (True, False), text)
        self.assertNotIn("build", self.say("run", "approvals", token=self.scoped(team="a"), **PEOPLE))


if __name__ == "__main__":
    unittest.main(verbosity=2)
