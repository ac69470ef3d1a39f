# ctest: tier=ci once
"""Commands, values and files as people write them, sent by the API and chronosctl."""
import json
import os
import shutil
import subprocess
import unittest

from support.cases import jobs_user
from support.ctl import USAGE, CtlCase
from support.harness import Node

JOBS = "/api/v1/jobs"
MARK = "\ufeff"


class CommandCase(CtlCase):
    environment = {"TOKEN": "s3cret"}

    def output(self, name, **more):
        run = self.node.ended(self.node.trigger(name, **more)["id"])
        self.assertEqual(run["status"], "success", run)
        return self.node.get(f"/api/v1/executions/{run['id']}/output").body.decode()


class InterpreterTest(CommandCase):
    def test_each_interpreter(self):
        scripts = {"bash": "#!/bin/bash\na=(1 2)\necho ${a[@]} {3..4}", "perl": "#!/usr/bin/env perl\nprint join(' ', 1..4), \"\\n\"",
                   "python3": "#!/usr/bin/env -S python3 -E\nprint(*range(1, 5))",
                   "node": "#!/usr/bin/env -S node --no-warnings\nconsole.log([1, 2, 3, 4].join(' '))"}
        for name, script in scripts.items():
            with self.subTest(interpreter=name):
                if not shutil.which(name):
                    self.skipTest(f"{name} is not installed")
                self.node.create(name=name, schedule="@manually", command=script.replace("\n", "\r\n"), env={"PATH": "/usr/bin:/bin"})
                self.assertEqual(self.output(name), "1 2 3 4\n")

    def test_expansions_of_the_shell(self):
        command = 'env=staging; file=; x=; echo "${env:-x} ${env:0:3} ${file:=y} $${env:TOKEN} $${x}"'
        self.node.create(name="expands", schedule="@manually", command="#!/bin/bash\n" + command.replace("$${env", "\\$${env"))
        self.assertEqual(self.output("expands"), "staging sta y ${env:TOKEN} \n")

    def test_references_and_their_escape(self):
        env = {"A": "${env:TOKEN}", "B": "$${env:TOKEN}", "C": "${env:-TOKEN}"}
        self.node.create(name="secrets", schedule="@manually", command='echo "$A $B $C"', env=env)
        self.assertEqual(self.output("secrets"), "******** ${env:TOKEN} ${env:-TOKEN}\n")
        answer = self.node.post(JOBS, {"name": "x", "schedule": "@manually", "command": "echo ${env:TOKEN}"})
        self.problem(answer, 422, "INVALID", contains="process list")


def can_mount():
    """Mounts in a private mount namespace; containers often forbid it."""
    return os.geteuid() == 0 and subprocess.run(["unshare", "-m", "mount", "-t", "tmpfs", "none", "/run"], capture_output=True, check=False).returncode == 0


class PlaceTest(jobs_user.ServiceCase):
    """The file of a script, which another user reads, on a file system that allows no execution."""
    SCRIPT = "#!/usr/bin/env -S python3 -E\nimport os, json\nprint(os.path.dirname(os.path.dirname(__file__)), json.dumps(os.getuid()))"

    def test_another_user(self):
        node = self.service().start()
        place, user = self.run_command(node, self.SCRIPT, env={"PATH": "/usr/bin:/bin"}).split()
        self.assertEqual(user, str(jobs_user.JOBS.pw_uid))
        self.assertEqual(place, "/tmp")

    def node_with_run(self, options):
        """Starts a node with its own empty /run."""
        node = Node()
        node.program, program = "unshare", node.program
        node.arguments = ["-m", "sh", "-c", f'mount -t tmpfs -o {options} none /run && exec "$@"', "sh", str(program)]
        self.addCleanup(node.close)
        return node.start()

    @unittest.skipUnless(can_mount(), "needs mount namespaces")
    def test_nothing_is_executed_from_there(self):
        node = self.node_with_run("noexec,mode=755")
        self.assertEqual(self.run_command(node, self.SCRIPT, env={"PATH": "/usr/bin:/bin"}).split()[0], "/run")

    @unittest.skipUnless(can_mount(), "needs mount namespaces")
    def test_no_space_for_it(self):
        node = self.node_with_run("size=4k,mode=755")
        node.create(name="large", schedule="@manually", command=f"#!/bin/sh\n# {'x' * 10000}")
        run = node.ended(node.trigger("large")["id"])
        self.assertEqual(run["status"], "failed")
        self.assertIn('cannot write the command to a file for \\"/bin/sh\\" in /run/chronos, /run,', json.dumps(run))


class ValueTest(CommandCase):
    YAML = "name: 1.10\nschedule: '@manually'\ncommand: echo $PORT $DEBUG $VERSION $MODE $PHONE $COUNTRY\nenabled: False\n" \
           "env: {PORT: 8080, DEBUG: True, VERSION: 1.10, MODE: 022, PHONE: +49301234, COUNTRY: no}\nconfig:\n  cwd: /tmp\n"

    def test_a_file_as_it_is_written(self):
        for name, text in (("j.yaml", self.YAML), ("marked.yaml", MARK + self.YAML)):
            with self.subTest(name=name):
                self.out("job", "apply", "-f", self.file(name, text))
                job = self.job("1.10")
                self.assertEqual(job["config"]["env"], {"PORT": "8080", "DEBUG": "True", "VERSION": "1.10", "MODE": "022",
                                                        "PHONE": "+49301234", "COUNTRY": "no"})
                self.assertEqual((job["enabled"], job["config"]["cwd"]), (False, "/tmp"))
        self.assertEqual(self.output("1.10"), "8080 True 1.10 022 +49301234 no\n")
        self.assertIn("unchanged", self.out("job", "apply", "-f", self.file("j.yaml", self.YAML)))

    def test_numbers_of_yaml(self):
        """Values that JSON lacks are text for text options and numbers for number options."""
        text = "name: numbers\nschedule: '@manually'\ncommand: echo $A $B $C; exit 2\nenv: {A: 0x10, B: +5, C: .50}\nmax_concurrent: 0x10\n" \
               "success_exit_codes: [0o2]\nretry_policy: {max_attempts: +3, multiplier: +1.5, jitter: .5}\n"
        self.out("job", "apply", "-f", self.file("numbers.yaml", text))
        job = self.job("numbers")
        self.assertEqual((job["max_concurrent"], job["config"]["success_exit_codes"]), (16, [2]))
        self.assertEqual((job["retry_policy"]["max_attempts"], job["retry_policy"]["multiplier"], job["retry_policy"]["jitter"]), (3, 1.5, 0.5))
        self.assertEqual(self.output("numbers"), "0x10 +5 .50\n")

    def test_a_json_body_as_it_is_written(self):
        body = MARK + '{"name": 1.10, "schedule": "@manually", "command": "echo $V $W", "env": {"V": 1.10, "W": true}, "enabled": "no"}'
        answer = self.node.post(JOBS, body.encode())
        self.assertEqual((answer.status, answer.json["name"], answer.json["enabled"]), (201, "1.10", False), answer)
        self.assertEqual(answer.json["config"], {"command": "echo $V $W", "env": {"V": "1.10", "W": "true"}, "strict": True})
        self.assertEqual(self.output("1.10"), "1.10 true\n")
        self.assertEqual(self.output("1.10", config={"env": {"V": 2}}), "2 true\n")

    def test_options_in_a_patch(self):
        self.node.create(name="patched", schedule="@manually", command="true", env={"A": 1}, cwd="/tmp")
        job = self.node.patch(f"{JOBS}/patched", {"env": {"B": 2}, "umask": "027"}).json
        self.assertEqual(job["config"], {"command": "true", "env": {"A": "1", "B": "2"}, "cwd": "/tmp", "umask": "027", "strict": True})
        job = self.node.patch(f"{JOBS}/patched", {"env": {"A": None}, "cwd": None}).json
        self.assertEqual(job["config"], {"command": "true", "env": {"B": "2"}, "umask": "027", "strict": True})
        job = self.node.patch(f"{JOBS}/patched", {"command": "false", "env": {"C": 3}}).json
        self.assertEqual(job["config"], {"command": "false", "env": {"B": "2", "C": "3"}, "umask": "027", "strict": True})

    def test_a_new_command_in_a_patch_keeps_the_user(self):
        me = str(os.getuid())
        self.node.create(name="mine", schedule="@manually", command="true", env={"A": 1}, user=me, nice=5, limits={"open_files": 100})
        job = self.node.patch(f"{JOBS}/mine", {"command": "false", "nice": 6}).json
        self.assertEqual(job["config"], {"command": "false", "env": {"A": "1"}, "user": me, "nice": 6, "limits": {"open_files": 100},
                                         "strict": True})
        job = self.node.patch(f"{JOBS}/mine", {"command": {"command": "true", "nice": 7}, "limits": None}).json
        self.assertEqual(job["config"], {"command": "true", "env": {"A": "1"}, "user": me, "nice": 7, "strict": True})

    def test_what_does_not_fit_is_named_where_it_stands(self):
        job = {"name": "x", "schedule": "@manually", "command": "true"}
        for more, field, words in (({"env": {"DATA": "x" * 131072}}, "", "env/DATA"), ({"umsk": "027"}, "/umsk", "umask"),
                                   ({"cwd": "/", "config": {"cwd": "/"}}, "/cwd", "twice"), ({"env": {"A": []}}, "/env/A", "a string")):
            with self.subTest(more=str(more)[:60]):
                error = self.problem(self.node.post(JOBS, {**job, **more}), 422, "INVALID", contains=words)["errors"][0]
                self.assertTrue(error["field"].startswith(field), error)


class EncodingTest(CommandCase):
    def test_utf16_is_named(self):
        path = self.node.work / "wide.yaml"
        path.write_bytes("name: x\n".encode("utf-16"))
        self.assertIn("wide.yaml: this is UTF-16", self.err("job", "apply", "-f", str(path), code=USAGE))
        answer = self.node.post(JOBS, '{"name": "x"}'.encode("utf-16-le"))
        self.problem(answer, 400, "MALFORMED", contains="this is UTF-16")

    def test_the_daemons_file(self):
        text = "security: {strict: No}\nmetrics: {enabled: False}\nexecutors: {http: off, shell: {defaults: {syslog: No}, allowed_users: [1000]}}\n"
        with Node(MARK + text) as node:
            self.assertEqual([e["name"] for e in node.get("/api/v1/executors").json["executors"]], ["shell", "smtp", "files", "systemd"])
            self.assertEqual(node.get("/metrics").status, 404)


if __name__ == "__main__":
    unittest.main()
