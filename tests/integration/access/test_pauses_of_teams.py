# ctest: tier=ci once
# ctest: tier=long part=scale full -- Cost
"""Pauses of teams that do not trust each other: whom they stop, who sees and ends them, and what they cost.

CHRONOS_TEST_SCALE=full: 999 pauses of 1,000 names among 100,000 jobs; for an optimised build."""
import json
import os
import re
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.ctl import CTL
from support.harness import DEADLINE_S, rfc3339, wait_for
from support.cases.pauses_of_teams import JOBS, PAUSES, STATUS, Case, job

PAUSE_NAMES_CHECKED, PAUSE_HOPS_MAX = 500, 32
IS_FULL = os.environ.get("CHRONOS_TEST_SCALE") == "full"


class Scopes(Case):
    def tearDown(self):
        for pause in self.must(self.root, "GET", f"{PAUSES}?limit=1000")["pauses"]:
            self.must(self.root, "DELETE", f"{PAUSES}/{pause['id']}")

    def test_resume_fails_in_a_pause_that_the_team_cannot_see(self):
        self.must(self.a, "POST", JOBS, job("ours", "a"))
        self.must(self.b, "POST", JOBS, job("theirs", "b"))
        self.pause(self.root, jobs=["ours", "theirs"])
        for who, code in (self.a, 1), (self.root, 0):
            done = subprocess.run([CTL, "-s", self.node.address(), "job", "resume", "ours"], capture_output=True, text=True,
                                  env={"CHRONOS_TOKEN": who["Authorization"].split()[1]}, timeout=DEADLINE_S)
            self.assertEqual((done.returncode, "ask an administrator" in done.stderr, self.is_paused("ours")), (code, code == 1, code == 1))

    def test_a_pause_stops_no_job_outside_of_its_scope(self):
        names = ["keep", "deleted", "renamed", "moved"]
        for name in names:
            self.must(self.a, "POST", JOBS, job(name, "a"))
        pause = self.pause(self.a, jobs=names)
        self.must(self.a, "DELETE", f"{JOBS}/deleted")
        self.must(self.a, "PATCH", f"{JOBS}/renamed", {"name": "new-name"})
        self.must(self.root, "PATCH", f"{JOBS}/moved", {"tags": {"team": "b"}})
        for name in ("deleted", "renamed"):
            self.must(self.b, "POST", JOBS, job(name, "b"))
        for _ in range(2):
            self.assertEqual([name for name in names + ["new-name"] if self.is_paused(name)], ["keep", "new-name"])
            self.assertEqual((self.sees(self.a, pause), self.sees(self.b, pause)), (True, False))
            self.node.stop()
            self.node.start()
        self.must(self.a, "DELETE", f"{PAUSES}/{pause}")
        self.assertFalse(self.is_paused("keep"))

    def test_a_rename_leaves_a_scope_by_prefix(self):
        etl = self.token("etl", name_prefix="etl-")
        self.must(etl, "POST", JOBS, job("etl-one", "c"))
        pause = self.pause(etl, jobs=["etl-one", "etl-one"])
        self.assertTrue(self.is_paused("etl-one"))
        self.must(self.root, "PATCH", f"{JOBS}/etl-one", {"name": "one"})
        self.assertFalse(self.is_paused("one"))
        self.must(etl, "DELETE", f"{PAUSES}/{pause}")

    def test_who_sees_pauses_by_tags(self):
        by_name, by_place = self.token("by-name", name_prefix="x-"), self.token("by-place", tags={"env": "prod"})
        of_team, for_team = self.pause(self.b, tags={"team": "b"}), self.pause(self.root, tags={"team": "b"})
        of_all, of_place = self.pause(self.root), self.pause(self.root, tags={"env": "prod"})
        for who, seen in ((by_name, [of_all]), (self.a, [of_all, of_place]), (by_place, [for_team, of_all, of_place]),
                          (self.b, [of_team, for_team, of_all, of_place])):
            self.assertEqual([pause for pause in (of_team, for_team, of_all, of_place) if self.sees(who, pause)], seen)

    def test_a_team_cannot_end_the_pause_of_an_administrator(self):
        self.must(self.a, "POST", JOBS, job("held", "a"))
        of_all_jobs = self.token("of-all-jobs")
        for body in ({"jobs": ["held"]}, {"tags": {"team": "a"}}):
            pause = self.pause(self.root, **body)
            self.assertTrue(self.sees(self.a, pause))
            self.problem(self.node.delete(f"{PAUSES}/{pause}", headers=self.a), 403, "FORBIDDEN", "an administrator made this pause")
            self.must(of_all_jobs, "DELETE", f"{PAUSES}/{pause}")
            self.must(self.a, "DELETE", f"{PAUSES}/{self.pause(of_all_jobs, **body)}")

    def test_the_owner_is_never_that_of_the_request(self):
        sent_back = self.must(self.root, "POST", PAUSES, {"tags": {"team": "a"}})
        self.assertEqual(self.must(self.a, "POST", PAUSES, sent_back)["owner"],
                         {"is_administrator": False, "team": None, "name_prefix": "", "tags": {"team": "a"}})

    def test_a_team_hears_of_its_pause_among_many_of_others(self):
        own = self.pause(self.b, tags={"team": "b"})
        for _ in range(11):
            self.pause(self.a, tags={"team": "a"})
        with self.events(self.b) as stream:
            self.assertEqual(self.next_pauses(stream), [own])
            self.must(self.b, "DELETE", f"{PAUSES}/{own}")
            while self.next_pauses(stream):
                pass

    def test_max_pauses(self):
        self.must(self.root, "PUT", "/api/v1/teams/small", {"max_pauses": 2})
        small, body = self.token("small", tags={"team": "small"}), {"tags": {"team": "small"}}
        self.pause(self.root, **body)
        with ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(lambda _: self.node.post(PAUSES, body, headers=small), range(8)))
        self.assertEqual(sorted(answer.status for answer in answers), [201] * 2 + [429] * 6)
        self.problem(self.node.post(PAUSES, body, headers=small), 429, "TOO_MANY", "max_pauses is 2")
        self.pause(self.root, **body)
        self.must(small, "DELETE", f"{PAUSES}/{next(answer.json['id'] for answer in answers if answer.status == 201)}")
        self.pause(small, **body)

    def test_the_next_run_lies_behind_many_pauses(self):
        self.must(self.a, "POST", JOBS, job("nightly", "a", start_at="2040-01-01T00:00:00Z"))
        first = 2208988800  # that day
        for day in range(PAUSE_HOPS_MAX + 3):
            self.pause(self.a, jobs=["nightly"], **{"from": rfc3339(first + day * 86400), "until": rfc3339(first + day * 86400 + 4 * 3600)})
        self.assertEqual(self.must(self.a, "GET", f"{JOBS}/nightly")["next_run"], "2040-02-05T03:00:00.000Z")


class Cost(Case):
    def longest_turns(self):
        found = re.findall(r'^chronos_loop_longest_turn_seconds\{work="(.*)"\} (\S+)', self.node.get("/metrics").body.decode(), re.M)
        return {work: float(seconds) for work, seconds in found}

    def test_many_long_pauses(self):
        jobs, pauses, names = (100000, 999, 1000) if IS_FULL else (120, 2 * PAUSE_NAMES_CHECKED // 100, 100)
        for first in range(0, jobs, 5000):
            lines = "".join(json.dumps(job(f"job-{i}", "a" if i < names else "b", max_silence="30d", tags={"team": "a" if i < names else "b", "env": "prod"})) + "\n"
                            for i in range(first, min(first + 5000, jobs)))
            self.must({**self.root, "Content-Type": "application/x-ndjson"}, "POST", "/api/v1/jobs:import", lines.encode())
        narrow = self.token("narrow", tags={"team": "a", "env": "prod"})
        before = self.longest_turns()
        for_b = self.pause(self.root, jobs=[f"job-{jobs - 1}"])
        made = [self.pause(self.a, jobs=[f"job-{i}" for i in range(names)]) for _ in range(pauses)]
        self.assertEqual([pause["id"] for pause in self.must(self.b, "GET", STATUS)["pauses"]], [for_b])
        self.assertEqual([pause["id"] for pause in self.must(self.a, "GET", STATUS)["pauses"]], made[:-11:-1])
        self.assertEqual(len(self.must(narrow, "GET", STATUS)["pauses"]), min(10, -(-(PAUSE_NAMES_CHECKED - 1) // names)))
        self.must(self.a, "PATCH", f"{JOBS}/job-0", {"name": "renamed"})
        self.must(self.a, "DELETE", f"{JOBS}/job-1")
        self.assertTrue(self.is_paused("renamed"))
        wait_for(lambda: self.node.get(f"{JOBS}?sort=next_run&limit=1").status == 200, "the order of the jobs")
        for who in (self.a, narrow, self.b, self.root):
            for path in (STATUS, f"{PAUSES}?limit=5", f"{JOBS}?limit=1000", f"{JOBS}?health=paused", f"{JOBS}?sort=next_run", "/api/v1/attention"):
                self.must(who, "GET", path)
            with self.events(who) as stream:
                self.assertTrue(self.next_pauses(stream))
        self.assertEqual(self.must(narrow, "GET", f"{PAUSES}/{made[0]}")["jobs"][:2], ["renamed", "job-2"])
        self.must(self.a, "GET", f"{JOBS}/renamed/upcoming")
        self.must(narrow, "DELETE", f"{PAUSES}/{made[0]}")
        for i in range(pauses):
            self.pause(self.root, tags={"team": "b", "env": f"test-{i}"} if i > 1 else {"team": "b"})
        self.assertTrue(self.is_paused(f"job-{jobs - 2}"))
        for path in (STATUS, f"{JOBS}?sort=next_run&limit=1000", "/api/v1/attention"):
            self.must(self.b, "GET", path)
        if IS_FULL:
            longer = {work: seconds for work, seconds in self.longest_turns().items() if seconds > before.get(work, 0)}
            print("turns that became longer:", longer)
            self.assertLessEqual(max(longer.values(), default=0), 0.05)


if __name__ == "__main__":
    unittest.main()
