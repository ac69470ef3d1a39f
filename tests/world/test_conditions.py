# ctest: tier=ci
"""`on: always` and `on: not_failed`, and the outputs that such steps read. work_law/conditions.py has their part of the work law."""
import os
import unittest

from support.world import CtlCase, Fleet, Node, StageCase, listens

from support import simulation
from support.harness import TestCase, wait_for
from support.work_law import conditions

SEEDS = 12
WRITES = 'echo id=vm-7 >>"$CHRONOS_OUTPUTS"'
ON_HOST = {"placement": {"hosts": ["web-1"]}}


def on(condition, *jobs):
    return [{"job": job, "on": condition} for job in jobs]


class Pipelines:
    """Each command notes its name and $ID in the journal when it starts."""

    def save(self, name, parents=None, command="true", **fields):
        start = {"depends_on": parents} if parents else {"schedule": "@manually"}
        command = f"echo {name}${{ID:+:$ID}} >>{self.node.work}/journal; {command}"
        return self.node.post("/api/v1/jobs", {"name": name, "command": command, **start, **fields})

    def job_of(self, *words, **fields):
        """Returns the warnings."""
        answer = self.save(*words, **fields)
        self.assertEqual(answer.status, 201, answer)
        return answer.json.get("warnings", [])

    def post(self, path, body=None):
        answer = self.node.post("/api/v1" + path, body)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def started(self):
        """Since the last call."""
        journal = self.node.work / "journal"
        names = journal.read_text().split() if journal.exists() else []
        journal.write_text("")
        return names

    def end_of(self, round_id):
        def has_ended():
            found = self.node.get(f"/api/v1/rounds/{round_id}").json
            return found["status"] not in ("pending", "running") and found
        found = wait_for(has_ended, "the end of the round")
        return found["status"], {step["job_name"]: step["status"] for step in found["steps"]}

    def trigger(self, job, **body):
        return self.post(f"/jobs/{job}/trigger", body or None)["id"]

    def run_round(self, job):
        return self.end_of(self.trigger(job))

    def rental(self, train="false", back="true"):
        self.job_of("rent", None, WRITES, outputs=["id"])
        self.job_of("train", ["rent"], train)
        self.job_of("upload", ["train"])
        self.assertEqual(self.job_of("back", on("always", "upload"), back, env={"ID": "${output:rent.id}"}), [])


class Cleanups(Pipelines, CtlCase):
    def test_a_cleanup_follows_a_failure_and_a_resume_says_so(self):
        self.rental()
        round_id = self.trigger("rent")
        self.assertEqual(self.end_of(round_id), ("failed", {"rent": "success", "train": "failed", "upload": "skipped", "back": "success"}))
        self.assertEqual(self.started(), ["rent", "train", "back:vm-7"])
        self.assertIn("on: always", self.out("round", "get", "rent"))
        for way in (("round", "retry", "rent"), ("retry", "train"), ("job", "trigger", "train")):
            with self.subTest(way):
                self.assertIn(f"round retry {round_id} --from {'JOB' if 'trigger' in way else 'rent'}", self.ctl(*way)[1])
                self.assertEqual(self.end_of(round_id)[0], "failed")
                self.assertEqual(self.started(), ["train", "back:vm-7"])
        answer = self.post(f"/rounds/{round_id}/resume", {"from": ["rent"]})
        self.assertEqual(answer["warnings"], [])
        self.assertIn("back has already run", answer["plan"][-1])

    def test_a_later_cleanup_does_not_hide_one_that_had_other_outputs(self):
        def failing():
            return [one["job_name"] for one in self.node.get("/api/v1/problems").json["problems"] if one["job_id"]]

        broken = self.node.work / "broken"
        self.job_of("rent", None, f'echo "id=vm-$(wc -l <{self.node.work}/journal)" >>"$CHRONOS_OUTPUTS"', outputs=["id"])
        self.job_of("back", on("always", "rent"), f"test ! -e {broken}", env={"ID": "${output:rent.id:-}"})
        self.job_of("sweep", on("always", "rent"), f"test ! -e {broken}")
        broken.touch()
        self.run_round("rent")
        self.assertCountEqual(failing(), ["back", "sweep"])

        broken.unlink()
        self.node.clock.step(60)
        self.assertEqual(self.run_round("rent")[0], "success")
        self.assertEqual((failing(), {"back:vm-1", "back:vm-4"} - set(self.started())), (["back"], set()))
        self.ctl("retry", "back")
        self.node.clock.step(5)
        self.assertEqual((failing(), [name for name in self.started() if name != "sweep"]), ([], ["back:vm-1"]))

    def test_a_cleanup_waits_for_a_branch_above_a_skipped_join(self):
        self.job_of("top")
        self.job_of("fails", ["top"], "false")
        self.job_of("slow", ["top"], "sleep 60")
        self.job_of("later", ["slow"])
        self.job_of("aside", ["top"], "sleep 600")
        self.job_of("join", ["fails", "later"])
        self.job_of("back", on("always", "join"))
        run = self.post("/jobs/top/trigger")
        self.node.clock.step(30)
        self.assertCountEqual(self.started(), ["top", "fails", "slow", "aside"])
        self.assertIn("all steps above it", self.out("job", "explain", "back", "--at", run["scheduled_time"]))
        self.node.clock.step(40)
        self.assertEqual(self.started(), ["later", "back"])

    def test_only_a_second_cancel_stops_a_cleanup(self):
        self.rental(train="sleep 600", back="sleep 60")
        for cancels, result in ((1, "success"), (2, "cancelled")):
            round_id = self.trigger("rent")
            self.node.clock.step(5)
            self.assertIn("back has on: always", self.ctl("round", "cancel", "rent")[1])
            self.node.clock.step(5)
            self.assertEqual(self.started(), ["rent", "train", "back:vm-7"])
            if cancels == 2:
                self.assertNotIn("warnings", self.post(f"/rounds/{round_id}/cancel"))
            self.assertEqual(self.end_of(round_id), ("cancelled", {"rent": "success", "train": "cancelled", "upload": "skipped", "back": result}))

    def test_a_cleanup_needs_a_step_that_has_started(self):
        self.job_of("top", approval=True)
        self.job_of("middle", ["top"], approval=True)
        self.job_of("back", on("always", "middle"))
        round_id = self.trigger("top")
        self.post(f"/executions/{round_id}/refuse")
        self.assertEqual(self.end_of(round_id)[1]["back"], "not_planned")
        self.post(f"/executions/{self.trigger('top')}/approve")
        wait_for(lambda: self.node.executions("middle")[0]["reason"] == "approval", "the second approval")
        self.post(f"/executions/{self.node.executions('middle')[0]['id']}/refuse")
        self.assertEqual(self.end_of(round_id)[1]["back"], "success")
        self.assertEqual(self.started(), ["top", "back"])

    def test_a_cleanup_outlives_an_edit_that_cuts_off_its_parent(self):
        self.rental(train="sleep 60")
        self.job_of("other")
        round_id = self.trigger("rent")
        self.node.clock.step(5)
        self.ctl("job", "update", "upload", "--depends-on", "other", "--depends-on", "rent:failed")
        self.assertEqual(self.end_of(round_id)[1]["back"], "success")
        self.assertEqual(self.started(), ["rent", "train", "back:vm-7"])

    def test_a_cleanup_waits_for_a_pause_that_began_in_its_round(self):
        self.rental(train="sleep 60; false")
        round_id = self.trigger("rent")
        self.node.clock.step(5)
        pause = self.post("/pauses", {"jobs": ["train", "upload", "back"]})
        self.node.clock.step(120)
        self.assertEqual(self.started(), ["rent", "train"])
        self.node.delete(f"/api/v1/pauses/{pause['id']}")
        self.assertEqual((self.end_of(round_id)[0], self.started()), ("failed", ["back:vm-7"]))

    def test_a_cleanup_joins_rounds(self):
        self.job_of("a", None, f"{WRITES}; false", outputs=["id"])
        self.job_of("b", approval=True)
        self.job_of("back", on("always", "a", "b"), env={"ID": "${output:a.id}"}, placement="all")
        self.run_round("a")
        round_id = self.trigger("b")
        self.post(f"/executions/{round_id}/refuse")
        self.end_of(round_id)
        self.assertEqual(self.started(), ["a", "back:vm-7"])

    def test_not_failed_follows_an_empty_branch_and_no_holiday(self):
        self.job_of("top")
        self.job_of("orders", ["top"], f"test ! -e {self.node.work}/broken")
        self.job_of("refunds", ["top"], "exit 3", skip_exit_codes=[3])
        self.job_of("check", ["refunds"])
        self.ctl("job", "create", "--name", "load", "--command", "true", "--depends-on", "orders:not_failed", "--depends-on", "check:not_failed")
        self.assertEqual(self.run_round("top"), ("success", {"top": "success", "orders": "success", "refunds": "success", "check": "not_planned", "load": "success"}))
        (self.node.work / "broken").touch()
        self.assertEqual(self.run_round("top")[1]["load"], "skipped")
        self.node.put("/api/v1/calendars/holidays", {"days": ["2035-01-01"]})
        self.ctl("job", "update", "top", "--schedule", "* * * * *", "--exclude", "holidays")
        self.node.clock.step(70)
        self.assertEqual(len(self.node.executions("load")), 2)

    def test_saving_warns_of_what_will_not_work(self):
        self.job_of("a")
        self.job_of("b", outputs=["x", "y?"])
        self.assertEqual(self.job_of("after", on("any", "b"), env={"X": "${output:b.x}", "Y": "${output:b.y:-0}"}), [])
        self.assertRegex(self.ctl("job", "update", "b", "--depends-on", "a")[1], "after has on: any.*on: always")
        self.assertNotIn("on: any", self.ctl("job", "update", "b", "--description", "again")[1])
        self.assertRegex(self.job_of("second", on("any", "b"))[0], "if b is skipped.*on: always")
        self.assertIn("${output:b.y:-DEFAULT}", self.job_of("reader", ["b"], env={"Y": "${output:b.y}"})[0])
        self.assertIn("x is optional, and after fails", self.ctl("job", "update", "b", "--add-outputs", "x?")[1])
        self.assertEqual(self.job("b")["outputs"], ["x?", "y?"])
        self.assertIn("nearly a reference", self.save("nested", ["b"], env={"Y": "${output:b.y:-$HOME}"}).json["detail"])
        for i, default in enumerate(("${var:BUCKET}", "a-${param:other}", "${env:HOME}")):
            self.assertIn("params/p: a reference in a default stays plain text", self.save(f"default-{i}", params={"p": default}).json["detail"])
        self.assertEqual(self.save("either", on("always", "a", "b"), depends_match="any").status, 422)

    def test_a_value_that_is_not_expanded_is_refused(self):
        for i, text in enumerate(("{{.ScheduledTime}}", "run-{{ .ExecutionID }}", "$(date +%F)", "$CHRONOS_SCHEDULED_TIME")):
            self.assertIn("in day stays plain text", self.save(f"default-{i}", params={"day": text}).json["detail"])
            self.assertIn("in day stays plain text", self.save(f"set-{i}", params=["day"], each=[{"day": text}]).json["detail"])
        self.assertEqual(self.job_of("plain", params={"format": "{{.Names}}", "price": "$5"}), [])

    def test_saving_warns_of_an_output_of_a_branch_that_may_be_left_out(self):
        self.job_of("plan", None, WRITES, outputs=["id"])
        self.job_of("full", ["plan"], "exit 3", outputs=["id"], skip_exit_codes=[3])
        self.job_of("partial", ["plan"], WRITES, outputs=["id"], skip_exit_codes=[3])
        either = {"parents": ["full", "partial"], "depends_match": "any"}
        self.assertEqual(self.job_of("upload", **either, env={"ID": "${output:full.id:-}${output:partial.id:-}"}), [])
        self.assertEqual(self.run_round("plan")[0], "success")
        self.assertEqual(self.started()[-1], "upload:vm-7")

        both = {"A": "${output:full.id}", "B": "${output:plan.id}"}
        for i, links in enumerate((either, {"parents": on("not_failed", "full", "partial")}, {"parents": ["upload"]})):
            (warning,) = self.job_of(f"reader-{i}", **links, env=both)
            self.assertIn("${output:full.id:-}", warning)
        self.assertEqual(self.job_of("sure", ["upload", "full"], env=both), [])

    def test_a_file_has_the_options(self):
        path = self.node.work / "jobs.yaml"
        path.write_text("- {name: back, depends_on: [{job: rent, on: always}], command: 'true', env: {ID: '${output:rent.id:-none}'}}\n"
                        "- {name: rent, schedule: '@manually', command: 'true', outputs: [id?]}\n")
        self.ctl("job", "apply", "-f", str(path), "--dry-run")
        self.ctl("job", "apply", "-f", str(path))
        self.assertEqual(self.job("back")["config"]["env"], {"ID": "${output:rent.id:-none}"})
        path.write_text(self.out("job", "export"))
        self.ctl("job", "diff", "-f", str(path))
        self.assertEqual(self.run_round("rent")[0], "success")

    def test_only_a_handler_gets_the_outputs_of_a_failure(self):
        self.job_of("top", None, f"{WRITES}; false", outputs=["id"])
        self.job_of("load", ["top"], env={"ID": "${output:top.id}"})
        self.job_of("handler", on("failed", "top"), env={"ID": "${output:top.id}"})
        self.job_of("below", ["handler"], env={"ID": "${output:top.id}"})
        self.run_round("top")
        self.assertRegex(self.out("round", "get", "top"), "top +failed.*id=vm-7")
        self.assertEqual(self.started(), ["top", "handler:vm-7", "below:vm-7"])
        self.assertIn("--with-output top.id", self.node.post("/api/v1/jobs/load/trigger").json["errors"][0]["message"])


class OnHosts(Pipelines, TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2")

    def test_outputs_of_each_kind_of_end(self):
        once = f'[ $CHRONOS_ATTEMPT != 1 ] || {WRITES}; false'
        ends = {"fails": (f"{WRITES}; false", {}, "vm-7"),
                "times-out": (f"{WRITES}; sleep 600", {"timeout": "2s"}, "vm-7"),
                "cancelled": (f"{WRITES}; sleep 600", {}, "vm-7"),
                "retried": (once, {"retry_policy": {"max_attempts": 2, "initial_interval": "1s"}}, "vm-7"),
                "cancelled-in-backoff": (once, {"retry_policy": {"max_attempts": 2, "initial_interval": "1h", "max_interval": "1h"}}, "vm-7"),
                "lacks-another": (WRITES, {"outputs": ["another", "id"]}, "vm-7"),
                "malformed": (f'{WRITES}; echo rest/of/it >>"$CHRONOS_OUTPUTS"; false', {}, "a b"),
                "empty": ('echo id= >>"$CHRONOS_OUTPUTS"', {}, "a b"),
                "optional": ("true", {"outputs": ["id?"]}, "a b")}
        for place, placement in (("node", {}), ("host", ON_HOST)):
            for end, (command, fields, expected) in ends.items():
                with self.subTest(end, on=place):
                    name = f"{end}-{place}"
                    self.job_of(name, None, command, **{"outputs": ["id"], **fields, **placement})
                    env = {"ID": f"${{output:{name}.id:-a b}}", "OTHER": f"${{output:{name}.id:-c}}"}
                    self.job_of(f"{name}-back", on("always", name), f'echo "$ID,$OTHER" >{self.node.work}/got', env=env, **placement)
                    round_id = self.trigger(name)
                    if end.startswith("cancelled"):
                        self.node.clock.step(1)
                        self.post(f"/rounds/{round_id}/cancel")
                    status, steps = self.end_of(round_id)
                    self.assertEqual((status == "success", steps[f"{name}-back"]), (end in ("empty", "optional"), "success"))
                    self.assertEqual((self.node.work / "got").read_text(), "a b,c\n" if expected == "a b" else "vm-7,vm-7\n")

    def test_a_cleanup_follows_the_cancel_of_an_autonomous_job(self):
        self.job_of("top", None, "sleep 600", autonomous=True, schedule="@yearly", **ON_HOST)
        self.job_of("middle", ["top"])
        self.job_of("back", on("always", "middle"))
        round_id = self.trigger("top")
        self.node.clock.step(5)
        self.post(f"/rounds/{round_id}/cancel")
        self.assertEqual(self.end_of(round_id), ("cancelled", {"top": "cancelled", "middle": "skipped", "back": "success"}))

    def test_a_cleanup_follows_the_retry_of_a_host_that_missed_a_step(self):
        self.job_of("stop", None, "sleep 5", placement={"hosts": ["web-*"], "all": True}, rollout={"wait_for_absent": "2s"})
        self.job_of("dump", ["stop"])
        self.job_of("start", on("always", "dump"))
        self.fleet.agents["web-2"].stop()
        self.fleet.await_status("web-2", "lost")
        round_id = self.trigger("stop")
        self.end_of(round_id)
        self.assertEqual(self.started(), ["stop", "dump", "start"])
        self.fleet.agents["web-2"].start()
        self.post(f"/rounds/{round_id}/retry")
        self.assertEqual(self.end_of(round_id)[0], "success")
        self.assertEqual(self.started(), ["stop", "start"])


class Restore(StageCase):
    def test_a_cleanup_does_not_run_after_a_restore(self):
        self.job("top")
        self.job("middle", "top")
        self.job("back", depends_on=on("always", "middle"))
        self.commands.hold("top")
        self.trigger("top")
        self.stage.restore(self.stage.snapshot())
        wait_for(lambda: self.ends("back") == [("skipped", "restored")], "the end of the round")
        self.assertEqual(self.started(), ["top"])


class Law(unittest.TestCase):
    def test_each_step_runs_as_its_conditions_ask(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", SEEDS))):
            simulation.SEED = seed
            with conditions.Round(seed) as story:
                try:
                    conditions.play(story)
                except AssertionError as error:
                    self.fail(f"CHRONOS_TEST_SEED={seed}: {error}\n\n{story.describe()}")


if __name__ == "__main__":
    unittest.main()
