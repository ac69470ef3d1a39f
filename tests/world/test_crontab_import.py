# ctest: tier=main
"""Importing converted jobs replaces no other job, and a repetition doubles none."""
import datetime
import json
import os
import pwd
import random
import re
import shlex
import unittest

from support.world import CtlCase

from support.ctl import REFUSED


class Import(CtlCase):
    def convert(self, text, *flags):
        return self.out("migrate", "crontab", "--timezone", "UTC", "-", *flags, stdin=text)

    def load(self, text, *flags, **more):
        """Uses the command that the file names."""
        jobs = self.convert(text, *flags)
        return self.ctl(*re.search("`chronosctl (.*)`", jobs)[1].split(), "-", stdin=jobs, **more)

    def lines(self):
        return {job["name"]: f"{job['schedule']} {job['config']['command']}\n" for job in self.node.get("/api/v1/jobs").json["jobs"]}

    def test_a_conflict_prints_a_command_that_keeps_both(self):
        self.load("@daily /shop/backup\n")
        said = self.err("job", "import", "-f", self.file("wiki's.yaml", self.convert("@daily /wiki/backup\n")), code=REFUSED)
        for result in ("created", "unchanged"):
            self.assertIn(f'as "backup-2": {result}', self.out(*shlex.split(re.search("`chronosctl (.*)`", said)[1])))
        self.assertEqual(self.lines(), {"backup": "@daily /shop/backup\n", "backup-2": "@daily /wiki/backup\n"})

    def test_an_edited_job_is_neither_replaced_nor_doubled(self):
        self.load("@daily /shop/backup\n")
        self.ctl("job", "update", "backup", "--schedule", "@weekly")
        self.assertIn("same work", self.load("@daily /shop/backup\n", code=REFUSED)[1])
        self.assertEqual(self.lines(), {"backup": "@weekly /shop/backup\n"})

    def test_a_job_of_version_0_8_stays_and_is_not_edited(self):
        old = self.convert("@daily /shop/backup\n").replace("execute_one", "ignore").replace("catchup_window: 1m", "catchup_window: 1h")
        self.ctl("job", "import", "-f", "-", stdin=old)
        self.assertIn("unchanged", self.load("@daily /shop/backup\n")[0])
        self.assertEqual([self.job("backup")[field] for field in ("version", "missed_run_policy", "catchup_window")], [1, "ignore", "1h"])

    def test_one_command_gives_stored_lines_the_short_window(self):
        self.load("@daily /a\n@daily /b\n", "--tag", "crontab=web-1")
        for policy, window in (("ignore", "1h"), ("execute_one", "1m")):
            self.ctl("job", "update", "--tag", "crontab=web-1", "--missed-run-policy", policy, "--catchup-window", window)
            self.assertEqual({(self.job(name)["missed_run_policy"], self.job(name)["catchup_window"]) for name in "ab"}, {(policy, window)})

    def test_a_lock_or_a_queue_gets_advice_about_the_window(self):
        self.load("@daily /a\n@daily /b\n")
        self.assertNotIn("catchup", self.ctl("job", "update", "a", "--description", "text")[1])
        for name, flags in (("a", ("--lock", "db")), ("b", ("--concurrency", "queue"))):
            advice = re.search("run: chronosctl (job update .* 1h)", self.ctl("job", "update", name, *flags)[1])[1]
            self.assertNotIn("is missed", self.ctl(*advice.split())[1])
            self.assertEqual(self.job(name)["catchup_window"], "1h")

    def test_an_edited_line_names_its_earlier_job(self):
        self.load("@daily /shop/backup\n")
        for line, code in (("@weekly /shop/backup\n", REFUSED), ("@weekly /shop/backup --all\n", 0)):
            self.ctl(*re.search("`chronosctl (job delete .*)`", self.load(line, code=code)[1])[1].split())
            self.load(line)
            self.assertEqual(list(self.lines().values()), [line])

    def test_the_hint_for_mailto_creates_a_notifier(self):
        self.ctl(*re.search("notifier set .*", self.convert("MAILTO=ann\n@daily /a\n"))[0].split())
        config = self.node.get("/api/v1/notifiers/mail-ann").json["config"]
        self.assertEqual((config["host"], config["tls"], config["to"]), ("localhost", "none", ["ann@localhost"]))

    def test_a_line_or_timer_stays_unless_its_machines_are_selected(self):
        def fields(*words, stdin):
            text = self.out("migrate", *words, "-", "-o", "json", stdin=stdin)
            self.ctl("job", "import", "--dry-run", "-f", "-", stdin=text)
            job, = json.loads(text)["jobs"]
            return job.get("failover_after"), job.get("catchup_window")

        def timer(more):
            service = f"[Service]\nUser={pwd.getpwuid(os.geteuid()).pw_name}\nExecStart=/a\n"  # only root's node accepts other users
            return f"# /etc/systemd/system/a.timer\n[Timer]\nOnCalendar=daily\n{more}\n# /etc/systemd/system/a.service\n{service}"

        self.assertEqual(fields("crontab", stdin="@daily /a\n"), ("never", "1m"))
        self.assertEqual(fields("crontab", "--placement-tag", "role=db", stdin="@daily /a\n"), (None, "1m"))
        self.assertEqual(fields("systemd", stdin=timer("")), ("never", "1h"))
        self.assertEqual(fields("systemd", stdin=timer("Persistent=true")), ("never", None))
        self.assertEqual(fields("systemd", stdin=timer("RandomizedDelaySec=12h")), ("never", "13h"))
        self.assertEqual(fields("systemd", "--hosts", "db-1", stdin=timer("")), (None, "1h"))

    def test_variables_and_tags_tell_equal_lines_apart(self):
        for app, machine in 2 * (("shop", "a"), ("wiki", "a"), ("shop", "b")):
            self.load(f"APP={app}\nPASSWORD=hush\n@daily /bin/backup\n", "--tag", f"crontab={machine}")
        self.assertEqual(sorted(self.lines()), ["backup", "backup-2", "backup-3"])

    def test_each_line_has_one_job_in_any_order(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", 12))):
            draw, before = random.Random(seed), self.lines()
            lines = draw.sample([f"@daily /{app}/{name}\n" for app in "abc" for name in ("backup", "backup-2")], 3)
            self.load("".join(lines))
            after = self.lines()
            self.assertLessEqual(before.items(), after.items(), seed)
            self.assertEqual(sorted(after.values()), sorted({*before.values(), *lines}), seed)
            self.node.delete(f"/api/v1/jobs/{draw.choice(sorted(after))}")

    def test_one_page_of_a_list_gets_a_warning(self):
        self.load("@daily /a\n@daily /b\n")
        for limit in (1, 3):
            page = json.dumps(self.node.get(f"/api/v1/jobs?limit={limit}").json)
            self.assertEqual("only one page" in self.ctl("job", "import", "-f", "-", stdin=page)[1], limit == 1)

    def test_a_table_of_holidays_in_any_spelling(self):
        for seed in range(int(os.environ.get("CHRONOS_TEST_SEEDS", 12))):
            draw = random.Random(seed)
            days = [datetime.date(2040, month, draw.randint(1, 28)) for month in (1, 5)] + [datetime.date(2040, 12, 25)]
            form = draw.choice(("%Y-%m-%d", "%d.%m.%Y", "%d/%m/%Y", "%m/%d/%Y", '"%b %d, %Y"'))
            rows = [["Holidays 2040", ""], ["", ""], ["Date", "Name"], *([day.strftime(form), '"Day 1, or 2"'] for day in days)]
            separator, order = draw.choice(",;\t"), draw.choice((1, -1))
            text = draw.choice(("\n", "\r", "\r\n")).join(separator.join(row[::order]) for row in rows)
            self.ctl("calendar", "set", "holidays", "-f", "-", stdin=text)
            self.assertEqual(self.node.get("/api/v1/calendars/holidays").json["days"], list(map(str, days)), text)

    def test_the_timer_of_a_user_needs_its_owner(self):
        timer, service = "[Timer]\nOnCalendar=daily\n", "[Service]\nExecStart=/bin/sync\n"
        self.file("a.service", service.replace("/bin", "/home/ann"))
        listed = f"# /usr/lib/systemd/user/a.timer\n{timer}# /usr/lib/systemd/user/a.service\n{service}"
        for source in ("-", self.file("a.timer", timer)):
            for flags, wanted in (([], (None, False)), (["--user", "ann"], ("ann", True))):
                job, = json.loads(self.out("migrate", "systemd", source, "--hosts", "pc", "-o", "json", *flags, stdin=listed))["jobs"]
                self.assertEqual((job.get("user"), job.get("enabled", True)), wanted)


if __name__ == "__main__":
    unittest.main()
