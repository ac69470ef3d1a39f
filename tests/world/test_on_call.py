# ctest: tier=ci
"""Thresholds, mutes, successes, reports, the details of a message, and commands for many problems."""
import json
import unittest

from support.world import START, Fleet

from support.world_cases import watched
from support.ctl import NOT_FOUND, REFUSED, RUN_FAILED, USAGE
from support.harness import rfc3339
from support.world_cases.problems import DAY_S, HOUR_S, MINUTE_S
from support.world_cases.on_call import EACH_MINUTE, Case


class Thresholds(Case):
    def test_a_count(self):
        self.out("notifier", "set", "calm", "--webhook", self.hook.url + "/calm", "--group-wait", "0s", "--notify-after-failures", "3")
        self.job("sync", schedule=EACH_MINUTE)
        for failures, expected in ((2, []), (4, ["failed", "recovered"])):
            self.fails("sync")
            self.minutes(failures)
            self.assertEqual(len(self.problems()), 1)
            self.fails()
            self.minutes()
            self.assertEqual(self.told("calm"), expected)
        self.assertEqual((self.events("calm")[0]["count"], self.told()), (3, ["failed", "recovered"] * 2))

    def test_what_no_later_run_covers_is_sent_at_once(self):
        self.notifier("chat", notify_after_failures=3)
        self.job("once", schedule=f"@at {rfc3339(START + 30)}")
        self.job("counts", schedule=EACH_MINUTE, every_run_counts=True)
        self.job("urgent", schedule=EACH_MINUTE, notify_after_failures=1)
        self.job("first", schedule=EACH_MINUTE)
        self.job("step", depends_on=["first"])
        for name in ("called", "valued"):
            self.job(name, schedule="@daily", params={"who": "a"})
        self.fails("once", "counts", "urgent", "called", "valued", "step")
        self.broken("manual")
        self.trigger("valued", who="b")
        self.api("POST", "/jobs/called/calls", {})
        self.minutes()
        self.assertEqual(sorted(event["job"] for event in self.events()), ["called", "counts", "manual", "once", "urgent", "valued"])

    def test_each_problem_has_its_own_threshold(self):
        self.notifier("chat", notify_after="90s")
        self.notifier("count", notify_after_failures=2)
        self.job("sync", schedule=EACH_MINUTE, params={"who": ""}, each=[{"who": who} for who in "abc"])
        for failing, minutes in (("a", 3), ("ab", 1), ("ac", 1), ("ac", 3)):
            self.fails(*("w" + who for who in failing))
            self.minutes(minutes)
            self.restart()
        self.assertEqual(self.told(), ["failed who=a", "failed who=c"])
        self.assertEqual(set(self.told("count")), {"failed who=a", "failed who=c"})

    def test_the_forecast_warns(self):
        self.notifier("chat", notify_after_failures=3)
        self.job("nightly", schedule="0 2 * * *")
        self.job("hourly", schedule="@hourly")
        self.job("own", schedule="0 2 * * *", notify_after="1h")
        self.assertEqual(self.out("forecast").count("before its first alert"), 1)
        plan = self.api("POST", "/plans", {"jobs": [{"name": "new", "schedule": "@daily", "command": "true"}]})
        self.assertIn("alert_delay", [effect["kind"] for effect in plan["changes"][0]["effects"]])
        self.notifier("chat", notify_after_failures=3, notify_after="2h")
        self.assertNotIn("first alert", self.out("forecast"))


class Mutes(Case):
    def test_a_problem_that_outlasts_the_mute(self):
        self.job("sync")
        self.out("mute", "create", "sync", "--for", "2m", "-m", "the vendor is down")
        self.api("PATCH", "/jobs/sync", {"name": "renamed"})
        for failing in (["sync"], [], ["sync"]):
            self.fails(*failing)
            self.trigger("renamed")
        self.restart()
        for words in (("job", "get", "renamed"), ("status",), ("mute", "list")):
            self.assertRegex(self.out(*words), "job renamed.*the vendor is down")
        self.assertEqual((self.told(), len(self.problems("mute"))), ([], 1))
        self.assertIn("(muted) failed", self.out("problem", "list"))
        self.minutes(3)
        self.assertEqual((self.told(), self.out("mute", "list", "-o", "name")), (["failed"], ""))
        newer = self.mute(job="renamed")
        self.assertEqual(self.api("GET", "/mutes")["mutes"], [newer])

    def test_an_open_alert_gets_its_end_and_its_news(self):
        self.broken("ends", "grows", tags={"team": "a"}, params={"who": ""})
        self.mute(tags={"team": "a"})
        self.fails("grows")
        self.trigger("ends")
        self.trigger("grows", who="b")
        self.assertEqual(self.told()[2:], ["recovered"])
        self.out("mute", "delete", "--tag", "team=a")
        self.assertEqual(self.told()[3:], ["failed who=b"])

    def test_a_host(self):
        fleet = self.enterContext(Fleet(self.node))
        fleet.add("web-1", "web-2")
        self.mute(host="web-1")
        self.fails("web-1")
        for name, placement in (("all", {"hosts": ["web-*"], "all": True}), ("one", {"hosts": ["web-1"]}), ("other", {"hosts": ["web-2"]})):
            self.job(name, placement=placement)
            self.trigger(name)
            self.assertEqual("muted:" in self.out("job", "get", name), name != "other")
        self.assertEqual((self.told(), len(self.problems("mute"))), ([], 2))
        self.fails("web-1", "web-2")
        self.trigger("all")
        fleet.agents["web-1"].stop()
        self.minutes(7)
        self.assertEqual([event["job"] for event in self.events()], ["all"])
        self.out("mute", "delete", "--host", "web-1")
        self.assertEqual({event["job"] for event in self.events()}, {"all", "one", "hosts"})
        self.dismiss(next(problem for problem in self.problems() if problem["kind"] == "hosts_lost"))
        self.assertRegex(self.events()[-1]["summary"], "closed: 1 of them is still lost; a user has dismissed the problem: known")

    def test_a_mistyped_tag(self):
        self.job("sync", tags={"team": "web"})
        said = [self.ctl("mute", "create", "--tag", tag, "--for", "1h", "-m", "known")[1] for tag in ("team=web", "team=wbe")]
        self.assertEqual(said, ["", "chronosctl: no job has these tags\n"])

    def test_refusals_and_the_limit(self):
        self.job("sync")
        for wrong in ({}, {"host": "nosuch"}, {"job": "sync", "comment": " "}, {"job": "sync", "seconds": -1}, {"tags": {}}, {"tags": 5}):
            self.mute(status=422, **wrong)
        self.mute(job="nosuch", status=404)
        for _ in range(256):  # MUTES_MAX
            self.mute(job="sync")
        self.mute(job="sync", status=429)


class MutesWithTokens(watched.Lines):
    terms = {"until": rfc3339(START + HOUR_S), "comment": "known"}

    def test_scopes(self):
        a, other = self.caller("operator", tags={"team": "a"}), self.caller("editor", tags={"team": "b"})
        for team in "ab":
            self.node.create(name=team, schedule=EACH_MINUTE, command="false", tags={"team": team, "db": "main"})
        self.assertEqual(a("/mutes", "POST", {"job": "b", **self.terms}).status, 404)
        own = a("/mutes", "POST", {"tags": {"db": "main"}, **self.terms}).json["id"]
        self.minutes()
        self.assertEqual([event["job"] for event in self.events()], ["b"])
        shared = self.api("POST", "/mutes", {"tags": {"db": "main"}, **self.terms})["id"]
        self.assertEqual([mute["id"] for mute in other("/mutes").json["mutes"]], [shared])
        self.assertEqual([who(f"/mutes/{mute}", "DELETE").status for who, mute in ((other, own), (other, shared), (a, own))], [404, 403, 204])

    def test_a_watched_line(self):
        job = self.line("/opt/sync")
        self.minutes()
        self.swarm.order("result 1;;/opt/sync")
        mute = self.api("POST", "/mutes", {"job": job, **self.terms})["id"]
        self.api("PATCH", f"/jobs/{job}", {"notify_after_failures": 3})
        self.minutes(4)
        self.assertEqual((self.told(), self.problems("mute"), self.caller("viewer")("/mutes").json["mutes"]), ([], [(mute,)], []))
        self.node.delete(f"/api/v1/mutes/{mute}")
        self.assertEqual(self.told(), ["failed"])
        self.check_store()


class Messages(Case):
    def test_a_message_is_enough_to_act_on(self):
        self.broken("backup", description="Dumps the shop", tags={"team": "a"}, timezone="Asia/Tokyo")
        text, (problem,) = self.messages()[0]["text"], self.problems()
        for line in ("Description: Dumps the shop", "Tags: team=a", f"Node: {self.node.name}", r"Scheduled: 2035-01-01 09:35:\d\d Asia/Tokyo", f"Try: {problem['command']}"):
            self.assertRegex(text, f"\n{line}\n")
        self.assertNotIn("broken", text)
        self.api("POST", "/pauses", {"jobs": ["backup"]})
        self.dismiss(problem)
        message = self.messages()[1]
        self.assertEqual((message["subject"], message["events"][0]["event"], message["text"].splitlines()[0]),
                         ("backup: the problem was dismissed", "recovered", "backup: a user has dismissed the problem: known"))

    def test_success(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.notifier("mailto", on=["success"], tags={"mail": "yes"})
        jobs = {"tagged": {"tags": {"mail": "yes"}}, "named": {"notify": ["mailto"], "placement": {"hosts": ["web-*"], "all": True}}, "other": {}}
        for name, fields in jobs.items():
            self.job(name, "seq 12;", **fields)
            self.trigger(name)
        self.assertEqual([(event["job"], len(event["output"].split())) for event in self.events("mailto")], [("tagged", 12), ("named", 12)])
        self.assertEqual(self.told(), [])

    def test_a_test_message_is_no_success_of_a_job(self):
        self.notifier("mailto", on=["success"])
        self.out("notifier", "test", "mailto", "--all-nodes")
        self.minutes()
        self.assertEqual([event["job"] for event in self.events("mailto")], ["sample"])

    def test_reports(self):
        self.out("notifier", "set", "daily", "--webhook", self.hook.url + "/daily", "--on", "report", "--report-at", "10:00", "--timezone", "Asia/Tokyo")
        self.notifier("team", on=["report"], report="weekly", report_at="01:00", tags={"team": "a"})
        self.job("slow", 'sleep "$CHRONOS_PARAM_S";', params={"s": "1"}, tags={"team": "a"})
        self.trigger("slow")
        self.broken("backup")
        self.mute(job="backup")

        def morning(day):
            self.node.clock.set(START + day * DAY_S + 25 * MINUTE_S)
            self.node.clock.step(5)
            self.restart()
            return self.messages("daily")[-1]
        self.assertRegex(morning(0)["text"], r"(?s)1 of 1 nodes.*Still open:\n- \(muted\) backup.*Try: chronosctl retry.*backup: 1 failed run.*job backup, until 2035-01-01 10:35")
        self.dismiss(*self.problems())
        self.assertEqual(morning(1)["subject"], "Daily report: all is well")
        self.trigger("slow", s="20")
        self.minutes()
        self.assertIn("slow takes 20s, and took 1s", morning(4)["text"])
        self.assertEqual([message["subject"] for message in self.messages("team")], ["Weekly report: all is well"])
        self.assertEqual((len(self.messages("daily")), self.told()), (3, ["failed", "recovered"]))
        self.assertIn("unchanged", self.out("job", "apply", "-f", self.file("all.yaml", self.out("job", "export"))))

    def test_a_report_has_the_conflicts_of_its_team(self):
        for team in "ab":
            self.notifier(team, on=["report"], report_at="00:37", tags={"team": team})
            self.api("POST", "/plans:apply", {"source": team, "jobs": [{"name": "j", "schedule": "@daily", "command": "true", "tags": {"team": "a"}}]})
        self.minutes(3)
        self.assertEqual([self.messages(team)[0]["subject"] for team in "ab"], ["Daily report: 1 open problem", "Daily report: all is well"])

    def test_a_success_has_the_output_that_all_nodes_keep(self):
        self.node.config = f"{self.node.config or ''}\noutput: {{replicated_bytes: 64KiB}}\n"
        self.restart()
        self.notifier("chat", on=["success"])
        for lines in 1000, 5000:
            self.job(f"j{lines}", f"seq {lines};")
            self.trigger(f"j{lines}")
        whole, cut = (event["output"] for event in self.events())
        self.assertEqual((len(whole.split()), len(cut), cut.split()[-1]), (1000, 12 << 10, "5000"))

    def test_chats_get_no_markup_and_no_mention(self):
        self.broken(*(f"job-{i}" for i in range(9)), before=f"echo '```@everyone </pre> & {'€' * 200}';")
        for form in ("discord", "telegram", "ntfy"):
            self.out("notifier", "set", form, f"--{form}", f"{self.hook.url}/{form}?chat_id=-5", "--last-lines")
        self.minutes()
        bodies = {path[1:].partition("?")[0]: body.decode() for _, path, _, body in self.hook.received}
        self.assertIn("/discord?chat_id=-5&wait=true", [path for _, path, _, _ in self.hook.received])
        discord, telegram = json.loads(bodies["discord"]), json.loads(bodies["telegram"])
        self.assertEqual((discord["allowed_mentions"], discord["content"].count("```"), telegram["chat_id"]), ({"parse": []}, 2, "-5"))
        self.assertRegex(telegram["text"], r"\A<pre>([^<>&]|&lt;|&gt;|&amp;)*</pre>\n\Z")
        for text, limit in ((discord["content"], 2000), (telegram["text"], 4096), (bodies["ntfy"], 4095)):
            self.assertRegex(text, "(?s)@everyone.*The rest is too long")
            self.assertLessEqual(len(text.encode()), limit)
        self.assertIn("chat_id", self.err("notifier", "set", "wrong", "--telegram", self.hook.url, code=REFUSED))

    def test_approvals_show_their_values(self):
        self.job("publish", approval=True, params=["who"])
        self.trigger("publish", who="chile")
        self.assertIn("publish (who=chile) waits for approval", self.out("status"))


class ManyAtOnce(Case):
    def setUp(self):
        super().setUp()
        self.broken("a", "b", tags={"team": "billing"})
        self.broken("c", "d", "e")

    def left(self):
        return "".join(sorted(name for name, in self.problems("job_name")))

    def test_retry(self):
        self.fails("e")
        self.assertIn("nothing was changed", self.err("retry", "a", "nosuch", "--yes", code=NOT_FOUND))
        self.assertIn("add --yes to retry 5 problems", self.ctl("retry", "--all", code=USAGE)[1])
        self.assertRegex(self.out("retry", "--all", "--dry-run"), r"5 of 5 problems would be retried\n\Z")
        self.assertEqual(self.left(), "abcde")
        self.assertRegex(self.out("retry", "--tag", "team=billing", "--yes"), r"2 of 2 problems retried\n\Z")
        self.assertRegex(self.out("retry", "d", "e", "d", "--wait", code=RUN_FAILED), r"1 of 2 problems solved\n\Z")
        self.assertEqual(self.left(), "ce")

    def test_one_due_time(self):
        self.job("export", schedule=EACH_MINUTE, every_run_counts=True)
        self.fails("export")
        self.minutes(2)
        self.out("problem", "dismiss", "export", "--due", rfc3339(START + MINUTE_S), "-m", "no orders")
        self.assertIn(("export", 1), self.problems("job_name", "count"))

    def test_dismiss(self):
        self.assertEqual(len(self.out("problem", "list", "--tag", "team=billing", "-o", "name").split()), 2)
        self.ctl("problem", "dismiss", "--all", "-m", "known", code=USAGE)
        for words, left in ((["--tag", "team=billing"], "cde"), (["c", "d"], "e"), (["--all"], "")):
            self.assertRegex(self.out("problem", "dismiss", *words, "--yes", "-m", "known"), r"(\d) of \1 problems? dismissed\n\Z")
            self.assertEqual(self.left(), left)


if __name__ == "__main__":
    unittest.main()
