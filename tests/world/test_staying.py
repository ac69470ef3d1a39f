# ctest: tier=main
"""`failover_after: never` on a single node: the field, its default, and who gets it. integration/cluster/test_staying.py has several nodes."""
import socket
import unittest

from support.world import Node

from support.world_cases.consent import AS_DB, Case, document

HERE = {"node": Node.name, "hostname": socket.gethostname()}


class Staying(Case):
    def stays(self, name):
        return "stays_on" in self.api("GET", f"/jobs/{name}")

    def test_the_default_follows_the_sandbox(self):
        self.list.write("db")
        self.api("PUT", "/teams/a", {"name_prefix": "a-", **AS_DB})
        staying = {"named": AS_DB, "asked": {"failover_after": "never"}}
        moving = {"plain": {}, "a-1": {}, "timed": {**AS_DB, "failover_after": "5m"}, "spread": {**AS_DB, "placement": "spread"},
                  "tagged": {**AS_DB, "placement": {"tags": {"a": "b"}}}, "each": {**AS_DB, "placement": "all"}}
        for name, fields in (staying | moving).items():
            self.create(name, **fields)
        self.node.clock.step(5)  # the node announces its list
        self.assertEqual({name for name in staying | moving if self.stays(name)}, set(staying))
        self.assertEqual({job["name"]: job["stays_on"] for job in self.api("GET", "/jobs?fields=name,stays_on")["jobs"] if job.get("stays_on")},
                         dict.fromkeys(staying, HERE))

        self.list.write("db inherited")
        self.node.clock.step(5)
        self.assertEqual([self.stays("a-1"), self.stays("plain")], [True, False])

    def test_only_never_is_a_word(self):
        self.create("job", failover_after="never")
        self.assertIn("failover_after: never", self.out("job", "export"))
        for value in "nevr", "Never", "unlimited", "-1ms", False, -1:
            self.assertIn('a duration such as "5m", or "never"', self.api("PATCH", "/jobs/job", {"failover_after": value}, status=422)["detail"], value)

    def test_one_command_sets_the_field_for_a_tag(self):
        for name, crontab in ("a", "web"), ("b", "web"), ("c", "db"):
            self.create(name, schedule="@daily", tags={"crontab": crontab})
        self.ctl("job", "update", "--tag", "crontab=web", "--failover-after", "never", "--dry-run")
        self.assertFalse(self.stays("a"))
        self.ctl("job", "update", "--tag", "crontab=web", "--failover-after", "never", "--catchup-window", "1h")
        self.assertEqual([(job.get("failover_after"), job["catchup_window"]) for job in self.api("GET", "/jobs")["jobs"]],
                         [("never", "1h"), ("never", "1h"), (None, "unlimited")])

        for flags in (("--tag", "crontab=web"), ("--failover-after", "0s"), ("--tag", "crontab=web", "--failover-after", "0s", "--schedule", "@hourly")):
            self.ctl("job", "update", *flags, code=2)
        self.assertEqual([job["version"] for job in self.api("GET", "/jobs")["jobs"]], [2, 2, 1])

    def test_an_update_by_tag_names_the_job_of_each_complaint(self):
        self.create("kept", tags={"app": "x"})
        self.create("spread", tags={"app": "x"}, placement="spread")
        update = ("job", "update", "--tag", "app=x", "--failover-after")
        self.assertIn("spread: advice: failover_after: has no effect", self.ctl(*update, "never")[1])
        self.assertIn('job "kept" was not updated', self.ctl(*update, "nevr", code=1)[1])

    def test_a_single_node_takes_the_jobs_of_an_export(self):
        saved = self.create("job", failover_after="never", stays_on={"node": "gone", "hostname": "old"})
        self.assertIn("no node gone on old, so the job runs on its only node", str(saved["warnings"]))
        self.assertEqual((self.run_job("job"), self.api("GET", "/jobs/job")["stays_on"]), ("sandbox", HERE))
        for value in "gone", {}, {"node": "a b"}, {"node": "a" * 64}, {"node": "a", "host": "b"}, {"node": "a", "hostname": 1}, ["a"]:
            self.assertIn("must name a node", str(self.api("POST", "/jobs", document("refused", stays_on=value), status=422)), value)


if __name__ == "__main__":
    unittest.main()
