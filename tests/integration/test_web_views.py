# ctest: once release timeout=600
"""Each view of the web page on phones and desks, in light and dark: nothing is cut off, axe-core finds nothing, and markup stays text."""
import os
import subprocess
import unittest
from pathlib import Path

from harness import ROOT, Node, wait_for
from web_page import MARKUP, PageCase

LONG = {"job": "n" * 128, "notifier": "o" * 64, "variable": "V" * 128, "calendar": "c" * 128, "lock": "l" * 128, "token": "t" * 60}
# The widths at which axe-core checks. It takes most of the time.
AXE_WIDTHS = (390, 1600) if os.environ.get("CHRONOS_TEST_SCALE") == "full" else (390,)
CHECK = """
const [rules, done] = arguments;
const tell = (one) => one.nodes.map((node) => `${one.id}: ${node.html} ${node.failureSummary}`);
const chosen = rules ? {runOnly: rules} : {rules: {"label-content-name-mismatch": {enabled: true}}}; // axe calls this one experimental
axe.run(document, {resultTypes: ["violations"], ...chosen}).then((found) => done(found.passes.length ? found.violations.flatMap(tell) : ["nothing was checked"]));
"""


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
                       ("pauses", {"jobs": ["paused"], "reason": MARKUP})):
        answer = node.post(f"/api/v1/{path}", body)
        assert answer.status == 201, answer
    return run


def views(run, job_id, problem):
    """Their addresses, and a text that each has once it is complete."""
    job = LONG["job"]
    yield from {"": "It blocks", f"problems/{problem}": "(?s)onerror.*In a terminal", "jobs": "5 jobs", "jobs/nas": "Renew", "jobs/join": "Waits for", f"jobs/{job}": "Every time", "jobs/paused": "X-Markup|headers",
                f"runs/{run}": "(?s)onerror.*Its round", "runs": "exit code", "search?q=onerror": "Searched", f"jobs/{job}/trends": "as a table",
                f"rounds/{run}?step={job_id}": "(?s)Last lines.*Mark as done.*1 round", "pipelines": "4 steps", "pipelines/join": "(?s)Begins with.*1 round",
                "new": "New job", f"jobs/{job}/edit": "Edit as YAML", f"jobs/{job}/backfill": "What will run", f"jobs/{job}/run": "Command", "import": "File",
                "forecast": "(?s)quietest hour is.*Today", "cluster": "1 node", "settings": "Audit log", "settings/pauses": "onerror", "new/pause": "Reason", "new/token": "It ends after",
                "settings/audit": "created the token", "new/notifier": "Slack"}.items()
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


if __name__ == "__main__":
    unittest.main(verbosity=2)
