# ctest: tier=main
"""Successes whose output has an error word: which run is marked, when the job gets the warning, and what accepting does.

The class Law plays seeded stories. CHRONOS_TEST_SEED is the first seed, and CHRONOS_TEST_SEEDS their number."""
import os
import random
import unittest

from support.world import START, Fleet

from support.harness import rfc3339
from support.world_cases import on_call, watched
from support.world_cases.problems import DAY_S

FINE = "backup of 3 tables done\n"
DENIED = "starting\nmysqldump: Got error: 1045: Access denied\ndone\n"
FULL = "starting\ngzip: stdout: No space left on device\ndone\n"
NOT_FOUND = "backup.sh: 3: notify-send: not found\n"
IDLE = 9


class Case(on_call.Case):
    """A command prints the files that are named after its job, its host and its value of `who`, and exits with the code in the file `code`."""

    def setUp(self):
        super().setUp()
        self.notifier("chat", on=["warning"])

    def job(self, name, before="", **fields):
        command = f'cd {self.folder}; cat {name} "$CHRONOS_NODE_ID" "w${{CHRONOS_PARAM_WHO:-}}" 2>/dev/null || true; exit $(cat code 2>/dev/null || echo 0)'
        self.node.create(name=name, command=command, skip_exit_codes=[IDLE], retry_policy={"max_attempts": 1}, **{"schedule": "@manually"} | fields)

    def prints(self, text, name="backup", code=0):
        """Runs the job, and returns the warning of the run."""
        (self.folder / name).write_text(text)
        (self.folder / "code").write_text(str(code))
        return self.api("GET", "/executions/" + self.trigger(name)).get("warning")

    def warnings(self, member="warning_kind"):
        return [one[member] for one in self.api("GET", "/attention").get("run_warnings", [])]

    def kinds(self):
        return [event["warning_kind"] for event in self.events()]

    def accept(self, *words, name="backup"):
        self.api("PATCH", f"/jobs/{name}", {"accepted_warnings": list(words)})


class Rule(Case):
    def test_a_first_error_word_ends_no_other_warning(self):
        self.job("backup")
        self.prints(NOT_FOUND)
        self.prints(DENIED)
        self.assertEqual(self.warnings(), ["missing_command"])
        self.prints(FINE)
        self.assertEqual(self.warnings(), [])

    def test_the_first_success_is_marked_and_the_second_warns(self):
        self.job("backup")
        for _ in range(2):
            self.assertIn("reports an error", self.prints(DENIED))
            self.assertIsNone(self.prints(FINE))
        self.assertEqual((self.warnings(), self.kinds()), ([], []))

        self.prints(DENIED)
        self.prints(FINE, code=IDLE)
        self.prints(FINE, code=1)
        self.restart()
        self.assertIn("reports an error", self.prints(FULL))
        self.assertEqual((self.warnings(), self.kinds()), (["error_word"], ["error_word"]))
        self.assertNotIn("No space", str(self.messages()))
        self.prints(FINE)
        self.assertEqual(self.warnings(), [])

    def test_only_a_rare_schedule_warns_at_once(self):
        rare = {"weekly": "0 3 * * 0", "monthly": "@monthly", "twice": "0 3 1,15 * *", "interval": "@every 168h", "after": "@after 240h",
                "once": f"@at {rfc3339(START + DAY_S)}"}
        frequent = {"daily": "0 3 * * *", "pair": "0 3 * * 0,1", "both": ["0 3 * * 0", "0 3 * * 3"], "manual": "@manually", "march": "0 3 * 3 *"}
        for name, schedule in (rare | frequent).items():
            self.job(name, schedule=schedule, timezone="Europe/Berlin")
            self.prints(DENIED, name)
        self.assertCountEqual(self.warnings("job_name"), rare)

    def test_a_silent_command_keeps_its_kind_and_its_accepted_id(self):
        self.job("backup")
        for _ in range(7):
            self.prints("")
        self.prints(DENIED)
        self.prints(DENIED)
        self.accept(*self.warnings("warning_id"))
        self.assertEqual([self.prints(DENIED) for _ in range(3)], [None] * 3)
        self.assertEqual((self.warnings(), self.kinds()), ([], ["output"]))

    def test_the_other_lines_count_behind_an_accepted_warning(self):
        self.job("backup")
        self.prints(NOT_FOUND + FINE)
        for accepted in (*self.warnings("warning_id"), "missing_command"):
            self.accept(accepted)
            for _ in range(2):
                self.prints(NOT_FOUND + FINE)
            self.assertEqual(self.warnings(), [])
            self.assertIn("reports an error", self.prints(NOT_FOUND + FULL))
            self.prints(NOT_FOUND + FULL)
            self.assertEqual(self.warnings(), ["error_word"])

    def test_an_accepted_id_hides_no_other_error(self):
        self.job("backup")
        self.prints(DENIED)
        self.prints(DENIED)
        self.accept(*self.warnings("warning_id"))
        self.assertEqual((self.prints(DENIED), self.warnings()), (None, []))
        self.prints(DENIED + FULL)
        self.prints(DENIED + FULL)
        self.assertEqual(self.kinds(), ["error_word"] * 2)
        self.accept("error_word")
        self.assertEqual((self.prints(FULL), self.prints(FULL), self.warnings()), (None, None, []))

    def test_each_host_counts_by_itself_and_leaves_no_row(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        self.job("backup", placement={"hosts": ["web-*"], "all": True})
        for broken, other in (("web-1", "web-2"), ("web-2", "web-1")):
            (self.folder / broken).write_text(DENIED)
            (self.folder / other).write_text(FINE)
            self.assertRegex(self.prints(""), f"{broken}: .*reports an error")
        self.assertEqual(self.warnings(), [])
        self.prints("")
        self.assertEqual([event["nodes"] for event in self.events()], [["web-2"]])
        self.assertLess(self.node.request("DELETE", "/api/v1/hosts/web-2").status, 300)
        self.assertEqual(self.warnings(), [])
        self.prints(DENIED)
        self.assertEqual(self.node.request("DELETE", "/api/v1/jobs/backup").status, 204)
        watched.Lines.check_store(self)


class Law(Case):
    """A set has the warning exactly if its last two successes with work have printed an error word. Only such successes are marked."""

    def play(self, seed):
        numbers, name = random.Random(seed), f"job-{seed}"
        self.job(name, params={"who": {"default": "a"}}, each=[{"who": "a"}, {"who": "b"}])
        in_a_row, story, has_warned = {"a": 0, "b": 0}, [], False
        for _ in range(14):
            who, text, code = numbers.choice("ab"), numbers.choice((FINE, DENIED, FULL, "0 errors\n")), numbers.choice((0, 0, 0, IDLE, 1))
            story.append((who, text, code))
            (self.folder / f"w{who}").write_text(text)
            (self.folder / "code").write_text(str(code))
            run = self.api("GET", "/executions/" + self.trigger(name, who=who))
            if numbers.random() < 0.1:
                self.api("PATCH", f"/jobs/{name}", {"description": str(len(story))})

            is_suspect = code == 0 and text in (DENIED, FULL)
            in_a_row[who] = in_a_row[who] + 1 if is_suspect else in_a_row[who] if code != 0 else 0
            warns = max(in_a_row.values()) >= 2
            has_warned |= warns
            messages = sum(event["job"] == name for event in self.events())
            self.assertEqual(("warning" in run, name in self.warnings("job_name"), messages), (is_suspect, warns, has_warned), f"seed {seed}: {story}")

    def test_seeds(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", 8))):
            self.play(seed)


if __name__ == "__main__":
    unittest.main()
