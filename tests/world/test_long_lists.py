# ctest: tier=ci
"""Lists that take several entries of the log, large gathered arrays, skipped items, and retries that free their place."""
import json
import unittest
from pathlib import Path

from support.world import Fleet, Node, listens

from support.harness import Receiver, wait_for
from support.world_cases.items import LISTS, ItemsCase, on

MANY = 520  # three entries
ON_HOST = {"placement": {"hosts": ["web-1"]}}


def rows(count, size):
    """A list of nearly `size` bytes. Only `who` fills a parameter."""
    return json.dumps([{"who": f"c{number}", "note": "x" * (size // count - 32)} for number in range(count)])


class ListsCase(ItemsCase):
    def source(self, items, **fields):
        self.lists(items)
        self.step("list", LISTS, outputs=["list", "token"], **fields)

    def each(self, name="load", **fields):
        """A webhook for each item, which is quicker than a command."""
        self.node.create(name=name, depends_on=["list"], each="${output:list.list}",
                         **{"params": ["who"], "executor": "http", "url": f"{self.hook.url}/{name}?${{param:who}}", **fields})

    def service(self, body, status=200):
        return self.enterContext(Receiver(lambda path, nth: (status, {}, body.encode()))).url

    def called(self, name="load"):
        return sorted(path.split("?")[1] for _, path, _, _ in self.hook.received if path.startswith(f"/{name}?"))

    def counts(self, job):
        return next(step["items"]["counts"] for step in self.api("GET", f"/rounds/{self.round}")["steps"] if step["job_name"] == job)

    def check_store(self):
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0, self.node.log()[-2000:])

    def warning(self, job):
        return self.node.executions(job)[0].get("warning", "")


class Sizes(ListsCase):
    def carries_four_mebibytes(self, **fields):
        self.source(rows(5, 4 << 20), **fields)
        self.each()
        self.assertEqual((self.play()[0], self.called()), ("success", [f"c{number}" for number in range(5)]))
        self.assertIn("80 % of its limit of 4 MiB", self.warning("list"))

    def test_a_command_gives_four_mebibytes(self):
        """RUN_LISTS_BYTES_MAX"""
        self.carries_four_mebibytes()
        self.lists(rows(5, (4 << 20) + 1000))
        self.assertEqual(self.play()[1]["list"], "failed")
        self.assertIn("more than 4 MiB", self.node.executions("list")[0]["error"])
        self.check_store()

    def test_a_host_gives_four_mebibytes(self):
        self.node = self.enterContext(Node(listens()))
        self.enterContext(Fleet(self.node)).add("web-1")
        self.carries_four_mebibytes(**ON_HOST)

    def test_other_outputs_keep_their_limit(self):
        self.lists("a")
        self.step("list", LISTS + '; printf "other=%020000d\\n" 1 >>"$CHRONOS_OUTPUTS"', outputs=["list", "token", "other"])
        self.each()
        self.assertEqual(self.play()[1]["list"], "failed")
        self.assertIn("larger than 16 KiB", self.node.executions("list")[0]["error"])

    def test_many_items_give_a_warning_and_an_invalid_row_is_named(self):
        self.source(json.dumps([{"who": f"c{number}", "mail": None if number == 7999 else "m"} for number in range(8000)]))
        self.each(params=["who", "mail"])
        self.assertEqual((self.play()[1]["load"], self.called()), ("failed", []))
        self.assertIn("8,000 items", self.warning("list"))
        self.assertIn('item 8000 of the list (who=c7999) has no value for the parameter "mail"', self.node.executions("load")[0]["error"])

    def gathers_in_a_file(self, **fields):
        self.source("\n".join(f"c{number}" for number in range(260)))
        self.each(url=self.service(json.dumps({"text": "x" * 15000})), outputs={"text": "/text"})
        self.node.create(name="report", depends_on=["load"], gather=True, input_files={"TEXTS": "${output:load.text}"},
                         command=f'cp "$TEXTS" {self.folder}/got-report; echo "$TEXTS" >{self.folder}/path', **fields)
        self.assertEqual(self.play()[0], "success")
        self.assertEqual(self.gathered(), [(f"c{number}", "success", "x" * 15000) for number in range(260)])
        self.assertFalse(Path((self.folder / "path").read_text().strip()).exists())

    def test_a_command_gathers_a_large_array_in_a_file(self):
        self.gathers_in_a_file()
        self.check_store()

    def test_a_host_gathers_it_too(self):
        self.node = self.enterContext(Node(listens()))
        self.enterContext(Fleet(self.node)).add("web-1")
        self.gathers_in_a_file(**ON_HOST)

    def test_the_limit_of_all_arrays_of_a_run(self):
        """RUN_INPUTS_BYTES_MAX, and PLUGIN_FILLED_BYTES_MAX, which follows from it."""
        self.source("")
        self.each(url=self.service(json.dumps({"text": "x" * 16000})), outputs={"text": "/text"})
        self.node.create(name="report", depends_on=["load"], gather=True, input_files={"TEXTS": "${output:load.text}"}, command='wc -c <"$TEXTS"')
        for count, status in (1030, "success"), (1050, "failed"):
            self.lists("\n".join(map(str, range(count))))
            self.assertEqual(self.play()[1]["report"], status)
        beyond, within = self.node.executions("report")
        self.assertIn("must stay below 16 MiB", beyond["error"])
        self.assertIn("80 %", within["warning"])

    def test_an_array_near_the_limit_of_a_variable_gives_a_warning(self):
        self.source("\n".join(f"c{number}" for number in range(8)))
        self.step("load", 'printf "count=%015000d\\n" 1 >>"$CHRONOS_OUTPUTS"', depends_on=["list"], params=["who"], each="${output:list.list}", outputs=["count"])
        self.step("report", depends_on=["load"], gather=True, env={"GOT": "${output:load.count}"})
        self.assertEqual(self.play()[0], "success")
        self.assertIn("move it to input_files", self.warning("report"))


class Entries(ListsCase):
    NAMES = tuple(sorted(f"c{number}" for number in range(MANY)))

    def pipeline_of_many(self, **fields):
        self.source(rows(MANY, 400_000))
        self.each(params=["who", "note"], **fields)
        self.step("report", depends_on=["load"], gather=True)

    def test_all_items_fail_and_one_retry_repeats_each_once(self):
        self.pipeline_of_many(url=self.service("", 404), retry_policy={"max_attempts": 1})
        self.assertEqual((self.play()[0], self.counts("load")), ("failed", {"failed": MANY}))
        problems = self.api("GET", "/problems?job=load&limit=1")
        self.assertEqual(problems["total"], MANY)
        self.assertEqual(self.api("GET", f"/problems/{problems['problems'][0]['id']}")["job_name"], "load")

        self.edit("load", config={"url": f"{self.hook.url}/load?${{param:who}}"})
        self.resume()
        self.assertEqual((self.end()[0], tuple(self.called()), self.did(), self.problems()), ("success", self.NAMES, ["list", "report"], []))
        self.check_store()

    def test_a_cancel_reaches_all_items(self):
        self.pipeline_of_many(approval=True)
        self.start()
        wait_for(lambda: self.api("GET", f"/rounds/{self.round}").get("items"), "the list")
        self.api("POST", f"/rounds/{self.round}/cancel")
        self.assertEqual((self.end()[0], self.counts("load"), self.did()), ("cancelled", {"cancelled": MANY}, ["list"]))
        self.check_store()

    def test_the_leader_ends_the_waiting_runs_of_a_deleted_job(self):
        self.source("\n".join(map(str, range(MANY + 100))))
        self.step("load", depends_on=["list"], params=["who"], each="${output:list.list}", max_concurrent=1)
        self.files("slow-load")
        self.start()
        wait_for(lambda: "load-0" in (self.folder / "did").read_text(), "the first item")
        self.assertEqual(self.node.request("DELETE", "/api/v1/jobs/load").status, 204)
        self.end()
        self.assertEqual((self.did(), self.api("GET", "/executions?status=pending,running")["executions"]), (["list", "load-0"], []))
        self.check_store()

    def test_the_leader_skips_the_waiting_runs_of_a_disabled_job(self):
        self.source("\n".join(map(str, range(MANY))))
        self.step("load", depends_on=["list"], params=["who"], each="${output:list.list}", max_concurrent=1)
        self.files("slow-load")
        self.start()
        wait_for(lambda: "load-0" in (self.folder / "did").read_text(), "the first item")
        self.api("POST", "/jobs/load/disable")
        self.end()
        self.assertEqual((self.did(), self.counts("load")), (["list", "load-0"], {"success": 1, "skipped": MANY - 1}))
        runs = self.node.all_pages("/api/v1/jobs/load/executions", "executions", status="skipped")
        self.assertEqual({run["reason"] for run in runs}, {"disabled"})
        self.check_store()

    def test_a_round_keeps_its_counts_after_retention(self):
        self.node = self.enterContext(Node(listens() + "storage: {executions_per_job: 3}\n"))
        self.source(rows(6, 100_000))
        self.each()
        self.play()
        first = self.round
        self.lists("a\nb\nc")
        for _ in range(2):  # The items of the two newest lists stay.
            self.play()
        self.round = first
        wait_for(lambda: self.api("GET", f"/rounds/{first}/items").get("deleted") == 6, "retention")
        self.assertEqual(self.counts("load"), {"success": 6})
        self.assertIn("Retention has deleted 6 items", self.ctl_says("round", "get", first, "--items"))

        self.play()
        self.node.clock.step(2 * 3600)
        self.api("GET", f"/rounds/{first}", status=404)
        self.check_store()


class Skips(ListsCase):
    def skip(self, who, status=None):
        self.api("POST", f"/rounds/{self.item(who)}/skip", {"comment": "billed by hand"}, status)
        self.node.clock.step(1)

    def test_the_round_goes_on_without_the_item(self):
        self.pipeline()
        self.play("bad-extract-b")
        self.did()
        [problem] = self.problems()
        [offer] = [line for line in self.ctl_says("problem", "get", problem["id"]).splitlines() if "--skip" in line]
        self.ctl_says(*offer[offer.index("round retry"):].split())
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["report"], []))
        self.assertEqual(self.gathered(), [("a", "success", "na"), ("b", "skipped", None), ("c", "success", "nc")])
        self.assertEqual((self.counts("extract"), self.alerts()), ({"success": 2, "skipped": 1}, [("failed", "extract"), ("recovered", "extract")]))
        [entry] = self.api("GET", "/audit?limit=1")["entries"]
        self.assertEqual((entry["action"], entry["after"]),
                         ("round.skip", {"comment": "reviewed", "item": "who=b", "scheduled_time": problem["scheduled_time"]}))
        self.check_store()

    def test_values_choose_the_rounds_in_which_the_item_has_failed(self):
        self.pipeline(source={"every_run_counts": True})
        rounds = []
        for who in "bbbc":
            self.play(f"bad-extract-{who}")
            rounds.append(self.api("GET", f"/rounds/{self.round}"))

        def skipped_in(*words):
            said = self.ctl_says("round", "retry", "list", "-p", "who=b", "--skip", "--comment", "gone", *words)
            self.node.clock.step(5)
            return [index for index, one in enumerate(rounds) if f"{one['id']} (due {one['scheduled_time']}) skipped" in said]

        self.assertEqual(skipped_in(), [2])
        self.assertEqual(skipped_in("--all"), [0, 1])
        self.assertEqual(self.subjects(), [("extract", "c")])

    def test_a_total_lacks_the_earlier_steps_of_the_item(self):
        self.lists("a\nb\nc")
        self.step("list", LISTS, outputs=["list", "token"])
        self.step("extract", 'echo count=1 >>"$CHRONOS_OUTPUTS"', depends_on=["list"], params=["who"], each="${output:list.list}", outputs=["count"])
        self.step("load", depends_on=["extract"], every_run_counts=True)
        self.step("early", depends_on=["extract"], gather=True)
        self.step("report", depends_on=["extract", "load"], gather=True, env={"GOT": "${output:extract.count}"})
        self.play("bad-load-b")
        self.did()
        self.skip("b")
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["report"], []))
        self.assertEqual(self.gathered(), [("a", "success", "1"), ("b", "skipped", None), ("c", "success", "1")])

        self.files()
        self.ctl_says("round", "retry", "list", "-p", "who=b")
        self.assertEqual((self.end()[0], self.did(), self.gathered()[1]), ("success", ["load-b", "report"], ("b", "success", "1")))

    def test_a_retry_of_the_round_leaves_it_out(self):
        self.pipeline()
        self.play("bad-extract-b", "bad-load-c")
        self.did()
        self.assertIn("needs --comment", self.ctl_says("round", "retry", "list", "-p", "who=b", "--skip", code=2))
        self.assertIn("no item", self.ctl_says("round", "retry", "list", "-p", "who=x", "--skip", "--comment", "gone", code=2))
        self.assertIn("who=b", self.ctl_says("round", "retry", "list", "-p", "who=b", "--skip", "--comment", "gone"))
        self.assertEqual((self.end()[0], self.did(), self.subjects()), ("failed", [], [("load", "c")]))
        self.files()
        self.resume()
        self.assertEqual((self.end()[0], self.did(), self.problems()), ("success", ["load-c", "report"], []))

    def test_only_an_item_without_a_success_is_skipped(self):
        self.pipeline()
        self.files("slow-extract-b")
        self.start()
        self.node.clock.step(5)
        self.skip("a", 409)
        self.skip("b", 409)
        self.api("POST", f"/rounds/{self.round}/skip", {"comment": "all"}, 422)
        self.api("POST", f"/rounds/{self.item('b')}/cancel")
        self.end()
        self.api("POST", f"/rounds/{self.item('b')}/skip", {"comment": " "}, 422)
        self.skip("b")
        self.assertEqual((self.end()[0], self.problems(), self.gathered()[1]), ("success", [], ("b", "skipped", None)))


class Failures(ListsCase):
    def test_only_a_step_for_failures_gets_the_outputs_of_failed_items(self):
        self.source("a\nb")
        self.node.create(name="extract", depends_on=["list"], params=["who"], each="${output:list.list}", outputs=["dir"],
                         command='echo "dir=/$CHRONOS_PARAM_WHO" >>"$CHRONOS_OUTPUTS"; [ "$CHRONOS_PARAM_WHO" = a ] || exit 7')
        reads = {"gather": True, "env": {"GOT": "${output:extract.dir}"}}
        self.step("cleanup", 'echo "$CHRONOS_FAILED_STEP $CHRONOS_FAILED_EXIT_CODE" >failed', depends_on=on("always", "extract"), **reads)
        self.step("report", depends_on=["extract"], **reads)
        self.play()
        self.assertEqual((self.gathered("cleanup"), (self.folder / "failed").read_text()), ([("a", "success", "/a"), ("b", "failed", "/b")], "extract 7\n"))
        self.dismiss(self.problems()[0])
        self.resume(**{"from": ["report"]})
        self.end()
        self.assertEqual(self.gathered(), [("a", "success", "/a"), ("b", "failed", None)])

    def test_an_item_that_waits_for_a_retry_frees_its_place(self):
        retries = {"retry_policy": {"max_attempts": 2, "initial_interval": "30s"}}
        self.pipeline("a\nb\nc\nd", extract={"max_concurrent": 1, **retries}, load=retries)
        self.files("bad-extract-a", "bad-load-b", "slow-extract-d")
        self.start()
        self.node.clock.step(10)
        self.assertEqual(self.did(), ["extract-a", "extract-b", "extract-c", "extract-d", "list", "load-b", "load-c"])

        self.files()
        self.node.clock.step(40)
        self.assertEqual(self.did(), ["load-b"])  # d has the only place of extract
        self.assertEqual((self.end()[0], self.did()), ("success", ["extract-a", "load-a", "load-d", "report"]))

    def test_some_values_name_the_item_that_a_trigger_repairs(self):
        self.pipeline('[{"who": "a", "mail": "m1"}, {"who": "b", "mail": "m2"}]', extract={"params": ["who", "mail"]})
        self.play("bad-extract-b")
        self.files()
        self.did()
        self.ctl_says("job", "trigger", "extract", "-p", "who=b")
        self.assertEqual((self.end()[0], self.did()), ("success", ["extract-b", "load-b", "report"]))


if __name__ == "__main__":
    unittest.main()
