# ctest: tier=ci once
"""Rounds as people see them: the API, its events, scopes, explain and chronosctl round."""
import json
import re
import unittest

from support.ctl import NOT_FOUND, REFUSED, RUN_FAILED, USAGE, CtlCase
from support.harness import ENDED, wait_for
from support.cases.events import Listener
from support.cases.owners import ROOT_TOKEN, guarded

HOSTILE = "it's \"q\" $(id) `id` ${file:/etc/passwd} ${param:p} {{.JobName}} <b>&amp; \\ \x1b[31m\nnext"


class Pipelines(CtlCase):
    """Each test has jobs of its own. A command waits while the file NAME.hold exists, and fails while NAME.fail does."""

    @classmethod
    def setUpClass(cls):
        cls.node = guarded().start()
        cls.server = f"127.0.0.1:{cls.node.port}"

    def setUp(self):
        self.jobs, self.folder = [], self.node.work / self._testMethodName
        self.folder.mkdir()

    def tearDown(self):
        for job in reversed(self.jobs):
            self.node.delete(f"/api/v1/jobs/{job}?cancel=true")

    def ctl(self, *words, **more):
        return super().ctl(*words, environment={"CHRONOS_TOKEN": ROOT_TOKEN}, **more)

    def add(self, name, *parents, then="true", **fields):
        when = {"depends_on": list(parents)} if parents else {"schedule": fields.pop("schedule", "@manually")}
        command = f"cd {self.folder}; while [ -e {name}.hold ]; do sleep 0.02; done; [ ! -e {name}.fail ] && {then}"
        self.jobs.append(self.node.create(name=name, command=command, **when, **fields)["id"])

    def diamond(self, **fields):
        for name, *parents in (("top",), ("left", "top"), ("right", "top"), ("last", "left", "right")):
            self.add(name, *parents, **fields)

    def set(self, *names):
        for path in self.folder.iterdir():
            if path.name not in names:
                path.unlink()
        for name in names:
            (self.folder / name).touch()

    def api(self, method, path, body=None, status=200, **more):
        answer = self.node.request(method, "/api/v1" + path, body, **more)
        self.assertEqual(answer.status, status, answer)
        return answer.json

    def round(self, identifier, **more):
        return self.api("GET", f"/rounds/{identifier}", **more)

    def ended(self, identifier):
        return wait_for(lambda: (one := self.round(identifier))["status"] in ENDED and one, "the round to end")

    def run_round(self, job="top", **body):
        return self.ended(self.node.trigger(job, **body)["id"])

    def states(self, one):
        return {step["job_name"]: step["status"] for step in one["steps"]}

    def await_states(self, identifier, **states):
        return wait_for(lambda: states.items() <= self.states(one := self.round(identifier)).items() and one, states)

    def listed(self, query="", **more):
        return [one["id"] for one in self.api("GET", f"/rounds?{query}", **more)["rounds"]]

    def token(self, name, role, **scope):
        return {"headers": {"Authorization": "Bearer " + self.api("POST", "/tokens", {"name": name, "role": role, **scope}, 201)["token"]}}

    # --- reading ---

    def test_a_round_from_its_first_run_to_its_end(self):
        self.diamond()
        self.add("alarm", {"job": "last", "on": "failed"})
        self.add("other")
        self.add("collects", "last", "other")
        self.set("top.hold", "right.hold")
        with Listener(self.node, "?topic=round&job=top", token=ROOT_TOKEN) as listener:
            first = self.node.trigger("top")["id"]
            early = self.await_states(first, top="running")
            self.assertEqual([(step["job_name"], step["status"], step["parents"]) for step in early["steps"]],
                             [("top", "running", []), ("left", "waiting", [0]), ("right", "waiting", [0]), ("last", "waiting", [1, 2]), ("alarm", "waiting", [3])])
            self.assertEqual((early["status"], early["triggered_by"], early["counts"]), ("running", "root", {"running": 1, "waiting": 4}))
            self.assertEqual((self.listed("status=running"), self.listed("job=top")), ([first], [first]))
            self.set("right.hold")
            right = self.await_states(first, left="success", right="running", last="waiting")["steps"][2]
            self.assertEqual(self.round(right["execution_id"])["id"], first)
            self.set()
            heard = listener.until(lambda event: event["status"] == "success")
        self.assertEqual({(event["topic"], event["id"]) for _, event in heard}, {("round", first)})
        done = self.round(first)
        self.assertEqual((done["status"], done["counts"], done["resumes"], done["lost_parts"]), ("success", {"success": 4, "not_planned": 1}, 0, False))
        self.assertEqual([step["job_name"] for step in done["steps"] if step.get("is_critical")], ["top", "right", "last"])
        self.assertEqual(done["steps"][4]["conditions"], {"3": "failed"})
        self.assertGreaterEqual(done["duration_ms"], done["steps"][2]["duration_ms"])
        collected = self.run_round("other")
        self.assertEqual((self.states(collected), collected["steps"][1]["other_parents"]), ({"other": "success", "collects": "success"}, 1))
        pipeline = self.api("GET", "/jobs/left/pipeline")["steps"]
        self.assertEqual({step["job_name"]: [pipeline[i]["job_name"] for i in step["parents"]] for step in pipeline},
                         {"top": [], "left": ["top"], "right": ["top"], "last": ["left", "right"], "alarm": ["last"], "other": [], "collects": ["last", "other"]})

    def test_lists(self):
        self.diamond()
        self.add("alone")
        good = self.run_round()["id"]
        self.set("left.fail")
        bad, single = self.run_round()["id"], self.run_round("alone")["id"]
        self.assertEqual((self.listed("limit=2"), self.listed("job=last"), self.listed("job=alone")), ([bad, good], [bad, good], [single]))
        self.assertEqual((self.listed("job=right&status=failed"), self.listed("job=top&status=success")), ([bad], [good]))
        for query in ("", "job=last&"):
            page = self.api("GET", f"/rounds?{query}limit=1&steps=true")
            self.assertEqual(self.states(page["rounds"][0]), {"top": "success", "left": "failed", "right": "success", "last": "skipped"})
            self.assertEqual(page["rounds"][0]["counts"], self.round(bad)["counts"])
            self.assertEqual(self.listed(f"{query}limit=1&cursor={page['next_cursor']}"), [good])
        self.set()
        self.api("POST", f"/rounds/{bad}/resume", None, 202)
        self.ended(bad)
        self.assertEqual(self.listed("job=left"), [bad, good])
        self.assertRegex(self.out("round", "list", "-j", "last"), rf"(?m)^{bad} +top .* success .* 4 success")
        self.api("GET", "/rounds?status=green", status=400)
        self.api("GET", "/rounds?job=nobody", status=404)
        self.api("GET", "/rounds/exec_" + "0" * 26, status=404)

    def test_a_list_has_1000_steps_of_a_round(self):
        self.node.create(name="wide", schedule="@manually", command="true")  # these jobs stay; deleting them would take long
        below = [{"name": f"s-{i}", "command": "true", "depends_on": [{"job": "wide", "on": "failed"}]} for i in range(1000)]
        self.out("job", "import", "-f", self.file("wide.json", json.dumps({"jobs": below})))
        self.assertRegex(self.out("job", "trigger", "wide", "--wait-dependents"), r"997 more \(997 not_planned\): s-\[2-998\]")
        listed, = self.api("GET", "/rounds?job=wide&steps=true")["rounds"]
        self.assertEqual((len(listed["steps"]), listed["is_truncated"], listed["counts"]), (1000, True, {"success": 1, "not_planned": 1000}))

    def test_renamed_added_and_deleted_jobs(self):
        self.diamond()
        first = self.run_round()["id"]
        self.api("PATCH", "/jobs/left", {"name": "port"})
        self.add("later", "top")
        self.node.delete("/api/v1/jobs/last")
        self.assertEqual(self.states(self.round(first)), dict.fromkeys(("top", "port", "right", "last"), "success"))

    def test_a_scope_hides_steps(self):
        self.add("top", tags={"team": "a"}, params={"who": {"default": "private"}}, outputs=["o"], then='echo o=private >>"$CHRONOS_OUTPUTS"')
        self.add("below", "top", tags={"team": "b"})
        self.set("below.fail")
        first = self.run_round()["id"]
        a, b, c = (self.token(team, "operator", tags={"team": team}) for team in "abc")
        self.assertEqual((self.states(self.round(first, **a)), self.states(self.round(first, **b))),
                         ({"top": "success", None: "failed"}, {None: "success", "below": "failed"}))
        for path in (f"/rounds/{first}", "/rounds?job=below&steps=true", "/jobs/below/pipeline"):
            self.assertNotRegex(json.dumps(self.api("GET", path, **b)), f'private|"top"|{self.jobs[0]}')
        self.assertEqual((self.listed(**a), self.listed(**b), self.listed(**c)), ([first], [first], []))
        for path in (f"/rounds/{first}", "/rounds?job=top", "/jobs/top/pipeline"):
            self.api("GET", path, status=404, **c)
        self.api("POST", f"/rounds/{first}/resume", None, 404, **c)
        viewer = self.token("reader", "viewer")
        for caller in (a, viewer):
            self.api("POST", f"/rounds/{first}/resume", None, 403, **caller)
        for caller in (a, b, viewer):
            self.api("POST", f"/rounds/{first}/cancel", None, 403, **caller)
        self.assertNotRegex(json.dumps(self.api("POST", f"/rounds/{first}/resume", None, 202, **b)), f'private|"top"|{self.jobs[0]}')

    # --- cancel and resume ---

    def test_cancel_starts_nothing_further(self):
        self.diamond()
        self.add("always", {"job": "left", "on": "any"})
        for held in ("top", "left"):
            self.set(f"{held}.hold")
            first = self.node.trigger("top")["id"]
            self.await_states(first, **{held: "running"})
            self.assertRegex(self.out("round", "cancel", "top"), f"^round {first} (is being )?cancelled\n")
            states = self.states(done := self.ended(first))
            self.assertEqual((done["status"], states[held]), ("cancelled", "cancelled"))
            self.assertNotIn("success", (states["always"], states["last"]))
            self.assertEqual(self.api("GET", "/audit?action=round.cancel&limit=1")["entries"][0]["target"]["id"], first)
            self.assertIn("ended", self.err("round", "cancel", first, code=REFUSED))
            self.set()
            self.assertIn("5 success", self.out("round", "retry", first, "--wait"))

    def test_resume_keeps_values_and_is_audited(self):
        self.add("top", params={"p": {"default": "default"}}, outputs=["o"], then='printf "o<<END\\n%s\\nEND\\n" "$CHRONOS_PARAM_P" >>"$CHRONOS_OUTPUTS"')
        self.add("a.b", "top", outputs=["n"], then='echo n=1 >>"$CHRONOS_OUTPUTS"')
        self.add("last", "a.b", env={"O": "${output:top.o}", "N": "${output:a.b.n}"}, then='printf %s "$O|$N|$CHRONOS_PARAM_P"')
        self.set("a.b.fail")
        picture = self.out("job", "trigger", "top", "-p", f"p={HOSTILE}", "--wait", "--wait-dependents", code=RUN_FAILED)
        first = re.search(r"chronosctl retry (\S+)", picture)[1]
        described = self.out("run", "get", first)
        self.assertNotIn("\x1b", picture + described)
        self.assertRegex(described, r"(?m)^  Params +p=it's \"q\" .*\\nnext\n(.*\n)*  Outputs +o=it's")
        self.assertEqual((self.round(first)["params"], self.round(first)["steps"][0]["outputs"]), ({"p": HOSTILE}, {"o": HOSTILE}))

        def printed():
            self.assertEqual(self.ended(first)["status"], "success")
            return self.node.executions("last")[0]["output"]
        self.out("round", "retry", "last", "--mark-done", "a.b", "--with-output", "a.b.n=x=y", "--comment", "by hand")
        self.assertEqual(printed(), f"{HOSTILE}|x=y|{HOSTILE}")
        self.assertRegex(self.out("round", "get", "top"), r"a\.b +success .*marked as done; n=x=y")
        entry = self.api("GET", "/audit?action=round.resume&limit=1")["entries"][0]
        self.assertEqual((entry["principal"], entry["target"]["id"]), ("root", first))
        self.assertRegex(json.dumps(entry), r"mark_done.*a\.b.*by hand|by hand.*mark_done.*a\.b")
        self.set()
        once = {"headers": {"Idempotency-Key": "resume"}}
        for _ in range(2):
            self.api("POST", f"/rounds/{first}/resume", {"from": ["a.b"]}, 202, **once)
            self.assertEqual(printed(), f"{HOSTILE}|1|{HOSTILE}")
        self.assertEqual((self.round(first)["resumes"], len(self.node.executions("top"))), (2, 1))

    def test_preview_and_refusals(self):
        self.diamond()
        self.add("alone")
        self.set("left.hold", "left.fail")
        first = self.node.trigger("top")["id"]
        self.await_states(first, left="running", right="success")
        self.api("POST", f"/rounds/{first}/resume", {"from": ["top"]}, 409)
        self.set("left.fail")
        self.ended(first)
        self.api("PATCH", "/jobs/left", {"timeout": "7m"})
        self.api("PATCH", "/jobs/right", {"name": "starboard"})
        self.assertEqual([(step["action"], step["changed"]) for step in self.api("POST", f"/rounds/{first}/resume?dry_run=true")["steps"]],
                         [("keep", False), ("run", True), ("keep", False), ("follow", False)])
        for body in ({"from": "left"}, {"from": [1]}, {"from": ["nobody"]}, {"from": ["alone"]}, {"form": []}, {"mark_done": ["left"]}, {"comment": "x" * 2000},
                     {"mark_done": [{"job": "left", "outputs": {"undeclared": 1}}]}, {"from": ["left"], "mark_done": [{"job": "left"}]}, {"from": ["left"] * 1001},
                     {"mark_done": [{"job": "left"}] * 33}):
            with self.subTest(body=str(body)[:80]):
                self.api("POST", f"/rounds/{first}/resume", body, 422)
        self.assertEqual(self.round(first)["resumes"], 0)
        self.assertIn("JOB.NAME=VALUE", self.err("round", "retry", first, "--with-output", "x=1", code=USAGE))
        self.assertRegex(self.err("round", "retry", first, "--from", "last", code=REFUSED), "its parent left failed.*--mark-done")
        self.assertIn("has no round", self.err("round", "get", "alone", code=NOT_FOUND))
        self.set()
        self.assertIn("no step", self.err("round", "retry", self.run_round()["id"], code=REFUSED))

    def test_a_single_run_is_a_round(self):
        self.add("alone", outputs=["o"], then='echo o=1 >>"$CHRONOS_OUTPUTS"')
        self.set("alone.hold")
        first = self.node.trigger("alone")["id"]
        self.await_states(first, alone="running")
        self.api("POST", f"/rounds/{first}/cancel")
        self.assertEqual(self.ended(first)["counts"], {"cancelled": 1})
        self.set()
        self.assertIn("1 step: 1 success", self.out("round", "retry", "alone", "--wait"))
        self.assertEqual(self.listed("job=alone"), [first])
        self.assertEqual(self.run_round("alone")["steps"][0]["outputs"], {"o": "1"})

    def test_resume_of_steps_on_all_nodes(self):
        self.add("top", placement="all", params={"p": {"default": "eu"}})
        self.add("middle", "top", placement="all", then="exit 3", skip_exit_codes=[3])
        self.add("last", "middle")
        self.set("top.fail")
        first = self.api("POST", "/jobs/top/trigger", {"params": {"p": "us"}}, 202)["id"]
        self.assertEqual(self.ended(first)["status"], "failed")
        self.set()
        self.api("POST", f"/rounds/{first}/resume", {}, 202)
        steps = self.ended(first)["steps"]
        self.assertEqual([step["status"] for step in steps], ["success", "success", "not_planned"])
        middle = self.api("GET", f"/executions/{steps[1]['execution_id']}")
        self.assertEqual((middle["reason"], middle["params"]), ("skips_rest", {"p": "us"}))

    def test_a_refused_step_asks_again(self):
        self.add("top")
        self.add("gate", "top", approval=True)
        self.add("last", "gate")
        first = self.node.trigger("top")["id"]
        for verb, status in (("refuse", "cancelled"), ("approve", "success")):
            gate = wait_for(lambda: (one := self.round(first))["reason"] == "approval" and one, "the question")["steps"][1]
            self.assertEqual((gate["status"], gate["reason"], gate["needs_approval"]), ("pending", "approval", True))
            self.assertEqual(self.api("GET", "/rounds?job=gate")["rounds"][0]["reason"], "approval")
            self.out("run", verb, gate["execution_id"])
            self.assertEqual(self.ended(first)["status"], status)
            self.api("POST", f"/rounds/{first}/resume", None, 202 if verb == "refuse" else 409)

    def test_approved_rounds_wait_for_each_other(self):
        self.add("top", params={"p": {"default": "eu"}})
        self.add("side", "top", concurrency="allow")
        self.add("gate", "top", approval=True)
        self.add("last", "side", "gate")
        self.set("last.hold")
        rounds = []
        for body in ({}, {"config": {"command": "true"}}):
            rounds.append(self.node.trigger("top", **body)["id"])
            self.await_states(rounds[-1], side="success", gate="pending")
        self.node.trigger("gate", config={"command": "true"}, params={"p": "us"}, dependents=False)
        self.assertRegex(self.out("run", "approvals"), r"p=eu\n.*p=eu\n.*p=us \(given by root\), --config command=true \(given by root\)\n")
        for one, status in zip(rounds, ("running", "pending")):
            self.out("run", "approve", self.round(one)["steps"][2]["execution_id"])
            wait_for(lambda: (last := self.round(one)["steps"][3]).get("execution_id") and last["status"] == status, status)
        self.set()
        self.assertEqual([self.ended(one)["status"] for one in rounds], ["success"] * 2)

    def test_other_parameters_wait_and_the_defaults_overlap_only_in_the_first_job(self):
        self.add("top", params={"p": {"default": "eu"}})
        self.add("last", "top")
        for held in ("top", "last"):
            self.set(f"{held}.hold")
            first = self.node.trigger("top")["id"]
            self.await_states(first, **{held: "running"})
            same = self.node.trigger("top", params={"p": "eu"})["id"]
            if held == "top":
                self.assertEqual(self.ended(same)["status"], "skipped")
                self.assertIn(f"chronosctl retry {same}", self.out("round", "get", same))
            else:
                wait_for(lambda: any(step["reason"] == "waiting" for step in self.round(same)["steps"]), "the step to wait")
            other = self.node.trigger("top", params={"p": "us"})["id"]
            wait_for(lambda: any(step["reason"] == "waiting" for step in self.round(other)["steps"]), "it to wait")
            self.set()
            self.assertEqual([self.ended(one)["status"] for one in (first, other, same)], ["success", "success", "skipped" if held == "top" else "success"])

    def test_a_repaired_run_is_not_replayed_by_accident(self):
        self.add("top")
        self.add("last", "top")
        for repair, words in (((), "repaired at 2"), (("--mark-done", "last"), "marked as done at 2"), (None, "repaired at 2")):
            self.set("last.fail")
            done = self.run_round()
            failed = done["steps"][1]["execution_id"]
            self.set()
            if repair is None:
                self.assertNotIn("warnings", self.api("POST", f"/executions/{failed}/replay", None, 202))
                self.ended(done["id"])
                self.assertIn(words, self.api("POST", f"/executions/{failed}/replay", None, 202)["warnings"][0])
                continue
            self.out("round", "retry", done["id"], *repair, "--wait")
            self.assertRegex(self.err("run", "replay", failed, code=REFUSED), words + ".*--force")
            self.out("run", "replay", failed, "--force", "--wait")

    def test_a_backfill_minds_parameters_and_names_failed_rounds(self):
        self.add("top", schedule="0 0 1 1 *", params={"p": {"default": "eu"}})
        self.add("last", "top")
        span = {"from": "2020-01-01T00:00:00Z", "to": "2021-06-01T00:00:00Z"}

        def preview(**more):
            answer = self.api("POST", "/jobs/top/backfill?dry_run=true", {**span, **more})
            return answer["total"], answer.get("failed_rounds", [])
        self.set("last.fail")
        self.api("POST", "/jobs/top/backfill", {**span, "params": {"p": "us"}}, 202)
        failed = wait_for(lambda: len(ids := self.listed("job=top&status=failed")) == 2 and ids[::-1], "two failed rounds")
        self.assertEqual([preview(), preview(params={"p": "eu"}), preview(params={"p": "us"})], [(2, []), (2, []), (0, failed)])
        self.assertIn("round retry " + " ".join(failed), self.ctl("job", "backfill", "top", "--since", span["from"], "--until", span["to"], "-p", "p=us")[1])
        self.set()
        self.assertEqual(self.out("round", "retry", *failed, "--wait").count("2 steps: 2 success"), 2)
        self.assertEqual(preview(params={"p": "us"}), (0, []))

    def test_steps_of_deleted_jobs(self):
        self.add("top")
        self.add("middle", "top")
        self.add("last", "middle")
        self.set("middle.fail")
        first, second = self.run_round()["id"], self.run_round(config={"command": "true"})["id"]
        self.node.delete("/api/v1/jobs/last")
        self.set()
        self.assertRegex(self.out("round", "retry", first, "--wait"), "last +not_planned +the job is deleted")
        self.node.delete("/api/v1/jobs/middle")
        self.assertNotIn("chronosctl retry", self.out("round", "get", second))
        self.assertIn("middle was deleted", self.err("round", "retry", second, code=REFUSED))

    def test_a_resume_gives_an_output_that_the_round_lacks(self):
        self.add("top", outputs=["old"], then='printf "old=1\nnew=2" >>"$CHRONOS_OUTPUTS"')
        self.add("last", "top", then='printf %s "$O"')
        self.set("last.fail")
        first = self.run_round()["id"]
        self.set()
        self.api("PATCH", "/jobs/top", {"outputs": ["old", "new"]})
        self.api("PATCH", "/jobs/last", {"config": {"env": {"O": "${output:top.old} ${output:top.new}"}}})
        self.run_round()
        self.assertRegex(self.out("round", "retry", first, "--dry-run"), "last +runs now .*succeeded for a later time; would fail without --with-output top.new=VALUE\n")
        self.assertNotIn("would fail", self.out("round", "retry", first, "--dry-run", "--with-output", "top.new=x"))
        for body in ({"outputs": {"top.old": "x"}}, {"outputs": {"top.other": "x"}}, {"outputs": {"new": "x"}}, {"outputs": []}, {"outputs": {"top.new": "x"}, "from": ["top"]}):
            self.api("POST", f"/rounds/{first}/resume", body, 422)
        self.out("round", "retry", first, "--with-output", "top.new=x", "--wait")
        self.assertEqual(self.node.executions("last")[0]["output"], "1 x")

    def test_a_step_that_a_resume_leaves_out_names_its_earlier_run(self):
        self.add("top", then="{ [ ! -e nothing ] || exit 3; }", skip_exit_codes=[3])
        self.add("last", "top")
        done = self.run_round()
        self.set("nothing")
        for _ in range(2):
            self.assertIn(f"ran before the resume: {done['steps'][1]['execution_id']}", self.out("round", "retry", done["id"], "--from", "top", "--wait"))

    # --- other views ---

    def test_merged_events_name_a_round_and_its_first_run(self):
        self.diamond()
        with Listener(self.node, "?topic=run,round&every=1s&job=top", token=ROOT_TOKEN) as listener:
            first = self.run_round()["id"]
            heard = {}
            listener.until(lambda event: heard.update({event["topic"]: event["ids"]}) or len(heard) == 2)
        self.assertEqual(heard, {"run": [first], "round": [first]})

    def test_explain_names_a_step_that_skips_the_rest(self):
        self.add("top", then="exit 3", skip_exit_codes=[3])
        self.add("below", "top")
        self.add("last", "below")
        done = self.run_round()
        self.assertEqual((done["status"], self.states(done)), ("success", {"top": "success", "below": "not_planned", "last": "not_planned"}))
        for job in ("below", "last"):
            answer, = self.api("GET", f"/jobs/{job}/explain?at={done['scheduled_time']}")["answers"]
            self.assertEqual((answer["result"], answer["reason"]), ("not_a_slot", "parent"))
            self.assertIn("skip_exit_codes", answer["detail"])

    def test_explain_names_a_mark(self):
        self.diamond()
        self.set("left.fail")
        done = self.run_round()
        self.api("POST", f"/rounds/{done['id']}/resume", {"mark_done": [{"job": "left"}]}, 202)
        self.ended(done["id"])
        self.assertIn("marked", self.api("GET", f"/jobs/left/explain?at={done['scheduled_time']}")["answers"][0]["detail"])

    def test_a_terminal_shows_the_round_live(self):
        self.add("top", then="sleep 0.5")
        self.add("below", "top")
        screen = self.on_a_terminal("job", "trigger", "top", "--wait", "--wait-dependents", environment={"CHRONOS_TOKEN": ROOT_TOKEN}).decode()
        self.assertIn("2 steps: 2 success", screen.rpartition("\x1b[?1049l")[2])
        self.assertEqual(screen.count("\x1b[?1049h"), screen.count("\x1b[?1049l"))


if __name__ == "__main__":
    unittest.main()
