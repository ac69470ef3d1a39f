# ctest: tier=ci
"""From feature level 2 each change in the log has the client that sent it, its address and the request's id."""
import unittest

from support.harness import Node, TestCase, wait_for

QUIET = {"schedule": "@manually", "command": "true"}


def log_bytes(node):
    folder = node.data_dir / "log"
    return b"".join(path.read_bytes() for path in folder.iterdir() if path.is_file())


class Origin(TestCase):
    def test_a_change_names_its_request(self):
        with Node() as node:
            wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "feature level 3")
            made = node.post("/api/v1/jobs", {"name": "traced", **QUIET}, headers={"X-Request-Id": "trace-4711"})
            self.assertEqual(made.status, 201)
            refused = node.post("/api/v1/jobs", {"name": "traced", **QUIET}, headers={"X-Request-Id": "trace-4712"})
            self.assertEqual(refused.status, 409)
            self.assertEqual(node.stop(), 0)
            written = log_bytes(node)
            self.assertIn(b"trace-4711", written)
            self.assertIn(b"127.0.0.1", written)


if __name__ == "__main__":
    unittest.main()
