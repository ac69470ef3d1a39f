# ctest: tier=main container
"""Runs whose plain result would mislead: scripts that the shell cannot start, and responses that only look good."""
import re
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.harness import Receiver
from support.world_cases.commands import PLACES

RESPONSES = {
    "/private": (302, {"Location": "/login?next=/private"}, b""),
    "/done": (302, {"Location": "/dashboard"}, b""),
    "/get-only": (405, {}, b""),
    "/refused": (200, {}, b'{"data": {}, "status": "error"}'),
    "/not-ok": (200, {}, b'{"ok": false}'),
    "/long-not-ok": (200, {}, b'\n{"trace": "' + b'a\\"}\\\\' * 300000 + b'", "d": [{"a": 1}], "Success" : false }'),
    "/not-ok-and-long": (200, {}, b'{"ok":false,"d":"' + b"x" * 70000 + b'"}'),
    "/exists": (409, {}, b'{"ok": false}'),
    "/bots": (200, {}, b"<html><noscript>This site requires Javascript</noscript>"),
    "/locked": (200, {}, b'\n{"error": "database is locked"}'),
    "/nested": (200, {}, b'{"error": {"code": 5, "trace": "' + b"a" * 5000 + b'"}}'),
    "/php": (200, {}, b"<p>row</p>" * 9000 + b"<br />\n<b>Fatal error</b>:  Uncaught PDOException in cron.php:5"),
    "/php-text": (200, {}, b"\nFatal error: Allowed memory size exhausted in cron.php on line 5"),
    **{f"/empty-{i}": (200, {}, body) for i, body in enumerate((
        b'{"error": null}', b'{"error": ""}', b'{"error": {}}', b'{"error": false}', b'{"error": "None"}',
        b'{"error": {"code": 0, "message": "OK"}}',
        b'{"error":{"code":0,"message":""}}', b'{"error": {"details": [], "cause": {"id": null}}}', b'{"last": {"error": "a"}}', b"No Fatal error: all is well",
        b'{"last": {"a": 1, "ok": false}, "ok": true}', b'{"said": "\\",\\"ok\\":false,"}', b'[{"ok": false}]', b'{"ok": "false", "is ok": false}'))},
    "/cached": (200, {"Age": "86400"}, b"done"),
    "/fine": (200, {"Age": "0"}, b'{"status": "ok", "errors": 0, "last": {"status": "error"}, "dry_run": false}'),
}


def advised_id(run):
    return re.search(r"add (\S+) to accepted_warnings", run["error"])[1]


class FleetWithWebhooks(Fleet):
    def new_agent(self, name):
        agent = super().new_agent(name)
        with open(agent.data_dir / "agent.yaml", "a") as config:
            config.write("executors: [shell, http]\n")
        return agent


class Hints(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.count = 0

    def run_once(self, **fields):
        self.count += 1
        self.node.create(name=f"job-{self.count}", schedule="@manually", retry_policy={"max_attempts": 1}, **fields)
        return self.fleet.run(f"job-{self.count}")

    def test_scripts(self):
        self.fleet.add("web-1")
        script = self.fleet.folder / "script"
        for text, hint in ((b"#!/bin/sh\r\ntrue\r\n", "Windows line ending"), (b"#!/usr/bin/env sh\r\ntrue\r\n", "Windows line ending"),
                           (b"<?php\nrun(1);\n", "write php before")):
            script.write_bytes(text)
            script.chmod(0o755)
            for more in ({}, {"strict": True}, {"placement": {"hosts": ["web-1"]}}):
                with self.subTest(text=text, **more):
                    self.assertIn(hint, self.run_once(command=str(script), **more)["error"])

    def on_node_and_host(self, command, **fields):
        return [self.run_once(command=command, **fields, **place) for place in ({}, {"placement": {"hosts": ["web-1"]}})]

    def test_missing_programs(self):
        self.fleet.add("web-1")
        folder = self.fleet.folder
        (folder / "my-tool").write_text("#!/bin/sh\n")
        (folder / "my-tool").chmod(0o755)
        for command in ("my-tool", "seq 9000; my-tool", "bash -c 'true; my-tool'", "/usr/bin/env my-tool", "my-tool || exit 1", "my-tool >/dev/null 2>&1"):
            for run in self.on_node_and_host(command):
                self.assertIn("not in the job's PATH", run["error"], command)
            self.assertEqual(self.run_once(command=command.replace("my-tool", f"{folder}/my-tool"))["status"], "success")
        self.assertIn("cwd", self.run_once(command="dash -c ./my-tool")["error"])
        self.assertIn("check the quotes", self.run_once(command="dash -c '\"/bin/ls -l\"'")["error"])
        self.assertIn("needs bash", self.run_once(command="dash -c 'source /dev/null'")["error"])
        self.assertIn("chmod +x", self.run_once(command="/etc/passwd 2>/dev/null")["error"])
        self.assertEqual(self.run_once(command="echo 'user: not found'; exit 2")["error"], "the process exited with code 2")

    def test_relative_paths(self):
        self.fleet.add("web-1")
        for command in ("cat passwd", "ls ./passwd", "find passwd", "bash -c 'cat <passwd'"):
            for run in self.on_node_and_host(command):
                self.assertIn("set cwd", run["error"], command)
            self.assertEqual(self.run_once(command=f"cd /etc && {command}")["status"], "success")
        for command in ("cat /no/such", "ls /no/such", "find /no/such", "cd /etc && cat no-such"):
            self.assertNotIn("cwd", self.run_once(command=command)["error"], command)
        self.assertNotIn("cwd", self.run_once(command="cat no-such", cwd="/etc")["error"])

    def test_redirected_errors(self):
        self.fleet.add("web-1")
        log = self.fleet.folder / "log"
        for command, hint in ((f"false >> {log} 2>&1", "to a file"), (f"false >/dev/null 2>{log}", "to a file"),
                              ("(true; false) 1>/dev/null 2>&1", "to /dev/null"), (f"sleep 90 >{log} 2>&1", "to a file")):
            for run in self.on_node_and_host(command, timeout="5s"):
                self.assertIn(hint, run["error"], command)
        for command in (f"false >{log}", f"false 2>&1 >{log}", f"echo >{log}; false 2>&1", "true 2>/dev/null; false", "false '2>x'", "echo why; false 2>/dev/null"):
            self.assertNotRegex(self.run_once(command=command)["error"], "to a file|/dev/null", command)

    def test_no_failure_recommends_guarded(self):
        for fields in {}, {"strict": False}:
            self.assertNotIn("--guarded", self.out("run", "get", self.run_once(command="false", **fields)["id"]))

    def test_a_command_with_a_guard_gets_only_the_hint_at_observe_guards(self):
        self.fleet.add("web-1")
        dump = self.fleet.folder / "dump"
        dump.write_text("cut")
        for place, fields in PLACES.items():
            with self.subTest(place):
                run = self.run_once(command=f"test -s {dump} && grep -q 'Dump completed' {dump} && echo upload", **fields)
                shown = self.out("run", "get", run["id"])
                self.assertEqual(set(re.findall(r"--\S*guard\S*", shown)), {"--observe-guards"})
                self.out("job", "update", run["job_name"], "--observe-guards")
                self.assertIn("a check after the first guard", self.fleet.run(run["job_name"])["warning"])

                run = self.run_once(command=f"flock -n {dump} false", observe_guards=True, **fields)
                self.assertEqual(run["status"], "failed")
                self.assertNotRegex(self.out("run", "get", run["id"]), r"--\S*guard")

    def test_guarded_for_a_converted_pkill_leads_to_no_further_advice(self):
        (self.fleet.folder / "pkill").write_text("#!/bin/sh\nexit 1\n")
        (self.fleet.folder / "pkill").chmod(0o755)
        crontab = self.file("crontab", f"0 3 1 1 * {self.fleet.folder}/pkill -f name\n")
        self.out("job", "apply", "-f", self.file("jobs.yaml", self.out("migrate", "crontab", crontab)))
        name, = (job["name"] for job in self.node.get("/api/v1/jobs").json["jobs"])
        self.assertEqual(self.fleet.run(name)["status"], "failed")
        self.assertNotIn("guard_hides_failure", "".join(self.ctl("job", "update", name, "--guarded")))
        self.assertEqual(self.fleet.run(name)["status"], "success")

    def test_a_stopped_ssh_leaves_its_command(self):
        self.fleet.add("web-1")
        ssh = self.fleet.folder / "ssh"
        ssh.write_text('#!/bin/sh\n[ "$1" != new ] || { echo "Host key verification failed."; exit 255; }\nsleep 90\n')
        ssh.chmod(0o755)
        for command in f"{ssh} db1 backup", f"cd / && nice {ssh} -p 22 -t db1 <{ssh}", f"sh -c '{ssh} db1 backup'":
            for run in self.on_node_and_host(command, timeout="5s"):
                self.assertIn("the other machine may still run", run["error"], command)
        self.assertIn("may still run", self.run_once(executor="shell", argv=[str(ssh), "db1", "backup"], timeout="5s")["error"])
        for command in f"{ssh} -tt db1 backup", "echo ssh db1 backup; sleep 90":
            self.assertNotIn("may still run", self.run_once(command=command, timeout="5s")["error"], command)
        self.assertIn("known_hosts", self.run_once(command=f"{ssh} new backup")["error"])

    def test_script_that_continues(self):
        self.fleet.add("web-1")
        script = self.fleet.folder / "script"
        for shell in ("dash", "bash"):
            for line in ("no-such-program", "seq 9000; /no/such", "/etc/passwd", "cd /no/such", "echo > /no/such"):
                with self.subTest(shell=shell, line=line):
                    script.write_text(f"{line}\necho done\n")
                    for run in self.on_node_and_host(f"{shell} {script}"):
                        self.assertEqual((run["status"], run["error"]), ("success", None))
                        self.assertIn("`set -e`", run["warning"])
                    script.write_text("set -e\n" + script.read_text())
                    self.assertEqual(self.run_once(command=f"{shell} {script}")["status"], "failed")
        for command in "echo 'cache: key: not found'", "ls /no/such || true":
            self.assertIn("its output reports an error", self.run_once(command=command)["warning"])
        self.assertNotIn("warning", self.run_once(command="no-such-program 2>/dev/null || true"))

    def test_other_programs_in_a_script_that_continues(self):
        self.assertIn("set cwd", self.run_once(command="tar cf - no-such | wc -c", strict=False)["warning"])
        self.assertIn("needs a terminal", self.run_once(command="echo 'the input device is not a TTY' >&2")["warning"])

    def test_which_output_is_searched_for_error_words(self):
        self.fleet.add("web-1")
        for place, fields in PLACES.items():
            for command, is_found in ("echo upload failed; seq 300000", True), ("seq 300000; echo upload failed", True), ("seq 9000; echo failed; seq 9000", False):
                self.assertEqual("warning" in self.run_once(command=command, **fields), is_found, (place, command))
            self.assertNotIn("warning", self.run_once(command="echo upload failed", expect={"output_lacks": "ERROR"}, **fields), place)

        self.assertIn("warning", self.run_once(command="sleep 2; echo upload failed", expect={"min_duration": "1s"}))
        self.assertNotIn("warning", self.run_once(command="echo no such file; exit 3", skip_exit_codes=[3]))
        receiver = self.enterContext(Receiver(lambda path, nth: (200, {}, b"the upload of last week has failed")))
        self.assertNotIn("warning", self.run_once(webhook=receiver.url))

    def test_the_advice_accepts_error_words_in_a_text_that_varies(self):
        log = self.fleet.folder / "log"
        self.node.create(name="report", schedule="@manually", command=f"cat {log}")

        def status_after(*users):
            for user in users:
                log.write_text(f"login failed for {user}\n")
                self.fleet.run("report")
            return " ".join(self.out("status").split())

        advice = re.search(r"if its text varies: chronosctl (job update \S+ \S+ \w+)", status_after("ann", "bob"))
        self.out(*advice[1].split())
        self.assertNotIn("Warning", status_after("carl", "dora"))

    def test_zone_after_the_schedule(self):
        for schedule in ("0 8 L * * Asia/Kuala_Lumpur", "0 0 8 * * * UTC"):
            response = self.node.post("/api/v1/jobs", {"name": "a", "schedule": schedule, "command": "true"})
            self.assertIn("timezone field", response.json["detail"])
        self.node.create(name="a", schedule="0 8 * * MON-FRI/2", timezone="Asia/Kuala_Lumpur", command="true")

    def test_explain_has_the_warning(self):
        self.node.create(name="hourly", schedule="@hourly", command="no-such-program || true")
        self.node.clock.step(26 * 60)
        self.assertIn("It has a warning", "".join(self.ctl("job", "explain", "hourly")))

    def test_webhooks(self):
        receiver = self.enterContext(Receiver(lambda path, nth: RESPONSES.get(path, (200, {}, b"ok"))))

        def call(path, **more):
            return self.run_once(webhook={"url": receiver.url + path, **more})

        for path, hint in (("/private", "login page"), ("/done", "success_codes"), ("/get-only", "set method")):
            self.assertIn(hint, call(path)["error"])
        for path, hint in (("/refused", "assert.json"), ("/bots", "JavaScript"), ("/cached", "cache"), ("/private", "login page"),
                           ("/locked", "has an error"), ("/nested", "has an error")):
            run = call(path, method="GET", follow_redirects=True)
            self.assertEqual(run["status"], "success")
            self.assertIn(hint, run["warning"])
        for path in "/fine", *(path for path in RESPONSES if path.startswith("/empty")):
            self.assertNotIn("warning", call(path), path)
        for path, text in ("/php", "row"), ("/not-ok", "false"):
            run = call(path, **{"assert": {"contains": text}})
            self.assertEqual((run["status"], run.get("warning")), ("success", None))
        self.assertEqual(call("/exists", success_codes=[200, 409])["status"], "success")

    def test_a_certain_failure_of_a_webhook_fails_unless_the_job_has_accepted_it(self):
        receiver = self.enterContext(Receiver(lambda path, nth: RESPONSES[path]))
        self.fleet = self.enterContext(FleetWithWebhooks(self.node))
        self.fleet.add("web-1")
        for path, words in (("/not-ok", "reports a failure"), ("/long-not-ok", "reports a failure"), ("/not-ok-and-long", "reports a failure"),
                            ("/php", "PHP"), ("/php-text", "PHP")):
            for place in {}, {"placement": {"hosts": ["web-1"]}}:
                with self.subTest(path, **place):
                    url = receiver.url + path
                    run = self.run_once(webhook=url, accepted_warnings=["output", "executor-00000000"], **place)
                    self.assertEqual((run["status"], words in run["error"]), ("failed", True), run)
                    self.out("job", "update", run["job_name"], "--add-accepted-warning", advised_id(run))
                    for accepted in self.fleet.run(run["job_name"]), self.run_once(webhook=url, accepted_warnings=["executor"], **place):
                        self.assertEqual((accepted["status"], accepted.get("warning"), accepted.get("error")), ("success", None, None))
        self.assertEqual(self.node.get("/api/v1/attention").json.get("run_warnings", []), [])

    def test_the_ids_that_jobs_have_stored_keep_their_results(self):
        """These are the ids of the warnings of version 0.9.0."""
        receiver = self.enterContext(Receiver(lambda path, nth: RESPONSES[path]))
        for path, accepted in ("/not-ok", "executor-5d446d89"), ("/php-text", "executor-21eaf48e"):
            self.assertEqual(self.run_once(webhook=receiver.url + path, accepted_warnings=[accepted])["status"], "success")
        self.assertEqual(self.run_once(webhook=receiver.url + "/php", accepted_warnings=["executor-21eaf48e"])["status"], "failed")

    def test_a_reported_failure_is_repeated_only_by_the_retry_policy(self):
        receiver = self.enterContext(Receiver(lambda path, nth: RESPONSES["/not-ok"]))
        for name, policy in ("once", {}), ("twice", {"retry_policy": {"max_attempts": 2}}):
            self.node.create(name=name, schedule="@manually", webhook=f"{receiver.url}/{name}", **policy)
            self.assertEqual(self.fleet.run(name)["status"], "failed")
        self.assertEqual([path for _, path, _, _ in receiver.received], ["/once", "/twice", "/twice"])

    def test_an_accepted_error_of_a_webhook_hides_no_other(self):
        body = b""
        receiver = self.enterContext(Receiver(lambda path, nth: (200, {}, body)))

        def ids_of(name):
            return set(re.findall(rf"{name}\s+--add-accepted-warning\s+(executor-\w+)", self.out("status")))

        for form in (b"<br />\n<b>Fatal error</b>:  %s in <b>a.php</b> on line <b>5</b>",
                     b"page\nFatal error: Uncaught Exception: %s in a.php:5\nStack trace:\n#0 {main}\n  thrown in a.php on line 5"):
            body = form % b"none of 12"
            run = self.run_once(webhook=receiver.url)
            self.out("job", "update", run["job_name"], "--add-accepted-warning", advised_id(run))
            body = form % b"none of 345"
            self.assertEqual(self.fleet.run(run["job_name"])["status"], "success")
            body = form % b"database is locked"
            self.assertNotIn("locked", self.fleet.run(run["job_name"])["error"])

        for form in b'{"error": "%s"}', b'{"error": {"message": "%s"}}':
            with self.subTest(form):
                body = form % b"none of 12"
                name = self.run_once(webhook=receiver.url)["job_name"]
                accepted, = ids_of(name)
                self.out("job", "update", name, "--add-accepted-warning", accepted)
                body = form % b"none of 345"
                self.fleet.run(name)
                self.assertEqual(ids_of(name), set())
                body = form % b"database is locked"
                self.assertNotIn("locked", self.fleet.run(name)["warning"])
                self.assertEqual(len(ids_of(name) - {accepted}), 1)
                self.out("job", "update", name, "--add-accepted-warning", "executor")


if __name__ == "__main__":
    unittest.main()
