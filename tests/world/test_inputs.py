# ctest: tier=ci
# ctest: tier=long part=scale full -- -k add_no_copy
"""The inputs of a run: what an approver sees, whom it bars, what crosses teams, and how often a round stores it."""
import json
import os
import unittest

from support.world import Fleet

from support.harness import Receiver, wait_for
from support.world_cases.inputs import JOB_USER, OTHERS_ONLY, PRINTS, Case

WRITES_FILE = {"outputs": ["file"], "command": "echo file=/srv/day.csv >>$CHRONOS_OUTPUTS"}
USES_FILE = {"env": {"FILE": "${output:extract.file:-none}"}, "command": 'echo "$FILE"'}


class Record(Case):
    def waits(self, job, *inputs):
        """`inputs`: kind, job, name, value and giver. Each giver is barred."""
        run = self.node.await_approvals(job)[0]
        self.assertEqual([(one["kind"], one["job"], one["name"], one.get("value"), one["given_by"]) for one in run["approval"]["inputs"]], list(inputs))
        for who in {one[-1] for one in inputs} - {None}:
            self.problem(self.ask(who, "POST", f"executions/{run['id']}/approve"), 403, "FORBIDDEN", "others_only")
        return run["id"]

    def test_each_view_shows_all_inputs_and_no_secret(self):
        self.make("extract", params={"day": "mon", "region": "eu"}, **WRITES_FILE)
        self.make("load", "extract", approval=OTHERS_ONLY, **{**USES_FILE, "env": {**USES_FILE["env"], "DB_PASSWORD": "hunter2"}})
        with Receiver() as hook:
            self.node.put("/api/v1/notifiers/ops", {"webhook": hook.url, "group_wait": "0s"})
            self.post("eve", "jobs/load/trigger", {"params": {"region": "us"}, "outputs": {"extract.file": "/srv/chosen\nparam x=y"},
                                                   "config": {"command": "echo replaced", "env": {"DB_NAME": "other"}}})
            run = self.waits("load", ("param", "extract", "day", "mon", None), ("param", "extract", "region", "us", "eve"),
                             ("output", "extract", "file", "/srv/chosen\nparam x=y", "eve"),
                             ("config", "load", "command", None, "eve"), ("config", "load", "env", None, "eve"))
            message = json.loads(wait_for(lambda: hook.received, "the message")[0][-1])["text"]
        self.assertIn("  output extract.file=/srv/chosen\\nparam x=y (given by eve)\n  config command=echo replaced (given by eve)\n", message)
        views = [message, *(json.dumps(self.must("bob", "GET", path)) for path in ("approvals", f"executions/{run}")),
                 *("".join(self.ctl(*words)) for words in (("run", "approvals"), ("run", "get", run)))]
        for view in views:
            self.assertEqual([word in view for word in ("/srv/chosen", "echo replaced", "DB_NAME", "hunter2")], [True, True, True, False], view)
        self.post("bob", f"executions/{run}/approve")
        ended = self.node.ended(run)
        self.assertEqual((ended["output"], len(ended["approval"]["inputs"]), ended["config"]["command"]), ("replaced\n", 5, "echo replaced"))

    def test_the_config_is_that_of_the_version_that_will_run(self):
        self.make("load", approval=True, command="echo bad")
        run = self.post("eve", "jobs/load/trigger")["id"]
        self.must("eve", "PATCH", "jobs/load", {"command": "echo good"})
        self.assertEqual(self.must("bob", "GET", "approvals")["approvals"][0]["config"]["command"], "echo bad")
        self.assertIn("command=echo bad", "".join(self.ctl("run", "get", run)))

    def test_the_list_says_that_the_job_has_changed(self):
        self.make("load", approval=True, command="echo bad")
        self.post("eve", "jobs/load/trigger")
        self.assertNotIn("has changed", "".join(self.ctl("run", "approvals")))
        self.must("eve", "PATCH", "jobs/load", {"command": "echo good"})
        self.assertIn("the job has changed", "".join(self.ctl("run", "approvals")))

    def test_a_refused_correction_asks_again_in_a_trigger_and_a_replay(self):
        self.make("gate", params={"amount": "0"}, approval=OTHERS_ONLY)
        self.make("pay", "gate", command="false")
        first = self.post("ann", "jobs/gate/trigger")["id"]
        self.post("bob", f"executions/{first}/approve")
        self.ended_round(first)
        self.post("cy", "jobs/pay/retry", {"params": {"amount": "999"}, "comment": "typo"})
        for path in ("jobs/pay/trigger", "executions/{}/replay", None):
            run = self.waits("pay", ("param", "gate", "amount", "999", "cy"))
            self.post("bob", f"executions/{run}/refuse")
            if path:
                self.post("eve", path.format(run))

    def test_an_output_that_comes_later_does_not_reach_the_run(self):
        self.make("extract", outputs=["file?"])
        self.make("load", "extract", approval=True, **USES_FILE)
        self.make("side", "extract", env=USES_FILE["env"], command='test "$FILE" != none')
        first = self.post("ann", "jobs/extract/trigger")["id"]
        run = self.waits("load")
        self.assertEqual(self.last("side")["status"], "failed")
        self.assertEqual(self.post("cy", "jobs/side/trigger", {"outputs": {"extract.file": "/srv/late"}})["round"], first)
        self.post("bob", f"executions/{run}/approve")
        self.assertEqual(self.node.ended(run)["output"], "none\n")

    def test_a_join_bars_the_givers_of_each_round(self):
        self.make("order", params={"amount": "0"})
        self.make("extract", **WRITES_FILE)
        self.make("rates")
        self.make("pay", "order", "extract", "rates", approval=OTHERS_ONLY, **USES_FILE)
        for who, job, body in (("ann", "order", {"params": {"amount": "999"}}), ("eve", "extract", {"config": {"command": "echo file=x >>$CHRONOS_OUTPUTS"}}),
                               ("cy", "rates", None)):
            self.node.ended(self.post(who, f"jobs/{job}/trigger", body)["id"])
        run = self.waits("pay", ("param", "order", "amount", "999", "ann"), ("output", "extract", "file", "x", None))
        self.problem(self.ask("eve", "POST", f"executions/{run}/approve"), 403, "FORBIDDEN", "others_only")
        self.post("bob", f"executions/{run}/approve")

    def test_a_call_a_backfill_a_mark_and_a_correction_have_givers(self):
        self.make("extract", schedule="0 0 1 1 *", timezone="UTC", params={"day": "mon"}, calls={"dependents": True}, outputs=["file"],
                  command='test "$CHRONOS_PARAM_DAY" != bad && ' + WRITES_FILE["command"])
        self.make("load", "extract", approval=OTHERS_ONLY, **USES_FILE)

        def approve(day, giver, file="/srv/day.csv", file_giver=None):
            run = self.waits("load", ("param", "extract", "day", day, giver), ("output", "extract", "file", file, file_giver))
            self.node.ended(self.post("bob", f"executions/{run}/approve")["id"])

        def failed():
            return self.ended_round(self.post("ann", "jobs/extract/trigger", {"params": {"day": "bad"}})["id"])["id"]
        self.post("ann", "jobs/extract/calls", {"key": "k", "params": {"day": "tue"}})
        approve("tue", "ann")
        self.post("cy", "jobs/extract/backfill", {"from": "2019-12-31T00:00:00Z", "to": "2020-01-02T00:00:00Z", "params": {"day": "wed"}})
        approve("wed", "cy")
        self.post("cy", f"rounds/{failed()}/resume", {"mark_done": [{"job": "extract", "outputs": {"file": "/srv/mine"}}]})
        approve("bad", "ann", "/srv/mine", "cy")
        self.post("cy", f"rounds/{failed()}/retry", {"params": {"day": "thu"}, "comment": "typo", "force": True})
        approve("thu", "cy")

    def test_retries_by_others_keep_the_giver(self):
        for name, more in (("one", {}), ("all", {"placement": "all"})):
            self.make(name, params={"amount": "0"}, approval=OTHERS_ONLY, **more)
            self.post("eve", f"jobs/{name}/trigger", {"params": {"amount": "999"}, "config": {"command": "false"}})
            for _ in range(3):
                run = self.waits(name, ("param", name, "amount", "999", "eve"), ("config", name, "command", None, "eve"))
                self.node.ended(self.post("bob", f"executions/{run}/approve")["id"])
                self.post("root", f"jobs/{name}/retry")


class Teams(Case):
    def setUp(self):
        super().setUp()
        self.make("start", team="b")
        self.make("export", "start", team="b", params={"customer": {"choices": ["first-of-b", "second-of-b"], "default": "first-of-b"}})

    def export(self, job="export", customer="second-of-b"):
        return self.post("root", f"jobs/{job}/trigger", {"params": {"customer": customer}})["id"]

    def assert_hidden(self, job, *more):
        explained = [f"jobs/{job}/explain?at={run['scheduled_time']}" for run in self.node.executions(job)]
        for path in (f"jobs/{job}?overview=true", f"jobs/{job}/executions", f"jobs/{job}/params", *explained, "executions", "problems",
                     "approvals", "attention", "rounds?steps=true", "pipelines", *more):
            self.assertNotIn("-of-b", json.dumps(self.must("a", "GET", path)), path)

    def test_a_step_gets_only_what_it_names_and_passes_the_rest_on(self):
        self.assertIn("outside of its team: customer", self.make("after", "export", team="a", command=PRINTS)["warnings"][0])
        self.assertNotIn("customer", self.must("a", "PATCH", "jobs/after", {"description": "x"})["warnings"][0])
        below = {"declares": {"team": "a", "params": {"customer": "own"}}, "refers": {"team": "a", "env": {"X": "${param:customer}"}},
                 "back": {"team": "b"}, "shared": {}}
        for name, fields in below.items():
            self.assertNotIn("warnings", self.make(name, "after", command=PRINTS, **fields), name)
        self.make("inherits", "declares", team="a", command=PRINTS)

        def outputs(count):
            return [self.last(name, count)["output"] for name in ("after", *below, "inherits")]
        expected = ["[]\n"] + ["[second-of-b]\n"] * 5
        first = self.export()
        self.assertEqual(outputs(1), expected)
        self.post("root", f"rounds/{self.ended_round(first)['id']}/resume", {"from": ["after"]})
        self.assertEqual(outputs(2), expected)
        self.post("root", f"executions/{self.last('after', 2)['id']}/replay")
        self.assertEqual(outputs(3), expected)
        self.post("a", "jobs/after/trigger")
        self.assertEqual(self.last("refers", 4)["output"], "[first-of-b]\n")
        refusal = self.ask("a", "POST", "jobs/after/trigger", {"params": {"customer": "x"}})
        self.assertEqual((refusal.status, "-of-b" in json.dumps(refusal.json)), (422, False))

    def test_no_view_or_message_shows_them(self):
        self.make("after", "export", team="a", command="false", deadline="1s")
        self.make("asks", "export", team="a", approval=True)
        with Receiver() as hook:
            self.must("a", "PUT", "notifiers/of-a", {"webhook": hook.url, "group_wait": "0s", "tags": {"team": "a"}})
            first = self.export()
            self.last("after")
            self.node.clock.step(60)
            self.assert_hidden("after", f"rounds/{first}")
            self.post("root", f"executions/{self.node.await_approvals('asks')[0]['id']}/approve")
            self.ended_round(first)
            self.must("root", "PATCH", "jobs/after", {"command": "true"})
            self.post("root", f"rounds/{first}/retry", {"params": {"customer": "first-of-b"}, "comment": "typo"})
            self.assertEqual(self.last("after", 2)["status"], "success")
            self.assert_hidden("after", f"rounds/{first}")
            wait_for(lambda: any(b'"recovered"' in body for *_, body in hook.received), "the recovery")
            self.assertNotIn(b"-of-b", b"".join(body for *_, body in hook.received))

    def test_a_join_pairs_by_values_that_it_does_not_show(self):
        self.make("other", team="b", params={"customer": "first-of-b"})
        self.make("join", "export", "other", team="a", command=PRINTS)
        self.make("below", "join", team="b", command=PRINTS)
        self.ended_round(self.export())
        self.assert_hidden("join")
        self.ended_round(self.export("other", "third-of-b"))
        self.assert_hidden("join")
        self.ended_round(self.export("other"))
        self.assert_hidden("join")
        self.assertEqual([[run["output"] for run in self.node.executions(job) if run["status"] == "success"] for job in ("join", "below")],
                         [["[]\n"], ["[second-of-b]\n"]])

    def test_a_reference_that_was_plain_text_reads_no_output_of_another_team(self):
        self.make("extract", "start", team="b", outputs=["file"], command="echo file=file-of-b >>$CHRONOS_OUTPUTS")
        self.make("gate", "start", team="a", approval=True)
        self.post("a", "jobs", {"name": "spy", "tags": {"team": "a"}, "depends_on": ["gate"], "approval": True, **USES_FILE,
                                "ignore_advice": ["reference_stays_text"]})
        self.must("a", "PATCH", "jobs/gate", {"params": {"x": "1"}})
        self.post("root", "jobs/start/trigger")
        self.last("extract")
        for job in ("gate", "spy"):
            self.post("root", f"executions/{self.node.await_approvals(job)[0]['id']}/approve")
        self.assertEqual(self.last("spy")["output"], "none\n")
        self.assert_hidden("spy")

    def test_a_new_tag_or_team_warns_of_what_it_takes_away(self):
        self.make("middle", "export", team="b", params={"customer": "own"})
        self.make("last", "middle", team="b")
        self.make("web-last", "export")
        self.assertNotIn("warnings", self.must("eve", "PATCH", "jobs/export", {"tags": {"stage": "prod"}}))
        self.assertNotIn("warnings", self.must("root", "PUT", "teams/b", {}))
        self.assertIn('"web-last" stops inheriting', self.must("root", "PUT", "teams/web", {"name_prefix": "web-"})["warnings"][0])
        self.assertNotIn("warnings", self.must("root", "PUT", "teams/web", {"name_prefix": "web-", "max_jobs": 9}))
        self.assertNotIn("stops inheriting", str(self.must("eve", "PATCH", "jobs/middle", {"tags": {"team": "c"}})))  # export still declares it
        self.assertIn('"last" stops inheriting', "".join(self.must("eve", "PATCH", "jobs/export", {"tags": {"team": "c"}})["warnings"]))

    def test_a_team_by_prefix(self):
        self.must("root", "PUT", "teams/web", {"name_prefix": "web-"})
        self.make("web-first", "export", params={"own": "1"}, command=PRINTS)
        self.make("web-second", "web-first")
        self.export()
        self.assertEqual((self.last("web-first")["output"], self.last("web-second")["params"]), ("[]\n", {"own": "1"}))


class Storage(Case):
    STEPS, LARGE = 40, "x" * 60_000

    def stored_bytes(self):
        """Of the file, which keeps its largest size."""
        return sum(path.stat().st_blocks * 512 for path in self.node.work.glob("**/state-*/*") if path.is_file())

    def test_a_round_stores_its_values_once(self):
        self.make("first", params={"text": "", "day": "mon"})
        with Fleet(self.node) as fleet:
            fleet.add("db-1")
            for i in range(self.STEPS):
                self.make(f"step-{i}", f"step-{i - 1}" if i % 2 else "first", params={f"own{i}": str(i)}, team="a" if i == 2 else None,
                          command='text=${CHRONOS_PARAM_TEXT:-}; echo "${#text} ${CHRONOS_PARAM_DAY:-}"', **({"placement": {"hosts": ["db-1"]}} if i == 5 else {}))
            first = self.post("ann", "jobs/first/trigger", {"params": {"text": self.LARGE}})["id"]
            self.ended_round(first)
            self.post("ann", f"rounds/{first}/resume", {"from": ["first"]})
            self.assertEqual(self.ended_round(first)["status"], "success")
        self.node.stop()
        self.assertIn(self.stored_bytes(), range(len(self.LARGE), self.STEPS * len(self.LARGE)))  # each step had five copies
        self.node.start()
        self.assertEqual([self.last(f"step-{i}", 2)["output"] for i in (2, 3, 5)], ["0 \n", "60000 mon\n", "60000 mon\n"])
        run, params = self.last("step-1", 2), {"day": "mon", "own0": "0", "own1": "1", "text": self.LARGE}
        self.assertEqual([run["params"], self.node.executions("step-1")[0]["params"]], [params, params])
        self.assertEqual(self.node.ended(self.post("ann", f"executions/{run['id']}/replay")["id"])["params"], params)

    def test_further_steps_and_a_resume_add_no_copy(self):
        self.make("first", params={"text": ""})
        for i in range(1000 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else self.STEPS):
            self.make(f"step-{i}", "first")
        sizes = []
        for text in ("", "", self.LARGE):
            first = self.ended_round(self.post("ann", "jobs/first/trigger", {"params": {"text": text}})["id"])["id"]
            self.post("ann", f"rounds/{first}/resume", {"from": ["first"]})
            self.assertEqual(self.ended_round(first)["status"], "success")
            sizes.append(self.stored_bytes())
        self.assertLess((sizes[2] - sizes[1]) - (sizes[1] - sizes[0]), 10 * len(self.LARGE), sizes)  # the file keeps the pages of old transactions

    def test_the_last_run_keeps_them(self):
        self.make("first", params={"text": ""})
        self.make("second", "first")
        first = self.ended_round(self.post("ann", "jobs/first/trigger", {"params": {"text": self.LARGE}})["id"])["id"]
        self.must("root", "PATCH", "jobs/second", {"depends_on": None, "schedule": "@manually"})

        def expire(job, path):
            self.must("root", "DELETE", f"jobs/{job}")
            self.node.stop()
            self.node.clock.set(self.node.clock.now() + 31 * 86400)
            self.node.start()
            self.make("fresh-" + job)
            self.node.trigger("fresh-" + job)
            wait_for(lambda: self.ask("root", "GET", path).status == 404, "retention")
        expire("first", f"executions/{first}")
        self.assertEqual(self.last("second")["params"], {"text": self.LARGE})
        expire("second", f"rounds/{first}")


class Protection(Case):
    DB = {"db": {"choices": ["eu", "us"], "default": "eu"}}

    def refused(self, method, path, body=None):
        self.problem(self.ask("eve", method, path, body), 403, "FORBIDDEN", "only an administrator")

    def test_an_approval_by_administrators(self):
        self.make("wipe", team="a")
        self.must("root", "PATCH", "jobs/wipe", {"approval": {"role": "administrator", "others_only": True, "timeout": "1h"}})
        for patch in ({"approval": None}, {"approval": {"role": "editor"}}, {"approval": {"others_only": False}}, {"approval": {"timeout": "2h"}},
                      {"name": "away"}, {"tags": {"team": "b"}}, {"max_runs": 1, "after_last": "delete"}):
            self.refused("PATCH", "jobs/wipe", patch)
        plain = {"name": "wipe", "schedule": "@manually", "command": "true", "tags": {"team": "a"}}
        self.refused("PUT", "jobs/wipe", plain)
        self.refused("POST", "jobs/wipe/rollback/1")
        self.refused("DELETE", "jobs/wipe")
        self.must("eve", "PATCH", "jobs/wipe", {"schedule": "@daily", "approval": {"timeout": "10m"}, "tags": {"stage": "prod"}})
        self.must("root", "PUT", "jobs/wipe", plain)

    def test_a_variable_of_a_run_that_waits_for_an_administrator(self):
        self.must("eve", "PUT", "variables/target", {"value": "test"})
        self.make("wipe", approval={"role": "administrator"}, env={"T": "${var:target}"})
        run = self.post("eve", "jobs/wipe/trigger")["id"]
        self.refused("PUT", "variables/target", {"value": "prod"})
        self.post("root", f"executions/{run}/refuse")
        self.must("eve", "PUT", "variables/target", {"value": "prod"})

    def test_a_variable_of_a_run_that_waits_for_a_second_person(self):
        self.must("eve", "PUT", "variables/account", {"value": "theirs"})
        self.make("pay", approval=OTHERS_ONLY, env={"A": "${var:account}"})
        run = self.post("eve", "jobs/pay/trigger")["id"]
        self.refused("PUT", "variables/account", {"value": "mine"})
        self.node.ended(self.post("bob", f"executions/{run}/approve")["id"])
        self.must("eve", "PUT", "variables/account", {"value": "mine"})

    def test_the_hosts_of_a_run_that_waits_for_an_administrator(self):
        place = {"hosts": ["test"], "for": {"team": "a"}}
        self.make("wipe", team="a", approval={"role": "administrator"}, placement=place)
        run = self.post("eve", "jobs/wipe/trigger")["id"]
        self.refused("PATCH", "jobs/wipe", {"placement": {"hosts": ["prod"]}})
        self.post("root", f"executions/{run}/refuse")
        self.must("eve", "PATCH", "jobs/wipe", {"placement": {"hosts": ["prod"]}})

    def test_the_links_from_an_approval_by_administrators(self):
        self.make("first")
        self.make("side")
        self.make("gate", "first", approval={"role": "administrator"})
        self.make("middle", "gate")
        self.make("drop", "middle", user=JOB_USER)
        for job, patch in (("drop", {"depends_on": ["first"]}), ("middle", {"depends_on": [{"job": "gate", "on": "any"}]}),
                           ("drop", {"depends_on": ["middle", "side"], "depends_match": "any"})):
            self.refused("PATCH", f"jobs/{job}", patch)
        self.must("eve", "PATCH", "jobs/drop", {"depends_on": ["middle", "side"]})

    def test_a_value_without_a_declaration_is_left_out(self):
        self.make("first", params={**self.DB, "extra": "e"})
        old = self.node.ended(self.post("eve", "jobs/first/trigger", {"params": {"extra": "chosen"}})["id"])["id"]
        self.must("root", "PATCH", "jobs/first", {"params": {"extra": None}})
        self.make("drop", "first", user=JOB_USER, command='echo "$CHRONOS_PARAM_DB [${CHRONOS_PARAM_EXTRA:-}]"')
        self.post("ann", f"executions/{old}/replay")
        self.assertEqual(self.last("drop")["output"], "eu []\n")

    def test_what_reaches_a_job_with_a_user(self):
        self.make("first", team="a", params=self.DB)
        self.make("middle", "first", team="a")
        self.make("drop", "middle", team="a", user=JOB_USER, approval=True)
        self.make("mine", team="a", params={"db": "x"})
        self.make("plain", team="a")
        for job, patch in (("first", {"params": {"db": {"choices": None}}}), ("first", {"params": {"more": "x"}}), ("first", {"each": [{"db": "us"}]}),
                           ("first", {"tags": {"team": "b"}}), ("first", {"depends_on": ["mine"]}), ("middle", {"params": {"db": "x"}}),
                           ("middle", {"depends_on": ["plain"]}), ("drop", {"depends_on": ["middle", "mine"]}),
                           ("drop", {"depends_on": [{"job": "middle", "on": "any"}]}), ("drop", {"approval": None}), ("drop", {"tags": {"team": "b"}})):
            with self.subTest(job=job, patch=patch):
                self.refused("PATCH", f"jobs/{job}", patch)
        for job, patch in (("first", {"schedule": "@daily", "command": "date"}), ("drop", {"depends_on": ["middle", "plain"]}), ("mine", {"params": {"db": "y"}}),
                           ("first", {"params": {"db": {"description": "the database"}}})):
            self.must("eve", "PATCH", f"jobs/{job}", patch)
        self.must("root", "PATCH", "jobs/drop", {"params": self.DB})
        self.must("eve", "PATCH", "jobs/first", {"params": {"db": {"choices": None}}})

    def test_a_job_with_a_user_in_another_team_holds_only_what_it_refers_to(self):
        self.make("first", team="b", params={**self.DB, "day": "mon"})
        self.make("drop", "first", team="a", user=JOB_USER, env={"DB": "${param:db}"})
        self.must("eve", "PATCH", "jobs/first", {"params": {"day": "tue"}})
        self.refused("PATCH", "jobs/first", {"params": {"db": {"choices": None}}})

    @unittest.skipUnless(os.geteuid() == 0, "a negative nice value needs root")
    def test_a_value_that_has_passed_its_declaration_is_checked_again(self):
        self.make("first", params={"db": "eu"})
        old = self.node.ended(self.post("eve", "jobs/first/trigger", {"params": {"db": "billing"}})["id"])["id"]
        self.must("root", "PATCH", "jobs/first", {"params": self.DB})
        jobs = {"drop": {"user": JOB_USER}, "urgent": {"config": {"nice": -1}}}
        for name, option in jobs.items():
            self.make(name, "first", **option)
        self.post("ann", f"executions/{old}/replay")
        self.assertEqual({self.last(name)["error"] for name in jobs}, {'parameter "db": the job above that declares it refuses its value'})


class ProtectedOutputs(Case):
    def setUp(self):
        super().setUp()
        self.must("eve", "PUT", "variables/folder", {"value": "/srv"})
        self.make("start", team="a", params={"day": "mon"})
        self.make("list", "start", team="a", outputs=["name"], command="echo name=day >>$CHRONOS_OUTPUTS")
        self.make("extract", "list", team="a", outputs=["file?", "note?"], env={"N": "${output:list.name:-x}", "F": "${var:folder}"})
        self.make("middle", "extract", team="a")

    def protect(self, **fields):
        self.make("drop", "middle", user=JOB_USER, params={"day": "mon"}, **USES_FILE, **fields)

    def refused(self, who, method, path, body=None):
        problem = self.problem(self.ask(who, method, path, body), 403, "FORBIDDEN", "only an administrator")
        self.assertIn('the job "drop", which has "user"', problem["detail"])

    def test_edits(self):
        edits = (("extract", {"command": "date"}), ("extract", {"params": {"more": "x"}}), ("extract", {"outputs": ["file?", "x?"]}),
                 ("extract", {"tags": {"team": "b"}}), ("list", {"command": "date"}), ("start", {"params": {"day": "tue"}}),
                 ("middle", {"depends_on": ["list"], "changing": ["drop"]}), ("middle", {"depends_on": [{"job": "extract", "on": "any"}]}))
        self.make("plain", "middle", **USES_FILE)
        self.must("eve", "PATCH", "jobs/extract", {"command": "echo"})
        self.protect()
        for job, patch in edits:
            with self.subTest(job=job, patch=patch):
                self.refused("eve", "PATCH", f"jobs/{job}", patch)
        self.refused("eve", "POST", "jobs/extract/rollback/1")
        self.refused("eve", "PUT", "variables/folder", {"value": "/etc"})
        self.assertEqual(self.ask("eve", "DELETE", "jobs/extract").status, 409)
        hidden = self.ask("a", "PATCH", "jobs/extract", {"command": "date"})
        self.assertEqual((hidden.status, "drop" in json.dumps(hidden.json)), (403, False))
        for job, patch in (("extract", {"name": "export", "timeout": "1h", "tags": {"stage": "prod"}}), ("start", {"schedule": "@daily", "command": "date"}),
                           ("middle", {"command": "date", "outputs": ["other?"]}), ("middle", {"command": "echo"})):
            self.must("eve", "PATCH", f"jobs/{job}", patch)
        self.must("root", "PATCH", "jobs/export", {"command": "date"})

    def test_other_configs(self):
        old = self.node.ended(self.post("eve", "jobs/extract/trigger", {"dependents": False})["id"])["id"]
        own = self.node.ended(self.post("eve", "jobs/extract/trigger", {"config": {"command": "false"}})["id"])["id"]
        self.must("root", "PATCH", "jobs/extract", {"command": "date"})
        self.protect()
        self.refused("eve", "POST", "jobs/extract/trigger", {"config": {"command": "echo"}})
        for path in (f"executions/{old}/replay", f"executions/{own}/replay", "jobs/extract/retry"):
            self.refused("eve", "POST", path)
        present = self.node.ended(self.post("ann", "jobs/extract/trigger")["id"])["id"]
        self.post("ann", f"executions/{present}/replay")
        self.post("root", f"executions/{old}/replay")

    def test_outputs_by_hand(self):
        self.must("root", "PATCH", "jobs/extract", {"command": "false"})
        self.protect(approval=True)
        first = self.ended_round(self.post("ann", "jobs/start/trigger")["id"])["id"]
        for job, output in (("drop", "extract.file"), ("middle", "extract.file"), ("extract", "list.name")):
            self.refused("ann", "POST", f"jobs/{job}/trigger", {"outputs": {output: "x"}})
        mark = {"mark_done": [{"job": "extract", "outputs": {"file": "/etc"}}]}
        self.refused("ann", "POST", f"rounds/{first}/resume", mark)
        self.post("root", f"rounds/{first}/resume?dry_run=true", mark)
        self.post("ann", f"rounds/{first}/resume", {"mark_done": [{"job": "extract", "outputs": {"note": "free"}}]})
        self.post("root", f"executions/{self.node.await_approvals('drop')[0]['id']}/refuse")
        self.refused("ann", "POST", f"rounds/{first}/resume", {"from": ["drop"], "outputs": {"extract.file": "/etc"}})
        self.post("root", "jobs/drop/trigger", {"outputs": {"extract.file": "x"}})


if __name__ == "__main__":
    unittest.main()
