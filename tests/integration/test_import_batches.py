"""job apply, diff and import send a large file in batches, with the results that single requests have."""
# ctest: once
import http.server
import json
import unittest

from ctl import DIFFERENT, REFUSED, CtlCase
from harness import LocalServer

COUNT = 100  # BATCH_ITEMS_MIN
PAST = "@at 2001-01-01T00:00:00Z"


def plain(count=COUNT, **more):
    return [{"name": f"j{i}", "schedule": "0 3 1 1 *", "command": "true", **more} for i in range(count)]


class Batches(CtlCase):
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
        out, err = self.ctl("job", "apply", "-f", path, code=REFUSED)
        self.assertEqual((out.count(" unchanged "), out.count(" updated "), self.job("j5")["version"]), (len(jobs) - 3, 1, 2))
        self.assertRegex(err, r'(?s)job "j7": timeout.*job "j6": schedule')
        self.assertEqual(self.job("j6")["version"], 1)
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

    def test_more_than_one_batch(self):
        """BATCH_BYTES_MAX ends the batches of the first file, BATCH_JOBS_MAX those of the second."""
        jobs = plain(description="x" * 500, command="true # " + "x" * 6000)
        jobs.append({"name": "child", "depends_on": ["j1", "j99"], "command": "true"})
        self.assertIn("101 jobs: 101 created", self.out("job", "import", "-f", self.lines(jobs)))
        out = self.out("job", "import", "-f", self.lines(plain(2101)), "--on-conflict", "skip", "--dry-run")
        self.assertIn("2101 jobs: 2001 would be created, 100 would be skipped", out)

    def through_proxy(self, meddle):
        """`meddle(path, forward)` returns the status and the body of the answer, or None to close the connection."""
        node = self.node

        class Proxy(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                answer = meddle(self.path, lambda: node.request(self.command, self.path, body or None, {"Content-Type": "application/json"}))
                if answer is not None:
                    self.send_response(answer.status)
                    self.send_header("Content-Type", answer.headers["Content-Type"])
                    self.send_header("Content-Length", str(len(answer.body)))
                    self.end_headers()
                    self.wfile.write(answer.body)

            do_POST = do_PUT = do_GET

        with LocalServer(Proxy) as proxy:
            return self.out("job", "import", "-f", self.lines(plain()), server=proxy.url)

    def test_lost_response(self):
        def lose(path, forward):
            answer = forward()
            return None if "dry_run=false" in path else answer
        self.assertIn("100 jobs: 100 created", self.through_proxy(lose))
        self.assertEqual(self.job("j50")["version"], 1)

    def test_server_without_batches(self):
        asked = []

        def refuse(path, forward):
            if "jobs:import" not in path:
                return forward()
            asked.append(path)
            return self.node.post("/api/v1/jobs:import?unknown=true", {})
        self.assertIn("100 jobs: 100 created", self.through_proxy(refuse))
        self.assertEqual(len(asked), 2)  # once in each pass


if __name__ == "__main__":
    unittest.main()
