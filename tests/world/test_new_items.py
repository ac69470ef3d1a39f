# ctest: tier=ci
# ctest: tier=long part=scale full -- -k bury
"""`only_new` and the executor `files`: the rules of docs/guides/new-files.md."""
import json
import os
import re
import subprocess
import unittest

from support.world import Fleet

from support.harness import BUILD, wait_for
from support.world_cases.problems import HOUR_S, ONCE, Case

# A run notes the name of its file. Files beside the directory make it wait (slow-) or fail (bad-).
IMPORT = """cd {folder}; name=${{CHRONOS_PARAM_PATH##*/}}; echo "$name" >>did
if [ -e "slow-$name" ]; then sleep 100; fi
test ! -e "bad-$name"
"""


class NewItemsCase(Case):
    def setUp(self):
        super().setUp()
        self.inbox = self.folder / "in"
        self.inbox.mkdir()

    def pipeline(self, source=None, **step):
        self.node.create(**{"name": "inbox", "schedule": "@manually", "files": f"{self.inbox}/*", **(source or {})})
        self.node.create(**{"name": "import", "depends_on": ["inbox"], "params": ["path"], "each": "${output:inbox.list}", "only_new": True,
                            "retry_policy": ONCE, "command": IMPORT.format(folder=self.folder), **step})

    def gather(self):
        self.node.create(name="report", depends_on=["import"], gather=True, retry_policy=ONCE,
                         command=f"cd {self.folder}; test ! -e bad-report; echo report >>did")

    def upload(self, *names, text="x"):
        for name in names:
            (self.inbox / name).write_text(text)
            os.utime(self.inbox / name, (1e9, 1e9))

    def did(self):
        """The names since the last call."""
        notes = self.folder / "did"
        names = notes.read_text().splitlines() if notes.exists() else []
        notes.write_text("")
        return sorted(names)

    def list(self, **params):
        self.round = self.trigger("inbox", **params)
        return self.did()

    def memory(self):
        return self.api("GET", "/jobs/import?overview=true")["new_items"]

    def subjects(self):
        return sorted((one["job_name"], (one.get("params") or {}).get("path", "").rpartition("/")[2]) for one in self.problems())

    def says(self, *words, code=0):
        done = subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"http://{self.node.address()}", *words], check=False, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done)
        self.node.clock.step(1)
        return done.stdout + done.stderr


class Memory(NewItemsCase):
    def test_an_item_starts_once_and_is_new_after_a_change_or_a_gap(self):
        self.pipeline()
        self.upload("a", "b")
        self.assertEqual([self.list(), self.list()], [["a", "b"], []])
        self.upload("b", "c", text="longer")
        self.assertEqual(self.list(), ["b", "c"])
        (self.inbox / "a").unlink()
        self.assertEqual((self.list(), self.memory()["started"]), ([], 2))
        self.upload("a")
        self.assertEqual((self.list(), self.problems()), (["a"], []))

    def test_more_items_than_one_entry_creates_with_a_second_list_close_behind(self):
        self.pipeline(command="true", max_concurrent=1, approval=True)
        self.upload(*map(str, range(600)))
        for _ in range(2):
            self.node.trigger("inbox")
        self.node.clock.step(1)
        self.upload("late")
        self.list()
        self.assertEqual((len(self.node.executions("import")), self.memory()["started"], self.memory()["waiting"]), (601, 601, 0))

    def test_an_item_waits_until_it_has_settled(self):
        self.pipeline(only_new={"settle": "1m"})
        self.upload("grows", "still")
        self.assertEqual(self.list(), [])
        self.node.clock.step(50)
        self.upload("grows", text="more")
        self.assertEqual(self.list(), [])
        self.assertEqual([one["name"].rpartition("/")[2] for one in self.memory()["items"]], ["grows", "still"])
        self.assertRegex(self.says("job", "get", "import"), r"2 wait.*\n.*/grows.*unchanged since.*\n.*/still")

        self.node.clock.step(10)
        self.assertEqual((self.list(), self.memory()["waiting"], len(self.memory()["items"])), (["still"], 1, 1))
        self.node.clock.step(60)
        self.assertEqual((self.list(), self.memory()["items"]), (["grows"], []))

    def test_an_item_that_keeps_changing_gives_a_warning(self):
        self.pipeline(only_new={"settle": "1m"})
        for size in range(1, 4):
            self.assertNotIn("kept changing", self.says("status"))
            self.upload("grows", text="x" * size)
            self.list()
            self.node.clock.step(HOUR_S / 2)
        self.assertRegex(self.says("status"), r"(?s)inbox.*kept changing.*import")
        self.assertIn("changing since", self.says("job", "get", "import"))
        self.assertEqual((self.told(), self.list()), (["warning"], ["grows"]))
        self.assertNotIn("kept changing", self.says("status"))

    def test_open_items_hold_back_no_list_but_their_own_next_version(self):
        self.pipeline({"schedule": "@every 10s"})
        self.node.create(name="archive", depends_on=["import"], command=f"test ! -e {self.folder}/late || sleep 100")
        (self.folder / "late").touch()
        self.upload("a")
        self.node.clock.step(15)
        (self.folder / "late").unlink()
        self.upload("a", "b", text="new")
        self.node.clock.step(30)
        self.assertEqual((self.did(), self.memory()["waiting"]), (["a", "b"], 1))
        self.node.clock.step(90)
        self.assertEqual((self.did(), {run["status"] for run in self.node.executions("inbox")}), (["a"], {"success"}))

    def test_a_failed_item_has_one_problem_until_a_retry_or_a_correction(self):
        self.pipeline()
        for name in "ab":
            (self.folder / f"bad-{name}").touch()
        self.upload("a", "b")
        self.assertEqual([self.list(), self.list(), self.list()], [["a", "b"], [], []])
        self.assertEqual(self.subjects(), [("import", "a"), ("import", "b")])

        for name in "ab":
            (self.folder / f"bad-{name}").unlink()
        self.upload("a", text="corrected")
        self.assertEqual((self.list(), self.subjects()), (["a"], [("import", "b")]))
        self.says("retry", "import")
        self.assertEqual((self.did(), self.list(), self.problems()), (["b"], [], []))

    def test_a_new_list_does_not_replace_the_items_of_a_round(self):
        self.pipeline()
        (self.folder / "bad-a").touch()
        self.upload("a", "b")
        self.list()
        self.assertIn("--from import --all", self.says("round", "retry", self.round, "--from", "inbox", code=1))
        self.says("round", "retry", self.round, "--from", "import", "--all")
        self.assertEqual(self.did(), ["a", "b"])

    def test_a_failed_source_or_an_invalid_list_changes_nothing(self):
        self.pipeline(params={"path": {"pattern": "[^!]*"}})
        self.upload("a")
        self.list()
        self.inbox.rename(self.folder / "away")
        self.assertEqual((self.list(), self.subjects()), ([], [("inbox", "")]))
        (self.folder / "away").rename(self.inbox)
        self.upload("!")
        self.assertEqual((self.list(), self.subjects()), ([], [("import", "")]))
        (self.inbox / "!").unlink()
        self.assertEqual((self.list(), self.problems()), ([], []))

    def test_items_start_after_a_pause_and_after_the_step_was_disabled(self):
        self.pipeline(every_run_counts=True)
        self.gather()
        pause = self.api("POST", "/pauses", {"jobs": ["import"], "duration": "1h"})
        self.upload("a")
        self.assertEqual(self.list(), [])
        self.node.delete(f"/api/v1/pauses/{pause['id']}")
        self.api("PATCH", "/jobs/import", {"enabled": False})
        self.assertEqual(self.list(), [])
        self.api("PATCH", "/jobs/import", {"enabled": True})
        self.assertEqual((self.list(), self.problems()), (["a", "report"], []))

    def test_a_backfill_starts_nothing_and_forgets_nothing(self):
        self.pipeline({"schedule": "@daily"})
        self.upload("a")
        self.list()
        (self.inbox / "a").rename(self.folder / "a")
        self.upload("b")
        self.api("POST", "/jobs/inbox/backfill", {"from": "2034-12-30T00:00:00Z", "to": "2034-12-31T01:00:00Z"})
        self.node.clock.step(5)
        self.assertEqual((self.did(), len(self.node.executions("inbox"))), ([], 3))
        (self.folder / "a").rename(self.inbox / "a")
        self.assertEqual(self.list(), ["b"])

    def test_a_list_that_was_overtaken_changes_nothing(self):
        lists = f'cd {self.folder}; {{ echo "list<<END"; ls in; echo END; }} >>"$CHRONOS_OUTPUTS"; if [ -e slow ]; then rm slow; sleep 30; fi'
        self.pipeline({"files": None, "command": lists, "outputs": ["list"], "concurrency": "allow"})
        (self.folder / "slow").touch()
        self.list()
        self.upload("a")
        self.assertEqual(self.list(), ["a"])
        self.node.clock.step(40)
        self.assertEqual(self.list(), [])

    def test_calls_list_as_due_times_do(self):
        self.pipeline({"calls": {"dependents": True}})
        self.upload("a")
        for expected in ["a"], []:
            self.api("POST", "/jobs/inbox/calls", {})
            self.node.clock.step(2)
            self.assertEqual(self.did(), expected)

    def test_other_values_have_their_own_memory_and_a_trigger_of_the_step_has_none(self):
        (self.folder / "other").mkdir()
        (self.folder / "other" / "o").touch()
        self.pipeline({"params": {"from": {"default": "in"}}, "files": f"{self.folder}/${{param:from}}/*"})
        self.upload("a")
        self.assertEqual([self.list(), self.list(**{"from": "other"}), self.list(), self.list(**{"from": "other"})], [["a"], ["o"], [], []])
        self.trigger("import", path=f"{self.inbox}/a")
        self.assertEqual(self.did(), ["a"])

    def test_which_edits_drop_the_memory(self):
        self.pipeline()
        self.upload("a")
        self.list()
        self.api("PATCH", "/jobs/import", {"params": ["path", "size"], "only_new": {"settle": "0s"}})
        self.api("PATCH", "/jobs/inbox", {"name": "renamed"})
        self.api("PATCH", "/jobs/renamed", {"name": "inbox"})
        self.assertEqual(self.list(), [])

        self.says("job", "update", "import", "--only-new=false")
        self.says("job", "update", "import", "--only-new")
        self.assertEqual(self.list(), ["a"])

    def test_the_plan_says_what_is_new(self):
        jobs = [{"name": "inbox", "schedule": "@manually", "files": f"{self.inbox}/*"},
                {"name": "import", "depends_on": ["inbox"], "params": ["path"], "each": "${output:inbox.list}", "only_new": True, "command": "true"}]
        file = self.folder / "jobs.json"
        file.write_text(json.dumps(jobs))
        self.assertIn("all items of its first list are new", self.says("job", "diff", "-f", file, code=6))
        self.says("job", "apply", "-f", file)
        self.says("job", "diff", "-f", file)
        file.write_text(self.says("job", "export", "-o", "json"))
        self.says("job", "diff", "-f", file)

        self.upload("a")
        self.list()
        file.write_text(json.dumps([jobs[0], {**jobs[1], "only_new": False}]))
        self.assertIn("forgets", self.says("job", "diff", "-f", file, code=6))

    def test_the_plan_counts_no_runs_for_new_items(self):
        jobs = [{"name": "inbox", "schedule": "@hourly", "files": f"{self.inbox}/*"},
                {"name": "import", "depends_on": ["inbox"], "params": ["path"], "each": "${output:inbox.list}", "only_new": True, "command": "true"},
                {"name": "total", "depends_on": ["import"], "gather": True, "command": "true"}]
        file = self.folder / "jobs.json"
        file.write_text(json.dumps(jobs))
        plan = self.says("job", "diff", "-f", file, code=6)
        self.assertEqual(plan.count("runs a day"), 1, plan)
        self.assertIn("It runs only if its list has new items.", plan)
        self.assertIn("It runs only if import has new items.", plan)

        self.says("job", "apply", "-f", file)
        file.write_text(json.dumps([{**jobs[0], "schedule": "*/30 * * * *"}, *jobs[1:]]))
        plan = self.says("job", "diff", "-f", file, code=6)
        self.assertEqual(plan.count("runs a day"), 1, plan)

    def test_saving_refuses(self):
        self.pipeline()
        step = {"name": "other", "depends_on": ["inbox"], "params": ["path"], "only_new": True, "command": "true"}
        for job in step, {**step, "each": ["a"]}, {**step, "depends_on": None, "schedule": "@daily", "each": ["a"]}:
            self.assertIn("${output:", self.api("POST", "/jobs", job, 422)["detail"])
        for guess in "watch", "on_file":
            self.assertIn("new-files", self.api("POST", "/jobs", {"name": "other", guess: "/srv/in", "command": "true"}, 422)["detail"])


class Gathering(NewItemsCase):
    """No later round has the items of this one, so its gathering step does not make up for this round's."""

    def setUp(self):
        super().setUp()
        self.pipeline({"retry_policy": ONCE})
        self.gather()

    def correct(self, name):
        (self.folder / f"bad-{name}").unlink()
        self.upload(name, text="corrected")

    def follow_advice(self):
        self.assertEqual(self.subjects(), [("report", "")])
        advice = re.search(r"try: chronosctl (.*)", self.says("status"))[1]
        self.says(*advice.split())
        self.assertEqual((self.did(), self.problems()), (["report"], []))

    def test_a_correction_leaves_the_other_items_to_be_gathered(self):
        (self.folder / "bad-a").touch()
        self.upload("a", "b")
        self.assertEqual(self.list(), ["a", "b"])
        self.correct("a")
        self.assertEqual(self.list(), ["a", "report"])
        self.follow_advice()

    def test_a_correction_of_the_only_item_leaves_nothing(self):
        (self.folder / "bad-a").touch()
        self.upload("a")
        self.list()
        self.correct("a")
        self.assertEqual((self.list(), self.problems()), (["a", "report"], []))

    def test_a_retry_of_an_item_gathers_its_round_after_a_later_round(self):
        (self.folder / "bad-a").touch()
        self.upload("a", "b")
        self.list()
        self.upload("c")
        self.assertEqual((self.list(), self.subjects()), (["c", "report"], [("import", "a")]))
        (self.folder / "bad-a").unlink()
        self.says("retry", "import")
        self.assertEqual((self.did(), self.problems()), (["a", "report"], []))

    def test_a_failure_outlasts_a_later_success(self):
        (self.folder / "bad-report").touch()
        self.upload("a")
        self.list()
        (self.folder / "bad-report").unlink()
        self.upload("b")
        self.assertEqual(self.list(), ["b", "report"])
        self.follow_advice()

    def test_a_pause_leaves_the_items_to_be_gathered(self):
        self.says("job", "pause", "report")
        self.upload("a")
        self.assertEqual([self.list(), self.list()], [["a"], []])
        self.says("job", "resume", "report")
        self.upload("b")
        self.assertEqual(self.list(), ["b", "report"])
        self.follow_advice()

    def test_a_failed_list_leaves_nothing_once_an_empty_list_has_followed(self):
        self.api("PATCH", "/jobs/inbox", {"schedule": "@every 1m"})
        for name, list_again in ("trigger", self.list), ("retry", lambda: self.says("retry", "inbox")), ("schedule", lambda: self.node.clock.step(60)):
            with self.subTest(name):
                self.inbox.rmdir()
                self.node.clock.step(61)
                self.assertEqual(self.subjects(), [("inbox", "")])
                self.inbox.mkdir()
                list_again()
                self.assertEqual((self.did(), self.subjects()), ([], []))


class NothingToDo(NewItemsCase):
    def test_nothing_is_gathered_and_the_silence_goes_on(self):
        self.pipeline({"schedule": "@every 10m"}, max_silence="1h")
        self.gather()
        self.upload("a")
        self.node.clock.step(HOUR_S + 1200)
        self.assertEqual((self.did(), self.problems("job_name", "kind")), (["a", "report"], [("import", "silent")]))
        self.assertEqual(self.list(), [])
        self.assertIn("no new item", self.says("round", "get", self.round))
        self.assertEqual(self.api("GET", f"/rounds/{self.round}")["status"], "success")
        due = next(run for run in self.node.executions("inbox") if run["trigger"] == "schedule")["scheduled_time"]
        self.assertIn("no new item", self.says("job", "explain", "import", "--at", due))
        self.assertIn("no new item", self.says("job", "explain", "import"))

    def test_empty_lists_bury_no_work(self):
        self.pipeline({"schedule": "@every 30s"})
        (self.folder / "bad-b").touch()
        for name in "abc":
            self.upload(name)
            self.node.clock.step(60)
        self.node.clock.step(30 * (1000 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else 250))
        self.assertLess(len(self.node.executions("inbox")), 150)
        self.assertEqual([run["status"] for run in self.node.executions("import")], ["success", "failed", "success"])
        for job in "inbox", "import":
            self.assertEqual([one.get("items", {}).get("total") for one in self.api("GET", f"/rounds?job={job}")["rounds"]], [0, 1, 1, 1])

        self.did()
        (self.folder / "bad-b").unlink()
        self.says("round", "retry", "inbox")
        self.assertEqual((self.did(), self.problems()), (["b"], []))

    def test_an_unchanged_list_is_only_a_digest_in_the_log(self):
        self.pipeline(only_new={"settle": "1d"})
        for count in 50, 500:
            self.upload(*map(str, range(count)))
            self.list()
            before = self.node.metric("chronos_log_bytes")
            self.list()
            self.assertLess(self.node.metric("chronos_log_bytes") - before, 2000)


class Files(NewItemsCase):
    def test_on_a_host_that_allows_commands(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        place = {"placement": {"hosts": ["web-1"]}}
        self.pipeline(place, **place)
        self.upload(*map(str, range(300)))
        self.api("PATCH", "/jobs/import", {"only_new": {"settle": "1d"}})
        self.list()
        self.assertEqual((self.memory()["waiting"], self.node.executions("inbox")[0]["status"]), (300, "success"))

    def test_a_job_without_steps_lists_many_files_and_stays_on_its_node(self):
        job = self.node.create(name="inbox", schedule="@manually", files=f"{self.inbox}/")
        self.assertEqual((job["outputs"], job.get("warnings", [])), (["list"], []))
        self.upload(*map(str, range(300)))
        self.assertEqual(self.node.execution(self.trigger("inbox"))["status"], "success")
        self.assertIn("stays_on", self.api("GET", "/jobs/inbox"))

    def test_too_many_files_are_a_problem(self):
        self.pipeline({"retry_policy": ONCE})
        for number in range(10001):
            (self.inbox / str(number)).touch()
        self.assertEqual(self.list(), [])
        self.assertIn("more than 10000 files", wait_for(self.problems, "the problem")[0]["cause"])

    def test_a_name_that_is_left_out_gives_a_warning(self):
        self.pipeline()
        self.upload("good", "two\nlines")
        self.assertEqual(self.list(), ["good"])
        self.assertIn("is not listed", self.node.execution(self.round)["warning"])
        self.assertIn("is not listed", self.says("status"))

    def test_a_check_reads_the_directory(self):
        self.node.create(name="inbox", schedule="@manually", files=f"{self.inbox}/missing/*")
        self.assertIn("No such file", self.says("job", "check", "inbox", code=1))

    def test_saving_refuses(self):
        for fields, words in ({"files": "in/*"}, "must begin"), ({"files": "/a/*/b"}, "wildcards"), ({"files": "/a/*", "outputs": ["other"]}, "list"):
            self.assertIn(words, self.api("POST", "/jobs", {"name": "inbox", "schedule": "@daily", **fields}, 422)["detail"])


if __name__ == "__main__":
    unittest.main()
