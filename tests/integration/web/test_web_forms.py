# ctest: tier=ci once release timeout=600
"""One way to save a form: an invalid field blocks it and gets the focus, typed text survives, and a test uses what the screen shows."""
import threading
import unittest

from support.browser import ELEMENT, FIELD
from support.harness import Node, Receiver, wait_for
from support.web_page import PageCase

MORE = "More: tags, placement, calendars, locks, dependencies"
PIPELINE = "Parameters, outputs, approval, rate limits"
ADVANCED = "Advanced: missed runs, backoff, start and end dates"
EXPECT = "Deadline and expectations"
YAML = "Fields that you leave out"
HOST_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIF4d9PhH32DybYLS7NE1CXIaQs8ZLSFIGqgDe8S/xSpN"
SETS = {"params": {"region": {}}, "each": [{"region": "eu"}, {"region": "us"}]}
# The focus counts only if a person sees the control, and no bar covers it.
HAS_FOCUS = "const field = (function () {" + FIELD + """}).apply(null, arguments);
const box = field?.getBoundingClientRect();
return field === document.activeElement && document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) === field;
"""
ASKS_BEFORE_RELOAD = "return !dispatchEvent(new Event('beforeunload', {cancelable: true}))"
PASTE = """
const clipboardData = new DataTransfer();
clipboardData.setData("text/plain", arguments[0]);
document.activeElement.dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true, cancelable: true}));
"""
STORAGE = "return JSON.stringify([localStorage, sessionStorage, history.state, location.href, document.cookie])"

# Each kind of field of the editor: what to press first, the label, and an invalid text.
JOB_FIELDS = [
    ([], "Name", ""),
    ([], "Name", "a b"),
    ([], "Schedule", "61 * * * *"),
    ([], "Time zone", "Mars/Olympus"),
    ([], "Timeout", "5 apples"),
    ([], "Attempts", "many"),
    ([], "Working directory", "relative"),
    ([], "Value of variable 1", "${var:NO_SUCH}"),
    ([], "Name of variable 2", "A"),
    ([EXPECT], "Deadline", "25:00"),
    ([EXPECT], "Output must contain", "x" * 300),
    ([MORE], "Tags", "team=ops\nnightly"),
    ([MORE], "Only nodes with these tags", "zone"),
    ([MORE], "Locks", "a lock"),
    ([MORE], "Runs after these jobs", "nosuch"),
    ([], "Sets of values", "region=eu\nregion: asia"),
    ([], "Pattern", "("),
    ([], "Exit codes that skip", "three"),
    ([], "Calls of one group at once", "0"),
    ([ADVANCED], "Start of the schedule", "someday"),
    ([ADVANCED], "Keep its runs for", "1s"),
    (["Edit as YAML"], YAML, "name: ["),
]
# The other forms: the view, valid texts, the label, an invalid text, and the button.
OTHER_FIELDS = [
    ("new/lock", {"Name": "a"}, "Capacity", "1.5", "Save"),
    ("new/lock", {}, "Name", "taken", "Save"),
    ("new/variable", {"Value": "1"}, "Name", "a b", "Save"),
    ("new/variable", {"Name": "A", "Value": "1"}, "Only for jobs with these tags", "team", "Save"),
    ("new/calendar", {"Name": "a"}, "Days and hours", "2027-02-30", "Save"),
    ("new/notifier", {"Name": "a"}, "URL of the incoming webhook", "chat", "Save and test"),
    ("new/team", {"Name": "a"}, "Only on nodes with these tags", "zone", "Save"),
    ("new/team", {"Name": "a"}, "Job limit", "-1", "Save"),
    ("new/token", {"Name": "a"}, "Only for jobs with these tags", "team", "Create the token"),
]


class Forms(PageCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node = cls.enterClassContext(Node("executors: {ssh: {}}\n"))

    def job(self, name, **fields):
        self.node.create(**{"name": name, "schedule": "@yearly", "command": "true", **fields})
        return self.show(self.node, f"jobs/{name}/edit")

    def stored(self, path):
        return self.node.get(f"/api/v1/{path}").json

    def changes(self):
        return self.stored("audit?limit=1")["entries"]

    def value(self, label):
        return self.browser.script("return arguments[0].value", {ELEMENT: self.browser.find(FIELD, label)})

    def refused(self, label, button="Save"):
        """Pressing the button stores nothing, and brings the focus to the field."""
        before = self.changes()
        self.browser.press_moving(button)
        self.assertTrue(self.browser.until(HAS_FOCUS, label), f"the focus is at {self.browser.focused()!r}:\n{self.browser.text()}")
        self.assertEqual(self.changes(), before)

    def save(self, name):
        self.browser.press_moving("Save")
        self.browser.sees(f"{name} is saved")
        return self.stored(f"jobs/{name}")

    def test_an_invalid_value_in_each_kind_of_field(self):
        page = self.job("kinds", env={"A": "1", "B": "2"}, **SETS)
        for number, (buttons, label, text) in enumerate(JOB_FIELDS):
            with self.subTest(label=label, text=text):
                page.look(390 if number % 2 else 1280)
                self.show(self.node, "jobs/kinds/edit")
                for button in buttons:
                    (page.press_moving if button == "Edit as YAML" else page.press)(button)
                page.write(label, text)
                self.refused(label)
        self.assertEqual(self.stored("jobs/kinds")["version"], 1)

        self.node.put("/api/v1/locks/taken", {"capacity": 2})
        for view, valid, label, text, button in OTHER_FIELDS:
            with self.subTest(view=view, label=label):
                self.show(self.node, view)
                for one, written in {**valid, label: text}.items():
                    page.write(one, written)
                self.refused(label, button)

    def test_an_invalid_value_in_a_dialog(self):
        page = self.job("dialog")
        page.press("New notifier")
        page.write("Notifier's name", "unsaved")
        page.write("URL of the incoming webhook", "chat")
        self.refused("URL of the incoming webhook", "Save and test")

    def test_unfinished_text_stays_and_blocks(self):
        page = self.job("sets", **SETS)
        page.write("Sets of values", "region=eu\nregion=")
        page.keys(*"\ue003: asia")  # a backspace, after which the line is no set
        page.press(PIPELINE)
        self.refused("Sets of values")
        self.refused("Sets of values", "Edit as YAML")
        self.refused("Sets of values", "Try it now, without saving")

        page.press("Jobs")
        page.sees("New job")
        page.script("history.back()")
        page.sees("Your text is still here")
        self.refused("Sets of values")
        self.assertEqual(self.value("Sets of values"), "region=eu\nregion: asia")
        page.write("Sets of values", "region=eu\nregion=asia")
        self.assertEqual(self.save("sets")["each"], [{"region": "eu"}, {"region": "asia"}])

    def test_save_waits_until_the_node_has_read_a_field(self):
        page = self.job("slow")
        page.press(MORE)
        page.devtools("Network.emulateNetworkConditions", offline=False, latency=200, downloadThroughput=-1, uploadThroughput=-1)
        self.addCleanup(page.devtools, "Network.emulateNetworkConditions", offline=False, latency=0, downloadThroughput=-1, uploadThroughput=-1)
        page.write("Tags", "team=ops")
        self.assertEqual(self.save("slow")["tags"], {"team": "ops"})

    def test_invalid_yaml_is_not_dropped(self):
        page = self.job("yaml")
        page.press_moving("Edit as YAML")
        text = self.value(YAML) + "description: mine\n"
        page.write(YAML, text + "tags: [")
        page.sees("The YAML has an error")
        self.assertTrue(page.script("return arguments[0].matches(':disabled')", {ELEMENT: page.find(FIELD, "Description")}))
        self.refused(YAML, "Done")

        page.write(YAML, text)
        self.assertTrue(page.until("return !document.querySelector('fieldset:is([inert], :disabled)')"))
        page.write("Timeout", "5m")
        job = self.save("yaml")
        self.assertEqual((job["description"], job["timeout"]), ("mine", "5m"))

    def test_a_conflict(self):
        for name, is_yaml in ("raced", False), ("raced-yaml", True):
            page = self.job(name)
            if is_yaml:
                page.press_moving("Edit as YAML")
                page.write(YAML, self.value(YAML) + "retention: 400d\n")
            else:
                page.press(ADVANCED)
                page.write("Keep its runs for", "400d")
            self.node.patch(f"/api/v1/jobs/{name}", {"timeout": "9m", "tags": {"team": "ops"}})
            page.press_moving("Save")
            page.sees("Not saved. Somebody has changed this job meanwhile")
            self.assertTrue(page.until("return document.activeElement.innerText.includes('theirs: 9m') && document.activeElement.getBoundingClientRect().top >= 0"))
            plan = "const text = document.querySelector('.before-save')?.innerText ?? ''; return text.includes('400d') && !/timeout|team/.test(text)"
            self.assertTrue(page.until(plan), page.text())

            page.press("Save my changes on top of theirs")
            page.sees(f"{name} is saved")
            job = self.stored(f"jobs/{name}")
            self.assertEqual((job["retention"], job["timeout"], job["tags"]), ("400d", "9m", {"team": "ops"}))

    def test_the_fields_of_steps_and_hooks(self):
        self.node.put("/api/v1/calendars/weekends", {"weekly": [{"days": "SAT,SUN", "from": "00:00", "to": "24:00"}]})
        self.node.create(name="load", schedule="@yearly", command="true", every_run_counts=True)
        page = self.show(self.node, "new?name=month&command=true&schedule=0+7+4B+*+*")
        page.press(MORE)
        page.write("Runs after these jobs", "load")
        self.refused("With a schedule and parents")
        page.choose("With a schedule and parents", "Each due time waits for the parents")
        page.press("weekends")
        page.press(ADVANCED)
        page.write("Start of the schedule", "2090-01-01 00:00")
        page.sees(r"(?s)When it runs.*Thu 5 Jan.*Mon 6 Feb.*Mon 6 Mar")
        page.write("Time zone", "UTC")
        page.write("Start of the schedule", "tomorrow 9:00")
        month = self.save("month")
        self.assertEqual((month["start_when"], month["exclude"], month["start_at"][10:]), ("both", ["weekends"], "T09:00:00.000Z"))

        self.show(self.node, "new?name=step&command=true")
        page.press(MORE)
        page.write("Runs after these jobs", "load")
        page.write("Time zone", "Asia/Tokyo")
        page.press(ADVANCED)
        page.choose("Every run counts", "No")
        step = self.save("step")
        self.assertEqual((step.get("every_run_counts", False), step["timezone"]), (False, "Asia/Tokyo"))
        self.show(self.node, "jobs/step/edit").write("Time zone", "")
        self.assertNotIn("timezone", self.save("step"))

        self.show(self.node, "jobs/load/edit").press("Incoming webhook")
        page.press("Give the job a URL at which GitHub or another service starts it")
        self.assertTrue(page.script("return arguments[0].checked", {ELEMENT: page.find(FIELD, "One event at a time")}))
        page.press("One event at a time")
        page.press(ADVANCED)
        page.choose("The next run waits for", "The previous run of this job")
        page.choose("If the node is lost", "Start it again")
        page.write("Timeout", "never")
        load = self.save("load")
        self.assertEqual((load["hook"].get("in_order", False), load.get("concurrency_covers", "run"), load["on_node_loss"]), (False, "run", "retry"))

    def test_files_ssh_and_oauth(self):
        page = self.show(self.node, "new?name=inbox&schedule=@yearly")
        page.press("A list of files")
        page.write("Pattern", f"{self.node.work}/*.csv")
        self.assertEqual(self.save("inbox")["executor"], "files")

        self.show(self.node, "new?name=import&command=true").press(MORE)
        page.write("Runs after these jobs", "inbox")
        page.press(PIPELINE)
        page.press("Add a parameter")
        page.write("Its name", "path")
        page.write("Sets of values", "${output:inbox.list}")
        page.press("Run only for new items")
        page.write("Wait until unchanged for", "soon")
        self.refused("Wait until unchanged for")
        page.write("Wait until unchanged for", "1m")
        self.assertEqual(self.save("import")["only_new"], {"settle": "1m"})

        self.node.put("/api/v1/variables/CLIENT", {"value": "not a secret"})
        with Receiver() as server:
            self.show(self.node, "new?name=api&schedule=@manually").press("A web request")
            page.write("URL", server.url)
            page.press("More options")
            token_url = server.url.replace("http:", "https:") + "/token"
            page.write("Oauth token URL", token_url)
            page.write("Oauth client ID", "chronos")
            page.choose("Use a secret: Oauth client secret", "CLIENT (not secret)")
            self.assertEqual(self.save("api")["config"]["oauth"], {"token_url": token_url, "client_id": "chronos", "client_secret": "${var:CLIENT}"})

            self.show(self.node, "new?name=remote&schedule=@manually").press("A command over SSH")
            page.press("More options")
            for label, text in ("Host key", HOST_KEY), ("Host", "127.0.0.1"), ("Port", server.url.rpartition(":")[2]), ("Command", "true"):
                page.write(label, text)
            page.choose("Use a secret: Key", "New secret")
            page.write("Secret value", "a private key")
            page.press("Save the secret")
            page.sees("The secret KEY is saved")
            page.press("Strict")
            config = self.save("remote")["config"]
            self.assertEqual((config["key"], config["host_key"], config["strict"]), ("${var:KEY}", HOST_KEY, False))

    def test_a_reload_asks_and_no_secret_is_stored(self):
        page = self.job("typed", env={"A": "1"})
        self.node.put("/api/v1/variables/S2", {"value": "1"})
        page.write("Value of variable 1", "prefix-")
        page.choose("Use a secret: variable 1", "S2 (not secret)")
        page.write("Command", "echo Xq7")
        page.keys("L")  # the browser asks only after a real key or click
        self.assertTrue(page.script(ASKS_BEFORE_RELOAD))
        page.script("location.hash = '#/new/variable'")
        page.write("Value", "Xq7L")
        self.assertNotIn("Xq7L", page.script(STORAGE))
        page.press("Cancel")
        page.sees("New variable")
        self.assertTrue(page.script(ASKS_BEFORE_RELOAD), "the job is still unsaved")

        page.script("location.hash = '#/jobs/typed/edit'")
        config = self.save("typed")["config"]
        self.assertEqual((config["command"], config["env"]), ("echo Xq7L", {"A": "prefix-${var:S2}"}))
        self.assertTrue(page.until(ASKS_BEFORE_RELOAD.replace("!", "")))

    def test_line_breaks_in_a_value(self):
        page = self.show(self.node, "new/variable")
        for name, pasted, stored in ("ONE", "abc\n", "abc"), ("PEM", "a\nb\n", "a\nb\n"):
            page.write("Name", name)
            page.write("Value", "")
            page.script(PASTE, pasted)
            if name == "ONE":
                page.keys("Enter")
            else:
                page.press("Save")
            page.sees(f"{name} is saved")
            self.assertEqual(self.stored(f"variables/{name}")["value"], stored)
            page.press("New variable")

    def test_a_notifier_is_tested_as_the_screen_shows_it(self):
        with Receiver(lambda path, nth: (200 if path == "/old" else 403, {}, b"")) as chat:
            self.node.put("/api/v1/notifiers/chat", {"executor": "http", "config": {"form": "slack", "url": chat.url + "/old"}, "tags": {"no": "job"}})
            page = self.show(self.node, "settings/notifiers/chat")
            page.press("Send a test message")
            page.sees("Test message sent to chat")
            page.write("URL of the incoming webhook", chat.url + "/new")
            self.assertNotIn("Send a test message", page.text())
            page.press("Save and test")
            page.sees("chat is saved. Test message not sent to chat: .*403")
            self.assertEqual([path for _, path, _, _ in chat.received][:2], ["/old", "/new"])
            page.sees("Send a test message")

    def test_a_test_waits_for_a_slow_receiver(self):
        gate = threading.Event()
        with Receiver(lambda path, nth: (gate.wait() and 200, {}, b"")) as chat:
            self.addCleanup(gate.set)
            self.node.put("/api/v1/notifiers/nosecret", {"executor": "http", "config": {"url": chat.url}, "tags": {"no": "job"}})
            page = self.show(self.node, "settings/notifiers")
            page.press("Send a test message to nosecret")
            wait_for(lambda: chat.received, "the test message")
            page.sees("nosecret has not responded to the test message yet")
            gate.set()
            page.sees("Test message sent to nosecret")

    def test_another_type_of_notifier_and_back(self):
        config = {"host": "127.0.0.1:9", "from": "a@example.com", "to": ["b@example.com"]}
        before = self.node.put("/api/v1/notifiers/mail", {"executor": "smtp", "config": config, "tags": {"no": "job"}}).json
        page = self.show(self.node, "settings/notifiers/mail")
        for name in "PagerDuty", "Slack", "E-mail":
            page.press(name)
        page.press("Save")
        page.sees("mail is saved")
        after = self.stored("notifiers/mail")
        self.assertEqual((after["config"], sorted(after["on"])), (before["config"], sorted(before["on"])))


if __name__ == "__main__":
    unittest.main()
