# ctest: tier=ci once
"""Root's consent belongs to one machine of a cluster. world/test_consent.py has the rules of a single node."""
import re
import subprocess
import unittest

from support.consent_list import ConsentList
from support.harness import BUILD, DEADLINE_S, wait_for
from support.joining import JoinCase
from support.members import Member, QuickCluster
from support.root_guardian import Machine, listening
from support.cases.homes import create, run
from support.cases.jobs_user import JOBS, ServiceCase

WHERE = "id -un; grep NoNewPrivs /proc/self/status"  # only the sandbox has that flag


class ConsentTest(ServiceCase):
    def setUp(self):
        self.cluster = QuickCluster()
        self.first, self.second, self.third = self.cluster.nodes
        for node in self.cluster.nodes:
            self.service(node=node)
            node.consent = ConsentList(node, JOBS.pw_name)
            self.enterContext(listening(node.consent.socket, Machine(node.consent.path.parent).start_guardian))
            node.consent.write()
        self.addCleanup(self.cluster.__exit__)
        self.cluster.__enter__()
        self.await_nodes()

    def await_nodes(self):
        def announced():
            return [node for node in self.first.get("/api/v1/cluster/nodes").json["nodes"] if node["hostname"]]
        wait_for(lambda: len(announced()) == len(self.cluster.nodes), "each node to take runs")

    def place_of(self, one):
        self.assertEqual(one["status"], "success", one)
        user, _, is_sandboxed = one["output"].split()
        return one["node_id"], user, "sandbox" if is_sandboxed == "1" else "outside"

    def obstacles(self, node=""):
        return {one["name"]: one["summary"] for one in self.first.get(f"/api/v1/cluster/failover?consistent=true{node and '&node=' + node}").json["obstacles"]}

    def drain(self, node, is_drained=True):
        self.assertEqual(self.first.patch(f"/api/v1/cluster/nodes/{node.name}", {"drained": is_drained}).status, 204)

    def test_runs_go_to_a_node_with_the_consent(self):
        self.third.consent.write("root")
        for asked in (self.third, self.first, self.second):
            asked.get("/api/v1/jobs?consistent=true")
            create(asked, asked.name, WHERE, user="root", failover_after="0s", preflight=asked is self.third)
            self.assertEqual(self.place_of(run(asked, asked.name)), ("chronos-3", "root", "outside"))
        create(self.first, "plain", WHERE)
        self.assertEqual(self.place_of(self.first.ended(self.first.trigger("plain", config={"user": "root"})["id"])), ("chronos-3", "root", "outside"))
        self.assertEqual(self.first.patch("/api/v1/jobs/chronos-3", {"timeout": "1m"}).status, 200)

        pinned = {"name": "pinned", "schedule": "@manually", "command": "true", "user": "root", "placement": {"node": "chronos-2"}}
        self.problem(self.second.post("/api/v1/jobs", pinned), 422, "INVALID", "allow-user root")
        self.assertRegex(str(self.first.post("/api/v1/jobs?dry_run=true", pinned).json["warnings"]), "chronos-2 cannot run it: .* allow-user root")
        checked = self.first.post("/api/v1/jobs:check", pinned | {"placement": "any"}).json["places"]
        self.assertEqual({one["name"]: one["result"] for one in checked}, {"chronos-1": "cannot_start", "chronos-2": "cannot_start", "chronos-3": "ok"})

        obstacles = self.obstacles("chronos-3")
        self.assertEqual(obstacles.keys(), {"chronos-1", "chronos-2", "chronos-3"})
        self.assertIn("needs chronos-3; it cannot start on chronos-1", obstacles["chronos-2"])
        self.first.consent.follow(obstacles["chronos-2"])
        wait_for(lambda: not self.obstacles(), "the first node to become fit")

        for i, asked in enumerate((self.first, self.first, self.third, self.third)):
            create(asked, f"job-{i}", WHERE, user="root")
            self.assertEqual(run(asked, f"job-{i}")["node_id"], asked.name)
        self.drain(self.third)
        for node in self.cluster.nodes:
            self.assertEqual(self.place_of(run(self.first, node.name)), ("chronos-1", "root", "outside"))

    def test_a_due_time_waits_for_the_only_node_with_the_consent(self):
        self.third.consent.write("root")
        create(self.third, "old", WHERE, user="root")
        run(self.third, "old")
        self.drain(self.third)
        due = {"schedule": "@every 1s", "max_runs": 1}
        self.assertEqual(self.third.patch("/api/v1/jobs/old", due).status, 200)
        create(self.third, "new", WHERE, user="root", **due)
        self.first.get("/api/v1/jobs?consistent=true")

        def waiting():
            return [one for job in ("old", "new") for one in self.first.executions(job) if one.get("awaited_node") == "chronos-3"]
        runs = wait_for(lambda: len(waiting()) == 2 and waiting(), "both runs to wait")
        self.drain(self.third, False)
        self.assertEqual({self.place_of(self.first.ended(one["id"])) for one in runs}, {("chronos-3", "root", "outside")})

    def ctl(self, node, *words, code=0, stdin=""):
        node.get("/api/v1/jobs?consistent=true")
        done = subprocess.run([BUILD / "bin/chronosctl", "--server", f"http://{node.address()}", *words], input=stdin, capture_output=True, text=True, timeout=DEADLINE_S)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def test_a_check_needs_the_consent_only_where_runs_go(self):
        def check_file(fields, code):
            return self.ctl(self.second, "job", "check", "-f", "-", stdin=f"{{name: new, user: root, failover_after: 5m, {fields}}}", code=code)
        self.first.consent.write("root")
        create(self.first, "job", user="root", failover_after="5m")
        run(self.first, "job")
        daily = "schedule: '@daily', command: id"
        for text in (self.ctl(self.first, "job", "check", "job"), self.ctl(self.second, "job", "check", "job"), check_file(daily, 0)):
            self.assertRegex(text, "can start on chronos-1, and cannot fail over to chronos-[23], chronos-[23]")
        self.assertRegex(check_file(daily + ", placement: all", 1), "(?s)chronos-2 cannot run it.*chronos-3 cannot run it")
        check_file(daily + ", placement: {node: chronos-3}", 1)
        check_file("depends_on: [job], command: id", 0)
        create(self.first, "elsewhere", placement={"node": "chronos-3"})
        self.assertIn("on chronos-3:", check_file("depends_on: [elsewhere], command: id", 1))
        self.assertNotIn("on chronos-3:", check_file("schedule: '@daily', command: /no/program", 1))

        self.drain(self.first)
        self.ctl(self.second, "job", "check", "job", code=1)
        self.drain(self.first, False)
        self.second.consent.write("root")
        self.first.consent.write()
        wait_for(lambda: "its home" in self.obstacles().get("job", ""), "the revocation")
        self.assertIn("on chronos-1:", self.ctl(self.second, "job", "check", "job", code=1))

    def test_a_job_for_another_machine_has_a_warning(self):
        self.first.consent.write("root")
        self.assertNotIn("warnings", create(self.first, "here", user="root"))
        run(self.first, "here")
        create(self.second, "later")
        self.assertNotIn("warnings", create(self.second, "pinned", user="root", placement={"node": "chronos-1"}))
        advice, = create(self.second, "job", user="root")["warnings"]
        for text in (advice, self.ctl(self.second, "job", "update", "later", "--user", "root")):
            self.assertRegex(text, r'chronos-2\) does not allow "root", so the command will run on \S+ \(node chronos-1\);')
        self.assertNotIn("warnings", self.second.patch("/api/v1/jobs/job", {"timeout": "1m"}).json)
        self.assertEqual(run(self.second, "job")["node_id"], "chronos-1")

        self.second.consent.follow(advice)
        self.ctl(self.second, *advice.partition("sudo chronosctl ")[2].split())
        ended = run(self.second, "job")
        self.assertEqual((ended["node_id"], ended["status"]), ("chronos-2", "success"))

    def test_no_failover_leads_into_the_sandbox(self):
        self.second.consent.write("nobody inherited")
        create(self.second, "job", WHERE, user="nobody", failover_after="0s")
        self.assertEqual(self.place_of(run(self.second, "job")), ("chronos-2", "nobody", "outside"))
        self.assertIn("allow-user nobody", self.obstacles()["job"])

        self.drain(self.second)
        self.assertRegex(run(self.first, "job")["error"], "allow-user nobody; .* allow-sandbox job$")
        self.assertEqual(self.first.post("/api/v1/jobs/job/allow-sandbox").status, 204)
        self.assertEqual(self.place_of(run(self.first, "job"))[2], "sandbox")

        self.drain(self.second, False)
        run(self.first, "job")
        self.second.consent.write()
        wait_for(lambda: "cannot start on its home chronos-2" in self.obstacles()["job"], "the revocation")

    def test_each_node_has_its_own_past_under_placement_all(self):
        def results():
            self.first.trigger("job")
            runs = sorted((self.first.ended(one["id"]) for one in self.first.executions("job")[:len(self.cluster.nodes)]), key=lambda one: one["node_id"])
            return [self.place_of(one)[2] if one["status"] == "success" else one["status"] for one in runs]
        create(self.first, "job", WHERE, user="nobody", placement="all")
        self.first.consent.write("nobody")
        self.assertEqual([results(), results()], [["outside", "sandbox", "sandbox"]] * 2)
        self.second.consent.write("nobody")
        self.assertEqual(results(), ["outside", "outside", "sandbox"])
        self.second.consent.write()
        self.assertEqual(results(), ["outside", "failed", "sandbox"])

        joined = self.service(node=Member(4, [self.first], clock=self.cluster.clock))
        ConsentList(joined, JOBS.pw_name)
        self.cluster.nodes.append(joined.start())
        self.await_nodes()
        self.assertEqual(results(), ["outside", "failed", "sandbox", "failed"])


class NewNodeTest(JoinCase):
    def installed(self, *users):
        machine = self.machine()
        machine.consent = ConsentList(machine, JOBS.pw_name)
        machine.consent.write(*users)
        return machine.start()

    def join(self, said):
        machine = self.installed()
        machine.join(said.split("chronosctl node join ")[1].split()[0])
        return machine

    def test_the_status_names_a_node_whose_jobs_can_read_its_key(self):
        def named():
            details = first.get("/api/v1/cluster/status").json.get("warning_details", [])
            return [one["subject"]["name"] for one in details if one["code"] == "jobs_can_read_key"]
        first, by_hand = self.installed(), self.machine().start()
        said = first.ctl("node", "token", "create", "--address", first.link)
        service = self.join(said)
        by_hand.join(said.split("chronosctl node join ")[1].split()[0])
        self.settle(first, service, by_hand)
        self.assertEqual(named(), [])
        first.consent.write("root")
        wait_for(lambda: named() == [by_hand.get("/api/v1/cluster/status").json["node_id"]], "the warning")

    def test_a_token_names_the_users_that_jobs_need(self):
        def summary():
            return next((one["summary"] for one in second.get("/api/v1/cluster/failover").json["obstacles"] if one["name"] == "night"), "")
        first = self.installed("bin", "sys", "games")
        create(first, "night", user="bin", failover_after="5m", preflight=False)
        create(first, "stays", user="games", preflight=False)
        create(first, "pinned", user="sys", preflight=False, placement={"node": "node-1"})
        said = first.ctl("node", "token", "create", "--address", first.link)
        self.assertEqual(re.findall(r"allow-user (\w+)", said), ["bin"])
        second, third = self.join(said), self.join(said)
        self.settle(first, second, third)

        first.kill9()
        self.settle(second, third)
        wait_for(lambda: "needs node-1" in summary(), "the other nodes to announce their users")
        said = second.ctl("node", "token", "create", "--replace", "node-1")
        self.assertEqual(re.findall(r"after the join: .* allow-user (\w+)", said), ["bin", "games", "sys"])
        fourth = self.join(said)
        wait_for(lambda: re.match("job night cannot start on (its home )?node-1: .* allow-user bin", summary()), "the new machine")
        fourth.consent.follow(said)
        wait_for(lambda: "needs node-1" in summary(), "the consent")


if __name__ == "__main__":
    unittest.main()
