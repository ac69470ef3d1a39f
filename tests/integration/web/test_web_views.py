# ctest: tier=ci once release timeout=600
# ctest: tier=long part=cases full
"""Each view of the web page on phones and desks, in light and dark: nothing is cut off, axe-core finds nothing, markup stays text, and the main action helps."""
import os
import subprocess
import time
import unittest
from contextlib import closing
from pathlib import Path

from support.agents import LISTENS, USER, Agent, token
from support.clock import Clock
from support.harness import ROOT, Node, rfc3339, wait_for
from support.web_page import MARKUP, PageCase
from support.cases.web_views import CHECK

LONG = {"job": "n" * 128, "notifier": "o" * 64, "variable": "V" * 128, "calendar": "c" * 128, "lock": "l" * 128, "token": "t" * 60}
# The widths at which axe-core checks. It takes most of the time.
AXE_WIDTHS = (390, 1600) if os.environ.get("CHRONOS_TEST_SCALE") == "full" else (390,)
MAIN = "return [...document.querySelectorAll('main .primary:not(dialog *)')].map((one) => one.innerText).join()"
BUTTONS = "return [...document.querySelectorAll('main .button')].filter((one) => one.checkVisibility()).map((one) => one.innerText).join()"


def fill(node):
    """Something in each list, as long as it may be, and with markup where the API takes it. Returns a run."""
    job = LONG["job"]
    node.create(name=job, schedule="@manually", command=f"echo '{MARKUP}'; exit 1 # {'x' * 500}", description=MARKUP + "d" * 400, tags={"team": "t" * 60},
                env={"MARKUP": MARKUP}, locks=[LONG["lock"]], params={"p" * 64: {"default": MARKUP + "v" * 200, "description": MARKUP}})
    node.create(name="paused", schedule="0 2 * * *", webhook={"url": "http://127.0.0.1:1/", "headers": {"X-Markup": MARKUP}, "body": MARKUP}, enabled=False)
    node.patch("/api/v1/jobs/paused", {"description": MARKUP})
    node.create(name="nas", ping={"every": "1h"})
    node.create(name="b" * 128, depends_on=[job], command="true")
    node.create(name="join", depends_on=[job, "nas"], command="true")
    run = node.ended(node.trigger(job)["id"])["id"]
    for path, body in ((f"notifiers/{LONG['notifier']}", {"webhook": f"http://{'h' * 100}.example/", "description": MARKUP}),
                       (f"variables/{LONG['variable']}", {"value": MARKUP + "v" * 500}), (f"calendars/{LONG['calendar']}", {"days": ["12-25"]}),
                       (f"locks/{LONG['lock']}", {"capacity": 2})):
        answer = node.put(f"/api/v1/{path}", body)
        assert answer.status in (200, 201), answer
    for path, body in (("tokens", {"name": LONG["token"], "role": "editor", "name_prefix": "p" * 120}), ("cluster/snapshots", None),
                       ("mutes", {"job": job, "until": rfc3339(time.time() + 3600), "comment": MARKUP}), ("pauses", {"jobs": ["paused"], "reason": MARKUP})):
        answer = node.post(f"/api/v1/{path}", body)
        assert answer.status == 201, answer
    return run


def views(run, job_id, problem):
    """Their addresses, and a text that each has once it is complete."""
    job = LONG["job"]
    yield from {"": "Skipped because of it", f"problems/{problem}": "(?s)onerror.*In a terminal", "jobs": "5 jobs", "jobs/nas": "Renew", "jobs/join": "Waits for", f"jobs/{job}": "History", "jobs/paused": "X-Markup|headers",
                f"runs/{run}": "(?s)onerror.*Its round", "runs": "exit code", "search?q=onerror": "Searched", f"jobs/{job}/trends": "as a table",
                f"rounds/{run}?step={job_id}": "(?s)Last lines.*Mark as done.*1 round", "pipelines": "4 steps", "pipelines/join": "(?s)Begins with.*1 round",
                "new": "New job", f"jobs/{job}/edit": "Add variable", f"jobs/{job}/backfill": "What will run", f"jobs/{job}/run": "More options", "import": "File",
                "forecast": "(?s)quietest hour is.*Today", "cluster": "1 node", "settings": "Audit log", "settings/pauses": "onerror", "new/pause": "Comment", "new/token": "Expires",
                "settings/audit": "created the token", "new/notifier": "Slack", "rounds": "steps succeeded", f"jobs/{job}/calls": "no such call", f"jobs/{job}/trigger": "Run it now",
                "settings/mutes": "onerror", "manual/guides/secrets": "variable set", "manual?q=vault": "Found in", "host-command": "Working directory", "jobs/paused/edit": "Add header",
                "settings/teams": "New team", "settings/sessions": "no session", "hosts": "No hosts yet", "host-tokens/new": "Name of the token"}.items()
    for noun in ("notifier", "variable", "calendar", "lock", "token"):
        yield f"settings/{noun}s", LONG[noun]
        if noun != "token":
            yield f"settings/{noun}s/{LONG[noun]}", "Delete"


class Views(PageCase):
    def check(self, width, rules=None):
        self.assertEqual(self.browser.ask("POST", "/execute/async", {"script": CHECK, "args": [rules]}), [], (width, rules))

    def test_each(self):
        axe = subprocess.run(["sh", ROOT / "tests/web/install.sh"], capture_output=True, text=True, check=True).stdout.strip()
        with Node() as node:
            run = fill(node)
            problem = node.get(f"/api/v1/problems?job={LONG['job']}").json["problems"][0]["id"]
            page = self.browser
            page.devtools("Page.setBypassCSP", enabled=True)  # axe-core makes elements of text. Markup in the page would run, too
            self.addCleanup(page.devtools, "Page.setBypassCSP", enabled=False)
            self.show(node)
            page.script(Path(axe).read_text())
            for view, text in views(run, node.execution(run)["job_id"], problem):
                with self.subTest(view=view):
                    page.script("location.hash = arguments[0]", f"#/{view}")
                    page.sees(text)
                    for width in (320, 390, 1600):
                        page.look(width)
                        # Charts follow the new width only after the browser has reported it.
                        wait_for(lambda width=width: page.script("return document.documentElement.scrollWidth") <= width, f"the view to fit into {width} pixels")
                        self.assertRegex(page.script("return document.querySelector('header').innerText"), r"\d\d:\d\d (UTC|.* time)")
                        if width in AXE_WIDTHS:
                            self.check(width)
                            page.look(width, dark=True)
                            self.check(width, ["color-contrast"])  # nothing else depends on the colours
                    self.assertFalse(page.script("return document.querySelector('img, iframe, [onerror]')"))
                    self.assertNotIn(",", page.script(MAIN), "one main action at most")

    def visit(self, view, text):
        self.browser.script("location.hash = arguments[0]", f"#/{view}")
        self.browser.sees(text)
        return self.browser.script("return document.querySelector('main').innerText")

    def shows(self, script, expected):
        self.assertTrue(self.browser.until(f"{script} === arguments[0]", expected), (expected, self.browser.script(script), self.browser.text()))

    def test_the_manual(self):
        current = "return document.querySelector('.manual-side [aria-current]')?.innerText"
        with Node() as node:
            self.browser.look(1280)
            self.show(node, "manual/guides/passwords")  # an address of 0.5.0
            self.shows(current, "Secrets")
            self.browser.press("Job fields")
            self.browser.sees("catchup_window")

            self.browser.write("Search the manual", "back to one node")
            self.browser.press("Get started: Go back to one node")
            self.shows(current, "Get started")
            self.shows("return document.getElementById('section-go-back-to-one-node').getBoundingClientRect().top < innerHeight", True)
            self.browser.script("history.back()")
            self.browser.sees("Found in")

    def test_the_main_action_helps(self):
        with Node() as node:
            runs = {}
            for name, more in (("good", {}), ("bad", {"command": "false"}), ("worse", {"command": "false"}), ("off", {"enabled": False})):
                node.create(**{"name": name, "schedule": "@yearly", "command": "true", **more})
                runs[name] = node.ended(node.trigger(name)["id"])["id"]
            self.show(node, "settings")
            for view, text, action in (("", "2 problems", "Retry"), ("jobs/good", r"OK\.", "Run now"), ("jobs/bad", "Failing", "Retry"), ("jobs/off", "Disabled", "Enable"),
                                       (f"runs/{runs['good']}", "good succeeded", "Run now"), (f"runs/{runs['bad']}", "bad failed", "Retry")):
                self.visit(view, text)
                self.shows(MAIN, action)
                self.assertNotIn("Disable", self.browser.script(BUTTONS))
            self.browser.press("Retry")
            self.browser.sees(r"Retry bad\?\s+bad \(due ")
            node.post("/api/v1/pauses", {"jobs": ["good"]})
            self.visit("jobs/good", "Paused")
            self.shows(MAIN, "Resume")
            node.create(name="asks", schedule="@manually", command="true", approval=True)
            run = node.trigger("asks")["id"]
            for view, action in (("jobs/asks", "Approve"), (f"runs/{run}", "Approve"), (f"rounds/{run}", "Approve"), ("", "Retry")):
                self.visit("settings", "Audit log")
                self.visit(view, "waits for approval")
                self.shows(MAIN, action)

    def test_a_plain_job(self):
        """Its views have what the person set, and no word of the features that it does not use. On a phone the error comes first."""
        with Node() as node:
            job = node.create(name="plain", schedule="@yearly", executor="shell", config={"argv": ["sh", "-c", "seq 99; echo disk full; exit 3"]}, catchup_limit=7)["id"]
            run = node.ended(node.trigger("plain")["id"])["id"]
            self.browser.look(360, 640)
            page = self.show(node, "settings")
            error = "return scrollY === 0 && document.querySelector('.urgent :is(pre, .cause)').getBoundingClientRect().bottom <= 640"
            for view, text in (("", "disk full"), ("jobs/plain/trends", "as a table"), (f"runs/{run}", r"(?s)disk full.*Command\s+sh -c 'seq"), ("runs?job=plain", "exit code 3"),
                               ("search?job=plain", "Finds plain text"), ("jobs/plain/edit", "Edit as YAML"), ("jobs/plain/backfill", "What will run"), (f"jobs/{job}", "History")):
                self.assertNotRegex(self.visit(view, text), r"(?i)\b(round|host|call)s?\b|job_0", view)
                self.assertTrue(view not in ("", f"runs/{run}", f"jobs/{job}") or page.script(error), view)
            page.sees(r"(?s)sh -c 'seq 99; echo disk full; exit 3'.*Show the defaults\s+Catch-up limit\s+7\s+Answered by")
            page.press("Show the defaults")
            page.sees(r"Timeout\s+never")
            self.assertNotIn("Result", self.visit("runs?job=plain", "exit code 3"))
            page.press("Filters (1)")
            page.sees("Result")

    def test_a_watched_job(self):
        """The page offers nothing that the node refuses for a crontab line under --replace-cron."""
        with Clock(2051222412) as clock, Node(config=LISTENS, clock=clock) as node, closing(Agent("web-1", clock=clock)) as host:
            (host.work / "root/etc/cron.d").mkdir(parents=True)
            (host.work / "root/etc/localtime").symlink_to("/usr/share/zoneinfo/Etc/UTC")
            (host.work / "root/etc/passwd").write_text(f"{USER}:x:0:0::/:/bin/sh\n")
            (host.work / "root/etc/cron.d/app").write_text(f"* * * * * {USER} false\n")
            (host.work / "root/etc/cron.d/app").chmod(0o644)
            host.join(token(node))
            (host.data_dir / "agent.yaml").write_text(f"cron_root: {host.work}/root\n")
            (host.data_dir / "replace-cron").touch()
            host.start()
            clock.step_until(lambda: node.get("/api/v1/jobs").json["jobs"], "the job of the line", step_s=1)
            name = node.get("/api/v1/jobs").json["jobs"][0]["name"]
            self.assertEqual(node.patch(f"/api/v1/jobs/{name}", {"max_silence": "1m"}).status, 200)
            clock.step_until(lambda: node.executions(name) and "silent" in [one["kind"] for one in node.get("/api/v1/problems").json["problems"]], "a run and a problem", step_s=10)
            run = node.executions(name)[0]["id"]
            for path in (f"jobs/{name}/trigger", f"jobs/{name}/disable", f"executions/{run}/replay", f"executions/{run}/cancel"):
                self.assertEqual(node.post(f"/api/v1/{path}").status, 409, path)
            page = self.show(node, "settings")
            refused = r"Run now|Run once|Run it|Run them|Retry|Replay|Pause\b|Disable|Enable|Cancel|Give up|Clone|Delete|Backfill|Calls|More\n"
            for view, text in ((f"jobs/{name}", "(?s)Edit.*Dismiss.*only watches it"), (f"runs/{run}?host=web-1", "Version of the job"), ("", "Dismiss")):
                self.assertNotRegex(self.visit(view, text), refused, view)
            self.visit("jobs", "1 job")
            page.press(f"Choose {name}", "input")
            page.sees("1 watched job is left out")
            self.assertEqual(page.script("return [...document.querySelectorAll('.bulk .button:enabled')].map((one) => one.innerText)"), ["Dismiss", "Mute", "Edit tags", "Choose none"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
