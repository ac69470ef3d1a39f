# ctest: tier=main
"""Pipelines as the API lists them, and the commands of `chronosctl pipeline`."""
import json
import unittest

from support.world import CtlCase

from support.ctl import NOT_FOUND, REFUSED, RUN_FAILED, USAGE

ROOT_TOKEN = f"chr_{1:064x}"


class Pipelines(CtlCase):
    def job(self, name, *parents, command="true", **fields):
        when = {"depends_on": list(parents)} if parents else {"schedule": "@manually"}
        self.node.create(name=name, command=command, **{**when, **fields})

    def get(self, path):
        answer = self.node.get(f"/api/v1/{path}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def listed(self, query=""):
        return {one["name"]: [step["job_name"] for step in one["steps"]] for one in self.get(f"pipelines?{query}")["pipelines"]}

    def test_names_follow_joins_renames_and_deletes(self):
        self.assertEqual(self.listed(), {})
        for words in (("alone",), ("orders",), ("clean", "orders"), ("customers",), ("merge", "customers")):
            self.job(*words)
        self.assertEqual(list(self.listed().items()), [("customers", ["customers", "merge"]), ("orders", ["orders", "clean"])])
        first = self.get("pipelines?limit=1")
        second = self.get(f"pipelines?limit=1&cursor={first['next_cursor']}")
        self.assertEqual([first["pipelines"][0]["name"], second["pipelines"][0]["name"], second["next_cursor"]], ["customers", "orders", None])
        self.assertEqual(list(self.listed("q=LEAN")), ["orders"])
        self.assertIn("is in no pipeline", self.err("pipeline", "get", "alone", code=NOT_FOUND))

        self.job("report", "clean", "merge")
        for step in ("orders", "merge", "report"):
            pipeline = self.get(f"pipelines/{step}")
            self.assertEqual((pipeline["name"], pipeline["first_jobs"], pipeline["step_count"]), ("orders", ["orders", "customers"], 5))
        self.assertEqual([job.get("pipeline") for job in self.get("jobs?overview=true")["jobs"]], [None] + [{"name": "orders", "step_count": 5}] * 5)
        self.assertIn("name one of them: orders, customers", self.err("pipeline", "trigger", "report", code=USAGE))
        self.assertIn("also begins with orders", self.ctl("pipeline", "trigger", "customers")[1])
        self.ctl("pipeline", "trigger", "orders")
        self.node.clock.step(1)
        self.assertEqual(len(self.node.executions("report", status="success")), 1)
        self.assertEqual(sum(due["counts"]["success"] for due in self.get("pipelines/report")["recent"]), 2)

        self.node.patch("/api/v1/jobs/orders", {"name": "sales"})
        self.assertEqual(list(self.listed()), ["sales"])
        self.out("job", "delete", "report", "merge")
        self.assertEqual(self.listed(), {"sales": ["sales", "clean"]})

    def test_the_newest_round_hides_no_failure(self):
        self.job("dump", schedule="0 2 * * *", params={"region": {"default": "eu"}})
        self.job("load", "dump", command='echo "no table in $CHRONOS_PARAM_REGION"; test "$CHRONOS_PARAM_REGION" != us')
        self.job("report", "load")
        self.job("other")
        self.job("after-other", "other")
        day = ("--since", "2034-12-30 00:00", "--until", "2034-12-30 23:00", "--include-done")
        for region in ("us", "asia"):
            self.out("pipeline", "backfill", "report", *day, "-p", f"region={region}")
            self.node.clock.step(5)
        [pipeline] = self.get("pipelines?problems=true")["pipelines"]
        [due] = pipeline["recent"]
        self.assertEqual((due["counts"], due["round"]["params"]), ({"failed": 1, "success": 1}, {"region": "us"}))
        self.assertEqual((pipeline["problem_count"], pipeline["next_run"]), (1, "2035-01-01T02:00:00.000Z"))
        self.assertRegex(self.out("pipeline", "list"), r"\ndump +3 +1 problem .* 1 failed, 1 success +✗ +load \(.*region=us\)\nother +2 +ok ")

        self.assertIn("3 steps: 3 success", self.out("pipeline", "trigger", "load", "--wait"))
        self.assertRegex(self.out("pipeline", "get", "load"), r'(?s)^pipeline "dump": 3 steps, 1 problem; next due 2035-01-01T02:00.*\nload +failing +dump\n'
                                                               r"report +\w+ +load\n.* success .*1 failed, 1 success .*region=us\n.*output: no table in us")
        self.assertIn("1 failed", self.out("pipeline", "trigger", "dump", "-p", "region=us", "--wait", code=RUN_FAILED))
        for _ in range(10):
            self.node.clock.step(1)
            self.node.trigger("dump")
        self.assertEqual([due["round"]["status"] for due in self.get("pipelines/dump")["recent"]], ["success"] * 10)
        self.assertRegex(self.out("pipeline", "list", "--step", "report"), r"\ndump +3 +\d problems? ")

    def test_the_backfill_of_a_join(self):
        self.job("orders", schedule="0 2 * * *")
        self.job("rates", schedule="0 3 * * *")
        self.job("report", "orders", "rates")
        for job in ("orders", "rates", "report"):
            self.ctl("pipeline", "backfill", job, "--since", "2034-12-30 00:00", "--until", "2034-12-30 23:00")
            self.node.clock.step(5)
        self.assertEqual([run["status"] for run in self.node.executions("report")], ["success"])

    def test_pause(self):
        self.job("dump", schedule="0 2 * * *")
        self.job("load", "dump")
        self.job("alone")
        self.assertIn("dump, load", self.out("pipeline", "pause", "load", "--comment", "move").replace(",load", ", load"))
        pipeline = json.loads(self.out("pipeline", "get", "dump", "-o", "json"))
        self.assertEqual((pipeline["paused_steps"], pipeline["next_run"]), (2, None))
        shared = self.out("pause", "create", "load", "alone", "-o", "name").strip()
        self.assertIn("stays in a pause", self.ctl("pipeline", "resume", "dump", code=REFUSED)[1])
        self.assertIn(" 1 step paused ", self.out("pipeline", "list"))
        self.out("pause", "delete", shared)
        self.assertIn("is not paused", self.ctl("pipeline", "resume", "dump")[1])

    def test_a_scoped_token_learns_no_other_name(self):
        self.node.require_token(ROOT_TOKEN)
        self.job("secret-dump", command="false")
        self.job("load", "secret-dump")  # the token sees this name in depends_on
        self.job("report", "load", tags={"team": "a"})
        self.job("secret-top")
        self.job("secret-end", "secret-top")
        self.node.trigger("secret-dump")
        token = self.node.post("/api/v1/tokens", {"name": "tom", "role": "operator", "tags": {"team": "a"}}).json["token"]
        self.node.headers = {"Authorization": f"Bearer {token}"}
        [pipeline] = self.get("pipelines")["pipelines"]
        self.assertEqual([pipeline[key] for key in ("name", "first_jobs", "hidden_steps", "problem_count")], ["report", [], 2, 1])
        self.assertEqual(pipeline["recent"][0]["counts"], {"failed": 1})
        for path in ("pipelines", "pipelines/report"):
            self.assertNotIn("secret", json.dumps(self.get(path)))
        self.assertEqual(self.get("jobs?overview=true")["jobs"][0]["pipeline"], {"name": "report", "step_count": 3})
        self.assertEqual((self.listed("q=secret"), self.node.get("/api/v1/pipelines/secret-dump").status), ({}, 404))
        as_tom = {"CHRONOS_TOKEN": token}
        self.assertIn("outside the scope", self.ctl("pipeline", "trigger", "report", environment=as_tom, code=REFUSED)[1])
        self.assertIn("leaves out 2 steps", self.ctl("pipeline", "pause", "report", environment=as_tom)[1])


if __name__ == "__main__":
    unittest.main()
