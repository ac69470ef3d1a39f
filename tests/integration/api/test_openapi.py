# ctest: tier=ci once release timeout=600
# ctest: tier=long part=cases full
"""GET /api/v1/openapi.json as programs use it: requests that schemathesis makes up, and clients that generators make."""
import hashlib
import json
import os
import shutil
import subprocess
import unittest

from support.harness import BUILD, DEADLINE_S, ROOT, Node, TestCase
from support.openapi import Document, load

FILES = ROOT / "tests" / "openapi"
SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
EXAMPLES = int(os.environ.get("CHRONOS_TEST_SEEDS", "2"))  # for each operation
# The phase "coverage" sends 8,000 requests with boundary values.
PHASES = "examples,coverage,fuzzing,stateful" if os.environ.get("CHRONOS_TEST_SCALE") == "full" else "examples,fuzzing"
TOKEN = "test-token-" + 30 * "x"
CHECKS = ("not_a_server_error", "status_code_conformance", "content_type_conformance", "response_headers_conformance",
          "response_schema_conformance")


def idle_node():
    """A node whose jobs and notifiers start no program and open no connection (tests/openapi/idle.c)."""
    node = Node()
    plugins = node.work / "plugins"
    plugins.mkdir()
    for file in (BUILD / "lib/chronos/plugins").glob("storage_*.so"):
        shutil.copy(file, plugins)
    for name in ("shell", "http", "smtp"):  # the first one that is loaded provides all three
        shutil.copy(BUILD / "tests/plugins/executor_idle.so", plugins / f"executor_{name}.so")
    tokens = node.work / "tokens"
    tokens.write_text(f"admin:{hashlib.sha256(TOKEN.encode()).hexdigest()}\n")
    tokens.chmod(0o600)
    node.config = f"plugins:\n  directory: {plugins}\nauth: {{tokens_file: {tokens}}}\n"
    node.headers = {"Authorization": f"Bearer {TOKEN}"}
    return node


class Tools(TestCase):
    @classmethod
    def setUpClass(cls):
        found = subprocess.run(["sh", FILES / "install.sh"], stdout=subprocess.PIPE, text=True)
        assert found.returncode == 0, "tests/openapi/install.sh could not install the tools"
        cls.tools = found.stdout.strip()

    def setUp(self):
        self.node = idle_node()
        self.addCleanup(self.node.close)
        self.node.start()
        self.url = f"http://127.0.0.1:{self.node.port}"
        self.document = self.node.get("/api/v1/openapi.json").json
        self.file = self.node.work / "openapi.json"
        self.file.write_text(json.dumps(self.document))

    def run_tool(self, *command, **more):
        done = subprocess.run([str(part) for part in command], cwd=self.node.work, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, **more)
        self.assertEqual(done.returncode, 0, done.stdout[-20000:])
        return done.stdout


class Clients(Tools):
    def test_python(self):
        made = self.run_tool(f"{self.tools}/python/bin/openapi-python-client", "generate", "--path", self.file, "--meta", "none",
                             "--config", FILES / "client-python.yaml",
                             "--output-path", "chronos_client")
        self.assertNotIn("will not be generated", made)
        output = self.run_tool(f"{self.tools}/python/bin/python", FILES / "client.py", self.url, TOKEN,
                               env={**os.environ, "PYTHONPATH": str(self.node.work)})
        self.assertEqual(output, "1 1 manual\n")

    def test_typescript(self):
        shutil.copy(FILES / "client.ts", self.node.work)
        shutil.copy(FILES / "package.json", self.node.work)
        (self.node.work / "node_modules").symlink_to(f"{self.tools}/node_modules")
        self.run_tool("node_modules/.bin/openapi-typescript", self.file, "-o", "chronos.d.ts")
        self.run_tool("node_modules/.bin/tsc", "--strict", "--target", "es2022", "--module", "nodenext", "client.ts")
        self.assertEqual(self.run_tool("node", "client.js", self.url, TOKEN), "1 1 manual\n")


class Requests(Tools):
    def make_examples(self):
        """What the examples of the document name, so that many requests find something."""
        for path, body in {"jobs/report": {"schedule": "0 9 * * 1-5", "command": "true"}, "calendars/holidays": {"days": ["12-25"]},
                           "locks/database": {"capacity": 2}, "notifiers/team": {"webhook": "http://chat.invalid/"}}.items():
            answer = self.node.put(f"/api/v1/{path}", {"name": "report", **body} if path.startswith("jobs") else body,
                                   headers={"If-None-Match": "*"})
            self.assertEqual(answer.status, 201, answer)

    def test_made_up_requests(self):
        """No status, type or field that the document lacks, and no error of the server."""
        self.make_examples()
        del self.document["paths"]["/api/v1/events"]  # never ends
        del self.document["paths"]["/api/v1/jobs:import"]  # schemathesis cannot make lines of JSON
        # The schema describes the whole stream as text, and schemathesis would compare each event with it.
        self.document["paths"]["/api/v1/search"]["get"]["responses"]["200"]["content"]["text/event-stream"] = {}
        for schema in self.document["components"]["schemas"].values():
            schema.pop("if", None), schema.pop("then", None)  # it cannot follow the rules between fields
        for operation in (operation for path in self.document["paths"].values() for operation in path.values()):
            # The default would allow every status. Of the errors of a connection, a made-up request can only cause that of a long URL.
            operation["responses"]["414"] = operation["responses"].pop("default")
            # `follow` and `wait` can last as long as a run, `fields` leaves required members out, and the answer is 503 if the log has no such entry.
            operation["parameters"] = [one for one in operation["parameters"]
                                       if one.get("name") != "follow" and not one.get("$ref", "").endswith(("/wait", "/fields", "/X-Chronos-Min-Index"))]
        self.file.write_text(json.dumps(self.document))
        self.run_tool(f"{self.tools}/python/bin/schemathesis", "--config-file", FILES / "schemathesis.toml", "run", self.file, "--url", self.url,
                      "--header", f"Authorization: Bearer {TOKEN}", "--seed", SEED, "--max-examples", EXAMPLES, "--phases", PHASES,
                      "--checks", ",".join(CHECKS), "--no-shrink", "--warnings", "off",
                      "--suppress-health-check", "all", "--request-timeout", int(DEADLINE_S), env={**os.environ, "PYTHONHASHSEED": "0"})
        self.assertIsNone(self.node.process.poll(), self.node.log()[-5000:])


class Comparison(unittest.TestCase):
    """The check that harness.py makes for each answer."""

    def test_problems(self):
        document = Document({"paths": {"/a/{b}": {"get": {"responses": {"200": {"content": {"application/json": {"schema": {"$ref": "#/A"}}}}}}}},
                             "A": {"type": "object", "properties": {"n": {"type": ["integer", "null"]}, "t": {"format": "date-time"}},
                                   "required": ["n"]}})
        for status, value, problem in ((200, {"n": 1}, None), (200, {"n": None, "t": "2026-12-24T08:00:00Z"}, None),
                                       (200, {"n": 1, "new": 2}, "/new of A"), (200, {"n": "1"}, "/n is '1', not integer or null"),
                                       (200, {}, "has no n"), (200, {"n": True}, "/n is True"), (200, {"n": 1, "t": "now"}, "another form"),
                                       (409, {}, "status 409"), (405, {}, None)):
            found = document.problems("GET", "/a/x", status, "application/json", value)
            self.assertEqual(len(found), 0 if problem is None else 1, found)
            self.assertIn(problem or "", "".join(found))

    def test_examples(self):
        """Each example fits its type."""
        document, problems, count = load(BUILD / "tests" / "chronos-openapi"), [], 0
        self.assertIsNotNone(document, "build the target chronos-openapi")
        components = document.json["components"]
        for name, schema in components["schemas"].items():
            for example in schema.get("examples", []):
                problems += [f"{name}: {problem}" for problem in document.compare(schema, example, "")]
                count += 1
        for name, parameter in components["parameters"].items():
            if "example" in parameter:
                problems += [f"{name}: {problem}" for problem in document.compare(parameter["schema"], parameter["example"], "")]
        self.assertEqual(problems, [])
        self.assertGreater(count, 60)


if __name__ == "__main__":
    unittest.main()
