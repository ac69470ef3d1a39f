# ctest: tier=ci once
"""Files of jobs: apply, diff and both imports accept the same, in any order; an unchanged file starts nothing; each export imports."""
import itertools
import json
import re
import unittest

from support.ctl import DIFFERENT, REFUSED, CtlCase
from support.harness import ROOT, Node, rfc3339, wait_for

JOBS = "/api/v1/jobs"
PAST = "2020-01-01T00:00:00Z"
OF_ANSWERS = {"id", "version", "created_at", "updated_at", "updated_by", "last_run", "last_status", "running", "disabled_reason", "health"}


def job(name, *parents, **more):
    return {"name": name, "command": "true", **({"depends_on": list(parents)} if parents else {"schedule": "@manually"}), **more}


def lines(jobs):
    return "".join(json.dumps(one) + "\n" for one in jobs)


class FilesCase(CtlCase):
    def tearDown(self):
        self.clear()
        for calendar in self.node.get("/api/v1/calendars").json["calendars"]:
            self.node.delete(f"/api/v1/calendars/{calendar['name']}")

    def clear(self):
        """Deletes all jobs; an export has each after its parents."""
        for one in reversed(json.loads(self.out("job", "export", "-o", "json"))["jobs"]):
            self.assertEqual(self.node.delete(f"{JOBS}/{one['name']}?cancel=true").status, 204)

    def run_file(self, command, content, *flags, **more):
        text = content if isinstance(content, str) else json.dumps(content)
        return self.ctl("job", command, "-f", "-", *flags, stdin=text, **more)

    def rest_import(self, content, query="on_conflict=replace", node=None):
        """The results by name."""
        body = content if isinstance(content, bytes) else lines(content).encode()
        answer = (node or self.node).post(f"{JOBS}:import?{query}", body, headers={"Content-Type": "application/x-ndjson"})
        self.assertEqual(answer.status, 200, answer)
        return {result["name"]: result for result in map(json.loads, answer.body.splitlines())}

    def words(self, results):
        return {name: result["result"] for name, result in results.items()}

    def rest_export(self, node=None):
        return (node or self.node).get(f"{JOBS}:export").body

    def fresh_node(self):
        node = Node()
        self.addCleanup(node.close)
        return node.start(), f"127.0.0.1:{node.port}"

    def disabled(self, name, reason):
        wait_for(lambda: self.job(name).get("disabled_reason") == reason and not self.job(name)["running"], f"{name} to stop: {reason}")

    def assert_all_accept(self, jobs, prepare=lambda: None):
        """Each dry run accepts the jobs and stores nothing, and each of the three ways to store them leaves nothing to apply."""
        prepare()
        before = self.rest_export()
        self.run_file("apply", jobs, "--dry-run")
        self.run_file("diff", jobs, code=DIFFERENT)
        self.run_file("import", jobs, "--dry-run", "--on-conflict", "replace")
        foreseen = self.words(self.rest_import(jobs, "on_conflict=replace&dry_run=true"))
        self.assertEqual(self.rest_export(), before)
        self.assertEqual(self.words(self.rest_import(jobs)), foreseen)
        self.run_file("diff", jobs)
        for store in (("apply", jobs), ("import", jobs, "--on-conflict", "replace")):
            self.clear()
            prepare()
            self.run_file(*store)
            self.run_file("diff", jobs)
        self.clear()


class Order(FilesCase):
    def test_the_first_chain_of_the_manual(self):
        text = re.search(r"```yaml\n(.*?)```", (ROOT / "docs" / "guides/pipelines.md").read_text(), re.S)[1]
        self.assertEqual(self.run_file("apply", text, "--dry-run")[0].count("would be created"), 3)
        shown = self.run_file("diff", text, code=DIFFERENT)[0]
        self.assertIn('job "summary" would be created\n    config/command: ./summary\n    config/strict: true\n    depends_on: ["load"]\n', shown)
        self.assertIn("3 jobs: 3 created", self.run_file("import", text)[0])
        self.assertEqual(self.run_file("apply", text)[0].count("unchanged"), 3)

    def test_each_order_and_each_form_of_depends_on(self):
        jobs = [job("a"), job("b", "a", depends_on="a"), job("c", "b", depends_on={"job": "b", "on": "failed"})]
        for order in itertools.permutations(jobs):
            with self.subTest([one["name"] for one in order]):
                self.assert_all_accept([job("join", "c", {"job": "a", "on": "any"}, depends_match="any"), *order])

    def test_a_long_chain_from_its_end(self):
        self.assert_all_accept([job(f"step-{i}", f"step-{i - 1}") for i in range(120, 0, -1)] + [job("step-0")])

    def test_a_new_parent_of_a_job_that_exists(self):
        jobs = [job("old", "new", depends_match="any"), job("new")]
        self.assert_all_accept(jobs, lambda: self.node.create(**job("old")))
        self.node.create(**job("old"))
        self.assertIn('    depends_match: (none)  ->  any\n', self.run_file("diff", jobs, code=DIFFERENT)[0])
        self.assertIn("exists already and is different", self.run_file("import", jobs, code=REFUSED)[1])

    def test_a_chain_is_turned_round(self):
        """`first` may follow `middle`, which stands in no file, only when `last` no longer follows `first`."""
        def prepare():
            for one in (job("other"), job("first"), job("last", "first"), job("middle", "last")):
                self.node.create(**one)
        for parent, last in itertools.product(("last", "middle"), (job("last"), job("last", "other"))):
            for order in itertools.permutations([job("first", parent), last]):
                with self.subTest(order):
                    self.assert_all_accept(list(order), prepare)

    def test_calendars_of_the_same_file(self):
        file = {"jobs": [job("a", schedule="@daily", only="days")], "calendars": [{"name": "days", "days": ["12-25"]}]}
        self.assertIn('only: ["days"]', self.run_file("diff", file, code=DIFFERENT)[0])
        self.assertEqual(self.node.put("/api/v1/calendars/days", {"days": ["2020-01-01"]}).status, 201)
        self.run_file("apply", file, "--dry-run")
        self.run_file("apply", file)

    def test_a_cycle_of_new_jobs_is_named(self):
        jobs = [job("b", "a"), job("a", "c"), job("c", "b"), job("below", "a")]
        for command in (("apply", jobs), ("apply", jobs, "--dry-run"), ("import", jobs)):
            err = self.run_file(*command, code=REFUSED)[1]
            self.assertRegex(err, "depends_on/0: makes a cycle: (a -> b -> c -> a|b -> c -> a -> b|c -> a -> b -> c)\n")
            self.assertIn('job "below": depends_on/0: needs the job "a"', err)
        self.assertEqual(self.rest_import(jobs, "dry_run=true")["b"]["result"], "failed")

    def test_dry_runs_refuse_what_apply_refuses(self):
        for one in (job("x"), job("y", "x")):
            self.node.create(**one)
        for jobs, sentence in (([job("b", "a", "nobody"), job("a")], 'there is no job \\"nobody'),
                               ([job("b", {"job": "a", "on": "maybe"}), job("a")], "must be"),
                               ([job("b", "a", "a"), job("a")], "depends_on"),
                               ([job("b", "a"), job("a", schedule="61 * * * *")], "61"),
                               ([job("x", "y")], "makes a cycle"),
                               ([job("x", "y"), job("y", "x", description="new")], "makes a cycle")):
            with self.subTest(jobs):
                for command in (("apply", jobs, "--dry-run"), ("import", jobs, "--on-conflict", "replace")):
                    self.assertIn(sentence.replace("\\", ""), self.run_file(*command, code=REFUSED)[1])
                results = self.rest_import(jobs, "on_conflict=replace&dry_run=true")
                self.assertEqual(results[jobs[0]["name"]]["result"], "failed")
                self.assertIn(sentence, json.dumps(results))
        self.assertEqual(len(self.rest_export().splitlines()), 2)


class Finished(FilesCase):
    has_clock = True

    def test_an_unchanged_file_starts_nothing(self):
        jobs = [job("max_runs", schedule="@every 1s", max_runs=1),
                job("ended", schedule=f"@at {rfc3339(self.clock.now() + 600)}"),
                job("failures", schedule="@every 1s", command="false", disable_on_failure=1, retry_policy={"max_attempts": 1})]
        self.run_file("apply", jobs)
        self.clock.step(600)
        for one in jobs:
            self.disabled(one["name"], one["name"])
        for file in (jobs, [{**one, "enabled": True} for one in jobs]):
            out, err = self.run_file("apply", file)
            self.assertEqual(out.count("unchanged"), 3, out)
            self.assertRegex(err, r'^[^\n]*"failures": warning: the job stays disabled \(failures\)[^\n]*\n$')
            self.run_file("diff", file)
            self.assertIn("3 unchanged", self.run_file("import", file)[0])
            self.assertEqual(set(self.words(self.rest_import(file)).values()), {"unchanged"})
        for one in jobs:
            self.assertEqual([self.job(one["name"])[key] for key in ("enabled", "version")], [False, 1])

    def test_what_starts_a_finished_job(self):
        once = job("once", schedule="@every 1s", max_runs=1)
        self.run_file("apply", once)
        self.disabled("once", "max_runs")
        for change, enabled in (({"description": "new"}, False), ({"command": "echo"}, False), ({"max_runs": 2}, True),
                                ({"schedule": "@daily"}, True), ({"enabled": True}, True)):
            with self.subTest(change):
                self.assertEqual(self.node.put(f"{JOBS}/once?dry_run=true", {**once, **change}).json["enabled"], enabled)
        self.assertIn("stays disabled (max_runs)", self.run_file("apply", {**once, "description": "new"})[1])
        self.assertEqual([self.job("once")[key] for key in ("description", "disabled_reason")], ["new", "max_runs"])
        self.assertIn("unchanged", self.run_file("apply", {**once, "description": "new"})[0])
        self.assertEqual(self.node.patch(f"{JOBS}/once", {"name": "renamed"}).json["disabled_reason"], "max_runs")

    def test_a_fix_starts_a_job_that_failed(self):
        broken = job("broken", command="false", disable_on_failure=1, retry_policy={"max_attempts": 1})
        self.run_file("apply", broken)
        self.node.trigger("broken")
        self.disabled("broken", "failures")
        self.run_file("apply", {**broken, "command": "true"})
        self.assertTrue(self.job("broken")["enabled"])

    def test_apply_keeps_a_job_disabled_that_a_person_has_disabled(self):
        self.run_file("apply", job("a"))
        self.out("job", "disable", "a")
        self.assertIn("unchanged", self.run_file("apply", job("a"))[0])
        self.assertIn("stays disabled", self.run_file("apply", {**job("a"), "description": "new"})[1])
        self.assertFalse(self.job("a")["enabled"])


class RoundTrip(FilesCase):
    has_clock = True

    def assert_same_after_import(self, calendars=()):
        for form in ("yaml", "json"):
            text = self.out("job", "export", "-o", form)
            _, server = self.fresh_node()
            self.run_file("import", text, "--dry-run", server=server)
            self.run_file("import", text, server=server)
            self.assertEqual(self.out("job", "export", "-o", form, server=server), text)
            self.assertNotIn("created", self.run_file("import", text, server=server)[0])
        node, _ = self.fresh_node()
        for name in calendars:
            node.put(f"/api/v1/calendars/{name}", {"days": self.node.get(f"/api/v1/calendars/{name}").json["days"]})
        text = self.rest_export()
        for query, word in (("dry_run=true", "created"), ("dry_run=false", "created"), ("on_conflict=replace", "unchanged")):
            results = self.rest_import(text, query, node)
            self.assertEqual(set(self.words(results).values()), {word}, results)
        before, after = ({one["name"]: {key: one[key] for key in one.keys() - OF_ANSWERS} for one in map(json.loads, export.splitlines())}
                         for export in (text, self.rest_export(node)))
        self.assertEqual(after, before)

    def test_times_that_are_over(self):
        soon = rfc3339(self.clock.now() + 600)
        self.node.put("/api/v1/calendars/days", {"days": ["12-25"]})
        self.run_file("apply", [job("at", schedule=f"@at {soon}"), job("until", schedule="@every 1s", end_at=soon),
                                job("repeat", schedule=f"R1/{soon}/PT1H"), job("list", schedule=[f"@at {soon}", "0 0 1 1 *"]),
                                job("manual", end_at=soon), job("calendar", schedule="@daily", only="days")])
        self.node.put("/api/v1/calendars/days", {"days": ["2020-01-01"]})
        self.clock.step(600)
        for name in ("at", "until"):
            self.disabled(name, "ended")
        wait_for(lambda: self.job("list")["last_run"], "the time to pass")
        self.assert_same_after_import(["days"])

    def test_a_parent_that_is_younger_than_its_child(self):
        for one in (job("z"), job("y"), job("join", "z", "y"), job("x")):
            self.node.create(**one)
        self.assertEqual(self.node.patch(f"{JOBS}/z", {"depends_on": ["x"]}).status, 200)
        self.assert_same_after_import()

    def test_a_time_that_passed_after_the_export(self):
        late = job("late", schedule=f"@at {PAST}")
        self.assertIn("is not after now", self.run_file("apply", late, code=REFUSED)[1])
        self.problem(self.node.post(JOBS, late), 422, "INVALID", field="/schedule")
        self.assertRegex(self.run_file("import", late)[1], "warning: schedule: .* is not after now")
        self.assertIn("is not after now", self.rest_import([{**late, "name": "rest"}])["rest"]["warnings"][0])
        self.assertEqual(self.run_file("apply", {**late, "name": "off", "enabled": False})[1], "")
        self.assertEqual([self.job(name)["next_run"] for name in ("late", "rest", "off")], [None] * 3)

    def test_an_import_refuses_times_that_never_were(self):
        for never in (job("a", schedule="0 0 30 2 *"), job("a", start_at=PAST, end_at=PAST), job("a", schedule=f"@at {PAST}", timeout="x")):
            with self.subTest(never):
                self.assertNotIn("is not after now", self.run_file("import", never, code=REFUSED)[1])
                self.assertEqual(self.words(self.rest_import([never])), {"a": "failed"})


class Pings(FilesCase):
    PINGED = {"name": "pinged", "schedule": "0 2 1 1 *", "ping": {"grace": "5m"}}

    def test_an_export_keeps_urls(self):
        url = self.node.create(**self.PINGED)["ping_url"]
        text, rest_text = self.out("job", "export", "--ping-urls"), self.rest_export()
        for restore in (lambda: self.run_file("import", text, "--dry-run") + self.run_file("import", text),
                        lambda: self.run_file("apply", text)[1], lambda: self.rest_import(rest_text)):
            self.clear()
            self.assertNotRegex(str(restore()), "ping.URL|ping_url")
            self.assertEqual(self.out("job", "export", "--ping-urls"), text)
            self.assertEqual(self.node.post(url).status, 200)
        copy = self.rest_import([{**self.PINGED, "name": "copy", "ping_url": url}])["copy"]
        self.assertNotEqual(copy["ping_url"], url)
        self.assertIn("with a new ping URL", self.run_file("import", {**self.PINGED, "name": "third", "ping_url": url})[0])

    def test_an_import_lists_new_urls(self):
        url = self.node.create(**self.PINGED)["ping_url"]
        text, err = self.ctl("job", "export")
        self.assertNotIn(url, text)
        self.assertIn("the ping URL of 1 job is not in the export", err)
        self.assertNotIn("ping URL", "".join(self.run_file("import", {**self.PINGED, "description": "x"}, "--on-conflict", "replace")))
        self.clear()
        self.assertIn("would be created, with a new ping URL\n", self.run_file("import", text, "--dry-run")[0])
        out, err = self.run_file("import", text)
        self.assertIn(f"created, with a new ping URL: {self.job('pinged')['ping_url']}\n", out)
        self.assertIn("1 job got a new ping URL", err)
        self.clear()
        [row] = json.loads(self.run_file("import", text, "-o", "json")[0])["jobs"]
        self.assertEqual(row["ping_url"], self.job("pinged")["ping_url"])
        self.clear()
        self.assertEqual(self.rest_import([self.PINGED])["pinged"]["ping_url"], self.job("pinged")["ping_url"])


if __name__ == "__main__":
    unittest.main()
