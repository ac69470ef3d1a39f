# ctest: tier=ci
"""Hosts that differ from the cluster: orders that an agent cannot store, wrong clocks, and clones."""
import shutil
import unittest

from support.world import START, Fleet, Node, listens

from support.harness import instant, wait_for
from support.world_cases.problems import DAY_S, MINUTE_S
from support.world_cases.differences import Hosts


class SmallSteps(Hosts):
    def test_each_due_time_runs_once_in_each_place(self):
        fields = {"schedule": "*/2 * * * *", "missed_run_policy": "execute_all"}
        self.noting("assigned", **fields)
        self.noting("autonomous", autonomous=True, **fields)
        self.node.create(name="node", command=f"echo node - $CHRONOS_SCHEDULED_TIME >>{self.notes}", **fields)
        clock = self.node.clock
        for back_s, restarted in ((3, None), (300, None), (30, self.node), (300, self.fleet.agents["web-1"])):
            clock.step(362 - clock.now() % 120)
            if restarted:
                restarted.stop()
            clock.set(clock.now() - back_s)
            if restarted:
                restarted.start()
            clock.step(back_s + 130)

        for name in ("node", "assigned", "autonomous"):
            times = [instant(time) for job, _, time in self.starts() if job == name]
            self.assertEqual(times, list(range(int(START) + 60, int(clock.now()), 120)), name)
        self.assertEqual(self.problems(), [])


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

    def test_a_small_correction_repeats_no_early_run(self):
        self.noting("job", schedule="* * * * *", autonomous=True)
        self.fleet.agents["web-1"].skew(50)
        wait_for(self.starts, "the early run")
        self.fleet.agents["web-1"].skew(0)
        self.node.clock.step(75)
        self.assertEqual([(run["status"], run["reason"]) for run in self.node.executions("job")], [("skipped", "clock_ahead"), ("success", None)])
        self.assertEqual((len(self.starts()), self.problems()), (1, []))

    def test_the_own_result_of_a_time_counts_after_an_early_one(self):
        self.noting("job", f"test ! -e {self.folder}/broken", schedule="41 * * * *", autonomous=True)
        self.fleet.agents["web-1"].skew(350)
        wait_for(self.starts, "the early run")
        self.fleet.agents["web-1"].skew(0)
        (self.folder / "broken").touch()
        self.node.clock.step(375)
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


class Scopes(unittest.TestCase):
    def test_a_scope_sees_the_differences_of_its_own_hosts(self):
        with Node(listens()).require_token("r" * 40) as node, Fleet(node) as fleet:
            fleet.add("db-1", **{"for": {"team": "db"}})
            fleet.add("web-1", **{"for": {"team": "web"}})
            fleet.add("other-1", "other-2", "other-3")
            tokens = {team: node.post("/api/v1/tokens", {"name": team, "role": "operator", "tags": {"team": team}}).json["token"] for team in ("web", "mail")}
            web, mail = ({"Authorization": f"Bearer {token}"} for token in tokens.values())
            for name in "db-1", "web-1":
                fleet.agents[name].skew(-20)
            node.clock.step(MINUTE_S)
            whole, = node.get("/api/v1/problems").json["problems"]
            own, = node.get("/api/v1/problems", headers=web).json["problems"]
            self.assertEqual((whole["hosts"], own["id"], own["hosts"], own["count"]), (["db-1", "web-1"], whole["id"], ["web-1"], 1))
            self.assertNotIn("db-1", str(own))
            self.assertEqual([node.get("/api/v1/attention", headers=team).json["counts"]["problems"] for team in (web, mail)], [1, 0])
            path = f"/api/v1/problems/{own['id']}"
            self.assertEqual([node.get(path, headers=team).status for team in (web, mail)], [200, 404])
            self.assertEqual([node.post(f"{path}/{action}", body, headers=web).status for action, body in (("dismiss", {"comment": "no"}), ("retry", {}))],
                             [403, 409])


class Clones(Hosts):
    def setUp(self):
        super().setUp()
        self.real = self.fleet.agents["web-1"]

    def copy(self, number=1):
        """A running copy of web-1, with a boot id of its own."""
        clone = self.fleet.new_agent(f"clone-{number}")
        shutil.copytree(self.real.data_dir, clone.data_dir, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.sock", "runs"))
        (clone.data_dir / "boot").write_text("+" * 10 * number)
        clone.name = "web-1"
        return clone.spawn()

    def proved_clone(self):
        clone = self.copy()
        wait_for(lambda: self.problems("kind") == [("clone",)], "the problem")
        return clone

    def check_refused(self, *clones):
        self.node.clock.step(2 * MINUTE_S)
        self.assertEqual({clone.status()["state"] for clone in clones}, {"refused"})

    def test_two_machines_with_one_key_are_a_problem_until_one_stops(self):
        clone = self.copy()
        problem, = wait_for(self.problems, "the problem")
        self.assertEqual((problem["kind"], problem["hosts"]), ("clone", ["web-1"]))
        self.assertRegex(problem["cause"], r"two machines have its key, at 127\S+ and 127.*host replace")
        clone.stop()
        wait_for(lambda: not self.problems(), "its end")

    def test_a_clone_stays_refused_while_the_host_and_the_node_restart(self):
        self.noting("invoices")
        clone = self.proved_clone()
        self.real.stop()
        run = self.node.trigger("invoices")["id"]
        self.check_refused(clone)
        self.node.stop()
        self.node.start()
        self.check_refused(clone)
        self.assertEqual(self.starts(), [])

        self.real.boot()
        self.assertEqual(self.node.ended(run)["status"], "success")
        self.node.clock.step(10 * MINUTE_S)
        self.assertEqual(self.problems("kind"), [("clone",)])

    def test_the_proof_outlasts_the_problem(self):
        clone = self.proved_clone()
        clone.stop()
        wait_for(lambda: not self.problems(), "its end")
        self.real.stop()
        self.check_refused(clone.spawn())
        self.real.boot()

    def test_many_clones_stay_refused(self):
        clones = [self.copy(number) for number in range(1, 7)]
        self.node.clock.step(3 * MINUTE_S)
        self.real.stop()
        self.check_refused(*clones)
        self.real.boot()

    def test_a_replacement_makes_the_copy_the_real_host(self):
        clone = self.proved_clone()
        clone.stop()
        clone.join(self.api("POST", "/hosts/web-1/replace")["token"]).start()
        self.node.clock.step(15 * MINUTE_S)  # the other machine has the same key, and calls again
        clone.stop()
        self.check_refused(self.real)
        clone.boot()

    def test_a_replacement_with_a_new_key_ends_the_problem(self):
        clone = self.proved_clone()
        clone.stop()
        (clone.data_dir / "identity").unlink()
        clone.join(self.api("POST", "/hosts/web-1/replace")["token"]).start()
        wait_for(lambda: not self.problems(), "its end")
        clone.stop()
        self.real.stop()
        self.check_refused(self.real.spawn())


if __name__ == "__main__":
    unittest.main()
