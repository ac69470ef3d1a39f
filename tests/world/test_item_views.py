# ctest: tier=ci
"""What surrounds the items of a step with `each`: refusals on saving, protection, plans, the forecast, the API and chronosctl."""
import json
import re
import unittest

from support.world import START

from support.harness import rfc3339
from support.laws.inbox import Inbox
from support.world_cases.inputs import JOB_USER
from support.world_cases.private_params import Scopes
from support.world_cases.retry import RetryCase

CUSTOMERS = ["acme", "globex", "umbrella"]
LIST = f"echo 'list={json.dumps(CUSTOMERS)}' >>\"$CHRONOS_OUTPUTS\""
EACH = {"params": ["customer"], "each": "${output:customers.list}"}
LITERAL = {"each": [{"n": "1"}, {"n": "2"}]}


def step(name, *parents, **fields):
    return {"name": name, "command": "true", **({"depends_on": list(parents)} if parents else {"schedule": "@manually"}), **fields}


class Items(RetryCase):
    def jobs(self, **first):
        return [step("customers", outputs=["list"], command=LIST, **first),
                step("extract", "customers", **EACH, command=self.command("extract-$CHRONOS_PARAM_CUSTOMER")),
                step("load", "extract", command=self.command("load-$CHRONOS_PARAM_CUSTOMER")),
                step("report", "load", gather=True, command=self.command("report"))]

    def pipeline(self, **first):
        for job in self.jobs(**first):
            self.node.create(**job)

    def start(self, *failing):
        self.fail_for(*failing)
        run = self.trigger("customers")
        self.fail_for()
        self.did()
        return run

    def get(self, path):
        answer = self.node.get(f"/api/v1/{path}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def repeat(self, *words):
        self.say(*words)
        self.node.clock.step(5)
        return self.did()

    def plan(self, *jobs):
        return self.node.post("/api/v1/plans", {"jobs": list(jobs)}).json

    def assert_refused(self, words, name, **fields):
        """A request refuses the job, and so does a plan."""
        stored = self.node.get(f"/api/v1/jobs/{name}")
        is_new = stored.status == 404
        answer = self.node.post("/api/v1/jobs", {"name": name, **fields}) if is_new else self.node.patch(f"/api/v1/jobs/{name}", fields)
        self.assertEqual((answer.status, words in json.dumps(answer.json)), (422, True), answer)
        document = {key: value for key, value in {**({} if is_new else stored.json), "name": name, **fields}.items() if value is not None}
        self.assertIn(words, json.dumps(self.plan(document)["refused"]))

    def test_saving_refuses(self):
        self.pipeline()
        others = [step("other"), step("sets", **LITERAL), step("below-sets", "sets")]
        for job in others:
            self.node.create(**job)
        others += self.jobs()
        for words, job in (("cannot be nested", step("new", "load", **LITERAL)), ("cannot be nested", step("new", "below-sets", **LITERAL)),
                           ("cannot have a schedule", step("new", "other", **LITERAL, schedule="@daily")),
                           ("depends_match: any", step("new", "other", "customers", **LITERAL, depends_match="any")),
                           ("in placement", step("new", "other", **LITERAL, placement="all")),
                           ("so it cannot have a schedule", step("new", "load", schedule="@daily", start_when="either")),
                           ("its parent other does not", step("new", "other", "load")),
                           ("its parent customers does not", step("new", "customers", "load")),
                           ("lacks the parameter", step("new", "load", gather=True, env={"C": "${param:customer}"})),
                           ("lacks the parameter", step("new", "report", env={"C": "${param:customer}"})),
                           ("move its schedule", step("new", "below-sets", gather=True))):
            with self.subTest(job=job):
                self.assert_refused(words, **job)
                self.assertRegex(self.validate(*others, job, code=1), f'error: job "new": .*{words}.*\n.*: 1 error')
        again = step("again", "load", "other", gather=True, **LITERAL)
        self.node.create(**again)
        self.validate(*others, again)

    def validate(self, *jobs, code=0):
        file = self.folder / "jobs.json"
        file.write_text(json.dumps(jobs))
        return self.say("validate", "-f", str(file), code=code)

    def test_validate_knows_sources_and_leaves_unknown_parents_to_the_cluster(self):
        query = {"name": "customers", "schedule": "@daily", "url": "postgresql://me@localhost/shop", "sql": "select 1"}
        self.assertIn("only the first row", self.validate({**query, "outputs": ["list"]}, *self.jobs()[1:], code=1))
        self.validate({**query, "outputs": {"list": "/rows"}}, *self.jobs()[1:])
        self.validate(*self.jobs(), step("middle", "elsewhere"), step("join", "load", "middle"))

    def test_the_parameter_of_an_item_ends_at_the_gathering_step(self):
        self.pipeline(params={"day": {"default": "monday"}})
        self.node.create(**step("after", "report"))
        for name, params in ("load", ["customer", "day"]), ("report", ["day"]), ("after", ["day"]):
            self.assertEqual(sorted(self.get(f"jobs/{name}/params")["params"]), params)

        self.node.create(**step("middle", "load"))
        self.node.create(**step("user", "middle", env={"C": "${param:customer}"}))
        self.assert_refused("lacks the parameter", "middle", depends_on=["after"])
        self.node.create(**step("again", "report", **EACH))
        self.node.patch("/api/v1/jobs/middle", {"depends_on": ["again"]})
        self.assertEqual(self.get("jobs/user/params")["params"]["customer"]["job"], "again")

    def test_a_trigger_of_a_later_step_needs_an_item(self):
        self.pipeline()
        self.assertIn("params/customer: is required", self.say("job", "trigger", "load", code=1))
        self.assertEqual(self.repeat("job", "trigger", "load", "-p", "customer=x"), ["load-x"])

    def pipeline_of_file(self):
        file = self.folder / "list"
        self.pipeline()
        self.node.patch("/api/v1/jobs/customers", {"command": f'{{ echo "list<<END"; cat {file}; echo; echo END; }} >>"$CHRONOS_OUTPUTS"'})
        return file

    def test_lists_as_tools_print_them(self):
        file = self.pipeline_of_file()
        for text, items in (("\ufeffa\r\n b \r\n", ["a", "b"]), ('\ufeff["a"]', ["a"]), ('{"customer": "a"}\n{"customer": "b"}', ["a", "b"]), ("{1-2}", ["{1-2}"]),
                            ('{"items": ["a"]}', []), ('{\n  "customer": "a"\n}', []), ("a\nnull", []), ('["a", ""]', [])):
            with self.subTest(text):
                file.write_text(text, encoding="utf-8")
                status = self.get(f"rounds/{self.trigger('customers')}")["status"]
                done = [word.removeprefix("load-") for word in self.did() if word.startswith("load-")]
                self.assertEqual((status, done), ("success" if items else "failed", items))

    def test_each_advice_for_an_invalid_list_gets_a_new_one(self):
        inbox = self.enterContext(Inbox())
        self.node.request("PUT", "/api/v1/notifiers/pager", inbox.notifier("pager"))
        file = self.pipeline_of_file()

        def alert():
            self.node.clock.step(600)
            return self.say(*inbox.accepted[0].details["command"].split()[1:])

        views = [alert, lambda: self.say("round", "get", "load"), lambda: self.say("job", "get", "extract"),
                 lambda: self.say("retry", "extract", code=1), lambda: self.say("round", "retry", "customers", code=1)]
        for number, view in enumerate(views):
            with self.subTest(number):
                file.write_text("a\na")
                self.start()
                [advice] = set(re.findall(r"chronosctl ((?:round )?retry .*)", view()))
                file.write_text("a")
                self.assertEqual((self.repeat(*advice.split()), self.problems()), (["extract-a", "load-a", "report"], []))

    def test_an_edit_can_make_the_stored_list_valid(self):
        self.pipeline()
        self.node.patch("/api/v1/jobs/extract", {"params": {"customer": {"pattern": "acme"}}})
        self.start()
        self.node.patch("/api/v1/jobs/extract", {"params": {"customer": {"pattern": "[a-z]+"}}})
        advice = re.search("to go on: chronosctl (.*)", self.say("round", "get", "load"))[1]
        self.assertEqual((len(self.repeat(*advice.split())), self.problems()), (7, []))

    def test_a_marked_item_needs_the_output_that_is_gathered(self):
        self.pipeline()
        self.node.patch("/api/v1/jobs/load", {"outputs": ["n", "note?"], "command": 'test $CHRONOS_PARAM_CUSTOMER != globex && echo n=1 >>"$CHRONOS_OUTPUTS"'})
        self.node.patch("/api/v1/jobs/report", {"env": {"N": "${output:load.n}", "NOTE": "${output:load.note:-}"}})
        parent = self.start()
        item = self.problems()[0]["round"]
        for target in parent, item:
            self.assertIn("--with-output load.n=VALUE", self.say("round", "retry", target, "--mark-done", "load", code=1))
        self.assertEqual(self.repeat("round", "retry", item, "--mark-done", "load", "--with-output", "load.n=0"), ["report"])

    def test_a_round_says_why_its_items_do_not_run(self):
        self.pipeline()
        self.say("job", "pause", "load", "--for", "1h")
        self.start()
        self.assertIn("3 skipped (paused)", self.say("round", "get", "load"))

        self.say("job", "resume", "load")
        self.node.patch("/api/v1/jobs/load", {"approval": True})
        self.node.trigger("customers")
        self.node.clock.step(5)
        drawn = self.say("round", "get", "customers")
        self.assertIn("3 wait for approval", drawn)
        self.assertEqual(len(self.say(*re.search("approval: chronosctl (.*)", drawn)[1].split(), "-o", "name").split()), 3)

    def test_the_words_of_other_tools_lead_to_the_fields(self):
        for key, words in ("for_each", '"each": "${output'), ("with_items", '"each"'), ("fan_in", '"gather": true'), ("email", '"executor": "smtp"'):
            self.assertIn(words, self.validate(step("new", **{key: "x"}), code=1))

    def test_an_edit_of_another_job_cannot_create_such_a_shape(self):
        self.pipeline()
        self.node.create(**step("top"))
        self.node.create(**step("middle", "top"))
        self.node.create(**step("join", "middle", "report"))
        self.assert_refused("its parent report does not", "middle", **LITERAL)
        self.assert_refused("its parent middle does not", "report", gather=None)
        self.assert_refused("cannot be nested", "customers", each=[{"n": "1"}])
        self.assertEqual(self.node.delete("/api/v1/jobs/report").status, 409)

        self.node.put("/api/v1/teams/a", {"tags": {"team": "a"}})
        for name in "customers", "extract", "load", "report":
            self.assert_refused("different teams", name, tags={"team": "a"})
        moved = self.node.post("/api/v1/plans:apply", {"jobs": [{**job, "tags": {"team": "a"}} for job in self.jobs()]})
        self.assertEqual((moved.status, moved.json["summary"]["done"]), (200, 4), moved)

    def test_twenty_jobs_run_for_an_item(self):
        self.pipeline()
        for number in range(18):
            self.node.create(**step(f"more-{number}", f"more-{number - 1}" if number else "load"))
        self.assert_refused("more than 20 jobs", **step("new", "more-17"))
        self.node.create(**step("new", "more-17", gather=True))

    def test_plans_and_summaries_name_the_steps_of_an_item(self):
        def effects(*jobs):
            return {one["name"]: [(effect["level"], effect["text"]) for effect in one["effects"] if effect["kind"] == "items"]
                    for one in self.plan(*jobs)["changes"]}

        alone = "runs one item at a time; to run more, give it concurrency: allow and max_concurrent"
        advice = "runs once for each item of extract; to run it once after all items, give it gather: true"
        self.assertEqual(effects(*self.jobs()), {"customers": [], "extract": [("info", "It runs once for each item of its list."), ("info", "It runs up to 10 items at once.")],
                                                 "load": [("info", f"It {advice}."), ("info", f"It {alone}.")], "report": [("info", "It runs once, after all items of extract.")]})
        for job in self.jobs():
            self.node.create(**{key: value for key, value in job.items() if key not in ("each", "gather")})
        self.assertEqual(effects(self.jobs()[1])["extract"][2:], [("warning", f"load {advice}."), ("info", f"load {alone}."),
                                                                  ("warning", f"report {advice}."), ("info", f"report {alone}.")])

        self.say("job", "update", "report", "--gather")
        self.assertIn("none of its parents runs for each item", self.say("job", "get", "report"))
        self.say("job", "update", "extract", "--each", EACH["each"])
        for name, words in ("extract", "for each item of customers.list"), ("load", advice), ("report", "once, after all items of extract"):
            self.assertIn(words, self.say("job", "get", name))
        self.assertRegex(self.say("pipeline", "get", "load"), r"\nload .* for each item\nreport .* once, after all items\n")

    def test_dry_runs_and_trials_need_no_saved_parent(self):
        lines = "".join(json.dumps(job) + "\n" for job in self.jobs())
        answer = self.node.request("POST", "/api/v1/jobs:import?dry_run=true", lines.encode(), {"Content-Type": "application/x-ndjson"})
        self.assertEqual([json.loads(line)["result"] for line in answer.body.splitlines()], ["created"] * 4, answer.body)

        file = self.folder / "jobs.json"
        file.write_text(json.dumps(self.jobs()))
        for _ in "unsaved", "saved":
            for name, flags in ("extract", ["-p", "customer=x"]), ("load", ["-p", "customer=x"]), ("report", []):
                self.say("job", "try", "-f", str(file), "--job", name, *flags)
            self.assertEqual(self.did(), ["extract-x", "load-x", "report"])
            self.say("job", "apply", "-f", str(file))
        for job, flags in (self.jobs()[1], ["-p", "customer=x"]), (self.jobs()[3], []):
            file.write_text(json.dumps(job))
            self.say("job", "try", "-f", str(file), *flags)
        self.assertEqual(self.did(), ["extract-x", "report"])
        self.assertIn("from an output", self.say("job", "update", "extract", "--add-each", "customer=x", code=2))

    def test_the_forecast_assumes_the_last_list(self):
        self.pipeline(schedule="0 2 * * *")
        self.start()
        runs = self.get(f"forecast?from={rfc3339(START + 600)}&until={rfc3339(START + 86400)}")["runs"]
        self.assertEqual({run["name"]: run.get("sets", 1) for run in runs}, {"customers": 1, "extract": 3, "load": 3, "report": 1})

    def test_the_api_counts_and_lists_items(self):
        self.pipeline()
        parent = self.start("extract-globex")
        counts = {"total": 3, "counts": {"success": 2, "failed": 1}}
        for query in "", "?job=extract", "?job=load":
            self.assertEqual([(one["id"], one["items"]) for one in self.get(f"rounds{query}")["rounds"]], [(parent, counts)])

        first = self.get(f"rounds/{parent}/items?limit=2")
        items = first["items"] + self.get(f"rounds/{parent}/items?cursor={first['next_cursor']}")["items"]
        self.assertEqual([(one["index"], one["name"], one["params"]) for one in items],
                         [(index, f"customer={name}", {"customer": name}) for index, name in enumerate(CUSTOMERS)])
        [failed] = self.get(f"rounds/{items[0]['id']}/items?status=failed&steps=true&job=load")["items"]
        self.assertEqual([(one["job_name"], one["status"]) for one in failed["steps"]], [("extract", "failed"), ("load", "skipped")])
        self.assertEqual(self.get(f"rounds/{parent}/items?job=report")["items"], [])
        self.assertEqual(self.get(f"rounds/{failed['id']}")["item"], {"parent": parent, "index": 1, "name": "customer=globex", "can_skip": True})

        _, extract, load, report = self.get(f"rounds/{parent}")["steps"]
        self.assertEqual([(one["round"], one["name"]) for one in extract["items"]["failed"]], [(failed["id"], "customer=globex")])
        self.assertEqual((load["per_item"], load["items"]["counts"], report["gathers"]), (True, {"success": 2, "skipped": 1}, True))
        [problem] = self.problems()
        self.assertEqual((problem["round"], problem["parent_round"], problem["blocks"]), (failed["id"], parent, ["load", "report"]))

    def test_open_items(self):
        self.pipeline()
        self.node.patch("/api/v1/jobs/extract", {"command": "test $CHRONOS_PARAM_CUSTOMER = acme || sleep 100"})
        self.node.trigger("customers")
        self.node.clock.step(5)
        self.assertRegex(self.say("round", "get", "load"), r"extract +running .*1 of 3 items succeeded, 2 running\n.*load .*2 waiting\n.*report +waiting")
        item = self.get(f"rounds/{self.node.executions('extract')[0]['id']}")
        self.assertEqual([one["job_name"] for one in item["steps"]], ["extract", "load"])
        runs = self.get(f"forecast?until={rfc3339(START + 86400)}")["runs"]
        self.assertEqual(sum(run["name"] == "report" for run in runs), 1, runs)

        self.say("round", "cancel", "extract")
        self.node.clock.step(5)
        self.assertRegex(self.say("round", "list"), "cancelled .*1 of 3 items succeeded, 2 cancelled")

    def test_the_advice_for_open_items_allows_a_new_list(self):
        self.pipeline()
        self.node.patch("/api/v1/jobs/load", {"command": "sleep 60"})
        self.node.trigger("customers")
        self.node.clock.step(1)
        retry = ("round", "retry", "customers", "--from", "customers")
        self.repeat(*re.search("chronosctl (round cancel .*)", self.say(*retry, code=1))[1].split())
        self.assertEqual(self.repeat(*retry), [f"extract-{name}" for name in CUSTOMERS])

    def list_again(self, file, items, *failing):
        """load fails for b, and the round gets a new list. Returns the words of the advice that a retry of the old item gets."""
        file.write_text("a\nb")
        parent = self.start("load-b")
        run = self.node.executions("load", status="failed")[0]
        file.write_text(items)
        self.fail_for(*failing)
        self.repeat("round", "retry", parent, "--from", "customers")
        self.fail_for()

        said = [self.say("retry", run["round"], code=1), self.say("round", "retry", run["round"], "--from", "extract", code=1)]
        self.assertIn("--force", self.say("run", "replay", run["id"], code=1))
        self.assertEqual(("can_resume" in self.get(f"rounds/{run['round']}"), self.did()), (False, []))
        [advice] = {re.search("chronosctl (round .*)", text)[1] for text in said}
        return advice.split()

    def test_an_item_of_a_replaced_list_leads_to_the_new_one(self):
        file = self.pipeline_of_file()
        self.assertRegex(self.say(*self.list_again(file, "b")), "load +success")
        self.assertIn("to get a new list", self.say(*self.list_again(file, "b\nb")))

        advice = self.list_again(file, "b", "extract-b")
        [old] = [problem for problem in self.problems() if problem["job_name"] == "load"]
        self.assertIn(" ".join(advice), json.dumps(old))
        self.assertEqual((self.repeat(*advice), self.problems()), (["extract-b", "load-b", "report"], []))

    def test_the_problem_of_an_item_that_the_new_list_lacks_is_dismissed(self):
        self.assertNotIn("customer=b", self.say(*self.list_again(self.pipeline_of_file(), "a")))
        [problem] = self.problems()
        self.assertIn("the new one lacks the item", self.say("retry", problem["id"], code=1))
        self.say(*re.search('chronosctl (problem dismiss [^"]*)', json.dumps(problem))[1].split())
        self.assertEqual((self.problems(), self.did()), ([], []))

    def test_a_name_stands_for_the_parent_round(self):
        self.pipeline()
        everything = ["load-acme", "load-umbrella", "report"]
        for name in "customers", "extract", "load", "report":
            parent = self.start("load-acme", "load-umbrella")
            drawn = self.say("round", "get", name)
            self.assertRegex(drawn, f"(?s)^round {parent} .*load +failed .*1 of 3 items succeeded; failed: customer=acme, customer=umbrella\n")
            self.assertEqual((self.repeat("round", "retry", name), self.problems()), (everything, []))
        self.start("load-acme", "load-umbrella")
        self.assertEqual((self.repeat("retry", "customers"), self.problems()), (everything, []))

    def test_from_repeats_only_the_failed_items(self):
        self.pipeline()
        self.start("load-globex")
        self.assertRegex(self.say("round", "retry", "customers", "--from", "extract", "--dry-run"), "extract +resumes for its items +items: 1\n")
        self.assertEqual(self.repeat("round", "retry", "customers", "--from", "extract"), ["extract-globex", "load-globex", "report"])
        self.assertIn("--all", self.say("round", "retry", "customers", "--from", "load", code=1))
        self.assertEqual(self.repeat("round", "retry", "customers", "--from", "load", "--all"), [*(f"load-{name}" for name in CUSTOMERS), "report"])

    def test_each_advice_repairs_the_item_and_gathers_once(self):
        self.pipeline()
        advices = [lambda: "chronosctl retry " + self.problems()[0]["id"], lambda: re.search("to go on: (.*)", self.say("round", "get", "load"))[1],
                   lambda: "chronosctl retry load", lambda: "chronosctl retry customers", lambda: "chronosctl retry report"]
        for number, advice in enumerate(advices):
            with self.subTest(number):
                self.start("load-globex")
                words = advice().split()[1:]
                self.assertRegex(self.say(*words, "--dry-run"), r"load (\(.*customer=globex\) runs\n  report follows, after all items|resumes for 1 item)\n")
                self.assertEqual((self.repeat(*words), self.problems()), (["load-globex", "report"], []))

    def test_a_retry_of_old_items_needs_force(self):
        self.pipeline()
        old = self.start("load-globex")
        self.start()
        self.assertEqual(self.needs(f"rounds/{old}"), "force")

    def test_the_gathering_step_explains_its_wait(self):
        self.pipeline()
        self.node.patch("/api/v1/jobs/load", {"concurrency": "allow", "command": "test $CHRONOS_PARAM_CUSTOMER != globex || { sleep 100; false; }"})
        due = self.node.trigger("customers")["scheduled_time"]
        self.node.clock.step(5)
        self.assertEqual(self.get(f"jobs/report/explain?at={due}")["answers"][0]["result"], "waiting")
        self.node.clock.step(100)
        self.assertEqual(self.get(f"jobs/report/explain?at={due}")["answers"][0]["result"], "skipped")

    def test_an_alert_names_the_item(self):
        inbox = self.enterContext(Inbox())
        self.node.request("PUT", "/api/v1/notifiers/pager", inbox.notifier("pager"))
        self.pipeline()
        self.start("load-globex")
        self.node.clock.step(600)
        [notice] = inbox.accepted
        self.assertIn("load (customer=globex)", notice.details["summary"])


class Rights(Scopes):
    def pipeline(self, first, second, **fields):
        self.must("root", "POST", "jobs", step("y-list", outputs=["list"], command="echo 'list=[\"one-of-y\"]' >>\"$CHRONOS_OUTPUTS\""))
        self.must("root", "POST", "jobs", step(first, "y-list", params=["customer"], each="${output:y-list.list}"))
        self.must("root", "POST", "jobs", step(second, first, **fields))

    def test_a_token_sees_no_hidden_value_of_an_item(self):
        self.pipeline("y-each", "x-load", command="false")
        parent = self.post("root", "jobs/y-list/trigger")["id"]
        self.ended_round(parent)
        [item] = self.must("x", "GET", f"rounds/{parent}/items")["items"]
        self.assertEqual((item["name"], item["job_name"]), ("item 1", None))
        for path in f"rounds/{parent}", f"rounds/{parent}/items?steps=true", f"rounds/{item['id']}", "problems":
            self.assertIn("one-of-y", json.dumps(self.must("root", "GET", path)), path)
            self.assertNotRegex(json.dumps(self.must("x", "GET", path)), "one-of-y|y-each|y-list", path)
        self.assertNotIn("y-each", json.dumps(self.must("x", "GET", "jobs/x-load?overview=true")["summary"][2]))

    def test_a_token_needs_the_steps_below_the_items_to_retry_an_item(self):
        self.pipeline("x-each", "x-load", command="false")
        self.must("root", "POST", "jobs", step("y-total", "x-load", gather=True))
        self.ended_round(self.post("root", "jobs/y-list/trigger")["id"])
        self.assertEqual(self.ask("x", "POST", f"rounds/{self.last('x-load')['id']}/resume").status, 403)

    def test_a_protected_step_protects_the_list(self):
        self.pipeline("y-each", "y-load", user=JOB_USER)
        self.must("root", "PATCH", "jobs/y-list", {"command": "false"})
        parent = self.ended_round(self.post("root", "jobs/y-list/trigger")["id"])["id"]
        self.assertIn("the output reaches", self.ask("eve", "PATCH", "jobs/y-list", {"command": "true"}).json["detail"])
        self.assertEqual(self.ask("eve", "POST", f"rounds/{parent}/resume", {"mark_done": [{"job": "y-list", "outputs": {"list": "x"}}]}).status, 403)

    def test_only_an_administrator_moves_a_protected_step_into_items(self):
        self.pipeline("y-each", "y-total", gather=True)
        self.must("root", "POST", "jobs", step("y-report", "y-total", user=JOB_USER))
        self.must("eve", "PATCH", "jobs/y-list", {"command": "true"})
        self.assertEqual(self.ask("eve", "PATCH", "jobs/y-total", {"gather": None}).status, 403)


if __name__ == "__main__":
    unittest.main()
