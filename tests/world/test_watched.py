# ctest: tier=ci
"""Hosts whose agent replaces cron, as the cluster sees them. The load generator plays the hosts; test_watched_law.py has the laws."""
import json
import unittest
from pathlib import Path

from support.world import CtlCase, Node, Swarm, listens

from support.world_cases.problems import HOUR_S, MINUTE_S
from support.world_cases.watched import EACH_MINUTE, Lines

KEPT = "the output stays on the host, because cron_output in its agent.yaml does not name root]"


class Jobs(Lines):
    def test_equal_lines_are_one_job_with_the_id_of_the_entry(self):
        job = self.get(self.line("/opt/sync"))
        entry, = self.api("GET", "/cron/entries")["entries"]
        self.assertEqual((job["id"], job["cron_entry"], job["watched"], job["copies"]["all"]), ("job_" + entry["id"][5:], entry["id"], True, 3))
        self.assertEqual((entry["watched_job"], entry["job"], [group["status"] for group in entry["groups"]]), (job["name"], None, ["watched"]))
        self.minutes(2)
        self.assertEqual([(run["status"], run["hosts"]["success"]) for run in self.node.executions(job["name"])], [("success", 3)] * 2)
        self.assertEqual((self.problems(), self.told(), self.api("GET", "/host-jobs")["copies"]), ([], [], []))
        self.check_store()

    def test_a_reconnect_writes_nothing_about_lines(self):
        job = self.line("/opt/sync")
        self.swarm.order("drop")
        self.node.clock.step(5)
        self.assertEqual((self.get(job)["version"], self.get(job)["copies"]["all"]), (1, 3))

    def test_a_job_of_the_same_name_keeps_it(self):
        name = self.line("/opt/sync")
        self.swarm.order("gone replaced;/opt/sync")
        self.assertEqual(self.node.request("DELETE", f"/api/v1/jobs/{name}").status, 204)
        self.node.create(name=name, schedule="@manually", command="true")
        self.assertRegex(self.line("/opt/sync"), name + "-\\w{8}$")
        self.check_store()

    def test_a_changed_line_links_to_the_former_job_and_keeps_its_settings(self):
        old = self.line("/opt/sync")
        settings = {"tags": {"team": "web"}, "notify": ["chat"], "deadline": "10m", "max_silence": "2m", "skip_exit_codes": [3],
                    "expect": {"output_lacks": ["oops"]}}
        self.api("PATCH", f"/jobs/{old}", settings)
        new = self.line("/opt/sync", "7 * * * *", kind="changed")
        self.assertEqual({key: self.get(new).get(key) for key in settings}, settings)
        self.assertEqual((self.get(new)["former_job"], self.get(old)["next_job"], self.get(old)["disabled_reason"]), (old, new, "retired"))
        self.api("PATCH", f"/jobs/{new}", {"max_silence": None})
        self.minutes(5)
        self.assertEqual((self.problems(), self.told(), self.node.executions(old)), ([], [], []))
        other = self.line("/opt/sync --all", "7 * * * *", kind="changed")
        self.assertEqual((self.get(other)["former_job"], self.get(other)["tags"], self.get(other)["deadline"]), (new, {"team": "web"}, "10m"))

    def test_a_changed_command_gets_no_guessed_guard(self):
        self.api("PATCH", f"/jobs/{self.line('test -e /x && /opt/sync')}", {"tags": {"team": "web"}})
        jobs = [self.get(self.line(command, kind="changed")) for command in ("/opt/sync", "test -e /y && /opt/sync")]
        self.assertEqual([(job["tags"], job.get("guarded", False)) for job in jobs], [({"team": "web"}, False), ({"team": "web"}, False)])
        self.check_store()

    def test_without_a_word_of_the_host_user_and_command_find_the_former_job(self):
        old = self.line("/opt/sync")
        self.swarm.order("gone replaced;/opt/sync")
        self.assertEqual(self.get(self.line("/opt/sync", "7 * * * *"))["former_job"], old)

    def test_settings_belong_to_user_and_command(self):
        same = [self.line("/opt/sync", f"{minute} * * * *", on=f"web-{minute}") for minute in (1, 2, 3)]
        other = self.line("/opt/sync", user="backup")
        self.api("PATCH", f"/jobs/{same[1]}", {"tags": {"team": "web"}, "description": "its own"})
        self.assertEqual([(self.get(job)["tags"], self.get(job)["description"]) for job in [*same, other]],
                         [({"team": "web"}, ""), ({"team": "web"}, "its own"), ({"team": "web"}, ""), ({}, "")])
        self.api("PUT", f"/jobs/{same[0]}", self.get(same[0]) | {"tags": {}})
        self.assertEqual([self.get(job)["tags"] for job in same], [{}] * 3)

    def test_a_deleted_line_gives_one_event_and_may_return(self):
        job = self.line("/opt/sync")
        self.swarm.order("result 1;;/opt/sync", on="web-1")
        self.minutes()
        self.swarm.order("gone deleted;/opt/sync", on="web-1")
        self.assertEqual((self.problems(), sorted(self.told())), ([], ["failed", "recovered", "unusual"]))
        self.minutes()
        self.assertEqual((self.last(job)["status"], self.last(job)["hosts"]["total"]), ("success", 2))
        self.swarm.order("gone replaced;/opt/sync")
        self.minutes(2)
        self.assertEqual((self.get(job)["disabled_reason"], len(self.node.executions(job)), self.problems()), ("retired", 2, []))
        self.assertEqual(self.line("/opt/sync", on="web-1"), job)
        self.minutes()
        self.assertEqual((self.get(job)["enabled"], [run["status"] for run in self.node.executions(job)].count("success")), (True, 2))

    def test_a_deleted_line_that_must_not_stop_is_a_problem(self):
        job = self.line("/opt/sync")
        self.api("PATCH", f"/jobs/{job}", {"max_silence": "2m"})
        self.swarm.order("gone deleted;/opt/sync")
        self.minutes(5)
        self.assertEqual((self.problems("kind", "job_name", "host_count"), self.told()), ([("cron_lines", job, 3)], ["held"]))
        self.line("/opt/sync")
        self.assertEqual((self.problems(), self.told()), ([], ["held", "recovered"]))

    def test_a_deleted_line_may_return_under_the_real_cron(self):
        job = self.line("/opt/sync", on="web-1")
        self.api("PATCH", f"/jobs/{job}", {"deadline": "2m"})
        self.swarm.order("gone deleted;/opt/sync")
        self.assertEqual(self.problems("hosts", "cause", "command"), [(["web-1"], "the line or its user is deleted", "chronosctl cron list --hosts web-1")])
        self.swarm.order(f"line unlisted;root;{EACH_MINUTE};/opt/sync", on="web-1")
        self.node.clock.step(5)
        self.assertEqual((self.problems(), self.get(job)["enabled"]), ([], False))
        self.check_store()

    def test_a_removed_host_leaves_its_jobs(self):
        job = self.line("/opt/sync", on="web-1")
        self.swarm.order("away", on="web-1")
        self.assertEqual(self.node.request("DELETE", "/api/v1/hosts/web-1").status, 204)
        self.node.clock.step(2)
        self.assertEqual((self.get(job)["disabled_reason"], self.get(job)["copies"]["all"], self.problems()), ("retired", 0, []))
        self.check_store()

    def test_a_line_that_came_and_went_in_an_outage_has_its_history(self):
        self.swarm.order("away")
        self.swarm.order(f"line new;root;{EACH_MINUTE};/opt/sync")
        self.minutes(2)
        self.swarm.order("gone replaced;/opt/sync")
        self.swarm.order("back")
        self.minutes()
        job, = self.jobs()
        self.assertEqual((job["disabled_reason"], [run["hosts"]["success"] for run in self.node.executions(job["name"])]), ("retired", [3, 3]))

    def test_a_restore_needs_no_import(self):
        known = self.line("/opt/known")
        file = self.node.work / "snapshot"
        file.write_bytes(Path(self.api("POST", "/cluster/snapshots")["file"]).read_bytes())
        self.swarm.order("gone replaced;/opt/known")
        later = self.get(self.line("/opt/later"))
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(file)]
        self.node.start()
        self.minutes(3)
        self.assertEqual((self.get(later["name"])["id"], self.last(later["name"])["status"], self.get(known)["enabled"]), (later["id"], "success", False))
        self.assertEqual(([one["kind"] for one in self.api("GET", "/problems")["problems"]], self.api("GET", "/host-jobs")["copies"]), (["restore"], []))

    def test_a_forecast_has_the_line_only_once(self):
        job = self.line("/opt/sync")
        self.assertEqual([len(self.api("GET", "/forecast" + query)["frequent"]) for query in ("", f"?job={job}")], [1, 1])

    def test_the_job_says_what_anacron_hides(self):
        self.assertIn("anacron starts has no result", self.get(self.line("test -x /usr/sbin/anacron || run-parts /etc/cron.daily"))["description"])


class Retention(Lines):
    hosts, config = 1, "storage: {execution_retention: 3h}\n"

    def test_a_retired_job_goes_with_its_last_run(self):
        job, stays = self.line("/opt/sync"), self.line("/opt/stays", "7 * * * *")
        self.minutes()
        self.swarm.order("gone replaced;/opt/sync")
        self.swarm.order("cron silent")
        for hours, names in ((2, [job, stays]), (2, [stays])):
            self.node.clock.set(self.node.clock.now() + hours * HOUR_S)
            self.minutes(3)
            self.assertEqual(sorted(job["name"] for job in self.jobs()), sorted(names))
        self.assertEqual(self.api("GET", "/executions?status=success")["executions"], [])
        self.check_store()


class Results(Lines):
    hosts = 1

    def result(self, job, code, output=""):
        self.swarm.order(f"result {code};{output};{self.get(job)['config']['command']}")
        self.minutes()
        return self.last(job)["status"], self.last(job)["error"]

    def test_exit_codes(self):
        job, guarded = self.line("/opt/sync"), self.line("test -e /x && /opt/sync")
        self.assertEqual([self.result(guarded, 1)[0], self.result(guarded, 1, "oops")[0], self.result(job, 3)[0]], ["failed", "failed", "failed"])
        self.assertIn("use skip_exit_codes", json.dumps(self.api("PATCH", f"/jobs/{job}", {"config": {"success_exit_codes": [0, 3]}}, 422)))
        self.api("PATCH", f"/jobs/{job}", {"skip_exit_codes": [3]})
        self.api("PATCH", f"/jobs/{guarded}", {"guarded": True})
        self.assertEqual([self.result(job, 3)[0], self.last(job)["reason"], self.result(guarded, 1)[0]], ["success", "skips_rest", "success"])
        self.assertEqual(self.problems(), [])

    def test_a_decline_is_neither_a_failure_nor_work(self):
        job = self.line("flock -n /lock /opt/sync")
        self.api("PATCH", f"/jobs/{job}", {"max_silence": "3m"})
        self.result(job, 1, "declined")
        self.assertEqual((self.last(job)["reason"], self.groups()[0][2], self.problems()), ("declined", "declined", []))
        self.minutes(4)
        self.assertEqual(self.problems("kind"), [("silent",)])
        self.result(job, 0)
        self.assertEqual(self.problems(), [])
        self.result(job, 1)
        self.result(job, 1, "declined")
        self.assertEqual((self.problems("kind"), self.groups()[0][2]), ([("work",)], "failed"))
        self.check_store()

    def test_a_line_that_stays_locked_out_is_a_problem(self):
        lines = ("flock -n /lock /opt/sync", "test -e /primary && flock -n /lock /opt/sync")
        locked, tested = map(self.line, lines)
        self.result(locked, 0)
        self.result(tested, 1, "declined")
        self.result(locked, 1, "declined")
        self.assertEqual((self.problems(), self.get(locked)["health"]["declined"]), ([], True))
        self.minutes(3)
        self.assertEqual((self.problems("job_name", "kind"), self.last(tested)["reason"]), ([(locked, "slow")], "declined"))
        self.result(locked, 0)
        self.assertEqual((self.problems(), self.told()), ([], ["running_too_long", "recovered"]))
        self.check_store()

    def test_declines_in_the_ranges_of_an_outage_are_no_work(self):
        job = self.line("flock -n /lock /opt/sync")
        self.api("PATCH", f"/jobs/{job}", {"max_silence": "3m"})
        self.result(job, 0, "range of declines")
        self.swarm.order("away")
        self.minutes(6)
        self.swarm.order("back")
        self.minutes(2)
        self.assertEqual((self.last(job)["reason"], self.groups()[0][2], self.problems("kind")), ("declined", "declined", [("silent",)]))
        self.check_store()

    def test_work_of_anacron_shows_no_success(self):
        self.result(self.line("test -x /usr/sbin/anacron || run-parts /etc/cron.daily"), 0, "declined")
        self.assertEqual(self.groups()[0][2], "left_to_anacron")

    def test_expect(self):
        job = self.line("/opt/sync")
        changed = self.api("PATCH", f"/jobs/{job}", {"expect": {"output_contains": "done", "output_lacks": "oops"}})
        self.assertIn("lacks root in cron_output", changed["warnings"][0])
        self.assertNotIn("warnings", self.api("PATCH", f"/jobs/{job}", {"tags": {"team": "web"}}))
        self.assertIn("stays on the host", self.result(job, 0, "done")[1])
        self.swarm.order("output sent")
        self.assertEqual([self.result(job, 0, output)[0] for output in ("done", "done oops", "", "~done", "~done oops")],
                         ["success", "failed", "failed", "success", "failed"])

    def test_a_failure_leads_to_its_output_where_the_host_allows_that(self):
        job = self.line("/opt/sync")
        for mode, wanted in (("kept", KEPT), ("sent", "secret words")):
            self.swarm.order(f"output {mode}")
            self.result(job, 1, "secret words")
            group, = self.api("GET", "/cron/entries?failing=true")["entries"][0]["groups"]
            output = self.node.get(f"/api/v1/executions/{group['last_result']['execution']}/output?host=web-1")
            self.assertIn(wanted, output.body.decode())
            self.assertIn(wanted, self.problems()[0]["output"])


class Problems(Lines):
    hosts = 5

    def test_a_line_that_fails_everywhere_is_one_problem_and_one_message(self):
        job = self.line("/opt/sync", kind="old")
        self.minutes()
        self.swarm.order("result 1;;/opt/sync")
        self.minutes()
        problem, = self.problems()
        self.assertEqual((problem["job_name"], problem["host_count"], problem["can_retry"], self.told()), (job, 5, False, ["failed"]))
        self.swarm.order("result 0;;/opt/sync", on="web-2")
        self.minutes(2)
        self.assertEqual(self.groups("?failing=true"), [("/opt/sync", ["web-1", "web-3", "web-4", "web-5"], "failed"), ("/opt/sync", ["web-2"], "success")])
        self.swarm.order("result 0;;/opt/sync")
        self.minutes()
        self.assertEqual((self.problems(), self.told(), self.groups("?failing=true")), ([], ["failed", "recovered"], []))

    def test_a_line_that_never_succeeded_is_reported_with_its_place(self):
        for name in "ab":
            job = self.line(f"/opt/{name}", kind="old", on="web-1")
            self.swarm.order(f"result 3;;/opt/{name}")
            self.minutes(2)
        self.assertEqual((self.problems("kind"), self.told()), ([("work",)] * 2, ["failed"] * 2))
        self.assertEqual([self.events()[1][f"line_{name}"] for name in ("command", "user", "place", "accept")],
                         ["/opt/b", "root", "/etc/cron.d/lines:2 on web-1", f"chronosctl job update {job} --skip-exit-code 3"])

    def failing_hosts(self):
        return [sorted(hosts) for hosts, in self.problems("hosts")]

    def fail_in_spread_minutes(self):
        for n in (1, 2, 3):
            self.line("/opt/sync", f"{35 + n} * * * *", on=f"web-{n}")
        self.swarm.order("result 1;;/opt/sync")
        self.minutes(6)
        self.assertEqual((self.failing_hosts(), self.told()), ([["web-1", "web-2", "web-3"]], ["failed"]))

    def test_one_command_is_one_alert_until_its_last_host_recovers(self):
        self.fail_in_spread_minutes()
        self.assertIn("3 hosts failed, including web-1", self.problems()[0]["cause"])
        self.swarm.order("result 0;;/opt/sync", on="web-1")
        self.minutes(60)
        self.assertEqual((self.failing_hosts(), set(self.told())), ([["web-2", "web-3"]], {"failed"}))
        self.assertRegex(self.events()[-1]["summary"], "[23] hosts failed, including web-")
        self.assertNotIn("1 of 1", str(self.events()[-1]))
        self.swarm.order("result 0;;/opt/sync")
        self.minutes(60)
        self.assertEqual((self.problems(), self.told()[-2:], len({event["alert_key"] for event in self.events()})), ([], ["failed", "recovered"], 1))
        self.check_store()

    def test_a_muted_host_does_not_silence_the_command_on_others(self):
        for host in ("web-1", "web-3"):
            self.api("POST", "/mutes", {"host": host, "until": "2035-01-02T00:00:00Z", "comment": "known"})
        self.fail_in_spread_minutes()

    def test_one_command_is_dismissed_at_once(self):
        self.fail_in_spread_minutes()
        self.dismiss(self.problems()[0])
        self.minutes()
        self.assertEqual((self.problems(), len(self.told())), ([], 2))
        self.check_store()

    def test_the_problem_of_an_old_line_ends_with_it(self):
        self.line("/opt/a", kind="old")
        self.swarm.order("result 1;;/opt/a")
        self.minutes()
        self.swarm.order("gone replaced;/opt/a")
        self.assertEqual((self.problems(), [event["event"] for event in self.events()]), ([], ["failed", "recovered"]))
        self.assertIn("no longer watched", self.events()[-1]["summary"])

    def test_a_failing_line_that_is_no_longer_watched_has_not_recovered(self):
        self.notifier("slow", group_wait="10s")
        jobs = [self.line("/opt/a", on="web-1"), self.line("/opt/b", on="web-2")]
        for name in "ab":
            self.swarm.order(f"result 1;;/opt/{name}")
        self.minutes()
        self.node.clock.step(15)
        self.swarm.order("gone replaced;/opt/a")
        self.swarm.order("away", on="web-2")
        self.assertEqual(self.node.request("DELETE", "/api/v1/hosts/web-2").status, 204)
        self.node.clock.step(15)
        self.assertEqual([(event["event"], event["reason"], event["summary"].split(":")[0]) for event in self.events()[2:]],
                         [("recovered", "no_line", f"{job} is no longer watched where it failed") for job in jobs])
        self.assertIn(b"2 failing lines are no longer watched", [body for _, path, _, body in self.hook.received if path == "/slow"][-1])

    def test_a_deadline_counts_if_cron_is_stopped_but_not_if_the_real_one_runs(self):
        jobs = [self.line(f"/opt/{n}", on=f"web-{n}") for n in (1, 2)]
        for job in jobs:
            self.api("PATCH", f"/jobs/{job}", {"deadline": "2m"})
        self.swarm.order("cron real")
        self.swarm.order("cause stopped", on="web-2")
        self.minutes(4)
        self.assertEqual({name for kind, name in self.problems("kind", "job_name") if kind == "deadline"}, {jobs[1]})

    def test_the_deadline_of_a_retired_job_has_not_recovered(self):
        job = self.line("/opt/sync", "36 * * * *", on="web-1")
        self.api("PATCH", f"/jobs/{job}", {"deadline": "1m", "max_silence": "2m"})
        self.swarm.order("cron real")
        self.swarm.order("cause stopped", on="web-1")
        self.minutes(5)
        self.assertLessEqual({"deadline_missed", "silent"}, set(self.told()))
        self.swarm.order("gone replaced;/opt/sync")
        self.minutes(2)
        ends = [event["summary"].split(":")[0] for event in self.events() if event["event"] == "recovered"]
        self.assertEqual((set(ends), self.problems("kind")), ({f"{job} is no longer watched where it failed"}, [("cron_daemon",)]))

    def test_a_line_that_hangs_is_reported_once(self):
        job = self.line("/opt/sync")
        self.minutes(2)
        self.swarm.order("result -1;;/opt/sync", on="web-1")
        self.minutes(3)
        self.assertEqual(self.told(), [])
        self.minutes(4)
        self.assertEqual((self.problems("job_name", "kind"), self.told()), ([(job, "slow")], ["running_too_long"]))
        self.assertIn("seems to hang on web-1", self.events()[0]["summary"])

    def test_a_reconnect_reopens_what_still_runs(self):
        job = self.line("/opt/sync", "36 * * * *", on="web-1")
        self.api("PATCH", f"/jobs/{job}", {"warn_after": "1m"})
        self.swarm.order("result -1;;/opt/sync")
        self.minutes(3)
        self.swarm.order("away", on="web-1")
        self.minutes(6)
        self.assertEqual(self.last(job)["reason"], "host_silent")
        self.swarm.order("back", on="web-1")
        self.minutes()
        self.assertEqual((self.last(job)["status"], self.problems("kind")), ("running", [("slow",)]))
        self.swarm.order("result 1;;/opt/sync")
        self.minutes()
        self.assertEqual((self.last(job)["status"], self.told().count("failed")), ("failed", 1))
        self.check_store()

    def test_a_reconnect_reopens_a_packed_round(self):
        job = self.line("/opt/sync")
        self.swarm.order("result -1;;/opt/sync", on="web-1")
        self.minutes()
        run = self.last(job)["id"]
        self.swarm.order("away", on="web-1")
        self.minutes(15)
        self.assertEqual(self.api("GET", f"/executions/{run}")["status"], "success")
        self.swarm.order("back", on="web-1")
        self.minutes()
        self.assertEqual(self.api("GET", f"/executions/{run}")["status"], "running")
        self.swarm.order("away", on="web-1")
        self.minutes(6)
        self.assertEqual(len(self.api("GET", f"/executions/{run}/hosts")["hosts"]), self.hosts)
        self.check_store()

    def test_a_hanging_host_does_not_hold_back_a_failure(self):
        job, slow = (self.line(command, "36 * * * *") for command in ("/opt/sync", "/opt/slow"))
        for command in ("/opt/sync", "/opt/slow"):
            self.swarm.order(f"result -1;;{command}", on="web-1")
        self.swarm.order("result -1;;/opt/slow", on="web-2")
        self.swarm.order("result 1;;/opt/sync", on="web-2")
        self.minutes(3)
        self.assertEqual((self.problems("job_name", "hosts"), self.told(), self.last(slow)["status"]), ([(job, ["web-2"])], ["failed"], "running"))
        self.swarm.order("result 1;;/opt/slow", on="web-2")
        self.minutes()
        self.assertEqual(self.told(), ["failed"] * 2)
        for command in ("/opt/sync", "/opt/slow"):
            self.swarm.order(f"result 0;;{command}", on="web-1")
        self.minutes()
        self.assertEqual([(self.last(one)["status"], self.last(one)["hosts"]["success"]) for one in (job, slow)], [("failed", 4)] * 2)
        self.assertEqual((self.problems("hosts"), self.told()), ([(["web-2"],)] * 2, ["failed"] * 2))
        self.check_store()

    def test_the_problem_shows_a_host_that_has_sent_its_output(self):
        self.line("/opt/sync")
        self.swarm.order("result 1;no space left;/opt/sync")
        for host in ("web-1", "web-5"):
            self.swarm.order("output kept")
            self.swarm.order("output sent", on=host)
            self.minutes()
            self.assertEqual(self.problems("output"), [("no space left",)])

    def test_a_stopped_cron_is_one_problem_of_the_host(self):
        jobs = [self.line(f"/opt/{name}", on="web-1") for name in "abc"]
        self.swarm.order("cron real", on="web-1")
        self.swarm.order("cause stopped", on="web-1")
        self.minutes(3)
        self.assertEqual((self.problems("kind", "hosts", "cause"), len(self.events())), ([("cron_daemon", ["web-1"], "cron is stopped")], 1))
        self.assertEqual(self.events()[0]["summary"], "Cron has a problem (stopped) on web-1: cron is stopped")
        self.swarm.order("cause ", on="web-1")
        self.minutes()
        self.assertEqual(self.told(), ["failed stopped", "recovered stopped"])
        self.assertEqual({(self.last(job)["status"], self.last(job)["reason"]) for job in jobs}, {("skipped", "with_cron")})

    def test_a_lost_host_is_no_problem_of_its_lines_and_its_results_follow(self):
        own, shared = self.line("/opt/own", on="web-1"), self.line("/opt/sync")
        self.swarm.order("away", on="web-1")
        self.minutes(6)
        self.assertEqual((self.problems("kind"), self.last(own)["reason"], self.last(shared)["status"]), ([("hosts_lost",)], "host_silent", "success"))
        self.swarm.order("back", on="web-1")
        self.minutes()
        self.assertEqual((self.problems(), {run["status"] for run in self.node.executions(own)}), ([], {"success"}))
        self.assertEqual({run["hosts"]["success"] for run in self.node.executions(shared)}, {5})

    def test_a_silent_host_does_not_hold_back_a_failure(self):
        job = self.line("/opt/sync", "36 * * * *")
        self.swarm.order("cron silent", on="web-1")
        self.swarm.order("result 1;;/opt/sync", on="web-2")
        self.minutes(2)
        self.assertEqual((self.problems("job_name", "hosts"), self.told()), ([(job, ["web-2"])], ["failed"]))


class Refusals(Lines):
    hosts = 1

    def test_no_request_starts_changes_or_stops_a_line(self):
        job = self.line("/opt/sync")
        self.swarm.order("result 1;;/opt/sync")
        self.minutes()
        run, problem, before = self.last(job)["id"], self.problems()[0]["id"], self.get(job)
        paths = [f"/jobs/{job}/{verb}" for verb in ("trigger", "disable", "enable", "backfill", "retry", "calls", "handover", f"executions/{run}/cancel")]
        paths += [f"/executions/{run}/{verb}" for verb in ("replay", "cancel", "pause", "resume", "hosts/web-1/give-up")]
        for path in [*paths, f"/rounds/{run}/resume", f"/rounds/{run}/retry", f"/rounds/{run}/cancel", f"/problems/{problem}/retry"]:
            self.assertIn("only watches", self.api("POST", path, {}, 409)["detail"], path)
        self.api("DELETE", f"/jobs/{job}", status=409)
        for change in ({"command": "id"}, {"user": "nobody"}, {"schedule": "@daily"}, {"enabled": False}, {"timeout": "1s"}, {"jitter": "1m"},
                       {"watched": False}, {"disable_on_failure": 1}, {"timezone": "Asia/Tokyo"}, {"retry_policy": {"max_attempts": 2}}):
            self.assertIn("only watches", json.dumps(self.api("PATCH", f"/jobs/{job}", change, 422)), change)
        for path, body in (("/pauses", {"jobs": [job]}), ("/jobs", {"name": "after", "command": "true", "depends_on": [job]})):
            self.assertIn("only watches", json.dumps(self.api("POST", path, body, 422)))
        self.api("POST", "/jobs", before | {"name": "twin"}, 422)
        self.api("POST", "/cron/release", {"jobs": [job]}, 409)
        self.api("POST", "/cron/adopt", {"all": True, "digest": self.api("POST", "/cron/adopt?dry_run=true", {"all": True})["digest"]})
        self.api("POST", "/cron/release", {"all": True})
        self.assertEqual((self.get(job), len(self.api("GET", "/jobs")["jobs"])), (before, 1))

    def test_drains_pauses_and_teams_do_not_touch_a_line(self):
        job = self.line("/opt/sync")
        self.api("PUT", "/teams/web", {"tags": {"team": "web"}, "min_interval": "1h", "max_running": 1})
        self.api("PATCH", f"/jobs/{job}", {"tags": {"team": "web"}})
        self.node.create(name="plain", schedule="@daily", command="true", tags={"team": "db"})
        self.assertNotIn("warnings", self.api("POST", "/pauses", {"tags": {"team": "db"}}))
        for answer in (self.api("POST", "/pauses", {}), self.api("POST", "/pauses", {"tags": {"team": "web"}}), self.api("PATCH", "/hosts/web-1", {"draining": True})):
            self.assertIn("watched lines of cron keep running", answer["warnings"][0])
        health = self.api("GET", "/attention")["counts"]["health"]
        self.assertEqual((health["paused"], health["ok"], self.api("GET", "/hosts/web-1")["watched_lines"]), (1, 1, 1))
        self.swarm.order("result 1;;/opt/sync")
        self.minutes()
        self.assertEqual((self.last(job)["status"], self.health(job), self.told()), ("failed", "failing", ["failed"]))

    def test_only_administrators_see_a_job_until_it_is_tagged(self):
        job = self.line("/opt/sync")
        self.node.create(name="plain", schedule="@manually", command="true")
        self.api("PUT", "/notifiers/loud", {"executor": "shell", "config": {"command": "echo \"$CHRONOS_EVENT_SUBJECT secret\""}, "group_wait": "0s"})
        self.swarm.order("output sent")
        self.swarm.order("result 1;secret;/opt/sync")
        self.minutes()
        run, problem = self.last(job)["id"], self.problems()[0]["id"]
        lists = ["/jobs", "/executions", "/problems", "/attention", "/hosts/web-1/runs", "/search?q=secret", "/timeline", "/rounds"]
        singles = [f"/jobs/{job}", f"/jobs/{job}/executions", f"/executions/{run}", f"/executions/{run}/output?host=web-1", f"/problems/{problem}",
                   f"/rounds/{run}", f"/jobs/{job}/trends"]
        self.node.clock.step(1)
        message, = self.api("GET", "/notifiers/loud/executions")["executions"]
        self.assertIn(job, self.node.get(f"/api/v1/executions/{message['id']}/output").body.decode())
        singles += ["/notifiers/loud/executions", f"/executions/{message['id']}", f"/executions/{message['id']}/output"]
        viewer, prefixed, team = self.caller("editor"), self.caller("viewer", name_prefix=job[:3]), self.caller("editor", tags={"team": "web"})
        for get in (viewer, prefixed, team):
            self.assertEqual([path for path in lists if job in get(path).body.decode()] + [path for path in singles if get(path).status < 400], [])
        self.assertEqual([one["name"] for one in viewer("/jobs").json["jobs"]], ["plain"])
        self.api("PATCH", f"/jobs/{job}", {"tags": {"team": "web"}})
        for get in (viewer, prefixed, team):
            self.assertEqual([path for path in lists[:3] if job not in get(path).body.decode()] + [path for path in singles[:-3] if get(path).status != 200], [])
        for call in (viewer, team):
            refused = call(f"/jobs/{job}", "PATCH", {"deadline": "1h"})
            self.assertEqual((refused.status, "only an administrator" in refused.json["detail"]), (403, True))

    def test_an_editor_cannot_redirect_the_messages_about_hidden_jobs(self):
        editor = self.caller("editor")
        of_all, of_team, mine = {"webhook": {"url": "http://${var:CHAT}/all"}}, {"tags": {"team": "web"}}, {"webhook": {"url": self.hook.url}}
        writes = [("/variables/CHAT", {"value": "127.0.0.1:1"}), ("/notifiers/all", of_all), ("/notifiers/web", mine | of_team)]
        self.assertEqual([editor(path, "PUT", body).status for path, body in writes], [201] * 3)
        self.line("/opt/sync")
        self.assertEqual([editor(path, "PUT", body).status for path, body in writes], [200] * 3)  # nothing changes
        for path, body in (("/notifiers/all", mine), ("/notifiers/all", of_all | of_team), ("/notifiers/new", mine), ("/notifiers/web", mine),
                           ("/variables/CHAT", {"value": "127.0.0.1:2"}), ("/notifiers/all", None)):
            refused = editor(path, "PUT" if body else "DELETE", body)
            self.assertEqual((refused.status, "only an administrator" in refused.json["detail"]), (403, True), (path, body))
        self.assertEqual([editor(path, "PUT", body).status for path, body in (("/notifiers/web", of_all | of_team), ("/variables/OTHER", {"value": "x"}))], [200, 201])
        self.api("PUT", "/notifiers/all", mine)

    def test_export_and_metrics_leave_them_out(self):
        job = self.line("/opt/sync")
        self.minutes()
        self.node.create(name="plain", schedule="@manually", command="true")
        for path in ("/api/v1/jobs:export", "/metrics"):
            text = self.node.get(path).body.decode()
            self.assertEqual((job in text, "plain" in text), (False, True), path)


class Chronosctl(CtlCase):
    def new_node(self):
        return Node(listens())

    def test_a_deleted_watched_job_is_not_restored(self):
        swarm = Swarm(self.node, 1)
        swarm.order(f"line new;root;{EACH_MINUTE};/opt/sync")
        job, = self.node.get("/api/v1/jobs").json["jobs"]
        swarm.order("gone replaced;/opt/sync")
        self.assertNotIn("job restore", self.ctl("job", "delete", job["name"], environment={"CHRONOSCTL_LAYOUT": "people"})[0])
        refusal = self.err("job", "restore", job["name"], code=1)
        self.assertIn("could do the work twice", refusal)
        self.ctl(*refusal.rpartition("chronosctl ")[2].split())
        self.assertEqual(self.node.get("/api/v1/jobs").json["jobs"], [])

    def test_no_command_promises_what_a_line_cannot_do(self):
        swarm = Swarm(self.node, 2)
        swarm.order(f"line new;root;{EACH_MINUTE};/opt/sync")
        swarm.order("result 1;no space left;/opt/sync", on="web-2")
        self.node.clock.step(MINUTE_S)
        job, = self.node.get("/api/v1/jobs").json["jobs"]
        adopted = self.ctl("cron", "adopt", job["cron_entry"], code=1)[0]
        self.assertEqual(("replace-cron --undo" in adopted, "already" in adopted), (True, False))
        self.assertNotIn("replay", self.out("run", "get", self.node.executions(job["name"])[0]["id"]))
        self.assertIn("Hosts have kept 1 output of cron lines, because cron_output", self.err("search", "agent.yaml", code=5))
        self.assertIn(job["name"], self.err("job", "disable", job["name"], code=1))
        for words in (("pause", "create", "--all"), ("host", "drain", "web-1")):
            self.assertIn("keep running", self.ctl(*words)[1])
        self.assertNotIn("paused", self.out("job", "explain", job["name"]))
        self.assertIn("no pause stops the watched lines", self.out("status"))
        self.assertRegex(self.out("host", "get", "web-1"), "watched_lines: +1")
        self.assertRegex(self.out("host", "list"), r"CRON\nweb-1 .* replaced \(1 line\)\n")

    def test_list_get_export_and_prune(self):
        swarm = Swarm(self.node, 3)
        swarm.order(f"line new;root;{EACH_MINUTE};/opt/sync")
        swarm.order("line new;root;7 * * * *;/opt/later")
        swarm.order("output sent")
        swarm.order("result 1;no space left;/opt/sync", on="web-2")
        self.node.clock.step(MINUTE_S)
        listed = self.out("cron", "list")
        self.assertRegex(listed, r"watched +later-\w+ +/opt/later\n.* 1 failed, 2 success +sync-\w+ +/opt/sync\n")
        self.assertNotIn("/opt/later", self.out("cron", "list", "--failed"))
        entry, command = listed.splitlines()[-2].split(": chronosctl ")
        self.assertIn("no space left", self.out(*command.split()))
        self.assertRegex(self.out("cron", "get", entry), f"watched on web-2: .*\n  result: failed, due .*\n  output: chronosctl {command}\n")

        self.assertRegex(self.out("job", "get", entry), "/opt/sync")
        self.ctl("job", "get", entry[:7], code=5)

        job = self.node.get("/api/v1/jobs").json["jobs"][0]["name"]
        self.assertIn("did you mean --skip-exit-code", self.err("job", "update", job, "--success-exit-code", "3", code=2))
        self.out("job", "update", job, "--tag", "team=web")
        file = self.node.work / "jobs.yaml"
        file.write_text("jobs: [{name: plain, schedule: '@manually', command: 'true', tags: {team: web}}]\n")
        self.out("job", "apply", "-f", str(file), "--prune", "--tag", "team=web", "--yes")
        self.assertEqual(len(self.node.get("/api/v1/jobs").json["jobs"]), 3)
        exported, note = self.ctl("job", "export")
        self.assertEqual((job in exported, "their settings are left out (2)" in note), (False, True))
        self.assertIn(self.node.get(f"/api/v1/jobs/{job}").json["cron_entry"], self.out("cron", "get", job))


if __name__ == "__main__":
    unittest.main()
