# ctest: tier=ci once
"""Search in output: on nodes and hosts, its filters and limits, and what it says about output that it could not search."""
import http.client
import json
import os
import socket
import subprocess
import unittest
from urllib.parse import urlencode

from support.agents import LISTENS
from support.fleet import Fleet
from support.harness import BUILD, DEADLINE_S, Node, TestCase, wait_for
from support.members import QuickCluster

SEARCHES_MAX, SEARCH_TEXT_MAX, SEARCH_MATCHES_DEFAULT, SEARCH_MATCHES_MAX = 16, 256, 200, 100000
LONG = "seq -f 'row %g.' 40000"  # more than a record and a window hold


def search(node, q, /, token=None, **query):
    """Returns the matches and the last item."""
    answer = node.get("/api/v1/search?" + urlencode({"q": q, **query}), headers={"Authorization": f"Bearer {token}"} if token else {})
    assert (answer.status, answer.headers["Content-Type"]) == (200, "text/event-stream"), answer
    items = [json.loads(text.removeprefix("data: ")) for text in answer.body.decode().split("\n\n")[:-1]]
    matches, end = [item for item in items if item["type"] == "match"], items[-1]
    assert (end["type"], end["matches"], end["complete"]) == ("end", len(matches), not end["gaps"]), end
    return matches, end


def found(node, q, /, *members, **query):
    return [tuple(match[name] for name in members) for match in search(node, q, **query)[0]]


def gaps(node, q, **query):
    return [(gap["reason"], gap["node"], gap["outputs"]) for gap in search(node, q, **query)[1]["gaps"]]


def run(node, name, command, **fields):
    node.create(name=name, schedule="@manually", command=command, **fields)
    return node.ended(node.trigger(name)["id"])


def ctl(node, *words):
    done = subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"127.0.0.1:{node.port}", "search", *words], text=True,
                          capture_output=True, timeout=DEADLINE_S, env={**node.full_environment(), "HOME": str(node.work)})
    return done.returncode, done.stdout, done.stderr


class SearchTest(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(config=LISTENS + "output: {captured_bytes: 1MiB}\n"))
        cls.short = run(cls.node, "a-short", r"printf 'one\n\033[31mDisk\033[0m full \303\244\n'", tags={"team": "a"})
        cls.long = run(cls.node, "long", f"{LONG}; echo Disk full; {LONG}; exit 1", retry_policy={"max_attempts": 2, "initial_interval": "100ms"})

    def test_a_match(self):
        matches, end = search(self.node, "k full ä", job="a-short")
        self.assertEqual(matches, [{"type": "match", "execution_id": self.short["id"], "job_id": self.short["job_id"], "job_name": "a-short",
                                    "node": "node-1", "host": None, "attempt": 1, "status": "success", "time": self.short["scheduled_time"],
                                    "line": 2, "text": "Disk full ä", "match_start": 3, "match_length": 8}])
        self.assertEqual((end["runs"], end["outputs"], end["bytes"], end["gaps"]), (1, 1, self.short["output_bytes"], []))

    def test_order_and_filters(self):
        long, short = [("long", 2, 40001), ("long", 1, 40001)], [("a-short", 1, 2)]
        token = self.node.post("/api/v1/tokens", {"name": "a", "role": "viewer", "name_prefix": "a-"}).json["token"]
        for query, expected in (({}, long + short), ({"job": "long"}, long), ({"tag.team": "a"}, short), ({"status": "lost,failed"}, long),
                                ({"since": self.long["scheduled_time"]}, long), ({"until": self.long["scheduled_time"]}, short),
                                ({"node": "node-1"}, long + short), ({"node": "other"}, []), ({"host": "web-1"}, []), ({"token": token}, short)):
            self.assertEqual(found(self.node, "Disk full", "job_name", "attempt", "line", **query), expected, query)
        self.assertEqual(search(self.node, "Disk full", token=token)[1]["runs"], 1)
        self.assertEqual(self.node.get("/api/v1/search?q=a&job=long", headers={"Authorization": f"Bearer {token}"}).status, 404)
        self.assertEqual([len(found(self.node, "disk FULL", ignore_case=flag)) for flag in ("false", "true")], [0, 3])

    def test_errors_and_the_case_of_other_letters(self):
        self.assertEqual(found(self.node, "exited with code 1", "attempt", "in_error", job="long"), [(2, True), (1, True)])
        self.assertEqual(gaps(self.node, "exited with code 1", job="long", limit=1), [("limit", None, 0)])
        self.assertRegex(ctl(self.node, "EXITED with", "--job", "long")[1], "\n error: the process exited with code 1")
        self.assertEqual([ctl(self.node, "FULL Ä", *flags)[0] for flags in ((), ("--ignore-case=false",))], [0, 5])

    def test_limits(self):
        self.assertEqual(found(self.node, "row", "line", job="long"), [(line + 1,) for line in range(SEARCH_MATCHES_DEFAULT)])
        self.assertEqual(gaps(self.node, "row", job="long", limit=1), [("limit", None, 0)])
        self.assertEqual(found(self.node, "row", "attempt", "line", job="long", per_output=2), [(2, 1), (2, 2), (1, 1), (1, 2)])
        self.assertEqual(gaps(self.node, "row", job="long", per_output=2), [("per_output", None, 2)])
        self.assertEqual(found(self.node, "x" * SEARCH_TEXT_MAX, job="long"), [])
        for query in ("", "q=", "q=a%0Ab", "q=%FF", "q=" + "x" * (SEARCH_TEXT_MAX + 1), f"q=a&limit={SEARCH_MATCHES_MAX + 1}", "q=a&status=gone",
                      "q=a&jbo=b", "q=a&status=failed&status=lost", "q=a&job=long&job=a-short", "q=a&host=a/b", "q=a&host=" + "a," * 512):
            self.problem(self.node.get(f"/api/v1/search?{query}"), 400, "MALFORMED")

    def test_slow_readers_hold_their_places_until_they_leave(self):
        for _ in range(SEARCHES_MAX):
            connection = http.client.HTTPConnection("127.0.0.1", self.node.port)
            connection.sock = socket.socket()
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            connection.sock.connect(("127.0.0.1", self.node.port))
            self.addCleanup(connection.close)
            connection.request("GET", f"/api/v1/search?q=row&job=long&limit={SEARCH_MATCHES_MAX}")
            self.assertEqual(connection.getresponse().status, 200)
        self.problem(self.node.get("/api/v1/search?q=a"), 503, "OVERLOADED")
        self.doCleanups()
        wait_for(lambda: self.node.get("/api/v1/search?q=a&limit=1").status == 200, "a free place")

    def test_cut_output(self):
        run(self.node, "cut", "yes | head -c 2000000; echo the end")
        self.assertEqual(gaps(self.node, "the end", job="cut"), [("cut", None, 1)])
        kept = self.node.get(f"/api/v1/executions/{self.node.executions('cut')[0]['id']}/output?limit=2000000").body
        self.assertEqual(found(self.node, "the end", "line", job="cut"), [(kept.count(b"\n"),)])

    def test_running_runs_and_secrets(self):
        fifo, secret = self.node.work / "gate", self.node.work / "secret"
        os.mkfifo(fifo)
        secret.write_text("swordfish-123")
        self.node.create(name="open", schedule="@manually", executor="shell",
                         config={"command": f"echo still here $KEY; read line < {fifo}", "env": {"KEY": f"${{file:{secret}}}"}})
        identifier = self.node.trigger("open")["id"]
        wait_for(lambda: found(self.node, "still here", "status", job="open") == [("running",)], "the line of the running run")
        self.assertEqual(found(self.node, "swordfish", job="open"), [])
        fifo.write_text("\n")
        self.node.ended(identifier)
        self.assertEqual(found(self.node, "still here", "status", job="open"), [("success",)])

    def test_pings(self):
        url = self.node.create(name="nas", schedule="@manually", ping={"grace": "5m"})["ping_url"]
        identifier = self.node.trigger("nas")["id"]
        self.node.post(url + "/log", b"copied 1")
        self.assertEqual(found(self.node, "copied", "line", job="nas"), [(1,)])
        self.node.post(url, b"copied 2")
        self.node.ended(identifier)
        self.assertEqual(found(self.node, "copied", "line", "text", job="nas"), [(1, "copied 1"), (2, "copied 2")])
        self.assertEqual(gaps(self.node, "copied", job="nas"), [])

    def test_hosts(self):
        with Fleet(self.node) as fleet:
            fleet.add("web-1", "web-2")
            command = f"if [ $CHRONOS_NODE_ID = web-2 ]; then {LONG}; fi; echo I am $CHRONOS_NODE_ID; {{ [ $CHRONOS_NODE_ID = web-1 ] || ! {LONG}; }}"
            run(self.node, "all", command, placement={"hosts": ["web-*"], "all": True})
            run(self.node, "one", command, placement={"hosts": ["web-1"]})
        self.assertEqual(found(self.node, "I am web", "job_name", "host", "status", "line"),
                         [("one", "web-1", "success", 1), ("all", "web-1", "success", 1), ("all", "web-2", "failed", 40001)])
        self.assertEqual(found(self.node, "I am", "text", host="web-2"), [("I am web-2",)])
        self.assertEqual([search(self.node, "I am", host=hosts)[1]["runs"] for hosts in ("web-*", "db-1,web-2", "web1")], [2, 1, 0])
        self.assertEqual(ctl(self.node, "I am", "--hosts", "w*-2", "--hosts", "db-1", "-o", "json")[1].count("\n"), 1)
        self.assertEqual(ctl(self.node, "absent", "--hosts", "web-2", "--node", "node-1"), (5, "", "chronosctl: no match in the output of 1 run\n"))
        self.assertEqual(gaps(self.node, "I am", job="all") + gaps(self.node, "I am", job="one"), [])

    def test_chronosctl(self):
        code, out, err = ctl(self.node, "-i", "disk full", "--tag", "team=a", "--since", "1h")
        self.assertEqual((code, err), (0, ""))
        self.assertRegex(out, rf"^a-short  success  .*  {self.short['id']}\n +2: Disk full ä\n$")
        self.assertEqual(ctl(self.node, "Disk full", "--job", "long", "-o", "name")[:2], (0, self.long["id"] + "\n"))
        code, out, err = ctl(self.node, "row", "--job", "long", "--limit", "2", "-o", "json")
        self.assertEqual([json.loads(line)["line"] for line in out.splitlines()], [1, 2])
        self.assertIn("Raise --limit", err)
        self.assertEqual(ctl(self.node, "absent", "--job", "long"), (5, "", "chronosctl: no match in the output of 1 run\n"))
        self.assertIn("there is no job", ctl(self.node, "a", "--job", "none")[2])
        self.assertRegex(ctl(self.node, "a", "--hosts", "web1")[2], 'of 0 runs\n.*no host matches "web1"')
        self.assertRegex(ctl(self.node, "a", "--node", "n9")[2], 'of 0 runs\n.*no node "n9"')
        self.assertEqual(ctl(self.node, "Disk full", "--status", "failed", "--status", "timeout", "-o", "name")[:2], (0, self.long["id"] + "\n"))
        self.assertIn("takes one --job", ctl(self.node, "a", "-j", "long", "-j", "a-short")[2])


class ClusterTest(TestCase):
    def start(self, cluster):
        cluster.leader().create(name="everywhere", schedule="@manually", command=f"echo first; {LONG}", placement={"all": True})
        cluster.leader().trigger("everywhere")
        for node in cluster.nodes:
            wait_for(lambda: [one["status"] for one in node.executions("everywhere")] == ["success"] * len(cluster.nodes), "the runs")

    def test_other_nodes_and_one_that_is_away(self):
        with QuickCluster() as cluster:
            self.start(cluster)
            asked, (away, _) = cluster.leader(), cluster.followers()
            matches, end = search(asked, "row 2000", limit=1000)
            self.assertEqual([match["line"] for match in matches], 3 * [2001, *range(20001, 20011)])
            self.assertEqual([match["execution_id"] for match in matches[::11]], [one["id"] for one in asked.executions("everywhere")])
            self.assertEqual((end["outputs"], end["gaps"]), (3, []))
            away.kill9()
            self.assertEqual((len(found(asked, "first")), len(found(asked, "row 20000."))), (3, 2))
            self.assertEqual(gaps(asked, "first"), [("node_away", away.name, 1)])
            code, _, err = ctl(asked, "absent")
            self.assertEqual(code, 1)
            self.assertIn(f"Node {away.name} did not answer", err)

    def test_older_runs_on_all_hosts_are_the_same_on_every_node(self):
        with QuickCluster(extra=LISTENS) as cluster, Fleet(cluster.leader()) as fleet:
            fleet.add("web-1")
            fleet.job("all", command="seq 2000; echo NEEDLE; seq 2000")
            runs = [fleet.run("all")["id"] for _ in range(4)]
            oldest = f"/api/v1/executions/{runs[0]}"
            for node in cluster.nodes:
                wait_for(lambda: [one["exit_code"] for one in node.get(f"{oldest}/hosts").json.get("hosts", [])] == [None], "the run to shrink")
                wait_for(lambda: found(node, "NEEDLE", "execution_id", "line") == [(one, 2001) for one in reversed(runs)], "all matches")
                self.assertEqual(gaps(node, "NEEDLE"), [])
                for query in ("", "&follow=true"):
                    self.assertIn(b"2000\nNEEDLE\n1\n", node.get(f"{oldest}/output?host=web-1{query}").body)
            (keeper,), = found(cluster.nodes[0], "NEEDLE", "node", limit=1)
            away, asked = (node for node in cluster.nodes if node.name != keeper)
            away.kill9()
            self.assertEqual((len(found(asked, "NEEDLE")), gaps(asked, "NEEDLE")), (4, []))
            self.assertEqual(len(found(asked, "NEEDLE", node=keeper)), 4)
            for query in ("", "&follow=true"):
                self.assertIn(b"NEEDLE", asked.get(f"{oldest}/output?host=web-1{query}").body)


class DeletedTest(TestCase):
    def test_the_record_remains(self):
        with Node() as node:
            run(node, "long", LONG)
            self.assertEqual(node.stop(), 0)
            (node.data_dir / "local").rename(node.work / "away")
            node.start()
            self.assertEqual([len(found(node, text)) for text in ("row 20000.", "row 40000.")], [0, 1])
            self.assertEqual(gaps(node, "row 20000."), [("deleted", None, 1)])
            self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
