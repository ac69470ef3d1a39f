"""The cases of integration/access/test_rights.py, which also run for the grants of a person."""
import json
import os
import pwd

from support.harness import wait_for
from support.cases.pauses_of_teams import JOBS, Case

RUNS = "/api/v1/executions"
USER = pwd.getpwuid(os.geteuid()).pw_name  # every node allows its own


def job(name, team="a", **more):
    return {"name": name, "schedule": "@manually", "command": "true", "retry_policy": {"max_attempts": 1}, "tags": {"team": team}, **more}


class Rights(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.operator, cls.editor = cls.token("operator", role="operator"), cls.token("editor")

    def refused(self, who, method, path, body=None, words="only an administrator"):
        self.problem(self.node.request(method, path, body, headers=who), 403, "FORBIDDEN", words)

    def run_of(self, name, **body):
        run = self.node.trigger(name, force=True, **body)["id"]
        self.node.ended(run)
        return f"{RUNS}/{run}"

    def test_an_editor_keeps_config_and_placement_of_a_job_with_a_user(self):
        self.node.create(**job("as-user"))
        path = f"{JOBS}/as-user"
        self.must(self.root, "PATCH", path, {"user": USER})
        for change in ({"config": {"user": None, "command": "env"}}, {"config": {"user": None}}, {"webhook": "http://127.0.0.1:1/"},
                       {"failover_after": "0s"}, {"placement": "all"}, {"placement": {"tags": {"zone": "b"}}}):
            self.refused(self.a, "PATCH", path, change)
        self.refused(self.a, "PUT", path, job("as-user"))
        self.refused(self.a, "PUT", path, {"name": "as-user", "schedule": "@daily", "ping": {}, "tags": {"team": "a"}})
        self.refused(self.a, "POST", f"{path}/rollback/1")
        self.must(self.a, "PATCH", path, {"schedule": "@yearly", "timeout": "1m"})
        self.must(self.a, "PUT", path, self.must(self.a, "GET", path))
        self.must(self.root, "PATCH", path, {"config": {"user": None}})
        self.refused(self.a, "POST", f"{path}/rollback/2")

    def test_calls_go_with_their_job(self):
        self.node.create(**job("called"))
        self.must(self.a, "POST", f"{JOBS}/called/calls", {"key": "k", "delay": "1h"})
        self.must(self.root, "PATCH", f"{JOBS}/called", {"name": "moved", "tags": {"team": "b"}})
        for method, path in ("GET", ""), ("POST", ""), ("GET", "/k"), ("DELETE", "/k"), ("POST", "/repeat"), ("POST", "/drop"):
            self.problem(self.node.request(method, f"{JOBS}/moved/calls{path}", headers=self.a), 404, "NOT_FOUND", "there is no job")
        self.assertEqual(self.must(self.operator, "GET", f"{JOBS}/moved/calls/k")["status"], "waiting")

    def test_an_editor_keeps_the_user_of_a_notifier(self):
        self.must(self.root, "PUT", "/api/v1/notifiers/ops", {"tags": {"team": "none"}, "command": {"command": "true", "user": USER}})
        self.refused(self.editor, "PUT", "/api/v1/notifiers/ops", {"tags": {"team": "none"}, "command": "env"})

    def test_only_administrators_raise_the_priority(self):
        self.must(self.a, "POST", JOBS, job("nice", nice=0))
        for nice in (-1, -20):
            self.refused(self.a, "POST", JOBS, job("first", nice=nice))
            self.refused(self.a, "PATCH", f"{JOBS}/nice", {"nice": nice})
            self.refused(self.a, "POST", f"{JOBS}/nice/trigger", {"config": {"nice": nice}})
            self.refused(self.a, "POST", "/api/v1/executors/shell/test", {"config": {"command": "true", "nice": nice}})
        self.refused(self.a, "POST", f"{JOBS}/nice/trigger", {"config": {"nice": "-5"}})
        self.must(self.a, "PATCH", f"{JOBS}/nice", {"nice": 19})
        self.assertIn(self.node.patch(f"{JOBS}/nice", {"nice": -1}).status, (200, 422))  # 422: the node itself may not

    def test_replay_of_a_run_with_a_config(self):
        self.node.create(**job("once"))
        plain, with_user = self.run_of("once", config={"command": "false"}), self.run_of("once", config={"user": USER})
        for query in ("", "?dry_run=true"):
            self.refused(self.operator, "POST", f"{plain}/replay{query}", words="needs the role editor")
            self.refused(self.a, "POST", f"{with_user}/replay{query}")
        self.must(self.a, "POST", f"{plain}/replay")
        self.must(self.root, "POST", f"{with_user}/replay")

    def test_replay_of_an_old_version(self):
        self.node.create(**job("old", team="b"))
        of_b = self.run_of("old")
        self.must(self.root, "PATCH", f"{JOBS}/old", {"tags": {"team": "a"}, "user": USER})
        with_user = self.run_of("old")
        self.must(self.root, "PATCH", f"{JOBS}/old", {"description": "the same config"})
        self.must(self.operator, "POST", f"{with_user}/replay")
        self.refused(self.a, "POST", f"{of_b}/replay", words="outside of the scope")
        self.must(self.operator, "POST", f"{of_b}/replay")
        for change in ({"command": "false"}, {"config": {"command": "true", "user": None}}):
            self.must(self.root, "PATCH", f"{JOBS}/old", change)
            self.refused(self.operator, "POST", f"{with_user}/replay")
        self.must(self.root, "POST", f"{with_user}/replay")

    def test_runs_of_a_deleted_job_stay_in_its_scope(self):
        self.node.create(**job("gone"))
        ended = self.run_of("gone")
        going = self.node.trigger("gone", config={"command": "sleep 600"})["id"]
        wait_for(lambda: self.node.execution(going)["status"] == "running", "the start")
        self.must(self.a, "DELETE", f"{JOBS}/gone")
        self.must(self.b, "POST", JOBS, job("gone", team="b"))
        self.problem(self.node.post(f"{RUNS}/{going}/cancel", headers=self.b), 404, "NOT_FOUND")
        self.must(self.a, "POST", f"{RUNS}/{going}/cancel")
        self.assertEqual(self.node.ended(going)["status"], "cancelled")
        for path in (ended, f"{ended}/output", f"{RUNS}/{going}"):
            self.assertEqual([self.node.get(path, headers=who).status for who in (self.a, self.b)], [200, 404])
        self.assertEqual([going in json.dumps(self.must(who, "GET", RUNS)) for who in (self.a, self.b)], [True, False])

    def test_a_blocked_delete_says_whom_to_ask(self):
        self.node.create(**job("parent"))
        self.node.create(**job("mine", depends_on=["parent"]))
        self.problem(self.node.delete(f"{JOBS}/parent", headers=self.a), 409, "CONFLICT", "this one: mine; take it out")
        self.node.create(**job("theirs", team="b", depends_on=["parent"]))
        self.problem(self.node.delete(f"{JOBS}/parent", headers=self.a), 409, "CONFLICT",
                     "this one, and some are outside of your scope; ask an administrator")

    def test_a_move_keeps_the_ping_url_and_warns(self):
        self.must(self.root, "PUT", "/api/v1/teams/first", {})
        before = self.node.create(name="remote", schedule="@daily", ping={}, tags={"team": "first"})
        self.assertFalse(self.must(self.root, "PATCH", f"{JOBS}/remote", {"tags": {"env": "prod"}}).get("warnings"))
        moved = self.must(self.root, "PATCH", f"{JOBS}/remote", {"tags": {"team": "b"}})
        self.assertEqual(moved["ping_url"], before["ping_url"])
        self.assertIn("renew-ping-url", json.dumps(moved["warnings"]))
