# ctest: tier=ci once release timeout=600
"""Saving a form changes only what the person has changed.

Each text of a generated document has a unique word amid blanks, quotes and line ends. The test retypes one word, and compares the whole document.
"""
import json
import os
import random
import re
import unittest

from support.harness import Node
from support.web_page import PageCase

IS_FULL = os.environ.get("CHRONOS_TEST_SCALE") == "full"
FIRST_SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("CHRONOS_TEST_SEEDS", "5" if IS_FULL else "1")))
PIECES = ["", " ", "  ", '"', "'", "\\", ",", "=", "#", "12", "ü"]
LINE_ENDS = ["\n", "\n\n", "\r\n", "\r", "\n\t"]
OF_THE_NODE = {"version", "updated_at", "health"}
SELECT = """
const [word] = arguments;
for (const part of document.querySelectorAll("main details")) part.open = true;
const field = [...document.querySelectorAll("form :is(input, textarea)")].find((one) => one.value.includes(word));
field?.focus();
field?.setSelectionRange(field.value.indexOf(word), field.value.indexOf(word) + word.length);
return field && field === document.activeElement;
"""


def documents(seed):
    """Yields the list, the name and the body of each document."""
    chance = random.Random(seed)

    def noise():
        return "".join(chance.choices(PIECES, k=2))

    def line(word):
        return f" {noise()}old_{word}_{noise()} "

    def text(word):
        return noise() + chance.choice(LINE_ENDS) + line(word) + chance.choice(LINE_ENDS) + noise()

    def argv():
        return ["sh", "-c", text("script"), *chance.sample(["", " ", "1.10", "a\r\nb\n", noise()], k=5)]

    def tags():
        return {"team": line("tag"), "empty": "", "quoted": '"a"', "blank": " "}

    def tree():
        return {"list": ["", None, "12", 12], "empty": {}, "nothing": None, "id": 2**63 - 1}

    yield "jobs", "argv", {"executor": "shell", "description": text("description"), "tags": tags(),
                           "config": {"argv": argv(), "env": {"A": text("env"), "B": "", "C": " \r\n", "D": "12"}},
                           "expect": {"output_lacks": [line("lacks"), " ", '"error"']}}
    yield "jobs", "params", {"command": text("command"), "each": [{"set": text("set"), "n": 1}, {"set": "a\rb", "n": 2}, {"set": "", "n": 3}],
                             "params": {"set": {"type": "text"}, "n": {"type": "number"}, "json": {"type": "json", "default": "12"},
                                        "note": {"default": text("default")}, "mode": {"choices": ["", " ", text("choice")], "default": ""}}}
    yield "jobs", "request", {"executor": "http", "outputs": {"a": "/old_output_", "b": "/b "},
                              "config": {"url": "http://127.0.0.1:1/", "body": text("body"), "assert": {"json": {"/a": text("assert"), "/b ": "12", "/c": tree()}}}}
    yield "notifiers", "argv", {"executor": "shell", "config": {"argv": argv(), "env": {"A": ""}}, "description": " a\nb", "tags": tags(), "group_wait": "7s"}
    yield "notifiers", "command", {"executor": "shell", "config": {"command": text("command")}, "on": ["success"], "skip_empty": True, "report": "weekly"}
    yield "notifiers", "request", {"executor": "http", "config": {"url": "http://127.0.0.1:1/", "body": "", "assert": {"json": {"/a": tree()}}},
                                   "tags": tags()}
    yield "variables", "TEXT", {"value": text("value")}


class Edits(PageCase):
    def save(self):
        self.browser.press_moving("Save")
        self.assertTrue(self.browser.until("return !document.querySelector('.editor, form.form')"), self.browser.text())

    def check_edit(self, node, path, word):
        def stored():
            return {key: value for key, value in node.get(f"/api/v1/{path}").json.items() if key not in OF_THE_NODE}

        before, typed = stored(), word.replace("old", "newer")
        self.browser.script("location.hash = arguments[0]", f"#/{path}/edit" if path.startswith("jobs/") else f"#/settings/{path}")
        self.assertTrue(self.browser.until(SELECT, word), "no field has the word")
        for keys in (typed[0], typed[1:]):  # the cursor must stay in its place
            self.browser.devtools("Input.insertText", text=keys)
        self.save()
        self.assertEqual(stored(), json.loads(json.dumps(before).replace(word, typed)))

    def test_one_word(self):
        self.maxDiff = None
        for seed in SEEDS:
            with Node() as node:
                self.show(node, "settings")
                for kind, name, body in documents(seed):
                    if kind == "jobs":
                        node.create(name=name, schedule="@yearly", enabled=False, ignore_advice=["shell_syntax"], **body)
                    else:
                        answer = node.put(f"/api/v1/{kind}/{name}", body)
                        self.assertLess(answer.status, 300, answer)
                    for word in re.findall("old_[a-z]+_", json.dumps(body)):
                        with self.subTest(seed=seed, kind=kind, name=name, word=word):
                            self.check_edit(node, f"{kind}/{name}", word)

    def test_arguments_come_and_go(self):
        with Node() as node:
            node.create(name="a", schedule="@manually", executor="shell", argv=["sh", "true", "extra"])
            options = node.get("/api/v1/executors/shell").json["config"]["options"]
            [label] = [one["label"] for one in options if one["name"] == "argv"]
            page = self.show(node, "jobs/a/edit")
            page.press_moving(f"{label}: remove item 3")
            page.press_moving(f"{label}: insert before item 2")
            page.keys("-", "c")
            page.write(f"{label}, item 3", "true\ndate")
            page.press_moving(f"Add an item to {label}")
            self.save()
            self.assertEqual(node.get("/api/v1/jobs/a").json["config"]["argv"], ["sh", "-c", "true\ndate", ""])


if __name__ == "__main__":
    unittest.main(verbosity=2)
