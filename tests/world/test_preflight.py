# ctest: tier=ci
"""Early warnings, trials, and what a failure says about its cause. integration/commands/test_preflight.py has users, TLS and several nodes."""
import json
import os
import random
import re
import shutil
import tempfile
import time
import unittest
from pathlib import Path

from support.world import CtlCase, Fleet, Node, listens

from support.agents import USER
from support.harness import rfc3339, wait_for
from support.manual import Page
from support.shown_output import steady_lines
from support.world_cases.differences import Hosts
from support.world_cases.problems import HOUR_S, MINUTE_S, ONCE
from support.world_cases.plans import ROOT_TOKEN

ON_HOST = {"placement": {"hosts": ["web-1"]}}
ON_ALL = {"placement": {"hosts": ["web-*"], "all": True}}


def script(path, text="#!/bin/sh\n"):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


class Warnings(Hosts):
    def nightly(self, name, command, **fields):
        self.node.create(name=name, command=str(command), retry_policy=ONCE, **{"schedule": "0 3 * * *"} | fields)

    def warnings(self, member="job_name"):
        return [warning[member] for warning in self.api("GET", "/attention").get("early_warnings", [])]

    def test_the_sample_of_the_guide(self):
        self.fleet.add("db-2")
        self.nightly("backup", self.folder / "backup.sh", placement={"hosts": ["db-2"]})
        self.node.clock.step(70)
        shown = Page("guides/preflight.md")["Early warnings"]["cannot start at"]
        self.assertEqual(self.warnings("summary"), shown.replace("/opt", str(self.folder)).splitlines())

    def test_fifteen_ways_to_break_a_job(self):
        def write(name, text):
            return lambda home: (home / name).write_text(text)

        def remove(name):
            return lambda home: shutil.rmtree(home / name) if (home / name).is_dir() else (home / name).unlink()

        ways = {
            "deleted": ("@/run", {}, remove("run")),
            "mode": ("@/run", {}, lambda home: (home / "run").chmod(0o644)),
            "crlf": ("@/run", {}, write("run", "#!/bin/sh\r\n")),
            "interpreter": ("@/run", {}, write("run", "#!/no/python2\n")),
            "interpreter-in-path": ("@/run", {}, write("run", "#!/usr/bin/env no-python2\n")),
            "link": ("nice -n 5 @/link", {}, remove("run")),
            "argument": ("sh @/run", {}, remove("run")),
            "cd": ("cd @/sub && ../run", {}, remove("sub")),
            "cwd": ("true", {"cwd": "@/sub"}, remove("sub")),
            "log": ("@/run >>@/sub/$(date +%F).log 2>&1", {}, remove("sub")),
            "input": ("@/run <@/data", {}, remove("data")),
            "env-file": ("true", {"env_file": "@/data"}, remove("data")),
            "secret": ("true", {"env": {"KEY": "${file:@/data}"}}, remove("data")),
            "unforeseen-bug": ("@/run", {}, write("run", "#!/bin/sh\nexit 1\n")),
            "unforeseen-helper": ("@/run", {}, write("run", "#!/bin/sh\n/no/helper\n")),
        }
        names = []
        for way, (command, fields, _) in ways.items():
            home = script(self.folder / way / "run").parent
            (home / "sub").mkdir()
            (home / "link").symlink_to("run")
            (home / "data").write_text("A=b\n")

            def fill(value, home=home):
                return value.replace("@", str(home)) if isinstance(value, str) else {key: fill(one) for key, one in value.items()}
            for place, placement in (("node", {}), ("host", ON_HOST)):
                names.append(f"{way}-{place}")
                self.nightly(names[-1], fill(command), **fill(fields), **placement)

        self.node.clock.step(20)
        index = self.node.status()["applied_index"]
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual((self.warnings(), self.node.status()["applied_index"]), ([], index))
        self.assertEqual({self.fleet.run(name)["status"] for name in names}, {"success"})

        for way, (_, _, damage) in ways.items():
            damage(self.folder / way)
        self.node.clock.step(HOUR_S)
        self.assertEqual(self.warnings(), [name for name in names if "unforeseen" not in name])
        self.assertEqual((self.problems(), set(self.told()), self.health(names[0])), ([], {"early_warning at 03:00 UTC"}, "ok"))
        self.assertEqual({self.fleet.run(name)["status"] for name in names}, {"failed"})

    def test_an_input_that_arrives_at_night_is_not_announced(self):
        (self.folder / "inbox").mkdir()
        forms = {"data": "cat <@/a.csv", "inbox": "cat <@/inbox/a", "consumed": "cat <@/a && rm @/a",
                 "lacks-code": "cat <@/a.sql", "lacks-directory": "cat <@/gone/a.csv", "lacks-program": "@/gone <@/a.csv"}
        for name, command in forms.items():
            self.nightly(name, command.replace("@", str(self.folder)))
        self.node.clock.step(HOUR_S)
        self.assertEqual(self.warnings(), [name for name in forms if "lacks" in name])

    def test_a_program_that_could_be_supplied_is_announced_only_if_it_has_vanished(self):
        path, settings = script(self.folder / "run"), script(self.folder / "settings", f"echo sourced >>{self.notes}\n")
        forms = {"source": f". {settings} && @", "mkdir": "mkdir -p /no/logs && stdbuf -oL @ >/no/logs/a", "later": "ls; $OTHER; sh @ | cat",
                 "after-test": "[ -d / ] || ls; @", "quiet-exit": "[ -x @ ] || exit 0; @",
                 "quiet-guard": "[ -x @ ] && @", "quiet-fallback": "ls; @ || ls", "quiet-never": "ls && @.made",
                 "login": "bash -lc @", "chmod": "chmod +x @ && @", "saved": "cp @ @.old; @", "group": "cd / || { echo no; exit 1; }; (@)",
                 "quiet-copy": "cp /bin/true @ && @", "quiet-repair": "[ -x @ ] || cp /bin/true @; @", "quiet-written": "echo : >@; sh @",
                 "quiet-inner": "cc -o @ a.c; (sh -c '{ @; }')", "quiet-group": "{ [ -x @ ]; } && @", "quiet-left": "[ -x @ ] || { echo no; exit 0; }; @"}
        names = []
        for place, placement in (("node", {}), ("host", ON_HOST)):
            for name, form in forms.items():
                self.nightly(f"{name}-{place}", form.replace("@", str(path)), **placement)
            self.nightly(f"step-{place}", path, schedule="@manually", depends_on=[f"source-{place}"], **placement)
            names += [f"{name}-{place}" for name in (*forms, "step") if "quiet" not in name]

        def restart():
            self.node.stop()
            self.node.start()
            self.node.clock.step(6 * MINUTE_S)

        restart()  # so a shared check finds the program
        self.assertEqual(self.warnings(), [])
        path.unlink()
        self.node.clock.step(HOUR_S)
        self.assertEqual(self.warnings(), names)
        restart()
        self.assertEqual(self.warnings(), names)
        script(path)
        self.node.clock.step(6 * MINUTE_S)
        self.assertEqual((self.warnings(), self.starts()), ([], []))

    def test_a_check_has_the_variables_of_its_tags_and_compares_its_env_file_with_compose(self):
        self.api("PUT", "/variables/DB", {"value": "db", "tags": {"team": "web"}})
        for place in ({}, ON_HOST):
            job = {"name": "a", "schedule": "@daily", "command": "true", **place}
            self.assertEqual(self.api("POST", "/jobs:check", job | {"env": {"DB": "${var:DB}"}, "tags": {"team": "web"}})["result"], "ok")
            found, = self.api("POST", "/jobs:check", job | {"env_file": str(script(self.folder / ".env", "A=1\nB=$TZ\n"))})["places"]
            self.assertIn("line 2: B would get another value", found["message"])

    def test_a_warning_needs_two_checks_is_sent_once_and_closes(self):
        self.notifier("early", on=["early_warning"])
        self.nightly("backup", self.folder / "backup.sh", timezone="Europe/Berlin", **ON_ALL)
        self.nightly("deploying", self.folder / "late.sh")
        self.node.clock.step(40)
        self.assertEqual(self.warnings(), [])
        script(self.folder / "late.sh")
        self.node.clock.step(30)
        summaries = [f"backup cannot start at 03:00 UTC+01:00 on {host}: {self.folder}/backup.sh does not exist; restore it, or correct the path"
                     for host in ("web-1", "web-2")]
        self.assertEqual(self.warnings("summary"), summaries)

        self.api("PATCH", "/jobs/backup", {"placement": {"hosts": ["web-2"]}})
        self.node.stop()
        self.node.start()
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual(self.warnings("summary"), summaries[1:])
        script(self.folder / "backup.sh")
        self.node.clock.step(5 * MINUTE_S)
        event, = self.events("early")
        self.assertIn(event["summary"], summaries)
        self.assertEqual(self.warnings(), [])

    def test_similar_jobs_share_a_check_which_finds_each_broken_one(self):
        def job(number):
            home = self.folder / str(number)
            forms = ({"command": f"{script(home / 'run')} >>{home}/log 2>&1"}, {"command": "./run", "cwd": str(home), "env": {"N": str(number)}},
                     {"executor": "shell", "config": {"argv": [f"{home}/run", "a b"]}}, {"command": f"cd {home} && ./run", **ON_HOST}, {"command": f"{home}/run || ls /"},
                     {"webhook": {"url": f"{self.hook.url}/{number}", "headers": {"X-Key": f"${{file:{self.notes}}}"}}})
            return {"name": f"job-{number}", "schedule": "0 3 * * *", **forms[number % len(forms)]}

        self.notes.write_text("key")
        lines = "\n".join(json.dumps(job(number)) for number in range(540))
        self.node.request("POST", "/api/v1/jobs:import", lines.encode(), {"Content-Type": "application/x-ndjson"})
        self.assertEqual(self.node.metric("chronos_jobs"), 540)
        broken = [0, 1, 2, 3, 300, 301, 302, 303, 537]
        for number in (*broken, 304):
            (self.folder / str(number) / "run").unlink()
        for name, command in (("quote", "true 'a"), ("pipe", "true |"), ("if", "if true; then true")):
            self.nightly(name, command, ignore_advice=["shell_syntax"])
        self.node.stop()  # so only the hourly pass checks the jobs
        self.node.start()
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual(self.warnings(), [f"job-{number}" for number in broken] + ["quote", "pipe", "if"])
        self.assertEqual(re.findall(r"visited all jobs.* checks=(\d+)", self.node.log()), ["11"])

    def test_a_shared_check_finds_what_single_checks_find(self):
        seed = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        draw, expected = random.Random(seed), []
        script(self.folder / "sub/good", f"#!/bin/sh\necho ran >>{self.notes}\n")
        parts = ["sub/good", "./good", "./gone", "cd sub", "cd gone", "true >gone/log", "true <gone", "set -e", "sh -c 'cd sub && ./gone'", "exit 1",
                 "if true", "fi", "(true)", "echo 'a", "echo $(date", "$PROGRAM", "true >"]
        for number in range(40):
            command = "".join(draw.choice(parts) + draw.choice(["; ", "\n", " && ", " || ", " | "]) for _ in range(draw.randrange(3))) + draw.choice(parts)
            job = {"name": f"job-{number}", "schedule": "0 3 * * *", "command": command, "cwd": str(self.folder / draw.choice([".", ".", "sub"])),
                   "ignore_advice": ["shell_syntax"]}
            self.node.create(**job)
            if self.api("POST", "/jobs:check", job)["result"] == "cannot_start":
                expected.append((job["name"], command))

        self.node.stop()  # so only the hourly pass checks the jobs
        self.node.start()
        self.node.clock.step(3 * MINUTE_S)
        found = [(name, self.api("GET", f"/jobs/{name}")["config"]["command"]) for name in self.warnings()]
        self.assertEqual((found, self.starts()), (expected, []), f"seed {seed}")
        self.assertGreater(len(found), 10)

    def test_a_lost_host_and_a_drained_node_keep_no_warning(self):
        self.nightly("on-hosts", "/no/such", **ON_ALL)
        self.nightly("on-node", "/no/such")
        self.node.clock.step(65)
        self.assertEqual(len(self.warnings()), 3)
        self.fleet.agents["web-1"].stop()
        self.node.patch(f"/api/v1/cluster/nodes/{self.node.name}", {"drained": True})
        self.node.clock.step(5 * MINUTE_S)
        self.assertEqual(self.warnings("host"), ["web-2"])

    def test_the_mute_of_a_host_covers_its_warning_if_the_placement_is_a_pattern(self):
        self.notifier("early", on=["early_warning"])
        self.api("POST", "/mutes", {"host": "web-1", "until": rfc3339(self.node.clock.now() + 10 * MINUTE_S), "comment": "known"}, 201)
        for number in "12":
            self.nightly(f"on-{number}", "/no/such", placement={"hosts": [f"w*-{number}"], "all": True})
        for told in (["on-2"], ["on-2", "on-1"]):
            self.node.clock.step(6 * MINUTE_S)
            self.assertEqual([event["job"] for event in self.events("early")], told)

    def test_reports_list_the_warnings_of_their_jobs(self):
        self.notifier("daily", on=["report"], report_at="01:00")
        self.notifier("team", on=["report"], report_at="01:00", tags={"team": "a"})
        self.nightly("backup", "/no/such")
        self.node.clock.step(30 * MINUTE_S)
        self.assertIn("Will not start:\n- backup cannot start at 03:00", self.events("daily")[0]["report"])
        self.assertEqual(self.events("team")[0]["headline"], "Daily report: all is well")

    def test_no_false_alarms(self):
        self.nightly("earlier-line", "make; ./made")
        self.nightly("handled", "/no/such || ls /")
        self.nightly("accepted", "/no/such", skip_exit_codes=[127])
        self.nightly("opted-out", "/no/such", preflight=False)
        self.nightly("disabled", "/no/such", enabled=False)
        self.nightly("frequent", "/no/such", schedule="*/30 * * * *")
        self.nightly("step", "./made", cwd="/no/such", schedule="@manually", depends_on=["handled"])
        self.nightly("broken-step", "if true; then true", schedule="@manually", depends_on=["handled"], ignore_advice=["shell_syntax"])
        self.nightly("hourly", "/no/such", schedule="@hourly")
        self.node.clock.step(3 * MINUTE_S)
        self.assertEqual(self.warnings(), ["broken-step", "hourly"])

        self.api("PATCH", "/jobs/hourly", {"preflight": False})
        self.node.delete("/api/v1/jobs/broken-step")
        self.assertEqual(self.warnings(), [])
        self.node.stop()
        self.assertEqual(self.node.run("node", "store", "check", self.node.data_dir).wait(), 0)


class Status(CtlCase):
    def new_node(self):
        return Node(listens())

    def test_equal_warnings_share_a_line(self):
        with Fleet(self.node) as fleet:
            fleet.add("web-1", "web-2", "web-3")
            self.node.create(name="backup", schedule="0 3 * * *", command="/no/such", **ON_ALL)
            self.node.clock.step(70)
            line, = (line for line in self.out("status", "--check").splitlines() if "backup cannot start" in line)
            self.assertRegex(line, r"on web-1: /no/such does not exist.* \(on 3 machines\); also on web-2, web-3; alert: nobody will get one")

    def test_job_get_shows_the_warnings_of_its_job(self):
        for name, command in (("backup", "/no/such"), ("sound", "true")):
            self.node.create(name=name, schedule="0 3 * * *", command=command)
        self.node.clock.step(70)
        self.assertRegex(self.out("job", "get", "backup"), "Warning +backup cannot start at 03:00 UTC")
        self.assertNotIn("cannot start", self.out("job", "get", "sound"))

    def test_a_step_is_tried_before_and_after_its_pipeline_is_saved(self):
        steps = [{"name": "dump", "schedule": "@daily", "params": {"region": "eu"}, "outputs": ["file"], "command": "false"},
                 {"name": "load", "depends_on": ["dump"], "params": ["who"], "env": {"FILE": "${output:dump.file}"},
                  "command": 'test "$FILE $CHRONOS_PARAM_REGION $CHRONOS_PARAM_WHO $CHRONOS_JOB_NAME" = "a&b eu ann load"'}]
        words, file = ("job", "try", "-f", "-", "--job", "load", "-o", "json"), json.dumps(steps)
        for _ in range(2):
            advice = self.err(*words, stdin=file, code=2)
            self.assertIn("-p who=VALUE", advice)
            self.assertIn("--with-output dump.file=VALUE", advice)
            self.assertEqual(json.loads(self.out(*words, "-p", "who=ann", "--with-output", "dump.file=a&b", stdin=file))["status"], "success")
            self.ctl("job", "apply", "-f", "-", stdin=file)


class Trials(Hosts):
    def definition(self, rest="true", **fields):
        return {"name": "job", "schedule": "@daily", "command": f"echo trial $CHRONOS_NODE_ID >>{self.notes}; {rest}", **fields}

    def trial(self, rest="true", query="", **fields):
        run = self.api("POST", f"/jobs:try{query}", self.definition(rest, **fields), 202)
        self.node.clock.step(1)
        return run["id"]

    def statuses(self, *runs):
        return [self.node.execution(run)["status"] for run in runs]

    def assert_removed(self, run):
        self.node.clock.step(1)
        self.assertEqual([lock["name"] for lock in self.api("GET", "/locks")["locks"]], [])
        self.assertIn("was deleted", self.api("POST", f"/executions/{run}/replay", status=409)["detail"])

    def test_a_trial_changes_nothing_of_the_saved_job(self):
        self.noting("job")
        self.noting("below", depends_on=["job"])
        before = self.api("GET", "/jobs"), self.api("GET", "/jobs/job/trends")
        runs = [self.trial(rest, **place) for rest in ("true", "false") for place in ({}, ON_HOST)]
        runs.append(self.trial("false", "?all=true", **ON_ALL))
        self.assertEqual(self.statuses(*runs), ["success"] * 2 + ["failed"] * 3)
        self.assertEqual((self.api("GET", "/jobs"), self.api("GET", "/jobs/job/trends")), before)
        self.assertEqual(([start[0] for start in self.starts()], self.problems(), self.told()), (["trial"] * 6, [], []))
        self.assert_removed(runs[0])

    def test_a_failed_host_of_an_open_trial_is_no_problem(self):
        run = self.trial('[ "$CHRONOS_NODE_ID" = web-1 ] && sleep 20', "?all=true", **ON_ALL)
        self.node.clock.step(10)
        self.assertEqual((self.statuses(run), self.problems(), self.told()), (["running"], [], []))

    def test_a_trial_is_in_no_statistics(self):
        def figures():
            series = ("chronos_runs_total", "chronos_host_runs_total", "chronos_run_duration", "chronos_job")
            timeline = self.api("GET", "/timeline?from=2035-01-01T00:00:00Z&until=2035-01-01T01:00:00Z&step_ms=3600000")
            return [line for line in self.node.get("/metrics").body.decode().splitlines() if line.startswith(series)], timeline["buckets"]

        before = figures()
        for place in ({}, ON_HOST):
            self.trial("sleep 5; false", **place)
        self.assertEqual(figures(), before)
        self.node.clock.step(10)
        self.assertEqual(figures(), before)
        self.node.stop()
        self.node.start()
        self.assertEqual(figures(), before)

    def test_the_preview_mentions_a_pause(self):
        definition = self.definition()
        self.api("POST", "/jobs", definition)
        self.assertNotIn("pause", self.api("POST", "/jobs:try?dry_run=true", definition)["summary"])
        self.api("POST", "/pauses", {"jobs": [definition["name"]]})
        self.assertIn("the pause does not stop a trial", self.api("POST", "/jobs:try?dry_run=true", definition)["summary"])
        self.assertEqual(self.node.ended(self.api("POST", "/jobs:try", definition, 202)["id"])["status"], "success")

    def test_a_step_gets_the_values_of_earlier_steps(self):
        self.noting("top", params={"region": {"choices": ["eu", "us"]}, "days": {"type": "number", "default": 7}}, each=[{"region": "us"}, {"region": "eu"}])
        self.noting("dump", depends_on=["top"], outputs=["file", "note?"])
        step = {"depends_on": ["dump"], "start_when": "either", "env": {"IN": "${output:dump.file} ${output:dump.note:-none} ${param:days}"}, **ON_HOST}
        self.assertEqual(self.api("POST", "/jobs:try?dry_run=true", self.definition(**step))["needs"], ["output.dump.file"])
        for query in ("", "output.dump.file=a&param.region=moon", "output.dump.file=a&param.typo=1", "output.dump.file=a&output.dump.typo=1"):
            self.api("POST", f"/jobs:try?{query}", self.definition(**step), 422)

        for query in ("output.dump.file=a", "output.dump.file=$%7Bvar:KEY%7D&output.dump.note=b&param.REGION=eu&param.days=9007199254740993"):
            self.trial(f'echo "$IN" $CHRONOS_PARAM_REGION >>{self.notes}', f"?{query}", **step)
        self.assertEqual(self.starts()[1::2], [["a", "none", "7", "us"], ["${var:KEY}", "b", "9007199254740993", "eu"]])

    def test_a_trial_and_an_autonomous_job_wait_for_each_other(self):
        def words():
            return [start[0] for start in self.starts()]

        self.noting("job", f"sleep 10; echo end >>{self.notes}", schedule="* * * * *", autonomous=True)
        wait_for(self.starts, "a run")
        trial = self.trial(f"sleep 70; echo end >>{self.notes}", "?job=job", name="renamed", autonomous=True, **ON_HOST)
        self.node.clock.step(20)
        self.assertEqual(words(), ["job", "end", "trial"])
        self.fleet.agents["web-1"].stop()
        self.fleet.agents["web-1"].start()
        triggered = self.trigger("job")
        self.node.clock.step(90)
        self.assertEqual(words(), ["job", "end", "trial", "end", "job", "end", "job", "end"])
        self.assertEqual((self.statuses(trial, triggered), self.problems()), (["success"] * 2, []))

    def test_it_runs_on_one_host_unless_more_are_confirmed(self):
        self.assertEqual(self.api("POST", "/jobs:try?dry_run=true", self.definition(**ON_ALL))["on"], "web-1")
        self.trial(**ON_ALL, rollout={"at_once": 1})
        self.trial(query="?on=web-2", **ON_ALL, params={"who": "a"}, each=[{"who": "a"}, {"who": "b"}])
        self.api("POST", "/jobs:try?on=web-2", self.definition(**ON_HOST), 409)
        self.assertEqual(self.starts(), [["trial", "web-1"], ["trial", "web-2"]])

    def test_a_trial_and_the_saved_job_wait_for_each_other(self):
        for name, place in (("on-node", {}), ("on-host", ON_HOST)):
            self.node.create(name=name, schedule="@manually", command="sleep 20", **place)
            first = self.trigger(name)
            trial = self.trial("sleep 20", name=name, concurrency="allow", **place)
            self.assertEqual(self.statuses(first, trial), ["running", "pending"])
            self.node.clock.step(22)
            self.api("PATCH", f"/jobs/{name}", {"description": "edited meanwhile"})
            second = self.trigger(name)
            self.assertEqual(self.statuses(first, trial, second), ["success", "running", "pending"])
            self.api("POST", f"/jobs/{self.node.execution(trial)['job_id']}/trigger", status=404)
            self.node.clock.step(45)
            self.assertEqual(self.statuses(trial, second), ["success", "success"])
            self.assert_removed(trial)

    def test_the_approval_of_the_saved_job_counts(self):
        self.noting("job", approval=True)
        approved, renamed = self.trial(), self.trial(query="?job=job", name="other")
        self.assertEqual(self.starts(), [])
        self.api("POST", f"/executions/{approved}/approve", {})
        self.node.clock.step(1)
        self.assertEqual(self.statuses(approved, renamed), ["success", "pending"])

        snapshot = self.node.work / "snapshot"
        snapshot.write_bytes(Path(self.api("POST", "/cluster/snapshots")["file"]).read_bytes())
        self.node.stop()
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.node.start()
        self.node.post(f"/api/v1/executions/{renamed}/cancel")
        self.node.clock.step(MINUTE_S)
        self.assertEqual((len(self.starts()), [problem["kind"] for problem in self.problems()]), (1, ["restore"]))
        self.assert_removed(renamed)


class Rights(unittest.TestCase):
    def test_a_check_and_a_trial_need_the_right_to_save(self):
        with Node().require_token("root-" + "x" * 32) as node:
            token = node.post("/api/v1/tokens", {"name": "web", "role": "editor", "tags": {"team": "web"}}).json["token"]
            headers = {"Authorization": f"Bearer {token}"}
            job = {"name": "own", "schedule": "@daily", "command": "/no/such", "tags": {"team": "web"}}
            node.create(**job | {"name": "foreign", "tags": {}})
            node.create(**job | {"name": "guarded", "approval": {"role": "administrator"}})
            for route in ("check", "try"):
                for fields, status in (({"tags": {}}, 403), ({"user": "root"}, 403), ({"name": "guarded"}, 403), ({"name": "foreign"}, 404)):
                    self.assertEqual(node.post(f"/api/v1/jobs:{route}", job | fields, headers=headers).status, status, fields)

            node.create(**job | {"name": "maker", "schedule": "@manually", "outputs": ["file"]})
            reader = job | {"name": "reader", "schedule": "@manually", "depends_on": ["maker"], "user": USER, "env": {"IN": "${output:maker.file}"}}
            node.create(**reader)
            self.assertEqual(node.post("/api/v1/jobs:try?output.maker.file=x", reader, headers=headers).status, 403)

            run = node.post("/api/v1/jobs:try", job, headers=headers).json["id"]
            node.clock.step(70)
            self.assertEqual(node.get(f"/api/v1/executions/{run}", headers=headers).json["exit_code"], 127)
            self.assertEqual([one["job_name"] for one in node.get("/api/v1/attention", headers=headers).json["early_warnings"]], ["guarded"])


class Deployments(CtlCase):
    def new_node(self):
        return Node(now=int(time.time()) - HOUR_S)  # The time of an inode is real, so it must lie between the runs.

    def test_a_script_that_keeps_its_old_modification_time(self):
        path = script(Path(self.enterContext(tempfile.TemporaryDirectory())) / "run")
        self.node.create(name="job", schedule="@manually", command=str(path))
        self.node.trigger("job")
        self.node.clock.step(2 * HOUR_S)
        os.utime(script(path, "#!/bin/sh\nexit 1\n"), (0, 1))
        self.node.trigger("job")
        self.node.clock.step(10)
        problem, = self.node.get("/api/v1/problems").json["problems"]
        self.assertIn(f"{path} was modified at", problem["changes"])


class ChangesInTheGuide(unittest.TestCase):
    def test_the_sample(self):
        with Node(listens()).require_token(ROOT_TOKEN) as node, Fleet(node) as fleet, tempfile.TemporaryDirectory() as folder:
            fleet.add("db-1", "db-2")
            path = script(Path(folder) / "backup.sh")
            token = node.post("/api/v1/tokens", {"name": "ann", "role": "administrator"}).json["token"]
            job = {"name": "backup", "schedule": "@manually", "env": {"PGPASSWORD": "${var:DB_PASSWORD}"}, "placement": {"hosts": ["db-*"]}}
            node.put("/api/v1/variables/DB_PASSWORD", {"value": "old"})
            node.create(**job, command=str(path))
            for version in range(2, 7):
                node.patch("/api/v1/jobs/backup", {"timeout": f"{version}m"})
            node.ended(node.trigger("backup", hosts=["db-1"])["id"])
            node.clock.step(MINUTE_S)

            plan = {"jobs": [job | {"command": f"{path} --all", "timeout": "2h"}], "source": "infra", "revision": "3f09c2a"}
            applied = node.post("/api/v1/plans:apply", plan, headers={"Authorization": f"Bearer {token}"})
            self.assertEqual(applied.status, 200, applied)
            node.put("/api/v1/variables/DB_PASSWORD", {"value": "new"})
            os.utime(script(path, "#!/bin/sh\nexit 1\n"), (0, node.clock.now()))
            node.clock.step(5)
            node.ended(node.trigger("backup", hosts=["db-2"])["id"])
            node.clock.step(10)
            changes = node.get("/api/v1/problems").json["problems"][0]["changes"]
        shown = Page("guides/failures.md")["What has changed?"]["changed in version"]
        self.assertEqual(steady_lines(changes.replace(folder, "/opt")), steady_lines(shown))


class Changes(Hosts):
    def test_a_failure_names_only_what_has_changed(self):
        self.notifier("patient", group_wait="5s")
        path = script(self.folder / "run")
        for name in ("KEY", "SAME"):
            self.api("PUT", f"/variables/{name}", {"value": "old"})
        self.node.create(name="job", schedule="@manually", command=str(path), env={"A": "${var:KEY}${var:SAME}"}, timeout="1m", **ON_HOST)
        self.trigger("job")

        self.api("PATCH", "/jobs/job", {"timeout": "2m"})
        self.api("PATCH", "/jobs/job", {"timeout": "1m", "placement": {"hosts": ["web-2"]}, "config": {"cwd": "/"}})
        self.api("PUT", "/variables/KEY", {"value": "new"})
        os.utime(script(path, "#!/bin/sh\nexit 1\n"), (0, self.node.clock.now()))
        self.node.clock.step(5)
        self.trigger("job")
        self.node.clock.step(10)
        changes = self.problems()[0]["changes"]
        self.assertRegex(changes, "^cwd, placement: changed in version 3\nthe variable KEY was changed\nit ran on web-2, and had succeeded on web-1\n"
                                  f"{path} was modified at 2035-01-01 00:3.:.. UTC$")
        self.assertEqual(self.events("patient")[0]["changes"], changes)

    def test_an_edited_env_file(self):
        path = script(self.folder / "my settings", "CODE=0\n")
        script(self.folder / "run", "#!/bin/sh\nexit $CODE\n")
        for name, place in (("node", {}), ("host", ON_HOST)):
            self.node.create(name=name, schedule="@manually", command="./run", cwd=str(self.folder), env_file=path.name, **place)
            self.trigger(name)
        self.node.clock.step(5)
        os.utime(script(path, "CODE=1\n"), (0, self.node.clock.now()))
        for name in ("node", "host"):
            self.node.clock.step(5)
            self.trigger(name)
        self.node.clock.step(10)
        self.assertEqual([one["changes"].split(" was modified")[0] for one in self.problems()], [str(path)] * 2)

    def test_a_failure_without_a_change(self):
        self.job("job")
        self.trigger("job")
        self.fails("job")
        self.trigger("job")
        self.assertNotIn("changes", self.problems()[0])


if __name__ == "__main__":
    unittest.main()
