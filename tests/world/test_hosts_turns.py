# ctest: tier=ci
"""Which hosts of a rollout run, and when: reboots, rests, a silent canary, `jitter`, "!" in patterns, and a trigger for some hosts."""
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.agents import token
from support.harness import TestCase, instant, wait_for

WEB = ["web-1", "web-2", "web-3"]


class Case(TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(listens()))
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add(*WEB)

    def post(self, path, body=None, status=200):
        answer = self.node.post("/api/v1/" + path, body)
        self.assertEqual(answer.status, status, answer)
        return answer.json

    def problems(self, job):
        return self.node.get(f"/api/v1/problems?job={job}").json["problems"]

    def await_result(self, run, host, result):
        wait_for(lambda: self.fleet.results(run).get(host) == result, f"{host} to have {result}")


class Reboots(Case):
    def begin(self, then="true", timeout="5m", **rollout):
        self.fleet.job("reboot", command=f"cd {self.fleet.folder}; job=reboot; . ./script; {then}", timeout=timeout, skip_exit_codes=[3],
                       retry_policy={"max_attempts": 2, "initial_interval": "1s"}, rollout={"at_once": 1, "reboots": True, **rollout})
        return self.node.trigger("reboot")["id"]

    def go_down(self, run, host):
        self.await_result(run, host, ("running", "rebooting"))
        self.fleet.agents[host].stop()

    def test_a_host_keeps_its_place_until_it_has_a_new_boot_id(self):
        self.fleet.fail("reboot", "web-2")  # with the exit code for "no reboot is needed"
        run = self.begin(first=1, stop_after=1, wait_between="20s")
        self.go_down(run, "web-1")
        self.fleet.await_status("web-1", "lost")
        self.fleet.agents["web-1"].start().stop()
        self.node.clock.step(5)
        self.assertEqual(self.fleet.results(run)["web-1"], ("running", "rebooting"))
        self.fleet.agents["web-1"].boot()
        self.await_result(run, "web-1", ("success", None))
        self.node.clock.step(15)
        self.assertEqual(self.fleet.started(run), ["web-1"])
        self.node.clock.step(7)
        self.assertEqual(self.fleet.started(run), WEB)
        self.go_down(run, "web-3")
        self.fleet.agents["web-3"].boot()
        self.assertEqual((self.node.ended(run)["status"], self.problems("reboot")), ("success", []))

    def test_an_attempt_that_the_shutdown_cuts_succeeds_and_is_not_repeated(self):
        run = self.begin("kill -TERM $$")
        for host in WEB:
            self.go_down(run, host)
            self.fleet.agents[host].boot()
        self.assertEqual((self.node.ended(run)["status"], self.fleet.started(run)), ("success", WEB))

    def test_a_host_that_stays_down_stops_the_rollout(self):
        self.fleet.hold("reboot")
        run = self.begin(timeout="50s")
        self.await_result(run, "web-1", ("running", None))
        self.fleet.agents["web-1"].stop()
        ended = self.node.ended(run)
        self.assertEqual((ended["status"], ended["reason"], self.fleet.started(run)), ("failed", "rollout_stopped", ["web-1"]))
        self.assertIn("web-1: the host did not come back", ended["error"])

    def stay_down(self, **fields):
        run = self.begin(timeout="20s", **fields)
        self.go_down(run, "web-1")
        self.assertEqual(self.node.ended(run)["reason"], "rollout_stopped")
        return run

    def test_a_host_that_stays_down_keeps_its_place_and_its_return_is_its_success(self):
        run = self.stay_down(stop_after=3)
        self.assertIn("may wait for web-1", " ".join(self.post("jobs/reboot/retry")["warnings"]))
        retry = self.node.executions("reboot")[0]["id"]
        self.node.clock.step(300)
        self.assertEqual(self.fleet.started("reboot"), ["web-1"])
        self.fleet.agents["web-1"].boot()
        self.await_result(run, "web-1", ("success", None))
        for host in WEB[1:]:
            self.go_down(retry, host)
            self.fleet.agents[host].boot()
        self.assertEqual((self.node.ended(retry)["status"], self.fleet.started("reboot"), self.problems("reboot")), ("success", WEB, []))

    def test_a_retry_leaves_out_a_host_that_came_back_late(self):
        run = self.stay_down()
        self.fleet.agents["web-1"].boot()
        self.await_result(run, "web-1", ("success", None))
        self.assertEqual([problem["hosts"] for problem in self.problems("reboot")], [WEB[1:]])
        self.post("jobs/reboot/retry")
        self.assertEqual(sorted(self.fleet.results(self.node.executions("reboot")[0]["id"])), WEB[1:])

    def test_the_place_is_free_when_the_host_is_given_up_removed_or_back_without_a_reboot(self):
        self.fleet.add("web-4")
        self.fleet.job("reboot", timeout="20s", locks=["db"], rollout={"at_once": 1, "reboots": True})
        frees = {"web-1": lambda run: self.post(f"runs/{run}/hosts/web-1/give-up"), "web-2": lambda _: self.node.delete("/api/v1/hosts/web-2"),
                 "web-3": lambda _: self.fleet.agents["web-3"].start()}
        run = self.post("jobs/reboot/trigger", {"hosts": ["web-1"]}, 202)["id"]
        for number, (host, free) in enumerate(frees.items(), 2):
            self.go_down(run, host)
            self.node.ended(run)
            earlier, run = run, self.post("jobs/reboot/trigger", {"hosts": [f"web-{number}"]}, 202)["id"]
            self.node.clock.step(10)
            self.assertEqual(self.fleet.started(run), [])
            free(earlier)
            self.fleet.await_starts(run, 1)
            self.assertEqual(self.node.execution(earlier)["status"], "failed")

    def test_a_command_that_does_not_reboot_fails(self):
        run = self.begin(timeout="10s", stop_after=1)
        self.assertIn("web-1: the host did not reboot", self.node.ended(run)["error"])
        group = self.node.get(f"/api/v1/runs/{run}/outputs").json["outputs"][0]
        self.assertEqual((self.fleet.started(run), group["status"], group["output"]), (["web-1"], "timeout", "began\n"))

    def test_a_host_without_a_reboot_is_no_canary(self):
        self.fleet.fail("reboot", "web-1")
        run = self.begin(first=1, at_once=3)
        self.await_result(run, "web-2", ("running", "rebooting"))
        self.assertEqual(self.fleet.started(run), WEB[:2])
        self.post(f"runs/{run}/hosts/web-2/give-up")
        self.assertEqual((self.node.ended(run)["reason"], self.fleet.started(run)), ("rollout_stopped", WEB[:2]))

    def test_a_host_that_is_down_keeps_its_place_after_a_cancel(self):
        run = self.begin()
        self.go_down(run, "web-1")
        self.fleet.await_status("web-1", "away")
        self.post(f"runs/{run}/cancel", status=202)
        self.assertEqual(self.node.ended(run)["status"], "cancelled")
        second = self.post("jobs/reboot/trigger", {"hosts": ["web-2"]}, 202)["id"]
        self.node.clock.step(600)
        self.assertEqual(self.fleet.started(second), [])
        self.fleet.agents["web-1"].boot()
        self.await_result(run, "web-1", ("success", None))
        self.assertEqual(self.fleet.await_starts(second, 1), ["web-2"])

    def begin_sets(self, **rollout):
        self.fleet.job("reboot", timeout="50s", each=[{"part": "a"}, {"part": "b"}, {"part": "c"}], max_concurrent=2, rollout={"reboots": True, **rollout})
        return self.post("jobs/reboot/trigger", {"hosts": WEB[:2]}, 202)["executions"]

    def test_sets_reboot_a_host_one_after_the_other(self):
        runs = self.begin_sets(at_once=4)
        for count in (2, 4, 6):
            self.node.clock.step(5)
            self.assertEqual(len(self.fleet.started("reboot")), count)
            for host in WEB[:2]:
                self.fleet.agents[host].stop()
                self.fleet.agents[host].boot()
        self.assertEqual([self.node.ended(run)["status"] for run in runs], ["success"] * 3)

    def test_a_host_that_stays_down_stops_all_sets(self):
        runs = self.begin_sets(at_once=1)
        self.go_down(runs[0], "web-1")
        self.assertEqual(([self.node.ended(run)["reason"] for run in runs], self.fleet.started("reboot")), (["rollout_stopped"] * 3, ["web-1"]))
        self.assertEqual(len(self.problems("reboot")), 3)


class Turns(Case):
    def test_the_others_wait_for_a_canary_that_is_out_of_reach(self):
        self.fleet.job("deploy", rollout={"first": 1, "stop_after": 1})
        self.fleet.hold("deploy")
        run = self.node.trigger("deploy")["id"]
        self.fleet.await_starts(run, 1)
        self.fleet.agents["web-1"].stop()
        self.await_result(run, "web-1", ("unknown", "host_lost"))
        self.fleet.release("deploy")
        self.node.clock.step(5)
        self.assertEqual(self.fleet.started(run), ["web-1"])
        self.fleet.agents["web-1"].start()
        self.assertEqual((self.node.ended(run)["status"], sorted(self.fleet.started(run)), self.problems("deploy")), ("success", WEB, []))

    def test_each_host_has_its_own_jitter_before_the_next_due_time(self):
        for name in ("assigned", "autonomous"):
            self.fleet.job(name, schedule="* * * * *", jitter="1h", autonomous=name == "autonomous")
        for name in ("assigned", "autonomous"):
            run = self.node.ended(wait_for(lambda name=name: self.node.executions(name), "a run")[-1]["id"])
            rows = self.node.get(f"/api/v1/runs/{run['id']}/hosts").json["hosts"]
            delays = {instant(row["started_at"]) - instant(run["scheduled_time"]) for row in rows}
            self.assertEqual((len(delays), max(delays) < 60, max(delays) - min(delays) > 1), (3, True, True), delays)

    def test_a_pattern_leaves_hosts_out(self):
        for name, patterns in (("some", ["!web-2", "web-*", "web-2"]), ("others", ["!web-2"])):
            self.fleet.job(name, placement={"hosts": patterns, "all": True})
            run = self.fleet.run(name)
            self.assertEqual((run["status"], run["error"], sorted(self.fleet.started(name))), ("success", None, ["web-1", "web-3"]))
        self.assertEqual([host["name"] for host in self.node.get("/api/v1/hosts?name=!*-1,!*-3").json["hosts"]], ["web-2"])
        for name, filters in (("web-2", ""), ("web-2", "&status=lost"), ("web-2", "&tag.rack=none"), ("web-9", "")):
            looked_up, searched = (self.node.get(f"/api/v1/hosts?name={name}{star}{filters}").json for star in ("", "*"))
            self.assertEqual(looked_up, searched)
        self.post("host-tokens", {"names": "!db-*"}, 422)


class SomeHosts(Case):
    def run_on(self, *hosts, job="deploy"):
        return self.node.ended(self.post(f"jobs/{job}/trigger", {"hosts": hosts}, 202)["id"])

    def retry(self, job="deploy"):
        self.post(f"jobs/{job}/retry")
        return self.node.ended(self.node.executions(job)[0]["id"])

    def test_the_run_and_its_replay_go_only_to_these_hosts_and_start_no_dependent(self):
        self.fleet.job("deploy")
        self.node.create(name="after", depends_on=["deploy"], command="true")
        answer = self.post("jobs/deploy/trigger", {"hosts": ["web-*", "!web-2"]}, 202)
        self.assertIn("starts no dependent job", answer["warnings"][0])
        self.assertEqual(self.node.ended(answer["id"])["only_hosts"], ["web-*", "!web-2"])
        self.node.ended(self.post(f"runs/{answer['id']}/replay", status=202)["id"])
        self.assertEqual((sorted(self.fleet.started("deploy")), self.node.executions("after")), (["web-1", "web-1", "web-3", "web-3"], []))
        self.fleet.job("any", all=False)
        self.assertEqual([self.run_on("web-3", job="any")["host"] for _ in range(2)], ["web-3", "web-3"])

    def test_a_correction_runs_only_on_these_hosts(self):
        for job, is_all in ("all", True), ("any", False):
            self.fleet.job(job, all=is_all, params={"r": "eu"}, retry_policy={"max_attempts": 1})
            self.node.create(name=f"after-{job}", depends_on=[job], command="true")
            self.fleet.fail(job, "web-2")
            self.node.ended(self.post(f"jobs/{job}/trigger", {"hosts": ["web-2"], "params": {"r": "uss"}}, 202)["id"])
            self.post(f"jobs/{job}/retry", {"params": {"r": "us"}, "comment": "typo"})
            self.node.clock.step(5)
            self.fleet.fail(job)
            run = self.retry(job)
            self.node.clock.step(1)
            self.assertEqual((run["status"], run["params"], run["only_hosts"]), ("success", {"r": "us"}, ["web-2"]))
            self.assertEqual((self.fleet.started(job), self.problems(job)), (["web-2"] * 3, []))
            self.assertEqual(len(self.node.executions(f"after-{job}", status="success")), 0 if is_all else 1)

    def test_explain_says_that_the_trigger_left_a_host_out(self):
        self.fleet.job("deploy")
        time = self.run_on("web-1")["scheduled_time"]
        answer, = self.node.get(f"/api/v1/jobs/deploy/explain?host=web-2&at={time}").json["answers"]
        self.assertIn("its trigger chose other hosts", answer["detail"])

    def test_it_cannot_widen_the_job(self):
        self.fleet.job("deploy", "web-1")
        self.node.create(name="local", schedule="@manually", command="true")
        for job, hosts in (("deploy", ["web-2"]), ("deploy", ["*", "!web-11"]), ("deploy", ["!web-1"]), ("deploy", []), ("deploy", ["a b"]), ("local", ["*"])):
            self.post(f"jobs/{job}/trigger", {"hosts": hosts}, 422)
        self.assertEqual(self.run_on("*")["hosts"]["total"], 1)

    def test_it_covers_only_its_hosts(self):
        self.fleet.job("deploy")
        self.fleet.fail("deploy", "web-2", "web-3")
        self.fleet.run("deploy")
        self.fleet.fail("deploy")
        self.run_on("web-1", "web-2")
        self.assertEqual([problem["hosts"] for problem in self.problems("deploy")], [["web-3"]])
        self.assertEqual((self.fleet.started(self.retry()["id"]), self.problems("deploy")), (["web-3"], []))

    def test_its_failure_joins_the_problem_of_the_hosts(self):
        self.fleet.job("deploy")
        self.fleet.fail("deploy", "web-2")
        self.fleet.run("deploy")
        self.fleet.fail("deploy", "web-3")
        self.run_on("web-3")
        self.assertEqual([problem["hosts"] for problem in self.problems("deploy")], [["web-2", "web-3"]])
        self.fleet.fail("deploy")
        self.assertEqual((sorted(self.fleet.started(self.retry()["id"])), self.problems("deploy")), (["web-2", "web-3"], []))

    def test_with_sets_it_covers_only_its_hosts_and_sets(self):
        self.fleet.job("deploy", each=[{"part": "a"}, {"part": "b"}])
        self.fleet.fail("deploy", "web-2", "web-3")
        self.post("jobs/deploy/trigger", status=202)
        self.node.clock.step(2)
        self.fleet.fail("deploy")
        for body, lacking in (({"hosts": ["web-2"]}, [("a", ["web-3"]), ("b", ["web-3"])]),
                              ({"hosts": ["web-3"], "params": {"part": "a"}}, [("b", ["web-3"])])):
            self.post("jobs/deploy/trigger", body, 202)
            self.node.clock.step(2)
            self.assertEqual(sorted((problem["params"]["part"], problem["hosts"]) for problem in self.problems("deploy")), lacking)
        self.assertEqual((self.fleet.started(self.retry()["id"]), self.problems("deploy"), len(self.fleet.started("deploy"))), (["web-3"], [], 10))

    def test_it_meets_a_deadline_once_all_hosts_have_the_work(self):
        self.fleet.job("deploy", deadline="5s")
        self.fleet.fail("deploy", "web-2", "web-3")
        self.fleet.run("deploy")
        self.node.clock.step(10)
        self.fleet.fail("deploy")
        for host, kinds in ("web-2", ["deadline", "work"]), ("web-3", []):
            self.run_on(host)
            self.node.clock.step(31)
            self.assertEqual(sorted(problem["kind"] for problem in self.problems("deploy")), kinds)

    def test_a_scoped_token_learns_nothing_about_other_hosts(self):
        self.fleet.add("a-1", "a-2", **{"for": {"team": "a"}})
        secret = self.post("tokens", {"name": "a", "role": "editor", "tags": {"team": "a"}}, 201)["token"]
        self.fleet.job("theirs")
        self.node.headers = {"Authorization": f"Bearer {secret}"}
        self.fleet.job("deploy", "*", tags={"team": "a"})
        self.post("jobs/theirs/trigger", {"hosts": ["web-1"]}, 404)
        known, unknown = (self.post("jobs/deploy/trigger", {"hosts": [name]}, 422)["errors"][0]["message"] for name in ("web-1", "web-9"))
        self.assertEqual((known.replace("web-1", "web-9"), self.fleet.started(self.run_on("*-1")["id"])), (unknown, ["a-1"]))

    def test_an_approval_that_times_out_widens_nothing(self):
        self.fleet.job("deploy", approval={"timeout": "5s"})
        missed = self.run_on("web-2")
        self.post(f"rounds/{missed['id']}/resume", status=202)
        self.assertEqual(self.node.ended(wait_for(lambda: self.node.executions("deploy", status="pending"), "its run")[0]["id"])["only_hosts"], ["web-2"])
        self.fleet.run("deploy")
        self.assertEqual(len(self.problems("deploy")), 2)
        own = next(problem for problem in self.problems("deploy") if problem["scheduled_time"] == missed["scheduled_time"])
        self.post(f"problems/{own['id']}/retry")
        run = self.node.executions("deploy")[0]["id"]
        self.assertEqual(self.node.post(f"/api/v1/runs/{run}/approve").status // 100, 2)
        self.node.ended(run)
        self.assertEqual((self.fleet.started("deploy"), len(self.problems("deploy"))), (["web-2"], 1))


class Exclusions(CtlCase):
    def new_node(self):
        return Node(listens())

    def test_one_that_matches_no_host_is_refused(self):
        self.enterContext(Fleet(self.node)).add(*WEB)
        for words in ["drain"], ["update", "--tag", "x=y"], ["delete", "--yes"], ["delete", "--yes", "--status", "up"]:
            self.assertIn('no host matches "!web3"', self.err("host", *words, "web-*,!web3", code=5))
        self.ctl("host", "delete", "--yes", "web-*,!web-3")
        self.assertEqual([(host["name"], host["draining"], host["tags"]) for host in self.node.get("/api/v1/hosts").json["hosts"]], [("web-3", False, {})])


class FormerHosts(Case):
    def test_they_leave_the_times_that_they_lack(self):
        self.fleet.job("deploy", every_run_counts=True)
        for hosts in ["web-2"], ["web-2", "web-3"], ["web-1"]:
            self.fleet.fail("deploy", *hosts)
            self.fleet.run("deploy")
            self.node.clock.step(1)
        self.node.delete("/api/v1/hosts/web-2")
        self.assertEqual([problem["count"] for problem in self.problems("deploy")], [2])
        self.node.patch("/api/v1/jobs/deploy", {"placement": {"hosts": ["web-1"], "all": True}})
        self.assertEqual([problem["count"] for problem in self.problems("deploy")], [1])
        self.node.delete("/api/v1/hosts/web-1")
        self.assertEqual([problem for problem in self.problems("deploy") if problem["kind"] == "times"], [])


class NewAddresses(TestCase):
    def test_join_repairs_a_host_that_was_off(self):
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add("web-1")
            agent = fleet.agents["web-1"]
            node.stop()
            node.config = listens()
            node.start()
            node.clock.step(15)
            self.assertEqual(agent.status()["state"], "connecting")
            agent.join(token(node)).await_link()
            fleet.job("again")
            self.assertEqual((fleet.run("again")["status"], len(node.get("/api/v1/hosts").json["hosts"])), ("success", 1))


if __name__ == "__main__":
    unittest.main()
