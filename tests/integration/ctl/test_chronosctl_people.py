# ctest: tier=ci once
"""The daily commands on a terminal of 80 columns, and job restore."""
import json
import os
import random
import re
import shlex
import subprocess
import unittest
from datetime import datetime, timedelta, timezone

from support.ctl import CTL, DONE, NOT_FOUND, REFUSED, RUN_FAILED, USAGE, CtlCase
from support.harness import Receiver, wait_for
from support.members import Cluster
from support.terminal import Terminal, run_on_terminal, width

LONG = "export-of-all-invoices-and-orders-for-the-tax-office"
WIDE = "データベースのバックアップ" * 5
DAY = r"(today|Mon|Tue|Wed|Thu|Fri|Sat|Sun|\d{4}-\d\d-\d\d)"


class People(CtlCase):
    def variables(self, **more):
        return {"TERM": "xterm", "TZ": "UTC", "CHRONOSCTL_SERVER": self.server, **more,
                **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}

    def seen(self, *words, code=DONE, **variables):
        """What a person sees. Each line fits, and has neither milliseconds nor control characters."""
        done = run_on_terminal([CTL, *words], env=self.variables(**variables))
        self.assertEqual(done.returncode, code, done)
        self.assertLessEqual(max(map(width, done.stdout.split("\n"))), 80, done.stdout)
        self.assertNotRegex(done.stdout, r":\d\d\.\d{3}|[\x00-\x09\x0b-\x1f\x7f-\x9f\u202e]")
        return done.stdout

    def follow(self, text, **more):
        """Runs the advice as it is printed."""
        return self.seen(*shlex.split(re.findall(r"chronosctl (.*)", text)[-1]), **more)

    def test_a_day_with_one_job(self):
        created = self.seen("job", "create", "backup", "--schedule", "0 4 29 2 *", "--timezone", "Europe/Berlin", "--command", "echo done")
        self.assertRegex(created, rf"^Created backup: at 04:00.*\(Europe/Berlin\)\n  Next run +{DAY} 04:00, in \w+\n  Runs +on ")
        self.assertRegex(created, r"\n  Alerts +none; to set them up")
        self.assertIn("is skipped if the previous run is still going", created)
        self.assertIn("notifier set", self.out(*re.search("chronosctl (.*)", created)[1].split()))
        self.assertEqual((created.count("Berlin"), created.count("chronosctl:")), (1, 0))
        self.assertRegex(self.seen("job", "explain", "backup"), rf"^backup has not run on its current schedule.*\nFirst scheduled run: {DAY} 04:00 Europe/Berlin, in ")
        self.assertRegex(self.seen("job", "trigger", "backup", "--wait"), r"^Started backup on node-1 \(run \w{8}\)\ndone\nSucceeded after \S+\n$")
        self.assertRegex(self.seen("job", "get", "backup"), r"(?s)^backup: ok\n  Command +echo done\n.*Last run +succeeded")
        self.assertRegex(self.seen("job", "list"), r"\nbackup +ok +0 4 29 2 \* \(Europe/Berlin\) +succeeded ")
        self.assertRegex(self.seen("run", "list", "backup"), rf"TIME \(Europe/Berlin\).*\nbackup +succeeded +{DAY} \d\d:\d\d")
        self.assertEqual(self.seen("status"), "No problems (1 job, none running, 1 node)\n"
                                              "Note:     1 job alerts nobody; see chronosctl job list --alerts-nobody\n")

        self.seen("job", "pause", "backup")
        self.assertRegex(self.seen("status"), "Note: +backup is paused until somebody resumes")
        paused, alerts = self.seen("status").split("alerts nobody")
        self.assertIn("backup", self.follow(alerts))
        self.follow(paused)
        self.assertIn(" Europe/Berlin, in 2h", self.seen("job", "pause", "backup", "--for", "2h"))
        self.assertRegex(self.seen("job", "get", "backup"), r"\n  Pause ends +.* Europe/Berlin, in ")
        self.assertRegex(" ".join(self.seen("audit", "list", "--action", "pause").split()), rf"until: {DAY} ")
        self.assertIn("Resumed backup\n", self.seen("job", "resume", "backup"))

    def test_long_names_wide_characters_and_control_characters(self):
        self.node.create(name=LONG, schedule="0 4 29 2 *", timezone="America/Argentina/Buenos_Aires", description=WIDE + "\x1b[2J\u202e",
                         tags={"team": WIDE[:20]}, command=f"echo {WIDE[:30]}\nexit 3", params={"region": {"default": WIDE}})
        self.node.create(name="a", schedule="@manually", command="true", params={"region": {"default": "eu"}})
        self.seen("job", "trigger", "a", "--wait")
        self.seen("job", "trigger", LONG, "--wait", code=RUN_FAILED)
        self.seen("job", "pause", LONG, "--comment", WIDE)
        for command in "job list", "run list", "problem list", "pause list", "status", f"job get {LONG}", f"run get {LONG}":
            with self.subTest(command):
                self.assertIn(LONG, self.seen(*command.split()))
        for verb in "logs", "explain", "history", "upcoming", "resume", "disable":
            self.seen("job", verb, LONG)
        self.assertIn(WIDE + r"\x1b[2J\u{202e}", "".join(self.seen("job", "get", LONG).split()))
        self.assertIn(r"\x1b[2J", self.seen("job", "list", "--\x1b[2J", code=USAGE))

    def test_names_and_errors_of_a_server_stay_text(self):
        """A node accepts no such names."""
        name, error = "日本語\x1b[2J", "one\ntwo\x1b]0;x\x07"
        run = {"id": "exec_" + "0" * 25 + "1", "job_name": name, "status": "failed", "error": error}
        body = json.dumps({**run, "jobs": [{"name": name, "health": {"state": "ok", "shown": {"state": "ok"}}}], "executions": [run]}).encode()
        with Receiver(lambda path, nth: (200, {"Content-Type": "application/json"}, body)) as server:
            head, row = self.seen("-s", server.url, "job", "list").splitlines()
            self.assertEqual(width(row.partition("ok")[0]), head.index("HEALTH"))
            for words in ["list"], ["get", run["id"]]:
                self.assertRegex(self.seen("-s", server.url, "run", *words), r"日本語\\x1b\[2J.*one\\ntwo\\x1b")

    def test_runs_of_several_jobs_have_their_zone_on_a_node_of_0_9_0(self):
        runs = [{"id": f"exec_{number:026}", "job_id": name, "job_name": name, "status": "success", "scheduled_time": "2020-01-01T00:00:00.000Z"}
                for number, name in enumerate("ab")]
        body = json.dumps({"executions": runs, "jobs": [{"id": name, "timezone": "Asia/Tokyo"} for name in "ab"]}).encode()
        with Receiver(lambda path, nth: (400, {}, b"{}") if "round_timezone" in path else (200, {}, body)) as server:
            self.assertRegex(self.seen("-s", server.url, "run", "list"), r"(?s)Asia/Tokyo.*09:00")

    def test_no_remark_about_a_run_is_lost(self):
        waiting = {"status": "pending", "reason": "node_absent", "awaited_node": "db", "waiting_for": "for db until 04:05 REMARK"}
        ended = [{"status": "failed", "error": "long " * 60, field: "REMARK"} for field in ("warning", "unusual", "placement_note", "late_result")]
        for fields in waiting, *ended:
            run = {"id": "exec_" + "0" * 25 + "1", "job_name": "a", **fields}
            listed, one = json.dumps({"executions": [run]}).encode(), json.dumps(run).encode()
            with Receiver(lambda path, nth, listed=listed, one=one: (200, {}, one if "exec_" in path else listed)) as server:
                for words in ["list"], ["get", run["id"]]:
                    self.assertIn("REMARK", self.seen("-s", server.url, "run", *words))

    def test_a_wait_shows_the_output_before_the_end_and_each_attempt(self):
        gate = self.node.work / "gate"
        self.node.create(name="sync", schedule="@manually", command=f"printf begun; until [ -e {gate} ]; do sleep 0.05; done; exit 3",
                         retry_policy={"max_attempts": 2, "initial_interval": "1s"})
        with Terminal([CTL, "job", "trigger", "sync", "--wait"], env=self.variables()) as terminal:
            terminal.until("begun")
            gate.touch()
            self.assertEqual(terminal.end().returncode, RUN_FAILED)
        self.assertRegex(terminal.text, r"^Started .*\nbegun\nAttempt 1 failed.*3\n(.*will be retried.*\n)*Started .*attempt 2\)\nbegun\nFailed after .*3\n$")

        self.seen("job", "update", "sync", "--command", "echo mended")
        self.assertRegex(self.seen("retry", "sync", "--wait"), r" runs again, .*by hand\n.*new settings\nStarted sync .*\nmended\nSucceeded after \S+\n$")

    def test_the_sentences_of_the_node_have_the_same_times(self):
        own, time = "due 2027-01-02 03:00:00 UTC", rf"{DAY} [\d:]+ Asia/Tokyo, (just now|\w+ ago)"
        self.node.create(name="a", schedule="@yearly", timezone="Asia/Tokyo", command=f"echo {own}; exit 1")
        self.assertIn(own, self.seen("job", "trigger", "a", "--wait", code=RUN_FAILED))
        self.assertRegex(self.seen("job", "get", "a"), rf"(?s)echo {own}.*problem id: prob_.*output: {own}")
        self.assertRegex(self.out("status"), r"a \(started by hand (just now|\w+ ago)\): failed")
        self.assertRegex(self.seen("job", "explain", "a", "2020-01-01 00:00"), f"created {time}")
        for command in "status", "problem list", "problem get a", "job get a":
            with self.subTest(command):
                self.assertRegex(" ".join(self.seen(*command.split()).split()), r"a \(started by hand (just now|\w+ ago)\)")
        self.assertRegex(self.seen("retry", "a", "--dry-run"), "a runs again, .* by hand")
        self.assertNotRegex(self.seen("problem", "get", "a"), "Due|Scheduled")
        self.assertRegex(self.out("retry", "a", "--dry-run"), "a runs again, .* by hand")

    def answered(self, body, *words):
        """The layout for people of a prepared response, in one line."""
        with Receiver(lambda path, nth: (200, {}, json.dumps(body).encode())) as server:
            return " ".join(self.out(*words, server=server.url, environment={"CHRONOSCTL_LAYOUT": "people"}).split())

    def test_quotations_advice_and_broken_times_stay(self):
        time, rng = "2020-01-02T03:00:00.000Z", random.Random(1)
        kept = [f'got "at {time}"', f"see chronosctl job explain a {time}", f"add --since {time}", f"failed: at {time}", f"day={time}",
                f"x='a {time}'", "at 2020-13-02T03:00:00.000Z", "at 2020-01-02 03:00", *(time[:size] for size in range(1, len(time)))]
        kept += [time[:at] + rng.choice("x%'( é") + time[at + 1:] + "!" for at in rng.choices(range(len(time)), k=100)]
        problems = [{"id": "p", "job_name": "a", "subject": "a", "cause": f"since {time}; {text}"} for text in kept]
        said = self.answered({"timezone": "Asia/Tokyo", "problems": problems}, "problem", "list")
        self.assertEqual(re.split(r" ?a: since 2020-01-02 12:00 Asia/Tokyo, \d+d ago; ", said)[1:], [f"{text.strip()} problem id: p" for text in kept])
        self.assertIn(time, self.answered({"problems": [{"cause": f"no row at {time}", "health": "failing"}]}, "problem", "list"))

    def test_a_name_on_its_own_line_leaves_its_room_to_the_result(self):
        runs = [{"id": "exec_" + "0" * 25 + "1", "job_name": name, "status": "failed", "exit_code": 127, "trigger": "dependency",
                 "scheduled_time": "2020-01-01T00:00:00.000Z", "duration_ms": 930} for name in (LONG, "a")]
        self.assertIn("a failed: exit code 127 2020", self.answered({"executions": runs}, "run", "list"))

    def test_codes_choose_the_words(self):
        problem = {"id": "p", "subject": "a", "cause": "any words", "missed_runs": {"count": 2, "reason": "paused"}}
        self.assertEqual(self.answered({"problems": [problem]}, "problem", "list"), "a: 2 runs did not start: the job was paused problem id: p")
        self.assertNotIn("missed_runs", self.answered(problem, "problem", "get", "prob_" + "0" * 25 + "1", "-o", "table"))
        self.assertIn("1 due time had no run", self.answered({"problems": [{"cause": "1 due time had no run"}]}, "problem", "list"))

    def test_runs_in_one_minute_differ_and_a_long_result_stays_whole(self):
        runs = [{"id": "exec_" + "0" * 25 + "1", "job_name": "a", "status": "skipped", "reason": "overlap",
                 "scheduled_time": f"2020-01-01T04:00:{second}.500Z"} for second in ("03", "00")]
        self.assertRegex(self.answered({"executions": runs}, "run", "list"), "04:00:03 .* the previous run was still running a .*04:00:00 ")

    def test_distances_waits_and_missed_times(self):
        def after(minutes):
            return (datetime.now(timezone.utc) + timedelta(minutes=minutes)).strftime("%FT%T.000Z")

        jobs = [{"name": "a", "next_run": after(minutes)} for minutes in (1.99, 90, 119.99, 39 * 60, 4 * 1440 - 1)]
        self.assertEqual(re.findall(r"in (\w+)", self.answered({"jobs": jobs}, "job", "list")), ["2m", "1h30m", "2h", "1d15h", "4d"])

        run = {"id": "exec_" + "0" * 25 + "1", "job_name": "a", "status": "pending", "reason": "node_absent", "awaited_node": "db",
               "waiting_for": f"until {after(5)} for db", "timezone": "Asia/Tokyo"}
        said = self.answered(run, "run", "get", run["id"])
        self.assertRegex(said, rf"waits until {DAY} [\d:]+ Asia/Tokyo, in 5m, for db")
        self.assertNotIn(".000Z", said + self.answered({"executions": [run]}, "run", "list"))
        counts = {"open_runs": {"waiting": 2, "with_reason": 1, "reason": "node_absent"}}
        self.assertIn("2 waiting; 1 of them waits for its node", self.answered({"counts": counts}, "status"))

        job = {"name": "a", "recent_skips": {"skipped": 1, "runs": 2, "reason": "overlap"}}
        self.assertIn("1 of the last 2 runs. The main reason: Another run", self.answered(job, "job", "get", "a"))

        missed = {"executions": [], "missed": [{"first": after(-600), "last": after(-300), "count": 6, "detail": "No leader."}]}
        self.assertRegex(self.answered(missed, "job", "missed", "a"), "^Missed 6 due times from .*10h ago, to .*5h ago No leader.$")

    def test_empty_lists_and_reasons_in_words(self):
        self.assertIn("\n(none)\n", self.seen("job", "list"))
        self.assertEqual(self.seen("problem", "list"), "No problems found\n")
        self.node.create(name="a", schedule="@yearly", command="true", placement={"node": "db"})
        self.follow(self.seen("job", "missed", "a"))
        self.seen("job", "trigger", "a")
        wait_for(lambda: "waiting for a node" in self.out("status"), "the reason")
        for command in "status", "job get a", "job explain a":
            self.assertNotRegex(self.seen(*command.split()), "no_node|exec_")

        self.node.create(name="often", schedule="@every 20s", command="true")
        self.assertNotIn("; then", self.seen("job", "get", "often"))
        self.assertRegex(self.seen("forecast"), "too often.*\nJOB +RUNS +DURATION")

    def test_a_gap_in_the_attempts_is_explained(self):
        for count, note in ((10, []), (12, ["A run keeps only its first attempt and the last 9."])):
            self.node.create(name=f"tries-{count}", schedule="@manually", command="false",
                             retry_policy={"max_attempts": count, "initial_interval": "100ms", "max_interval": "100ms"})
            run = self.node.ended(self.node.trigger(f"tries-{count}")["id"])["id"]
            self.assertEqual(re.findall("(?m)^A (?:run|missing) .*", self.seen("run", "get", run)), note)

    def test_the_actual_cause_is_said_once(self):
        self.node.create(name="a", schedule="@every 1s", command="true", placement={"node": "db"})
        wait_for(lambda: all(words in self.out("problem", "list", "--wide") for words in ("each node is down", "and the name db")), "both problems")
        for command in "status", "problem list", "job explain a", "job get a":
            said = " ".join(self.seen(*command.split()).split())
            self.assertIn("job needs node db, which is not in the cluster", said)
            self.assertNotRegex(said, "executor|[Pp]lacement|had no run|pinned|held")
        self.assertEqual(re.findall("only (?:on )?db", said), ["only on db"])
        self.assertIn("once db is available, run: chronosctl retry prob_", said)
        self.assertNotIn("try: chronosctl retry", said)

        self.node.create(name="b", schedule="@manually", command="exit 3")
        self.seen("job", "trigger", "b", "--wait", code=RUN_FAILED)
        self.assertEqual(self.seen("job", "get", "b").count("code 3"), 1)
        self.assertNotRegex(self.seen("problem", "get", "b"), "Count|Can retry|Since|exec_")
        self.assertIn("CPU time", self.seen("run", "get", "b"))
        self.assertIn("can no longer retry", " ".join(self.seen("job", "delete", "b").split()))

    def test_the_last_run_has_the_age_of_its_end(self):
        due, began = "2020-01-01T00:00:00.000Z", datetime.now(timezone.utc) - timedelta(hours=5)
        job = {"id": "1", "name": "a", "last_run": due, "last_status": "success"}
        self.assertRegex(self.answered({"jobs": [job]}, "job", "list"), r"succeeded, due \d+d ago")
        job["recent"] = [{"scheduled_time": due, "status": "success", "started_at": began.strftime("%FT%T.000Z"), "duration_ms": 3600000}]
        self.assertIn("succeeded 4h ago", self.answered({"jobs": [job]}, "job", "list"))

    def test_views_without_jargon(self):
        self.assertIn("outside Chronos", self.seen("job", "create", "a", "--schedule", "@hourly", "--ping", "5m"))
        self.assertRegex(self.seen("forecast", TZ="Asia/Tokyo"), rf"(?s)UTC\+09:00.*\n{DAY} \d\d:00 +a .*outside Chronos")
        created = self.seen("job", "create", "b", "--depends-on", "a", "--command", "true", "--max-attempts", "2", "--retry-interval", "30m")
        self.assertRegex(created, "(?s)Starts +after a.*waits if the previous run is still going.*skipped if you started it by hand")
        self.assertIn("up to 2 attempts in all, 30m apart", self.seen("job", "get", "b"))
        self.assertNotIn("dst_gap", self.seen("audit", "list", "--action", "job.create", "--limit", "2"))
        self.assertRegex(self.seen("cluster", "status"), r"^Leader: node-1 .*\nFeature level.*\n\n.*REPLICATION\n.*up to date\n$")
        status = {"node_id": "a", "commit_index": 9, "nodes": [{"node_id": "b", "match_index": 6}]}
        self.assertRegex(self.answered(status, "cluster", "status"), "^Leader: none.* 3 changes behind$")

    def test_a_manual_run_with_another_config_says_so(self):
        self.node.create(name="a", schedule="@manually", command="true")
        self.node.post("/api/v1/jobs/a/trigger", {"config": {"command": "false"}})
        wait_for(lambda: "changed config" in self.seen("problem", "list"), "the problem")

    def test_a_retry_has_its_time(self):
        self.node.create(name="a", schedule="@yearly", command="exit 3", retry_policy={"max_attempts": 2, "initial_interval": "30m"})
        self.seen("job", "trigger", "a")
        wait_for(lambda: "waits to retry" in self.seen("job", "list"), "the first attempt")
        self.assertRegex(self.seen("job", "explain", "a"), r"^Right now, .*\n.*code 3\n.*next attempt is due .*, in \d+m.\n  Run id: ")
        self.assertRegex(self.seen("job", "get", "a"), r"Retry at .*, in \d+m")
        self.assertRegex(self.seen("run", "get", "a"), "(?s)Requested .*RESULT +DETAILS")
        self.assertRegex(self.seen("forecast"), "unknown .*a retry")
        self.assertRegex(self.seen("job", "delete", "a"), r"cancels its unfinished run \w{8}\n")

    def test_due_times_in_one_minute_differ(self):
        self.assertIn("advice: no node is named", self.seen("job", "create", "a", "--schedule", "@every 1s", "--node", "db", "--command", "true"))
        wait_for(lambda: "Previous " in self.seen("job", "explain", "a"), "two due times")
        self.assertGreaterEqual(len(set(re.findall(r"[\d:]+ UTC", self.seen("job", "explain", "a")))), 3)

    def test_a_pipeline_in_words(self):
        self.node.create(name="a", schedule="@manually", command="true")
        self.seen("job", "create", "b", "--depends-on", "a", "--command", "true")
        self.seen("job", "trigger", "a")
        wait_for(lambda: "success" in self.seen("pipeline", "list"), "the round")
        self.assertIn("2 jobs succeeded", self.seen("round", "list", "a"))
        self.assertNotRegex(self.seen("audit", "list", "--action", "job.create", "--limit", "2"), "CHANGE:|DETAILS:")
        self.assertIn("cannot delete a, because b runs after it", self.err("job", "delete", "a", code=REFUSED))
        self.follow(self.seen("job", "delete", "a", code=REFUSED))
        self.seen("job", "delete", "a")

    def test_short_ids(self):
        self.node.create(name="sets", schedule="@manually", command="exit 1", params={"n": {}}, each=[{"n": "a"}, {"n": "b"}])
        self.assertTrue(self.seen("job", "trigger", "sets", "--wait", code=RUN_FAILED).endswith("\n0 of 2 runs succeeded\n"))
        listed, ids = self.seen("run", "list", "sets").split(), self.out("run", "list", "sets", "-o", "name").split()
        self.assertEqual(len(ids), 2)
        for whole in ids:
            self.assertIn(whole[-8:], listed)
            self.assertEqual(self.out("run", "get", whole[-8:], "-o", "name").strip(), whole)
        self.seen("pause", "delete", self.seen("job", "pause", "sets").split()[-1])

        self.err("run", "get", "zzzzzzzz", code=NOT_FOUND)
        self.node.create(name=whole[-8:], schedule="@manually", command="true")
        self.assertIn("has no run", self.err("run", "get", whole[-8:], code=NOT_FOUND))

    def test_a_missing_program(self):
        said = self.seen("job", "create", "gone", "--schedule", "@manually", "--command", "/no/such/program")
        self.assertIn("warning: gone cannot start on node-1: /no/such/program does not exist", " ".join(said.split()))
        self.assertEqual(self.seen("job", "update", "gone", "--command", "true"), "Updated gone\n")

    def test_the_variable_chooses_only_the_layout(self):
        people = {"CHRONOSCTL_LAYOUT": "people"}
        self.assertNotIn("/hook/", self.out("job", "create", "a", "--hook", "--command", "true", environment=people))
        self.assertEqual(self.out("job", "list", environment=people), self.seen("job", "list"))
        for words, variables in ([], {"CHRONOSCTL_LAYOUT": "plain"}), (["-o", "table"], {}):
            self.assertEqual(run_on_terminal([CTL, "job", "list", *words], env=self.variables(**variables)).stdout, self.out("job", "list"))
        self.assertRegex(run_on_terminal([CTL, "job", "list", "--wide"], env=self.variables()).stdout, "COMMAND\n.* true\n")
        self.assertIn("use people or plain", self.seen("status", code=USAGE, CHRONOSCTL_LAYOUT="nice"))

        with Terminal([CTL, "job", "update", "a", "--schedule", "@yearly", "--max-concurrent", "2"], env=self.variables(), stderr=subprocess.PIPE) as terminal:
            self.assertRegex(terminal.end().stdout, "^Updated a")
            self.assertRegex(terminal.process.communicate()[1], b"^chronosctl: advice: hook: removed \"in_order\"")

    def test_help_and_hints(self):
        for verb in "create", "update":
            brief, whole = self.seen("job", verb, "--help"), self.out("job", verb, "--help")
            self.assertLessEqual(brief.count("\n"), 30)
            self.assertIn("--node NODE", brief)
            self.assertLessEqual(set(re.findall(r"--[\w-]+", brief)), set(re.findall(r"--[\w-]+", whole)))
        self.assertNotIn("--ca-file", self.seen("job", "list", "--help"))
        self.assertIn("chronosctl job update", self.seen("edit", "a", "--schedule", "@daily", code=USAGE))
        self.seen("notifier", "delete", "none", "--yes", code=NOT_FOUND)

        create = ["job", "create", "once", "--command", "true", "--schedule"]
        self.seen(*create, re.search("'(@at .*)'", self.err(*create, "@at now", code=REFUSED))[1])

    def test_restore(self):
        self.node.create(name="report", schedule="@yearly", command="true", timeout="7m", tags={"team": "a"})
        exported = self.out("job", "export")
        self.assertIn("exists", self.seen("job", "restore", "report", code=REFUSED))
        self.assertRegex(self.follow(self.seen("job", "delete", "report")), "^Restored report")
        self.assertEqual(self.out("job", "export"), exported)
        self.follow(self.seen("job", "undelete", "never", code=NOT_FOUND))

        self.node.create(name="secret", schedule="@manually", command={"command": "true", "env": {"API_TOKEN": "abcdefghijk"}})
        self.node.create(name="large", schedule="@manually", command="true " + "x" * 5000)
        self.node.create(name="pinged", ping={"every": "1d"})
        self.out("job", "delete", "secret", "large", "pinged")
        self.assertIn("API_TOKEN", self.err("job", "restore", "secret", code=REFUSED))
        self.out("job", "restore", "secret", "--env", "API_TOKEN=abcdefghijk")
        self.assertIn("lacks the config", self.err("job", "restore", "large", code=REFUSED))
        self.assertIn("new ping URL", self.ctl("job", "restore", "pinged")[1])

    def test_a_paused_job_does_not_start_when_it_is_restored(self):
        self.node.create(name="tick", schedule="@yearly", command="true")
        self.out("job", "pause", "tick")
        restored = self.follow(self.seen("job", "delete", "tick"))
        self.assertIn("because it had a pause", restored)
        self.assertFalse(self.node.get("/api/v1/jobs/tick").json["enabled"])

        self.follow(restored)
        self.follow(self.seen("job", "delete", "tick"))
        self.assertTrue(self.node.get("/api/v1/jobs/tick").json["enabled"], "the earlier pause does not count")

    def test_a_pause_repeats_the_typed_time(self):
        self.node.create(name="backup", schedule="@yearly", timezone="Asia/Tokyo", command="true")
        said = " ".join(self.seen("job", "pause", "backup", "--until", "03:30").split())
        self.assertRegex(said, r"12:30 Asia/Tokyo, .* 03:30 on this machine")
        self.assertNotIn("machine", self.seen("job", "pause", "backup", "--for", "2h", TZ="Asia/Tokyo"))

    def test_the_first_job_does_not_speak_for_its_pipeline(self):
        self.node.create(name=LONG, schedule="@yearly", command="true")
        self.out("job", "create", "load", "--depends-on", LONG, "--command", "false")
        drawn = self.follow(self.seen("job", "trigger", LONG, "--wait"), code=RUN_FAILED)
        self.assertRegex(drawn, r"load failed: chronosctl run output \w{8}\n")
        for advice in re.findall(r"chronosctl (.*)", drawn):
            self.out(*advice.split())
        self.assertNotIn("Other jobs", self.seen("job", "trigger", LONG, "--wait", "--no-dependents"))
        self.assertIn("load", self.seen("pipeline", "get", LONG))

    def test_a_node_outside_the_team(self):
        self.out("team", "set", "east", "--tag", "team=east", "--node-tag", "zone=east")
        said = self.ctl("job", "create", "a", "--schedule", "@manually", "--command", "true", "--tag", "team=east", "--node", "node-1")[1]
        self.assertIn('lacks the node_tags of the team "east"', said)

    def test_a_substitute_and_a_node_without_a_leader(self):
        with Cluster() as cluster:
            leader = cluster.settle()
            self.server = leader.address()
            leader.create(name="dump", schedule="@manually", command="true")
            home = re.search(r"Started dump on (\S+)", self.seen("job", "trigger", "dump", "--wait"))[1]
            self.out("node", "drain", home, "--wait")
            self.assertRegex(self.seen("job", "trigger", "dump", "--wait"), rf"(?m)^Started dump on (\S+) .*\n  Note: it \w+ on \1, because {home} ")
            self.assertNotIn("outdated", self.seen("job", "list"))
            self.seen("node", "list")

            for node in cluster.nodes:
                node.kill9()
            leader.spawn()  # start() would wait for a leader
            leader.port = int(wait_for(leader._port, "the node to listen")[1])
            self.assertIn("has no leader, so the list may be outdated", self.seen("-s", leader.address(), "job", "list"))
            self.assertNotIn("No problems", self.seen("-s", leader.address(), "status"))


if __name__ == "__main__":
    unittest.main()
