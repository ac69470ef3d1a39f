# ctest: tier=ci once
"""job apply, diff and import with so many jobs that the node checks them as an import."""
import json
import unittest

from support.ctl import DIFFERENT, REFUSED, CtlCase

COUNT = 100  # SMALL_MAX in plans/steps.c
PAST = "@at 2001-01-01T00:00:00Z"


def plain(count=COUNT, **more):
    return [{"name": f"j{i}", "schedule": "0 3 1 1 *", "command": "true", **more} for i in range(count)]


class LargeFiles(CtlCase):
    def tearDown(self):
        for name in ("grandchild", "child"):
            self.node.delete(f"/api/v1/jobs/{name}")
        super().tearDown()

    def lines(self, jobs):
        return self.file("jobs.ndjson", "".join(json.dumps(job) + "\n" for job in jobs))

    def requests(self):
        """How many requests of clients have created the newest 100 jobs."""
        return len({entry["request_id"] for entry in self.node.get("/api/v1/audit?action=job.create&limit=100").json["entries"]})

    def test_apply(self):
        jobs = [{"name": "grandchild", "depends_on": ["child"], "command": "true"}, {"name": "child", "depends_on": ["j7"], "command": "true"},
                {"name": "over", "schedule": PAST, "enabled": False, "command": "true"}, *plain()]
        path = self.lines(jobs)
        self.assertEqual(self.out("job", "apply", "-f", path, "--dry-run").count("would be created"), len(jobs))
        self.assertEqual(self.node.get("/api/v1/jobs").json["jobs"], [])
        self.assertRegex(self.out("job", "apply", "-f", path), r'job "j5" created \(job_\w+\), next run 2')
        self.assertLess(self.requests(), 5)
        self.assertEqual(self.out("job", "diff", "-f", path), "")

        jobs[8]["command"] = "false"
        jobs[9]["schedule"] = PAST
        jobs[10]["timeout"] = "soon"
        path = self.lines(jobs)
        self.assertRegex(self.err("job", "apply", "-f", path, code=REFUSED), r'(?s)job "j7": timeout.*job "j6": schedule')
        self.assertEqual(self.job("j5")["version"], 1)
        jobs[9:11] = plain()[6:8]
        out = self.out("job", "apply", "-f", self.lines(jobs))
        self.assertEqual((out.count(" unchanged "), out.count(" updated "), self.job("j5")["version"]), (len(jobs) - 1, 1, 2))
        self.assertIn("j5", self.out("job", "diff", "-f", self.lines(plain()), code=DIFFERENT))

    def test_import(self):
        jobs = [*plain(), {"name": "pinged", "schedule": "@daily", "ping": {"grace": "1m"}}, {"name": "over", "schedule": PAST, "command": "true"}]
        masked = {"name": "masked", "schedule": "@daily", "webhook": {"url": "http://127.0.0.1:9/", "auth": {"type": "bearer", "token": "*" * 8}}}
        for wrong in (masked, {"name": "wrong", "schedule": "soon", "command": "true"}):
            self.assertIn(f"failed for 1 of {len(jobs) + 1}", self.err("job", "import", "-f", self.lines([*jobs, wrong]), code=REFUSED))
            self.assertEqual(self.node.get("/api/v1/jobs").json["jobs"], [])
        out = self.out("job", "import", "-f", self.lines(jobs))
        self.assertIn(f"{len(jobs)} jobs: {len(jobs)} created", out)
        self.assertIn("with a new ping URL: " + self.job("pinged")["ping_url"], out)
        self.assertLess(self.requests(), 5)

        jobs[5]["command"] = "false"
        path = self.lines(jobs)
        self.assertIn('job "j5": exists already and is different', self.err("job", "import", "-f", path, code=REFUSED))
        self.assertIn(f"{len(jobs)} skipped", self.out("job", "import", "-f", path, "--on-conflict", "skip"))
        self.assertIn(f"1 replaced, {len(jobs) - 1} unchanged", self.out("job", "import", "-f", path, "--on-conflict", "replace"))
        self.assertEqual(self.job("j5")["config"]["command"], "false")

    def test_values_that_change_together(self):
        def files(output):
            return [*plain(), {"name": "maker", "schedule": "@manually", "command": "true", "outputs": [output]},
                    {"name": "child", "depends_on": ["maker"], "command": {"command": "true", "env": {"A": "${output:maker.%s}" % output}}}]

        def imported(output, query):
            text = "".join(json.dumps(job) + "\n" for job in files(output)[COUNT:])
            answer = self.node.post(f"/api/v1/jobs:import?on_conflict=replace{query}", text)
            return [json.loads(line)["result"] for line in answer.body.splitlines()]

        self.assertEqual(imported("a", "&dry_run=true"), ["created"] * 2)
        for command, output in ((("apply",), "a"), (("apply",), "b"), (("import", "--on-conflict", "replace"), "c")):
            for dry_run in (("--dry-run",), ()):
                self.ctl("job", *command, "-f", self.lines(files(output)), *dry_run)
            self.assertEqual(self.job("child")["config"]["env"], {"A": "${output:maker.%s}" % output})
        for query in ("&dry_run=true", ""):
            self.assertEqual(imported("d", query), ["replaced"] * 2)
        self.assertEqual(self.job("maker")["outputs"], ["d"])


if __name__ == "__main__":
    unittest.main()
