# ctest: tier=main
"""What a message contains, and how chronosctl shows a notifier that can't deliver. test_rounds.py has the cases in which a message is
owed."""
import json
import unittest

from support.world import CtlCase

from support.harness import Receiver, wait_for

PUBLIC_URL = "https://cron.example.org/chronos"
OUTPUT_LINES, OUTPUT_BYTES = 10, 1000  # MESSAGE_OUTPUT_LINES, MESSAGE_OUTPUT_MAX


class Alerts(CtlCase):
    environment = {"CHRONOS_SERVER_PUBLIC_URL": PUBLIC_URL + "/"}

    def setUp(self):
        super().setUp()
        self.status = 200
        self.hook = Receiver(lambda path, nth: (self.status, {}, b""))
        self.addCleanup(self.hook.__exit__)

    def notifier(self, name, *flags):
        self.out("notifier", "set", name, "--webhook", f"{self.hook.url}/{name}", "--on", "failed", "--group-wait", "0s", *flags)

    def fail_job(self, name, command):
        self.node.create(name=name, schedule="@manually", command=f"{command}; exit 3")
        return self.node.ended(self.node.trigger(name)["id"])["id"]

    def message(self, notifier):
        return json.loads(wait_for(lambda: [body for _, path, _, body in self.hook.received if path == f"/{notifier}"], "a message")[0])

    def test_link_and_last_lines(self):
        self.notifier("plain")
        self.notifier("lines", "--last-lines")
        run = self.fail_job("backup", "seq -f line-%g 1 30")
        plain, lines = self.message("plain"), self.message("lines")
        for message in (plain, lines):
            self.assertEqual(message["events"][0]["url"], f"{PUBLIC_URL}/#/runs/{run}")
            self.assertIn(f"\nLink: {PUBLIC_URL}/#/runs/{run}\n", message["text"])
        self.assertNotIn("line-", json.dumps(plain))
        last = [f"line-{number}" for number in range(31 - OUTPUT_LINES, 31)]
        self.assertEqual(lines["events"][0]["output"].splitlines(), last)
        self.assertIn("Last lines of output:\n" + "".join(f"  {line}\n" for line in last), lines["text"])

    def test_a_long_line_keeps_its_end(self):
        self.notifier("lines", "--last-lines")
        self.fail_job("backup", f"printf '{'€' * OUTPUT_BYTES}end\\n'")
        output = self.message("lines")["events"][0]["output"]
        self.assertRegex(output, r"\A€+\n\.\.\. \d+ bytes left out \.\.\.\n€+end\n?\Z")
        self.assertLessEqual(len(output.encode()), OUTPUT_BYTES)

    def test_an_owed_message_has_links_and_lines(self):
        runs = {name: self.fail_job(name, f"echo {name} is broken") for name in ("a", "b")}
        self.notifier("late", "--last-lines")
        text = self.message("late")["text"]
        for name, run in runs.items():
            self.assertRegex(text, rf"- {name} failed.*\n  {PUBLIC_URL}/#/runs/{run}\n    {name} is broken\n")

    def test_ping_url(self):
        url = self.node.create(name="nas", schedule="@daily", ping={})["ping_url"]
        self.assertRegex(url, rf"^{PUBLIC_URL}/ping/[0-9a-z]{{26}}$")
        self.assertEqual(self.node.get(url.removeprefix(PUBLIC_URL)).status, 200)
        self.assertRegex(self.out("job", "get", "nas"), rf"(?m)^  Ping url +{url}$")
        exported = self.out("job", "export", "--ping-urls")
        self.node.delete("/api/v1/jobs/nas")
        self.out("job", "apply", "-f", self.file("jobs.yaml", exported))
        self.assertEqual(self.job("nas")["ping_url"], url)
        self.assertRegex(self.out("job", "renew-ping-url", "nas"), f"Ping URL +{PUBLIC_URL}/ping/")

    def test_a_notifier_that_cannot_deliver(self):
        self.status = 503
        self.notifier("ops")
        self.fail_job("backup", "true")
        wait_for(lambda: self.node.get("/api/v1/notifiers/ops").json["health"]["state"] == "failing", "the message to be given up")
        self.assertRegex(self.out("status"), r"(?m)^notifier ops: .*503")
        self.assertEqual([one["notifier"] for one in json.loads(self.out("status", "-o", "json"))["problems"] if "notifier" in one], ["ops"])
        self.assertRegex(self.out("notifier", "list"), r"(?m)^ops .* failing$")
        self.assertEqual(self.node.metric('chronos_notifier_failing{notifier="ops"}'), 1)
        self.status = 200
        self.out("notifier", "set", "ops", "--description", "repaired")
        wait_for(lambda: "notifier ops" not in self.out("status"), "the owed message")
        self.assertEqual(json.loads(self.hook.received[-1][3])["events"][0]["job"], "backup")
        self.assertEqual(self.node.metric('chronos_notifier_failing{notifier="ops"}'), 0)


if __name__ == "__main__":
    unittest.main()
