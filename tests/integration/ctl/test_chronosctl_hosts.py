# ctest: tier=ci once
"""chronosctl with one node and three real agents, and the commands for hosts in docs/guides/placement.md and docs/operation/agents.md."""
import getpass
import hashlib
import json
import re
import shlex
import signal
import subprocess
import time
import unittest

from support.agents import LISTENS, Agent
from support.ctl import CTL, NOT_FOUND, REFUSED, RUN_FAILED, USAGE, CtlCase
from support.harness import DEADLINE_S, ROOT, Node, Receiver, wait_for
from support.manual import Page
from support.members import free_port

PLACEMENT, AGENTS = "guides/placement.md", "operation/agents.md"
GUIDE = "".join((ROOT / "docs" / page).read_text() for page in (PLACEMENT, AGENTS)).replace("\\\n", "")
NAMES = ["web-06", "web-07", "web-08"]
ON_07 = '[ "$CHRONOS_NODE_ID" = web-07 ]'


def from_guide(words, **replacements):
    """The arguments of the only command of the guide that has these words."""
    commands = set(re.findall(r"^chronosctl (.*)", GUIDE, re.M) + re.findall(r"`chronosctl ([^`]+)`", GUIDE))
    found, = [command for command in commands if words in command]
    return [replacements.get(word, word) for word in shlex.split(found, comments=True)]


class HostsTest(CtlCase):
    environment = {"CHRONOS_AGENTS_ADDRESS": "127.0.0.1:0"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        wait_for(lambda: cls.node.get("/api/v1/host-key").json["addresses"], "the address for agents")
        line = cls().out(*from_guide("host token create web --names"))
        Page(AGENTS)["Add a host"].shows("host token create", line)
        cls.token = re.fullmatch(r"sudo chronos agent join (\S+)\n", line)[1]
        cls.agents = [Agent(name) for name in NAMES]
        for agent in cls.agents:
            cls.addClassCleanup(agent.close)
            agent.join(cls.token)
            agent.start()
        wait_for(lambda: cls.node.get("/api/v1/hosts").json["counts"]["up"] == 3, "the hosts to be up")

    def create(self, name, command, *flags):
        self.out("job", "create", "--name", name, "--schedule", "@manually", "--command", command, "--hosts", "web-*",
                 "--placement", "all", *flags)

    def trigger(self, job):
        return self.out("job", "trigger", job, "-o", "name").strip()

    def joined(self, name, token):
        """A host whose agent never runs."""
        agent = Agent(name)
        self.addCleanup(agent.close)
        self.addCleanup(self.node.delete, f"/api/v1/hosts/{name}")
        agent.join(token)
        wait_for(lambda: self.node.get(f"/api/v1/hosts/{name}").status == 200, "the host")

    def test_the_first_job_of_the_guide(self):
        self.out(*from_guide("job create --name rotate"))
        job = self.job("rotate")
        self.assertEqual(job["placement"], {"hosts": ["web-*"], "all": True})
        self.assertEqual((job["rollout"]["at_once"], job["rollout"]["stop_after"]), ("10%", 2))
        self.assertIn("2", self.out(*from_guide("job explain rotate")))
        self.assertRegex(self.out("job", "explain", "rotate", "--at", "2099-01-01 01:00:01"), r"(?s)not due.*Within 5 seconds of that time:\n.*future")
        self.assertNotIn("Within", self.out("job", "explain", "rotate", "--at", "2099-01-01 01:00:06"))
        self.assertIn('no host "wbe-07"', self.err("job", "explain", "rotate", "--host", "wbe-07", code=NOT_FOUND))
        file = self.file("jobs.yaml", self.out("job", "export"))
        self.out("job", "diff", "-f", file)
        self.assertIn("does not allow its user or executor on web-[06-08]",
                      self.out("job", "check", "-f", self.file("ann.yaml", self.out("job", "export").replace("root", "ann")), code=REFUSED))
        self.out("job", "update", "rotate", "--user", getpass.getuser(), "--command", "echo rotated", "--at-once", "2")
        self.assertIn("web-[06-08] (3 hosts): success\n  rotated\n", self.out("job", "trigger", "rotate", "--wait"))
        self.assertIn("On web-07 the run has the status success", self.out(*from_guide("job explain rotate")))

    def test_placement_flags_keep_a_job_on_its_hosts(self):
        self.out("job", "create", "--name", "one", "--schedule", "@manually", "--command", "echo here", "--hosts", "web-07")
        self.assertRegex(self.out("job", "trigger", "one", "--wait"), "^Started one on web-07 .*\nhere\nSucceeded")
        self.out("job", "update", "one", "--placement", "all", "--host-tag", "role=web", "--at-once", "1")
        self.assertEqual(self.job("one")["placement"], {"hosts": ["web-07"], "tags": {"role": "web"}, "all": True})
        self.out("job", "update", "one", "--placement", "any")
        self.assertEqual(self.job("one")["placement"], {"hosts": ["web-07"], "tags": {"role": "web"}})
        self.out("job", "update", "one", "--hosts", "")
        self.assertEqual(self.job("one")["placement"], "any")
        self.assertIn("--at-once", self.err("job", "update", "one", "--hosts", "web-*", "--placement", "all", "--at-once", "many", code=REFUSED))

    def test_host_run(self):
        self.assertEqual(self.out("host", "run", "web-*", "--", "printf", "%s\\n", "a  'b'"), "web-[06-08] (3 hosts): success\n  a  'b'\n")
        self.assertIn(" /\n", self.out(*from_guide("df -h /")))
        Page(PLACEMENT)["Run jobs on hosts"].shows("echo hello", self.out(*from_guide("echo hello")))
        self.assertIn("load average", self.out(*from_guide("-- uptime")))
        self.assertRegex(self.out("run", "list"), r" host-run-uptime-[0-9a-f]{12} ")
        self.assertRegex(json.loads(self.out("host", "run", "web-07", "-o", "json", "--", "key=/secret true"))["job_name"], r"^host-run-[0-9a-f]{12}$")
        out, err = self.ctl("host", "run", "web-[06-08]", "--", f"if {ON_07}; then printf 'no\\033[2J\\n'; exit 3; fi", code=RUN_FAILED)
        self.assertRegex(out, r"^web-\[06,08\] \(2 hosts\): success\nweb-07: failed, .* code 3\n  no\n$")
        self.assertIn("3 hosts: 2 success, 1 failed", err)
        self.assertEqual(self.out("host", "run", "*", "-o", "name", "--", ON_07, code=RUN_FAILED), "web-07\n")
        run = json.loads(self.out("host", "run", "*", "-o", "json", "--", "seq 5000"))
        self.assertEqual([(group["count"], group["output"].split()) for group in run["outputs"]], [(3, [str(n + 1) for n in range(5000)])])
        ran = self.node.work / "ran"
        self.assertIn('no host matches "wbe-07"', self.err("host", "run", "web-06,wbe-07", "--", "touch", str(ran), code=NOT_FOUND))
        self.assertFalse(ran.exists())
        self.assertIn('no host matches "db-*"', self.err("host", "run", "db-*", "--", "true", code=NOT_FOUND))
        self.assertIn("more than 100 names", self.err("host", "run", "web-[1-101]", "--", "true", code=USAGE))
        self.assertIn("write --", self.err("host", "run", "web-06", "web-07", "true", code=USAGE))
        self.assertEqual(self.out("job", "list", "-o", "name"), "")

    def test_a_terminal_gets_no_control_characters_of_a_host(self):
        shown = self.on_a_terminal("host", "run", "web-07", "--", r"printf '\033]0;title\007'")
        self.assertTrue(shown.endswith(b"\x1b[32mweb-07: success\x1b[0m\r\n  \r\n"), shown)

    def starting_node(self):
        """A node with a Raft address first listens for other nodes, and refuses requests meanwhile."""
        node = Node(LISTENS, environment={"CHRONOS_CLUSTER_RAFT_ADDRESS": f"127.0.0.1:{free_port('127.0.0.1')}"})
        self.addCleanup(node.close)
        node.spawn()
        node.port = int(wait_for(node._port, "the node to listen")[1])
        return node

    def test_a_token_waits_for_a_cluster_that_is_starting(self):
        port = self.starting_node().port
        self.assertTrue(self.out("host", "token", "create", "web", "-o", "name", server=f"127.0.0.1:{port}").strip())

    def test_a_request_for_a_token_waits_for_the_key_of_the_cluster(self):
        node = self.starting_node()
        deadline = time.monotonic() + DEADLINE_S
        # Without a pause, because the cluster has its key a few milliseconds after its leader.
        while (answer := node.post("/api/v1/host-tokens", {"name": "web"})).json.get("code") == "NO_LEADER":
            self.assertLess(time.monotonic(), deadline)
        self.assertEqual(answer.status, 201, answer)

    def test_host_run_within_a_scope(self):
        node, secret = Node(), "administrator-" + "0" * 32
        self.addCleanup(node.close)
        tokens = node.work / "tokens"
        tokens.touch(0o600)
        tokens.write_text(f"root:{hashlib.sha256(secret.encode()).hexdigest()}\n")
        node.config, node.headers = f"auth: {{tokens_file: {tokens}}}\n{LISTENS}", {"Authorization": f"Bearer {secret}"}
        node.start()
        wait_for(lambda: node.get("/api/v1/host-key").json["addresses"], "the address for agents")

        def call(token, *words, **more):
            return self.out(*words, server=f"127.0.0.1:{node.port}", environment={"CHRONOS_TOKEN": token}, **more).strip()
        editor = call(secret, "token", "create", "ann", "--role", "editor", "--tag", "team=web", "--name-prefix", "web-")
        with Agent("web-1").join(call(secret, "host", "token", "create", "web", "-o", "name")):
            call(editor, "host", "run", "*", "--", "true", code=NOT_FOUND)
            call(secret, "host", "update", "web-1", "--scope", "team=web")
            self.assertEqual(call(editor, "host", "run", "*", "--", "echo", "mine"), "web-1: success\n  mine")
            unscoped = call(secret, "token", "create", "bob", "--role", "editor")
            call(unscoped, "host", "run", "*", "--", "true", code=REFUSED)
            self.assertEqual(call(unscoped, "host", "run", "*", "--scope", "team=web", "--", "true"), "web-1: success")
        self.assertEqual(call(secret, "job", "list", "-o", "name"), "")

    def test_host_run_sends_no_notification(self):
        with Receiver() as chat:
            self.assertEqual(self.node.put("/api/v1/notifiers/all", {"webhook": {"url": chat.url}, "group_wait": "1s"}).status, 201)
            self.addCleanup(self.node.delete, "/api/v1/notifiers/all")
            self.out("host", "run", "*", "--", "false", code=RUN_FAILED)
            self.create("later", "false")
            self.trigger("later")
            wait_for(lambda: any(b"later" in request[3] for request in chat.received), "the message about the ordinary job")
            self.assertEqual([request for request in chat.received if b"host-run" in request[3]], [])

    def test_an_interrupted_host_run_leaves_nothing(self):
        process = subprocess.Popen([str(CTL), "-s", self.server, "host", "run", "web-07", "--", "sleep 600"], text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(process.kill)
        wait_for(lambda: self.out("host", "runs", "web-07", "--status", "running", "-o", "name"), "the command to run")
        process.terminate()
        self.assertIn("being cancelled", process.communicate(timeout=DEADLINE_S)[1])
        self.assertEqual(process.returncode, -signal.SIGTERM)
        self.assertEqual(self.out("job", "list", "-o", "name"), "")
        wait_for(lambda: self.node.get("/api/v1/hosts/web-07").json["running"] == 0, "the command to end")

    def test_a_rollout_that_fails_on_one_host(self):
        fixed = self.node.work / "fixed"
        self.create("clean", f"if {ON_07} && ! [ -e {fixed} ]; then echo full; exit 1; fi; echo ok")
        self.assertIn("1 of 3 hosts failed", self.out("job", "trigger", "clean", "--wait", code=RUN_FAILED))
        run = self.out("run", "list", "--job", "clean", "-o", "name").strip()
        shown = self.out(*from_guide("run get", RUN=run))
        self.assertIn("\nweb-06  .F.\n(. success  F failed)\n\nweb-[06,08] (2 hosts): success\n  ok\nweb-07: failed", shown)
        self.assertRegex(self.out(*from_guide("run hosts", RUN=run)), r"^HOST .*\nweb-07 +failed .*\n$")
        self.assertEqual(self.out(*from_guide("run output", RUN=run)), "full\n")
        self.assertIn("(2 hosts): success\n  ok\n", self.out("run", "output", run))
        self.assertIn("db-1", self.err("run", "output", run, "--host", "db-1", code=NOT_FOUND))
        self.assertRegex(self.out(*from_guide("host runs")), rf"\n{run} +clean .* failed ")
        fixed.touch()
        self.assertIn("runs on 1 host: web-07", self.out(*from_guide("retry RUN", RUN=run), "--dry-run"))
        self.assertIn("\nweb-07: success\n  ok\nSucceeded on 1 host\n", self.out("run", "replay", run, "--failed-hosts", "--wait"))
        self.assertIn("has already repeated these hosts", self.err("run", "replay", run, "--failed-hosts", code=REFUSED))
        for host in ("web-06", "web-07"):
            self.assertIn(f"On {host} the run has the status success", self.out("job", "explain", "clean", "--host", host))

    def test_a_replay_names_the_failed_hosts_that_it_leaves_out(self):
        self.create("moved", "false")
        run = self.out("job", "trigger", "moved", "--wait", "-o", "name", code=RUN_FAILED).strip()
        self.out("job", "update", "moved", "--hosts", "web-06,web-08")
        for _ in range(2):  # a replay without a success does not hinder the next
            self.assertIn("the replay left out web-07,", self.ctl("run", "replay", run, "--failed-hosts", "--wait", code=RUN_FAILED)[1])

    def test_a_pause_of_the_job_is_named(self):
        gate = self.node.work / "held"
        self.out("job", "create", "--name", "held", "--schedule", "* * * * * *", "--max-runs", "1", "--hosts", "web-*", "--placement", "all",
                 "--at-once", "1", "--command", f"until [ -e {gate} ]; do sleep 0.05; done")
        run = wait_for(lambda: self.out("run", "list", "--job", "held", "--status", "running", "-o", "name").strip(), "the run")
        self.out("pause", "create", "held")
        gate.touch()
        wait_for(lambda: self.node.execution(run)["hosts"]["paused"], "the pause to hold the rollout")
        self.assertIn("A pause of the job holds", self.out("run", "get", run))
        self.assertIn("A pause of the job holds", self.out("job", "explain", "held", "--at", self.node.execution(run)["scheduled_time"]))
        self.out("pause", "delete", "--all")
        self.assertEqual(self.node.ended(run)["status"], "success")

    def test_pause_resume_and_cancel(self):
        gate = self.node.work / "gate"
        self.create("steps", f"echo started; until [ -e {gate} ]; do sleep 0.05; done; rm {gate}; echo done", "--at-once", "1")
        run = self.trigger("steps")
        first = wait_for(lambda: self.out("run", "hosts", run, "--status", "running", "-o", "name").strip(), "the first host")
        file = self.file("steps.yaml", self.out("job", "get", "steps", "-o", "yaml"))
        for change in ("pause create steps", "job disable steps", "job update steps --command true", f"job apply -f {file}"):
            self.assertIn(f"2 more hosts can start, unless the job no longer names them; to stop that: chronosctl run pause {run}", self.ctl(*change.split())[1])
        self.out("pause", "delete", "--all")
        self.assertIn("Run of steps paused", self.out(*from_guide("run pause", RUN=run)))
        with subprocess.Popen([str(CTL), "-s", self.server, "run", "output", run, "--host", first, "-f"], stdout=subprocess.PIPE) as follower:
            self.addCleanup(follower.kill)
            self.assertEqual(follower.stdout.readline(), b"started\n")
            gate.touch()
            self.assertEqual((follower.stdout.read(), follower.wait(DEADLINE_S)), (b"done\n", 0))
        self.assertIn("3 hosts: 1 success, 2 pending; paused", self.out("run", "list", "--job", "steps"))
        self.assertIn(f"chronosctl run resume {run}", self.out("run", "get", run))
        self.assertIn(f"steps has a paused rollout, and 2 hosts wait; chronosctl run resume {run}\n", self.out("status"))
        self.out(*from_guide("run resume", RUN=run))
        wait_for(lambda: self.out("run", "hosts", run, "--status", "running", "-o", "name"), "the second host")
        self.out(*from_guide("run cancel", RUN=run))
        self.assertEqual(self.node.ended(run)["status"], "cancelled")
        self.assertRegex(self.out("run", "get", run), r"\nweb-0.: cancelled( \(user\))?, on request(?s:.*)To do the rest: ")

    def test_an_absent_host(self):
        self.joined("web-25", self.token)
        self.assertRegex(self.out("status"), r"Hosts: +3 up, 1 lost\n")
        out, _ = self.ctl("host", "run", "web-*", "--", "true", code=RUN_FAILED)
        self.assertRegex(out, r"^web-\[06-08\] \(3 hosts\): success\nweb-25: skipped \(host_absent\)")
        missed = self.out("run", "list", "--limit", "1", "-o", "name").strip()
        self.assertIn("To repeat it on the hosts that missed it", self.out("run", "get", missed))
        self.create("hasty", "true", "--wait-for-absent", "0s")
        self.out("job", "create", "--name", "after", "--depends-on", "hasty", "--command", "true")
        self.addCleanup(self.node.delete, "/api/v1/jobs/after")
        hasty = self.out("job", "trigger", "hasty", "--wait", "-o", "name", code=RUN_FAILED).strip()
        self.assertIn(f"{hasty}: 1 of 4 hosts missed the run: web-25", self.out("job", "missed", "hasty"))
        wait_for(lambda: self.out("run", "list", "--job", "after", "-o", "name"), "the dependent job")
        wait_for(lambda: self.node.get(f"/api/v1/rounds/{hasty}").json["completed_at"], "the end of the round")
        self.assertRegex(self.out("retry", hasty, "--dry-run"), r":\n  hasty .* runs on 1 host: web-25\n$")
        self.out("job", "update", "hasty", "--schedule", "@yearly")
        self.assertIn("counts as done", self.ctl("job", "backfill", "hasty", "--since", "2026-02-01", "--until", "2026-02-02", "--dry-run")[1])
        self.create("waits", "true")
        checked = self.out("job", "check", "-f", self.file("waits.yaml", self.out("job", "get", "waits", "-o", "yaml")))
        self.assertIn("on web-25: the host is not connected", checked)
        self.assertNotIn("agent.yaml", checked)
        run = self.trigger("waits")
        wait_for(lambda: self.node.execution(run)["hosts"]["success"] == 3, "the other hosts")
        self.assertIn("web-25: warning: 1 open run will get no result", self.err("host", "delete", "web-2*", code=USAGE))
        self.out(*from_guide("run give-up", RUN=run))
        self.assertEqual(self.node.ended(run)["hosts"]["pending"], 0)
        self.assertRegex(self.out(*from_guide("host replace", **{"web-07": "web-25"})), r"^sudo chronos agent join \S+\n$")
        self.assertIn('--yes removes host "web-25"', self.err("host", "delete", "*", "--status", "lost", code=USAGE))
        self.assertEqual(self.out(*from_guide("host delete", **{"web-07": "web-25"})), 'host "web-25" removed\n')
        self.err("host", "get", "web-25", code=NOT_FOUND)

    def test_status_names_a_paused_host(self):
        self.agents[1].call("pause")
        self.addCleanup(wait_for, lambda: self.node.get("/api/v1/hosts").json["counts"]["up"] == 3, "the host to resume")
        self.addCleanup(self.agents[1].call, "resume")
        wait_for(lambda: self.out("host", "list", "--status", "paused", "-o", "name"), "the pause")
        self.assertRegex(self.out("status"), r"2 up, 1 paused\n(.*\n)*Note: +1 host is paused: web-07; on the host: sudo chronos agent resume\n")

    def test_edit_and_drain(self):
        self.assertEqual(self.out(*from_guide("host update")), "3 hosts (web-[06-08]) updated\n")
        self.assertRegex(self.out(*from_guide("host list")), r"\nweb-07 +up .*dc=berlin.* team=web ")
        self.assertEqual(self.ctl("host", "update", "web-07", "--scope", "team=web")[1], "")
        self.assertIn("--scope replaced team=web on 3 hosts (web-[06-08])", self.ctl("host", "update", "web-[06-08]", "--remove-tag", "dc", "--scope", "")[1])
        self.assertRegex(self.out("host", "get", "web-07"), r"\ntags: +role=web\nfor: +-\n")
        self.out(*from_guide("web-07 --wait"))
        self.assertEqual(self.out("host", "list", "--status", "draining", "-o", "name"), "web-07\n")
        self.assertIn("web-07: skipped (host_draining)", self.out("host", "run", "*", "--", "true", code=RUN_FAILED))
        self.out(*from_guide("web-07 --undo"))
        self.assertEqual(self.out("host", "list", "--status", "up", "-o", "name").split(), NAMES)
        self.assertIn('no host matches "wbe-07"', self.err("host", "drain", "web-06", "wbe-07", code=NOT_FOUND))

    def test_a_rotation_with_an_unknown_outcome_is_repeated_with_its_key(self):
        unknown = (504, {"Content-Type": "application/problem+json", "Retry-After": "0"}, b'{"code": "OUTCOME_UNKNOWN", "detail": "no leader"}')
        with Receiver(lambda path, nth: unknown if nth == 1 else (200, {}, b"{}")) as server:
            self.ctl("host", "key", "rotate", server=server.url)
        self.assertEqual([request[:2] for request in server.received], [("POST", "/api/v1/host-key/rotate")] * 2)
        self.assertEqual(len({request[2]["Idempotency-Key"] for request in server.received}), 1)

    def test_revoking_a_token_offers_to_remove_its_hosts(self):
        self.joined("db-1", self.out("host", "token", "create", "db", "--uses", "2", "-o", "name").strip())
        self.assertRegex(self.out("host", "token", "list"), r"\ndb +\* +- +- +1 +1 +valid ")
        out, err = self.answering(*from_guide("host token delete", web="db"), answer="y\n")
        self.assertEqual((out, err), ('host token "db" revoked, 1 host removed\n', "1 host joined with this token. Remove it too? [y/N] "))
        self.assertEqual(self.out("host", "list", "-o", "name").split(), NAMES)
        self.assertRegex(self.out("host", "key", "get", "-o", "name"), r"^sha256:\w+\n$")


if __name__ == "__main__":
    unittest.main()
