# ctest: tier=main
"""chronosctl accepts the commands that people guess, and takes scripts from files."""
import json
import os
import unittest

from support.world import CtlCase

from support.ctl import NOT_FOUND, REFUSED, RUN_FAILED, USAGE


class Guesses(CtlCase):
    def test_run_history_and_failed(self):
        for name, command, code in (("good", "true", 0), ("bad", "false", RUN_FAILED)):
            self.node.create(name=name, schedule="@yearly", command=command)
            self.ctl("job", "run", name, "--wait", code=code)
        failed = self.node.executions("bad")[0]["id"] + "\n"
        self.assertEqual(self.out("job", "history", "bad", "-o", "name"), failed)
        self.assertEqual(self.out("run", "list", "--failed", "-o", "name"), failed)
        self.assertEqual(self.out("job", "ls", "--failed", "-o", "name"), "bad\n")
        self.assertIn("-01-01T00:00", self.out("job", "next", "good"))
        self.assertIn("--expires-in: ", self.err("token", "create", "ci", "--expires", "soon", code=USAGE))

    def test_resume_ends_only_the_active_pauses_of_the_job(self):
        def pauses():
            return sorted((p["jobs"], p["state"] == "active") for p in self.node.get("/api/v1/pauses").json["pauses"] if p["state"] != "ended")

        for name in "ab":
            self.node.create(name=name, schedule="@yearly", command="true", tags={"team": name})
        self.assertIn("`chronosctl job resume b`", self.out("job", "pause", "a", "b"))
        self.assertIn("exists already", self.out("job", "pause", "b"))
        self.assertIn("job resume b", self.err("job", "pause", "b", "--for", "1h", code=REFUSED))
        self.ctl("job", "pause", "a", "--since", "48h", "--for", "1h")
        self.ctl("job", "resume", self.job("a")["id"])
        self.assertEqual(pauses(), [(["a"], False), (["b"], True)])

        self.ctl("pause", "create", "--tag", "team=b")
        self.assertIn("is not paused", self.err("job", "resume", "a"))
        self.assertIn("stays in a pause", self.ctl("job", "resume", "b", code=REFUSED)[1])
        self.ctl("job", "disable", "a")
        self.assertIn("job enable a", self.err("job", "resume", "a", code=REFUSED))
        self.ctl("job", "resume", "nothing", code=NOT_FOUND)
        self.ctl("pause", "delete", "--all")

    def test_rename_and_clone(self):
        self.node.create(name="first", schedule="@yearly", command="true")
        job = self.node.create(name="a", depends_on=["first"], command="true", env={"A": "1"}, timeout="7m")
        self.ctl("job", "rename", "a", "b")
        self.assertEqual(self.job("b")["id"], job["id"])

        self.ctl("job", "clone", "b", "c")
        self.ctl("job", "clone", "b", "d", "--enabled")
        self.assertEqual([self.job(name)["enabled"] for name in "bcd"], [True, False, True])
        for field in ("config", "timeout", "depends_on"):
            self.assertEqual(self.job("c")[field], job[field])
        self.ctl("job", "clone", "b", "c", code=REFUSED)

    def test_a_clone_shares_no_secret(self):
        self.node.create(name="a", schedule="@yearly", ping={"grace": "5m"})
        self.ctl("job", "clone", "a", "b")
        self.assertNotEqual(self.job("a")["ping_url"], self.job("b")["ping_url"])
        self.node.create(name="c", schedule="@yearly", command="true", env={"PASSWORD": "hunter2"})
        self.assertIn("config/env/PASSWORD", self.err("job", "clone", "c", "d", code=REFUSED))
        self.ctl("job", "update", "c", "--command", 'test "$PASSWORD$A" = other1', "--env", "A=1", "--env", "PASSWORD=hunter2")
        self.ctl("job", "clone", "c", "d", "--env", "A=2", code=REFUSED)
        self.ctl("job", "clone", "c", "d", "--env", "PASSWORD=other", "--enabled")
        self.ctl("job", "run", "d", "--wait")
        self.ctl("job", "clone", "c", "e", "--config", '{"env": {"PASSWORD": null}}')
        self.assertEqual(self.job("e")["config"]["env"], {"A": "1"})

        self.node.create(name="f", schedule="@yearly", webhook="http://127.0.0.1:9/?token=hunter2", headers={"X-Token": "hunter2"})
        self.ctl("job", "clone", "f", "g", "--webhook", "http://127.0.0.1:9/", code=REFUSED)
        self.ctl("job", "clone", "f", "g", "--webhook", "http://127.0.0.1:9/", "--header", "X-Token: other")

    def test_create_replaces_nothing(self):
        for kind, *more in (("variable", "1"), ("lock", "2"), ("calendar", "12-25"), ("notifier", "--command", "true")):
            self.assertIn("created", self.out(kind, "create", "x", *more))
            self.assertIn("exists already", self.err(kind, "create", "x", *more, code=REFUSED))
            self.ctl(kind, "delete", "x")

    def test_secret_stores_no_plain_variable(self):
        self.assertIn("is a secret", self.err("secret", "create", "PW", "hunter2", code=USAGE))
        self.assertEqual(self.out("secret", "list", "-o", "name"), "")
        self.ctl("secret", "set", "PW", stdin="hunter2\n")
        self.assertTrue(self.node.get("/api/v1/variables/PW").json["secret"])
        self.ctl("secret", "delete", "PW")

    def test_create_says_what_it_has_understood(self):
        said = self.ctl("job", "create", "a", "--schedule", "30 8 * * 1-5", "--timezone", "Europe/Berlin", "--command", "true")[0]
        self.assertRegex(said, r"^Created a: .*08:30.*Monday to Friday \(Europe/Berlin\)\n")
        said = self.ctl("job", "update", "a", "--schedule", "H H * * *", "--timezone", "UTC")[0]
        self.assertIn(self.job("a")["next_run"][11:16], said)
        self.assertIn("08:00", self.ctl("job", "create", "b", "--schedule", "0 8 * * *", "--command", "true", "--dry-run")[0])


class CommandFile(CtlCase):
    SCRIPT = '#!/bin/sh\necho "${HOME}" ü\n'

    def setUp(self):
        super().setUp()
        self.root = self.node.work / self.id()
        (self.root / "team").mkdir(parents=True)
        (self.root / "backup.sh").write_text(self.SCRIPT)

    def write(self, script, **more):
        path = self.root / "team" / "job.json"
        path.write_text(json.dumps({"name": "backup", "schedule": "@yearly", "command_file": script, **more}))
        return str(path)

    def test_the_script_is_inlined(self):
        (self.root / "team" / "link.sh").symlink_to("../backup.sh")
        path = self.write("link.sh")
        self.ctl("validate", str(self.root))
        self.ctl("job", "apply", "-f", str(self.root))
        self.assertEqual(self.job("backup")["config"]["command"], self.SCRIPT)
        self.ctl("job", "diff", "-f", str(self.root))
        self.assertIn("outside the directory", self.err("job", "apply", "-f", path, code=USAGE))

    def test_refusals(self):
        team = self.root / "team"
        outside = self.file(self.root.name + ".sh", "private")
        (team / "out").symlink_to(outside)
        os.mkfifo(team / "fifo")
        for name, content in (("empty", b""), ("binary", b"a\0b"), ("large", b"#" * 131072)):
            (team / name).write_bytes(content)
        for script, words in ((outside, "outside"), ("out", "outside"), (f"../../{self.root.name}.sh", "outside"), ("fifo", "not a regular file"),
                              (".", "not a regular file"), ("none", "No such file"), ("empty", "is empty"), ("binary", "not UTF-8"),
                              ("large", "more than 131071"), (["a"], "must be the path")):
            self.write(script)
            self.assertRegex(self.out("validate", str(self.root), code=REFUSED), f'job.json:1: error: job "backup": command_file: .*{words}')
        self.assertIn("cannot be combined", self.err("job", "apply", "-f", self.write("empty", command="true"), code=USAGE))

    def test_only_a_file_can_name_a_script(self):
        job = {"name": "backup", "schedule": "@yearly", "command_file": str(self.root / "backup.sh")}
        self.assertIn("standard input has no directory", self.err("job", "apply", "-f", "-", stdin=json.dumps(job), code=USAGE))
        self.assertIn("/command_file", [error["field"] for error in self.node.post("/api/v1/jobs", job).json["errors"]])


if __name__ == "__main__":
    unittest.main()
