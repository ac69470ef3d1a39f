# ctest: tier=ci once release
"""Two repositories deploy random histories to three nodes: commits, reverts, renames, edits by hand, a job that both claim, simultaneous
deployments and a killed leader. After each deployment the source equals its commit, and nothing is lost unless a plan said so.

The description of a job is its identity in this test, so the expectations do not depend on how the node follows names."""
import http.client
import os
import random
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.harness import BUILD, TestCase, wait_for
from support.laws.stage import await_feature_level
from support.members import QuickCluster

SEED, SEEDS = (int(os.environ.get(name, "1")) for name in ("CHRONOS_TEST_SEED", "CHRONOS_TEST_SEEDS"))
SHARED = "shared"


class Repository:
    def __init__(self, name):
        self.name, self.secret = name, f"{name}_PASSWORD"
        self.commits = [{}]  # identity: the fields that vary

    def commit(self, jobs):
        self.commits.append(jobs)
        return len(self.commits) - 1

    def body(self, revision):
        jobs = [{"description": identity, "hook": True, "env": {"P": f"${{var:{self.secret}}}"}, "command": 'test "$P" = correct-horse', **fields}
                for identity, fields in self.commits[revision].items()]
        return {"jobs": jobs, "variables": [{"name": self.secret, "secret": True}], "source": self.name, "revision": str(revision), "prune": True}


class Histories(TestCase):
    def ask(self, method, path, body=None, node=None):
        answer = (node or self.node).request(method, f"/api/v1/{path}", body)
        self.assertLess(answer.status, 300, (path, answer))
        return answer.json if answer.body else None

    def read(self, path):
        return self.ask("GET", f"{path}{'&' if '?' in path else '?'}consistent=true")

    def jobs_of(self, repository):
        return [self.read(f"jobs/{one['id']}") for one in self.read(f"jobs?source={repository.name}")["jobs"]]

    def new_name(self):
        self.count += 1
        return f"job-{self.count}"

    # --- the laws ---

    def note_deletions(self, plan, *commits):
        """A plan may delete only what one of its commits lacks, and must name the waiting call."""
        for change in plan["changes"]:
            for identity in [key for key, kept in self.kept.items() if change["action"] == "delete" and kept["id"] == change["id"]]:
                self.assertFalse(all(identity in commit for commit in commits), change)
                self.assertLessEqual({"deletes_calls", "deletes_history", "deletes_hook_url"}, {one["code"] for one in change["warning_details"]})
                del self.kept[identity]

    def give_belongings(self, job):
        run = self.node.ended(self.node.trigger(job["name"])["id"])
        self.assertEqual(run["status"], "success", "the job has not got its secret")
        self.ask("POST", f"jobs/{job['id']}/calls", {"key": "later", "delay": "24h"})
        self.kept[job["description"]] = {"id": job["id"], "hook": job["hook_url"].rpartition("/")[2], "run": run["id"]}

    def check(self, repository, revision):
        jobs, commit = self.jobs_of(repository), repository.commits[revision]
        self.assertEqual({job["description"]: (job["name"], job["timeout"], job["managed_by"]["revision"]) for job in jobs},
                         {identity: (fields["name"], fields["timeout"], str(revision)) for identity, fields in commit.items()})
        plan = self.ask("POST", "plans", repository.body(revision))
        self.assertEqual(plan["changes"] + plan["refused"], [])
        self.assertEqual(self.read(f"variables/{repository.secret}")["version"], 1)

        drift = self.read("drift")["drift"]
        self.assertEqual([one for one in drift if one["source"] == repository.name], [])
        self.assertEqual(sum(one["kind"] == "source" for one in self.read("problems")["problems"]), sum(one["change"] == "taken" for one in drift))

        for job in jobs:
            if job["description"] not in self.kept:
                self.give_belongings(job)
        for identity, kept in self.kept.items():
            job = self.read(f"jobs/{kept['id']}")
            self.assertEqual((job["description"], job["hook_url"].rpartition("/")[2], job["call_counts"]["waiting"]), (identity, kept["hook"], 1))
            self.assertEqual([run["id"] for run in self.read(f"jobs/{kept['id']}/executions")["executions"]], [kept["run"]])

    # --- changes; each returns the jobs of the next commit ---

    def add(self, repository):
        name = self.new_name()
        return {**repository.commits[-1], name: {"name": name, "timeout": "1m"}}

    def change_one(self, repository, change):
        jobs = dict(repository.commits[-1])
        if not set(jobs) - {SHARED}:
            return self.add(repository)
        identity = self.numbers.choice(sorted(set(jobs) - {SHARED}))
        jobs[identity] = change(jobs[identity])
        return {key: fields for key, fields in jobs.items() if fields}

    def edit(self, repository):
        return self.change_one(repository, lambda fields: {**fields, "timeout": f"{self.numbers.randint(2, 50)}m"})

    def rename(self, repository):
        return self.change_one(repository, lambda fields: {**fields, "name": self.new_name(), "previous_name": fields["name"]})

    def remove(self, repository):
        return self.change_one(repository, lambda fields: None)

    def revert(self, repository):
        return self.numbers.choice(repository.commits[-3:-1])

    def reuse_and_revert(self, repository):
        """One commit renames a job and gives its name to a new job. The next commit reverts it."""
        before = self.add(repository)
        self.alone(repository, repository.commit(before))
        identity = self.numbers.choice(sorted(set(before) - {SHARED}))
        name = before[identity]["name"]
        renamed = {**before[identity], "name": self.new_name(), "previous_name": name}
        self.alone(repository, repository.commit({**before, self.new_name(): {"name": name, "timeout": "1m"}, identity: renamed}))
        return before

    def claim(self, repository):
        return {**repository.commits[-1], SHARED: {"name": SHARED, "timeout": "1m"}}

    def by_hand(self, repository):
        for job in self.jobs_of(repository):
            patch = self.numbers.choice([None, {"timeout": "59m"}, {"name": self.new_name()}])
            self.ask("PATCH" if patch else "DELETE", f"jobs/{job['id']}", patch)
            self.assertIn((patch or {}).get("name", job["name"]), [one["name"] for one in self.read("drift")["drift"]])
            if not patch:
                del self.kept[job["description"]]
        return repository.commits[-1]

    # --- deployments ---

    def alone(self, repository, revision):
        plan = self.ask("POST", "plans:apply", repository.body(revision), self.numbers.choice(self.cluster.running()))
        self.note_deletions(plan, repository.commits[revision])
        self.check(repository, revision)

    def together(self, repository, revision):
        revisions = [revision, repository.commit(self.add(repository)), repository.commit(self.edit(repository))]
        with ThreadPoolExecutor(3) as pool:
            plans = list(pool.map(lambda one, node: self.ask("POST", "plans:apply", repository.body(one), node), revisions, self.cluster.nodes))
        for one, plan in zip(revisions, plans):
            self.note_deletions(plan, repository.commits[one])
        self.check(repository, next(int(one["revision"]) for one in self.read("sources")["sources"] if one["name"] == repository.name))
        self.alone(repository, revisions[-1])

    def with_killed_leader(self, repository, revision):
        self.note_deletions(self.ask("POST", "plans", repository.body(revision)), repository.commits[revision])
        leader = self.cluster.leader()
        armed = leader.work / "kill-at"
        armed.write_text(str(self.numbers.randint(1, 3)))  # syncs of its log: the lock, a write and the end
        try:
            self.numbers.choice(self.cluster.nodes).post("/api/v1/plans:apply", repository.body(revision))
        except (OSError, http.client.HTTPException):
            pass  # The request went to the leader.
        try:
            armed.unlink()
            leader.kill9()
        except FileNotFoundError:
            leader.wait_exit()
        leader.start()
        self.node = self.cluster.settle()
        wait_for(lambda: all(node.get("/ready").status == 200 for node in self.cluster.nodes), "all nodes")
        self.alone(repository, revision)

    def play(self):
        repositories = [Repository("shop"), Repository("wiki")]
        for repository in repositories:
            self.ask("PUT", f"variables/{repository.secret}", {"value": "correct-horse", "secret": True})
            self.alone(repository, repository.commit(self.add(repository)))

        changes = [self.add, self.edit, self.remove, self.claim, self.by_hand, self.rename, self.rename, self.revert, self.revert, self.revert] * 3
        ways = [self.with_killed_leader] * 2 + [self.together] * 4 + [self.alone] * 24
        for change, way in zip(*(self.numbers.sample(steps, len(steps)) for steps in (changes, ways))):
            repository = self.numbers.choice(repositories)
            self.story.append(f"{repository.name}: {change.__name__}, {way.__name__}")
            way(repository, repository.commit(change(repository)))

        for repository, way in zip(repositories, (self.alone, self.with_killed_leader)):
            self.story.append(f"{repository.name}: reuse_and_revert, {way.__name__}")
            way(repository, repository.commit(self.reuse_and_revert(repository)))

    def test_histories(self):
        for seed in range(SEED, SEED + SEEDS):
            self.numbers, self.count, self.kept, self.story, cluster = random.Random(seed), 0, {}, [], QuickCluster().with_elections()
            for node in cluster.nodes:
                key = node.work / "secrets.key"
                key.write_text("5a" * 32 + "\n")
                key.chmod(0o600)
                node.environment |= {"LD_PRELOAD": str(BUILD / "tests" / "kill_at_step.so"), "KILL_AT": str(node.work / "kill-at"),
                                     "CHRONOS_SECRETS_KEY_FILE": str(key)}
            with self.subTest(seed=seed, story=self.story), cluster as self.cluster:
                self.node = cluster.leader()
                await_feature_level(self.node)
                self.play()


if __name__ == "__main__":
    unittest.main()
