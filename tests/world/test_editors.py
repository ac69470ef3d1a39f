# ctest: tier=ci
"""The input of an editor reaches no allowed user and no foreign host, whatever an administrator does later."""
import os
import random
import re
import unittest

from support.world import Fleet, Node, listens

from support.consent_list import ConsentList
from support.harness import ROOT
from support.world_cases.consent import AS_DB, Case
from support.world_cases.plans import ROOT_TOKEN

WEB = {"team": "web"}
FIRST_SEED, SEEDS = int(os.environ.get("CHRONOS_TEST_SEED", 1)), int(os.environ.get("CHRONOS_TEST_SEEDS", 8))


class Turns(Case):
    """The editor may use the hosts web-1 and web-2, but not vault. Each command writes who has chosen it, and where it ran."""

    def new_node(self):
        node = Node(listens(), environment={"CHRONOS_CLUSTER_NODE_ID": Node.name, **(self.environment or {})}).require_token(ROOT_TOKEN)
        self.list = ConsentList(node, "jobs")
        return node

    def setUp(self):
        super().setUp()
        self.list.write("db")
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1", "web-2", **{"for": WEB})
        self.fleet.add("vault")
        self.editor, self.operator = self.token("editor"), self.token("operator")
        self.journal = self.node.work / "journal"
        self.journal.touch()

    def command(self, author, then="exit 1"):
        """In the world, a command on the node lacks LOGNAME only outside the sandbox."""
        return f'echo "{author} $CHRONOS_NODE_ID$([ $CHRONOS_NODE_ID${{LOGNAME:-}} != {Node.name} ] || echo :db)" >>{self.journal}; {then}'

    def effects(self):
        """The lines of the journal since the last call."""
        self.node.clock.step(1)
        lines = self.journal.read_text().splitlines()
        self.journal.write_text("")
        return lines

    def fail_with_overrides(self, name, who=None, **config):
        run = self.api("POST", f"/jobs/{name}/trigger", {"config": {"command": self.command("override"), **config}}, who)["id"]
        self.assertEqual(self.node.ended(run)["status"], "failed")
        self.effects()
        return run

    def follow(self, advice):
        return self.ctl(*re.search(r"chronosctl ([^)]*)", advice)[1].split(), environment={"CHRONOS_TOKEN": ROOT_TOKEN})

    def problems(self, name):
        return self.api("GET", f"/problems?job={name}")["problems"]


def on_hosts(*hosts, **more):
    return {"placement": {"hosts": list(hosts), "all": True, "for": WEB, "tags": None} | more}


class Repeats(Turns):
    def test_each_retry_refuses_a_gained_user_and_its_advice_works(self):
        self.create("tidy", command=self.command("saved", "true"))
        run = self.fail_with_overrides("tidy", self.editor, env={"DB_PASSWORD": "hunter2"})
        self.api("PATCH", "/jobs/tidy", AS_DB)

        (problem,) = self.problems("tidy")
        refusals = [problem["retry_refusal"]]
        for path, body in (("/jobs/tidy", None), ("/jobs/tidy", {"all": True, "force": True}), (f"/problems/{problem['id']}", None), (f"/rounds/{run}", None)):
            refusals.append(self.api("POST", f"{path}/retry", body, status=409)["detail"])
        for refusal in refusals:
            self.assertRegex(refusal, 'gained "user".*override.*DB_PASSWORD')
            self.assertNotIn("hunter2", refusal)
        self.assertEqual(self.effects(), [])

        self.assertIn(f"({problem['command']})", refusals[-1])
        self.follow(problem["command"])
        self.assertEqual((self.effects(), self.problems("tidy")), (["saved node-1:db"], []))

    def test_work_with_values_is_dismissed_instead(self):
        self.create("tidy", params={"dir": "a"})
        self.node.ended(self.node.trigger("tidy", config={"command": "false"}, params={"dir": "b"})["id"])
        self.api("PATCH", "/jobs/tidy", AS_DB)
        self.follow(self.problems("tidy")[0]["command"])
        self.assertEqual(self.problems("tidy"), [])

    def test_a_replay_keeps_the_version_without_the_user(self):
        self.create("tidy")
        run = self.fail_with_overrides("tidy", self.editor)
        self.api("PATCH", "/jobs/tidy", AS_DB)
        self.api("POST", f"/runs/{run}/replay")
        self.assertEqual(self.effects(), ["override node-1"])
        self.api("POST", "/jobs/tidy/retry", status=409)

    def test_other_edits_keep_the_overrides(self):
        for name, fields, who, place in (("plain", {}, self.editor, "node-1"), ("dump", AS_DB, None, "node-1:db")):
            self.create(name, **fields)
            self.fail_with_overrides(name, who)
            self.api("PATCH", f"/jobs/{name}", {"command": ":", "env": {"A": "b"}, "timeout": "1m", "nice": 5})
            self.api("POST", f"/jobs/{name}/retry")
            self.assertEqual(self.effects(), [f"override {place}"])

        self.api("PATCH", "/jobs/dump", {"config": {"user": None}})
        self.api("POST", "/jobs/dump/retry")
        self.assertEqual(self.effects(), ["override node-1"])

    def test_a_user_in_the_overrides_does_not_reach_a_later_command(self):
        self.create("job", command=self.command("read"))
        self.node.ended(self.node.trigger("job", config=AS_DB)["id"])
        self.api("POST", "/jobs/job/retry")
        self.assertEqual(self.effects(), ["read node-1:db"] * 2)

        self.api("PATCH", "/jobs/job", {"command": self.command("unread")}, self.editor)
        self.assertIn('"user" was meant for an earlier version', self.api("POST", "/jobs/job/retry", status=409)["detail"])

    def test_a_deleted_version_counts_as_unprotected(self):
        self.create("job")
        self.fail_with_overrides("job", self.editor)
        for i in range(25):
            self.api("PATCH", "/jobs/job", {"description": str(i)})
        self.api("POST", "/jobs/job/retry?dry_run=true")
        self.api("PATCH", "/jobs/job", AS_DB)
        self.assertIn('may have gained "user"', self.api("POST", "/jobs/job/retry", status=409)["detail"])

    def test_hosts(self):
        for number, (before, after, gains) in enumerate((
                ({}, on_hosts("web-1"), True),
                (on_hosts("web-1"), on_hosts("web-1", "web-2"), True),
                (on_hosts("web-1"), on_hosts("web-*"), True),
                (on_hosts("web-*", "!web-2"), on_hosts("web-*"), True),
                (on_hosts("web-1"), on_hosts("!web-2"), True),
                (on_hosts("*"), on_hosts("*", **{"for": None}), True),
                (on_hosts("web-*"), on_hosts("web-1"), False),
                (on_hosts("*"), on_hosts("web-*", "!web-2"), False),
                (on_hosts("web-1", "web-2"), on_hosts("web-2"), False))):
            name = f"job-{number}"
            self.create(name, **before)
            run = self.fail_with_overrides(name, self.editor)
            self.api("PATCH", f"/jobs/{name}", after)

            requests = [(f"/jobs/{name}/retry", None)]
            if before:
                requests += [(f"/runs/{run}/replay", None), (f"/runs/{run}/replay", {"hosts": "failed"})]
            for path, body in requests:
                answer = self.api("POST", f"{path}?dry_run=true", body, status=409 if gains else 200)
                self.assertEqual("gained hosts" in str(answer), gains, (before, after, path, answer))

    def move_a_waiting_run(self, placement):
        self.create("job", **on_hosts("web-1", all=False))
        self.fleet.agents["web-1"].stop()
        self.fleet.await_status("web-1", "away")
        self.api("POST", "/jobs/job/trigger", {"config": {"command": self.command("override")}}, self.editor)
        self.api("PATCH", "/jobs/job", placement)
        self.node.clock.step(5)
        return self.effects()

    def test_a_waiting_run_follows_within_its_scope(self):
        self.assertEqual(self.move_a_waiting_run(on_hosts("web-2", all=False)), ["override web-2"])

    def test_a_waiting_run_does_not_follow_to_a_foreign_host(self):
        self.assertEqual(self.move_a_waiting_run(on_hosts("vault", all=False, **{"for": None})), [])


class Fields(Turns):
    PROTECTED = {"skip_exit_codes": [1], "guarded": True, "observe_guards": True, "expect": {"output_contains": ["done"]}, "hook": True,
                 "config": {"command": "id"}, "placement": "all", "failover_after": "1s", "params": {"n": "1"}}

    def test_an_editor_changes_no_protected_field(self):
        for field, value in self.PROTECTED.items():
            self.create(field, **AS_DB)
            self.api("PATCH", f"/jobs/{field}", {field: value}, self.editor, status=403)
            self.api("PATCH", f"/jobs/{field}", {field: value})

            self.api("PATCH", f"/jobs/{field}", {field: value, "description": "patched"}, self.editor)
            self.api("PUT", f"/jobs/{field}", self.api("GET", f"/jobs/{field}", who=self.editor) | {"description": "saved"}, self.editor)
            self.api("POST", f"/jobs/{field}/rollback/1", who=self.editor, status=403)
            self.assertEqual(self.api("GET", f"/jobs/{field}")["description"], "saved")

        self.assertIn("may change expect", self.api("PATCH", "/jobs/expect", {"expect": None}, self.editor, status=403)["detail"])

    def test_an_editor_changes_the_open_fields(self):
        self.api("PUT", "/locks/one", {"capacity": 1})
        self.create("job", hook=True, **AS_DB)
        for change in ({"schedule": "@daily", "timezone": "Asia/Tokyo", "jitter": "1m", "missed_run_policy": "ignore", "max_runs": 5},
                       {"timeout": "1m", "retry_policy": {"max_attempts": 2}, "locks": ["one"], "warn_after": "30s", "deadline": "1h"},
                       {"concurrency": "queue"}, {"concurrency": "allow"}, {"tags": {"a": "b"}, "enabled": False, "name": "job"}):
            self.api("PATCH", "/jobs/job", change, self.editor)
        self.api("PATCH", "/jobs/job", {"concurrency": "queue", "hook": {"key": "/id"}}, self.editor, status=403)

    def test_the_manual_names_each_protected_field(self):
        def names(path, pattern):
            return set(re.findall(r'["`](\w+)["`]', re.search(pattern, (ROOT / path).read_text(), re.S)[1]))
        table = re.findall(r'^    \{\.name = "(\w+)", (?!ANSWER)((?:.(?!\.label))*)', (ROOT / "core/model/fields.c").read_text(), re.M | re.S)
        stored = {name for name, row in table if "is_transient" not in row}
        self.assertEqual(stored - names("core/node/api/request/job_rights.c", r"open_fields\[\] = \{(.*?)\};"),
                         names("docs/operation/access.md", r"Only an administrator may change these fields of a protected job:(.*?)\."))


class Law(Turns):
    """An editor and an administrator act in turns. Refusals are normal: only the effects count."""

    def ask(self, who, method, path, body=None):
        answer = self.node.request(method, "/api/v1" + path, body, who)
        self.story.append((["administrator", "editor", "operator"][[None, self.editor, self.operator].index(who)], method, path, body, answer.status))
        self.assertLess(answer.status, 500, self.story)
        return answer

    def edit_as_editor(self, draw, job):
        change = draw.choice([{"command": self.command("${AUTHOR:-saved}", "exit 2")}, {"placement": "any"}, on_hosts("web-1"), on_hosts("web-*"), on_hosts("web-2", all=False),
                              {"retry_policy": {"max_attempts": draw.choice([1, 3]), "initial_interval": "20s"}},
                              {"concurrency": draw.choice(["queue_all", "allow"])}, {"every_run_counts": draw.random() < 0.5}])
        self.ask(self.editor, "PATCH", job, change)

    def override(self, draw, job):
        config = draw.choice([{"command": self.command("editor")}, {"command": self.command("editor", "sleep 15; exit 1")}, {"env": {"AUTHOR": "editor"}}])
        self.ask(self.editor, "POST", f"{job}/trigger", {"config": config})

    def edit_as_administrator(self, draw, job):
        foreign = {"for": None}
        change = draw.choice([AS_DB | {"placement": "any"}, AS_DB | {"placement": "all"}, {"config": {"user": None}}, on_hosts("*", **foreign),
                              on_hosts("vault", all=False, **foreign), {"placement": "any", "config": {"user": None}}])
        self.ask(None, "PATCH", job, change)

    def roll_back(self, draw, job):
        self.ask(None, "POST", f"{job}/rollback/{draw.randint(1, self.api('GET', job)['version'])}")

    def repeat(self, draw, job):
        who = draw.choice([None, None, None, self.operator, self.editor])
        runs = [run["id"] for run in self.api("GET", f"{job}/executions?limit=4")["executions"]]
        problems = self.problems(job.rpartition("/")[2])
        options = {"force": True, "include_lost": True}
        ways = [(f"{job}/retry", options), (f"{job}/retry", options | {"all": True}), (f"{job}/trigger", None)]
        ways += [(f"/problems/{problem['id']}/retry", options) for problem in problems[:2]]
        if runs:
            run = draw.choice(runs)
            ways += [(f"/rounds/{run}/retry", options), (f"/runs/{run}/replay", {"force": True}), (f"/runs/{run}/replay", {"force": True, "hosts": "failed"})]
        self.ask(who, "POST", *draw.choice(ways))

    def play(self, seed):
        draw, job, self.story = random.Random(seed), f"/jobs/job-{seed}", []
        self.create(f"job-{seed}", command=self.command("${AUTHOR:-saved}"), concurrency="queue_all")
        for _ in range(8):
            for act in (draw.choice([self.edit_as_editor, self.repeat]), self.override,
                        draw.choice([self.edit_as_administrator, self.edit_as_administrator, self.roll_back]), self.repeat, self.repeat):
                act(draw, job)
                self.node.clock.step(draw.choice([0, 0, 20]))
                yield from self.effects()
            if draw.random() < 0.7:
                self.ask(None, "PATCH", job, {"config": {"user": None}} | draw.choice([{"placement": "any"}, on_hosts("web-1"), on_hosts("web-1", all=False)]))
        self.api("DELETE", job)

    def test_no_override_of_the_editor_gains_a_user_or_a_host(self):
        seen = set()
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            for effect in self.play(seed):
                seen.add(effect)
                if effect in ("editor node-1:db", "editor vault"):
                    self.fail(f"{effect}, with CHRONOS_TEST_SEED={seed} CHRONOS_TEST_SEEDS=1, after:\n" + "\n".join(map(str, self.story)))
        if FIRST_SEED == 1 and SEEDS >= 8:  # the seeds of the gate reach each place
            self.assertLessEqual({"editor node-1", "editor web-1", "saved node-1:db", "saved vault"}, seen)


if __name__ == "__main__":
    unittest.main()
