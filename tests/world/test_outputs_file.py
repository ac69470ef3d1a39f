# ctest: tier=main
"""The file $CHRONOS_OUTPUTS as people write it; `expect` and search beside secrets and errors."""
import json
import random
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.harness import TestCase

WRITE = 'printf %s "$CHRONOS_PARAM_TEXT" >"$CHRONOS_OUTPUTS"'


def writer(node, name="step", **fields):
    node.create(**{"name": name, "schedule": "@manually", "params": ["text"], "outputs": ["file"], "command": WRITE, **fields})
    return lambda text: node.ended(node.post(f"/api/v1/jobs/{name}/trigger", {"params": {"text": text}}).json["id"])


class File(CtlCase):
    def test_forms_that_are_read_as_meant(self):
        write = writer(self.node)
        for text in ("# note\nfile=/a", "export file=/a", "\t file=/a", "file = /a", "  \nfile=/a\n \n", "file<<'END'\n/a\nEND", "file << END\n/a\n  END ",
                     "file<<'END'\n/a\n'END'", "  export  FILE=/a\r\nfile=/a", 'export file="/a"', "  file='/a' ", 'file = "/a"'):
            run = write(text)
            self.assertEqual((run.get("outputs"), run["error"], run.get("warning"), run.get("cause")), ({"file": "/a"}, None, None, None), text)

    def test_warnings(self):
        write = writer(self.node)
        for text, value, words in (('file="/a"', '"/a"', 'line 1 .*"file" keeps the quotes'), ("\nfile=12  ", "12  ", "line 2 .*trailing spaces"),
                                   ("file=a\rb=1", "a\rb=1", "carriage return"), ("file=/a\nday=2/b", "/a", 'line 2 .*"day" is ignored'), ("  file=/b\nfile=/a", "/a", "two values"),
                                   ("file=/a\nexport file=/b", "/a", "two values"), ("file=/a\n" + "x=1\n" * 50, "/a", r"; and \d+ more$")):
            run = write(text)
            self.assertEqual((run["status"], run["outputs"], run["error"], run["attempts"][0]["error"]), ("success", {"file": value}, None, None), text)
            self.assertRegex(run["warning"], words)
        self.assertRegex(self.out("run", "get", run["id"]), "warning: +line 2 of")
        self.node.create(name="next", depends_on=["step"], command="true")
        self.assertIn("warning: line 2 of", self.out("round", "get", write("file=/a\nnotes=x")["id"]))

    def test_the_rest_of_a_value_fails_and_is_quoted(self):
        write = writer(self.node)
        for line in "/srv/day=2/part.csv", "two words=x", "x = 1", "YWJjZA==", "YWJjZGU=", "plain", "file: /a":
            run = write(f"file=first\n{line}\n")
            self.assertEqual(run["status"], "failed", line)
            self.assertRegex(run["error"], f'^line 2 of .*name<<END.*"{line}"$')
        run = write("fiel=/a")
        self.assertRegex(run["error"], 'output file is missing.*line 1 .*"fiel" is ignored')
        self.assertNotIn("cause", run)

    def test_any_plain_value_is_kept_among_other_lines(self):
        write, rng = writer(self.node), random.Random(49)
        for _ in range(25):
            value = "".join(rng.choice(["a", " ", "\t", '"', "'", "=", "<<", "#", "/", "export ", "ä"]) for _ in range(rng.randrange(6)))
            lines = [f"file={value}", *rng.sample(["", " ", "# file=x", "other=1", "  file=loose", "b<<E\nfile=inner\nE"], 3)]
            rng.shuffle(lines)
            self.assertEqual(write(rng.choice(["\n", "\r\n"]).join(lines)).get("outputs"), {"file": value}, lines)


class Secrets(CtlCase):
    def setUp(self):
        super().setUp()
        (self.node.work / "secret").write_text("postgres\nsecond/line=of it")
        self.env = {"S": f"${{file:{self.node.work}/secret}}"}

    def test_expect_reads_before_masking(self):
        for name, rule, status in ("a", "output_lacks", "failed"), ("b", "output_contains", "success"):
            self.node.create(name=name, schedule="@manually", env=self.env, expect={rule: "postgres: FATAL"}, command="echo postgres: FATAL")
            run = self.node.ended(self.node.trigger(name)["id"])
            self.assertEqual(run["status"], status)
            self.assertNotIn("postgres", json.dumps(run))

    def test_a_quoted_line_is_masked(self):
        run = writer(self.node, env=self.env, command='echo "file=$S" >"$CHRONOS_OUTPUTS"')("")
        self.assertRegex(run["error"], r'^line 2 .*"\*+"$')


class OnHosts(TestCase):
    def test_a_warning(self):
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add("web-1")
            run = writer(node, placement={"hosts": ["web-1"]})("file='/a'")
            host = node.get(f"/api/v1/executions/{run['id']}/hosts").json["hosts"][0]
            for shown in run, host:
                self.assertEqual((shown["status"], shown["error"]), ("success", None))
                self.assertIn("keeps the quotes", shown["warning"])


if __name__ == "__main__":
    unittest.main()
