# ctest: tier=ci once release timeout=600
"""Everyday tasks that must succeed on the web page without YAML, and the layout that they rely on."""
import shutil
import unittest

from support.harness import BUILD, ROOT, Node, Receiver, TestCase, instant, wait_for
from support.members import free_port
from support.web_page import Guarded, PageCase

CUT_OFF = "return [...document.querySelectorAll('tbody :is(th, .result)')].filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.innerText)"
ROWS_IN_VIEW = "return [...document.querySelectorAll('tbody tr')].filter((row) => row.getBoundingClientRect().bottom <= innerHeight).length"


class Search(TestCase):
    def test_a_search_finds_only_what_the_reader_may_see(self):
        with Guarded("  anonymous: read\n") as node:
            def found(query):
                return [job["name"] for job in node.get(f"/api/v1/jobs?{query}").json["jobs"]]
            node.headers = {"Authorization": f"Bearer {node.token}"}
            node.create(name="a", schedule="@manually", command='cd /srv\npg_dump "shop"', env={"PASSWORD": "hunter2"})
            node.create(name="b", schedule="@manually", executor="shell", config={"argv": ["pg_dump", "crm"]})
            node.create(name="c", ping={"every": "1h"})
            for text, names in ("PG_DUMP", ["a", "b"]), ("dump%20%22shop", ["a"]), ("hunter2", []):
                self.assertEqual(found(f"q={text}&in_command=true"), names)
            self.assertEqual(found("q=pg_dump"), [])
            node.headers = {}
            self.assertEqual(found("q=pg_dump&in_command=true"), [])


class Everyday(PageCase):
    def save_and_run(self, node, name):
        self.browser.press_moving("Save")
        self.browser.sees("It has not run yet")
        self.browser.press_moving("Run now")
        [run] = wait_for(lambda: node.executions(name), "the run")
        return node.ended(run["id"])

    def test_a_crontab_line_is_pasted_watched_and_paused(self):
        with Node() as node:
            command = f"echo begun | rev; until [ -e {node.work}/go ]; do sleep 0.1; done; echo '>b<' | rev"
            page = self.show(node, "new")
            page.write("Name", "a")
            page.write("Description", f"30 2 1 1 * {command}")
            page.script("document.activeElement.select()")
            page.edit("cut")
            page.press("Schedule", "label")
            page.edit("paste")
            page.sees("has filled in the schedule and the command")
            page.press_moving("Save")
            page.sees("No run yet")
            job = node.get("/api/v1/jobs/a").json
            self.assertEqual((job["schedule"], job["config"]), ("30 2 1 1 *", {"command": command, "strict": False, "cwd": "~", "env": {"PATH": "/usr/bin:/bin"}}))

            page.press_moving("Run now")
            page.sees("(?s)Newest run.*Running.*nugeb")
            (node.work / "go").touch()
            page.sees("(?s)Newest run.*Succeeded.*nugeb\n<b>")

            page.press("Pause")
            page.press("until a time")
            page.write("End of the pause", "some day")
            page.press("Pause it")
            page.sees("Not done: End of the pause")
            for example in ("18:00", "monday 6am", "in 3 days"):
                page.write("End of the pause", "?")
                page.sees(f"Such as .*{example}")
                page.write("End of the pause", example)
                page.sees("The pause ends")
            page.press("Pause it")
            page.sees("a is paused until")
            pause, = node.get("/api/v1/pauses").json["pauses"]
            self.assertEqual(round((instant(pause["until"]) - instant(pause["from"])) / 86400), 3)

    def test_a_whole_crontab_is_pasted(self):
        with Node() as node:
            def jobs():
                return {job["name"]: job for job in node.get("/api/v1/jobs").json["jobs"]}

            page = self.show(node, "new")
            page.write("Schedule", "0 8 1-7 * */7 nobody cat%one%two")
            page.press_moving("The word after the schedule is the user")
            page.sees("(?s)names the user nobody.*day_match: vixie")
            page.sees(r"stdin: .*\s+one\s+two")

            page.write("Schedule", "0 8 1-7 * */7 report now\n61 * * * * late one\n@daily docker system prune\n@reboot start tunnel\n5 4 * * * backup all")
            page.press_moving("Bring in the whole crontab")
            page.sees("can be a user or a program")
            page.press("No, as crontab -l prints them", "label")
            page.sees("(?s)report-now runs report now.*Next .*61 is out of range.*prune asks.*its machine starts.*3 lines do not convert.*Create 2 jobs")
            self.assertNotIn("ignore_advice", page.text())
            wait_for(lambda: page.script("return !document.querySelector('form button[type=submit]').disabled"), "the button")
            page.script("const button = document.querySelector('form button[type=submit]'); button.click(); button.click()")
            page.sees("(?s)The job report-now does this work.*2 jobs are created")
            self.assertEqual({name: job["day_match"] for name, job in jobs().items()}, {"report-now": "vixie", "backup-all": "any"})

            page.write("Crontab", "5 4 * * * backup all\n5 5 * * * backup all")
            page.sees("Create 1 job")
            page.press_moving("Create 1 job")
            page.sees("1 job is created")
            self.assertEqual(sorted(job["schedule"] for job in jobs().values()), ["0 8 1-7 * */7", "5 4 * * *", "5 5 * * *"])

            page.write("Crontab", "LOGS=$HOME/logs\nCRON_TZ=Asia/Tokyo\n5 6 * * * rotate all")
            page.sees("(?s)does not expand .* LOGS.*At 06:05 every day, Tokyo time.*Create 1 job")
            page.press_moving("Create 1 job")
            page.sees("1 job is created")
            self.assertEqual(jobs()["rotate-all"]["config"]["env"]["LOGS"], "$HOME/logs")

    def test_a_waiting_run_and_a_deadline_at_risk(self):
        with Node() as node:
            node.create(name="asks", schedule="@manually", command="true", approval=True)
            node.create(name="extract", schedule="@manually", command="true", deadline="20m")
            node.create(name="load", depends_on=["extract"], command="false", retry_policy={"max_attempts": 1})
            node.post("/api/v1/jobs/asks/trigger")
            node.patch("/api/v1/jobs/extract", {"schedule": "@every 1s", "max_runs": 1})
            self.show(node).sees("extract may miss its deadline: load")
            self.show(node, "jobs").sees(r"(?s)Running\s+0.*asks\s+waiting\s+for approval")

    def test_a_pasted_secret_keeps_its_lines(self):
        key = "-----BEGIN KEY-----\nabcdef\n-----END KEY-----\n"
        with Node() as node:
            page = self.show(node, "new")
            page.write("Name", "keys")
            page.write("Working directory", str(node.work))
            for number, name, text in (1, "KEY", key), (2, "WORD", "one line\n"):
                page.write("Command", text)
                page.script("document.activeElement.select()")
                page.edit("cut")
                page.press_moving("Add variable")
                page.write(f"Name of variable {number}", name)
                page.choose(f"Use a secret: variable {number}", "New secret")
                page.press("Secret value", "label")
                page.edit("paste")
                page.press("Save the secret")
                page.sees(rf"{name}: .?\$\{{var:{name}\}}")
            page.write("Command", 'printf "%s|" "$KEY" "$WORD" > dump')

            self.assertEqual(self.save_and_run(node, "keys")["status"], "success")
            self.assertEqual((node.work / "dump").read_text(), f"{key}|one line|")

    def test_a_backup_with_a_password(self):
        with Node() as node:
            page = self.show(node, "new")
            page.write("Name", "backup")
            page.sees(r"at an unset variable\.\n")  # the help of the ticked "Strict" names no other default
            page.write("Command", 'printf %s "$PGPASSWORD" > dump')
            page.write("Working directory", str(node.work))
            page.press_moving("Add variable")
            page.write("Name of variable 1", "PGPASSWORD")
            page.choose("Use a secret: variable 1", "New secret")
            page.write("Secret value", "correct horse")
            page.press("Save the secret")
            page.sees(r"PGPASSWORD: .?\$\{var:PGPASSWORD\}")
            self.assertEqual(node.get("/api/v1/jobs").json["jobs"], [], "the dialog does not submit the form below it")
            page.write("Schedule", "* 2 1 1 *")
            page.press_moving("Apply the fix")
            page.press_moving("Check that it can start")
            page.sees("(can start|unknown) on ")

            self.assertEqual(self.save_and_run(node, "backup")["status"], "success")
            self.assertEqual((node.work / "dump").read_text(), "correct horse")
            self.assertEqual(node.get("/api/v1/jobs/backup").json["schedule"], "0 2 1 1 *")
            self.assertTrue(node.get("/api/v1/variables/PGPASSWORD").json["secret"])

            page.press_moving("Edit")
            page.write("Retry delay", "5m")
            page.write("Command", "cd /srv\n  docker exec -it db dump ${var:PGPASSWORD}")
            page.sees("docker fails with -it")
            page.press_moving("Apply the fix")
            page.press_moving("Pass it in the environment")
            page.sees(r"(?s)If you save it.*initial_interval\s+1s\s+5m")
            page.press_moving("Save")
            page.sees("History")
            self.assertEqual(node.get("/api/v1/jobs/backup").json["config"]["command"], 'cd /srv\n  docker exec -i db dump "$PGPASSWORD"')

    def test_a_job_is_cancelled_deleted_and_created_again(self):
        with Node() as node:
            node.create(name="sync", schedule="@manually", command="sleep 600", tags={"team": "data"})
            before = node.get("/api/v1/jobs/sync").json
            page = self.show(node, "jobs/sync")
            page.press_moving("Run now")
            page.sees("Running for")
            page.press_moving("Cancel run")
            page.press("Cancel the run")
            page.sees("cancelled by")
            page.press("Jobs", "nav a")
            page.sees(r"team=data\s+cancelled")

            page.press("sync")
            page.press_moving("More")
            page.press("Delete")
            page.press("Delete sync")
            page.press("Create it again")
            page.write("Timeout", "10 minutes")
            page.sees(r'Timeout\s+"10 minutes" is not a duration')
            page.press_moving("Use 10m")
            page.press_moving("Save")
            page.sees("sync is saved")

            after = node.get("/api/v1/jobs/sync").json
            for name in "schedule", "config", "tags":
                self.assertEqual(after[name], before[name])

            node.delete("/api/v1/jobs/sync")  # by somebody else, so only the audit log has the job
            page = self.show(node, "jobs")
            page.press("Deleted jobs")
            page.press_moving("Create it again")
            page.press_moving("Save")
            page.sees("History")
            restored = node.get("/api/v1/jobs/sync").json
            self.assertEqual((restored["config"], restored["timeout"]), (before["config"], "10m"))

    def test_refusals_are_corrected_with_one_click(self):
        with Node() as node:
            page = self.show(node, "new?name=Nightly+purge&webhook=127.0.0.1:9/purge&schedule=sundays+at+4am")
            page.write("Time zone", "Berln")
            for text in "Nightly-purge", "Europe/Berlin", "0 4 * * SUN", "https://127.0.0.1:9/purge":
                page.press_moving(f"Use {text}")
            self.assertEqual(page.script("return document.activeElement.labels[0].innerText"), "URL")
            page.press_moving("Save")
            page.sees("History")
            job = node.get("/api/v1/jobs/Nightly-purge").json
            self.assertEqual((job["schedule"], job["timezone"], job["config"]["url"]), ("0 4 * * SUN", "Europe/Berlin", "https://127.0.0.1:9/purge"))

    def test_a_sorted_table_has_a_link(self):
        with Node() as node:
            for name in "b-10", "a", "b-9":
                node.create(name=name, schedule="@manually", command="true")
                node.ended(node.trigger(name)["id"])
            page = self.show(node, "runs?status=success&sort=job")
            page.sees(r"(?s)\na\s.*b-9.*b-10")
            self.assertEqual(page.script("return location.hash"), "#/runs?status=success&sort=job")
            page.press_moving("Job")
            page.sees(r"(?s)b-10.*b-9.*\na\s")
            self.assertEqual(page.script("return location.hash"), "#/runs?status=success&sort=-job")

    def test_a_post_with_a_header(self):
        with Node() as node, Receiver() as shop:
            node.put("/api/v1/variables/SHOP_TOKEN", {"value": "abc123", "secret": True})
            page = self.show(node, "new?name=refresh&schedule=@manually")
            page.press("A web request")
            page.write("URL", shop.url)
            page.press_moving("Add header")
            page.write("Name of header 1", "Authorization")
            page.write("Value of header 1", "Bearer")
            page.sees("SHOP_TOKEN")
            page.choose("Use a secret: header 1", "SHOP_TOKEN")
            page.write("Body", '{"all": true}')

            self.save_and_run(node, "refresh")
            [(method, _, headers, body)] = shop.received
            self.assertEqual((method, headers["Authorization"], body), ("POST", "Bearer abc123", b'{"all": true}'))

    def test_an_outage_of_six_jobs(self):
        with Node() as node:
            database = node.work / "database"
            for i in range(6):
                node.create(name=f"report-{i}", schedule="@manually", command=f"[ -e {database} ] || {{ echo 10:00:0{i} connection refused; exit 2; }}")
                node.ended(node.trigger(f"report-{i}")["id"])
            node.create(name="other", schedule="@manually", command="echo disk full; exit 2")
            node.ended(node.trigger("other")["id"])

            page = self.show(node, "jobs")
            page.sees("exited with code 2")
            for width in 390, 800, 1280:
                page.look(width)
                self.assertEqual(page.script(CUT_OFF), [], width)

            page = self.show(node)
            page.sees("6 problems with the same error")
            page.press_moving("Mute these 6")
            page.write("Comment", "the database is down")
            page.press("Mute the alerts")
            page.sees("Muted until")
            self.assertEqual(len(node.get("/api/v1/mutes").json["mutes"]), 6)

            database.touch()
            page.press_moving("Retry these 6")
            page.press_moving("Retry them")
            page.sees("Retried 6 of 6 problems")
            page.sees("1 problem needs attention")
            self.assertEqual([len(node.executions(name)) for name in ("report-0", "report-5", "other")], [2, 2, 1])

    def test_the_list_of_jobs(self):
        with Node() as node:
            for i in range(20):
                node.create(name=f"job-{i:02}", schedule="@yearly", command="true" if i > 1 else "rsync a b", tags={"team": "web", "old": "yes"})
            page = self.show(node, "jobs")
            page.rows(20)
            for width, height, rows in (390, 664, 7), (1440, 900, 18):
                page.look(width, height)
                self.assertGreaterEqual(page.script(ROWS_IN_VIEW), rows)

            page.write("Name, description or command", "rsync")
            page.rows(2)
            page.press("Choose all that are shown", "input")
            page.press("Edit tags")
            page.write("Add tags", "kind=copy")
            page.write("Remove the tags", "old")
            page.press("Save the tags")
            page.sees("2 jobs are changed")
            self.assertEqual(node.get("/api/v1/jobs/job-01").json["tags"], {"team": "web", "kind": "copy"})

    def test_a_plugin_gets_a_form(self):
        node = Node()
        plugin = shutil.copy(next(BUILD.glob("tests/**/executor_noop.so")), node.work)
        node.config = f"plugins: {{load: [{{path: {plugin}}}]}}\nexecutors: {{noop: {{}}}}\n"
        with node:
            page = self.show(node, "new?name=a&schedule=@manually")
            page.press("Runs nothing (noop)")
            page.write("Exit code", "3")
            page.press("Fail")
            page.press_moving("Save")
            page.sees("a is saved")
            self.assertEqual(node.get("/api/v1/jobs/a").json["config"], {"exit_code": 3, "fail": True})

            page.keys("g", "s")
            page.press("New notifier")
            page.write("Name", "ops")
            page.press("Runs nothing (noop)")
            page.write("Exit code", "4")
            page.press_moving("Save")
            page.sees("ops is saved")
            stored = node.get("/api/v1/notifiers/ops").json
            self.assertEqual((stored["executor"], stored["config"]), ("noop", {"exit_code": 4}))

    def test_the_form_of_a_program(self):
        node = Node()
        for name in ("pop.py", "pop.yaml"):
            shutil.copy(ROOT / "tests/integration/plugins/redis_executor" / name, node.work)
            (node.work / name).chmod(0o755)
        node.config = f"plugins: {{load: [{{path: {node.work}/pop.yaml}}]}}\nexecutors: {{redis-pop: {{}}}}\n"
        with node:
            page = self.show(node, "new?name=a&schedule=@manually")
            page.press("Waits for an element of a Redis list, and removes it (redis-pop)")
            page.write("List", "work")
            page.write("Password", "open-sesame")
            page.press("More options")
            page.sees("Run.as")
            page.press_moving("Save")
            page.sees("a is saved")
            self.assertEqual(node.get("/api/v1/jobs/a").json["config"], {"list": "work", "password": "********"})

    def test_a_drain_and_a_join_command_from_a_phone(self):
        with Node() as node:
            name = node.get("/api/v1/cluster/status").json["node_id"]
            self.browser.look(390)
            page = self.show(node)
            page.press("Menu")
            page.press("Cluster", "nav a")
            page.press_moving(f"Drain {name}")
            page.press("Drain it")
            page.sees("Drained")
            page.press_moving(f"Stop draining {name}")
            page.sees("Online")

            page.press_moving("Add a node")
            page.write("Address of this node", f"127.0.0.1:{free_port('127.0.0.1')}")
            page.press("Create the join command")
            page.sees("(?s)chronosctl node join .*Join tokens")


if __name__ == "__main__":
    unittest.main(verbosity=2)
