# ctest: tier=ci
"""A variable whose name suggests a secret is one, unless it says otherwise. That guess never fails a run (docs/guides/secrets.md)."""
import json
import re
import unittest

from support.world import Fleet, Node, listens

from support.ctl import REFUSED, USAGE
from support.harness import Receiver, wait_for
from support.world_cases.plans import ROOT_TOKEN, PlanCase, actions, job

VALUE, MASK = "correct-horse", "********"
LEVEL = "CHRONOS_TEST_FEATURE_LEVEL"


class Case(PlanCase):
    def form(self, name="DB_PASSWORD"):
        """The value as the API shows it, and whether it is encrypted."""
        variable = self.call("GET", f"variables/{name}")
        self.assertEqual(variable["secret"], variable["value"] == MASK)
        return variable["value"], "key" in variable

    def run_with(self, name, label="show", **fields):
        self.call("PUT", f"jobs/{label}?upsert=true", job(label, env={name: f"${{var:{name}}}"}, **{"command": f"printenv {name}", **fields}))
        return self.node.ended(self.node.trigger(label)["id"])

    def check_hidden(self):
        self.assertEqual(self.run_with("DB_PASSWORD")["output"], MASK + "\n")
        for words in ("variable list", "variable get DB_PASSWORD", "job export", "audit list -o json"):
            self.assertNotIn(VALUE, self.ctl(*words.split())[0], words)

    def check_output_passes(self, name, **fields):
        run = self.run_with(name, "writes", outputs=["file"], command=f'printenv {name}; echo "file=/srv/${name}" >>"$CHRONOS_OUTPUTS"', **fields)
        self.assertEqual((run["status"], run["outputs"], run["output"]), ("success", {"file": f"/srv/{VALUE}"}, MASK + "\n"))

    def check_export_changes_nothing(self):
        exported = json.loads(self.ctl("job", "export", "-o", "json")[0])
        self.assertEqual(actions(self.plan(variables=exported["variables"])), {})


class NewVariables(Case):
    def new_node(self):
        return Node(listens()).require_token(ROOT_TOKEN)

    def test_the_name_decides(self):
        self.assertIn("created: secret", self.out("variable", "set", "DB_PASSWORD", "first-value"))
        self.out("variable", "set", "DB_PASSWORD", VALUE)
        self.out("variable", "set", "DB_HOST", VALUE[::-1])
        self.assertEqual([self.form(), self.form("DB_HOST")], [(MASK, True), (VALUE[::-1], False)])
        self.check_hidden()
        self.check_export_changes_nothing()

    def test_secret_false_stays(self):
        self.out("variable", "set", "TOKEN_LIFETIME", "--secret=false", "one-hour")
        self.call("PUT", "variables/TOKEN_LIFETIME", {"value": "two-hours"})
        self.assertEqual((self.form("TOKEN_LIFETIME"), self.run_with("TOKEN_LIFETIME")["output"]), (("two-hours", False), "two-hours\n"))
        self.assertIn("two-hours", self.out("audit", "list", "-o", "json"))
        self.check_export_changes_nothing()

    def test_only_a_declared_secret_fails_an_output(self):
        self.apply(variables=[{"name": "CACHE_KEY", "value": VALUE}])
        self.out("variable", "rotate")
        self.call("PUT", "variables/CACHE_KEY", self.call("GET", "variables/CACHE_KEY"))
        self.check_output_passes("CACHE_KEY")

        self.out("variable", "set", "CACHE_KEY", "--secret", "--keep-value")
        self.assertIn("contains a secret", self.node.ended(self.node.trigger("writes")["id"])["error"])
        self.ctl("variable", "set", "CACHE_KEY", "other", code=USAGE)

    def test_the_advice_of_an_export_keeps_the_kind(self):
        self.call("PUT", "variables/CACHE_KEY", {"value": VALUE})
        self.call("PUT", "variables/DB_PASSWORD", {"value": VALUE[::-1], "secret": True})
        advice = re.findall(r"run: chronosctl (.+)", self.ctl("job", "export")[1])
        self.out("variable", "delete", "CACHE_KEY", "DB_PASSWORD")
        for words in advice:
            self.ctl(*words.split(), stdin=VALUE)
        self.check_output_passes("CACHE_KEY")
        self.assertNotIn("secret_by_name", self.call("GET", "variables/DB_PASSWORD"))

    def test_on_a_host(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        self.call("PUT", "variables/CACHE_KEY", {"value": VALUE})
        self.call("PUT", "variables/SORT_TOKEN", {"value": VALUE, "secret": False})
        on_host = {"placement": {"hosts": ["web-1"]}}
        self.assertEqual([self.run_with(name, **on_host)["output"] for name in ("CACHE_KEY", "SORT_TOKEN")], [MASK + "\n", VALUE + "\n"])
        self.check_output_passes("CACHE_KEY", **on_host)

    def test_a_change_does_not_fail_a_run_that_waits_for_approval(self):
        self.call("PUT", "variables/CACHE_KEY", {"value": VALUE})
        self.call("POST", "jobs", job("gate", approval={"role": "operator"}, env={"K": "${var:CACHE_KEY}"}, command='test "$K" = correct-"horse"'))
        run = self.node.trigger("gate")["id"]
        self.call("PUT", "variables/CACHE_KEY", {"value": "another-value"})
        self.call("POST", f"executions/{run}/approve", {}, status=[200, 202])
        self.assertEqual(self.node.ended(run)["status"], "success")


class DuringUpgrade(Case):
    def new_node(self):
        return Node(environment={LEVEL: "9"}).require_token(ROOT_TOKEN)

    def test_secret_false_stays(self):
        self.out("variable", "set", "CACHE_KEY", VALUE, "--secret=false")
        self.apply(variables=[{"name": "SORT_TOKEN", "value": VALUE, "secret": False}])
        self.assertEqual([self.form("CACHE_KEY"), self.form("SORT_TOKEN")], [(VALUE, False)] * 2)

        self.assertEqual(self.node.stop(), 0)
        self.node.kill9()
        del self.node.environment[LEVEL]
        self.node.start()
        self.assertEqual([self.form("CACHE_KEY"), self.form("SORT_TOKEN")], [(VALUE, False)] * 2)
        self.assertEqual(self.run_with("CACHE_KEY")["output"], VALUE + "\n")

    def test_a_rotation_that_cannot_encrypt_fails(self):
        version = self.call("PUT", "variables/DB_PASSWORD", {"value": VALUE})["version"]
        for flags in ((), ("--dry-run",)):
            out, err = self.ctl("variable", "rotate", *flags, code=REFUSED)
            self.assertEqual((out, "older version" in err), ("", True), err)
        self.assertEqual(self.call("GET", "variables/DB_PASSWORD")["version"], version)


class StoredVariables(Case):
    """Feature level 9 stores the documents of 0.9.0."""

    def new_node(self):
        return Node(environment={LEVEL: "9"}).require_token(ROOT_TOKEN)

    def setUp(self):
        super().setUp()
        answer = self.call("PUT", "variables/DB_PASSWORD", {"value": VALUE})
        self.assertEqual([warning["code"] for warning in answer["warning_details"]], ["secret_not_encrypted"])
        self.assertEqual(self.node.stop(), 0)
        self.node.kill9()
        del self.node.environment[LEVEL]
        self.node.start()

    def test_they_are_masked_until_a_rotation_encrypts_them(self):
        self.assertEqual(self.form(), (MASK, False))
        self.assertIn("(not encrypted)", self.out("variable", "list"))
        self.check_hidden()
        self.check_output_passes("DB_PASSWORD")
        self.check_export_changes_nothing()
        self.assertEqual(actions(self.plan(variables=[{"name": "DB_PASSWORD", "value": VALUE}])), {})

        self.out("variable", "rotate")
        self.assertEqual(self.form(), (MASK, True))
        self.check_output_passes("DB_PASSWORD")

    def test_a_viewer_cannot_confirm_a_guess(self):
        viewer = self.token("eye", "viewer")
        right, wrong = (self.plan(viewer, variables=[{"name": "DB_PASSWORD", "value": value}]) for value in (VALUE, VALUE[::-1]))
        self.assertEqual((actions(right), actions(wrong)), ({}, {}))

    def test_approvers_do_not_see_them(self):
        receiver = self.enterContext(Receiver())
        self.call("PUT", "notifiers/ops", {"webhook": receiver.url, "group_wait": "0s", "on": ["approval"]})
        self.call("POST", "jobs", job("gate", approval={"role": "operator"}, env={"P": "${var:DB_PASSWORD}"}))
        run = self.node.trigger("gate")["id"]
        self.assertEqual(self.call("GET", f"executions/{run}")["variables"], {"DB_PASSWORD": MASK})
        self.assertIn("DB_PASSWORD=(secret)", json.loads(wait_for(lambda: receiver.received, "the message")[0][-1])["text"])


if __name__ == "__main__":
    unittest.main()
