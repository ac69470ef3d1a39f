# ctest: tier=main
"""Converted crontab lines through outages and boots, and the problem of an edited crontab."""
import json
import re
import unittest

from support.world import CtlCase, Node

from support.harness import Receiver

REPORT = "/api/v1/cluster/nodes/node-1/crontabs"


class Case(CtlCase):
    def new_node(self):
        node = Node()
        self.mark = node.work / "booting"
        node.environment["SERVICE_BOOT_MARK"] = str(self.mark)
        return node

    def notifier(self, name, *flags):
        receiver = self.enterContext(Receiver())
        self.ctl("notifier", "set", name, "--webhook", receiver.url + "/", *flags)
        return lambda: [json.loads(body)["text"] for *_, body in receiver.received]

    def problems(self):
        return self.node.get("/api/v1/problems").json["problems"]


class Outages(Case):
    """The world begins at 00:35:00."""

    def load(self, *lines):
        jobs = json.loads(self.out("migrate", "crontab", "--timezone", "UTC", "-", "-o", "json", stdin="".join(f"{time} true\n" for _, time in lines)))["jobs"]
        for job, (name, _) in zip(jobs, lines):
            self.node.create(**{**job, "name": name, "cwd": "/"})
        self.messages = self.notifier("all")

    def reboot(self, at_s, off_s, boot_s):
        self.node.clock.step((at_s - self.node.clock.now()) % 60)
        self.node.stop()
        self.node.clock.step(off_s)
        self.mark.touch()
        self.node.start()
        self.node.clock.step(boot_s)
        self.mark.unlink()
        self.node.clock.step(120)

    def results(self, name):
        return [run["reason"] or run["status"] for run in self.node.executions(name)]

    def test_a_restart_loses_no_line(self):
        self.load(("nightly", "36 0 * * *"))
        self.reboot(50, 40, 15)
        self.assertEqual((self.results("nightly"), self.messages()), (["success"], []))

    def test_a_short_reboot_says_nothing_about_a_line_for_each_minute(self):
        self.load(("poll", "* * * * *"))
        for off_s, boot_s in ((40, 0), (40, 20), (40, 45), (75, 5), (100, 5), (100, 40), (170, 20)):
            self.reboot(50, off_s, boot_s)
            self.assertEqual((self.messages(), self.problems()), ([], []), (off_s, boot_s))

    def test_a_long_outage_is_reported_for_such_a_line_too(self):
        self.load(("poll", "* * * * *"))
        self.reboot(50, 400, 5)
        self.assertRegex("".join(self.messages()), "poll .*missed")

    def test_such_a_line_is_reported_if_each_of_its_runs_counts(self):
        self.load(("poll", "* * * * *"))
        self.ctl("job", "update", "poll", "--every-run-counts")
        self.reboot(50, 100, 5)
        self.assertRegex("".join(self.messages()), "poll .*missed")

    def check_missed_dump(self):
        self.assertNotIn("success", self.results("dump"))
        self.assertEqual(self.results("copy"), ["success"])
        message, = self.messages()
        self.assertRegex(message, "(?s)dump missed a run.*catchup_window")

        self.ctl(*re.search("chronosctl (retry .*)", message)[1].split())
        self.node.clock.step(5)
        self.assertEqual((self.results("dump")[0], self.problems()), ("success", []))

    def test_a_later_run_is_missed(self):
        self.load(("dump", "36 0 * * *"), ("copy", "37 0 * * *"))
        self.reboot(50, 100, 5)
        self.check_missed_dump()

    def test_the_end_of_a_boot_starts_no_line_beside_the_next_one(self):
        self.load(("dump", "36 0 * * *"), ("copy", "37 0 * * *"))
        self.reboot(50, 40, 31)
        self.check_missed_dump()


class EditedCrontab(Case):
    def report(self, **fields):
        answer = self.node.post(REPORT, {"crontab": "crontab of ann", **fields})
        self.assertEqual(answer.status, 200, answer)
        self.node.clock.step(30)
        return answer.json["dismissed"]

    def test_it_reaches_the_notifiers_of_its_job(self):
        self.node.create(name="backup", schedule="@daily", command="true", tags={"owner": "ann"})
        everybody, ann, bob = self.notifier("all"), self.notifier("ann", "--tag", "owner=ann"), self.notifier("bob", "--tag", "owner=bob")
        self.report(cause="the line was deleted", command="chronosctl job delete backup", job="backup")
        problem, = self.problems()
        self.assertEqual((problem["kind"], problem["alert"]["state"]), ("crontab", "delivered"))
        for messages in (everybody, ann):
            message, = messages()
            self.assertRegex(message, "(?s)crontab of ann on node node-1 was edited.*the line was deleted.*chronosctl job delete backup")

        self.ctl("job", "delete", "backup")
        self.report()
        self.node.clock.step(120)
        self.assertEqual((self.problems(), len(everybody()), len(ann()), bob()), ([], 2, 2, []))

    def test_a_further_difference_alerts_again(self):
        self.node.create(name="backup", schedule="@daily", command="true", tags={"owner": "ann"})
        ann = self.notifier("ann", "--tag", "owner=ann")
        for cause, has_grown, count in (("one", True, 1), ("one; two", True, 2), ("one; two", True, 2), ("two", False, 2)):
            self.report(cause=cause, job="backup", has_grown=has_grown)
            self.assertEqual(len(ann()), count, cause)
        self.assertIn("one; two", ann()[1])

    def test_a_repeated_report_writes_nothing_and_learns_of_a_dismissal(self):
        for _ in range(3):
            self.assertFalse(self.report(cause="it differs"))
        self.assertEqual(self.out("audit", "list", "-o", "json").count('"node.report_crontab"'), 1)
        self.node.post(f"/api/v1/problems/{self.problems()[0]['id']}/dismiss", {"comment": "known"})
        self.assertEqual((self.report(cause="it differs"), self.problems()), (True, []))

    def test_the_tag_of_the_cluster_gets_its_problems_and_no_job(self):
        self.node.create(name="backup", schedule="@daily", command="false")
        root, team = self.notifier("root", "--tag", "chronos=cluster"), self.notifier("team", "--tag", "chronos=cluster", "--tag", "team=a")
        self.node.ended(self.node.trigger("backup")["id"])
        self.report(cause="it differs", job="")
        self.ctl("node", "drain", "node-1")
        self.node.clock.set(self.node.clock.now() + 3600)
        self.node.clock.step(120)
        self.assertEqual({one["kind"]: one["alert"]["state"] for one in self.problems() if one["job_name"] is None},
                         {"crontab": "delivered", "node_drained": "delivered"})

        self.ctl("node", "drain", "node-1", "--undo")
        self.node.clock.step(120)
        self.assertRegex("".join(root()), "(?s)was edited.*node-1 is still drained.*Closed: node node-1")
        self.assertEqual((len(root()), "backup" in "".join(root()), team()), (3, False, []))

    def test_bad_reports(self):
        for body in ({}, {"crontab": "a\nb"}, {"crontab": "a", "cause": 513 * "x"}, {"crontab": 1}):
            self.assertEqual(self.node.post(REPORT, body).status, 422, body)
        self.assertEqual(self.node.post(REPORT.replace("node-1", "other"), {"crontab": "a"}).status, 404)
        self.assertEqual(self.node.post(REPORT, {"crontab": "a", "cause": "b", "job": "missing"}).status, 404)


if __name__ == "__main__":
    unittest.main()
