# ctest: tier=ci once timeout=600
"""GET /api/v1/events and followed output: the same on every node, resumed on another one, ended by a stop."""
import http.client
import socket
import threading
import unittest

from support.clock import Clock
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.members import QUIET, Cluster, write
from support.cases.https import HttpsCase
from support.cases.events import Listener, is_job

NUMBERS = "".join(f"{i}\n" for i in range(1, 200001)).encode()  # output of `seq 1 200000`


class Events(TestCase):
    def test_resumed_on_other_nodes(self):
        """One listener stays, another one changes its node again and again: both hear the same."""
        with Cluster() as cluster:
            runs = [write(cluster.nodes[0], **{**QUIET, "name": f"job-{i}"})["id"] for i in range(3)]

            def work():
                for i in range(60):
                    cluster.nodes[i % 3].trigger(runs[i % 3])
                write(cluster.nodes[0], **QUIET, name="end")

            with Listener(cluster.nodes[0], "?topic=job,run") as staying:
                wandering, heard = Listener(cluster.nodes[1], "?topic=job,run", staying_id(staying)), []
                worker = threading.Thread(target=work)
                worker.start()
                at = 1
                while not heard or not is_job("end")(heard[-1][1]):
                    if len(heard) % 7 == 6:
                        at += 1
                        wandering.close()
                        wandering = Listener(cluster.nodes[at % 3], "?topic=job,run", wandering.last)
                    message = wandering.read()
                    self.assertNotEqual(message["topic"], "reset")
                    heard.append((wandering.last, message))
                wandering.close()
                worker.join()
                expected = staying.until(is_job("end"))
                self.assertEqual([i for i, _ in heard], [i for i, _ in expected])
                self.assertEqual(heard, expected)
                self.assertGreater(len(heard), 60)

    def test_a_node_dies_and_comes_back(self):
        with Cluster() as cluster:
            follower = cluster.followers()[0]
            other = next(n for n in cluster.nodes if n is not follower)
            listener = Listener(follower, "?topic=job")
            write(other, **QUIET, name="first")
            last = listener.until(is_job("first"))[-1][0]
            follower.kill9()
            write(other, **QUIET, name="second")
            with Listener(other, "?topic=job", last) as resumed:
                self.assertEqual(resumed.read()["name"], "second")
            follower.begin()
            cluster.settle()
            with Listener(follower, "?topic=job", last) as resumed:  # it keeps no events over a restart
                message = resumed.read()
                self.assertTrue(message == {"topic": "reset"} or message.get("name") == "second", message)

    def test_the_cluster(self):
        with Cluster().with_elections() as cluster:
            leader = cluster.leader()
            follower = cluster.followers()[0]
            with Listener(follower, "?topic=cluster") as listener:
                message = listener.read()
                self.assertEqual(message["leader_id"], leader.name)
                self.assertEqual([n["id"] for n in message["nodes"]], [n.name for n in cluster.nodes])
                leader.kill9()
                heard = listener.until(lambda m: m["leader_id"] not in (None, leader.name))
                self.assertGreater(heard[-1][1]["term"], message["term"])
                answer = wait_for(lambda: (a := follower.post("/api/v1/pauses", {})).status == 201 and a, "the pause")
                listener.until(lambda m: [p["id"] for p in m["pauses"]] == [answer.json["id"]])

    def test_a_stop_ends_streams(self):
        with Node() as node:
            node.create(name="a", schedule="@manually", command="true")
            with Listener(node) as listener:
                node.terminate()
                while listener.read() is not None:
                    pass
                self.assertEqual(node.wait_exit(), 0)

    def test_comments(self):
        with Clock() as clock, Node(clock=clock) as node, Listener(node, "?topic=job") as listener:
            node.create(name="a", schedule="@manually", command="true")
            listener.until(is_job("a"))
            clock.step(15)  # the interval of comments
            while not (line := listener.answer.readline()).startswith(b":"):
                self.assertTrue(line, "the stream has ended")
            node.create(name="b", schedule="@manually", command="true")
            listener.until(is_job("b"))


def staying_id(listener):
    """The position at which the stream begins."""
    while listener.last is None:
        line = listener.answer.readline().decode()
        if line.startswith("id: "):
            listener.last = line[4:].rstrip("\n")
    return listener.last


class Followed(TestCase):
    def follow(self, node, run, query=""):
        return node.get(f"/api/v1/executions/{run}/output?follow=true{query}", timeout=DEADLINE_S)

    def test_on_every_node_with_retries(self):
        with Cluster() as cluster:
            go = cluster.nodes[0].work / "go"
            command = (f'echo begin $CHRONOS_ATTEMPT; while [ ! -e {go} ]; do sleep 0.05; done; echo end $CHRONOS_ATTEMPT; '
                       '[ "$CHRONOS_ATTEMPT" = 2 ]')
            job = write(cluster.nodes[0], name="twice", schedule="@manually", executor="shell", config={"command": command},
                        retry_policy={"max_attempts": 2, "initial_interval": "100ms"})["id"]
            run = cluster.nodes[0].trigger(job)["id"]
            answers = {}
            workers = [threading.Thread(target=lambda n=n: answers.update({n.name: self.follow(n, run)})) for n in cluster.nodes]
            for node in cluster.nodes:
                wait_for(lambda: node.get(f"/api/v1/executions/{run}").status == 200, "the node to know the run")
            for worker in workers:
                worker.start()
            wait_for(lambda: cluster.nodes[0].execution(run)["status"] == "running", "the run to begin")
            self.assertEqual(answers, {})
            go.touch()
            for worker in workers:
                worker.join()
            expected = b"begin 1\nend 1\nbegin 2\nend 2\n"
            for node in cluster.nodes:
                self.assertEqual(answers[node.name].body, expected)
                for offset in (0, 3, len("begin 1\nend 1\n"), 17, len(expected), 1000):
                    self.assertEqual(self.follow(node, run, f"&offset={offset}").body, expected[offset:])
                self.assertEqual(self.follow(node, run, "&attempt=1").body, b"begin 1\nend 1\n")
                self.assertEqual(self.follow(node, run, "&attempt=2&offset=8").body, b"end 2\n")
            self.problem(self.follow(cluster.nodes[0], run, "&limit=5"), 400, "MALFORMED", "exclude each other")

    def test_an_attempt_without_output_ends_before_the_retry(self):
        with Node() as node:
            job = node.create(name="mute", schedule="@manually", command="false", retry_policy={"max_attempts": 2, "initial_interval": "5m"})
            run = node.trigger(job["id"])["id"]
            wait_for(lambda: node.execution(run).get("attempts") and node.execution(run)["status"] == "pending", "the wait for the retry")
            self.assertEqual(self.follow(node, run, "&attempt=1").body, b"")

    def test_it_comes_while_the_run_goes_on(self):
        with Node() as node:
            go = node.work / "go"
            job = node.create(name="slow", schedule="@manually", command=f"echo one; while [ ! -e {go} ]; do sleep 0.05; done; echo two")
            run = node.trigger(job["id"])["id"]
            connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=DEADLINE_S)
            connection.request("GET", f"/api/v1/jobs/slow/executions/{run}/output?follow=true")
            answer = connection.getresponse()
            self.assertEqual(answer.readline(), b"one\n")
            go.touch()
            self.assertEqual(answer.read(), b"two\n")
            connection.close()

    def test_a_node_that_stops(self):
        with Node("server: {shutdown_timeout: 1s}\n") as node:
            node.create(name="slow", schedule="@manually", command="echo one; exec sleep 600")
            run = node.trigger("slow")["id"]
            connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=DEADLINE_S)
            connection.request("GET", f"/api/v1/executions/{run}/output?follow=true")
            answer = connection.getresponse()
            self.assertEqual(answer.readline(), b"one\n")
            node.stop()
            with self.assertRaises((http.client.IncompleteRead, OSError)):  # not an end, which says that the run has ended
                answer.read()
            connection.close()

    def test_no_more_than_a_node_can_follow(self):  # OUTPUT_FOLLOWERS_MAX
        with Node() as node:
            node.create(name="slow", schedule="@manually", command="exec sleep 600")
            run = node.trigger("slow")["id"]
            request = f"GET /api/v1/executions/{run}/output?follow=true HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()
            sockets = [socket.create_connection(("127.0.0.1", node.port)) for _ in range(512)]
            for connection in sockets:
                connection.sendall(request)
                self.assertIn(b" 200 ", connection.recv(4096))
            self.problem(self.follow(node, run), 503, "OVERLOADED", "has its 512 followers of output")
            for connection in sockets:
                connection.close()


class Secured(HttpsCase):
    def token(self, node, name, **scope):
        answer = node.post("/api/v1/tokens", {"name": name, "role": "viewer", **scope})
        self.assertEqual(answer.status, 201, answer)
        return answer.json["token"]

    def test_a_stream_ends_with_its_token(self):
        node = self.node().start()
        with Listener(node, "?topic=job", token=self.token(node, "page", name_prefix="a-")) as listener, \
                Listener(node, "?topic=job", token=self.token(node, "other")) as other:
            for name in ("b-1", "a-1"):
                node.create(name=name, schedule="@manually", command="true")
            self.assertEqual([m["name"] for _, m in listener.until(is_job("a-1"))], ["a-1"])
            self.assertEqual([m["name"] for _, m in other.until(is_job("a-1"))], ["b-1", "a-1"])
            self.assertEqual(node.delete("/api/v1/tokens/page").status, 204)
            self.assertIsNone(listener.read())
            node.create(name="a-2", schedule="@manually", command="true")
            self.assertEqual(other.read()["name"], "a-2")

    def test_output(self):
        node = self.node("output: {captured_bytes: 4MiB}\n").start()
        go = node.work / "go"
        node.create(name="slow", schedule="@manually", command=f"seq 1 200000; while [ ! -e {go} ]; do sleep 0.05; done; echo late")
        run = node.trigger("slow")["id"]
        path = f"/api/v1/executions/{run}/output?follow=true"
        connection = http.client.HTTPSConnection("127.0.0.1", node.port, timeout=DEADLINE_S, context=node.tls)
        connection.request("GET", path, headers={"Authorization": f"Bearer {self.token(node, 'page')}"})
        answer = connection.getresponse()
        self.assertTrue(answer.read(len(NUMBERS)) == NUMBERS)
        self.assertEqual(node.delete("/api/v1/tokens/page").status, 204)
        with self.assertRaises((http.client.IncompleteRead, OSError)):  # not an end, which says that the run has ended
            answer.read()
        connection.close()
        go.touch()
        self.assertTrue(node.get(path).body == NUMBERS + b"late\n")


if __name__ == "__main__":
    unittest.main(verbosity=2)
