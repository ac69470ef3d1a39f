# ctest: tier=ci
"""What runs is what was approved: corrections, hosts, commands, variables and defaults."""
import json
import unittest

from support.world import Fleet, Node

from support.harness import Receiver, wait_for
from support.world_cases.inputs import OTHERS_ONLY, ROOT_TOKEN, Case

TEAM = {"for": {"team": "a"}}


class ApprovedWork(Case):
    def waiting(self, job):
        return self.must("bob", "GET", f"executions/{self.node.await_approvals(job)[0]['id']}")

    def inputs(self, run):
        return [(one["kind"], one["name"], one.get("value"), one["given_by"]) for one in run["approval"]["inputs"]]

    def approve(self, who, run, **body):
        return self.node.ended(self.post(who, f"executions/{run['id']}/approve", body)["id"])

    def barred(self, who, run, **body):
        self.problem(self.ask(who, "POST", f"executions/{run['id']}/approve", body), 403, "FORBIDDEN", "others_only")

    def messages(self, group_wait="0s"):
        """Returns a function that waits for the text of the next message."""
        hook, taken = self.enterContext(Receiver()), []
        self.node.put("/api/v1/notifiers/ops", {"webhook": hook.url, "group_wait": group_wait, "on": ["approval"]})

        def following():
            taken.append(wait_for(lambda: hook.received[len(taken):], "a message")[0])
            return json.loads(taken[-1][-1])["text"]
        return following

    def refuse(self, job):
        run = self.waiting(job)
        self.assertEqual(self.inputs(run), [("param", "amount", "999", "ann")])
        self.barred("ann", run)
        return self.post("bob", f"executions/{run['id']}/refuse")

    def test_a_refused_correction_asks_again(self):
        self.make("order", params={"amount": "0"}, approval=OTHERS_ONLY)
        self.make("pay", "order", command='test "$CHRONOS_PARAM_AMOUNT" = 999')
        self.make("tell", "pay")
        first = self.approve("bob", self.post("cy", "jobs/order/trigger"))["id"]
        self.ended_round(first)
        self.post("ann", "jobs/pay/retry", {"params": {"amount": "999"}, "comment": "more"})
        refused = self.refuse("pay")
        for path in ("jobs/pay/trigger", f"executions/{refused['id']}/replay"):
            self.ended_round(first)
            self.post("eve", path, {})
            self.refuse("pay")
        self.ended_round(first)
        self.problem(self.ask("ann", "POST", f"rounds/{first}/resume", {"mark_done": [{"job": "pay"}]}), 403, "FORBIDDEN", "others_only")
        self.post("eve", f"executions/{refused['id']}/replay", {})
        run = self.approve("bob", self.waiting("pay"))
        self.assertEqual(self.ended_round(first)["status"], "success")
        for _ in range(2):  # the first one begins a round of its own, and the second one repairs that
            self.post("eve", f"executions/{run['id']}/replay", {})
            run = self.refuse("pay")
            self.assertNotEqual(run["round"], first)
            self.ended_round(run["round"])

    def test_a_move_asks_anew_and_an_approval_binds_the_hosts(self):
        fleet, message = self.enterContext(Fleet(self.node)), self.messages()
        fleet.add("test1", "prod1", "prod2", **TEAM)
        self.make("wipe", approval=OTHERS_ONLY, placement={"hosts": ["test1"], **TEAM}, team="a")
        self.post("ann", "jobs/wipe/trigger")
        self.assertRegex(message(), r"placement=.*test1")
        self.must("eve", "PATCH", "jobs/wipe", {"description": "no move"})
        self.assertNotIn("revision", self.waiting("wipe")["approval"])
        self.must("eve", "PATCH", "jobs/wipe", {"placement": {"hosts": ["prod1"]}})
        run = self.waiting("wipe")
        self.assertRegex(message(), rf"(?s)placement=.*prod1.*given by eve.*run approve {run['id']} --revision 3 ")
        self.assertRegex("".join(self.ctl("run", "approvals")), r"--revision 3.*prod1.*given by eve")
        for body in ({}, {"revision": 0}, {"revision": 2}):
            self.problem(self.ask("bob", "POST", f"executions/{run['id']}/approve", body), 409, "CONFLICT", "prod1")
        self.assertEqual(self.ask("bob", "POST", f"executions/{run['id']}/approve", {"revision": "3"}).status, 422)
        self.barred("eve", run, revision=3)
        pause = self.post("ann", "pauses", {"jobs": ["wipe"]})["id"]
        self.ctl("run", "approve", "wipe", "--revision", "3")
        self.must("eve", "PATCH", "jobs/wipe", {"placement": {"hosts": ["prod2"]}})
        self.must("ann", "DELETE", f"pauses/{pause}")
        self.assertEqual(self.node.ended(run["id"])["host"], "prod1")
        self.must("root", "PATCH", "jobs/wipe", {"description": "later"})
        self.post("ann", f"executions/{run['id']}/replay", {})
        [(kind, _, placement, giver)] = self.inputs(self.waiting("wipe"))
        self.assertEqual((kind, placement["hosts"], giver), ("placement", ["prod2"], "eve"))

    def test_the_command_is_shown_and_that_the_job_has_another(self):
        self.make("load", approval=True, command="echo good")
        message = self.messages()
        self.must("eve", "PATCH", "jobs/load", {"command": "echo other"})
        self.post("eve", "jobs/load/trigger")
        self.assertIn('command="echo other"', message())
        self.must("eve", "PATCH", "jobs/load", {"command": "echo good"})
        run = self.waiting("load")
        self.assertEqual(run["changed_options"], ["command"])
        self.assertIn("the job has changed; this run keeps command=echo other", "".join(self.ctl("run", "approvals")))

    def test_a_message_that_comes_after_the_edit_says_so(self):
        self.make("load", approval=True, command="echo other")
        message = self.messages(group_wait="10s")
        self.post("eve", "jobs/load/trigger")
        self.must("eve", "PATCH", "jobs/load", {"command": "echo good"})
        self.assertIn("; the job has changed since\n  command=\"echo other\"", message())

    def test_variables_are_shown_and_bound(self):
        fleet, message = self.enterContext(Fleet(self.node)), self.messages()
        fleet.add("db-1")
        self.must("root", "PUT", "variables/OF_B", {"value": "hidden", "tags": {"team": "b"}})
        self.must("root", "PUT", "variables/ACCOUNT", {"value": "first"})
        for name, more in (("pay", {}), ("remote", {"placement": {"hosts": ["db-1"]}})):
            self.must("eve", "PUT", "variables/ACCOUNT", {"value": "good"})
            self.make(name, approval=OTHERS_ONLY, env={"A": "${var:ACCOUNT}", "B": "$${var:OF_B}"}, command="echo $A", **more)
            self.post("ann", f"jobs/{name}/trigger")
            self.must("root", "PUT", "variables/ACCOUNT", {"value": "other"})
            run = self.waiting(name)
            self.assertEqual((self.inputs(run)[-1], run["variables"]), (("variable", "ACCOUNT", None, "eve"), {"ACCOUNT": "good"}))
            self.assertIn('variable ACCOUNT="good" (given by eve)', message())
            self.assertIn("${var:ACCOUNT}=good (given by eve)", "".join(self.ctl("run", "approvals")))
            self.barred("eve", run)
            self.assertEqual(self.approve("bob", run)["output"], "good\n")

    def test_a_large_variable_is_bound_by_its_version(self):
        self.must("eve", "PUT", "variables/LIST", {"value": "x" * 5000})
        self.make("pay", approval=OTHERS_ONLY, env={"A": "${var:LIST}"})
        self.assertEqual(self.approve("eve", self.post("ann", "jobs/pay/trigger"))["status"], "success")
        run = self.post("ann", "jobs/pay/trigger")
        self.must("root", "PUT", "variables/LIST", {"value": "other"})
        self.assertIn('"LIST" has changed since', self.approve("bob", run)["error"])

    def test_an_override_that_the_approver_could_not_read_is_refused(self):
        override = {"config": {"env": {"BUCKET_KEY": "prod/all"}}}
        self.make("asks", approval=True)
        self.make("plain")
        refusal = self.ask("eve", "POST", "jobs/asks/trigger", override)
        self.assertEqual((refusal.status, "${var:NAME}" in str(refusal.json), "prod/all" in str(refusal.json)), (422, True, False))
        self.post("eve", "jobs/plain/trigger", override)
        self.must("eve", "PUT", "variables/BUCKET", {"value": "prod/all"})
        self.post("eve", "jobs/asks/trigger", {"config": {"env": {"BUCKET_KEY": "${var:BUCKET}"}}})
        self.assertEqual(self.waiting("asks")["variables"], {"BUCKET": "prod/all"})

    def test_who_changes_a_default_gives_it(self):
        self.post("eve", "jobs", {"name": "order", "schedule": "@manually", "params": {"amount": "0", "count": 1}, "command": "sleep 5"})
        self.make("pay", "order", approval=OTHERS_ONLY)
        self.post("ann", "jobs/order/trigger")
        self.assertEqual(self.approve("eve", self.waiting("pay"))["status"], "success")
        self.must("eve", "PATCH", "jobs/order", {"params": {"amount": {"default": "999"}, "count": {"default": 2}}})
        self.must("root", "PATCH", "jobs/order", {"description": "later"})
        self.post("ann", "jobs/order/trigger")
        self.must("eve", "PATCH", "jobs/order", {"params": {"amount": {"default": "0"}}})
        run = self.waiting("pay")
        self.assertEqual([(name, str(value), giver) for _, name, value, giver in self.inputs(run)], [("amount", "999", "eve"), ("count", "2", "eve")])
        self.barred("eve", run)
        self.approve("bob", run)
        self.post("ann", "jobs/order/trigger", {"params": {"amount": "0", "count": 2}})
        self.assertEqual(self.approve("eve", self.waiting("pay"))["status"], "success")


class NodesAndSecrets(Case):
    def new_node(self):
        node = Node()
        self.keys = node.work / "keys"
        self.write_keys(1)
        node.config = f"cluster: {{tags: {{disk: ssd}}}}\nsecrets: {{key_file: {self.keys}}}\n"
        return node.require_token(ROOT_TOKEN)

    def write_keys(self, *numbers):
        self.keys.write_text("".join(f"{number:064x}\n" for number in numbers))
        self.keys.chmod(0o600)

    def restart(self):
        self.node.stop()
        self.node.start()

    def test_a_run_keeps_the_tags_of_its_node(self):
        here, elsewhere, runs = {"tags": {"disk": "ssd"}}, {"tags": {"disk": "tape"}}, {}
        for name, before, after in (("stays", here, elsewhere), ("free", "any", elsewhere), ("waits", elsewhere, here)):
            self.make(name, approval=True, placement=before)
            run = runs[name] = self.post("ann", f"jobs/{name}/trigger")["id"]
            self.must("eve", "PATCH", f"jobs/{name}", {"placement": after})
            self.assertEqual([one["value"] for one in self.node.execution(run)["approval"]["inputs"]], [before] * (before != "any"))
            if name == "stays":
                self.restart()
            self.post("bob", f"executions/{run}/approve")
        self.node.clock.step(5)
        self.assertEqual([self.node.execution(run)["status"] for run in runs.values()], ["success", "success", "pending"])

    def test_a_secret_is_bound_by_its_value(self):
        self.must("eve", "PUT", "variables/TARGET", {"value": "the-test-server", "secret": True})
        self.make("wipe", approval=True, env={"T": "${var:TARGET}"}, command='test "$T" = the-test-server')
        first, second = (self.post("ann", "jobs/wipe/trigger")["id"] for _ in range(2))
        self.write_keys(2, 1)
        self.restart()
        rotated = self.must("root", "PUT", "variables/TARGET", {"value": "********"})
        self.assertEqual((rotated["version"], rotated["value_version"]), (2, 1))
        self.assertEqual(self.node.execution(first)["variables"], {"TARGET": "********"})
        self.assertEqual(self.node.ended(self.post("bob", f"executions/{first}/approve")["id"])["status"], "success")
        self.must("eve", "PUT", "variables/TARGET", {"value": "the-real-server"})
        self.assertIn('"TARGET" has changed since', self.node.ended(self.post("bob", f"executions/{second}/approve")["id"])["error"])

    def test_a_secret_that_is_created_again_has_changed(self):
        self.must("eve", "PUT", "variables/TARGET", {"value": "the-test-server", "secret": True})
        self.make("wipe", approval=True, env={"T": "${var:TARGET}"})
        run = self.post("ann", "jobs/wipe/trigger")["id"]
        self.must("eve", "PATCH", "jobs/wipe", {"config": {"env": None}})
        self.must("eve", "DELETE", "variables/TARGET")
        self.node.clock.step(1)
        self.must("eve", "PUT", "variables/TARGET", {"value": "the-real-server", "secret": True})
        self.assertIn('"TARGET" has changed since', self.node.ended(self.post("bob", f"executions/{run}/approve")["id"])["error"])


if __name__ == "__main__":
    unittest.main()
