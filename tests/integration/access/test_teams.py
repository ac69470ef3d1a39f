# ctest: tier=ci once
"""Teams: their documents, who is in which, and their limits on jobs and intervals."""
import hashlib
import json
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.ctl import NOT_FOUND, REFUSED, CtlCase
from support.harness import Node

ROOT_TOKEN = f"chr_{1:064x}"
TEAMS, JOBS = "/api/v1/teams", "/api/v1/jobs"
TEAMS_MAX, TEAM_DUE_TIMES_CHECKED = 256, 200


def job(name, schedule="@manually", **more):
    return {"name": name, "schedule": schedule, "command": "true", "tags": {"team": "web"}, **more}


class Teams(CtlCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node()
        tokens = cls.node.work / "tokens"
        tokens.write_text(f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        cls.node.config = f"auth: {{tokens_file: {tokens}}}\ncluster: {{tags: {{zone: a}}}}\nexecutors: {{shell: {{allowed_users: [web-jobs]}}}}\n"
        cls.node.headers = {"Authorization": f"Bearer {ROOT_TOKEN}"}
        cls.node.start()

    def tearDown(self):
        super().tearDown()
        for team in self.node.get(f"{TEAMS}?limit=1000").json["teams"]:
            self.node.delete(f"{TEAMS}/{team['name']}")

    def admin(self, *words, **more):
        return self.ctl(*words, server=f"127.0.0.1:{self.node.port}", environment={"CHRONOS_TOKEN": ROOT_TOKEN}, **more)

    def team(self, name, **document):
        answer = self.node.put(f"{TEAMS}/{name}", document)
        self.assertIn(answer.status, (200, 201), answer)

    def editor(self, name, **scope):
        return {"Authorization": "Bearer " + self.node.post("/api/v1/tokens", {"name": name, "role": "editor", **scope}).json["token"]}

    def test_chronosctl_keeps_what_it_is_not_given(self):
        self.admin("team", "set", "web", "--max-jobs", "5", "--min-interval", "60s", "--node-tag", "zone=a", "--user", "web-jobs")
        self.admin("team", "set", "web", "--max-running", "2", "--max-jobs", "none")
        self.assertRegex(self.admin("team", "list")[0], r"web +team=web +- +2 +- +1m +web-jobs +zone=a\n")
        self.admin("team", "set", "web", "--node-tag", "none", "--user", "none")
        team = json.loads(self.admin("team", "get", "web", "-o", "json")[0])
        self.assertEqual((team["node_tags"], team["user"], team["min_interval"], team["version"]), ({}, None, "1m", 3))
        self.assertIn("leave it out for no limit", self.admin("team", "set", "web", "--max-jobs", "0", code=REFUSED)[1])
        self.admin("team", "delete", "web")
        self.admin("team", "get", "web", code=NOT_FOUND)

    def test_chronosctl_sets_single_shares(self):
        self.admin("team", "set", "web", "--share", "backfills=300", "--share", "locks=5")
        self.admin("team", "set", "web", "--share", "call_bytes=2GiB", "--share", "locks=none")
        self.admin("team", "set", "web", "--max-jobs", "5")
        self.assertEqual(self.node.get(f"{TEAMS}/web").json["shares"], {"backfills": 300, "call_bytes": 2 << 30})

    def test_wrong_documents(self):
        self.team("web")
        for document, field, text in (({"max_job": 1}, "/max_job", "max_jobs"), ({"min_interval": "5"}, "/min_interval", "5m"),
                                      ({"user": "a b"}, "/user", "system user"), ({"node_tags": ["a"]}, "/node_tags", "object"),
                                      ({"tags": {"team": "web"}}, "/tags", "same jobs"), ({"name_prefix": "a*"}, "/name_prefix", "letters")):
            self.problem(self.node.put(f"{TEAMS}/other", document), 422, "INVALID", text, field)

    def test_the_number_of_teams(self):
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(self.team, [f"t{i}" for i in range(TEAMS_MAX)]))
        self.problem(self.node.put(f"{TEAMS}/more", {}), 429, "TOO_MANY")

    def test_only_administrators_write_and_a_scope_sees_its_own(self):
        self.team("web")
        self.team("data")
        mine = self.editor("reader", tags={"team": "web"})
        self.assertEqual([t["name"] for t in self.node.get(TEAMS, headers=mine).json["teams"]], ["web"])
        self.problem(self.node.get(f"{TEAMS}/data", headers=mine), 404, "NOT_FOUND")
        for headers in (mine, self.editor("of-all")):
            self.problem(self.node.put(f"{TEAMS}/web", {}, headers=headers), 403, "FORBIDDEN")
            self.problem(self.node.delete(f"{TEAMS}/web", headers=headers), 403, "FORBIDDEN")

    def test_a_further_tag_or_name_opens_no_other_team(self):
        self.team("web")
        self.team("etl", name_prefix="etl-")
        self.team("payments", tags={"dept": "money", "env": "prod"})
        by_tag, by_name = self.editor("by-tag", tags={"team": "web"}), self.editor("by-name", name_prefix="etl-")
        self.problem(self.node.post(JOBS, job("etl-a"), headers=by_name), 403, "FORBIDDEN", "another team")
        self.assertEqual(self.node.post(JOBS, job("mine"), headers=by_tag).status, 201)
        self.problem(self.node.patch(f"{JOBS}/mine", {"tags": {"dept": "money", "env": "prod"}}, headers=by_tag), 403, "FORBIDDEN", "another team")
        self.problem(self.node.post(JOBS, job("etl-b"), headers=by_tag), 403, "FORBIDDEN", "another team")
        self.node.create(**job("etl-c"))
        self.problem(self.node.patch(f"{JOBS}/etl-c", {"command": "id"}, headers=by_name), 403, "FORBIDDEN", "another team")
        self.problem(self.node.post(f"{JOBS}/etl-c/trigger", {"config": {"command": "id"}}, headers=by_name), 403, "FORBIDDEN", "another team")
        run = self.node.ended(self.node.trigger("etl-c", config={"command": "id"})["id"])
        self.problem(self.node.post(f"/api/v1/executions/{run['id']}/replay", headers=by_name), 403, "FORBIDDEN", "another team")

    def test_many_unconditional_changes_of_one_variable_succeed(self):
        with ThreadPoolExecutor(40) as pool:
            answers = list(pool.map(lambda i: self.node.put("/api/v1/variables/BUSY", {"value": str(i)}), range(40)))
        self.assertEqual({answer.status for answer in answers}, {200, 201})

    def test_a_narrower_team_is_no_way_out_of_the_limits(self):
        self.team("web", max_jobs=1)
        self.team("web-prod", tags={"team": "web", "env": "prod"})
        mine, prod = self.editor("wide", tags={"team": "web"}), job("prod", tags={"team": "web", "env": "prod"})
        self.problem(self.node.post(JOBS, prod, headers=mine), 403, "FORBIDDEN", "your token is for the team")
        self.node.create(**prod)
        self.assertEqual(self.node.patch(f"{JOBS}/prod", {"command": "false"}, headers=mine).status, 200)

    def test_max_jobs(self):
        self.node.create(**job("before"))
        self.team("web", max_jobs=5)
        with ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(lambda i: self.node.post(JOBS, job(f"j{i}")), range(8)))
        self.assertEqual(sorted(a.status for a in answers), [201] * 4 + [403] * 4)
        self.problem(self.node.post(JOBS + "?dry_run=true", job("more")), 403, "FORBIDDEN", "has 5 jobs and max_jobs is 5")
        self.node.create(**job("outside", tags={}))
        self.problem(self.node.patch(f"{JOBS}/outside", {"tags": {"team": "web"}}), 403, "FORBIDDEN", "max_jobs")
        self.team("web", max_jobs=4)
        self.assertEqual(self.node.patch(f"{JOBS}/before", {"name": "renamed", "command": "false"}).status, 200)
        self.team("web", max_jobs=5)
        self.node.stop()
        self.node.start()
        self.problem(self.node.post(JOBS, job("more")), 403, "FORBIDDEN", "has 5 jobs")
        self.assertEqual(self.node.patch(f"{JOBS}/renamed", {"tags": {"team": None}}).status, 200)
        self.problem(self.node.post(JOBS, job("outside")), 409, "NAME_TAKEN")  # a refused job keeps no place
        self.node.create(**job("more"))
        self.node.delete(f"{JOBS}/more")
        self.team("web", max_jobs=24)
        lines = "".join(json.dumps(job(f"line-{i}")) + "\n" for i in range(30))
        self.node.post(JOBS + ":import", lines, headers={"Content-Type": "application/x-ndjson"})
        self.assertEqual(len(self.node.get(JOBS + "?tag.team=web").json["jobs"]), 24)

    def test_warnings_for_administrators(self):
        self.assertEqual(self.admin("team", "set", "web", "--user", "web-jobs", "--node-tag", "zone=a")[1], "")
        self.assertIn('"wbe-jobs" is not in executors.shell.allowed_users', self.admin("team", "set", "data", "--user", "wbe-jobs")[1])
        self.assertIn("no node has all of these tags", self.admin("team", "set", "web", "--node-tag", "disk=ssd")[1])
        self.assertIn("no team has the tag team=wbe", self.admin("token", "create", "typo", "--role", "editor", "--tag", "team=wbe")[1])
        self.assertNotIn("warning", self.admin("token", "create", "right", "--role", "editor", "--tag", "team=web", "--tag", "te=x")[1])
        self.assertIn("its jobs stay", self.admin("team", "delete", "web")[0])

    def test_prune_names_the_way_out_of_max_jobs(self):
        self.node.create(**job("old"))
        self.team("web", max_jobs=2)
        apply = ("job", "apply", "-f", self.file("new.json", json.dumps([job("a"), job("b")])), "--prune", "--tag", "team=web", "--yes")
        self.assertRegex(self.admin(*apply, code=REFUSED)[1], "new jobs come before old ones are pruned.*delete one")
        self.admin("job", "delete", "old")
        self.admin(*apply)

    def test_a_job_that_leaves_its_team_gets_a_warning(self):
        self.team("web")
        self.team("data")
        self.node.create(**job("moves", tags={}))
        for team, left in (("web", None), ("data", "web"), (None, "data")):
            warnings = self.node.patch(f"{JOBS}/moves", {"tags": {"team": team}}).json.get("warnings")
            self.assertEqual(warnings, left and [f'the job leaves the team "{left}"; its dependencies, history and versions move with it'])

    def test_min_interval(self):
        self.node.create(**job("before", "@every 1h", enabled=False))
        self.team("web", min_interval="24h")
        dense_later = ["0 3 * * *", "* * 29 2 *"]  # begins after TEAM_DUE_TIMES_CHECKED due times of the first
        for schedule in ("@every 23h", "0 1,2 1 1 *", ["0 3 * * *", "0 4 * * 1"], dense_later):
            self.problem(self.node.post(JOBS, job("often", schedule)), 403, "FORBIDDEN", "min_interval of the team")
        self.node.create(**job("daily", "30 2 * * *", timezone="Europe/Berlin", enabled=False))
        self.assertEqual(self.node.patch(f"{JOBS}/before", {"command": "false"}).status, 200)
        self.problem(self.node.patch(f"{JOBS}/before", {"schedule": "@every 2h"}), 403, "FORBIDDEN", "2h apart")

    def test_a_test_runs_only_on_the_teams_nodes(self):
        mine, config = self.editor("tester", tags={"team": "web"}), {"config": {"command": "true"}}
        self.team("web", node_tags={"zone": "b"})
        self.problem(self.node.post("/api/v1/executors/shell/test", config, headers=mine), 403, "FORBIDDEN", "zone=b")
        self.team("web", node_tags={"zone": "a"})
        self.assertEqual(self.node.post("/api/v1/executors/shell/test", config, headers=mine).json["status"], "success")


if __name__ == "__main__":
    unittest.main()
