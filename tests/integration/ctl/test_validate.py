# ctest: tier=ci once
"""chronosctl validate and schema. tests/openapi/wrong_documents.py compares both with each refusal in the tests of the node."""
import json
import tempfile
import unittest
from pathlib import Path

from support.ctl import REFUSED, USAGE, CtlCase
from support.documents import Loader, manual_examples, schema_errors
from support.harness import BUILD, Node
from support.libraries import yaml
from support.manual import HOLIDAYS
from support.offline_ctl import ctl, findings

JOB = {"name": "a", "schedule": "@daily", "command": "true"}
HOOK = {"name": "a", "schedule": "@daily", "webhook": "https://example.com/"}
SQL = {"name": "a", "schedule": "@daily", "sql": "SELECT 1", "url": "postgresql://me@db/name"}
ON_HOSTS = {**JOB, "placement": {"hosts": ["*"]}}
ENTRY = "cron_01hzzzzzzzzzzzzzzzzzzzzzzz"
RIGHT = [
    {**JOB, "name": 2024, "env": {"PORT": 8080}, "tags": {"version": 1.5}, "locks": "db", "skip_exit_codes": 3, "start_at": "2099-01-01 09:00"},
    {**JOB, "schedule": ["H 9-17/2 L * MON#2", "0 */20 22-6 1,15 JAN-MAR 7", "@every 90m", "R5/2099-01-01T09:00:00Z/PT1H"], "day_match": "any"},
    {**JOB, "params": {"region": "eu", "n": {"type": "number", "min": 1, "default": 2}}, "outputs": "rows?", "limits": {"memory": "1GiB"}},
    {**HOOK, "method": "get", "config": {"timeout": "5s"}, "outputs": {"id": "/data/id"}},
    {"name": "a", "ping": {"every": "1h"}},
    {"name": "a", "schedule": "@reboot", "executor": "shell", "argv": ["true"], "placement": {"hosts": "db-1"}, "autonomous": True},
    {"calendars": [{"name": "c", "days": ["12-25"]}], "locks": [{"name": "l", "capacity": 2}], "variables": [{"name": "V", "value": 1}],
     "notifiers": [{"name": "n", "on": ["failed"], "executor": "smtp", "host": "mail", "from": "a@example.com", "to": ["b@example.com"]}]},
]
# Node, validate and schema refuse these. Each has the field that validate names.
WRONG = [
    ("/shedule", {**JOB, "shedule": "@daily"}), ("/schedule", {"name": "a", "command": "true"}), ("/schedule", {**JOB, "schedule": "61 * * * *"}),
    ("/schedule", {**JOB, "schedule": "@dayly"}), ("/schedule", {**JOB, "schedule": "0 3 * *"}), ("/schedule/1", {**JOB, "schedule": ["@daily", "0 24 * * *"]}),
    ("/name", {**JOB, "name": "a b"}), ("/timeout", {**JOB, "timeout": "5 minutes"}), ("/timeout", {**JOB, "timeout": 300}),
    ("/concurrency", {**JOB, "concurrency": "skip"}), ("/retry_policy/attempts", {**JOB, "retry_policy": {"attempts": 3}}),
    ("/executor", {"name": "a", "schedule": "@daily"}), ("/executor", {"name": "a", "schedule": "@daily", "executor": "shel"}),
    ("/webhook", {**JOB, **HOOK}), ("/config", {**JOB, "argv": ["true"]}), ("/config/envv", {**JOB, "config": {"envv": {}}}),
    ("/method", {**JOB, "method": "GET"}), ("/method", {**HOOK, "method": "FETCH"}), ("/config/url", {**HOOK, "webhook": {"method": "GET"}}),
    ("/rollout", {**JOB, "rollout": {"at_once": 2}}), ("/command", {**JOB, "ping": {}}), ("/tags/a b", {**JOB, "tags": {"a b": "c"}}),
    ("/placement/hosts", {**JOB, "placement": {"hosts": [f"h{i}" for i in range(101)]}}), ("/placement/hosts", {**JOB, "placement": {"hosts": "h" * 254}}),
    ("/placement/tags/a", {**JOB, "placement": {"tags": {"a": "b" * 64}}}), ("/tags/chronosctl", {**ON_HOSTS, "tags": {"chronosctl": "host-run"}}),
    ("/cron_entry", {**ON_HOSTS, "cron_entry": "x"}), ("/placement", {**JOB, "cron_entry": ENTRY, "autonomous": True, "placement": {"hosts": "db", "all": True}}),
    ("/schedule/1", {**ON_HOSTS, "schedule": ["@daily", "@reboot"]}), ("/params/a", {**JOB, "params": {"a": {}}}), ("/locks", {**JOB, "locks": "a b"}),
    ("/outputs", {"name": "a", "ping": {"every": "1h"}, "outputs": "rows"}), ("/calls", {**JOB, "approval": {}, "calls": {"group_rate": "1/s"}}),
    ("/user", {"teams": [{"name": "t", "user": "a b"}]}), ("/name_prefix", {"teams": [{"name": "t", "name_prefix": "a/"}]}),
    ("/days/0", {"calendars": [{"name": "c", "days": ["25.12."]}]}), ("/capacity", {"locks": [{"name": "l", "capacity": 0}]}),
    ("/name", {"variables": [{"name": "a-b", "value": "1"}]}), ("/on", {"notifiers": [{"name": "n", "on": ["fail"], "command": "true"}]}),
]


def errors(value):
    return [one for one in findings(json.dumps(value)) if one["level"] == "error"]


class Verdicts(CtlCase):
    def test_the_schema_takes_command_file_in_place_of_command(self):
        job = {"name": "a", "schedule": "@daily", "command_file": "a.sh", "cwd": "/srv"}
        self.assertEqual([bool(error) for error in schema_errors([job, {**job, "command": "true"}])], [False, True])

    def test_the_examples_of_the_manual(self):
        examples = manual_examples()
        self.assertGreater(len(examples), 25)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "holidays.ics").write_text(HOLIDAYS)

        def check(text):
            (folder / "jobs.yaml").write_text(text)
            return ctl("validate", folder / "jobs.yaml", "--fail-on", "warning")
        checked = {place: check(text) for place, text in examples.items()}
        self.assertEqual({place: done.stdout for place, done in checked.items() if done.returncode != 0}, {})
        values = [(place, value) for place, text in examples.items() for value in yaml.load_all(text, Loader)]
        self.assertEqual({place: error for (place, _), error in zip(values, schema_errors([value for _, value in values])) if error}, {})

    def test_right_documents_and_their_export(self):
        named = [{**value, "name": f"n{i}"} if value.get("name") == "a" else value for i, value in enumerate(RIGHT)]
        path = self.file("right.ndjson", "".join(json.dumps(value) + "\n" for value in named))
        self.out("job", "apply", "-f", path)
        values = [*named, json.loads(self.out("job", "export", "-o", "json")), json.loads(self.out("job", "list", "-o", "json"))]
        self.assertEqual([errors(value) for value in values], [[]] * len(values))
        self.assertEqual(schema_errors(values), [""] * len(values))
        self.assertIn('job "n1" can start', self.ctl("validate", "--can-start", "-", stdin=json.dumps(named[1]))[0])

    def test_wrong_documents(self):
        for (field, value), error in zip(WRONG, schema_errors([value for _, value in WRONG])):
            with self.subTest(value):
                kind, = value.keys() if "name" not in value else [None]
                answer = self.node.put(f"/api/v1/{kind}/{value[kind][0]['name']}", value[kind][0]) if kind else self.node.post("/api/v1/jobs", value)
                self.assertEqual(answer.status, 422)
                self.assertIn(field, [one["field"] for one in errors(value)])
                self.assertNotEqual(error, "")

    def test_the_address_of_a_database(self):
        self.assertEqual(errors({**SQL, "url": "postgres://[::1]:5432,db/name?user=me&sslmode=require"}), [])
        for url, said in (("///name", "has no host"), ("//db/name", "names no user"), ("//me@db?passfile=x", "not allowed"), ("//me@db?sslmod=x", "not a valid")):
            self.assertIn(said, str(errors({**SQL, "url": f"postgresql:{url}"})))

    def test_a_job_that_is_adopted_once(self):
        job = {**ON_HOSTS, "cron_entry": ENTRY}
        self.assertEqual((errors(job), schema_errors([job])), ([], [""]))

    def test_the_type_of_the_api_refuses_the_same_jobs(self):
        document = self.node.get("/api/v1/openapi.json").json
        schema = json.dumps({"$ref": "#/components/schemas/NewJob", "components": document["components"]})
        jobs = [value for _, value in WRONG if "name" in value]
        self.assertEqual([job for job, error in zip(jobs, schema_errors(jobs, schema)) if not error], [])
        self.assertEqual(schema_errors([{**JOB, "env": {"A": "b"}}, HOOK, self.node.create(**JOB)], schema), [""] * 3)

    def test_another_plugin(self):
        jobs = [{"name": "a", "schedule": "@daily", "executor": "kafka", "topic": 1}, {"name": "b", "schedule": "@daily", "kafka": {"x": 1}}]
        self.assertIn("name a plugin with --executor", str(errors(jobs)))
        self.assertEqual(ctl("validate", "-", "--executor", "kafka", stdin=json.dumps(jobs)).stdout, "2 documents: 0 errors, 0 warnings\n")
        self.assertIn("timeout: must be", ctl("validate", "-", "--executor", "kafka", stdin=json.dumps({**jobs[0], "timeout": 1})).stdout)
        verdicts = schema_errors([jobs, {**JOB, "topic": 1}], ctl("schema", "--executor", "kafka").stdout)
        self.assertEqual([bool(error) for error in verdicts], [False, True])

    def test_the_schema_learns_a_plugin_from_a_node(self):
        with Node(f"executors: {{probe: {{}}}}\nplugins: {{load: [{{path: {BUILD}/tests/plugins/probe_secret.so}}]}}\n") as node:
            done = ctl("schema", "--online", "--server", node.address())
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        bare = {"name": "a", "schedule": "@daily"}
        job = {**bare, "probe": "x"}
        right = [*RIGHT, {**job, "phrase": 1}, {**bare, "probe": {"target": "x"}}, {**bare, "executor": "probe", "config": {"target": "x"}},
                 {"notifiers": [{"name": "n", "on": ["failed"], "probe": "x"}]}]
        wrong = [{**job, "phrse": "x"}, {**job, "phrase": []}, {**job, "timout": "1m"}, {**job, "config": {"x": 1}}, {**bare, "probe": {"x": 1}},
                 {**job, "schedule": "@dayly"}, {**job, "executor": "shell"}]
        self.assertEqual(schema_errors(right, done.stdout), [""] * len(right))
        self.assertNotIn("", schema_errors(wrong, done.stdout))


class Files(unittest.TestCase):
    def validate(self, files, *words, code=REFUSED):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        done = ctl("validate", *words or files, cwd=folder)
        self.assertEqual((done.returncode, done.stderr), (code, ""), done.stdout)
        return done.stdout.splitlines()

    def assert_begin(self, lines, beginnings):
        self.assertEqual([line[:len(beginning)] for line, beginning in zip(lines, beginnings)] + lines[len(beginnings):], beginnings)

    def test_each_error_has_its_file_and_line(self):
        files = {"jobs/a.yaml": "- name: a\n  schedule: '@daily'\n  command: 'true'\n  timout: 5m\n  retry_policy:\n    jitter: 0\n    max_attempts: 0\n"
                                "- name: b\n  schedule: '@daily'\n  webhook:\n    method: GET\n    url: example.com\n"
                                "- name: c\n  schedule: '@daily'\n  command: 'true'\n  cwd: tmp\n- nmae: d\n",
                 "jobs/more/b.json": json.dumps({"jobs": [{**JOB, "name": "e", "tags": {"a": '"{', "b": []}}]}, indent=1),
                 "jobs/more/c.yml": "name: f\nschedule: */5 * * * *\n", "jobs/more/d.json": '{\n"name": }', "jobs/z.ndjson": "\n" + json.dumps(JOB),
                 "jobs/.hidden/x.yaml": "[", "jobs/README.md": "[", "jobs/chronos.schema.json": "{}"}
        self.assert_begin(self.validate(files, "jobs/", "gone.yaml"), [
            "gone.yaml: error: ", 'jobs/a.yaml:4: error: job "a": timout: unknown field "timout"; did you mean "timeout"?',
            'jobs/a.yaml:7: error: job "a": retry_policy/max_attempts: must be', 'jobs/a.yaml:12: error: job "b": config/url: ',
            'jobs/a.yaml:16: error: job "c": config/cwd: "tmp" is not an absolute path', 'jobs/a.yaml:17: error: the job has no name; did you mean "name"',
            'jobs/more/b.json:9: error: job "e": tags/b: must be a string', "jobs/more/c.yml:2:", "jobs/more/d.json:2:9: error: ",
            'jobs/z.ndjson:2: error: job "a": the same name as jobs/a.yaml:1', "4 documents: 10 errors, 0 warnings"])
        self.assertEqual(self.validate(files, "jobs/more", "-o", "name"), ["jobs/more/b.json", "jobs/more/c.yml", "jobs/more/d.json"])
        self.assert_begin(self.validate({"empty/README.md": ""}, "empty"), ["empty: error: the folder has no YAML or JSON file", "0 documents"])
        self.assertEqual(ctl("validate").returncode, USAGE)

    def test_what_only_the_cluster_knows_is_a_warning(self):
        jobs = [{**JOB, "name": "extract", "exclude": ["holidays"], "env": {"A": "${var:HOST}"}}, {"name": "load", "depends_on": "extrct", "command": "true"},
                {**JOB, "name": "once", "schedule": "@at 2020-01-01T00:00:00Z"}, {**HOOK, "name": "masked", "webhook": "********"},
                {**JOB, "name": "over", "end_at": "2020-01-01", "enabled": False}]
        files = {"a.ndjson": "".join(json.dumps(job) + "\n" for job in jobs) + '{"variables": [{"name": "KEY", "value": "********", "secret": true}]}',
                 "b.yaml": "name: b\nschedule: '@daily'\ncommand: echo a #1\n"}
        lines = self.validate(files, code=0)
        self.assert_begin(lines, [
            'a.ndjson:1: warning: job "extract": exclude/0: no file has the calendar "holidays"', 'a.ndjson:1: warning: job "extract": config: no file has the variable',
            'a.ndjson:2: warning: job "load": depends_on: no file has the job "extrct", so the cluster must have it; did you mean "extract"?',
            'a.ndjson:3: warning: job "once": schedule: ', 'a.ndjson:4: warning: job "masked": config: has the mask',
            'a.ndjson:6: warning: variable "KEY": value: has the mask', "b.yaml:3:", "7 documents: 0 errors, 5 warnings, 2 pieces of advice"])
        self.assertEqual(self.validate(files, *files, "--fail-on", "warning")[-1], lines[-1])

    def test_documents_are_compared_with_each_other(self):
        def step(name, parents, value):
            return {"name": name, "depends_on": parents, "command": "true", "env": {"A": value}}
        jobs = [step("right", ["middle"], "${param:REGION} ${output:first.rows}"), step("middle", ["first"], ""), step("outside", ["other"], "${output:x.y} ${param:z}"),
                {**JOB, "name": "first", "each": [{"region": "eu"}], "outputs": ["rows"]}, {**JOB, "name": "beside", "outputs": ["rows"]},
                step("param", ["middle"], "${param:zone}"), step("output", ["middle"], "${output:first.row}"), step("not-above", ["middle"], "${output:beside.rows}"),
                step("twice", ["first", "first"], ""), step("x", ["y"], ""), step("y", ["x"], ""), {**JOB, "name": "never", "schedule": "0 0 25 12 *", "exclude": "c"},
                {**JOB, "name": "maybe", "schedule": "0 0 1 1 *", "only": ["c", "other"]}]
        found = errors({"jobs": jobs, "calendars": [{"name": "c", "days": ["12-25"]}]})
        self.assertEqual(sorted(one["name"] for one in found), ["never", "not-above", "output", "param", "twice", "x", "y"], found)

    def test_very_many_errors_are_counted(self):
        lines = self.validate({"a.json": json.dumps([{**JOB, "name": f"a{i}", "timeout": 1} for i in range(1002)])})
        self.assertEqual((len(lines), lines[-1]), (1001, "1002 documents: 1002 errors, 0 warnings; 2 are not shown"))


if __name__ == "__main__":
    unittest.main()
