# ctest: tier=ci once
"""chronos --jobs: loading and reloading, the rules of supercronic, the process, and a cluster."""
import json
import os
import random
import re
import shutil
import signal
import subprocess
import unittest

from support.clock import Clock
from support.file_node import FileNode, isolate
from support.harness import BUILD, DEADLINE_S, Node, Receiver, TestCase, instant, wait_for
from support.manual import Page
from support.members import free_port

JOBS = "/api/v1/jobs"
RARE = "0 0 29 2 *"
SUPERCRONIC = ["--dialect", "supercronic"]


@unittest.skipUnless(isolate(), "needs root, for namespaces")
class FileCase(TestCase):
    def make(self, *arguments, **more):
        node = FileNode(*arguments, **more)
        self.addCleanup(node.close)
        return node

    def refusal(self, *arguments, **more):
        node = self.make(*arguments, **more).spawn()
        self.assertEqual(node.wait_exit(), 78, node.log())
        return node.log().splitlines()[-1]

    def over_tcp(self, node, method, path, body=None, token=None):
        client = Node()
        self.addCleanup(client.close)
        client.port = node.port
        return client.request(method, path, body, {"Authorization": f"Bearer {token}"} if token else {})


class Loading(FileCase):
    def test_the_crontab_of_the_guide(self):
        guide = Page("guides/container-cron.md")["In your own image"]
        node = self.make(guide["hello from"], arguments=["--dialect", "cron", "--http-address", "none"])
        node.environment["APP_NAME"] = "shop"
        node.start().output("echo")
        wait_for(lambda: re.search(r" output job=.*\n", node.log()), "the output of a run")
        guide.shows("docker logs", node.log())

    def test_a_mistake_ends_the_start(self):
        for name, text, wanted in (
                ("crontab", "# first\n61 * * * * true\n", "crontab:2: minute: 61 is out of range"),
                ("crontab", "CRON_TZ=Europe/Bonn\n\n* * * * * true\n", "crontab:3: .*Europe/Bonn"),
                ("crontab", "0 0 9 * * 1-5 true\n", "crontab:1: a field stands where the command"),
                ("crontab", "* * * * * true x\n* * * * * root true\n", "crontab:1: true is no user .*line 2 names root"),
                ("crontab", "\n", "crontab is empty"),
                ("a.yaml", "name: a\ncommand: 'true'\nschedule: '@daily'\ntimeout: soon\n", 'a.yaml:4: job "a": timeout'),
                ("a.yaml", "name: a\ncommand: 'true'\nschedule: '@daily'\nplacement: leader\n", "a.yaml:1: .*only on nodes with that option")):
            self.assertRegex(self.refusal(text, name), wanted)

    def test_a_line_with_a_test_is_guarded_and_a_comment_gets_a_warning(self):
        node = self.make(f'{RARE} [ "$PROD" = true ] && date\n{RARE} #!/bin/bash work\n').start()
        self.assertTrue(node.job("date")["observe_guards"])
        self.assertRegex(node.log(), "line=2 .*the command is a comment")

    def test_a_relative_env_file_is_in_the_working_directory(self):
        node = self.make(f"name: a\nschedule: '{RARE}'\ncommand: echo $A\nenv_file: .env\n", "jobs.yaml")
        (node.work / ".env").write_text("A=found\n")
        self.assertEqual(node.start().output("a"), "found\n")

    def test_a_line_keeps_its_history(self):
        node = self.make(f"{RARE} echo one\n{RARE} date\n").start()
        job = node.job("echo")
        node.output("echo")
        node.reload(f"A=b\n{RARE} date\n5 0 29 2 *  echo one\n")
        self.assertEqual((node.job("echo")["id"], node.job("echo")["schedule"]), (job["id"], "5 0 29 2 *"))
        node.reload("# none\n")
        self.assertEqual([job["enabled"] for job in node.jobs()], [False, False])
        self.assertEqual(node.delete(f"{JOBS}/{node.job('date')['id']}").status, 204)
        self.assertEqual(node.stop(), 0)
        node.write(f"{RARE} echo one")
        node.environment["CHRONOS_CLUSTER_NODE_ID"] = None  # as a new container has another host name
        node.start()
        self.assertEqual((node.job("echo")["enabled"], node.output("echo"), len(node.executions(job["id"]))), (True, "one\n", 2))

    def test_lines_with_one_command_keep_their_jobs(self):
        def load(*minutes):
            node.reload("".join(f"{minute} 0 29 2 * date\n" for minute in minutes))
            return {job["schedule"][0]: job["id"] for job in node.jobs() if job["enabled"]}

        node = self.make("# none\n").start()
        ids = load(1, 2, 3)
        self.assertEqual(load(3, 1, 2), ids)
        self.assertEqual(load(4, 3, 1), {"1": ids["1"], "3": ids["3"], "4": ids["2"]})
        self.assertEqual(load(1, 2, 3), ids)
        node.post(f"{JOBS}/{ids['1']}/disable")
        self.assertEqual(load(2, 3), {"2": ids["2"], "3": ids["3"]})
        self.assertEqual(load(3), {"3": ids["3"]})
        self.assertEqual(node.delete(f"{JOBS}/{ids['1']}").status, 204)
        later = load(2, 5, 6, 3)
        self.assertEqual((len(later), later["2"], later["3"]), (4, ids["2"], ids["3"]))

        lines = [f"{RARE} PASSWORD={secret} true\n" for secret in ("first-secret", "second-secret")]
        node.reload("".join(lines))
        node.reload(lines[1])
        self.assertEqual([job["name"][-2:] for job in node.jobs() if job["enabled"]], ["-2"])

    def test_each_kind_of_job_keeps_its_history(self):
        text = f"""
variables: [{{name: KEY, secret: true, value: a-long-secret-of-the-hook}}]
notifiers: [{{name: ops, webhook: '${{env:FORGOTTEN}}'}}]
jobs:
- {{name: top, schedule: '{RARE}', params: [x], each: [{{x: a}}], outputs: [y], command: 'true'}}
- {{name: below, depends_on: [top], env: {{Y: '${{output:top.y}}', X: '${{param:x}}'}}, command: 'true'}}
- {{name: called, schedule: '@manually', params: [x], command: 'true'}}
- {{name: hooked, params: [x], hook: {{secret: '${{var:KEY}}', params: {{x: /x}}}}, command: 'true'}}
- {{name: pinged, ping: {{every: 1d}}}}
"""
        node = self.make(text, "jobs.yaml").start()
        self.assertIn("variable=FORGOTTEN", node.log())
        ids = {job["id"] for job in node.jobs()}
        self.assertLess(node.post(f"{JOBS}/called/calls", {"delay": "1h", "params": {"x": "a"}}).status, 300)
        for _ in range(2):
            node.reload("jobs: []\n")
            self.assertEqual({job["id"] for job in node.jobs() if not job["enabled"]}, ids)
        node.reload(text)
        self.assertEqual({job["id"] for job in node.jobs() if job["enabled"]}, ids)
        self.assertEqual(len(node.get(f"{JOBS}/called/calls").json["calls"]), 1)
        self.assertNotIn("goes back", node.log())

    def test_a_removed_line_does_not_catch_up_and_expires(self):
        clock = self.enterContext(Clock(instant("2031-01-01T03:00:00Z")))
        node = self.make("0 4 * * * echo old\n0 4 * * * date\n", clock=clock).start()
        node.stop()
        clock.set(instant("2031-01-01T04:01:00Z"))
        node.write("0 4 * * * date\n")
        node.start()
        wait_for(lambda: node.executions(node.job("date")["id"], status="success"), "the other line to catch up")
        self.assertEqual([run for run in node.executions(node.job("echo")["id"]) if run["status"] != "skipped"], [])
        node.stop()
        clock.step(31 * 86400)
        self.assertEqual(len(node.start().jobs()), 1)

    def test_the_advice_closes_the_problem_of_a_removed_line(self):
        node = self.make(f"{RARE} false\n{RARE} date\n").start()
        job = node.job("false")["id"]
        node.trigger(job)
        [problem] = wait_for(lambda: node.get(f"/api/v1/problems?job={job}").json["problems"], "the failure")
        path = f"/api/v1/problems/{problem['id']}"
        node.hang_up(f"{RARE} date\n")
        wait_for(lambda: "problem dismiss" in node.get(path).json["command"], "the advice to dismiss it")
        self.assertEqual(node.post(f"{path}/retry", {}).json["cause"], "cannot_repeat")

    def test_a_bad_reload_keeps_the_jobs_and_is_a_problem(self):
        good = f"{RARE} echo one\n"
        node = self.make(good).start()
        job = node.job("echo")
        for text, cause in (("", "is empty"), (good[:-2], "no newline"), (good + "x\n", "crontab:2"), ("CRON_TZ=Mars\n" + good, "Mars")):
            node.hang_up(text)
            wait_for(lambda cause=cause: cause in "".join(node.file_problems()), cause)
        node.file.unlink()
        node.process.send_signal(signal.SIGUSR2)
        wait_for(lambda: "No such file" in "".join(node.file_problems()), "the missing file")
        self.assertEqual(node.job("")["version"], job["version"])
        node.reload(good)
        wait_for(lambda: not node.file_problems(), "the end of the problem")

    def test_only_comments_in_a_yaml_file_of_a_directory(self):
        node = self.make(None, arguments=["--jobs", "jobs"])
        node.file = node.work / "jobs/a.yaml"
        node.file.parent.mkdir()
        node.write("{name: a, schedule: '@manually', command: 'true'}\n")
        node.start().hang_up("# The jobs of the shop\n")
        wait_for(lambda: "a.yaml: there is no job" in "".join(node.file_problems()), "the problem")
        self.assertEqual([job["enabled"] for job in node.jobs()], [True])
        node.reload("jobs: []\n")
        self.assertEqual([job["enabled"] for job in node.jobs()], [False])

    def test_a_calendar_follows_its_file_of_holidays(self):
        node = self.make(None, arguments=["--jobs", "jobs"])
        directory = node.work / "jobs"
        directory.mkdir()
        (directory / "holidays.csv").write_text("date,name\n2090-05-01,Labour Day\n2090-02-14,Valentine\n")
        (directory / "jobs.yaml").write_text("calendars: [{name: closed, file: holidays.csv, omit: Valentine}]\n"
                                             "jobs: [{name: close, schedule: '0 7 4B * *', exclude: [closed], command: 'true'}]\n")
        self.assertEqual(node.start().get("/api/v1/calendars/closed").json["days"], ["2090-05-01"])
        (directory / ".new").write_text("date,name\n2090-12-25,Christmas Day\n")
        (directory / ".new").rename(directory / "holidays.csv")
        wait_for(lambda: node.get("/api/v1/calendars/closed").json["days"] == ["2090-12-25"], "the reload")

    def test_a_config_map_with_a_notifier(self):
        receiver = self.enterContext(Receiver())
        node = self.make(None, arguments=["--jobs", "map"], environment={"HOOK": receiver.url})
        directory = node.work / "map"
        notifier = "notifiers: [{name: ops, webhook: '${env:HOOK}', group_wait: 0s}]\n"

        def publish(version, crontab):
            files = {"crontab": crontab, "run": f"#!/bin/sh\necho {version}\n", "README": "Jobs",
                     "jobs.yaml": notifier + "jobs: [{name: script, schedule: '@manually', command_file: run}]\n"}
            (directory / f"..{version}").mkdir(parents=True)
            for name, text in files.items():
                (directory / f"..{version}" / name).write_text(text)
                if version == 1:
                    (directory / name).symlink_to(f"..data/{name}")
            (directory / "..new").symlink_to(f"..{version}")
            (directory / "..new").rename(directory / "..data")

        publish(1, "# none\n")
        self.assertEqual(node.start().output("script"), "1\n")
        self.problem(node.delete("/api/v1/notifiers/ops"), 409, "CONFLICT", "change it there")
        self.problem(node.put("/api/v1/notifiers/ops", {"webhook": receiver.url}), 409, "CONFLICT")
        publish(2, f"{RARE} date\n")
        wait_for(lambda: node.log().count("jobs file applied") == 2, "the swap")
        self.assertEqual((node.output("script"), len(node.jobs())), ("2\n", 2))
        publish(3, "wrong\n")
        wait_for(lambda: any(b"map/crontab:1" in request[3] for request in receiver.received), "the message")


class Dialects(FileCase):
    def test_the_schedules_of_supercronic(self):
        """1 February 2031 is a Saturday."""
        first_runs = {
            "3-59/15 9 * * *": "2031-01-31T09:03:00", "*/20 */5 * * *": "2031-01-31T05:00:00", "5/15 9 * * *": "2031-01-31T09:05:00",
            "0 0 * * MON,WED": "2031-02-03T00:00:00", "0 0 * * 7": "2031-02-02T00:00:00", "0 0 * * 0": "2031-02-02T00:00:00",
            "0 0 ? march tuesday": "2031-03-04T00:00:00", "0 0 1 APR-JUN *": "2031-04-01T00:00:00", "0 0 L 2 *": "2031-02-28T00:00:00",
            "0 0 * 3 5L": "2031-03-28T00:00:00", "0 0 15W * *": "2031-02-14T00:00:00", "0 0 1W * *": "2031-02-03T00:00:00",
            "0 0 LW 5 *": "2031-05-30T00:00:00", "0 0 * * 5#2": "2031-02-14T00:00:00", "0 0 */2 * MON": "2031-02-01T00:00:00",
            "30 5 9 * * * *": "2031-01-31T09:05:30", "30 5 9 * * *": "2031-02-09T05:30:00", "0 0 * * * 2033": "2033-01-01T00:00:00",
            "0 0 1 1 * 2029-2032": "2032-01-01T00:00:00", "0 0 1 1 * 2031,2034": "2034-01-01T00:00:00", "7 0 0 1 1 * */5": "2035-01-01T00:00:07",
            "0 0 1 1 * 2099": "2099-01-01T00:00:00", "* * * * * 1980": "", "0 0 31 2 *": "", "@hourly": "2031-01-31T02:00:00", "@daily": "2031-02-01T00:00:00",
            "@weekly": "2031-02-02T00:00:00", "@monthly": "2031-02-01T00:00:00", "@yearly": "2032-01-01T00:00:00", "@annually": "2032-01-01T00:00:00"}
        clock = self.enterContext(Clock(instant("2031-01-31T01:00:01Z")))
        node = self.make("".join(f"{times} true # {times}\n" for times in first_runs), arguments=SUPERCRONIC, clock=clock).start()
        self.assertEqual({job["config"]["command"][7:]: (job["next_run"] or "")[:19] for job in node.jobs()}, first_runs)
        self.assertEqual(node.get("/api/v1/problems").json["problems"], [])

    def test_variables_shell_zone_and_percent(self):
        text = f'A = "x y"\n  # note\n{RARE} echo $0 $A $LATER $TZ $(id -u) 5% \'${{env:A}}\'\r\nLATER=\'z\'\nSHELL=/bin/bash\nUSER=nobody\n'
        node = self.make(text, arguments=SUPERCRONIC, environment={"TZ": "Asia/Tokyo", "A": "outer"}).start()
        self.assertEqual(node.job("echo")["timezone"], "Asia/Tokyo")
        node.reload(text + "CRON_TZ=Europe/Berlin\n")
        self.assertEqual((node.job("echo")["timezone"], node.output("echo")), ("Europe/Berlin", "/bin/bash x y z Asia/Tokyo 0 5% ${env:A}\n"))

    def test_runs_do_not_overlap(self):
        node = self.make("* * * * * * * sleep 1000\n").start()
        wait_for(lambda: node.executions(status="skipped") and node.executions(status="running"), "a skipped time")
        self.assertEqual(len(node.executions(status="running")), 1)
        wait_for(lambda: len(re.findall("run skipped.*previous run", node.log())) > 1, "two skips in the log")
        self.assertEqual(len(re.findall("cron would have started.*--dialect cron", node.log())), 1)

    def test_cron(self):
        node = self.make(f"A=1\n{RARE} echo $A '\\%'; cat%in%put\nA=2\n0 0 */2 * MON date\n", arguments=["--dialect", "cron"]).start()
        self.assertEqual((node.output("echo"), node.job("date")["day_match"]), ("1 %\nin\nput\n", "vixie"))

        node.reload("TZ=Asia/Tokyo\n0 0 30 2 * date\n@daily echo\n")
        self.assertEqual(sorted(job["schedule"] == "@manually" for job in node.jobs() if job["enabled"]), [False, True])
        self.assertIn("set CRON_TZ", node.log())

    def test_two_readings_need_a_dialect(self):
        for text in ("* * * * * date +%F\n", "* * * * * date +\\%F\n", "0 0 */2 * MON date\n", "0 0 * * 5#2 date\n", "* * * * * date\nA=1\n"):
            self.assertRegex(self.refusal(text), "crontab:1: .*cron .*, but supercronic .*--dialect")


class Process(FileCase):
    def test_environment_output_checks_and_trials(self):
        node = self.make("name: own\nschedule: '@manually'\ncommand: tool $DB_PASSWORD\n", "jobs.yaml",
                         environment={"DB_PASSWORD": "hunter2hunter2", "CHRONOS_TOKEN": "chr_own", "CHRONOS_LOGGING_FORMAT": "json"})
        node.environment["PATH"] = f"tools:{os.environ['PATH']}"
        tool = node.work / "tools/tool"
        tool.parent.mkdir()
        tool.write_text('#!/bin/sh\necho "$PWD $DB_PASSWORD$CHRONOS_TOKEN$CHRONOS_LOGGING_FORMAT"\nprintf %03000d 0 >&2\n')
        tool.chmod(0o755)
        first = node.start().output("own").splitlines()[0]
        self.assertRegex(first, rf"^{node.work} \*+$")
        self.assertIn("can start", node.ctl("job", "check", "-f", node.file))
        self.assertIn(first, node.ctl("job", "try", "-f", node.file, "--yes"))
        node.create(name="other", schedule="@manually", command="echo other ${DB_PASSWORD-unset}")
        self.assertEqual(node.output("other"), "other unset\n")
        self.assertEqual(node.stop(), 0)
        lines = [line for line in map(json.loads, node.log().splitlines()) if line["event"] == "output"]
        self.assertEqual("".join(line["text"] for line in lines if line["job"] == "own"), first + 3000 * "0")
        self.assertNotRegex(node.log(), "hunter2|other unset|does not inherit")

    def test_the_local_administrator_sends_the_body_after_the_header(self):
        node = self.make("# none\n").start()
        self.assertEqual(self.over_tcp(node, "GET", JOBS).status, 401)  # the request before is from another caller
        connection = node.connect(DEADLINE_S)
        self.addCleanup(connection.close)
        job = {"name": "late", "schedule": "@manually", "command": "true"}
        # A chunked body is always read after the header has been admitted.
        connection.request("POST", JOBS, [json.dumps(job).encode()], {"Content-Type": "application/json"})
        self.assertEqual(connection.getresponse().status, 201)

    def test_access(self):
        node = self.make(f"{RARE} echo one\n", config="executors: {container: {socket: no-engine}}\n").start()
        job = node.job("echo")
        path, own = f"{JOBS}/{job['name']}", {"name": "own", "schedule": "@manually", "command": "true"}
        self.assertIn(job["name"], node.ctl("job", "list", names_server=False))
        self.assertEqual(self.over_tcp(node, "GET", JOBS).status, 401)
        code = re.search(r"sign-in/first/(\w+)", node.log())[1]
        session = self.over_tcp(node, "POST", "/api/v1/session", {"code": code}).json["token"]
        self.assertEqual(self.over_tcp(node, "GET", JOBS, token=session).status, 200)

        for answer in (node.patch(path, {"timeout": "1m"}), node.delete(path), node.post(path + "/trigger", {"config": {"command": "env"}}),
                       node.post(JOBS, {**own, "placement": job["placement"]})):
            self.problem(answer, 409, "CONFLICT", "chronos --jobs")
        for plan in ({"source": "chronos --jobs", "jobs": [own]}, {"source": "git", "jobs": [job]}, {"disown": True, "jobs": [job]}):
            self.assertEqual(node.post("/api/v1/plans:apply", plan).status, 422)
        created = node.post("/api/v1/tokens", {"name": "ed", "role": "editor"}).json
        self.assertIn("editor_can_administer", str(created["warning_details"]))
        editor = created["token"]
        self.problem(self.over_tcp(node, "POST", "/api/v1/jobs:try", {**own, "name": job["name"]}, editor), 409, "CONFLICT")
        for option, options in (("exec", {"exec": "app", "args": ["true"]}), ("start", {"start": "app"}),
                                ("volumes", {"image": "app", "volumes": ["data:/data"]})):
            inside = {"name": option, "schedule": "@manually", "container": options}
            self.problem(self.over_tcp(node, "POST", JOBS, {**inside, "name": "inside"}, editor), 403, "FORBIDDEN", option)
            self.assertEqual(node.post(JOBS, inside).status, 201)

        node.post(path + "/disable")
        node.reload("1 0 29 2 * echo one\n")
        self.assertFalse(node.job("echo")["enabled"])
        node.stop()
        with Node(data_dir=node.data_dir) as plain:
            wait_for(lambda: plain.patch(path, {"placement": "any"}).status == 200, "the job to be an ordinary one")

    def test_a_blocked_reader_of_the_log(self):
        node = self.make(f"{RARE} seq 100000\n")
        node.port = free_port("127.0.0.1")
        node.environment["CHRONOS_SERVER_HTTP_ADDRESS"] = node.address()
        node.process = subprocess.Popen(node.command(), env=node.full_environment(), cwd=node.work, stderr=subprocess.PIPE)
        self.addCleanup(node.process.stderr.close)
        next(line for line in node.process.stderr if b"jobs file applied" in line)
        self.assertIn("100000", node.output("seq"))
        self.assertEqual(node.stop(), 0)

    def test_pid_1_of_any_user_on_a_read_only_root(self):
        node = self.make(f"{RARE} (true &); sh look; echo $(id -u); cat gate\n", environment={"ASAN_OPTIONS": "detect_leaks=0", "CHRONOS_TOKEN": "chr_own"})
        (node.work / "look").write_text("readlink /proc/1/fd/1 >/dev/null && echo log-is-open; grep -ahso chr_own /proc/*/environ\n")
        for name in ("bin/chronos", "bin/chronosctl"):  # the build may be in a closed home directory
            (node.work / "bin").mkdir(exist_ok=True)
            shutil.copy(BUILD / name, node.work / name)
        shutil.copytree(BUILD / "lib/chronos", node.work / "lib/chronos")
        node.program = node.work / "bin/chronos"
        node.work.chmod(0o755)
        node.data_dir.mkdir()
        os.chown(node.data_dir, 54321, 0)
        os.mkfifo(node.work / "gate")
        script = 'mount --bind data data && mount -o remount,bind,ro / && exec setpriv --reuid 54321 --regid 0 --clear-groups --pdeathsig KILL "$@"'
        node.prefix = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", script, "sh"]
        node.start()
        node.ctl("job", "trigger", node.job("")["name"], names_server=False, user=54321, program=node.work / "bin/chronosctl")
        wait_for(lambda: "text=54321" in node.log(), "the job to start")
        self.assertIn("text=log-is-open", node.log())
        self.assertNotIn("chr_own", node.log())

        def children(pid):
            return subprocess.run(["pgrep", "-P", str(pid)], stdout=subprocess.PIPE, text=True, check=False).stdout.split()
        [init] = children(node.process.pid)
        wait_for(lambda: len(children(init)) == 1, "the orphan to be reaped")
        os.kill(int(init), signal.SIGTERM)
        wait_for(lambda: "waiting for runs" in node.log(), "the stop to begin")
        (node.work / "gate").write_text("finished\n")
        self.assertEqual(node.wait_exit(), 0)
        self.assertIn("text=finished", node.log())

    def on_small_volume(self):
        node = self.make(f"{RARE} date\n", environment={"CHRONOS_STORAGE_MIN_FREE": None})
        node.data_dir.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "chronos-test", node.data_dir], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", node.data_dir], check=True)
        return node.start()

    def test_a_small_volume_compacts_its_log_early(self):
        node = self.on_small_volume()
        for i in range(100):  # much log, and little state
            self.assertLess(node.put("/api/v1/variables/large", {"value": random.Random(i).randbytes(30000).hex()}).status, 300)
        wait_for(lambda: node.metric("chronos_log_bytes") <= 4 << 20, "the node to cut its log")
        self.assertEqual((node.metric("chronos_disk_state"), (node.data_dir / "reserve").stat().st_size), (0, 2 << 20))

    def test_a_small_volume_that_is_full(self):
        node = self.on_small_volume()
        node.output("date")
        filler = node.data_dir / "filler"
        self.assertRaises(OSError, filler.write_bytes, bytes(64 << 20))
        self.assertEqual(node.stop(), 0)
        node.write(f"{RARE} date\n{RARE} echo new\n")
        node.spawn()
        wait_for(lambda: "the present jobs stay" in node.log(), "the plan to find no space")
        filler.unlink()
        wait_for(lambda: "jobs file applied" in node.log(), "the next plan")
        self.assertEqual(node.stop(), 0)
        self.assertEqual((node.start().output("echo"), len(node.executions(node.job("date")["id"]))), ("new\n", 1))


class InCluster(FileCase):
    def test_two_nodes_with_the_file_and_one_without(self):
        def version(minute):
            return f"{minute} 0 29 2 * echo $CHRONOS_NODE_ID\n"

        def member(name, text, *arguments):
            config = f"cluster: {{raft: {{address: '127.0.0.1:{free_port('127.0.0.1')}', election_timeout: 2s}}}}\n" if arguments else None
            return self.make(text, arguments=arguments, config=config, clock=clock, environment={"CHRONOS_CLUSTER_NODE_ID": name}).start()

        def minute():
            return wait_for(lambda: plain.get(JOBS + "?consistent=true").json.get("jobs"), "a leader")[0]["schedule"][0]

        def await_problem(words):
            clock.step(200)
            wait_for(lambda: words in "".join(plain.file_problems()), words)

        clock = self.enterContext(Clock())
        first = member("a", version(1))
        token = first.ctl("node", "token", "create", "--address", f"127.0.0.1:{free_port('127.0.0.1')}", "-o", "name").split()[-1]
        plain = member("c", None, "--join-token", token)
        self.assertEqual(self.over_tcp(plain, "GET", JOBS).status, 401)
        self.assertEqual({plain.output("echo") for _ in range(3)}, {"a\n"})
        second = member("b", version(1), "--join-token", token)
        wait_for(lambda: sum(peer["voter"] for peer in plain.get("/api/v1/cluster/status").json["peers"]) == 3, "three voters")
        self.assertNotIn("warning", plain.ctl("node", "drain", "b"))
        self.assertIn("the file's jobs wait", plain.ctl("node", "drain", "a"))
        for name in "ab":
            plain.ctl("node", "drain", name, "--undo")

        first.stop()
        first.write(version(2))
        first.start()
        await_problem("differs from the file of node b")
        self.assertEqual(minute(), "1")
        second.stop()
        wait_for(lambda: minute() == "2" and not plain.file_problems(), "the reachable node to decide")

        second.start()
        first.stop()
        await_problem("a newer file has replaced it")
        self.assertEqual(minute(), "2")
        second.reload(version(2))
        wait_for(lambda: not plain.file_problems(), "the end of the problem")
        self.assertEqual(plain.job("echo")["version"], 2)


if __name__ == "__main__":
    unittest.main()
