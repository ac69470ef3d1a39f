# ctest: tier=ci once timeout=300
"""The executor `ssh` against sshd and Dropbear in other network namespaces. ssh_outages.py has the cases that wait for minutes."""
import json
import os
import re
import signal
import subprocess
import unittest
from pathlib import Path

from support import network
from support.clock import Clock
from support.harness import BUILD, DEADLINE_S, ROOT, Node, wait_for
from support.libraries import yaml
from support.ssh_targets import UID, TargetCase, make_key

CONFIG = "executors: {ssh: {}}\n"
RETRIES = {"max_attempts": 2, "initial_interval": "1s"}
SILENT_RUNS_USUAL = 7
GUIDE = (ROOT / "docs/guides/ssh.md").read_text().split("## How a run ends")[0]
# Each child leaves the command in another way. The last one has no parent and no session of the command.
FAMILY = "nohup sleep 1001 >/dev/null 2>&1 & timeout 1h sleep 1002 & env -i setsid sleep 1003 & (setsid sleep 1004 &); ./work"


class SshCase(TargetCase):
    config = CONFIG

    def setUp(self):
        super().setUp()
        self.use(self.enterContext(self.make_node()))
        self.count = 0

    def make_node(self):
        return Node(self.config)

    def create(self, ssh, **fields):
        self.count += 1
        return self.node.create(name=f"job-{self.count}", schedule="@manually", ssh=ssh, **fields)["name"]

    def run_once(self, ssh, **fields):
        return self.node.ended(self.node.trigger(self.create(ssh, **fields))["id"])

    def ctl(self, *words, stdin=""):
        done = subprocess.run([BUILD / "bin/chronosctl", *words], input=stdin, capture_output=True, text=True, timeout=DEADLINE_S,
                              env={"CHRONOSCTL_SERVER": self.node.address()})
        return done.returncode, done.stdout if words == ("job", "export") else done.stdout + done.stderr


class Results(SshCase):
    def test_the_run_has_the_exit_code_and_the_output(self):
        (self.targets[0].home / ".bashrc").write_text("echo welcome; echo welcome >&2\n")
        for target in self.targets:
            for code in 0, 3, 255:
                run = self.run_once(target.job(command=f"echo out; printf err >&2; cat; exit {code}"))
                self.assertEqual((run["status"], run["exit_code"], run["output"]), ("failed" if code else "success", code, "out\nerr"), run)
        self.await_no_processes()

    def test_variables_arrive_unchanged(self):
        text = "it's \"$(id)\" `x` \\\n}\nlast\n"
        self.set_key("TOKEN", "a-secret-token")
        for target in self.targets:
            (target.home / "a b").mkdir()
            command = 'printf "%s|" "$TEXT" "$CHRONOS_PARAM_WORD" "$CHRONOS_JOB_NAME" "$CHRONOS_ATTEMPT" "${PWD##*/}" "$TOKEN"'
            run = self.run_once(target.job(command=command, cwd="a b", env={"TEXT": text, "TOKEN": "${var:TOKEN}", "PATH": "/nowhere"}),
                                params={"word": {"default": "a'; b"}})
            self.assertEqual(run["output"], f"{text}|a'; b|{run['job_name']}|1|a b|********|", run)

    def test_a_command_is_strict_and_has_warnings(self):
        for target in self.targets:
            run = self.run_once(target.job(command="echo one\nls /missing | cat\necho three"))
            self.assertRegex(run["error"], r"^line 2: ls exited with \d")
            self.assertNotRegex(run["output"], "three|chronos")
            self.assertEqual(self.run_once(target.job(command="yes | head -1"))["output"], "y\n")

            lenient = self.run_once(target.job(command="missing-program; echo on", strict=False))
            self.assertEqual(lenient["status"], "success")
            self.assertIn({"sshd": "did not find a command", "dropbear": "its output reports an error"}[target.server], lenient["warning"])
        job = self.node.create(name="advised", schedule="@manually", ssh=self.targets[0].job(command="curl http://127.0.0.1/"))
        self.assertEqual([one["code"] for one in job["warning_details"]], ["curl_ignores_status"])

    def test_the_hint_for_a_command_that_needs_bash_works(self):
        target, command = self.targets[0], "[[ a == a ]]"
        self.assertRegex(self.run_once(target.job(command=command, strict=False))["error"], "bash -c '...', or set strict: true")
        for fixed in target.job(command=f"bash -c '{command}'", strict=False), target.job(command=command, strict=True):
            self.assertEqual(self.run_once(fixed)["status"], "success")

    def test_output_of_a_usually_silent_command_is_a_warning(self):
        target = self.targets[1]
        name = self.create(target.job(command="cat journal"))
        for _ in range(SILENT_RUNS_USUAL):
            self.assertNotIn("warning", self.node.ended(self.node.trigger(name)["id"]))
        (target.home / "journal").write_text("something\n")
        self.assertIn("warning", self.node.ended(self.node.trigger(name)["id"]))

    def test_a_machine_with_only_dash_is_as_strict_as_that_allows(self):
        target = self.targets[0]
        passwd = target.folder / "passwd"
        passwd.write_text(passwd.read_text().replace(f"{target.home}:/bin/bash", f"{target.home}:/bin/sh"))
        network.run("nsenter", "--mount", "--target", target.process.pid, "mount", "--bind", "/dev/null", "/bin/bash")
        run = self.run_once(target.job(command="false | cat\necho two\nls /missing\necho four"))
        self.assertRegex(run["error"], "^line 3: ls exited")
        self.assertIn("only the last program of a pipe", " ".join(self.ctl("job", "check", run["job_name"])[1].split()))

    def test_long_output_does_not_hide_the_end(self):
        for target in self.targets:
            run = self.run_once(target.job(command="head -c 100000000 /dev/zero\nls /missing\necho more"))
            self.assertRegex(run["error"], "^line 2: ls exited")

    def test_background_programs_continue(self):
        for target in self.targets:
            run = self.run_once(target.job(command="{ ./work; echo again; sleep 1; echo more; echo end >>journal; } &"), ignore_advice=["background_command"])
            self.assertEqual(run["status"], "success", run)
            wait_for(target.is_working, "the program in the background")
            target.let_work_end()
        for target in self.targets:
            wait_for(lambda target=target: target.journal() == ["start", "end"], "the end of that program")
        self.await_no_processes()

    def test_failures_before_the_command(self):
        make_key(self.folder / "other")
        self.set_key("OTHER", (self.folder / "other").read_text())
        self.set_key("BROKEN", "no key at all")
        for target, other in zip(self.targets, reversed(self.targets)):
            for options, attempts, words in (({"port": 23}, 2, "Connection refused"), ({"cwd": "/missing"}, 2, 'cannot enter the directory "/missing"'),
                                             ({"key": "${var:OTHER}"}, 1, "has refused the key"), ({"key": "${var:BROKEN}"}, 1, "is no private key"),
                                             ({"host_key": other.host_key}, 1, "is not in host_key")):
                run = self.run_once(target.job(**options), retry_policy=RETRIES, skip_exit_codes=[1, 255])
                self.assertEqual((run["status"], len(run["attempts"])), ("failed", attempts), run)
                self.assertIn(words, run["error"])
            self.assertEqual(target.journal(), [])
        self.await_no_processes()

    def test_a_forced_command_runs_once(self):
        for target in self.targets:
            (target.home / ".ssh/authorized_keys").write_text(f'command="echo forced >>journal" {self.authorized}\n')
            run = self.run_once(target.job(), retry_policy=RETRIES)
            self.assertEqual((run["status"], target.journal()), ("failed", ["forced"]))
            self.assertIn("forced command", run["error"])

    def test_the_key_is_in_no_file_and_no_argument(self):
        self.set_key("KEY", self.key.strip())
        self.start_work()
        secret = self.key.splitlines()[3].encode()
        for pid in network.run("ip", "netns", "pids", self.net.switch).split():
            for name in "cmdline", "environ":
                path = Path(f"/proc/{pid}/{name}")
                self.assertNotIn(secret, path.read_bytes() if path.exists() else b"")
        self.assertEqual([path for path in self.node.work.rglob("*") if path.is_file() and secret in path.read_bytes()], [])


class Stops(SshCase):
    def test_a_cancel_stops_the_command_with_its_children(self):
        for target in self.targets:
            run = self.node.trigger(self.create(target.job(command=FAMILY), ignore_advice=["background_command"]))["id"]
            wait_for(lambda target=target: target.is_working() and sum(line.startswith("sleep 100") for line in target.processes()) == 4, "the children")
            self.node.post(f"/api/v1/executions/{run}/cancel")
            self.assertEqual(self.node.ended(run)["status"], "cancelled")
            self.assertEqual([line for line in target.processes() if "work" in line or "sleep 100" in line], [])
        self.await_no_processes()

    def test_a_timeout_lets_the_command_clean_up_and_is_retried(self):
        command = "trap 'echo cleaned; exit 0' TERM; ./work & wait $!"
        names = [self.create(target.job(command=command), timeout="5s", retry_policy=RETRIES) for target in self.targets]
        for target, run in zip(self.targets, [self.node.trigger(name)["id"] for name in names]):
            run = self.node.ended(run)
            self.assertEqual((run["status"], len(run["attempts"]), run["error"]), ("timeout", 2, "timed out after 5s (timeout of the job)"))
            self.assertIn("cleaned", run["output"])
            self.assertEqual((target.is_working(), target.journal()), (False, ["start", "start"]))

    def test_a_run_continues_while_its_node_restarts(self):
        runs = self.start_work()
        self.node.kill9()
        self.node.start()
        for target, run in zip(self.targets, runs):
            target.let_work_end()
            run = self.node.ended(run)
            self.assertEqual((run["status"], run["output"], target.journal()), ("success", "done\n", ["start"]))


class Losses(SshCase):
    def make_node(self):
        self.clock = self.enterContext(Clock())
        return Node(self.config, clock=self.clock)

    def kill_clients(self):
        for pid in network.run("ip", "netns", "pids", self.net.switch).split():
            if Path(f"/proc/{pid}/comm").exists() and Path(f"/proc/{pid}/comm").read_text() == "chronos-ssh\n":
                os.kill(int(pid), signal.SIGKILL)

    def check_loss(self, lose):
        """The runs stay open for 70 s, because the node cannot know that the commands have stopped at once."""
        runs = self.start_work()
        before = self.clock.now()
        lose()
        self.await_no_processes()
        self.clock.step_until(lambda: any(self.node.execution(run)["status"] == "lost" for run in runs), "the end of a run", step_s=5)
        self.assertGreaterEqual(self.clock.now() - before, 70)
        self.clock.step_until(lambda: all(self.node.execution(run)["status"] == "lost" for run in runs), "the end of the runs", step_s=5)

    def test_a_killed_client_stops_the_command(self):
        self.check_loss(self.kill_clients)

    def test_a_crash_of_the_node_stops_the_command(self):
        self.check_loss(lambda: (self.node.crash(), self.node.start()))


class Jobs(SshCase):
    def refusal(self, ssh, **fields):
        answer = self.node.post("/api/v1/jobs", {"name": "wrong", "schedule": "@manually", "ssh": ssh, **fields})
        self.assertEqual(answer.status, 422, answer)
        return answer.body.decode()

    def all_keys(self):
        return "\n".join(f"{target.address} {target.host_key}" for target in self.targets)

    def test_the_check_logs_in_and_shows_another_key(self):
        for target, other in zip(self.targets, reversed(self.targets)):
            self.assertEqual(self.ctl("job", "check", self.create(target.job(host_key=[other.host_key, target.host_key])))[0], 0)
            code, text = self.ctl("job", "check", self.create(target.job(host_key=other.host_key)))
            fingerprint = network.run("ssh-keygen", "-lf", target.folder / "host_key.pub").split()[1]
            self.assertNotEqual(code, 0)
            self.assertIn(f"{target.host_key} ({fingerprint})", " ".join(text.split()))
            self.assertEqual(target.journal(), [])
        self.await_no_processes()

    def test_the_check_tries_each_host_of_a_parameter(self):
        first, second = self.targets
        keys = f"{first.address} {first.host_key}\n{second.address} {first.host_key}"
        name = self.create(first.job(host="${param:host}", host_key=keys), each=[{"host": target.address} for target in self.targets])
        self.assertIn(f"{second.address} offers a key that is not in host_key", " ".join(self.ctl("job", "check", name)[1].split()))

    def test_a_trigger_reaches_no_host_without_a_key(self):
        first, second = self.targets
        name = self.create(first.job(host="${param:host}", host_key=f"{first.address} {first.host_key}"), each=[{"host": first.address}])
        answer = self.node.post(f"/api/v1/jobs/{name}/trigger", {"params": {"host": second.address}})
        if answer.status != 422:
            wait_for(lambda: self.node.executions(name), "the run")
            self.assertIn(f"host_key has no key for {second.address}", self.node.ended(self.node.executions(name)[0]["id"])["error"])
        self.assertEqual(second.journal(), [])

    def test_what_a_job_cannot_have(self):
        target = self.targets[0]
        chosen, known = {"host": "${param:host}", "host_key": self.all_keys()}, {"host": {"choices": [target.address]}}
        self.set_key("PLAIN", "text", secret=False)
        for options, fields, words in (
                ({"host_key": None}, {}, "host_key"), ({"host_key": "SHA256:abc"}, {}, "each line must be"),
                ({"host_key": f"db9 {target.host_key}"}, {}, f"has no key for {target.address}"),
                ({"host": "-oProxyCommand=id"}, {}, "only letters"), ({"user": "a b"}, {}, "only letters"),
                ({"key": self.key}, {}, "unencrypted"), ({"key": "${var:PLAIN}"}, {}, "unencrypted"),
                ({"command": "#!/bin/bash\ntrue"}, {}, "cannot begin with"), ({"command": "login ${var:KEY}"}, {}, "process list"),
                ({"env": {"A-B": "c"}}, {}, "cannot be the name"), ({}, {"outputs": ["a"]}, "gives none"),
                ({"limits": {"open_files": 50}}, {}, "do not reach the other machine"),
                ({}, {"placement": {"hosts": ["web-1"]}}, "does not run on hosts"), ({"command": None}, {"command": "true"}, "move it under"),
                *(({option: "${param:host}"}, {"params": known}, option) for option in ("user", "cwd", "command", "host_key")),
                (chosen, {"params": {"host": {"pattern": "[0-9.]+"}}}, "must list the hosts"),
                (chosen, {"params": {"host": {"choices": [target.address, "db9"]}}}, "has no key for db9"),
                (chosen, {"each": [{"host": target.address}, {"host": "db9"}]}, "has no key for db9"),
                (chosen | {"host_key": target.host_key}, {"params": known}, "must begin with its host"),
                (chosen | {"host_key": "${var:PLAIN}"}, {"params": known}, "in the job itself")):
            with self.subTest(options=options, fields=fields):
                self.assertIn(words, self.refusal(target.job(**options), **fields))
        self.assertEqual(self.run_once(target.job(command="true", **chosen), params={"host": known["host"] | {"default": target.address}})["status"], "success")

    def test_the_flag_command_changes_the_remote_command(self):
        target = self.targets[0]
        name = self.create(target.job())
        self.assertEqual(self.ctl("notifier", "set", "remote", "--on", "held", "--executor", "ssh", "--config", json.dumps(target.job()))[0], 0)
        for words, path in (("job", "update", name), f"jobs/{name}"), (("notifier", "set", "remote"), "notifiers/remote"):
            before = self.node.get(f"/api/v1/{path}").json
            self.assertEqual(self.ctl(*words, "--command", "echo new")[0], 0)
            after = self.node.get(f"/api/v1/{path}").json
            self.assertEqual((after["executor"], after["config"]), ("ssh", before["config"] | {"command": "echo new"}))

        self.assertEqual(self.ctl("job", "update", name, "--executor", "shell", "--config", '{"command": "true"}')[0], 0)
        self.assertEqual(self.node.get(f"/api/v1/jobs/{name}").json["executor"], "shell")

    def test_a_patch_of_command_changes_the_remote_command(self):
        path = f"/api/v1/jobs/{self.create(self.targets[0].job())}"
        before = self.node.get(path).json["config"]
        for patch, command in ({"command": "echo top"}, "echo top"), ({"ssh": {"command": "echo below"}}, "echo below"):
            after = self.node.patch(path, patch).json
            self.assertEqual((after["executor"], after["config"]), ("ssh", before | {"command": command}))
        self.assertEqual(self.node.patch(path, {"executor": "shell", "command": "true"}).json["executor"], "shell")

    def test_an_export_applies_without_a_change(self):
        self.create(self.targets[0].job(host_key=self.all_keys().splitlines()))
        exported = self.ctl("job", "export")[1]
        self.assertIn(self.targets[1].host_key, exported)
        self.assertIn("unchanged", self.ctl("job", "apply", "-f", "-", stdin=exported)[1])

    def test_the_jobs_of_the_guide(self):
        single, several = (yaml.safe_load(text) for text in re.findall(r"(?s)```yaml\n(name: .*?)```", GUIDE))
        self.assertEqual(self.ctl("variable", "set", "BACKUP_KEY", "--secret", "--tag", "team=ops", stdin=self.key)[0], 0)
        for target in self.targets:
            (target.home / "backup.sh").write_text('#!/bin/sh\necho "$CHRONOS_JOB_NAME" >>journal\n')
            os.chown(target.home / "backup.sh", UID, UID)
            (target.home / "backup.sh").chmod(0o755)

        text = json.dumps([single, several]).replace('"backup"', '"remote"')
        for (host, key), target in zip(re.findall(r"(\S+) (.+)", several["ssh"]["host_key"]), self.targets, strict=True):
            text = text.replace(key, target.host_key).replace(host, target.address)
        code, said = self.ctl("job", "apply", "-f", "-", stdin=text)
        self.assertEqual(code, 0, said)
        for name in single["name"], several["name"]:
            self.assertEqual(self.ctl("job", "check", name)[0], 0)
            self.assertEqual(self.ctl("job", "trigger", name, "--wait")[0], 0)
        self.assertEqual([target.journal() for target in self.targets], [[single["name"], several["name"]], [several["name"]]])


if __name__ == "__main__":
    unittest.main()
