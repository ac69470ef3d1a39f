# ctest: tier=ci once
"""What needs attention, the timeline, lines of output and facts about nodes, from real nodes; chronosctl status and top."""
import fcntl
import json
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time
import unittest

from support.clock import Clock
from support.findings import in_need, of_kind
from support.harness import BUILD, DEADLINE_S, Node, Receiver, TestCase, instant, rfc3339, wait_for
from support.members import QuickCluster

CTL = str(BUILD / "bin" / "chronosctl")
HOUR_S = 3600
MORNING = instant("2035-01-01T09:05:00Z")  # no hour begins and no job is due during a test


def ctl(node, *words):
    done = subprocess.run([CTL, "--server", f"127.0.0.1:{node.port}", *words], capture_output=True, text=True, timeout=DEADLINE_S,
                          env={"PATH": os.environ["PATH"]})
    assert done.returncode == 0, done
    return done.stdout


class Overview(TestCase):
    def failing(self, node, command="echo begin; echo 'FATAL: too many clients'; exit 3"):
        job = node.create(name="backup", schedule="@manually", command=command)["id"]
        for _ in range(2):
            self.assertEqual(node.ended(node.trigger(job)["id"])["status"], "failed")
        return job

    def timeline(self, node):
        begin = node.clock.now() // HOUR_S * HOUR_S
        answer = node.get(f"/api/v1/timeline?from={rfc3339(begin - HOUR_S)}&until={rfc3339(begin + 2 * HOUR_S)}&step_ms=3600000")
        self.assertEqual(answer.status, 200, answer)
        return answer.json["buckets"]

    def test_it_survives_a_start(self):
        with Clock(MORNING) as clock, Node(clock=clock) as node:
            self.failing(node)
            node.create(name="hourly", schedule="30 * * * *", command="true")
            before = node.get("/api/v1/attention").json
            health = {"ok": 1, "failing": 1, "disabled": 0, "paused": 0, "held": 0, "slow": 0, "blocked": 0, "missed": 0, "silent": 0}
            self.assertEqual(before["counts"], {"jobs": 2, "enabled": 2, "running": 0, "attention": 1, "health": health, "problems": 1,
                                                "shown": {"attention": 1, "cannot_start": 0}, "alerts_nobody": 2})
            self.assertEqual([one["details"] for one in of_kind(before, "problem")], node.get("/api/v1/problems").json["problems"])
            [item] = in_need(node)
            self.assertEqual((item["job_name"], item["kind"], item["count"]), ("backup", "failing", 2))
            self.assertEqual(item["last_error"], "FATAL: too many clients")
            self.assertEqual(item["execution"]["exit_code"], 3)
            buckets = self.timeline(node)
            self.assertEqual(sum(b["failed"] for b in buckets), 2)
            self.assertEqual(buckets[-1]["due"], 1)
            node.trigger("backup")
            wait_for(lambda: sum(b["failed"] for b in self.timeline(node)) == 3, "the next failure")
            counted, needed = self.timeline(node), node.get("/api/v1/attention").json
            self.assertEqual(node.stop(), 0)
            node.start()
            self.assertEqual(self.timeline(node), counted)
            self.assertEqual(node.get("/api/v1/attention").json, needed)

    def test_no_node(self):
        """A job that waits for a node needs a person, although no run was dropped yet."""
        with Node() as node:
            node.create(name="gpu", schedule="* * * * * *", command="true", placement={"tags": {"gpu": "yes"}})

            def item():
                return next(iter(in_need(node)), None)
            found = wait_for(item, "the job to need somebody")
            self.assertEqual((found["kind"], found["health"]["state"], found["placement"]), ("held", "held", {"tags": {"gpu": "yes"}}))
            self.assertEqual(found["health"]["reason"], 'no node has the executor "shell" and the tag gpu=yes')
            node.patch("/api/v1/jobs/gpu", {"schedule": "@manually"})
            self.assertEqual(node.stop(), 0)
            node.start()
            self.assertEqual(item()["health"], found["health"])

    def test_lines(self):
        with Node() as node:
            go = node.work / "go"
            node.create(name="a", schedule="@manually", command=f"seq 1 3; printf half; while [ ! -e {go} ]; do sleep 0.05; done; echo done")
            run = node.trigger("a")["id"]

            def lines(query=""):
                answer = node.get(f"/api/v1/executions/{run}/output?format=lines{query}")
                self.assertEqual(answer.status, 200, answer)
                return [line["text"] for line in answer.json["lines"]], answer.json["complete"]
            wait_for(lambda: lines() == (["1", "2", "3"], False), "the whole lines")
            go.touch()
            node.ended(run)
            wait_for(lambda: lines()[1], "the end")
            self.assertEqual(lines(), (["1", "2", "3", "halfdone"], True))
            self.assertEqual(lines("&after=3"), (["halfdone"], True))
            self.assertEqual(lines("&after=4"), ([], True))
            self.problem(node.get(f"/api/v1/executions/{run}/output?format=lines&offset=1"), 400, "MALFORMED", "takes after")
            first = node.get(f"/api/v1/executions/{run}/output?format=lines").json["lines"][0]
            marks = node.get(f"/api/v1/executions/{run}/output?format=marks").json["marks"]
            self.assertEqual(marks[0], {"offset": 0, "stream": first["stream"], "at": first["at"]})
            self.problem(node.get(f"/api/v1/executions/{run}/output?format=marks&follow=true"), 400, "MALFORMED", "takes no offset")

    def test_nodes(self):
        with QuickCluster() as cluster:
            cluster.nodes[0].create(name="slow", schedule="@manually", command="exec sleep 600")
            ran = cluster.nodes[0].trigger("slow")["id"]
            wait_for(lambda: cluster.nodes[0].execution(ran)["status"] == "running", "the run")
            where = cluster.nodes[0].execution(ran)["node_id"]
            for node in cluster.nodes:
                def rows():
                    found = {n["id"]: n for n in node.get("/api/v1/cluster/nodes").json["nodes"]}
                    is_fresh = all(n["last_contact_ms"] < 10000 for n in found.values())
                    return found if is_fresh and sum(n["running"] for n in found.values()) == 1 else None
                found = wait_for(rows, "the node to know the run, and to hear from each node")
                for other in cluster.nodes:
                    self.assertEqual(found[other.name]["http_address"], f"http://127.0.0.1:{other.port}")
                self.assertEqual(found[where]["running"], 1)
            gone = cluster.followers()[0]
            gone.kill9()
            other = next(n for n in cluster.nodes if n is not gone)

            def silent():
                [row] = [n for n in other.get("/api/v1/cluster/nodes").json["nodes"] if n["id"] == gone.name]
                return not row["reachable"] and row["last_contact_ms"] > 100 and row
            self.assertEqual(wait_for(silent, "the silence")["http_address"], f"http://127.0.0.1:{gone.port}")

    def test_status(self):
        with Node() as node:
            self.assertIn("No problems (0 jobs, ", ctl(node, "status"))
            self.failing(node)
            text = ctl(node, "status")
            self.assertIn("Cluster:  node-1 leads; 1 of 1 nodes reachable\n", text)
            self.assertIn("1 problem needs attention (1 job, ", text)
            self.assertRegex(text, r"\nbackup .*: failed 2 times .*\n(.*\n)+  output: FATAL: too many clients\n")
            self.assertEqual(json.loads(ctl(node, "status", "-o", "json"))["counts"]["attention"], 1)
            self.assertEqual(ctl(node, "status", "-o", "name"), "backup\n")
            self.assertIn("needs attention", ctl(node, "top"))  # no terminal: once

    def check(self, server):
        done = subprocess.run([CTL, "--server", server, "status", "--check"], capture_output=True, text=True, timeout=DEADLINE_S)
        return done.returncode, done.stdout

    def test_status_of_an_older_node(self):
        """A node of 0.9.0 gives no verdict. The exit codes stay, and nothing says that there are no problems."""
        answers = {"cluster/status": {"leader_id": "a", "nodes": []}, "attention": {"counts": {"jobs": 2}, "worst": {"problems": [], "total": 0}},
                   "executions": {}, "timeline": {}}

        def answer(path, _):
            found = answers.get(path.removeprefix("/api/v1/").partition("?")[0])
            return 404 if found is None else 200, {}, json.dumps(found).encode()
        with Receiver(answer) as node:
            server = node.url
            code, text = self.check(server)
            self.assertEqual((code, "No problems" in text, "warnings and notes are unknown" in text), (0, False, True))
            answers["attention"]["worst"] = {"problems": [{"subject": "backup", "cause": "failed"}], "total": 1}
            code, text = self.check(server)
            self.assertEqual((code, "backup: failed" in text), (4, True))
            answers["attention"]["worst"] = {"problems": [], "total": 0}
            answers["cluster/status"]["leader_id"] = None
            self.assertEqual(self.check(server)[0], 4)
            self.assertIn("no leader", self.check(server)[1])

    def test_top(self):
        with Node() as node:
            child, terminal = pty.fork()
            if child == 0:
                os.execve(CTL, [CTL, "--server", f"127.0.0.1:{node.port}", "top"], {"PATH": os.environ["PATH"], "TERM": "xterm"})
            shown = b""

            def fits():
                """The last complete screen. One of the old size can still be on its way."""
                screens = re.findall(rb"(?s)\x1b\[H(.*?)\x1b\[J", shown)
                lines = re.sub(rb"\x1b\[[0-9;?]*[A-Za-z]|\r", b"", b"".join(screens[-1:])).split(b"\n")
                return 1 < len(lines) <= 5 and max(map(len, lines)) <= 20

            def until(condition, what):
                nonlocal shown
                end = time.monotonic() + DEADLINE_S
                while not condition():
                    self.assertLess(time.monotonic(), end, (what, shown[-2000:]))
                    if select.select([terminal], [], [], 0.1)[0]:
                        shown += os.read(terminal, 65536)
            until(lambda: re.search(rb"No problems", shown), "the first screen")
            self.failing(node)
            until(lambda: b"1 problem needs attention" in shown, "the change")
            fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 5, 20, 0, 0))
            until(fits, "a screen of the new size")
            os.write(terminal, b"q")
            until(lambda: b"\x1b[?1049l" in shown, "the end")
            self.assertEqual(os.waitpid(child, 0)[1], 0)
            os.close(terminal)


if __name__ == "__main__":
    unittest.main(verbosity=2)
