#!/usr/bin/env python3
# ctest: tier=ci once
"""What holds for requests and answers of every kind: bodies that are left out, PUTs that create, fields, pages, and names."""
import unittest

from support.harness import Node, TestCase, wait_for
from support.members import QUIET, Member

JOBS, RUNS, CLUSTER = "/api/v1/jobs", "/api/v1/executions", "/api/v1/cluster"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


class Requests(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node().start()
        cls.addClassCleanup(cls.node.close)

    def test_an_empty_body_is_of_no_type(self):
        """The request of `curl -d ''`."""
        self.node.create(name="form", schedule="@manually", command="exec sleep 60")
        for path, status in ((f"{JOBS}/form/disable", 200), (f"{JOBS}/form/enable", 200), (f"{JOBS}/form/trigger", 202),
                             (f"{CLUSTER}/snapshots", 201)):
            with self.subTest(path=path):
                self.assertEqual(self.node.post(path, b"", headers=FORM).status, status)
        run = self.node.executions("form")[0]["id"]
        self.assertEqual(self.node.post(f"{RUNS}/{run}/cancel", b"", headers=FORM).status, 202)
        self.problem(self.node.post(f"{CLUSTER}/transfer-leadership", b"", headers=FORM), 409, "CONFLICT")
        self.problem(self.node.post(f"{JOBS}/form/trigger", b"{}", headers=FORM), 415, "UNSUPPORTED_MEDIA")
        self.assertEqual(self.node.request("DELETE", f"{JOBS}/form", b"", headers=FORM).status, 204)

    def put_new(self, path, **job):
        return self.node.put(f"{JOBS}/{path}", {**QUIET, **job}, headers={"If-None-Match": "*"})

    def test_put_creates_what_is_not_there(self):
        self.problem(self.node.put(f"{JOBS}/new", {**QUIET, "name": "new"}), 404, "NOT_FOUND")
        made = self.put_new("new", name="new", description="first")
        self.assertEqual((made.status, made.headers["ETag"], made.headers["Location"]), (201, '"1"', f"{JOBS}/{made.json['id']}"))
        for name in ("new", made.json["id"]):
            self.problem(self.put_new(name, name="new", description="second"), 412, "VERSION_MISMATCH")
        self.problem(self.put_new("new", schedule="wrong"), 412, "VERSION_MISMATCH")
        self.assertEqual(self.node.get(f"{JOBS}/new").json["description"], "first")
        self.problem(self.put_new("other", name="another"), 422, "INVALID", field="/name")
        self.assertEqual(self.put_new("other").json["name"], "other")
        self.assertEqual(self.node.put(f"{JOBS}/dry?dry_run=true", {**QUIET, "name": "dry"}, headers={"If-None-Match": "*"}).status, 200)
        self.problem(self.node.get(f"{JOBS}/dry"), 404, "NOT_FOUND")

    def test_preconditions_of_a_put(self):
        self.node.create(name="held", **QUIET)
        for headers in ({"If-None-Match": '"1"'}, {"If-None-Match": '"*"'}, {"If-None-Match": "*", "If-Match": '"1"'}):
            with self.subTest(headers=headers):
                self.problem(self.node.put(f"{JOBS}/held", {**QUIET, "name": "held"}, headers=headers), 400, "MALFORMED")

    def test_fields_that_nobody_takes(self):
        self.node.create(name="fields", **QUIET)
        for path in (f"{JOBS}/fields/trigger", f"{JOBS}/fields/enable", f"{JOBS}/fields/disable", f"{CLUSTER}/snapshots",
                     f"{CLUSTER}/transfer-leadership"):
            with self.subTest(path=path):
                self.problem(self.node.post(path, {"colour": "red"}), 422, "INVALID", field="/colour")
        self.assertEqual(self.node.post(f"{CLUSTER}/snapshots", {}).status, 201)

    def test_a_refusal_has_a_sentence(self):
        document = self.problem(self.node.post(f"{CLUSTER}/join", {}), 422, "INVALID")
        self.assertTrue(document["detail"].startswith("node_id: must be"), document)
        self.assertTrue(document["detail"].endswith("; and 1 more"), document)

    def test_short_lists_have_pages(self):
        for name in ("first", "second"):
            self.node.create(name=name, **QUIET)
            self.assertEqual(self.node.post(f"{CLUSTER}/snapshots").status, 201)
        for path, member, key, least in ((f"{CLUSTER}/snapshots", "snapshots", "id", 2), ("/api/v1/executors", "executors", "name", 2),
                                         (f"{CLUSTER}/nodes", "nodes", "id", 1)):
            with self.subTest(path=path):
                whole = self.node.get(path).json
                self.assertIsNone(whole["next_cursor"])
                keys, query = [], "limit=1"
                while query:
                    page = self.node.get(f"{path}?{query}").json
                    self.assertEqual(len(page[member]), 1)
                    keys.append(page[member][0][key])
                    query = page["next_cursor"] and f"limit=1&cursor={page['next_cursor']}"
                self.assertEqual(keys, [row[key] for row in whole[member]])
                self.assertGreaterEqual(len(keys), least)
                self.problem(self.node.get(f"{path}?limit=0"), 400, "MALFORMED")

    def test_both_paths_write_a_snapshot(self):
        for path in ("snapshot", "snapshots"):
            made = self.node.post(f"{CLUSTER}/{path}").json["id"]
            self.assertEqual(self.node.request("HEAD", f"{CLUSTER}/snapshots/{made}").status, 200)


class Members(TestCase):
    def test_members_are_shown_alike(self):
        first, second = Member(1, bootstrap=True), Member(2)
        self.addCleanup(first.close)
        self.addCleanup(second.close)
        first.start()
        second.begin()
        joined = wait_for(lambda: (a := first.post(f"{CLUSTER}/join", {"node_id": second.name, "address": second.raft})).status == 200 and a.json,
                          "the second node to be admitted")
        status = wait_for(lambda: (s := first.status()) and all(p["voter"] for p in s["peers"]) and s, "both to vote")
        self.assertEqual(status["nodes"], status["peers"])
        for answer in (joined, status):
            self.assertEqual([n["node_id"] for n in answer["nodes"]], [n["id"] for n in answer["nodes"]])
        self.assertEqual([n["version"] for n in status["nodes"]], [n["version"] for n in joined["nodes"][:1]] * 2)
        first.create(name="long", schedule="@manually", command="exec sleep 60", placement="all")
        wait_for(lambda: len([n for n in first.get(f"{CLUSTER}/nodes").json["nodes"] if n["capacity"]]) == 2, "both to take runs")
        first.trigger("long")
        wait_for(lambda: [r["status"] for r in first.executions("long")] == ["running"] * 2, "a run on each node")
        leaving = first.delete(f"{CLUSTER}/nodes/{second.name}")
        listed = first.get(f"{CLUSTER}/nodes").json["nodes"][1]
        self.assertEqual((leaving.status, leaving.json["node_id"], set(leaving.json)), (202, second.name, set(listed)))
        self.assertEqual(leaving.json["executors"], listed["executors"])


if __name__ == "__main__":
    unittest.main()
