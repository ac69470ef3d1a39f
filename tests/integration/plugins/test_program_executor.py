# ctest: tier=ci once sanitized timeout=300
"""Executors that are a program and a description (docs/reference/program-executors.md), with a real Redis."""
import hashlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.agents import LISTENS, USER, Agent, token
from support.cases.owners import guarded
from support.harness import BUILD, DEADLINE_S, Node, TestCase, wait_for
from support.members import QuickCluster, free_port, write

SOURCE = Path(__file__).resolve().parent / "redis_executor"
PASSWORD = "the-password-of-redis"
# It prints what it was given.
SHOW = """#!/bin/sh
echo "user=$(id -un) files=$(ulimit -n) arguments=$# directory=$PWD"
env | sed 's/^/env: /'
cat
"""
SHOW_DESCRIPTION = """id: show
summary: Prints its input
program: show
options:
  word: {values: text}
  user: {}
  key: {secret: true}
  region: {per_job: false}
"""


def processes_with(text):
    """The processes that have the text in their arguments or their environment."""
    found = []
    for path in (*Path("/proc").glob("[0-9]*/cmdline"), *Path("/proc").glob("[0-9]*/environ")):
        try:
            found += [str(path)] if text.encode() in path.read_bytes() else []
        except (FileNotFoundError, ProcessLookupError, PermissionError):  # it has ended, or it is not of this test
            pass
    return found


class ProgramCase(TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        self.folder.chmod(0o755)
        self.write("pop.py", (SOURCE / "pop.py").read_text(), 0o755)
        self.write("pop.yaml", (SOURCE / "pop.yaml").read_text())
        self.write("show", SHOW, 0o755)
        self.write("show.yaml", SHOW_DESCRIPTION)

    def write(self, name, text, mode=0o644):
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(mode)

    def start(self, executors="{shell: false, redis-pop: {}, show: {region: eu}}", more=""):
        config = f"plugins: {{load: [{{path: {self.folder}/pop.yaml}}, {{path: {self.folder}/show.yaml}}]}}\nexecutors: {executors}\n{more}"
        self.node = Node(config, environment={"SERVICE_RESTART_SIGNAL": "SIGINT"})
        self.addCleanup(self.node.close)
        self.node.start()

    def output(self, run):
        return self.node.get(f"/api/v1/executions/{run}/output").body.decode(errors="replace")

    def show(self, name, status="success", **fields):
        """Runs a job of the executor `show`, and returns the run and its output."""
        self.node.create(name=name, schedule="@manually", executor="show", **fields)
        run = self.node.ended(self.node.trigger(name)["id"])
        self.assertEqual(run["status"], status, run)
        return run, self.output(run["id"])

    def call(self, program, *words, code=0):
        done = subprocess.run([BUILD / "bin" / program, *words], capture_output=True, text=True, timeout=4 * DEADLINE_S, cwd=self.folder,
                              env={"PATH": os.environ["PATH"], **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def ctl(self, *words, code=0):
        return self.call("chronosctl", "--server", self.node.address(), *words, code=code)

    def start_agent(self, users=USER):
        agent = Agent("web-1")
        self.addCleanup(agent.close)
        agent.data_dir.mkdir(mode=0o700)
        (agent.data_dir / "agent.yaml").touch(0o600)
        (agent.data_dir / "agent.yaml").write_text(
            f"users: [{users}]\nexecutors: [redis-pop, show]\noptions: {{show: {{region: us}}}}\n"
            f"plugins: {{redis-pop: {{path: {self.folder}/pop.yaml}}, show: {{path: {self.folder}/show.yaml}}}}\n")
        return agent.join(token(self.node)).start()


@unittest.skipUnless(shutil.which("redis-server"), "needs redis-server")
class Redis(ProgramCase):
    def setUp(self):
        super().setUp()
        self.port = free_port("127.0.0.1")
        self.write("redis.conf", f'bind 127.0.0.1\nport {self.port}\nrequirepass {PASSWORD}\nsave ""\ndir {self.folder}\n', 0o600)
        server = self.enterContext(subprocess.Popen(["redis-server", self.folder / "redis.conf"], stdout=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        wait_for(lambda: self.redis("PING") == "PONG", "Redis")
        self.config = {"list": "work", "port": self.port, "password": PASSWORD}

    def redis(self, *words):
        return subprocess.run(["redis-cli", "-h", "127.0.0.1", "-p", str(self.port), *words], env={**os.environ, "REDISCLI_AUTH": PASSWORD},
                              capture_output=True, text=True).stdout.strip()

    def begin(self):
        run = self.node.trigger("pop")["id"]
        wait_for(lambda: "waiting for work" in self.output(run), "the program to wait")
        return run

    def use(self, restart, **fields):
        """A check, a cancellation, and a run that lives through `restart`."""
        self.node.create(name="pop", schedule="@manually", executor="redis-pop", config=self.config, outputs=["element"], **fields)
        self.node.create(name="wrong", schedule="@manually", executor="redis-pop", config={**self.config, "password": "mistyped"}, **fields)
        self.redis("RPUSH", "work", "untouched")
        self.assertRegex(self.ctl("job", "check", "pop", "-o", "json"), r'"result":\s*"ok"')
        self.assertIn("Redis refused: WRONGPASS", self.ctl("job", "check", "wrong", code=1))
        self.assertEqual(self.redis("LPOP", "work"), "untouched")

        run = self.begin()
        self.ctl("run", "cancel", run)
        self.assertEqual(self.node.ended(run)["status"], "cancelled")
        wait_for(lambda: "the list is unchanged" in self.output(run), "the last words of the program")

        run = self.begin()
        self.assertEqual(processes_with(PASSWORD), [])
        restart()
        self.redis("RPUSH", "work", "apple")
        done = self.node.ended(run)
        self.assertEqual((done["status"], len(done["attempts"]), done["outputs"]), ("success", 1, {"element": "apple"}), done)
        self.assertEqual(self.output(run), "waiting for work\ntook apple\n")
        answers = [self.node.get(f"/api/v1/{path}").body.decode() for path in ("jobs", "jobs/pop", "audit", f"executions/{run}")]
        self.assertNotIn(PASSWORD, "".join([*answers, self.ctl("job", "export"), self.node.log_path.read_text()]))

    def test_on_a_node_without_a_shell(self):
        def restart():
            self.node.process.send_signal(signal.SIGINT)
            self.assertEqual(self.node.wait_exit(), 0)
            self.node.start()
            self.node.kill9()
            self.node.start()

        self.start()
        self.use(restart)

    def test_on_an_agent_without_a_shell(self):
        def restart():
            agent.kill9()
            agent.start()

        self.start(more=LISTENS)
        agent = self.start_agent()
        self.use(restart, placement={"hosts": ["web-1"]})
        self.assertNotIn(PASSWORD, agent.log())

    def test_in_a_cluster_where_two_nodes_have_it(self):
        cluster = QuickCluster()
        for node in cluster.nodes[1:]:
            node.config += f"\nplugins: {{load: [{{path: {self.folder}/pop.yaml}}]}}\nexecutors: {{redis-pop: {{}}}}\n"
        self.enterContext(cluster)
        wait_for(lambda: all(node.status()["feature_level"] >= 8 for node in cluster.nodes), "the feature level")
        self.node = cluster.nodes[1]
        write(self.node, name="pop", schedule="@manually", executor="redis-pop", config=self.config)
        run = self.begin()
        name = wait_for(lambda: self.node.execution(run)["node_id"], "the node of the run")
        owner, = (node for node in cluster.nodes[1:] if node.name == name)
        owner.kill9()
        owner.start()

        self.redis("RPUSH", "work", "apple")
        done = self.node.ended(run)
        self.assertEqual((done["status"], len(done["attempts"])), ("success", 1), done)
        self.assertEqual(cluster.nodes[0].get("/api/v1/jobs/pop").json["config"]["password"], "********")

    def test_it_is_short_and_passes_the_plugin_check(self):
        self.assertLessEqual(sum(len((SOURCE / name).read_text().splitlines()) for name in ("pop.py", "pop.yaml")), 60)
        self.redis("RPUSH", "work", "apple")
        jobs = ["--job", json.dumps(self.config), "--job", json.dumps({**self.config, "list": "empty"})]
        said = self.call("chronos-plugin-check", "pop.yaml", "--timeout-factor", "5", "--option", "host=127.0.0.1", *jobs)
        self.assertIn("4 passed, 0 failed, 0 skipped", said)


class Rules(ProgramCase):
    def test_values_are_only_in_the_input(self):
        self.start()
        config = {"word": "${param:fruit}", "user": "data", "key": 'a "secret" key', "limits": {"open_files": 99}}
        _, output = self.show("j", config=config, params={"fruit": {"default": "$(quince)"}})
        first, *variables, given = output.splitlines()
        self.assertEqual(first, f"user={USER} files=99 arguments=0 directory={self.folder}")
        self.assertEqual(json.loads(given), {"options": {"word": "$(quince)", "user": "data", "key": "********", "region": "eu"},
                                             "parameters": {"fruit": "$(quince)"}, "message": None})
        self.assertIn("env: CHRONOS_JOB_NAME=j", variables)
        self.assertIn("env: CHRONOS_TIMEZONE=UTC", variables)
        self.assertNotIn("quince", "".join(variables))

    def test_an_input_near_its_limit_gives_a_warning(self):
        """PROGRAM_INPUT_MAX, which the shell executor repeats."""
        self.write("show", "#!/bin/sh\n", 0o755)
        self.start()

        def run(copies, status):  # 128 copies are 8 MiB of JSON
            return self.show(f"j{copies}", status, config={"word": "${param:p}" * copies}, params={"p": {"default": '"' * 32768}})[0]

        self.assertFalse(run(100, "success").get("warning"))
        self.assertIn("80 % of its limit of 8 MiB", run(103, "success")["warning"])
        self.assertIn("limited to 8 MiB", run(128, "failed")["error"])

    def test_a_job_gets_no_shell_and_no_environment(self):
        self.start()
        job = {"name": "j", "schedule": "@manually"}
        self.assertEqual(self.node.post("/api/v1/jobs", {**job, "command": "true"}).status, 422)
        for config in ({"env": {"PYTHONPATH": "/tmp"}}, {"env_file": "/tmp/a"}, {"cwd": "/tmp"}, {"argv": ["true"]}, {"region": "us"}):
            answer = self.node.post("/api/v1/jobs", {**job, "executor": "show", "config": config})
            self.assertEqual((answer.status, next(iter(config)) in answer.body.decode()), (422, True), answer)

        self.assertNotIn("shell", [executor["name"] for executor in self.node.get("/api/v1/executors").json["executors"]])
        shown = self.node.get("/api/v1/executors/show").json
        self.assertEqual((shown["summary"], shown["health"], shown["isolation"]), ("Prints its input", "ok", "process"))
        self.assertEqual([option["name"] for option in shown["config"]["options"]][:4], ["word", "user", "key", "limits.memory"])

    def test_as_a_notifier(self):
        self.start("{show: {}, shell: {}}")
        self.assertEqual(self.node.put("/api/v1/notifiers/ops", {"executor": "show", "config": {"word": "w"}}).status, 201)
        self.node.create(name="bad", schedule="@manually", command="exit 3", notify=["ops"])
        self.node.trigger("bad")
        run, = wait_for(lambda: self.node.get("/api/v1/notifiers/ops/executions?status=success").json["executions"], "the message")
        output = self.output(run["id"])
        message = json.loads(output.splitlines()[-1])["message"]
        self.assertEqual((message["notifier"], message["total"], message["events"][0]["job"]), ("ops", "1", "bad"))
        self.assertIn("bad", message["subject"])
        self.assertNotIn("CHRONOS_EVENT", output)

    def test_the_flag_user_says_that_it_sets_an_option(self):
        self.start("{show: {}, redis-pop: {}, shell: {}}")
        create = ("job", "create", "--schedule", "@manually", "--name")
        warning = 'advice: --user sets the option "user" of the executor show, and not the job\'s system user; .* --run-as'
        self.assertRegex(self.ctl(*create, "own", "--executor", "show", "--user", "reader"), warning)
        self.assertRegex(self.ctl("job", "update", "own", "--user", "daemon"), warning)
        self.assertEqual(self.node.get("/api/v1/jobs/own").json["config"]["user"], "daemon")

        self.assertNotIn("--run-as", self.ctl("job", "update", "own", "--config", '{"user": "reader"}'))
        self.assertNotIn("--run-as", self.ctl("job", "update", "own", "--user", "reader", "--run-as", ""))
        self.assertNotIn("--user sets", self.ctl(*create, "plain", "--command", "true", "--user", USER))

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_users(self):
        self.start("{show: {}, redis-pop: {}, shell: {allowed_users: [nobody]}}", LISTENS)
        self.start_agent("daemon, nobody")
        for team, user in (("allowed", "nobody"), ("other", "bin")):
            answer = self.node.put(f"/api/v1/teams/{team}", {"name_prefix": f"{team}-", "user": user})
            self.assertEqual(answer.status, 201, answer)

        on_host = {"placement": {"hosts": ["web-1"]}}
        self.assertIn("user=nobody ", self.show("allowed-node", config={"user": "root"})[1])
        self.assertIn("user=nobody ", self.show("allowed-host", config={"user": "root"}, **on_host)[1])
        output = self.show("plain", config={"user": "root"}, **on_host)[1]
        self.assertIn("user=daemon ", output)
        self.assertIn('"user":"root","key":null,"region":"us"', output)
        self.assertRegex(self.show("other-node", "failed")[0]["error"], '"bin".*allowed_users')

        for name, place in (("named-node", {}), ("named-host", on_host)):
            output = self.show(name, config={"user": "root", "run-as": "nobody"}, **place)[1]
            self.assertIn("user=nobody ", output)
            self.assertIn('"user":"root","key":null', output)
            self.assertNotIn("run-as", output)
        job = {"name": "refused", "schedule": "@manually", "executor": "show", "config": {"run-as": "bin"}}
        self.problem(self.node.post("/api/v1/jobs", job), 422, "INVALID", "allowed_users", field="/config/run-as")
        self.assertNotIn('"user: ', self.node.post("/api/v1/jobs", job).body.decode())
        self.assertRegex(str(self.node.post("/api/v1/jobs?dry_run=true", job | on_host).json["warnings"]), "bin")
        self.assertIn("--run-as", self.ctl("job", "create", "j", "--schedule", "@manually", "--executor", "redis-pop", "--user", "nobody", code=1))

    def test_only_an_administrator_chooses_the_user(self):
        node = guarded()
        node.config = node.config.partition("executors:")[0] + (
            f"plugins: {{load: [{{path: {self.folder}/show.yaml}}]}}\nexecutors: {{show: {{}}, shell: {{allowed_users: [{USER}]}}}}\n")
        self.enterContext(node)
        editor = {"Authorization": "Bearer " + node.post("/api/v1/tokens", {"name": "editor", "role": "editor"}).json["token"]}
        job = {"name": "own", "schedule": "@manually", "executor": "show"}
        self.assertEqual(node.post("/api/v1/jobs", job | {"config": {"user": "root"}}, headers=editor).status, 201)
        node.create(**job | {"name": "named", "config": {"run-as": USER}})

        for answer in (node.post("/api/v1/jobs", job | {"name": "new", "config": {"run-as": USER}}, headers=editor),
                       node.post("/api/v1/jobs/own/trigger", {"config": {"run-as": USER}}, headers=editor),
                       node.patch("/api/v1/jobs/named", {"config": {"word": "mine"}}, headers=editor),
                       node.post("/api/v1/jobs/named/trigger", {"config": {"word": "mine"}}, headers=editor)):
            self.assertEqual((answer.status, "run-as" in answer.body.decode()), (403, True), answer)

    def test_each_run_checks_the_file(self):
        self.write("show.yaml", f"{SHOW_DESCRIPTION}sha256: {hashlib.sha256(SHOW.encode()).hexdigest()}\n")
        self.start()
        self.show("first")
        self.assertIn("does not check its target", self.ctl("job", "check", "first"))
        self.write("show", SHOW + "echo changed\n", 0o755)
        self.assertIn("the file's sha256 is", self.show("changed", "failed")[0]["error"])
        self.assertIn("the file's sha256 is", self.ctl("job", "check", "first", code=1))
        self.write("show", SHOW, 0o777)
        self.assertIn(f"chmod go-w {self.folder}/show", self.show("open", "failed")[0]["error"])
        self.write("show", SHOW, 0o755)
        self.show("repaired")

    def test_the_verdicts_of_a_check(self):
        self.write("show", '#!/bin/sh\ncode=$(sed \'s/.*"word":"\\([0-9]*\\)".*/\\1/\'); echo "$1 says $code"; exit $code\n', 0o755)
        self.write("show.yaml", SHOW_DESCRIPTION + "check: --probe\n")
        self.start()
        for code, result in ((0, "ok"), (1, "cannot_start"), (11, "cannot_start"), (75, "unknown")):
            self.node.create(name=f"j{code}", schedule="@manually", executor="show", config={"word": str(code)})
            said = self.ctl("job", "check", f"j{code}", "-o", "json", code=int(result == "cannot_start"))
            self.assertRegex(said, f'"result":\\s*"{result}"')
            self.assertTrue(code == 0 or f"--probe says {code}" in said, said)

    def test_a_silent_program_gets_no_hint_for_commands(self):
        self.write("show", '#!/bin/sh\ngrep -q hang && exec sleep 600\nexit 1\n', 0o755)
        self.start(more=LISTENS)
        self.start_agent()
        for place in ({}, {"placement": {"hosts": ["web-1"]}}):
            self.assertEqual(self.show(f"fails-{len(place)}", "failed", **place)[0]["error"], "the process exited with code 1")
        run = self.show("stops", "timeout", config={"word": "hang"}, timeout="1s", retry_policy={"max_attempts": 1})[0]
        self.assertNotIn("PYTHONUNBUFFERED", run["error"])

    def test_the_last_line_is_the_error(self):
        self.write("show", """#!/usr/bin/env python3
import json, os, sys
options = json.load(sys.stdin)["options"]
print("\\n".join(f"step {i}" for i in range(200000)) if options["word"] == "much" else "begun")
exec(options["user"])
""", 0o755)
        self.write("show.yaml", SHOW_DESCRIPTION + "error: last_line\n")
        self.start(more=LISTENS)
        self.start_agent()
        plain = "the process exited with code 3"
        cases = (("sys.exit('cannot log in with ' + options['key'])", "cannot log in with ********"),
                 ("raise KeyError('port')", "KeyError: 'port'"),
                 (r"os.write(1, b'10%\r  no space\x01\xff \n\n'); sys.exit(3)", r"no space\x01\xff"),
                 (r"print('\x1b[31mrefused: the-secret\x1b[1m-key\n\x1b[0m'); sys.exit(3)", "refused: ********"),
                 ("sys.exit('é' * 1000)", "é" * 148 + "..."),
                 ("os.kill(os.getpid(), 9)", "the process ended by signal 9 (SIGKILL)"))
        for place in ({}, {"placement": {"hosts": ["web-1"]}}):
            for number, (code, error) in enumerate(cases):
                config = {"user": code, "key": "the-secret-key", "word": "much" if number == 1 else "little"}
                run = self.show(f"j{number}-{len(place)}", "failed", config=config, **place)[0]
                self.assertEqual(run["error"].partition("; ")[0], error)
        at_limit = {"user": "while True: pass", "limits": {"cpu": "1s"}}
        self.assertIn("limits.cpu", self.show("at-limit", "failed", config=at_limit)[0]["error"])
        self.assertIsNone(self.show("good", config={"user": "pass"})[0]["error"])

        self.write("show", "#!/bin/sh\nexit 3\n", 0o755)
        self.assertEqual(self.show("silent", "failed")[0]["error"], plain)
        self.write("show", "#!/bin/sh\necho private; exit 3\n", 0o755)
        self.write("show.yaml", SHOW_DESCRIPTION)
        self.node.stop()
        self.node.start()
        self.assertEqual(self.show("not-asked", "failed")[0]["error"], plain)

    def test_a_failed_check_shows_the_end_of_its_output(self):
        self.write("show", "#!/usr/bin/env python3\nprint('noise\\n' * 200)\nimport json\njson.loads('{')\n", 0o755)
        self.write("show.yaml", SHOW_DESCRIPTION + "check: --probe\n")
        self.start()
        self.node.create(name="j", schedule="@manually", executor="show")
        said = " ".join(self.ctl("job", "check", "j", code=1).split())
        self.assertIn("JSONDecodeError: Expecting property name enclosed in double quotes: line 1 column 2 (char 1)", said)
        self.assertNotRegex(said, r"noise|\\n")

    def test_mistakes_fail_the_validation(self):
        self.write("text", SHOW)
        for name, program in (("text", "text"), ("missing", "nowhere"), ("words", "python3 pop.py")):
            self.write(f"{name}.yaml", f"id: show\nsummary: s\nprogram: {program}\n")
        self.write("open.yaml", SHOW_DESCRIPTION, 0o666)
        pin = hashlib.sha256(SHOW_DESCRIPTION.encode()).hexdigest()
        for entry, options, words in (("show", "", "it is a script; describe it in a file that ends in .yaml"),
                                      ("text.yaml", "", f"text.yaml:3: program: the file is not executable: chmod +x {self.folder}/text"),
                                      ("missing.yaml", "", f'missing.yaml:3: program: cannot open "{self.folder}/nowhere"'),
                                      ("words.yaml", "", "without an interpreter or arguments"),
                                      ("open.yaml", "", "chmod go-w"),
                                      (f"show.yaml, sha256: '{'0' * 64}'", "", "the configuration pins 000"),
                                      (f"show.yaml, sha256: '{pin}'", "", "add the key sha256 here"),
                                      ("show.yaml, isolation: in_process", "", "remove `isolation`"),
                                      ("show.yaml", "regoin: eu", 'did you mean "region"'),
                                      ("show.yaml", "region: '${file:/etc/hostname}'", "a program gets no secret from the node's options")):
            with self.subTest(entry=entry, options=options):
                self.write("node.yaml", f"plugins: {{load: [{{path: {self.folder}/{entry}}}]}}\nexecutors: {{show: {{{options}}}}}\n")
                self.assertIn(words, self.call("chronos", "config", "validate", "--config", "node.yaml", code=78))

    def test_a_plugin_that_the_service_cannot_see(self):
        hidden = self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-", dir="/tmp"))
        for name in ("show", "show.yaml"):
            shutil.copy(self.folder / name, hidden)
        service = "/var/lib/chronos/absent"
        for data_dir, name, code in ((service, "show.yaml", 0), (service, "unseen.yaml", 78), (self.folder / "data", "show.yaml", 0)):
            self.write("node.yaml", f"cluster: {{data_dir: {data_dir}}}\nplugins: {{load: [{{path: {hidden}/{name}}}]}}\n")
            said = self.call("chronos", "config", "validate", "--config", "node.yaml", code=code)
            self.assertEqual("move the plugin to /opt/chronos-plugins" in said, data_dir == service, said)

    def test_validate_without_a_node(self):
        (self.folder / "pop.py").unlink()
        job = "name: j\nschedule: '@manually'\nexecutor: redis-pop\nconfig: {list: a, password: '${var:REDIS}', port: %s}\n"
        self.write("good.yaml", job % 1)
        self.write("bad.yaml", job % "banana")
        self.assertIn("0 errors", self.call("chronosctl", "validate", "--plugin", "pop.yaml", "good.yaml"))
        self.assertIn("port", self.call("chronosctl", "validate", "--plugin", "pop.yaml", "bad.yaml", code=1))
        self.assertIn("The key of the list.", self.call("chronosctl", "schema", "--plugin", "pop.yaml"))

    def test_the_plugin_check_finds_faults(self):
        job = ["--job", '{"key": "a secret key"}']
        for script, case, words in ((SHOW, "run", 'wrote the secret option "key" to its output'),
                                    ("#!/bin/sh\necho no server; exit 3\n", "run", "exit code 3: no server"),
                                    ("echo without a first line\n", "run", "does its #! line name an interpreter?"),
                                    ("#!/bin/sh\ntrap 'exit 0' TERM; echo waiting; sleep 100 & wait\n", "cancel", "exit code 0 after SIGTERM")):
            with self.subTest(words):
                self.write("show", script, 0o755)
                self.assertIn(words, self.call("chronos-plugin-check", "show.yaml", "--cases", f"program.{case}", *job, *job, code=1))


if __name__ == "__main__":
    unittest.main()
