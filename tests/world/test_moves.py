# ctest: tier=ci
"""An operator acts while a host is away: work that has not started belongs to the job, and no due time is lost or done twice."""
import unittest

from support.world import START

from support.harness import rfc3339, wait_for
from support.world_cases.moves import EACH_10_S, MovesCase


class Unstarted(MovesCase):
    def test_it_takes_the_present_placement_and_version(self):
        targets = {"host": {"hosts": ["db-2"]}, "any": {"hosts": ["db-2*"]}, "all": {"hosts": ["db-2*"], "all": True}, "node": "any", "same": None}
        self.stop("db-1")
        for name, placement in targets.items():
            self.job(name, concurrency="queue_all")
            self.node.trigger(name)
            self.node.trigger(name)
            self.api("PATCH", f"/jobs/{name}", {"command": self.command("new"), **({"placement": placement} if placement else {})})
        self.fleet.agents["db-1"].start()
        self.step(10)
        for name in targets:
            self.assertEqual(self.starts(name), [("new", {"node": "node-1", "same": "db-1"}.get(name, "db-2"))] * 2, name)
            self.assertEqual({(run["status"], run["job_version"]) for run in self.node.executions(name)}, {("success", 2)})

    def test_a_queued_run_that_cannot_move_leaves_the_log_quiet(self):
        self.job("job", rest="sleep 60", placement="any", concurrency="queue_all")
        self.node.trigger("job")
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["db-1"]}})
        queued = self.node.trigger("job")["id"]
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["db-*"], "all": True}})
        self.api("PATCH", "/jobs/job", {"placement": "all"})

        before = self.node.status()["applied_index"]
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["db-1"], "all": True}})
        self.step(10)
        self.assertLess(self.node.status()["applied_index"] - before, 10)
        self.assertEqual((self.node.ended(queued)["reason"], len(self.problems())), ("no_host", 1))

    def test_a_run_for_some_hosts_follows_and_never_widens(self):
        some, all = {"hosts": ["db-1", "db-2"]}, {"hosts": ["db-1", "db-2"], "all": True}
        cases = {"same": (all, all, ["db-1"]), "wider": (all, {"hosts": ["db-*"], "all": True}, ["db-1", "db-3"]), "one": (all, {"hosts": ["db-3"]}, ["db-3"]),
                 "any": (some, {"hosts": ["db-2", "db-3"]}, ["db-3"]), "off": (all, {"hosts": ["db-2"], "all": True}, []),
                 "node": (some, "any", []), "all": (some, all, [])}
        self.stop("db-1")
        for name, (before, after, _) in cases.items():
            self.job(name, placement=before, concurrency="queue_all")
            for _ in range(2):
                self.api("POST", f"/jobs/{name}/trigger", {"hosts": ["!db-2"]})
            self.api("PATCH", f"/jobs/{name}", {"command": self.command("new"), "placement": {"all": False, **after} if after != "any" else after})
        self.fleet.agents["db-1"].start()
        self.step(10)
        for name, (_, _, hosts) in cases.items():
            self.assertEqual(sorted(self.starts(name)), sorted([("new", host) for host in hosts] * 2), name)
            self.assertEqual([run["reason"] for run in self.node.executions(name)], [None if hosts else "no_host"] * 2, name)
        self.assertEqual({subject.split()[0] for subject in self.problems()}, {"off", "node", "all"})

    def test_sets_and_their_waiting_steps_follow(self):
        places = {"host": {"hosts": ["db-2"], "all": False}, "all": {"hosts": ["db-2*"], "all": True}, "node": "any"}
        moves = {f"{'all' if is_all else 'host'}-to-{name}": (is_all, place) for is_all in (False, True) for name, place in places.items()}
        self.stop("db-1")
        for name, (is_all, _) in moves.items():
            self.job(name, all=is_all, each=[{"part": part} for part in "abc"], max_concurrent=2, concurrency="queue_all")
            self.job(f"step-{name}", all=is_all, schedule=None, depends_on=[name])
            self.node.trigger(name)
            self.node.trigger(name)
        for prefix in "", "step-":
            for name, (_, place) in moves.items():
                self.api("PATCH", f"/jobs/{prefix}{name}", {"command": self.command("$CHRONOS_PARAM_PART", "sleep 1"), "placement": place})
            self.step(10)
        for name, (_, place) in moves.items():
            host = "node-1" if place == "any" else "db-2"
            self.assertEqual(sorted(self.starts(name)), [(part, host) for part in "aabbcc"], name)
            self.assertEqual(set(self.starts(f"step-{name}")), {(part, host) for part in "abc"}, name)
            rounds = [self.api("GET", f"/rounds/{run['id']}")["status"] for run in self.node.executions(name)]
            self.assertEqual(rounds, ["success"] * 6, name)
        self.assertEqual(self.problems(), [])

    def test_a_run_that_no_link_has_sent_moves_when_that_is_known(self):
        self.job("job")
        self.fleet.agents["db-1"].stop()
        self.step(0.5)
        self.node.trigger("job")
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["db-2"]}})
        self.step(10)
        self.assertEqual(self.starts("job"), [("old", "db-2")])

    def test_a_replay_and_an_approved_run_keep_their_version(self):
        self.job("replayed")
        self.job("approved", approval={})
        first = self.fleet.run("replayed")
        self.stop("db-1")
        self.api("POST", f"/executions/{first['id']}/replay")
        self.api("POST", f"/executions/{self.node.trigger('approved')['id']}/approve", {})
        for name in "replayed", "approved":
            self.api("PATCH", f"/jobs/{name}", {"command": self.command("new"), "placement": {"hosts": ["db-2"]}})
        self.fleet.agents["db-1"].start()
        self.step(10)
        self.assertEqual((self.starts("replayed"), self.starts("approved")), ([("old", "db-1"), ("old", "db-2")], [("old", "db-1")]))

    def test_a_run_that_waits_for_approval_moves_and_keeps_its_version_and_its_timeout(self):
        self.stop("db-1")
        runs = {}
        for name, is_all, to_all in ("one", False, False), ("all", True, True), ("narrow", True, False), ("late", False, False):
            self.job(name, all=is_all, approval={"timeout": "20s"})
            runs[name] = self.node.trigger(name)["id"]
            self.api("PATCH", f"/jobs/{name}", {"command": self.command("new"), "placement": {"hosts": ["db-2"], "all": to_all}})
        self.step(5)
        self.assertEqual(self.notes.read_text(), "")
        late = runs.pop("late")
        for name, run in runs.items():
            self.api("POST", f"/executions/{run}/approve", {})
            self.assertEqual((self.node.ended(run)["status"], self.starts(name)), ("success", [("old", "db-2")]), name)
        self.assertEqual(self.node.ended(late)["reason"], "approval_timeout")

    def test_a_host_that_the_job_no_longer_names_leaves_the_rollout(self):
        self.stop("db-1")
        self.job("job", "db-*", all=True)
        self.node.create(name="below", depends_on=["job"], command=self.command())
        run = self.node.trigger("job")["id"]
        self.step(5)
        answer, = self.api("GET", f"/jobs/below/explain?at={rfc3339(int(self.node.clock.now()))}")["answers"]
        self.assertEqual((answer["result"], "runs after job, whose run" in answer["detail"]), ("waiting", True))
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["db-*", "!db-1"], "all": True}})
        self.step(1)
        self.assertEqual((self.node.execution(run)["status"], len(self.starts("below")), self.problems()), ("success", 1, []))
        self.fleet.agents["db-1"].start()
        self.step(10)
        self.assertEqual(sorted(host for _, host in self.starts("job")), ["db-2", "db-3"])

    def test_a_disable_stops_the_last_run_of_a_job_that_has_ended_and_an_edit_does_not(self):
        self.stop("db-1")
        ends = {"at": {"schedule": f"@at {rfc3339(START + 10)}"}, "counted": {"schedule": "10 * * * * *", "max_runs": 1}}
        for name, fields in {**ends, "edited": ends["at"]}.items():
            self.job(name, **fields)
        self.step_to(15)
        for name in ends:
            self.api("POST", f"/jobs/{name}/disable")
        self.api("PATCH", "/jobs/edited", {"command": self.command("new")})
        self.fleet.agents["db-1"].start()
        self.step(10)
        self.assertEqual([self.node.executions(name)[0]["reason"] for name in ends], ["disabled"] * 2)
        self.assertEqual(([self.starts(name) for name in (*ends, "edited")], self.problems()), ([[], [], [("new", "db-1")]], []))

    def test_execute_all_waits_for_an_absent_host(self):
        jobs = {f"{concurrency}-{is_all}": {"concurrency": concurrency, "all": is_all} for concurrency in ("forbid", "queue") for is_all in (False, True)}
        self.stop("db-1")
        for name, fields in {**jobs, "limit": {"catchup_limit": 2}, "window": {"catchup_window": "20s"}}.items():
            self.job(name, rest="sleep 1", schedule=EACH_10_S, missed_run_policy="execute_all", **fields)
        self.step_to(42)
        self.fleet.agents["db-1"].start()
        self.step_to(55)
        self.assertEqual({name: self.times(name) for name in jobs}, dict.fromkeys(jobs, [10, 20, 30, 40, 50]))
        self.assertEqual((self.times("limit"), self.times("window")), ([30, 40, 50], [30, 40, 50]))


class Drain(MovesCase):
    def drain(self, is_drained):
        self.api("PATCH", "/hosts/db-1", {"draining": is_drained})

    def test_a_run_on_all_hosts_names_the_host_and_a_retry_runs_there(self):
        self.job("job", "db-*", all=True)
        self.drain(True)
        run = self.fleet.run("job")
        self.assertEqual((run["status"], run["warning"], self.problems()), ("success", "drained hosts were left out: db-1", []))
        self.drain(False)
        self.api("POST", "/jobs/job/retry", {})
        self.step(10)
        self.assertEqual(sorted(host for _, host in self.starts("job")), ["db-1", "db-2", "db-3"])

    def listed(self):
        return self.api("GET", "/problems")["problems"]

    def repair(self):
        """Follows the advice. A run on all hosts does not wait for a drained one, so the drain must end first."""
        self.assertEqual(self.api("GET", "/problems?job=all")["problems"][0]["command"], "chronosctl host drain db-1 --undo")
        self.drain(False)
        for problem in self.listed():
            self.assertEqual(problem["command"], f"chronosctl retry {problem['id']}")
            self.api("POST", f"/problems/{problem['id']}/retry", {})
        self.step(5)
        self.assertEqual(self.problems(), [])

    def test_a_due_time_that_counts_is_missed(self):
        self.drain(True)
        self.job("all", "db-*", all=True, schedule=EACH_10_S, every_run_counts=True)
        self.job("one", schedule=EACH_10_S, every_run_counts=True)
        self.job("covered", "db-*", all=True, schedule=EACH_10_S)
        self.step_to(32)
        self.assertEqual(sorted(problem["job_name"] for problem in self.listed()), ["all", "one"])
        self.repair()
        self.assertEqual([self.times("all", host) for host in ("db-1", "db-2", "db-3")], [[10, 20, 30]] * 3)
        self.assertEqual(sorted(self.times("one")), [10, 20, 30])

    def test_a_job_that_runs_once_is_missed_and_stays(self):
        self.drain(True)
        once = {"schedule": f"@at {rfc3339(START + 10)}", "after_last": "delete_on_success"}
        self.job("all", "db-*", all=True, **once)
        self.job("one", **once)
        self.step_to(3700)
        self.assertEqual(self.fleet.results(self.node.executions("all")[0]["id"])["db-1"], ("skipped", "missed"))
        self.assertEqual(sorted(problem["job_name"] for problem in self.listed()), ["all", "one"])
        self.repair()
        self.assertEqual((sorted(host for _, host in self.starts("all")), self.times("one")), (["db-1", "db-2", "db-3"], [10]))

    def test_autonomous_jobs_follow_their_policy(self):
        policies = {"ignore": [40], "execute_one": [30, 40], "execute_all": [10, 20, 30, 40]}
        for policy in policies:
            self.job(policy, schedule=EACH_10_S, autonomous=True, missed_run_policy=policy)
        self.drain(True)
        self.step_to(35)
        self.assertEqual((self.notes.read_text(), self.problems()), ("", []))
        self.drain(False)
        self.step_to(45)
        for policy, times in policies.items():
            self.assertEqual((self.times(policy), len(self.node.executions(policy, status="success"))), (times, len(times)), policy)


class Handover(MovesCase):
    def test_due_times_follow_the_policy_however_often_the_job_moves(self):
        targets = {"agent": {"placement": {"hosts": ["db-3"]}}, "cluster": {"placement": {"hosts": ["db-3"]}, "autonomous": False},
                   "node": {"placement": "any"}, "back": {"placement": {"hosts": ["db-1"]}}}
        for name in targets:
            self.job(name, schedule=EACH_10_S, autonomous=True, missed_run_policy="execute_all")
        self.step_to(12)
        self.stop("db-1", "lost")
        self.step_to(72)
        self.stop("db-2")
        for name in targets:
            self.api("PATCH", f"/jobs/{name}", {"placement": {"hosts": ["db-2"]}})
        self.fleet.agents["db-1"].start()
        self.step_to(92)
        for name, fields in targets.items():
            self.api("PATCH", f"/jobs/{name}", fields)
        self.fleet.agents["db-2"].start()
        self.step_to(115)
        for name in targets:
            self.assertEqual(self.times(name), list(range(10, 111, 10)), name)
        self.assertEqual((self.times("agent", "db-1"), self.problems()), ([10], []))
        self.assertEqual({run["status"] for run in self.node.executions("agent")}, {"success"})

    def test_a_move_to_all_nodes_leaves_no_run_behind(self):
        self.job("job", schedule=EACH_10_S, autonomous=True, missed_run_policy="execute_all")
        self.step_to(12)
        self.stop("db-1")
        self.step_to(25)
        self.api("PATCH", "/jobs/job", {"placement": "all"})
        self.fleet.agents["db-1"].start()
        self.step_to(45)
        self.assertEqual(self.node.executions("job", status="pending"), [])
        self.api("PATCH", "/jobs/job", {"placement": {"hosts": ["db-2"]}})
        self.step_to(55)
        self.assertEqual((self.times("job"), self.problems()), ([10, 20, 30, 40, 50], []))

    def test_due_times_until_the_join_of_a_replaced_host(self):
        self.job("job", schedule=EACH_10_S, autonomous=True, missed_run_policy="execute_all")
        self.job("all", "db-*", all=True, schedule=EACH_10_S, autonomous=True, missed_run_policy="execute_all")
        self.step_to(12)
        tokens = {host: self.api("POST", f"/hosts/{host}/replace", {})["token"] for host in ("db-1", "db-2")}
        self.step_to(32)
        self.fleet.agents["db-1"].join(tokens["db-1"])
        self.fleet.agents["db-2"].stop()
        self.fleet.agents["db-2"].data_dir.rename(self.node.work / "old-disk")
        self.fleet.new_agent("db-2").join(tokens["db-2"]).start()
        self.step_to(55)
        self.assertEqual([self.times("job"), self.times("all", "db-1"), self.times("all", "db-2")], [[10, 20, 30, 40, 50]] * 3)


class LateSuccess(MovesCase):
    def test_nothing_repeats_the_work(self):
        self.job("charge", rest='sleep 3; echo batch=7 >>"$CHRONOS_OUTPUTS"', outputs=["batch"])
        self.node.create(name="mail", depends_on=["charge"], env={"BATCH": "${output:charge.batch}"}, command=self.command("$BATCH"))
        self.job("retried", rest="sleep 3")
        self.job("movable", "db-1*", rest="sleep 3")
        for name, fields in (("call", {}), ("failed-call", {"on_node_loss": "fail"})):
            self.job(name, rest="sleep 3", calls={"dependents": True}, **fields)
            self.node.create(name=f"after-{name}", depends_on=[name], command=self.command())
            self.api("POST", f"/jobs/{name}/calls", {"key": "order-1"})
        run, _, _ = (self.node.trigger(name) for name in ("charge", "retried", "movable"))
        self.step(1)
        self.stop("db-1", "lost")
        self.step(2)
        self.api("POST", "/jobs/retried/retry", {"include_lost": True})
        self.fleet.agents["db-1"].start()
        self.step(15)
        self.api("POST", f"/rounds/{run['id']}/resume", {})
        self.step(5)
        for name in "charge", "retried", "movable", "call", "failed-call", "after-call", "after-failed-call":
            self.assertEqual((len(self.starts(name)), self.node.executions(name)[0]["status"]), (1, "success"), name)
        self.assertEqual((self.starts("mail"), self.problems()), ([("7", "node-1")], []))

    def test_a_lost_host_keeps_no_lock_beyond_the_timeout(self):
        self.job("holder", rest="sleep 60", timeout="5s", locks=["db"])
        self.job("next", "db-2", locks=["db"])
        self.node.trigger("holder")
        wait_for(lambda: self.starts("holder"), "the start")
        self.node.trigger("next")
        self.step(1)
        self.stop("db-1", "lost")
        self.step(10)
        self.assertEqual(self.starts("next"), [("old", "db-2")])


if __name__ == "__main__":
    unittest.main()
