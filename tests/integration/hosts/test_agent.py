# ctest: tier=main once
# may skip: sanitizers need memory
"""Real agents with real nodes: joining, runs, and what breaks between them."""
import contextlib
import os
import re
import secrets
import shutil
import signal
import socket
import subprocess
import unittest
from pathlib import Path

from support.agents import LISTENS, USER, Agent, token
from support.harness import BUILD, DEADLINE_S, Node, Receiver, wait_for
from support.members import Cluster, free_port
from support.cases.agent import AgentCase, end, job_numbers

IS_SANITIZED = bool(re.search(r"^CHRONOS_SANITIZE:STRING=.", (BUILD / "CMakeCache.txt").read_text(), re.MULTILINE))


class WithOneNode(AgentCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node(config=LISTENS + "executors: {shell: {}}\n")
        cls.addClassCleanup(cls.node.close)
        cls.socket = cls.node.work / "agents.sock"
        cls.node.environment["CHRONOS_AGENTS_SOCKET"] = str(cls.socket)
        cls.node.start()
        cls.shared = Agent("shared").join(token(cls.node))
        cls.addClassCleanup(end, cls.shared)
        cls.shared.start()

    # --- runs ---

    def test_a_job_runs_on_its_host(self):
        run = self.finish(self.begin("shared", "echo $CHRONOS_NODE_ID; id -un; exit 3"), "failed")
        self.assertEqual((run["host"], run["exit_code"]), ("shared", 3))
        self.assertEqual(self.output(run["id"]), f"shared\n{USER}\n")
        wait_for(lambda: self.shared.status()["runs"][0]["reported"], "the acknowledgement")
        self.ends(self.shared.call("status"), 0, f"{run['id']}  failed     {run['job_name']}, exit code 3\n")

    def test_long_output_is_stored_on_the_node_and_freed_on_the_host(self):
        run = self.finish(self.begin("shared", "seq 100000"), "success")
        self.assertTrue(self.output(run["id"]) == "".join(f"{i}\n" for i in range(1, 100001)))
        wait_for(lambda: not any(path.stat().st_size for path in self.shared.data_dir.glob("runs/*.output")), "the host to free it")

    def test_output_is_live_and_a_cancel_ends_the_command(self):
        gate = self.gate(self.shared)
        run = self.begin("shared", gate.command)
        pid = gate.wait_start()
        wait_for(lambda: self.output(run) == "before\n", "live output")
        wait_for(lambda: self.node.execution(run)["status"] == "running", "the report of the start")
        self.assertLess(self.node.post(f"/api/v1/executions/{run}/cancel").status, 300)
        self.finish(run, "cancelled")
        self.assertFalse(Path(f"/proc/{pid}").exists())

    def test_the_host_enforces_the_timeout(self):
        self.finish(self.begin("shared", "sleep 600", timeout="1s"), "timeout")

    def test_agent_yaml_has_the_last_word(self):
        agent = self.agent("strict").start()
        run = self.finish(self.begin("strict", "true", {"user": "daemon"}), "failed")
        self.assertIn("daemon", run["error"])
        settings = agent.data_dir / "agent.yaml"
        settings.write_text(f"user: [{USER}]\n")
        agent.process.send_signal(signal.SIGHUP)
        wait_for(lambda: 'did you mean "users"?' in agent.call("status").stdout, "the failed reload")
        settings.write_text(f"users: [{USER}]\nmax_runs: 1\noptions: {{shell: {{defaults: {{umask: 027}}}}}}\n")
        agent.process.send_signal(signal.SIGHUP)
        wait_for(lambda: "reload_error" not in agent.status(), "the reload")
        self.finish(self.begin("strict", 'test $(umask) = 0027'), "success")
        gate = self.gate(agent)
        self.begin("strict", gate.command)
        gate.wait_start()
        self.assertIn("max_runs", self.finish(self.begin("strict", "true"), "failed")["error"])

    def test_a_pause_holds_new_runs_also_after_a_restart(self):
        agent = self.agent("resting")
        self.ends(agent.call("pause"), 0, "Paused")
        agent.start()
        self.assertEqual(self.host("resting")["status"], "paused")
        run = self.begin("resting", "true")
        self.finish(self.begin("shared", "true"), "success")
        self.assertEqual((self.node.execution(run)["status"], agent.status()["runs"]), ("pending", []))
        self.ends(agent.call("resume"), 0, "Resumed")
        self.finish(run, "success")

    # --- faults ---

    def test_a_command_outlives_the_agent(self):
        agent = self.agent("restarted").start()
        gate = self.gate(agent)
        run = self.begin("restarted", gate.command)
        gate.wait_start()
        agent.kill9()
        self.assertEqual(agent.start().status()["running"], 1)
        self.assertEqual(agent.stop(), 0)
        self.ends(agent.call("status"), 3, "is not running")
        gate.open()
        wait_for(lambda: not agent.supervisor_pids(), "the command to end")
        agent.start()
        self.finish(run, "success")
        self.assertEqual((self.output(run), len(gate.pids())), ("before\nafter\n", 1))

    def test_an_attempt_does_not_start_again_after_a_restore_of_the_data_directory(self):
        proxy = self.proxy()
        agent = self.agent("restored", "--proxy", proxy.address)
        copy = shutil.copytree(agent.data_dir, agent.work / "copy", ignore=shutil.ignore_patterns("runs"))
        agent.start()
        proxy.drops_after = 2000  # only the assignment is so long, and the cluster must not hear of the start
        starts = agent.work / "starts"
        run = self.begin("restored", f"echo >> {starts} # {secrets.token_hex(2000)}")
        wait_for(starts.exists, "the command to start")
        agent.kill9()
        proxy.cut()
        proxy.mend()
        shutil.copytree(copy, agent.data_dir, dirs_exist_ok=True)
        agent.start()
        self.assertIn(self.node.ended(run)["status"], ("lost", "failed"))
        self.assertEqual(starts.read_text(), "\n")

    def test_a_run_continues_while_the_link_is_cut(self):
        proxy = self.proxy()
        agent = self.agent("remote", environment={"https_proxy": f"http://me:p%40ss@{proxy.address}"})
        del agent.environment["https_proxy"]  # as under systemd
        agent.start()
        self.assertIn("Proxy-Authorization: Basic bWU6cEBzcw==\r\n", proxy.requests[1])
        gate = self.gate(agent)
        run = self.begin("remote", gate.command)
        gate.wait_start()
        proxy.cut("403 Forbidden")
        wait_for(lambda: "must allow CONNECT" in agent.status().get("message", ""), "the refusal of the proxy")
        gate.open()
        wait_for(lambda: agent.status()["running"] == 0, "the command to end")
        self.ends(agent.call("status"), 69, "not reported yet")
        proxy.mend()
        self.finish(run, "success")
        self.assertEqual((self.output(run), len(gate.pids())), ("before\nafter\n", 1))
        self.assertNotIn("p%40ss", agent.log())

    def test_a_movable_run_survives_a_silent_link_and_the_end_of_the_network_process(self):
        proxy = self.proxy()
        agent = self.agent("worker-1", "--proxy", proxy.address).start()
        gate = self.gate(agent)
        run = self.begin("worker-*", gate.command)
        gate.wait_start()
        proxy.silence()
        wait_for(lambda: agent.log().count(" connected ") >= 2, "the second link")
        self.assertIn("stopped answering", agent.log())
        links = agent.log().count(" connected ")
        os.kill(agent.network_pid(), signal.SIGKILL)
        wait_for(lambda: agent.log().count(" connected ") > links, "a further link")
        gate.open()
        self.finish(run, "success")
        self.assertEqual(len(gate.pids()), 1)

    # --- joining ---

    def test_join_can_be_repeated(self):
        agent, word = Agent("again"), token(self.node, uses=1)
        self.addCleanup(agent.close)
        self.ends(agent.call("run"), 78, "has not joined")
        (agent.work / "token").write_text(f'"{word}"\r\n')
        self.ends(agent.call("join", str(agent.work / "token"), "--name", "again"), 0, "Joined as again.")
        self.ends(agent.call("join", "-", input=word), 0, "Unchanged")
        agent.start()
        self.ends(agent.call("run"), 1, f"another agent, process {agent.process.pid}")
        self.ends(agent.call("join", word, "--allow-executor", "http"), 0, "Updated")
        wait_for(lambda: self.host("again")["executors"] == ["shell", "http"], "the new facts")
        self.ends(agent.call("join", word, "--name", "other"), 1, "has joined as again")

    def test_join_replaces_a_host_whose_agent_has_not_heard_of_it(self):
        agent = self.agent("unaware").start()
        network = agent.network_pid()
        os.kill(network, signal.SIGSTOP)
        word = self.node.post("/api/v1/hosts/unaware/replace", {}).json["token"]
        self.ends(agent.call("join", word), 0, "unaware")
        with contextlib.suppress(ProcessLookupError):  # the keeper may have replaced it
            os.kill(network, signal.SIGCONT)
        self.finish(self.begin("unaware", "true"), "success")

    def test_join_tells_an_agent_that_has_started_meanwhile(self):
        agent = self.agent("meanwhile")
        word = self.node.post("/api/v1/hosts/meanwhile/replace", {}).json["token"]
        os.kill(self.node.process.pid, signal.SIGSTOP)
        try:
            join = subprocess.Popen(agent.line("join", word), env=agent.environment, stdout=subprocess.DEVNULL)
            self.addCleanup(join.wait)
            self.addCleanup(join.kill)
            wait_for(Path(f"/proc/{join.pid}/task/{join.pid}/children").read_text, "the join to call the node")
            join.send_signal(signal.SIGSTOP)
        finally:
            os.kill(self.node.process.pid, signal.SIGCONT)

        agent.spawn().wait_state("refused")
        join.send_signal(signal.SIGCONT)
        self.assertEqual(join.wait(), 0)
        agent.wait_state("connected")

    def test_mistakes_at_join_get_words(self):
        agent, word = Agent("mistaken"), token(self.node, names="shared")
        self.addCleanup(agent.close)
        used = token(self.node, uses=1)
        Agent("first").join(used).close()
        for arguments, code, words in (([word[:-9]], 2, "cut or changed"), ([word[:50], "-" + word[51:]], 2, "several words"),
                                       ([word, "--alow-user", "a"], 2, "did you mean --allow-user?"),
                                       ([word, "--allow-executor", "shel"], 2, "no executor shel"),
                                       ([word, "--name", "shared"], 77, "host replace"), ([word, "--name", "db"], 77, "name"),
                                       ([used, "--name", "second"], 77, "token"),
                                       (["--socket", str(agent.work / "none")], 69, "no node listens")):
            with self.subTest(words):
                done = agent.call("join", *arguments)
                self.ends(done, code, words)
                self.assertNotIn(word[50:70], done.stdout + done.stderr)
        self.assertFalse((agent.data_dir / "identity").exists())  # the units, the installer and the Ansible role take it for a join

    def test_a_local_join_needs_no_token(self):
        with Agent("local").join("--local", "--socket", str(self.socket)):
            self.finish(self.begin("local", "true"), "success")

    @unittest.skipUnless(os.path.exists("/etc/machine-id") and os.path.getsize("/etc/machine-id") > 32, "needs a machine id")
    def test_a_clone_runs_nothing_until_it_joins(self):
        agent = self.agent("original")
        identity = agent.data_dir / "identity"
        identity.write_text(re.sub("machine_id=.*", "machine_id=" + "0" * 32, identity.read_text()))
        self.ends(agent.call("run"), 78, "this is a clone")
        self.ends(agent.call("join", token(self.node), "--name", "clone"), 0, "Joined as clone")
        self.ends(agent.call("join", token(self.node), "--name", "exact-clone"), 0, "Joined as exact-clone")
        self.assertEqual(len({self.host(name)["key"] for name in ("original", "clone", "exact-clone")}), 3)

    def test_a_removed_host_says_so_and_can_join_again(self):
        agent = self.agent("removed").start()
        self.assertEqual(self.node.delete("/api/v1/hosts/removed").status, 204)
        self.assertGreater(agent.wait_state("refused")["next_try_ms"], 60000)
        self.ends(agent.call("status"), 77, "removed")
        self.ends(agent.call("join", token(self.node)), 0, "Joined as removed")
        agent.wait_state("connected")
        agent.stop()
        self.assertEqual(self.node.delete("/api/v1/hosts/removed").status, 204)
        self.ends(agent.call("join", token(self.node)), 0, "Joined as removed")

    def test_a_node_without_the_cluster_key_gets_nothing(self):
        agent = self.agent("wary")
        identity = agent.data_dir / "identity"
        identity.write_text(re.sub("cluster_key=.*", "cluster_key=" + "1" * 64, identity.read_text()))
        agent.spawn().wait_state("refused", problem="key")
        self.ends(agent.call("status"), 77, "does not have the cluster key")
        self.assertEqual(self.host("wary")["status"], "lost")

    # --- the processes ---

    def test_the_process_title_has_no_token(self):
        agent, word = Agent("discreet"), token(self.node)
        self.addCleanup(agent.close)
        with socket.create_server(("127.0.0.1", 0)) as mute:
            mute.settimeout(DEADLINE_S)
            line = agent.line("join", word, "--proxy", f"me:hunter2@127.0.0.1:{mute.getsockname()[1]}")
            with subprocess.Popen(line, env=agent.environment, stderr=subprocess.DEVNULL) as join, mute.accept()[0]:
                title = Path(f"/proc/{join.pid}/cmdline").read_text()
        self.assertRegex(title, "join\0x+\0--proxy\0x+\0")
        self.assertEqual(join.returncode, 69)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_webhook_of_a_team_runs_as_its_user(self):
        agent = self.agent("of-teams", "--allow-user", "nobody", "--allow-executor", "http").start()
        hook = self.enterContext(Receiver(lambda path, nth: (200, {}, b"")))
        private = agent.work / "private"
        private.touch(0o600)
        private.write_text("only for root")
        for team, user in (("allowed", "nobody"), ("refused", "daemon")):
            self.assertEqual(self.node.request("PUT", f"/api/v1/teams/{team}", {"user": user}).status, 201)
            self.addCleanup(self.node.request, "DELETE", f"/api/v1/teams/{team}")

        def run(team, body, **fields):
            name = f"job-{next(job_numbers)}"
            self.node.create(name=name, executor="http", config={"url": hook.url, "method": "POST", "body": body}, tags={"team": team},
                             placement={"hosts": ["of-teams"]}, retry_policy={"max_attempts": 1}, **{"schedule": "@manually", **fields})
            if not fields:
                return self.node.ended(self.node.trigger(name)["id"])
            self.addCleanup(self.node.request, "DELETE", f"/api/v1/jobs/{name}")
            return wait_for(lambda: [one for one in self.node.executions(name) if one["status"] in ("success", "failed")], "a result")[0]

        self.assertEqual(run("allowed", "plain")["status"], "success")
        self.assertIn("Permission denied", run("allowed", f"${{file:{private}}}")["error"])
        self.assertIn("Permission denied", run("allowed", f"${{file:{private}}}", schedule="* * * * * *", autonomous=True)["error"])
        self.assertIn('does not allow "daemon"', run("refused", "plain")["error"])
        self.assertEqual(run("none", f"${{file:{private}}}")["status"], "success")
        self.assertEqual([body for *_, body in hook.received], [b"plain", b"only for root"])

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_the_network_process_has_no_privilege(self):
        status = Path(f"/proc/{self.shared.network_pid()}/status").read_text()
        self.assertNotRegex(status, r"(Uid|Gid|Groups):.*\b0\b")
        self.assertRegex(status, r"CapPrm:\s0+\n")
        self.assertRegex(status, r"NoNewPrivs:\s1\n")
        self.assertNotEqual(os.getsid(self.shared.network_pid()), os.getsid(self.shared.process.pid), "it has root's terminal")

    @unittest.skipIf(IS_SANITIZED, "sanitizers need memory")
    def test_an_idle_agent_has_4_mib(self):
        self.finish(self.begin("shared", "seq 100000"), "success")
        texts = [Path(f"/proc/{pid}/status").read_text() for pid in (self.shared.process.pid, self.shared.network_pid())]
        self.assertLess(sum(int(re.search(r"RssAnon:\s*(\d+)", text)[1]) for text in texts), 4096)


class WithACluster(AgentCase):
    def test_an_agent_follows_a_new_key_and_outlives_its_node(self):
        cluster = Cluster(3).with_elections()
        for node in cluster.nodes:
            node.config += f'agents: {{address: "{node.host}:{free_port(node.host)}"}}\n'
        with cluster:
            self.node = cluster.leader()
            wait_for(lambda: len(self.node.get("/api/v1/host-key").json["addresses"]) == 3, "the addresses of all nodes")
            with self.agent("web-1") as agent:
                digest = self.node.post("/api/v1/host-key/rotate").json["digest"].removeprefix("sha256:")
                wait_for(lambda: f"cluster_key={digest}" in (agent.data_dir / "identity").read_text(), "the new key")
                gate = self.gate(agent)
                run = self.begin("web-1", gate.command + "; seq 10000")
                gate.wait_start()
                linked = agent.wait_state("connected")["node"]
                next(node for node in cluster.nodes if node.name == linked).kill9()
                gate.open()
                self.node = cluster.settle()
                self.finish(run, "success")
                self.assertTrue(self.output(run) == "before\nafter\n" + "".join(f"{i}\n" for i in range(1, 10001)))
                self.assertEqual(len(gate.pids()), 1)
                self.assertNotEqual(agent.wait_state("connected")["node"], linked)


if __name__ == "__main__":
    unittest.main()
