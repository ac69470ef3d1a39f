# ctest: tier=main
"""The list of problems as chronosctl and the metrics show it."""
import json
import re
import unittest

from support.world import CtlCase

from support.ctl import NOT_FOUND, RUN_FAILED, USAGE

CALM = "No problems"


class Clients(CtlCase):
    def create(self, name, command="exit 1", **fields):
        self.node.create(name=name, command=command, **({} if "depends_on" in fields else {"schedule": "@manually"}), **fields)

    def run_job(self, name, **params):
        self.node.ended(self.node.post(f"/api/v1/jobs/{name}/trigger", {"params": params} if params else {}).json["id"])

    def ids(self, *words):
        return self.out("problem", "list", "-o", "name", *words).split()

    def gauges(self):
        return re.findall(r"(?m)^chronos_(?:job_)?problems\{.*\} [1-9]\d*$", self.node.get("/metrics").body.decode())

    def test_a_failure_and_the_steps_that_it_blocks(self):
        self.create("dump", r"seq 5; printf '\033[2Jno \033[31mtable\n'; exit 3")
        for step in "abcde":
            self.create(step, "true", depends_on=["dump"])
        self.assertIn(CALM, self.out("status", "--check"))
        self.run_job("dump")
        [problem] = self.ids()
        text = self.out("status")
        self.assertRegex(text, rf"^1 problem needs attention \(6 jobs.*\n(.+\n)+\ndump \(started by hand .*\): failed: .* 3\n"
                               rf"  problem id: {problem}; began .*; blocks a, b, c, d, e\n"
                               rf"  alert: .*\n  output: 4\n  output: 5\n  output: no table\n  try: chronosctl retry {problem}\n\Z")
        self.assertNotIn(CALM, self.ctl("status", "--check", code=RUN_FAILED)[0])
        self.assertEqual([one["id"] for one in json.loads(self.ctl("status", "--check", "-o", "json", code=RUN_FAILED)[0])["problems"]], [problem])
        self.assertEqual(self.gauges(), ['chronos_problems{kind="work"} 1', 'chronos_job_problems{job="dump",job_name="dump",kind="work"} 1'])
        self.assertRegex(self.out("problem", "get", problem[:-3]), r"(?s)\n  Cause +failed.*output: 1\n")
        self.assertRegex(self.out("job", "get", "c"), r"(?s)Reason +skipped, because .*dump.*\n\nc \(.*\) needs attention:\n  problem id: ")

        self.assertIn("its problem stays open", self.ctl("job", "disable", "dump")[1])
        self.assertIn("; the job is disabled; blocks", self.out("status"))
        self.assertIn("--comment", self.err("problem", "dismiss", "dump", code=USAGE))
        self.assertEqual(self.out("problem", "dismiss", "dump", "-m", "obsolete"), f'problem {problem} dismissed; job "dump" has no other problem\n')
        self.assertIn(CALM, self.out("status", "--check"))
        self.assertEqual(self.gauges(), [])
        self.assertIn("solved or dismissed", self.err("problem", "get", problem, code=NOT_FOUND))
        self.assertIn("has no problem", self.err("problem", "dismiss", "dump", "-m", "again", code=NOT_FOUND))

    def test_a_job_with_several_problems(self):
        self.create("prob_export", params={"customer": "none"})  # the name looks like the beginning of an id
        self.create("other")
        self.run_job("other")
        for customer in range(11):
            self.run_job("prob_export", customer=f"c{customer}")
        ids = self.ids("--job", "prob_export")
        self.assertEqual((len(ids), len(self.ids()), len(self.ids("--limit", "3"))), (11, 12, 3))
        self.assertRegex(self.out("problem", "list", "other"), r"\AID .* CAUSE\nprob_\w+ +work .* other \(due .* failed.*\n\Z")
        self.assertRegex(self.out("status"), r"(?s)12 problems need attention.*\nand 2 more; see chronosctl problem list\n\Z")
        self.assertRegex(self.err("problem", "dismiss", "prob_export", "-m", "which?", code=1), rf"(?s)several problems.*{ids[0]}.*customer=c")
        self.assertIn('job "prob_export" has 9 more', self.out("problem", "dismiss", *ids[:2], "-m", "they have left"))
        self.assertEqual(self.ids("--job", "prob_export"), ids[2:])


if __name__ == "__main__":
    unittest.main(verbosity=2)
