# ctest: tier=ci once release timeout=600
"""The web page, in Chromium and against real nodes: each view, each action, and what the page does when the cluster is in trouble."""
import gzip
import re
import subprocess
import unittest
from urllib.parse import urlsplit

from support.harness import BUILD, Node, TestCase, wait_for
from support.members import Cluster, Member, free_port
from support.cases.sign_in import Provider
from support.web_page import MARKUP, Guarded, PageCase

BROWSER = {"Accept": "text/html,application/xhtml+xml,*/*;q=0.8", "Accept-Encoding": "gzip, br"}
# Counts the requests for the list of jobs. It silences the stream of changes, because the number of its events depends on the speed.
COUNT_LISTS = """
const ask = window.fetch;
window.fetch = (url, options) => {
  if (String(url).includes("jobs?overview")) window.lists++;
  return String(url).includes("events?") ? new Promise(() => {}) : ask(url, options);
};
document.dispatchEvent(new Event("visibilitychange")); // the page opens the stream again
window.lists = 0;
"""


class Files(TestCase):
    """What the node answers, without a browser."""

    def test_answers(self):
        with Node() as node:
            page = node.get("/", headers=BROWSER)
            self.assertEqual((page.status, page.headers["Content-Type"]), (200, "text/html; charset=utf-8"))
            self.assertIn("default-src 'none'; script-src 'self'", page.headers["Content-Security-Policy"])
            self.assertEqual(page.headers["X-Content-Type-Options"], "nosniff")
            text = gzip.decompress(page.body)
            plain = node.get("/", headers={"Accept": "text/html"})
            self.assertEqual(plain.body, text)
            self.assertNotEqual(plain.headers["ETag"], page.headers["ETag"])
            total = len(page.body)
            for path in re.findall(r'(?:src|href)="([^"]+)"', text.decode()):
                file = node.get("/" + path, headers={"Accept-Encoding": "gzip"})
                self.assertEqual((file.status, file.headers["Content-Encoding"]), (200, "gzip"), path)
                again = node.get("/" + path, headers={"Accept-Encoding": "gzip", "If-None-Match": file.headers["ETag"]})
                self.assertEqual((again.status, again.body), (304, b""), path)
                total += len(file.body)
            self.assertLess(total, 100_000, "the first load")
            self.assertEqual(node.get("//", headers=BROWSER).body, page.body)
            for link in ("jobs", "openapi"):  # other clients
                self.assertEqual(node.get(node.get("/").json[link]).status, 200)
            self.problem(node.post("/", {}, headers=BROWSER), 404, "NOT_FOUND")

    def test_without_a_token(self):
        with Guarded() as node:
            self.assertEqual(node.get("/", headers=BROWSER).status, 200)
            self.assertEqual(node.get("/web/app.js").status, 200)
            self.assertIn("browser", node.get("/").json["page"])
            self.problem(node.get("/web/other.js"), 401, "UNAUTHENTICATED")

    def test_yaml(self):
        """What the editor shows as YAML makes the same job."""
        with Node() as node:
            node.create(name="a", schedule=["0 2 * * *", "@every 5m"], timezone="Europe/Berlin", description="no: # comment\n\ttwo  lines",
                        command="set -e\necho \"${HOME}\" 'ü' | tr a-z A-Z\n", env={"PORT": "8080", "N": "no", "EMPTY": ""}, tags={"team": "null", "on": "1.10"},
                        placement={"tags": {"zone": "b"}}, retry_policy={"max_attempts": 3})
            node.create(name="b", schedule="@manually", webhook={"url": "http://127.0.0.1:1/", "headers": {"X-A": "1"}, "body": "{}"}, depends_on=["a"])
            made = "\n---\n".join(node.post("/api/v1/jobs:format", job).json["yaml"] for job in node.get("/api/v1/jobs").json["jobs"])
            done = subprocess.run([BUILD / "bin/chronosctl", "--server", f"127.0.0.1:{node.port}", "job", "diff", "-f", "-"], input=made,
                                  capture_output=True, text=True)
            self.assertEqual((done.returncode, done.stderr), (0, "chronosctl: job apply would change nothing\n"), (made, done.stdout))


class Page(PageCase):
    def test_try_again_corrects_a_value(self):
        with Node() as node:
            node.create(name="export", schedule="@manually", params={"region": {"default": "eu"}, "mode": {"default": "full"}}, command='test "$CHRONOS_PARAM_REGION" = us')
            node.ended(node.trigger("export", params={"region": "uss"})["id"])
            page = self.show(node)
            page.press("Retry: " + node.get("/api/v1/problems").json["problems"][0]["subject"])
            page.press("Correct a value")
            page.write("region", "us")
            page.write("Why was the value wrong?", "a typo")
            page.sees("corrects region=uss to region=us;")
            page.until("return !document.querySelector('dialog [type=submit]').disabled")
            page.press("Run this plan")
            page.sees("No problems")

    def test_a_skip_names_its_item(self):
        with Node() as node:
            node.create(name="list", schedule="@manually", command='echo list=shop13 >>"$CHRONOS_OUTPUTS"', outputs=["list"], every_run_counts=True)
            node.create(name="bill", depends_on=["list"], params=["who"], each="${output:list.list}", command="exit 1")
            page = self.show(node)
            for words in "1 problem needs attention", "2 due times are not done":
                node.trigger("list")
                page.sees(words)
            [problem] = node.get("/api/v1/problems").json["problems"]
            page.press(f"Skip the item: {problem['subject']}")
            page.sees(r"(?s)Skip bill \(due [^)]*who=shop13\)\?.*only the newest due time")
            page.write("Comment for the audit log", "billed by hand")
            page.press("Skip it")
            page.sees("The item is skipped")
            self.assertEqual([one["count"] for one in node.get("/api/v1/problems").json["problems"]], [1])

    def test_overview(self):
        with Node() as node:
            page = self.show(node)
            page.sees("No jobs yet")
            node.create(name="backup", schedule="@manually", command=f"echo 'FATAL: {MARKUP}'; exit 3")
            node.create(name="calm", schedule="0 0 * * *", command="true")
            page.sees("No problems")  # without a reload
            node.ended(node.trigger("backup")["id"])
            page.sees("1 problem needs attention")
            page.sees(re.escape(f"FATAL: {MARKUP}"))
            [problem] = node.get("/api/v1/problems").json["problems"]
            page.press(f"Retry: {problem['subject']}")
            page.sees(r"Retry backup\?\s+backup \(due ")
            page.until("return !document.querySelector('dialog [type=submit]').disabled")
            self.assertEqual(len(node.executions("backup")), 1)  # the plan is a dry run
            page.press("Run this plan")
            page.sees("backup runs again")
            page.sees("Failed 2 times in a row: the process exited with code 3")
            [problem] = node.get("/api/v1/problems").json["problems"]
            page.press("backup", "h3 a")
            page.press("In a terminal")
            page.sees(f"chronosctl retry {problem['id']}")
            page.press(f"Dismiss: {problem['subject']}")
            page.write("Comment", "the disk is gone")
            page.press("Dismiss it")
            page.sees("This problem is not open")
            page.press("See the open problems")
            page.sees("No problems")
            # The timeline has a request of its own, and a new hour may have begun since the runs.
            bar = page.until("""return document.querySelector('.places:has([tabindex="0"]) [title*=failed]')""")
            page.script("arguments[0].focus()", bar)
            page.keys("Enter")
            page.sees(r"backup\s+\d\d:\d\d failed: exit code 3")

    def test_jobs(self):
        with Node() as node:
            for i in range(60):
                node.create(name=f"job-{i:02}", schedule="@manually", command="true", tags={"team": "a" if i % 2 else "b"}, description=MARKUP)
            page = self.show(node)
            page.sees("Next")
            page.keys("/")
            page.sees("60 jobs")
            wait_for(lambda: page.focused() == "INPUT", "the focus on the search")
            page.rows(60)
            self.show(node, "jobs?rows=50").rows(50)
            page.press("Show more")
            page.sees("job-59")
            page.write("Name, description or command", "job-1")
            page.rows(10)
            page.sees(r"(?s)10 of 60 jobs.*All\s+10\s")
            page.choose("Tag", "team=a")
            page.rows(5)
            page.press("Choose job-11", "input")
            page.press("Choose job-13", "input")
            page.press("Disable")
            page.sees("2 jobs are disabled")
            page.press("Close")
            page.press("Pause all with this tag")
            page.press("2 h")
            page.press("Pause them")
            page.sees("All jobs with team=a are paused until")
            [pause] = node.get("/api/v1/pauses").json["pauses"]
            self.assertEqual(pause["tags"], {"team": "a"})
            page.press("Overview", "nav a")
            page.sees("(?s)Running now.*Next")
            page.press("Resume all jobs with team=a")
            page.sees("The pause of all jobs with team=a has ended")
            wait_for(lambda: "are paused" not in page.text(), "the end of the pause")
            page.script("history.back()")
            page.press("job-15")
            page.sees("It has not run yet")
            page.script("history.back()")
            page.sees("60 jobs")
            page.rows(5)
            page.press("Choose all that are shown", "input")
            page.script(COUNT_LISTS)
            page.press("Enable")
            page.sees("5 jobs are enabled")
            # One after the last change, and one that may have been waiting.
            self.assertLessEqual(page.script("return window.lists"), 2, "lists that were loaded for five changes")
            page.press("Choose all that are shown", "input")
            page.press("Run now")
            page.sees("job-11, job-13, job-15, job-17, job-19\\s+They begin at the same time")
            page.keys("Escape")
            page.press("Delete")
            page.sees("Their versions cannot be brought back")
            page.press("Delete 5 jobs")
            page.sees("5 jobs are deleted")
            self.assertEqual(len(node.get("/api/v1/jobs?limit=100").json["jobs"]), 55)

    def test_choosing(self):
        """An action takes the chosen jobs that the list shows, and the page says which it leaves out."""
        with Node() as node:
            for i in range(53):
                node.create(name=f"job-{i:02}", schedule="@manually", command="true", enabled=i != 1, **({"depends_on": ["job-51"]} if i == 52 else {}))
            page = self.show(node, "jobs?rows=50")
            page.press("Choose all that are shown", "input")
            page.sees("(?s)50 chosen.*More jobs match than these 50")
            page.press("Show and choose them, too")
            page.sees("53 chosen")
            page.rows(54)  # with two headings, and one row for the two steps
            page.write("Name, description or command", "job-0")
            page.sees("(?s)10 chosen.*43 jobs that you chose are not in this list, and are left out")
            page.press("Disable")
            page.sees("10 jobs are disabled")
            self.assertEqual(len(node.get("/api/v1/jobs?enabled=false").json["jobs"]), 10)
            page.press("Undo")
            page.sees("9 jobs are enabled")  # job-01 was disabled before
            page.press("Choose all that are shown", "input")
            page.press("Delete")
            page.sees(", ".join(f"job-{i:02}" for i in range(10)))
            page.keys("Escape")
            page.write("Name, description or command", "job-5")
            page.rows(6)
            page.press("Choose job-50", "input")
            page.press("Choose job-51", "input")
            page.press("Delete")
            page.sees("job-51 cannot be deleted. First delete or edit what runs after it: job-52")
            page.press("Delete 1 job")
            page.rows(4)
            page.press("Choose all that are shown", "input")
            page.press("Delete")
            page.press("Delete 2 jobs")
            page.sees("2 jobs are deleted")
            self.assertEqual(len(node.get("/api/v1/jobs").json["jobs"]), 50)

    def test_job(self):
        with Node() as node:
            node.create(name="report", schedule="0 0 1 1 *", command="exit 1")
            node.ended(node.trigger("report")["id"])
            node.patch("/api/v1/jobs/report", {"command": "true"})
            for _ in range(4):
                node.ended(node.trigger("report")["id"])
            page = self.show(node, "jobs/report")
            page.sees(r"4 runs succeeded since")
            page.sees("Somebody changed config.command")
            page.press("Show each")
            page.sees(r"(?s)succeeded.*succeeded.*succeeded.*succeeded.*failed: exit code 1")
            page.press("Ask")
            page.sees("It was not due then|Yes, it succeeded")
            page.press("Restore")
            page.sees("gets all settings that it had")
            page.press("Restore it")
            page.sees("report is as it was in version 1")
            page.sees("version 3: back to version 1")
            self.assertEqual(node.get("/api/v1/jobs/report").json["config"]["command"], "exit 1")
            page.press("More")
            page.press("Delete")
            page.sees("Its versions cannot be brought back")
            self.assertEqual(page.focused(), "Go back")
            page.keys("Escape")
            page.press("More")
            page.press("Delete")
            page.press("Delete report")
            page.sees("report is deleted")
            self.assertEqual(node.get("/api/v1/jobs/report").status, 404)

    def test_run(self):
        with Node() as node:
            go = node.work / "go"
            node.create(name="long", schedule="@manually", command=f"echo '{MARKUP}'; while [ ! -e {go} ]; do sleep 0.05; done; printf '\\033[31mred\\033[0m\\n'; exec sleep 600")
            run = node.trigger("long")["id"]
            page = self.show(node, f"runs/{run}")
            page.sees("long has run for")
            page.sees(re.escape(MARKUP))
            go.touch()
            page.sees(r"\nred\n")  # as it was written, and without the codes for colours
            page.press("Cancel run")
            page.press("Cancel the run")
            page.sees("The run was asked to end")
            page.sees("long was cancelled by a person")
            page.press("Run now")
            page.press("See the run")
            page.sees("long has run for")
            node.patch("/api/v1/jobs/long", {"command": "true"})
            page.press("Cancel run")
            page.press("Cancel the run")
            page.sees("long was cancelled by a person")
            page.press("Replay")
            page.sees(r"(?s)with version 1 of the job.*exec sleep 600")
            page.press("Replay it")
            page.press("See the run")
            page.sees("long has run for")
            page.press("long", ".back a")
            page.press("More")
            page.press("Disable")
            page.sees("long is disabled")

    def test_long_output(self):
        """The page has all of the kept output, and says what was not kept. test_web_output.py has more."""
        with Node("output:\n  captured_bytes: 4MiB\n") as node:
            def show(name, command):
                node.create(name=name, schedule="@manually", command=command)
                return self.show(node, f"runs/{node.ended(node.trigger(name)['id'])['id']}")

            def copied():
                page.script("navigator.clipboard.writeText = async (text) => { window.copied = text }")
                page.press("Copy")
                page.sees("Copied")
                return page.script("return window.copied")
            page = show("short", "echo a; echo; echo b")
            page.sees(r"\na\n+b\n")
            self.assertEqual(copied(), "a\n\nb")
            page = show("lines", r"printf '\033[31mfirst\033[0m\n'; seq 2 6000")
            page.sees("Line 6,000 of 6,000")
            self.assertEqual(copied().split("\n"), ["first", *(str(i) for i in range(2, 6001))])
            page.press("Beginning")
            self.assertEqual(page.until("return document.querySelector('.output .in-red')?.innerText"), "first")
            page = show("more", "yes $(printf %0999d 0) | head -n 6000")
            page.sees(r"The run wrote 6.0 MB. Chronos has only 4.2 MB of it")

    def test_the_trial_of_a_step_asks_for_outputs(self):
        with Node() as node:
            node.create(name="dump", schedule="@manually", outputs=["file"], command="true")
            node.create(name="load", depends_on=["dump"], env={"FILE": "${output:dump.file}"}, command='echo "loaded $FILE"')
            page = self.show(node, "jobs/load/edit")
            page.press("Try it now, without saving")
            page.write("Output dump.file", "old.csv")
            page.press("Start the trial")
            page.sees(r"It succeeded, after [\s\S]*loaded old.csv")

    def test_editor(self):
        with Node() as node:
            page = self.show(node, "new")
            page.write("Name", "nightly")
            page.write("Command", "echo good night")
            page.press("Jobs", "nav a")
            page.sees("0 jobs")
            page.script("history.back()")
            page.sees("You left this form without saving. Your text is still here")
            page.press("Try it now, without saving")
            page.sees("The trial is a real run on the node")
            page.press("Start the trial")
            page.sees(r"It succeeded, after [\s\S]*good night")
            page.write("Schedule", "61 * * * *")
            page.sees("61 is out of range")
            page.write("Schedule", "30 2 * * *")
            page.sees("At 02:30 every day")
            page.write("Time zone", "Berlin")
            page.sees("nearest: Europe/Berlin")
            page.write("Time zone", "Asia/Tokyo")
            page.sees(r"\n02:30 Tokyo time")
            page.press("Save")
            page.sees("nightly is saved")
            job = node.get("/api/v1/jobs/nightly").json
            self.assertEqual((job["schedule"], job["config"]["command"]), ("30 2 * * *", "echo good night"))
            node.patch("/api/v1/jobs/nightly", {"config": {"env": {"A": "1"}}, "max_concurrent": 7})
            page.press("Edit")
            page.write("Timeout", "5 apples")
            page.press_moving("Save")
            page.sees("Not saved")
            page.write("Timeout", "5m")
            node.patch("/api/v1/jobs/nightly", {"description": "theirs"})
            page.press("Save")
            page.sees("has changed this job meanwhile")
            page.sees("theirs: theirs")
            page.press("Save my changes on top of theirs")
            wait_for(lambda: page.script("return location.hash") == "#/jobs/nightly", "the job after it was saved")
            job = node.get("/api/v1/jobs/nightly").json
            self.assertEqual((job["timeout"], job["description"], job["max_concurrent"], job["config"]["env"]), ("5m", "theirs", 7, {"A": "1"}))
            page.press("Edit")
            page.write("Description", "mine")
            node.patch("/api/v1/jobs/nightly", {"description": "theirs again"})
            page.press("Save")
            page.sees("yours: mine")
            page.press("Drop mine, show theirs")
            page.press("Save")
            page.sees("nightly is saved")
            self.assertEqual(node.get("/api/v1/jobs/nightly").json["description"], "theirs again")

    def test_more_settings(self):
        with Node() as node:
            node.put("/api/v1/calendars/holidays", {"days": ["12-25"]})
            node.create(name="import", schedule="@manually", command="true")
            page = self.show(node, "new")
            page.write("Name", "report")
            page.write("Command", "true")
            page.press("More: tags, placement, calendars, locks, dependencies")
            page.write("Tags", "team")
            page.sees('"team" is not of the form key=value')
            page.write("Tags", "team=backend")
            page.write("Only nodes with these tags", "zone=b")
            page.press("Each of them")
            page.press("holidays")  # the first of the two: not then
            page.write("Locks", "db")
            page.write("Runs after these jobs", "import any")
            page.press("Thresholds: failures in a row, slow runs, silence")
            page.write("Notify if a run", "10 apples")
            page.press_moving("Save")
            page.sees("Not saved")
            page.write("Notify if a run", "10m")
            page.press("Advanced: missed runs, backoff, start and end dates")
            page.choose("After its last due time", "Delete it if that run succeeded")
            page.press("Save")
            page.sees("report is saved")
            page.sees(r"After its last due time or run\s+Delete it if that run succeeded")
            job = node.get("/api/v1/jobs/report").json
            self.assertEqual({name: job[name] for name in ("schedule", "tags", "placement", "exclude", "locks", "depends_on", "warn_after")},
                             {"schedule": "@manually", "tags": {"team": "backend"}, "placement": {"tags": {"zone": "b"}, "all": True}, "exclude": ["holidays"], "locks": ["db"],
                              "depends_on": [{"job": "import", "on": "any"}], "warn_after": "10m"})

    def test_pings(self):
        with Node() as node:
            def ping():
                url = page.script("return document.querySelector('pre.code').innerText")
                self.assertRegex(url, rf"^http://127.0.0.1:{node.port}/ping/\w+$")
                self.assertEqual(node.get(urlsplit(url).path).status, 200)
                return urlsplit(url).path
            page = self.show(node, "new")
            page.write("Name", "nas")
            page.press("It runs elsewhere and sends pings")
            page.write("Ping interval", "1h")
            page.write("Grace period", "10m")
            page.sees("A ping is due 1h after the last one")
            page.press("Save")
            page.sees(r"(?s)Expects a ping 1h after the last one.*Grace period\s+10m")
            page.press("After a command")
            page.sees(rf"&& curl .* http://127.0.0.1:{node.port}/ping/")
            page.press("URL")
            old = ping()
            page.press("Renew")
            page.press("Renew it")
            wait_for(lambda: old not in page.text(), "the new URL")
            ping()
            self.assertEqual(node.get(old).status, 404)
            page.press("Edit")
            page.write("Ping interval", "2h")
            page.press("Save")
            page.sees("Expects a ping 2h after the last one")
            page.press("Edit")
            page.write("Ping interval", "")
            page.write("Schedule", "0 3 * * *")
            page.press("Save")
            page.sees("Expects a ping at 03:00 every day")
            self.assertEqual(node.get("/api/v1/jobs/nas").json["ping"], {"grace": "10m"})

    def test_past_times(self):
        """A backfill: what it would run, how far it is, and its end."""
        with Node() as node:
            go = node.work / "go"
            node.create(name="report", schedule="* * * * *", concurrency="allow", command=f"while [ ! -e {go} ]; do sleep 0.05; done")
            page = self.show(node, "jobs/report")
            page.press("Backfill past times")
            page.write("Since", "soon")
            page.sees("is not a time; write")
            page.write("Since", "yesterday 2:00")
            page.write("Until", "yesterday 2:05")
            page.sees("6 runs")
            page.press("Start 6 runs")
            page.sees("6 runs of report begin")
            page.sees("Backfill: 0 of 6 runs have ended")
            page.press("Stop the backfill")
            page.press("Stop it")
            page.sees("The backfill starts no more runs")
            go.touch()
            page.sees(r"yesterday 02:00\s+succeeded")
            page.press("Backfill past times")
            page.write("Since", "yesterday 2:00")
            page.write("Until", "yesterday 2:00")
            page.sees("Nothing is left to run")
            page.press("Also times that have succeeded, or whose result is forgotten")
            page.press("Start 1 run")
            page.sees("1 run of report begins")

    def test_one_run_with_changes(self):
        with Node() as node:
            node.create(name="report", schedule="@manually", command="echo old", env={"A": "1"})
            page = self.show(node, "jobs/report")
            page.press("Run once with changes")
            page.write("Command", "echo new $A")
            page.press("Run it now")
            page.sees(r"\nnew 1\n")
            self.assertEqual(node.get("/api/v1/jobs/report").json["config"]["command"], "echo old")

    def test_runs(self):
        with Node("storage: {executions_per_job: 1000}\n") as node:
            node.create(name="good", schedule="@manually", command="true")
            node.create(name="bad", schedule="@manually", command="exit 3")
            for name in ["bad"] + ["good"] * 255:  # more than the first page
                node.ended(node.trigger(name)["id"])
            page = self.show(node)
            page.press("All runs")
            page.press("Show older")
            page.sees("failed: exit code 3")
            page.choose("Result", "failed")
            page.rows(1)
            page.write("Job", "none")
            page.sees("No job has this name")
            page.write("Job", "good")
            page.sees("There is no such run")

    def test_sign_in(self):
        with Guarded() as node:
            page = self.show(node, "jobs")
            for token in ("chr_" + "1" * 60, node.token[:9] + "\u2026"):
                page.write("Token", token)
                page.press("Sign in")
                page.sees("does not know this token")
            page.write("Token", node.token)
            page.press("Sign in")
            page.sees("0 jobs")
            page.press("Sign out")
            page.sees("Sign in to Chronos")
            page.sees("If the node's log has a sign-in link, open it")

    def test_a_token_ends(self):
        """What was written is still there after the next sign-in."""
        with Guarded() as node:
            admin = {"Authorization": f"Bearer {node.token}"}
            made = node.post("/api/v1/tokens", {"name": "kai", "role": "editor"}, headers=admin).json
            page = self.show(node, "new")
            page.write("Token", made["token"])
            page.press("Sign in")
            page.write("Name", "nightly")
            page.write("Command", "echo good night")
            self.assertEqual(node.delete("/api/v1/tokens/kai", headers=admin).status, 204)
            page.sees("Your sign-in has ended")  # the page asks by itself
            page.write("Token", node.token)
            page.press("Sign in")
            page.sees("ana, administrator")  # the form is back at once, but "Save" can be disabled until the node answers
            page.sees("At 04:00 every day")
            page.press("Save")
            page.sees("nightly is saved")
            self.assertEqual(node.get("/api/v1/jobs/nightly", headers=admin).json["config"]["command"], "echo good night")

    def test_roles(self):
        """A person signs in with a password, and sees only what his role allows."""
        made = subprocess.run([BUILD / "bin/chronosctl", "token", "password", "bob", "--role", "viewer"], input="correct horse battery\n",
                              capture_output=True, text=True, check=True).stdout
        with Guarded(f"  users:\n{made}") as node:
            node.post("/api/v1/jobs", {"name": "a", "schedule": "@manually", "command": "true"}, headers={"Authorization": f"Bearer {node.token}"})
            page = self.show(node, "jobs/a")
            page.write("Name", "bob")
            page.write("Password", "wrong horse battery")
            page.press("Sign in")
            page.sees("The name or the password is wrong")
            page.write("Password", "correct horse battery")
            page.press("Sign in")
            page.sees("It has not run yet")
            page.sees("bob, viewer")
            self.assertEqual(page.script("return [...document.querySelectorAll('main .title .button')].length"), 0)
            page.keys("g", "s")
            page.sees("Locks")
            self.assertNotIn("Audit log", page.text())
            page.press("Variables")
            page.sees("There is no variable yet")
            self.assertNotIn("New variable", page.text())
            page.keys("n")
            page.sees("This view needs the role editor")
            page.script("location.hash = '#/jobs/a'")
            page.sees("It has not run yet")
            page.press("Sign out")
            page.press("Use a token")
            page.write("Token", node.token)
            page.press("Sign in")
            page.sees("ana, administrator")
            page.press("Run now")
            page.sees("a was started")

    def test_single_sign_on(self):
        """By way of the identity provider, and back to the same view."""
        port, own = free_port("127.0.0.1"), free_port("127.0.0.1")
        provider = Provider("RS256", port, [f"http://127.0.0.1:{own}/api/v1/session/oidc/callback"])
        self.addCleanup(provider.stop)
        with Guarded(f"  oidc:\n    issuer: http://127.0.0.1:{port}\n    client_id: chronos\n    client_secret: \"a secret: with + signs\"\n    roles: {{ops: editor}}\n", own) as node:
            page = self.show(node, "cluster")
            page.press("Sign in with your organisation")
            page.write("Enter any login", "ana.ops")
            page.write("and password", "any")
            page.press("Sign-in")
            page.press("Continue")
            page.sees("1 node online")
            page.sees("oidc:ana.ops, editor")
            page.open(f"http://127.0.0.1:{node.port}/?again#/sign-in/{'0' * 32}")  # a code that this page did not ask for
            page.sees("No problems|No jobs yet")

    def test_reading_without_a_token(self):
        with Guarded("  anonymous: read\n") as node:
            page = self.show(node)
            page.sees("No jobs yet")
            page.press("Sign in")
            page.press("Go on without signing in")
            page.sees("No jobs yet")

    def test_keyboard(self):
        """No mouse is needed."""
        with Node() as node:
            node.create(name="backup", schedule="@manually", command="exit 1")
            node.ended(node.trigger("backup")["id"])
            page = self.show(node)
            page.sees("1 problem needs attention")
            page.keys("Tab")
            self.assertEqual(page.focused(), "Skip to the content")
            page.keys("Enter")

            def tab_to(name):
                for _ in range(30):
                    page.keys("Tab")
                    if page.focused() == name:
                        return page.keys("Enter")
                raise AssertionError(f"no way to {name}")
            tab_to("Dismiss: " + node.get("/api/v1/problems").json["problems"][0]["subject"])
            page.sees("Comment")
            page.keys(*"known", "Enter")
            page.sees("The problem is dismissed")
            page.keys("g", "j")
            page.sees("1 job\n")
            tab_to("backup")
            page.sees("History")
            tab_to("More")
            tab_to("Delete")
            page.sees("Delete backup")
            page.keys("Escape")
            page.keys("g", "s")
            page.sees("Audit log")
            tab_to("Variables")
            page.sees("There is no variable yet")
            tab_to("New variable")
            page.sees("Secret: ")
            page.keys(*"HOST", "Tab", *"db-1")  # the focus is on the name
            tab_to("Save")
            page.sees("HOST is saved")
            page.script("location.hash = '#/jobs/backup'")
            page.sees("History")
            tab_to("Turn off key shortcuts")
            page.keys("g", "c")
            page.sees("Turn on key shortcuts")
            self.assertIn("History", page.text())

    def test_no_answer(self):
        with Node() as node:
            node.create(name="a", schedule="@manually", command="true")
            page = self.show(node)
            page.sees("No problems")
            self.assertEqual(node.stop(), 0)
            page.sees("No answer from the server")
            node.environment["CHRONOS_SERVER_HTTP_ADDRESS"] = f"127.0.0.1:{node.port}"
            node.start()
            wait_for(lambda: "No answer" not in page.text(), "the page to find the node again")

    def test_a_node_dies(self):
        with Cluster().with_elections() as cluster:
            gone, here, other = cluster.leader(), *cluster.followers()
            runs = {}
            for name, command in (("short", "seq 100000"), ("long", "exec sleep 600")):
                gone.create(name=name, schedule="@manually", command=command, placement="leader")
                runs[name] = gone.trigger(name)["id"]
            gone.ended(runs["short"])
            page = self.show(here, f"runs/{runs['long']}")
            page.sees("long has run for")
            gone.kill9()
            page.sees(f"long runs on {gone.name}, which cannot be reached")
            page.press("Overview", "nav a")
            page.sees(rf"long\s+{gone.name} cannot be reached")
            page.press("Cluster", "nav a")
            page.press(f"Delete {gone.name}")
            page.sees("had 1 run in progress. This one counts as lost within 30 s")
            page.keys("Escape")
            page.script("location.hash = arguments[0]", f"#/runs/{runs['short']}")
            page.sees("The node with the output cannot be reached")
            gone.start()
            wait_for(lambda: "cannot be reached" not in page.text(), "the output of the node that is back")
            here.kill9()
            page.sees("No answer from the server")
            self.origins.add(f"http://127.0.0.1:{other.port}")
            page.press(other.name, "[role=alert] a")
            page.sees(f"(?s)short succeeded.*Answered by {other.name}")

    def test_a_question_outlives_a_change_of_the_leader(self):
        """The table loses its column Lag when this node stops leading."""
        with Cluster().with_elections() as cluster:
            here, other = cluster.leader(), cluster.followers()[0]
            page = self.show(here, "cluster")
            page.sees("Lag")
            page.press(f"Drain {other.name}")
            page.sees(rf"Drain {other.name}\?")

            here.post("/api/v1/cluster/transfer-leadership", {"node_id": other.name})
            self.assertTrue(page.until("return !document.querySelector('thead').innerText.includes('Lag')"))

            self.assertIn(f"Drain {other.name}?", page.text())

    def test_cluster(self):
        with Cluster().with_elections() as cluster:
            left, old, last = [cluster.leader(), *cluster.followers()]
            left.create(name="a", schedule="@manually", command="true")
            page = self.show(left, "cluster")
            page.sees("3 nodes online")
            page.sees("Jobs keep running if one of them fails")
            page.press("Hand over leadership")
            page.press(f"Let {page.script('return document.querySelector(`dialog input:checked`).parentNode.innerText')} lead")
            page.sees(r"chronos-\d is the leader\.")
            page.press(f"Delete {old.name}")
            page.sees("2 nodes remain. None of them may fail then")
            page.press(f"Delete {old.name}", "dialog button")
            page.sees("2 nodes online")
            gone = Member(4).with_elections().begin()
            cluster.nodes.append(gone)
            page.press("Add a node")
            page.press("Add a node that is already configured")
            page.write("Node ID", gone.name)
            page.write("Raft address", gone.raft)
            page.press("Add it")
            page.sees("chronos-4 catches up")
            page.sees("Jobs keep running if one of them fails")  # it votes
            gone.kill9()
            page.sees("2 of 3 nodes online")
            page.sees("If one more fails, no job is started")
            last.kill9()
            page.sees("That is no majority")
            page.sees("Nothing can be changed here until")
            self.assertTrue(page.script("return [...document.querySelectorAll('main button.button')].every((one) => one.disabled)"))
            page.press("Overview")
            page.sees("This node has no leader")
            page.script("location.hash = '#/new/variable'")
            page.sees("New variable")
            self.assertTrue(page.script("return document.querySelector('main [type=submit]').disabled"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
