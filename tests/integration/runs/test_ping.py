# ctest: tier=ci once
"""Pings as real senders make them, on each node, and while a node stands still. tests/world/test_ping.py has the rules."""
import signal
import socket
import unittest

from support.clock import Clock
from support.harness import Node, wait_for
from support.members import Cluster, QuickCluster
from support.pings import PingCase
from support.cases.auth import Guarded, bearer


class PingTest(PingCase):
    def test_methods_and_output(self):
        with Node() as node:
            url = self.create(node)
            opened = node.trigger("nas")["id"]
            self.assertEqual(node.request("HEAD", url + "/start").status, 200)
            self.assertEqual(node.execution(opened)["status"], "running")
            # As `curl --data-binary` sends it, and from a page of another origin.
            form = {"Content-Type": "application/x-www-form-urlencoded", "Origin": "http://elsewhere.example", "Host": "elsewhere.example"}
            self.assertEqual(node.request("POST", url + "/log", b"half\n", headers=form).status, 200)
            self.assertEqual(node.execution(opened)["output"], "half\n")
            self.assertEqual(node.get(f"/api/v1/executions/{opened}/output").body, b"half\n")
            self.assertEqual(node.request("POST", url + "/3", b"x" * 20000, headers=form).status, 200)
            run = node.ended(opened)
            self.assertEqual((run["status"], run["exit_code"], run["output_bytes"], run["output_truncated"]), ("failed", 3, 20005, False))
            self.assertEqual(run["output"], "half\n" + "x" * 20000)
            self.assertGreaterEqual(run["duration_ms"], 0)
            self.assertEqual(node.request("POST", url + "?create=1&rid=7", b"\xff\x00", headers=form).status, 200)  # parameters of other monitors
            self.assertEqual(self.newest(node)["trigger"], "manual")

    def test_only_the_key_counts(self):
        with Guarded() as node:
            node.headers = bearer(1)
            url = self.create(node)
            node.headers = {}
            self.assertEqual(node.get(url).status, 200)
            self.assertEqual(node.post(url, b"x").status, 200)
            self.assertEqual(node.get("/api/v1/jobs/nas").status, 401)
            self.assertEqual(node.get("/ping").status, 401)
            self.assertEqual(node.get(url[:-1] + ("a" if url[-1] != "a" else "b")).status, 404)
            self.assertEqual(node.get("/ping/x").status, 404)
            self.assertEqual(node.delete("/api/v1/jobs/nas", headers=bearer(1)).status, 204)
            self.assertEqual(node.get(url).status, 404)

    def test_every_node_takes_pings(self):
        with Cluster().with_elections() as cluster:
            url = self.create(cluster.leader())
            for node in cluster.nodes:
                self.assertEqual(node.get(url).status, 200)  # also where the job is not known yet
            keep = cluster.followers()[0]
            for node in cluster.nodes:
                if node is not keep:
                    node.kill9()
            wait_for(lambda: keep.get(url).status == 503, "the node to see that nobody leads")


class Senders(PingCase):
    def test_put_and_a_slash_at_the_end(self):
        with Guarded() as node:
            node.headers = bearer(1)
            url = self.create(node)
            for method, what, status in (("PUT", "", "success"), ("GET", "/", "success"), ("PUT", "/fail/", "failed"), ("POST", "/2/", "failed")):
                opened = node.trigger("nas")["id"]
                with socket.create_connection(("127.0.0.1", node.port)) as sender:
                    sender.sendall(f"{method} {url}{what} HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n".encode())
                    self.assertIn(b" 200 ", sender.recv(100))
                self.assertEqual(node.ended(opened)["status"], status)
            self.assertEqual(node.get("/api/v1/jobs/").status, 404)

    def test_a_long_body_keeps_its_beginning_and_end(self):
        body = ("begin" + "ä" * 1_500_000 + "the end").encode()
        plain = f"Content-Length: {len(body)}\r\n\r\n".encode() + body
        pieces = [body[at:at + 700_001] for at in range(0, len(body), 700_001)] + [b""]
        chunked = b"Transfer-Encoding: chunked\r\n\r\n" + b"".join(b"%x\r\n%s\r\n" % (len(piece), piece) for piece in pieces)
        with Node() as node, socket.create_connection(("127.0.0.1", node.port)) as sender:
            url = self.create(node)
            for rest in (plain, chunked, plain):  # on one connection
                opened = node.trigger("nas")["id"]
                sender.sendall(f"POST {url}/fail HTTP/1.1\r\nHost: a\r\n".encode() + rest)
                self.assertIn(b"Ping-Body-Limit: 20480\r\n", sender.recv(4096))
                run = node.ended(opened)
                self.assertEqual(run["output_bytes"], len(body))
                self.assertEqual(run["output"], f"begin{'ä' * 5117}\n... {len(body) - 20478} bytes left out ...\n{'ä' * 5116}the end")
            sender.sendall(f"POST {url} HTTP/1.1\r\nHost: a\r\nContent-Length: {2 ** 28 + 1}\r\n\r\n".encode())
            self.assertIn(b" 413 ", sender.recv(100))


class Keys(PingCase):
    def test_renewal(self):
        with QuickCluster() as cluster:
            node = cluster.followers()[0]
            old = self.create(node)
            before = node.get("/api/v1/jobs/nas").json
            opened = node.trigger("nas")["id"]
            after = node.post("/api/v1/jobs/nas/renew-ping-url").json
            self.assertEqual((node.get(old).status, node.get(after["ping_url"]).status, after["version"]), (404, 200, 1))
            self.assertEqual(node.ended(opened)["status"], "success")
            again = node.put("/api/v1/jobs/nas", before).json
            self.assertEqual(again["ping_url"], after["ping_url"])
            self.assertIn("keeps the URL", again["warnings"][0])
            self.assertNotIn(after["ping_url"][6:].encode(), node.get("/api/v1/audit").body)
            node.create(name="shell", schedule="@manually", command="true")
            self.problem(node.post("/api/v1/jobs/shell/renew-ping-url"), 409, "CONFLICT", "no ping_url")


class Outages(PingCase):
    def test_the_node_does_not_run(self):
        with Clock() as clock, Node(clock=clock) as node:
            self.outlast(node, lambda: node.process.send_signal(signal.SIGSTOP), lambda: node.process.send_signal(signal.SIGCONT))

    def test_a_failover_adds_only_its_own_time(self):
        idle_s = 120
        with Clock() as clock, Cluster(clock=clock).with_elections() as cluster:
            node = cluster.followers()[0]
            self.create(node, ping={"grace": "1h"})
            opened = node.trigger("nas")["id"]
            for _ in range(idle_s):  # without a change, and in steps that are no stall
                clock.step(1)
                wait_for(lambda: node.get("/api/v1/jobs/nas?consistent=true").status == 200, "the leader to answer")
            deadline, killed = self.deadline(node, opened), clock.now()
            cluster.leader().kill9()
            node = cluster.settle()
            node.ended(node.trigger(node.create(name="after", schedule="@manually", command="true")["name"])["id"])
            self.assertLess(self.deadline(node, opened) - deadline, clock.now() - killed + idle_s / 2)


if __name__ == "__main__":
    unittest.main()
