# ctest: tier=ci once
"""chronosctl for daily work: what files would change, jobs that are in no file, and jobs in an editor."""
import json
import os
import re
import resource
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.ctl import CTL, DIFFERENT, DONE, NOT_FOUND, REFUSED, UNREACHABLE, USAGE, CtlCase
from support.harness import Node, wait_for

JOB = "{{name: {0}, schedule: '@manually', command: '{1}', tags: {{team: {2}}}}}\n"


class Diff(CtlCase):
    def test_says_what_apply_would_change(self):
        self.node.create(name="a", schedule="@daily", command="echo a", timeout="5m")
        self.node.create(name="same", schedule="@daily", command="true")
        before = self.node.get("/api/v1/jobs").json
        path = self.file("jobs.yaml", "- {name: a, schedule: 0 3 * * *, command: echo a, timeout: 5m}\n"
                                      "- {name: same, schedule: '@daily', command: 'true'}\n"
                                      "- {name: new, schedule: '@daily', command: make report}\n")
        self.assertRegex(self.out("job", "diff", "-f", path, code=DIFFERENT),
                         r'(?s)^~ job "a" would be updated\n    schedule: @daily  ->  0 3 \* \* \*\n.*'
                         r'\+ job "new" would be created\n    config/command: make report\n    config/strict: true\n    schedule: @daily\n.*1 unchanged.\n$')
        self.assertEqual(self.out("job", "diff", "-f", path, "-o", "name", code=DIFFERENT), "a\nnew\n")
        changes = json.loads(self.out("job", "diff", "-f", path, "-o", "json", code=DIFFERENT))["changes"]
        self.assertEqual([(c["kind"], c["name"], c["action"]) for c in changes], [("job", "a", "update"), ("job", "new", "create")])
        self.assertEqual(changes[0]["changes"], [{"field": "/schedule", "from": "@daily", "to": "0 3 * * *"}])
        self.assertEqual(self.node.get("/api/v1/jobs").json, before)
        self.out("job", "apply", "-f", path)
        self.assertEqual(self.err("job", "diff", "-f", path), "chronosctl: job apply would change nothing\n")

    def test_secrets_are_compared_but_not_shown(self):
        text = "{name: a, schedule: '@manually', webhook: {url: 'http://127.0.0.1:9/', auth: {type: bearer, token: %s}}}\n"
        out = self.out("job", "diff", "-f", "-", stdin=text % "first-secret", code=DIFFERENT)
        self.out("job", "apply", "-f", "-", stdin=text % "first-secret")
        self.assertEqual(self.err("job", "diff", "-f", "-", stdin=text % "first-secret"), "chronosctl: job apply would change nothing\n")
        out += self.out("job", "diff", "-f", "-", stdin=text % "other-secret", code=DIFFERENT)
        self.assertIn('job "a" would be updated\n    config/auth/token: another value of a secret\n', out)
        self.assertNotIn("-secret", out)

    def test_references_to_new_items(self):
        self.node.create(name="a", schedule="@daily", command="true")
        out = self.out("job", "diff", "-f", "-", code=DIFFERENT, stdin="calendars: [{name: days, days: ['12-25']}]\njobs:\n"
                       "- {name: a, schedule: '@daily', command: 'true', exclude: [days]}\n")
        self.assertRegex(out, r'^\+ calendar "days" would be created\n')
        self.assertIn('job "a" would be updated\n    exclude: (none)  ->  ["days"]\n', out)

    def test_usage(self):
        self.node.create(name="a", schedule="@daily", command="true")
        self.assertIn("needs -f FILE", self.err("job", "diff", code=USAGE))
        self.assertIn("two versions of a job", self.err("job", "diff", "a", "1", "2", "3", code=USAGE))
        path = self.file("jobs.yaml", JOB.format("a", "true", "x"))
        self.assertIn(f"job diff -f {path}", self.err("job", "diff", path, code=REFUSED))
        err = self.ctl("job", "diff", "-f", "-", code=REFUSED, stdin="{name: a, schedule: '61 * * * *', command: 'true'}\n")[1]
        self.assertIn("61 is out of range", err)
        self.assertNotIn("would change nothing", err)


class Prune(CtlCase):
    def setUp(self):
        for name, team in (("old", "a"), ("older", "a"), ("other", "b"), ("in-file", "a")):
            self.node.create(name=name, schedule="@manually", command="true", tags={"team": team})
        self.path = self.file("jobs.yaml", JOB.format("in-file", "echo new", "a"))
        self.command = ["job", "apply", "-f", self.path, "--prune", "--tag", "team=a"]

    def names(self):
        return self.out("job", "list", "-o", "name").split()

    def assert_untouched(self):
        self.assertEqual(self.names(), ["in-file", "old", "older", "other"])
        self.assertEqual(self.job("in-file")["config"], {"command": "true", "strict": True})

    def test_deletes_what_is_in_no_file(self):
        out = self.out(*self.command, "--dry-run")
        self.assertRegex(out, r'^job "in-file" would be updated .*\njob "old" would be deleted .*\njob "older" would be deleted .*\n$')
        self.assert_untouched()
        second = self.file("second.yaml", JOB.format("older", "true", "a"))
        out = self.out(*self.command, "-f", second, "--yes")
        self.assertRegex(out, r'job "old" deleted \(job_\w+\)\n$')
        self.assertEqual(self.names(), ["in-file", "older", "other"])
        self.out(*self.command, "-f", second)  # nothing to delete: no question

    def test_a_job_that_loses_the_tag_in_the_file_stays(self):
        path = self.file("two.yaml", JOB.format("in-file", "true", "a") + "---\n" + JOB.format("old", "true", "c"))
        self.out("job", "apply", "-f", path, "--prune", "--tag", "team=a", "--yes")
        self.assertEqual(self.names(), ["in-file", "old", "other"])

    def test_asks(self):
        for answer in ("n\n", "\n", "\x04", "yess\n"):
            with self.subTest(answer=answer):
                out, err = self.answering(*self.command, answer=answer, code=REFUSED)
                self.assertEqual(out, "")
                self.assertIn('job "old" is in no file and would be deleted\nchronosctl: job "older" is in no file', err)
                self.assertIn("nothing was changed", err)
                self.assert_untouched()
        self.answering(*self.command, answer="y\n")
        self.assertEqual(self.names(), ["in-file", "other"])

    def test_a_job_that_changes_during_the_question_stays(self):
        err = self.answering(*self.command, answer="yes\n", code=REFUSED, meanwhile=lambda: self.node.patch("/api/v1/jobs/old", {"timeout": "1m"}))[1]
        self.assertIn('job "old": has changed since the plan was made', err)
        self.assert_untouched()
        self.answering(*self.command, answer="yes\n", meanwhile=lambda: self.node.patch("/api/v1/jobs/old", {"tags": {"team": "b"}}))
        self.assertEqual(self.names(), ["in-file", "old", "other"])

    def test_does_not_ask_without_a_terminal(self):
        err = self.err(*self.command, code=USAGE)
        self.assertIn("nothing was changed: there is no terminal to ask for confirmation; --yes deletes these jobs", err)
        self.assert_untouched()

    def test_refuses_what_would_delete_too_much(self):
        calendar = self.file("calendar.yaml", "calendars: [{name: days, days: ['12-25']}]\n")
        untagged = self.file("untagged.yaml", "{name: x, schedule: '@manually', command: 'true'}\n")
        empty = self.file("empty.yaml", "# jobs\n")
        for words, message in ((["-f", self.path, "--prune"], "--prune needs --tag"),
                               (["-f", self.path, "--prune", "--tag", "team"], "--tag team: write --tag key=value"),
                               (["-f", self.path, "--prune", "--tag", "team=b"], "no job in the files has it"),
                               (["-f", untagged, "--prune", "--tag", "team=a"], "no job in the files has it"),
                               (["-f", calendar, "--prune", "--tag", "team=a"], "the files have no job"),
                               (["-f", empty, "--prune", "--tag", "team=a"], "there is no job in it"),
                               (["-f", self.path, "--tag", "team=a"], "--tag has no meaning without --prune"),
                               (["-f", self.path, "--yes"], "--yes has no meaning without --prune")):
            with self.subTest(words=words):
                self.assertIn(message, self.err("job", "apply", *words, *([] if "--yes" in words or "--prune" not in words else ["--yes"]),
                                                code=USAGE))
                self.assert_untouched()

    def test_deletes_nothing_if_a_job_is_refused(self):
        bad = self.file("bad.yaml", "{name: bad, schedule: '61 * * * *', command: 'true'}\n")
        err = self.ctl(*self.command, "-f", bad, "--yes", code=REFUSED)[1]
        self.assertIn("nothing was changed, because 1 document is refused", err)
        self.assertEqual(self.names(), ["in-file", "old", "older", "other"])

    def test_jobs_that_depend_on_each_other(self):
        self.node.create(name="z-after-old", depends_on=["old"], command="true", tags={"team": "a"})
        self.out(*self.command, "--yes")
        self.assertEqual(self.names(), ["in-file", "other"])
        self.node.create(name="needed", schedule="@manually", command="true", tags={"team": "a"})
        self.node.create(name="needs-it", depends_on=["needed"], command="true")
        err = self.ctl(*self.command, "--yes", code=REFUSED)[1]
        self.assertRegex(err, r'^chronosctl: job "needed": other jobs depend on this one: needs-it.*\nchronosctl: nothing was changed.*\n$')
        self.node.delete("/api/v1/jobs/needs-it")  # before the job that it needs


class Edit(CtlCase):
    """The editor is a shell script with one case for each time that it opens; $1 is the file, $T the folder of the test."""

    def setUp(self):
        self.node.create(name="a", schedule="@daily", command={"command": "echo a", "env": {"PASSWORD": "hidden"}}, timeout="5m")
        self.folder = self.node.work / "edit"
        self.folder.mkdir(exist_ok=True)
        for file in self.folder.iterdir():
            file.unlink()

    def edit(self, *rounds, code=DONE, job="a", server=None, more=(), variable="EDITOR"):
        """Returns standard output, standard error, and the texts that the editor saw."""
        cases = "".join(f"{n}) {step};;\n" for n, step in enumerate(rounds, 1))
        script = self.folder / "editor"
        script.write_text(f"#!/bin/sh\nn=$(ls \"$T\" | grep -c ^seen); n=$((n + 1)); cp \"$1\" \"$T/seen$n\"\ncase $n in\n{cases}"
                          "*) echo 'opened once more' >&2; exit 9;; esac\n")
        script.chmod(0o700)
        environment = {variable: f"{shlex.quote(str(script))}", "T": str(self.folder), "TMPDIR": str(self.folder)}
        if variable == "VISUAL":
            environment["EDITOR"] = "false"
        out, err = self.ctl(*more, "job", "edit", job, code=code, environment=environment, server=server)
        return out, err, [(self.folder / f"seen{n}").read_text() for n in range(1, len(list(self.folder.glob("seen*"))) + 1)]

    def kept(self):
        return [path.read_text() for path in self.folder.glob("chronosctl-*")]

    def test_saves(self):
        before = self.job("a")
        out, err, seen = self.edit("sed -i 's/5m/7m/; s/^name: a/name: renamed/' \"$1\"", variable="VISUAL")
        self.assertRegex(out, r"^Updated renamed\n")
        self.assertEqual((err, self.kept()), ("", []))
        self.assertIn("name: a\n", seen[0])
        self.assertIn('"********" masks a secret', seen[0])
        self.assertNotIn("hidden", seen[0])
        after = self.job("renamed")
        self.assertEqual((after["timeout"], after["id"], after["version"]), ("7m", before["id"], before["version"] + 1))
        self.assertEqual(self.err("job", "diff", "-f", "-", stdin="{name: renamed, schedule: '@daily', timeout: 7m, command: "
                                  "{command: echo a, env: {PASSWORD: hidden}}}"), "chronosctl: job apply would change nothing\n")

    def test_unchanged(self):
        version = self.job("a")["version"]
        out, err, _ = self.edit("sleep 1.1")
        self.assertEqual((out, err, self.kept()), ("", "chronosctl: nothing was changed\n", []))
        # An editor that does not wait may still have the file open.
        err = self.edit("true", "true")[1]
        self.assertRegex(err, r"If the editor is still open, it does not wait")
        self.assertEqual(self.kept(), [])
        self.assertEqual(self.job("a")["version"], version)

    def test_a_refused_text_opens_again(self):
        out, err, seen = self.edit("sed -i 's/@daily/61 * * * */; s/5m/5 parsecs/' \"$1\"; echo '# my comment' >>\"$1\"",
                                   "sed -i 's/^schedule: .*/schedule: *\\/5 * * * */' \"$1\"",
                                   "sed -i 's/^schedule: .*/schedule: 0 3 * * */; s/5 parsecs/6m/' \"$1\"")
        self.assertRegex(out, r"^Updated a\n")
        self.assertEqual((err, self.kept()), ("", []))
        self.assertRegex(seen[1], r"^#: Not saved\. .*\n#: 2 fields are wrong:\n#:   schedule: minute: 61 is out of range 0-59\n#:   timeout: ")
        self.assertTrue(seen[1].endswith("# my comment\n"))
        # The message names a line of the file that opens.
        self.assertRegex(seen[2], r"\n#: \S+\.yaml:\d+:")
        line = int(re.search(r"\n#: \S+\.yaml:(\d+):", seen[2])[1])
        self.assertEqual(seen[2].splitlines()[line - 1], "schedule: */5 * * * *")
        self.assertEqual((self.job("a")["timeout"], self.job("a")["schedule"]), ("6m", "0 3 * * *"))

    def test_who_leaves_the_editor_keeps_the_text(self):
        version = self.job("a")["version"]
        for rounds in (["sed -i 's/@daily/61 * * * */' \"$1\"", "true"],  # left after the refusal
                       ["sed -i 's/@daily/61 * * * */' \"$1\"; exit 1"],  # :cq
                       ["sed -i 's/@daily/61 * * * */' \"$1\"", ": >\"$1\""],  # the disk was full
                       ["sed -i 's/@daily/61 * * * */' \"$1\"", "rm \"$1\""]):
            with self.subTest(rounds=rounds):
                self.setUpFolder()
                err = self.edit(*rounds, code=USAGE if "rm" in rounds[-1] else REFUSED)[1]
                self.assertEqual("schedule: minute: 61 is out of range" in err, rounds[-1] == "true", err)
                path = re.search(r"your text is in (\S+)\n", err)[1]
                self.assertIn("61 * * * *", Path(path).read_text())
                self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
        self.assertEqual(self.job("a")["version"], version)

    def setUpFolder(self):
        for file in self.folder.iterdir():
            file.unlink()

    def test_a_conflict_shows_the_other_change(self):
        other = f"{CTL} job update a --run-timeout 9m >/dev/null"
        out, err, seen = self.edit(f"{other}; sed -i 's/echo a/echo b/' \"$1\"", "sed -i '/delete this line/d' \"$1\"")
        self.assertRegex(out, r"^Updated a\n")
        self.assertRegex(seen[1], r"^#: Not saved: \S+ changed the job while you edited it:\n#:   timeout: 5m -> 9m\n#: ")
        self.assertIn("echo b", seen[1])
        self.assertEqual((self.job("a")["config"]["command"], self.job("a")["timeout"]), ("echo b", "5m"))
        self.setUpFolder()
        err = self.edit(f"{other}; sed -i 's/echo b/echo c/' \"$1\"", "true", code=REFUSED)[1]
        self.assertIn("your text is in", err)
        self.assertIn("echo c", self.kept()[0])
        self.assertEqual((self.job("a")["config"]["command"], self.job("a")["timeout"]), ("echo b", "9m"))

    def test_the_job_is_deleted_meanwhile(self):
        err = self.edit(f"{CTL} job delete a >/dev/null; sed -i 's/echo a/echo b/' \"$1\"", code=NOT_FOUND)[1]
        self.assertIn("your text is in", err)
        self.assertIn("echo b", self.kept()[0])

    def test_the_server_is_gone(self):
        with Node() as node:
            node.create(name="x", schedule="@daily", command="true")
            err = self.edit(f"kill -9 {node.process.pid}; sed -i 's/@daily/@hourly/' \"$1\"", job="x", code=UNREACHABLE,
                            server=f"127.0.0.1:{node.port}", more=["--request-timeout", "2s"])[1]
        self.assertIn("your text is in", err)
        self.assertIn("@hourly", self.kept()[0])

    def test_what_is_not_one_job(self):
        for text in ("", "# only a comment\n"):
            self.setUpFolder()
            self.assertIn("the text is empty", self.edit(f"sleep 0; printf '%s' '{text}' >\"$1\"", code=REFUSED)[1])
        self.setUpFolder()
        seen = self.edit("printf '%s\\n' --- 'name: a' --- 'name: b' >\"$1\"", "true", code=REFUSED)[2]
        self.assertIn("the text must be one job", seen[1])

    def test_no_editor(self):
        err = self.err("job", "edit", "a", code=USAGE, environment={"EDITOR": "/nowhere/ed", "TMPDIR": str(self.folder)})
        self.assertIn('the editor "/nowhere/ed" cannot be started; set EDITOR', err)
        self.assertEqual(self.kept(), [])
        self.assertIn("no job", self.err("job", "edit", "nobody", code=NOT_FOUND))
        self.assertIn("vi needs a terminal; job update", self.err("job", "edit", "a", code=REFUSED))


class Audit(CtlCase):
    def setUp(self):
        wait_for(lambda: self.node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "feature level 3")

    def test_a_new_job_shows_its_command(self):
        self.node.create(name="nightly", description="Copies the data of all shops to the archive", schedule="@daily",
                         command="/opt/copy --all")
        out, err = self.ctl("audit", "list", "--job", "nightly")
        self.assertRegex(out, r'job\.create +job nightly +config/command: /opt/copy --all; config/strict: true; schedule: @daily')
        self.assertEqual(err, "")

    def test_what_does_not_exist(self):
        err = self.err("audit", "list", "--action", "job.updat", code=USAGE)
        self.assertEqual(err, 'chronosctl: --action: there is no "job.updat"; did you mean "job.update"?\n')
        self.assertIn('no change of the job "nope" was found', self.ctl("audit", "list", "--job", "nope")[1])
        self.assertEqual(self.ctl("audit", "list", "--job", "nope", "-o", "json")[1], "")
        self.assertIn("no change was found", self.ctl("audit", "list", "--principal", "nobody")[1])


class Passwords(CtlCase):
    def test_short_ones(self):
        """PASSWORD_MIN is 8 characters, not bytes."""
        for password, says in (("a", "has 1 character; use at least 8"), ("ü" * 7, "has 7 characters; use at least 8")):
            self.assertIn(says, self.err("token", "password", "ana", stdin=password + "\n", code=REFUSED))
        self.assertIn("password_hash: $y$", self.out("token", "password", "ana", stdin="ü" * 8 + "\n"))


class Tokens(CtlCase):
    """What people with different tokens are told before they have done work for nothing."""

    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        made = subprocess.run([CTL, "token", "generate", "root", "--save", f"{cls.folder.name}/root"], capture_output=True, check=True)
        tokens = Path(cls.folder.name, "tokens")
        tokens.write_bytes(made.stdout)
        tokens.chmod(0o600)
        cls.environment = {"CHRONOS_AUTH_TOKENS_FILE": str(tokens)}
        super().setUpClass()
        cls.node.headers = {"Authorization": "Bearer " + Path(cls.folder.name, "root").read_text().strip()}

    @classmethod
    def tearDownClass(cls):
        super().tearDownClass()
        cls.folder.cleanup()

    def as_(self, name, *words, **more):
        return self.ctl("--token-file", f"{self.folder.name}/{name}", *words, **more)

    def test_a_viewer_opens_no_editor(self):
        self.node.create(name="a", schedule="@daily", command="true")
        self.as_("root", "token", "create", "look", "--role", "viewer", "--save", f"{self.folder.name}/look")
        err = self.as_("look", "job", "edit", "a", environment={"EDITOR": "touch /nowhere/opened;"}, code=REFUSED)[1]
        self.assertEqual(err, 'chronosctl: the token "look" has the role viewer; this request needs the role editor\n')

    def test_a_full_disk_loses_no_token(self):
        path = f"{self.folder.name}/lost"
        def no_space():
            resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))
        done = subprocess.run([CTL, "-s", self.server, "--token-file", f"{self.folder.name}/root", "token", "create", "lost", "--role", "viewer",
                               "--save", path], capture_output=True, text=True, preexec_fn=no_space, restore_signals=False, timeout=30)
        self.assertEqual((done.returncode, done.stderr), (REFUSED, f"chronosctl: --save {path}: File too large\n"))
        self.assertFalse(os.path.exists(path))
        self.assertNotIn("lost", self.as_("root", "token", "list", "-o", "name")[0])


class Files(CtlCase):
    def test_a_download_shows_its_progress(self):
        self.node.create(name="a", schedule="@daily", command="true")
        path = str(self.node.work / "snapshot")
        self.assertRegex(self.on_a_terminal("cluster", "snapshot", "-f", path), rb"\r\x1b\[Kfetching \[[#.]{20}\] +\d+%  0\.0 of 0\.0 MiB\r\x1b\[K")
        self.assertEqual(self.ctl("cluster", "snapshot", "-f", path)[1], "")

    def test_a_shell_expands_names_of_files(self):
        """-f *.yaml gives the first file to the flag, and the others stand behind it."""
        paths = [self.file(f"{name}.yaml", JOB.format(name, "true", "x")) for name in "abc"]
        self.assertEqual(self.out("job", "diff", "-f", *paths, "-o", "name", code=DIFFERENT), "a\nb\nc\n")
        self.out("job", "create", "-f", *paths[:2])
        self.assertRegex(self.out("job", "apply", "-f", *paths, "--dry-run"), r'^job "a" unchanged .*\njob "b" unchanged .*\njob "c" would be created')
        self.out("job", "import", *paths)
        self.assertEqual(self.out("job", "list", "-o", "name"), "a\nb\nc\n")
        (self.node.work / "all/more").mkdir(parents=True)
        self.file("all/more/d.yml", JOB.format("d", "true", "x"))
        self.assertEqual(self.out("job", "diff", "-f", str(self.node.work / "all"), "-o", "name", code=DIFFERENT), "d\n")
        self.assertIn("write job create NAME --schedule", self.err("job", "create", "nightly", "more", "--schedule", "@daily", code=USAGE))

    def test_a_target_is_checked_first(self):
        for path, message in ((str(self.node.work), "is not a regular file"), ("/nowhere/x", "create /nowhere/x: No such file or directory")):
            for command in (["debug", "bundle"], ["cluster", "snapshot"]):
                with self.subTest(path=path, command=command):
                    self.assertIn(message, self.err(*command, "-f", path, code=REFUSED))

    def test_times_without_quotes(self):
        self.node.create(name="a", schedule="0 2 * * *", timezone="UTC", command="true")
        quoted = self.out("job", "explain", "a", "--at", "yesterday 02:00")
        self.assertIn("T02:00:00.000Z ", quoted)
        self.assertEqual(self.out("job", "explain", "a", "--at", "yesterday", "02:00"), quoted)
        self.assertEqual(self.out("job", "explain", "a", "yesterday", "02:00"), quoted)


if __name__ == "__main__":
    unittest.main()
