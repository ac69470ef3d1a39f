# ctest: tier=ci once release
"""The editor of the web page keeps each job field, and takes files, defaults and warnings from the node."""
import unittest

from support.harness import Node
from support.web_page import Guarded, PageCase

from support import field_samples

YAML_FIELD = "Fields that you leave out"
YAML_TEXT = "return document.querySelector('textarea.long')?.value"


class Fields(PageCase):
    def go(self, view):
        self.browser.script("location.hash = arguments[0]", f"#/{view}")

    def save(self, name):
        self.browser.press_moving("Save")
        # Only a saved form leads to its job. The message about it leaves by itself, so a slow machine can miss it.
        self.assertTrue(self.browser.until("return location.hash === arguments[0]", f"#/jobs/{name}"), self.browser.text())

    def test_every_field_through_editor_and_clone(self):
        with Node() as node:
            fields = node.get("/api/v1/job-fields").json["fields"]
            writable = {field["pointer"][1:] for field in fields if not field["read_only"]}
            copied = {field["pointer"][1:] for field in fields if field["clone"]} & writable - {"name"}

            def stored(name, wanted):
                return {key: value for key, value in node.get(f"/api/v1/jobs/{name}").json.items() if key in wanted}

            for method, path, body in field_samples.RESOURCES:
                self.assertLess(node.request(method, path, body).status, 300)
            names = [node.create(**job)["name"] for job in field_samples.jobs(fields)]

            page = self.show(node)
            kept = writable | {"hook_url", "ping_url"}
            for name in names:
                before = stored(name, kept)
                with self.subTest(job=name, way="editor"):
                    self.go(f"jobs/{name}/edit")
                    page.write("Name", name + "-edited")
                    page.press_moving("Edit as YAML")
                    text = page.until(YAML_TEXT)
                    self.assertIn(name + "-edited", text)
                    page.write(YAML_FIELD, text.replace(name + "-edited", name))
                    self.save(name)
                    self.assertEqual(stored(name, kept), before)

                with self.subTest(job=name, way="clone"):
                    self.go(f"new?from={name}")
                    self.save(f"{name}-copy")
                    self.assertEqual(stored(f"{name}-copy", copied), stored(name, copied))

    def test_a_new_job(self):
        with Node(environment={"CHRONOS_SCHEDULER_EXECUTION_TIMEOUT": "10m"}) as node:
            page = self.show(node, "new?name=a&command=find+.+-name+*.log")
            page.write("Schedule", "* 2 * * *")
            page.sees(r"(?s)the shell expands.*Apply the fix.*Environment")
            page.press_moving("Save")
            page.sees(r"(?s)a is saved\. Advice: (?=.*the shell expands)(?=.*0 2 \* \* \*)")
            job = node.get("/api/v1/jobs/a").json
            self.assertEqual((job["timeout"], job["config"]["strict"]), ("10m", True))
            page.sees("All settings have their defaults")

            node.patch("/api/v1/jobs/a", {"timeout": "1h"})
            page.sees(r"Timeout\s+1h")

    def test_a_mail_and_a_moved_due_time(self):
        with Node() as node:
            node.put("/api/v1/calendars/holidays", {"days": ["12-25"]})
            page = self.show(node, "new?name=a&schedule=0+12+25+12+*")
            page.press("An e-mail")
            for label, text in ("Host", "127.0.0.1:9"), ("From", "chronos@example.com"), ("Subject", "Invoices"), ("Body", "Done"):
                page.write(label, text)
            page.press_moving("Add an item to To")
            page.write("To, item 1", "finance@example.com")
            page.press("More: tags, placement, calendars, locks, dependencies")
            page.press("holidays")
            page.choose("If a calendar excludes", "next")
            self.save("a")
            job = node.get("/api/v1/jobs/a").json
            self.assertEqual((job["executor"], job["config"]["to"], job["on_excluded"]), ("smtp", ["finance@example.com"], "next"))
            page.sees(r"26 Dec.*\s+(in .*\s+)?moved from \w+ 25 Dec")

    def test_the_start_of_a_container(self):
        node = Node()
        node.config = f"executors: {{container: {{socket: {node.work}/no-engine}}}}\n"
        with node:
            node.create(name="a", schedule="@manually", executor="container", config={"image": "alpine"})
            page = self.show(node, "jobs/a/edit")
            page.write("Start", "shop/backup")
            page.write("Image", "")
            self.save("a")
            self.assertEqual(node.get("/api/v1/jobs/a").json["config"], {"start": "shop/backup"})

    def test_yaml_that_is_wrong_and_then_corrected(self):
        with Node() as node:
            node.create(name="a", schedule="@manually", command="true")
            page = self.show(node, "jobs/a/edit")
            page.press_moving("Edit as YAML")
            page.write(YAML_FIELD, "name: [")
            page.press_moving("Save")
            page.sees("The YAML has an error")

            page.write(YAML_FIELD, "name: a\nschedule: '@manually'\ncommand: make\nenv: {OLD: &version 1.10, NEW: *version}\n")
            self.save("a")
            self.assertEqual(node.get("/api/v1/jobs/a").json["config"]["env"], {"OLD": "1.10", "NEW": "1.10"})

    def test_a_script_of_a_team(self):
        with Guarded() as node:
            node.headers = {"Authorization": f"Bearer {node.token}"}
            page = self.show(node, "new?name=a")
            page.write("Token", node.post("/api/v1/tokens", {"name": "web", "role": "editor", "tags": {"team": "web"}}).json["token"])
            page.press("Sign in")
            page.sees("team: web")
            page.write("Command", "#!/usr/bin/env python3\npass")
            self.save("a")
            job = node.get("/api/v1/jobs/a").json
            self.assertEqual((job["tags"], list(job["config"])), ({"team": "web"}, ["command", "strict"]))

    def test_other_work_and_back(self):
        with Node() as node:
            before = node.create(name="a", schedule="@manually", command="true", env={"A": "1"}, locks=["db"])
            page = self.show(node)
            for view, other, name in ("jobs/a/edit", "A web request", "a"), ("new?from=a", "It runs elsewhere and sends pings", "a-copy"):
                self.go(view)
                page.press(other)
                page.press("A command")
                self.save(name)
                job = node.get(f"/api/v1/jobs/{name}").json
                self.assertEqual((job["config"], job["locks"]), (before["config"], ["db"]))

    def test_nulls_large_numbers_and_secrets(self):
        large = 2**53 + 1
        with Node() as node:
            node.create(name="a", schedule="@manually", webhook={"url": "http://127.0.0.1:9/?token=abc", "assert": {"json": {"/a": 4711, "/b": large}}})
            page = self.show(node)
            for old, new in ("4711", "null"), (str(large), str(large + 2)):
                self.go("jobs/a/edit")
                page.press_moving("Edit as YAML")
                page.write(YAML_FIELD, page.until(YAML_TEXT).replace(old, new))
                self.save("a")

            self.go("new?from=a")
            page.press_moving("Save")
            page.sees("write the value of the secret again")
            page.write("URL", "http://127.0.0.1:9/?token=def")
            self.save("a-copy")
            self.assertEqual(node.get("/api/v1/jobs/a-copy").json["config"]["assert"]["json"], {"/a": None, "/b": large + 2})

    def test_warnings_about_the_yaml_join_the_others(self):
        with Node() as node:
            page = self.show(node, "new")
            page.press_moving("Edit as YAML")
            page.write(YAML_FIELD, "name: a\nschedule: '* 2 * * *'\ncommand: echo a #1 b\n")
            page.sees(r"(?s)If you save it.*YAML:3:.*As YAML")
            page.press_moving("Done")
            page.press_moving("Save")
            page.sees(r"(?s)a is saved\. Advice: YAML:3:.*0 2 \* \* \*")


if __name__ == "__main__":
    unittest.main()
