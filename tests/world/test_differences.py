"""Hosts that differ from the cluster: orders that an agent cannot store, wrong clocks, clones, and what hosts still do after a restore."""
import shutil
import unittest
from pathlib import Path

from world import START, Fleet

from harness import instant, wait_for
from test_problems import DAY_S, MINUTE_S, Case


class Hosts(Case):
    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2")
        self.notes = self.folder / "notes"
        self.notes.touch()

    def noting(self, name, rest="true", hosts=("web-1",), is_all=False, **fields):
        self.node.create(name=name, command=f"echo {name} $CHRONOS_NODE_ID $CHRONOS_SCHEDULED_TIME >>{self.notes}; {rest}",
                         placement={"hosts": list(hosts), "all": is_all}, **{"schedule": "@manually"} | fields)

    def starts(self):
        return [line.split() for line in self.notes.read_text().splitlines()]

    def snapshot(self):
        file = self.node.work / "snapshot"
        file.write_bytes(Path(self.api("POST", "/cluster/snapshots")["file"]).read_bytes())
        return file

    def restore(self, file, *flags):
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(file), *flags]
        self.node.start()


class Orders(Hosts):
    def block(self):
        """The agent cannot replace the file of its job."""
        file, = (self.fleet.agents["web-1"].data_dir / "copies").glob("job_*")
        file.unlink()
        (file / "in-the-way").mkdir(parents=True)
        return file

    def disable_while_blocked(self):
        self.noting("job", schedule="*/20 * * * * *", autonomous=True)
        wait_for(self.starts, "a run")
        self.node.clock.step(1)
        file = self.block()
        self.api("PATCH", "/jobs/job", {"enabled": False})
        count = len(self.starts())
        self.node.clock.step(50)
        self.assertEqual(self.problems(), [])
        self.node.clock.step(20)
        self.assertEqual((self.problems("kind", "job_name", "hosts"), len(self.starts())), ([("order", "job", ["web-1"])], count))
        return file

    def test_an_order_is_repeated_and_its_problem_ends(self):
        file = self.disable_while_blocked()
        self.assertIn("web-1: has not confirmed the present version: cannot store the job", self.events()[0]["summary"])
        index = self.node.status()["applied_index"]
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual(self.node.status()["applied_index"], index)
        shutil.rmtree(file)
        self.node.clock.step(5 * MINUTE_S)
        self.assertEqual((self.problems(), self.told()), ([], ["held", "recovered"]))

    def test_a_dismissed_difference_stays_so_on_a_new_link(self):
        self.disable_while_blocked()
        self.dismiss(self.problems()[0])
        self.node.stop()
        self.node.start()
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual((self.problems(), self.told()), ([], ["held", "recovered"]))

    def test_a_removed_host_leaves_its_problem(self):
        self.disable_while_blocked()
        self.node.delete("/api/v1/hosts/web-1")
        self.assertEqual(self.problems(), [])


class Clocks(Hosts):
    def skew(self, seconds):
        for agent in self.fleet.agents.values():
            agent.skew(seconds)

    def test_a_skew_is_a_problem_of_the_host_or_of_the_node(self):
        self.fleet.add("web-3")
        self.fleet.agents["web-1"].skew(-20)
        problem, = wait_for(self.problems, "the problem")
        self.assertEqual((problem["kind"], problem["hosts"], self.api("GET", "/hosts/web-1")["clock_skew_ms"]), ("clock", ["web-1"], -20000))
        self.skew(40)
        self.node.clock.step(MINUTE_S)
        problem, = self.problems()
        self.assertEqual((len(problem["hosts"]), "check NTP on that node" in problem["cause"]), (3, True))
        self.skew(0)
        self.node.clock.step(MINUTE_S)
        self.assertEqual(self.problems(), [])

    def test_a_time_that_a_host_has_run_early_is_not_missed(self):
        self.noting("one", schedule="36 0 * * *", autonomous=True, deadline="1m")
        self.noting("all", hosts=("web-*",), is_all=True, schedule="* * * * *", autonomous=True)
        self.fleet.agents["web-1"].skew(20)
        self.node.clock.step(5 * MINUTE_S + 15)
        self.assertEqual(self.problems("kind"), [("clock",)])
        self.assertEqual([(run["status"], run["reason"]) for run in self.node.executions("one")], [("skipped", "clock_ahead"), ("success", None)])
        self.assertEqual({run["status"] for run in self.node.executions("all")}, {"success"})

    def test_the_own_result_of_a_time_counts_after_an_early_one(self):
        self.noting("job", f"test ! -e {self.folder}/broken", schedule="* * * * *", autonomous=True)
        self.fleet.agents["web-1"].skew(50)
        wait_for(self.starts, "the early run")
        self.fleet.agents["web-1"].skew(0)
        (self.folder / "broken").touch()
        self.node.clock.step(75)
        self.assertEqual([run["status"] for run in self.node.executions("job")], ["failed", "success"])

    def test_a_node_that_was_a_day_ahead_leaves_nothing_missed(self):
        jobs = {"daily": {"schedule": "0 2 * * *"}, "often": {"schedule": "*/5 * * * *"},
                "each": {"schedule": "@hourly", "deadline": "10m"}}
        for name, fields in jobs.items():
            self.noting(name, autonomous=True, **fields)
            self.noting(f"all-{name}", hosts=("web-*",), is_all=True, autonomous=True, missed_run_policy="ignore", **fields)
            self.job(f"node-{name}", missed_run_policy="ignore", every_run_counts=name == "each", **fields)
        self.job("below", depends_on=["daily"])
        self.node.clock.step(5)
        for seconds in (DAY_S, -DAY_S):
            self.skew(-max(seconds, 0))
            self.node.clock.set(self.node.clock.now() + seconds)
            self.node.clock.step(9)
        self.assertEqual(self.problems("subject", "cause"), [])
        self.node.clock.set(START + 24 * MINUTE_S)
        self.node.clock.step(62 * MINUTE_S)
        self.assertEqual(self.problems("subject", "cause"), [])
        self.assertEqual([instant(time) - START for name, _, time in self.starts() if name == "each"], [25 * MINUTE_S, 85 * MINUTE_S])


class Clones(Hosts):
    def test_two_machines_with_one_key_are_a_problem_until_one_stops(self):
        clone = self.fleet.new_agent("clone")
        shutil.copytree(self.fleet.agents["web-1"].data_dir, clone.data_dir, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.sock", "runs"))
        (clone.data_dir / "boot").write_text("+")
        clone.spawn()
        problem, = wait_for(self.problems, "the problem")
        self.assertEqual((problem["kind"], problem["hosts"]), ("clone", ["web-1"]))
        self.assertRegex(problem["cause"], r"two machines have its key, at 127\S+ and 127")
        clone.stop()
        wait_for(lambda: not self.problems(), "its end")


class Restore(Hosts):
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

    def test_a_run_of_the_snapshot_without_a_report_is_lost(self):
        places = {"one": {}, "any": {"hosts": ("web-*",)}, "all": {"hosts": ("web-*",), "is_all": True}, "away": {"hosts": ("web-2",)},
                  "turns": {"hosts": ("web-*",), "is_all": True, "rollout": {"at_once": 1}}}
        for name, fields in places.items():
            self.noting(name, "sleep 10", **fields)
        runs = [self.trigger(name) for name in places]
        file = self.snapshot()
        self.node.clock.step(30)
        self.fleet.agents["web-2"].stop()
        self.restore(file)
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual([(run["status"], run["reason"]) for run in map(self.node.execution, runs)], [("lost", "restored")] * len(runs))
        self.assertEqual((len(self.starts()), self.node.execution(runs[2])["hosts"]["unknown"]), (7, 2))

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
        self.assertEqual((len(self.starts()), self.problems("job_name")), (1, [("job",)]))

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
        self.assertEqual((len(self.node.executions("missed")), self.node.executions("dead")), (1, []))
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual(sorted(name for name, _, _ in self.starts()), ["ends", "missed", "runs", "sets", "sets"])
        self.assertEqual([(run["status"], run["trigger"]) for run in self.node.executions("runs")], [("success", "schedule")])
        self.assertEqual(sorted(run["params"]["who"] for run in self.node.executions("sets")), ["eu", "us"])
        self.assertEqual(len(self.node.executions("dead")), 1)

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


if __name__ == "__main__":
    unittest.main()
