# ctest: tier=ci
"""What the node tells clients about jobs and their fields, and that no field changes on its way through a client."""
import json
import subprocess
import unittest

from support.world import CtlCase

from support.ctl import REFUSED

from support import field_samples

JOB = {"schedule": "@manually", "command": "true"}


class Case(CtlCase):
    environment = {"CHRONOS_SCHEDULER_EXECUTION_TIMEOUT": "10m", "CHRONOS_SCHEDULER_DEFAULT_RETRY_POLICY_MAX_ATTEMPTS": "3",
                   "CHRONOS_SCHEDULER_TIMEZONE": "Asia/Tokyo"}

    def api(self, method, path, body=None):
        response = self.node.request(method, "/api/v1/" + path.removeprefix("/api/v1/"), body)
        self.assertLess(response.status, 300, (body, response))
        return response.json

    def fields(self):
        return self.api("GET", "job-fields")["fields"]


class EveryField(Case):
    def setUp(self):
        super().setUp()
        for request in field_samples.RESOURCES:
            self.api(*request)
        self.read_only = {field["name"] for field in self.fields() if field["read_only"]}
        self.names = [self.api("POST", "jobs", job)["name"] for job in field_samples.jobs(self.fields())]
        self.before = self.stored()

    def stored(self):
        """As text, so that the order counts."""
        return [json.dumps({key: value for key, value in self.job(name).items() if key not in self.read_only}) for name in self.names]

    def test_the_samples_set_each_field(self):
        differing = {pointer for name in self.names for pointer in self.api("GET", f"jobs/{name}/file")["non_default"]}
        self.assertEqual(differing, {field["pointer"] for field in field_samples.sampled(self.fields())})

    def test_export_and_apply(self):
        for form in "yaml", "json":
            path = self.file(f"jobs.{form}", self.out("job", "export", "-o", form))
            self.ctl("job", "apply", "-f", path)
            self.assertEqual({self.job(name)["version"] for name in self.names}, {1})

            for name in reversed(self.names):
                self.assertLess(self.node.delete(f"/api/v1/jobs/{name}?cancel=true").status, 300)
            self.ctl("job", "apply", "-f", path)
            self.assertEqual(self.stored(), self.before)

    def test_job_edit(self):
        """The editor renames the job, so that the text is saved. A second edit restores the name."""
        editor = self.file("editor", 'sed -i "s/^name: .*/name: $NAME/" "$1"\n')
        for name in self.names:
            for old, new in (name, "edited"), ("edited", name):
                self.ctl("job", "edit", old, environment={"EDITOR": f"sh {editor}", "NAME": new})
        self.assertEqual(self.stored(), self.before)

    def test_the_forms_of_the_node(self):
        forms = [self.api("GET", f"jobs/{name}/file") for name in self.names]
        self.assertEqual([self.api("POST", "jobs:format", self.job(name)) for name in self.names], forms)
        for text in "yaml", "short_yaml":
            items = self.api("POST", "files:read", {"text": "---\n".join(form[text] for form in forms)})["items"]
            for part in "document", "json", "job":
                for item in items:
                    self.api("PUT", f"jobs/{item['name']}", item[part].encode() if part == "json" else item[part])
                self.assertEqual(self.stored(), self.before, (text, part))


class Descriptions(Case):
    def test_defaults_are_those_of_the_cluster(self):
        defaults = {field["pointer"]: field.get("default") for field in self.fields()}
        self.assertEqual([defaults[key] for key in ("/timeout", "/timezone", "/retry_policy/max_attempts", "/enabled")], ["10m", "Asia/Tokyo", 3, True])

        self.node.create(name="usual", **JOB)
        self.assertEqual(self.api("GET", "jobs/usual/file")["short_yaml"], "name: usual\nschedule: '@manually'\ncommand: \"true\"\nstrict: true\n")
        self.assertNotRegex(self.out("job", "get", "usual"), "Timezone|Retry policy|Retries")

        self.node.create(name="own", timeout="1h", timezone="UTC", retry_policy={"max_attempts": 1}, hook=True, **JOB)
        self.assertRegex(self.out("job", "get", "own"), r"(?s)Timeout +a run is stopped after 1h\n.*Retry policy +max_attempts=1\n  Hook ")

    def test_a_default_in_another_spelling(self):
        for timeout, wanted in ("600s", []), ("601s", ["/timeout"]), ("soon", ["/timeout"]):
            self.assertEqual(self.api("POST", "jobs:format", {"timeout": timeout})["non_default"], wanted)

    def test_job_get_words_the_placement(self):
        self.node.create(name="most", placement={"hosts": ["*", "!vault-1"], "all": True}, **JOB)
        self.assertRegex(self.out("job", "get", "most"), "Runs on .*except vault-1")

    def test_fields_and_options_have_labels(self):
        self.assertEqual([field["name"] for field in self.fields() if not field["read_only"] and not field["label"][0].isupper()], [])
        options = {option["name"]: option for option in self.api("GET", "executors/http")["config"]["options"]}
        self.assertEqual((options["url"]["label"], options["auth.type"]["label"]), ("URL", "Auth type"))
        self.assertEqual(options["auth.type"]["choices"], ["none", "basic", "bearer", "api_key"])

    def test_secrets_stay_masked(self):
        self.node.create(name="call", schedule="@manually", webhook="http://127.0.0.1:9/", auth={"type": "bearer", "token": "very-secret"})
        self.assertNotIn("very-secret", json.dumps(self.api("GET", "jobs/call/file")))

    def test_a_draft_needs_not_be_valid(self):
        for draft in {}, {"config": {"a": 1}}, {"command": "", "typo": []}, {"executor": "shell", "config": 5, "retry_policy": [1], "each": 3}:
            self.assertEqual(self.api("POST", "jobs:format", draft)["file"], draft)

    def test_completion_offers_the_choices_of_the_node(self):
        script = self.file("tab", self.out("completion", "bash") + 'COMP_WORDS=(chronosctl "$@" "") COMP_CWORD=$(($# + 1))\n_chronosctl\necho "${COMPREPLY[@]}"\n')
        types = self.api("GET", "openapi.json")["components"]["schemas"]
        wanted = {"job create -" + field["pointer"].replace("/", "-").replace("_", "-"): field["choices"] for field in self.fields() if "choices" in field}
        wanted["job create --method"] = types["HttpConfig"]["properties"]["method"]["enum"]
        for words, name in {"run list --status": "RunStatus", "run list --trigger": "RunTrigger", "run list --reason": "Reason", "token create --role": "Role",
                            "round list --status": "RoundStatus", "job list --health": "HealthState", "notifier set --on": "NotifierEvent"}.items():
            wanted[words] = next(words for words in types[name].values() if isinstance(words, list))
        for words, choices in wanted.items():
            with self.subTest(words):
                self.assertCountEqual(subprocess.check_output(["bash", script, *words.split()], text=True).split(), choices)

    def test_flags_of_booleans_lists_and_options(self):
        self.ctl("job", "create", "--name", "a", "--schedule", "@daily", "--command", "true", "--strict", "--env-file", "/srv/.env",
                 "--env-file-secret", "DSN", "--one-round-at-a-time", "--ignore-advice", "shell_hides_failure")
        job = self.job("a")
        self.assertEqual(job["config"], {"command": "true", "strict": True, "env_file": "/srv/.env", "env_file_secrets": ["DSN"]})
        self.assertEqual((job["one_round_at_a_time"], job["ignore_advice"]), (True, ["shell_hides_failure"]))

        self.ctl("job", "update", "a", "--strict=false", "--env-file", "", "--one-round-at-a-time=false", "--ignore-advice", "")
        self.assertEqual(self.job("a")["config"], {"command": "true", "strict": False})
        self.assertFalse(self.job("a").keys() & {"one_round_at_a_time", "ignore_advice"})


class Files(Case):
    def read(self, text):
        return self.node.post("/api/v1/files:read", {"name": "jobs.yaml", "text": text})

    def test_lists_anchors_and_numbers(self):
        lock, job = self.read("x-env: &env {V: 1.10}\nlocks: [{name: db}]\njobs:\n- {name: 2024, command: ls, env: *env}\n").json["items"]
        self.assertEqual((lock["list"], job["list"], job["name"], job["line"]), ("locks", "jobs", "2024", 4))
        self.assertIn('{"V":1.10}', job["json"])
        self.assertEqual(job["job"]["config"], {"command": "ls", "env": {"V": "1.10"}})

    def test_errors_and_warnings_have_their_line(self):
        self.problem(self.read("name: a\nname: b\n"), 400, "MALFORMED", "jobs.yaml:2:1")
        self.assertIn("jobs.yaml:2:", self.read("name: a\ncommand: echo 'a #b'\n").json["warnings"][0])

    def test_limits(self):
        doubling = "".join(f"x-{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(13))
        self.problem(self.read(f"x-0: &a0 {list(range(20))}\n{doubling}"), 413, "TOO_LARGE", "131072 values")
        self.problem(self.read(f"x-0: &a0 {'x' * 1000}\n{doubling}"), 413, "TOO_LARGE", "4 MiB")
        self.problem(self.read(json.dumps([0] * 131072)), 413, "TOO_LARGE", "131072 values")

    def test_validate_takes_the_shorthand_of_another_plugin(self):
        jobs = [{"name": f"j{i}", "schedule": "@daily", **work} for i, work in enumerate(
            [{"publish": "orders"}, {"publish": {"topic": "orders"}}, {"publish": "orders", "acks": 1}, {"executor": "kafka", "publish": "orders"}])]
        self.assertIn("0 errors, 3 warnings", self.out("validate", "-", "--executor", "kafka", stdin=json.dumps(jobs)))
        self.assertIn("0 errors, 0 warnings", self.out("validate", "-", "--executor", "kafka", "--executor", "publish", stdin=json.dumps(jobs)))
        self.assertIn("with --executor", self.out("validate", "-", stdin=json.dumps(jobs[0]), code=REFUSED))

        mistyped = json.dumps({"name": "a", "schedule": "@daily", "comand": "true"})
        self.assertIn('did you mean "command"', self.out("validate", "-", "--executor", "kafka", stdin=mistyped, code=REFUSED))


class ImportRenames(Case):
    RENAME = {"name": "new", "previous_name": "old", **JOB}

    def setUp(self):
        super().setUp()
        self.id = self.node.create(name="old", **JOB)["id"]

    def results(self, query, *jobs):
        lines = "\n".join(json.dumps(job, separators=(",", ":")) for job in jobs)
        response = self.node.post(f"/api/v1/jobs:import?{query}", lines.encode(), headers={"Content-Type": "application/x-ndjson"})
        results = sorted(map(json.loads, response.body.splitlines()), key=lambda result: result["line"])
        return [result["problem"]["code"] if "problem" in result else result["result"] for result in results]

    def test_only_replace_renames(self):
        step = {"name": "step", "depends_on": ["new"], "command": "true"}
        self.assertEqual(self.results("on_conflict=fail", self.RENAME), ["NAME_TAKEN"])
        self.assertEqual(self.results("on_conflict=skip", self.RENAME), ["skipped"])
        self.assertEqual(self.results("on_conflict=replace&dry_run=true", step, self.RENAME), ["created", "replaced"])
        self.assertEqual(self.out("job", "list", "-o", "name"), "old\n")

        self.assertEqual(self.results("on_conflict=replace", step, self.RENAME), ["created", "replaced"])
        self.assertEqual(self.job("new")["id"], self.id)
        self.assertEqual(self.results("on_conflict=replace", self.RENAME), ["unchanged"])

    def test_two_lines_cannot_share_a_job(self):
        old = {"name": "old", **JOB}
        self.assertEqual(self.results("on_conflict=replace", old, self.RENAME), ["unchanged", "INVALID"])
        self.assertEqual(self.results("on_conflict=replace", self.RENAME, old, {**self.RENAME, "name": "third"}), ["replaced", "INVALID", "INVALID"])

    def test_both_names_exist(self):
        self.node.create(name="new", **JOB)
        self.assertEqual(self.results("on_conflict=replace", self.RENAME), ["CONFLICT"])


if __name__ == "__main__":
    unittest.main()
