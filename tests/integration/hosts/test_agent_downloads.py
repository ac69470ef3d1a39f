# ctest: tier=ci once
"""Nodes serve the agent: the files on the agents' port, and the line of `host token create --install`. The script here only records its call."""
import http.client
import os
import shutil
import socket
import unittest

from support.agents import Agent, token
from support.clock import Clock
from support.ctl import REFUSED, CtlCase
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.members import Cluster
from support.cases.agent_downloads import ARCHIVE, CONTENT, SCRIPT, fill, on_a_bare_host, serve


def address(node):
    host, port = wait_for(lambda: node.get("/api/v1/host-key").json["addresses"], "the address for agents")[0].split(":")
    return host, int(port)


def download(node, path, method="GET"):
    connection = http.client.HTTPConnection(*address(node), timeout=DEADLINE_S)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read()
    finally:
        connection.close()


class Files(TestCase):
    def test_only_the_script_and_archives_are_served(self):
        node = Node()
        folder = serve(node)
        fill(folder)
        for path in (folder / "notes.txt", node.work / "install.sh"):
            path.write_text("private")
        (folder / "chronos-agent-link.tar.gz").symlink_to(folder / "notes.txt")
        (folder / "chronos-agent-folder.tar.gz").mkdir()
        os.mkfifo(folder / "chronos-agent-fifo.tar.gz")
        with node:
            self.assertEqual(download(node, f"/install/{ARCHIVE}"), (200, CONTENT))
            self.assertEqual(download(node, "/install/install.sh", "HEAD"), (200, b""))
            for name in ("", "notes.txt", "../install.sh", "%2e%2e%2finstall.sh", "install.sh%00", "/install.sh", "x" * 500, "chronos-agent-link.tar.gz",
                         "chronos-agent-folder.tar.gz", "chronos-agent-folder.tar.gz/../../chronos-agent-.tar.gz", "chronos-agent-fifo.tar.gz"):
                status, body = download(node, f"/install/{name}")
                self.assertIn(status, (400, 404), name)
                self.assertNotRegex(body.decode(), f"private|{node.work}")
            self.assertEqual(download(node, "/api/v1/jobs")[0], 404)
            self.assertEqual([download(node, "/install/install.sh", method)[0] for method in ("PUT", "POST", "DELETE")], [405] * 3)

    def test_slow_downloads_are_limited_and_leave_agents_alone(self):
        with Clock() as clock:
            node = Node(clock=clock)
            fill(serve(node, CHRONOS_AGENTS_MAX_CONNECTIONS="15"))  # two downloads
            os.truncate(node.work / "agents" / ARCHIVE, 1 << 30)
            with node, socket.create_connection(address(node), DEADLINE_S) as one, socket.create_connection(address(node), DEADLINE_S) as two:
                for slow in (one, two):
                    slow.sendall(f"GET /install/{ARCHIVE} HTTP/1.1\r\nHost: node\r\n\r\n".encode())
                    self.assertEqual(slow.recv(12), b"HTTP/1.1 200")
                self.assertEqual(download(node, "/install/install.sh")[0], 503)
                with Agent("web-1").join(token(node)):
                    wait_for(lambda: node.get("/api/v1/hosts").json["counts"]["up"] == 1, "the host to be up")
                clock.step(600)
                wait_for(lambda: download(node, "/install/install.sh")[0] == 200, "a free place")


class Line(CtlCase):
    def line(self, node, name):
        return self.out("host", "token", "create", name, "--install", server=f"127.0.0.1:{node.port}")

    def refusal(self, node):
        return self.err("host", "token", "create", "web", "--install", server=f"127.0.0.1:{node.port}", code=REFUSED)

    def test_without_a_port_for_agents(self):
        self.assertRegex(self.refusal(self.node), "no node listens for agents.*sudo chronos-setup agents")

    def test_one_node(self):
        node = Node()
        folder = serve(node)
        with node:
            url = "http://{}:{}/install".format(*address(node))
            self.assertRegex(self.refusal(node), f"node node-1: no agent archives; copy install.sh and .* into {folder} ")
            fill(folder, SCRIPT.replace("9.9.9", "9.9.8"))  # the script of another version
            self.assertIn("no agent archives", self.refusal(node))
            fill(folder)
            line, = self.line(node, "web").splitlines()  # the refusals have left the name free
            word = line.split()[1]
            self.assertEqual(line.count(word), 1)
            for fetcher in ("curl", "wget"):
                done = on_a_bare_host(f"{line} --allow-user root", fetcher, CODE="7")
                self.assertEqual((done.returncode, done.stdout), (7, f"agent --from {url} --join - --allow-user root\n{word}\n"), done.stderr)
            with Agent("web-1").join(word):
                self.assertEqual(self.out("host", "replace", "web-1", "--install", server=f"127.0.0.1:{node.port}").split()[2:], line.split()[2:])

            fill(folder, SCRIPT + "# changed\n")
            done = on_a_bare_host(line)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn("no node sent the expected install.sh", done.stderr)

    def test_only_administrators_get_it(self):
        made = self.node.post("/api/v1/tokens", {"name": "web", "role": "editor", "tags": {"team": "web"}}).json
        self.problem(self.node.get("/api/v1/host-installer", headers={"Authorization": f"Bearer {made['token']}"}), 403, "FORBIDDEN")

    def test_the_line_names_each_node_with_the_same_files(self):
        cluster = Cluster()
        deaf, first, second = cluster.nodes
        folders = [serve(first), serve(second)]
        with cluster:
            wait_for(lambda: len(deaf.get("/api/v1/host-key").json["addresses"]) == 2 and deaf.status()["feature_level"] >= 4, "the addresses")
            self.assertRegex(self.refusal(deaf), f"chronos-2: .*{folders[0]} .*chronos-3: .*{folders[1]} ")
            fill(folders[1])
            self.assertEqual(self.line(first, "a").count("http://"), 1)
            fill(folders[0], SCRIPT + "# another build\n")
            self.assertEqual(self.line(deaf, "b").count("http://"), 1)
            fill(folders[0])
            line = self.line(deaf, "c")
            self.assertEqual(line.count("http://"), 2)
            first.stop()
            done = on_a_bare_host(line, "wget")
            self.assertEqual(done.returncode, 0)
            self.assertRegex(done.stderr, "(?s)^http://127.0.0.1:[0-9]+/install: .*refused")
            shutil.rmtree(folders[1])
            self.assertRegex(self.refusal(deaf), "chronos-3: no agent archives.*chronos-2: no answer")


if __name__ == "__main__":
    unittest.main()
