# ctest: tier=ci once
"""References in JSON: a receiver reads the value of one that stands in a string. All others stay as they are."""
import json
import tempfile
import unittest
from pathlib import Path

from support.harness import Node, Receiver, TestCase

VALUE = 'say "ä"\\\n\t${env:TEXT} $${ $'


class JsonReferencesTest(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.receiver = cls.enterClassContext(Receiver())
        cls.node = cls.enterClassContext(Node(environment={"TEXT": VALUE, "OBJECT": '{"a": "b"}', "EMPTY": "", "PART": "a/b?c=d"}))
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def run_job(self, executor, overrides=None, **config):
        job = self.node.create(name=f"job-{len(self.node.executions())}", schedule="@manually", executor=executor, config=config, retry_policy={"max_attempts": 1},
                               ignore_advice=["invalid_json"])
        return self.node.ended(self.node.trigger(job["id"], **({"config": overrides} if overrides else {}))["id"])

    def sent(self, body, overrides=None):
        run = self.run_job("http", overrides, url=self.receiver.url + "/${env:PART}", body=body)
        self.assertEqual(run["status"], "success", run)
        self.assertEqual(self.receiver.received[-1][1], "/a/b?c=d")
        return self.receiver.received[-1][3].decode()

    def test_each_kind_of_reference(self):
        self.assertEqual(self.node.put("/api/v1/variables/TEXT", {"value": VALUE}).status, 201)
        (self.folder / "text").write_text(VALUE)
        self.assertEqual(json.loads(self.sent(f'["${{var:TEXT}}", "${{env:TEXT}}", "${{file:{self.folder}/text}}"]')), [VALUE] * 3)

    def test_only_strings_are_escaped(self):
        body = r' {"o" : ${env:OBJECT}, "q\"\\": "\\${env:OBJECT}${env:EMPTY}", "n": {{.Attempt}}, "l": [true, null, -1.5e3, "$${env:TEXT}"], "${env:TEXT}": {}}'
        self.assertEqual(json.loads(self.sent(body)), {"o": {"a": "b"}, 'q"\\': '\\{"a": "b"}', "n": 1, "l": [True, None, -1500, "${env:TEXT}"], VALUE: {}})

    def test_lines_of_json_and_overrides(self):
        lines = self.sent("none", {"body": '{"a": "${env:TEXT}"}\n{"b": "${env:TEXT}"}\n'}).splitlines()
        self.assertEqual(list(map(json.loads, lines)), [{"a": VALUE}, {"b": VALUE}])

    def test_other_texts_stay(self):
        for text in ('X', '"X"', 'a="X"', '[ -n "X" ]', '{ echo "X"; }', '[main]\nkey="X"', '{"X","b"}', '[1] "X"', '{"a": "X', '["X"', '["\\X"]'):
            self.assertEqual(self.sent(text.replace("X", "${env:TEXT}")), text.replace("X", VALUE))

    def test_input_is_content_and_the_environment_is_not(self):
        run = self.run_job("shell", command='(cat; echo; printf %s "$V") | tr a A', stdin='["${env:OBJECT}"]', env={"V": '["${env:OBJECT}"]'})
        self.assertEqual(run["output"], '["{\\"A\\": \\"b\\"}"]\n["{"A": "b"}"]')  # capitals avoid the mask

    def test_values_that_cannot_be_sent(self):
        (self.folder / "binary").write_bytes(b"a\xff")
        for reference, words in (("${env:MISSING}", "MISSING"), (f"${{file:{self.folder}/binary}}", "not UTF-8")):
            run = self.run_job("http", url=self.receiver.url, body=f'["{reference}"]')
            self.assertEqual(run["status"], "failed")
            self.assertRegex(run["error"], f"body: .*{words}")


if __name__ == "__main__":
    unittest.main()
