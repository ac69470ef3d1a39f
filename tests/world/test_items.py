# ctest: tier=ci
"""`each` on a step, and `gather`: each item's work happens once, and no gathering step takes a part of its list for the whole."""
import json
import re
import subprocess
import unittest
from pathlib import Path

from support.world import Fleet, Node, listens

from support.harness import BUILD, Receiver, wait_for
from support.world_cases.items import ALL, COUNTS, LISTS, WORK, ItemsCase, on


class LeftOut(ItemsCase):
    """A decision about one item is none about the step that gathers."""

    def follow_advice(self):
        [problem] = self.problems()
        self.did()
        subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"http://{self.node.address()}", *problem["command"].split()[1:]], check=True, capture_output=True)
        self.node.clock.step(70)

    def test_after_a_dismissal_it_runs_without_the_item(self):
        self.pipeline()
        self.step("mail", depends_on=["report"], every_run_counts=True)
        self.play("bad-extract-b")
        self.dismiss(self.problems()[0])
        self.assertEqual((self.subjects(), self.alerts()[-1]), ([("report", "")], ("missed", "report")))
        self.assertIn("dismissed", self.api("POST", "/jobs/report/retry", {}, 409)["detail"])
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["mail", "report"], []))
        self.assertEqual(self.gathered(), [("a", "success", "na"), ("b", "failed", None), ("c", "success", "nc")])

    def test_it_does_not_run_without_an_item_that_still_has_a_problem(self):
        self.pipeline()
        self.play("bad-extract-b", "bad-load-c")
        self.dismiss(self.problems()[0])
        self.assertEqual(len(self.problems()), 1)
        self.resume(status=409, **{"from": ["report"]})
        self.dismiss(self.problems()[0])
        self.assertEqual(self.subjects(), [("report", "")])
        self.dismiss(self.problems()[0])
        self.assertEqual(self.problems(), [])

    def test_a_cancel_of_an_item_leaves_a_problem_but_that_of_the_round_does_not(self):
        self.pipeline()
        for target, subjects in ("round", []), ("item", [("report", "")]), ("run", [("report", "")]):
            self.files("slow-extract-b")
            self.start()
            run = next(run for run in self.node.executions("extract") if run["status"] == "running")
            path = {"round": f"/rounds/{self.round}", "item": f"/rounds/{run['round']}", "run": f"/executions/{run['id']}"}[target]
            self.api("POST", f"{path}/cancel")
            self.end()
            self.assertEqual(self.subjects(), subjects, target)
            if subjects:
                self.files()
                self.follow_advice()
                self.assertEqual((self.did(), self.problems()), (["extract-b", "load-b", "report"], []))

    def test_in_a_backfill(self):
        self.pipeline(source={"schedule": "0 2 1 6 *"})
        self.files("bad-load-b")
        self.api("POST", "/jobs/list/backfill", {"from": "2034-01-01T00:00:00Z", "to": "2034-12-01T00:00:00Z"})
        self.node.clock.step(5)
        self.assertEqual(self.subjects(), [("load", "b")])
        self.dismiss(self.problems()[0])
        self.assertEqual(self.subjects(), [("report", "")])
        self.follow_advice()
        self.assertEqual((self.did(), self.problems()), (["report"], []))


class Saving(ItemsCase):
    def test_the_list_follows_a_rename_of_its_source(self):
        self.pipeline()
        self.edit("list", name="customers")
        saved = self.api("GET", "/jobs/extract")
        self.assertEqual((saved["each"], saved["max_concurrent"]), ("${output:customers.list}", 10))
        self.edit("extract", description="edited")
        self.start("customers")
        self.assertEqual(self.end()[0], "success")

    def test_a_list_that_cannot_work_is_refused(self):
        self.step("list", outputs=["list"])
        for words, fields in (
                ("declares no output", {"each": "${output:list.other}"}),
                ("runs before this one", {"each": "${output:other.list}"}),
                ("one output", {"each": "x ${output:list.list}"}),
                ("one output", {"each": "${output:list.list:-a}"}),
                ("one output", {"each": "${param:who}"}),
                ("needs a parameter", {"each": "${output:list.list}", "params": None}),
                ("never run", {"each": []}),
                ("same values as item 1", {"each": ["a", {"who": "a"}]}),
                ("unknown parameter", {"each": [{"other": "a"}]}),
                ("more than 1000", {"each": list(range(1001))}),
                ("depends_on", {"each": "${output:list.list}", "depends_on": None, "schedule": "@manually"})):
            with self.subTest(words):
                answer = self.api("POST", "/jobs", {"name": "job", "command": "true", "depends_on": ["list"], "params": ["who"], **fields}, 422)
                self.assertEqual([(one["field"], words in one["message"]) for one in answer["errors"]][0], ("/each", True), answer)
        answer = self.api("POST", "/jobs", {"name": "job", "command": "true", "schedule": "@manually", "gather": True}, 422)
        self.assertEqual(answer["errors"][0]["field"], "/gather")


class Lists(ItemsCase):
    def test_each_item_runs_and_one_step_gathers_them_in_order(self):
        self.pipeline("c\n\n a b \r\na")
        self.assertEqual(self.play("slow-extract-c"), ("success", dict.fromkeys(("list", "extract", "load", "report"), "success")))
        self.assertEqual(self.did(), ["extract-a", "extract-a b", "extract-c", "list", "load-a", "load-a b", "load-c", "report"])
        self.assertEqual(self.gathered(), [("c", "success", "nc"), ("a b", "success", "na b"), ("a", "success", "na")])
        self.assertEqual((self.folder / "got-load-a").read_text(), "t1")
        self.assertEqual([one["id"] for one in self.api("GET", "/rounds?job=load")["rounds"]], [self.round])
        self.assertEqual((self.problems(), self.alerts()), ([], []))

    def leave_out_today(self, job):
        self.api("PUT", "/calendars/off", {"days": ["2034-12-30/2035-01-03"]})
        self.edit(job, exclude=["off"])

    def test_a_calendar_leaves_out_the_gathering_step_even_if_the_first_item_has_nothing_to_do(self):
        self.pipeline()
        self.leave_out_today("load")
        self.play("idle-extract-a")
        self.assertEqual((self.did(), self.subjects()), (["extract-a", "extract-b", "extract-c", "list"], []))

    def test_a_calendar_that_leaves_out_only_some_items_blocks_the_gathering_step(self):
        self.pipeline()
        self.play("bad-extract-b")
        self.did()
        self.leave_out_today("load")
        self.files()
        self.resume()
        self.assertEqual((self.end()[1]["report"], self.did()), ("skipped", ["extract-b"]))
        self.assertIn(("report", ""), self.subjects())

        self.edit("load", exclude=[])
        self.resume(**{"from": ["load"], "all_items": True})
        self.assertEqual((self.end()[0], self.gathered(), self.subjects()), ("success", [(who, "success", f"n{who}") for who in "abc"], []))

    def test_objects_fill_the_declared_parameters_and_the_round_gives_the_others(self):
        self.pipeline('[{"who": "a", "size": 7, "other": 1}, {"who": "b"}]', source={"params": {"day": "today"}},
                      extract={"params": {"who": None, "size": {"type": "number", "default": 1}, "day": None}})
        self.start(day="monday")
        self.end()
        self.assertEqual(sorted(tuple(run["params"].values()) for run in self.node.executions("load")), [("monday", 1, "b"), ("monday", 7, "a")])
        self.assertEqual(self.node.executions("report")[0]["params"]["day"], "monday")
        self.assertEqual([one["params"] for one in json.loads((self.folder / "got-report").read_text())], [{"size": 7, "who": "a"}, {"who": "b"}])

    def test_a_literal_list_and_a_second_list_after_the_gather(self):
        self.pipeline(extract={"each": ["a", "b"]})
        self.step("mail", depends_on=["report"], each=[{"who": "x"}, {"who": "y"}])
        self.step("done", depends_on=["mail"], gather=True)
        self.assertEqual(self.play()[0], "success")
        self.assertEqual(self.did(), ["done", "extract-a", "extract-b", "list", "load-a", "load-b", "mail-x", "mail-y", "report"])

    def test_an_empty_list_is_gathered(self):
        self.pipeline()
        for empty in ("", "[]"):
            self.lists(empty)
            self.assertEqual(self.play()[0], "success")
            self.assertEqual((self.did(), self.gathered()), (["list", "report"], []))

    def test_a_field_fills_the_parameter_that_it_spells_otherwise(self):
        self.pipeline('[{"W_ho": "a"}, {"w-ho": "x", "who": "b"}]', extract={"params": {"who": {"default": "nobody"}}})
        self.assertEqual((self.play()[0], self.did()[:3]), ("success", ["extract-a", "extract-b", "list"]))

    def test_a_webhook_must_give_an_array(self):
        value = None
        source = self.enterContext(Receiver(lambda path, nth: (200, {}, json.dumps({"customers": value}).encode())))
        self.node.create(name="list", schedule="@manually", webhook=source.url, outputs={"list": "/customers"}, retry_policy={"max_attempts": 2})
        self.step("extract", depends_on=["list"], params=["who"], each="${output:list.list}")
        self.step("report", depends_on=["extract"], gather=True)
        for value in "try again later", "", 7, False, {"who": "a"}, "[429] slow down":
            self.start()
            self.node.clock.step(120)
            self.assertEqual((self.end()[1]["list"], self.did()), ("failed", []), value)
            run = self.node.executions("list")[0]
            self.assertEqual(("not a JSON array" in run["error"], len(run["attempts"])), (True, 2))
        value = []
        self.ctl_says(*re.search("to go on: chronosctl (.*)", self.ctl_says("round", "get", self.round))[1].split())
        self.node.clock.step(1)
        self.assertEqual((self.end()[0], self.did()), ("success", ["report"]))
        value = '["a"]'
        self.assertEqual((self.play()[0], self.did()), ("success", ["extract-a", "report"]))

    def test_the_advice_for_the_invalid_list_of_a_last_step_gets_a_new_one(self):
        self.step("list", LISTS, outputs=["list", "token"])
        self.step("extract", depends_on=["list"], params=["who"], each="${output:list.list}")
        for had_items in False, True:
            self.lists("b" if had_items else "a\na")
            self.play()
            if had_items:
                self.lists("a\na")
                self.resume(**{"from": ["list"]})
                self.end()
            self.resume(status=409)
            [advice] = re.findall("chronosctl (.*)", self.ctl_says("round", "get", self.round))
            self.lists("a")
            self.did()
            self.ctl_says(*advice.split())
            self.node.clock.step(1)
            self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["extract-a", "list"], []))

    def test_an_item_stays_text(self):
        self.pipeline("$(touch x)\n`touch x`;touch x")
        self.assertEqual(self.play()[0], "success")
        self.assertEqual([who for who, _, _ in self.gathered()], ["$(touch x)", "`touch x`;touch x"])
        self.assertFalse((self.folder / "x").exists())

    def test_an_invalid_list_starts_no_item_and_the_next_valid_one_closes_its_problem(self):
        self.pipeline(extract={"params": {"who": {"pattern": "[a-z0-9]+"}}})
        self.step("cleanup", depends_on=on("always", "load"))
        for items, words in (("a\nb\na", "item 3 of the list has the same values as item 1"), ("\n".join(map(str, range(10001))), "more than 10000 items"),
                             ("a\nB", 'item 2 of the list: parameter "who": must match'), ('["a"', "not valid JSON"), ('[{"name": "a"}]', "(name=a): has no value"),
                             ('["a", null]', "item 2")):
            with self.subTest(words):
                self.lists(items)
                status, steps = self.play()
                self.assertEqual((status, steps["extract"], steps["load"], steps["report"], self.did()), ("failed", "failed", "skipped", "skipped", ["list"]))
                self.assertIn(words, self.node.executions("extract")[0]["error"])
                self.assertEqual(self.subjects(), [("extract", "")])
        self.lists("a")
        self.assertEqual((self.play()[0], self.problems()), ("success", []))
        self.assertEqual(self.alerts(), [("failed", "extract"), ("warning", "list"), *[("failed", "extract")] * 5, ("recovered", "extract")])

    def test_a_failed_source_starts_nothing_and_its_repair_starts_all(self):
        self.pipeline()
        self.step("cleanup", depends_on=on("always", "load"))
        for repair in (self.resume, lambda: self.trigger("list")):
            status, steps = self.play("bad-list")
            self.assertEqual((status, steps["cleanup"], self.did(), self.subjects()), ("failed", "skipped", ["list"], [("list", "")]))
            self.files()
            repair()
            self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["cleanup-a", "cleanup-b", "cleanup-c", *ALL], []))
        self.assertEqual({job for _, job in self.alerts()}, {"list"})

    def test_an_array_that_no_variable_holds_fails_its_reader_despite_a_default(self):
        self.lists("\n".join(f"c{number}" for number in range(9)))
        self.step("list", LISTS, outputs=["list", "token"])
        self.step("load", 'printf "count=%015000d\\n" 1 >>"$CHRONOS_OUTPUTS"', depends_on=["list"], params=["who"], each="${output:list.list}", outputs=["count"])
        self.step("report", depends_on=["load"], gather=True, env={"GOT": "${output:load.count:-[]}"})
        self.assertEqual(self.play()[1]["report"], "failed")
        self.assertIn("use input_files", self.node.executions("report")[0]["error"])


class StrictLists(ItemsCase):
    """`list=$(PROGRAM)` hides a failure, and loses lines."""

    def setUp(self):
        super().setUp()
        self.lake = self.folder / "lake"
        self.step("list", f'echo "parts=$(ls {self.lake})" >>"$CHRONOS_OUTPUTS"', outputs=["parts"])
        self.step("between", depends_on=["list"])
        self.step("load", depends_on=["between"], params=["who"], each="${output:list.parts}")
        self.step("report", depends_on=["load"], gather=True)

    def fill(self):
        for day in "day=1", "day=2":
            (self.lake / day).mkdir(parents=True)

    def fails(self, words):
        self.assertEqual((self.play()[0], set(self.did()) - {"list"}), ("failed", set()))
        error = self.node.executions("list")[0]["error"]
        self.assertIn(words, error)
        return error

    def test_the_form_in_the_error_gives_all_items_or_none_or_fails(self):
        errors = [self.fails("gives the list no value")]
        self.fill()
        errors.append(self.fails('The line is "day=2"'))
        [form] = {error.partition("as a block: ")[2] for error in errors}

        self.edit("list", config={"command": form.replace("PROGRAM", f"ls {self.lake}")})
        self.assertEqual((self.play()[0], self.did()), ("success", ["between", "load-day=1", "load-day=2", "report"]))
        for day in self.lake.iterdir():
            day.rmdir()
        self.assertEqual((self.play()[0], self.did()), ("success", ["between", "report"]))
        self.lake.rmdir()
        self.fails("ls ")

    def test_on_a_host(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.edit("list", placement={"hosts": ["web-1"]})
        self.fails("gives the list no value")

    def test_a_command_that_is_not_strict_keeps_its_result(self):
        self.edit("list", config={"strict": False})
        self.assertEqual((self.play()[0], self.did()), ("success", ["between", "list", "report"]))

    def test_an_output_that_is_no_list_may_be_empty(self):
        self.edit("load", each=["a"])
        self.assertEqual(self.play()[0], "success")


class ChangedOutputs(ItemsCase):
    """`load` gets the output `cents` after some items have succeeded without it."""

    def add_output(self, written="cents"):
        command = WORK.format(folder=self.folder, name="load") + COUNTS + '; echo cents=5 >>"$CHRONOS_OUTPUTS"'
        self.edit("load", outputs=["count", written], config={"command": command})
        self.edit("report", config={"env": {"GOT": "${output:load.cents:-[]}"}})

    def break_an_item(self, written="cents"):
        self.pipeline()
        self.play("bad-load-b")
        self.files()
        self.add_output(written)

    def follow(self, text):
        self.ctl_says(*re.search("chronosctl (.*)", text)[1].split())
        self.node.clock.step(1)
        self.assertEqual((self.end()[0], [value for _, _, value in self.gathered()], self.problems()), ("success", ["5"] * 3, []))

    def the_gathering_step_fails(self, words):
        self.assertEqual(self.end()[1]["report"], "failed")
        self.assertNotIn("report", self.did())
        error = self.node.executions("report")[0]["error"]
        self.assertIn(words, error)
        self.resume(status=409)
        advice = re.search("to go on: (.*)", self.ctl_says("round", "get", self.round))[1]
        self.assertIn(advice, error)
        self.follow(advice)

    def test_a_retry_of_the_round_is_refused(self):
        self.break_an_item()
        self.resume(status=409, **{"from": ["load"]})
        refusal = self.resume(status=409)["detail"]
        self.assertIn("lacks the output load.cents in 2 of", refusal)
        self.follow(refusal)

    def test_a_new_list_is_not_refused(self):
        self.break_an_item()
        self.follow(f"chronosctl round retry {self.round} --from list")

    def test_all_items_from_an_earlier_step_are_not_refused(self):
        self.break_an_item()
        self.follow(f"chronosctl round retry {self.round} --from extract --all")

    def test_a_retry_of_the_item_is_refused(self):
        self.break_an_item()
        self.resume(self.item("b"), status=409)
        [problem] = self.problems()
        said = [self.ctl_says("retry", target, code=1) for target in ("extract", "load", problem["id"])]
        said += [re.search("to go on: (.*)", self.ctl_says("round", "get", one))[1] for one in (self.round, self.item("b"))]
        [advice] = {re.search("chronosctl .*", text)[0] for text in (*said, problem["command"])}
        self.follow(advice)

    def test_an_item_that_is_repeated_from_a_step_fails_the_gathering_step(self):
        self.break_an_item()
        self.resume(self.item("b"), **{"from": ["load"]})
        self.the_gathering_step_fails("2 of 3 items have succeeded without the output load.cents")

    def test_an_edit_during_the_round_fails_the_gathering_step(self):
        self.pipeline()
        self.files("slow-extract-b")
        self.start()
        self.files()
        self.add_output()
        self.the_gathering_step_fails("2 of 3 items")

    def test_an_optional_output_may_be_missing(self):
        self.break_an_item("cents?")
        self.resume()
        self.assertEqual((self.end()[0], [value for _, _, value in self.gathered()]), ("success", [None, "5", None]))


class Failures(ItemsCase):
    def test_a_failure_stays_with_its_item_and_the_last_retry_gathers_once(self):
        self.pipeline()
        status, steps = self.play("bad-extract-a", "bad-load-b")
        self.assertEqual((status, steps["extract"], steps["load"], steps["report"]), ("failed", "failed", "failed", "skipped"))
        self.assertEqual(self.did(), ["extract-a", "extract-b", "extract-c", "list", "load-b", "load-c"])
        self.assertEqual(self.subjects(), [("extract", "a"), ("load", "b")])
        self.files()
        self.resume(self.item("a"))
        self.assertEqual((self.end()[0], self.did(), self.subjects()), ("failed", ["extract-a", "load-a"], [("load", "b")]))
        self.api("POST", f"/problems/{self.problems()[0]['id']}/retry", {})
        self.node.clock.step(1)
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["load-b", "report"], []))
        self.assertEqual(self.gathered(), [(who, "success", f"n{who}") for who in "abc"])
        self.assertEqual(sorted(self.alerts()), [("failed", "extract"), ("failed", "load"), ("recovered", "extract"), ("recovered", "load")])

    def test_a_retry_of_the_parent_repeats_the_failed_items_of_the_stored_list(self):
        self.pipeline()
        self.step("early", depends_on=["extract"], gather=True)
        self.play("bad-load-a", "bad-load-c")
        self.assertIn("early", self.did())
        self.files()
        self.lists("d")
        self.resume()
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["load-a", "load-c", "report"], []))
        self.resume(status=409)
        self.resume(status=409, **{"from": ["load"]})
        self.resume(**{"from": ["report"]})
        self.assertEqual((self.end()[0], self.did(), len(self.gathered())), ("success", ["report"], 3))
        self.resume(**{"from": ["list"]})
        self.assertEqual((self.end()[0], self.did(), self.gathered()), ("success", ["early", "extract-d", "list", "load-d", "report"], [("d", "success", "nd")]))

    def test_from_repeats_only_items_without_a_success(self):
        self.pipeline()
        self.play("bad-load-b")
        self.did()
        self.files()
        self.resume(**{"from": ["extract"]})
        self.assertEqual((self.end()[0], self.did()), ("success", ["extract-b", "load-b", "report"]))

    def test_on_any_gathers_failed_and_blocked_items_but_no_cancelled_ones(self):
        self.pipeline(report={"depends_on": on("any", "load")})
        self.assertEqual(self.play("bad-extract-a", "bad-load-b")[1]["report"], "success")
        self.assertEqual(self.gathered(), [("a", "failed", None), ("b", "failed", None), ("c", "success", "nc")])
        self.files("bad-load-b", "slow-extract-c")
        self.start()
        self.api("POST", f"/rounds/{self.item('c')}/cancel")
        status, steps = self.end()
        self.assertEqual((status, steps["report"]), ("failed", "skipped"))

    def test_an_item_with_nothing_to_do_is_done(self):
        self.pipeline()
        self.assertEqual(self.play("idle-extract-a", "idle-load-b")[0], "success")
        self.assertEqual(self.gathered(), [("a", "skipped", None), ("b", "success", None), ("c", "success", "nc")])

    def test_a_mark_as_done_lets_the_gather_run(self):
        self.pipeline()
        self.play("bad-load-b")
        self.did()
        self.resume(status=409, mark_done=[{"job": "load"}])
        self.resume(self.item("b"), mark_done=[{"job": "load", "outputs": {"count": "0"}}])
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["report"], []))
        self.assertEqual(self.gathered()[1], ("b", "success", "0"))

    def test_a_mark_on_the_parent_marks_each_item_that_lacks_the_step(self):
        self.pipeline()
        self.play("bad-extract-b")
        self.did()
        self.resume(mark_done=[{"job": "extract"}])
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["load-b", "report"], []))

    def test_a_running_gather_refuses_retries(self):
        self.pipeline(report={"depends_on": on("any", "load")})
        self.files("bad-load-b", "slow-report")
        self.start()
        for round_id in (self.round, self.item("b")):
            self.assertIn("report", self.resume(round_id, status=409)["detail"])

    def test_an_item_can_be_retried_while_others_run(self):
        self.pipeline()
        self.files("bad-load-a", "slow-extract-c")
        self.start()
        self.files()
        self.resume()
        self.assertEqual((self.end()[0], self.did()), ("success", sorted([*ALL, "load-a"])))

    def test_open_items_refuse_a_new_list_until_they_are_cancelled(self):
        self.pipeline()
        for is_retried in False, True:
            with self.subTest(is_retried=is_retried):
                if is_retried:
                    self.play("bad-load-b")
                self.files("slow-load-b")
                if is_retried:
                    self.resume(self.item("b"))
                else:
                    self.start()
                self.did()
                refusal = self.resume(status=409, **{"from": ["list"]})["detail"]
                self.assertIn(f"chronosctl round cancel {self.round}", refusal)
                self.api("POST", f"/rounds/{self.round}/cancel")
                self.end()
                self.files()
                self.resume(**{"from": ["list"]})
                self.assertEqual((self.end()[0], self.did()), ("success", ALL))

    def test_an_old_item_is_not_retried_while_its_source_lists_again(self):
        self.pipeline(load={"env": None})
        self.play("bad-load-b")
        self.did()
        self.files("slow-list", "slow-load-b")
        self.resume(**{"from": ["list"]})
        self.assertIn("round of all items", self.resume(self.item("b"), status=409)["detail"])
        self.api("POST", f"/problems/{self.problems()[0]['id']}/retry", {}, 409)
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ALL, []))

    def test_a_step_that_has_failed_in_no_item_is_skipped(self):
        self.pipeline()
        self.step("alarm", depends_on=on("failed", "load"), gather=True)
        self.assertEqual(self.play("bad-extract-a"), ("failed", {"list": "success", "extract": "failed", "load": "skipped", "report": "skipped", "alarm": "success"}))
        steps = {step["job_name"]: (step["reason"], step.get("error")) for step in self.api("GET", f"/rounds/{self.round}")["steps"]}
        self.assertEqual((steps["load"], steps["report"]), (("parent", "an earlier step failed in 1 of 3 items"), ("parent", "its parent load was skipped in some items")))
        self.assertEqual(self.api("GET", "/rounds")["rounds"][0]["counts"], {"success": 2, "failed": 1, "skipped": 2})
        self.assertEqual((self.subjects(), self.alerts()), ([("extract", "a")], [("failed", "extract")]))

    def test_a_retry_takes_no_result_from_a_replaced_list(self):
        self.pipeline()
        self.play()
        self.files("bad-extract-b")
        self.resume(**{"from": ["list"]})
        self.end()
        self.did()
        self.files()
        self.api("POST", "/jobs/extract/retry", {})
        self.node.clock.step(1)
        self.assertEqual((self.end()[0], self.did()), ("success", ["extract-b", "load-b", "report"]))

    def retry_beside_failed_gather(self):
        """The retry of another step's problem must gather the list of its own round."""
        self.did()
        self.files()
        self.assertIn("/force", str(self.api("POST", "/jobs/other/retry", {}, 409)))
        self.api("POST", "/jobs/other/retry", {"force": True})
        self.node.clock.step(1)
        self.assertEqual((self.end()[0], self.did(), self.gathered()), ("success", ["other", "report"], [("a", "success", "na")]))

    def test_the_gather_of_a_later_round_does_not_stand_for_an_older_list(self):
        self.pipeline("a")
        self.step("other", depends_on=["list"], every_run_counts=True)
        self.play("bad-report", "bad-other")
        older = self.round
        self.lists("b")
        self.play()
        self.round = older
        self.retry_beside_failed_gather()

    def test_the_gather_of_a_replaced_list_does_not_stand_for_the_new_one(self):
        self.pipeline("c")
        self.step("other", depends_on=["list"], every_run_counts=True)
        self.play()
        older = self.round
        self.lists("a")
        self.files("bad-report", "bad-other")
        self.resume(**{"from": ["list"]})
        self.end()
        self.lists("b")
        self.play()
        self.round = older
        self.retry_beside_failed_gather()

    def test_the_problem_stays_if_its_item_leaves_the_list(self):
        self.pipeline()
        self.play("bad-load-b")
        self.lists("a")
        self.assertEqual((self.play()[0], self.subjects()), ("success", [("load", "b")]))

    def test_the_next_round_covers_the_item_and_the_gather(self):
        self.pipeline()
        self.play("bad-load-b")
        self.assertEqual((self.play("slow-load-c")[0], self.problems()), ("success", []))
        self.assertEqual(self.alerts(), [("failed", "load"), ("recovered", "load")])

    def test_the_dismissal_of_the_last_item_uncovers_the_problem_of_the_gather(self):
        self.pipeline()
        self.play("bad-extract-a", "bad-load-b")
        self.dismiss(self.problems()[0])
        self.assertEqual((len(self.problems()), self.health("report")), (1, "blocked"))
        self.assertNotIn("report", [job for _, job in self.alerts()])
        self.dismiss(self.problems()[0])
        self.assertEqual((self.subjects(), self.alerts()[-1]), ([("report", "")], ("missed", "report")))

    def test_a_gather_that_no_problem_explains_any_more_is_reported(self):
        self.pipeline()
        self.play("bad-load-b")
        self.files()
        self.api("POST", "/jobs/load/trigger", {"params": {"who": "b"}, "dependents": False, "outputs": {"list.token": "t2"}})
        self.node.clock.step(5)
        self.assertEqual(self.subjects(), [("report", "")])
        self.assertIn(("missed", "report"), self.alerts())


class Triggers(ItemsCase):
    def test_a_trigger_repairs_its_item_and_otherwise_gathers_nothing(self):
        self.pipeline(load={"env": {"GOT": "${output:list.token:-none}"}})
        self.play("bad-extract-a", "bad-extract-b")
        self.did()
        self.files()
        for who, gathers in (("c", []), ("z", []), ("a", []), ("b", ["report"]), ("b", [])):
            self.trigger("extract", who=who)
            self.assertEqual(self.did(), [f"extract-{who}", f"load-{who}", *gathers])
        self.assertEqual((self.end()[0], self.problems(), len(self.gathered())), ("success", [], 3))

    def test_a_trigger_does_not_stand_for_a_refused_list(self):
        self.pipeline("a\na", load={"env": None})
        self.play()
        self.did()
        self.trigger("extract", who="a")
        self.assertEqual((self.did(), self.end()[0], self.subjects()), (["extract-a", "load-a"], "failed", [("extract", "")]))

    def test_each_due_time_of_a_backfill_lists_and_gathers(self):
        self.pipeline(source={"schedule": "@daily"})
        self.api("POST", "/jobs/list/backfill", {"from": "2034-12-01T00:00:00Z", "to": "2034-12-02T12:00:00Z"})
        wait_for(lambda: len(self.node.executions("report")) == 2, "both reports")
        self.node.clock.step(1)
        self.assertEqual(self.did(), sorted(ALL * 2))
        self.assertEqual(len({run["scheduled_time"] for run in self.node.executions("load")}), 2)


class OtherRounds(ItemsCase):
    def test_one_round_at_a_time_waits_for_all_items_and_their_gather(self):
        self.pipeline("a\nb", source={"one_round_at_a_time": True})
        self.files("slow-load-b")
        self.start()
        self.start()
        self.node.clock.step(30)
        self.assertEqual(self.did(), ["extract-a", "extract-b", "list", "load-a", "load-b"])
        self.files()
        self.assertEqual((self.end()[0], (self.folder / "did").read_text().split()[:2]), ("success", ["report", "list"]))

    def test_the_retry_of_an_item_takes_the_turn_of_its_parent(self):
        self.pipeline("a\nb", source={"one_round_at_a_time": True})
        self.play("bad-extract-a")
        first, item = self.round, self.item("a")
        self.files("slow-list")
        self.start()
        self.resume(item, 409)
        self.api("POST", f"/rounds/{self.round}/cancel")
        self.end()
        self.did()

        self.files("slow-load-a")
        self.resume(item)
        self.start()
        self.assertEqual(self.did(), ["extract-a", "load-a"])
        self.files()
        self.assertEqual((self.end()[0], self.api("GET", f"/rounds/{first}")["status"]), ("success", "success"))

    def test_each_call_has_its_own_list(self):
        self.pipeline("a\nb", source={"concurrency": "allow", "calls": {"dependents": True}})
        for key in "xy":
            self.api("POST", "/jobs/list/calls", {"key": key})
        self.node.clock.step(10)
        self.assertEqual((self.did(), self.problems()), (sorted(["list", "extract-a", "extract-b", "load-a", "load-b", "report"] * 2), []))

    def test_a_gather_joins_a_job_of_another_round(self):
        self.step("rates")
        self.pipeline("a\nb", report={"depends_on": ["load", "rates"]})
        self.play("bad-load-b")
        self.trigger("rates")
        self.assertNotIn("report", self.did())
        self.files()
        self.resume(self.item("b"))
        self.node.clock.step(5)
        self.assertEqual((self.did(), self.gathered()), (["load-b", "report"], [("a", "success", "na"), ("b", "success", "nb")]))

    def test_a_webhook_gives_the_list(self):
        source = self.enterContext(Receiver(lambda path, nth: (200, {}, b'{"customers": [{"who": "a", "age": 7}, {"who": "b"}]}')))
        self.node.create(name="list", schedule="@manually", webhook=source.url, outputs={"list": "/customers"})
        self.step("extract", depends_on=["list"], params=["who"], each="${output:list.list}")
        self.assertEqual((self.play()[0], self.did()), ("success", ["extract-a", "extract-b"]))


class People(ItemsCase):
    def test_a_cancel_reaches_all_items_and_their_cleanups_run(self):
        self.pipeline(extract={"max_concurrent": 2})
        self.step("cleanup", depends_on=on("always", "load"))
        self.files("slow-extract")
        self.start()
        self.api("POST", f"/rounds/{self.round}/cancel")
        self.assertEqual(self.end()[0], "cancelled")
        self.assertEqual((self.did(), self.problems()), (["cleanup-a", "cleanup-b", "extract-a", "extract-b", "list"], []))
        self.files()
        self.resume()
        self.assertEqual((self.end()[0], self.did().count("report")), ("success", 1))

    def test_each_run_needs_its_approval(self):
        self.pipeline(load={"approval": True})
        self.start()
        for run in self.node.executions("load"):
            self.api("POST", f"/executions/{run['id']}/{'refuse' if run['params']['who'] == 'b' else 'approve'}")
        self.assertEqual((self.end()[1]["report"], [word for word in self.did() if "load" in word]), ("skipped", ["load-a", "load-c"]))

    def test_a_pause_that_begins_in_the_round_holds_the_step_of_each_item(self):
        self.pipeline()
        self.files("slow-list")
        self.start()
        pause = self.api("POST", "/pauses", {"jobs": ["extract"], "duration": "1h"})
        self.node.clock.step(120)
        self.assertEqual((self.did(), len(self.node.executions("extract"))), (["list"], 3))
        self.node.delete(f"/api/v1/pauses/{pause['id']}")
        self.assertEqual((self.end()[0], self.did()), ("success", [word for word in ALL if word != "list"]))

    def test_an_earlier_pause_skips_it_and_blocks_the_gather(self):
        self.pipeline(report={"depends_on": on("any", "load")})
        self.api("POST", "/pauses", {"jobs": ["load"], "duration": "1h"})
        self.node.clock.step(1)
        self.assertEqual(self.play()[1]["report"], "skipped")
        self.assertEqual([run["reason"] for run in self.node.executions("load")], ["paused"] * 3)


class Edits(ItemsCase):
    def open_round(self):
        self.files("slow-extract-b")
        self.start()

    def test_an_open_round_keeps_its_list(self):
        self.pipeline(extract={"each": ["a", "b", "c"]})
        self.open_round()
        self.edit("extract", each=["z"])
        self.assertEqual((self.end()[0], self.did()), ("success", ALL))

    def test_a_job_that_leaves_the_items_is_skipped_with_a_problem(self):
        self.pipeline(report={"env": None})
        self.step("archive", depends_on=["load"])
        self.open_round()
        self.edit("archive", gather=True)
        self.assertEqual((self.end()[1]["archive"], self.subjects()), ("skipped", [("archive", "")]))
        self.assertEqual([word for word in self.did() if "archive" in word], ["archive-a", "archive-c"])
        self.resume()
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["archive"], []))

    def test_a_job_that_joins_the_items_is_skipped_with_a_problem_and_a_retry_runs_it_for_each(self):
        self.pipeline()
        self.open_round()
        self.edit("report", gather=False)
        self.assertEqual((self.end()[1]["report"], self.subjects()), ("skipped", [("report", "")]))
        self.assertEqual((self.did(), self.alerts()), (ALL[:-1], [("missed", "report")]))
        self.resume()
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["report-a", "report-b", "report-c"], []))

    def test_a_skipped_job_does_not_disturb_the_repair_of_an_item(self):
        self.pipeline()
        self.step("archive", depends_on=["load"], gather=True)
        self.files("slow-extract-b", "bad-load-a")
        self.start()
        self.edit("archive", gather=False)
        self.end()
        self.assertEqual(self.subjects(), [("load", "a")])
        self.files()
        self.resume(self.item("a"))
        self.assertEqual((self.end()[1]["report"], self.subjects()), ("success", [("archive", "")]))

    def test_a_job_between_two_steps_repeats_no_finished_work(self):
        self.pipeline()
        self.play("bad-load-b")
        self.did()
        self.step("check", depends_on=["extract"])
        self.edit("load", depends_on=["check"])
        self.files("bad-check-c")
        self.resume()
        self.assertEqual((self.end()[0], self.did()), ("failed", ["check-a", "check-b", "check-c", "load-b", "report"]))
        self.files()
        self.resume()
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["check-c"], []))

    def test_a_waiting_run_of_one_item_does_not_become_a_gather(self):
        self.pipeline()
        self.step("archive", depends_on=["load"])
        self.files("slow-archive")
        self.start()
        self.edit("archive", gather=True)
        self.end()
        self.assertEqual(len([word for word in self.did() if "archive" in word]), 1)
        self.assertIn(f"chronosctl round retry {self.round}", self.node.executions("archive", status="failed")[0]["error"])
        self.assertIn("archive", [job for job, _ in self.subjects()])
        self.files()
        self.api("POST", f"/rounds/{self.round}/retry", {})
        self.node.clock.step(1)
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["archive"], []))

    def test_a_new_parent_of_the_gather_does_not_reach_the_items(self):
        self.pipeline()
        self.open_round()
        self.edit("report", depends_on=["load", "extract"])
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ALL, []))

    def test_a_round_succeeds_without_a_blocked_gather_that_was_deleted(self):
        self.pipeline()
        self.play("bad-load-b")
        self.assertEqual(self.node.delete("/api/v1/jobs/report").status, 204)
        self.files()
        self.resume()
        self.assertEqual(self.end()[0], "success")

    def test_the_retry_of_one_item_also_passes_a_blocked_gather_that_was_deleted(self):
        self.pipeline()
        self.play("bad-load-b")
        self.assertEqual(self.node.delete("/api/v1/jobs/report").status, 204)
        self.files()
        self.resume(self.item("b"))
        self.assertEqual(self.end()[0], "success")

    def test_a_deleted_job_ends_its_summary(self):
        self.pipeline()
        self.step("archive", depends_on=["load"])
        self.open_round()
        self.assertEqual(self.node.delete("/api/v1/jobs/archive").status, 204)
        self.assertEqual((self.end()[0], self.did().count("report"), self.problems()), ("success", 1, []))


class Deadlines(ItemsCase):
    def test_only_the_parent_has_one(self):
        self.pipeline(load={"deadline": "30s"})
        self.play("slow-extract-a", "slow-extract-b")
        self.assertEqual([event for event, _ in self.alerts() if event != "recovered"], ["deadline_missed"])

    def test_a_failed_item_misses_it(self):
        self.pipeline(report={"deadline": "5m"})
        self.play("bad-load-b")
        self.node.clock.step(400)
        self.assertIn(("deadline_missed", "report"), self.alerts())


class Storage(ItemsCase):
    def check_store(self):
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0, self.node.log()[-2000:])

    def test_a_restart_loses_and_doubles_nothing(self):
        self.pipeline(load={"approval": True})
        self.start()
        self.node.stop()
        self.node.start()
        for run in self.node.executions("load"):
            self.api("POST", f"/executions/{run['id']}/approve")
        self.assertEqual((self.end()[0], self.did()), ("success", ALL))
        self.check_store()

    def test_a_restored_round_skips_its_rest(self):
        self.pipeline(report={"depends_on": on("any", "load")})
        self.files("slow-extract-b")
        self.start()
        snapshot = self.node.work / "snapshot"
        snapshot.write_bytes(Path(self.api("POST", "/cluster/snapshots")["file"]).read_bytes())
        self.end()
        self.did()
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.assertEqual((self.end()[1]["report"], self.did()), ("skipped", []))
        self.check_store()

    def test_items_stay_while_their_parent_is_the_newest_or_has_a_problem(self):
        self.node = self.enterContext(Node(listens() + "storage: {executions_per_job: 1}\n"))
        self.pipeline()

        def kept():
            self.node.clock.step(600)
            return sorted(run["params"]["who"] for run in self.node.executions("load"))
        self.play("bad-load-b")
        broken = self.round
        for items in ("d\ne", "f\ng", "h\ni"):
            self.lists(items)
            self.play()
        self.assertEqual([who for who in kept() if who not in "fg"], list("abchi"))
        self.round = broken
        self.resume()
        self.assertEqual((self.end()[0], self.gathered()), ("success", [(who, "success", f"n{who}") for who in "abc"]))
        for _ in range(3):
            self.play()
            left = kept()
        self.assertEqual(set(left), {"b", "h", "i"})  # a job keeps its newest failure
        self.check_store()

    def test_a_long_list_is_cancelled_and_resumed_across_entries(self):
        self.lists("\n".join(map(str, range(300))))
        self.step("list", LISTS, outputs=["list", "token"])
        self.node.create(name="load", depends_on=["list"], params=["who"], each="${output:list.list}", executor="http", url=f"{self.hook.url}/load?${{param:who}}", approval=True)
        self.step("report", depends_on=["load"], gather=True)
        self.start()
        self.api("POST", f"/rounds/{self.round}/cancel")
        self.assertEqual(self.end()[0], "cancelled")
        self.edit("load", approval=False)
        self.resume()
        self.assertEqual((self.end()[0], self.did()), ("success", ["list", "report"]))
        self.assertEqual(sorted(path for _, path, _, _ in self.hook.received if path.startswith("/load")), sorted(f"/load?{number}" for number in range(300)))
        self.check_store()


class Hosts(ItemsCase):
    def test_items_run_on_a_host(self):
        self.node = self.enterContext(Node(listens()))
        self.enterContext(Fleet(self.node)).add("web-1")
        on_host = {"placement": {"hosts": ["web-1"]}}
        self.pipeline(extract=on_host, load=on_host, report=on_host)
        self.assertEqual((self.play()[0], self.did(), len(self.gathered())), ("success", ALL, 3))


if __name__ == "__main__":
    unittest.main()
