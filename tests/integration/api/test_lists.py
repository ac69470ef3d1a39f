# ctest: tier=ci timeout=180
"""Lists: compression, filters, order, CSV, and reads that wait for an entry."""
import csv
import gzip
import io
import json
import random
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from support.clock import Clock
from support.harness import DEADLINE_S, Node, TestCase, rfc3339, wait_for

JOBS = "/api/v1/jobs"
RUNS = "/api/v1/executions"


class ListCase(TestCase):
    """One node for all tests of a class; each test uses its own names."""

    @classmethod
    def setUpClass(cls):
        cls.node = Node()
        cls.addClassCleanup(cls.node.close)
        cls.node.start()

    def job(self, name, **more):
        return self.node.create(name=name, **{"schedule": "@manually", "command": "true", **more})


class CompressionTest(ListCase):
    def test_lists_are_compressed_for_clients_that_accept_it(self):
        for i in range(20):
            self.job(f"packed-{i:02}")
        plain = self.node.get(f"{JOBS}?name=packed-")
        packed = self.node.get(f"{JOBS}?name=packed-", headers={"Accept-Encoding": "gzip"})
        self.assertEqual(packed.headers["Content-Encoding"], "gzip")
        self.assertEqual(json.loads(gzip.decompress(packed.body)), plain.json)
        self.assertLess(len(packed.body), len(plain.body) / 5)
        for answer in (plain, packed):
            self.assertIn("Accept-Encoding", answer.headers.get_all("Vary"))

    def test_exact_answers_are_not(self):
        job = self.job("exact", description="x" * 3000, command="yes | head -c 5000")
        run = self.node.ended(self.node.trigger("exact")["id"])
        for path in (f"{JOBS}/exact", f"{RUNS}/{run['id']}/output", "/health"):
            answer = self.node.get(path, headers={"Accept-Encoding": "gzip"})
            self.assertEqual((answer.status, answer.headers["Content-Encoding"]), (200, None), path)
        self.assertEqual(answer.headers["Vary"], None)
        self.assertEqual(self.node.get(f"{JOBS}/exact").headers["ETag"], f'"{job["version"]}"')

    def test_metrics_and_problems(self):
        answer = self.node.get("/metrics", headers={"Accept-Encoding": "gzip"})
        self.assertIn(b"chronos_", gzip.decompress(answer.body))


class MinIndexTest(ListCase):
    def test_a_read_waits_for_the_entry(self):
        wanted = int(self.node.get(JOBS).headers["X-Chronos-Applied-Index"]) + 2
        reader = self.enterContext(closing(self.node.connect(DEADLINE_S)))
        reader.request("GET", JOBS, headers={"X-Chronos-Min-Index": str(wanted)})  # the node has it before the changes
        for i in range(2):  # each is an entry at least
            self.job(f"awaited-{i}")
        answer = reader.getresponse()
        self.assertEqual(answer.status, 200, answer.read())
        self.assertGreaterEqual(int(answer.headers["X-Chronos-Applied-Index"]), wanted)

    def test_the_answer_to_a_change_names_its_entry(self):
        for i in range(20):
            answer = self.node.post(JOBS, {"name": f"named-{i}", "schedule": "@manually", "command": "true"})
            index = answer.headers["X-Chronos-Applied-Index"]
            answer = self.node.get(f"{JOBS}/named-{i}", headers={"X-Chronos-Min-Index": index})
            self.assertEqual(answer.status, 200, answer)

    def test_an_entry_that_does_not_come(self):
        never = {"X-Chronos-Min-Index": "999999999"}
        with Clock() as clock, Node(clock=clock) as node, ThreadPoolExecutor(1) as pool:
            begin, read = clock.now(), pool.submit(node.get, f"{JOBS}?consistent=true", headers=never)
            clock.step_until(read.done, "the read to give up", step_s=0.25)
            self.assertGreater(clock.now() - begin, 3.5)
        self.problem(read.result(), 503, "NOT_READY", "X-Chronos-Min-Index")
        self.assertEqual(read.result().headers["Retry-After"], "1")
        self.assertEqual(self.node.get("/health", headers=never).status, 200)

    def test_values(self):
        for value in ("x", "-1", "1.5", "9" * 19, "1 2"):
            self.problem(self.node.get(JOBS, headers={"X-Chronos-Min-Index": value}), 400, "MALFORMED")
        for value in ("", "0", "1"):
            self.assertEqual(self.node.get(JOBS, headers={"X-Chronos-Min-Index": value}).status, 200)


class RunListTest(ListCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name, team, command in (("good", "a", "true"), ("bad", "b", "exit 3"), ("long", "b", "sleep 600")):
            cls.node.create(name=name, schedule="@manually", command=command, tags={"team": team, "x": "y z"})
        cls.good = cls.node.ended(cls.node.trigger("good")["id"])
        cls.bad = cls.node.ended(cls.node.trigger("bad")["id"])
        cls.long = cls.node.trigger("long")
        cls.skipped = cls.node.ended(cls.node.trigger("long")["id"])
        cls.cancelled = cls.node.trigger("long", force=True)
        cls.node.post(f"{RUNS}/{cls.cancelled['id']}/cancel")
        cls.node.ended(cls.cancelled["id"])

    def names(self, query, path=RUNS):
        answer = self.node.get(f"{path}?{query}")
        self.assertEqual(answer.status, 200, answer)
        return {run["id"] for run in answer.json["executions"]}

    def test_filters(self):
        every = {run["id"] for run in (self.good, self.bad, self.long, self.skipped, self.cancelled)}
        good, bad, rest = self.good["id"], self.bad["id"], every - {self.good["id"], self.bad["id"]}
        for query, wanted in (("tag.team=a", {good}), ("tag.team=b", rest | {bad}), ("tag.team=b&tag.x=y%20z", rest | {bad}),
                              ("tag.team=a&tag.x=n", set()), ("reason=overlap", {self.skipped["id"]}),
                              ("reason=user", {self.cancelled["id"]}), ("reason=lock", set()),
                              ("node=node-1", every - {self.skipped["id"]}), ("node=node-2", set()), ("node=node", set()),
                              ("status=failed&tag.team=b&node=node-1", {bad}), ("job=long&reason=user", {self.cancelled["id"]})):
            with self.subTest(query):
                self.assertEqual(self.names(query), wanted)
        self.assertEqual(self.names("reason=overlap", f"{JOBS}/long/executions"), {self.skipped["id"]})

    def test_refused_filters(self):
        for query in ("reason=x", "reason=", "node=%zz", "tag.=x", "tag.a=%zz", "nodes=x"):
            with self.subTest(query):
                self.problem(self.node.get(f"{RUNS}?{query}"), 400, "MALFORMED")

    def csv(self, query=""):
        answer = self.node.get(f"{RUNS}?{query}", headers={"Accept": "text/csv"})
        self.assertEqual(answer.status, 200, answer)
        self.assertTrue(answer.headers["Content-Type"].startswith("text/csv"))
        return answer, list(csv.DictReader(io.StringIO(answer.body.decode(), newline="")))

    def test_csv_has_the_fields_of_json(self):
        answer, rows = self.csv("status=failed")
        run = self.bad
        self.assertEqual(rows, [{**{key: "" if run.get(key) is None else str(run[key]) for key in rows[0]}, "attempts": "1"}])
        self.assertEqual(rows[0]["exit_code"], "3")
        self.assertIn("Accept", answer.headers.get_all("Vary"))

    def test_csv_in_pages(self):
        seen, cursor = [], None
        while True:
            answer, rows = self.csv("limit=2" + (f"&cursor={cursor}" if cursor else ""))
            seen += [row["id"] for row in rows]
            cursor = answer.headers["X-Chronos-Next-Cursor"]
            if cursor is None:
                break
        self.assertEqual(seen, [run["id"] for run in self.node.executions()])


class JobListTest(ListCase):
    """Order and filters by the runs of jobs."""

    def list(self, query):
        names, cursor = [], None
        while True:
            answer = self.node.get(f"{JOBS}?{query}" + (f"&cursor={cursor}" if cursor else ""))
            self.assertEqual(answer.status, 200, answer)
            names += [job["name"] for job in answer.json["jobs"]]
            cursor = answer.json["next_cursor"]
            if cursor is None:
                return names

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.names = []
        for i in range(8):
            name = f"j{i * 5 % 8}"  # neither by name nor by age
            cls.names.append(name)
            cls.node.create(name=name, schedule=f"@at {rfc3339(time.time() + 3600 * (i + 1))}", tags={"odd": str(i % 2)},
                            command="true" if i % 3 else "false")
            cls.node.ended(cls.node.trigger(name)["id"])
        cls.node.create(name="a-new", schedule="@manually", command="true")

    def test_order(self):
        newest = self.names[::-1]
        for limit in (1, 3, 100):
            with self.subTest(limit):
                self.assertEqual(self.list(f"sort=last_run&limit={limit}"), newest + ["a-new"])
                self.assertEqual(self.list(f"sort=next_run&limit={limit}"), self.names + ["a-new"])
                self.assertEqual(self.list(f"sort=next_run&tag.odd=1&limit={limit}"), self.names[1::2])

    def test_filters(self):
        failed = [name for i, name in enumerate(self.names) if i % 3 == 0]
        self.assertEqual(self.list("last_status=failed"), failed[::-1])
        self.assertEqual(self.list("last_status=failed&limit=1&node=node-1"), failed[::-1])
        self.assertEqual(self.list("last_status=failed&sort=name"), sorted(failed))
        self.assertEqual(self.list("last_status=failed&sort=next_run"), failed)
        self.assertEqual(self.list("last_status=lost"), [])
        self.assertEqual(self.list("node=node-1&sort=name"), sorted(self.names))
        self.assertEqual(self.list("node=node-1"), self.names[::-1])
        self.assertEqual(self.list("node=other"), [])
        self.assertEqual(self.list("node=other&sort=name"), [])

    def test_the_index_follows(self):
        self.job("follows", command="test -e /no/such")
        self.assertNotIn("follows", self.list("last_status=failed"))
        self.node.ended(self.node.trigger("follows")["id"])
        self.assertEqual(self.list("last_status=failed")[0], "follows")
        self.node.patch(f"{JOBS}/follows", {"command": "true", "schedule": f"@at {rfc3339(time.time() + 1800)}"})
        self.assertEqual(self.list("sort=next_run")[0], "follows")
        self.node.ended(self.node.trigger("follows")["id"])
        self.assertNotIn("follows", self.list("last_status=failed"))
        self.assertEqual(self.list("node=node-1&last_status=success")[0], "follows")
        self.node.post("/api/v1/pauses", {"jobs": ["follows"]})
        wait_for(lambda: self.list("sort=next_run")[0] != "follows", "the order to follow the pause")
        self.node.delete(f"{JOBS}/follows")
        for query in ("sort=next_run", "sort=last_run", "node=node-1"):
            self.assertNotIn("follows", self.list(query))

    def test_refused(self):
        for query in ("sort=status", "last_status=running", "last_status=skipped", "last_status=x", "node=" + "x" * 100):
            with self.subTest(query):
                self.problem(self.node.get(f"{JOBS}?{query}"), 400, "MALFORMED")
        cursor = self.node.get(f"{JOBS}?sort=last_run&limit=1").json["next_cursor"]
        self.problem(self.node.get(f"{JOBS}?sort=next_run&cursor={cursor}"), 400, "MALFORMED", "another list")


class FilteredTest(ListCase):
    """Pages of filtered lists against a model, while jobs come, change, get other names and go."""

    FILTERS = {
        "tag.team=a": lambda job: job["tags"].get("team") == "a",
        "enabled=false": lambda job: not job["enabled"],
        "q=NIGHT": lambda job: "night" in job["name"] or "night" in job["description"].lower(),
        "tag.team=b&enabled=true&name=f-1": lambda job: job["tags"].get("team") == "b" and job["enabled"] and job["name"].startswith("f-1"),
        "executor=http": lambda job: False,
    }

    def listed(self, query, limit):
        names, cursor = [], ""
        while cursor is not None:
            answer = self.node.get(f"{JOBS}?{query}&limit={limit}&fields=name" + (f"&cursor={cursor}" if cursor else ""))
            self.assertEqual(answer.status, 200, answer)
            names += [job["name"] for job in answer.json["jobs"]]
            cursor = answer.json["next_cursor"]
        return names

    def change(self, chance, jobs):
        name = f"f-{chance.randrange(30)}" + chance.choice(("", "-night"))
        wanted = {"tags": chance.choice(({}, {"team": "a"}, {"team": "b", "x": "y"})), "enabled": chance.random() < 0.7,
                  "description": chance.choice(("", "runs each Night", 'has "quotes"'))}
        if name not in jobs:
            jobs[name] = self.job(name, **wanted)
        elif chance.random() < 0.3:
            self.assertEqual(self.node.delete(f"{JOBS}/{name}").status, 204)
            del jobs[name]
        else:
            new_name = f"{name}-x" if chance.random() < 0.2 and f"{name}-x" not in jobs else name
            answer = self.node.patch(f"{JOBS}/{name}", {"name": new_name, **wanted})
            self.assertEqual(answer.status, 200, answer)
            del jobs[name]
            jobs[new_name] = answer.json

    def test_pages_follow_changes(self):
        chance, jobs = random.Random(5), {}
        for step in range(150):
            self.change(chance, jobs)
            query, matches = chance.choice(list(self.FILTERS.items()))
            with self.subTest(query, step=step):
                self.assertEqual(self.listed(query, chance.choice((1, 3, 100))), sorted(name for name, job in jobs.items() if matches(job)))


if __name__ == "__main__":
    unittest.main()
