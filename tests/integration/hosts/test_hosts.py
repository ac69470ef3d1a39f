# ctest: tier=ci once
"""Hosts and their tokens in the API, the fields of jobs on hosts, and who may use or see a host."""
import http.client
import json
import shutil
import unittest

from support.agents import LISTENS, USER, Agent
from support.findings import of_kind
from support.fleet import Fleet
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.members import free_port

WEB = {"team": "web"}
HOST_PATTERNS_MAX, HOST_TAGS_MAX = 100, 32


def job(name, **fields):
    return {"name": name, "schedule": "@manually", "command": "echo $CHRONOS_NODE_ID", "placement": {"hosts": ["*"], "all": True}, **fields}


class HostsTest(TestCase):
    """web-1 is for the team web, db-1 for the team db, and vault for administrators only."""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(config=LISTENS))
        cls.fleet = cls.enterClassContext(Fleet(cls.node))
        cls.fleet.add("web-1", name="web", tags={"role": "web"}, **{"for": WEB})
        cls.fleet.add("db-1", **{"for": {"team": "db"}})
        cls.fleet.add("vault")
        callers = {"web": {"role": "editor", "tags": WEB}, "editor": {"role": "editor"}, "operator": {"role": "operator"},
                   "prefix": {"role": "editor", "name_prefix": "x-"}}
        cls.tokens = {name: cls.node.post("/api/v1/tokens", {"name": name, **fields}).json["token"] for name, fields in callers.items()}

    def ask(self, method, path, body=None, status=200, caller=None):
        answer = self.node.request(method, "/api/v1/" + path, body, {"Authorization": f"Bearer {self.tokens[caller]}"} if caller else {})
        self.assertEqual(answer.status, status, (caller, method, path, answer))
        return answer.json if answer.body else None

    def names(self, query="", caller=None):
        return [host["name"] for host in self.ask("GET", f"hosts?{query}", caller=caller)["hosts"]]

    def reached(self, name, caller=None):
        run = self.ask("POST", f"jobs/{name}/trigger", status=202, caller=caller)["id"]
        self.node.ended(run)
        return sorted(group["output"].strip() for group in self.ask("GET", f"runs/{run}/outputs", caller=caller)["outputs"])

    def test_lists(self):
        self.assertEqual(self.names(), ["db-1", "vault", "web-1"])
        for query, names in (("name=*-1", ["db-1", "web-1"]), ("name=v*,db-1", ["db-1", "vault"]), ("tag.role=web", ["web-1"]),
                             ("token=web", ["web-1"]), ("status=lost,paused", [])):
            self.assertEqual(self.names(query), names)
        page = self.ask("GET", "hosts?limit=2")
        self.assertEqual(self.names(f"cursor={page['next_cursor']}"), ["web-1"])
        self.assertEqual(page["counts"], {"all": 3, "up": 3, "lost": 0, "draining": 0, "paused": 0, "away": 0})
        self.assertEqual([self.ask("GET", "cluster/status")["hosts"], self.ask("GET", "attention")["counts"]["hosts"]], 2 * [page["counts"]])
        host = self.ask("GET", "hosts/web-1")
        self.assertEqual((host["tags"], host["for"], host["users"], host["node_id"]), ({"role": "web"}, WEB, [USER], "node-1"))
        for query in ("status=gone", "name=a/b", "nmae=a"):
            self.ask("GET", f"hosts?{query}", status=400)

    def test_tokens_edits_and_their_audit(self):
        for field, value in (("name", "a b"), ("names", "a/b"), ("names", 300 * "a"), ("names", ""), ("uses", 0), ("expires_in", "soon"), ("for", ["web"]), ("tag", {})):
            self.problem(self.node.post("/api/v1/host-tokens", {"name": "bad", field: value}), 422, "INVALID", field=f"/{field}")
        self.ask("POST", "host-tokens", {"name": "web"}, 409)
        answer = self.node.post("/api/v1/host-tokens", {"name": "new", "uses": 2, "tags": {"a": "1", "b": "2"}})
        self.assertEqual((answer.status, answer.headers.get("cache-control")), (201, "no-store"))
        made = answer.json
        for name in ("new-1", "new-2"):
            self.addCleanup(Agent(name).join(made["token"]).close)
        listed = {one["name"]: one for one in self.ask("GET", "host-tokens")["host_tokens"]}["new"]
        self.assertEqual((listed["state"], listed["uses_left"], listed["hosts"], listed), ("used", 0, 2, self.ask("GET", "host-tokens/new")))
        self.assertEqual([one["text"] for one in of_kind(self.ask("GET", "attention"), "lost_hosts")], ["2 hosts are lost: new-1, new-2"])
        self.ask("PATCH", "hosts/new-2", {"draining": True})
        self.assertEqual([self.node.metric(f'chronos_hosts{{status="{status}"}}') for status in ("up", "lost", "draining")], [3, 2, 0])

        self.ask("POST", "jobs", job("lost", placement={"hosts": "new-1", "all": True}), 201)
        run = self.node.trigger("lost")["id"]
        wait_for(lambda: self.fleet.results(run) == {"new-1": ("pending", "host_absent")}, "the run to wait for its host")
        self.ask("POST", f"runs/{run}/pause")
        self.assertEqual([[(one["execution_id"], one["text"]) for one in of_kind(self.ask("GET", "attention", caller=caller), "paused_rollout")]
                          for caller in ("operator", "web")], [[(run, "lost has a paused rollout, and 1 host waits")], []])
        self.ask("POST", f"runs/{run}/resume")
        self.assertEqual(of_kind(self.ask("GET", "attention"), "paused_rollout"), [])
        self.ask("POST", f"runs/{run}/hosts/new-1/give-up")
        self.assertNotEqual(self.node.ended(run)["status"], "success")

        self.ask("PATCH", "hosts/new-2", {"tags": {str(i): "" for i in range(HOST_TAGS_MAX - 2)}})
        self.ask("PATCH", "hosts/new-2", {"tags": {"more": ""}}, 422)
        host = self.ask("PATCH", "hosts/new-1", {"tags": {"a": None, "c": "3"}, "for": {"team": "x"}})
        self.assertEqual((host["tags"], host["for"]), ({"b": "2", "c": "3"}, {"team": "x"}))
        self.addCleanup(Agent("new-1").join(self.ask("POST", "hosts/new-1/replace", status=201)["token"]).close)
        replaced = self.ask("GET", "hosts/new-1")
        self.assertEqual((replaced["tags"], replaced["key"] == host["key"]), (host["tags"], False))
        self.ask("DELETE", "hosts/new-1", status=204)
        self.assertEqual(self.ask("DELETE", "host-tokens/new?remove_hosts=true"), {"removed_hosts": 1, "hosts": 0})
        wait_for(lambda: not self.names("name=new-*"), "the hosts to be removed")
        entries = self.ask("GET", "audit?limit=1000")["entries"]
        self.assertLessEqual({"host.update", "host.replace", "host.delete", "host_token.create", "host_token.delete", "execution.give_up"},
                             {entry["action"] for entry in entries})
        self.assertNotIn(made["token"], json.dumps(entries) + self.node.log())

    def test_dry_runs_and_versions(self):
        path = "/api/v1/hosts/vault"
        etag = self.node.get(path).headers["etag"]
        host = self.ask("PATCH", "hosts/vault?dry_run=true", {"tags": {"a": "1"}, "draining": True})
        self.assertEqual((host["tags"], host["status"], self.node.get(path).headers["etag"]), ({"a": "1"}, "draining", etag))
        self.assertEqual(self.node.request("PATCH", path, {"draining": False}, {"If-Match": etag}).headers["etag"], etag)  # it changes nothing
        self.addCleanup(self.ask, "PATCH", "hosts/vault", {"tags": {"a": None}})
        answer = self.node.request("PATCH", path, {"tags": {"a": "1"}}, {"If-Match": etag})
        self.assertEqual((answer.status, answer.headers["etag"]), (200, self.node.get(path).headers["etag"]))
        for method, body in (("PATCH", {"draining": True}), ("DELETE", None)):
            self.problem(self.node.request(method, path, body, {"If-Match": etag}), 412, "VERSION_MISMATCH")
        self.ask("POST", "host-key/rotate?dry_run=true", status=400)
        self.assertNotIn("token", self.ask("POST", "host-tokens?dry_run=true", {"name": "dry"}))
        self.ask("GET", "host-tokens/dry", status=404)
        removal = self.ask("DELETE", "host-tokens/web?dry_run=true&remove_hosts=true")
        self.assertEqual((removal["removed_hosts"], removal["hosts"]), (1, 0))
        self.assertEqual(self.ask("GET", "host-tokens/web")["hosts"], 1)

    def test_fields(self):
        for field, fields in (("/placement/hosts", {"placement": {"hosts": []}}), ("/placement/hosts", {"placement": {"hosts": ["a b"]}}),
                              ("/placement/for", {"placement": {"for": WEB}}), ("/rollout", {"placement": "all", "rollout": {"first": 1}}),
                              ("/rollout/first", {"placement": {"hosts": "*"}, "rollout": {"first": 1}}),
                              ("/rollout/at_once", {"rollout": {"at_once": "101%"}}), ("/rollout/stop_after", {"rollout": {"stop_after": 0}}),
                              ("/tags/chronosctl", {"tags": {"chronosctl": "host-run"}}),
                              ("/tags/chronosctl", {"tags": {"chronosctl": "host-run"}, "name": "host-run-1", "schedule": "@daily"}),
                              ("/rollout/atonce", {"rollout": {"atonce": 1}}), ("/placement", {"command": None, "ping": {"grace": "1m"}})):
            self.problem(self.node.post("/api/v1/jobs", {**job("bad"), **fields}), 422, "INVALID", field=field)
        for count, status in ((HOST_PATTERNS_MAX, 200), (HOST_PATTERNS_MAX + 1, 422)):
            self.ask("POST", "jobs?dry_run=true", job("wide", placement={"hosts": [f"web-{i}" for i in range(count)]}), status)
        for words, fields in (("no host matches", {"placement": {"hosts": ["*"], "tags": {"role": "mail"}}}), ("allows", {"user": "postgres"}),
                              ('matches "wbe-2" and 1 more', {"placement": {"hosts": ["web-1", "wbe-2", "db-*", "bd-*"], "all": True}}),
                              ("between two due times", {"schedule": "@every 20s", "rollout": {"spread": "10m"}}),
                              ("within the scope", {"placement": {"hosts": "db-1", "for": WEB}}),
                              ("but hosts do", {"placement": {"tags": {"role": "web"}}}), ("start together", {"rollout": {"stop_after": 1}})):
            self.assertIn(words, str(self.ask("POST", "jobs?dry_run=true", job("odd", **fields))["warnings"]))

        rollout = {"at_once": "10%", "first": 1, "stop_after": 2, "spread": "5m", "wait_for_absent": "0"}
        self.assertNotIn("warnings", self.ask("POST", "jobs", job("fields", rollout={**rollout, "stop_after": "2"}), 201))
        line = self.node.get("/api/v1/jobs:export?name=fields").body
        self.assertEqual(self.ask("PATCH", "jobs/fields", {"rollout": {"first": 2}})["rollout"], {**rollout, "first": 2})
        self.assertNotIn("rollout", self.ask("PATCH", "jobs/fields", {"placement": "any"}))
        self.assertEqual(self.ask("POST", "jobs/fields/rollback/1")["rollout"], rollout)
        self.ask("DELETE", "jobs/fields", status=204)
        self.node.post("/api/v1/jobs:import", line, headers={"Content-Type": "application/x-ndjson"})
        imported = self.ask("GET", "jobs/fields")
        self.assertEqual((imported["placement"], imported["rollout"]), (job("")["placement"], rollout))

    def test_a_scope_sees_only_its_hosts(self):
        self.assertEqual((self.names(caller="web"), self.names(caller="prefix")), (["web-1"], []))
        self.assertEqual(self.ask("GET", "cluster/status", caller="web")["hosts"]["all"], 1)
        self.assertNotIn("hosts", self.ask("GET", "attention", caller="prefix")["counts"])
        self.ask("POST", "jobs", job("hidden"), 201)
        run = self.node.ended(self.node.trigger("hidden")["id"])["id"]
        for path in ("hosts/db-1", "hosts/vault/runs", "hosts/web-1/runs?job=hidden", *(f"runs/{run}/{rest}" for rest in ("hosts", "grid", "outputs", "output?host=web-1"))):
            self.ask("GET", path, status=404, caller="web")
        for rest in ("pause", "resume", "hosts/web-1/give-up"):
            self.ask("POST", f"runs/{run}/{rest}", status=404, caller="web")
        self.assertNotIn("hidden", str(self.ask("GET", "hosts/web-1/runs", caller="web")))
        for caller, method, path, body in (("web", "PATCH", "hosts/web-1", {"draining": True}), ("editor", "PATCH", "hosts/vault", {"for": WEB}),
                                           ("editor", "DELETE", "hosts/vault", None), ("editor", "POST", "hosts/vault/replace", None),
                                           ("editor", "POST", "host-tokens", {"name": "t"}), ("editor", "GET", "host-tokens", None)):
            self.ask(method, path, body, 403, caller)
        self.assertIn("a host can serve other scopes", self.ask("PATCH", "hosts/web-1", {"draining": True}, 403, "web")["detail"])

        connection = http.client.HTTPConnection("127.0.0.1", self.node.port, timeout=DEADLINE_S)
        self.addCleanup(connection.close)
        connection.request("GET", "/api/v1/events?topic=host", headers={"Authorization": f"Bearer {self.tokens['web']}"})
        events = (json.loads(line[6:]) for line in connection.getresponse() if line.startswith(b"data: "))
        self.assertEqual(next(events), {"topic": "host", "all": 1, "up": 1, "lost": 0, "draining": 0, "paused": 0, "away": 0})
        self.ask("PATCH", "hosts/web-1", {"draining": True}, caller="operator")
        self.addCleanup(self.ask, "PATCH", "hosts/web-1", {"draining": False})
        self.assertEqual(next(events)["draining"], 1)

    def test_a_scope_reaches_only_its_hosts(self):
        self.assertEqual(self.ask("POST", "jobs", job("own", tags=WEB), 201, "web")["placement"]["for"], WEB)
        self.assertEqual(self.ask("PATCH", "jobs/own", {"placement": {"for": None}}, caller="web")["placement"]["for"], WEB)
        self.assertEqual(self.reached("own", "web"), ["web-1"])
        at = self.ask("GET", "jobs/own/executions")["executions"][0]["scheduled_time"]
        self.assertIn("placement.for", self.ask("GET", f"jobs/own/explain?host=db-1&at={at}")["answers"][0]["detail"])
        self.ask("PATCH", "jobs/own", {"placement": {"for": {"team": "db"}}}, 403, "web")
        self.ask("PATCH", "jobs/own", {"placement": {"for": None}}, 403, "editor")
        self.ask("POST", "jobs", job("x-any"), 403, "prefix")
        self.ask("POST", "jobs", job("x-any", placement={"hosts": "*", "for": WEB}), 403, "prefix")
        warnings = [self.ask("POST", "jobs?dry_run=true", job("probe", tags=WEB, placement={"hosts": ["web-1", name]}), caller="web")["warnings"][0].replace(name, "")
                    for name in ("vault", "vau*", "absent")]
        self.assertEqual(warnings, 3 * warnings[:1])
        self.assertNotIn("warnings", self.ask("POST", "jobs?dry_run=true", job("x-probe", placement={"tags": {"role": "web"}}), caller="prefix"))

    def test_the_job_of_an_administrator_runs_only_its_own_config(self):
        """The team wrote the first version, and the job stays in its scope."""
        self.ask("PUT", "variables/word", {"value": "a"}, 201, "web")
        self.ask("POST", "jobs", job("taken", tags=WEB, command="echo old"), 201, "web")
        old = self.node.ended(self.node.trigger("taken")["id"])["id"]
        self.ask("PUT", "jobs/taken", job("taken", tags=WEB, env={"WORD": "${var:word}"}))
        self.assertEqual(self.reached("taken", "web"), ["db-1", "vault", "web-1"])
        same = self.node.executions("taken")[0]["id"]
        own = self.node.ended(self.node.trigger("taken", config={"command": "true"})["id"])["id"]
        for caller in ("web", "editor"):
            for request in (("PATCH", "jobs/taken", {"command": "id"}), ("PUT", "jobs/taken", job("taken", tags=WEB)), ("POST", "jobs/taken/rollback/1", None),
                            ("POST", "jobs/taken/trigger", {"config": {"command": "id"}}), ("POST", f"runs/{old}/replay", None),
                            ("POST", f"runs/{own}/replay", None), ("PUT", "variables/word", {"value": "b"})):
                self.ask(*request, 403, caller)
            self.node.post("/api/v1/jobs:import?on_conflict=replace", json.dumps(job("taken", tags=WEB, command="id")),
                           headers={"Authorization": f"Bearer {self.tokens[caller]}", "Content-Type": "application/x-ndjson"})
        self.assertEqual(self.ask("GET", "jobs/taken")["version"], 2)
        self.node.ended(self.ask("POST", f"runs/{same}/replay", status=202, caller="operator")["id"])
        self.ask("PATCH", "jobs/taken", {"placement": "any"})
        self.ask("POST", f"runs/{same}/replay", status=409)


class LifeTest(TestCase):
    def test_hosts_outlive_a_rotation_and_a_restore(self):
        config = f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n'
        with Node(config=config) as node, Fleet(node) as fleet:
            fleet.add("web-1")
            fleet.job("after")
            before, after = node.get("/api/v1/host-key").json, node.post("/api/v1/host-key/rotate").json
            self.assertEqual((after["previous"], after["digest"] == before["digest"]), (before["digest"], False))
            self.assertEqual(node.get("/api/v1/audit?limit=1").json["entries"][0]["action"], "host_key.rotate")
            fleet.add("web-2")
            fleet.job("asks", approval=True)
            asked = node.trigger("asks")["id"]
            snapshot = shutil.copy(node.post("/api/v1/cluster/snapshots").json["file"], fleet.folder)
            node.kill9()
            fleet.node = Node(config=config)
            fleet.node.arguments = ["--restore-snapshot", snapshot]
            with fleet.node:
                self.assertEqual(fleet.run("after")["status"], "success")
                lost = fleet.node.ended(asked)
                self.assertEqual((lost["status"], lost["reason"], lost["approval"]["state"]), ("lost", "restored", "withdrawn"))
                self.assertEqual(fleet.node.post(f"/api/v1/rounds/{asked}/resume", {"include_lost": True}).status, 202)
                (again,) = wait_for(lambda: fleet.node.get("/api/v1/approvals").json["approvals"], "the run to ask again")
                fleet.node.post(f"/api/v1/executions/{again['id']}/approve")
                self.assertEqual(fleet.node.ended(again["id"])["status"], "success")
            self.assertEqual([sorted(fleet.started(name)) for name in ("after", "asks")], [["web-1", "web-2"]] * 2)


if __name__ == "__main__":
    unittest.main()
