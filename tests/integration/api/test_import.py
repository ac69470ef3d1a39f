# ctest: tier=ci timeout=180
"""Exports and imports of jobs as lines of JSON."""
import json
import socket
import unittest

from support.harness import Node, TestCase, wait_for

JOBS = "/api/v1/jobs"
IMPORT_NAMELESS_MAX = 10000  # core/lib/base/limits.h
JOB_IMPORTS_MAX = 4  # core/lib/base/limits.h


def lines_of(body):
    return [json.loads(line) for line in body.splitlines()]


class ImportCase(TestCase):
    """One node for all tests of a class; each test uses its own names."""

    @classmethod
    def setUpClass(cls):
        cls.node = Node("server: {http: {max_body_bytes: 2MiB}}\n")
        cls.addClassCleanup(cls.node.close)
        cls.node.start()

    def send(self, body, query=""):
        """Returns the results in the order of the lines."""
        if not isinstance(body, (str, bytes)):
            body = "\n".join(json.dumps(job) for job in body)
        body = body.encode() if isinstance(body, str) else body
        answer = self.node.request("POST", f"{JOBS}:import{query}", body=body, headers={"Content-Type": "application/x-ndjson"})
        self.assertEqual((answer.status, answer.headers["Content-Type"]), (200, "application/x-ndjson"), answer.body)
        return sorted(lines_of(answer.body), key=lambda result: result["line"])

    def export(self, query):
        answer = self.node.get(f"{JOBS}:export?{query}")
        self.assertEqual((answer.status, answer.headers["Content-Type"]), (200, "application/x-ndjson"), answer.body)
        return answer.body

    @staticmethod
    def results(results):
        return [result["result"] for result in results]


def job(name, **more):
    return {"name": name, "schedule": "@manually", "command": "true", **more}


class RoundTripTest(ImportCase):
    def test_an_export_can_be_imported(self):
        self.send([job("trip-a", description="line 1\nline 2", tags={"team": "trips"}),
                   job("trip-b", schedule="@daily", enabled=False, tags={"team": "trips"})])
        text = self.export("tag.team=trips")
        self.assertEqual([line["name"] for line in lines_of(text)], ["trip-a", "trip-b"])
        self.assertEqual(self.results(self.send(text, "?on_conflict=replace")), ["unchanged"] * 2)
        for name in ("trip-a", "trip-b"):
            self.assertEqual(self.node.delete(f"{JOBS}/{name}").status, 204)
        for result in self.send(text):
            self.assertEqual(result["result"], "created")
            self.assertEqual(self.node.get(f"{JOBS}/{result['id']}").json["name"], result["name"])
        keep = ("name", "description", "schedule", "enabled", "config", "tags")
        before, after = ([{key: line.get(key) for key in keep} for line in lines_of(body)] for body in (text, self.export("tag.team=trips")))
        self.assertEqual(sorted(before, key=str), sorted(after, key=str))

    def test_filters_of_an_export(self):
        self.send([job("filter-a", tags={"kind": "x"}), job("filter-b"), job("filter-c", enabled=False)])
        for query, names in (("name=filter-", "abc"), ("name=filter-&tag.kind=x", "a"), ("name=filter-&enabled=false", "c"), ("q=filter-B", "b")):
            self.assertEqual([line["name"][-1] for line in lines_of(self.export(query))], list(names), query)
        self.problem(self.node.get(f"{JOBS}:export?nam=x"), 400, "MALFORMED")

    def test_a_long_export_comes_in_pieces(self):
        count = 600
        self.send([job(f"long-{i}", description="x" * 2000) for i in range(count)])
        self.assertEqual([line["name"] for line in lines_of(self.export("name=long-"))].sort(), [f"long-{i}" for i in range(count)].sort())


class ConflictTest(ImportCase):
    def test_what_happens_to_a_job_that_exists(self):
        self.send([job("there", description="old")])
        lines = [job("there", description="new")]
        failed = self.send(lines)[0]
        self.assertEqual((failed["line"], failed["name"], failed["result"], failed["problem"]["code"]), (1, "there", "failed", "NAME_TAKEN"))
        self.assertEqual(self.results(self.send(lines, "?on_conflict=skip")), ["skipped"])
        self.assertEqual(self.results(self.send(lines, "?on_conflict=replace&dry_run=true")), ["replaced"])
        self.assertEqual(self.node.get(f"{JOBS}/there").json["description"], "old")
        self.assertEqual(self.results(self.send(lines, "?on_conflict=replace")), ["replaced"])
        self.assertEqual(self.node.get(f"{JOBS}/there").json["description"], "new")
        self.assertEqual(self.results(self.send(lines, "?on_conflict=replace")), ["unchanged"])

    def test_a_name_twice(self):
        twice = [job("twice", description="a"), job("twice", description="b")]
        self.assertEqual(sorted(self.results(self.send(twice))), ["created", "failed"])
        self.assertIn("created", self.results(self.send([job("double"), job("double", description="b")], "?on_conflict=replace")))

    def test_a_dry_run_creates_nothing(self):
        results = self.send([job("dry-a"), job("dry-b", schedule="nonsense")], "?dry_run=true")
        self.assertEqual(self.results(results), ["created", "failed"])
        self.assertNotIn("id", results[0])
        self.assertEqual(self.export("name=dry-"), b"")


class LineTest(ImportCase):
    def test_each_line_has_its_result(self):
        text = b"\xef\xbb\xbf" + b"\r\n".join((json.dumps(job("ok-1")).encode(), b"", b"{broken", b"[1]", b'{"name": "no-schedule", "command": "true"}',
                                                json.dumps(job("ok-2")).encode(), b"  "))
        results = self.send(text)
        self.assertEqual([(result["line"], result["result"]) for result in results],
                         [(1, "created"), (3, "failed"), (4, "failed"), (5, "failed"), (6, "created")])
        self.assertEqual([result["problem"]["code"] for result in results if "problem" in result], ["MALFORMED", "MALFORMED", "INVALID"])
        self.assertEqual(results[3]["problem"]["errors"][0]["field"], "/schedule")

    def test_jobs_may_depend_on_later_lines(self):
        chain = [job(f"chain-{i}", **({"schedule": None, "depends_on": [f"chain-{i + 1}"]} if i < 5 else {})) for i in range(6)]
        self.assertEqual(set(self.results(self.send(chain))), {"created"})
        lost = self.send([job("lost", schedule=None, depends_on=["nobody"])])[0]
        self.assertEqual((lost["result"], lost["problem"]["errors"][0]["field"]), ("failed", "/depends_on/0"))

    def test_a_long_chain_in_reverse_order(self):
        chain = [job(f"long-{i}", **({"schedule": None, "depends_on": [f"long-{i + 1}"]} if i < 150 else {})) for i in range(151)]
        self.assertEqual(self.results(self.send(chain)), ["created"] * len(chain))

    def test_a_text_without_jobs_ends_early(self):
        results = self.send(b"1\n" * 500000)
        self.assertIn(len(results), range(IMPORT_NAMELESS_MAX + 1, IMPORT_NAMELESS_MAX + 100))
        self.assertIn("the import ends here", results[-1]["problem"]["detail"])

    def test_requests_that_are_no_import(self):
        for query, body, status in (("?on_conflict=maybe", b"{}", 400), ("?force=true", b"{}", 400), ("", b"", 400), ("", b"x" * (3 << 20), 413)):
            answer = self.node.request("POST", f"{JOBS}:import{query}", body=body, headers={"Content-Type": "application/x-ndjson"})
            self.assertEqual(answer.status, status, (query, answer.body[:200]))
        answer = self.node.request("POST", f"{JOBS}:import", body=b"a=b", headers={"Content-Type": "application/x-www-form-urlencoded"})
        self.problem(answer, 415, "UNSUPPORTED_MEDIA")


class LimitTest(ImportCase):
    def test_no_more_imports_at_once(self):
        """Clients that do not read their results keep their imports waiting."""
        body = b'{"name":"a"}\n' * 80000
        head = (f"POST {JOBS}:import HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\n"
                f"Content-Length: {len(body)}\r\n\r\n").encode()
        slow = [socket.create_connection(("127.0.0.1", self.node.port)) for _ in range(JOB_IMPORTS_MAX)]
        for connection in slow:
            self.addCleanup(connection.close)
            connection.sendall(head + body)
        for connection in slow:  # the question below is an import, too, and must not take the place of one of them
            self.assertEqual(connection.recv(12, socket.MSG_PEEK), b"HTTP/1.1 200")

        def refused():
            answer = self.node.request("POST", f"{JOBS}:import", body=b"1", headers={"Content-Type": "application/x-ndjson"})
            return answer if answer.status != 200 else None
        self.problem(wait_for(refused, "the limit"), 503, "OVERLOADED")
        for connection in slow:
            connection.close()
        wait_for(lambda: refused() is None, "the end of the imports")


if __name__ == "__main__":
    unittest.main()
