# ctest: tier=ci
"""Each action answers with its effect, and an action that is certain to fail is refused."""
import re
import unittest

from support.world import START, CtlCase, Fleet, Node, listens

from support.ctl import REFUSED, USAGE
from support.harness import TestCase, wait_for


class Removals(CtlCase):
    def setUp(self):
        super().setUp()
        for name in "ab":
            self.node.put(f"/api/v1/notifiers/{name}", {"command": "true"})
            self.node.put(f"/api/v1/calendars/{name}", {"days": ["2035-12-25"]})
            self.node.create(name=name, schedule="@manually", command="true")

    def removed(self, job, patch):
        answer = self.node.patch(f"/api/v1/jobs/{job}", patch)
        self.assertEqual(answer.status, 200, answer)
        return [warning for warning in answer.json.get("warnings", ()) if "removed" in warning]

    def test_each_list_flag_replaces_adds_and_removes(self):
        lists = {"schedule": ("@daily", "@weekly"), "exclude": "ab", "only": "ab", "lock": "ab", "notify": "ab", "depends-on": "ab", "outputs": "ab",
                 "skip-exit-code": "34", "expect-output": "ab", "expect-no-output": "ab", "hosts": "ab", "each": ("p=a", "p=b"),
                 "ignore-advice": ("every_minute", "every_hour"), "env-file-secret": "AB", "accepted-warning": ("output", "failed_in_pipe")}
        self.assertEqual(set(re.findall(r"^ +--add-(\S+)", self.out("job", "update", "--help"), re.M)), set(lists))
        for flag, (first, second) in lists.items():
            with self.subTest(flag):
                self.node.create(name=flag, schedule={"schedule": first, "depends-on": "@manually"}.get(flag, "@daily"), command="true", env_file="/srv/.env", timezone="Asia/Tokyo")
                self.assertNotIn("removed", self.ctl("job", "update", flag, f"--add-{flag}", first, f"--add-{flag}", second)[1])
                said = self.ctl("job", "update", flag, f"--{flag}", second)[1]
                self.assertRegex(said, f'(?s): removed "?{first}"?\n.*--add-{flag} adds')
                self.assertRegex(self.ctl("job", "update", flag, f"--add-{flag}", first, f"--remove-{flag}", second)[1], f': removed "?{second}"?\n')

    def test_items_of_maps_and_items_that_are_missing(self):
        self.node.create(name="job", schedule="@daily", command="true", env={"A": 1, "B": 2}, tags={"x": "1", "y": "2"}, depends_on=["a", "b"], start_when="either",
                         placement={"tags": {"disk": "ssd"}, "all": True})
        said = self.ctl("job", "update", "job", "--remove-env", "A", "--env", "C=3", "--remove-tag", "x", "--remove-lock", "none", "--add-depends-on", "a:any",
                        "--remove-placement-tag", "disk")[1]
        self.assertEqual(said, 'chronosctl: warning: --remove-lock: the job has no "none" in locks\n')
        job = self.job("job")
        self.assertEqual([job["config"]["env"], job["tags"], job["depends_on"], job["placement"]],
                         [{"B": "2", "C": "3"}, {"y": "2"}, [{"job": "a", "on": "any"}, "b"], "all"])
        self.assertIn("only the name", self.err("job", "update", "job", "--remove-tag", "y=2", code=USAGE))
        self.node.create(name="hook", schedule="@daily", webhook="http://127.0.0.1:9/", outputs={"a": "/a", "b": "/b"})
        self.ctl("job", "update", "hook", "--add-outputs", "c=/c", "--remove-outputs", "a")
        self.assertEqual(self.job("hook")["outputs"], {"b": "/b", "c": "/c"})

    def test_a_patch_names_what_it_takes_with_it(self):
        self.node.create(name="job", schedule="@daily", command="true", cwd="/tmp", placement={"hosts": [f"h{i}" for i in range(12)], "all": True},
                         rollout={"at_once": 1}, locks=["a"], deadline="1h")
        self.assertEqual(self.removed("job", {"deadline": None, "schedule": "@weekly"}), [])
        self.assertEqual(self.removed("job", {"locks": None}), ['locks: removed "a"'])
        hosts, *others = self.removed("job", {"placement": "any"})
        self.assertRegex(hosts, '^placement/hosts: removed "h0", .* "h9" and 2 more$')
        self.assertEqual(others, ['placement: removed "all"', 'removed "rollout"'])
        self.assertIn('config: removed "command", "cwd"', self.ctl("job", "update", "job", "--webhook", "http://127.0.0.1:9/")[1])

    def test_a_new_command_or_path_keeps_the_other_options(self):
        self.node.create(name="job", schedule="@daily", executor="shell", argv=["true"], env={"TOKEN": "secret"})
        self.assertEqual(self.removed("job", {"command": "false"}), ['config: removed "argv"'])
        self.assertEqual(list(self.job("job")["config"]["env"]), ["TOKEN"])
        for patch in {"command": {"command": "true"}}, {"command": {"env": {"A": "1"}}}, {"command": "false", "env": {"B": "2"}}:
            self.assertEqual(self.removed("job", patch), [])
        self.assertEqual(sorted(self.job("job")["config"]["env"]), ["A", "B", "TOKEN"])
        self.assertEqual(self.removed("job", {"command": {"argv": ["true"], "env": {"A": None}}}), ['config: removed "command"'])
        self.assertEqual(sorted(self.job("job")["config"]["env"]), ["B", "TOKEN"])
        self.removed("job", {"command": "true", "config": None})
        self.assertEqual(self.job("job")["config"], {"command": "true", "strict": True})
        for patch in ({"command": "a", "config": {"command": "b"}}, {"command": {"cwd": "/"}, "cwd": "/"}, {"command": ["a"]}, {"command": "a", "ping": {}},
                      {"command": "a", "executor": "http"}, {"command": "a", "webhook": "http://127.0.0.1:9/"}):
            self.assertEqual(self.node.patch("/api/v1/jobs/job", patch).status, 422, patch)

        self.node.create(name="hook", schedule="@daily", webhook="http://127.0.0.1:9/a", headers={"Authorization": "secret"})
        for webhook in "http://127.0.0.1:9/b", {"url": "http://127.0.0.1:9/c"}, {"method": "PUT"}:
            self.assertEqual(self.removed("hook", {"webhook": webhook}), [])
        self.assertEqual(self.removed("hook", {"webhook": "http://127.0.0.1:90/b"}), ['config: removed "headers", "method"'])
        self.node.patch("/api/v1/jobs/hook", {"headers": {"Authorization": "secret"}})
        self.assertEqual(self.removed("hook", {"webhook": {"url": "http://127.0.0.1:9/b"}}), ['config: removed "headers"'])


class Deadlines(TestCase):
    def test_one_that_cannot_be_met_gets_a_warning(self):
        on_all = {"placement": {"hosts": ["*"], "all": True}}
        with Node() as node:
            node.create(name="parent", schedule="0 2 * * *", jitter="1h", command="true")
            for words, schedule, deadline, more in (
                    ("jitter can take 2h", "0 2 * * *", "1h", {"jitter": "2h"}), ("30m after", "0 2 * * *", "02:30", {"jitter": "1h"}),
                    ("10m after", "50 * * * *", "06:00", {"jitter": "20m"}), ("next day", "0 7 * * *", "06:00", {}),
                    ("next day", "0 6 * * *", "06:00", {"timezone": "Asia/Tokyo"}), ("spread", "@daily", "1h", {**on_all, "rollout": {"spread": "2h"}}),
                    ("min_duration", "@manually", "1m", {"expect": {"min_duration": "2m"}}), ("jitter", "@manually", "02:30", {"depends_on": ["parent"]}),
                    ("next day", "@manually", "01:00", {"depends_on": ["parent"]}),
                    (None, "0 2 * * *", "06:00", {"jitter": "1h"}), (None, "0 22 * * *", "06:00", {}), (None, "0 1 * * *", "23:00", {}),
                    (None, "@hourly", "06:00", {}), (None, "*/5 * * * *", "10m", {"jitter": "1h"}), (None, "@manually", "2h", {"depends_on": ["parent"]})):
                with self.subTest(schedule=schedule, deadline=deadline):
                    answer = node.post("/api/v1/jobs?dry_run=true", {"name": "job", "command": "true", "schedule": schedule, "deadline": deadline, **more})
                    self.assertLess(answer.status, 300, answer)
                    said = [warning for warning in answer.json.get("warnings", ()) if warning.startswith("deadline: ")]
                    self.assertEqual([words in warning for warning in said] if words else said, [True] if words else [], said)


class MissingValues(CtlCase):
    def test_a_step_without_its_values_is_refused(self):
        node = self.node
        node.create(name="top", schedule="@manually", params=["day"], outputs=["file"], command='echo file=a >"$CHRONOS_OUTPUTS"')
        node.create(name="load", depends_on=["top"], env={"F": "${output:top.file}", "D": "${param:day}"}, command=f"test -e {node.work}/fixed && echo $F $D")
        self.assertIn("--with-output top.file=VALUE", self.err("job", "trigger", "load", "-p", "day=1", code=REFUSED))
        self.assertIn("--param day=VALUE", self.err("job", "trigger", "load", "--with-output", "top.file=b", code=REFUSED))
        self.assertIn("so it will fail", self.ctl("call", "create", "load", "--delay", "1h")[1])
        self.assertEqual(node.executions("load"), [])
        node.trigger("top", params={"day": "1"})
        node.clock.step(5)
        (node.work / "fixed").touch()
        for body in ({"params": {"day": "2"}}, {"dependents": False}, {"config": {"cwd": "/"}}):  # none of these repairs the round
            self.problem(node.post("/api/v1/jobs/load/trigger", body), 422, "INVALID", field="/outputs")
        for body, output in (({}, "a 1\n"), ({"config": {"env": {"F": "b", "D": "2"}}}, "b 2\n"), ({"params": {"day": "3"}, "outputs": {"top.file": "c"}}, "c 3\n")):
            self.assertEqual(node.ended(node.trigger("load", **body)["id"])["output"], output)
        self.assertEqual(node.post("/api/v1/jobs/load/trigger").status, 422)


HOSTS = ("web-1", "web-2", "web-3")
ROLLOUT = {"placement": {"hosts": ["web-*"], "all": True}, "rollout": {"at_once": 1}}
PLACES = {"node": {}, "all-nodes": {"placement": "all"}, "one-host": {"placement": {"hosts": ["web-1"]}}, "any-host": {"placement": {"hosts": ["web-*"]}},
          "autonomous": {"placement": {"hosts": ["web-1"]}, "autonomous": True}, "call": {"schedule": "@manually"},
          "step": {"schedule": "@manually", "depends_on": ["parent"]},
          "due-rollout": ROLLOUT, "step-rollout": {**ROLLOUT, "schedule": "@manually", "depends_on": ["parent"]},
          "asked-rollout": {**ROLLOUT, "schedule": "@manually"}, "last-rollout": {**ROLLOUT, "max_runs": 1}}
# The words, and the starts and ends of commands that agree with them.
CONTINUES, STOPS, HELD, GOES_ON, CANCELLED = ("has started continues", 1, 1), ("rollout stops", 1, 1), ("pause holds", 1, 1), ("goes on", 3, 3), ("cancelled", 1, 0)
ACTIONS = {
    "job disable": (CONTINUES, {"due-rollout": STOPS, "step-rollout": STOPS, "asked-rollout": GOES_ON, "last-rollout": STOPS}),
    "pause create": (CONTINUES, {"due-rollout": HELD, "step-rollout": HELD, "asked-rollout": GOES_ON, "last-rollout": HELD}),
    "job delete": (CONTINUES, {place: STOPS for place in PLACES if place.endswith("rollout")}),
    "run cancel": (CANCELLED, {}),
}


class OpenRuns(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add(*HOSTS)

    def create(self, name, **fields):
        note = f">>{self.fleet.folder}/{name}"
        self.node.create(**{"name": name, "schedule": "36 0 * * *", "command": f"echo start {note}; sleep 100 && echo end {note}", **fields})

    def counts(self, name):
        words = (self.fleet.folder / name).read_text().split()
        return words.count("start"), words.count("end")

    def test_words_and_result_agree(self):
        node = self.node
        node.create(name="parent", schedule="36 0 * * *", command="true")
        cases = {f"{action.split()[action != 'pause create']}-{place}": (action, place) for action in ACTIONS for place in PLACES}
        for name, (_, place) in cases.items():
            self.create(name, **PLACES[place])
            if place in ("call", "asked-rollout"):
                node.post(f"/api/v1/jobs/{name}/{'calls' if place == 'call' else 'trigger'}", {})
        node.clock.step(START + 62 - node.clock.now())
        said = {name: "".join(self.ctl(*action.split(), name)) for name, (action, _) in cases.items()}
        self.assertLess(node.clock.now(), START + 150)
        node.clock.step(320)
        for name, (action, place) in cases.items():
            with self.subTest(name):
                words, *counts = ACTIONS[action][1].get(place, ACTIONS[action][0])
                self.assertEqual((words in said[name], list(self.counts(name))), (True, counts), said[name])
                self.assertEqual("goes on" in said[name], counts[0] > 1, said[name])

    def test_hosts_of_an_autonomous_job_that_have_not_started(self):
        for name in ("cancelled", "disabled"):
            self.create(name, placement=ROLLOUT["placement"], autonomous=True, rollout={"spread": "10m"})
            (self.fleet.folder / name).touch()
        wait_for(lambda: self.counts("cancelled")[0], "the first host")
        self.assertIn("still start it", self.ctl("run", "cancel", "cancelled")[1])
        self.assertNotIn("goes on", self.ctl("job", "disable", "disabled")[1])
        before = self.counts("disabled")[0]
        self.node.clock.step(600)
        self.assertEqual((self.counts("cancelled")[0], self.counts("disabled")[0]), (3, before))


if __name__ == "__main__":
    unittest.main()
