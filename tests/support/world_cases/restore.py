"""The part of world/test_restore.py that other tests use too."""
from pathlib import Path

from support.world import START

from support.harness import instant, wait_for
from support.world_cases.differences import Hosts
from support.world_cases.problems import MINUTE_S


class Restore(Hosts):
    def problems(self, *members):
        """Without that of the restore itself, as in `told`. test_repair.py has it."""
        found = [problem for problem in super().problems() if problem["kind"] != "restore"]
        return [tuple(problem[member] for member in members) if members else problem for problem in found]

    def told(self, notifier="chat"):
        return [text for text in super().told(notifier) if not text.startswith("held the restore")]

    def snapshot(self):
        file = self.node.work / "snapshot"
        file.write_bytes(Path(self.api("POST", "/cluster/snapshots")["file"]).read_bytes())
        return file

    def restore(self, file, *flags):
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(file), *flags]
        self.node.start()

    def check_store(self):
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0, self.node.log()[-2000:])

    def test_a_command_finishes_and_keeps_its_lock(self):
        self.noting("long", "sleep 120", hosts=("web-1", "web-2"), is_all=True, locks=["db"])
        self.noting("other", locks=["db"])
        file = self.snapshot()
        run = self.trigger("long")
        self.restore(file)
        self.node.clock.step(20)
        other = self.trigger("other")
        self.assertEqual([self.node.execution(one)["status"] for one in (run, other)], ["running", "pending"])
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual(([self.node.execution(one)["status"] for one in (run, other)], len(self.starts())), (["success"] * 2, 3))

    def test_a_command_counts_for_concurrency(self):
        self.noting("long", "sleep 120", schedule="*/30 * * * * *", concurrency="forbid")
        file = self.snapshot()
        wait_for(self.starts, "a run")
        self.restore(file)
        self.node.clock.step(80)
        self.assertEqual((len(self.starts()), len(self.node.executions("long", status="running"))), (1, 1))

    def test_a_run_of_the_snapshot_gets_its_result(self):
        self.noting("long", "sleep 60")
        run = self.trigger("long")
        self.restore(self.snapshot())
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual((self.node.execution(run)["status"], self.problems()), ("success", []))

    def test_a_run_of_the_snapshot_keeps_its_lock_and_its_turn_and_is_not_retried(self):
        self.noting("long", "sleep 120; false", hosts=("web-*",), is_all=True, locks=["db"], retry_policy={"max_attempts": 3})
        self.noting("other", locks=["db"])
        self.noting("often", "sleep 120", schedule="*/30 * * * * *", concurrency="forbid")
        wait_for(self.starts, "a run")
        run = self.trigger("long")
        self.restore(self.snapshot())
        other = self.trigger("other")
        self.node.clock.step(80)
        self.assertEqual(([self.node.execution(one)["status"] for one in (run, other)], len(self.starts())), (["running", "pending"], 3))
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual([self.node.execution(one)["status"] for one in (run, other)], ["failed", "success"])
        self.assertEqual([name for name, _, _ in self.starts()].count("long"), 2)

    def end_runs_after_snapshot(self):
        places = {"one": {}, "all": {"hosts": ("web-*",), "is_all": True}, "away": {"hosts": ("web-2",)},
                  "turns": {"hosts": ("web-*",), "is_all": True, "rollout": {"at_once": 1}}}
        for name, fields in places.items():
            self.noting(name, "sleep 10", **fields)
        runs = [self.trigger(name) for name in places]
        file = self.snapshot()
        self.node.clock.step(30)
        return file, runs

    def test_a_run_of_the_snapshot_gets_the_result_that_the_old_cluster_had(self):
        file, runs = self.end_runs_after_snapshot()
        self.restore(file)
        self.node.clock.step(MINUTE_S)
        self.assertEqual(([self.node.execution(run)["status"] for run in runs], len(self.starts()), self.problems()), (["success"] * 4, 6, []))

    def test_a_run_of_the_snapshot_without_a_report_is_lost(self):
        file, runs = self.end_runs_after_snapshot()
        self.fleet.agents["web-2"].stop()
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual([(run["status"], run["reason"]) for run in map(self.node.execution, runs)], [("success", None)] + [("lost", "restored")] * 3)
        self.assertEqual((len(self.starts()), self.node.execution(runs[1])["hosts"]["unknown"]), (6, 1))

    def test_a_run_that_had_not_started_at_the_snapshot_finishes_and_keeps_its_lock(self):
        self.noting("late", "sleep 100", hosts=("web-*",), is_all=True, locks=["db"], rollout={"spread": "20s"})
        self.job("other", locks=["db"])
        run = self.trigger("late")
        file = self.snapshot()
        self.assertEqual(self.starts(), [])
        self.node.clock.step(25)
        self.restore(file)
        other = self.trigger("other")
        self.node.clock.step(30)
        self.assertEqual([self.node.execution(one)["status"] for one in (run, other)], ["running", "pending"])
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual(([self.node.execution(one)["status"] for one in (run, other)], len(self.starts())), (["success"] * 2, 2))

    def start_waiting_runs_after_snapshot(self, rest):
        """Each run waits in the snapshot, and then starts. The lock of each job has its name."""
        jobs = {"locked": {}, "any": {"hosts": ("web-*",)}, "all": {"hosts": ("web-*",), "is_all": True}, "moved": {"hosts": ("web-2",)},
                "approved": {"approval": {"others_only": False}}, "queued": {"concurrency": "queue"}}
        self.noting("first", "sleep 20", locks=["locked", "any", "all", "moved"])
        for name, fields in jobs.items():
            self.noting(name, f"mkdir {self.folder}/queued && exec sleep 20; {rest}" if name == "queued" else rest, locks=[name], **fields)
            self.job(f"beside-{name}", locks=[name])
        self.trigger("first")
        self.trigger("queued")
        runs = {name: self.trigger(name) for name in jobs}
        file = self.snapshot()
        self.assertEqual(len(self.starts()), 2)
        self.api("PATCH", "/jobs/moved", {"placement": {"hosts": ["web-1"]}})
        self.api("POST", f"/executions/{runs['approved']}/approve", {})
        self.node.clock.step(30)
        self.assertEqual(len(self.starts()), 9)
        return file, runs

    def statuses(self, runs):
        return {name: self.node.execution(run)["status"] for name, run in runs.items()}

    def test_a_run_that_waited_in_the_snapshot_finishes_and_holds_its_lock(self):
        file, runs = self.start_waiting_runs_after_snapshot("sleep 120")
        self.restore(file)
        others = {name: self.trigger(f"beside-{name}") for name in runs}
        self.node.clock.step(MINUTE_S)
        self.assertEqual((self.statuses(runs), self.statuses(others)), (dict.fromkeys(runs, "running"), dict.fromkeys(runs, "pending")))
        self.node.clock.step(MINUTE_S)
        self.assertEqual([self.statuses(runs), self.statuses(others)], [dict.fromkeys(runs, "success")] * 2)
        self.assertEqual((len(self.starts()), self.problems(), self.told()), (9, [], ["approval"]))
        self.assertEqual(self.node.execution(runs["approved"])["approval"]["state"], "approved")

    def test_a_run_that_waited_in_the_snapshot_gets_the_result_that_the_old_cluster_had(self):
        file, runs = self.start_waiting_runs_after_snapshot("exit 3")
        self.restore(file)
        self.node.clock.step(MINUTE_S)
        self.assertEqual((self.statuses(runs), len(self.starts())), (dict.fromkeys(runs, "failed"), 9))

    def test_a_host_that_returns_late_opens_its_lost_runs_again(self):
        file, runs = self.start_waiting_runs_after_snapshot("sleep 300")
        for agent in self.fleet.agents.values():
            agent.stop()
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual(self.statuses(runs), dict.fromkeys(runs, "lost"))
        for agent in self.fleet.agents.values():
            agent.start()
        self.node.clock.step(10)
        del runs["any"]  # it ends with the lease of its host
        others = {name: self.trigger(f"beside-{name}") for name in runs}
        self.assertEqual((self.statuses(runs), self.statuses(others)), (dict.fromkeys(runs, "running"), dict.fromkeys(runs, "pending")))
        self.restore(self.snapshot())
        others = {name: self.trigger(f"beside-{name}") for name in runs}
        self.assertEqual(self.statuses(others), dict.fromkeys(runs, "pending"))
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual((self.statuses(runs), self.statuses(others), len(self.starts())), (*[dict.fromkeys(runs, "success")] * 2, 9))
        self.assertEqual(self.problems("job_name"), [("any",)])
        self.check_store()

    def test_a_run_that_waited_in_the_snapshot_keeps_its_place(self):
        self.noting("job", "sleep 100", concurrency="queue")
        self.trigger("job")
        run = self.trigger("job")
        file = self.snapshot()
        self.node.clock.step(110)
        self.restore(file)
        runs = [run, self.trigger("job")]
        self.node.clock.step(MINUTE_S)
        self.assertEqual(([self.node.execution(one)["status"] for one in runs], len(self.starts())), (["running", "pending"], 2))

    def test_a_waiting_run_that_no_host_reports_is_lost_and_drops_no_trigger(self):
        self.node.create(name="first", schedule="@manually", command="sleep 600", locks=["db"])
        jobs = {"named": {}, "any": {"hosts": ("web-*",)}, "all": {"hosts": ("web-*",), "is_all": True}}
        for name, fields in jobs.items():
            self.noting(name, locks=["db"], concurrency="forbid", **fields)
        self.noting("asks", approval=True)
        self.trigger("first")
        runs = {name: self.trigger(name) for name in (*jobs, "asks")}
        file = self.snapshot()
        self.fleet.agents["web-2"].stop()
        self.restore(file)
        later = {name: self.trigger(name) for name in jobs}
        self.node.clock.step(10)
        self.assertEqual(self.node.execution(runs["any"])["reason"], "not_reported")
        self.fleet.agents["web-2"].start()
        self.node.clock.step(20)
        self.assertEqual({(run["status"], run["reason"]) for run in map(self.node.execution, runs.values())}, {("lost", "restored")})
        self.assertEqual((self.statuses(later), len(self.starts())), (dict.fromkeys(jobs, "success"), 4))

    def test_sets_and_steps_that_waited_in_the_snapshot_end_also_in_a_pause(self):
        self.noting("sets", "sleep 40", schedule="36 0 * * *", each=[{"who": who} for who in ("eu", "us", "cn")], max_concurrent=1)
        self.noting("above", "sleep 5")
        self.noting("below", depends_on=["above"])
        self.trigger("above")
        self.node.clock.step(1)
        self.api("POST", "/pauses", {"jobs": ["below"]})
        wait_for(lambda: len(self.starts()) == 2, "the first set")
        file = self.snapshot()
        wait_for(lambda: len(self.starts()) == 3, "the second set")
        self.fleet.agents["web-2"].stop()
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        results = [sorted(run["status"] for run in self.node.executions(name)) for name in ("sets", "below")]
        self.assertEqual((results, len(self.starts())), ([["lost", "success", "success"], ["lost"]], 3))

    def test_a_run_that_was_moved_off_a_dead_host_finishes(self):
        self.noting("job", "sleep 100", hosts=("web-2",))
        self.fleet.agents["web-2"].stop()
        self.node.clock.step(2 * MINUTE_S)
        run = self.trigger("job")
        file = self.snapshot()
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["web-1"]}})
        wait_for(self.starts, "the run")
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual((self.node.execution(run)["status"], self.node.execution(run)["host"], len(self.starts())), ("success", "web-1", 1))

    def test_a_job_that_was_moved_from_nodes_counts_once_its_host_reports(self):
        jobs = {"any": {}, "each": {"placement": "all"}, "locks": {"locks": ["db"]}}
        for name, fields in jobs.items():
            self.node.create(name=name, schedule="@manually", command="sleep 200", concurrency="queue", **fields)
        self.node.create(name="early", schedule="@manually", command="sleep 30", locks=["db"])
        self.job("other", locks=["db"])
        file = self.snapshot()
        for name in jobs:
            self.api("PATCH", f"/jobs/{name}", {"placement": {"hosts": ["web-1"]}})
        runs = {name: self.trigger(name) for name in jobs}
        self.fleet.agents["web-1"].stop()
        self.restore(file)
        self.assertEqual(self.node.execution(self.trigger("early"))["status"], "running")
        self.fleet.agents["web-1"].start()
        self.node.clock.step(10)
        later = {name: self.trigger(name) for name in ("any", "each", "other")}
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual((self.statuses(later), self.statuses(runs)), (dict.fromkeys(later, "pending"), dict.fromkeys(runs, "running")))
        self.node.clock.step(5 * MINUTE_S)
        self.assertEqual((self.statuses(later), self.statuses(runs)), (dict.fromkeys(later, "success"), dict.fromkeys(runs, "success")))

    def move(self, name, *hosts, is_all=False):
        self.api("PATCH", f"/jobs/{name}", {"placement": {"hosts": list(hosts), "all": is_all}})

    def on_nodes(self, name, rest="true", **fields):
        self.noting(name, rest, **fields)
        self.api("PATCH", f"/jobs/{name}", {"placement": None})

    def test_a_job_that_was_moved_to_all_hosts_records_each_of_them(self):
        """The hosts report one after the other. Only the last one fails, or still runs."""
        self.fleet.add("web-3")
        is_last = "[ $CHRONOS_NODE_ID = web-3 ]"
        self.on_nodes("runs", f"sleep 40; ! {is_last} || sleep 100", locks=["db"])
        self.on_nodes("fails", f"sleep 5; ! {is_last}")
        self.noting("named", f"sleep 5; ! {is_last}")
        self.job("other", locks=["db"])
        file = self.snapshot()
        runs = {}
        for name in "runs", "fails", "named":
            self.move(name, "web-*", is_all=True)
            runs[name] = self.trigger(name)
        for name in "web-2", "web-3":
            self.fleet.agents[name].stop()
        self.restore(file, "--restore-catch-up")
        for name in "web-2", "web-3":
            self.node.clock.step(30)
            self.fleet.agents[name].start()
        self.node.clock.step(10)
        other = self.trigger("other")
        self.assertEqual(self.statuses(runs | {"other": other}), {"runs": "running", "fails": "failed", "named": "failed", "other": "pending"})
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual([[status for status, _ in self.fleet.results(run).values()] for run in runs.values()],
                         [["success"] * 3, *[["success", "success", "failed"]] * 2])
        self.assertEqual((sorted(self.problems("job_name")), self.node.execution(other)["status"]), ([("fails",), ("named",)], "success"))
        self.check_store()

    def test_a_catch_up_leaves_out_a_job_that_was_moved_from_nodes(self):
        for name in "one", "all", "each", "stays":
            self.on_nodes(name, schedule="30 36 0 * * *" if name == "stays" else "36 0 * * *")
        self.api("PATCH", "/jobs/each", {"placement": "all"})
        self.on_nodes("later", schedule="38 0 * * *")
        file = self.snapshot()
        for name in "one", "all", "each":
            self.move(name, "web-*", is_all=name == "all")
        wait_for(lambda: len(self.starts()) == 4, "the runs")
        self.node.stop()
        for agent in self.fleet.agents.values():
            agent.stop()
        self.node.clock.set(START + 170)
        self.restore(file, "--restore-catch-up")
        self.node.clock.step(20)
        self.assertEqual([name for name, _, _ in self.starts()[4:]], ["later"])
        for agent in self.fleet.agents.values():
            agent.start()
        self.node.clock.step(20)
        self.assertEqual(([name for name, _, _ in self.starts()[4:]], self.problems()), (["later", "stays"], []))
        self.assertEqual([run["status"] for name in ("one", "all", "each") for run in self.node.executions(name)], ["success"] * 3)

    def test_a_run_that_waited_for_a_node_and_was_moved_gets_its_result(self):
        self.node.create(name="first", schedule="@manually", command="sleep 20", locks=["db"])
        jobs = {"ends": "true", "fails": "false", "runs": "sleep 100", "all": "sleep 100", "call": "sleep 100", "stays": "true"}
        for name, rest in jobs.items():
            self.on_nodes(name, rest, locks=[name], params={"who": "eu"}, retry_policy={"max_attempts": 1})
        self.api("PATCH", "/jobs/first", {"locks": list(jobs)})
        self.job("other", locks=["runs"])
        self.trigger("first")
        self.api("POST", "/jobs/call/calls", {})
        runs = {name: self.trigger(name, who="us") for name in jobs if name != "call"}
        file = self.snapshot()
        for name in jobs.keys() - {"stays"}:
            self.move(name, "web-*", is_all=name == "all")
        self.node.clock.step(30)
        self.restore(file)
        self.node.clock.step(20)
        other = self.trigger("other")
        self.assertEqual(self.statuses(runs | {"other": other}),
                         {"ends": "success", "fails": "failed", "runs": "running", "all": "running", "stays": "lost", "other": "pending"})
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual(self.statuses(runs | {"other": other}), dict.fromkeys([*runs, "other"], "success") | {"fails": "failed", "stays": "lost"})
        self.assertEqual(sorted(self.problems("job_name")), [("fails",), ("first",), ("stays",)])
        self.assertEqual(sorted(name for name, _, _ in self.starts() if name != "call"), ["all", "all", "ends", "fails", "runs", "stays"])
        self.assertIn(("success", "web-1"), [(run["status"], run.get("host")) for run in self.node.executions("call")])
        self.check_store()

    def test_an_assigned_attempt_gets_its_result_and_is_not_sent_again(self):
        """The snapshot has the assignments, and no start. One assignment has not reached its host."""
        for name in "sent", "unsent":
            self.noting(name, "sleep 30", hosts=("web-*",), is_all=True)
        sent = self.api("POST", "/jobs/sent/trigger", {})["id"]
        self.fleet.agents["web-2"].stop()
        unsent = self.api("POST", "/jobs/unsent/trigger", {})["id"]
        self.restore(self.snapshot())
        self.fleet.agents["web-2"].start()
        self.node.clock.step(MINUTE_S)
        self.assertEqual((self.node.execution(sent)["status"], self.fleet.results(unsent), len(self.starts())),
                         ("success", {"web-1": ("success", None), "web-2": ("unknown", "restored")}, 3))

    def test_a_later_attempt_of_a_run_of_the_snapshot_finishes(self):
        self.noting("job", f"sleep 10; mkdir {self.folder}/tried && exit 1; sleep 60", retry_policy={"max_attempts": 2, "initial_interval": "1s"})
        run = self.trigger("job")
        file = self.snapshot()
        wait_for(lambda: len(self.starts()) == 2, "the retry")
        self.restore(file)
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual((self.node.execution(run)["status"], len(self.starts()), self.problems()), ("success", 2, []))

    def test_a_later_run_covers_only_work_with_its_values(self):
        self.noting("sets", "sleep 60", each=[{"who": "eu"}, {"who": "us"}])
        self.noting("job", f"test ! -e {self.folder}/broken && sleep 60", params={"who": "eu"}, concurrency="allow")
        self.job("below", depends_on=["job"])
        (self.folder / "broken").touch()
        self.trigger("job")
        (self.folder / "broken").unlink()
        file = self.snapshot()
        runs = [self.trigger("sets", who="us"), self.trigger("job", who="us")]
        self.restore(file)
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual([(run["status"], run.get("params")) for run in map(self.node.execution, runs)], [("success", {"who": "us"}), ("success", None)])
        self.assertEqual((self.problems("job_name"), self.node.executions("below", status="success")), ([("job",)], []))
        run = self.trigger("job")
        self.restore(file)
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual((self.node.execution(run)["params"], self.problems()), ({"who": "eu"}, []))

    def test_a_rollout_that_a_restore_has_cut_is_no_success(self):
        self.noting("job", "sleep 20", hosts=("web-*",), is_all=True, schedule="36 0 * * *", rollout={"at_once": 1})
        self.job("below", depends_on=["job"])
        file = self.snapshot()
        wait_for(self.starts, "a run")
        self.restore(file)
        self.node.clock.step(MINUTE_S)
        run, = self.node.executions("job")
        self.assertEqual((run["status"], run["trigger"], self.fleet.results(run["id"])),
                         ("lost", "schedule", {"web-1": ("success", None), "web-2": ("unknown", "restored")}))
        self.assertEqual((self.problems("job_name"), self.node.executions("below", status="success")), ([("job",)], []))
        self.api("POST", "/jobs/job/retry", {"include_lost": True})
        self.node.clock.step(MINUTE_S)
        self.assertEqual(([host for _, host, _ in self.starts()], self.problems()), (["web-1", "web-2"], []))
        self.assertEqual(len(self.node.executions("below", status="success")), 1)

    def test_nothing_repeats_a_run_whose_values_are_unknown(self):
        self.noting("job", "sleep 20; false", params={"who": "eu"})
        file = self.snapshot()
        run = self.trigger("job", who="us")
        self.restore(file)
        self.node.clock.step(MINUTE_S)
        for path in "/jobs/job/retry", f"/runs/{run}/replay", f"/rounds/{run}/resume":
            self.assertIn("a restore has lost the values", str(self.api("POST", path, {}, 409)))
        self.assertEqual((len(self.starts()), self.problems("subject")), (1, [("job (due 2035-01-01 00:35:00 UTC, unknown values)",)]))
        self.assertNotIn("has_overrides", self.api("GET", f"/executions/{run}?overview=true"))

    def test_locks_and_due_times_wait_for_the_report_of_a_host(self):
        self.noting("long", "sleep 300", locks=["db"])
        self.noting("often", "sleep 300", schedule="*/10 * * * * *")
        self.job("other", locks=["db"])
        self.job("free", locks=["own"])
        file = self.snapshot()
        self.trigger("long")
        wait_for(lambda: len(self.starts()) == 2, "both runs")
        self.fleet.agents["web-1"].stop()
        self.restore(file)
        runs = [self.trigger(name) for name in ("other", "free")]
        self.node.clock.step(12)
        self.fleet.agents["web-1"].start()
        self.node.clock.step(MINUTE_S)
        self.assertEqual(([self.node.execution(run)["status"] for run in runs], len(self.starts())), (["pending", "success"], 2))

    def test_a_catch_up_leaves_out_what_hosts_have_run(self):
        jobs = {"runs": ("sleep 200", {}), "ends": ("sleep 20", {}), "sets": ("sleep 20", {"each": [{"who": "eu"}, {"who": "us"}], "max_concurrent": 1})}
        for name, (rest, fields) in jobs.items():
            self.noting(name, rest, schedule="36 0 * * *", **fields)
        self.noting("missed", schedule="30 36 0 * * *")
        self.noting("dead", hosts=("web-2",), schedule="30 36 0 * * *")
        file = self.snapshot()
        wait_for(lambda: len(self.starts()) == 3, "the runs")
        self.node.stop()
        self.fleet.agents["web-2"].stop()
        self.node.clock.step(MINUTE_S)
        self.restore(file, "--restore-catch-up")
        self.node.clock.step(MINUTE_S)
        self.assertEqual((self.node.executions("missed"), self.node.executions("dead")), ([], []))
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual(sorted(name for name, _, _ in self.starts()), ["ends", "missed", "runs", "sets", "sets"])
        self.assertEqual([(run["status"], run["trigger"]) for run in self.node.executions("runs")], [("success", "schedule")])
        self.assertEqual(sorted(run["params"]["who"] for run in self.node.executions("sets")), ["eu", "us"])
        self.assertEqual(len(self.node.executions("dead")), 1)

    def test_a_catch_up_leaves_out_what_only_the_old_cluster_had_recorded(self):
        jobs = {"good": ("sleep 5", {}), "bad": ("exit 3", {}), "all": ("true", {"hosts": ("web-*",), "is_all": True}), "moved": ("true", {}),
                "sets": ("true", {"each": [{"who": "eu"}, {"who": "us"}]}),
                "often": ("true", {"schedule": "*/10 * * * * *", "missed_run_policy": "execute_all", "catchup_limit": 100})}
        for name, (rest, fields) in jobs.items():
            self.noting(name, rest, **{"schedule": "36 0 * * *"} | fields)
        self.noting("below", depends_on=["good"])
        file = self.snapshot()
        self.api("PATCH", "/jobs/moved", {"placement": {"hosts": ["web-2"]}})
        self.node.clock.step(3 * MINUTE_S)
        before = [start for start in self.starts() if start[0] != "often"]
        self.node.stop()
        self.node.clock.step(MINUTE_S)
        self.restore(file, "--restore-catch-up")
        self.node.clock.step(MINUTE_S + 5)
        self.assertEqual([start for start in self.starts() if start[0] != "often"], before)
        times = sorted(instant(time) for name, _, time in self.starts() if name == "often")
        self.assertEqual(times, list(range(int(times[0]), int(self.node.clock.now()) + 1, 10)))
        results = {name: [(run["status"], run["reason"]) for run in self.node.executions(name)] for name in ("good", "bad", "all", "below")}
        self.assertEqual(results, {"good": [("success", None)], "bad": [("failed", None)], "all": [("success", None)],
                                   "below": [("skipped", "restored"), ("success", None)]})
        good, = self.node.executions("good")
        self.assertEqual((round(instant(good["started_at"]) - START), round(good["duration_ms"] / 1000)), (MINUTE_S, 5))

    def test_a_catch_up_knows_more_runs_than_retention_keeps_and_misses_none_of_them(self):
        self.noting("each", schedule="* * * * * *", missed_run_policy="execute_all", catchup_limit=1000)
        self.noting("newest", schedule="* * * * *")
        file = self.snapshot()
        self.node.clock.step(130)
        self.fleet.agents["web-2"].stop()
        self.restore(file, "--restore-catch-up")
        self.node.clock.step(5)
        self.fleet.agents["web-2"].start()
        self.node.clock.step(10)
        starts = [tuple(start) for start in self.starts()]
        self.assertEqual((len(set(starts)), self.problems(), self.told()), (len(starts), [], []))
        self.assertEqual([(one["count"], one["reason"]) for one in self.api("GET", "/jobs/newest/missed")["missed"]], [(1, "restored")])
        self.assertGreater(len(starts), 140)

    def test_nothing_starts_beside_a_command_that_is_not_reported_yet(self):
        """The second start of each job would overlap its first one."""
        jobs = {"triggered": {}, "called": {}, "any": {"hosts": ("web-*",)}, "all": {"hosts": ("web-*",), "is_all": True}, "moved": {"hosts": ("web-2",)},
                "urgent": {"schedule": "*/10 * * * * *", "missed_run_policy": "ignore", "hosts": ("web-*",)},
                "limited": {"schedule": "*/10 * * * * *", "concurrency": "allow", "max_concurrent": 1, "hosts": ("web-*",)}}
        for name, fields in jobs.items():
            self.noting(name, "sleep 200", on_lease_loss="continue", **fields)
        asked = [name for name, fields in jobs.items() if "schedule" not in fields]
        file = self.snapshot()
        self.api("PATCH", "/jobs/moved", {"placement": {"hosts": ["web-1"]}})
        self.fleet.agents["web-2"].stop()
        self.node.clock.step(3)
        for name in asked:
            self.trigger(name)
        wait_for(lambda: len(self.starts()) == len(jobs), "the runs")
        self.fleet.agents["web-1"].stop()
        self.restore(file)
        self.fleet.agents["web-2"].start()
        self.api("POST", "/jobs/called/calls", {})
        runs = [self.trigger(name) for name in asked if name != "called"]
        self.node.clock.step(MINUTE_S)
        self.assertEqual({(run["status"], run["reason"]) for run in map(self.node.execution, runs)}, {("pending", "not_reported")})
        self.fleet.agents["web-1"].start()
        self.node.clock.step(MINUTE_S)
        self.assertEqual([start[:2] for start in self.starts()[len(jobs):]], [["all", "web-2"]])
        self.node.clock.step(5 * MINUTE_S)
        self.assertEqual({run["status"] for name in asked for run in self.node.executions(name)}, {"success", "lost"})
        self.assertEqual([self.node.execution(run)["status"] for run in runs], ["success"] * len(runs))
        self.assertEqual(len(self.node.executions("called", status="success")), 2)

    def test_the_wait_ends_with_the_last_report_or_after_two_minutes(self):
        self.noting("job")
        for seconds in 10, 2 * MINUTE_S + 1:
            self.restore(self.snapshot())
            run = self.trigger("job")
            self.node.clock.step(seconds - 5)
            self.assertTrue(seconds == 10 or self.node.execution(run)["status"] == "pending")
            self.node.clock.step(5)
            self.assertEqual(self.node.execution(run)["status"], "success")
            self.fleet.agents["web-2"].stop()

    def test_an_edit_during_the_wait_drops_its_due_times_with_a_reason(self):
        self.noting("job", schedule="36 0 * * *")
        file = self.snapshot()
        wait_for(self.starts, "a run")
        self.node.clock.step(5)
        self.fleet.agents["web-1"].stop()
        self.restore(file, "--restore-catch-up")
        self.api("PATCH", "/jobs/job", {"schedule": "@daily"})
        self.fleet.agents["web-1"].start()
        self.node.clock.step(MINUTE_S)
        self.assertEqual((len(self.starts()), [one["reason"] for one in self.api("GET", "/jobs/job/missed")["missed"]]), (1, ["restored"]))

    def test_a_job_that_was_made_autonomous_elsewhere_runs_on_one_host(self):
        places = {"named": ("web-1",), "any": ("web-*",), "edited": ("web-1",), "rescheduled": ("web-1",)}
        for name, hosts in places.items():
            self.noting(name, hosts=hosts, schedule="*/5 * * * * *")
        file = self.snapshot()
        for name in places:
            self.api("PATCH", f"/jobs/{name}", {"placement": {"hosts": ["web-2"]}, "autonomous": True})
        self.node.clock.step(20)
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual({self.health(name) for name in places}, {"held"})
        self.api("PATCH", "/jobs/edited", {"description": "edited"})
        self.api("PATCH", "/jobs/rescheduled", {"schedule": "*/10 * * * * *"})
        for name in "named", "any":
            self.api("POST", "/host-jobs/drop", {"job": self.api("GET", f"/jobs/{name}")["id"], "host": "web-2"})
        self.node.clock.step(MINUTE_S + 2)
        for name in places:
            with self.subTest(name):
                starts = [(time, host) for job, host, time in self.starts() if job == name]
                self.assertEqual((len(dict(starts)), self.health(name)), (len(starts), "ok"), starts)
                self.assertEqual(self.api("GET", f"/jobs/{name}/hosts")["copies"], [])
                self.assertGreater(instant(starts[-1][0]), self.node.clock.now() - 11)

    def test_a_job_that_was_moved_runs_on_one_host(self):
        self.noting("job", schedule="*/5 * * * * *", autonomous=True)
        wait_for(self.starts, "a run")
        file = self.snapshot()
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["web-2"]}})
        wait_for(lambda: self.starts()[-1][1] == "web-2", "the move")
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        times = [time for _, _, time in self.starts()]
        self.assertEqual((len(times), self.starts()[-1][1], self.health("job")), (len(set(times)), "web-2", "held"))

    def test_an_edit_replaces_a_newer_copy_whenever_its_host_returns(self):
        """Each job was moved after the snapshot. The edit repeats the move, or leaves the job where the snapshot has it."""
        moves, stays = {"placement": {"hosts": ["web-2"]}}, {"description": "edited"}
        edits = {"early-moves": moves, "early-stays": stays, "late-moves": moves, "late-stays": stays, "dropped-stays": None,
                 "early-assigned": stays}
        for name in edits:
            self.noting(name, schedule="*/5 * * * * *", autonomous="assigned" not in name, missed_run_policy="execute_all", concurrency="allow")
        wait_for(self.starts, "a run")
        file = self.snapshot()
        for name in edits:
            self.api("PATCH", f"/jobs/{name}", {**moves, "autonomous": True})
        self.node.clock.step(20)
        self.fleet.agents["web-2"].stop()
        self.restore(file)
        for when in ("early", "late"):
            for name in (name for name in edits if name.startswith(when)):
                self.api("PATCH", f"/jobs/{name}", edits[name])
            if when == "early":
                self.node.clock.step(10)
                self.fleet.agents["web-2"].start()
                self.node.clock.step(30)
        self.api("POST", "/host-jobs/drop", {"job": self.api("GET", "/jobs/dropped-stays")["id"], "host": "web-2"})
        self.node.clock.step(30)
        for name in edits:
            with self.subTest(name):
                starts = [(time, host) for job, host, time in self.starts() if job == name]
                host = "web-2" if name.endswith("moves") else "web-1"
                self.assertEqual((len(dict(starts)), starts[-1][1]), (len(starts), host), starts)
                self.assertEqual([(copy["host"], copy["stage"]) for copy in self.api("GET", f"/jobs/{name}/hosts")["copies"]], [] if "assigned" in name else [(host, "active")])
