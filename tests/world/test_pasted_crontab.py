# ctest: tier=main
"""POST /crontabs:convert gives the jobs of `migrate crontab`, and tells a caller only what it may know."""
import json
import unittest

from support.world_cases.inputs import Case

CRONTAB = "# nightly\nTARGET=/srv\n0 8 1-7 * */7 /bin/report --all\n\n0 0 * * * cat%one%two\nSHELL=/bin/bash\n@daily pg_dump shop | gzip >$TARGET/\\%F\n"


class Pasted(Case):
    def convert(self, text, who="root", **more):
        return self.post(who, "crontabs:convert", {"text": text, **more})

    def save(self, text, who="root"):
        """As the page does. Returns the names of the new jobs."""
        jobs = [line["job"] for line in self.convert(text, who, user_column=False)["lines"] if "job" in line and "exists_as" not in line]
        self.post(who, "plans:apply", {"jobs": jobs, "on_conflict": "fail"})
        return [job["name"] for job in jobs]

    def test_the_jobs_are_those_of_migrate(self):
        lines = self.convert(CRONTAB, timezone="Asia/Tokyo")["lines"]
        migrated = self.out("migrate", "crontab", "-", "--timezone", "Asia/Tokyo", "-o", "json", stdin=CRONTAB)
        self.assertEqual([line["job"] for line in lines], [item["job"] for item in self.post("root", "files:read", {"text": migrated})["items"]])
        self.assertEqual([line["line"] for line in lines], [3, 5, 7])
        self.assertEqual(lines[1]["job"]["config"]["stdin"], "one\ntwo\n")

        self.post("root", "jobs", lines[0]["job"])
        self.assertEqual(lines[0]["job"]["day_match"], "vixie")
        self.assertEqual(lines[0]["next"], self.must("root", "GET", "jobs/report/upcoming?count=3")["upcoming"])

    def test_text_as_people_paste_it(self):
        wanted = self.convert(CRONTAB)
        for text in (CRONTAB.replace("\n", "\r\n"), CRONTAB.replace("\n", "\r"), "\ufeff" + CRONTAB, CRONTAB.strip(), CRONTAB.replace("\n\n", "\n\u00a0\n"),
                     CRONTAB.replace(" * ", "\u00a0*\u00a0").replace("\n0", "\n\u00a0 0")):
            self.assertEqual(self.convert(text), wanted, text)

    def test_each_line_without_a_job_has_its_reason(self):
        for text, reason in (("61 * * * * /a", "61 is out of range"), ("0 0 4 * * MON /a", "only five"), ("@reboot /a", "machine starts"),
                             ("0 0 30 2 * /a", "never starts"), ("0 22-4 * * * /a", "never starts"), ("@daily", "no command"),
                             ("@daily /a\u00a0b", "no-break space"), ("CRON_TZ=../../../etc/passwd\n@daily /a", "not a known time zone"),
                             ("0 5 * * KEY=hush /a", "schedule"), ("$ crontab -l", "schedule"), (f"@daily /a {'x' * 20000}", "too long")):
            line = self.convert(text)["lines"][-1]
            self.assertIn(reason, line["reason"])
            self.assertNotIn("job", line)
            self.assertNotIn("hush", str(line))
        line, = self.convert("@daily rm -r /srv/$APP")["lines"]
        self.assertIn("reads $APP", line["reason"])

    def test_the_users_of_the_node_do_not_decide_the_column(self):
        for text, column in (("@daily daemon /a", None), ("@daily cat /a", None), ("@daily root /a\n@daily ann /b", True), ("@daily ann /a\n@daily /b", False)):
            self.assertEqual(self.convert(text).get("user_column"), column)
        for more, wanted in (({"user_column": True, "user": "ann"}, ("deploy", "/a")), ({"user_column": False, "user": "ann"}, ("ann", "deploy /a"))):
            config = self.convert("30 2 * * * deploy /a", **more)["lines"][0]["job"]["config"]
            self.assertEqual((config["user"], config["command"]), wanted)

    def test_a_second_paste_doubles_nothing(self):
        self.make("backup")
        text = "DB_PASSWORD=hush\n@daily /a/backup\n@daily /b/backup\n@daily /b/backup\n@weekly PGPASSWORD=hush pg_dump shop\n"
        names = self.save(text)
        self.assertEqual((len(set(names)), names[0]), (4, "backup-2"))
        self.assertEqual(self.save(text), [])
        self.assertEqual(self.save(text.replace("@daily /a/backup\n", "")), [])
        self.assertEqual(len(self.save(text + "@daily /b/backup\n@weekly PGPASSWORD=hush pg_dump wiki\n")), 2)

    def test_secrets(self):
        """A variable is masked. A command is not, so it gets a warning, and the name has nothing of the secret."""
        text = "DB_PASSWORD=hush\n@daily /bin/backup\n"
        self.save(text)
        self.assertEqual(self.convert(text.replace("=hush", "=guess"), "eve")["lines"][-1]["exists_as"], "backup")
        for line in self.convert("@daily PGPASSWORD=hush pg_dump shop\n@daily curl -f https://ann:hush@example.org/")["lines"]:
            self.assertIn("every user who can read jobs sees the secret", " ".join(line["warnings"]))
            del line["job"]["config"]["command"]
            self.assertNotIn("hush", json.dumps(line))
        shown = json.dumps([self.must("ann", "GET", "jobs"), self.must("root", "GET", "audit")]) + self.node.log()
        self.assertNotIn("hush", shown)

    def test_roles_and_scopes(self):
        self.assertEqual(self.ask("ann", "POST", "crontabs:convert", {"text": "@daily /a"}).status, 403)
        self.tokens["web"] = self.post("root", "tokens", {"name": "web", "role": "editor", "name_prefix": "web-"})["token"]
        self.assertEqual([self.save("@daily /bin/backup", who) for who in ("root", "a", "web", "a")], [["backup"], ["backup-2"], ["web-backup"], []])
        self.assertEqual(self.must("a", "GET", "jobs/backup-2")["tags"], {"team": "a"})

    def test_limits(self):
        self.assertEqual(len(self.convert("@daily /a\n" * 1000)["lines"]), 1000)
        for body, field in (({"text": "@daily /a\n" * 1001}, "/text"), ({"text": "#" * (256 * 1024 + 1)}, "/text"), ({}, "/text"),
                            ({"text": "", "timezone": "Mars"}, "/timezone")):
            response = self.ask("root", "POST", "crontabs:convert", body)
            self.assertEqual((response.status, response.json["errors"][0]["field"]), (422, field))


if __name__ == "__main__":
    unittest.main()
