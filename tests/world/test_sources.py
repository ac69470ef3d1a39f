# ctest: tier=ci
"""The record of a source, declared secrets, and what a review counts (docs/guides/files.md)."""
import json
import random
import re
import unittest


from support.ctl import DIFFERENT, REFUSED, USAGE
from support.harness import ROOT, Receiver
from support.world_cases.plans import ROOT_TOKEN, actions, entry, job
from support.world_cases.sources import DATA, WEB, SourceCase


def codes(plan, name):
    return [one["code"] for one in entry(plan, name).get("warning_details", [])]


class Secrets(SourceCase):
    READER = job("dump", env={"P": "${var:PW}"}, command='test "$P" = correct-horse', retry_policy={"max_attempts": 1})

    def run_reader(self):
        return self.node.ended(self.node.trigger("dump")["id"])

    def test_a_declared_secret(self):
        declared = [{"name": "PW", "secret": True}]
        self.assertEqual(codes(self.deploy(self.READER, variables=declared), "PW"), ["secret_not_set"])
        self.assertEqual(actions(self.review(self.READER, variables=declared)), {})
        self.assertIn("(not set)", self.out("variable", "list"))
        self.assertIn("no value yet", self.run_reader()["error"])
        self.assertNotIn("warnings", self.call("PUT", "variables/PW", {"value": "correct-horse"}))
        self.assertEqual((self.drift(), actions(self.deploy(self.READER, variables=declared)), self.run_reader()["status"]), ([], {}, "success"))
        self.assertEqual(json.loads(self.ctl("job", "export", "-o", "json")[0])["variables"], declared)
        self.assertEqual(codes(self.review(), "PW"), ["deletes_secret"])

    def test_no_placeholder_replaces_a_secret(self):
        self.deploy(self.READER, variables=[{"name": "PW", "secret": True, "value": "correct-horse"}])
        viewer = self.token("eye", "viewer")
        for value in "${file:/etc/pw}", "${env:PW}\n", "${PW}", "${{ secrets.PW }}", "${vault:a/b}", "********\n", "***":
            self.call("PUT", "variables/PW", {"value": value}, status=[422])
            self.assertEqual(actions(self.plan(viewer, variables=[{"name": "PW", "value": value}])), {"PW": "refuse"})
        self.apply(status=422, variables=[{"name": "PW", "value": "Bearer ${env:PW}"}])
        self.assertEqual(self.run_reader()["status"], "success")

    def test_another_team_gets_no_secret_of_a_guide(self):
        other, count = self.token("other", "editor", tags={"team": "other"}), 0
        for guide in sorted((ROOT / "docs/guides").glob("*.md")):
            for name, flags in re.findall(r"chronosctl variable set (\w+) (--secret[^<`#\n]*)", guide.read_text()):
                with self.subTest(guide=guide.name, variable=name):
                    self.ctl("variable", "set", name, *flags.split(), stdin="correct-horse")
                    self.call("POST", "jobs", job(name, tags={"team": "other"}, env={"P": f"${{var:{name}}}"}), other, [422])
                    self.call("DELETE", f"variables/{name}")
                    count += 1
        self.assertGreaterEqual(count, 4)


class Record(SourceCase):
    def test_former_names(self):
        self.deploy(job("a"), job("child", depends_on=["a"]))
        identifier = self.job("a")["id"]
        for one in job("b", previous_name="a"), job("c", previous_name="b"), job("a"), job("c"):
            self.deploy(one, job("child", depends_on=[one["name"]]))
            self.assertEqual(self.job(one["name"])["id"], identifier)
        self.assertEqual(codes(self.review(job("a"), prune=False), "a"), ["possible_rename"])
        self.assertEqual(actions(self.review(job("a"), job("c")))["a"], "create")

    def ids(self):
        return {name: self.job(name)["id"] for name in self.names()}

    def reach(self, *jobs, **more):
        """Deploys the plan that a viewer has reviewed. A second plan must be empty."""
        self.viewer = getattr(self, "viewer", None) or self.token("eye", "viewer")
        self.deploy(*jobs, **more, stamps=self.review(*jobs, **more, token=self.viewer)["stamps"])
        self.assertEqual((actions(self.review(*jobs, **more)), self.drift()), ({}, []))
        return self.ids()

    def test_a_job_that_is_deployed_again_keeps_its_former_names(self):
        commits = [job("a"), job("b", previous_name="a"), job("c", previous_name="b")]
        for one in commits:
            self.deploy(one)
        for again, reverted in (commits[2], commits[0]), (commits[0], commits[2]), (commits[0], commits[2]):
            self.call("DELETE", f"jobs/{self.names()[0]}")
            self.deploy(prune=False)
            (identifier,) = self.reach(again).values()
            self.assertEqual(self.reach(reverted), {reverted["name"]: identifier})

    def test_a_new_cluster_follows_a_revert(self):
        self.assertEqual(self.reach(job("b", previous_name="a"))["b"], self.reach(job("a"))["a"])

    def test_a_finished_job_stays_finished_after_a_revert(self):
        once = job("a", schedule="@every 10s", max_runs=1, after_last="delete")
        self.deploy(once)
        self.deploy({**once, "name": "b", "previous_name": "a"})
        self.node.clock.step(120)
        self.assertEqual(self.reach(once), {})

    def test_a_new_job_takes_the_name_of_a_renamed_job(self):
        old, renamed, new = job("a"), job("b", previous_name="a"), job("a", command="echo new")
        first = self.reach(old)["a"]
        for commit in [renamed, new], [new, renamed]:
            self.assertEqual(self.reach(old), {"a": first})
            self.assertEqual(self.counted(*commit), 0)
            both = self.reach(*commit)
            self.assertEqual((len(both), both["b"]), (2, first))
        self.call("DELETE", "jobs/b")
        for commit in [renamed, {**new, "timeout": "7m"}], [new], [renamed, new]:
            self.assertEqual(self.reach(*commit)["a"], both["a"])
        self.assertEqual(list(self.reach(renamed)), ["b"])

    def test_names_move_along_a_chain(self):
        before = [job("live"), job("next", command="echo new"), job("child", depends_on=["live"])]
        after = [job("live", previous_name="next", command="echo new"), job("old", previous_name="live"), before[2]]
        ids = self.reach(*before)
        for _ in range(2):
            self.assertEqual(self.reach(*after), {"old": ids["live"], "live": ids["next"], "child": ids["child"]})
            self.assertEqual(self.reach(*before), ids)
        self.assertEqual([self.apply(jobs=after)["summary"]["done"] for _ in range(2)], [3, 0])

    def test_the_deletion_that_frees_a_name_is_shown_first(self):
        for jobs in [job("a")], [job("b", previous_name="a"), job("a", command="echo new")], [job("a")]:
            text = self.ctl("job", "apply", "-f", self.file("a.json", json.dumps(jobs)), "--source", "git", "--prune", "--yes")[0]
        self.assertEqual(re.findall(r'"a" (\w+)', text), ["deleted", "updated"])

    def test_a_revert_keeps_a_job_with_dependents(self):
        child = job("child", depends_on=["a"])
        self.reach(job("a"), child)
        ids = self.reach(job("b", previous_name="a"), job("a", command="echo new"), child)
        self.assertEqual(actions(self.review(job("a"), child)), {"a": "update", "b": "delete"})
        self.assertEqual(self.reach(job("a"), child)["a"], ids["a"])

    def test_renames_without_an_order_are_refused(self):
        ids = self.reach(job("a"), job("b"))
        for jobs in [job("a", previous_name="b"), job("b", previous_name="a")], [job("c", previous_name="a", depends_on=["a"]), job("a", timeout="7m")]:
            self.assertIn("apply one rename first", json.dumps(self.deploy(*jobs, status=422)))
        self.assertEqual(self.ids(), ids)

    def test_a_revert_confirms_no_secret_to_a_viewer(self):
        right, wrong = (job("a", env={"PASSWORD": guess}) for guess in ("correct-horse", "wrong-horse"))
        self.deploy(right)
        self.deploy(job("b", previous_name="a"), job("a", command="echo new"))
        viewer = self.token("eye", "viewer")
        self.assertEqual(self.review(right, token=viewer), self.review(wrong, token=viewer))

    def test_a_deletion_by_hand_is_drift(self):
        web, data = self.token("web", "editor", tags=WEB), self.token("data", "editor", tags=DATA)
        self.deploy(job("a", tags=WEB), job("b", tags=WEB))
        for name in "ab":
            self.call("DELETE", f"jobs/{name}", token=web)
        self.deploy(token=data)
        self.deploy(prune=False)
        self.assertEqual((self.drift(web), self.drift(data)), ([("job", "a", "web"), ("job", "b", "web")], []))
        self.deploy(job("a", tags=WEB))
        self.assertEqual((self.names(), self.drift()), (["a"], []))

    def test_drift_ends_when_the_edits_are_undone(self):
        self.deploy(job("a"))
        self.call("PATCH", "jobs/a", {"timeout": "7m"})
        self.call("PATCH", "jobs/a", {"name": "b"})
        self.call("POST", "jobs/b/rollback/2")
        self.assertEqual([name for _, name, _ in self.drift()], ["a"])
        self.call("POST", "jobs/a/rollback/1")
        self.assertEqual(self.drift(), [])

        self.deploy(job("a", description="new"))
        self.call("POST", "jobs/a/rollback/1")
        self.assertEqual([name for _, name, _ in self.drift()], ["a"])

    def test_a_finished_job(self):
        once = job("once", schedule="@every 10s", max_runs=1, after_last="delete")
        timed = job("timed", schedule="@at 2035-01-01T00:36:00Z", after_last="delete")
        self.deploy(once, timed)
        self.node.clock.step(120)
        for changed in {}, {"description": "x"}, {"name": "new", "previous_name": "once"}, {"name": "new"}:
            self.assertEqual((actions(self.deploy({**once, **changed}, timed)), self.names(), self.drift()), ({}, [], []))
        self.assertEqual(actions(self.deploy({**once, "name": "new", "max_runs": 2})), {"new": "create"})
        self.assertEqual([actions(self.deploy(timed, source="fresh")) for _ in range(2)], [{"timed": "create"}, {}])

    def test_a_team_learns_that_its_job_was_taken(self):
        web, data = self.token("web", "editor", tags=WEB), self.token("data", "editor", tags=DATA)
        receiver = self.enterContext(Receiver())
        for name, token in ("web", web), ("data", data):
            self.call("PUT", f"notifiers/{name}", {"webhook": {"url": f"{receiver.url}/{name}"}}, token)
        endings = (lambda: self.deploy(token=web), lambda: self.call("POST", f"problems/{self.problems()[0]['id']}/dismiss", {"comment": "agreed"}, web))
        for ending in endings:
            receiver.received.clear()
            self.deploy(job("a", tags=WEB), token=web)
            self.deploy(job("a", tags=DATA), source="wiki")
            self.deploy(source="wiki")
            self.node.clock.step(400)
            (problem,) = self.problems(web)
            self.assertEqual((problem["kind"], self.drift(web), self.problems(data), self.drift(data)), ("source", [("job", "a", "root")], [], []))
            self.assertIn('has taken its job "a"', self.ctl("status", token=web)[0])
            self.call("POST", f"problems/{problem['id']}/dismiss", {"comment": "no"}, data, [403])
            ending()
            self.node.clock.step(400)
            self.assertEqual((self.problems(), self.drift()), ([], []))
            self.assertEqual([(path[-3:], json.loads(body)["events"][0]["event"]) for _, path, _, body in receiver.received], [("web", "held"), ("web", "recovered")])
        self.assertEqual(self.audit().count("source.take"), 2)

    def test_taking_needs_the_right_to_delete(self):
        editor, gate = self.token("pen", "editor"), job("gate", approval={"role": "administrator"})
        self.node.create(**gate)
        self.deploy({**gate, "description": "x"}, token=editor, source="wiki")
        self.assertNotIn("managed_by", self.job("gate"))
        self.deploy(gate)
        self.deploy(gate, token=editor, source="wiki", status=422)
        self.assertIn("deployment_refuses", codes(self.review(gate, token=self.token("eye", "viewer"), source="wiki"), "gate"))
        self.apply(jobs=[gate], disown=True)
        self.assertEqual((self.audit().count("source.disown"), self.problems()), (1, []))

    def test_revisions(self):
        self.node.create(**job("by-hand"))
        self.deploy(job("a"), revision="one")
        self.deploy(job("a"), job("b"), revision="two")
        web = self.token("web", "editor", tags=WEB)
        self.deploy(token=web, revision="theirs")
        self.assertEqual(codes(self.review(job("a"), revision="one"), "b"), ["older_revision"])
        self.assertEqual([[one["revision"] for one in self.call("GET", "sources", token=token)["sources"]] for token in (ROOT_TOKEN, web)],
                         [["two", "theirs"], ["theirs"]])
        self.assertEqual({one["after"]["revision"] for one in self.call("GET", "audit?action=source.deploy")["entries"]}, {"one", "two"})
        self.assertEqual(self.out("job", "list", "--source", "git", "-o", "name").split(), ["a", "b"])

    def test_each_version_has_its_revision(self):
        self.deploy(job("a"), revision="one")
        self.call("POST", "jobs/a/disable")
        for revision in "two", "three":
            self.deploy(job("a", timeout="7m"), revision=revision)
        self.call("PATCH", "jobs/a", {"timeout": "8m"})
        self.assertEqual([one.get("revision") for one in self.call("GET", "jobs/a/versions")["versions"]], [None, "two", None, "one"])
        self.assertRegex(self.out("job", "versions", "a"), r"(?s)REVISION.* two +timeout.* one +created")


class FinalState(SourceCase):
    def test_a_job_moves_with_its_resources(self):
        def files(**tags):
            return {"jobs": [job("a", env={"V": "${var:V}"}, exclude=["off"], locks=["db"], notify=["chat"], **tags)],
                    "variables": [{"name": "V", "value": "1", **tags}], "calendars": [{"name": "off", "days": ["12-25"], **tags}],
                    "locks": [{"name": "db", "capacity": 1, **tags}], "notifiers": [{"name": "chat", "command": "true", **tags}]}
        for tags in {}, {"tags": WEB}, {"tags": DATA}, {}:
            self.deploy(**files(**tags))
            self.assertEqual((actions(self.review(**files(**tags))), self.call("GET", "variables/V").get("tags")), ({}, tags.get("tags")))
        self.node.create(**job("other", env={"V": "${var:V}"}))
        self.assertEqual(actions(self.deploy(**files(tags=WEB), status=422))["V"], "refuse")

    def test_a_large_apply_stores_the_same_as_a_small_one(self):
        kinds = [job("plain"), job("hashed", schedule="H H * * *"), job("off", enabled=False), job("placed", placement={"tags": {"disk": "ssd"}}),
                 job("rules", schedule=["@hourly", "5 4 * * *"], timezone="Asia/Tokyo", max_runs=3, tags=WEB, env={"PASSWORD": "correct-horse"})]
        applied = self.deploy(*kinds, *(job(f"a{i}") for i in range(100)))
        self.assertEqual(actions(self.review(*kinds, prune=False)), {})
        for stored in (self.job(one["name"]) for one in kinds):
            shown = entry(applied, stored["name"])
            self.assertEqual((shown["id"], shown.get("next_run"), stored["managed_by"]["source"]), (stored["id"], stored["next_run"], "git"))
        self.assertNotIn("correct-horse", json.dumps(self.call("GET", "audit?limit=1000")))
        runs = [self.node.trigger(name)["id"] for name in ("rules", "placed")]
        self.node.clock.step(5)
        self.assertEqual([self.node.execution(run)["status"] for run in runs], ["success", "pending"])

    def test_an_apply_of_several_batches(self):
        names = [f"a{i}" for i in range(1100)]
        applied = self.deploy(*map(job, names))
        self.assertEqual([(one["name"], one["result"]) for one in applied["changes"]], [(name, "done") for name in names])
        self.assertEqual(self.job(names[-1])["id"], entry(applied, names[-1])["id"])

    def test_a_secret_keeps_its_tags(self):
        self.deploy(variables=[{"name": "PW", "secret": True}])
        self.call("PUT", "variables/PW", {"value": "correct-horse", "tags": WEB})
        self.deploy(variables=[{"name": "PW", "secret": True}])
        self.assertEqual((self.call("GET", "variables/PW")["tags"], self.drift()), (WEB, [("variable", "PW", "root")]))

    def test_a_full_team_replaces_a_job(self):
        self.apply(teams=[{"name": "web", "max_jobs": 1}])
        for name in "ab":
            self.deploy(job(name, tags=WEB))
        self.deploy(job("c", tags=WEB), job("d", tags=WEB), status=422)
        self.assertEqual(self.names(), ["b"])

    def test_files_and_directories_without_jobs(self):
        directory = self.node.work / "jobs"
        (directory / "module").mkdir(parents=True)
        (directory / "a.yaml").write_text("jobs: []\n")
        (directory / "b.yaml").write_text("# name: b\n")
        self.deploy(job("a"))
        words = ("job", "apply", "-f", str(directory), "--source", "git", "--prune", "--yes")
        self.ctl(*words[:4], code=USAGE)
        self.assertIn("the directory is empty", self.err(*words, code=REFUSED))
        (directory / "module").rmdir()
        self.ctl(*words)
        self.assertEqual(self.names(), [])


class Review(SourceCase):
    def test_what_counts(self):
        self.apply(notifiers=[{"name": "chat", "command": "true", "tags": WEB}], variables=[{"name": "S", "value": "correct-horse", "secret": True}])
        for before, after, count in (({"schedule": "0 3 1 7 *"}, {"schedule": "* 3 1 7 *"}, 1), ({"schedule": "0 3 1 7 *"}, {"schedule": "0 3 1 1,7 *"}, 0),
                                     ({"enabled": False}, {"enabled": False, "schedule": "* 3 * * *"}, 1), ({}, {"schedule": "0 3 * 1 *"}, 1),
                                     ({"enabled": False}, {}, 0), ({}, {"placement": {"tags": {"disk": "sdd"}}}, 1), ({"tags": WEB}, {"tags": {"team": "wbe"}}, 1),
                                     ({"hook": {"secret": "${var:S}"}}, {"hook": True}, 1)):
            self.deploy(job("a", **before))
            self.assertEqual(self.counted(job("a", **after)), count, after)
        slip = job("new", schedule="* 3 * * *")
        self.assertEqual([self.counted({**slip, **more}, prune=False) for more in ({}, {"ignore_advice": ["every_minute"]})], [1, 0])
        self.call("POST", "jobs/a/calls", {"key": "k", "delay": "24h"}, status=[201, 202])
        self.assertEqual(codes(self.review(), "a"), ["deletes_calls", "deletes_hook_url"])

    def test_a_calendar(self):
        def files(days):
            return {"jobs": [job("a", exclude=["off"], tags=WEB)], "calendars": [{"name": "off", "days": [days]}]}
        self.deploy(**files("07-10/07-13"))
        self.assertEqual([self.counted(**files(days)) for days in ("07-01/08-31", "07-13/07-10")], [0, 1])
        self.assertEqual(actions(self.review(**files("07-10"), token=self.token("eye", "viewer", tags=WEB))), {"off": "refuse"})

    def test_drift_counts_only_for_a_touched_job(self):
        self.deploy(job("a"))
        self.call("PATCH", "jobs/a", {"schedule": "@hourly"})
        viewer = self.token("eye", "viewer")
        self.assertEqual([self.counted(one, job("b"), token=viewer) for one in (job("a"), job("a", description="x"))], [0, 2])

    def test_warnings_of_the_reader(self):
        text = "- name: a\n  schedule: '@daily'\n  timeout: 1m\n  command:\n    cd /srv\n    make clean\n- {name: b, schedule: '@daily', command: one}\n"
        self.ctl("job", "apply", "-f", self.file("a.yaml", text), "--fail-on", "warning", code=REFUSED)
        self.ctl("job", "apply", "-f", self.file("a.yaml", text))
        for old, new, code in ("one", "two", 0), ("1m", "2m", 0), ("clean", "all", REFUSED):
            self.ctl("job", "diff", "-f", self.file("a.yaml", text.replace(old, new)), "--fail-on", "warning", code=code)

    def test_pasted_json_gets_its_cause(self):
        for first, cause in ("```json", "Markdown"), ("// jobs", "comment"):
            self.assertIn(cause, self.err("job", "diff", "-f", self.file("a.json", f"{first}\n{json.dumps(job('a'))}\n"), code=USAGE))

    def test_an_export_has_no_warning_about_its_defaults(self):
        self.deploy(job("a", placement={"hosts": ["web-*"], "all": True}))
        self.assertNotIn("warning:", "".join(self.ctl("validate", self.file("a.yaml", self.out("job", "export")))))

    def test_a_diff_has_exactly_the_changed_lines(self):
        numbers = random.Random(1)
        for _ in range(5):
            old, new = ([f"echo {i}" for i in range(60) if numbers.random() < 0.9] for _ in range(2))
            self.apply(jobs=[job("a", command="\n".join(old))])
            text = self.ctl("job", "diff", "-f", self.file("a.json", json.dumps(job("a", command="\n".join(new)))), "-o", "markdown", code=DIFFERENT)[0]
            self.assertEqual([re.findall(rf"^\{sign} (echo \d+)$", text, re.M) for sign in "-+"],
                             [[line for line in old if line not in new], [line for line in new if line not in old]])


if __name__ == "__main__":
    unittest.main()
