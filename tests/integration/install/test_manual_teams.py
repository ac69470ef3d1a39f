# ctest: tier=ci once release
"""The recipe for two teams in docs/operation/access.md, with the page's own commands (manual.py)."""
import json
import unittest

from support.harness import wait_for
from support.manual import ManualCase, Page

TEAMS, SECRETS = Page("operation/access.md"), Page("guides/secrets.md")
SECRET = "the password of web"
REFUSED, RUN_FAILED, NOT_FOUND = 1, 4, 5


class TwoTeams(ManualCase):
    def follow_the_recipe(self):
        page, keys = TEAMS["Two teams that do not trust each other"], SECRETS["Use your own key"]
        host, = self.hosts.add(1)
        host.configure()
        config = host.path("/etc/chronos/chronos.yaml")
        others = "".join(line for line in config.read_text().splitlines(True) if not line.startswith("executors:"))
        config.write_text(others + keys["key_file"] + page["allowed_users"])
        for command in (keys["openssl rand"], page["useradd"], page["daemon-reload"]):
            host.shell(command)
        wait_for(host.is_ready, "the node to be ready")
        host.shell(page["token create"])
        host.shell(f"echo {SECRET} >password.txt\n" + page["variable set"])
        self.assertEqual({command for command in page.commands if "\n" in command}, page.taken)
        return host

    def test_neither_reaches_the_other(self):
        host = self.follow_the_recipe()

        def ctl(team, words, code=0):
            return host.shell(f"chronosctl --token-file {team}.token {words}", code)

        def says(team, command, **options):
            body = json.dumps({"config": {"command": command, **options}})
            return host.shell(f"curl -s http://127.0.0.1:8080/api/v1/executors/shell/test -H \"Authorization: Bearer $(cat {team}.token)\" --json '{body}'")

        ctl("web", "job trigger web-report --wait")
        self.assertEqual(host.shell("stat -c %U /srv/teams/web/report.txt; cat /srv/teams/web/report.txt"), f"web-jobs\n{SECRET}\n")
        self.assertNotIn(SECRET, json.dumps(host.get("executions")))

        ctl("web", "job update web-report --command 'echo $$ >/tmp/pid; exec sleep 600'")
        ctl("web", "job trigger web-report")
        wait_for(lambda: "started" in says("data", "test -s /tmp/pid && echo start$(echo ed)"), "the command of web")
        self.assertIn("data-jobs", says("data", "id -un"))
        self.assertIn("Permission denied", says("data", "cat /srv/teams/web/report.txt"))
        self.assertIn("not permitted", says("data", "kill $(cat /tmp/pid)"))
        self.assertRegex(says("data", "cat /proc/$(cat /tmp/pid)/environ"), "No such file|Permission denied")

        for kind, name in (("job", "web-report"), ("variable", "WEB_PASSWORD"), ("lock", "web-db"), ("notifier", "web-alerts"), ("team", "web")):
            self.assertIn(name, ctl("web", f"{kind} list"))
            self.assertNotIn(name, ctl("data", f"{kind} list"))
            ctl("data", f"{kind} get {name}", NOT_FOUND)
        create = "job create --name data-job --tag team=data --schedule @hourly --command true"
        for use in ("--env 'P=${var:WEB_PASSWORD}'", "--lock web-db", "--notify web-alerts", "--user web-jobs", "--schedule '@every 5s'"):
            ctl("data", f"{create} {use}", REFUSED)
        ctl("data", create)
        stolen = says("data", "rev", stdin="${var:WEB_PASSWORD}")
        self.assertIn("WEB_PASSWORD", stolen)
        self.assertNotIn(SECRET[::-1], stolen)
        ctl("data", "pause create web-report", REFUSED)

        ctl("web", "job update web-report --command false --lock '' --concurrency allow")
        ctl("web", "job trigger web-report --wait", RUN_FAILED)
        ctl("web", "notifier test web-alerts --wait")
        self.assertEqual(host.shell("stat -c %U /srv/teams/web/alerts.txt"), "web-jobs\n")
        self.assertTrue(host.shell("cat /srv/teams/web/alerts.txt").strip())


if __name__ == "__main__":
    unittest.main()
