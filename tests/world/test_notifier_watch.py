# ctest: tier=main
"""Mail in one line, and the watched way to the person on one node. tests/integration/alerts/test_senders.py has several nodes."""
import json
import re
import shlex
import unittest

from support.world import START

from support.world_cases import on_call
from support.ctl import REFUSED, RUN_FAILED, USAGE
from support.harness import Receiver, rfc3339
from support.world_cases.problems import DAY_S, HOUR_S, MINUTE_S

ADDRESSES = ("--email", "ops@example.com", "--sender", "cron@example.com")


class Flags(on_call.Case):
    def server(self, *flags):
        self.out("notifier", "set", "mail", *flags)
        config = self.api("GET", "/notifiers/mail")["config"]
        self.assertEqual((config.pop("to"), config.pop("from")), (["ops@example.com"], "cron@example.com"))
        return config

    def test_a_url_replaces_the_server_and_other_flags_keep_it(self):
        self.out("variable", "set", "PW", "--secret", stdin="correct-horse")
        login = {"host": "127.0.0.1", "port": 2465, "tls": "implicit", "user": "a@example.com", "password": "${var:PW}"}
        self.assertEqual(self.server(*ADDRESSES, "--smtp", "smtps://a@example.com@127.0.0.1:2465", "--password", "${var:PW}"), login)
        self.assertEqual(self.server("--sender", "cron@example.com"), login)
        self.assertEqual(self.server("--smtp", "smtp://localhost", "--tls", "none"), {"host": "localhost", "tls": "none"})
        self.assertEqual(self.server("--smtp", "smtp://[::1]"), {"host": "::1", "tls": "starttls"})
        self.out("notifier", "delete", "mail", "--yes")

    def test_mistakes_name_the_flag_and_never_the_password(self):
        for flags, code, advice in (("--smtp smtp://a:hunter2@localhost", USAGE, "--password"), ("--smtp smtp://a@localhost --password hunter2", USAGE, "${var:"),
                                    ("--smtp localhost", USAGE, "smtp://"), ("--smtp smtps://localhost --tls none", USAGE, "always"), ("", REFUSED, "--smtp"),
                                    ("--smtp smtp://a@localhost", REFUSED, "--password"), ("--command true", USAGE, "exclude")):
            said = self.err("notifier", "set", "mail", *ADDRESSES, *flags.split(), code=code)
            self.assertIn(advice, said)
            self.assertNotIn("hunter2", said)

    def test_commas_separate_recipients(self):
        self.out("notifier", "set", "mail", "--email", "a@example.com, b@example.com", *ADDRESSES, "--smtp", "smtp://localhost")
        self.assertEqual(self.api("GET", "/notifiers/mail")["config"]["to"], ["a@example.com", "b@example.com", "ops@example.com"])

    def test_a_mistyped_event_gets_the_whole_list(self):
        self.assertRegex(self.err("notifier", "set", "chat", "--on", "recomended", code=REFUSED), "recommended, failed, .* early_warning, warning\n")

    def test_the_hint_for_mailto(self):
        self.job("backup")
        hint = re.search('"(notifier set .*)"', self.err("job", "update", "backup", "--mailto", "ops@example.com", code=USAGE))[1]
        words = {"NAME": "mail", "JOB": "backup", "ADDRESS": "ops@example.com", "HOST": "localhost"}
        self.assertEqual(self.ctl(*shlex.split(re.sub("[A-Z]+", lambda found: words[found[0]], hint)))[1], "")
        self.assertEqual(self.api("GET", "/jobs/backup")["notify"], ["mail"])
        self.assertIn("reports all jobs anyway", self.ctl("job", "update", "backup", "--notify", "chat")[1])

    def test_recommended_events(self):
        usual = self.api("GET", "/notifiers/chat")["on"]
        file = self.file("jobs.yaml", "notifiers:\n- {name: log, command: 'true', on: [recommended, unusual]}\n")
        self.out("job", "validate", "-f", file)
        self.out("job", "apply", "-f", file)
        self.out("job", "diff", "-f", file)
        self.assertCountEqual(self.api("GET", "/notifiers/log")["on"], [*usual, "unusual"])
        self.notifier("pager", on=["recommended"], webhook={"url": self.hook.url, "form": "pagerduty", "routing_key": "k"})
        self.assertEqual(set(self.api("GET", "/notifiers/pager")["on"]) ^ set(usual), {"approval", "early_warning", "warning"})


class Broken(on_call.Case):
    def setUp(self):
        super().setUp()
        self.refused = ""  # a word of the messages that `mail` refuses
        self.relay = self.enterContext(Receiver(lambda path, nth: (403 if self.refused.encode() in self.relay.received[nth - 1][3] else 200, {}, b"private")))
        self.notifier("mail", webhook=self.relay.url, tags={"team": "web"})

    def subjects(self, notifier="chat"):
        return [message["subject"] for message in self.messages(notifier) if "notifier" in message["subject"]]

    def test_it_is_reported_once_to_those_who_may_see_it(self):
        self.notifier("chat", output=True, repeat=True, notify_after="1h", notify_after_failures=9)
        for team in ("web", "db"):
            self.notifier(team, tags={"team": team})
        self.api("POST", "/pauses", {"until": rfc3339(START + DAY_S)})
        for _ in range(2):
            self.assertIn("not sent: ", self.out("notifier", "test", "mail", "--all-nodes", code=RUN_FAILED))
            self.restart()
        message, = self.messages()
        self.assertRegex(message["text"], "^notifier mail cannot deliver: .*403")
        self.assertNotIn("output", message["events"][0])
        self.assertEqual([alert["state"] for alert, in self.problems("alert")], ["delivered"])

        self.refused = "nothing"
        self.out(*re.search("Try: chronosctl (.*)", message["text"])[1].split(), "--wait")
        both = ["notifier mail cannot deliver", "notifier mail works again"]
        self.assertEqual([self.subjects(name) for name in ("chat", "web", "db")], [both, both, []])
        self.assertEqual(len(self.relay.received), 3)

    def test_a_dismissal_and_a_deletion_are_no_recovery(self):
        for end in (lambda: self.dismiss(*self.problems()), lambda: self.out("notifier", "delete", "mail")):
            self.ctl("notifier", "test", "mail", "--wait", code=RUN_FAILED)
            self.node.clock.step(1)
            end()
        self.assertEqual(self.subjects()[1::2], ["notifier:mail: the problem was dismissed", "notifier mail was deleted"])

    def test_any_success_sends_what_is_owed(self):
        self.broken("backup", tags={"team": "web"})
        self.refused = "nothing"
        self.broken("export", "load", tags={"team": "web"})
        self.assertEqual([json.loads(body)["subject"].split()[0] for *_, body in self.relay.received], ["backup", "export", "backup", "load"])

    def test_two_that_refuse_one_alert_do_not_loop(self):
        self.refused = "backup"
        self.notifier("twin", webhook=self.relay.url, tags={"team": "web"})
        self.broken("backup", tags={"team": "web"})
        self.minutes()
        count = len(self.relay.received)
        self.minutes(10)
        self.assertEqual(len(self.relay.received), count)
        self.assertLess(count, 20)


class Words(on_call.Case):
    def test_the_first_message_after_an_outage_has_its_length(self):
        self.job("hourly", schedule="30 * * * *", missed_run_policy="ignore")
        self.minutes(20)  # without a log entry
        self.node.stop()
        self.node.clock.step(2 * HOUR_S + 5 * MINUTE_S)
        self.node.start()
        self.minutes()
        self.restart()
        self.broken("first", "second")
        sentence = "Chronos was down for about 2h5m, between 2035-01-01 00:55 and 2035-01-01 03:00 UTC."
        first, *later = self.messages()
        self.assertIn(sentence, first["text"])
        self.assertEqual({"was down" in message["text"] for message in later}, {False})
        self.assertIn(sentence, self.out("job", "missed", "hourly"))

        self.notifier("new")
        self.assertNotIn("was down", self.messages("new")[0]["text"])

    def test_a_slow_run_names_its_limit(self):
        self.job("slow", "sleep 100;", warn_after="30s")
        self.trigger("slow")
        self.minutes()
        self.assertIn("longer than 30s", self.messages()[0]["text"])


if __name__ == "__main__":
    unittest.main()
