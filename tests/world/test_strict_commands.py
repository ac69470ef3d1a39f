# ctest: tier=main
"""A command with default settings fails in the night in which its work fails, and in no other. Stored and exported jobs keep their meaning."""
import json
import re
import shutil
import subprocess
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.harness import Receiver
from support.world_cases.commands import PLACES

HOUR_S = 3600
HIDDEN = "(exit 3) | cat"

# Each program fails in the broken night.
PROGRAMS = {
    "dump": "seq 50000",
    "list": "printf 'app-1\\napp-2\\napp-3\\n'",
    "fetch": """echo '{"state": "ok"}'""",
    "processes": "echo worker; seq 200000",
    "chatty": "echo 'note: all is well'",
    "upload": "cat >/dev/null; echo uploaded >>done",
    "sync_files": "echo synced >>done",
}
FAILURE = '[ ! -e broken ] || { echo "$0: connection refused" >&2; exit 2; }'

# What people write, and the error of its broken night.
EVERYDAY = {
    "dump | gzip >shop.gz": "dump exited with 2",
    "dump | gzip | tee shop.gz | sha256sum >shop.sum": "dump exited with 2",
    "tar -cf - old | upload": "upload exited with 2",
    "dump >shop.sql; rm -r old": "dump exited with 2; the command after it did not run",
    "dump >new.sql\nmv new.sql shop.sql\nrm -r old": "line 1: dump exited with 2; the 2 lines after it did not run",
    "cd mount; rm -rf old": "cd exited with 1; the command after it did not run",
    'name=$(list | head -n 1)\ntouch "$name.lock"': "line 1: list exited with 2; the line after it did not run",
    "dump | sort -rn | head -n 5 >top": "dump exited with 2",
    "dump | sed 3q >first": "dump exited with 2",
    "dump | grep ERROR | wc -l >errors": "dump exited with 2",
    "dump | grep -c ERROR >errors": "dump exited with 2",
    "chatty | grep -v '^note:'": "chatty exited with 2",
    "list | diff - settings | wc -l >changes": "list exited with 2",
    'list | while read -r app; do touch "$app"; done': "list exited with 2",
    'for app in a b; do\n  sync_files "$app"\ndone\ntouch finished': "line 2: sync_files exited with 2; the rest of the script did not run",
    "list | xargs -n 1 touch": "list exited with 2",
    "fetch | tr -d ' ' >state.json && touch fetched": "fetch exited with 2; the command after it did not run",
    "processes | grep -q worker || touch second-worker\nsync_files": "line 2: sync_files exited with 2",
    "sync_files\nif [ $? -ne 0 ]; then echo failed; exit 7; fi\ntouch finished": "line 2: the script exited with 7; the rest of the script did not run",
    "sync_files; code=$?; touch cleaned; exit $code": "exited with code 2",
    ". ./profile; dump | gzip >$TARGET": "dump exited with 2",
    "save() { dump | gzip >$1; }\nsave a.gz\nsave b.gz": "line 1: dump exited with 2; the rest of the script did not run",
    "{ echo head; list; } >report": "list exited with 2",
    "(cd old && ls) >listing; sync_files 2>&1 | tee log": "sync_files exited with 2",
    "secret=$(yes | tr -d '\\n' | head -c 8); echo $secret | upload": "upload exited with 2",
    "upload <<END\n$(list | head -n 1)\nEND\ntouch finished": "line 1: upload exited with 2; the line after it did not run",
    'echo "since [$CHRONOS_LAST_SUCCESS_TIME]" >since; sync_files': "sync_files exited with 2",
    "echo 'a\\nb' >two; list | sort -u >apps": "list exited with 2",
    "trap 'touch started' EXIT\ntouch stopped\nsync_files": "line 3: sync_files exited with 2",
    'if list | grep -q app-9; then touch found; fi\nn=$(list | grep -c app-9)\necho $n >count': "line 2: list exited with 2; the line after it did not run",
}


class Case(CtlCase):
    environment = {}

    def new_node(self):
        return Node(listens(), self.environment)

    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.folder = self.fleet.folder

    def api(self, method, path, body=None):
        answer = self.node.request(method, f"/api/v1/{path}", body)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def create(self, name, **fields):
        return self.node.create(**{"name": name, "schedule": "@manually", "retry_policy": {"max_attempts": 1}, **fields})

    def run_once(self, name, **fields):
        self.create(name, **fields)
        return self.fleet.run(name)

    def delivery(self, notifier):
        run = self.api("POST", f"notifiers/{notifier}/test", {})["id"]
        self.node.clock.step(1)
        return self.api("GET", f"runs/{run}")

    def is_strict(self, name):
        """For a job whose command is HIDDEN."""
        return {"failed": True, "success": False}[self.fleet.run(name)["status"]]


class Everyday(Case):
    def setUp(self):
        super().setUp()
        (self.folder / "bin").mkdir()
        for name, work in PROGRAMS.items():
            (self.folder / "bin" / name).write_text(f"#!/bin/sh\n{FAILURE}\n{work}\n")
            (self.folder / "bin" / name).chmod(0o755)
        self.work = self.folder / "work"

    def with_paths(self, command):
        """The world has a fixed PATH."""
        return re.sub(rf"\b({'|'.join(PROGRAMS)})\b", r"../bin/\1", command)

    def begin_night(self, is_broken):
        shutil.rmtree(self.work, ignore_errors=True)
        (self.work / "old").mkdir(parents=True)
        (self.work / "old/backup").write_text("good")
        (self.work / "settings").write_text("app-1\n")
        (self.work / "profile").write_text('[ -z "$QUIET" ] && TARGET=shop.gz\nfalse\n')
        (self.work / "broken").touch() if is_broken else (self.work / "mount").mkdir()

    def files(self):
        return {str(path.relative_to(self.work)): path.read_bytes() for path in self.work.rglob("*") if path.is_file()}

    def test_a_healthy_night_does_the_work_of_sh(self):
        for number, command in enumerate(EVERYDAY):
            with self.subTest(command):
                self.begin_night(is_broken=False)
                subprocess.run(["/bin/sh", "-c", self.with_paths(command)], cwd=self.work, stdin=subprocess.DEVNULL, capture_output=True, check=False)
                of_sh = self.files()

                self.begin_night(is_broken=False)
                run = self.run_once(f"job-{number}", command=self.with_paths(command), cwd=str(self.work))
                self.assertEqual((run["status"], run["output"] or "", self.files()), ("success", "", of_sh))

    def test_a_broken_night_fails_and_keeps_the_old_files(self):
        for number, (command, error) in enumerate(EVERYDAY.items()):
            with self.subTest(command):
                self.begin_night(is_broken=True)
                run = self.run_once(f"job-{number}", command=self.with_paths(command), cwd=str(self.work))
                self.assertEqual(run["status"], "failed")
                self.assertIn(error, run["error"])
                self.assertNotIn("chronos", run["output"] or "")
                self.assertIn("old/backup", self.files())
                self.assertEqual("started" in self.files(), command.startswith("trap"))


class Errors(Case):
    def test_each_placement_names_the_line_and_tells_the_notifier(self):
        self.fleet.add("web-1")
        hook = self.enterContext(Receiver(lambda path, nth: (200, {}, b"")))
        self.api("PUT", "notifiers/chat", {"webhook": {"url": hook.url}, "group_wait": "0s"})
        for name, place in PLACES.items():
            self.create(name, schedule="@hourly", command="echo stop\nls --no-such-option=hunter2 2>/dev/null | cat\necho start", **place)
        self.node.clock.step(HOUR_S / 2)

        told = {event["job"]: event["error"] for _, _, _, body in hook.received for event in json.loads(body)["events"]}
        self.assertEqual(set(told), set(PLACES))
        for error in told.values():
            self.assertIn("line 2: ls exited with 2; the line after it did not run", error)
            self.assertNotIn("hunter2", error)

    def test_an_unset_variable_stops_the_command_before_it_acts(self):
        run = self.run_once("job", command=f"echo a\nrm -r {self.folder}/$CUSTOMR")
        self.assertIn("line 2: the variable CUSTOMR is not set; set it, or write ${CUSTOMR:-} if it may be empty", run["error"])
        self.assertTrue(self.folder.exists())
        self.api("PATCH", "jobs/job", {"command": "echo ${CUSTOMR:-}"})
        self.assertEqual(self.fleet.run("job")["status"], "success")

    def test_a_tolerated_exit_code_is_no_success_if_it_skips_work(self):
        def run(name, command):
            self.create(name, command=command, success_exit_codes=[0, 24])
            return self.node.ended(self.node.trigger(name)["id"])

        stopped = run("stops", "sh -c 'exit 24'\necho upload")
        self.assertEqual(stopped["status"], "failed")
        self.assertIn("line 1: sh exited with 24; the line after it did not run", stopped["error"])
        advised = run("advised", f"sh -c 'exit 24' {stopped['error'].split('end that line with ')[1]}\necho upload")
        self.assertEqual((advised["status"], advised["output"]), ("success", "upload\n"))
        for number, command in enumerate(("true; sh -c 'exit 24'", "sh -c 'exit 24' | cat", "true; exit 24; false")):
            self.assertEqual(run(f"ends-{number}", command)["status"], "success", command)

    def test_the_output_has_only_what_the_command_wrote(self):
        for name, fields in {"merged": {}, "separate": {"streams": "separate"}}.items():
            run = self.run_once(name, command="printf 'no end' >&2; (exit 3) | cat", **fields)
            self.assertEqual((run["exit_code"], run["output"]), (3, "no end"), name)

    def test_guards_still_decide_whether_there_is_work(self):
        for option in "observe_guards", "guarded":
            idle = self.run_once(f"{option}-idle", command="[ -e /missing ] && echo a | cat", **{option: True})
            self.assertEqual((idle["status"], idle["reason"]), ("success", "skips_rest"), option)
            self.assertEqual(self.run_once(f"{option}-broken", command=f"[ -e / ] && {HIDDEN}", **{option: True})["status"], "failed", option)

    def test_a_trigger_can_replace_the_command(self):
        self.create("job", command="true")
        run = self.api("POST", "jobs/job/trigger", {"config": {"command": HIDDEN}})
        self.assertEqual(self.node.ended(run["id"])["status"], "failed")

    def test_a_notifier_that_fails_in_a_pipe_has_not_delivered(self):
        self.api("PUT", "notifiers/mail", {"command": 'echo "$CHRONOS_EVENT_JOB $CHRONOS_EVENT_REASON" | false | cat'})
        self.assertIn("false exited with 1", self.delivery("mail")["error"])


class Defaults(Case):
    def test_only_a_command_for_a_shell_gets_the_option(self):
        for name, (fields, stored) in {"new": ({"command": "true"}, True), "bash": ({"command": "#!/bin/bash\ntrue"}, True),
                                       "off": ({"command": "true", "strict": False}, False),
                                       "python": ({"command": "#!/usr/bin/python3\npass"}, None),
                                       "argv": ({"executor": "shell", "config": {"argv": ["true"]}}, None)}.items():
            self.assertEqual(self.create(name, **fields)["config"].get("strict"), stored, name)

    def test_the_option_survives_an_export_and_an_edit(self):
        for name, fields in {"new": {}, "off": {"strict": False}}.items():
            self.create(name, command=HIDDEN, **fields)
            self.out("job", "update", name, "--description", "edited")
        file = self.file("jobs.yaml", self.out("job", "export"))
        self.out("job", "delete", "new", "off", "--yes")
        self.out("job", "apply", "-f", file)
        self.assertEqual([self.is_strict(name) for name in ("new", "off")], [True, False])

        self.out("job", "update", "new", "--strict=false")
        self.out("job", "update", "off", "--strict")
        self.assertEqual([self.is_strict(name) for name in ("new", "off")], [False, True])

    def test_a_job_that_is_written_back_with_another_config_stays_strict(self):
        self.create("new", command="true", timeout="2h")
        self.api("PUT", "jobs/new", {**self.job("new"), "config": {"command": HIDDEN}})
        self.assertTrue(self.is_strict("new"))


class Upgrade(Case):
    """At feature level 9, a node stores and exports what 0.9.0 does."""
    environment = {"CHRONOS_TEST_FEATURE_LEVEL": "9"}
    FILE = f"name: old\nschedule: '@manually'\nretry_policy: {{max_attempts: 1}}\ncommand: '{HIDDEN}'\n"

    def setUp(self):
        super().setUp()
        self.source = self.file("old.yaml", self.FILE)
        self.out("job", "apply", "-f", self.source)
        self.api("PUT", "notifiers/mail", {"command": HIDDEN})

    def upgrade(self):
        self.node.stop()
        self.node.kill9()  # Only a new process gets other variables.
        self.node.environment = {}
        self.node.start()
        self.assertEqual(self.api("GET", "cluster/status")["feature_level"], 10)

    def meaning(self, name="old"):
        return self.is_strict(name), self.job(name)["timeout"]

    def test_the_new_defaults_wait_for_the_last_node(self):
        self.assertEqual((self.job("old")["config"], self.meaning()), ({"command": HIDDEN}, (False, "1h")))
        self.assertIn("needs feature level 10", self.err("job", "update", "old", "--run-timeout", "never", code=1))

    def test_a_stored_job_keeps_its_meaning_through_edits(self):
        self.upgrade()
        self.assertEqual(self.meaning(), (False, "1h"))
        for edit in (["--description", "edited"], ["--command", HIDDEN + " "], ["--env", "A=1"]):
            self.out("job", "update", "old", *edit)
            self.assertEqual(self.meaning(), (False, "1h"), edit)
        self.api("PUT", "jobs/old", {**self.job("old"), "description": "replaced"})
        self.assertEqual(self.meaning(), (False, "1h"))
        trial = self.api("POST", "jobs:try", self.job("old"))
        self.assertEqual(self.node.ended(trial["id"])["status"], "success")

        self.out("job", "update", "old", "--strict")
        self.assertEqual(self.meaning(), (True, "1h"))
        self.out("job", "rollback", "old", "1")
        self.assertEqual(self.meaning(), (False, "1h"))

    def test_an_export_keeps_its_meaning(self):
        export = self.file("export.yaml", self.out("export"))
        self.upgrade()
        self.out("import", "-f", export)
        self.assertEqual((self.job("old")["version"], self.meaning()), (1, (False, "1h")))

        self.out("job", "delete", "old", "--yes")
        self.out("notifier", "delete", "mail", "--yes")
        self.out("import", "-f", export)
        self.assertEqual(self.meaning(), (False, "1h"))
        self.assertEqual(self.delivery("mail")["status"], "success")

    def test_a_stored_notifier_keeps_its_meaning(self):
        self.upgrade()
        self.out("notifier", "update", "mail", "--description", "edited")
        self.assertEqual(self.delivery("mail")["status"], "success")

    def test_the_next_plan_of_a_file_shows_the_new_defaults(self):
        self.upgrade()
        plan = self.out("job", "diff", "-f", self.source, code=6)
        self.assertRegex(plan, r"strict.*true")
        self.assertRegex(plan, r"timeout.*never")
        self.out("job", "apply", "-f", self.source)
        self.assertEqual(self.meaning(), (True, "never"))

    def test_a_plan_leaves_a_single_program_alone(self):
        plain = "name: plain\nschedule: '@manually'\ntimeout: 5m\non_node_loss: retry\ncommand: echo a\n"
        self.out("job", "apply", "-f", self.file("plain.yaml", plain))
        self.upgrade()
        self.out("job", "diff", "-f", self.file("plain.yaml", plain))
        self.out("job", "apply", "-f", self.file("plain.yaml", plain.replace("echo a", "echo a | cat")))
        self.assertIs(self.job("plain")["config"]["strict"], True)

    def test_the_step_of_the_changelog_keeps_the_old_defaults(self):
        kept = self.file("kept.yaml", self.FILE + "strict: false\ntimeout: 1h\non_node_loss: retry\n")
        self.out("job", "apply", "-f", kept)
        version = self.job("old")["version"]
        self.upgrade()
        self.out("job", "apply", "-f", kept)
        self.assertEqual((self.job("old")["version"], self.meaning()), (version, (False, "1h")))


if __name__ == "__main__":
    unittest.main()
